//! What an operator is told about the cache's bound and policy, and about the limits of the
//! process.

use super::{ServerSettings, policies};
use crate::format::size;
use flotilla_cache::{Cache, EvictionPolicy};
use flotilla_replica::Replica;
use flotilla_replica::monitoring::CacheBound;
use flotilla_types::{Index, Level};
use serde::{Deserialize, Serialize};
use std::{fmt, io};
use tracing::{info, warn};

const EVICTS_BY_DEFAULT: &str = "below feature level 11, a full cache evicts keys by default, even \
    locks and queues. To keep them, run CONFIG SET level 11 once all servers are upgraded, or CONFIG \
    SET maxmemory-policy noeviction";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Limits {
    /// The name of the effective limit: `maxmemory` or the capacity.
    pub bound_setting: String,
    pub bound_bytes: u64,
    pub capacity_bytes: u64,
    /// The setting `maxmemory` in bytes, or 0 if there is none.
    pub maxmemory: u64,
    pub policy: String,
    /// Whether the policy is the one that levels below 11 have by default, and this server's
    /// settings don't name it.
    pub evicts_by_default: bool,
}

impl Limits {
    /// `policy_name` is the eviction policy that this server's settings name.
    pub fn of(cache: &Cache, policy_name: Option<&str>) -> Limits {
        let bound = CacheBound::of(cache);
        Limits {
            bound_setting: bound.setting.into(),
            bound_bytes: bound.bytes,
            capacity_bytes: cache.capacity(),
            maxmemory: cache.config().maxmemory,
            policy: cache.policy().to_string(),
            evicts_by_default: cache.level() < Level::ELEVEN
                && cache.policy() == EvictionPolicy::S3Fifo
                && policy_name.is_none(),
        }
    }

    pub fn warnings(&self) -> Vec<String> {
        let eviction = self.evicts_by_default.then(|| EVICTS_BY_DEFAULT.into());
        let capacity = low_capacity(self.capacity_bytes, self.maxmemory);
        Vec::from_iter(eviction.into_iter().chain(capacity))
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
             use CONFIG SET cache.capacity_bytes auto",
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

    /// Returns the cluster's limits. `None` until the server has applied its first entry and has
    /// reached the oldest level, because the cache may have other settings until then.
    pub fn in_force(&self, replica: &Replica) -> Option<Limits> {
        let cache = replica.cache();
        let has_settings = replica.applied().index > Index::ZERO && cache.level() >= Level::OLDEST;
        has_settings.then(|| Limits::of(cache, self.policy_name.as_deref()))
    }

    pub fn follow(&mut self, replica: &Replica) {
        let Some(limits) = self.in_force(replica) else {
            return;
        };
        if self.logged.as_ref() != Some(&limits) {
            info!(event = "cache-limit", "{limits}");
            for warning in limits.warnings() {
                warn!(event = "cache-limit-warning", "{warning}");
            }
            if let Some(name) = &self.policy_name
                && EvictionPolicy::from_typed(name) == Ok(replica.cache().policy())
                && let Some(text) = policies::substitution(name)
            {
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

/// Reserves the virtual memory that this thread needs to run scripts. Any log may have a script, so
/// a server without it could stop at any time, and again at each restart.
///
/// # Errors
/// The system refuses it.
pub fn reserve_for_scripts() -> io::Result<()> {
    flotilla_lua::Lua::reserve().map_err(|error| {
        io::Error::other(format!(
            "can't reserve the 8 GiB of virtual address space that the script engine needs: \
             {error}. Set `ulimit -v unlimited`, or LimitAS=infinity in systemd"
        ))
    })
}

/// Returns warnings about resource limits at which the server would stop.
pub fn of_process() -> Vec<String> {
    let (space_bytes, data_bytes) = process_limits();
    let space = space_bytes.map(|bytes| {
        format!(
            "`ulimit -v`, or LimitAS in systemd, allows {} of virtual address space, of which the \
             script engine reserves 8 GiB. This server stops if it needs more",
            size(bytes)
        )
    });
    let data = data_bytes.map(|bytes| {
        format!(
            "`ulimit -d`, or LimitDATA in systemd, allows {} of memory. This server stops if it needs more, and a script \
             may take up to `cache.script_bytes` of that",
            size(bytes)
        )
    });
    space.into_iter().chain(data).collect()
}

/// Returns the limits on the address space and on writable memory, in bytes.
#[cfg(target_os = "linux")]
fn process_limits() -> (Option<u64>, Option<u64>) {
    use rustix::process::{Resource, getrlimit};
    (
        getrlimit(Resource::As).current,
        getrlimit(Resource::Data).current,
    )
}

#[cfg(not(target_os = "linux"))]
fn process_limits() -> (Option<u64>, Option<u64>) {
    (None, None)
}
