//! Where the terms of the applied entries began. It stays when the log is compacted, so a server
//! notices that a leader contradicts entries which it has only in a snapshot, or that a snapshot
//! does.
//!
//! That can happen only if a majority has lost entries. Such a majority may even use a term twice,
//! so the history also has a digest after the first command of each term, which has a time of its
//! own.

use flotilla_raft::{Entry, Payload};
use flotilla_types::{Index, Position, Term};
use serde::{Deserialize, Serialize};

/// The most marks that are kept, enough for 256 terms. The head of a snapshot has them all.
const MAX_MARKS: usize = 512;

// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TermHistory(Vec<Mark>);

/// The first entry or the first command of a term.
// Checkpoints store its fields by position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Mark {
    position: Position,
    is_command: bool,
    /// The digest of all entries up to this one.
    digest: u64,
}

impl TermHistory {
    /// Whether the entry, which comes next, needs [`TermHistory::add`].
    pub(crate) fn marks(&self, entry: &Entry) -> bool {
        self.0.last().is_none_or(|last| {
            last.position.term != entry.position.term || (is_command(entry) && !last.is_command)
        })
    }

    pub(crate) fn add(&mut self, entry: &Entry, digest: u64) {
        if self.0.len() == MAX_MARKS {
            self.0.remove(0);
        }
        self.0.push(Mark {
            position: entry.position,
            is_command: is_command(entry),
            digest,
        });
    }

    /// The term of an applied entry. `None` if the history begins later.
    pub(crate) fn term_at(&self, index: Index) -> Option<Term> {
        Some(self.mark_at(index)?.position.term)
    }

    /// Returns the newest mark up to an applied entry. Servers with the same mark there have
    /// applied the same entries.
    pub(crate) fn mark_at(&self, index: Index) -> Option<Mark> {
        let mark = self.0.iter().rfind(|mark| mark.position.index <= index);
        mark.copied()
    }

    /// The first index up to `applied` at which a longer history is known to have another entry.
    pub(crate) fn first_difference(&self, applied: Index, other: &TermHistory) -> Option<Index> {
        let begin = |history: &TermHistory| Some(history.0.first()?.position.index);
        let shared = begin(self)?.max(begin(other)?)..=applied;
        let only_in = |one: &TermHistory, other: &TermHistory| {
            let marks = one.0.iter().filter(|mark| !other.0.contains(mark));
            let mut indexes = marks.map(|mark| mark.position.index);
            indexes.find(|index| shared.contains(index))
        };
        flotilla_types::earlier(only_in(self, other), only_in(other, self))
    }
}

fn is_command(entry: &Entry) -> bool {
    matches!(entry.payload, Payload::Command(_))
}
