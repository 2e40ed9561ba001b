//! How a server answers a request for its vote (Raft paper, sections 5.2 and 5.4.1).

use crate::durability::After;
use crate::election::vote_of;
use crate::internal::{BugEffect, Event, Output};
use crate::{
    CampaignType, LeaderStickiness, Message, PreVoteRequest, PreVoteResponse, Raft, Role,
    VoteRefusal, VoteRequest, VoteResponse,
};
use flotilla_types::{Instant, KnownBug, Level, NodeId, Position, Term};

impl Raft {
    /// The vote rule: why this server refuses to vote for `candidate`. The first refusal counts;
    /// without any it grants its vote. `term` and `last` are the term and the last entry that the
    /// request names; `campaign` is `None` for a pre-vote, which asks about the term after `term`.
    ///
    /// A vote request is judged twice, before and after this server adopts its term, with the same
    /// result.
    pub(super) fn vote_refusals(
        &self,
        now: Instant,
        candidate: NodeId,
        (term, last): (Term, Position),
        campaign: Option<CampaignType>,
    ) -> impl Iterator<Item = VoteRefusal> + use<> {
        // The candidate's term is over (Raft paper, section 5.1).
        let is_stale = term < self.term;
        let stale_term = is_stale.then(|| VoteRefusal::StaleTerm {
            candidate: campaign.map_or(term.next(), |_| term),
            own: self.term,
        });

        // This server leads, or heard from a leader within the shortest election timeout
        // (dissertation, section 4.2.3). A candidate that the leader itself asked to take over
        // need not wait (section 3.10).
        let respects_leader = match campaign {
            None => true,
            Some(CampaignType::Election) => self.config.check_quorum,
            Some(CampaignType::Transfer) => false,
        };
        let LeaderStickiness { until, why } = self.stickiness;
        let left = until.since(now);
        let sticks_to_leader = if !respects_leader {
            None
        } else if let Role::Leader(_) = &self.role {
            Some(VoteRefusal::Leads { term: self.term })
        } else {
            (now < until).then_some(VoteRefusal::SticksToLeader { why, left })
        };

        // This server may have lost its vote of this term from its disk (see `rejoin.rs`).
        let incarnation = self.incarnation;
        let vote_on_hold = self
            .is_vote_on_hold()
            .then_some(VoteRefusal::VoteOnHold { incarnation });

        // One vote per term, first come, first served (Raft paper, section 5.2). In a later term,
        // which every pre-vote is about, this server has not voted yet.
        let already_voted = self
            .vote
            .filter(|_| campaign.is_some() && term == self.term)
            .filter(|voted_for| *voted_for != candidate)
            .map(|voted_for| VoteRefusal::AlreadyVoted { term, voted_for });

        // The candidate's log must be at least as up to date as this server's (Raft paper, section
        // 5.4.1): `Position` orders by term, then by index.
        let own_last = self.log.last();
        let log_behind = (last < own_last).then_some(VoteRefusal::LogBehind {
            candidate_last: last,
            own_last,
        });

        // Two servers that gave each other their pre-votes would then each vote for itself.
        let is_tie = campaign.is_none() && term == self.term && last == own_last;
        let wins_tie = (is_tie && self.wins_tie_with(candidate)).then_some(VoteRefusal::WinsTie);

        // Only a vote request is ignored because of the leader, so there that reason comes before
        // the vote on hold.
        let of_leader_and_server = match campaign {
            None => [vote_on_hold, sticks_to_leader],
            Some(_) => [sticks_to_leader, vote_on_hold],
        };
        let [first, second] = of_leader_and_server;
        let all = [
            stale_term,
            first,
            second,
            already_voted,
            log_behind,
            wins_tie,
        ];
        all.into_iter().flatten()
    }

    /// Only while it waits for the other's answer. Otherwise a server that can't win could keep
    /// another from winning.
    fn wins_tie_with(&self, other: NodeId) -> bool {
        let Role::PreCandidate(pre_candidate) = &self.role else {
            return false;
        };
        self.config.break_ties
            && self.level > Level::ONE
            && self.id < other
            && self.other_voters().contains(&other)
            && vote_of(&pre_candidate.votes, other).is_none()
    }

    /// Why this server refuses to vote, or `None` if it votes. A known bug may ignore refusals; the
    /// first of those is the second value.
    fn judge_vote(
        &self,
        now: Instant,
        candidate: NodeId,
        log: (Term, Position),
        campaign: Option<CampaignType>,
    ) -> (Option<VoteRefusal>, Option<(KnownBug, VoteRefusal)>) {
        let mut ignored = None;
        for why in self.vote_refusals(now, candidate, log, campaign) {
            match self.bug_ignoring(&why) {
                Some(mutant) => ignored = ignored.or(Some((mutant, why))),
                None => return (Some(why), None),
            }
        }
        (None, ignored)
    }

    pub(super) fn on_pre_vote_request(
        &mut self,
        now: Instant,
        candidate: NodeId,
        request: &PreVoteRequest,
        out: &mut Output,
    ) {
        let log = (request.term, request.last);
        let granted = match self.vote_decision(now, candidate, log, None) {
            Some(decision) => out.report_decision(decision),
            None => self.judge_pre_vote(now, candidate, log, out),
        };
        let response = PreVoteResponse {
            term: self.term,
            asked: request.term,
            granted,
        };
        // The answer names this server's term, so the term must be durable.
        let response = Message::PreVoteResponse(response);
        self.send_after(After::HardState, candidate, response, out);
    }

    /// Returns whether it is granted.
    fn judge_pre_vote(
        &self,
        now: Instant,
        candidate: NodeId,
        log: (Term, Position),
        out: &mut Output,
    ) -> bool {
        let (refusal, ignored) = self.judge_vote(now, candidate, log, None);
        let granted = refusal.is_none();
        out.events.push(match (refusal, ignored) {
            (Some(why), _) => Event::PreVoteRefused { candidate, why },
            (None, Some((mutant, despite))) => Event::KnownBug {
                mutant,
                effect: BugEffect::PreVoted { candidate, despite },
            },
            (None, None) => Event::PreVoteGranted {
                candidate,
                term: log.0.next(),
            },
        });
        granted
    }

    /// Why this server must ignore a vote request, without an answer and without adopting its term.
    /// Adopting it would depose a working leader (dissertation, section 4.2.3).
    pub(super) fn ignored_vote_request(
        &self,
        now: Instant,
        candidate: NodeId,
        request: &VoteRequest,
    ) -> Option<VoteRefusal> {
        let log = (request.term, request.last);
        let (refusal, _) = self.judge_vote(now, candidate, log, Some(request.campaign));
        let refusal = refusal?;
        let for_leader = matches!(
            refusal,
            VoteRefusal::Leads { .. } | VoteRefusal::SticksToLeader { .. }
        );
        for_leader.then_some(refusal)
    }

    pub(super) fn on_vote_request(
        &mut self,
        now: Instant,
        candidate: NodeId,
        request: &VoteRequest,
        out: &mut Output,
    ) {
        let log = (request.term, request.last);
        let (refusal, ignored) = self.judge_vote(now, candidate, log, Some(request.campaign));
        let decision = self.vote_decision(now, candidate, log, Some(request.campaign));
        let by_raft = decision.is_none();
        let grants = match (decision, refusal) {
            (Some(decision), _) => out.report_decision(decision),
            (None, Some(why)) => {
                out.events.push(Event::VoteRefused { candidate, why });
                false
            }
            (None, None) => true,
        };
        if !grants {
            let refusal = Message::VoteResponse(VoteResponse {
                term: self.term,
                granted: false,
            });
            return self.send_after(After::HardState, candidate, refusal, out);
        }
        let is_new = self.vote.is_none();
        if is_new {
            self.vote = Some(candidate);
            self.persist_hard_state(out);
            self.reset_election_timer(now);
            self.note_vote(now);
        }
        if let Some((mutant, despite)) = ignored {
            out.report_bug(mutant, BugEffect::Voted { candidate, despite });
        } else if is_new && by_raft {
            out.events.push(Event::VoteGranted {
                term: self.term,
                candidate,
                candidate_last: request.last,
                own_last: self.log.last(),
            });
        }
        let granted = Message::VoteResponse(VoteResponse {
            term: self.term,
            granted: true,
        });
        self.send_after(After::HardState, candidate, granted, out);
    }
}
