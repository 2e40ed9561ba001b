//! What passes between a replica and its host: inputs, effects, events and errors.

mod client;
pub(crate) mod error;
pub(crate) mod event;
mod model;
pub(crate) mod origin;
pub(crate) mod progress;

pub use client::{Busy, ClientId, Consistency, Outcome, Request, RequestBody, Response, Staleness};
pub use model::{AnswerFlaw, ModelError, ModelRequest, ModelResponse, Score, Scored};

use crate::codec;
use crate::log_identity::history_name::HistoryTag;
use core::any::Any;
use event::Event;
use flotilla_cache::Configure;
use flotilla_raft::{MembershipChange, Message};
use flotilla_storage::{Disk, DiskError, DiskOp, EntryRange, is_snapshot_file};
use flotilla_types::{CalendarTime, Duration, Incarnation, Index, NodeId};
use progress::PeerProgress;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// See [`PeerReport::LIFE`](crate::PeerReport::LIFE).
pub(crate) const REPORT_LIFE: Duration = Duration::secs(2);

/// Something that has happened to a server. The host passes it to
/// [`Replica::step`](crate::Replica::step).
// Recordings store the variants by position. Never reorder them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Input {
    Message(Envelope),
    Request(Request),
    /// This write and all earlier ones of its queue are durable.
    Durable(WriteId),
    /// A write has failed. Part of it may be on the disk.
    WriteFailed {
        write: WriteId,
        error: DiskError,
    },
    /// The time that [`Replica::deadline`](crate::Replica::deadline) returned has come.
    Deadline,
    Operator(OperatorCommand),
    /// The model service answered, or is unreachable.
    Model(ModelResponse),
    /// The host could not read the entries of an [`EntryRead`], or a piece of a snapshot.
    ReadFailed(ReadError),
    /// What the machine's calendar clock shows now. A host passes it in at the start and whenever
    /// the clock was set, as [`Inputs`](crate::Inputs) does, or else never.
    Calendar(CalendarTime),
    /// The progress of another server, from
    /// [`Health::take_inputs`](crate::monitoring::Health::take_inputs).
    PeerProgress {
        from: NodeId,
        progress: PeerProgress,
    },
    /// The host of another server says that its loop is too busy to answer.
    PeerBusy {
        from: NodeId,
    },
    /// The disk of this server or of another one is almost full. It comes from
    /// [`Health::take_inputs`](crate::monitoring::Health::take_inputs) for as long as that lasts.
    LowDiskSpace,
    /// The host could not read a piece of this server's snapshot. The leader then writes a new
    /// one.
    SnapshotUnreadable {
        /// The last entry that the snapshot covers.
        covers: Index,
        error: DiskError,
    },
}

/// A command of a person to one server. Its result is an event.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum OperatorCommand {
    TakeSnapshot,
    /// Transfers leadership to another server. Only the leader accepts it.
    TransferLeadership {
        /// The next leader. `None` means the voter with the most complete log.
        to: Option<NodeId>,
    },
    /// Changes the voters and learners. Only the leader accepts it.
    ChangeMembership(MembershipChange),
    /// The server transfers leadership, answers all requests and makes its data durable.
    ShutDown,
    /// Changes the policy or the capacity through the log. Only the leader accepts it.
    ConfigureCache(Configure),
}

/// What the host must do, in this order. The host clears it afterwards.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Effects {
    /// Messages to other servers. The network may lose, delay, duplicate and reorder them.
    pub messages: Vec<Envelope>,
    /// Messages whose entries the host reads from the disk before it sends them.
    pub reads: Vec<EntryRead>,
    /// Writes to the disk. The host executes them and reports each as [`Input::Durable`] or
    /// [`Input::WriteFailed`].
    pub writes: Vec<Write>,
    pub answers: Vec<Response>,
    /// Requests for the model service. The host reports an answer as [`Input::Model`]. It may
    /// be late or never come.
    pub questions: Vec<ModelRequest>,
    pub events: Vec<Event>,
    /// State that the host drops where that delays nothing: freeing a large one may take as
    /// long as thousands of requests.
    pub discarded: Vec<Discarded>,
}

/// State that a server no longer needs.
#[derive(Clone, Debug)]
#[expect(dead_code, reason = "it is only dropped")]
pub struct Discarded(Arc<dyn Any + Send + Sync>);

impl Discarded {
    pub(super) fn new(state: impl Any + Send + Sync) -> Discarded {
        Discarded(Arc::new(state))
    }
}

/// Discarded state has no effect, so all values are equal.
impl PartialEq for Discarded {
    fn eq(&self, _: &Discarded) -> bool {
        true
    }
}

impl Eq for Discarded {}

impl core::hash::Hash for Discarded {
    fn hash<H: core::hash::Hasher>(&self, _: &mut H) {}
}

impl Effects {
    /// Removes all effects, and keeps the buffers.
    pub fn clear(&mut self) {
        let Effects {
            messages,
            reads,
            writes,
            answers,
            questions,
            events,
            discarded,
        } = self;
        discarded.clear();
        messages.clear();
        reads.clear();
        writes.clear();
        answers.clear();
        questions.clear();
        events.clear();
    }

    /// Leaves out each acknowledgement that the next message includes: one write to the disk often
    /// stores the entries of several appends.
    pub fn merge_acknowledgements(&mut self) {
        self.messages.dedup_by(|later, earlier| {
            let includes = later.includes(earlier);
            if includes {
                std::mem::swap(later, earlier);
            }
            includes
        });
    }

    /// Moves the effects of a later step to the end.
    pub fn append(&mut self, later: &mut Effects) {
        let Effects {
            messages,
            reads,
            writes,
            answers,
            questions,
            events,
            discarded,
        } = later;
        self.discarded.append(discarded);
        self.messages.append(messages);
        self.reads.append(reads);
        self.writes.append(writes);
        self.answers.append(answers);
        self.questions.append(questions);
        self.events.append(events);
    }
}

/// A message between two servers, with its sender and its receiver.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Envelope {
    /// The sender's cluster and history. A server rejects messages of another cluster.
    pub history: HistoryTag,
    pub from: NodeId,
    pub from_incarnation: Incarnation,
    pub to: NodeId,
    /// The receiver's newest incarnation that the sender knows.
    pub to_incarnation: Incarnation,
    pub message: Message,
}

impl Envelope {
    /// Whether `earlier` need not be sent if this one follows it.
    pub(super) fn includes(&self, earlier: &Envelope) -> bool {
        self.to == earlier.to && self.message.includes(&earlier.message)
    }
}

/// A message to a follower that lacks entries which this server has only on its disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct EntryRead {
    pub(super) envelope: Envelope,
    pub(super) entries: EntryRange,
}

/// The host's report that it could not read what a message needs from the disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
#[error("can't read the log from entry {first} on: {error}")]
pub struct ReadError {
    /// The first entry of the message. In
    /// [`Input::ReadFailed`](crate::Input::ReadFailed), a host may also report a piece of
    /// a snapshot, with the last entry that the snapshot covers. The leader then writes a new one.
    pub first: Index,
    pub error: DiskError,
}

impl ReadError {
    /// Tells whether the file that could not be read is a snapshot, and not a part of the log.
    pub(crate) fn is_of_snapshot(&self) -> bool {
        let (DiskError::NotFound { file }
        | DiskError::Full { file }
        | DiskError::Failed { file, .. }) = &self.error;
        is_snapshot_file(file)
    }
}

impl EntryRead {
    /// Returns the message with its entries.
    ///
    /// # Errors
    /// The host reports it as [`Input::ReadFailed`].
    pub fn complete(mut self, disk: &dyn Disk) -> Result<Envelope, ReadError> {
        if let Message::AppendRequest(append) = &mut self.envelope.message {
            let first = append.previous.index.next();
            let stored = self.entries.read(disk, append.to_read);
            let stored = stored.map_err(|error| ReadError { first, error })?;
            append.entries = stored.into_iter().map_while(codec::entry).collect();
            append.to_read = 0;
        }
        Ok(self.envelope)
    }
}

/// Names a write within one run of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct WriteId {
    /// Writes of one queue become durable in order. The queues are independent.
    pub queue: DiskQueue,
    /// Counts the writes of the queue, from 1.
    pub number: u64,
}

/// The queue in which a write waits for the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum DiskQueue {
    /// The write-ahead log: small and urgent.
    Log,
    /// Snapshot files: large, and no client waits for them.
    Snapshot,
}

/// Disk operations in order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Write {
    pub id: WriteId,
    pub ops: Vec<DiskOp>,
}

#[cfg(test)]
mod tests {
    use super::{Effects, ModelRequest};

    #[test]
    fn clearing_effects_removes_all_of_them() {
        let request = ModelRequest {
            run: 1,
            id: 1,
            samples: Vec::new(),
            candidates: Vec::new(),
        };
        let mut effects = Effects {
            questions: vec![request],
            ..Effects::default()
        };
        effects.clear();
        assert_eq!(effects, Effects::default());
    }
}
