//! The connections of simulated Redis clients. The server's side is
//! [`flotilla_client::Connections`], as in a real one.
//!
//! All connections of a client end at one server. They run on its machine: they share its clock,
//! its links and its pauses, and end with its process. Their requests to the cluster have the
//! client's name.
//!
//! Start with `client_connections.rs` (one client and its server). `server_finder.rs` decides where
//! to connect, and `applications.rs` what to send. `scripts.rs` stands in for Lua, and `host.rs`
//! for the rest of a real server.

mod applications;
mod broken;
mod client_connections;
mod host;
mod scripts;
mod server_finder;

pub(crate) use applications::WAITERS;
use broken::BrokenConnections;
pub(crate) use client_connections::ClientConnections;
pub use scripts::CallList;
pub use server_finder::ServerChoice;

use crate::client::{Client, ClientOutput};
use crate::network::{Address, MessageId, Payload};
use crate::node::Status;
use crate::scenario::{Action, Operation};
use crate::world::World;
use crate::world::step::ActionRefusal;
use bytes::Bytes;
use flotilla_cache::Notice;
use flotilla_client::ConnectionState;
use flotilla_replica::monitoring::ClientWrites;
use flotilla_replica::{ClientId, Response};
use flotilla_types::{Duration, Index, Instant, NodeId, SmallMap};
use serde::Serialize;
use std::sync::Arc;

/// What a client has done or seen on one of its connections.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ConnectionEvent {
    pub client: ClientId,
    /// The connection's number, as actions give it. A client's [pool](crate::ClientConfig::pool)
    /// and its applications use numbers above 100. After [`Traffic::Closed`], a number may be
    /// reused.
    pub connection: u32,
    pub traffic: Traffic,
}

impl ConnectionEvent {
    #[must_use]
    pub fn new(client: ClientId, connection: u32, traffic: Traffic) -> ConnectionEvent {
        ConnectionEvent {
            client,
            connection,
            traffic,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Traffic {
    Opened {
        server: NodeId,
        has_stale_reads: bool,
    },
    /// The words of one command.
    Sent(Vec<Bytes>),
    /// The reply to the oldest unanswered command, in RESP2.
    Reply(Bytes),
    /// A message for a subscriber, in RESP2.
    Message(Bytes),
    /// The client has closed its sending side.
    InputEnded,
    Closed(ClosedBy),
    /// The server has stood still for this time, and then found the end of the input. The next
    /// write gets an error, and so do all later commands.
    LateWriteRefused {
        stood: Duration,
    },
    /// Like `Opened`, for the server's port that is only a Sentinel.
    OpenedSentinel {
        server: NodeId,
    },
    /// The server has no leader, so a reply to SENTINEL names this member as the master.
    SubstituteNamed {
        member: NodeId,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum ClosedBy {
    Client,
    /// The server closed the connection after its last command.
    Server,
    /// The server has cut off a subscriber that would miss messages, or a client of Sentinel, for
    /// this reason.
    CutOff(&'static str),
    /// The server's process has ended.
    ServerDown,
}

impl World {
    /// Returns the server at which this client's connections end. `None` if it has never had one,
    /// or that server is down.
    #[must_use]
    pub fn server_of(&self, client: ClientId) -> Option<NodeId> {
        self.connections.get(&client)?.server()
    }

    /// Returns the server that the client's latest `connect` has chosen.
    #[must_use]
    pub fn server_choice(&self, client: ClientId) -> Option<ServerChoice> {
        self.connections.get(&client)?.finder.choice
    }

    /// Returns the lines that a connection holds back while its client looks for a server. Returns
    /// `None` at any other time.
    #[must_use]
    pub fn held_lines(&self, client: ClientId, connection: u32) -> Option<Vec<&str>> {
        self.connections.get(&client)?.held(connection)
    }

    /// Tells whether a client's server has requests for it that it may still send or repeat.
    #[must_use]
    pub fn has_forwarded_requests(&self, client: ClientId) -> bool {
        let connections = self.connections.get(&client);
        connections.is_some_and(|all| all.has_requests())
    }

    /// Tells whether the client's recent replies that a server took from a snapshot have this
    /// index. It is only an upper bound for their entries.
    #[must_use]
    pub fn is_snapshot_reply_index(&self, client: ClientId, index: Index) -> bool {
        let connections = self.connections.get(&client);
        connections.is_some_and(|all| all.is_snapshot_reply_index(index))
    }

    /// Returns the `request_timeout` of the client's server, if it has ever had a connection.
    #[must_use]
    pub fn request_timeout_of(&self, client: ClientId) -> Option<Duration> {
        Some(self.connections.get(&client)?.request_timeout)
    }

    /// Tells whether the client has ever had a connection.
    #[must_use]
    pub fn has_connected(&self, client: ClientId) -> bool {
        self.connections.contains_key(&client)
    }

    /// Tells whether a server has sent this operation for a client's connection. It must be that of
    /// an `Invoked` event in the latest step, because an equal command may be sent directly too.
    #[must_use]
    pub fn is_of_connection(&self, client: ClientId, invoked: &Operation) -> bool {
        self.has_connected(client) && {
            let mut direct = self.clients[client.0 as usize - 1].direct_operations();
            !direct.any(|operation| std::ptr::eq(operation, invoked))
        }
    }

    /// Returns the state of a connection, or `None` if it is not open.
    #[must_use]
    pub fn connection(&self, client: ClientId, connection: u32) -> Option<ConnectionState> {
        self.connections.get(&client)?.state(connection)
    }

    #[must_use]
    pub fn runs_application(&self, client: ClientId) -> bool {
        self.connections
            .get(&client)
            .is_some_and(|connections| connections.runs_application())
    }

    pub(crate) fn act_on_connection(&mut self, client: ClientId, action: &Action) {
        let now = self.now();
        let scenario = Arc::clone(self.scenario());
        let new = || ClientConnections::new(client, &scenario).into();
        let connections = self.connections.get_or_insert_with(client, new);
        let events = &mut self.connection_events;
        if let Err(node) = Arc::make_mut(connections).act(now, action, &self.nodes, events) {
            self.refuse(ActionRefusal::IsDown { node });
        }
    }

    /// Returns the server whose links a request of this client, or the answer to it, takes.
    #[must_use]
    pub fn server_of_request(&self, client: ClientId, request: u64) -> Option<NodeId> {
        self.connections.get(&client)?.server_of_request(request)
    }

    /// Returns when a client's server first tried to send this request, which is when the request's
    /// operations began. Returns `None` for a request of the client itself.
    #[must_use]
    pub fn first_attempt_at(&self, client: ClientId, request: u64) -> Option<Instant> {
        let call = self.connections.get(&client)?.first_call_of(request)?;
        self.clients[client.0 as usize - 1].invoked_at(call)
    }

    /// Sums up the writes of all clients that are connected to this server.
    #[must_use]
    pub fn client_writes(&self, server: NodeId) -> ClientWrites {
        self.connections
            .values()
            .filter_map(|connections| connections.client_writes(server))
            .fold(ClientWrites::default(), |sum, writes| ClientWrites {
                are_waiting: sum.are_waiting || writes.are_waiting,
                answered: sum.answered + writes.answered,
                shed: sum.shed + writes.shed,
                uncertain: sum.uncertain + writes.uncertain,
            })
    }

    /// Returns the client for which a server forwards this request or gets this answer, if the
    /// message travels over a reliable connection.
    fn forwarded_for(&self, payload: &Payload) -> Option<ClientId> {
        let (client, request) = match payload {
            Payload::Request(request) => (request.client, request.id),
            Payload::Response(response) => (response.client, response.id),
            Payload::Peer(_) | Payload::Question(_) | Payload::Advice(_) => return None,
        };
        let is_forwarded = self.server_of_request(client, request).is_some();
        (is_forwarded && self.scenario().has_reliable_links()).then_some(client)
    }

    /// Tells whether a message travels over a reliable connection, which never duplicates it.
    pub(crate) fn is_in_connection(&self, message: MessageId) -> bool {
        let sent = self.network.get(message);
        sent.is_some_and(|sent| self.forwarded_for(&sent.payload).is_some())
    }

    /// Breaks the connection that carried a lost message: as with TCP, no data is lost unless the
    /// connection ends.
    pub(crate) fn break_connection(&mut self, from: Address, to: Address, lost: &Payload) {
        if let Some((client, server)) = self.connection_ends(from, to, lost) {
            self.end_connection(client, server);
        }
    }

    /// Returns the client that relies on a connection for this message, and the server at the other
    /// end.
    pub(crate) fn connection_ends(
        &self,
        from: Address,
        to: Address,
        payload: &Payload,
    ) -> Option<(ClientId, NodeId)> {
        let ((Address::Node(server), _) | (_, Address::Node(server))) = (from, to) else {
            return None;
        };
        Some((self.forwarded_for(payload)?, server))
    }

    pub(crate) fn end_connection(&mut self, client: ClientId, server: NodeId) {
        let now = self.now();
        if let Some(connections) = self.connections.get_mut(&client) {
            Arc::make_mut(connections).on_loss(now, server);
        }
    }

    /// Passes a response to the client's connections. Returns it if it is not for them.
    pub(crate) fn pass_to_connections(
        &mut self,
        from: NodeId,
        response: Response,
    ) -> Option<Response> {
        if self
            .server_of_request(response.client, response.id)
            .is_none()
        {
            return Some(response);
        }
        Arc::make_mut(self.connections.get_mut(&response.client)?).on_response(from, response);
        None
    }

    /// Calls `tell` for each client whose connections end at this server.
    pub(crate) fn for_connections_at(
        &mut self,
        server: NodeId,
        tell: impl Fn(&mut ClientConnections),
    ) {
        for connections in self.connections.values_mut() {
            if connections.server() == Some(server) {
                tell(Arc::make_mut(connections));
            }
        }
    }

    pub(crate) fn connection_deadlines(&self) -> impl Iterator<Item = (ClientId, Option<Instant>)> {
        self.connections
            .iter()
            .map(|(client, connections)| (*client, connections.deadline(&self.nodes)))
    }

    /// Advances the connections of all clients that have work to do. It runs at the end of each
    /// step.
    pub(crate) fn serve_connections(&mut self) {
        if self.scenario().clients.connections > 0 {
            self.open_pools();
        }

        let now = self.now();
        let is_due = |client: &ClientId, connections: &ClientConnections| {
            let client = &self.clients[client.0 as usize - 1];
            connections.is_due(now, &self.nodes, client)
        };
        let due = self
            .connections
            .iter()
            .filter(|(client, connections)| is_due(client, connections));

        // A replica hands out its notices once, but each client of that server needs them.
        let mut notices_by_server = SmallMap::new();
        for client in Vec::from_iter(due.map(|(client, _)| *client)) {
            let out = self.serve_client(client, &mut notices_by_server);
            if let Some(server) = self.server_of(client) {
                self.follow_tracking(server);
            }
            self.carry_out_client(client, out);
        }
    }

    /// Prepares the connections of the clients whose pool is about to send its first command.
    fn open_pools(&mut self) {
        let scenario = Arc::clone(self.scenario());
        let waiting = self
            .clients
            .iter()
            .filter(|client| client.needs_connection());
        for client in waiting.map(Client::id) {
            self.connections.get_or_insert_with(client, || {
                let mut connections = ClientConnections::new(client, &scenario);
                connections.request_timeout = scenario.clients.deadline;
                connections.into()
            });
        }
    }

    /// Lets one client and its server exchange commands and replies, until neither has more to
    /// send.
    fn serve_client(
        &mut self,
        id: ClientId,
        notices_by_server: &mut SmallMap<NodeId, Vec<Notice>>,
    ) -> ClientOutput {
        let now = self.now();
        let mut out = ClientOutput::default();
        let Some(connections) = self.connections.get_mut(&id).map(Arc::make_mut) else {
            return out;
        };
        let client = &mut self.clients[id.0 as usize - 1];
        let events = &mut self.connection_events;
        let seen = events.len();
        connections.follow_servers(now, &self.nodes, events);
        client.on_traffic(now, &events[seen..], &mut out);
        connections.send_pooled(now, &self.nodes, client, &mut out, events);

        // A client that moves to another server is first served by its former one.
        while self.serve_at_server(id, notices_by_server, &mut out) {}
        out
    }

    /// Serves a client at its current server. Returns true if it has then dialed, and is to be
    /// served again.
    fn serve_at_server(
        &mut self,
        id: ClientId,
        notices_by_server: &mut SmallMap<NodeId, Vec<Notice>>,
        out: &mut ClientOutput,
    ) -> bool {
        let now = self.now();
        let server = self.server_of(id);
        let all = self.connections.values();
        let has_neighbors = all.filter(|other| other.server() == server).count() > 1;
        let notices = server.map(|server| {
            let node = &mut self.nodes[server.0 as usize - 1];
            &notices_by_server.get_or_insert_with(server, || take_notices(node))[..]
        });
        let notices = notices.unwrap_or_default();

        let Some(connections) = self.connections.get_mut(&id).map(Arc::make_mut) else {
            return false;
        };
        let client = &mut self.clients[id.0 as usize - 1];
        let events = &mut self.connection_events;
        let nodes = &self.nodes;
        connections.hear_reports(now, nodes, &self.network);
        loop {
            let seen = events.len();
            connections.advance(now, nodes, notices, has_neighbors, events);
            let has_failed = connections.send_requests(now, nodes, &self.network, client, out);
            client.on_traffic(now, &events[seen..], out);
            let has_sent = connections.send_pooled(now, nodes, client, out, events);
            if !has_sent && !has_failed {
                break;
            }
        }

        let seen = events.len();
        let has_dialed = connections.dial(now, nodes, events);
        client.on_traffic(now, &events[seen..], out);
        has_dialed
    }

    /// Lets a replica report changed keys while any client of its server tracks.
    fn follow_tracking(&mut self, server: NodeId) {
        let is_tracked = self.connections.values().any(|all| all.tracks_at(server));
        if let Status::Up(replica) = &mut self.nodes[server.0 as usize - 1].status
            && replica.reports_changed_keys() != is_tracked
        {
            Arc::make_mut(replica).report_changed_keys(is_tracked);
        }
    }
}

fn take_notices(node: &mut crate::Node) -> Vec<Notice> {
    match &mut node.status {
        Status::Up(_) if node.input_queue.is_in_long_step() => Vec::new(),
        Status::Up(replica) => Arc::make_mut(replica).take_notices(),
        Status::Down | Status::Failed(_) | Status::Observed => Vec::new(),
    }
}
