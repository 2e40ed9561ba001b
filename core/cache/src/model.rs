//! A model that learns how soon clients request a key again.
//!
//! From [`Features`], the model estimates the rate at which clients request a key, per tick (one
//! use of the cache). A key is worth its rate for each byte, and the key of least worth is the best
//! victim. This is the hit density of LHD (Beckmann and others, NSDI 2018), here as a regression
//! over many features: the logarithm of the rate is the sum of one weight from each of a few tables
//! of crossed bins.
//!
//! A sample says how long the leader observed a key and whether a client requested it in that time.
//! Given the rate, that is a censored Poisson process: a key without a request counts as not
//! requested *so far*. The weights follow the gradient of the likelihood, one sample at a time, and
//! the steps of a weight shrink the more it has moved (AdaGrad). All arithmetic uses integers, so
//! the same samples give the same model on every target.
//!
//! Read `fixed_point.rs` for the arithmetic, `bins.rs` for the tables, then [`Model::learn`].

mod bins;
mod encoding;
mod fixed_point;

pub use encoding::DecodeError;

use crate::eviction::{Features, Outcome, Sample};
use bins::{WEIGHTS, bins};
use fixed_point::{ONE, exp2, log2};
use flotilla_types::List;

/// The score of the best victim.
pub const MAX_SCORE: u32 = 1_000_000;

/// The rate before anything is known: once in 2^12 ticks, as a logarithm.
const INITIAL_RATE: i64 = -12 * ONE;
/// Added to the age of every key, so that a new one does not seem to be requested all the time.
const ADDED_AGE: u64 = 64;
/// The number of samples after which the initial guess has no influence. Half or twice as many work
/// as well.
const SAMPLES_TO_TRUST: u64 = 8_192;
/// The largest step of a weight, for its first sample. Larger steps follow the latest samples too
/// closely, as several weights move for each sample.
const STEP: i64 = ONE / 8;
/// Errors count up to this, so that one surprise does not undo what many samples taught.
const MAX_ERROR: i64 = 2 * ONE;
/// The largest magnitude of a weight, in fixed point.
const MAX_WEIGHT: i64 = 12 * ONE;
/// Score points for each doubling of the cost per hit. Rates from 2^-36 to 2^14 and sizes up to
/// 2^40 bytes fit into the range, far beyond what occurs.
const POINTS_PER_OCTAVE: i64 = 12_000;
/// Shifts the cost, so that costs down to 2^-8 still get a positive score.
const OCTAVES_BELOW_ZERO: i64 = 8 * ONE;

/// The learned weights. Cloning is cheap.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Model {
    /// The [`WEIGHTS`] weights of all tables.
    weights: List<Weight>,
    samples: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Weight {
    /// The addend to the logarithm of the rate, in fixed point.
    value: i32,
    /// The sum of the squares of all errors that moved this weight, in fixed point.
    moved: u32,
}

impl Default for Model {
    fn default() -> Model {
        Model {
            weights: std::iter::repeat_n(Weight::default(), WEIGHTS).collect(),
            samples: 0,
        }
    }
}

impl Model {
    /// Creates an untrained model, which prefers to keep small keys.
    #[must_use]
    pub fn new() -> Model {
        Model::default()
    }

    #[must_use]
    pub fn samples(&self) -> u64 {
        self.samples
    }

    /// Returns the logarithm of the requests per tick, in fixed point.
    fn rate(&self, features: &Features) -> i64 {
        let weights = bins(features).map(|bin| i64::from(self.weights[bin].value));
        prior(features, self.samples) + weights.into_iter().sum::<i64>()
    }

    /// Moves the weights by one sample.
    pub fn learn(&mut self, sample: &Sample) {
        let (seen, watched) = match sample.outcome {
            Outcome::Requested { after } => (ONE, after),
            Outcome::NotRequested { within } => (0, within),
        };
        let expected = exp2(self.rate(&sample.features) + log2(watched));
        let error = (seen - expected).clamp(-MAX_ERROR, MAX_ERROR);
        let square = (error * error / ONE) as u32;
        for bin in bins(&sample.features) {
            let weight = &mut self.weights[bin];
            weight.moved = weight.moved.saturating_add(square);
            let moved = (i64::from(weight.moved) * ONE).isqrt();
            // The added half keeps the divisor above 0 for a weight that has not moved yet.
            let value = i64::from(weight.value) + STEP * error / (moved + ONE / 2);
            weight.value = value.clamp(-MAX_WEIGHT, MAX_WEIGHT) as i32;
        }
        self.samples += 1;
    }

    /// Scores a key from 0 (keep the key) to [`MAX_SCORE`] (evict it first): the logarithm of the
    /// cost of keeping the key, in bytes times ticks for each hit.
    #[must_use]
    pub fn score(&self, features: &Features) -> u32 {
        let cost = log2(features.size) - self.rate(features) + OCTAVES_BELOW_ZERO;
        let points = cost * POINTS_PER_OCTAVE / ONE;
        points.clamp(0, i64::from(MAX_SCORE)) as u32
    }
}

/// Returns the initial guess of the rate, as a logarithm: how often clients requested the key since
/// it came (hyperbolic caching: Blankstein and others, ATC 2017). It helps while the weights know
/// little and disturbs once they know more, so it fades.
fn prior(features: &Features, samples: u64) -> i64 {
    let age = features.age.max(features.recency) + ADDED_AGE;
    let guess = log2(u64::from(features.frequency)) - log2(age);
    let samples_left = SAMPLES_TO_TRUST.saturating_sub(samples) as i64;
    INITIAL_RATE + (guess - INITIAL_RATE) * samples_left / SAMPLES_TO_TRUST as i64
}

#[cfg(test)]
mod tests;
