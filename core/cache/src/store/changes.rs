//! Collects the keys that a log entry changes and reads, in order, for client-side caching.
//!
//! Every change of a key passes through the store, so none is missed. The collection is local to a
//! server, and affects no result, work or digest. A rollback removes its part of it.

use super::omitted_keys::OmittedKeys;
use super::{CachedKey, Store};
use crate::log_command::Command;
use crate::{Cache, KeyId, Sequence, SessionId};
use bytes::Bytes;
use flotilla_types::{Index, LogTime};
use std::collections::BTreeMap;

/// The most memory for the changed keys of one entry, and again for the keys that it reads.
const MAX_BYTES: usize = 8 << 20;
/// What a key counts besides its length.
const KEY_BYTES: usize = 64;

/// A key's place in the order of expiry.
pub type Deadline = (LogTime, KeyId);

/// What one log entry has done with keys, in any database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangedKeys {
    pub index: Index,
    request: Option<(SessionId, Sequence)>,
    pub accesses: Vec<KeyAccess>,
    /// The changes that `accesses` has no room for. A rollback leaves them in.
    omitted: OmittedKeys,
    /// The operation that is running, or has run last.
    operation: Option<usize>,
    size: Size,
    /// For each open savepoint, the number of accesses before it and their size.
    savepoints: Vec<(usize, Size)>,
}

/// The bytes of all accesses, including those that were left out at [`MAX_BYTES`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Size {
    changed: usize,
    read: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyAccess {
    /// Empty for a flush.
    pub key: Bytes,
    pub kind: AccessKind,
    /// The position of the operation in its series, or 0 without a series. `None` if the key has
    /// expired or was evicted.
    pub operation: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AccessKind {
    /// A read-only command has named the key.
    Read,
    Change,
    /// The key was removed after this deadline, at which it had already become invisible.
    Expiry(Deadline),
    /// A database was flushed. Its keys are not listed.
    Flush,
}

/// The keys that the scripts of one read outside the log have read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScriptReads {
    pub client: u32,
    pub request: u64,
    /// The last entry that the read has seen.
    pub index: Index,
    /// The keys of each script, by its position among the read's commands. A script with too many
    /// keys is left out.
    pub keys: BTreeMap<usize, Vec<Bytes>>,
}

/// The keys that one command outside the log has read so far.
#[derive(Debug, Default)]
pub(crate) struct ReadKeys {
    keys: Vec<Bytes>,
    bytes: usize,
}

impl ReadKeys {
    pub(crate) fn add(&mut self, key: &Bytes) {
        self.bytes = self.bytes.saturating_add(KEY_BYTES + key.len());
        if self.bytes <= MAX_BYTES {
            self.keys.push(key.clone());
        }
    }

    /// Returns the keys, unless they were too many.
    pub(crate) fn finish(self) -> Option<Vec<Bytes>> {
        (self.bytes <= MAX_BYTES).then_some(self.keys)
    }
}

impl ChangedKeys {
    /// Returns the client's request that the entry has executed. A duplicate is not executed.
    #[must_use]
    pub fn executed(&self) -> Option<(SessionId, Sequence)> {
        self.operation.and(self.request)
    }

    #[must_use]
    pub fn has_changes(&self) -> bool {
        self.size.changed > 0
    }

    /// Tells whether `accesses` lists every change.
    #[must_use]
    pub fn has_all_changes(&self) -> bool {
        self.size.changed <= MAX_BYTES
    }

    /// Tells whether `accesses` may lack the change of a key that begins with `prefix`.
    #[must_use]
    pub fn may_omit(&self, prefix: &[u8]) -> bool {
        !self.has_all_changes() && self.omitted.may_match(prefix)
    }

    #[must_use]
    pub fn has_all_reads(&self) -> bool {
        self.size.read <= MAX_BYTES
    }

    /// Notes an access by the running operation.
    pub(super) fn add(&mut self, kind: AccessKind, key: &[u8]) {
        let operation = self.operation;
        let is_same =
            |last: &KeyAccess| (last.kind, last.operation) == (kind, operation) && last.key == key;
        if self.accesses.last().is_some_and(is_same) {
            return;
        }

        let bytes = match kind {
            AccessKind::Read => &mut self.size.read,
            _ => &mut self.size.changed,
        };
        *bytes = bytes.saturating_add(KEY_BYTES + key.len());
        match kind {
            _ if *bytes <= MAX_BYTES => self.accesses.push(KeyAccess {
                key: Bytes::copy_from_slice(key),
                kind,
                operation,
            }),
            AccessKind::Read => {}
            AccessKind::Change | AccessKind::Expiry(_) => self.omitted.add(key),
            AccessKind::Flush => self.omitted.add_all(),
        }
    }

    pub(super) fn begin(&mut self) {
        self.savepoints.push((self.accesses.len(), self.size));
    }

    pub(super) fn commit(&mut self) {
        self.savepoints.pop();
    }

    pub(super) fn roll_back(&mut self) {
        if let Some((len, size)) = self.savepoints.pop() {
            self.accesses.truncate(len);
            self.size = size;
        }
    }
}

impl Store {
    /// Attributes the following accesses to the operation at this position of the entry's series.
    pub(crate) fn note_operation(&mut self, position: usize) {
        if let Some(changes) = &mut self.changes {
            changes.operation = Some(position);
        }
    }

    pub(crate) fn note_change(&mut self, id: KeyId) {
        if let Some(changes) = &mut self.changes {
            changes.add(AccessKind::Change, self.keys[id.0].key());
        }
    }

    pub(crate) fn note_reads<'a>(&mut self, keys: impl Iterator<Item = &'a Bytes>) {
        if let Some(changes) = &mut self.changes {
            keys.for_each(|key| changes.add(AccessKind::Read, key));
        }
    }

    /// Notes that no operation has asked for the latest removal, which is an expiry or an eviction.
    pub(crate) fn note_unasked_removal(&mut self, id: KeyId, removed: &CachedKey, is_expiry: bool) {
        if let Some(changes) = &mut self.changes
            && changes.has_all_changes()
            && let Some(removal) = changes.accesses.last_mut()
        {
            removal.operation = None;
            if let Some(expires) = removed.expires.filter(|_| is_expiry) {
                removal.kind = AccessKind::Expiry((expires, id));
            }
        }
    }

    /// Stops collecting during a flush. Pass the result to [`Store::end_flush`].
    pub(crate) fn begin_flush(&mut self) -> Option<Box<ChangedKeys>> {
        self.changes.take()
    }

    pub(crate) fn end_flush(&mut self, changes: Option<Box<ChangedKeys>>, has_flushed: bool) {
        self.changes = changes;
        if let Some(changes) = self.changes.as_mut().filter(|_| has_flushed) {
            changes.add(AccessKind::Flush, b"");
        }
    }
}

impl Cache {
    /// Begins to collect the accesses of this command. Call [`Cache::take_changes`] as soon as it
    /// is applied.
    pub fn collect_changes(&mut self, index: Index, command: &Command) {
        let request = match command {
            Command::Apply(apply) => Some((apply.session, apply.sequence)),
            _ => None,
        };
        self.state.store.changes = Some(Box::new(ChangedKeys {
            index,
            request,
            accesses: Vec::new(),
            omitted: OmittedKeys::default(),
            operation: None,
            size: Size::default(),
            savepoints: Vec::new(),
        }));
    }

    /// Ends the collection. Returns `None` if there was none, or if the entry has neither executed
    /// a request nor changed a key.
    pub fn take_changes(&mut self) -> Option<Box<ChangedKeys>> {
        let changes = self.state.store.changes.take();
        changes.filter(|changes| changes.has_changes() || changes.executed().is_some())
    }

    /// Lists the keys whose deadlines follow `after`, in order. It includes expired keys that are
    /// not removed yet.
    pub fn deadlines_after(&self, after: Deadline) -> impl Iterator<Item = (Deadline, &[u8])> {
        let store = &self.state.store;
        let later = store
            .expiries
            .range(after..)
            .skip_while(move |next| **next == after);
        later.map(|(expires, id)| ((*expires, *id), store.keys[id.0].key()))
    }
}
