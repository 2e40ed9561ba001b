//! Where the terms of the applied entries without a nonce began. It stays when the log is
//! compacted, so a server
//! notices that a leader contradicts entries which it has only in a snapshot, or that a snapshot
//! does.
//!
//! That can happen only if a majority has lost entries. Such a majority may even use a term twice,
//! so the history also has a digest after the first command of each term, which has a time of its
//! own.

use super::applied_digest::AppliedDigest;
use flotilla_raft::{Entry, Payload};
use flotilla_types::{Index, Position};
use serde::{Deserialize, Serialize};

/// The most marks that are kept, enough for 256 terms. The head of a snapshot has them all.
pub(super) const MAX_MARKS: usize = 512;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TermHistory(Vec<Mark>);

/// An entry at the beginning of a term, with the digest of all entries up to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Mark {
    pub(crate) position: Position,
    pub(super) is_command: bool,
    pub(crate) digest: u64,
}

impl Mark {
    pub(super) fn of(entry: &Entry, digest: u64) -> Mark {
        Mark {
            position: entry.position,
            is_command: matches!(entry.payload, Payload::Command(_)),
            digest,
        }
    }

    /// Tells whether this mark, the newest up to `index`, identifies all entries up to there.
    pub(crate) fn stands_for(&self, index: Index) -> bool {
        self.is_command || self.position.index == index
    }

    /// Returns the digest to which the next entry is added.
    pub(super) fn chain(&self) -> AppliedDigest {
        AppliedDigest {
            entries: self.digest,
            effects: 0,
        }
    }
}

impl TermHistory {
    /// Keeps the first entry and the first command of each term.
    pub(super) fn of_marks(all: impl Iterator<Item = Mark>) -> TermHistory {
        let mut history = TermHistory::default();
        for mark in all {
            if history.needs(mark) {
                history.0.push(mark);
            }
        }
        history
    }

    pub(super) fn all(&self) -> &[Mark] {
        &self.0
    }

    /// Whether the entry, which comes next, needs [`TermHistory::add`].
    pub(crate) fn marks(&self, entry: &Entry) -> bool {
        self.needs(Mark::of(entry, 0))
    }

    fn needs(&self, mark: Mark) -> bool {
        self.0.last().is_none_or(|last| {
            last.position.term != mark.position.term || (mark.is_command && !last.is_command)
        })
    }

    pub(crate) fn add(&mut self, entry: &Entry, digest: u64) {
        if self.0.len() == MAX_MARKS {
            self.0.remove(0);
        }
        self.0.push(Mark::of(entry, digest));
    }

    /// Returns the first marked entry of each term.
    pub(crate) fn starts(&self) -> impl Iterator<Item = Position> {
        let terms = self
            .0
            .chunk_by(|one, next| one.position.term == next.position.term);
        terms.map(|marks| marks[0].position)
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
