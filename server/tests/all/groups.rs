//! Consumer groups on real servers: in a full cache, across restarts, and in a backup.

use crate::common::{Connection, operate, output, stop_all, three};
use anyhow::{Result, ensure};
use flotilla_redis::Value;
use flotilla_soak::cluster::wait_for;
use std::thread;

/// A command that shows the whole stream. The times in its reply don't change by themselves.
const WHOLE_STREAM: &str = "XINFO STREAM jobs FULL COUNT 0";

/// Acknowledges and deletes jobs until the group is gone. Returns how many.
fn work(port: u16) -> Result<usize> {
    let mut server = Connection::to(port)?;
    let mut done = 0;
    loop {
        let reply = server.text(&format!(
            "XREADGROUP GROUP workers at{port} COUNT 3 BLOCK 0 STREAMS jobs >"
        ))?;
        if reply.starts_with("NOGROUP") {
            return Ok(done);
        }
        let ids = Vec::from_iter(reply.split('"').filter(|word| word.ends_with("-0")));
        for command in ["XACK jobs workers", "XDEL jobs"] {
            let count = server.ask(&format!("{command} {}", ids.join(" ")))?;
            ensure!(
                count == ids.len().into(),
                "{command} gets {count} after {reply}"
            );
        }
        done += ids.len();
    }
}

#[test]
fn workers_drain_a_full_cache_that_was_killed_and_restored_from_a_backup() -> Result<()> {
    let (mut cluster, place) = three(&["snapshot.entries=40"])?;
    let mut client = Connection::to(cluster.port(1))?;
    let mut jobs = 0_usize;
    client.ask("CONFIG SET maxmemory-policy noeviction maxmemory 200000")?;
    client.ask("PFADD visitors ann bob eve")?;
    client.ask("XGROUP CREATE jobs workers $ MKSTREAM")?;
    let payload = "x".repeat(1_000);
    while !client
        .text(&format!("XADD jobs {} job {payload}", jobs + 1))?
        .starts_with("OOM")
    {
        jobs += 1;
        ensure!(jobs < 200, "the cache never gets full");
    }
    client.ask("XREADGROUP GROUP workers dead COUNT 40 STREAMS jobs >")?;
    let expected = client.ask(WHOLE_STREAM)?;

    cluster.nodes().try_for_each(|node| cluster.kill(node))?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let file = place.path().join("jobs.backup");
    operate(&cluster, 2, &format!("backup {}", file.display()))?;
    stop_all(&mut cluster)?;
    cluster.rename("00000000000000f0", &place.path().join("new"))?;
    for node in cluster.nodes() {
        output(cluster.command("restore", node).arg(&file))?;
    }
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let mut client = Connection::to(cluster.port(3))?;
    ensure!(
        client.ask(WHOLE_STREAM)? == expected,
        "the stream has changed"
    );
    assert_eq!(client.text("PFCOUNT visitors")?, "3");

    let workers = Vec::from_iter(
        cluster
            .ports()
            .iter()
            .map(|&port| thread::spawn(move || work(port))),
    );
    wait_for("only the jobs of the dead worker to be left", || {
        (client.ask("XLEN jobs").ok()? == Value::Integer(40)).then_some(())
    })?;
    client.ask("XAUTOCLAIM jobs workers other 1 0")?;
    assert_eq!(
        client.text("XPENDING jobs workers")?,
        r#"[40 "1-0" "40-0" [["other" "40"]]]"#
    );
    client.ask("DEL jobs")?;
    let done = workers
        .into_iter()
        .map(|worker| worker.join().expect("it does not panic"));
    assert_eq!(done.sum::<Result<usize>>()?, jobs - 40);
    Ok(())
}
