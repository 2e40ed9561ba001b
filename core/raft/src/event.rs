//! What happened, and by which rule: facts and numbers, never sentences.
//!
//! No decision depends on an event. Hosts count and log them, and the playground turns them into
//! explanations.

use crate::{BugEffect, LogReport, Membership, ReportedEntry, RuleDecision, StickinessReason};
use flotilla_types::{Address, Duration, Incarnation, Index, InjectedBug, NodeId, Position, Term};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What one server reports. Names in the past tense say what happened; `why` names the rule.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Event {
    /// Its election timer ran out, so it asks for pre-votes.
    BecamePreCandidate {
        /// The term that it would start an election for.
        term: Term,
        why: CampaignReason,
    },
    PreVoteGranted {
        candidate: NodeId,
        term: Term,
    },
    PreVoteRefused {
        candidate: NodeId,
        why: VoteRefusal,
    },
    PreVoteCounted {
        from: NodeId,
        granted: bool,
        /// The pre-votes that were granted so far, including its own.
        votes: u64,
        needed: u64,
    },
    BecameCandidate {
        /// The new term.
        term: Term,
        why: CampaignReason,
    },
    BecameLeader {
        term: Term,
        /// The servers that voted for it, including itself.
        votes: Vec<NodeId>,
        needed: u64,
    },
    BecameFollower {
        term: Term,
        why: FollowReason,
    },
    VoteGranted {
        term: Term,
        candidate: NodeId,
        candidate_last: Position,
        own_last: Position,
    },
    VoteRefused {
        candidate: NodeId,
        why: VoteRefusal,
    },
    VoteCounted {
        from: NodeId,
        granted: bool,
        votes: u64,
        needed: u64,
    },
    AppendRejected {
        leader: NodeId,
        why: AppendRefusal,
    },
    EntriesAppended {
        /// The sender of the entries, or `None` for a leader's own.
        leader: Option<NodeId>,
        first: Position,
        last: Position,
    },
    /// A follower removed these entries, because the leader's log has others there. They were
    /// never committed.
    LogTruncated {
        first: Position,
        last: Position,
        /// The term of the leader's entry at `first`.
        term: Term,
    },
    /// The leader goes back in its log to find where the follower's log matches, or forward if the
    /// follower could not compare the entry.
    FollowerProbed {
        follower: NodeId,
        /// The entry that the follower lacks.
        refused: Position,
        next: Index,
        /// The follower's entry at that index, if its term is another.
        conflicting: Option<Position>,
    },
    CommitAdvanced {
        from: Index,
        to: Index,
        why: CommitReason,
    },
    /// A majority has stored this entry, but its term is older than the leader's (Raft paper,
    /// section 5.4.2).
    CommitWithheld {
        entry: Position,
        term: Term,
    },
    /// A majority confirmed that this leader still leads.
    ReadsConfirmed {
        reads: u64,
        /// What a server must have applied before it answers these reads.
        index: Index,
        /// The voters that confirmed, including the leader.
        by: Vec<NodeId>,
    },
    /// Reads wait until the leader has committed an entry of its own term. Before that it can't
    /// know the latest commit index (dissertation, section 6.4).
    ReadsDelayed {
        term: Term,
    },
    /// The leader has dropped the entry that the follower needs next.
    SnapshotSendStarted {
        follower: NodeId,
        needs: Index,
        /// The first entry that the leader still has.
        first: Index,
        covers: Position,
        bytes: u64,
    },
    SnapshotSendFinished {
        follower: NodeId,
        next: Index,
    },
    /// A late acknowledgement shows that the leader still has all that the follower needs.
    SnapshotSendCanceled {
        follower: NodeId,
        matched: Index,
    },
    SnapshotReceiveStarted {
        leader: NodeId,
        covers: Position,
        bytes: u64,
        /// What the unfinished snapshot covers that this one replaces.
        replaces: Option<Position>,
    },
    /// This server has committed everything that the snapshot covers.
    SnapshotIgnored {
        covers: Position,
        commit: Index,
    },
    SnapshotInstalled {
        covers: Position,
        log: InstalledLog,
    },
    /// Entries that the new snapshot covers were dropped.
    LogCompacted {
        /// The first entry that remains.
        first: Index,
        covers: Position,
        entries: u64,
    },
    /// The checksum is wrong. The leader sends the snapshot again.
    SnapshotDamaged {
        covers: Position,
    },
    LeaseRead {
        index: Index,
        left: Duration,
    },
    LeaseReadRefused {
        why: LeaseRefusal,
    },
    /// A membership counts as soon as its entry is in the log, committed or not.
    MembershipAdopted {
        index: Index,
        membership: Arc<Membership>,
    },
    /// The entry of a membership was removed, so the one before it counts again.
    MembershipReverted {
        /// The entry that was removed.
        index: Index,
        membership: Arc<Membership>,
    },
    MembershipCommitted {
        index: Index,
        membership: Arc<Membership>,
        /// Whether this server leads.
        leads: bool,
    },
    LearnerCaughtUp {
        learner: NodeId,
        matched: Index,
        last: Index,
    },
    /// The leader refuses proposals until the transfer ends.
    TransferStarted {
        to: NodeId,
    },
    /// The successor has every entry, so the leader asked it to start an election, and gave up
    /// its own lease.
    SuccessorAsked {
        to: NodeId,
        last: Index,
    },
    /// The successor did not take over in time. The leader accepts proposals again.
    TransferAborted {
        to: NodeId,
        /// Whether the successor was asked to start an election. If so, the leader has no lease
        /// for the rest of its term.
        asked: bool,
    },
    /// The clock jumped, or the server was suspended. Its lease ends.
    ClockJumped {
        jump: ClockJump,
    },
    StaleTermRefused {
        from: NodeId,
        term: Term,
    },
    /// The sender has a new incarnation: it may have lost data, so its vote is on hold.
    IncarnationHeard {
        from: Address,
        former: Incarnation,
    },
    /// The message is from before its sender lost data.
    FormerIncarnationRefused {
        from: Address,
        known: Incarnation,
    },
    /// A follower's log ends before an entry that it acknowledged, so its disk lost entries
    /// without a trace.
    AcknowledgedEntriesLost {
        follower: Address,
        matched: Index,
        last: Index,
    },
    /// The voters that remain are no quorum. A leader elected now could lack committed entries.
    TooManyVotesOnHold {
        on_hold: Vec<NodeId>,
        needed: u64,
    },
    /// A server whose vote was on hold has caught up, so its vote counts again.
    VoteRestored {
        address: Address,
        matched: Index,
        last: Index,
    },
    /// An injected bug made the server do something wrong.
    InjectedBug {
        bug: InjectedBug,
        effect: BugEffect,
    },
    /// A custom rule decided otherwise than Raft.
    RuleDiffers(RuleDecision),
    /// Messages wait on the link to a follower, so the leader keeps fewer bytes in flight.
    WindowShrunk {
        follower: NodeId,
        bytes: u64,
        /// How long the latest heartbeat took that was timed.
        round_trip: Duration,
        /// How long a heartbeat takes while nothing waits on the link.
        shortest: Duration,
    },
    /// The follower has answered a heartbeat that followed `sent` bytes of a snapshot, and has
    /// only `received`.
    SnapshotPiecesLost {
        follower: NodeId,
        sent: u64,
        received: u64,
    },
    /// The leader has taken a newer snapshot, and goes on sending the one that covers `covers`.
    SnapshotSendContinues {
        follower: NodeId,
        covers: Position,
        received: u64,
        bytes: u64,
    },
    /// After a late timer, all waits continue where they were at the last input.
    TimersContinued {
        /// The time since that input.
        skipped: Duration,
        /// How much longer the server refuses to vote.
        sticks_for: Duration,
    },
    /// The leader has given up its role unasked. It starts no election for a while, but votes.
    SteppedDown {
        term: Term,
        abstains_for: Duration,
    },
    /// A snapshot contradicts the log by the time it is stored, so the server doesn't use it.
    /// Only an injected bug or a custom rule leads to this.
    SnapshotDiscarded {
        covers: Position,
    },
    /// A follower acknowledges an entry that this leader lacks: `matched` is beyond `last`, or has
    /// another nonce. So a majority has lost data. The leader names its last entry to the follower.
    ForeignAcknowledgement {
        follower: NodeId,
        matched: Index,
        last: Index,
    },
    /// A second server acts as the leader of this term, so disks have lost votes, or servers
    /// disagree on the voters. This server stays with `leader`, which may be itself.
    RivalLeader {
        leader: NodeId,
        rival: NodeId,
        term: Term,
    },
    /// The server has started, and asks these servers what they have, for at most `wait`.
    StartCheckBegan {
        asked: Vec<NodeId>,
        wait: Duration,
    },
    /// A server's first answer to that question.
    LogReported {
        from: NodeId,
        report: LogReport,
    },
    /// The server ignores a message of Raft, because it still waits for reports.
    IgnoredAtStart {
        from: NodeId,
    },
    /// All servers have answered, or the wait is over. The server casts no new vote in `term`.
    ReportsCollected {
        /// The servers that have not answered.
        silent: Vec<NodeId>,
        term: Term,
        /// What its log lacks. `None` ends the check.
        behind: Option<ReportedEntry>,
    },
    /// The server starts no election, because its `last` entry is behind a reported one.
    CampaignWithheld {
        last: Position,
        reported: ReportedEntry,
    },
    /// The server's log, which ends with `last`, is no longer behind any report that binds it.
    StartCheckEnded {
        last: Position,
    },
    /// The server gives up on a reported entry that is ahead of its `last` one, because no server
    /// with that entry was elected in time. If the entry was committed, it may now be lost.
    ReportExpired {
        reported: ReportedEntry,
        last: Position,
    },
    /// Another server reports a committed entry that contradicts this server's committed entries.
    /// Its report binds nothing.
    ReportContradicts {
        by: NodeId,
        entry: Position,
    },
}

/// Why a server starts an election.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum CampaignReason {
    NoLeader {
        /// The randomized timeout that ran out.
        waited: Duration,
    },
    /// Its last election ended without a majority, most often because of a split vote.
    NoMajority {
        waited: Duration,
        votes: u64,
        needed: u64,
    },
    PreVoteWon {
        votes: Vec<NodeId>,
    },
    AskedByLeader {
        leader: NodeId,
    },
}

/// Why a server became a follower.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum FollowReason {
    HigherTerm {
        from: NodeId,
        previous: Term,
    },
    LeaderOfTerm {
        leader: NodeId,
    },
    /// It led, but heard from no quorum for `waited` (dissertation, section 6.2).
    QuorumLost {
        /// The voters that it did hear from, including itself.
        heard: Vec<NodeId>,
        waited: Duration,
    },
    /// The change that removed it from the cluster is committed (dissertation, section 4.2.2).
    Removed,
}

/// Why a server refuses its vote. `rules.rs` has the rules.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum VoteRefusal {
    StaleTerm {
        candidate: Term,
        own: Term,
    },
    AlreadyVoted {
        term: Term,
        voted_for: NodeId,
    },
    Leads {
        term: Term,
    },
    SticksToLeader {
        why: StickinessReason,
        left: Duration,
    },
    LogBehind {
        candidate_last: Position,
        own_last: Position,
    },
    VoteOnHold {
        incarnation: Incarnation,
    },
    /// Two servers asked each other for a pre-vote, and this one goes first: see
    /// [`Config::break_ties`](crate::Config::break_ties).
    WinsTie,
    /// The server has started in this term, and its disk may have forgotten a vote.
    MayHaveVoted {
        term: Term,
    },
    /// The candidate lacks an entry that a voter has reported since this server started.
    BehindReport {
        candidate_last: Position,
        reported: ReportedEntry,
    },
}

/// Why a follower rejects an append that follows the entry `previous`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum AppendRefusal {
    Missing {
        previous: Position,
        last: Index,
    },
    /// It holds another entry there. If that has the same term, the term has had two leaders.
    TermConflict {
        previous: Position,
        held: Term,
    },
    /// It can't tell whether it has that entry, usually because a snapshot replaced it long ago.
    Uncompared {
        previous: Position,
    },
}

/// Why a server has raised its commit index.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum CommitReason {
    Quorum {
        /// What each voter has stored for certain; 0 if the leader does not know yet.
        matched: Vec<(NodeId, Index)>,
        needed: u64,
        /// During joint consensus: how many of the old voters make a majority.
        needed_of_old: Option<u64>,
    },
    /// The leader says so, and the logs match that far.
    LeaderCommit { leader: NodeId, commit: Index },
    /// Snapshots cover only committed entries.
    Snapshot { covers: Position },
}

/// What happened to the log when a snapshot was installed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum InstalledLog {
    /// The log had the snapshot's last entry, so the entries after it match the leader's.
    SuffixKept { last: Index },
    /// The log did not have it, so nothing in it can follow the snapshot.
    Replaced { last: Index },
}

/// Why a leader may not answer a read by its lease.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum LeaseRefusal {
    /// The setting `check_quorum` is off, and leases depend on it.
    SwitchedOff,
    /// No round has been answered by a quorum since the leadership began or the clock jumped.
    NotHeld,
    Expired {
        since: flotilla_types::Instant,
    },
    /// The leader asked a successor to start an election in this term.
    GivenUp,
    /// The leader can't know yet what is committed.
    NothingCommittedInTerm {
        term: Term,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, thiserror::Error)]
pub enum TransferRefusal {
    #[error("this server does not lead")]
    NotLeader,
    #[error("this server leads already")]
    LeadsAlready,
    #[error("{node} has no vote")]
    NotAVoter { node: NodeId },
    #[error("there is no other voter")]
    NoOtherVoter,
    #[error("leadership is being handed to {to}")]
    InProgress { to: NodeId },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ClockJump {
    Back {
        by: Duration,
    },
    /// A deadline passed by more than `clock_jump_bound`: the clock jumped, or the server was
    /// suspended.
    Forward {
        late: Duration,
    },
}
