//! What a server does when a deviation has broken a guarantee that its snapshots rely on.
//!
//! Snapshots assume that a committed entry is never replaced, and that a leader has all of them.
//! An injected bug or a custom rule can break both, also through another server. A server follows
//! such a run as far as it can, so that the invariants show the harm. This file has the cases in
//! which it can't. Without a deviation, none of them applies, and the handlers' assertions hold.

use crate::rules::{self, Install, Merge};
use crate::{CommittedConflict, Event, Output, Raft};
use flotilla_types::{NodeId, Position};

impl Raft {
    /// Returns the conflict for which the server must stop if `merge` replaces an entry that only
    /// its snapshot still has.
    pub(crate) fn conflict_with_snapshot(
        &self,
        leader: NodeId,
        merge: Merge,
    ) -> Option<CommittedConflict> {
        let Merge::ReplaceFrom(sent) = merge else {
            return None;
        };
        let held = self.log.base();
        if self.has_no_mutants() || sent.index > held.index {
            return None;
        }
        Some(CommittedConflict {
            leader,
            sent,
            held,
            commit: self.commit,
        })
    }

    /// Whether the server discards its own snapshot, because entries in it were replaced while the
    /// disk stored it.
    pub(crate) fn discards_taken_snapshot(&self, covers: Position, out: &mut Output) -> bool {
        if self.has_no_mutants() || covers.index <= self.commit {
            return false;
        }
        out.events.push(Event::SnapshotDiscarded { covers });
        true
    }

    /// Whether a server that was elected while it stored a former leader's snapshot discards that,
    /// because it would remove entries on which the server's own appends build.
    pub(crate) fn discards_received_snapshot(&self, covers: Position, out: &mut Output) -> bool {
        if self.has_no_mutants() {
            return false;
        }

        let replaces_log =
            rules::install(&self.log, self.commit, covers.into()) == Install::ReplaceLog;
        let mut followers = self.followers().iter();
        let discards =
            replaces_log && followers.any(|follower| follower.next > covers.index.next());
        if discards {
            out.events.push(Event::SnapshotDiscarded { covers });
        }
        discards
    }
}
