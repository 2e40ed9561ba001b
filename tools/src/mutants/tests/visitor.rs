//! Draws the actions of a visitor who keeps playing: dense faults, snapshots, restarts and writes.

use flotilla_core::replica::ClientId;
use flotilla_core::sim::{Action, DiskPart, Operation, Scenario, TimedAction};
use flotilla_core::types::{Duration, Instant, NodeId, Rng};

/// Replaces the actions after `from` by random ones, which go on for `duration`.
pub fn play_on(scenario: &mut Scenario, from: Instant, duration: Duration, rng: &mut Rng) {
    scenario.actions.retain(|timed| timed.at <= from);
    scenario.end = from + duration;

    let longest_gap = 30_000 << rng.below(3);
    let mut at = from;
    while at < scenario.end {
        at = at + Duration::micros(rng.between(1, longest_gap));
        for (after_ms, action) in draw(scenario.nodes, rng) {
            let at = at + Duration::millis(after_ms);
            scenario.actions.push(TimedAction { at, action });
        }
    }

    scenario.actions.retain(|timed| timed.at <= from + duration);
    scenario.actions.sort_by_key(|timed| timed.at);
}

/// Draws a few actions that belong together, each with its delay in milliseconds.
fn draw(nodes: u32, rng: &mut Rng) -> Vec<(u64, Action)> {
    let node = NodeId(rng.between(1, nodes.into()) as u32);
    let later = rng.between(1, 600);
    let snapshot = Action::TakeSnapshot { node };
    let restart = Action::Restart { node };
    let time_out = Action::TimeOut { node };

    match rng.below(20) {
        0 => vec![(0, Action::crash(node)), (later, restart)],
        1 => vec![
            (0, Action::Kill { node }),
            (later, restart),
            (later + 1, time_out),
        ],
        2 | 3 => vec![(0, Action::Isolate { node }), (later, Action::Heal {})],
        4..=6 => vec![(0, time_out)],
        7..=9 => vec![(0, snapshot)],
        10 | 11 => {
            let part = DiskPart::Snapshot;
            let hang = Action::HangDiskPart { node, part };
            vec![
                (0, hang),
                (1, snapshot),
                (later, Action::ResumeDisk { node }),
            ]
        }
        12 => vec![
            (0, Action::HangDisk { node }),
            (later, Action::ResumeDisk { node }),
        ],
        13 => {
            let others = (1..=nodes).map(NodeId).filter(|other| *other != node);
            let change = Action::ChangeMembership {
                voters: others.collect(),
                learners: vec![node],
            };
            let change_back = Action::ChangeMembership {
                voters: (1..=nodes).map(NodeId).collect(),
                learners: Vec::new(),
            };
            vec![(0, change), (later, change_back)]
        }
        14 if rng.below(4) == 0 => {
            let damage = match rng.below(2) {
                0 => Action::WipeDisk { node },
                _ => Action::AddForeignSnapshot { node },
            };
            vec![(0, Action::crash(node)), (1, damage), (later + 1, restart)]
        }
        _ => {
            let put = Operation::Put {
                key: format!("k{}", rng.below(4)),
                value: later.to_string(),
                ttl: None,
            };
            vec![(0, put.asked_by(ClientId(1)))]
        }
    }
}
