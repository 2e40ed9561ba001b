//! One step of a server. `step_all` hands each input to the part that it concerns, and
//! `process_output` then carries out what consensus asks for, in this order:
//!
//! 1. It queues the records for the log, and sends the messages. A message need not wait here,
//!    because consensus holds back a vote or an acknowledgement until its record is durable.
//! 2. It applies the committed entries, and replies to clients.
//! 3. It begins the write to the log. This comes last, so that one write has all that the phases
//!    before have queued.
//!
//! The exchange of statuses follows, because it depends on what was just applied. Now and then it
//! sends a message or proposes an entry, and `process_output` runs a second time for that.
//!
//! A step does no I/O and never waits. It fills `Effects`, and the host reports the results as
//! later inputs. So a client's write takes several steps:
//!
//! | server | input | function of `Replica` | result |
//! |---|---|---|---|
//! | leader | `Request` | `on_request` in `server/requests.rs` | a disk write, and appends |
//! | follower | `Message` | `on_message` in `server/receiving.rs` | a disk write |
//! | follower | `Durable` | `on_durable` | the acknowledgement leaves |
//! | leader | `Durable` | `on_durable` | its own copy counts |
//! | leader | `Message` | `on_message` | a follower's copy counts |
//!
//! Each of these functions passes its input on to Raft. A message goes through `compare_then_pass`
//! in `consistency_check/history_proof.rs`, which has work only for entries from before level 11.
//!
//! The step that completes a majority commits the entry. In the same step, `apply_committed` in
//! `server/applying.rs` normally applies it, and adds the reply to [`Effects::answers`].
//!
//! This folder only coordinates: whatever concerns one part is that part's method. `start.rs` and
//! `shutdown.rs` begin and end a run, `statuses.rs` leads the exchange of statuses, and
//! `accessors.rs` has what a host may ask between steps.

mod accessors;
mod applying;
pub(crate) mod checkpoint;
mod injected_bugs;
mod membership;
mod parts;
mod receiving;
mod requests;
mod shutdown;
mod start;
pub(crate) mod state;
mod status_leader;
mod status_member;
mod statuses;

use crate::codec;
use crate::consistency_check::ConsistencyCheck;
use crate::consistency_check::confirmation::Confirmation;
use crate::eviction::Eviction;
use crate::io::error::StopError;
use crate::io::event::{Event, OperatorRefusal, SnapshotReason};
use crate::io::{DiskQueue, Effects, Input, ModelResponse, OperatorCommand, WriteId};
use crate::leadership::disk_stall::DiskStall;
use crate::leadership::promise::StoredPromise;
use crate::leadership::stall_detector::{Backlog, StallDetector};
use crate::persistence::quarantine;
use crate::persistence::reported_entry::LackedCommit;
use crate::persistence::snapshots::Snapshots;
use crate::serving::pending_requests::{Proposals, Reads};
use crate::serving::wakeups::Notices;
use crate::shared::Shared;
use crate::status::Statuses;
use crate::status::conflicts::announce_conflict;
use crate::telemetry::Telemetry;
use crate::time::Time;
use flotilla_cache::Command;
use flotilla_raft::Output;
use flotilla_redis::ScriptEngine;
use flotilla_storage::{DiskError, Quarantine, Record};
use flotilla_types::{CalendarTime, InjectedBug, Instant, earlier};
use std::iter::Peekable;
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
    shared: Shared,
    time: Time,
    snapshots: Snapshots,
    disk_stall: DiskStall,
    stalls: StallDetector,
    promise: StoredPromise,
    reported: LackedCommit,
    consistency: ConsistencyCheck,
    confirmation: Confirmation,
    eviction: Eviction,
    telemetry: Telemetry,
    status: Statuses,
    proposals: Proposals,
    reads: Reads,
    notices: Notices,
    scripts: Option<Arc<dyn ScriptEngine>>,
    /// Files that recovery quarantined, in this run and before.
    quarantine: Quarantine,
}

impl Replica {
    /// Handles one input at `now`, and adds to `out` what the host must do.
    pub fn step(&mut self, now: Instant, input: Input, out: &mut Effects) {
        self.step_all(now, [input], out);
    }

    /// Like [`Replica::step`], for inputs that wait at the same time. The requests among them share
    /// one message to each follower and one write to the log.
    pub fn step_all(
        &mut self,
        now: Instant,
        inputs: impl IntoIterator<Item = Input>,
        out: &mut Effects,
    ) {
        self.confirmation.note_silence(&self.shared, now);
        self.reads.begin_step();
        self.shared.step_work = 0;

        // The calendar comes first, because it tells how long a jump of the clock really was.
        let mut inputs = inputs.into_iter().peekable();
        let calendar_before = self.own_calendar(self.shared.called_at);
        if let Some(Input::Calendar(time)) =
            inputs.next_if(|input| matches!(input, Input::Calendar(_)))
        {
            self.on_calendar(now, time);
        }

        while !self.shared.has_stopped()
            && let Some(first) = inputs.next()
        {
            let has_clock_jumped = self.shared.raft.observe_clock(now, &mut self.shared.output);
            if has_clock_jumped {
                self.time.on_clock_jump(&self.shared, now, calendar_before);
                self.forget_time();
            }

            self.on_batch(now, first, &mut inputs, out);
            self.finish_batch(now, out);
            announce_conflict(&self.shared, out);
        }
    }

    /// Handles `first` and the inputs after it, until leadership changes or consensus has output
    /// that can't wait.
    fn on_batch(
        &mut self,
        now: Instant,
        first: Input,
        rest: &mut Peekable<impl Iterator<Item = Input>>,
        out: &mut Effects,
    ) {
        let leads = self.shared.leads_in();
        self.shared.output.more_inputs = rest.peek().is_some();
        self.on_input(now, first, out);
        while self.shared.leads_in() == leads
            && !self.shared.has_stopped()
            && !self.shared.output.is_urgent()
            && let Some(next) = rest.next()
        {
            self.on_input(now, next, out);
        }

        if self.shared.output.more_inputs {
            self.shared.raft.complete(now, &mut self.shared.output);
        }
    }

    fn on_input(&mut self, now: Instant, input: Input, out: &mut Effects) {
        let shared = &mut self.shared;
        match input {
            Input::Message(_) | Input::Request(_) if self.consistency.has_diverged() => {}
            // Each further entry would make a shutdown record the end of its log again.
            Input::Message(_) if shared.log_queue.is_end_recorded() => {}
            Input::Message(envelope) => self.on_message(now, envelope, out),
            Input::Request(request) => self.on_request(now, request, out),
            Input::Durable(write) => self.on_durable(now, write, out),
            Input::WriteFailed { write: _, error } => self.fail(error, out),
            Input::Deadline => shared.raft.on_deadline(now, &mut shared.output),
            Input::Operator(command) => self.on_operator(now, command, out),
            Input::Model(response) => self.on_model(now, response, out),
            Input::SnapshotUnreadable { covers, error: _ } => {
                self.snapshots.on_unreadable(shared, covers)
            }
            Input::ReadFailed(failed) if failed.is_of_snapshot() => {
                self.snapshots.on_unreadable(shared, failed.first)
            }
            Input::ReadFailed(failed) => self.snapshots.on_read_failed(shared, now, failed, out),
            Input::Calendar(time) => self.on_calendar(now, time),
            Input::PeerProgress { from, progress } => {
                self.stalls.on_peer_progress(shared, from, progress)
            }
            Input::PeerBusy { from } => shared.raft.on_busy_peer(now, from, &mut shared.output),
            Input::LowDiskSpace => self.eviction.suspend_flushes(shared, now),
        }
    }

    /// Carries out what a batch of inputs has changed.
    fn finish_batch(&mut self, now: Instant, out: &mut Effects) {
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
            self.begin_due_work(now, out);
            self.process_output(now, out);
            self.consistency.read_contents(&self.shared, now, out);
            let has_output = self.exchange_statuses(now, out);
            if has_output {
                self.process_output(now, out);
            }
            self.measure_writes(now);
            self.assert_invariants();
        }

        if self.shared.has_bug(InjectedBug::SnapshotNamedBeforeData) {
            injected_bugs::remove_syncs(out);
        }
        self.shared.cache.free_garbage();
        self.shared.called_at = now;
        self.confirmation.note_contact(&self.shared);
    }

    /// Begins the work that no input has asked for. It may give consensus more to do, so it comes
    /// before `process_output`.
    fn begin_due_work(&mut self, now: Instant, out: &mut Effects) {
        let backlog = self.backlog(now);
        self.stalls
            .make_way_if_stalled(&mut self.shared, backlog, now, out);

        self.release_writes(now, out);
        self.advance_time_if_due(now);
        if self.shared.has_serving_level() {
            self.eviction.ask_model_if_due(&self.shared, now, out);
        }
        let needs_entry = self.snapshots.replace_refused(&mut self.shared, out);
        if needs_entry {
            self.propose_own(now, Command::Advance);
        }
    }

    fn backlog(&self, now: Instant) -> Backlog {
        Backlog {
            lacks_time: self.time.lacks_time(&self.shared),
            held_writes: self.snapshots.held_writes_progress(),
            reads: self.reads.progress(),
            longest_write: self.longest_write(now),
        }
    }

    /// Proposes an entry that only advances log time, if keys or sessions are due to expire.
    fn advance_time_if_due(&mut self, now: Instant) {
        let due = self.time.advance_at(&self.shared, now);
        if due.is_some_and(|at| at <= now) {
            let at = self.propose_entry(now, Command::Advance).ok();
            self.time.advance_proposed(&self.shared, now, at);
        }
    }

    /// Carries out the output of consensus. The overview of this file explains the order.
    fn process_output(&mut self, now: Instant, out: &mut Effects) {
        self.report_events(now, out);
        self.queue_records(now, out);
        self.shared.send(out);

        // Bring the cache up to date, and reply to clients.
        self.receive_snapshot(out);
        self.reads.settle(&mut self.shared, out);
        self.proposals.abandon(&self.shared, out);
        self.shared.raft.unload_log(self.shared.applied.index);
        self.apply_committed(now, out);
        if self.shared.failed.is_some() {
            return;
        }
        self.shared.raft.set_level(self.shared.level());
        self.serve_reads(now, out);

        self.do_maintenance(now, out);
        self.begin_log_write(now, out);
        self.telemetry.observe(&self.shared, now);
    }

    /// Passes the events of consensus on to the metrics and to the host.
    fn report_events(&mut self, now: Instant, out: &mut Effects) {
        for event in self.shared.output.events.drain(..) {
            self.telemetry.record_event(now, &event, &self.shared.raft);
            out.events.push(Event::Raft(event));
        }
    }

    /// Moves the records of consensus into the log's queue, each with its number.
    fn queue_records(&mut self, now: Instant, out: &mut Effects) {
        let shared = &mut self.shared;
        shared.update_log_founding();

        let issued = shared.raft.records_issued();
        let count = shared.output.records.len() as u64;
        let record_numbers = issued - count + 1..;
        for (persist, record_number) in shared.output.records.drain(..).zip(record_numbers) {
            match codec::record(persist, |covers| self.snapshots.take_mark(covers)) {
                Record::Reset(mark) if self.snapshots.may_lack_own_entries() => {
                    let queue = &mut shared.log_queue;
                    let commit = shared.applied.index.max(queue.wal().commit());
                    let files = queue.begin_anew(mark, record_number, &mut self.quarantine, now);
                    out.events.push(Event::HistoryQuarantined { commit, files });
                }
                record => shared.log_queue.push(record, record_number),
            }
        }
    }

    /// Stores what has arrived of a leader's snapshot. Once consensus has installed it, replaces
    /// the cache and tells the other parts.
    fn receive_snapshot(&mut self, out: &mut Effects) {
        self.snapshots.receive(&mut self.shared, out);
        let Some(covers) = self.shared.output.installed.take() else {
            return;
        };

        self.snapshots.install(&mut self.shared, covers, out);
        self.consistency.on_install(&self.shared, out);
        self.time.set_clock_rate(&self.shared);
        self.status.forget_own_settings();
        self.notices.note_skipped();
    }

    /// Does the work that no client waits for: snapshots, old files, markers, shutdown.
    fn do_maintenance(&mut self, now: Instant, out: &mut Effects) {
        self.snapshots.take_if_due(&mut self.shared, out);
        quarantine::trim(&mut self.quarantine, &mut self.shared, now, out);
        self.promise.advance(&mut self.shared);
        self.reported.store(&mut self.shared);
        self.advance_shutdown(now, out);
    }

    /// Asks the host to write the queued records, unless a write is in progress. The host reports
    /// its end as [`Input::Durable`].
    fn begin_log_write(&mut self, now: Instant, out: &mut Effects) {
        let issued = self.shared.raft.records_issued();
        let commit = self.shared.raft.commit();
        self.shared.log_queue.record_commit_if_idle(commit, now);
        if !self.snapshots.delays_log(&self.shared) {
            self.shared.log_queue.flush(issued, commit, out);
        }
    }

    /// Measures how long the writes in progress have taken, at the end of a step.
    fn measure_writes(&mut self, now: Instant) {
        let snapshot_write = self.snapshots.write_in_progress();
        self.disk_stall
            .measure(&mut self.shared, snapshot_write, now);
    }

    /// Runs the exchange of statuses (`status/`), which may depend on the entries that were just
    /// applied. Returns whether it has left output to carry out.
    fn exchange_statuses(&mut self, now: Instant, out: &mut Effects) -> bool {
        if self.shared.failed.is_some() || self.consistency.has_diverged() {
            self.consistency.end_if_diverged(&mut self.shared);
            return false;
        }

        self.advance_status(now, out);
        self.shared.read_ahead();
        if self.shared.failed.is_some() {
            // A leader that stops still tells the others why.
            let messages = &mut self.shared.output.messages;
            messages.retain(|(_, message)| message.is_status());
            self.shared.send(out);
            return false;
        }

        let Output {
            messages,
            records,
            reads,
            events,
            ..
        } = &self.shared.output;
        let is_done =
            messages.is_empty() && records.is_empty() && reads.is_empty() && events.is_empty();
        !is_done || self.consistency.has_diverged()
    }

    /// The time at which the host must send [`Input::Deadline`], or `None` if the server has
    /// stopped or waits for nothing.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        let shared = &self.shared;
        if shared.has_stopped() {
            return None;
        }

        let has_more = shared.has_more_to_apply
            || self.may_release_writes()
            || self.reads.has_answerable(shared.applied.index);
        let deadlines = [
            has_more.then_some(shared.called_at),
            shared.raft.deadline(),
            shared.shutdown.as_ref().and_then(|shutdown| shutdown.until),
            self.eviction.deadline(),
            self.time.advance_at(shared, shared.called_at),
            shared.log_queue.commit_due(),
            self.consistency.read_contents_at(shared),
        ];
        deadlines.into_iter().fold(None, earlier)
    }

    fn on_calendar(&mut self, now: Instant, time: CalendarTime) {
        if self.time.was_suspended(&self.shared, now, time) {
            self.forget_time();
        }
        self.time.set_calendar(&self.shared, now, time);
    }

    fn on_model(&mut self, now: Instant, response: ModelResponse, out: &mut Effects) {
        let victims = self.eviction.on_model(&self.shared, now, response, out);
        // If the leader cannot propose now, the policy's own rule evicts.
        if !victims.is_empty()
            && let Ok(at) = self.propose_entry(now, Command::Evict(victims))
        {
            self.eviction.proposed(at);
        }
    }

    fn on_operator(&mut self, now: Instant, command: OperatorCommand, out: &mut Effects) {
        let shared = &mut self.shared;
        let refused = match command {
            OperatorCommand::TakeSnapshot => {
                self.snapshots.take(shared, SnapshotReason::Requested, out);
                None
            }
            _ if shared.shutdown.is_some() => Some(OperatorRefusal::ShuttingDown),
            OperatorCommand::TransferLeadership { to } => {
                let started = shared.raft.transfer_leadership(now, to, &mut shared.output);
                started.err().map(OperatorRefusal::Transfer)
            }
            OperatorCommand::ChangeMembership(change) => {
                let begun = shared
                    .raft
                    .change_membership(now, change, &mut shared.output);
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
        let shared = &mut self.shared;
        match write.queue {
            DiskQueue::Log => {
                let Some(durable) = shared.log_queue.durable(write.number) else {
                    return;
                };
                self.promise.on_written(write.number);
                if let Some(covers) = durable.snapshot {
                    out.events.push(Event::SnapshotDurable { covers });
                }
                self.snapshots.on_log_durable(shared, out);
                shared
                    .raft
                    .on_durable(now, durable.last_record, &mut shared.output);
            }
            DiskQueue::Snapshot => self.snapshots.on_written(shared, now, write.number, out),
        }
    }

    /// Stops the server after a failed write. It cannot know what is durable, so it cannot
    /// acknowledge anything. Recovery decides at the next start.
    fn fail(&mut self, error: DiskError, out: &mut Effects) {
        out.events.push(Event::DiskFailed {
            error: error.clone(),
        });
        self.shared.failed = Some(StopError::Disk(error));
    }

    fn assert_invariants(&self) {
        if self.shared.member.mutants.any() {
            return;
        }
        let applied = self.shared.applied.index;
        let commit = self.shared.raft.commit();
        assert!(
            applied <= commit,
            "{}: applied {applied} <= commit {commit}",
            self.shared.member.node
        );
    }
}

#[cfg(test)]
mod tests;
