//! The first entry of a cluster: its **founding**.
//!
//! The same servers may begin a log from empty disks more than once. A host tells such clusters
//! apart by a unique name in their first entry.

use crate::{Payload, Raft};
use bytes::Bytes;
use flotilla_types::{Level, Position};

impl Raft {
    /// Sets the command that founds a cluster at `level`. If this server is elected with an empty
    /// log, its first entry has this command instead of none.
    pub fn set_founding_command(&mut self, command: Bytes, level: Level) {
        self.founding = Some((command, level));
    }

    /// Returns what a new leader appends first: an empty entry, unless it founds the cluster.
    pub(crate) fn first_payload_of_term(&mut self) -> Payload {
        match self.founding.take() {
            Some((command, level)) if self.log.last() == Position::ZERO => {
                self.level = level;
                Payload::Command(command)
            }
            _ => Payload::Noop,
        }
    }
}
