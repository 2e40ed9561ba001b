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

fn unpack([a, b, c]: [u8; 3]) -> [u8; 4] {
    [
        a & 63,
        (a >> 6 | b << 2) & 63,
        (b >> 4 | c << 4) & 63,
        c >> 2,
    ]
}

fn pack([a, b, c, d]: [u8; 4]) -> [u8; 3] {
    [a | b << 6, b >> 2 | c << 4, c >> 4 | d << 2]
}

/// Raises register `index`, which is one of the four in `bytes`, to `value`. Returns whether it was
/// lower.
fn raise_packed(bytes: &mut [u8; 3], index: u16, value: u8) -> bool {
    let mut four = unpack(*bytes);
    let at = usize::from(index % 4);
    let is_lower = four[at] < value;
    if is_lower {
        four[at] = value;
        *bytes = pack(four);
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

    pub(super) fn make_dense(&mut self) {
        let mut registers = vec![0; REGISTERS];
        self.merge_into(&mut registers);
        *self = Sketch::Dense(registers.as_chunks().0.iter().copied().map(pack).collect());
    }

    /// Raises each of `registers` to the value that it has here.
    pub(super) fn merge_into(&self, registers: &mut [u8]) {
        let mut raise = |index: usize, value: u8| registers[index] = registers[index].max(value);
        match self {
            Sketch::Sparse(set) => set
                .iter()
                .for_each(|(index, value)| raise(usize::from(*index), *value)),
            Sketch::Dense(packed) => {
                let values = packed.iter().copied().flat_map(unpack);
                values
                    .enumerate()
                    .for_each(|(index, value)| raise(index, value));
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
    let mut set = Vec::new();
    let mut next = 0_u16;
    while usize::from(next) < REGISTERS {
        let byte = *body.split_off_first()?;
        next += 1 + match byte >> 6 {
            0 => u16::from(byte),
            1 => u16::from_be_bytes([byte & 63, *body.split_off_first()?]),
            _ => {
                let more = u16::from(byte & 3);
                let value = (byte >> 2 & 31) + 1;
                set.extend((next..=next + more).map(|index| (index, value)));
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
