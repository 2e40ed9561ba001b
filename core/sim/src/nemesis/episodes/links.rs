//! Episodes (lasting faults of a random run) in which servers have more to send than their links
//! can carry.

use super::Episode;
use super::cluster::{LARGE_WRITERS, writes_of};
use crate::nemesis::pick;
use crate::network::latency::Latency;
use crate::network::{Bandwidth, LinkLimits, Route};
use crate::scenario::{Action, Scenario, Workload};
use flotilla_types::{Duration, NodeId, Rng};

#[derive(Clone, Copy, Debug)]
pub(super) struct Link {
    delay: Duration,
    bandwidth: Bandwidth,
    loss_ppm: Option<u32>,
}

impl Link {
    /// Draws a link of 1 to 8 Mbit/s, with a round trip of up to 300 ms.
    pub(super) fn slow(rng: &mut Rng) -> Link {
        Link {
            delay: Duration::millis(pick(rng, &[1, 10, 50, 100, 150]).unwrap_or(1)),
            bandwidth: Bandwidth(pick(rng, &[1, 1, 2, 4, 8]).unwrap_or(1) * 1_000_000),
            loss_ppm: rng.chance(150_000).then_some(5_000),
        }
    }

    /// Returns the bytes per second that each server gets, if the largest site shares the link.
    pub(super) fn bytes_per_second(self, scenario: &Scenario) -> u64 {
        let sharing = scenario.sites.values().map(Vec::len).max().unwrap_or(1) as u64;
        self.bandwidth.0 / 8 / sharing
    }

    /// Puts the link between this server and all others, or between their sites.
    pub(super) fn apply_to(self, episode: &mut Episode, node: NodeId) {
        let sites = &episode.world.scenario().sites;
        let limits = LinkLimits {
            latency: Some(Latency::Constant(self.delay)),
            bandwidth: Some(self.bandwidth),
            loss_ppm: self.loss_ppm,
        };
        let routes = match sites.iter().find(|(_, nodes)| nodes.contains(&node)) {
            Some((own_site, _)) => {
                let others = sites.keys().filter(|site| *site != own_site);
                Vec::from_iter(others.map(|site| Route::Connection(own_site.clone(), site.clone())))
            }
            None => Vec::from_iter(
                episode
                    .others(node)
                    .into_iter()
                    .map(|to| Route::Link(node, to)),
            ),
        };
        for route in routes {
            episode.act(Action::limit(route, limits.clone()));
        }
    }
}

/// Makes a follower catch up over a slow link, after a wipe or an isolation.
pub(super) fn catch_up(episode: &mut Episode, slow: Link) {
    let node = episode.follower();
    slow.apply_to(episode, node);
    if episode.chance_percent(75) {
        return episode.wipe(node);
    }
    episode.act(Action::Isolate { node });
    episode.wait_millis(1_000, 4_000);
    episode.act(Action::Heal {});
}

/// Interrupts the transfer of a snapshot. Only the leader drops its entries, so a wiped follower
/// needs no snapshot from the next leader.
pub(super) fn interrupt(episode: &mut Episode, slow: Link) {
    let leader = episode.leader;
    let node = episode.follower();

    // The log keeps the entries since the snapshot before the newest, so it takes two snapshots to
    // drop any.
    for _ in 0..2 {
        episode.act(Action::TakeSnapshot { node: leader });
        episode.wait_millis(400, 500);
    }

    slow.apply_to(episode, node);
    episode.wipe(node);
    episode.wait_millis(400, 1_500);

    let successor = episode
        .others(leader)
        .into_iter()
        .find(|other| *other != node);
    match episode.rng.below(4) {
        0 => episode.act(Action::TakeSnapshot { node: leader }),
        1 => {
            episode.act(Action::crash(node));
            episode.act(Action::Restart { node });
        }
        _ => episode.act(Action::TransferLeadership { to: successor }),
    }
}

/// Wipes another follower, but only once the previously wiped server has regained its vote and
/// leads.
pub(super) fn wipe_next(episode: &mut Episode, slow: Link, wiped: &mut Option<NodeId>) {
    if let Some(node) = wiped.filter(|node| *node != episode.leader) {
        let raft = episode
            .world
            .node(node)
            .replica()
            .map(|replica| replica.raft());
        if raft.is_some_and(|raft| raft.commit().0 > 0 && !raft.is_vote_on_hold()) {
            episode.act(Action::TransferLeadership { to: Some(node) });
            episode.wait_millis(300, 600);
        }
        return;
    }
    let node = episode.follower();
    // Behind a slow link, the wiped server knows only the founding members for longer. It could not
    // take over in time, so this is the last wipe.
    if wiped.is_some() && episode.chance_percent(50) {
        slow.apply_to(episode, node);
        episode.wipe(node);
        episode.at = super::FAULTS_END;
        return;
    }
    episode.wipe(node);
    *wiped = Some(node);
    episode.wait_millis(500, 1_500);
}

/// Starts many writers of large values. A link needs up to 40 ms for one value, and longer than an
/// election timeout for those of all writers.
pub(super) fn write_large_values(episode: &mut Episode) {
    let scenario = episode.world.scenario();
    let usual = episode
        .world
        .network()
        .limits(NodeId(1), NodeId(2))
        .bandwidth;
    let time = Duration::millis(episode.rng.between(25, 40));
    let bytes = usual.map_or(0, |bandwidth| bandwidth.bytes_in(time));

    if episode.chance_percent(30) {
        let node = episode.follower();
        Link::slow(episode.rng).apply_to(episode, node);
    }

    episode.wait_millis(1_500, 2_000);
    for writer in 1..=LARGE_WRITERS {
        let workload = Workload {
            duration: Some(Duration::secs(2)),
            ..Workload::new(5, 2)
        };
        episode.act(Action::Workload(writes_of(
            scenario.nodes + writer,
            "large",
            bytes,
            workload,
        )));
    }
}
