//! Checks that a server could start again at any moment: after a power failure, and even if its
//! newest snapshot is corrupted. Few runs crash a server at the right moment, so this check
//! recovers copies of its disk.

use crate::Checker;
use flotilla_raft::Raft;
use flotilla_replica::Event;
use flotilla_sim::{Place, SimDisk, SimEventKind, Step, Survivors, World};
use flotilla_storage::{Completeness, Identity, Recovered, recover, survey};
use flotilla_types::{Incarnation, NodeId, Position, SmallSet};

#[derive(Clone, Debug, Default)]
pub(crate) struct RecoverabilityChecker {
    /// Snapshots that came from a leader. The log may have a gap before such a snapshot, so the
    /// older one can't replace it if it is corrupted.
    installed: SmallSet<(NodeId, Position)>,
    /// The number of disks that were recovered.
    pub(crate) compared: u64,
}

impl RecoverabilityChecker {
    /// Returns what a server would lack. A server is checked when it takes a snapshot.
    pub(crate) fn observe(
        &mut self,
        world: &World,
        step: &Step,
        checker: &Checker,
    ) -> Option<String> {
        step.events.iter().find_map(|event| {
            let (Place::Node(node), SimEventKind::Replica(event)) = (event.place, &event.kind)
            else {
                return None;
            };
            match event {
                Event::Raft(flotilla_raft::Event::SnapshotInstalled { covers, .. }) => {
                    self.installed.insert((node, *covers));
                    None
                }
                Event::SnapshotTaken { .. } if !checker.is_disk_damaged(node) => {
                    self.compared += 1;
                    self.check(world, node)
                }
                _ => None,
            }
        })
    }

    fn check(&self, world: &World, node: NodeId) -> Option<String> {
        let replica = world.node(node).replica()?;
        let disk = world.node(node).device().disk();
        let unsynced = disk.unsynced();
        for survivors in [Survivors::default(), Survivors::everything(&unsynced)] {
            let mut disk = disk.clone();
            disk.crash(&survivors);
            let lacks = |disk: &SimDisk| missing(disk, replica.raft());
            if let Some(why) = lacks(&disk) {
                return Some(format!(
                    "{node} could not restart after a power failure: {why}"
                ));
            }

            let snapshots: Vec<_> = replica.wal().snapshots().collect();
            if let [_, newest] = snapshots[..]
                && !self.installed.contains(&(node, newest.position))
                && disk.flip_bit(&newest.file, newest.len / 2, 0).is_ok()
                && let Some(why) = lacks(&disk)
            {
                return Some(format!(
                    "{node} needs its newest snapshot, and keeps two: {why}"
                ));
            }
        }
        None
    }
}

/// What recovery does not find, although the server has stored it.
fn missing(disk: &SimDisk, raft: &Raft) -> Option<String> {
    if raft.is_unsynced() {
        return None;
    }
    let found = match recovered(disk)? {
        Ok(found) => found,
        Err(why) => return Some(why),
    };
    let stored = raft.durable_last();
    let last = found.entries.last();
    let last = last.map_or_else(|| covered(&found), |entry| entry.position);
    if last.index < stored {
        return Some(format!(
            "its log would end at {last}, and {stored} is stored"
        ));
    }
    None
}

/// What a server would start with; the error says why it could not go on as before. `None` if it
/// has no log yet.
pub(crate) fn recovered(disk: &SimDisk) -> Option<Result<Recovered, String>> {
    let owner = survey(disk).ok()?.owner()?;
    // Recovery uses the new incarnation only if data is missing.
    let incarnation = Incarnation(owner.incarnation.0.saturating_add(1));
    let identity = Identity {
        incarnation,
        ..owner
    };
    let found = recover(disk, identity, &flotilla_storage::Config::default());
    Some(match found {
        Err(error) => Err(error.to_string()),
        Ok(Recovered {
            completeness: Completeness::MayBeIncomplete(cases),
            ..
        }) => Err(format!("data may be missing ({cases:?})")),
        Ok(found) => Ok(found),
    })
}

/// The last entry that the recovered snapshot covers.
pub(super) fn covered(found: &Recovered) -> Position {
    let snapshot = found.snapshot.as_ref();
    snapshot.map_or(Position::ZERO, |file| file.mark.position)
}

#[cfg(test)]
mod tests {
    use super::RecoverabilityChecker;
    use crate::Checker;
    use flotilla_sim::{Action, Scenario, TimedAction, World};
    use flotilla_types::{Instant, NodeId, with_header};
    use std::sync::Arc;

    const SNAPSHOTS: &str = with_header!(
        "name = \"snapshots\"
        end = \"5s\"
        nodes = 3
        actions = [
            { at = \"1s\", do = \"write\", client = 1, keys = 60, prefix = \"k\" },
            { at = \"4s\", do = \"take_snapshot\", node = 1 },
        ]
        snapshot = { entries = 20 }"
    );

    /// What server 1 would lack if a bit of this file is flipped, and the snapshots that it keeps.
    fn lacks(segment_bytes: u64, damaged: Option<&str>) -> (Option<String>, Vec<String>) {
        let mut scenario = Scenario::parse(SNAPSHOTS).expect("well-formed");
        scenario.server.storage.segment_bytes = segment_bytes;
        let flip = |file: &str| TimedAction {
            at: Instant(3_000_000),
            action: Action::Corrupt {
                node: NodeId(1),
                file: file.into(),
                offset: 100,
                bit: 0,
            },
        };
        scenario.actions.splice(1..1, damaged.map(flip));

        let mut world = World::new(Arc::new(scenario));
        let mut recoverability = RecoverabilityChecker::default();
        let mut lacks = None;
        let mut kept = Vec::new();

        while let Some(step) = world.step().filter(|step| step.time.0 < 5_000_000) {
            if step.time.0 < 4_000_000 {
                let replica = world.node(NodeId(1)).replica().expect("it runs");
                let snapshots = replica.wal().snapshots();
                kept = snapshots.map(|mark| mark.file.clone()).collect();
            }
            // This checker does not know of the damage.
            lacks = lacks.or(recoverability.observe(&world, &step, &Checker::default()));
        }
        (lacks, kept)
    }

    #[test]
    fn a_server_needs_its_log_and_one_of_two_snapshots() {
        let (log, _) = lacks(1 << 20, Some("wal-00000001.log"));
        let log = log.expect("the only segment is damaged");
        assert!(log.starts_with("n1 could not restart"), "{log}");
        // Small segments, so that the log does not reach back to the first entry.
        let (nothing, snapshots) = lacks(1_000, None);
        assert_eq!((nothing, snapshots.len()), (None, 2));
        let (older, _) = lacks(1_000, Some(&snapshots[0]));
        let older = older.expect("the newest snapshot is the only one left");
        assert!(older.starts_with("n1 needs its newest snapshot"), "{older}");
    }
}
