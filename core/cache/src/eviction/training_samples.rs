//! Collects training samples for the eviction model. Time is in *ticks*: one for each use of the
//! cache.
//!
//! The leader notes the features of some keys, and sees whether a client requests one again while
//! it observes it. It does not matter whether the key was evicted meanwhile, so the model does not
//! learn from its own decisions. Nothing here is replicated: a new leader starts without
//! observations, and its model continues with what it knows.

use super::Features;
use flotilla_types::{Map, Set};
use serde::{Deserialize, Serialize};

/// The maximum number of observations. Beyond it, the one that ends first is dropped.
const MAX_PENDING: usize = 40_000;
/// Ticks of observation for each live key, within the bounds below. That is longer than keys stay,
/// because the model must learn to tell rare requests from none.
const WATCHED_PER_KEY: u64 = 8;
const MIN_WATCHED: u64 = 500;
const MAX_WATCHED: u64 = 40_000;

/// The features of a key, and what happened next.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Sample {
    /// The features at the start of the observation.
    pub features: Features,
    pub outcome: Outcome,
}

/// What happened to a key while it was observed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Outcome {
    /// A client requested the key again.
    Requested {
        /// Ticks until the request.
        after: u64,
    },
    /// No client requested the key.
    NotRequested {
        /// Ticks of observation.
        within: u64,
    },
}

/// Observations in progress. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Feedback {
    last_number: u64,
    /// The observations, by the key's hash and a serial number.
    pending: Map<(u64, u64), Observation>,
    /// The tick at which each observation ends, followed by its key in `pending`.
    ends: Set<(u64, u64, u64)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Observation {
    began: u64,
    ends: u64,
    features: Features,
}

impl Feedback {
    /// Starts to observe a key. `tick` is now, and `live` is the number of live keys.
    pub fn observe(&mut self, key_hash: u64, features: Features, tick: u64, live: u64) {
        if self.pending.len() >= MAX_PENDING
            && let Some(first) = self.ends.first().copied()
        {
            self.ends.remove(&first);
            let (_, dropped_hash, number) = first;
            self.pending.remove(&(dropped_hash, number));
        }
        let watched = (live * WATCHED_PER_KEY).clamp(MIN_WATCHED, MAX_WATCHED);
        self.last_number += 1;
        let observation = Observation {
            began: tick,
            ends: tick + watched,
            features,
        };
        self.ends
            .insert((observation.ends, key_hash, self.last_number));
        self.pending
            .insert((key_hash, self.last_number), observation);
    }

    /// Ends all observations of a key that a client has requested, whether the cache had it or not.
    pub fn end_requested(&mut self, key_hash: u64, tick: u64) -> Vec<Sample> {
        let observation = self.pending.range((key_hash, 0)..=(key_hash, u64::MAX));
        let numbers: Vec<u64> = observation.map(|((_, number), _)| *number).collect();
        let mut samples = Vec::new();
        for number in numbers {
            let Some(observation) = self.pending.remove(&(key_hash, number)) else {
                continue;
            };
            self.ends.remove(&(observation.ends, key_hash, number));
            samples.push(Sample {
                features: observation.features,
                outcome: Outcome::Requested {
                    after: tick.saturating_sub(observation.began),
                },
            });
        }
        samples
    }

    /// Ends all observations whose time is over.
    pub fn end_overdue(&mut self, tick: u64) -> Vec<Sample> {
        let mut samples = Vec::new();
        while let Some((end, key_hash, number)) = self.ends.first().copied()
            && end < tick
        {
            self.ends.remove(&(end, key_hash, number));
            let observation = self.pending.remove(&(key_hash, number));
            let observation = observation.expect("what has an end is pending");
            samples.push(Sample {
                features: observation.features,
                outcome: Outcome::NotRequested {
                    within: end - observation.began,
                },
            });
        }
        samples
    }
}
