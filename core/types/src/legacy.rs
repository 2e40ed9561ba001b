//! Tells which variants of an enum an earlier release had, for the digests in stored files.
//!
//! Those digests hash events through [`Hash`], which covers a variant's position. So variants are
//! only ever appended to these enums, and a release is described by how many it had.

use crate::KnownBug;
use core::hash::{Hash, Hasher};

/// Tells whether the variant of `value` is among the first `count` of its enum.
#[inline]
pub fn is_among_first<Enum>(count: usize, value: &Enum) -> bool {
    let mut position = Position(0);
    core::mem::discriminant(value).hash(&mut position);
    position.0 < count
}

/// Tells whether an event of release 0.3.0 could name this injected bug.
#[must_use]
pub fn is_in_0_3(bug: KnownBug) -> bool {
    bug <= KnownBug::AnswerToEarlierRun
}

/// Receives the position of a variant, which is all that a discriminant hashes.
struct Position(usize);

impl Hasher for Position {
    #[inline]
    fn write_isize(&mut self, position: isize) {
        self.0 = position as usize;
    }

    fn write(&mut self, _: &[u8]) {
        unreachable!("an enum without `repr` has discriminants of the type `isize`");
    }

    fn finish(&self) -> u64 {
        self.0 as u64
    }
}

#[cfg(test)]
mod tests {
    use super::is_among_first;

    #[test]
    fn variants_count_in_the_order_of_their_declaration() {
        let results: [Result<u8, String>; 2] = [Ok(7), Err("no".into())];
        let among = |count| {
            results
                .each_ref()
                .map(|result| is_among_first(count, result))
        };
        assert_eq!(
            [0, 1, 2].map(among),
            [[false, false], [true, false], [true, true]]
        );
    }
}
