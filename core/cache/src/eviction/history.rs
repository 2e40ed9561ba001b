//! The usage history of keys: the model's input, and the choice of keys to ask it about.
//!
//! Its clock ticks once for each use of the cache, so it is the same on all servers. Keys that left
//! are remembered for a while by their hash (ghosts), and continue their history when they return.

use crate::KeyId;
use flotilla_types::{Map, NumberMap, Set};
use serde::{Deserialize, Serialize};

/// How many of the latest gaps between *returns* (uses after a pause) are remembered.
pub(crate) const GAPS: usize = 3;
/// Ghosts for each live key, and their minimum.
const GHOSTS_PER_KEY: usize = 4;
const MIN_GHOSTS: usize = 4_096;
/// At this number of uses, the counts and the age of a key are halved. So old uses count less and
/// less, and what a model learned about counts stays true as a cache gets older.
const USES_TO_HALVE: u32 = 64;
/// Uses of a key count as one return if they are at most `live keys / BURST_DIVISOR` ticks apart.
const BURST_DIVISOR: u64 = 64;

/// What the model learns about a key. Ticks count uses of the whole cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Features {
    /// Ticks since its latest use.
    pub recency: u64,
    /// Ticks in which `frequency` uses happened.
    pub age: u64,
    /// Uses of the key, including the insertion and those before it left and returned. Halved
    /// together with the age, so at most 63.
    pub frequency: u32,
    /// Uses after a pause; uses in quick succession count as one.
    pub returns: u32,
    pub size: u64,
    /// Ticks between the latest returns, the newest gap first.
    pub gaps: [Option<u32>; GAPS],
    /// In microseconds of log time; `None` if it does not expire.
    pub time_to_expiry: Option<u64>,
}

/// The usage of all live keys, and of keys that left recently. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct History {
    tick: u64,
    #[serde(skip)]
    live: NumberMap<Usage>,
    /// All live keys by consecutive numbers, for random choices; each knows its slot.
    #[serde(skip)]
    slots: NumberMap<KeyId>,
    /// Live keys by class and latest use, so the first of a class is its least recently used one.
    #[serde(skip)]
    classes: Set<(u8, u64, KeyId)>,
    #[serde(skip)]
    ghosts: Map<u64, Past>,
    /// The latest use and the key's hash of each ghost.
    #[serde(skip)]
    ghost_order: Set<(u64, u64)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Usage {
    #[serde(skip)]
    key_hash: u64,
    #[serde(skip)]
    size: u64,
    past: Past,
    slot: u64,
}

/// What is remembered when the key leaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Past {
    /// The tick of the first use, moved forward when counts are halved.
    first: u64,
    /// The tick of the latest use.
    last: u64,
    frequency: u32,
    returns: u32,
    gaps: [Option<u32>; GAPS],
}

impl Past {
    /// Records a use. Uses within `burst` ticks count as one return.
    fn record_use(&mut self, tick: u64, burst: u64) {
        let gap = tick - self.last;
        if gap > burst {
            self.gaps.rotate_right(1);
            self.gaps[0] = Some(u32::try_from(gap).unwrap_or(u32::MAX));
            self.returns += 1;
        }
        self.last = tick;
        self.frequency += 1;
        if self.frequency >= USES_TO_HALVE {
            self.frequency /= 2;
            self.returns /= 2;
            self.first += (tick - self.first) / 2;
        }
    }
}

impl Usage {
    /// Returns what `History::classes` sorts the key by. Keys of a class differ in little but
    /// recency. The class is the binary logarithm of the size and the number of uses (one, two,
    /// three to seven, more).
    fn class_key(&self, id: KeyId) -> (u8, u64, KeyId) {
        let octave = self.size.max(1).ilog2() as u8;
        let uses = match self.past.frequency {
            0..=1 => 0,
            2 => 1,
            3..=7 => 2,
            8.. => 3,
        };
        (octave * 4 + uses, self.past.last, id)
    }
}

impl History {
    pub(super) fn insert(&mut self, id: KeyId, key_hash: u64, size: u64) {
        self.tick += 1;
        let tick = self.tick;
        let burst = self.burst();

        let past = match self.ghosts.remove(&key_hash) {
            Some(mut past) => {
                self.ghost_order.remove(&(past.last, key_hash));
                past.record_use(tick, burst);
                past
            }
            None => Past {
                first: tick,
                last: tick,
                frequency: 1,
                returns: 0,
                gaps: [None; GAPS],
            },
        };

        let slot = self.slots.len() as u64;
        self.slots.insert(slot, id);
        let usage = Usage {
            key_hash,
            size,
            past,
            slot,
        };
        self.classes.insert(usage.class_key(id));
        self.live.insert(id.0, usage);
    }

    pub(super) fn access(&mut self, id: KeyId) {
        let burst = self.burst();
        if let Some(usage) = self.live.get_mut(id.0) {
            self.tick += 1;
            self.classes.remove(&usage.class_key(id));
            usage.past.record_use(self.tick, burst);
            self.classes.insert(usage.class_key(id));
        }
    }

    pub(super) fn resize(&mut self, id: KeyId, size: u64) {
        if let Some(usage) = self.live.get_mut(id.0)
            && usage.size != size
        {
            self.classes.remove(&usage.class_key(id));
            usage.size = size;
            self.classes.insert(usage.class_key(id));
        }
    }

    pub(super) fn remove(&mut self, id: KeyId) {
        let Some(usage) = self.live.remove(id.0) else {
            return;
        };
        self.classes.remove(&usage.class_key(id));

        // Keep the slots consecutive: the key of the last slot moves into the freed one.
        let last = self.slots.remove(self.slots.len() as u64 - 1);
        let newest = last.expect("slots have consecutive numbers");
        if newest != id {
            self.slots.insert(usage.slot, newest);
            let moved = self.live.get_mut(newest.0);
            moved.expect("what has a slot is live").slot = usage.slot;
        }

        if let Some(former) = self.ghosts.insert(usage.key_hash, usage.past) {
            self.ghost_order.remove(&(former.last, usage.key_hash));
        }
        self.ghost_order.insert((usage.past.last, usage.key_hash));

        let bound = MIN_GHOSTS.max(GHOSTS_PER_KEY * self.live.len());
        while self.ghosts.len() > bound {
            let oldest = *self.ghost_order.first().expect("it has every ghost");
            self.ghost_order.remove(&oldest);
            let (_, key_hash) = oldest;
            self.ghosts.remove(&key_hash);
        }
    }

    /// Returns the number of ticks within which uses count as one return.
    fn burst(&self) -> u64 {
        self.live.len() as u64 / BURST_DIVISOR
    }

    /// Returns the bytes that count towards `maxmemory`: a fixed estimate for each key and ghost.
    /// The first `MIN_GHOSTS` are free.
    pub(super) fn memory(&self) -> u64 {
        const KEY_BYTES: u64 = 192;
        const GHOST_BYTES: u64 = 144;

        KEY_BYTES * self.live.len() as u64
            + GHOST_BYTES * self.ghosts.len().saturating_sub(MIN_GHOSTS) as u64
    }

    pub(super) fn tick(&self) -> u64 {
        self.tick
    }

    pub(super) fn last_used(&self, id: KeyId) -> Option<u64> {
        Some(self.live.get(id.0)?.past.last)
    }

    pub(super) fn features(&self, id: KeyId, time_to_expiry: Option<u64>) -> Option<Features> {
        let usage = self.live.get(id.0)?;
        Some(Features {
            recency: self.tick - usage.past.last,
            age: self.tick - usage.past.first,
            frequency: usage.past.frequency,
            returns: usage.past.returns,
            size: usage.size,
            gaps: usage.past.gaps,
            time_to_expiry,
        })
    }

    /// Returns the least recently used key of each class, which is the best victim of its class.
    /// The list starts at another class at each tick, so that a short list covers all classes in
    /// turn.
    pub(super) fn oldest_of_classes(&self) -> Vec<KeyId> {
        let mut found = Vec::new();
        let mut from = (0, 0, KeyId(0));
        while let Some((class, _, id)) = self.classes.range(from..).next() {
            found.push(*id);
            let Some(next) = class.checked_add(1) else {
                break;
            };
            from = (next, 0, KeyId(0));
        }
        if !found.is_empty() {
            let first = self.tick % found.len() as u64;
            found.rotate_left(first as usize);
        }
        found
    }

    /// Draws live keys at random, seeded by the tick. The same one may occur twice.
    pub(super) fn random_ids(&self) -> impl Iterator<Item = KeyId> {
        let slots = self.slots.len() as u64;
        let draws = (0..slots).map(move |draw| {
            let bits = mix(mix(self.tick).wrapping_add(draw));
            // Scale the random bits to `0..slots`.
            ((u128::from(bits) * u128::from(slots)) >> 64) as u64
        });
        draws.map(|slot| self.slots[slot])
    }
}

/// The finalizer of SplitMix64: every bit of the input changes half of the bits of the output.
pub(super) fn mix(bits: u64) -> u64 {
    let bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ (bits >> 31)
}

/// Snapshots.
impl History {
    pub(super) fn usage(&self, id: KeyId) -> Option<Usage> {
        self.live.get(id.0).copied()
    }

    pub(super) fn ghost_from(&self, key_hash: u64) -> Option<(u64, Past)> {
        let mut rest = self.ghosts.range(key_hash..);
        rest.next().map(|(key_hash, past)| (*key_hash, *past))
    }

    /// Restores a live key; false if that is impossible.
    pub(super) fn restore(&mut self, id: KeyId, key_hash: u64, size: u64, usage: Usage) -> bool {
        let usage = Usage {
            key_hash,
            size,
            ..usage
        };
        self.classes.insert(usage.class_key(id));
        self.live.insert(id.0, usage);
        self.slots.insert(usage.slot, id).is_none() && self.is_valid(usage.past)
    }

    /// Restores a ghost; false if that is impossible.
    pub(super) fn restore_ghost(&mut self, key_hash: u64, past: Past) -> bool {
        self.ghost_order.insert((past.last, key_hash));
        self.ghosts.insert(key_hash, past).is_none() && self.is_valid(past)
    }

    fn is_valid(&self, past: Past) -> bool {
        let counts = past.returns < past.frequency && past.frequency < USES_TO_HALVE;
        past.first <= past.last && past.last <= self.tick && counts
    }

    /// Tells whether the slots have consecutive numbers.
    pub(super) fn is_consistent(&self) -> bool {
        let last = self.slots.last().map(|(slot, _)| slot);
        last.is_none_or(|last| last == self.slots.len() as u64 - 1)
    }
}
