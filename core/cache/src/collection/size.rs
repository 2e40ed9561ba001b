//! What a collection counts towards the capacity. Sizes decide what is evicted, so they change only
//! with the cluster's level.
//!
//! A collection that is created within the [limits of packing](super::packed) is marked as *dense*,
//! and counts less. It loses the mark for good when it exceeds a limit. The mark is replicated
//! state, and part of snapshots and digests.
//!
//! The limits follow from the level of each change and are never stored, so raising the level
//! touches no collection.
//!
//! A dense collection is always packed, but the converse doesn't hold: one that has shrunk may be
//! packed on a server that restored it, and not on the others. So only the mark decides the size.

use super::packed::Limits;
use super::{Collection, Kind};
use crate::OldRule;
use flotilla_types::Level;

/// The bytes that an empty collection counts, and the overhead of each item in a tree.
const EMPTY_BYTES: u64 = 192;
pub(super) const ITEM_BYTES: u64 = 56;

/// The bytes that an empty dense collection counts.
const DENSE_EMPTY_BYTES: u64 = 80;
/// The overhead of each item of a dense collection. It also covers the item's row in a snapshot,
/// because writes are paced by a snapshot size that is estimated from the counted bytes.
pub(crate) const DENSE_ITEM_BYTES: u64 = 8;

fn dense_limits(level: Level) -> Limits {
    if OldRule::NarrowDenseCollections.holds_at(level) {
        Limits::NARROW
    } else {
        Limits::WIDE
    }
}

impl Kind {
    /// Returns the bytes that `items` items count towards the capacity, if their names and values
    /// total `bytes`. They count less in a dense collection.
    #[must_use]
    pub fn size(self, items: usize, bytes: u64) -> u64 {
        let trees = if self == Kind::SortedSet { 2 } else { 1 };
        bytes + items as u64 * trees * ITEM_BYTES
    }
}

impl Collection {
    /// Returns the bytes that the collection counts towards the capacity.
    #[must_use]
    pub fn size(&self) -> u64 {
        if self.is_dense {
            DENSE_EMPTY_BYTES + self.bytes() + self.len() as u64 * DENSE_ITEM_BYTES
        } else {
            self.general_size()
        }
    }

    fn general_size(&self) -> u64 {
        EMPTY_BYTES + self.kind.size(self.len(), self.bytes())
    }

    /// Returns by how much the size jumps if the collection stops being dense.
    pub(crate) fn size_jump(&self) -> u64 {
        self.general_size() - self.size()
    }

    pub(crate) fn is_dense(&self) -> bool {
        self.is_dense
    }

    /// Marks a new collection as dense if its items are within the limits, however it was built.
    pub(crate) fn mark_dense_if_small(&mut self, level: Level) {
        self.is_dense =
            !OldRule::NoDenseCollections.holds_at(level) && self.pack(dense_limits(level));
    }

    /// Makes a change during which a dense collection has the limits of this level.
    pub(crate) fn change_at<T>(
        &mut self,
        level: Level,
        change: impl FnOnce(&mut Collection) -> T,
    ) -> T {
        if self.is_dense {
            self.limits = dense_limits(level);
        }
        let result = change(self);
        self.limits = Limits::NARROW;
        result
    }

    /// Sets the mark that a snapshot has before the items. Returns false if it is impossible.
    pub(crate) fn restore_dense(&mut self, level: Level) -> bool {
        self.mark_dense_if_small(level);
        self.is_dense && self.is_empty()
    }
}
