//! The injected bugs: mistakes that the playground and the tests can switch on (see
//! [`InjectedBug`]).
//!
//! No bug stands inside a rule. Those that change a rule's answer are reached through
//! `rule_hooks.rs`. The others change what a server stores or sends, so a handler calls them at
//! that place. Without its bug, a function `bug_*` returns its argument unchanged, or false, or
//! nothing. A bug reports what it did wrong as a `BugEffect`.

use crate::decisions::judge;
use crate::paper::reads::Reader;
use crate::quorum::majority;
use crate::rules::{self, Ask, Commit, Leading, Voter};
use crate::{
    AppendOutcome, AppendRefusal, AppendResponse, BugEffect, ClockJump, Entry, Event, Membership,
    Message, Output, Progress, Raft, Role, StickinessReason, VoteRefusal,
};
use flotilla_types::{Duration, Index, InjectedBug, Instant, Mutants, NodeId, Position, Term};

impl Raft {
    /// Switches injected bugs and custom rules on.
    #[must_use]
    pub fn with_mutants(mut self, mutants: Mutants) -> Raft {
        self.mutants = mutants;
        self
    }

    /// Replaces the settings and the injected bugs of a server that was decoded, or that a
    /// simulation takes over. Running timers keep their ends.
    pub fn configure(&mut self, config: std::sync::Arc<crate::Config>, mutants: Mutants) {
        self.config = config;
        self.mutants = mutants;
    }

    pub(crate) fn has_bug(&self, bug: InjectedBug) -> bool {
        self.mutants.is_on(bug)
    }

    fn first_on(&self, bugs: [InjectedBug; 2]) -> Option<InjectedBug> {
        bugs.into_iter().find(|bug| self.has_bug(*bug))
    }

    /// Whether the bug is on. If so, reports its effect.
    pub(super) fn acts(
        &self,
        bug: InjectedBug,
        effect: impl FnOnce() -> BugEffect,
        out: &mut Output,
    ) -> bool {
        if self.has_bug(bug) {
            out.report_bug(bug, effect());
        }
        self.has_bug(bug)
    }

    /// Tells whether the server follows Raft's rules. Some invariants can be asserted only then.
    pub(crate) fn has_no_mutants(&self) -> bool {
        !self.mutants.any()
    }

    /// Sends an acknowledgement that waited for the disk to the present leader, in the present
    /// term, although it was made for an earlier one.
    pub(crate) fn bug_readdressing(
        &self,
        to: NodeId,
        mut message: Message,
        out: &mut Output,
    ) -> (NodeId, Message) {
        let bug = InjectedBug::StaleDiskAcknowledgement;
        // This is wrong because the acknowledged entries may differ from the present leader's.
        if self.has_bug(bug)
            && let Message::AppendResponse(response) = &mut message
            && let Some(leader) = self.leader()
            && leader != self.id
        {
            if response.term < self.term {
                let term = response.term;
                out.report_bug(bug, BugEffect::OldAnswerSent { leader, term });
            }
            response.term = self.term;
            return (leader, message);
        }
        (to, message)
    }
}

/// Elections.
impl Raft {
    /// Judges a refused request again without each reason that an injected bug ignores. If the vote
    /// is granted only for that, returns the event that names the first such bug.
    pub(crate) fn bug_voting(
        &self,
        mut answer: Result<(), VoteRefusal>,
        mut me: Voter,
        mut ask: Ask,
    ) -> Result<Option<Event>, VoteRefusal> {
        let mut ignored = None;
        while let Err(why) = answer {
            let Some(bug) = self.bug_ignoring(&why) else {
                return Err(why);
            };
            match why {
                VoteRefusal::AlreadyVoted { .. } => me.voted_for = None,
                VoteRefusal::LogBehind { .. } => {
                    me.last = ask.last;
                    me.asks_too = false;
                }
                VoteRefusal::Leads { .. } | VoteRefusal::SticksToLeader { .. } => {
                    ask.respects_leader = false
                }
                VoteRefusal::MayHaveVoted { .. } => me.may_have_voted_in = Term::ZERO,
                VoteRefusal::BehindReport { .. } => me.reported.clear(),
                VoteRefusal::StaleTerm { .. }
                | VoteRefusal::VoteOnHold { .. }
                | VoteRefusal::WinsTie => return Err(why),
            }
            ignored = ignored.or(Some((bug, why)));
            answer = judge(&me, &ask);
        }

        let candidate = ask.candidate;
        Ok(ignored.map(|(bug, despite)| {
            let effect = if ask.is_pre_vote {
                BugEffect::PreVoted { candidate, despite }
            } else {
                BugEffect::Voted { candidate, despite }
            };
            Event::InjectedBug { bug, effect }
        }))
    }

    /// The injected bug that makes this server vote despite `why`.
    pub(super) fn bug_ignoring(&self, why: &VoteRefusal) -> Option<InjectedBug> {
        let bugs: &[InjectedBug] = match why {
            VoteRefusal::AlreadyVoted { .. } => &[InjectedBug::VotesTwice],
            VoteRefusal::LogBehind { .. } => &[InjectedBug::VotesWithoutLogCheck],
            VoteRefusal::SticksToLeader { why, .. } => return self.bug_ignoring_stickiness(*why),
            VoteRefusal::Leads { .. } => &[InjectedBug::VotesDespitePromise],
            VoteRefusal::MayHaveVoted { .. } => &[InjectedBug::IgnoresReportedTerm],
            VoteRefusal::BehindReport { .. } => &[InjectedBug::IgnoresReportedEntries],
            VoteRefusal::StaleTerm { .. }
            | VoteRefusal::VoteOnHold { .. }
            | VoteRefusal::WinsTie => &[],
        };
        bugs.iter().copied().find(|bug| self.has_bug(*bug))
    }

    /// The injected bug that makes this server vote although it should stick to its leader.
    pub(crate) fn bug_ignoring_stickiness(&self, why: StickinessReason) -> Option<InjectedBug> {
        let bugs: &[InjectedBug] = match why {
            StickinessReason::Restarted => &[
                InjectedBug::NoWaitAfterRestart,
                InjectedBug::VotesDespitePromise,
            ],
            StickinessReason::HeardFrom { .. } | StickinessReason::ClockJumped => {
                &[InjectedBug::VotesDespitePromise]
            }
        };
        bugs.iter().copied().find(|bug| self.has_bug(*bug))
    }

    /// Returns the removed servers that a candidate asks for their votes as well.
    pub(crate) fn bug_asking_removed(&self) -> &[NodeId] {
        if self.has_bug(InjectedBug::RemovedServersVote) {
            &self.membership().retired
        } else {
            &[]
        }
    }

    /// Returns the vote to store, which the bug leaves out.
    pub(crate) fn bug_forgetting_vote(
        &self,
        vote: Option<NodeId>,
        out: &mut Output,
    ) -> Option<NodeId> {
        let effect = BugEffect::VoteNotStored {
            candidate: vote?,
            term: self.term,
        };
        if self.acts(InjectedBug::VoteNotDurable, || effect, out) {
            return None;
        }
        vote
    }

    /// Whether a server gets its vote back although it has not caught up.
    pub(crate) fn bug_restoring_vote(&self, node: NodeId, out: &mut Output) -> bool {
        let effect = || BugEffect::VoteRestoredEarly { node };
        self.acts(InjectedBug::VoteRestoredEarly, effect, out)
    }

    /// Reports waits that begin again after this jump, although they should continue.
    pub(crate) fn report_restarted_timers(&self, jump: ClockJump, out: &mut Output) {
        if matches!(jump, ClockJump::Forward { .. }) {
            let effect = || BugEffect::TimersRestarted;
            self.acts(InjectedBug::LateTimerRestarts, effect, out);
        }
    }
}

/// The log.
impl Raft {
    /// Returns the refusal of an append, unless a bug ignores it. Also reports an append of an
    /// older `term`.
    pub(crate) fn bug_accepting(
        &self,
        leader: NodeId,
        term: Term,
        refusal: Option<AppendRefusal>,
        out: &mut Output,
    ) -> Option<AppendRefusal> {
        if term < self.term {
            let effect = || BugEffect::OlderLeaderFollowed { leader, term };
            self.acts(InjectedBug::AcceptsLowerTerm, effect, out);
        }

        let why = refusal?;
        let effect = || BugEffect::Appended {
            leader,
            despite: why.clone(),
        };
        let is_ignored = matches!(why, AppendRefusal::TermConflict { .. })
            && self.acts(InjectedBug::AppendsWithoutPreviousCheck, effect, out);
        (!is_ignored).then_some(why)
    }

    /// Whether the disk's report about these removed entries will count for the new ones.
    pub(crate) fn bug_expecting_removed(
        &self,
        first: Index,
        last: Index,
        out: &mut Output,
    ) -> bool {
        let effect = || BugEffect::OverwrittenStillExpected { first };
        self.durable_last() < last && self.acts(InjectedBug::OverwrittenCountsAsStored, effect, out)
    }

    /// Returns the index that a follower acknowledges: `matched`, or with the bug its whole log.
    pub(crate) fn bug_acknowledging_uncompared(&self, matched: Index, out: &mut Output) -> Index {
        let index = self.log.last().index;
        let effect = || BugEffect::AcknowledgedUncompared { index, matched };
        let overstates =
            index > matched && self.acts(InjectedBug::AcknowledgesUncompared, effect, out);
        if overstates { index } else { matched }
    }

    /// Whether an answer leaves without waiting for the disk.
    pub(crate) fn bug_answering_early(
        &self,
        leader: NodeId,
        message: &Message,
        out: &mut Output,
    ) -> bool {
        let bug = InjectedBug::AcknowledgesBeforeFsync;
        if let Message::AppendResponse(AppendResponse { outcome, .. }) = message
            && let AppendOutcome::Accepted { matched: index } = *outcome
            && index > self.durable_last()
        {
            let effect = || BugEffect::AcknowledgedUnstored { leader, index };
            self.acts(bug, effect, out);
        }
        self.has_bug(bug)
    }

    /// Commits with copies that don't count, or despite an older term.
    pub(crate) fn bug_committing(&mut self, correct: Commit, out: &mut Output) -> Commit {
        let miscounts = self.first_on([
            InjectedBug::LearnerCounted,
            InjectedBug::LeaderCountsUnsynced,
        ]);
        let mut decision = miscounts.and_then(|_| self.miscounted()).unwrap_or(correct);

        if let Commit::OlderTerm(entry) = decision {
            let effect = || BugEffect::CommittedOlderTerm { entry };
            if self.acts(InjectedBug::CommitsOlderTerms, effect, out) {
                self.note_older_entry(entry);
                decision = Commit::UpTo(entry.index);
            }
        }

        if let Some(bug) = miscounts
            && let Commit::UpTo(index) = decision
            && self.membership().quorum().committed(self.counted_copies()) < index
        {
            out.report_bug(bug, BugEffect::CommittedUnstored { index });
        }
        decision
    }

    /// What the rule says if learners count, or entries that the leader's disk has not stored.
    fn miscounted(&self) -> Option<Commit> {
        let me = self.leading()?;
        let stored = self.counted_copies();
        let counts_unsynced = self.has_bug(InjectedBug::LeaderCountsUnsynced);
        let counted = |node| {
            if node == self.id && counts_unsynced {
                self.log.last().index
            } else {
                stored(node)
            }
        };
        if self.has_bug(InjectedBug::LearnerCounted) {
            let index = self.membership().committed_with_learners(counted);
            return Some(rules::leader_commit(&me, |_| index));
        }
        Some(rules::leader_commit(&me, counted))
    }

    /// Reports the bytes of a snapshot that are sent again while they are in flight.
    pub(crate) fn report_repeated_pieces(&self, follower: NodeId, bytes: u64, out: &mut Output) {
        if bytes > 0 {
            let effect = || BugEffect::PiecesRepeated { follower, bytes };
            self.acts(InjectedBug::SnapshotRestarts, effect, out);
        }
    }

    /// The entries that stay although a snapshot replaces the log.
    pub(crate) fn bug_keeping_suffix(&self, covered: Index, out: &mut Output) -> Vec<Entry> {
        let first = covered.next();
        let last = self.log.last().index;
        let effect = || BugEffect::SuffixKept { first, last };
        if last > covered && self.acts(InjectedBug::SnapshotKeepsSuffix, effect, out) {
            self.log.range(covered, last).cloned().collect()
        } else {
            Vec::new()
        }
    }

    /// Whether the entries up to `cut` stay, although a snapshot covers them.
    pub(crate) fn bug_keeping_log(&self, cut: Index, covers: Position, out: &mut Output) -> bool {
        let bug = InjectedBug::LogKeptForEver;
        if cut > self.log.base().index {
            self.acts(bug, || BugEffect::OldEntriesKept { covers }, out);
        }
        self.has_bug(bug)
    }
}

/// Reads.
impl Raft {
    /// Whether a follower answers a read without asking its leader.
    pub(crate) fn bug_reading_alone(&self, out: &mut Output) -> bool {
        let effect = || BugEffect::FollowerReadAlone;
        matches!(self.role, Role::Follower(_))
            && self.acts(InjectedBug::FollowerReadsAlone, effect, out)
    }

    /// Returns what the leader knows, but without the fact that it has yet to commit an entry of
    /// its term. Returns `None` unless the bug is on.
    pub(crate) fn bug_reading_early(&self) -> Option<Leading<'_>> {
        if !self.has_bug(InjectedBug::ReadsBeforeOwnTerm) {
            return None;
        }
        Some(Leading {
            first_of_term: Index::ZERO,
            ..self.leading()?
        })
    }

    /// Tells whether a follower uses an answer to a read from before its restart.
    pub(crate) fn bug_taking_earlier_answer(&self, out: &mut Output) -> bool {
        let effect = || BugEffect::EarlierAnswerTaken;
        self.acts(InjectedBug::AnswerToEarlierRun, effect, out)
    }

    /// Tells whether a leader keeps its lease although it asks `successor` to take over.
    pub(crate) fn bug_keeping_lease(&self, successor: NodeId, out: &mut Output) -> bool {
        let effect = || BugEffect::LeaseKept { successor };
        self.acts(InjectedBug::TransferKeepsLease, effect, out)
    }

    /// Reports a read for which [`Raft::bug_reading_early`] matters.
    pub(crate) fn report_early_read(&self, out: &mut Output) {
        if self.is_too_early_to_read() {
            let effect = || BugEffect::ReadBeforeOwnTerm { term: self.term };
            self.acts(InjectedBug::ReadsBeforeOwnTerm, effect, out);
        }
    }

    /// The readers of the round in flight, if a new read joins them although that round began
    /// before it.
    pub(crate) fn bug_joining_round(&mut self, out: &mut Output) -> Option<&mut Vec<Reader>> {
        let bug = InjectedBug::ReadJoinsEarlierRound;
        if !self.has_bug(bug) {
            return None;
        }
        let Role::Leader(leader) = &mut self.role else {
            return None;
        };
        let round = leader.reads.confirming.as_mut()?;
        out.report_bug(bug, BugEffect::ReadJoinedEarlierRound);
        Some(&mut round.readers)
    }

    /// Whether reads are answered that no majority has confirmed.
    pub(crate) fn bug_confirming(&self, reads: u64, out: &mut Output) -> bool {
        let bug = InjectedBug::ReadsWithoutConfirming;
        if self.has_bug(bug) {
            let effect = BugEffect::ReadsUnconfirmed { reads };
            out.report(|| Event::InjectedBug { bug, effect });
        }
        self.has_bug(bug)
    }

    /// Returns from when a lease counts: from when its round was `sent`, or with the bug from the
    /// answer. Only a leader's first lease is reported, though all are too long.
    pub(crate) fn bug_starting_lease(
        &self,
        sent: Instant,
        former: Option<Instant>,
        out: &mut Output,
    ) -> Instant {
        let bug = self.first_on([InjectedBug::LeaseFromReceipt, InjectedBug::DriftIgnored]);
        if let Some(bug) = bug
            && former.is_none()
        {
            out.report_bug(bug, BugEffect::LeaseTooLong);
        }
        if self.has_bug(InjectedBug::LeaseFromReceipt) {
            self.latest
        } else {
            sent
        }
    }

    /// Returns from when one voter's promise counts: from when its round was `sent`, or with the
    /// bug from its answer.
    pub(crate) fn bug_counting_from_receipt(&self, sent: Instant, voter: &Progress) -> Instant {
        if self.has_bug(InjectedBug::LeaseFromReceipt) {
            voter.heard_at
        } else {
            sent
        }
    }

    /// Returns how long a lease `lasts`. The bug leaves no margin for clocks that drift, and takes
    /// the voters' whole `wait`.
    pub(crate) fn bug_ignoring_drift(&self, lasts: Duration, wait: Duration) -> Duration {
        if self.has_bug(InjectedBug::DriftIgnored) {
            wait
        } else {
            lasts
        }
    }
}

impl Membership {
    /// The highest index that as many members have as make a majority, learners included.
    fn committed_with_learners(&self, matched: impl Fn(NodeId) -> Index) -> Index {
        let mut indexes: Vec<Index> = self.members().into_iter().map(matched).collect();
        indexes.sort();
        let rank = indexes.len().checked_sub(majority(self.voters.len()));
        rank.map_or(Index::ZERO, |rank| indexes[rank])
    }
}
