//! Chooses the experiments that a walkthrough offers at its end, from the cluster's state alone.
//!
//! A healthy cluster is offered faults. One with a fault is offered its repair, and what makes that
//! repair worth watching: a write that the absent server misses, and then a snapshot.

use super::ending::{has_majority, leader, served};
use super::repairs;
use flotilla_frame::cluster::command_of;
use flotilla_frame::cluster::key::requests;
use flotilla_frame::frame::stage::caches::newest;
use flotilla_frame::model::NextExperiment;
use flotilla_raft::Standing;
use flotilla_replica::Replica;
use flotilla_sim::{Node, Status, World};
use flotilla_types::Index;

const MAX_EXPERIMENTS: usize = 3;

/// Returns the experiments, the most instructive first.
pub(super) fn offered(world: &World) -> Vec<NextExperiment> {
    if world.is_replay() {
        return Vec::new();
    }
    let mut experiments = repairs::offered(world);

    if let Some(leader) = leader(world).filter(|leader| has_majority(world, leader)) {
        let is_healthy = experiments.is_empty();
        if let Some(down) = members(world).find(|node| matches!(node.status(), Status::Down)) {
            add_catch_up(&mut experiments, world, leader, down);
        }
        if is_healthy && can_write(world) && skips_writes(world, leader) {
            experiments.push(NextExperiment::Write);
        }
        experiments.push(NextExperiment::CrashLeader {
            server: leader.id().0,
        });

        let followers = served(world, leader).filter(|replica| replica.id() != leader.id());
        if is_healthy && let Some(follower) = followers.last() {
            experiments.push(NextExperiment::ForeignSnapshot {
                server: follower.id().0,
            });
        }
    }

    if can_write(world) && !experiments.contains(&NextExperiment::Write) {
        experiments.push(NextExperiment::Write);
    }
    experiments.truncate(MAX_EXPERIMENTS);
    experiments
}

/// Returns the servers that belong to the cluster, or all if none runs that could tell.
fn members(world: &World) -> impl Iterator<Item = &Node> {
    let membership = newest(world).map(|replica| replica.raft().membership());
    world.nodes().iter().filter(move |node| {
        membership.is_none_or(|members| members.standing(node.id()) != Standing::NonMember)
    })
}

/// Adds what gives a server that is down more to catch up on.
fn add_catch_up(
    experiments: &mut Vec<NextExperiment>,
    world: &World,
    leader: &Replica,
    down: &Node,
) {
    let last = last_stored(down);
    if last.next() < leader.raft().log().first() {
        // A plain restart already brings it a snapshot.
        return;
    }

    if can_write(world) && !has_missed_write(leader, last) {
        experiments.insert(0, NextExperiment::Write);
    }

    let trailing_entries = world.scenario().server.raft.trailing_entries;
    if leader.applied().index.0.saturating_sub(trailing_entries) > last.0 {
        experiments.push(NextExperiment::RestartAfterSnapshot {
            server: down.id().0,
            leader: leader.id().0,
        });
    }
}

/// Returns the index of the last entry on a server's disk.
pub(super) fn last_stored(node: &Node) -> Index {
    let stored = node.device().stored();
    stored.map_or(Index::ZERO, |disk| disk.last().index)
}

/// Tells whether the leader's log has a client's write after the entry `last`.
pub(super) fn has_missed_write(leader: &Replica, last: Index) -> bool {
    let log = leader.raft().log();
    let mut missed = log.range(last, log.last().index).filter_map(command_of);
    missed.any(|command| !requests(&command).is_empty())
}

/// Tells whether a server would skip the next write, because it has trusted a snapshot that is
/// ahead of the log.
pub(super) fn skips_writes(world: &World, leader: &Replica) -> bool {
    let last = leader.raft().log().last().index;
    served(world, leader).any(|replica| replica.applied().index > last)
}

/// Tells whether the last client, which sends the visitor's writes, has nothing else to do.
pub(super) fn can_write(world: &World) -> bool {
    let client = world.clients().last();
    client.is_some_and(|client| client.in_flight() + client.queued() == 0 && !client.has_workload())
}
