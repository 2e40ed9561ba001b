//! The entries of the log.

use crate::{Membership, Nonce};
use bytes::Bytes;
use flotilla_types::Position;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// One entry of the replicated log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Entry {
    /// Its index, and the term of the leader that created it.
    pub position: Position,
    pub payload: Payload,
    /// Not in the paper: only a leader's first entry has one. See `extensions/lineage.rs`.
    pub nonce: Nonce,
}

impl Entry {
    /// Makes an entry that brings no nonce.
    #[must_use]
    pub fn new(position: Position, payload: Payload) -> Entry {
        Entry {
            position,
            payload,
            nonce: Nonce::None,
        }
    }
}

/// What a log entry contains.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Payload {
    /// A new leader's first entry. It lets the leader commit entries of earlier terms (Raft paper,
    /// sections 5.4.2 and 8).
    Noop,
    /// A command for the state machine. Raft does not look inside.
    Command(Bytes),
    /// The members of the cluster from this entry on.
    Membership(Arc<Membership>),
}

impl Payload {
    /// The bytes that count against the limits of an append message.
    #[must_use]
    pub fn len(&self) -> u64 {
        match self {
            Payload::Noop | Payload::Membership(_) => 0,
            Payload::Command(bytes) => bytes.len() as u64,
        }
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

#[cfg(test)]
mod tests {
    use super::Payload;
    use bytes::Bytes;
    use std::sync::Arc;

    #[test]
    fn only_commands_count_against_the_limits() {
        let payloads = [
            Payload::Noop,
            Payload::Membership(Arc::default()),
            Payload::Command(Bytes::new()),
            Payload::Command(Bytes::from_static(b"put")),
        ];
        let sizes = payloads.map(|payload| (payload.len(), payload.is_empty()));
        assert_eq!(sizes, [(0, true), (0, true), (0, true), (3, false)]);
    }
}
