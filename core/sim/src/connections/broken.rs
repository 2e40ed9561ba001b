//! Tracks a server's connections to its peers that have lost a request or an answer. Like a TCP
//! connection that falls silent, each of them ends after a timeout.

use flotilla_types::{Duration, Instant, NodeId, SmallMap};

/// After this time, a real server replaces a connection to another one that is silent.
const IDLE_TIMEOUT: Duration = Duration::secs(1);

/// For each peer with a broken connection, the time at which that ends.
#[derive(Clone, Debug, Default)]
pub(crate) struct BrokenConnections(SmallMap<NodeId, Instant>);

impl BrokenConnections {
    pub(crate) fn on_loss(&mut self, now: Instant, server: NodeId) {
        self.0.get_or_insert_with(server, || now + IDLE_TIMEOUT);
    }

    pub(crate) fn next_end(&self) -> Option<Instant> {
        self.0.values().copied().min()
    }

    pub(crate) fn take_ended(&mut self, now: Instant) -> Vec<NodeId> {
        let ended = self.0.iter().filter(|(_, at)| **at <= now);
        let ended = ended.map(|(server, _)| *server).collect();
        self.0.retain(|_, at| *at > now);
        ended
    }
}
