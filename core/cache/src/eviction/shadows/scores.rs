//! Chooses among the shadow caches by a sign test: of two, only the requests count that one has hit
//! and the other missed.

use super::{COUNT, USUAL};
use serde::{Deserialize, Serialize};

/// What a request counts at first. Each review takes this part away.
const ONE: u32 = 256;
const FADING_PART: u32 = 64;

/// The lead that other parameters need, in standard deviations. The usual ones return with any
/// lead.
const OVER_USUAL: u64 = 3;
const OVER_CHOSEN: u64 = 1;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Scores {
    pub(super) chosen: usize,
    /// The requests that the first has hit and the second missed.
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

    /// Chooses anew if there were so many misses.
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
            *count -= count.div_ceil(FADING_PART);
        }
        self.unreviewed = 0;
    }

    fn leads(&self, one: usize, other: usize, deviations: u64) -> bool {
        let [won, lost] = [self.wins[one][other], self.wins[other][one]].map(u64::from);
        won.saturating_sub(lost).pow(2) > deviations.pow(2) * (won + lost) * u64::from(ONE)
    }

    /// In thousandths.
    pub(super) fn miss_ratios(&self) -> [u32; COUNT] {
        self.misses
            .map(|misses| (1_000 * u64::from(misses) / u64::from(self.requests.max(1))) as u32)
    }
}
