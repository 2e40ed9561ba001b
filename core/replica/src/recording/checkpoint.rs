//! A *checkpoint* lets a recording begin while a server runs. It has the whole state of a running
//! replica, in three parts:
//!
//! 1. The [`Head`]: term, role and log. Every later release reads it.
//! 2. The [`Internals`], behind their length: progress, timers, random generator, and all that
//!    waits. These are the working structs, so only the release that wrote them reads them.
//! 3. The snapshot of the cache.

use super::state::ServerState;
use super::{Role, decode, encode, legacy};
use crate::codec::take;
use crate::consistency_check::ConsistencyCheck;
use crate::consistency_check::confirmation::Confirmation;
use crate::eviction::Eviction;
use crate::leadership::disk_stall::DiskStall;
use crate::leadership::promise::StoredPromise;
use crate::leadership::stall_detector::StallDetector;
use crate::log_identity::founding::{BootstrapState, Foundings};
use crate::log_identity::log_history::LogHistory;
use crate::persistence::snapshots::Snapshots;
use crate::serving::pending_requests::{Proposals, Reads};
use crate::serving::wakeups::Notices;
use crate::shared::Shared;
use crate::shared::log_queue::LogQueue;
use crate::status::Statuses;
use crate::telemetry::Telemetry;
use crate::time::Time;
use crate::{AppliedDigest, Config, DiskQueue, Member, Replica, WriteId};
use bytes::Bytes;
use flotilla_cache::{Cache, SnapshotWriter};
use flotilla_raft::{Entry, EntryId, Log, Membership, Output, Raft};
use flotilla_storage::{Quarantine, ReportedMarker};
use flotilla_types::{Index, Instant, Mutants, NodeId, Position, Term};
use serde::{Deserialize, Serialize};
use std::iter;
use std::sync::Arc;

/// The bytes before the head. A checkpoint in the [`legacy`] layout begins with its server's
/// number, which is never 0.
const FORMAT: &[u8] = &[0, 1];

/// The size of a piece, small enough to stay in the processor's cache until it is copied.
const PIECE_BYTES: usize = 32 << 10;

/// The part of a checkpoint that every later release reads. It is a stored format.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Head {
    pub term: Term,
    pub role: Role,
    pub leader: Option<NodeId>,
    pub membership: Arc<Membership>,
    pub commit: Index,
    pub applied: Position,
    /// The log's base, and the first entry of each further term.
    pub terms: Vec<Position>,
    /// The last entry that was only on the disk. `entries` follow it.
    pub disk_only: Index,
    pub entries: Vec<Entry>,
}

#[derive(Serialize, Deserialize)]
struct Internals {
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
    reported: Option<ReportedMarker>,
    consistency: ConsistencyCheck,
    confirmation: Confirmation,
    eviction: Eviction,
    telemetry: Telemetry,
    status: Statuses,
    proposals: Proposals,
    reads: Reads,
    quarantine: Quarantine,
}

/// A checkpoint of any release, split into its parts.
pub(super) struct Checkpoint<'a> {
    pub head: Head,
    /// The encoded [`Internals`]. Empty in the legacy layout.
    pub internals: &'a [u8],
    pub cache: &'a [u8],
}

impl Checkpoint<'_> {
    /// Returns `None` if the bytes are corrupt.
    pub fn read(bytes: &[u8]) -> Option<Checkpoint<'_>> {
        let Some(mut rest) = bytes.strip_prefix(FORMAT) else {
            return legacy::checkpoint(bytes);
        };
        let head = take(&mut rest)?;
        let len = take(&mut rest)?;
        let (internals, cache) = rest.split_at_checked(len)?;
        Some(Checkpoint {
            head,
            internals,
            cache,
        })
    }
}

impl Head {
    fn of(state: &ServerState<'_>) -> Head {
        let log = state.log;
        let entries = log.range(log.disk_only(), log.last().index);
        Head {
            term: state.term,
            role: state.role,
            leader: state.leader,
            membership: Arc::clone(state.membership),
            commit: state.commit,
            applied: state.applied,
            terms: log.terms(),
            disk_only: log.disk_only(),
            entries: entries.cloned().collect(),
        }
    }

    /// Returns the log, or `None` if its parts contradict each other.
    pub fn log(&self) -> Option<Log> {
        Log::from_parts(&self.terms, self.disk_only, &self.entries)
    }
}

impl Replica {
    /// The bytes of [`Replica::checkpoint`], for a host that keeps no whole copy of them.
    #[must_use]
    pub fn checkpoint_pieces(&self) -> Option<impl Iterator<Item = Bytes> + use<>> {
        if !self.has_checkpoint() {
            return None;
        }

        let mut internals = Vec::new();
        encode(&self.internals(), &mut internals);
        let mut head = FORMAT.to_vec();
        encode(&(Head::of(&self.state()), internals.len()), &mut head);

        let mut writer = SnapshotWriter::new(&self.shared.cache);
        let cache = iter::from_fn(move || writer.next_piece(PIECE_BYTES));
        Some([head, internals].map(Bytes::from).into_iter().chain(cache))
    }

    /// Encodes the whole state. Returns `None` unless [`Replica::has_checkpoint`]. It takes as long
    /// as a snapshot, so encode a clone in another thread.
    #[must_use]
    pub fn checkpoint(&self) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        self.checkpoint_pieces()?
            .for_each(|piece| bytes.extend_from_slice(&piece));
        Some(bytes)
    }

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

        // With an injected bug, a server doesn't keep the history of its log.
        if !self.shared.has_guards() {
            self.shared.reset_history();
        }
        self.shared.member.mutants = mutants;
    }

    fn internals(&self) -> Internals {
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

    /// Decodes a checkpoint that this release has written. Returns `None` if it is corrupt.
    pub(crate) fn from_checkpoint(
        config: Arc<Config>,
        member: Member,
        bytes: &[u8],
    ) -> Option<Replica> {
        let checkpoint = Checkpoint::read(bytes)?;
        let stored: Internals = decode(checkpoint.internals)?;

        let mut replica = Replica {
            shared: Shared {
                config: Arc::clone(&config),
                overrides: Arc::default(),
                member,
                raft: stored
                    .raft
                    .with_log(checkpoint.head.log()?.with_lineage(stored.lineage)?),
                output: Output::default(),
                log_queue: stored.log_queue,
                cache: Cache::restore(config.cache.clone(), checkpoint.cache).ok()?,
                applied: checkpoint.head.applied,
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
            scripts: None,
            quarantine: stored.quarantine,
        };
        replica.configure(config, Mutants::default());
        Some(replica)
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::bench::TestBench;
    use crate::{Event, Input};
    use flotilla_types::Duration;

    #[test]
    fn a_checkpoint_has_the_windows_the_short_timers_and_the_age_of_a_write() {
        let mut bench = TestBench::new(3, |_| {});
        bench.wait(Duration::secs(1));
        bench.stalled_log = Some(Vec::new());
        bench.write(1);
        bench.wait(Duration::millis(1_500));
        bench.now = bench.now + Duration::millis(100);
        bench.step(Input::Deadline);

        let raft = bench.replica.raft().clone();
        let deadline = bench.replica.deadline();
        bench.replica = bench.through_checkpoint().expect("it writes no snapshot");
        assert_eq!(bench.replica.deadline(), deadline);
        assert_eq!(bench.replica.raft(), &raft);
        let makes_way = |event: &Event| matches!(event, Event::MakesWay { .. });
        bench.wait(Duration::millis(1_800));
        assert!(bench.output.events.iter().any(makes_way));
    }
}
