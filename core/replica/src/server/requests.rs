//! Leads a client's request through the parts, from its arrival on. This file proposes writes and
//! serves reads, and `applying.rs` answers writes once they are committed.

use super::Replica;
use crate::io::event::{OperatorRefusal, ReadObstacle};
use crate::io::origin::RequestOrigin;
use crate::io::progress::Work;
use crate::io::{Consistency, Effects, Outcome, Request, RequestBody, Staleness};
use crate::serving;
use crate::serving::injected_bugs;
use crate::serving::redis_commands::CommandRunner;
use flotilla_cache::{Command, Configure, Found, Query, RedisCommand, Refusal, StampedCommand};
use flotilla_raft::{ProposeRefusal, ReadVia};
use flotilla_redis::keys_of;
use flotilla_types::{Instant, Level, LogTime, Position};

impl Replica {
    /// Handles a client's request: proposes a command, or begins a read.
    pub(super) fn on_request(&mut self, now: Instant, request: Request, out: &mut Effects) {
        let origin = RequestOrigin::of(&request);
        if self.shared.shutdown.is_some() {
            return self.shared.redirect(origin, out);
        }

        // A request normally passes here. It waits while a new leader doesn't know the time yet.
        self.shared.update_log_founding();
        self.note_leadership();
        let Some(request) = self.status_handler().hold_back(now, request, out) else {
            return;
        };
        if let Some(needed) = request.body.level_above(self.level()) {
            return serving::refuse_for_level(&self.shared, &request, needed, out);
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
                        let staleness = serving::staleness(&self.shared, now);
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

    /// Appends a client's command to the log. The client gets its answer when the entry is applied,
    /// or at once if consensus refuses.
    pub(super) fn propose(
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
        self.proposals
            .propose(&mut self.shared, now, origin, stamped, out);
    }

    /// Tells whether writes that were held back may continue. After a pause, they also wait until
    /// the leader knows the time again. Otherwise a key would expire early.
    pub(super) fn may_release_writes(&self) -> bool {
        let shared = &self.shared;
        let needs_time = shared.leads_in().is_some() && shared.shutdown.is_none();
        self.snapshots.may_release(shared) && !(needs_time && self.time.lacks_time(shared))
    }

    /// Proposes the commands that had to wait and may continue, oldest first.
    pub(super) fn release_writes(&mut self, now: Instant, out: &mut Effects) {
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
    pub(super) fn stamped(&mut self, now: Instant, command: Command) -> StampedCommand {
        StampedCommand {
            time: self.time.stamp_time(&self.shared, now),
            reads: self.eviction.take_reads_for(&self.shared, now, &command),
            command,
        }
    }

    /// Proposes an entry that no client waits for.
    pub(super) fn propose_entry(
        &mut self,
        now: Instant,
        command: Command,
    ) -> Result<Position, ProposeRefusal> {
        let commands = [self.stamped(now, command).encode()];
        let shared = &mut self.shared;
        shared.raft.propose(now, &commands, &mut shared.output)
    }

    /// Proposes a new configuration of the cache. It takes effect once the entry is applied.
    pub(super) fn configure_cache(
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

    /// Answers the reads that can be answered now, as far as this step has room for replies.
    pub(super) fn serve_reads(&mut self, now: Instant, out: &mut Effects) {
        // These reads have waited for log time to advance.
        for (origin, query) in self.time.take_reads_due(&self.shared, out) {
            if self.reads.has_room_for_replies() {
                self.answer_read(now, origin, query, None, out);
            } else {
                let read = self.reads.insert(origin, query);
                self.reads.ready_at(read, self.shared.applied.index);
            }
        }

        // These are confirmed, and their index is applied.
        while self.reads.has_room_for_replies()
            && let Some((origin, query)) =
                injected_bugs::next_answerable(&self.shared, &mut self.reads, out)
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

    /// Answers a read from the cache. Only a stale read has `staleness`.
    fn answer_read(
        &mut self,
        now: Instant,
        origin: RequestOrigin,
        query: Query,
        staleness: Option<Staleness>,
        out: &mut Effects,
    ) {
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
                time,
                if is_stale { time } else { LogTime::ZERO },
            )),
            (None, Query::Copies(entry)) => match serving::copies(&self.shared, *entry) {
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

        injected_bugs::touch_if_buggy(&mut self.shared, &query, out);
        if !matches!(
            query,
            Query::Redis(_) | Query::Watch { .. } | Query::Copies(_)
        ) {
            self.eviction.record_read(&self.shared, now, &query);
        }

        self.reads
            .answer(&self.shared, origin, found, staleness, out);
    }

    /// Runs read-only Redis commands: see [`CommandRunner::read`]. It records the keys that were
    /// found, so that a later entry reports them to all servers.
    fn read_commands(
        &mut self,
        now: Instant,
        origin: RequestOrigin,
        commands: &[RedisCommand],
        time: LogTime,
        expired_by: LogTime,
    ) -> Found {
        let replied = self
            .command_runner()
            .read(now, origin, commands, time, expired_by);

        self.telemetry
            .count_reads(replied.lookups.hits, replied.lookups.misses);
        self.eviction.record_uses(&self.shared, now, replied.used);
        self.eviction.record_requested_keys(&self.shared, || {
            let answered = commands[..replied.replies.len()]
                .iter()
                .filter(|command| command.touches());
            Vec::from_iter(answered.flat_map(keys_of).cloned())
        });
        Found::Replies(replied.replies)
    }

    pub(super) fn command_runner(&mut self) -> CommandRunner<'_> {
        CommandRunner {
            shared: &mut self.shared,
            scripts: self.scripts.as_deref(),
            notices: &mut self.notices,
        }
    }
}
