//! A queue of entries that knows its size in bytes.

use crate::KeyId;
use flotilla_types::NumberMap;
use serde::{Deserialize, Serialize};

/// Entries in order of arrival, the oldest first. Cloning is cheap.
///
/// Each entry gets a serial number, its *place*, so that removal from the middle needs no search.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Queue {
    #[serde(skip)]
    order: NumberMap<KeyId>,
    next: u64,
    #[serde(skip)]
    bytes: u64,
}

impl Queue {
    /// Appends an entry and returns its place.
    pub(super) fn push(&mut self, entry: KeyId, size: u64) -> u64 {
        let place = self.next;
        self.next += 1;
        self.order.insert(place, entry);
        self.bytes += size;
        place
    }

    /// Leaves the next place empty.
    pub(super) fn skip_place(&mut self) {
        self.next += 1;
    }

    /// Restores an entry at its former place; false if that is impossible.
    pub(super) fn restore(&mut self, place: u64, entry: KeyId, size: u64) -> bool {
        self.bytes += size;
        self.order.insert(place, entry).is_none() && place < self.next
    }

    /// Removes the entry at `place`, which has this size.
    pub(super) fn remove(&mut self, place: u64, size: u64) {
        let removed = self.order.remove(place);
        assert!(removed.is_some(), "no entry stands at place {place}");
        self.bytes -= size;
    }

    /// Adjusts the sum of bytes when an entry changes its size.
    pub(super) fn resize(&mut self, from: u64, to: u64) {
        self.bytes = self.bytes - from + to;
    }

    pub(super) fn oldest(&self) -> Option<KeyId> {
        self.order.first().map(|(_, entry)| *entry)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = KeyId> {
        self.order.values().copied()
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn len(&self) -> u64 {
        self.order.len() as u64
    }

    pub(super) fn is_in_newest_quarter(&self, place: u64) -> bool {
        self.next - place <= self.len() / 4
    }

    pub(super) fn is_empty(&self) -> bool {
        self.order.is_empty()
    }
}
