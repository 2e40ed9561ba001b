//! The values with many members: hashes, lists, sets, sorted sets and streams.
//!
//! A small collection is [packed] into one allocation. A larger one, and every stream, is stored in
//! [trees] of [`Item`]s, so finding, adding or removing one by its name or its rank takes
//! logarithmic time, also while a snapshot or a transaction has a clone. No result depends on the
//! form or on the shape of a tree, which differ between servers. An item's *rank* is its position,
//! from 0. What Redis's commands mean is not known here.
//!
//! Small hashes and sets keep the order of Redis's compact [encodings](encoding). As in Redis, they
//! are searched linearly.

mod builder;
mod encoding;
#[cfg(test)]
mod form_tests;
mod groups;
mod item;
mod packed;
mod records;
mod size;
#[cfg(test)]
mod tests;
mod tree;
mod trees;

pub use builder::{Aggregate, SetBuilder};
pub use encoding::{Encoding, MAX_LISTPACK_MEMBERS};
pub use groups::{Consumer, ConsumerId, Group, GroupMut, Pending};
pub use item::{Item, ItemRef, StreamId};
pub(crate) use size::DENSE_ITEM_BYTES;
pub(crate) use tree::Leaves;

use bytes::Bytes;
use core::hash::{Hash, Hasher};
use core::ops::Range;
use encoding::rank_in_intset;
use flotilla_types::StableHash;
use item::score_order;
use packed::{Leaf, Limits, Packed, Slot, partition_point};
use serde::{Deserialize, Serialize};
use trees::{NO_TREES, Trees, search_sorted};

/// The most items of a packed collection.
pub const MAX_PACKED_ITEMS: usize = Limits::WIDE.items as usize;

/// A collection that shrinks to this many items is packed again. It is far below the limit, so that
/// a queue seldom changes its form.
const REPACKED_ITEMS: usize = Limits::NARROW.items as usize / 4;

/// The most items of a collection that is freed at once, and not in steps.
const FREED_AT_ONCE: usize = 256;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Kind {
    Hash,
    List,
    Set,
    SortedSet,
    Stream,
}

impl Kind {
    /// Returns the name that TYPE replies.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Kind::Hash => "hash",
            Kind::List => "list",
            Kind::Set => "set",
            Kind::SortedSet => "zset",
            Kind::Stream => "stream",
        }
    }

    /// Tells whether items are found by their position or id, and not by the hash of their name.
    fn is_sequence(self) -> bool {
        matches!(self, Kind::List | Kind::Stream)
    }

    /// Returns the number by which an item of this name is sorted.
    #[inline]
    fn order(self, name: &[u8]) -> u64 {
        match self {
            Kind::Stream => StreamId::named(name).milliseconds,
            // The hash is also a scan's cursor, so it has 52 bits, which JavaScript can hold.
            _ => StableHash::default().bytes(name).finish() >> 12,
        }
    }
}

/// A hash, list, set, sorted set or stream. Cloning copies at most 40 KiB.
#[derive(Clone, Debug)]
pub struct Collection {
    kind: Kind,
    encoding: Encoding,
    /// Whether it counts the smaller [size].
    is_dense: bool,
    /// The limits of packing. They are narrow except during [`Collection::change_at`].
    limits: Limits,
    form: Form,
    /// Counts the changes that the running command has made. Between commands it is 0.
    pub(crate) changes: u64,
}

/// How this server stores a collection.
#[derive(Clone, Debug)]
enum Form {
    Packed(Packed),
    Trees(Box<Trees>),
}

/// Stands for a key that is absent.
pub(crate) static EMPTY: Collection = Collection::new(Kind::Set);

impl Collection {
    #[must_use]
    pub const fn new(kind: Kind) -> Collection {
        Collection {
            kind,
            encoding: Encoding::General,
            is_dense: false,
            limits: Limits::NARROW,
            form: Form::Packed(Packed::new(kind)),
            changes: 0,
        }
    }

    #[must_use]
    pub fn kind(&self) -> Kind {
        self.kind
    }

    #[must_use]
    #[inline]
    pub fn len(&self) -> usize {
        match &self.form {
            Form::Packed(packed) => packed.len(),
            Form::Trees(trees) => trees.items.len(),
        }
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Tells whether a key with this collection exists. Only a stream stays when it is empty.
    #[must_use]
    pub fn exists(&self) -> bool {
        !self.is_empty() || self.last_id() != StreamId::MIN || self.trees().second.len() > 0
    }

    /// Returns the bytes of all names and values, plus the whole size of the records.
    fn bytes(&self) -> u64 {
        match &self.form {
            Form::Packed(packed) => packed.data_bytes() as u64,
            Form::Trees(trees) => trees.bytes,
        }
    }

    /// Returns the highest id that a stream has ever had.
    #[must_use]
    pub fn last_id(&self) -> StreamId {
        self.trees().last_id
    }

    /// Returns the trees, which are empty while the collection is packed.
    fn trees(&self) -> &Trees {
        match &self.form {
            Form::Packed(_) => &NO_TREES,
            Form::Trees(trees) => trees,
        }
    }

    /// Moves the items into trees, for a change that the packed form can't hold. The collection is
    /// then no longer dense.
    #[inline]
    fn unpack(&mut self) {
        if let Some(items) = self.packed_rows() {
            self.form = Form::Trees(Trees::of(self.kind, items.into_iter()).into());
            self.is_dense = false;
            self.limits = Limits::NARROW;
        }
    }

    /// [Unpacks](Collection::unpack) the collection, and returns its trees.
    fn trees_mut(&mut self) -> &mut Trees {
        self.unpack();
        match &mut self.form {
            Form::Trees(trees) => trees,
            Form::Packed(_) => unreachable!("it was just unpacked"),
        }
    }

    /// Packs the collection if it is within the limits, and returns whether it is.
    fn pack(&mut self, limits: Limits) -> bool {
        if self.kind == Kind::Stream || self.len() > limits.items.into() {
            return false;
        }
        if matches!(self.form, Form::Trees(_)) {
            let items = Vec::from_iter(self.iter());
            let Some(packed) = Packed::of(items.iter().copied(), self.kind, limits) else {
                return false;
            };
            self.form = Form::Packed(packed);
        }
        true
    }

    /// Finds the leaf that has this rank, and the rank of its first item.
    fn leaf(&self, rank: usize) -> (Leaf<'_>, usize) {
        match &self.form {
            Form::Packed(packed) => (Leaf::Packed(packed), 0),
            Form::Trees(trees) => trees.ranked(self.kind).leaf(rank),
        }
    }

    /// Iterates over the items with these ranks. Ranks count from 0. Hashes and sets have an order,
    /// too, which is the same on all servers.
    pub fn items(
        &self,
        ranks: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = ItemRef<'_>> + ExactSizeIterator {
        let ranks = ranks.start..ranks.end.min(self.len());
        packed::items(ranks, |rank| self.leaf(rank))
    }

    pub fn iter(&self) -> impl DoubleEndedIterator<Item = ItemRef<'_>> + ExactSizeIterator {
        self.items(0..self.len())
    }

    #[must_use]
    pub fn get(&self, rank: usize) -> Option<ItemRef<'_>> {
        let (leaf, first) = self.leaf(rank);
        leaf.slot(rank - first).map(Slot::read)
    }

    /// Looks up an entry of a stream.
    #[must_use]
    pub fn read_entry(&self, id: StreamId) -> Option<ItemRef<'_>> {
        let (_, slot) = search_sorted(&self.trees().items, id.milliseconds, &id.name());
        slot.map(Slot::read)
    }

    /// Looks up an item by name. It does not work for lists.
    #[must_use]
    pub fn find(&self, name: &[u8]) -> Option<ItemRef<'_>> {
        self.position(name).map(|(_, item)| item)
    }

    /// Looks up an item by name, with its position among the packed items or in [`Trees::items`].
    fn position(&self, name: &[u8]) -> Option<(usize, ItemRef<'_>)> {
        let order = self.kind.order(name);
        match &self.form {
            Form::Packed(packed) => packed.find(order, name),
            Form::Trees(trees) => {
                let (at, slot) = self.locate(trees, order, name);
                Some((at, slot?.read()))
            }
        }
    }

    /// Returns the rank of a member of a sorted set.
    #[must_use]
    pub fn rank(&self, name: &[u8]) -> Option<usize> {
        let (at, member) = self.position(name)?;
        Some(match &self.form {
            Form::Packed(_) => at,
            Form::Trees(trees) => search_sorted(&trees.second, score_order(member.score()), name).0,
        })
    }

    /// Returns how many members have a lower score, or with `or_equal` no higher one.
    #[must_use]
    pub fn below_score(&self, score: f64, or_equal: bool) -> usize {
        // The closures say whether a member with exactly this score counts as below it.
        match &self.form {
            Form::Packed(packed) => packed.count_below(score_order(score), &|_| or_equal),
            Form::Trees(trees) => trees.second.search(score_order(score), &|_| or_equal).0,
        }
    }

    /// Returns how many entries have a lower id.
    #[must_use]
    pub fn below_id(&self, id: StreamId) -> usize {
        let (rank, _) = search_sorted(&self.trees().items, id.milliseconds, &id.name());
        rank
    }

    /// Returns how many entries have no higher id.
    #[must_use]
    pub fn up_to_id(&self, id: StreamId) -> usize {
        id.next().map_or(self.len(), |next| self.below_id(next))
    }

    /// Returns the items from this [cursor](ItemRef::cursor) on. An item keeps its cursor, and
    /// several may have the same one.
    pub fn scan(&self, cursor: u64) -> impl Iterator<Item = ItemRef<'_>> {
        let items = &self.trees().items;
        let mut reordered = Vec::new();
        let mut packed_ranks = 0..0;
        let mut first = items.len();
        match (&self.form, self.kind) {
            (Form::Trees(_), _) if !self.has_compact_order() => {
                // The closure says which items with exactly this cursor to skip: none.
                (first, _) = items.search(cursor, &|_| false);
            }
            (Form::Packed(packed), Kind::Hash | Kind::Set) if !self.has_compact_order() => {
                let is_below = |rank| self.kind.order(packed.read(rank).name) < cursor;
                packed_ranks = partition_point(packed.len(), is_below)..packed.len();
            }
            _ => {
                reordered = self.in_general_order();
                reordered.retain(|item| item.cursor() >= cursor);
            }
        }

        // At most one of the three sources has items.
        let packed = self.items(packed_ranks).map(|item| ItemRef {
            order: self.kind.order(item.name),
            ..item
        });
        let in_tree = items.slots(first..items.len()).map(Slot::read);
        reordered.into_iter().chain(packed).chain(in_tree)
    }

    /// Sets a field of a hash, or with an empty value adds to a set. Returns whether the name is
    /// new.
    pub fn put(&mut self, name: &[u8], value: &[u8]) -> bool {
        let order = self.kind.order(name);
        let item = ItemRef { name, value, order };
        let is_new = self
            .put_packed(item)
            .unwrap_or_else(|| self.put_in_trees(item));
        if is_new || self.kind != Kind::Set {
            self.changes += 1;
            self.widen_encoding(name, value);
        }
        is_new
    }

    /// Stores an item in the packed form, and returns whether it is new. Returns `None` if the
    /// collection is not packed, or has no room.
    fn put_packed(&mut self, item: ItemRef<'_>) -> Option<bool> {
        let packed = match &mut self.form {
            Form::Packed(packed) if !self.kind.is_sequence() => packed,
            _ => return None,
        };
        let former = packed.find(item.order, item.name).map(|(rank, _)| rank);
        if former.is_some() && self.kind == Kind::Set {
            return Some(false);
        }
        if !packed.has_room(item, former, self.limits) {
            return None;
        }

        let rank = match (former, self.encoding) {
            _ if self.kind == Kind::SortedSet => {
                // The member's former score may be among the lower ones.
                let lower =
                    packed.count_below(score_order(item.score()), &|other| other.name < item.name);
                lower - usize::from(former.is_some_and(|former| former < lower))
            }
            (Some(rank), _) => rank,
            (None, Encoding::General) => partition_point(packed.len(), |rank| {
                let other = packed.read(rank).name;
                (self.kind.order(other), other) < (item.order, item.name)
            }),
            (None, Encoding::Listpack) => packed.len(),
            (None, Encoding::Intset) => {
                rank_in_intset(item.name, packed.len(), |rank| Some(packed.read(rank)))
            }
        };

        match former {
            Some(former) if former == rank => packed.replace(rank, item),
            Some(former) => {
                packed.remove(former);
                packed.insert(rank, item);
            }
            None => packed.insert(rank, item),
        }
        Some(former.is_none())
    }

    /// Stores an item in the general form, and returns whether it is new.
    fn put_in_trees(&mut self, item: ItemRef<'_>) -> bool {
        let kind = self.kind;
        self.unpack();
        let (mut at, existing) = self.locate(self.trees(), item.order, item.name);
        let is_new = existing.is_none();

        if is_new {
            if self.encoding == Encoding::Intset {
                at = rank_in_intset(item.name, self.len(), |rank| self.get(rank));
            }
            self.trees_mut().insert(kind, at, item.to_item());
        } else if kind != Kind::Set {
            self.trees_mut().replace(kind, at, item.to_item());
        }
        is_new
    }

    /// Sets a member's score, which must not be NaN. Returns whether the member is new.
    pub fn put_score(&mut self, member: &[u8], score: f64) -> bool {
        self.put(member, &score.to_le_bytes())
    }

    /// Appends to a stream. `id` must be above the [last one](Collection::last_id).
    pub fn put_entry(&mut self, id: StreamId, fields: &[Bytes]) {
        let value = postcard::to_vec(fields).expect("bytes can be encoded");
        self.set_last_id(id);
        self.put(&id.name(), &value);
    }

    /// Adds to a list.
    pub fn insert(&mut self, rank: usize, element: &[u8]) {
        // A list is not sorted, so all its items have the sort key 0.
        let item = ItemRef {
            name: element,
            value: &[],
            order: 0,
        };
        let kind = self.kind;
        match &mut self.form {
            Form::Packed(packed)
                if kind == Kind::List && packed.has_room(item, None, self.limits) =>
            {
                packed.insert(rank, item);
            }
            _ => self.trees_mut().insert(kind, rank, item.to_item()),
        }
        self.changes += 1;
    }

    /// Removes an item by name, and returns whether it was there. It does not work for lists.
    pub fn remove(&mut self, name: &[u8]) -> bool {
        let Some((at, _)) = self.position(name) else {
            return false;
        };
        self.remove_position(at);
        true
    }

    /// Removes the item with this rank, if there is one.
    pub fn remove_at(&mut self, rank: usize) {
        if self.kind == Kind::SortedSet && matches!(self.form, Form::Trees(_)) {
            let member = self.get(rank);
            if let Some((at, _)) = member.and_then(|member| self.position(member.name)) {
                self.remove_position(at);
            }
        } else if rank < self.len() {
            self.remove_position(rank);
        }
    }

    /// Removes the item at this [position](Collection::position).
    fn remove_position(&mut self, at: usize) {
        match &mut self.form {
            Form::Packed(packed) => packed.remove(at),
            Form::Trees(trees) => {
                trees.remove(self.kind, at);
                if trees.items.len() == REPACKED_ITEMS {
                    self.pack(Limits::NARROW);
                }
            }
        }
        self.changes += 1;
    }

    /// Lets WATCH notice a command that has changed nothing.
    pub fn touch(&mut self) {
        self.changes += 1;
    }

    /// Hands a large collection to `garbage`, which frees it in steps.
    pub(crate) fn discard(&self, garbage: &mut Leaves) {
        if let Form::Trees(trees) = &self.form
            && self.rows() > FREED_AT_ONCE
        {
            garbage.add(&trees.items);
            garbage.add(&trees.second);
        }
    }

    /// Lists the items in the order of a snapshot, which is that of [`Trees::items`]. Returns
    /// `None` unless the collection is packed.
    pub(crate) fn packed_rows(&self) -> Option<Vec<ItemRef<'_>>> {
        match &self.form {
            Form::Packed(_) if self.kind == Kind::SortedSet => Some(self.in_general_order()),
            Form::Packed(packed) => Some(packed.iter().collect()),
            Form::Trees(_) => None,
        }
    }

    /// Returns the leaves of both trees, for a snapshot.
    pub(crate) fn leaves(&self) -> [Leaves; 2] {
        [&self.trees().items, &self.trees().second].map(|tree| {
            let mut leaves = Leaves::default();
            leaves.add(tree);
            leaves
        })
    }

    /// Creates an empty collection to restore into. Returns `None` if `last_id` doesn't fit the
    /// kind.
    pub(crate) fn restored(kind: Kind, last_id: StreamId) -> Option<Collection> {
        let mut collection = Collection::new(kind);
        if kind == Kind::Stream {
            collection.set_last_id(last_id);
        }
        (collection.last_id() == last_id).then_some(collection)
    }

    /// Adds an item of a snapshot; false if it is impossible.
    pub(crate) fn restore(&mut self, name: &[u8], value: &[u8]) -> bool {
        let is_valid = match self.kind {
            Kind::Hash => true,
            Kind::List | Kind::Set => value.is_empty(),
            Kind::SortedSet => value
                .try_into()
                .is_ok_and(|score| !f64::from_le_bytes(score).is_nan()),
            // An entry's name is its id, in 16 bytes.
            Kind::Stream => name.len() == 16 && StreamId::named(name) <= self.last_id(),
        };
        let before = self.len();
        let marks = (self.encoding, self.is_dense);
        match self.kind {
            _ if !is_valid => {}
            Kind::List => self.insert(before, name),
            _ => drop(self.put(name, value)),
        }
        self.changes = 0;
        self.len() > before && (self.encoding, self.is_dense) == marks
    }
}

impl PartialEq for Collection {
    fn eq(&self, other: &Collection) -> bool {
        (self.kind, self.last_id()) == (other.kind, other.last_id())
            && self.encoding == other.encoding
            && self.is_dense == other.is_dense
            && self.iter().eq(other.iter())
            && self.records(0).eq(other.records(0))
    }
}

impl Eq for Collection {}

/// Hashes the same bytes in every release.
impl Hash for Collection {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write(self.kind.name().as_bytes());
        state.write(&self.last_id().name());
        if self.encoding.is_compact() {
            state.write_u8(self.encoding as u8);
        }
        if self.is_dense {
            state.write(b"dense");
        }
        for item in self.iter() {
            state.write_u64(item.name().len() as u64);
            state.write(item.name());
            state.write(item.value());
        }
        for record in self.records(0) {
            state.write_u64(record.order);
            state.write_u64(record.name().len() as u64);
            state.write(record.name());
            state.write(record.value());
        }
    }
}
