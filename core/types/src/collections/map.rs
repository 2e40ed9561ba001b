//! An ordered map as a B+ tree of shared nodes.

use super::remove_and_shrink;
use core::borrow::Borrow;
use core::cmp::Ordering;
use core::fmt;
use core::hash::{Hash, Hasher};
use core::mem;
use core::ops::{Bound, Index, RangeBounds};
use ecow::EcoVec;

/// An ordered map with cheap clones, which share their nodes. The only owner of a node changes it
/// in place; a write to a shared node copies that node and the path to it.
#[derive(Clone)]
pub struct Map<K, V> {
    root: Node<K, V>,
    len: usize,
}

/// Every item is in a leaf, and all leaves have the same depth.
#[derive(Clone)]
enum Node<K, V> {
    Leaf(Items<K, V>),
    /// The children, each with a key that is at most its first one, and greater than all keys of
    /// earlier children.
    Inner(Items<K, Node<K, V>>),
}

type Items<K, T> = EcoVec<(K, T)>;

/// The new right sibling of a node that was split, with its first key.
type Sibling<K, V> = Option<(K, Node<K, V>)>;

/// Returns the capacity of a node, chosen so that a full one with its 16-byte header fits into
/// 1 kB. Allocators have a size class for that, and a write copies a shared node whole. The result
/// is clamped to `6..=31` items.
const fn max<K, T>() -> usize {
    match (1_024 - 16) / size_of::<(K, T)>() {
        0..6 => 6,
        fit @ 6..31 => fit,
        _ => 31,
    }
}

/// Returns the index of a key, or as an error the index at which to insert it.
fn search<K: Borrow<Q>, T, Q: Ord + ?Sized>(items: &[(K, T)], key: &Q) -> Result<usize, usize> {
    items.binary_search_by(|(stored, _)| stored.borrow().cmp(key))
}

/// Returns the index of the only child that can have the key.
fn child<K: Borrow<Q>, T, Q: Ord + ?Sized>(children: &[(K, T)], key: &Q) -> usize {
    search(children, key).unwrap_or_else(|after| after.saturating_sub(1))
}

fn copy_with_capacity<K: Clone, T: Clone>(items: &[(K, T)], capacity: usize) -> Items<K, T> {
    let mut copy = EcoVec::with_capacity(capacity);
    copy.extend_from_slice(items);
    copy
}

/// Inserts an item, and returns the second part of the items if they had to be split.
fn insert_at<K: Clone, T: Clone>(
    items: &mut Items<K, T>,
    at: usize,
    item: (K, T),
) -> Option<Items<K, T>> {
    let max = max::<K, T>();
    if items.len() < max {
        items.insert(at, item);
        return None;
    }

    // Keys are often added in ascending order. Splitting at the end then leaves full nodes.
    let split_at = if at == max { max } else { max / 2 };
    let mut right = copy_with_capacity(&items[split_at..], max);
    if split_at < max {
        *items = copy_with_capacity(&items[..split_at], max);
    }

    if at < split_at {
        items.insert(at, item);
    } else {
        right.insert(at - split_at, item);
    }
    Some(right)
}

impl<K, V> Node<K, V> {
    fn len(&self) -> usize {
        match self {
            Node::Leaf(items) => items.len(),
            Node::Inner(children) => children.len(),
        }
    }

    fn max(&self) -> usize {
        match self {
            Node::Leaf(_) => max::<K, V>(),
            Node::Inner(_) => max::<K, Node<K, V>>(),
        }
    }

    /// Tells whether both nodes share one allocation.
    fn is_same(&self, other: &Node<K, V>) -> bool {
        match (self, other) {
            (Node::Leaf(one), Node::Leaf(other)) => {
                core::ptr::eq(&raw const **one, &raw const **other)
            }
            (Node::Inner(one), Node::Inner(other)) => {
                core::ptr::eq(&raw const **one, &raw const **other)
            }
            _ => false,
        }
    }

    /// Returns the items of the first leaf that has any from this bound on.
    fn first_from<Q: Ord + ?Sized>(&self, from: Bound<&Q>) -> Option<&[(K, V)]>
    where
        K: Borrow<Q>,
    {
        match self {
            Node::Leaf(items) => {
                let start = match from {
                    Bound::Unbounded => 0,
                    Bound::Included(key) => search(items, key).unwrap_or_else(|after| after),
                    Bound::Excluded(key) => {
                        search(items, key).map_or_else(|after| after, |at| at + 1)
                    }
                };
                Some(&items[start..]).filter(|items| !items.is_empty())
            }
            Node::Inner(children) => {
                let start = match from {
                    Bound::Unbounded => 0,
                    Bound::Included(key) | Bound::Excluded(key) => child(children, key),
                };
                let mut children = children[start..].iter();
                children.find_map(|(_, child)| child.first_from(from))
            }
        }
    }
}

impl<K: Ord + Clone, V: Clone> Node<K, V> {
    /// Inserts an item. Returns the former value, and the new sibling if this node was split.
    fn insert(&mut self, key: K, value: V) -> (Option<V>, Sibling<K, V>) {
        match self {
            Node::Leaf(items) => {
                let at = match search(items, &key) {
                    Ok(at) => {
                        return (Some(mem::replace(&mut items.make_mut()[at].1, value)), None);
                    }
                    Err(at) => at,
                };
                let sibling = insert_at(items, at, (key, value));
                let sibling = sibling.map(|sibling| (sibling[0].0.clone(), Node::Leaf(sibling)));
                (None, sibling)
            }
            Node::Inner(children) => {
                let at = child(children, &key);
                let (first, child) = &mut children.make_mut()[at];
                if key < *first {
                    *first = key.clone();
                }
                let (former, new) = child.insert(key, value);
                let sibling = new.and_then(|new| insert_at(children, at + 1, new));
                let sibling = sibling.map(|sibling| (sibling[0].0.clone(), Node::Inner(sibling)));
                (former, sibling)
            }
        }
    }

    fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<(K, V)>
    where
        K: Borrow<Q>,
    {
        match self {
            Node::Leaf(items) => {
                let at = search(items, key).ok()?;
                // Tiny leaves don't shrink, or adding and removing one item would allocate each
                // time.
                Some(match items.capacity() {
                    ..=8 => items.remove(at),
                    _ => remove_and_shrink(items, at),
                })
            }
            Node::Inner(children) => {
                let at = child(children, key);
                let removed = children.make_mut()[at].1.remove(key)?;
                let (_, shrunk) = &children[at];
                // Two siblings are merged if together they have fewer items than this.
                let merge_threshold = shrunk.max() / 2;
                if shrunk.len() == 0 {
                    children.remove(at);
                } else if shrunk.len() < merge_threshold / 2 {
                    let left = at.min(children.len().saturating_sub(2));
                    if let [(_, one), (_, next), ..] = &mut children.make_mut()[left..]
                        && one.len() + next.len() < merge_threshold
                    {
                        one.append(next);
                        children.remove(left + 1);
                    }
                }
                Some(removed)
            }
        }
    }

    /// Adds copies of the items of a node of the same depth.
    fn append(&mut self, next: &Node<K, V>) {
        match (self, next) {
            (Node::Leaf(items), Node::Leaf(next)) => items.extend_from_slice(next),
            (Node::Inner(items), Node::Inner(next)) => items.extend_from_slice(next),
            _ => unreachable!("all leaves have the same depth"),
        }
    }
}

impl<K, V> Default for Map<K, V> {
    fn default() -> Map<K, V> {
        Map {
            root: Node::Leaf(EcoVec::new()),
            len: 0,
        }
    }
}

impl<K, V> Map<K, V> {
    #[must_use]
    pub fn new() -> Map<K, V> {
        Map::default()
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.len
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }
}

impl<K: Ord, V> Map<K, V> {
    #[must_use]
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.get_key_value(key).map(|(_, value)| value)
    }

    #[must_use]
    pub fn get_key_value<Q: Ord + ?Sized>(&self, key: &Q) -> Option<(&K, &V)>
    where
        K: Borrow<Q>,
    {
        let mut node = &self.root;
        loop {
            match node {
                Node::Leaf(items) => {
                    let (key, value) = &items[search(items, key).ok()?];
                    return Some((key, value));
                }
                Node::Inner(children) => node = &children[child(children, key)].1,
            }
        }
    }

    #[must_use]
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.get(key).is_some()
    }

    #[must_use]
    pub fn first(&self) -> Option<(&K, &V)> {
        let mut node = &self.root;
        loop {
            match node {
                Node::Leaf(items) => return items.first().map(|(key, value)| (key, value)),
                Node::Inner(children) => node = &children[0].1,
            }
        }
    }

    /// Returns the items with keys in this range, in order.
    pub fn range(&self, range: impl RangeBounds<K>) -> impl Iterator<Item = (&K, &V)> {
        let rest = self.iter_from(range.start_bound());
        rest.take_while(move |(key, _)| range.contains(key))
    }

    fn iter_from(&self, from: Bound<&K>) -> Iter<'_, K, V> {
        Iter {
            root: &self.root,
            leaf: self.root.first_from(from).unwrap_or_default(),
        }
    }

    #[must_use]
    pub fn iter(&self) -> Iter<'_, K, V> {
        self.iter_from(Bound::Unbounded)
    }

    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }
}

impl<K: Ord + Clone, V: Clone> Map<K, V> {
    /// Returns the former value.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let (former, sibling) = self.root.insert(key, value);
        self.add_level(sibling);
        self.len += usize::from(former.is_none());
        former
    }

    /// Adds a new root above the two halves, if the root was split.
    fn add_level(&mut self, sibling: Sibling<K, V>) {
        if let Some(sibling) = sibling {
            let first = self.first().expect("a node that was split has items").0;
            let mut children = EcoVec::new();
            children.push((first.clone(), self.root.clone()));
            children.push(sibling);
            self.root = Node::Inner(children);
        }
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.remove_entry(key).map(|(_, value)| value)
    }

    pub fn remove_entry<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<(K, V)>
    where
        K: Borrow<Q>,
    {
        let removed = self.root.remove(key)?;
        self.len -= 1;
        while let Node::Inner(children) = &self.root
            && children.len() < 2
        {
            let only = children.first().map(|(_, child)| child.clone());
            self.root = only.unwrap_or_else(|| Node::Leaf(EcoVec::new()));
        }
        Some(removed)
    }

    pub fn pop_first(&mut self) -> Option<(K, V)> {
        let first = self.first()?.0.clone();
        self.remove_entry(&first)
    }

    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let mut node = &mut self.root;
        loop {
            match node {
                Node::Leaf(items) => {
                    let at = search(items, key).ok()?;
                    return Some(&mut items.make_mut()[at].1);
                }
                Node::Inner(children) => {
                    let at = child(children, key);
                    node = &mut children.make_mut()[at].1;
                }
            }
        }
    }

    /// Returns the items of both maps. Where both have a key, the value of `other` wins.
    #[must_use]
    pub fn union(&self, other: &Map<K, V>) -> Map<K, V> {
        let mut merged = self.clone();
        merged.extend(
            other
                .iter()
                .map(|(key, value)| (key.clone(), value.clone())),
        );
        merged
    }

    /// Returns the value of the key, which is inserted if it is absent.
    pub fn get_or_insert_with(&mut self, key: K, value: impl FnOnce() -> V) -> &mut V {
        if !self.contains_key(&key) {
            self.insert(key.clone(), value());
        }
        self.get_mut(&key).expect("the key was inserted if absent")
    }
}

/// The items of a map in order.
pub struct Iter<'a, K, V> {
    root: &'a Node<K, V>,
    /// The rest of a leaf; empty only at the end.
    leaf: &'a [(K, V)],
}

impl<'a, K: Ord, V> Iterator for Iter<'a, K, V> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<(&'a K, &'a V)> {
        let ((key, value), rest) = self.leaf.split_first()?;
        self.leaf = match rest {
            [] => self
                .root
                .first_from(Bound::Excluded(key))
                .unwrap_or_default(),
            rest => rest,
        };
        Some((key, value))
    }
}

impl<'a, K: Ord, V> IntoIterator for &'a Map<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Iter<'a, K, V> {
        self.iter()
    }
}

impl<K: Ord + Clone, V: Clone> IntoIterator for Map<K, V> {
    type Item = (K, V);
    type IntoIter = std::vec::IntoIter<(K, V)>;

    fn into_iter(self) -> Self::IntoIter {
        let items = self.iter().map(|(key, value)| (key.clone(), value.clone()));
        Vec::from_iter(items).into_iter()
    }
}

impl<K: Ord + Clone, V: Clone> Extend<(K, V)> for Map<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, items: I) {
        for (key, value) in items {
            self.insert(key, value);
        }
    }
}

impl<K: Ord + Clone, V: Clone> FromIterator<(K, V)> for Map<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(items: I) -> Map<K, V> {
        let mut map = Map::new();
        map.extend(items);
        map
    }
}

impl<K: Ord + Borrow<Q>, V, Q: Ord + ?Sized> Index<&Q> for Map<K, V> {
    type Output = V;

    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("the map has the key")
    }
}

impl<K: Ord, V: PartialEq> PartialEq for Map<K, V> {
    fn eq(&self, other: &Map<K, V>) -> bool {
        self.len == other.len && (self.root.is_same(&other.root) || self.iter().eq(other.iter()))
    }
}

impl<K: Ord, V: Eq> Eq for Map<K, V> {}

impl<K: Ord, V: Ord> PartialOrd for Map<K, V> {
    fn partial_cmp(&self, other: &Map<K, V>) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<K: Ord, V: Ord> Ord for Map<K, V> {
    fn cmp(&self, other: &Map<K, V>) -> Ordering {
        self.iter().cmp(other.iter())
    }
}

impl<K: Ord + Hash, V: Hash> Hash for Map<K, V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.iter().for_each(|item| item.hash(state));
    }
}

impl<K: Ord + fmt::Debug, V: fmt::Debug> fmt::Debug for Map<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::{Map, max};
    use crate::Rng;
    use core::ops::Bound;
    use std::collections::BTreeMap;

    /// Random changes give the same as those of the standard map, and leave clones as they were.
    #[test]
    fn it_equals_the_standard_map() {
        let mut rng = Rng::new(1);
        for (keys, inserts) in [(50, 50), (400, 55), (5_000, 70), (5_000, 30)] {
            let mut map = Map::new();
            let mut model = BTreeMap::new();
            let mut before = Vec::new();
            for round in 0..6_000_u64 {
                let key = rng.below(keys);
                if rng.below(100) < inserts {
                    assert_eq!(map.insert(key, round), model.insert(key, round));
                } else {
                    assert_eq!(map.remove(&key), model.remove(&key));
                }
                if let Some(value) = map.get_mut(&(key / 2)) {
                    *value += 1;
                    *model.get_mut(&(key / 2)).expect("both have it") += 1;
                }
                if round % 500 == 0 {
                    before.push((map.clone(), model.clone()));
                }
                assert_eq!((map.len(), map.get(&key)), (model.len(), model.get(&key)));
            }
            before.push((map, model));
            for (map, model) in &before {
                check(map, model, &mut rng);
            }
        }
    }

    fn check(map: &Map<u64, u64>, model: &BTreeMap<u64, u64>, rng: &mut Rng) {
        assert!(map.iter().eq(model.iter()));
        assert_eq!(map.first(), model.first_key_value());
        assert_eq!(
            *map,
            model.iter().map(|(key, value)| (*key, *value)).collect()
        );
        for _ in 0..200 {
            let start = rng.below(5_100);
            let end = start + rng.below(200);
            for range in [
                (Bound::Included(start), Bound::Excluded(end)),
                (Bound::Excluded(start), Bound::Included(end + 1)),
                (Bound::Unbounded, Bound::Included(start)),
                (Bound::Excluded(start), Bound::Unbounded),
            ] {
                assert!(map.range(range).eq(model.range(range)));
            }
        }
    }

    #[test]
    fn keys_in_order_fill_the_nodes_and_leave_no_empty_ones() {
        let mut map: Map<u32, u32> = (0..10_000).map(|key| (key, key)).collect();
        let super::Node::Inner(children) = &map.root else {
            panic!("10,000 items do not fit into a leaf");
        };
        assert_eq!(
            children.len(),
            10_000_usize.div_ceil(max::<usize, usize>().pow(2))
        );
        for key in 0..10_000 {
            assert_eq!(map.pop_first(), Some((key, key)));
        }
        assert_eq!((map.root.len(), map.pop_first()), (0, None));
    }
}
