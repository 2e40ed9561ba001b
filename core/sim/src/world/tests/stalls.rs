//! Disks that hang, and processes that are throttled.

use super::run;
use crate::internal::{ActionRefusal, Scenario, SimEventKind, Step};
use crate::{Place, World};
use flotilla_types::{Duration, NodeId};

const N1: NodeId = NodeId(1);

fn parse(actions: &str) -> Result<Scenario, impl std::fmt::Display + std::fmt::Debug + use<>> {
    let head = "flotilla = 3\nrelease = '0.5.0'\nname = 'x'\nend = '9s'\nnodes = 3";
    Scenario::parse(&format!("{head}\nactions = [{actions}]"))
}

fn steps(actions: &str, ms: u64) -> Vec<Step> {
    let mut world = World::of(parse(actions).expect("well-formed").into());
    run(&mut world, Duration::millis(ms))
}

/// In milliseconds.
fn times(steps: &[Step], is: impl Fn(&SimEventKind) -> bool) -> Vec<u64> {
    let has = |step: &&Step| {
        let mut events = step.events.iter();
        events.any(|it| it.place == Place::Node(N1) && is(&it.kind))
    };
    let times = steps.iter().filter(has).map(|step| step.time.0 / 1_000);
    times.collect()
}

fn pauses_and_resumptions(actions: &str) -> [Vec<u64>; 2] {
    let steps = steps(actions, 2_000);
    [
        times(&steps, |it| *it == SimEventKind::Paused),
        times(&steps, |it| matches!(it, SimEventKind::Resumed { .. })),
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
        let stored = times(&steps, |it| matches!(it, SimEventKind::WriteDurable { .. }));
        let next = stored.iter().find(|at| **at >= 1_000);
        assert!(matches!(next, Some(4_000..4_100)), "{stored:?}");
        let resumed = |it: &SimEventKind| *it == SimEventKind::DiskResumed { syncs: 1 };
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
