//! Clocks that jump, or run fast or slow.

use super::{Cluster, N1, N2, N3, at, default_config, paper_config, snapshot};
use crate::{
    ClockRate, Config, Event, Message, ReadId, ReadOutcome, ReadVia, Role, SnapshotRequest,
};
use bytes::Bytes;
use flotilla_types::{Duration, NodeId};

/// Longer than the bound and than all short timeouts.
const JUMP: Duration = Duration::millis(400);

/// Three servers, of which the first leads. It needs 100 ms to measure a clock.
fn leading(config: Config) -> Cluster {
    let config = Config {
        clock_window: Duration::millis(100),
        ..config
    };
    let mut cluster = Cluster::configured(&[&[], &[], &[]], config);
    cluster.elect(N1);
    heartbeat(&mut cluster, 4);
    cluster
}

fn heartbeat(cluster: &mut Cluster, times: usize) {
    for _ in 0..times {
        cluster.wake(N1);
        cluster.deliver();
    }
}

fn rate(cluster: &mut Cluster, follower: NodeId) -> Option<ClockRate> {
    let Role::Leader(leader) = cluster.server(N1).role() else {
        panic!("N1 leads")
    };
    let known = leader
        .progress
        .iter()
        .find(|progress| progress.node == follower);
    known.expect("it is a member").clock.rate()
}

fn jumped(cluster: &Cluster, node: NodeId) -> bool {
    let mut events = cluster.events(node).iter();
    events.any(|event| matches!(event, Event::ClockJumped { .. }))
}

fn pieces(cluster: &Cluster) -> Vec<&SnapshotRequest> {
    let messages = cluster.messages.iter();
    let pieces = messages.filter_map(|(.., message)| match message {
        Message::SnapshotRequest(piece) => Some(piece),
        _ => None,
    });
    pieces.collect()
}

#[test]
fn a_deadline_later_than_the_bound_is_a_clock_jump() {
    for (more, jumps) in [(Duration::ZERO, false), (Duration::micros(1), true)] {
        let mut cluster = leading(default_config());
        let due = cluster.server(N1).deadline().expect("heartbeats");
        cluster.now = due + default_config().clock_jump_bound + more;
        cluster.wake(N1);
        assert_eq!(jumped(&cluster, N1), jumps, "{more} beyond the bound");
    }
}

#[test]
fn each_follower_is_measured_by_its_own_clock() {
    let mut cluster = leading(default_config());

    for _ in 0..8 {
        cluster.wake(N1);
        cluster.deliver_to(N2);
        cluster.deliver_to(N3);
        for (from, _, message) in &mut cluster.messages {
            if let (N2, Message::AppendResponse(response)) = (*from, message) {
                response.clock.0 += response.clock.0 / 10;
            }
        }
        cluster.deliver();
    }

    let between = |rate: ClockRate, ppm| rate.low_ppm <= ppm && ppm <= rate.high_ppm;
    let fast = rate(&mut cluster, N2).expect("readings far apart");
    assert!(between(fast, 100_000), "{fast:?}");
    let true_to_time = rate(&mut cluster, N3).expect("readings far apart");
    assert!(between(true_to_time, 0), "{true_to_time:?}");
}

/// The follower may have restarted, and its clock with it.
#[test]
fn a_followers_clock_is_measured_again_after_a_long_silence() {
    let timeout = paper_config().election_timeout_max;
    for (silence, known) in [(timeout, true), (timeout + Duration::micros(1), false)] {
        let mut cluster = leading(paper_config());
        assert!(rate(&mut cluster, N3).is_some());
        cluster.now = cluster.now + silence;
        heartbeat(&mut cluster, 1);
        assert_eq!(rate(&mut cluster, N3).is_some(), known, "after {silence}");
    }
}

#[test]
fn a_leader_measures_all_clocks_again_after_its_own_jumped() {
    let mut cluster = leading(default_config());
    assert!(rate(&mut cluster, N2).is_some());
    cluster.now = cluster.now + JUMP;
    cluster.wake(N1);
    assert!(jumped(&cluster, N1));
    assert_eq!(rate(&mut cluster, N2), None);
    // A reading from before the jump is no use either.
    cluster.deliver();
    assert_eq!(rate(&mut cluster, N2), None);
}

#[test]
fn a_clock_jump_does_not_count_for_the_transfer_timeout() {
    let mut cluster = leading(default_config());
    cluster.isolated = vec![N2];
    cluster.with(N1, |server, now, out| {
        let to = server.transfer_leadership(now, Some(N2), out);
        assert_eq!(to, Ok(N2));
    });
    cluster.now = cluster.now + JUMP;
    let jumped = cluster.now;
    while cluster.server(N1).handing_over_to().is_some() {
        heartbeat(&mut cluster, 1);
    }
    assert_eq!(cluster.now, jumped + default_config().transfer_timeout);
}

/// The clock goes back, so the last piece seems to have left in the future.
#[test]
fn a_clock_jump_does_not_delay_a_snapshot() {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], default_config());
    cluster.isolated = vec![N3];
    cluster.elect(N1);
    let taken = snapshot(at(1, 1), Bytes::from_static(b"state"));
    cluster.with(N1, |server, _, out| server.on_snapshot_taken(taken, out));
    heartbeat(&mut cluster, 1);
    cluster.wake(N1);
    cluster.messages.clear();

    cluster.now = cluster.now - Duration::millis(40);
    let now = cluster.now;
    cluster.with(N1, |server, _, out| server.on_deadline(now, out));

    assert!(jumped(&cluster, N1));
    assert!(
        !pieces(&cluster).is_empty(),
        "the follower is asked at once"
    );
}

#[test]
fn a_clock_jump_does_not_count_for_the_timeout_of_a_read() {
    let mut cluster = leading(default_config());
    cluster.with(N3, |server, now, out| {
        server.read(now, ReadId(1), ReadVia::Quorum, out);
    });
    // The request is lost.
    cluster.messages.clear();

    cluster.now = cluster.now + JUMP;
    let jumped = cluster.now;
    while cluster.output(N3).reads.is_empty() {
        heartbeat(&mut cluster, 1);
        if cluster.server(N3).deadline() <= Some(cluster.now) {
            cluster.wake(N3);
        }
    }

    assert_eq!(cluster.output(N3).reads, [(ReadId(1), ReadOutcome::Failed)]);
    assert_eq!(
        cluster.now,
        jumped + default_config().election_timeout_max.times(5)
    );
}
