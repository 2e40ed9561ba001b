//! Follows a message that an action has dropped, delayed or duplicated: to its resend, to the
//! arrival of each copy, and to what the receiver does with it.

use super::fact::{Content, Delivery, Entries, Fact, Message};
use super::moment::{Before, Moment};
use super::step_draft::{Rank, StepDraft};
use super::{events, reaction_time};
use core::cmp::Reverse;
use flotilla_frame::explain::weight;
use flotilla_frame::model::Weight;
use flotilla_frame::observer::RunObserver;
use flotilla_raft::{Event as RaftEvent, Message as RaftMessage};
use flotilla_replica::Event;
use flotilla_sim::{
    Address, InFlight, LossReason, MessageKind, Payload, Place, SimEvent, SimEventKind, World,
};
use flotilla_types::{Duration, Instant};

/// The maximum number of messages that are followed, and of resends that are awaited. The oldest is
/// dropped first.
const MAX_WATCHED: usize = 8;

#[derive(Debug, Default)]
pub(super) struct WatchedMessages {
    travelling: Vec<Travelling>,
    missed: Vec<Missed>,
}

/// A message that its receiver has not handled yet.
#[derive(Debug)]
struct Travelling {
    message: Message,
    which: Delivery,
}

/// A dropped or delayed message whose sender may send it again.
#[derive(Debug)]
struct Missed {
    message: Message,
    since: Instant,
    /// The end of the wait for a dropped message's resend. That for a delayed one ends with its
    /// arrival.
    until: Option<Instant>,
}

impl Message {
    pub(super) fn of(sent: &InFlight) -> Message {
        Message {
            id: sent.id,
            from: sent.from,
            to: sent.to,
            content: Content::of(&sent.payload),
        }
    }

    /// Tells whether this message brings the receiver what `missed` should have.
    fn replaces(&self, missed: &Message) -> bool {
        let has_content = match (self.content, missed.content) {
            (Content::Entries(carried), Content::Entries(wanted)) => {
                (carried.first..=carried.last).contains(&wanted.first)
            }
            (Content::Snapshot { offset, end, .. }, Content::Snapshot { offset: wanted, .. }) => {
                (offset..end).contains(&wanted)
            }
            (carried, wanted) => carried == wanted,
        };
        has_content && self.from == missed.from && self.to == missed.to
    }
}

impl Content {
    fn of(payload: &Payload) -> Content {
        let message = match payload {
            Payload::Request(request) => return Content::Request(request.id),
            Payload::Response(response) => return Content::Response(response.id),
            Payload::Question(_) | Payload::Advice(_) => return Content::Other(payload.kind()),
            Payload::Peer(envelope) => &envelope.message,
        };
        match message {
            RaftMessage::AppendRequest(append) if !append.entries.is_empty() => {
                Content::Entries(Entries {
                    first: append.previous.index.next(),
                    last: append.previous.index.plus(append.entries.len() as u64),
                })
            }
            RaftMessage::SnapshotRequest(piece) if !piece.data.is_empty() => Content::Snapshot {
                covers: piece.covers.index,
                offset: piece.offset,
                end: piece.offset + piece.data.len() as u64,
                total: piece.total,
            },
            // A piece without data is the heartbeat for a follower that gets a snapshot.
            RaftMessage::SnapshotRequest(_) => Content::Other(MessageKind::Heartbeat),
            _ => Content::Other(payload.kind()),
        }
    }
}

/// Returns the fact that tells the reader what a touched message carries.
pub(super) fn introduction(message: Message) -> Option<Fact> {
    match message.content {
        Content::Request(_) | Content::Response(_) => None,
        _ => Some(Fact::Carries(message)),
    }
}

impl WatchedMessages {
    /// Begins with the messages that were delayed earlier, and are still in flight.
    pub fn of_delayed(world: &World, observer: &RunObserver) -> WatchedMessages {
        let mut watched = WatchedMessages::default();
        for tracked in observer.open_causes.in_flight() {
            if tracked.delayed.is_some()
                && let Some(sent) = world.network().get(tracked.id)
            {
                watched.await_arrival(Message::of(sent), Delivery::Delayed);
            }
        }
        watched
    }

    /// Begins to follow the message that this moment's action has touched, and returns it.
    pub fn on_action(&mut self, moment: &Moment) -> Option<Message> {
        let find = |id| moment.earlier.network().get(id).map(Message::of);
        let since = moment.step.time;
        let event = moment.step.events.first()?;

        match event.kind {
            SimEventKind::MessageLost {
                message,
                why: LossReason::ByHand,
                ..
            } => {
                let message = find(message)?;
                let until = Some(since + resend_time(moment.world));
                self.forget(&message);
                self.await_resend(message, since, until);
                Some(message)
            }
            SimEventKind::MessageDelayed { message, .. } => {
                let message = find(message)?;
                self.forget(&message);
                self.await_arrival(message, Delivery::Delayed);
                self.await_resend(message, since, None);
                Some(message)
            }
            SimEventKind::MessageDuplicated { message, copy, .. } => {
                let message = find(message)?;
                self.forget(&message);
                self.await_arrival(message, Delivery::Original);
                self.await_arrival(
                    Message {
                        id: copy,
                        ..message
                    },
                    Delivery::Copy,
                );
                Some(message)
            }
            _ => None,
        }
    }

    fn forget(&mut self, message: &Message) {
        self.travelling
            .retain(|watched| watched.message != *message);
        self.missed.retain(|watched| watched.message != *message);
    }

    fn await_arrival(&mut self, message: Message, which: Delivery) {
        if self.travelling.len() == MAX_WATCHED {
            self.travelling.remove(0);
        }
        self.travelling.push(Travelling { message, which });
    }

    fn await_resend(&mut self, message: Message, since: Instant, until: Option<Instant>) {
        if self.missed.len() == MAX_WATCHED {
            self.missed.remove(0);
        }
        self.missed.push(Missed {
            message,
            since,
            until,
        });
    }

    /// Adds the drafts for this moment's arrivals and resends. `drafts` has those of its other
    /// events.
    pub fn follow(&mut self, moment: &Moment, drafts: &mut Vec<StepDraft>) {
        let is_explained = drafts.iter().any(is_decision);
        let mut ended = Vec::new();
        for travelling in &self.travelling {
            if let Some((draft, has_ended)) = travelling.advance(moment, is_explained) {
                if has_ended {
                    ended.push(travelling.message);
                }
                // What the message causes must not be taken for a repetition.
                for other in drafts.iter_mut().filter(|other| is_decision(other)) {
                    other.rank = other.rank.max(Rank::Followed);
                }
                drafts.push(draft.ranked(Rank::Followed));
            }
        }
        ended.iter().for_each(|message| self.forget(message));

        if self.missed.is_empty() {
            return;
        }
        for (event_index, event) in moment.step.events.iter().enumerate() {
            if let SimEventKind::Sent { message, .. } = event.kind
                && let Some(sent) = moment.world.network().get(message)
                && let Some(draft) = self.on_sent(moment, Message::of(sent))
            {
                drafts.push(draft.at(Some(event_index)));
            }
        }
    }

    fn on_sent(&mut self, moment: &Moment, message: Message) -> Option<StepDraft> {
        let index = self.missed.iter().position(|missed| {
            message.replaces(&missed.message)
                && missed.until.is_none_or(|until| moment.step.time <= until)
        })?;
        let original = self.missed.remove(index).message.id;
        self.await_arrival(message, Delivery::Resent);
        Some(StepDraft::new(Fact::Resends { message, original }).ranked(Rank::Followed))
    }

    /// Returns the time until which a walkthrough must read on to learn the messages' fate.
    pub fn due(&self, world: &World) -> Option<Instant> {
        let resends = self.missed.iter().filter_map(|missed| missed.until);
        let arrivals = self.in_flight(world).map(|sent| sent.arrives_at);
        arrivals.chain(resends).max()
    }

    /// Returns the followed messages that are on the network.
    pub fn in_flight<'w>(&self, world: &'w World) -> impl Iterator<Item = &'w InFlight> {
        let watched = self.travelling.iter();
        watched.filter_map(|travelling| world.network().get(travelling.message.id))
    }

    /// Names the messages that were dropped from `from` on, and whose wait for a resend has ended
    /// by `now`.
    pub fn not_resent(&self, from: Instant, now: Instant) -> impl Iterator<Item = Fact> {
        self.missed.iter().filter_map(move |missed| {
            let until = missed.until.filter(|until| *until <= now)?;
            if missed.since < from {
                return None;
            }
            Some(Fact::IsNotResent {
                message: missed.message,
                since: missed.since,
                within: until.since(missed.since),
            })
        })
    }
}

/// Returns how long a dropped message's resend is awaited. Clients take longest to notice a loss.
fn resend_time(world: &World) -> Duration {
    let timeout = world.scenario().clients.timeout;
    reaction_time(world).max(timeout.times(2))
}

impl Travelling {
    /// Returns a draft if the message is lost, queued or handled at this moment, and whether its
    /// way ends with that. With `is_explained`, another draft says what its receiver does.
    fn advance(&self, moment: &Moment, is_explained: bool) -> Option<(StepDraft, bool)> {
        let id = self.message.id;
        let mut events = moment.step.events.iter().enumerate();
        events.find_map(|(event_index, event)| match event.kind {
            SimEventKind::Delivered { message, .. } if message == id => {
                Some((self.arrival(moment, is_explained), true))
            }
            SimEventKind::MessageLost { message, .. } if message == id => {
                Some((StepDraft::of_event(event).at(Some(event_index)), true))
            }
            SimEventKind::InputQueued { message, .. } if message == Some(id) => {
                Some((StepDraft::of_event(event).at(Some(event_index)), false))
            }
            _ => None,
        })
    }

    /// Describes the arrival, with the receiver's weightiest event as its decision.
    fn arrival(&self, moment: &Moment, is_explained: bool) -> StepDraft {
        let receiver = self.message.to.into();
        let events = moment.step.events.iter().enumerate();
        let decisions = events.filter(|(_, event)| {
            event.place == receiver
                && matches!(
                    event.kind,
                    SimEventKind::Replica(_) | SimEventKind::Client(_)
                )
        });
        let decision = decisions.min_by_key(|(_, event)| Reverse(importance(event)));

        let draft = StepDraft::new(Fact::Receives {
            message: self.message,
            which: self.which,
            is_ignored: decision.is_some_and(|(_, event)| discards(event)),
        });
        match decision {
            _ if is_explained => draft,
            Some((event_index, event)) => draft.and(fact_of_decision(event)).at(Some(event_index)),
            None => draft.and_all(self.no_effect(moment)),
        }
        .may_end()
    }

    /// Describes an arrival without an event, if the receiver's state shows that it has no effect.
    fn no_effect(&self, moment: &Moment) -> Option<Fact> {
        let Address::Node(server) = self.message.to else {
            let is_client = matches!(self.message.to, Address::Client(_));
            return is_client.then_some(Fact::IsUnchanged(self.message.to));
        };
        let after = Before::of(moment.node(server)?)?;
        if moment.before(server) != Some(after) {
            return None;
        }
        Some(match self.message.content {
            Content::Entries(entries) if entries.last <= after.last.index => Fact::HasAlready {
                follower: server,
                entries,
            },
            Content::Snapshot { .. } => Fact::Rule(
                "A follower collects the pieces of a snapshot, and stores all before it installs it",
            ),
            _ => Fact::IsUnchanged(self.message.to),
        })
    }
}

/// Tells whether a draft says what a server does, so that an arrival needs no caption for that.
fn is_decision(draft: &StepDraft) -> bool {
    draft.rank >= Rank::Usual && !events::is_deviation(&draft.headline)
}

fn fact_of_decision(event: &SimEvent) -> Fact {
    match (&event.kind, event.place) {
        (
            SimEventKind::Replica(Event::Raft(RaftEvent::EntriesAppended {
                leader: Some(leader),
                first,
                last,
            })),
            Place::Node(follower),
        ) => Fact::Accepts {
            follower,
            leader: *leader,
            entries: Entries {
                first: first.index,
                last: last.index,
            },
        },
        _ => Fact::Happens(event.clone().into()),
    }
}

fn importance(event: &SimEvent) -> u8 {
    match weight(event) {
        Weight::Story => 2,
        Weight::Detail => 1,
        Weight::Trace => 0,
    }
}

/// Tells whether an event says that its server has no use for the message that it handles.
fn discards(event: &SimEvent) -> bool {
    matches!(
        event.kind,
        SimEventKind::Replica(
            Event::ForeignMessageRefused { .. }
                | Event::Raft(
                    RaftEvent::SnapshotIgnored { .. }
                        | RaftEvent::StaleTermRefused { .. }
                        | RaftEvent::FormerIncarnationRefused { .. }
                )
        )
    )
}
