//! Checks what must hold even after an operator has made a majority lose its data: a server that
//! still has committed entries keeps them, and does not follow a leader that has others.

use flotilla_replica::internal::Event;
use flotilla_replica::{AppliedDigest, Replica};
use flotilla_sim::internal::{SimEventKind, Step};
use flotilla_sim::{Place, World};
use flotilla_types::{Fingerprint, Index, Level, List, NodeId, SmallMap};

/// A digest of each applied entry, from the first on.
type History = List<u64>;

#[derive(Clone, Debug, Default)]
pub(crate) struct DataLossChecker {
    /// The histories of the running servers, as far as they are known.
    applied: SmallMap<NodeId, History>,
    /// The history of every state seen so far, to recognize it after a restart or in a snapshot.
    by_digest: SmallMap<AppliedDigest, History>,
    /// Whether servers have lost data without knowing it. No other check holds then.
    pub(crate) is_majority_wrong: bool,
}

impl DataLossChecker {
    /// Returns which server has given up what it had applied.
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let mut wrong = None;
        for event in &step.events {
            let Place::Node(node) = event.place else {
                continue;
            };
            match &event.kind {
                SimEventKind::Initialized | SimEventKind::DiskRestored { .. } => {
                    self.is_majority_wrong = true
                }
                SimEventKind::Started { .. } => drop(self.applied.remove(&node)),
                SimEventKind::Replica(Event::Raft(
                    flotilla_raft::internal::Event::SnapshotInstalled { .. },
                )) => {
                    wrong = wrong.or(self.on_installed(world, node));
                }
                _ => {}
            }
        }

        let running = world.nodes().iter().filter_map(|node| node.replica());
        running.for_each(|replica| self.follow(replica));
        wrong
    }

    fn on_installed(&mut self, world: &World, node: NodeId) -> Option<String> {
        let before = self.applied.remove(&node)?;
        let replica = world.node(node).replica()?;
        let after = self.by_digest.get(&replica.applied_digest())?;
        if replica.level() <= Level::ONE {
            return None;
        }

        let index = first_difference(&before, after)?;
        Some(format!(
            "{node} gives up its committed entry {index} for a snapshot"
        ))
    }

    /// Extends the server's history to its applied index, or forgets it if the log lacks the
    /// entries.
    fn follow(&mut self, replica: &Replica) {
        let id = replica.id();
        let digest = replica.applied_digest();
        let applied = replica.applied().index;
        let before = self.applied.get(&id);
        if before.is_some_and(|history| history.len() as u64 == applied.0) {
            return;
        }

        let mut history = before
            .or(self.by_digest.get(&digest))
            .cloned()
            .unwrap_or_default();
        let new = replica
            .raft()
            .log()
            .range(Index(history.len() as u64), applied);
        history.extend(new.map(Fingerprint::of));

        if history.len() as u64 == applied.0 {
            self.by_digest.insert(digest, history.clone());
            self.applied.insert(id, history);
        } else {
            self.applied.remove(&id);
        }
    }

    /// Reports a server that still follows a leader with another history.
    pub(crate) fn unnoticed(&self, world: &World) -> Option<String> {
        let leader = world.leader()?;
        let history_of_leader = self.applied.get(&leader)?;
        self.applied.iter().find_map(|(node, history_of_node)| {
            let replica = world.node(*node).replica()?;
            let follows = replica.raft().leader() == Some(leader) && replica.level() > Level::ONE;
            if !follows {
                return None;
            }
            let index = first_difference(history_of_node, history_of_leader)?;
            Some(format!(
                "{node} follows {leader}, which has applied another entry {index}"
            ))
        })
    }
}

fn first_difference(one: &History, other: &History) -> Option<usize> {
    let offset = one
        .iter()
        .zip(other.iter())
        .position(|(one, other)| one != other);
    offset.map(|offset| offset + 1)
}
