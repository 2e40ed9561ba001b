//! Converts the requests that a server sends for its Redis connections into client operations, so
//! that the playground can show them. Recordings and simulated connections use this.

use super::ClientEvent;
use crate::scenario::{AsCommand, CommandLine, Operation, ReadPath};
use bytes::Bytes;
use flotilla_cache::{Answer, Command, Found, Query, RedisCommand};
use flotilla_client::{CallError, CallResult, Event, Reply};
use flotilla_replica::{Consistency, Outcome, RequestBody};

/// Converts an event of the protocol. Returns `None` for an answer, which the caller handles.
pub(crate) fn event(event: Event) -> Option<ClientEvent> {
    match event {
        Event::Retried {
            attempt, to, why, ..
        } => Some(ClientEvent::Retried { attempt, to, why }),
        Event::SessionOpened(session) => Some(ClientEvent::SessionOpened(session)),
        Event::SessionExpired(session) => Some(ClientEvent::SessionExpired(session)),
        Event::Answered { .. } => None,
    }
}

pub(crate) fn operations(body: &RequestBody) -> Vec<Operation> {
    use flotilla_cache::Operation::{Read, Series};
    match body {
        RequestBody::Command(Command::Apply(apply)) => match &apply.operation {
            Series(series) => series.iter().map(logged).collect(),
            one => vec![logged(one)],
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

/// Converts an operation that goes through the log, as a read does if it follows a write.
fn logged(request: &flotilla_cache::Operation) -> Operation {
    let mut shown = operation(request);
    let is_read = shown.read().is_some();
    if is_read && let Operation::Redis { path, .. } = &mut shown {
        *path = ReadPath::Log;
    }
    shown
}

/// Converts an operation for display. One that is not a Redis command is described in words.
#[must_use]
pub fn operation(request: &flotilla_cache::Operation) -> Operation {
    match request {
        flotilla_cache::Operation::Redis(command) => redis(command, ReadPath::Quorum),
        flotilla_cache::Operation::Batch(batch) => Operation::Batch {
            operations: batch.iter().map(operation).collect(),
        },
        // It stays a read, which its description would not say.
        flotilla_cache::Operation::Read(Query::Get { key }) => {
            let words = vec![Bytes::from_static(b"GET"), key.clone()];
            redis(&RedisCommand::new(words), ReadPath::Quorum)
        }
        flotilla_cache::Operation::Unchanged {
            database,
            key,
            seen,
        } if let Ok(key) = str::from_utf8(key) => {
            Operation::unchanged(key, (*database).into(), *seen)
        }
        other => Operation::Other {
            description: AsCommand(other).to_string(),
        },
    }
}

fn redis(command: &RedisCommand, path: ReadPath) -> Operation {
    Operation::Redis {
        command: CommandLine::of(command.words.clone()),
        database: command.database.into(),
        node: None,
        path,
    }
}

/// Splits the outcome of `count` operations into a result for each, or for the first ones. Returns
/// `None` if the client must retry.
pub(crate) fn results(outcome: Outcome, count: usize) -> Option<Vec<CallResult>> {
    let (index, answers) = match outcome {
        Outcome::Refused(refusal)
        | Outcome::Applied {
            answer: Answer::Refused(refusal),
            ..
        } => return Some(vec![Err(CallError::Refused(refusal)); count]),
        Outcome::Applied {
            index,
            answer: Answer::Series(replies),
        } => (index, replies),
        Outcome::Applied { index, answer } => (index, vec![answer]),
        Outcome::Read {
            index,
            found: Found::Replies(replies),
            ..
        } => (
            index,
            replies
                .iter()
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
        Outcome::NotLeader { .. } | Outcome::Busy(_) | Outcome::Unknown => return None,
    };

    Some(
        answers
            .into_iter()
            .map(|answer| Ok(Reply::Applied { index, answer }))
            .collect(),
    )
}
