//! What operators and their tools ask a server.

use crate::common::{Connection, ask, number, servers, three, wait_for_keys};
use anyhow::{Result, ensure};
use flotilla_redis::Value;
use flotilla_soak::cluster::wait_for;

#[test]
fn connections_are_listed_monitored_and_killed() -> Result<()> {
    let (cluster, _place) = servers(1, &[])?;
    let mut worker = Connection::to(cluster.port(1))?;
    let mut monitor = Connection::to(cluster.port(1))?;
    let mut operator = Connection::to(cluster.port(1))?;

    monitor.ask("MONITOR")?;
    for line in [
        "HELLO 3 AUTH default secret SETNAME worker",
        "SELECT 2",
        "CONFIG SET slowlog-log-slower-than 0",
        "SET k \"a\\nb\"",
    ] {
        worker.ask(line)?;
    }
    let shown = Vec::from_iter((0..4).filter_map(|_| monitor.text("").ok()));
    ensure!(
        shown[0].ends_with("] \"HELLO\"")
            && shown[3].contains(" [2 127.0.0.1:")
            && shown[3].ends_with(r#""SET" "k" "a\nb""#),
        "{shown:?}"
    );

    let slow = operator.text("SLOWLOG GET 1")?;
    ensure!(
        slow.contains("[\"SET\" \"k\" ") && slow.ends_with("\"worker\"]]"),
        "{slow}"
    );

    worker.ask("CONFIG SET requirepass secret")?;
    let shown = String::from_iter((0..2).filter_map(|_| monitor.text("").ok()));
    for text in [shown, operator.text("SLOWLOG GET 1")?] {
        ensure!(
            text.contains("requirepass") && !text.contains("secret"),
            "{text}"
        );
    }

    let id = worker.text("CLIENT ID")?;
    let line = operator.text(&format!("CLIENT LIST ID {id}"))?;
    ensure!(
        ["name=worker ", "db=2 ", "resp=3 "]
            .iter()
            .all(|field| line.contains(field)),
        "{line}"
    );

    for (filter, name) in [
        ("KILL ID 0", "client-id"),
        ("LIST ID -1", "client-id"),
        ("KILL MAXAGE 0", "maxage"),
    ] {
        let error = Value::Error(format!("ERR {name} should be greater than 0"));
        assert_eq!(operator.ask(&format!("CLIENT {filter}"))?, error);
    }

    assert_eq!(
        operator.ask(&format!("CLIENT KILL ID {id}"))?,
        Value::Integer(1)
    );
    ensure!(worker.text("").is_err() && !operator.text("CLIENT LIST")?.contains("worker"));
    Ok(())
}

#[test]
fn wait_counts_the_disks_that_have_the_write() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    let leader = cluster.wait_for_leader()?;
    let asked = leader % 3 + 1;
    let absent = (leader + 1) % 3 + 1;
    let mut client = Connection::to(cluster.port(asked))?;

    client.ask("SET k 1")?;
    assert_eq!(client.text("WAIT 2 0")?, "2");
    cluster.kill(absent)?;
    client.ask("SET k 2")?;
    assert_eq!(
        (client.text("WAIT 2 50")?, client.text("WAITAOF 1 1 0")?),
        ("1".into(), "[1 1]".into())
    );

    let clients = number(&cluster, asked, "connected_clients")?;
    cluster.client(asked)?.send(&["WAIT", "5", "0"])?;
    wait_for("the client that has left to be forgotten", || {
        (number(&cluster, asked, "connected_clients").ok()? <= clients).then_some(())
    })
}

#[test]
fn keys_and_flushall_on_a_million_keys_cause_no_election() -> Result<()> {
    let (cluster, _place) = three(&["request_timeout=60s"])?;
    let mut client = Connection::to(cluster.port(1))?;
    for part in 0..100 {
        client.ask(&format!(
            "EVAL \"for n = 1, 10000 do redis.call('set', '{part}:' .. n, 1) end\" 0"
        ))?;
    }
    wait_for_keys(&cluster, 1_000_000)?;

    let term = number(&cluster, 1, "raft_term")?;
    for node in [
        cluster.wait_for_leader()?,
        cluster.wait_for_leader()? % 3 + 1,
    ] {
        assert_eq!(ask(&cluster, node, "KEYS *")?.split(' ').count(), 1_000_000);
    }

    assert_eq!(client.ask("FLUSHALL")?, Value::OK);
    wait_for_keys(&cluster, 0)?;
    assert_eq!(
        (client.text("DBSIZE")?, number(&cluster, 1, "raft_term")?),
        ("0".into(), term)
    );
    Ok(())
}
