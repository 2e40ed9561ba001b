//! What an operator is told about the cache's bound and policy, and about the limits of the
//! process.

use super::{ServerSettings, policies};
use crate::format::size;
use flotilla_cache::Cache;
use flotilla_cache::internal::EvictionPolicy;
use flotilla_replica::{CacheBound, Replica};
use flotilla_types::{Index, Level};
use serde::{Deserialize, Serialize};
use std::fmt;
use tracing::{info, warn};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Limits {
    /// The name of the effective limit: `maxmemory` or the capacity.
    pub bound_setting: String,
    pub bound_bytes: u64,
    pub capacity_bytes: u64,
    /// The setting `maxmemory` in bytes, or 0 if it is not in force.
    pub maxmemory: u64,
    pub policy: String,
}

impl Limits {
    pub fn of(cache: &Cache) -> Limits {
        let bound = CacheBound::of(cache);
        Limits {
            bound_setting: bound.setting.into(),
            bound_bytes: bound.bytes,
            capacity_bytes: cache.capacity(),
            maxmemory: if cache.level() > Level::ONE {
                cache.config().maxmemory
            } else {
                0
            },
            policy: cache.eviction_policy().to_string(),
        }
    }

    pub fn warning(&self) -> Option<String> {
        low_capacity(self.capacity_bytes, self.maxmemory)
    }
}

impl fmt::Display for Limits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bound = size(self.bound_bytes);
        let setting = &self.bound_setting;
        let policy = &self.policy;
        // A later release may report a policy that this one lacks.
        let effect = EvictionPolicy::from_typed(policy).map_or("applies", policies::effect);
        write!(
            f,
            "the cache holds at most {bound} ({setting}), and at that limit the policy {policy} {effect}"
        )
    }
}

/// Returns a warning if the capacity is lower than `maxmemory`.
pub fn low_capacity(capacity: u64, maxmemory: u64) -> Option<String> {
    (capacity < maxmemory).then(|| {
        format!(
            "`maxmemory` is {}, but `cache.capacity_bytes` limits keys and values to {}. Raise it too, or \
             from level 3 on use CONFIG SET cache.capacity_bytes auto",
            size(maxmemory),
            size(capacity)
        )
    })
}

/// Logs the limits at the start and after each change, and the first eviction of a run.
pub struct LimitsLog {
    /// The eviction policy that this server's settings name.
    policy_name: Option<String>,
    logged: Option<Limits>,
    has_evicted: bool,
}

impl LimitsLog {
    pub(crate) fn new(settings: &ServerSettings) -> LimitsLog {
        LimitsLog {
            policy_name: settings.policy_name.clone(),
            logged: None,
            has_evicted: false,
        }
    }

    pub fn follow(&mut self, replica: &Replica) {
        // Wait for the first entry, because the cache lacks the cluster's settings until then.
        if replica.applied().index == Index::ZERO {
            return;
        }
        let limits = Limits::of(replica.cache());
        if self.logged.as_ref() != Some(&limits) {
            info!(event = "cache-limit", "{limits}");
            limits
                .warning()
                .inspect(|warning| warn!(event = "cache-limit-warning", "{warning}"));
            let name = self.policy_name.as_ref();
            let running = replica.cache().eviction_policy();
            if let Some(text) = name.and_then(|name| policies::substitution(name, running)) {
                warn!(event = "policy-substituted", "{text}");
            }
        }
        if !self.has_evicted && replica.key_stats().evicted > 0 {
            self.has_evicted = true;
            warn!(
                event = "eviction-started",
                "eviction started: {limits}. Queues and locks need the policy noeviction"
            );
        }
        self.logged = Some(limits);
    }
}

/// Returns warnings about resource limits under which a script could stop the server. Any limit on
/// the address space gets one, even if the script engine fits now: it reserves its addresses only
/// at the first script, when threads and data may have used them up.
pub fn of_process() -> Vec<String> {
    let (is_space_limited, data_bytes) = process_limits();
    let space = |will| {
        format!(
            "address space is limited, so a script {will} stop this server: the script engine \
             reserves several GiB of virtual memory. Set `ulimit -v unlimited`, or \
             LimitAS=infinity in systemd"
        )
    };

    let reservation = match flotilla_lua::Lua::check() {
        Ok(()) => is_space_limited.then(|| space("may")),
        Err(_) if is_space_limited => Some(space("will")),
        Err(error) => Some(format!(
            "the system refuses to reserve 8 GiB of virtual memory, so a script will stop this \
             server: {error}"
        )),
    };

    let data = data_bytes.map(|bytes| {
        format!(
            "`ulimit -d`, or LimitDATA in systemd, allows {} of memory. This server stops if it needs more, and a script \
             may take up to `cache.script_bytes` of that",
            size(bytes)
        )
    });
    reservation.into_iter().chain(data).collect()
}

/// Returns whether the address space is limited, and the limit on writable memory in bytes.
#[cfg(target_os = "linux")]
fn process_limits() -> (bool, Option<u64>) {
    use rustix::process::{Resource, getrlimit};
    let [space, data] = [Resource::As, Resource::Data].map(|resource| getrlimit(resource).current);
    (space.is_some(), data)
}

#[cfg(not(target_os = "linux"))]
fn process_limits() -> (bool, Option<u64>) {
    (false, None)
}
