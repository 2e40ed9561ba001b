//! Shows the requests that recorded servers got as operations of clients. Client 2 is all connections of server 2.

use crate::client::ClientOutput;
use crate::scenario::{Operation, ReadPath};
use crate::world::World;
use bytes::Bytes;
use flotilla_cache::{Answer, Command, Found, Query, RedisCommand};
use flotilla_client::{CallError, CallId, CallResult, Reply};
use flotilla_replica::{ClientId, Consistency, Outcome, Request, RequestBody, Response};
use flotilla_types::{Duration, Instant, NodeId, SmallMap};

/// A request without an answer is shown as given up after this time. By default a server waits for 4 s.
const PATIENCE: Duration = Duration::secs(5);

/// The rest of a longer word is not shown.
const WORD_BYTES: usize = 256;

/// By client and the request's number: since when, and a call for each operation.
pub(super) type OpenRequests = SmallMap<(ClientId, u64), (Instant, Vec<CallId>)>;

fn operations(body: &RequestBody) -> Vec<Operation> {
    use flotilla_cache::Operation::{Read, Series};
    match body {
        RequestBody::Command(Command::Apply(apply)) => match &apply.operation {
            Series(all) => all.iter().map(operation).collect(),
            one => vec![operation(one)],
        },
        RequestBody::Command(_) => Vec::new(),
        RequestBody::Read {
            query: Query::Redis(commands),
            consistency,
        } => {
            let path = match consistency {
                Consistency::Quorum => ReadPath::Quorum,
                Consistency::Lease => ReadPath::Lease,
                Consistency::Stale => ReadPath::Stale,
            };
            commands
                .iter()
                .map(|command| redis(command, path))
                .collect()
        }
        RequestBody::Read { query, .. } => vec![operation(&Read(query.clone()))],
    }
}

/// What is no Redis command, as at level 1, is shown in words, and not checked.
fn operation(of: &flotilla_cache::Operation) -> Operation {
    match of {
        flotilla_cache::Operation::Redis(command) => redis(command, ReadPath::Quorum),
        flotilla_cache::Operation::Batch(all) => Operation::Batch {
            operations: all.iter().map(operation).collect(),
        },
        other => Operation::Redis {
            command: other.to_string(),
            database: 0,
            node: None,
            path: ReadPath::Quorum,
        },
    }
}

fn redis(command: &RedisCommand, path: ReadPath) -> Operation {
    let words = command
        .words
        .iter()
        .map(|word| &word[..word.len().min(WORD_BYTES)]);
    Operation::Redis {
        command: flotilla_redis::join_line(words),
        database: command.database.into(),
        node: None,
        path,
    }
}

/// One for each operation, or for the first ones. `None` if the client must ask again.
fn results(outcome: Outcome) -> Option<Vec<CallResult>> {
    let (index, answers) = match outcome {
        Outcome::Applied {
            index,
            answer: Answer::Series(all),
        } => (index, all),
        Outcome::Applied { index, answer } => (index, vec![answer]),
        Outcome::Read {
            index,
            found: Found::Replies(all),
            ..
        } => (
            index,
            all.iter()
                .map(|pieces| Answer::Reply(Bytes::from(pieces.concat())))
                .collect(),
        ),
        Outcome::Read {
            index,
            found,
            staleness,
        } => {
            return Some(vec![Ok(Reply::Found {
                index,
                found,
                staleness,
            })]);
        }
        Outcome::Refused(refusal) => return Some(vec![Err(CallError::Refused(refusal))]),
        Outcome::NotLeader { .. } | Outcome::Busy(_) | Outcome::Unknown => return None,
    };
    Some(
        answers
            .into_iter()
            .map(|answer| Ok(Reply::Applied { index, answer }))
            .collect(),
    )
}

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

    /// Operations without a result are given up.
    fn end_request(
        &mut self,
        key: (ClientId, u64),
        results: Vec<CallResult>,
        may_have_been_applied: bool,
    ) {
        let (_, calls) = self.playback().requests.remove(&key).unwrap_or_default();
        let mut results = results.into_iter();
        self.with_client(key.0, |client, now, out: &mut ClientOutput| {
            for call in calls {
                let result = results.next().unwrap_or(Err(CallError::DeadlineExceeded {
                    may_have_been_applied,
                }));
                client.on_answer(now, (call, result), out);
            }
        });
    }
}
