//! Episodes of a random run in which an operator adds, removes and replaces members. Such a request
//! is an *order*, and may come while an earlier one is unfinished.

use super::Episode;
use crate::nemesis::pick;
use crate::scenario::Action;
use flotilla_raft::Membership;
use flotilla_types::NodeId;

pub(super) fn order(episode: &mut Episode) {
    let Some(leader) = episode.world.node(episode.leader).replica() else {
        return;
    };
    let members = leader.raft().membership();
    let mut spare = episode.servers();
    spare.retain(|node| !members.members().contains(node) && !members.retired.contains(node));
    let spare = pick(episode.rng, &spare);
    match members.learners.first() {
        Some(new) => act_during_order(episode, members, *new, spare),
        None => begin(episode, members, spare),
    }
    if episode.chance_percent(15) {
        let node = episode.leader;
        episode.wait_millis(0, 30);
        episode.act(Action::crash(node));
        episode.wait_millis(100, 600);
        episode.act(Action::Restart { node });
    }
    episode.wait_millis(300, 1_500);
}

fn order_members(episode: &mut Episode, add: Option<NodeId>, remove: Option<NodeId>) {
    let add = Vec::from_iter(add);
    let remove = Vec::from_iter(remove);
    episode.act(Action::OrderMembers { add, remove });
}

fn begin(episode: &mut Episode, members: &Membership, spare: Option<NodeId>) {
    let voter = pick(episode.rng, &members.voters);
    let node = match spare {
        Some(node) if members.voters.len() <= 3 || episode.chance_percent(50) => node,
        _ if members.voters.len() > 3 => return order_members(episode, None, voter),
        _ => return,
    };

    let replaced = if voter.is_some() && episode.chance_percent(70) {
        voter
    } else {
        None
    };
    order_members(episode, spare, replaced);
    if episode.chance_percent(70) {
        // The new server dies before it catches up, so the order stays unfinished.
        episode.act(Action::Kill { node });
    }
}

/// Acts while the order to add `new` is unfinished: gives another order, or restarts `new`.
fn act_during_order(
    episode: &mut Episode,
    members: &Membership,
    new: NodeId,
    spare: Option<NodeId>,
) {
    let voter = pick(episode.rng, &members.voters);
    match episode.rng.below(6) {
        0..3 => order_members(episode, None, Some(new)),
        3 => order_members(episode, None, voter),
        4 if spare.is_some() => order_members(episode, spare, None),
        _ => episode.act(Action::Restart { node: new }),
    }
}
