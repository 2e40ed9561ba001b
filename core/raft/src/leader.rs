//! How a leader copies its log to the followers, and when it commits an entry (Raft paper, sections
//! 5.3 and 5.4.2).

use crate::clock::Reading;
use crate::flow_control::{Link, Links};
use crate::internal::{BugEffect, Event, Output};
use crate::lease::Lease;
use crate::quorum::majority;
use crate::reads::LeaderReads;
use crate::{
    AppendOutcome, AppendRequest, AppendResponse, CommitReason, Conflict, Entry, EventLevel,
    FollowReason, Leader, Message, Payload, Persist, Progress, ProgressState, Raft, Role,
};
use bytes::Bytes;
use flotilla_types::{Index, Instant, KnownBug, NodeId, Position};
use serde::Serialize;
use std::sync::Arc;

/// Why the leader refuses all of the proposals.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, thiserror::Error)]
pub enum ProposeRefusal {
    #[error("this server does not lead")]
    NotLeader,
    #[error("leadership is being handed over to {to}")]
    HandingOver { to: NodeId },
    #[error("{uncommitted} bytes are not committed yet, and the limit is {limit}")]
    Busy {
        /// Payload bytes.
        uncommitted: u64,
        limit: u64,
    },
}

impl Raft {
    /// The new leader first appends an empty entry. Only an entry of its own term tells it what is
    /// committed (Raft paper, section 5.4.2).
    pub(super) fn become_leader(&mut self, now: Instant, votes: Vec<NodeId>, out: &mut Output) {
        assert!(
            matches!(self.role, Role::Candidate(_)),
            "only a candidate is elected"
        );
        let membership = Arc::clone(self.membership());
        out.events.push(Event::BecameLeader {
            term: self.term,
            votes,
            needed: membership.quorum().min_size() as u64,
        });
        let first = self.first_payload_of_term();
        let next = self.log.last().index.next();
        let others = membership
            .members()
            .into_iter()
            .filter(|node| *node != self.id);

        let uncommitted = self.log.range(self.commit, self.log.last().index);
        let uncommitted: u64 = uncommitted.map(|entry| entry.payload.len()).sum();
        self.role = Role::Leader(Leader {
            progress: others.map(|node| Progress::new(node, next, now)).collect(),
            first_of_term: next,
            reads: LeaderReads::default(),
            lease: Lease::default(),
            hand_over: None,
            uncommitted_bytes: uncommitted + first.len(),
            snapshot_paced_until: now,
            heartbeat_at: now + self.config.heartbeat_interval,
            withheld: Index::ZERO,
        });
        self.incoming = None;
        (self.flow.links, self.flow.previous_snapshot) = (Links::default(), None);
        self.append_own(first, out);
        if let Role::Leader(leader) = &mut self.role {
            leader.lease.begin_round(now);
        }
        self.replicate(now, out);
    }

    /// Appends all commands to the log, or none. They are committed later, or replaced by another
    /// leader's entries. Returns the position of the last one.
    #[doc(hidden)]
    pub fn propose_commands(
        &mut self,
        now: Instant,
        commands: &[Bytes],
        out: &mut Output,
    ) -> Result<Position, ProposeRefusal> {
        self.check_clock(now, out);
        let limit = self.config.uncommitted_bytes;
        let Role::Leader(leader) = &mut self.role else {
            return Err(ProposeRefusal::NotLeader);
        };
        if let Some(hand_over) = &leader.hand_over {
            return Err(ProposeRefusal::HandingOver { to: hand_over.to });
        }
        let bytes: u64 = commands.iter().map(|command| command.len() as u64).sum();
        let uncommitted = leader.uncommitted_bytes;
        if uncommitted > 0 && uncommitted.saturating_add(bytes) > limit {
            return Err(ProposeRefusal::Busy { uncommitted, limit });
        }
        leader.uncommitted_bytes += bytes;
        for command in commands {
            self.append_own(Payload::Command(command.clone()), out);
        }
        self.after_input(now, out);
        Ok(self.log.last())
    }

    pub(super) fn append_own(&mut self, payload: Payload, out: &mut Output) -> Position {
        let position = self.log.append(self.term, payload.clone());
        self.durability.log_issued(position.index);
        self.adopt_membership(position.index, &payload, out);
        out.records
            .push(Persist::Entry(Entry { position, payload }));
        position
    }

    /// Sends each follower the entries that it lacks, as far as its window allows.
    pub(super) fn replicate(&mut self, now: Instant, out: &mut Output) {
        let Role::Leader(leader) = &self.role else {
            return;
        };
        if out.more_inputs {
            return;
        }
        let mut paced_until = leader.snapshot_paced_until;
        self.for_each_follower(|raft, follower, link| {
            if follower.next <= raft.log.base().index {
                raft.switch_to_snapshot(follower, link, out);
            }
            match follower.state {
                ProgressState::Snapshot(_) => {
                    raft.send_snapshot_pieces(now, (follower, link), &mut paced_until, out)
                }
                ProgressState::Probe { .. } | ProgressState::Replicate { .. } => {
                    raft.send_entries(follower, link, out)
                }
            }
        });
        if let Role::Leader(leader) = &mut self.role {
            leader.snapshot_paced_until = paced_until;
        }
    }

    fn send_entries(&self, follower: &mut Progress, link: &mut Link, out: &mut Output) {
        let last = self.log.last().index;
        let in_memory = follower.next > self.log.disk_only();
        if let ProgressState::Replicate { inflight } = &follower.state
            && !(in_memory || self.flow.reads_ahead)
            && inflight.is_empty()
        {
            // How many entries a message has is known only once the host has read them. So the next
            // one waits for the answer.
            follower.probe_from(follower.next);
        }
        if follower.state == (ProgressState::Probe { waiting: false }) {
            follower.state = ProgressState::Probe { waiting: true };
            follower.read_round = (!in_memory).then(|| self.round());
            let probe = self.probe_request(follower.next, self.append_limits(link).message_bytes);
            return out
                .messages
                .push((follower.node, Message::AppendRequest(probe)));
        }
        if follower.next > last || !in_memory || self.is_reading(follower, link) {
            return;
        }
        let ProgressState::Replicate { inflight } = &mut follower.state else {
            return;
        };
        let limits = self.append_limits(link);
        while follower.next <= last {
            if inflight.len() as u64 >= limits.messages || inflight.bytes() >= limits.bytes {
                return link.window.note_unsent(inflight.bytes());
            }
            let append = self.append_from(
                follower.next,
                self.config.append_entries,
                limits.message_bytes,
            );
            let sent = append.previous.index.plus(append.entries.len() as u64);
            let bytes = append.entries.iter().map(|entry| entry.payload.len()).sum();
            follower.next = sent.next();
            inflight.sent(sent, bytes);
            link.note_append(sent, bytes);
            out.messages
                .push((follower.node, Message::AppendRequest(append)));
        }
    }

    /// The follower may reject it, so it has no entries that may be large.
    fn probe_request(&self, next: Index, bytes: u64) -> AppendRequest {
        let may_be_large = match self.log.get(next) {
            Some(entry) => entry.payload.len() > bytes && !self.has_fixed_windows(),
            None => self.flow.reads_ahead,
        };
        let count = if may_be_large {
            0
        } else {
            self.config.append_entries
        };
        self.append_from(next, count, bytes)
    }

    /// At most `count` entries from `next` on, and of those in memory at most `bytes`. A single entry always fits.
    pub(super) fn append_from(&self, next: Index, count: u64, bytes: u64) -> AppendRequest {
        let before = next.prev().unwrap_or(Index::ZERO);
        let term = self
            .log
            .term_at(before)
            .expect("what is sent lies above the log's base");
        let on_disk = self.log.disk_only().since(before);
        AppendRequest {
            term: self.term,
            previous: Position::new(term, before),
            entries: match on_disk {
                0 => self.log.slice(next, count, bytes),
                _ => Vec::new(),
            },
            to_read: on_disk.min(count),
            commit: self.commit,
            round: self.round(),
        }
    }

    pub(super) fn round(&self) -> u64 {
        match &self.role {
            Role::Leader(leader) => leader.lease.round,
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => 0,
        }
    }

    pub(super) fn heartbeat(&mut self, now: Instant, out: &mut Output) {
        let interval = self.config.heartbeat_interval;
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        leader.heartbeat_at = now + interval;
        leader.lease.begin_round(now);
        self.for_each_follower(|raft, follower, link| raft.time_heartbeat(now, follower, link));
        self.send_heartbeats(now, &[], out);
        self.drop_unused_snapshot();
        self.remind_successor(out);
        self.stop_sending_to_removed(now);
    }

    /// Steps down if no quorum answered for too long. The others may have elected another leader,
    /// and clients would wait here in vain (dissertation, section 6.2).
    pub(super) fn step_down_without_quorum(&mut self, now: Instant, out: &mut Output) -> bool {
        let (id, waited) = (self.id, self.config.election_timeout_max);
        let Role::Leader(leader) = &self.role else {
            return false;
        };
        let (voters, on_hold) = (self.membership().all_voters(), self.votes_on_hold());
        let recent = |progress: &&Progress| now.since(progress.heard_at) <= waited;
        let followers = leader
            .progress
            .iter()
            .filter(recent)
            .map(|progress| progress.node);
        let mut heard: Vec<NodeId> = followers.chain([id]).collect();
        heard.retain(|node| voters.contains(node) && !on_hold.contains(node));
        let quorum = self.membership().quorum();
        if !self.config.check_quorum || quorum.is_quorum(|node| heard.contains(&node)) {
            return false;
        }
        heard.sort();
        self.become_follower(
            now,
            self.term,
            FollowReason::QuorumLost { heard, waited },
            out,
        );
        true
    }

    /// A heartbeat is an append without entries. It names the last entry that was sent, so the
    /// follower's answer shows whether an earlier message was lost.
    pub(super) fn send_heartbeats(&mut self, now: Instant, except: &[NodeId], out: &mut Output) {
        let Role::Leader(leader) = &self.role else {
            return;
        };
        let paced_until = leader.snapshot_paced_until;
        self.for_each_follower(|raft, follower, link| match follower.state {
            _ if except.contains(&follower.node) => {}
            ProgressState::Snapshot(_) => {
                raft.send_snapshot_heartbeat(now, follower, paced_until, out)
            }
            ProgressState::Probe { .. } | ProgressState::Replicate { .. } => {
                raft.send_heartbeat(follower, Some(link), out)
            }
        });
    }

    fn send_heartbeat(&self, follower: &Progress, link: Option<&Link>, out: &mut Output) {
        let next = match link.is_some_and(|link| self.is_reading(follower, link)) {
            true => follower.matched.next(),
            false => follower.next,
        };
        if next > self.log.base().index {
            let heartbeat = self.append_from(next, 0, 0);
            out.messages
                .push((follower.node, Message::AppendRequest(heartbeat)));
        }
    }

    /// The followers whose links are full, if the others are a majority. Rounds for reads can follow each other faster
    /// than such a link carries them.
    pub(super) fn followers_to_spare(&self) -> Vec<NodeId> {
        let Role::Leader(leader) = &self.role else {
            return Vec::new();
        };
        let followers = leader.progress.iter().map(|follower| follower.node);
        let mut late = Vec::from_iter(followers.filter(|node| self.is_late(*node)));
        if !late.is_empty() {
            let (on_hold, quorum) = (self.votes_on_hold(), self.membership().quorum());
            if !quorum.is_quorum(|node| !late.contains(&node) && !on_hold.contains(&node)) {
                late.clear();
            }
        }
        late
    }

    /// Tells followers the commit index before the next heartbeat, except those that `is_told` names. Does nothing
    /// unless this server leads.
    #[doc(hidden)]
    pub fn send_commit(&self, is_told: &dyn Fn(NodeId) -> bool, out: &mut Output) {
        let Role::Leader(leader) = &self.role else {
            return;
        };
        for follower in &leader.progress {
            let keeps_up = matches!(follower.state, ProgressState::Replicate { .. })
                && !self.is_late(follower.node);
            if keeps_up && !is_told(follower.node) {
                self.send_heartbeat(follower, self.flow.links.get(follower.node), out);
            }
        }
    }

    pub(super) fn on_append_response(
        &mut self,
        now: Instant,
        from: NodeId,
        response: &AppendResponse,
        out: &mut Output,
    ) {
        let (last, round) = (self.log.last().index, self.round());
        self.record_clock(now, from, response);
        let Some(follower) = self.record_contact(now, from, response.round) else {
            return;
        };
        let before = follower.matched;
        match &response.outcome {
            AppendOutcome::Accepted { matched } if *matched > last => return,
            AppendOutcome::Accepted { matched } => {
                let awaits_read = follower.awaits_read(response.round);
                if follower.acknowledge(*matched, round) {
                    self.advance_commit(now, out);
                } else if awaits_read {
                    // If each repeated answer started a read, each would be repeated for all later entries.
                    follower.state = ProgressState::Probe { waiting: true };
                }
            }
            AppendOutcome::Storing => {}
            AppendOutcome::Rejected(conflict) => {
                if !self.detect_lost_entries(now, (from, response.round), conflict, out) {
                    self.on_append_rejected(from, conflict, out);
                }
            }
        }
        self.measure_link(now, (from, response.round), before, out);
        self.confirm_reads(now, out);
    }

    fn progress_mut(&mut self, node: NodeId) -> Option<&mut Progress> {
        match &mut self.role {
            Role::Leader(leader) => leader
                .progress
                .iter_mut()
                .find(|progress| progress.node == node),
            // The answer belongs to an earlier term in which this server led.
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
        }
    }

    /// The follower answered this round, so it still follows this leader.
    pub(super) fn record_contact(
        &mut self,
        now: Instant,
        node: NodeId,
        round: u64,
    ) -> Option<&mut Progress> {
        let follower = self.progress_mut(node)?;
        follower.round = follower.round.max(round);
        follower.heard_at = now;
        Some(follower)
    }

    /// Two readings of the follower's clock, far enough apart, show its speed.
    fn record_clock(&mut self, now: Instant, from: NodeId, response: &AppendResponse) {
        let (window, timeout) = (self.config.clock_window, self.config.election_timeout_max);
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        let sent = leader.lease.began(response.round);
        let follower = leader
            .progress
            .iter_mut()
            .find(|progress| progress.node == from);
        if let (Some(follower), Some(sent)) = (follower, sent) {
            // After a long silence the follower may have restarted, and its clock with it.
            if now.since(follower.heard_at) > timeout {
                follower.clock.forget();
            }
            let (received, theirs) = (now, response.clock);
            let reading = Reading {
                sent,
                received,
                theirs,
            };
            follower.clock.add(reading, window);
        }
    }

    /// Goes back, by whole terms at once, to the last index where the logs can match.
    fn on_append_rejected(&mut self, from: NodeId, conflict: &Conflict, out: &mut Output) {
        let refused = conflict.previous;
        let agreeing = self.last_possible_match(conflict);
        let last = self.log.last().index;
        let Some(follower) = self.progress_mut(from) else {
            return;
        };
        let answers_probe = follower.next.prev() == Some(refused.index);
        let current = match &follower.state {
            ProgressState::Probe { .. } => answers_probe,
            ProgressState::Replicate { .. } => refused.index > follower.matched,
            ProgressState::Snapshot(_) => false,
        };
        // The answer is older than the latest acknowledgement.
        if !current || agreeing < follower.matched {
            return;
        }
        follower.probe_from(agreeing.min(last).next());
        let next = follower.next;
        let conflicting = conflict.conflicting;
        out.events.push(Event::FollowerProbed {
            follower: from,
            refused,
            next,
            conflicting,
        });
    }

    /// The last index at which this log can match that of a follower that reported `conflict`.
    fn last_possible_match(&self, conflict: &Conflict) -> Index {
        let before = |index: Index| index.prev().unwrap_or(Index::ZERO);
        match conflict.conflicting {
            Some(held) => {
                let own = self
                    .log
                    .last_with_term_up_to(held.term, before(conflict.previous.index));
                match self.log.term_at(own) {
                    Some(term) if term == held.term => own,
                    _ => own.min(before(held.index)),
                }
            }
            None => conflict.last,
        }
    }

    /// Commits what a majority has stored durably, if it is of the leader's own term. An older
    /// entry could still be replaced (Raft paper, section 5.4.2 and figure 8).
    pub(super) fn advance_commit(&mut self, now: Instant, out: &mut Output) {
        if self.commit == self.log.last().index {
            return;
        }
        if let Some(decision) = self.commit_decision() {
            return self.commit_by_rule(now, decision, out);
        }
        let (id, own_stored) = (self.id, self.durability.durable_last());
        let own_counted = if self.has_mutant(KnownBug::LeaderCountsUnsynced) {
            self.log.last().index
        } else {
            own_stored
        };
        let counted = self.has_mutant(KnownBug::LearnerCounted);
        let takes_older = self.has_mutant(KnownBug::CommitsOlderTerms);
        let (membership, on_hold) = (Arc::clone(self.membership()), self.votes_on_hold());
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        let stored = |node: NodeId, own: Index| {
            let follower = leader
                .progress
                .iter()
                .find(|progress| progress.node == node);
            let follower = follower.filter(|_| !on_hold.contains(&node));
            let known = follower.map_or(Index::ZERO, |progress| progress.matched);
            if node == id { own } else { known }
        };
        let matched = |node: NodeId| stored(node, own_counted);
        let held = if counted {
            membership.committed_with_learners(matched)
        } else {
            membership.quorum().committed(matched)
        };
        if held <= self.commit {
            return;
        }
        let held_term = self
            .log
            .term_at(held)
            .expect("matched entries lie above the base");
        let (is_older, is_new) = (held_term != self.term, held > leader.withheld);
        if is_older {
            leader.withheld = leader.withheld.max(held);
        }
        if is_older && !takes_older {
            let (entry, term) = (Position::new(held_term, held), self.term);
            let withheld = is_new.then_some(Event::CommitWithheld { entry, term });
            out.events.extend(withheld);
            return;
        }
        if is_older {
            let entry = Position::new(held_term, held);
            let effect = BugEffect::CommittedOlderTerm { entry };
            out.report_bug(KnownBug::CommitsOlderTerms, effect);
        }
        let is_stored = |node: NodeId| stored(node, own_stored);
        if (counted || own_counted > own_stored) && membership.quorum().committed(is_stored) < held
        {
            let mutant = match counted {
                true => KnownBug::LearnerCounted,
                false => KnownBug::LeaderCountsUnsynced,
            };
            out.report_bug(mutant, BugEffect::CommittedUnstored { index: held });
        }
        self.commit_as_leader(now, held, out);
    }

    /// How far a server has stored this leader's log for certain.
    pub(super) fn stored_by(&self, node: NodeId) -> Index {
        match &self.role {
            _ if node == self.id => self.durability.durable_last(),
            Role::Leader(leader) => {
                let follower = leader.progress.iter().find(|one| one.node == node);
                follower.map_or(Index::ZERO, |progress| progress.matched)
            }
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => Index::ZERO,
        }
    }

    pub(super) fn commit_as_leader(&mut self, now: Instant, held: Index, out: &mut Output) {
        let membership = self.membership();
        let matched = match out.level {
            EventLevel::All => {
                let (voters, on_hold) = (membership.all_voters().into_iter(), self.votes_on_hold());
                let voters = voters.filter(|node| !on_hold.contains(node));
                voters.map(|node| (node, self.stored_by(node))).collect()
            }
            EventLevel::Rare => Vec::new(),
        };
        let why = CommitReason::Quorum {
            matched,
            needed: majority(membership.voters.len()) as u64,
            needed_of_old: (membership.is_joint())
                .then(|| majority(membership.outgoing.len()) as u64),
        };
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        leader.uncommitted_bytes = if held == self.log.last().index {
            0
        } else {
            let committed = self.log.range(self.commit, held);
            let bytes = committed.map(|entry| entry.payload.len()).sum();
            leader.uncommitted_bytes.saturating_sub(bytes)
        };
        self.raise_commit(held, || why, out);
        self.begin_read_round(now, out);
    }
}
