//! The replies of string commands, read from RESP2 or RESP3.

use bytes::{Buf, Bytes};
use core::fmt;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Reply {
    Ok,
    Nil,
    Integer(i64),
    Bulk(Bytes),
    List(Vec<Reply>),
    /// The error of an increment whose key holds no integer.
    NotANumber,
    /// The error of an increment whose result would not fit into 64 bits.
    Overflow,
    /// The error of a full cache. The command has changed nothing.
    NoRoom,
    /// The error of another limit in the settings. The command has changed nothing.
    OverLimit,
    /// Any other reply, which no well-formed string command gets. This is its first line.
    Other(Bytes),
}

impl Reply {
    pub fn flag(is_set: bool) -> Reply {
        Reply::Integer(is_set.into())
    }

    pub fn decode(encoded: &Bytes) -> Reply {
        let mut rest = encoded.clone();
        let whole = Reply::take(&mut rest).filter(|_| rest.is_empty());
        whole.unwrap_or_else(|| Reply::Other(first_line(&mut encoded.clone()).unwrap_or_default()))
    }

    /// Reads a reply from the beginning of `rest`, and removes it.
    fn take(rest: &mut Bytes) -> Option<Reply> {
        let line = first_line(rest)?;
        let (kind, text) = str::from_utf8(&line).ok()?.split_at_checked(1)?;
        Some(match (kind, text) {
            ("+", "OK") => Reply::Ok,
            ("$", "-1") | ("_", "") => Reply::Nil,
            (":", _) => Reply::Integer(text.parse().ok()?),
            ("$", _) => {
                let length = text.parse().ok()?;
                if rest.get(length..)?.get(..2)? != b"\r\n" {
                    return None;
                }
                let value = rest.split_to(length);
                rest.advance(2);
                Reply::Bulk(value)
            }
            ("*", _) => {
                let items = (0..text.parse::<usize>().ok()?).map(|_| Reply::take(rest));
                Reply::List(items.collect::<Option<_>>()?)
            }
            ("-", "ERR value is not an integer or out of range") => Reply::NotANumber,
            ("-", "ERR increment or decrement would overflow") => Reply::Overflow,
            // The error of a limit ends with the name of its setting.
            ("-", _) if text.starts_with("OOM ") || text.ends_with("capacity_bytes)") => {
                Reply::NoRoom
            }
            ("-", _) if text.contains(" (cache.") => Reply::OverLimit,
            _ => return None,
        })
    }

    /// Tells whether a limit has refused the command, whatever its keys hold.
    pub fn is_refusal(&self) -> bool {
        matches!(self, Reply::NoRoom | Reply::OverLimit)
    }

    /// Tells whether it is an error that the value of the key causes.
    pub fn is_failure(&self) -> bool {
        matches!(self, Reply::NotANumber | Reply::Overflow)
    }
}

fn first_line(rest: &mut Bytes) -> Option<Bytes> {
    let length = rest.windows(2).position(|pair| pair == b"\r\n")?;
    let line = rest.split_to(length);
    rest.advance(2);
    Some(line)
}

/// Returns a value as a message quotes it: of a long one, both ends and the length.
pub(crate) fn excerpt(value: &[u8]) -> String {
    const END: usize = 24;
    let text = |bytes| String::from_utf8_lossy(bytes);
    match value.len() {
        length if length <= 3 * END => text(value).into_owned(),
        length => {
            let (first, last) = (text(&value[..END]), text(&value[length - END..]));
            format!("{first}…{last} ({length} bytes)")
        }
    }
}

impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Reply::Ok => f.write_str("OK"),
            Reply::Nil => f.write_str("nothing"),
            Reply::Integer(number) => number.fmt(f),
            Reply::Bulk(value) => f.write_str(&excerpt(value)),
            Reply::Other(line) => String::from_utf8_lossy(line).fmt(f),
            Reply::List(items) => {
                let items = Vec::from_iter(items.iter().map(Reply::to_string));
                f.write_str(&items.join(", "))
            }
            Reply::NotANumber => f.write_str("it is not a number"),
            Reply::Overflow => f.write_str("the sum is too large"),
            Reply::NoRoom => f.write_str("the cache is full"),
            Reply::OverLimit => f.write_str("it exceeds a limit"),
        }
    }
}
