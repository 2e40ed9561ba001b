//! A leader with snapshots in files sends what its disk returns. If that is damaged, followers find a wrong
//! checksum at the end and begin again, so the leader replaces the snapshot. It does the same if the file is gone.

use super::event::SnapshotReason;
use super::io::{Effects, Envelope};
use super::server::Replica;
use flotilla_cache::internal::LogCommand;
use flotilla_raft::{Message, ProgressState, Role, SnapshotOutcome};
use flotilla_types::{Index, Instant, Position};
use serde::{Deserialize, Serialize};

/// A follower also begins again after a restart, or if the first piece was lost.
const MAX_REFUSALS: u32 = 3;

/// How often a follower had nothing of a snapshot although all of it was sent.
// Checkpoints store its fields by position.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Refusals {
    covers: Position,
    count: u32,
}

impl Replica {
    /// A failure of an earlier snapshot needs nothing: the follower gets the newest one.
    pub(super) fn on_snapshot_unreadable(&mut self, last: Index) {
        let newest = self.shared.raft.snapshot().map(|held| held.covers);
        if let Some(covers) = newest.filter(|covers| covers.index == last) {
            let count = MAX_REFUSALS;
            self.snapshot_refusals = Refusals { covers, count };
        }
    }

    /// Before consensus sees the message.
    pub(super) fn note_snapshot_refusal(&mut self, envelope: &Envelope) {
        let (Message::SnapshotResponse(response), Role::Leader(leader)) =
            (&envelope.message, self.shared.raft.role())
        else {
            return;
        };
        let covers = response.covers;
        let mut followers = leader
            .progress
            .iter()
            .filter(|one| one.node == envelope.from);
        let was_sent = followers.any(|one| {
            matches!(&one.state, ProgressState::Snapshot(it) if it.covers == covers && it.sent == it.total)
        });
        if was_sent
            && self.shared.member.snapshots_in_files
            && response.outcome == (SnapshotOutcome::Received { bytes: 0 })
        {
            let known = self.snapshot_refusals;
            let count = if known.covers == covers {
                known.count + 1
            } else {
                1
            };
            self.snapshot_refusals = Refusals { covers, count };
        }
    }

    pub(super) fn replace_refused_snapshot(&mut self, now: Instant, out: &mut Effects) {
        let Refusals { covers, count } = self.snapshot_refusals;
        if count < MAX_REFUSALS || covers.index != self.snapshot_at {
            return;
        }
        self.take_snapshot(SnapshotReason::Damaged, out);
        // The next snapshot must cover more.
        if self.shared.raft.log().last().index == self.snapshot_at
            && covers.index == self.snapshot_at
        {
            self.propose_own(now, LogCommand::Advance);
        }
    }
}
