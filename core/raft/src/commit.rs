//! When an entry is committed (Raft paper, sections 5.3 and 5.4.2).

use crate::internal::{BugEffect, Event, Output};
use crate::quorum::majority;
use crate::{CommitReason, EventLevel, Raft, Role};
use flotilla_types::{Index, Instant, KnownBug, NodeId, Position};
use std::sync::Arc;

impl Raft {
    /// Commits what a majority has stored durably, if it is of the leader's own term. An older
    /// entry could still be replaced (Raft paper, section 5.4.2 and figure 8).
    pub(super) fn advance_commit(&mut self, now: Instant, out: &mut Output) {
        if self.commit == self.log.last().index {
            return;
        }
        if let Some(decision) = self.commit_decision() {
            return self.commit_by_rule(now, decision, out);
        }
        let (id, own_stored) = (self.id, self.durability.durable_last());
        let own_counted = if self.has_mutant(KnownBug::LeaderCountsUnsynced) {
            self.log.last().index
        } else {
            own_stored
        };
        let counted = self.has_mutant(KnownBug::LearnerCounted);
        let takes_older = self.has_mutant(KnownBug::CommitsOlderTerms);
        let (membership, on_hold) = (Arc::clone(self.membership()), self.votes_on_hold());
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        let stored = |node: NodeId, own: Index| {
            let follower = leader
                .progress
                .iter()
                .find(|progress| progress.node == node);
            let follower = follower.filter(|_| !on_hold.contains(&node));
            let known = follower.map_or(Index::ZERO, |progress| progress.matched);
            if node == id { own } else { known }
        };
        let matched = |node: NodeId| stored(node, own_counted);
        let held = if counted {
            membership.committed_with_learners(matched)
        } else {
            membership.quorum().committed(matched)
        };
        if held <= self.commit {
            return;
        }
        let held_term = self
            .log
            .term_at(held)
            .expect("matched entries lie above the base");
        let (is_older, is_new) = (held_term != self.term, held > leader.withheld);
        if is_older {
            leader.withheld = leader.withheld.max(held);
        }
        if is_older && !takes_older {
            let (entry, term) = (Position::new(held_term, held), self.term);
            let withheld = is_new.then_some(Event::CommitWithheld { entry, term });
            out.events.extend(withheld);
            return;
        }
        if is_older {
            let entry = Position::new(held_term, held);
            let effect = BugEffect::CommittedOlderTerm { entry };
            out.report_bug(KnownBug::CommitsOlderTerms, effect);
        }
        let is_stored = |node: NodeId| stored(node, own_stored);
        if (counted || own_counted > own_stored) && membership.quorum().committed(is_stored) < held
        {
            let mutant = match counted {
                true => KnownBug::LearnerCounted,
                false => KnownBug::LeaderCountsUnsynced,
            };
            out.report_bug(mutant, BugEffect::CommittedUnstored { index: held });
        }
        self.commit_as_leader(now, held, out);
    }

    /// How far a server has stored this leader's log for certain.
    pub(super) fn stored_by(&self, node: NodeId) -> Index {
        match &self.role {
            _ if node == self.id => self.durability.durable_last(),
            Role::Leader(leader) => {
                let follower = leader.progress.iter().find(|one| one.node == node);
                follower.map_or(Index::ZERO, |progress| progress.matched)
            }
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => Index::ZERO,
        }
    }

    pub(super) fn commit_as_leader(&mut self, now: Instant, held: Index, out: &mut Output) {
        let membership = self.membership();
        let matched = match out.level {
            EventLevel::All => {
                let (voters, on_hold) = (membership.all_voters().into_iter(), self.votes_on_hold());
                let voters = voters.filter(|node| !on_hold.contains(node));
                voters.map(|node| (node, self.stored_by(node))).collect()
            }
            EventLevel::Rare => Vec::new(),
        };
        let why = CommitReason::Quorum {
            matched,
            needed: majority(membership.voters.len()) as u64,
            needed_of_old: (membership.is_joint())
                .then(|| majority(membership.outgoing.len()) as u64),
        };
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        leader.uncommitted_bytes = if held == self.log.last().index {
            0
        } else {
            let committed = self.log.range(self.commit, held);
            let bytes = committed.map(|entry| entry.payload.len()).sum();
            leader.uncommitted_bytes.saturating_sub(bytes)
        };
        self.raise_commit(held, || why, out);
        self.begin_read_round(now, out);
    }

    pub(super) fn raise_commit(
        &mut self,
        to: Index,
        why: impl FnOnce() -> CommitReason,
        out: &mut Output,
    ) {
        if to > self.commit {
            let from = self.commit;
            self.commit = to;
            out.report(|| Event::CommitAdvanced {
                from,
                to,
                why: why(),
            });
            self.report_committed_membership(from, out);
        }
    }
}
