//! Values that have an allocation of their own, and partial writes of strings.
//!
//! A short string is stored right after its key, which saves each lookup a cache miss, and a
//! partial write copies it. A *long* one is a [`SeparateValue`], as a collection is. So it can move
//! to another key, and it changes in place unless a snapshot or a reply still shares it.

use crate::Collection;
use std::sync::Arc;

/// A string of this length or more is long. It decides counted work, so it changes only with the
/// level.
pub(crate) const LONG_BYTES: usize = 4_096;

/// A string that grows gets this fraction of its length as spare capacity. Doubling would exceed
/// the memory budget.
const SPARE_DIVISOR: usize = 8;

/// A value that is stored apart from its key: a long string, or a collection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SeparateValue {
    String(Vec<u8>),
    Collection(Collection),
}

impl SeparateValue {
    pub(crate) fn string(&self) -> Option<&[u8]> {
        match self {
            SeparateValue::String(string) => Some(string),
            SeparateValue::Collection(_) => None,
        }
    }

    pub(crate) fn collection(&self) -> Option<&Collection> {
        match self {
            SeparateValue::String(_) => None,
            SeparateValue::Collection(collection) => Some(collection),
        }
    }

    pub(crate) fn size(&self) -> u64 {
        match self {
            SeparateValue::String(string) => string.len() as u64,
            SeparateValue::Collection(collection) => collection.size(),
        }
    }
}

/// Keeps a long string for a reply.
pub(super) struct SharedString(pub(super) Arc<SeparateValue>);

impl AsRef<[u8]> for SharedString {
    fn as_ref(&self) -> &[u8] {
        self.0.string().unwrap_or_default()
    }
}

/// A partial write of a string.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Patch<'a> {
    /// The length afterwards. New bytes are zero.
    pub(crate) len: usize,
    /// Offsets with the bytes that are written there, in this order. All end within `len`.
    pub(crate) parts: &'a [(usize, &'a [u8])],
}

impl Patch<'_> {
    /// Counts the bytes that the patch writes to a string of this length.
    pub(crate) fn bytes(self, len_before: usize) -> usize {
        let overwritten = self
            .parts
            .iter()
            .map(|(offset, part)| part.len().min(len_before.saturating_sub(*offset)));
        overwritten.sum::<usize>() + self.len.saturating_sub(len_before)
    }

    pub(crate) fn applied_to(self, before: &[u8]) -> Vec<u8> {
        let is_long_and_grows = (LONG_BYTES..self.len).contains(&before.len());
        let spare = if is_long_and_grows {
            self.len / SPARE_DIVISOR
        } else {
            0
        };
        let mut string = Vec::with_capacity(self.len + spare);
        string.extend_from_slice(&before[..before.len().min(self.len)]);
        self.apply(&mut string);
        string
    }

    pub(super) fn apply(self, string: &mut Vec<u8>) {
        let spare = self.len / SPARE_DIVISOR;
        if self.len > string.capacity() {
            string.reserve_exact(self.len + spare - string.len());
        }
        string.resize(self.len, 0);
        // An undo can shorten the string, and leave too much capacity.
        if string.capacity() > self.len + 2 * spare {
            string.shrink_to(self.len + spare);
        }
        for (offset, part) in self.parts {
            string[*offset..][..part.len()].copy_from_slice(part);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{LONG_BYTES, Patch};

    #[test]
    fn a_string_seldom_moves_while_it_grows_and_an_undo_returns_its_room() {
        let mut string = vec![0; LONG_BYTES];
        let mut moves = 0;
        for len in (LONG_BYTES..8 * LONG_BYTES).chain([LONG_BYTES]) {
            let before = string.capacity();
            Patch { len, parts: &[] }.apply(&mut string);
            moves += u32::from(string.capacity() != before);
            assert!(string.capacity() <= len + len / 8, "{len}");
        }
        assert!(moves < 20, "{moves}");
    }
}
