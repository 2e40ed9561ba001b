//! What happens only at old feature levels, and what their recordings lack.

use flotilla_cache::Founding;
use flotilla_sim::{Node, World};
use flotilla_types::Level;

/// Why a server takes a snapshot when its cluster leaves the first level.
pub(crate) const SNAPSHOT_AFTER_RAISE: &str =
    "What the entries of level 1 do depends on its own settings.";

/// Tells whether a founding is about its level. Up to level 2, it recorded only the cluster's
/// identity and settings.
pub(crate) fn names_level(founding: &Founding) -> bool {
    founding.level > Level::TWO
}

/// Tells whether a recording has only descriptions of requests, as at level 1.
pub(crate) fn only_describes_requests(world: &World) -> bool {
    let mut servers = world.nodes().iter().filter_map(Node::state);
    servers.all(|server| server.cache.level() == Level::ONE)
}
