//! The waits of each key, and which of them can succeed. Only keys that have changed are looked at.

use bytes::Bytes;
use flotilla_cache::{Cache, Collection, EntryId, Kind, StreamId};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Key {
    database: u8,
    kind: Kind,
    name: Bytes,
}

/// The elements that an attempt will take if it succeeds.
#[derive(Clone, Debug)]
pub(super) struct Claim(pub(super) Key, usize);

/// The elements of a key that no attempt has claimed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Unclaimed {
    pub(super) count: usize,
    /// Of the key.
    pub(super) version: u64,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Queues {
    all: BTreeMap<Key, Queue>,
    changed: BTreeSet<Key>,
}

#[derive(Clone, Debug, Default)]
struct Queue {
    /// The numbers of the waits; for a stream, in the order of the ids that they have seen.
    waits: BTreeSet<(StreamId, u64)>,
    claimed: usize,
}

impl Key {
    pub(super) fn new(database: u8, kind: Kind, name: &[u8]) -> Key {
        Key {
            database,
            kind,
            name: Bytes::copy_from_slice(name),
        }
    }

    fn collection<'a>(&self, cache: &'a Cache) -> Option<&'a Collection> {
        let found = cache.get_in(self.database, &self.name)?.collection();
        found.filter(|collection| collection.kind() == self.kind)
    }

    pub(super) fn exists(&self, cache: &Cache) -> bool {
        cache.get_in(self.database, &self.name).is_some()
    }

    pub(super) fn has_other_type(&self, cache: &Cache) -> bool {
        self.exists(cache) && self.collection(cache).is_none()
    }
}

impl Queue {
    /// Its first wait, if that can succeed.
    fn ready(&self, collection: &Collection) -> Option<u64> {
        let (seen, number) = self.waits.first()?;
        let is_ready = match collection.kind() {
            Kind::Stream => collection.iter().next_back()?.id() > *seen,
            _ => collection.len() > self.claimed,
        };
        is_ready.then_some(*number)
    }
}

impl Queues {
    pub(super) fn add(&mut self, number: u64, keys: &[(Key, StreamId)]) {
        for (key, seen) in keys {
            let queue = self.all.entry(key.clone()).or_default();
            queue.waits.insert((*seen, number));
            self.changed.insert(key.clone());
        }
    }

    pub(super) fn remove(&mut self, number: u64, keys: &[(Key, StreamId)]) {
        for (key, seen) in keys {
            self.change(key, |queue| _ = queue.waits.remove(&(*seen, number)));
        }
    }

    /// `count` is small enough for any sum.
    pub(super) fn claim(&mut self, key: Key, count: u32) -> Claim {
        self.change(&key, |queue| queue.claimed += count as usize);
        Claim(key, count as usize)
    }

    pub(super) fn release(&mut self, Claim(key, count): Claim) {
        self.change(&key, |queue| queue.claimed -= count);
        self.changed.insert(key);
    }

    fn change(&mut self, key: &Key, change: impl FnOnce(&mut Queue)) {
        if let Some(queue) = self.all.get_mut(key) {
            change(queue);
            if queue.waits.is_empty() && queue.claimed == 0 {
                self.all.remove(key);
            }
        }
    }

    pub(super) fn written(&mut self, entry: EntryId, cache: &Cache) {
        if !self.all.is_empty()
            && let Some(entry) = cache.entry(entry)
            && let Some(collection) = entry.collection()
        {
            let key = Key::new(entry.database(), collection.kind(), entry.key());
            if self.all.contains_key(&key) {
                self.changed.insert(key);
            }
        }
    }

    pub(super) fn all_written(&mut self) {
        self.changed.extend(self.all.keys().cloned());
    }

    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(super) fn look_again(&mut self, key: Key) {
        self.changed.insert(key);
    }

    /// Its waits are not ready until it changes.
    pub(super) fn skip(&mut self, key: &Key) {
        self.changed.remove(key);
    }

    pub(super) fn unclaimed(&self, key: &Key, cache: &Cache) -> Option<Unclaimed> {
        let entry = cache.get_in(key.database, &key.name)?;
        let claimed = self.all.get(key)?.claimed;
        Some(Unclaimed {
            count: entry.collection()?.len().checked_sub(claimed)?,
            version: entry.version,
        })
    }

    /// A wait that can succeed, and the key at which. It stays the next one until it is removed or skipped.
    pub(super) fn next_ready(&mut self, cache: &Cache) -> Option<(u64, Key)> {
        loop {
            let key = self.changed.first()?;
            let queue = self.all.get(key);
            match queue.and_then(|queue| queue.ready(key.collection(cache)?)) {
                Some(number) => return Some((number, key.clone())),
                None => self.changed.pop_first(),
            };
        }
    }

    #[cfg(test)]
    pub(super) fn sizes(&self) -> (usize, usize) {
        (self.all.len(), self.changed.len())
    }
}
