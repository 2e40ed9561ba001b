//! Logs which keys were read, for eviction, while writes are rare. It is unrelated to `FLUSHDB`.
//!
//! Reads normally travel with the entries of writes. In a nearly full cache that is too late,
//! because the next batch of writes evicts keys at once. There, a server *flushes* its whole buffer
//! when it is half full: the leader appends an `Advance` entry, and a follower sends a report.
//!
//! Under S3-FIFO, flushes end once the keys in use have their highest count. Under LRU, every read
//! changes the policy's state, so a [`FlushBudget`] limits them. Flushes also stop while any
//! server's disk is almost full, because reads alone must never stop a server.

use crate::io::REPORT_LIFE;
use crate::shared::Shared;
use flotilla_cache::EvictionPolicy;
use flotilla_types::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// A cache is nearly full if less than this share of a limit is free.
const FREE_PPM: u32 = 250_000;

/// The most keys in one flush. While the budget lasts, the buffer may grow to this size, because
/// pipelines can read thousands of keys in one step.
pub(super) const MAX_FLUSH_KEYS: usize = 16_384;

/// The time in which the budget regains one key: the sustained rate is 10,000 keys per second.
const REFILL_TIME: Duration = Duration::micros(100);
/// The size of a full budget, per key in the cache. S3-FIFO keeps a new key after two uses.
const BURST_PER_KEY: u64 = 2;
/// The pause after a flush, per key in it. It spreads a burst, to spare slow links.
const PAUSE_PER_KEY: Duration = Duration::micros(2);

/// Tells whether servers flush their reads: the cache is nearly full, and evicts by use.
pub(super) fn is_enabled(shared: &Shared) -> bool {
    let config = &shared.config.digest;
    let ignores_use = matches!(
        shared.cache.policy(),
        EvictionPolicy::NoEviction | EvictionPolicy::VolatileTtl
    );
    config.keys_per_entry > 0
        && config.keys_waiting > 0
        && !ignores_use
        && shared.cache.bytes_to_free(FREE_PPM) > 0
}

/// Returns how long an empty [`FlushBudget`] takes to fill.
fn time_to_fill(shared: &Shared) -> Duration {
    REFILL_TIME.times(BURST_PER_KEY * shared.cache.len() as u64)
}

/// A token bucket for the keys that one server flushes. The last flush may overdraw it.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct FlushBudget {
    /// When the bucket will be full again.
    full_at: Instant,
    /// When the pause after the latest flush ends.
    not_before: Instant,
}

impl FlushBudget {
    pub(super) fn has_tokens(&self, shared: &Shared, now: Instant) -> bool {
        self.full_at <= now + time_to_fill(shared)
    }

    pub(super) fn is_pausing(&self, now: Instant) -> bool {
        now < self.not_before
    }

    /// Keeps the bucket empty until the next reports of disk space are overdue.
    pub(super) fn suspend(&mut self, shared: &Shared, now: Instant) {
        self.full_at = now + REPORT_LIFE + time_to_fill(shared);
    }

    pub(super) fn spend(&mut self, now: Instant, keys: usize) {
        self.full_at = self.full_at.max(now) + REFILL_TIME.times(keys as u64);
        self.not_before = now + PAUSE_PER_KEY.times(keys as u64);
    }
}

#[cfg(test)]
mod tests;
