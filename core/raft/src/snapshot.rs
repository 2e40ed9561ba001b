//! How a leader sends its snapshot to a follower that needs dropped entries, and how servers drop
//! entries that a snapshot covers (Raft paper, section 7).
//!
//! A snapshot travels in pieces. The follower answers how many bytes it has without a gap, and the
//! leader continues from there. So a lost piece costs only that piece.

use crate::durability::After;
use crate::internal::{BugEffect, Event, Output};
use crate::membership_change::Memberships;
use crate::{
    CommitReason, Entry, Fit, InstalledLog, Leader, Membership, Message, Persist, Progress,
    ProgressState, Raft, ReceivedSnapshot, Role, SnapshotOutcome, SnapshotRequest,
    SnapshotResponse, SnapshotTransfer,
};
use flotilla_types::{Duration, Index, Instant, KnownBug, NodeId, Position, Rope};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A complete snapshot. Raft does not look inside.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Snapshot {
    /// The last entry that it covers.
    pub covers: Position,
    /// The members at that entry.
    pub membership: Arc<Membership>,
    /// It may lack the bytes, if the host has them in a file.
    pub data: Rope,
}

impl Snapshot {
    #[must_use]
    pub fn new(covers: Position, membership: Arc<Membership>, data: impl Into<Rope>) -> Snapshot {
        Snapshot {
            covers,
            membership,
            data: data.into(),
        }
    }
}

/// A snapshot that arrives in pieces.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct IncomingSnapshot {
    pub covers: Position,
    pub total: u64,
    /// The CRC-32C of the whole.
    pub checksum: u32,
    /// What has arrived without a gap.
    pub data: Rope,
}

impl IncomingSnapshot {
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.data.len() == self.total
    }
}

/// The leader's side.
impl Raft {
    /// The leader has dropped the entries that the follower needs.
    pub(super) fn switch_to_snapshot(&self, follower: &mut Progress, out: &mut Output) {
        if matches!(follower.state, ProgressState::Snapshot(_)) {
            return;
        }
        let snapshot = self
            .snapshot
            .as_ref()
            .expect("a log with a base has a snapshot");
        out.events.push(Event::SnapshotSendStarted {
            follower: follower.node,
            needs: follower.next,
            first: self.log.first(),
            covers: snapshot.covers,
            bytes: snapshot.data.len(),
        });
        let total = snapshot.data.len();
        follower.state = ProgressState::Snapshot(SnapshotTransfer::new(snapshot.covers, total));
    }

    /// Whether a follower that answers would need a snapshot again if this server dropped all old entries
    /// that a new one covers. A leader that took snapshots faster than it can send them would never
    /// finish.
    #[must_use]
    pub fn is_follower_in_need(&self, covered: Index) -> bool {
        let Role::Leader(leader) = &self.role else {
            return false;
        };
        let answering = leader.progress.iter().filter(|one| !self.is_silent(one));
        let slowest = answering.map(|one| one.matched).min();
        slowest.is_some_and(|matched| {
            matched < self.log.base().index || matched < self.first_trailing(covered)
        })
    }

    /// Whether the follower may be down. It gets no pieces then, which would take the bandwidth from
    /// others.
    fn is_silent(&self, follower: &Progress) -> bool {
        self.latest.since(follower.heard_at) >= self.config.election_timeout_min
    }

    /// Sends pieces as far as the follower's window and the leader's bandwidth allow.
    pub(super) fn send_snapshot_pieces(
        &self,
        now: Instant,
        follower: &mut Progress,
        paced_until: &mut Instant,
        out: &mut Output,
    ) {
        let is_silent = self.is_silent(follower);
        let ProgressState::Snapshot(transfer) = &mut follower.state else {
            return;
        };
        let snapshot = self.sendable_snapshot();
        if transfer.covers != snapshot.covers {
            // The leader has taken a newer snapshot meanwhile.
            *transfer = SnapshotTransfer::new(snapshot.covers, snapshot.data.len());
        }
        while !is_silent && self.may_send_piece(transfer) && *paced_until <= now {
            let piece = self.snapshot_piece(transfer, self.config.snapshot_chunk_bytes);
            let left = transfer.total - transfer.sent;
            let bytes = left.min(self.config.snapshot_chunk_bytes);
            transfer.sent += bytes;
            transfer.moved_at = Some(now);
            let micros = bytes * 1_000_000 / self.config.snapshot_bytes_per_second;
            *paced_until = now + Duration::micros(micros);
            out.messages.push((follower.node, piece));
        }
    }

    fn sendable_snapshot(&self) -> &Snapshot {
        let held = self.snapshot.as_ref();
        held.expect("a log with a base has a snapshot")
    }

    /// Whether the window has room, or the last piece must be repeated to ask the follower how much
    /// it has.
    fn may_send_piece(&self, transfer: &SnapshotTransfer) -> bool {
        let window = self.config.snapshot_inflight * self.config.snapshot_chunk_bytes;
        let more = transfer.sent < transfer.total && transfer.in_flight() < window;
        more || transfer.moved_at.is_none()
    }

    pub(super) fn snapshot_piece_due(&self, leader: &Leader) -> Option<Instant> {
        let waits = leader
            .progress
            .iter()
            .any(|progress| match &progress.state {
                ProgressState::Snapshot(transfer) => {
                    !self.is_silent(progress) && self.may_send_piece(transfer)
                }
                ProgressState::Probe { .. } | ProgressState::Replicate { .. } => false,
            });
        waits.then_some(leader.snapshot_paced_until)
    }

    /// With each heartbeat: if no piece moved since the last one, continues from what the follower
    /// has. If it gets no piece yet, an empty one keeps it from starting an election, and asks whether
    /// it is there.
    pub(super) fn resend_snapshot_piece(
        &self,
        now: Instant,
        follower: &mut Progress,
        paced_until: Instant,
        out: &mut Output,
    ) {
        let timeout = self.config.heartbeat_interval;
        let is_silent = self.is_silent(follower);
        let ProgressState::Snapshot(transfer) = &mut follower.state else {
            return;
        };
        if transfer
            .moved_at
            .is_some_and(|moved| now.since(moved) >= timeout)
        {
            transfer.rewind();
        }
        if transfer.moved_at.is_none() && (now < paced_until || is_silent) {
            let empty = self.snapshot_piece(transfer, 0);
            out.messages.push((follower.node, empty));
        }
    }

    /// The next `bytes` of a snapshot, or fewer at its end.
    fn snapshot_piece(&self, transfer: &SnapshotTransfer, bytes: u64) -> Message {
        let snapshot = self.sendable_snapshot();
        // For an empty piece, `transfer` may still be that of an older and larger snapshot.
        let left = snapshot.data.len().saturating_sub(transfer.sent);
        let in_file = !snapshot.data.has_bytes();
        Message::SnapshotRequest(SnapshotRequest {
            term: self.term,
            round: self.round(),
            covers: snapshot.covers,
            offset: transfer.sent,
            total: snapshot.data.len(),
            checksum: snapshot.data.checksum(),
            data: snapshot.data.slice(transfer.sent, bytes),
            to_read: if in_file { bytes.min(left) } else { 0 },
        })
    }

    pub(super) fn on_snapshot_response(
        &mut self,
        now: Instant,
        from: NodeId,
        response: &SnapshotResponse,
        out: &mut Output,
    ) {
        let (last, round) = (self.log.last().index, self.round());
        let Some(follower) = self.record_contact(now, from, response.round) else {
            return;
        };
        if let ProgressState::Snapshot(transfer) = &mut follower.state {
            match response.outcome {
                SnapshotOutcome::Received { bytes } if response.covers == transfer.covers => {
                    transfer.received(bytes, now);
                }
                SnapshotOutcome::Installed { matched } if matched <= last => {
                    follower.acknowledge(matched, round);
                    follower.probe_from(follower.matched.next());
                    let next = follower.next;
                    out.events.push(Event::SnapshotSendFinished {
                        follower: from,
                        next,
                    });
                }
                // The answer is about an earlier snapshot.
                SnapshotOutcome::Received { .. } | SnapshotOutcome::Installed { .. } => {}
            }
        }
        self.advance_commit(now, out);
        self.confirm_reads(now, out);
    }
}

/// The follower's side.
impl Raft {
    pub(super) fn on_snapshot(
        &mut self,
        now: Instant,
        leader: NodeId,
        request: SnapshotRequest,
        out: &mut Output,
    ) {
        if !self.follow(now, leader, out) {
            return;
        }
        let (covers, round) = (request.covers, request.round);
        let outcome = if covers.index <= self.commit {
            // The leader's log has everything that is committed here (Leader Completeness).
            out.events.push(Event::SnapshotIgnored {
                covers,
                commit: self.commit,
            });
            SnapshotOutcome::Installed {
                matched: self.commit,
            }
        } else {
            SnapshotOutcome::Received {
                bytes: self.add_piece(leader, request, out),
            }
        };
        let response = SnapshotResponse {
            term: self.term,
            round,
            covers,
            outcome,
        };
        self.send_after(After::Log, leader, Message::SnapshotResponse(response), out);
    }

    /// Adds the piece if it continues what is there. Returns how many bytes are there.
    fn add_piece(&mut self, leader: NodeId, request: SnapshotRequest, out: &mut Output) -> u64 {
        let same = self.incoming.as_ref().is_some_and(|incoming| {
            incoming.covers == request.covers
                && incoming.total == request.total
                && incoming.checksum == request.checksum
        });
        if !same {
            let unfinished = self.incoming.take();
            out.events.push(Event::SnapshotReceiveStarted {
                leader,
                covers: request.covers,
                bytes: request.total,
                replaces: unfinished.map(|unfinished| unfinished.covers),
            });
        }
        let incoming = self.incoming.get_or_insert_with(|| IncomingSnapshot {
            covers: request.covers,
            total: request.total,
            checksum: request.checksum,
            data: Rope::default(),
        });
        let received = incoming.data.len();
        let fits =
            request.offset == received && received + request.data.len() as u64 <= incoming.total;
        let was_complete = same && incoming.is_complete();
        if fits {
            incoming.data.push(request.data);
        }
        let received = incoming.data.len();
        if incoming.is_complete() && !was_complete {
            return self.complete_snapshot(out);
        }
        received
    }

    /// Passes a complete snapshot on to the host. If its checksum is wrong, starts from 0.
    fn complete_snapshot(&mut self, out: &mut Output) -> u64 {
        let Some(incoming) = &self.incoming else {
            return 0;
        };
        let (covers, data) = (incoming.covers, incoming.data.clone());
        if data.checksum() != incoming.checksum {
            self.incoming = None;
            out.events.push(Event::SnapshotDamaged { covers });
            return 0;
        }
        let received = data.len();
        out.received = Some(ReceivedSnapshot { covers, data });
        received
    }

    /// Returns the bytes of an incoming snapshot that arrived since the last call, for a host that
    /// stores them at once.
    pub fn take_incoming_bytes(&mut self) -> Rope {
        let incoming = self.incoming.as_mut();
        incoming.map_or_else(Rope::default, |incoming| incoming.data.forget())
    }

    /// The host has stored the received snapshot that covers `snapshot.covers`. It replaces the
    /// beginning of the log, unless all of that is committed here by now.
    #[doc(hidden)]
    pub fn handle_snapshot_stored(&mut self, now: Instant, snapshot: Snapshot, out: &mut Output) {
        self.check_clock(now, out);
        let covers = snapshot.covers;
        let leader = self.leader();
        self.incoming = None;
        if covers.index <= self.commit {
            out.events.push(Event::SnapshotIgnored {
                covers,
                commit: self.commit,
            });
            return;
        }
        let last = self.log.last().index;
        // Log Matching: a log with the snapshot's last entry matches everything before it. The
        // entries after it may have been acknowledged, so they stay. Any other log is replaced.
        let (log, record) = if self.fit_of_leader(covers) == Fit::Matches {
            self.log.compact(covers.index);
            self.memberships.compact(covers.index);
            (InstalledLog::SuffixKept { last }, Persist::Snapshot(covers))
        } else if last > covers.index && self.has_mutant(KnownBug::SnapshotKeepsSuffix) {
            let first = covers.index.next();
            let effect = BugEffect::SuffixKept { first, last };
            out.report_bug(KnownBug::SnapshotKeepsSuffix, effect);
            let suffix: Vec<Entry> = self.log.range(covers.index, last).cloned().collect();
            self.log = super::log::Log::new(covers, suffix);
            self.memberships = Memberships::from_log(Arc::clone(&snapshot.membership), &self.log);
            (InstalledLog::SuffixKept { last }, Persist::Snapshot(covers))
        } else {
            self.durability.log_truncated(Index::ZERO.next());
            self.log = super::log::Log::new(covers, []);
            self.memberships = Memberships::from_log(Arc::clone(&snapshot.membership), &self.log);
            (InstalledLog::Replaced { last }, Persist::Reset(covers))
        };
        self.snapshot = Some(snapshot);
        out.records.push(record);
        self.durability.log_issued(self.log.last().index);
        out.events.push(Event::SnapshotInstalled { covers, log });
        self.raise_commit(covers.index, || CommitReason::Snapshot { covers }, out);
        out.installed = Some(covers);
        let (index, membership) = (self.membership_index(), Arc::clone(self.membership()));
        out.events
            .push(Event::MembershipAdopted { index, membership });
        if let Some(leader) = leader.filter(|leader| *leader != self.id) {
            let outcome = SnapshotOutcome::Installed {
                matched: covers.index,
            };
            let round = 0;
            let response = SnapshotResponse {
                term: self.term,
                round,
                covers,
                outcome,
            };
            self.send_after(After::Log, leader, Message::SnapshotResponse(response), out);
        }
        self.replicate(now, out);
    }

    /// The entry before those that stay in the log although a snapshot covers them.
    fn first_trailing(&self, covered: Index) -> Index {
        let first = Index(covered.0.saturating_sub(self.config.trailing_entries));
        // The disk keeps the entries since the snapshot before the newest.
        let newest = self
            .snapshot
            .as_ref()
            .map_or(Index::ZERO, |it| it.covers.index);
        first.max(newest)
    }

    /// This server's own snapshot is stored, so the log may drop the entries that it covers. It
    /// keeps the last `trailing_entries`, so that a slow follower needs no snapshot.
    #[doc(hidden)]
    pub fn handle_snapshot_taken(&mut self, snapshot: Snapshot, out: &mut Output) {
        let covers = snapshot.covers;
        let newest = self
            .snapshot
            .as_ref()
            .map_or(Index::ZERO, |held| held.covers.index);
        if covers.index <= newest {
            return;
        }
        assert!(
            covers.index <= self.commit,
            "only committed entries are in a snapshot"
        );
        let cut = self.first_trailing(covers.index);
        self.snapshot = Some(snapshot);
        out.records.push(Persist::Snapshot(covers));
        self.durability.log_issued(self.log.last().index);
        self.compact_log(cut, covers, out);
    }

    /// Drops the entries that the newest snapshot covers. A follower that lacks one gets the snapshot.
    #[doc(hidden)]
    pub fn drop_covered_entries(&mut self, now: Instant, out: &mut Output) {
        if let Some(covers) = self.snapshot.as_ref().map(|held| held.covers) {
            self.compact_log(covers.index, covers, out);
            self.replicate(now, out);
        }
    }

    fn compact_log(&mut self, cut: Index, covers: Position, out: &mut Output) {
        let before = self.log.len();
        let mutant = KnownBug::LogKeptForEver;
        if !self.has_mutant(mutant) {
            self.log.compact(cut);
            self.memberships.compact(cut);
        } else if cut > self.log.base().index {
            out.report_bug(mutant, BugEffect::OldEntriesKept { covers });
        }
        out.events.push(Event::LogCompacted {
            first: self.log.first(),
            covers,
            entries: before - self.log.len(),
        });
    }
}
