//! A server's own settings of the cache, where they depend on the cluster's level.
//!
//! [`Config::cache`](crate::Config::cache) has the values for levels 1 and 2. A cluster that rises
//! from there keeps its limits, so other defaults hold only in one that was bootstrapped at level 3
//! or later.

use flotilla_cache::internal::{HIGHEST_TTL_MAX, later_policy, level_of_list};
use flotilla_cache::{AUTO_CAPACITY, ClusterSettings, Config, NamedSettings};
use flotilla_types::Level;
use std::slice;

/// Changes to [`Config::cache`](crate::Config::cache). They are ignored unless the cache accepts
/// them all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CacheOverrides {
    /// The changes that hold only in a cluster that was bootstrapped at level 3 or later.
    pub in_new_cluster: NamedSettings,
    /// The changes that hold in every cluster from level 3 on. They override `in_new_cluster`. The
    /// policy `volatile-lru` is set here too, and replaces `volatile-ttl` from level 4 on.
    pub from_level_three: NamedSettings,
}

/// The prefixes of the two lists' settings in a recording.
const TABLES: [&str; 2] = ["new_cluster.", "level_three."];

impl CacheOverrides {
    /// Returns the overrides that go with [`Config::for_servers`](crate::Config::for_servers):
    /// limits above what applications send.
    #[must_use]
    pub fn for_servers() -> CacheOverrides {
        let defaults = [
            ("capacity_bytes", AUTO_CAPACITY.into()),
            ("value_bytes", (16 << 20).to_string()),
            ("batch_operations", 200_000.to_string()),
            ("batch_bytes", (32 << 20).to_string()),
            ("found_bytes", (64 << 20).to_string()),
            ("ttl_max", HIGHEST_TTL_MAX.to_string()),
            ("script_bytes", (512 << 20).to_string()),
            ("subscriptions", 250_000.to_string()),
        ];
        CacheOverrides {
            in_new_cluster: defaults.map(|(name, value)| (name.into(), value)).into(),
            from_level_three: vec![("model_scores".into(), "false".into())],
        }
    }

    /// The settings with which a server bootstraps a cluster at level 3 or later.
    #[must_use]
    pub fn of_new_cluster(&self, config: &Config) -> ClusterSettings {
        let changes = [&self.in_new_cluster[..], &self.from_level_three].concat();
        changed(config, &changes)
    }

    /// Returns the settings for a cluster that has risen to level 3, or was restored from a backup.
    pub(crate) fn of_older_cluster(&self, config: &Config) -> ClusterSettings {
        changed(config, &self.from_level_three)
    }

    /// Tells whether there are overrides, and they count at this level.
    pub(crate) fn apply_at(&self, level: Level) -> bool {
        level >= Level::THREE && *self != CacheOverrides::default()
    }

    /// Returns the overrides as strings, which recordings keep beside
    /// [`Config::named`](crate::Config::named).
    #[must_use]
    pub fn named(&self) -> NamedSettings {
        let lists = [&self.in_new_cluster, &self.from_level_three];
        let settings = TABLES.into_iter().zip(lists).flat_map(|(table, list)| {
            list.iter()
                .map(move |(name, value)| (format!("{table}{name}"), value.clone()))
        });
        settings.collect()
    }

    /// Adds a setting of [`CacheOverrides::named`]. Returns false for any other.
    pub fn add(&mut self, path: &str, value: &str) -> bool {
        let lists = [&mut self.in_new_cluster, &mut self.from_level_three];
        for (table, list) in TABLES.into_iter().zip(lists) {
            if let Some(name) = path.strip_prefix(table) {
                list.push((name.into(), value.into()));
                return true;
            }
        }
        false
    }
}

/// Returns `config` with the changes, or without them if the cache refuses one.
fn changed(config: &Config, changes: &[(String, String)]) -> ClusterSettings {
    let unchanged = ClusterSettings::from(config.clone());
    let mut changes = changes.to_vec();
    // A policy of a later level counts only while `config` names its substitute for lower levels,
    // as `volatile-ttl` is for `volatile-lru`.
    changes.retain(|change| {
        later_policy(slice::from_ref(change)).is_none_or(|policy| policy.nearest() == config.policy)
    });
    unchanged.with(Level::NEWEST, &changes).unwrap_or(unchanged)
}

/// Whether these settings of a founding or a server were made with overrides. Only those have the
/// settings of level 3.
pub(crate) fn are_overridden(settings: &NamedSettings) -> bool {
    level_of_list(settings) >= Level::THREE
}
