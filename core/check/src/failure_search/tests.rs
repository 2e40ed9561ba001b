use super::mismatch_tests::{old_volumes, stop_of_n3};
use super::mode_checks::IDLE_TEST_INTERVAL;
use super::run::{CheckedRun, Verdict};
use super::shrink::Shrinking;
use super::*;
use flotilla_cache::PolicyKind;
use flotilla_replica::{ClientId, Event};
use flotilla_sim::{
    Action, Endurance, FaultyRun, Operation, RunMode, Scenario, SimEventKind, TimedAction, World,
};
use flotilla_types::{Duration, HEADER, Instant, Level, Mutants, Rng};
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::sync::Arc;

#[test]
fn the_learned_policy_changes_its_parameters_in_runs_with_and_without_faults() {
    for mode in [RunMode::Shipped, RunMode::ShippedCalm] {
        let runs = (0..50).map(|seed| FaultyRun::new(mode, seed, Mutants::default()));
        let mut learning =
            runs.filter(|run| run.world().scenario().server.cache.policy == PolicyKind::Learned);
        let is_change = |kind: &SimEventKind| {
            matches!(kind, SimEventKind::Replica(Event::ParametersChanged { .. }))
        };
        let changes = |mut run: FaultyRun| {
            let ends = run.ends();
            let mut steps = std::iter::from_fn(|| run.step().filter(|step| step.time < ends));
            steps.any(|step| step.events.iter().any(|event| is_change(&event.kind)))
        };
        assert!(learning.any(changes), "{mode:?}");
    }
}

#[test]
fn leaders_flush_reads_in_runs_with_faults() {
    let runs = (0..200).map(|seed| FaultyRun::new(RunMode::Shipped, seed, Mutants::default()));
    // Runs with the learned policy have an application that fills the cache.
    let mut small = runs.filter(|run| {
        let server = &run.world().scenario().server;
        server.digest.keys_waiting < 10 && server.cache.policy == PolicyKind::Learned
    });
    let is_flush =
        |kind: &SimEventKind| matches!(kind, SimEventKind::Replica(Event::ReadsFlushed { .. }));
    assert!(small.any(|mut run| {
        let ends = run.ends();
        let mut steps = std::iter::from_fn(|| run.step().filter(|step| step.time < ends));
        steps.any(|step| step.events.iter().any(|event| is_flush(&event.kind)))
    }));
}

#[test]
fn every_mode_begins_at_the_newest_level_or_rises_to_it_for_most_seeds() {
    let seeds = 60;
    for &mode in RunMode::ALL {
        let level = |seed| {
            FaultyRun::new(mode, seed, Mutants::default())
                .world()
                .scenario()
                .server
                .level
        };
        let levels = Vec::from_iter((0..seeds as u64).map(level));
        let newest = levels
            .iter()
            .filter(|level| **level == Level::NEWEST)
            .count();
        assert!(
            newest == seeds / 3 * 2 || matches!(mode, RunMode::Upgrade | RunMode::Swarm),
            "{mode:?}: {newest}"
        );
        assert!(levels.contains(&Level::OLDEST), "{mode:?}");
        assert!(
            levels.iter().all(|level| *level >= Level::OLDEST),
            "{mode:?}"
        );
    }
}

#[test]
fn two_modes_raise_the_level_of_a_running_cluster() {
    let is_raise = |kind: &SimEventKind| {
        matches!(
            kind,
            SimEventKind::Replica(Event::LevelReached {
                level: Level::NEWEST,
                ..
            })
        )
    };
    for mode in [RunMode::Upgrade, RunMode::Swarm] {
        let runs = (0..50).map(|seed| FaultyRun::new(mode, seed, Mutants::default()));
        let mut older = runs.filter(|run| run.world().scenario().server.level == Level::OLDEST);
        let raises = |mut run: FaultyRun| {
            let ends = run.ends();
            let mut steps = std::iter::from_fn(|| run.step().filter(|step| step.time < ends));
            steps.any(|step| step.events.iter().any(|event| is_raise(&event.kind)))
        };
        assert!(older.any(raises), "{mode:?}");
    }
}

/// The client's keep-alives are in step with the mean interval of the tests, whatever their phase.
#[test]
fn keep_alives_do_not_hide_that_a_cluster_is_idle() {
    let keep_alive = IDLE_TEST_INTERVAL;
    for phase_ms in (0..keep_alive.0 / 1_000).step_by(20) {
        let text = format!(
            "{HEADER}\nname = 'n'\nend = '20s'\nnodes = 3\nclients.keep_alive = '{keep_alive}'
            network.latency = '20ms'\nactions = [
            {{ at = '1s', do = 'put', client = 1, key = 'k', value = 'v' }},
            {{ at = '{}ms', do = 'heal' }}]",
            2_000 + phase_ms
        );
        let scenario = Scenario::parse(&text).expect("well-formed");
        let verdict = CheckedRun::replay(scenario, None).finish();
        assert_eq!(verdict, Verdict::Passed, "{phase_ms} ms");
    }
}

/// n1 and n2 return from old copies, and n3 comes back to a leader that lacks its entries.
#[test]
fn only_a_bug_that_forks_the_history_turns_off_the_defenses_against_old_disks() {
    for (bug, stops) in [("repeats-under-load", true), ("votes-twice", false)] {
        let scenario = old_volumes(&format!("mutants = ['{bug}']"), "");
        assert_eq!(stop_of_n3(scenario).is_some(), stops, "{bug}");
    }
}

/// Shrinking must not remove so many servers that the lost disks are no longer a minority.
#[test]
fn a_cluster_that_lost_half_of_its_disks_need_not_become_idle() {
    for nodes in [2, 3] {
        let mut scenario = Scenario::new("forgets", 1, nodes);
        scenario.end = Instant(20_000_000);
        scenario.expect.leader = true;
        let mut world = World::new(Arc::new(scenario.clone()));
        while world.now() < Instant(1_000_000) && world.step().is_some() {}
        let node = world.leader().expect("elected by now");
        let wiped = [
            (1_000_000, Action::crash(node)),
            (1_100_000, Action::WipeDisk { node }),
            (3_000_000, Action::Restart { node }),
        ];
        let timed = |(at, action)| TimedAction {
            at: Instant(at),
            action,
        };
        scenario.actions = wiped.map(timed).to_vec();
        let mut run = CheckedRun::replay(scenario, Some(RunMode::StorageTrouble));
        assert_eq!(run.finish(), Verdict::Passed, "{nodes}");
        let why = verdict::reasons_not_idle(run.world());
        assert_eq!(why.is_empty(), nodes == 3, "{why:?}");
    }
}

/// A long run needs constant memory, and the same settings give the same run.
#[test]
fn a_long_run_uses_constant_memory_and_becomes_idle() {
    let endurance = Endurance {
        seed: 5,
        nodes: 5,
        duration: Duration::secs(190),
        rate: 6,
        between_faults: Duration::secs(1),
        between_requests: Duration::millis(500),
    };
    let endure = || {
        let mut run = CheckedRun::enduring(&endurance);
        assert_eq!(run.finish(), Verdict::Passed);
        run
    };

    let run = endure();

    let world = run.world();
    let answered: u64 = world
        .clients()
        .iter()
        .map(|client| client.answers().all)
        .sum();
    assert!(answered > 1_000, "{answered}");
    assert!(world.scenario().actions.len() < 100);
    for mark in [
        CoverageMark::LeaderElected,
        CoverageMark::MessageCut,
        CoverageMark::SnapshotTaken,
    ] {
        assert!(run.coverage().count(mark) > 1, "{mark:?}");
    }
    assert_eq!(endure().world().fingerprint(), world.fingerprint());
}

/// Returns a scenario with `count` actions, which differ in their keys.
fn scenario_with(count: usize) -> Scenario {
    let mut scenario = Scenario::new("many", 1, 3);
    let put = |n: usize| TimedAction {
        at: Instant(1_000 * n as u64),
        action: Operation::Put {
            key: n.to_string(),
            value: "v".into(),
            ttl: None,
        }
        .asked_by(ClientId(1)),
    };
    scenario.actions = (0..count).map(put).collect();
    scenario
}

fn done_by(scenario: &Scenario) -> BTreeSet<usize> {
    let key = |timed: &TimedAction| match &timed.action {
        Action::Ask {
            operation: Operation::Put { key, .. },
            ..
        } => key.parse().ok(),
        _ => None,
    };
    scenario.actions.iter().filter_map(key).collect()
}

proptest! {
    /// Random conditions for a failure: some actions together, some only without others.
    #[test]
    fn a_shrunk_scenario_needs_each_of_its_actions(seed: u64) {
        let mut rng = Rng::new(seed);
        let count = rng.between(1, 40) as usize;
        let mut draw = |max: u64| -> BTreeSet<usize> {
            let some = 0..rng.between(1, max);
            some.map(|_| rng.below(count as u64) as usize).collect()
        };
        let causes = [draw(5), draw(8)];
        let remedies = [(draw(3), draw(4)), (draw(2), draw(2))];
        let fails = |scenario: &Scenario| {
            let done = done_by(scenario);
            let remedied = |(remedy, unless): &(BTreeSet<usize>, BTreeSet<usize>)| {
                remedy.is_subset(&done) && !unless.is_subset(&done)
            };
            let fails = causes.iter().any(|cause| cause.is_subset(&done))
                && !remedies.iter().any(remedied);
            fails.then_some(scenario.end)
        };
        let whole = scenario_with(count);
        let Some(mut shrinking) = Shrinking::new(whole, 100_000, fails) else {
            return Ok(());
        };
        prop_assert!(shrinking.finish());
        let small = shrinking.best();
        prop_assert!(fails(small).is_some());
        for place in 0..small.actions.len() {
            let mut without = small.clone();
            without.actions.remove(place);
            prop_assert!(fails(&without).is_none(), "{:?} without {place}", done_by(small));
        }
    }
}
