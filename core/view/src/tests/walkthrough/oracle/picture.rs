//! Checks the messages that a walkthrough draws against a second run of its scenario.
//!
//! To learn whether a message is blocked, the oracle reads neither cuts nor the fault model's
//! verdict. It looks at what becomes of the message.

use crate::session::Session;
use flotilla_frame::model::{MessageState, StepMessage, StoryStepView};
use flotilla_raft::{Event as RaftEvent, Message};
use flotilla_replica::Event;
use flotilla_sim::{
    Address, Cause, InFlight, LossReason, Payload, Place, SimEventKind, Step, World,
};
use flotilla_types::{Duration, Instant, NodeId};
use std::collections::BTreeMap;
use std::sync::Arc;

/// How long the run goes on after the last drawn message.
const PATIENCE: Duration = Duration::secs(1);

/// What has become of each message of a run.
#[derive(Default)]
struct Traffic {
    sent: BTreeMap<u64, InFlight>,
    delivered: BTreeMap<u64, Instant>,
    lost: BTreeMap<u64, (Instant, LossReason)>,
    actions: Vec<Instant>,
    installs: Vec<(Instant, NodeId)>,
}

/// Returns a line for each message that is drawn wrongly, and for each snapshot that is left out.
/// It checks the `steps`, and the stage at the moment that the session shows.
pub(in crate::tests::walkthrough) fn errors(
    session: &Session,
    steps: &[StoryStepView],
) -> Vec<String> {
    let shown = session.timeline().world();
    let now = shown.now();
    let time_of = |step: &StoryStepView| Instant(step.time.expect("a generated step"));
    let span = time_of(&steps[0])..=time_of(&steps[steps.len() - 1]);
    let drawn = Vec::from_iter(steps.iter().flat_map(|step| {
        let messages = &step.subject.as_ref().expect("a subject").messages;
        messages.iter().map(move |message| (time_of(step), message))
    }));

    let mut traffic = Traffic::default();
    let mut world = World::new(Arc::clone(shown.scenario()));
    // No message is drawn in the idle time before a late ending.
    let last = drawn.last().map_or(now, |(time, _)| now.max(*time));
    while world.now() < last + PATIENCE
        && let Some(step) = world.step()
    {
        traffic.observe(&world, &step);
    }

    let mut errors = Vec::new();
    for (time, message) in &drawn {
        let sent = &traffic.sent[&message.view.id];
        if !has_content(message, sent) || !traffic.has_state(sent, message.state, *time) {
            errors.push(format!("drawn wrongly at {time}: {message:?}"));
        }
    }
    let blocked = session.stage().network.blocked;
    for id in shown.network().in_flight().map(|sent| sent.id.0) {
        if traffic.is_blocked(id, now) == Some(!blocked.contains(&id)) {
            errors.push(format!("the stage is wrong about #{id} at {now}"));
        }
    }

    for (time, follower) in &traffic.installs {
        let is_drawn = drawn.iter().any(|(_, message)| {
            message.snapshot.is_some() && message.view.to == follower.to_string()
        });
        let began = traffic.transfer_start(*follower, *time);
        if span.contains(&began) && span.contains(time) && !is_drawn {
            errors.push(format!("no step sends what {follower} installs at {time}"));
        }
    }
    errors
}

fn has_content(message: &StepMessage, sent: &InFlight) -> bool {
    let mut entries = Vec::new();
    let mut snapshot = None;
    if let Payload::Peer(envelope) = &sent.payload {
        match &envelope.message {
            Message::AppendRequest(append) => {
                let positions = append.entries.iter().map(|entry| entry.position);
                entries.extend(positions.map(|position| (position.index.0, position.term.0)));
            }
            Message::SnapshotRequest(chunk) if !chunk.data.is_empty() => {
                let bytes = chunk.offset..chunk.offset + chunk.data.len() as u64;
                snapshot = Some((chunk.covers.index.0, chunk.total, bytes));
            }
            _ => {}
        }
    }

    let groups = message.entries.iter();
    let drawn_entries =
        groups.flat_map(|group| (group.first..=group.last).map(|index| (index, group.term)));
    let drawn_snapshot = message.snapshot.as_ref().map(|drawn| {
        let bytes = drawn.chunk.as_ref().map(|chunk| chunk.offset..chunk.end);
        (drawn.last, drawn.bytes, bytes.unwrap_or(0..drawn.bytes))
    });
    message.view.from == sent.from.to_string()
        && message.view.to == sent.to.to_string()
        && drawn_entries.eq(entries)
        && drawn_snapshot == snapshot
}

impl Traffic {
    fn observe(&mut self, world: &World, step: &Step) {
        if matches!(step.cause, Cause::Action(_)) {
            self.actions.push(step.time);
        }
        for sent in world.network().in_flight() {
            self.sent.entry(sent.id.0).or_insert_with(|| sent.clone());
        }

        for event in &step.events {
            match (&event.kind, event.place) {
                (SimEventKind::Delivered { message, .. }, _) => {
                    self.delivered.insert(message.0, step.time);
                }
                (SimEventKind::MessageLost { message, why, .. }, _) => {
                    self.lost.insert(message.0, (step.time, *why));
                }
                (
                    SimEventKind::Replica(Event::Raft(RaftEvent::SnapshotInstalled { .. })),
                    Place::Node(follower),
                ) => self.installs.push((step.time, follower)),
                _ => {}
            }
        }
    }

    fn has_state(&self, sent: &InFlight, state: MessageState, time: Instant) -> bool {
        let id = sent.id.0;
        let has_arrived = self.delivered.get(&id).is_some_and(|at| *at <= time);
        let is_lost = self.lost.get(&id).is_some_and(|(at, _)| *at <= time);
        let is_blocked = self.is_blocked(id, time.max(sent.sent_at));
        match state {
            MessageState::Arrived => has_arrived,
            MessageState::Lost => is_lost,
            _ if has_arrived || is_lost => false,
            MessageState::Blocked => is_blocked != Some(false),
            MessageState::Unsent => time < sent.sent_at && is_blocked != Some(true),
            MessageState::InFlight => time >= sent.sent_at && is_blocked != Some(true),
        }
    }

    /// Tells whether a message's link goes on to lose it. Returns `None` if its fate is unknown, or
    /// an action after `time` may have changed it.
    fn is_blocked(&self, id: u64, time: Instant) -> Option<bool> {
        let (end, is_lost_by_link) = match self.lost.get(&id) {
            Some((at, why)) => (*at, matches!(why, LossReason::Cut | LossReason::Network)),
            None => (*self.delivered.get(&id)?, false),
        };
        let is_disturbed = self.actions.iter().any(|at| time < *at && *at <= end);
        (!is_disturbed).then_some(is_lost_by_link)
    }

    /// Returns when the first chunk was sent that a follower has received last before `time`.
    fn transfer_start(&self, follower: NodeId, time: Instant) -> Instant {
        let first_chunk = self.sent.values().rfind(|sent| {
            let is_first = matches!(&sent.payload, Payload::Peer(envelope)
                if matches!(&envelope.message, Message::SnapshotRequest(chunk)
                    if chunk.offset == 0 && !chunk.data.is_empty()));
            let has_arrived = self.delivered.get(&sent.id.0).is_some_and(|at| *at <= time);
            is_first && has_arrived && sent.to == Address::Node(follower)
        });
        first_chunk.expect("a snapshot was sent").sent_at
    }
}
