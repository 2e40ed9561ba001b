//! The released methods that return `&Item`. A packed item is not an [`Item`], so they keep an
//! unpacked copy until the next change. Working code uses the methods that return an `ItemRef`.

use super::packed::Slot;
use super::trees::Trees;
use super::{Collection, Form, Item};
use core::ops::Range;

impl Collection {
    fn unpacked(&self) -> &Trees {
        match &self.form {
            Form::Packed(packed) => packed.unpacked_copy(),
            Form::Trees(trees) => trees,
        }
    }

    /// Like [`Collection::read`], but keeps an unpacked copy.
    #[must_use]
    pub fn items(
        &self,
        ranks: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = &Item> + ExactSizeIterator {
        self.unpacked().ranked(self.kind).items(ranks)
    }

    /// Like [`Collection::read_all`], but keeps an unpacked copy.
    #[must_use]
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Item> + ExactSizeIterator {
        self.items(0..self.len())
    }

    /// Like [`Collection::read_at`], but keeps an unpacked copy.
    #[must_use]
    pub fn get(&self, rank: usize) -> Option<&Item> {
        self.unpacked().ranked(self.kind).slot(rank).map(Slot::item)
    }

    /// Like [`Collection::read_named`], but keeps an unpacked copy.
    #[must_use]
    pub fn find(&self, name: &[u8]) -> Option<&Item> {
        let (_, slot) = self.locate(self.unpacked(), self.kind.order(name), name);
        slot.map(Slot::item)
    }

    /// Like [`Collection::read_from`], but keeps an unpacked copy.
    pub fn scan(&self, cursor: u64) -> impl Iterator<Item = &Item> {
        let items = &self.unpacked().items;
        let mut reordered = Vec::new();
        let mut first = self.len();
        if self.has_compact_order() {
            reordered.extend(self.iter().filter(|item| item.cursor() >= cursor));
            reordered.sort_unstable_by_key(|item| (item.cursor(), item.name()));
        } else {
            (first, _) = items.search(cursor, &|_| false);
        }
        reordered.into_iter().chain(items.items(first..self.len()))
    }
}
