//! One client's connections, and the part of its server that serves them.

mod dialing;

use super::applications::{Move, Program};
use super::broken::lacks_link;
use super::host::Host;
use super::server_finder::{ServerChoice, ServerFinder};
use super::{BrokenConnections, ClosedBy, ConnectionEvent, Traffic};
use crate::client::{Client, ClientOutput, display};
use crate::network::{Address, Network};
use crate::node::Node;
use crate::node::input_queue::PastPause;
use crate::scenario::{Action, ReadPath, Scenario};
use bytes::Bytes;
use dialing::Dialing;
use flotilla_cache::Notice;
use flotilla_client::{
    Announcement, CallId, Closing, ConnectionId, ConnectionOutput, ConnectionState, Connections,
    ConnectionsConfig, Event, Sent,
};
use flotilla_redis::split_line;
use flotilla_replica::monitoring::ClientWrites;
use flotilla_replica::{ClientId, Consistency, PeerReport, Request, Response};
use flotilla_types::{Duration, Index, Instant, NodeId, Rng, SmallMap, StableHash};

/// [`Connections`] numbers its requests from here on, and a client that asks by itself from 1.
const FIRST_REQUEST: u64 = 1 << 32;
/// SENTINEL names a simulated server like `n1 6379`.
const PORT: u16 = 6379;
const SENTINEL_PORT: u16 = 26379;

/// A simulated Redis client with its connections, and the programs that send on them.
#[derive(Clone, Debug)]
pub(crate) struct ClientConnections {
    client: ClientId,
    rng: Rng,
    has_reliable_links: bool,
    /// The seed of the run.
    seed: u64,
    pub(super) finder: ServerFinder,
    dialing: Option<Dialing>,
    reads: Consistency,
    pub(super) request_timeout: Duration,
    serving: Option<Serving>,
    /// Each server's count of starts, or `None` while it is down.
    runs: Vec<Option<u64>>,
    /// The running programs, by the number of their connection.
    programs: SmallMap<u32, Program>,
    last_program: u32,
    /// By request, the operations that the client shows for it.
    shown: SmallMap<u64, Vec<CallId>>,
    /// The responses that the client has not shown yet.
    responses: Vec<Response>,
}

/// The server's side of a client's connections. It ends with the server's process.
#[derive(Clone, Debug)]
struct Serving {
    server: NodeId,
    run: u64,
    connections: Connections<Host>,
    sockets: SmallMap<u32, Socket>,
    last_socket: i64,
    /// The inputs that are queued for the server, which may be paused.
    inputs: Vec<Input>,
    /// The value of [`Node::changes`] when the connections last looked at the replica.
    seen_changes: Option<u64>,
    /// The next timer of `connections`, on the server's clock.
    deadline: Option<Instant>,
    /// The latest pause that `connections` was told of.
    past_pause: Option<PastPause>,
    next_reports: Instant,
    broken: BrokenConnections,
}

impl Serving {
    /// Returns how long the server was paused, if `connections` has not been told yet.
    fn unreported_pause(&self, node: &Node) -> Option<Duration> {
        let queue = node.input_queue();
        let is_unreported = queue.past_pause() != self.past_pause && !queue.stands_still();
        if !is_unreported {
            return None;
        }
        Some(queue.past_pause()?.lasted)
    }
}

/// The client's end of a connection.
#[derive(Clone, Debug)]
struct Socket {
    id: ConnectionId,
    /// The pieces of the next reply.
    pieces: Vec<u8>,
    unanswered: usize,
    has_ended: bool,
    state: ConnectionState,
}

#[derive(Clone, Debug)]
enum Input {
    Commands(ConnectionId, Vec<Vec<Bytes>>),
    Ended(ConnectionId),
    Closed(ConnectionId),
    Response(NodeId, Response),
    Disconnected(NodeId),
    /// A request was not sent, because there is no connection to that server.
    Unreachable(NodeId, Request),
    /// The start and the end of a long step of this server, on its clock.
    LongStep(Instant, Instant),
    LongStepOfPeer,
}

fn run_of(node: &Node) -> Option<u64> {
    node.replica().map(|_| node.runs())
}

fn announcement(server: NodeId) -> Announcement {
    Announcement {
        host: server.to_string(),
        port: PORT,
        has_sentinel_clients: false,
        sentinel_address: Some((server.to_string(), SENTINEL_PORT)),
    }
}

fn node_of(nodes: &[Node], server: NodeId) -> &Node {
    &nodes[server.0 as usize - 1]
}

impl ClientConnections {
    pub(super) fn new(client: ClientId, scenario: &Scenario) -> ClientConnections {
        let seed = scenario.seed;
        let stream = StableHash::of(seed).text("connections").number(client.0);
        ClientConnections {
            client,
            rng: Rng::new(stream.finish()),
            has_reliable_links: scenario.has_reliable_links(),
            seed,
            finder: ServerFinder::new(client),
            dialing: None,
            reads: Consistency::Quorum,
            request_timeout: ConnectionsConfig::REQUEST_TIMEOUT,
            serving: None,
            runs: Vec::new(),
            programs: SmallMap::new(),
            last_program: scenario.clients.pool().end - 1,
            shown: SmallMap::new(),
            responses: Vec::new(),
        }
    }

    pub(super) fn server(&self) -> Option<NodeId> {
        self.serving.as_ref().map(|serving| serving.server)
    }

    /// Tells whether a connection to `server` has CLIENT TRACKING on.
    pub(super) fn tracks_at(&self, server: NodeId) -> bool {
        self.serving.as_ref().is_some_and(|serving| {
            serving.server == server && serving.connections.tracking_stats().clients > 0
        })
    }

    pub(super) fn is_snapshot_reply_index(&self, index: Index) -> bool {
        let serving = self.serving.as_ref();
        serving.is_some_and(|serving| serving.connections.is_snapshot_reply_index(index))
    }

    pub(super) fn client_writes(&self, server: NodeId) -> Option<ClientWrites> {
        let serving = self
            .serving
            .as_ref()
            .filter(|serving| serving.server == server)?;
        Some(serving.connections.client_writes())
    }

    pub(super) fn server_of_request(&self, request: u64) -> Option<NodeId> {
        if request < FIRST_REQUEST {
            return None;
        }
        self.finder.last
    }

    /// Returns the first of the operations as which the client shows a request of its server.
    pub(super) fn first_call_of(&self, request: u64) -> Option<CallId> {
        self.shown.get(&request)?.first().copied()
    }

    /// Tells whether the server has commands of this client that it may still send to the cluster.
    pub(super) fn has_requests(&self) -> bool {
        let mut unread = self.serving.iter().flat_map(|serving| &serving.inputs);
        !self.shown.is_empty() || unread.any(|input| matches!(input, Input::Commands(..)))
    }

    pub(super) fn state(&self, connection: u32) -> Option<ConnectionState> {
        Some(self.serving.as_ref()?.sockets.get(&connection)?.state)
    }

    pub(super) fn runs_application(&self) -> bool {
        !self.programs.is_empty()
    }

    /// Carries out an action on connections. Fails with the server that it needs, if that is down.
    pub(super) fn act(
        &mut self,
        now: Instant,
        action: &Action,
        nodes: &[Node],
        events: &mut Vec<ConnectionEvent>,
    ) -> Result<(), NodeId> {
        match *action {
            Action::Send {
                ref lines,
                connection,
                node,
                ..
            } => {
                if self.serving.is_none() && !self.runs_application() {
                    self.finder.pinned = node;
                }
                if self.must_dial() {
                    self.hold(now, connection, lines.clone());
                } else {
                    self.connect(now, nodes)?;
                    self.send(connection, split_lines(lines), events);
                }
            }
            Action::Connect {
                node: Some(node), ..
            } if node_of(nodes, node).replica().is_none() => return Err(node),
            Action::Connect { node, .. } => {
                let choice = node.map_or(ServerChoice::Leader, ServerChoice::Server);
                self.choose(now, choice, events);
            }
            Action::Close {
                connection,
                only_sending: true,
                ..
            } => self.end_input(connection, events),
            Action::Close { connection, .. } => {
                self.drop_held(connection);
                self.close(now, connection, ClosedBy::Client, events);
            }
            Action::RunApplication {
                connections,
                node,
                path,
                timeout,
                ..
            } => {
                if self.serving.is_none() {
                    self.finder.pinned = node;
                    self.reads = consistency(path);
                    self.request_timeout = timeout;
                }
                for index in 0..connections {
                    self.last_program += 1;
                    let rng = Rng::new(self.rng.below(u64::MAX));
                    let program =
                        Program::new(now, action, self.last_program, index, rng, self.seed);
                    if let Some(program) = program {
                        self.programs.insert(self.last_program, program);
                    }
                }
            }
            _ => unreachable!("no other action concerns connections"),
        }
        Ok(())
    }

    /// Returns the field of an action that had no effect, because the client was already connected.
    pub(crate) fn ignored_field(&self, action: &Action) -> Option<&'static str> {
        match *action {
            Action::Send {
                node: Some(node), ..
            }
            | Action::RunApplication {
                node: Some(node), ..
            } if self
                .serving
                .as_ref()
                .is_some_and(|serving| serving.server != node) =>
            {
                Some("node")
            }
            Action::RunApplication { path, .. }
                if path != ReadPath::default() && consistency(path) != self.reads =>
            {
                Some("path")
            }
            Action::RunApplication { timeout, .. }
                if ![ConnectionsConfig::REQUEST_TIMEOUT, self.request_timeout]
                    .contains(&timeout) =>
            {
                Some("timeout")
            }
            _ => None,
        }
    }

    pub(super) fn on_response(&mut self, from: NodeId, response: Response) {
        if let Some(serving) = &mut self.serving {
            serving.inputs.push(Input::Response(from, response));
        }
    }

    pub(crate) fn on_long_step(&mut self, began: Instant, ended: Instant) {
        if let Some(serving) = &mut self.serving {
            serving.inputs.push(Input::LongStep(began, ended));
        }
    }

    pub(crate) fn on_long_step_of_peer(&mut self) {
        if let Some(serving) = &mut self.serving {
            serving.inputs.push(Input::LongStepOfPeer);
        }
    }

    /// Notes that a request to this server was lost, or its answer.
    pub(super) fn on_loss(&mut self, now: Instant, server: NodeId) {
        if let Some(serving) = &mut self.serving {
            serving.broken.on_loss(now, server);
        }
    }

    /// Returns the next timer of the server's side or of a program, in simulated time.
    pub(super) fn deadline(&self, nodes: &[Node]) -> Option<Instant> {
        let of_server = self.serving.as_ref().and_then(|serving| {
            let node = node_of(nodes, serving.server);
            if node.input_queue().stands_still() {
                return None;
            }
            Some(node.clock().when(serving.deadline?))
        });
        let of_programs = self.programs.values().filter_map(Program::wakes_at);
        let end = self
            .serving
            .as_ref()
            .and_then(|serving| serving.broken.next_end());
        let next_try = self.dialing.as_ref().map(|dialing| dialing.next_try);
        of_programs
            .chain(of_server)
            .chain(end)
            .chain(next_try)
            .min()
    }

    pub(super) fn is_due(&self, now: Instant, nodes: &[Node], client: &Client) -> bool {
        let has_work = |serving: &Serving| {
            let node = node_of(nodes, serving.server);
            if node.input_queue().is_in_long_step() {
                return false;
            }
            serving.seen_changes != Some(node.changes())
                || (!serving.inputs.is_empty() && !node.input_queue().is_paused())
                || serving.unreported_pause(node).is_some()
        };
        self.serving.as_ref().is_some_and(has_work)
            || !nodes.iter().map(run_of).eq(self.runs.iter().copied())
            || self.deadline(nodes).is_some_and(|due| due <= now)
            || client.needs_connection()
    }

    /// Notices which servers have ended, and lets the programs act.
    pub(super) fn follow_servers(
        &mut self,
        now: Instant,
        nodes: &[Node],
        events: &mut Vec<ConnectionEvent>,
    ) {
        if let Some(serving) = &mut self.serving
            && !self.runs.is_empty()
        {
            for added in nodes.iter().skip(self.runs.len()).map(Node::id) {
                serving.connections.announce(added, announcement(added));
            }
        }

        if let Some(Serving { broken, inputs, .. }) = &mut self.serving {
            inputs.extend(broken.take_ended(now).into_iter().map(Input::Disconnected));
        }

        // A server that has stopped or restarted has lost its connections.
        self.runs.resize(nodes.len(), None);
        for (node, last_run) in nodes.iter().zip(&mut self.runs) {
            let before = std::mem::replace(last_run, run_of(node));
            if let Some(serving) = &mut self.serving
                && before.is_some_and(|run| Some(run) != *last_run)
            {
                serving.inputs.push(Input::Disconnected(node.id()));
            }
        }
        if let Some(serving) = &self.serving
            && run_of(node_of(nodes, serving.server)) != Some(serving.run)
        {
            self.close_all(now, ClosedBy::ServerDown, events);
            self.serving = None;
        }

        let is_awake = |program: &Program| program.wakes_at().is_some_and(|at| at <= now);
        let awake = self
            .programs
            .iter()
            .filter(|(_, program)| is_awake(program));
        for number in Vec::from_iter(awake.map(|(number, _)| *number)) {
            self.wake(now, number, nodes, events);
        }
    }

    /// Announces the peers that run and can reach the server, as their periodic reports would.
    /// Reports bypass the simulated network.
    pub(super) fn hear_reports(&mut self, now: Instant, nodes: &[Node], network: &Network) {
        let Some(serving) = self
            .serving
            .as_mut()
            .filter(|serving| serving.next_reports <= now)
        else {
            return;
        };
        serving.next_reports = now + PeerReport::PAUSE;
        for node in nodes {
            let is_cut = network.is_cut(Address::Node(node.id()), Address::Node(serving.server));
            if node.replica().is_some() && !node.input_queue().is_paused() && !is_cut {
                serving
                    .connections
                    .announce(node.id(), announcement(node.id()));
            }
        }
    }

    fn wake(
        &mut self,
        now: Instant,
        number: u32,
        nodes: &[Node],
        events: &mut Vec<ConnectionEvent>,
    ) {
        let Some(next) = self
            .programs
            .get_mut(&number)
            .map(|program| program.wake(now))
        else {
            return;
        };
        match next {
            Move::Send { .. } if self.connect(now, nodes).is_err() => {
                if let Some(program) = self.programs.get_mut(&number) {
                    program.on_closed(now);
                }
            }
            Move::Send { lines, ends_input } => {
                self.send(number, split_lines(&lines), events);
                if ends_input {
                    self.end_input(number, events);
                }
            }
            Move::Close => self.close(now, number, ClosedBy::Client, events),
            Move::End => {
                self.close(now, number, ClosedBy::Client, events);
                self.programs.remove(&number);
            }
            Move::Rest => {}
        }
    }

    /// Connects to a server unless already connected. The error names a server that is down.
    fn connect(&mut self, now: Instant, nodes: &[Node]) -> Result<(), NodeId> {
        if self.serving.is_none() {
            let server = self.finder.find(now, nodes)?;
            self.serve_at(server, nodes);
        }
        Ok(())
    }

    /// Sets up the server's side of the connections, at a server that runs.
    fn serve_at(&mut self, server: NodeId, nodes: &[Node]) {
        let node = node_of(nodes, server);
        let replica = node.replica().expect("only a running server is found");
        let limits = replica.config().cache.clone();
        let mut config = ConnectionsConfig::new(node.id(), nodes.len() as u32, limits);
        config.client = self.client;
        config.reads = self.reads;
        config.request_timeout = self.request_timeout;
        config.has_reliable_links = self.has_reliable_links;
        config.has_tracking = true;
        self.finder.last = Some(server);
        let mut connections = Connections::new(&config, Rng::new(self.rng.below(u64::MAX)));
        for server in nodes.iter().map(Node::id) {
            let announcement = Announcement {
                has_sentinel_clients: self.finder.asks_sentinel(),
                ..announcement(server)
            };
            connections.announce(server, announcement);
        }

        self.serving = Some(Serving {
            server,
            run: node.runs(),
            connections,
            sockets: SmallMap::new(),
            last_socket: 0,
            inputs: Vec::new(),
            seen_changes: None,
            deadline: None,
            past_pause: node.input_queue().past_pause(),
            next_reports: Instant::ZERO,
            broken: BrokenConnections::default(),
        });
    }

    fn event(&self, connection: u32, traffic: Traffic) -> ConnectionEvent {
        ConnectionEvent::new(self.client, connection, traffic)
    }

    /// Sends the queued commands for which the client's pool has idle connections, if a server
    /// runs. Returns whether there were any.
    pub(super) fn send_pooled(
        &mut self,
        now: Instant,
        nodes: &[Node],
        client: &mut Client,
        out: &mut ClientOutput,
        events: &mut Vec<ConnectionEvent>,
    ) -> bool {
        if !client.needs_connection() || self.connect(now, nodes).is_err() {
            return false;
        }
        while let Some((number, commands)) = client.next_commands(now, out) {
            self.send(number, commands, events);
        }
        true
    }

    /// Sends commands on a connection, and opens it if needed. Does nothing after a half-close.
    fn send(&mut self, number: u32, commands: Vec<Vec<Bytes>>, events: &mut Vec<ConnectionEvent>) {
        let Some(serving) = &mut self.serving else {
            return;
        };

        let mut traffic = Vec::new();
        let socket = serving.sockets.get_or_insert_with(number, || {
            serving.last_socket += 1;
            let id = ConnectionId(serving.last_socket);
            let only_sentinel = self
                .programs
                .get(&number)
                .is_some_and(Program::uses_sentinel_port);
            let host = Host { only_sentinel };
            serving.connections.open(id, host);
            let server = serving.server;
            traffic.push(if only_sentinel {
                Traffic::OpenedSentinel { server }
            } else {
                Traffic::Opened {
                    server,
                    has_stale_reads: self.reads == Consistency::Stale,
                }
            });
            Socket {
                id,
                pieces: Vec::new(),
                unanswered: 0,
                has_ended: false,
                state: ConnectionState::default(),
            }
        });
        if socket.has_ended {
            return;
        }

        traffic.extend(commands.iter().cloned().map(Traffic::Sent));
        socket.unanswered += commands.len();
        serving.inputs.push(Input::Commands(socket.id, commands));
        events.extend(
            traffic
                .into_iter()
                .map(|traffic| self.event(number, traffic)),
        );
    }

    fn end_input(&mut self, number: u32, events: &mut Vec<ConnectionEvent>) {
        if let Some(serving) = &mut self.serving
            && let Some(socket) = serving.sockets.get_mut(&number)
            && !socket.has_ended
        {
            socket.has_ended = true;
            serving.inputs.push(Input::Ended(socket.id));
            events.push(self.event(number, Traffic::InputEnded));
        }
    }

    fn close(
        &mut self,
        now: Instant,
        number: u32,
        by: ClosedBy,
        events: &mut Vec<ConnectionEvent>,
    ) {
        if let Some(serving) = &mut self.serving
            && let Some(socket) = serving.sockets.remove(&number)
        {
            serving.inputs.push(Input::Closed(socket.id));
            events.push(self.event(number, Traffic::Closed(by)));
        }
        if let Some(program) = self.programs.get_mut(&number) {
            program.on_closed(now);
        }
    }

    fn close_all(&mut self, now: Instant, by: ClosedBy, events: &mut Vec<ConnectionEvent>) {
        let sockets = self.serving.iter().flat_map(|own| own.sockets.keys());
        for number in Vec::from_iter(sockets.copied()) {
            self.close(now, number, by, events);
        }
    }

    /// Lets the server do all that it can, as the loop of a real one does. `notices` are those of
    /// its replica. `has_neighbors` says whether other clients use the same server.
    pub(super) fn advance(
        &mut self,
        now: Instant,
        nodes: &[Node],
        notices: &[Notice],
        has_neighbors: bool,
        events: &mut Vec<ConnectionEvent>,
    ) {
        let Some(serving) = &mut self.serving else {
            return;
        };
        let node = node_of(nodes, serving.server);
        let stood = serving.unreported_pause(node);
        let connections = &mut serving.connections;
        let Some(replica) = node.replica() else {
            return;
        };
        if node.input_queue().is_in_long_step() {
            return;
        }

        let server_time = node.clock().at(now);
        if serving.seen_changes != Some(node.changes()) {
            serving.seen_changes = Some(node.changes());
            self.responses.extend(connections.local_answers(replica));
            connections.follow(server_time, replica, notices);
        }
        if node.input_queue().is_paused() {
            return;
        }

        serving.past_pause = node.input_queue().past_pause();
        if stood.is_some_and(|stood| connections.on_standstill(stood)) {
            connections.on_backlog_accepted();
        }
        for input in serving.inputs.drain(..) {
            match input {
                Input::Commands(id, commands) => connections.receive(id, commands),
                Input::Ended(id) => connections.end_input(id),
                Input::Closed(id) => connections.remove(id),
                Input::Disconnected(server) => connections.on_disconnected(server_time, server),
                Input::Unreachable(server, request) => {
                    connections.on_unreachable(server_time, server, &request);
                }
                Input::LongStep(began, ended) => connections.on_step(began, ended),
                Input::LongStepOfPeer => connections.on_long_step_of_peer(server_time),
                Input::Response(from, response) => {
                    self.responses.push(response.clone());
                    connections.on_response(server_time, from, response);
                }
            }
        }

        for id in connections.take_sockets_to_read() {
            connections.on_socket_read(id);
        }
        if replica.is_shutting_down() {
            connections.shut_down();
        }
        connections.set_neighbors(has_neighbors);
        connections.follow_health(node.alerts.health());
        connections.advance(server_time, replica);
        serving.deadline = connections.deadline();

        for output in connections.take_output() {
            self.receive(now, output, events);
        }

        // Close the half-closed connections that have all their replies.
        let sockets = self
            .serving
            .iter()
            .flat_map(|serving| serving.sockets.iter());
        let done = sockets.filter(|(_, socket)| socket.has_ended && socket.unanswered == 0);
        for number in Vec::from_iter(done.map(|(number, _)| *number)) {
            self.close(now, number, ClosedBy::Server, events);
        }
    }

    /// Delivers the server's output to the client's end of a connection.
    fn receive(
        &mut self,
        now: Instant,
        output: ConnectionOutput,
        events: &mut Vec<ConnectionEvent>,
    ) {
        let Some(sockets) = self.serving.as_mut().map(|serving| &mut serving.sockets) else {
            return;
        };
        let number = sockets
            .iter()
            .find(|(_, socket)| socket.id == output.connection);
        let number = number.map_or(0, |(number, _)| *number);
        let Some(socket) = sockets.get_mut(&number) else {
            return;
        };
        socket.state = output.state;

        let refused = output
            .late_write
            .map(|stood| Traffic::LateWriteRefused { stood });
        let substitute_named = output
            .substitute
            .map(|member| Traffic::SubstituteNamed { member });
        let decisions = refused.into_iter().chain(substitute_named);
        events
            .extend(decisions.map(|decision| ConnectionEvent::new(self.client, number, decision)));

        for sent in output.sent {
            let to_traffic = match &sent {
                Sent::Reply(_) => Traffic::Reply,
                Sent::Message(_) => Traffic::Message,
                _ => {
                    socket.pieces.extend(sent.into_bytes());
                    continue;
                }
            };
            socket.pieces.extend(sent.into_bytes());
            let traffic = to_traffic(std::mem::take(&mut socket.pieces).into());
            socket.unanswered -= usize::from(matches!(traffic, Traffic::Reply(_)));
            match (&traffic, self.programs.get_mut(&number)) {
                (Traffic::Reply(reply), Some(program)) => program.on_reply(now, reply),
                (Traffic::Message(message), Some(program)) => program.on_message(message),
                _ => {}
            }
            events.push(ConnectionEvent::new(self.client, number, traffic));
        }

        match output.closing {
            Some(Closing::CutOff(why)) => self.close(now, number, ClosedBy::CutOff(why), events),
            Some(_) => self.close(now, number, ClosedBy::Server, events),
            None => {}
        }
    }

    /// Sends the server's requests. The client shows what they ask as its operations, as in a
    /// recording. Returns true if one could not be sent, so that the server must advance again.
    pub(super) fn send_requests(
        &mut self,
        now: Instant,
        nodes: &[Node],
        network: &Network,
        client: &mut Client,
        out: &mut ClientOutput,
    ) -> bool {
        let serving = self.serving.as_ref();
        let is_awaited = |id: u64| serving.is_some_and(|own| own.connections.client().awaits(id));

        // A response that makes the server retry ends no operation.
        for response in self.responses.drain(..) {
            if !is_awaited(response.id)
                && let Some(count) = self.shown.get(&response.id).map(Vec::len)
                && let Some(results) = display::results(response.outcome, count)
                && let Some(calls) = self.shown.remove(&response.id)
            {
                client.show_answered(now, calls, results, false, out);
            }
        }
        for id in Vec::from_iter(self.shown.keys().copied().filter(|id| !is_awaited(*id))) {
            let calls = self.shown.remove(&id).unwrap_or_default();
            client.show_answered(now, calls, Vec::new(), true, out);
        }

        let Some(serving) = &mut self.serving else {
            return false;
        };
        let events = serving.connections.take_events().into_iter();
        out.events
            .extend(events.filter_map(|event: Event| display::event(event)));

        let mut has_failed = false;
        for (to, request) in serving.connections.take_requests() {
            self.shown.get_or_insert_with(request.id, || {
                let operations = display::operations(&request.body).into_iter();
                Vec::from_iter(operations.map(|operation| client.show_invoked(now, operation, out)))
            });
            if lacks_link(now, network, serving.server, node_of(nodes, to)) {
                serving.inputs.push(Input::Unreachable(to, request));
                has_failed = true;
            } else {
                out.requests.push((to, request));
            }
        }
        has_failed
    }
}

fn split_lines(lines: &[String]) -> Vec<Vec<Bytes>> {
    let commands = lines.iter().filter_map(|line| split_line(line.as_bytes()));
    commands.filter(|words| !words.is_empty()).collect()
}

fn consistency(path: ReadPath) -> Consistency {
    match path {
        ReadPath::Quorum | ReadPath::Log => Consistency::Quorum,
        ReadPath::Lease => Consistency::Lease,
        ReadPath::Stale => Consistency::Stale,
    }
}
