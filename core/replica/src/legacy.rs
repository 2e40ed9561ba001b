//! What differs in a state below [`Level::OLDEST`]. Any directory may end in entries of an old
//! level, and a server applies and replicates those until it reaches the first raise
//! (`status/first_raise.rs`). A server of a new cluster is in such a state before its first entry.

pub(crate) mod unfounded;

pub(crate) use flotilla_cache::{FOUNDED, UNFOUNDED};

use flotilla_cache::EvictionPolicy;
use flotilla_types::Level;

/// A rule that only the states from some level on follow.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Rule {
    /// The log has a founding, and the settings of the cache. `maxmemory` and the policies that
    /// refuse writes are in force, and digests cover encoded bytes.
    Founded,
    /// The overrides of `config/cache_overrides.rs` count. Levels 1 and 2 have only the values of
    /// `Config::cache`, and a cluster that rises from there keeps those limits.
    Overrides,
    /// Servers compare what their caches contain.
    ContentsCompared,
    /// Servers keep their promises for leases across restarts.
    Promises,
    /// A returning follower needs a match with its leader's history.
    Confirmation,
}

impl Rule {
    /// Returns the first level that has the rule.
    pub(crate) const fn since(self) -> Level {
        match self {
            Rule::Founded => FOUNDED,
            Rule::Overrides | Rule::ContentsCompared => Level::THREE,
            Rule::Promises | Rule::Confirmation => Level::NINE,
        }
    }

    pub(crate) fn holds_at(self, level: Level) -> bool {
        level >= self.since()
    }
}

/// Returns the version of a list of settings that lacks the defaults of level 11. Lists have one
/// from level 4 on, which added the policy `volatile-lru`.
pub(crate) fn settings_version_at(level: Level) -> Option<Level> {
    (level >= EvictionPolicy::LATER_LEVEL).then_some(EvictionPolicy::LATER_LEVEL)
}

/// The prefixes under which recordings store the lists of `CacheOverrides`, in the order of its
/// fields.
pub(crate) const OVERRIDE_TABLES: [&str; 3] = ["new_cluster.", "level_three.", "level_eleven."];

#[cfg(test)]
mod tests;
