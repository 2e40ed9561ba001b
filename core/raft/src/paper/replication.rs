//! How a leader copies its log to the followers (Raft paper, section 5.3).
//!
//! Each append names the entry before its own, and a follower that lacks this entry rejects it. A
//! new leader doesn't know where the logs match, so each follower's [`Progress`] has one of three
//! states:
//!
//! - **Probe.** The leader sends one append at a time. A rejection names the conflicting term and
//!   its first index, so `on_append_rejected` goes back by a whole term, and not by one entry.
//! - **Replicate.** The logs match. `send_entries` doesn't wait for answers, as far as
//!   `extensions/flow_control.rs` allows.
//! - **Snapshot.** The leader has dropped what the follower needs: see `snapshot_sending.rs`.
//!
//! A heartbeat is an append without entries, so its answer also shows whether an earlier append was
//! lost. Start with `replicate` for what leaves, and with `on_append_response` for what comes back.

use crate::extensions::flow_control::Link;
use crate::{
    AppendOutcome, AppendRequest, AppendResponse, Conflict, Event, Message, Output, Progress,
    ProgressState, Raft, Role,
};
use flotilla_types::{Index, Instant, NodeId};

impl Raft {
    /// Sends each follower the entries that it lacks, as far as its window allows.
    pub(crate) fn replicate(&mut self, now: Instant, out: &mut Output) {
        let Role::Leader(leader) = &self.role else {
            return;
        };
        // In a batch of inputs, `complete` sends all entries together.
        if out.more_inputs {
            return;
        }

        // All followers share one limit on the bandwidth for snapshots.
        let mut paced_until = leader.snapshot_paced_until;
        self.for_each_follower(|raft, follower, link| {
            if follower.next <= raft.log.base().index {
                raft.switch_to_snapshot(follower, link, out);
            }
            match follower.state {
                ProgressState::Snapshot(_) => {
                    raft.send_snapshot_pieces(now, follower, link, &mut paced_until, out)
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

    /// Sends one follower a probe, or as many appends as may be in flight.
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

        // While it is unknown where the logs match, one append is in flight at a time.
        if follower.state == (ProgressState::Probe { waiting: false }) {
            follower.state = ProgressState::Probe { waiting: true };
            follower.read_round = (!in_memory).then(|| self.round());
            let probe = self.probe_request(follower.next, self.append_limits(link).message_bytes);
            return out
                .messages
                .push((follower.node, Message::AppendRequest(probe)));
        }

        // Entries from memory must not overtake those that the host still reads from its disk.
        if follower.next > last || !in_memory || self.is_reading(follower, link) {
            return;
        }
        let ProgressState::Replicate { inflight } = &mut follower.state else {
            return;
        };

        // The logs match, so `next` advances without waiting for answers.
        let limits = self.append_limits(link);
        while follower.next <= last {
            if inflight.len() as u64 >= limits.messages || inflight.bytes() >= limits.bytes {
                return link.window.note_unsent(inflight.bytes());
            }

            let max_entries = self.config.append_entries;
            let append = self.append_from(follower.next, max_entries, limits.message_bytes);
            let last_sent = append.previous.index.plus(append.entries.len() as u64);
            let bytes = append.entries.iter().map(|entry| entry.payload.len()).sum();
            follower.next = last_sent.next();
            inflight.sent(last_sent, bytes);
            link.note_append(last_sent, bytes);
            out.messages
                .push((follower.node, Message::AppendRequest(append)));
        }
    }

    /// Builds an append that tests whether the logs match before `next`. The follower may reject
    /// it, so it has no entries that may be large.
    fn probe_request(&self, next: Index, bytes: u64) -> AppendRequest {
        let may_be_large = match self.log.get(next) {
            Some(entry) => entry.payload.len() > bytes,
            None => self.flow.reads_ahead,
        };
        let count = if may_be_large {
            0
        } else {
            self.config.append_entries
        };
        self.append_from(next, count, bytes)
    }

    /// Builds an append with at most `count` entries from `next` on. If they are in memory, they
    /// have at most `bytes`, but a single entry always fits. Otherwise the host must read them.
    pub(crate) fn append_from(&self, next: Index, count: u64, bytes: u64) -> AppendRequest {
        let before = next.prev().unwrap_or(Index::ZERO);
        let previous = self.log.id_at(before);
        let previous = previous.expect("what is sent lies above the log's base");

        let on_disk = self.log.disk_only().since(before);
        AppendRequest {
            term: self.term,
            previous: previous.position,
            nonce: previous.nonce,
            entries: match on_disk {
                0 => self.log.slice(next, count, bytes),
                _ => Vec::new(),
            },
            to_read: on_disk.min(count),
            commit: self.commit,
            round: self.round(),
        }
    }

    /// Sends a heartbeat to each follower that `except` doesn't name. A heartbeat is an append
    /// without entries. It names the last entry that was sent, so the follower's answer shows
    /// whether an earlier message was lost.
    pub(crate) fn send_heartbeats(&mut self, now: Instant, except: &[NodeId], out: &mut Output) {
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
        // A heartbeat would overtake entries that the host still reads, so it must not name them.
        let next = if link.is_some_and(|link| self.is_reading(follower, link)) {
            follower.matched.next()
        } else {
            follower.next
        };
        if next > self.log.base().index {
            let heartbeat = self.append_from(next, 0, 0);
            out.messages
                .push((follower.node, Message::AppendRequest(heartbeat)));
        }
    }

    /// Returns the followers whose links are congested, provided that the others are a majority.
    /// Rounds for reads can follow each other faster than such a link carries them.
    pub(crate) fn followers_to_skip_for_reads(&self) -> Vec<NodeId> {
        let Role::Leader(leader) = &self.role else {
            return Vec::new();
        };
        let followers = leader.progress.iter().map(|follower| follower.node);
        let mut late = Vec::from_iter(followers.filter(|node| self.is_late(*node)));
        if !late.is_empty() {
            let on_hold = self.votes_on_hold();
            let quorum = self.membership().quorum();
            if !quorum.is_quorum(|node| !late.contains(&node) && !on_hold.contains(&node)) {
                late.clear();
            }
        }
        late
    }

    /// Tells followers the commit index before the next heartbeat, except those that `is_told`
    /// names. Does nothing unless this server leads.
    pub fn announce_commit(&self, is_told: &dyn Fn(NodeId) -> bool, out: &mut Output) {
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

    /// Updates the follower's progress, and commits what a majority now has (figure 2, "Leaders").
    pub(crate) fn on_append_response(
        &mut self,
        now: Instant,
        from: NodeId,
        response: &AppendResponse,
        out: &mut Output,
    ) {
        // Not in the paper: the follower has entries of another history.
        if let AppendOutcome::Accepted { matched } = response.outcome
            && self.detect_foreign_acknowledgement(from, (matched, response.nonce), out)
        {
            return;
        }

        let round = self.round();
        self.record_clock(now, from, response);
        let Some(follower) = self.record_contact(now, from, response.round) else {
            return;
        };

        let matched_before = follower.matched;
        match &response.outcome {
            AppendOutcome::Accepted { matched } => {
                let awaits_read = follower.awaits_read(response.round);
                let has_advanced = follower.acknowledge(*matched, round);
                if has_advanced {
                    self.end_needless_snapshot(from, out);
                    self.advance_commit(now, out);
                } else if awaits_read {
                    // This is a repeated answer, and entries from the disk are on their way.
                    // Sending them again would double all later appends as well.
                    follower.state = ProgressState::Probe { waiting: true };
                }
            }
            AppendOutcome::Storing => {}
            AppendOutcome::Rejected(conflict) => {
                let has_lost_entries =
                    self.detect_lost_entries(now, from, response.round, conflict, out);
                if !has_lost_entries {
                    self.on_append_rejected(from, conflict, out);
                }
            }
        }

        // Even a rejection shows that the follower still follows this leader.
        self.measure_link(now, from, response.round, matched_before, out);
        self.confirm_reads(now, out);
    }

    /// Returns what this leader knows about a follower, or `None` if it doesn't lead.
    pub(crate) fn progress(&self, node: NodeId) -> Option<&Progress> {
        self.followers()
            .iter()
            .find(|follower| follower.node == node)
    }

    /// Returns the progress of all followers. It is empty unless this server leads.
    pub(crate) fn followers(&self) -> &[Progress] {
        match &self.role {
            Role::Leader(leader) => &leader.progress,
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => &[],
        }
    }

    /// Calls `work` for each follower, if this server leads. The followers and their links are
    /// taken out of the server meanwhile, so `work` can't look up others.
    pub(crate) fn for_each_follower(
        &mut self,
        mut work: impl FnMut(&Raft, &mut Progress, &mut Link),
    ) {
        let Role::Leader(leader) = &mut self.role else {
            return;
        };

        let mut progress = std::mem::take(&mut leader.progress);
        let mut links = std::mem::take(&mut self.flow.links);
        for follower in &mut progress {
            work(self, follower, links.of(follower.node, self));
        }

        self.flow.links = links;
        if let Role::Leader(leader) = &mut self.role {
            leader.progress = progress;
        }
    }

    pub(crate) fn progress_mut(&mut self, node: NodeId) -> Option<&mut Progress> {
        match &mut self.role {
            Role::Leader(leader) => leader
                .progress
                .iter_mut()
                .find(|progress| progress.node == node),
            // The answer belongs to an earlier term in which this server led.
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
        }
    }

    /// Records that a follower has answered `round`, and so still follows this leader. Returns its
    /// progress.
    pub(crate) fn record_contact(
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

    /// Goes back, by whole terms at once, to the last index where the logs can match.
    fn on_append_rejected(&mut self, from: NodeId, conflict: &Conflict, out: &mut Output) {
        let refused = conflict.previous;
        let possible_match = self.last_possible_match(conflict);
        let last = self.log.last().index;
        let Some(follower) = self.progress_mut(from) else {
            return;
        };

        // A late or repeated rejection must not undo what the leader has learned since.
        let answers_probe = follower.next.prev() == Some(refused.index);
        let is_current = match &follower.state {
            ProgressState::Probe { .. } => answers_probe,
            ProgressState::Replicate { .. } => refused.index > follower.matched,
            ProgressState::Snapshot(_) => false,
        };
        if !is_current || possible_match < follower.matched {
            return;
        }

        follower.probe_from(possible_match.min(last).next());
        // A follower that could not compare the entry sends the leader forward. The next heartbeat
        // serves as that probe, so that two logs which never match cause no flood of messages.
        if possible_match >= refused.index {
            follower.state = ProgressState::Probe { waiting: true };
        }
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
            Some(theirs) => {
                // If this log has entries of the follower's term too, the last of them may match.
                // Otherwise none of the follower's entries of that term does.
                let candidate = self
                    .log
                    .last_with_term_up_to(theirs.term, before(conflict.previous.index));
                match self.log.term_at(candidate) {
                    Some(term) if term == theirs.term => candidate,
                    _ => candidate.min(before(theirs.index)),
                }
            }
            None => conflict.last,
        }
    }
}
