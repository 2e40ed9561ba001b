//! What a host needs to tell two foundings of a cluster apart.
//!
//! Log Matching holds within one cluster. If its servers begin anew, they use the same terms and indexes
//! for other entries. So a host may let the first entry name the founding, and compare these names.

use crate::{Fit, Payload, Raft};
use bytes::Bytes;
use flotilla_types::{Index, Position};

impl Raft {
    /// If this server is elected with an empty log, its first entry has this command instead of none.
    pub fn set_founding_command(&mut self, command: Bytes) {
        self.founding_command = Some(command);
    }

    /// The leader whose message comes next has other entries from this index on, whatever their terms.
    /// They must not be committed here.
    pub fn set_foreign_from(&mut self, index: Option<Index>) {
        self.foreign_from = index;
    }

    pub(super) fn first_payload_of_term(&mut self) -> Payload {
        let command = self.founding_command.take();
        let command = command.filter(|_| self.log.last() == Position::ZERO);
        command.map_or(Payload::Noop, Payload::Command)
    }

    /// How an entry of the leader fits this log.
    pub(super) fn fit_of_leader(&self, position: Position) -> Fit {
        let is_foreign = |from| from <= position.index && self.commit < from;
        match self.log.fit(position) {
            Fit::Matches if self.foreign_from.is_some_and(is_foreign) => {
                Fit::Conflict(position.term)
            }
            fit => fit,
        }
    }
}
