//! Translates between the operations of a scenario and the calls of the cache's client.

use super::Answered;
use crate::scenario::{Operation, ReadPath};
use bytes::Bytes;
use flotilla_cache::{Answer, Found, Query, Refusal, VersionedValue};
use flotilla_client::{Call, CallError, CallResult, Reply};
use flotilla_redis::Value;
use flotilla_replica::{Consistency, Staleness};
use serde::Serialize;

/// How an operation of a simulated client ended.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum OperationResult {
    Applied {
        /// The index of its log entry. For a request that was sent twice, it is the later one.
        index: u64,
        /// The answer. Results of reads and refusals have variants of their own.
        answer: Answer,
    },
    Refused(Refusal),
    Found {
        /// `None` if the key is absent.
        value: Option<Bytes>,
        /// The log index of the state that was read.
        index: u64,
        /// How outdated the state may be. Only stale reads have it.
        staleness: Option<Staleness>,
    },
    FoundMany {
        /// The values, in the order of the request.
        values: Vec<Option<Bytes>>,
        /// The log index of the state that was read.
        index: u64,
        /// How outdated the state may be. Only stale reads have it.
        staleness: Option<Staleness>,
    },
    Listed {
        keys: Vec<Bytes>,
        /// Whether more keys follow the last one.
        more: bool,
        /// The log index of the state that was read.
        index: u64,
        /// How outdated the state may be. Only stale reads have it.
        staleness: Option<Staleness>,
    },
    /// No answer came before the client's deadline.
    GivenUp {
        /// True if the cluster may have applied it, or may still do so.
        may_have_been_applied: bool,
    },
}

impl OperationResult {
    pub(super) fn of(result: CallResult) -> OperationResult {
        match result {
            Ok(Reply::Found {
                index,
                found,
                staleness,
            }) => of_found(found, index.0, staleness),
            Ok(Reply::Applied { index, answer }) => of_answer(index.0, answer),
            Err(CallError::Refused(refusal)) => OperationResult::Refused(refusal),
            Err(CallError::SessionExpired { session }) => {
                OperationResult::Refused(Refusal::SessionExpired { session })
            }
            Err(CallError::DeadlineExceeded {
                may_have_been_applied,
            }) => OperationResult::GivenUp {
                may_have_been_applied,
            },
            Err(CallError::ShutDown) => OperationResult::GivenUp {
                may_have_been_applied: false,
            },
        }
    }

    /// Returns how many keys a read found, and how many it did not find.
    pub fn hits_and_misses(&self) -> (u64, u64) {
        let (keys, found) = match self {
            OperationResult::Found { value, .. } => (1, usize::from(value.is_some())),
            OperationResult::FoundMany { values, .. } => {
                (values.len(), values.iter().flatten().count())
            }
            _ => (0, 0),
        };
        (found as u64, (keys - found) as u64)
    }
}

impl Answered {
    /// Returns how many keys a read found, and how many it did not find. Of Redis commands, `GET`
    /// and `MGET` count.
    #[must_use]
    pub fn hits_and_misses(&self) -> (u64, u64) {
        let OperationResult::Applied {
            answer: Answer::Reply(reply),
            ..
        } = &self.result
        else {
            return self.result.hits_and_misses();
        };
        let name = self.operation.redis_command().map(|row| row.name);
        if !matches!(name, Some("get" | "mget")) {
            return (0, 0);
        }

        let values = match Value::decode(&mut &reply[..]) {
            Some(Value::Array(items)) => items,
            value => Vec::from_iter(value),
        };
        let hits = values
            .iter()
            .filter(|value| matches!(value, Value::Bulk(_)));
        let misses = values.iter().filter(|value| matches!(value, Value::Nil));
        (hits.count() as u64, misses.count() as u64)
    }
}

fn of_answer(index: u64, answer: Answer) -> OperationResult {
    match answer {
        Answer::Found(found) => of_found(found, index, None),
        Answer::Refused(refusal) => OperationResult::Refused(refusal),
        answer => OperationResult::Applied { index, answer },
    }
}

fn of_found(found: Found, index: u64, staleness: Option<Staleness>) -> OperationResult {
    let value = |entry: Option<VersionedValue>| entry.map(|entry| entry.value);
    match found {
        Found::Value(entry) => OperationResult::Found {
            value: value(entry),
            index,
            staleness,
        },
        Found::Values(entry) => OperationResult::FoundMany {
            values: entry.into_iter().map(value).collect(),
            index,
            staleness,
        },
        Found::Page { keys, more } => OperationResult::Listed {
            keys: keys.into_iter().map(|(key, _)| key).collect(),
            more,
            index,
            staleness,
        },
        Found::Replies(replies) if replies.len() == 1 => OperationResult::Applied {
            index,
            answer: Answer::Reply(replies[0].concat().into()),
        },
        found @ (Found::Expiry(_)
        | Found::Replies(_)
        | Found::Watched(_)
        | Found::Copies(_)
        | Found::Settings(..)
        | Found::Described(_)
        | Found::Counted { .. }
        | Found::Scanned { .. }) => {
            let answer = Answer::Found(found);
            OperationResult::Applied { index, answer }
        }
    }
}

pub(super) fn call(operation: &Operation) -> Call {
    let write = || Call::Write(operation.into());
    let Some((server, path)) = operation.read() else {
        return write();
    };
    let consistency = match path {
        ReadPath::Log => return write(),
        ReadPath::Lease => Consistency::Lease,
        ReadPath::Stale => Consistency::Stale,
        ReadPath::Quorum => Consistency::Quorum,
    };
    let query = match operation.into() {
        flotilla_cache::Operation::Read(query) => query,
        flotilla_cache::Operation::Redis(command) => Query::Redis(vec![command]),
        write => return Call::Write(write),
    };
    Call::Read {
        query,
        consistency,
        server,
    }
}
