//! CONFIG: the settings of the cache and the level, which the cluster replicates, and some of this
//! server.

use super::registry::Registry;
use crate::settings::client_timeouts::Timeouts;
use crate::settings::{from_redis, names, no_limit, policies, redis_names};
use crate::system::lock;
use bytes::Bytes;
use flotilla_cache::{
    ClusterSettings, Config, DATABASES, EvictionPolicy, NamedSettings, Operation, setting_aliases,
};
use flotilla_client::{Caller, Handled};
use flotilla_redis::{Error, Value, integer, matches, quoted, setting_value};
use flotilla_types::units::rounded_to_zero;
use flotilla_types::{ConfigError, Level};
use std::sync::LazyLock;
use tracing::{info, warn};

const CAPACITY: &str = "capacity_bytes";
const LEVEL: &str = "level";
const MAXMEMORY: &str = "maxmemory";
const POLICY: &str = "policy";
const TABLE: &str = "cache.";

/// The names of the settings that the cluster replicates.
static REPLICATED: LazyLock<Vec<String>> = LazyLock::new(|| {
    let cache = ClusterSettings::default()
        .named()
        .into_iter()
        .map(|(name, _)| format!("{TABLE}{name}"));
    let of_redis = setting_aliases().into_keys().map(String::from);
    cache.chain([LEVEL.into()]).chain(of_redis).collect()
});

pub fn config(args: &[Bytes], registry: &Registry, caller: &Caller) -> Result<Handled, Error> {
    match (&args[0].to_ascii_uppercase()[..], &args[1..]) {
        (b"GET", patterns) if REPLICATED.iter().any(|name| is_asked(patterns, name)) => {
            Ok(Handled::Settings(patterns.to_vec()))
        }
        (b"GET", patterns @ [_, ..]) => Ok(Handled::Reply(reply(patterns, registry, None))),
        (b"SET", pairs) => match pairs.as_chunks() {
            (pairs @ [_, ..], []) if pairs.iter().all(|[name, _]| is_own(name, registry)) => {
                set_own(pairs, registry)?;
                Ok(Handled::Reply(Value::OK))
            }
            (pairs @ [_, ..], []) => change(pairs, registry, caller).map(Handled::Configure),
            _ => Err(Error::arity("config|set")),
        },
        _ => Err(Error::subcommand("config", &args[0])),
    }
}

fn is_own(name: &[u8], registry: &Registry) -> bool {
    registry.slowlog.has_setting(name)
        || Timeouts::NAMES.contains(&&*quoted(name).to_ascii_lowercase())
}

/// Changes settings that belong to this server alone: all of them, or after an error none.
fn set_own(pairs: &[[Bytes; 2]], registry: &Registry) -> Result<(), Error> {
    let mut timeouts = *lock(&registry.timeouts);
    let mut of_slowlog = Vec::new();
    for [name, value] in pairs {
        if registry.slowlog.has_setting(name) {
            of_slowlog.push((name, integer(value)?));
        } else {
            let name = quoted(name).to_ascii_lowercase();
            let value = setting_value(value)?;
            let set = timeouts.set(&name, &value);
            set.map_err(|accepted| Error::new(ConfigError::unread(&name, &value, accepted)))?;
        }
    }
    for (name, value) in of_slowlog {
        registry.slowlog.set(name, value);
    }
    registry.set_timeouts(timeouts);
    Ok(())
}

fn is_asked(patterns: &[Bytes], name: &str) -> bool {
    patterns
        .iter()
        .any(|pattern| matches(&pattern.to_ascii_lowercase(), name.as_bytes()))
}

/// Lists this server's values for `reads` and the settings that tools commonly ask Redis for.
fn own(registry: &Registry) -> impl Iterator<Item = (&'static str, String)> {
    let all = [
        ("save", String::new()),
        ("appendonly", "yes".into()),
        ("appendfsync", "always".into()),
        ("databases", DATABASES.to_string()),
        ("bind", registry.address.ip().to_string()),
        ("port", registry.address.port().to_string()),
        ("reads", registry.read_mode().into()),
        ("maxclients", registry.maxclients.to_string()),
        ("maxmemory-clients", registry.budget.limit().to_string()),
    ];
    let timeouts = lock(&registry.timeouts).settings();
    all.into_iter()
        .chain(timeouts)
        .chain(registry.slowlog.settings())
}

/// Builds the reply to CONFIG GET. `found` has the replicated settings, if they were read.
pub fn reply(
    patterns: &[Bytes],
    registry: &Registry,
    found: Option<(Level, &NamedSettings)>,
) -> Value {
    // `from_redis` only translates the name here. The one name outside `cache.` is `level`.
    let value = |name: &str| match (
        from_redis(name, String::new()).0.strip_prefix(TABLE),
        found?,
    ) {
        (Some(name), (_, all)) => in_force(name, all),
        (None, (level, _)) => Some(level.to_string()),
    };
    let replicated = REPLICATED
        .iter()
        .filter_map(|name| Some((name.as_str(), value(name)?)));
    let asked = own(registry)
        .chain(replicated)
        .filter(|(name, _)| is_asked(patterns, name));
    Value::fields(asked.map(|(name, value)| (name, Value::text(value))))
}

/// Returns the value of a cache setting as clients read it.
fn in_force(name: &str, all: &NamedSettings) -> Option<String> {
    let stored = |name: &str| Some(&all.iter().find(|(known, _)| known == name)?.1);
    if name != MAXMEMORY {
        return stored(name).cloned();
    }
    let bytes = |name| stored(name)?.parse().ok();
    let maxmemory = no_limit::reported_maxmemory(bytes(MAXMEMORY)?, bytes(CAPACITY)?);
    Some(maxmemory.to_string())
}

/// Turns CONFIG SET of replicated settings into an operation for the log.
fn change(pairs: &[[Bytes; 2]], registry: &Registry, caller: &Caller) -> Result<Operation, Error> {
    let mut changes = NamedSettings::new();
    let mut substitution = None;
    let mut warnings = Vec::new();
    for [name, value] in pairs {
        let name = quoted(name).to_ascii_lowercase();
        let value = setting_value(value)?;
        let rounding = rounded_to_zero(&value);
        let (name, value) = from_redis(&name, value);
        if let Some(warning) = rounding
            && value == "0"
        {
            warnings.push((name.to_owned(), warning));
        }

        match name.strip_prefix(TABLE) {
            Some(POLICY) => {
                substitution = policies::substitution(&value);
                let policy =
                    EvictionPolicy::from_typed(&value).map_or(value, |policy| policy.to_string());
                changes.push((POLICY.into(), policy));
            }
            Some(name) => changes.push((name.into(), value)),
            None if name == LEVEL => return raise(&value, pairs.len(), caller.applied_level),
            None => return Err(Error::new(why_not(name, registry))),
        }
    }

    // A server that is far behind doesn't know the capacity, and must not let it fall.
    if caller.applied_level < Level::OLDEST || !no_limit::has_chosen_capacity(&caller.settings) {
        changes.extend(no_limit::capacity_for(&changes));
    }

    // Try the changes on the defaults, to refuse invalid ones before they reach the log.
    Config::default().with(&changes)?;
    if let Some(text) = substitution {
        info!(event = "policy-substituted", "CONFIG SET: {text}");
    }
    for (setting, warning) in warnings {
        warn!(%setting, event = "setting-rounded", "CONFIG SET: the value {warning}");
    }
    Ok(Operation::Configure(changes))
}

/// Explains why a setting that is not replicated can't be set in this command.
fn why_not(name: &str, registry: &Registry) -> String {
    if is_own(name.as_bytes(), registry) {
        return format!("`{name}` belongs to this server alone: set it in a command of its own");
    }
    let why = if names().iter().any(|known| known == name) {
        format!("`{name}` can't be set while the cluster runs")
    } else {
        format!("Flotilla has no setting `{name}`")
    };
    redis_names::advice(name).unwrap_or_else(|| {
        format!(
            "{why}. CONFIG SET takes `{LEVEL}`, the settings that `CONFIG GET {TABLE}*` lists, `timeout`, `tcp-keepalive` and `slowlog-*`"
        )
    })
}

/// Turns CONFIG SET of the level into an operation. The cluster has at least the level `reached`.
fn raise(level: &str, settings: usize, reached: Level) -> Result<Operation, Error> {
    let lowest = reached.max(Level::OLDEST);
    let known = level.parse().ok().and_then(Level::new);
    let Some(level) = known.filter(|level| *level >= lowest) else {
        let range = if lowest == Level::NEWEST {
            lowest.to_string()
        } else {
            format!("between {lowest} and {}", Level::NEWEST)
        };
        let accepted = format!("{range}, because a level only rises");
        return Err(Error::new(ConfigError::new(LEVEL, level, accepted)));
    };
    match settings {
        1 => Ok(Operation::RaiseLevel(level)),
        _ => Err(Error::new(format_args!(
            "set `{LEVEL}` alone, before other settings"
        ))),
    }
}
