//! The connections that track each key, and the bound on their memory.

use crate::front_end::connections::host::ConnectionId;
use flotilla_types::SmallSet;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

/// The most memory for tracked keys.
const MAX_BYTES: usize = 64 << 20;
/// How much an overflow frees, so that overflows are rare enough to be logged.
const FREED_BYTES: usize = MAX_BYTES / 32;
/// What a key counts for each of its connections, besides its length.
pub(super) const ITEM_BYTES: usize = 192;

/// A copy of a key, which keeps no command's buffer from being freed.
pub(super) type Key = Arc<[u8]>;

#[derive(Clone, Debug, Default)]
pub(super) struct Readers {
    by_key: BTreeMap<Key, SmallSet<ConnectionId>>,
    items: usize,
    bytes: usize,
    /// The key that was evicted last. Evictions go around all keys, so that none is hit twice while
    /// others stay for good.
    evicted: Key,
}

impl Readers {
    pub fn keys(&self) -> usize {
        self.by_key.len()
    }

    pub fn items(&self) -> usize {
        self.items
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn of(&self, key: &[u8]) -> &[ConnectionId] {
        self.by_key.get(key).map_or(&[], |ids| ids)
    }

    /// Adds a connection unless it is there. Returns the key's shared copy.
    pub fn add(&mut self, key: &[u8], id: ConnectionId) -> Key {
        let entry = self.by_key.entry(key.into());
        let key = Arc::clone(entry.key());
        if entry.or_default().insert(id) {
            self.items += 1;
            self.bytes += ITEM_BYTES + key.len();
        }
        key
    }

    pub fn remove(&mut self, key: &[u8], id: ConnectionId) {
        let Some(ids) = self.by_key.get_mut(key) else {
            return;
        };
        if ids.remove(&id) {
            self.items -= 1;
            self.bytes -= ITEM_BYTES + key.len();
        }
        if ids.is_empty() {
            self.by_key.remove(key);
        }
    }

    pub fn is_full(&self) -> bool {
        self.bytes > MAX_BYTES
    }

    /// Removes a key and returns its connections, unless enough memory is free.
    pub fn evict(&mut self) -> Option<(Key, SmallSet<ConnectionId>)> {
        if self.bytes <= MAX_BYTES - FREED_BYTES {
            return None;
        }

        let later = (Bound::Excluded(&*self.evicted), Bound::Unbounded);
        let (key, _) = (self.by_key.range::<[u8], _>(later).chain(&self.by_key)).next()?;
        self.evicted = Arc::clone(key);
        let (key, ids) = self.by_key.remove_entry(&self.evicted)?;
        self.items -= ids.len();
        self.bytes -= ids.len() * (ITEM_BYTES + key.len());
        Some((key, ids))
    }
}
