//! The words in which a server and its host speak of work that waits.

use core::fmt;
use flotilla_types::Duration;
use serde::{Deserialize, Serialize};

/// A kind of work that may wait at a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Work {
    /// A write to its own log.
    Storing,
    /// Entries that a leader has not applied yet.
    Committing,
    /// A leader waits for a majority to tell it the time, and serves no request before that.
    LearningTime,
    /// Writes that a leader holds back for a snapshot.
    HeldWrites,
    Reads,
    /// A follower lacks committed entries.
    CatchingUp,
    /// The writes of its own clients.
    ClientWrites,
}

/// What the host knows of another server, beyond the messages of Raft.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PeerProgress {
    /// Bytes of a large message move between the two servers, or it runs a long command.
    pub is_working: bool,
    /// How long its disk's present write has taken, if that is long.
    pub slow_write: Duration,
    /// How long its work has waited without progress, if that is long. Zero withdraws an earlier
    /// report.
    pub stalled_for: Duration,
}

impl fmt::Display for Work {
    /// Writes the words that complete "It has waited for …".
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Work::Storing => "its disk to store the log",
            Work::Committing => "a majority to store an entry",
            Work::LearningTime => "a majority to tell it the time",
            Work::HeldWrites => "the snapshot that holds back its writes",
            Work::Reads => "a majority to confirm its reads",
            Work::CatchingUp => "the entries that it lacks",
            Work::ClientWrites => "an answer to its clients' writes",
        })
    }
}
