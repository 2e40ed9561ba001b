//! Formats requests as a person would write them.

use super::command::{Condition, Expiry, Operation, RedisCommand, TimeToLive};
use super::query::Query;
use crate::FOUNDED;
use bytes::Bytes;
use core::fmt::{Display, Formatter, Result};
use flotilla_types::Duration;
use flotilla_types::Instant;

/// How many parts of a list are shown.
const MAX_SHOWN_PARTS: usize = 3;
/// How many characters of a key or a value are shown.
const MAX_SHOWN_CHARS: usize = 40;

/// Formats a key or a value. A long one is cut short, and one that is not UTF-8 shows only its
/// size.
#[must_use]
pub fn text(bytes: impl AsRef<[u8]>) -> String {
    let bytes = bytes.as_ref();
    match core::str::from_utf8(bytes) {
        Ok(text) if text.len() <= MAX_SHOWN_CHARS => text.into(),
        Ok(text) if text.is_ascii() => [&text[..MAX_SHOWN_CHARS], "…"].concat(),
        Ok(text) => match text.char_indices().nth(MAX_SHOWN_CHARS) {
            Some((end, _)) => [&text[..end], "…"].concat(),
            None => text.into(),
        },
        Err(_) => format!("({} bytes)", bytes.len()),
    }
}

impl Display for Operation {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Operation::Put { key, value, ttl } => {
                write!(
                    f,
                    "set {} to {}{}",
                    text(key),
                    text(value),
                    ExpiresAfter(*ttl)
                )
            }
            Operation::Delete { key } => write!(f, "delete {}", text(key)),
            Operation::Read(query) => query.fmt(f),
            Operation::Touch { key, ttl: None } => {
                write!(f, "remove the expiry of {}", text(key))
            }
            Operation::Touch {
                key,
                ttl: Some(ttl),
            } => {
                write!(
                    f,
                    "set the expiry of {} to {}",
                    text(key),
                    Duration::micros(ttl.0)
                )
            }
            Operation::CompareAndSwap {
                key,
                expected,
                value,
                ttl,
            } => {
                write!(f, "set {} to {}", text(key), text(value))?;
                match expected {
                    Some(version) => write!(f, " if its version is {version}")?,
                    None => f.write_str(" if it doesn't exist")?,
                }
                ExpiresAfter(*ttl).fmt(f)
            }
            Operation::Increment { key, by } => write!(f, "add {by} to {}", text(key)),
            Operation::Append { key, value } => {
                write!(f, "append {} to {}", text(value), text(key))
            }
            Operation::PutWhen {
                key,
                value,
                when,
                expiry,
            } => {
                write!(f, "set {} to {}", text(key), text(value))?;
                f.write_str(match when {
                    Condition::Always => "",
                    Condition::IfAbsent => " if it doesn't exist",
                    Condition::IfPresent => " if it exists",
                })?;
                match expiry {
                    Expiry::Kept => f.write_str(", with the same expiry"),
                    Expiry::Never => Ok(()),
                    Expiry::After(ttl) => ExpiresAfter(Some(*ttl)).fmt(f),
                    Expiry::At(at) => write!(f, ", expires at {}", Instant(at.0)),
                }
            }
            Operation::ExpireAt { key, at } => {
                write!(f, "let {} expire at {}", text(key), Instant(at.0))
            }
            Operation::RaiseLevel(FOUNDED) => f.write_str("raise the level"),
            Operation::RaiseLevel(level) => write!(f, "raise the level to {level}"),
            Operation::Redis(command) => command.fmt(f),
            Operation::Subscriptions(_) => f.write_str("change subscriptions"),
            Operation::Unchanged { key, .. } => write!(f, "expect no change of {}", text(key)),
            Operation::Configure(settings) => {
                for (position, (name, value)) in settings.iter().enumerate() {
                    let before = if position == 0 { "set" } else { "," };
                    write!(f, "{before} cache.{} to {}", text(name), text(value))?;
                }
                Ok(())
            }
            Operation::Expect { key, version } => match version {
                Some(version) => write!(f, "expect version {version} of {}", text(key)),
                None => write!(f, "expect that {} doesn't exist", text(key)),
            },
            Operation::Batch(operations) | Operation::Series(operations) => {
                f.write_str(match self {
                    Operation::Batch(_) => "batch: ",
                    _ => "",
                })?;
                for (position, operation) in operations.iter().take(MAX_SHOWN_PARTS).enumerate() {
                    let comma = if position == 0 { "" } else { "; " };
                    write!(f, "{comma}{operation}")?;
                }
                match operations.len().saturating_sub(MAX_SHOWN_PARTS) {
                    0 => Ok(()),
                    more => write!(f, " and {more} more"),
                }
            }
        }
    }
}

impl Display for Query {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Query::Get { key } => write!(f, "get {}", text(key)),
            Query::GetMany { keys } => write!(f, "get {}", first(keys)),
            Query::List {
                prefix,
                after,
                limit,
            } => {
                if prefix.is_empty() {
                    f.write_str("list all keys")?
                } else {
                    write!(f, "list keys that start with {}", text(prefix))?
                }
                if let Some(after) = after {
                    write!(f, " after {}", text(after))?;
                }
                write!(f, ", at most {limit}")
            }
            Query::Describe { keys } => write!(f, "describe {}", first(keys)),
            Query::Count => f.write_str("count the keys"),
            Query::Expiry { key } => write!(f, "get the expiry of {}", text(key)),
            Query::Settings => f.write_str("get the settings"),
            Query::Copies(index) => write!(f, "count the copies of entry {index}"),
            Query::Watch { keys, .. } => write!(f, "watch {}", first(keys)),
            Query::Redis(commands) => match &commands[..] {
                [] => f.write_str("read nothing"),
                [one] => one.fmt(f),
                [first, rest @ ..] => write!(f, "{first} and {} more", rest.len()),
            },
            Query::Scan { after, limit } => {
                write!(f, "list all keys by age after {after}, at most {limit}")
            }
        }
    }
}

impl Display for RedisCommand {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        for (position, word) in self.words.iter().take(2 * MAX_SHOWN_PARTS).enumerate() {
            match (position, text(word)) {
                (0, name) => f.write_str(&name.to_ascii_uppercase())?,
                (_, word) if word.is_empty() || word.contains(' ') => write!(f, " \"{word}\"")?,
                (_, word) => write!(f, " {word}")?,
            }
        }
        if self.words.len() > 2 * MAX_SHOWN_PARTS {
            f.write_str(" …")?;
        }
        match self.database {
            0 => Ok(()),
            database => write!(f, " in database {database}"),
        }
    }
}

/// Formats the first few keys.
fn first(keys: &[Bytes]) -> String {
    let shown: Vec<String> = keys.iter().take(MAX_SHOWN_PARTS).map(text).collect();
    let more = if keys.len() > MAX_SHOWN_PARTS {
        ", …"
    } else {
        ""
    };
    shown.join(", ") + more
}

struct ExpiresAfter(Option<TimeToLive>);

impl Display for ExpiresAfter {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self.0 {
            Some(ttl) => write!(f, ", expires after {}", Duration::micros(ttl.0)),
            None => Ok(()),
        }
    }
}
