//! Crashes, killed processes, and failing disks.

use super::{at, run, world};
use crate::{
    Action, ActionRefusal, Failure, Keep, Latency, Scenario, SimEventKind, Status, Step, World,
};
use flotilla_storage::{Disk, DiskError};
use flotilla_types::{Duration, Instant, NodeId};

const N1: NodeId = NodeId(1);
const N3: NodeId = NodeId(3);

/// Twenty writes after one second, then these actions.
fn acting(actions: &[(u64, Action)]) -> World {
    world(|scenario| add(scenario, actions))
}

fn add(scenario: &mut Scenario, actions: &[(u64, Action)]) {
    let timed = actions.iter().map(|(ms, action)| at(*ms, action.clone()));
    scenario.actions.extend(timed);
}

fn kinds(steps: &[Step]) -> impl Iterator<Item = &SimEventKind> {
    let events = steps.iter().flat_map(|step| &step.events);
    events.map(|event| &event.kind)
}

fn refusals(steps: &[Step]) -> Vec<String> {
    let refusals = kinds(steps).filter_map(|kind| match kind {
        SimEventKind::ActionRefused { why } => Some(why.to_string()),
        _ => None,
    });
    refusals.collect()
}

fn disk_bytes(world: &World, id: NodeId) -> u64 {
    world.node(id).device().disk().used()
}

/// Like `acting`, with syncs so slow that some data is always unsynced.
fn slow(actions: &[(u64, Action)]) -> World {
    world(|scenario| {
        scenario.disk.sync_latency = Latency::Constant(Duration::millis(30));
        add(scenario, actions);
    })
}

/// A time in milliseconds at which a crash of the first server loses data.
fn moment() -> u64 {
    let mut world = slow(&[]);
    let unsynced = |world: &World| {
        let appends = world.node(N1).device().disk().unsynced().appends;
        appends.iter().map(|append| append.bytes).sum::<u64>()
    };
    let mut moments = 1_100..2_000;
    let found = moments.find(|ms| {
        run(&mut world, Duration::millis(*ms));
        unsynced(&world) > 10
    });
    found.expect("it writes, and syncs take long")
}

#[test]
fn a_kill_keeps_the_page_cache_and_a_crash_loses_it() {
    let ms = moment();
    let crash = Action::crash(N1);
    let mut world = slow(&[(ms, Action::Kill { node: N1 }), (ms + 100, crash)]);
    run(&mut world, Duration::millis(ms - 1));
    let before = disk_bytes(&world, N1);

    let steps = run(&mut world, Duration::millis(ms + 50));
    let killed = kinds(&steps).find_map(|kind| match kind {
        SimEventKind::Killed { unsynced } => Some(*unsynced),
        _ => None,
    });
    let unsynced = killed.expect("it ran");
    assert!(unsynced > 0 && disk_bytes(&world, N1) >= before);
    assert!(world.node(N1).is_powered() && world.node(N1).replica().is_none());

    let before_crash = disk_bytes(&world, N1);
    let steps = run(&mut world, Duration::millis(ms + 150));
    assert!(refusals(&steps).is_empty(), "its machine has power to lose");
    assert_eq!(disk_bytes(&world, N1), before_crash - unsynced);
    let last = world.node(N1).last_crash().expect("it crashed");
    assert_eq!(last.report.lost.bytes, unsynced);
}

#[test]
fn a_crash_keeps_what_its_action_says() {
    let ms = moment();
    let left = |keep: Keep| {
        let mut world = slow(&[(ms, Action::Crash { node: N1, keep })]);
        let steps = run(&mut world, Duration::millis(ms + 1));
        let survived =
            kinds(&steps).any(|kind| matches!(kind, SimEventKind::UnsyncedSurvived { .. }));
        let report = &world.node(N1).last_crash().expect("it crashed").report;
        (report.lost.bytes, report.kept, survived)
    };

    let (all, none, survived) = left(Keep::Nothing);
    assert!(all > 10 && none == 0 && !survived);
    assert_eq!(left(Keep::Drawn), (all, 0, false), "as the settings say");
    assert_eq!(left(Keep::Everything), (0, all, true));
    let first = Keep::First { bytes: 7, names: 0 };
    assert_eq!(left(first), (all - 7, 7, true));
    let appends = vec![1];
    let names = vec![];
    assert_eq!(left(Keep::Only { appends, names }), (0, all, true));
}

/// Over many runs, crashes leave whole appends, torn ones and none.
#[test]
fn survivors_are_drawn_from_the_settings() {
    let mut whole = 0;
    let mut torn = 0;
    let mut gone = 0;

    for seed in 0..600 {
        let ms = 1_050 + seed % 50;
        let mut world = world(|scenario| {
            scenario.seed = seed;
            scenario.disk.survival_ppm = 400_000;
            scenario.disk.torn_ppm = 500_000;
            add(scenario, &[(ms, Action::crash(N1))]);
        });
        run(&mut world, Duration::millis(ms + 1));
        let report = &world.node(N1).last_crash().expect("it crashed").report;
        match (report.kept, report.lost.bytes) {
            (0, 0) => {}
            (0, _) => gone += 1,
            (_, 0) => whole += 1,
            (_, _) => torn += 1,
        }
    }

    assert!(
        whole > 15 && torn > 15 && gone > 15,
        "{whole} {torn} {gone}"
    );
}

#[test]
fn a_failed_sync_stops_a_server_but_a_slow_disk_does_not() {
    let mut world = acting(&[
        (900, Action::FailSyncs { node: N1, count: 1 }),
        (
            900,
            Action::SlowDisk {
                node: N3,
                factor: 20,
            },
        ),
    ]);

    run(&mut world, Duration::secs(4));

    let failed = |status: &Status| {
        matches!(
            status,
            Status::Failed(Failure::Disk(DiskError::Failed { .. }))
        )
    };
    assert!(failed(world.node(N1).status()));
    assert_eq!(world.node(N1).device().disk().failing_syncs(), 0);
    assert_eq!(world.node(N3).device().slowness(), 20);
    assert!(world.node(N3).replica().is_some());
    assert_eq!(world.clients()[0].answers().all, 20, "two are enough");
}

#[test]
fn impossible_faults_are_refused_with_a_reason() {
    let file = || "wal-00000001.log".to_owned();
    let offset = 1 << 30;
    let bit = 0;
    let mut world = acting(&[
        (3_000, Action::WipeDisk { node: N1 }),
        (
            3_000,
            Action::Tear {
                node: N1,
                file: file(),
                bytes: 1,
            },
        ),
        (
            3_000,
            Action::Corrupt {
                node: N1,
                file: file(),
                offset,
                bit,
            },
        ),
        (
            3_000,
            Action::RemoveFile {
                node: N1,
                file: "no".into(),
            },
        ),
        (3_001, Action::Kill { node: N1 }),
        (3_001, Action::Kill { node: N1 }),
        (
            3_001,
            Action::RemoveFile {
                node: N1,
                file: "no".into(),
            },
        ),
        (
            3_001,
            Action::RestoreImage {
                node: N1,
                image: "old".into(),
            },
        ),
    ]);

    let steps = run(&mut world, Duration::secs(4));

    let len = world.node(N1).device().disk().list()[0].len;
    let must_not = ActionRefusal::MustNotRun { node: N1 }.to_string();
    let expected = [
        must_not.clone(),
        must_not.clone(),
        format!("wal-00000001.log of n1 has only {len} bytes."),
        must_not,
        "n1 is already down.".into(),
        "n1 has no file no.".into(),
        "There is no disk copy old. Save one first.".into(),
    ];
    assert_eq!(refusals(&steps), expected);
}

#[test]
fn a_saved_disk_is_restored() {
    let image = || "old".to_owned();
    let mut world = acting(&[
        (
            1_100,
            Action::KeepImage {
                node: N1,
                image: image(),
            },
        ),
        (3_000, Action::crash(N1)),
        (
            3_100,
            Action::RestoreImage {
                node: N1,
                image: image(),
            },
        ),
    ]);

    run(&mut world, Duration::millis(2_900));
    let grown = disk_bytes(&world, N1);
    run(&mut world, Duration::secs(4));

    let kept = &world.saved_disks()["old"];
    assert_eq!((kept.of, kept.saved_at), (N1, Instant(1_100_000)));
    assert_eq!(disk_bytes(&world, N1), kept.disk.bytes());
    assert!(disk_bytes(&world, N1) < grown);
}

#[test]
fn a_wiped_disk_needs_a_new_incarnation() {
    let mut world = acting(&[
        (2_000, Action::crash(N1)),
        (2_100, Action::WipeDisk { node: N1 }),
    ]);
    run(&mut world, Duration::secs(3));
    assert_eq!(disk_bytes(&world, N1), 0);
    assert_eq!(world.node(N1).next_incarnation().0, 2);
}
