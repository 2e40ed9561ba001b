//! One step of a server: it hands the input to the layer that it concerns, then carries out the
//! output of consensus. The order is always disk, network, state machine, clients.

use super::applied_digest::AppliedDigest;
use super::cache_overrides::CacheOverrides;
use super::codec;
use super::commands::KeyStats;
use super::comparison::Comparison;
use super::config::Member;
use super::config::{Config, Setup};
use super::content_comparison::ContentComparison;
use super::damaged_snapshot::Refusals;
use super::error::{StartError, StopError};
use super::event::{BugEffect, Event, OperatorRefusal, SnapshotReason};
use super::founding::{Founded, FoundingEntry, Foundings};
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
use super::shutdown::Shutdown;
use super::snapshot_queue::SnapshotQueue;
use super::snapshots::{RestoredState, restore_file};
use super::status::Statuses;
use flotilla_cache::Cache;
use flotilla_cache::eviction::Shadows;
use flotilla_cache::internal::StampedCommand;
use flotilla_raft::internal::Output;
use flotilla_raft::{EventLevel, Membership, Message, Raft, ReadOutcome, Restored, Role};
use flotilla_redis::ScriptEngine;
use flotilla_storage::{self, Disk, DiskError, Quarantine, SnapshotMark, Wal};
use flotilla_types::internal::Release;
use flotilla_types::{
    Address, CalendarTime, Incarnation, Index, Instant, KnownBug, Level, NodeId, Position, Term,
    earlier,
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
    pub(super) config: Arc<Config>,
    pub(super) overrides: Arc<CacheOverrides>,
    pub(super) member: Member,
    pub(super) release: Release,
    pub(super) raft: Raft,
    pub(super) cache: Cache,
    pub(super) scripts: Option<Arc<dyn ScriptEngine>>,
    pub(super) key_stats: KeyStats,
    pub(super) notices: Notices,
    /// The last entry in the cache. Invariant: `applied <= commit`.
    pub(super) applied: Position,
    /// Equal on servers that have applied the same entries, also through snapshots.
    pub(super) digest: AppliedDigest,
    /// `None` until it has applied the entry that begins level 2.
    pub(super) founded: Option<Arc<Founded>>,
    pub(super) foundings: Foundings,
    /// What the calendar clock showed, and when.
    pub(super) calendar: Option<(CalendarTime, Instant)>,
    pub(super) status: Statuses,
    pub(super) comparison: Comparison,
    pub(super) contents: ContentComparison,
    pub(super) has_more_to_apply: bool,
    /// Payload bytes of the entries since the last snapshot.
    pub(super) applied_bytes: u64,
    /// Their work, from level 3 on.
    pub(super) applied_work: u64,
    pub(super) log_clock: LogClock,
    /// The time of the last step.
    pub(super) called_at: Instant,
    pub(super) log_queue: LogQueue,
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
    pub(super) failed: Option<StopError>,
    /// The lowest incarnation that the cluster still accepts, if it is higher than this one.
    pub(super) superseded: Option<Incarnation>,
    /// Set once an operator shuts the server down.
    pub(super) shutdown: Option<Shutdown>,
    pub(super) observations: Observations,
    /// The output of consensus. Kept so that its buffers are reused.
    pub(super) output: Output,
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
            called_at: now,
            log_queue: LogQueue::new(recovered.wal, recovered.repairs, commit),
            raft,
            cache: state.cache,
            scripts,
            key_stats: KeyStats::default(),
            notices: Notices::default(),
            applied,
            digest: state.digest,
            founded: state.founded,
            foundings: Foundings::new(seed, founding),
            calendar: None,
            status: Statuses::default(),
            comparison: Comparison::default(),
            contents,
            has_more_to_apply: false,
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
            failed: None,
            superseded: None,
            shutdown: None,
            observations: Observations::default(),
            output: Output::default(),
            config,
            overrides: overrides.into(),
            release,
            member,
        };
        if replica.config.level > Level::ONE && replica.raft.log().last() == Position::ZERO {
            let Config { level, cache, .. } = &*replica.config;
            let founding = replica.draw_founding(*level, CalendarTime::default(), cache);
            replica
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
        self.output.level = level;
        self
    }

    pub(super) fn event_level(&self) -> EventLevel {
        self.output.level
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
        let calendar_before = self.own_calendar(self.called_at);
        if let Some(Input::Calendar(time)) = inputs.next_if(|it| matches!(it, Input::Calendar(_))) {
            self.on_calendar(now, time);
        }
        while !self.has_stopped()
            && let Some(first) = inputs.next()
        {
            if self.raft.check_clock(now, &mut self.output) {
                self.count_pause(now, calendar_before);
                self.log_clock.jumped(self.called_at, now);
                self.status.forget_time();
            }
            let leads = self.leads_in();
            self.output.more_inputs = inputs.peek().is_some();
            self.on_input(now, first, out);
            while self.leads_in() == leads
                && !self.has_stopped()
                && !self.output.is_urgent()
                && let Some(next) = inputs.next()
            {
                self.on_input(now, next, out);
            }
            if self.output.more_inputs {
                self.raft.finish_inputs(now, &mut self.output);
            }
            self.finish_step(now, out);
        }
    }

    /// The term that this server leads.
    pub(super) fn leads_in(&self) -> Option<Term> {
        matches!(self.raft.role(), Role::Leader(_)).then(|| self.raft.term())
    }

    fn on_input(&mut self, now: Instant, input: Input, out: &mut Effects) {
        match input {
            // It only waits for its note to be durable.
            Input::Message(_) | Input::Request(_) if self.comparison.has_diverged => {}
            Input::Message(envelope) => self.on_message(now, envelope, out),
            Input::Request(request) => self.on_request(now, request, out),
            Input::Durable(write) => self.on_durable(now, write, out),
            Input::WriteFailed { write: _, error } => self.fail(error, out),
            Input::Deadline => self.raft.handle_deadline(now, &mut self.output),
            Input::Operator(command) => self.on_operator(now, command, out),
            Input::Model(response) => self.on_model(now, response, out),
            Input::SnapshotUnreadable { covers, error: _ } => self.on_snapshot_unreadable(covers),
            Input::ReadFailed(failed) => self.on_read_failed(now, failed, out),
            Input::Calendar(time) => self.on_calendar(now, time),
        }
    }

    /// Carries out what the inputs of a step have changed.
    fn finish_step(&mut self, now: Instant, out: &mut Effects) {
        if self.failed.is_some() {
            return;
        }
        if let Some(error) = self.output.conflict.take() {
            out.events.push(Event::CommittedConflict {
                error: error.clone(),
            });
            self.failed = Some(StopError::Conflict(error));
            return;
        }
        if self.superseded.is_none() {
            self.release_writes(now, out);
            self.advance_if_due(now);
            self.ask_model_if_due(now, out);
            self.replace_refused_snapshot(now, out);
            self.process_output(now, out);
            self.read_contents(now, out);
            self.process_status(now, out);
            self.assert_invariants();
        }
        if self.has_mutant(KnownBug::SnapshotNamedBeforeData) {
            mutants::remove_syncs(out);
        }
        self.cache.free_garbage();
        self.called_at = now;
    }

    /// Continues with what the entries that were just applied make possible.
    fn process_status(&mut self, now: Instant, out: &mut Effects) {
        if self.failed.is_some() || self.comparison.has_diverged {
            return self.end_if_diverged();
        }
        self.advance_status(now, out);
        let Output {
            messages,
            records,
            reads,
            events,
            ..
        } = &self.output;
        let is_done =
            messages.is_empty() && records.is_empty() && reads.is_empty() && events.is_empty();
        if self.failed.is_some() {
            // A leader that stops has told the others why.
            self.output
                .messages
                .retain(|(_, message)| message.is_status());
            self.send(out);
        } else if !is_done || self.comparison.has_diverged {
            self.process_output(now, out);
        }
    }

    pub(super) fn has_stopped(&self) -> bool {
        self.failed.is_some() || self.superseded.is_some() || self.has_shut_down()
    }

    /// The time at which the host must send [`Input::Deadline`], or `None` if the server has
    /// stopped or waits for nothing.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        if self.has_stopped() {
            return None;
        }
        let shutdown = self.shutdown.as_ref().and_then(|shutdown| shutdown.until);
        let deadlines = earlier(self.raft.deadline(), shutdown);
        let late = self.model_client.deadline();
        let at_once = (self.has_more_to_apply || self.may_release()).then_some(self.called_at);
        let others = earlier(self.advance_at(self.called_at), earlier(late, at_once));
        let background = earlier(self.log_queue.commit_due(), self.read_contents_at());
        earlier(deadlines, earlier(others, background))
    }

    /// For teaching only: see [`Raft::set_election_timer`].
    pub fn set_election_timer(&mut self, fires_at: Instant) {
        self.raft.set_election_timer(fires_at);
    }

    fn on_message(&mut self, now: Instant, envelope: Envelope, out: &mut Effects) {
        if !self.is_of_cluster(envelope.cluster) || envelope.to != self.member.node {
            let Envelope { from, cluster, .. } = envelope;
            return out
                .events
                .push(Event::ForeignMessageRefused { from, cluster });
        }
        if !self.admits(&envelope, out) {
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
        let obeys = !self.has_mutant(KnownBug::RecoveryClampsCommit);
        if to_incarnation > self.raft.incarnation() && obeys {
            self.superseded = Some(to_incarnation);
            let by = to_incarnation;
            out.events.push(Event::Superseded { by });
            return;
        }
        let from = Address { node, incarnation };
        match message.is_status() {
            true => self.on_status(now, from, message, out),
            false => self
                .raft
                .handle_message(now, from, message, &mut self.output),
        }
    }

    fn on_operator(&mut self, now: Instant, command: OperatorCommand, out: &mut Effects) {
        let refused = match command {
            OperatorCommand::TakeSnapshot => {
                self.take_snapshot(SnapshotReason::Requested, out);
                None
            }
            _ if self.shutdown.is_some() => Some(OperatorRefusal::ShuttingDown),
            OperatorCommand::TransferLeadership { to } => {
                let started = self.raft.begin_transfer(now, to, &mut self.output);
                started.err().map(OperatorRefusal::Transfer)
            }
            OperatorCommand::ChangeMembership(change) => {
                let begun = self.raft.begin_change(now, change, &mut self.output);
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
                let Some((upto, named)) = self.log_queue.durable(write.number) else {
                    return;
                };
                if let Some(covers) = named {
                    out.events.push(Event::SnapshotDurable { covers });
                }
                let max = self.config.snapshot.piece_bytes;
                self.snapshot_queue.release(max, out);
                self.raft.handle_durable(now, upto, &mut self.output);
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
        self.failed = Some(StopError::Disk(error));
    }

    /// Carries out the output of consensus.
    fn process_output(&mut self, now: Instant, out: &mut Effects) {
        for event in self.output.events.drain(..) {
            self.observations.record_event(now, &event);
            out.events.push(Event::Raft(event));
        }
        self.note_founding();
        self.persist();
        self.send(out);
        let received = self.output.received.take();
        if self.member.snapshots_in_files {
            self.store_arrived(received.is_some(), out);
        } else if let Some(received) = received {
            self.store_received(received, out);
        }
        if let Some(covers) = self.output.installed.take() {
            self.install(covers, out);
        }
        for (read, outcome) in std::mem::take(&mut self.output.reads) {
            match outcome {
                ReadOutcome::At(index) => self.reads.ready_at(read, index),
                ReadOutcome::Failed => {
                    if let Some(origin) = self.reads.failed(read) {
                        self.redirect(origin, out);
                    }
                }
            }
        }
        self.abandon_proposals(out);
        self.raft.unload_log(self.applied.index);
        self.apply_committed(now, out);
        if self.failed.is_some() {
            return;
        }
        self.serve_reads(now, out);
        self.snapshot_if_due(out);
        self.trim_quarantine(now, out);
        self.advance_shutdown(now, out);
        self.record_commit_if_idle(now);
        let (issued, commit) = (self.raft.records_issued(), self.raft.commit());
        if !self.delays_log() {
            self.log_queue.flush(issued, commit, out);
        }
        self.observations
            .observe(now, &self.raft, self.applied.index, &self.config.alerts);
    }

    fn persist(&mut self) {
        let issued = self.raft.records_issued();
        let count = self.output.records.len() as u64;
        for (persist, number) in self.output.records.drain(..).zip(issued - count + 1..) {
            let record = codec::record(persist, |covers| take_mark(&mut self.unnamed, covers));
            self.log_queue.push(record, number);
        }
    }

    pub(super) fn send(&mut self, out: &mut Effects) {
        let cluster = self.cluster_name();
        for (to, message) in self.output.messages.drain(..) {
            let envelope = Envelope {
                cluster,
                from: self.member.node,
                from_incarnation: self.raft.incarnation(),
                to,
                to_incarnation: self.raft.min_incarnation_of(to),
                message,
            };
            if let Message::AppendRequest(append) = &envelope.message
                && append.to_read > 0
            {
                let entries = self.log_queue.wal().find(append.previous.index.next());
                let entries = entries.expect("the disk has all that memory lacks of the log");
                out.reads.push(EntryRead { envelope, entries });
            } else {
                out.messages.push(envelope);
            }
        }
    }

    fn assert_invariants(&self) {
        if self.member.mutants.any() {
            return;
        }
        let (applied, commit) = (self.applied.index, self.raft.commit());
        assert!(
            applied <= commit,
            "{}: applied {applied} <= commit {commit}",
            self.member.node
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
        self.member.node
    }

    #[must_use]
    pub fn config(&self) -> &Config {
        &self.config
    }

    #[must_use]
    pub fn raft(&self) -> &Raft {
        &self.raft
    }

    #[must_use]
    pub fn cache(&self) -> &Cache {
        &self.cache
    }

    /// For a simulation with several servers in one memory: see [`Cache::share_with`].
    pub fn share_with(&mut self, other: &Replica) {
        self.cache.share_with(&other.cache);
    }

    /// Panics if an invariant is broken. It reads many entries, so it is for tests and checks.
    pub fn check_invariants(&self) {
        self.raft.check_invariants();
        let (id, last) = (self.raft.id(), self.raft.log().last().index);
        let waits_for = self.proposals.newest().max(self.time_advance.in_flight());
        assert!(
            waits_for <= Some(last),
            "{id} waits for entry {waits_for:?}, and its log ends at {last}"
        );
    }

    /// The last entry that the cache contains.
    #[must_use]
    pub fn applied(&self) -> Position {
        self.applied
    }

    /// Equal on servers that have applied the same entries.
    #[must_use]
    pub fn applied_digest(&self) -> AppliedDigest {
        self.digest
    }

    #[must_use]
    pub fn wal(&self) -> &Wal {
        self.log_queue.wal()
    }

    /// The files that recovery set aside, in this run and before.
    #[must_use]
    pub fn quarantine(&self) -> &Quarantine {
        &self.quarantine
    }

    /// Writes that are not durable yet.
    #[must_use]
    pub fn writes_pending(&self) -> u64 {
        self.log_queue.pending() + u64::from(self.snapshot_queue.is_busy())
    }

    #[must_use]
    pub fn is_writing_snapshot(&self) -> bool {
        self.snapshot_queue.is_busy()
    }

    /// Why the server has stopped by itself.
    #[must_use]
    pub fn failure(&self) -> Option<&StopError> {
        self.failed.as_ref()
    }

    /// The lowest incarnation that the cluster still accepts, if this one is too old. The server
    /// has stopped. The host executes [`flotilla_storage::supersede`] and starts it again.
    #[must_use]
    pub fn superseded(&self) -> Option<Incarnation> {
        self.superseded
    }

    #[must_use]
    pub fn term(&self) -> Term {
        self.raft.term()
    }
}

#[cfg(test)]
mod tests;
