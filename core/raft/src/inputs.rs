//! The path of each input through a server.
//!
//! Raft divides time into numbered **terms**, each with at most one leader. Terms tell a server
//! that it, or another one, is out of date (Raft paper, section 5.1). Three inputs drive a server:
//!
//! - `on_message` first asks [`rules::message_term`]. A higher term makes any server a
//!   follower, and a message with a lower one is rejected. Then `dispatch` calls the one function
//!   for that message.
//! - `on_deadline` starts an election, or lets the leader send heartbeats.
//! - `on_durable` sends the messages that waited for the disk, and counts what is now stored.
//!
//! Each ends with `after_input`, in which a leader sends what its followers lack. Only the
//! `become_*` functions change the role.
//!
//! [`rules::message_term`]: crate::rules::message_term

use crate::paper::durability::After;
use crate::rules::MessageTerm;
use crate::{
    AppendOutcome, AppendResponse, Conflict, Event, FollowReason, Message, Nonce, Output, Raft,
    Role, SnapshotOutcome, SnapshotResponse,
};
use flotilla_types::{Address, Instant, NodeId, earlier};

impl Raft {
    /// Handles a message from another server.
    ///
    /// `from` should name the sender's [`Raft::incarnation`]. A bare `NodeId` stands for the first
    /// one, which is right only as long as that server has never lost data.
    ///
    /// The sender need not be a member. A new server knows no members yet, and a server that lags
    /// may not know the latest ones (dissertation, section 4.2.1).
    pub fn on_message(
        &mut self,
        now: Instant,
        from: impl Into<Address>,
        message: Message,
        out: &mut Output,
    ) {
        let address = from.into();
        let from = address.node;
        if from == self.id || message.is_status() {
            return;
        }

        // Not in the paper: a server that has just started first hears what the others have. Their
        // reports are valid in any term, and change none after that.
        self.observe_clock(now, out);
        if message.is_report() {
            self.dispatch(now, from, message, out);
            return self.end_start_check_if_caught_up(out);
        }
        if self.awaits_reports() {
            return out.report(|| Event::IgnoredAtStart { from });
        }

        // Two kinds of messages must not even change the term: those from before their sender lost
        // its data, and vote requests that would depose a working leader.
        let is_accepted = self.record_incarnation(now, address, &message, out);
        if !is_accepted {
            return;
        }
        if let Message::VoteRequest(request) = &message
            && let Err(why) = self.decide_stick_to_leader(now, from, request)
        {
            let candidate = from;
            out.events.push(Event::VoteRefused { candidate, why });
            return;
        }

        // The term is settled first (figure 2, "All Servers"), so the handlers need not check it.
        match self.decide_message_term(from, &message) {
            // A pre-vote changes no server's term.
            MessageTerm::Newer if matches!(message, Message::PreVoteRequest(_)) => {}
            MessageTerm::Newer => {
                let previous = self.term;
                let why = FollowReason::HigherTerm { from, previous };
                self.become_follower(now, message.term(), why, out);
            }
            MessageTerm::Stale => {
                if self.reject_stale(from, &message, out) {
                    return;
                }
            }
            MessageTerm::Current => {}
        }

        self.dispatch(now, from, message, out);
        self.after_input(now, out);
    }

    /// Passes a message to its handler.
    fn dispatch(&mut self, now: Instant, from: NodeId, message: Message, out: &mut Output) {
        match message {
            Message::PreVoteRequest(request) => {
                self.on_pre_vote_request(now, from, &request, out);
            }
            Message::PreVoteResponse(response) => {
                self.on_pre_vote_response(now, from, &response, out);
            }
            Message::TimeoutNow(_) => self.on_timeout_now(now, from, out),
            Message::VoteRequest(request) => self.on_vote_request(now, from, &request, out),
            Message::VoteResponse(response) => self.on_vote_response(now, from, &response, out),
            Message::AppendRequest(request) => self.on_append(now, from, request, out),
            Message::AppendResponse(response) => {
                self.on_append_response(now, from, &response, out);
            }
            Message::SnapshotRequest(request) => self.on_snapshot(now, from, request, out),
            Message::SnapshotResponse(response) => {
                self.on_snapshot_response(now, from, &response, out);
            }
            Message::ReadIndexRequest(request) => {
                self.on_read_index_request(now, from, &request, out);
            }
            Message::ReadIndexResponse(response) => {
                self.on_read_index_response(from, &response, out)
            }
            Message::ReportRequest(request) => self.on_report_request(now, from, &request, out),
            Message::ReportResponse(response) => self.on_report_response(now, from, &response, out),
            Message::StatusRequest(_) | Message::StatusResponse(_) => {}
        }
    }

    /// Rejects a message of an older term: step 1 of AppendEntries in figure 2. The answer names
    /// the present term, so that the sender steps down. It names round 0, which confirms nothing.
    /// Returns false if the message must be handled all the same.
    fn reject_stale(&mut self, from: NodeId, message: &Message, out: &mut Output) -> bool {
        match message {
            // The rule for votes refuses these requests itself, and reports why.
            Message::VoteRequest(_) | Message::PreVoteRequest(_) => return false,
            // A voter may be in an older term than the server that asks for its pre-vote.
            Message::PreVoteResponse(_) => return false,
            // Reads and reports are valid in any term.
            Message::ReadIndexRequest(_)
            | Message::ReportRequest(_)
            | Message::ReportResponse(_) => return false,
            Message::AppendRequest(request) => {
                let conflict = Conflict {
                    previous: request.previous,
                    last: self.log.last().index,
                    conflicting: None,
                };
                let outcome = AppendOutcome::Rejected(conflict);
                let response = AppendResponse {
                    term: self.term,
                    round: 0,
                    clock: self.latest,
                    outcome,
                    nonce: Nonce::None,
                };
                let response = Message::AppendResponse(response);
                self.send_after(After::HardState, from, response, out);
            }
            Message::SnapshotRequest(request) => {
                let response = SnapshotResponse {
                    term: self.term,
                    round: 0,
                    covers: request.covers,
                    outcome: SnapshotOutcome::Received { bytes: 0 },
                    nonce: Nonce::None,
                };
                let response = Message::SnapshotResponse(response);
                self.send_after(After::HardState, from, response, out);
            }
            Message::VoteResponse(_)
            | Message::AppendResponse(_)
            | Message::SnapshotResponse(_)
            | Message::ReadIndexResponse(_)
            | Message::StatusRequest(_)
            | Message::StatusResponse(_)
            | Message::TimeoutNow(_) => {}
        }

        let term = message.term();
        out.events.push(Event::StaleTermRefused { from, term });
        true
    }

    /// Returns when the host must call [`Raft::on_deadline`]. Each input may change that time.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        let of_extensions = earlier(self.short_timer(), self.start_check_deadline());
        earlier(self.deadline_of_role(), of_extensions)
    }

    /// Returns the deadline from which a late input counts as a jump of the clock. A question after
    /// the start gets an election timeout more, because the host's recovery delays the first one.
    pub(crate) fn deadline_for_lateness(&self) -> Option<Instant> {
        let question = self.start_check_deadline();
        let question = question.map(|at| at + self.config.election_timeout_max);
        earlier(
            self.deadline_of_role(),
            earlier(self.short_timer(), question),
        )
    }

    fn deadline_of_role(&self) -> Option<Instant> {
        match &self.role {
            Role::Follower(follower) => {
                let timer = self.may_campaign().then_some(follower.timer.fires_at);
                let reads = follower.reads.next_timeout(self.read_index_timeout());
                earlier(timer, reads)
            }
            Role::PreCandidate(pre_candidate) => Some(pre_candidate.timer.fires_at),
            Role::Candidate(_) if self.needs_no_other_vote() => None,
            Role::Candidate(candidate) => Some(candidate.timer.fires_at),
            Role::Leader(leader) => {
                let hand_over = leader.hand_over.as_ref().map(|hand_over| hand_over.until);
                let pieces = self.snapshot_piece_due(leader);
                earlier(earlier(hand_over, pieces), Some(leader.heartbeat_at))
            }
        }
    }

    /// Does what is due: starts an election, sends heartbeats, or ends waits that took too long.
    /// Does nothing before [`Raft::deadline`].
    pub fn on_deadline(&mut self, now: Instant, out: &mut Output) {
        self.observe_clock(now, out);
        if self.deadline().is_none_or(|deadline| now < deadline) {
            return self.assert_invariants();
        }

        self.ask_again_if_due(now, out);
        match &self.role {
            Role::Follower(follower) => {
                let has_timed_out = now >= follower.timer.fires_at;
                self.expire_forwarded_reads(now, out);
                if has_timed_out && self.may_campaign() {
                    self.campaign(now, out);
                }
            }
            Role::PreCandidate(_) | Role::Candidate(_) => self.campaign(now, out),
            Role::Leader(leader) => {
                let is_heartbeat_due = now >= leader.heartbeat_at;
                self.expire_transfer(now, out);
                if is_heartbeat_due {
                    let stepped_down = self.step_down_without_quorum(now, out);
                    if !stepped_down {
                        self.heartbeat(now, out);
                    }
                }
            }
        }

        self.after_input(now, out);
    }

    /// Takes the host's report that all records up to `record` are durable. [`Output::records`]
    /// says how to count them.
    pub fn on_durable(&mut self, now: Instant, record: u64, out: &mut Output) {
        self.observe_clock(now, out);

        // Votes and acknowledgements may leave now.
        let ready: Vec<_> = self.durability.mark_durable(record).collect();
        for (to, message) in ready {
            let sent = self.bug_readdressing(to, message, out);
            out.messages.push(sent);
        }

        // This server's own vote and its own copy of the log count from now on.
        self.note_stored_vote(now);
        self.count_own_vote(now, out);
        self.advance_commit(now, out);

        // A change of members may have left a quorum that has confirmed the reads already.
        self.confirm_reads(now, out);
        self.after_input(now, out);
    }

    /// Ends a batch of inputs that began with [`Output::more_inputs`]. The leader now sends one
    /// message to each follower, instead of one for each input.
    pub fn complete(&mut self, now: Instant, out: &mut Output) {
        out.more_inputs = false;
        self.begin_read_round(now, out);
        self.after_input(now, out);
    }

    /// Lets a leader continue its work after an input, and checks the invariants.
    pub(crate) fn after_input(&mut self, now: Instant, out: &mut Output) {
        self.end_start_check_if_caught_up(out);
        if let Role::Leader(_) = &self.role {
            self.append_nonce_if_due(out);
            self.renew_lease(out);
            self.advance_transfer(out);
            self.advance_membership_change(now, out);
            self.replicate(now, out);
        }
        self.assert_invariants();
    }
}
