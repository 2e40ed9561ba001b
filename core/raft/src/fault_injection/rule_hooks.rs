//! The one call through which `decisions.rs` passes each rule's answer.
//!
//! For the rule `x`, the function `deviate_x` gets Raft's answer, and returns it unchanged unless
//! an injected bug or a custom rule is on. If both are, the custom rule has the last word.

use crate::quorum::majority;
use crate::rules::{self, Ask, Commit, Election, Follow, Lease, Merge, MessageTerm, Read, Voter};
use crate::{
    AppendRefusal, AppendRequest, BugEffect, Entry, Event, LeaseRefusal, Membership, Message,
    Output, Raft, VoteRefusal,
};
use flotilla_types::{Duration, Index, InjectedBug, Instant, NodeId};
use std::sync::Arc;

/// The final answer to a question of yes or no. A real server only ever gets `Yes` and `No`.
pub(crate) enum Verdict<Why> {
    Yes,
    No(Why),
    /// An injected bug or a custom rule says yes. The event replaces that of Raft's reason, unless
    /// the deviation is reported already.
    ForcedYes(Option<Event>),
    /// A custom rule says no, which is reported already.
    ForcedNo,
}

impl Raft {
    /// May treat an append of an older term as one of the current term.
    pub(crate) fn deviate_message_term(
        &self,
        answer: MessageTerm,
        from: NodeId,
        message: &Message,
    ) -> MessageTerm {
        // Raft refuses such an append, so a custom rule that differs accepts it.
        if let (MessageTerm::Stale, Message::AppendRequest(request)) = (&answer, message)
            && (self.has_bug(InjectedBug::AcceptsLowerTerm)
                || self.readers_append(from, request).is_some())
        {
            return MessageTerm::Current;
        }
        answer
    }

    /// May let a server consider a vote request although it should stick to its leader.
    pub(crate) fn deviate_stick_to_leader(
        &self,
        answer: Result<(), VoteRefusal>,
    ) -> Result<(), VoteRefusal> {
        match answer {
            Err(why) if self.bug_ignoring(&why).is_some() => Ok(()),
            answer => answer,
        }
    }

    /// May grant a vote or a pre-vote that Raft refuses, or refuse one that Raft grants.
    pub(crate) fn deviate_vote(
        &self,
        answer: Result<(), VoteRefusal>,
        me: Voter,
        ask: Ask,
        out: &mut Output,
    ) -> Verdict<VoteRefusal> {
        let by_reader = self.readers_vote(&me, &ask);
        let by_bugs = self.bug_voting(answer, me, ask);

        if let Some(decision) = by_reader {
            let is_yes = out.report_decision(decision);
            return match by_bugs {
                _ if !is_yes => Verdict::ForcedNo,
                // If an injected bug would have granted the vote as well, both are reported.
                Ok(event) if !ask.is_pre_vote => Verdict::ForcedYes(event),
                _ => Verdict::ForcedYes(None),
            };
        }

        match by_bugs {
            Ok(None) => Verdict::Yes,
            Ok(event) => Verdict::ForcedYes(event),
            Err(why) => Verdict::No(why),
        }
    }

    /// May let a candidate win without a majority, by counting the votes of removed servers.
    pub(crate) fn deviate_election(
        &self,
        answer: Election,
        votes: &[NodeId],
        out: &mut Output,
    ) -> Election {
        let effect = || BugEffect::RemovedVotersCounted {
            votes: votes.to_vec(),
        };
        let wins = answer != Election::Won
            && votes.len() >= majority(self.membership().voters.len())
            && self.acts(InjectedBug::RemovedServersVote, effect, out);
        if wins { Election::Won } else { answer }
    }

    /// May accept an append that Raft rejects, or reject one that Raft accepts.
    pub(crate) fn deviate_append(
        &self,
        answer: Result<(), AppendRefusal>,
        leader: NodeId,
        request: &AppendRequest,
        out: &mut Output,
    ) -> Verdict<AppendRefusal> {
        let decision = self.readers_append(leader, request);
        let by_reader = decision.map(|decision| out.report_decision(decision));
        let refusal = self.bug_accepting(leader, request.term, answer.err(), out);

        match by_reader {
            Some(true) => Verdict::ForcedYes(None),
            Some(false) => Verdict::ForcedNo,
            None => refusal.map_or(Verdict::Yes, Verdict::No),
        }
    }

    /// May replace even the entries that match the leader's.
    pub(crate) fn deviate_merge(
        &self,
        answer: Merge,
        entries: &[Entry],
        out: &mut Output,
    ) -> Merge {
        let bug = InjectedBug::TruncatesOnEveryAppend;
        if !self.has_bug(bug) {
            return answer;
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

        if answer.first().is_none_or(|right| first < right.index) {
            out.report_bug(bug, BugEffect::MatchingEntriesRemoved { first, last });
        }
        Merge::ReplaceFrom(from)
    }

    /// May commit entries beyond `matched`, which were never compared with the leader's.
    pub(crate) fn deviate_follower_commit(
        &self,
        answer: Follow,
        leader_commit: Index,
        matched: Index,
        out: &mut Output,
    ) -> Follow {
        let index = leader_commit.min(self.log.last().index);
        let effect = || BugEffect::CommittedUncompared { index, matched };
        if index > self.commit.max(matched)
            && self.acts(InjectedBug::CommitsBeyondMatch, effect, out)
        {
            return Follow::UpToMatch(index);
        }
        answer
    }

    /// May commit more than Raft does, or less.
    pub(crate) fn deviate_leader_commit(&mut self, answer: Commit, out: &mut Output) -> Commit {
        match self.readers_commit() {
            Some((decision, committed)) => self.report_readers_commit(decision, committed, out),
            None => self.bug_committing(answer, out),
        }
    }

    /// May answer this number of `reads` too early in the term, or without a majority.
    pub(crate) fn deviate_read(
        &self,
        mut answer: Read,
        answered: &[NodeId],
        reads: u64,
        out: &mut Output,
    ) -> Verdict<Read> {
        if let Some(me) = self.bug_reading_early() {
            answer = rules::read(&me, answered);
        }

        match answer {
            Read::Confirmed => Verdict::Yes,
            _ if self.bug_confirming(reads, out) => Verdict::ForcedYes(None),
            why => Verdict::No(why),
        }
    }

    /// May use the lease before the leader has committed an entry of its term.
    pub(crate) fn deviate_lease(
        &self,
        answer: Result<Duration, LeaseRefusal>,
        lease: &Lease,
        now: Instant,
        out: &mut Output,
    ) -> Result<Duration, LeaseRefusal> {
        let Some(me) = self.bug_reading_early() else {
            return answer;
        };
        rules::lease(&me, lease, now).inspect(|_| self.report_early_read(out))
    }

    /// May go from the `first` stage of a change straight to the last.
    pub(crate) fn deviate_change(
        &self,
        first: Arc<Membership>,
        out: &mut Output,
    ) -> Arc<Membership> {
        let last = first.joint().as_ref().unwrap_or(&first).leave_joint();
        let effect = || BugEffect::MembersChangedAtOnce;
        match last {
            Some(last) if self.acts(InjectedBug::SingleStepChange, effect, out) => Arc::new(last),
            _ => first,
        }
    }
}
