//! What each eviction policy does, and what runs in the place of one that a cluster lacks.

use flotilla_cache::EvictionPolicy;
use flotilla_types::Level;

/// Describes what a policy does in a full cache.
pub fn effect(policy: EvictionPolicy) -> &'static str {
    match policy {
        EvictionPolicy::NoEviction => "refuses writes",
        EvictionPolicy::VolatileTtl => "evicts the key that expires first, even if it is in use",
        EvictionPolicy::VolatileLru => "evicts the least recently used key with an expiry",
        EvictionPolicy::Lru | EvictionPolicy::S3Fifo | EvictionPolicy::Learned => {
            "may evict any key"
        }
    }
}

/// Explains which policy runs in place of the requested `name`. `None` if `running` is what the
/// name says, or has nothing to do with it.
pub fn substitution(name: &str, running: EvictionPolicy) -> Option<String> {
    let meant = EvictionPolicy::from_typed(name).ok()?;
    let runs = format!("`{name}` runs as {running}, which {}", effect(running));
    if running == meant {
        return EvictionPolicy::substitute_for(name).map(|_| runs);
    }
    (running == meant.nearest().into()).then(|| {
        format!("{runs}. For {meant}, raise the level to 4, and then use CONFIG SET maxmemory-policy {meant}")
    })
}

/// Like `substitution`, for a cluster that is given `name` at this level.
pub fn substitution_at(name: &str, level: Level) -> Option<String> {
    substitution(name, EvictionPolicy::from_typed(name).ok()?.at(level))
}

/// Like `substitution`, for all levels, because `check` does not know an existing cluster's level.
pub fn substitutions(name: &str) -> Vec<String> {
    let Ok(meant) = EvictionPolicy::from_typed(name) else {
        return Vec::new();
    };
    let below = if meant.is_later() {
        substitution(name, meant.nearest().into())
    } else {
        None
    };
    let below = below.map(|text| format!("below level 4, {text}"));
    substitution(name, meant).into_iter().chain(below).collect()
}
