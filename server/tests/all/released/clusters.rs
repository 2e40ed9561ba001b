//! Clusters that were killed under load start again, and have every write that they acknowledged.

use super::{copy_folder, release};
use crate::common::{Connection, number, unstarted};
use anyhow::{Context, Result, bail, ensure};
use flotilla_redis::Value;
use flotilla_soak::cluster::{Cluster, wait_for};
use std::fs;
use std::path::Path;

#[test]
fn a_killed_cluster_has_every_acknowledged_write() -> Result<()> {
    for name in ["level-1", "level-4", "level-9", "level-10"] {
        check(&release("0.10.0").join("clusters").join(name)).context(name)?;
    }
    Ok(())
}

/// Starts copies of the stored servers. They find each other by their flags, so any ports will do.
fn check(stored: &Path) -> Result<()> {
    let (mut cluster, place) = unstarted(3, &[])?;
    cluster.rename("00000000000000f4", &place.path().join("copies"))?;
    for node in cluster.nodes() {
        copy_folder(&stored.join(format!("n{node}")), &cluster.folder(node))?;
    }
    cluster.start_all()?;
    cluster.wait_until_whole()?;

    let acknowledged = fs::read_to_string(stored.join("acknowledged.txt"))?;
    ensure!(acknowledged.lines().count() > 200);
    let mut client = Connection::to(cluster.port(cluster.wait_for_leader()?))?;
    for line in acknowledged.lines() {
        let [write, read, expected] = Vec::from_iter(line.split('\t'))[..] else {
            bail!("not three columns: {line}");
        };
        // On a busy machine, an election can interrupt a read.
        let is_no_error = |reply: &Value| !matches!(reply, Value::Error(_));
        let found = wait_for(read, || client.ask(read).ok().filter(is_no_error))?.to_string();
        ensure!(found == expected, "after {write}, {read} returns {found}");
    }

    wait_for("equal numbers of keys", || {
        has_equal_key_counts(&cluster).then_some(())
    })
}

fn has_equal_key_counts(cluster: &Cluster) -> bool {
    let [first, second, third] = [1, 2, 3].map(|node| number(cluster, node, "cache_keys").ok());
    first.is_some() && first == second && second == third
}
