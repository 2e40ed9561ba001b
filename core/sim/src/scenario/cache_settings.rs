//! Presents the table `[cache]` as one list of settings. A server stores them in two places: the
//! oldest in its `Config`, and later ones in `CacheOverrides`.

use super::model::Scenario;
use flotilla_cache::{AddedConfig, Config, EvictionPolicy};
use flotilla_replica::CacheOverrides;
use flotilla_types::{ConfigError, Level, Setting, Settings, units};

const POLICY: &str = "policy";

/// Sets a setting in `config` or `overrides`, wherever it belongs. The overrides stay sorted, so
/// the order of calls doesn't matter.
pub(crate) fn set_cache_setting(
    config: &mut Config,
    overrides: &mut CacheOverrides,
    name: &str,
    text: &str,
) -> Result<(), ConfigError> {
    let mut added = AddedConfig::default();
    let later = if name == POLICY {
        let policy = EvictionPolicy::read(Level::NEWEST, text);
        let policy = policy.map_err(|accepted| ConfigError::unread(name, text, accepted))?;
        config.policy = policy.nearest();
        policy.is_later().then(|| policy.to_string())
    } else if AddedConfig::has(name) {
        units::set(&mut added, name, text)?;
        added.check_ranges()?;
        let mut settings = added.settings().into_iter();
        settings
            .find(|setting| setting.given != setting.default)
            .map(|setting| setting.given)
    } else {
        return units::set(config, name, text);
    };

    let list = &mut overrides.in_every_cluster;
    list.retain(|(existing, _)| existing != name);
    list.extend(later.map(|value| (name.into(), value)));
    let order = added.settings();
    list.sort_by_key(|(name, _)| {
        order
            .iter()
            .take_while(|setting| setting.name != name)
            .count()
    });
    Ok(())
}

impl Scenario {
    /// Lists all settings of the cache, including the later ones that [`Scenario::tables`] lacks.
    #[must_use]
    pub fn cache_settings(&self) -> Vec<Setting> {
        let mut settings = self.server.cache.settings();
        settings.extend(AddedConfig::default().settings());
        for setting in &mut settings {
            let mut later = self.overrides.in_every_cluster.iter();
            if let Some((_, value)) = later.find(|(name, _)| name == setting.name) {
                setting.given.clone_from(value);
            }
            if setting.name == POLICY {
                let policies = EvictionPolicy::all_at(self.server.level);
                setting.choices = policies.map(EvictionPolicy::name).collect();
            }
        }
        settings
    }
}
