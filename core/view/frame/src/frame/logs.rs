//! Builds the log strip: the playground's drawing of each server's log and snapshots, in rows along
//! one axis of indexes.
//!
//! `running.rs` makes the rows from a server's memory, and `files.rs` from a disk. `entries.rs`
//! groups entries that look alike.

pub mod entries;
pub(crate) mod files;
mod running;

use super::recovery::Recovery;
use crate::cluster::short_name;
use crate::model::{BarLook, BarView, LogRow, LogsView, ServerLog};
use files::Files;
use flotilla_sim::{Node, Status, Survivors, World};
use flotilla_storage::Identity;
use flotilla_types::{ClusterId, Incarnation, Index, NodeId, SmallMap};

/// Caches between frames the results that require reading a whole disk. They are valid for one
/// branch of a run.
#[derive(Debug, Default)]
pub struct Logs {
    /// The rows of servers that are down.
    disks: SmallMap<NodeId, Cached<DiskVersion, Vec<LogRow>>>,
    /// Each server's latest recovery, keyed by the step in which it started.
    recoveries: SmallMap<NodeId, Cached<u64, Option<Recovery>>>,
}

/// The cluster, the number of changes to the disk, and whether an error has stopped its server.
type DiskVersion = (ClusterId, u64, bool);

type Cached<K, V> = Option<(K, V)>;

/// Returns the cached value, and recomputes it first if its key has changed.
fn cached<K: PartialEq, V>(slot: &mut Cached<K, V>, key: K, make: impl FnOnce() -> V) -> &V {
    slot.take_if(|(cached_key, _)| *cached_key != key);
    let (_, value) = slot.get_or_insert_with(|| (key, make()));
    value
}

impl Logs {
    pub fn view(&mut self, world: &World) -> LogsView {
        let servers = world.nodes().iter().map(|node| self.server(world, node));
        LogsView {
            cluster: short_name(world.cluster()),
            servers: servers.collect(),
            key_recoveries: Vec::new(),
        }
    }

    /// Returns the server's latest recovery, or `None` after an ordinary start.
    pub fn recovery(&mut self, node: &Node) -> Option<&Recovery> {
        let start = node.last_start()?;
        let slot = self.recoveries.get_or_default(node.id());
        cached(slot, start.step, || Recovery::of(start)).as_ref()
    }

    fn server(&mut self, world: &World, node: &Node) -> ServerLog {
        if world.is_observed() {
            return ServerLog {
                id: node.id().0,
                rows: vec![super::observed::log_row(world, node)],
                recovery: None,
            };
        }

        let mut rows = match node.replica() {
            Some(replica) => running::rows(world, node, replica),
            None => self.on_disk(world, node).clone(),
        };

        // Turn `44 on its disk` into `at least 44 on its disk` for a recorded server that is down:
        // its disk may have finished a write that the recording lacks.
        if world.is_replay()
            && node.replica().is_none()
            && let Some(own_row) = rows.first_mut()
            && own_row
                .note
                .starts_with(|letter: char| letter.is_ascii_digit())
        {
            own_row.note.insert_str(0, "at least ");
        }

        let recovery = self.recovery(node);
        // A recovery in an earlier cluster says nothing about this one.
        let recovery = recovery.filter(|recovery| recovery.cluster() == world.cluster());
        rows.extend(recovery.map_or(Vec::new(), |recovery| recovery.set_aside(node)));
        ServerLog {
            id: node.id().0,
            rows,
            recovery: recovery.and_then(|recovery| recovery.view(world, node)),
        }
    }

    fn on_disk(&mut self, world: &World, node: &Node) -> &Vec<LogRow> {
        let device = node.device();
        let has_failed = matches!(node.status(), Status::Failed(_));
        let read = || {
            let identity = Identity {
                cluster: world.cluster(),
                node: node.id(),
                incarnation: Incarnation::FIRST,
            };
            let used = device.stored().and_then(|stored| stored.snapshot);
            let mut disk = device.disk().clone();
            if has_failed {
                // After a failed write, the page cache still has data that the disk never stored.
                disk.crash(&Survivors::default());
            }
            Files::read(&disk, identity).rows(used)
        };
        let slot = self.disks.get_or_default(node.id());
        cached(slot, (world.cluster(), device.changes(), has_failed), read)
    }
}

impl BarView {
    pub(crate) fn new(last: Index, label: String, look: BarLook) -> BarView {
        BarView {
            first: last.0.min(1),
            last: last.0,
            label,
            short: format!("to {last}"),
            look,
            is_snapshot: look != BarLook::File,
            percent: None,
            differs: false,
        }
    }

    pub fn snapshot(last: Index) -> BarView {
        BarView::new(last, format!("snapshot to {last}"), BarLook::Intact)
    }

    pub(crate) fn foreign(last: Index, what: &str, owner: String) -> BarView {
        let label = format!("{what} of {owner}");
        BarView {
            short: owner,
            ..BarView::new(last, label, BarLook::Foreign)
        }
    }

    pub(crate) fn file(label: String) -> BarView {
        BarView::new(Index::ZERO, label, BarLook::File)
    }
}
