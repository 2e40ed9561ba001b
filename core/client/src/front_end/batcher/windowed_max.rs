//! The highest of the values that were seen lately.

use flotilla_types::{Duration, Instant};

/// A maximum that forgets. It keeps a value for at least one period, and at most two.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct WindowedMax<T> {
    /// The number of the present period.
    period: u64,
    present: T,
    before: T,
}

impl<T: Copy + Default + Ord> WindowedMax<T> {
    pub(super) fn get(&self) -> T {
        self.present.max(self.before)
    }

    pub(super) fn add(&mut self, value: T) {
        self.present = self.present.max(value);
    }

    /// Replaces all values by this one.
    pub(super) fn set(&mut self, value: T) {
        self.present = value;
        self.before = T::default();
    }

    /// Forgets the values that are too old, if a period has this length.
    pub(super) fn advance(&mut self, now: Instant, length: Duration) {
        let period = now.0 / length.0.max(1);
        // Shift once for each period that has passed. Two shifts clear both values.
        for _ in (self.period..period).take(2) {
            self.before = std::mem::take(&mut self.present);
        }
        self.period = period;
    }
}
