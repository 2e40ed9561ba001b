//! Servers that have no data yet, behind slow links.

use crate::common::{ask, number, operate, three, wait_for_keys, wait_for_status};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};
use flotilla_soak::relay::{Link, Relay};
use std::time::Duration;

/// The slowest link that must work.
const SLOW: Link = Link {
    bits_per_second: 1_000_000,
    round_trip: Duration::from_millis(300),
};

/// A link that takes a minute for a megabyte.
const CRAWLING: Link = Link {
    bits_per_second: 130_000,
    round_trip: Duration::ZERO,
};

fn set(cluster: &Cluster, key: &str, bytes: u64) -> Result<()> {
    let line = format!("SET {key} {}", "x".repeat(bytes as usize));
    let reply = ask(cluster, cluster.wait_for_leader()?, &line)?;
    ensure!(reply == "OK", "{reply}");
    Ok(())
}

fn transfer(cluster: &Cluster, to: usize) -> Result<String> {
    wait_for("the transfer", || {
        operate(cluster, to, &format!("transfer {to}")).ok()
    })
}

/// The entry takes longer than a connection may be silent.
#[test]
fn a_wiped_follower_gets_its_snapshot_and_its_entries_about_once() -> Result<()> {
    const SNAPSHOT: u64 = 400_000;
    const ENTRY: u64 = 250_000;
    let (mut cluster, _place) = three(&["snapshot.log_bytes=300000", "raft.trailing_entries=0"])?;
    set(&cluster, "in-snapshot", SNAPSHOT)?;
    for node in cluster.nodes() {
        cluster.wait_for_log(node, "snapshot started")?;
        wait_for("the snapshot", || {
            (cluster.info(node, "rdb_bgsave_in_progress")? == "0").then_some(())
        })?;
    }
    set(&cluster, "in-entry", ENTRY)?;
    let leader = cluster.wait_for_leader()?;
    let follower = leader % 3 + 1;
    cluster.wipe(follower)?;
    let relay = Relay::start(&mut cluster, follower, SLOW)?;

    let status = wait_for_status(&cluster, leader, "of a 39")?;
    let progress = format!("n{follower} is catching up: it has ");
    ensure!(status.contains(&progress), "{status}");
    wait_for_keys(&cluster, 2)?;
    // Heartbeats and reports grow with the time, which a busy machine stretches.
    let idle = 6_000 * number(&cluster, follower, "uptime_in_seconds")?;
    let sent = relay.bytes();
    let needed = SNAPSHOT + ENTRY;
    ensure!(
        (needed..needed * 3 / 2 + idle).contains(&sent),
        "{sent} bytes"
    );
    let progress = format!("follower catching up peer=n{follower}");
    wait_for(&progress, || {
        let mut logs = cluster.nodes().flat_map(|node| cluster.log(node));
        logs.find(|log| log.contains(&progress))
    })?;
    Ok(())
}

#[test]
fn a_replacement_whose_new_server_dies_is_cancelled_by_removing_it() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    set(&cluster, "large", 1_000_000)?;
    cluster.grow();
    let _relay = Relay::start(&mut cluster, 4, CRAWLING)?;

    wait_for("the order", || {
        let reply = ask(&cluster, 1, "FLOTILLA CHANGE ADD 4 REMOVE 3").ok()?;
        (reply == "OK").then_some(())
    })?;
    cluster.wait_for_log(1, "learners=n4")?;

    cluster.kill(4)?;
    let text = wait_for("the removal", || {
        operate(&cluster, 1, "member remove 4").ok()
    })?;
    ensure!(text.contains("The members are n1, n2, n3."), "{text}");
    Ok(())
}

#[test]
fn a_leader_that_once_lost_its_data_counts_its_own_vote() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    set(&cluster, "large", 1_000_000)?;
    cluster.wait_until_whole()?;
    cluster.wipe(3)?;
    cluster.start(3)?;
    cluster.wait_until_whole()?;
    transfer(&cluster, 3)?;

    cluster.wipe(1)?;
    let _relay = Relay::start(&mut cluster, 1, CRAWLING)?;
    wait_for_status(&cluster, 2, "vote-on-hold")?;
    // By then, each server has looked for alerts.
    let status = wait_for_status(&cluster, 3, "n1 is catching up")?;
    set(&cluster, "small", 1)?;

    let logs = String::from_iter(cluster.nodes().flat_map(|node| cluster.log(node)));
    for text in [status, logs] {
        let alarms = ["no leader can be elected", "too-many-votes-on-hold"];
        ensure!(!alarms.iter().any(|alarm| text.contains(alarm)), "{text}");
    }
    Ok(())
}
