//! *Log time* is the cluster's clock, by which keys and sessions expire. The leader adds it to each
//! entry, and every server estimates it to answer reads.
//!
//! This module doesn't know how readings of other clocks travel (`status/`), and proposes no entry
//! itself. Start with [`Time::log_time`]. It takes the latest of three sources: `log_clock.rs`,
//! `calendar.rs` and `follower.rs`. `advance.rs` lets keys expire while no client writes.

mod advance;
mod calendar;
mod follower;
mod log_clock;

pub(crate) use advance::TimeAdvance;
pub(crate) use calendar::Reading;
pub(crate) use follower::FollowerTime;
pub(crate) use log_clock::LogClock;

use crate::shared::Shared;
use flotilla_cache::{Command, StampedCommand};
use flotilla_types::{CalendarTime, Duration, Instant, LogTime, NodeId, SmallMap};

/// How long another server's answer tells the time. It outlasts two lost rounds of statuses.
pub(crate) const ANSWER_LASTS: Duration = Duration::secs(3);

#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct Time {
    log_clock: LogClock,
    /// What the calendar clock showed, and when.
    calendar: Option<(CalendarTime, Instant)>,
    /// What a leader has heard of the other members' calendar clocks.
    readings: SmallMap<NodeId, Reading>,
    calendars_disagree: bool,
    /// Who has told this server the time since its last start, election or pause.
    told_by: Option<Source>,
    /// Whether it has known the time since its start.
    was_known: bool,
    follower: FollowerTime,
    advance: TimeAdvance,
}

/// From whom a server knows the time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) enum Source {
    Leader,
    /// A majority has answered this server, which leads.
    Majority,
}

impl Time {
    pub(crate) fn new(time: LogTime, now: Instant) -> Time {
        Time {
            log_clock: LogClock::new(time, now),
            calendar: None,
            readings: SmallMap::new(),
            calendars_disagree: false,
            told_by: None,
            was_known: false,
            follower: FollowerTime::default(),
            advance: TimeAdvance::default(),
        }
    }

    /// See [`Replica::log_time`](crate::Replica::log_time).
    pub(crate) fn log_time(&self, shared: &Shared, now: Instant) -> LogTime {
        let stamp = self.stamp_time(shared, now);
        if self.told_by == Some(Source::Majority) {
            stamp
        } else {
            stamp.max(rounded(shared, self.follower.estimate(now)))
        }
    }

    /// The log time that this server would add to an entry now.
    pub(crate) fn stamp_time(&self, shared: &Shared, now: Instant) -> LogTime {
        rounded(shared, self.exact_log_time(shared, now))
    }

    /// Returns the time of [`Time::stamp_time`] before it is rounded.
    pub(crate) fn exact_log_time(&self, shared: &Shared, now: Instant) -> LogTime {
        let estimate = self.log_clock.estimate(now).max(shared.cache.time());
        estimate.max(self.calendar_log_time(shared, now).unwrap_or_default())
    }

    /// Tells whether log time follows the calendar. A follower then measures it by round trips.
    pub(crate) fn follows_calendar(&self, shared: &Shared) -> bool {
        self.calendar.is_some() && shared.bootstrap_state.is_some()
    }

    /// Follows the time of a command that is about to be applied.
    pub(crate) fn observe_stamp(
        &mut self,
        shared: &Shared,
        stamped: &StampedCommand,
        now: Instant,
    ) {
        if let Command::Found(_) = stamped.command {
            // A founding has no time. From here on, an earlier estimate could only be ahead of
            // the calendar, so fall back to the time of the last applied entry.
            if self.calendar.is_some() && shared.bootstrap_state.is_none() {
                self.log_clock.set(shared.cache.time(), now);
            }
            return;
        }

        let knows_better = shared.leads_in().is_some() || self.follows_calendar(shared);
        self.log_clock.observe(stamped.time, now, knows_better);
    }

    /// Slows the estimate once the calendar decides. Call it after each change of what
    /// [`Time::follows_calendar`] says.
    pub(crate) fn set_clock_rate(&mut self, shared: &Shared) {
        if self.follows_calendar(shared) {
            self.log_clock.slow_down(shared.config.raft.clock_drift_ppm);
        }
    }

    /// Estimates log time by this server's monotonic clock alone.
    pub(crate) fn own_estimate(&self, now: Instant) -> LogTime {
        self.log_clock.estimate(now)
    }

    /// Sets the estimate to the time in the leader's request.
    pub(crate) fn set(&mut self, time: LogTime, now: Instant) {
        self.log_clock.set(time, now);
    }

    /// Replaces what this leader has estimated alone by the majority's time.
    pub(crate) fn adopt_majority(&mut self, shared: &Shared, now: Instant) {
        self.log_clock.set(self.exact_log_time(shared, now), now);
        self.follower = FollowerTime::default();
    }

    /// Handles a jump of the monotonic clock since the last step, when the calendar showed
    /// `before`.
    pub(crate) fn on_clock_jump(
        &mut self,
        shared: &Shared,
        now: Instant,
        before: Option<CalendarTime>,
    ) {
        self.count_pause(shared, now, before);
        self.log_clock.jumped(shared.called_at, now);
    }

    /// Tells whether the server has learned the time since its last start, election or pause.
    pub(crate) fn is_known(&self) -> bool {
        self.told_by.is_some()
    }

    /// Tells whether the server has ever known the time since its start.
    pub(crate) fn was_known(&self) -> bool {
        self.was_known
    }

    pub(crate) fn learn(&mut self, source: Source) {
        self.told_by = Some(source);
        self.was_known = true;
    }

    /// Marks the time as unknown, because the answers of a majority are missing. The readings stay.
    pub(crate) fn lose_majority(&mut self) {
        self.told_by = None;
    }

    /// Drops all readings and measurements, because they say nothing about the present.
    pub(crate) fn forget(&mut self) {
        self.readings.clear();
        self.told_by = None;
        self.follower.forget_measurement();
    }

    /// Tells whether the server still has to learn the cluster's time.
    pub(crate) fn lacks_time(&self, shared: &Shared) -> bool {
        shared.bootstrap_state.is_some() && self.has_calendar() && !self.is_known()
    }
}

fn rounded(shared: &Shared, LogTime(exact): LogTime) -> LogTime {
    LogTime(exact - exact % shared.config.log_time.resolution.as_micros())
}
