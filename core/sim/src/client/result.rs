//! Translates between the operations of a scenario and the calls of the cache's client.

use super::Answered;
use crate::scenario::{Operation, ReadPath};
use bytes::Bytes;
use flotilla_cache::{Answer, Found, Query, Refusal};
use flotilla_client::{Call, CallError, CallResult, Reply};
use flotilla_redis::{Value, Version};
use flotilla_replica::Consistency;
use serde::Serialize;

/// How an operation of a simulated client ended.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum OperationResult {
    Applied {
        /// The index of its log entry, or of the state that it has read. For a request that is in
        /// the log twice, it may be the later one.
        index: u64,
        /// The answer, such as the reply to a Redis command. Refusals and listings have variants of
        /// their own.
        answer: Answer,
    },
    Refused(Refusal),
    Listed {
        keys: Vec<Bytes>,
        /// Whether more keys follow the last one.
        more: bool,
        /// The log index of the state that was read.
        index: u64,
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
            Ok(Reply::Found { index, found, .. }) => of_found(found, index.0),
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

    /// Returns the encoded reply, if this is the result of one Redis command.
    #[must_use]
    pub fn reply(&self) -> Option<&Bytes> {
        match self {
            OperationResult::Applied {
                answer: Answer::Reply(reply),
                ..
            } => Some(reply),
            _ => None,
        }
    }
}

impl Answered {
    /// Returns the values that a `GET` or an `MGET` has found, with `None` for an absent key.
    /// Returns `None` for another operation, and for an error.
    #[must_use]
    pub fn values(&self) -> Option<Vec<Option<Bytes>>> {
        if !matches!(self.operation.redis_command()?.name, "get" | "mget") {
            return None;
        }
        let values = match Value::decode(&mut &self.result.reply()?[..])? {
            Value::Array(items) => items,
            value => vec![value],
        };
        let values = values.into_iter().map(|value| match value {
            Value::Bulk(value) => Some(Some(value)),
            Value::Nil => Some(None),
            _ => None,
        });
        values.collect()
    }

    /// Returns how many keys a `GET` or an `MGET` has found, and how many it did not find.
    #[must_use]
    pub fn hits_and_misses(&self) -> (u64, u64) {
        let values = self.values().unwrap_or_default();
        let hits = values.iter().flatten().count();
        (hits as u64, (values.len() - hits) as u64)
    }
}

fn of_answer(index: u64, answer: Answer) -> OperationResult {
    match answer {
        Answer::Found(found) => of_found(found, index),
        Answer::Refused(refusal) => OperationResult::Refused(refusal),
        answer => OperationResult::Applied { index, answer },
    }
}

fn of_found(found: Found, index: u64) -> OperationResult {
    let answer = match found {
        Found::Page { keys, more } => {
            let keys = keys.into_iter().map(|(key, _)| key).collect();
            return OperationResult::Listed { keys, more, index };
        }
        Found::Replies(mut replies) if replies.len() == 1 => {
            Answer::Reply(match &mut replies[0][..] {
                [whole] => std::mem::take(whole),
                pieces => pieces.concat().into(),
            })
        }
        // The recordings of early releases have typed reads, which are shown as `GET`.
        Found::Value(cached) => {
            let value = Value::from(cached.map(|cached| cached.value));
            Answer::Reply(value.encoded(Version::Resp2))
        }
        found => Answer::Found(found),
    };
    OperationResult::Applied { index, answer }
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
