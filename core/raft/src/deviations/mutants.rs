//! What the known bugs change (see [`KnownBug`]).
//!
//! No bug stands inside a rule. A function `bug_*` gets a rule's input or its answer, and returns
//! it unchanged unless its bug is on. One that returns a `bool` is false without its bug. A bug
//! reports what it did wrong as a `BugEffect`. In a build without the feature `mutants`, no bug is
//! ever on.

use crate::internal::{BugEffect, Event, Output};
use crate::paper::reads::Reader;
use crate::quorum::majority;
use crate::rules::{self, Ask, Commit, Leading, Merge, Voter};
use crate::{
    AppendOutcome, AppendRefusal, AppendResponse, ClockJump, Entry, Membership, Message, Raft,
    Role, StickinessReason, VoteRefusal, paper::voting,
};
use flotilla_types::{Duration, Index, Instant, KnownBug, Mutants, NodeId, Position, Term};

impl Raft {
    #[must_use]
    pub fn with_mutants(mut self, mutants: Mutants) -> Raft {
        self.mutants = mutants;
        self
    }

    /// For a server that was decoded, or that a simulation takes over. Timers that run keep their
    /// ends.
    pub fn configure(&mut self, config: std::sync::Arc<crate::Config>, mutants: Mutants) {
        (self.config, self.mutants) = (config, mutants);
    }

    pub(crate) fn has_mutant(&self, mutant: KnownBug) -> bool {
        self.mutants.is_on(mutant)
    }

    fn first_on(&self, bugs: [KnownBug; 2]) -> Option<KnownBug> {
        bugs.into_iter().find(|bug| self.has_mutant(*bug))
    }

    /// Whether the bug is on. If so, reports its effect.
    fn acts(&self, bug: KnownBug, effect: impl FnOnce() -> BugEffect, out: &mut Output) -> bool {
        if self.has_mutant(bug) {
            out.report_bug(bug, effect());
        }
        self.has_mutant(bug)
    }

    /// Known bugs break invariants that are asserted otherwise.
    pub(crate) fn has_no_mutants(&self) -> bool {
        !self.mutants.any()
    }

    /// Raft refuses the message, so a reader's rule that differs accepts it.
    pub(crate) fn accepts_older_leader(&self, from: NodeId, message: &Message) -> bool {
        matches!(message, Message::AppendRequest(request)
            if self.has_mutant(KnownBug::AcceptsLowerTerm) || self.append_decision(from, request).is_some())
    }

    /// Changes a message that waited for the disk, as it leaves.
    pub(crate) fn with_mutants_applied(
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
}

/// Elections.
impl Raft {
    /// Asks [`voting::judge`] until it grants the vote, or has a reason that no known bug ignores.
    /// With the vote comes the first reason that was ignored.
    pub(crate) fn judge_with_bugs(
        &self,
        mut me: Voter,
        mut ask: Ask,
    ) -> Result<Option<(KnownBug, VoteRefusal)>, VoteRefusal> {
        let mut ignored = None;
        while let Err(why) = voting::judge(&me, &ask) {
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
                VoteRefusal::StaleTerm { .. }
                | VoteRefusal::VoteOnHold { .. }
                | VoteRefusal::WinsTie => return Err(why),
            }
            ignored = ignored.or(Some((bug, why)));
        }
        Ok(ignored)
    }

    /// The known bug that makes this server vote despite `why`.
    fn bug_ignoring(&self, why: &VoteRefusal) -> Option<KnownBug> {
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

    /// The vote that goes to the disk.
    pub(crate) fn bug_forgetting_vote(
        &self,
        vote: Option<NodeId>,
        out: &mut Output,
    ) -> Option<NodeId> {
        let effect = BugEffect::VoteNotStored {
            candidate: vote?,
            term: self.term,
        };
        vote.filter(|_| !self.acts(KnownBug::VoteNotDurable, || effect, out))
    }

    /// Whether a server gets its vote back although it has not caught up.
    pub(crate) fn bug_restoring_vote(&self, node: NodeId, out: &mut Output) -> bool {
        let effect = || BugEffect::VoteRestoredEarly { node };
        self.acts(KnownBug::VoteRestoredEarly, effect, out)
    }

    /// Reports waits that begin again after this jump, although they should continue.
    pub(crate) fn report_restarted_timers(&self, jump: ClockJump, out: &mut Output) {
        if matches!(jump, ClockJump::Forward { .. }) {
            let effect = || BugEffect::TimersRestarted;
            self.acts(KnownBug::LateTimerRestarts, effect, out);
        }
    }

    /// Whether a candidate without a majority wins, because it counts removed servers too.
    pub(crate) fn bug_winning(&self, votes: &[NodeId], out: &mut Output) -> bool {
        let effect = || BugEffect::RemovedVotersCounted {
            votes: votes.to_vec(),
        };
        votes.len() >= majority(self.membership().voters.len())
            && self.acts(KnownBug::RemovedServersVote, effect, out)
    }
}

/// The log.
impl Raft {
    /// What is left of the refusal of an append. Also reports an append of an older `term`.
    pub(crate) fn bug_accepting(
        &self,
        leader: NodeId,
        term: Term,
        refusal: Option<AppendRefusal>,
        out: &mut Output,
    ) -> Option<AppendRefusal> {
        if term < self.term {
            let effect = || BugEffect::OlderLeaderFollowed { leader, term };
            self.acts(KnownBug::AcceptsLowerTerm, effect, out);
        }
        let why = refusal?;
        let effect = || BugEffect::Appended {
            leader,
            despite: why.clone(),
        };
        let is_ignored = matches!(why, AppendRefusal::TermConflict { .. })
            && self.acts(KnownBug::AppendsWithoutPreviousCheck, effect, out);
        (!is_ignored).then_some(why)
    }

    /// Replaces even the entries that match.
    pub(crate) fn bug_replacing(&self, merge: Merge, entries: &[Entry], out: &mut Output) -> Merge {
        let bug = KnownBug::TruncatesOnEveryAppend;
        if !self.has_mutant(bug) {
            return merge;
        }
        let mut sent = entries.iter().map(|entry| entry.position);
        let Some(from) = sent.find(|sent| sent.index > self.log.base().index) else {
            return Merge::KeepAll;
        };
        let first = from.index;
        let last = self.log.last().index;
        if first > last {
            return Merge::AppendFrom(from);
        }
        if merge.first().is_none_or(|right| first < right.index) {
            out.report_bug(bug, BugEffect::MatchingEntriesRemoved { first, last });
        }
        Merge::ReplaceFrom(from)
    }

    /// Whether the disk's report about these removed entries will count for the new ones.
    pub(crate) fn bug_expecting_removed(
        &self,
        first: Index,
        last: Index,
        out: &mut Output,
    ) -> bool {
        let effect = || BugEffect::OverwrittenStillExpected { first };
        self.durable_last() < last && self.acts(KnownBug::OverwrittenCountsAsStored, effect, out)
    }

    /// How far a follower takes its log for the leader's when it commits.
    pub(crate) fn bug_committing_uncompared(
        &self,
        leaders: Index,
        matched: Index,
        out: &mut Output,
    ) -> Index {
        let index = leaders.min(self.log.last().index);
        let effect = || BugEffect::CommittedUncompared { index, matched };
        let goes_on = index > self.commit.max(matched)
            && self.acts(KnownBug::CommitsBeyondMatch, effect, out);
        if goes_on { index } else { matched }
    }

    /// How far a follower takes its log for the leader's when it answers.
    pub(crate) fn bug_acknowledging_uncompared(&self, matched: Index, out: &mut Output) -> Index {
        let index = self.log.last().index;
        let effect = || BugEffect::AcknowledgedUncompared { index, matched };
        let goes_on = index > matched && self.acts(KnownBug::AcknowledgesUncompared, effect, out);
        if goes_on { index } else { matched }
    }

    /// Whether an answer leaves without waiting for the disk.
    pub(crate) fn bug_answering_early(
        &self,
        leader: NodeId,
        message: &Message,
        out: &mut Output,
    ) -> bool {
        let bug = KnownBug::AcknowledgesBeforeFsync;
        if let Message::AppendResponse(AppendResponse { outcome, .. }) = message
            && let AppendOutcome::Accepted { matched: index } = *outcome
            && index > self.durable_last()
        {
            let effect = || BugEffect::AcknowledgedUnstored { leader, index };
            self.acts(bug, effect, out);
        }
        self.has_mutant(bug)
    }

    /// Commits with copies that don't count, or despite an older term.
    pub(crate) fn bug_committing(&mut self, right: Commit, out: &mut Output) -> Commit {
        let miscounts = self.first_on([KnownBug::LearnerCounted, KnownBug::LeaderCountsUnsynced]);
        let mut decision = miscounts.and_then(|_| self.miscounted()).unwrap_or(right);
        if let Commit::OlderTerm(entry) = decision {
            let effect = || BugEffect::CommittedOlderTerm { entry };
            if self.acts(KnownBug::CommitsOlderTerms, effect, out) {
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
        let counts_unsynced = self.has_mutant(KnownBug::LeaderCountsUnsynced);
        let counted = |node| match node == self.id && counts_unsynced {
            true => self.log.last().index,
            false => stored(node),
        };
        if self.has_mutant(KnownBug::LearnerCounted) {
            let index = self.membership().committed_with_learners(counted);
            return Some(rules::leader_commit(&me, |_| index));
        }
        Some(rules::leader_commit(&me, counted))
    }

    /// Reports the bytes of a snapshot that are sent again while they are in flight.
    pub(crate) fn report_repeated_pieces(&self, follower: NodeId, bytes: u64, out: &mut Output) {
        if bytes > 0 {
            let effect = || BugEffect::PiecesRepeated { follower, bytes };
            self.acts(KnownBug::SnapshotRestarts, effect, out);
        }
    }

    /// The entries that stay although a snapshot replaces the log.
    pub(crate) fn bug_keeping_suffix(&self, covered: Index, out: &mut Output) -> Vec<Entry> {
        let first = covered.next();
        let last = self.log.last().index;
        let effect = || BugEffect::SuffixKept { first, last };
        match last > covered && self.acts(KnownBug::SnapshotKeepsSuffix, effect, out) {
            true => self.log.range(covered, last).cloned().collect(),
            false => Vec::new(),
        }
    }

    /// Whether the entries up to `cut` stay, although a snapshot covers them.
    pub(crate) fn bug_keeping_log(&self, cut: Index, covers: Position, out: &mut Output) -> bool {
        let bug = KnownBug::LogKeptForEver;
        if cut > self.log.base().index {
            self.acts(bug, || BugEffect::OldEntriesKept { covers }, out);
        }
        self.has_mutant(bug)
    }

    /// Goes from the `first` stage of a change straight to the last.
    pub(crate) fn bug_changing_at_once(&self, first: Membership, out: &mut Output) -> Membership {
        let last = first.joint().as_ref().unwrap_or(&first).leave_joint();
        let effect = || BugEffect::MembersChangedAtOnce;
        last.filter(|_| self.acts(KnownBug::SingleStepChange, effect, out))
            .unwrap_or(first)
    }
}

/// Reads.
impl Raft {
    /// Whether a follower answers a read without asking its leader.
    pub(crate) fn bug_reading_alone(&self, out: &mut Output) -> bool {
        let effect = || BugEffect::FollowerReadAlone;
        matches!(self.role, Role::Follower(_))
            && self.acts(KnownBug::FollowerReadsAlone, effect, out)
    }

    /// Hides from a rule that the leader has committed nothing in its term.
    pub(crate) fn bug_reading_early<'a>(&self, mut me: Leading<'a>) -> Leading<'a> {
        if self.has_mutant(KnownBug::ReadsBeforeOwnTerm) {
            me.first_of_term = Index::ZERO;
        }
        me
    }

    /// Reports a read for which [`Raft::bug_reading_early`] matters.
    pub(crate) fn report_early_read(&self, out: &mut Output) {
        if self
            .leading()
            .is_some_and(|me| me.commit < me.first_of_term)
        {
            let effect = || BugEffect::ReadBeforeOwnTerm { term: self.term };
            self.acts(KnownBug::ReadsBeforeOwnTerm, effect, out);
        }
    }

    /// The readers of the round under way, if a new read joins them although that round began
    /// before it.
    pub(crate) fn bug_joining_round(&mut self, out: &mut Output) -> Option<&mut Vec<Reader>> {
        let bug = KnownBug::ReadJoinsEarlierRound;
        let (true, Role::Leader(leader)) = (self.has_mutant(bug), &mut self.role) else {
            return None;
        };
        let round = leader.reads.confirming.as_mut()?;
        out.report_bug(bug, BugEffect::ReadJoinedEarlierRound);
        Some(&mut round.readers)
    }

    /// Whether reads are answered that no majority has confirmed.
    pub(crate) fn bug_confirming(&self, reads: u64, out: &mut Output) -> bool {
        let mutant = KnownBug::ReadsWithoutConfirming;
        if self.has_mutant(mutant) {
            let effect = BugEffect::ReadsUnconfirmed { reads };
            out.report(|| Event::KnownBug { mutant, effect });
        }
        self.has_mutant(mutant)
    }

    /// From when a lease counts. Only a leader's first one is reported, though all are too long.
    pub(crate) fn bug_starting_lease(
        &self,
        sent: Instant,
        former: Option<Instant>,
        out: &mut Output,
    ) -> Instant {
        let bug = self.first_on([KnownBug::LeaseFromReceipt, KnownBug::DriftIgnored]);
        if let Some(bug) = bug.filter(|_| former.is_none()) {
            out.report_bug(bug, BugEffect::LeaseTooLong);
        }
        match self.has_mutant(KnownBug::LeaseFromReceipt) {
            true => self.latest,
            false => sent,
        }
    }

    /// How long a lease lasts.
    pub(crate) fn bug_ignoring_drift(&self, lasts: Duration) -> Duration {
        match self.has_mutant(KnownBug::DriftIgnored) {
            true => self.config.election_timeout_min,
            false => lasts,
        }
    }
}

impl Membership {
    /// The highest index that as many members have as make a majority, learners included.
    fn committed_with_learners(&self, matched: impl Fn(NodeId) -> Index) -> Index {
        let mut held: Vec<Index> = self.members().into_iter().map(matched).collect();
        held.sort();
        let place = held.len().checked_sub(majority(self.voters.len()));
        place.map_or(Index::ZERO, |place| held[place])
    }
}
