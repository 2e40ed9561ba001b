//! Which of its two limits a cache reaches first.

use flotilla_cache::Cache;

/// A limit on the size of a cache.
#[derive(Clone, Copy, Debug)]
pub struct CacheLimit {
    /// The name of the setting in `[cache]`.
    pub name: &'static str,
    pub bytes: u64,
    /// The bytes that count toward this limit.
    pub used: u64,
}

/// Returns the limit that a cache is closer to.
pub fn nearest_limit(cache: &Cache) -> CacheLimit {
    let memory = CacheLimit {
        name: "maxmemory",
        bytes: cache.settings().config.maxmemory,
        used: cache.memory(),
    };
    let capacity = CacheLimit {
        name: "capacity_bytes",
        bytes: cache.capacity(),
        used: cache.bytes(),
    };

    let room = |limit: CacheLimit| limit.bytes.saturating_sub(limit.used);
    if memory.bytes > 0 && room(memory) <= room(capacity) {
        memory
    } else {
        capacity
    }
}
