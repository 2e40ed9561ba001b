//! The bitmap commands, which treat a string as an array of bits. Bit 0 is the highest of the first
//! byte.

use crate::arguments::{Error, Outcome, index_range, integer, number};
use crate::resp::Value;
use crate::strings::{bytes, padded_len};
use bytes::Bytes;
use core::ops::Range;
use flotilla_cache::{KeyEvent, Keyspace};

/// Checks that a bit offset fits 32 bits, as in Redis, whose values have at most 512 MiB.
pub(crate) fn offset(given: Option<i64>) -> Result<u64, Error> {
    let offset = given.and_then(|given| u32::try_from(given).ok());
    offset
        .map(u64::from)
        .ok_or_else(|| Error::new("bit offset is not an integer or out of range"))
}

/// Reads one bit. Bits beyond the end are clear.
pub(crate) fn bit(value: &[u8], offset: u64) -> bool {
    value
        .get((offset / 8) as usize)
        .is_some_and(|byte| byte & (0x80 >> (offset % 8)) != 0)
}

pub(crate) fn set_bit(value: &mut [u8], offset: u64, is_set: bool) {
    let byte = &mut value[(offset / 8) as usize];
    let mask = 0x80 >> (offset % 8);
    *byte = if is_set { *byte | mask } else { *byte & !mask };
}

fn zero_or_one(word: &[u8]) -> Result<bool, Error> {
    match word {
        b"0" => Ok(false),
        b"1" => Ok(true),
        _ => Err(Error::new("bit is not an integer or out of range")),
    }
}

pub(crate) fn getbit(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let offset = offset(number(&args[1]))?;
    Ok(bit(bytes(keyspace, &args[0])?, offset).into())
}

pub(crate) fn setbit(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let offset = offset(number(&args[1]))?;
    let is_set = zero_or_one(&args[2])?;
    let before = bytes(keyspace, &args[0])?;
    let len = padded_len(keyspace, before, offset / 8 + 1)?;
    let was_set = bit(before, offset);
    let at = (offset / 8) as usize;
    if was_set != is_set || len > before.len() {
        let mut byte = [before.get(at).copied().unwrap_or(0)];
        set_bit(&mut byte, offset % 8, is_set);
        keyspace.set_parts(&args[0], len, &[(at, &byte)])?;
        keyspace.notify(KeyEvent::string("setbit"), &args[0]);
    }
    Ok(was_set.into())
}

/// Returns the bits that `[start [end [BYTE|BIT]]]` names.
fn range(value: &[u8], args: &[Bytes]) -> Result<Range<usize>, Error> {
    let unit = match args {
        [] | [_] | [_, _] => 8,
        [_, _, unit] if unit.eq_ignore_ascii_case(b"BYTE") => 8,
        [_, _, unit] if unit.eq_ignore_ascii_case(b"BIT") => 1,
        _ => return Err(Error::syntax()),
    };
    let index_argument =
        |at: usize, default| args.get(at).map_or(Ok(default), |word| integer(word));
    let start = index_argument(0, 0)?;
    let end = index_argument(1, -1)?;
    let units = index_range(start, end, value.len() * 8 / unit);
    Ok(units.start * unit..units.end * unit)
}

/// Yields each byte that overlaps the range: its index, its value, and a mask of the bits in range.
fn masked(value: &[u8], bits: Range<usize>) -> impl Iterator<Item = (usize, u8, u8)> {
    let end_byte = if bits.is_empty() {
        0
    } else {
        bits.end.div_ceil(8)
    };
    (bits.start / 8..end_byte).map(move |at| {
        let before = bits.start.saturating_sub(at * 8);
        let after = (at * 8 + 8).saturating_sub(bits.end);
        (at, value[at], (0xff >> before) & (0xff << after))
    })
}

pub(crate) fn bitcount(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let Some(entry) = keyspace.string(&args[0])? else {
        return Ok(Value::Integer(0));
    };
    let bits = match &args[1..] {
        [_] => return Err(Error::syntax()),
        [start, end] | [start, end, _]
            if integer(start)? < 0 && integer(start)? > integer(end)? =>
        {
            0..0
        }
        args => range(entry.value(), args)?,
    };
    // Each byte of 8 bits is charged like two copied bytes, here and in `bitpos`.
    keyspace.count_bytes(bits.len() / 4);
    let counts =
        masked(entry.value(), bits).map(|(_, byte, mask)| (byte & mask).count_ones() as usize);
    Ok(counts.sum::<usize>().into())
}

pub(crate) fn bitpos(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let is_set = zero_or_one(&args[1])?;
    let Some(entry) = keyspace.string(&args[0])? else {
        // An absent key is all zeros: a 0 is at position 0, and a 1 is not found (-1).
        return Ok(Value::Integer(-i64::from(is_set)));
    };

    let bits = range(entry.value(), &args[2..])?;
    let found = masked(entry.value(), bits.clone()).find_map(|(at, byte, mask)| {
        let wanted = mask & if is_set { byte } else { !byte };
        (wanted != 0).then(|| at * 8 + wanted.leading_zeros() as usize)
    });
    let scanned = found.map_or(bits.len(), |found| found - bits.start);
    keyspace.count_part(scanned / 4, bits.len() / 4);

    // If the command names no end, the string counts as padded with zeros, so a search for 0 finds
    // the first bit after it.
    let finds_padding = !is_set && args.len() <= 3 && !bits.is_empty();
    let beyond = finds_padding.then_some(bits.end);
    Ok(found.or(beyond).map_or(Value::Integer(-1), Value::from))
}

pub(crate) fn bitop(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let destination = &args[1];
    let sources = &args[2..];
    let (start, combine): (u8, fn(u8, u8) -> u8) = match &args[0].to_ascii_uppercase()[..] {
        b"AND" => (0xff, |a, b| a & b),
        b"OR" => (0, |a, b| a | b),
        b"XOR" => (0, |a, b| a ^ b),
        b"NOT" if sources.len() == 1 => (0, |_, b| !b),
        b"NOT" => {
            return Err(Error::new(
                "BITOP NOT must be called with a single source key.",
            ));
        }
        _ => return Err(Error::syntax()),
    };

    let values = sources.iter().map(|key| bytes(keyspace, key));
    let values = values.collect::<Result<Vec<_>, _>>()?;
    let len = values.iter().map(|value| value.len()).max().unwrap_or(0);
    keyspace.charge(len as u64 * values.len() as u64 / 4)?;
    let mut result = vec![start; len];
    for value in values {
        for (byte, other) in result
            .iter_mut()
            .zip(value.iter().chain(core::iter::repeat(&0)))
        {
            *byte = combine(*byte, *other);
        }
    }

    match len {
        0 => drop(keyspace.delete_and_notify(destination)),
        _ => keyspace.set_and_notify(destination, &result, None)?,
    }
    Ok(len.into())
}

#[cfg(test)]
mod tests {
    use crate::testing::check;

    #[test]
    fn bits_are_set_counted_and_found() {
        check(
            "
            SETBIT k 9 1 => 0
            SETBIT k 9 1 => 1
            SETBIT k 15 1 => 0
            GETBIT k 9 => 1
            GETBIT k 1000 => 0
            BITCOUNT k => 2
            BITCOUNT k 10 -1 BIT => 1
            BITPOS k 1 => 9
            BITPOS k 1 10 14 BIT => -1
            SETBIT k 4294967296 1 => ERR bit offset is not an integer or out of range
        ",
        );
    }

    #[test]
    fn a_shorter_value_is_combined_as_if_zeros_followed() {
        check(
            r#"
            MSET a ac b c => OK
            BITOP OR k a b => 2
            GET k => "cc"
            BITOP AND k a b => 2
            BITCOUNT k => 3
            BITOP NOT k absent => 0
            EXISTS k => 0
        "#,
        );
    }
}
