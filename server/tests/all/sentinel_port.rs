//! The port that is only a Sentinel. The crate `redis` is the real package, and other libraries are
//! what they send.

use crate::common::waiting::Client;
use crate::common::{Connection, unstarted};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, free_ports, wait_for};
use redis::TypedCommands as _;
use redis::sentinel::{SentinelClient, SentinelServerType};
use tempfile::TempDir;

/// The first `count` of three servers have such a port.
fn start(count: u16, set: &[&str]) -> Result<(Cluster, Vec<u16>, TempDir)> {
    let (mut cluster, place) = unstarted(3, set)?;
    let ports = free_ports(count);
    for node in cluster.nodes() {
        let flag = ports
            .get(node - 1)
            .map(|port| format!("--set=sentinel.listen=:{port}"));
        cluster.start_with(node, flag.as_deref().as_slice())?;
    }
    cluster.wait_until_whole()?;
    Ok((cluster, ports, place))
}

fn make_master(cluster: &Cluster, node: usize, sentinel: u16) -> Result<()> {
    let mut operator = Connection::to(cluster.port(node))?;
    let mut sentinel = Connection::to(sentinel)?;
    let address = format!(r#"["127.0.0.1" "{}"]"#, cluster.port(node));
    wait_for("the master to be named", || {
        operator.ask(&format!("FLOTILLA TRANSFER {node}")).ok()?;
        let named = sentinel.text("SENTINEL GET-MASTER-ADDR-BY-NAME flotilla");
        (named.ok()? == address).then_some(())
    })
}

#[test]
fn the_crate_redis_goes_on_when_its_master_and_first_sentinel_is_killed() -> Result<()> {
    let (mut cluster, ports, _place) = start(3, &[])?;
    make_master(&cluster, 1, ports[0])?;
    let urls = ports.iter().map(|port| format!("redis://127.0.0.1:{port}"));
    let mut client = SentinelClient::build(
        urls.collect(),
        "flotilla".into(),
        None,
        SentinelServerType::Master,
    )?;
    client.get_connection()?.set("color", "blue")?;

    cluster.kill(1)?;
    let color = wait_for("another master", || {
        client.get_connection().ok()?.get("color").ok()
    })?;
    assert_eq!(color.as_deref(), Some("blue"));
    Ok(())
}

#[test]
fn it_says_that_it_is_a_sentinel_and_carries_no_data() -> Result<()> {
    let (cluster, ports, _place) = start(2, &[])?;
    make_master(&cluster, 3, ports[0])?;
    let mut client = Connection::to(ports[0])?;

    // n3 has no such port.
    let others = format!(
        r#"[["name" "n2" "ip" "127.0.0.1" "port" "{}" "flags" "sentinel"]]"#,
        ports[1]
    );
    wait_for("n2 to be the other Sentinel", || {
        (client.text("SENTINEL SENTINELS flotilla").ok()? == others).then_some(())
    })?;

    ensure!(!client.text("INFO everything")?.contains("keys"));
    let own_port = format!("tcp_port:{}\r", ports[0]);
    for (line, part) in [
        // StackExchange.Redis sends these.
        ("CLIENT SETNAME shop", "OK"),
        ("SENTINEL MASTERS", r#""num-other-sentinels" "1""#),
        ("INFO server", "redis_mode:sentinel\r"),
        ("SENTINEL REPLICAS flotilla", "[]"),
        ("PING", "PONG"),
        ("INFO", &own_port),
        ("INFO sentinel", "master0:name=flotilla,status=ok"),
        // Lettuce and the crate `redis` add these.
        ("HELLO 3", r#""mode" "sentinel""#),
        ("SENTINEL MASTER flotilla", r#""master""#),
        ("ROLE", r#"["sentinel" ["flotilla"]]"#),
    ] {
        let reply = client.text(line)?;
        ensure!(reply.contains(part), "{line} got {reply}");
    }

    let refused = "GET k|SET k v|MULTI|SELECT 1|EVAL x 0|BLPOP k 0|PUBLISH a b|SSUBSCRIBE a|MONITOR|FLOTILLA BACKUP|CONFIG GET *";
    for line in refused.split('|') {
        let reply = client.text(line)?;
        ensure!(reply.contains("only a Sentinel"), "{line} got {reply}");
    }
    Ok(())
}

/// Lettuce's `MasterReplica` listens only with `PSUBSCRIBE *`.
#[test]
fn any_pattern_gets_its_messages_and_none_of_the_cluster() -> Result<()> {
    let (cluster, ports, _place) = start(1, &[])?;
    make_master(&cluster, 1, ports[0])?;
    let mut lettuce = Client::to(ports[0])?;
    let mut application = Client::to(cluster.port(1))?;
    for client in [&mut lettuce, &mut application] {
        client.ask("PSUBSCRIBE *")?;
        client.ask("SUBSCRIBE news")?;
    }

    assert_eq!(
        Connection::to(cluster.port(1))?.text("PUBLISH news hello")?,
        "2"
    );
    ensure!(application.receive()?.contains("hello"));

    make_master(&cluster, 2, ports[0])?;
    for channel in ["+sdown", "+switch-master"] {
        let message = lettuce.receive()?;
        ensure!(message.contains(channel), "{message}");
    }
    Ok(())
}

#[test]
fn it_has_the_password_and_the_limit_of_the_clients_port() -> Result<()> {
    let (mut cluster, _place) = unstarted(1, &["password_read=secret", "maxclients=2"])?;
    let port = free_ports(1)[0];
    cluster.start_with(1, &[&format!("--set=sentinel.listen=:{port}")])?;
    let mut client = Client::to(port)?;
    let mut other = Client::to(cluster.port(1))?;

    for line in ["ROLE", "SENTINEL MASTERS", "PSUBSCRIBE *"] {
        ensure!(client.ask(line)?.contains("NOAUTH"));
    }
    client.ask("AUTH secret")?;
    ensure!(client.ask("ROLE")?.contains("sentinel"));

    other.ask("AUTH secret")?;
    ensure!(
        Client::to(port)?
            .receive()?
            .contains("max number of clients")
    );
    Ok(())
}
