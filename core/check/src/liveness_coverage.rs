//! How much simulated time each liveness invariant has judged.
//!
//! Such an invariant demands nothing without a healthy majority, or for a while after a fault. If
//! these exemptions grow, it passes without checking anything. So a moment counts as *judged* only
//! if a cluster that had made no progress for long would fail the invariant then.
//!
//! A share refers to the whole time of the runs that have the invariant's subject. For example, a
//! run without an altered cache doesn't count for "Repair". Waiting for a deadline is not judged
//! time, so an invariant with a deadline of 10 s judges only 4 s of a fault that lasts for 14 s.

use flotilla_types::{Duration, SmallMap};

/// The judged time of each liveness invariant, by its name.
#[derive(Clone, Debug, Default)]
pub struct JudgedTime(SmallMap<&'static str, Share>);

#[derive(Clone, Copy, Debug, Default)]
struct Share {
    judged: Duration,
    /// The number of spans that `judged` consists of.
    samples: u64,
    /// The whole time of the runs that have the invariant.
    watched: Duration,
}

impl JudgedTime {
    /// Records whether the invariant `name` has judged `span`. A run has the invariants that it has
    /// counted at least once.
    pub(super) fn count(&mut self, span: Duration, name: &'static str, is_judged: bool) {
        let share = self.0.get_or_default(name);
        if is_judged {
            share.judged = share.judged + span;
            share.samples += 1;
        }
    }

    /// Sets the length of the run, which includes any time in which an invariant was turned off.
    pub(super) fn set_run_length(&mut self, length: Duration) {
        for share in self.0.values_mut() {
            share.watched = length;
        }
    }

    pub fn add(&mut self, other: &JudgedTime) {
        for (name, added) in other.0.iter() {
            let share = self.0.get_or_default(name);
            share.judged = share.judged + added.judged;
            share.samples += added.samples;
            share.watched = share.watched + added.watched;
        }
    }

    /// Returns each invariant with the number of samples that it has judged. A part of one, such as
    /// "Late (leaders)", has the name of the whole here.
    pub(super) fn samples(&self) -> impl Iterator<Item = (&'static str, u64)> {
        self.0.iter().map(|(&name, share)| {
            let whole = name.split_once(" (").map_or(name, |(whole, _)| whole);
            (whole, share.samples)
        })
    }

    /// Returns each invariant with the percentage of its runs' time that it has judged.
    pub fn percentages(&self) -> impl Iterator<Item = (&'static str, f64)> + '_ {
        self.0.iter().map(|(name, share)| {
            let fraction = share.judged.0 as f64 / share.watched.0.max(1) as f64;
            (*name, 100.0 * fraction)
        })
    }
}
