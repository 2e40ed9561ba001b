//! Decides whether a key has changed since WATCH saw it.
//!
//! An existing key is compared by its version. An absent one may have been created and removed
//! again, so the cache remembers the removed keys with the highest ids. Only an id that was given
//! out after WATCH counts.

use super::State;
use crate::KeyId;
use crate::store::CachedKey;
use flotilla_types::{NumberMap, StableHash};
use serde::{Deserialize, Serialize};

/// How many removed keys are remembered. If more keys came and went since WATCH, an absent key
/// counts as changed.
pub(super) const MAX_REMOVALS: usize = 4_096;

/// The state of a key when WATCH read it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Seen {
    Version(u64),
    /// The key was absent, and this was the highest key id so far.
    Absent(KeyId),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Removals {
    /// The digests of database and key, by [`KeyId`].
    pub(crate) keys: NumberMap<u64>,
    /// The highest id of a removed key that is not in `keys`.
    pub(crate) forgotten: u64,
}

fn digest(database: u8, key: &[u8]) -> u64 {
    StableHash::of(database).bytes(key).finish()
}

impl Removals {
    pub(super) fn add(&mut self, id: KeyId, cached: &CachedKey) {
        if id.0 <= self.forgotten {
            return;
        }
        self.keys
            .insert(id.0, digest(cached.database(), cached.key()));
        if self.keys.len() > MAX_REMOVALS
            && let Some((oldest, _)) = self.keys.first()
        {
            self.forgotten = oldest;
            self.keys.pop_first();
        }
    }

    /// Tells whether the key may have been created after the id `after`, and removed again.
    fn may_have(&self, database: u8, key: &[u8], after: KeyId) -> bool {
        let wanted = digest(database, key);
        let mut later = self.keys.range(after.0.saturating_add(1)..=u64::MAX);
        self.forgotten > after.0 || later.any(|(_, known)| *known == wanted)
    }
}

impl State {
    /// Forgets all removals, so that every key that WATCH has seen absent so far counts as changed.
    pub(super) fn forget_removals(&mut self) {
        self.removals = Some(Removals {
            forgotten: self.keys_created,
            ..Removals::default()
        });
    }

    /// Records that SWAPDB moved these keys into their database. Their ids are old, so each is
    /// remembered under a new one, as if it had been created there and removed.
    pub(super) fn note_arrivals(&mut self, ids: &[KeyId]) {
        if ids.len() > MAX_REMOVALS {
            self.keys_created += 1;
            return self.forget_removals();
        }
        for id in ids {
            let cached = &self.store.keys[id.0];
            if let Some(removals) = &mut self.removals
                && !cached.is_expired(self.time)
            {
                self.keys_created += 1;
                removals.add(KeyId(self.keys_created), cached);
            }
        }
    }

    pub(super) fn seen(&self, database: u8, key: &[u8]) -> Seen {
        match self.find_for_write(database, key) {
            (_, Some(cached)) => Seen::Version(cached.version),
            (_, None) => Seen::Absent(KeyId(self.keys_created)),
        }
    }

    pub(super) fn is_unchanged(&self, database: u8, key: &[u8], seen: Seen) -> bool {
        let Seen::Absent(youngest) = seen else {
            return self.seen(database, key) == seen;
        };
        let is_there = self
            .store
            .find(database, key)
            .is_some_and(|(id, cached)| id > youngest || !cached.is_expired(self.time));
        let removals = self.removals.as_ref();
        !is_there && !removals.is_some_and(|all| all.may_have(database, key, youngest))
    }
}
