//! How a simulated client reaches the cluster: by itself, or as the connections of one server do.

use super::ClientConfig;
use crate::Node;
use crate::connections::BrokenConnections;
use flotilla_cache::Answer;
use flotilla_client::{
    Answered, Asked, Batcher, Call, CallError, CallId, Client, Event, Output, Reply,
};
use flotilla_replica::monitoring::ClientWrites;
use flotilla_replica::{ClientId, Consistency, Response};
use flotilla_types::{Instant, NodeId, Rng, SmallMap, earlier};

#[derive(Clone, Debug)]
pub(super) enum Protocol {
    Direct(Box<Client>),
    Proxied(Box<Proxied>),
}

/// A client that sends through a server, as Redis clients do. When that server's process ends, it
/// moves to another.
#[derive(Clone, Debug)]
pub(super) struct Proxied {
    batcher: Batcher<CallId>,
    config: ClientConfig,
    /// See [`flotilla_client::ConnectionsConfig::has_reliable_links`].
    has_reliable_links: bool,
    rng: Rng,
    /// The server in use and its count of starts. `None` until a server runs.
    server: Option<(NodeId, u64)>,
    /// Each server's count of starts, or `None` while it is down. A change means a lost connection.
    runs: Vec<Option<u64>>,
    broken: BrokenConnections,
    last_call: u64,
    open: SmallMap<CallId, Asked>,
}

/// Creates the batcher of a server's connections.
fn batcher(
    client: Client,
    limits: flotilla_cache::Config,
    has_reliable_links: bool,
) -> Batcher<CallId> {
    Batcher::new(client, limits, Consistency::Quorum).as_in_server(has_reliable_links)
}

impl Protocol {
    pub(super) fn new(
        id: ClientId,
        config: &ClientConfig,
        servers: u32,
        rng: Rng,
        has_reliable_links: bool,
    ) -> Protocol {
        let client = Client::new(id, config.for_one_client(), servers, rng.clone());
        if config.connections == 0 {
            return Protocol::Direct(Box::new(client));
        }
        Protocol::Proxied(Box::new(Proxied {
            batcher: batcher(
                client,
                flotilla_cache::Config::default(),
                has_reliable_links,
            ),
            config: config.clone(),
            has_reliable_links,
            rng,
            server: None,
            runs: vec![None; servers as usize],
            broken: BrokenConnections::default(),
            last_call: 0,
            open: SmallMap::new(),
        }))
    }

    pub(super) fn client(&self) -> &Client {
        match self {
            Protocol::Direct(client) => client,
            Protocol::Proxied(proxied) => proxied.batcher.client(),
        }
    }

    pub(super) fn server(&self) -> Option<NodeId> {
        match self {
            Protocol::Direct(_) => None,
            Protocol::Proxied(proxied) => proxied.server.map(|(server, _)| server),
        }
    }

    /// Returns the writes that count for the health of this server.
    pub(super) fn client_writes(&self, server: NodeId) -> Option<ClientWrites> {
        match self {
            Protocol::Proxied(proxied) if self.server() == Some(server) => {
                Some(proxied.batcher.client_writes())
            }
            Protocol::Proxied(_) | Protocol::Direct(_) => None,
        }
    }

    pub(super) fn on_loss(&mut self, now: Instant, server: NodeId) {
        if let Protocol::Proxied(proxied) = self {
            proxied.broken.on_loss(now, server);
        }
    }

    pub(super) fn add_server(&mut self, server: NodeId) {
        match self {
            Protocol::Direct(client) => client.add_server(server),
            // `Batcher` learns of new members from its own server.
            Protocol::Proxied(proxied) => proxied.runs.push(None),
        }
    }

    pub(super) fn has_room(&self) -> bool {
        match self {
            Protocol::Direct(client) => client.has_room(),
            Protocol::Proxied(proxied) => proxied.open.len() < proxied.config.connections as usize,
        }
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        match self {
            Protocol::Direct(client) => client.deadline(),
            Protocol::Proxied(proxied) => {
                earlier(proxied.batcher.deadline(), proxied.broken.next_end())
            }
        }
    }

    pub(super) fn call(&mut self, now: Instant, call: Call, out: &mut Output) -> CallId {
        let proxied = match self {
            Protocol::Direct(client) => return client.call(now, call, out),
            Protocol::Proxied(proxied) => proxied,
        };
        proxied.last_call += 1;
        let id = CallId(proxied.last_call);
        let asked = match call {
            Call::Write(operation) => Asked::Write(vec![operation]),
            Call::Read { query, .. } => Asked::Read(vec![query]),
        };
        proxied.open.insert(id, asked);
        proxied.ask(now, id);
        proxied.flush(now, out);
        id
    }

    pub(super) fn on_deadline(&mut self, now: Instant, out: &mut Output) {
        match self {
            Protocol::Direct(client) => client.on_deadline(now, out),
            Protocol::Proxied(proxied) => {
                for server in proxied.broken.take_ended(now) {
                    proxied.batcher.on_disconnected(now, server);
                }
                proxied.batcher.on_deadline(now);
                proxied.flush(now, out);
            }
        }
    }

    pub(super) fn on_response(
        &mut self,
        now: Instant,
        from: NodeId,
        response: Response,
        out: &mut Output,
    ) {
        match self {
            Protocol::Direct(client) => client.on_response(now, from, response, out),
            Protocol::Proxied(proxied) => {
                proxied.batcher.on_response(now, from, response);
                proxied.flush(now, out);
            }
        }
    }

    /// Notices servers that have stopped, and follows the state of the client's own server. The
    /// world calls it after each step.
    pub(super) fn follow(&mut self, now: Instant, nodes: &[Node], out: &mut Output) {
        let Protocol::Proxied(proxied) = self else {
            return;
        };
        let run = |node: &Node| node.replica().map(|_| node.runs());
        for (node, last_run) in nodes.iter().zip(&mut proxied.runs) {
            let has_stopped = last_run.is_some() && *last_run != run(node);
            *last_run = run(node);
            if has_stopped {
                proxied.batcher.on_disconnected(now, node.id());
            }
        }
        let node_of = |server: NodeId| &nodes[server.0 as usize - 1];
        if proxied
            .server
            .is_none_or(|(server, last_run)| run(node_of(server)) != Some(last_run))
        {
            proxied.fail_over(nodes, out);
        }
        if let Some(replica) = proxied
            .server
            .and_then(|(server, _)| node_of(server).replica())
        {
            proxied.batcher.follow(now, replica);
        }
        proxied.flush(now, out);
    }
}

impl Proxied {
    fn ask(&mut self, now: Instant, call: CallId) {
        if let Some(asked) = self.open.get(&call) {
            self.batcher.ask(now, asked.clone(), call);
        }
    }

    /// Moves to the next running server, and fails all calls that were open at the former one.
    fn fail_over(&mut self, nodes: &[Node], out: &mut Output) {
        let id = self.batcher.client().id();
        // Ids count from 1, so a server's id is the index of the next one. Client n begins with
        // server n.
        let first = self.server.map_or(id.0 - 1, |(server, _)| server.0) as usize;
        let mut next = nodes.iter().cycle().skip(first).take(nodes.len());
        let Some((node, replica)) = next.find_map(|node| Some((node, node.replica()?))) else {
            return;
        };

        for (call, asked) in std::mem::take(&mut self.open) {
            let may_have_been_applied = matches!(asked, Asked::Write(_));
            let result = Err(CallError::DeadlineExceeded {
                may_have_been_applied,
            });
            out.events.push(Event::Answered { call, result });
        }

        // Start the request numbers at random, so that late answers to the former server match
        // none.
        let rng = Rng::new(self.rng.below(u64::MAX));
        let first_request = self.rng.below(1 << 52);
        let client = Client::new(id, self.config.for_one_client(), nodes.len() as u32, rng);
        let limits = replica.cache().config().clone();
        let client = client.with_first_request(first_request);
        self.batcher = batcher(client, limits, self.has_reliable_links);
        self.broken = BrokenConnections::default();
        self.server = Some((node.id(), node.runs()));
    }

    /// Sends the queued calls, and moves answers, events and requests to `out`.
    fn flush(&mut self, now: Instant, out: &mut Output) {
        // A slow answer shortens the time for which the other writes may wait, so their deadline
        // may have passed already.
        if self.batcher.deadline().is_some_and(|due| due <= now) {
            self.batcher.on_deadline(now);
        }
        self.batcher.send(now);

        for Answered {
            waiter: call,
            answers,
            index,
            ..
        } in self.batcher.take_answers()
        {
            let result = match answers.map(|mut answers| answers.pop()) {
                // The request ended before it reached this call, so send the call again.
                Ok(None) => {
                    self.ask(now, call);
                    self.batcher.send(now);
                    continue;
                }
                // Other writes may have the same entry, and so the same version. `Series` tells the
                // checks that.
                Ok(Some(answer)) if answer.version().is_some() => {
                    let answer = Answer::Series(vec![answer]);
                    Ok(Reply::Applied { index, answer })
                }
                Ok(Some(answer)) => Ok(Reply::Applied { index, answer }),
                Err(error) => Err(error),
            };
            self.open.remove(&call);
            out.events.push(Event::Answered { call, result });
        }

        out.events.extend(self.batcher.take_events());
        out.requests.extend(self.batcher.take_requests());
    }
}
