//! What a simulated server does with the commands that a real one answers outside the core.

use crate::scenario::sent_value;
use bytes::Bytes;
use flotilla_cache::FOUNDED;
use flotilla_cache::{NamedSettings, Operation, setting_aliases};
use flotilla_client::{Caller, ConnectionHost, Handled};
use flotilla_redis::{Error, ServerCommand, Value, matches, quoted, setting_value};
use flotilla_types::Level;

/// The host of a simulated connection. It supports CONFIG GET and CONFIG SET for the level and the
/// cache's settings.
#[derive(Clone, Copy, Debug)]
pub(super) struct Host {
    pub only_sentinel: bool,
}

const LEVEL: &str = "level";
const TABLE: &str = "cache.";

fn needs_server() -> Error {
    Error::new("this command needs the real server. Start one with \"flotilla dev\"")
}

/// Translates a CONFIG SET into the operation that replicates it.
fn change(name: &str, value: &str) -> Result<Operation, Error> {
    let mut aliases = setting_aliases().into_iter();
    let aliased = aliases.find_map(|(alias, own)| (alias == name).then_some(own));
    if let Some(name) = aliased.or(name.strip_prefix(TABLE)) {
        let changes = vec![(name.into(), sent_value(name, value))];
        flotilla_cache::Config::default().with(&changes)?;
        return Ok(Operation::Configure(changes));
    }

    let level = value.parse().ok().and_then(Level::new);
    match level.filter(|level| name == LEVEL && *level >= FOUNDED) {
        Some(level) => Ok(Operation::RaiseLevel(level)),
        None => Err(Error::new(format_args!(
            "a simulated server can set `{LEVEL}` to a number up to {}, and the settings that \
             `CONFIG GET {TABLE}*` lists",
            Level::NEWEST
        ))),
    }
}

impl ConnectionHost for Host {
    fn run(
        &mut self,
        command: ServerCommand,
        args: &[Bytes],
        _: &mut Caller,
    ) -> Result<Handled, Error> {
        let is_verb = |word: &Bytes, verb: &[u8]| word.eq_ignore_ascii_case(verb);
        match (command, args) {
            (ServerCommand::Config, [verb, patterns @ ..]) if is_verb(verb, b"GET") => {
                Ok(Handled::Settings(patterns.to_vec()))
            }
            (ServerCommand::Config, [verb, name, value]) if is_verb(verb, b"SET") => {
                let name = quoted(name).to_ascii_lowercase();
                change(&name, &setting_value(value)?).map(Handled::Configure)
            }
            (ServerCommand::Config, [verb, ..]) if is_verb(verb, b"SET") => Err(Error::new(
                "on a simulated server, CONFIG SET takes one setting and its value",
            )),
            _ => Err(needs_server()),
        }
    }

    fn is_only_sentinel(&self) -> bool {
        self.only_sentinel
    }

    fn separates_messages(&self) -> bool {
        true
    }

    fn settings(&self, patterns: &[Bytes], level: Level, settings: &NamedSettings) -> Value {
        let of_cache = settings
            .iter()
            .map(|(name, value)| (format!("{TABLE}{name}"), value.clone()));
        let matches_pattern = |name: &str| {
            let mut patterns = patterns.iter();
            patterns.any(|pattern| matches(&pattern.to_ascii_lowercase(), name.as_bytes()))
        };
        let of_redis = setting_aliases().into_iter().filter_map(|(alias, own)| {
            let (_, value) = settings.iter().find(|(name, _)| name == own)?;
            Some((alias.into(), value.clone()))
        });
        let settings = of_cache
            .chain(of_redis)
            .chain([(LEVEL.into(), level.to_string())]);
        let matching = settings.filter(|(name, _)| matches_pattern(name));
        Value::Map(
            matching
                .map(|(name, value)| (Value::text(name), Value::text(value)))
                .collect(),
        )
    }
}
