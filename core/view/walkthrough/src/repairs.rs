//! Chooses and names the repairs that a walkthrough offers for the simulator's active faults.

use super::ending::{has_majority, leader};
use flotilla_frame::model::{NextExperiment, RepairView};
use flotilla_raft::Standing;
use flotilla_sim::{Action, Fault, LinkFault, ServerFault, World};
use flotilla_types::NodeId;

/// Returns the repairs, that of the most severe fault first. One repair covers all links that have
/// the same fault.
pub fn all(world: &World) -> Vec<RepairView> {
    let mut repairs: Vec<RepairView> = Vec::new();
    for fault in world.faults() {
        if !needs_repair(world, fault) {
            continue;
        }
        let Some(name) = name(fault) else {
            continue;
        };
        let mut actions = fault.repair(world);
        match repairs.iter_mut().find(|repair| repair.name == name) {
            Some(shared) => {
                actions.retain(|action| !shared.actions.contains(action));
                shared.actions.extend(actions);
            }
            None => repairs.push(RepairView { name, actions }),
        }
    }
    repairs
}

/// Returns an experiment for each repair of [`all`], in the same order.
pub(super) fn offered(world: &World) -> Vec<NextExperiment> {
    let repairs = all(world).into_iter().enumerate();
    let experiments = repairs.map(|(index, repair)| match repair.actions[..] {
        [Action::Heal {}] => NextExperiment::Heal,
        [Action::Restart { node }] => NextExperiment::Restart { server: node.0 },
        [Action::Resume { node }] => NextExperiment::Resume { server: node.0 },
        [Action::ResumeDisk { node }] => NextExperiment::ResumeDisk { server: node.0 },
        _ => NextExperiment::Repair { index },
    });
    experiments.collect()
}

/// Tells whether a fault matters to the cluster. Without a working leader all do, because the
/// servers may disagree about who is a member.
fn needs_repair(world: &World, fault: Fault) -> bool {
    if world.is_replay() {
        return false;
    }
    let Some(leader) = leader(world).filter(|leader| has_majority(world, leader)) else {
        return true;
    };
    match fault {
        Fault::Server { node, .. } => {
            leader.raft().membership().standing(node) != Standing::NonMember
        }
        Fault::HeldTimers => false,
        Fault::Link { .. } | Fault::BrokenModelService => true,
    }
}

/// Returns the label of a fault's repair, or `None` if it has no repair.
fn name(fault: Fault) -> Option<String> {
    let name = match fault {
        Fault::Server { kind, node } => return name_on_server(kind, node),
        Fault::Link { kind, .. } => match kind {
            LinkFault::Cut => "Heal the network",
            LinkFault::TotalLoss | LinkFault::PartialLoss => "Stop the message loss",
            LinkFault::Stalled | LinkFault::SizeLimit => "Remove the message size limit",
            LinkFault::Undialable => "Allow connections again",
            LinkFault::Slow => "Speed up the slow links",
        },
        Fault::HeldTimers => "Release the timers",
        Fault::BrokenModelService => "Repair the model service",
    };
    Some(name.into())
}

fn name_on_server(fault: ServerFault, node: NodeId) -> Option<String> {
    Some(match fault {
        ServerFault::Down | ServerFault::DiskError => format!("Restart {node}"),
        ServerFault::OutOfSpace => format!("Make room, then restart {node}"),
        ServerFault::UnusableData => format!("Wipe {node}'s disk, then restart it"),
        ServerFault::Diverged => return None,
        ServerFault::Paused => format!("Resume {node}"),
        ServerFault::WrongCluster => format!("Restart {node} with the right cluster id"),
        ServerFault::HungDisk | ServerFault::PartlyHungDisk => format!("Resume {node}'s disk"),
        ServerFault::Throttled => format!("Stop throttling {node}"),
        ServerFault::Slow => format!("Restore {node}'s speed"),
        ServerFault::SlowDisk | ServerFault::LimitedDiskBandwidth => {
            format!("Restore {node}'s disk speed")
        }
        ServerFault::FailingSyncs => format!("Repair {node}'s disk"),
        ServerFault::SmallDisk => format!("Make room on {node}'s disk"),
        ServerFault::CorruptFile => format!("Restart {node}, so it checks its disk"),
        ServerFault::DriftingClock | ServerFault::WrongCalendar => {
            format!("Correct {node}'s clock")
        }
    })
}
