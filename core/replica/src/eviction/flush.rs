//! Gets reads into the log while writes are rare.
//!
//! Reads normally travel with the entries of writes. In a nearly full cache that is too late,
//! because the next batch of writes evicts keys at once. There, a server *flushes* its whole buffer
//! when it is half full: the leader appends an `Advance` entry, and a follower sends a report.
//!
//! Under S3-FIFO, flushes end once the keys in use have their highest count. Under LRU, every read
//! changes the policy's state, so a [`FlushBudget`] limits them. Flushes also stop while any
//! server's disk is almost full, because reads alone must never stop a server.

use crate::io::event::Event;
use crate::io::{Effects, REPORT_LIFE};
use crate::server::Replica;
use crate::shared::Shared;
use flotilla_cache::{Command, EvictionPolicy};
use flotilla_raft::EventLevel;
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

impl Replica {
    /// Proposes an entry for the leader's buffered reads, if a flush is due. Only one is in flight
    /// at a time, and it waits whenever a client's write would.
    pub(crate) fn flush_reads_if_due(&mut self, now: Instant, out: &mut Effects) {
        let shared = &self.shared;
        let is_due = self.eviction.is_flush_due(shared, now)
            && !shared.has_stopped()
            && !self.consistency.has_diverged()
            && shared.raft.handing_over_to().is_none()
            && self.status.proposed <= shared.applied.index
            && self.time.is_known()
            && !self.snapshots.holds_back_writes(shared);
        if !is_due {
            return;
        }

        let buffered = self.eviction.read_digest.len();
        let is_proposed = self.propose_own(now, Command::Advance);
        if is_proposed && self.shared.event_level() == EventLevel::All {
            out.events.push(Event::ReadsFlushed {
                index: self.status.proposed,
                keys: (buffered - self.eviction.read_digest.len()) as u64,
            });
        }
    }
}

#[cfg(test)]
mod tests;
