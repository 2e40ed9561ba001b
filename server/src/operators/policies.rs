//! What each eviction policy does, and which one a name of Redis stands for.

use flotilla_cache::internal::EvictionPolicy;
use flotilla_types::Level;

/// The policies of Redis that Flotilla lacks. Each becomes one that may evict the same keys.
const ALIASES: [(&str, EvictionPolicy); 4] = [
    ("allkeys-lfu", EvictionPolicy::S3Fifo),
    ("allkeys-random", EvictionPolicy::S3Fifo),
    ("volatile-lfu", EvictionPolicy::VolatileLru),
    ("volatile-random", EvictionPolicy::VolatileLru),
];

/// `name` is in lower case. The error says which names are right.
pub fn named(name: &str) -> Result<EvictionPolicy, String> {
    match (name, alias(name)) {
        (_, Some(policy)) => Ok(policy),
        ("allkeys-lru", _) => Ok(EvictionPolicy::Lru),
        _ => EvictionPolicy::read(Level::NEWEST, name),
    }
}

fn alias(name: &str) -> Option<EvictionPolicy> {
    Some(ALIASES.iter().find(|(known, _)| *known == name)?.1)
}

/// What it does in a full cache.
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

/// What a cluster that was given `name` does instead. `None` if `running` is what the name says, or has nothing to
/// do with it.
pub fn substitution(name: &str, running: EvictionPolicy) -> Option<String> {
    let meant = named(name).ok()?;
    let runs = format!("`{name}` runs as {running}, which {}", effect(running));
    if running == meant {
        return alias(name).map(|_| runs);
    }
    (running == meant.nearest().into()).then(|| {
        format!("{runs}. For {meant}, raise the level to 4, and then use CONFIG SET maxmemory-policy {meant}")
    })
}

/// The same for a cluster that is given `name` at this level.
pub fn substitution_at(name: &str, level: Level) -> Option<String> {
    substitution(name, named(name).ok()?.at(level))
}

/// The same for all levels, because `check` does not know that of a cluster with data.
pub fn substitutions(name: &str) -> Vec<String> {
    let Ok(meant) = named(name) else {
        return Vec::new();
    };
    let below = substitution(name, meant.nearest().into()).filter(|_| meant.is_later());
    let below = below.map(|text| format!("below level 4, {text}"));
    substitution(name, meant).into_iter().chain(below).collect()
}
