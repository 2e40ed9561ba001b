//! The state before a script or a transaction, to go back to if that fails.

use super::State;

/// It ends with [`State::keep_changes`] or [`State::undo_changes`].
#[must_use]
pub(super) struct Savepoint {
    state: State,
    /// The store takes back only the outermost changes. So a savepoint within another one has all keys.
    is_inner: bool,
}

impl State {
    pub(super) fn begin_changes(&mut self) -> Savepoint {
        let is_inner = self.store.can_undo();
        if is_inner {
            let state = self.clone();
            return Savepoint { state, is_inner };
        }
        let without_keys = self.store.begin_changes();
        let store = core::mem::replace(&mut self.store, without_keys);
        let state = self.clone();
        self.store = store;
        Savepoint { state, is_inner }
    }

    pub(super) fn keep_changes(&mut self, savepoint: Savepoint) {
        if !savepoint.is_inner {
            self.store.keep_changes();
        }
    }

    pub(super) fn undo_changes(&mut self, savepoint: Savepoint) {
        let changed = core::mem::replace(self, savepoint.state);
        if !savepoint.is_inner {
            let before = core::mem::replace(&mut self.store, changed.store);
            self.store.undo_changes(before);
        }
    }
}
