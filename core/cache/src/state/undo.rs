//! Savepoints, which roll back a script or a transaction that fails.

use super::State;

/// The earlier state without its keys, for which the store has an undo log. Savepoints nest, and
/// each must end with [`State::commit_changes`] or [`State::roll_back_changes`], the innermost
/// first.
#[must_use]
pub(super) struct Savepoint(State);

impl State {
    pub(super) fn begin_changes(&mut self) -> Savepoint {
        // Clone the state with an empty store swapped in. If the savepoint shared the real store,
        // each later write would have to copy parts of it.
        let without_keys = self.store.begin_changes();
        let store = core::mem::replace(&mut self.store, without_keys);
        let state = self.clone();
        self.store = store;
        Savepoint(state)
    }

    pub(super) fn commit_changes(&mut self, _: Savepoint) {
        self.store.commit_changes();
    }

    pub(super) fn roll_back_changes(&mut self, savepoint: Savepoint) {
        // Go back to the saved state, whose store has only counters and no keys.
        let changed = core::mem::replace(self, savepoint.0);
        // Swap the real store back in, and roll it back with its undo log and those counters.
        let before = core::mem::replace(&mut self.store, changed.store);
        self.store.roll_back_changes(before);
    }
}
