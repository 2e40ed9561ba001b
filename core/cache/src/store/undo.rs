//! The undo log, which rolls back the changes of a script or a transaction.
//!
//! A clone of the store would serve, but then each change would copy a path through every index. So
//! the store notes the former value of each key that changes, and is cloned only before a change of
//! many keys.
//!
//! A note shares a long string with the store, even while a partial write (a *patch*) changes the
//! string in place. The note then keeps the overwritten bytes.

use super::{CachedKey, Patch, SeparateValue, Store};
use crate::KeyId;
use core::ops::Deref;
use ecow::EcoBytes;
use flotilla_types::{Map, NumberMap, Set};
use std::sync::Arc;

/// Overwritten bytes may take this fraction of their string's length. Beyond it, the string is
/// copied once.
const OVERWRITTEN_DIVISOR: usize = 8;

/// The keys, by [`KeyId`]. All changes go through its methods, so the undo log misses none.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyTable {
    all: NumberMap<CachedKey>,
    /// One for each open savepoint, the innermost last. Each sees every change.
    undo: Vec<Undo>,
}

#[derive(Clone, Debug)]
enum Undo {
    Notes(Notes),
    /// A store with the former keys.
    Copy(Arc<Store>),
}

#[derive(Clone, Debug, Default)]
struct Notes {
    /// What each key was before its first change. `None` if it is new.
    keys: Map<u64, Option<CachedKey>>,
    /// The long strings of those keys, by their [`address`], because RENAME moves a string to
    /// another key.
    strings: Map<usize, FormerString>,
}

#[derive(Clone, Debug)]
struct FormerString {
    id: u64,
    len: usize,
    /// Offsets with their former bytes, the oldest first.
    overwritten: Vec<(usize, EcoBytes)>,
    /// How many more bytes `overwritten` may take.
    room: usize,
}

/// Returns a string's address, which identifies it while a note holds it. No result depends on the
/// number.
fn address(long: &Arc<SeparateValue>) -> usize {
    Arc::as_ptr(long).addr()
}

impl FormerString {
    /// Keeps what the patch will overwrite. Returns false if there is no room for all of it.
    fn keep(&mut self, string: &[u8], patch: Patch<'_>) -> bool {
        for (offset, part) in patch.parts.iter().filter(|(offset, _)| *offset < self.len) {
            let bytes = &string[*offset..self.len.min(offset + part.len())];
            let Some(room) = self
                .room
                .checked_sub(size_of::<(usize, EcoBytes)>() + bytes.len())
            else {
                return false;
            };
            self.room = room;
            self.overwritten.push((*offset, bytes.into()));
        }
        true
    }
}

impl Notes {
    fn add(&mut self, id: u64, all: &NumberMap<CachedKey>) {
        self.keys.get_or_insert_with(id, || {
            let cached = all.get(id)?;
            if let Some(long) = cached.long_string() {
                let len = cached.value().len();
                let former = FormerString {
                    id,
                    len,
                    overwritten: Vec::new(),
                    room: len / OVERWRITTEN_DIVISOR,
                };
                self.strings.insert(address(long), former);
            }
            Some(cached.clone())
        });
    }

    /// Releases the note's reference to the string, if it has one and can undo the patch. Only a
    /// string with one reference changes in place. `after_patch` takes the reference back.
    fn before_patch(
        &mut self,
        long: &Arc<SeparateValue>,
        patch: Patch<'_>,
    ) -> Option<FormerString> {
        let former = self.strings.get_mut(&address(long))?;
        if !former.keep(long.string()?, patch) {
            return None;
        }
        let former = self.strings.remove(&address(long))?;
        self.key_mut(former.id).separate_value = None;
        Some(former)
    }

    fn after_patch(&mut self, long: &Arc<SeparateValue>, former: FormerString) {
        self.key_mut(former.id).separate_value = Some(Arc::clone(long));
        self.strings.insert(address(long), former);
    }

    fn key_mut(&mut self, id: u64) -> &mut CachedKey {
        let cached = self.keys.get_mut(&id).and_then(Option::as_mut);
        cached.expect("a former string has its key")
    }
}

fn all_notes(undo: &mut [Undo]) -> impl Iterator<Item = &mut Notes> {
    undo.iter_mut().filter_map(|undo| match undo {
        Undo::Notes(notes) => Some(notes),
        Undo::Copy(_) => None,
    })
}

impl Deref for KeyTable {
    type Target = NumberMap<CachedKey>;

    fn deref(&self) -> &NumberMap<CachedKey> {
        &self.all
    }
}

impl KeyTable {
    pub(crate) fn get_mut(&mut self, id: u64) -> Option<&mut CachedKey> {
        self.note(id);
        self.all.get_mut(id)
    }

    pub(super) fn insert(&mut self, id: u64, cached: CachedKey) -> Option<CachedKey> {
        self.note(id);
        self.all.insert(id, cached)
    }

    pub(super) fn remove(&mut self, id: u64) -> Option<CachedKey> {
        self.note(id);
        // A key that was created since the savepoint needs no note once it is removed.
        for notes in all_notes(&mut self.undo).filter(|notes| notes.keys[&id].is_none()) {
            notes.keys.remove(&id);
        }
        self.all.remove(id)
    }

    /// Patches a key's long string, and returns its former length.
    pub(super) fn patch(&mut self, id: u64, patch: Patch<'_>) -> u64 {
        self.note(id);
        let long = self
            .all
            .get_mut(id)
            .and_then(|cached| cached.separate_value.as_mut());
        let long = long.expect("the key has a long string");
        let len_before = long.size();
        let all = all_notes(&mut self.undo);
        let noted =
            Vec::from_iter(all.filter_map(|notes| Some((notes.before_patch(long, patch)?, notes))));
        match Arc::get_mut(long) {
            Some(SeparateValue::String(string)) => patch.apply(string),
            _ => {
                *long = SeparateValue::String(patch.applied_to(long.string().unwrap_or_default()))
                    .into()
            }
        }
        for (former, notes) in noted {
            notes.after_patch(long, former);
        }
        len_before
    }

    pub(super) fn share_with(&mut self, other: &KeyTable) {
        self.all.share_with(&other.all);
    }

    fn note(&mut self, id: u64) {
        all_notes(&mut self.undo).for_each(|notes| notes.add(id, &self.all));
    }
}

impl Store {
    /// Tells whether a savepoint of [`Store::begin_changes`] is open.
    #[cfg(test)]
    pub(crate) fn can_undo(&self) -> bool {
        !self.keys.undo.is_empty()
    }

    /// Opens a savepoint. Returns what [`Store::roll_back_changes`] needs besides the keys.
    pub(crate) fn begin_changes(&mut self) -> Store {
        self.keys.undo.push(Undo::Notes(Notes::default()));
        self.changes.iter_mut().for_each(|changes| changes.begin());
        self.without_keys()
    }

    pub(crate) fn commit_changes(&mut self) {
        self.keys.undo.pop();
        self.changes.iter_mut().for_each(|changes| changes.commit());
    }

    pub(crate) fn roll_back_changes(&mut self, before: Store) {
        match self.keys.undo.pop().expect("changes have begun") {
            Undo::Notes(notes) => self.restore(notes),
            Undo::Copy(copy) => self.replace(Arc::unwrap_or_clone(copy)),
        }
        (self.changes.iter_mut()).for_each(|changes| changes.roll_back());
        self.written = before.written;
        self.evicted_queues = before.evicted_queues;
        self.garbage = before.garbage;
        self.patched = before.patched;
    }

    /// Replaces each savepoint's notes with a clone of the store, which is cheaper if many keys are
    /// about to change.
    pub(crate) fn expect_many_changes(&mut self) {
        let mut all = core::mem::take(&mut self.keys.undo);
        for undo in &mut all {
            if let Undo::Notes(notes) = undo {
                let mut copy = self.clone();
                copy.restore(core::mem::take(notes));
                *undo = Undo::Copy(copy.into());
            }
        }
        self.keys.undo = all;
    }

    /// Removes all keys at once.
    pub(crate) fn clear(&mut self) {
        self.expect_many_changes();
        self.written += self.bytes;
        self.patched = Set::new();
        self.replace(self.without_keys());
    }

    /// Replaces the store, but keeps the changed keys and the open savepoints. Each of those has a
    /// copy by now, and needs no notes.
    fn replace(&mut self, mut other: Store) {
        other.keys.undo = core::mem::take(&mut self.keys.undo);
        other.changes = self.changes.take();
        *self = other;
    }

    fn without_keys(&self) -> Store {
        Store {
            written: self.written,
            patched: self.patched.clone(),
            secret: self.secret,
            evicted_queues: self.evicted_queues,
            garbage: self.garbage.clone(),
            ..Store::default()
        }
    }

    fn restore(&mut self, Notes { keys, strings }: Notes) {
        for (id, cached) in &keys {
            self.remove(KeyId(*id));
            if let Some(cached) = cached {
                self.insert(KeyId(*id), cached.clone());
            }
        }

        // Drop the notes' references to the long strings first, or patching them back would copy
        // them.
        drop(keys);
        for FormerString {
            id,
            len,
            overwritten,
            ..
        } in strings.values()
        {
            let parts = overwritten.iter().rev();
            let parts = &Vec::from_iter(parts.map(|(offset, bytes)| (*offset, &bytes[..])));
            if !parts.is_empty() || self.keys[*id].value().len() != *len {
                self.patch(KeyId(*id), Patch { len: *len, parts });
            }
        }
    }
}
