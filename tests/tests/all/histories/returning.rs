//! What single servers do around a restore, beyond the rules that hold for all restores.

use super::restore::{Disk, Restore, SERVERS, Start, applied_keys, histories, history, scenario};
use flotilla_core::replica::monitoring::AlertKind;
use flotilla_core::replica::{Comparison, NotReady, Verdict};
use flotilla_core::sim::{Scenario, Step, World};
use flotilla_core::storage::{Disk as _, Quarantined};
use flotilla_core::types::{Incarnation, Instant, Level, NodeId};
use std::sync::Arc;

const N3: NodeId = NodeId(3);

fn run(scenario: Scenario, seconds: u64, mut observe: impl FnMut(&World, &Step)) -> World {
    let mut world = World::new(Arc::new(scenario));
    while let Some(step) = (world.step()).filter(|it| it.time < Instant(seconds * 1_000_000)) {
        observe(&world, &step);
    }
    world
}

fn file_names(world: &World) -> Vec<String> {
    let files = world.node(N3).device().disk().list().into_iter();
    Vec::from_iter(files.map(|file| file.name))
}

/// n3 misses so many changes of leader, each with a write, and then needs a snapshot.
fn after_changes_of_leader(changes: u32) -> (Vec<String>, World) {
    let mut actions = vec![
        (500, "'write', client = 1, keys = 5, prefix = 'k'".into()),
        (1_000, "'take_snapshot', node = 3".into()),
        (2_000, "'crash', node = 3".into()),
        (70_000, "'take_snapshot', node = 1".into()),
        (70_000, "'take_snapshot', node = 2".into()),
        (71_000, "'restart', node = 3".into()),
        (73_000, "'crash', node = 3".into()),
        (73_100, "'restart', node = 3".into()),
    ];
    for at in (0..changes).map(|change| 3_000 + 200 * change) {
        actions.push((at, "'transfer_leadership'".into()));
        actions.push((at + 60, "'put', client = 1, key = 'a', value = 'x'".into()));
    }

    let mut before = Vec::new();
    let scenario = scenario("raft.trailing_entries = 0", actions);
    let world = run(scenario, 75, |world, step| {
        if step.time < Instant(70_000_000) && step.time > Instant(69_900_000) {
            before = file_names(world);
        }
    });
    (before, world)
}

#[test]
fn a_server_quarantines_its_files_before_it_follows_a_history_too_far_ahead_to_compare() {
    let quarantined = |world: &World| {
        let files = world.node(N3).device().disk().list();
        Vec::from_iter((files.iter().filter_map(Quarantined::of)).map(|file| file.original_name))
    };
    let (_, near) = after_changes_of_leader(200);
    assert_eq!(quarantined(&near), [""; 0]);

    let (before, far) = after_changes_of_leader(320);
    assert_eq!(before.len(), 2);
    assert_eq!(quarantined(&far)[..2], before);
    assert_eq!(far.not_ready(N3), None);
    let disk = history(&far, N3).expect("it runs");
    assert_eq!(disk.identity.incarnation, Incarnation::FIRST);
    assert_eq!(
        applied_keys(far.node(N3).replica().expect("it runs")).len(),
        6
    );
}

#[test]
fn disks_too_many_terms_apart_are_not_said_to_share_one_history() {
    for (changes, expected) in [(200, Verdict::Conflict), (320, Verdict::CannotTell)] {
        let restore = Restore::of([Disk::Old, Disk::Old, Disk::Current], Start::Restored);
        let mut actions = restore.actions();
        let times = (0..changes).map(|change| 7_000 + 100 * change);
        actions.extend(times.map(|at| (at, "'transfer_leadership'".into())));
        actions.extend([1, 2].map(|node| (40_000, format!("'take_snapshot', node = {node}"))));

        let world = run(scenario("", actions), 41, |_, _| {});
        let comparison = Comparison::of(&histories(&world));
        assert_eq!(comparison.verdict(), expected);
        let sides = Vec::from_iter(comparison.sides.iter().map(|side| side.disks.len()));
        assert_eq!(sides, [2, 1]);
    }
}

/// n3 has more committed entries than the restored majority. It restarts rapidly from 7 s to 20 s,
/// and with an empty disk at 22 s.
fn restarting_rapidly() -> Scenario {
    let restore = Restore {
        has_writes: false,
        ..Restore::of([Disk::Older, Disk::Older, Disk::Current], Start::Restored)
    };
    let mut actions = restore.actions();
    actions.extend((0..130).map(|round| (7_000 + 100 * round, "'restart', node = 3".into())));
    actions.push((21_000, "'wipe_disk', node = 3".into()));
    actions.push((22_000, "'restart', node = 3".into()));
    scenario("", actions)
}

#[test]
fn a_hundred_restarts_of_a_server_that_must_stop_change_no_file() {
    let files_at = |seconds| {
        let world = run(restarting_rapidly(), seconds, |_, _| {});
        let disk = world.node(N3).device().disk();
        let files = disk
            .list()
            .into_iter()
            .map(|file| (disk.read(&file.name), file.name));
        (world.node(N3).runs(), Vec::from_iter(files))
    };
    let (early_runs, early) = files_at(9);
    let (late_runs, late) = files_at(20);
    assert!(late_runs > early_runs + 100);
    assert_eq!(late, early);
}

#[test]
fn the_others_stay_ready_and_name_the_conflict_until_it_is_resolved() {
    let mut is_named = [false; 30];
    run(restarting_rapidly(), 30, |world, step| {
        if step.time < Instant(8_000_000) {
            return;
        }
        for node in &SERVERS[..2] {
            assert_eq!(world.not_ready(*node), None, "{node} at {}", step.time);
        }
        let mut alerts = world.node(NodeId(1)).alerts().iter();
        is_named[step.time.0 as usize / 1_000_000] =
            alerts.any(|raised| raised.alert.kind() == AlertKind::HistoryConflict);
    });
    assert_eq!(is_named[8..22], [true; 14]);
    assert_eq!(is_named[26..], [false; 4]);
}

#[test]
fn a_handover_between_distant_servers_leaves_no_follower_unconfirmed_for_readiness() {
    for level in [Level::OLDEST, Level::NEWEST] {
        let handovers = (1..6).map(|round| (round * 3_000, "'transfer_leadership'".into()));
        let mut scenario = scenario("network.latency = '40ms'", handovers.collect());
        scenario.server.level = level;

        let world = run(scenario, 17, |world, step| {
            if step.time < Instant(3_000_000) {
                return;
            }
            for node in SERVERS {
                let is_unconfirmed = world.not_ready(node) == Some(NotReady::Unconfirmed);
                assert!(!is_unconfirmed, "{node} at {}, level {level}", step.time);
            }
        });
        assert!(world.elections() > 5);
    }
}
