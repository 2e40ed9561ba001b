//! Links that pass only small messages, as with a wrong MTU.
//!
//! TCP sends a packet that is too large again and again, and delivers nothing behind it. So one
//! large message stalls its connection until the servers replace that, and all that was sent over
//! it meanwhile is lost.

use super::{Address, Network, Payload, servers};
use crate::scenario::Action;
use crate::world::World;
use crate::world::step::{Place, SimEventKind};
use flotilla_replica::ClientId;
use flotilla_types::{Duration, Instant, NodeId, SmallMap, SmallSet};

/// How long a stall lasts. A real server closes an accepted connection after that much silence.
pub const STALL_LASTS: Duration = Duration::secs(10);

/// One direction of a connection.
type Connection = (NodeId, NodeId, Carries);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Carries {
    Messages,
    Requests,
    /// The answers to requests, which return over the connection of the server that asked.
    Answers,
}

fn carries(payload: &Payload) -> Carries {
    match payload {
        Payload::Peer(_) => Carries::Messages,
        Payload::Request(_) | Payload::Question(_) => Carries::Requests,
        Payload::Response(_) | Payload::Advice(_) => Carries::Answers,
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Stalls {
    /// The largest message sizes, in bytes. Each holds both ways.
    limits: SmallMap<Scope, u64>,
    stalled: SmallMap<Connection, Stall>,
}

#[derive(Clone, Debug)]
struct Stall {
    until: Instant,
    /// The Redis clients whose requests or answers are stuck, each with the server that it has
    /// asked.
    waiting: SmallSet<(ClientId, NodeId)>,
}

impl Network {
    /// Returns the largest message that passes between these servers, in bytes.
    #[must_use]
    pub fn message_limit(&self, one: NodeId, other: NodeId) -> Option<u64> {
        let scopes = Scope::covering(one, other);
        let limits = scopes
            .iter()
            .filter_map(|scope| self.stalls.limits.get(scope));
        limits.copied().min()
    }

    /// Returns the actions that remove every limit on the message size between these servers.
    pub(crate) fn lift_message_limits(&self, one: NodeId, other: NodeId) -> Vec<Action> {
        let scopes = Scope::covering(one, other).into_iter();
        let limited = scopes.filter(|scope| self.stalls.limits.contains_key(scope));
        let actions = limited.map(|scope| {
            let (node, to) = match scope {
                Scope::Server(node) => (node, None),
                Scope::Link(node, to) => (node, Some(to)),
            };
            let bytes = None;
            Action::LimitMessages { node, to, bytes }
        });
        actions.collect()
    }

    /// Returns the lowest limit that was set for this server, or for one of its links.
    #[must_use]
    pub fn message_limit_at(&self, node: NodeId) -> Option<u64> {
        let limits = self
            .stalls
            .limits
            .iter()
            .filter(|(scope, _)| scope.involves(node));
        limits.map(|(_, bytes)| *bytes).min()
    }

    /// Tells whether the messages of consensus are stuck in this direction.
    #[must_use]
    pub fn is_stalled(&self, from: NodeId, to: NodeId, now: Instant) -> bool {
        let stall = self.stalls.stalled.get(&(from, to, Carries::Messages));
        stall.is_some_and(|stall| now < stall.until)
    }
}

/// What a limit on the message size applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Scope {
    /// All links of a server.
    Server(NodeId),
    /// The link between two servers, the lower id first.
    Link(NodeId, NodeId),
}

impl Scope {
    fn link(one: NodeId, other: NodeId) -> Scope {
        Scope::Link(one.min(other), one.max(other))
    }

    /// Returns the scopes that include the link between two servers.
    fn covering(one: NodeId, other: NodeId) -> [Scope; 3] {
        [
            Scope::Server(one),
            Scope::Server(other),
            Scope::link(one, other),
        ]
    }

    fn involves(self, node: NodeId) -> bool {
        match self {
            Scope::Server(server) => server == node,
            Scope::Link(one, other) => one == node || other == node,
        }
    }
}

impl World {
    pub(crate) fn limit_messages(&mut self, node: NodeId, to: Option<NodeId>, bytes: Option<u64>) {
        let changed = to.map_or(Scope::Server(node), |to| Scope::link(node, to));
        let limits = &mut self.network.stalls.limits;
        limits.retain(|scope, _| match to {
            Some(_) => *scope != changed,
            None => !scope.involves(node),
        });
        limits.extend(bytes.map(|bytes| (changed, bytes)));
        self.record(
            Place::Node(node),
            SimEventKind::MessagesLimited { to, bytes },
        );
    }

    /// Returns true if the message gets stuck, and so is never in flight.
    pub(super) fn gets_stuck(&mut self, from: Address, to: Address, payload: &Payload) -> bool {
        if self.network.stalls.limits.is_empty() {
            return false;
        }
        let from_machine = self.machine(from, payload);
        let to_machine = self.machine(to, payload);
        let Some((sender, receiver)) = servers(from_machine, to_machine) else {
            return false;
        };

        let connection = (sender, receiver, carries(payload));
        let kind = payload.kind();
        let event = if self.network.stalls.stalled.contains_key(&connection) {
            SimEventKind::MessageStuck { kind, to: receiver }
        } else {
            let is_connected = self.node(receiver).replica().is_some()
                && !self.network.is_cut(from_machine, to_machine);
            let limit = self.network.message_limit(sender, receiver);
            let Some(limit) = limit.filter(|limit| is_connected && payload.size() > *limit) else {
                return false;
            };
            SimEventKind::ConnectionStalled {
                kind,
                to: receiver,
                bytes: payload.size(),
                limit,
            }
        };
        self.record(Place::Node(sender), event);

        let until = self.now() + STALL_LASTS;
        let waiting = self.connection_ends(from, to, payload);
        let stall = self
            .network
            .stalls
            .stalled
            .get_or_insert_with(connection, || Stall {
                until,
                waiting: SmallSet::new(),
            });
        stall.waiting.extend(waiting);
        true
    }

    /// Ends the stalls that have timed out, whose size limit is gone, or one of whose servers has
    /// stopped. It runs at the end of each step.
    pub(crate) fn replace_stalled_connections(&mut self) {
        let is_over = |((from, to, _), stall): &(&Connection, &Stall)| {
            stall.until <= self.now()
                || self.network.message_limit(*from, *to).is_none()
                || [from, to]
                    .iter()
                    .any(|node| self.node(**node).replica().is_none())
        };
        let over = self.network.stalls.stalled.iter().filter(is_over);
        for (connection, stall) in
            Vec::from_iter(over.map(|(connection, stall)| (*connection, stall.clone())))
        {
            self.network.stalls.stalled.remove(&connection);
            for (client, server) in stall.waiting.iter() {
                self.end_connection(*client, *server);
            }
            let (from, to, _) = connection;
            self.record(
                Place::Node(from),
                SimEventKind::StalledConnectionClosed { to },
            );
        }
    }
}
