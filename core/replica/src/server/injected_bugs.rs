//! The injected bugs (see [`InjectedBug`]) in a server's start and in the order of its writes.
//! `serving/injected_bugs.rs` has most others.

use crate::codec;
use crate::config::{Config, Member, Setup};
use crate::io::event::{BugEffect, Event};
use crate::io::{DiskQueue, Effects};
use crate::persistence::replay_from_disk;
use crate::persistence::snapshots::{RestoredSnapshot, restore};
use flotilla_storage::{
    Completeness, Disk, DiskOp, Recovered, is_snapshot_file, recover_ignoring_stop_record,
};
use flotilla_types::{InjectedBug, Rope};

/// The state of a server that trusts the newest snapshot on its disk without checking its owner or
/// the log.
pub(crate) fn trusted_snapshot(
    config: &Config,
    member: &Member,
    disk: &dyn Disk,
    out: &mut Effects,
) -> Option<RestoredSnapshot> {
    let bug = InjectedBug::RecoveryIgnoresIdentity;
    if !member.mutants.is_on(bug) {
        return None;
    }

    let names = disk.list().into_iter().map(|info| info.name);
    let intact = names.filter_map(|name| {
        let bytes = disk.read(&name).ok()?;
        let file = flotilla_storage::open_snapshot(&name, &bytes).ok()?;
        Some((file.mark.position, file.data(&bytes)))
    });
    let (covers, data) = intact.max_by_key(|(covers, _)| covers.index)?;

    let data = Rope::from(data);
    let (head, _) = codec::snapshot_head(&data)?;
    let cluster = head.cluster;
    let restored = restore(config, cluster, covers, &data).ok()?;
    out.events.push(Event::ForeignSnapshotTrusted {
        bug,
        covers,
        cluster,
    });
    Some(restored)
}

/// Replaces `recovered` if only the record of a graceful stop shows that data is missing.
pub(crate) fn ignore_stop_record(
    setup: &Setup,
    disk: &dyn Disk,
    recovered: &mut Recovered,
    out: &mut Effects,
) {
    let bug = InjectedBug::StopRecordIgnored;
    if !setup.member.mutants.is_on(bug) || recovered.completeness == Completeness::Complete {
        return;
    }

    let identity = replay_from_disk::identity(&setup.member);
    if let Ok(trusting) = recover_ignoring_stop_record(disk, identity, &setup.config.storage)
        && trusting.completeness == Completeness::Complete
    {
        *recovered = trusting;
        let effect = BugEffect::LostDataIgnored;
        out.events.push(Event::InjectedBug { bug, effect });
    }
}

/// Drops the repairs that quarantine snapshots, for a server that trusts any snapshot.
pub(crate) fn keep_snapshots_in_place(repairs: &mut Vec<DiskOp>) {
    let is_snapshot =
        |op: &DiskOp| matches!(op, DiskOp::Rename { from, .. } if is_snapshot_file(from));
    repairs.retain(|op| !is_snapshot(op));
}

/// Drops the syncs of snapshot files, so that the server names snapshot files in its log before
/// they are durable.
pub(crate) fn remove_syncs(out: &mut Effects) {
    let writes = out.writes.iter_mut();
    for write in writes.filter(|write| write.id.queue == DiskQueue::Snapshot) {
        let before = write.ops.len();
        write.ops.retain(|op| !op.is_barrier());
        if write.ops.len() < before {
            let bug = InjectedBug::SnapshotNamedBeforeData;
            let effect = BugEffect::SnapshotNotSynced;
            out.events.push(Event::InjectedBug { bug, effect });
        }
    }
}

#[cfg(test)]
mod tests;
