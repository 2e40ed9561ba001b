//! The state of one server in numbers.

use super::Telemetry;
use crate::shared::Shared;
use flotilla_raft::{ClockRate, Progress, ProgressState, Role, Standing};
use flotilla_types::{Duration, Index, Instant, NodeId, Term};
use serde::Serialize;

/// A server at one moment of its own clock. Counts start again with each run.
/// `monitoring/metric.rs` explains each number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Metrics {
    pub term: Term,
    pub role: RoleKind,
    /// Its kind of membership, according to its own log.
    pub standing: Standing,
    /// Its leader, according to what it has heard recently.
    pub leader: Option<NodeId>,
    pub leaderless_for: Option<Duration>,
    pub elections_started: u64,
    pub elections_won: u64,
    /// The leaderships that it has seen: one per term and leader, including this server.
    pub leaders_seen: u64,
    /// How long its lease still lasts, if it has one.
    pub lease_left: Option<Duration>,

    /// The last entry of its log.
    pub last: Index,
    /// The last durable entry.
    pub durable: Index,
    pub commit: Index,
    pub applied: Index,
    /// Committed entries that are not applied.
    pub apply_lag: u64,
    /// The number of entries, without those that a snapshot has replaced.
    pub log_entries: u64,
    /// The payload bytes of the entries in memory.
    pub log_bytes: u64,
    /// The payload bytes that wait for a majority. `None` unless it leads.
    pub uncommitted_bytes: Option<u64>,
    /// Its followers. Empty unless it leads.
    pub followers: Vec<FollowerMetrics>,
    /// A snapshot that it receives.
    pub receiving: Option<Sent>,

    pub cache_keys: u64,
    /// The size of all keys and values.
    pub cache_bytes: u64,
    pub sessions: u64,

    pub wal_bytes: u64,
    pub wal_segments: u64,
    /// Writes that are not durable. All waiting records count as one.
    pub log_writes: u64,
    /// Records that wait for the write in progress.
    pub log_records: u64,
    /// Files that are not durable.
    pub snapshot_writes: u64,
    /// Commands that wait to be committed and applied.
    pub proposals: u64,
    /// Reads that wait to be confirmed and answered.
    pub reads: u64,
}

/// [`Role`] without its data.
// Recordings store the variants by position. Never reorder them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, serde::Deserialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub enum RoleKind {
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

/// A follower according to its leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FollowerMetrics {
    pub node: NodeId,
    /// The last entry that it has stored. `None` until the leader has heard from it.
    pub matched: Option<Index>,
    /// Entries of the leader's log after `matched`.
    pub lag: Option<u64>,
    /// Time since the leader last heard from it, or since the leader began to lead.
    pub silence: Duration,
    pub inflight_appends: u64,
    /// The payload of appends in flight, or of a snapshot.
    pub inflight_bytes: u64,
    /// The speed of its clock, relative to the leader's clock. `None` until it is measured.
    pub clock_rate: Option<ClockRate>,
    /// A snapshot that the leader sends to it.
    pub sending: Option<Sent>,
}

/// The progress of a snapshot transfer, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sent {
    /// What the receiver has confirmed.
    pub bytes: u64,
    pub total: u64,
}

/// The numbers of [`Metrics`] that other parts count.
#[derive(Clone, Copy)]
pub(crate) struct Waiting {
    pub(crate) snapshot_writes: u64,
    pub(crate) proposals: u64,
    pub(crate) reads: u64,
}

impl Telemetry {
    /// See [`Replica::metrics`](crate::Replica::metrics).
    pub(crate) fn metrics(&self, shared: &Shared, now: Instant, waiting: Waiting) -> Metrics {
        let raft = &shared.raft;
        let observations = &self.observations;
        let last = raft.log().last().index;
        let commit = raft.commit();
        let applied = shared.applied.index;
        let lease = raft.lease_until().filter(|until| *until > now);
        let (followers, uncommitted_bytes) = match raft.role() {
            Role::Leader(leader) => {
                let all = leader.progress.iter();
                let followers = all.map(|progress| follower(progress, last, now)).collect();
                (followers, Some(leader.uncommitted_bytes))
            }
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => (Vec::new(), None),
        };

        Metrics {
            term: raft.term(),
            role: RoleKind::of(raft.role()),
            standing: raft.standing(),
            leader: raft.recent_leader(),
            leaderless_for: self
                .leaderless_since(shared, now)
                .map(|since| now.since(since)),
            elections_started: observations.elections_started,
            elections_won: observations.elections_won,
            leaders_seen: observations.leaders_seen,
            lease_left: lease.map(|until| until.since(now)),
            last,
            durable: raft.durable_last(),
            commit,
            applied,
            apply_lag: commit.since(applied),
            log_entries: raft.log().len(),
            log_bytes: raft.log().bytes(),
            uncommitted_bytes,
            followers,
            receiving: raft.incoming().map(|incoming| Sent {
                bytes: incoming.data.len(),
                total: incoming.total,
            }),
            cache_keys: shared.cache.len() as u64,
            cache_bytes: shared.cache.bytes(),
            sessions: shared.cache.sessions().count() as u64,
            wal_bytes: shared
                .log_queue
                .wal()
                .segments()
                .map(|segment| segment.len)
                .sum(),
            wal_segments: shared.log_queue.wal().segments().count() as u64,
            log_writes: shared.log_queue.pending(),
            log_records: shared.log_queue.waiting(),
            snapshot_writes: waiting.snapshot_writes,
            proposals: waiting.proposals,
            reads: waiting.reads,
        }
    }
}

impl RoleKind {
    #[must_use]
    pub fn of(role: &Role) -> RoleKind {
        match role {
            Role::Follower(_) => RoleKind::Follower,
            Role::PreCandidate(_) => RoleKind::PreCandidate,
            Role::Candidate(_) => RoleKind::Candidate,
            Role::Leader(_) => RoleKind::Leader,
        }
    }
}

fn follower(progress: &Progress, last: Index, now: Instant) -> FollowerMetrics {
    let matched = progress.has_answered().then_some(progress.matched);
    let (inflight_bytes, sending) = match &progress.state {
        ProgressState::Probe { .. } => (0, None),
        ProgressState::Replicate { inflight } => (inflight.bytes(), None),
        ProgressState::Snapshot(transfer) => {
            let bytes = transfer.acknowledged;
            let total = transfer.total;
            (transfer.in_flight(), Some(Sent { bytes, total }))
        }
    };

    FollowerMetrics {
        node: progress.node,
        matched,
        lag: matched.map(|matched| last.since(matched)),
        silence: now.since(progress.heard_at),
        inflight_appends: progress.inflight() as u64,
        inflight_bytes,
        clock_rate: progress.clock.rate(),
        sending,
    }
}
