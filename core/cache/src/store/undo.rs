//! Takes back the changes of a script or a transaction.
//!
//! A clone of the store would serve, but then each change would copy a path through every index. So the store notes
//! the former value of each entry that changes, and is cloned only before a change of many keys.

use super::{Entry, Store};
use crate::EntryId;
use core::ops::Deref;
use flotilla_types::{Map, NumberMap};
use std::sync::Arc;

/// By [`EntryId`]. All changes pass its methods, so that none is missed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Entries {
    all: NumberMap<Entry>,
    undo: Undo,
}

#[derive(Clone, Debug, Default)]
enum Undo {
    #[default]
    Off,
    /// What each entry was before its first change. `None` if it is new.
    Former(Map<u64, Option<Entry>>),
    /// A store with the former entries.
    Copy(Arc<Store>),
}

impl Deref for Entries {
    type Target = NumberMap<Entry>;

    fn deref(&self) -> &NumberMap<Entry> {
        &self.all
    }
}

impl Entries {
    pub(crate) fn get_mut(&mut self, id: u64) -> Option<&mut Entry> {
        self.note(id);
        self.all.get_mut(id)
    }

    pub(super) fn insert(&mut self, id: u64, entry: Entry) -> Option<Entry> {
        self.note(id);
        self.all.insert(id, entry)
    }

    pub(super) fn remove(&mut self, id: u64) -> Option<Entry> {
        self.note(id);
        let removed = self.all.remove(id);
        // Otherwise keys that come and go would pile up.
        if let Undo::Former(former) = &mut self.undo
            && former[&id].is_none()
        {
            former.remove(&id);
        }
        removed
    }

    pub(super) fn share_with(&mut self, other: &Entries) {
        self.all.share_with(&other.all);
    }

    fn note(&mut self, id: u64) {
        if let Undo::Former(former) = &mut self.undo {
            former.get_or_insert_with(id, || self.all.get(id).cloned());
        }
    }
}

impl Store {
    /// Between [`Store::begin_changes`] and their end.
    pub(crate) fn can_undo(&self) -> bool {
        !matches!(self.entries.undo, Undo::Off)
    }

    /// Returns what [`Store::undo_changes`] needs besides the entries.
    pub(crate) fn begin_changes(&mut self) -> Store {
        self.entries.undo = Undo::Former(Map::new());
        self.without_keys()
    }

    pub(crate) fn keep_changes(&mut self) {
        self.entries.undo = Undo::Off;
    }

    pub(crate) fn undo_changes(&mut self, before: Store) {
        self.restore_entries();
        (self.written, self.evicted_queues) = (before.written, before.evicted_queues);
        self.garbage = before.garbage;
    }

    /// Before a change of many keys, for which a clone is cheaper than a note of each.
    pub(crate) fn expect_many_changes(&mut self) {
        if let Undo::Former(_) = self.entries.undo {
            let mut copy = self.clone();
            copy.restore_entries();
            self.entries.undo = Undo::Copy(copy.into());
        }
    }

    /// Removes all keys at once.
    pub(crate) fn clear(&mut self) {
        self.expect_many_changes();
        let mut empty = self.without_keys();
        empty.written += self.bytes;
        empty.entries.undo = core::mem::take(&mut self.entries.undo);
        *self = empty;
    }

    fn without_keys(&self) -> Store {
        Store {
            written: self.written,
            secret: self.secret,
            evicted_queues: self.evicted_queues,
            garbage: self.garbage.clone(),
            ..Store::default()
        }
    }

    fn restore_entries(&mut self) {
        match core::mem::take(&mut self.entries.undo) {
            Undo::Off => {}
            Undo::Copy(copy) => *self = Arc::unwrap_or_clone(copy),
            Undo::Former(former) => {
                for (id, entry) in &former {
                    self.remove(EntryId(*id));
                    if let Some(entry) = entry {
                        self.insert(EntryId(*id), entry.clone());
                    }
                }
            }
        }
    }
}
