//! A client's requests, and a replica's responses.

use flotilla_cache::{Answer, Command, Found, Operation, Query, Refusal};
use flotilla_raft::Contact;
use flotilla_redis::{ALL_COMMANDS, operation_level, query_level};
use flotilla_types::{Index, Level, NodeId};
use serde::{Deserialize, Serialize};

/// Names a client, so that the host can route the answers to its requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
pub struct ClientId(pub u32);

impl core::fmt::Display for ClientId {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        write!(f, "c{}", self.0)
    }
}

/// What a client asks of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Request {
    pub client: ClientId,
    /// The number of the request. The client chooses it, and the answer repeats it.
    pub id: u64,
    pub body: RequestBody,
}

/// The command or read that a [`Request`] asks for.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum RequestBody {
    /// A command that goes through the log.
    Command(Command),
    /// A read that any server can answer, without an entry in the log.
    Read {
        query: Query,
        consistency: Consistency,
    },
}

impl RequestBody {
    /// Returns the lowest level whose servers all know this request, and the Redis commands in it.
    #[must_use]
    pub fn level(&self) -> Level {
        match self {
            RequestBody::Command(Command::Apply(apply)) => operation_level(&apply.operation),
            RequestBody::Command(command) => command.level(),
            RequestBody::Read { query, .. } => query_level(query),
        }
    }

    /// Returns the level that the request needs, if that is above `level`. At a level that has all
    /// commands, none is looked up, and only a setting can need a higher one.
    pub(crate) fn level_above(&self, level: Level) -> Option<Level> {
        let configures = matches!(self, RequestBody::Command(Command::Apply(apply))
            if matches!(apply.operation, Operation::Configure(_)));
        if level >= ALL_COMMANDS && !configures {
            return None;
        }
        Some(self.level()).filter(|needed| *needed > level)
    }
}

/// How fresh the answer to a read must be.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Consistency {
    /// Linearizable: the leader checks with a majority that it still leads (ReadIndex;
    /// dissertation, section 6.4).
    #[default]
    Quorum,
    /// Linearizable if clocks stay within their bound: the leader answers alone while its lease
    /// lasts, and checks with a majority otherwise (dissertation, section 6.4.1).
    Lease,
    /// Any server answers from its own state, and says how outdated that may be.
    Stale,
}

/// A server's answer to a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Response {
    pub client: ClientId,
    /// The [`Request::id`] that this answers.
    pub id: u64,
    pub outcome: Outcome,
}

/// What has become of a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Outcome {
    /// The command is committed and applied.
    Applied {
        /// The entry of the command.
        index: Index,
        answer: Answer,
    },
    Read {
        /// The last entry that the server had applied.
        index: Index,
        found: Found,
        /// How outdated the answer may be. Only stale reads have it.
        staleness: Option<Staleness>,
    },
    /// The server did nothing. Ask the leader.
    NotLeader {
        /// The leader, if this server knows it.
        leader: Option<NodeId>,
    },
    /// The server did nothing: the request exceeds a limit.
    Refused(Refusal),
    /// The server did nothing. Ask again after a pause.
    Busy(Busy),
    /// The server lost its leadership before it could answer. The command may be applied or not.
    /// The client can safely repeat it with the same session and sequence number.
    Unknown,
}

/// Why a server accepts no requests for a while.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Busy {
    /// Too many bytes are not committed yet.
    Uncommitted { bytes: u64, limit: u64 },
    /// The server transfers leadership.
    HandingOver { to: NodeId },
}

/// How outdated a stale read may be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Staleness {
    /// Committed entries that the server has not applied.
    pub entries: u64,
    /// The server's last contact with the cluster. The server may lack entries that were committed
    /// since.
    pub contact: Contact,
}
