//! Counts the answers for which the linearizability check reached a verdict. Its search gives up
//! when there are too many possible orders, and then claims nothing about the open answers.

use flotilla_core::check::{Check, Checker};
use std::fmt;

/// A sweep fails if more answers in a million stay undecided.
const MAX_UNDECIDED_PPM: u64 = 1_000;

/// Smaller sweeps are measured against this many answers, so that one unlucky run can't fail them.
const MIN_ANSWERS: u64 = 200_000;

#[derive(Clone, Copy, Debug, Default)]
pub struct VerdictCounts {
    pub answers: u64,
    pub undecided: u64,
    /// Searches that were given up. Each leaves the answers undecided that were open then.
    pub given_up: u64,
}

impl VerdictCounts {
    pub fn of(checker: &Checker) -> VerdictCounts {
        let undecided = checker.undecided_answers();
        let given_up = checker.undecided();
        // The answer at which a search gave up counts as both compared and undecided, so subtract
        // it once.
        let answers = checker.compared(Check::Linearizable) + undecided - given_up;
        VerdictCounts {
            answers,
            undecided,
            given_up,
        }
    }

    pub fn add(&mut self, other: VerdictCounts) {
        self.answers += other.answers;
        self.undecided += other.undecided;
        self.given_up += other.given_up;
    }

    pub fn are_too_few(self) -> bool {
        self.undecided * 1_000_000 > self.answers.max(MIN_ANSWERS) * MAX_UNDECIDED_PPM
    }
}

impl fmt::Display for VerdictCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let VerdictCounts {
            answers, undecided, ..
        } = *self;
        let percent = undecided as f64 * 100.0 / answers.max(1) as f64;
        let limit = MAX_UNDECIDED_PPM as f64 / 10_000.0;
        write!(
            f,
            "linearizability is undecided for {undecided} of {answers} replies: {percent:.3}%, and the limit is {limit}% of at least {MIN_ANSWERS}"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::{MAX_UNDECIDED_PPM, VerdictCounts};

    #[test]
    fn a_share_above_the_limit_fails() {
        let of_million = |undecided| VerdictCounts {
            answers: 1_000_000,
            undecided,
            given_up: 1,
        };
        assert!(!of_million(MAX_UNDECIDED_PPM).are_too_few());
        assert!(of_million(MAX_UNDECIDED_PPM + 1).are_too_few());
    }
}
