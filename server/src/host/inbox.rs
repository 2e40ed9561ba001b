//! What the tasks and threads of a server send to its loop, and what connections get back.

use super::Interest;
use crate::cluster::note::{Note, Order};
use crate::cluster::peer::{Connection, Link, Traffic};
use crate::operators::backup::Backup;
use crate::operators::http::{Observed, Probe};
use bytes::Bytes;
use flotilla_client::{Answers, Asked, Delivery};
use flotilla_redis::Value;
use flotilla_replica::{Envelope, ModelResponse, ReadError, Request, Response, WriteId};
use flotilla_storage::DiskError;
use flotilla_types::{Duration, Index, NodeId};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;

/// How many requests to take into one step.
const MAX_REQUESTS: usize = 1_024;
/// Where the tasks of this server send their events. Messages between servers and reports of the
/// disk never wait behind the requests of clients.
#[derive(Clone, Debug)]
pub struct Inbox {
    urgent: UnboundedSender<Event>,
    requests: UnboundedSender<Event>,
}

pub struct Events {
    urgent: UnboundedReceiver<Event>,
    requests: UnboundedReceiver<Event>,
}

#[must_use]
pub fn inbox() -> (Inbox, Events) {
    let (urgent, urgent_events) = unbounded_channel();
    let (requests, request_events) = unbounded_channel();
    let events = Events {
        urgent: urgent_events,
        requests: request_events,
    };
    (Inbox { urgent, requests }, events)
}

impl Inbox {
    /// Returns false if the server has stopped.
    pub fn send(&self, event: Event) -> bool {
        let queue = match event {
            Event::Asked { .. }
            | Event::Interest(..)
            | Event::Inquiry(..)
            | Event::Request { .. } => &self.requests,
            _ => &self.urgent,
        };
        queue.send(event).is_ok()
    }
}

impl Events {
    #[cfg(test)]
    pub fn try_next(&mut self) -> Option<Event> {
        let urgent = self.urgent.try_recv().ok();
        urgent.or_else(|| self.requests.try_recv().ok())
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.urgent.is_empty() && self.requests.is_empty()
    }

    /// Waits for an event, and returns it with all others that are there, up to a limit.
    pub async fn next(&mut self) -> Vec<Event> {
        let first = tokio::select! {
            biased;
            event = self.urgent.recv() => event,
            event = self.requests.recv() => event,
        };
        let mut all: Vec<Event> = first.into_iter().collect();
        all.extend(std::iter::from_fn(|| self.urgent.try_recv().ok()));
        all.extend(std::iter::from_fn(|| self.requests.try_recv().ok()).take(MAX_REQUESTS));
        all
    }
}

#[derive(Debug)]
pub enum Event {
    /// A Redis client asks the cluster.
    Asked {
        asked: Asked,
        /// The entry of its latest write.
        after: Index,
        answers: UnboundedSender<Answer>,
    },
    Interest(Box<Interest>, UnboundedSender<Answer>),
    /// A Redis client asks about this server.
    Inquiry(Inquiry, Asker),
    /// For metrics or a probe.
    Observe(Probe, oneshot::Sender<Observed>),
    Note(NodeId, Note),
    Written {
        write: WriteId,
        result: Result<(), DiskError>,
        took: Duration,
    },
    /// This server has connected to another one.
    Connected {
        to: NodeId,
        traffic: Traffic,
        link: Link,
    },
    /// The answer to a request that this server has passed on.
    Response {
        from: NodeId,
        response: Response,
    },
    Disconnected {
        to: NodeId,
        traffic: Traffic,
    },
    /// Another server has connected to this one, to pass on requests.
    Accepted {
        from: NodeId,
        connection: Connection,
        link: Link,
    },
    Message(Envelope),
    /// A message to another server has the entries, or the bytes of the snapshot, that it lacked.
    Complete(Envelope),
    ReadFailed(ReadError),
    Model(ModelResponse),
    /// A request that another server has passed on.
    Request(Request),
    Closed {
        connection: Connection,
    },
    ShutDown,
}

/// For a connection of a Redis client.
#[derive(Debug)]
pub enum Answer {
    /// With the entry of the writes.
    Cluster(Answers, Index),
    /// The same for a blocking command. It has no answer if its client has left.
    Unblocked(Answers, Index),
    Subscriber(Delivery),
    /// To an [`Inquiry`], for the command with this number.
    Reply(u64, Value),
    Backup(u64, Box<Backup>),
    /// A line for MONITOR.
    Monitored(Bytes),
    Killed,
    /// The clients exceed their budget, and this one needs most.
    TooLarge,
}

/// What only the loop can answer.
#[derive(Debug)]
pub enum Inquiry {
    /// With the names of sections.
    Info(Vec<Bytes>),
    Status,
    Order(Order),
    /// Of a state that has this entry.
    Backup(Index),
    /// With the arguments of `FLOTILLA RECORD`.
    Record(Vec<Bytes>),
    /// Ends the blocking command of a connection: with this reply, or as by its timeout.
    Unblock(i64, Option<Value>),
}

/// The command of a connection that waits for an answer.
#[derive(Debug)]
pub struct Asker {
    pub slot: u64,
    pub answers: UnboundedSender<Answer>,
}

impl Asker {
    pub fn reply(self, reply: Value) {
        // Its client may have left.
        let _ = self.answers.send(Answer::Reply(self.slot, reply));
    }
}
