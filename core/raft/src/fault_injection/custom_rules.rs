//! Custom rules: expressions that someone has typed into the playground, to decide votes, appends
//! or commits in place of Raft (see [`Rules`](flotilla_types::Rules)).
//!
//! Each function `readers_*` asks the expression and Raft's own rule, and returns a
//! [`RuleDecision`] only if they differ. So a right rule gives the run of Raft itself, event for
//! event.

use crate::rules::{self, Ask, Commit, MessageTerm, Voter};
use crate::{AppendRefusal, AppendRequest, Event, Output, Raft, Role, VoteRefusal};
use flotilla_types::{Index, NodeId, RuleKind, Term};
use serde::Serialize;

/// A custom rule decided otherwise than Raft.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct RuleDecision {
    pub question: RuleQuestion,
    pub answer: RuleAnswer,
    /// What the rule saw, in the order of [`RuleKind::values`].
    pub values: Vec<u64>,
}

/// What a custom rule was asked to decide.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum RuleQuestion {
    PreVote { candidate: NodeId },
    Vote { candidate: NodeId },
    Append { leader: NodeId },
    Commit { index: Index },
}

/// What a custom rule has answered.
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
    /// Reports the decision as an event. Returns whether it is a yes that the server can carry out.
    pub(crate) fn report_decision(&mut self, decision: RuleDecision) -> bool {
        let agrees = decision.answer == RuleAnswer::Yes;
        self.events.push(Event::RuleDiffers(decision));
        agrees
    }
}

impl Raft {
    /// Asks the custom rule for a vote. The rule replaces the reasons of the Raft paper's figure
    /// 2. Sticking to a leader, a vote on hold and a tie still come first. A pre-vote is judged as
    /// the vote that the candidate would ask for next.
    pub(crate) fn readers_vote(&self, me: &Voter, ask: &Ask) -> Option<RuleDecision> {
        let rule = self.mutants.rules().get(RuleKind::Vote)?;
        rules::stick_to_leader(me, ask).ok()?;
        rules::hold_vote(me).ok()?;
        rules::break_tie(me, ask).ok()?;
        let raft_grants = match rules::vote(me, ask) {
            Err(VoteRefusal::StaleTerm { .. }) if ask.is_pre_vote => return None,
            answer => answer.is_ok(),
        };

        let candidate = ask.candidate;
        let question = if ask.is_pre_vote {
            RuleQuestion::PreVote { candidate }
        } else {
            RuleQuestion::Vote { candidate }
        };
        let term = if ask.is_pre_vote {
            ask.term.next()
        } else {
            ask.term
        };
        let own_term = if ask.is_pre_vote { term } else { me.term };
        let vote = if ask.is_pre_vote { None } else { self.vote };
        let values = [
            candidate.0.into(),
            term.0,
            ask.last.term.0,
            ask.last.index.0,
            vote.map_or(0, |node| node.0.into()),
            own_term.0,
            me.last.term.0,
            me.last.index.0,
        ];

        let grants = rule.holds(&values);
        if grants == raft_grants {
            return None;
        }
        Some(RuleDecision::new(question, grants, &values))
    }

    /// Asks the custom rule whether to accept an append.
    pub(crate) fn readers_append(
        &self,
        leader: NodeId,
        request: &AppendRequest,
    ) -> Option<RuleDecision> {
        let rule = self.mutants.rules().get(RuleKind::Append)?;
        let previous = request.previous;
        let last = self.log.last();
        let answer = rules::append(&self.log, request.previous_id());
        let is_stale = matches!(
            rules::message_term(request.term, self.term),
            MessageTerm::Stale
        );
        let raft_accepts = answer.is_ok() && !is_stale;

        let held = match answer {
            Ok(()) | Err(AppendRefusal::Uncompared { .. }) => previous.term,
            Err(AppendRefusal::TermConflict { held, .. }) => held,
            Err(AppendRefusal::Missing { .. }) => Term::ZERO,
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
        if accepts == raft_accepts {
            return None;
        }

        // No server can follow a rule that leaves a gap, or replaces a committed entry.
        let mut decision = RuleDecision::new(RuleQuestion::Append { leader }, accepts, &values);
        if accepts && let Some(conflict) = self.committed_conflict(leader, request) {
            let index = conflict.held.index;
            decision.answer = RuleAnswer::ReplacesCommitted { index };
        } else if accepts && let Err(AppendRefusal::Missing { .. }) = answer {
            let previous = previous.index;
            decision.answer = RuleAnswer::LeavesGap { previous };
        }
        Some(decision)
    }

    /// Asks the custom rule about each uncommitted entry, newest first, until it commits one.
    /// Returns the first decision that differs from Raft's, and the new commit index. During joint
    /// consensus, the rule must hold for the old and for the new voters.
    pub(crate) fn readers_commit(&self) -> Option<(RuleDecision, Index)> {
        let rule = self.mutants.rules().get(RuleKind::Commit)?;
        let me = self.leading()?;
        let quorum = me.voters;
        let stored = self.counted_copies();
        // Ask Raft's rule about one entry alone, by hiding all copies of later entries.
        let raft_commits = |index: Index| {
            let answer = rules::leader_commit(&me, |node| stored(node).min(index));
            matches!(answer, Commit::UpTo(upto) if upto == index)
        };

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
            if first_difference.is_none() && commits != raft_commits(index) {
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

    /// Reports a result of `readers_commit`, and returns it as an answer. A refusal is reported
    /// only once for each entry.
    pub(crate) fn report_readers_commit(
        &mut self,
        decision: RuleDecision,
        committed: Index,
        out: &mut Output,
    ) -> Commit {
        let commits = committed > self.commit;
        if let Role::Leader(leader) = &mut self.role
            && let RuleQuestion::Commit { index } = decision.question
            && (commits || index > leader.withheld)
        {
            leader.withheld = leader.withheld.max(index);
            out.report_decision(decision);
        }

        if commits {
            Commit::UpTo(committed)
        } else {
            Commit::NoMajority
        }
    }
}
