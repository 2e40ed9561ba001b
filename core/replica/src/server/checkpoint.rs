//! Takes the state out of a running replica, and continues from it. `recording/checkpoint.rs` has
//! the stored format.

use super::Replica;
use crate::config::{Config, Setup};
use crate::consistency_check::ConsistencyCheck;
use crate::consistency_check::confirmation::Confirmation;
use crate::eviction::Eviction;
use crate::io::{DiskQueue, WriteId};
use crate::leadership::disk_stall::DiskStall;
use crate::leadership::promise::StoredPromise;
use crate::leadership::stall_detector::StallDetector;
use crate::log_identity::applied_digest::AppliedDigest;
use crate::log_identity::founding::{BootstrapState, Foundings};
use crate::log_identity::log_history::LogHistory;
use crate::persistence::reported_entry::LackedCommit;
use crate::persistence::snapshots::Snapshots;
use crate::serving::pending_requests::{Proposals, Reads};
use crate::serving::wakeups::Notices;
use crate::shared::Shared;
use crate::shared::log_queue::LogQueue;
use crate::status::Statuses;
use crate::telemetry::Telemetry;
use crate::time::Time;
use flotilla_cache::Cache;
use flotilla_raft::{EntryId, Log, Output, Raft};
use flotilla_redis::ScriptEngine;
use flotilla_storage::Quarantine;
use flotilla_types::{Instant, Mutants, Position};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The state of a replica beside its log and its cache. These are the working structs, so only the
/// release that wrote them reads them.
#[derive(Serialize, Deserialize)]
pub(crate) struct Internals {
    raft: Raft,
    /// The starts of the log's lineage.
    lineage: Vec<EntryId>,
    log_queue: LogQueue,
    digest: AppliedDigest,
    has_more_to_apply: bool,
    bootstrap_state: Option<Arc<BootstrapState>>,
    foundings: Foundings,
    history: LogHistory,
    called_at: Instant,
    time: Time,
    snapshots: Snapshots,
    disk_stall: DiskStall,
    stalls: StallDetector,
    promise: StoredPromise,
    reported: LackedCommit,
    consistency: ConsistencyCheck,
    confirmation: Confirmation,
    eviction: Eviction,
    telemetry: Telemetry,
    status: Statuses,
    proposals: Proposals,
    reads: Reads,
    quarantine: Quarantine,
}

impl Replica {
    /// Tells whether a checkpoint can be made now. It can't while the server writes or installs a
    /// snapshot, while it reads its contents for a comparison, and once it stops.
    #[must_use]
    pub fn has_checkpoint(&self) -> bool {
        self.snapshots.is_idle()
            && !self.consistency.is_reading_contents()
            && self.shared.shutdown.is_none()
            && !self.shared.has_stopped()
    }

    /// Returns the write to the log that is in progress.
    #[must_use]
    pub fn log_write(&self) -> Option<WriteId> {
        let queue = DiskQueue::Log;
        self.shared
            .log_queue
            .in_progress()
            .map(|number| WriteId { queue, number })
    }

    /// Replaces the settings and the injected bugs, for a simulation that takes over a recorded
    /// server. The cache and the log's files keep their settings.
    pub fn configure(&mut self, config: Arc<Config>, mutants: Mutants) {
        self.shared
            .raft
            .configure(Arc::new(config.raft.clone()), mutants);
        self.shared.config = config;

        // Without its guards, a server doesn't keep the history of its log.
        if !self.shared.has_guards() {
            self.shared.reset_history();
        }
        self.shared.member.mutants = mutants;
    }

    pub(crate) fn internals(&self) -> Internals {
        let replica = self.clone();
        let shared = replica.shared;
        Internals {
            lineage: shared.raft.log().lineage().starts().into(),
            raft: shared.raft,
            log_queue: shared.log_queue,
            digest: shared.digest,
            has_more_to_apply: shared.has_more_to_apply,
            bootstrap_state: shared.bootstrap_state,
            foundings: shared.foundings,
            history: shared.history,
            called_at: shared.called_at,
            time: replica.time,
            snapshots: replica.snapshots,
            disk_stall: replica.disk_stall,
            stalls: replica.stalls,
            promise: replica.promise,
            reported: replica.reported,
            consistency: replica.consistency,
            confirmation: replica.confirmation,
            eviction: replica.eviction,
            telemetry: replica.telemetry,
            status: replica.status,
            proposals: replica.proposals,
            reads: replica.reads,
            quarantine: replica.quarantine,
        }
    }

    /// Puts a replica together again, whose `cache` has the entries up to `applied`. Returns `None`
    /// if `stored` contradicts the log.
    pub(crate) fn from_internals(
        setup: Setup,
        stored: Internals,
        log: Log,
        cache: Cache,
        applied: Position,
    ) -> Option<Replica> {
        let mut replica = Replica {
            shared: Shared {
                config: Arc::clone(&setup.config),
                overrides: setup.overrides.into(),
                member: setup.member,
                raft: stored.raft.with_log(log.with_lineage(stored.lineage)?),
                output: Output::default(),
                log_queue: stored.log_queue,
                cache,
                applied,
                digest: stored.digest,
                has_more_to_apply: stored.has_more_to_apply,
                step_work: 0,
                bootstrap_state: stored.bootstrap_state,
                foundings: stored.foundings,
                history: stored.history,
                last_sender: None,
                called_at: stored.called_at,
                failed: None,
                superseded: None,
                shutdown: None,
            },
            time: stored.time,
            snapshots: stored.snapshots,
            disk_stall: stored.disk_stall,
            stalls: stored.stalls,
            promise: stored.promise,
            reported: stored.reported,
            confirmation: stored.confirmation,
            consistency: stored.consistency,
            eviction: stored.eviction,
            telemetry: stored.telemetry,
            status: stored.status,
            proposals: stored.proposals,
            reads: stored.reads,
            notices: Notices::default(),
            scripts: setup.scripts,
            quarantine: stored.quarantine,
        };
        replica.configure(setup.config, Mutants::default());
        Some(replica)
    }

    /// Replaces the engine for scripts, for a replay.
    pub fn set_script_engine(&mut self, engine: Option<Arc<dyn ScriptEngine>>) {
        self.scripts = engine;
    }
}
