//! How a leader sends its snapshot to a follower that needs dropped entries (Raft paper, section
//! 7).
//!
//! A snapshot travels in pieces, and each heartbeat is an empty piece. The follower answers how
//! many bytes it has without a gap. If that is less than was sent before the heartbeat, the leader
//! continues from there.
//!
//! A transfer goes on when the leader takes its next snapshot, because the disk keeps two snapshots
//! and the entries since the older one. If the leader takes a further one before the follower is
//! past those, the follower begins again with the newest. So a slow follower never makes the
//! leader's disk exceed its bound.

use crate::extensions::flow_control::Link;
use crate::{
    Event, Leader, Message, Output, Progress, ProgressState, Raft, Snapshot, SnapshotOutcome,
    SnapshotRequest, SnapshotResponse, SnapshotTransfer,
};
use flotilla_types::{Duration, Index, InjectedBug, Instant, NodeId, Position};

impl Raft {
    /// Begins to send a snapshot, because the leader has dropped the entries that the follower
    /// needs.
    pub(crate) fn switch_to_snapshot(
        &self,
        follower: &mut Progress,
        link: &mut Link,
        out: &mut Output,
    ) {
        if matches!(follower.state, ProgressState::Snapshot(_)) {
            return;
        }

        let snapshot = self.newest_snapshot();
        out.events.push(Event::SnapshotSendStarted {
            follower: follower.node,
            needs: follower.next,
            first: self.log.first(),
            covers: snapshot.covers,
            bytes: snapshot.data.len(),
        });
        follower.state = ProgressState::Snapshot(self.begin_snapshot(link));
    }

    /// Ends the transfer to a follower whose late acknowledgement shows that it needs no snapshot.
    pub(crate) fn end_needless_snapshot(&mut self, node: NodeId, out: &mut Output) {
        let base = self.log.base().index;
        if let Some(follower) = self.progress_mut(node)
            && matches!(follower.state, ProgressState::Snapshot(_))
            && follower.matched >= base
        {
            follower.probe_from(follower.matched.next());
            out.events.push(Event::SnapshotSendCanceled {
                follower: node,
                matched: follower.matched,
            });
        }
    }

    /// Returns a transfer of the newest snapshot from its first byte.
    fn begin_snapshot(&self, link: &mut Link) -> SnapshotTransfer {
        link.window.forget_heartbeat();
        let snapshot = self.newest_snapshot();
        SnapshotTransfer::new(snapshot.covers, snapshot.data.len())
    }

    fn newest_snapshot(&self) -> &Snapshot {
        let snapshot = self.snapshot.as_ref();
        snapshot.expect("a log with a base has a snapshot")
    }

    /// Returns the snapshot that ends at `covers` if the leader still has it, and else the newest.
    fn sendable_snapshot(&self, covers: Position) -> &Snapshot {
        let previous = self.flow.previous_snapshot.as_ref();
        let previous = previous
            .filter(|snapshot| snapshot.covers == covers && covers.index >= self.log.base().index);
        previous.unwrap_or_else(|| self.newest_snapshot())
    }

    /// Tells whether a new snapshot up to `covered` would drop entries that a responsive follower
    /// still needs. The host should then wait: a leader that takes snapshots faster than it can
    /// send them never finishes.
    #[must_use]
    pub fn is_follower_in_need(&self, covered: Index) -> bool {
        let slowest = self.answering().map(|follower| follower.matched).min();
        slowest.is_some_and(|matched| {
            matched < self.log.base().index || matched < self.last_droppable(covered)
        })
    }

    /// Returns the followers that have answered recently. A slow link gets one more round trip.
    fn answering(&self) -> impl Iterator<Item = &Progress> {
        self.followers().iter().filter(|follower| {
            let link = self.flow.links.get(follower.node);
            let round_trip = link.map_or(Duration::ZERO, |link| link.window.latest());
            self.latest.since(follower.heard_at) < self.config.election_timeout_min + round_trip
        })
    }

    /// Keeps the present snapshot for followers that are receiving it, before a newer one replaces
    /// it. The disk has it, and the entries after it, until the snapshot after that. Returns the
    /// last entry that the log may drop, or `None` if no follower sets a limit.
    pub(crate) fn keep_for_followers(&mut self, out: &mut Output) -> Option<Index> {
        let current = self
            .snapshot
            .as_ref()
            .map_or(Position::ZERO, |snapshot| snapshot.covers);
        let mut is_in_flight = false;
        for follower in self.followers() {
            if let ProgressState::Snapshot(transfer) = &follower.state
                && transfer.covers == current
                && transfer.sent > 0
            {
                is_in_flight = true;
                out.events.push(Event::SnapshotSendContinues {
                    follower: follower.node,
                    covers: current,
                    received: transfer.acknowledged,
                    bytes: transfer.total,
                });
            }
        }
        self.flow.previous_snapshot = if is_in_flight {
            self.snapshot.clone()
        } else {
            None
        };

        // Followers that are catching up from the log keep their entries too.
        let lags = |node| {
            let link = self.flow.links.get(node);
            link.is_some_and(|link| link.window.lags())
        };
        // One that is further behind needs the new snapshot in any case.
        let streaming = self
            .answering()
            .filter(|follower| lags(follower.node) && follower.next > current.index);
        let needed = streaming.map(|follower| follower.matched.max(current.index));
        needed.chain(is_in_flight.then_some(current.index)).min()
    }

    /// Forgets the snapshot before the newest, once no follower receives it.
    pub(crate) fn drop_unused_snapshot(&mut self) {
        let Some(previous) = &self.flow.previous_snapshot else {
            return;
        };
        let covers = previous.covers;
        let receives = |follower: &Progress| match &follower.state {
            ProgressState::Snapshot(transfer) => transfer.covers == covers,
            ProgressState::Probe { .. } | ProgressState::Replicate { .. } => false,
        };
        if !self.followers().iter().any(receives) {
            self.flow.previous_snapshot = None;
        }
    }

    /// Stops sending the snapshot before the newest, if it ends before `index`. Its followers get
    /// the newest one.
    pub fn drop_snapshot_before(&mut self, index: Index) {
        self.flow
            .previous_snapshot
            .take_if(|snapshot| snapshot.covers.index < index);
    }

    /// Whether the follower may be down. It gets no pieces then, which would take the bandwidth
    /// from others.
    fn is_silent(&self, follower: &Progress) -> bool {
        self.latest.since(follower.heard_at) >= self.config.election_timeout_min
    }

    /// Sends pieces as far as the follower's window and the leader's bandwidth allow.
    pub(crate) fn send_snapshot_pieces(
        &self,
        now: Instant,
        follower: &mut Progress,
        link: &mut Link,
        paced_until: &mut Instant,
        out: &mut Output,
    ) {
        let is_silent = self.is_silent(follower);
        let ProgressState::Snapshot(transfer) = &mut follower.state else {
            return;
        };

        // Change to the newest snapshot if nothing is sent yet, or if the older one is gone.
        let is_at_start = transfer.sent == 0 && transfer.covers != self.newest_snapshot().covers;
        if is_at_start || transfer.covers != self.sendable_snapshot(transfer.covers).covers {
            *transfer = self.begin_snapshot(link);
        }

        // Each piece delays the next by the time that it takes at the allowed bandwidth.
        let limits = self.snapshot_limits(Some(link));
        while !is_silent && may_send_piece(transfer, limits.bytes) && *paced_until <= now {
            let piece = self.snapshot_piece(transfer, limits.message_bytes);
            let bytes = limits.message_bytes.min(transfer.total - transfer.sent);
            transfer.sent += bytes;
            transfer.moved_at = Some(now);
            let micros = bytes * 1_000_000 / self.config.snapshot_bytes_per_second;
            *paced_until = now + Duration::micros(micros);
            out.messages.push((follower.node, piece));
        }

        if transfer.sent < transfer.total {
            link.window.note_unsent(transfer.in_flight());
        }
    }

    /// Returns when the bandwidth allows the next piece, if any follower waits for one.
    pub(crate) fn snapshot_piece_due(&self, leader: &Leader) -> Option<Instant> {
        let waits = leader.progress.iter().any(|follower| {
            let ProgressState::Snapshot(transfer) = &follower.state else {
                return false;
            };
            let link = self.flow.links.get(follower.node);
            let window = self.snapshot_limits(link).bytes;
            !self.is_silent(follower) && may_send_piece(transfer, window)
        });
        if !waits {
            return None;
        }

        // If a follower answers again after a silence, the piece is due now, and not in the past.
        Some(leader.snapshot_paced_until.max(self.latest))
    }

    /// Returns how many bytes of the follower's snapshot have certainly left before a heartbeat
    /// that is sent now. The host may still be reading pieces from a file, so those count only once
    /// the transfer has stood still for a while.
    pub(crate) fn bytes_on_link(&self, now: Instant, follower: &Progress) -> u64 {
        let ProgressState::Snapshot(transfer) = &follower.state else {
            return 0;
        };
        let is_recent = |moved_at| now.since(moved_at) < self.config.election_timeout_min;
        let in_file = !self.sendable_snapshot(transfer.covers).data.has_bytes();
        if in_file && transfer.moved_at.is_some_and(is_recent) {
            0
        } else {
            transfer.sent
        }
    }

    /// Tells whether a timer repeats unacknowledged pieces, which is an injected bug.
    pub(crate) fn restarts_snapshots(&self) -> bool {
        self.has_bug(InjectedBug::SnapshotRestarts)
    }

    /// Sends an empty piece, which keeps the follower from starting an election, and asks how much
    /// it has.
    pub(crate) fn send_snapshot_heartbeat(
        &self,
        now: Instant,
        follower: &mut Progress,
        paced_until: Instant,
        out: &mut Output,
    ) {
        let is_silent = self.is_silent(follower);
        let ProgressState::Snapshot(transfer) = &mut follower.state else {
            return;
        };

        if self.restarts_snapshots() {
            let has_stalled = |moved_at| now.since(moved_at) >= self.config.heartbeat_interval;
            if transfer.moved_at.is_some_and(has_stalled) {
                self.report_repeated_pieces(follower.node, transfer.in_flight(), out);
                transfer.rewind();
            }
            if transfer.moved_at.is_some() || (now >= paced_until && !is_silent) {
                return;
            }
        }

        out.messages
            .push((follower.node, self.snapshot_piece(transfer, 0)));
    }

    /// Builds the message with the next `bytes` of a snapshot, or fewer at its end.
    fn snapshot_piece(&self, transfer: &SnapshotTransfer, bytes: u64) -> Message {
        let snapshot = self.sendable_snapshot(transfer.covers);
        // For an empty piece, `transfer` may still be that of an older and larger snapshot.
        let left = snapshot.data.len().saturating_sub(transfer.sent);
        let in_file = !snapshot.data.has_bytes();
        Message::SnapshotRequest(SnapshotRequest {
            term: self.term,
            round: self.round(),
            covers: snapshot.covers,
            nonce: self.log.nonce_at(snapshot.covers.index),
            offset: transfer.sent,
            total: snapshot.data.len(),
            checksum: snapshot.data.checksum(),
            data: snapshot.data.slice(transfer.sent, bytes),
            to_read: if in_file { bytes.min(left) } else { 0 },
        })
    }

    /// Returns how many bytes of the snapshot a follower must have when it answers `round`, unless
    /// pieces were lost. Returns `None` if the leader repeats pieces by a timer instead.
    #[must_use]
    pub fn snapshot_bytes_due(&self, node: NodeId, round: u64) -> Option<u64> {
        if self.restarts_snapshots() {
            return None;
        }
        let link = self.flow.links.get(node);
        let timed = link.and_then(|link| link.window.answered_by(round));
        Some(timed.map_or(0, |timed| timed.snapshot_bytes))
    }

    /// Records how far a follower has got with a snapshot. Once it is installed, entries follow.
    pub(crate) fn on_snapshot_response(
        &mut self,
        now: Instant,
        from: NodeId,
        response: &SnapshotResponse,
        out: &mut Output,
    ) {
        if let SnapshotOutcome::Installed { matched } = response.outcome
            && self.detect_foreign_acknowledgement(from, (matched, response.nonce), out)
        {
            return;
        }

        let base = self.log.base().index;
        let round = self.round();
        let bytes_due = self.snapshot_bytes_due(from, response.round);
        let Some(follower) = self.record_contact(now, from, response.round) else {
            return;
        };

        let matched_before = follower.matched;
        if let ProgressState::Snapshot(transfer) = &mut follower.state {
            let is_current = response.covers == transfer.covers;
            match response.outcome {
                SnapshotOutcome::Received { bytes } if is_current => {
                    transfer.received(bytes, now);
                    if let Some(sent) = bytes_due.filter(|sent| bytes < *sent) {
                        transfer.rewind();
                        let follower = from;
                        let received = bytes;
                        out.events.push(Event::SnapshotPiecesLost {
                            follower,
                            sent,
                            received,
                        });
                    }
                }
                // The follower repeats for each heartbeat that it has installed an earlier
                // snapshot. That must not end the transfer of the newer one, which it needs too.
                SnapshotOutcome::Installed { matched }
                    if !is_current && matched < base && bytes_due.is_some() => {}
                SnapshotOutcome::Installed { matched } => {
                    follower.acknowledge(matched, round);
                    follower.probe_from(follower.matched.next());
                    let next = follower.next;
                    out.events.push(Event::SnapshotSendFinished {
                        follower: from,
                        next,
                    });
                }
                // The answer is about an earlier snapshot.
                SnapshotOutcome::Received { .. } => {}
            }
        }

        self.measure_link(now, from, response.round, matched_before, out);
        self.advance_commit(now, out);
        self.confirm_reads(now, out);
    }
}

/// Whether the window has room, or the last piece must be repeated to ask the follower how much it
/// has.
fn may_send_piece(transfer: &SnapshotTransfer, window: u64) -> bool {
    let more = transfer.sent < transfer.total && transfer.in_flight() < window;
    more || transfer.moved_at.is_none()
}
