//! Decides whether the runs of A and B show a difference, and whether those of A are like the real
//! incident.
//!
//! The two runs with one seed are a pair. They show a difference if a two-sided sign test over the
//! pairs gives p ≤ 0.01, and the typical values differ in the same direction. It is a large one if
//! they are a tenth apart, or two points of a percentage. Equal settings give equal pairs, and so
//! never a claim.

use super::measure::{Measure, Unit};
use flotilla_frame::model::{Measured, RunOutcome};
use std::cmp::Ordering;

const SIGNIFICANCE: f64 = 0.01;
const MIN_RATIO: f64 = 1.1;
const MIN_PPM: f64 = 20_000.0;
/// A simulation is like the real incident within this factor.
const ALIKE_RATIO: f64 = 2.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Verdict {
    /// In how many pairs B has more, and in how many less.
    pub more: u32,
    pub less: u32,
    pub pairs: u32,
    /// The typical values of A and B.
    pub typical: [f64; 2],
    pub unit: Unit,
}

impl Measure {
    pub fn of(self, measured: &[Option<Measured>]) -> Option<Measured> {
        *measured.get(self as usize)?
    }

    /// Returns the seeds of one side with their values, the smallest value first.
    pub fn runs(self, outcomes: &[RunOutcome], side: usize) -> Vec<(u32, Measured)> {
        let side_runs = outcomes.iter().filter(|run| run.side == side);
        let mut runs =
            Vec::from_iter(side_runs.filter_map(|run| Some((run.seed, self.of(&run.measured)?))));
        runs.sort_by_key(|(seed, measured)| (measured.value, *seed));
        runs
    }

    /// Returns the median of the sorted `runs`. For counts, which are often mostly 0, it returns
    /// the mean.
    pub fn typical(self, runs: &[(u32, Measured)]) -> Option<f64> {
        let middle = runs.len().checked_sub(1)? / 2..=runs.len() / 2;
        let runs = if self.unit() == Unit::Count {
            runs
        } else {
            &runs[middle]
        };
        let sum: f64 = runs.iter().map(|(_, measured)| measured.value as f64).sum();
        Some(sum / runs.len() as f64)
    }

    pub fn verdict(self, outcomes: &[RunOutcome]) -> Option<Verdict> {
        let [a, b] = [0, 1].map(|side| self.runs(outcomes, side));
        let mut verdict = Verdict {
            more: 0,
            less: 0,
            pairs: 0,
            typical: [self.typical(&a)?, self.typical(&b)?],
            unit: self.unit(),
        };
        for (seed, in_b) in &b {
            if let Some((_, other)) = a.iter().find(|(other, _)| other == seed) {
                verdict.pairs += 1;
                verdict.more += u32::from(in_b.value > other.value);
                verdict.less += u32::from(in_b.value < other.value);
            }
        }
        Some(verdict)
    }

    /// Tells whether the `real` value is close to those of `runs`, which used the recorded
    /// settings.
    pub fn is_like(self, real: u64, runs: &[(u32, Measured)]) -> bool {
        let Some(typical) = self.typical(runs) else {
            return true;
        };
        let Some(((_, least), (_, most))) = runs.first().zip(runs.last()) else {
            return true;
        };

        // Tolerate a difference of `slack` (microseconds, or commands for `Failed`), which can come
        // from what is not simulated, such as the time that a command takes.
        let slack = match self {
            Measure::Elections => return (typical - real as f64).abs() < 0.5,
            Measure::LongestWait => 50_000.0,
            Measure::UsualWait | Measure::ReadWait | Measure::WriteWait => 2_000.0,
            Measure::Failed => 3.0,
            Measure::CatchUp => 200_000.0,
            _ => 0.0,
        };
        let low = typical.min(real as f64);
        let high = typical.max(real as f64);
        (least.value..=most.value).contains(&real) || high <= (low * ALIKE_RATIO).max(low + slack)
    }
}

/// Returns the probability that fair coins fall at least this unevenly.
fn sign_test(heads: u32, tails: u32) -> f64 {
    // Sum the binomial coefficients of one tail, double for both tails, and divide by 2^throws.
    let throws = heads + tails;
    let mut ways = 1.0;
    let mut sum = 1.0;
    for fewer in 1..=heads.min(tails) {
        ways *= f64::from(throws + 1 - fewer) / f64::from(fewer);
        sum += ways;
    }
    (0..throws).fold(2.0 * sum, |chance, _| chance / 2.0)
}

impl Verdict {
    /// Tells whether B is greater or less than A, or `Equal` if the runs show no difference.
    pub fn difference(&self) -> Ordering {
        let [a, b] = self.typical;
        let direction = self.more.cmp(&self.less);
        if b.total_cmp(&a) == direction && sign_test(self.more, self.less) <= SIGNIFICANCE {
            direction
        } else {
            Ordering::Equal
        }
    }

    pub fn is_large(&self) -> bool {
        let [a, b] = self.typical;
        self.difference().is_ne()
            && match self.unit {
                Unit::Ppm => (a - b).abs() >= MIN_PPM,
                _ => a.max(b) >= a.min(b) * MIN_RATIO,
            }
    }
}
