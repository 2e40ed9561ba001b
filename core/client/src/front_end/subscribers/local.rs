//! The channels of Sentinel. Their messages come from this server, and their subscribers need no
//! leader.

use super::{Subscriber, Subscribers, Subscribing};
use bytes::Bytes;
use flotilla_cache::Scope;
use flotilla_redis::matches;

/// Sentinel's channels, without their leading `+` or `-`. Only the first two get messages.
const EVENTS: [&str; 7] = [
    "switch-master",
    "sdown",
    "odown",
    "sentinel",
    "slave",
    "slave-reconf-done",
    "replica-reconf-done",
];

/// Tells whether a channel or pattern is one of Sentinel's. On the clients' port, a wider pattern
/// such as `*` belongs to an application, which expects only its own messages.
fn is_of_sentinel(scope: Scope, name: &[u8]) -> bool {
    let signs: &[&str] = match scope {
        Scope::Channel => &["+", "-"],
        Scope::Pattern => &["+", "-", "[-+]", "[+-]", "?", "*"],
        Scope::Shard => &[],
    };
    let mut rests = signs
        .iter()
        .filter_map(|sign| name.strip_prefix(sign.as_bytes()));
    // The client library node-redis subscribes to `switch-master` without the `+`, so accept that
    // too.
    (scope == Scope::Pattern && name == b"switch-master")
        || rests.any(|rest| EVENTS.iter().any(|event| event.as_bytes() == rest))
}

impl Subscribing {
    pub(crate) fn adds_only_sentinel(&self) -> bool {
        self.adds
            && self
                .names
                .iter()
                .all(|name| is_of_sentinel(self.scope, name))
    }
}

impl<W> Subscriber<W> {
    /// Tells whether the cluster knows nothing of this subscriber.
    pub(super) fn is_local(&self) -> bool {
        self.session.is_none() && self.is_first_unasked()
    }

    pub(super) fn stays_local(&self, wanted: &Subscribing) -> bool {
        self.is_local() && (self.only_sentinel || !wanted.adds || wanted.adds_only_sentinel())
    }
}

impl<W: Clone> Subscribers<W> {
    pub(crate) fn publish_locally(&mut self, channel: &'static str, message: String) {
        let channel = Bytes::from(channel);
        let message = Bytes::from(message);
        self.deliver(Scope::Channel, "message", &[&channel, &message], |_| true);
        let patterns = self.by_name[Scope::Pattern as usize].keys();
        let fits = |pattern: &&Bytes| matches(pattern, &channel);
        for pattern in Vec::from_iter(patterns.filter(fits).cloned()) {
            let is_reserved = is_of_sentinel(Scope::Pattern, &pattern);
            let is_receiver = |subscriber: &Subscriber<W>| is_reserved || subscriber.only_sentinel;
            self.deliver(
                Scope::Pattern,
                "pmessage",
                &[&pattern, &channel, &message],
                is_receiver,
            );
        }
    }
}
