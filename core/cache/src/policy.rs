//! The names of the eviction policies, and what each may evict.

use core::fmt;
use flotilla_types::Level;
use serde::Serialize;
use strum::{IntoStaticStr, VariantArray};

/// An eviction policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, IntoStaticStr, VariantArray)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[strum(serialize_all = "kebab-case")]
#[serde(rename_all = "kebab-case")]
pub enum EvictionPolicy {
    /// Evicts the least recently used key.
    Lru,
    /// New keys start in a small queue; keys that are used again move to a main one.
    #[serde(rename = "s3-fifo")]
    #[strum(serialize = "s3-fifo")]
    S3Fifo,
    /// S3-FIFO with parameters that the leader learns, or with a model that scores keys.
    Learned,
    /// Evicts nothing, and refuses a write that doesn't fit.
    #[serde(rename = "noeviction")]
    #[strum(serialize = "noeviction")]
    NoEviction,
    /// Evicts the key that expires first, and none without an expiry.
    VolatileTtl,
    /// Evicts the least recently used key that has an expiry.
    VolatileLru,
}

impl EvictionPolicy {
    /// Returns the name that settings use.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Lists the policies that a setting may name at this level.
    pub fn all_at(level: Level) -> impl Iterator<Item = EvictionPolicy> {
        let all = EvictionPolicy::VARIANTS.iter().copied();
        all.filter(move |policy| policy.at(level) == *policy)
    }

    /// Parses the exact name of a policy.
    ///
    /// # Errors
    /// The names that this level accepts.
    pub fn read(level: Level, text: &str) -> Result<EvictionPolicy, String> {
        let all = || EvictionPolicy::all_at(level);
        let names = || Vec::from_iter(all().map(EvictionPolicy::name)).join(", ");
        let named = all().find(|policy| policy.name() == text.trim());
        named.ok_or_else(|| format!("one of {}", names()))
    }

    /// Parses a name as people type it: in upper or lower case, or as Redis calls the policy.
    ///
    /// # Errors
    /// The names of the policies.
    pub fn from_typed(text: &str) -> Result<EvictionPolicy, String> {
        let name = text.trim().to_ascii_lowercase();
        match (&*name, EvictionPolicy::substitute_for(&name)) {
            (_, Some(policy)) => Ok(policy),
            ("allkeys-lru", _) => Ok(EvictionPolicy::Lru),
            _ => EvictionPolicy::read(Level::NEWEST, &name),
        }
    }

    /// Returns a substitute that may evict the same keys, for a Redis policy that Flotilla lacks.
    #[must_use]
    pub fn substitute_for(name: &str) -> Option<EvictionPolicy> {
        match &*name.trim().to_ascii_lowercase() {
            "allkeys-lfu" | "allkeys-random" => Some(EvictionPolicy::S3Fifo),
            "volatile-lfu" | "volatile-random" => Some(EvictionPolicy::VolatileLru),
            _ => None,
        }
    }
}

impl fmt::Display for EvictionPolicy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
