//! Tracks a server's connections to its peers that have lost a request or an answer. Like a TCP
//! connection that falls silent, each of them ends after a timeout. While the peer can't be dialed
//! again, there is none.

use crate::network::Network;
use crate::node::Node;
use flotilla_types::{Duration, Instant, NodeId, SmallMap};

/// After this time, a real server replaces a connection to another one that is silent.
const IDLE_TIMEOUT: Duration = Duration::secs(1);

/// Tells whether a server has no connection on which to forward a request to a peer. It then knows
/// that the request has not arrived.
pub(super) fn lacks_link(now: Instant, network: &Network, server: NodeId, peer: &Node) -> bool {
    let id = peer.id();
    let silences = [
        network.cut_since(server, id),
        network.cut_since(id, server),
        peer.input_queue().paused_since(),
    ];
    let has_timed_out = |since| now.since(since) >= IDLE_TIMEOUT;
    id != server
        && (peer.replica().is_none()
            || network.is_undialable(id)
            || silences.into_iter().flatten().any(has_timed_out))
}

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
