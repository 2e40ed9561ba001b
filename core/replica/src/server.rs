//! One step of a server: it hands the input to the layer that it concerns, then carries out the
//! output of consensus. The order is always disk, network, state machine, clients.

use super::applied_digest::AppliedDigest;
use super::shared::Shared;

use super::codec;
use super::commands::KeyStats;
use super::comparison::Comparison;

use super::config::{Config, Setup};
use super::content_comparison::ContentComparison;
use super::damaged_snapshot::Refusals;
use super::error::{StartError, StopError};
use super::event::{BugEffect, Event, OperatorRefusal, SnapshotReason};
use super::founding::{FoundingEntry, Foundings};
use super::io::{DiskQueue, Effects, EntryRead, Envelope, Input, OperatorCommand, WriteId};
use super::log_clock::LogClock;
use super::log_queue::LogQueue;
use super::log_time::TimeAdvance;
use super::long_log;
use super::model_service::ModelClient;
use super::mutants;
use super::notices::Notices;
use super::observations::Observations;
use super::pacing::Pacing;
use super::read_digest::ReadDigest;
use super::requests::{Proposals, Reads};

use super::snapshot_queue::SnapshotQueue;
use super::snapshots::{RestoredState, restore_file};
use super::status::Statuses;
use flotilla_cache::Cache;
use flotilla_cache::eviction::Shadows;
use flotilla_cache::internal::StampedCommand;
use flotilla_raft::internal::Output;
use flotilla_raft::{EventLevel, Membership, Message, Raft, ReadOutcome, Restored};
use flotilla_redis::ScriptEngine;
use flotilla_storage::{self, Disk, DiskError, Quarantine, SnapshotMark, Wal};

use flotilla_types::{
    Address, CalendarTime, ClusterId, Incarnation, Index, Instant, KnownBug, Level, NodeId,
    Position, Term, earlier,
};
use std::sync::Arc;

/// One server of the cluster, without a host.
///
/// The host calls [`Replica::step_all`] with everything that happens to the server, executes the
/// effects, and calls it again at [`Replica::deadline`]:
///
/// ```text
/// replica.step_all(now, inputs, &mut effects);
/// for write in effects.writes     { disk.execute(write) }      // later: Input::Durable(write.id)
/// for message in effects.messages { network.send(message) }
/// for answer in effects.answers   { clients.answer(answer) }
/// timer.set(replica.deadline());                               // then: Input::Deadline
/// ```
///
/// Cloning is cheap: logs and caches share structure.
#[derive(Clone, Debug)]
pub struct Replica {
    pub(super) shared: Shared,
    pub(super) scripts: Option<Arc<dyn ScriptEngine>>,
    pub(super) key_stats: KeyStats,
    pub(super) notices: Notices,
    /// What the calendar clock showed, and when.
    pub(super) calendar: Option<(CalendarTime, Instant)>,
    pub(super) status: Statuses,
    pub(super) comparison: Comparison,
    pub(super) contents: ContentComparison,
    /// Payload bytes of the entries since the last snapshot.
    pub(super) applied_bytes: u64,
    /// Their work, from level 3 on.
    pub(super) applied_work: u64,
    pub(super) log_clock: LogClock,
    pub(super) snapshot_queue: SnapshotQueue,
    pub(super) pacing: Pacing,
    /// The content of a leader's snapshot, until consensus installs it.
    pub(super) received_state: Option<Box<RestoredState>>,
    /// Files that recovery set aside, in this run and before.
    pub(super) quarantine: Quarantine,
    /// Durable snapshot files that the log does not name yet, oldest first.
    pub(super) unnamed: Vec<SnapshotMark>,
    pub(super) proposals: Proposals,
    pub(super) reads: Reads,
    pub(super) time_advance: TimeAdvance,
    pub(super) read_digest: ReadDigest,
    pub(super) model_client: ModelClient,
    pub(super) shadows: Option<Box<Shadows>>,
    /// The last entry in this server's newest snapshot.
    pub(super) snapshot_at: Index,
    pub(super) snapshot_refusals: Refusals,
    pub(super) observations: Observations,
}

impl Replica {
    /// Starts a server from its disk, which may be empty.
    ///
    /// # Errors
    /// The server must not start with this disk. Nothing was changed.
    #[doc(hidden)]
    pub fn start_from(
        setup: Setup,
        disk: &dyn Disk,
        now: Instant,
        out: &mut Effects,
    ) -> Result<Replica, StartError> {
        let Setup {
            config,
            member,
            seed,
            scripts,
            overrides,
            release,
        } = setup;
        let (mut recovered, unloaded) = long_log::recover(&config, &member, disk)?;
        let restored = match &recovered.snapshot_before_repairs() {
            Some(file) => Some(restore_file(&config, &member, (disk, file))?),
            None => None,
        };
        let empty = || RestoredState {
            cache: Cache::with_secret(config.cache.clone(), config.hash_secret),
            digest: AppliedDigest::default(),
            founded: None,
        };
        let (snapshot, mut state) = match restored {
            Some(restored) => (Some(restored.snapshot), restored.state),
            None => (None, empty()),
        };
        let contents = ContentComparison::restored(&state.cache);
        let mut applied = snapshot
            .as_ref()
            .map_or(Position::ZERO, |snapshot| snapshot.covers);
        let mut incarnation = recovered.identity.incarnation;
        let mutant = KnownBug::RecoveryClampsCommit;
        if member.mutants.is_on(mutant) {
            if incarnation > Incarnation::FIRST {
                let effect = BugEffect::LostDataIgnored;
                out.events.push(Event::KnownBug { mutant, effect });
            }
            incarnation = Incarnation::FIRST;
        }
        if let Some(trusted) = mutants::trusted_snapshot(&config, &member, disk, out) {
            (state, applied) = (trusted.state, trusted.snapshot.covers);
            incarnation = Incarnation::FIRST;
            mutants::keep_snapshots_in_place(&mut recovered.repairs);
        } else {
            let steps = recovered.report.steps.iter().cloned();
            out.events.extend(steps.map(Event::Recovery));
        }
        let entries = recovered.entries.into_iter().map(|stored| {
            let position = stored.position;
            codec::entry(stored).ok_or(StartError::UnknownEntry { position })
        });
        let restored = Restored {
            bootstrap: Membership::of_voters(&member.voters),
            incarnation,
            unsynced: !recovered.repairs.is_empty(),
            term: recovered.hard_state.term,
            vote: recovered.hard_state.vote,
            commit: recovered.commit,
            snapshot,
            entries: entries.collect::<Result<_, _>>()?,
        };
        let founding = restored.entries.iter().find_map(FoundingEntry::of);
        let setup = (Arc::new(config.raft.clone()), seed);
        let raft = Raft::new(member.node, setup, restored, now).with_mutants(member.mutants);
        let commit = raft.commit();
        let aside = flotilla_storage::list_quarantine(disk, &recovered.repairs);
        let quarantine = Quarantine::found(aside, now);
        let mut snapshot_queue =
            SnapshotQueue::new(!recovered.repairs.is_empty(), member.snapshots_in_files);
        snapshot_queue.sync_bytes = config.snapshot.sync_bytes;
        out.events.push(Event::Started {
            last: raft.log().last(),
            commit,
        });
        let mut replica = Replica {
            log_clock: LogClock::new(state.cache.time(), now),
            scripts,
            key_stats: KeyStats::default(),
            notices: Notices::default(),
            calendar: None,
            status: Statuses::default(),
            comparison: Comparison::default(),
            contents,
            applied_bytes: 0,
            applied_work: 0,
            snapshot_queue,
            received_state: None,
            pacing: Pacing::default(),
            quarantine,
            unnamed: Vec::new(),
            proposals: Proposals::default(),
            reads: Reads::default(),
            time_advance: TimeAdvance::default(),
            read_digest: ReadDigest::default(),
            model_client: ModelClient::new(seed),
            shadows: None,
            snapshot_at: applied.index,
            snapshot_refusals: Refusals::default(),
            observations: Observations::default(),
            shared: Shared {
                config,
                overrides: overrides.into(),
                member,
                release,
                raft,
                output: Output::default(),
                log_queue: LogQueue::new(recovered.wal, recovered.repairs, commit),
                cache: state.cache,
                applied,
                digest: state.digest,
                has_more_to_apply: false,
                founded: state.founded,
                foundings: Foundings::new(seed, founding),
                called_at: now,
                failed: None,
                superseded: None,
                shutdown: None,
            },
        };
        if replica.shared.config.level > Level::ONE
            && replica.shared.raft.log().last() == Position::ZERO
        {
            let Config { level, cache, .. } = &*replica.shared.config;
            let founding = replica
                .shared
                .draw_founding(*level, CalendarTime::default(), cache);
            replica
                .shared
                .raft
                .set_founding_command(StampedCommand::from(founding).encode());
        }
        replica.apply_from_disk((disk, unloaded), now, out)?;
        replica.process_output(now, out);
        Ok(replica)
    }

    /// Builds only the events that the host wants.
    #[must_use]
    pub fn with_event_level(mut self, level: EventLevel) -> Replica {
        self.shared.output.level = level;
        self
    }

    /// Handles inputs that wait at the same time. The requests among them share one message to each
    /// follower and one write to the log.
    #[doc(hidden)]
    pub fn take_step(
        &mut self,
        now: Instant,
        inputs: impl IntoIterator<Item = Input>,
        out: &mut Effects,
    ) {
        let mut inputs = inputs.into_iter().peekable();
        let calendar_before = self.own_calendar(self.shared.called_at);
        if let Some(Input::Calendar(time)) = inputs.next_if(|it| matches!(it, Input::Calendar(_))) {
            self.on_calendar(now, time);
        }
        while !self.shared.has_stopped()
            && let Some(first) = inputs.next()
        {
            if self.shared.raft.check_clock(now, &mut self.shared.output) {
                self.count_pause(now, calendar_before);
                self.log_clock.jumped(self.shared.called_at, now);
                self.status.forget_time();
            }
            let leads = self.shared.leads_in();
            self.shared.output.more_inputs = inputs.peek().is_some();
            self.on_input(now, first, out);
            while self.shared.leads_in() == leads
                && !self.shared.has_stopped()
                && !self.shared.output.is_urgent()
                && let Some(next) = inputs.next()
            {
                self.on_input(now, next, out);
            }
            if self.shared.output.more_inputs {
                self.shared.raft.finish_inputs(now, &mut self.shared.output);
            }
            self.finish_step(now, out);
        }
    }

    fn on_input(&mut self, now: Instant, input: Input, out: &mut Effects) {
        match input {
            // It only waits for its note to be durable.
            Input::Message(_) | Input::Request(_) if self.comparison.has_diverged => {}
            Input::Message(envelope) => self.on_message(now, envelope, out),
            Input::Request(request) => self.on_request(now, request, out),
            Input::Durable(write) => self.on_durable(now, write, out),
            Input::WriteFailed { write: _, error } => self.fail(error, out),
            Input::Deadline => self
                .shared
                .raft
                .handle_deadline(now, &mut self.shared.output),
            Input::Operator(command) => self.on_operator(now, command, out),
            Input::Model(response) => self.on_model(now, response, out),
            Input::SnapshotUnreadable { covers, error: _ } => self.on_snapshot_unreadable(covers),
            Input::ReadFailed(failed) => self.on_read_failed(now, failed, out),
            Input::Calendar(time) => self.on_calendar(now, time),
        }
    }

    /// Carries out what the inputs of a step have changed.
    fn finish_step(&mut self, now: Instant, out: &mut Effects) {
        if self.shared.failed.is_some() {
            return;
        }
        if let Some(error) = self.shared.output.conflict.take() {
            out.events.push(Event::CommittedConflict {
                error: error.clone(),
            });
            self.shared.failed = Some(StopError::Conflict(error));
            return;
        }
        if self.shared.superseded.is_none() {
            self.release_writes(now, out);
            self.advance_if_due(now);
            self.ask_model_if_due(now, out);
            self.replace_refused_snapshot(now, out);
            self.process_output(now, out);
            self.read_contents(now, out);
            self.process_status(now, out);
            self.assert_invariants();
        }
        if self.shared.has_mutant(KnownBug::SnapshotNamedBeforeData) {
            mutants::remove_syncs(out);
        }
        self.shared.cache.free_garbage();
        self.shared.called_at = now;
    }

    /// Continues with what the entries that were just applied make possible.
    fn process_status(&mut self, now: Instant, out: &mut Effects) {
        if self.shared.failed.is_some() || self.comparison.has_diverged {
            return self.end_if_diverged();
        }
        self.advance_status(now, out);
        let Output {
            messages,
            records,
            reads,
            events,
            ..
        } = &self.shared.output;
        let is_done =
            messages.is_empty() && records.is_empty() && reads.is_empty() && events.is_empty();
        if self.shared.failed.is_some() {
            // A leader that stops has told the others why.
            self.shared
                .output
                .messages
                .retain(|(_, message)| message.is_status());
            self.send(out);
        } else if !is_done || self.comparison.has_diverged {
            self.process_output(now, out);
        }
    }

    /// The time at which the host must send [`Input::Deadline`], or `None` if the server has
    /// stopped or waits for nothing.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        if self.shared.has_stopped() {
            return None;
        }
        let shutdown = self
            .shared
            .shutdown
            .as_ref()
            .and_then(|shutdown| shutdown.until);
        let deadlines = earlier(self.shared.raft.deadline(), shutdown);
        let late = self.model_client.deadline();
        let at_once =
            (self.shared.has_more_to_apply || self.may_release()).then_some(self.shared.called_at);
        let others = earlier(
            self.advance_at(self.shared.called_at),
            earlier(late, at_once),
        );
        let background = earlier(self.shared.log_queue.commit_due(), self.read_contents_at());
        earlier(deadlines, earlier(others, background))
    }

    /// For teaching only: see [`Raft::set_election_timer`].
    pub fn set_election_timer(&mut self, fires_at: Instant) {
        self.shared.raft.set_election_timer(fires_at);
    }

    fn on_message(&mut self, now: Instant, envelope: Envelope, out: &mut Effects) {
        if !self.shared.is_of_cluster(envelope.cluster) || envelope.to != self.shared.member.node {
            let Envelope { from, cluster, .. } = envelope;
            return out
                .events
                .push(Event::ForeignMessageRefused { from, cluster });
        }
        if !self.shared.admits(&envelope, out) {
            return;
        }
        self.note_snapshot_refusal(&envelope);
        let Envelope {
            from: node,
            from_incarnation: incarnation,
            to_incarnation,
            message,
            ..
        } = envelope;
        let obeys = !self.shared.has_mutant(KnownBug::RecoveryClampsCommit);
        if to_incarnation > self.shared.raft.incarnation() && obeys {
            self.shared.superseded = Some(to_incarnation);
            let by = to_incarnation;
            out.events.push(Event::Superseded { by });
            return;
        }
        let from = Address { node, incarnation };
        match message.is_status() {
            true => self.on_status(now, from, message, out),
            false => self
                .shared
                .raft
                .handle_message(now, from, message, &mut self.shared.output),
        }
    }

    fn on_operator(&mut self, now: Instant, command: OperatorCommand, out: &mut Effects) {
        let refused = match command {
            OperatorCommand::TakeSnapshot => {
                self.take_snapshot(SnapshotReason::Requested, out);
                None
            }
            _ if self.shared.shutdown.is_some() => Some(OperatorRefusal::ShuttingDown),
            OperatorCommand::TransferLeadership { to } => {
                let started = self
                    .shared
                    .raft
                    .begin_transfer(now, to, &mut self.shared.output);
                started.err().map(OperatorRefusal::Transfer)
            }
            OperatorCommand::ChangeMembership(change) => {
                let begun = self
                    .shared
                    .raft
                    .begin_change(now, change, &mut self.shared.output);
                begun.err().map(OperatorRefusal::Change)
            }
            OperatorCommand::ShutDown => {
                self.begin_shutdown(now, out);
                None
            }
            OperatorCommand::ConfigureCache(change) => self.configure_cache(now, change).err(),
        };
        if let Some(why) = refused {
            out.events.push(Event::OperatorRefused { why });
        }
    }

    fn on_durable(&mut self, now: Instant, write: WriteId, out: &mut Effects) {
        match write.queue {
            DiskQueue::Log => {
                let Some((upto, named)) = self.shared.log_queue.durable(write.number) else {
                    return;
                };
                if let Some(covers) = named {
                    out.events.push(Event::SnapshotDurable { covers });
                }
                let max = self.shared.config.snapshot.piece_bytes;
                self.snapshot_queue.release(max, out);
                self.shared
                    .raft
                    .handle_durable(now, upto, &mut self.shared.output);
            }
            DiskQueue::Snapshot => self.snapshot_written(now, write.number, out),
        }
    }

    /// After a failed write, the server cannot know what is durable, so it cannot acknowledge
    /// anything. It stops, and recovery decides at the next start.
    fn fail(&mut self, error: DiskError, out: &mut Effects) {
        out.events.push(Event::DiskFailed {
            error: error.clone(),
        });
        self.shared.failed = Some(StopError::Disk(error));
    }

    /// Carries out the output of consensus.
    fn process_output(&mut self, now: Instant, out: &mut Effects) {
        for event in self.shared.output.events.drain(..) {
            self.observations.record_event(now, &event);
            out.events.push(Event::Raft(event));
        }
        self.shared.note_founding();
        self.persist();
        self.send(out);
        let received = self.shared.output.received.take();
        if self.shared.member.snapshots_in_files {
            self.store_arrived(received.is_some(), out);
        } else if let Some(received) = received {
            self.store_received(received, out);
        }
        if let Some(covers) = self.shared.output.installed.take() {
            self.install(covers, out);
        }
        for (read, outcome) in std::mem::take(&mut self.shared.output.reads) {
            match outcome {
                ReadOutcome::At(index) => self.reads.ready_at(read, index),
                ReadOutcome::Failed => {
                    if let Some(origin) = self.reads.failed(read) {
                        self.shared.redirect(origin, out);
                    }
                }
            }
        }
        self.abandon_proposals(out);
        self.shared.raft.unload_log(self.shared.applied.index);
        self.apply_committed(now, out);
        if self.shared.failed.is_some() {
            return;
        }
        self.serve_reads(now, out);
        self.snapshot_if_due(out);
        self.trim_quarantine(now, out);
        self.advance_shutdown(now, out);
        self.record_commit_if_idle(now);
        let (issued, commit) = (self.shared.raft.records_issued(), self.shared.raft.commit());
        if !self.delays_log() {
            self.shared.log_queue.flush(issued, commit, out);
        }
        self.observations.observe(
            now,
            &self.shared.raft,
            self.shared.applied.index,
            &self.shared.config.alerts,
        );
    }

    fn persist(&mut self) {
        let issued = self.shared.raft.records_issued();
        let count = self.shared.output.records.len() as u64;
        for (persist, number) in self
            .shared
            .output
            .records
            .drain(..)
            .zip(issued - count + 1..)
        {
            let record = codec::record(persist, |covers| take_mark(&mut self.unnamed, covers));
            self.shared.log_queue.push(record, number);
        }
    }

    pub(super) fn send(&mut self, out: &mut Effects) {
        let cluster = self.shared.cluster_name();
        for (to, message) in self.shared.output.messages.drain(..) {
            let envelope = Envelope {
                cluster,
                from: self.shared.member.node,
                from_incarnation: self.shared.raft.incarnation(),
                to,
                to_incarnation: self.shared.raft.min_incarnation_of(to),
                message,
            };
            if let Message::AppendRequest(append) = &envelope.message
                && append.to_read > 0
            {
                let entries = self
                    .shared
                    .log_queue
                    .wal()
                    .find(append.previous.index.next());
                let entries = entries.expect("the disk has all that memory lacks of the log");
                out.reads.push(EntryRead { envelope, entries });
            } else {
                out.messages.push(envelope);
            }
        }
    }

    fn assert_invariants(&self) {
        if self.shared.member.mutants.any() {
            return;
        }
        let (applied, commit) = (self.shared.applied.index, self.shared.raft.commit());
        assert!(
            applied <= commit,
            "{}: applied {applied} <= commit {commit}",
            self.shared.member.node
        );
    }
}

/// Returns the file of the snapshot that consensus uses now. Files that it skipped stay unnamed,
/// and recovery sets them aside.
fn take_mark(unnamed: &mut Vec<SnapshotMark>, covers: Position) -> SnapshotMark {
    while !unnamed.is_empty() {
        let mark = unnamed.remove(0);
        if mark.position == covers {
            return mark;
        }
    }
    panic!("consensus names the snapshot that covers {covers} only once its file is durable");
}

impl Replica {
    #[must_use]
    pub fn id(&self) -> NodeId {
        self.shared.member.node
    }

    /// The level that this server has reached. Level 2 counts once its entry is in the log, committed or not,
    /// because it changes the messages. A higher one counts once its entry is applied.
    #[must_use]
    pub fn level(&self) -> Level {
        self.shared.level()
    }

    /// The identity of the founding that binds this server. `None` at level 1.
    #[must_use]
    pub fn founding(&self) -> Option<ClusterId> {
        self.shared.founding()
    }

    #[must_use]
    pub fn config(&self) -> &Config {
        &self.shared.config
    }

    #[must_use]
    pub fn raft(&self) -> &Raft {
        &self.shared.raft
    }

    #[must_use]
    pub fn cache(&self) -> &Cache {
        &self.shared.cache
    }

    /// For a simulation with several servers in one memory: see [`Cache::share_with`].
    pub fn share_with(&mut self, other: &Replica) {
        self.shared.cache.share_with(&other.shared.cache);
    }

    /// Panics if an invariant is broken. It reads many entries, so it is for tests and checks.
    pub fn check_invariants(&self) {
        self.shared.raft.check_invariants();
        let (id, last) = (self.shared.raft.id(), self.shared.raft.log().last().index);
        let waits_for = self.proposals.newest().max(self.time_advance.in_flight());
        assert!(
            waits_for <= Some(last),
            "{id} waits for entry {waits_for:?}, and its log ends at {last}"
        );
    }

    /// The last entry that the cache contains.
    #[must_use]
    pub fn applied(&self) -> Position {
        self.shared.applied
    }

    /// Equal on servers that have applied the same entries.
    #[must_use]
    pub fn applied_digest(&self) -> AppliedDigest {
        self.shared.digest
    }

    #[must_use]
    pub fn wal(&self) -> &Wal {
        self.shared.log_queue.wal()
    }

    /// The files that recovery set aside, in this run and before.
    #[must_use]
    pub fn quarantine(&self) -> &Quarantine {
        &self.quarantine
    }

    /// Writes that are not durable yet.
    #[must_use]
    pub fn writes_pending(&self) -> u64 {
        self.shared.log_queue.pending() + u64::from(self.snapshot_queue.is_busy())
    }

    #[must_use]
    pub fn is_writing_snapshot(&self) -> bool {
        self.snapshot_queue.is_busy()
    }

    /// Why the server has stopped by itself.
    #[must_use]
    pub fn failure(&self) -> Option<&StopError> {
        self.shared.failed.as_ref()
    }

    /// The lowest incarnation that the cluster still accepts, if this one is too old. The server
    /// has stopped. The host executes [`flotilla_storage::supersede`] and starts it again.
    #[must_use]
    pub fn superseded(&self) -> Option<Incarnation> {
        self.shared.superseded
    }

    #[must_use]
    pub fn term(&self) -> Term {
        self.shared.raft.term()
    }
}

#[cfg(test)]
mod tests;
