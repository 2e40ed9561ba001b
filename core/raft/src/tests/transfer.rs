//! Transfers of leadership, and limits on what a leader accepts.

use super::{Cluster, N1, N2, N3, default_config, paper_config};
use crate::{
    Config, Event, LeaseRefusal, Message, Output, ProposeRefusal, Raft, ReadId, ReadVia, Restored,
    Role, TimeoutNow, TransferRefusal,
};
use bytes::Bytes;
use flotilla_types::{NodeId, Term};
use std::sync::Arc;

fn leading() -> Cluster {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], default_config());
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();
    cluster
}

fn hand_over(cluster: &mut Cluster, to: Option<NodeId>) -> Result<NodeId, TransferRefusal> {
    let mut begun = Err(TransferRefusal::NotLeader);
    cluster.with(N1, |server, now, out| {
        begun = server.transfer_leadership(now, to, out)
    });
    begun
}

fn transfer_requests(cluster: &Cluster) -> usize {
    let messages = cluster.messages.iter();
    messages
        .filter(|(.., message)| matches!(message, Message::TimeoutNow(_)))
        .count()
}

fn propose(cluster: &mut Cluster, bytes: usize) -> Result<(), ProposeRefusal> {
    let mut outcome = Ok(());
    let command = Bytes::from(vec![0; bytes]);
    cluster.with(N1, |server, now, out| {
        outcome = server.propose(now, &[command], out).map(|_| ());
    });
    outcome
}

#[test]
fn a_successor_takes_over_only_once_it_has_every_entry() {
    let mut cluster = leading();
    cluster.propose(N1, "x");
    assert_eq!(hand_over(&mut cluster, Some(N2)), Ok(N2));
    assert_eq!(transfer_requests(&cluster), 0);
    let refused = ProposeRefusal::HandingOver { to: N2 };
    assert_eq!(propose(&mut cluster, 1), Err(refused));
    cluster.deliver();
    assert!(matches!(cluster.server(N2).role(), Role::Leader(_)));
    assert_eq!(cluster.server(N2).term(), Term(2));
    assert!(matches!(cluster.server(N1).role(), Role::Follower(_)));
}

#[test]
fn the_default_successor_has_the_most_complete_log() {
    let mut cluster = leading();
    cluster.isolated = vec![N2];
    cluster.propose(N1, "x");
    cluster.deliver();
    assert_eq!(hand_over(&mut cluster, None), Ok(N3));
}

#[test]
fn impossible_transfers_are_refused_with_a_reason() {
    let mut cluster = leading();
    let refused = |cluster: &mut Cluster, to| hand_over(cluster, Some(to)).expect_err("impossible");
    assert_eq!(refused(&mut cluster, N1), TransferRefusal::LeadsAlready);
    let node = NodeId(7);
    assert_eq!(
        refused(&mut cluster, node),
        TransferRefusal::NotAVoter { node }
    );
    assert_eq!(hand_over(&mut cluster, Some(N2)), Ok(N2));
    let to = N2;
    assert_eq!(
        refused(&mut cluster, N3),
        TransferRefusal::InProgress { to }
    );
}

/// The successor may get the request later, and voters don't wait before they vote for it.
#[test]
fn a_failed_transfer_still_ends_the_lease() {
    let mut cluster = leading();
    assert_eq!(hand_over(&mut cluster, Some(N2)), Ok(N2));
    assert_eq!(transfer_requests(&cluster), 1);

    cluster.isolated = vec![N2];
    while cluster.server(N1).handing_over_to().is_some() {
        cluster.wake(N1);
        cluster.deliver();
    }

    let aborted = Event::TransferAborted {
        to: N2,
        asked: true,
    };
    assert!(cluster.events(N1).contains(&aborted));
    assert_eq!(propose(&mut cluster, 1), Ok(()));
    cluster.deliver();

    cluster.with(N1, |server, now, out| {
        server.read(now, ReadId(1), ReadVia::Lease, out);
    });
    let why = LeaseRefusal::GivenUp;
    assert!(
        cluster
            .events(N1)
            .contains(&Event::LeaseReadRefused { why })
    );
}

#[test]
fn a_heartbeat_repeats_the_request_to_take_over() {
    let mut cluster = leading();
    assert_eq!(hand_over(&mut cluster, Some(N2)), Ok(N2));
    cluster.messages.clear();
    cluster.wake(N1);
    assert_eq!(transfer_requests(&cluster), 1);
    cluster.deliver();
    assert!(matches!(cluster.server(N2).role(), Role::Leader(_)));
}

#[test]
fn a_leader_with_too_many_uncommitted_bytes_is_busy() {
    let mut cluster = leading();
    let config = Config {
        uncommitted_bytes: 100,
        ..default_config()
    };
    cluster.server(N1).config = Arc::new(config);

    assert_eq!(
        propose(&mut cluster, 300),
        Ok(()),
        "a single one always fits"
    );
    let uncommitted = 300;
    let limit = 100;
    let busy = ProposeRefusal::Busy { uncommitted, limit };
    assert_eq!(propose(&mut cluster, 1), Err(busy));

    cluster.deliver();
    assert_eq!(propose(&mut cluster, 60), Ok(()));
    assert_eq!(propose(&mut cluster, 40), Ok(()));
    let uncommitted = 100;
    let busy = ProposeRefusal::Busy { uncommitted, limit };
    assert_eq!(propose(&mut cluster, 1), Err(busy));
}

#[test]
fn the_window_also_limits_the_bytes_in_flight() {
    let mut cluster = leading();
    let config = Config {
        inflight_bytes: 100,
        ..default_config()
    };
    cluster.server(N1).config = Arc::new(config);

    for _ in 0..10 {
        assert_eq!(propose(&mut cluster, 40), Ok(()));
    }

    let Role::Leader(leader) = cluster.server(N1).role() else {
        panic!("N1 leads")
    };
    let in_flight = leader.progress.iter().map(|progress| progress.inflight());
    assert_eq!(
        in_flight.collect::<Vec<_>>(),
        [3, 3],
        "the third append reaches the bound"
    );
}

/// Whether the leader has asked the successor to take over.
fn asked(cluster: &mut Cluster) -> bool {
    let Role::Leader(leader) = cluster.server(N1).role() else {
        panic!("N1 leads")
    };
    let hand_over = leader.hand_over.as_ref();
    hand_over.expect("it hands over").asked
}

#[test]
fn a_transfer_ends_after_its_timeout() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.isolated = vec![N2];
    let until = cluster.now + paper_config().transfer_timeout;
    assert_eq!(hand_over(&mut cluster, Some(N2)), Ok(N2));
    while cluster.now < until {
        assert_eq!(cluster.server(N1).handing_over_to(), Some(N2));
        cluster.wake(N1);
        cluster.deliver();
    }
    assert_eq!(cluster.now, until);
    assert_eq!(cluster.server(N1).handing_over_to(), None);
}

#[test]
fn a_successor_must_have_every_entry_even_if_all_are_committed() {
    let mut cluster = leading();
    cluster.isolated = vec![N2];
    cluster.propose(N1, "x");
    cluster.deliver();
    let last = cluster.server(N1).log().last().index;
    assert_eq!(cluster.server(N1).commit(), last);
    assert_eq!(hand_over(&mut cluster, Some(N2)), Ok(N2));
    cluster.deliver();
    assert!(!asked(&mut cluster));
    cluster.isolated.clear();
    cluster.wake(N1);
    cluster.deliver();
    assert!(matches!(cluster.server(N2).role(), Role::Leader(_)));
    assert_eq!(cluster.terms(N2), [1, 1, 2]);
}

/// Clients must get their answers from the leader that they asked.
#[test]
fn a_successor_waits_until_every_entry_is_committed() {
    let mut cluster = leading();
    cluster.isolated = vec![N3];
    cluster.fast_disks = false;
    cluster.propose(N1, "x");
    cluster.deliver();
    let durable = |cluster: &mut Cluster, node| {
        let newest = cluster.server(node).records_issued();
        cluster.with(node, |server, now, out| server.on_durable(now, newest, out));
        cluster.deliver();
    };

    durable(&mut cluster, N2);
    let last = cluster.server(N1).log().last().index;
    assert!(
        cluster.server(N1).commit() < last,
        "it is on one disk of three"
    );

    assert_eq!(hand_over(&mut cluster, Some(N2)), Ok(N2));
    assert!(!asked(&mut cluster));

    durable(&mut cluster, N1);
    assert_eq!(cluster.server(N1).commit(), last);
    assert!(matches!(cluster.server(N2).role(), Role::Candidate(_)));
}

#[test]
fn a_non_member_ignores_the_request_to_take_over() {
    let mut cluster = leading();
    let non_member = Raft::new(
        NodeId(4),
        (Arc::new(default_config()), 4),
        Restored::default(),
        cluster.now,
    );
    cluster.servers.push(non_member);
    cluster.outputs.push(Output::default());

    let request = Message::TimeoutNow(TimeoutNow { term: Term(1) });
    cluster.with(NodeId(4), |server, now, out| {
        server.on_message(now, N1, request, out);
    });

    let server = cluster.server(NodeId(4));
    assert!(matches!(server.role(), Role::Follower(_)));
    assert_eq!(server.term(), Term(1));
}

#[test]
fn a_leader_that_steps_down_abstains_and_then_campaigns_again() {
    let mut cluster = leading();
    cluster.isolated = vec![N2, N3];
    cluster.propose(N1, "x");
    cluster.with(N1, |server, now, out| server.step_down(now, out));
    cluster.deliver();
    assert_eq!(cluster.server(N1).lease_until(), None);
    let until = cluster.now + default_config().election_timeout_max.times(5);
    while matches!(cluster.server(N1).role(), Role::Follower(_)) {
        cluster.wake(N1);
    }
    assert!(cluster.now >= until, "it campaigns at {}", cluster.now);
}
