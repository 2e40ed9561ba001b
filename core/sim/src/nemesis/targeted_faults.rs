//! Finds the rare moments at which a fault does most harm. Random faults would miss them.

use super::pick;
use crate::network::message_name::MessageName;
use crate::network::{InFlight, Payload};
use crate::scenario::ReadPath;
use crate::world::World;
use flotilla_raft::{Leader, Message, ProgressState, Raft, Role, SnapshotOutcome};
use flotilla_types::{Index, NodeId, Rng};

/// How many reads count as a follower's first. After a restart, it soon uses their numbers again.
const FIRST_READS: u64 = 6;

fn running(world: &World) -> impl Iterator<Item = (NodeId, &Raft)> {
    let nodes = world.nodes().iter();
    nodes.filter_map(|node| Some((node.id(), node.replica()?.raft())))
}

fn campaigns(raft: &Raft) -> bool {
    matches!(raft.role(), Role::Candidate(_) | Role::PreCandidate(_))
}

/// Picks a server that a candidate asks for its vote, if an election is in progress.
pub(super) fn voter(world: &World, rng: &mut Rng) -> Option<NodeId> {
    let candidate = running(world).find(|(_, raft)| campaigns(raft))?.0;
    let voters = running(world).filter(|(node, raft)| *node != candidate && !campaigns(raft));
    let voters: Vec<NodeId> = voters.map(|(node, _)| node).collect();
    pick(rng, &voters)
}

/// Lists every server that believes it leads.
pub(super) fn leaders(world: &World) -> impl Iterator<Item = (NodeId, &Raft, &Leader)> {
    running(world).filter_map(|(node, raft)| match raft.role() {
        Role::Leader(leader) => Some((node, raft, leader)),
        Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
    })
}

fn find_leader(world: &World, matches: impl Fn(&Raft, &Leader) -> bool) -> Option<NodeId> {
    let found = leaders(world).find(|(_, raft, leader)| matches(raft, leader));
    found.map(|(node, ..)| node)
}

/// Finds a leader that has committed nothing of its term.
pub(super) fn new_leader(world: &World) -> Option<NodeId> {
    find_leader(world, |raft, leader| raft.commit() < leader.first_of_term)
}

/// Finds a leader whose newest entry no other server has acknowledged.
pub(super) fn unreplicated_leader(world: &World) -> Option<NodeId> {
    find_leader(world, is_last_unreplicated)
}

/// Finds the leader of figure 8 of the Raft paper: a majority has stored entries of an earlier
/// term, which it must not commit yet, and no other server has an entry of its own term.
pub(super) fn figure_8_leader(world: &World) -> Option<NodeId> {
    let inherits = |leader: &Leader| leader.withheld > Index::ZERO;
    find_leader(world, |raft, leader| {
        inherits(leader) && is_last_unreplicated(raft, leader)
    })
}

/// Tells whether the leader's last entry is uncommitted, and no follower has acknowledged it.
fn is_last_unreplicated(raft: &Raft, leader: &Leader) -> bool {
    let last = raft.log().last().index;
    last > raft.commit()
        && leader
            .progress
            .iter()
            .all(|follower| follower.matched < last)
}

/// Finds a leader that is about to be replaced: another server asks for votes, or takes over.
pub(super) fn outgoing_leader(world: &World) -> Option<NodeId> {
    let leader = world.leader()?;
    let raft = world.node(leader).replica()?.raft();
    let transfers_leadership = match raft.role() {
        Role::Leader(leader) => leader
            .hand_over
            .as_ref()
            .is_some_and(|transfer| transfer.asked),
        Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => false,
    };
    let mut others = running(world);
    let deposed = transfers_leadership || others.any(|(_, raft)| campaigns(raft));
    deposed.then_some(leader)
}

/// Finds a leader and a voter that sticks to it while a candidate asks for its vote.
pub(super) fn sticky_voter(world: &World, rng: &mut Rng) -> Option<(NodeId, NodeId)> {
    let leader = world.leader()?;
    let voter = voter(world, rng).filter(|voter| *voter != leader)?;
    Some((leader, voter))
}

/// Finds a follower's answer in flight: the follower, the leader and the message.
pub(super) fn append_response(world: &World) -> Option<(NodeId, NodeId, MessageName)> {
    answer_to(world, world.leader()?)
}

/// Like `append_response`, but only while another server is about to replace the leader, and a
/// client waits for a read.
pub(super) fn answer_to_old_leader(world: &World) -> Option<(NodeId, NodeId, MessageName)> {
    let leader = outgoing_leader(world)?;
    let candidates = running(world).any(|(_, raft)| matches!(raft.role(), Role::Candidate(_)));
    if !candidates || !is_reading(world, ReadPath::Quorum) {
        return None;
    }
    answer_to(world, leader)
}

/// Finds a follower's response in flight to `leader`, from the latest round of messages.
fn answer_to(world: &World, leader: NodeId) -> Option<(NodeId, NodeId, MessageName)> {
    let follows = |node| {
        let raft = world.node(node).replica().map(|replica| replica.raft());
        raft.is_some_and(|raft| matches!(raft.role(), Role::Follower(_)))
    };
    let answers = world.network().in_flight().filter_map(|message| {
        let Payload::Peer(envelope) = &message.payload else {
            return None;
        };
        let Message::AppendResponse(response) = &envelope.message else {
            return None;
        };
        let from = envelope.from;
        if envelope.to != leader || !follows(from) {
            return None;
        }
        Some((response.round, (from, leader, message.name())))
    });
    let latest = answers.max_by_key(|(round, _)| *round);
    latest.map(|(_, answer)| answer)
}

/// Finds the answer to one of the first reads that a follower has forwarded since it started: the
/// follower, the leader and the message.
pub(super) fn answer_to_reader(world: &World) -> Option<(NodeId, NodeId, MessageName)> {
    world.network().in_flight().find_map(|message| {
        let Payload::Peer(envelope) = &message.payload else {
            return None;
        };
        let is_early = matches!(&envelope.message, Message::ReadIndexResponse(response)
            if response.index.is_some() && response.read.number <= FIRST_READS);
        is_early.then_some((envelope.to, envelope.from, message.name()))
    })
}

/// Tells whether a leader has proposed new members that are not committed yet.
pub(super) fn is_changing(world: &World) -> bool {
    find_leader(world, |raft, _| raft.membership_index() > raft.commit()).is_some()
}

/// Finds a leader that has begun a change of members, which no other server knows yet.
pub(super) fn changing_leader(world: &World) -> Option<NodeId> {
    find_leader(world, |raft, leader| {
        let change = raft.membership_index();
        change > raft.commit()
            && leader
                .progress
                .iter()
                .all(|follower| follower.matched < change)
    })
}

/// Finds the answer of a follower that has installed a snapshot.
pub(super) fn snapshot_response(world: &World) -> Option<MessageName> {
    let mut in_flight = world.network().in_flight();
    let response = in_flight.find(|message| match &message.payload {
        Payload::Peer(envelope) => matches!(
            &envelope.message,
            Message::SnapshotResponse(response)
                if matches!(response.outcome, SnapshotOutcome::Installed { .. })
        ),
        _ => false,
    });
    response.map(InFlight::name)
}

/// Returns the leader if a client waits for a lease read.
pub(super) fn lease_reader(world: &World) -> Option<NodeId> {
    let leader = world.leader()?;
    is_reading(world, ReadPath::Lease).then_some(leader)
}

fn is_reading(world: &World, by: ReadPath) -> bool {
    world.clients().iter().any(|client| {
        let read = client.current().and_then(|(operation, _)| operation.read());
        read.is_some_and(|(_, path)| path == by) && client.paused_until().is_none()
    })
}

/// Finds a leader that is partway through sending a snapshot, and could take a newer one.
pub(super) fn snapshot_sender(world: &World) -> Option<NodeId> {
    let partial = |raft: &Raft| raft.incoming().map(|incoming| incoming.covers.index);
    let partial: Vec<Index> = running(world)
        .filter_map(|(_, raft)| partial(raft))
        .collect();
    find_leader(world, |raft, leader| {
        leader
            .progress
            .iter()
            .any(|follower| match &follower.state {
                ProgressState::Snapshot(transfer) => {
                    let covered = transfer.covers.index;
                    partial.contains(&covered) && covered < raft.commit()
                }
                ProgressState::Probe { .. } | ProgressState::Replicate { .. } => false,
            })
    })
}

/// Picks a server that knows of a change of members that is not complete.
pub(super) fn changing_member(world: &World, rng: &mut Rng) -> Option<NodeId> {
    let changing = running(world).filter(|(_, raft)| {
        let members = raft.membership();
        members.is_joint() || members.wanted.is_some()
    });
    pick(rng, &changing.map(|(node, _)| node).collect::<Vec<_>>())
}

/// Finds the last piece of a snapshot in flight, and the follower that gets it.
pub(super) fn last_piece(world: &World) -> Option<(NodeId, MessageName)> {
    world.network().in_flight().find_map(|message| {
        let Payload::Peer(envelope) = &message.payload else {
            return None;
        };
        let is_last = matches!(&envelope.message, Message::SnapshotRequest(piece)
            if !piece.data.is_empty() && piece.offset + piece.data.len() as u64 == piece.total);
        is_last.then_some((envelope.to, message.name()))
    })
}
