//! Completes forwarded writes from the session table of the client's own server.
//!
//! Every server applies a write with the same result, and saves that in the write's session. So a
//! follower need not wait for the leader's reply, which may be queued behind large ones. It learns
//! of the commit over Raft's own connection. Whichever answer comes first ends the request, and the
//! other one is ignored.

use super::Client;
use crate::call::{CallId, Output};
use crate::in_flight::{InFlight, Purpose};
use flotilla_cache::{Cache, Sequence, SessionId};
use flotilla_replica::{Outcome, Response};
use flotilla_types::{Index, Instant};

/// How many indexes of replies from snapshots a client remembers. A snapshot gives one for each
/// session, and a reply may wait behind an earlier command while further snapshots arrive.
const REMEMBERED_BOUNDS: usize = 16;

impl Client {
    /// Returns a response for each write in flight that `cache` has applied.
    pub(crate) fn answers_in(&self, cache: &Cache) -> Vec<Response> {
        let applied = self.requests.iter().filter_map(|(request, sent)| {
            let Purpose::Write {
                session, sequence, ..
            } = sent.purpose
            else {
                return None;
            };
            let (index, answer) = cache.session(session)?.indexed_answer(sequence)?;
            let answer = answer.clone();
            Some(Response {
                client: self.id,
                id: *request,
                outcome: Outcome::Applied { index, answer },
            })
        });
        applied.collect()
    }

    /// Returns the call that waits for the write with this session and sequence number.
    pub(crate) fn call_of(&self, request: (SessionId, Sequence)) -> Option<CallId> {
        self.requests.values().find_map(|sent| match sent.purpose {
            Purpose::Write {
                call,
                session,
                sequence,
                ..
            } if (session, sequence) == request => Some(call),
            _ => None,
        })
    }

    /// Notes which of [`Client::answers_in`] have come into `cache` with a snapshot.
    pub(crate) fn note_snapshot_answers(&mut self, cache: &Cache) {
        let bound_of = |sent: &InFlight| match sent.purpose {
            Purpose::Write {
                session, sequence, ..
            } => cache.session(session)?.index_bound(sequence),
            _ => None,
        };
        for bound in self.requests.values().filter_map(bound_of) {
            self.snapshot_reply_indexes.retain(|known| *known != bound);
            self.snapshot_reply_indexes.insert(0, bound);
        }
        self.snapshot_reply_indexes.truncate(REMEMBERED_BOUNDS);
    }

    /// Tells whether recent replies with this index were taken from a snapshot. The index is then
    /// only an upper bound for their entries, which a check of the replies must know.
    #[must_use]
    pub fn is_snapshot_reply_index(&self, index: Index) -> bool {
        self.snapshot_reply_indexes.contains(&index)
    }

    /// Ends a write with a response from [`Client::answers_in`]. Unlike a server's response, it
    /// says nothing about who leads.
    pub(crate) fn on_local_answer(&mut self, now: Instant, response: Response, out: &mut Output) {
        let request = response.id;
        if let Outcome::Applied { index, answer } = response.outcome
            && let Some(sent) = self.requests.get(&request)
        {
            let asked = sent.last_server;
            self.note_answered_locally(request);
            self.on_applied(now, request, asked, index, answer, out);
        }
    }
}
