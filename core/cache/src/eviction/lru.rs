//! LRU: evicts the least recently used entry.

use super::queue::Queue;
use super::{CachedKeys, Policy, QueuePlace};
use crate::KeyId;
use serde::{Deserialize, Serialize};

/// One queue, in the order of the latest use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Lru {
    queue: Queue,
}

/// Returns the position for a place in the queue. LRU has one queue, and counts no uses.
fn at(place: u64) -> QueuePlace {
    QueuePlace {
        queue: 0,
        place,
        uses: 0,
    }
}

impl Policy for Lru {
    fn insert(&mut self, entry: KeyId, _: u64, size: u64) -> QueuePlace {
        at(self.queue.push(entry, size))
    }

    fn access(&mut self, entry: KeyId, size: u64, position: QueuePlace) -> QueuePlace {
        self.remove(size, position);
        at(self.queue.push(entry, size))
    }

    fn resize(&mut self, _: QueuePlace, from: u64, to: u64) {
        self.queue.resize(from, to);
    }

    fn remove(&mut self, size: u64, position: QueuePlace) {
        self.queue.remove(position.place, size);
    }

    fn victim(&mut self, _: &mut dyn CachedKeys) -> Option<KeyId> {
        self.queue.oldest()
    }

    fn set_capacity(&mut self, _: u64) {}

    fn restore(&mut self, entry: KeyId, size: u64, position: QueuePlace) -> bool {
        let place = position.place;
        self.queue.restore(place, entry, size) && position == at(place)
    }
}
