//! BITFIELD and BITFIELD_RO: integers of up to 64 bits, at any bit offset of a string.

use crate::arguments::{Error, Options, Outcome, integer, number};
use crate::bits::{bit, offset, set_bit};
use crate::resp::Value;
use crate::strings::{bytes, padded_len};
use bytes::Bytes;
use core::ops::Range;
use flotilla_cache::{KeyEvent, Keyspace};

/// The work charged for reading or writing one field, bit by bit.
const FIELD_WORK: u64 = 30;

#[derive(Clone, Copy)]
struct Field {
    is_signed: bool,
    bits: u64,
    offset: u64,
}

#[derive(Clone, Copy)]
enum Overflow {
    Wrap,
    Saturate,
    Fail,
}

#[derive(Clone, Copy)]
enum Action {
    Get,
    Set(i64, Overflow),
    Add(i64, Overflow),
}

impl Field {
    fn parse(options: &mut Options<'_>) -> Result<Field, Error> {
        let encoding = options
            .value()?
            .split_first()
            .map(|(sign, bits)| (sign, number(bits)));
        let (is_signed, bits) = match encoding {
            Some((b'i', Some(bits @ 1..=64))) => (true, bits),
            Some((b'u', Some(bits @ 1..=63))) => (false, bits),
            _ => {
                return Err(Error::new(
                    "Invalid bitfield type. Use i1 to i64, or u1 to u63",
                ));
            }
        };
        let offset = offset(match &options.value()?[..] {
            [b'#', index @ ..] => number(index).and_then(|index| index.checked_mul(bits)),
            given => number(given),
        })?;
        Ok(Field {
            is_signed,
            bits: bits as u64,
            offset,
        })
    }

    /// Returns the range of the bytes that hold the field.
    fn byte_range(self) -> Range<usize> {
        (self.offset / 8) as usize..(self.offset + self.bits).div_ceil(8) as usize
    }

    fn min(self) -> i128 {
        if self.is_signed {
            -(1 << (self.bits - 1))
        } else {
            0
        }
    }

    fn wrapped(self, number: i128) -> i128 {
        (number - self.min()).rem_euclid(1 << self.bits) + self.min()
    }

    /// Fits a number into the field by the overflow rule. Returns `None` if FAIL rejects it.
    fn fitted(self, number: i128, overflow: Overflow) -> Option<i128> {
        match overflow {
            Overflow::Wrap => Some(self.wrapped(number)),
            // One below the minimum wraps around to the maximum.
            Overflow::Saturate => Some(number.clamp(self.min(), self.wrapped(self.min() - 1))),
            Overflow::Fail => (self.wrapped(number) == number).then_some(number),
        }
    }

    fn get(self, value: &[u8]) -> i128 {
        self.wrapped((0..self.bits).fold(0, |sum, at| {
            sum * 2 + i128::from(bit(value, self.offset + at))
        }))
    }

    fn set(self, value: &mut [u8], number: i128) {
        (0..self.bits).for_each(|at| {
            set_bit(
                value,
                self.offset + at,
                (number >> (self.bits - 1 - at)) & 1 == 1,
            )
        });
    }

    /// Carries out an action, and returns the number to reply, or `None` if it fails by overflow.
    fn apply(self, action: Action, value: &mut [u8]) -> Option<i128> {
        let before = self.get(value);
        let after = match action {
            Action::Get => return Some(before),
            // For an unsigned field, Redis casts a negative number to `u64`, so it overflows
            // upwards.
            Action::Set(number, overflow) if !self.is_signed => {
                self.fitted((number as u64).into(), overflow)?
            }
            Action::Set(number, overflow) => self.fitted(number.into(), overflow)?,
            Action::Add(by, overflow) => self.fitted(before + i128::from(by), overflow)?,
        };
        self.set(value, after);
        Some(if matches!(action, Action::Set(..)) {
            before
        } else {
            after
        })
    }
}

fn parse(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Result<Vec<(Field, Action)>, Error> {
    let mut options = Options(args);
    let mut overflow = Overflow::Wrap;
    let mut actions = Vec::new();
    while let Some(name) = options.name() {
        keyspace.charge(FIELD_WORK)?;
        match &name[..] {
            b"GET" => actions.push((Field::parse(&mut options)?, Action::Get)),
            b"SET" => actions.push((
                Field::parse(&mut options)?,
                Action::Set(integer(options.value()?)?, overflow),
            )),
            b"INCRBY" => actions.push((
                Field::parse(&mut options)?,
                Action::Add(integer(options.value()?)?, overflow),
            )),
            b"OVERFLOW" => {
                overflow = match options.name().as_deref() {
                    Some(b"WRAP") => Overflow::Wrap,
                    Some(b"SAT") => Overflow::Saturate,
                    Some(b"FAIL") => Overflow::Fail,
                    _ => return Err(Error::new("Invalid OVERFLOW type specified")),
                }
            }
            _ => return Err(Error::syntax()),
        }
    }
    Ok(actions)
}

/// Returns how many bytes the value needs for the writes. `None` if there are none.
fn required_len(actions: &[(Field, Action)]) -> Option<u64> {
    let writes = actions
        .iter()
        .filter(|(_, action)| !matches!(action, Action::Get));
    writes.map(|(field, _)| field.byte_range().end as u64).max()
}

fn read(value: &[u8], actions: &[(Field, Action)]) -> Value {
    actions
        .iter()
        .map(|(field, _)| Value::Integer(field.get(value) as i64))
        .collect()
}

pub(crate) fn bitfield(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let actions = parse(keyspace, &args[1..])?;
    let before = bytes(keyspace, &args[0])?;
    let Some(len) = required_len(&actions) else {
        keyspace.count_lookup(&args[0]);
        return Ok(read(before, &actions));
    };
    let len = padded_len(keyspace, before, len)?;
    // The actions run on a copy of only those bytes that they use, in which each field's bytes are
    // still adjacent.
    let mut byte_indexes = Vec::from_iter(actions.iter().flat_map(|(field, _)| field.byte_range()));
    byte_indexes.sort_unstable();
    byte_indexes.dedup();
    let former = |at: &usize| before.get(*at).copied().unwrap_or(0);
    let mut used = Vec::from_iter(byte_indexes.iter().map(former));

    // As in Redis, each action counts for the event, even if a later one reverts it.
    let mut has_event = false;
    let replies = actions.iter().map(|(field, action)| {
        let first = byte_indexes.partition_point(|at| *at < field.byte_range().start);
        let offset = field.offset % 8;
        let field = Field { offset, ..*field };
        let number = field.get(&used[first..]);
        let reply = field.apply(*action, &mut used[first..]);
        let has_written = reply.is_some() && !matches!(action, Action::Get);
        has_event |= has_written && (len > before.len() || field.get(&used[first..]) != number);
        reply
    });
    let reply = replies
        .map(|reply| reply.map_or(Value::Nil, |number| Value::Integer(number as i64)))
        .collect();

    let parts = byte_indexes.into_iter().zip(used.chunks(1));
    let changed = Vec::from_iter(parts.filter(|(at, byte)| byte[0] != former(at)));
    if !changed.is_empty() || len > before.len() {
        keyspace.set_parts(&args[0], len, &changed)?;
    }
    if has_event {
        keyspace.notify(KeyEvent::string("setbit"), &args[0]);
    }
    Ok(reply)
}

pub(crate) fn bitfield_ro(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let actions = parse(keyspace, &args[1..])?;
    match required_len(&actions) {
        Some(_) => Err(Error::new("BITFIELD_RO only supports the GET subcommand")),
        None => Ok(read(bytes(keyspace, &args[0])?, &actions)),
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::check;

    #[test]
    fn a_field_wraps_saturates_or_fails() {
        check("
            BITFIELD k SET i8 #1 127 INCRBY i8 8 1 GET u4 8 => [0 -128 8]
            BITFIELD k OVERFLOW SAT INCRBY i8 8 -1 INCRBY u2 0 9 OVERFLOW FAIL INCRBY u2 0 1 => [-128 3 nil]
            BITFIELD_RO k GET i64 0 GET u8 1000 => [-4575657221408423936 0]
            BITFIELD_RO k SET u1 0 1 => ERR BITFIELD_RO only…
            BITFIELD k GET u64 0 => ERR Invalid bitfield type…
        ");
    }
}
