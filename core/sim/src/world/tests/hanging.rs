//! What servers do about disks that hang or are slow.

use super::{at, run};
use crate::internal::{Action, Scenario, SimEventKind, Step};
use crate::{Operation, World};
use flotilla_replica::internal::{AlertKind, Event};
use flotilla_replica::{ClientId, NotReady};
use flotilla_types::{Duration, Index, NodeId};

const MENDED: &str = "release = '0.5.0'";
const ALL: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// The world at 1 s, and its leader.
fn elected(level: u8, settings: &str) -> (World, NodeId) {
    let text = format!("flotilla = {level}\nname = 'x'\nend = '60s'\nnodes = 3\n{settings}");
    let mut world = World::of(Scenario::parse(&text).expect("well-formed").into());
    run(&mut world, Duration::secs(1));
    let leader = world.leader().expect("elected by now");
    (world, leader)
}

fn write(world: &mut World, times_ms: impl IntoIterator<Item = u64>) {
    for first in times_ms {
        let (client, prefix) = (ClientId(1), "k".into());
        world.add_action(at(
            first,
            Action::Write {
                client,
                keys: 1,
                prefix,
                first,
            },
        ));
    }
}

fn commit(world: &World) -> Index {
    let leader = world.node(world.leader().expect("there is one"));
    leader.replica().expect("it runs").raft().commit()
}

fn has_alert(world: &World, node: NodeId) -> bool {
    let mut raised = world.node(node).raised_alerts().iter();
    raised.any(|raised| raised.alert.kind() == AlertKind::DiskStalled)
}

/// The servers that have the alert, and those that are not ready.
fn troubled(world: &World) -> [Vec<NodeId>; 2] {
    let those = |is: &dyn Fn(NodeId) -> bool| ALL.into_iter().filter(|node| is(*node)).collect();
    [
        those(&|node| has_alert(world, node)),
        those(&|node| world.not_ready(node).is_some()),
    ]
}

fn probes(steps: &[Step]) -> Vec<Index> {
    let events = steps.iter().flat_map(|step| &step.events);
    let probes = events.filter_map(|event| match event.kind {
        SimEventKind::Replica(Event::DisksProbed { index, .. }) => Some(index),
        _ => None,
    });
    probes.collect()
}

#[test]
fn a_leader_whose_disk_hangs_hands_over_at_every_level_and_recovers_with_its_disk() {
    for level in 1..=3 {
        let (mut world, node) = elected(level, MENDED);
        world.add_action(at(1_000, Action::HangDisk { node }));
        write(&mut world, [1_001, 6_000]);
        run(&mut world, Duration::secs(4));
        assert!(
            world.leader().is_some_and(|next| next != node),
            "level {level}"
        );
        assert_eq!(troubled(&world), [[node], [node]]);
        assert_eq!(world.not_ready(node), Some(NotReady::DiskStalled));

        let before = commit(&world);
        world.add_action(at(5_000, Action::TransferLeadership { to: Some(node) }));
        run(&mut world, Duration::secs(7));
        assert!(commit(&world) > before);
        assert_eq!(world.elections(), 2, "leadership does not go back");

        world.add_action(at(7_000, Action::ResumeDisk { node }));
        run(&mut world, Duration::secs(8));
        assert_eq!(troubled(&world), [[], []]);
    }
}

#[test]
fn in_an_old_file_and_with_the_known_bug_it_stays() {
    for settings in ["", "release = '0.5.0'\nmutants = ['hanging-leader-stays']"] {
        let (mut world, node) = elected(3, settings);
        world.add_action(at(1_000, Action::HangDisk { node }));
        write(&mut world, [1_001]);
        run(&mut world, Duration::secs(8));
        assert_eq!(world.leader(), Some(node), "{settings}");
    }
}

#[test]
fn it_also_hands_over_if_writes_wait_for_its_snapshot_and_its_log_is_idle() {
    let (mut world, node) = elected(2, &format!("{MENDED}\n[snapshot]\nlog_bytes = 1024"));
    let is_writing = |world: &World| {
        world
            .node(node)
            .replica()
            .is_some_and(|it| it.is_writing_snapshot())
    };
    // The snapshot's sync outlasts the writes that the log may take meanwhile.
    world.add_action(at(
        1_000,
        Action::SlowDisk {
            node,
            factor: 10_000,
        },
    ));
    world.add_action(at(1_000, Action::TakeSnapshot { node }));
    world.add_action(at(1_001, Action::SlowDisk { node, factor: 1 }));
    for ms in 1_002..1_010 {
        let (key, value) = ("k".into(), "v".repeat(60_000));
        let (client, operation) = (
            ClientId(1),
            Operation::Put {
                key,
                value,
                ttl: None,
            },
        );
        world.add_action(at(ms, Action::Ask { client, operation }));
    }
    run(&mut world, Duration::millis(1_500));
    let replica = world.node(node).replica().expect("it runs");
    assert!(is_writing(&world) && replica.log_write().is_none());
    world.add_action(at(1_500, Action::HangDisk { node }));
    let steps = run(&mut world, Duration::millis(6_500));
    assert_eq!((probes(&steps).len(), world.elections()), (2, 2));
}

#[test]
fn a_follower_whose_disk_hangs_is_not_ready_and_never_leads() {
    let (mut world, leader) = elected(3, MENDED);
    let node = NodeId(leader.0 % 3 + 1);
    world.add_action(at(1_000, Action::HangDisk { node }));
    world.add_action(at(1_001, Action::TransferLeadership { to: Some(node) }));
    write(&mut world, [1_500]);
    run(&mut world, Duration::secs(5));
    assert_eq!(
        (world.leader(), troubled(&world)),
        (Some(leader), [vec![node], vec![node]])
    );

    let (mut world, leader) = elected(3, MENDED);
    world.add_action(at(1_000, Action::HangDisk { node }));
    write(&mut world, [1_001]);
    run(&mut world, Duration::secs(4));
    assert_eq!(world.not_ready(node), Some(NotReady::DiskStalled));
    assert_eq!(
        (world.leader(), troubled(&world)),
        (Some(leader), [vec![node], vec![node]])
    );
}

#[test]
fn if_all_disks_are_slow_leadership_stays_and_all_stay_ready() {
    let (mut world, leader) = elected(3, &format!("{MENDED}\n[disk]\nsync_latency = '1ms to 2ms'"));
    // The leader's becomes slow first, so the others store an entry that it lacks for seconds.
    for node in ALL {
        let ms = if node == leader { 1_000 } else { 1_200 };
        world.add_action(at(
            ms,
            Action::SlowDisk {
                node,
                factor: 2_500,
            },
        ));
    }
    write(&mut world, [1_100, 1_300, 4_000]);
    let (mut probed, mut alerts) = (Vec::new(), 0);
    for tenths in 20..300 {
        let steps = run(&mut world, Duration::millis(100 * tenths));
        let [with_alert, not_ready] = troubled(&world);
        assert_eq!(
            (world.leader(), not_ready),
            (Some(leader), vec![]),
            "{}",
            world.now()
        );
        probed.extend(probes(&steps));
        alerts += with_alert.len();
    }
    assert!(probed.len() > 1 && alerts > 0);
    let causes_next = |pair: &[Index]| pair[0].next() == pair[1];
    assert!(!probed.windows(2).any(causes_next), "{probed:?}");
}

#[test]
fn if_all_disks_hang_each_server_says_so_and_the_leader_hands_over_once_the_others_resume() {
    let (mut world, leader) = elected(3, MENDED);
    for node in ALL {
        world.add_action(at(1_000, Action::HangDisk { node }));
        if node != leader {
            world.add_action(at(10_000, Action::ResumeDisk { node }));
        }
    }
    write(&mut world, [1_001]);
    run(&mut world, Duration::secs(9));
    assert_eq!(
        (world.leader(), troubled(&world)),
        (Some(leader), [ALL.to_vec(), vec![]])
    );
    run(&mut world, Duration::secs(11));
    assert!(world.leader().is_some_and(|next| next != leader));
}

#[test]
fn a_single_server_that_cannot_store_its_vote_says_so() {
    let text = format!("flotilla = 3\n{MENDED}\nname = 'x'\nend = '9s'\nnodes = 1");
    let mut world = World::of(Scenario::parse(&text).expect("well-formed").into());
    world.add_action(at(0, Action::HangDisk { node: ALL[0] }));
    write(&mut world, [3_000]);
    run(&mut world, Duration::secs(3));
    assert!(has_alert(&world, ALL[0]));
}

/// As on real servers, it gets further entries only when it has stored the last ones.
#[test]
fn a_follower_that_lags_by_one_slow_write_stays_ready_if_commits_are_slow_too() {
    let settings =
        format!("seed = 2\n{MENDED}\n[raft]\ninflight_appends = 1\n[clients]\ntimeout = '1s'");
    let (mut world, _) = elected(3, &settings);
    for node in ALL {
        world.add_action(at(
            1_100,
            Action::SlowDisk {
                node,
                factor: 2_500,
            },
        ));
    }
    write(&mut world, (1_050..1_250).step_by(10));
    let mut lag = 0;
    for tenths in 20..450 {
        run(&mut world, Duration::millis(100 * tenths));
        assert_eq!(troubled(&world)[1], [], "{}", world.now());
        let applied = |node| world.node(node).replica().expect("it runs").applied().index;
        lag += u64::from(ALL.into_iter().any(|node| applied(node) < commit(&world)));
    }
    assert!(lag > 30, "some follower lags in {lag} tenths of a second");
}
