//! Tells when the disks of a run exceed the guarantee for one bad disk, in `docs/design/README.md`.
//! Until then the cluster has one history, and every invariant holds.
//!
//! This follows from what happens in the run, and not from how the run was drawn. So it gives the
//! same answer for a replay, and a run that shrinking has taken beyond the guarantee fails no more.

use crate::invariants::rolls_back_disk;
use flotilla_raft::Event as RaftEvent;
use flotilla_replica::Event;
use flotilla_sim::{Node, Place, SimEventKind, Step, World};
use flotilla_types::{Index, NodeId, SmallMap};

/// Stands for damage that a server may find at any later start, so that it is never whole again.
const NEVER: Index = Index(u64::MAX);

#[derive(Clone, Debug, Default)]
pub(super) struct BadDisks {
    /// The servers that may have lost data, and have not caught up since.
    damaged: SmallMap<NodeId, Damage>,
    /// The highest index that any log has had.
    newest: Index,
    /// Whether the cluster ever had a single voter, whose writes no other server needs to have.
    had_single_voter: bool,
}

#[derive(Clone, Copy, Debug, Default)]
struct Damage {
    /// The server is whole again once it has stored and committed an entry after this one.
    lost: Index,
    may_go_unnoticed: bool,
}

impl BadDisks {
    /// Observes a step, and tells whether the guarantee no longer applies.
    pub(super) fn exceed_guarantee(&mut self, world: &World, step: &Step) -> bool {
        for replica in world.nodes().iter().filter_map(Node::replica) {
            let raft = replica.raft();
            self.newest = self.newest.max(raft.log().last().index);
            self.had_single_voter |= raft.membership().voters.len() == 1;
        }

        let mut misses_reports = false;
        for event in &step.events {
            if let Place::Node(node) = event.place {
                self.note_damage(world, node, &event.kind);
                let is_forgetful =
                    (self.damaged.get(&node)).is_some_and(|damage| damage.may_go_unnoticed);
                misses_reports |= is_forgetful && lacks_reports(world, node, &event.kind);
            }
        }

        self.damaged.retain(|node, damage| {
            let raft = world.member(*node).map(|replica| replica.raft());
            raft.is_none_or(|raft| raft.commit().min(raft.durable_last()) <= damage.lost)
        });

        let has_forgetful = self.damaged.values().any(|damage| damage.may_go_unnoticed);
        let lacks_copies = self.damaged.len() > 1 || self.had_single_voter;
        misses_reports || (has_forgetful && lacks_copies)
    }

    fn note_damage(&mut self, world: &World, node: NodeId, event: &SimEventKind) {
        let (lost, may_go_unnoticed) = match event {
            SimEventKind::DiskRestored { .. }
            | SimEventKind::FileTorn { .. }
            | SimEventKind::Initialized => (self.newest, true),
            SimEventKind::BitFlipped { .. } => (NEVER, rolls_back_disk(world, node, event)),
            SimEventKind::DiskWiped { .. } => (self.newest, false),
            SimEventKind::FileRemoved { .. }
            | SimEventKind::SyncsWillFail { .. }
            | SimEventKind::ClusterEdited { .. } => (NEVER, false),
            _ => return,
        };

        let damage = self.damaged.get_or_default(node);
        damage.lost = damage.lost.max(lost);
        damage.may_go_unnoticed |= may_go_unnoticed;
    }
}

/// Tells whether the event shows that a server goes on without what another one has: it doesn't ask
/// at its start, gets no answer in time, or gives up on an entry whose reporter can't be elected.
fn lacks_reports(world: &World, node: NodeId, event: &SimEventKind) -> bool {
    match event {
        SimEventKind::Replica(Event::Started { .. }) => {
            let replica = world.node(node).replica();
            replica.is_some_and(|replica| !replica.config().raft.start_check)
        }
        SimEventKind::Replica(Event::Raft(RaftEvent::ReportsCollected { silent, .. })) => {
            !silent.is_empty()
        }
        SimEventKind::Replica(Event::Raft(RaftEvent::ReportExpired { .. })) => true,
        _ => false,
    }
}
