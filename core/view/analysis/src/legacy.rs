//! What the recordings of earlier releases lack.

use flotilla_sim::{Node, World};
use flotilla_types::Level;

/// The note for a recording that has requests between servers, but no commands of clients.
pub(crate) const NO_CONNECTIONS: &str = "This recording lacks connections and the calls of scripts, which servers record since release 0.3.0. It lists what servers asked of each other, so clients may have waited longer.";

/// Tells whether a server runs at level 2, whose release recorded no connections.
pub(crate) fn may_omit_connections(world: &World) -> bool {
    let mut servers = world.nodes().iter().filter_map(Node::state);
    servers.any(|server| server.cache.level() == Level::TWO)
}
