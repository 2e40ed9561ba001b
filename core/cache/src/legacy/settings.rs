//! How the settings of early levels differ: they lack a policy, and allow only small batches.

use super::{OldRule, PolicyKind};
use crate::cluster_settings::POLICY;
use crate::{Config, EvictionPolicy, NamedSettings};
use flotilla_types::{ConfigError, Level, check_range};

const OPERATIONS: &str = "batch_operations";
const MAX_OPERATIONS_AT_LEVEL_TWO: u64 = 65_536;

impl EvictionPolicy {
    /// The level that a [later](Self::is_later) policy needs.
    pub const LATER_LEVEL: Level = OldRule::NoVolatileLru.ended_by();

    /// Returns the policy of levels 1 to 3 that may evict the same keys.
    #[must_use]
    pub fn nearest(self) -> PolicyKind {
        match self {
            EvictionPolicy::Lru => PolicyKind::Lru,
            EvictionPolicy::S3Fifo => PolicyKind::S3Fifo,
            EvictionPolicy::Learned => PolicyKind::Learned,
            EvictionPolicy::NoEviction => PolicyKind::NoEviction,
            EvictionPolicy::VolatileTtl | EvictionPolicy::VolatileLru => PolicyKind::VolatileTtl,
        }
    }

    /// Tells whether the policy needs level 4.
    #[must_use]
    pub fn is_later(self) -> bool {
        self != self.nearest().into()
    }

    /// Returns the policy that a cluster of this level uses for this one.
    #[must_use]
    pub fn at(self, level: Level) -> EvictionPolicy {
        if OldRule::NoVolatileLru.holds_at(level) {
            self.nearest().into()
        } else {
            self
        }
    }
}

/// Returns the policy that a list names, if that needs level 4.
#[must_use]
pub fn later_policy(named: &[(String, String)]) -> Option<EvictionPolicy> {
    named.iter().find_map(later_policy_in)
}

fn later_policy_in((name, value): &(String, String)) -> Option<EvictionPolicy> {
    if name != POLICY {
        return None;
    }
    let policy = EvictionPolicy::read(Level::NEWEST, value);
    policy.ok().filter(|policy| policy.is_later())
}

/// Replaces a policy that the level lacks.
#[must_use]
pub fn with_policy_of(level: Level, mut named: NamedSettings) -> NamedSettings {
    for setting in &mut named {
        if let Some(policy) = later_policy_in(setting) {
            let (_, value) = setting;
            *value = policy.at(level).name().into();
        }
    }
    named
}

impl Config {
    /// Like [`Config::validate`], with the ranges of a level.
    ///
    /// # Errors
    /// The first field that is out of its range.
    pub fn validate_at(&self, level: Level) -> Result<(), ConfigError> {
        let max_operations = MAX_OPERATIONS_AT_LEVEL_TWO;
        match check_range(OPERATIONS, self.batch_operations, 1, max_operations) {
            Err(error) if OldRule::SmallBatches.holds_at(level) => {
                // Report the first wrong field, which may be an earlier one. The invalid 0 stops
                // `validate` at this field, so that it can't report a later one.
                let mut wrong = self.clone();
                wrong.batch_operations = 0;
                let earlier = wrong
                    .validate()
                    .err()
                    .filter(|error| error.field != OPERATIONS);
                Err(earlier.unwrap_or(error))
            }
            _ => self.validate(),
        }
    }
}
