//! Warns about settings that are valid, but probably a mistake.

use super::{ServerSettings, limits};
use crate::format::size;

/// A cache limit below this many bytes gets a warning, because it probably lacks its unit.
const SMALL_CACHE: u64 = 1 << 20;

/// Returns the warnings that both `check` and a starting server print.
pub fn warnings(settings: &ServerSettings) -> Vec<String> {
    let cache = &settings.core.cache;
    let mut all = settings.warnings.clone();
    all.extend(settings.passwords.warnings());
    for (name, bytes) in [
        ("maxmemory", cache.maxmemory),
        ("cache.capacity_bytes", cache.capacity_bytes),
    ] {
        if (1..SMALL_CACHE).contains(&bytes) {
            all.push(format!(
                "`{name}` is only {}. A number without a unit means bytes: add a unit, as in \
                 512mb",
                size(bytes)
            ));
        }
    }
    all.extend(limits::of_process());
    all
}
