//! What the host must do after an input.
//!
//! A server does no I/O. It adds messages, records and answers to an `Output`, and the host carries
//! them out. Every message there may leave at once: one that needs the disk appears only when its
//! record is durable.

use crate::{Entry, Event, Message};
use flotilla_types::{Index, NodeId, Position, Rope, Term};
use serde::{Deserialize, Serialize};

/// Which events a host wants.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum EventLevel {
    /// Elections, snapshots and problems: few, whatever the load.
    Rare,
    /// All events, including those that come with each entry and each request.
    #[default]
    All,
}

/// Everything that a host must do after one input.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Output {
    /// Messages that may leave now.
    pub messages: Vec<(NodeId, Message)>,
    /// Records to write, in order. A host counts them from 1 over the whole run, and reports
    /// that number to [`Raft::on_durable`](super::Raft::on_durable).
    pub records: Vec<Persist>,
    /// The results of reads that [`Raft::read`](super::Raft::read) has begun.
    pub reads: Vec<(ReadId, ReadOutcome)>,
    /// A complete snapshot from the leader. Store it, then call
    /// [`Raft::on_snapshot_stored`](super::Raft::on_snapshot_stored).
    pub received: Option<ReceivedSnapshot>,
    /// Set if the host must restore its state machine from the stored snapshot that ends with
    /// this entry.
    pub installed: Option<Position>,
    /// What happened and why, for logs and metrics. A host may ignore them.
    pub events: Vec<Event>,
    /// Which events the host wants. The host sets it.
    pub level: EventLevel,
    /// Set if a majority has lost data. Stop the server, and don't change its disk.
    pub conflict: Option<CommittedConflict>,
    /// Set by a host that has more inputs for the same moment: the leader sends nothing to its
    /// followers until [`Raft::complete`](super::Raft::complete).
    pub more_inputs: bool,
}

impl Output {
    /// Builds an event that comes with each entry or request, if the host wants it.
    pub fn report(&mut self, event: impl FnOnce() -> Event) {
        if self.level == EventLevel::All {
            self.events.push(event());
        }
    }

    /// Whether the host must carry out this output before it gives the next input.
    #[must_use]
    pub fn is_urgent(&self) -> bool {
        self.received.is_some() || self.installed.is_some() || self.conflict.is_some()
    }
}

/// The leader's log contradicts an entry that is committed here.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, thiserror::Error)]
#[error(
    "the leader {leader} has entry {sent}, but {} {held} is committed here. Unless a server has a bug, a \
     majority of the servers has lost entries from its disks. This disk has everything up to entry {commit}, \
     and may be the only one that does. Copy the disks of all servers before anything else",
    if sent == held { "a different entry" } else { "entry" }
)]
pub struct CommittedConflict {
    pub leader: NodeId,
    pub sent: Position,
    pub held: Position,
    pub commit: Index,
}

/// A record that must survive a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Persist {
    /// The paper's currentTerm and votedFor. It replaces the previous record of its kind.
    HardState { term: Term, vote: Option<NodeId> },
    /// Replaces the entry at its index and everything after it.
    Entry(Entry),
    /// The log begins after this snapshot, which is durable already. Later entries stay.
    Snapshot(Position),
    /// The log begins after this snapshot, and all its entries go.
    Reset(Position),
}

/// A snapshot whose pieces have all arrived. `covers` is its last entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ReceivedSnapshot {
    pub covers: Position,
    pub data: Rope,
}

/// The number by which a host recognizes the result of a read. The host chooses it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ReadId(pub u64);

/// The result of [`Raft::read`](crate::Raft::read).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ReadOutcome {
    /// Answer the read from any state that has applied this index.
    At(Index),
    /// No leader could confirm the read here. Ask another server.
    Failed,
}
