//! What a server knows beside the steps of its replica: the commands of its clients, and how long
//! work took.

use super::take;
use bytes::Bytes;
use core::hash::{Hash, Hasher};
use flotilla_types::{Duration, Fingerprint};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// The reply that stands for one that a recording lacks.
pub const NOT_RECORDED: &[u8] = b"+(not recorded)\r\n";

/// Something that the host has observed. Connections have the numbers that CLIENT ID shows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Note<'a> {
    /// Describes a connection, before its first note after a checkpoint, and when its name may have
    /// changed.
    Connection {
        connection: u64,
        address: String,
        name: String,
        database: u8,
        /// How many of its earlier commands have no reply yet.
        unanswered: u64,
    },
    /// The server has read a command. A long one is cut.
    Sent {
        connection: u64,
        words: Cow<'a, [Bytes]>,
    },
    /// The server has replied to the oldest command that had no reply. A long reply is cut.
    Reply {
        connection: u64,
        reply: Cow<'a, Bytes>,
    },
    Closed {
        connection: u64,
    },
    /// The step before has run a script.
    Script {
        /// The [digest](words_digest) of its keys and arguments.
        arguments: u64,
        /// See [`ScriptRun::key`](super::ScriptRun::key).
        run: u64,
        took: Duration,
    },
    /// The step before took long, and used the processor for that.
    LongStep {
        took: Duration,
    },
}

/// Hashes the beginning of a command's words, so that the result is the same after a recording has
/// cut them.
pub fn words_digest(words: &mut dyn Iterator<Item = &Bytes>) -> u64 {
    const WORDS: usize = 32;
    const WORD_BYTES: usize = 256;
    let mut digest = Fingerprint::default();
    for word in words.take(WORDS) {
        word[..word.len().min(WORD_BYTES)].hash(&mut digest);
    }
    digest.finish()
}

impl Note<'_> {
    /// Decodes notes, up to the first one that this release does not know.
    pub fn decode_all(mut encoded: &[u8]) -> impl Iterator<Item = Note<'static>> {
        core::iter::from_fn(move || take(&mut encoded))
    }
}
