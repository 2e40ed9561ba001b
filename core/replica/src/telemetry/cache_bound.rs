//! Which of a cache's two limits it reaches first: the capacity, or `maxmemory`.

use crate::legacy::Rule;
use flotilla_cache::Cache;

/// A limit of the cache's size, and how much of it is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize)]
pub struct CacheBound {
    /// The name under which an operator changes it.
    pub setting: &'static str,
    pub bytes: u64,
    /// The bytes in use, as that setting counts them.
    pub used: u64,
}

impl CacheBound {
    /// Returns the limit that the cache reaches first.
    #[must_use]
    pub fn of(cache: &Cache) -> CacheBound {
        let capacity = CacheBound {
            setting: "cache.capacity_bytes",
            bytes: cache.capacity(),
            used: cache.bytes(),
        };
        let memory = CacheBound {
            setting: "maxmemory",
            bytes: cache.config().maxmemory,
            used: cache.memory(),
        };

        if !Rule::Founded.holds_at(cache.level()) || memory.bytes == 0 {
            return capacity;
        }
        // `maxmemory` counts more for each key, so small keys can reach it first although it is
        // higher. A nearly empty cache says nothing about the size of its keys, so the shares are
        // compared only above 50%.
        if memory.bytes <= capacity.bytes || memory.percent() > capacity.percent().max(50) {
            memory
        } else {
            capacity
        }
    }

    #[must_use]
    pub fn percent(self) -> u64 {
        self.used.saturating_mul(100) / self.bytes.max(1)
    }
}
