//! The ghost queue of S3-FIFO, which remembers recently evicted keys. A *place* is a key's serial
//! number in it.

use flotilla_types::{Map, NumberMap};
use serde::{Deserialize, Serialize};

/// Hashes of keys in order of eviction, limited by the bytes that the keys and their values had.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Ghosts {
    /// The place of each key hash.
    #[serde(skip)]
    places: Map<u64, u64>,
    /// The key at each place.
    #[serde(skip)]
    order: NumberMap<Ghost>,
    /// The place that the next key gets.
    next: u64,
    #[serde(skip)]
    bytes: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Ghost {
    pub(super) key_hash: u64,
    /// The bytes that the key and its value had.
    pub(super) size: u64,
}

impl Ghosts {
    /// Remembers a key, unless it alone exceeds `bound` bytes. A key that is remembered
    /// already keeps its place.
    pub(super) fn insert(&mut self, key_hash: u64, size: u64, bound: u64) {
        if size <= bound && !self.places.contains_key(&key_hash) {
            self.places.insert(key_hash, self.next);
            self.order.insert(self.next, Ghost { key_hash, size });
            self.next += 1;
            self.bytes += size;
        }
    }

    /// Returns the first key at `place` or after it, with its place.
    pub(super) fn at_or_after(&self, place: u64) -> Option<(u64, Ghost)> {
        let mut rest = self.order.range(place..=u64::MAX);
        rest.next().map(|(place, ghost)| (place, *ghost))
    }

    /// Restores a key at its former place; false if that is impossible.
    pub(super) fn restore(&mut self, place: u64, key_hash: u64, size: u64) -> bool {
        let Some(bytes) = self.bytes.checked_add(size) else {
            return false;
        };
        self.bytes = bytes;
        let vacant = self.order.insert(place, Ghost { key_hash, size }).is_none();
        self.places.insert(key_hash, place).is_none() && vacant && place < self.next
    }

    pub(super) fn len(&self) -> u64 {
        self.order.len() as u64
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Forgets a key; false if it was not remembered.
    pub(super) fn take(&mut self, key_hash: u64) -> bool {
        let Some(place) = self.places.remove(&key_hash) else {
            return false;
        };
        let ghost = self.order.remove(place).expect("every place is in order");
        self.bytes -= ghost.size;
        true
    }

    /// Forgets the oldest keys until the limits `bytes` and `keys` hold, but at most `at_once` of
    /// them.
    pub(super) fn shrink(&mut self, bytes: u64, keys: u64, at_once: u64) {
        let kept = self.len().saturating_sub(at_once);
        while self.len() > kept && (self.bytes > bytes || self.len() > keys) {
            let (_, oldest) = self.order.first().expect("it has keys");
            self.take(oldest.key_hash);
        }
    }
}
