//! LRU among the entries that have an expiry.

use super::queue::Queue;
use super::{ActivePolicy, CachedKeys, Eviction, Policy, QueuePlace};
use crate::{KeyId, PolicyKind};
use serde::{Deserialize, Serialize};

const PERSISTENT: u8 = 0;
const EXPIRING: u8 = 1;

/// Two queues in the order of the latest use: one for entries without an expiry, and one for those
/// with one. The former only keeps the order for a later change of policy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct VolatileLru {
    queues: [Queue; 2],
}

impl VolatileLru {
    fn queue(&mut self, queue: u8) -> &mut Queue {
        &mut self.queues[usize::from(queue)]
    }

    fn push(&mut self, queue: u8, entry: KeyId, size: u64) -> QueuePlace {
        QueuePlace {
            queue,
            place: self.queue(queue).push(entry, size),
            uses: 0,
        }
    }
}

impl Policy for VolatileLru {
    fn insert(&mut self, entry: KeyId, _: u64, size: u64) -> QueuePlace {
        self.push(PERSISTENT, entry, size)
    }

    fn access(&mut self, entry: KeyId, size: u64, position: QueuePlace) -> QueuePlace {
        self.remove(size, position);
        self.push(position.queue, entry, size)
    }

    fn resize(&mut self, position: QueuePlace, from: u64, to: u64) {
        self.queue(position.queue).resize(from, to);
    }

    fn remove(&mut self, size: u64, position: QueuePlace) {
        self.queue(position.queue).remove(position.place, size);
    }

    /// Chooses a victim, only for a change of the policy. The cache evicts from
    /// [`Eviction::expiring_by_use`].
    fn victim(&mut self, _: &mut dyn CachedKeys) -> Option<KeyId> {
        self.queues.iter().rev().find_map(Queue::oldest)
    }

    fn set_capacity(&mut self, _: u64) {}

    fn restore(&mut self, entry: KeyId, size: u64, position: QueuePlace) -> bool {
        let queue = self.queues.get_mut(usize::from(position.queue));
        position.uses == 0 && queue.is_some_and(|queue| queue.restore(position.place, entry, size))
    }
}

impl QueuePlace {
    /// Tells whether the entry is in the queue of expiring keys. Only valid under [`VolatileLru`].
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
        entries: &mut E,
        has_expiry: impl Fn(&E, KeyId) -> bool,
    ) {
        self.replace(Eviction::volatile_lru(self.capacity), entries, has_expiry);
    }

    /// Like [`Eviction::insert`], for an entry that may have an expiry.
    pub(crate) fn insert_by_expiry(
        &mut self,
        entry: KeyId,
        key_hash: u64,
        size: u64,
        has_expiry: bool,
    ) -> QueuePlace {
        match &mut self.active {
            ActivePolicy::VolatileLru(active) if has_expiry => {
                // Use up a place (a serial number) of the persistent queue too, as earlier releases
                // do. Snapshots and digests contain the places, so all releases must count alike.
                active.queue(PERSISTENT).skip_place();
                active.push(EXPIRING, entry, size)
            }
            _ => self.insert(entry, key_hash, size),
        }
    }

    /// Moves an entry to the other queue if a write added or removed its expiry. Returns its
    /// position.
    pub(crate) fn note_expiry(
        &mut self,
        entry: KeyId,
        size: u64,
        position: QueuePlace,
        has_expiry: bool,
    ) -> QueuePlace {
        match &mut self.active {
            ActivePolicy::VolatileLru(active) if position.has_expiry() != has_expiry => {
                active.remove(size, position);
                active.push(if has_expiry { EXPIRING } else { PERSISTENT }, entry, size)
            }
            _ => position,
        }
    }

    /// Returns the entries with an expiry, the least recently used one first. `None` under another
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
    fn a_new_entry_with_an_expiry_leaves_the_same_state_as_one_that_gets_it_afterwards() {
        let mut at_once = Eviction::volatile_lru(100);
        let mut afterwards = at_once.clone();
        for (id, has_expiry) in [(1, true), (2, false), (3, true)] {
            let entry = KeyId(id);
            let position = afterwards.insert(entry, id, 10);
            let position = afterwards.note_expiry(entry, 10, position, has_expiry);
            assert_eq!(
                at_once.insert_by_expiry(entry, id, 10, has_expiry),
                position
            );
            assert_eq!(at_once, afterwards);
        }
    }
}
