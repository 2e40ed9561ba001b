//! Describes the cluster at the end of a walkthrough: who leads, whether it has a majority, and
//! whether the caches agree. If the cluster can't go on, it says why, and what would help.

use super::note::Note;
use crate::explain::{list, number, sentence};
use crate::reach::{NoWinner, are_linked, working};
use crate::screen::stored_last;
use crate::stage::caches::newest;
use flotilla_raft::{Membership, Standing};
use flotilla_replica::Replica;
use flotilla_sim::{Node, World};
use flotilla_types::{Index, NodeId};

#[derive(Clone, Debug)]
pub(super) struct Ending {
    pub note: Note,
    /// Whether the running voters are no majority, so that only an operator's rescue helps if the
    /// others never return.
    pub needs_rescue: bool,
}

/// Returns the working members that a leader reaches, and the leader itself.
pub(super) fn served<'w>(world: &'w World, leader: &Replica) -> impl Iterator<Item = &'w Replica> {
    let members = leader.raft().membership();
    let all = world.nodes().iter().filter_map(working);
    all.filter(move |it| {
        members.standing(it.id()) != Standing::NonMember && are_linked(world, leader.id(), it.id())
    })
}

/// Begins a sentence: `Two of three`, `All three`, `Both`.
pub(super) fn share(part: usize, all: usize) -> String {
    let words = match (part == all, all) {
        (true, 2) => "both".into(),
        (true, 3..) => format!("all {}", number(all as u64)),
        _ => format!("{} of {}", number(part as u64), number(all as u64)),
    };
    sentence(words).trim_end_matches('.').into()
}

fn leader(world: &World) -> Option<&Replica> {
    world.node(world.leader()?).replica()
}

/// Tells whether a leader can commit. It needs no disk of its own for that, but it must run.
fn has_majority(world: &World, leader: &Replica) -> bool {
    let counts = |id| served(world, leader).any(|it| it.id() == id && !it.raft().is_vote_on_hold());
    Absence::of(world.node(leader.id())) != Some(Absence::Paused)
        && leader.raft().membership().quorum().is_quorum(counts)
}

/// Tells whether a leader has a majority, and all servers that it reaches follow it and have stored
/// and applied `entry`.
pub(super) fn is_settled(world: &World, entry: Index) -> bool {
    leader(world).is_some_and(|leader| {
        let follows = |it: &Replica| {
            it.raft().leader() == Some(leader.id())
                && it.applied().term == leader.term()
                && it.applied().index.min(stored_last(it.raft())) >= entry
        };
        has_majority(world, leader) && served(world, leader).all(follows)
    })
}

impl Ending {
    /// Describes a cluster that [`is_settled`].
    pub fn of_settled(world: &World) -> Ending {
        let served = leader(world).into_iter().flat_map(|it| served(world, it));
        Ending::new(world, &Vec::from_iter(served.map(Replica::id)))
    }

    pub fn of_unsettled(world: &World) -> Ending {
        Ending::new(world, &[])
    }

    fn new(world: &World, keeping_up: &[NodeId]) -> Ending {
        let Some(foremost) = leader(world).or_else(|| newest(world)) else {
            let text = "No server leads, and no cache is left. Restart a majority of the servers.";
            return Ending {
                note: Note::new("All servers are down", text),
                needs_rescue: true,
            };
        };
        let id = foremost.id();
        let members = foremost.raft().membership();
        let nodes = world.nodes().iter();
        let nodes =
            Vec::from_iter(nodes.filter(|it| members.standing(it.id()) != Standing::NonMember));

        let note = match world.leader() {
            Some(_) if has_majority(world, foremost) => {
                let title = format!("{id} leads, with a majority");
                Note::new(title, absences(world, id, &nodes)).mark(id)
            }
            Some(_) => {
                let title = format!("{id} leads, but has no majority");
                Note::new(title, absences(world, id, &nodes)).mark(id)
            }
            None => Note::new("No server leads", no_leader(world, members, &nodes)),
        };

        let may_vote = |voter| {
            let mut running = nodes.iter().filter_map(|it| it.replica());
            running.any(|it| it.id() == voter && !it.raft().is_vote_on_hold())
        };
        Ending {
            note: note.and(caches(&nodes, keeping_up)),
            needs_rescue: !world.is_replay() && !members.quorum().is_quorum(may_vote),
        }
    }
}

/// Why a server takes no part.
#[derive(Clone, Copy, PartialEq)]
enum Absence {
    Down,
    Paused,
    DiskHangs,
    CutOff,
}

impl Absence {
    const ALL: [Absence; 4] = [
        Absence::Down,
        Absence::Paused,
        Absence::DiskHangs,
        Absence::CutOff,
    ];

    /// Returns `None` for a server that works, whatever its links do.
    fn of(node: &Node) -> Option<Absence> {
        match node.replica() {
            None => Some(Absence::Down),
            Some(_) if working(node).is_some() => None,
            Some(_) if node.input_queue().is_paused() => Some(Absence::Paused),
            Some(_) => Some(Absence::DiskHangs),
        }
    }

    /// Says that these servers are absent, and what ends that.
    fn sentence(self, servers: &[NodeId]) -> String {
        let (is, them) = if servers.len() == 1 {
            ("is", "it")
        } else {
            ("are", "them")
        };
        let names = list(servers);
        match self {
            Absence::Down => format!("{names} {is} down until you restart {them}."),
            Absence::Paused => format!("{names} {is} paused until you resume {them}."),
            Absence::DiskHangs => format!("{names} can store nothing until you resume the disk."),
            Absence::CutOff => {
                format!("{names} {is} cut off from the leader until you heal the network.")
            }
        }
    }

    fn sentences(nodes: &[&Node], absence: impl Fn(&Node) -> Option<Absence>) -> String {
        let told = Absence::ALL.into_iter().filter_map(|kind| {
            let absent = nodes.iter().filter(|it| absence(it) == Some(kind));
            let servers = Vec::from_iter(absent.map(|it| it.id()));
            (!servers.is_empty()).then(|| kind.sentence(&servers))
        });
        Vec::from_iter(told).join(" ")
    }
}

fn absences(world: &World, leader: NodeId, members: &[&Node]) -> String {
    Absence::sentences(members, |node| {
        let is_cut_off = !are_linked(world, leader, node.id());
        Absence::of(node).or(is_cut_off.then_some(Absence::CutOff))
    })
}

/// Says why no election succeeds.
fn no_leader(world: &World, members: &Membership, nodes: &[&Node]) -> String {
    let voters = members.all_voters();
    let at_work = nodes.iter().filter_map(|it| working(it)).map(Replica::id);
    let at_work = Vec::from_iter(at_work.filter(|it| voters.contains(it)));
    let absent = Absence::sentences(nodes, Absence::of);

    let quorum = members.quorum();
    if !quorum.is_quorum(|it| at_work.contains(&it)) {
        let mut absences = nodes.iter().filter_map(|it| Absence::of(it));
        let are_down = absences.all(|it| it == Absence::Down);
        let down = voters.len() - at_work.len();
        if !are_down || down == 1 || at_work.is_empty() || members.is_joint() {
            return format!("Too few servers work for a majority. {absent}");
        }
        return format!(
            "{} servers are down, so {} can't win. Restart {}.",
            share(down, voters.len()),
            list(&at_work),
            number((quorum.min_size() - at_work.len()) as u64)
        );
    }

    let reaches_majority =
        |own: &NodeId| quorum.is_quorum(|it| at_work.contains(&it) && are_linked(world, *own, it));
    let why = match NoWinner::find(world) {
        Some(no_winner) => no_winner.reason(),
        None if !at_work.iter().any(reaches_majority) => {
            "No server reaches a majority, so none can win. Heal the network.".into()
        }
        None if world.are_timers_held() => "Timers are held. Choose who times out.".into(),
        None => "No election has succeeded yet.".into(),
    };
    format!("{why} {absent}").trim().into()
}

/// Says whether the caches of the running members agree.
fn caches(members: &[&Node], keeping_up: &[NodeId]) -> String {
    let running = Vec::from_iter(members.iter().filter_map(|it| it.replica()));
    let states = running
        .iter()
        .map(|it| (it.id(), it.applied().index, it.cache().content_digest()));
    let states = Vec::from_iter(states);
    let Some(&(foremost, newest, digest)) = states.iter().max_by_key(|it| it.1) else {
        return String::new();
    };

    let others = states.iter().filter(|it| it.2 != digest);
    if let Some((wrong, ..)) = others.clone().find(|it| it.1 == newest) {
        return format!(
            "The caches of {wrong} and {foremost} differ, although both are at entry {newest}."
        );
    }

    // Don't call the followers in `keeping_up` behind: while clients write, they always lag by one
    // append.
    let keeps_up = |id: &NodeId| keeping_up.contains(id);
    let (close, behind): (Vec<_>, Vec<_>) = others.map(|it| it.0).partition(keeps_up);
    match behind[..] {
        [] if !close.is_empty() => {
            "The caches agree, except for writes that are on their way.".into()
        }
        [] if running.len() == 1 => String::new(),
        [] if running.len() == members.len() => "The caches agree.".into(),
        [] => "The running servers' caches agree.".into(),
        [one] => format!("{one}'s cache doesn't have the latest writes yet."),
        ref several => format!(
            "The caches of {} don't have the latest writes yet.",
            list(several)
        ),
    }
}
