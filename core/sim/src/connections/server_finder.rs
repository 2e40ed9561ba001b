//! Decides which server a simulated Redis client connects to.

use crate::node::Node;
use flotilla_client::GIVES_UP_LEADER_AFTER;
use flotilla_replica::ClientId;
use flotilla_types::{Instant, NodeId};

/// The server that the action `connect` has chosen for a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerChoice {
    Server(NodeId),
    /// The server that Sentinel names whenever the client has no connection.
    Leader,
}

#[derive(Clone, Debug)]
pub(super) struct ServerFinder {
    client: ClientId,
    pub choice: Option<ServerChoice>,
    /// The server that the client's latest `send` or application has named. It overrides `choice`.
    pub pinned: Option<NodeId>,
    /// The server that the client connected to last.
    pub last: Option<NodeId>,
    /// Since when Sentinel has named no running leader to this client.
    asks_since: Option<Instant>,
}

impl ServerFinder {
    pub fn new(client: ClientId) -> ServerFinder {
        ServerFinder {
            client,
            choice: None,
            pinned: None,
            last: None,
            asks_since: None,
        }
    }

    /// Returns the choice that applies. Without one, the client takes the next running server.
    fn wanted(&self) -> Option<ServerChoice> {
        self.pinned.map(ServerChoice::Server).or(self.choice)
    }

    pub fn asks_sentinel(&self) -> bool {
        self.wanted() == Some(ServerChoice::Leader)
    }

    /// Forgets how long the client has asked Sentinel in vain.
    pub fn give_up(&mut self) {
        self.asks_since = None;
    }

    /// Returns the running server to connect to. The error names the first one that was tried.
    pub fn find(&mut self, now: Instant, nodes: &[Node]) -> Result<NodeId, NodeId> {
        // Ids count from 1, so a server's id is the index of the next one. Client n begins with
        // server n.
        let first = self.last.map_or(self.client.0 - 1, |last| last.0) as usize % nodes.len();
        let in_turn = nodes.iter().cycle().skip(first).take(nodes.len());
        let mut running = in_turn.filter(|node| node.replica().is_some());

        match self.wanted() {
            Some(ServerChoice::Server(id)) if running.any(|node| node.id() == id) => Ok(id),
            Some(ServerChoice::Server(id)) => Err(id),
            Some(ServerChoice::Leader) => self.ask(now, running).ok_or(nodes[first].id()),
            None => running.next().map(Node::id).ok_or(nodes[first].id()),
        }
    }

    /// Asks the Sentinel of each running server in turn, until one names a server that runs. A
    /// Sentinel names the leader that it follows, and after a while without one, any other member.
    fn ask<'a>(
        &mut self,
        now: Instant,
        running: impl Iterator<Item = &'a Node> + Clone,
    ) -> Option<NodeId> {
        let runs = |id: &NodeId| running.clone().any(|node| node.id() == *id);
        let mut sentinels = running
            .clone()
            .filter(|node| !node.input_queue().stands_still())
            .filter_map(Node::replica);
        let mut leaders = sentinels
            .clone()
            .filter_map(|own| own.raft().recent_leader());

        let waited = now.since(*self.asks_since.get_or_insert(now));
        let named = leaders.find(runs).or_else(|| {
            let member = sentinels.next()?;
            let timeout = member.config().raft.election_timeout_max;
            (waited >= timeout.times(GIVES_UP_LEADER_AFTER.into())).then(|| member.id())
        })?;
        self.asks_since = None;
        Some(named)
    }
}
