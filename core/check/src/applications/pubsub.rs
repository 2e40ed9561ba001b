//! Checks Pub/Sub: as long as its connection is open, a subscriber gets each message once, in order
//! and without a gap. For the same time, the reply to PUBLISH counts that subscriber.
//!
//! A subscription holds from its reply, or from an earlier reply to a command that its client has
//! sent after it on another connection.

use super::history::{Call, History, HistoryEvent, Op, Outcome, Reply};
use super::{CALM_DEADLINE, CheckResult};
use flotilla_types::Instant;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub(super) struct PubSub {
    feed: Feed,
    /// The call that publishes each message, by its text.
    published: BTreeMap<String, Publication>,
    /// The operations whose messages a subscriber has got.
    delivered: BTreeSet<usize>,
    /// The subscribers by connection, from when SUBSCRIBE holds until the reply to RESET.
    subscribers: BTreeMap<usize, Subscriber>,
    /// The connections that have sent SUBSCRIBE, each with that operation.
    subscribing: BTreeMap<usize, usize>,
    /// When earlier subscriptions ended.
    ended: Vec<Instant>,
    /// By text, how many subscribers have got it.
    receivers: BTreeMap<String, i64>,
}

#[derive(Clone, Debug, Default)]
struct Subscriber {
    received: BTreeSet<String>,
    /// Messages that were sent during its subscription, and whether a later one has come first.
    awaited: BTreeMap<String, bool>,
}

/// Which messages are checked.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum Feed {
    /// Those of PUBLISH.
    #[default]
    Published,
    /// The keyspace notifications `set` of the keys `noted:…`. The key serves as the text.
    SetEvents,
}

impl Feed {
    fn is_subscribed_by(self, call: &Call) -> bool {
        let is_pattern = call.name() == "PSUBSCRIBE";
        let is_about_keys = call.key().starts_with("__key");
        match self {
            Feed::Published => {
                is_pattern && !is_about_keys || (call.name(), call.key()) == ("SUBSCRIBE", "news")
            }
            Feed::SetEvents => is_pattern && is_about_keys,
        }
    }

    /// Returns the text of the message that a call causes, if any.
    fn message_of(self, call: &Call) -> Option<&str> {
        match (self, call.name()) {
            (Feed::Published, "PUBLISH") => Some(call.last_word()),
            (Feed::SetEvents, "SET") if call.key().starts_with("noted:") => Some(call.key()),
            _ => None,
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct Publication {
    op: usize,
    /// The position among the calls of that operation.
    call_index: usize,
}

impl PubSub {
    pub(super) fn of(feed: Feed) -> PubSub {
        PubSub {
            feed,
            ..PubSub::default()
        }
    }

    pub(super) fn judge(
        &mut self,
        history: &History,
        history_event: &HistoryEvent,
        is_calm: bool,
    ) -> CheckResult {
        match history_event {
            HistoryEvent::Sent(op) => {
                if history[*op]
                    .calls
                    .iter()
                    .any(|call| self.feed.is_subscribed_by(call))
                {
                    self.subscribing.insert(history[*op].connection, *op);
                }
                for (call_index, call) in history[*op].calls.iter().enumerate() {
                    let Some(text) = self.feed.message_of(call) else {
                        continue;
                    };
                    self.published.insert(
                        text.into(),
                        Publication {
                            op: *op,
                            call_index,
                        },
                    );
                    for subscriber in self.subscribers.values_mut() {
                        subscriber.awaited.insert(text.into(), false);
                    }
                }
            }
            HistoryEvent::Ended(op) => {
                self.follow_earlier_subscriptions(history, &history[*op]);
                return self.on_ended(&history[*op], is_calm);
            }
            HistoryEvent::Message { connection, text } => {
                return self.on_message(history, *connection, text);
            }
            HistoryEvent::Closed { connection, at, .. } => self.end(*connection, *at),
            HistoryEvent::Notified { .. }
            | HistoryEvent::Invalidated { .. }
            | HistoryEvent::Unasked(_) => {}
        }
        Ok(())
    }

    /// Counts the subscriptions that the client has sent before `op`, if that is a read or has
    /// published something. They must also get the messages of `op` itself.
    fn follow_earlier_subscriptions(&mut self, history: &History, op: &Op) {
        let texts = || {
            op.calls
                .iter()
                .filter_map(|call| self.feed.message_of(call))
        };
        let reads = |call: &Call| call.name() == "GET" || call.blocks() && call.key() == "news";
        let is_current_read = !op.may_be_stale && op.calls.iter().any(reads);
        if !op.is_done() || !(is_current_read || texts().next().is_some()) {
            return;
        }

        let subscriptions = self.subscribing.values().map(|id| &history[*id]);
        for earlier in subscriptions.filter(|other| other.client == op.client && other.id < op.id) {
            let subscriber = self.subscribers.entry(earlier.connection).or_default();
            for text in texts().filter(|text| !subscriber.received.contains(*text)) {
                subscriber.awaited.entry(text.into()).or_default();
            }
        }
    }

    fn end(&mut self, connection: usize, now: Instant) {
        self.subscribers.remove(&connection);
        let was_subscribing = self.subscribing.remove(&connection).is_some();
        if was_subscribing {
            self.ended.push(now);
        }
    }

    /// Checks the number of subscribers that PUBLISH returns. The upper limit holds only without
    /// faults, because the subscribers of a failed server may still count for a long time.
    fn judge_count(&self, op: &Op, call: &Call, is_calm: bool) -> CheckResult {
        let Reply::Number(count) = call.reply else {
            return Ok(());
        };
        let least = self.receivers.get(call.last_word()).copied().unwrap_or(0);
        let recent = self
            .ended
            .iter()
            .filter(|at| **at + CALM_DEADLINE > op.sent.time);
        let most = (self.subscribing.len() + recent.count()) as i64;
        if count < least || is_calm && count > most {
            Err(format!(
                "{op} counts {count} subscribers, and there are {least} to {most}"
            ))
        } else {
            Ok(())
        }
    }

    fn on_ended(&mut self, op: &Op, is_calm: bool) -> CheckResult {
        if op.outcome == Outcome::Refused && self.delivered.contains(&op.id) {
            return Err(format!(
                "{op} is refused, but a subscriber has got its message"
            ));
        }
        for call in &op.calls {
            match (call.name(), self.feed.message_of(call)) {
                _ if self.feed.is_subscribed_by(call) && op.is_done() => {
                    self.subscribers.entry(op.connection).or_default();
                }
                _ if self.feed.is_subscribed_by(call) => self.end(op.connection, op.sent.time),
                ("RESET", _) => self.end(op.connection, op.sent.time),
                (_, Some(text)) => {
                    self.judge_count(op, call, is_calm)?;
                    for subscriber in self.subscribers.values_mut() {
                        if !op.is_done() {
                            subscriber.awaited.remove(text);
                        } else if subscriber.awaited.get(text) == Some(&true) {
                            return Err(format!(
                                "{op} is done, but a subscriber has got a later message without it"
                            ));
                        }
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    pub(super) fn on_message(
        &mut self,
        history: &History,
        connection: usize,
        text: &str,
    ) -> CheckResult {
        let subscriber = self.subscribers.get_mut(&connection);
        let publication = self.published.get(text);
        let Some((subscriber, &Publication { op, call_index })) = subscriber.zip(publication)
        else {
            return Err(format!(
                "a connection gets the message {text}, which it has not subscribed to"
            ));
        };

        let op = &history[op];
        self.delivered.insert(op.id);
        if op.outcome == Outcome::Refused {
            return Err(format!("a subscriber gets {text}, but {op} was refused"));
        }
        if !subscriber.received.insert(text.into()) {
            return Err(format!("a subscriber gets {text} twice"));
        }
        let was_overtaken = subscriber.awaited.remove(text).unwrap_or(false);
        if was_overtaken && op.is_done() {
            return Err(format!("a subscriber gets {text} after a later message"));
        }

        for (missing, is_overtaken) in &mut subscriber.awaited {
            let publication = self.published[missing];
            let earlier = &history[publication.op];
            let is_earlier = earlier.connection == op.connection
                && (earlier.id, publication.call_index) < (op.id, call_index);
            *is_overtaken |= is_earlier || earlier.precedes(op);
            if *is_overtaken && earlier.is_done() {
                return Err(format!(
                    "a subscriber gets {text} without the earlier {missing}"
                ));
            }
        }
        *self.receivers.entry(text.into()).or_default() += 1;
        self.judge_count(op, &op.calls[call_index], false)
    }

    pub(super) fn subscribers(&self) -> usize {
        self.subscribers.len()
    }

    pub(super) fn look(&self, history: &History, now: Instant) -> CheckResult {
        let mut awaited = self
            .subscribers
            .values()
            .flat_map(|subscriber| subscriber.awaited.keys());
        let is_late = |text: &&String| {
            history[self.published[*text].op]
                .ended_at()
                .is_some_and(|at| at + CALM_DEADLINE < now)
        };
        match awaited.find(is_late) {
            Some(text) => Err(format!(
                "a subscriber has not got {text} within {CALM_DEADLINE}"
            )),
            None => Ok(()),
        }
    }
}
