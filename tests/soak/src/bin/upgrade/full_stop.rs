//! Upgrades a cluster below the oldest level, whose servers must all stop first. Before that, a
//! rolling upgrade is tried by mistake, and undone.

use super::{CLIENTS, SERVERS, SETTINGS, ensure_no_divergence, finish, ok, wait_for_entries};
use super::{restart, write_hash};
use anyhow::{Result, ensure};
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::{Cluster, wait_for};
use flotilla_soak::load::{Clock, Load};
use flotilla_types::Level;
use std::path::Path;

const STEP: &str = "stop all servers, then start them with the new release";

/// `set` has the settings that make the release start a cluster at `level`.
pub fn upgrade(old: &Path, new: &Path, level: u8, set: &[&str]) -> Result<()> {
    let dir = tempfile::tempdir()?;
    let mut cluster = Cluster::new(old, dir.path(), SERVERS, &[&SETTINGS, set].concat())?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let load = Load::start(cluster.ports(), CLIENTS, "upgrade", Clock::start());
    wait_for_entries(&cluster)?;
    let token = ["SET", "token", "1", "EX", "3600"];
    ensure!(cluster.client(1)?.ask(&token)? == ok());
    // Level 1 has no hashes.
    let fields = (level > 1)
        .then(|| write_hash(&cluster, "hash"))
        .transpose()?;

    // The first of them leads, so it has entries that the others lack.
    let leader = cluster.wait_for_leader()?;
    for node in [leader, leader % usize::from(SERVERS) + 1] {
        try_rolling(&mut cluster, node, new)?;
        restart(&mut cluster, &load, node, old)?;
        println!("at level {level}, n{node} (new) was refused, and runs the old program again");
    }

    replace_all(&mut cluster, new)?;
    load.spread();
    wait_for_entries(&cluster)?;
    println!("after a stop of all servers, the cluster has left level {level}");

    let ttl = cluster.client(1)?.ask(&["TTL", "token"])?;
    ensure!(
        matches!(ttl, Reply::Integer(3_000..=3_600)),
        "the token has {ttl:?}"
    );
    for node in cluster.nodes() {
        if let Some(fields) = &fields {
            let listed = cluster.client(node)?.ask(&["HKEYS", "hash"])?;
            ensure!(listed == *fields, "n{node} lists the hash as {listed:?}");
        }
        ensure_no_divergence(&cluster, node)?;
    }
    finish(load)
}

/// Starts `new` on one server, which must refuse the others while they go on without it.
fn try_rolling(cluster: &mut Cluster, node: usize, new: &Path) -> Result<()> {
    cluster.stop(node)?;
    let logged_before = cluster.log(node)?.len();
    cluster.use_program(new);
    cluster.start(node)?;
    let position = |cluster: &Cluster| {
        let of_log = || {
            cluster
                .info(node, "raft_term")
                .zip(cluster.info(node, "raft_last"))
        };
        wait_for("the new server to answer", of_log)
    };
    let at_start = position(cluster)?;

    wait_for("the refusal", || {
        let log = cluster.log(node).ok()?;
        log[logged_before..].contains(STEP).then_some(())
    })?;
    wait_for_entries(cluster)?;
    ensure!(position(cluster)? == at_start, "n{node} has taken part");
    Ok(())
}

/// Stops all servers, starts them with `new`, and waits until they have raised their level.
pub fn replace_all(cluster: &mut Cluster, new: &Path) -> Result<()> {
    cluster.nodes().try_for_each(|node| cluster.stop(node))?;
    cluster.use_program(new);
    cluster.start_all()?;
    let is_raised = |node| cluster.info(node, "raft_level") == Some(Level::OLDEST.to_string());
    wait_for("the raise", || cluster.nodes().all(is_raised).then_some(()))
}
