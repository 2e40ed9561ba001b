//! Follows a tracking connection's submission to the cluster, from its declared keys to its
//! answers.
//!
//! What commands in the log have read and changed is known only once this server has applied their
//! entry. If the leader's answer comes first, it is *held* until then. If the entry takes an
//! election timeout, outlasts the command's deadline, or never shows its keys, the declared keys
//! stand in for the real ones, and `unknown_reads.rs` takes care of the others.

use super::messages::Invalidation;
use super::readers::Readers;
use super::tracker::Tracker;
use super::{EVERY_ENTRY, probe};
use crate::Answers;
use crate::front_end::blocking::WaitTicket;
use crate::front_end::connections::connection::{Connection, Pause};
use crate::front_end::connections::host::{ConnectionHost, ConnectionId};
use crate::front_end::connections::pending_command::{PendingCommand, commands_in};
use crate::front_end::connections::{Connections, Shared, Waiter};
use bytes::Bytes;
use flotilla_cache::{Answer, ChangedKeys, Config, RedisCommand, ScriptReads};
use flotilla_redis::{Blocking, Run, find, is_eval};
use flotilla_replica::ClientId;
use flotilla_types::{Duration, Index, Instant};
use std::collections::BTreeMap;
use std::ops::Range;

/// The most words in one submission of several commands. The cluster may answer only the first
/// commands, and the keys of the others are then registered again.
const MAX_WORDS: usize = 500;

/// A command of a tracking connection, in an entry that this server applies.
#[derive(Clone, Copy, Debug)]
pub(super) struct Own {
    pub connection: ConnectionId,
    pub number: u64,
    pub is_tracked: bool,
}

/// The answers to a connection's submission, or to its blocking command.
#[derive(Clone, Debug)]
pub(in crate::front_end::connections) struct Arrived {
    pub answers: Answers,
    /// The entry of the writes, or the last one that the reads saw.
    pub index: Index,
    /// The position of the first write in the series of its entry.
    pub position: usize,
}

impl Arrived {
    pub(super) fn positions(&self) -> Range<usize> {
        self.position..self.position + self.answers.as_ref().map_or(0, Vec::len)
    }
}

/// The answers that wait until this server has applied their entries.
#[derive(Clone, Debug, Default)]
pub(in crate::front_end::connections) struct Held {
    /// Each with the time at which it stops waiting.
    answers: BTreeMap<ConnectionId, (Arrived, Instant)>,
    /// Whether an answer was added since the latest probe.
    needs_probe: bool,
    /// This server's shortest election timeout.
    pub timeout: Duration,
}

impl Held {
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.answers.values().map(|(_, until)| *until).min()
    }
}

/// What a connection has asked the cluster last.
#[derive(Clone, Debug, Default)]
pub(super) struct LatestSubmission {
    /// Whether it awaits its answers. A blocking command does not count.
    pub is_open: bool,
    pub is_in_log: bool,
    /// What its commands may do, in order, each with the command's number.
    declared: Vec<(u64, Declared)>,
    /// What it has really read, if this server has run its scripts outside the log. That replaces
    /// `declared` if the answers are from the same entry.
    observed: Option<(Index, Vec<(u64, Declared)>)>,
    /// Whether this server has applied it, and followed all of its reads and changes.
    is_followed: bool,
    /// The number of a blocking pop, whose wait ends as soon as it changes a key.
    pop: Option<u64>,
    /// The position of that command's latest attempt in the series of its entry.
    attempt_position: usize,
}

impl LatestSubmission {
    /// Returns the numbers of the tracked commands whose keys this server does not know, if their
    /// answers are from the entry `index`.
    pub fn unknown_reads(&self, index: Index) -> Vec<u64> {
        let accesses = match &self.observed {
            _ if self.is_followed => return Vec::new(),
            Some((seen, observed)) if *seen == index => observed,
            _ => &self.declared,
        };
        let unknown = (accesses.iter()).filter(|(_, access)| matches!(access, Declared::ReadAny));
        unknown.map(|(number, _)| *number).collect()
    }
}

#[derive(Clone, Debug)]
pub(super) enum Declared {
    Read(Bytes),
    /// A read of keys that are not listed.
    ReadAny,
    Write(Bytes),
    /// FLUSHDB, FLUSHALL or SWAPDB.
    WriteAll,
    /// A script, which may also write keys that it does not declare.
    Script,
}

/// Lists what a command may do. A script may write its keys after it has read them.
fn declared_by(command: &RedisCommand, limits: &Config) -> Vec<Declared> {
    let Ok(row) = find(&command.words) else {
        return Vec::new();
    };
    let reads = || row.keys(&command.words).cloned().map(Declared::Read);
    let writes = || row.keys(&command.words).cloned().map(Declared::Write);
    let exceeds_limits = row.keys(&command.words).len() as u64 > limits.batch_operations
        || command.size() as u64 > limits.batch_bytes;
    match row.run {
        _ if matches!(row.name, "flushall" | "flushdb" | "swapdb") => vec![Declared::WriteAll],
        // The cluster will refuse it, unless `limits` are outdated. Registering its keys would only
        // take time, and displace those of other clients.
        Run::Read(_) if exceeds_limits => vec![Declared::ReadAny],
        Run::Read(_) => reads().collect(),
        Run::Write(_) => writes().collect(),
        Run::Script(_) => {
            let undeclared = is_eval(row).then_some(Declared::ReadAny);
            let all = reads().chain(undeclared).chain(writes());
            all.chain([Declared::Script]).collect()
        }
        _ => Vec::new(),
    }
}

impl Tracker {
    /// Decides whether the reads of a command that begins are tracked.
    pub fn on_begin(&mut self, command: &mut PendingCommand) {
        command.is_tracked = self.tracks_next_read();
    }

    /// Handles a command that may block. A later invalidation can't wait for its reply, which may
    /// never come. So the reply is followed by one for the keys that it reads, and is not cached.
    pub fn on_block(
        &mut self,
        number: u64,
        command: &RedisCommand,
        blocking: &Blocking,
        limits: &Config,
    ) {
        self.submission = LatestSubmission {
            is_in_log: true,
            pop: (blocking.pops && blocking.group.is_none()).then_some(number),
            ..LatestSubmission::default()
        };
        for declared in declared_by(command, limits) {
            match declared {
                Declared::Read(key)
                    if self.tracks_next_read() || self.prefix_of(&key).is_some() =>
                {
                    self.queue.push(number, Invalidation::of(&[&key]));
                }
                Declared::Read(_) | Declared::ReadAny => {}
                write => self.submission.declared.push((number, write)),
            }
        }
    }

    /// Tells whether the client could notice if it got the answers before their entry is applied.
    fn needs_entry(&self) -> bool {
        let needs_it = |(_, declared): &(u64, Declared)| match declared {
            Declared::Write(key) => self.tracks(key),
            Declared::Read(_) | Declared::ReadAny | Declared::WriteAll | Declared::Script => true,
        };
        self.submission.is_in_log && self.submission.declared.iter().any(needs_it)
    }

    /// Ends the submission. The commands before number `end` were answered from the entry `index`.
    fn on_answered(&mut self, end: u64, index: Index, applied: Index, readers: &mut Readers) {
        let submission = std::mem::take(&mut self.submission);
        if submission.is_followed {
            return;
        }

        let is_ahead = submission.is_in_log && index > applied;
        // Once a blocking command's entry is applied, its changes are named ahead of its reply.
        let may_be_unnamed = is_ahead || submission.is_in_log && submission.is_open;
        let observed = submission.observed.filter(|(seen, _)| *seen == index);
        for (number, declared) in observed.map_or(submission.declared, |(_, reads)| reads) {
            match declared {
                _ if number >= end => break,
                // The entry's own changes will invalidate this read, as their order is unknown.
                Declared::Read(key) if is_ahead => self.add(&key, number, applied, readers),
                Declared::Read(key) if submission.is_in_log => {
                    self.invalidate_after(number, &key, readers);
                }
                Declared::Read(key) => self.on_read(&key, number, index, readers),
                Declared::Write(key) if may_be_unnamed && self.tracks(&key) => {
                    self.invalidate_after(number, &key, readers);
                }
                Declared::WriteAll if is_ahead => self.invalidate_all_after(number, readers),
                Declared::ReadAny | Declared::Write(_) | Declared::WriteAll | Declared::Script => {}
            }
        }
        self.end_reads(readers);
    }
}

impl<H: ConnectionHost> Connection<H> {
    /// Ends the exception that CLIENT CACHING has made, unless a transaction is open.
    pub(in crate::front_end::connections) fn end_caching_exception(&mut self) {
        if let Some(tracker) = &mut self.tracker {
            tracker.has_exception &= self.transaction.queued().is_some();
        }
    }

    /// Returns how many of the next `max` commands may form a submission, which is at least one.
    pub(in crate::front_end::connections) fn trackable(&self, max: usize) -> usize {
        if self.tracker.is_none() {
            return max;
        }
        let mut words = 0;
        let fitting = self.pending.iter().take(max).take_while(|pending| {
            let commands = commands_in(pending.operations());
            words += commands.map(|command| command.words.len()).sum::<usize>();
            words <= MAX_WORDS
        });
        fitting.count().max(1)
    }

    /// Notes the keys of the commands in flight, as they are asked.
    pub(in crate::front_end::connections) fn track_submission(&mut self, shared: &mut Shared) {
        let Some(tracker) = &mut self.tracker else {
            return;
        };
        let is_in_log = self.pending.front().is_some_and(|first| first.writes);
        tracker.submission = LatestSubmission {
            is_open: true,
            is_in_log,
            ..LatestSubmission::default()
        };

        for command in self.pending.iter().take(self.in_flight) {
            tracker.last_asked = command.number;
            let parts = commands_in(command.operations());
            for declared in parts.flat_map(|part| declared_by(part, &shared.limits.config)) {
                match &declared {
                    Declared::Read(_) | Declared::ReadAny if !command.is_tracked => continue,
                    Declared::Read(key) if !is_in_log => {
                        tracker.begin_read(key, &mut shared.tracking.readers);
                    }
                    _ => {}
                }
                tracker.submission.declared.push((command.number, declared));
            }
        }
    }

    /// Turns answers into replies, or holds them.
    pub(in crate::front_end::connections) fn on_arrived(
        &mut self,
        arrived: Arrived,
        shared: &mut Shared,
    ) {
        if arrived.index > shared.applied
            && self.tracker.as_deref().is_some_and(Tracker::needs_entry)
        {
            // The time for which a command has blocked doesn't count toward its deadline.
            let is_blocked = matches!(self.pause, Pause::Blocked(_));
            let since = if is_blocked {
                shared.now
            } else {
                self.waits_since
            };
            let deadline = shared.batcher.client().deadlines.reply_by(since);

            let held = &mut shared.tracking.held;
            let until = deadline.min(shared.now + held.timeout);
            held.answers.insert(self.id, (arrived, until));
            held.needs_probe = true;
            return;
        }
        self.finish_submission(arrived, shared);
    }

    /// Like [`Connection::on_arrived`], for the end of a blocking command.
    pub(in crate::front_end::connections) fn on_wait_ended(
        &mut self,
        answers: Answers,
        index: Index,
        shared: &mut Shared,
    ) {
        if matches!(self.pause, Pause::Blocked(_)) {
            let position = (self.tracker.as_ref()).map_or(0, |own| own.submission.attempt_position);
            self.on_arrived(
                Arrived {
                    answers,
                    index,
                    position,
                },
                shared,
            );
        }
    }

    fn finish_submission(&mut self, arrived: Arrived, shared: &mut Shared) {
        self.track_unknown_reads(&arrived, shared);
        let Arrived { answers, index, .. } = arrived;
        // A command that has failed leaves nothing to cache. If it is applied later, its changes
        // are invalidated like any others.
        let has_failed = matches!(answers.as_deref(), Err(_) | Ok([Answer::Refused(_)]));
        if matches!(self.pause, Pause::Blocked(_)) {
            self.on_unblocked(answers, index, shared);
        } else {
            self.on_answers(answers, index, shared);
        }

        if let Some(tracker) = &mut self.tracker {
            let unanswered = self.pending.front().map_or(u64::MAX, |next| next.number);
            let end = if has_failed { 0 } else { unanswered };
            tracker.on_answered(end, index, shared.applied, &mut shared.tracking.readers);
        }
    }
}

impl<H: ConnectionHost> Connections<H> {
    /// Returns the commands of tracking connections in an entry, by their positions in its series.
    /// Their submissions count as followed from now on.
    pub(super) fn own_commands(&mut self, changes: &ChangedKeys) -> BTreeMap<usize, Own> {
        let mut commands = BTreeMap::new();
        let Some(request) = changes.executed() else {
            return commands;
        };

        let writers = self.shared.batcher.writers_of(request);
        let in_flight = writers.filter_map(|(positions, waiter)| match waiter {
            Waiter::Connection(id) => Some((*id, positions)),
            Waiter::Wait(ticket) => Some((*self.shared.waits.waiter_of(ticket)?, positions)),
            _ => None,
        });
        let held = self.shared.tracking.held.answers.iter();
        let held = held.filter(|(_, (arrived, _))| arrived.index == changes.index);
        let held = held.map(|(id, (arrived, _))| (*id, arrived.positions()));

        for (id, positions) in in_flight.chain(held) {
            if let Some(connection) = self.by_id.get_mut(&id)
                && let Some(tracker) = &mut connection.tracker
            {
                tracker.submission.is_followed = changes.has_all_reads();
                let pending = connection.pending.iter();
                let asked = pending.map(|command| (command.number, command.is_tracked));
                let pop = tracker.submission.pop.map(|number| (number, false));
                let own = asked.chain(pop).map(|(number, is_tracked)| Own {
                    connection: id,
                    number,
                    is_tracked,
                });
                commands.extend(positions.zip(own));
            }
        }
        commands
    }

    /// Tracks the keys that read-only scripts have read, instead of their declared ones.
    pub(super) fn follow_scripts(&mut self, reads: &ScriptReads) {
        let Shared {
            batcher,
            tracking,
            limits,
            ..
        } = &mut self.shared;
        for (positions, waiter) in batcher.readers_of(ClientId(reads.client), reads.request) {
            if let Waiter::Connection(id) = waiter
                && let Some(connection) = self.by_id.get_mut(id)
                && let Some(tracker) = &mut connection.tracker
            {
                let commands = connection.pending.iter().flat_map(|pending| {
                    commands_in(pending.operations()).map(move |command| (pending, command))
                });
                let tracked = positions
                    .zip(commands)
                    .filter(|(_, (pending, _))| pending.is_tracked);

                let mut observed = Vec::new();
                for (position, (pending, command)) in tracked {
                    let accesses = match reads.keys.get(&position) {
                        Some(keys) => keys.iter().cloned().map(Declared::Read).collect(),
                        None => declared_by(command, &limits.config),
                    };
                    for access in accesses {
                        if let Declared::Read(key) = &access {
                            tracker.begin_read(key, &mut tracking.readers);
                        }
                        observed.push((pending.number, access));
                    }
                }
                tracker.submission.observed = Some((reads.index, observed));
            }
        }
    }

    /// Notes where an answered attempt of a blocking command is in its entry.
    pub(in crate::front_end::connections) fn track_attempt(
        &mut self,
        ticket: &WaitTicket,
        position: usize,
    ) {
        if let Some(id) = self.shared.waits.waiter_of(ticket)
            && let Some(tracker) = self.by_id.get_mut(id).and_then(|own| own.tracker.as_mut())
        {
            tracker.submission.attempt_position = position;
        }
    }

    /// Hands out the held answers whose entries are applied, or whose time is over.
    pub(in crate::front_end::connections) fn release_held(&mut self) {
        let shared = &mut self.shared;
        let held = &mut shared.tracking.held;
        if held.answers.is_empty() {
            return;
        }

        let is_ending = self.is_shutting_down || shared.has_stopped;
        let due = held.answers.iter().filter(|(_, (arrived, until))| {
            is_ending || arrived.index <= shared.applied || *until <= shared.now
        });
        let due = Vec::from_iter(due.map(|(id, _)| *id));
        let due = Vec::from_iter(due.iter().filter_map(|id| held.answers.remove_entry(id)));

        // Otherwise this server might learn of the commit only with the next heartbeat.
        if std::mem::take(&mut held.needs_probe) && !held.answers.is_empty() {
            shared.ask(shared.now, EVERY_ENTRY, probe(), Waiter::CatchUp);
        }
        for (id, (arrived, _)) in due {
            self.change(id, |connection, shared| {
                connection.finish_submission(arrived, shared)
            });
        }
    }
}
