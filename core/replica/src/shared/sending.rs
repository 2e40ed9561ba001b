//! How messages leave a server.

use super::Shared;
use crate::io::{Effects, EntryRead, Envelope};
use crate::log_identity::history_name::HistoryName;
use flotilla_raft::{Message, StoredEntries};
use flotilla_types::NodeId;

const ON_DISK: &str = "the disk has all that memory lacks of the log";

impl Shared {
    /// Addresses a message, and adds what it says about this server's history.
    pub(crate) fn envelope(&self, to: NodeId, message: Message) -> Envelope {
        let proof = self.proof_for(&message);
        let name = proof.map_or_else(|| self.history_name(), HistoryName::Proof);
        Envelope {
            history: name.encode(self.member.cluster),
            from: self.member.node,
            from_incarnation: self.raft.incarnation(),
            to,
            to_incarnation: self.raft.min_incarnation_of(to),
            message,
        }
    }

    /// Hands the messages of consensus to the host. One whose entries are only on the disk becomes
    /// a read.
    pub(crate) fn send(&mut self, out: &mut Effects) {
        self.extend_history();
        let mut messages = std::mem::take(&mut self.output.messages);
        for (to, message) in messages.drain(..) {
            let envelope = self.envelope(to, message);
            if let Message::AppendRequest(append) = &envelope.message
                && append.to_read > 0
            {
                let entries = self.log_queue.wal().find(append.previous.index.next());
                let entries = entries.expect(ON_DISK);
                out.reads.push(EntryRead { envelope, entries });
            } else {
                out.messages.push(envelope);
            }
        }

        // Keeps the buffer.
        self.output.messages = messages;
    }

    /// Lets a leader send further entries that are only on its disk, by telling consensus how they
    /// are grouped there.
    pub(crate) fn read_ahead(&mut self) {
        let wal = self.log_queue.wal();
        let stretch = |index| {
            let (first, last, bytes) = wal.stretch(index).expect(ON_DISK);
            StoredEntries { first, last, bytes }
        };
        self.raft.read_ahead(&stretch, &mut self.output);
    }
}
