//! The important events of a run and the marks on its timeline, kept so that the playground has
//! them at once after a jump in time. Captions are built only for the events that are sent to the
//! playground.

use super::CheckedRun;
use super::commands::sends_command;
use super::prompt::Exchanges;
use super::transcript::Transcripts;
use crate::analysis::incidents::Summary;
use crate::command_log::Journal;
use crate::events::lesson_facts;
use crate::explain::{Explanation, actions, explain, weight};
use crate::frame::recovery;
use crate::model::{EventView, KeyRecovery, Marker, MarkerKind, Weight};
use crate::observer::RunObserver;
use flotilla_raft::CommitReason;
use flotilla_raft::internal::Event as RaftEvent;
use flotilla_replica::ClientId;
use flotilla_replica::internal::Event as ReplicaEvent;
use flotilla_sim::internal::{Action, Cause, SimEvent, SimEventKind, Step, Timeline};
use flotilla_sim::{Place, World};
use flotilla_types::{Index, Instant};

const MAX_EVENTS: usize = 4_000;
/// An event's id is its step times this, plus its index in the step.
const EVENTS_PER_STEP: u64 = 1_000;

#[derive(Debug, Default)]
pub(super) struct EventLog {
    /// The important events, without messages, disk writes and the like.
    pub(super) events: Vec<Recorded>,
    pub(super) markers: Vec<Marker>,
    pub(super) key_recoveries: Vec<KeyRecovery>,
    pub(super) checks: CheckedRun,
    /// The step of the first Redis command that went to the cluster.
    pub(super) first_command: Option<u64>,
    pub(super) journal: Journal,
    pub(super) summary: Summary,
    pub(super) exchanges: Exchanges,
    pub(super) transcripts: Transcripts,
    /// The faults, without those of single messages.
    pub(super) faults: Vec<Recorded>,
    /// The newest step whose events are here.
    latest_step: u64,
}

/// An event in its typed form, before it is put into words.
#[derive(Clone, Debug)]
pub(super) struct Recorded {
    pub step: u64,
    pub time: Instant,
    /// Its index in the step.
    event_index: usize,
    event: RecordedKind,
}

#[derive(Clone, Debug)]
enum RecordedKind {
    Event(SimEvent),
    /// An event of a throttled server's regular pauses, which are too frequent to list. See
    /// [`Step::is_of_throttle`].
    OfThrottle(SimEvent),
    /// An action that stands in for an event. See [`stand_in_event`].
    Action(ClientId, Box<Action>),
}

/// Returns an action on a connection as an extra, last event of its step. Such an action has no
/// event of its own, only those of its traffic and of the requests that it leads to.
fn stand_in_event(step: &Step) -> Option<Recorded> {
    let Cause::Action(action) = &step.cause else {
        return None;
    };
    let client = action.connected_client()?;
    // A `Send` needs no stand-in if its step has events other than traffic, such as a request.
    let has_own_events =
        matches!(**action, Action::Send { .. }) && step.events.len() > step.traffic().count();
    if has_own_events {
        return None;
    }

    Some(Recorded {
        step: step.number,
        time: step.time,
        event_index: step.events.len(),
        event: RecordedKind::Action(client, action.clone()),
    })
}

impl Recorded {
    pub fn all(step: &Step) -> impl Iterator<Item = Recorded> + '_ {
        Recorded::matching(step, |_| true)
    }

    fn matching<'a>(
        step: &'a Step,
        wanted: impl Fn(&SimEvent) -> bool + 'a,
    ) -> impl Iterator<Item = Recorded> + 'a {
        let events = step.events.iter().enumerate();
        let events = events.filter(move |(_, event)| wanted(event));
        let events = events.map(|(event_index, event)| Recorded {
            step: step.number,
            time: step.time,
            event_index,
            event: if step.is_of_throttle(event) {
                RecordedKind::OfThrottle(event.clone())
            } else {
                RecordedKind::Event(event.clone())
            },
        });
        events.chain(stand_in_event(step))
    }

    pub fn view(&self) -> EventView {
        match &self.event {
            RecordedKind::Event(event) => self.view_of_event(event),
            RecordedKind::OfThrottle(event) => EventView {
                weight: Weight::Trace,
                ..self.view_of_event(event)
            },
            RecordedKind::Action(client, action) => {
                self.view_with(Place::Client(*client), actions::explain(action))
            }
        }
    }

    fn view_of_event(&self, event: &SimEvent) -> EventView {
        EventView {
            facts: lesson_facts::of(&event.kind),
            ..self.view_with(event.place, explain(event))
        }
    }

    fn view_with(&self, actor: Place, explanation: Explanation) -> EventView {
        EventView {
            id: event_id(self.step, self.event_index),
            step: self.step,
            time: self.time.0,
            place: actor.to_string(),
            kind: explanation.kind.into(),
            weight: explanation.weight,
            caption: explanation.caption,
            reason: explanation.reason,
            rule: explanation.rule,
            facts: None,
        }
    }

    /// Tells whether a leader commits `entry` in this event.
    fn commits_by_quorum(&self, entry: Index) -> bool {
        let RecordedKind::Event(event) = &self.event else {
            return false;
        };
        match &event.kind {
            SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::CommitAdvanced {
                from,
                to,
                why: CommitReason::Quorum { .. },
            })) => *from < entry && entry <= *to,
            _ => false,
        }
    }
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
        self.journal.observe(world, step);
        if world.recording().is_some() {
            self.summary.observe(world, step);
        }
        self.exchanges.observe(step);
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

    pub(super) fn forget_after(&mut self, timeline: &Timeline<RunObserver>, step: u64) {
        let time = timeline.time_of(step);
        let past = self.events.partition_point(|event| event.step <= step);
        self.events.truncate(past);
        self.markers.retain(|marker| marker.time <= time.0);
        self.key_recoveries
            .retain(|recovery| recovery.time <= time.0);
        self.first_command.take_if(|first| *first > step);
        self.journal.forget_after(step, time);
        if step < self.summary.steps {
            self.summary = Summary::default();
        }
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

pub(crate) fn event_id(step: u64, event_index: usize) -> u64 {
    step * EVENTS_PER_STEP + (event_index as u64).min(EVENTS_PER_STEP - 1)
}

pub(crate) fn event_step(id: u64) -> u64 {
    id / EVENTS_PER_STEP
}

/// Splits an event's id into its step and its index in that step.
pub(super) fn split_event_id(id: u64) -> Option<(u64, usize)> {
    let event_index = usize::try_from(id % EVENTS_PER_STEP).ok()?;
    Some((event_step(id), event_index))
}

pub(crate) fn views(step: &Step) -> impl Iterator<Item = EventView> + '_ {
    Recorded::all(step).map(|event| event.view())
}

/// Returns the timeline's mark for an event, if it gets one.
pub(crate) fn marker(step: &Step, event: &SimEvent) -> Option<Marker> {
    let place = event.place;
    let mut elected = None;
    let (kind, label) = match &event.kind {
        SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::BecameLeader { term, .. })) => {
            elected = Some(term.0);
            (MarkerKind::Election, format!("{place} elected"))
        }
        SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::SnapshotInstalled { .. })) => (
            MarkerKind::Snapshot,
            format!("{place} installed a snapshot"),
        ),
        SimEventKind::AlertRaised { alert } => {
            let title = alert.kind().title();
            (MarkerKind::Alert, format!("{place}: {title}"))
        }
        SimEventKind::Crashed { .. } => (MarkerKind::Crash, format!("{place} crashed")),
        // A throttled server's regular pauses get no marks, which would fill the timeline.
        _ if step.is_of_throttle(event) => return None,
        SimEventKind::DiskHangs | SimEventKind::DiskPartHangs { .. } => {
            (MarkerKind::Disk, format!("{place}'s disk hung"))
        }
        SimEventKind::DiskResumed { .. } => (MarkerKind::Disk, format!("{place}'s disk resumed")),
        SimEventKind::Paused => (MarkerKind::Crash, format!("{place} paused")),
        SimEventKind::Resumed { .. } => (MarkerKind::Restart, format!("{place} resumed")),
        SimEventKind::Killed { .. } => (MarkerKind::Crash, format!("{place} killed")),
        SimEventKind::BitFlipped { .. }
        | SimEventKind::FileTorn { .. }
        | SimEventKind::FileRemoved { .. }
        | SimEventKind::DiskWiped { .. }
        | SimEventKind::ForeignSnapshotAdded { .. }
        | SimEventKind::DiskRestored { .. } => {
            let label = match &step.cause {
                // A new cluster wipes several disks, and has a mark of its own.
                Cause::Action(action) if actions::place_and_marker(action).0 == place => {
                    actions::label(action)
                }
                _ => format!("{place}'s disk wiped"),
            };
            (MarkerKind::Disk, label)
        }
        SimEventKind::SyncWasSlow { .. } => (MarkerKind::Disk, format!("{place}: slow sync")),
        SimEventKind::NotRecorded => (MarkerKind::Crash, format!("{place} not recorded")),
        SimEventKind::ReplayDiffers { .. } => (
            MarkerKind::Violation,
            format!("the replay of {place} differs"),
        ),
        SimEventKind::ClusterRecreated { .. } => (MarkerKind::Disk, "new cluster".into()),
        SimEventKind::Stopped { .. } | SimEventKind::StartFailed { .. } => {
            (MarkerKind::Crash, format!("{place} stopped by an error"))
        }
        SimEventKind::Started { run } if *run > 1 => {
            (MarkerKind::Restart, format!("{place} restarted"))
        }
        SimEventKind::NetworkCut { .. } => (MarkerKind::Network, "network cut".into()),
        SimEventKind::NetworkMended { from, to } => (
            MarkerKind::Network,
            format!("link from {from} to {to} healed"),
        ),
        SimEventKind::NetworkHealed { .. } => (MarkerKind::Network, "network healed".into()),
        _ => return None,
    };

    Some(Marker {
        time: step.time.0,
        kind,
        label,
        node: match place {
            Place::Node(node) => Some(node.0),
            Place::Client(_) | Place::World | Place::Model => None,
        },
        term: elected,
    })
}
