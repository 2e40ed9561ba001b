//! How much a link with a limited bandwidth has carried lately. Nothing in a run depends on it.

use super::Bandwidth;
use super::queues::Traffic;
use core::ops::Range;
use flotilla_types::{Duration, Instant, NodeId, SmallMap};
use std::collections::VecDeque;

const SECOND: Duration = Duration::secs(1);
/// The window for `busy_percent`. It is longer than the gaps that flow control leaves, and short
/// enough to follow a transfer.
const BUSY_WINDOW: Duration = Duration::millis(250);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkUsage {
    /// How much of the last quarter of a second the link was sending.
    pub busy_percent: u64,
    /// The servers that got at least a fifth of that traffic.
    pub receivers: Vec<NodeId>,
    /// Whether the traffic is forwarded client requests, and not Raft's messages.
    pub is_of_requests: bool,
    /// The bytes sent in the last second.
    pub bytes: u64,
    /// The longest queueing delay among the messages of the last second and those still queued.
    pub longest_wait: Duration,
}

/// The record of one message on the link.
#[derive(Clone, Debug)]
struct Transmission {
    receiver: NodeId,
    waited: Duration,
    /// When the message leaves, from its first byte to its last.
    leaves: Range<Instant>,
}

/// The messages of one queue, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct Meter(VecDeque<Transmission>);

impl Transmission {
    /// Returns how many microseconds of the last `span` were spent sending this message.
    fn time_within(&self, span: Duration, now: Instant) -> u64 {
        let from = self.leaves.start.0.max(now.0.saturating_sub(span.0));
        self.leaves.end.0.min(now.0).saturating_sub(from)
    }

    fn is_past(&self, now: Instant) -> bool {
        self.leaves.end + SECOND < now
    }
}

impl Meter {
    pub(super) fn add(&mut self, receiver: NodeId, now: Instant, leaves: Range<Instant>) {
        let expired = self
            .0
            .partition_point(|transmission| transmission.is_past(now));
        self.0.drain(..expired);
        let waited = leaves.start.since(now);
        self.0.push_back(Transmission {
            receiver,
            waited,
            leaves,
        });
    }

    pub(super) fn read(&self, bandwidth: Bandwidth, traffic: Traffic, now: Instant) -> LinkUsage {
        let recent = || {
            self.0
                .iter()
                .filter(|transmission| !transmission.is_past(now))
        };
        let mut shares: SmallMap<NodeId, u64> = SmallMap::new();
        for transmission in recent() {
            *shares.get_or_default(transmission.receiver) +=
                transmission.time_within(BUSY_WINDOW, now);
        }
        let busy: u64 = shares.values().sum();
        shares.retain(|_, share| *share * 5 >= busy.max(1));
        let busy_micros = recent()
            .map(|transmission| transmission.time_within(SECOND, now))
            .sum();
        LinkUsage {
            busy_percent: busy * 100 / BUSY_WINDOW.0,
            receivers: shares.keys().copied().collect(),
            is_of_requests: traffic == Traffic::Requests,
            bytes: bandwidth.bytes_in(Duration::micros(busy_micros)),
            longest_wait: recent()
                .map(|transmission| transmission.waited)
                .max()
                .unwrap_or_default(),
        }
    }
}
