//! Finds the messages that have led to a stage of a request: the request itself, the followers'
//! acknowledgments and the reply. Those that have arrived are no longer on the network, so they are
//! remembered here.

use super::Announced;
use super::SubjectBuilder;
use crate::Moment;
use crate::fact::Count;
use flotilla_frame::frame::messages::{sent_in, state};
use flotilla_frame::model::MessageState;
use flotilla_raft::{AppendOutcome, Message};
use flotilla_replica::{ClientId, Outcome};
use flotilla_sim::{Address, InFlight, MessageId, Payload, SimEventKind, World};
use flotilla_types::{Index, Instant, NodeId, Position};
use std::collections::BTreeMap;

/// The last request, acknowledgment or reply that has arrived over each link.
#[derive(Debug, Default)]
pub(crate) struct Arrivals {
    pending: BTreeMap<MessageId, InFlight>,
    /// The messages by sender and receiver. `arrives_at` is when the receiver handled them.
    latest: BTreeMap<(Address, Address), InFlight>,
}

/// Returns the last index that a message acknowledges, if it accepts an append.
pub(super) fn acknowledged(sent: &InFlight) -> Option<Index> {
    if let Payload::Peer(envelope) = &sent.payload
        && let Message::AppendResponse(response) = &envelope.message
        && let AppendOutcome::Accepted { matched } = response.outcome
    {
        return Some(matched);
    }
    None
}

impl Arrivals {
    pub fn observe(&mut self, moment: &Moment) {
        for sent in sent_in(moment.world, moment.step) {
            let is_of_client = matches!(sent.payload, Payload::Request(_) | Payload::Response(_));
            if is_of_client || acknowledged(sent).is_some() {
                self.pending.insert(sent.id, sent.clone());
            }
        }

        for event in &moment.step.events {
            if let SimEventKind::MessageLost { message, .. } = event.kind {
                self.pending.remove(&message);
            } else if let SimEventKind::Delivered { message, .. } = event.kind
                && let Some(mut sent) = self.pending.remove(&message)
            {
                sent.arrives_at = moment.step.time;
                self.latest.insert((sent.from, sent.to), sent);
            }
        }
    }

    /// Returns the message from or to a client that has arrived at `time`.
    pub fn of_client(&self, client: Address, time: Instant) -> Option<&InFlight> {
        let mut latest = self.latest.values();
        latest.find(|sent| sent.arrives_at == time && [sent.from, sent.to].contains(&client))
    }
}

impl SubjectBuilder {
    /// Adds a message for each voter that shows how far an entry has got with it: its
    /// acknowledgment, or else the append. Returns the acknowledgments that still wait for a disk.
    pub(crate) fn add_replication(
        &mut self,
        moment: &Moment,
        arrivals: &Arrivals,
        leader: NodeId,
        entry: Position,
        count: &Count,
    ) -> Vec<Announced> {
        let world = moment.world;
        for follower in &count.stored {
            let acknowledgment = Announced::acknowledgment(*follower, leader, entry.index);
            let mut arrived = arrivals.latest.values();
            if let Some(sent) = arrived.find(|sent| acknowledgment.includes(sent)) {
                self.add_message(world, sent, MessageState::Arrived);
            }
        }

        let in_flight = |wanted: Announced| {
            let mut messages = world.network().in_flight();
            messages.find(|sent| wanted.includes(sent))
        };
        let mut awaited = Vec::new();
        for follower in &count.missing {
            let acknowledgment = Announced::acknowledgment(*follower, leader, entry.index);
            let append = Announced::append(leader, entry.index).only_to(*follower);
            let log = moment
                .replica(*follower)
                .map(|replica| replica.raft().log());
            if let Some(sent) = in_flight(acknowledgment).or_else(|| in_flight(append)) {
                self.add_sent(world, sent);
            } else if log.is_some_and(|log| log.term_at(entry.index) == Some(entry.term)) {
                awaited.push(acknowledgment);
            }
        }
        awaited
    }

    /// Adds the leader's reply for an entry, if it is still on its way to the client's server.
    pub(crate) fn add_late_reply(&mut self, world: &World, client: ClientId, entry: Index) {
        for sent in world.network().in_flight() {
            if let Payload::Response(response) = &sent.payload
                && response.client == client
                && matches!(response.outcome, Outcome::Applied { index, .. } if index == entry)
            {
                self.add_sent(world, sent);
            }
        }
    }

    /// Updates the messages for a step that moves to a later moment. Those that have left the
    /// network meanwhile are removed, unless they are among the `arrivals`.
    pub(crate) fn update_messages(&mut self, world: &World, arrivals: &Arrivals) {
        self.view.messages.retain_mut(|message| {
            let id = MessageId(message.view.id);
            message.state = match world.network().get(id) {
                Some(sent) => state(world, sent),
                None if arrivals.latest.values().any(|sent| sent.id == id) => MessageState::Arrived,
                None => return false,
            };
            true
        });
    }
}
