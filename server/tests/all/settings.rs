//! What decides a result is in the log, and a server that differs is noticed.

use crate::common::{
    ask, level_one, operate, restart, stop_all, three, unstarted, wait_for_keys, wait_for_status,
    write,
};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};

const SMALL: &str = "cache.value_bytes=20";
const LARGE: &str = "cache.value_bytes=500";

fn set_long(cluster: &Cluster, node: usize, key: &str) -> Result<String> {
    ask(cluster, node, &format!("SET {key} {}", "x".repeat(100)))
}

fn wait_for_limit(cluster: &Cluster, limit: &str) -> Result<()> {
    let found = || ask(cluster, 1, "CONFIG GET cache.value_bytes").ok();
    wait_for(limit, || {
        found().filter(|found| *found == format!("cache.value_bytes {limit}"))
    })?;
    Ok(())
}

#[test]
fn one_server_with_another_limit_says_so_and_uses_that_of_the_cluster() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    assert_eq!(set_long(&cluster, 1, "before")?, "OK");
    restart(&mut cluster, 2, &[SMALL, "cache.capacity_bytes=1024"])?;
    assert_eq!(set_long(&cluster, 2, "after")?, "OK");
    write(&cluster, 2, &"k".repeat(50), 30)?;
    wait_for_keys(&cluster, 32)?;
    cluster.wait_for_log(2, "setting=cache.value_bytes local=20 effective=16777216")
}

#[test]
fn a_new_value_counts_once_all_voters_name_it_and_not_for_the_past() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    for node in cluster.nodes() {
        assert_eq!(set_long(&cluster, node, &format!("long{node}"))?, "OK");
        restart(&mut cluster, node, &[SMALL])?;
    }
    wait_for_limit(&cluster, "20")?;
    ensure!(set_long(&cluster, 3, "refused")?.contains("at most 20"));
    wait_for_keys(&cluster, 3)?;

    // The same settings again don't undo what a client has set.
    assert_eq!(ask(&cluster, 1, "CONFIG SET cache.value_bytes 500")?, "OK");
    assert_eq!(set_long(&cluster, 2, "at-once")?, "OK");
    stop_all(&mut cluster)?;
    for node in cluster.nodes() {
        cluster.start_with(node, &["--set", SMALL])?;
    }
    for node in cluster.nodes() {
        cluster.wait_for_log(node, "effective=500")?;
    }
    assert_eq!(set_long(&cluster, 3, "later")?, "OK");
    wait_for_keys(&cluster, 5)
}

#[test]
fn a_wrong_setting_is_refused_and_changes_nothing() -> Result<()> {
    let (cluster, _place) = three(&[])?;
    let long = format!("notify-keyspace-events {}x", "E".repeat(128));
    for (line, says) in [
        (long.as_str(), "at most 128 bytes"),
        ("cache.value_bytes 500 cache.key_bytes 0", "cache.key_bytes"),
        ("cache.value_byte 500", "value_bytes"),
        ("maxmemory-policy allkeys-mru", "volatile-ttl, volatile-lru"),
        ("raft.pre_vote false", "can't be set while the cluster runs"),
        (
            "notify-keyspace-events KEAm",
            "key-miss events are not supported",
        ),
        ("hz 100", "has no setting `hz`"),
        ("timeout 5 maxmemory 1gb", "in a command of its own"),
        ("level 1", "a level only rises"),
        ("cache.policy", "wrong number of arguments"),
    ] {
        let reply = ask(&cluster, 1, &format!("CONFIG SET {line}"))?;
        ensure!(
            reply.starts_with("ERR") && reply.contains(says),
            "{line}: {reply}"
        );
    }
    wait_for_limit(&cluster, "16777216")
}

fn setting(cluster: &Cluster, name: &str) -> Result<String> {
    let reply = ask(cluster, 1, &format!("CONFIG GET cache.{name}"))?;
    Ok(reply.split(' ').skip(1).collect())
}

#[test]
fn the_capacity_of_a_new_cluster_follows_maxmemory_and_a_new_disk_undoes_no_setting() -> Result<()>
{
    let (mut cluster, _place) = three(&[])?;
    assert_eq!(
        ask(
            &cluster,
            1,
            "CONFIG SET maxmemory 4gb cache.script_bytes 2mb"
        )?,
        "OK"
    );

    cluster.stop(3)?;
    std::fs::remove_dir_all(cluster.folder(3))?;
    cluster.start(3)?;
    cluster.wait_until_whole()?;
    // Once this counts, the leader has heard the settings of all.
    cluster
        .nodes()
        .try_for_each(|node| restart(&mut cluster, node, &[SMALL]))?;
    wait_for_limit(&cluster, "20")?;

    assert_eq!(setting(&cluster, "capacity_bytes")?, "4294967296");
    assert_eq!(setting(&cluster, "script_bytes")?, "2097152");
    Ok(())
}

#[test]
fn a_cluster_that_rises_keeps_its_limits_and_gets_the_settings_of_its_files() -> Result<()> {
    let (mut cluster, _place) = unstarted(3, &["cache.work_units=5000000"])?;
    level_one::write_logs(&cluster, &[])?;
    cluster.start_all()?;
    wait_for_status(&cluster, 1, "at feature level 10,")?;

    let reply = ask(
        &cluster,
        1,
        "CONFIG SET maxmemory 4gb cache.subscriptions 7",
    )?;
    assert_eq!(reply, "OK");
    wait_for("a setting that level 1 lacks", || {
        setting(&cluster, "work_units")
            .ok()
            .filter(|value| value == "5000000")
    })?;

    for (name, value) in [
        ("value_bytes", "1048576"),
        ("capacity_bytes", "1073741824"),
        ("script_bytes", "134217728"),
        ("subscriptions", "7"),
    ] {
        assert_eq!(setting(&cluster, name)?, value, "{name}");
    }
    Ok(())
}

/// Starts servers with different limits on a log of level 1, whose entries each server applies with
/// its own limits. They compare their states once the cluster has raised itself.
fn differing(limits: [&str; 3]) -> Result<(Cluster, tempfile::TempDir)> {
    let (mut cluster, place) = unstarted(3, &[])?;
    let [long, medium] = [100, 50].map(|bytes| "x".repeat(bytes));
    level_one::write_logs(&cluster, &[("long", &long), ("medium", &medium)])?;
    for (node, limit) in cluster.nodes().zip(limits) {
        cluster.start_with(node, &["--set", limit])?;
    }
    Ok((cluster, place))
}

#[test]
fn a_server_with_other_results_takes_the_snapshot_of_the_majority() -> Result<()> {
    let (cluster, _place) = differing([LARGE, LARGE, SMALL])?;
    cluster.wait_for_log(3, "local state has diverged")?;
    cluster.wait_for_log(3, "quarantining all data")?;
    ensure!(!cluster.log(3)?.contains("is outdated"));
    cluster.wait_for_log(3, "installed the leader's snapshot")?;
    cluster.wait_for_log(3, "file=wal-00000001.log moved_to=")?;
    cluster.wait_until_whole()?;
    wait_for_keys(&cluster, 2)
}

#[test]
fn without_a_majority_that_agrees_the_servers_stop() -> Result<()> {
    let (mut cluster, _place) = differing([LARGE, "cache.value_bytes=60", SMALL])?;
    for node in cluster.nodes() {
        cluster.wait_for_log(node, "no majority agrees")?;
        ensure!(!cluster.process(node)?.wait()?.success());
        ensure!(!cluster.log(node)?.contains("quarantin"));
    }
    Ok(())
}

#[test]
fn config_set_warns_of_a_size_below_one_byte() -> Result<()> {
    let (cluster, _place) = crate::common::servers(1, &[])?;

    for size in ["0", "0.5gb", "0.5"] {
        assert_eq!(
            ask(&cluster, 1, &format!("CONFIG SET maxmemory {size}"))?,
            "OK"
        );
    }

    cluster.wait_for_log(1, "less than a byte")?;
    assert_eq!(cluster.log(1)?.matches("less than a byte").count(), 1);
    Ok(())
}

#[test]
fn status_shows_a_promise_from_before_a_restart_until_a_transfer_ends_it() -> Result<()> {
    let long = [
        "raft.election_timeout_min=1s",
        "raft.election_timeout_max=2s",
    ];
    let short = [
        "raft.election_timeout_min=500ms",
        "raft.election_timeout_max=1s",
    ];
    let (mut cluster, _directory) = three(&long)?;
    let leader = cluster.wait_for_leader()?;
    let follower = leader % 3 + 1;
    let marker = cluster.folder(follower).join("promise-990099");
    wait_for("a stored promise", || marker.exists().then_some(()))?;

    restart(&mut cluster, follower, &short)?;
    let words = format!("still binds n{follower}, so a failover may take 1s");
    wait_for_status(&cluster, follower, &words)?;

    // The restarted server may not have heard from the leader yet.
    operate(&cluster, leader, "transfer")?;
    let status = || operate(&cluster, follower, "status").ok();
    wait_for("the promise's end", || {
        status().filter(|text| !text.contains("still binds"))
    })?;
    Ok(())
}
