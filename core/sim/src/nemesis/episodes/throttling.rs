//! Episodes of a random run in which processes are paused regularly, as under a CPU quota.

use super::Episode;
use crate::scenario::{Action, Operation, ReadPath};
use flotilla_replica::ClientId;
use flotilla_types::{Duration, NodeId};

/// The smallest clock jump. It exceeds every pause, so that no server misses a jump back.
const LEAST_JUMP_MS: u64 = 500;

pub(super) fn throttle(episode: &mut Episode, node: NodeId) {
    let runs = Duration::millis(episode.rng.between(60, 150));
    let stands = Duration::millis(episode.rng.between(20, 300));
    episode.act(Action::Throttle { node, runs, stands });
}

/// Throttles all servers so that none runs for a whole election timeout, then crashes the leader.
pub(super) fn crash_leader(episode: &mut Episode) {
    let runs = Duration::millis(episode.rng.between(70, 95));
    let stands = Duration::millis(episode.rng.between(100, 300));
    let apart = if episode.chance_percent(50) { 0 } else { 100 };
    for node in episode.servers() {
        episode.act(Action::Throttle { node, runs, stands });
        episode.wait_millis(0, apart);
    }
    episode.wait_millis(0, 500);
    episode.act(Action::crash(episode.leader));
}

/// Isolates the leader during its lease, makes clocks jump, and reads by lease. The other servers
/// must not mistake a jump for time that has passed.
pub(super) fn threaten_lease(episode: &mut Episode) {
    let leader = episode.leader;
    let mut throttled = episode.servers();
    throttled.retain(|node| episode.chance_percent(if *node == leader { 30 } else { 70 }));
    for node in &throttled {
        throttle(episode, *node);
    }
    episode.wait_millis(100, 600);

    episode.act(Action::Isolate { node: leader });
    episode.wait_millis(0, 30);
    for node in episode.servers() {
        if episode.chance_percent(if node == leader { 30 } else { 80 }) {
            jump(episode, node);
        }
    }

    let reader = ClientId(episode.world.scenario().clients.count);
    for _ in 0..8 {
        let read = Operation::Get {
            key: "k1".into(),
            node: Some(leader),
            path: ReadPath::Lease,
        };
        episode.act(read.asked_by(reader));
        episode.wait_millis(5, 40);
    }

    episode.wait_millis(300, 1_000);
    episode.act(Action::Heal {});
    for node in throttled {
        episode.act(Action::StopThrottling { node });
    }
    episode.wait_millis(300, 600);
}

fn jump(episode: &mut Episode, node: NodeId) {
    let by = Duration::millis(episode.rng.between(LEAST_JUMP_MS, 2_000));
    let reading = episode.world.node(node).clock().at(episode.world.now());
    let (forward, back) = if episode.chance_percent(70) || reading.0 < by.0 {
        (Some(by), None)
    } else {
        (None, Some(by))
    };
    episode.act(Action::JumpClock {
        node,
        forward,
        back,
    });
}
