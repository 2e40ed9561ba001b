//! What the default log and `flotilla status` say about lost or corrupt data.

use crate::common::{
    ask, operate, output, servers, stop_all, three, wait_for_keys, wait_for_status, write,
};
use anyhow::{Context, Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};
use serde_json::Value;
use std::fs;
use std::path::PathBuf;

/// The segment of a server's first run. `init` writes the one before.
const SEGMENT: &str = "wal-00000002.log";

/// Restarts a single server after `edit` has changed its log. Returns the findings that it logs.
fn findings_after(edit: impl FnOnce(&mut Vec<u8>)) -> Result<Vec<Value>> {
    let (mut cluster, _place) = servers(1, &[])?;
    write(&cluster, 1, "k", 20)?;
    cluster.stop(1)?;

    let path = cluster.folder(1).join(SEGMENT);
    let mut bytes = fs::read(&path)?;
    edit(&mut bytes);
    fs::write(&path, bytes)?;
    cluster.start_with(1, &["--set", "log_format=json"])?;
    cluster.wait_for_log(1, r#""message":"recovery finished""#)?;

    let log = cluster.log(1)?;
    let lines = log.lines().flat_map(serde_json::from_str::<Value>);
    Ok(lines.filter(|line| line["case"].is_string()).collect())
}

fn files(cluster: &Cluster, node: usize, extension: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(cluster.folder(node)).expect("the server has run");
    let paths = entries.flatten().map(|entry| entry.path());
    paths
        .filter(|path| path.extension() == Some(extension.as_ref()))
        .collect()
}

#[test]
fn a_normal_start_logs_no_finding() -> Result<()> {
    let findings = findings_after(|_| {})?;

    ensure!(findings.is_empty(), "{findings:?}");
    Ok(())
}

#[test]
fn a_torn_tail_is_no_warning() -> Result<()> {
    let findings = findings_after(|bytes| bytes.extend([7; 3]))?;

    ensure!(findings.len() == 1, "{findings:?}");
    assert_eq!(findings[0]["case"], "torn-tail");
    assert_eq!(findings[0]["level"], "INFO");
    ensure!(!findings[0].to_string().contains("corrupt"));
    Ok(())
}

#[test]
fn corruption_is_a_warning_with_its_file_and_offset() -> Result<()> {
    let findings = findings_after(|bytes| bytes[900] ^= 1)?;

    let warning = findings.first().context("no finding")?;
    assert_eq!(warning["level"], "WARN");
    assert_eq!(warning["file"], SEGMENT);
    ensure!(matches!(warning["offset"].as_u64(), Some(1..=900)));
    ensure!(warning["message"].to_string().contains("corruption"));
    ensure!(warning["advice"].is_string());
    Ok(())
}

#[test]
fn a_replaced_snapshot_is_not_called_corrupt() -> Result<()> {
    let stopped_after_snapshot = |prefix| -> Result<_> {
        let (mut cluster, place) = servers(1, &["snapshot.entries=20"])?;
        write(&cluster, 1, prefix, 30)?;
        let snapshot = wait_for("a snapshot", || files(&cluster, 1, "snap").pop())?;
        // Once this is answered, the log names the snapshot.
        write(&cluster, 1, prefix, 2)?;
        cluster.stop(1)?;
        Ok((cluster, snapshot, place))
    };
    let (_, earlier, _earlier_place) = stopped_after_snapshot("earlier")?;
    let (mut cluster, snapshot, _place) = stopped_after_snapshot("k")?;

    fs::copy(earlier, snapshot)?;
    cluster.start(1)?;
    cluster.wait_for_log(1, "this snapshot file was replaced")
}

#[test]
fn a_cluster_that_has_lost_all_logs_names_the_way_out() -> Result<()> {
    let (mut cluster, place) = three(&["snapshot.entries=20"])?;
    write(&cluster, 1, "k", 30)?;
    wait_for_keys(&cluster, 30)?;
    for node in cluster.nodes() {
        wait_for("a snapshot", || files(&cluster, node, "snap").pop())?;
    }
    stop_all(&mut cluster)?;
    for node in cluster.nodes() {
        files(&cluster, node, "log")
            .iter()
            .try_for_each(fs::remove_file)?;
    }

    // Servers that are only silent may still have their data.
    cluster.start(1)?;
    let status = wait_for_status(&cluster, 1, "no-leader")?;
    ensure!(!status.contains("too-many-votes-on-hold"), "{status}");

    cluster.start(2)?;
    cluster.start(3)?;
    for node in cluster.nodes() {
        cluster.wait_for_log(node, "case=log-missing")?;
        cluster.wait_for_log(node, "alert=too-many-votes-on-hold")?;
    }
    ensure!(operate(&cluster, 1, "status")?.contains("`flotilla rescue`"));

    stop_all(&mut cluster)?;
    let survivor = cluster.folder(1);
    let backup = place.path().join("rescued.backup");
    cluster.rename("00000000000000e0", &place.path().join("new"))?;
    let mut rescue = cluster.command("rescue", 1);
    output(
        rescue
            .arg(survivor)
            .args(["--yes", "--backup"])
            .arg(&backup),
    )?;
    for node in [2, 3] {
        output(cluster.command("restore", node).arg(&backup))?;
    }
    cluster.start_all()?;
    cluster.wait_until_whole()?;

    assert_eq!(ask(&cluster, 2, "INCR k0")?, "2");
    Ok(())
}
