//! Disks that hang, connections that stall, and processes that are throttled.

use super::run;
use crate::{ActionRefusal, Place, Scenario, SimEventKind, Step, World};
use flotilla_types::{Duration, HEADER, NodeId, with_header};

const N1: NodeId = NodeId(1);

fn parse(actions: &str) -> Result<Scenario, impl std::fmt::Display + std::fmt::Debug + use<>> {
    let head = with_header!("name = 'x'\nend = '9s'\nnodes = 3");
    Scenario::parse(&format!("{head}\nactions = [{actions}]"))
}

fn steps(actions: &str, ms: u64) -> Vec<Step> {
    let mut world = World::new(parse(actions).expect("well-formed").into());
    run(&mut world, Duration::millis(ms))
}

/// Returns the times of the matching events, in milliseconds.
fn times(steps: &[Step], is: impl Fn(&SimEventKind) -> bool) -> Vec<u64> {
    let has = |step: &&Step| {
        let mut events = step.events.iter();
        events.any(|event| event.place == Place::Node(N1) && is(&event.kind))
    };
    let times = steps.iter().filter(has).map(|step| step.time.0 / 1_000);
    times.collect()
}

fn pauses_and_resumptions(actions: &str) -> [Vec<u64>; 2] {
    let steps = steps(actions, 2_000);
    [
        times(&steps, |kind| *kind == SimEventKind::Paused),
        times(&steps, |kind| matches!(kind, SimEventKind::Resumed { .. })),
    ]
}

const THROTTLE: &str = "{ at = '1s', do = 'throttle', node = 1, runs = '75ms', stands = '250ms' },";

#[test]
fn a_disk_stores_nothing_until_it_is_resumed_even_after_a_restart() {
    let restart =
        "{ at = '2s', do = 'crash', node = 1 }, { at = '2100ms', do = 'restart', node = 1 },";
    for between in ["", restart] {
        let actions = format!(
            "{{ at = '1s', do = 'hang_disk', node = 1 }},
            {{ at = '1s', do = 'write', client = 1, keys = 3, prefix = 'k' }}, {between}
            {{ at = '4s', do = 'resume_disk', node = 1 }}"
        );
        let steps = steps(&actions, 5_000);
        let stored = times(&steps, |kind| {
            matches!(kind, SimEventKind::WriteDurable { .. })
        });
        let next = stored.iter().find(|at| **at >= 1_000);
        assert!(matches!(next, Some(4_000..4_100)), "{stored:?}");
        let resumed = |kind: &SimEventKind| *kind == SimEventKind::DiskResumed { syncs: 1 };
        assert_eq!(times(&steps, resumed), [4_000]);
    }
}

#[test]
fn a_throttled_server_pauses_regularly_until_that_is_stopped() {
    let stop = "{ at = '1500ms', do = 'stop_throttling', node = 1 }";
    assert_eq!(
        pauses_and_resumptions(&format!("{THROTTLE}{stop}")),
        [[1_075, 1_400], [1_325, 1_500]]
    );
}

#[test]
fn a_new_throttle_replaces_the_former_one() {
    let other = "{ at = '1100ms', do = 'throttle', node = 1, runs = '500ms', stands = '100ms' }";
    assert_eq!(
        pauses_and_resumptions(&format!("{THROTTLE}{other}")),
        [[1_075, 1_600], [1_100, 1_700]]
    );
}

#[test]
fn a_throttle_outlasts_a_restart_and_ends_no_pause_by_hand() {
    let restart =
        "{ at = '1100ms', do = 'kill', node = 1 }, { at = '1500ms', do = 'restart', node = 1 }";
    assert_eq!(
        pauses_and_resumptions(&format!("{THROTTLE}{restart}")),
        [vec![1_075, 1_725], vec![1_975]]
    );
    let pause = "{ at = '1100ms', do = 'pause', node = 1 }";
    assert_eq!(
        pauses_and_resumptions(&format!("{THROTTLE}{pause}")),
        [vec![1_075, 1_100], vec![]]
    );
}

#[test]
fn what_has_no_effect_or_no_sense_is_refused() {
    let actions = ["resume_disk", "stop_throttling", "hang_disk", "hang_disk"]
        .map(|verb| format!("{{ at = '1s', do = '{verb}', node = 1 }}"));

    let steps = steps(&actions.join(","), 1_100);
    let events = steps.into_iter().flat_map(|step| step.events);
    let refusals = events.filter_map(|event| match event.kind {
        SimEventKind::ActionRefused { why } => Some(why),
        _ => None,
    });

    let expected = [
        ActionRefusal::DiskDoesNotHang { node: N1 },
        ActionRefusal::NotThrottled { node: N1 },
        ActionRefusal::DiskHangs { node: N1 },
    ];
    assert_eq!(refusals.collect::<Vec<_>>(), expected);

    let error = parse(&THROTTLE.replace("75ms", "0ms")).expect_err("it would never run");
    assert!(error.to_string().contains("runs"), "{error}");
}

/// Runs three servers, which n1 leads from 1 s on.
fn led_by_n1(actions: &str, settings: &str, ms: u64) -> Vec<Step> {
    let text = format!(
        "{HEADER}\nname = 'x'\nend = '30s'\nnodes = 3
        actions = [{{ at = '700ms', do = 'transfer_leadership', to = 1 }}, {actions}]\n{settings}"
    );
    let mut world = World::new(Scenario::parse(&text).expect("well-formed").into());
    run(&mut world, Duration::millis(ms))
}

#[test]
fn a_large_message_stalls_its_connection_until_that_is_replaced_or_the_limit_ends() {
    let n2 = NodeId(2);
    let large = "x".repeat(2_000);
    let lift = "{ at = '4s', do = 'limit_messages', node = 2 }";
    for (end, closed) in [("", 12_000..12_200), (lift, 4_000..4_001)] {
        let actions = format!(
            "{{ at = '1s', do = 'limit_messages', node = 2, to = 1, bytes = 1000 }},
            {{ at = '1s', do = 'put', client = 1, key = 'a', value = 'small' }},
            {{ at = '2s', do = 'put', client = 1, key = 'a', value = '{large}' }}, {end}"
        );
        let steps = led_by_n1(&actions, "", 12_200);
        let stalled = times(&steps, |kind| {
            matches!(kind, SimEventKind::ConnectionStalled { .. })
        });
        assert!(matches!(stalled[0], 2_000..2_100), "{stalled:?}");
        let ends = times(&steps, |kind| {
            *kind == SimEventKind::StalledConnectionClosed { to: n2 }
        });
        assert!(matches!(ends[..], [at] if closed.contains(&at)), "{ends:?}");

        let meanwhile = |is: &dyn Fn(&SimEventKind) -> bool| {
            let all = times(&steps, is).into_iter();
            all.filter(|at| (stalled[0] + 1..ends[0]).contains(at))
                .count()
        };
        let sent = meanwhile(
            &|kind| matches!(kind, SimEventKind::Sent { to, .. } if *to == crate::Address::Node(n2)),
        );
        let overtaking = meanwhile(&|kind| matches!(kind, SimEventKind::HeartbeatOvertakes { .. }));
        assert!(sent == overtaking && sent > 10, "{sent}, {overtaking}");
        assert!(meanwhile(&|it| matches!(it, SimEventKind::MessageStuck { .. })) > 10);
        let to_n3 =
            |kind: &SimEventKind| matches!(kind, SimEventKind::MessageStuck { to: NodeId(3), .. });
        assert_eq!(meanwhile(&to_n3), 0);
    }
}

#[test]
fn one_part_of_a_disk_hangs_while_the_others_work() {
    use flotilla_replica::DiskQueue;
    for (part, expected) in [
        ("log", [false, true, true]),
        ("snapshot", [true, false, true]),
        ("reads", [true, true, false]),
    ] {
        let actions = format!(
            "{{ at = '1s', do = 'isolate', node = 3 }},
            {{ at = '1s', do = 'write', client = 1, keys = 5, prefix = 'k' }},
            {{ at = '3s', do = 'hang_disk_part', node = 1, part = '{part}' }},
            {{ at = '3s', do = 'take_snapshot', node = 1 }},
            {{ at = '3s', do = 'heal' }},
            {{ at = '3s', do = 'write', client = 1, keys = 5, prefix = 'k' }},
            {{ at = '4s', do = 'resume_disk', node = 1 }}"
        );

        let steps = led_by_n1(&actions, "raft = { memory_bytes = 0 }", 6_000);

        let stored = |queue| {
            times(
                &steps,
                |kind| matches!(kind, SimEventKind::WriteDurable { write } if write.queue == queue),
            )
        };
        let hung = times(&steps, |kind| {
            matches!(kind, SimEventKind::ReadHangs { .. })
        });
        let works = |queue| stored(queue).iter().any(|at| (3_000..4_000).contains(at));
        let seen = [
            works(DiskQueue::Log),
            works(DiskQueue::Snapshot),
            hung.is_empty(),
        ];
        assert_eq!(seen, expected, "{part}");
        assert!(!stored(DiskQueue::Snapshot).is_empty() && hung.iter().all(|at| *at <= 4_000));
    }
}
