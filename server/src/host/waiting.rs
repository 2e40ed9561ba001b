//! Connects the clients that wait, in a blocking command or for messages, with the replica and with the cluster.
//! The rules are in [`Waits`] and [`Subscribers`].

use super::timed::calendar;
use super::{Answer, Host};
use flotilla_cache::RedisCommand;
use flotilla_client::{
    Answered, Delivery, SubscriberTicket, Subscribers, Subscribing, WaitTicket, Waits,
};
use flotilla_raft::Standing;
use flotilla_redis::Blocking;
use flotilla_types::{Index, NodeId};
use std::collections::BTreeMap;
use tokio::sync::mpsc::UnboundedSender;
use tracing::warn;

/// Who has asked the cluster.
#[derive(Debug)]
pub enum Waiter {
    Connection(UnboundedSender<Answer>),
    Wait(Box<WaitTicket>),
    Subscriber(Box<SubscriberTicket>),
}

/// What a connection waits for, or no longer.
#[derive(Debug)]
pub enum Interest {
    Block {
        connection: i64,
        /// The entry of its latest write.
        after: Index,
        command: (RedisCommand, Blocking),
    },
    /// The client of this connection has left during its blocking command.
    Left(i64),
    Subscribe(u64, Subscribing),
    /// Ends all its subscriptions, without a reply.
    Unsubscribe(u64),
}

pub(super) struct Waiting {
    pub(super) waits: Waits<UnboundedSender<Answer>>,
    subscribers: Subscribers<UnboundedSender<Answer>>,
    /// A pop would take an element whose reply might not be sent.
    is_shutting_down: bool,
}

impl Waiting {
    pub(super) fn new(node: NodeId) -> Waiting {
        Waiting {
            waits: Waits::default(),
            subscribers: Subscribers::new(node),
            is_shutting_down: false,
        }
    }
}

impl Host {
    pub(super) fn on_interest(&mut self, interest: Interest, answers: UnboundedSender<Answer>) {
        let Waiting {
            waits, subscribers, ..
        } = &mut self.waiting;
        match interest {
            Interest::Block {
                connection,
                after,
                command,
            } => waits.begin(self.core.now(), (connection, after), command, answers),
            Interest::Left(connection) => {
                if let Some(wait) = waits.leave(connection) {
                    self.calls.withdraw(
                        |waiter| matches!(waiter, Waiter::Wait(ticket) if ticket.is_of(wait)),
                    );
                }
            }
            Interest::Subscribe(subscriber, wanted) => {
                subscribers.change(subscriber, wanted, answers)
            }
            Interest::Unsubscribe(subscriber) => subscribers.leave(subscriber),
        }
    }

    /// After each step of the replica.
    pub(super) fn pass_notices(&mut self) {
        let (notices, session) = (self.core.take_notices(), self.calls.client().session());
        let (cache, waiting) = (self.core.replica().cache(), &mut self.waiting);
        for notice in &notices {
            waiting.waits.on_notice(notice, cache);
            waiting
                .subscribers
                .on_notice(notice, session, cache.subscriptions());
        }
    }

    /// Hands out the cluster's answers and the messages. Returns whether that has led to new questions. The client of
    /// any connection may have left.
    pub(super) fn pass_answers(&mut self) -> bool {
        let Waiting {
            waits,
            subscribers,
            is_shutting_down,
        } = &mut self.waiting;
        for Answered {
            waiter,
            answers,
            index,
            ..
        } in self.calls.take_answers()
        {
            match waiter {
                Waiter::Connection(to) => drop(to.send(Answer::Cluster(answers, index))),
                Waiter::Wait(ticket) => waits.on_answer(*ticket, answers, index),
                Waiter::Subscriber(ticket) => subscribers.on_answer(*ticket, &answers),
            }
        }
        let (replica, now) = (self.core.replica(), self.core.now());
        waits.advance(now, replica.cache(), replica.applied().index);
        for (to, answers, index) in waits.take_ended() {
            let _ = to.send(Answer::Unblocked(answers, index));
        }
        let mut closed = BTreeMap::new();
        for (to, delivery) in subscribers.take_deliveries() {
            if let Delivery::Closed(why) = delivery {
                *closed.entry(why).or_insert(0) += 1;
            }
            let _ = to.send(Answer::Subscriber(delivery));
        }
        for (why, count) in closed {
            warn!("closed the connections of subscribers ({count}): {why}");
        }
        let mut has_asked = false;
        let mut ask = |after, asked, waiter| {
            has_asked = true;
            self.calls
                .ask_after(after, (now, calendar()), asked, waiter);
        };
        for question in waits.take_questions() {
            if !*is_shutting_down {
                ask(
                    question.after,
                    question.asked,
                    Waiter::Wait(question.ticket.into()),
                );
            }
        }
        for ticket in subscribers.take_questions() {
            ask(
                Index::ZERO,
                ticket.asked(),
                Waiter::Subscriber(ticket.into()),
            );
        }
        has_asked
    }

    /// Twice a second.
    pub(super) fn review_waiting(&mut self) {
        let (replica, waiting) = (self.core.replica(), &mut self.waiting);
        let (cache, metrics) = (replica.cache(), replica.metrics(self.core.now()));
        // After that time, the others have ended its subscriptions.
        let timeout = cache.config().session_timeout;
        if metrics.standing == Standing::NonMember
            || metrics.leaderless_for.is_some_and(|time| time > timeout)
        {
            waiting.waits.cut_off();
            return waiting.subscribers.cut_off();
        }
        let was_removed = |node| {
            metrics.leader == Some(self.node)
                && replica.raft().membership().standing(node) == Standing::NonMember
        };
        let session = self.calls.client().session();
        waiting
            .subscribers
            .end_former(session, cache.subscriptions(), was_removed);
    }

    pub(super) fn end_waiting(&mut self) {
        self.waiting.is_shutting_down = true;
        let session = self.calls.client().session();
        self.waiting.subscribers.shut_down(session);
    }
}
