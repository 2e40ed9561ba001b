//! The texts for what happens only at old feature levels.

use flotilla_cache::Founding;
use flotilla_types::Level;

/// Why a server takes a snapshot when its cluster leaves the first level.
pub(crate) const SNAPSHOT_AFTER_RAISE: &str =
    "What the entries of level 1 do depends on its own settings.";

/// Tells whether a founding is about its level. Up to level 2, it recorded only the cluster's
/// identity and settings.
pub(crate) fn names_level(founding: &Founding) -> bool {
    founding.level > Level::TWO
}
