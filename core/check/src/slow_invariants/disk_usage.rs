//! Checks that the log in a server's data directory stays within its bound, and that no
//! half-written snapshot is left behind.

use flotilla_replica::Event;
use flotilla_sim::{Node, Place, SimEventKind, Step, World};
use flotilla_types::NodeId;

/// An upper bound for the size of a request's entry in a run without faults.
pub(crate) const ENTRY_BYTES: u64 = 400;

#[derive(Clone, Debug, Default)]
pub(crate) struct DiskUsage {
    /// The number of directories that were measured.
    pub(crate) compared: u64,
}

impl DiskUsage {
    /// Returns whose directory is too large. It is largest when a snapshot has become durable.
    pub(crate) fn observe(
        &mut self,
        world: &World,
        step: &Step,
        entry_bytes: u64,
        is_bounded: impl Fn(NodeId) -> bool,
    ) -> Option<String> {
        step.events
            .iter()
            .find_map(|event| match (event.place, &event.kind) {
                (Place::Node(node), SimEventKind::Replica(Event::SnapshotDurable { .. }))
                    if is_bounded(node) =>
                {
                    self.compared += 1;
                    too_large(world, world.node(node), entry_bytes)
                }
                _ => None,
            })
    }
}

/// Reports a server whose log files exceed their bound. The log may reach back to the start of the
/// third newest snapshot, hence the factor 3.
pub(crate) fn too_large(world: &World, node: &Node, entry_bytes: u64) -> Option<String> {
    let replica = node.replica()?;
    let scenario = world.scenario();
    let files = node.device().disk().files().map(|file| file.info);
    let log: u64 = files
        .filter(|file| flotilla_storage::segment_sequence(&file.name).is_some())
        .map(|file| file.len)
        .sum();
    let clients = &scenario.clients;
    let in_flight =
        entry_bytes * u64::from(clients.count * clients.window.max(clients.connections));
    let bound =
        3 * (replica.log_allowance() + in_flight) + 4 * scenario.server.storage.segment_bytes;
    if log > bound {
        return Some(format!(
            "{} has {log} bytes of log, and the bound is {bound}",
            node.id()
        ));
    }
    None
}

/// Reports temporary snapshot files. An idle server writes no snapshot, so such a file is left over
/// from one that was given up.
pub(crate) fn half_stored_snapshots(world: &World) -> impl Iterator<Item = String> {
    let running = world.nodes().iter().filter(|node| node.replica().is_some());
    running.filter_map(|node| {
        let mut names = node.device().disk().files().map(|file| file.info.name);
        let name = names.find(|name| name.starts_with("snapshot-") && name.ends_with(".tmp"))?;
        Some(format!("{} has the half-stored snapshot {name}", node.id()))
    })
}
