//! The typed claims from which every generated step is built.
//!
//! A [`Fact`] is true of the run at one moment. `narration/` renders it, `subject.rs` says what it
//! is about, and an oracle in the tests of `flotilla-view` checks it against the simulator. No
//! other code writes a number, a server or a state into a step.

use bytes::Bytes;
use flotilla_cache::RemovalReason;
use flotilla_check::Check;
use flotilla_frame::cluster::connectivity::NoWinner;
use flotilla_frame::commands::{Effect, Seen};
use flotilla_frame::model::{KeyName, RecoveryPhase, TourSubject};
use flotilla_frame::observer::latest_commands::{Abort, KeyValue, Published};
use flotilla_replica::{ClientId, ReadObstacle, Work};
use flotilla_sim::{
    Action, Address, LinkFault, MessageId, MessageKind, RetryReason, ServerFault, SimEvent,
};
use flotilla_types::{ClusterId, Duration, Index, Instant, NodeId, Position, Term};

/// One claim of a step. A variant in the present tense happens at the claim's moment, or holds just
/// after it.
#[derive(Clone, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantNames)]
pub enum Fact {
    /// A fixed sentence that teaches a rule, and claims nothing about this run.
    Rule(&'static str),
    /// An event, which keeps its caption.
    Happens(Box<SimEvent>),
    /// An action that has no event of its own.
    Acts(Box<Action>),
    /// This moment's action is the scenario's, and not the reader's.
    IsScripted,
    CheckFails {
        check: Check,
        servers: Vec<NodeId>,
        seen: String,
    },

    // Servers and links.
    Is {
        server: NodeId,
        state: ServerState,
    },
    /// A running server has started with this cluster's id.
    BelongsTo {
        server: NodeId,
        cluster: ClusterId,
    },
    /// A fault blocks the links from one server to these.
    CannotReach {
        from: NodeId,
        to: Vec<NodeId>,
    },
    Crashes {
        server: NodeId,
        was_leader: bool,
        /// The entries that its disk had not confirmed yet.
        unstored: Option<Entries>,
    },
    Restarts {
        server: NodeId,
        term: Term,
        last: Index,
    },
    /// A server's log ends with these entries, which it has not applied because it doesn't know
    /// them to be committed.
    AwaitsCommit {
        server: NodeId,
        entries: Entries,
    },
    /// One of the three stages in which a starting server deals with an unusual disk: it reads,
    /// compares and decides. `frame/recovery/` words them from the disk and the recovery's report.
    Recovers {
        server: NodeId,
        stage: usize,
        phase: Box<RecoveryPhase>,
    },

    // Elections.
    TimesOut {
        server: NodeId,
        /// How long it has heard from no leader. `None` if its last attempt has failed.
        silence: Option<Duration>,
        /// The fault that keeps its leader or a voter from being heard, if one is known.
        cause: Option<Box<Fact>>,
        is_pre_vote: bool,
    },
    /// A server that an action has made to time out asks for votes, or for pre-votes.
    Campaigns {
        server: NodeId,
        term: Term,
        is_pre_vote: bool,
    },
    StartsElection {
        server: NodeId,
        term: Term,
        why: ElectionCause,
    },
    Competes {
        server: NodeId,
        rival: NodeId,
    },
    Votes {
        voter: NodeId,
        candidate: NodeId,
        term: Term,
    },
    /// A server has chosen a candidate, but its disk hangs, so its vote can't leave.
    CannotStoreVote {
        voter: NodeId,
        candidate: NodeId,
    },
    Wins {
        server: NodeId,
        term: Term,
        votes: Vec<NodeId>,
        is_majority: bool,
    },
    /// A leader commits the first entry of its term.
    CommitsFirst {
        leader: NodeId,
        index: Index,
        count: Count,
    },
    /// A leader's work of one kind has stalled, so it lets another server lead.
    GivesUp {
        leader: NodeId,
        work: Work,
        waited: Duration,
    },
    StepsDown {
        server: NodeId,
        /// The term that it has led.
        term: Term,
        why: StepDownCause,
    },
    /// A server stops asking for votes, because it hears from a leader.
    Follows {
        server: NodeId,
        leader: NodeId,
        term: Term,
    },

    // Logs and snapshots.
    /// A follower rejects an append, because its log ends before the entry that this expects.
    IsBehind {
        follower: NodeId,
        leader: NodeId,
        last: Index,
        leader_last: Index,
    },
    /// A follower rejects an append, because it has another entry than this expects.
    LogDiffers {
        follower: NodeId,
        leader: NodeId,
        expected: Position,
        held: Term,
    },
    GoesBack {
        leader: NodeId,
        follower: NodeId,
        next: Index,
    },
    /// A message with entries that the follower lacks, and that fit its log, leaves the leader.
    SendsMissing {
        message: Message,
    },
    Accepts {
        follower: NodeId,
        leader: NodeId,
        entries: Entries,
    },
    Truncates {
        follower: NodeId,
        entries: Entries,
        /// The term of the first removed entry, and that of the leader's entry in its place.
        held: Term,
        replaced_by: Term,
    },
    /// The first piece of a snapshot leaves the leader, for a follower that can receive it.
    SendsSnapshot {
        message: Message,
    },
    /// The follower installs a snapshot this much later.
    TransferTakes {
        follower: NodeId,
        took: Duration,
    },
    /// The entry after the end of a follower's log is no longer in the leader's log.
    Needs {
        follower: NodeId,
        leader: NodeId,
        index: Index,
    },
    Installs {
        follower: NodeId,
        covers: Index,
    },
    Compacts {
        server: NodeId,
        /// The first entry that remains.
        first: Index,
    },
    HasCaughtUp {
        server: NodeId,
        applied: Index,
    },

    // A request at its client.
    Sends(Asked),
    /// The client has picked this server for the request, or for the session that it needs first.
    Tries {
        client: ClientId,
        server: NodeId,
    },
    IsConnected {
        client: ClientId,
        server: NodeId,
    },
    /// The client holds its command back, until it has found a server to connect to.
    SeeksServer {
        client: ClientId,
        asks_sentinel: bool,
    },
    /// The client holds the request back until earlier ones are answered, or its pause ends.
    IsQueued {
        client: ClientId,
        is_paused: bool,
    },
    GetsSession {
        client: ClientId,
        /// The server that asks for the client, if any.
        via: Option<NodeId>,
    },
    Retries {
        request: Asked,
        message: Message,
        via: Option<NodeId>,
        /// Whether the message asks for the session that the request needs first.
        is_for_session: bool,
        why: Option<RetryReason>,
    },
    /// A server has turned the client's last attempt away, and named this leader.
    WasRedirected {
        client: ClientId,
        by: NodeId,
        leader: NodeId,
        /// Why it could not answer, if the request is a read.
        obstacle: Option<ReadObstacle>,
    },
    Blocks(Asked),
    GetsAnswer {
        request: Asked,
        reply: String,
        took: Duration,
    },
    /// The client's server has applied this entry, and answers without the leader's reply.
    AnswersLocally {
        client: ClientId,
        server: NodeId,
        index: Index,
    },
    LosesConnection(Asked),
    /// The request's outcome is not known yet, to its client or at all.
    IsOpen {
        request: Asked,
        progress: Progress,
    },

    // A request at the servers.
    Appends {
        leader: NodeId,
        request: Asked,
        entry: Position,
        /// Whether an earlier attempt has got an entry too.
        is_repeated: bool,
    },
    Commits {
        leader: NodeId,
        request: Asked,
        entry: Position,
        why: CommitCause,
    },
    /// A later leader commits a log that lacks the request's entry.
    CommitsWithout {
        leader: NodeId,
        request: Asked,
        entry: Position,
        /// Whether the client has been told that it succeeded, which takes a bug or lost disks.
        was_confirmed: bool,
    },
    /// The session keeps a committed entry from being run.
    Deduplicates {
        leader: NodeId,
        request: Asked,
        index: Index,
    },
    /// The request has been run as these entries.
    WasApplied {
        request: Asked,
        entries: Vec<Index>,
    },
    /// A majority of the disks has this committed entry.
    IsDurable(Position),
    CachesHave {
        request: Asked,
        index: Index,
        servers: Vec<NodeId>,
        members: usize,
    },
    /// A server has never applied this entry, but claims a later one.
    Skips {
        server: NodeId,
        index: Index,
        claims: Index,
    },
    /// A server has not applied the request's entry, but the `appliers` have.
    Misses {
        server: NodeId,
        request: Asked,
        index: Index,
        appliers: Vec<NodeId>,
    },
    /// A read has reached a leader, which sends a round of heartbeats for it.
    ConfirmsRead {
        leader: NodeId,
        /// The follower that has the read, unless the leader has.
        asked_by: Option<NodeId>,
    },
    ReadsCache {
        server: NodeId,
        applied: Index,
        basis: Option<ReadBasis>,
    },

    // A message that an action has dropped, delayed or duplicated.
    Carries(Message),
    /// A message with the same content as `original` leaves its sender.
    Resends {
        message: Message,
        original: MessageId,
    },
    /// No message with the same content leaves the sender for this long after `since`.
    IsNotResent {
        message: Message,
        since: Instant,
        within: Duration,
    },
    Receives {
        message: Message,
        which: Delivery,
        /// Whether an event says that the receiver discards it.
        is_ignored: bool,
    },
    /// A follower had all entries of an append before it arrived.
    HasAlready {
        follower: NodeId,
        entries: Entries,
    },
    /// A server's term, role, log and commit index are as before. A client's requests stay open.
    IsUnchanged(Address),
    IsInFlight(Message),

    // Keys.
    RemovesKeys {
        server: NodeId,
        index: Index,
        /// The first few keys, of `count` in all.
        keys: Vec<KeyName>,
        count: usize,
        why: RemovalReason,
        /// The setting that bounds the cache, and its value in bytes.
        limit: (&'static str, u64),
    },
    WillExpire {
        server: NodeId,
        key: KeyName,
        left: Duration,
    },

    // What has become of a Redis client's command or subscription.
    HasFate(Box<Fate>),
    WasRepeated(Box<Repetition>),
    /// The client's latest transaction has run none of its commands.
    IsAborted {
        client: ClientId,
        why: Abort,
    },
    /// The client's latest transaction was under WATCH, and has ended without a result.
    IsNotRetried(ClientId),
    /// A subscriber has lost its connection, and has missed this many messages since.
    MissesMessages {
        client: ClientId,
        count: usize,
        first: Option<Published>,
        is_subscribed: bool,
    },

    // The ending.
    Leads {
        leader: NodeId,
        has_majority: bool,
    },
    HasNoLeader,
    AllAreDown,
    HaveFault {
        servers: Vec<NodeId>,
        fault: ServerFault,
    },
    /// The links between these servers and the leader have a fault, in at least one direction.
    HaveLinkFault {
        servers: Vec<NodeId>,
        leader: NodeId,
        fault: LinkFault,
    },
    /// The voters that work are no majority.
    TooFewWork {
        working: Vec<NodeId>,
        voters: usize,
        /// How many more must work.
        missing: usize,
    },
    NoneCanWin(NoWinner),
    NoneReachesMajority,
    TimersAreHeld,
    /// The caches of these servers, which are all members that run, hold the same data.
    SameData {
        servers: Vec<NodeId>,
        /// Whether the run has no other server.
        are_all: bool,
    },
    /// These caches hold other data than that of `ahead`, which has applied more entries.
    CachesLag {
        servers: Vec<NodeId>,
        ahead: NodeId,
    },
    /// Two caches differ in a key, and no entry that one has yet to apply explains it.
    WrongData {
        server: NodeId,
        applied: Index,
        other: NodeId,
        key: KeyName,
        /// Whether a majority of the members has what `other` has.
        is_outvoted: bool,
    },
    CheckHasFailed {
        check: Check,
        at: Instant,
    },
    /// After this long, the same server leads and the same servers are absent.
    Lasts(Duration),
    /// Looking ahead has stopped at this time, although more may follow.
    LookAheadEnds(Instant),
    /// The run has answered a question of the tour.
    Answers(Box<TourAnswer>),
}

/// What a Redis client has seen of a command, and whether that has been applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fate {
    pub request: Asked,
    pub sent: Instant,
    pub writes: bool,
    pub seen: Seen,
    pub effect: Effect,
    /// Whether it is a blocking command that has found no element.
    pub is_blocked: bool,
    /// The result that the client will never get, in RESP2.
    pub lost_reply: Option<Bytes>,
    /// Whether it removes an element, which then exists only in its reply.
    pub pops: bool,
}

/// A write that its client has sent again, because it got no result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Repetition {
    pub request: Asked,
    /// When each attempt was sent.
    pub sent: Vec<Instant>,
    /// The entries as which attempts were applied.
    pub entries: Vec<Index>,
    /// Whether no attempt is undecided.
    pub is_final: bool,
    /// The first result that was lost before the last attempt, in RESP2.
    pub lost_reply: Option<Bytes>,
    pub pops: bool,
    pub change: Option<KeyChange>,
    /// Whether the last attempt has failed on the key that the first one has created, as with NX.
    pub finds_own_key: bool,
}

/// The value of a write's first key when the first attempt was sent, and now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyChange {
    pub key: KeyName,
    pub before: KeyValue,
    pub now: KeyValue,
}

/// The outcome of one of the tour's experiments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TourAnswer {
    pub question: TourSubject,
    /// The server that the experiment is about, such as the one that has crashed or caught up.
    pub server: NodeId,
    pub write: LatestWrite,
    /// Set after a crash whose steps have shown both majorities.
    pub majorities: Option<Majorities>,
}

/// The servers whose copies have committed a write, and those that have elected the next leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Majorities {
    pub stored: Vec<NodeId>,
    pub stored_in: Term,
    pub voters: Vec<NodeId>,
    pub elected_in: Term,
}

/// What has become of the visitor's latest `SET`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LatestWrite {
    pub key: KeyName,
    pub value: String,
    pub index: Index,
    pub leader: NodeId,
    /// The servers whose caches have the write. These are all that run, except `skipped_by`.
    pub holders: Vec<NodeId>,
    pub skipped_by: Option<SkippingServer>,
}

/// A server that claims to have applied a write, and has not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkippingServer {
    pub server: NodeId,
    pub claims: Index,
    /// What its cache has for the write's key.
    pub value: Option<String>,
}

/// A fact with the moment at which it is true.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    pub time: Instant,
    pub fact: Fact,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entries {
    pub first: Index,
    pub last: Index,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerState {
    Down,
    Paused,
    Leads,
    /// It has the role of a leader, but another server is in a later term.
    BelievesItLeads,
    Follows(NodeId),
    KnowsNoLeader,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ElectionCause {
    PreVotes(Vec<NodeId>),
    AskedBy(NodeId),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepDownCause {
    HigherTerm { from: NodeId, term: Term },
    NoMajority { waited: Duration },
    Removed,
}

/// The voters that a leader believes to have stored an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Count {
    pub stored: Vec<NodeId>,
    /// The other followers that vote.
    pub missing: Vec<NodeId>,
    pub is_majority: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommitCause {
    Counted(Count),
    /// The entry is from an earlier term, and this later one of the leader's term is committed.
    LaterEntry(Index),
}

/// A client's request, as steps name it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asked {
    pub client: ClientId,
    /// The command, shortened for a title.
    pub command: String,
    /// Its first few keys.
    pub keys: Vec<KeyName>,
    pub interest: Interest,
}

/// Why a request is followed, which decides how it is told.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Interest {
    /// The reader has sent it, and is addressed as "you".
    Own,
    /// A client has sent it, and all of its stages are told.
    Example,
    /// It was open when a fault struck, and only its fate is told.
    Adopted,
}

/// How far an open request has come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Progress {
    /// The client waits, and no entry is known.
    Unanswered,
    /// It is a blocking command that has found nothing.
    Blocked,
    /// The logs of these running servers have its entry, which none of them has committed.
    Logged {
        entry: Position,
        holders: Vec<NodeId>,
    },
    /// Its entry is committed, but the client still waits.
    Committed(Position),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadBasis {
    Stale,
    Lease,
    Majority,
    /// A follower has applied the index that its leader named.
    ReadIndex,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Message {
    pub id: MessageId,
    pub from: Address,
    pub to: Address,
    pub content: Content,
}

/// What a message carries, as far as is needed to name it and to recognize its resend.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    Entries(Entries),
    /// A piece of a snapshot, with the range of its bytes.
    Snapshot {
        covers: Index,
        offset: u64,
        end: u64,
        total: u64,
    },
    /// A client's request, by its number.
    Request(u64),
    /// The answer to the request with this number.
    Response(u64),
    Other(MessageKind),
}

/// Which of the messages that an action has touched arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    Delayed,
    Original,
    Copy,
    Resent,
}
