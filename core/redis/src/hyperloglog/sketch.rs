//! The registers of a HyperLogLog, in the two encodings of Redis's `hyperloglog.c`.
//!
//! The header has `HYLL`, the encoding, three unused bytes, and a stored estimate in eight bytes
//! whose highest bit says that it is outdated. *Dense* registers have 6 bits each, the lowest
//! first. *Sparse* ones are runs of equal values:
//!
//! | bits | registers |
//! |---|---|
//! | `00nnnnnn` | n + 1 that are 0 |
//! | `01nnnnnn nnnnnnnn` | the same |
//! | `1vvvvvnn` | n + 1 that are v + 1 |

use crate::arguments::Error;
use std::collections::BTreeMap;

pub(super) const INDEX_BITS: usize = 14;
pub(super) const REGISTERS: usize = 1 << INDEX_BITS;

const HEADER_BYTES: usize = 16;
const DENSE: u8 = 0;
const SPARSE: u8 = 1;
const DENSE_BYTES: usize = REGISTERS * 6 / 8;
/// The size limit of a sparse value, including its header. It is the default of Redis's
/// `hll-sparse-max-bytes`.
const SPARSE_BYTES_MAX: usize = 3_000;
const SPARSE_VALUE_MAX: u8 = 32;

pub(super) enum Sketch {
    /// The indexes and values of the registers that are not 0, in order.
    Sparse(Vec<(u16, u8)>),
    /// Four registers in each three bytes.
    Dense(Vec<[u8; 3]>),
}

impl Default for Sketch {
    fn default() -> Sketch {
        Sketch::Sparse(Vec::new())
    }
}

/// Spreads eight registers over a byte each. Each step moves the upper half of every group of
/// registers up.
#[inline]
fn unpack([[a, b, c], [d, e, f]]: [[u8; 3]; 2]) -> [u8; 8] {
    let bits =
        u64::from(u32::from_le_bytes([a, b, c, d])) | u64::from(u16::from_le_bytes([e, f])) << 32;
    let fours = bits & 0xff_ffff | (bits & 0xffff_ff00_0000) << 8;
    let pairs = fours & 0x0000_0fff_0000_0fff | (fours & 0x00ff_f000_00ff_f000) << 4;
    (pairs & 0x003f_003f_003f_003f | (pairs & 0x0fc0_0fc0_0fc0_0fc0) << 2).to_le_bytes()
}

/// The inverse of [`unpack`].
#[inline]
fn pack(registers: [u8; 8]) -> [[u8; 3]; 2] {
    let bytes = u64::from_le_bytes(registers);
    let pairs = bytes & 0x003f_003f_003f_003f | bytes >> 2 & 0x0fc0_0fc0_0fc0_0fc0;
    let fours = pairs & 0x0000_0fff_0000_0fff | pairs >> 4 & 0x00ff_f000_00ff_f000;
    let [a, b, c, _, d, e, f, _] = fours.to_le_bytes();
    [[a, b, c], [d, e, f]]
}

/// Visits each group of eight registers that are not all 0, with the index of its first.
#[inline]
pub(super) fn for_used_groups(registers: &[u8], mut visit: impl FnMut(usize, [u8; 8])) {
    for (at, group) in registers.as_chunks().0.iter().enumerate() {
        if *group != [0; 8] {
            visit(8 * at, *group);
        }
    }
}

/// Raises register `index`, which is one of the four in `bytes`, to `value`. Returns whether it was
/// lower.
fn raise_packed(bytes: &mut [u8; 3], index: u16, value: u8) -> bool {
    let mut registers = unpack([*bytes, [0; 3]]);
    let at = usize::from(index % 4);
    let is_lower = registers[at] < value;
    if is_lower {
        registers[at] = value;
        [*bytes, _] = pack(registers);
    }
    is_lower
}

const fn header(encoding: u8) -> [u8; HEADER_BYTES] {
    [
        b'H', b'Y', b'L', b'L', encoding, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x80,
    ]
}

/// Returns the registers of a value, if it is dense.
pub(super) fn dense(value: &[u8]) -> Option<&[[u8; 3]]> {
    match value.split_first_chunk::<HEADER_BYTES>()? {
        ([b'H', b'Y', b'L', b'L', DENSE, ..], body) if body.len() == DENSE_BYTES => {
            Some(body.as_chunks().0)
        }
        _ => None,
    }
}

/// Changes of dense registers, which need no copy of the others.
#[derive(Default)]
pub(super) struct Changes(BTreeMap<usize, [u8; 3]>);

impl Changes {
    /// Like [`Sketch::raise`], but records the change and leaves `packed` as it is.
    pub(super) fn raise(&mut self, packed: &[[u8; 3]], index: u16, value: u8) -> bool {
        let at = usize::from(index / 4);
        let mut bytes = *self.0.get(&at).unwrap_or(&packed[at]);
        let is_lower = raise_packed(&mut bytes, index, value);
        if is_lower {
            self.0.insert(at, bytes);
        }
        is_lower
    }

    /// Returns the changed parts of the value, as offsets with their new bytes.
    pub(super) fn parts(&self) -> Vec<(usize, &[u8])> {
        let mut parts = vec![(0, &const { header(DENSE) }[..])];
        parts.extend(
            self.0
                .iter()
                .map(|(at, bytes)| (HEADER_BYTES + 3 * at, &bytes[..])),
        );
        parts
    }
}

impl Sketch {
    pub(super) fn dense_of(registers: &[u8]) -> Sketch {
        let mut packed = vec![[0; 3]; REGISTERS / 4];
        let (places, _) = packed.as_chunks_mut();
        for (place, group) in places.iter_mut().zip(registers.as_chunks().0) {
            *place = pack(*group);
        }
        Sketch::Dense(packed)
    }

    /// Builds a sketch that is sparse if the registers allow it.
    pub(super) fn smallest_of(registers: &[u8]) -> Sketch {
        let mut sketch = Sketch::default();
        for_used_groups(registers, |first, group| {
            for (index, value) in (first..).zip(group) {
                if value > 0 {
                    sketch.raise(index as u16, value);
                }
            }
        });
        sketch
    }

    pub(super) fn decode(value: &[u8]) -> Result<Sketch, Error> {
        if let Some(packed) = dense(value) {
            return Ok(Sketch::Dense(packed.to_vec()));
        }
        match value.split_first_chunk::<HEADER_BYTES>() {
            Some(([b'H', b'Y', b'L', b'L', SPARSE, ..], body)) => decode_runs(body)
                .map(Sketch::Sparse)
                .ok_or_else(|| Error("INVALIDOBJ Corrupted HLL object detected".into())),
            _ => Err(Error(
                "WRONGTYPE Key is not a valid HyperLogLog string value.".into(),
            )),
        }
    }

    pub(super) fn encode(mut self) -> Vec<u8> {
        match &self {
            Sketch::Dense(packed) => [&header(DENSE)[..], packed.as_flattened()].concat(),
            Sketch::Sparse(set) => {
                let mut value = header(SPARSE).to_vec();
                encode_runs(set, &mut value);
                if value.len() <= SPARSE_BYTES_MAX {
                    return value;
                }
                self.make_dense();
                self.encode()
            }
        }
    }

    pub(super) fn is_dense(&self) -> bool {
        matches!(self, Sketch::Dense(_))
    }

    fn make_dense(&mut self) {
        let mut registers = vec![0; REGISTERS];
        self.merge_into(&mut registers);
        *self = Sketch::dense_of(&registers);
    }

    /// Raises each of `registers` to the value that it has here.
    pub(super) fn merge_into(&self, registers: &mut [u8]) {
        match self {
            Sketch::Sparse(set) => {
                for (index, value) in set {
                    let register = &mut registers[usize::from(*index)];
                    *register = *value.max(register);
                }
            }
            Sketch::Dense(packed) => {
                // Unpack all first, because the compiler vectorizes the two loops only separately.
                let mut unpacked = [[0; 8]; REGISTERS / 8];
                for (group, bytes) in unpacked.iter_mut().zip(packed.as_chunks().0) {
                    *group = unpack(*bytes);
                }
                for (register, value) in registers.iter_mut().zip(unpacked.as_flattened()) {
                    *register = *value.max(register);
                }
            }
        }
    }

    /// Raises a register to `value`, which must be above 0. Returns whether the register was lower.
    pub(super) fn raise(&mut self, index: u16, value: u8) -> bool {
        if matches!(self, Sketch::Sparse(set) if value > SPARSE_VALUE_MAX || set.len() > SPARSE_BYTES_MAX)
        {
            self.make_dense();
        }
        match self {
            Sketch::Sparse(set) if set.last().is_none_or(|(last, _)| *last < index) => {
                set.push((index, value))
            }
            Sketch::Sparse(set) => match set.binary_search_by_key(&index, |(index, _)| *index) {
                Ok(at) if set[at].1 >= value => return false,
                Ok(at) => set[at].1 = value,
                Err(at) => set.insert(at, (index, value)),
            },
            Sketch::Dense(packed) => {
                return raise_packed(&mut packed[usize::from(index / 4)], index, value);
            }
        }
        true
    }
}

/// Decodes sparse registers. Returns `None` unless the runs cover exactly all registers.
fn decode_runs(mut body: &[u8]) -> Option<Vec<(u16, u8)>> {
    let mut set = Vec::with_capacity(body.len().min(SPARSE_BYTES_MAX));
    let mut next = 0_u16;
    while usize::from(next) < REGISTERS {
        let byte = *body.split_off_first()?;
        next += 1 + match byte >> 6 {
            0 => u16::from(byte),
            1 => u16::from_be_bytes([byte & 63, *body.split_off_first()?]),
            _ => {
                let more = u16::from(byte & 3);
                let value = (byte >> 2 & 31) + 1;
                for index in next..next + more + 1 {
                    set.push((index, value));
                }
                more
            }
        };
    }

    let is_complete = body.is_empty() && usize::from(next) == REGISTERS;
    is_complete.then_some(set)
}

fn encode_runs(set: &[(u16, u8)], out: &mut Vec<u8>) {
    let zeros = |count: u16, out: &mut Vec<u8>| match count {
        0 => {}
        1..=64 => out.push(count as u8 - 1),
        _ => out.extend((0x4000 | (count - 1)).to_be_bytes()),
    };
    let runs = set.chunk_by(|&(index, value), next| (index + 1, value) == *next);
    let mut next = 0;
    for run in runs.flat_map(|run| run.chunks(4)) {
        let (first, value) = run[0];
        zeros(first - next, out);
        out.push(0x80 | (value - 1) << 2 | (run.len() as u8 - 1));
        next = first + run.len() as u16;
    }
    zeros(REGISTERS as u16 - next, out);
}

#[cfg(test)]
mod tests {
    use super::{REGISTERS, Sketch};

    #[test]
    fn every_value_survives_in_long_runs_at_both_ends() {
        for value in 1..=51 {
            let mut sketch = Sketch::default();
            let mut expected = vec![0; REGISTERS];
            for index in (0..9).chain([73, 139]).chain(16_379..16_384) {
                assert!(sketch.raise(index, value) && !sketch.raise(index, value));
                expected[usize::from(index)] = value;
            }
            let decoded = Sketch::decode(&sketch.encode()).unwrap();
            let mut found = vec![0; REGISTERS];
            decoded.merge_into(&mut found);
            assert!(
                found == expected && decoded.is_dense() == (value > 32),
                "{value}"
            );
        }
    }
}
