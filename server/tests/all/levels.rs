//! Feature levels on real servers: how a cluster gets to one, and what some have added.

use crate::common::{Connection, ask, number, restart, stop_all, three, write};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};
use std::thread;

fn wait_for_level(cluster: &Cluster, level: &str) -> Result<()> {
    let has = |node| cluster.info(node, "raft_level").as_deref() == Some(level);
    wait_for(&format!("level {level} everywhere"), || {
        cluster.nodes().all(has).then_some(())
    })
}

#[test]
fn the_level_rises_only_if_all_members_can_use_it_and_outlasts_restarts() -> Result<()> {
    let (mut cluster, _place) =
        three(&["level=2", "snapshot.entries=20", "raft.trailing_entries=5"])?;
    cluster.wait_for_log(1, "`level` is 2, and is taken as 10")?;
    let mut client = Connection::to(cluster.port(1))?;
    for level in [9, 12] {
        let refusal = client.text(&format!("CONFIG SET level {level}"))?;
        ensure!(refusal.contains("between 10 and 11"), "{refusal}");
    }
    assert_eq!(client.text("CONFIG SET level 10")?, "OK");

    cluster.stop(3)?;
    let refusal = client.text("CONFIG SET level 11")?;
    ensure!(refusal.contains("n3 has not said"), "{refusal}");
    assert_eq!(ask(&cluster, 1, "CONFIG GET level")?, "level 10");
    cluster.start(3)?;
    // With a new entry, n3 is whole only once the leader reaches it again.
    ask(&cluster, 3, "DEL absent")?;
    cluster.wait_until_whole()?;
    for _ in 0..2 {
        assert_eq!(client.text("CONFIG SET level 11")?, "OK");
    }
    wait_for_level(&cluster, "11")?;
    let refusal = client.text("CONFIG SET level 10")?;
    ensure!(
        refusal.contains("11, because a level only rises"),
        "{refusal}"
    );

    // First from the log, then from a snapshot, and then from the leader's snapshot.
    for entries in [0, 50] {
        write(&cluster, 1, "key", entries)?;
        stop_all(&mut cluster)?;
        cluster.start_all()?;
        wait_for_level(&cluster, "11")?;
    }
    cluster.stop(3)?;
    std::fs::remove_dir_all(cluster.folder(3))?;
    cluster.start(3)?;
    wait_for_level(&cluster, "11")
}

#[test]
fn a_client_that_waits_gets_what_a_swap_brings() -> Result<()> {
    let (cluster, _place) = three(&[])?;
    let mut other = Connection::to(cluster.port(1))?;
    other.ask("SELECT 1")?;
    other.ask("RPUSH jobs first")?;
    let popped = thread::scope(|scope| {
        let waiting = scope.spawn(|| ask(&cluster, 2, "BLPOP jobs 20"));
        wait_for("the client to wait", || {
            (number(&cluster, 2, "blocked_clients").ok()? == 1).then_some(())
        })?;
        other.ask("SWAPDB 0 1")?;
        waiting.join().expect("it does not panic")
    })?;
    assert_eq!(popped, "jobs first");
    Ok(())
}

#[test]
fn a_worker_loses_no_job_in_a_full_cache() -> Result<()> {
    const TAKE: &str = "EVAL \"local job = redis.call('lpop', 'jobs') \
        return redis.call('zadd', 'done', 1, job .. string.rep('x', 200))\" 0";
    const FLOOD: &str = "EVAL \"redis.call('lpop', 'jobs') \
        for n = 1, 100 do pcall(redis.call, 'setrange', 'large' .. n, 1e6, 'x') end\" 0";

    let (mut cluster, _place) = three(&["cache.policy=noeviction", "cache.maxmemory=100000"])?;
    let mut client = Connection::to(cluster.port(1))?;
    for job in 0..100 {
        client.ask(&format!("RPUSH jobs {job}"))?;
    }
    let mut keys = 0;
    while client.text(&format!("SET filler{keys} {}", "x".repeat(100)))? == "OK" {
        keys += 1;
    }

    let undone = client.text(FLOOD)?;
    ensure!(
        undone.contains("OOM the script was stopped and undone"),
        "{undone}"
    );

    for _ in 0..100 {
        assert_eq!(client.text(TAKE)?, "1");
    }
    let add = "redis.call('set', 'new', 1)";
    ensure!(client.text(&format!("EVAL \"{add}\" 0"))?.contains("OOM"));
    client.ask(&format!("EVAL \"#!lua flags=allow-oom\\n{add}\" 0"))?;

    for node in cluster.nodes() {
        restart(&mut cluster, node, &[])?;
        assert_eq!(ask(&cluster, node, "ZCARD done")?, "100");
        assert_eq!(ask(&cluster, node, "EXISTS new large1 jobs")?, "1");
    }
    Ok(())
}
