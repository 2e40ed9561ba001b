//! Identifies the history up to any entry without a nonce, whether that is applied or not.
//!
//! A majority that was restored from old disks uses terms and indexes again, so equal positions
//! don't prove equal entries. But a term's first command has a time of its own. So the digest up to
//! that command serves as a random number for the rest of the term, and later entries cost nothing.
//!
//! [`TermHistory`] has such marks for the applied entries of the last 256 terms. This adds those of
//! unapplied entries, of all terms in the log, and of the entries before a term's first command.

use super::applied_digest::AppliedDigest;
use super::founding::{BootstrapState, FoundingEntry};
use super::term_history::{MAX_MARKS, Mark, TermHistory};
use crate::legacy::FOUNDED;
use flotilla_raft::{Entry, EntryId, Log};
use flotilla_types::{Index, Position};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct LogHistory {
    /// A mark for each entry of a term up to its first command, from the founding on. Where they
    /// came from a snapshot, those between the first entry and the first command are missing.
    marks: Arc<Vec<Mark>>,
}

impl LogHistory {
    /// Begins with the state after the entry `applied`, as a snapshot has it.
    pub(crate) fn of_state(
        state: Option<&BootstrapState>,
        applied: EntryId,
        digest: AppliedDigest,
    ) -> LogHistory {
        let Some(state) = state else {
            return LogHistory::default();
        };

        let mut marks = state.terms.all().to_vec();
        let EntryId { position, nonce } = applied;
        let has_mark = (marks.last()).is_some_and(|mark| mark.stands_for(position.index));
        if !has_mark && !nonce.is_drawn() {
            marks.push(Mark {
                position,
                is_command: false,
                digest: digest.entries,
            });
        }
        LogHistory {
            marks: Arc::new(marks),
        }
    }

    /// Returns the mark that identifies all entries up to `index`. Returns `None` before the
    /// founding, and if a snapshot has replaced that mark.
    pub(crate) fn mark_for(&self, index: Index) -> Option<Mark> {
        let mark = self
            .marks
            .iter()
            .rfind(|mark| mark.position.index <= index)?;
        mark.stands_for(index).then_some(*mark)
    }

    /// Tells whether the entry at `position`, which the log has, lacks its mark.
    fn lacks_mark(&self, position: Position) -> bool {
        self.marks.last().is_none_or(|newest| {
            let is_same_term = newest.position.term == position.term;
            newest.position.index < position.index && !(is_same_term && newest.is_command)
        })
    }

    /// Takes the digest up to an entry that was just applied, unless it has looked ahead that far.
    pub(crate) fn note_applied(&mut self, entry: &Entry, digest: AppliedDigest, log: &Log) {
        if self.lacks_mark(entry.position) {
            self.add(Mark::of(entry, digest.entries), log);
        }
    }

    /// Adds the marks of the entries after `applied`, up to which the log has `digest`. It reads
    /// entries only at the beginning of a term.
    pub(crate) fn look_ahead(
        &mut self,
        log: &Log,
        founding: FoundingEntry,
        applied: Index,
        digest: AppliedDigest,
    ) {
        if !self.lacks_mark(log.last()) {
            return;
        }

        // Continue from the latest known digest.
        let (known, mut digest) = match self.marks.last() {
            Some(newest) if newest.position.index > applied => {
                (newest.position.index, newest.chain())
            }
            _ => (applied, digest),
        };
        let entries = log.range(known, log.last().index);
        for entry in entries.take_while(|entry| !log.nonce_at(entry.position.index).is_drawn()) {
            digest.add_entry(entry, FOUNDED);
            if entry.position.index == founding.index {
                digest.entries = founding.id;
            }
            if entry.position.index >= founding.index && self.lacks_mark(entry.position) {
                self.add(Mark::of(entry, digest.entries), log);
            }
        }
    }

    fn add(&mut self, mark: Mark, log: &Log) {
        let marks = Arc::make_mut(&mut self.marks);
        marks.push(mark);

        // Keep the mark of the log's base, and at least as many as a snapshot has. Drop only whole
        // terms, because a mark from the middle of one would pass for its beginning.
        let up_to_base = marks.partition_point(|mark| mark.position.index <= log.base().index);
        let unneeded = up_to_base.saturating_sub(1);
        let oldest_term = marks[unneeded.min(marks.len().saturating_sub(MAX_MARKS))]
            .position
            .term;
        let earlier = marks
            .iter()
            .take_while(|mark| mark.position.term < oldest_term);
        marks.drain(..earlier.count());
    }

    /// Drops the marks of entries that a leader has replaced.
    pub(crate) fn truncate_from(&mut self, first: Index) {
        let is_kept = |mark: &Mark| mark.position.index < first;
        if !self.marks.last().is_none_or(is_kept) {
            Arc::make_mut(&mut self.marks).retain(is_kept);
        }
    }

    /// Returns the first of a leader's `entries` that differs from the entry with the same position
    /// in this log. The logs must be equal up to `previous`, and have all those positions.
    pub(crate) fn first_other(&self, previous: Index, entries: &[Entry]) -> Option<Index> {
        // Past a term's first command, equal positions have equal entries.
        let mut before = self.mark_for(previous);
        for entry in entries {
            let index = entry.position.index;
            let own = self.mark_for(index);
            if let Some((before, own)) = before.zip(own)
                && !before.is_command
            {
                let mut digest = before.chain();
                digest.add_entry(entry, FOUNDED);
                if digest.entries != own.digest {
                    return Some(index);
                }
            }
            before = own;
        }
        None
    }

    /// Returns the marks that a snapshot of the whole log would have.
    pub(crate) fn terms(&self) -> TermHistory {
        TermHistory::of_marks(self.marks.iter().copied())
    }
}

#[cfg(test)]
mod tests {
    use super::{AppliedDigest, FoundingEntry, LogHistory, Mark, TermHistory};
    use flotilla_raft::{Entry, Log, Membership, Nonce, Payload};
    use flotilla_types::{Index, NodeId, Position, Term};
    use std::sync::Arc;

    /// A founding, and then term 2: `-` is its empty entry, a digit changes the members to that
    /// server, and a letter is a command.
    fn entries(of_term_2: &str) -> Vec<Entry> {
        let entries = format!("f{of_term_2}").into_bytes().into_iter().zip(1..);
        Vec::from_iter(entries.map(|(letter, index)| Entry {
            nonce: Nonce::None,
            position: Position::new(Term(index.min(2)), Index(index)),
            payload: match letter {
                b'-' => Payload::Noop,
                b'1'..=b'9' => {
                    Payload::Membership(Arc::new(Membership::of_voters(&[NodeId(letter.into())])))
                }
                _ => Payload::Command(vec![letter].into()),
            },
        }))
    }

    fn history(of_term_2: &str) -> LogHistory {
        let log = Log::new(Position::ZERO, entries(of_term_2));
        let index = Index(1);
        let founding = FoundingEntry { id: 7, index };
        let mut history = LogHistory::default();
        history.look_ahead(&log, founding, Index::ZERO, AppliedDigest::default());
        history
    }

    #[test]
    fn trimmed_marks_agree_with_those_of_a_snapshot() {
        // Term 2 begins with two changes of members. The log drops each later term's entries.
        let mut log = Log::new(Position::ZERO, entries("-12a"));
        let mut trimmed = history("-12a");
        let mut all = trimmed.marks.to_vec();
        for term in (3..300).map(Term) {
            for is_command in [false, true] {
                let position = Position::new(term, log.last().index.next());
                log = Log::new(position, []);
                let mark = Mark {
                    position,
                    is_command,
                    digest: 0,
                };
                trimmed.add(mark, &log);
                all.push(mark);

                let whole = TermHistory::of_marks(all.iter().copied());
                let difference = trimmed.terms().first_difference(position.index, &whole);
                assert_eq!(difference, None, "{position}");
            }
        }
        assert!(trimmed.marks.len() < all.len());
    }

    #[test]
    fn two_uses_of_a_term_differ_from_their_first_other_entry_on() {
        for (own, theirs, fork) in [
            ("-ab", "-ab", None),
            ("-ab", "-xb", Some(3)),
            ("-1a", "-2a", Some(3)),
            ("-12", "-1a", Some(4)),
            ("-1a", "-12", Some(4)),
        ] {
            let fork = fork.map(Index);
            let [one, other] = [own, theirs].map(history);
            let differs = |index: &Index| one.mark_for(*index) != other.mark_for(*index);
            let by_proof = Vec::from_iter((1..=4).map(Index).filter(differs));
            let expected = Vec::from_iter(
                (1..=4)
                    .map(Index)
                    .filter(|index| fork.is_some_and(|fork| fork <= *index)),
            );
            assert_eq!(by_proof, expected, "{own} {theirs}");
            assert_eq!(
                one.first_other(Index(1), &entries(theirs)[1..]),
                fork,
                "{own} {theirs}"
            );
        }
    }
}
