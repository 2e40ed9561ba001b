//! One seed gives one run, and no scenario makes the world panic.

mod add_server;
mod bandwidth;
mod catch_up;
mod clocks;
mod disks;
mod faults;
mod hanging;
mod links;
mod membership;
mod pauses;
mod reconciling;
mod requests;
mod stalls;
mod throttled;
mod timeouts;

use super::World;
use crate::scenario::DiskPart;
use crate::{
    Action, Cause, Clock, DuplicationReason, Keep, Latency, MessageId, MessageName, Operation,
    Place, ReadPath, Scenario, SimEventKind, Step, TimedAction, Timeline, Workload, expectations,
};
use flotilla_replica::ClientId;
use flotilla_storage::Disk;
use flotilla_types::{Duration, Instant, NodeId, Rng, with_header};
use std::sync::Arc;

fn scenario() -> Scenario {
    let text = with_header!(
        "name = \"three\"
        end = \"5s\"
        nodes = 3
        actions = [ { at = \"1s\", do = \"write\", client = 1, keys = 20, prefix = \"k\" } ]"
    );
    Scenario::parse(text).expect("well-formed")
}

fn world(change: impl FnOnce(&mut Scenario)) -> World {
    let mut scenario = scenario();
    change(&mut scenario);
    World::new(Arc::new(scenario))
}

fn run(world: &mut World, until: Duration) -> Vec<Step> {
    let until = Instant::ZERO + until;
    let mut steps = Vec::new();
    while world.next_time().is_some_and(|next| next <= until) {
        steps.extend(world.step());
    }
    steps
}

fn at(ms: u64, action: Action) -> TimedAction {
    let at = Instant(ms * 1_000);
    TimedAction { at, action }
}

/// Any action, possible at this moment or not.
fn any_action(rng: &mut Rng, world: &World) -> Action {
    let nodes = world.scenario().nodes;
    let node = NodeId(rng.between(1, u64::from(nodes)) as u32);
    let client = ClientId(rng.between(1, world.clients().len() as u64) as u32);
    let flying: Vec<MessageName> = world
        .network()
        .in_flight()
        .map(|sent| sent.name())
        .collect();
    let some = rng.below(flying.len() as u64) as usize;
    let message = flying.get(some).copied().unwrap_or(MessageId(1).into());
    let key = format!("k{}", rng.below(10));

    match rng.below(28) {
        24..=27 => any_pace(rng, node, message),
        18..=23 => any_fault(rng, world, node),
        0 | 1 => Action::crash(node),
        2 | 3 => Action::Restart { node },
        4 => Action::Isolate { node },
        5 if nodes > 1 => Action::Cut {
            from: node,
            to: NodeId(node.0 % nodes + 1),
        },
        6 if nodes > 1 => Action::Partition {
            groups: vec![vec![NodeId(1)], (2..=nodes).map(NodeId).collect()],
        },
        7 => Action::Drop { message },
        8 => {
            let by = Duration::micros(rng.between(1, 1_000_000));
            Action::Delay { message, by }
        }
        9 => Operation::Delete { key }.asked_by(client),
        10 => {
            let node = Some(node);
            Operation::Get {
                key,
                node,
                path: ReadPath::default(),
            }
            .asked_by(client)
        }
        11 => {
            let keys = rng.between(1, 30);
            let prefix = "w".into();
            let first = 1;
            Action::Write {
                client,
                keys,
                prefix,
                first,
            }
        }
        12 => Action::TakeSnapshot { node },
        15 => Action::Duplicate { message },
        16 if nodes > 1 => Action::Mend {
            from: node,
            to: NodeId(node.0 % nodes + 1),
        },
        13 => {
            let max = Clock::MAX_DRIFT_PPM;
            let ppm = rng.between(0, 2 * max.unsigned_abs()) as i64 - max;
            Action::DriftClock { node, ppm }
        }
        14 => {
            let by = Some(Duration::micros(rng.between(1, 1_000_000)));
            let (forward, back) = if rng.chance(500_000) {
                (by, None)
            } else {
                (None, by)
            };
            Action::JumpClock {
                node,
                forward,
                back,
            }
        }
        17 => any_request(rng, client, key),
        _ => Action::Heal {},
    }
}

/// An action that pauses, slows or reorders.
fn any_pace(rng: &mut Rng, node: NodeId, message: MessageName) -> Action {
    match rng.below(14) {
        0 | 1 => Action::Pause { node },
        2 | 3 => Action::Resume { node },
        4 => Action::SlowServer {
            node,
            factor: rng.between(1, 12) as u32,
        },
        5 => Action::AlignTimers {},
        6 => Action::SpreadTimers {},
        7 => Action::HangDisk { node },
        8 => Action::ResumeDisk { node },
        9 => Action::Throttle {
            node,
            runs: Duration::millis(rng.between(1, 200)),
            stands: Duration::millis(rng.between(1, 200)),
        },
        10 => Action::StopThrottling { node },
        11 => Action::HangDiskPart {
            node,
            part: [DiskPart::Log, DiskPart::Snapshot, DiskPart::Reads][rng.below(3) as usize],
        },
        12 => Action::LimitMessages {
            node,
            to: None,
            bytes: rng.chance(500_000).then_some(200),
        },
        _ => Action::Deliver { message },
    }
}

/// Any action on the cache.
fn any_request(rng: &mut Rng, client: ClientId, key: String) -> Action {
    let ttl = Some(Duration::millis(rng.between(1, 3_000)));
    let operations = vec![Operation::Increment {
        key: key.clone(),
        add: 1,
    }];

    match rng.below(8) {
        0 => Operation::Touch { key, ttl }.asked_by(client),
        1 => Operation::Increment { key, add: 1 }.asked_by(client),
        2 => Operation::Batch { operations }.asked_by(client),
        3 => Action::ConfigureCache {
            policy: None,
            capacity_bytes: Some(rng.between(1, 4_000)),
        },
        4 => Action::StopWorkload {
            client: None,
            drain: true,
        },
        5 => Action::Workload(Workload {
            duration: Some(Duration::millis(300)),
            read_through: true,
            ttl,
            ..Workload::new(50, 10)
        }),
        6 => Operation::CompareAndSwap {
            key,
            expected: None,
            value: "v".into(),
            ttl,
        }
        .asked_by(client),
        _ => Operation::GetMany {
            of: vec![key],
            node: None,
            path: ReadPath::Log,
        }
        .asked_by(client),
    }
}

/// Any fault of a machine or its disk, possible or not.
fn any_fault(rng: &mut Rng, world: &World, node: NodeId) -> Action {
    let files = world.node(node).device().disk().list();
    let some = rng.below(files.len() as u64) as usize;
    let (file, len) = files
        .into_iter()
        .nth(some)
        .map_or(("none".into(), 1), |info| (info.name, info.len));
    // A copy returns only to the server that it comes from: a server rightly refuses another
    // server's disk.
    let image = node.to_string();

    match rng.below(20) {
        0 | 1 => Action::Kill { node },
        2 => Action::Corrupt {
            node,
            file,
            offset: rng.below(len + 1),
            bit: rng.below(8) as u8,
        },
        3 => Action::Tear {
            node,
            file,
            bytes: rng.between(1, len + 1),
        },
        4 => Action::RemoveFile { node, file },
        5 => Action::WipeDisk { node },
        6 => Action::ResizeDisk {
            node,
            bytes: rng.chance(300_000).then(|| rng.below(20_000)),
        },
        7 => Action::SlowDisk {
            node,
            factor: rng.between(1, 30) as u32,
        },
        8 => Action::FailSyncs {
            node,
            count: rng.below(3),
        },
        9 | 14 | 15 => Action::KeepImage { node, image },
        10 | 16..=18 => Action::RestoreImage { node, image },
        11 if rng.chance(200_000) => Action::RecreateCluster { except: vec![] },
        12 => {
            let appends = vec![rng.between(1, 4)];
            let names = vec![rng.between(1, 3)];
            let keep = Keep::Only { appends, names };
            Action::Crash { node, keep }
        }
        _ => {
            let bytes = rng.below(200);
            let names = rng.below(3);
            let keep = Keep::First { bytes, names };
            Action::Crash { node, keep }
        }
    }
}

/// One to nine servers with small limits and a lossy network.
fn rough(seed: u64, rng: &mut Rng) -> Scenario {
    let mut scenario = scenario();
    scenario.seed = seed;
    scenario.nodes = rng.between(1, 9) as u32;
    scenario.clients.count = rng.between(1, 4) as u32;
    scenario.network.loss_ppm = rng.below(100_000) as u32;
    scenario.network.duplication_ppm = rng.below(100_000) as u32;
    scenario.server.snapshot.entries = rng.between(1, 40);
    scenario.server.snapshot.piece_bytes = rng.between(50, 2_000);
    scenario.server.raft.trailing_entries = rng.below(5);
    scenario.server.raft.memory_bytes = rng.below(500);
    scenario.server.raft.snapshot_chunk_bytes = rng.between(16, 512);
    scenario.server.storage.segment_bytes = rng.between(256, 2_048);
    scenario
}

/// Runs until a server has unsynced data, which few random moments find, but for at most 200 ms.
fn run_until_unsynced(timeline: &mut Timeline<()>, node: NodeId) {
    for _ in 0..400 {
        let disk = timeline.world().node(node).device().disk();
        if !disk.unsynced().appends.is_empty() {
            return;
        }
        let soon = timeline.cursor() + Duration::micros(500);
        timeline.run_until(soon, u64::MAX, &mut |_, _| {});
    }
}

/// Forty random actions at random times, with an occasional step back in time.
fn storm(seed: u64) -> Timeline<()> {
    let mut rng = Rng::new(seed);
    let mut timeline = Timeline::new(rough(seed, &mut rng), ());
    for _ in 0..40 {
        let wait = Duration::micros(rng.below(200_000));
        timeline.run_until(timeline.cursor() + wait, u64::MAX, &mut |_, _| {});
        if rng.chance(100_000) {
            let back = rng.below(timeline.head_step());
            timeline.go_to_step(back);
        }
        let action = any_action(&mut rng, timeline.world());
        if let Action::Crash { node, .. } = action {
            run_until_unsynced(&mut timeline, node);
        }
        timeline.act(action).expect("the action names what exists");
    }
    timeline
}

#[test]
fn one_seed_gives_one_run() {
    let fingerprint = |seed| {
        let mut world = world(|scenario| scenario.seed = seed);
        run(&mut world, Duration::secs(3));
        world.fingerprint()
    };
    assert_eq!(fingerprint(7), fingerprint(7));
    assert_ne!(fingerprint(7), fingerprint(8));
}

#[test]
fn a_clone_continues_as_the_original_does() {
    let mut original = storm(5).world().clone();
    let mut clone = original.clone();
    let later = Duration(original.now().0) + Duration::secs(2);
    assert_eq!(run(&mut original, later), run(&mut clone, later));
    assert_eq!(original.fingerprint(), clone.fingerprint());
}

/// Also checks that the storms reach every kind of event.
#[test]
fn random_actions_never_panic_and_replay_from_their_file() {
    let mut seen = [0u64; 27];
    for seed in 0..120 {
        let session = storm(seed);
        let text = session.world().scenario().to_toml();
        let scenario = Scenario::parse(&text).expect("was written just now");
        let mut world = World::new(Arc::new(scenario));
        let steps: Vec<Step> = (0..session.world().steps())
            .map(|_| world.step().expect("as in the session"))
            .collect();

        let replayed = world.fingerprint();
        let shown = session.world().fingerprint();
        assert_eq!(replayed, shown, "seed {seed}\n{text}");

        let mut before = Instant::ZERO;
        for step in &steps {
            assert!(step.time > before, "seed {seed}, step {}", step.number);
            before = step.time;
        }

        for event in steps.iter().flat_map(|step| &step.events) {
            let kind = match &event.kind {
                SimEventKind::Crashed { .. } => 0,
                SimEventKind::Started { run } if *run > 1 => 1,
                SimEventKind::MessageLost { .. } => 2,
                SimEventKind::MessageDelayed { .. } => 3,
                SimEventKind::ActionRefused { .. } => 4,
                SimEventKind::ClockDrifts { .. } => 5,
                SimEventKind::ClockSet { .. } => 6,
                SimEventKind::NetworkMended { .. } => 7,
                SimEventKind::MessageDuplicated { why, .. } => match why {
                    DuplicationReason::Network => 8,
                    DuplicationReason::ByHand => 9,
                },
                SimEventKind::Killed { .. } => 11,
                SimEventKind::UnsyncedSurvived { .. } => 12,
                SimEventKind::BitFlipped { .. } => 13,
                SimEventKind::FileTorn { .. } => 14,
                SimEventKind::FileRemoved { .. } => 15,
                SimEventKind::DiskWiped { .. } => 16,
                SimEventKind::DiskResized { .. } => 17,
                SimEventKind::DiskSlowed { .. } => 18,
                SimEventKind::SyncsWillFail { .. } => 19,
                SimEventKind::DiskRestored { .. } => 20,
                SimEventKind::ClusterRecreated { .. } => 21,
                SimEventKind::Paused => 22,
                SimEventKind::Resumed { waiting } if *waiting > 0 => 23,
                SimEventKind::ServerSlowed { .. } => 24,
                SimEventKind::TimersSet { .. } => 25,
                SimEventKind::MessageDeliveredNow { .. } => 26,
                SimEventKind::StartFailed { .. } => panic!("seed {seed}: {event:?}"),
                _ => continue,
            };
            seen[kind] += 1;
        }
        let nodes = world.nodes().iter();
        seen[10] += nodes.map(|node| node.snapshots_installed()).sum::<u64>();
        let _ = expectations(&world);
    }

    assert!(seen.iter().all(|count| *count > 0), "{seen:?}");
}

/// Links, disks, servers and clients have random streams of their own, so one does not shift what
/// another draws.
#[test]
fn a_request_to_a_crashed_server_does_not_change_the_others() {
    let quiet = server_step_times(|_| ());
    let busy = server_step_times(|scenario| {
        let client = ClientId(2);
        let key = "k".into();
        let node = Some(NodeId(3));
        scenario.actions.push(at(
            1_100,
            Operation::Get {
                key,
                node,
                path: ReadPath::default(),
            }
            .asked_by(client),
        ));
    });

    assert!(quiet.len() > 200, "{}", quiet.len());
    assert_eq!(quiet, busy);
}

/// Returns the times of the steps that concern only servers, while n3 is down.
fn server_step_times(change: fn(&mut Scenario)) -> Vec<Instant> {
    let mut world = world(|scenario| {
        scenario.actions.insert(0, at(1, Action::crash(NodeId(3))));
        scenario.clients.count = 2;
        change(scenario);
    });
    let steps = run(&mut world, Duration::secs(3)).into_iter();
    let of_servers = steps.filter(|step| {
        let places = step.events.iter().map(|event| event.place);
        places
            .into_iter()
            .all(|place| matches!(place, Place::Node(_)))
    });
    of_servers.map(|step| step.time).collect::<Vec<_>>()
}

#[test]
fn an_action_follows_the_events_of_the_same_time() {
    let mut reference = world(|_| ());
    let steps = run(&mut reference, Duration::millis(900));
    let some = steps
        .iter()
        .rev()
        .find(|step| matches!(step.cause, Cause::Arrival(_)));
    let moment = some.expect("messages arrive").time;

    let mut world = world(|scenario| {
        let action = Action::Heal {};
        scenario
            .actions
            .insert(0, TimedAction { at: moment, action });
    });
    let steps = run(&mut world, Duration::millis(901));

    let healed = steps
        .iter()
        .position(|step| step.cause == Cause::Action(Box::new(Action::Heal {})));
    let healed = healed.expect("it was due");
    assert_eq!(steps[healed].time, Instant(moment.0 + 1));
    assert_eq!(steps[healed - 1].time, moment);
}

#[test]
fn a_crash_loses_unsynced_writes() {
    let mut world = world(|scenario| {
        scenario.disk.sync_latency = Latency::Constant(Duration::millis(40));
        scenario.actions.push(at(1_200, Action::crash(NodeId(1))));
        scenario.actions.push(at(1_200, Action::crash(NodeId(2))));
        scenario.actions.push(at(1_200, Action::crash(NodeId(3))));
    });

    let steps = run(&mut world, Duration::secs(2));

    let lost = steps
        .iter()
        .flat_map(|step| &step.events)
        .map(|event| match event.kind {
            SimEventKind::Crashed { lost } => lost.bytes,
            _ => 0,
        });
    assert!(lost.sum::<u64>() > 0);
    assert_eq!(
        world.next_time(),
        world.clients()[0].deadline(),
        "only the client still runs"
    );
}

#[test]
fn bugs_stay_hidden_when_other_settings_need_a_new_world() {
    let mut scenario = Scenario::new("", 1, 3);
    let mut world = World::new(Arc::new(scenario.clone()));
    world.hide_bugs();
    scenario.server.raft.append_entries = 2;
    world.set_scenario(Arc::new(scenario));
    assert!(world.hides_bugs);
}
