//! How a follower replaces entries that stem from another **founding** of its cluster: another time
//! at which the same servers began a log from empty disks.
//!
//! Raft assumes that entries with the same index and term are equal (Log Matching). But each
//! founding counts both from 1, and uses them for other entries. So a host may put a unique name
//! into the first entry, and compare this server's name with the leader's. If they differ, it marks
//! this server's entries as **foreign**, and they conflict with the leader's even where the terms
//! are equal.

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

    /// Marks this server's entries from `index` on as foreign, or removes the mark with `None`. The
    /// host calls this before it passes on a leader's message. `index` must be above this server's
    /// commit index, because committed entries are never replaced.
    pub fn set_foreign_from(&mut self, index: Option<Index>) {
        self.foreign_from = index;
    }

    /// Returns what a new leader appends first: an empty entry, unless it bootstraps the cluster.
    pub(crate) fn first_payload_of_term(&mut self) -> Payload {
        let command = self.founding_command.take();
        if self.log.last() != Position::ZERO {
            return Payload::Noop;
        }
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
            // This refusal is used only if `rules::append` saw no conflict, so it names the
            // leader's term as the one that this log holds.
            let held = previous.term;
            return Err(AppendRefusal::TermConflict { previous, held });
        }
        Ok(())
    }

    /// Describes a rejection that only a foreign entry has caused. The leader searches for a match
    /// by terms, and would take the foreign entries for its own. So it is told that the log ends
    /// before them.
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
        // `merge` keeps the entries before `merge.first()`. Replace from the first foreign one.
        let sent = entries.iter().map(|entry| entry.position);
        let mut kept = sent.take_while(|sent| Some(*sent) != merge.first());
        let foreign = kept.find(|kept| self.is_foreign(kept.index));
        foreign.map_or(merge, Merge::ReplaceFrom)
    }
}
