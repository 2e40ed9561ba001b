//! What a client does differently over reliable connections such as TCP's, which duplicate nothing,
//! and lose nothing unless they end.
//!
//! - It does not repeat a request that is on its way to the leader. To a timer, an overloaded
//!   leader looks like a lost request, and each copy would be one more entry to replicate.
//! - It can count the copies of a write. If each was turned away, the write has failed for certain.

use super::{Client, Waiting};
use crate::call::{Call, CallId, Output};
use crate::in_flight::{InFlight, Purpose};
use flotilla_cache::{Sequence, SessionId};
use flotilla_types::{Duration, Instant, NodeId, SmallMap};

#[derive(Clone, Debug, Default)]
pub(super) struct Connected {
    /// The leader that the client's own server follows.
    leader: Option<NodeId>,
    /// The newest write that was given up, and may still be applied.
    uncertain: Option<(SessionId, Sequence)>,
    /// The requests of writes that have ended before the leader's reply, until they are taken.
    abandoned: SmallMap<CallId, u64>,
}

impl Client {
    /// Promises that the host duplicates no request, and calls [`Client::on_disconnected`] if it
    /// may have lost one, or an answer.
    pub(crate) fn trust_connections(&mut self) {
        self.connected = Some(Connected::default());
    }

    pub(super) fn leader(&self) -> Option<NodeId> {
        self.connected.as_ref()?.leader
    }

    pub(crate) fn set_leader(&mut self, leader: Option<NodeId>) {
        if let Some(connected) = &mut self.connected {
            connected.leader = leader;
        }
    }

    pub(super) fn is_on_its_way(&self, sent: &InFlight) -> bool {
        !sent.pausing && self.leader() == Some(sent.last_server)
    }

    /// Returns how much longer the client waits for a slow answer. `None` if it asks another
    /// server.
    pub(super) fn further_wait(&self, now: Instant, sent: &InFlight) -> Option<Duration> {
        if self.is_on_its_way(sent) {
            return Some(self.config.timeout);
        }
        let is_local = self.local_server_for(now, sent) == Some(sent.last_server);
        is_local.then(|| self.local_timeout())
    }

    /// Tells whether a write may have been applied, or may still be. Without reliable connections,
    /// a duplicate of a copy that was turned away may still arrive.
    pub(super) fn may_be_applied(&self, sent: &InFlight) -> bool {
        match self.connected {
            Some(_) => sent.may_be_applied(),
            None => matches!(sent.purpose, Purpose::Write { .. }),
        }
    }

    /// Tells whether a write that a full session has turned away should fail now, while it is
    /// certain that it had no effect. Another copy would probably need as long as the earlier ones,
    /// and if its answer came after the deadline, a popped element would be lost.
    pub(super) fn is_too_late_to_retry(&self, now: Instant, sent: &InFlight) -> bool {
        let round_trip = Duration(now.since(sent.first_sent).0 / sent.attempts);
        let reserve = self.config.backoff_max + round_trip.times(2);
        self.has_no_copy(sent) && now > self.deadlines.send_by(sent.since, reserve)
    }

    /// Tells whether a write that has certainly had no effect so far lacks the time for an attempt.
    pub(super) fn is_too_late_to_send(&self, now: Instant, sent: &InFlight) -> bool {
        self.has_no_copy(sent) && now >= self.deadlines.send_by(sent.since, Duration::ZERO)
    }

    fn has_no_copy(&self, sent: &InFlight) -> bool {
        matches!(sent.purpose, Purpose::Write { .. }) && !self.may_be_applied(sent)
    }

    /// Lets a write pause until its deadline.
    pub(super) fn withhold(&mut self, request: u64) {
        if let Some(sent) = self.requests.get_mut(&request) {
            sent.pausing = true;
            sent.wake_at = self.deadlines.reply_by(sent.since);
        }
    }

    pub(super) fn note_given_up(&mut self, request: u64, sent: &InFlight) {
        let is_on_its_way = self.is_on_its_way(sent);
        if let Some(connected) = &mut self.connected
            && sent.may_be_applied()
            && let Purpose::Write {
                call,
                session,
                sequence,
                ..
            } = sent.purpose
        {
            connected.uncertain = connected.uncertain.max(Some((session, sequence)));
            if is_on_its_way {
                connected.abandoned.insert(call, request);
            }
        }
    }

    pub(super) fn note_answered_locally(&mut self, request: u64) {
        let sent = &self.requests[&request];
        if self.is_on_its_way(sent)
            && let Some(connected) = &mut self.connected
            && let Some(call) = sent.purpose.call()
        {
            connected.abandoned.insert(call, request);
        }
    }

    /// Takes the request number of a write that has ended, if the leader's reply will still come.
    pub(crate) fn take_abandoned(&mut self, call: CallId) -> Option<u64> {
        self.connected.as_mut()?.abandoned.remove(&call)
    }

    /// Tells whether the next write must wait, so that a write that was given up can't be applied
    /// after it. The cluster rejects the abandoned write once a request acknowledges its number,
    /// and the next write can do that only when all writes with lower numbers are over.
    pub(super) fn must_wait_for_order(&self, session: SessionId) -> bool {
        let uncertain = self
            .connected
            .as_ref()
            .and_then(|connected| connected.uncertain);
        uncertain.is_some_and(|(of, number)| of == session && self.acknowledged(of) <= number)
    }

    /// Queues a write again after its session has expired. Returns false if it can't be repeated,
    /// for example because a copy may have been applied.
    pub(super) fn send_in_new_session(
        &mut self,
        now: Instant,
        request: u64,
        out: &mut Output,
    ) -> bool {
        let sent = &self.requests[&request];
        let Purpose::Write {
            call, operation, ..
        } = &sent.purpose
        else {
            return false;
        };
        if self.may_be_applied(sent) || self.shutting_down {
            return false;
        }

        self.queue(Waiting {
            id: *call,
            call: Call::Write(operation.clone()),
            since: sent.since,
        });
        self.remove(now, request, out);
        true
    }

    /// Tells whether a call waits for a session, or for earlier writes.
    pub(crate) fn has_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }
}
