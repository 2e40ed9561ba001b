//! Chooses the best of the shadow caches, which simulate different eviction parameters. It compares
//! two by a sign test, in which only the requests count that one hit and the other missed.

use super::{COUNT, USUAL};
use serde::{Deserialize, Serialize};

/// The weight of a new request. Counts are in fixed point, so that they can decay.
const ONE: u32 = 256;
/// Each review reduces all counts by `1 / DECAY_DIVISOR`, so that old requests matter less.
const DECAY_DIVISOR: u32 = 64;

/// The lead that a challenger needs over the usual parameters (plain S3-FIFO) and over the chosen
/// ones, in standard deviations. The usual ones are chosen again as soon as they have any lead.
const OVER_USUAL: u64 = 3;
const OVER_CHOSEN: u64 = 1;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Scores {
    pub(super) chosen: usize,
    /// `wins[a][b]` weighs the requests that shadow cache `a` hit and `b` missed.
    wins: [[u32; COUNT]; COUNT],
    misses: [u32; COUNT],
    requests: u32,
    /// Misses of the usual or the chosen one since the latest review.
    unreviewed: u32,
}

impl Scores {
    pub(super) fn new(chosen: usize) -> Scores {
        Scores {
            chosen,
            ..Scores::default()
        }
    }

    /// Records one request, given which shadow caches missed it.
    pub(super) fn count(&mut self, missed: [bool; COUNT]) {
        let add = |count: &mut u32| *count = count.saturating_add(ONE);
        add(&mut self.requests);
        for loser in (0..COUNT).filter(|shadow| missed[*shadow]) {
            add(&mut self.misses[loser]);
            for winner in (0..COUNT).filter(|shadow| !missed[*shadow]) {
                add(&mut self.wins[winner][loser]);
            }
        }
        if missed[USUAL] || missed[self.chosen] {
            self.unreviewed = self.unreviewed.saturating_add(1);
        }
    }

    /// Reviews the choice and decays the counts, once there were `misses` misses since the last
    /// review, or before the counts overflow.
    pub(super) fn review_after(&mut self, misses: u64) {
        if u64::from(self.unreviewed) < misses && self.requests < u32::MAX / 2 {
            return;
        }

        if self.leads(USUAL, self.chosen, 0) {
            self.chosen = USUAL;
        }
        let best = (0..COUNT)
            .min_by_key(|shadow| self.misses[*shadow])
            .unwrap_or(USUAL);
        if self.leads(best, USUAL, OVER_USUAL) && self.leads(best, self.chosen, OVER_CHOSEN) {
            self.chosen = best;
        }

        let counts = self
            .wins
            .as_flattened_mut()
            .iter_mut()
            .chain(&mut self.misses);
        for count in counts.chain([&mut self.requests]) {
            *count -= count.div_ceil(DECAY_DIVISOR);
        }
        self.unreviewed = 0;
    }

    /// Tells whether `one` beats `other` by more than `deviations` standard deviations. Between
    /// equals, `won - lost` has the variance `won + lost`.
    fn leads(&self, one: usize, other: usize, deviations: u64) -> bool {
        let [won, lost] = [self.wins[one][other], self.wins[other][one]].map(u64::from);
        // Both sides are squared to avoid a root. That squares the fixed-point scale on the left,
        // so the right needs another factor `ONE`.
        won.saturating_sub(lost).pow(2) > deviations.pow(2) * (won + lost) * u64::from(ONE)
    }

    /// Returns each shadow cache's miss ratio, in thousandths.
    pub(super) fn miss_ratios(&self) -> [u32; COUNT] {
        self.misses
            .map(|misses| (1_000 * u64::from(misses) / u64::from(self.requests.max(1))) as u32)
    }
}
