//! Notices two running servers with the same number, by reports that alternate between two
//! addresses. A server that has only moved never reports from its former address again.

use crate::monitoring::peer_report::PeerReport;
use flotilla_types::{Instant, NodeId};
use std::collections::BTreeMap;

#[derive(Default)]
pub struct Duplicates(BTreeMap<NodeId, Server>);

#[derive(Default)]
struct Server {
    /// The address of its latest report, and the one before.
    addresses: [String; 2],
    changed_at: Instant,
    /// When it last returned to the address before.
    returned_at: Option<Instant>,
}

impl Duplicates {
    pub fn on_report(&mut self, now: Instant, from: NodeId, address: &str) {
        let server = self.0.entry(from).or_default();
        let [latest, before] = &mut server.addresses;
        if latest == address {
            return;
        }
        if before == address && now.since(server.changed_at) < PeerReport::LIFE {
            server.returned_at = Some(now);
        }
        server.changed_at = now;
        *before = std::mem::replace(latest, address.into());
    }

    /// Returns the servers that have recently reported from two addresses, with both.
    #[must_use]
    pub fn found(&self, now: Instant) -> Vec<(NodeId, [String; 2])> {
        let is_recent = |at| now.since(at) < PeerReport::LIFE;
        let recent =
            (self.0.iter()).filter(|(_, server)| server.returned_at.is_some_and(is_recent));
        Vec::from_iter(recent.map(|(node, server)| {
            let mut both = server.addresses.clone();
            both.sort();
            (*node, both)
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::{Duplicates, Instant, NodeId};

    #[test]
    fn only_addresses_that_take_turns_are_two_servers() {
        let found = |addresses: &str| {
            let mut all = Duplicates::default();
            let mut now = Instant::ZERO;
            for address in addresses.chars() {
                now.0 += 500_000;
                all.on_report(now, NodeId(3), &address.to_string());
            }
            String::from_iter(all.found(now).into_iter().flat_map(|(_, both)| both))
        };
        let all = ["aabb", "aabbbbba", "bab", "abab", "ababbbbb"].map(found);
        assert_eq!(all, ["", "", "ab", "ab", ""]);
    }
}
