//! Turns the simulator's events into the playground's: each gets an ID and a caption, and some get
//! a mark on the timeline.

mod lesson_facts;
pub mod markers;

use crate::explain::{Explanation, actions, explain};
use crate::model::{EventView, ViolationView, Weight};
use flotilla_raft::{CommitReason, Event as RaftEvent};
use flotilla_replica::{ClientId, Event as ReplicaEvent};
use flotilla_sim::{Action, Cause, Place, SimEvent, SimEventKind, Step};
use flotilla_types::{Index, Instant};

/// An event's id is its step times this, plus its index in the step.
const EVENTS_PER_STEP: u64 = 1_000;

pub fn event_id(step: u64, event_index: usize) -> u64 {
    step * EVENTS_PER_STEP + (event_index as u64).min(EVENTS_PER_STEP - 1)
}

pub fn event_step(id: u64) -> u64 {
    id / EVENTS_PER_STEP
}

/// Splits an event's id into its step and its index in that step.
pub fn split_event_id(id: u64) -> Option<(u64, usize)> {
    let event_index = usize::try_from(id % EVENTS_PER_STEP).ok()?;
    Some((event_step(id), event_index))
}

pub fn views(step: &Step) -> impl Iterator<Item = EventView> + '_ {
    Recorded::all(step).map(|event| event.view())
}

pub fn violation(violation: &flotilla_check::Violation) -> ViolationView {
    ViolationView {
        step: violation.step,
        time: violation.time.0,
        check: violation.check.name().into(),
        nodes: violation.nodes.iter().map(|node| node.0).collect(),
        sentence: violation.seen.clone(),
    }
}

/// An event in its typed form, before it is put into words.
#[derive(Clone, Debug)]
pub struct Recorded {
    pub step: u64,
    pub time: Instant,
    /// Its index in the step.
    pub event_index: usize,
    pub event: RecordedKind,
}

#[derive(Clone, Debug)]
pub enum RecordedKind {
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

    pub fn matching<'a>(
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
    pub fn commits_by_quorum(&self, entry: Index) -> bool {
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
