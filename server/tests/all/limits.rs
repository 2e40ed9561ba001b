//! What is too large, and what follows for the rest of the data.

use anyhow::{Result, bail, ensure};
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::{Cluster, wait_for};
use std::path::Path;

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

    // The server may close the connection before it has read everything.
    let huge = "x".repeat((64 << 20) - 10);
    let refused = client.ask(&["SET", "huge", &huge]);
    ensure!(!matches!(refused, Ok(Reply::Status(_))), "it was set");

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
