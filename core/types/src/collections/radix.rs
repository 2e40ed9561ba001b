//! The tree of a [`NumberMap`](super::NumberMap): each node branches on one hexadecimal digit.
//!
//! It does not know the type of the values: `NumberMap` casts the vector of a leaf to it.

use super::{prefetch, remove_and_shrink};
use core::any::Any;
use core::mem;
use ecow::EcoVec;
use prefetch_index::prefetch_index;
use std::sync::Arc;

const DIGIT_BITS: u32 = 4;
/// The most children or values of a node.
pub(super) const WIDTH: usize = 1 << DIGIT_BITS;

/// The vector with the values of a leaf, in the order of their numbers.
pub(super) type Values = Arc<dyn Any + Send + Sync>;

/// Invariants: an inner node has at least two children, and only the root may be an empty leaf. So
/// the numbers alone decide the shape of the tree.
#[derive(Clone)]
pub(super) struct Node {
    /// The digits that all its numbers begin with, followed by zeros.
    base: u64,
    /// The number of bits after the digit on which it branches; 0 in a leaf.
    shift: u32,
    /// One bit for each digit that has a child or a value.
    digits: u32,
    below: Below,
}

#[derive(Clone)]
enum Below {
    Children(EcoVec<Node>),
    Values(Values),
}

/// A value in its leaf.
#[derive(Clone, Copy)]
pub(super) struct Found<'a> {
    pub(super) number: u64,
    pub(super) values: &'a Values,
    pub(super) at: usize,
    /// One bit for the digit of each later value in the leaf.
    later: u32,
}

impl<'a> Found<'a> {
    /// The next value of the same leaf.
    #[inline]
    pub(super) fn next(self) -> Option<Found<'a>> {
        if self.later == 0 {
            return None;
        }
        Some(Found {
            number: base_of(self.number, 0) + u64::from(self.later.trailing_zeros()),
            values: self.values,
            at: self.at + 1,
            // Clear the lowest set bit.
            later: self.later & (self.later - 1),
        })
    }
}

/// Clears the digit at `shift` and all lower digits.
fn base_of(number: u64, shift: u32) -> u64 {
    number & (u64::MAX << shift << DIGIT_BITS)
}

impl Node {
    pub(super) fn empty(values: Values) -> Node {
        Node {
            base: 0,
            shift: 0,
            digits: 0,
            below: Below::Values(values),
        }
    }

    /// Returns the bit in `digits` that stands for a number; 0 if the number belongs elsewhere.
    fn bit(&self, number: u64) -> u32 {
        let digit = (number ^ self.base) >> self.shift;
        if digit < WIDTH as u64 { 1 << digit } else { 0 }
    }

    /// Returns the index of a digit's child or value.
    fn index_of(&self, bit: u32) -> usize {
        let before = self.digits & (bit - 1);
        // If no lower digit is missing, as is usual, the index is the digit itself. That avoids
        // `count_ones`, which is slow on some processors.
        if before == bit - 1 {
            bit.trailing_zeros() as usize
        } else {
            before.count_ones() as usize
        }
    }

    #[inline]
    fn slot_of(&self, number: u64) -> Option<usize> {
        let bit = self.bit(number) & self.digits;
        (bit != 0).then(|| self.index_of(bit))
    }

    pub(super) fn get(&self, number: u64) -> Option<(&Values, usize)> {
        let at = self.slot_of(number)?;
        match &self.below {
            Below::Children(children) => children[at].get(number),
            Below::Values(values) => Some((values, at)),
        }
    }

    /// Like [`Node::get`] for each number, one level of the tree after the other. See [`prefetch`].
    pub(super) fn get_all(&self, numbers: &[u64]) -> Vec<Option<(&Values, usize)>> {
        let mut found = vec![None; numbers.len()];
        // The unfinished lookups: each one's index in `numbers`, and the node that it has reached.
        let mut pending = Vec::from_iter((0..numbers.len()).map(|lookup| (lookup, self)));

        while !pending.is_empty() {
            pending.retain_mut(|(lookup, node)| {
                match (&node.below, node.slot_of(numbers[*lookup])) {
                    (Below::Children(children), Some(at)) => {
                        // Besides the wanted child, prefetch the start of the vector. Its reference
                        // count is stored there, and a write that follows this lookup reads it to
                        // see whether the node is shared.
                        prefetch_index(children, 0);
                        prefetch(&children[at..=at]);
                        *node = &children[at];
                        true
                    }
                    (Below::Values(values), Some(at)) => {
                        found[*lookup] = Some((values, at));
                        false
                    }
                    (_, None) => false,
                }
            });
        }
        found
    }

    pub(super) fn get_mut(&mut self, number: u64) -> Option<(&mut Values, usize)> {
        let at = self.slot_of(number)?;
        match &mut self.below {
            Below::Children(children) => children.make_mut()[at].get_mut(number),
            Below::Values(values) => Some((values, at)),
        }
    }

    /// Adds a number. Returns the place of its value, and whether the number is new: the caller
    /// must then insert the value there.
    pub(super) fn add(&mut self, number: u64, empty: fn() -> Values) -> (&mut Values, usize, bool) {
        if self.digits == 0 {
            self.base = base_of(number, 0);
        } else if self.bit(number) == 0 {
            self.add_parent(number);
        }
        let bit = self.bit(number);
        let at = self.index_of(bit);
        let is_new = self.digits & bit == 0;
        self.digits |= bit;
        match &mut self.below {
            Below::Children(children) => {
                if is_new {
                    children.insert(at, Node::empty(empty()));
                }
                children.make_mut()[at].add(number, empty)
            }
            Below::Values(values) => (values, at, is_new),
        }
    }

    /// Moves below a new node, which branches on the first digit in which `number` differs.
    fn add_parent(&mut self, number: u64) {
        let shift = (number ^ self.base).ilog2() / DIGIT_BITS * DIGIT_BITS;
        let parent = Node {
            base: base_of(number, shift),
            shift,
            digits: 0,
            below: Below::Children(EcoVec::new()),
        };
        let child = mem::replace(self, parent);
        self.digits = self.bit(child.base);
        let mut children = EcoVec::with_capacity(2);
        children.push(child);
        self.below = Below::Children(children);
    }

    /// Removes a number, if present, and calls `take` to remove its value. `take` gets the leaf,
    /// the index, and whether the value is the map's first. `is_first` says that no number of the
    /// map comes before this node.
    pub(super) fn remove(
        &mut self,
        number: u64,
        is_first: bool,
        take: &mut dyn FnMut(&mut Values, usize, bool),
    ) {
        let Some(at) = self.slot_of(number) else {
            return;
        };
        let is_first = is_first && at == 0;
        let bit = self.bit(number);
        match &mut self.below {
            Below::Children(children) => {
                children.make_mut()[at].remove(number, is_first, take);
                if children[at].digits == 0 {
                    remove_and_shrink(children, at);
                    self.digits ^= bit;
                }
                if children.len() == 1 {
                    *self = children.remove(0);
                }
            }
            Below::Values(values) => {
                take(values, at, is_first);
                self.digits ^= bit;
            }
        }
    }

    /// Returns the lowest number that is at least `from`.
    pub(super) fn first_from(&self, from: u64) -> Option<Found<'_>> {
        // Keep the digits from that of `from` upwards: `bit - 1` has all lower bits set. If `from`
        // is beyond this node, `bit` is 0 and wraps to all ones, so no digit is kept.
        let mut digits = self.digits & !self.bit(from.max(self.base)).wrapping_sub(1);
        while digits != 0 {
            let digit = digits.trailing_zeros();
            if let Some(found) = self.find_at_digit(digit, |child| child.first_from(from)) {
                return Some(found);
            }
            digits ^= 1 << digit;
        }
        None
    }

    /// Returns the highest number that is at most `to`.
    pub(super) fn last_to(&self, to: u64) -> Option<Found<'_>> {
        // Keep the digits up to that of `to`. If `to` is outside this node, `bit` is 0 and wraps to
        // all ones, which keeps all digits. The loop's condition excludes a `to` below the node.
        let mut digits = self.digits & (self.bit(to) << 1).wrapping_sub(1);
        while digits != 0 && to >= self.base {
            let digit = digits.ilog2();
            if let Some(found) = self.find_at_digit(digit, |child| child.last_to(to)) {
                return Some(found);
            }
            digits ^= 1 << digit;
        }
        None
    }

    /// Returns the value of `digit` in a leaf, or else applies `search` to that digit's child.
    fn find_at_digit<'a>(
        &'a self,
        digit: u32,
        search: impl FnOnce(&'a Node) -> Option<Found<'a>>,
    ) -> Option<Found<'a>> {
        let at = self.index_of(1 << digit);
        match &self.below {
            Below::Children(children) => search(&children[at]),
            Below::Values(values) => Some(Found {
                number: self.base + u64::from(digit),
                values,
                at,
                later: self.digits & (u32::MAX << digit << 1),
            }),
        }
    }

    /// Replaces each node by an equal one of the other tree, if that has one at the same place.
    /// Returns whether it is equal as a whole.
    pub(super) fn share_with(&mut self, other: &Node, equal: fn(&Values, &Values) -> bool) -> bool {
        if (self.base, self.shift) != (other.base, other.shift) {
            return false;
        }

        let mut is_equal = self.digits == other.digits;
        match (&mut self.below, &other.below) {
            (Below::Values(values), Below::Values(others)) => {
                is_equal &= Arc::ptr_eq(values, others) || equal(values, others);
            }
            (Below::Children(children), Below::Children(others)) => {
                if children.as_ptr() != others.as_ptr() {
                    for child in children.make_mut() {
                        let at = other.slot_of(child.base);
                        is_equal &= at.is_some_and(|at| child.share_with(&others[at], equal));
                    }
                }
            }
            _ => unreachable!("only leaves have the shift 0"),
        }

        if is_equal {
            *self = other.clone();
        }
        is_equal
    }
}
