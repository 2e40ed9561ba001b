//! What the tasks and threads of a server send to its loop, and what sockets get back.

use crate::clients::connected_client::ConnectedClient;
use crate::cluster::control_message::{AdminCommand, ControlMessage};
use crate::cluster::peer::{ConnectionSerial, Link, Traffic};
use bytes::Bytes;
use flotilla_client::{CommandNumber, ConnectionId, ConnectionOutput};
use flotilla_redis::{Error, Value};
use flotilla_replica::{Envelope, ModelResponse, ReadError, Request, Response, WriteId};
use flotilla_storage::DiskError;
use flotilla_types::{Duration, Index, NodeId};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;

/// How many requests to take into one step.
const MAX_REQUESTS: usize = 1_024;
/// How many commands to take into one step. One more event may exceed it.
const MAX_COMMANDS: usize = 4_096;

/// A loop that is busy for longer may never continue. Its probes fail. The step itself goes
/// on, because only counted work may stop a command.
pub const LONGEST_STEP: std::time::Duration = std::time::Duration::from_secs(10);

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
    /// Queues an event for the main loop. Returns false if the server has stopped.
    pub fn send(&self, event: Event) -> bool {
        let queue = match event {
            Event::Socket(..)
            | Event::BacklogAccepted
            | Event::Inquiry(..)
            | Event::Request { .. } => &self.requests,
            _ => &self.urgent,
        };
        queue.send(event).is_ok()
    }
}

impl Events {
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.urgent.is_empty() && self.requests.is_empty()
    }

    /// Takes the queued events other than the requests of clients, without waiting.
    pub fn urgent(&mut self) -> impl Iterator<Item = Event> {
        std::iter::from_fn(|| self.urgent.try_recv().ok())
    }

    /// Waits for an event, and returns it with all others that are there, up to a limit.
    pub async fn next(&mut self) -> Vec<Event> {
        let first = tokio::select! {
            biased;
            event = self.urgent.recv() => event,
            event = self.requests.recv() => event,
        };
        let mut all: Vec<Event> = first.into_iter().collect();
        all.extend(self.urgent());
        let mut requests = 0;
        let mut commands = 0;
        while requests < MAX_REQUESTS
            && commands < MAX_COMMANDS
            && let Ok(event) = self.requests.try_recv()
        {
            requests += 1;
            if let Event::Socket(_, FromSocket::Commands(more)) = &event {
                commands += more.len();
            }
            all.push(event);
        }
        all
    }
}

#[derive(Debug)]
pub enum Event {
    Socket(ConnectionId, FromSocket),
    /// The listener has accepted all connections that arrived while the process stood still.
    BacklogAccepted,
    /// A Redis client asks about this server.
    Inquiry(Inquiry, ReplyHandle),
    /// The reply to an [`Inquiry`].
    Reply(CommandNumber, Value),
    /// A line for MONITOR.
    Monitored(ConnectionId, Bytes),
    Killed(ConnectionId),
    /// A monitor asks for `/metrics`.
    Metrics(oneshot::Sender<String>),
    /// A connection beyond `maxclients` asks for the status.
    Status(oneshot::Sender<Value>),
    Control(NodeId, ControlMessage),
    /// The connection over which this server has sent its reports has ended.
    ReportEnded(NodeId),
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
    /// The answer to a request that this server has forwarded.
    Response {
        from: NodeId,
        response: Response,
    },
    Disconnected {
        to: NodeId,
        traffic: Traffic,
    },
    /// Another server has connected to this one, and reads what is sent back.
    Accepted {
        from: NodeId,
        traffic: Traffic,
        connection: ConnectionSerial,
        link: Link,
    },
    Message(Envelope),
    /// A message to another server has the entries, or the bytes of the snapshot, that it lacked.
    Complete(Envelope),
    ReadFailed(ReadError),
    /// The snapshot that ends at this index can't be read.
    SnapshotUnreadable(flotilla_types::Index, flotilla_storage::DiskError),
    Model(ModelResponse),
    /// A request that another server has forwarded.
    Request(Request),
    Closed {
        connection: ConnectionSerial,
    },
    /// A connection with another server was closed because its bytes were corrupted.
    ChecksumMismatch,
    ShutDown,
}

/// What the socket of a Redis client tells the loop.
#[derive(Debug)]
pub enum FromSocket {
    Opened(Box<ConnectedClient>),
    Commands(Vec<Vec<Bytes>>),
    /// The rest of the input is no command.
    Invalid(Error),
    InputEnded,
    /// The answer to [`ToSocket::ReadAhead`].
    Read,
    Closed,
}

/// What the socket of a Redis client is told.
#[derive(Debug)]
pub enum ToSocket {
    Output {
        output: ConnectionOutput,
        /// The client still has to give a password.
        needs_auth: bool,
    },
    /// The clients exceed their budget, and this one needs most.
    TooLarge,
    /// The process was paused or blocked. The socket must read past its waiting commands, so that
    /// the loop learns whether the client has disconnected meanwhile.
    ReadAhead,
    /// The setting `timeout` has changed.
    IdleTimeout(Option<std::time::Duration>),
}

/// What only the loop can answer.
#[derive(Debug)]
pub enum Inquiry {
    /// INFO, with the names of sections.
    Info(Vec<Bytes>),
    ResetStats,
    Status,
    AdminCommand(AdminCommand),
    /// A backup, which must include the entry at this index.
    Backup(Index),
    /// `FLOTILLA RECORD`, with its arguments.
    Record(Vec<Bytes>),
}

/// The command of a connection that waits for an answer.
#[derive(Debug)]
pub struct ReplyHandle {
    pub command: CommandNumber,
    pub inbox: Inbox,
}

impl ReplyHandle {
    pub fn reply(&self, reply: Value) {
        self.inbox.send(Event::Reply(self.command, reply));
    }
}
