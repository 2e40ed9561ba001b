//! Who a server is after it has lost its data, and whose request an answer belongs to.

use crate::common::mock_peer::MockPeer;
use anyhow::{Context, Result, bail, ensure};
use flotilla::peer::{Frame, Hello, Traffic};
use flotilla_cache::{Answer, Command};
use flotilla_replica::{ClientId, Outcome, Request, RequestBody, Response};
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::{Cluster, wait_for};
use flotilla_types::{ClusterId, NodeId};
use std::fs;
use std::path::Path;

const PROGRAM: &str = env!("CARGO_BIN_EXE_flotilla");

fn cluster(place: &Path, servers: u16, set: &[&str]) -> Result<Cluster> {
    Cluster::new(Path::new(PROGRAM), place, servers, set)
}

/// Servers without data may all have forgotten their votes, so none of them may vote.
#[test]
fn servers_without_data_elect_no_leader_until_they_are_initialized() -> Result<()> {
    let place = tempfile::tempdir()?;
    let mut cluster = cluster(place.path(), 3, &["request_timeout=2s"])?;
    for node in cluster.nodes() {
        fs::remove_dir_all(cluster.folder(node))?;
    }
    cluster.start_all()?;
    let mut client = wait_for("n1 to listen", || cluster.client(1).ok())?;
    let Reply::Error(error) = client.ask(&["SET", "color", "blue"])? else {
        bail!("it was set");
    };
    ensure!(
        error.starts_with("CLUSTERDOWN no answer in time"),
        "{error}"
    );
    assert_eq!(cluster.leader(), None);
    assert_eq!(client.info("raft_vote")?, "vote on hold");
    cluster.wait_for_log(1, "run `flotilla init` for each")?;

    for node in cluster.nodes() {
        cluster.kill(node)?;
        let refused = cluster.command("init", node).output()?;
        let error = String::from_utf8(refused.stderr)?;
        ensure!(error.contains("already contains data"), "{error}");
        fs::remove_dir_all(cluster.folder(node))?;
        ensure!(cluster.command("init", node).status()?.success());
    }
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let mut client = cluster.client(2)?;
    assert_eq!(
        client.ask(&["SET", "color", "blue"])?,
        Reply::Status("OK".into())
    );
    Ok(())
}

#[test]
fn a_server_that_lost_its_data_gets_a_new_incarnation_and_catches_up() -> Result<()> {
    let place = tempfile::tempdir()?;
    let mut cluster = cluster(place.path(), 3, &[])?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let ok = Reply::Status("OK".into());
    assert_eq!(cluster.client(1)?.ask(&["SET", "color", "blue"])?, ok);

    let lost = cluster.wait_for_leader()?;
    cluster.kill(lost)?;
    fs::remove_dir_all(cluster.folder(lost))?;
    cluster.wait_for_leader()?;
    cluster.start(lost)?;
    cluster.wait_until_whole()?;
    let incarnation: u64 = cluster.client(lost)?.info("raft_incarnation")?.parse()?;
    ensure!(incarnation > 1, "it took itself for new");

    // Its vote counts again: with another server away, it belongs to the majority.
    cluster.kill(lost % 3 + 1)?;
    let mut client = cluster.client(lost)?;
    assert_eq!(client.ask(&["GET", "color"])?, Reply::Bulk("blue".into()));
    assert_eq!(client.ask(&["SET", "color", "red"])?, ok);
    Ok(())
}

/// With another number of servers, a minority of the old ones could elect a leader.
#[test]
fn a_list_without_all_founders_is_refused() -> Result<()> {
    let place = tempfile::tempdir()?;
    let cluster = cluster(place.path(), 3, &[])?;
    let mut serve = cluster.command("serve", 1);
    serve.args(["--set", "servers=127.0.0.1:9", "--until-input-closes"]);
    let refused = serve.output()?;
    let error = String::from_utf8(refused.stderr)?;
    ensure!(!refused.status.success(), "it started");
    ensure!(
        error.contains("`servers` lists 1, but") && error.contains("a cluster of 3"),
        "{error}"
    );
    Ok(())
}

/// A mock of another server, which forwards requests.
struct Forwarder(MockPeer);

impl Forwarder {
    fn ask(&mut self, id: u64, command: Command) -> Result<()> {
        self.0.send(&Frame::Request(Request {
            client: ClientId(3),
            id,
            body: RequestBody::Command(command),
        }))
    }

    /// The next answer, and the number of its request.
    fn answer(&mut self) -> Result<(u64, Answer)> {
        let frame = self.0.receive()?;
        let Frame::Response(Response {
            client,
            id,
            outcome,
        }) = frame
        else {
            bail!("only answers come back, and not {frame:?}");
        };
        assert_eq!(client, ClientId(3));
        let Outcome::Applied { answer, .. } = outcome else {
            bail!("it was not applied: {outcome:?}");
        };
        Ok((id, answer))
    }
}

/// A server asks, restarts, and asks something else. Each answer has the number of its request, and
/// comes over the newest connection. A server that restarts begins with another number, so it
/// ignores answers to its earlier run.
#[test]
fn answers_reach_a_server_that_has_connected_again() -> Result<()> {
    let place = tempfile::tempdir()?;
    // The leader must not step down while nothing can be committed. With that timeout, the check
    // after a start would wait 100 s for n3.
    let patient = ["raft.election_timeout_max=20s", "raft.start_check=false"];
    let mut cluster = cluster(place.path(), 3, &patient)?;
    // n3 is played by this test.
    cluster.start(1)?;
    cluster.start(2)?;
    let leader = cluster.wait_for_leader()?;
    let follower = 3 - leader;
    let hello = Hello {
        cluster: ClusterId(u64::from(std::process::id())),
        from: NodeId(3),
        to: NodeId(leader as u32),
        traffic: Traffic::Requests,
    };
    let port = cluster.peer_port(leader);
    let connect = || MockPeer::connect(port, hello).map(Forwarder);

    let mut peer = connect()?;
    peer.ask(1, Command::OpenSession)?;
    let (1, Answer::SessionOpened(session)) = peer.answer()? else {
        bail!("a session was wanted");
    };
    drop(peer);

    let mut first = connect()?;
    cluster.signal(follower, "STOP")?;
    let entries = || cluster.info(leader, "raft_last")?.parse::<u64>().ok();
    let before = entries().context("the leader answers")?;
    first.ask(2, Command::OpenSession)?;
    wait_for("the request to be in the log", || {
        (entries()? > before).then_some(())
    })?;
    drop(first);
    let mut second = connect()?;
    second.ask(3, Command::KeepAlive(session))?;
    wait_for("both requests to be in the log", || {
        (entries()? > before + 1).then_some(())
    })?;
    cluster.signal(follower, "CONT")?;
    ensure!(matches!(second.answer()?, (2, Answer::SessionOpened(_))));
    assert_eq!(second.answer()?, (3, Answer::SessionKept));
    Ok(())
}
