//! How messages leave a server.

use crate::io::{Effects, EntryRead, Envelope};
use crate::log_identity::history_name::HistoryName;
use crate::server::Replica;
use crate::shared::Shared;
use flotilla_raft::{Message, StoredEntries};
use flotilla_types::NodeId;

const ON_DISK: &str = "the disk has all that memory lacks of the log";

pub(crate) fn envelope(shared: &Shared, to: NodeId, message: Message) -> Envelope {
    let proof = shared.proof_for(&message);
    let name = proof.map_or_else(|| shared.history_name(), HistoryName::Proof);
    Envelope {
        cluster: name.encode(shared.member.cluster),
        from: shared.member.node,
        from_incarnation: shared.raft.incarnation(),
        to,
        to_incarnation: shared.raft.min_incarnation_of(to),
        message,
    }
}

impl Replica {
    /// Hands the messages of consensus to the host. One whose entries are only on the disk becomes
    /// a read.
    pub(crate) fn send(&mut self, out: &mut Effects) {
        let shared = &mut self.shared;
        shared.extend_history();
        let mut messages = std::mem::take(&mut shared.output.messages);
        for (to, message) in messages.drain(..) {
            let envelope = envelope(shared, to, message);
            if let Message::AppendRequest(append) = &envelope.message
                && append.to_read > 0
            {
                let entries = shared.log_queue.wal().find(append.previous.index.next());
                let entries = entries.expect(ON_DISK);
                out.reads.push(EntryRead { envelope, entries });
            } else {
                out.messages.push(envelope);
            }
        }

        // Keeps the buffer.
        shared.output.messages = messages;
    }

    /// Lets a leader send further entries that are only on its disk, by telling consensus how they
    /// are grouped there.
    pub(crate) fn read_ahead(&mut self) {
        let wal = self.shared.log_queue.wal();
        let stretch = |index| {
            let (first, last, bytes) = wal.stretch(index).expect(ON_DISK);
            StoredEntries { first, last, bytes }
        };
        self.shared
            .raft
            .read_ahead(&stretch, &mut self.shared.output);
    }
}
