//! How a leader streams entries that are no longer in its memory.
//!
//! Such an append leaves Raft without its entries, and `to_read` tells the host how many to load
//! from the disk. Raft doesn't know their sizes, so by itself it sends one append at a time. A host
//! that can tell the sizes calls `read_ahead`, which fills the follower's window.

use crate::extensions::flow_control::Link;
use crate::{AppendRequest, Message, Output, Progress, ProgressState, Raft};
use flotilla_types::Index;

/// How many appends from the disk may be in flight for each one from memory. A host reads fewer
/// entries at once than a real server's message could carry, by about this factor.
const READS_PER_APPEND: u64 = 8;

/// Entries that a host reads from its disk in one piece.
#[derive(Clone, Copy, Debug)]
pub struct StoredEntries {
    pub first: Index,
    pub last: Index,
    pub bytes: u64,
}

impl Raft {
    /// Announces that the host will call [`Raft::read_ahead`] after each input.
    pub fn expect_read_ahead(&mut self) {
        self.flow.reads_ahead = true;
    }

    /// Sends entries that are only on the disk, as far as each window allows. `locate` says where
    /// an entry is.
    pub fn read_ahead(&mut self, locate: &dyn Fn(Index) -> StoredEntries, out: &mut Output) {
        let first = self.log.first();
        let disk_only = self.log.disk_only();
        if !self.flow.reads_ahead || disk_only < first {
            return;
        }

        let stored = self.durable_last().min(self.commit);
        self.for_each_follower(|raft, follower, link| {
            // Entries from memory follow only once the reads are acknowledged, and meanwhile
            // further ones leave memory. To let the follower catch up, the reads therefore continue
            // up to the last entry that is stored and committed now.
            let is_on_disk = (first..=disk_only).contains(&follower.next);
            if is_on_disk {
                link.read_until = stored;
            }
            if is_on_disk || raft.is_reading(follower, link) {
                raft.read_for(follower, link, locate, out);
            }
        });
    }

    /// Fills one follower's window with appends whose entries the host must read.
    fn read_for(
        &self,
        follower: &mut Progress,
        link: &mut Link,
        locate: &dyn Fn(Index) -> StoredEntries,
        out: &mut Output,
    ) {
        let ProgressState::Replicate { inflight } = &mut follower.state else {
            return;
        };

        let limits = self.append_limits(link);
        let upto = link.read_until;
        while follower.next <= upto {
            if inflight.len() as u64 >= limits.messages * READS_PER_APPEND
                || inflight.bytes() >= limits.bytes
            {
                return link.window.note_unsent(inflight.bytes());
            }

            // Only the size of the whole piece is known, so each entry counts with the average.
            let StoredEntries { first, last, bytes } = locate(follower.next);
            let entry_bytes = bytes.div_ceil(last.since(first) + 1).max(1);
            let fitting = (limits.message_bytes / entry_bytes).clamp(1, self.config.append_entries);
            let to_read = fitting.min(last.min(upto).since(follower.next) + 1);
            let append = AppendRequest {
                to_read,
                ..self.append_from(follower.next, 0, 0)
            };

            let last_sent = append.previous.index.plus(to_read);
            let bytes = to_read * entry_bytes;
            follower.next = last_sent.next();
            inflight.sent(last_sent, bytes);
            link.note_append(last_sent, bytes);
            link.read_last = last_sent;
            link.read_at = self.latest;
            out.messages
                .push((follower.node, Message::AppendRequest(append)));
        }
    }

    /// Whether the host may still be reading entries for the follower. Messages that need no read
    /// would overtake them.
    pub(crate) fn is_reading(&self, follower: &Progress, link: &Link) -> bool {
        let last = link.read_last;
        matches!(follower.state, ProgressState::Replicate { .. })
            && (follower.matched < last && last < follower.next)
            && follower.matched >= self.log.base().index
            && self.latest.since(link.read_at) < self.config.election_timeout_min
    }
}
