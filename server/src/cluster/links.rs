//! The sending halves of this server's connections with the others.

use super::peer::{ConnectionSerial, Link, Traffic};
use flotilla_types::NodeId;
use std::collections::BTreeMap;

/// Chooses the connection for each frame. Dropping a link closes its connection.
#[derive(Default)]
pub struct Links {
    dialed: BTreeMap<(NodeId, Traffic), Link>,
    /// The newest connection of each kind that another server has opened, and reads from.
    accepted: BTreeMap<(NodeId, Traffic), (ConnectionSerial, Link)>,
}

impl Links {
    pub fn on_connected(&mut self, to: NodeId, traffic: Traffic, link: Link) {
        self.dialed.insert((to, traffic), link);
    }

    pub fn on_disconnected(&mut self, to: NodeId, traffic: Traffic) {
        self.dialed.remove(&(to, traffic));
    }

    pub fn on_accepted(
        &mut self,
        from: NodeId,
        traffic: Traffic,
        connection: ConnectionSerial,
        link: Link,
    ) {
        self.accepted.insert((from, traffic), (connection, link));
    }

    pub fn on_closed(&mut self, connection: ConnectionSerial) {
        self.accepted.retain(|_, (known, _)| *known != connection);
    }

    /// Returns the link for messages to a server. While that server can't be dialed, as when its
    /// name doesn't resolve yet, this is the connection that it has opened.
    pub fn for_messages(&mut self, to: NodeId) -> Option<&mut Link> {
        let key = (to, Traffic::Messages);
        let accepted = self.accepted.get_mut(&key).map(|(_, link)| link);
        self.dialed.get_mut(&key).or(accepted)
    }

    /// Returns the link for forwarding clients' requests to a server.
    pub fn for_requests(&mut self, to: NodeId) -> Option<&mut Link> {
        self.dialed.get_mut(&(to, Traffic::Requests))
    }

    /// Returns the link for the answers to a server's forwarded requests. A server that restarts
    /// numbers its requests anew, and ignores answers to others.
    pub fn for_answers(&mut self, to: NodeId) -> Option<&mut Link> {
        let (_, link) = self.accepted.get_mut(&(to, Traffic::Requests))?;
        Some(link)
    }

    /// Returns the servers that this one has a connection with.
    pub fn peers(&self) -> Vec<NodeId> {
        let keys = self.dialed.keys().chain(self.accepted.keys());
        let mut peers = Vec::from_iter(keys.map(|(node, _)| *node));
        peers.sort();
        peers.dedup();
        peers
    }

    pub fn flush(&mut self) {
        let accepted = self.accepted.values_mut().map(|(_, link)| link);
        (self.dialed.values_mut().chain(accepted)).for_each(Link::flush);
    }
}
