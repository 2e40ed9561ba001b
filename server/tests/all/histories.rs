//! After a majority was restored from old copies, `inspect` prints steps that keep either history.

use crate::common::{ask, output, program, stop_all, three, wait_for_keys, write};
use crate::mistakes::copy;
use anyhow::{Context, Result, ensure};
use flotilla_soak::cluster::Cluster;
use serde_json::{Value, json};
use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;

/// Leaves three stopped servers. Only n3 has five keys `lost…`, and the others two keys `new…`.
fn forked() -> Result<(Cluster, TempDir)> {
    let (mut cluster, place) = three(&[])?;
    let old = |node: usize| place.path().join(format!("old-{node}"));
    write(&cluster, 1, "all", 3)?;
    wait_for_keys(&cluster, 3)?;
    stop_all(&mut cluster)?;
    for node in [1, 2] {
        copy(&cluster.folder(node), &old(node))?;
    }

    cluster.start_all()?;
    write(&cluster, 1, "lost", 5)?;
    wait_for_keys(&cluster, 8)?;
    // The next entry stores the commit index.
    assert_eq!(ask(&cluster, 3, "DEL absent")?, "0");
    cluster.wait_until_whole()?;
    stop_all(&mut cluster)?;

    for node in [1, 2] {
        fs::remove_dir_all(cluster.folder(node))?;
        copy(&old(node), &cluster.folder(node))?;
        cluster.start(node)?;
    }
    write(&cluster, 1, "new", 2)?;
    assert_eq!(ask(&cluster, 1, "DEL absent")?, "0");
    [1, 2].into_iter().try_for_each(|node| cluster.kill(node))?;
    Ok((cluster, place))
}

fn folders(cluster: &Cluster) -> Vec<PathBuf> {
    cluster.nodes().map(|node| cluster.folder(node)).collect()
}

/// Returns what `inspect --json` says of the side with these servers.
fn side(cluster: &Cluster, servers: &[&str]) -> Result<Value> {
    let mut command = program();
    command.args(["inspect", "--json"]).args(folders(cluster));
    let printed = command.output()?;
    assert_eq!(printed.status.code(), Some(1));

    let report: Value = serde_json::from_slice(&printed.stdout)?;
    let mut sides = report["sides"].as_array().into_iter().flatten();
    let side = sides.find(|side| side["servers"] == json!(servers));
    side.cloned().with_context(|| format!("{report:#}"))
}

#[test]
fn the_printed_rescue_keeps_the_history_of_the_minority() -> Result<()> {
    let (mut cluster, place) = forked()?;
    let side = side(&cluster, &["n3"])?;
    assert_eq!(
        (&side["keys"], &side["differingKeys"]),
        (&8.into(), &5.into())
    );
    assert_eq!(side["examples"][0], "\"lost0\"");

    // The cluster's flags stand in for the configuration file.
    cluster.rename("00000000000000a0", &place.path().join("new"))?;
    for (step, name, node) in [(2, "rescue", 1), (3, "restore", 2), (3, "restore", 3)] {
        let printed = side["steps"][step].as_str().unwrap_or_default();
        let (_, arguments) = (printed.split_once(&format!("flotilla {name} ")))
            .with_context(|| printed.to_owned())?;
        let arguments = arguments.replace(" --config <NEW_CONFIG>", "");
        let mut command = cluster.command(name, node);
        output(command.args(arguments.split(' ')).current_dir(place.path()))?;
    }
    cluster.start_all()?;
    wait_for_keys(&cluster, 8)
}

#[test]
fn the_printed_restart_keeps_the_history_of_the_majority() -> Result<()> {
    let (mut cluster, place) = forked()?;
    let side = side(&cluster, &["n1", "n2"])?;
    assert_eq!(
        side["steps"][1],
        "Start n1 and n2 with their data directories."
    );

    fs::rename(cluster.folder(3), place.path().join("kept"))?;
    cluster.start_all()?;
    wait_for_keys(&cluster, 5)?;
    cluster.wait_until_whole()?;

    stop_all(&mut cluster)?;
    let printed = output(program().arg("inspect").args(folders(&cluster)))?;
    ensure!(printed.contains("share one history"), "{printed}");
    Ok(())
}
