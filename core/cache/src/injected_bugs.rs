//! How injected bugs (see [`InjectedBug`]) corrupt the cache. None of
//! this comes from the log.

use super::command::{Sequence, SessionId};
use super::session::SessionTable;
use super::state::Cache;
use super::store::Content;
use crate::Keyspace;
use flotilla_types::InjectedBug;

impl Keyspace<'_> {
    /// Tells whether a command is to make the mistake of an injected bug, and notes that it does.
    #[inline]
    pub fn shows_bug(&mut self, bug: InjectedBug) -> bool {
        let is_on = self.mutants.is_on(bug);
        if is_on {
            self.bug = Some(bug);
        }
        is_on
    }
}

impl Cache {
    /// Forgets that a request was applied, so that a copy is applied again. Returns whether it was.
    pub fn forget_answer(&mut self, session: SessionId, sequence: Sequence) -> bool {
        self.state.sessions.forget_answer(session, sequence)
    }

    pub fn forget_sessions(&mut self) {
        self.state.sessions = SessionTable::default();
    }

    /// Changes the last byte of a string, as failing memory might. Returns false if the key has
    /// none.
    pub fn flip_bit(&mut self, key: &[u8]) -> bool {
        let Some((id, cached)) = self.state.store.find(0, key) else {
            return false;
        };
        if cached.collection().is_some() {
            return false;
        }
        let mut value = cached.value().to_vec();
        let Some(last) = value.last_mut() else {
            return false;
        };

        *last ^= 1;
        let content = Content {
            value: &value,
            version: cached.version,
            expires: cached.expires,
        };
        self.state
            .store
            .update(id, |cached| drop(cached.overwrite(content)));
        true
    }

    /// Counts a read on this server only, so that replicas evict different keys.
    pub fn touch_unlogged(&mut self, key: &[u8]) {
        if let Some(id) = self.id_of(key) {
            self.state.record_use(id);
        }
    }
}
