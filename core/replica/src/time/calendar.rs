//! Log time, by which keys expire, follows the latest calendar (wall clock) time that the clocks of
//! a majority have reached.
//!
//! A follower reads its clock at some moment between the leader's request and the answer, so the
//! leader knows a range for each clock. If its own clock lies within the range of the majority, it
//! is the most precise one. Otherwise the earliest time of that range counts.
//!
//! Log time never goes back. So if the clocks of a majority were ahead and are corrected, log time
//! stays ahead of them. Downtime of the cluster is then still added to it, less up to 2 s. But if
//! the clocks have caught up with log time during the downtime, they may just have been set
//! forward, which must expire no key. Log time then advances only to what they show.

use super::Time;
use crate::io::Effects;
use crate::io::event::Event;
use crate::shared::Shared;
use flotilla_cache::Command;
use flotilla_types::{CalendarTime, Duration, Index, Instant, LogTime, NodeId};
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

/// Smaller differences between clocks are not reported, and not written to the log.
const SKEW_TOLERANCE: Duration = Duration::secs(1);

/// A calendar clock showed `time` at some moment between two readings of this server's monotonic
/// clock.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Reading {
    pub(crate) time: CalendarTime,
    pub(crate) after: Instant,
    pub(crate) before: Instant,
}

impl Reading {
    /// What that clock shows now, at least and at most.
    fn range(self, now: Instant, drift_ppm: u64) -> (CalendarTime, CalendarTime) {
        let scaled = |since: Instant, ppm: u64| {
            let micros = u128::from(now.since(since).0) * 1_000_000 / u128::from(ppm);
            self.time + Duration(micros as u64)
        };
        let least = scaled(self.before, 1_000_000 + drift_ppm);
        (least, scaled(self.after, 1_000_000 - drift_ppm))
    }
}

impl Time {
    /// Whether the machine was suspended before its calendar clock showed `time`: its monotonic
    /// clock has stood still.
    pub(crate) fn was_suspended(&self, shared: &Shared, now: Instant, time: CalendarTime) -> bool {
        let bound = shared.config.raft.clock_jump_bound;
        self.own_calendar(now)
            .is_some_and(|expected| time.since(expected) > bound)
    }

    /// Takes the host's reading of this server's calendar clock.
    pub(crate) fn set_calendar(&mut self, shared: &Shared, now: Instant, time: CalendarTime) {
        self.calendar = Some((time, now));
        self.set_clock_rate(shared);
    }

    pub(crate) fn has_calendar(&self) -> bool {
        self.calendar.is_some()
    }

    /// Keeps the reading in a member's answer. It is `None` if the member has no calendar clock.
    pub(crate) fn hear(&mut self, from: NodeId, reading: Option<Reading>) {
        match reading {
            Some(reading) => self.readings.insert(from, reading),
            None => self.readings.remove(&from),
        };
    }

    /// See [`Replica::own_calendar`](crate::Replica::own_calendar).
    pub(crate) fn own_calendar(&self, now: Instant) -> Option<CalendarTime> {
        let (time, at) = self.calendar?;
        Some(CalendarTime(
            (time + now.since(at)).0.saturating_sub(at.since(now).0),
        ))
    }

    /// Returns what a member's calendar clock shows now, at least and at most.
    fn range_of(
        &self,
        shared: &Shared,
        node: NodeId,
        now: Instant,
    ) -> Option<(CalendarTime, CalendarTime)> {
        if node == shared.member.node {
            return self.own_calendar(now).map(|own| (own, own));
        }
        let reading = self.readings.get(&node)?;
        Some(reading.range(now, shared.config.raft.clock_drift_ppm))
    }

    /// Returns the latest time that the clocks of a majority have reached. `None` unless this
    /// server leads, and knows the clocks of a majority.
    pub(crate) fn majority_calendar(&self, shared: &Shared, now: Instant) -> Option<CalendarTime> {
        shared.leads_in()?;
        let own = self.own_calendar(now)?;
        let quorum = shared.raft.membership().quorum();
        let voters = quorum.incoming.iter().chain(quorum.outgoing);
        let ranges: SmallVec<_, 9> = voters
            .filter_map(|node| Some((*node, self.range_of(shared, *node, now)?)))
            .collect();
        let known_range = |node| {
            let (_, range) = ranges.iter().find(|(other, _)| *other == node)?;
            Some(*range)
        };
        if !quorum.is_quorum(|node| known_range(node).is_some()) {
            return None;
        }

        // What a majority has reached is found as for the commit index.
        let lower_bound = |node| Index(known_range(node).map_or(0, |(least, _)| least.0));
        let upper_bound = |node| Index(known_range(node).map_or(0, |(_, most)| most.0));
        let least = CalendarTime(quorum.committed(lower_bound).0);
        let most = CalendarTime(quorum.committed(upper_bound).0);
        Some(if (least..=most).contains(&own) {
            own
        } else {
            least
        })
    }

    /// The members whose clocks are far from [`Time::majority_calendar`], if that is known: how
    /// far, and whether ahead.
    pub(crate) fn differing_calendars(
        &self,
        shared: &Shared,
        now: Instant,
    ) -> Option<Vec<(NodeId, Duration, bool)>> {
        let time = self.majority_calendar(shared, now)?;
        let differing = |server| {
            let (least, most) = self.range_of(shared, server, now)?;
            let by = least.since(time).max(time.since(most));
            let is_ahead = least > time;
            (by > SKEW_TOLERANCE).then_some((server, by, is_ahead))
        };
        let members = shared.raft.membership().members();
        Some(members.into_iter().filter_map(differing).collect())
    }

    /// The log time that the calendars of a majority have reached.
    pub(super) fn calendar_log_time(&self, shared: &Shared, now: Instant) -> Option<LogTime> {
        let epoch = shared.cache.calendar()?.epoch;
        Some(LogTime(self.majority_calendar(shared, now)?.since(epoch).0))
    }

    /// Tells whether the clocks of a majority are within [`SKEW_TOLERANCE`] of `time`.
    fn majority_shows(&self, shared: &Shared, now: Instant, time: CalendarTime) -> bool {
        shared.raft.membership().quorum().is_quorum(|node| {
            let range = self.range_of(shared, node, now);
            range.is_some_and(|(least, most)| {
                least.since(time).max(time.since(most)) <= SKEW_TOLERANCE
            })
        })
    }

    /// Adds the time that no monotonic clock has measured, once the leader has heard a majority
    /// after a start, an election or a pause. If log time was ahead of their clocks, it gets as far
    /// ahead again.
    ///
    /// Clocks that have reached log time may have been behind, and were corrected. That must let no
    /// key expire.
    pub(crate) fn count_downtime(&mut self, shared: &Shared, now: Instant) {
        let calendars = self
            .majority_calendar(shared, now)
            .zip(shared.cache.calendar());
        let Some((time, in_log)) = calendars else {
            return;
        };

        let log_time = self.exact_log_time(shared, now);
        if time + SKEW_TOLERANCE < in_log.epoch + Duration(log_time.0)
            && self.majority_shows(shared, now, time)
        {
            // The log says only to within `SKEW_TOLERANCE` how far it is ahead. Subtract that much,
            // so that no key expires early.
            let earliest = (time + in_log.ahead).since(in_log.epoch + SKEW_TOLERANCE);
            self.log_clock.set(log_time.max(LogTime(earliest.0)), now);
        }
    }

    /// Reports wrong clocks. Returns an entry that says how far log time is ahead, because commands
    /// that name a calendar time must know that.
    pub(crate) fn compare_calendars(
        &mut self,
        shared: &Shared,
        now: Instant,
        out: &mut Effects,
    ) -> Option<Command> {
        let (time, in_log) = self
            .majority_calendar(shared, now)
            .zip(shared.cache.calendar())?;
        let disagree = !self.majority_shows(shared, now, time);
        if disagree && !self.calendars_disagree {
            out.events.push(Event::CalendarsDisagree);
        }
        self.calendars_disagree = disagree;

        let ahead = (in_log.epoch + Duration(self.log_time(shared, now).0)).since(time);
        let ahead = if ahead > SKEW_TOLERANCE {
            ahead
        } else {
            Duration::ZERO
        };
        let has_changed = ahead.0.abs_diff(in_log.ahead.0) > SKEW_TOLERANCE.0;
        has_changed.then_some(Command::Ahead(ahead))
    }
}
