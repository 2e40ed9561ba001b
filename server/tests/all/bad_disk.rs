//! One bad disk loses nothing. n3 is down while n1 and n2 acknowledge writes, and then something
//! happens to the disk of n2.

use crate::common::{
    ask, operate, output, program, refused, three, wait_for_keys, wait_for_status, write,
};
use crate::mistakes::copy;
use crate::monitoring::get;
use anyhow::{Context, Result, ensure};
use flotilla_soak::cluster::{Cluster, free_ports, wait_for};
use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;

const WRITES: u32 = 10;

/// Returns a cluster in which n1 and n2 run, and have writes that the stopped n3 lacks. The
/// directory `old` has a copy of n2's from before them.
fn with_outdated_n3() -> Result<(Cluster, TempDir)> {
    let (mut cluster, place) = three(&[])?;
    cluster.stop(2)?;
    copy(&cluster.folder(2), &place.path().join("old"))?;
    cluster.start(2)?;
    cluster.wait_until_whole()?;

    cluster.stop(3)?;
    write(&cluster, 1, "k", WRITES - 1)?;
    assert_eq!(ask(&cluster, 1, "SET last the-last-value")?, "OK");
    Ok((cluster, place))
}

/// Changes n2's log, given the offset of the last value in it.
fn edit_log(cluster: &Cluster, edit: impl Fn(&mut [u8], usize)) -> Result<()> {
    let value = b"the-last-value";
    let paths = fs::read_dir(cluster.folder(2))?.flatten();
    let with_value = |path: PathBuf| {
        let bytes = fs::read(&path).ok()?;
        let offset = bytes.windows(value.len()).position(|part| part == value)?;
        Some((path, bytes, offset))
    };
    let found = paths.map(|file| file.path()).find_map(with_value);
    let (path, mut bytes, offset) = found.context("n2 has not stored the value")?;

    edit(&mut bytes, offset);
    Ok(fs::write(path, bytes)?)
}

/// Starts n2 and n3, and n1 only once they have failed to elect a leader.
fn start_n1_late(cluster: &mut Cluster) -> Result<()> {
    cluster.start(2)?;
    cluster.start(3)?;
    cluster.wait_for_log(3, "alert=no-leader")?;
    cluster.start(1)
}

fn check_nothing_is_lost(cluster: &Cluster) -> Result<()> {
    cluster.wait_until_whole()?;
    wait_for_keys(cluster, WRITES)
}

/// Stops n2, and replaces its directory by the old copy.
fn roll_back_n2(cluster: &mut Cluster, place: &TempDir) -> Result<()> {
    cluster.stop(2)?;
    fs::remove_dir_all(cluster.folder(2))?;
    copy(&place.path().join("old"), &cluster.folder(2))
}

#[test]
fn an_old_copy_loses_nothing_although_no_server_can_dial_it_or_the_other_one() -> Result<()> {
    let (mut cluster, place) = with_outdated_n3()?;
    roll_back_n2(&mut cluster, &place)?;

    // Their listed addresses lead nowhere, so n1 must be elected over their connections.
    for (node, port) in [2, 3].into_iter().zip(free_ports(2)) {
        cluster.start_with(node, &["--set", &format!("peer_listen=127.0.0.1:{port}")])?;
    }
    check_nothing_is_lost(&cluster)
}

#[test]
fn a_missing_committed_entry_is_named_wherever_an_operator_looks() -> Result<()> {
    let (mut cluster, place) = with_outdated_n3()?;
    roll_back_n2(&mut cluster, &place)?;

    // With these timeouts, n1 reports its entries, but isn't elected before it loses its disk.
    let committed = cluster.info(1, "raft_applied").context("n1 runs")?;
    cluster.stop(1)?;
    let slow = [
        "--set=raft.election_timeout_min=30s",
        "--set=raft.election_timeout_max=60s",
    ];
    cluster.start_with(1, &slow)?;
    cluster.wait_for_log(1, "`request_timeout` is 4s")?;
    let http = free_ports(1)[0];
    cluster.start_with(2, &["--set", &format!("http=:{http}")])?;
    cluster.start(3)?;
    let lacks = format!("it lacks entry {committed} of term ");
    cluster.wait_for_log(2, &lacks)?;
    cluster.wait_for_log(3, &lacks)?;
    cluster.wipe(1)?;
    cluster.start(1)?;

    let answer = wait_for("a reason", || get(http, "/readyz").ok())?;
    let (_, reason) = answer.split_once("not ready: ").context("it is ready")?;
    let reason = reason.trim_end();
    ensure!(reason.starts_with(&lacks), "{reason}");
    ensure!(cluster.log(2)?.contains(reason));
    let alert = format!("critical: no running voter has entry {committed} ");
    let status = wait_for_status(&cluster, 2, &alert)?;
    ensure!(status.contains(reason), "{status}");

    // A report ends with its process.
    cluster.stop(3)?;
    let status = operate(&cluster, 2, "status")?;
    ensure!(status.contains("unreachable"), "{status}");

    cluster.stop(1)?;
    cluster.stop(2)?;
    let inspect = |nodes: &[usize]| {
        let directories = nodes.iter().map(|node| cluster.folder(*node));
        output(program().arg("inspect").args(directories))
    };
    ensure!(inspect(&[2])?.contains(reason));
    for words in [
        reason,
        "None of these directories has entry",
        "flotilla rescue",
    ] {
        refused(inspect(&[1, 2, 3]), words);
    }
    Ok(())
}

#[test]
fn a_replaced_disk_has_no_vote_after_init() -> Result<()> {
    let (mut cluster, _place) = with_outdated_n3()?;
    cluster.kill(1)?;
    cluster.kill(2)?;
    cluster.init_again(2)?;

    // A run in which it meets no other server doesn't make it a voter either.
    cluster.start(2)?;
    assert_eq!(ask(&cluster, 2, "PING")?, "PONG");
    cluster.stop(2)?;

    start_n1_late(&mut cluster)?;
    ensure!(cluster.log(2)?.contains("the cluster is not new"));
    check_nothing_is_lost(&cluster)
}

#[test]
fn zeros_at_the_end_of_the_log_hold_the_vote_after_a_graceful_stop() -> Result<()> {
    let (mut cluster, _place) = with_outdated_n3()?;
    cluster.kill(1)?;
    cluster.stop(2)?;
    edit_log(&cluster, |bytes, value| bytes[value..].fill(0))?;

    start_n1_late(&mut cluster)?;
    ensure!(cluster.log(2)?.contains("case=damage"));
    check_nothing_is_lost(&cluster)
}

#[test]
fn a_flipped_bit_in_the_last_entry_loses_nothing_after_a_crash() -> Result<()> {
    let (mut cluster, _place) = with_outdated_n3()?;
    cluster.kill(2)?;
    edit_log(&cluster, |bytes, value| bytes[value] ^= 1)?;

    cluster.start(2)?;
    cluster.start(3)?;
    check_nothing_is_lost(&cluster)
}
