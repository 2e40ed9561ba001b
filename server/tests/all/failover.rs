//! Clients find a server by Sentinel. The times of the rule are tested in the simulator.

use crate::common::{Connection, restart, three};
use anyhow::{Result, ensure};
use flotilla_redis::Value;
use flotilla_soak::cluster::wait_for;

#[test]
fn servers_are_named_as_they_announce_themselves() -> Result<()> {
    let (mut cluster, _place) = three(&["sentinel.name=jobs", "announce=localhost"])?;
    restart(&mut cluster, 2, &["announce=[::1]:7"])?;
    let mut client = Connection::to(cluster.port(1))?;

    wait_for("n2 to be the master", || {
        client.ask("FLOTILLA TRANSFER 2").ok()?;
        let master = client.text("sentinel get-master-addr-by-name jobs").ok()?;
        (master == r#"["::1" "7"]"#).then_some(())
    })?;
    let third = format!(r#""ip" "localhost" "port" "{}""#, cluster.port(3));
    wait_for("n3 to be a Sentinel", || {
        let others = client.text("SENTINEL SENTINELS jobs").ok()?;
        others.contains(&third).then_some(())
    })?;

    for words in ["primaries", "PRIMARY jobs", "GET-PRIMARY-ADDR-BY-NAME jobs"] {
        let reply = client.ask(&format!("SENTINEL {words}"))?;
        ensure!(matches!(reply, Value::Array(_)), "{reply}");
    }

    client.ask("HELLO 3")?;
    wait_for("a map", || {
        matches!(client.ask("SENTINEL MASTER jobs"), Ok(Value::Map(_))).then_some(())
    })?;
    assert_eq!(
        client.ask("SENTINEL GET-MASTER-ADDR-BY-NAME flotilla")?,
        Value::Nil
    );
    ensure!(
        client
            .text("SENTINEL MASTER flotilla")?
            .contains("`sentinel.name` is 'jobs'")
    );
    Ok(())
}

#[test]
fn a_server_without_a_leader_closes_its_clients_and_names_another_member() -> Result<()> {
    let (mut cluster, _place) = three(&["request_timeout=60s"])?;
    let mut client = Connection::to(cluster.port(1))?;
    let mut operator = Connection::to(cluster.port(1))?;
    Connection::to(cluster.port(2))?.ask("SENTINEL MASTERS")?;
    wait_for("all servers to know", || {
        let status = operator.text("FLOTILLA STATUS").ok()?;
        (status.matches(r#""has_clients":true"#).count() == 3).then_some(())
    })?;

    cluster.kill(2)?;
    cluster.kill(3)?;
    ensure!(client.ask("GET k").is_err());
    cluster.wait_for_log(1, "must find another one")?;

    // Predis and Lettuce ask no further server.
    let master = operator.text("SENTINEL GET-MASTER-ADDR-BY-NAME flotilla")?;
    let others = [2, 3].map(|node| format!(r#"["127.0.0.1" "{}"]"#, cluster.port(node)));
    ensure!(others.contains(&master), "{master}");
    let refusal = operator.text("SENTINEL failover flotilla")?;
    ensure!(refusal.contains("run `flotilla transfer`"), "{refusal}");
    Ok(())
}

#[test]
fn a_server_that_restarts_alone_names_a_member_that_it_knew_before() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    wait_for("the addresses to be stored", || {
        let stored = std::fs::read_to_string(cluster.folder(1).join("members.json")).ok()?;
        (stored.matches("host").count() == 2).then_some(())
    })?;
    cluster.nodes().try_for_each(|node| cluster.kill(node))?;
    cluster.start(1)?;
    let others = [2, 3].map(|node| format!(r#"["127.0.0.1" "{}"]"#, cluster.port(node)));
    wait_for("a master", || {
        let mut client = Connection::to(cluster.port(1)).ok()?;
        let master = client.text("SENTINEL GET-MASTER-ADDR-BY-NAME flotilla");
        others.contains(&master.ok()?).then_some(())
    })
}
