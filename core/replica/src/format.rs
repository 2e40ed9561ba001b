//! A running replica in a checkpoint of a recording, as release 0.2.0 encodes it: by position. These types never
//! change. Each type that a field names is public and closed, or is encoded as one of these. The head of a
//! snapshot has [`Founded`] too. What level 3 adds is in [`LevelThree`].

use crate::{AppliedDigest, ClientId, Request};
use crate::{
    calendar, commands, comparison, content_comparison, damaged_snapshot, follower_time, founding,
    log_clock, log_queue, log_time, model_service, observations, pacing, read_digest, requests,
    snapshot_queue, status, term_history,
};
use flotilla_cache::eviction::{Feedback, Sample, Shadows};
use flotilla_cache::internal::StampedCommand;
use flotilla_cache::{Candidate, Command, EntryId, NamedSettings, Query};
use flotilla_raft::{ClockJump, Raft, ReadId};
use flotilla_storage::{DiskOp, Quarantine, Record, SnapshotMark, Wal};
use flotilla_types::{
    CalendarTime, Index, Instant, Level, List, LogTime, Map, NodeId, NumberMap, Position, SmallMap,
    Term,
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The snapshot of its cache follows it.
#[derive(Serialize, Deserialize)]
pub(crate) struct Replica {
    pub(crate) raft: Raft,
    pub(crate) key_stats: commands::KeyStats,
    pub(crate) applied: Position,
    pub(crate) digest: AppliedDigest,
    pub(crate) founded: Option<Arc<founding::Founded>>,
    pub(crate) foundings: founding::Foundings,
    pub(crate) calendar: Option<(CalendarTime, Instant)>,
    pub(crate) status: status::Statuses,
    pub(crate) comparison: comparison::Comparison,
    pub(crate) has_more_to_apply: bool,
    pub(crate) applied_bytes: u64,
    pub(crate) log_clock: log_clock::LogClock,
    pub(crate) called_at: Instant,
    pub(crate) log_queue: log_queue::LogQueue,
    pub(crate) snapshot_queue: snapshot_queue::SnapshotQueue,
    pub(crate) pacing: pacing::Pacing,
    pub(crate) quarantine: Quarantine,
    pub(crate) unnamed: Vec<SnapshotMark>,
    pub(crate) proposals: requests::Proposals,
    pub(crate) reads: requests::Reads,
    pub(crate) time_advance: log_time::TimeAdvance,
    pub(crate) read_digest: read_digest::ReadDigest,
    pub(crate) model_client: model_service::ModelClient,
    pub(crate) snapshot_at: Index,
    pub(crate) snapshot_refusals: damaged_snapshot::Refusals,
    pub(crate) observations: observations::Observations,
}

/// From level 3 on, it stands between [`Replica`] and the snapshot.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct LevelThree {
    pub(crate) contents: content_comparison::ContentComparison,
    pub(crate) content_digests: comparison::Digests,
    pub(crate) follower_time: follower_time::FollowerTime,
    pub(crate) commit_waits_since: Option<Instant>,
    pub(crate) applied_work: u64,
    pub(crate) shadows: Option<Box<Shadows>>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct ContentComparison {
    pub(crate) round: Index,
    pub(crate) own: Option<(Index, AppliedDigest)>,
    pub(crate) is_restored: bool,
    pub(crate) idle_since: Option<Instant>,
    pub(crate) is_wanted: bool,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct FollowerTime {
    pub(crate) asked: Option<Instant>,
    pub(crate) measured: Option<(Instant, Instant)>,
    pub(crate) clock: Option<log_clock::LogClock>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct KeyStats {
    pub(crate) hits: u64,
    pub(crate) misses: u64,
    pub(crate) expired: u64,
    pub(crate) evicted: u64,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Founded {
    pub(crate) entry: founding::FoundingEntry,
    pub(crate) settings: NamedSettings,
    pub(crate) servers: Vec<(NodeId, NamedSettings)>,
    pub(crate) terms: term_history::TermHistory,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct FoundingEntry {
    pub(crate) id: u64,
    pub(crate) index: Index,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Foundings {
    pub(crate) drawn: u64,
    pub(crate) in_log: Option<founding::FoundingEntry>,
    pub(crate) of_leader: Option<u64>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct TermHistory(pub(crate) Vec<term_history::Mark>);

#[derive(Serialize, Deserialize)]
pub(crate) struct Mark {
    pub(crate) position: Position,
    pub(crate) is_command: bool,
    pub(crate) digest: u64,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Statuses {
    pub(crate) own_settings: Option<Arc<NamedSettings>>,
    pub(crate) knows_time: bool,
    pub(crate) knew_time: bool,
    pub(crate) report_settings_at: Option<Index>,
    pub(crate) leads: Option<Term>,
    pub(crate) period: u64,
    pub(crate) next_round: Instant,
    pub(crate) heard: SmallMap<NodeId, status::Heard>,
    pub(crate) has_news: bool,
    pub(crate) proposed: Index,
    pub(crate) held: Vec<Request>,
    pub(crate) raising: Option<(Instant, Vec<Request>)>,
    pub(crate) digests: comparison::Digests,
    pub(crate) calendars_disagree: bool,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Heard {
    pub(crate) at: Instant,
    pub(crate) highest_level: Level,
    pub(crate) reading: Option<calendar::Reading>,
    pub(crate) settings: Arc<NamedSettings>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Reading {
    pub(crate) time: CalendarTime,
    pub(crate) after: Instant,
    pub(crate) before: Instant,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Comparison {
    pub(crate) wanted: Option<Index>,
    pub(crate) own: Option<(Index, AppliedDigest)>,
    pub(crate) is_new: bool,
    pub(crate) snapshot_wanted: Option<Index>,
    pub(crate) has_diverged: bool,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Digests {
    pub(crate) index: Index,
    pub(crate) of: SmallMap<NodeId, AppliedDigest>,
    pub(crate) undecided: u32,
    pub(crate) told: Vec<NodeId>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct LogClock {
    pub(crate) time: LogTime,
    pub(crate) at: Instant,
    pub(crate) drift_ppm: u64,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct LogQueue {
    pub(crate) wal: Wal,
    pub(crate) queue: Vec<Record>,
    pub(crate) queued_bytes: u64,
    pub(crate) other_ops: Vec<DiskOp>,
    pub(crate) inflight: Option<(u64, u64)>,
    pub(crate) written: u64,
    pub(crate) commit_recorded: Index,
    pub(crate) snapshot_record: Option<(u64, Position)>,
    pub(crate) sealed: bool,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct SnapshotQueue {
    pub(crate) written: u64,
    pub(crate) held: bool,
    pub(crate) in_files: bool,
    pub(crate) sync_bytes: u64,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Pacing {
    pub(crate) snapshot_bytes: u64,
    pub(crate) written_before: u64,
    pub(crate) held: List<(requests::RequestOrigin, Command)>,
    pub(crate) held_bytes: u64,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct RequestOrigin {
    pub(crate) client: ClientId,
    pub(crate) id: u64,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Proposals {
    pub(crate) term: Term,
    pub(crate) waiting: NumberMap<(requests::RequestOrigin, StampedCommand)>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Reads {
    pub(crate) last: u64,
    pub(crate) confirming: NumberMap<(requests::RequestOrigin, Query)>,
    pub(crate) ready: Map<(Index, ReadId), (requests::RequestOrigin, Query)>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct TimeAdvance {
    pub(crate) in_flight: Option<(Term, Index)>,
    pub(crate) not_before: Instant,
    pub(crate) again_at: Instant,
    pub(crate) waiting: Vec<(LogTime, requests::RequestOrigin, Query)>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct ReadDigest {
    pub(crate) reads: u64,
    pub(crate) recorded: u64,
    pub(crate) waiting: NumberMap<(u64, u32)>,
    pub(crate) reported: (Instant, Index),
}

#[derive(Serialize, Deserialize)]
pub(crate) struct ModelClient {
    pub(crate) run: u64,
    pub(crate) requests: u64,
    pub(crate) question: Option<model_service::Question>,
    pub(crate) eviction_in_flight: Option<(Term, Index)>,
    pub(crate) failures: u32,
    pub(crate) paused_until: Option<Instant>,
    pub(crate) feedback: Feedback,
    pub(crate) samples: List<Sample>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Question {
    pub(crate) id: u64,
    pub(crate) at: Instant,
    pub(crate) until: Instant,
    pub(crate) uses: u64,
    pub(crate) candidates: SmallMap<EntryId, Candidate>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Refusals {
    pub(crate) covers: Position,
    pub(crate) count: u32,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Observations {
    pub(crate) elections_started: u64,
    pub(crate) elections_won: u64,
    pub(crate) leaders_seen: u64,
    pub(crate) last_leader: Option<(Term, NodeId)>,
    pub(crate) leaderless_since: Option<Instant>,
    pub(crate) stall: observations::Stall,
    pub(crate) behind: Vec<(NodeId, Instant)>,
    pub(crate) clock_jump: Option<(Instant, ClockJump)>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Stall {
    pub(crate) applied: Index,
    pub(crate) commit: Index,
    pub(crate) since: Option<Instant>,
}
