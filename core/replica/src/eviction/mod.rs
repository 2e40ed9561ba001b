//! What a server adds to the cache's policy of eviction: the reads that no entry shows, and what
//! the leader learns.
//!
//! This module evicts nothing: the cache does, on all servers alike. It doesn't know how reports
//! travel (`status/`), and proposes no entry itself. Start with [`Eviction::record_use`].
//! `read_digest.rs` gets reads into the log. For the learned policy, the leader chooses parameters
//! in `learning.rs`, or asks a model in `model_service.rs`.

mod learning;
mod model_service;
mod read_digest;

pub(crate) use model_service::ModelClient;
pub use model_service::{AnswerFlaw, ModelConfig, ModelState};
pub use read_digest::DigestConfig;
pub(crate) use read_digest::ReadDigest;

use crate::shared::Shared;
use bytes::Bytes;
use flotilla_cache::eviction::Shadows;
use flotilla_cache::internal::LogCommand;
use flotilla_cache::{EntryId, Query, ReadCount};
use flotilla_types::{Instant, Level};

/// One half, in parts per million.
const HALF_PPM: u32 = 500_000;

#[derive(Clone, Debug)]
pub(crate) struct Eviction {
    read_digest: ReadDigest,
    model_client: ModelClient,
    shadows: Option<Box<Shadows>>,
}

/// [`Eviction`] for a checkpoint, which has these fields in several places.
pub(crate) type Stored = (ReadDigest, ModelClient, Option<Box<Shadows>>);

impl Eviction {
    pub(crate) fn new(seed: u64) -> Eviction {
        Eviction {
            read_digest: ReadDigest::default(),
            model_client: ModelClient::new(seed),
            shadows: None,
        }
    }

    /// The leader records its reads, so that its next entry can report them to all servers. From
    /// level 2 on, a follower does too, and reports them to the leader.
    pub(crate) fn record_read(&mut self, shared: &Shared, query: &Query) {
        if shared.leads_in().is_none() && shared.level() == Level::ONE {
            return self.read_digest.clear();
        }
        self.record_requested_keys(shared, || query.keys());
        for key in query.keys() {
            if let Some(entry) = shared.cache.entry_of(key) {
                self.record_use(shared, entry);
            }
        }
    }

    /// Records that a read outside the log has found this key.
    pub(crate) fn record_use(&mut self, shared: &Shared, entry: EntryId) {
        self.read_digest.record_read(entry, &shared.config.digest);
        self.learn_from_read(shared, ReadCount { entry, times: 1 });
    }

    /// The reads that a follower sends its leader now.
    pub(crate) fn take_report(&mut self, shared: &Shared, now: Instant) -> Vec<ReadCount> {
        if shared.level() == Level::ONE {
            return Vec::new();
        }
        let applied = shared.applied.index;
        let pause = shared.config.raft.heartbeat_interval;
        self.read_digest
            .take_report(now, applied, pause, &shared.config.digest)
    }

    /// Records, on the leader, the reads that a follower has reported.
    pub(crate) fn hear(&mut self, shared: &Shared, reads: Vec<ReadCount>) {
        for read in reads {
            self.read_digest.add(read, &shared.config.digest);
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
        command: &LogCommand,
    ) -> Vec<ReadCount> {
        let mut digest = shared.config.digest.clone();
        if let LogCommand::Apply(apply) = command
            && shared.level() >= Level::THREE
            && shared.cache.bytes_to_free(HALF_PPM) > 0
        {
            // The cache is more than half full, so scale the limit by the entry's
            // operations. Otherwise the policy would learn of fewer reads, the more writes share an
            // entry.
            digest.keys_per_entry = digest
                .keys_per_entry
                .saturating_mul(apply.operation.count() as u32);
        }
        self.read_digest.take_next(&digest)
    }

    pub(crate) fn stored(&self) -> Stored {
        (
            self.read_digest.clone(),
            self.model_client.clone(),
            self.shadows.clone(),
        )
    }

    pub(crate) fn restored(stored: Stored) -> Eviction {
        let (read_digest, model_client, shadows) = stored;
        Eviction {
            read_digest,
            model_client,
            shadows,
        }
    }
}
