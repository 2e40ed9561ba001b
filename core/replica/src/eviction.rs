//! What a server adds to the cache's policy of eviction: the reads that no entry shows, and what
//! the leader learns.
//!
//! This module evicts nothing: the cache does, on all servers alike. It doesn't know how reports
//! travel (`status/`). Start with [`Eviction::record_uses`]. `read_digest.rs` buffers reads for the
//! log, and `flush.rs` gets them there while writes are rare. For the learned policy, the leader
//! chooses parameters in `learning.rs`, or asks a model in `model_service.rs`.

mod flush;
mod learning;
mod model_service;
mod read_digest;

pub(crate) use flush::FlushBudget;
pub(crate) use model_service::ModelClient;
pub use model_service::ModelState;
pub(crate) use read_digest::ReadDigest;

use crate::shared::Shared;
use bytes::Bytes;
use flotilla_cache::eviction::Shadows;
use flotilla_cache::{Command, KeyId, Query, ReadCount};
use flotilla_types::Instant;
use flush::MAX_FLUSH_KEYS;

/// One half, in parts per million.
const HALF_PPM: u32 = 500_000;

#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct Eviction {
    read_digest: ReadDigest,
    flush_budget: FlushBudget,
    model_client: ModelClient,
    shadows: Option<Box<Shadows>>,
}

impl Eviction {
    pub(crate) fn new(seed: u64) -> Eviction {
        Eviction {
            read_digest: ReadDigest::default(),
            flush_budget: FlushBudget::default(),
            model_client: ModelClient::new(seed),
            shadows: None,
        }
    }

    /// The leader records its reads, so that its next entry can report them to all servers. A
    /// follower does too, and reports them to the leader.
    pub(crate) fn record_read(&mut self, shared: &Shared, now: Instant, query: &Query) {
        self.record_requested_keys(shared, || query.keys());
        let keys = query.keys();
        let found = keys.iter().filter_map(|key| shared.cache.id_of(key));
        self.record_uses(shared, now, found);
    }

    /// Records that reads outside the log have found these keys.
    pub(crate) fn record_uses(
        &mut self,
        shared: &Shared,
        now: Instant,
        keys: impl IntoIterator<Item = KeyId>,
    ) {
        let flushes = flush::is_enabled(shared);
        let limit = self.buffer_limit(shared, now);
        // The leader's shadow caches also need the reads that the present parameters ignore.
        let feeds_shadows = shared.leads_in().is_none() && shared.cache.parameters().is_some();

        for id in keys {
            let read = ReadCount {
                entry: id,
                times: 1,
            };
            if self.read_digest.sample(&shared.config.digest)
                && (!flushes || feeds_shadows || shared.cache.is_use_relevant(id))
            {
                self.read_digest.add(read, limit);
            }
            self.learn_from_read(shared, read);
        }
    }

    /// Returns how many keys the buffer may hold now.
    fn buffer_limit(&self, shared: &Shared, now: Instant) -> usize {
        let usual = shared.config.digest.keys_waiting as usize;
        if self.can_afford_flush(shared, now) {
            usual.max(MAX_FLUSH_KEYS)
        } else {
            usual
        }
    }

    fn can_afford_flush(&self, shared: &Shared, now: Instant) -> bool {
        flush::is_enabled(shared) && self.flush_budget.has_tokens(shared, now)
    }

    /// Counts the keys whose reads wait for an entry or a report.
    pub(crate) fn buffered_reads(&self) -> usize {
        self.read_digest.len()
    }

    pub(crate) fn is_flush_due(&self, shared: &Shared, now: Instant) -> bool {
        let full = MAX_FLUSH_KEYS.min(shared.config.digest.keys_waiting as usize);
        2 * self.read_digest.len() >= full
            && self.can_afford_flush(shared, now)
            && !self.flush_budget.is_pausing(now)
    }

    /// Takes the reads of one flush. The first `free` keys are not charged to the budget.
    fn flush(&mut self, now: Instant, free: usize) -> Vec<ReadCount> {
        let reads = self.read_digest.take(MAX_FLUSH_KEYS.max(free));
        self.flush_budget
            .spend(now, reads.len().saturating_sub(free));
        reads
    }

    /// The reads that a follower sends its leader now.
    pub(crate) fn take_report(&mut self, shared: &Shared, now: Instant) -> Vec<ReadCount> {
        if self.read_digest.len() == 0 {
            return Vec::new();
        }

        let applied = shared.applied.index;
        let (reported_at, reported_index) = self.read_digest.reported;
        let has_waited = now.since(reported_at) >= shared.config.raft.heartbeat_interval;
        let config = &shared.config.digest;
        let fills_entry = self.read_digest.len() >= config.keys_per_entry as usize;

        // A regular report follows an entry, because reads matter while the leader writes. A flush
        // needs none. In both cases, a few keys wait for up to a heartbeat interval.
        let is_regular = applied > reported_index && (fills_entry || has_waited);
        let can_flush = self.can_afford_flush(shared, now);
        if !(is_regular || self.is_flush_due(shared, now) || (can_flush && has_waited)) {
            return Vec::new();
        }

        self.read_digest.reported = (now, applied);
        if can_flush {
            let free = if is_regular { config.keys_waiting } else { 0 };
            self.flush(now, free as usize)
        } else {
            self.read_digest.take(usize::MAX)
        }
    }

    /// Records, on the leader, the reads that a follower has reported.
    pub(crate) fn hear(&mut self, shared: &Shared, now: Instant, reads: Vec<ReadCount>) {
        let flushes = flush::is_enabled(shared);
        let mut limit = self.buffer_limit(shared, now);
        if flushes {
            // The leader's own reads refill the buffer right after a flush, so reports need extra
            // room, or they would always be dropped.
            limit = limit.max(2 * shared.config.digest.keys_waiting as usize);
        }

        for read in reads {
            if !flushes || shared.cache.is_use_relevant(read.entry) {
                self.read_digest.add(read, limit);
            }
            self.learn_from_read(shared, read);
            if let Some(key) = shared.cache.key_of(read.entry) {
                self.record_requested_keys(shared, || [Bytes::copy_from_slice(key)]);
            }
        }
    }

    /// The reads that the leader adds to the entry of this command.
    pub(crate) fn take_reads_for(
        &mut self,
        shared: &Shared,
        now: Instant,
        command: &Command,
    ) -> Vec<ReadCount> {
        let mut keys = shared.config.digest.keys_per_entry as usize;
        if let Command::Apply(apply) = command
            && shared.cache.bytes_to_free(HALF_PPM) > 0
        {
            // The cache is more than half full, so scale the limit by the entry's
            // operations. Otherwise the policy would learn of fewer reads, the more writes share an
            // entry.
            keys = keys.saturating_mul(apply.operation.count());
        }

        // Any entry can be a flush, so a write that evicts many keys comes after all known reads.
        if shared.leads_in().is_some() && self.can_afford_flush(shared, now) {
            let is_advance = matches!(command, Command::Advance);
            return self.flush(now, if is_advance { 0 } else { keys });
        }
        self.read_digest.take(keys)
    }

    pub(crate) fn suspend_flushes(&mut self, shared: &Shared, now: Instant) {
        self.flush_budget.suspend(shared, now);
    }
}
