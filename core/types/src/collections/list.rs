//! A sequence that grows and shrinks at both ends.

use super::number_map::{Item, Iter, NumberMap};
use core::fmt;
use core::hash::{Hash, Hasher};
use core::ops::{Index, IndexMut, Range};

/// A sequence with cheap clones, like [`NumberMap`].
#[derive(Clone)]
pub struct List<T> {
    /// The items, under consecutive numbers.
    items: NumberMap<T>,
    /// The number of the first item.
    start: u64,
}

impl<T> Default for List<T> {
    fn default() -> List<T> {
        List {
            items: NumberMap::default(),
            // Leaves room for `push_front`. Numbers on both sides share their leading digits, which
            // keeps the radix tree shallow.
            start: 0x8888_8888_8888_8880,
        }
    }
}

impl<T: Item> List<T> {
    #[must_use]
    pub fn new() -> List<T> {
        List::default()
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.items.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    #[must_use]
    pub fn get(&self, at: usize) -> Option<&T> {
        self.items.get(self.start + at as u64)
    }

    #[must_use]
    pub fn front(&self) -> Option<&T> {
        self.get(0)
    }

    #[must_use]
    pub fn back(&self) -> Option<&T> {
        self.get(self.len().checked_sub(1)?)
    }

    #[must_use]
    pub fn iter(&self) -> Items<'_, T> {
        Items(self.items.iter())
    }

    /// Iterates over the items at these indexes.
    #[must_use]
    pub fn range(&self, indexes: Range<usize>) -> Items<'_, T> {
        let number = |at: usize| self.start + at as u64;
        Items(
            self.items
                .range(number(indexes.start)..=number(indexes.end) - 1),
        )
    }

    pub fn push_back(&mut self, item: T) {
        self.items.insert(self.start + self.len() as u64, item);
    }

    pub fn push_front(&mut self, item: T) {
        self.start -= 1;
        self.items.insert(self.start, item);
    }

    pub fn pop_front(&mut self) -> Option<T> {
        let item = self.items.remove(self.start)?;
        self.start += 1;
        Some(item)
    }

    pub fn pop_back(&mut self) -> Option<T> {
        let last = (self.start + self.len() as u64).checked_sub(1)?;
        self.items.remove(last)
    }

    pub fn get_mut(&mut self, at: usize) -> Option<&mut T> {
        self.items.get_mut(self.start + at as u64)
    }

    /// Keeps only the first `len` items.
    pub fn truncate(&mut self, len: usize) {
        while self.len() > len {
            self.pop_back();
        }
    }
}

/// The items of a list in order.
#[derive(Clone)]
pub struct Items<'a, T>(Iter<'a, T>);

impl<'a, T: Item> Iterator for Items<'a, T> {
    type Item = &'a T;

    fn next(&mut self) -> Option<&'a T> {
        self.0.next().map(|(_, item)| item)
    }
}

impl<T: Item> DoubleEndedIterator for Items<'_, T> {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.0.next_back().map(|(_, item)| item)
    }
}

impl<'a, T: Item> IntoIterator for &'a List<T> {
    type Item = &'a T;
    type IntoIter = Items<'a, T>;

    fn into_iter(self) -> Items<'a, T> {
        self.iter()
    }
}

impl<T: Item> IntoIterator for List<T> {
    type Item = T;
    type IntoIter = std::vec::IntoIter<T>;

    fn into_iter(self) -> Self::IntoIter {
        Vec::from_iter(self.iter().cloned()).into_iter()
    }
}

impl<T: Item> Extend<T> for List<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
        items.into_iter().for_each(|item| self.push_back(item));
    }
}

impl<T: Item> FromIterator<T> for List<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> List<T> {
        let mut list = List::new();
        list.extend(items);
        list
    }
}

impl<T: Item> Index<usize> for List<T> {
    type Output = T;

    fn index(&self, at: usize) -> &T {
        self.get(at).expect("the list is longer")
    }
}

impl<T: Item> IndexMut<usize> for List<T> {
    fn index_mut(&mut self, at: usize) -> &mut T {
        self.get_mut(at).expect("the list is longer")
    }
}

impl<T: Item + PartialEq> PartialEq for List<T> {
    fn eq(&self, other: &List<T>) -> bool {
        self.len() == other.len() && self.iter().eq(other)
    }
}

impl<T: Item + Eq> Eq for List<T> {}

impl<T: Item + Hash> Hash for List<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.iter().for_each(|item| item.hash(state));
    }
}

impl<T: Item + fmt::Debug> fmt::Debug for List<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::List;
    use crate::Rng;
    use std::collections::VecDeque;

    #[test]
    fn it_equals_the_standard_queue() {
        let mut rng = Rng::new(1);
        let mut list = List::new();
        let mut model = VecDeque::new();

        for round in 0..20_000 {
            match rng.below(9) {
                0..=2 => {
                    list.push_back(round);
                    model.push_back(round);
                }
                3..=5 => {
                    list.push_front(round);
                    model.push_front(round);
                }
                6 => assert_eq!(list.pop_front(), model.pop_front()),
                7 => assert_eq!(list.pop_back(), model.pop_back()),
                _ => {
                    let at = rng.below(1_000) as usize;
                    assert_eq!(list.get(at), model.get(at));
                    if let Some(item) = list.get_mut(at) {
                        *item = round;
                        model[at] = round;
                    }
                }
            }
            assert_eq!((list.front(), list.back()), (model.front(), model.back()));
        }

        assert!(list.iter().eq(&model));
        assert!(list.range(10..200).rev().eq(model.range(10..200).rev()));

        list.truncate(9);
        assert!(list.iter().eq(model.range(..9)));
        assert_eq!(list, model.range(..9).copied().collect());
    }
}
