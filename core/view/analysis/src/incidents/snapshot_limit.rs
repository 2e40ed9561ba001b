//! Finds the setting that has kept a snapshot from arriving sooner.

use super::cards::{rounded_size, rounded_span};
use flotilla_frame::explain::user_text::code;
use flotilla_raft::Config;
use flotilla_sim::{Address, InFlight, MessageKind};
use flotilla_types::{Duration, NodeId, SmallMap};

/// The delays of the snapshot chunks that each follower was sent, and of its answers.
#[derive(Debug, Default)]
pub(super) struct ChunkDelays(SmallMap<NodeId, [Delays; 2]>);

#[derive(Clone, Copy, Debug, Default)]
struct Delays {
    micros: u64,
    messages: u64,
}

impl ChunkDelays {
    pub fn on_sent(&mut self, sent: &InFlight) {
        let (follower, direction) = match (sent.payload.kind(), sent.from, sent.to) {
            (MessageKind::Snapshot, _, Address::Node(follower)) => (follower, 0),
            (MessageKind::SnapshotResponse, Address::Node(follower), _) => (follower, 1),
            _ => return,
        };
        let delays = &mut self.0.get_or_default(follower)[direction];
        delays.micros += sent.arrives_at.since(sent.sent_at).0;
        delays.messages += 1;
    }

    /// Returns the mean time that a chunk and its answer were in the network.
    fn round_trip(&self, follower: NodeId) -> Duration {
        let directions = self.0.get(&follower).into_iter().flatten();
        let means = directions.map(|delays| delays.micros / delays.messages.max(1));
        Duration(means.sum())
    }

    /// Names the tighter of two limits, the rate and the chunks in flight, if that accounts for at
    /// least a second and for half of the time that a snapshot of `bytes` `took`.
    pub fn binding_limit(
        &self,
        config: &Config,
        follower: NodeId,
        bytes: u64,
        took: Duration,
    ) -> Option<String> {
        let setting = |name, value| code(&format!("{name} = {value}"));
        let rate = config.snapshot_bytes_per_second;
        let for_rate = Duration(bytes.saturating_mul(1_000_000) / rate.max(1));

        let window = config.snapshot_inflight * config.snapshot_chunk_bytes;
        let round_trip = self.round_trip(follower);
        let for_window = Duration((bytes / window.max(1)).saturating_mul(round_trip.0));

        let needed = for_rate.max(for_window);
        if needed < Duration::secs(1) || 2 * needed.0 < took.0 {
            return None;
        }
        let needed = rounded_span(needed);
        Some(if for_rate >= for_window {
            let rate = setting("snapshot_bytes_per_second", rate);
            format!("With {rate}, that needs {needed}.")
        } else {
            format!(
                "With {} and {}, only {} travel per round trip of {}, so that needs {needed}.",
                setting("snapshot_inflight", config.snapshot_inflight),
                setting("snapshot_chunk_bytes", config.snapshot_chunk_bytes),
                rounded_size(window),
                rounded_span(round_trip),
            )
        })
    }
}
