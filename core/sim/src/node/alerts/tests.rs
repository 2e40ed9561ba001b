//! Alerts begin and end with the trouble that they report, and change nothing else.

mod fallbacks;
mod starts;

use crate::{Action, Cause, Node, Place, Scenario, SimEventKind, Step, TimedAction, World};
use flotilla_replica::monitoring::{AlertKey, AlertKind};
use flotilla_types::{Duration, HEADER, Instant, NodeId, Rng};
use std::sync::Arc;

fn world(actions: &str, settings: &str) -> World {
    let text = format!(
        "{HEADER}
        name = \"alerts\"
        end = \"20s\"
        nodes = 3
        actions = [ {actions} ]
        {settings}"
    );
    World::new(Arc::new(Scenario::parse(&text).expect("well-formed")))
}

fn run(world: &mut World, until_ms: u64) -> Vec<Step> {
    let until = Instant(until_ms * 1_000);
    let mut steps = Vec::new();
    while world.next_time().is_some_and(|next| next <= until) {
        steps.extend(world.step());
    }
    steps
}

fn leader(world: &World) -> NodeId {
    world.leader().expect("elected by now")
}

fn act(world: &mut World, action: Action) {
    let mut scenario = Scenario::clone(world.scenario());
    let at = world.now();
    scenario.actions.push(TimedAction { at, action });
    world.set_scenario(Arc::new(scenario));
    world.step();
}

fn kinds(node: &Node) -> Vec<AlertKind> {
    let raised = node.alerts().iter();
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
    let leader = leader(&world);
    let last = NodeId(world.leader().map_or(1, |id| id.0 % 3 + 1));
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
    let mut rng = Rng::new(1);

    let mut seen = 0;
    while world.now() < Instant(20_000_000) {
        world.step();
        let node = world.node(NodeId(rng.between(1, 3) as u32));
        let Some(replica) = node.replica() else {
            assert_eq!(kinds(node), []);
            continue;
        };

        let expected = replica.alerts(world.now(), None);
        let mut expected: Vec<AlertKey> = expected.iter().map(|alert| alert.key()).collect();
        let mut raised: Vec<AlertKey> = node
            .alerts()
            .iter()
            .map(|raised| raised.alert.key())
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
    let history = |alerts: &str| -> Vec<(Instant, Cause, Vec<SimEventKind>)> {
        let mut world = world(STORM, &format!("{ROUGH}\n{alerts}"));
        let steps = run(&mut world, 20_000).into_iter();
        steps.map(without_alerts).collect()
    };

    let quick = "[alerts]\nleaderless = \"1ms\"\nfollower_silence = \"1ms\"\nfollower_lag = 1";
    let usual = history("");
    let quick = history(quick);

    assert!(
        usual == quick,
        "of {} and {} steps some differ",
        usual.len(),
        quick.len()
    );
    assert!(usual.len() > 2_000);
}

fn without_alerts(step: Step) -> (Instant, Cause, Vec<SimEventKind>) {
    let rest = step.events.into_iter().map(|event| event.kind);
    let rest = rest.filter(|kind| {
        !matches!(
            kind,
            SimEventKind::AlertRaised { .. } | SimEventKind::AlertCleared { .. }
        )
    });
    (step.time, step.cause, rest.collect())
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
                        .position(|(raised_on, key, _)| (*raised_on, key) == (place, alert));
                    let (_, _, since) = open.remove(at.expect("it was raised"));
                    assert_eq!(*lasted, step.time.since(since));
                    assert!(*lasted > Duration::ZERO);
                    ended += 1;
                }
                SimEventKind::Crashed { .. } => {
                    open.retain(|(raised_on, _, _)| *raised_on != place)
                }
                _ => {}
            }
        }
    }

    assert!(ended > 5, "{ended} alerts ended");
}

/// What is raised at the end, like `n1 wall-clock-differs n2`.
fn raised_after(seconds: u64, head: &str, actions: &str, tables: &str) -> Vec<String> {
    let text =
        format!("{HEADER}\nname = 'x'\nend = '30s'\n{head}\nactions = [{actions}]\n{tables}");
    let mut world = World::new(Arc::new(
        Scenario::parse(&text).unwrap_or_else(|error| panic!("{error}")),
    ));
    run(&mut world, seconds * 1_000);
    let of_node = |node: &Node| {
        let keys = node.alerts().iter().map(|raised| raised.alert.key());
        let about = |key: AlertKey| {
            key.follower
                .map_or(String::new(), |follower| format!(" {follower}"))
        };
        Vec::from_iter(keys.map(|key| format!("{} {}{}", node.id(), key.kind.name(), about(key))))
    };
    world.nodes().iter().flat_map(of_node).collect()
}

const NEW: &str = "nodes = 3";

#[test]
fn the_leader_reports_a_wrong_calendar_until_it_is_right() {
    let actions = "{ at = '1s', do = 'transfer_leadership', to = 1 },
        { at = '2s', do = 'set_calendar', node = 2, ahead = '60s' }, { at = '6s', do = 'set_calendar', node = 2 }";
    assert_eq!(
        raised_after(5, NEW, actions, ""),
        ["n1 wall-clock-differs n2"]
    );
    assert_eq!(raised_after(9, NEW, actions, ""), [""; 0]);
}

#[test]
fn a_server_that_was_down_during_its_removal_learns_of_it_from_the_others() {
    let actions = "{ at = '1s', do = 'crash', node = 3 }, { at = '2s', do = 'change_membership', voters = [1, 2] },
        { at = '8s', do = 'isolate', node = 3 }, { at = '8s', do = 'restart', node = 3 }, { at = '12s', do = 'heal' }";
    assert_eq!(raised_after(11, NEW, actions, ""), ["n3 no-leader"]);
    assert_eq!(raised_after(14, NEW, actions, ""), ["n3 removed"]);
}

#[test]
fn a_list_for_the_bootstrap_that_lacks_a_member_is_reported_by_all() {
    let actions = "{ at = '1s', do = 'change_membership', voters = [1, 2] }";
    let head = "nodes = 2\nvoters = 1";
    assert_eq!(raised_after(4, head, actions, ""), [""; 0]);
    let raised = raised_after(4, &format!("{head}\nbootstrap = true"), actions, "");
    assert_eq!(raised, ["n1 bootstrap-unsafe n1", "n2 bootstrap-unsafe n1"]);
}

#[test]
fn two_foundings_with_one_cluster_id_are_reported() {
    let actions = "{ at = '3s', do = 'crash', node = 1 }, { at = '3s', do = 'crash', node = 2 },
        { at = '3s', do = 'crash', node = 3 }, { at = '4s', do = 'init', node = 1 }, { at = '4s', do = 'init', node = 2 },
        { at = '4s', do = 'restart', node = 1 }, { at = '4s', do = 'restart', node = 2 },
        { at = '6s', do = 'cut', from = 1, to = 3 }, { at = '6s', do = 'cut', from = 2, to = 3 },
        { at = '6s', do = 'restart', node = 3 }";
    let raised = raised_after(9, NEW, actions, "");
    assert!(
        raised.contains(&"n1 other-founding n3".into()),
        "{raised:?}"
    );
}

#[test]
fn a_full_cache_is_reported_if_it_refuses_writes_or_has_evicted_a_queue() {
    let actions = "{ at = '1s', do = 'redis', client = 1, command = 'RPUSH jobs a' },
        { at = '2s', do = 'write', client = 1, keys = 150, prefix = 'key' }";
    for (policy, alert) in [
        ("noeviction", "cache-nearly-full"),
        ("lru", "queue-evicted"),
    ] {
        let cache = format!("[cache]\ncapacity_bytes = 1024\npolicy = '{policy}'");
        let raised = raised_after(15, NEW, actions, &cache);
        assert_eq!(raised, [1, 2, 3].map(|node| format!("n{node} {alert}")));
    }
}

#[test]
fn the_alert_of_a_nearly_full_cache_ends_lower_than_it_begins() {
    let put = |(at, bytes)| {
        format!(
            "{{ at = '{at}s', do = 'put', client = 1, key = 'k', value = '{}' }}",
            "v".repeat(bytes)
        )
    };
    let actions = [(1, 1_740), (3, 1_840), (5, 1_740), (7, 1_640)]
        .map(put)
        .join(", ");
    let cache = "[cache]\ncapacity_bytes = 2000\npolicy = 'noeviction'";
    let raised = [2, 4, 6, 8].map(|seconds| raised_after(seconds, NEW, &actions, cache).len());
    assert_eq!(raised, [0, 3, 3, 0]);
}

/// Gives the server an empty disk, and a second to catch up.
fn wipe(world: &mut World, node: NodeId) -> Vec<Step> {
    for action in [
        Action::crash(node),
        Action::WipeDisk { node },
        Action::Restart { node },
    ] {
        act(world, action);
    }
    let until = world.now().0 / 1_000 + 1_000;
    run(world, until)
}

/// Runs until `seconds`, and causes a step then by cutting a link that n1 doesn't use. Alerts are
/// checked only after a step, and a cluster without any vote may take none by itself.
fn check_alerts_at(world: &mut World, seconds: u64) {
    let mut scenario = Scenario::clone(world.scenario());
    let at = Instant(seconds * 1_000_000);
    let action = Action::Cut {
        from: NodeId(2),
        to: NodeId(3),
    };
    scenario.actions.push(TimedAction { at, action });
    world.set_scenario(Arc::new(scenario));
    run(world, seconds * 1_000);
}

fn elected(nodes: u32) -> World {
    let text = format!("{HEADER}\nname = 'x'\nend = '20s'\nnodes = {nodes}");
    let mut world = World::new(Scenario::parse(&text).expect("well-formed").into());
    run(&mut world, 1_000);
    world
}

/// Tells whether an alert, and whether an event, claims that no leader can be elected.
fn claims_no_leader_is_possible(steps: &[Step]) -> [bool; 2] {
    use flotilla_raft::Event::TooManyVotesOnHold;
    use flotilla_replica::Event::Raft;
    let mut events = steps.iter().flat_map(|step| &step.events);
    [
        !changes(steps, AlertKind::TooManyVotesOnHold).is_empty(),
        events.any(|event| {
            matches!(
                event.kind,
                SimEventKind::Replica(Raft(TooManyVotesOnHold { .. }))
            )
        }),
    ]
}

#[test]
fn a_wiped_server_does_not_take_a_restored_vote_for_one_on_hold() {
    let mut world = elected(3);
    wipe(&mut world, NodeId(3));
    act(
        &mut world,
        Action::TransferLeadership {
            to: Some(NodeId(3)),
        },
    );
    run(&mut world, 3_000);
    assert_eq!(leader(&world), NodeId(3));
    let steps = wipe(&mut world, NodeId(1));
    assert_eq!(claims_no_leader_is_possible(&steps), [false; 2]);
}

#[test]
fn nor_does_a_server_that_missed_the_restorations_and_cannot_reach_the_leader() {
    let mut world = elected(5);
    let leader = leader(&world);
    let others: Vec<NodeId> = (1..=5).map(NodeId).filter(|node| *node != leader).collect();
    let lagging = others[0];
    act(
        &mut world,
        Action::Cut {
            from: leader,
            to: lagging,
        },
    );
    let steps: Vec<Step> = others[1..]
        .iter()
        .flat_map(|node| wipe(&mut world, *node))
        .collect();
    assert!(!claims_no_leader_is_possible(&steps)[0]);
}

#[test]
fn the_last_server_with_data_says_that_no_leader_can_be_elected() {
    let mut world = elected(3);
    act(&mut world, Action::crash(NodeId(3)));
    wipe(&mut world, NodeId(2));
    wipe(&mut world, NodeId(3));
    assert!(kinds(world.node(NodeId(1))).contains(&AlertKind::TooManyVotesOnHold));
}

#[test]
fn servers_that_have_all_lost_data_say_so_but_never_count_a_silent_one() {
    let is_raised =
        |world: &World| kinds(world.node(NodeId(1))).contains(&AlertKind::TooManyVotesOnHold);
    let mut world = elected(3);
    act(&mut world, Action::crash(NodeId(2)));
    act(&mut world, Action::crash(NodeId(3)));

    wipe(&mut world, NodeId(1));
    check_alerts_at(&mut world, 5);
    assert!(!is_raised(&world), "the others are only silent");

    wipe(&mut world, NodeId(2));
    wipe(&mut world, NodeId(3));
    check_alerts_at(&mut world, 9);
    assert!(is_raised(&world));

    act(&mut world, Action::crash(NodeId(2)));
    act(&mut world, Action::crash(NodeId(3)));
    check_alerts_at(&mut world, 12);
    assert!(!is_raised(&world), "their reports have expired");
}

#[test]
fn a_leader_that_reports_no_health_excuses_waiting_writes_for_a_minute() {
    let mut world = world("", "");
    run(&mut world, 1_000);
    let leader = leader(&world);
    let follower = world
        .node(NodeId(leader.0 % 3 + 1))
        .replica()
        .expect("it runs");

    let mut monitor = super::Monitor::default();
    let mut host = super::HostFacts::default();
    host.connectivity.writes.are_waiting = true;

    let first_stall = (1..100).find(|second| {
        let now = Instant::ZERO + Duration::secs(*second);
        (monitor.health).on_report(leader, follower.applied().index, None, now);
        monitor.cluster_alerts(follower, now, &host);
        monitor.health.report().stalled_for > Duration::ZERO
    });

    assert_eq!(first_stall, Some(61));
}
