//! The model of a world's active faults: the target of each, what it prevents, and its repair.
//!
//! Faults are derived from the world's state on demand, so the model can't change a history. It
//! covers lasting conditions, and not one-off events such as a dropped message. The invariants and
//! the oracle of the playground's steps must not use it, because they check it.

mod link;
mod server;

pub use link::LinkFault;
pub use server::ServerFault;

use crate::model_service::ServiceMode;
use crate::node::Node;
use crate::scenario::Action;
use crate::world::World;
use flotilla_types::NodeId;

/// An active fault and its target.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// A fault in one direction of a link.
    Link {
        kind: LinkFault,
        from: NodeId,
        to: NodeId,
    },
    Server {
        kind: ServerFault,
        node: NodeId,
    },
    HeldTimers,
    BrokenModelService,
}

/// What a fault prevents, from the most to the least severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Prevents {
    /// Messages that are sent over the link don't arrive.
    Delivery,
    /// The server handles none of the cluster's messages.
    Participation,
    /// The server can't persist entries or votes, so it counts toward no majority.
    Persistence,
    /// No election starts by itself.
    Elections,
    /// Some work is slow or stuck, which can take the cluster seconds to notice.
    TimelyProgress,
    /// Consensus is unaffected for now.
    Nothing,
}

impl Fault {
    #[must_use]
    pub fn prevents(self) -> Prevents {
        match self {
            Fault::Link { kind, .. } => kind.prevents(),
            Fault::Server { kind, .. } => kind.prevents(),
            Fault::HeldTimers => Prevents::Elections,
            Fault::BrokenModelService => Prevents::Nothing,
        }
    }

    /// Returns the actions that end the fault, or none if it has no safe repair.
    #[must_use]
    pub fn repair(self, world: &World) -> Vec<Action> {
        match self {
            Fault::Link { kind, from, to } => kind.repair(world, from, to),
            Fault::Server { kind, node } => kind.repair(node),
            Fault::HeldTimers => vec![Action::ReleaseTimers {}],
            Fault::BrokenModelService => vec![Action::ModelService {
                mode: ServiceMode::Works,
            }],
        }
    }
}

impl World {
    /// Lists the active faults, the most severe first.
    #[must_use]
    pub fn faults(&self) -> Vec<Fault> {
        let ids = || self.nodes().iter().map(Node::id);
        let mut faults = Vec::new();
        for node in ids() {
            let kinds = self.node(node).faults();
            faults.extend(kinds.map(|kind| Fault::Server { kind, node }));
        }
        for (from, to) in ids().flat_map(|from| ids().map(move |to| (from, to))) {
            let kinds = self.link_faults(from, to);
            faults.extend(kinds.map(|kind| Fault::Link { kind, from, to }));
        }
        if self.are_timers_held() {
            faults.push(Fault::HeldTimers);
        }
        if self.service().mode() != ServiceMode::Works {
            faults.push(Fault::BrokenModelService);
        }

        faults.sort_by_key(|fault| (fault.prevents(), *fault));
        faults
    }
}
