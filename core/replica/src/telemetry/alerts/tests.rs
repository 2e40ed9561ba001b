//! Raises and clears each alert.

use crate::monitoring::{Alert, AlertKind, DiskUsage, QuorumCount, Severity};
use crate::testing::bench::TestBench;
use crate::{Input, Replica};
use flotilla_raft::ClockJump;
use flotilla_types::{Duration, Index, Instant, NodeId};

impl TestBench {
    fn kinds(&self) -> Vec<AlertKind> {
        kinds(&self.replica, self.now)
    }

    /// Checks that alerts change at the announced deadline and not before. Returns the new ones.
    fn changes_as_announced(&self) -> Vec<AlertKind> {
        let replica = &self.replica;
        let at = replica.alert_deadline(self.now).expect("something will");
        assert_eq!(kinds(replica, Instant(at.0 - 1)), self.kinds());
        assert_ne!(kinds(replica, at), self.kinds());
        kinds(replica, at)
    }
}

fn kinds(replica: &Replica, now: Instant) -> Vec<AlertKind> {
    let alerts = replica.alerts(now, None);
    alerts.iter().map(|alert| alert.key().kind).collect()
}

const MS: fn(u64) -> Duration = Duration::millis;

#[test]
fn a_member_without_a_leader_raises_an_alert() {
    let mut bench = TestBench::new(3, |_| {});
    bench.only_these_respond(&[]);
    assert_eq!(bench.changes_as_announced(), [AlertKind::NoLeader]);

    bench.wait(MS(999));
    assert_eq!(bench.kinds(), []);

    bench.wait(MS(1));
    let lasting = Duration::secs(1);
    let limit = Duration::secs(1);
    let alert = Alert::NoLeader { lasting, limit };
    assert_eq!(bench.replica.alerts(bench.now, None), [alert]);
    assert_eq!(
        bench.replica.metrics(bench.now).leaderless_for,
        Some(bench.now.since(Instant::ZERO))
    );

    bench.only_these_respond(&[2, 3]);
    bench.wait(MS(700));
    assert_eq!(bench.kinds(), []);
    assert_eq!(bench.replica.metrics(bench.now).leaderless_for, None);
}

#[test]
fn a_leader_warns_if_one_more_failure_stops_writes() {
    let mut bench = TestBench::new(3, |_| {});
    bench.wait(MS(1_000));
    assert_eq!(bench.kinds(), []);

    bench.only_these_respond(&[2]);
    bench.wait(MS(400));
    assert_eq!(bench.kinds(), []);

    bench.wait(MS(200));
    let first = bench.replica.alerts(bench.now, None).remove(0);
    let count = QuorumCount {
        voters: 3,
        reachable: 2,
        needed: 2,
        silent: vec![NodeId(3)],
    };
    assert_eq!(first, Alert::QuorumAtRisk(count));
    assert_eq!(
        bench.kinds(),
        [AlertKind::QuorumAtRisk, AlertKind::FollowerSilent]
    );

    bench.only_these_respond(&[2, 3]);
    bench.wait(MS(100));
    assert_eq!(bench.kinds(), []);
}

#[test]
fn five_voters_survive_one_failure_and_two_survive_none() {
    for (voters, responding, expected) in [
        (5, vec![2, 3, 4], vec![AlertKind::FollowerSilent]),
        (
            5,
            vec![2, 3],
            vec![
                AlertKind::QuorumAtRisk,
                AlertKind::FollowerSilent,
                AlertKind::FollowerSilent,
            ],
        ),
        (2, vec![2], vec![]),
    ] {
        let mut bench = TestBench::new(voters, |_| {});
        bench.wait(MS(1_000));
        bench.only_these_respond(&responding);
        bench.wait(MS(700));
        assert_eq!(bench.kinds(), expected, "{responding:?} of {voters}");
    }
}

#[test]
fn a_leader_without_a_quorum_raises_an_alert() {
    let mut bench = TestBench::new(3, |config| config.raft.check_quorum = false);
    bench.wait(MS(1_000));
    bench.only_these_respond(&[]);
    assert_eq!(bench.changes_as_announced()[0], AlertKind::QuorumLost);

    bench.wait(MS(600));
    assert_eq!(bench.kinds()[0], AlertKind::QuorumLost);
    assert_eq!(bench.kinds()[0].severity(), Severity::Critical);
}

#[test]
fn a_leader_raises_an_alert_when_too_many_votes_are_on_hold() {
    let mut bench = TestBench::new(3, |_| {});
    bench.wait(MS(1_000));
    bench.with_lost_data = vec![NodeId(2)];
    bench.wait(MS(100));
    assert_eq!(
        bench.kinds(),
        [],
        "two of three can still catch the third up"
    );

    let mut bench = TestBench::new(3, |_| {});
    bench.wait(MS(1_000));
    bench.with_lost_data = vec![NodeId(2), NodeId(3)];
    bench.wait(MS(100));
    assert_eq!(
        bench.kinds(),
        [AlertKind::TooManyVotesOnHold],
        "it steps down"
    );
    assert_eq!(AlertKind::TooManyVotesOnHold.severity(), Severity::Critical);
}

#[test]
fn a_follower_that_stays_behind_raises_an_alert() {
    let mut bench = TestBench::new(3, |config| {
        config.alerts.follower_lag = 10;
        config.alerts.follower_silence = Duration::secs(3_600);
    });
    bench.wait(MS(1_000));
    bench.only_these_respond(&[2]);
    bench.write(10);
    bench.wait(MS(1_500));
    assert_eq!(bench.kinds(), []);

    bench.write(1);
    assert_eq!(bench.changes_as_announced(), [AlertKind::FollowerBehind]);

    bench.wait(MS(1_000));
    let alert = Alert::FollowerBehind {
        follower: NodeId(3),
        entries: 11,
        limit: 10,
        lasting: Duration::secs(1),
    };
    assert_eq!(bench.replica.alerts(bench.now, None), [alert]);
    let followers = bench.replica.metrics(bench.now).followers;
    assert_eq!((followers[0].lag, followers[1].lag), (Some(0), Some(11)));

    bench.only_these_respond(&[2, 3]);
    bench.wait(MS(200));
    assert_eq!(bench.kinds(), []);
}

#[test]
fn a_stalled_state_machine_raises_an_alert() {
    let mut bench = TestBench::new(3, |_| {});
    bench.wait(MS(1_000));
    let now = bench.now;
    let stall = &mut bench.replica.telemetry_mut().observations.stall;
    stall.observe(now, Index(3), Index(5));
    assert_eq!(bench.kinds(), []);
    let stalled = kinds(&bench.replica, now + Duration::secs(1));
    assert!(stalled.contains(&AlertKind::ApplyStalled), "{stalled:?}");

    bench.wait(MS(100));
    let later = kinds(&bench.replica, now + Duration::secs(1));
    assert!(!later.contains(&AlertKind::ApplyStalled), "{later:?}");
}

#[test]
fn a_nearly_full_disk_raises_an_alert() {
    let bench = TestBench::new(1, |_| {});
    let kinds = |used| {
        let usage = DiskUsage {
            used,
            capacity: 100,
        };
        bench.replica.alerts(bench.now, Some(usage)).len()
    };
    assert_eq!((kinds(89), kinds(90), kinds(91)), (0, 0, 1));
    let largest = DiskUsage {
        used: u64::MAX,
        capacity: u64::MAX,
    };
    assert!(largest.is_above(99) && !largest.is_above(100));
}

#[test]
fn a_clock_beyond_its_bound_raises_an_alert() {
    let after = |percent| {
        let mut bench = TestBench::new(3, |_| {});
        bench.peers_fast_percent = percent;
        bench.wait(MS(7_000));
        bench.kinds()
    };
    assert_eq!(after(1), []);
    assert_eq!(after(10), [AlertKind::ClockBeyondBound; 2]);
}

#[test]
fn a_clock_jump_raises_an_alert_for_ten_seconds() {
    let mut bench = TestBench::new(3, |_| {});
    bench.wait(MS(1_000));
    let due = bench.replica.deadline().expect("a leader has heartbeats");
    bench.now = due + MS(30);
    bench.step(Input::Deadline);
    let jump = ClockJump::Forward { late: MS(30) };
    let ago = Duration::ZERO;
    let alert = Alert::ClockJumped { jump, ago };
    assert_eq!(bench.replica.alerts(bench.now, None), [alert]);

    bench.wait(MS(9_999));
    assert_eq!(bench.kinds(), [AlertKind::ClockJumped]);
    assert_eq!(bench.changes_as_announced(), []);

    bench.wait(MS(1));
    assert_eq!(bench.kinds(), []);
}

#[test]
fn metrics_count_what_happened_at_a_leader() {
    let mut bench = TestBench::new(3, |_| {});
    bench.wait(MS(1_000));
    bench.write(4);
    let metrics = bench.replica.metrics(bench.now);
    assert_eq!(metrics.leader, Some(NodeId(1)));
    assert_eq!((metrics.elections_started, metrics.elections_won), (1, 1));
    assert_eq!(metrics.leaders_seen, 1);
    assert_eq!((metrics.last, metrics.applied), (Index(5), Index(5)));
    assert_eq!((metrics.log_entries, metrics.apply_lag), (5, 0));
    assert_eq!((metrics.sessions, metrics.proposals), (4, 0));
    assert_eq!(metrics.wal_segments, 1);
    assert!(metrics.wal_bytes > metrics.log_bytes && metrics.log_bytes > 0);
    assert!(metrics.lease_left.is_some());
    assert_eq!(metrics.followers.len(), 2);

    bench.only_these_respond(&[]);
    bench.write(1);
    let metrics = bench.replica.metrics(bench.now);
    assert_eq!(
        (metrics.proposals, metrics.followers[0].inflight_appends),
        (1, 1)
    );
    assert!(metrics.uncommitted_bytes > Some(0));
    assert_eq!(
        metrics.followers[0].inflight_bytes,
        metrics.uncommitted_bytes.unwrap_or(0)
    );

    bench.wait(MS(2_000));
    let metrics = bench.replica.metrics(bench.now);
    assert_eq!(
        (metrics.elections_won, metrics.uncommitted_bytes),
        (1, None)
    );
}
