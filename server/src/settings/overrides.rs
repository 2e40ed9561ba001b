//! The settings of the cache that depend on the cluster's level. The level is the version of the
//! replicated behavior that all servers have agreed on.

use super::{Given, ServerSettings, SettingsError, no_limit};
use flotilla_cache::{AUTO_CAPACITY, AddedConfig, ClusterSettings, EvictionPolicy, NamedSettings};
use flotilla_replica::{CacheOverrides, Config};
use flotilla_types::{ConfigError, Level, Setting, Settings, units};

const POLICY: &str = "cache.policy";

impl Given {
    /// Returns the eviction policy's name as it was given, which may be one of Redis's names.
    pub(super) fn policy_name(&self) -> Option<String> {
        self.texts.get(POLICY).map(|(name, _)| name.clone())
    }

    /// Returns the names of the cache settings that were given.
    pub(super) fn chosen_in_cache(&self) -> Vec<String> {
        let names = self.texts.keys();
        Vec::from_iter(names.filter_map(|path| Some(path.strip_prefix("cache.")?.into())))
    }

    /// Removes the cache settings that [`Config::cache`] can't hold from `self`, and returns them
    /// as overrides. The others stay, and replace the defaults of a new cluster.
    pub(super) fn cache_overrides(&mut self) -> Result<CacheOverrides, SettingsError> {
        let mut overrides = CacheOverrides::for_servers();
        if self
            .texts
            .get("model.url")
            .is_some_and(|(url, _)| !url.is_empty())
        {
            overrides
                .in_every_cluster
                .push(("model_scores".into(), "true".into()));
        }

        if let Some((name, source)) = self.texts.get_mut(POLICY) {
            let policy = EvictionPolicy::from_typed(name).map_err(|accepted| {
                SettingsError::new(&*source, ConfigError::unread(POLICY, name, accepted))
            })?;
            // `Config` gets the nearest policy that it can store. Any other becomes an override.
            *name = policy.nearest().to_string();
            if policy.is_later() {
                overrides
                    .in_every_cluster
                    .push(("policy".into(), policy.to_string()));
            }
        }

        let mut chosen = NamedSettings::new();
        for (name, _) in ClusterSettings::default().named() {
            let path = format!("cache.{name}");
            let Some((text, source)) = self.texts.get(&path).cloned() else {
                continue;
            };
            chosen.push((name.clone(), text.clone()));
            for defaults in [
                &mut overrides.in_new_cluster,
                &mut overrides.from_level_eleven,
            ] {
                defaults.retain(|(known, _)| *known != name);
            }
            if AddedConfig::has(&name) {
                units::set(&mut AddedConfig::default(), &name, &text)
                    .map_err(|error| SettingsError::new(&source, error.within("cache")))?;
            }
            if AddedConfig::has(&name) || text.eq_ignore_ascii_case(AUTO_CAPACITY) {
                self.texts.remove(&path);
                overrides.in_every_cluster.push((name, text));
                let valid =
                    ClusterSettings::default().with(Level::NEWEST, &overrides.in_every_cluster);
                valid.map_err(|error| SettingsError::new(source, error))?;
            }
        }

        // Below level 11, a downgrade would take the other capacity for an edit, and evict keys.
        overrides
            .from_level_eleven
            .extend(no_limit::capacity_for(&chosen));
        Ok(overrides)
    }
}

impl ServerSettings {
    /// Returns the cache settings that the operator has chosen, with their values.
    pub(crate) fn chosen_cache_settings(&self) -> NamedSettings {
        let mut all = self.cache.of_new_cluster(&self.core.cache).named();
        all.retain(|(name, _)| self.chosen_in_cache.contains(name));
        all
    }
}

/// Returns the tables of the core, each with its name and its description. The values are the
/// defaults of a new cluster.
pub(crate) fn described_tables() -> [(&'static str, String, Vec<Setting>); 8] {
    let mut config = Config::for_servers();
    let cache = CacheOverrides::for_servers().of_new_cluster_at(Level::NEWEST, &config.cache);
    config.tables().map(|(table, declared)| {
        let mut all = declared.settings();
        if table == "cache" {
            all.extend(cache.added.settings());
            for (setting, (_, value)) in all.iter_mut().zip(cache.named()) {
                setting.given = value;
                if setting.name == "policy" {
                    let all = EvictionPolicy::all_at(Level::NEWEST);
                    setting.choices = all.map(EvictionPolicy::name).collect();
                }
            }
        }
        (table, declared.about(), all)
    })
}
