//! How a leader begins its term and takes commands (Raft paper, sections 5.2 and 5.3).
//!
//! A leader only ever appends to its log. `become_leader` begins with an empty entry, and
//! `propose` adds those of clients. `replication.rs` copies them to the followers, and
//! `commit.rs` says when they are safe.
//!
//! `heartbeat` keeps the followers from starting an election. Each heartbeat begins a
//! numbered **round**, and each answer names its round. So the leader knows that a follower still
//! followed it after a certain moment, which reads and leases rest on.

use crate::dissertation::lease::Lease;
use crate::extensions::flow_control::Links;
use crate::paper::reads::LeaderReads;
use crate::rules::Leading;
use crate::{Entry, Event, Leader, Output, Payload, Persist, Progress, Raft, Role};
use bytes::Bytes;
use flotilla_types::{Index, Instant, NodeId, Position};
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
        /// The payload bytes of all uncommitted entries.
        uncommitted: u64,
        limit: u64,
    },
}

impl Raft {
    /// Makes the winner of an election the leader, and tells the other servers (figure 2,
    /// "Leaders").
    pub(crate) fn become_leader(&mut self, now: Instant, votes: Vec<NodeId>, out: &mut Output) {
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

        // The leader guesses that each follower has its whole log. Rejections will correct that.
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

        // Transfers and measurements of earlier terms are of no use now.
        self.incoming = None;
        self.flow.links = Links::default();
        self.flow.previous_snapshot = None;

        // Only an entry of its own term tells a leader what is committed (section 5.4.2), so it
        // appends an empty one at once. Sending that entry is also its first heartbeat.
        self.append_own(first, out);
        if let Role::Leader(leader) = &mut self.role {
            leader.lease.begin_round(now);
        }
        self.replicate(now, out);
    }

    /// Appends all commands to the log, or none. They are committed later, or replaced by another
    /// leader's entries. Returns the position of the last one.
    pub fn propose(
        &mut self,
        now: Instant,
        commands: &[Bytes],
        out: &mut Output,
    ) -> Result<Position, ProposeRefusal> {
        self.observe_clock(now, out);
        let limit = self.config.uncommitted_bytes;
        let Role::Leader(leader) = &mut self.role else {
            return Err(ProposeRefusal::NotLeader);
        };
        if let Some(hand_over) = &leader.hand_over {
            return Err(ProposeRefusal::HandingOver { to: hand_over.to });
        }

        // The limit bounds the log while followers lag. A single batch always fits.
        let bytes: u64 = commands.iter().map(|command| command.len() as u64).sum();
        let uncommitted = leader.uncommitted_bytes;
        if uncommitted > 0 && uncommitted.saturating_add(bytes) > limit {
            return Err(ProposeRefusal::Busy { uncommitted, limit });
        }

        leader.uncommitted_bytes += bytes;
        for command in commands {
            self.append_own(Payload::Command(command.clone()), out);
        }

        // The entries leave for the followers while this server's own disk stores them.
        self.after_input(now, out);
        Ok(self.log.last())
    }

    /// Appends an entry of this leader's term to the log, and asks the host to store it.
    pub(crate) fn append_own(&mut self, payload: Payload, out: &mut Output) -> Position {
        let position = Position::new(self.term, self.log.last().index.next());
        let entry = Entry {
            position,
            payload,
            nonce: self.nonce_for_next_entry(out),
        };
        self.log.push(entry.clone());
        self.durability.log_issued(position.index);
        self.adopt_membership(position.index, &entry.payload, out);
        out.records.push(Persist::Entry(entry));
        position
    }

    /// What the rules for a leader need. `None` unless this server leads.
    pub(crate) fn leading(&self) -> Option<Leading<'_>> {
        let Role::Leader(leader) = &self.role else {
            return None;
        };
        Some(Leading {
            term: self.term,
            log: &self.log,
            commit: self.commit,
            first_of_term: leader.first_of_term,
            voters: self.membership().quorum(),
        })
    }

    /// The number of the newest round of heartbeats, or 0 unless this server leads.
    pub(crate) fn round(&self) -> u64 {
        match &self.role {
            Role::Leader(leader) => leader.lease.round,
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => 0,
        }
    }

    /// Begins a new round, and sends its heartbeat to every follower.
    pub(crate) fn heartbeat(&mut self, now: Instant, out: &mut Output) {
        let interval = self.config.heartbeat_interval;
        let Role::Leader(leader) = &mut self.role else {
            return;
        };

        leader.heartbeat_at = now + interval;
        leader.lease.begin_round(now);
        self.for_each_follower(|raft, follower, link| raft.time_heartbeat(now, follower, link));
        self.send_heartbeats(now, &[], out);

        // The leader's other periodic work uses the same timer.
        self.drop_unused_snapshot();
        self.remind_successor(out);
        self.stop_sending_to_removed(now);
    }
}
