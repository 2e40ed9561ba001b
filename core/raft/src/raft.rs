//! The state of one server, and the path of each input through it.
//!
//! Raft divides time into numbered **terms**, each with at most one leader. Terms tell a server
//! that it, or another one, is out of date (Raft paper, section 5.1). Three inputs drive a server:
//!
//! - `handle_message` first asks [`rules::message_term`]. A higher term makes any server a
//!   follower, and a message with a lower one is rejected. Then `dispatch` calls the one function
//!   for that message.
//! - `handle_deadline` starts an election, or lets the leader send heartbeats.
//! - `handle_durable` sends the messages that waited for the disk, and counts what is now stored.
//!
//! Each ends with `after_input`, in which a leader sends what its followers lack. Only the
//! `become_*` functions change the role.

use crate::additions::flow_control::FlowControl;
use crate::additions::slow_disk::VoteTimes;
use crate::internal::{Event, Output};
use crate::paper::durability::{After, Durability};
use crate::paper::membership_change::Memberships;
use crate::paper::reads::ForwardedReads;
use crate::rules::{self, MessageTerm};
use crate::{
    AppendOutcome, AppendResponse, Config, Conflict, Entry, FollowReason, Follower,
    IncomingSnapshot, LeaderStickiness, Log, Membership, Message, Persist, Role, Snapshot,
    SnapshotOutcome, SnapshotResponse, Standing, StickinessReason, Timer,
};
use bytes::Bytes;
use flotilla_types::internal::{FormerBehavior, Release, StableHash};
use flotilla_types::{
    Address, Duration, Incarnation, Index, Instant, Level, Mutants, NodeId, Position, Rng, Term,
    earlier,
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What a server knows when it starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Restored {
    /// The members that a new cluster begins with. Empty for a server that joins later; its leader
    /// tells it.
    pub bootstrap: Membership,
    pub incarnation: Incarnation,
    /// Set if all this is durable only once record 1 is. [`Raft::records_issued`] counts that
    /// record, but it is not in [`Output::records`].
    pub unsynced: bool,
    pub term: Term,
    pub vote: Option<NodeId>,
    /// The last index known to be committed, at least that of the snapshot.
    pub commit: Index,
    pub snapshot: Option<Snapshot>,
    /// The entries after the snapshot.
    pub entries: Vec<Entry>,
}

/// The consensus state of one server.
///
/// Invariants, asserted after every input:
/// 1. `log.base.index <= commit <= log.last.index`.
/// 2. If the log has a base, there is a snapshot that covers at least the base.
/// 3. For each follower, `matched < next`, and `next` is at most one past the leader's log.
// Checkpoints store its fields by position.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Raft {
    pub(crate) id: NodeId,
    pub(crate) incarnation: Incarnation,
    /// The newest incarnation of each server that this run has heard from, if it is not the first.
    pub(crate) heard_incarnations: Vec<Address>,
    pub(crate) memberships: Memberships,
    /// Like `mutants`, it is not encoded: see [`Raft::configure`].
    #[serde(skip)]
    pub(crate) config: Arc<Config>,
    pub(crate) rng: Rng,
    /// Tells the runs of this server apart.
    pub(crate) run: u64,
    pub(crate) term: Term,
    pub(crate) vote: Option<NodeId>,
    pub(crate) log: Log,
    pub(crate) commit: Index,
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) role: Role,
    pub(crate) durability: Durability,
    /// See [`Restored::unsynced`].
    pub(crate) unsynced: bool,
    pub(crate) stickiness: LeaderStickiness,
    /// When it last led: when it sent the newest round that a majority answered. `None` if unknown.
    pub(crate) led_at: Option<Instant>,
    /// Survives a change of leader, because equal snapshots of two leaders have equal bytes.
    pub(crate) incoming: Option<IncomingSnapshot>,
    /// The time of the latest input.
    pub(crate) latest: Instant,
    #[serde(skip)]
    pub(crate) mutants: Mutants,
    /// See [`Raft::set_founding_command`].
    pub(crate) founding_command: Option<Bytes>,
    /// See [`Raft::set_foreign_from`].
    pub(crate) foreign_from: Option<Index>,
    /// See [`Raft::set_level`].
    pub(crate) level: Level,
    pub(crate) vote_times: VoteTimes,
    #[serde(skip)]
    pub(crate) flow: FlowControl,
    /// See [`Raft::set_release`].
    #[serde(skip)]
    pub(crate) release: Release,
    /// Set by a late timer: see `running_time.rs`.
    #[serde(skip)]
    pub(crate) short_timers_until: Option<Instant>,
    /// See [`Raft::step_down`].
    #[serde(skip)]
    pub(crate) abstains_until: Option<Instant>,
}

impl Raft {
    /// Starts a follower from what its disk had. `setup` includes a seed, which must differ for
    /// each run of a server.
    #[must_use]
    pub fn new(id: NodeId, setup: (Arc<Config>, u64), restored: Restored, now: Instant) -> Raft {
        let (config, seed) = setup;
        let (base, membership) = match &restored.snapshot {
            Some(snapshot) => (snapshot.covers, Arc::clone(&snapshot.membership)),
            None => (Position::ZERO, Arc::new(restored.bootstrap)),
        };
        let is_new = restored.term == Term::ZERO
            && base == Position::ZERO
            && restored.incarnation == Incarnation::FIRST;
        let log = Log::new(base, restored.entries);
        let commit = restored.commit.max(base.index).min(log.last().index);
        let timer = Timer {
            set_at: now,
            fires_at: now,
        };
        let durability = if restored.unsynced {
            Durability::unsynced(log.last().index)
        } else {
            Durability::recovered(log.last().index)
        };
        // The run before may have heard from a leader just before it ended.
        let wait = if is_new {
            Duration::ZERO
        } else {
            config.election_timeout_min
        };
        let mut raft = Raft {
            id,
            incarnation: restored.incarnation,
            heard_incarnations: Vec::new(),
            memberships: Memberships::from_log(membership, &log),
            rng: Rng::new(seed),
            run: StableHash::default().text("run").number(seed).finish(),
            term: restored.term,
            vote: restored.vote,
            durability,
            unsynced: restored.unsynced,
            log,
            commit,
            snapshot: restored.snapshot,
            role: Role::Follower(Follower {
                leader: None,
                timer,
                reads: ForwardedReads::default(),
            }),
            stickiness: LeaderStickiness {
                until: now + wait,
                why: StickinessReason::Restarted,
            },
            led_at: None,
            incoming: None,
            latest: now,
            mutants: Mutants::default(),
            founding_command: None,
            foreign_from: None,
            level: Level::ONE,
            vote_times: VoteTimes::default(),
            flow: FlowControl::default(),
            release: Release::NEWEST,
            short_timers_until: None,
            abstains_until: None,
            config,
        };
        raft.reset_election_timer(now);
        raft.assert_invariants();
        raft
    }

    /// The sender need not be a member. A new server knows no members yet, and a server that lags
    /// may not know the latest ones (dissertation, section 4.2.1).
    #[doc(hidden)]
    pub fn handle_message(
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
        self.check_clock(now, out);
        if !self.record_incarnation(now, address, &message, out) {
            return;
        }
        if let Message::VoteRequest(request) = &message
            && let Some(why) = self.ignored_vote_request(now, from, request)
        {
            let candidate = from;
            out.events.push(Event::VoteRefused { candidate, why });
            return;
        }
        match rules::message_term(message.term(), self.term) {
            // A pre-vote changes no server's term.
            MessageTerm::Newer if matches!(message, Message::PreVoteRequest(_)) => {}
            MessageTerm::Newer => {
                let previous = self.term;
                let why = FollowReason::HigherTerm { from, previous };
                self.become_follower(now, message.term(), why, out);
            }
            MessageTerm::Stale => {
                if !self.accepts_older_leader(from, &message)
                    && self.reject_stale(from, &message, out)
                {
                    return;
                }
            }
            MessageTerm::Current => {}
        }
        self.dispatch(now, from, message, out);
        self.after_input(now, out);
    }

    /// Sends what the inputs since [`Output::more_inputs`] was set have left to send: one message
    /// for each follower instead of one for each input.
    #[doc(hidden)]
    pub fn finish_inputs(&mut self, now: Instant, out: &mut Output) {
        out.more_inputs = false;
        self.begin_read_round(now, out);
        self.after_input(now, out);
    }

    /// Lets a leader continue its work after an input, and checks the invariants.
    pub(crate) fn after_input(&mut self, now: Instant, out: &mut Output) {
        if let Role::Leader(_) = &self.role {
            self.renew_lease(out);
            self.advance_hand_over(out);
            self.advance_membership_change(now, out);
            self.replicate(now, out);
        }
        self.assert_invariants();
    }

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
            Message::StatusRequest(_) | Message::StatusResponse(_) => {}
        }
    }

    /// Rejects a message of an older term. The answer names the present term, so that the sender
    /// steps down. It names round 0, which confirms nothing. Returns false if the message must be
    /// handled all the same.
    fn reject_stale(&mut self, from: NodeId, message: &Message, out: &mut Output) -> bool {
        let refused = Event::StaleTermRefused {
            from,
            term: message.term(),
        };
        match message {
            // The vote rule reports these.
            Message::VoteRequest(_) | Message::PreVoteRequest(_) => return false,
            // A voter may be in an older term than the server that asks for its pre-vote.
            Message::PreVoteResponse(_) => return false,
            // A read is valid in any term.
            Message::ReadIndexRequest(_) => return false,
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
                };
                self.send_after(
                    After::HardState,
                    from,
                    Message::AppendResponse(response),
                    out,
                );
            }
            Message::SnapshotRequest(request) => {
                let response = SnapshotResponse {
                    term: self.term,
                    round: 0,
                    covers: request.covers,
                    outcome: SnapshotOutcome::Received { bytes: 0 },
                };
                self.send_after(
                    After::HardState,
                    from,
                    Message::SnapshotResponse(response),
                    out,
                );
            }
            Message::VoteResponse(_)
            | Message::AppendResponse(_)
            | Message::SnapshotResponse(_)
            | Message::ReadIndexResponse(_)
            | Message::StatusRequest(_)
            | Message::StatusResponse(_)
            | Message::TimeoutNow(_) => {}
        }
        out.events.push(refused);
        true
    }

    /// When to call [`Raft::on_deadline`].
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        earlier(self.deadline_of_role(), self.short_timer())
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

    /// Does nothing before the deadline.
    #[doc(hidden)]
    pub fn handle_deadline(&mut self, now: Instant, out: &mut Output) {
        self.check_clock(now, out);
        if self.deadline().is_none_or(|deadline| now < deadline) {
            return self.assert_invariants();
        }
        match &self.role {
            Role::Follower(follower) => {
                let silent = now >= follower.timer.fires_at;
                self.expire_forwarded_reads(now, out);
                if silent && self.may_campaign() {
                    self.campaign(now, out);
                }
            }
            Role::PreCandidate(_) | Role::Candidate(_) => self.campaign(now, out),
            Role::Leader(leader) => {
                let due = now >= leader.heartbeat_at;
                self.expire_hand_over(now, out);
                if due && !self.step_down_without_quorum(now, out) {
                    self.heartbeat(now, out);
                }
            }
        }
        self.after_input(now, out);
    }

    /// All records up to `record` are durable. [`Output::records`] says how to count them.
    #[doc(hidden)]
    pub fn handle_durable(&mut self, now: Instant, record: u64, out: &mut Output) {
        self.check_clock(now, out);
        let ready: Vec<_> = self.durability.mark_durable(record).collect();
        for sent in ready {
            let sent = self.with_mutants_applied(sent, out);
            out.messages.push(sent);
        }
        self.note_stored_vote(now);
        self.count_own_vote(now, out);
        self.advance_commit(now, out);
        // A change of members may have left a quorum that has confirmed the reads already.
        self.confirm_reads(now, out);
        self.after_input(now, out);
    }

    /// The host has applied everything up to `applied`, so it needs these entries only for
    /// followers.
    pub fn unload_log(&mut self, applied: Index) {
        // Some known bugs replace committed entries.
        if self.has_no_mutants() {
            let stored = self.durability.durable_last().min(applied);
            self.log.unload(stored, self.config.memory_bytes);
        }
    }

    /// The host has applied the entries up to this one from its disk, and never gave their
    /// payloads.
    pub fn unload_applied(&mut self, applied: Index) {
        self.log.unload_all(applied);
    }

    pub(crate) fn persist_hard_state(&mut self, out: &mut Output) -> u64 {
        let term = self.term;
        let vote = self.bug_forgetting_vote(self.vote, out);
        out.records.push(Persist::HardState { term, vote });
        self.durability.hard_state_issued()
    }

    pub(crate) fn send_after(
        &mut self,
        after: After,
        to: NodeId,
        message: Message,
        out: &mut Output,
    ) {
        if after == After::Log && self.bug_answering_early(to, &message, out) {
            out.messages.push((to, message));
        } else if (!self.durability.is_full() || self.release.has(FormerBehavior::AnswersPileUp))
            && let Some(message) = self.durability.hold_until_durable(after, to, message)
        {
            out.messages.push((to, message));
        }
    }

    pub(crate) fn assert_invariants(&self) {
        let base = self.log.base().index;
        let last = self.log.last().index;
        assert!(
            base <= self.commit && self.commit <= last,
            "{}: base {base} <= commit {} <= last {last}",
            self.id,
            self.commit
        );
        let covered = self
            .snapshot
            .as_ref()
            .map_or(Index::ZERO, |snapshot| snapshot.covers.index);
        assert!(
            covered >= base,
            "{}: a snapshot of {covered} covers the base {base}",
            self.id
        );
        if let Role::Leader(leader) = &self.role {
            for progress in &leader.progress {
                let matched = progress.matched;
                let next = progress.next;
                assert!(
                    matched < next && next <= last.next(),
                    "{}: {} has matched {matched} < next {next} <= {}",
                    self.id,
                    progress.node,
                    last.next()
                );
            }
        }
    }
}

/// Access for hosts, metrics and the page.
impl Raft {
    /// Panics if something that is kept beside the log differs from what the log says. It reads
    /// all uncommitted entries, so it is for tests and checks.
    pub fn check_invariants(&self) {
        self.assert_invariants();
        if let Role::Leader(leader) = &self.role {
            let uncommitted = self.log.range(self.commit, self.log.last().index);
            let bytes: u64 = uncommitted.map(|entry| entry.payload.len()).sum();
            let id = self.id;
            let kept = leader.uncommitted_bytes;
            assert_eq!(kept, bytes, "{id} counts its uncommitted bytes");
            for follower in &leader.progress {
                follower.check_invariants();
            }
        }
    }

    #[must_use]
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// As far as this server's own log says.
    #[must_use]
    pub fn standing(&self) -> Standing {
        if self.is_vote_on_hold() {
            return Standing::VoteOnHold;
        }
        self.membership().standing(self.id)
    }

    #[must_use]
    pub fn stickiness(&self) -> LeaderStickiness {
        self.stickiness
    }

    #[must_use]
    pub fn incoming(&self) -> Option<&IncomingSnapshot> {
        self.incoming.as_ref()
    }

    /// Durable or not.
    #[must_use]
    pub fn term(&self) -> Term {
        self.term
    }

    #[must_use]
    pub fn vote(&self) -> Option<NodeId> {
        self.vote
    }

    #[must_use]
    pub fn role(&self) -> &Role {
        &self.role
    }

    /// `None` until this server hears from the leader of its term.
    #[must_use]
    pub fn leader(&self) -> Option<NodeId> {
        match &self.role {
            Role::Follower(follower) => follower.leader,
            Role::PreCandidate(_) | Role::Candidate(_) => None,
            Role::Leader(_) => Some(self.id),
        }
    }

    #[must_use]
    pub fn log(&self) -> &Log {
        &self.log
    }

    #[must_use]
    pub fn commit(&self) -> Index {
        self.commit
    }

    /// The last index of the log's durable part.
    #[must_use]
    pub fn durable_last(&self) -> Index {
        self.durability.durable_last()
    }

    /// The number of the newest record in [`Output::records`].
    #[must_use]
    pub fn records_issued(&self) -> u64 {
        self.durability.issued()
    }

    /// Whether a power failure could still take what this server was restored from.
    #[must_use]
    pub fn is_unsynced(&self) -> bool {
        self.unsynced && !self.durability.is_durable(1)
    }

    /// Each with the record that must be durable first, oldest first.
    pub fn waiting_messages(&self) -> impl Iterator<Item = &(u64, NodeId, Message)> {
        self.durability.waiting_messages()
    }

    /// The newest snapshot, which followers may need.
    #[must_use]
    pub fn snapshot(&self) -> Option<&Snapshot> {
        self.snapshot.as_ref()
    }
}
