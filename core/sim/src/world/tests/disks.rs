//! Full and shortened disks.

use super::{at, run, world};
use crate::{
    Action, Capacity, Failure, Operation, Scenario, SimEventKind, Status, TimedAction, World,
};
use flotilla_replica::monitoring::AlertKind;
use flotilla_replica::{ClientId, StopError};
use flotilla_storage::{Disk, DiskError, FileInfo, is_snapshot_file};
use flotilla_types::{Duration, NodeId};

const CAPACITY: u64 = 64 << 10;

/// Forty writes of four kilobytes to one key, on disks that have room for sixteen of them.
fn small(change: impl FnOnce(&mut Scenario)) -> World {
    world(|scenario| {
        scenario.disk.capacity_bytes = Capacity::Bytes(CAPACITY);
        scenario.server.storage.segment_bytes = 8 << 10;
        scenario.actions = (0..40).map(large_put).collect();
        change(scenario);
    })
}

fn large_put(n: u64) -> TimedAction {
    let client = ClientId(1);
    let key = "k".into();
    let value = n.to_string().repeat(4_096 / n.to_string().len());
    let put = Operation::Put {
        key,
        value,
        ttl: None,
    }
    .asked_by(client);
    at(1_000 + n, put)
}

fn used(world: &World) -> Vec<u64> {
    let nodes = world.nodes().iter();
    nodes.map(|node| node.device().disk().used()).collect()
}

#[test]
fn a_full_disk_stops_its_server() {
    let mut world = small(|_| ());
    let steps = run(&mut world, Duration::secs(4));

    let events = steps.iter().flat_map(|step| &step.events);
    let full = |error: &DiskError| matches!(error, DiskError::Full { .. });
    let is_full = |error: &StopError| matches!(error, StopError::Disk(error) if full(error));
    let is_warning = |kind: &SimEventKind| match kind {
        SimEventKind::AlertRaised { alert } => alert.key().kind == AlertKind::DiskNearlyFull,
        _ => false,
    };
    let warnings = events.clone().filter(|event| is_warning(&event.kind));
    assert_eq!(warnings.count(), 3, "every server warns in time");

    let stops = events
        .filter(|event| matches!(&event.kind, SimEventKind::Stopped { error } if is_full(error)));
    assert!(stops.count() >= 2, "no quorum is left");
    let failed = |status: &Status| matches!(status, Status::Failed(Failure::Disk(e)) if full(e));
    let failed = world.nodes().iter().filter(|node| failed(node.status()));
    assert!(failed.count() >= 2, "a server stops without a disk");

    let used = used(&world);
    assert!(used.iter().all(|bytes| *bytes <= CAPACITY), "{used:?}");
    assert!(world.clients()[0].queued() > 0, "no server can answer");
}

/// The same writes fit if snapshots let the log be trimmed.
#[test]
fn a_trimmed_log_fits_on_a_small_disk() {
    let mut world = small(|scenario| {
        scenario.server.snapshot.entries = 4;
        scenario.server.raft.trailing_entries = 0;
    });
    run(&mut world, Duration::secs(5));
    assert!(world.nodes().iter().all(|node| node.replica().is_some()));
    assert_eq!(world.clients()[0].answers().all, 40);
    assert!(
        used(&world).iter().all(|bytes| *bytes <= CAPACITY),
        "{:?}",
        used(&world)
    );
}

/// Stops just before `node` restarts. It lacks entries that the others have only on their disks.
fn behind_what_is_in_memory(node: NodeId) -> World {
    let mut world = small(|scenario| {
        scenario.disk.capacity_bytes = Capacity::Unlimited;
        scenario.server.raft.memory_bytes = 10_000;
        scenario.actions.insert(0, at(900, Action::crash(node)));
        scenario.actions.push(at(3_000, Action::Restart { node }));
    });
    run(&mut world, Duration::millis(2_900));
    world
}

#[test]
fn a_follower_gets_a_snapshot_if_the_leaders_log_is_damaged() {
    let follower = NodeId(3);
    let mut world = behind_what_is_in_memory(follower);
    let node = world.leader().expect("two of three servers run");
    let replica = |world: &World, id| world.node(id).replica().expect("it runs").clone();
    let oldest = replica(&world, node).wal().segments().next().cloned();
    let oldest = oldest.expect("a log has a segment");
    let file = oldest.file();
    let offset = oldest.len / 2;

    world.add_action(at(
        2_950,
        Action::Corrupt {
            node,
            file,
            offset,
            bit: 0,
        },
    ));
    run(&mut world, Duration::secs(6));

    let applied = |id| replica(&world, id).applied();
    assert_eq!(applied(follower), applied(node));
    assert_eq!(world.node(follower).snapshots_installed(), 1);
    assert_eq!(world.leader(), Some(node));
}

#[test]
fn a_follower_gets_old_entries_from_the_leaders_disk() {
    let node = NodeId(3);
    let mut world = behind_what_is_in_memory(node);
    let leader = world.leader().expect("two of three servers run");
    let log = |world: &World, id| {
        let replica = world.node(id).replica().expect("it runs");
        replica.raft().log().clone()
    };

    let held = log(&world, leader);
    let in_memory = held.last().index.since(held.disk_only());
    assert!(held.len() > 40 && in_memory <= 3, "{in_memory} entries");

    run(&mut world, Duration::secs(4));
    let own = log(&world, node);
    let theirs = log(&world, leader);
    assert_eq!((own.first(), own.last()), (held.first(), theirs.last()));
    assert_eq!(world.node(node).snapshots_installed(), 0);
}

/// The leader's disk has the log only since the snapshot before the newest one.
#[test]
fn a_follower_catches_up_whenever_it_crashed() {
    let node = NodeId(3);
    let mut snapshots = 0;
    for crash in (1_000..2_000).step_by(25) {
        let mut world = small(|scenario| {
            scenario.disk.capacity_bytes = Capacity::Unlimited;
            scenario.server.snapshot.entries = 10;
            scenario.server.raft.trailing_entries = 1_000;
            scenario.server.raft.memory_bytes = 60_000;
            scenario.actions.push(at(crash, Action::crash(node)));
            scenario.actions.push(at(3_000, Action::Restart { node }));
        });
        run(&mut world, Duration::secs(5));
        let leader = world.leader().expect("three servers run");
        let last = |node| {
            let replica = world.node(node).replica().expect("it runs");
            replica.raft().log().last()
        };
        assert_eq!(last(node), last(leader), "{crash} ms");
        snapshots += world.node(node).snapshots_installed();
    }
    assert!((1..40).contains(&snapshots), "{snapshots} snapshots");
}

/// The log still names the file, and would remove it once there are newer snapshots.
#[test]
fn a_server_starts_without_an_old_snapshot() {
    let mut world = small(|scenario| scenario.server.snapshot.entries = 4);
    run(&mut world, Duration::secs(3));

    let node = NodeId(1);
    let files = world.node(node).device().disk().list().into_iter();
    let names = files.map(|info| info.name);
    let snapshots: Vec<String> = names.filter(|name| is_snapshot_file(name)).collect();
    let [file, _] = &snapshots[..] else {
        panic!("two are kept, not {snapshots:?}")
    };

    let file = file.clone();
    world.add_action(at(3_100, Action::crash(node)));
    world.add_action(at(3_200, Action::RemoveFile { node, file }));
    world.add_action(at(3_300, Action::Restart { node }));
    let client = ClientId(1);
    let prefix = "later".into();
    let write = Action::Write {
        client,
        keys: 20,
        prefix,
        first: 1,
    };
    world.add_action(at(4_000, write));
    run(&mut world, Duration::secs(6));

    let server = world.node(node);
    let replica = server.replica();
    let replica = replica.unwrap_or_else(|| panic!("it runs: {:?}", server.status()));
    let kept: Vec<_> = replica.wal().snapshots().map(|mark| &mark.file).collect();
    assert!(
        kept.len() == 2 && !kept.contains(&&snapshots[0]),
        "{kept:?}"
    );
}

/// Two of three disks lose their ends, which looks like a crash in the middle of a write.
#[test]
fn a_server_stops_if_a_majority_lost_committed_entries() {
    let forgetful = [NodeId(1), NodeId(2)];
    let last = NodeId(3);
    let mut world = world(|_| ());
    run(&mut world, Duration::secs(2));
    world.add_action(at(2_100, Action::Isolate { node: last }));
    for node in forgetful {
        let file = "wal-00000001.log".into();
        let bytes = 300;
        world.add_action(at(2_100, Action::crash(node)));
        world.add_action(at(2_100, Action::Tear { node, file, bytes }));
        world.add_action(at(2_100, Action::Restart { node }));
    }
    run(&mut world, Duration::secs(4));
    let disk = |world: &World| {
        let disk = world.node(last).device().disk();
        let read = |file: FileInfo| disk.read(&file.name).expect("it is there");
        disk.list().into_iter().map(read).collect::<Vec<_>>()
    };
    let before = disk(&world);
    world.add_action(at(4_100, Action::Heal {}));
    let steps = run(&mut world, Duration::secs(5));
    let mut kinds = steps.iter().flat_map(|step| &step.events);
    let conflict = |kind: &SimEventKind| match kind {
        SimEventKind::Stopped {
            error: StopError::Conflict(conflict),
        } => Some(conflict.clone()),
        _ => None,
    };
    let conflict = kinds.find_map(|event| conflict(&event.kind));
    let conflict = conflict.expect("the leader contradicts it");
    assert!(conflict.sent.index <= conflict.commit);
    let mut files = disk(&world).into_iter().zip(before);
    assert!(files.all(|(now, before)| now.starts_with(&before)));

    // The error advises this.
    world.add_action(at(5_100, Action::WipeDisk { node: last }));
    world.add_action(at(5_200, Action::Restart { node: last }));
    run(&mut world, Duration::secs(8));
    let standing = |id| {
        world
            .node(id)
            .replica()
            .map(|replica| (replica.applied_digest(), replica.raft().standing()))
    };
    assert_eq!(standing(last), standing(NodeId(1)));
    assert!(standing(last).is_some());
}
