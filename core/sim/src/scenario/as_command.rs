//! A request of the cache, written as the Redis command that does the same.
//!
//! The cache's own `Display` describes operations in words. It can't change, because stored
//! fingerprints contain its output.

use bytes::Bytes;
use core::fmt::{Display, Formatter, Result};
use flotilla_cache::{Condition, Expiry, Operation, Query, RedisCommand, TimeToLive, text};

/// How many requests of a batch are written out.
const MAX_REQUESTS: usize = 3;

/// Displays a request like `SET color blue`. A request that Redis has no command for is written in
/// words.
#[derive(Clone, Copy, Debug)]
pub struct AsCommand<'a>(pub &'a Operation);

impl Display for AsCommand<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self.0 {
            Operation::Put { key, value, ttl } => {
                set(f, key, value, Condition::Always, after(*ttl))
            }
            Operation::PutWhen {
                key,
                value,
                when,
                expiry,
            } => set(f, key, value, *when, *expiry),
            Operation::CompareAndSwap {
                key,
                expected: None,
                value,
                ttl,
            } => set(f, key, value, Condition::IfAbsent, after(*ttl)),
            Operation::CompareAndSwap {
                key,
                expected: Some(version),
                value,
                ttl,
            } => {
                set(f, key, value, Condition::Always, after(*ttl))?;
                write!(f, " if its version is {version}")
            }
            Operation::Delete { key } => command(f, "DEL", [key]),
            Operation::Append { key, value } => command(f, "APPEND", [key, value]),
            Operation::Increment { key, by: 1 } => command(f, "INCR", [key]),
            Operation::Increment { key, by } => command(f, "INCRBY", [key, &by.to_string().into()]),
            Operation::Touch { key, ttl: None } => command(f, "PERSIST", [key]),
            Operation::Touch {
                key,
                ttl: Some(ttl),
            } => {
                let (name, amount) = in_unit(ttl.0, ["EXPIRE", "PEXPIRE"]);
                command(f, name, [key, &amount.to_string().into()])
            }
            Operation::ExpireAt { key, at } => {
                let (name, amount) = in_unit(at.0, ["EXPIREAT", "PEXPIREAT"]);
                command(f, name, [key, &amount.to_string().into()])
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
            Operation::Read(query) => read(f, query),
            Operation::Batch(all) => {
                f.write_str("batch: ")?;
                several(f, all)
            }
            Operation::Series(all) => several(f, all),
            Operation::Redis(_)
            | Operation::RaiseLevel(_)
            | Operation::Subscriptions(_)
            | Operation::Unchanged { .. }
            | Operation::Expect { .. } => self.0.fmt(f),
        }
    }
}

fn read(f: &mut Formatter<'_>, query: &Query) -> Result {
    match query {
        Query::Get { key } => command(f, "GET", [key]),
        Query::GetMany { keys } => command(f, "MGET", keys),
        Query::Watch { keys, .. } => command(f, "WATCH", keys),
        Query::Expiry { key } => command(f, "PEXPIRETIME", [key]),
        Query::Count => f.write_str("DBSIZE"),
        Query::Settings => f.write_str("CONFIG GET cache.*"),
        Query::Scan { after, limit } => write!(f, "SCAN {} COUNT {limit}", after.0),
        Query::Redis(_) | Query::List { .. } | Query::Describe { .. } | Query::Copies(_) => {
            query.fmt(f)
        }
    }
}

fn command<'a>(
    f: &mut Formatter<'_>,
    name: &'static str,
    arguments: impl IntoIterator<Item = &'a Bytes>,
) -> Result {
    let words = [name.into()]
        .into_iter()
        .chain(arguments.into_iter().cloned());
    RedisCommand::new(words.collect()).fmt(f)
}

fn set(
    f: &mut Formatter<'_>,
    key: &Bytes,
    value: &Bytes,
    when: Condition,
    expiry: Expiry,
) -> Result {
    command(f, "SET", [key, value])?;
    f.write_str(match when {
        Condition::Always => "",
        Condition::IfAbsent => " NX",
        Condition::IfPresent => " XX",
    })?;
    let (option, amount) = match expiry {
        Expiry::Never => return Ok(()),
        Expiry::Kept => return f.write_str(" KEEPTTL"),
        Expiry::After(ttl) => in_unit(ttl.0, ["EX", "PX"]),
        Expiry::At(at) => in_unit(at.0, ["EXAT", "PXAT"]),
    };
    write!(f, " {option} {amount}")
}

fn after(ttl: Option<TimeToLive>) -> Expiry {
    ttl.map_or(Expiry::Never, Expiry::After)
}

/// Picks the keyword and the amount for a time: in seconds if whole, or else in milliseconds, the
/// smallest unit of Redis.
fn in_unit(micros: u64, [seconds, millis]: [&'static str; 2]) -> (&'static str, u64) {
    match micros % 1_000_000 {
        0 => (seconds, micros / 1_000_000),
        _ => (millis, micros.div_ceil(1_000)),
    }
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
