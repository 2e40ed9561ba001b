//! An ordered map for keys that are counted up: log indexes, ids, places in a queue.

use super::prefetch;
use super::radix::{Found, Node, Values, WIDTH};
use core::fmt;
use core::hash::{Hash, Hasher};
use core::marker::PhantomData;
use core::ops::{Index, RangeInclusive};
use core::slice;
use std::sync::Arc;

/// What a [`NumberMap`] or a [`List`](super::List) can hold.
pub trait Item: Clone + Send + Sync + 'static {}

impl<T: Clone + Send + Sync + 'static> Item for T {}

/// An ordered map with cheap clones, like [`Map`](super::Map). It needs no search: the digits of a
/// number say where its value is. Only neighbors share a leaf, so random numbers take less memory
/// in a `Map`.
#[derive(Clone)]
pub struct NumberMap<V> {
    root: Option<Node>,
    len: usize,
    values: PhantomData<V>,
}

/// The minimum capacity of a leaf in a small map.
const MIN_LEAF_CAPACITY: usize = 4;

const ONE_TYPE: &str = "all leaves have the type of their map";

fn read<V: Item>(values: &Values) -> &Vec<V> {
    values.downcast_ref().expect(ONE_TYPE)
}

/// Returns a leaf's values for writing, and first copies them if they are shared.
fn write<V: Item>(values: &mut Values) -> &mut Vec<V> {
    if Arc::strong_count(values) > 1 {
        *values = Arc::new(read::<V>(values).clone());
    }
    let unshared = Arc::get_mut(values).and_then(|values| values.downcast_mut());
    unshared.expect(ONE_TYPE)
}

fn item<V: Item>(found: Found<'_>) -> (u64, &V) {
    (found.number, &read(found.values)[found.at])
}

impl<V> Default for NumberMap<V> {
    fn default() -> NumberMap<V> {
        NumberMap {
            root: None,
            len: 0,
            values: PhantomData,
        }
    }
}

impl<V: Item> NumberMap<V> {
    #[must_use]
    pub fn new() -> NumberMap<V> {
        NumberMap::default()
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.len
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    #[must_use]
    pub fn get(&self, number: u64) -> Option<&V> {
        let (values, at) = self.root.as_ref()?.get(number)?;
        read(values).get(at)
    }

    /// Returns the value of each number. In a large map, this is much faster than one lookup after
    /// the other: see [`prefetch`].
    #[must_use]
    pub fn get_all(&self, numbers: &[u64]) -> Vec<Option<&V>> {
        let Some(root) = &self.root else {
            return vec![None; numbers.len()];
        };
        let leaves = root.get_all(numbers);
        for (values, _) in leaves.iter().flatten() {
            prefetch(slice::from_ref(read::<V>(values)));
        }
        let value = |leaf: Option<_>| {
            let (values, at) = leaf?;
            let value: &V = &read(values)[at];
            prefetch(slice::from_ref(value));
            Some(value)
        };
        leaves.into_iter().map(value).collect()
    }

    pub fn get_mut(&mut self, number: u64) -> Option<&mut V> {
        let (values, at) = self.root.as_mut()?.get_mut(number)?;
        write(values).get_mut(at)
    }

    #[must_use]
    pub fn first(&self) -> Option<(u64, &V)> {
        self.iter().next()
    }

    #[must_use]
    pub fn last(&self) -> Option<(u64, &V)> {
        self.iter().next_back()
    }

    #[must_use]
    pub fn range(&self, numbers: RangeInclusive<u64>) -> Iter<'_, V> {
        let rest = Cursor {
            root: self.root.as_ref(),
            next: None,
            from: *numbers.start(),
            to: *numbers.end(),
        };
        Iter(rest, PhantomData)
    }

    #[must_use]
    pub fn iter(&self) -> Iter<'_, V> {
        self.range(0..=u64::MAX)
    }

    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    /// Returns the former value.
    pub fn insert(&mut self, number: u64, value: V) -> Option<V> {
        let (values, at, is_new) = self.add(number);
        if is_new {
            values.insert(at, value);
            return None;
        }
        Some(core::mem::replace(&mut values[at], value))
    }

    /// Returns the value of the number, which is inserted if it is absent.
    pub fn get_or_insert_with(&mut self, number: u64, value: impl FnOnce() -> V) -> &mut V {
        let (values, at, is_new) = self.add(number);
        if is_new {
            values.insert(at, value());
        }
        &mut values[at]
    }

    /// Makes room for a number. Returns its leaf, its index there, and whether it is new, in which
    /// case the caller must insert the value.
    fn add(&mut self, number: u64) -> (&mut Vec<V>, usize, bool) {
        let empty: fn() -> Values = || Arc::new(Vec::<V>::new());
        // If this number begins a leaf and its predecessor exists, the numbers are probably
        // consecutive. So allocate the whole leaf at once.
        let is_dense = number.is_multiple_of(WIDTH as u64)
            && self.len > WIDTH
            && self.get(number.wrapping_sub(1)).is_some();
        let min_capacity = if is_dense { WIDTH } else { self.min_capacity() };
        let root = self.root.get_or_insert_with(|| Node::empty(empty()));
        let (values, at, is_new) = root.add(number, empty);
        let values = write(values);
        if is_new {
            self.len += 1;
            if values.len() == values.capacity() {
                values.reserve_exact((2 * values.len()).clamp(min_capacity, WIDTH) - values.len());
            }
        }
        (values, at, is_new)
    }

    fn min_capacity(&self) -> usize {
        if self.len > WIDTH {
            1
        } else {
            MIN_LEAF_CAPACITY
        }
    }

    pub fn remove(&mut self, number: u64) -> Option<V> {
        let mut removed = None;
        let min_capacity = self.min_capacity();
        let root = self.root.as_mut()?;
        root.remove(number, true, &mut |values, at, is_first| {
            let values = write(values);
            removed = Some(values.remove(at));
            // Shrink sparse leaves, because a few old keys may long outlive their neighbors. Skip
            // that at the front of the map, where a queue soon empties the leaf anyway.
            if !is_first && (1..=values.capacity() / 2).contains(&values.len()) {
                values.shrink_to(min_capacity);
            }
            self.len -= 1;
        });
        removed
    }

    pub fn pop_first(&mut self) -> Option<V> {
        self.remove(self.root.as_ref()?.first_from(0)?.number)
    }

    /// Shares the nodes that are equal in both maps, to save memory.
    pub fn share_with(&mut self, other: &NumberMap<V>)
    where
        V: PartialEq,
    {
        if let (Some(root), Some(other)) = (&mut self.root, &other.root) {
            root.share_with(other, |one, other| read::<V>(one) == read::<V>(other));
        }
    }
}

/// Numbers with their values, in order.
#[derive(Clone)]
pub struct Iter<'a, V>(Cursor<'a>, PhantomData<V>);

/// What an iterator has not returned yet.
#[derive(Clone)]
struct Cursor<'a> {
    /// The root of the tree, or `None` once the iterator is exhausted.
    root: Option<&'a Node>,
    /// The first value from `from` on, if its leaf is known.
    next: Option<Found<'a>>,
    from: u64,
    to: u64,
}

impl<'a> Cursor<'a> {
    fn take_first(&mut self) -> Option<Found<'a>> {
        let root = self.root?;
        let found = self.next.or_else(|| root.first_from(self.from))?;
        if found.number < self.to {
            self.from = found.number + 1;
            self.next = found.next();
        } else {
            self.root = None;
        }
        (found.number <= self.to).then_some(found)
    }

    fn take_last(&mut self) -> Option<Found<'a>> {
        let found = self.root?.last_to(self.to)?;
        if found.number > self.from {
            self.to = found.number - 1;
        } else {
            self.root = None;
        }
        (found.number >= self.from).then_some(found)
    }
}

impl<'a, V: Item> Iterator for Iter<'a, V> {
    type Item = (u64, &'a V);

    fn next(&mut self) -> Option<(u64, &'a V)> {
        self.0.take_first().map(item)
    }
}

impl<V: Item> DoubleEndedIterator for Iter<'_, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.0.take_last().map(item)
    }
}

impl<V: Item> FromIterator<(u64, V)> for NumberMap<V> {
    fn from_iter<I: IntoIterator<Item = (u64, V)>>(items: I) -> NumberMap<V> {
        let mut map = NumberMap::new();
        for (number, value) in items {
            map.insert(number, value);
        }
        map
    }
}

impl<V: Item> Index<u64> for NumberMap<V> {
    type Output = V;

    fn index(&self, number: u64) -> &V {
        self.get(number).expect("the map has the number")
    }
}

impl<V: Item + PartialEq> PartialEq for NumberMap<V> {
    fn eq(&self, other: &NumberMap<V>) -> bool {
        self.len == other.len && self.iter().eq(other.iter())
    }
}

impl<V: Item + Eq> Eq for NumberMap<V> {}

impl<V: Item + Hash> Hash for NumberMap<V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.iter().for_each(|item| item.hash(state));
    }
}

impl<V: Item + fmt::Debug> fmt::Debug for NumberMap<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::{NumberMap, WIDTH, read};
    use crate::Rng;
    use std::collections::BTreeMap;

    /// Few numbers, many, the highest ones, and ones that differ in any digit.
    const DRAWS: [fn(&mut Rng) -> u64; 4] = [
        |rng| rng.below(3) * 15,
        |rng| rng.below(5_000),
        |rng| u64::MAX - rng.below(40),
        |rng| rng.below(32) << rng.below(60),
    ];

    #[test]
    fn it_equals_the_standard_map_and_its_clones_stay_as_they_were() {
        let mut rng = Rng::new(1);
        for draw in DRAWS {
            let mut map = NumberMap::new();
            let mut model = BTreeMap::new();
            let mut clones = Vec::new();

            for round in 0..6_000_u64 {
                let number = draw(&mut rng);
                match rng.below(8) {
                    0..3 => assert_eq!(map.insert(number, round), model.insert(number, round)),
                    3 => assert_eq!(map.pop_first(), model.pop_first().map(|(_, value)| value)),
                    4 => {
                        *map.get_or_insert_with(number, || round) += 1;
                        *model.entry(number).or_insert(round) += 1;
                    }
                    5 => {
                        let replace = |value| core::mem::replace(value, round);
                        let former = map.get_mut(number).map(replace);
                        assert_eq!(former, model.get_mut(&number).map(replace));
                    }
                    _ => assert_eq!(map.remove(number), model.remove(&number)),
                }
                assert_eq!(
                    (map.len(), map.get(number)),
                    (model.len(), model.get(&number))
                );

                if round % 50 == 0 {
                    if let Some((earlier, _)) = clones.last() {
                        map.share_with(earlier);
                    }
                    clones.push((map.clone(), model.clone()));
                }
            }

            for (map, model) in &clones {
                let numbers = [(); 20].map(|()| draw(&mut rng));
                assert_eq!(
                    map.get_all(&numbers),
                    numbers.map(|number| model.get(&number))
                );

                let one = draw(&mut rng);
                let other = draw(&mut rng);
                for range in [0..=u64::MAX, one.min(other)..=one.max(other)] {
                    let mut ours = map.range(range.clone());
                    let mut theirs = model.range(range).map(|(number, value)| (*number, value));
                    assert!(ours.clone().eq(theirs.clone()));
                    assert!(ours.clone().rev().eq(theirs.clone().rev()));
                    for _ in 0..=model.len() {
                        assert_eq!(ours.next(), theirs.next());
                        assert_eq!(ours.next_back(), theirs.next_back());
                    }
                }
            }
        }
    }

    #[test]
    fn a_half_empty_leaf_shrinks_unless_the_map_loses_its_first_number() {
        let width = WIDTH as u64;
        for (from, capacity) in [(0, WIDTH), (1, WIDTH / 2), (width, WIDTH / 2)] {
            let mut map = NumberMap::from_iter((0..3 * width).map(|number| (number, 0_u8)));
            let kept = from + width / 2;
            for number in from..kept {
                map.remove(number);
            }
            let leaf = map.root.as_ref().and_then(|root| root.get(kept));
            let (values, _) = leaf.expect("the number is there");
            assert_eq!(read::<u8>(values).capacity(), capacity, "from {from}");
        }
    }

    #[test]
    fn maps_share_all_leaves_but_the_one_that_differs() {
        let mut one = NumberMap::new();
        let mut other = NumberMap::new();
        for number in 0..10_000_u64 {
            one.insert(number, 0);
            other.insert(9_999 - number, 0);
        }

        let count_unshared = |one: &NumberMap<u8>, other: &NumberMap<u8>| {
            let both = one.values().zip(other.values());
            both.filter(|(one, other)| !core::ptr::eq(*one, *other))
                .count()
        };

        let before = other.clone();
        other.insert(5_000, 1);
        assert_eq!(count_unshared(&before, &other), WIDTH);

        one.share_with(&other);
        assert_eq!(count_unshared(&one, &other), WIDTH);
        assert_eq!(one, before);
    }
}
