//! Runs commands: in the log, outside of it, and for scripts.

use crate::arguments::{Error, Outcome};
use crate::command::{Command, Keys, Run, find, find_at};
use crate::engine::ScriptEngine;
use crate::full_cache;
use crate::value::{Value, Version};
use bytes::Bytes;
use flotilla_cache::{Cache, Keyspace, RedisCommand, Refusal};
use flotilla_types::LogTime;

/// Runs a command whose entry is applied, and returns the encoded reply. Without an engine, scripts get an error.
pub fn execute(
    keyspace: &mut Keyspace<'_>,
    command: &RedisCommand,
    engine: Option<&dyn ScriptEngine>,
) -> Bytes {
    let words = &command.words;
    let outcome = find_at(keyspace.level(), words).and_then(|row| {
        full_cache::before_command(keyspace, row);
        run(keyspace, row, words, engine)
    });
    outcome
        .unwrap_or_else(Value::from)
        .encoded(Version::of(command))
}

/// The same for a command that only reads, outside the log. The reply is in pieces.
#[must_use]
pub fn read(keyspace: &Keyspace<'_>, command: &RedisCommand) -> Vec<Bytes> {
    let words = &command.words;
    let outcome = find_at(keyspace.level(), words).and_then(|row| run_read(keyspace, row, words));
    outcome
        .unwrap_or_else(Value::from)
        .pieces(Version::of(command))
}

pub(crate) fn run(
    keyspace: &mut Keyspace<'_>,
    row: &Command,
    words: &[Bytes],
    engine: Option<&dyn ScriptEngine>,
) -> Outcome {
    match row.run {
        Run::Write(function) => {
            check_keys(keyspace, row, words)?;
            function(keyspace, &words[1..])
        }
        Run::Script(function) => {
            let engine = engine.ok_or_else(crate::scripts::no_engine)?;
            function(keyspace, &words[1..], engine)
        }
        Run::Alone(_) | Run::Read(_) | Run::Server(_) => run_read(keyspace, row, words),
    }
}

fn run_read(keyspace: &Keyspace<'_>, row: &Command, words: &[Bytes]) -> Outcome {
    check_keys(keyspace, row, words)?;
    let reply = match row.run {
        Run::Alone(function) => function(&words[1..])?,
        Run::Read(function) => function(keyspace, &words[1..])?,
        Run::Write(_) | Run::Script(_) | Run::Server(_) => {
            return Err(Error::new(format_args!(
                "the command '{}' is not allowed here",
                row.name
            )));
        }
    };
    // `value_bytes` limits a single value, and listings have limits of their own.
    if !matches!(reply, Value::Bulk(_)) && row.keys != Keys::None {
        check_found(keyspace, reply.size())?;
    }
    keyspace.count_bytes(reply.size());
    Ok(reply)
}

fn check_keys(keyspace: &Keyspace<'_>, row: &Command, words: &[Bytes]) -> Result<(), Refusal> {
    let (given, limit) = (
        row.keys(words).len() as u64,
        keyspace.limits().batch_operations,
    );
    if given > limit {
        Err(Refusal::TooMany { given, limit })
    } else {
        Ok(())
    }
}

pub(crate) fn check_found(keyspace: &Keyspace<'_>, bytes: usize) -> Result<(), Refusal> {
    let (found, limit) = (bytes as u64, keyspace.limits().found_bytes);
    if found > limit {
        Err(Refusal::FoundTooLarge { found, limit })
    } else {
        Ok(())
    }
}

/// The keys that a command names.
pub fn keys_of(command: &RedisCommand) -> impl Iterator<Item = &Bytes> {
    let row = command
        .words
        .first()
        .and_then(|_| find(&command.words).ok());
    row.into_iter().flat_map(|row| row.keys(&command.words))
}

/// Whether a key that the command may read now will have expired at `until`.
#[must_use]
pub fn expires_by(cache: &Cache, command: &RedisCommand, until: LogTime) -> bool {
    match command.words.first().map(|_| find(&command.words)) {
        Some(Ok(row)) if matches!(row.keys, Keys::None | Keys::Sorted) => {
            cache.any_expires_by(until)
        }
        _ => keys_of(command).any(|key| cache.key_expires_by(command.database, key, until)),
    }
}
