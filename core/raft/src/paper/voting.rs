//! How a server answers a request for its vote (Raft paper, sections 5.2 and 5.4.1).
//!
//! [`rules::vote`] protects two things. A server votes once in a term, so a term has at most one
//! leader. And it votes only for a log that is as up to date as its own. A committed entry is on a
//! majority, of which every winner needs a vote, so every leader has all committed entries.
//!
//! [`judge`] adds three steps that figure 2 lacks: sticking to a leader, not voting after a loss of
//! data, and breaking a tie. A pre-vote is judged in the same way, but binds no server. A vote
//! does, so its answer leaves only when the disk has stored it.
//!
//! A vote request passes two functions. `ignored_vote_request` comes before the server adopts the
//! request's term, and `on_vote_request` after that.

use crate::internal::{Event, Output};
use crate::paper::durability::After;
use crate::rules::{self, Ask, MessageTerm, Voter};
use crate::{CampaignType, Message, Raft, Role, VoteRefusal, VoteRequest, VoteResponse};
use flotilla_types::{Instant, NodeId};

impl Raft {
    /// Grants or refuses a vote: the receiver of RequestVote in figure 2.
    pub(crate) fn on_vote_request(
        &mut self,
        now: Instant,
        candidate: NodeId,
        request: &VoteRequest,
        out: &mut Output,
    ) {
        let ask = self.ask_for_vote(candidate, request);
        let me = self.voter(now, &ask);
        let answer = judge(&me, &ask);
        let verdict = self.deviate_vote(answer, me, ask, out);

        // A repeated request gets the same vote again, and changes nothing.
        let granted = verdict.is_yes();
        let is_new_vote = granted && self.vote.is_none();
        if is_new_vote {
            self.vote = Some(candidate);
            self.persist_hard_state(out);
            self.reset_election_timer(now);
            self.note_vote(now);
        }

        let term = self.term;
        verdict.report(out, |answer| match answer {
            Ok(()) if !is_new_vote => None,
            Ok(()) => Some(Event::VoteGranted {
                term,
                candidate,
                candidate_last: request.last,
                own_last: self.log.last(),
            }),
            Err(why) => Some(Event::VoteRefused { candidate, why }),
        });

        // The response waits for the disk. Otherwise a crash could let this server vote twice.
        let response = Message::VoteResponse(VoteResponse { term, granted });
        self.send_after(After::HardState, candidate, response, out);
    }

    /// Why this server must ignore a vote request, without an answer and without adopting its term.
    /// Adopting it would depose a working leader (dissertation, section 4.2.3).
    pub(crate) fn ignored_vote_request(
        &self,
        now: Instant,
        candidate: NodeId,
        request: &VoteRequest,
    ) -> Option<VoteRefusal> {
        let ask = self.ask_for_vote(candidate, request);
        let me = self.voter(now, &ask);

        // A request of an older term deposes no leader, and its answer names the newer term.
        if let MessageTerm::Stale = rules::message_term(ask.term, me.term) {
            return None;
        }

        let answer = rules::stick_to_leader(&me, &ask);
        self.deviate_stick_to_leader(answer).err()
    }

    /// Puts a request into the form that the rules take.
    fn ask_for_vote(&self, candidate: NodeId, request: &VoteRequest) -> Ask {
        let has_promised = self.config.check_quorum || self.bound_until(self.latest).is_some();
        Ask {
            candidate,
            term: request.term,
            last: request.last,
            is_pre_vote: false,
            respects_leader: request.campaign == CampaignType::Election && has_promised,
        }
    }

    /// Collects what the rules need to know about this server to judge `ask`.
    pub(crate) fn voter(&self, now: Instant, ask: &Ask) -> Voter {
        // In a later term, which every pre-vote is about, this server has not voted yet.
        let is_about_this_term = !ask.is_pre_vote && ask.term == self.term;
        Voter {
            id: self.id,
            term: self.term,
            voted_for: if is_about_this_term { self.vote } else { None },
            last: self.log.last(),
            leads: matches!(self.role, Role::Leader(_)),
            stickiness: self.stickiness(),
            now,
            lost_data: self.is_vote_on_hold().then_some(self.incarnation),
            asks_too: ask.is_pre_vote && self.breaks_tie_with(ask.candidate),
        }
    }
}

/// Asks the paper's rule for a vote, and the three rules beyond it. All must agree. Their order
/// only decides which reason a refusal names.
pub(crate) fn judge(me: &Voter, ask: &Ask) -> Result<(), VoteRefusal> {
    let by_paper = rules::vote(me, ask);
    if let Err(VoteRefusal::StaleTerm { candidate, own }) = by_paper {
        // The reason names the term of the election, which for a pre-vote is the next one.
        let candidate = if ask.is_pre_vote {
            candidate.next()
        } else {
            candidate
        };
        return Err(VoteRefusal::StaleTerm { candidate, own });
    }

    // A pre-vote names lost data first. A vote names the working leader first, because that is
    // why its request gets no answer.
    if ask.is_pre_vote {
        rules::hold_vote(me)?;
    }
    rules::stick_to_leader(me, ask)?;
    rules::hold_vote(me)?;
    by_paper?;
    rules::break_tie(me, ask)
}
