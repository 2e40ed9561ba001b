//! What a program asks its client, and what the client reports.

use flotilla_cache::{Answer, Found, Operation, Query, Refusal, SessionId};
use flotilla_replica::{Consistency, Request, Staleness};
use flotilla_types::{Duration, Index, NodeId};
use serde::Serialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Config {
    /// How many requests may be in flight at once, at least one. The server rejects writes that are
    /// more than `cache.answers` ahead of the first unanswered one.
    pub window: u32,
    /// How long the client waits for a server before it asks the next one.
    pub timeout: Duration,
    /// How long the client tries before it gives up.
    pub deadline: Duration,
    /// The shortest pause before the client repeats a refused request. It doubles with each
    /// attempt.
    pub backoff_min: Duration,
    pub backoff_max: Duration,
    /// How long a session may be idle before the client sends a keep-alive. Must be well below
    /// `cache.session_timeout`.
    pub keep_alive: Duration,
}

/// The number of a call. Each client counts from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct CallId(pub u64);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Call {
    /// Goes through the log in the client's session. A read can also go this way, to get a place
    /// among the writes.
    Write(Operation),
    /// Does not go through the log.
    Read {
        query: Query,
        consistency: Consistency,
        /// The only server to ask. `None` means any.
        server: Option<NodeId>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Reply {
    /// The write is committed and applied.
    Applied {
        /// The entry of the write. If the client repeated it, the entry of its last copy.
        index: Index,
        /// The answer to the first copy.
        answer: Answer,
    },
    Found {
        /// The last entry that the server had applied.
        index: Index,
        found: Found,
        /// How outdated the answer may be. It is set only for stale reads.
        staleness: Option<Staleness>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum CallError {
    /// The cluster rejected it, and nothing has changed.
    #[error("{0}")]
    Refused(Refusal),
    /// The cluster closed the session before the client got an answer. An earlier copy may have
    /// been applied, but the cluster will reject all later ones.
    #[error("session {session} has expired: whether the write was applied cannot be known")]
    SessionExpired { session: SessionId },
    #[error("no answer in time: {}", match may_have_been_applied {
        true => "it may have been applied, or may still be",
        false => "nothing was changed",
    })]
    DeadlineExceeded {
        /// Whether the client sent a copy of a write. Even if a server rejected it, the network may
        /// have duplicated it. The cluster rejects late copies only once it has applied a later
        /// write that acknowledges this one. The client acknowledges a write when it and all
        /// earlier ones are answered or given up.
        may_have_been_applied: bool,
    },
    #[error("the client was shut down before the request was sent")]
    ShutDown,
}

impl CallError {
    /// Tells whether the write may have been applied despite this error.
    pub(crate) fn is_uncertain(&self) -> bool {
        match self {
            CallError::Refused(_) | CallError::ShutDown => false,
            CallError::SessionExpired { .. } => true,
            CallError::DeadlineExceeded {
                may_have_been_applied,
            } => *may_have_been_applied,
        }
    }
}

pub type CallResult = Result<Reply, CallError>;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// The client will repeat a request, at once or after a pause.
    Retried {
        /// The call that is retried, or `None` for a request about the session.
        call: Option<CallId>,
        /// The number of the coming attempt, which is 2 for the first retry.
        attempt: u64,
        /// The next server to ask.
        to: NodeId,
        why: RetryReason,
    },
    SessionOpened(SessionId),
    SessionExpired(SessionId),
    /// A call has its result. This is reported once per call.
    Answered {
        call: CallId,
        result: CallResult,
    },
}

/// Why the client repeats a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum RetryReason {
    TimedOut,
    /// The server named the leader.
    Redirected,
    /// The server knows no leader.
    NoLeader,
    /// The server lost its leadership before it could answer.
    Unknown,
    /// The connection to the server has ended.
    Disconnected,
    /// The server accepts no requests for a while.
    Busy,
    /// The session stores too many answers until the client acknowledges some.
    Unacknowledged,
}

#[derive(Clone, Debug, Default)]
pub struct Output {
    /// The requests to send, each with its server. The network may lose, delay, duplicate and
    /// reorder them.
    pub requests: Vec<(NodeId, Request)>,
    pub events: Vec<Event>,
}
