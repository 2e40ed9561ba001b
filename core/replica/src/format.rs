//! The layout of a running replica in a checkpoint of a recording. It is encoded by position, and never changes.

use crate::AppliedDigest;
use crate::{
    commands, comparison, content_comparison, damaged_snapshot, follower_time, founding, log_clock,
    log_queue, log_time, model_service, observations, pacing, read_digest, requests,
    snapshot_queue, status,
};
use flotilla_cache::eviction::Shadows;
use flotilla_raft::Raft;
use flotilla_storage::{Quarantine, SnapshotMark};
use flotilla_types::{CalendarTime, Index, Instant, Position};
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
