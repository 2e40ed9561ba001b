//! Why a command changed nothing.

use super::command::{Sequence, SessionId};
use flotilla_types::{Level, NodeId};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The session is not open. An earlier copy of the request may have been applied; the cache no
    /// longer knows.
    #[error("session {session} is not open: it has expired, or never existed")]
    SessionExpired { session: SessionId },
    /// The client has acknowledged the answer to this request. Either the request was applied, or
    /// the client gave up and a copy arrives late.
    #[error("request {sequence} was acknowledged before, so it is not applied now", sequence = sequence.0)]
    AnswerForgotten { sequence: Sequence },
    /// The session remembers the maximum number of answers. The client must acknowledge some.
    #[error(
        "request {sequence} is beyond the window of {limit} requests that begins with the first one not \
         acknowledged", sequence = sequence.0
    )]
    WindowExceeded { sequence: Sequence, limit: u64 },
    /// The remembered answers together exceed the limit in bytes. The client must acknowledge some.
    #[error(
        "the session remembers answers of {bytes} bytes, and at most {limit} are accepted: acknowledge some"
    )]
    AnswersTooLarge { bytes: u64, limit: u64 },
    #[error("the key is empty")]
    KeyEmpty,
    #[error("the key has {given} bytes, and at most {limit} are accepted")]
    KeyTooLong { given: u64, limit: u64 },
    #[error("the value has {given} bytes, and at most {limit} are accepted")]
    ValueTooLong { given: u64, limit: u64 },
    /// Key and value exceed the capacity of the whole cache.
    #[error("key and value have {given} bytes, but the cache has room for only {capacity}")]
    LargerThanCache { given: u64, capacity: u64 },
    #[error(
        "the time to live must be at least one microsecond; leave it out if the key should not expire"
    )]
    TimeToLiveZero,
    #[error("the time to live is {given} microseconds, and at most {limit} are accepted")]
    TimeToLiveTooLong {
        /// In microseconds, as is the limit.
        given: u64,
        limit: u64,
    },
    /// The value is not a number as an increment writes it.
    #[error(
        "nothing can be added to the value: it is not a whole number of 64 bits, written without plus \
         sign, spaces or leading zeros"
    )]
    NotANumber,
    #[error("{value} plus {by} does not fit into 64 bits")]
    Overflow { value: i64, by: i64 },
    /// An empty batch, or an empty list of keys.
    #[error("the batch or the list of keys is empty")]
    NothingToDo,
    /// Too many operations in a batch, or keys in a read.
    #[error("{given} operations or keys at once, and at most {limit} are accepted")]
    TooMany { given: u64, limit: u64 },
    #[error(
        "the keys and values of the batch have {given} bytes, and at most {limit} are accepted"
    )]
    BatchTooLarge { given: u64, limit: u64 },
    #[error("a batch cannot contain another batch")]
    BatchInBatch,
    /// A page of a listing has between one key and the configured limit.
    #[error("a page of {given} keys, and between 1 and {limit} are accepted")]
    PageSize { given: u64, limit: u64 },
    #[error("a capacity of {given} bytes, and between {min} and {max} are accepted")]
    CapacityOutOfRange { given: u64, min: u64, max: u64 },
    #[error("requests are numbered from 1")]
    SequenceZero,
    /// The result is larger than one answer may be.
    #[error("the result has {found} bytes, and at most {limit} are accepted: ask for fewer keys")]
    FoundTooLarge { found: u64, limit: u64 },
    /// Says which setting is wrong, and what is accepted.
    #[error("{0}")]
    Setting(String),
    #[error("this needs level {needed}: upgrade all servers, then raise the cluster's level")]
    Level { needed: Level },
    /// The member may be down, or too old to answer.
    #[error(
        "the level stays, because {member} has not said that it can use the next one: start it with this release"
    )]
    MemberBelowLevel { member: NodeId },
    /// The policy may not evict enough keys, or the key alone needs more than `maxmemory`.
    #[error("the cache is full, and its policy can't make room: delete keys, or raise its limits")]
    OutOfMemory,
    #[error(
        "this takes more than the {limit} units of work that a command, a transaction or a script may take"
    )]
    TooMuchWork { limit: u64 },
    #[error("this program has no interpreter for Redis commands")]
    NoInterpreter,
    #[error("there is no database {given}: they are numbered from 0 to 15")]
    NoDatabase { given: u8 },
    /// The key holds another type. The message is that of Redis.
    #[error("Operation against a key holding the wrong kind of value")]
    WrongType,
    #[error(
        "the cluster keeps at most {all} subscriptions, with {patterns} different patterns and {bytes} bytes of names"
    )]
    TooManySubscriptions { all: u64, patterns: u64, bytes: u64 },
}

impl Refusal {
    /// Returns the names of the settings whose limit caused the refusal, if any.
    #[must_use]
    pub fn setting(&self) -> Option<&'static str> {
        Some(match self {
            Refusal::KeyTooLong { .. } => "cache.key_bytes",
            Refusal::ValueTooLong { .. } => "cache.value_bytes",
            Refusal::LargerThanCache { .. } => "cache.capacity_bytes",
            Refusal::TimeToLiveTooLong { .. } => "cache.ttl_max",
            Refusal::TooMany { .. } => "cache.batch_operations",
            Refusal::BatchTooLarge { .. } => "cache.batch_bytes",
            Refusal::PageSize { .. } => "cache.page_keys",
            Refusal::FoundTooLarge { .. } => "cache.found_bytes",
            Refusal::WindowExceeded { .. } => "cache.answers",
            Refusal::AnswersTooLarge { .. } => "cache.answer_bytes",
            Refusal::OutOfMemory => "maxmemory, cache.capacity_bytes",
            Refusal::TooMuchWork { .. } => "cache.work_units",
            Refusal::TooManySubscriptions { .. } => "cache.subscriptions",
            _ => return None,
        })
    }
}
