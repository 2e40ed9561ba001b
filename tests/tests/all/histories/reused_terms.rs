//! n1 and n2 return from old copies and use a term again. Only n3 has the later writes.

use super::restore::{history, rescued_keys, scenario};
use flotilla_core::replica::Replica;
use flotilla_core::replica::monitoring::AlertKind;
use flotilla_core::sim::World;
use flotilla_core::types::{Instant, Level, NodeId};
use std::sync::Arc;

const N3: NodeId = NodeId(3);
const LEVELS: [Level; 2] = [Level::OLDEST, Level::NEWEST];

type Actions = Vec<(u32, String)>;

fn set(at: u32, client: u32, key: &str) -> (u32, String) {
    let action = format!("'redis', client = {client}, command = 'SET {key} x'");
    (at, action)
}

fn on(at: u32, action: &str, node: u32) -> (u32, String) {
    (at, format!("'{action}', node = {node}"))
}

/// The copies are from 0.8 s. Four writes follow, all servers crash at 2.6 s, and n1 and n2 start
/// from their copies at 2.8 s.
fn restore(more: impl IntoIterator<Item = (u32, String)>) -> Actions {
    let mut actions = vec![set(500, 1, "early"), on(2_600, "crash", 3)];
    actions.extend((0..4).map(|n| set(1_200 + 100 * n, 1, &format!("lost{n}"))));
    for node in [1, 2] {
        let image = format!("node = {node}, image = 'of{node}'");
        actions.extend([
            (800, format!("'keep_image', {image}")),
            on(2_600, "crash", node),
            (2_700, format!("'restore_image', {image}")),
            on(2_800, "restart", node),
        ]);
    }
    actions.extend(more);
    actions
}

fn run(level: Level, settings: &str, actions: Actions, millis: u64) -> World {
    let mut scenario = scenario(&format!("raft.trailing_entries = 0\n{settings}"), actions);
    scenario.server.level = level;
    let mut world = World::new(Arc::new(scenario));
    while (world.next_time()).is_some_and(|time| time < Instant(millis * 1_000)) {
        world.step();
    }
    world
}

/// Asserts that n3 has stopped with exactly the keys of its own history.
#[track_caller]
fn assert_n3_keeps_its_history(world: &World) {
    assert!(world.node(N3).replica().is_none(), "n3 runs");
    let keys = rescued_keys(world, &history(world, N3).expect("it has entries"));
    let expected = ["early", "lost0", "lost1", "lost2", "lost3"];
    assert_eq!(Vec::from_iter(keys), expected);
}

/// After two writes of the second history, its follower crashes. The leader gets a third write,
/// and n3 returns.
#[test]
fn no_write_is_committed_by_what_a_snapshot_covers() {
    for level in LEVELS {
        for (compacting, reuses_term) in [(3, false), (3, true), (0, true)] {
            let mut actions = restore([set(3_500, 2, "new0"), set(3_700, 2, "new1")]);
            if reuses_term {
                actions.push((850, "'transfer_leadership'".into()));
            }
            let leader = run(level, "", actions.clone(), 3_800)
                .leader()
                .expect("one leads");
            actions.extend([
                match compacting {
                    3 => on(2_400, "take_snapshot", 3),
                    _ => on(3_900, "take_snapshot", leader.0),
                },
                on(4_000, "crash", 3 - leader.0),
                set(4_001, 2, "alone"),
                on(4_020, "restart", 3),
            ]);

            let world = run(level, "", actions, 5_000);
            let raft = world
                .node(leader)
                .replica()
                .map(Replica::raft)
                .expect("it runs");
            let case = (level, compacting, reuses_term);
            assert!(raft.commit() < raft.log().last().index, "{case:?}");
            assert_n3_keeps_its_history(&world);
        }
    }
}

/// Both histories begin their second term with the same command, at the same log time.
#[test]
fn a_coarse_log_time_hides_no_difference() {
    let same_start = |at| [(at, "'redis', client = 3, command = 'DEL a'".to_string())];
    let mut actions = restore(same_start(1_100).into_iter().chain(same_start(3_400)));
    actions.push((850, "'transfer_leadership'".into()));
    actions.extend((0..8).map(|n| set(3_500 + 50 * n, 2, &format!("new{n}"))));
    actions.push(on(4_500, "restart", 3));

    let settings = "log_time.resolution = '3600s'";
    assert_n3_keeps_its_history(&run(Level::NEWEST, settings, actions, 6_000));
}

#[test]
fn copies_from_before_the_raise_of_the_level_overwrite_nothing() {
    for changes_of_leader in 0..3 {
        let raise = "'set_setting', client = 3, name = 'level', value = '11'";
        let mut actions = restore([(1_000, raise.into()), on(5_500, "restart", 3)]);
        actions.push((850, "'transfer_leadership'".into()));
        actions.extend((0..12).map(|n| set(3_500 + 50 * n, 2, &format!("new{n}"))));
        actions.extend(
            (0..changes_of_leader).map(|n| (4_500 + 300 * n, "'transfer_leadership'".into())),
        );

        let before = run(Level::OLDEST, "", actions.clone(), 2_500);
        assert_eq!(
            before.node(N3).replica().expect("it runs").level(),
            Level::NEWEST
        );
        assert_n3_keeps_its_history(&run(Level::OLDEST, "", actions, 7_000));
    }
}

#[test]
fn a_leader_that_the_stopping_server_does_not_list_raises_the_alert() {
    let replace = |at, node| (at, format!("'add_server', replaces = {node}"));
    let actions = restore([
        replace(3_500, 1),
        on(5_000, "crash", 1),
        replace(6_000, 2),
        on(7_500, "crash", 2),
        on(8_500, "restart", 3),
    ]);
    let world = run(Level::NEWEST, "", actions, 9_500);

    let leader = world
        .leader()
        .filter(|leader| *leader > N3)
        .expect("a new server leads");
    let mut alerts = world.node(leader).alerts().iter();
    assert!(alerts.any(|raised| raised.alert.kind() == AlertKind::HistoryConflict));
}
