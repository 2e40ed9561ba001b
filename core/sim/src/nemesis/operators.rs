//! Draws operators' actions for random runs: changes of level and settings, and mistakes such as a
//! wrong calendar, a mistyped cluster id or a restored old disk.

use super::faults::{Fault, without_undo};
use super::{FaultKind, pick, random_subset, requests};
use crate::{Action, Node, Operation, World};
use flotilla_cache::{EvictionPolicy, PolicyKind};
use flotilla_types::{Duration, Level, NodeId, Rng};

const OLD_COPY: &str = "old";

/// Asks for the level `highest`. `None` if the cluster has that one, or has no leader.
pub(super) fn raise(world: &World, highest: Level, rng: &mut Rng) -> Option<Fault> {
    let leader = world.node(world.leader()?).replica()?;
    if leader.level() >= highest {
        return None;
    }
    let client = requests::client_without_queue(world, rng)?;
    let raise = Operation::SetSetting {
        name: "level".into(),
        value: highest.to_string(),
    };
    without_undo(raise.asked_by(client))
}

/// Returns the setting that switches the learned eviction policy to its other way of working
/// (`model_scores`), if the cluster has that policy.
fn toggle_model_scores(world: &World) -> Option<(String, String)> {
    let cache = world.node(world.leader()?).replica()?.cache();
    if cache.policy() != EvictionPolicy::Learned {
        return None;
    }
    let value = cache.parameters().is_some().to_string();
    Some(("model_scores".into(), value))
}

/// Asks for `volatile-lru` in a run that began with a policy of that kind.
fn volatile_lru(world: &World) -> Option<(String, String)> {
    let wanted = EvictionPolicy::VolatileLru;
    let initial_policy = world.scenario().server.cache.policy;
    let current_policy = world.node(world.leader()?).replica()?.cache().policy();
    if initial_policy != wanted.nearest() || current_policy == wanted {
        return None;
    }
    Some(("policy".into(), wanted.name().into()))
}

/// Draws a fault of this kind, or returns `None` if the world's state doesn't allow one now.
pub(super) fn draw(kind: FaultKind, world: &World, rng: &mut Rng) -> Option<Fault> {
    let servers: Vec<NodeId> = world.nodes().iter().map(Node::id).collect();
    match kind {
        FaultKind::WrongCalendar => {
            // It is always the same server, so that wrong calendars stay a minority.
            let node = servers[world.scenario().seed as usize % servers.len()];
            let by = Some(Duration::millis(50 << rng.below(12)));
            let (ahead, behind) = if rng.chance(600_000) {
                (by, None)
            } else {
                (None, by)
            };
            Some(Fault {
                actions: vec![Action::SetCalendar {
                    node,
                    ahead,
                    behind,
                }],
                undo: vec![right_calendar(node)],
            })
        }
        FaultKind::AllCalendarsAhead if rng.chance(200_000) => {
            let ahead = Some(Duration::secs(rng.between(2, 20)));
            let behind = None;
            let set = servers.iter().map(|node| Action::SetCalendar {
                node: *node,
                ahead,
                behind,
            });
            Some(Fault {
                actions: set.collect(),
                undo: servers.into_iter().map(right_calendar).collect(),
            })
        }
        FaultKind::SetSetting => {
            let (name, value) = toggle_model_scores(world)
                .or_else(|| volatile_lru(world))
                .unwrap_or(setting(rng));
            let set = Operation::SetSetting { name, value };
            without_undo(set.asked_by(requests::client_without_queue(world, rng)?))
        }
        FaultKind::EditSetting => {
            let (name, value) = setting(rng);
            let edited = if rng.chance(300_000) {
                servers
            } else {
                vec![pick(rng, &servers)?]
            };
            let edit = |node| Action::EditSetting {
                node,
                name: name.clone(),
                value: value.clone(),
            };
            let edits = edited.iter().copied().map(edit);
            let actions = edits.chain(crashes(world, &edited)).collect();
            Some(Fault {
                actions,
                undo: restarts(&edited).collect(),
            })
        }
        FaultKind::MistypeCluster if rng.chance(400_000) => mistype(world, rng),
        FaultKind::InitAgain if rng.chance(100_000) => {
            let kept = pick(rng, &servers)?;
            if servers.len() <= 2 {
                return None;
            }
            // The server that keeps its data must know its cluster's founding, to tell it from the
            // new one.
            world.node(kept).replica()?.founding()?;
            let others: Vec<NodeId> = servers
                .iter()
                .copied()
                .filter(|node| *node != kept)
                .collect();
            let inits = others.iter().map(|node| Action::Init { node: *node });
            let actions = crashes(world, &servers)
                .chain(inits)
                .chain(restarts(&others));
            Some(Fault {
                actions: actions.collect(),
                undo: restarts(&[kept]).collect(),
            })
        }
        FaultKind::OldCopy if servers.len() == 3 => old_copy(world, &servers),
        FaultKind::OldVolumes if servers.len() > 2 => old_volumes(world, &servers, rng),
        _ => None,
    }
}

pub(super) fn right_calendar(node: NodeId) -> Action {
    let ahead = None;
    let behind = None;
    Action::SetCalendar {
        node,
        ahead,
        behind,
    }
}

fn crashes<'a>(world: &'a World, nodes: &'a [NodeId]) -> impl Iterator<Item = Action> + 'a {
    let powered = nodes.iter().filter(|node| world.node(**node).is_powered());
    powered.map(|node| Action::crash(*node))
}

fn restarts(nodes: &[NodeId]) -> impl Iterator<Item = Action> + '_ {
    nodes.iter().map(|node| Action::Restart { node: *node })
}

fn setting(rng: &mut Rng) -> (String, String) {
    let (name, value) = match rng.below(7) {
        0 => ("capacity_bytes", rng.between(1_024, 6_000)),
        1 => ("batch_operations", rng.between(1, 12)),
        2 => ("batch_bytes", rng.between(100, 1_000)),
        3 => ("key_bytes", rng.between(2, 5)),
        4 => ("expired_per_entry", rng.between(1, 64)),
        5 => ("value_bytes", rng.between(20, 300)),
        _ => {
            let policy = pick(rng, PolicyKind::ALL).unwrap_or(PolicyKind::Lru);
            return ("policy".into(), policy.name().into());
        }
    };
    (name.into(), value.to_string())
}

/// Restarts some servers with a wrong cluster id. They must have stored something, or they could
/// not notice the mistake.
fn mistype(world: &World, rng: &mut Rng) -> Option<Fault> {
    let has_data = |node: &NodeId| {
        world
            .member(*node)
            .is_some_and(|replica| replica.raft().durable_last().0 > 0)
    };
    let servers = world.nodes().iter().map(Node::id).filter(has_data);
    let servers = random_subset(servers, 600_000, rng);
    if servers.is_empty() {
        return None;
    }

    let mistypes = servers
        .iter()
        .map(|node| Action::MistypeCluster { node: *node });
    let actions = crashes(world, &servers)
        .chain(mistypes)
        .chain(restarts(&servers));
    // Correct the configuration at once. The servers keep the wrong id until the undo crashes and
    // restarts them.
    let corrections = servers
        .iter()
        .map(|node| Action::CorrectCluster { node: *node });
    let actions: Vec<Action> = actions.chain(corrections).collect();

    let undo = servers.iter().map(|node| Action::crash(*node)).collect();
    Some(Fault { actions, undo })
}

/// Restores an outdated disk, in two calls. The first copies one follower's disk and isolates the
/// other follower. A later one crashes the leader and restores the copy.
fn old_copy(world: &World, servers: &[NodeId]) -> Option<Fault> {
    let leader = world.leader()?;
    let image = String::from(OLD_COPY);
    let Some(copy) = world.saved_disks().get(&image) else {
        let mut followers = servers.iter().copied().filter(|node| *node != leader);
        let node = followers.next()?;
        let lagging = followers.next()?;
        let actions = vec![
            Action::KeepImage { node, image },
            Action::Isolate { node: lagging },
        ];
        return Some(Fault {
            actions,
            undo: Vec::new(),
        });
    };

    let node = copy.of;
    let is_old = world.now().since(copy.saved_at) > Duration::millis(700);
    if !is_old || node == leader {
        return None;
    }

    let stopped = [leader, node];
    let restore = [
        Action::RestoreImage { node, image },
        Action::Restart { node },
        Action::Heal {},
    ];
    let actions = crashes(world, &stopped).chain(restore).collect();
    Some(Fault {
        actions,
        undo: restarts(&[leader]).collect(),
    })
}

/// Puts old disks back under a majority. The first call copies the disks, and later ones restore
/// the copies. The other servers crash or are cut off, and return to the new leader.
fn old_volumes(world: &World, servers: &[NodeId], rng: &mut Rng) -> Option<Fault> {
    let seed = world.scenario().seed;
    let mut rotated = servers.to_vec();
    rotated.rotate_left(seed as usize % servers.len());
    let (majority, others) = rotated.split_at(servers.len() / 2 + 1);

    let image = |node: NodeId| format!("volume-{node}");
    let copies = majority.iter().map(|&node| Action::KeepImage {
        node,
        image: image(node),
    });
    let Some(copy) = world.saved_disks().get(&image(majority[0])) else {
        // A copy from before the founding would begin another cluster.
        world.leader()?;
        return Some(Fault {
            actions: copies.collect(),
            undo: Vec::new(),
        });
    };

    // The older the copies, the longer the new leader's log stays behind the others' snapshots.
    let age = Duration::millis(700 << (seed / 2 % 4));
    let are_others_running = others.iter().all(|node| world.member(*node).is_some());
    if world.now().since(copy.saved_at) < age || !are_others_running {
        return None;
    }

    let (mut actions, undo): (Vec<Action>, Vec<Action>) = if rng.chance(700_000) {
        (crashes(world, others).collect(), restarts(others).collect())
    } else {
        let groups = vec![majority.to_vec(), others.to_vec()];
        (vec![Action::Partition { groups }], vec![Action::Heal {}])
    };
    actions.extend(crashes(world, majority));
    actions.extend(majority.iter().map(|&node| Action::RestoreImage {
        node,
        image: image(node),
    }));
    // Copying them again begins the wait for the next restore.
    actions.extend(copies.chain(restarts(majority)));
    Some(Fault { actions, undo })
}
