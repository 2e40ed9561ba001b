//! What the known bugs change (see [`KnownBug`]).

use crate::internal::{Event, Output};
use crate::quorum::{VoteResult, majority};
use crate::{
    AppendOutcome, AppendRefusal, AppendResponse, Membership, Message, Raft, StickinessReason,
    VoteRefusal,
};
use flotilla_types::open;
use flotilla_types::{Index, KnownBug, Mutants, NodeId, Position, Term};
use serde::Serialize;

open! {
    /// What a server did wrong because of a known bug, with the numbers.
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
        /// The entries are the leader's, too.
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
        /// These entries may contradict the leader's.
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
        [later]
        /// These bytes of a snapshot were sent and not acknowledged. They may still arrive.
        PiecesRepeated {
            follower: NodeId,
            bytes: u64,
        },
        /// After a late timer, instead of continuing them.
        TimersRestarted,
    }
}

impl Output {
    pub(super) fn report_bug(&mut self, mutant: KnownBug, effect: BugEffect) {
        self.events.push(Event::KnownBug { mutant, effect });
    }
}

impl Raft {
    #[must_use]
    pub fn with_mutants(mut self, mutants: Mutants) -> Raft {
        self.mutants = mutants;
        self
    }

    /// For a server that was decoded, or that a simulation takes over. Timers that run keep their ends.
    pub fn configure(&mut self, config: std::sync::Arc<crate::Config>, mutants: Mutants) {
        (self.config, self.mutants) = (config, mutants);
    }

    /// The known bug that makes this server vote despite `why`.
    pub(super) fn bug_ignoring(&self, why: &VoteRefusal) -> Option<KnownBug> {
        let restarted = StickinessReason::Restarted;
        let bugs: &[KnownBug] = match why {
            VoteRefusal::AlreadyVoted { .. } => &[KnownBug::VotesTwice],
            VoteRefusal::LogBehind { .. } => &[KnownBug::VotesWithoutLogCheck],
            VoteRefusal::SticksToLeader { why, .. } if *why == restarted => {
                &[KnownBug::NoWaitAfterRestart, KnownBug::VotesDespitePromise]
            }
            VoteRefusal::SticksToLeader { .. } | VoteRefusal::Leads { .. } => {
                &[KnownBug::VotesDespitePromise]
            }
            VoteRefusal::StaleTerm { .. }
            | VoteRefusal::VoteOnHold { .. }
            | VoteRefusal::WinsTie => &[],
        };
        bugs.iter().copied().find(|bug| self.has_mutant(*bug))
    }

    /// The known bug that makes this server accept entries despite `why`.
    pub(super) fn bug_accepting(&self, why: &AppendRefusal) -> Option<KnownBug> {
        let bug = KnownBug::AppendsWithoutPreviousCheck;
        let is_conflict = matches!(why, AppendRefusal::TermConflict { .. });
        (is_conflict && self.has_mutant(bug)).then_some(bug)
    }

    pub(super) fn has_mutant(&self, mutant: KnownBug) -> bool {
        self.mutants.is_on(mutant)
    }

    /// Known bugs break invariants that are asserted otherwise.
    pub(super) fn has_no_mutants(&self) -> bool {
        !self.mutants.any()
    }

    /// Raft refuses the message, so a reader's rule that differs accepts it.
    pub(super) fn accepts_older_leader(&self, from: NodeId, message: &Message) -> bool {
        matches!(message, Message::AppendRequest(request)
            if self.has_mutant(KnownBug::AcceptsLowerTerm) || self.append_decision(from, request).is_some())
    }

    /// Changes a message that waited for the disk, as it leaves.
    pub(super) fn with_mutants_applied(
        &self,
        (to, mut message): (NodeId, Message),
        out: &mut Output,
    ) -> (NodeId, Message) {
        let mutant = KnownBug::StaleDiskAcknowledgement;
        // The entries on disk may be another leader's by now.
        if self.has_mutant(mutant)
            && let Message::AppendResponse(response) = &mut message
            && let Some(leader) = self.leader()
            && leader != self.id
        {
            if response.term < self.term {
                let term = response.term;
                out.report_bug(mutant, BugEffect::OldAnswerSent { leader, term });
            }
            response.term = self.term;
            return (leader, message);
        }
        (to, message)
    }

    /// Whether the candidate won. The known bug counts the votes of removed servers, too.
    pub(super) fn has_won(&self, result: VoteResult, votes: &[NodeId], out: &mut Output) -> bool {
        let mutant = KnownBug::RemovedServersVote;
        let needed = majority(self.membership().voters.len());
        let wins_wrongly =
            result != VoteResult::Won && self.has_mutant(mutant) && votes.len() >= needed;
        if wins_wrongly {
            let votes = votes.to_vec();
            out.report_bug(mutant, BugEffect::RemovedVotersCounted { votes });
        }
        wins_wrongly || result == VoteResult::Won
    }

    /// Acknowledges entries that the disk has not stored yet.
    pub(super) fn report_early_answer(&self, leader: NodeId, message: &Message, out: &mut Output) {
        if let Message::AppendResponse(AppendResponse {
            outcome: AppendOutcome::Accepted { matched: index },
            ..
        }) = message
            && *index > self.durability.durable_last()
        {
            let (mutant, index) = (KnownBug::AcknowledgesBeforeFsync, *index);
            out.report_bug(mutant, BugEffect::AcknowledgedUnstored { leader, index });
        }
    }
}

impl Membership {
    /// The highest index that as many members have as make a majority, learners included.
    pub(super) fn committed_with_learners(&self, matched: impl Fn(NodeId) -> Index) -> Index {
        let mut held: Vec<Index> = self.members().into_iter().map(matched).collect();
        held.sort();
        let place = held.len().checked_sub(majority(self.voters.len()));
        place.map_or(Index::ZERO, |place| held[place])
    }
}
