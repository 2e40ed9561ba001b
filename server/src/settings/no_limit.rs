//! `maxmemory 0` means no limit, as in Redis.
//!
//! To the cache, it means that only the capacity counts, and an automatic capacity then falls to
//! 1 GiB. Stored logs rely on that rule, so the server adds the largest capacity to such a change.
//! For the same reason, clients read 0 only if the capacity sets no limit either.

use flotilla_cache::{AUTO_CAPACITY, ClusterSettings, MAX_CAPACITY, NamedSettings};

/// Returns the change of the capacity that must go with `changes`, if they set `maxmemory` to 0 and
/// choose no capacity themselves.
pub(crate) fn capacity_for(changes: &NamedSettings) -> Option<(String, String)> {
    let last_value = |wanted: &str| {
        let (_, value) = changes.iter().rfind(|(name, _)| name == wanted)?;
        Some(value.trim())
    };
    let is_unlimited = last_value("maxmemory")?.parse() == Ok(0_u64);
    let is_auto =
        last_value("capacity_bytes").is_none_or(|value| value.eq_ignore_ascii_case(AUTO_CAPACITY));
    (is_unlimited && is_auto).then(|| ("capacity_bytes".into(), MAX_CAPACITY.to_string()))
}

/// Tells whether a cluster has a fixed capacity, which `maxmemory 0` must leave alone.
pub(crate) fn has_chosen_capacity(settings: &ClusterSettings) -> bool {
    !settings.has_auto_capacity && settings.config.capacity_bytes < MAX_CAPACITY
}

/// Returns the `maxmemory` that CONFIG GET and INFO report: the lower of the cache's two limits, or
/// 0 if it has neither. So writing that value back never loosens a limit.
pub(crate) fn reported_maxmemory(maxmemory: u64, capacity: u64) -> u64 {
    let memory = (maxmemory > 0).then_some(maxmemory);
    let capacity = (capacity < MAX_CAPACITY).then_some(capacity);
    memory.into_iter().chain(capacity).min().unwrap_or(0)
}
