//! Messages that wait for a link whose bandwidth is limited. They leave in order, one after the
//! other.
//!
//! A message has the size of its real encoding, without the headers of TCP and TLS. As in a real
//! server, a sender drops messages while 32 MiB wait for one link. Requests that a server forwards
//! have a queue of their own with the whole bandwidth, because real servers have a second
//! connection for them.

use super::usage::{LinkUsage, Meter};
use super::{Bandwidth, MessageId, Route};
use flotilla_types::{Duration, Instant, NodeId, SmallMap};
use std::collections::VecDeque;

/// What a connection between two servers carries. Each has a queue of its own, as in a real server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Traffic {
    /// Raft's messages.
    Messages,
    /// The requests that a server forwards for its clients, and their answers.
    Requests,
}

/// A message whose last byte has not left its sender.
#[derive(Clone, Copy, Debug)]
pub(super) struct Unsent {
    pub(super) id: MessageId,
    pub(super) link: (NodeId, NodeId),
    pub(super) traffic: Traffic,
    pub(super) bytes: u64,
    /// The time from when it has left until it arrives.
    pub(super) delay: Duration,
}

#[derive(Clone, Debug)]
struct Queue {
    bandwidth: Bandwidth,
    /// The queued messages, each with the time at which its last byte leaves.
    waiting: VecDeque<(Unsent, Instant)>,
    /// The queued bytes of each link that shares the queue.
    bytes: SmallMap<(NodeId, NodeId), u64>,
    meter: Meter,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Queues(SmallMap<(Route, Traffic), Queue>);

impl Queue {
    fn advance(&mut self, now: Instant) {
        let sent_count = self
            .waiting
            .partition_point(|(_, leaves_at)| *leaves_at <= now);
        for (message, _) in self.waiting.drain(..sent_count) {
            *self.bytes.get_or_insert_with(message.link, || 0) -= message.bytes;
        }
    }
}

impl Queues {
    /// Returns the bytes of one link's messages that have not left completely.
    pub(super) fn unsent(
        &mut self,
        queue: &(Route, Traffic),
        link: (NodeId, NodeId),
        now: Instant,
    ) -> u64 {
        let Some(queue) = self.0.get_mut(queue) else {
            return 0;
        };
        queue.advance(now);
        queue.bytes.get(&link).copied().unwrap_or(0)
    }

    /// Queues a message. Returns when its first byte leaves, and when its last one does.
    pub(super) fn push(
        &mut self,
        route: Route,
        bandwidth: Bandwidth,
        message: Unsent,
        now: Instant,
    ) -> (Instant, Instant) {
        let queue = self
            .0
            .get_or_insert_with((route, message.traffic), || Queue {
                bandwidth,
                waiting: VecDeque::new(),
                bytes: SmallMap::new(),
                meter: Meter::default(),
            });
        queue.advance(now);
        let begins = queue
            .waiting
            .back()
            .map_or(now, |(_, leaves_at)| *leaves_at);
        let leaves_at = begins + bandwidth.time_for(message.bytes);
        queue.waiting.push_back((message, leaves_at));
        *queue.bytes.get_or_insert_with(message.link, || 0) += message.bytes;
        let (_, receiver) = message.link;
        queue.meter.add(receiver, now, begins..leaves_at);
        (begins, leaves_at)
    }

    /// Tells whether one of the link's messages is still unsent at `until`.
    pub(super) fn is_busy_until(&self, link: (NodeId, NodeId), until: Instant) -> bool {
        self.0.values().any(|queue| {
            let later = queue
                .waiting
                .iter()
                .rev()
                .take_while(|(_, leaves_at)| *leaves_at > until);
            later.into_iter().any(|(message, _)| message.link == link)
        })
    }

    pub(super) fn usage(&self, route: &Route, now: Instant) -> Option<LinkUsage> {
        let queues = self
            .0
            .iter()
            .filter(|((queue_route, _), _)| queue_route == route);
        let usages =
            queues.map(|((_, traffic), queue)| queue.meter.read(queue.bandwidth, *traffic, now));
        usages.max_by_key(|usage| (usage.busy_percent, usage.bytes))
    }

    /// Removes all messages, oldest first, each with the bytes that have not left.
    pub(super) fn take(&mut self, now: Instant) -> Vec<Unsent> {
        let mut unsent = Vec::new();
        for queue in std::mem::take(&mut self.0).values() {
            let waiting = queue
                .waiting
                .iter()
                .filter(|(_, leaves_at)| *leaves_at > now);
            unsent.extend(waiting.map(|(message, leaves_at)| {
                Unsent {
                    bytes: message
                        .bytes
                        .min(queue.bandwidth.bytes_in(leaves_at.since(now))),
                    ..*message
                }
            }));
        }
        unsent.sort_by_key(|message| message.id);
        unsent
    }
}
