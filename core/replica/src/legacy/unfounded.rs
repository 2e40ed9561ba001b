//! What the first raise must know about a cache at level 1, which has no founding. There, each
//! server had settings of its own, and log time followed no calendar.

use flotilla_cache::{Cache, Config};

/// Returns the settings of a cache at level 1, without a limit that would evict keys at once.
pub(crate) fn settings_that_fit(cache: &Cache) -> Config {
    let mut config = cache.config().clone();
    if exceeds_maxmemory(cache) {
        config.maxmemory = 0;
    }
    if cache.bytes() > config.capacity_bytes {
        config.capacity_bytes = cache.capacity();
    }
    config
}

/// Level 1 ignores `maxmemory`, so its cache can be larger.
pub(crate) fn exceeds_maxmemory(cache: &Cache) -> bool {
    (1..cache.memory()).contains(&cache.config().maxmemory)
}
