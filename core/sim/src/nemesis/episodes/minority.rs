//! Episodes (lasting faults of a random run) that leave a minority of the servers faulty.

use super::Episode;
use super::links::Link;
use super::throttling::throttle;
use crate::nemesis::pick;
use crate::scenario::Action;
use flotilla_types::NodeId;

/// Makes one server faulty, or two of five. More often than not, the leader is among them.
pub(super) fn weaken(episode: &mut Episode) {
    let first = if episode.chance_percent(60) {
        episode.leader
    } else {
        episode.follower()
    };
    let mut others = episode.others(first);
    let tolerates_two = others.len() >= 4;
    // A slow connection affects a whole site, so the second server must be in the same one.
    for site in episode.world.scenario().sites.values() {
        others.retain(|other| site.contains(other) || !site.contains(&first));
    }
    let drawn = pick(episode.rng, &others);
    let second = if tolerates_two { drawn } else { None };

    // Some faults find the cluster at rest after its first election, and others don't.
    episode.wait_millis(0, 1_500);
    for node in [first].into_iter().chain(second) {
        fail(episode, node);
        episode.wait_millis(0, 500);
    }
}

/// Gives a server a random lasting fault.
pub(super) fn fail(episode: &mut Episode, node: NodeId) {
    match episode.rng.below(9) {
        0..3 => episode.act(Action::HangDisk { node }),
        3 => Link::slow(episode.rng).apply_to(episode, node),
        4 => throttle(episode, node),
        5 => episode.act(Action::Isolate { node }),
        6 => episode.act(Action::crash(node)),
        7 => {
            let is_mute = episode.chance_percent(50);
            for other in episode.others(node) {
                let (from, to) = if is_mute {
                    (node, other)
                } else {
                    (other, node)
                };
                episode.act(Action::Cut { from, to });
            }
        }
        _ => episode.act(Action::Pause { node }),
    }
}

/// Slows all disks alike, so that a sync takes up to 1.6 s.
pub(super) fn slow_all_disks(episode: &mut Episode) {
    let factor = episode.rng.between(50, 200) as u32;
    for node in episode.servers() {
        episode.act(Action::SlowDisk { node, factor });
    }
}
