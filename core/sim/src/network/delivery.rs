//! How the world sends messages, and what happens when they arrive.

use super::queues::Traffic;
use super::{Address, InFlight, Limits, MessageId, Payload, Route, servers};
use crate::node::input_queue::WaitingInput;
use crate::scenario::LinkChange;
use crate::world::step::{ActionRefusal, DuplicationReason, LossReason, Place, SimEventKind};
use crate::world::{Due, World};
use flotilla_replica::{Envelope, Input};
use flotilla_types::{Duration, Instant, NodeId};
use std::hash::Hash;
use std::sync::Arc;

impl World {
    pub(crate) fn send(&mut self, from: Address, to: Address, payload: Payload) {
        payload.hash(&mut self.fingerprint);
        if self.gets_stuck(from, to, &payload) {
            return;
        }

        let kind = payload.kind();
        let now = self.now();
        let step = self.steps();
        let servers = if self.network.limits.is_empty() {
            None
        } else {
            servers(self.machine(from, &payload), self.machine(to, &payload))
        };
        if let Some(unsent) = self.network.full_queue(servers, &payload, now) {
            self.break_connection(from, to, &payload);
            return self.record(
                from.into(),
                SimEventKind::SendQueueFull { kind, to, unsent },
            );
        }

        let (sent, wait) = self
            .network
            .send_between(from, to, servers, payload, now, step);
        let message = sent.id;
        let at = sent.arrives_at;
        let bytes = (wait > Duration::ZERO).then(|| sent.payload.size());
        self.schedule(at, Due::Arrival(message));
        self.record(from.into(), SimEventKind::Sent { message, kind, to });
        if let Some(bytes) = bytes {
            self.record(
                from.into(),
                SimEventKind::MessageQueued {
                    message,
                    bytes,
                    wait,
                },
            );
        }

        if self.network.draw_duplicate(from, to) && !self.is_in_connection(message) {
            self.duplicate(message, DuplicationReason::Network);
        }
    }

    /// Sends an extra heartbeat if the regular one is queued behind entries. It overtakes them, as
    /// on a real server's second connection.
    pub(crate) fn repeat_heartbeat(&mut self, heartbeat: &Envelope) {
        let now = self.now();
        let Envelope { from, to, .. } = *heartbeat;
        let unsent = self
            .network
            .unsent(Some((from, to)), Traffic::Messages, now);
        if unsent == 0 && !self.network.is_stalled(from, to, now) {
            return;
        }

        if let Some(message) = self.send_by_relay(heartbeat.clone()) {
            self.record(
                Place::Node(from),
                SimEventKind::HeartbeatOvertakes { message },
            );
        }
    }

    /// Sends a copy of a message over the relay's own connection, where it waits for no other.
    pub(crate) fn send_by_relay(&mut self, copy: Envelope) -> Option<MessageId> {
        if self.network.is_undialable(copy.to) {
            return None;
        }

        let now = self.now();
        let step = self.steps();
        let from = Address::Node(copy.from);
        let to = Address::Node(copy.to);
        let payload = Payload::Peer(copy);
        let kind = payload.kind();

        let sent = self
            .network
            .send_out_of_band(from, to, payload, now, step)?;
        let message = sent.id;
        let at = sent.arrives_at;
        self.schedule(at, Due::Arrival(message));
        self.record(from.into(), SimEventKind::Sent { message, kind, to });
        Some(message)
    }

    pub(crate) fn change_limits(&mut self, change: impl FnOnce(&mut Limits)) {
        change(Arc::make_mut(&mut self.network.limits));
        for (id, before, after) in self.network.requeue(self.now()) {
            self.reschedule(id, before, after);
        }
    }

    pub(crate) fn set_site(&mut self, name: &str, nodes: &[NodeId]) {
        self.change_limits(|limits| limits.set_site(name, nodes));
        let name = name.into();
        let nodes = nodes.to_vec();
        self.record(Place::World, SimEventKind::SiteChanged { name, nodes });
    }

    pub(crate) fn change_link(&mut self, change: LinkChange) {
        let LinkChange {
            route,
            limits,
            is_one_way,
        } = change;
        if let Route::Connection(from, to) = &route
            && let Some(site) = [from, to]
                .into_iter()
                .find(|site| !self.network.sites().contains_key(*site))
        {
            return self.refuse(ActionRefusal::NoSuchSite { site: site.clone() });
        }

        self.change_limits(|routes| {
            routes.set(route.clone(), limits.clone());
            if !is_one_way {
                routes.set(route.reversed(), limits.clone());
            }
        });

        let limits = Box::new(limits);
        self.record(
            Place::World,
            SimEventKind::LinkChanged {
                route,
                limits,
                is_one_way,
            },
        );
    }

    /// Returns the machine whose links an address uses. A client that goes through a server shares
    /// that server's links.
    pub(super) fn machine(&self, address: Address, payload: &Payload) -> Address {
        let Address::Client(_) = address else {
            return address;
        };
        let server = match payload {
            Payload::Request(request) => self.server_of_request(request.client, request.id),
            Payload::Response(response) => self.server_of_request(response.client, response.id),
            Payload::Peer(_) | Payload::Question(_) | Payload::Advice(_) => None,
        };
        server.map_or(address, Address::Node)
    }

    /// Sends a copy of a message. Returns false if the message is not in flight.
    pub(crate) fn duplicate(&mut self, message: MessageId, why: DuplicationReason) -> bool {
        let Some(copy) = self.network.duplicate(message, (self.now(), self.steps())) else {
            return false;
        };
        let at = copy.arrives_at;
        let copy = copy.id;
        self.schedule(at, Due::Arrival(copy));
        self.record(
            Place::World,
            SimEventKind::MessageDuplicated { message, copy, why },
        );
        true
    }

    /// Handles a message's arrival: it is lost, queued or delivered. Does nothing if it was
    /// dropped.
    pub(crate) fn arrive(&mut self, id: MessageId) {
        let Some(message) = self.network.remove(id) else {
            return;
        };
        if let Some(why) = self.loss_reason(&message) {
            return self.record_loss(&message, why);
        }
        match message.to {
            Address::Node(node) if !self.node(node).input_queue.is_idle(self.now()) => {
                self.queue_input(node, WaitingInput::Message(message));
            }
            Address::Node(node) => {
                self.deliver(*message);
                self.handle_inputs(node);
            }
            Address::Client(_) | Address::Model => self.deliver(*message),
        }
    }

    /// Returns why a message would be lost if it arrived now, or `None` if it would be received.
    #[must_use]
    pub fn loss_reason(&self, message: &InFlight) -> Option<LossReason> {
        let receiver = match message.to {
            Address::Node(node) => Some(self.node(node)),
            Address::Client(_) | Address::Model => None,
        };
        let machine = |address| self.machine(address, &message.payload);
        let from = machine(message.from);
        let to = machine(message.to);
        let is_from_peer = matches!(message.payload, Payload::Peer(_));
        if self.network.is_cut(from, to) {
            Some(LossReason::Cut)
        } else if self.network.lacks_connection(from, to, &message.payload) {
            Some(LossReason::Undialable)
        } else if message.will_be_lost {
            Some(LossReason::Network)
        } else if receiver.is_some_and(|node| node.replica().is_none()) {
            Some(LossReason::ReceiverDown)
        } else if receiver.is_some_and(|node| node.input_queue.is_full()) {
            Some(LossReason::ReceiverFull)
        } else if is_from_peer && receiver.is_some_and(|node| node.holds_messages()) {
            Some(LossReason::RollCall)
        } else {
            None
        }
    }

    pub(crate) fn record_loss(&mut self, message: &InFlight, why: LossReason) {
        self.break_connection(message.from, message.to, &message.payload);
        let lost = SimEventKind::MessageLost {
            message: message.id,
            kind: message.payload.kind(),
            from: message.from,
            to: message.to,
            why,
        };
        self.record(Place::World, lost);
    }

    pub(crate) fn record_delivery(&mut self, message: &InFlight) {
        let delivered = SimEventKind::Delivered {
            message: message.id,
            kind: message.payload.kind(),
            from: message.from,
            sent_step: message.sent_step,
        };
        self.record(message.to.into(), delivered);
    }

    /// Gives a message to its receiver. For a server, [`World::handle_inputs`] must follow.
    pub(crate) fn deliver(&mut self, message: InFlight) {
        self.record_delivery(&message);
        match (message.from, message.to, message.payload) {
            (_, Address::Node(node), Payload::Peer(envelope)) => {
                self.node_mut(node).inputs.push(Input::Message(envelope));
            }
            (_, Address::Node(node), Payload::Request(request)) => {
                self.node_mut(node).inputs.push(Input::Request(request));
            }
            (Address::Node(node), Address::Client(client), Payload::Response(response)) => {
                if let Some(response) = self.pass_to_connections(node, response) {
                    self.with_client(client, |client, now, out| {
                        client.on_response(now, node, response, out);
                    });
                }
            }
            (_, Address::Node(node), Payload::Advice(response)) => {
                self.node_mut(node).inputs.push(Input::Model(response));
            }
            (Address::Node(node), Address::Model, Payload::Question(request)) => {
                if let Some(answer) = self.service.receive(node, &request) {
                    let number = answer.number;
                    self.schedule(self.now() + answer.time, Due::Model { number });
                }
            }
            (_, Address::Client(_) | Address::Model, _)
            | (_, Address::Node(_), Payload::Response(_) | Payload::Question(_)) => {
                unreachable!(
                    "the model gets only questions, and clients get only answers from servers"
                )
            }
        }
    }

    pub(crate) fn reschedule(&mut self, id: MessageId, before: Instant, after: Instant) {
        self.unschedule(id, before);
        self.schedule(after, Due::Arrival(id));
    }

    pub(crate) fn unschedule(&mut self, id: MessageId, at: Instant) {
        let at_that_time = self.queue.range((at, 0)..=(at, u64::MAX));
        let scheduled = at_that_time
            .into_iter()
            .find(|(_, due)| **due == Due::Arrival(id));
        if let Some(key) = scheduled.map(|(key, _)| *key) {
            self.queue.remove(&key);
        }
    }
}
