//! Stores a leader's snapshot, and installs it.

use super::queue::SnapshotJob;
use super::restoration::{Restoration, RestoredState, restore_failed};
use super::{Snapshots, identity};
use crate::io::error::StopError;
use crate::io::event::{BugEffect, Event};
use crate::io::{Discarded, Effects};
use crate::log_identity::founding::BootstrapState;
use crate::shared::Shared;
use flotilla_raft::{HostCheck, IncomingSnapshot, Lineage, Snapshot};
use flotilla_types::{Index, InjectedBug, Instant, Position};

/// How many bytes must have arrived before a snapshot's head, which lists the members, is read. No
/// head is this long.
const HEAD_BYTES: u64 = 32 << 10;

impl Snapshots {
    /// Continues with what consensus has received of a leader's snapshot.
    pub(crate) fn receive(&mut self, shared: &mut Shared, out: &mut Effects) {
        let received = shared.output.received.take();
        if shared.member.snapshots_in_files {
            self.store_arrived(shared, received.is_some(), out);
        } else if let Some(received) = received {
            self.store_received(shared, received, out);
        }
    }

    /// Stores a leader's snapshot if the cache can read it.
    fn store_received(
        &mut self,
        shared: &mut Shared,
        received: flotilla_raft::ReceivedSnapshot,
        out: &mut Effects,
    ) {
        let flotilla_raft::ReceivedSnapshot { covers, data } = received;
        let max = shared.config.snapshot.piece_bytes;
        let begun = Restoration::begin(&shared.config, shared.member.cluster, covers, &data);
        let begun = begun.and_then(|mut restoration| {
            restoration.read(&data, max)?;
            Ok(restoration)
        });

        match begun {
            Ok(restoration) if !may_store(shared, &restoration, out) => {}
            Ok(restoration) => {
                let job = SnapshotJob::received(identity(shared), data, restoration, None);
                self.submit_received(shared, job, out);
            }
            Err(error) => out.events.push(restore_failed(covers, &error)),
        }
    }

    /// Stores what has arrived of a leader's snapshot, so that it is never whole in memory. For
    /// hosts with snapshots in files.
    fn store_arrived(&mut self, shared: &mut Shared, is_complete: bool, out: &mut Effects) {
        let max = shared.config.snapshot.piece_bytes;
        let commit = shared.raft.commit();
        let incoming = shared.raft.incoming();
        let is_shutting_down = shared.shutdown.is_some();
        let incoming =
            incoming.filter(|incoming| incoming.covers.index > commit && !is_shutting_down);
        let wanted = incoming.map(|incoming| (incoming.covers, incoming.checksum));
        self.queue.keep_arriving(wanted, out);

        let has_head = |incoming: &IncomingSnapshot| incoming.data.len() >= HEAD_BYTES;
        if !is_complete && !incoming.is_none_or(has_head) {
            return;
        }
        let arrived = shared.raft.take_incoming_bytes();
        if arrived.pieces().next().is_none() {
            return;
        }
        let Some((covers, checksum)) = wanted else {
            return;
        };

        if let Some(job) = self.queue.arriving() {
            job.add(&arrived, is_complete);
            return self.queue.resume(max, out);
        }
        if arrived.start() > 0 {
            // The beginning of this snapshot could not be read, so the rest is of no use.
            return;
        }

        match Restoration::begin(&shared.config, shared.member.cluster, covers, &arrived) {
            Ok(restoration) if !may_store(shared, &restoration, out) => {}
            Ok(restoration) => {
                let arriving = (!is_complete).then_some(checksum);
                let job = SnapshotJob::received(identity(shared), arrived, restoration, arriving);
                self.submit_received(shared, job, out);
            }
            Err(error) => out.events.push(restore_failed(covers, &error)),
        }
    }

    /// See [`Replica::stores_snapshot`](crate::Replica::stores_snapshot).
    pub(crate) fn stores_snapshot(&self) -> bool {
        self.queue.has_arrived()
    }

    /// Queues a leader's snapshot for the disk. An unfinished snapshot of this server is abandoned,
    /// because it covers less.
    fn submit_received(&mut self, shared: &Shared, job: SnapshotJob, out: &mut Effects) {
        let max = shared.config.snapshot.piece_bytes;
        if let Some(covers) = self.queue.submit(job, max, out) {
            let snapshot = shared.raft.snapshot();
            self.taken_at = snapshot.map_or(Index::ZERO, |snapshot| snapshot.covers.index);
            out.events.push(Event::SnapshotAbandoned { covers });
        }
    }

    /// Hands a leader's snapshot to consensus, once its file is durable.
    pub(super) fn on_received_durable(
        &mut self,
        shared: &mut Shared,
        now: Instant,
        snapshot: Snapshot,
        state: Box<RestoredState>,
        out: &mut Effects,
    ) {
        let covers = snapshot.covers;
        let theirs = state.bootstrap_state.as_deref();
        let lineage = snapshot.lineage.as_ref();
        let lineage = lineage.expect("a received snapshot has the lineage of its head");
        if !admits(shared, covers, lineage, theirs, out) {
            return;
        }

        shared.update_log_founding();
        self.is_received_uncompared = !reaches_commit(shared, lineage, theirs);
        let last = lineage.id_at(covers.index).unwrap_or(covers.into());
        let check = shared.check_snapshot(last, theirs, state.digest);
        shared.raft.set_host_check(check);
        (shared.raft).on_snapshot_stored(now, snapshot, &mut shared.output);
        shared.raft.set_host_check(HostCheck::Passed);
        self.received_state = shared.output.installed.map(|_| state);
    }

    /// Tells whether the snapshot that is being installed may lack entries that are committed here.
    pub(crate) fn may_lack_own_entries(&self) -> bool {
        self.is_received_uncompared
    }

    /// Replaces the cache by the content of the snapshot that consensus has installed.
    pub(crate) fn install(&mut self, shared: &mut Shared, covers: Position, out: &mut Effects) {
        let state = self.received_state.take();
        let state = state.expect("what is installed was restored before it was stored");
        let bug = InjectedBug::InstallKeepsState;
        if shared.has_bug(bug) {
            let effect = BugEffect::OldStateKept { covers };
            out.events.push(Event::InjectedBug { bug, effect });
        } else {
            let before = std::mem::replace(&mut shared.cache, state.cache);
            out.discarded.push(Discarded::new(before));
        }

        shared.digest = state.digest;
        shared.bootstrap_state = state.bootstrap_state;
        shared.update_log_founding();

        shared.applied = covers;
        shared.reset_history();
        self.applied_bytes = 0;
        self.applied_work = 0;

        self.taken_at = covers.index;
    }
}

/// Compares a snapshot's history with the server's own, and stops the server if they differ. If it
/// stored the snapshot first, each restart would add a quarantined copy to its disk.
fn may_store(shared: &mut Shared, restoration: &Restoration, out: &mut Effects) -> bool {
    let state = restoration.bootstrap_state.as_deref();
    admits(shared, restoration.covers, &restoration.lineage, state, out)
}

/// Tells whether a leader's snapshot continues what is committed here. If not, the server stops.
fn admits(
    shared: &mut Shared,
    covers: Position,
    lineage: &Lineage,
    state: Option<&BootstrapState>,
    out: &mut Effects,
) -> bool {
    let by_raft = shared.raft.first_contradicted(covers, lineage);
    let state = state.filter(|_| shared.has_guards());
    let by_proof = state.and_then(|state| shared.first_unproven_by(covers, state));
    let Some(index) = flotilla_types::earlier(by_raft, by_proof) else {
        return true;
    };

    let commit = shared.raft.commit();
    shared.stop(StopError::SnapshotConflict { index, commit }, out);
    false
}

/// Tells whether a snapshot remembers the entries as far back as this server's commit index. If
/// not, it may lack any of them.
fn reaches_commit(shared: &Shared, lineage: &Lineage, state: Option<&BootstrapState>) -> bool {
    // The founding's identity stands for all entries up to it, such as those of a backup.
    let commit = shared.raft.commit();
    let ends_with_founding = state.is_some_and(|state| state.entry.index == commit);
    let has_history = shared.has_guards() && shared.founding().is_some();
    !has_history || ends_with_founding || lineage.id_at(commit).is_some()
}
