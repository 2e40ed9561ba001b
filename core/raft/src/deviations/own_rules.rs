//! Where a reader's expression decides in place of Raft (see [`Rules`](flotilla_types::Rules)).
//!
//! Each function here asks both, and returns a [`RuleDecision`] only if they differ. So a right
//! rule gives the run of Raft itself, event for event.

use crate::internal::{Event, Output};
use crate::rules::{self, Ask};
use crate::{AppendRequest, Fit, Raft, Role};
use flotilla_types::{Index, Instant, NodeId, RuleKind, Term};
use serde::Serialize;

/// A reader's rule decided otherwise than Raft.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub struct RuleDecision {
    pub question: RuleQuestion,
    pub answer: RuleAnswer,
    /// What the rule saw, in the order of [`RuleKind::values`].
    pub values: Vec<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum RuleQuestion {
    PreVote { candidate: NodeId },
    Vote { candidate: NodeId },
    Append { leader: NodeId },
    Commit { index: Index },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum RuleAnswer {
    Yes,
    No,
    /// Yes to entries that would follow one that the log lacks. The server rejects them.
    LeavesGap {
        previous: Index,
    },
    /// Yes to entries that contradict a committed one. The server rejects them.
    ReplacesCommitted {
        index: Index,
    },
}

impl RuleQuestion {
    #[must_use]
    pub fn kind(self) -> RuleKind {
        match self {
            RuleQuestion::PreVote { .. } | RuleQuestion::Vote { .. } => RuleKind::Vote,
            RuleQuestion::Append { .. } => RuleKind::Append,
            RuleQuestion::Commit { .. } => RuleKind::Commit,
        }
    }
}

impl RuleAnswer {
    /// Whether no server can do what the rule says.
    #[must_use]
    pub fn is_impossible(self) -> bool {
        !matches!(self, RuleAnswer::Yes | RuleAnswer::No)
    }
}

impl RuleDecision {
    fn new(question: RuleQuestion, says_yes: bool, values: &[u64]) -> RuleDecision {
        RuleDecision {
            question,
            answer: if says_yes {
                RuleAnswer::Yes
            } else {
                RuleAnswer::No
            },
            values: values.to_vec(),
        }
    }
}

impl Output {
    /// Returns whether the server does what it was asked.
    pub(crate) fn report_decision(&mut self, decision: RuleDecision) -> bool {
        let agrees = decision.answer == RuleAnswer::Yes;
        self.events.push(Event::RuleDiffers(decision));
        agrees
    }
}

impl Raft {
    /// The rule replaces the reasons of the Raft paper's figure 2. Sticking to a leader, a vote on
    /// hold and a tie still come first. A pre-vote is judged as the vote that the candidate would
    /// ask for next.
    pub(crate) fn vote_decision(&self, now: Instant, ask: &Ask) -> Option<RuleDecision> {
        let rule = self.mutants.rules().get(RuleKind::Vote)?;
        let me = self.voter(now, ask);
        rules::stick_to_leader(&me, ask).ok()?;
        rules::hold_vote(&me).ok()?;
        rules::break_tie(&me, ask).ok()?;
        if ask.is_pre_vote && ask.term < me.term {
            return None;
        }
        let raft_grants = rules::vote(&me, ask).is_ok();
        let Ask {
            candidate,
            term,
            last,
            ..
        } = *ask;
        let (question, term, own_term, vote) = match ask.is_pre_vote {
            false => (RuleQuestion::Vote { candidate }, term, self.term, self.vote),
            true => (
                RuleQuestion::PreVote { candidate },
                term.next(),
                term.next(),
                None,
            ),
        };
        let own_last = self.log.last();
        let values = [
            candidate.0.into(),
            term.0,
            last.term.0,
            last.index.0,
            vote.map_or(0, |node| node.0.into()),
            own_term.0,
            own_last.term.0,
            own_last.index.0,
        ];
        let grants = rule.holds(&values);
        (grants != raft_grants).then(|| RuleDecision::new(question, grants, &values))
    }

    pub(crate) fn append_decision(
        &self,
        leader: NodeId,
        request: &AppendRequest,
    ) -> Option<RuleDecision> {
        let rule = self.mutants.rules().get(RuleKind::Append)?;
        let previous = request.previous;
        let last = self.log.last();
        let fit = self.log.fit(previous);
        let (held, matches) = match fit {
            // What a snapshot covers is committed, so every leader has the same.
            Fit::Matches | Fit::BelowBase => (previous.term, true),
            Fit::Conflict(held) => (held, false),
            Fit::Missing => (Term::ZERO, false),
        };
        let values = [
            request.term.0,
            previous.index.0,
            previous.term.0,
            self.term.0,
            held.0,
            last.index.0,
            last.term.0,
        ];
        let accepts = rule.holds(&values);
        if accepts == (matches && request.term >= self.term) {
            return None;
        }
        let mut decision = RuleDecision::new(RuleQuestion::Append { leader }, accepts, &values);
        if accepts && let Some(conflict) = self.committed_conflict(leader, request) {
            let index = conflict.held.index;
            decision.answer = RuleAnswer::ReplacesCommitted { index };
        } else if accepts && fit == Fit::Missing {
            let previous = previous.index;
            decision.answer = RuleAnswer::LeavesGap { previous };
        }
        Some(decision)
    }

    /// The decision about the last entry on which the two differ, and the index that the rule
    /// commits. During joint consensus, the rule must hold for the old and for the new voters.
    pub(crate) fn commit_decision(&self) -> Option<(RuleDecision, Index)> {
        let rule = self.mutants.rules().get(RuleKind::Commit)?;
        let Role::Leader(_) = &self.role else {
            return None;
        };
        let quorum = self.membership().quorum();
        let stored = self.counted_copies();
        let held = quorum.committed(&stored);
        let last = self.log.last().index;
        let mut first_difference = None;
        let mut committed = self.commit;
        for index in (self.commit.0 + 1..=last.0).rev().map(Index) {
            let term = self.log.term_at(index)?;
            let values = |voters: &[NodeId]| {
                let copies = voters.iter().filter(|node| stored(**node) >= index).count();
                let copies = copies as u64;
                let servers = voters.len() as u64;
                [
                    index.0,
                    term.0,
                    copies,
                    servers,
                    self.term.0,
                    self.commit.0,
                    last.0,
                ]
            };
            let mut seen = values(quorum.incoming);
            if rule.holds(&seen) && !quorum.outgoing.is_empty() {
                seen = values(quorum.outgoing);
            }
            let commits = rule.holds(&seen);
            if first_difference.is_none() && commits != (index <= held && term == self.term) {
                let question = RuleQuestion::Commit { index };
                first_difference = Some(RuleDecision::new(question, commits, &seen));
            }
            if commits {
                committed = index;
                break;
            }
        }
        Some((first_difference?, committed))
    }

    /// Commits as the rule says. A refusal is reported once for each entry.
    pub(crate) fn commit_by_rule(
        &mut self,
        now: Instant,
        (decision, committed): (RuleDecision, Index),
        out: &mut Output,
    ) {
        let (Role::Leader(leader), RuleQuestion::Commit { index }) =
            (&mut self.role, decision.question)
        else {
            return;
        };
        if committed > self.commit || index > leader.withheld {
            leader.withheld = leader.withheld.max(index);
            out.report_decision(decision);
        }
        if committed > self.commit {
            self.commit_as_leader(now, committed, out);
        }
    }
}
