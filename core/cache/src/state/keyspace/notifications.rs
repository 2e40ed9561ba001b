//! Writes that emit keyspace notifications. Each counts the same work as its silent form.
//!
//! A command names its own event, such as `hset`. The cache adds those that follow from any
//! command: `new`, `expired`, `evicted`, and `del` after a collection's last item.

use super::Keyspace;
use crate::notification::KeyEvent;
use crate::{Collection, KeyId, Kind, Refusal};
use flotilla_types::CalendarTime;

impl Keyspace<'_> {
    /// Emits an event for a key of the selected database.
    pub fn notify(&mut self, event: KeyEvent, key: &[u8]) {
        let database = self.database;
        let (state, out, _) = self.writable();
        state.notify(event, database, key, out);
    }

    /// Looks up a key's id without counting work or a use, to decide which events a write has.
    #[must_use]
    pub fn key_id(&self, key: &[u8]) -> Option<KeyId> {
        let (id, cached) = self.state().store.find(self.database, key)?;
        self.is_visible(cached).then_some(id)
    }

    /// Like [`Keyspace::set`], with the events of SET. A key whose expiry is in the past is never
    /// stored, but has the events of one that is stored and then expires, as in Redis.
    pub fn set_and_notify(
        &mut self,
        key: &[u8],
        value: &[u8],
        expires: Option<CalendarTime>,
    ) -> Result<(), Refusal> {
        let has_expired = self.log_time(expires).is_some_and(|at| at <= self.now);
        let lacks_new = has_expired && self.key_id(key).is_none();
        self.set(key, value, expires)?;

        if lacks_new {
            self.notify(KeyEvent::NEW, key);
        }
        self.notify(KeyEvent::SET, key);
        if expires.is_some() {
            self.notify(KeyEvent::EXPIRE, key);
        }
        if has_expired {
            self.notify(KeyEvent::EXPIRED, key);
        }
        Ok(())
    }

    /// Like [`Keyspace::delete`], and emits `del` if the key existed.
    pub fn delete_and_notify(&mut self, key: &[u8]) -> bool {
        let existed = self.delete(key);
        if existed {
            self.notify(KeyEvent::DEL, key);
        }
        existed
    }

    /// Stores the result of a command like SUNIONSTORE, and emits `event`. An empty result deletes
    /// the key instead.
    pub fn store_and_notify(
        &mut self,
        key: &[u8],
        result: Collection,
        event: &'static str,
    ) -> Result<(), Refusal> {
        let event = if result.exists() {
            Some(KeyEvent::of(result.kind(), event))
        } else {
            self.key_id(key).and(Some(KeyEvent::DEL))
        };
        self.create_collection(key, result)?;
        if let Some(event) = event {
            self.notify(event, key);
        }
        Ok(())
    }

    /// Like [`Keyspace::change`], and emits `event` if any item was added, changed or removed.
    pub fn change_and_notify(
        &mut self,
        key: &[u8],
        kind: Kind,
        growth: u64,
        event: &'static str,
        change: &mut dyn FnMut(&mut Collection),
    ) -> Result<(), Refusal> {
        let events = [event];
        self.change_with_events(key, kind, growth, &mut |collection| {
            change(collection);
            if collection.changes > 0 { &events } else { &[] }
        })
    }
}
