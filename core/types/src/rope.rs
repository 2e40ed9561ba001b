//! Bytes that arrive in pieces.

use crate::{NumberMap, crc32c};
use bytes::{Bytes, BytesMut};
use core::hash::{Hash, Hasher};
use serde::{Deserialize, Serialize};

/// Bytes in pieces, which are never copied to join them. Clones are cheap. Equality ignores where
/// the pieces begin and end.
///
/// If a host has the bytes in a file, the rope needs to know only their length and checksum: see
/// [`Rope::forget`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Rope {
    /// The pieces, by starting offset. No piece is empty. [`Rope::forget`] removes them all.
    pieces: NumberMap<Bytes>,
    len: u64,
    checksum: u32,
}

impl Rope {
    pub fn push(&mut self, piece: Bytes) {
        if piece.is_empty() {
            return;
        }
        self.checksum = crc32c::crc32c_append(self.checksum, &piece);
        let offset = self.len;
        self.len += piece.len() as u64;
        self.pieces.insert(offset, piece);
    }

    #[must_use]
    pub fn len(&self) -> u64 {
        self.len
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns the offset of the first byte that is still in memory.
    #[must_use]
    pub fn start(&self) -> u64 {
        self.pieces.first().map_or(self.len, |(offset, _)| offset)
    }

    /// The CRC-32C of all bytes.
    #[must_use]
    pub fn checksum(&self) -> u32 {
        self.checksum
    }

    /// Drops the bytes, and returns them. The length and the checksum stay.
    pub fn forget(&mut self) -> Rope {
        let without_pieces = Rope {
            pieces: NumberMap::new(),
            ..*self
        };
        core::mem::replace(self, without_pieces)
    }

    /// Drops the pieces that end at or before `offset`.
    pub fn forget_to(&mut self, offset: u64) {
        while let Some((start, piece)) = self.pieces.first()
            && start + piece.len() as u64 <= offset
        {
            self.pieces.pop_first();
        }
    }

    /// Tells whether the rope is empty, or still has pieces in memory.
    #[must_use]
    pub fn has_bytes(&self) -> bool {
        self.is_empty() || !self.pieces.is_empty()
    }

    pub fn pieces(&self) -> impl Iterator<Item = &Bytes> {
        self.pieces.values()
    }

    /// Returns at most `max_len` bytes from `start` on. Copies only what spans several pieces.
    #[must_use]
    pub fn slice(&self, start: u64, max_len: u64) -> Bytes {
        let end = start.saturating_add(max_len).min(self.len);
        if start >= end {
            return Bytes::new();
        }
        let first = self.pieces.range(0..=start).next_back();
        let first = first.map_or(0, |(offset, _)| offset);
        let within = self.pieces.range(first..=end - 1).map(|(offset, piece)| {
            let from = start.saturating_sub(offset) as usize;
            let to = (end - offset).min(piece.len() as u64) as usize;
            piece.slice(from..to)
        });
        join(within)
    }

    /// Returns all bytes in one piece.
    #[must_use]
    pub fn to_bytes(&self) -> Bytes {
        join(self.pieces().cloned())
    }
}

fn join(mut pieces: impl Iterator<Item = Bytes>) -> Bytes {
    let first = pieces.next().unwrap_or_default();
    let Some(second) = pieces.next() else {
        return first;
    };
    let mut joined = BytesMut::from(first);
    joined.extend_from_slice(&second);
    pieces.for_each(|piece| joined.extend_from_slice(&piece));
    joined.freeze()
}

impl From<Bytes> for Rope {
    fn from(piece: Bytes) -> Rope {
        let mut rope = Rope::default();
        rope.push(piece);
        rope
    }
}

impl PartialEq for Rope {
    fn eq(&self, other: &Rope) -> bool {
        let bytes = |rope| Rope::pieces(rope).flatten();
        (self.len, self.checksum) == (other.len, other.checksum) && bytes(self).eq(bytes(other))
    }
}

impl Eq for Rope {}

impl Hash for Rope {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.len, self.checksum).hash(state);
    }
}

#[cfg(test)]
mod tests {
    use super::{Rope, crc32c};
    use bytes::Bytes;

    #[test]
    fn slices_equal_the_pushed_bytes() {
        let whole: Vec<u8> = (0..60).collect();
        for piece in [1, 7, 20, 60] {
            let mut rope = Rope::default();
            assert!(rope.is_empty() && rope.to_bytes().is_empty());
            for piece in whole.chunks(piece) {
                rope.push(Bytes::copy_from_slice(piece));
                rope.push(Bytes::new());
            }
            assert_eq!(rope.len(), 60);
            assert_eq!(rope.pieces().count(), 60_usize.div_ceil(piece));
            assert_eq!(rope.checksum(), crc32c::crc32c(&whole));
            assert_eq!(rope, Rope::from(Bytes::copy_from_slice(&whole)));
            assert_eq!(rope.to_bytes(), whole);
            for start in 0..65 {
                for max_len in [0, 1, 6, 7, 8, 33, u64::MAX] {
                    let end = (start as u64).saturating_add(max_len).min(60) as usize;
                    let expected = whole.get(start..end).unwrap_or_default();
                    assert_eq!(
                        rope.slice(start as u64, max_len),
                        expected,
                        "{start}, {max_len}"
                    );
                }
            }
        }
    }

    #[test]
    fn a_rope_that_forgets_its_bytes_still_knows_their_length_and_checksum() {
        let mut rope = Rope::default();
        assert!(rope.has_bytes());
        for piece in ["abc", "de"] {
            rope.push(Bytes::from_static(piece.as_bytes()));
            assert_eq!(rope.forget().pieces().count(), 1);
            assert!(!rope.has_bytes() && rope.slice(0, 5).is_empty());
        }
        assert_eq!(rope.len(), 5);
        assert_eq!(rope.checksum(), crc32c::crc32c(b"abcde"));
    }

    #[test]
    fn different_bytes_are_not_equal() {
        let rope = |text: &'static str| Rope::from(Bytes::from_static(text.as_bytes()));
        assert_ne!(rope("abc"), rope("abd"));
        assert_ne!(rope("abc"), rope("ab"));
    }
}
