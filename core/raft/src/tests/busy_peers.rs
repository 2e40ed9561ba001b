//! Who goes on waiting for a server that says that it is busy.

use super::{Cluster, N1, N2, N3, default_config};
use crate::{Config, Role};
use flotilla_types::{Duration, NodeId};

fn cluster(pre_vote: bool) -> Cluster {
    let config = Config {
        pre_vote,
        ..default_config()
    };
    Cluster::configured(&[&[], &[], &[]], config)
}

/// Lets a second pass, in which `waiting` hears nothing except that `busy` is busy.
fn wait(cluster: &mut Cluster, waiting: NodeId, busy: NodeId) {
    for _ in 0..100 {
        cluster.now = cluster.now + Duration::millis(10);
        cluster.with(waiting, |server, now, out| {
            server.on_busy_peer(now, busy, out);
            server.on_deadline(now, out);
        });
    }
}

#[test]
fn a_leader_keeps_its_quorum_with_a_busy_follower() {
    let mut cluster = cluster(true);
    cluster.elect(N1);
    wait(&mut cluster, N1, N2);
    assert!(matches!(cluster.server(N1).role(), Role::Leader(_)));
}

#[test]
fn a_follower_waits_for_a_busy_leader_but_for_no_other_server() {
    for (busy, leader) in [(N1, Some(N1)), (N3, None)] {
        let mut cluster = cluster(true);
        cluster.elect(N1);
        wait(&mut cluster, N2, busy);
        assert_eq!(cluster.server(N2).leader(), leader);
    }
}

#[test]
fn a_candidate_and_its_voter_wait_for_each_other() {
    let mut cluster = cluster(false);
    cluster.wake(N1);
    let term = cluster.server(N1).term();
    let (_, voter, request) = cluster.messages.pop_front().expect("a vote request");
    wait(&mut cluster, N1, voter);

    cluster.with(voter, |server, now, out| {
        server.observe_clock(now, out);
        server.stickiness.until = now;
        server.on_message(now, N1, request, out);
    });
    wait(&mut cluster, voter, N1);

    assert_eq!([N1, voter].map(|id| cluster.server(id).term()), [term; 2]);
    assert_eq!(cluster.server(voter).vote(), Some(N1));
}
