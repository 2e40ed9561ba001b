//! Any moment is the same, however it is reached.

use super::checkpoints::SPACING;
use super::{Checkpoints, NEARBY, Timeline};
use crate::{Action, Cause, Operation, Scenario, TimedAction, World};
use flotilla_replica::ClientId;
use flotilla_types::{Duration, Instant, NodeId, with_header};
use std::collections::BTreeSet;
use std::sync::Arc;

fn scenario() -> Scenario {
    let text = with_header!(
        r#"name = "time travel"
        end = "5s"
        nodes = 3
        actions = [
          { at = "500ms", do = "write", client = 1, keys = 400, prefix = "k" },
          { at = "1s", do = "crash", node = 2 },
          { at = "2s", do = "restart", node = 2 },
        ]
    "#
    );
    Scenario::parse(text).expect("well-formed")
}

fn explored() -> Timeline<()> {
    let mut timeline = Timeline::new(scenario(), ());
    assert!(timeline.run_until(Instant::ZERO + Duration::secs(5), u64::MAX, &mut |_, _| {}));
    timeline
}

#[test]
fn any_step_is_the_same_however_it_is_reached() {
    let mut timeline = explored();
    assert!(
        timeline.head_step() > SPACING + 1,
        "{} steps",
        timeline.head_step()
    );

    let mut straight = World::new(Arc::new(scenario()));
    let mut fingerprints = vec![straight.fingerprint()];
    while straight.steps() < timeline.head_step() {
        straight.step().expect("as before");
        fingerprints.push(straight.fingerprint());
    }

    for number in [
        0,
        1,
        SPACING - 1,
        SPACING,
        SPACING + 1,
        1300,
        700,
        699,
        2000,
        timeline.head_step(),
        3,
    ] {
        timeline.go_to_step(number);
        assert_eq!(
            timeline.world().fingerprint(),
            fingerprints[number as usize],
            "{number}"
        );
    }
}

/// The cost of going to a step.
fn replay_cost(timeline: &Timeline<()>, number: u64) -> u64 {
    let checkpoint = timeline.checkpoints.before(number).1.replay_cost;
    timeline.moment_at(number).0.replay_cost - checkpoint
}

#[test]
fn moments_near_the_latest_one_are_there_at_once() {
    let timeline = long(20 * SPACING);
    let head = timeline.head_step();
    for number in (head - 4 * SPACING..=head).step_by(97) {
        assert!(replay_cost(&timeline, number) < SPACING, "{number}");
    }
}

fn long(steps: u64) -> Timeline<()> {
    let mut timeline = Timeline::new(parse(""), ());
    while timeline.head_step() < steps {
        timeline.step_forward().expect("timers never end");
    }
    timeline
}

#[test]
fn checkpoints_are_bounded_in_number_and_distance() {
    let steps = 600 * SPACING;
    let mut timeline = long(steps);

    let kept = timeline.checkpoints.steps().len();
    assert!(kept <= 602, "{kept} checkpoints");
    for number in (0..steps).step_by(9_973) {
        assert!(replay_cost(&timeline, number) < SPACING, "{number}");
    }
    assert_eq!(timeline.thinned_before(), None, "no replay is long");

    let mut before = timeline.checkpoints.steps().len();
    while timeline.save_memory() {
        let now = timeline.checkpoints.steps().len();
        assert!(now <= before);
        before = now;
    }

    assert!(before <= 36, "{before} are left");
    let thinned = timeline.thinned_before().expect("replays are long now");
    assert!(thinned > Instant::ZERO && thinned <= timeline.head());
}

#[test]
fn distant_checkpoints_keep_little_deleted_data_alive() {
    // Every tenth checkpoint has a new snapshot of 30 MiB, and has deleted the one before.
    let mut checkpoints = Checkpoints::new(0, SPACING);
    for number in 1..=200 {
        checkpoints.add(number * SPACING, number * SPACING, || number / 10);
        let deleted = |older: &u64, newer: &u64| u64::from(older != newer) * (30 << 20);
        checkpoints.limit_memory(number * SPACING, deleted);
    }

    let steps = checkpoints.steps();
    let snapshots = BTreeSet::from_iter(steps.iter().map(|step| checkpoints.before(*step).1));
    // Three fit into the limit. The others are at the beginning, and in the latest two checkpoints.
    assert_eq!(snapshots.len(), 6, "{snapshots:?}");
    assert!(steps.ends_with(&[198, 199, 200].map(|number| number * SPACING)));
}

#[test]
fn a_checkpoint_knows_how_much_of_its_disks_is_deleted_later() {
    let text = with_header!(
        r#"name = "overwrites"
        end = "9s"
        nodes = 1
        snapshot.entries = 100

        [[actions]]
        at = "1s"
        do = "workload"
        rate = 100
        keys = 5
        reads_percent = 0
        value_least = 999
        value_most = 999
    "#
    );
    let mut timeline = Timeline::new(Scenario::parse(text).expect("well-formed"), ());
    timeline.run_until(Instant(30_000_000), u64::MAX, &mut |_, _| {});

    let steps = timeline.checkpoints.steps();
    let [first, last] =
        [steps[1], steps[steps.len() - 1]].map(|at| timeline.checkpoints.before(at).1);
    assert!(first.stored > 50_000, "{}", first.stored);
    assert_eq!(first.bytes_deleted_by(first), 0);
    assert_eq!(first.bytes_deleted_by(last), first.stored);
}

#[test]
fn an_action_does_not_copy_the_earlier_ones() {
    let mut timeline = explored();
    let mut addresses = BTreeSet::new();
    for _ in 0..3 {
        timeline.act(Action::Heal {}).expect("possible");
        addresses.insert(Arc::as_ptr(timeline.world().scenario()));
        timeline.run_until(Instant(u64::MAX), 2 * SPACING, &mut |_, _| {});
    }
    assert_eq!(addresses.len(), 1);
}

/// A user who goes far back is likely to look around there.
#[test]
fn checkpoints_gather_around_the_moment_shown() {
    let mut timeline = long(300 * SPACING);
    while timeline.save_memory() {}
    let far = 100 * SPACING;
    timeline.go_to_step(far);
    assert!(replay_cost(&timeline, far - 1) <= SPACING);
    assert!(replay_cost(&timeline, far - 3 * SPACING) <= 2 * SPACING);
    let few = timeline.checkpoints.steps().len();
    assert!(few < 40, "{few} checkpoints");
}

/// A long seek is split into parts, each of which ends at a real moment of the run.
#[test]
fn a_way_in_parts_leads_to_the_same_moment() {
    let mut timeline = explored();
    let head = timeline.head();
    for time in [
        head.0 / 2,
        17,
        head.0 + 500_000,
        head.0 / 3,
        head.0 + 500_000,
    ] {
        let time = Instant(time);
        let mut straight = explored();
        straight.seek(time, u64::MAX, &mut |_, _| {});
        let mut parts = 1;
        while !timeline.go_towards(time, 50, &mut |_, _| {}) {
            parts += 1;
            let world = timeline.world();
            let next = world.next_time().expect("the run goes on");
            assert!((world.now()..=next).contains(&timeline.cursor()));
            assert!(timeline.cursor() <= time);
        }
        assert!(parts > 1 || time.0 == 17, "{parts} parts to {time}");
        assert_eq!(timeline.cursor(), time);
        let fingerprint = straight.world().fingerprint();
        assert_eq!(timeline.world().fingerprint(), fingerprint);
    }
}

/// People see the steps before their destination, and step back from there.
#[test]
fn stepping_back_from_a_destination_is_fast() {
    let mut timeline = long(5 * SPACING);
    for far in [2 * SPACING - 1, 3 * SPACING + 1] {
        timeline.go_to_step(far);
        for number in (far - NEARBY..far).rev() {
            let replayed = timeline.moment_at(number).1;
            assert!(replayed <= 2 * NEARBY, "{replayed} steps to {number}");
            timeline.go_to_step(number);
        }
    }
    timeline.go_to_step(1);
    timeline.discard_future();
    assert!(timeline.nearby.is_none(), "it is forgotten with the rest");
}

/// Going to a step after an expensive one must not replay the expensive one.
#[test]
fn an_expensive_step_has_a_checkpoint() {
    let mut scenario = parse("");
    scenario.server.snapshot.piece_bytes = 3_000_000;
    let mut timeline = Timeline::new(scenario, ());

    let client = ClientId(1);
    let value = "v".repeat(60_000);
    for n in 0..45 {
        let key = format!("k{n}");
        let value = value.clone();
        let put = Operation::Put {
            key,
            value,
            ttl: None,
        }
        .asked_by(client);
        timeline.act(put).expect("there is a client");
    }
    timeline.seek(Instant(3_000_000), u64::MAX, &mut |_, _| {});

    let before = timeline.present.replay_cost;
    let take = Action::TakeSnapshot { node: NodeId(1) };
    let step = timeline.act(take).expect("there are three servers");
    let replay_cost = timeline.present.replay_cost - before;

    assert!(replay_cost > SPACING, "2.7 MB cost {replay_cost} steps");
    assert!(timeline.checkpoints.steps().contains(&step.number));
}

#[test]
fn time_grows_with_every_step() {
    let mut timeline = Timeline::new(scenario(), ());
    let mut before = Instant::ZERO;
    for _ in 0..3000 {
        let step = timeline.step_forward().expect("timers never end");
        assert!(step.time > before);
        before = step.time;
    }
}

#[test]
fn stepping_back_and_forth_returns_to_the_same_moment() {
    let mut timeline = explored();
    timeline.go_to_step(900);
    let cursor = timeline.cursor();
    let fingerprint = timeline.world().fingerprint();
    assert!(timeline.step_back() && timeline.step_back());
    timeline.step_forward();
    timeline.step_forward();
    assert_eq!(
        (timeline.cursor(), timeline.world().fingerprint()),
        (cursor, fingerprint)
    );
}

/// A session with actions by hand is a scenario that gives the same run.
#[test]
fn a_session_replays_from_its_file() {
    let mut timeline = explored();
    for (step, node) in [(1500, 1), (1200, 3), (1700, 2)] {
        timeline.go_to_step(step);
        timeline
            .act(Action::crash(NodeId(node)))
            .expect("there are three");
        let later = timeline.cursor() + Duration::millis(400);
        timeline.run_until(later, u64::MAX, &mut |_, _| {});
        timeline
            .act(Action::Restart { node: NodeId(node) })
            .expect("there are three");
    }
    let end = timeline.cursor() + Duration::secs(1);
    timeline.run_until(end, u64::MAX, &mut |_, _| {});

    let text = timeline.world().scenario().to_toml();
    let again = Scenario::parse(&text).expect("it was written just now");
    assert_eq!(&again, timeline.world().scenario().as_ref());
    let mut replayed = Timeline::new(again, ());
    replayed.run_until(end, u64::MAX, &mut |_, _| {});

    assert_eq!(
        replayed.world().fingerprint(),
        timeline.world().fingerprint()
    );

    let crashes: Vec<_> = timeline
        .world()
        .scenario()
        .actions
        .iter()
        .map(|timed| timed.at)
        .collect();
    assert!(crashes.is_sorted(), "{crashes:?}");
}

#[test]
fn an_action_discards_later_actions_by_hand() {
    let mut timeline = explored();
    let count = |timeline: &Timeline<()>| timeline.world().scenario().actions.len();
    timeline.go_to_step(1500);
    timeline.act(Action::Heal {}).expect("always possible");
    assert_eq!(count(&timeline), 4);
    timeline.go_to_step(300);
    timeline.act(Action::Heal {}).expect("always possible");
    assert_eq!(
        count(&timeline),
        4,
        "the later one is gone, the scenario's own three stay"
    );
}

fn parse(actions: &str) -> Scenario {
    let head = with_header!("name = \"x\"\nend = \"5s\"\nnodes = 3\n");
    Scenario::parse(&format!("{head}actions = [ {actions} ]")).expect("well-formed")
}

/// The fingerprint of a run from the session's own file, at the same step.
fn again(timeline: &Timeline<()>) -> u64 {
    let text = timeline.world().scenario().to_toml();
    let scenario = Scenario::parse(&text).expect("it was written just now");
    let mut replayed = Timeline::new(scenario, ());
    while replayed.world().steps() < timeline.world().steps() {
        replayed.step_forward().expect("as before");
    }
    replayed.world().fingerprint()
}

/// Actions of the same time happen one after the other, a microsecond apart, and people may act
/// between them.
#[test]
fn actions_between_actions_of_the_same_time_replay() {
    let row = |node: u32| format!("{{ at = \"1s\", do = \"crash\", node = {node} }},");
    for wait in 0..4 {
        let rows: String = (1..=3).map(row).collect();
        let mut timeline = Timeline::new(parse(&rows), ());
        let second = Instant::ZERO + Duration::secs(1);
        timeline.run_until(Instant(second.0 - 1), u64::MAX, &mut |_, _| {});
        for _ in 0..wait {
            timeline.step_forward();
        }
        let step = timeline.act(Action::Heal {}).expect("always possible");
        assert_eq!(
            step.cause,
            Cause::Action(Box::new(Action::Heal {})),
            "right away"
        );
        for _ in 0..100 {
            timeline.step_forward();
        }
        let fingerprint = timeline.world().fingerprint();
        assert_eq!(again(&timeline), fingerprint, "after {wait} steps");
    }
}

/// Any action can be removed, or moved next to others of the same time.
#[test]
fn changed_actions_replay_from_their_file() {
    let rows = "{ at = \"1s\", do = \"crash\", node = 1 }, { at = \"1s\", do = \"crash\", node = 2 },
        { at = \"1s\", do = \"restart\", node = 1 }, { at = \"1500ms\", do = \"restart\", node = 2 }";
    let end = Instant(2_000_000);
    let times = [None, Some(0), Some(1_000_000), Some(1_700_000)];
    for (id, at) in (1..=5).flat_map(|id| times.map(|at| (id, at))) {
        let mut timeline = Timeline::new(parse(rows), ());
        timeline.seek(Instant(1_000_001), u64::MAX, &mut |_, _| {});
        timeline.act(Action::Heal {}).expect("always possible");
        timeline.run_until(end, u64::MAX, &mut |_, _| {});
        let mut branch = timeline.branch();
        let removed = branch.remove(id).expect("there are five");
        if let Some(at) = at.map(Instant) {
            let moved = TimedAction { at, ..removed };
            branch.put_back(id, moved).expect("possible");
        }
        timeline.switch_to(&branch);
        timeline.run_until(end, u64::MAX, &mut |_, _| {});
        let fingerprint = timeline.world().fingerprint();
        assert_eq!(again(&timeline), fingerprint, "action {id} at {at:?}");
    }
}

/// Switching back and forth changes neither branch.
#[test]
fn switching_branches_changes_neither() {
    let mut timeline = explored();
    let head = timeline.head();
    let again = |timeline: &mut Timeline<()>| {
        timeline.run_until(head, u64::MAX, &mut |_, _| {});
        timeline.world().fingerprint()
    };
    let first = (timeline.branch(), again(&mut timeline));

    timeline.go_to_step(1500);
    assert!(timeline.has_future());
    let parted = timeline.cursor();
    timeline.act(Action::crash(NodeId(1))).expect("it is up");
    assert!(!timeline.has_future());
    let second = (timeline.branch(), again(&mut timeline));
    assert_ne!(first.1, second.1);

    for (branch, fingerprint) in [&first, &second, &first] {
        timeline.switch_to(branch);
        assert!(timeline.cursor() <= parted, "only what is common is left");
        assert!(timeline.head_step() >= 1499, "and all of that");
        assert_eq!(again(&mut timeline), *fingerprint);
    }

    timeline.go_to_step(800);
    timeline.switch_to(&second.0);
    assert_eq!(timeline.world().steps(), 800, "the present is common");
    assert!(timeline.head_step() >= 1499);
    assert_eq!(again(&mut timeline), second.1);
}

/// An action by hand that lies ahead counts as future, even if no explored step does.
#[test]
fn future_actions_by_hand_count_as_future() {
    let mut timeline = Timeline::new(parse(""), ());
    timeline.seek(Instant(2_000_000), u64::MAX, &mut |_, _| {});
    timeline.act(Action::Heal {}).expect("always possible");
    let branch = timeline.branch();
    timeline.go_to_step(300);
    timeline.act(Action::Heal {}).expect("always possible");
    timeline.switch_to(&branch);
    timeline.go_to_step(timeline.head_step());
    assert_eq!(timeline.head_step(), timeline.world().steps());
    assert!(timeline.has_future());
}

#[test]
fn actions_of_the_scenario_stay_even_if_repeated_by_hand() {
    let mut timeline = Timeline::new(parse("{ at = \"1s\", do = \"heal\" }"), ());
    timeline.seek(Instant(999_000), u64::MAX, &mut |_, _| {});
    let before = timeline.world().steps();
    while timeline.world().now() < Instant(1_000_000) {
        timeline.step_forward();
    }
    timeline.act(Action::Heal {}).expect("always possible");
    timeline.go_to_step(before);
    timeline.act(Action::Heal {}).expect("always possible");
    let actions = &timeline.world().scenario().actions;
    assert_eq!(actions.len(), 2, "{actions:?}");
}

#[test]
fn actions_after_the_maximum_time_are_refused() {
    let mut timeline = Timeline::new(parse(""), ());
    timeline.seek(Instant(u64::MAX), 100, &mut |_, _| {});
    assert!(timeline.cursor() < Instant(u64::MAX), "a hundred steps");

    for node in 1..=3 {
        let node = NodeId(node);
        timeline.act(Action::crash(node)).expect("runs");
    }
    timeline.seek(Instant(u64::MAX), u64::MAX, &mut |_, _| {});
    assert_eq!(timeline.world().next_time(), None, "all servers are down");
    let end = crate::bounds::END;
    assert_eq!(timeline.cursor(), Instant::ZERO + end);

    timeline.act(Action::Heal {}).expect("the last moment");
    timeline
        .act(Action::Heal {})
        .expect("still the last moment");
    assert!(timeline.act(Action::Heal {}).is_err());
    assert_eq!(timeline.step_forward(), None);
}

#[test]
fn impossible_actions_are_refused_and_change_nothing() {
    let mut timeline = explored();
    let before = timeline.head_step();
    let error = timeline
        .act(Action::crash(NodeId(7)))
        .expect_err("there are three");
    assert_eq!(error.to_string(), "node is 7, but must be a server, 1 to 3");
    assert_eq!(timeline.head_step(), before);
}
