//! What identifies an entry, even if disks have lost data.
//!
//! In the paper, an index and a term name one entry, because a term has one leader. But servers
//! that return from old copies of their disks elect a second leader for a term that they have
//! forgotten, and it writes other entries at the same positions.
//!
//! So from level 11 on, a leader puts a random number, its **nonce**, into its first entry. That
//! identifies this entry and the rest of its term, and travels with each position that a message
//! relies on. It plays no part in elections.
//!
//! A log remembers the terms and nonces of its entries as a [`Lineage`], also for some time after a
//! snapshot has replaced them. [`Log::fit`](crate::Log::fit) compares by it.

use crate::{Entry, Fit, Output, Payload, Raft};
use flotilla_types::{Index, Level, Position, StableHash, Term};
use serde::{Deserialize, Serialize};
use std::hash::{Hash, Hasher};

/// The random number of one leadership.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Nonce {
    /// There is none. Such an entry never equals one that has a nonce.
    #[default]
    None,
    Drawn([u8; 8]),
    /// There may be one, but a snapshot was stored without it. Only terms can be compared.
    Forgotten,
}

/// `None` adds nothing, because stored hashes of entries and messages are older than nonces.
impl Hash for Nonce {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Nonce::None => {}
            Nonce::Drawn(bytes) => state.write(bytes),
            Nonce::Forgotten => state.write_u8(0),
        }
    }
}

impl Nonce {
    #[must_use]
    pub fn is_drawn(self) -> bool {
        matches!(self, Nonce::Drawn(_))
    }
}

/// The identity of an entry: its position, and the nonce that is in force there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct EntryId {
    pub position: Position,
    pub nonce: Nonce,
}

/// A bare position says nothing about the nonce, so it is compared by its term alone.
impl From<Position> for EntryId {
    fn from(position: Position) -> EntryId {
        let nonce = match position {
            Position::ZERO => Nonce::None,
            _ => Nonce::Forgotten,
        };
        EntryId { position, nonce }
    }
}

impl EntryId {
    /// Returns the identity of `entry`, which follows this one.
    #[must_use]
    pub fn followed_by(self, entry: &Entry) -> EntryId {
        let position = entry.position;
        let nonce = match entry.nonce {
            Nonce::None if position.term == self.position.term => self.nonce,
            own => own,
        };
        EntryId { position, nonce }
    }

    fn may_equal(self, other: EntryId) -> bool {
        let is_forgotten = [self.nonce, other.nonce].contains(&Nonce::Forgotten);
        self.position == other.position && (self.nonce == other.nonce || is_forgotten)
    }
}

/// The identities of a log's entries, as the first entry with each term and nonce.
///
/// Invariant: it is not empty, and its indexes rise.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Lineage {
    starts: Vec<EntryId>,
}

impl Lineage {
    /// How many starts are remembered of the entries that a snapshot has replaced.
    pub const REMEMBERED: usize = 256;

    /// Builds the lineage of the entries up to `last` from its [`starts`](Lineage::starts). If they
    /// don't lead to `last`, it has only that position.
    #[must_use]
    pub fn of(last: Position, starts: impl IntoIterator<Item = EntryId>) -> Lineage {
        let starts = starts.into_iter();
        let starts = Vec::from_iter(starts.filter(|start| start.position.index <= last.index));
        let is_valid = starts.is_sorted_by(|one, next| one.position.index < next.position.index)
            && (starts.last()).is_some_and(|newest| newest.position.term == last.term);
        Lineage {
            starts: if is_valid { starts } else { vec![last.into()] },
        }
    }

    /// Returns the oldest entry that is remembered, and then each with another term or nonce than
    /// the one before it.
    #[must_use]
    pub fn starts(&self) -> &[EntryId] {
        &self.starts
    }

    /// Returns the starts up to the entry at `index`.
    #[must_use]
    pub fn starts_up_to(&self, index: Index) -> &[EntryId] {
        // Nearly all questions are about the newest term.
        let newest = (self.starts.iter()).rposition(|start| start.position.index <= index);
        &self.starts[..newest.map_or(0, |slot| slot + 1)]
    }

    /// Returns the identity of an entry, or `None` if that is too old. The caller knows where the
    /// entries end.
    #[must_use]
    pub fn id_at(&self, index: Index) -> Option<EntryId> {
        let start = self.starts_up_to(index).last()?;
        Some(EntryId {
            position: Position::new(start.position.term, index),
            nonce: start.nonce,
        })
    }

    /// Compares an entry of another log with the one at its index here.
    #[must_use]
    pub fn fit(&self, other: EntryId) -> Fit {
        match self.id_at(other.position.index) {
            Some(own) if own.may_equal(other) => Fit::Matches,
            Some(own) => Fit::Conflict(own.position.term),
            None => Fit::Unknown,
        }
    }

    /// Returns the first index up to `last` at which two lineages are known to differ.
    #[must_use]
    pub fn first_difference(&self, other: &Lineage, last: Index) -> Option<Index> {
        let differs = |index: &Index| {
            let theirs = other.id_at(*index);
            theirs.is_some_and(|theirs| matches!(self.fit(theirs), Fit::Conflict(_)))
        };
        let starts = [self, other].map(|lineage| lineage.starts_up_to(last));
        let indexes = starts.into_iter().flatten();
        indexes
            .map(|start| start.position.index)
            .filter(differs)
            .min()
    }

    pub(crate) fn newest(&self) -> EntryId {
        self.starts[self.starts.len() - 1]
    }

    /// Adds the next entry.
    pub(crate) fn push(&mut self, entry: &Entry) {
        let newest = self.newest();
        let added = newest.followed_by(entry);
        if (added.position.term, added.nonce) != (newest.position.term, newest.nonce) {
            self.starts.push(added);
        }
    }

    /// Removes the entries after `last`, which is remembered.
    pub(crate) fn truncate_after(&mut self, last: Index) {
        self.starts.truncate(self.starts_up_to(last).len());
    }

    /// Limits what is remembered of the entries up to a log's `base`.
    pub(crate) fn trim(&mut self, base: Index) {
        let replaced = self.starts_up_to(base).len();
        self.starts
            .drain(..replaced.saturating_sub(Lineage::REMEMBERED));
    }
}

impl Raft {
    /// Tells Raft its cluster's level, which says what all servers understand. The default is the
    /// newest. Below level 11, a leader draws no nonce.
    pub fn set_level(&mut self, level: Level) {
        self.level = level;
    }

    /// Tells whether this leader's next entry must bring a nonce.
    fn is_nonce_due(&self) -> bool {
        let EntryId { position, nonce } = self.log.last_id();
        // A nonce in the log shows that the cluster has the level, even before that is applied.
        let has_level = self.level >= Level::ELEVEN || nonce.is_drawn();
        has_level && (position.term != self.term || nonce == Nonce::None)
    }

    /// Returns what this leader's next entry brings: its nonce, or none.
    pub(crate) fn nonce_for_next_entry(&self, out: &mut Output) -> Nonce {
        if !self.is_nonce_due() {
            return Nonce::None;
        }
        // The number of the run is random, and a run leads each term at most once.
        nonce_of(self.bug_repeating_nonce(self.run, out), self.term)
    }

    /// Returns the nonce for an acknowledgement of the entry at `index`. Servers below level 11
    /// can't read that it is forgotten, and have no entry with a nonce anyway.
    pub(crate) fn nonce_to_acknowledge(&self, index: Index) -> Nonce {
        match self.log.nonce_at(index) {
            Nonce::Forgotten if self.level < Level::ELEVEN => Nonce::None,
            nonce => nonce,
        }
    }

    /// Appends an empty entry with a nonce, if the cluster has reached level 11 during this term.
    pub(crate) fn append_nonce_if_due(&mut self, out: &mut Output) {
        if self.is_nonce_due() {
            self.append_own(Payload::Noop, out);
        }
    }
}

/// Derives the nonce of a term from a number that differs for each start of each server.
#[must_use]
pub fn nonce_of(run: u64, term: Term) -> Nonce {
    let number = StableHash::of(run).text("nonce").number(term.0).finish();
    Nonce::Drawn(number.to_le_bytes())
}
