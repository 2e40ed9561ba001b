//! The important events of a run and the marks on its timeline, kept so that the playground has
//! them at once after a jump in time. Captions are built only for the events that are sent to the
//! playground.

use super::CheckedRun;
use super::commands::sends_command;
use super::prompt::Exchanges;
use super::transcript::Transcripts;
use flotilla_analysis::command_log::CommandLog;
use flotilla_analysis::incidents::Summary;
use flotilla_frame::events::markers::marker;
use flotilla_frame::events::{Recorded, RecordedKind, event_id};
use flotilla_frame::explain::{actions, weight};
use flotilla_frame::frame::recovery;
use flotilla_frame::model::{Diagnosis, KeyRecovery, Marker, MarkerKind, Weight};
use flotilla_frame::observer::RunObserver;
use flotilla_sim::{Action, Cause, SimEvent, SimEventKind, Step, Timeline, World};
use flotilla_types::{Index, SmallMap};

const MAX_EVENTS: usize = 4_000;

#[derive(Debug, Default)]
pub(super) struct EventLog {
    /// The important events, without messages, disk writes and the like.
    pub(super) events: Vec<Recorded>,
    pub(super) markers: Vec<Marker>,
    pub(super) key_recoveries: Vec<KeyRecovery>,
    pub(super) checks: CheckedRun,
    /// The step of the first Redis command that went to the cluster.
    pub(super) first_command: Option<u64>,
    pub(super) command_log: CommandLog,
    pub(super) summary: Summary,
    /// Whether a simulation is summarized as it runs, like a recording.
    pub(super) summarizes: bool,
    /// The diagnoses that the summary has needed, by event and by the name of the failed check.
    pub(super) diagnoses: SmallMap<(u64, Option<&'static str>), Option<Diagnosis>>,
    pub(super) exchanges: Exchanges,
    pub(super) transcripts: Transcripts,
    /// The faults, without those of single messages.
    pub(super) faults: Vec<Recorded>,
    /// The newest step whose events are here.
    latest_step: u64,
}

impl EventLog {
    /// Records a step; `world` is the state after it. A step that the playground plays a second
    /// time is ignored.
    pub(super) fn record(&mut self, world: &World, step: &Step) {
        if step.number <= self.latest_step {
            return;
        }
        self.latest_step = step.number;
        let important = |event: &SimEvent| {
            !matches!(weight(event), Weight::Trace) && !step.is_of_throttle(event)
        };
        self.events.extend(Recorded::matching(step, important));
        if self.events.len() > 2 * MAX_EVENTS {
            self.events.drain(..self.events.len() - MAX_EVENTS);
        }

        let markers = step.events.iter().filter_map(|event| marker(step, event));
        self.markers.extend(markers);
        if let Some(node) = recovery::key_server(world, step) {
            self.key_recoveries.push(KeyRecovery {
                server: node.0,
                time: step.time.0,
            });
            self.markers.push(Marker {
                time: step.time.0,
                kind: MarkerKind::Disk,
                label: format!("{node} recovers"),
                node: Some(node.0),
                term: None,
            });
        }
        if let Cause::Action(action) = &step.cause
            && (matches!(**action, Action::Ask { .. }) || action.connected_client().is_some())
        {
            self.markers.push(Marker {
                time: step.time.0,
                kind: MarkerKind::Request,
                label: action
                    .connected_client()
                    .map_or("request".into(), |_| actions::label(action)),
                node: None,
                term: None,
            });
        }

        if self.first_command.is_none() && sends_command(step) {
            self.first_command = Some(step.number);
        }
        self.command_log.observe(world, step);
        if self.summarizes || world.recording().is_some() {
            self.summary.observe(world, step);
        }
        self.exchanges.observe(world, step);
        self.transcripts.observe(world, step);

        let is_listed_fault = |event: &SimEvent| {
            event.kind.is_fault() && !is_about_message(&event.kind) && !step.is_of_throttle(event)
        };
        if let Some(event_index) = step.events.iter().position(is_listed_fault) {
            self.faults.push(Recorded {
                step: step.number,
                time: step.time,
                event_index,
                event: RecordedKind::Event(step.events[event_index].clone()),
            });
        }
        // The invariants need each server's whole state.
        if world.is_observed() {
            return;
        }
        self.checks.observe(world, step);
        let failed = self.checks.failed_in(step.number);
        self.markers.extend(failed.map(|violation| Marker {
            time: violation.time.0,
            kind: MarkerKind::Violation,
            label: format!("check failed: {}", violation.check.name()),
            node: None,
            term: None,
        }));
    }

    /// Returns the id of the newest event up to `step` in which a leader committed the entry.
    pub(super) fn commit_of(&self, entry: Index, step: u64) -> Option<u64> {
        let past = self.events.partition_point(|event| event.step <= step);
        let found = self.events[..past]
            .iter()
            .rev()
            .find(|event| event.commits_by_quorum(entry))?;
        Some(event_id(found.step, found.event_index))
    }

    /// Tells whether any step after `step` is recorded.
    pub(super) fn extends_past(&self, step: u64) -> bool {
        self.latest_step > step
    }

    /// Records the run anew up to `step`, with other checks.
    pub(super) fn record_again(
        &mut self,
        timeline: &Timeline<RunObserver>,
        step: u64,
        checks: CheckedRun,
    ) {
        *self = EventLog {
            checks,
            summarizes: self.summarizes,
            ..EventLog::default()
        };
        timeline.replay(0, step, &mut |world, step| self.record(world, step));
    }

    /// Forgets the steps after `step`. Its cost grows with the length of the run.
    pub(super) fn forget_after(&mut self, timeline: &Timeline<RunObserver>, step: u64) {
        let time = timeline.time_of(step);
        let past = self.events.partition_point(|event| event.step <= step);
        self.events.truncate(past);
        self.markers.retain(|marker| marker.time <= time.0);
        self.key_recoveries
            .retain(|recovery| recovery.time <= time.0);
        self.first_command.take_if(|first| *first > step);
        self.command_log.forget_after(step, time);
        if step < self.summary.steps {
            self.summary = Summary::default();
        }
        self.diagnoses.clear();
        self.exchanges.forget_after(step);
        self.transcripts.forget_after(step);
        self.faults.retain(|fault| fault.step <= step);
        self.latest_step = self.latest_step.min(step);
        self.checks.forget_after(timeline, step);
    }
}

fn is_about_message(kind: &SimEventKind) -> bool {
    matches!(
        kind,
        SimEventKind::MessageLost { .. }
            | SimEventKind::MessageDelayed { .. }
            | SimEventKind::MessageDuplicated { .. }
    )
}
