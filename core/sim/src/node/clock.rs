//! A server's own monotonic clock, which may drift and jump.
//!
//! The world counts simulated time; a server sees only its own clock. Between two changes a clock
//! is a straight line through the point of the last change, in integers without loss, so that
//! frequent changes add no rounding error.

use flotilla_types::{Duration, Instant};

/// Rates are in parts per million.
const MILLION: i128 = 1_000_000;

/// The clock of one machine. It runs while the machine is down.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Clock {
    /// How much faster than simulated time it runs, in parts per million; negative if slower.
    drift_ppm: i64,
    /// The simulated time of the last change.
    changed_at: Instant,
    /// The reading at `changed_at`, in millionths of a microsecond. Never negative.
    base_reading: i128,
    /// The offset of a recorded server's clock, in microseconds. It does not count as a fault.
    origin: i64,
}

impl Clock {
    /// The largest drift. It is far below a million, so a clock never stops and reaches every
    /// deadline.
    pub const MAX_DRIFT_PPM: i64 = 500_000;

    /// How much faster than simulated time it runs, in parts per million; negative if slower.
    #[must_use]
    pub fn drift_ppm(&self) -> i64 {
        self.drift_ppm
    }

    /// The simulated time of the last change.
    #[must_use]
    pub fn changed_at(&self) -> Instant {
        self.changed_at
    }

    /// Returns the reading at a moment of simulated time.
    #[must_use]
    pub fn at(&self, time: Instant) -> Instant {
        if self.is_untouched() {
            return time;
        }
        clamp(self.exactly_at(time) / MILLION)
    }

    /// Returns the first moment of simulated time at which the clock shows `reading` or more, so a
    /// timer never fires early. For a reading from before the last change, the result is as if the
    /// clock had always had its present rate, but not before the start of the run.
    #[must_use]
    pub fn when(&self, reading: Instant) -> Instant {
        if self.is_untouched() {
            return reading;
        }
        let ahead = i128::from(reading.0) * MILLION - self.base_reading;
        let rate = self.rate();
        let rounded_up = ahead.div_euclid(rate) + i128::from(ahead.rem_euclid(rate) > 0);
        clamp(i128::from(self.changed_at.0) + rounded_up)
    }

    /// Changes the clock's rate from `now` on.
    ///
    /// # Panics
    /// If the drift is beyond [`Clock::MAX_DRIFT_PPM`].
    pub(crate) fn set_drift(&mut self, now: Instant, ppm: i64) {
        assert!(
            (-Clock::MAX_DRIFT_PPM..=Clock::MAX_DRIFT_PPM).contains(&ppm),
            "a clock must not drift by {ppm} ppm"
        );
        self.start_line(now);
        self.drift_ppm = ppm;
    }

    pub(crate) fn jump_forward(&mut self, now: Instant, by: Duration) {
        self.start_line(now);
        self.base_reading += i128::from(by.0) * MILLION;
    }

    /// Sets the clock back, but not below zero.
    pub(crate) fn jump_back(&mut self, now: Instant, by: Duration) {
        self.start_line(now);
        self.base_reading = (self.base_reading - i128::from(by.0) * MILLION).max(0);
    }

    /// Sets the clock to the reading of a recorded server.
    pub(crate) fn align(&mut self, now: Instant, reading: Instant) {
        self.origin = (reading.0 as i64).wrapping_sub(now.0 as i64);
        self.base_reading = i128::from(self.origin) * MILLION;
    }

    /// Returns how many microseconds its faults had put it ahead at the last change; negative if
    /// behind.
    #[must_use]
    pub fn ahead(&self) -> i64 {
        let ahead =
            self.base_reading / MILLION - i128::from(self.changed_at.0) - i128::from(self.origin);
        i64::try_from(ahead).unwrap_or(i64::MAX)
    }

    /// Tells whether the clock never drifted or jumped. Nearly all clocks take this fast path.
    fn is_untouched(&self) -> bool {
        *self == Clock::default()
    }

    /// Starts a new straight line at `now`.
    fn start_line(&mut self, now: Instant) {
        self.base_reading = self.exactly_at(now);
        self.changed_at = now;
    }

    fn exactly_at(&self, time: Instant) -> i128 {
        let passed = i128::from(time.0) - i128::from(self.changed_at.0);
        (self.base_reading + passed * self.rate()).max(0)
    }

    /// Returns the clock's speed, in millionths of a microsecond per microsecond of simulated time.
    fn rate(&self) -> i128 {
        MILLION + i128::from(self.drift_ppm)
    }
}

/// Clamps to the range of times.
fn clamp(us: i128) -> Instant {
    Instant(u64::try_from(us.max(0)).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::Clock;
    use flotilla_types::{Duration, Instant};
    use proptest::prelude::*;

    const MAX: i64 = Clock::MAX_DRIFT_PPM;

    fn drifting(ppm: i64) -> Clock {
        let mut clock = Clock::default();
        clock.set_drift(Instant::ZERO, ppm);
        clock
    }

    #[test]
    fn an_unchanged_clock_shows_simulated_time() {
        let clock = Clock::default();
        for us in [0, 1, 999_999, 1 << 40, u64::MAX] {
            assert_eq!(clock.at(Instant(us)), Instant(us));
            assert_eq!(clock.when(Instant(us)), Instant(us));
        }
    }

    #[test]
    fn a_fast_clock_shows_more_and_reaches_a_deadline_sooner() {
        for (ppm, second, when) in [
            (10_000, 1_010_000, 990_100),
            (-10_000, 990_000, 1_010_102),
            (500_000, 1_500_000, 666_667),
            (-500_000, 500_000, 2_000_000),
        ] {
            let clock = drifting(ppm);
            assert_eq!(clock.at(Instant(1_000_000)), Instant(second), "{ppm}");
            assert_eq!(clock.when(Instant(1_000_000)), Instant(when), "{ppm}");
        }
    }

    #[test]
    fn a_clock_jumps_both_ways_but_not_beyond_its_start() {
        let mut clock = Clock::default();
        let second = Instant(1_000_000);
        clock.jump_forward(second, Duration::millis(400));
        assert_eq!(clock.at(second), Instant(1_400_000));
        assert_eq!(clock.when(Instant(1_500_000)), Instant(1_100_000));
        clock.jump_back(second, Duration::millis(900));
        assert_eq!(clock.at(Instant(1_000_001)), Instant(500_001));
        clock.jump_back(second, Duration::secs(3_600));
        assert_eq!(clock.at(second), Instant::ZERO);
        assert_eq!(clock.when(Instant(7)), Instant(1_000_007));
    }

    /// A thousand changes to the same rate lose nothing to rounding.
    #[test]
    fn frequent_changes_add_no_rounding_error() {
        let mut often = drifting(333_333);
        let never = drifting(333_333);
        for at in 1..1_000 {
            often.set_drift(Instant(at * 7), 333_333);
        }
        assert_eq!(often.at(Instant(10_000_001)), never.at(Instant(10_000_001)));
    }

    /// A clock after some changes, and the time of the last one.
    fn changed() -> impl Strategy<Value = (Clock, u64)> {
        let change = (0..10_000_000u64, -MAX..=MAX, 0..3u8, 0..4_000_000_000u64);
        prop::collection::vec(change, 0..8).prop_map(|changes| {
            let mut clock = Clock::default();
            let mut now = 0;
            for (later, ppm, what, by) in changes {
                now += later;
                match what {
                    0 => clock.set_drift(Instant(now), ppm),
                    1 => clock.jump_forward(Instant(now), Duration(by)),
                    _ => clock.jump_back(Instant(now), Duration(by)),
                }
            }
            (clock, now)
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_deadline_is_reached_at_the_first_possible_moment(
            (clock, now) in changed(),
            ahead in 1..5_000_000_000u64,
        ) {
            let deadline = Instant(clock.at(Instant(now)).0 + ahead);
            let wake = clock.when(deadline);
            prop_assert!(wake.0 > now);
            prop_assert!(clock.at(wake) >= deadline);
            prop_assert!(clock.at(Instant(wake.0 - 1)) < deadline);
        }

        #[test]
        fn between_changes_a_clock_never_goes_back(
            (clock, now) in changed(),
            times in prop::collection::vec(0..u64::MAX, 2..6),
        ) {
            let mut times: Vec<u64> = times.iter().map(|time| now.saturating_add(*time)).collect();
            times.sort_unstable();
            prop_assert!(times.iter().map(|time| clock.at(Instant(*time))).is_sorted());
        }
    }

    #[test]
    fn times_are_clamped_to_their_range() {
        for ppm in [-MAX, 0, MAX] {
            let mut clock = drifting(ppm);
            clock.jump_forward(Instant(u64::MAX), Duration(u64::MAX));
            assert_eq!(clock.at(Instant(u64::MAX)), Instant(u64::MAX));
            clock.jump_back(Instant(u64::MAX), Duration(u64::MAX));
            assert_eq!(drifting(ppm).when(Instant::ZERO), Instant::ZERO);
        }
        assert_eq!(drifting(-MAX).when(Instant(u64::MAX)), Instant(u64::MAX));
    }
}
