//! The connections of one server that have subscribed to something.
//!
//! A change goes through the log, and takes effect here when this server applies its entry. So a connection gets
//! exactly the messages of the entries between its SUBSCRIBE and its UNSUBSCRIBE, and those are the ones that have
//! counted it. Whenever that can't be kept up, the connection is closed.

#[cfg(test)]
mod tests;

use crate::{Answers, Asked};
use bytes::Bytes;
use flotilla_cache::{Answer, Notice, Operation, Scope, SessionId};
use flotilla_cache::{SubscriptionChange as Change, Subscriptions};
use flotilla_redis::{Error, Value, Version};
use flotilla_types::NodeId;
use std::collections::{BTreeMap, BTreeSet};

/// What a connection keeps for a subscription besides its name, roughly.
const SUBSCRIPTION_BYTES: usize = 128;

/// `W` says who gets a delivery.
#[derive(Debug)]
pub struct Subscribers<W> {
    server: NodeId,
    /// Those with a subscription or a pending change.
    all: BTreeMap<u64, Subscriber<W>>,
    /// By scope and name.
    by_name: [BTreeMap<Bytes, BTreeSet<u64>>; 3],
    changes: u64,
    /// Former sessions whose subscriptions it has asked to end, until the answer.
    ending: BTreeSet<SessionId>,
    /// Then its session ends, and with it all subscriptions.
    is_cut_off: bool,
    questions: Vec<SubscriberTicket>,
    deliveries: Vec<(W, Delivery)>,
}

#[derive(Debug)]
struct Subscriber<W> {
    waiter: W,
    /// Of its first subscription.
    session: Option<SessionId>,
    /// By scope.
    names: [BTreeSet<Bytes>; 3],
    bytes: usize,
    /// The number of the change that it waits for.
    pending: Option<u64>,
}

/// SUBSCRIBE, UNSUBSCRIBE, or one of their forms.
#[derive(Clone, Debug)]
pub struct Subscribing {
    pub adds: bool,
    pub scope: Scope,
    pub names: Vec<Bytes>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Delivery {
    /// Encoded as an array, which is the same in both versions.
    Message(Bytes),
    /// The replies to a change.
    Changed(Vec<Value>, Subscribed),
    /// The change has changed nothing.
    Refused(Error),
    /// The connection must be closed for this reason.
    Closed(&'static str),
}

/// What a connection has subscribed to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Subscribed {
    /// By scope.
    pub counts: [usize; 3],
    pub bytes: usize,
}

/// A question for the cluster. It comes back with the answer.
#[derive(Clone, Debug)]
pub struct SubscriberTicket {
    change: Change,
    /// `None` if no connection waits for it.
    number: Option<u64>,
}

impl SubscriberTicket {
    #[must_use]
    pub fn asked(&self) -> Asked {
        Asked::Write(vec![Operation::Subscriptions(self.change.clone().into())])
    }
}

impl<W> Subscriber<W> {
    fn subscribed(&self) -> Subscribed {
        Subscribed {
            counts: self.names.each_ref().map(BTreeSet::len),
            bytes: self.bytes,
        }
    }

    fn confirmation(&self, adds: bool, scope: Scope, name: Option<Bytes>) -> Value {
        let [channels, patterns, shards] = self.subscribed().counts;
        let (prefix, count) = match scope {
            Scope::Channel => ("", channels + patterns),
            Scope::Pattern => ("p", channels + patterns),
            Scope::Shard => ("s", shards),
        };
        let kind = [prefix, if adds { "" } else { "un" }, "subscribe"].concat();
        Value::Array(vec![Value::text(kind), name.into(), count.into()])
    }
}

impl<W: Clone> Subscribers<W> {
    #[must_use]
    pub fn new(server: NodeId) -> Subscribers<W> {
        Subscribers {
            server,
            all: BTreeMap::new(),
            by_name: Default::default(),
            changes: 0,
            ending: BTreeSet::new(),
            is_cut_off: false,
            questions: Vec::new(),
            deliveries: Vec::new(),
        }
    }

    /// No connection of any run or server has the same `subscriber`. It asks for one change at a time.
    pub fn change(&mut self, subscriber: u64, wanted: Subscribing, waiter: W) {
        let Subscribing { adds, scope, names } = wanted;
        let own = self.all.entry(subscriber).or_insert_with(|| Subscriber {
            waiter,
            session: None,
            names: Default::default(),
            bytes: 0,
            pending: None,
        });
        let held = &own.names[scope as usize];
        let changes = match &names[..] {
            [] => !held.is_empty(),
            names => names.iter().any(|name| held.contains(name) != adds),
        };
        if !changes {
            return self.apply(subscriber, (adds, scope), &names);
        }
        let change = match adds {
            true => Change::Add {
                server: self.server,
                subscriber,
                scope,
                names,
            },
            false => Change::Remove {
                subscriber,
                scope: Some(scope),
                names,
            },
        };
        self.changes += 1;
        let number = Some(self.changes);
        own.pending = number;
        self.questions.push(SubscriberTicket { change, number });
    }

    /// Ends its subscriptions. The number is not used again.
    pub fn leave(&mut self, subscriber: u64) {
        let Some(own) = self.all.remove(&subscriber) else {
            return;
        };
        for (names, by_name) in own.names.iter().zip(&mut self.by_name) {
            names.iter().for_each(|it| remove(by_name, it, subscriber));
        }
        self.remove_from_cluster(subscriber);
    }

    /// This server follows no log, so its subscribers miss messages.
    pub fn cut_off(&mut self) {
        self.is_cut_off = true;
        self.close_where(&|_| true, "this server is cut off from the cluster");
    }

    /// `session` is that of this server's client, and `subscriptions` are those of its cache.
    pub fn on_notice(
        &mut self,
        notice: &Notice,
        session: Option<SessionId>,
        subscriptions: &Subscriptions,
    ) {
        match notice {
            Notice::Published {
                scope,
                channel,
                patterns,
                message,
            } => {
                let kind = if *scope == Scope::Shard {
                    "smessage"
                } else {
                    "message"
                };
                self.deliver(*scope, kind, &[channel, message]);
                for pattern in patterns {
                    self.deliver(Scope::Pattern, "pmessage", &[pattern, channel, message]);
                }
            }
            Notice::Subscriptions(of, change) => self.on_change(*of, change, session),
            Notice::Skipped => {
                let why = "this server has caught up by a snapshot, and may have skipped messages";
                let known = BTreeSet::from_iter(self.all.keys().copied());
                self.close_where(&|_| true, why);
                let kept = session
                    .into_iter()
                    .flat_map(|it| subscriptions.subscribers(it));
                for subscriber in BTreeSet::from_iter(kept).difference(&known) {
                    self.remove_from_cluster(*subscriber);
                }
            }
            _ => {}
        }
    }

    pub fn on_answer(&mut self, ticket: SubscriberTicket, answers: &Answers) {
        let own = ticket.change.subscriber().and_then(|id| {
            let own = self.all.get_mut(&id)?;
            (own.pending.is_some() && own.pending == ticket.number).then_some((id, own))
        });
        match (answers.as_deref(), own) {
            (Ok([]), Some(_)) => self.questions.push(ticket),
            (Ok([]) | Err(_), None) if ticket.number.is_none() && !self.is_cut_off => {
                self.questions.push(ticket)
            }
            (Ok([Answer::Refused(refusal)]), Some((id, own))) => {
                own.pending = None;
                let refused = Delivery::Refused(refusal.clone().into());
                self.deliveries.push((own.waiter.clone(), refused));
                self.forget_if_unused(id);
            }
            (Err(_), Some((id, _))) => {
                self.close(
                    id,
                    "the cluster has not confirmed a change of its subscriptions",
                );
            }
            _ => {
                if let Change::End(session) = ticket.change {
                    self.ending.remove(&session);
                }
            }
        }
    }

    /// While this server follows the log. Asks to end the subscriptions of its former runs, and of servers that
    /// `was_removed`. Otherwise they would count until their sessions expire.
    pub fn end_former(
        &mut self,
        session: Option<SessionId>,
        subscriptions: &Subscriptions,
        was_removed: impl Fn(NodeId) -> bool,
    ) {
        self.is_cut_off = false;
        for (of, server) in subscriptions.sessions() {
            let is_former = server == self.server && Some(of) != session;
            if (is_former || was_removed(server)) && self.ending.insert(of) {
                self.tidy(Change::End(of));
            }
        }
    }

    /// Closes all connections, and ends their subscriptions with one question.
    pub fn shut_down(&mut self, session: Option<SessionId>) {
        if !self.all.is_empty() {
            self.close_where(&|_| true, "this server shuts down");
            self.questions.clear();
            session
                .into_iter()
                .for_each(|it| self.tidy(Change::End(it)));
        }
    }

    pub fn take_questions(&mut self) -> Vec<SubscriberTicket> {
        std::mem::take(&mut self.questions)
    }

    pub fn take_deliveries(&mut self) -> Vec<(W, Delivery)> {
        std::mem::take(&mut self.deliveries)
    }
}

impl<W: Clone> Subscribers<W> {
    /// The first word is the name that its receivers have subscribed to.
    fn deliver(&mut self, scope: Scope, kind: &'static str, words: &[&Bytes]) {
        let Some(receivers) = self.by_name[scope as usize].get(words[0]) else {
            return;
        };
        let words = [kind.into()]
            .into_iter()
            .chain(words.iter().copied().cloned());
        let message = Value::from_iter(words.map(Value::Bulk)).encoded(Version::Resp2);
        for receiver in receivers {
            let waiter = self.all[receiver].waiter.clone();
            self.deliveries
                .push((waiter, Delivery::Message(message.clone())));
        }
    }

    fn on_change(&mut self, of: SessionId, change: &Change, session: Option<SessionId>) {
        let own = change.subscriber().and_then(|id| self.all.get_mut(&id));
        match (change, own) {
            (Change::End(ended), _) => self.close_where(
                &|own| own.session == Some(*ended),
                "the cluster has ended the subscriptions of this server, because it was silent for too long, or removed",
            ),
            (Change::Add { subscriber, scope, names, .. }, Some(own)) => {
                own.session.get_or_insert(of);
                self.apply(*subscriber, (true, *scope), names);
            }
            (Change::Remove { subscriber, scope: Some(scope), names }, Some(_)) => {
                self.apply(*subscriber, (false, *scope), names);
            }
            // Requests may overtake each other, so the connection's last one may be applied already.
            (Change::Add { subscriber, .. }, None) if Some(of) == session => {
                self.remove_from_cluster(*subscriber);
            }
            _ => {}
        }
    }

    fn apply(&mut self, subscriber: u64, (adds, scope): (bool, Scope), names: &[Bytes]) {
        let Some(own) = self.all.get_mut(&subscriber) else {
            return;
        };
        let (by_name, mut replies) = (&mut self.by_name[scope as usize], Vec::new());
        let names = match names {
            [] => Vec::from_iter(own.names[scope as usize].iter().cloned()),
            // A name would keep the buffer of its command from being freed.
            _ => Vec::from_iter(names.iter().map(|name| Bytes::copy_from_slice(name))),
        };
        for name in names {
            let (held, bytes) = (
                &mut own.names[scope as usize],
                SUBSCRIPTION_BYTES + name.len(),
            );
            if adds && held.insert(name.clone()) {
                own.bytes += bytes;
                by_name.entry(name.clone()).or_default().insert(subscriber);
            } else if !adds && held.remove(&name) {
                own.bytes -= bytes;
                remove(by_name, &name, subscriber);
            }
            replies.push(own.confirmation(adds, scope, Some(name)));
        }
        if replies.is_empty() {
            replies.push(own.confirmation(adds, scope, None));
        }
        own.pending = None;
        let changed = Delivery::Changed(replies, own.subscribed());
        self.deliveries.push((own.waiter.clone(), changed));
        self.forget_if_unused(subscriber);
    }

    fn forget_if_unused(&mut self, subscriber: u64) {
        if self.all[&subscriber].subscribed() == Subscribed::default() {
            self.all.remove(&subscriber);
        }
    }

    fn close(&mut self, subscriber: u64, why: &'static str) {
        let waiter = self.all[&subscriber].waiter.clone();
        self.deliveries.push((waiter, Delivery::Closed(why)));
        self.leave(subscriber);
    }

    fn close_where(&mut self, is_closed: &dyn Fn(&Subscriber<W>) -> bool, why: &'static str) {
        let closed = self.all.iter().filter(|(_, own)| is_closed(own));
        for subscriber in Vec::from_iter(closed.map(|(id, _)| *id)) {
            self.close(subscriber, why);
        }
    }

    fn remove_from_cluster(&mut self, subscriber: u64) {
        self.tidy(Change::Remove {
            subscriber,
            scope: None,
            names: Vec::new(),
        });
    }

    /// It is asked until the cluster answers, or this server is cut off.
    fn tidy(&mut self, change: Change) {
        let number = None;
        self.questions.push(SubscriberTicket { change, number });
    }
}

fn remove(by_name: &mut BTreeMap<Bytes, BTreeSet<u64>>, name: &Bytes, subscriber: u64) {
    if let Some(receivers) = by_name.get_mut(name)
        && receivers.remove(&subscriber)
        && receivers.is_empty()
    {
        by_name.remove(name);
    }
}
