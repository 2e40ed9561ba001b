//! S3-FIFO (Yang and others, "FIFO Queues are All You Need for Cache Eviction", SOSP 2023).
//!
//! New entries start in a small queue. At its end, entries with at least two uses move to the main
//! queue. The others are evicted, and their keys are remembered as ghosts. A ghost that returns
//! enters the main queue at once. The main queue is a clock with two bits.
//!
//! The numbers are those of libCacheSim: the small queue has a tenth of the capacity, and ghosts
//! stand for nine tenths of it. As there, new entries that do not fit into the small queue enter
//! the main queue until the first eviction: a cache that fills for the first time says little about
//! its keys.

use super::ghosts::Ghosts;
use super::queue::Queue;
use super::{Entries, Policy, Position, Remnant};
use crate::EntryId;
use serde::{Deserialize, Serialize};

/// Uses with part an entry moves from the small queue to the main queue.
const USES_TO_STAY: u8 = 2;
/// Uses are counted in two bits.
const USES_COUNTED: u8 = 3;

/// The names of the queues in a [`Position`].
const SMALL: u8 = 0;
const MAIN: u8 = 1;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct S3Fifo {
    capacity: u64,
    small: Queue,
    main: Queue,
    ghosts: Ghosts,
    /// Whether any entry was ever evicted.
    evicted: bool,
}

impl S3Fifo {
    pub(super) fn new(capacity: u64) -> S3Fifo {
        S3Fifo {
            capacity,
            small: Queue::default(),
            main: Queue::default(),
            ghosts: Ghosts::default(),
            evicted: false,
        }
    }

    fn small_bound(&self) -> u64 {
        self.capacity / 10
    }

    fn main_bound(&self) -> u64 {
        self.capacity - self.small_bound()
    }

    fn ghost_bound(&self) -> u64 {
        self.capacity / 10 * 9
    }

    fn queue(&mut self, name: u8) -> &mut Queue {
        match name {
            SMALL => &mut self.small,
            _ => &mut self.main,
        }
    }
}

impl Policy for S3Fifo {
    fn insert(&mut self, entry: EntryId, key_hash: u64, size: u64) -> Position {
        let known = self.ghosts.take(key_hash);
        let filling = !self.evicted && self.small.bytes() >= self.small_bound();
        let queue = if known || filling { MAIN } else { SMALL };
        Position {
            queue,
            place: self.queue(queue).push(entry, size),
            uses: 0,
        }
    }

    fn access(&mut self, _: EntryId, (_, position): (u64, Position)) -> Position {
        Position {
            uses: (position.uses + 1).min(USES_COUNTED),
            ..position
        }
    }

    fn resize(&mut self, position: Position, from: u64, to: u64) {
        self.queue(position.queue).resize(from, to);
    }

    fn remove(&mut self, (size, position): (u64, Position)) {
        self.queue(position.queue).remove(position.place, size);
    }

    fn victim(&mut self, entries: &mut dyn Entries) -> Option<EntryId> {
        self.evicted = true;
        loop {
            let from_main = self.main.bytes() > self.main_bound() || self.small.is_empty();
            let queue = if from_main { &self.main } else { &self.small };
            let entry = queue.oldest()?;
            let (size, position) = entries.known(entry);
            let uses = match (from_main, position.uses) {
                (true, 0) => return Some(entry),
                (true, uses) => uses - 1,
                (false, USES_TO_STAY..) => 0,
                (false, _) => {
                    let bound = self.ghost_bound();
                    self.ghosts.insert(entries.key_hash(entry), size, bound);
                    return Some(entry);
                }
            };
            self.remove((size, position));
            let place = self.main.push(entry, size);
            let queue = MAIN;
            entries.set_position(entry, Position { queue, place, uses });
        }
    }

    fn set_capacity(&mut self, capacity: u64) {
        self.capacity = capacity;
        self.ghosts.shrink(self.ghost_bound());
    }

    fn restore(&mut self, entry: EntryId, (size, position): (u64, Position)) -> bool {
        let Position { queue, place, uses } = position;
        let possible = queue <= MAIN && uses <= USES_COUNTED;
        possible && self.queue(queue).restore(place, entry, size)
    }

    fn remnant_from(&self, from: u64) -> Option<(u64, Remnant)> {
        let (place, (key_hash, size)) = self.ghosts.at_or_after(from)?;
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
        self.ghosts.restore(place, (key_hash, size))
    }

    fn ghosts(&self) -> u64 {
        self.ghosts.len()
    }

    fn is_whole(&self) -> bool {
        self.ghosts.bytes() <= self.ghost_bound()
    }
}
