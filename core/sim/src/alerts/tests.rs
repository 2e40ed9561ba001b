//! Alerts begin and end with the trouble that they report, and change nothing else.

use crate::internal::{Action, Cause, Scenario, SimEventKind, Step, TimedAction};
use crate::{Node, Place, World};
use flotilla_replica::internal::{AlertKey, AlertKind};
use flotilla_types::{Duration, Instant, NodeId, Rng};
use std::sync::Arc;

fn world(actions: &str, settings: &str) -> World {
    let text = format!(
        "flotilla = 1
        name = \"alerts\"
        end = \"20s\"
        nodes = 3
        actions = [ {actions} ]
        {settings}"
    );
    World::of(Arc::new(Scenario::parse(&text).expect("well-formed")))
}

fn run(world: &mut World, until_ms: u64) -> Vec<Step> {
    let until = Instant(until_ms * 1_000);
    let mut steps = Vec::new();
    while world.next_time().is_some_and(|next| next <= until) {
        steps.extend(world.take_step());
    }
    steps
}

fn leader(world: &World) -> NodeId {
    world.leader().expect("elected by now")
}

fn act(world: &mut World, action: Action) {
    let mut scenario = Scenario::clone(world.current_scenario());
    let at = world.now();
    scenario.actions.push(TimedAction { at, action });
    world.set_scenario(Arc::new(scenario));
    world.take_step();
}

fn kinds(node: &Node) -> Vec<AlertKind> {
    let raised = node.raised_alerts().iter();
    raised.map(|raised| raised.alert.key().kind).collect()
}

/// The alerts of a kind: where, and whether it was raised or cleared.
fn changes(steps: &[Step], kind: AlertKind) -> Vec<(Place, bool)> {
    let events = steps.iter().flat_map(|step| &step.events);
    let changes = events.filter_map(|event| match &event.kind {
        SimEventKind::AlertRaised { alert } => Some((event.place, alert.key(), true)),
        SimEventKind::AlertCleared { alert, .. } => Some((event.place, *alert, false)),
        _ => None,
    });
    let of_kind = |(_, key, _): &(Place, AlertKey, bool)| key.kind == kind;
    changes
        .filter(of_kind)
        .map(|(place, _, raised)| (place, raised))
        .collect()
}

#[test]
fn one_crash_of_three_puts_the_quorum_at_risk_until_the_server_is_back() {
    let mut world = world("", "");
    run(&mut world, 1_000);
    let leader = leader(&world);
    let other = NodeId(leader.0 % 3 + 1);
    act(&mut world, Action::crash(other));
    let broken = run(&mut world, 2_000);
    let place = Place::Node(leader);
    assert_eq!(changes(&broken, AlertKind::QuorumAtRisk), [(place, true)]);
    assert!(kinds(world.node(leader)).contains(&AlertKind::QuorumAtRisk));
    act(&mut world, Action::Restart { node: other });
    let healed = run(&mut world, 3_000);
    assert_eq!(changes(&healed, AlertKind::QuorumAtRisk), [(place, false)]);
    assert_eq!(kinds(world.node(leader)), []);
}

#[test]
fn two_crashes_of_three_leave_a_server_that_knows_of_no_leader() {
    let mut world = world("", "");
    run(&mut world, 1_000);
    let (leader, last) = (
        leader(&world),
        NodeId(world.leader().map_or(1, |id| id.0 % 3 + 1)),
    );
    let other = NodeId(last.0 % 3 + 1);
    act(&mut world, Action::crash(leader));
    act(&mut world, Action::crash(other));
    let early = run(&mut world, 1_900);
    assert_eq!(changes(&early, AlertKind::NoLeader), []);
    let late = run(&mut world, 2_700);
    assert_eq!(
        changes(&late, AlertKind::NoLeader),
        [(Place::Node(last), true)]
    );
    // A server that is down raises no alerts.
    act(&mut world, Action::crash(last));
    assert_eq!(kinds(world.node(last)), []);
}

#[test]
fn a_follower_cut_off_under_writes_falls_behind() {
    let writes = "{ at = \"1s\", do = \"write\", client = 1, keys = 200, prefix = \"k\" }";
    let mut world = world(writes, "[alerts]\nfollower_lag = 20");
    run(&mut world, 1_000);
    let leader = leader(&world);
    let node = NodeId(leader.0 % 3 + 1);
    act(&mut world, Action::Isolate { node });
    let broken = run(&mut world, 5_000);
    let place = Place::Node(leader);
    assert_eq!(changes(&broken, AlertKind::FollowerBehind), [(place, true)]);
    act(&mut world, Action::Heal {});
    let healed = run(&mut world, 7_000);
    assert_eq!(
        changes(&healed, AlertKind::FollowerBehind),
        [(place, false)]
    );
}

const STORM: &str = "
    { at = \"500ms\", do = \"write\", client = 1, keys = 300, prefix = \"k\" },
    { at = \"2s\", do = \"isolate\", node = 1 },
    { at = \"4s\", do = \"crash\", node = 2 },
    { at = \"6s\", do = \"heal\" },
    { at = \"8s\", do = \"restart\", node = 2 },
    { at = \"10s\", do = \"crash\", node = 3 },
    { at = \"11s\", do = \"crash\", node = 1 },
    { at = \"13s\", do = \"restart\", node = 1 }";

const ROUGH: &str =
    "[network]\nloss_ppm = 50000\n[snapshot]\nentries = 40\n[raft]\ntrailing_entries = 4";

#[test]
fn alerts_match_the_server_after_every_step() {
    let mut world = world(STORM, &format!("{ROUGH}\n[alerts]\nfollower_lag = 10"));
    let (mut rng, mut seen) = (Rng::new(1), 0);
    while world.now() < Instant(20_000_000) {
        world.take_step();
        let node = world.node(NodeId(rng.between(1, 3) as u32));
        let Some(replica) = node.replica() else {
            assert_eq!(kinds(node), []);
            continue;
        };
        let expected = replica.present_alerts(world.now(), None);
        let mut expected: Vec<AlertKey> = expected.iter().map(|alert| alert.key()).collect();
        let mut raised: Vec<AlertKey> = node
            .raised_alerts()
            .iter()
            .map(|one| one.alert.key())
            .collect();
        expected.sort_unstable();
        raised.sort_unstable();
        assert_eq!(expected, raised, "{} at {}", node.id(), world.now());
        seen += expected.len();
    }
    assert!(seen > 500, "{seen} alerts were compared");
}

#[test]
fn thresholds_change_only_alerts() {
    let course = |alerts: &str| -> Vec<(Instant, Cause, Vec<SimEventKind>)> {
        let mut world = world(STORM, &format!("{ROUGH}\n{alerts}"));
        let steps = run(&mut world, 20_000).into_iter();
        let kinds = |step: Step| {
            let rest = step.events.into_iter().map(|event| event.kind);
            let rest = rest.filter(|kind| {
                !matches!(
                    kind,
                    SimEventKind::AlertRaised { .. } | SimEventKind::AlertCleared { .. }
                )
            });
            (step.time, step.cause, rest.collect())
        };
        steps.map(kinds).collect()
    };
    let quick = "[alerts]\nleaderless = \"1ms\"\nfollower_silence = \"1ms\"\nfollower_lag = 1";
    let (usual, quick) = (course(""), course(quick));
    assert!(
        usual == quick,
        "of {} and {} steps some differ",
        usual.len(),
        quick.len()
    );
    assert!(usual.len() > 2_000);
}

#[test]
fn an_alert_has_its_duration() {
    let mut world = world(STORM, ROUGH);
    let steps = run(&mut world, 20_000);
    let mut open: Vec<(Place, AlertKey, Instant)> = Vec::new();
    let mut ended = 0;
    for step in &steps {
        for event in &step.events {
            let place = event.place;
            match &event.kind {
                SimEventKind::AlertRaised { alert } => open.push((place, alert.key(), step.time)),
                SimEventKind::AlertCleared { alert, lasted } => {
                    let at = open
                        .iter()
                        .position(|(p, key, _)| (*p, key) == (place, alert));
                    let (_, _, since) = open.remove(at.expect("it was raised"));
                    assert_eq!(*lasted, step.time.since(since));
                    assert!(*lasted > Duration::ZERO);
                    ended += 1;
                }
                SimEventKind::Crashed { .. } => open.retain(|(p, _, _)| *p != place),
                _ => {}
            }
        }
    }
    assert!(ended > 5, "{ended} alerts ended");
}
