//! Learns which [`Parameters`] miss least, from shadow caches.
//!
//! A shadow cache has no values. It gets the requests for a sample of the keys, and the same share
//! of the limits, so it misses about as often as the whole cache would with its parameters
//! (Waldspurger and others, "Cache Modeling and Optimization using Miniature Simulations", ATC
//! 2017). Only the leader has them, and nothing here is replicated. So a new leader keeps the
//! cache's parameters, and begins with empty shadow caches.

mod checkpoint;
mod scores;
#[cfg(test)]
mod tests;

use super::history::mix;
use super::s3_fifo::S3Fifo;
use super::{CachedKeys, GHOST_MEMORY, Parameters, Policy, QueuePlace};
use crate::{Config, KeyId};
use flotilla_types::Map;
use scores::Scores;
use serde::{Deserialize, Serialize};

const COUNT: usize = 10;

/// The parameters of the shadow caches: first plain S3-FIFO (the *usual* ones), then from those
/// that favor frequent keys to those that favor recent ones.
const CANDIDATES: [Parameters; COUNT] = {
    const fn with(small_percent: u8, has_ghosts: bool, ignores_bursts: bool) -> Parameters {
        Parameters {
            small_percent,
            uses_to_stay: 1,
            has_ghosts,
            ignores_bursts,
            prefers_small: false,
        }
    }
    const fn by_size(other: Parameters) -> Parameters {
        Parameters {
            prefers_small: true,
            ..other
        }
    }
    [
        Parameters::USUAL,
        with(2, true, false),
        by_size(with(2, true, false)),
        with(10, false, false),
        by_size(with(10, false, false)),
        with(30, false, true),
        with(30, true, true),
        by_size(with(30, true, true)),
        with(70, false, false),
        by_size(with(70, false, false)),
    ]
};
/// The index of the usual parameters in `CANDIDATES`.
const USUAL: usize = 0;

/// The sample is halved when the usual shadow cache has more than `MAX_KEYS` keys, or all together
/// have more than `MAX_REMEMBERED` keys and ghosts (remembered evicted keys).
const MAX_KEYS: u64 = 4_096;
const MAX_REMEMBERED: u64 = 50_000;
/// The sample is doubled when the shadow caches are full with fewer keys than this.
const MIN_KEYS: usize = 512;
/// The most halvings of the sample. By then, its share of any limit is 0.
const MAX_HALVINGS: u8 = 48;

/// The choice is reviewed whenever misses have replaced `1 / REVIEW_DIVISOR` of a shadow cache's
/// keys, but not before `MIN_MISSES` misses.
const REVIEW_DIVISOR: u64 = 8;
const MIN_MISSES: u64 = 16;

/// The shadow caches and their scores. Cloning is cheap.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "checkpoint::Stored", try_from = "checkpoint::Stored")]
pub struct Shadows {
    /// The sample has the keys whose hashes end with so many zero bits.
    halvings: u8,
    /// The keys that at least one shadow cache has, by their hashes, which are also their ids.
    keys: Map<u64, Key>,
    policies: [S3Fifo<Parameters>; COUNT],
    scores: Scores,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Key {
    size: u32,
    places: [Option<QueuePlace>; COUNT],
}

/// The keys, as the shadow cache with this number sees them.
struct KeysOf<'a> {
    shadow: usize,
    keys: &'a mut Map<u64, Key>,
}

impl CachedKeys for KeysOf<'_> {
    fn size_and_place(&self, id: KeyId) -> (u64, QueuePlace) {
        let key = &self.keys[&id.0];
        (
            key.size.into(),
            key.places[self.shadow].expect("it is in a queue"),
        )
    }

    fn key_hash(&self, id: KeyId) -> u64 {
        id.0
    }

    fn set_place(&mut self, id: KeyId, place: QueuePlace) {
        self.keys.get_mut(&id.0).expect("it is in a queue").places[self.shadow] = Some(place);
    }
}

impl Shadows {
    /// Creates empty shadows for a cache with `keys` keys. `present` stays chosen until other
    /// parameters prove better.
    #[must_use]
    pub fn new(present: Parameters, keys: u64) -> Shadows {
        let chosen = CANDIDATES
            .iter()
            .position(|candidate| *candidate == present);
        Shadows {
            halvings: (keys / MAX_KEYS).checked_ilog2().unwrap_or(0) as u8,
            keys: Map::new(),
            policies: CANDIDATES.map(|parameters| S3Fifo::with(parameters, u64::MAX)),
            scores: Scores::new(chosen.unwrap_or(USUAL)),
        }
    }

    #[must_use]
    pub fn chosen(&self) -> Parameters {
        CANDIDATES[self.scores.chosen]
    }

    /// Returns the parameters of each shadow cache, and how many of a thousand recent requests it
    /// has missed.
    pub fn miss_ratios(&self) -> impl Iterator<Item = (Parameters, u32)> {
        CANDIDATES.into_iter().zip(self.scores.miss_ratios())
    }

    /// Tells whether a key is in the sample.
    #[must_use]
    pub fn samples(&self, key_hash: u64) -> bool {
        mix(key_hash).trailing_zeros() >= self.halvings.into()
    }

    /// Records that a client has found or written a key of `size` bytes. A miss counts through the
    /// write that follows it.
    pub fn request(&mut self, key_hash: u64, size: u64, limits: &Config) {
        if !self.samples(key_hash) {
            return;
        }

        // Like the cache, the shadow caches refuse a key that alone exceeds a limit.
        let smallest = self
            .share(limits.maxmemory)
            .min(self.share(limits.capacity_bytes));
        if size > smallest {
            return self.remove(key_hash);
        }
        let Ok(size) = u32::try_from(size) else {
            return self.remove(key_hash);
        };

        let before = self.use_key(key_hash, size);
        let missed = before.places.map(|place| place.is_none());
        let mut is_full = false;
        for shadow in (0..COUNT).filter(|shadow| missed[*shadow] || size > before.size) {
            is_full |= self.make_room(shadow, limits);
        }

        self.scores.count(missed);
        let usual_keys = self.policies[USUAL].size().keys;
        self.scores
            .review_after(MIN_MISSES.max(usual_keys / REVIEW_DIVISOR));

        if usual_keys > MAX_KEYS || self.remembered() > MAX_REMEMBERED {
            self.halve_sample();
        } else if is_full && self.keys.len() < MIN_KEYS && self.remembered() < MAX_KEYS {
            self.halvings = self.halvings.saturating_sub(1);
        }
    }

    /// Removes a key that was deleted or has expired.
    pub fn remove(&mut self, key_hash: u64) {
        let key = self.keys.remove(&key_hash).unwrap_or_default();
        for (policy, place) in self.policies.iter_mut().zip(key.places) {
            if let Some(place) = place {
                policy.remove(key.size.into(), place);
            }
        }
    }

    /// Scales a limit down to the sample. A limit of 0 means none.
    fn share(&self, limit: u64) -> u64 {
        if limit == 0 {
            u64::MAX
        } else {
            limit >> self.halvings
        }
    }

    fn remembered(&self) -> u64 {
        self.keys.len() as u64 + self.policies.iter().map(Policy::ghosts).sum::<u64>()
    }

    /// Uses or inserts the key in every shadow cache, and returns its former state.
    fn use_key(&mut self, key_hash: u64, size: u32) -> Key {
        let before = self.keys.get(&key_hash).copied().unwrap_or_default();
        let id = KeyId(key_hash);
        let bytes = u64::from(size);
        let places = core::array::from_fn(|shadow| {
            let policy = &mut self.policies[shadow];
            let Some(place) = before.places[shadow] else {
                return Some(policy.insert(id, key_hash, bytes));
            };
            policy.resize(place, before.size.into(), bytes);
            Some(policy.access(id, bytes, place))
        });
        self.keys.insert(key_hash, Key { size, places });
        before
    }

    /// Evicts from one shadow cache until it fits. Returns whether it evicted anything.
    fn make_room(&mut self, shadow: usize, limits: &Config) -> bool {
        let bytes = self.share(limits.capacity_bytes);
        let memory = self.share(limits.maxmemory);
        let policy = &mut self.policies[shadow];
        let before = policy.size();

        while policy.size().bytes > bytes
            || policy.size().memory() + GHOST_MEMORY * policy.ghosts() > memory
        {
            // The policy sizes its queues as shares of its capacity, so tell it how much really
            // fits.
            policy.set_capacity(policy.size().bytes);
            let keys = &mut self.keys;
            let Some(victim) = policy.victim(&mut KeysOf { shadow, keys }) else {
                break;
            };
            let key = self.keys.get_mut(&victim.0).expect("it is in a queue");
            let place = key.places[shadow].take().expect("it is in this queue");
            policy.remove(key.size.into(), place);
            if key.places == [None; COUNT] {
                self.keys.remove(&victim.0);
            }
        }

        policy.size() != before
    }

    fn halve_sample(&mut self) {
        self.halvings = MAX_HALVINGS.min(self.halvings + 1);
        let others = self.keys.keys().copied().filter(|key| !self.samples(*key));
        for key in Vec::from_iter(others) {
            self.remove(key);
        }
        self.policies.iter_mut().for_each(S3Fifo::halve_ghosts);
    }
}
