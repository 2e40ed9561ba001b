//! Reads and changes the replicated settings by name. Which names and values are accepted depends
//! on the cluster's feature level.

use crate::config::{AddedConfig, CAPACITIES, Config, level_needed};
use crate::legacy::{FOUNDED, with_policy_of};
use crate::policy::EvictionPolicy;
use crate::{NamedSettings, OldRule, Refusal};
use flotilla_types::{ConfigError, Level, Settings, nearest};

/// A value of `capacity_bytes` that makes it `maxmemory`, but at least 1 GiB.
pub const AUTO_CAPACITY: &str = "auto";
const MIN_AUTO_CAPACITY: u64 = 1 << 30;
/// The largest value of `capacity_bytes`.
pub const MAX_CAPACITY: u64 = *CAPACITIES.end();

const CAPACITY: &str = "capacity_bytes";
pub(crate) const POLICY: &str = "policy";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterSettings {
    pub config: Config,
    /// The settings for which the stored `Config` has no fields.
    pub added: AddedConfig,
    /// Whether the capacity is [`AUTO_CAPACITY`]. `config` then has the resulting number.
    pub has_auto_capacity: bool,
    /// The policy, if it is too new for [`Config`], which then has the
    /// [nearest](EvictionPolicy::nearest) one.
    pub(crate) later_policy: Option<EvictionPolicy>,
}

impl From<Config> for ClusterSettings {
    fn from(config: Config) -> ClusterSettings {
        ClusterSettings {
            config,
            ..ClusterSettings::default()
        }
    }
}

impl AddedConfig {
    #[must_use]
    pub fn named(&self) -> NamedSettings {
        let all = self.settings().into_iter();
        all.map(|setting| (setting.name.into(), setting.given))
            .collect()
    }

    #[must_use]
    pub fn has(name: &str) -> bool {
        level_needed(name).is_some()
    }
}

/// Returns a list without the settings that need a higher level, and with a policy that the level
/// has.
#[must_use]
pub fn known_at(level: Level, mut named: NamedSettings) -> NamedSettings {
    named.retain(|(name, _)| level_needed(name).is_none_or(|needed| needed <= level));
    with_policy_of(level, named)
}

/// Infers the level for which a stored list of settings was written. The list has the order of
/// `config/table.rs`, so its last name needs the highest level.
#[must_use]
pub fn level_of_list(named: &[(String, String)]) -> Level {
    let last = named.last().and_then(|(name, _)| level_needed(name));
    last.unwrap_or(FOUNDED)
}

impl ClusterSettings {
    #[must_use]
    pub fn policy(&self) -> EvictionPolicy {
        let later = self.later_policy;
        let later = later.filter(|policy| policy.nearest() == self.config.policy);
        later.unwrap_or(self.config.policy.into())
    }

    /// Lists the settings as they were given, so that [`ClusterSettings::with`] restores them.
    #[must_use]
    pub fn named(&self) -> NamedSettings {
        let mut named = self.in_force(Level::NEWEST);
        for (name, value) in &mut named {
            if self.has_auto_capacity && name == CAPACITY {
                *value = AUTO_CAPACITY.into();
            }
        }
        named
    }

    /// Like `named`, but omits the added settings that have their defaults, so that the list is
    /// valid at every level.
    pub(crate) fn stored(&self) -> NamedSettings {
        let mut named = self.named();
        let defaults = AddedConfig::default().named();
        named.retain(|setting| !defaults.contains(setting));
        named
    }

    /// Lists the settings as a client reads them: the capacity is a number.
    #[must_use]
    pub fn in_force(&self, level: Level) -> NamedSettings {
        let mut named = self.config.named();
        for (_, value) in named.iter_mut().filter(|(name, _)| name == POLICY) {
            *value = self.policy().name().into();
        }
        named.extend(self.added.named());
        known_at(level, named)
    }

    /// Returns a copy with the changes applied.
    ///
    /// # Errors
    /// The first setting that this level lacks, that can't be read, or that is out of its range.
    pub fn with(&self, level: Level, changes: &[(String, String)]) -> Result<Self, Refusal> {
        let mut settings = self.clone();
        let mut changes = changes.iter();
        changes
            .try_for_each(|(name, value)| settings.set(level, name, value))
            .and_then(|()| settings.config.validate_at(level))
            .and_then(|()| settings.added.check_ranges())
            .map_err(|error| Refusal::Setting(error.within("cache").to_string()))?;
        if settings.has_auto_capacity {
            let config = &mut settings.config;
            config.capacity_bytes = config.maxmemory.clamp(MIN_AUTO_CAPACITY, MAX_CAPACITY);
        }
        Ok(settings)
    }

    fn set(&mut self, level: Level, name: &str, value: &str) -> Result<(), ConfigError> {
        if !OldRule::NoAutoCapacity.holds_at(level) && name == CAPACITY {
            self.has_auto_capacity = value.trim().eq_ignore_ascii_case(AUTO_CAPACITY);
            if self.has_auto_capacity {
                return Ok(());
            }
        }
        if !OldRule::NoVolatileLru.holds_at(level) && name == POLICY {
            let policy = EvictionPolicy::read(level, value)
                .map_err(|accepted| ConfigError::unread(name, value, accepted))?;
            self.config.policy = policy.nearest();
            self.later_policy = policy.is_later().then_some(policy);
            return Ok(());
        }
        if level_needed(name).is_some_and(|needed| needed <= level) {
            return self.added.set(name, value);
        }
        self.config.set(name, value).map_err(|mut error| {
            // This text is the result of a log entry, so it must be the same in every release.
            let nearest = nearest(
                name,
                self.config.settings().iter().map(|setting| setting.name),
            );
            if nearest != name {
                error.given = "no setting".into();
                error.accepted = format!("a known name, perhaps {nearest}");
            }
            error
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{ClusterSettings, known_at, level_of_list};
    use crate::config::level_of_table;
    use flotilla_types::Level;

    fn with(level: Level, changes: &str) -> Result<ClusterSettings, String> {
        let mut all = changes
            .split(' ')
            .filter_map(|change| change.split_once('='));
        all.try_fold(ClusterSettings::default(), |settings, (name, value)| {
            let changed = settings.with(level, &[(name.into(), value.into())]);
            changed.map_err(|refusal| refusal.to_string())
        })
    }

    #[test]
    fn the_capacity_follows_maxmemory_until_it_is_set() {
        for (changes, capacity) in [
            ("maxmemory=4294967296", 64 << 20),
            ("capacity_bytes=auto maxmemory=4294967296", 4 << 30),
            ("maxmemory=4294967296 capacity_bytes=AUTO", 4 << 30),
            (
                "capacity_bytes=auto maxmemory=4294967296 maxmemory=0",
                1 << 30,
            ),
            (
                "capacity_bytes=auto capacity_bytes=5000 maxmemory=4294967296",
                5_000,
            ),
        ] {
            let settings = with(Level::THREE, changes).unwrap();
            assert_eq!(settings.config.capacity_bytes, capacity, "{changes}");
            let restored = ClusterSettings::default().with(Level::THREE, &settings.stored());
            assert_eq!(restored, Ok(settings));
        }
    }

    #[test]
    fn a_list_ends_with_the_settings_of_its_highest_level() {
        let settings = ClusterSettings::default();
        let all = settings.named();
        for level in (2..).map_while(Level::new) {
            let known = known_at(level, all.clone());
            assert!(all.starts_with(&known), "{level}");
            assert_eq!(level_of_list(&known), level_of_table(level));
        }
        assert_eq!(level_of_list(&settings.config.named()), Level::TWO);
        assert_eq!(level_of_list(&known_at(Level::THREE, all)), Level::THREE);
    }

    #[test]
    fn level_two_keeps_its_names_and_ranges() {
        for (change, says) in [
            ("batch_operations=65537", "65536"),
            ("capacity_bytes=auto", "a whole number"),
            ("work_units=5000000", "a known name, perhaps "),
        ] {
            assert!(with(Level::THREE, change).is_ok(), "{change}");
            assert!(
                with(Level::TWO, change).unwrap_err().contains(says),
                "{change}"
            );
        }
        assert!(
            with(Level::TWO, "batch_operations=0")
                .unwrap_err()
                .contains("65536")
        );
        assert!(with(Level::THREE, "script_bytes=1").is_err());
    }
}
