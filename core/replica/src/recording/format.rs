//! The layout of a running replica in a checkpoint of a recording. It is encoded by position, and
//! never changes.

use crate::bootstrap::bootstrap_id::{BootstrapState, Foundings};
use crate::consistency_check::confirmation::{Confirmation, MatchTimes};
use crate::consistency_check::log_history::LogHistory;
use crate::consistency_check::{Contents, Digests, Results};
use crate::eviction::{FlushBudget, ModelClient, ReadDigest};
use crate::leadership::disk_stall::DiskStall;
use crate::leadership::promise::StoredPromise;
use crate::leadership::stall_detector::StallDetector;
use crate::monitoring::{KeyStats, Observations};
use crate::persistence::log_queue::LogQueue;
use crate::persistence::snapshots::{Backpressure, Refusals, SnapshotQueue};
use crate::serving::pending_requests::{Proposals, Reads};
use crate::time::{FollowerTime, LogClock, Reading, TimeAdvance};
use crate::{AppliedDigest, Request};
use flotilla_cache::NamedSettings;
use flotilla_cache::eviction::Shadows;
use flotilla_raft::Raft;
use flotilla_storage::{Quarantine, SnapshotMark};
use flotilla_types::{CalendarTime, Index, Instant, Level, NodeId, Position, SmallMap, Term};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The part that every checkpoint begins with. The snapshot of the cache comes last.
#[derive(Serialize, Deserialize)]
pub(super) struct Replica {
    pub(super) raft: Raft,
    pub(super) key_stats: KeyStats,
    pub(super) applied: Position,
    pub(super) digest: AppliedDigest,
    pub(super) bootstrap_state: Option<Arc<BootstrapState>>,
    pub(super) foundings: Foundings,
    pub(super) calendar: Option<(CalendarTime, Instant)>,
    pub(super) status: Statuses,
    pub(super) consistency: Results,
    pub(super) has_more_to_apply: bool,
    pub(super) applied_bytes: u64,
    pub(super) log_clock: LogClock,
    pub(super) called_at: Instant,
    pub(super) log_queue: LogQueue,
    pub(super) snapshot_queue: SnapshotQueue,
    pub(super) backpressure: Backpressure,
    pub(super) quarantine: Quarantine,
    pub(super) unnamed: Vec<SnapshotMark>,
    pub(super) proposals: Proposals,
    pub(super) reads: Reads,
    pub(super) time_advance: TimeAdvance,
    pub(super) read_digest: ReadDigest,
    pub(super) model_client: ModelClient,
    pub(super) snapshot_at: Index,
    pub(super) snapshot_refusals: Refusals,
    pub(super) observations: Observations,
}

/// What level 3 adds. It follows [`Replica`].
#[derive(Default, Serialize, Deserialize)]
pub(super) struct LevelThree {
    pub(super) contents: Contents,
    pub(super) content_digests: Digests,
    pub(super) follower_time: FollowerTime,
    pub(super) commit_waits_since: Option<Instant>,
    pub(super) applied_work: u64,
    pub(super) shadows: Option<Box<Shadows>>,
}

/// What release 0.4.0 adds, at every level. It follows the parts above.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct ReleaseFour {
    pub(super) raft: flotilla_raft::legacy::ReleaseFour,
    pub(super) disk_stall: DiskStall,
}

/// What release 0.5.0 adds. It follows [`ReleaseFour`].
#[derive(Default, Serialize, Deserialize)]
pub(super) struct ReleaseFive {
    pub(super) raft: flotilla_raft::legacy::ReleaseFive,
    pub(super) stalls: StallDetector,
    pub(super) heard_slowly: Vec<NodeId>,
}

/// What release 0.8.0 adds. It follows [`ReleaseFive`].
#[derive(Default, Serialize, Deserialize)]
pub(super) struct ReleaseEight {
    pub(super) flush_budget: FlushBudget,
}

/// What release 0.9.0 adds. It follows [`ReleaseEight`].
#[derive(Default, Serialize, Deserialize)]
pub(super) struct ReleaseNine {
    pub(super) raft: flotilla_raft::legacy::ReleaseNine,
    pub(super) promise: StoredPromise,
    pub(super) confirmation: Confirmation,
}

/// What release 0.10.0 adds. It follows [`ReleaseNine`].
#[derive(Default, Serialize, Deserialize)]
pub(super) struct ReleaseTen {
    pub(super) history: LogHistory,
    pub(super) match_times: MatchTimes,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Statuses {
    pub(super) own_settings: Option<Arc<NamedSettings>>,
    pub(super) knows_time: bool,
    pub(super) knew_time: bool,
    pub(super) report_settings_at: Option<Index>,
    pub(super) leads: Option<Term>,
    pub(super) period: u64,
    pub(super) next_round: Instant,
    pub(super) heard: SmallMap<NodeId, Heard>,
    pub(super) has_news: bool,
    pub(super) proposed: Index,
    pub(super) held: Vec<Request>,
    pub(super) raising: Option<(Instant, Vec<Request>)>,
    pub(super) digests: Digests,
    pub(super) calendars_disagree: bool,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Heard {
    pub(super) at: Instant,
    pub(super) highest_level: Level,
    pub(super) reading: Option<Reading>,
    pub(super) settings: Arc<NamedSettings>,
}
