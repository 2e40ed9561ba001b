//! Clusters that were killed under load start again, raise themselves to the oldest level, and have
//! every write that they acknowledged.

use super::transcript::digests;
use super::{copy_folder, release};
use crate::common::{Connection, unstarted, wait_for_status, write};
use anyhow::{Context, Result, bail, ensure};
use flotilla_redis::Value;
use flotilla_soak::cluster::{Cluster, wait_for};
use flotilla_types::Level;
use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;

/// The id of all stored clusters.
pub(super) const CLUSTER: u64 = 0xf4;

/// Servers take a snapshot this often, and so store the digests that they have computed.
const SNAPSHOT_ENTRIES: u32 = 10;

#[test]
fn a_killed_cluster_has_every_acknowledged_write() -> Result<()> {
    for level in [1, 4, 9, 10, 11] {
        check(level, None).with_context(|| format!("level {level}"))?;
    }
    Ok(())
}

#[test]
fn a_majority_raises_its_cluster_and_the_third_server_follows_later() -> Result<()> {
    for (level, dead) in [(1, 2), (4, 3), (9, 1)] {
        check(level, Some(dead)).with_context(|| format!("level {level}"))?;
    }
    Ok(())
}

fn stored(level: u8) -> PathBuf {
    let version = if level <= 10 { "0.10.0" } else { "0.11.0" };
    release(version).join(format!("clusters/level-{level}"))
}

/// Copies a stored cluster. Its servers find each other by their flags, so any ports will do.
pub(super) fn copied(level: u8, set: &[&str]) -> Result<(Cluster, TempDir)> {
    let (mut cluster, place) = unstarted(3, set)?;
    cluster.rename(&format!("{CLUSTER:016x}"), &place.path().join("copies"))?;
    for node in cluster.nodes() {
        let folder = stored(level).join(format!("n{node}"));
        copy_folder(&folder, &cluster.folder(node))?;
    }
    Ok((cluster, place))
}

/// Starts a stored cluster. The server `dead` starts only after the others have served clients.
fn check(level: u8, dead: Option<usize>) -> Result<()> {
    let (mut cluster, _place) = copied(level, &[&format!("snapshot.entries={SNAPSHOT_ENTRIES}")])?;
    for node in cluster.nodes().filter(|node| Some(*node) != dead) {
        cluster.start(node)?;
    }
    let leader = cluster.wait_for_leader()?;
    ensure_acknowledged(&cluster, leader, level)?;
    let reached = level.max(Level::OLDEST.number());
    wait_for_status(&cluster, leader, &format!("at feature level {reached},"))?;

    if let Some(dead) = dead {
        cluster.start(dead)?;
        cluster.wait_until_whole()?;
        ensure_acknowledged(&cluster, dead, level)?;
    }
    write(&cluster, leader, "later", SNAPSHOT_ENTRIES + 1)?;
    wait_for("equal digests", || {
        has_equal_digests(&cluster).then_some(())
    })?;

    for node in cluster.nodes() {
        let log = cluster.log(node)?;
        let is_raised = level < Level::OLDEST.number();
        ensure!(log.contains("can't be undone") == is_raised, "{log}");
        ensure!(!log.contains("diverged"), "{log}");
        assert_eq!(cluster.info(node, "raft_level"), Some(reached.to_string()));
    }
    Ok(())
}

fn ensure_acknowledged(cluster: &Cluster, node: usize, level: u8) -> Result<()> {
    let acknowledged = fs::read_to_string(stored(level).join("acknowledged.txt"))?;
    ensure!(acknowledged.lines().count() > 200);
    let mut client = Connection::to(cluster.port(node))?;
    for line in acknowledged.lines() {
        let [write, read, expected] = Vec::from_iter(line.split('\t'))[..] else {
            bail!("not three columns: {line}");
        };
        // A read fails until the raise. On a busy machine, an election can interrupt one too.
        let is_no_error = |reply: &Value| !matches!(reply, Value::Error(_));
        let found = wait_for(read, || client.ask(read).ok().filter(is_no_error))?.to_string();
        ensure!(found == expected, "after {write}, {read} returns {found}");
    }
    Ok(())
}

/// Tells whether all directories end at the same committed entry, with the same digests.
fn has_equal_digests(cluster: &Cluster) -> bool {
    let last = |node| digests(&cluster.folder(node)).ok()?.pop_last();
    let [first, second, third] = [1, 2, 3].map(last);
    first.is_some() && first == second && second == third
}
