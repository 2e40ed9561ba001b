//! What is too large, and what follows for the rest of the data.

use crate::common::{ask, three};
use anyhow::{Result, bail, ensure};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, wait_for};
use std::path::Path;
use std::time::Duration;

fn ensure_error(reply: Reply, code: &str, words: &str) -> Result<()> {
    let Reply::Error(error) = reply else {
        bail!("no error with \"{words}\"");
    };
    ensure!(error.starts_with(code) && error.contains(words), "{error}");
    Ok(())
}

/// A command that was written to the log, but can't be read back, would cost all data after it.
#[test]
fn a_command_above_the_limits_never_reaches_the_log() -> Result<()> {
    let place = tempfile::tempdir()?;
    let program = Path::new(env!("CARGO_BIN_EXE_flotilla"));
    let mut cluster = Cluster::new(program, place.path(), 1, &[])?;
    cluster.start(1)?;
    cluster.wait_for_leader()?;
    let mut client = cluster.client(1)?;
    let ok = Reply::Status("OK".into());
    assert_eq!(client.ask(&["SET", "color", "blue"])?, ok);

    let before = client.info("raft_last")?;
    let large = "x".repeat(17 << 20);
    let Reply::Error(error) = client.ask(&["SET", "large", &large])? else {
        bail!("it was set");
    };
    ensure!(
        error.ends_with("at most 16777216 are accepted (cache.value_bytes)"),
        "{error}"
    );
    assert_eq!(client.info("raft_last")?, before);

    // The client reads only when it has sent everything. The reply before it doesn't fit into the
    // socket.
    let fitting = &large[..16 << 20];
    let huge = "x".repeat((64 << 20) - 10);
    client.send(&["ECHO", fitting])?;
    client.send(&["SET", "huge", &huge])?;
    ensure!(client.receive()? == Reply::Bulk(fitting.to_owned().into()));
    ensure_error(client.receive()?, "ERR", "at most 33554432 bytes")?;
    let refused = cluster.client(1)?.ask(&["SET", "huge", &huge])?;
    ensure_error(refused, "ERR", "at most 33554432 bytes")?;

    cluster.kill(1)?;
    cluster.start(1)?;
    let found = wait_for("the server to lead again", || {
        cluster.client(1).ok()?.ask(&["GET", "color"]).ok()
    })?;
    assert_eq!(found, Reply::Bulk("blue".into()));
    Ok(())
}

/// Answers that are together larger than one answer of the cluster: it gives them in parts.
#[test]
fn a_pipeline_gets_all_its_large_answers() -> Result<()> {
    let place = tempfile::tempdir()?;
    let program = Path::new(env!("CARGO_BIN_EXE_flotilla"));
    let mut cluster = Cluster::new(program, place.path(), 1, &["cache.found_bytes=16mb"])?;
    cluster.start(1)?;
    cluster.wait_for_leader()?;

    let mut client = cluster.client(1)?;
    let ok = Reply::Status("OK".into());
    let keys: Vec<String> = (0..20).map(|number| format!("k{number}")).collect();
    let value = |key: &str| format!("{key}{}", "x".repeat(1_000_000));
    for key in &keys {
        assert_eq!(client.ask(&["SET", key, &value(key)])?, ok);
    }

    // Reads alone, and between writes, with which they go through the log.
    for writes in [false, true] {
        if writes {
            client.send(&["SET", "before", "1"])?;
        }
        for key in &keys {
            client.send(&["GET", key])?;
        }
        if writes {
            client.send(&["SET", "after", "1"])?;
            assert_eq!(client.receive()?, ok);
        }
        for key in &keys {
            ensure!(
                client.receive()? == Reply::Bulk(value(key).into()),
                "{key} differs"
            );
        }
        if writes {
            assert_eq!(client.receive()?, ok);
        }
    }

    let mut all = vec!["MGET"];
    all.extend(keys.iter().map(String::as_str));
    let Reply::Error(error) = client.ask(&all)? else {
        bail!("one answer has them all");
    };
    ensure!(error.contains("the result has"), "{error}");
    Ok(())
}

#[test]
fn a_client_that_is_closed_before_its_reply_is_not_told_that_nothing_happened() -> Result<()> {
    let (mut cluster, _place) = three(&["maxmemory-clients=32mb", "request_timeout=100s"])?;
    // Without a majority, the write gets no reply.
    let mut writer = cluster.client(1)?;
    let mut other = cluster.client(1)?;
    cluster.kill(2)?;
    cluster.kill(3)?;

    let element = "x".repeat(10 << 20);
    writer.send(&["RPUSH", "list", &element, &element])?;
    wait_for("the command to begin", || {
        let list = ask(&cluster, 1, "CLIENT LIST").ok()?;
        let bytes = list
            .split("tot-mem=")
            .filter_map(|rest| rest.split(' ').next()?.parse().ok());
        bytes.max().filter(|bytes: &u64| *bytes > 20 << 20)
    })?;

    other.send(&["ECHO", &"x".repeat(15 << 20)])?;
    ensure_error(writer.receive()?, "UNCERTAIN", "maxmemory-clients")
}

#[test]
fn a_reply_that_is_too_large_to_pass_on_names_the_limit_or_comes_from_the_follower() -> Result<()> {
    // On a busy machine, building the reply outlasts the usual election timeout, and the follower
    // could become leader.
    let (cluster, _place) = three(&[
        "cache.found_bytes=256mb",
        "request_timeout=100s",
        "raft.election_timeout_min=3s",
        "raft.election_timeout_max=4s",
    ])?;
    let follower = cluster.wait_for_leader()? % 3 + 1;
    let mut client = Client::connect(cluster.port(follower), Duration::from_secs(120))?;
    client.ask(&["SET", "k", &"x".repeat(1 << 20)])?;

    let mget = [&["MGET"][..], &["k"; 81]].concat();
    for command in [&["MULTI"][..], &["INCR", "n"], &mget] {
        client.ask(command)?;
    }
    match client.ask(&["EXEC"])? {
        // The follower has applied the entry before the leader's error arrived.
        Reply::Array(replies) => {
            assert!(matches!(&replies[1], Reply::Array(all) if all.len() == 81))
        }
        error => ensure_error(error, "UNCERTAIN", "at most 83886080")?,
    }
    assert_eq!(client.ask(&["INCR", "n"])?, Reply::Integer(2));
    Ok(())
}
