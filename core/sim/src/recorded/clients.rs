//! Shows the requests that recorded servers got as operations of clients. Client 2 is all connections of server 2.

use crate::client::shown::{operations, results};
use crate::world::World;
use flotilla_client::{CallId, CallResult};
use flotilla_replica::{ClientId, Request, Response};
use flotilla_types::{Duration, Instant, NodeId, SmallMap};

/// A request without an answer is shown as given up after this time. By default a server waits for 4 s.
const PATIENCE: Duration = Duration::secs(5);

/// By client and the request's number: since when, and a call for each operation.
pub(super) type OpenRequests = SmallMap<(ClientId, u64), (Instant, Vec<CallId>)>;

impl World {
    pub(super) fn show_request(&mut self, request: &Request) {
        let (key, now) = ((request.client, request.id), self.now());
        self.end_requests(&|_, since| now.since(since) > PATIENCE);
        if !self.playback().requests.contains_key(&key) {
            let mut calls = Vec::new();
            self.with_client(request.client, |client, now, out| {
                calls.extend(
                    operations(&request.body)
                        .into_iter()
                        .map(|one| client.show_invoked(now, one, out)),
                );
            });
            self.playback().requests.insert(key, (now, calls));
        }
    }

    pub(super) fn show_response(&mut self, response: Response) {
        if let Some(results) = results(response.outcome) {
            self.end_request((response.client, response.id), results, false);
        }
    }

    /// Those of one server's connections, or all.
    pub(super) fn give_up_requests(&mut self, of: Option<NodeId>) {
        self.end_requests(&|client, _| of.is_none_or(|server| server.0 == client.0));
    }

    fn end_requests(&mut self, has_ended: &dyn Fn(ClientId, Instant) -> bool) {
        let ended = self
            .playback()
            .requests
            .iter()
            .filter(|((client, _), (since, _))| has_ended(*client, *since));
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
        let (_, calls) = self.playback().requests.remove(&key).unwrap_or_default();
        self.with_client(key.0, |client, now, out| {
            client.show_answered(now, calls, results, may_have_been_applied, out);
        });
    }
}
