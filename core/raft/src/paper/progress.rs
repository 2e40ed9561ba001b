//! What a leader knows about each follower, and how much it may send.
//!
//! The paper's nextIndex is a guess, which goes back when the follower rejects an append. Its
//! matchIndex is knowledge, which only an acknowledgement raises. Commits count only the second.

use crate::ClockReadings;
use flotilla_types::{Index, Instant, NodeId, Position};
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;
use std::collections::VecDeque;

/// What a leader knows about one follower. Its three states are those of etcd.
///
/// Invariants: `matched < next`. In state `Replicate`, the entries in `[matched + 1, next)` are in
/// flight.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Progress {
    pub node: NodeId,
    /// The log of the follower matches up to here, durably.
    pub matched: Index,
    /// The index of the next entry to send.
    pub next: Index,
    pub state: ProgressState,
    /// The latest round of the leader that the follower answered.
    pub round: u64,
    /// When the leader last heard from it, or when the leadership began.
    pub heard_at: Instant,
    /// The leader's newest round when it last received an acknowledgement of `matched`. The
    /// follower receives messages of later rounds after it sent that.
    pub matched_round: u64,
    /// The round in which the latest probe left, if its entries came from the disk.
    pub read_round: Option<u64>,
    pub clock: ClockReadings,
    /// Since when it is not a member. The leader still sends it the entry that says so.
    pub removed_at: Option<Instant>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ProgressState {
    /// The leader does not know yet where the logs match, so it sends one append at a time.
    Probe {
        /// An append is in flight. The next one follows an answer, if need be to a heartbeat.
        waiting: bool,
    },
    /// The leader sends appends without waiting for answers, up to a limit.
    Replicate { inflight: Inflight },
    /// The leader has dropped the entries that the follower needs.
    Snapshot(SnapshotTransfer),
}

/// The appends in flight to one follower, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Inflight {
    /// The last index of each append, and its payload bytes.
    appends: VecDeque<(Index, u64)>,
    bytes: u64,
}

impl Inflight {
    #[must_use]
    pub fn len(&self) -> usize {
        self.appends.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.appends.is_empty()
    }

    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Records an append whose last entry is `last`.
    pub fn sent(&mut self, last: Index, bytes: u64) {
        self.appends.push_back((last, bytes));
        self.bytes += bytes;
    }

    /// Forgets the appends that end at or before `matched`, which the follower has stored.
    pub fn acknowledged(&mut self, matched: Index) {
        while let Some((last, bytes)) = self.appends.front() {
            if *last > matched {
                break;
            }
            self.bytes -= bytes;
            self.appends.pop_front();
        }
    }
}

/// A snapshot in flight to one follower, in pieces.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SnapshotTransfer {
    /// The last entry that the snapshot covers.
    pub covers: Position,
    /// How many bytes the follower has confirmed. `sent` and `total` count bytes too.
    pub acknowledged: u64,
    pub sent: u64,
    pub total: u64,
    /// The follower says that it has fewer bytes than it acknowledged. Either the answer is old, or
    /// the follower lost data. The leader believes it if it answers a heartbeat that followed those
    /// bytes.
    pub claimed: Option<u64>,
    /// When a piece was last sent or acknowledged. `None` if one is due.
    pub moved_at: Option<Instant>,
}

impl SnapshotTransfer {
    pub(crate) fn new(covers: Position, total: u64) -> SnapshotTransfer {
        SnapshotTransfer {
            covers,
            acknowledged: 0,
            sent: 0,
            total,
            claimed: None,
            moved_at: None,
        }
    }

    #[must_use]
    pub fn in_flight(&self) -> u64 {
        self.sent - self.acknowledged
    }

    /// Records the follower's report that it has `bytes` without a gap.
    pub(crate) fn received(&mut self, bytes: u64, now: Instant) {
        let bytes = bytes.min(self.total);
        match bytes.cmp(&self.acknowledged) {
            Ordering::Less => self.claimed = Some(bytes),
            Ordering::Equal => self.claimed = None,
            Ordering::Greater => {
                self.claimed = None;
                self.moved_at = Some(now);
                self.acknowledged = bytes;
                self.sent = self.sent.max(bytes);
            }
        }
    }

    /// Goes back to what the follower has, because later pieces were lost.
    pub(crate) fn rewind(&mut self) {
        self.acknowledged = self.claimed.take().unwrap_or(self.acknowledged);
        self.sent = self.acknowledged;
        self.moved_at = None;
    }
}

impl Progress {
    /// A follower whose log may match up to the entry before `next`.
    #[must_use]
    pub fn new(node: NodeId, next: Index, now: Instant) -> Progress {
        let state = ProgressState::Probe { waiting: false };
        Progress {
            node,
            matched: Index::ZERO,
            next,
            state,
            round: 0,
            heard_at: now,
            matched_round: 0,
            read_round: None,
            clock: ClockReadings::default(),
            removed_at: None,
        }
    }

    /// Records that the follower's log matches up to `matched`. `round` is the leader's newest
    /// round. Returns whether `matched` has risen.
    pub fn acknowledge(&mut self, matched: Index, round: u64) -> bool {
        let is_new = matched > self.matched;
        if matched >= self.matched {
            self.matched_round = round;
        }
        self.matched = self.matched.max(matched);
        self.next = self.next.max(self.matched.next());

        match &mut self.state {
            ProgressState::Probe { .. } => {
                self.next = self.matched.next();
                self.state = ProgressState::Replicate {
                    inflight: Inflight::default(),
                };
            }
            ProgressState::Replicate { inflight } => inflight.acknowledged(matched),
            ProgressState::Snapshot(_) => {}
        }
        is_new
    }

    /// Whether entries from the disk are in flight that left in this round or later.
    pub(crate) fn awaits_read(&self, round: u64) -> bool {
        self.state == (ProgressState::Probe { waiting: true }) && self.read_round >= Some(round)
    }

    /// Panics if an invariant is broken.
    pub(crate) fn check_invariants(&self) {
        let node = self.node;
        let matched = self.matched;
        let next = self.next;
        assert!(matched < next, "{node}: matched {matched} < next {next}");
        if let ProgressState::Replicate { inflight } = &self.state {
            let bytes: u64 = inflight.appends.iter().map(|(_, bytes)| bytes).sum();
            assert_eq!(inflight.bytes, bytes, "bytes in flight to {node}");
        }
    }

    /// Goes back to sending one append at a time, from `next` on.
    pub(crate) fn probe_from(&mut self, next: Index) {
        self.next = next.max(self.matched.next());
        self.state = ProgressState::Probe { waiting: false };
    }

    /// Forgets when a snapshot last made progress, because the clock has jumped.
    pub(crate) fn forget_snapshot_time(&mut self) {
        if let ProgressState::Snapshot(transfer) = &mut self.state {
            transfer.moved_at = None;
        }
    }

    /// Whether the follower has answered this leader. Until then, `matched` says nothing about its
    /// log.
    #[must_use]
    pub fn has_answered(&self) -> bool {
        self.round > 0 || self.matched > Index::ZERO
    }

    /// How many appends are in flight. A snapshot counts as one.
    #[must_use]
    pub fn inflight(&self) -> usize {
        match &self.state {
            ProgressState::Probe { waiting } => usize::from(*waiting),
            ProgressState::Replicate { inflight } => inflight.len(),
            ProgressState::Snapshot(transfer) => usize::from(transfer.in_flight() > 0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Progress, ProgressState, SnapshotTransfer};
    use flotilla_types::{Index, Instant, NodeId, Position};

    #[test]
    fn an_acknowledgement_ends_probing_and_frees_the_window() {
        let mut progress = Progress::new(NodeId(2), Index(5), Instant::ZERO);
        assert!(progress.acknowledge(Index(4), 1));
        let ProgressState::Replicate { inflight } = &mut progress.state else {
            panic!("streams")
        };
        assert!(inflight.is_empty());

        for (last, bytes) in [(6, 20), (8, 30), (9, 5)] {
            inflight.sent(Index(last), bytes);
        }
        assert!(!inflight.is_empty());
        assert_eq!(inflight.bytes(), 55);

        progress.next = Index(10);
        assert!(progress.acknowledge(Index(8), 1));
        assert_eq!((progress.inflight(), progress.next), (1, Index(10)));
        assert!(!progress.acknowledge(Index(8), 1));
        let ProgressState::Replicate { inflight } = &progress.state else {
            panic!("streams")
        };
        assert_eq!(inflight.bytes(), 5);
    }

    #[test]
    fn a_snapshot_goes_back_after_silence_but_not_after_an_old_answer() {
        let mut transfer = SnapshotTransfer::new(Position::ZERO, 100);
        transfer.sent = 60;
        transfer.received(40, Instant(1));
        transfer.received(20, Instant(2));
        assert_eq!((transfer.acknowledged, transfer.sent), (40, 60));
        transfer.rewind();
        assert_eq!((transfer.acknowledged, transfer.sent), (20, 20));
        // A new leader starts from the beginning and learns that the follower has more.
        transfer.received(80, Instant(3));
        assert_eq!((transfer.acknowledged, transfer.sent), (80, 80));
    }

    #[test]
    fn after_silence_a_snapshot_continues_from_the_latest_answer() {
        let mut transfer = SnapshotTransfer::new(Position::ZERO, 100);
        transfer.sent = 60;
        for bytes in [40, 20, 40] {
            transfer.received(bytes, Instant(1));
        }
        transfer.rewind();
        assert_eq!((transfer.acknowledged, transfer.sent), (40, 40));
    }

    #[test]
    fn repeated_answers_do_not_count_as_progress_of_a_snapshot() {
        let mut transfer = SnapshotTransfer::new(Position::ZERO, 100);
        transfer.sent = 60;
        for (bytes, now, moved_at) in [(40, 1, 1), (40, 2, 1), (20, 3, 1), (60, 4, 4)] {
            transfer.received(bytes, Instant(now));
            assert_eq!(transfer.moved_at, Some(Instant(moved_at)), "{bytes} bytes");
        }
    }

    #[test]
    fn a_snapshot_is_in_flight_until_all_sent_bytes_are_acknowledged() {
        let mut progress = Progress::new(NodeId(2), Index(5), Instant::ZERO);
        for (sent, acknowledged) in [(0, 0), (60, 0), (60, 20), (60, 60)] {
            let mut transfer = SnapshotTransfer::new(Position::ZERO, 100);
            transfer.sent = sent;
            transfer.acknowledged = acknowledged;
            assert_eq!(transfer.in_flight(), sent - acknowledged);
            progress.state = ProgressState::Snapshot(transfer);
            assert_eq!(progress.inflight(), usize::from(sent > acknowledged));
        }
    }

    #[test]
    fn a_probe_never_goes_back_before_the_matched_index() {
        let mut progress = Progress::new(NodeId(2), Index(5), Instant::ZERO);
        progress.acknowledge(Index(7), 1);
        progress.probe_from(Index(3));
        assert_eq!(progress.next, Index(8));
    }
}
