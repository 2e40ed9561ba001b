//! The connections of one server that have subscribed to something.
//!
//! A change goes through the log, and takes effect here when this server applies its entry. So a
//! connection gets exactly the messages of the entries between its SUBSCRIBE and its UNSUBSCRIBE,
//! which are those whose PUBLISH counted it as a receiver. Whenever that can't be kept up, the
//! connection is closed.
//!
//! A client need not wait for the reply to SUBSCRIBE. Celery reads a result on a second connection
//! right away, and relies on a message if that is absent. So the server's later commands wait until
//! the subscription is [committed](Subscribers::first_uncommitted), though not until it is applied
//! here. A connection's queued changes share one entry, in which each succeeds or fails by itself,
//! so that wait is as short for refused changes as for accepted ones.

mod cleanup;
mod local;
mod notifications;
#[cfg(test)]
mod tests;
mod unapplied;

use crate::{Answers, Asked};
use bytes::Bytes;
use cleanup::Cleanups;
use flotilla_cache::SubscriptionChange as Change;
use flotilla_cache::{Answer, Cache, Notice, Operation, Scope, SessionId};
use flotilla_redis::{Error, Value, Version};
use flotilla_types::{Instant, Level, NodeId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use unapplied::Unapplied;

/// What a connection keeps for a subscription besides its name, roughly.
const SUBSCRIPTION_BYTES: usize = 128;

/// The subscribers of one server. `W` identifies who gets a delivery.
#[derive(Clone, Debug)]
pub struct Subscribers<W> {
    server: NodeId,
    /// The cluster's level, for the texts of errors.
    pub(crate) level: Level,
    /// The subscribers with a subscription or a pending change.
    all: BTreeMap<u64, Subscriber<W>>,
    /// The subscribers' ids, by scope and name.
    by_name: [BTreeMap<Bytes, BTreeSet<u64>>; 3],
    /// The number of the latest change that a connection has asked for.
    latest_change: u64,
    /// The numbers of the changes that subscribe, and are neither committed nor given up.
    uncommitted: BTreeSet<u64>,
    unapplied: BTreeSet<Unapplied>,
    cleanups: Cleanups,
    submissions: Vec<SubscriberTicket>,
    deliveries: Vec<(W, Delivery)>,
    /// The work for keyspace notifications since the deliveries were last taken.
    notification_work: u64,
}

#[derive(Clone, Debug)]
struct Subscriber<W> {
    waiter: W,
    /// Its port is only a Sentinel, so it gets no message of the cluster.
    only_sentinel: bool,
    /// The session of its first subscription.
    session: Option<SessionId>,
    /// The names that it has subscribed to, indexed by scope.
    names: [BTreeSet<Bytes>; 3],
    bytes: usize,
    /// The changes without a delivery, oldest first.
    wanted: VecDeque<Wanted>,
    /// How many of `wanted`, from the front, the cluster has answered before this server has
    /// applied them.
    answered: usize,
    /// The submission of the changes after those.
    pending: Option<Pending>,
}

/// A change that has no delivery yet.
#[derive(Clone, Debug)]
struct Wanted {
    number: u64,
    change: Subscribing,
    /// The cluster's refusal, which waits for the deliveries of earlier changes.
    refusal: Option<Error>,
}

/// The submission that a subscriber waits for.
#[derive(Clone, Copy, Debug)]
struct Pending {
    number: u64,
    /// How many of its changes are not applied here yet.
    left: usize,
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
    /// A published message, encoded as an array, which is the same in RESP2 and RESP3.
    Message(Bytes),
    /// The replies to a change.
    Changed(Vec<Value>, Subscribed),
    /// The change was refused, and had no effect.
    Refused(Error),
    /// The connection must be closed for this reason.
    Closed(&'static str),
}

/// What a connection has subscribed to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Subscribed {
    /// The number of subscriptions, indexed by `Scope`.
    pub counts: [usize; 3],
    pub bytes: usize,
}

/// The changes that are submitted to the cluster. The ticket comes back with the answer.
#[derive(Clone, Debug)]
pub struct SubscriberTicket {
    /// One or more changes.
    changes: Vec<Change>,
    /// The number of the last change, or `None` if no connection waits for it.
    number: Option<u64>,
    /// When it was first asked. Its deadline counts from then.
    pub(crate) since: Option<Instant>,
}

impl SubscriberTicket {
    #[must_use]
    pub fn asked(&self) -> Asked {
        let operation = |change: &Change| Operation::Subscriptions(change.clone().into());
        Asked::Write(self.changes.iter().map(operation).collect())
    }
}

impl Subscribing {
    fn change(&self, server: NodeId, subscriber: u64) -> Change {
        let scope = self.scope;
        let names = self.names.clone();
        if self.adds {
            Change::Add {
                server,
                subscriber,
                scope,
                names,
            }
        } else {
            Change::Remove {
                subscriber,
                scope: Some(scope),
                names,
            }
        }
    }
}

impl<W> Subscriber<W> {
    fn is_changed_by(&self, wanted: &Subscribing) -> bool {
        let held = &self.names[wanted.scope as usize];
        match &wanted.names[..] {
            [] => !held.is_empty(),
            names => names.iter().any(|name| held.contains(name) != wanted.adds),
        }
    }

    /// Tells whether the cluster was asked for none of the changes without a delivery.
    fn is_first_unasked(&self) -> bool {
        self.answered == 0 && self.pending.is_none()
    }

    /// Begins a submission of the queued changes, unless there is none or one is pending.
    fn next_submission(&mut self, server: NodeId, subscriber: u64) -> Option<SubscriberTicket> {
        if self.pending.is_some() {
            return None;
        }
        let batch = self.wanted.range(self.answered..);
        let number = batch.clone().next_back()?.number;
        let changes = Vec::from_iter(batch.map(|wanted| wanted.change.change(server, subscriber)));

        let left = changes.len();
        self.pending = Some(Pending { number, left });
        Some(SubscriberTicket {
            changes,
            number: Some(number),
            since: None,
        })
    }

    /// Notes that the outcome of the next `count` changes is known.
    fn settle(&mut self, count: usize, uncommitted: &mut BTreeSet<u64>) {
        for wanted in self.wanted.iter().skip(self.answered).take(count) {
            uncommitted.remove(&wanted.number);
        }
        self.answered += count;
        self.pending.take_if(|pending| {
            pending.left -= count;
            pending.left == 0
        });
    }

    /// Removes the oldest change, which is getting its reply.
    fn end_first(&mut self, uncommitted: &mut BTreeSet<u64>) {
        if self.answered == 0 {
            self.settle(1, uncommitted);
        }
        self.answered -= 1;
        self.wanted.pop_front();
    }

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
            level: Level::NEWEST,
            all: BTreeMap::new(),
            by_name: Default::default(),
            latest_change: 0,
            uncommitted: BTreeSet::new(),
            unapplied: BTreeSet::new(),
            cleanups: Cleanups::default(),
            submissions: Vec::new(),
            deliveries: Vec::new(),
            notification_work: 0,
        }
    }

    /// Queues a change of subscriptions. `subscriber` must be unique among all runs and servers.
    /// Its changes are delivered in their order.
    pub(crate) fn change(
        &mut self,
        subscriber: u64,
        wanted: Subscribing,
        waiter: W,
        only_sentinel: bool,
    ) {
        let state = self.all.entry(subscriber).or_insert_with(|| Subscriber {
            waiter,
            only_sentinel,
            session: None,
            names: Default::default(),
            bytes: 0,
            wanted: VecDeque::new(),
            answered: 0,
            pending: None,
        });

        self.latest_change += 1;
        if wanted.adds {
            self.uncommitted.insert(self.latest_change);
        }
        state.wanted.push_back(Wanted {
            number: self.latest_change,
            change: wanted,
            refusal: None,
        });
        self.ask_next(subscriber);
    }

    /// Returns the number of the oldest subscription that the cluster has yet to commit, or
    /// `u64::MAX` if there is none.
    pub(crate) fn first_uncommitted(&self) -> u64 {
        self.uncommitted.first().copied().unwrap_or(u64::MAX)
    }

    /// Returns the number of the newest such subscription.
    pub(crate) fn last_uncommitted(&self) -> Option<u64> {
        self.uncommitted.last().copied()
    }

    /// Ends all subscriptions of a subscriber. The number is not used again.
    pub fn leave(&mut self, subscriber: u64) {
        let Some(state) = self.all.remove(&subscriber) else {
            return;
        };
        for (names, by_name) in state.names.iter().zip(&mut self.by_name) {
            for name in names {
                remove(by_name, name, subscriber);
            }
        }
        for wanted in &state.wanted {
            self.uncommitted.remove(&wanted.number);
        }
        if !state.is_local() {
            self.remove_from_cluster(subscriber);
        }
    }

    /// Closes all subscribers, which would miss messages because this server follows no log.
    pub fn cut_off(&mut self) {
        self.cleanups.is_cut_off = true;
        self.close_where(&|_| true, "this server is cut off from the cluster");
    }

    /// Handles what an applied entry has published or changed. `session` is that of this server's
    /// client.
    pub(crate) fn on_notice(&mut self, notice: &Notice, session: Option<SessionId>, cache: &Cache) {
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
                let is_receiver = |state: &Subscriber<W>| !state.only_sentinel;
                self.deliver(*scope, kind, &[channel, message], is_receiver);
                for pattern in patterns {
                    self.deliver(
                        Scope::Pattern,
                        "pmessage",
                        &[pattern, channel, message],
                        is_receiver,
                    );
                }
            }
            Notice::Subscriptions(owner, change) => {
                self.refuse_changes_before(change, cache);
                self.on_change(*owner, change, session);
            }
            Notice::Keyspace(notification) => self.notify(notification),
            Notice::NotificationsDropped => {
                self.close_notified("one log entry had too many keyspace notifications");
            }
            Notice::Skipped => {
                let why = "this server has caught up by a snapshot, and may have skipped messages";
                let connected = BTreeSet::from_iter(self.all.keys().copied());
                self.close_where(&|_| true, why);
                // The snapshot may also hold subscriptions of connections that left earlier. Remove
                // those too.
                self.remove_all_but(&connected, session, cache.subscriptions());
            }
            _ => {}
        }
    }

    pub fn on_answer(&mut self, ticket: SubscriberTicket, answers: &Answers) {
        if ticket.number.is_none() {
            return self.on_cleanup_answer(ticket, answers);
        }

        // This server may have applied the changes already, or their connection may have left.
        let Some(id) = ticket.changes[0].subscriber() else {
            return;
        };
        let Some(state) = self.all.get_mut(&id) else {
            return;
        };
        let is_asked = |pending: &Pending| Some(pending.number) == ticket.number;
        let Some(Pending { left, .. }) = state.pending.filter(is_asked) else {
            return;
        };

        match answers.as_deref() {
            // No answers mean that the cluster has not executed the change, so ask again.
            Ok([]) => self.submissions.push(ticket),
            Ok(answers) => {
                // This server may have applied the first changes already.
                for answer in answers.iter().skip(ticket.changes.len() - left) {
                    if let Answer::Refused(refusal) = answer {
                        let error = Error::refused(refusal.clone(), self.level);
                        state.wanted[state.answered].refusal = Some(error);
                    }
                    state.settle(1, &mut self.uncommitted);
                }
                // The changes without an answer join the next submission.
                state.pending = None;
                self.note_unapplied(id, ticket.since);
            }
            Err(_) => self.close(
                id,
                "the cluster has not confirmed a change of its subscriptions",
            ),
        }
        self.ask_next(id);
    }

    /// Closes all connections, and ends their subscriptions with one submission.
    pub fn shut_down(&mut self, session: Option<SessionId>) {
        if !self.all.is_empty() {
            self.close_where(&|_| true, "this server shuts down");
            self.submissions.clear();
            if let Some(session) = session {
                self.queue_cleanup(Change::End(session));
            }
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(crate) fn take_submissions(&mut self) -> Vec<SubscriberTicket> {
        std::mem::take(&mut self.submissions)
    }

    pub(crate) fn take_deliveries(&mut self) -> Vec<(W, Delivery)> {
        self.notification_work = 0;
        std::mem::take(&mut self.deliveries)
    }
}

impl<W: Clone> Subscribers<W> {
    /// Delivers a message to those subscribers of the name `words[0]` that `is_receiver` accepts.
    fn deliver(
        &mut self,
        scope: Scope,
        kind: &'static str,
        words: &[&Bytes],
        is_receiver: impl Fn(&Subscriber<W>) -> bool,
    ) {
        let Some(receivers) = self.by_name[scope as usize].get(words[0]) else {
            return;
        };
        let words = [kind.into()]
            .into_iter()
            .chain(words.iter().copied().cloned());
        let message = Value::from_iter(words.map(Value::Bulk)).encoded(Version::Resp2);
        for state in receivers
            .iter()
            .map(|subscriber| &self.all[subscriber])
            .filter(|state| is_receiver(state))
        {
            self.deliveries
                .push((state.waiter.clone(), Delivery::Message(message.clone())));
        }
    }

    /// Delivers the refusals of the changes that an entry has passed over to get to `applied`. They
    /// can't wait for the cluster's answer, because messages may follow at once.
    fn refuse_changes_before(&mut self, applied: &Change, cache: &Cache) {
        let Some(id) = applied.subscriber() else {
            return;
        };
        let Some(state) = self.all.get_mut(&id) else {
            return;
        };

        let asked = state.answered + state.pending.map_or(0, |pending| pending.left);
        let change_of = |wanted: &Wanted| wanted.change.change(self.server, id);
        let mut changes = state.wanted.iter().take(asked).map(change_of);
        let refused = changes.position(|change| change == *applied).unwrap_or(0);
        for _ in 0..refused {
            let refusal = cache.why_refused(change_of(&state.wanted[0]));
            let delivery = Delivery::Refused(Error::refused(refusal, self.level));
            self.deliveries.push((state.waiter.clone(), delivery));
            state.end_first(&mut self.uncommitted);
        }
    }

    fn on_change(&mut self, owner: SessionId, change: &Change, session: Option<SessionId>) {
        let state = change.subscriber().and_then(|id| self.all.get_mut(&id));
        match (change, state) {
            (Change::End(ended), _) => self.close_where(
                &|state| state.session == Some(*ended),
                "the cluster has ended the subscriptions of this server, because it was silent for too long, or removed",
            ),
            (Change::Add { subscriber, scope, names, .. }, Some(state)) => {
                state.session.get_or_insert(owner);
                self.apply(*subscriber, true, *scope, names);
                self.ask_next(*subscriber);
            }
            (Change::Remove { subscriber, scope: Some(scope), names }, Some(_)) => {
                self.apply(*subscriber, false, *scope, names);
                self.ask_next(*subscriber);
            }
            // The connection has left, but its removal may have overtaken this subscription on the
            // way to the log. So remove it again.
            (Change::Add { subscriber, .. }, None) if Some(owner) == session => {
                self.remove_from_cluster(*subscriber);
            }
            _ => {}
        }
    }

    fn apply(&mut self, subscriber: u64, adds: bool, scope: Scope, names: &[Bytes]) {
        let Some(state) = self.all.get_mut(&subscriber) else {
            return;
        };

        let by_name = &mut self.by_name[scope as usize];
        let mut replies = Vec::new();
        let names = match names {
            [] => Vec::from_iter(state.names[scope as usize].iter().cloned()),
            // Copy each name, which would otherwise keep its command's buffer from being freed.
            _ => Vec::from_iter(names.iter().map(|name| Bytes::copy_from_slice(name))),
        };

        for name in names {
            let held = &mut state.names[scope as usize];
            let bytes = SUBSCRIPTION_BYTES + name.len();
            if adds && held.insert(name.clone()) {
                state.bytes += bytes;
                by_name.entry(name.clone()).or_default().insert(subscriber);
            } else if !adds && held.remove(&name) {
                state.bytes -= bytes;
                remove(by_name, &name, subscriber);
            }
            replies.push(state.confirmation(adds, scope, Some(name)));
        }
        if replies.is_empty() {
            replies.push(state.confirmation(adds, scope, None));
        }

        state.end_first(&mut self.uncommitted);
        let changed = Delivery::Changed(replies, state.subscribed());
        self.deliveries.push((state.waiter.clone(), changed));
    }

    /// Delivers a subscriber's oldest changes as far as they need no entry, and sends the queued
    /// ones to the cluster as one batch. A batch waits for the answer to the one before it, because
    /// requests may overtake each other.
    fn ask_next(&mut self, subscriber: u64) {
        while let Some(state) = self.all.get_mut(&subscriber) {
            let Some(first) = state.wanted.front() else {
                if state.subscribed() == Subscribed::default() {
                    self.all.remove(&subscriber);
                }
                return;
            };

            if let Some(error) = first.refusal.clone() {
                state.end_first(&mut self.uncommitted);
                let refused = Delivery::Refused(error);
                self.deliveries.push((state.waiter.clone(), refused));
            } else if state.is_first_unasked()
                && (!state.is_changed_by(&first.change) || state.stays_local(&first.change))
            {
                let Subscribing { adds, scope, names } = first.change.clone();
                self.apply(subscriber, adds, scope, &names);
            } else {
                let ticket = state.next_submission(self.server, subscriber);
                return self.submissions.extend(ticket);
            }
        }
    }

    fn close(&mut self, subscriber: u64, why: &'static str) {
        let waiter = self.all[&subscriber].waiter.clone();
        self.deliveries.push((waiter, Delivery::Closed(why)));
        self.leave(subscriber);
    }

    fn close_where(&mut self, is_closed: &dyn Fn(&Subscriber<W>) -> bool, why: &'static str) {
        let closed = self.all.iter().filter(|(_, state)| is_closed(state));
        for subscriber in Vec::from_iter(closed.map(|(id, _)| *id)) {
            self.close(subscriber, why);
        }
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
