//! Shows the requests that recorded servers got as operations of clients. Client 2 is all
//! connections of server 2.

use crate::client::display::{operations, results};
use crate::world::World;
use bytes::Bytes;
use flotilla_cache::{Answer, Query};
use flotilla_client::{CallId, CallResult, Reply};
use flotilla_redis::blocking;
use flotilla_replica::recording::{NOT_RECORDED, Note};
use flotilla_replica::{ClientId, Request, RequestBody, Response};
use flotilla_types::{Duration, Index, Instant, NodeId, SmallMap};

/// A request without an answer is shown as given up after this time. By default a server waits for
/// 4 s.
const REQUEST_TIMEOUT: Duration = Duration::secs(5);

/// The unanswered requests, by client and number.
pub(super) type OpenRequests = SmallMap<(ClientId, u64), OpenRequest>;

#[derive(Clone, Debug, Default)]
pub(super) struct OpenRequest {
    since: Instant,
    /// A call for each operation, or `None` for one that the server made itself.
    calls: Vec<Option<CallId>>,
}

impl World {
    pub(super) fn show_request(&mut self, request: &Request) {
        let key = (request.client, request.id);
        let now = self.now();
        self.end_requests(&|_, since| now.since(since) > REQUEST_TIMEOUT);
        if !self.playback().requests.contains_key(&key) {
            let mut calls = Vec::new();
            for (index, operation) in operations(&request.body).into_iter().enumerate() {
                let mut call = None;
                if !self.is_for_blocking(request, index) {
                    self.with_client(request.client, |client, now, out| {
                        call = Some(client.show_invoked(now, operation, out))
                    });
                }
                calls.push(call);
            }
            let count = calls.len();
            self.playback()
                .requests
                .insert(key, OpenRequest { since: now, calls });
            if self.is_reply_unknown(request) {
                let answer = Answer::Reply(Bytes::from_static(NOT_RECORDED));
                let index = Index::ZERO;
                self.end_request(
                    key,
                    vec![Ok(Reply::Applied { index, answer }); count],
                    false,
                );
                // Remember it, so that a retry is not shown as another command.
                let calls = Vec::new();
                let ended = OpenRequest { since: now, calls };
                self.playback().requests.insert(key, ended);
            }
        }
    }

    /// Tells whether the reply follows from nothing in the recording. An observed server only
    /// replies to the writes whose entries are known, and a single one has sent them to no other.
    fn is_reply_unknown(&self, request: &Request) -> bool {
        let leader = self.leader().and_then(|id| self.node(id).observed());
        let applies_nothing = self.nodes.len() == 1
            || leader.is_some_and(|leader| leader.unknown().next_to_apply.is_some());
        self.is_observed() && (applies_nothing || matches!(request.body, RequestBody::Read { .. }))
    }

    /// Tells whether a read is the EXISTS with which a server polls for a blocking command. The
    /// latest recorded command with these keys distinguishes that from a client's own EXISTS.
    fn is_for_blocking(&mut self, request: &Request, index: usize) -> bool {
        let RequestBody::Read {
            query: Query::Redis(commands),
            ..
        } = &request.body
        else {
            return false;
        };
        let read = &commands[index].words[..];
        if read.first().is_none_or(|name| name != "EXISTS") {
            return false;
        }

        let server = NodeId(request.client.0);
        for note in self.playback().notes_since(server, Instant::ZERO) {
            let Note::Sent { words, .. } = note else {
                continue;
            };
            if *words == *read {
                return false;
            }
            if !words.is_empty()
                && let Some(Ok(command)) = blocking(&words)
                && command.keys.iter().eq(&read[1..])
            {
                return true;
            }
        }
        false
    }

    /// Tells whether a recorded server has made this open request only to look at the keys of
    /// blocking commands.
    #[must_use]
    pub fn is_own_read(&self, request: &Request) -> bool {
        let open = self
            .playback
            .as_ref()
            .and_then(|playback| playback.requests.get(&(request.client, request.id)));
        open.is_some_and(|open| !open.calls.is_empty() && open.calls.iter().all(Option::is_none))
    }

    pub(super) fn show_response(&mut self, response: Response) {
        let key = (response.client, response.id);
        let open = self.playback().requests.get(&key);
        let count = open.map_or(0, |open| open.calls.len());
        if let Some(results) = results(response.outcome, count) {
            self.end_request(key, results, false);
        }
    }

    /// Shows the open requests of one server's connections, or of all, as given up.
    pub(super) fn give_up_requests(&mut self, of: Option<NodeId>) {
        self.end_requests(&|client, _| of.is_none_or(|server| server.0 == client.0));
    }

    fn end_requests(&mut self, has_ended: &dyn Fn(ClientId, Instant) -> bool) {
        let ended = self
            .playback()
            .requests
            .iter()
            .filter(|((client, _), open)| has_ended(*client, open.since));
        for key in Vec::from_iter(ended.map(|(key, _)| *key)) {
            self.end_request(key, Vec::new(), true);
        }
    }

    fn end_request(
        &mut self,
        key: (ClientId, u64),
        results: Vec<CallResult>,
        may_have_been_applied: bool,
    ) {
        let OpenRequest { calls, .. } = self.playback().requests.remove(&key).unwrap_or_default();
        let results = results
            .into_iter()
            .zip(&calls)
            .filter_map(|(result, call)| call.and(Some(result)))
            .collect();
        let calls = calls.into_iter().flatten().collect();
        let (client_id, _) = key;
        self.with_client(client_id, |client, now, out| {
            client.show_answered(now, calls, results, may_have_been_applied, out);
        });
    }
}
