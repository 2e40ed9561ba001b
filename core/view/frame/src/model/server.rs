//! A server as the playground draws it, and the details that an open panel shows.

use super::{CacheView, DiskView, SavedDiskView, StartView, playground_types};
use flotilla_raft::Standing;
use flotilla_replica::monitoring::{RoleKind, Severity};
use serde::Serialize;

playground_types! {
    /// The state of one server.
    ///
    /// While the server is down, `term`, `voted_for` and the fields of the log are what is durable
    /// on its disk, so a restart would find it. All other fields are meaningless then.
    pub struct NodeView {
        pub id: u32,
        pub status: NodeStatus,
        /// Why it stopped by an error.
        pub failure: Option<String>,
        pub role: RoleKind,
        /// Its standing in the membership, according to its own log.
        pub standing: Standing,
        /// Its incarnation, which starts at 1 and grows when the server may have lost data.
        pub incarnation: u64,
        /// The newest membership in its log, committed or not.
        pub membership: MembershipView,
        pub clock: ClockView,
        pub term: u64,
        pub voted_for: Option<u32>,
        /// The leader that it knows.
        pub leader: Option<u32>,
        /// The first index in its log; older entries are in the snapshot.
        pub first: u64,
        pub last: u64,
        pub last_term: u64,
        /// The terms of its newest entries, up to `last`; bounded.
        pub recent_terms: Vec<u64>,
        /// The last index on its disk.
        pub durable: u64,
        pub commit: u64,
        /// 0 while it is down: the cache is in memory.
        pub applied: u64,
        /// The last entry that its newest durable snapshot covers.
        pub snapshot: Option<PositionView>,
        /// Its election timer; none on a leader.
        pub timer: Option<TimerView>,
        /// Votes or pre-votes for it, while it is a candidate.
        pub votes: Option<VotesView>,
        /// A leader's lease, whether valid or expired.
        pub lease: Option<LeaseView>,
        /// Until when it elects no other leader; none on a leader, or if that rule is off.
        pub stickiness: Option<StickinessView>,
        /// The next leader, during a leadership transfer.
        pub handing_over_to: Option<u32>,
        pub shutting_down: bool,
        /// Set while it doubts its disk after a start.
        pub start_check: Option<StartCheckView>,
        /// What a leader knows of the other servers.
        pub progress: Vec<ProgressView>,
        pub keys: u64,
        /// Disk writes that are not durable yet.
        pub writes_pending: u64,
        pub paused: bool,
        /// Milliseconds that it takes for each input; 1 means that it is not slowed down and takes
        /// no time.
        pub slowness: u32,
        /// Inputs that wait, because it is paused or slow.
        pub waiting: u64,
        /// Its active alerts, worst first; empty while it is down.
        pub alerts: Vec<AlertView>,
    }

    pub enum NodeStatus {
        Up,
        Down,
        /// It could not start, or its disk failed.
        Failed,
        /// A recording does not say what it does.
        Unrecorded,
    }

    #[derive(Default)]
    pub struct MembershipView {
        /// The entry with this membership; 0 for the members that the cluster started with.
        pub index: u64,
        pub committed: bool,
        /// In joint consensus, the new voters.
        pub voters: Vec<u32>,
        /// In joint consensus, the old voters, which must agree too.
        pub outgoing: Vec<u32>,
        pub learners: Vec<u32>,
        /// The voters that a change will lead to, while learners catch up for it.
        pub next_voters: Option<Vec<u32>>,
        /// Removed servers, whose numbers are never used again.
        pub retired: Vec<u32>,
        /// Voters whose votes do not count until they have caught up.
        pub votes_on_hold: Vec<u32>,
    }

    /// A server's own clock. Servers know no other time, so the playground gets their timers
    /// converted to simulated time.
    pub struct ClockView {
        /// How much faster than simulated time it runs, in parts per million.
        pub drift_ppm: i64,
        /// When the clock was last set, or its drift changed.
        pub changed_at: u64,
        /// Microseconds ahead of simulated time at `changed_at`; negative when behind.
        pub ahead: i64,
    }

    pub struct TimerView {
        pub set_at: u64,
        pub fires_at: u64,
    }

    pub struct VotesView {
        pub granted: Vec<u32>,
        pub refused: Vec<u32>,
        /// The size of a majority.
        pub needed: u64,
    }

    pub struct LeaseView {
        /// When the lease expires, which may be in the past.
        pub until: u64,
        /// How long a renewed lease lasts.
        pub length: u64,
    }

    /// The time until which a server that has heard from a leader votes for no other (Raft
    /// dissertation, section 4.2.3).
    pub struct StickinessView {
        pub until: u64,
    }

    pub struct StartCheckView {
        /// Whether it still waits for the other servers' reports. If not, its log is behind one.
        pub awaits_reports: bool,
        /// What it waits for, and what it doesn't do until then.
        pub sentence: String,
    }

    pub struct PositionView {
        pub index: u64,
        pub term: u64,
    }

    pub struct ProgressView {
        pub node: u32,
        /// `probe`, `replicate` or `snapshot`.
        pub state: String,
        /// Whether it has answered this leader. Until then, the leader knows nothing of its log,
        /// and `matched` is 0.
        pub answered: bool,
        /// The last index that the server has stored for certain.
        pub matched: u64,
        /// The next index to send.
        pub next: u64,
        /// Append requests without an answer.
        pub inflight: u64,
        /// It was removed from the cluster, and still has to learn that.
        pub departing: bool,
        pub snapshot: Option<SnapshotProgressView>,
    }

    /// The progress of sending a snapshot, in bytes.
    pub struct SnapshotProgressView {
        pub acknowledged: u64,
        pub sent: u64,
        pub total: u64,
    }

    pub struct AlertView {
        /// The alert's identifier, for filters: `quorum-at-risk`.
        pub name: String,
        pub title: String,
        /// The follower that a leader raised it about.
        pub follower: Option<u32>,
        pub severity: Severity,
        pub since: u64,
        pub caption: String,
        /// The numbers, and the limit that decided it.
        pub reason: String,
    }

    pub struct NodeDetail {
        pub id: u32,
        /// The newest entries, oldest first; bounded.
        pub log: Vec<EntryView>,
        /// How many older entries are not in `log`.
        pub log_hidden: u64,
        /// Its cache; none while the server is down.
        pub cache: Option<CacheView>,
        /// Its disk, which is shown even while the server is down.
        pub disk: DiskView,
        /// The saved disk images of all servers.
        pub saved_disks: Vec<SavedDiskView>,
        pub start: StartView,
        /// Its metrics; empty while the server is down.
        pub metrics: Vec<MetricGroup>,
    }

    pub struct EntryView {
        pub index: u64,
        pub term: u64,
        /// What it carries: `put k1 = v1`.
        pub text: String,
        pub durable: bool,
        pub committed: bool,
        pub applied: bool,
    }

    pub struct MetricGroup {
        pub name: String,
        pub rows: Vec<MetricRow>,
    }

    pub struct MetricRow {
        pub name: String,
        pub value: String,
        /// What the value counts; empty for strings and plain numbers.
        pub unit: String,
        /// An explanation beyond the metric's name.
        pub hint: String,
    }
}
