//! Delivers keyspace notifications to this server's subscribers.
//!
//! PUBLISH pays for its matching and its copies with work, and fails at the limit. A notification
//! must not fail its write, so each server counts that work for itself. At the limit, it closes the
//! subscribers that could miss a notification.

use super::{Subscriber, Subscribers};
use bytes::Bytes;
use flotilla_cache::{MAX_WORK, Notification, Scope};
use flotilla_redis::matches_with_work;
use std::collections::BTreeSet;

/// The work for each pattern that is tried, besides the matching.
const PATTERN_WORK: u64 = 5;
/// The work for each receiver of a message. It is about the size of a delivery, and a byte of the
/// message costs one unit, so the limit of work also bounds memory.
const RECEIVER_WORK: u64 = 80;

/// A pattern can match a channel of notifications only if it begins with one of these.
const PATTERN_PREFIXES: [&str; 5] = ["*", "?", "[", "\\", "_"];

impl<W> Subscriber<W> {
    /// Tells whether it has subscribed through the log, which a client of Sentinel has not.
    fn gets_notifications(&self) -> bool {
        self.session.is_some()
    }
}

impl<W: Clone> Subscribers<W> {
    pub(super) fn notify(&mut self, notification: &Notification) {
        if self.is_empty() {
            return;
        }

        let patterns = Vec::from_iter(
            self.candidate_patterns()
                .map(|(pattern, _)| pattern.clone()),
        );
        for (channel, message) in notification.messages() {
            self.deliver_counted(Scope::Channel, "message", &[&channel, &message]);
            for pattern in &patterns {
                if self.notification_work > MAX_WORK {
                    break;
                }
                let (is_match, work) = matches_with_work(pattern, &channel);
                self.notification_work += PATTERN_WORK + work;
                if is_match {
                    self.deliver_counted(
                        Scope::Pattern,
                        "pmessage",
                        &[pattern, &channel, &message],
                    );
                }
            }

            if self.notification_work > MAX_WORK {
                return self.close_notified(
                    "delivering a burst of keyspace notifications took too much work",
                );
            }
        }
    }

    /// Closes all subscribers that have a channel or pattern which could get a notification.
    pub(super) fn close_notified(&mut self, why: &'static str) {
        let channels = self.names_with_prefix(Scope::Channel, Notification::CHANNEL_PREFIX);
        let names = channels.chain(self.candidate_patterns());
        let subscribers = BTreeSet::from_iter(names.flat_map(|(_, receivers)| receivers).copied());
        for subscriber in subscribers {
            if self.all[&subscriber].gets_notifications() {
                self.close(subscriber, why);
            }
        }
    }

    fn deliver_counted(&mut self, scope: Scope, kind: &'static str, words: &[&Bytes]) {
        let before = self.deliveries.len();
        self.deliver(scope, kind, words, Subscriber::gets_notifications);
        let receivers = (self.deliveries.len() - before) as u64;
        if receivers > 0 {
            let bytes: u64 = words.iter().map(|word| word.len() as u64).sum();
            self.notification_work += bytes + RECEIVER_WORK * receivers;
        }
    }

    /// Lists the patterns that are worth matching, with their subscribers.
    fn candidate_patterns(&self) -> impl Iterator<Item = (&Bytes, &BTreeSet<u64>)> {
        PATTERN_PREFIXES
            .into_iter()
            .flat_map(|prefix| self.names_with_prefix(Scope::Pattern, prefix))
            .filter(|(_, receivers)| receivers.iter().any(|id| self.all[id].gets_notifications()))
    }

    fn names_with_prefix(
        &self,
        scope: Scope,
        prefix: &'static str,
    ) -> impl Iterator<Item = (&Bytes, &BTreeSet<u64>)> {
        self.by_name[scope as usize]
            .range(Bytes::from(prefix)..)
            .take_while(move |(name, _)| name.starts_with(prefix.as_bytes()))
    }
}
