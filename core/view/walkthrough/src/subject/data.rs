//! The data that moves in a step: the messages that it sends, and the entries that it removes.

use super::SubjectBuilder;
use super::round_trip::acknowledged;
use crate::fact::{Asked, Content, Fact, Message};
use flotilla_frame::cluster::replay_to_before;
use flotilla_frame::frame::messages;
use flotilla_frame::model::{
    CarriedSnapshot, EntriesLook, EntriesView, MessageState, RemovedEntries, SnapshotChunk,
    StepMessage,
};
use flotilla_raft::{Event as RaftEvent, Log, Message as RaftMessage};
use flotilla_replica::Event;
use flotilla_sim::{Address, InFlight, MessageKind, Payload, Place, SimEventKind, Step, World};
use flotilla_types::{Index, NodeId, Position};

/// The messages that a fact announces. They may leave after its moment: a vote, for example, waits
/// until the voter's disk has stored it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Announced {
    from: Address,
    kind: MessageKind,
    to: Option<NodeId>,
    /// An entry that the messages must carry or acknowledge.
    entry: Option<Index>,
}

impl Announced {
    fn by(server: NodeId, kind: MessageKind) -> Announced {
        Announced {
            from: Address::Node(server),
            kind,
            to: None,
            entry: None,
        }
    }

    pub(super) fn append(leader: NodeId, entry: Index) -> Announced {
        Announced {
            entry: Some(entry),
            ..Announced::by(leader, MessageKind::Append)
        }
    }

    pub(super) fn acknowledgment(follower: NodeId, leader: NodeId, entry: Index) -> Announced {
        Announced {
            entry: Some(entry),
            ..Announced::by(follower, MessageKind::AppendResponse).only_to(leader)
        }
    }

    pub(super) fn only_to(self, server: NodeId) -> Announced {
        Announced {
            to: Some(server),
            ..self
        }
    }

    pub fn of(fact: &Fact) -> Option<Announced> {
        Some(match fact {
            Fact::TimesOut {
                server,
                is_pre_vote: true,
                ..
            }
            | Fact::Campaigns {
                server,
                is_pre_vote: true,
                ..
            } => Announced::by(*server, MessageKind::PreVoteRequest),
            Fact::TimesOut { server, .. }
            | Fact::Campaigns { server, .. }
            | Fact::StartsElection { server, .. } => {
                Announced::by(*server, MessageKind::VoteRequest)
            }
            Fact::Votes {
                voter, candidate, ..
            } => Announced::by(*voter, MessageKind::VoteResponse).only_to(*candidate),
            Fact::IsBehind { follower, .. } | Fact::LogDiffers { follower, .. } => {
                Announced::by(*follower, MessageKind::AppendResponse)
            }
            Fact::ConfirmsRead { leader, .. } => Announced::by(*leader, MessageKind::Heartbeat),
            Fact::Appends { leader, entry, .. } => Announced::append(*leader, entry.index),
            Fact::Accepts {
                follower,
                leader,
                entries,
            } => Announced::acknowledgment(*follower, *leader, entries.last),
            Fact::Sends(Asked { client, .. }) | Fact::GetsSession { client, .. } => Announced {
                from: Address::Client(*client),
                kind: MessageKind::Request,
                to: None,
                entry: None,
            },
            Fact::Happens(event) => match (event.place, &event.kind) {
                (Place::Node(server), SimEventKind::Replica(Event::Raft(raft))) => {
                    Announced::of_refusal(server, raft)?
                }
                _ => return None,
            },
            _ => return None,
        })
    }

    fn of_refusal(voter: NodeId, event: &RaftEvent) -> Option<Announced> {
        match event {
            RaftEvent::VoteRefused { candidate, .. } => {
                Some(Announced::by(voter, MessageKind::VoteResponse).only_to(*candidate))
            }
            RaftEvent::PreVoteRefused { candidate, .. } => {
                Some(Announced::by(voter, MessageKind::PreVoteResponse).only_to(*candidate))
            }
            _ => None,
        }
    }

    /// Tells whether the messages can still leave after the fact's moment. A client's later request
    /// could be that of another command.
    pub fn may_wait(&self) -> bool {
        matches!(self.from, Address::Node(_))
    }

    pub fn includes(&self, sent: &InFlight) -> bool {
        let carries = |index| match Message::of(sent).content {
            Content::Entries(entries) => (entries.first..=entries.last).contains(&index),
            _ => acknowledged(sent) >= Some(index),
        };
        sent.from == self.from
            && sent.payload.kind() == self.kind
            && self.to.is_none_or(|to| sent.to == Address::Node(to))
            && self.entry.is_none_or(carries)
    }
}

impl SubjectBuilder {
    /// Adds a message that is on the network.
    pub(crate) fn add_sent(&mut self, world: &World, sent: &InFlight) {
        self.add_message(world, sent, messages::state(world, sent));
    }

    /// Adds a message with its content, its sender and its receiver.
    pub(crate) fn add_message(&mut self, world: &World, sent: &InFlight, state: MessageState) {
        let mut message = StepMessage {
            view: messages::message(world, sent, sent.payload.kind()),
            entries: Vec::new(),
            snapshot: None,
            state,
            forwarded: messages::forwarded(world, sent),
        };
        if let Payload::Peer(envelope) = &sent.payload {
            match &envelope.message {
                RaftMessage::AppendRequest(append) => {
                    message.entries = by_term(append.entries.iter().map(|entry| entry.position));
                }
                RaftMessage::SnapshotRequest(piece) if !piece.data.is_empty() => {
                    let length = piece.data.len() as u64;
                    message.snapshot = Some(CarriedSnapshot {
                        last: piece.covers.index.0,
                        bytes: piece.total,
                        chunk: (length < piece.total).then_some(SnapshotChunk {
                            offset: piece.offset,
                            end: piece.offset + length,
                        }),
                    });
                }
                _ => {}
            }
        }

        super::include(&mut self.view.messages, message);
        self.place(sent.from.into()).place(sent.to.into());
        self.servers(messages::forwarder(world, sent).as_slice());
    }

    /// Adds the entries that a step of the simulator has truncated or compacted. `earlier` is any
    /// state before that step.
    pub(crate) fn add_removed(&mut self, earlier: &World, step: &Step) {
        let removed = step.events.iter().find_map(|event| {
            let Place::Node(server) = event.place else {
                return None;
            };
            let SimEventKind::Replica(Event::Raft(raft)) = &event.kind else {
                return None;
            };
            let indexes = match raft {
                RaftEvent::LogTruncated { first, last, .. } => first.index.0..last.index.next().0,
                RaftEvent::LogCompacted {
                    first,
                    entries: count @ 1..,
                    ..
                } => first.0.saturating_sub(*count)..first.0,
                _ => return None,
            };

            let before = replay_to_before(earlier.clone(), step.number)?;
            let log = before.node(server).replica()?.raft().log();
            Some(RemovedEntries {
                server: server.0,
                entries: by_term(indexes.filter_map(|index| position_at(log, Index(index)))),
            })
        });
        self.view.removed.extend(removed);
    }
}

fn position_at(log: &Log, index: Index) -> Option<Position> {
    Some(Position::new(log.term_at(index)?, index))
}

/// Groups consecutive entries by their terms.
fn by_term(positions: impl Iterator<Item = Position>) -> Vec<EntriesView> {
    let mut groups: Vec<EntriesView> = Vec::new();
    for Position { term, index } in positions {
        match groups.last_mut() {
            Some(group) if group.term == term.0 => group.last = index.0,
            _ => groups.push(EntriesView {
                first: index.0,
                last: index.0,
                term: term.0,
                look: EntriesLook::Stored,
                differs: false,
            }),
        }
    }
    groups
}
