//! The part of a snapshot that belongs to eviction: metadata of each key, then what eviction
//! remembers of keys that left.

use super::history::{History, Past, Usage};
use super::{ActivePolicy, Eviction, PolicyKind, QueuePlace};
use crate::KeyId;
use serde::{Deserialize, Serialize};

/// Everything that eviction knows about a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Kept {
    pub(crate) place: QueuePlace,
    /// The usage history, only if a model scores keys.
    pub(super) usage: Option<Usage>,
}

/// Something that eviction remembers about keys that left.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Remnant {
    /// A key that S3-FIFO has evicted, with its place in the queue of such keys.
    Evicted {
        place: u64,
        key_hash: u64,
        size: u64,
    },
    /// The usage history of a key that left.
    Ghost { key_hash: u64, past: Past },
}

/// The next remnant to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cursor {
    /// The first `Remnant::Evicted` at or after this place.
    OfPolicy(u64),
    /// The first `Remnant::Ghost` at or after this key hash.
    OfHistory(u64),
    End,
}

impl Cursor {
    pub(crate) const START: Cursor = Cursor::OfPolicy(0);
}

impl Eviction {
    pub(crate) fn kept(&self, id: KeyId, place: QueuePlace) -> Kept {
        let usage = self.history.as_ref().map(|history| history.usage(id));
        Kept {
            place,
            usage: usage.flatten(),
        }
    }

    /// Returns the next remnant, and the cursor after it.
    pub(crate) fn remnant(&self, cursor: Cursor) -> Option<(Cursor, Remnant)> {
        let from = match cursor {
            Cursor::OfPolicy(from) => match self.active.as_policy().remnant_from(from) {
                Some((next, remnant)) => return Some((Cursor::OfPolicy(next), remnant)),
                None => 0,
            },
            Cursor::OfHistory(from) => from,
            Cursor::End => return None,
        };
        let (key_hash, past) = self.history.as_ref()?.ghost_from(from)?;
        let next = key_hash.checked_add(1);
        let next = next.map_or(Cursor::End, Cursor::OfHistory);
        Some((next, Remnant::Ghost { key_hash, past }))
    }

    /// Restores a key, given its hash and size; false if that is impossible.
    pub(crate) fn restore(&mut self, id: KeyId, key_hash: u64, size: u64, kept: Kept) -> bool {
        let restored = self.active.policy().restore(id, size, kept.place);
        let usage = match (&mut self.history, kept.usage) {
            (Some(history), Some(usage)) => history.restore(id, key_hash, size, usage),
            (Some(_), None) => false,
            (None, _) => true,
        };
        usage && restored
    }

    /// Restores a remnant; false if that is impossible.
    pub(crate) fn remember(&mut self, remnant: &Remnant) -> bool {
        match remnant {
            Remnant::Ghost { key_hash, past } => {
                let history = self.history.as_mut();
                history.is_none_or(|history| history.restore_ghost(*key_hash, *past))
            }
            Remnant::Evicted { .. } => self.active.policy().remember(remnant),
        }
    }

    /// Tells whether the restored parts are consistent.
    pub(crate) fn is_consistent(&self) -> bool {
        let learned = self.kind == PolicyKind::Learned;
        self.history.is_some() == (learned && self.parameters().is_none())
            && self.history.as_ref().is_none_or(History::is_consistent)
            && self.active.is_of(self.kind)
            && self.active.as_policy().is_consistent()
    }
}

impl ActivePolicy {
    /// Tells whether `kind` uses this policy.
    fn is_of(&self, kind: PolicyKind) -> bool {
        match self {
            ActivePolicy::Learned(_) => kind == PolicyKind::Learned,
            ActivePolicy::Lru(_) | ActivePolicy::VolatileLru(_) => kind == PolicyKind::Lru,
            ActivePolicy::S3Fifo(_) => kind != PolicyKind::Lru,
        }
    }
}
