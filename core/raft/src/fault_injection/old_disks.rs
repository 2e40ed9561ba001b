//! The injected bugs that show only if a disk has lost data: see [`Subject::OldDisks`].
//!
//! Each turns off one defense against such disks. A custom rule turns off all of them, and so does
//! another bug whose harm they would hide.
//!
//! [`Subject::OldDisks`]: flotilla_types::Subject::OldDisks

use crate::{AppendRequest, BugEffect, EntryId, Fit, Nonce, Output, Raft, ReportedEntry};
use core::iter;
use flotilla_types::{Index, InjectedBug, Position, Term};

impl Raft {
    /// Tells whether the server stops if its leader contradicts a committed entry. Custom rules
    /// leave that on.
    pub(crate) fn defends_committed(&self) -> bool {
        !self.mutants.has_bug_hidden_by_guards() && !self.has_bug(InjectedBug::ReplacesCommitted)
    }

    /// Reports that the entries from `first` on are replaced although they are committed.
    pub(crate) fn report_replaced_commit(&self, first: Index, out: &mut Output) {
        let commit = self.commit;
        if first <= commit {
            let effect = || BugEffect::CommittedReplaced { first, commit };
            self.acts(InjectedBug::ReplacesCommitted, effect, out);
        }
    }

    pub(crate) fn compares_acknowledgements(&self) -> bool {
        self.mutants.keeps_guards() && !self.has_bug(InjectedBug::AcknowledgesWholeSnapshot)
    }

    /// Returns what a nonce is derived from, beside the term: the number of this `run`, or one that
    /// is the same for all runs. Then only positions tell entries apart, as in the paper.
    pub(crate) fn bug_repeating_nonce(&self, run: u64, out: &mut Output) -> u64 {
        let effect = || BugEffect::NonceRepeats { term: self.term };
        let repeats = self.acts(InjectedBug::NonceFromTerm, effect, out);
        if repeats || !self.mutants.keeps_guards() {
            return 0;
        }
        run
    }

    /// May take the entries before this log's base to match the leader's, by moving the beginning
    /// of an append past them.
    pub(crate) fn bug_trusting_snapshot(&self, request: &mut AppendRequest, out: &mut Output) {
        let base = self.log.base();
        if request.previous.index >= base.index {
            return;
        }

        let sent = Vec::from_iter(iter::once(request.previous_id()).chain(request.entry_ids()));
        let differs = |sent: &&EntryId| self.log.fit(**sent) != Fit::Matches;
        let covered = sent.iter().filter(|sent| sent.position.index <= base.index);
        let last_other = covered
            .filter(differs)
            .map(|sent| sent.position.index)
            .max();

        let effect = || BugEffect::AcknowledgedUncompared {
            index: base.index,
            matched: request.previous.index,
        };
        let has_guards = self.mutants.keeps_guards() && self.defends_committed();
        let previous = match last_other {
            _ if self.acts(InjectedBug::AcknowledgesWholeSnapshot, effect, out) => base,
            None => return,
            Some(_) if has_guards => return,
            // The base itself is still compared: see `conflict_with_snapshot`.
            Some(index) if index == base.index => {
                let before = index.prev().and_then(|before| self.log.id_at(before));
                before.map_or(base, |before| before.position)
            }
            Some(_) => base,
        };
        request
            .entries
            .retain(|entry| entry.position.index > previous.index);
        request.previous = previous;
        request.nonce = Nonce::Forgotten;
    }

    /// Returns the index that a follower acknowledges instead of the end of a snapshot that it
    /// ignores, without comparing either.
    pub(crate) fn bug_ignoring_uncompared(
        &self,
        covers: Position,
        out: &mut Output,
    ) -> Option<Index> {
        let effect = || BugEffect::AcknowledgedUncompared {
            index: self.commit,
            matched: covers.index,
        };
        if self.acts(InjectedBug::AcknowledgesWholeSnapshot, effect, out) {
            return Some(self.commit);
        }
        (!self.mutants.keeps_guards()).then_some(covers.index)
    }

    /// Tells whether a follower commits the entry of a read index only because it has that term.
    pub(crate) fn bug_committing_by_term(&self, entry: Position, out: &mut Output) -> bool {
        let effect = || BugEffect::CommittedUncompared {
            index: entry.index,
            matched: self.commit,
        };
        entry.index > self.commit
            && self.log.term_at(entry.index) == Some(entry.term)
            && self.acts(InjectedBug::ReadIndexCommitsByTerm, effect, out)
    }

    /// Tells whether a server skips the check after its start.
    pub(crate) fn bug_trusting_disk(&self, out: &mut Output) -> bool {
        self.acts(InjectedBug::TrustsOwnDisk, || BugEffect::DiskTrusted, out)
    }

    /// Tells whether a server stays in its term, although a voter has `reported` a later one.
    pub(crate) fn bug_keeping_term(&self, reported: Term, out: &mut Output) -> bool {
        let effect = || BugEffect::ReportedTermIgnored { reported };
        self.acts(InjectedBug::IgnoresReportedTerm, effect, out)
    }

    /// Tells whether a server starts an election although its log is behind a report.
    pub(crate) fn bug_campaigning_behind(&self, reported: ReportedEntry, out: &mut Output) -> bool {
        let effect = || BugEffect::CampaignedBehind { reported };
        self.acts(InjectedBug::IgnoresReportedEntries, effect, out)
    }
}
