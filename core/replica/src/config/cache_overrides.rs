//! A server's own settings of the cache, where they depend on the cluster's level.
//!
//! [`Config::cache`](crate::Config::cache) is encoded by position, so it can't hold every setting,
//! and its defaults are those that an upgraded cluster keeps. Overrides add the other settings, and
//! higher limits for a new cluster. Level 11 changes some defaults in every cluster.
//!
//! A *new* cluster is one whose founding has overrides: see [`Rule::Overrides`].

use crate::legacy::{OVERRIDE_TABLES, Rule};
use flotilla_cache::{
    AUTO_CAPACITY, ClusterSettings, Config, HIGHEST_TTL_MAX, NamedSettings, PolicyKind,
    later_policy, level_of_list,
};
use flotilla_types::Level;
use std::slice;

/// Changes to [`Config::cache`](crate::Config::cache). They are ignored unless the cache accepts
/// them all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CacheOverrides {
    /// The changes that hold only in a new cluster.
    pub in_new_cluster: NamedSettings,
    /// The changes that hold in every cluster. They override `in_new_cluster`. The policy
    /// `volatile-lru` is set here too, because `Config` can't store it.
    pub in_every_cluster: NamedSettings,
    /// The changes that hold in every cluster from level 11 on. They override the other two lists,
    /// so a host removes those of the settings that its operator has chosen.
    pub from_level_eleven: NamedSettings,
}

impl CacheOverrides {
    /// Returns the overrides that go with [`Config::for_servers`](crate::Config::for_servers):
    /// limits above what applications send, and from level 11 on no eviction.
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
        let at_eleven = [
            ("policy", PolicyKind::NoEviction.to_string()),
            ("batch_operations", 1_000_000.to_string()),
            // Enough for a script to scan and delete a million keys. With much more, the slowest
            // commands would outlast the other servers' patience with a busy leader.
            ("work_units", 200_000_000.to_string()),
        ];
        CacheOverrides {
            in_new_cluster: defaults.map(|(name, value)| (name.into(), value)).into(),
            in_every_cluster: vec![("model_scores".into(), "false".into())],
            from_level_eleven: at_eleven.map(|(name, value)| (name.into(), value)).into(),
        }
    }

    /// Returns the settings of a new cluster, while it is below level 11.
    #[must_use]
    pub fn of_new_cluster(&self, config: &Config) -> ClusterSettings {
        self.of_new_cluster_at(Rule::Overrides.since(), config)
    }

    /// Returns the settings at `level` of a new cluster.
    #[must_use]
    pub fn of_new_cluster_at(&self, level: Level, config: &Config) -> ClusterSettings {
        let changes = [&self.in_new_cluster[..], &self.common_at(level)].concat();
        changed(config, &changes)
    }

    /// Returns the settings at `level` of a cluster whose founding has no overrides, or that was
    /// restored from a backup below level 11.
    pub(crate) fn of_older_cluster_at(&self, level: Level, config: &Config) -> ClusterSettings {
        changed(config, &self.common_at(level))
    }

    fn common_at(&self, level: Level) -> NamedSettings {
        let mut changes = self.in_every_cluster.clone();
        if level >= Level::ELEVEN {
            changes.extend_from_slice(&self.from_level_eleven);
        }
        changes
    }

    /// Tells whether there are overrides, and they count at this level.
    pub(crate) fn apply_at(&self, level: Level) -> bool {
        Rule::Overrides.holds_at(level) && *self != CacheOverrides::default()
    }

    /// Returns the overrides as strings, which recordings keep beside
    /// [`Config::named`](crate::Config::named).
    #[must_use]
    pub fn named(&self) -> NamedSettings {
        let lists = [
            &self.in_new_cluster,
            &self.in_every_cluster,
            &self.from_level_eleven,
        ];
        let settings = OVERRIDE_TABLES
            .into_iter()
            .zip(lists)
            .flat_map(|(table, list)| {
                list.iter()
                    .map(move |(name, value)| (format!("{table}{name}"), value.clone()))
            });
        settings.collect()
    }

    /// Adds a setting of [`CacheOverrides::named`]. Returns false for any other.
    pub fn add(&mut self, path: &str, value: &str) -> bool {
        let lists = [
            &mut self.in_new_cluster,
            &mut self.in_every_cluster,
            &mut self.from_level_eleven,
        ];
        for (table, list) in OVERRIDE_TABLES.into_iter().zip(lists) {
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
/// settings that `Config` lacks.
pub(crate) fn are_overridden(settings: &NamedSettings) -> bool {
    Rule::Overrides.holds_at(level_of_list(settings))
}
