//! Remembers which of a connection's unsent pieces are messages that it shares with others, so that
//! the budget learns when they are sent.

use super::output::SHARED_BYTES;
use crate::clients::budget::Share;
use bytes::Bytes;
use std::collections::VecDeque;

#[derive(Debug, Default)]
pub(super) struct SharedPieces {
    /// The number and the length of each. All pieces of a connection are numbered from 0.
    unsent: VecDeque<(u64, usize)>,
    bytes: usize,
    /// How many pieces have moved into the output.
    moved: u64,
}

impl SharedPieces {
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Adds a message that has `queued` pieces before it. A short one is copied, and not shared.
    pub(super) fn add(&mut self, queued: usize, message: &Bytes, share: &Share) {
        if message.len() >= SHARED_BYTES {
            self.unsent
                .push_back((self.moved + queued as u64, message.len()));
            self.bytes += message.len();
            share.hold(message);
        }
    }

    /// Notes that the output is empty, and takes the next `count` pieces.
    pub(super) fn advance(&mut self, count: usize, share: &Share) {
        let sent = self
            .unsent
            .partition_point(|(number, _)| *number < self.moved);
        if sent > 0 {
            self.bytes -= self.unsent.drain(..sent).map(|(_, len)| len).sum::<usize>();
            share.release(sent);
        }
        self.moved += count as u64;
    }
}
