//! Warns about settings that are valid, but probably a mistake.

use super::{ServerSettings, limits};
use crate::format::size;
use flotilla_types::Duration;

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

    let raft = &settings.core.raft;
    let needed = needed_request_timeout(raft);
    if raft.start_check && settings.request_timeout < needed {
        all.push(format!(
            "`request_timeout` is {}, but a server that restarts while another one is down waits \
             {} before it votes, so clients would get errors. Set it to at least {needed}",
            settings.request_timeout,
            raft.start_wait()
        ));
    }
    all.extend(limits::of_process());
    all
}

/// Returns the shortest `request_timeout` that outlasts a server's wait after its start, and the
/// election after that.
pub fn needed_request_timeout(raft: &flotilla_raft::Config) -> Duration {
    raft.start_wait() + raft.election_timeout_max.times(2)
}
