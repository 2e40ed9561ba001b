//! The values with many members: hashes, lists, sets, sorted sets and streams.
//!
//! Each is a [tree](tree) of [`Item`]s, so finding, adding or removing one by its name or its rank
//! takes logarithmic time, also while a snapshot or a transaction has a clone. No result depends on
//! the shape of a tree, which differs between servers. An item's *rank* is its position, from 0.
//! What Redis's commands mean is not known here.
//!
//! Small hashes and sets keep the order of Redis's compact [encodings](encoding) instead. As in
//! Redis, they are searched linearly.

mod encoding;
mod groups;
mod item;
mod packed;
mod records;
#[cfg(test)]
mod tests;
mod tree;

pub use encoding::{Encoding, MAX_LISTPACK_MEMBERS};
pub use groups::{Consumer, ConsumerId, Group, GroupMut, Pending};
pub use item::{Item, ItemRef, StreamId};
pub(crate) use tree::Leaves;

use bytes::Bytes;
use core::hash::{Hash, Hasher};
use core::ops::Range;
use flotilla_types::internal::StableHash;
use item::score_order;
use packed::Slot;
use serde::{Deserialize, Serialize};
use tree::Tree;

/// The bytes that an empty collection counts, and the overhead of each item in a tree. They decide
/// what is evicted, so they change only with the cluster's level.
const EMPTY_BYTES: u64 = 192;
const ITEM_BYTES: u64 = 56;

/// The most items of a collection that is freed at once, and not in steps.
const FREED_AT_ONCE: usize = 256;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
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

    /// Returns the bytes that `items` items count towards the capacity, if their names and values
    /// total `bytes`.
    #[must_use]
    pub fn size(self, items: usize, bytes: u64) -> u64 {
        let trees = if self == Kind::SortedSet { 2 } else { 1 };
        bytes + items as u64 * trees * ITEM_BYTES
    }
}

/// A hash, list, set, sorted set or stream. Cloning is cheap.
///
/// Lists and streams pack their items. A method that returns `&Item` keeps an unpacked copy of
/// them, so use those that return [`ItemRef`] for these two kinds.
#[derive(Clone, Debug)]
pub struct Collection {
    kind: Kind,
    encoding: Encoding,
    /// The items: a list's in list order, a stream's by id, and the others' by the hash of the
    /// name, unless the encoding gives them another order.
    items: Tree,
    /// The members of a sorted set again, by score; or the [records] of a stream, which hold its
    /// consumer groups and counters.
    second: Tree,
    last_id: StreamId,
    /// The bytes of all names and values, plus the whole size of the records.
    bytes: u64,
    /// Counts the changes that the running command has made. Between commands it is 0.
    pub(crate) changes: u64,
}

/// Stands for a key that is absent.
pub(crate) static EMPTY: Collection = Collection::new(Kind::Set);

impl Collection {
    #[must_use]
    pub const fn new(kind: Kind) -> Collection {
        Collection {
            kind,
            encoding: Encoding::General,
            items: Tree::new(),
            second: Tree::new(),
            last_id: StreamId::MIN,
            bytes: 0,
            changes: 0,
        }
    }

    #[must_use]
    pub fn kind(&self) -> Kind {
        self.kind
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.items.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Tells whether a key with this collection exists. Only a stream stays when it is empty.
    #[must_use]
    pub fn exists(&self) -> bool {
        !self.is_empty() || self.last_id != StreamId::MIN || self.second.len() > 0
    }

    /// Returns the bytes that the collection counts towards the capacity.
    #[must_use]
    pub fn size(&self) -> u64 {
        EMPTY_BYTES + self.kind.size(self.len(), self.bytes)
    }

    /// Returns the highest id that a stream has ever had.
    #[must_use]
    pub fn last_id(&self) -> StreamId {
        self.last_id
    }

    fn ranked(&self) -> &Tree {
        match self.kind {
            Kind::SortedSet => &self.second,
            _ => &self.items,
        }
    }

    /// Iterates over the items with these ranks. Ranks count from 0. Hashes and sets have an order,
    /// too, which is the same on all servers.
    #[must_use]
    pub fn items(
        &self,
        ranks: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = &Item> + ExactSizeIterator {
        self.ranked().items(ranks)
    }

    #[must_use]
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Item> + ExactSizeIterator {
        self.items(0..self.len())
    }

    #[must_use]
    pub fn get(&self, rank: usize) -> Option<&Item> {
        self.ranked().slot(rank).map(Slot::item)
    }

    /// Like [`Collection::items`], but without unpacking lists and streams.
    #[must_use]
    pub fn read(
        &self,
        ranks: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = ItemRef<'_>> + ExactSizeIterator {
        self.ranked().slots(ranks).map(Slot::read)
    }

    #[must_use]
    pub fn read_all(&self) -> impl DoubleEndedIterator<Item = ItemRef<'_>> + ExactSizeIterator {
        self.read(0..self.len())
    }

    #[must_use]
    pub fn read_at(&self, rank: usize) -> Option<ItemRef<'_>> {
        self.ranked().slot(rank).map(Slot::read)
    }

    /// Looks up an entry of a stream.
    #[must_use]
    pub fn read_entry(&self, id: StreamId) -> Option<ItemRef<'_>> {
        let (_, slot) = search_sorted(&self.items, id.milliseconds, &id.name());
        slot.map(Slot::read)
    }

    /// Returns the number by which an item of this name is sorted in `items`.
    fn order(&self, name: &[u8]) -> u64 {
        match self.kind {
            Kind::Stream => StreamId::named(name).milliseconds,
            // The hash is also a scan's cursor, so it has 52 bits, which JavaScript can hold.
            _ => StableHash::default().bytes(name).finish() >> 12,
        }
    }

    /// Looks up an item by name. It does not work for lists.
    #[must_use]
    pub fn find(&self, name: &[u8]) -> Option<&Item> {
        let (_, slot) = self.locate(self.order(name), name);
        slot.map(Slot::item)
    }

    /// Returns the rank of a member of a sorted set.
    #[must_use]
    pub fn rank(&self, name: &[u8]) -> Option<usize> {
        let order = score_order(self.find(name)?.score());
        let (rank, _) = search_sorted(&self.second, order, name);
        Some(rank)
    }

    /// Returns how many members have a lower score, or with `or_equal` no higher one.
    #[must_use]
    pub fn below_score(&self, score: f64, or_equal: bool) -> usize {
        // The closure says whether a member with exactly this score counts as below it.
        let (rank, _) = self.second.search(score_order(score), &|_| or_equal);
        rank
    }

    /// Returns how many entries have a lower id.
    #[must_use]
    pub fn below_id(&self, id: StreamId) -> usize {
        let (rank, _) = search_sorted(&self.items, id.milliseconds, &id.name());
        rank
    }

    /// Returns how many entries have no higher id.
    #[must_use]
    pub fn up_to_id(&self, id: StreamId) -> usize {
        id.next().map_or(self.len(), |next| self.below_id(next))
    }

    /// Returns the items from this [cursor](Item::cursor) on. An item keeps its cursor, and several
    /// may have the same one.
    pub fn scan(&self, cursor: u64) -> impl Iterator<Item = &Item> {
        let mut reordered = Vec::new();
        let mut first = self.len();
        if self.has_compact_order() {
            reordered = self.sorted_by_hash();
            reordered.retain(|item| item.cursor() >= cursor);
        } else {
            // The closure says which items with exactly this cursor to skip: none.
            (first, _) = self.items.search(cursor, &|_| false);
        }
        reordered
            .into_iter()
            .chain(self.items.items(first..self.len()))
    }

    /// Sets a field of a hash, or with an empty value adds to a set. Returns whether the name is
    /// new.
    pub fn put(&mut self, name: &[u8], value: &[u8]) -> bool {
        let item = Item::new(self.order(name), name, value);
        let (mut rank, existing) = self.locate(item.order, name);
        let is_new = existing.is_none();
        let scored = (self.kind == Kind::SortedSet).then(|| item.by_score());
        if !is_new && self.kind == Kind::Set {
            return false;
        }
        if self.encoding == Encoding::Intset {
            rank = self.rank_in_intset(name).unwrap_or(rank);
        }

        self.bytes += item.len();
        self.changes += 1;
        if is_new {
            self.insert_item(rank, item);
        } else {
            let former = self.items.replace(rank, item);
            self.forget(&former);
        }
        if let Some(item) = scored {
            let (rank, _) = search_sorted(&self.second, item.order, name);
            self.second.insert(rank, item);
        }

        self.widen_encoding(name, value);
        is_new
    }

    /// Sets a member's score, which must not be NaN. Returns whether the member is new.
    pub fn put_score(&mut self, member: &[u8], score: f64) -> bool {
        self.put(member, &score.to_le_bytes())
    }

    /// Appends to a stream. `id` must be above the [last one](Collection::last_id).
    pub fn put_entry(&mut self, id: StreamId, fields: &[Bytes]) {
        let value = postcard::to_stdvec(fields).expect("bytes can be encoded");
        self.last_id = id;
        self.put(&id.name(), &value);
    }

    /// Adds to a list.
    pub fn insert(&mut self, rank: usize, element: &[u8]) {
        // A list is not sorted, so all its items have the sort key 0.
        self.insert_item(rank, Item::new(0, element, &[]));
        self.bytes += element.len() as u64;
        self.changes += 1;
    }

    fn insert_item(&mut self, rank: usize, item: Item) {
        let packed = matches!(self.kind, Kind::List | Kind::Stream).then_some(self.kind);
        self.items.insert_and_pack(rank, item, packed);
    }

    /// Removes an item by name, and returns whether it was there. It does not work for lists.
    pub fn remove(&mut self, name: &[u8]) -> bool {
        let (rank, Some(_)) = self.locate(self.order(name), name) else {
            return false;
        };
        self.remove_from_items(rank);
        true
    }

    /// Removes the item with this rank, if there is one.
    pub fn remove_at(&mut self, rank: usize) {
        match self.kind {
            _ if rank >= self.len() => {}
            Kind::SortedSet => {
                let item = self.get(rank).cloned();
                item.map(|item| self.remove(item.name()));
            }
            _ => self.remove_from_items(rank),
        }
    }

    fn remove_from_items(&mut self, rank: usize) {
        let removed = self.items.remove(rank);
        self.forget(&removed);
        self.changes += 1;
    }

    /// Updates the size and the index by score after an item was removed from `items`.
    fn forget(&mut self, removed: &Item) {
        self.bytes -= removed.len();
        if self.kind == Kind::SortedSet {
            let (rank, _) =
                search_sorted(&self.second, score_order(removed.score()), removed.name());
            self.second.remove(rank);
        }
    }

    /// Lets WATCH notice a command that has changed nothing.
    pub fn touch(&mut self) {
        self.changes += 1;
    }

    /// Hands a large collection to `garbage`, which frees it in steps.
    pub(crate) fn discard(&self, garbage: &mut Leaves) {
        if self.rows() > FREED_AT_ONCE {
            garbage.add(&self.items);
            garbage.add(&self.second);
        }
    }

    /// Returns the leaves of both trees, for a snapshot.
    pub(crate) fn leaves(&self) -> [Leaves; 2] {
        [&self.items, &self.second].map(|tree| {
            let mut leaves = Leaves::default();
            leaves.add(tree);
            leaves
        })
    }

    /// Creates an empty collection to restore into. Returns `None` if `last_id` doesn't fit the
    /// kind.
    pub(crate) fn restored(kind: Kind, last_id: StreamId) -> Option<Collection> {
        if kind != Kind::Stream && last_id != StreamId::MIN {
            return None;
        }
        Some(Collection {
            last_id,
            ..Collection::new(kind)
        })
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
            Kind::Stream => name.len() == 16 && StreamId::named(name) <= self.last_id,
        };
        let before = self.len();
        let encoding = self.encoding;
        match self.kind {
            _ if !is_valid => {}
            Kind::List => self.insert(before, name),
            _ => drop(self.put(name, value)),
        }
        self.changes = 0;
        self.len() > before && self.encoding == encoding
    }
}

/// Returns the rank that an item has or would have in a sorted tree, and the item if it is there.
fn search_sorted<'a>(tree: &'a Tree, order: u64, name: &[u8]) -> (usize, Option<Slot<'a>>) {
    let (rank, item) = tree.search(order, &|item| item.name() < name);
    let is_match = |slot: &Slot<'_>| slot.read().order == order && slot.read().name == name;
    (rank, item.filter(is_match))
}

impl PartialEq for Collection {
    fn eq(&self, other: &Collection) -> bool {
        (self.kind, self.last_id) == (other.kind, other.last_id)
            && self.encoding == other.encoding
            && self.read_all().eq(other.read_all())
            && self.records(0).eq(other.records(0))
    }
}

impl Eq for Collection {}

/// Hashes the same bytes in every release.
impl Hash for Collection {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write(self.kind.name().as_bytes());
        state.write(&self.last_id.name());
        if self.encoding.is_compact() {
            state.write_u8(self.encoding as u8);
        }
        for item in self.read_all() {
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
