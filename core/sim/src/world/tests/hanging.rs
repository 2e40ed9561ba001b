//! What servers do about disks that hang or are slow, and about other faults that stop their
//! progress.

use super::{at, run};
use crate::{
    Action, ClosedBy, ConnectionEvent, Operation, Scenario, SimEventKind, Step, TimedAction,
    Traffic, World,
};
use flotilla_replica::monitoring::{Alert, AlertKind, StallCause};
use flotilla_replica::{ClientId, Event, NotReady, Work};
use flotilla_types::{Duration, HEADER, Index, Level, NodeId};

const NEWEST: u8 = Level::NEWEST.number();
const ALL: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// The world at 1 s, and its leader.
fn elected(level: u8, settings: &str) -> (World, NodeId) {
    let text = format!("flotilla = {level}\nname = 'x'\nend = '60s'\nnodes = 3\n{settings}");
    let mut world = World::new(Scenario::parse(&text).expect("well-formed").into());
    run(&mut world, Duration::secs(1));
    let leader = world.leader().expect("elected by now");
    (world, leader)
}

fn write(world: &mut World, times_ms: impl IntoIterator<Item = u64>) {
    for first in times_ms {
        let client = ClientId(1);
        let prefix = "k".into();
        world.add_action(at(
            first,
            Action::Write {
                client,
                keys: 1,
                prefix,
                first,
            },
        ));
    }
}

fn commit(world: &World) -> Index {
    let leader = world.node(world.leader().expect("there is one"));
    leader.replica().expect("it runs").raft().commit()
}

fn alert(world: &World, node: NodeId, kind: AlertKind) -> Option<Alert> {
    let raised = world.node(node).alerts().iter();
    raised
        .map(|raised| raised.alert.clone())
        .find(|alert| alert.kind() == kind)
}

fn has_alert(world: &World, node: NodeId) -> bool {
    alert(world, node, AlertKind::DiskStalled).is_some()
}

/// Adds actions as they are written in a file, in which L is the leader, and F and G are its
/// followers.
fn plan(world: &mut World, actions: &str) {
    let leader = world.leader().expect("there is one").0;
    let mut actions = actions.to_owned();
    for (name, place) in [("= L", 2), ("= F", 0), ("= G", 1)] {
        actions = actions.replace(name, &format!("= {}", (leader + place) % 3 + 1));
    }
    let text = format!(
        "{HEADER}\nname = 'x'\nend = '99s'\nnodes = 3\nclients.count = 2\nactions = [{actions}]"
    );
    for action in Scenario::parse(&text).expect("well-formed").actions {
        world.add_action(action);
    }
}

/// Like `elected`, with the timeouts of real servers, and this delay each way.
fn like_real(level: u8, latency: &str) -> (World, NodeId) {
    let raft = "heartbeat_interval = '25ms'\nelection_timeout_min = '100ms'\nelection_timeout_max = '200ms'";
    let raft = format!("{raft}\nclock_jump_bound = '50ms'\ninflight_appends = 1");
    elected(
        level,
        &format!("clients.count = 2\n[raft]\n{raft}\n[network]\nlatency = '{latency}'"),
    )
}

fn followers(leader: NodeId) -> [NodeId; 2] {
    [0, 1].map(|place| NodeId((leader.0 + place) % 3 + 1))
}

/// What Redis clients got, and `closed` for each connection that their server has cut off.
fn replies(steps: &[Step]) -> String {
    let events = steps.iter().flat_map(|step| &step.events);
    String::from_iter(events.filter_map(|event| match &event.kind {
        SimEventKind::Connection(ConnectionEvent { traffic, .. }) => match traffic {
            Traffic::Reply(reply) => Some(String::from_utf8_lossy(reply).replace("\r\n", " ")),
            Traffic::Closed(ClosedBy::CutOff(_)) => Some("closed ".into()),
            _ => None,
        },
        _ => None,
    }))
}

/// Whether the leader accepts the order.
fn removes(world: &World, node: NodeId) -> bool {
    let mut world = world.clone();
    let at = world.now();
    let add = Vec::new();
    let remove = vec![node];
    let action = Action::OrderMembers { add, remove };
    world.add_action(TimedAction { at, action });
    let steps = run(&mut world, Duration(at.0 + 10_000));
    let mut events = steps.iter().flat_map(|step| &step.events);
    events.any(|event| matches!(event.kind, SimEventKind::OrderAccepted { .. }))
}

/// The servers that have the alert, and those that are not ready.
fn troubled(world: &World) -> [Vec<NodeId>; 2] {
    let those = |is: &dyn Fn(NodeId) -> bool| ALL.into_iter().filter(|node| is(*node)).collect();
    [
        those(&|node| has_alert(world, node)),
        those(&|node| world.not_ready(node).is_some()),
    ]
}

#[test]
fn a_leader_whose_disk_hangs_hands_over_at_every_level_and_recovers_with_its_disk() {
    for level in Level::OLDEST.number()..=NEWEST {
        let (mut world, node) = elected(level, "");
        world.add_action(at(1_000, Action::HangDisk { node }));
        write(&mut world, [1_001, 6_000]);
        run(&mut world, Duration::millis(4_800));
        assert!(
            world.leader().is_some_and(|next| next != node),
            "level {level}"
        );
        assert_eq!(troubled(&world), [[node], [node]]);
        assert_eq!(world.not_ready(node), Some(NotReady::DiskStalled));

        let before = commit(&world);
        world.add_action(at(5_000, Action::TransferLeadership { to: Some(node) }));
        run(&mut world, Duration::secs(7));
        assert!(commit(&world) > before);
        assert_eq!(world.elections(), 2, "leadership does not go back");

        world.add_action(at(7_000, Action::ResumeDisk { node }));
        run(&mut world, Duration::secs(8));
        assert_eq!(troubled(&world), [[], []]);
    }
}

#[test]
fn with_the_injected_bug_it_stays() {
    let (mut world, node) = elected(NEWEST, "mutants = ['hanging-leader-stays']");
    world.add_action(at(1_000, Action::HangDisk { node }));
    write(&mut world, [1_001]);
    run(&mut world, Duration::secs(8));
    assert_eq!(world.leader(), Some(node));
}

#[test]
fn it_also_hands_over_if_writes_wait_for_its_snapshot_and_its_log_is_idle() {
    let (mut world, node) = elected(NEWEST, "[snapshot]\nlog_bytes = 1024");
    let is_writing = |world: &World| {
        world
            .node(node)
            .replica()
            .is_some_and(|replica| replica.is_writing_snapshot())
    };

    // The snapshot's sync outlasts the writes that the log may take meanwhile.
    world.add_action(at(
        1_000,
        Action::SlowDisk {
            node,
            factor: 10_000,
        },
    ));
    world.add_action(at(1_000, Action::TakeSnapshot { node }));
    world.add_action(at(1_001, Action::SlowDisk { node, factor: 1 }));
    for ms in 1_002..1_010 {
        let key = "k".into();
        let value = "v".repeat(60_000);
        let client = ClientId(1);
        let operation = Operation::Put {
            key,
            value,
            ttl: None,
        };
        world.add_action(at(ms, Action::Ask { client, operation }));
    }

    run(&mut world, Duration::millis(1_500));
    let replica = world.node(node).replica().expect("it runs");
    assert!(is_writing(&world) && replica.log_write().is_none());

    let steps = run(&mut world, Duration::secs(5));
    let mut events = steps.iter().flat_map(|step| &step.events);
    let work = events.find_map(|event| match event.kind {
        SimEventKind::Replica(Event::MakesWay { work, .. }) => Some(work),
        _ => None,
    });
    assert_eq!((work, world.elections()), (Some(Work::HeldWrites), 2));
}

#[test]
fn a_follower_whose_disk_hangs_is_not_ready_and_never_leads() {
    let (mut world, leader) = elected(NEWEST, "");
    let node = NodeId(leader.0 % 3 + 1);
    world.add_action(at(1_000, Action::HangDisk { node }));
    world.add_action(at(1_001, Action::TransferLeadership { to: Some(node) }));
    write(&mut world, [1_500]);
    run(&mut world, Duration::secs(5));
    assert_eq!(
        (world.leader(), troubled(&world)),
        (Some(leader), [vec![node], vec![node]])
    );

    let (mut world, leader) = elected(NEWEST, "");
    world.add_action(at(1_000, Action::HangDisk { node }));
    write(&mut world, [1_001]);
    run(&mut world, Duration::secs(4));
    assert_eq!(world.not_ready(node), Some(NotReady::DiskStalled));
    assert_eq!(
        (world.leader(), troubled(&world)),
        (Some(leader), [vec![node], vec![node]])
    );
    run(&mut world, Duration::millis(4_500));
    assert!(alert(&world, leader, AlertKind::QuorumAtRisk).is_some());
    assert_eq!(
        followers(leader).map(|follower| removes(&world, follower)),
        [true, false]
    );
}

#[test]
fn if_all_disks_are_slow_leadership_stays_and_all_stay_ready() {
    let (mut world, leader) = elected(NEWEST, "[disk]\nsync_latency = '1ms to 2ms'");
    // The leader's disk slows first, so the others store an entry that it lacks for seconds.
    for node in ALL {
        let ms = if node == leader { 1_000 } else { 1_200 };
        world.add_action(at(
            ms,
            Action::SlowDisk {
                node,
                factor: 1_900,
            },
        ));
    }

    write(&mut world, [1_100, 1_300, 4_000]);
    let mut alerts = 0;
    for tenths in 20..300 {
        run(&mut world, Duration::millis(100 * tenths));
        let [with_alert, not_ready] = troubled(&world);
        assert_eq!(
            (world.leader(), not_ready),
            (Some(leader), vec![]),
            "{}",
            world.now()
        );
        alerts += with_alert.len();
    }

    assert!(alerts > 0);
}

#[test]
fn if_all_disks_hang_each_server_says_so_and_the_leader_hands_over_once_the_others_resume() {
    let (mut world, leader) = elected(NEWEST, "");
    for node in ALL {
        world.add_action(at(1_000, Action::HangDisk { node }));
        if node != leader {
            world.add_action(at(10_000, Action::ResumeDisk { node }));
        }
    }

    write(&mut world, [1_001]);
    run(&mut world, Duration::secs(9));
    assert_eq!(
        (world.leader(), troubled(&world)),
        (Some(leader), [ALL.to_vec(), ALL.to_vec()])
    );

    run(&mut world, Duration::secs(19));
    assert!(world.leader().is_some_and(|next| next != leader));
}

#[test]
fn a_single_server_that_cannot_store_its_vote_says_so() {
    let text = format!("{HEADER}\nname = 'x'\nend = '9s'\nnodes = 1");
    let mut world = World::new(Scenario::parse(&text).expect("well-formed").into());
    world.add_action(at(0, Action::HangDisk { node: ALL[0] }));
    write(&mut world, [3_000]);
    run(&mut world, Duration::secs(3));
    assert!(has_alert(&world, ALL[0]));
}

/// As on real servers, it gets further entries only when it has stored the last ones.
#[test]
fn a_follower_that_lags_by_one_slow_write_stays_ready_if_commits_are_slow_too() {
    let settings = "seed = 2\nraft.inflight_appends = 1\nclients.timeout = '1s'
        disk.sync_latency = '1700us to 2ms'";
    let (mut world, _) = elected(NEWEST, settings);
    for node in ALL {
        world.add_action(at(
            1_100,
            Action::SlowDisk {
                node,
                factor: 1_200,
            },
        ));
    }

    write(&mut world, (1_050..1_250).step_by(10));
    let mut lag = 0;
    for tenths in 20..450 {
        run(&mut world, Duration::millis(100 * tenths));
        assert_eq!(troubled(&world)[1], [], "{}", world.now());
        let applied = |node| world.node(node).replica().expect("it runs").applied().index;
        lag += u64::from(ALL.into_iter().any(|node| applied(node) < commit(&world)));
    }

    assert!(lag > 30, "some follower lags in {lag} tenths of a second");
}

#[test]
fn if_the_disks_of_both_followers_hang_the_leader_stays_and_names_them() {
    let (mut world, leader) = like_real(NEWEST, "1ms");
    plan(
        &mut world,
        "{ at = '1s', do = 'hang_disk', node = F }, { at = '1s', do = 'hang_disk', node = G }",
    );

    write(&mut world, [1_001]);
    run(&mut world, Duration::secs(8));

    assert_eq!(
        (world.leader(), &troubled(&world)[1]),
        (Some(leader), &ALL.to_vec())
    );
    let Some(Alert::NoProgress { work, cause, .. }) = alert(&world, leader, AlertKind::NoProgress)
    else {
        panic!("{leader} has no alert");
    };
    let mut hanging = followers(leader).to_vec();
    hanging.sort();
    assert_eq!(
        (work, cause),
        (Work::Committing, Some(StallCause::Disks(hanging)))
    );
}

#[test]
fn waiting_clients_are_cut_off_from_a_follower_that_applies_nothing() {
    let (mut world, _) = like_real(NEWEST, "1ms");
    plan(
        &mut world,
        "{ at = '1s', do = 'send', client = 1, node = F, lines = ['BLPOP jobs 0'] },
        { at = '2s', do = 'hang_disk', node = F },
        { at = '3s', do = 'send', client = 2, node = L, lines = ['SET k v'] },
        { at = '4s', do = 'send', client = 2, node = L, lines = ['RPUSH jobs a'] }",
    );
    let replies = replies(&run(&mut world, Duration::secs(12)));
    assert!(replies.starts_with("+OK :1 -CLUSTERDOWN"), "{replies}");
}

#[test]
fn a_throttled_leader_makes_way_and_if_all_are_throttled_the_next_change_waits() {
    let throttle = |node| {
        format!("{{ at = '1s', do = 'throttle', node = {node}, runs = '30ms', stands = '90ms' }},")
    };

    for level in Level::OLDEST.number()..=NEWEST {
        let (mut world, leader) = like_real(level, "20ms");
        let write = "{ at = '2s', do = 'send', client = 1, node = F, lines = ['SET k v'] }";
        plan(&mut world, &(throttle("L") + write));
        assert_eq!(
            replies(&run(&mut world, Duration::secs(5))),
            "+OK ",
            "level {level}"
        );
        assert_ne!(world.leader(), Some(leader));
    }

    let (mut world, _) = like_real(NEWEST, "20ms");
    plan(&mut world, &["L", "F", "G"].map(throttle).concat());
    let steps = run(&mut world, Duration::secs(50));
    let events = steps.iter().flat_map(|step| &step.events);
    let changes =
        events.filter(|event| matches!(event.kind, SimEventKind::Replica(Event::MakesWay { .. })));
    assert_eq!(changes.count(), 1);
}

#[test]
fn the_bytes_of_an_entry_on_slow_links_are_progress() {
    let (mut world, leader) = like_real(NEWEST, "1ms");
    let slow = |to| {
        format!("{{ at = '1s', do = 'set_link', from = L, to = {to}, bandwidth = '50 kbit/s' }},")
    };
    let value = "v".repeat(60_000);
    let write = format!("{{ at = '2s', do = 'put', client = 1, key = 'k', value = '{value}' }}");
    plan(&mut world, &(slow("F") + &slow("G") + &write));

    for second in 3..11 {
        run(&mut world, Duration::secs(second));
        assert_eq!(
            (world.leader(), &troubled(&world)[1]),
            (Some(leader), &vec![]),
            "{second} s"
        );
    }

    let raft = world.node(leader).replica().expect("it runs").raft();
    assert!(
        raft.commit() < raft.log().last().index,
        "the entry has arrived"
    );
}

#[test]
fn writes_without_success_raise_an_alert_although_their_bytes_move() {
    let (mut world, leader) = like_real(NEWEST, "1ms");
    let slow = "at = '1s', do = 'set_link', from = L, bandwidth = '32 kbit/s'";
    let value = "v".repeat(60_000);
    plan(
        &mut world,
        &format!(
            "{{ {slow}, to = F }}, {{ {slow}, to = G }},
            {{ at = '2s', do = 'send', client = 1, node = L, lines = ['SET k {value}'] }}"
        ),
    );

    for (ms, is_raised) in [(11_900, false), (13_500, true), (30_000, false)] {
        run(&mut world, Duration::millis(ms));
        let alert = alert(&world, leader, AlertKind::WritesStalled);
        assert_eq!(alert.is_some(), is_raised, "{ms} ms");
        assert_eq!(
            (world.leader(), world.not_ready(leader)),
            (Some(leader), None)
        );
    }
}

#[test]
fn reads_that_wait_behind_a_slow_entry_cause_no_election() {
    let (mut world, leader) = elected(NEWEST, "[clients]\ncount = 2\nwindow = 16\ntimeout = '10s'");
    let link = "do = 'set_link', from = L, latency = '20ms', bandwidth = '100 kbit/s'";
    let large = "keys = 1, reads_percent = 0, value_least = 60000, value_most = 60000";
    plan(
        &mut world,
        &format!(
            "{{ at = '1s', {link}, to = F }}, {{ at = '1s', {link}, to = G }},
            {{ at = '1s', do = 'workload', client = 1, rate = 100, keys = 1, reads_percent = 100, path = 'quorum' }},
            {{ at = '3s', do = 'workload', client = 2, for = '150ms', rate = 10, gaps = 'constant', {large} }}"
        ),
    );

    run(&mut world, Duration::secs(12));

    let keys = world.node(leader).replica().expect("it runs").cache().len();
    assert_eq!((world.elections(), keys), (1, 1));
}

#[test]
fn a_follower_that_cannot_reach_its_leader_is_not_ready() {
    let (mut world, leader) = like_real(NEWEST, "1ms");
    plan(&mut world, "{ at = '1s', do = 'cut', from = F, to = L }");
    run(&mut world, Duration::secs(2));
    let not_ready = followers(leader).map(|follower| world.not_ready(follower));
    assert_eq!(not_ready, [Some(NotReady::LeaderUnreachable), None]);
}

#[test]
fn followers_that_cannot_reach_each_other_put_the_majority_at_risk() {
    let (mut world, leader) = like_real(NEWEST, "1ms");
    plan(&mut world, "{ at = '3s', do = 'cut', from = F, to = G }");
    run(&mut world, Duration::secs(3));
    assert!(removes(&world, leader));
    run(&mut world, Duration::secs(5));
    assert!(alert(&world, leader, AlertKind::QuorumAtRisk).is_some());
    assert!(!removes(&world, leader));
    assert_eq!(
        followers(leader).map(|follower| removes(&world, follower)),
        [true, true]
    );
}

#[test]
fn a_distant_follower_is_named_answers_stale_reads_and_lets_the_level_rise() {
    let (mut world, leader) = like_real(Level::OLDEST.number(), "1ms");
    plan(
        &mut world,
        "{ at = '1s', do = 'set_link', from = F, to = L, latency = '120ms' },
        { at = '1s', do = 'set_link', from = F, to = G, latency = '120ms' },
        { at = '1s', do = 'kill', node = F },
        { at = '2s', do = 'restart', node = F },
        { at = '5s', do = 'get', client = 1, key = 'k', node = F, path = 'stale' },
        { at = '6s', do = 'send', client = 2, node = L, lines = ['CONFIG SET level 11'] }",
    );

    run(&mut world, Duration::millis(5_100));
    assert_eq!(world.clients()[0].in_flight(), 0);

    assert_eq!(replies(&run(&mut world, Duration::secs(8))), "+OK ");
    let expected = Alert::TooFar {
        server: followers(leader)[0],
        round_trip: Duration::millis(240),
        timeout: Duration::millis(200),
        advised: Duration::millis(500),
    };
    assert_eq!(alert(&world, leader, AlertKind::TooFar), Some(expected));
}
