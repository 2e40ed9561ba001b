//! Follows which published messages never reach a subscriber, because its connection has ended.
//!
//! Subscriptions and PUBLISH are log entries, so the log says which messages were meant for it.

use crate::commands::Applied;
use bytes::Bytes;
use flotilla_cache::{Operation, Scope, SubscriptionChange};
use flotilla_redis::{Value, matches};
use flotilla_replica::ClientId;
use flotilla_sim::{ClosedBy, ConnectionEvent, Traffic, World};
use flotilla_types::{Index, Instant};
use std::collections::VecDeque;

#[derive(Clone, Debug)]
pub struct Subscriber {
    client: ClientId,
    pub connection: u32,
    /// What it subscribes to, or did until its connection was lost.
    pub names: Vec<(Scope, Bytes)>,
    /// Whether it has lost its connection, and has not subscribed again.
    pub is_cut_off: bool,
    /// How many messages it has missed since it last lost its connection.
    pub missed: usize,
    pub first_missed: Option<Published>,
    /// When it was last cut off, missed a message, or subscribed again after that.
    pub changed_at: Instant,
    /// The messages that its server has yet to deliver.
    pending: VecDeque<Published>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Published {
    pub index: Index,
    pub channel: Bytes,
    pub message: Bytes,
}

impl Subscriber {
    pub(super) fn new(client: ClientId, connection: u32) -> Subscriber {
        Subscriber {
            client,
            connection,
            names: Vec::new(),
            is_cut_off: false,
            missed: 0,
            first_missed: None,
            changed_at: Instant::ZERO,
            pending: VecDeque::new(),
        }
    }

    pub(super) fn on_applied(&mut self, world: &World, index: Index, applied: &Applied) {
        let is_connected = world.connection(self.client, self.connection).is_some();
        match &applied.operation {
            _ if applied.is_refused => {}
            Operation::Subscriptions(change) if applied.origin.is_some() && is_connected => {
                self.on_change(world.now(), change);
            }
            Operation::Batch(all) => {
                for operation in all {
                    self.on_operation(world.now(), index, operation);
                }
            }
            one => self.on_operation(world.now(), index, one),
        }
    }

    fn on_change(&mut self, now: Instant, change: &SubscriptionChange) {
        match change {
            SubscriptionChange::Add { scope, names, .. } => {
                if std::mem::take(&mut self.is_cut_off) {
                    self.names.clear();
                    self.changed_at = now;
                }
                self.names
                    .retain(|(own, name)| own != scope || !names.contains(name));
                self.names
                    .extend(names.iter().map(|name| (*scope, name.clone())));
            }
            SubscriptionChange::Remove { scope, names, .. } if !self.is_cut_off => {
                self.names.retain(|(own, name)| {
                    scope.is_some_and(|scope| scope != *own)
                        || !names.is_empty() && !names.contains(name)
                });
            }
            SubscriptionChange::Remove { .. } | SubscriptionChange::End(_) => {}
        }
    }

    fn on_operation(&mut self, now: Instant, index: Index, operation: &Operation) {
        let Operation::Redis(command) = operation else {
            return;
        };
        let [verb, channel, message] = &command.words[..] else {
            return;
        };
        let is_wanted = |(scope, name): &(Scope, Bytes)| match scope {
            Scope::Channel => verb.eq_ignore_ascii_case(b"PUBLISH") && name == channel,
            Scope::Pattern => verb.eq_ignore_ascii_case(b"PUBLISH") && matches(name, channel),
            Scope::Shard => verb.eq_ignore_ascii_case(b"SPUBLISH") && name == channel,
        };
        if !self.names.iter().any(is_wanted) {
            return;
        }

        self.pending.push_back(Published {
            index,
            channel: channel.clone(),
            message: message.clone(),
        });
        if self.is_cut_off {
            self.miss_pending(now);
        }
    }

    fn miss_pending(&mut self, now: Instant) {
        self.missed += self.pending.len();
        let first = self.pending.drain(..).next();
        self.first_missed = self.first_missed.take().or(first);
        self.changed_at = now;
    }

    /// Follows the traffic of the client. Returns false if it has stopped listening by itself.
    pub(super) fn on_traffic(&mut self, now: Instant, event: &ConnectionEvent) -> bool {
        match &event.traffic {
            _ if event.connection != self.connection => {}
            Traffic::Message(encoded) => {
                if let Some(Value::Array(parts)) = Value::decode(&mut &encoded[..])
                    && let [.., Value::Bulk(channel), Value::Bulk(message)] = &parts[..]
                {
                    self.pending
                        .pop_front_if(|next| next.channel == channel && next.message == message);
                }
            }
            Traffic::Closed(_) if self.names.is_empty() => return false,
            Traffic::Closed(_) if self.is_cut_off => {}
            Traffic::Closed(ClosedBy::Client) => return false,
            Traffic::Closed(_) => {
                self.is_cut_off = true;
                (self.missed, self.first_missed) = (0, None);
                self.miss_pending(now);
            }
            _ => {}
        }
        true
    }
}
