//! Why an event happened: the chain of causes back through messages, disks and timers.
//!
//! `observer::open_causes` follows the run and knows which earlier steps led to the latest one.
//! `observer::causal_link` has the links between steps. [`why`] follows them backward with short
//! replays, newest step first.
//!
//! That chain can't explain a reply, because the write that decided it is not among the messages of
//! the read. `data.rs` follows the data instead.

pub mod data;
#[cfg(test)]
mod tests;
mod words;

use flotilla_frame::events::markers::marker;
use flotilla_frame::events::{event_id, views};
use flotilla_frame::explain::user_text::unmark;
use flotilla_frame::explain::{actions, explain};
use flotilla_frame::frame::messages::sent_in;
use flotilla_frame::model::{
    CauseView, CommitView, EventView, MarkerKind, MessageKind, ReasonView, VoterView, Weight,
    WhyView,
};
use flotilla_frame::observer::RunObserver;
use flotilla_frame::observer::caption_context::Context;
use flotilla_frame::observer::causal_link::{Link, Reason};
use flotilla_raft::{CommitReason, Event as RaftEvent};
use flotilla_replica::{ClientId, Event as ReplicaEvent};
use flotilla_sim::{
    Action, Address, Cause, ClientEvent, MessageId, OperationResult, Place, SimEvent, SimEventKind,
    Step, Timeline, World,
};
use flotilla_types::{Index, SmallMap};

/// How many steps one replay keeps. Most causes are close to their effects.
const REPLAY_STEPS: u64 = 256;
/// The budget of replayed steps for one answer. Each replay starts at a checkpoint, and old
/// checkpoints are far apart.
const MAX_REPLAYED: u64 = 24_000;
/// The maximum number of steps in one answer.
const MAX_CAUSES: usize = 400;
/// The maximum number of events shown for each step.
const MAX_EVENTS: usize = 5;

/// A replayed step, with the state that is needed to explain it.
struct ReplayedStep {
    step: Step,
    links: Vec<Link>,
    /// A few words about each message that the step sent.
    sent: SmallMap<MessageId, String>,
    commit: Option<CommitView>,
    /// Whether it is an action that was done by hand.
    by_hand: bool,
    /// The last entry in the log of the server that took the step.
    log_end: Option<Index>,
    context: Context,
}

/// The write whose answer is explained. Other writes share its disks and links, and are left out.
#[derive(Clone, Copy)]
struct Write {
    client: ClientId,
    index: Index,
}

impl Write {
    fn answered_by(event: &SimEvent) -> Option<Write> {
        if let SimEventKind::Client(ClientEvent::Answered(answered)) = &event.kind
            && answered.operation.writes()
            && let OperationResult::Applied { index, .. } = answered.result
            && let Place::Client(client) = event.place
        {
            return Some(Write {
                client,
                index: Index(index),
            });
        }
        None
    }

    /// Tells whether a cause is another client's request, or a server's work before it had this
    /// entry.
    fn is_unrelated_to(self, cause: &ReplayedStep, reason: &Reason) -> bool {
        let lacks_entry = cause.log_end.is_some_and(|end| end < self.index);
        match reason {
            Reason::Sent(message) => match (message.from, message.to) {
                (Address::Client(client), _) | (_, Address::Client(client)) => {
                    client != self.client
                }
                _ => lacks_entry,
            },
            Reason::Written { .. } => lacks_entry,
            _ => false,
        }
    }
}

/// Reads past steps by replaying them, and caches those of the latest replay.
struct Reader<'a> {
    timeline: &'a Timeline<RunObserver>,
    cached: SmallMap<u64, ReplayedStep>,
    replayed: u64,
}

impl Reader<'_> {
    /// Returns step `number`, or `None` if it does not exist or the replay budget is spent.
    fn read(&mut self, number: u64) -> Option<&ReplayedStep> {
        if number == 0 || number > self.timeline.head_step() {
            return None;
        }
        if !self.cached.contains_key(&number) {
            if self.replayed >= MAX_REPLAYED {
                return None;
            }
            self.cached.clear();
            let after = number.saturating_sub(REPLAY_STEPS);
            let timeline = self.timeline;
            self.replayed += number - timeline.checkpoint_before(after + 1);
            timeline.replay_observed(after, number, &mut |world, observer, step| {
                let links = links(timeline, observer, step);
                let sent = sent_in(world, step).map(|message| {
                    let kind = observer.open_causes.kind(message);
                    (message.id, words::short_message(world, message, kind))
                });
                let replayed = ReplayedStep {
                    step: step.clone(),
                    links,
                    sent: sent.collect(),
                    commit: commit(world, step),
                    log_end: log_end(world, step),
                    context: observer.context.clone(),
                    by_hand: matches!(step.cause, Cause::Action(_))
                        && timeline.is_by_hand(world.actions_done()),
                };
                self.cached.insert(step.number, replayed);
            });
        }
        self.cached.get(&number)
    }
}

/// Returns the links to the steps that led to `step`. A client knows only when it asked, so that
/// step is found by its time.
pub fn links(timeline: &Timeline<RunObserver>, observer: &RunObserver, step: &Step) -> Vec<Link> {
    let mut links = observer.open_causes.links().to_vec();
    for link in &mut links {
        if let Reason::Invoked { at, .. } = link.reason {
            link.step = timeline.step_at(at);
        }
    }
    links.retain(|link| (1..step.number).contains(&link.step));
    links
}

/// Explains why event `event_index` of step `number` happened, with at most `max` causes. Returns
/// `None` if there is no such event.
pub fn why(
    timeline: &Timeline<RunObserver>,
    (number, event_index): (u64, usize),
    max: usize,
) -> Option<WhyView> {
    let mut reader = Reader {
        timeline,
        cached: SmallMap::new(),
        replayed: 0,
    };

    let replayed = reader.read(number)?;
    let event = replayed
        .context
        .complete(views(&replayed.step).nth(event_index)?);
    let write = replayed
        .step
        .events
        .get(event_index)
        .and_then(Write::answered_by);

    // Leave out the links of the step's later events, which can't have led to this event.
    let mut direct_links = replayed.links.clone();
    direct_links.retain(|link| link.event.is_none_or(|event| event <= event_index));
    direct_links.extend(command_link(timeline, replayed, event_index));

    let asked = replayed.step.events.get(event_index);
    let mut marked = asked.map_or_else(Vec::new, |event| explain(event).marked);
    let origin = origin(replayed);
    let commit = if event.kind == "committed" {
        replayed.commit.clone()
    } else {
        None
    };

    let mut reasons = Vec::new();
    // The steps still to visit, each with the ways in which it led to later steps.
    let mut to_visit = SmallMap::<u64, Vec<(Reason, ReasonView)>>::new();
    for link in &direct_links {
        let view = reason(timeline, link, &replayed.step);
        reasons.push(view.clone());
        let reason = link.reason.clone();
        to_visit.get_or_default(link.step).push((reason, view));
    }

    let mut causes = Vec::new();
    let max = max.min(MAX_CAUSES);
    while causes.len() < max
        && let Some((number, leads_to)) = to_visit.pop_last()
    {
        let Some(replayed) = reader.read(number) else {
            to_visit.insert(number, leads_to);
            break;
        };
        if let Some(write) = write
            && leads_to
                .iter()
                .all(|(reason, _)| write.is_unrelated_to(replayed, reason))
        {
            continue;
        }

        if !is_request(&replayed.step) {
            for link in &replayed.links {
                let view = reason(timeline, link, &replayed.step);
                let reason = link.reason.clone();
                to_visit.get_or_default(link.step).push((reason, view));
            }
        }

        let (reasons, leads_to): (Vec<Reason>, _) = leads_to.into_iter().unzip();
        causes.push(CauseView {
            step: number,
            time: replayed.step.time.0,
            short: short(replayed, &reasons),
            leads_to,
            events: important_events(replayed),
            origin: self::origin(replayed),
        });
    }

    marked.extend(unmark(causes.iter_mut().map(|cause| &mut cause.short)));
    let more = !to_visit.is_empty();
    Some(WhyView {
        marked,
        event,
        commit,
        origin,
        reasons,
        causes,
        more,
    })
}

/// Links an answer to the command at a prompt, if that had to wait before it became a request.
fn command_link(
    timeline: &Timeline<RunObserver>,
    replayed: &ReplayedStep,
    event_index: usize,
) -> Option<Link> {
    let at = replayed
        .context
        .sent_at(event_id(replayed.step.number, event_index))?;
    let Place::Client(client) = replayed.step.events[event_index].place else {
        return None;
    };
    let client = Address::Client(client);
    Some(Link {
        step: timeline.step_at(at),
        event: Some(event_index),
        reason: Reason::Invoked { client, at },
    })
}

fn log_end(world: &World, step: &Step) -> Option<Index> {
    let Place::Node(id) = step.events.first()?.place else {
        return None;
    };
    Some(world.node(id).replica()?.raft().log().last().index)
}

/// Describes which voters had stored the entry, if a leader commits one in this step.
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

/// Describes a step in a few words: by its main event, or else by how it led to a later step.
fn short(replayed: &ReplayedStep, reasons: &[Reason]) -> String {
    let step = &replayed.step;
    // Skip alerts: they are raised in whichever step notices them, and cause nothing.
    let mut markers = step.events.iter().filter_map(|event| marker(step, event));
    let marker = markers.find(|marker| marker.kind != MarkerKind::Alert);
    let sent = reasons.iter().find_map(|reason| match reason {
        Reason::Sent(message) | Reason::InFlight(message) => Some(message),
        _ => None,
    });
    let sent = sent.and_then(|message| match &replayed.commit {
        Some(commit) if message.kind == MessageKind::Response => {
            Some(words::committed_and_answered(message, commit.index))
        }
        _ => replayed.sent.get(&message.id).cloned(),
    });

    let command = match &step.cause {
        Cause::Action(action) if matches!(**action, Action::Send { .. }) => {
            Some(actions::label(action))
        }
        _ => None,
    };
    let added = step.events.iter().find_map(words::received);
    marker
        .map(|marker| marker.label)
        .or(sent)
        .or(command)
        .or(added)
        .or_else(|| reasons.first().map(words::short))
        .unwrap_or_default()
}

/// Describes what started a step, unless an earlier step did.
fn origin(replayed: &ReplayedStep) -> Option<String> {
    let has_cause = replayed.links.iter().any(|link| link.event.is_none());
    if has_cause {
        return None;
    }
    Some(words::origin(&replayed.step.cause, replayed.by_hand))
}

/// Tells whether a client begins a request in this step. The chain of causes ends there, because
/// its earlier requests did not lead to this one.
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

/// Returns the step's first few events, without those of weight `Trace` unless there are no others.
fn important_events(replayed: &ReplayedStep) -> Vec<EventView> {
    let all_events =
        Vec::from_iter(views(&replayed.step).map(|event| replayed.context.complete(event)));
    let matters = |event: &&EventView| !matches!(event.weight, Weight::Trace);
    let mut events: Vec<EventView> = all_events.iter().filter(matters).cloned().collect();
    if events.is_empty() {
        events = all_events;
    }
    events.truncate(MAX_EVENTS);
    events
}
