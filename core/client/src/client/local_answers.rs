//! Completes forwarded writes from the session table of the client's own server.
//!
//! Every server applies a write with the same result, and saves that in the write's session. So a
//! follower need not wait for the leader's reply, which may be queued behind large ones. It learns
//! of the commit over Raft's own connection. Whichever answer comes first ends the request, and the
//! other one is ignored.

use super::Client;
use crate::call::Output;
use crate::in_flight::Purpose;
use flotilla_cache::Cache;
use flotilla_replica::{Outcome, Response};
use flotilla_types::{Index, Instant};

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

    /// Notes whether some of [`Client::answers_in`] have come into `cache` with a snapshot.
    pub(crate) fn note_snapshot_answers(&mut self, cache: &Cache) {
        let bound = self.requests.values().find_map(|sent| match sent.purpose {
            Purpose::Write {
                session, sequence, ..
            } => cache.session(session)?.index_bound(sequence),
            _ => None,
        });
        self.snapshot_reply_index = bound.or(self.snapshot_reply_index);
    }

    /// Returns the index in the latest replies that were taken from a snapshot. It is only an upper
    /// bound for their entries, which a check of the replies must know.
    #[doc(hidden)]
    #[must_use]
    pub fn snapshot_reply_index(&self) -> Option<Index> {
        self.snapshot_reply_index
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
