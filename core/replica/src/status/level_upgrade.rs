//! The leader raises the cluster's level, the version of its features, once every member has said
//! that it can use the new one.
//!
//! A request for that waits here until the level is reached, and its defaults are in force. Then it
//! goes through the log as a request for a level that every cluster has, which changes nothing. A
//! change of a setting that those defaults would undo waits for them too.

use super::encoding::Purpose;
use super::replicated_settings::{voter_that_would_undo, voters_with_former_defaults};
use super::request_hold::HeldRequests;
use super::{INTERVAL, StatusHandler};
use crate::io::origin::RequestOrigin;
use crate::io::{Effects, Outcome, Request, RequestBody};
use crate::legacy::FOUNDED;
use flotilla_cache::{Apply, Command, Operation, Refusal, StampedCommand};
use flotilla_raft::Role;
use flotilla_types::{Duration, Instant, Level, NodeId};

/// The level that a request asks for.
fn wanted(request: &Request) -> Option<Level> {
    match &request.body {
        RequestBody::Command(Command::Apply(Apply {
            operation: Operation::RaiseLevel(level),
            ..
        })) => Some(*level),
        _ => None,
    }
}

/// Turns a request for a level that is reached into one that changes nothing.
fn make_harmless(request: &mut Request) {
    if let RequestBody::Command(Command::Apply(apply)) = &mut request.body {
        apply.operation = Operation::RaiseLevel(FOUNDED);
    }
}

fn would_be_undone(voter: NodeId) -> Refusal {
    Refusal::Setting(format!(
        "the defaults of level 11 would undo this once {voter} responds: start or remove {voter} \
         first"
    ))
}

impl StatusHandler<'_> {
    /// How long members have to answer.
    fn raise_timeout(&self) -> Duration {
        Duration(2 * self.shared.config.raft.election_timeout_max.0)
    }

    /// The highest level that a waiting request asks for.
    pub(super) fn highest_wanted(&self) -> Option<Level> {
        let (_, waiting) = self.status.raising.as_ref()?;
        waiting.iter().filter_map(wanted).max()
    }

    /// Returns a voter whose new defaults a request must wait for, because they would undo it.
    fn awaited_voter(&self, request: &Request) -> Option<NodeId> {
        match &request.body {
            RequestBody::Command(command) => voter_that_would_undo(self.shared, command),
            RequestBody::Read { .. } => None,
        }
    }

    /// Lets a request wait for the raise. Returns when it fails, if it is the first to wait.
    fn await_raise(&mut self, now: Instant, request: Request) -> Instant {
        let until = now + self.raise_timeout();
        let (_, waiting) = self.status.raising.get_or_insert((until, Vec::new()));
        waiting.push(request);
        until
    }

    /// Returns the request, unless this server leads and must begin or finish a raise first.
    pub(super) fn hold_raise(&mut self, now: Instant, mut request: Request) -> Option<Request> {
        if self.status.leads.is_none() {
            return Some(request);
        }
        let Some(level) = wanted(&request) else {
            if self.awaited_voter(&request).is_none() {
                return Some(request);
            }
            self.await_raise(now, request);
            return None;
        };
        let awaits_defaults =
            level >= Level::ELEVEN && !voters_with_former_defaults(self.shared).is_empty();
        if level <= self.shared.level() && !awaits_defaults {
            make_harmless(&mut request);
            return Some(request);
        }

        let until = self.await_raise(now, request);
        // Ask now, because the next round of statuses may be a second away.
        for member in self.members_below(level, until) {
            self.send_request(now, member, Purpose::Poll);
        }
        None
    }

    /// The other members that have not said that they can use `level`, since the first of the
    /// requests that fail at `until`. An earlier answer does not count: its server may run an older
    /// release by now.
    fn members_below(&self, level: Level, until: Instant) -> Vec<NodeId> {
        let supports_level = |node: &NodeId| {
            self.status.heard.get(node).is_some_and(|heard| {
                heard.highest_level >= level && heard.at + self.raise_timeout() >= until
            })
        };
        let mut members = self.shared.raft.membership().members();
        members.retain(|node| *node != self.shared.member.node && !supports_level(node));
        members
    }

    /// Continues with the lowest level that is asked for, which a request for a higher one must not
    /// prevent.
    pub(super) fn advance_raise(&mut self, now: Instant, out: &mut Effects) {
        let Some((until, waiting)) = &self.status.raising else {
            return;
        };
        let until = *until;
        let lowest = waiting.iter().filter_map(wanted).min();
        let Some(level) = lowest.filter(|level| *level > self.shared.level()) else {
            return self.finish_raise(now, until, out);
        };

        // An entry that the leader has proposed, and not applied yet, may raise the level already.
        if self.status.awaits_own_entry(self.shared) {
            return;
        }
        match self.members_below(level, until).first() {
            None => _ = self.raise_level(now, level),
            Some(&member) if now >= until => self.refuse_raise(member, out),
            Some(_) => {}
        }
    }

    /// Releases the waiting requests once the level's defaults are in force. Otherwise those could
    /// overwrite a setting that the client changes next. A silent voter delays them by a round of
    /// statuses beyond `until`. Then the raise succeeds, and a change that it would undo fails.
    fn finish_raise(&mut self, now: Instant, until: Instant, out: &mut Effects) {
        if !voters_with_former_defaults(self.shared).is_empty() && now < until + INTERVAL {
            let soon = now + self.shared.config.raft.heartbeat_interval;
            self.status.next_round = self.status.next_round.min(soon);
            return;
        }

        let mut released = Vec::new();
        for mut request in self.status.take_waiting() {
            if wanted(&request).is_some_and(|level| level <= self.shared.level()) {
                // Otherwise it could begin to wait again.
                make_harmless(&mut request);
            } else if let Some(voter) = self.awaited_voter(&request) {
                let refused = Outcome::Refused(would_be_undone(voter));
                out.answers
                    .push(RequestOrigin::of(&request).response(refused));
                continue;
            }
            released.push(request);
        }
        self.status.held = HeldRequests::of(released);
    }

    fn refuse_raise(&mut self, member: NodeId, out: &mut Effects) {
        let waiting = self.status.raising.take().into_iter();
        for request in waiting.flat_map(|(_, all)| all) {
            let refused = Outcome::Refused(Refusal::MemberBelowLevel { member });
            out.answers
                .push(RequestOrigin::of(&request).response(refused));
        }
    }

    /// Proposes the entry that raises the level. Returns false if the leader can't yet.
    pub(super) fn raise_level(&mut self, now: Instant, level: Level) -> bool {
        // Wait until all entries of earlier terms are applied: they may change log time or the
        // level.
        let Role::Leader(leader) = self.shared.raft.role() else {
            return false;
        };
        if self.shared.applied.index < leader.first_of_term {
            return false;
        }

        let cache = &self.shared.cache;
        let founding = match cache.calendar() {
            Some(calendar) => (self.shared).draw_founding(level, calendar.epoch, cache.config()),
            None => self.late_founding(now, level),
        };

        let commands = [StampedCommand::from(founding).encode()];
        let shared = &mut *self.shared;
        let Ok(position) = shared.raft.propose(now, &commands, &mut shared.output) else {
            return false;
        };
        self.status.proposed = position.index;
        shared.update_log_founding();
        true
    }
}
