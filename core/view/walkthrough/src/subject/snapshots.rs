//! Finds the snapshot that a step is about, and reads its keys.

use crate::fact::Fact;
use core::cmp::Reverse;
use flotilla_cache::Cache;
use flotilla_frame::frame::cache::value_text;
use flotilla_frame::model::{KeyName, SnapshotRole, StepSnapshot};
use flotilla_raft::Event as RaftEvent;
use flotilla_replica::{Event, cache_in_snapshot};
use flotilla_sim::{Place, SimEvent, SimEventKind, World};
use flotilla_storage::{Disk, Finding, SnapshotFile, survey};
use flotilla_types::{Index, NodeId, Rope};

/// How many of a snapshot's keys are shown.
const SHOWN_KEYS: usize = 3;
/// A larger snapshot is shown without its keys, because decoding it would delay the steps.
const MAX_DECODED_BYTES: u64 = 4 << 20;

/// Returns the snapshot that a generated step's headline is about. `world` is at its moment.
pub(crate) fn of_fact(world: &World, fact: &Fact) -> Option<StepSnapshot> {
    match fact {
        Fact::Happens(event) => of_event(world, event),
        Fact::Compacts { server, .. } => in_use(world, *server, SnapshotRole::OnDisk),
        Fact::Installs { follower, .. } => in_use(world, *follower, SnapshotRole::Installed),
        Fact::Recovers { server, stage, .. } => {
            let mut found = of_recovery(world, *server)?;
            // Only the last stage decides what becomes of the file.
            if *stage < 2 {
                found.role = SnapshotRole::OnDisk;
            }
            Some(found)
        }
        Fact::Skips { server, .. } | Fact::WrongData { server, .. } => trusted(world, *server),
        Fact::CheckFails { servers, .. } => trusted(world, *servers.first()?),
        _ => None,
    }
}

/// Returns the snapshot that an event is about. `world` is the state just after it.
pub(super) fn of_event(world: &World, event: &SimEvent) -> Option<StepSnapshot> {
    let Place::Node(server) = event.place else {
        return None;
    };
    match &event.kind {
        SimEventKind::Replica(Event::SnapshotTaken { covers, .. }) => {
            let replica = world.node(server).replica()?;
            let cache = (replica.applied() == *covers).then(|| replica.cache());
            Some(describe(server, covers.index, SnapshotRole::Taken, cache))
        }
        SimEventKind::Replica(Event::Raft(RaftEvent::SnapshotInstalled { .. })) => {
            in_use(world, server, SnapshotRole::Installed)
        }
        SimEventKind::Replica(Event::Recovery(_) | Event::ForeignSnapshotTrusted { .. }) => {
            of_recovery(world, server)
        }
        SimEventKind::ForeignSnapshotAdded { .. } => of_server(world, server),
        _ => None,
    }
}

/// Returns the snapshot that a server has: the one that it runs with, or else the one on its
/// disk that is farthest ahead.
pub(super) fn of_server(world: &World, server: NodeId) -> Option<StepSnapshot> {
    let node = world.nodes().iter().find(|node| node.id() == server)?;
    if node.replica().is_some() {
        return trusted(world, server).or_else(|| in_use(world, server, SnapshotRole::OnDisk));
    }
    let disk = node.device().disk();
    let file = files(disk).max_by_key(|file| file.mark.position.index)?;
    Some(of_file(world, server, disk, &file, SnapshotRole::OnDisk))
}

/// Returns the snapshot at which a running server's log begins.
fn in_use(world: &World, server: NodeId, role: SnapshotRole) -> Option<StepSnapshot> {
    let replica = world.node(server).replica()?;
    let snapshot = replica.raft().snapshot()?;
    let last = snapshot.covers.index;
    if replica.applied() == snapshot.covers {
        return Some(describe(server, last, role, Some(replica.cache())));
    }
    let cache = decode(world, &snapshot.data);
    Some(describe(server, last, role, cache.as_ref()))
}

/// Returns the snapshot that an injected bug has used at a server's latest start.
fn trusted(world: &World, server: NodeId) -> Option<StepSnapshot> {
    of_recovery(world, server).filter(|found| found.role == SnapshotRole::Trusted)
}

/// Returns the snapshot that a server's latest start has trusted unchecked, or has set aside.
fn of_recovery(world: &World, server: NodeId) -> Option<StepSnapshot> {
    let node = world.node(server);
    let start = node.last_start()?;
    let is_set_aside = |file: &SnapshotFile| {
        node.recovery().iter().any(
            |finding| matches!(finding, Finding::SetAside { file: name, .. } if *name == file.mark.file),
        )
    };

    let mut found = files(&start.disk);
    let (file, role) = match start.trusted {
        Some((covers, _)) => (
            found.find(|file| file.mark.position == covers)?,
            SnapshotRole::Trusted,
        ),
        None => (
            found
                .filter(is_set_aside)
                .max_by_key(|file| file.mark.position.index)?,
            SnapshotRole::SetAside,
        ),
    };
    Some(of_file(world, server, &start.disk, &file, role))
}

/// Returns the intact snapshot files on a disk.
fn files(disk: &dyn Disk) -> impl Iterator<Item = SnapshotFile> {
    let surveyed = survey(disk).unwrap_or_default().snapshots.into_iter();
    surveyed.filter_map(|snapshot| snapshot.content.ok())
}

fn of_file(
    world: &World,
    server: NodeId,
    disk: &dyn Disk,
    file: &SnapshotFile,
    role: SnapshotRole,
) -> StepSnapshot {
    let data = file.read(disk, 0, file.mark.len).ok();
    let cache = data.and_then(|data| decode(world, &data.into()));
    StepSnapshot {
        is_foreign: file.identity.cluster != world.cluster(),
        ..describe(server, file.mark.position.index, role, cache.as_ref())
    }
}

fn decode(world: &World, data: &Rope) -> Option<Cache> {
    if !data.has_bytes() || data.len() > MAX_DECODED_BYTES {
        return None;
    }
    cache_in_snapshot(&world.scenario().server, data)
}

/// Describes a snapshot of this cluster whose content, if it is known, is `cache`.
fn describe(
    server: NodeId,
    last: Index,
    role: SnapshotRole,
    cache: Option<&Cache>,
) -> StepSnapshot {
    let all = cache.into_iter().flat_map(Cache::iter);
    let mut keys = Vec::from_iter(all.map(|(_, cached)| cached));
    keys.sort_by_key(|cached| Reverse(cached.version));
    let values = keys.iter().take(SHOWN_KEYS).map(|cached| {
        let key = KeyName::new(cached.database(), cached.key());
        (key, value_text(cached))
    });
    StepSnapshot {
        server: server.0,
        last: last.0,
        role,
        is_foreign: false,
        values: values.collect(),
        more_keys: keys.len().saturating_sub(SHOWN_KEYS),
    }
}
