//! From level 2 on, log time follows the latest calendar time that the clocks of a majority have reached.
//!
//! A follower reads its clock at some moment between the leader's question and the answer, so the leader
//! knows a range for each clock. If its own clock lies within the range of the majority, it is the most
//! precise one. Otherwise the earliest time of that range counts.

use super::alert::Alert;
use super::event::Event;
use super::io::Effects;
use super::server::Replica;
use flotilla_cache::internal::LogCommand;
use flotilla_types::{CalendarTime, Duration, Index, Instant, LogTime, NodeId};
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

/// Smaller differences between clocks are not reported, and not written to the log.
const NOTABLE: Duration = Duration::secs(1);

/// A calendar clock showed `time` at some moment between two readings of this server's monotonic clock.
// Checkpoints store its fields by position.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Reading {
    pub(super) time: CalendarTime,
    pub(super) after: Instant,
    pub(super) before: Instant,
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

impl Replica {
    /// The host has read this server's calendar clock.
    pub(super) fn on_calendar(&mut self, now: Instant, time: CalendarTime) {
        // If the machine was suspended, its monotonic clock has stood still.
        let bound = self.shared.config.raft.clock_jump_bound;
        if self
            .own_calendar(now)
            .is_some_and(|expected| time.since(expected) > bound)
        {
            self.status.forget_time();
        }
        self.calendar = Some((time, now));
        self.set_clock_rate();
    }

    /// What this server's calendar clock shows, if its host passes it in.
    #[must_use]
    pub fn own_calendar(&self, now: Instant) -> Option<CalendarTime> {
        let (time, at) = self.calendar?;
        Some(CalendarTime(
            (time + now.since(at)).0.saturating_sub(at.since(now).0),
        ))
    }

    fn range_of(&self, node: NodeId, now: Instant) -> Option<(CalendarTime, CalendarTime)> {
        if node == self.shared.member.node {
            return self.own_calendar(now).map(|own| (own, own));
        }
        let reading = self.status.reading(node)?;
        Some(reading.range(now, self.shared.config.raft.clock_drift_ppm))
    }

    /// `None` unless this server leads, and knows the clocks of a majority.
    pub(super) fn majority_calendar(&self, now: Instant) -> Option<CalendarTime> {
        let own = self
            .own_calendar(now)
            .filter(|_| self.shared.leads_in().is_some())?;
        let quorum = self.shared.raft.membership().quorum();
        let voters = quorum.incoming.iter().chain(quorum.outgoing);
        let known: SmallVec<[_; 9]> = voters
            .filter_map(|node| Some((*node, self.range_of(*node, now)?)))
            .collect();
        let known = |node| Some(known.iter().find(|(other, _)| *other == node)?.1);
        if !quorum.is_quorum(|node| known(node).is_some()) {
            return None;
        }
        // What a majority has reached is found as for the commit index.
        let range = |node| known(node).unwrap_or_default();
        let least = CalendarTime(quorum.committed(|node| Index(range(node).0.0)).0);
        let most = CalendarTime(quorum.committed(|node| Index(range(node).1.0)).0);
        Some(if (least..=most).contains(&own) {
            own
        } else {
            least
        })
    }

    /// An alert for each member whose clock is far from [`Replica::majority_calendar`], if that is known.
    pub(super) fn differing_calendars(&self, now: Instant) -> Option<Vec<Alert>> {
        let time = self.majority_calendar(now)?;
        let alert = |server| {
            let (least, most) = self.range_of(server, now)?;
            let (by, is_ahead) = (least.since(time).max(time.since(most)), least > time);
            (by > NOTABLE).then_some(Alert::WallClockDiffers {
                server,
                by,
                is_ahead,
            })
        };
        let members = self.shared.raft.membership().members();
        Some(members.into_iter().filter_map(alert).collect())
    }

    /// The log time that the calendars of a majority have reached.
    pub(super) fn calendar_log_time(&self, now: Instant) -> Option<LogTime> {
        let epoch = self.shared.cache.calendar()?.epoch;
        Some(LogTime(self.majority_calendar(now)?.since(epoch).0))
    }

    /// Reports wrong clocks. Writes to the log how far log time is ahead, because commands that name a
    /// calendar time must know that.
    pub(super) fn compare_calendars(&mut self, now: Instant, out: &mut Effects) {
        let (Some(time), Some(known)) = (self.majority_calendar(now), self.shared.cache.calendar())
        else {
            return;
        };
        let agrees = |node| {
            let range = self.range_of(node, now);
            range.is_some_and(|(least, most)| least.since(time).max(time.since(most)) <= NOTABLE)
        };
        let disagree = !self.shared.raft.membership().quorum().is_quorum(agrees);
        if !std::mem::replace(&mut self.status.calendars_disagree, disagree) && disagree {
            out.events.push(Event::CalendarsDisagree);
        }
        let ahead = (known.epoch + Duration(self.log_time(now).0)).since(time);
        let ahead = if ahead > NOTABLE {
            ahead
        } else {
            Duration::ZERO
        };
        if ahead.0.abs_diff(known.ahead.0) > NOTABLE.0 {
            self.propose_own(now, LogCommand::Ahead(ahead));
        }
    }
}
