//! LRU among the keys that have an expiry.

use super::queue::Queue;
use super::{ActivePolicy, CachedKeys, Eviction, Policy, QueuePlace};
use crate::{KeyId, PolicyKind};
use serde::{Deserialize, Serialize};

const PERSISTENT: u8 = 0;
const EXPIRING: u8 = 1;

/// Two queues in the order of the latest use: one for keys without an expiry, and one for those
/// with one. The former only keeps the order for a later change of policy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct VolatileLru {
    queues: [Queue; 2],
}

impl VolatileLru {
    fn queue(&mut self, queue: u8) -> &mut Queue {
        &mut self.queues[usize::from(queue)]
    }

    fn push(&mut self, queue: u8, id: KeyId, size: u64) -> QueuePlace {
        QueuePlace {
            queue,
            serial: self.queue(queue).push(id, size),
            uses: 0,
        }
    }
}

impl Policy for VolatileLru {
    fn insert(&mut self, id: KeyId, _: u64, size: u64) -> QueuePlace {
        self.push(PERSISTENT, id, size)
    }

    fn access(&mut self, id: KeyId, size: u64, place: QueuePlace) -> QueuePlace {
        self.remove(size, place);
        self.push(place.queue, id, size)
    }

    fn resize(&mut self, place: QueuePlace, from: u64, to: u64) {
        self.queue(place.queue).resize(from, to);
    }

    fn remove(&mut self, size: u64, place: QueuePlace) {
        self.queue(place.queue).remove(place.serial, size);
    }

    /// Chooses a victim, only for a change of the policy. The cache evicts from
    /// [`Eviction::expiring_by_use`].
    fn victim(&mut self, _: &mut dyn CachedKeys) -> Option<KeyId> {
        self.queues.iter().rev().find_map(Queue::oldest)
    }

    fn set_capacity(&mut self, _: u64) {}

    fn restore(&mut self, id: KeyId, size: u64, place: QueuePlace) -> bool {
        let queue = self.queues.get_mut(usize::from(place.queue));
        place.uses == 0 && queue.is_some_and(|queue| queue.restore(place.serial, id, size))
    }
}

impl QueuePlace {
    /// Tells whether the key is in the queue of expiring keys. Only valid under [`VolatileLru`].
    pub(crate) fn has_expiry(self) -> bool {
        self.queue == EXPIRING
    }
}

impl Eviction {
    pub(super) fn volatile_lru(capacity: u64) -> Eviction {
        Eviction {
            active: ActivePolicy::VolatileLru(VolatileLru::default()),
            ..Eviction::new(PolicyKind::Lru, capacity)
        }
    }

    pub(crate) fn is_volatile_lru(&self) -> bool {
        matches!(self.active, ActivePolicy::VolatileLru(_))
    }

    /// Like [`Eviction::switch`].
    pub(crate) fn switch_to_volatile_lru<E: CachedKeys + Clone>(
        &mut self,
        keys: &mut E,
        has_expiry: impl Fn(&E, KeyId) -> bool,
    ) {
        self.replace(Eviction::volatile_lru(self.capacity), keys, has_expiry);
    }

    /// Like [`Eviction::insert`], for a key that may have an expiry.
    pub(crate) fn insert_by_expiry(
        &mut self,
        id: KeyId,
        key_hash: u64,
        size: u64,
        has_expiry: bool,
    ) -> QueuePlace {
        match &mut self.active {
            ActivePolicy::VolatileLru(active) if has_expiry => {
                // Use up a serial number of the persistent queue too, as earlier releases do.
                // Snapshots and digests contain those numbers, so all releases must count alike.
                active.queue(PERSISTENT).skip_place();
                active.push(EXPIRING, id, size)
            }
            _ => self.insert(id, key_hash, size),
        }
    }

    /// Moves a key to the other queue if a write added or removed its expiry. Returns its place.
    pub(crate) fn note_expiry(
        &mut self,
        id: KeyId,
        size: u64,
        place: QueuePlace,
        has_expiry: bool,
    ) -> QueuePlace {
        match &mut self.active {
            ActivePolicy::VolatileLru(active) if place.has_expiry() != has_expiry => {
                active.remove(size, place);
                active.push(if has_expiry { EXPIRING } else { PERSISTENT }, id, size)
            }
            _ => place,
        }
    }

    /// Returns the keys with an expiry, the least recently used one first. `None` under another
    /// policy.
    pub(crate) fn expiring_by_use(&self) -> Option<impl Iterator<Item = KeyId>> {
        match &self.active {
            ActivePolicy::VolatileLru(active) => Some(active.queues[usize::from(EXPIRING)].iter()),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Eviction, KeyId};

    #[test]
    fn a_new_key_with_an_expiry_leaves_the_same_state_as_one_that_gets_it_afterwards() {
        let mut at_once = Eviction::volatile_lru(100);
        let mut afterwards = at_once.clone();
        for (hash, has_expiry) in [(1, true), (2, false), (3, true)] {
            let id = KeyId(hash);
            let place = afterwards.insert(id, hash, 10);
            let place = afterwards.note_expiry(id, 10, place, has_expiry);
            assert_eq!(at_once.insert_by_expiry(id, hash, 10, has_expiry), place);
            assert_eq!(at_once, afterwards);
        }
    }
}
