//! How a server drops the entries that its own snapshot covers (Raft paper, section 7).
//!
//! A log can't grow for ever. So each server's host saves the state machine now and then, and calls
//! `on_snapshot_taken`. A few covered entries stay in the log for followers that are only a
//! little behind: the **trailing** entries.

use crate::{Event, Output, Persist, Raft, Snapshot};
use flotilla_types::{Index, Instant, Position};

impl Raft {
    /// Drops the entries that a snapshot covers which the host has just taken and stored.
    pub fn on_snapshot_taken(&mut self, snapshot: Snapshot, out: &mut Output) {
        let covers = snapshot.covers;
        let newest = self
            .snapshot
            .as_ref()
            .map_or(Index::ZERO, |current| current.covers.index);
        if covers.index <= newest || self.discards_taken_snapshot(covers, out) {
            return;
        }
        assert!(
            covers.index <= self.commit,
            "only committed entries are in a snapshot"
        );

        // Trailing entries stay, and so do those that a follower is still catching up with.
        let needed = self.keep_for_followers(out).unwrap_or(covers.index);
        let cut = self.last_droppable(covers.index).min(needed);

        self.snapshot = Some(Snapshot {
            lineage: None,
            ..snapshot
        });
        out.records.push(Persist::Snapshot(covers));
        self.durability.log_issued(self.log.last().index);
        self.compact_log(cut, covers, out);
    }

    /// Returns the last entry that a new snapshot up to `covered` lets the log drop. The trailing
    /// entries follow it.
    pub(crate) fn last_droppable(&self, covered: Index) -> Index {
        let before_trailing = Index(covered.0.saturating_sub(self.config.trailing_entries));
        // The disk keeps only the entries after the previous snapshot, which is still
        // `self.snapshot` here. So the trailing entries can't reach back further.
        let newest = self
            .snapshot
            .as_ref()
            .map_or(Index::ZERO, |snapshot| snapshot.covers.index);
        before_trailing.max(newest)
    }

    /// Drops the entries that the newest snapshot covers. A follower that lacks one gets the
    /// snapshot.
    pub fn drop_trailing_entries(&mut self, now: Instant, out: &mut Output) {
        if let Some(covers) = self.snapshot.as_ref().map(|snapshot| snapshot.covers) {
            self.compact_log(covers.index, covers, out);
            self.replicate(now, out);
        }
    }

    /// Drops the entries up to `cut`, and reports it.
    fn compact_log(&mut self, cut: Index, covers: Position, out: &mut Output) {
        let before = self.log.len();
        if !self.bug_keeping_log(cut, covers, out) {
            self.log.compact(cut);
            self.memberships.compact(cut);
        }
        out.events.push(Event::LogCompacted {
            first: self.log.first(),
            covers,
            entries: before - self.log.len(),
        });
    }
}
