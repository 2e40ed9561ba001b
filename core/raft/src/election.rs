//! Elections: when a server asks for votes, and when it gives its own (Raft paper, sections 5.2 and
//! 5.4.1).
//!
//! A follower whose election timer runs out first asks for pre-votes, which change no server's term
//! (dissertation, section 9.6). With a majority of those it becomes a candidate in the next term.
//! Start with `vote_refusals`: it is the whole rule by which servers vote.

use crate::durability::After;
use crate::internal::{BugEffect, Event, Output};
use crate::{
    CampaignReason, CampaignType, Candidate, LeaderStickiness, Message, PreCandidate,
    PreVoteRequest, PreVoteResponse, Raft, Role, Timer, VoteRefusal, VoteRequest, VoteResponse,
};
use flotilla_types::{Duration, Instant, KnownBug, Level, NodeId, Position, Term};
use std::sync::Arc;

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

    /// The election timer ran out.
    pub(super) fn campaign(&mut self, now: Instant, out: &mut Output) {
        if self.is_storing_vote() {
            return self.reset_election_timer(now);
        }
        let why = self.campaign_reason();
        if self.config.pre_vote {
            self.become_pre_candidate(now, why, out);
        } else {
            self.become_candidate(now, why, CampaignType::Election, out);
        }
    }

    /// The leader asked for this election, so no pre-votes are needed.
    pub(super) fn campaign_for_transfer(&mut self, now: Instant, leader: NodeId, out: &mut Output) {
        let why = CampaignReason::AskedByLeader { leader };
        self.become_candidate(now, why, CampaignType::Transfer, out);
    }

    /// No server's term changes, so a server that can't win disturbs no leader, however often it
    /// asks.
    fn become_pre_candidate(&mut self, now: Instant, why: CampaignReason, out: &mut Output) {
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
        self.count_pre_vote(now, self.id, true, out);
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

    pub(super) fn on_pre_vote_response(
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
        let result = membership
            .quorum()
            .result(|node| vote_of(&pre_candidate.votes, node));
        if self.has_won(result, &votes, out) {
            let why = CampaignReason::PreVoteWon { votes };
            self.become_candidate(now, why, CampaignType::Election, out);
        }
    }

    /// The vote requests leave once the candidate's own vote is durable. Otherwise it could crash,
    /// forget that vote, and vote again in the same term.
    fn become_candidate(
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

    /// The candidate's own vote counts once it is durable.
    pub(super) fn count_own_vote(&mut self, now: Instant, out: &mut Output) {
        let id = self.id;
        let Role::Candidate(candidate) = &self.role else {
            return;
        };
        let known = candidate.votes.iter().any(|(voter, _)| *voter == id);
        if !known && self.durability.is_durable(candidate.own_vote) {
            self.count_vote(now, id, true, out);
        }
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

    pub(super) fn on_vote_response(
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
        let result = membership
            .quorum()
            .result(|node| vote_of(&candidate.votes, node));
        if self.has_won(result, &votes, out) {
            self.become_leader(now, votes, out);
        }
    }

    pub(super) fn new_timer(&mut self, now: Instant) -> Timer {
        let (low, high) = (
            self.config.election_timeout_min,
            self.config.election_timeout_max,
        );
        let wait = self.rng.between(low.as_micros(), high.as_micros());
        Timer {
            set_at: now,
            fires_at: now + Duration::micros(wait),
        }
    }

    pub(super) fn reset_election_timer(&mut self, now: Instant) {
        let fresh = self.new_timer(now);
        if let Some(timer) = self.timer_mut() {
            *timer = fresh;
        }
    }

    pub(super) fn timer_mut(&mut self) -> Option<&mut Timer> {
        match &mut self.role {
            Role::Follower(follower) => Some(&mut follower.timer),
            Role::PreCandidate(pre_candidate) => Some(&mut pre_candidate.timer),
            Role::Candidate(candidate) => Some(&mut candidate.timer),
            Role::Leader(_) => None,
        }
    }

    /// `None` if this server never starts an election in its present role.
    #[must_use]
    pub fn election_timer(&self) -> Option<Timer> {
        let timer = match &self.role {
            Role::Follower(follower) => follower.timer,
            Role::PreCandidate(pre_candidate) => pre_candidate.timer,
            Role::Candidate(_) if self.needs_no_other_vote() => return None,
            Role::Candidate(candidate) => candidate.timer,
            Role::Leader(_) => return None,
        };
        self.may_campaign().then_some(timer)
    }

    /// Such a candidate waits only for its disk. Each further election would wait as long again, so a
    /// disk that is slower than the timer would keep it from ever leading.
    pub(super) fn needs_no_other_vote(&self) -> bool {
        let quorum = self.membership().quorum();
        quorum.is_quorum(|node| node == self.id)
    }

    /// Moves the end of the election timer, once. Only simulations need this, to show what happens
    /// when timers end together. Raft's safety depends on no timer (Raft paper, section 5.6).
    pub fn set_election_timer(&mut self, fires_at: Instant) {
        if let Some(timer) = self.timer_mut() {
            timer.fires_at = fires_at;
        }
    }
}

fn granted_by(votes: &[(NodeId, bool)]) -> Vec<NodeId> {
    let granted = votes.iter().filter(|(_, granted)| *granted);
    granted.map(|(voter, _)| *voter).collect()
}

fn vote_of(votes: &[(NodeId, bool)], node: NodeId) -> Option<bool> {
    let vote = votes.iter().find(|(voter, _)| *voter == node);
    vote.map(|(_, granted)| *granted)
}
