//! Puts a snapshot of another cluster on the disk of a server.

use crate::disk::SimDisk;
use crate::scenario::{Action, Operation, Scenario, TimedAction};
use crate::world::World;
use crate::world::step::{Place, SimEventKind};
use flotilla_replica::ClientId;
use flotilla_storage::{Disk, Identity, open_snapshot, save_snapshot};
use flotilla_types::{Index, Instant, NodeId, Position};
use std::sync::Arc;

/// How many entries the snapshot is ahead of every server.
const AHEAD: u64 = 1_000;

const OTHER_CLUSTER: &str = r#"flotilla = 10
name = "Another cluster"
end = "2s"
nodes = 1
actions = [
  { at = "500ms", do = "write", client = 1, keys = 5, prefix = "old-" },
  { at = "1s", do = "take_snapshot", node = 1 },
]
"#;

/// When the other cluster writes one of this cluster's keys: between its two actions.
const RIVAL_WRITE_AT: Instant = Instant(800_000);

impl World {
    /// Makes a write that gives the key of this run's latest `SET` another value, so that a server
    /// that trusts the snapshot shows a wrong one.
    fn rival_write(&self) -> Option<TimedAction> {
        let done = self.scenario().actions[..self.actions_done()].iter();
        let (key, own_value) = done.rev().find_map(|timed| timed.action.as_set())?;
        let value = if own_value == "goat" { "yak" } else { "goat" };
        Some(TimedAction {
            at: RIVAL_WRITE_AT,
            action: Action::Ask {
                client: ClientId(1),
                operation: Operation::Put {
                    key,
                    value: value.into(),
                    ttl: None,
                },
            },
        })
    }

    /// Simulates a short run of another cluster, and copies its snapshot to `node`. The snapshot's
    /// index is simply raised, because simulating that many entries would slow down every replay.
    pub(super) fn add_foreign_snapshot(&mut self, node: NodeId) {
        if self.refuse_if_running(node) {
            return;
        }

        let mut scenario = Scenario::parse(OTHER_CLUSTER).expect("it is a valid scenario");
        // The cluster's id derives from the seed, so the other cluster needs a different seed.
        scenario.seed = self.scenario().seed ^ 1;
        scenario.actions.splice(1..1, self.rival_write());
        let end = scenario.end;
        let mut other = World::new(Arc::new(scenario));
        while other.step_before(Some(end)).is_some() {}

        let theirs = other.nodes[0].device.disk();
        let snapshot = theirs.list().into_iter().find_map(|info| {
            let bytes = theirs.read(&info.name).ok()?;
            let file = open_snapshot(&info.name, &bytes).ok()?;
            Some((file.data(&bytes), file))
        });
        let (data, file) = snapshot.expect("its server has taken a snapshot");

        // Relabel the snapshot, so that it looks newer than every log here.
        let last = self.nodes.iter().filter_map(|node| match node.replica() {
            Some(replica) => Some(replica.raft().log().last().index),
            None => Some(node.device.stored()?.last().index),
        });
        let index = last.max().unwrap_or(Index::ZERO).plus(AHEAD);
        let covers = Position::new(file.mark.position.term, index);
        let owner = Identity {
            node,
            ..file.identity
        };

        let mut disk = SimDisk::default();
        for op in save_snapshot(owner, covers, &data).1 {
            op.execute(&mut disk).expect("this disk has no limit");
        }
        self.node_mut(node).device.disk_mut().add(&disk.image());
        let cluster = owner.cluster;
        self.record(
            Place::Node(node),
            SimEventKind::ForeignSnapshotAdded { covers, cluster },
        );
    }
}
