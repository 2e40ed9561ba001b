//! Three invariants that hold even if disks return from old copies or lose their ends:
//!
//! | name | what must hold |
//! |---|---|
//! | `Stored before OK` | Each server of a quorum had at some time stored that very entry |
//! | `Commits the sender's` | A follower commits only what the sender had at sending time |
//! | `Keeps committed` | Only quarantine takes away what a disk records as committed |
//!
//! Such disks let a term have two leaders, so positions prove nothing. Neither do Raft's own
//! comparisons, which are under test. `history.rs` hashes the entries themselves instead.
//!
//! Entries without a nonce are exempt, because Raft can't tell them apart.

mod history;

use crate::comparisons::Comparisons;
use flotilla_raft::{CommitReason, Event as RaftEvent, Membership, Message};
use flotilla_replica::{DiskQueue, Event, Outcome, Replica};
use flotilla_sim::{MessageId, Payload, Place, SimEventKind, Step, World};
use flotilla_types::{Index, List, NodeId, Position, SmallMap};
use history::{Histories, History, HistoryEntry};

/// The name of the invariant that has failed, and what it saw.
type Wrong = (&'static str, String);

#[derive(Clone, Debug, Default)]
pub(crate) struct TrueCopies {
    histories: Histories,
    servers: SmallMap<NodeId, Server>,
    /// What the sender of each message in flight had, if the message can make its receiver commit.
    in_flight: SmallMap<MessageId, (NodeId, History)>,
    pub(crate) compared: Comparisons,
}

#[derive(Clone, Debug, Default)]
struct Server {
    /// Its log after its latest step, and how much of that it had stored.
    log: History,
    stored: Index,
    /// The same for each earlier log that it has cut, replaced or lost.
    earlier: List<(History, Index)>,
    /// The last entry that it has written to be committed, and the last one for which that write
    /// is durable.
    recording: Option<HistoryEntry>,
    recorded: Option<HistoryEntry>,
    /// Whether any later start may find that its disk has lost data.
    has_hidden_damage: bool,
}

/// What one step has done to the log of a server.
#[derive(Default)]
struct Change {
    has_started: bool,
    has_stopped_itself: bool,
    has_installed: bool,
    truncated_from: Option<Index>,
    /// The last entry of a snapshot that it has begun to write.
    snapshot: Option<Position>,
}

impl TrueCopies {
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<Wrong> {
        let mut wrong = None;
        let mut cut = Vec::new();
        for node in world.nodes().iter().map(|node| node.id()) {
            let Some(change) = self.follow_events(node, step) else {
                continue;
            };
            if change.has_installed || change.truncated_from.is_some() {
                cut.push(node);
            }
            wrong = wrong.or(self.follow_log(world, node, &change));
        }
        wrong.or_else(|| self.follow_messages(world, step, &cut))
    }

    /// Notes what has happened to a server's disk. Returns `None` if the step is not about it.
    fn follow_events(&mut self, node: NodeId, step: &Step) -> Option<Change> {
        let server = self.servers.get_or_default(node);
        let mut change = None;
        for event in step
            .events
            .iter()
            .filter(|event| event.place == Place::Node(node))
        {
            let change: &mut Change = change.get_or_insert_default();
            match &event.kind {
                SimEventKind::Started { .. } => change.has_started = true,
                SimEventKind::Stopped { .. } => change.has_stopped_itself = true,
                SimEventKind::Replica(Event::Raft(RaftEvent::SnapshotInstalled { .. })) => {
                    change.has_installed = true;
                }
                SimEventKind::Replica(Event::Raft(RaftEvent::LogTruncated { first, .. })) => {
                    let earlier = change.truncated_from.unwrap_or(first.index);
                    change.truncated_from = Some(first.index.min(earlier));
                }
                SimEventKind::Replica(Event::SnapshotTaken { covers, .. }) => {
                    change.snapshot = Some(*covers);
                }
                // The log has one write at a time.
                SimEventKind::WriteDurable { write } if write.queue == DiskQueue::Log => {
                    server.recorded = server.recording;
                }
                SimEventKind::DiskRestored { .. }
                | SimEventKind::DiskWiped { .. }
                | SimEventKind::FileTorn { .. }
                | SimEventKind::FileRemoved { .. }
                | SimEventKind::Replica(Event::HistoryQuarantined { .. }) => {
                    (server.recording, server.recorded) = (None, None);
                }
                SimEventKind::BitFlipped { .. }
                | SimEventKind::SyncsWillFail { .. }
                | SimEventKind::Replica(Event::Diverged { .. }) => server.has_hidden_damage = true,
                _ => {}
            }
        }
        change
    }

    /// Reads a server's log again, and reports a committed entry that is gone.
    fn follow_log(&mut self, world: &World, node: NodeId, change: &Change) -> Option<Wrong> {
        let server = self.servers.get_or_default(node);
        let replica = world.member(node);
        let is_rewritten = change.has_started || change.has_installed;
        if is_rewritten || change.truncated_from.is_some() || replica.is_none() {
            let has_several_inputs = world.scenario().network.gather.0 > 0;
            server.retire_log(has_several_inputs || change.has_stopped_itself);
        }

        if replica.is_none() && world.node(node).replica().is_some() {
            // It runs with another cluster's id, so it has quarantined its files.
            (server.recording, server.recorded) = (None, None);
        }
        let replica = replica?;
        if is_rewritten {
            server.log = History::default();
        } else if let Some(first) = change.truncated_from {
            server.log.truncate_from(first);
        }
        let has_unread_entries = server.log.last() != replica.raft().log().last().index;
        self.compared
            .count("Known entries", has_unread_entries.into());
        if let Err(why) = self.histories.read(world, replica, &mut server.log) {
            return Some(("Known entries", format!("{node} {why}")));
        }
        server.stored = replica.raft().durable_last();
        if let Some(covers) = change.snapshot {
            self.histories.begin(node, covers, &server.log);
        }

        // A crash may rightly lose a write that was not durable.
        let defended = match change.has_started {
            true if server.has_hidden_damage => None,
            true => server.recorded,
            false => server.recording,
        };
        server.recording = server.log.get(replica.wal().commit());
        if change.has_started {
            // It may have read more than is durable, from the page cache.
            server.recorded = defended;
        }

        let defended = defended.filter(|entry| entry.has_nonce)?;
        self.compared.count("Keeps committed", 1);
        if server.log.has(defended) {
            return None;
        }
        let index = defended.index;
        let seen = format!("{node} gives up entry {index}, which its disk records as committed");
        Some(("Keeps committed", seen))
    }

    /// Checks the step's commits and replies. The servers in `cut` have removed entries in it.
    fn follow_messages(&mut self, world: &World, step: &Step, cut: &[NodeId]) -> Option<Wrong> {
        let mut delivered = Vec::new();
        for event in &step.events {
            match (event.place, &event.kind) {
                (Place::Node(node), SimEventKind::Sent { message, .. }) => {
                    match world.network().get(*message).map(|sent| &sent.payload) {
                        Some(Payload::Peer(envelope)) => {
                            // What a server had in the middle of its step is not known.
                            if may_commit(&envelope.message) && !cut.contains(&node) {
                                let log = self.servers[&node].log.clone();
                                self.in_flight.insert(*message, (node, log));
                            }
                        }
                        Some(Payload::Response(response)) => {
                            if let Outcome::Applied { index, .. } = response.outcome
                                && let Some(replica) = world.member(node)
                                && let Some(seen) = self.lacks_copies(replica, index)
                            {
                                return Some(("Stored before OK", seen));
                            }
                        }
                        _ => {}
                    }
                }
                (_, SimEventKind::MessageDuplicated { message, copy, .. }) => {
                    let original = self.in_flight.get(message).cloned();
                    self.in_flight.extend(original.map(|sent| (*copy, sent)));
                }
                (_, SimEventKind::MessageLost { message, .. }) => {
                    self.in_flight.remove(message);
                }
                (_, SimEventKind::Delivered { message, .. }) => {
                    delivered.extend(self.in_flight.remove(message));
                }
                (
                    Place::Node(node),
                    SimEventKind::Replica(Event::Raft(RaftEvent::CommitAdvanced {
                        to,
                        why: CommitReason::LeaderCommit { leader, .. },
                        ..
                    })),
                ) if world.member(node).is_some() => {
                    if let Some(seen) = self.commits_other(node, *to, *leader, &delivered) {
                        return Some(("Commits the sender's", seen));
                    }
                }
                _ => {}
            }
        }
        None
    }

    /// Reports an entry that `replica` answers for, although no quorum has ever stored it.
    fn lacks_copies(&mut self, replica: &Replica, index: Index) -> Option<String> {
        let node = replica.id();
        let entry = self.servers[&node].log.get(index)?;
        self.compared
            .count("Stored before OK", entry.has_nonce.into());
        let has_stored = |node: &&NodeId| self.servers[*node].has_stored(entry);
        let is_majority =
            |voters: &[NodeId]| 2 * voters.iter().filter(has_stored).count() > voters.len();
        let has_quorum = |members: &Membership| {
            is_majority(&members.voters)
                && (members.outgoing.is_empty() || is_majority(&members.outgoing))
        };

        // The members may have changed before the entry was committed.
        let raft = replica.raft();
        if !entry.has_nonce
            || has_quorum(raft.membership())
            || has_quorum(raft.membership_at(index))
        {
            return None;
        }
        let copies = self
            .servers
            .keys()
            .filter(has_stored)
            .map(NodeId::to_string);
        Some(format!(
            "{node} answers the write of entry {index}, which was only ever stored by [{}]",
            Vec::from_iter(copies).join(", ")
        ))
    }

    /// Reports a commit of an entry that `leader` had for none of its `delivered` messages.
    fn commits_other(
        &mut self,
        node: NodeId,
        index: Index,
        leader: NodeId,
        delivered: &[(NodeId, History)],
    ) -> Option<String> {
        let entry = self.servers[&node].log.get(index)?;
        let mut sent = delivered
            .iter()
            .filter(|(from, _)| *from == leader)
            .peekable();
        sent.peek()?;
        self.compared
            .count("Commits the sender's", entry.has_nonce.into());

        let mut has_nonce = entry.has_nonce;
        for (_, log) in sent {
            if log.has(entry) {
                return None;
            }
            has_nonce |= log.get(index).is_some_and(|theirs| theirs.has_nonce);
        }
        has_nonce.then(|| {
            format!("{node} commits up to entry {index}, and its leader {leader} has other entries")
        })
    }
}

impl Server {
    /// Remembers what is stored of a log that this step has cut, replaced or lost. If the step
    /// `may_have_stored` more before that, the whole log counts.
    fn retire_log(&mut self, may_have_stored: bool) {
        let mut stored = std::mem::take(&mut self.stored);
        if stored > Index::ZERO && may_have_stored {
            stored = self.log.last();
        }
        if stored > Index::ZERO {
            self.earlier.push_back((self.log.clone(), stored));
        }
    }

    fn has_stored(&self, entry: HistoryEntry) -> bool {
        let is_in = |log: &History, stored: Index| entry.index <= stored && log.has(entry);
        is_in(&self.log, self.stored)
            || self.earlier.iter().any(|(log, stored)| is_in(log, *stored))
    }
}

fn may_commit(message: &Message) -> bool {
    matches!(
        message,
        Message::AppendRequest(_) | Message::ReadIndexResponse(_)
    )
}
