//! How messages leave a server, and what every host knows about its connections to other servers:
//! how large a message is, how much may wait, and which heartbeat may overtake.

use super::Replica;
use crate::bootstrap::history_name::HistoryName;
use crate::io::{Effects, EntryRead, Envelope};
use crate::shared::Shared;
use flotilla_raft::{Message, StoredEntries};
use flotilla_types::{Duration, NodeId};
use serde::Serialize;

/// The bytes before each message, for its length and its kind.
const FRAME_BYTES: u64 = 5;

/// The most bytes that may wait for a server that does not read them. Further messages are dropped.
pub const MAX_UNSENT: u64 = 32 << 20;

/// The bytes of a message that takes longer than this count as progress while they arrive.
pub const SLOW_MESSAGE: Duration = Duration::millis(100);

/// The bytes that a message, request or response takes on a connection.
pub fn encoded_size(message: &impl Serialize) -> u64 {
    let size = postcard::serialized_size(message);
    FRAME_BYTES + size.expect("every message can be encoded") as u64
}

/// Whether a further message may wait behind `unsent` bytes. Its own size doesn't count, so that
/// the largest one fits.
#[must_use]
pub fn has_room_behind(unsent: u64) -> bool {
    unsent < MAX_UNSENT
}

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

    /// See [`Raft::repeatable_heartbeat`](flotilla_raft::Raft::repeatable_heartbeat).
    #[must_use]
    pub fn repeatable_heartbeat(&self, to: NodeId) -> Option<Envelope> {
        let heartbeat = self.shared.raft.repeatable_heartbeat(to)?;
        Some(envelope(
            &self.shared,
            to,
            Message::AppendRequest(heartbeat),
        ))
    }
}
