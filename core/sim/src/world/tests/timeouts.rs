//! Timeouts by hand, and held election timers.

use super::{at, run, world};
use crate::{Action, ActionRefusal, Place, SimEventKind, Step, World};
use flotilla_raft::Event as RaftEvent;
use flotilla_replica::Event;
use flotilla_types::{Duration, Instant, NodeId};

/// Returns a cluster with held timers at 1 s, its leader, and a follower.
fn held(as_in_paper: &str) -> (World, NodeId, NodeId) {
    let mut world = world(|scenario| {
        let setting = [("raft.as_in_paper", as_in_paper)];
        *scenario = scenario.with_settings(setting).expect("a switch");
        scenario.actions.insert(0, at(900, Action::HoldTimers {}));
    });
    run(&mut world, Duration::secs(1));
    let leader = world.leader().expect("elected");
    (world, leader, NodeId(leader.0 % 3 + 1))
}

fn when(steps: &[Step], is_meant: impl Fn(&SimEventKind) -> bool) -> Vec<(Instant, Place)> {
    let events = steps
        .iter()
        .flat_map(|step| step.events.iter().map(|event| (step.time, event)));
    events
        .filter(|(_, event)| is_meant(&event.kind))
        .map(|(time, event)| (time, event.place))
        .collect()
}

fn campaigns(event: &SimEventKind) -> bool {
    matches!(
        event,
        SimEventKind::Replica(Event::Raft(
            RaftEvent::BecamePreCandidate { .. } | RaftEvent::BecameCandidate { .. }
        ))
    )
}

fn notices_jump(event: &SimEventKind) -> bool {
    matches!(
        event,
        SimEventKind::Replica(Event::Raft(RaftEvent::ClockJumped { .. }))
    )
}

#[test]
fn held_timers_start_no_election_and_raise_no_alert_until_they_are_released() {
    let (mut world, leader, _) = held("false");
    world.add_action(at(1_010, Action::crash(leader)));
    world.add_action(at(30_000, Action::ReleaseTimers {}));

    let steps = run(&mut world, Duration::secs(30));
    let alerts = |kind: &SimEventKind| matches!(kind, SimEventKind::AlertRaised { .. });
    assert_eq!(
        when(&steps, |kind| campaigns(kind)
            || alerts(kind)
            || notices_jump(kind)),
        []
    );

    run(&mut world, Duration::secs(32));
    assert!(world.leader().is_some());
}

#[test]
fn a_server_with_a_held_timer_still_notices_a_pause() {
    let (mut world, leader, node) = held("false");
    world.add_action(at(1_010, Action::crash(leader)));
    world.add_action(at(2_000, Action::Pause { node }));
    world.add_action(at(3_000, Action::Resume { node }));
    let steps = run(&mut world, Duration::secs(5));
    assert_eq!(when(&steps, notices_jump).len(), 1);
    assert_eq!(when(&steps, campaigns), []);
}

#[test]
fn as_in_the_paper_a_timeout_comes_at_once_and_unseats_a_working_leader() {
    let (mut world, _, node) = held("true");
    world.add_action(at(3_000, Action::TimeOut { node }));
    let steps = run(&mut world, Duration::secs(5));
    assert_eq!(
        when(&steps, campaigns),
        [(Instant(3_000_000), Place::Node(node))]
    );
    assert_eq!(world.leader(), Some(node));
}

#[test]
fn with_leases_a_timeout_comes_when_the_promise_to_the_leader_ends() {
    let (mut world, leader, node) = held("false");
    world.add_action(at(2_000, Action::TimeOut { node }));
    world.add_action(at(3_000, Action::Isolate { node: leader }));
    let steps = run(&mut world, Duration::millis(3_050));
    assert_eq!(when(&steps, campaigns), []);

    let raft = |id| world.node(id).replica().expect("it runs").raft();
    let promise_ends = raft(node).heard_at().expect("it follows") + Duration::millis(150);
    assert!(raft(leader).lease_until() < Some(promise_ends));
    let steps = run(&mut world, Duration::secs(4));
    assert_eq!(
        when(&steps, campaigns)[0],
        (promise_ends, Place::Node(node))
    );
}

#[test]
fn only_a_running_server_with_a_timer_can_time_out() {
    let (mut world, leader, node) = held("true");
    world.add_action(at(1_010, Action::crash(node)));
    world.add_action(at(1_020, Action::TimeOut { node }));
    world.add_action(at(1_030, Action::TimeOut { node: leader }));
    let steps = run(&mut world, Duration::millis(1_040));
    for why in [
        ActionRefusal::NotRunning { node },
        ActionRefusal::Leads { node: leader },
    ] {
        let refusal = SimEventKind::ActionRefused { why };
        assert_eq!(
            when(&steps, |kind| *kind == refusal).len(),
            1,
            "{refusal:?}"
        );
    }
}
