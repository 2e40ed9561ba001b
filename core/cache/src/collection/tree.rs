//! A counted B+tree, which finds an item by its rank (its position) or by its sort key. Clones
//! share their nodes, and a change copies one path.

use super::packed::{Leaf, Limits, Packed, Slot, slots};
use super::{Item, ItemRef, Kind};
use core::ops::Range;
use ecow::EcoVec;
use flotilla_types::{List, remove_and_shrink};
use std::sync::Arc;

/// A node is split when it has this many items or children. With its header, a leaf then takes
/// 1 KiB.
const NODE_CAPACITY: usize = 31;

/// Invariants: all leaves are equally deep, and only the root may be empty.
#[derive(Clone, Debug)]
pub(super) struct Tree {
    node: Node,
    len: usize,
    /// The [`Item::order`] of the last item, so that a search can usually skip this subtree without
    /// descending into it.
    last: u64,
}

#[derive(Clone, Debug)]
enum Node {
    Leaf(EcoVec<Item>),
    Packed(Arc<Packed>),
    Branch(EcoVec<Tree>),
}

enum NodeMut<'a> {
    Leaf(&'a mut EcoVec<Item>),
    Branch(&'a mut EcoVec<Tree>),
}

impl Tree {
    pub(super) const fn new() -> Tree {
        Tree {
            node: Node::Leaf(EcoVec::new()),
            len: 0,
            last: 0,
        }
    }

    fn of(node: Node) -> Tree {
        let len = match &node {
            Node::Branch(children) => children.iter().map(|child| child.len).sum(),
            leaf => leaf.width(),
        };
        let last = node.last();
        Tree { node, len, last }
    }

    /// Builds a tree of full nodes from the leaves up. If `kind` is given, it packs the leaves.
    pub(super) fn of_items(items: Vec<Item>, kind: Option<Kind>) -> Tree {
        let mut level = full_nodes(items, |items| {
            let mut leaf = Node::Leaf(items);
            if let Some(kind) = kind {
                leaf.pack(kind);
            }
            leaf
        });
        while level.len() > 1 {
            level = full_nodes(level, Node::Branch);
        }
        level.pop().unwrap_or(Tree::new())
    }

    #[inline]
    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// Finds the leaf that has this rank, and the rank of its first item.
    pub(super) fn leaf(&self, rank: usize) -> (Leaf<'_>, usize) {
        let mut tree = self;
        let mut within = rank;
        loop {
            match &tree.node {
                Node::Leaf(items) => return (Leaf::Items(items), rank - within),
                Node::Packed(packed) => return (Leaf::Packed(packed), rank - within),
                Node::Branch(children) => tree = &children[child_at(children, &mut within)],
            }
        }
    }

    pub(super) fn slot(&self, rank: usize) -> Option<Slot<'_>> {
        let (leaf, first) = self.leaf(rank);
        leaf.slot(rank - first)
    }

    pub(super) fn slots(
        &self,
        ranks: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = Slot<'_>> + ExactSizeIterator {
        slots(ranks.start..ranks.end.min(self.len), |rank| self.leaf(rank))
    }

    pub(super) fn items(
        &self,
        ranks: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = &Item> + ExactSizeIterator {
        self.slots(ranks).map(Slot::item)
    }

    /// Finds the first item of a sorted tree that is not below `order`, and its rank. `is_below`
    /// decides for items whose order is equal.
    #[inline]
    pub(super) fn search(
        &self,
        order: u64,
        is_below: &dyn Fn(ItemRef<'_>) -> bool,
    ) -> (usize, Option<Slot<'_>>) {
        let mut tree = self;
        let mut rank = 0;
        loop {
            match &tree.node {
                Node::Leaf(items) => {
                    let at = items.partition_point(|item| {
                        item.order < order || (item.order == order && is_below(item.read()))
                    });
                    return (rank + at, Leaf::Items(items).slot(at));
                }
                Node::Packed(packed) => {
                    let at = packed.count_below(order, is_below);
                    return (rank + at, Leaf::Packed(packed).slot(at));
                }
                Node::Branch(children) => {
                    let at = children[..children.len() - 1].partition_point(|child| {
                        child.last < order
                            || (child.last == order
                                && child
                                    .slot(child.len - 1)
                                    .map(Slot::read)
                                    .is_some_and(is_below))
                    });
                    rank += children[..at].iter().map(|child| child.len).sum::<usize>();
                    tree = &children[at];
                }
            }
        }
    }

    /// Finds the rank of an item in an unsorted tree, by a linear search.
    pub(super) fn position(&self, order: u64, name: &[u8]) -> Option<usize> {
        match &self.node {
            Node::Leaf(items) => items
                .iter()
                .position(|item| item.order == order && item.name() == name),
            Node::Packed(packed) => (0..packed.len()).find(|at| packed.read(*at).name == name),
            Node::Branch(children) => {
                let mut first = 0;
                for child in children {
                    if let Some(rank) = child.position(order, name) {
                        return Some(first + rank);
                    }
                    first += child.len;
                }
                None
            }
        }
    }

    pub(super) fn insert(&mut self, rank: usize, item: Item) {
        self.insert_and_pack(rank, item, None);
    }

    /// Inserts an item. If `kind` is given, for a list or a stream, it also packs the full leaf
    /// that a split leaves behind.
    pub(super) fn insert_and_pack(&mut self, rank: usize, item: Item, kind: Option<Kind>) {
        // A list or a stream keeps growing at the same end. So an insert at an end splits off only
        // the new item, which leaves the other node full instead of half empty.
        let cut = match rank {
            0 => 1,
            _ if rank == self.len => NODE_CAPACITY - 1,
            _ => NODE_CAPACITY / 2,
        };
        if let Some(right) = self.insert_below(rank, item, cut, kind) {
            let left = core::mem::replace(self, Tree::new());
            *self = Tree::of(Node::Branch([left, right].into()));
        }
    }

    /// Inserts into this subtree, and splits full nodes at `cut`. Returns the new right neighbor,
    /// if this node was split.
    fn insert_below(
        &mut self,
        mut rank: usize,
        item: Item,
        cut: usize,
        kind: Option<Kind>,
    ) -> Option<Tree> {
        let mut right = match self.node.unpacked() {
            NodeMut::Leaf(items) => {
                reserve(items, 1).insert(rank, item);
                split(items, cut).map(Node::Leaf)
            }
            NodeMut::Branch(children) => {
                let at = child_at(children, &mut rank);
                if let Some(right) = children.make_mut()[at].insert_below(rank, item, cut, kind) {
                    reserve(children, 1).insert(at + 1, right);
                }
                split(children, cut).map(Node::Branch)
            }
        };

        if let (Some(right), Some(kind)) = (&mut right, kind) {
            self.node.pack(kind);
            right.pack(kind);
        }

        let right = right.map(Tree::of);
        self.len = self.len + 1 - right.as_ref().map_or(0, Tree::len);
        self.last = self.node.last();
        right
    }

    /// Replaces the item at `rank` with one of the same order, and returns the old one.
    pub(super) fn replace(&mut self, mut rank: usize, item: Item) -> Item {
        match self.node.unpacked() {
            NodeMut::Leaf(items) => core::mem::replace(&mut items.make_mut()[rank], item),
            NodeMut::Branch(children) => {
                let at = child_at(children, &mut rank);
                children.make_mut()[at].replace(rank, item)
            }
        }
    }

    pub(super) fn remove(&mut self, rank: usize) -> Item {
        let item = self.remove_below(rank);
        while let Node::Branch(children) = &self.node
            && children.len() <= 1
        {
            *self = children.first().cloned().unwrap_or(Tree::new());
        }
        item
    }

    fn remove_below(&mut self, mut rank: usize) -> Item {
        let item = match self.node.unpacked() {
            NodeMut::Leaf(items) => remove_and_shrink(items, rank),
            NodeMut::Branch(children) => {
                let at = child_at(children, &mut rank);
                let item = children.make_mut()[at].remove_below(rank);
                if children[at].len == 0 {
                    remove_and_shrink(children, at);
                } else if children[at].node.width() < NODE_CAPACITY / 2 {
                    merge(children, at + 1);
                    merge(children, at);
                }
                item
            }
        };
        self.len -= 1;
        self.last = self.node.last();
        item
    }
}

impl Node {
    fn pack(&mut self, kind: Kind) {
        if let Node::Leaf(items) = self
            && items.len() == NODE_CAPACITY - 1
            && let Some(packed) = Packed::of(items.iter().map(Item::read), kind, Limits::NARROW)
        {
            *self = Node::Packed(packed.into());
        }
    }

    fn unpacked(&mut self) -> NodeMut<'_> {
        match self {
            Node::Leaf(items) => NodeMut::Leaf(items),
            Node::Branch(children) => NodeMut::Branch(children),
            Node::Packed(packed) => {
                *self = Node::Leaf(packed.unpack());
                self.unpacked()
            }
        }
    }

    fn last(&self) -> u64 {
        match self {
            Node::Leaf(items) => items.last().map_or(0, |item| item.order),
            Node::Packed(packed) => packed.read(packed.len() - 1).order,
            Node::Branch(children) => children.last().map_or(0, |child| child.last),
        }
    }

    fn width(&self) -> usize {
        match self {
            Node::Leaf(items) => items.len(),
            Node::Packed(packed) => packed.len(),
            Node::Branch(children) => children.len(),
        }
    }
}

/// Divides items or subtrees among as few nodes as hold them.
fn full_nodes<T: Clone>(all: Vec<T>, node: impl Fn(EcoVec<T>) -> Node) -> Vec<Tree> {
    let count = all.len().div_ceil(NODE_CAPACITY - 1);
    let mut all = all.into_iter();
    let next = |_| {
        let mut part = EcoVec::with_capacity(NODE_CAPACITY.min(all.len()));
        part.extend(all.by_ref().take(NODE_CAPACITY - 1));
        Tree::of(node(part))
    };
    (0..count).map(next).collect()
}

/// Returns the index of the child that has the rank, or else of the last one. Makes `rank` relative
/// to that child.
fn child_at(children: &[Tree], rank: &mut usize) -> usize {
    let mut at = 0;
    while at + 1 < children.len() && *rank >= children[at].len {
        *rank -= children[at].len;
        at += 1;
    }
    at
}

/// Makes room for `more` items. Unlike a vector's own growth, this never exceeds a full node.
fn reserve<T: Clone>(node: &mut EcoVec<T>, more: usize) -> &mut EcoVec<T> {
    let needed = node.len() + more;
    if needed > node.capacity() {
        let mut larger = EcoVec::with_capacity(NODE_CAPACITY.min(2 * needed - 1));
        larger.extend(core::mem::take(node));
        *node = larger;
    }
    node
}

fn split<T: Clone>(left: &mut EcoVec<T>, cut: usize) -> Option<EcoVec<T>> {
    if left.len() != NODE_CAPACITY {
        return None;
    }

    let mut right = EcoVec::with_capacity(NODE_CAPACITY);
    right.extend_from_slice(&left[cut..]);
    left.truncate(cut);
    Some(right)
}

/// Joins a child to its left neighbor, if that leaves room for some more.
fn merge(children: &mut EcoVec<Tree>, right: usize) {
    if !(1..children.len()).contains(&right)
        || children[right - 1].node.width() + children[right].node.width() > NODE_CAPACITY / 4 * 3
    {
        return;
    }
    let merged = remove_and_shrink(children, right);
    let left = &mut children.make_mut()[right - 1];
    match (&mut left.node, &merged.node) {
        (Node::Leaf(items), Node::Leaf(more)) => reserve(items, more.len()).extend_from_slice(more),
        (Node::Branch(all), Node::Branch(more)) => reserve(all, more.len()).extend_from_slice(more),
        _ => unreachable!("all leaves are equally deep, and a packed one is too full to be joined"),
    }
    left.len += merged.len;
    left.last = merged.last;
}

/// Takes trees apart leaf by leaf, so that no step frees a large one at once. Each savepoint clones
/// the waiting trees, so a change after a clone must not copy them all.
#[derive(Clone, Debug, Default)]
pub(crate) struct Leaves(List<Tree>);

impl Leaves {
    pub(super) fn add(&mut self, tree: &Tree) {
        self.0.push_back(tree.clone());
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Takes the next leaf of the tree that was added last.
    pub(crate) fn next_leaf(&mut self) -> Option<EcoVec<Item>> {
        loop {
            match self.0.pop_back()?.node {
                Node::Leaf(items) => return Some(items),
                Node::Packed(packed) => return Some(packed.unpack()),
                Node::Branch(children) => self.0.extend(children.iter().rev().cloned()),
            }
        }
    }

    /// Frees about `items` items. Nodes that another tree shares are skipped.
    pub(crate) fn free(&mut self, items: u64) {
        for _ in 0..items.div_ceil(NODE_CAPACITY as u64) {
            let Some(tree) = self.0.pop_back() else {
                return;
            };
            if let Node::Branch(mut children) = tree.node
                && children.is_unique()
            {
                self.0.extend(children);
            }
        }
    }
}

#[cfg(test)]
impl Tree {
    pub(super) fn packed_items(&self) -> usize {
        self.slots(0..self.len)
            .filter(|slot| matches!(slot, Slot::Packed(..)))
            .count()
    }

    /// Checks the invariants. Returns the depth and the number of leaves.
    pub(super) fn shape(&self) -> (usize, usize) {
        let fresh = Tree::of(self.node.clone());
        assert_eq!((self.len, self.last), (fresh.len, fresh.last));
        assert!(self.node.width() < NODE_CAPACITY);
        assert!(!matches!(&self.node, Node::Leaf(items) if items.capacity() > NODE_CAPACITY));
        let Node::Branch(children) = &self.node else {
            return (1, 1);
        };
        assert!(children.iter().all(|child| child.len > 0));
        let shapes = Vec::from_iter(children.iter().map(Tree::shape));
        assert!(shapes.iter().all(|shape| shape.0 == shapes[0].0));
        (shapes[0].0 + 1, shapes.iter().map(|shape| shape.1).sum())
    }
}
