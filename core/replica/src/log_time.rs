//! The leader advances log time: it adds the time to each entry that it proposes. If keys or
//! sessions are due to expire and no client writes, it proposes an entry that only advances time.
//!
//! Keys expire when the log says so, on all servers alike. A leader must not return a key whose
//! expiry has passed by its clock, even if no entry says so yet. It must not hide the key alone
//! either, because the next leader might still return it. So such a read waits for an entry that
//! advances time.

use super::event::{BugEffect, Event};
use super::io::Effects;
use super::requests::RequestOrigin;
use super::server::Replica;
use flotilla_cache::Query;
use flotilla_cache::internal::LogCommand;
use flotilla_cache::internal::StampedCommand;
use flotilla_raft::Role;
use flotilla_types::{Duration, Index, Instant, KnownBug, Level, LogTime, Term, earlier, settings};
use serde::{Deserialize, Serialize};

settings! {
    /// How log time advances.
    pub struct LogTimeConfig {
        /// The precision of log time. Keys and sessions expire late by at most this much.
        resolution: Duration = Duration::millis(1),
            in Duration::micros(1)..=Duration::secs(86_400);
        /// The shortest pause between two entries that only advance time. A read of an expired key
        /// does not wait for this pause.
        advance_interval: Duration = Duration::millis(100),
            in Duration::millis(1)..=Duration::secs(3_600);
    }
}

/// Entries that advance time, and reads that wait for them.
// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct TimeAdvance {
    /// The newest entry that advances time, until it is applied.
    in_flight: Option<(Term, Index)>,
    /// When the leader may propose the next one, if no read waits for it.
    not_before: Instant,
    /// The same, if a read waits for it. Later after a refusal.
    again_at: Instant,
    /// Reads that wait until log time has passed a moment.
    waiting: Vec<(LogTime, RequestOrigin, Query)>,
}

impl TimeAdvance {
    pub(super) fn applied(&mut self, index: Index) {
        if self
            .in_flight
            .is_some_and(|(_, proposed)| proposed <= index)
        {
            self.in_flight = None;
        }
    }

    /// The entry in flight.
    pub(super) fn in_flight(&self) -> Option<Index> {
        self.in_flight.map(|(_, index)| index)
    }

    pub(super) fn len(&self) -> u64 {
        self.waiting.len() as u64
    }

    pub(super) fn take_waiting(&mut self) -> Vec<RequestOrigin> {
        let waiting = std::mem::take(&mut self.waiting);
        waiting.into_iter().map(|(_, origin, _)| origin).collect()
    }
}

impl Replica {
    /// The log time by which this server answers reads now. A leader that has heard from a majority adds the same to
    /// its entries.
    #[must_use]
    pub fn log_time(&self, now: Instant) -> LogTime {
        let stamp = self.stamp_time(now);
        match self.status.decides_time() {
            true => stamp,
            false => stamp.max(self.rounded(self.status.follower_time.estimate(now))),
        }
    }

    /// The log time that this server would add to an entry now.
    fn stamp_time(&self, now: Instant) -> LogTime {
        self.rounded(self.exact_log_time(now))
    }

    fn rounded(&self, LogTime(exact): LogTime) -> LogTime {
        LogTime(exact - exact % self.shared.config.log_time.resolution.as_micros())
    }

    pub(super) fn exact_log_time(&self, now: Instant) -> LogTime {
        let estimate = self.log_clock.estimate(now).max(self.shared.cache.time());
        estimate.max(self.calendar_log_time(now).unwrap_or_default())
    }

    pub(super) fn follows_calendar(&self) -> bool {
        self.calendar.is_some() && self.shared.founded.is_some()
    }

    /// The command is about to be applied.
    pub(super) fn observe_stamp(&mut self, stamped: &StampedCommand, now: Instant) {
        if let LogCommand::Found(_) = stamped.command {
            // It has no time. From here on, an estimate from level 1 could only be ahead of the calendar.
            if self.calendar.is_some() && self.shared.founded.is_none() {
                self.log_clock.set(self.shared.cache.time(), now);
            }
            return;
        }
        let knows_better = self.shared.leads_in().is_some() || self.follows_calendar();
        self.log_clock.observe(stamped.time, now, knows_better);
    }

    /// Must follow each change of what [`Replica::follows_calendar`] says.
    pub(super) fn set_clock_rate(&mut self) {
        if self.follows_calendar() {
            self.log_clock
                .slow_down(self.shared.config.raft.clock_drift_ppm);
        }
    }

    /// Adds the log time and the digest of reads, which only the leader knows.
    pub(super) fn stamped(&mut self, now: Instant, command: LogCommand) -> StampedCommand {
        let mut digest = self.shared.config.digest.clone();
        if let LogCommand::Apply(apply) = &command
            && self.level() >= Level::THREE
            && self.shared.cache.bytes_to_free(500_000) > 0
        {
            // Or the policy would learn of fewer reads, the more writes share an entry.
            digest.keys_per_entry = digest
                .keys_per_entry
                .saturating_mul(apply.operation.count() as u32);
        }
        StampedCommand {
            time: self.stamp_time(now),
            reads: self.read_digest.take_next(&digest),
            command,
        }
    }

    /// When the leader must advance time, if no client writes.
    pub(super) fn advance_at(&self, now: Instant) -> Option<Instant> {
        let Role::Leader(_) = self.shared.raft.role() else {
            return None;
        };
        if self.time_advance.in_flight.is_some() || self.shared.raft.handing_over_to().is_some() {
            return None;
        }
        // For keys that have expired already, any entry is enough.
        let due = earlier(
            self.shared.cache.next_expiry(),
            self.shared.cache.next_session_expiry(),
        );
        let overdue = due.is_some_and(|due| due <= self.shared.cache.time());
        if overdue || !self.time_advance.waiting.is_empty() {
            return Some(self.time_advance.again_at);
        }
        let resolution = self.shared.config.log_time.resolution.as_micros();
        let rounded = LogTime(due?.0.div_ceil(resolution) * resolution);
        let at = match self.follows_calendar() {
            true => now + rounded.since(self.exact_log_time(now)),
            false => self.log_clock.instant_of(rounded),
        };
        Some(at.max(self.time_advance.not_before))
    }

    pub(super) fn advance_if_due(&mut self, now: Instant) {
        if self.advance_at(now).is_none_or(|at| at > now) {
            return;
        }
        let advance = [self.stamped(now, LogCommand::Advance).encode()];
        self.time_advance.not_before = now + self.shared.config.log_time.advance_interval;
        match self
            .shared
            .raft
            .propose_commands(now, &advance, &mut self.shared.output)
        {
            Ok(at) => self.time_advance.in_flight = Some((at.term, at.index)),
            // A busy leader writes other entries, which also advance time.
            Err(_) => self.time_advance.again_at = self.time_advance.not_before,
        }
    }

    /// Delays a read of a key that has expired by this server's clock, but not in the log. A follower that does not
    /// know the time passes every read on. Returns all other reads.
    pub(super) fn delay_if_expired(
        &mut self,
        now: Instant,
        (origin, query): (RequestOrigin, Query),
        out: &mut Effects,
    ) -> Option<(RequestOrigin, Query)> {
        let mut until = self.stamp_time(now);
        if self.shared.leads_in().is_none() && self.follows_calendar() {
            // A follower's estimate is late.
            let mut lag = self.shared.config.raft.election_timeout_min;
            if self.measures_time() {
                let Some(measured) = self.time_lag(now) else {
                    self.shared.redirect(origin, out);
                    return None;
                };
                lag = lag.max(measured);
            }
            until = self.log_time(now) + lag;
        }
        if !self.expires_by(&query, until) {
            return Some((origin, query));
        }
        let mutant = KnownBug::ServesExpiredKeys;
        if self.shared.has_mutant(mutant) {
            let effect = BugEffect::ExpiredKeyServed;
            out.events.push(Event::KnownBug { mutant, effect });
            return Some((origin, query));
        }
        if matches!(self.shared.raft.role(), Role::Leader(_)) {
            self.time_advance.waiting.push((until, origin, query));
        } else {
            // Only the leader can advance time.
            self.shared.redirect(origin, out);
        }
        None
    }

    /// Returns the reads for which log time has advanced enough. A server that no longer leads
    /// redirects all waiting ones.
    pub(super) fn take_reads_due(&mut self, out: &mut Effects) -> Vec<(RequestOrigin, Query)> {
        if !matches!(self.shared.raft.role(), Role::Leader(_)) {
            for origin in self.time_advance.take_waiting() {
                self.shared.redirect(origin, out);
            }
            self.time_advance.in_flight = None;
        }
        let time = self.shared.cache.time();
        let due = self
            .time_advance
            .waiting
            .extract_if(.., |(until, _, _)| *until <= time);
        due.map(|(_, origin, query)| (origin, query)).collect()
    }
}

#[cfg(test)]
mod tests;
