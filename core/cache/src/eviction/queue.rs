//! A queue of keys that knows its size in bytes.

use crate::KeyId;
use flotilla_types::NumberMap;
use serde::{Deserialize, Serialize};

/// Keys in order of arrival, the oldest first. Cloning is cheap.
///
/// Each key gets a serial number, so that removal from the middle needs no search.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Queue {
    #[serde(skip)]
    order: NumberMap<KeyId>,
    next: u64,
    #[serde(skip)]
    bytes: u64,
}

impl Queue {
    /// Appends a key and returns its serial number.
    pub(super) fn push(&mut self, id: KeyId, size: u64) -> u64 {
        let serial = self.next;
        self.next += 1;
        self.order.insert(serial, id);
        self.bytes += size;
        serial
    }

    /// Leaves the next serial number unused.
    pub(super) fn skip_place(&mut self) {
        self.next += 1;
    }

    /// Restores a key with its former serial number; false if that is impossible.
    pub(super) fn restore(&mut self, serial: u64, id: KeyId, size: u64) -> bool {
        self.bytes += size;
        self.order.insert(serial, id).is_none() && serial < self.next
    }

    /// Removes the key that has this serial number and size.
    pub(super) fn remove(&mut self, serial: u64, size: u64) {
        let removed = self.order.remove(serial);
        assert!(removed.is_some(), "no key has the serial number {serial}");
        self.bytes -= size;
    }

    /// Adjusts the sum of bytes when a key changes its size.
    pub(super) fn resize(&mut self, from: u64, to: u64) {
        self.bytes = self.bytes - from + to;
    }

    pub(super) fn oldest(&self) -> Option<KeyId> {
        self.order.first().map(|(_, id)| *id)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = KeyId> {
        self.order.values().copied()
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn len(&self) -> u64 {
        self.order.len() as u64
    }

    pub(super) fn is_in_newest_quarter(&self, serial: u64) -> bool {
        self.next - serial <= self.len() / 4
    }

    pub(super) fn is_empty(&self) -> bool {
        self.order.is_empty()
    }
}
