//! What each eviction policy does, and what runs in the place of one of Redis's.

use flotilla_cache::EvictionPolicy;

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

/// Explains which policy runs in place of the requested `name`. `None` if it is the one so named.
pub fn substitution(name: &str) -> Option<String> {
    EvictionPolicy::substitute_for(name)?;
    let running = EvictionPolicy::from_typed(name).ok()?;
    Some(format!(
        "`{name}` runs as {running}, which {}",
        effect(running)
    ))
}
