//! Servers that never run for a whole election timeout at once.

use super::{at, run};
use crate::{Action, Scenario, World};
use flotilla_replica::ClientId;
use flotilla_replica::monitoring::AlertKind;
use flotilla_types::{Duration, Level, NodeId};

const NEWEST: u8 = Level::NEWEST.number();

/// From 1 s on, all run for 75 ms and stand for 250, each `apart` ms after the one before. Also
/// returns the leader at 3 s.
fn throttled(head: &str, level: u8, seed: u64, apart: u64) -> (World, NodeId) {
    let text =
        format!("flotilla = {level}\n{head}\nname = 'x'\nseed = {seed}\nend = '20s'\nnodes = 3");
    let mut scenario = Scenario::parse(&text).expect("well-formed");
    let runs = Duration::millis(75);
    let stands = Duration::millis(250);
    let throttle = |node| Action::Throttle { node, runs, stands };
    let timed = |n: u32| at(1_000 + u64::from(n - 1) * apart, throttle(NodeId(n)));
    scenario.actions = (1..=3).map(timed).collect();
    let mut world = World::new(scenario.into());
    run(&mut world, Duration::secs(3));
    let leader = world.leader().expect("elected before");
    (world, leader)
}

fn alerts(world: &World, node: NodeId) -> Vec<AlertKind> {
    let raised = world.node(node).alerts().iter();
    raised.map(|raised| raised.alert.kind()).collect()
}

#[test]
fn they_elect_a_leader_at_every_level_even_if_no_two_run_together() {
    for (level, seed) in (Level::OLDEST.number()..=NEWEST).cycle().zip(1..=11) {
        for apart in [0, 30, 108] {
            let (mut world, leader) = throttled("", level, seed, apart);
            world.add_action(at(3_000, Action::crash(leader)));
            run(&mut world, Duration::secs(8));
            assert!(world.leader().is_some(), "level {level}, {apart} ms apart");
            let elections = world.elections();
            let client = ClientId(1);
            let prefix = "k".into();
            world.add_action(at(
                8_000,
                Action::Write {
                    client,
                    keys: 1,
                    prefix,
                    first: 1,
                },
            ));
            run(&mut world, Duration::secs(14));
            let leader = world.node(world.leader().expect("it stays")).replica();
            let keys = leader.expect("it runs").cache().len();
            assert!(keys == 1 || apart == 108, "level {level}, {apart} ms apart");
            let made_way = world.elections() - elections;
            assert!(
                made_way == 0 || (keys, made_way) == (0, 1),
                "it stays if it serves"
            );
        }
    }
}

#[test]
fn with_the_injected_bug_they_elect_none() {
    let (mut world, leader) = throttled("mutants = ['late-timer-restarts']", NEWEST, 1, 0);
    world.add_action(at(3_000, Action::crash(leader)));
    run(&mut world, Duration::secs(8));
    assert_eq!(world.leader(), None);
}

#[test]
fn an_isolated_leader_steps_down_and_its_alerts_name_the_cause() {
    let (mut world, node) = throttled("", NEWEST, 1, 0);
    world.add_action(at(3_000, Action::Isolate { node }));
    run(&mut world, Duration::secs(12));
    let raft = world.node(node).replica().expect("it runs").raft();
    assert_eq!(raft.leader(), None);
    assert_eq!(
        alerts(&world, node),
        [AlertKind::ClockJumped, AlertKind::NoLeader]
    );
}
