//! The unsent messages that several connections share. Each counts once toward the limit.

use bytes::Bytes;
use std::collections::{BTreeMap, VecDeque};

#[derive(Debug, Default)]
pub(super) struct SharedMessages {
    /// How often each message is held.
    holders: BTreeMap<Place, usize>,
    /// The messages of each connection, oldest first. They keep their places from being reused.
    by_connection: BTreeMap<i64, VecDeque<Bytes>>,
}

/// The address and the length of a message, which its clones have in common.
type Place = (usize, usize);

fn place(message: &Bytes) -> Place {
    (message.as_ptr().addr(), message.len())
}

impl SharedMessages {
    pub(super) fn bytes_of(&self, id: i64) -> usize {
        let messages = self.by_connection.get(&id).into_iter().flatten();
        messages.map(Bytes::len).sum()
    }

    /// Adds a message to those of a connection. Returns the bytes that nobody has held before.
    pub(super) fn hold(&mut self, id: i64, message: &Bytes) -> usize {
        let messages = self.by_connection.entry(id).or_default();
        messages.push_back(message.clone());
        let holders = self.holders.entry(place(message)).or_default();
        *holders += 1;
        if *holders == 1 { message.len() } else { 0 }
    }

    /// Releases up to `count` of a connection's oldest messages. Returns the bytes that nobody
    /// holds any more.
    pub(super) fn release(&mut self, id: i64, count: usize) -> usize {
        let Some(messages) = self.by_connection.get_mut(&id) else {
            return 0;
        };

        let mut freed = 0;
        for message in messages.drain(..count.min(messages.len())) {
            let holders = self.holders.remove(&place(&message)).unwrap_or(1) - 1;
            if holders == 0 {
                freed += message.len();
            } else {
                self.holders.insert(place(&message), holders);
            }
        }
        if messages.is_empty() {
            self.by_connection.remove(&id);
        }
        freed
    }
}
