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

/// Splits a range into the bits before its first whole byte, its whole bytes, and the bits after.
fn split_at_bytes(value: &[u8], bits: Range<usize>) -> (Range<usize>, &[u8], Range<usize>) {
    let start = bits.start.next_multiple_of(8).min(bits.end);
    let end = (bits.end / 8 * 8).max(start);
    (bits.start..start, &value[start / 8..end / 8], end..bits.end)
}

/// The bytes that are counted or searched together, with vector instructions.
const BLOCK_BYTES: usize = 64;

/// Adds two blocks to `sum`, in each bit position separately, and returns the carries.
#[inline(always)]
fn add_blocks(
    sum: &mut [u8; BLOCK_BYTES],
    one: &[u8; BLOCK_BYTES],
    other: &[u8; BLOCK_BYTES],
) -> [u8; BLOCK_BYTES] {
    let mut carries = [0; BLOCK_BYTES];
    for at in 0..BLOCK_BYTES {
        let half = one[at] ^ other[at];
        carries[at] = (one[at] & other[at]) | (half & sum[at]);
        sum[at] ^= half;
    }
    carries
}

/// Counts the set bits by the method of Harley and Seal (arXiv:1611.07612): it adds up eight blocks
/// bit by bit, and counts only the carries. Not every target has an instruction that counts bits.
fn count_ones(bytes: &[u8]) -> usize {
    let count = |block: &[u8; BLOCK_BYTES]| -> usize {
        let words = block.as_chunks().0.iter();
        words
            .map(|word| u64::from_le_bytes(*word).count_ones() as usize)
            .sum()
    };
    let (blocks, last_bytes) = bytes.as_chunks();
    let (groups, last_blocks) = blocks.as_chunks();

    let [mut ones, mut twos, mut fours] = [[0; BLOCK_BYTES]; 3];
    let mut eights = 0;
    for [a, b, c, d, e, f, g, h] in groups {
        let (ab, cd) = (add_blocks(&mut ones, a, b), add_blocks(&mut ones, c, d));
        let first_half = add_blocks(&mut twos, &ab, &cd);
        let (ef, gh) = (add_blocks(&mut ones, e, f), add_blocks(&mut ones, g, h));
        let second_half = add_blocks(&mut twos, &ef, &gh);
        eights += count(&add_blocks(&mut fours, &first_half, &second_half));
    }

    let in_groups = 8 * eights + 4 * count(&fours) + 2 * count(&twos) + count(&ones);
    let in_blocks: usize = last_blocks.iter().map(count).sum();
    let in_bytes: u32 = last_bytes.iter().map(|byte| byte.count_ones()).sum();
    in_groups + in_blocks + in_bytes as usize
}

fn count_in_range(value: &[u8], bits: Range<usize>) -> usize {
    let (before, whole, after) = split_at_bytes(value, bits);
    let edges = masked(value, before).chain(masked(value, after));
    let in_edges = edges.map(|(_, byte, mask)| (byte & mask).count_ones() as usize);
    count_ones(whole) + in_edges.sum::<usize>()
}

/// Returns the position of the first bit in the range that equals `is_set`.
fn find_in_range(value: &[u8], bits: Range<usize>, is_set: bool) -> Option<usize> {
    // An exclusive or with this byte leaves the wanted bits set.
    let unwanted = if is_set { 0 } else { 0xff };
    let search = |bits| {
        masked(value, bits).find_map(|(at, byte, mask)| {
            let wanted = mask & (byte ^ unwanted);
            (wanted != 0).then(|| at * 8 + wanted.leading_zeros() as usize)
        })
    };
    let lacks_bit =
        |block: &&[u8; BLOCK_BYTES]| block.iter().fold(0, |any, byte| any | (byte ^ unwanted)) == 0;

    let (before, whole, after) = split_at_bytes(value, bits);
    search(before.clone()).or_else(|| {
        let skipped = whole.as_chunks().0.iter().take_while(lacks_bit).count();
        search(before.end + 8 * BLOCK_BYTES * skipped..after.end)
    })
}

pub(crate) fn bitcount(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let Some(cached) = keyspace.string(&args[0])? else {
        return Ok(Value::Integer(0));
    };
    let bits = match &args[1..] {
        [_] => return Err(Error::syntax()),
        [start, end] | [start, end, _]
            if integer(start)? < 0 && integer(start)? > integer(end)? =>
        {
            0..0
        }
        args => range(cached.value(), args)?,
    };
    // Each byte of 8 bits is charged like two copied bytes, here and in `bitpos`.
    keyspace.count_bytes(bits.len() / 4);
    Ok(count_in_range(cached.value(), bits).into())
}

pub(crate) fn bitpos(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let is_set = zero_or_one(&args[1])?;
    let Some(cached) = keyspace.string(&args[0])? else {
        // An absent key is all zeros: a 0 is at position 0, and a 1 is not found (-1).
        return Ok(Value::Integer(-i64::from(is_set)));
    };

    let bits = range(cached.value(), &args[2..])?;
    let found = find_in_range(cached.value(), bits.clone(), is_set);
    let scanned = found.map_or(bits.len(), |found| found - bits.start);
    keyspace.count_part(scanned / 4, bits.len() / 4);

    // If the command names no end, the string counts as padded with zeros, so a search for 0 finds
    // the first bit after it.
    let finds_padding = !is_set && args.len() <= 3 && !bits.is_empty();
    let beyond = finds_padding.then_some(bits.end);
    Ok(found.or(beyond).map_or(Value::Integer(-1), Value::from))
}

/// Combines each byte of `result` with that of `value`, which counts as padded with zeros. It is
/// generic, so that each operation gets its own vectorized loop.
fn combine(result: &mut [u8], value: &[u8], operation: impl Fn(u8, u8) -> u8) {
    let (overlap, rest) = result.split_at_mut(value.len());
    for (byte, other) in overlap.iter_mut().zip(value) {
        *byte = operation(*byte, *other);
    }
    for byte in rest {
        *byte = operation(*byte, 0);
    }
}

pub(crate) fn bitop(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let destination = &args[1];
    let sources = &args[2..];
    type Step = fn(&mut [u8], &[u8]);
    let (start, step): (u8, Step) = match &args[0].to_ascii_uppercase()[..] {
        b"AND" => (0xff, |result, value| combine(result, value, |a, b| a & b)),
        b"OR" => (0, |result, value| combine(result, value, |a, b| a | b)),
        b"XOR" => (0, |result, value| combine(result, value, |a, b| a ^ b)),
        b"NOT" if sources.len() == 1 => (0, |result, value| combine(result, value, |_, b| !b)),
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
        step(&mut result, value);
    }

    match len {
        0 => drop(keyspace.delete_and_notify(destination)),
        _ => keyspace.set_and_notify(destination, &result, None)?,
    }
    Ok(len.into())
}

#[cfg(test)]
mod tests {
    use super::{bit, count_in_range, find_in_range};
    use crate::testing::check;
    use flotilla_types::Rng;

    #[test]
    fn counts_and_searches_agree_with_reading_each_bit() {
        let mut rng = Rng::new(1);
        for round in 0..600 {
            // Few changed bytes leave long runs for a search to skip.
            let mut value = vec![[0, 0xff][round % 2]; 1 + rng.below(2_000) as usize];
            for _ in 0..[0, 2, 2_000][round % 3] {
                let at = rng.below(value.len() as u64) as usize;
                value[at] = rng.below(256) as u8;
            }
            let start = rng.below(8 * value.len() as u64);
            let most = [12, 8 * value.len() as u64][usize::from(round % 5 > 0)];
            let bits = start as usize..(8 * value.len()).min((start + rng.below(most)) as usize);

            let equal_to = |is_set| {
                let value = &value;
                bits.clone()
                    .filter(move |at| bit(value, *at as u64) == is_set)
            };
            assert_eq!(count_in_range(&value, bits.clone()), equal_to(true).count());
            for is_set in [false, true] {
                let found = find_in_range(&value, bits.clone(), is_set);
                assert_eq!(found, equal_to(is_set).next(), "{bits:?}");
            }
        }
    }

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
