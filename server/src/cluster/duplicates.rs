//! Notices two servers with one number. A server that has moved never reports from its former address again.

use flotilla_replica::PeerReport;
use flotilla_types::{Instant, NodeId};
use std::collections::BTreeMap;

#[derive(Default)]
pub struct Duplicates {
    /// Of each server, the latest address and the one before.
    addresses: BTreeMap<NodeId, [String; 2]>,
    /// When a server last returned to the one before.
    returned_at: BTreeMap<NodeId, Instant>,
    changed_at: BTreeMap<NodeId, Instant>,
}

impl Duplicates {
    pub fn on_report(&mut self, now: Instant, from: NodeId, address: &str) {
        let [latest, before] = self.addresses.entry(from).or_default();
        if latest == address {
            return;
        }
        let changed_at = self.changed_at.insert(from, now);
        if before == address && changed_at.is_some_and(|at| now.since(at) < PeerReport::LIFE) {
            self.returned_at.insert(from, now);
        }
        *before = std::mem::replace(latest, address.into());
    }

    pub fn found(&self, now: Instant) -> Vec<(NodeId, [String; 2])> {
        let recent = (self.returned_at.iter()).filter(|(_, at)| now.since(**at) < PeerReport::LIFE);
        Vec::from_iter(recent.map(|(node, _)| {
            let mut both = self.addresses[node].clone();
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
            let (mut all, mut now) = (Duplicates::default(), Instant::ZERO);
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
