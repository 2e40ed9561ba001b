//! Pre-votes: a trial election before the real one (dissertation, section 9.6).
//!
//! In the paper, a server that is cut off raises its term with every timeout. When it returns, that
//! term deposes a working leader. So a server first asks whether the others *would* vote for it,
//! and raises its term only if a majority says yes.
//!
//! A pre-vote is judged and counted by the same rules as a vote, but it binds no server.

use crate::decisions::PreVote;
use crate::paper::durability::After;
use crate::paper::election::granted_by;
use crate::rules::Election;
use crate::{
    CampaignReason, CampaignType, Event, Message, Output, PreCandidate, PreVoteRequest,
    PreVoteResponse, Raft, Role,
};
use flotilla_types::{Instant, NodeId};
use std::sync::Arc;

impl Raft {
    /// Asks all voters for their pre-votes. No server's term changes, so a server that can't win
    /// disturbs no leader, however often it asks.
    pub(crate) fn become_pre_candidate(
        &mut self,
        now: Instant,
        why: CampaignReason,
        out: &mut Output,
    ) {
        self.abandon_reads(out);
        let timer = self.new_timer(now);
        let votes = Vec::new();
        self.role = Role::PreCandidate(PreCandidate { votes, timer });
        let term = self.term.next();
        out.events.push(Event::BecamePreCandidate { term, why });

        let request = PreVoteRequest {
            term: self.term,
            last: self.log.last(),
        };
        for voter in self.other_voters() {
            out.messages
                .push((voter, Message::PreVoteRequest(request.clone())));
        }

        // Its own pre-vote counts at once, because nothing has to be stored.
        self.count_pre_vote(now, self.id, true, out);
    }

    /// Says whether this server would vote for the candidate. Its state does not change.
    pub(crate) fn on_pre_vote_request(
        &mut self,
        now: Instant,
        candidate: NodeId,
        request: &PreVoteRequest,
        out: &mut Output,
    ) {
        let granted = self.decide_pre_vote(now, candidate, request, out) == PreVote::Grant;

        let response = PreVoteResponse {
            term: self.term,
            asked: request.term,
            granted,
        };
        // The answer names this server's term, so the term must be durable.
        let response = Message::PreVoteResponse(response);
        self.send_after(After::HardState, candidate, response, out);
    }

    /// Tells whether the rule for a tie applies between this server and `other`. It does only while
    /// this server waits for the other's answer. Otherwise one that can't win could keep another
    /// from winning.
    pub(crate) fn breaks_tie_with(&self, other: NodeId) -> bool {
        let Role::PreCandidate(pre_candidate) = &self.role else {
            return false;
        };
        self.config.break_ties
            && self.other_voters().contains(&other)
            && pre_candidate.votes.iter().all(|(voter, _)| *voter != other)
    }

    /// Counts each voter's first answer. A voter that may have lost data counts as a no.
    pub(crate) fn on_pre_vote_response(
        &mut self,
        now: Instant,
        from: NodeId,
        response: &PreVoteResponse,
        out: &mut Output,
    ) {
        match &self.role {
            Role::PreCandidate(pre_candidate) if response.asked == self.term => {
                if !pre_candidate.votes.iter().any(|(voter, _)| *voter == from) {
                    let counts = !self.votes_on_hold().contains(&from);
                    self.count_pre_vote(now, from, response.granted && counts, out);
                }
            }
            // The answer is to an earlier request.
            Role::PreCandidate(_) | Role::Follower(_) | Role::Candidate(_) | Role::Leader(_) => {}
        }
    }

    /// Records one answer, and starts the real election if the server would win it.
    fn count_pre_vote(&mut self, now: Instant, from: NodeId, granted: bool, out: &mut Output) {
        let membership = Arc::clone(self.membership());
        let Role::PreCandidate(pre_candidate) = &mut self.role else {
            return;
        };

        pre_candidate.votes.push((from, granted));
        let votes = granted_by(&pre_candidate.votes);
        out.events.push(Event::PreVoteCounted {
            from,
            granted,
            votes: votes.len() as u64,
            needed: membership.quorum().min_size() as u64,
        });

        if self.decide_election(&votes, out) == Election::Won {
            let why = CampaignReason::PreVoteWon { votes };
            self.become_candidate(now, why, CampaignType::Election, out);
        }
    }
}
