//! Replies, and their encoding in RESP2 and RESP3.
//! <https://redis.io/docs/latest/develop/reference/protocol-spec/>

use crate::arguments::number;
use crate::double::double_text;
use bytes::Bytes;
use core::fmt::{self, Display, Formatter};
use flotilla_cache::{Keyspace, OldRule, RedisCommand, text};
use flotilla_types::Level;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Version {
    #[default]
    Resp2,
    Resp3,
}

/// A reply in the types of RESP3. RESP2 gets what Redis would send instead.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Value {
    Status(Bytes),
    /// An error, which begins with a code in capital letters, like `ERR`.
    Error(String),
    Integer(i64),
    Bulk(Bytes),
    Nil,
    /// Differs from [`Value::Nil`] only in RESP2.
    NilArray,
    Array(Vec<Value>),
    Map(Vec<(Value, Value)>),
    Set(Vec<Value>),
    /// Each second value belongs to the one before it. RESP3 has an array for each pair, and RESP2
    /// one for all.
    Pairs(Vec<Value>),
    /// A map, for which RESP2 has an array for each pair.
    NestedMap(Vec<(Value, Value)>),
    /// A float, as RESP3 writes it: see [`Value::double_at`].
    Double(String),
    Boolean(bool),
    /// An integer of any size, in decimal digits.
    BigNumber(Bytes),
    /// A string with its format, like `txt`.
    Verbatim([u8; 3], Bytes),
    /// An array, a set or a map that a command has encoded already, in its client's version.
    Encoded {
        bytes: Bytes,
        /// The sum of its elements' [sizes](Value::size).
        elements_size: usize,
    },
}

impl Version {
    #[must_use]
    pub fn of(command: &RedisCommand) -> Version {
        Version::of_flag(command.resp3)
    }

    /// Returns the version of the client or the script whose command is running.
    pub(crate) fn of_keyspace(keyspace: &Keyspace<'_>) -> Version {
        Version::of_flag(keyspace.resp3.get())
    }

    fn of_flag(resp3: bool) -> Version {
        if resp3 {
            Version::Resp3
        } else {
            Version::Resp2
        }
    }
}

/// How a reply groups its elements: like the [`Value`] of the same name.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Shape {
    Array,
    Set,
    Map,
    Pairs,
}

impl Shape {
    /// Writes the header for `len` elements, where a pair counts as two.
    pub(crate) fn begin(self, version: Version, len: usize, out: &mut Vec<u8>) {
        let (kind, count) = match (self, version) {
            (Shape::Array, _) | (_, Version::Resp2) => (b'*', len),
            (Shape::Set, Version::Resp3) => (b'~', len),
            (Shape::Map, Version::Resp3) => (b'%', len / 2),
            (Shape::Pairs, Version::Resp3) => (b'*', len / 2),
        };
        header(out, kind, count as i64);
    }

    /// Writes the header of a pair, if this shape has one.
    pub(crate) fn begin_pair(self, version: Version, out: &mut Vec<u8>) {
        if (self, version) == (Shape::Pairs, Version::Resp3) {
            header(out, b'*', 2);
        }
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Value {
        Value::Integer(number)
    }
}

/// A count or a length.
impl From<usize> for Value {
    fn from(count: usize) -> Value {
        Value::Integer(count as i64)
    }
}

/// Converts to 1 or 0, as most commands reply.
impl From<bool> for Value {
    fn from(yes: bool) -> Value {
        Value::Integer(yes.into())
    }
}

impl From<Option<Bytes>> for Value {
    fn from(bytes: Option<Bytes>) -> Value {
        bytes.map_or(Value::Nil, Value::Bulk)
    }
}

impl FromIterator<Value> for Value {
    fn from_iter<T: IntoIterator<Item = Value>>(items: T) -> Value {
        Value::Array(items.into_iter().collect())
    }
}

/// The bytes that are counted for a value's type and length in RESP, which is more than they take.
pub(crate) const HEADER_BYTES: usize = 16;

/// The length from which a string is shared rather than copied into a reply.
const SHARED_BYTES: usize = 512;

/// How deep [`Value::decode`] follows arrays in arrays.
const MAX_DEPTH: usize = 200;

impl Value {
    pub const OK: Value = Value::status("OK");

    #[must_use]
    pub const fn status(text: &'static str) -> Value {
        Value::Status(Bytes::from_static(text.as_bytes()))
    }

    #[must_use]
    pub fn text(text: impl Into<String>) -> Value {
        Value::Bulk(text.into().into())
    }

    /// Returns a float as a cluster of this level formats it.
    #[must_use]
    pub fn double_at(level: Level, number: f64) -> Value {
        if OldRule::PrintfFloats.holds_at(level) {
            Value::double(number)
        } else {
            Value::Double(double_text(number))
        }
    }

    /// Builds a map whose keys are names.
    pub fn fields(fields: impl IntoIterator<Item = (&'static str, Value)>) -> Value {
        let fields = fields.into_iter();
        Value::Map(
            fields
                .map(|(name, value)| (Value::Bulk(name.into()), value))
                .collect(),
        )
    }

    /// Estimates the encoded size in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        HEADER_BYTES
            + match self {
                Value::Status(bytes)
                | Value::Bulk(bytes)
                | Value::BigNumber(bytes)
                | Value::Verbatim(_, bytes) => bytes.len(),
                Value::Error(text) => text.len(),
                Value::Encoded { elements_size, .. } => *elements_size,
                Value::Array(items) | Value::Set(items) | Value::Pairs(items) => items
                    .iter()
                    .map(Value::size)
                    .fold(0, usize::saturating_add)
                    .min(usize::MAX / 2),
                Value::Map(pairs) | Value::NestedMap(pairs) => pairs
                    .iter()
                    .map(|(key, value)| key.size() + value.size())
                    .sum(),
                Value::Integer(_)
                | Value::Nil
                | Value::NilArray
                | Value::Double(_)
                | Value::Boolean(_) => 0,
            }
    }

    #[must_use]
    pub fn encoded(&self, version: Version) -> Bytes {
        // The most common replies need no allocation.
        match self {
            Value::Status(text) if text == "OK" => return Bytes::from_static(b"+OK\r\n"),
            Value::Status(text) if text == "QUEUED" => return Bytes::from_static(b"+QUEUED\r\n"),
            Value::Integer(0) => return Bytes::from_static(b":0\r\n"),
            Value::Integer(1) => return Bytes::from_static(b":1\r\n"),
            Value::Encoded { bytes, .. } => return bytes.clone(),
            _ => {}
        }
        // With spare capacity, `Bytes` would need a second allocation.
        let digits = |number: u64| number.checked_ilog10().unwrap_or(0) as usize + 1;
        let mut out = Vec::with_capacity(match self {
            Value::Integer(number @ 0..) => ":\r\n".len() + digits(*number as u64),
            Value::Bulk(bytes) => "$\r\n\r\n".len() + digits(bytes.len() as u64) + bytes.len(),
            _ => self.size(),
        });
        self.encode(version, &mut out);
        out.into_boxed_slice().into()
    }

    /// Encodes the value in pieces. Each long string is a piece of its own, so it is not copied.
    pub(crate) fn pieces(&self, version: Version) -> Vec<Bytes> {
        if matches!(self, Value::Encoded { .. }) || self.size() < SHARED_BYTES {
            return vec![self.encoded(version)];
        }
        let mut pieces = Vec::new();
        let mut out = Vec::new();
        self.encode_pieces(version, &mut pieces, &mut out);
        pieces.push(out.into());
        pieces
    }

    fn encode_pieces(&self, version: Version, pieces: &mut Vec<Bytes>, out: &mut Vec<u8>) {
        match self {
            Value::Bulk(bytes) if bytes.len() >= SHARED_BYTES => {
                header(out, b'$', bytes.len() as i64);
                // End the current piece, and begin the next with the line end that follows the
                // string.
                pieces.extend([
                    core::mem::replace(out, b"\r\n".into()).into(),
                    bytes.clone(),
                ]);
            }
            Value::Array(items) => {
                header(out, b'*', items.len() as i64);
                items
                    .iter()
                    .for_each(|item| item.encode_pieces(version, pieces, out));
            }
            other => other.encode(version, out),
        }
    }

    fn encode(&self, version: Version, out: &mut Vec<u8>) {
        let mut list = |shape: Shape, items: &[Value]| {
            shape.begin(version, items.len(), out);
            for pair in items.chunks(2) {
                shape.begin_pair(version, out);
                pair.iter().for_each(|item| item.encode(version, out));
            }
        };

        match (self, version) {
            (Value::Array(items), _) => list(Shape::Array, items),
            (Value::Set(items), _) => list(Shape::Set, items),
            (Value::Pairs(items), _) => list(Shape::Pairs, items),
            (Value::Encoded { bytes, .. }, _) => out.extend_from_slice(bytes),
            (Value::Status(text), _) => line(out, b'+', text),
            (Value::Error(text), _) => line(out, b'-', text.as_bytes()),
            (Value::Integer(number), _) => header(out, b':', *number),
            (Value::Nil, Version::Resp2) => header(out, b'$', -1),
            (Value::NilArray, Version::Resp2) => header(out, b'*', -1),
            (Value::Nil | Value::NilArray, Version::Resp3) => line(out, b'_', b""),
            (Value::Bulk(bytes), _)
            | (Value::BigNumber(bytes) | Value::Verbatim(_, bytes), Version::Resp2) => {
                string(out, b'$', bytes)
            }
            (Value::BigNumber(digits), Version::Resp3) => line(out, b'(', digits),
            (Value::Verbatim(format, text), Version::Resp3) => {
                string(out, b'=', &[format, &b":"[..], text].concat())
            }
            (Value::Double(number), _) => double(out, version, number),
            (Value::Boolean(yes), Version::Resp2) => header(out, b':', (*yes).into()),
            (Value::Boolean(yes), Version::Resp3) => {
                line(out, b'#', if *yes { b"t" } else { b"f" })
            }
            (Value::NestedMap(pairs), Version::Resp2) => {
                header(out, b'*', pairs.len() as i64);
                for (key, value) in pairs {
                    header(out, b'*', 2);
                    key.encode(version, out);
                    value.encode(version, out);
                }
            }
            (Value::Map(pairs) | Value::NestedMap(pairs), _) => {
                Shape::Map.begin(version, 2 * pairs.len(), out);
                pairs
                    .iter()
                    .flat_map(|(key, value)| [key, value])
                    .for_each(|item| item.encode(version, out));
            }
        }
    }

    /// Removes the first value from `input`. `None` if that is incomplete, or not RESP.
    pub fn decode(input: &mut &[u8]) -> Option<Value> {
        decode(input, MAX_DEPTH)
    }
}

/// Writes a value of one line. Line ends become spaces, because they would end the reply early.
fn line(out: &mut Vec<u8>, kind: u8, text: &[u8]) {
    out.push(kind);
    out.extend(text.iter().map(|byte| {
        if matches!(byte, b'\r' | b'\n') {
            b' '
        } else {
            *byte
        }
    }));
    out.extend_from_slice(b"\r\n");
}

#[inline]
fn header(out: &mut Vec<u8>, kind: u8, number: i64) {
    // Most lengths have one or two digits, and a copy of a fixed size needs no call.
    let digit = |value: i64| b'0' + value as u8;
    match number {
        0..10 => out.extend_from_slice(&[kind, digit(number), b'\r', b'\n']),
        10..100 => {
            out.extend_from_slice(&[kind, digit(number / 10), digit(number % 10), b'\r', b'\n'])
        }
        _ => {
            out.push(kind);
            out.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
            out.extend_from_slice(b"\r\n");
        }
    }
}

pub(crate) fn double(out: &mut Vec<u8>, version: Version, text: &str) {
    match version {
        Version::Resp2 => string(out, b'$', text.as_bytes()),
        Version::Resp3 => line(out, b',', text.as_bytes()),
    }
}

#[inline]
pub(crate) fn string(out: &mut Vec<u8>, kind: u8, bytes: &[u8]) {
    header(out, kind, bytes.len() as i64);
    out.extend_from_slice(bytes);
    out.extend_from_slice(b"\r\n");
}

fn decode(input: &mut &[u8], depth: usize) -> Option<Value> {
    let (kind, rest) = input.split_first()?;
    let end = rest.windows(2).position(|pair| pair == b"\r\n")?;
    let line = &rest[..end];
    let count = number(&rest[..end]);
    *input = &rest[end + 2..];

    let mut next = || decode(input, depth.checked_sub(1)?);
    Some(match (kind, count) {
        (b'+', _) => Value::Status(Bytes::copy_from_slice(line)),
        (b'-', _) => Value::Error(String::from_utf8_lossy(line).into()),
        (b':', _) => Value::Integer(count?),
        (b'_', _) | (b'$', Some(-1)) => Value::Nil,
        (b'*', Some(-1)) => Value::NilArray,
        (b'#', _) => Value::Boolean(line == b"t"),
        (b',', _) => Value::Double(core::str::from_utf8(line).ok()?.into()),
        (b'(', _) => Value::BigNumber(Bytes::copy_from_slice(line)),
        (b'*', _) => Value::Array((0..count?).map(|_| next()).collect::<Option<_>>()?),
        (b'~', _) => Value::Set((0..count?).map(|_| next()).collect::<Option<_>>()?),
        (b'%', _) => Value::Map(
            (0..count?)
                .map(|_| Some((next()?, next()?)))
                .collect::<Option<_>>()?,
        ),
        (b'$' | b'=', _) => {
            let (bytes, rest) = input.split_at_checked(usize::try_from(count?).ok()?)?;
            *input = rest.strip_prefix(b"\r\n")?;
            match kind {
                b'$' => Value::Bulk(Bytes::copy_from_slice(bytes)),
                _ => Value::Verbatim(
                    *bytes.first_chunk()?,
                    Bytes::copy_from_slice(bytes.get(4..)?),
                ),
            }
        }
        _ => return None,
    })
}

/// Formats the value in one line, and shortens long strings.
impl Display for Value {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let mut list = |items: &mut dyn Iterator<Item = &Value>| {
            write!(
                f,
                "[{}]",
                items.map(Value::to_string).collect::<Vec<_>>().join(" ")
            )
        };
        match self {
            Value::Array(items) | Value::Set(items) | Value::Pairs(items) => {
                list(&mut items.iter())
            }
            Value::Map(pairs) | Value::NestedMap(pairs) => {
                list(&mut pairs.iter().flat_map(|(key, value)| [key, value]))
            }
            Value::Status(bytes) | Value::BigNumber(bytes) => f.write_str(&text(bytes)),
            Value::Bulk(bytes) | Value::Verbatim(_, bytes) => write!(f, "\"{}\"", text(bytes)),
            Value::Error(text) => f.write_str(text),
            Value::Integer(number) => number.fmt(f),
            Value::Nil | Value::NilArray => f.write_str("nil"),
            Value::Double(number) => f.write_str(number),
            Value::Boolean(yes) => yes.fmt(f),
            Value::Encoded { bytes, .. } => {
                Value::decode(&mut &bytes[..]).ok_or(fmt::Error)?.fmt(f)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Value, Version};

    #[test]
    fn every_type_is_read_back_from_resp3_and_has_a_form_in_resp2() {
        let all = Value::Array(vec![
            Value::fields([("a", Value::Set(vec![Value::OK]))]),
            Value::Error("ERR no".into()),
            Value::Nil,
            Value::double(1e21),
            Value::double(-0.25),
            Value::Boolean(true),
            Value::BigNumber("123".into()),
            Value::Verbatim(*b"txt", "a\r\nb".into()),
        ]);

        let encoded = all.encoded(Version::Resp3);
        assert_eq!(Value::decode(&mut &encoded[..]), Some(all.clone()));
        assert!((0..encoded.len()).all(|end| Value::decode(&mut &encoded[..end]).is_none()));

        let resp2 = String::from_utf8_lossy(&all.encoded(Version::Resp2)).replace("\r\n", " ");
        assert_eq!(
            resp2,
            "*8 *2 $1 a *1 +OK -ERR no $-1 $5 1e+21 $5 -0.25 :1 $3 123 $4 a b "
        );
    }

    #[test]
    fn a_long_string_is_shared_with_the_reply() {
        let long = bytes::Bytes::from(vec![b'x'; 600]);
        let reply = Value::Array(vec![Value::Nil, Value::Bulk(long.clone()), Value::OK]);
        let pieces = reply.pieces(Version::Resp2);
        assert_eq!(
            (pieces[1].as_ptr(), pieces.concat()),
            (long.as_ptr(), reply.encoded(Version::Resp2).into())
        );
    }

    #[test]
    fn a_line_end_cannot_end_an_error() {
        assert_eq!(
            Value::Error("ERR a\r\n+OK".into()).encoded(Version::Resp2),
            "-ERR a  +OK\r\n"
        );
    }
}
