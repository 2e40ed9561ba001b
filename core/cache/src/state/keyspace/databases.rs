//! Changes whole databases, for FLUSHDB, FLUSHALL and SWAPDB.

use super::{Keyspace, LOOKUP_WORK, VISIT_WORK};
use crate::notification::KeyEvent;
use crate::state::capacity::Size;
use crate::state::watch::MAX_REMOVALS;
use crate::{KeyId, Notice, Refusal};

impl Keyspace<'_> {
    /// Deletes all keys of one database, or of all.
    pub fn flush(&mut self, database: Option<u8>) -> Result<(), Refusal> {
        let changes = self.writable().0.store.begin_flush();
        let flushed = self.remove_keys_of(database);
        self.writable().0.store.end_flush(changes, flushed.is_ok());
        flushed
    }

    fn remove_keys_of(&mut self, database: Option<u8>) -> Result<(), Refusal> {
        let store = &self.state().store;
        let total_keys = store.len();
        let to_remove = database.map_or(total_keys, |database| {
            store.counts()[usize::from(database)].keys as usize
        });

        // If all keys go, and they are more than WATCH could remember as removed, drop the whole
        // store at once. Otherwise remove them one by one, so that WATCH knows which were there.
        if to_remove == total_keys && total_keys > MAX_REMOVALS {
            self.charge(VISIT_WORK * MAX_REMOVALS as u64)?;
            self.notify_expired(database);
            let (state, ..) = self.writable();
            state.store.clear();
            state.eviction.clear();
            state.forget_removals();
        } else if to_remove > 0 {
            self.charge(VISIT_WORK * total_keys as u64 + LOOKUP_WORK * to_remove as u64)?;
            self.notify_expired(database);
            let (state, ..) = self.writable();
            state.store.expect_many_changes();
            let keys = state.store.keys.iter();
            let keys = keys
                .filter(|(_, cached)| database.is_none_or(|flushed| flushed == cached.database()));
            for id in Vec::from_iter(keys.map(|(id, _)| KeyId(id))) {
                state.remove(id);
            }
        }
        Ok(())
    }

    /// Emits `expired` for the expired keys that a flush is about to remove. As in Redis, its other
    /// keys have no event.
    fn notify_expired(&mut self, database: Option<u8>) {
        let (state, out, _) = self.writable();
        if !state.notifies(KeyEvent::EXPIRED) {
            return;
        }
        for id in state.store.expired(state.time) {
            if database.is_none_or(|flushed| flushed == state.store.keys[id.0].database()) {
                state.notify_by_id(KeyEvent::EXPIRED, id, out);
            }
        }
    }

    /// Exchanges the keys of two databases, which are below [`DATABASES`](crate::DATABASES). Each
    /// key keeps its expiry, and what the eviction policy knows of it. WATCH notices the change in
    /// both databases.
    pub fn swap(&mut self, databases: [u8; 2]) -> Result<(), Refusal> {
        let store = &self.state().store;
        let [one, other] =
            databases.map(|database| store.counts()[usize::from(database)].keys as usize);
        if databases[0] == databases[1] || one + other == 0 {
            return Ok(());
        }
        self.charge(VISIT_WORK * store.len() as u64 + LOOKUP_WORK * (one + other) as u64)?;
        let (state, _, index) = self.writable();
        let moved = state.store.swap(databases, index.0);
        state.store.written += Size::of_key(0).memory() * moved.len() as u64;
        state.note_arrivals(&moved);
        self.push_notice(Notice::Swapped);
        Ok(())
    }
}
