//! Measures the round trip to each other server, without a leader. Each report has the time at
//! which it was sent, and echoes that of the latest report from each other server.

use crate::monitoring::peer_report::PeerReport;
use flotilla_types::{Duration, Instant, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// How many measurements are kept. The shortest counts, because a report may wait behind other
/// work.
const SAMPLES: usize = 8;

/// The timestamps in a report, in microseconds.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Times {
    /// When it was sent, by the sender's clock.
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
    /// Returns the timestamps for a report that is sent now.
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

    /// Takes a measurement from a report, unless `is_link_full` says that large messages delay it.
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
        if !is_link_full && let Some(returned) = times.returned.get(&own.0) {
            peer.samples.push_front(now.since(Instant(*returned)));
            peer.samples.truncate(SAMPLES);
        }
    }

    /// Returns the round trip to each server that has enough measurements and a recent report.
    pub fn measured(&self, now: Instant) -> Vec<(NodeId, Duration)> {
        let complete = self
            .recent(now)
            .filter(|(_, peer)| peer.samples.len() == SAMPLES);
        Vec::from_iter(
            complete.filter_map(|(node, peer)| Some((node, *peer.samples.iter().min()?))),
        )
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
        let n1 = NodeId(1);
        let n2 = NodeId(2);
        let mut one = RoundTrips::default();
        let mut other = RoundTrips::default();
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
