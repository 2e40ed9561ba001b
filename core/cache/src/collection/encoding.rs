//! The order of small hashes, sets and sorted sets.
//!
//! Redis stores a small collection in a *compact* encoding, which determines the order of its
//! replies, and programs rely on that order. Collections here follow the same rules, with the
//! default thresholds of Redis 7.2. Only the order is imitated, not the memory layout.
//!
//! A collection that outgrows its encoding never returns to it. So the encoding can't be inferred
//! from the contents: it is replicated state, and part of snapshots and digests.

use super::packed::{Packed, Slot, partition_point};
use super::trees::Trees;
use super::{Collection, Form, ItemRef, Kind, SetBuilder, search_sorted};
use serde::{Deserialize, Serialize};

/// The most fields of a compact hash, and the most members of an intset.
const MAX_COMPACT_ITEMS: usize = 512;
/// The most members of a set or sorted set in the listpack encoding.
pub const MAX_LISTPACK_MEMBERS: usize = 128;
/// The longest field, value or member of a compact collection.
const MAX_COMPACT_BYTES: usize = 64;

/// How a collection orders its items. Snapshots and digests store the variant's position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Encoding {
    /// The encoding for collections of any size. Hashes and sets are listed by the hashes of their
    /// names.
    General,
    /// The compact encoding for few, short items. Hashes and sets are listed in insertion order,
    /// and sorted sets are scanned by score.
    Listpack,
    /// A set of integers, in ascending order.
    Intset,
}

impl Encoding {
    /// Returns the encoding in which Redis starts a collection.
    pub(crate) fn initial(kind: Kind) -> Encoding {
        match kind {
            Kind::Hash | Kind::SortedSet => Encoding::Listpack,
            Kind::Set => Encoding::Intset,
            Kind::List | Kind::Stream => Encoding::General,
        }
    }

    #[must_use]
    pub fn is_compact(self) -> bool {
        self != Encoding::General
    }
}

/// Parses a member of an intset. Other spellings of an integer, such as `+1` and `01`, are strings.
pub(super) fn integer(member: &[u8]) -> Option<i64> {
    match member {
        [b'0'] | [b'1'..=b'9', ..] | [b'-', b'1'..=b'9', ..] => {
            str::from_utf8(member).ok()?.parse().ok()
        }
        _ => None,
    }
}

impl Collection {
    /// Creates an empty collection. The encoding must be one that its kind can have.
    #[must_use]
    pub fn with_encoding(kind: Kind, encoding: Encoding) -> Collection {
        Collection {
            encoding,
            ..Collection::new(kind)
        }
    }

    #[must_use]
    pub fn encoding(&self) -> Encoding {
        self.encoding
    }

    /// Returns the result of adding the members of a set or a sorted set, in order, to an empty one
    /// with this encoding. It takes bounded time, because a large one would end up unchanged.
    #[must_use]
    pub fn reencoded(&self, encoding: Encoding) -> Collection {
        if self.len() > MAX_COMPACT_ITEMS
            || !self.iter().all(|item| is_short(item.name(), item.value()))
        {
            return self.clone();
        }

        let mut copy = SetBuilder::like(&Collection::with_encoding(self.kind, encoding));
        for item in self.iter() {
            copy.put(item.name(), item.score());
        }
        Collection {
            changes: self.changes,
            ..copy.finish()
        }
    }

    /// Sets the encoding that a snapshot names before the items. Returns false if it is impossible.
    pub(crate) fn restore_encoding(&mut self, encoding: Encoding) -> bool {
        let suits_kind = match encoding {
            Encoding::General => false,
            Encoding::Listpack => Encoding::initial(self.kind).is_compact(),
            Encoding::Intset => self.kind == Kind::Set,
        };
        self.encoding = encoding;
        suits_kind && self.is_empty()
    }

    /// Tells whether the items are in the order of a compact encoding, and so can't be bisected by
    /// hash. A sorted set never needs that, because its second tree has its order.
    pub(super) fn has_compact_order(&self) -> bool {
        self.encoding.is_compact() && self.kind != Kind::SortedSet
    }

    /// Returns the rank that an item has or would have in `trees.items`, and the item if it is
    /// there. In a compact order, the rank of an absent item is the end.
    pub(super) fn locate<'a>(
        &self,
        trees: &'a Trees,
        order: u64,
        name: &[u8],
    ) -> (usize, Option<Slot<'a>>) {
        if !self.has_compact_order() {
            return search_sorted(&trees.items, order, name);
        }
        match trees.items.position(order, name) {
            Some(rank) => (rank, trees.items.slot(rank)),
            None => (trees.items.len(), None),
        }
    }

    /// Moves on to the next encoding if the item that was just written doesn't fit the present one.
    pub(super) fn widen_encoding(&mut self, name: &[u8], value: &[u8]) {
        if self.encoding == Encoding::Intset && integer(name).is_none() {
            self.encoding = Encoding::Listpack;
        }
        if fits(self.encoding, self.kind, self.len(), name, value) {
            return;
        }

        if self.has_compact_order() {
            let sorted = self.in_general_order();
            let sorted = sorted.iter().copied();
            self.form = match Packed::of(sorted.clone(), self.kind, self.limits) {
                Some(packed) => Form::Packed(packed),
                None => Form::Trees(Trees::of(self.kind, sorted).into()),
            };
        }
        self.encoding = Encoding::General;
    }

    /// Lists the items as [`Trees::items`] has them in the general encoding.
    pub(super) fn in_general_order(&self) -> Vec<ItemRef<'_>> {
        let mut items = Vec::from_iter(self.iter());
        if !self.kind.is_sequence() {
            for item in &mut items {
                item.order = self.kind.order(item.name);
            }
            items.sort_unstable_by_key(|item| (item.order, item.name));
        }
        items
    }
}

/// Returns the rank of a new member in an intset of `len` members. One that is not an integer goes
/// to the end.
pub(super) fn rank_in_intset<'a>(
    member: &[u8],
    len: usize,
    read_at: impl Fn(usize) -> Option<ItemRef<'a>>,
) -> usize {
    let Some(number) = integer(member) else {
        return len;
    };
    partition_point(len, |rank| {
        read_at(rank).and_then(|other| integer(other.name)) < Some(number)
    })
}

/// Tells whether an encoding allows a collection of `len` items, and this item's lengths.
pub(super) fn fits(encoding: Encoding, kind: Kind, len: usize, name: &[u8], value: &[u8]) -> bool {
    let max_items = match (encoding, kind) {
        (Encoding::General, _) => return true,
        (Encoding::Intset, _) | (Encoding::Listpack, Kind::Hash) => MAX_COMPACT_ITEMS,
        (Encoding::Listpack, _) => MAX_LISTPACK_MEMBERS,
    };
    len <= max_items && is_short(name, value)
}

fn is_short(name: &[u8], value: &[u8]) -> bool {
    name.len().max(value.len()) <= MAX_COMPACT_BYTES
}
