//! What an entry of the log contains. `codec.rs` has its bytes.

use crate::eviction::Parameters;
use crate::{Apply, Configure, Founding, ReadCount, Restarted, SessionId, Victim};
use flotilla_types::{Duration, LogTime};
use serde::{Deserialize, Serialize};

/// What a log entry contains: a command, and what only the leader knows.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct StampedCommand {
    /// Log time as the leader estimated it when it proposed the command. Log time never goes
    /// back: the state machine keeps the later of this stamp and its own time.
    pub time: LogTime,
    /// Reads that did not go through the log. All servers count them, so that all evict the
    /// same keys.
    pub reads: Vec<ReadCount>,
    #[serde(deserialize_with = "crate::codec::read_command")]
    pub command: Command,
}

/// A command that goes through the log. Clients send the first four, and leaders add the others.
// Variants are stored by position. Never reorder them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Command {
    OpenSession,
    /// Executes an operation once, however often the client sends it.
    Apply(Apply),
    /// Keeps a session from expiring.
    KeepAlive(SessionId),
    CloseSession(SessionId),
    /// Only advances log time, which removes what has expired.
    Advance,
    /// Evicts the keys that a model chose. A key that was written since then stays.
    Evict(Vec<Victim>),
    Configure(Configure),
    /// Raises the cluster to [`Founding::level`].
    Found(Box<Founding>),
    Restarted(Box<Restarted>),
    /// Sets [`Calendar::ahead`](crate::Calendar::ahead).
    Ahead(Duration),
    /// Servers compare their [contents](crate::FrozenContents) at this entry. The cache only
    /// advances time.
    #[serde(skip_deserializing)]
    Compare,
    /// Sets the eviction parameters on all servers, if the policy [has
    /// any](crate::Cache::parameters).
    #[serde(skip_deserializing)]
    SetParameters(Parameters),
}

impl StampedCommand {
    /// Creates a command without a stamp: no time passes, and no reads are counted.
    #[must_use]
    pub fn without_stamp(command: Command) -> StampedCommand {
        StampedCommand {
            time: LogTime::ZERO,
            reads: Vec::new(),
            command,
        }
    }
}

/// A founding has no stamp, so that [`Founding::decode`] can tell it from other commands at once.
impl From<Founding> for StampedCommand {
    fn from(founding: Founding) -> StampedCommand {
        StampedCommand::without_stamp(Command::Found(Box::new(founding)))
    }
}
