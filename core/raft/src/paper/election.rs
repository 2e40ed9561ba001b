//! How a server becomes the leader (Raft paper, section 5.2). `voting.rs` has the voter's side.
//!
//! 1. A follower hears from no leader until its election timer runs out: `campaign`.
//! 2. With the setting `pre_vote`, it first asks whether it could win at all. That step is not in
//!    the paper: see `dissertation/pre_vote.rs`.
//! 3. It begins the next term, votes for itself, and asks for votes: `become_candidate`.
//! 4. `count_vote` asks [`rules::election`] after each answer. With a majority, the server leads.
//!
//! A candidate that hears from the leader of its term follows it. If the votes are split, no
//! candidate wins, and the timers run out again.
//!
//! [`rules::election`]: crate::rules::election

use crate::paper::durability::After;
use crate::rules::Election;
use crate::{
    CampaignReason, CampaignType, Candidate, Event, Message, Output, Raft, Role, Timer,
    VoteRequest, VoteResponse,
};
use flotilla_types::{Instant, NodeId};
use std::sync::Arc;

impl Raft {
    /// Starts an election, because the election timer ran out.
    pub(crate) fn campaign(&mut self, now: Instant, out: &mut Output) {
        // A server waits for another timeout if its last vote has not even left yet, if it has just
        // stepped down to let another server lead, if an earlier run has promised to wait, or if it
        // doubts its disk.
        self.abstains_until = self.abstains_until.filter(|until| now < *until);
        let must_wait = self.abstains_until.or(self.bound_until(now)).is_some();
        if self.is_storing_vote() || must_wait || self.withholds_campaign(out) {
            return self.reset_election_timer(now);
        }

        let why = self.campaign_reason();
        if self.config.pre_vote {
            self.become_pre_candidate(now, why, out);
        } else {
            self.become_candidate(now, why, CampaignType::Election, out);
        }
    }

    /// Starts the election that the leader has asked for. It needs no pre-votes.
    pub(crate) fn campaign_for_transfer(&mut self, now: Instant, leader: NodeId, out: &mut Output) {
        if self.withholds_campaign(out) {
            return;
        }
        let why = CampaignReason::AskedByLeader { leader };
        self.become_candidate(now, why, CampaignType::Transfer, out);
    }

    /// Begins the next term, votes for itself, and asks for votes (figure 2, "Candidates").
    pub(crate) fn become_candidate(
        &mut self,
        now: Instant,
        why: CampaignReason,
        campaign: CampaignType,
        out: &mut Output,
    ) {
        self.abandon_reads(out);

        self.term = self.term.next();
        self.vote = Some(self.id);
        let own_vote = self.persist_hard_state(out);
        self.note_vote(now);

        let timer = self.new_timer(now);
        self.role = Role::Candidate(Candidate {
            votes: Vec::new(),
            own_vote,
            timer,
        });
        out.events.push(Event::BecameCandidate {
            term: self.term,
            why,
        });

        // The requests leave once the candidate's own vote is durable. Otherwise it could crash,
        // forget that vote, and vote again in the same term.
        let request = VoteRequest {
            term: self.term,
            last: self.log.last(),
            campaign,
        };
        for voter in self.other_voters() {
            let request = Message::VoteRequest(request.clone());
            self.send_after(After::HardState, voter, request, out);
        }
    }

    /// Describes the wait that has just ended, for the event.
    fn campaign_reason(&self) -> CampaignReason {
        let no_majority = |timer: Timer, votes: &[(NodeId, bool)]| CampaignReason::NoMajority {
            waited: timer.fires_at.since(timer.set_at),
            votes: granted_by(votes).len() as u64,
            needed: self.membership().quorum().min_size() as u64,
        };

        match &self.role {
            Role::Follower(follower) => CampaignReason::NoLeader {
                waited: follower.timer.fires_at.since(follower.timer.set_at),
            },
            Role::PreCandidate(pre_candidate) => {
                no_majority(pre_candidate.timer, &pre_candidate.votes)
            }
            Role::Candidate(candidate) => no_majority(candidate.timer, &candidate.votes),
            Role::Leader(_) => unreachable!("a leader's deadlines are not an election's"),
        }
    }

    /// Counts a candidate's vote for itself, once that vote is durable.
    pub(crate) fn count_own_vote(&mut self, now: Instant, out: &mut Output) {
        let id = self.id;
        let Role::Candidate(candidate) = &self.role else {
            return;
        };
        let is_counted = candidate.votes.iter().any(|(voter, _)| *voter == id);
        if !is_counted && self.durability.is_durable(candidate.own_vote) {
            self.count_vote(now, id, true, out);
        }
    }

    /// Counts each voter's first answer. A voter that may have lost data counts as a no.
    pub(crate) fn on_vote_response(
        &mut self,
        now: Instant,
        from: NodeId,
        response: &VoteResponse,
        out: &mut Output,
    ) {
        match &self.role {
            Role::Candidate(candidate) => {
                if !candidate.votes.iter().any(|(voter, _)| *voter == from) {
                    let counts = !self.votes_on_hold().contains(&from);
                    self.count_vote(now, from, response.granted && counts, out);
                }
            }
            // The election is over.
            Role::PreCandidate(_) => self.note_late_vote(now),
            Role::Follower(_) | Role::Leader(_) => {}
        }
    }

    /// Records one answer, and makes the candidate the leader if it has won.
    fn count_vote(&mut self, now: Instant, from: NodeId, granted: bool, out: &mut Output) {
        let membership = Arc::clone(self.membership());
        let Role::Candidate(candidate) = &mut self.role else {
            return;
        };

        candidate.votes.push((from, granted));
        let votes = granted_by(&candidate.votes);
        out.events.push(Event::VoteCounted {
            from,
            granted,
            votes: votes.len() as u64,
            needed: membership.quorum().min_size() as u64,
        });

        if self.decide_election(&votes, out) == Election::Won {
            self.become_leader(now, votes, out);
        }
    }
}

/// Returns the voters that said yes.
pub(crate) fn granted_by(votes: &[(NodeId, bool)]) -> Vec<NodeId> {
    let granted = votes.iter().filter(|(_, granted)| *granted);
    granted.map(|(voter, _)| *voter).collect()
}
