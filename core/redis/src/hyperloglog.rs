//! HyperLogLog: a string of at most 12 kB that estimates how many different elements were added to
//! it.
//!
//! The hash, the estimate and the [bytes](sketch) are those of Redis, so a value can move between
//! the two.

mod sketch;

use crate::arguments::{Error, Outcome};
use crate::resp::Value;
use bytes::Bytes;
use flotilla_cache::{CachedKey, KeyEvent, Keyspace};
use sketch::{Changes, INDEX_BITS, REGISTERS, Sketch, dense, for_used_groups};

/// The bits of a hash that don't choose the register.
const RANK_BITS: usize = 64 - INDEX_BITS;

const ELEMENT_WORK: u64 = 10;
/// The work charged for a pass over all registers.
const REGISTERS_WORK: u64 = 4_000;

/// MurmurHash64A by Austin Appleby, with the seed of Redis.
fn hash(element: &[u8]) -> u64 {
    const FACTOR: u64 = 0xc6a4_a793_5bd1_e995;
    let times = |number: u64| number.wrapping_mul(FACTOR);
    let mixed = |number: u64| number ^ (number >> 47);
    let (words, rest) = element.as_chunks();
    let mut state = 0xadc8_3b19 ^ times(element.len() as u64);
    for word in words {
        state = times(state ^ times(mixed(times(u64::from_le_bytes(*word)))));
    }
    if !rest.is_empty() {
        state = times(
            state
                ^ rest
                    .iter()
                    .rfold(0, |word, byte| word << 8 | u64::from(*byte)),
        );
    }
    mixed(times(mixed(state)))
}

/// Adds terms until they change nothing.
fn series(mut sum: f64, mut next_term: impl FnMut() -> f64) -> f64 {
    loop {
        let before = sum;
        sum += next_term();
        if sum == before {
            return sum;
        }
    }
}

/// Corrects for the share of registers that are 0. It is infinite if all are.
fn sigma(mut share: f64) -> f64 {
    let mut weight = 0.5;
    series(share, || {
        share *= share;
        weight *= 2.0;
        share * weight
    })
}

/// Corrects for the registers that have the highest value; `share` is that of the others.
fn tau(mut share: f64) -> f64 {
    let mut weight = 1.0;
    let sum = series(1.0 - share, || {
        share = share.sqrt();
        weight *= 0.5;
        -((1.0 - share) * (1.0 - share)) * weight
    });
    sum / 3.0
}

/// Counts the registers that have each value.
fn histogram(registers: &[u8]) -> [u32; 64] {
    // Neighbors often have the same value. With a table each, they don't wait for one counter.
    let mut tables = [[0_u32; 64]; 8];
    for_used_groups(registers, |_, group| {
        for (table, value) in tables.iter_mut().zip(group) {
            table[usize::from(value & 63)] += 1;
        }
    });

    let mut counts = [0; 64];
    for value in 1..counts.len() {
        counts[value] = tables.iter().map(|table| table[value]).sum();
    }
    counts[0] = REGISTERS as u32 - counts.iter().sum::<u32>();
    counts
}

/// Estimates the number of elements by Otmar Ertl's method (arXiv:1702.01284). IEEE 754 fixes the
/// result of each operation, also of the square root.
fn estimate(registers: &[u8]) -> i64 {
    let total = REGISTERS as f64;
    let counts = histogram(registers).map(f64::from);
    let highest = total * tau((total - counts[RANK_BITS + 1]) / total);
    let middle = counts[1..=RANK_BITS]
        .iter()
        .rfold(highest, |sum, count| (sum + count) * 0.5);
    let sum = middle + total * sigma(counts[0] / total);
    (core::f64::consts::LOG2_E / 2.0 * total * total / sum).round() as i64
}

fn decode(keyspace: &Keyspace<'_>, value: &[u8]) -> Result<Sketch, Error> {
    let read = value.len().min(2 * REGISTERS);
    keyspace.count_part(read, value.len());
    let sketch = Sketch::decode(value);
    // A sparse value costs extra, because it is decoded byte by byte.
    if !sketch.as_ref().is_ok_and(Sketch::is_dense) {
        keyspace.charge(read as u64)?;
    }
    sketch
}

/// Returns the highest value of each register, and whether any of the keys is dense.
fn union(keyspace: &Keyspace<'_>, keys: &[Bytes]) -> Result<(Vec<u8>, bool), Error> {
    keyspace.charge(REGISTERS_WORK)?;
    let mut registers = vec![0; REGISTERS];
    let mut is_dense = false;
    for key in keys {
        if let Some(cached) = keyspace.string(key)? {
            let sketch = decode(keyspace, cached.value())?;
            keyspace.charge(REGISTERS_WORK * u64::from(sketch.is_dense()))?;
            is_dense |= sketch.is_dense();
            sketch.merge_into(&mut registers);
        }
    }
    Ok((registers, is_dense))
}

/// Calls `raise` with the register and the value of each element. Returns whether any call returned
/// true.
fn add(
    keyspace: &Keyspace<'_>,
    elements: &[Bytes],
    mut raise: impl FnMut(u16, u8) -> bool,
) -> Result<bool, Error> {
    let mut has_changed = false;
    for element in elements {
        keyspace.count_bytes(element.len());
        keyspace.charge(ELEMENT_WORK)?;
        let hash = hash(element);
        // The low bits choose the register. The rank is the position of the first 1 in the others,
        // and the added bit caps it if they are all 0.
        let rank = (hash >> INDEX_BITS | 1 << RANK_BITS).trailing_zeros() + 1;
        has_changed |= raise((hash % REGISTERS as u64) as u16, rank as u8);
    }
    Ok(has_changed)
}

pub(crate) fn pfadd(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let existing = keyspace.string(&args[0])?.map(CachedKey::value);
    let elements = &args[1..];

    if let Some(value) = existing
        && let Some(packed) = dense(value)
    {
        let len = value.len();
        let mut changes = Changes::default();
        // Only `OldRule::PartsCountAsWhole` charges for the whole value here.
        keyspace.count_part(0, len);
        let has_changed = add(keyspace, elements, |index, rank| {
            changes.raise(packed, index, rank)
        })?;
        if has_changed {
            keyspace.set_parts(&args[0], len, &changes.parts())?;
            keyspace.notify(KeyEvent::string("pfadd"), &args[0]);
        }
        return Ok(has_changed.into());
    }

    let mut sketch = existing.map_or(Ok(Sketch::default()), |value| decode(keyspace, value))?;
    let has_changed =
        add(keyspace, elements, |index, rank| sketch.raise(index, rank))? || existing.is_none();
    if has_changed {
        keyspace.set_value(&args[0], &sketch.encode())?;
        keyspace.notify(KeyEvent::string("pfadd"), &args[0]);
    }
    Ok(has_changed.into())
}

/// Runs PFCOUNT. Unlike Redis, it does not cache the estimate in the value, so it stays a read and
/// needs no entry in the log.
pub(crate) fn pfcount(keyspace: &Keyspace<'_>, keys: &[Bytes]) -> Outcome {
    let (registers, _) = union(keyspace, keys)?;
    Ok(estimate(&registers).into())
}

/// Runs PFMERGE, whose destination is also one of the sources.
pub(crate) fn pfmerge(keyspace: &mut Keyspace<'_>, keys: &[Bytes]) -> Outcome {
    let (registers, is_dense) = union(keyspace, keys)?;
    keyspace.charge(2 * REGISTERS_WORK)?;
    let sketch = if is_dense {
        Sketch::dense_of(&registers)
    } else {
        Sketch::smallest_of(&registers)
    };
    keyspace.set_value(&keys[0], &sketch.encode())?;
    keyspace.notify(KeyEvent::string("pfadd"), &keys[0]);
    Ok(Value::OK)
}

#[cfg(test)]
mod tests {
    use super::{REGISTERS, Sketch, histogram};
    use flotilla_types::Rng;

    #[test]
    fn whole_sketches_agree_with_one_register_at_a_time() {
        let mut rng = Rng::new(1);
        for (raises, highest) in [(0, 1), (200, 32), (200, 40), (5_000, 1), (50_000, 63)] {
            let mut registers = vec![0; REGISTERS];
            let mut merged = vec![0; REGISTERS];
            for _ in 0..2 {
                let mut source = Sketch::default();
                for _ in 0..raises {
                    let index = rng.below(REGISTERS as u64) as usize;
                    let value = 1 + rng.below(highest) as u8;
                    source.raise(index as u16, value);
                    registers[index] = value.max(registers[index]);
                }
                source.merge_into(&mut merged);
            }
            assert!(merged == registers, "{raises}");

            let mut counts = [0; 64];
            let mut smallest = Sketch::default();
            let mut dense = Sketch::dense_of(&[0; REGISTERS]);
            for (index, &value) in (0..).zip(&registers) {
                counts[usize::from(value)] += 1;
                if value > 0 {
                    smallest.raise(index, value);
                    dense.raise(index, value);
                }
            }
            assert_eq!(histogram(&registers), counts);
            assert!(Sketch::smallest_of(&registers).encode() == smallest.encode());
            assert!(Sketch::dense_of(&registers).encode() == dense.encode());
        }
    }

    #[test]
    fn it_counts_different_elements_and_refuses_other_strings() {
        crate::testing::check(
            r#"
            PFADD a => 1
            PFCOUNT a absent => 0
            EXPIRE a 9 => 1
            PFADD a x y z x => 1
            PFADD a y => 0
            PFADD b z w => 1
            PFMERGE a b => OK
            PFCOUNT a => 4
            TTL a => 9
            APPEND a x => …
            PFADD a v => INVALIDOBJ Corrupted HLL object detected
            SETRANGE b 4 "\x00" => …
            PFCOUNT b => WRONGTYPE Key is not a valid HyperLogLog string value.
        "#,
        );
    }
}
