//! The queue of blocked commands (waits) for each key, and which of them can succeed. Only keys
//! that have changed are examined. A wait that can succeed sends its command to the cluster
//! (an *attempt*), and meanwhile *claims* its elements, so that no other wait tries for them.

use bytes::Bytes;
use flotilla_cache::{Cache, Collection, KeyId, Kind, StreamId};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Key {
    database: u8,
    kind: Kind,
    name: Bytes,
    /// Each consumer group of a stream has a queue of its own.
    group: Option<Bytes>,
}

/// The elements that an attempt will take if it succeeds.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    pub(super) key: Key,
    count: u64,
}

/// The elements of a key that no attempt has claimed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Unclaimed {
    pub(super) count: usize,
    /// The version of the key.
    pub(super) version: u64,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Queues {
    all: BTreeMap<Key, Queue>,
    /// The keys that `next_ready` has yet to examine.
    changed: BTreeSet<Key>,
    /// The keys in `all` that name a group.
    groups: BTreeSet<Key>,
}

#[derive(Clone, Debug, Default)]
struct Queue {
    /// The numbers of the waits; for XREAD, in the order of the ids that they have seen.
    waits: BTreeSet<(StreamId, u64)>,
    claimed: u64,
}

impl Key {
    pub(super) fn new(database: u8, kind: Kind, name: &[u8], group: Option<&[u8]>) -> Key {
        Key {
            database,
            kind,
            name: Bytes::copy_from_slice(name),
            group: group.map(Bytes::copy_from_slice),
        }
    }

    fn collection<'a>(&self, cache: &'a Cache) -> Option<&'a Collection> {
        let found = cache.get_in(self.database, &self.name)?.collection();
        found.filter(|collection| collection.kind() == self.kind)
    }

    /// Returns how many elements there are to take. `None` if the collection or the group is
    /// absent.
    fn elements(&self, cache: &Cache) -> Option<u64> {
        let collection = self.collection(cache)?;
        Some(match &self.group {
            Some(group) => collection.group(group)?.undelivered().len() as u64,
            None => collection.len() as u64,
        })
    }

    pub(super) fn exists(&self, cache: &Cache) -> bool {
        cache.get_in(self.database, &self.name).is_some()
    }

    pub(super) fn has_other_type(&self, cache: &Cache) -> bool {
        self.exists(cache) && self.collection(cache).is_none()
    }
}

impl Queue {
    /// Returns the first wait, if an attempt can end it.
    fn ready(&self, key: &Key, cache: &Cache) -> Option<u64> {
        let (seen, number) = self.waits.first()?;
        let is_ready = match (key.kind, &key.group) {
            // A wait whose group is gone counts as ready too, so that its attempt gets the error
            // and ends it.
            (_, Some(_)) => key.elements(cache).is_none_or(|count| count > self.claimed),
            (Kind::Stream, None) => key.collection(cache)?.iter().next_back()?.id() > *seen,
            _ => key.elements(cache)? > self.claimed,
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
            if key.group.is_some() {
                self.groups.insert(key.clone());
            }
        }
    }

    pub(super) fn remove(&mut self, number: u64, keys: &[(Key, StreamId)]) {
        for (key, seen) in keys {
            self.change(key, |queue| _ = queue.waits.remove(&(*seen, number)));
        }
    }

    /// Reserves `count` elements for an attempt. With 32 bits each, the sum can't overflow.
    pub(super) fn claim(&mut self, key: Key, count: u32) -> Claim {
        self.change(&key, |queue| queue.claimed += u64::from(count));
        Claim {
            key,
            count: count.into(),
        }
    }

    pub(super) fn release(&mut self, Claim { key, count }: Claim) {
        self.change(&key, |queue| queue.claimed -= count);
        self.changed.insert(key);
    }

    fn change(&mut self, key: &Key, change: impl FnOnce(&mut Queue)) {
        if let Some(queue) = self.all.get_mut(key) {
            change(queue);
            if queue.waits.is_empty() && queue.claimed == 0 {
                self.all.remove(key);
                self.groups.remove(key);
            }
        }
    }

    /// Marks a written key as changed, along with its consumer groups.
    pub(super) fn written(&mut self, id: KeyId, cache: &Cache) {
        if !self.all.is_empty()
            && let Some(cached) = cache.get_by_id(id)
            && let Some(collection) = cached.collection()
        {
            let key = Key::new(cached.database(), collection.kind(), cached.key(), None);
            // A key without a group sorts directly before the same key with its groups.
            let groups = self.groups.range(&key..).take_while(|other| {
                (other.database, other.kind, &other.name) == (key.database, key.kind, &key.name)
            });
            self.changed.extend(groups.cloned());
            if self.all.contains_key(&key) {
                self.changed.insert(key);
            }
        }
    }

    /// Marks every key as changed, for when it is not known which ones were written.
    pub(super) fn all_written(&mut self) {
        self.changed.extend(self.all.keys().cloned());
    }

    pub(super) fn has_groups(&self) -> bool {
        !self.groups.is_empty()
    }

    /// Marks the keys of all consumer groups as changed.
    pub(super) fn mark_groups_changed(&mut self) {
        self.changed.extend(self.groups.iter().cloned());
    }

    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Marks a key as changed, which undoes `skip`.
    pub(super) fn mark_changed(&mut self, key: Key) {
        self.changed.insert(key);
    }

    /// Ignores a key's waits until it is marked as changed again.
    pub(super) fn skip(&mut self, key: &Key) {
        self.changed.remove(key);
    }

    pub(super) fn unclaimed(&self, key: &Key, cache: &Cache) -> Option<Unclaimed> {
        let cached = cache.get_in(key.database, &key.name)?;
        let claimed = self.all.get(key)?.claimed;
        Some(Unclaimed {
            count: key.elements(cache)?.checked_sub(claimed)? as usize,
            version: cached.version,
        })
    }

    /// Returns a wait that can succeed, with the key at which it can. It stays the next one until
    /// it is removed or skipped.
    pub(super) fn next_ready(&mut self, cache: &Cache) -> Option<(u64, Key)> {
        loop {
            let key = self.changed.first()?;
            let queue = self.all.get(key);
            match queue.and_then(|queue| queue.ready(key, cache)) {
                Some(number) => return Some((number, key.clone())),
                None => self.changed.pop_first(),
            };
        }
    }

    #[cfg(test)]
    pub(super) fn sizes(&self) -> (usize, usize) {
        (self.all.len() + self.groups.len(), self.changed.len())
    }
}
