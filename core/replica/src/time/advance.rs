//! The leader advances log time: it adds the time to each entry that it proposes. If keys or
//! sessions are due to expire and no client writes, it proposes an entry that only advances time.
//!
//! Keys expire when the log says so, on all servers alike. A leader must not return a key whose
//! expiry has passed by its clock, even if no entry says so yet. It must not hide the key alone
//! either, because the next leader might still return it. So such a read waits for an entry that
//! advances time.

use super::Time;
use crate::io::Effects;
use crate::io::event::{BugEffect, Event, ReadObstacle};
use crate::io::origin::RequestOrigin;
use crate::shared::Shared;
use flotilla_cache::{Cache, Query};
use flotilla_raft::Role;
use flotilla_types::{Index, InjectedBug, Instant, LogTime, Position, Term, earlier};
use serde::{Deserialize, Serialize};

/// Entries that advance time, and reads that wait for them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct TimeAdvance {
    /// The newest entry that advances time, until it is applied.
    in_flight: Option<(Term, Index)>,
    /// When the leader may propose the next one, if no read waits for it.
    not_before: Instant,
    /// When it may propose the next one if a read waits for it. A refusal moves this later.
    again_at: Instant,
    /// Reads that wait until log time has passed a moment.
    waiting: Vec<(LogTime, RequestOrigin, Query)>,
}

impl Time {
    pub(crate) fn applied(&mut self, index: Index) {
        if self
            .advance
            .in_flight
            .is_some_and(|(_, proposed)| proposed <= index)
        {
            self.advance.in_flight = None;
        }
    }

    /// The newest entry that advances time, until it is applied.
    pub(crate) fn advance_in_flight(&self) -> Option<Index> {
        self.advance.in_flight.map(|(_, index)| index)
    }

    pub(crate) fn waiting_reads(&self) -> u64 {
        self.advance.waiting.len() as u64
    }

    pub(crate) fn take_waiting(&mut self) -> Vec<RequestOrigin> {
        let waiting = std::mem::take(&mut self.advance.waiting);
        waiting.into_iter().map(|(_, origin, _)| origin).collect()
    }

    /// When the leader must advance time, if no client writes.
    pub(crate) fn advance_at(&self, shared: &Shared, now: Instant) -> Option<Instant> {
        let Role::Leader(_) = shared.raft.role() else {
            return None;
        };
        if self.advance.in_flight.is_some() || shared.raft.handing_over_to().is_some() {
            return None;
        }

        // If a key is overdue by the log's own time, or a read waits, propose as soon as allowed.
        let due = earlier(
            shared.cache.next_expiry(),
            shared.cache.next_session_expiry(),
        );
        let overdue = due.is_some_and(|due| due <= shared.cache.time());
        if overdue || !self.advance.waiting.is_empty() {
            return Some(self.advance.again_at);
        }

        let resolution = shared.config.log_time.resolution.as_micros();
        let rounded = LogTime(due?.0.div_ceil(resolution) * resolution);
        let at = if self.follows_calendar(shared) {
            now + rounded.since(self.exact_log_time(shared, now))
        } else {
            self.log_clock.instant_of(rounded)
        };
        Some(at.max(self.advance.not_before))
    }

    /// Notes that the leader has proposed an entry that advances time. `at` is `None` if consensus
    /// has refused it.
    pub(crate) fn advance_proposed(&mut self, shared: &Shared, now: Instant, at: Option<Position>) {
        self.advance.not_before = now + shared.config.log_time.advance_interval;
        match at {
            Some(at) => self.advance.in_flight = Some((at.term, at.index)),
            // A busy leader writes other entries, which also advance time.
            None => self.advance.again_at = self.advance.not_before,
        }
    }

    /// Delays a read of a key that has expired by this server's clock, but not in the log. A
    /// follower that does not know the time redirects every read. Returns all other reads.
    pub(crate) fn delay_if_expired(
        &mut self,
        shared: &Shared,
        now: Instant,
        origin: RequestOrigin,
        query: Query,
        out: &mut Effects,
    ) -> Option<Query> {
        let mut until = self.stamp_time(shared, now);
        if shared.leads_in().is_none() && self.follows_calendar(shared) {
            // A follower's estimate lags behind the leader's time, so add the greatest likely lag.
            let Some(measured) = self.time_lag(shared, now) else {
                shared.decline_read(origin, ReadObstacle::TimeUnknown, out);
                return None;
            };
            until =
                self.log_time(shared, now) + measured.max(shared.config.raft.election_timeout_min);
        }

        if !expires_by(&shared.cache, &query, until) {
            return Some(query);
        }

        let bug = InjectedBug::ServesExpiredKeys;
        if shared.has_bug(bug) {
            let effect = BugEffect::ExpiredKeyServed;
            out.events.push(Event::InjectedBug { bug, effect });
            return Some(query);
        }

        if matches!(shared.raft.role(), Role::Leader(_)) {
            self.advance.waiting.push((until, origin, query));
        } else {
            // Only the leader can advance time.
            shared.decline_read(origin, ReadObstacle::KeyMayHaveExpired, out);
        }
        None
    }

    /// Returns the reads for which log time has advanced enough. A server that no longer leads
    /// redirects all waiting ones.
    pub(crate) fn take_reads_due(
        &mut self,
        shared: &Shared,
        out: &mut Effects,
    ) -> Vec<(RequestOrigin, Query)> {
        if !matches!(shared.raft.role(), Role::Leader(_)) {
            for origin in self.take_waiting() {
                shared.redirect(origin, out);
            }
            self.advance.in_flight = None;
        }

        let time = shared.cache.time();
        let due = self
            .advance
            .waiting
            .extract_if(.., |(until, _, _)| *until <= time);
        due.map(|(_, origin, query)| (origin, query)).collect()
    }
}

/// Whether a key that the read may find now will have expired at `until`.
fn expires_by(cache: &Cache, query: &Query, until: LogTime) -> bool {
    match query {
        Query::Redis(commands) => {
            let expires = |command| flotilla_redis::expires_by(cache, command, until);
            cache.any_expires_by(until) && commands.iter().any(expires)
        }
        other => cache.expires_by(other, until),
    }
}

#[cfg(test)]
mod tests;
