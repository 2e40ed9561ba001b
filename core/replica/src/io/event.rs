//! Everything that a replica reports.

use super::error::StopError;
use super::progress::Work;
use super::{AnswerFlaw, Busy, ClientId, ReadError, Staleness};
use flotilla_cache::eviction::Parameters;
use flotilla_cache::{Command, Execution, Refusal, Removed, SessionId};
use flotilla_raft::Event as RaftEvent;
use flotilla_storage::{DiskError, Finding};
use flotilla_types::{
    ClusterId, Duration, Incarnation, Index, InjectedBug, Level, NodeId, Position,
};
use serde::Serialize;

/// What a server reports about its work, for logs and explanations.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Event {
    Raft(RaftEvent),
    Recovery(Finding),
    Started {
        last: Position,
        commit: Index,
    },
    Applied {
        index: Index,
        command: Command,
        taken: Execution,
    },
    /// A newer version wrote the command. The server stops before it.
    UnknownCommand {
        index: Index,
    },
    ReadServed {
        client: ClientId,
        index: Index,
        staleness: Option<Staleness>,
    },
    /// The server asked the client to wait and send the request again.
    AnsweredBusy {
        client: ClientId,
        why: Busy,
    },
    OperatorRefused {
        why: OperatorRefusal,
    },
    /// An operator shuts the server down. It accepts no more requests.
    ShutdownStarted {
        /// The next leader, if this server leads.
        successor: Option<NodeId>,
    },
    /// All requests are answered and all data is durable: the server has shut down.
    ShutDown,
    /// Only the leader can handle the request.
    RequestRedirected {
        client: ClientId,
        leader: Option<NodeId>,
    },
    /// The server no longer leads, so it cannot know whether these requests will succeed.
    RequestsAbandoned {
        requests: u64,
    },
    /// The server begins to write a snapshot.
    SnapshotTaken {
        /// The last entry that the snapshot covers.
        covers: Position,
        bytes: u64,
        why: SnapshotReason,
    },
    /// The snapshot and the record that names it are durable.
    SnapshotDurable {
        /// The last entry that the snapshot covers.
        covers: Position,
    },
    /// The server removed files that recovery had quarantined, because they were too large
    /// together.
    QuarantineTrimmed {
        files: u64,
        bytes: u64,
    },
    /// The message is for another cluster or another server.
    ForeignMessageRefused {
        from: NodeId,
        /// The cluster that the message names.
        cluster: ClusterId,
    },
    /// After a failed write the server cannot know what is durable, so it stops.
    DiskFailed {
        error: DiskError,
    },
    /// The cache cannot read a snapshot from a leader.
    RestoreFailed {
        /// The last entry that the snapshot covers.
        covers: Position,
        error: String,
    },
    /// The cluster continues without this incarnation: the disk is an old copy or has lost
    /// data. The server stops, and the host starts it again.
    Superseded {
        /// The lowest incarnation that the cluster still accepts.
        by: Incarnation,
    },
    /// An injected bug: the server starts from a snapshot without checking its owner.
    ForeignSnapshotTrusted {
        bug: InjectedBug,
        /// The last entry that the snapshot covers.
        covers: Position,
        /// The cluster that the snapshot belongs to.
        cluster: ClusterId,
    },
    /// While it applied an entry, the cache evicted keys or found them expired.
    KeysRemoved {
        index: Index,
        removed: Vec<Removed>,
    },
    /// These clients were silent for too long.
    SessionsExpired {
        sessions: Vec<SessionId>,
    },
    /// The cache is nearly full, so the leader asks the model service which keys to evict.
    ModelAsked {
        /// The number of the request.
        request: u64,
        /// The number of keys in the request.
        candidates: u64,
        bytes: u64,
    },
    ModelAnswered {
        /// The number of the request.
        request: u64,
        after: Duration,
        /// The number of keys to evict.
        chosen: u64,
        bytes: u64,
    },
    /// The leader ignores the answer, and the cache evicts by its own rule.
    ModelAnswerUnusable {
        /// The number of the request.
        request: u64,
        flaw: AnswerFlaw,
    },
    /// After too many unusable answers, the leader stops asking for a while.
    ModelPaused {
        /// The number of unusable answers in a row.
        failures: u32,
        pause: Duration,
    },
    /// After a pause, the model service gave a usable answer.
    ModelUsableAgain,
    /// A leader's snapshot arrived, which covers more than this server's unfinished one.
    SnapshotAbandoned {
        /// The last entry that the snapshot covers.
        covers: Position,
    },
    /// The leader contradicts entries that are committed here. The server stops and leaves its
    /// disk unchanged.
    CommittedConflict {
        error: flotilla_raft::CommittedConflict,
    },
    /// An injected bug made the server do something wrong.
    InjectedBug {
        bug: InjectedBug,
        effect: BugEffect,
    },
    /// A follower lacks entries that are corrupt on the leader's disk.
    EntriesUnreadable(ReadError),
    /// The server stops and leaves its disk unchanged.
    Stopped(StopError),
    /// The server has applied the entry that bootstraps the cluster, or raises its level.
    LevelReached {
        level: Level,
        index: Index,
    },
    /// The server has applied an entry that changes a setting of the cache.
    SettingChanged {
        name: String,
        value: String,
    },
    /// The server was started with another value than the cluster's, and uses the cluster's.
    SettingDiffers {
        name: String,
        own: String,
        used: String,
    },
    /// The leader finds no majority of calendar clocks that agree, so keys may expire late.
    CalendarsDisagree,
    /// Calendar clocks went back. Lifetimes still run down, but downtime counts only beyond
    /// this.
    LogTimeAhead {
        by: Duration,
    },
    /// The leader tells a server that its digest is not that of a majority.
    ServerDiffers {
        server: NodeId,
        index: Index,
    },
    /// The same entries had other results on this server than on a majority. It quarantines its
    /// data.
    Diverged {
        index: Index,
    },
    /// The server has applied an entry with other parameters for the learned policy.
    ParametersChanged {
        parameters: Parameters,
    },
    /// The leader proposes an entry at which all servers compare their contents.
    ComparisonBegan {
        why: ComparisonReason,
    },
    /// The server has computed the digest of its contents at the entry that began a comparison.
    ContentsRead {
        index: Index,
    },
    /// Writes have replaced too much of the contents that the server was reading.
    ComparisonGivenUp {
        index: Index,
    },
    /// The leader has equal digests from these servers, which are a majority, and no other one.
    ContentsAgree {
        index: Index,
        servers: Vec<NodeId>,
    },
    /// The leader tells a server that its contents are not those of a majority.
    ContentsDiffer {
        server: NodeId,
        index: Index,
    },
    /// The server has just stood still, so it does not follow this leader's request to take
    /// over.
    LateTransferIgnored {
        leader: NodeId,
    },
    /// The leader's work has made no progress, although the other voters could serve. It
    /// transfers leadership or steps down.
    MakesWay {
        work: Work,
        waited: Duration,
    },
    /// A follower that answers and stores makes no progress under this leader, so another one
    /// gets a try.
    MakesWayFor {
        follower: NodeId,
        waited: Duration,
    },
    /// Follows the `RequestRedirected` of a read, and says why this server can't answer it.
    ReadDeclined {
        client: ClientId,
        why: ReadObstacle,
    },
    /// The cache is nearly full, so the leader appends an entry only to replicate recent reads.
    ReadsFlushed {
        index: Index,
        keys: u64,
    },
    /// The leader has the same entries up to `index`, so this returning follower may answer
    /// from its own state.
    HistoryConfirmed {
        leader: NodeId,
        index: Index,
    },
    /// A returning follower has applied entries up to `index` that this leader lacks.
    HistoryRefuted {
        follower: NodeId,
        index: Index,
    },
    /// The leader has another entry at `index`, with the same term as this server's. That one
    /// isn't committed here, so it will be replaced.
    TermReused {
        leader: NodeId,
        index: Index,
    },
    /// A leader's snapshot is too many terms ahead to show whether it has the entries up to
    /// `commit`, so their files are kept under these names.
    HistoryQuarantined {
        commit: Index,
        files: Vec<String>,
    },
    /// Another server has stopped, because its leader lacks its committed entry at `index`.
    ConflictReported {
        server: NodeId,
        index: Index,
    },
    /// The cluster's level is too old to serve clients, so the leader has proposed the entry that
    /// raises it. This can't be undone. [`Event::LevelReached`] follows on each server.
    FirstRaiseBegan {
        from: Level,
        to: Level,
        /// Whether the raise sets `maxmemory` to 0, because the cache is larger. That limit was
        /// not in force, and would now evict keys.
        disables_maxmemory: bool,
    },
}

/// Why a server that doesn't lead sends a linearizable read to the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum ReadObstacle {
    /// No leader has confirmed which entry the read must wait for.
    NoReadIndex,
    /// It has no recent measurement of the leader's log time, so it can't tell what has expired.
    TimeUnknown,
    /// A key of the read may have expired by the leader's time, and only the log can decide that.
    KeyMayHaveExpired,
    /// Its history has not matched that of its present leader yet.
    Unconfirmed,
}

/// What a server did wrong because of an injected bug, beside those of consensus
/// ([`flotilla_raft::BugEffect`]).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum BugEffect {
    /// Its disk lost data, and it continues as the same incarnation.
    LostDataIgnored,
    AppliedUncommitted {
        index: Index,
    },
    AppliedAgain {
        index: Index,
    },
    /// It forgot its answer to a request that changed nothing.
    AnswerForgotten {
        index: Index,
    },
    /// It answered a read before it had applied this entry.
    ReadBeforeApplied {
        index: Index,
    },
    /// It applied an entry at the time of its own clock, instead of the time in the entry.
    AppliedAtOwnTime {
        index: Index,
    },
    /// Eviction depends on a read that only this server knows.
    ReadCountedAlone,
    ExpiredKeyServed,
    /// The snapshot's keys and values were not installed.
    OldStateKept {
        covers: Position,
    },
    SessionsLeftOut {
        covers: Position,
    },
    SnapshotNotSynced,
    CommandsRunAgain {
        index: Index,
    },
    /// A command of the transaction in this entry failed, and the writes before it stay.
    TransactionKept {
        index: Index,
    },
    /// A transaction ran although a watched key had changed.
    WatchIgnored {
        index: Index,
    },
    StalledDiskIgnored,
    /// This entry has a request that an earlier one has too, and that one is not committed yet.
    CopyAppended {
        index: Index,
    },
    /// This entry has changed keys, and the clients that track them are not told.
    InvalidationSkipped {
        index: Index,
    },
    /// An increment in this entry has removed the expiry of its key.
    ExpiryDropped {
        index: Index,
    },
}

/// Why a server refuses an operator's command.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, thiserror::Error)]
pub enum OperatorRefusal {
    #[error("leadership is not handed over: {0}")]
    Transfer(flotilla_raft::TransferRefusal),
    #[error("the members are not changed: {0}")]
    Change(flotilla_raft::ChangeRefusal),
    #[error("the server is shutting down")]
    ShuttingDown,
    #[error("the cache is not configured: {0}")]
    Configure(Refusal),
    #[error("the cache is not configured: {0}")]
    Propose(flotilla_raft::ProposeRefusal),
}

/// Why a server takes a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum SnapshotReason {
    /// Enough entries were applied since the last snapshot.
    Threshold {
        entries: u64,
        threshold: u64,
    },
    Requested,
    /// The entries since the last snapshot have enough bytes.
    LogBytes {
        bytes: u64,
        limit: u64,
    },
    EntriesUnreadable,
    /// The founding has followed other entries. What those do depends on the server's own settings,
    /// so they must not be applied again.
    LevelRaised,
    ServerDiffers,
    /// Followers find a wrong checksum in the previous snapshot.
    Damaged,
}

/// Why a leader begins a comparison of contents.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum ComparisonReason {
    /// Entries were applied, and the last round ended at least `pause` ago.
    EntriesApplied { pause: Duration },
    /// A server's cache came from a snapshot, and no round has read it.
    SnapshotRestored,
}
