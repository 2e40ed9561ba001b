//! What old data needs: the rules of earlier levels (`rules.rs`), their settings (`settings.rs`),
//! the commands that they lack (`needed_levels.rs`), and the eviction policy in the form that log
//! entries, snapshots and recordings store.

mod needed_levels;
mod rules;
mod settings;

pub use rules::OldRule;
pub use settings::{later_policy, with_policy_of};

use crate::policy::EvictionPolicy;
use core::fmt;
use core::ops::RangeInclusive;
use flotilla_types::{ConfigError, Level, SettingKind, SettingValue};
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray, VariantNames};

/// The level of a log without a founding: one of release 0.1.0, or of a new cluster before its
/// first entry.
pub const UNFOUNDED: Level = Level::ONE;

/// The lowest level of a log with a founding, and the first with Redis commands. Every server can
/// use it, so a request for it changes nothing, and encodings leave it out.
pub const FOUNDED: Level = OldRule::LocalSettings.ended_by();

/// Returns the level of a founding or a raise whose encoding has none.
pub(crate) fn unstated_level() -> Level {
    FOUNDED
}

/// An eviction policy of levels 1 to 3, as [`Config`](crate::Config) stores it. A later
/// [`EvictionPolicy`] is represented by the variant that may evict the same keys, and
/// [`ClusterSettings::named`](crate::ClusterSettings::named) has its real name.
// Variants are stored by position. Never add, remove or reorder them.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    IntoStaticStr,
    VariantArray,
    VariantNames,
)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[strum(serialize_all = "kebab-case")]
#[serde(rename_all = "kebab-case")]
pub enum PolicyKind {
    Lru,
    #[serde(rename = "s3-fifo")]
    #[strum(serialize = "s3-fifo")]
    S3Fifo,
    Learned,
    #[serde(rename = "noeviction")]
    #[strum(serialize = "noeviction")]
    NoEviction,
    VolatileTtl,
}

impl From<PolicyKind> for EvictionPolicy {
    fn from(kind: PolicyKind) -> EvictionPolicy {
        match kind {
            PolicyKind::Lru => EvictionPolicy::Lru,
            PolicyKind::S3Fifo => EvictionPolicy::S3Fifo,
            PolicyKind::Learned => EvictionPolicy::Learned,
            PolicyKind::NoEviction => EvictionPolicy::NoEviction,
            PolicyKind::VolatileTtl => EvictionPolicy::VolatileTtl,
        }
    }
}

impl PolicyKind {
    /// The policies that may evict any key.
    pub const ALL: &[PolicyKind] = &[PolicyKind::Lru, PolicyKind::S3Fifo, PolicyKind::Learned];

    /// Tells whether the policy protects some keys, and refuses a write rather than evict them.
    #[must_use]
    pub fn refuses(self) -> bool {
        !PolicyKind::ALL.contains(&self)
    }

    /// Returns the policy whose queues record the uses of keys. A policy that refuses has no queues
    /// of its own, and borrows S3-FIFO's. Level 1 can't refuse, so there S3-FIFO also evicts.
    pub(super) fn tracked(self) -> PolicyKind {
        if self.refuses() {
            PolicyKind::S3Fifo
        } else {
            self
        }
    }

    /// Returns the name that settings use.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl fmt::Display for PolicyKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl SettingValue for PolicyKind {
    type Bound = u8;

    fn kind(_: &str) -> SettingKind {
        SettingKind::Choice
    }

    fn read(text: &str) -> Result<PolicyKind, String> {
        EvictionPolicy::read(Level::THREE, text).map(EvictionPolicy::nearest)
    }

    fn check(&self, _: &str, _: RangeInclusive<u8>) -> Result<(), ConfigError> {
        Ok(())
    }

    fn choices() -> Vec<&'static str> {
        <PolicyKind as VariantNames>::VARIANTS.into()
    }
}
