//! S3-FIFO (Yang and others, "FIFO Queues are All You Need for Cache Eviction", SOSP 2023).
//!
//! New keys start in a small queue. At its end, keys with at least two uses move to the main queue.
//! The others are evicted, and their hashes are remembered as ghosts. A ghost that returns enters
//! the main queue at once. At the end of the main queue, a key without uses is evicted, and any
//! other goes round again with one use less.
//!
//! The numbers are those of libCacheSim: the small queue has a tenth of the capacity, and ghosts
//! stand for nine tenths of it. As there, new keys that do not fit into the small queue enter the
//! main queue until the first eviction: a cache that fills for the first time says little about its
//! keys. The learned policy chooses other [`Parameters`].

use super::ghosts::{Ghost, Ghosts};
use super::queue::Queue;
use super::{CachedKeys, Parameters, Policy, QueuePlace, Remnant};
use crate::KeyId;
use crate::state::Size;
use serde::{Deserialize, Serialize};

/// Uses are counted in two bits.
const MAX_USES: u8 = 3;

/// The names of the queues in a [`QueuePlace`].
const SMALL: u8 = 0;
const MAIN: u8 = 1;

/// The most uses that a key gets or needs for its size.
const MAX_SIZE_USES: u8 = 8;
/// The most ghosts that the learned policy drops in one call. New parameters may leave no room for
/// any ghost, and dropping all at once would stall the server.
const FORGOTTEN_AT_ONCE: u64 = 256;

/// Stands in for the [`Parameters`] of plain S3-FIFO. It adds nothing to a snapshot or a digest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Fixed;

impl From<Fixed> for Option<Parameters> {
    fn from(_: Fixed) -> Option<Parameters> {
        None
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct S3Fifo<P = Fixed> {
    capacity: u64,
    small: Queue,
    main: Queue,
    ghosts: Ghosts,
    /// Whether any key was ever evicted.
    evicted: bool,
    #[serde(default)]
    pub(super) learned: P,
}

impl S3Fifo {
    /// Converts to the learned policy, and keeps the queues.
    pub(super) fn with_parameters(self) -> S3Fifo<Parameters> {
        S3Fifo {
            capacity: self.capacity,
            small: self.small,
            main: self.main,
            ghosts: self.ghosts,
            evicted: self.evicted,
            learned: Parameters::USUAL,
        }
    }
}

impl<P: Copy + Into<Option<Parameters>>> S3Fifo<P> {
    pub(super) fn with(learned: P, capacity: u64) -> S3Fifo<P> {
        S3Fifo {
            capacity,
            small: Queue::default(),
            main: Queue::default(),
            ghosts: Ghosts::default(),
            evicted: false,
            learned,
        }
    }

    fn parameters(&self) -> Parameters {
        self.learned.into().unwrap_or_default()
    }

    pub(super) fn size(&self) -> Size {
        Size {
            keys: self.small.len() + self.main.len(),
            bytes: self.small.bytes() + self.main.bytes(),
        }
    }

    fn small_bound(&self) -> u64 {
        let percent = u64::from(self.parameters().small_percent);
        // This is `capacity * percent / 100` without overflow.
        self.capacity / 100 * percent + self.capacity % 100 * percent / 100
    }

    fn main_bound(&self) -> u64 {
        self.capacity - self.small_bound()
    }

    fn ghost_bound(&self) -> u64 {
        if self.parameters().has_ghosts {
            self.capacity / 10 * 9
        } else {
            0
        }
    }

    fn shrink_ghosts(&mut self) {
        let keys = if self.parameters().prefers_small {
            self.size().keys * 9 / 10
        } else {
            u64::MAX
        };
        let at_once = self.learned.into().map_or(u64::MAX, |_| FORGOTTEN_AT_ONCE);
        self.ghosts.shrink(self.ghost_bound(), keys, at_once);
    }

    pub(super) fn halve_ghosts(&mut self) {
        self.ghosts
            .shrink(u64::MAX, self.ghosts.len() / 2, u64::MAX);
    }

    /// Returns the uses that a small key is credited, and the extra uses that a large key needs. At
    /// least one of the two is 0.
    fn uses_for(&self, size: u64) -> (u8, u8) {
        if !self.parameters().prefers_small {
            return (0, 0);
        }
        let key_memory = Size::of_key(size).memory();
        let mean = self.size().memory() / self.size().keys;
        // 10/7 is about the root of 2, so the logarithm is rounded to the nearest integer, and not
        // down.
        let doublings =
            |from: u64, to: u64| (to * 10 / 7 / from).checked_ilog2().unwrap_or(0) as u8;
        (
            doublings(key_memory, mean).min(MAX_SIZE_USES),
            doublings(mean, key_memory).min(MAX_SIZE_USES),
        )
    }

    /// Tells whether a use raises the count of the key at this place.
    pub(super) fn counts_use(&self, place: QueuePlace) -> bool {
        let is_ignored = self.parameters().ignores_bursts
            && place.queue == SMALL
            && self.small.is_in_newest_quarter(place.serial);
        place.uses < MAX_USES && !is_ignored
    }

    fn queue(&mut self, name: u8) -> &mut Queue {
        match name {
            SMALL => &mut self.small,
            _ => &mut self.main,
        }
    }
}

impl<P: Copy + Into<Option<Parameters>>> Policy for S3Fifo<P> {
    fn insert(&mut self, id: KeyId, key_hash: u64, size: u64) -> QueuePlace {
        let was_ghost = self.ghosts.take(key_hash);
        let filling = !self.evicted && self.small.bytes() >= self.small_bound();
        let queue = if was_ghost || filling { MAIN } else { SMALL };
        QueuePlace {
            queue,
            serial: self.queue(queue).push(id, size),
            uses: 0,
        }
    }

    fn access(&mut self, _: KeyId, _: u64, place: QueuePlace) -> QueuePlace {
        QueuePlace {
            uses: place.uses + u8::from(self.counts_use(place)),
            ..place
        }
    }

    fn resize(&mut self, place: QueuePlace, from: u64, to: u64) {
        self.queue(place.queue).resize(from, to);
    }

    fn remove(&mut self, size: u64, place: QueuePlace) {
        self.queue(place.queue).remove(place.serial, size);
    }

    fn victim(&mut self, keys: &mut dyn CachedKeys) -> Option<KeyId> {
        self.evicted = true;
        loop {
            let from_main = self.main.bytes() > self.main_bound() || self.small.is_empty();
            let queue = if from_main { &self.main } else { &self.small };
            let id = queue.oldest()?;
            let (size, place) = keys.size_and_place(id);
            let (credited, needed) = self.uses_for(size);

            // Return the key as the victim, or compute the uses with which it goes to the back of
            // the main queue.
            let uses_to_stay = self.parameters().uses_to_stay.saturating_add(needed);
            let uses = if from_main {
                if place.uses <= needed {
                    return Some(id);
                }
                place.uses - needed - 1
            } else if place.uses + credited >= uses_to_stay {
                credited
            } else {
                let bound = self.ghost_bound();
                self.ghosts.insert(keys.key_hash(id), size, bound);
                self.shrink_ghosts();
                return Some(id);
            };

            self.remove(size, place);
            let serial = self.main.push(id, size);
            let queue = MAIN;
            keys.set_place(
                id,
                QueuePlace {
                    queue,
                    serial,
                    uses,
                },
            );
        }
    }

    fn set_capacity(&mut self, capacity: u64) {
        self.capacity = capacity;
        self.shrink_ghosts();
    }

    fn restore(&mut self, id: KeyId, size: u64, place: QueuePlace) -> bool {
        let QueuePlace {
            queue,
            serial,
            uses,
        } = place;
        let max_uses = self.learned.into().map_or(MAX_USES, |_| MAX_SIZE_USES);
        let possible = queue <= MAIN && uses <= max_uses;
        possible && self.queue(queue).restore(serial, id, size)
    }

    fn remnant_from(&self, from: u64) -> Option<(u64, Remnant)> {
        let (place, Ghost { key_hash, size }) = self.ghosts.at_or_after(from)?;
        let ghost = Remnant::Evicted {
            place,
            key_hash,
            size,
        };
        Some((place + 1, ghost))
    }

    fn remember(&mut self, remnant: &Remnant) -> bool {
        let Remnant::Evicted {
            place,
            key_hash,
            size,
        } = *remnant
        else {
            return false;
        };
        self.ghosts.restore(place, key_hash, size)
    }

    fn ghosts(&self) -> u64 {
        self.ghosts.len()
    }

    fn is_consistent(&self) -> bool {
        match self.learned.into() {
            Some(parameters) => parameters.are_valid(),
            None => self.ghosts.bytes() <= self.ghost_bound(),
        }
    }
}
