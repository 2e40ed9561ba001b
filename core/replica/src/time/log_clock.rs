//! Estimates log time with this server's clock.
//!
//! Each log entry says at what log time it was proposed. Between entries, a server adds what its
//! own clock measures: a follower since the newest entry that it applied, so drift does not add up,
//! and a leader since it began to lead. So log time depends only on how fast clocks run, not on
//! what they show, and a new leader continues where the last one was (LogCabin's cluster time;
//! dissertation, section 6.3). Log time stops while no server runs.
//!
//! If the host has a calendar, that decides (`calendar.rs`), and this estimate only keeps log time
//! running when clocks are set back. It then runs as slowly as a correct clock may, so that it
//! never gets ahead.

use flotilla_types::{Duration, Instant, LogTime};
use serde::{Deserialize, Serialize};

/// Log time and local time at the same moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LogClock {
    time: LogTime,
    at: Instant,
    /// How much faster than true time the local clock is taken to run.
    drift_ppm: u64,
}

impl LogClock {
    pub(super) fn new(time: LogTime, at: Instant) -> LogClock {
        LogClock {
            time,
            at,
            drift_ppm: 0,
        }
    }

    pub(super) fn set(&mut self, time: LogTime, at: Instant) {
        self.time = time;
        self.at = at;
    }

    pub(super) fn slow_down(&mut self, drift_ppm: u64) {
        self.drift_ppm = drift_ppm;
    }

    pub(super) fn estimate(self, now: Instant) -> LogTime {
        let passed = now.since(self.at).0;
        let lost = u128::from(passed) * u128::from(self.drift_ppm)
            / u128::from(1_000_000 + self.drift_ppm);
        self.time + Duration(passed - lost as u64)
    }

    /// The local time at which log time reaches `time`. In the past if it already has.
    pub(super) fn instant_of(self, time: LogTime) -> Instant {
        self.at + time.since(self.time)
    }

    /// Follows the time of an applied entry. A leader stamped its own entries with this clock some
    /// time ago, so only a later stamp changes its clock.
    pub(super) fn observe(&mut self, stamp: LogTime, now: Instant, leads: bool) {
        if !leads || stamp > self.estimate(now) {
            self.set(stamp, now);
        }
    }

    /// Skips the time since `before`, because the server's clock has jumped.
    pub(super) fn jumped(&mut self, before: Instant, now: Instant) {
        self.set(self.estimate(before), now);
    }
}

#[cfg(test)]
mod tests {
    use super::LogClock;
    use flotilla_types::{Instant, LogTime};

    #[test]
    fn a_follower_uses_the_time_of_the_log_and_a_leader_its_clock() {
        let mut clock = LogClock::new(LogTime(0), Instant(1_000));
        clock.observe(LogTime(500), Instant(2_000), false);
        assert_eq!(clock.estimate(Instant(2_100)), LogTime(600));
        clock.observe(LogTime(400), Instant(2_200), true);
        assert_eq!(clock.estimate(Instant(2_200)), LogTime(700));
        clock.observe(LogTime(900), Instant(2_200), true);
        assert_eq!(clock.estimate(Instant(2_201)), LogTime(901));
        assert_eq!(clock.instant_of(LogTime(950)), Instant(2_250));
        assert_eq!(clock.instant_of(LogTime(1)), Instant(2_200));
    }

    #[test]
    fn a_clock_jump_does_not_change_log_time() {
        let mut clock = LogClock::new(LogTime(0), Instant(1_000));
        clock.jumped(Instant(1_100), Instant(9_000_000));
        assert_eq!(clock.estimate(Instant(9_000_050)), LogTime(150));
        clock.jumped(Instant(9_000_050), Instant(10));
        assert_eq!(clock.estimate(Instant(20)), LogTime(160));
    }
}
