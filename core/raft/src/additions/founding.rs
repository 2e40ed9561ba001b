//! How a follower replaces entries that stem from another **founding** of its cluster.
//!
//! Log Matching holds within one cluster. If its servers begin anew with empty disks, they use the
//! same terms and indexes for other entries. So a host may put a unique name into the first entry,
//! and compare its own with the leader's. If they differ, it marks this server's entries as
//! **foreign**, and they conflict with the leader's even where the terms are equal.

use crate::rules::Merge;
use crate::{AppendRefusal, Conflict, Entry, Fit, Payload, Raft};
use bytes::Bytes;
use flotilla_types::{Index, Position};

impl Raft {
    /// Sets the command that names the founding. If this server is elected with an empty log, its
    /// first entry has this command instead of none.
    pub fn set_founding_command(&mut self, command: Bytes) {
        self.founding_command = Some(command);
    }

    /// Marks the entries from `index` on as foreign: the leader whose message comes next has others
    /// there, whatever their terms. They must not be committed here.
    pub fn set_foreign_from(&mut self, index: Option<Index>) {
        self.foreign_from = index;
    }

    /// Returns what a new leader appends first: an empty entry, unless it founds the cluster.
    pub(crate) fn first_payload_of_term(&mut self) -> Payload {
        let command = self.founding_command.take();
        let command = command.filter(|_| self.log.last() == Position::ZERO);
        command.map_or(Payload::Noop, Payload::Command)
    }

    /// Whether this log's entry at `index` differs from the leader's, even if their terms are
    /// equal.
    pub(crate) fn is_foreign(&self, index: Index) -> bool {
        self.foreign_from
            .is_some_and(|from| from <= index && self.commit < from)
    }

    /// Refuses an append that would follow a foreign entry. `rules::append` can't see that, because
    /// it compares only terms.
    pub(crate) fn check_founding(&self, previous: Position) -> Result<(), AppendRefusal> {
        if self.is_foreign(previous.index) {
            let held = previous.term;
            return Err(AppendRefusal::TermConflict { previous, held });
        }
        Ok(())
    }

    /// Describes a rejection that only a foreign entry has caused. Equal terms would mislead the
    /// leader, so it is told that the log ends before the foreign entries.
    pub(crate) fn foreign_conflict(&self, previous: Position) -> Option<Conflict> {
        let first_foreign = self.foreign_from.filter(|from| *from <= previous.index)?;
        let conflict = Conflict {
            previous,
            last: first_foreign.prev()?,
            conflicting: None,
        };
        (self.log.fit(previous) == Fit::Matches).then_some(conflict)
    }

    /// Corrects the answer of `rules::merge`, which compares only terms, so that foreign entries
    /// are replaced too.
    pub(crate) fn replace_foreign(&self, merge: Merge, entries: &[Entry]) -> Merge {
        let sent = entries.iter().map(|entry| entry.position);
        let mut kept = sent.take_while(|sent| Some(*sent) != merge.first());
        let foreign = kept.find(|kept| self.is_foreign(kept.index));
        foreign.map_or(merge, Merge::ReplaceFrom)
    }
}
