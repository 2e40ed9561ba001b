//! How far away the other servers are. Each report returns the time in the latest one that has
//! arrived, so this needs no leader.

use crate::peer_report::PeerReport;
use flotilla_types::{Duration, Instant, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// The shortest of so many counts, because a report may wait behind other work.
const SAMPLES: usize = 8;

/// In microseconds.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Times {
    /// By the sender's clock.
    sent_at: u64,
    /// For each server, what its own clock would show if its latest report had taken no time.
    returned: BTreeMap<u32, u64>,
}

#[derive(Default)]
pub struct RoundTrips(BTreeMap<NodeId, Peer>);

#[derive(Default)]
struct Peer {
    sent_at: u64,
    arrived_at: Instant,
    samples: VecDeque<Duration>,
}

impl RoundTrips {
    pub fn times(&self, now: Instant) -> Times {
        let returned = self.recent(now).map(|(node, peer)| {
            let held = now.since(peer.arrived_at);
            (node.0, peer.sent_at.saturating_add(held.0))
        });
        Times {
            sent_at: now.0,
            returned: returned.collect(),
        }
    }

    /// `is_link_full`: large messages delay the reports.
    pub fn on_report(
        &mut self,
        now: Instant,
        own: NodeId,
        from: NodeId,
        times: &Times,
        is_link_full: bool,
    ) {
        let peer = self.0.entry(from).or_default();
        peer.sent_at = times.sent_at;
        peer.arrived_at = now;
        if let Some(returned) = times.returned.get(&own.0).filter(|_| !is_link_full) {
            peer.samples.push_front(now.since(Instant(*returned)));
            peer.samples.truncate(SAMPLES);
        }
    }

    pub fn measured(&self, now: Instant) -> Vec<(NodeId, Duration)> {
        let complete = self
            .recent(now)
            .filter(|(_, it)| it.samples.len() == SAMPLES);
        Vec::from_iter(complete.filter_map(|(node, it)| Some((node, *it.samples.iter().min()?))))
    }

    fn recent(&self, now: Instant) -> impl Iterator<Item = (NodeId, &Peer)> {
        let all = self.0.iter().map(|(node, peer)| (*node, peer));
        all.filter(move |(_, peer)| now.since(peer.arrived_at) < PeerReport::LIFE)
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, Instant, NodeId, RoundTrips};

    #[test]
    fn neither_another_clock_nor_a_late_report_changes_the_round_trip() {
        let (n1, n2) = (NodeId(1), NodeId(2));
        let (mut one, mut other) = (RoundTrips::default(), RoundTrips::default());
        let mut now = Instant::ZERO;
        let ahead = |now: Instant| now + Duration::secs(1_000);
        for back in [110, 900, 110, 110, 110, 110, 110, 400] {
            assert_eq!(one.measured(now), []);
            let there = one.times(now);
            other.on_report(ahead(now + Duration::millis(120)), n2, n1, &there, false);
            let answer = other.times(ahead(now + Duration::millis(300)));
            now = now + Duration::millis(300 + back);
            one.on_report(now, n1, n2, &answer, false);
        }
        assert_eq!(one.measured(now), [(n2, Duration::millis(230))]);
    }
}
