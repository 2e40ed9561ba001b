//! LRU: evicts the least recently used key.

use super::queue::Queue;
use super::{CachedKeys, Policy, QueuePlace};
use crate::KeyId;
use serde::{Deserialize, Serialize};

/// One queue, in the order of the latest use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Lru {
    queue: Queue,
}

/// Returns the place that has this serial number. LRU has one queue, and counts no uses.
fn at(serial: u64) -> QueuePlace {
    QueuePlace {
        queue: 0,
        serial,
        uses: 0,
    }
}

impl Policy for Lru {
    fn insert(&mut self, id: KeyId, _: u64, size: u64) -> QueuePlace {
        at(self.queue.push(id, size))
    }

    fn access(&mut self, id: KeyId, size: u64, place: QueuePlace) -> QueuePlace {
        self.remove(size, place);
        at(self.queue.push(id, size))
    }

    fn resize(&mut self, _: QueuePlace, from: u64, to: u64) {
        self.queue.resize(from, to);
    }

    fn remove(&mut self, size: u64, place: QueuePlace) {
        self.queue.remove(place.serial, size);
    }

    fn victim(&mut self, _: &mut dyn CachedKeys) -> Option<KeyId> {
        self.queue.oldest()
    }

    fn set_capacity(&mut self, _: u64) {}

    fn restore(&mut self, id: KeyId, size: u64, place: QueuePlace) -> bool {
        let serial = place.serial;
        self.queue.restore(serial, id, size) && place == at(serial)
    }
}
