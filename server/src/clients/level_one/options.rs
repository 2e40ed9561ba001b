//! Parses the options of the commands of release 0.1.0: times, conditions and filters.

use super::{not_a_number, quoted, syntax_error};
use crate::clients::resp::{Reply, number};
use crate::system::clock::calendar;
use bytes::Bytes;
use flotilla_cache::{Condition, Expiry, Operation, TimeToLive};
use flotilla_redis::matches;
use flotilla_types::CalendarTime;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    Seconds,
    Milliseconds,
}

/// What a time counts from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clock {
    FromNow,
    /// The Unix epoch, 1970.
    Calendar,
}

impl Unit {
    pub fn micros(self) -> u64 {
        match self {
            Unit::Seconds => 1_000_000,
            Unit::Milliseconds => 1_000,
        }
    }

    /// Like Redis, rounds to the nearest unit.
    pub(super) fn rounded(self, micros: u64) -> i64 {
        (micros.saturating_add(self.micros() / 2) / self.micros()) as i64
    }

    pub fn of_option(option: &[u8]) -> Option<(Unit, Clock)> {
        Some(match &option.to_ascii_uppercase()[..] {
            b"EX" => (Unit::Seconds, Clock::FromNow),
            b"PX" => (Unit::Milliseconds, Clock::FromNow),
            b"EXAT" => (Unit::Seconds, Clock::Calendar),
            b"PXAT" => (Unit::Milliseconds, Clock::Calendar),
            _ => return None,
        })
    }
}

impl Clock {
    /// Returns the microseconds from this clock's origin to now.
    pub fn now(self) -> u64 {
        match self {
            Clock::FromNow => 0,
            Clock::Calendar => calendar().0,
        }
    }
}

fn invalid_time(command: &[u8]) -> Reply {
    let command = quoted(command).to_ascii_lowercase();
    Reply::error(format_args!("invalid expire time in '{command}' command"))
}

/// Parses a time to live, which must be positive.
pub fn time_to_live(word: &[u8], unit: Unit, command: &[u8]) -> Result<TimeToLive, Reply> {
    match micros(word, unit, command)? {
        0 => Err(invalid_time(command)),
        left => Ok(TimeToLive(left)),
    }
}

/// Parses a time into microseconds. A negative time becomes 0.
fn micros(word: &[u8], unit: Unit, command: &[u8]) -> Result<u64, Reply> {
    let given = number(word).ok_or_else(not_a_number)?;
    let in_ms = given.checked_mul(unit.micros() as i64 / 1_000);
    in_ms
        .and_then(|ms| u64::try_from(ms).unwrap_or(0).checked_mul(1_000))
        .ok_or_else(|| invalid_time(command))
}

/// Returns the operation that gives a key the expiry in `word`. A time in the past deletes the key.
pub fn set_expiry(
    key: &Bytes,
    word: &[u8],
    (unit, clock): (Unit, Clock),
    command: &[u8],
) -> Result<Operation, Reply> {
    let key = key.clone();
    Ok(match (micros(word, unit, command)?, clock) {
        (0, _) => Operation::Delete { key },
        (left, Clock::FromNow) => Operation::Touch {
            key,
            ttl: Some(TimeToLive(left)),
        },
        (at, Clock::Calendar) => Operation::ExpireAt {
            key,
            at: CalendarTime(at),
        },
    })
}

/// The options of SET.
pub struct WriteOptions {
    pub when: Condition,
    pub expiry: Expiry,
    /// Reply with the value from before.
    pub get: bool,
}

impl WriteOptions {
    pub fn parse(words: &[Bytes]) -> Result<WriteOptions, Reply> {
        let mut parsed = WriteOptions {
            when: Condition::Always,
            expiry: Expiry::Never,
            get: false,
        };
        let mut words = words.iter();
        while let Some(word) = words.next() {
            // Only one option may set the expiry.
            let has_expiry = parsed.expiry != Expiry::Never;
            match &word.to_ascii_uppercase()[..] {
                b"NX" if parsed.when != Condition::IfPresent => parsed.when = Condition::IfAbsent,
                b"XX" if parsed.when != Condition::IfAbsent => parsed.when = Condition::IfPresent,
                b"GET" => parsed.get = true,
                b"KEEPTTL" if !has_expiry => parsed.expiry = Expiry::Kept,
                option => {
                    if has_expiry {
                        return Err(syntax_error());
                    }
                    let (unit, clock) = Unit::of_option(option).ok_or_else(syntax_error)?;
                    let time = words.next().ok_or_else(syntax_error)?;
                    parsed.expiry = match clock {
                        Clock::FromNow => Expiry::After(time_to_live(time, unit, b"set")?),
                        Clock::Calendar => {
                            Expiry::At(CalendarTime(time_to_live(time, unit, b"set")?.0))
                        }
                    };
                }
            }
        }
        Ok(parsed)
    }
}

/// Which keys of a page SCAN returns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Filter {
    pattern: Option<Bytes>,
    /// TYPE names another type than string, so no key matches.
    none: bool,
}

impl Filter {
    pub fn accepts(&self, key: &[u8]) -> bool {
        let pattern = self.pattern.as_ref();
        !self.none && pattern.is_none_or(|pattern| matches(pattern, key))
    }
}

/// Parses the options of SCAN into a filter and the number of keys to look at.
pub fn scan_options(words: &[Bytes]) -> Result<(Filter, u32), Reply> {
    let mut filter = Filter::default();
    let mut limit = 10;
    let (pairs, rest) = words.as_chunks::<2>();
    if !rest.is_empty() {
        return Err(syntax_error());
    }

    for [name, value] in pairs {
        match &name.to_ascii_uppercase()[..] {
            b"MATCH" => filter.pattern = Some(value.clone()),
            b"TYPE" => filter.none = !value.eq_ignore_ascii_case(b"string"),
            b"COUNT" => {
                let given = number(value).ok_or_else(not_a_number)?;
                if given < 1 {
                    return Err(syntax_error());
                }
                limit = given.min(MAX_PAGE) as u32;
            }
            _ => {
                let name = quoted(name);
                return Err(Reply::error(format_args!("syntax error at '{name}'")));
            }
        }
    }
    Ok((filter, limit))
}

/// The highest COUNT of SCAN. `cache.page_keys` is at least this much by default.
const MAX_PAGE: i64 = 1_000;
