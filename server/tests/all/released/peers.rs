//! A server of an older release is a peer only in a cluster at the oldest level or above.

use super::clusters::{CLUSTER, copied};
use crate::common::mock_peer::MockPeer;
use crate::common::{number, wait_for_status};
use anyhow::{Result, ensure};
use flotilla::peer::{Frame, Hello, Traffic};
use flotilla_raft::{AppendRequest, Message};
use flotilla_replica::{Envelope, HistoryTag};
use flotilla_soak::cluster::{Cluster, PATIENCE, wait_for};
use flotilla_types::{ClusterId, Incarnation, Index, NodeId, Position, Term};
use serde_json::json;
use std::net::{Ipv4Addr, TcpListener};
use std::time::Instant;

const STEP: &str = "stop all servers, then start them with the new release";

/// Far above the terms of the stored clusters.
const LATE_TERM: u64 = 99;

/// Connects to n1 as n2, and sends these frames.
fn send_as_n2(cluster: &Cluster, frames: &[Frame]) -> Result<MockPeer> {
    let hello = Hello {
        cluster: ClusterId(CLUSTER),
        from: NodeId(2),
        to: NodeId(1),
        traffic: Traffic::Messages,
    };
    let mut peer = MockPeer::connect(cluster.peer_port(1), hello)?;
    frames.iter().try_for_each(|frame| peer.send(frame))?;
    Ok(peer)
}

/// The report of n2 as release 0.`release`.0, whose highest level has the same number.
fn report(cluster: &Cluster, release: u8, level: u8, applied: u64) -> Frame {
    let report = json!({ "report": {
        "node": 2,
        "address": format!("127.0.0.1:{}", cluster.peer_port(2)),
        "version": format!("0.{release}.0"),
        "highest_level": release,
        "level": level,
        "applied": applied,
    }});
    Frame::Note(report.to_string())
}

/// A heartbeat of n2, which would change the term on n1's disk.
fn heartbeat(term: u64) -> Frame {
    Frame::Message(Envelope {
        history: HistoryTag::unfounded(ClusterId(CLUSTER)),
        from: NodeId(2),
        from_incarnation: Incarnation::FIRST,
        to: NodeId(1),
        to_incarnation: Incarnation::FIRST,
        message: Message::AppendRequest(AppendRequest {
            nonce: flotilla_raft::Nonce::None,
            term: Term(term),
            previous: Position::ZERO,
            entries: Vec::new(),
            to_read: 0,
            commit: Index::ZERO,
            round: 0,
        }),
    })
}

#[test]
fn an_older_release_below_the_oldest_level_is_refused_before_raft_hears_of_it() -> Result<()> {
    // During the check after a start, Raft would ignore these heartbeats anyway.
    let (mut cluster, _place) = copied(1, &["raft.start_check=false"])?;
    cluster.start(1)?;
    let late = || heartbeat(LATE_TERM + 1);

    // The connection of a heartbeat relay has no report.
    let _relay = send_as_n2(&cluster, &[late()])?;
    for (release, level, applied, why) in [
        (9, 1, 200, "n2 runs release 0.9.0, which lacks"),
        (10, 1, 0, "0.10.0 in a cluster at feature level 1,"),
        (10, 9, 200, "0.10.0 in a cluster at feature level 9,"),
    ] {
        let report = report(&cluster, release, level, applied);
        let refusal = send_as_n2(&cluster, &[report, late()])?.receive()?;
        ensure!(
            matches!(&refusal, Frame::Refused(said) if said.contains(why) && said.ends_with(STEP)),
            "{refusal:?}"
        );
        cluster.wait_for_log(1, why)?;
    }

    // Once n2 shows that the cluster is at level 10, n1 merely lags behind.
    let frames = [report(&cluster, 10, 10, 300), heartbeat(LATE_TERM)];
    let _admitted = send_as_n2(&cluster, &frames)?;
    let term = wait_for("the term of n2", || {
        let term = number(&cluster, 1, "raft_term").ok()?;
        (term >= LATE_TERM).then_some(term)
    })?;
    assert_eq!(term, LATE_TERM, "a refused heartbeat has arrived");
    Ok(())
}

#[test]
fn a_refused_server_gets_no_message_of_raft_and_status_names_it() -> Result<()> {
    let (mut cluster, _place) = copied(9, &[])?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, cluster.peer_port(2)))?;
    cluster.start(1)?;
    let mut from_n1 = loop {
        let mut peer = MockPeer::accept(&listener)?;
        if matches!(peer.receive()?, Frame::Hello(hello) if hello.traffic == Traffic::Messages) {
            break peer;
        }
    };
    from_n1.send(&Frame::Echo)?;
    send_as_n2(&cluster, &[report(&cluster, 10, 9, 200)])?.receive()?;

    // A report of a campaign would follow its requests for votes.
    let mut has_campaigned = false;
    let began = Instant::now();
    while !has_campaigned {
        ensure!(began.elapsed() < PATIENCE, "n1 reports no campaign");
        match from_n1.receive()? {
            Frame::Note(json) => has_campaigned = json.contains("candidate") && json.contains(STEP),
            frame => ensure!(frame == Frame::Echo, "{frame:?}"),
        }
        from_n1.send(&Frame::Echo)?;
    }
    wait_for_status(&cluster, 1, STEP).map(drop)
}
