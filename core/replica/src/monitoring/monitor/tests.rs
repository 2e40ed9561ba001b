//! The alarms that depend on exact times. The tests of the server raise the other alerts.

use super::{HostFacts, Monitor};
use crate::monitoring::{Alert, DiskUsage, HealthReport};
use crate::testing::bench::TestBench;
use crate::testing::host::CLUSTER;
use crate::{Envelope, Input};
use flotilla_raft::{AppendRequest, Message, Nonce};
use flotilla_types::{CalendarTime, Duration, Incarnation, Index, NodeId, Position};

const MS: fn(u64) -> Duration = Duration::millis;
const NONE: [&str; 0] = [];

fn names(monitor: &mut Monitor, bench: &TestBench) -> Vec<&'static str> {
    monitor.update(&bench.replica, bench.now, &HostFacts::default());
    Vec::from_iter(monitor.alerts().iter().map(|alert| alert.kind().name()))
}

fn leader() -> (TestBench, Monitor) {
    let mut bench = TestBench::new(3, |_| {});
    let monitor = Monitor::new(&bench.replica, bench.now);
    bench.wait(MS(1_000));
    (bench, monitor)
}

#[test]
fn a_slow_start_raises_nothing_until_a_leader_is_really_missing() {
    let mut bench = TestBench::new(3, |_| {});
    bench.only_these_respond(&[]);
    bench.now = bench.now + MS(20_000);
    let mut monitor = Monitor::new(&bench.replica, bench.now);
    assert_eq!(names(&mut monitor, &bench), NONE);
    assert_eq!(names(&mut monitor, &bench), NONE);

    bench.step(Input::Deadline);
    assert_eq!(names(&mut monitor, &bench), NONE);

    bench.wait(MS(1_000));
    assert_eq!(names(&mut monitor, &bench), ["no-leader"]);
}

#[test]
fn a_second_leader_of_one_term_raises_an_alert_that_outlasts_it() {
    let (mut bench, mut monitor) = leader();
    let heartbeat = AppendRequest {
        term: bench.replica.term(),
        previous: Position::ZERO,
        nonce: Nonce::None,
        entries: Vec::new(),
        to_read: 0,
        commit: Index::ZERO,
        round: 1,
    };
    bench.step(Input::Message(Envelope {
        history: bench.replica.shared().history_name().encode(CLUSTER),
        from: NodeId(2),
        from_incarnation: Incarnation::FIRST,
        to: NodeId(1),
        to_incarnation: Incarnation::FIRST,
        message: Message::AppendRequest(heartbeat),
    }));

    let ends_at = bench.now + Monitor::SECOND_HISTORY_NOTICE;
    bench.wait(MS(5_000));
    assert_eq!(names(&mut monitor, &bench), ["two-leaders"]);
    let later = monitor.cluster_alerts(&bench.replica, ends_at, &HostFacts::default());
    assert_eq!(later, []);
}

#[test]
fn a_dead_follower_stays_silent_across_pauses_of_the_leader() {
    let (mut bench, mut monitor) = leader();
    bench.only_these_respond(&[2]);
    bench.wait(MS(600));
    let expected = ["quorum-at-risk", "follower-silent", "clock-jumped"];
    assert_eq!(names(&mut monitor, &bench), expected[..2]);

    for pause in [70, 5_000] {
        bench.now = bench.replica.deadline().unwrap() + MS(pause);
        bench.step(Input::Deadline);
        for _ in 0..3 {
            assert_eq!(names(&mut monitor, &bench), expected);
            bench.wait(MS(100));
        }
    }

    bench.only_these_respond(&[2, 3]);
    bench.wait(MS(100));
    assert_eq!(names(&mut monitor, &bench), ["clock-jumped"]);
}

#[test]
fn a_pause_of_the_leader_is_no_silence_of_its_followers() {
    let (mut bench, mut monitor) = leader();
    assert_eq!(names(&mut monitor, &bench), NONE);

    bench.now = bench.now + MS(5_000);
    assert_eq!(names(&mut monitor, &bench), NONE);

    bench.only_these_respond(&[]);
    bench.step(Input::Deadline);
    assert_eq!(names(&mut monitor, &bench), ["clock-jumped"]);
}

#[test]
fn a_clock_that_restarts_is_not_beyond_its_bound_but_a_fast_one_is() {
    let mut bench = TestBench::new(2, |_| {});
    let mut monitor = Monitor::new(&bench.replica, bench.now);
    bench.peers_fast_percent = 1_000;
    bench.wait(MS(1_000));
    // This sets the follower's clock back.
    bench.peers_fast_percent = 0;
    monitor.on_connected(NodeId(2), bench.now);
    let mut was_measured = false;
    for _ in 0..40 {
        bench.wait(MS(500));
        was_measured |= !bench.replica.alerts(bench.now, None).is_empty();
        assert_eq!(names(&mut monitor, &bench), NONE);
    }
    assert!(was_measured);

    bench.peers_fast_percent = 10;
    bench.wait(MS(11_000));
    assert_eq!(names(&mut monitor, &bench), ["clock-beyond-bound"]);
}

#[test]
fn a_certificate_raises_an_alert_thirty_days_before_its_end() {
    let day = Duration::secs(86_400).0;
    let end = CalendarTime(100 * day);
    let at = |now| Monitor::certificate_alert(end, CalendarTime(now));
    assert_eq!(at(70 * day - 1), None);
    assert_eq!(at(70 * day), Some(Alert::CertificateEndsSoon { end }));
    assert_eq!(at(end.0 + 1), Some(Alert::CertificateEnded { end }));
}

#[test]
fn the_replica_learns_that_its_own_disk_or_another_is_almost_full() {
    let is_told = |free: u64, is_low_on_disk| {
        let (bench, mut monitor) = leader();
        let report = HealthReport {
            is_low_on_disk,
            ..HealthReport::default()
        };
        let health = &mut monitor.health;
        health.on_report(NodeId(2), Index::ZERO, Some(report), bench.now);
        let host = HostFacts {
            disk: Some(DiskUsage {
                used: 1 << 40,
                capacity: (1 << 40) + free,
            }),
            ..HostFacts::default()
        };
        monitor.update(&bench.replica, bench.now, &host);
        monitor.health.take_inputs().contains(&Input::LowDiskSpace)
    };
    assert!(is_told(1 << 20, false) && is_told(1 << 30, true));
    assert!(!is_told(1 << 30, false));
}

#[test]
fn a_new_leader_names_the_server_that_no_other_reaches() {
    let named = |own_unreachable: &[NodeId]| {
        let (mut bench, mut monitor) = leader();
        let mut host = HostFacts::default();
        host.connectivity.unreachable = own_unreachable.to_vec();
        for _ in 0..10 {
            bench.wait(MS(500));
            for (from, unreachable) in [(2, vec![NodeId(3)]), (3, Vec::new())] {
                let report = HealthReport {
                    unreachable,
                    ..HealthReport::default()
                };
                let health = &mut monitor.health;
                health.on_report(NodeId(from), Index::ZERO, Some(report), bench.now);
            }
            monitor.update(&bench.replica, bench.now, &host);
        }
        match monitor.alerts() {
            [Alert::QuorumAtRisk(count)] => count.silent.clone(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(named(&[NodeId(3)]), [NodeId(3)]);
    assert_eq!(named(&[]), []);
}
