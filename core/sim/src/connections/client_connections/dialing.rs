//! A client that looks for its server, and holds its commands back meanwhile, as the offline queue
//! of a client library does. Only a client that has used the action `connect` does that.

use super::{ClientConnections, split_lines};
use crate::connections::{ClosedBy, ConnectionEvent, ServerChoice};
use crate::node::Node;
use flotilla_types::{Duration, Instant, NodeId};

/// The pause before a client looks for its server again.
const TRIES_EVERY: Duration = Duration::millis(50);
/// The simulator has a server's side of the connections only while the client is there. So a client
/// that moves waits this long at most for its former server to finish, such as to unsubscribe it.
const LEAVES_AFTER: Duration = Duration::millis(200);

#[derive(Clone, Debug)]
pub(super) struct Dialing {
    since: Instant,
    pub next_try: Instant,
    /// The lines of each held `send`, with the number of its connection.
    held: Vec<(u32, Vec<String>)>,
}

impl ClientConnections {
    /// Closes all connections, and opens the first one to the chosen server.
    pub(super) fn choose(
        &mut self,
        now: Instant,
        choice: ServerChoice,
        events: &mut Vec<ConnectionEvent>,
    ) {
        self.finder.choice = Some(choice);
        self.finder.pinned = None;
        self.close_all(now, ClosedBy::Client, events);
        self.hold(now, 1, Vec::new());
    }

    /// Tells whether commands must wait for a server to be found.
    pub(super) fn must_dial(&self) -> bool {
        let has_connection = self.serving.iter().any(|own| !own.sockets.is_empty());
        self.dialing.is_some() || self.finder.asks_sentinel() && !has_connection
    }

    /// Keeps lines for a connection until the server is found.
    pub(super) fn hold(&mut self, now: Instant, connection: u32, lines: Vec<String>) {
        let dialing = self.dialing.get_or_insert(Dialing {
            since: now,
            next_try: now,
            held: Vec::new(),
        });
        dialing.next_try = now;
        dialing.held.push((connection, lines));
    }

    /// Drops what a connection holds back, because its client has closed it.
    pub(super) fn drop_held(&mut self, connection: u32) {
        if let Some(dialing) = &mut self.dialing {
            dialing.held.retain(|(number, _)| *number != connection);
        }
        if self.dialing.take_if(|own| own.held.is_empty()).is_some() {
            self.finder.give_up();
        }
    }

    /// Returns the lines that a connection holds back, or `None` unless it waits for a server.
    pub(in crate::connections) fn held(&self, connection: u32) -> Option<Vec<&str>> {
        let all = self.dialing.as_ref()?.held.iter();
        let mut own = all.filter(|(number, _)| *number == connection).peekable();
        own.peek()?;
        Some(
            own.flat_map(|(_, lines)| lines)
                .map(String::as_str)
                .collect(),
        )
    }

    /// Looks for the server if that is due. Returns true if the client has connected, and has sent
    /// what it held back.
    pub(in crate::connections) fn dial(
        &mut self,
        now: Instant,
        nodes: &[Node],
        events: &mut Vec<ConnectionEvent>,
    ) -> bool {
        let Some(mut dialing) = self.dialing.take_if(|own| own.next_try <= now) else {
            return false;
        };

        let current = self.server();
        let is_finishing = !self.shown.is_empty() && now.since(dialing.since) < LEAVES_AFTER;
        let is_ready = |server: &NodeId| Some(*server) == current || !is_finishing;
        let Some(server) = self.finder.find(now, nodes).ok().filter(is_ready) else {
            dialing.next_try = now + TRIES_EVERY;
            self.dialing = Some(dialing);
            return false;
        };

        if Some(server) != current {
            self.close_all(now, ClosedBy::Client, events);
            self.serve_at(server, nodes);
        }
        for (connection, lines) in dialing.held {
            self.send(connection, split_lines(&lines), events);
        }
        true
    }
}
