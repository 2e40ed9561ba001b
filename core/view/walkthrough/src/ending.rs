//! Collects the facts about the cluster at the end of a walkthrough: who leads, whether it has a
//! majority, and whether the caches agree. If the cluster can't go on, they say why.

use super::caches;
use super::fact::Fact;
use flotilla_frame::cluster::connectivity::{NoWinner, any_reaches_majority, are_linked, working};
use flotilla_frame::frame::node_views::stored_last;
use flotilla_frame::frame::stage::caches::newest;
use flotilla_raft::{Membership, Standing};
use flotilla_replica::Replica;
use flotilla_sim::{Node, Prevents, ServerFault, World};
use flotilla_types::{Index, NodeId};
use std::collections::BTreeMap;

#[derive(Clone, Debug)]
pub(super) struct Ending {
    /// Who leads or why none does, and which servers are absent. It is never empty.
    pub cluster: Vec<Fact>,
    /// The faults of members that take part nevertheless.
    pub minor_faults: Vec<Fact>,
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
    let own_fault = world.node(leader.id()).disabling_fault();
    own_fault.is_none_or(|fault| fault.prevents() != Prevents::Participation)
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
                minor_faults: Vec::new(),
                caches: Vec::new(),
                needs_rescue: false,
            };
        }
        let Some(best_informed) = leader(world).or_else(|| newest(world)) else {
            let has_failed = |node: &&Node| node.disabling_fault() != Some(ServerFault::Down);
            let failed = Vec::from_iter(world.nodes().iter().filter(has_failed));
            return Ending {
                cluster: [vec![Fact::AllAreDown], worst_faults(world, &failed)].concat(),
                minor_faults: Vec::new(),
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
        let (present, absent): (Vec<&Node>, Vec<&Node>) = nodes.iter().partition(|node| {
            let is_linked = |leader| are_linked(world, leader, node.id());
            working(node).is_some() && world.leader().is_none_or(is_linked)
        });
        cluster.extend(worst_faults(world, &absent));

        let may_vote = |voter| {
            let mut replicas = running.iter();
            replicas.any(|replica| replica.id() == voter && !replica.raft().is_vote_on_hold())
        };
        Ending {
            cluster,
            minor_faults: worst_faults(world, &present),
            caches: caches::compare(world, &running, nodes.len()),
            needs_rescue: !members.quorum().is_quorum(may_vote),
        }
    }
}

/// Names one fault for each server that has any: that which disables it, or else the most severe
/// one of the server and its link with the leader. Servers with the same fault share a fact.
fn worst_faults(world: &World, nodes: &[&Node]) -> Vec<Fact> {
    let mut of_servers = BTreeMap::<_, Vec<NodeId>>::new();
    let mut of_links = BTreeMap::<_, Vec<NodeId>>::new();
    for node in nodes {
        let id = node.id();
        let own_fault = node.faults().next();
        let link_fault = world.leader().and_then(|leader| {
            let faults = world
                .link_faults(leader, id)
                .chain(world.link_faults(id, leader));
            Some((leader, faults.min()?))
        });

        if let Some((leader, fault)) = link_fault
            && working(node).is_some()
            && own_fault.is_none_or(|own| fault.prevents() < own.prevents())
        {
            of_links.entry((leader, fault)).or_default().push(id);
        } else if let Some(fault) = own_fault {
            of_servers.entry(fault).or_default().push(id);
        }
    }

    let mut facts = Vec::new();
    for (fault, servers) in of_servers {
        facts.push(Fact::HaveFault { servers, fault });
    }
    for ((leader, fault), servers) in of_links {
        facts.push(Fact::HaveLinkFault {
            servers,
            leader,
            fault,
        });
    }
    facts
}

/// Says why no election can succeed, if that is certain.
fn no_winner(world: &World, members: &Membership) -> Option<Fact> {
    // An injected bug can elect a server that Raft's rules would not.
    if world.scenario().mutants.any() {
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

    match NoWinner::find(world) {
        Some(no_winner) => Some(Fact::NoneCanWin(no_winner)),
        None if !any_reaches_majority(world) => Some(Fact::NoneReachesMajority),
        None => world.are_timers_held().then_some(Fact::TimersAreHeld),
    }
}
