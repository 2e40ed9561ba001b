//! Parses the arguments of commands, and builds the errors that they share.

use crate::decimal::Decimal;
use crate::resp::Value;
use bytes::Bytes;
use core::fmt::Display;
use core::ops::Range;
use flotilla_cache::{DATABASES, OldRule, Refusal};
use flotilla_types::Level;

/// A reply that begins with a code in capital letters, like `ERR`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error(pub String);

pub type Outcome = Result<Value, Error>;

impl Error {
    #[must_use]
    pub fn new(message: impl Display) -> Error {
        Error(format!("ERR {message}"))
    }

    /// Converts a refusal of the cache. The error names the setting that has the limit.
    #[must_use]
    pub fn refused(refusal: Refusal, level: Level) -> Error {
        match refusal.setting() {
            Some(setting) if !OldRule::ErrorsOmitSetting.holds_at(level) => {
                Error(format!("{} ({setting})", Error::from(refusal).0))
            }
            _ => refusal.into(),
        }
    }

    /// Gives this error the code `OOM` if the error that has caused it has that code. Client
    /// libraries recognize a full cache only by the first word.
    #[must_use]
    pub fn with_oom_of(self, cause: &str) -> Error {
        match self.0.split_once(' ') {
            Some((_, text)) if cause.starts_with("OOM ") => Error(format!("OOM {text}")),
            _ => self,
        }
    }

    #[must_use]
    pub fn syntax() -> Error {
        Error::new("syntax error")
    }

    /// Returns the error for a wrong number of arguments. `name` may name a subcommand, as in
    /// `config|set`.
    #[must_use]
    pub fn arity(name: &str) -> Error {
        Error::new(format_args!(
            "wrong number of arguments for '{name}' command"
        ))
    }

    /// Returns the error for a subcommand that is unknown, or has the wrong arguments.
    #[must_use]
    pub fn subcommand(command: &str, given: &[u8]) -> Error {
        let syntax = crate::COMMANDS
            .iter()
            .find(|row| row.name == command)
            .map_or("", |row| row.syntax);
        Error::new(format_args!(
            "unknown subcommand or wrong number of arguments for '{}'. Flotilla has {} {syntax}",
            quoted(given),
            command.to_ascii_uppercase()
        ))
    }
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Error {
        match refusal {
            Refusal::OutOfMemory => Error(format!("OOM {refusal}")),
            Refusal::WrongType => Error(format!("WRONGTYPE {refusal}")),
            Refusal::NotANumber => Error::new("value is not an integer or out of range"),
            Refusal::Overflow { .. } => Error::new("increment or decrement would overflow"),
            Refusal::TimeToLiveTooLong { given, limit } => {
                let given = given.div_ceil(1_000_000);
                let limit = limit / 1_000_000;
                Error::new(format_args!(
                    "the time to live is {given} seconds, and at most {limit} are accepted"
                ))
            }
            Refusal::Level { needed } => {
                Error::new(format_args!("{refusal} with CONFIG SET level {needed}"))
            }
            other => Error::new(other),
        }
    }
}

impl From<Error> for Value {
    fn from(error: Error) -> Value {
        Value::Error(error.0)
    }
}

/// Returns at most 128 bytes of a word, as Redis quotes it in errors.
#[must_use]
pub fn quoted(word: &[u8]) -> String {
    String::from_utf8_lossy(&word[..word.len().min(128)]).into_owned()
}

/// Reads a value of CONFIG SET. No setting needs a long one, which errors would have to quote.
pub fn setting_value(word: &[u8]) -> Result<String, Error> {
    if word.len() > 128 {
        return Err(Error::new("the value of a setting has at most 128 bytes"));
    }
    Ok(String::from_utf8_lossy(word).into_owned())
}

/// Reads a decimal number as Redis writes it: without a plus sign, spaces or leading zeros.
#[must_use]
pub fn number(text: &[u8]) -> Option<i64> {
    let (sign, digits) = match text {
        [b'0'] | [b'1'..=b'9', ..] => (1, text),
        [b'-', digits @ ..] if matches!(digits, [b'1'..=b'9', ..]) => (-1, digits),
        _ => return None,
    };
    digits.iter().try_fold(0_i64, |sum, digit| {
        let digit = i64::from(char::from(*digit).to_digit(10)?);
        sum.checked_mul(10)?.checked_add(sign * digit)
    })
}

pub fn integer(word: &[u8]) -> Result<i64, Error> {
    number(word).ok_or_else(|| Refusal::NotANumber.into())
}

pub(crate) fn at_least(min: u64, word: &[u8]) -> Result<u64, Error> {
    let given = u64::try_from(integer(word)?).ok();
    given.filter(|given| *given >= min).ok_or_else(|| {
        Error::new(format_args!(
            "value is out of range, must be at least {min}"
        ))
    })
}

/// Parses a float as C's `strtod` does, but refuses NaN. The nearest `f64` is the same on every
/// target.
pub(crate) fn lenient_float(word: &[u8]) -> Option<f64> {
    match core::str::from_utf8(word.trim_ascii_start()).ok()? {
        _ if word.is_empty() => Some(0.0),
        text if text.contains(['x', 'X']) => Decimal::read(text)?.to_float(),
        text => text.parse().ok().filter(|number: &f64| !number.is_nan()),
    }
}

/// Parses a float strictly: it refuses spaces, and numbers that overflow or underflow an `f64`.
pub(crate) fn float(word: &[u8]) -> Result<f64, Error> {
    // The result is 0 or infinite although the mantissa has a nonzero digit.
    let is_out_of_range = |number: f64| {
        let mut digits = word.iter().take_while(|byte| !b"eEpP".contains(byte));
        (number == 0.0 || number.is_infinite()) && digits.any(|byte| matches!(byte, b'1'..=b'9'))
    };
    let has_no_space = word.first().is_some_and(u8::is_ascii_graphic);
    lenient_float(word)
        .filter(|number| has_no_space && !is_out_of_range(*number))
        .ok_or_else(|| Error::new("value is not a valid float"))
}

/// The cursors that a scan returns, besides 0. They fit a JavaScript number, and one that a client
/// has truncated to 32 bits falls outside the range.
pub(crate) const VALID_CURSORS: Range<u64> = 1 << 32..1 << 53;

/// Parses a cursor. It refuses a truncated one, which would restart the scan for ever.
pub(crate) fn cursor(level: Level, word: &[u8]) -> Result<u64, Error> {
    let text = core::str::from_utf8(word).ok();
    // Lua's `tostring` rounds a cursor to 14 digits, as in `1.2345678901235e+15`.
    let may_be_rounded = !OldRule::RoundedCursorsUnexplained.holds_at(level);
    let is_number = || number(word).is_some() || (may_be_rounded && float(word).is_ok());

    let is_unchecked = OldRule::UncheckedCursors.holds_at(level);
    match text.and_then(|text| text.parse().ok()) {
        Some(cursor) if is_unchecked || cursor == 0 || VALID_CURSORS.contains(&cursor) => {
            Ok(cursor)
        }
        None if is_unchecked || !is_number() => Err(Error::new("invalid cursor")),
        _ => Err(Error::new(
            "invalid cursor: a cursor has up to 53 bits, so keep it in 64 bits or in a string",
        )),
    }
}

/// Splits `numkeys key ...` from the words behind them.
pub(crate) fn counted_keys(args: &[Bytes]) -> Result<(&[Bytes], &[Bytes]), Error> {
    let count = usize::try_from(at_least(1, &args[0])?).ok();
    count
        .and_then(|count| args[1..].split_at_checked(count))
        .ok_or_else(|| Error::new("Number of keys can't be greater than number of args"))
}

pub fn database(word: &[u8]) -> Result<u8, Error> {
    let database = u8::try_from(integer(word)?)
        .ok()
        .filter(|database| *database < DATABASES);
    database.ok_or_else(|| Error::new("DB index is out of range"))
}

/// The options behind a command's fixed arguments.
pub(crate) struct Options<'a>(pub(crate) &'a [Bytes]);

impl<'a> Options<'a> {
    /// Takes the name of the next option, in capital letters.
    pub(crate) fn name(&mut self) -> Option<Vec<u8>> {
        let name = self.0.split_off_first()?;
        Some(name.to_ascii_uppercase())
    }

    pub(crate) fn value(&mut self) -> Result<&'a Bytes, Error> {
        self.0.split_off_first().ok_or_else(Error::syntax)
    }
}

/// Converts the inclusive positions `start` and `end` to a range within `len`. Negative ones count
/// from the end.
pub(crate) fn index_range(start: i64, end: i64, len: usize) -> core::ops::Range<usize> {
    let len = len as i64;
    let index = |given: i64| {
        if given < 0 {
            (len + given).max(0)
        } else {
            given
        }
    };
    let end = index(end).min(len - 1) + 1;
    index(start).min(end) as usize..end as usize
}
