//! Servers that the others can't dial, as while a new name doesn't resolve yet.
//!
//! Such a server still opens its own connections, and Raft's messages to it use those. Forwarded
//! requests and repeated heartbeats need a connection that their sender has dialed, so they are
//! lost. Two such servers have no connection with each other at all.

use super::{Address, Network, Payload, servers};
use crate::world::World;
use crate::world::step::{Place, SimEventKind};
use flotilla_types::NodeId;

impl Network {
    #[must_use]
    pub fn is_undialable(&self, node: NodeId) -> bool {
        self.undialable.contains(&node)
    }

    /// Returns both directions between each two servers of which neither can dial the other.
    pub(super) fn unconnected(&self) -> impl Iterator<Item = (NodeId, NodeId)> + '_ {
        let all = || self.undialable.iter().copied();
        let pairs = all().flat_map(move |from| all().map(move |to| (from, to)));
        pairs.filter(|(from, to)| from != to)
    }

    /// Tells whether a message between two machines needs a connection that can't be dialed.
    pub(super) fn lacks_connection(&self, from: Address, to: Address, payload: &Payload) -> bool {
        matches!(payload, Payload::Request(_))
            && servers(from, to).is_some_and(|(_, receiver)| self.is_undialable(receiver))
    }
}

impl World {
    pub(crate) fn block_dialing(&mut self, node: NodeId) {
        self.network.undialable.insert(node);
        self.record(Place::Node(node), SimEventKind::DialingBlocked);
    }

    pub(crate) fn allow_dialing(&mut self, node: NodeId) {
        self.network.undialable.remove(&node);
        self.record(Place::Node(node), SimEventKind::DialingAllowed);
    }
}
