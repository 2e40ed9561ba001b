//! Encodes invalidations, and sends each at its place among the connection's replies.

use super::Tracking;
use crate::front_end::connections::connection::Connection;
use crate::front_end::connections::host::{ConnectionHost, ConnectionId, Sent};
use bytes::Bytes;
use flotilla_redis::{Value, Version};
use std::collections::BTreeMap;

/// What precedes the keys in a push, and in the array that a simulated client gets instead.
const PUSH: &str = ">2\r\n$10\r\ninvalidate\r\n";
const ARRAY: &str = "*2\r\n$10\r\ninvalidate\r\n";
/// What precedes the keys in a redirected message to a subscriber in RESP2.
const PUBLISHED: &str = "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n";

/// The keys of one message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Invalidation {
    /// An encoded array, which is the same in both versions. Connections share its bytes.
    Named(Bytes),
    All,
}

impl Invalidation {
    pub fn of(keys: &[&[u8]]) -> Invalidation {
        let keys = keys
            .iter()
            .map(|key| Value::Bulk(Bytes::copy_from_slice(key)));
        Invalidation::Named(Value::from_iter(keys).encoded(Version::Resp2))
    }

    fn memory(&self) -> usize {
        match self {
            Invalidation::Named(keys) => size_of::<Invalidation>() + keys.len(),
            Invalidation::All => size_of::<Invalidation>(),
        }
    }
}

/// A connection's unsent invalidations, by the number of the command whose reply they follow.
#[derive(Clone, Debug, Default)]
pub(super) struct Queue {
    by_reply: BTreeMap<u64, Vec<Invalidation>>,
    /// The number of the last command whose reply is sent. Invalidations that wait for no later one
    /// keep the order of their changes.
    last_sent: u64,
    bytes: usize,
}

impl Queue {
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn push(&mut self, after: u64, invalidation: Invalidation) {
        self.bytes += invalidation.memory();
        let after = after.max(self.last_sent);
        self.by_reply.entry(after).or_default().push(invalidation);
    }

    fn first_reply(&self) -> Option<u64> {
        self.by_reply.keys().next().copied()
    }

    /// Takes the invalidations that follow the first of the replies.
    fn pop(&mut self) -> Vec<Invalidation> {
        let (_, due) = self.by_reply.pop_first().unwrap_or_default();
        self.bytes -= due.iter().map(Invalidation::memory).sum::<usize>();
        due
    }
}

impl<H: ConnectionHost> Connection<H> {
    /// Moves the replies and invalidations that wait for no earlier reply into `sent`.
    pub(in crate::front_end::connections) fn release_output(&mut self, tracking: &mut Tracking) {
        while let Some(after) = (self.tracker.as_ref()).and_then(|own| own.queue.first_reply()) {
            self.release_replies_up_to(after);
            let is_due = after < self.first_open();
            let Some(tracker) = self.tracker.as_mut().filter(|_| is_due) else {
                break;
            };

            // Several in a row without keys say no more than one.
            let mut due = tracker.queue.pop();
            due.dedup_by(|later, earlier| *later == Invalidation::All && later == earlier);
            for keys in due {
                self.send_invalidation(keys, tracking);
            }
        }
        self.release_replies_up_to(u64::MAX);

        let last_sent = self.first_open().saturating_sub(1);
        if let Some(tracker) = &mut self.tracker {
            tracker.queue.last_sent = last_sent;
        }
    }

    /// Sends an invalidation of this connection, or passes it on for a redirect.
    pub(super) fn send_invalidation(&mut self, keys: Invalidation, tracking: &mut Tracking) {
        match self.tracker.as_ref().and_then(|tracker| tracker.redirect) {
            Some(to) => tracking.redirected.push((self.id, to, keys)),
            None => self.send_keys(keys),
        }
    }

    /// Sends another connection's invalidation. In RESP2, only a subscriber can get it.
    pub(super) fn send_redirected(&mut self, keys: Invalidation) {
        if self.version == Version::Resp2 && self.subscribed.bytes > 0 {
            self.send_after(PUBLISHED, keys);
        } else {
            self.send_keys(keys);
        }
    }

    /// Sends an invalidation, if the client can tell it from a reply.
    fn send_keys(&mut self, keys: Invalidation) {
        match self.version {
            Version::Resp3 => self.send_after(PUSH, keys),
            Version::Resp2 if self.host.separates_messages() => self.send_after(ARRAY, keys),
            Version::Resp2 => {}
        }
    }

    fn send_after(&mut self, header: &'static str, keys: Invalidation) {
        let keys = match keys {
            Invalidation::Named(keys) => keys,
            Invalidation::All => Value::Nil.encoded(self.version),
        };
        (self.sent).extend([Sent::Piece(header.into()), Sent::Message(keys)]);
    }

    pub(super) fn on_broken_redirect(&mut self, target: ConnectionId) {
        let Some(tracker) = &mut self.tracker else {
            return;
        };
        tracker.is_redirect_broken = true;

        let words = vec![Value::text("tracking-redir-broken"), target.0.into()];
        let array = Value::Array(words).encoded(self.version);
        let message = match self.version {
            Version::Resp3 => [b">", &array[1..]].concat().into(),
            Version::Resp2 if self.host.separates_messages() => array,
            Version::Resp2 => return,
        };
        self.sent.push(Sent::Message(message));
    }
}
