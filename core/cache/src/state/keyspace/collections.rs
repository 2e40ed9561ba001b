//! Typed access to keys for Redis commands. A command names the type that it expects, and gets
//! `WrongType` for any other.

use super::{Keyspace, WRITE_WORK};
use crate::collection::{EMPTY, Encoding};
use crate::notification::KeyEvent;
use crate::state::keys::NewValue;
use crate::store::SeparateValue;
use crate::{CachedKey, Collection, Kind, Notice, OldRule, Refusal};
use flotilla_types::CalendarTime;

/// The work for an item that is added, changed or removed.
const CHANGE_WORK: u64 = 30;

/// How many items of garbage each change frees. It is more than one, because a member of a sorted
/// set is in two trees, and a leaf may be half empty.
const FREED_PER_CHANGE: u64 = 8;

impl Keyspace<'_> {
    /// Looks up a string. Counts as a use of the key.
    pub fn string(&self, key: &[u8]) -> Result<Option<&CachedKey>, Refusal> {
        self.get(key).map(CachedKey::as_string).transpose()
    }

    /// Returns a key's collection, which is empty if the key is absent. Counts as a use of the key.
    pub fn collection(&self, key: &[u8], kind: Kind) -> Result<&Collection, Refusal> {
        self.get(key)
            .map_or(Ok(&EMPTY), |cached| cached.as_collection(kind))
    }

    /// Creates an empty collection, which is compact.
    #[must_use]
    pub fn new_collection(&self, kind: Kind) -> Collection {
        if self.follows(OldRule::NoCompactCollections) {
            Collection::new(kind)
        } else {
            Collection::with_encoding(kind, Encoding::initial(kind))
        }
    }

    /// Changes a collection in place, or a new one if the key is absent. It grows by at most
    /// `growth` of its [size](Kind::size). The key keeps its expiry, and goes with its last item.
    /// After a refusal, nothing has changed.
    pub fn change(
        &mut self,
        key: &[u8],
        kind: Kind,
        growth: u64,
        change: &mut dyn FnMut(&mut Collection),
    ) -> Result<(), Refusal> {
        self.change_with_events(key, kind, growth, &mut |collection| {
            change(collection);
            &[]
        })
    }

    /// Like [`Keyspace::change`], and emits the events that `change` returns. They precede the
    /// `del` or `evicted` that the change may cause for the same key.
    pub fn change_with_events<'e>(
        &mut self,
        key: &[u8],
        kind: Kind,
        growth: u64,
        change: &mut dyn FnMut(&mut Collection) -> &'e [&'static str],
    ) -> Result<(), Refusal> {
        let Some((id, cached)) = self.find(key) else {
            let mut new = self.new_collection(kind);
            let events = change(&mut new);
            let exists = new.exists();
            self.create_collection(key, new)?;
            if exists {
                for event in events {
                    self.notify(KeyEvent::of(kind, event), key);
                }
            }
            return Ok(());
        };

        cached.as_collection(kind)?;
        let level = self.level();
        let mut unpacked_items = 0;
        let mut change = |collection: &mut Collection| {
            let was_dense = collection.is_dense();
            let len = collection.len() as u64;
            let events = collection.change_at(level, &mut *change);
            if was_dense && !collection.is_dense() && !OldRule::UnpackingIsFree.holds_at(level) {
                unpacked_items = len;
            }
            events
        };

        let when_full = self.when_full;
        let (state, out, index) = self.writable();
        let changes = state.change(id, index.0, growth, when_full, &mut change, out);
        // Losing the mark moves every item into trees, even if the write is then refused.
        self.count(CHANGE_WORK * unpacked_items);
        let changes = changes.map_err(|refusal| self.refuse(refusal))?;
        self.count(WRITE_WORK);
        self.count_changes(changes);
        self.count_bytes(growth as usize);
        if growth > 0 && is_awaited(kind) {
            // An existing list or sorted set already had items to pop. Only a stream's readers wait
            // for new entries in a key that is not empty.
            self.push_notice(Notice::Written {
                id,
                may_end_waits: kind == Kind::Stream,
            });
        }
        Ok(())
    }

    /// Stores a collection that the running command has built, without an expiry. A small one is
    /// dense.
    pub(super) fn create_collection(
        &mut self,
        key: &[u8],
        mut collection: Collection,
    ) -> Result<(), Refusal> {
        collection.mark_dense_if_small(self.level());
        self.set_collection(key, collection, None)
    }

    /// Like [`Keyspace::set`]. A collection that does not [exist](Collection::exists) deletes the
    /// key.
    pub fn set_collection(
        &mut self,
        key: &[u8],
        mut collection: Collection,
        expires: Option<CalendarTime>,
    ) -> Result<(), Refusal> {
        self.count_changes(core::mem::take(&mut collection.changes));
        let expires = self.new_expiry(expires);
        if !collection.exists() || expires.is_some_and(|expires| expires <= self.now) {
            self.delete(key);
            return Ok(());
        }

        self.check_sizes(key, 0)?;
        self.count(WRITE_WORK);

        let database = self.database;
        let when_full = self.when_full;
        let kind = collection.kind();
        let (state, out, index) = self.writable();
        let (target, _) = state.find_for_write(database, key);
        let value = NewValue::Separate(SeparateValue::Collection(collection).into());
        let written = state.write_value(target, value, index.0, expires, when_full, out);
        written.map_err(|refusal| self.refuse(refusal))?;

        if is_awaited(kind)
            && let Some((id, _)) = self.state().store.find(database, key)
        {
            self.push_notice(Notice::Written {
                id,
                may_end_waits: true,
            });
        }
        Ok(())
    }

    /// Counts the work of changes. It also frees garbage (items of deleted collections) faster than
    /// changes can add items, so that none piles up within a log entry.
    fn count_changes(&mut self, changes: u64) {
        self.count(CHANGE_WORK * changes);
        let (state, ..) = self.writable();
        state.store.garbage.free(FREED_PER_CHANGE * changes);
    }
}

/// Tells whether a blocking command can wait for such a key.
fn is_awaited(kind: Kind) -> bool {
    matches!(kind, Kind::List | Kind::SortedSet | Kind::Stream)
}
