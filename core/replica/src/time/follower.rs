//! A follower knows how late its estimate of log time can be.
//!
//! The time in a leader's request says nothing about how long the request was on its way, or
//! waited while the follower was paused. So the follower adds a reading of its own clock to its
//! answer, and the leader returns that at once with the log time. This time lies within the round
//! trip. Without a recent and quick measurement, the follower answers only stale reads.
//!
//! No entry gets its time from here, so a follower's clocks can't let a key expire.
//!
//! A measurement lasts for 3 s. Stale reads need only one since the server's start, however slow,
//! so their time may be late by a whole round trip. Without a leader it falls behind by up to 2% of
//! the time that passes. If a suspension of the machine stops the monotonic clock, it counts only
//! from the next measurement on.

use super::log_clock::LogClock;
use super::{ANSWER_LASTS, Time};
use crate::shared::Shared;
use flotilla_types::{CalendarTime, Duration, Instant, LogTime};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct FollowerTime {
    /// The reading that the leader is to return.
    asked: Option<Instant>,
    /// When the newest round trip began and ended.
    measured: Option<(Instant, Instant)>,
    /// The estimate of log time, from the newest measurement, or from before a pause.
    clock: Option<LogClock>,
}

impl FollowerTime {
    /// Drops the measurement, because the server can't know how long ago it has read its clock.
    pub(super) fn forget_measurement(&mut self) {
        self.asked = None;
        self.measured = None;
    }

    pub(super) fn estimate(&self, now: Instant) -> LogTime {
        self.clock
            .map_or(LogTime::ZERO, |clock| clock.estimate(now))
    }
}

impl Time {
    /// The reading that the leader is to return, if this server measures.
    pub(crate) fn ask(&mut self, shared: &Shared, now: Instant) -> Option<Instant> {
        if !self.follows_calendar(shared) {
            return None;
        }
        self.follower.asked = Some(now);
        Some(now)
    }

    /// Completes a measurement, when the leader has returned the reading `sent_at`. Returns whether
    /// that tells the time. A slow measurement does so only for stale reads.
    pub(crate) fn measure_time(
        &mut self,
        shared: &Shared,
        now: Instant,
        sent_at: Instant,
        time: LogTime,
    ) -> bool {
        let follower = &mut self.follower;
        let is_quick = now.since(sent_at) <= shared.config.raft.election_timeout_max;
        if follower.asked != Some(sent_at) {
            return false;
        }
        follower.asked = None;

        if is_quick {
            follower.measured = Some((sent_at, now));
        } else if follower.clock.is_some() && follower.estimate(now) >= time {
            return false;
        }
        self.set_follower_clock(shared, time, now);
        true
    }

    fn set_follower_clock(&mut self, shared: &Shared, time: LogTime, at: Instant) {
        let mut clock = LogClock::new(time, at);
        clock.slow_down(shared.config.raft.clock_drift_ppm);
        self.follower.clock = Some(clock);
    }

    /// How much later the leader's log time can be than this follower's. `None` if it does not
    /// know.
    pub(super) fn time_lag(&self, shared: &Shared, now: Instant) -> Option<Duration> {
        let (sent_at, returned_at) = self.follower.measured?;
        let age = now.since(sent_at);
        if age > ANSWER_LASTS {
            return None;
        }

        // The drift counts twice: this clock may be slow, while the estimate assumes that it is
        // fast.
        let drift = 2 * age.0 * shared.config.raft.clock_drift_ppm / 1_000_000;
        Some(returned_at.since(sent_at) + Duration(drift))
    }

    /// Adds a pause to the follower's estimate. The monotonic clock has jumped since the last step,
    /// when the calendar showed `before`. As far as the calendar has moved too, that was a pause,
    /// and stale reads must count it even if no leader answers.
    pub(super) fn count_pause(
        &mut self,
        shared: &Shared,
        now: Instant,
        before: Option<CalendarTime>,
    ) {
        if !self.follows_calendar(shared) {
            return;
        }
        let Some((before, calendar)) = before.zip(self.own_calendar(now)) else {
            return;
        };

        // First set the clock to the best estimate at the last step, then let it run for the pause.
        let last = shared.called_at;
        let estimate = self.follower.estimate(last);
        self.set_follower_clock(shared, estimate.max(self.log_clock.estimate(last)), last);
        let paused = now.since(last).min(calendar.since(before));
        self.set_follower_clock(shared, self.follower.estimate(last + paused), now);
    }
}

#[cfg(test)]
mod tests;
