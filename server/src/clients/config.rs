//! CONFIG GET and CONFIG SET: the settings of the cache, and the level.

use super::options::matches;
use super::{Task, Then, quoted, read, unknown_subcommand, write, wrong_count};
use crate::resp::Reply;
use crate::settings::{REDIS_NAMES, from_redis};
use bytes::Bytes;
use flotilla_cache::{Config, NamedSettings, Operation, Query};
use flotilla_types::{ConfigError, Level, Settings};
use std::sync::LazyLock;

const LEVEL: &str = "level";
const TABLE: &str = "cache.";

/// `redis-benchmark` asks for these two.
const FIXED: [(&str, &str); 2] = [("save", ""), ("appendonly", "yes")];

/// The names of the settings that the cluster replicates.
static REPLICATED: LazyLock<Vec<String>> = LazyLock::new(|| {
    let cache = Config::default().settings().into_iter();
    let cache = cache.map(|setting| format!("{TABLE}{}", setting.name));
    let of_redis = REDIS_NAMES.map(|(name, _)| name.into());
    cache.chain([LEVEL.into()]).chain(of_redis).collect()
});

pub(super) fn config(words: &[Bytes]) -> Result<Task, Reply> {
    match (&words[1].to_ascii_lowercase()[..], &words[2..]) {
        (b"get", patterns) if REPLICATED.iter().any(|name| is_asked(patterns, name)) => {
            read(Query::Settings, Then::Settings(patterns.to_vec()))
        }
        (b"get", patterns) => Ok(Task::Reply(reply(patterns, None))),
        (b"set", pairs) => match pairs.as_chunks() {
            (pairs @ [_, ..], []) => write(change(pairs)?, Then::Plain),
            _ => Err(wrong_count("config|set")),
        },
        _ => Err(unknown_subcommand(words)),
    }
}

fn is_asked(patterns: &[Bytes], name: &str) -> bool {
    let mut patterns = patterns.iter();
    patterns.any(|pattern| matches(&pattern.to_ascii_lowercase(), name.as_bytes()))
}

pub(super) fn reply(patterns: &[Bytes], found: Option<(Level, &NamedSettings)>) -> Reply {
    let value = |name: &str| match (
        from_redis(name, String::new()).0.strip_prefix(TABLE),
        found?,
    ) {
        (Some(name), (_, all)) => Some(all.iter().find(|(known, _)| known == name)?.1.clone()),
        (None, (level, _)) => Some(level.to_string()),
    };
    let replicated = REPLICATED
        .iter()
        .filter_map(|name| Some((name.as_str(), value(name)?)));
    let all = FIXED
        .into_iter()
        .map(|(name, value)| (name, value.into()))
        .chain(replicated);
    let asked = all.filter(|(name, _)| is_asked(patterns, name));
    Reply::Map(
        asked
            .map(|(name, value)| (name, Reply::text(value)))
            .collect(),
    )
}

fn change(pairs: &[[Bytes; 2]]) -> Result<Operation, Reply> {
    let mut changes = NamedSettings::new();
    for [name, value] in pairs {
        let (name, value) = (quoted(name).to_ascii_lowercase(), quoted(value));
        let (name, value) = from_redis(&name, value);
        match name.strip_prefix(TABLE) {
            Some(name) => changes.push((name.into(), value)),
            None if name == LEVEL => return raise(&value, pairs.len()),
            None => {
                return Err(Reply::error(format_args!(
                    "`{name}` can't be set while the cluster runs: only `{LEVEL}` and the settings that \
                     `CONFIG GET {TABLE}*` lists"
                )));
            }
        }
    }
    Config::default().with(&changes).map_err(Reply::error)?;
    Ok(Operation::Configure(changes))
}

fn raise(level: &str, settings: usize) -> Result<Operation, Reply> {
    if level != Level::NEWEST.to_string() {
        let accepted = format!("{}, because a level only rises", Level::NEWEST);
        return Err(Reply::error(ConfigError::new(LEVEL, level, accepted)));
    }
    match settings {
        1 => Ok(Operation::RaiseLevel),
        _ => Err(Reply::error(format_args!(
            "set `{LEVEL}` alone, before other settings"
        ))),
    }
}
