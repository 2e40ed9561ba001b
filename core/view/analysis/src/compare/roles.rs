//! Maps a scenario's servers to those of a compared run, in which another server may lead.
//!
//! Whenever an action comes, the server that leads in this run takes the place of the one that led
//! in the scenario's own run. An action that changes or ends a lasting fault goes to the servers
//! that have that fault.

use flotilla_sim::{Action, LinkFault, LinkLimits, ServerFault, World, bounds};
use flotilla_types::NodeId;

/// The server of this run for each server of the scenario, in the order of their ids.
type Mapping = [NodeId; bounds::NODES as usize];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Server(ServerFault),
    Cut,
    /// Any change of a link's delay, bandwidth or loss.
    Link,
    SmallMessages,
    Dialing,
}

#[derive(Debug)]
struct Fault {
    kind: Kind,
    /// The affected servers, as the scenario names them.
    servers: Vec<NodeId>,
    /// The mapping that was used when the fault began.
    mapping: Mapping,
    is_over: bool,
}

#[derive(Debug)]
pub(super) struct Roles {
    mapping: Mapping,
    faults: Vec<Fault>,
}

/// Returns the kind of lasting fault that the action concerns, and whether it ends it.
fn lasting_fault(action: &Action) -> Option<(Kind, bool)> {
    let of_server =
        |fault: ServerFault, node| (Kind::Server(fault), fault.repair(node).contains(action));
    Some(match *action {
        Action::Crash { node, .. }
        | Action::Kill { node }
        | Action::ShutDown { node }
        | Action::Restart { node } => of_server(ServerFault::Down, node),
        Action::Pause { node } | Action::Resume { node } => of_server(ServerFault::Paused, node),
        Action::SlowServer { node, .. } => of_server(ServerFault::Slow, node),
        Action::Throttle { node, .. } | Action::StopThrottling { node } => {
            of_server(ServerFault::Throttled, node)
        }
        Action::SlowDisk { node, .. } => of_server(ServerFault::SlowDisk, node),
        // Both ways to slow a disk are one fault. The runs of saved comparisons depend on that.
        Action::LimitDisk { bandwidth, .. } => {
            (Kind::Server(ServerFault::SlowDisk), bandwidth.is_none())
        }
        Action::HangDisk { node }
        | Action::HangDiskPart { node, .. }
        | Action::ResumeDisk { node } => of_server(ServerFault::HungDisk, node),
        Action::ResizeDisk { node, .. } => of_server(ServerFault::SmallDisk, node),
        Action::FailSyncs { node, .. } => of_server(ServerFault::FailingSyncs, node),
        Action::DriftClock { node, .. } => of_server(ServerFault::DriftingClock, node),
        Action::SetCalendar { node, .. } => of_server(ServerFault::WrongCalendar, node),
        Action::MistypeCluster { node } | Action::CorrectCluster { node } => {
            of_server(ServerFault::WrongCluster, node)
        }

        Action::Isolate { .. } | Action::Partition { .. } | Action::Cut { .. } => {
            (Kind::Cut, false)
        }
        Action::Mend { .. } => (Kind::Cut, true),
        Action::BlockDialing { .. } => (Kind::Dialing, false),
        Action::AllowDialing { .. } => (Kind::Dialing, true),
        Action::SetLink { .. } => {
            let limits = action.link_change()?.limits;
            (Kind::Link, limits == LinkLimits::default())
        }
        Action::LimitMessages { bytes, .. } => (Kind::SmallMessages, bytes.is_none()),
        _ => return None,
    })
}

pub(super) fn ends_a_fault(action: &Action) -> bool {
    lasting_fault(action).is_some_and(|(_, ends)| ends)
}

pub(super) fn servers(action: &Action) -> Vec<NodeId> {
    let mut action = action.clone();
    action.servers_mut().into_iter().map(|node| *node).collect()
}

/// Returns the leader, unless it is paused or reaches no majority, and so is about to be replaced.
///
/// It differs from `connectivity::has_leader`, and the runs of saved comparisons depend on that.
pub(super) fn working_leader(world: &World) -> Option<NodeId> {
    let leader = world.leader()?;
    let node = world.node(leader);
    let voters = &node.replica()?.raft().membership().voters;
    let is_cut = |from, to| world.blocking_fault(from, to) == Some(LinkFault::Cut);
    let is_reached = |other: &&NodeId| {
        let runs = |node: &flotilla_sim::Node| node.id() == **other && node.replica().is_some();
        world.nodes().iter().any(runs) && !is_cut(leader, **other) && !is_cut(**other, leader)
    };
    let has_majority = 2 * voters.iter().filter(is_reached).count() > voters.len();
    (has_majority && !node.input_queue().is_paused()).then_some(leader)
}

fn identity_mapping() -> Mapping {
    std::array::from_fn(|index| NodeId(index as u32 + 1))
}

impl Default for Roles {
    fn default() -> Roles {
        Roles {
            mapping: identity_mapping(),
            faults: Vec::new(),
        }
    }
}

impl Roles {
    /// Maps the scenario's leader to this run's leader, by swapping two servers.
    pub fn follow_leader(&mut self, scenario_leader: NodeId, current_leader: NodeId) {
        if let Some(index) = self.mapping.iter().position(|node| *node == current_leader) {
            self.mapping.swap(index, scenario_leader.0 as usize - 1);
        }
    }

    /// Maps each server to itself again.
    pub fn reset(&mut self) {
        self.mapping = identity_mapping();
    }

    /// Translates an action to the servers of this run, and remembers any lasting fault.
    pub fn translate(&mut self, action: &Action) -> Action {
        let named = servers(action);
        let mut mapping = self.mapping;
        if let Some((kind, ends)) = lasting_fault(action) {
            // Healing one link belongs to any open cut that shares a server with it. Other actions
            // belong to a fault that affects all of their servers.
            let is_same = |fault: &&Fault| {
                let is_affected = |node| fault.servers.contains(node);
                fault.kind == kind
                    && match kind {
                        Kind::Cut => ends && !fault.is_over && named.iter().any(is_affected),
                        _ => named.iter().all(is_affected),
                    }
            };
            let earlier = self.faults.iter().rfind(is_same);
            if let Some(earlier) = earlier.filter(|earlier| ends || !earlier.is_over) {
                mapping = earlier.mapping;
            }
            self.faults.push(Fault {
                kind,
                servers: named,
                mapping,
                is_over: ends,
            });
        }

        let mut action = action.clone();
        for node in action.servers_mut() {
            *node = mapping[node.0 as usize - 1];
        }
        action
    }
}
