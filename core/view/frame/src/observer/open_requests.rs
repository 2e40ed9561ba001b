//! Remembers what clients wait for, however long ago they sent it: each one's newest write, which a
//! fault can adopt, and the commands on each connection. It is part of the timeline's checkpoints.

use bytes::Bytes;
use flotilla_cache::{Command, Sequence, SessionId};
use flotilla_replica::{ClientId, RequestBody};
use flotilla_sim::{
    ClientEvent, ConnectionEvent, MessageId, Operation, Payload, Place, SimEventKind, Step,
    Traffic, World,
};
use flotilla_types::{Instant, SmallMap};
use std::collections::VecDeque;
use std::sync::Arc;

#[derive(Clone, Debug, Default)]
pub struct OpenRequests(SmallMap<ClientId, Waiting>);

#[derive(Clone, Debug, Default)]
struct Waiting {
    open: Option<OpenWrite>,
    /// The id of the client's newest request with a write. A lower one is that of a retry.
    newest_request: Option<u64>,
    /// The words of the commands that have no reply yet, on each connection that has any.
    unanswered: SmallMap<u32, VecDeque<Arc<[Bytes]>>>,
}

#[derive(Clone, Debug)]
pub struct OpenWrite {
    pub operation: Arc<Operation>,
    pub since: Instant,
    /// The id of its request on the network, once it is sent.
    pub request: Option<u64>,
    pub number: Option<WriteNumber>,
}

/// Tells a write's entries from those of an equal one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WriteNumber {
    pub session: SessionId,
    pub sequence: Sequence,
}

impl OpenRequests {
    pub fn observe(&mut self, world: &World, step: &Step) {
        for event in &step.events {
            let Place::Client(client) = event.place else {
                continue;
            };
            match &event.kind {
                SimEventKind::Client(ClientEvent::Invoked(operation)) if operation.writes() => {
                    self.0.get_or_default(client).open = Some(OpenWrite {
                        operation: Arc::clone(operation),
                        since: step.time,
                        request: None,
                        number: None,
                    });
                }
                SimEventKind::Client(ClientEvent::Answered(answered)) => {
                    let open = &mut self.0.get_or_default(client).open;
                    open.take_if(|write| Arc::ptr_eq(&write.operation, &answered.operation));
                }
                SimEventKind::Sent { message, .. } => {
                    self.0.get_or_default(client).on_sent(world, *message);
                }
                SimEventKind::Connection(event) => {
                    self.0.get_or_default(client).on_traffic(event);
                }
                _ => {}
            }
        }
    }

    /// Returns the commands that wait for their replies on a connection, oldest first.
    pub fn unanswered(
        &self,
        client: ClientId,
        connection: u32,
    ) -> impl Iterator<Item = &Arc<[Bytes]>> {
        let waiting = self.0.get(&client);
        let commands = waiting.and_then(|waiting| waiting.unanswered.get(&connection));
        commands.into_iter().flatten()
    }

    pub fn writes(&self) -> impl Iterator<Item = (ClientId, &OpenWrite)> {
        let clients = self.0.iter();
        clients.filter_map(|(client, waiting)| Some((*client, waiting.open.as_ref()?)))
    }
}

impl Waiting {
    fn on_traffic(&mut self, event: &ConnectionEvent) {
        let mut waiting = self
            .unanswered
            .remove(&event.connection)
            .unwrap_or_default();
        match &event.traffic {
            Traffic::Sent(words) => waiting.push_back(words[..].into()),
            Traffic::Reply(_) => {
                waiting.pop_front();
            }
            Traffic::Closed(_) => waiting.clear(),
            _ => {}
        }
        if !waiting.is_empty() {
            self.unanswered.insert(event.connection, waiting);
        }
    }

    /// Gives the open write the number of the client's newest request.
    fn on_sent(&mut self, world: &World, message: MessageId) {
        let sent = world.network().get(message).map(|sent| &sent.payload);
        let Some(Payload::Request(request)) = sent else {
            return;
        };
        let RequestBody::Command(Command::Apply(apply)) = &request.body else {
            return;
        };
        let Some(write) = &mut self.open else {
            return;
        };

        // A restarted server numbers its requests anew, so the first attempt also counts.
        let is_new = Some(request.id) > self.newest_request || world.now() == write.since;
        if is_new || write.request == Some(request.id) {
            self.newest_request = Some(request.id);
            write.request = Some(request.id);
            write.number = Some(WriteNumber {
                session: apply.session,
                sequence: apply.sequence,
            });
        }
    }
}
