//! Runs commands: in the log, outside of it, and for scripts.

use crate::arguments::{Error, Outcome};
use crate::command::{Command, Keys, Run, find, find_at};
use crate::hit_stats;
use crate::oom;
use crate::resp::{Value, Version};
use crate::script_engine::ScriptEngine;
use crate::scripts::is_eval;
use bytes::Bytes;
use flotilla_cache::{Cache, Keyspace, OldRule, RedisCommand, Refusal};
use flotilla_types::LogTime;

/// Runs a command whose entry is applied, and returns the encoded reply. Without an engine, scripts
/// get an error.
pub fn execute(
    keyspace: &mut Keyspace<'_>,
    command: &RedisCommand,
    engine: Option<&dyn ScriptEngine>,
) -> Bytes {
    let words = &command.words;
    keyspace.resp3.set(command.resp3);
    let outcome = find_at(keyspace.level(), words).and_then(|row| {
        oom::before_command(keyspace, row, words);
        run(keyspace, row, words, engine)
    });
    reply(keyspace, outcome).encoded(Version::of(command))
}

/// Runs a read-only command outside the log, and returns the encoded reply in pieces.
#[must_use]
pub fn read(keyspace: &Keyspace<'_>, command: &RedisCommand) -> Vec<Bytes> {
    let words = &command.words;
    keyspace.resp3.set(command.resp3);
    let outcome = find_at(keyspace.level(), words).and_then(|row| run_read(keyspace, row, words));
    reply(keyspace, outcome).pieces(Version::of(command))
}

/// Like [`read`], but also runs [scripts that only read](crate::is_reading_script).
#[must_use]
pub fn read_with_scripts(
    keyspace: &mut Keyspace<'_>,
    command: &RedisCommand,
    engine: Option<&dyn ScriptEngine>,
) -> Vec<Bytes> {
    let words = &command.words;
    keyspace.resp3.set(command.resp3);
    let outcome = find_at(keyspace.level(), words).and_then(|row| {
        if is_eval(row) && !keyspace.follows(OldRule::NoReadingScripts) {
            run(keyspace, row, words, engine)
        } else {
            run_read(keyspace, row, words)
        }
    });
    reply(keyspace, outcome).pieces(Version::of(command))
}

/// Turns an outcome into a reply. An error that comes from a limit [names its
/// setting](Error::refused).
pub(crate) fn reply(keyspace: &Keyspace<'_>, outcome: Outcome) -> Value {
    outcome.unwrap_or_else(|error| match keyspace.take_refusal() {
        Some(refusal) if Error::from(refusal.clone()) == error => {
            Error::refused(refusal, keyspace.level()).into()
        }
        _ => error.into(),
    })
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
            hit_stats::begin(keyspace, row, words);
            let reply = function(keyspace, &words[1..])?;
            // Charge for the reply too, because GETEX or LMOVE copies a whole value into it,
            // however little the command has written.
            if let Value::Bulk(value) = &reply
                && !keyspace.follows(OldRule::WriteRepliesAreFree)
            {
                keyspace.count_bytes(value.len());
            }
            Ok(reply)
        }
        Run::Script(function) => {
            let engine = engine.ok_or_else(crate::scripts::no_engine)?;
            function(keyspace, &words[1..], engine)
        }
        Run::Read(_) => {
            // A command that is refused for its number of keys must not get them tracked.
            check_keys(keyspace, row, words)?;
            keyspace.note_reads(row.keys(words));
            run_read(keyspace, row, words)
        }
        Run::Alone(_) | Run::Server(_) | Run::Sentinel => run_read(keyspace, row, words),
    }
}

fn run_read(keyspace: &Keyspace<'_>, row: &Command, words: &[Bytes]) -> Outcome {
    check_keys(keyspace, row, words)?;
    hit_stats::begin(keyspace, row, words);
    let reply = match row.run {
        Run::Alone(function) => function(&words[1..])?,
        Run::Read(function) => function(keyspace, &words[1..])?,
        Run::Write(_) | Run::Script(_) | Run::Server(_) | Run::Sentinel => {
            return Err(Error::new(format_args!(
                "the command '{}' is not allowed here",
                row.name
            )));
        }
    };
    // Two kinds of reply need no size check: a single value, which `value_bytes` limits, and that
    // of a command without keys, such as KEYS, which has its own limit.
    let size = reply.size();
    if !matches!(reply, Value::Bulk(_)) && row.keys != Keys::None {
        check_reply_size(keyspace, size)?;
    }
    keyspace.count_bytes(size);
    Ok(reply)
}

fn check_keys(keyspace: &Keyspace<'_>, row: &Command, words: &[Bytes]) -> Result<(), Refusal> {
    let given = row.keys(words).len() as u64;
    let limit = keyspace.limits().batch_operations;
    if given > limit {
        Err(keyspace.refuse(Refusal::TooMany { given, limit }))
    } else {
        Ok(())
    }
}

/// Refuses a reply of more bytes than the setting `found_bytes` allows.
#[inline]
pub(crate) fn check_reply_size(keyspace: &Keyspace<'_>, bytes: usize) -> Result<(), Refusal> {
    let found = bytes as u64;
    let limit = keyspace.limits().found_bytes;
    if found > limit {
        Err(keyspace.refuse(Refusal::FoundTooLarge { found, limit }))
    } else {
        Ok(())
    }
}

/// Returns the keys that a command names.
pub fn keys_of(command: &RedisCommand) -> impl Iterator<Item = &Bytes> {
    let row = command
        .words
        .first()
        .and_then(|_| find(&command.words).ok());
    row.into_iter().flat_map(|row| row.keys(&command.words))
}

/// Tells whether a key that the command may read now will have expired at `until`.
#[must_use]
pub fn expires_by(cache: &Cache, command: &RedisCommand, until: LogTime) -> bool {
    match command.words.first().map(|_| find(&command.words)) {
        Some(Ok(row)) if matches!(row.keys, Keys::None | Keys::Sorted) || is_eval(row) => {
            cache.any_expires_by(until)
        }
        _ => keys_of(command).any(|key| cache.key_expires_by(command.database, key, until)),
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::Tester;
    use flotilla_cache::{Config, Operation};
    use flotilla_types::Level;

    #[test]
    fn a_refusal_names_its_setting_from_level_3_on() {
        let config = Config {
            key_bytes: 3,
            batch_operations: 2,
            found_bytes: 65_536,
            ..Config::default()
        };
        for (line, setting) in [
            ("SET long 1", "key_bytes"),
            ("RPUSH long 1", "key_bytes"),
            ("SETBIT a 9999999 1", "value_bytes"),
            ("DEL a b c", "batch_operations"),
            ("MGET a a", "found_bytes"),
            ("EXPIRE a 999999999", "ttl_max"),
            ("LCS a a", "work_units"),
            ("EVAL 'LCS a a' 0", "work_units"),
            ("EVAL 'DEL a b c' 0", "batch_operations"),
        ] {
            let [old, new] = [Level::TWO, Level::THREE].map(|level| {
                let mut tester = Tester::at(level, config.clone());
                tester.ask("SETRANGE a 40000 x");
                tester.ask(line).to_string()
            });
            assert_eq!(new, format!("{old} (cache.{setting})"), "{line}");
        }
    }

    #[test]
    fn from_level_11_on_a_script_can_store_no_longer_word_than_a_client() {
        for call in ["HSET k f", "SADD k", "RPUSH k", "ZADD k 1", "XADD k * f"] {
            let reply = |level, bytes| {
                // The script is stored first, because the lower limit would refuse it too.
                let mut tester = Tester::at(level, Config::default());
                let name = tester.ask(&format!("SCRIPT LOAD '{call} {}'", "x".repeat(bytes)));
                let limits = ["key_bytes", "value_bytes"].map(|name| (name.into(), "40".into()));
                tester.apply(Operation::Configure(limits.into()));
                tester.ask(&format!("EVALSHA {name} 0")).to_string()
            };

            let stored = reply(Level::ELEVEN, 40);
            assert!(!stored.contains("ERR"), "{call}: {stored}");
            assert_eq!(reply(Level::TEN, 41), stored, "{call}");
            let refused = reply(Level::ELEVEN, 41);
            assert!(refused.contains("(cache.value_bytes)"), "{call}: {refused}");
        }
    }

    #[test]
    fn the_limit_on_work_is_a_setting() {
        let mut tester = Tester::new(Config::default());
        tester.check("SETRANGE a 399 x => 400\nLCS a a LEN => 400");
        tester.apply(Operation::Configure(vec![(
            "work_units".into(),
            "1000000".into(),
        )]));
        tester.check("LCS a a LEN => ERR this takes more than the 1000000 units…");
    }

    /// `SCAN` and `DEL` keep their cost, so that a script can clear a million keys.
    #[test]
    fn level_11_counts_more_work_for_lookups_draws_expiries_and_listed_items() {
        for (line, more) in [
            ("EXISTS a", 20),
            ("SRANDMEMBER s", 20 + 40),
            ("EXPIRE a 9", 2 * 20 + 60),
            ("SETEX a 9 1", 60),
            ("SMEMBERS s", 20 + 3 * 8),
            ("SCAN 0 MATCH a*", 0),
            ("DEL a", 0),
        ] {
            let [old, new] = [Level::TEN, Level::ELEVEN].map(|level| {
                let mut tester = Tester::at(level, Config::default());
                tester.check("SET a 1 => OK\nSADD s x y z => 3");
                tester.work(line)
            });
            assert_eq!(new - old, more, "{line}");
        }
    }

    /// The pattern matches, but only after more steps than the matcher takes.
    #[test]
    fn a_match_that_is_given_up_fails_even_below_the_limit_on_work() {
        let config = Config {
            key_bytes: 65_536,
            ..Config::default()
        };
        let mut tester = Tester::at(Level::ELEVEN, config);
        let limit = vec![("work_units".into(), "200000000".into())];
        tester.apply(Operation::Configure(limit));
        tester.ask(&format!("SET {}b 1", "a".repeat(65_000)));

        let reply = tester.ask(&format!("KEYS *{}b", "a".repeat(30_000)));

        assert!(reply.to_string().contains("cache.work_units"), "{reply}");
    }
}
