//! The operations of clients, and their answers.

use super::level::NamedSettings;
use super::query::{Found, Query};
use super::refusal::Refusal;
use super::state::Seen;
use super::subscriptions::SubscriptionChange;
use crate::PolicyKind;
use bytes::Bytes;
use core::fmt;
use flotilla_types::{CalendarTime, Level};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A client session: the log index of the command that opened it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SessionId(pub u64);

impl fmt::Display for SessionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "s{}", self.0)
    }
}

/// Numbers the requests of one session, from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Sequence(pub u64);

/// Names a key from its first write until it leaves the cache. It is shorter than the key, and a
/// key that returns gets a new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct KeyId(pub u64);

impl fmt::Display for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{}", self.0)
    }
}

/// Microseconds of log time from the write until the key expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TimeToLive(pub u64);

/// Reads of one key outside the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ReadCount {
    pub entry: KeyId,
    /// At least 1.
    pub times: u32,
}

/// A key that a model wants to evict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Victim {
    pub entry: KeyId,
    /// The version that the model saw.
    pub version: u64,
}

/// Changes of the configuration; `None` changes nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Configure {
    pub policy: Option<PolicyKind>,
    /// Bytes of keys and values.
    pub capacity: Option<u64>,
}

/// A client's request: an operation, and the numbers by which duplicates are detected.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Apply {
    pub session: SessionId,
    pub sequence: Sequence,
    /// The client has received all answers below this number, so the session may forget them.
    pub acknowledged: Sequence,
    pub operation: Operation,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(remote = "Self")]
pub enum Operation {
    /// Writes a key. Without a time to live, the key does not expire, even if it had an expiry
    /// before.
    Put {
        key: Bytes,
        value: Bytes,
        ttl: Option<TimeToLive>,
    },
    Delete {
        key: Bytes,
    },
    /// Reads through the log, in order with the writes.
    Read(Query),
    /// Sets a new expiry. Value and version stay.
    Touch {
        key: Bytes,
        /// `None`: the key no longer expires.
        ttl: Option<TimeToLive>,
    },
    /// Writes a key if its version still matches.
    CompareAndSwap {
        key: Bytes,
        /// `None`: the key must be absent.
        expected: Option<u64>,
        value: Bytes,
        ttl: Option<TimeToLive>,
    },
    /// Adds to a decimal number of 64 bits. An absent key counts as 0. The expiry stays.
    Increment {
        key: Bytes,
        by: i64,
    },
    /// Executes all operations atomically, or none: if one is refused or finds another version than
    /// it expects, nothing changes.
    Batch(Vec<Operation>),
    /// Appends to a value. An absent key counts as empty. The expiry stays.
    Append {
        key: Bytes,
        value: Bytes,
    },
    /// Writes a key if the condition holds. Otherwise it writes nothing, which does not end a
    /// batch.
    PutWhen {
        key: Bytes,
        value: Bytes,
        when: Condition,
        expiry: Expiry,
    },
    /// A condition in a batch, which then changes nothing unless the key has this version.
    Expect {
        key: Bytes,
        /// `None`: the key must be absent.
        version: Option<u64>,
    },
    /// Executes the operations as if each had come alone, one after the other. It ends early once
    /// their results reach the setting `found_bytes`, or Redis commands among them have taken long;
    /// the number of answers shows how many were executed.
    Series(Vec<Operation>),
    /// Lets a key expire at a calendar time. Value and version stay.
    ExpireAt {
        key: Bytes,
        at: CalendarTime,
    },
    /// Changes settings for all later entries. It can't be part of a batch or a series.
    Configure(NamedSettings),
    /// Asks the leader to raise the cluster to at least this level, which it does with a
    /// [`Founding`](crate::Founding), or refuses. It can't be part of a batch or a series.
    RaiseLevel(#[serde(skip, default = "crate::legacy::unstated_level")] Level),
    /// Runs when it is applied. In a batch, a reply that is an error undoes the whole batch.
    Redis(RedisCommand),
    /// A condition in a batch, which then changes nothing if the key has changed since
    /// [`Query::Watch`] saw it.
    Unchanged {
        database: u8,
        key: Bytes,
        seen: Seen,
    },
    /// Changes the subscriptions of the request's session.
    Subscriptions(Box<SubscriptionChange>),
}

/// A command as a Redis client sent it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RedisCommand {
    pub database: u8,
    /// Whether the reply is encoded in RESP3, and not in RESP2.
    pub resp3: bool,
    /// Its client has asked for CLIENT NO-TOUCH.
    pub no_touch: bool,
    /// Whether a server sends this read by itself, for a blocked client or as a second attempt. It
    /// then counts no hits or misses.
    pub is_probe: bool,
    /// The name and the arguments.
    pub words: Arc<[Bytes]>,
}

impl RedisCommand {
    /// Creates a command for database 0, in RESP2.
    #[must_use]
    pub fn new(words: Vec<Bytes>) -> RedisCommand {
        RedisCommand {
            database: 0,
            resp3: false,
            no_touch: false,
            is_probe: false,
            words: words.into(),
        }
    }

    /// Tells whether the command's reads count as uses for the eviction policy.
    #[must_use]
    pub fn touches(&self) -> bool {
        !self.no_touch
            || self
                .words
                .first()
                .is_some_and(|name| name.eq_ignore_ascii_case(b"TOUCH"))
    }

    /// Returns the bytes of its arguments.
    #[must_use]
    #[inline]
    pub fn size(&self) -> usize {
        self.words.iter().skip(1).map(Bytes::len).sum()
    }

    /// Estimates how many keys the command names, at least 1. It assumes pairs of key and value.
    #[must_use]
    pub fn count(&self) -> usize {
        (self.words.len() / 2).max(1)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Condition {
    Always,
    IfAbsent,
    IfPresent,
}

/// The expiry of a key after a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Expiry {
    /// As before. A new key does not expire.
    Kept,
    Never,
    After(TimeToLive),
    /// At a calendar time.
    At(CalendarTime),
}

// This calls the inherent function that `serde(remote = "Self")` derives, so it is no recursion.
// `Deserialize` is written by hand in `nesting_limit.rs`, to limit the depth.
impl Serialize for Operation {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Operation::serialize(&self.stored(), serializer)
    }
}

/// The key, value and expiry in an operation on one key.
pub(super) struct Parts<'a> {
    pub(super) key: &'a Bytes,
    pub(super) value: Option<&'a Bytes>,
    pub(super) ttl: Option<TimeToLive>,
}

impl Operation {
    /// Returns the operations of a batch or a series.
    pub(super) fn inner(&self) -> Option<&[Operation]> {
        match self {
            Operation::Batch(operations) | Operation::Series(operations) => Some(operations),
            _ => None,
        }
    }

    /// Returns the key, value and time to live, or `None` for operations that are not about one
    /// key.
    pub(super) fn parts(&self) -> Option<Parts<'_>> {
        let (key, value, ttl) = match self {
            Operation::Put { key, value, ttl }
            | Operation::CompareAndSwap {
                key, value, ttl, ..
            } => (key, Some(value), *ttl),
            Operation::Append { key, value } => (key, Some(value), None),
            Operation::PutWhen {
                key, value, expiry, ..
            } => match expiry {
                Expiry::After(ttl) => (key, Some(value), Some(*ttl)),
                Expiry::Kept | Expiry::Never | Expiry::At(_) => (key, Some(value), None),
            },
            Operation::Touch { key, ttl } => (key, None, *ttl),
            Operation::Delete { key }
            | Operation::Increment { key, .. }
            | Operation::ExpireAt { key, .. }
            | Operation::Expect { key, .. } => (key, None, None),
            Operation::Read(_)
            | Operation::Batch(_)
            | Operation::Configure(_)
            | Operation::RaiseLevel(_)
            | Operation::Redis(_)
            | Operation::Unchanged { .. }
            | Operation::Subscriptions(_)
            | Operation::Series(_) => return None,
        };
        Some(Parts { key, value, ttl })
    }

    /// Returns the first key, if there is one. For a Redis command, that is its first argument.
    #[must_use]
    pub fn key(&self) -> Option<&Bytes> {
        if let Some(operations) = self.inner() {
            return operations.iter().find_map(Operation::key);
        }
        match self {
            Operation::Read(query) => query.keys().first(),
            Operation::Redis(command) => command.words.get(1),
            Operation::Unchanged { key, .. } => Some(key),
            _ => self.parts().map(|parts| parts.key),
        }
    }

    #[must_use]
    pub fn keys(&self) -> Vec<Bytes> {
        if let Some(operations) = self.inner() {
            return operations.iter().flat_map(Operation::keys).collect();
        }
        if let Operation::Read(query) = self {
            return query.keys().to_vec();
        }
        self.key().into_iter().cloned().collect()
    }

    /// Counts the keys that the operation concerns, at least 1.
    #[must_use]
    pub fn count(&self) -> usize {
        match self {
            Operation::Batch(all) | Operation::Series(all) => {
                all.iter().map(Operation::count).sum()
            }
            Operation::Read(query) => query.count(),
            Operation::Redis(command) => command.count(),
            Operation::Subscriptions(change) => change.names().len(),
            _ => 1,
        }
        .max(1)
    }

    /// Returns the bytes of the operation's keys and values.
    #[must_use]
    pub fn size(&self) -> u64 {
        if let Some(operations) = self.inner() {
            return operations.iter().map(Operation::size).sum();
        }
        let size = match self {
            Operation::Read(query) => query.size(),
            Operation::Redis(command) => command.size(),
            Operation::Unchanged { key, .. } => key.len(),
            Operation::Subscriptions(change) => change.names().iter().map(Bytes::len).sum(),
            _ => self.parts().map_or(0, |parts| {
                parts.key.len() + parts.value.map_or(0, Bytes::len)
            }),
        };
        size as u64
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(remote = "Self")]
pub enum Answer {
    SessionOpened(SessionId),
    SessionKept,
    SessionClosed,
    Written {
        /// The log index of this write.
        version: u64,
    },
    /// The key is absent now.
    Deleted {
        existed: bool,
    },
    /// The result of a read through the log.
    Found(Found),
    /// The expiry is set, if the key exists.
    Touched {
        existed: bool,
    },
    /// The condition of the write does not hold, so nothing was written.
    NotSwapped {
        /// `None` if the key is absent.
        current: Option<u64>,
    },
    Counted {
        value: i64,
        version: u64,
    },
    /// The answers of all operations, in order.
    Batch(Vec<Answer>),
    /// One operation failed, so the batch changed nothing.
    BatchNotDone {
        /// The place of the operation that failed, from 0.
        at: u32,
        /// The answer to that operation.
        answer: Box<Answer>,
    },
    Advanced,
    Evicted {
        /// How many keys still had the version that the model saw.
        entries: u64,
    },
    Configured,
    Refused(Refusal),
    /// The value was appended. `bytes` is the length of the whole value.
    Appended {
        bytes: u64,
        version: u64,
    },
    /// The key has the version that [`Operation::Expect`] names.
    AsExpected,
    /// The answers of the operations of a series that were executed.
    Series(Vec<Answer>),
    /// The encoded reply to a Redis command.
    Reply(Bytes),
}

impl From<Refusal> for Answer {
    fn from(refusal: Refusal) -> Answer {
        Answer::Refused(refusal)
    }
}

// `nesting_limit.rs` has the counterpart, `Deserialize`.
impl Serialize for Answer {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Answer::serialize(self, serializer)
    }
}

impl Answer {
    /// Returns the size of the read results in this answer, in bytes.
    #[must_use]
    pub fn found_bytes(&self) -> u64 {
        match self {
            Answer::Found(found) => found.size(),
            Answer::Reply(reply) => reply.len() as u64,
            Answer::Batch(answers) => answers.iter().map(Answer::found_bytes).sum(),
            _ => 0,
        }
    }

    /// Returns the log index of the write, if the operation wrote something.
    #[must_use]
    pub fn version(&self) -> Option<u64> {
        match self {
            Answer::Written { version }
            | Answer::Counted { version, .. }
            | Answer::Appended { version, .. } => Some(*version),
            Answer::Batch(answers) | Answer::Series(answers) => {
                answers.iter().find_map(Answer::version)
            }
            Answer::SessionOpened(_)
            | Answer::SessionKept
            | Answer::SessionClosed
            | Answer::Deleted { .. }
            | Answer::Found(_)
            | Answer::Touched { .. }
            | Answer::NotSwapped { .. }
            | Answer::BatchNotDone { .. }
            | Answer::Advanced
            | Answer::Evicted { .. }
            | Answer::Configured
            | Answer::AsExpected
            | Answer::Reply(_)
            | Answer::Refused(_) => None,
        }
    }
}
