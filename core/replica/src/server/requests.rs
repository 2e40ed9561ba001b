//! Client requests, from arrival to answer. This file proposes writes and serves reads, and
//! `applying.rs` answers writes once they are committed.

use super::Replica;
use crate::io::event::{Event, OperatorRefusal, ReadObstacle};
use crate::io::origin::RequestOrigin;
use crate::io::progress::Work;
use crate::io::{Busy, Consistency, Effects, Outcome, Request, RequestBody, Staleness};
use flotilla_cache::{Command, Configure, Found, Query, Refusal, StampedCommand};
use flotilla_raft::{EventLevel, ProposeRefusal, ReadVia, Role};
use flotilla_types::{Index, Instant, Level, LogTime, Position};

/// After so many bytes of replies, confirmed reads wait for the next step. The host counts and
/// sends the replies first.
const STEP_REPLY_BYTES: u64 = 8 << 20;

impl Replica {
    /// Handles a client's request: proposes a command, or begins a read.
    pub(crate) fn on_request(&mut self, now: Instant, request: Request, out: &mut Effects) {
        let origin = RequestOrigin::of(&request);
        if self.shared.shutdown.is_some() {
            return self.shared.redirect(origin, out);
        }

        // A request normally passes here. It waits while a new leader doesn't know the time yet.
        self.shared.update_log_founding();
        let Some(request) = self.hold_back(now, request, out) else {
            return;
        };
        if let Some(needed) = request.body.level_above(self.level()) {
            return self.refuse_for_level(&request, needed, out);
        }

        match request.body {
            RequestBody::Command(command) => {
                // While snapshots lag behind, a write waits, and `release_writes` proposes it.
                if let Some(command) = self.snapshots.admit(&self.shared, origin, command, out) {
                    self.propose(now, origin, command, out);
                }
            }
            RequestBody::Read { query, consistency } => {
                // The limits may be outdated until the read is confirmed, so `answer_read` checks
                // them.
                self.telemetry.count_read_request(consistency);
                let via = match consistency {
                    Consistency::Quorum => ReadVia::Quorum,
                    Consistency::Lease => ReadVia::Lease,
                    Consistency::Stale => {
                        let staleness = self.staleness(now);
                        return self.answer_read(now, origin, query, Some(staleness), out);
                    }
                };
                let read = self.reads.insert(origin, query);
                self.shared
                    .raft
                    .read(now, read, via, &mut self.shared.output);
            }
        }
    }

    /// Answers a request that needs a higher level. A follower redirects it, because its log may
    /// not have reached the cluster's level yet. But a stale read can't go to the leader.
    fn refuse_for_level(&mut self, request: &Request, needed: Level, out: &mut Effects) {
        let origin = RequestOrigin::of(request);
        let is_stale = matches!(
            request.body,
            RequestBody::Read {
                consistency: Consistency::Stale,
                ..
            }
        );
        if self.shared.leads_in().is_some() || is_stale {
            let refused = Outcome::Refused(Refusal::Level { needed });
            out.answers.push(origin.response(refused));
        } else {
            self.shared.redirect(origin, out);
        }
    }

    /// Appends a client's command to the log. The client gets its answer when the entry is applied,
    /// or at once if consensus refuses.
    pub(crate) fn propose(
        &mut self,
        now: Instant,
        origin: RequestOrigin,
        command: Command,
        out: &mut Effects,
    ) {
        // No server could decode a command that is nested so deeply, so all would stop at its
        // entry.
        if let Command::Apply(apply) = &command
            && apply.operation.is_too_deep()
        {
            let refused = Outcome::Refused(Refusal::BatchInBatch);
            return out.answers.push(origin.response(refused));
        }

        let stamped = self.stamped(now, command);
        match self
            .shared
            .raft
            .propose(now, &[stamped.encode()], &mut self.shared.output)
        {
            Ok(at) => {
                self.report_copy_if_buggy(origin, at.index, out);
                self.proposals.insert(at.term, at.index, origin, stamped);
            }
            Err(ProposeRefusal::NotLeader) => self.shared.redirect(origin, out),
            Err(ProposeRefusal::HandingOver { to }) => {
                self.shared
                    .answer_busy(origin, Busy::HandingOver { to }, out);
            }
            Err(ProposeRefusal::Busy { uncommitted, limit }) => {
                let bytes = uncommitted;
                self.shared
                    .answer_busy(origin, Busy::Uncommitted { bytes, limit }, out);
            }
        }
    }

    /// Tells whether writes that were held back may continue. After a pause, they also wait until
    /// the leader knows the time again. Otherwise a key would expire early.
    pub(crate) fn may_release_writes(&self) -> bool {
        let shared = &self.shared;
        let needs_time = shared.leads_in().is_some() && shared.shutdown.is_none();
        self.snapshots.may_release(shared) && !(needs_time && self.lacks_time())
    }

    /// Proposes the commands that had to wait and may continue, oldest first.
    pub(crate) fn release_writes(&mut self, now: Instant, out: &mut Effects) {
        let mut room = self.shared.raft.usual_append_bytes();
        while self.may_release_writes()
            && let Some((origin, command)) = self.snapshots.release(&self.shared, &mut room)
        {
            self.stalls.on_progress(Work::HeldWrites);
            match self.shared.shutdown {
                Some(_) => self.shared.redirect(origin, out),
                None => self.propose(now, origin, command, out),
            }
        }
    }

    /// Adds the log time and the digest of reads, which only the leader knows.
    pub(crate) fn stamped(&mut self, now: Instant, command: Command) -> StampedCommand {
        StampedCommand {
            time: self.time.stamp_time(&self.shared, now),
            reads: self.eviction.take_reads_for(&self.shared, now, &command),
            command,
        }
    }

    /// Proposes an entry that no client waits for.
    pub(crate) fn propose_entry(
        &mut self,
        now: Instant,
        command: Command,
    ) -> Result<Position, ProposeRefusal> {
        let commands = [self.stamped(now, command).encode()];
        let shared = &mut self.shared;
        shared.raft.propose(now, &commands, &mut shared.output)
    }

    /// Proposes a new configuration of the cache. It takes effect once the entry is applied.
    pub(crate) fn configure_cache(
        &mut self,
        now: Instant,
        change: Configure,
    ) -> Result<(), OperatorRefusal> {
        let needed = Level::OLDEST;
        let too_new = (self.shared.awaits_first_raise()).then_some(Refusal::Level { needed });
        if let Some(refusal) = too_new.or(flotilla_cache::Config::configure_refusal(&change)) {
            return Err(OperatorRefusal::Configure(refusal));
        }

        let proposed = self.propose_entry(now, Command::Configure(change));
        proposed.map(|_| ()).map_err(OperatorRefusal::Propose)
    }

    /// Tells waiting clients that their outcome is unknown, if this server no longer leads: it
    /// cannot know whether its proposals will be committed.
    pub(crate) fn abandon_proposals(&mut self, out: &mut Effects) {
        let abandoned = self.proposals.abandon_unless(self.shared.leads_in());
        if !abandoned.is_empty() {
            let requests = abandoned.len() as u64;
            out.events.push(Event::RequestsAbandoned { requests });
        }

        let answers = abandoned.into_iter();
        out.answers
            .extend(answers.map(|origin| origin.response(Outcome::Unknown)));
    }

    /// How outdated this server's state may be.
    fn staleness(&self, now: Instant) -> Staleness {
        Staleness {
            entries: self.shared.raft.commit().since(self.shared.applied.index),
            contact: self.shared.raft.last_contact(now),
        }
    }

    /// Answers the reads that can be answered now, as far as this step has room for replies.
    pub(crate) fn serve_reads(&mut self, now: Instant, out: &mut Effects) {
        // These reads have waited for log time to advance.
        for (origin, query) in self.time.take_reads_due(&self.shared, out) {
            if self.has_room_for_replies() {
                self.answer_read(now, origin, query, None, out);
            } else {
                let read = self.reads.insert(origin, query);
                self.reads.ready_at(read, self.shared.applied.index);
            }
        }

        // These are confirmed, and their index is applied.
        while self.has_room_for_replies()
            && let Some((origin, query)) = self.next_answerable(out)
        {
            let shared = &self.shared;
            match self.time.delay_if_expired(shared, now, origin, query, out) {
                Some(query) if self.is_confirmed() => {
                    self.answer_read(now, origin, query, None, out)
                }
                Some(_) => shared.decline_read(origin, ReadObstacle::Unconfirmed, out),
                None => {}
            }
        }
    }

    fn has_room_for_replies(&self) -> bool {
        self.reads.answered_bytes < STEP_REPLY_BYTES
    }

    /// How many servers have the entry on their disks. `None` unless this one leads.
    fn copies(&self, entry: Index) -> Option<u64> {
        let Role::Leader(leader) = self.shared.raft.role() else {
            return None;
        };
        let stored = leader
            .progress
            .iter()
            .map(|follower| follower.matched)
            .chain([self.shared.raft.durable_last()]);
        Some(stored.filter(|last| *last >= entry).count() as u64)
    }

    /// Answers a read from the cache. Only a stale read has `staleness`.
    fn answer_read(
        &mut self,
        now: Instant,
        origin: RequestOrigin,
        query: Query,
        staleness: Option<Staleness>,
        out: &mut Effects,
    ) {
        let index = self.shared.applied.index;
        let time = self.log_time(now);
        // A stale read can't wait for the log to expire keys, so it hides those that have expired
        // by this server's time. `LogTime::ZERO` hides none.
        let is_stale = staleness.is_some();
        let found = match (self.shared.cache.config().query_refusal(&query), &query) {
            (Some(refusal), _) => Err(refusal),
            (None, Query::Redis(commands)) => Ok(self.read_commands(
                now,
                origin,
                commands,
                if is_stale { time } else { LogTime::ZERO },
            )),
            (None, Query::Copies(entry)) => match self.copies(*entry) {
                Some(copies) => Ok(Found::Copies(copies)),
                None => return self.shared.redirect(origin, out),
            },
            (None, _) if is_stale => self.shared.cache.find_unexpired(&query, time),
            (None, _) => self.shared.cache.find(&query, time),
        };
        let found = match found {
            Ok(found) => found,
            Err(refusal) => {
                let refused = Outcome::Refused(refusal);
                return out.answers.push(origin.response(refused));
            }
        };

        self.reads.answered_bytes += found.size();
        if !matches!(
            query,
            Query::Redis(_) | Query::Watch { .. } | Query::Copies(_)
        ) {
            self.touch_if_buggy(&query, out);
            self.eviction.record_read(&self.shared, now, &query);
        }

        if self.shared.event_level() == EventLevel::All {
            out.events.push(Event::ReadServed {
                client: origin.client(),
                index,
                staleness,
            });
        }
        out.answers.push(origin.response(Outcome::Read {
            index,
            found,
            staleness,
        }));
    }
}
