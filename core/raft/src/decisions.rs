//! Where the handlers ask Raft's rules.
//!
//! A function `decide_*` collects what its rule in `rules.rs` needs, adds what the extensions know,
//! and returns what the handler must do. It stores nothing and sends nothing, but may report the
//! reason as an event.
//!
//! Most answers also pass through a call `deviate_*`, for injected bugs and custom rules. In a real
//! server, that call changes no answer. Where it returns a [`Verdict`], that is `Yes` or `No`, so
//! you can skip the cases `ForcedYes` and `ForcedNo`.

use crate::fault_injection::rule_hooks::Verdict;
use crate::paper::reads::Confirming;
use crate::rules::{
    self, Ask, Commit, Election, Follow, Install, Leading, Lease, Members, Merge, MessageTerm,
    Read, Stage, Voter,
};
use crate::{
    AppendRequest, CampaignType, ChangeRefusal, CommittedConflict, Conflict, EntryId, Event,
    LeaseRefusal, Membership, MembershipChange, Message, Output, PreVoteRequest, Raft, Role,
    VoteRefusal, VoteRequest,
};
use flotilla_types::{Duration, Index, Instant, NodeId};
use std::sync::Arc;

/// What a server does with a request for its vote.
pub(crate) enum Vote {
    /// It votes for the candidate, and then reports this event.
    Grant(Option<Event>),
    /// The candidate has its vote already.
    Repeat,
    Refuse,
}

/// What a server answers to a request for its pre-vote.
#[derive(PartialEq, Eq)]
pub(crate) enum PreVote {
    Grant,
    Refuse,
}

/// What a follower does with an append.
pub(crate) enum Append {
    /// It rejects the append, with a hint at where the logs may match.
    Reject(Conflict),
    /// It takes the entries into its log in this way.
    Accept(Merge),
    /// It stops, because the leader contradicts a committed entry.
    Stop(CommittedConflict),
}

/// Terms and elections.
impl Raft {
    /// Decides what the term of a message means to this server.
    pub(crate) fn decide_message_term(&self, from: NodeId, message: &Message) -> MessageTerm {
        let answer = rules::message_term(message.term(), self.term);
        self.deviate_message_term(answer, from, message)
    }

    /// Decides whether to consider a vote request at all. A server that sticks to its leader
    /// neither answers nor adopts the term, which would depose that leader (dissertation, 4.2.3).
    pub(crate) fn decide_stick_to_leader(
        &self,
        now: Instant,
        candidate: NodeId,
        request: &VoteRequest,
    ) -> Result<(), VoteRefusal> {
        // A request of an older term deposes no leader, and its answer names the newer term.
        if let MessageTerm::Stale = rules::message_term(request.term, self.term) {
            return Ok(());
        }

        let ask = self.ask_for_vote(candidate, request);
        let answer = rules::stick_to_leader(&self.voter(now, &ask), &ask);
        self.deviate_stick_to_leader(answer)
    }

    /// Decides whether the candidate gets the vote, by [`rules::vote`]. Reports a refusal.
    pub(crate) fn decide_vote(
        &self,
        now: Instant,
        candidate: NodeId,
        request: &VoteRequest,
        out: &mut Output,
    ) -> Vote {
        let ask = self.ask_for_vote(candidate, request);
        let me = self.voter(now, &ask);
        let answer = judge(&me, &ask);

        match self.deviate_vote(answer, me, ask, out) {
            Verdict::Yes if self.vote.is_some() => Vote::Repeat,
            Verdict::Yes => Vote::Grant(Some(Event::VoteGranted {
                term: self.term,
                candidate,
                candidate_last: request.last,
                own_last: self.log.last(),
            })),
            Verdict::No(why) => {
                out.events.push(Event::VoteRefused { candidate, why });
                Vote::Refuse
            }
            Verdict::ForcedYes(event) if self.vote.is_some() => {
                out.events.extend(event);
                Vote::Repeat
            }
            Verdict::ForcedYes(event) => Vote::Grant(event),
            Verdict::ForcedNo => Vote::Refuse,
        }
    }

    /// Decides whether this server would vote for the candidate in the next term, and reports it.
    pub(crate) fn decide_pre_vote(
        &self,
        now: Instant,
        candidate: NodeId,
        request: &PreVoteRequest,
        out: &mut Output,
    ) -> PreVote {
        let ask = Ask {
            candidate,
            term: request.term,
            last: request.last,
            is_pre_vote: true,
            respects_leader: true,
        };
        let me = self.voter(now, &ask);
        let answer = judge(&me, &ask);

        match self.deviate_vote(answer, me, ask, out) {
            Verdict::Yes => {
                let term = request.term.next();
                out.events.push(Event::PreVoteGranted { candidate, term });
                PreVote::Grant
            }
            Verdict::No(why) => {
                out.events.push(Event::PreVoteRefused { candidate, why });
                PreVote::Refuse
            }
            Verdict::ForcedYes(event) => {
                out.events.extend(event);
                PreVote::Grant
            }
            Verdict::ForcedNo => PreVote::Refuse,
        }
    }

    /// Decides whether these votes, or pre-votes, win the election.
    pub(crate) fn decide_election(&self, votes: &[NodeId], out: &mut Output) -> Election {
        let answer = rules::election(self.membership(), votes);
        self.deviate_election(answer, votes, out)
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
    fn voter(&self, now: Instant, ask: &Ask) -> Voter {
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
            lost_data: self
                .withholds_vote_from(ask.last)
                .then_some(self.incarnation),
            may_have_voted_in: self.may_have_voted_in,
            reported: self.binding_reports().collect(),
            asks_too: ask.is_pre_vote && self.breaks_tie_with(ask.candidate),
        }
    }
}

/// Asks the paper's rule for a vote, and the four rules beyond it. All must agree. Their order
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
    rules::heed_reports(me, ask)?;
    rules::break_tie(me, ask)
}

/// The log.
impl Raft {
    /// Decides what an append does to this log, by [`rules::append`] and [`rules::merge`]. Reports
    /// a rejection.
    pub(crate) fn decide_append(
        &self,
        leader: NodeId,
        request: &AppendRequest,
        out: &mut Output,
    ) -> Append {
        let previous = request.previous_id();
        let answer = rules::append(&self.log, previous).and(self.check_comparable(request));
        let verdict = self.deviate_append(answer, leader, request, out);

        // If disks have lost committed entries, the server stops and keeps its copy of them.
        if let Verdict::Yes | Verdict::No(_) = verdict
            && let Some(conflict) = self.committed_conflict(leader, request)
        {
            return Append::Stop(conflict);
        }

        match verdict {
            Verdict::Yes | Verdict::ForcedYes(_) => self.decide_merge(leader, request, out),
            Verdict::No(why) => {
                out.events.push(Event::AppendRejected { leader, why });
                Append::Reject(self.rejection_hint(previous))
            }
            Verdict::ForcedNo => Append::Reject(self.rejection_hint(previous)),
        }
    }

    /// Decides which entries of an accepted append are new, and whether they replace others.
    fn decide_merge(&self, leader: NodeId, request: &AppendRequest, out: &mut Output) -> Append {
        let answer = rules::merge(&self.log, request.entry_ids());
        let merge = self.deviate_merge(answer, &request.entries, out);
        match self.conflict_with_snapshot(leader, merge) {
            Some(conflict) => Append::Stop(conflict),
            None => Append::Accept(merge),
        }
    }

    /// Describes this log to a leader whose `previous` entry it lacks.
    fn rejection_hint(&self, previous: EntryId) -> Conflict {
        self.hint_beyond_terms(previous)
            .unwrap_or_else(|| Conflict {
                previous: previous.position,
                last: self.log.last().index,
                conflicting: self.log.first_of_term_at(previous.position.index),
            })
    }

    /// Decides how far a follower commits whose log matches the leader's up to `matched`.
    pub(crate) fn decide_follower_commit(
        &self,
        leader_commit: Index,
        matched: Index,
        out: &mut Output,
    ) -> Follow {
        let answer = rules::follower_commit(self.commit, leader_commit, matched);
        self.deviate_follower_commit(answer, leader_commit, matched, out)
    }

    /// Decides how far the leader commits. Returns `None` unless this server leads, and has
    /// uncommitted entries.
    pub(crate) fn decide_leader_commit(&mut self, out: &mut Output) -> Option<Commit> {
        let me = self.leading()?;
        if me.commit == me.log.last().index {
            return None;
        }

        let answer = rules::leader_commit(&me, self.counted_copies());
        Some(self.deviate_leader_commit(answer, out))
    }
}

/// Reads.
impl Raft {
    /// Decides whether the reads of a round may be answered. If so, reports who confirmed them.
    pub(crate) fn decide_read(&self, me: &Leading, round: &Confirming, out: &mut Output) -> Read {
        let by = self.voters_that_answered(round.round);
        let reads = round.readers.len() as u64;
        let answer = rules::read(me, &by);

        match self.deviate_read(answer, &by, reads, out) {
            Verdict::Yes => {
                let index = round.index;
                out.report(|| Event::ReadsConfirmed { reads, index, by });
                Read::Confirmed
            }
            Verdict::No(why) => why,
            Verdict::ForcedYes(_) => Read::Confirmed,
            Verdict::ForcedNo => Read::Unconfirmed,
        }
    }

    /// Decides for how much longer the leader may answer reads alone.
    pub(crate) fn decide_lease(
        &self,
        me: &Leading,
        lease: &Lease,
        now: Instant,
        out: &mut Output,
    ) -> Result<Duration, LeaseRefusal> {
        let answer = rules::lease(me, lease, now);
        self.deviate_lease(answer, lease, now, out)
    }
}

/// Snapshots and members.
impl Raft {
    /// Decides what a leader's snapshot that ends with `covers` does to this log.
    pub(crate) fn decide_install(&self, covers: EntryId) -> Install {
        rules::install(&self.log, self.commit, covers)
    }

    /// Decides whether a change may begin. Returns the members of its first stage.
    pub(crate) fn decide_change(
        &self,
        wish: MembershipChange,
        out: &mut Output,
    ) -> Result<Arc<Membership>, ChangeRefusal> {
        // No learner is promoted by the first entry, even if it has caught up already.
        let (Stage::Joint(first) | Stage::Learners(first)) = self.ask_change(Some(wish), &[])?;
        Ok(self.deviate_change(first, out))
    }

    /// Decides whether a change may go on, now that these learners have caught up.
    pub(crate) fn decide_next_stage(&self, caught_up: &[NodeId]) -> Result<Stage, ChangeRefusal> {
        self.ask_change(None, caught_up)
    }

    /// Asks [`rules::change`] with what this server knows.
    fn ask_change(
        &self,
        wish: Option<MembershipChange>,
        caught_up: &[NodeId],
    ) -> Result<Stage, ChangeRefusal> {
        let me = self.leading().ok_or(ChangeRefusal::NotLeader)?;
        let members = Members {
            latest: self.membership(),
            index: self.membership_index(),
            caught_up,
            is_handing_over: self.handing_over_to().is_some(),
        };
        rules::change(&me, &members, wish)
    }
}
