//! Collects the keys that a log entry changes, for the invalidations of client-side caching.
//!
//! Every change of a key passes through the store, so none is missed. The collection is local to a
//! server, and affects no result, work or digest. A change that is undone stays in it.

use super::Store;
use crate::log_command::LogCommand;
use crate::{Cache, Sequence, SessionId};
use bytes::Bytes;
use flotilla_types::Index;

/// The most memory for the keys of one entry. Beyond it, all keys count as changed.
const MAX_BYTES: usize = 8 << 20;
/// What a key counts besides its length.
const KEY_BYTES: usize = 64;

/// The keys that one log entry has changed, in any database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangedKeys {
    pub index: Index,
    /// The client's request in the entry, if it has one.
    pub request: Option<(SessionId, Sequence)>,
    /// The keys, of which some may repeat. `None` means that any key may have changed.
    pub keys: Option<Vec<ChangedKey>>,
    /// The operation that is running.
    operation: Option<usize>,
    bytes: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangedKey {
    pub key: Bytes,
    /// The position of the operation in its series, or 0 without a series. `None` if the key has
    /// expired or was evicted.
    pub operation: Option<usize>,
}

impl ChangedKeys {
    /// Notes a change by the running operation.
    pub(super) fn add(&mut self, key: &[u8]) {
        self.add_for(self.operation, key);
    }

    fn add_for(&mut self, operation: Option<usize>, key: &[u8]) {
        let Some(keys) = &mut self.keys else {
            return;
        };
        let is_same = |last: &ChangedKey| last.operation == operation && last.key == key;
        if keys.last().is_some_and(is_same) {
            return;
        }

        self.bytes += KEY_BYTES + key.len();
        if self.bytes > MAX_BYTES {
            self.keys = None;
        } else {
            let key = Bytes::copy_from_slice(key);
            keys.push(ChangedKey { key, operation });
        }
    }
}

impl Store {
    /// Attributes the following changes to the operation at this position of the entry's series.
    pub(crate) fn note_operation(&mut self, position: usize) {
        if let Some(changes) = &mut self.changes {
            changes.operation = Some(position);
        }
    }

    /// Notes that a key has expired or was evicted, which no operation has asked for.
    pub(crate) fn note_unasked_removal(&mut self, key: &[u8]) {
        if let Some(changes) = &mut self.changes {
            changes.add_for(None, key);
        }
    }

    pub(crate) fn note_all_changed(&mut self) {
        if let Some(changes) = &mut self.changes {
            changes.keys = None;
        }
    }
}

impl Cache {
    /// Begins to collect the keys that this command changes. Call [`Cache::take_changes`] as soon
    /// as it is applied.
    #[doc(hidden)]
    pub fn collect_changes(&mut self, index: Index, command: &LogCommand) {
        let request = match command {
            LogCommand::Apply(apply) => Some((apply.session, apply.sequence)),
            _ => None,
        };
        self.state.store.changes = Some(Box::new(ChangedKeys {
            index,
            request,
            keys: Some(Vec::new()),
            operation: None,
            bytes: 0,
        }));
    }

    /// Ends the collection. Returns `None` if there was none, or no key has changed.
    #[doc(hidden)]
    pub fn take_changes(&mut self) -> Option<Box<ChangedKeys>> {
        let changes = self.state.store.changes.take();
        changes.filter(|changes| changes.keys.as_ref().is_none_or(|keys| !keys.is_empty()))
    }
}
