//! The actions of each kind of fault, and the actions that undo it.

use super::FaultKind;
use super::operators;
use super::{in_flight, pick, random_subset, requests, restarts, sometimes, targeted_faults};
use crate::client::Client;
use crate::model_service::ServiceMode;
use crate::node::Node;
use crate::scenario::{Action, Keep};
use crate::world::World;
use flotilla_cache::PolicyKind;
use flotilla_storage::is_snapshot_file;
use flotilla_types::{Duration, NodeId, Rng};

/// The actions of a fault, and the actions that undo it later.
pub(super) struct Fault {
    pub actions: Vec<Action>,
    pub undo: Vec<Action>,
}

/// Draws a fault of this kind, or returns `None` if the world's state doesn't allow one now.
pub(super) fn draw(
    kind: FaultKind,
    world: &World,
    victims: &[NodeId],
    rng: &mut Rng,
) -> Option<Fault> {
    let servers: Vec<NodeId> = world.nodes().iter().map(Node::id).collect();
    let running: Vec<NodeId> = ids(world, |node| node.replica().is_some());
    let stopped: Vec<NodeId> = ids(world, |node| node.replica().is_none());

    match kind {
        FaultKind::Crash => {
            let unsynced = |node: &Node| node.device().disk().unsynced();
            let writing =
                |node: &Node| node.replica().is_some() && !unsynced(node).appends.is_empty();
            let node = pick(rng, &ids(world, writing)).or(pick(rng, &running))?;
            let keep = keep(rng);
            with_undo(Action::Crash { node, keep }, Action::Restart { node })
        }
        FaultKind::CrashLeader => {
            let node = world.leader()?;
            let keep = keep(rng);
            with_undo(Action::Crash { node, keep }, Action::Restart { node })
        }
        FaultKind::CrashVoter => {
            let node = targeted_faults::voter(world, rng)?;
            let keep = keep(rng);
            with_undo(Action::Crash { node, keep }, Action::Restart { node })
        }
        FaultKind::CrashNewLeader => {
            let node = targeted_faults::new_leader(world)?;
            let keep = keep(rng);
            with_undo(Action::Crash { node, keep }, Action::Restart { node })
        }
        FaultKind::Kill => {
            let node = pick(rng, &running)?;
            with_undo(Action::Kill { node }, Action::Restart { node })
        }
        FaultKind::ShutDown => {
            let node = pick(rng, &running)?;
            with_undo(Action::ShutDown { node }, Action::Restart { node })
        }
        FaultKind::Partition => partition(servers, rng),
        FaultKind::PartitionChange if targeted_faults::is_changing(world) => {
            partition(servers, rng)
        }
        FaultKind::PartitionChange => None,
        FaultKind::OneWay => {
            // Half of the cuts begin at the leader, because a follower that can't hear it starts an
            // election.
            let leader = sometimes(world.leader(), 500_000, rng);
            let from = leader.or(pick(rng, &servers))?;
            let to = pick(rng, &servers)?;
            if from == to {
                return None;
            }
            with_undo(Action::Cut { from, to }, Action::Mend { from, to })
        }
        // A single server has no links to cut.
        FaultKind::IsolateLeader
        | FaultKind::IsolateOldLeader
        | FaultKind::IsolateSlowLeader
        | FaultKind::IsolateDuringChange
            if servers.len() <= 1 =>
        {
            None
        }
        FaultKind::IsolateLeader => {
            let node = world.leader()?;
            with_undo(Action::Isolate { node }, Action::Heal {})
        }
        FaultKind::MuteLeader => {
            let node = world.leader()?;
            let others: Vec<NodeId> = servers.into_iter().filter(|other| *other != node).collect();
            let audible = pick(rng, &others)?;
            let cuts = mute(node, audible, others).collect();
            Some(Fault {
                actions: cuts,
                undo: vec![Action::Heal {}],
            })
        }
        FaultKind::IsolateOldLeader => {
            let node = targeted_faults::outgoing_leader(world)?;
            // Its messages arrive, but it receives nothing.
            let others = servers.into_iter().filter(|other| *other != node);
            let cuts = others.map(|from| Action::Cut { from, to: node });
            Some(Fault {
                actions: cuts.collect(),
                undo: vec![Action::Heal {}],
            })
        }
        FaultKind::AlternateLeaders => {
            isolate_instead(targeted_faults::unreplicated_leader(world), &servers)
        }
        FaultKind::IsolateFigure8Leader => {
            isolate_instead(targeted_faults::figure_8_leader(world), &servers)
        }
        FaultKind::RestartVoter => {
            let (leader, node) = targeted_faults::sticky_voter(world, rng)?;
            let kill = Action::Kill { node };
            let restart = Action::Restart { node };
            let isolate = Action::Isolate { node: leader };
            Some(Fault {
                actions: vec![kill, restart, isolate],
                undo: vec![Action::Heal {}],
            })
        }
        FaultKind::RestartReader => {
            let (node, leader, message) = targeted_faults::answer_to_reader(world)?;
            let by = Duration::millis(rng.between(20, 300));
            let delay = Action::Delay { message, by };
            let kill = Action::Kill { node };
            let restart = Action::Restart { node };
            // The cut keeps the follower's new reads waiting, so that the old answer could be
            // mistaken for theirs.
            let from = node;
            let to = leader;
            let actions = vec![delay, kill, restart, Action::Cut { from, to }];
            Some(Fault {
                actions,
                undo: vec![Action::Mend { from, to }],
            })
        }
        FaultKind::LateAnswer | FaultKind::LateAnswerToOldLeader => {
            let (audible, leader, message) = match kind {
                FaultKind::LateAnswer => targeted_faults::append_response(world)?,
                _ => targeted_faults::answer_to_old_leader(world)?,
            };
            let by = Duration::millis(rng.between(10, 300));
            let mut actions = vec![Action::Delay { message, by }];
            actions.extend(mute(leader, audible, servers));
            Some(Fault {
                actions,
                undo: vec![Action::Heal {}],
            })
        }
        FaultKind::IsolateSlowLeader => {
            let leader = world.leader()?;
            let bound = world.scenario().server.raft.clock_drift_ppm.min(900_000) as i64;
            let drifts = |ppm: i64| {
                let ppm_of = move |node| if node == leader { -ppm } else { ppm };
                let drift = move |node| Action::DriftClock {
                    node,
                    ppm: ppm_of(node),
                };
                servers.clone().into_iter().map(drift)
            };
            let mut actions: Vec<Action> = drifts(bound).collect();
            actions.push(Action::Isolate { node: leader });
            Some(Fault {
                actions,
                undo: drifts(0).chain([Action::Heal {}]).collect(),
            })
        }
        FaultKind::Drop => without_undo(Action::Drop {
            message: in_flight(rng, world)?.name(),
        }),
        FaultKind::DropSnapshotResponse => without_undo(Action::Drop {
            message: targeted_faults::snapshot_response(world)?,
        }),
        FaultKind::Delay => without_undo(Action::Delay {
            message: in_flight(rng, world)?.name(),
            by: Duration::millis(rng.between(1, 1_500)),
        }),
        FaultKind::Duplicate => {
            let message = in_flight(rng, world)?;
            if world.is_in_connection(message.id) {
                return None;
            }
            without_undo(Action::Duplicate {
                message: message.name(),
            })
        }
        FaultKind::SlowDisk => {
            let node = pick(rng, &servers)?;
            let factor = rng.between(2, 40) as u32;
            let slow = |factor| Action::SlowDisk { node, factor };
            with_undo(slow(factor), slow(1))
        }
        FaultKind::FailSyncs => {
            let node = pick(rng, &running)?;
            let count = rng.between(1, 3);
            with_undo(Action::FailSyncs { node, count }, Action::Restart { node })
        }
        FaultKind::FullDisk => {
            let node = pick(rng, &running)?;
            let used = world.node(node).device().disk().used();
            let bytes = Some((used + rng.below(4_000)).max(64 << 10));
            let resize = |bytes| Action::ResizeDisk { node, bytes };
            with_undo(resize(bytes), resize(None))
        }
        FaultKind::DamageDisk => without_undo(corrupt_disk(world, pick(rng, victims)?, rng)?),
        FaultKind::Wipe => {
            let lost: Vec<NodeId> = victims
                .iter()
                .copied()
                .filter(|id| stopped.contains(id))
                .collect();
            match pick(rng, &lost) {
                Some(node) => without_undo(Action::WipeDisk { node }),
                // Only a stopped server can be wiped. So crash one now, and let the wipe follow in
                // the place of the undo.
                None => {
                    let node = pick(rng, victims)?;
                    with_undo(Action::crash(node), Action::WipeDisk { node })
                }
            }
        }
        FaultKind::Drift => drift(world, rng, 1),
        FaultKind::DriftBeyond => drift(world, rng, 40),
        FaultKind::Jump => {
            let leader = sometimes(world.leader(), 500_000, rng);
            let node = leader.or(pick(rng, &servers))?;
            without_undo(noticed_jump(world, node, rng))
        }
        FaultKind::JumpDuringRead => {
            let node = targeted_faults::lease_reader(world)?;
            without_undo(noticed_jump(world, node, rng))
        }
        FaultKind::SmallJump => {
            let node = pick(rng, &servers)?;
            let by = Duration::millis(rng.between(1, 600));
            without_undo(jump(world, node, by, rng))
        }
        FaultKind::Snapshot => without_undo(Action::TakeSnapshot {
            node: pick(rng, &running)?,
        }),
        FaultKind::NewerSnapshot => without_undo(Action::TakeSnapshot {
            node: targeted_faults::snapshot_sender(world)?,
        }),
        FaultKind::SnapshotDuringChange => without_undo(Action::TakeSnapshot {
            node: targeted_faults::changing_member(world, rng)?,
        }),
        FaultKind::Transfer => without_undo(Action::TransferLeadership {
            to: sometimes(pick(rng, &servers), 700_000, rng),
        }),
        FaultKind::Membership => without_undo(change_members(servers, victims, rng)),
        FaultKind::IsolateDuringChange => {
            let node = targeted_faults::changing_leader(world)?;
            with_undo(Action::Isolate { node }, Action::Heal {})
        }
        FaultKind::Configure => {
            let policy = pick(rng, PolicyKind::ALL);
            let capacity_bytes = Some(rng.between(1_024, 6_000));
            without_undo(Action::ConfigureCache {
                policy,
                capacity_bytes,
            })
        }
        FaultKind::Model => {
            let mode = pick(rng, ServiceMode::ALL)?;
            let repair = Action::ModelService {
                mode: ServiceMode::Works,
            };
            with_undo(Action::ModelService { mode }, repair)
        }
        FaultKind::Pause => {
            let leader = sometimes(world.leader(), 500_000, rng);
            let node = leader.or(pick(rng, &running))?;
            with_undo(Action::Pause { node }, Action::Resume { node })
        }
        FaultKind::TimeOut => {
            let has_timer = |node: &Node| {
                let timer = node
                    .replica()
                    .and_then(|replica| replica.raft().election_timer());
                timer.is_some() && !node.input_queue().is_paused()
            };
            let node = pick(rng, &ids(world, has_timer))?;
            let time_out = Action::TimeOut { node };
            let Some(from) = sometimes(world.leader(), 500_000, rng) else {
                return without_undo(time_out);
            };
            let cut = Action::Cut { from, to: node };
            Some(Fault {
                actions: vec![cut, time_out],
                undo: vec![Action::Mend { from, to: node }],
            })
        }
        FaultKind::BlockDialing => {
            let node = pick(rng, &servers)?;
            with_undo(Action::BlockDialing { node }, Action::AllowDialing { node })
        }
        FaultKind::SlowServer => {
            let node = pick(rng, &servers)?;
            let factor = rng.between(2, 12) as u32;
            let slow = |factor| Action::SlowServer { node, factor };
            with_undo(slow(factor), slow(1))
        }
        FaultKind::RaiseLevel
        | FaultKind::Reconfigure
        | FaultKind::ForgetfulDisks
        | FaultKind::DamageTail => {
            unreachable!("the nemesis draws it, because it depends on how the run was drawn")
        }
        FaultKind::WrongCalendar
        | FaultKind::AllCalendarsAhead
        | FaultKind::SetSetting
        | FaultKind::EditSetting
        | FaultKind::MistypeCluster
        | FaultKind::InitAgain
        | FaultKind::OldCopy
        | FaultKind::OldVolumes => operators::draw(kind, world, rng),
        FaultKind::LateSnapshot => {
            // The original arrives late, and its copy on time.
            let (_, message) = targeted_faults::last_piece(world)?;
            let by = Duration::millis(rng.between(100, 1_500));
            let actions = vec![Action::Duplicate { message }, Action::Delay { message, by }];
            Some(Fault {
                actions,
                undo: Vec::new(),
            })
        }
        FaultKind::SnapshotDuringTransfer => {
            let (node, message) = targeted_faults::last_piece(world)?;
            let actions = vec![Action::TakeSnapshot { node }, Action::Deliver { message }];
            Some(Fault {
                actions,
                undo: Vec::new(),
            })
        }
        FaultKind::WriteToExpired => without_undo(requests::write_to_expired(world, rng)?),
        FaultKind::PauseClient => {
            let clients = world.clients().iter();
            let active = clients.filter(|client| world.has_open_session(client));
            let active = active.map(Client::id);
            without_undo(Action::PauseClient {
                client: pick(rng, &active.collect::<Vec<_>>())?,
            })
        }
    }
}

/// Chooses a server to stay down, and returns the actions that crash it. It is one whose disk may
/// be corrupt, or else one that has all entries. It may be asked to lead just before.
pub(super) fn last_crash(
    world: &World,
    victims: &[NodeId],
    rng: &mut Rng,
) -> (NodeId, Vec<Action>) {
    let servers = ids(world, |_| true);
    let running = ids(world, |node| node.replica().is_some());
    let last = |node: &Node| Some(node.replica()?.raft().log().last());
    let newest = world.nodes().iter().filter_map(last).max();
    let complete = ids(world, |node| last(node) == newest);
    let node = pick(rng, victims)
        .or(pick(rng, &complete))
        .unwrap_or(servers[0]);
    if !running.contains(&node) {
        return (node, Vec::new());
    }
    let transfer = Action::TransferLeadership { to: Some(node) };
    let transfers = rng.chance(500_000).then_some(transfer);
    let crash = Action::crash(node);
    (node, transfers.into_iter().chain([crash]).collect())
}

fn with_undo(action: Action, undo: Action) -> Option<Fault> {
    Some(Fault {
        actions: vec![action],
        undo: vec![undo],
    })
}

pub(super) fn without_undo(action: Action) -> Option<Fault> {
    Some(Fault {
        actions: vec![action],
        undo: Vec::new(),
    })
}

/// Draws a clock jump that is longer than any timer, so that the server notices it.
fn noticed_jump(world: &World, node: NodeId, rng: &mut Rng) -> Action {
    let least = 2 * world.longest_election_timeout().as_micros();
    let by = Duration::micros(least + rng.below(2_000_000));
    jump(world, node, by, rng)
}

/// Draws the direction of a clock jump. It goes back only if the clock stays above zero.
fn jump(world: &World, node: NodeId, by: Duration, rng: &mut Rng) -> Action {
    let reading = world.node(node).clock().at(world.now());
    let (forward, back) = if rng.chance(500_000) || reading.0 < by.0 {
        (Some(by), None)
    } else {
        (None, Some(by))
    };
    Action::JumpClock {
        node,
        forward,
        back,
    }
}

/// Draws new members. The `victims` stay a minority of the voters, because they may lose their data
/// at any time.
fn change_members(servers: Vec<NodeId>, victims: &[NodeId], rng: &mut Rng) -> Action {
    let mut voters = random_subset(servers.iter().copied(), 650_000, rng);
    for victim in victims {
        let lost = voters.iter().filter(|node| victims.contains(node)).count();
        if 2 * lost >= voters.len() {
            voters.retain(|node| node != victim);
        }
    }
    if voters.is_empty() {
        let mut reliable = servers.clone();
        reliable.retain(|node| !victims.contains(node));
        voters.extend(pick(rng, &reliable));
    }

    let rest: Vec<NodeId> = servers
        .into_iter()
        .filter(|id| !voters.contains(id))
        .collect();
    let learner = sometimes(pick(rng, &rest), 500_000, rng);
    let learners = learner.into_iter().collect();
    Action::ChangeMembership { voters, learners }
}

/// Cuts every link of the leader except the inbound one from `audible`.
fn mute(leader: NodeId, audible: NodeId, servers: Vec<NodeId>) -> impl Iterator<Item = Action> {
    let others = servers.into_iter().filter(move |other| *other != leader);
    others.flat_map(move |other| {
        let cut = |from, to| Action::Cut { from, to };
        let deaf = (other != audible).then_some(cut(other, leader));
        core::iter::once(cut(leader, other)).chain(deaf)
    })
}

/// Heals the network and isolates this leader, so the one before it returns.
fn isolate_instead(leader: Option<NodeId>, servers: &[NodeId]) -> Option<Fault> {
    let node = leader?;
    if servers.len() <= 1 {
        return None;
    }
    let cut_off = vec![Action::Heal {}, Action::Isolate { node }];
    Some(Fault {
        actions: cut_off,
        undo: vec![Action::Heal {}],
    })
}

/// Splits the servers into two random groups. Returns `None` if one is empty.
fn partition(servers: Vec<NodeId>, rng: &mut Rng) -> Option<Fault> {
    let mut one = Vec::new();
    let mut other = Vec::new();
    for node in servers {
        if rng.chance(500_000) {
            one.push(node)
        } else {
            other.push(node)
        }
    }

    if one.is_empty() || other.is_empty() {
        return None;
    }
    let groups = vec![one, other];
    with_undo(Action::Partition { groups }, Action::Heal {})
}

fn ids(world: &World, wanted: impl Fn(&Node) -> bool) -> Vec<NodeId> {
    let nodes = world.nodes().iter().filter(|node| wanted(node));
    nodes.map(Node::id).collect()
}

/// Draws how much of the unsynced data survives a crash.
fn keep(rng: &mut Rng) -> Keep {
    let mut few = || {
        (0..rng.below(3))
            .map(|_| rng.between(1, 6))
            .collect::<Vec<_>>()
    };
    let appends = few();
    let names = few();
    let max = 16 << rng.below(6);
    match rng.below(5) {
        0 => Keep::Nothing,
        1 => Keep::Everything,
        2 => Keep::First {
            bytes: rng.below(max),
            names: rng.below(4),
        },
        3 => Keep::Only { appends, names },
        _ => Keep::Drawn,
    }
}

/// Draws a drift of up to `times` the bound that leases rely on.
fn drift(world: &World, rng: &mut Rng, times: u64) -> Option<Fault> {
    let bound = world.scenario().server.raft.clock_drift_ppm * times;
    let node = pick(rng, &ids(world, |_| true))?;
    let ppm = rng.between(bound / 2, bound.min(900_000)) as i64;
    // The worst case is a slow leader with fast followers.
    let leads = world.leader() == Some(node);
    let ppm = if rng.chance(if leads { 200_000 } else { 700_000 }) {
        ppm
    } else {
        -ppm
    };
    let drift = |ppm| Action::DriftClock { node, ppm };
    with_undo(drift(ppm), drift(0))
}

/// Flips a bit in the older half of a file. It spares the end, because corruption in the last write
/// of a log looks like a write that a crash cut short, and no server can tell them apart.
fn corrupt_disk(world: &World, node: NodeId, rng: &mut Rng) -> Option<Action> {
    let disk = world.node(node).device().disk();
    let files: Vec<(String, u64)> = disk
        .files()
        .filter(|file| file.synced >= 400 || is_snapshot_file(&file.info.name))
        .map(|file| {
            let half = file.synced / 2;
            let until = if is_snapshot_file(&file.info.name) {
                half
            } else {
                half.min(file.last_append)
            };
            (file.info.name, until)
        })
        .filter(|(_, until)| *until > 0)
        .collect();

    let index = rng.below(files.len() as u64) as usize;
    let (file, until) = files.into_iter().nth(index)?;
    Some(Action::Corrupt {
        node,
        file,
        offset: rng.below(until),
        bit: rng.below(8) as u8,
    })
}

/// Returns what is left to do of an action that undoes a fault.
pub(super) fn remaining_undo(undo: Action, world: &World) -> Vec<Action> {
    match undo {
        // A crash is the undo of a mistyped cluster id: the server must start again to read the
        // right one.
        Action::Crash { node, .. } if is_mistyped(world, node) => {
            vec![undo, Action::Restart { node }]
        }
        Action::Crash { node, .. } => remaining_undo(Action::Restart { node }, world),
        undo => Vec::from_iter(is_needed(&undo, world).then_some(undo)),
    }
}

fn is_mistyped(world: &World, node: NodeId) -> bool {
    world.node(node).replica().is_some() && world.member(node).is_none()
}

fn is_needed(undo: &Action, world: &World) -> bool {
    let mut cuts = world.network().cuts();
    let is_down = |node: &NodeId| world.node(*node).replica().is_none();
    match undo {
        Action::Restart { node } | Action::WipeDisk { node } => is_down(node),
        Action::Resume { node } => world.node(*node).input_queue().is_paused(),
        Action::AllowDialing { node } => world.network().is_undialable(*node),
        Action::Heal {} => cuts.next().is_some(),
        Action::Mend { from, to } => cuts.any(|cut| cut == (*from, *to)),
        _ => true,
    }
}

/// Returns the actions that undo every fault and start every server.
pub(super) fn undo_everything(world: &World) -> Vec<Action> {
    let mut actions = Vec::new();
    if world.network().cuts().next().is_some() {
        actions.push(Action::Heal {});
    }

    for node in world.nodes() {
        let id = node.id();
        let disk = node.device().disk();
        if node.device().slowness() != 1 {
            actions.push(Action::SlowDisk {
                node: id,
                factor: 1,
            });
        }
        if node.device().bandwidth().is_some() {
            actions.push(Action::LimitDisk {
                node: id,
                bandwidth: None,
            });
        }
        if world.network().message_limit_at(id).is_some() {
            actions.push(Action::LimitMessages {
                node: id,
                to: None,
                bytes: None,
            });
        }
        if world.network().is_undialable(id) {
            actions.push(Action::AllowDialing { node: id });
        }
        if node.device().hangs_anywhere() {
            actions.push(Action::ResumeDisk { node: id });
        }
        if node.throttle().is_some() {
            actions.push(Action::StopThrottling { node: id });
        }
        if node.input_queue().is_paused() && !node.input_queue().is_paused_by_throttle() {
            actions.push(Action::Resume { node: id });
        }
        if node.input_queue().slowness() != 1 {
            actions.push(Action::SlowServer {
                node: id,
                factor: 1,
            });
        }
        if disk.failing_syncs() > 0 {
            actions.push(Action::FailSyncs { node: id, count: 0 });
        }
        if disk.capacity() != world.scenario().disk.capacity_bytes {
            actions.push(Action::ResizeDisk {
                node: id,
                bytes: None,
            });
        }
        if node.calendar_offset() != 0 {
            actions.push(operators::right_calendar(id));
        }
        if is_mistyped(world, id) {
            actions.extend([Action::crash(id), Action::Restart { node: id }]);
        }
        if node.clock().drift_ppm() != 0 {
            actions.push(Action::DriftClock { node: id, ppm: 0 });
        }
    }

    if world.service().mode() != ServiceMode::Works {
        actions.push(Action::ModelService {
            mode: ServiceMode::Works,
        });
    }
    let busy = world
        .clients()
        .iter()
        .filter(|client| client.has_workload());
    actions.extend(busy.map(|client| Action::StopWorkload {
        client: Some(client.id()),
        // The cluster must also cope with the requests that its faults have held up.
        drain: true,
    }));
    actions.extend(restarts(world));
    actions
}
