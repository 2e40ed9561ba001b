//! Checks that a server that was paused for a second or more starts no write whose client has given
//! up meanwhile.

use flotilla_replica::ClientId;
use flotilla_sim::{Place, SimEventKind, Step, Traffic, World};
use flotilla_types::{Duration, Instant, NodeId, SmallMap};
use std::collections::VecDeque;

const LONG_PAUSE: Duration = Duration::secs(1);

#[derive(Clone, Debug, Default)]
pub(super) struct LateWrites {
    paused: SmallMap<NodeId, Instant>,
    connections: SmallMap<(ClientId, u32), Connection>,
    /// The number of replies to clients that had given up.
    pub(super) compared: u64,
}

#[derive(Clone, Debug, Default)]
struct Connection {
    /// For each command without a reply, whether it is a `SET` that was sent during a pause.
    unanswered: VecDeque<bool>,
    has_input_ended: bool,
    /// Whether the client had closed its side of the connection by the end of a long pause.
    has_given_up: bool,
}

impl LateWrites {
    /// Returns which write should have been refused, or should not.
    pub(super) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        step.events
            .iter()
            .find_map(|event| match (event.place, &event.kind) {
                (Place::Node(node), SimEventKind::Paused) => {
                    self.paused.insert(node, step.time);
                    None
                }
                (Place::Node(node), SimEventKind::Resumed { .. }) => {
                    let is_long = step.time.since(self.paused.remove(&node)?) >= LONG_PAUSE;
                    for ((client, _), connection) in
                        self.connections.range_mut::<(ClientId, u32)>(..)
                    {
                        connection.has_given_up |= is_long
                            && connection.has_input_ended
                            && world.server_of(*client) == Some(node);
                    }
                    None
                }
                (_, SimEventKind::Connection(event)) => {
                    let is_paused = world
                        .server_of(event.client)
                        .is_some_and(|server| self.paused.contains_key(&server));
                    let connection = self
                        .connections
                        .get_or_default((event.client, event.connection));
                    let is_reply = matches!(event.traffic, Traffic::Reply(_));
                    self.compared += u64::from(is_reply && connection.has_given_up);
                    let wrong = connection.observe(&event.traffic, is_paused)?;
                    Some(format!(
                        "connection {} of {} {wrong}",
                        event.connection, event.client
                    ))
                }
                _ => None,
            })
    }
}

impl Connection {
    fn observe(&mut self, traffic: &Traffic, is_paused: bool) -> Option<&'static str> {
        match traffic {
            Traffic::Sent(words) => self.unanswered.push_back(is_paused && words[0] == "SET"),
            Traffic::InputEnded => self.has_input_ended = true,
            Traffic::Closed(_) => *self = Connection::default(),
            Traffic::Reply(reply) => {
                let is_late = self.unanswered.pop_front()? && self.has_given_up;
                if is_late && !reply.starts_with(b"-") {
                    return Some("has given up during a pause, and its write is applied after it");
                }
            }
            Traffic::LateWriteRefused { .. } if !self.has_given_up => {
                return Some("has a write refused as late, and has not given up");
            }
            _ => {}
        }
        None
    }
}
