//! Translates a typed operation of the cache into the Redis command that does the same. Simulated
//! clients send that command, and the playground shows it for the typed entries of older logs.
//!
//! The cache's own `Display` describes operations in words. It can't change, because stored
//! fingerprints contain its output.

use super::action::Action;
use bytes::Bytes;
use core::fmt::{Display, Formatter, Result};
use flotilla_cache::{
    Condition, Expiry, Operation, Query, RedisCommand, Scope, SubscriptionChange, TimeToLive, text,
};

/// How many requests of a batch are written out.
const MAX_REQUESTS: usize = 3;

/// Returns the words of the equivalent Redis command, if there is one.
pub(crate) fn redis_words(operation: &Operation) -> Option<Vec<Bytes>> {
    Some(match operation {
        Operation::Put { key, value, ttl } => set(key, value, Condition::Always, after(*ttl)),
        Operation::PutWhen {
            key,
            value,
            when,
            expiry,
        } => set(key, value, *when, *expiry),
        Operation::CompareAndSwap {
            key,
            expected: None,
            value,
            ttl,
        } => set(key, value, Condition::IfAbsent, after(*ttl)),
        Operation::Delete { key } => command("DEL", [key]),
        Operation::Append { key, value } => command("APPEND", [key, value]),
        Operation::Increment { key, by: 1 } => command("INCR", [key]),
        Operation::Increment { key, by } => command("INCRBY", [key, &by.to_string().into()]),
        Operation::Touch { key, ttl: None } => command("PERSIST", [key]),
        Operation::Touch {
            key,
            ttl: Some(ttl),
        } => {
            let (name, amount) = in_unit(ttl.0, ["EXPIRE", "PEXPIRE"]);
            command(name, [key, &amount])
        }
        Operation::ExpireAt { key, at } => {
            let (name, amount) = in_unit(at.0, ["EXPIREAT", "PEXPIREAT"]);
            command(name, [key, &amount])
        }
        Operation::Read(Query::Get { key }) => command("GET", [key]),
        Operation::Read(Query::GetMany { keys }) => command("MGET", keys),
        Operation::Read(Query::Expiry { key }) => command("PEXPIRETIME", [key]),
        Operation::Read(Query::Count) => command("DBSIZE", []),
        _ => return None,
    })
}

/// Returns the verbs of a scenario for which a client sends the command of this `redis` action. It
/// is the reverse of [`redis_words`], by the command's name.
pub(super) fn verbs_of_command(action: &Action) -> &'static [&'static str] {
    let Action::Ask { operation, .. } = action else {
        return &[];
    };
    match operation.redis_command().map(|row| row.name) {
        Some("set") => &["put", "put_when"],
        Some("del") => &["delete"],
        Some("append") => &["append"],
        Some("incr" | "incrby") => &["increment"],
        Some("persist" | "expire" | "pexpire") => &["touch"],
        Some("expireat" | "pexpireat") => &["expire_at"],
        Some("get") => &["get"],
        Some("mget") => &["get_many"],
        Some("pexpiretime") => &["get_expiry"],
        Some("dbsize") => &["count"],
        _ => &[],
    }
}

fn command<'a>(name: &'static str, arguments: impl IntoIterator<Item = &'a Bytes>) -> Vec<Bytes> {
    let arguments = arguments.into_iter().cloned();
    [name.into()].into_iter().chain(arguments).collect()
}

fn set(key: &Bytes, value: &Bytes, when: Condition, expiry: Expiry) -> Vec<Bytes> {
    let mut words = command("SET", [key, value]);
    match when {
        Condition::Always => {}
        Condition::IfAbsent => words.push("NX".into()),
        Condition::IfPresent => words.push("XX".into()),
    }

    let (option, amount) = match expiry {
        Expiry::Never => return words,
        Expiry::Kept => return [words, vec!["KEEPTTL".into()]].concat(),
        Expiry::After(ttl) => in_unit(ttl.0, ["EX", "PX"]),
        // SET refuses the time 0.
        Expiry::At(at) => in_unit(at.0.max(1), ["EXAT", "PXAT"]),
    };
    words.extend([option.into(), amount]);
    words
}

fn after(ttl: Option<TimeToLive>) -> Expiry {
    ttl.map_or(Expiry::Never, Expiry::After)
}

/// Picks the keyword and the amount for a time: in seconds if whole, or else rounded up to
/// milliseconds, the smallest unit of Redis.
fn in_unit(micros: u64, [seconds, millis]: [&'static str; 2]) -> (&'static str, Bytes) {
    let (keyword, amount) = match micros % 1_000_000 {
        0 => (seconds, micros / 1_000_000),
        _ => (millis, micros.div_ceil(1_000)),
    };
    (keyword, amount.to_string().into())
}

/// Displays a request like `SET color blue`. A request that Redis has no command for is written in
/// words.
#[derive(Clone, Copy, Debug)]
pub struct AsCommand<'a>(pub &'a Operation);

impl Display for AsCommand<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        if let Some(words) = redis_words(self.0) {
            return RedisCommand::new(words).fmt(f);
        }

        match self.0 {
            Operation::CompareAndSwap {
                key,
                expected: Some(version),
                value,
                ttl,
            } => {
                let set = RedisCommand::new(set(key, value, Condition::Always, after(*ttl)));
                write!(f, "{set} if its version is {version}")
            }
            Operation::Configure(settings) => {
                f.write_str("CONFIG SET")?;
                settings.iter().try_for_each(|(name, value)| {
                    let table = if name == "level" { "" } else { "cache." };
                    write!(f, " {table}{} {}", text(name), text(value))
                })
            }
            Operation::RaiseLevel(level) if *level > flotilla_cache::FOUNDED => {
                write!(f, "CONFIG SET level {level}")
            }
            Operation::Read(Query::Watch { keys, .. }) => {
                RedisCommand::new(command("WATCH", keys)).fmt(f)
            }
            Operation::Read(Query::Settings) => f.write_str("CONFIG GET cache.*"),
            Operation::Read(Query::Scan { after, limit }) => {
                write!(f, "SCAN {} COUNT {limit}", after.0)
            }
            Operation::Read(query) => query.fmt(f),
            Operation::Subscriptions(change) if let Some(command) = subscription(change) => {
                command.fmt(f)
            }
            Operation::Unchanged { key, .. } => RedisCommand::new(command("WATCH", [key])).fmt(f),
            Operation::Batch(all) if is_transaction(all) => transaction(f, all),
            Operation::Batch(all) => {
                f.write_str("batch: ")?;
                several(f, all)
            }
            Operation::Series(all) => several(f, all),
            other => other.fmt(f),
        }
    }
}

/// Tells whether a batch is what MULTI and EXEC send. Only a scenario's verbs expect a version.
#[must_use]
pub fn is_transaction(batch: &[Operation]) -> bool {
    let is_condition = |part: &Operation| {
        matches!(
            part,
            Operation::Expect { .. } | Operation::CompareAndSwap { .. }
        )
    };
    !batch.iter().any(is_condition)
}

/// Writes a transaction as its client sent it: `WATCH a; MULTI; INCR a; EXEC`.
fn transaction(f: &mut Formatter<'_>, all: &[Operation]) -> Result {
    let is_watch = |part: &&Operation| matches!(part, Operation::Unchanged { .. });
    let (watches, queued) = all.split_at(all.iter().take_while(is_watch).count());
    if !watches.is_empty() {
        several(f, watches)?;
        f.write_str("; ")?;
    }
    f.write_str("MULTI; ")?;
    if !queued.is_empty() {
        several(f, queued)?;
        f.write_str("; ")?;
    }
    f.write_str("EXEC")
}

/// Returns the command that asks for a change. No command ends the subscriptions of an earlier run.
fn subscription(change: &SubscriptionChange) -> Option<String> {
    let (scope, verb) = match *change {
        SubscriptionChange::Add { scope, .. } => (Some(scope), "SUBSCRIBE"),
        SubscriptionChange::Remove { scope, .. } => (scope, "UNSUBSCRIBE"),
        SubscriptionChange::End(_) => return None,
    };
    let prefix = match scope {
        Some(Scope::Pattern) => "P",
        Some(Scope::Shard) => "S",
        Some(Scope::Channel) | None => "",
    };
    let unscoped = RedisCommand::new(command(verb, change.names()));
    Some(format!("{prefix}{unscoped}"))
}

fn several(f: &mut Formatter<'_>, all: &[Operation]) -> Result {
    for (index, one) in all.iter().take(MAX_REQUESTS).enumerate() {
        write!(
            f,
            "{}{}",
            if index == 0 { "" } else { "; " },
            AsCommand(one)
        )?;
    }
    match all.len().saturating_sub(MAX_REQUESTS) {
        0 => Ok(()),
        more => write!(f, " and {more} more"),
    }
}
