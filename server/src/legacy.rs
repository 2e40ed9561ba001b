//! What the data of level 1, which release 0.1.0 wrote, needs from the server.

use flotilla_cache::{Cache, Founding, PolicyKind};
use flotilla_types::{CalendarTime, Index};

/// The warning of a raise that removes the limit, because the cache is larger.
pub const MAXMEMORY_DISABLED: &str =
    "`maxmemory` is set to 0: level 1 ignored it, and it would now evict keys";

/// Raises a cache to level 2, the first that stores settings and can refuse writes. It gets the
/// policy `noeviction`, so that no limit evicts a key on the way.
pub fn apply_founding(cache: &mut Cache, entry: Index, time: CalendarTime) {
    let mut config = cache.config().clone();
    config.policy = PolicyKind::NoEviction;
    let epoch = CalendarTime(time.0.saturating_sub(cache.time().0));
    // The new cluster's bootstrap ID is not part of the cache.
    cache.apply(entry, &Founding::new(0, epoch, &config).into());
}
