//! Replaces a snapshot that followers can't use.
//!
//! A leader with snapshots in files sends what its disk returns. If that is corrupt, followers find
//! a wrong checksum at the end and begin again, so the leader replaces the snapshot. It does the
//! same if the file is gone.
//!
//! A new snapshot must cover more, so an idle leader adds an entry. But it may need that follower
//! to commit the entry. So while it has applied nothing since, it also writes the same file again.

use super::Snapshots;
use crate::io::event::SnapshotReason;
use crate::io::{Effects, Envelope};
use crate::shared::Shared;
use flotilla_raft::{Message, ProgressState, Role, SnapshotOutcome};
use flotilla_types::{Index, Position};
use serde::{Deserialize, Serialize};

/// After this many refusals, a snapshot counts as corrupt. One proves nothing: a follower also
/// begins again after a restart, or if the first piece was lost.
const MAX_REFUSALS: u32 = 3;

/// How often a follower had nothing of a snapshot although all of it was sent.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Refusals {
    covers: Position,
    count: u32,
}

impl Snapshots {
    /// Handles a snapshot, ending at `last`, that the host can't read. The newest one is marked for
    /// replacement. In place of an earlier one, the follower gets the newest.
    pub(crate) fn on_unreadable(&mut self, shared: &mut Shared, last: Index) {
        shared.raft.drop_snapshot_before(last.next());
        let newest = shared.raft.snapshot().map(|snapshot| snapshot.covers);
        if let Some(covers) = newest.filter(|covers| covers.index == last) {
            let count = MAX_REFUSALS;
            self.refusals = Refusals { covers, count };
        }
    }

    /// Counts a follower's answer that it has nothing of a snapshot that was sent in full. Call it
    /// before consensus sees the message.
    pub(crate) fn note_refusal(&mut self, shared: &Shared, envelope: &Envelope) {
        let Message::SnapshotResponse(response) = &envelope.message else {
            return;
        };
        let Role::Leader(leader) = shared.raft.role() else {
            return;
        };

        let covers = response.covers;
        let mut followers = leader
            .progress
            .iter()
            .filter(|follower| follower.node == envelope.from);
        let due = shared
            .raft
            .snapshot_bytes_due(envelope.from, response.round);
        let was_sent = followers.any(|follower| {
            let ProgressState::Snapshot(transfer) = &follower.state else {
                return false;
            };
            transfer.covers == covers && due.unwrap_or(transfer.sent) == transfer.total
        });

        if was_sent
            && shared.member.snapshots_in_files
            && response.outcome == (SnapshotOutcome::Received { bytes: 0 })
        {
            let previous = self.refusals;
            let count = if previous.covers == covers {
                previous.count + 1
            } else {
                1
            };
            self.refusals = Refusals { covers, count };
        }
    }

    /// Takes a new snapshot if the newest one counts as corrupt. Returns whether the log needs a
    /// further entry first, because the next snapshot must cover more.
    pub(crate) fn replace_refused(&mut self, shared: &mut Shared, out: &mut Effects) -> bool {
        let Refusals { covers, count } = self.refusals;
        if count < MAX_REFUSALS || covers.index != self.taken_at {
            return false;
        }
        if shared.applied == covers {
            self.rewrite(shared, out);
        } else {
            self.take(shared, SnapshotReason::Damaged, out);
        }
        shared.raft.log().last().index == self.taken_at && covers.index == self.taken_at
    }

    /// Writes the newest snapshot again from the cache, which has not changed since.
    fn rewrite(&mut self, shared: &mut Shared, out: &mut Effects) {
        let newest = shared.raft.snapshot().filter(|_| !self.queue.is_busy());
        let Some(checksum) = newest.map(|snapshot| snapshot.data.checksum()) else {
            return;
        };

        let job = self.begin_job(shared, SnapshotReason::Damaged, out);
        let max = shared.config.snapshot.piece_bytes;
        self.queue.submit(job.rewriting(checksum), max, out);
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::cluster::TestCluster;
    use crate::{Event, Input, OperatorCommand, ReadError, SnapshotReason};
    use flotilla_storage::DiskError;
    use flotilla_types::Duration;

    #[test]
    fn a_failed_read_of_a_snapshot_replaces_that_snapshot() {
        let mut cluster = TestCluster::new(3);
        let leader = cluster.leader();
        cluster.write(&["SET", "color", "blue"]);
        cluster.operate(leader, OperatorCommand::TakeSnapshot);
        let snapshot = cluster.replica(leader).raft().snapshot();
        let first = snapshot.expect("it was just taken").covers.index;

        let file = "snapshot-00000007-1.snap".into();
        let error = DiskError::NotFound { file };
        let server = cluster.server(leader);
        server.events.clear();
        server
            .inputs
            .push(Input::ReadFailed(ReadError { first, error }));
        cluster.wait(Duration::secs(1));

        let events = &cluster.server(leader).events;
        let replaces = |event: &Event| matches!(event, Event::SnapshotTaken { why, .. } if *why == SnapshotReason::Damaged);
        let blames_log = |event: &Event| matches!(event, Event::EntriesUnreadable(_));
        assert!(events.iter().any(replaces), "{events:?}");
        assert!(!events.iter().any(blames_log), "{events:?}");
    }
}
