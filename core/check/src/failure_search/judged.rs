//! How much simulated time each liveness invariant has judged.
//!
//! Such an invariant demands nothing without a healthy majority, or for a while after a fault. If
//! these exemptions grow, it passes without checking anything. So a moment counts as *judged* only
//! if a cluster that had made no progress for long would fail the invariant then.

use flotilla_types::{Duration, SmallMap};

/// The judged time of each liveness invariant, by its name.
#[derive(Clone, Debug, Default)]
pub struct JudgedTime(SmallMap<&'static str, Share>);

#[derive(Clone, Copy, Debug, Default)]
struct Share {
    judged: Duration,
    /// The whole time of the runs that have the invariant.
    watched: Duration,
}

impl JudgedTime {
    /// Counts `span` for each of the invariants, which come with whether they have judged it.
    pub(super) fn count(&mut self, span: Duration, invariants: &[(&'static str, bool)]) {
        for &(name, is_judged) in invariants {
            let share = self.0.get_or_default(name);
            share.watched = share.watched + span;
            if is_judged {
                share.judged = share.judged + span;
            }
        }
    }

    pub fn add(&mut self, other: &JudgedTime) {
        for (name, added) in other.0.iter() {
            let share = self.0.get_or_default(name);
            share.judged = share.judged + added.judged;
            share.watched = share.watched + added.watched;
        }
    }

    /// Returns each invariant with the percentage of its runs' time that it has judged.
    pub fn percentages(&self) -> impl Iterator<Item = (&'static str, f64)> + '_ {
        self.0.iter().map(|(name, share)| {
            let fraction = share.judged.0 as f64 / share.watched.0.max(1) as f64;
            (*name, 100.0 * fraction)
        })
    }
}
