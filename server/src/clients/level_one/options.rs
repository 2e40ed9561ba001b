//! The options of commands: times, conditions and filters.

use super::{not_a_number, quoted, syntax_error};
use crate::resp::{Reply, number};
use crate::timed::calendar;
use bytes::Bytes;
use flotilla_cache::{Condition, Expiry, Operation, TimeToLive};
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
    /// 1970.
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
    /// Microseconds since the time that it counts from.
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

/// Accepts only times after now.
pub fn time_to_live(word: &[u8], unit: Unit, command: &[u8]) -> Result<TimeToLive, Reply> {
    match micros(word, unit, command)? {
        0 => Err(invalid_time(command)),
        left => Ok(TimeToLive(left)),
    }
}

/// 0 for a negative time.
fn micros(word: &[u8], unit: Unit, command: &[u8]) -> Result<u64, Reply> {
    let given = u64::try_from(number(word).ok_or_else(not_a_number)?).unwrap_or(0);
    given
        .checked_mul(unit.micros())
        .ok_or_else(|| invalid_time(command))
}

/// What gives a key the expiry in `word`. A time in the past deletes the key.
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
            let free = parsed.expiry == Expiry::Never;
            match &word.to_ascii_uppercase()[..] {
                b"NX" if parsed.when != Condition::IfPresent => parsed.when = Condition::IfAbsent,
                b"XX" if parsed.when != Condition::IfAbsent => parsed.when = Condition::IfPresent,
                b"GET" => parsed.get = true,
                b"KEEPTTL" if free => parsed.expiry = Expiry::Kept,
                option => {
                    let kind = Unit::of_option(option).filter(|_| free);
                    let (unit, clock) = kind.ok_or_else(syntax_error)?;
                    let time = words.next().ok_or_else(syntax_error)?;
                    parsed.expiry = match clock {
                        Clock::FromNow => Expiry::After(time_to_live(time, unit, b"set")?),
                        Clock::Calendar => Expiry::At(CalendarTime(micros(time, unit, b"set")?)),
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
    /// It asks for another type than strings.
    none: bool,
}

impl Filter {
    pub fn accepts(&self, key: &[u8]) -> bool {
        let pattern = self.pattern.as_ref();
        !self.none && pattern.is_none_or(|pattern| matches(pattern, key))
    }
}

/// Returns also how many keys to look at.
pub fn scan_options(words: &[Bytes]) -> Result<(Filter, u32), Reply> {
    let (mut filter, mut limit) = (Filter::default(), 10);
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

/// `cache.page_keys` is at least this much by default.
const MAX_PAGE: i64 = 1_000;

/// Whether the whole text matches a pattern with `*`, `?`, `[a-z]`, `[^a]` and `\\`, as in Redis.
/// After a mismatch it only goes back to the last `*`, so it takes no longer than the product of
/// both lengths.
pub(super) fn matches(pattern: &[u8], text: &[u8]) -> bool {
    let (mut place, mut at) = (0, 0);
    let mut star = None;
    while at < text.len() {
        if pattern.get(place) == Some(&b'*') {
            star = Some((place + 1, at));
            place += 1;
        } else if let Some(len) = matches_one(&pattern[place..], text[at]) {
            place += len;
            at += 1;
        } else if let Some((after, from)) = star {
            star = Some((after, from + 1));
            (place, at) = (after, from + 1);
        } else {
            return false;
        }
    }
    pattern[place..].iter().all(|byte| *byte == b'*')
}

/// The length of the first part of the pattern, if it matches the byte.
fn matches_one(pattern: &[u8], byte: u8) -> Option<usize> {
    match pattern {
        [b'?', ..] => Some(1),
        [b'\\', escaped, ..] => (*escaped == byte).then_some(2),
        [b'[', set @ ..] => {
            let (set, negated) = match set {
                [b'^', rest @ ..] => (rest, true),
                _ => (set, false),
            };
            let end = set.iter().position(|byte| *byte == b']');
            let end = end.unwrap_or(set.len());
            let mut members = &set[..end];
            let mut found = false;
            loop {
                members = match members {
                    [low, b'-', high, rest @ ..] => {
                        found |= (*low.min(high)..=*high.max(low)).contains(&byte);
                        rest
                    }
                    [one, rest @ ..] => {
                        found |= *one == byte;
                        rest
                    }
                    [] => break,
                };
            }
            let len = 1 + usize::from(negated) + end + 1;
            (found != negated).then_some(len.min(pattern.len()))
        }
        [one, ..] => (*one == byte).then_some(1),
        [] => None,
    }
}

#[cfg(test)]
mod tests {
    use super::matches;

    #[test]
    fn patterns_match_as_in_redis() {
        let cases = [
            ("*", "", true),
            ("", "", true),
            ("", "a", false),
            ("user:*", "user:17", true),
            ("user:*", "users", false),
            ("*:*:end", "a:b:c:end", true),
            ("a*b*c", "aXbXbXc", true),
            ("a*b*c", "aXbXbX", false),
            ("h?llo", "hello", true),
            ("h?llo", "hllo", false),
            ("h[ae]llo", "hallo", true),
            ("h[ae]llo", "hillo", false),
            ("h[^e]llo", "hello", false),
            ("h[^e]llo", "hbllo", true),
            ("k[0-9]", "k7", true),
            ("k[9-0]", "k7", true),
            ("k[0-9]", "kx", false),
            ("\\*", "*", true),
            ("\\*", "x", false),
            ("k[", "k", false),
            ("k[ab", "ka", true),
        ];
        for (pattern, text, expected) in cases {
            let found = matches(pattern.as_bytes(), text.as_bytes());
            assert_eq!(found, expected, "{pattern} {text}");
        }
        let many = "*a".repeat(50);
        assert!(!matches(many.as_bytes(), &[b'a'; 49]), "and soon");
    }
}
