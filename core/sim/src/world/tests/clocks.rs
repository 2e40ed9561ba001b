//! Servers follow their own clocks; messages, disks and clients follow simulated time.

use super::{at, run, world};
use crate::{Action, Cause, Clock, Place, Scenario, SimEventKind, Step, World};
use flotilla_raft::ClockJump;
use flotilla_replica::monitoring::AlertKind;
use flotilla_types::{Duration, Instant, NodeId};

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);

fn drift(node: NodeId, ppm: i64) -> Action {
    Action::DriftClock { node, ppm }
}

fn forward(node: NodeId, ms: u64) -> Action {
    let forward = Some(Duration::millis(ms));
    let back = None;
    Action::JumpClock {
        node,
        forward,
        back,
    }
}

fn back(node: NodeId, ms: u64) -> Action {
    let forward = None;
    let back = Some(Duration::millis(ms));
    Action::JumpClock {
        node,
        forward,
        back,
    }
}

/// A single server without requests, which soon leads.
fn alone(ppm: i64) -> World {
    world(|scenario| {
        scenario.nodes = 1;
        scenario.actions = vec![at(500, drift(N1, ppm))];
    })
}

/// The intervals between the heartbeats of a single server with a drifting clock.
fn between_heartbeats(ppm: i64) -> Vec<u64> {
    let steps = run(&mut alone(ppm), Duration::secs(3)).into_iter();
    let beats = steps.filter(|step| step.cause == Cause::Deadline(N1));
    // Before that time, one deadline is for storing the commit index.
    let beats: Vec<u64> = beats
        .map(|step| step.time.0)
        .filter(|time| *time > 1_600_000)
        .collect();
    assert!(beats.len() > 10, "{beats:?}");
    beats.windows(2).map(|pair| pair[1] - pair[0]).collect()
}

#[test]
fn a_server_measures_its_timers_by_its_own_clock() {
    // Rounded up to a whole microsecond, without adding up errors.
    for (ppm, min, max) in [
        (0, 50_000, 50_000),
        (-500_000, 100_000, 100_000),
        (250_000, 40_000, 40_000),
        (10_000, 49_504, 49_505),
    ] {
        let between = between_heartbeats(ppm);
        let kept = between.iter().all(|us| (min..=max).contains(us));
        assert!(kept, "{ppm}: {between:?}");
    }
}

#[test]
fn timers_fire_at_the_first_moment_after_their_deadline() {
    let mut world = world(|scenario| {
        scenario.nodes = 5;
        let actions = [
            drift(N1, 499_999),
            drift(N2, -499_999),
            drift(NodeId(3), 7),
            forward(NodeId(4), 90),
            back(NodeId(5), 90),
        ];
        scenario.actions = actions.map(|action| at(700, action)).to_vec();
    });
    let deadline = |world: &World, id| {
        world
            .node(id)
            .replica()
            .and_then(|replica| replica.deadline())
    };

    let mut woken = 0;
    let end = Instant(3_000_000);
    while world.next_time().is_some_and(|time| time <= end) {
        let before = world.clone();
        let step = world.step().expect("it is due");
        let Cause::Deadline(id) = step.cause else {
            continue;
        };
        let wanted = deadline(&before, id).expect("it runs");
        let clock = before.node(id).clock();
        assert!(clock.at(step.time) >= wanted, "{id} at {}", step.time);
        let needed = clock.when(wanted).max(Instant(before.now().0 + 1));
        assert_eq!(step.time, needed, "{id}");
        woken += 1;
    }

    assert!(woken > 50, "{woken}");
}

/// Setting a drift of 0 changes no event.
#[test]
fn a_drift_of_zero_changes_nothing() {
    let times = |action: Action| {
        let mut world = world(|scenario| scenario.actions.insert(0, at(400, action)));
        let steps = run(&mut world, Duration::secs(3));
        let seen = steps.into_iter().map(|step| (step.time, step.cause));
        let others = seen.filter(|(_, cause)| !matches!(cause, Cause::Action(_)));
        others.collect::<Vec<_>>()
    };
    let untouched = times(Action::Heal {});
    assert_eq!(times(drift(N1, 0)), untouched);
    assert_ne!(times(drift(N1, 1_000)), untouched);
}

/// The clock jumps that servers detected.
fn found(steps: &[Step]) -> Vec<(Instant, ClockJump)> {
    let all = steps.iter().flat_map(|step| {
        let jumps = step.events.iter().filter_map(|event| match &event.kind {
            SimEventKind::Replica(flotilla_replica::Event::Raft(
                flotilla_raft::Event::ClockJumped { jump },
            )) => Some((step.time, *jump)),
            _ => None,
        });
        jumps.collect::<Vec<_>>()
    });
    all.collect()
}

fn jumping(action: Action) -> (World, Vec<Step>) {
    let mut world = world(|scenario| {
        scenario.nodes = 1;
        scenario.actions = vec![at(1_000, action)];
    });
    let steps = run(&mut world, Duration::secs(2));
    (world, steps)
}

#[test]
fn a_clock_jump_forward_fires_timers_at_once() {
    let (world, steps) = jumping(forward(N1, 400));

    let jumped = steps
        .iter()
        .position(|step| matches!(step.cause, Cause::Action(_)));
    let jump = &steps[jumped.expect("it was due")];
    let next = jumped.expect("it was due") + 1;
    let set = SimEventKind::ClockSet {
        from: jump.time,
        to: jump.time + Duration::millis(400),
    };
    assert_eq!(jump.events[0].kind, set);
    assert_eq!(steps[next].cause, Cause::Deadline(N1));
    assert_eq!(steps[next].time, Instant(jump.time.0 + 1));

    let found = found(&steps);
    assert!(
        matches!(found[..], [(_, ClockJump::Forward { late })] if late > Duration::millis(300)),
        "{found:?}"
    );
    assert_eq!(
        world.node(N1).clock().at(world.now()).since(world.now()),
        Duration::millis(400)
    );
}

/// A clock that jumps back triggers no timer, so the server detects it at the next input.
#[test]
fn a_clock_jump_back_is_detected_at_the_next_input() {
    let (world, steps) = jumping(back(N1, 400));
    let clock = world.node(N1).clock();
    assert_eq!(clock.at(Instant(2_000_000)), Instant(1_600_000));
    assert_eq!(
        found(&steps),
        [],
        "it only sees that its next heartbeat is later"
    );

    let mut three = super::world(|scenario| {
        let jumps = [1, 2, 3].map(|id| at(1_000, back(NodeId(id), 400)));
        scenario.actions.splice(0..0, jumps);
    });
    let steps = run(&mut three, Duration::secs(4));

    let found = found(&steps);
    let backwards = found
        .iter()
        .filter(|(_, jump)| matches!(jump, ClockJump::Back { .. }));
    assert!(backwards.count() >= 2, "{found:?}");
    assert_eq!(
        three.clients()[0].answers().all,
        20,
        "the cluster still works"
    );
}

#[test]
fn a_clock_runs_on_while_its_server_is_down() {
    let mut world = world(|scenario: &mut Scenario| {
        scenario.actions.extend([
            at(1_200, drift(N2, 100_000)),
            at(1_200, forward(N2, 2_000)),
            at(1_300, Action::crash(N2)),
            at(2_000, Action::Restart { node: N2 }),
        ]);
    });

    run(&mut world, Duration::secs(3));

    assert_eq!(world.node(N2).runs(), 2);
    let mut expected = Clock::default();
    expected.set_drift(Instant(1_200_001), 100_000);
    expected.jump_forward(Instant(1_200_002), Duration::secs(2));
    let shown = world.node(N2).clock().at(Instant(3_000_000));
    let apart = shown.since(expected.at(Instant(3_000_000))).0;
    assert!(
        apart < 10,
        "actions of one moment are microseconds apart: {shown}"
    );

    let deadline = world
        .node(N2)
        .replica()
        .and_then(|replica| replica.deadline());
    assert!(
        deadline.is_some_and(|deadline| deadline > Instant(5_000_000)),
        "{deadline:?}"
    );
}

/// When an isolated server raises the alert that it has no leader.
fn leaderless_at(ppm: i64) -> Instant {
    let mut world = world(|scenario| {
        let isolate = Action::Isolate { node: N2 };
        scenario.actions = vec![at(900, drift(N2, ppm)), at(1_000, isolate)];
    });
    let steps = run(&mut world, Duration::secs(20));
    let is_no_leader = |kind: &SimEventKind| match kind {
        SimEventKind::AlertRaised { alert } => alert.key().kind == AlertKind::NoLeader,
        _ => false,
    };
    let alert = steps.iter().find(|step| {
        let mut events = step.events.iter();
        events.any(|event| event.place == Place::Node(N2) && is_no_leader(&event.kind))
    });
    alert.expect("it is alone").time
}

#[test]
fn a_server_with_a_slow_clock_misses_its_leader_later() {
    let second = Instant(1_000_000);
    let usual = leaderless_at(0);
    let slow = leaderless_at(-500_000);
    let usual = usual.since(second).0;
    let slow = slow.since(second).0;
    assert!(slow > usual * 3 / 2, "{slow} and {usual} microseconds");
}
