//! Packs items into one allocation: a whole small collection, or a full B+tree leaf of a list or a
//! stream. An item then has one to three bytes of overhead.
//!
//! The allocation has three columns, each in the order of the items' ranks:
//!
//! | column | contents for each item |
//! |---|---|
//! | data | The name, then the value |
//! | lengths | The length of each part whose length varies, in one byte. Only a hash has two |
//! | tags | One byte of the name's hash, to speed up searches. Lists and streams have none |
//!
//! Sort keys are not stored, because they can be computed from the data.

use super::item::score_order;
use super::{Item, ItemRef, Kind, StreamId};
use core::ops::Range;
use ecow::EcoVec;

/// The limits of packing, which bound the time of a search and a copy. Together with
/// [`MAX_ITEM_BYTES`], they also decide what is [dense](super::size), so they change only with the
/// level.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    pub(super) items: u16,
    /// The bytes of all names and values.
    data_bytes: u16,
}

impl Limits {
    /// The limits of a collection that is not dense.
    pub(super) const NARROW: Limits = Limits {
        items: 128,
        data_bytes: 8_192,
    };
    /// The limits of a dense collection.
    pub(super) const WIDE: Limits = Limits {
        items: 512,
        data_bytes: 32_768,
    };

    fn allow(self, items: usize, data_bytes: usize) -> bool {
        items <= self.items.into() && data_bytes <= self.data_bytes.into()
    }
}

/// The most bytes of one item's name and value. Packing would save little on a longer item.
const MAX_ITEM_BYTES: usize = u8::MAX as usize;

#[derive(Debug)]
pub(super) struct Packed {
    bytes: Vec<u8>,
    /// Where the lengths begin in `bytes`.
    data_end: u16,
    /// Where the tags begin in `bytes`.
    lengths_end: u16,
    len: u16,
    kind: Kind,
}

/// Keeps the spare capacity.
impl Clone for Packed {
    fn clone(&self) -> Packed {
        Packed {
            bytes: copy_with_capacity(&self.bytes, self.bytes.capacity()),
            ..*self
        }
    }
}

impl Packed {
    pub(super) const fn new(kind: Kind) -> Packed {
        Packed {
            bytes: Vec::new(),
            data_end: 0,
            lengths_end: 0,
            len: 0,
            kind,
        }
    }

    /// Tells whether the items are within the limits, and all belong to this kind.
    pub(super) fn holds<'a>(
        mut items: impl ExactSizeIterator<Item = ItemRef<'a>> + Clone,
        kind: Kind,
        limits: Limits,
    ) -> bool {
        limits.allow(items.len(), items.clone().map(ItemRef::len).sum())
            && items.all(|item| suits(kind, item))
    }

    /// Packs the items, if one allocation [holds](Packed::holds) them.
    pub(super) fn of<'a>(
        items: impl ExactSizeIterator<Item = ItemRef<'a>> + Clone,
        kind: Kind,
        limits: Limits,
    ) -> Option<Packed> {
        if !Packed::holds(items.clone(), kind, limits) {
            return None;
        }

        let len = items.len();
        let data_end: usize = items.clone().map(ItemRef::len).sum();
        let lengths_end = data_end + len * lengths_per_item(kind);
        let mut packed = Packed {
            bytes: vec![0; lengths_end + len * tags_per_item(kind)],
            data_end: data_end as u16,
            lengths_end: lengths_end as u16,
            len: len as u16,
            ..Packed::new(kind)
        };
        let mut start = 0;
        for (rank, item) in items.enumerate() {
            packed.write(rank, start, item);
            start += item.len();
        }
        Some(packed)
    }

    #[inline]
    pub(super) fn len(&self) -> usize {
        self.len.into()
    }

    /// Returns the bytes of all names and values.
    #[inline]
    pub(super) fn data_bytes(&self) -> usize {
        self.data_end.into()
    }

    /// Returns where the data of the item with this rank begins.
    #[inline]
    fn start(&self, rank: usize) -> usize {
        let lengths = &self.bytes[self.data_bytes()..][..rank * lengths_per_item(self.kind)];
        // The sum can't overflow. Adding 16 bits without a check lets the compiler vectorize it.
        let add = |sum: u16, len: &u8| sum.wrapping_add((*len).into());
        usize::from(lengths.iter().fold(0, add)) + rank * fixed_bytes(self.kind)
    }

    /// Returns the lengths of an item's name and value.
    #[inline(always)]
    fn lengths(&self, rank: usize) -> (usize, usize) {
        let stored = |at: usize| usize::from(self.bytes[self.data_bytes() + at]);
        match self.kind {
            Kind::Hash => (stored(2 * rank), stored(2 * rank + 1)),
            Kind::List | Kind::Set | Kind::SortedSet => (stored(rank), fixed_bytes(self.kind)),
            Kind::Stream => (fixed_bytes(self.kind), stored(rank)),
        }
    }

    #[inline]
    fn item_bytes(&self, rank: usize) -> usize {
        let (name_len, value_len) = self.lengths(rank);
        name_len + value_len
    }

    /// Returns the name and the value of the item whose data begins at `start`.
    #[inline(always)]
    fn parts(&self, rank: usize, start: usize) -> (&[u8], &[u8]) {
        let (name_len, value_len) = self.lengths(rank);
        self.bytes[start..][..name_len + value_len].split_at(name_len)
    }

    /// Returns an item. In a hash or a set its sort key is 0, because few callers need the hash.
    // Inlining this would slow down the searches of large collections.
    #[inline(never)]
    pub(super) fn read(&self, rank: usize) -> ItemRef<'_> {
        self.read_at(rank, self.start(rank))
    }

    /// Like [`Packed::read`], for a caller that knows where the item's data begins.
    #[inline(always)]
    fn read_at(&self, rank: usize, start: usize) -> ItemRef<'_> {
        let (name, value) = self.parts(rank, start);
        let mut item = ItemRef {
            name,
            value,
            order: 0,
        };
        match self.kind {
            Kind::Hash | Kind::List | Kind::Set => {}
            Kind::SortedSet => item.order = score_order(item.score()),
            Kind::Stream => item.order = item.id().milliseconds,
        }
        item
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = ItemRef<'_>> {
        items(0..self.len(), |_| (Leaf::Packed(self), 0))
    }

    /// Looks up an item and its rank in a hash, a set or a sorted set. `order` is the name's hash.
    pub(super) fn find(&self, order: u64, name: &[u8]) -> Option<(usize, ItemRef<'_>)> {
        let tags = &self.bytes[self.lengths_end.into()..];
        let mut rank = 0;
        loop {
            rank += position(&tags[rank..], order as u8)?;
            let (found, value) = self.parts(rank, self.start(rank));
            if found == name {
                return Some((
                    rank,
                    ItemRef {
                        name: found,
                        value,
                        order,
                    },
                ));
            }
            rank += 1;
        }
    }

    /// Counts the items of a sorted set or a stream that are below `order`. `is_below` decides for
    /// items whose order is equal.
    pub(super) fn count_below(&self, order: u64, is_below: &dyn Fn(ItemRef<'_>) -> bool) -> usize {
        partition_point(self.len(), |rank| {
            let item = self.read(rank);
            item.order < order || (item.order == order && is_below(item))
        })
    }

    /// Tells whether the limits allow `item`, either as a new one or in place of the one with the
    /// rank `replaced`.
    pub(super) fn has_room(
        &self,
        item: ItemRef<'_>,
        replaced: Option<usize>,
        limits: Limits,
    ) -> bool {
        let freed = replaced.map_or(0, |rank| self.item_bytes(rank));
        let len = self.len() + usize::from(replaced.is_none());
        suits(self.kind, item) && limits.allow(len, self.data_bytes() - freed + item.len())
    }

    /// Inserts an item, for which there must be [room](Packed::has_room).
    pub(super) fn insert(&mut self, rank: usize, item: ItemRef<'_>) {
        assert!(rank <= self.len(), "rank {rank} of {}", self.len);
        let start = self.start(rank);
        let (lengths_at, tag_at) = self.positions(rank);
        let lengths = lengths_per_item(self.kind);
        let end = self.bytes.len();

        // Open a gap in each column, beginning with the last.
        let added = item.len() + lengths + tags_per_item(self.kind);
        self.resize(end + added);
        self.bytes.copy_within(tag_at..end, tag_at + added);
        self.bytes
            .copy_within(lengths_at..tag_at, lengths_at + item.len() + lengths);
        self.bytes
            .copy_within(start..lengths_at, start + item.len());

        self.set_counts(self.len() + 1, self.data_bytes() + item.len());
        self.write(rank, start, item);
    }

    /// Replaces an item with one for which there is [room](Packed::has_room).
    pub(super) fn replace(&mut self, rank: usize, item: ItemRef<'_>) {
        let start = self.start(rank);
        let former = self.item_bytes(rank);
        let end = self.bytes.len();

        if item.len() > former {
            self.resize(end - former + item.len());
            self.bytes
                .copy_within(start + former..end, start + item.len());
        } else if item.len() < former {
            self.bytes
                .copy_within(start + former..end, start + item.len());
            self.resize(end - former + item.len());
        }

        self.set_counts(self.len(), self.data_bytes() - former + item.len());
        self.write(rank, start, item);
    }

    pub(super) fn remove(&mut self, rank: usize) {
        let start = self.start(rank);
        let (lengths_at, tag_at) = self.positions(rank);
        let data = self.item_bytes(rank);
        let lengths = lengths_per_item(self.kind);
        let tags = tags_per_item(self.kind);

        // Close the gap in each column, beginning with the first.
        self.bytes.copy_within(start + data..lengths_at, start);
        self.bytes
            .copy_within(lengths_at + lengths..tag_at, lengths_at - data);
        self.bytes
            .copy_within(tag_at + tags.., tag_at - data - lengths);
        self.resize(self.bytes.len() - data - lengths - tags);

        self.set_counts(self.len() - 1, self.data_bytes() - data);
    }

    /// Returns where an item's lengths and its tag are in `bytes`.
    fn positions(&self, rank: usize) -> (usize, usize) {
        (
            self.data_bytes() + rank * lengths_per_item(self.kind),
            usize::from(self.lengths_end) + rank * tags_per_item(self.kind),
        )
    }

    /// Records the number of items and their bytes after a change.
    fn set_counts(&mut self, len: usize, data_bytes: usize) {
        self.len = len as u16;
        self.data_end = data_bytes as u16;
        self.lengths_end = (data_bytes + len * lengths_per_item(self.kind)) as u16;
    }

    /// Fills an item's place in each column. Its data begins at `start`.
    #[inline]
    fn write(&mut self, rank: usize, start: usize, item: ItemRef<'_>) {
        let (name, value) = self.bytes[start..][..item.len()].split_at_mut(item.name.len());
        name.copy_from_slice(item.name);
        value.copy_from_slice(item.value);

        let (lengths_at, tag_at) = self.positions(rank);
        if self.kind == Kind::Hash {
            self.bytes[lengths_at] = item.name.len() as u8;
            self.bytes[lengths_at + 1] = item.value.len() as u8;
        } else {
            self.bytes[lengths_at] = (item.len() - fixed_bytes(self.kind)) as u8;
        }
        if tags_per_item(self.kind) > 0 {
            self.bytes[tag_at] = self.kind.order(item.name) as u8;
        }
    }

    /// Sets the length of `bytes`, and moves them to an allocation of the matching size class. A
    /// vector's own growth, or shrinking it in place, could waste half of the memory.
    fn resize(&mut self, len: usize) {
        self.bytes.truncate(len);
        let capacity = size_class(len);
        if capacity != self.bytes.capacity() {
            self.bytes = copy_with_capacity(&self.bytes, capacity);
        }
        self.bytes.resize(len, 0);
    }

    pub(super) fn unpack(&self) -> EcoVec<Item> {
        self.iter().map(ItemRef::to_item).collect()
    }
}

/// Tells whether an item can be packed: it is short, and has what [`Packed::read`] infers.
fn suits(kind: Kind, item: ItemRef<'_>) -> bool {
    item.len() <= MAX_ITEM_BYTES
        && match kind {
            Kind::Hash => true,
            Kind::List => item.order == 0,
            Kind::Set | Kind::SortedSet => item.value.len() == fixed_bytes(kind),
            Kind::Stream => item.name.len() == fixed_bytes(kind),
        }
}

/// Returns the length of the part that is equally long in all items: a score or an id.
fn fixed_bytes(kind: Kind) -> usize {
    match kind {
        Kind::Hash | Kind::List | Kind::Set => 0,
        Kind::SortedSet => size_of::<f64>(),
        Kind::Stream => size_of::<StreamId>(),
    }
}

fn lengths_per_item(kind: Kind) -> usize {
    if kind == Kind::Hash { 2 } else { 1 }
}

fn tags_per_item(kind: Kind) -> usize {
    usize::from(!kind.is_sequence())
}

/// Counts the ranks below `len` for which `is_below` holds, by a binary search. They must be first.
pub(super) fn partition_point(len: usize, is_below: impl Fn(usize) -> bool) -> usize {
    let mut ranks = 0..len;
    while !ranks.is_empty() {
        let middle = ranks.start.midpoint(ranks.end);
        if is_below(middle) {
            ranks.start = middle + 1;
        } else {
            ranks.end = middle;
        }
    }
    ranks.start
}

/// Finds the first occurrence of a tag.
fn position(tags: &[u8], tag: u8) -> Option<usize> {
    // Skip 16 tags at a time. Without an early exit, their comparison is one vector instruction.
    let lacks_tag =
        |chunk: &&[u8; 16]| !chunk.iter().fold(false, |has, other| has | (*other == tag));
    let (chunks, _) = tags.as_chunks();
    let skipped = 16 * chunks.iter().take_while(lacks_tag).count();
    let rest = tags[skipped..].iter().position(|other| *other == tag)?;
    Some(skipped + rest)
}

/// Rounds a size up as mimalloc and jemalloc do, to one of four classes between two powers of two.
fn size_class(bytes: usize) -> usize {
    let step = (bytes.next_power_of_two() / 8).max(16);
    (bytes + step - 1) & !(step - 1)
}

fn copy_with_capacity(bytes: &[u8], capacity: usize) -> Vec<u8> {
    let mut copy = Vec::with_capacity(capacity);
    copy.extend_from_slice(bytes);
    copy
}

#[derive(Clone, Copy)]
pub(super) enum Leaf<'a> {
    Items(&'a [Item]),
    Packed(&'a Packed),
}

impl<'a> Leaf<'a> {
    #[inline]
    pub(super) fn len(self) -> usize {
        match self {
            Leaf::Items(items) => items.len(),
            Leaf::Packed(packed) => packed.len(),
        }
    }

    #[inline]
    pub(super) fn slot(self, at: usize) -> Option<Slot<'a>> {
        match self {
            Leaf::Items(items) => items.get(at).map(Slot::Item),
            Leaf::Packed(packed) => (at < packed.len()).then_some(Slot::Packed(packed, at)),
        }
    }
}

/// A reference to an item, packed or not.
#[derive(Clone, Copy)]
pub(super) enum Slot<'a> {
    Item(&'a Item),
    Packed(&'a Packed, usize),
}

impl<'a> Slot<'a> {
    #[inline]
    pub(super) fn read(self) -> ItemRef<'a> {
        match self {
            Slot::Item(item) => item.read(),
            Slot::Packed(packed, at) => packed.read(at),
        }
    }

    /// Returns an item of a tree that is never packed.
    #[inline]
    pub(super) fn item(self) -> &'a Item {
        match self {
            Slot::Item(item) => item,
            Slot::Packed(..) => unreachable!("only the items of lists and streams are packed"),
        }
    }
}

/// Iterates over the items with these ranks. `leaf_of` returns the leaf that has a rank, and the
/// rank of that leaf's first item.
pub(super) fn slots<'a>(
    ranks: Range<usize>,
    leaf_of: impl Fn(usize) -> (Leaf<'a>, usize),
) -> impl DoubleEndedIterator<Item = Slot<'a>> + ExactSizeIterator {
    let mut leaf = Leaf::Items(&[]);
    let mut first = 0;
    ranks.map(move |rank| {
        if !(first..first + leaf.len()).contains(&rank) {
            (leaf, first) = leaf_of(rank);
        }
        leaf.slot(rank - first).expect("the leaf has the rank")
    })
}

/// Like [`slots`], but reads the items. It finds a packed item from the neighbor that it has just
/// read, instead of adding up all lengths before it.
pub(super) fn items<'a>(
    ranks: Range<usize>,
    leaf_of: impl Fn(usize) -> (Leaf<'a>, usize),
) -> impl DoubleEndedIterator<Item = ItemRef<'a>> + ExactSizeIterator {
    // The leaf of the latest packed item, its rank there, and where its data lies.
    let mut latest: Option<(&Packed, usize, Range<usize>)> = None;
    slots(ranks, leaf_of).map(move |slot| {
        let Slot::Packed(packed, at) = slot else {
            return slot.item().read();
        };
        let start = match latest
            .take()
            .filter(|(leaf, ..)| core::ptr::eq(*leaf, packed))
        {
            Some((_, neighbor, data)) if at == neighbor + 1 => data.end,
            Some((_, neighbor, data)) if at + 1 == neighbor => data.start - packed.item_bytes(at),
            _ => packed.start(at),
        };
        let item = packed.read_at(at, start);
        latest = Some((packed, at, start..start + item.len()));
        item
    })
}
