//! What a server reports when an injected bug has made it break a rule. The playground explains
//! each effect.

use crate::{AppendRefusal, Event, Output, ReportedEntry, VoteRefusal};
use flotilla_types::{Index, InjectedBug, NodeId, Position, Term};
use serde::Serialize;

/// What a server did wrong because of an injected bug, with the numbers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum BugEffect {
    PreVoted {
        candidate: NodeId,
        despite: VoteRefusal,
    },
    Voted {
        candidate: NodeId,
        despite: VoteRefusal,
    },
    VoteNotStored {
        candidate: NodeId,
        term: Term,
    },
    /// A majority voted for the candidate only together with removed servers.
    RemovedVotersCounted {
        votes: Vec<NodeId>,
    },
    OlderLeaderFollowed {
        leader: NodeId,
        term: Term,
    },
    Appended {
        leader: NodeId,
        despite: AppendRefusal,
    },
    /// A follower removed entries that the leader has too.
    MatchingEntriesRemoved {
        first: Index,
        last: Index,
    },
    AcknowledgedUnstored {
        leader: NodeId,
        index: Index,
    },
    AcknowledgedUncompared {
        index: Index,
        /// The last entry that is the leader's for certain.
        matched: Index,
    },
    /// The answer was for the leader of an older term.
    OldAnswerSent {
        leader: NodeId,
        term: Term,
    },
    CommittedUnstored {
        index: Index,
    },
    CommittedOlderTerm {
        entry: Position,
    },
    CommittedUncompared {
        index: Index,
        /// The last entry that is the leader's for certain.
        matched: Index,
    },
    ReadsUnconfirmed {
        reads: u64,
    },
    ReadBeforeOwnTerm {
        term: Term,
    },
    FollowerReadAlone,
    ReadJoinedEarlierRound,
    LeaseTooLong,
    LeaseKept {
        successor: NodeId,
    },
    MembersChangedAtOnce,
    /// These entries stayed after a snapshot, although they may contradict the leader's.
    SuffixKept {
        first: Index,
        last: Index,
    },
    OldEntriesKept {
        covers: Position,
    },
    VoteRestoredEarly {
        node: NodeId,
    },
    /// The disk's report about the removed entries from here on will count for the new ones.
    OverwrittenStillExpected {
        first: Index,
    },
    EarlierAnswerTaken,
    /// These bytes of a snapshot were sent and not acknowledged. They may still arrive.
    PiecesRepeated {
        follower: NodeId,
        bytes: u64,
    },
    /// After a late timer, all waits began again instead of continuing.
    TimersRestarted,
    /// A leader's entries replace those from `first` on, although they are committed.
    CommittedReplaced {
        first: Index,
        commit: Index,
    },
    /// Any other leader of this term would draw the same nonce.
    NonceRepeats {
        term: Term,
    },
    /// The server skipped the check after its start.
    DiskTrusted,
    ReportedTermIgnored {
        reported: Term,
    },
    CampaignedBehind {
        reported: ReportedEntry,
    },
}

impl Output {
    pub(crate) fn report_bug(&mut self, bug: InjectedBug, effect: BugEffect) {
        self.events.push(Event::InjectedBug { bug, effect });
    }
}
