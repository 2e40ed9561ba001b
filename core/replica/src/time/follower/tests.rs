use crate::testing::cluster::TestCluster;
use crate::{Consistency, Input};
use flotilla_types::{Duration, Instant};

const PAUSE: Duration = Duration::secs(4);

/// In milliseconds: with messages that take no time, only the drift that is allowed for.
const TOLERANCE: u64 = 61;

/// Has a key, and returns when that expires.
fn cluster() -> (TestCluster, Instant) {
    let mut cluster = TestCluster::new(3);
    cluster.write(&["SET", "key", "1", "EX", "60"]);
    let expires = cluster.now + Duration::secs(60);
    cluster.wait(Duration::secs(2));
    (cluster, expires)
}

/// Whether n2 answers PTTL itself. If so, its reply must be right.
fn answers(cluster: &mut TestCluster, expires: Instant, via: Consistency) -> bool {
    let reply = cluster.read(2, via, &["PTTL", "key"]);
    let right = expires.since(cluster.now).0 / 1_000;
    let left = reply.map(|reply| reply[1..].parse::<u64>().unwrap());
    assert!(
        left.is_none_or(|left| (right..=right + TOLERANCE).contains(&left)),
        "{left:?} ms, and {right} are left"
    );
    left.is_some()
}

/// n2 gets the oldest of the requests that wait, and the others are lost.
fn deliver_oldest_status_request(cluster: &mut TestCluster) {
    let late = cluster.server(2).late_status_requests.as_mut().unwrap();
    let oldest = std::mem::take(late).swap_remove(0);
    cluster.server(2).inputs.push(Input::Message(oldest));
    cluster.wait(Duration::ZERO);
}

#[test]
fn an_old_request_does_not_tell_the_time_after_a_pause_or_a_suspension() {
    for suspended in [Duration::ZERO, PAUSE] {
        let (mut cluster, expires) = cluster();
        let server = cluster.server(2);
        server.is_paused = true;
        server.late_status_requests = Some(Vec::new());
        cluster.wait(PAUSE);
        let server = cluster.server(2);
        server.is_paused = false;
        server.suspended = suspended;
        deliver_oldest_status_request(&mut cluster);
        assert!(!answers(&mut cluster, expires, Consistency::Quorum));
        assert!(!answers(&mut cluster, expires, Consistency::Lease));
        cluster.server(2).late_status_requests = None;
        cluster.wait(Duration::secs(1));
        assert!(answers(&mut cluster, expires, Consistency::Quorum));
    }
}

#[test]
fn an_old_request_does_not_tell_the_time_after_a_start() {
    let (mut cluster, expires) = cluster();
    cluster.server(2).late_status_requests = Some(Vec::new());
    cluster.wait(PAUSE);
    cluster.start(2);
    cluster.wait(Duration::millis(100));

    deliver_oldest_status_request(&mut cluster);
    assert!(!answers(&mut cluster, expires, Consistency::Quorum));
    assert!(!answers(&mut cluster, expires, Consistency::Stale));

    // That is the leader's reply, which has taken too long by now.
    cluster.wait(Duration::millis(400));
    deliver_oldest_status_request(&mut cluster);
    assert!(!answers(&mut cluster, expires, Consistency::Quorum));

    cluster.server(2).late_status_requests = None;
    cluster.wait(Duration::secs(1));
    assert!(answers(&mut cluster, expires, Consistency::Stale));
}

#[test]
fn a_late_request_does_not_set_the_time_back_and_a_measurement_does_not_last() {
    let (mut cluster, expires) = cluster();
    cluster.server(2).late_status_requests = Some(Vec::new());
    cluster.wait(Duration::millis(1_900));
    deliver_oldest_status_request(&mut cluster);
    assert!(answers(&mut cluster, expires, Consistency::Quorum));
    cluster.wait(Duration::secs(2));
    assert!(!answers(&mut cluster, expires, Consistency::Quorum));
    assert!(answers(&mut cluster, expires, Consistency::Stale));
}

#[test]
fn stale_reads_count_a_pause_without_a_leader_also_at_a_former_one() {
    for leader in [1, 2] {
        let (mut cluster, expires) = cluster();
        cluster.write(&["SET", "short", "1", "EX", "3"]);
        if leader == 2 {
            cluster.let_lead(2);
        }
        cluster.wait(Duration::millis(100));
        let server = cluster.server(2);
        server.is_paused = true;
        server.is_deaf = true;
        cluster.wait(PAUSE);
        cluster.server(2).is_paused = false;
        assert!(answers(&mut cluster, expires, Consistency::Stale));
        let exists = cluster.read(2, Consistency::Stale, &["EXISTS", "short"]);
        assert_eq!(exists.as_deref(), Some(":0"));
    }
}

#[test]
fn a_jump_of_the_monotonic_clock_alone_is_no_pause() {
    let (mut cluster, expires) = cluster();
    let server = cluster.server(2);
    server.is_paused = true;
    server.is_deaf = true;
    cluster.wait(PAUSE);
    cluster.server(2).suspended = PAUSE;
    cluster.server(2).is_paused = false;
    cluster.server(2).is_deaf = false;
    cluster.wait(Duration::secs(1));
    cluster.server(2).suspended = Duration::ZERO;
    assert!(answers(&mut cluster, expires, Consistency::Stale));
}
