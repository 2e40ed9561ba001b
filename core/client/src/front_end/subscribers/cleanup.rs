//! Removes subscriptions from the cluster that no connection holds any more. No client waits for
//! such a change, so the server repeats it until it succeeds.

use super::{Change, SubscriberTicket, Subscribers};
use crate::Answers;
use flotilla_cache::{SessionId, Subscriptions};
use flotilla_types::NodeId;
use std::collections::{BTreeSet, VecDeque};

#[derive(Clone, Debug, Default)]
pub(super) struct Cleanups {
    /// Former sessions whose subscriptions this server has asked to end, until the answer.
    ending: BTreeSet<SessionId>,
    /// Whether this server is cut off. It then repeats nothing, and looks for what is left when it
    /// returns.
    pub(super) is_cut_off: bool,
    in_flight: usize,
    /// The changes that have failed, and wait for their turn.
    failed: VecDeque<SubscriberTicket>,
}

impl<W: Clone> Subscribers<W> {
    /// Asks to end the subscriptions of this server's former runs, of connections that it closed
    /// while it was cut off, and of servers that `was_removed`. Otherwise they would count until
    /// their sessions expire. Call it only while this server follows the log.
    pub(crate) fn end_former(
        &mut self,
        session: Option<SessionId>,
        subscriptions: &Subscriptions,
        was_removed: impl Fn(NodeId) -> bool,
    ) {
        let has_returned = std::mem::take(&mut self.cleanups.is_cut_off);
        if has_returned {
            let connected = BTreeSet::from_iter(self.all.keys().copied());
            self.remove_all_but(&connected, session, subscriptions);
        }

        for (owner, server) in subscriptions.sessions() {
            let is_former = server == self.server && Some(owner) != session;
            if (is_former || was_removed(server)) && self.cleanups.ending.insert(owner) {
                self.queue_cleanup(Change::End(owner));
            }
        }
    }

    /// Removes the subscribers of this server's `session` that are not `connected`.
    pub(super) fn remove_all_but(
        &mut self,
        connected: &BTreeSet<u64>,
        session: Option<SessionId>,
        subscriptions: &Subscriptions,
    ) {
        let kept = session
            .into_iter()
            .flat_map(|session| subscriptions.subscribers(session));
        for subscriber in BTreeSet::from_iter(kept).difference(connected) {
            self.remove_from_cluster(*subscriber);
        }
    }

    pub(super) fn remove_from_cluster(&mut self, subscriber: u64) {
        self.queue_cleanup(Change::Remove {
            subscriber,
            scope: None,
            names: Vec::new(),
        });
    }

    pub(super) fn queue_cleanup(&mut self, change: Change) {
        self.send_cleanup(SubscriberTicket {
            changes: vec![change],
            number: None,
            since: None,
        });
    }

    fn send_cleanup(&mut self, mut ticket: SubscriberTicket) {
        // Each attempt has a deadline of its own.
        ticket.since = None;
        self.cleanups.in_flight += 1;
        self.submissions.push(ticket);
    }

    /// Handles the outcome of a cleanup, and repeats failed ones.
    ///
    /// Each attempt is a log entry. If all were repeated at once, they could keep a cluster
    /// overloaded for good, in which they time out. So only one is in flight after failures, and
    /// each success makes room for two.
    pub(super) fn on_cleanup_answer(&mut self, ticket: SubscriberTicket, answers: &Answers) {
        let cleanups = &mut self.cleanups;
        cleanups.in_flight = cleanups.in_flight.saturating_sub(1);

        // No answers mean that the cluster has not executed the change.
        let has_failed = matches!(answers.as_deref(), Ok([]) | Err(_));
        if has_failed && !cleanups.is_cut_off {
            cleanups.failed.push_back(ticket);
        } else if let Change::End(session) = ticket.changes[0] {
            cleanups.ending.remove(&session);
        }

        let room = if has_failed {
            usize::from(cleanups.in_flight == 0)
        } else {
            2
        };
        for _ in 0..room {
            if let Some(next) = self.cleanups.failed.pop_front() {
                self.send_cleanup(next);
            }
        }
    }
}
