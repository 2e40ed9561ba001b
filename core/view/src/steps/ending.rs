//! Collects the facts about the cluster at the end of a walkthrough: who leads, whether it has a
//! majority, and whether the caches agree. If the cluster can't go on, they say why.

use super::caches;
use super::fact::{Absence, Fact};
use crate::reach::{NoWinner, are_linked, working};
use crate::screen::stored_last;
use crate::stage::caches::newest;
use flotilla_raft::{Membership, Standing};
use flotilla_replica::{Replica, StartError};
use flotilla_sim::{Failure, Node, Status, World};
use flotilla_storage::{DiskError, RecoveryError};
use flotilla_types::{Index, NodeId};
use std::collections::BTreeMap;

#[derive(Clone, Debug)]
pub(super) struct Ending {
    /// Who leads or why none does, and which servers are absent. It is never empty.
    pub cluster: Vec<Fact>,
    pub caches: Vec<Fact>,
    /// Whether the running voters are no majority, so that only an operator's rescue helps if the
    /// others never return.
    pub needs_rescue: bool,
}

/// Returns the working members that a leader reaches, and the leader itself.
pub(super) fn served<'w>(world: &'w World, leader: &Replica) -> impl Iterator<Item = &'w Replica> {
    let members = leader.raft().membership();
    let replicas = world.nodes().iter().filter_map(working);
    replicas.filter(move |replica| {
        members.standing(replica.id()) != Standing::NonMember
            && are_linked(world, leader.id(), replica.id())
    })
}

pub(super) fn leader(world: &World) -> Option<&Replica> {
    world.node(world.leader()?).replica()
}

/// Tells whether a leader can commit. It needs no disk of its own for that, but it must run.
pub(super) fn has_majority(world: &World, leader: &Replica) -> bool {
    let counts = |voter| {
        served(world, leader).any(|replica| {
            replica.id() == voter
                && replica.term() <= leader.term()
                && !replica.raft().is_vote_on_hold()
        })
    };
    Absence::of(world.node(leader.id())) != Some(Absence::Paused)
        && leader.raft().membership().quorum().is_quorum(counts)
}

/// Tells whether a leader has a majority, and all servers that it reaches follow it and claim to
/// have stored and applied `entry`.
pub(super) fn is_settled(world: &World, entry: Index) -> bool {
    let Some(leader) = leader(world) else {
        return false;
    };
    has_majority(world, leader)
        && served(world, leader).all(|replica| has_caught_up(replica, leader, entry))
}

/// Tells whether a server follows `leader`, and has persisted and applied `entry`.
fn has_caught_up(replica: &Replica, leader: &Replica, entry: Index) -> bool {
    let applied = replica.applied();
    // A server that has trusted a stale snapshot stays ahead of the log, in another term.
    let is_ahead = applied.index > leader.raft().log().last().index;
    replica.raft().leader() == Some(leader.id())
        && (applied.term == leader.term() || is_ahead)
        && applied.index.min(stored_last(replica.raft())) >= entry
}

impl Ending {
    pub fn of(world: &World) -> Ending {
        // A recording may lack servers, and the reader can't act on those that it has.
        if world.is_replay() {
            return Ending {
                cluster: vec![Fact::Rule(
                    "These are all steps of this part of the recording",
                )],
                caches: Vec::new(),
                needs_rescue: false,
            };
        }
        let Some(best_informed) = leader(world).or_else(|| newest(world)) else {
            let failed = world.nodes().iter().filter_map(|node| {
                let why = Absence::of(node).filter(|why| *why != Absence::Down)?;
                Some((node.id(), why))
            });
            return Ending {
                cluster: [Fact::AllAreDown]
                    .into_iter()
                    .chain(grouped(failed))
                    .collect(),
                caches: Vec::new(),
                needs_rescue: true,
            };
        };
        let members = best_informed.raft().membership();
        let is_member = |node: &&Node| members.standing(node.id()) != Standing::NonMember;
        let nodes = Vec::from_iter(world.nodes().iter().filter(is_member));
        let running = Vec::from_iter(nodes.iter().filter_map(|node| node.replica()));

        let mut cluster = match world.leader() {
            Some(leader) => vec![Fact::Leads {
                leader,
                has_majority: has_majority(world, best_informed),
            }],
            None => Vec::from_iter(
                [Fact::HasNoLeader]
                    .into_iter()
                    .chain(no_winner(world, members)),
            ),
        };
        let absent = nodes
            .iter()
            .filter_map(|node| Some((node.id(), absence(world, node)?)));
        cluster.extend(grouped(absent));

        let may_vote = |voter| {
            let mut replicas = running.iter();
            replicas.any(|replica| replica.id() == voter && !replica.raft().is_vote_on_hold())
        };
        Ending {
            cluster,
            caches: caches::compare(world, &running, nodes.len()),
            needs_rescue: !members.quorum().is_quorum(may_vote),
        }
    }
}

impl Absence {
    /// Returns `None` for a server that works, whatever its links do.
    fn of(node: &Node) -> Option<Absence> {
        let has_limit = node.device().disk().capacity().bytes().is_some();
        match node.status() {
            _ if working(node).is_some() => None,
            Status::Up(_) if node.input_queue().is_paused() => Some(Absence::Paused),
            Status::Up(_) => Some(Absence::DiskHangs),
            Status::Failed(failure) if !is_out_of_space(failure) => Some(Absence::Failed),
            Status::Failed(_) if has_limit => Some(Absence::DiskFull),
            Status::Failed(_) | Status::Down => Some(Absence::Down),
        }
    }
}

fn is_out_of_space(failure: &Failure) -> bool {
    matches!(
        failure,
        Failure::Disk(DiskError::Full { .. })
            | Failure::Start(StartError::Recovery(RecoveryError::Disk(
                DiskError::Full { .. }
            )))
    )
}

fn absence(world: &World, node: &Node) -> Option<Absence> {
    Absence::of(node).or_else(|| {
        let leader = world.leader()?;
        if are_linked(world, leader, node.id()) {
            return None;
        }
        Some(Absence::CutOff { leader })
    })
}

/// Makes one fact of the servers that are absent for the same reason.
fn grouped(absent: impl Iterator<Item = (NodeId, Absence)>) -> impl Iterator<Item = Fact> {
    let mut groups = BTreeMap::<Absence, Vec<NodeId>>::new();
    for (server, why) in absent {
        groups.entry(why).or_default().push(server);
    }
    let groups = groups.into_iter();
    groups.map(|(why, servers)| Fact::AreAbsent { servers, why })
}

/// Says why no election can succeed, if that is certain.
fn no_winner(world: &World, members: &Membership) -> Option<Fact> {
    // An injected bug can elect a server that Raft's rules would not.
    if world.current_scenario().mutants.any() {
        return world.are_timers_held().then_some(Fact::TimersAreHeld);
    }

    let voters = members.all_voters();
    let at_work = world.nodes().iter().filter_map(working).map(Replica::id);
    let at_work = Vec::from_iter(at_work.filter(|id| voters.contains(id)));
    let quorum = members.quorum();
    if !quorum.is_quorum(|voter| at_work.contains(&voter)) {
        if members.is_joint() {
            return None;
        }
        return Some(Fact::TooFewWork {
            voters: voters.len(),
            missing: quorum.min_size() - at_work.len(),
            working: at_work,
        });
    }

    let reaches_majority = |candidate: &NodeId| {
        quorum.is_quorum(|voter| at_work.contains(&voter) && are_linked(world, *candidate, voter))
    };
    match NoWinner::find(world) {
        Some(no_winner) => Some(Fact::NoneCanWin(no_winner)),
        None if !at_work.iter().any(reaches_majority) => Some(Fact::NoneReachesMajority),
        None => world.are_timers_held().then_some(Fact::TimersAreHeld),
    }
}
