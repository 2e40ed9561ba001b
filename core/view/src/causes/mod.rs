//! Why an event happened: the chain of causes back through messages, disks and timers.
//!
//! `open_causes.rs` follows the run and knows which earlier steps led to the latest one. `link.rs` has the
//! links between steps. [`why`] follows them backward with short replays, newest step first.

mod link;
mod open_causes;
#[cfg(test)]
mod tests;

pub(crate) use link::{Hindrance, Link, Reason, SentMessage};
pub(crate) use open_causes::{OpenCauses, RunObserver};

use super::explain::causes as words;
use super::messages::new_labels;
use super::model::{
    CauseView, CommitView, EventView, MarkerKind, ReasonView, VoterView, Weight, WhyView,
};
use super::session::{marker, views};
use flotilla_raft::CommitReason;
use flotilla_raft::internal::Event as RaftEvent;
use flotilla_replica::internal::Event as ReplicaEvent;
use flotilla_sim::internal::{Cause, SimEventKind, Step, Timeline};
use flotilla_sim::{ClientEvent, MessageId, Place, World};
use flotilla_types::SmallMap;
use std::sync::Arc;

/// Steps that one replay keeps: most causes are near.
const REPLAY_STEPS: u64 = 256;
/// For one answer. Each replay starts at a checkpoint, which is far away if the step lies far back.
const MAX_REPLAYED: u64 = 24_000;
/// Steps in one answer.
const MAX_CAUSES: usize = 400;
/// Of each step.
const MAX_EVENTS: usize = 5;

struct Known {
    step: Step,
    links: Vec<Link>,
    /// What the messages say that were sent.
    sent: SmallMap<MessageId, Arc<str>>,
    commit: Option<CommitView>,
    /// Whether it is an action that was done by hand.
    by_hand: bool,
}

struct Reader<'a> {
    timeline: &'a Timeline<RunObserver>,
    known: SmallMap<u64, Known>,
    replayed: u64,
}

impl Reader<'_> {
    /// None if the step does not exist, or after too many steps were replayed.
    fn read(&mut self, number: u64) -> Option<&Known> {
        if number == 0 || number > self.timeline.head_step() {
            return None;
        }
        if !self.known.contains_key(&number) {
            if self.replayed >= MAX_REPLAYED {
                return None;
            }
            self.known.clear();
            let after = number.saturating_sub(REPLAY_STEPS);
            let timeline = self.timeline;
            self.replayed += number - timeline.checkpoint_before(after + 1);
            timeline.replay_observed(after, number, &mut |world, observer, step| {
                let links = links(timeline, observer, step);
                let known = Known {
                    step: step.clone(),
                    links,
                    sent: new_labels(world, step).collect(),
                    commit: commit(world, step),
                    by_hand: matches!(step.cause, Cause::Action(_))
                        && timeline.is_by_hand(world.actions_done()),
                };
                self.known.insert(step.number, known);
            });
        }
        self.known.get(&number)
    }
}

/// What led to a step. A client knows only when it asked, so that step is found by its time.
pub(super) fn links(
    timeline: &Timeline<RunObserver>,
    observer: &RunObserver,
    step: &Step,
) -> Vec<Link> {
    let mut links = observer.open_causes.links().to_vec();
    for link in &mut links {
        if let Reason::Invoked { at, .. } = link.reason {
            link.step = timeline.step_at(at);
        }
    }
    links.retain(|link| (1..step.number).contains(&link.step));
    links
}

/// Why event `place` of step `number` happened, with at most `max` causes. None if there is no such
/// event.
pub(super) fn why(
    timeline: &Timeline<RunObserver>,
    (number, place): (u64, usize),
    max: usize,
) -> Option<WhyView> {
    let mut reader = Reader {
        timeline,
        known: SmallMap::new(),
        replayed: 0,
    };
    let known = reader.read(number)?;
    let event = views(&known.step).nth(place)?;
    // Earlier events of the same step may have led to it, later ones cannot.
    let own = known.links.iter();
    let own = own.filter(|link| link.event.is_none_or(|event| event <= place));
    let own: Vec<Link> = own.cloned().collect();
    let origin = origin(known);
    let commit = known.commit.clone().filter(|_| event.kind == "committed");
    let mut reasons = Vec::new();
    let mut wanted = SmallMap::<u64, Vec<(Reason, ReasonView)>>::new();
    for link in &own {
        let view = reason(timeline, link, &known.step);
        reasons.push(view.clone());
        let reason = link.reason.clone();
        wanted.get_or_default(link.step).push((reason, view));
    }
    let mut causes = Vec::new();
    let max = max.min(MAX_CAUSES);
    while causes.len() < max
        && let Some((number, leads_to)) = wanted.pop_last()
    {
        let Some(known) = reader.read(number) else {
            wanted.insert(number, leads_to);
            break;
        };
        let earlier = known.links.iter().filter(|_| !is_request(&known.step));
        for link in earlier {
            let view = reason(timeline, link, &known.step);
            let reason = link.reason.clone();
            wanted.get_or_default(link.step).push((reason, view));
        }
        let (reasons, leads_to): (Vec<Reason>, _) = leads_to.into_iter().unzip();
        causes.push(CauseView {
            step: number,
            time: known.step.time.0,
            short: short(known, &reasons),
            leads_to,
            events: important(&known.step),
            origin: self::origin(known),
        });
    }
    let more = !wanted.is_empty();
    Some(WhyView {
        event,
        commit,
        origin,
        reasons,
        causes,
        more,
    })
}

fn commit(world: &World, step: &Step) -> Option<CommitView> {
    step.events.iter().find_map(|event| {
        let SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::CommitAdvanced {
            to,
            why: CommitReason::Quorum { matched, .. },
            ..
        })) = &event.kind
        else {
            return None;
        };
        let Place::Node(leader) = event.place else {
            return None;
        };
        let voters = matched.iter().map(|(id, upto)| VoterView {
            id: id.0.into(),
            stored: upto >= to,
        });
        Some(CommitView {
            index: to.0,
            term: world.node(leader).replica()?.term().0,
            voters: voters.collect(),
        })
    })
}

/// The step in a few words: what it is known for, else how it led on.
fn short(known: &Known, reasons: &[Reason]) -> String {
    let step = &known.step;
    // An alert is noticed in some step, and leads to nothing.
    let mut markers = step.events.iter().filter_map(|event| marker(step, event));
    let marker = markers.find(|marker| marker.kind != MarkerKind::Alert);
    let label = |message: &SentMessage| known.sent.get(&message.id).map_or("", |label| &**label);
    let sent = reasons.iter().find_map(|reason| match reason {
        Reason::Sent(message) | Reason::InFlight(message) => Some((message, label(message))),
        _ => None,
    });
    let added = step.events.iter().find_map(words::received);
    marker
        .map(|marker| marker.label)
        .or_else(|| sent.map(|(message, label)| words::short_message(message, label)))
        .or(added)
        .or_else(|| reasons.first().map(words::short))
        .unwrap_or_default()
}

fn origin(known: &Known) -> Option<String> {
    let has_cause = known.links.iter().any(|link| link.event.is_none());
    (!has_cause).then(|| words::origin(&known.step.cause, known.by_hand))
}

/// A client that asks for something starts a story of its own: what it asked before did not lead to it.
fn is_request(step: &Step) -> bool {
    let mut events = step.events.iter();
    events.any(|event| matches!(event.kind, SimEventKind::Client(ClientEvent::Invoked(_))))
}

fn reason(timeline: &Timeline<RunObserver>, link: &Link, effect: &Step) -> ReasonView {
    let since = timeline.time_of(link.step);
    let (kind, message, sentence) = words::reason(&link.reason, (since, effect.time));
    let place = match link.event {
        Some(event) => effect.events.get(event),
        None => effect.events.first(),
    };
    let place = place.map_or(Place::World, |event| event.place);
    let (from, to) = link.reason.places(place);
    ReasonView {
        cause: link.step,
        since: since.0,
        from: from.to_string(),
        effect: effect.number,
        until: effect.time.0,
        to: to.to_string(),
        kind,
        message,
        sentence,
    }
}

/// The events that are not mere traffic, if there are any.
fn important(step: &Step) -> Vec<EventView> {
    let all: Vec<EventView> = views(step).collect();
    let matters = |event: &&EventView| !matches!(event.weight, Weight::Trace);
    let mut events: Vec<EventView> = all.iter().filter(matters).cloned().collect();
    if events.is_empty() {
        events = all;
    }
    events.truncate(MAX_EVENTS);
    events
}
