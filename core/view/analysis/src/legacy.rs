//! What the recordings of earlier releases lack.

use flotilla_sim::{Node, World};
use flotilla_types::Level;

/// The note for a recording that has requests between servers, but no commands of clients.
pub(crate) const NO_CONNECTIONS: &str = "This recording lacks connections and the calls of scripts, which servers record since release 0.3.0. It lists what servers asked of each other, so clients may have waited longer.";

fn levels(world: &World) -> impl Iterator<Item = Level> {
    let servers = world.nodes().iter().filter_map(Node::state);
    servers.map(|server| server.cache.level())
}

/// Tells whether a recording has only descriptions of requests, as at level 1.
pub(crate) fn only_describes_requests(world: &World) -> bool {
    levels(world).all(|level| level == Level::ONE)
}

/// Tells whether a server runs at level 2, whose release recorded no connections.
pub(crate) fn may_omit_connections(world: &World) -> bool {
    levels(world).any(|level| level == Level::TWO)
}
