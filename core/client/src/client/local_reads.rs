//! Reads at the client's own server. A follower asks its leader only for the read index, so no
//! value crosses a link. A read goes to the leader only if the follower lags, or gets no index.

use super::Client;
use crate::call::CallId;
use crate::in_flight::{InFlight, Purpose};
use flotilla_replica::{ClientId, Replica};
use flotilla_types::{Duration, Index, Instant, NodeId};

#[derive(Clone, Copy, Debug)]
pub(super) struct LocalReads {
    server: NodeId,
    /// A read index that the server has not applied, and since when it knows it.
    awaited: Option<(Index, Instant)>,
    /// When the server is asked again, after a read has timed out there.
    avoided_until: Instant,
}

impl Client {
    /// Lets reads go to this server first. The host repeats that after each step of the replica.
    pub(crate) fn read_at(&mut self, now: Instant, replica: &Replica) {
        let local = self.local.get_or_insert(LocalReads {
            server: replica.id(),
            awaited: None,
            avoided_until: Instant::ZERO,
        });
        let earlier = local
            .awaited
            .filter(|(index, _)| *index > replica.applied().index);
        local.awaited = earlier.or_else(|| Some((replica.awaited_read_index()?, now)));
    }

    /// Returns the client's own server, if the next attempt of this request goes there.
    pub(super) fn local_server_for(&self, now: Instant, sent: &InFlight) -> Option<NodeId> {
        let local = self.local.filter(|local| local.server != self.target)?;
        let is_eligible = if self.connected.is_some() {
            !sent.was_redirected && self.leader().is_some() && !self.lags(now, local, sent)
        } else {
            // Over unreliable links, a slow read may be a lost one. So only the first attempt goes
            // here, and none soon after a timeout.
            sent.attempts == 0 && local.avoided_until <= now
        };
        let is_read = matches!(sent.purpose, Purpose::Read { server: None, .. });
        (is_read && is_eligible).then_some(local.server)
    }

    /// Returns the call that waits for a request, if that is one of this client.
    pub(crate) fn call_of_request(&self, client: ClientId, request: u64) -> Option<CallId> {
        let sent = self.requests.get(&request).filter(|_| client == self.id)?;
        sent.purpose.call()
    }

    /// Tells whether the server has long been behind a read index, or this read has waited far
    /// longer.
    fn lags(&self, now: Instant, local: LocalReads, sent: &InFlight) -> bool {
        // Even four times this leaves half of the deadline for asking the leader.
        let max_lag = Duration((self.config.timeout.0 / 2).min(self.config.deadline.0 / 8));
        local
            .awaited
            .is_some_and(|(_, since)| now.since(since) >= max_lag)
            || (sent.attempts > 0 && now.since(sent.first_sent) >= max_lag.times(4))
    }

    /// Returns the time after which the client decides again whether a read stays at its own
    /// server.
    pub(super) fn local_timeout(&self) -> Duration {
        self.config.backoff_max.min(self.config.timeout)
    }

    pub(super) fn note_timeout(&mut self, now: Instant, server: NodeId) {
        if let Some(local) = &mut self.local
            && local.server == server
        {
            local.avoided_until = now + self.config.timeout;
        }
    }
}
