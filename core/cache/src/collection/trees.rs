//! The general form of a collection, which holds any number of items of any length.

use super::item::score_order;
use super::packed::Slot;
use super::tree::Tree;
use super::{Item, ItemRef, Kind, StreamId};

#[derive(Clone, Debug)]
pub(super) struct Trees {
    /// The items: a list's in list order, a stream's by id, and the others' by the hash of the
    /// name, unless the encoding gives them another order.
    pub(super) items: Tree,
    /// The members of a sorted set again, by score; or the [records](super::records) of a stream,
    /// which hold its consumer groups and counters.
    pub(super) second: Tree,
    pub(super) last_id: StreamId,
    /// The bytes of all names and values, plus the whole size of the records.
    pub(super) bytes: u64,
}

pub(super) static NO_TREES: Trees = Trees {
    items: Tree::new(),
    second: Tree::new(),
    last_id: StreamId::MIN,
    bytes: 0,
};

impl Trees {
    /// Builds the trees from items in the order of [`Trees::items`].
    pub(super) fn of<'a>(kind: Kind, items: impl Iterator<Item = ItemRef<'a>>) -> Trees {
        let items = Vec::from_iter(items.map(|mut item| {
            if !kind.is_sequence() {
                item.order = kind.order(item.name);
            }
            item.to_item()
        }));

        let mut by_score = Vec::new();
        if kind == Kind::SortedSet {
            by_score.extend(items.iter().map(Item::by_score));
            by_score.sort_unstable_by(|one, other| {
                (one.order.cmp(&other.order)).then_with(|| one.name().cmp(other.name()))
            });
        }

        Trees {
            bytes: items.iter().map(Item::len).sum(),
            items: Tree::of_items(items, kind.is_sequence().then_some(kind)),
            second: Tree::of_items(by_score, None),
            last_id: StreamId::MIN,
        }
    }

    /// Returns the tree that has the items in the order of their ranks.
    pub(super) fn ranked(&self, kind: Kind) -> &Tree {
        match kind {
            Kind::SortedSet => &self.second,
            _ => &self.items,
        }
    }

    /// Inserts an item at this position of `items`.
    pub(super) fn insert(&mut self, kind: Kind, at: usize, item: Item) {
        self.bytes += item.len();
        if kind == Kind::SortedSet {
            self.insert_by_score(item.by_score());
        }
        let packed = kind.is_sequence().then_some(kind);
        self.items.insert_and_pack(at, item, packed);
    }

    /// Replaces the item at this position of `items` with one of the same name.
    pub(super) fn replace(&mut self, kind: Kind, at: usize, item: Item) {
        self.bytes += item.len();
        let scored = (kind == Kind::SortedSet).then(|| item.by_score());
        let former = self.items.replace(at, item);
        self.forget(kind, &former);
        if let Some(item) = scored {
            self.insert_by_score(item);
        }
    }

    /// Removes the item at this position of `items`.
    pub(super) fn remove(&mut self, kind: Kind, at: usize) {
        let removed = self.items.remove(at);
        self.forget(kind, &removed);
    }

    fn insert_by_score(&mut self, item: Item) {
        let (rank, _) = search_sorted(&self.second, item.order, item.name());
        self.second.insert(rank, item);
    }

    /// Updates the size and the index by score after an item was removed from `items`.
    fn forget(&mut self, kind: Kind, removed: &Item) {
        self.bytes -= removed.len();
        if kind == Kind::SortedSet {
            let (rank, _) =
                search_sorted(&self.second, score_order(removed.score()), removed.name());
            self.second.remove(rank);
        }
    }
}

/// Returns the rank that an item has or would have in a sorted tree, and the item if it is there.
pub(super) fn search_sorted<'a>(
    tree: &'a Tree,
    order: u64,
    name: &[u8],
) -> (usize, Option<Slot<'a>>) {
    let (rank, item) = tree.search(order, &|item| item.name() < name);
    let is_match = |slot: &Slot<'_>| {
        let item = slot.read();
        item.order == order && item.name == name
    };
    (rank, item.filter(is_match))
}
