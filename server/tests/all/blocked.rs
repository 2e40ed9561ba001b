//! Files that block a server's calls, while its log can be written.

use crate::common::{ask, operate, output, program, unstarted, wait_for_keys, write};
use crate::flight_recorder::{open, replayed};
use crate::mock_system::mock;
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};
use std::time::Duration;
use std::{fs, thread};
use tempfile::TempDir;

/// Starts servers with these flags, in a temporary directory.
fn started(count: u16, flags: &str) -> Result<(Cluster, TempDir)> {
    let (mut cluster, place) = unstarted(count, &["request_timeout=30s"])?;
    let mock = mock(place.path())?;
    let dir = place.path().display();
    let commands = format!("cd '{dir}'; {mock} MOCK_BLOCKED=blocked; set -- \"$@\" {flags}");
    for node in cluster.nodes() {
        cluster.start_after(node, &commands)?;
    }
    cluster.wait_until_whole()?;
    Ok((cluster, place))
}

/// Blocks all files whose paths contain `part`.
fn block(place: &TempDir, part: &str) -> Result<()> {
    Ok(std::os::unix::fs::symlink(
        part,
        place.path().join("blocked"),
    )?)
}

fn unblock(place: &TempDir) -> Result<()> {
    Ok(fs::remove_file(place.path().join("blocked"))?)
}

#[test]
fn a_loop_that_was_blocked_applies_no_write_that_its_client_has_given_up() -> Result<()> {
    let (cluster, place) = started(1, "")?;

    // The loop reads this file for INFO.
    block(&place, "/proc/self/status")?;
    let mut asking = cluster.client(1)?;
    asking.send(&["INFO"])?;
    wait_for("the loop to block", || {
        cluster.info(1, "raft_role").is_none().then_some(())
    })?;
    cluster.client(1)?.send(&["SET", "order", "paid"])?;
    // A shorter standstill does not count.
    thread::sleep(Duration::from_secs(1));

    unblock(&place)?;
    cluster.wait_for_log(1, "rejected writes")?;
    assert_eq!(ask(&cluster, 1, "GET order")?, "(nil)");
    Ok(())
}

fn write_megabytes(cluster: &Cluster, node: usize, count: usize) -> Result<()> {
    let command = format!("SET large {}", "v".repeat(250_000));
    for _ in 0..4 * count {
        assert_eq!(ask(cluster, node, &command)?, "OK");
    }
    Ok(())
}

#[test]
fn a_server_whose_output_blocks_serves_counts_the_dropped_lines_and_can_end() -> Result<()> {
    // It prints the first 2 KiB of each command that it applies, and queues 1 MiB.
    let (mut cluster, place) = started(1, "-vv")?;
    block(&place, "n1.log")?;
    let command = format!("SET large {}", "v".repeat(2_000));
    for _ in 0..600 {
        assert_eq!(ask(&cluster, 1, &command)?, "OK");
    }
    unblock(&place)?;
    cluster.wait_for_log(1, "log lines dropped")?;
    block(&place, "n1.log")?;
    cluster.stop(1)
}

#[test]
fn a_server_whose_file_of_inputs_blocks_serves_and_completes_it_before_it_ends() -> Result<()> {
    let (mut cluster, place) = started(1, "--record inputs")?;
    let replay = || output(program().arg("replay").arg(place.path().join("inputs")));
    block(&place, "/inputs")?;
    write_megabytes(&cluster, 1, 2)?;
    ensure!(replay()?.contains("later steps may be missing"));
    cluster.signal(1, "TERM")?;
    cluster.wait_for_log(1, "all data is persisted")?;
    unblock(&place)?;
    ensure!(cluster.process(1)?.wait()?.success());
    ensure!(!replay()?.contains("missing"));
    Ok(())
}

/// Flags for a recording, with small files, so that a checkpoint fits.
const RECORDED: &str = "--set record_size=16mb --set storage.segment_bytes=200000 \
    --set snapshot.log_bytes=600000 --set raft.trailing_entries=0";

/// Returns what `flotilla replay` says of the recording, which must pass the playground's
/// invariants.
fn save_and_replay(cluster: &Cluster, place: &TempDir) -> Result<String> {
    let file = place.path().join("saved.flotilla");
    operate(cluster, 1, &format!("record save {}", file.display()))?;
    replayed(&mut open(&file)?);
    output(program().arg("replay").arg(file))
}

#[test]
fn a_server_whose_recorder_blocks_serves_and_its_recording_continues_after_a_gap() -> Result<()> {
    // The recording has room for a full queue and for what came before.
    let (cluster, place) = started(1, &format!("{RECORDED} --set record_size=256mb"))?;
    block(&place, "/recording/")?;
    write_megabytes(&cluster, 1, 70)?;
    cluster.wait_for_log(1, "reason=\"its disk is blocked")?;

    unblock(&place)?;
    cluster.wait_for_log(1, "recording resumed dropped_bytes=")?;
    write(&cluster, 1, "later", 2)?;
    wait_for("the checkpoint", || {
        let files = ask(&cluster, 1, "FLOTILLA RECORD").ok()?;
        let newest = files
            .split(' ')
            .filter_map(|name| name.strip_suffix(".steps"))
            .max()?;
        files.contains(&format!("{newest}.begin ")).then_some(())
    })?;

    let said = save_and_replay(&cluster, &place)?;
    ensure!(
        said.contains("n1's recording has a gap") && said.contains("has 3 keys"),
        "{said}"
    );
    Ok(())
}

#[test]
fn a_leader_that_is_killed_while_its_recorder_blocks_has_a_gap() -> Result<()> {
    let (mut cluster, place) = started(3, RECORDED)?;
    let leader = cluster.wait_for_leader()?;

    block(&place, &format!("n{leader}/recording/"))?;
    write(&cluster, leader, "early", 10)?;
    // A shorter loss is shown as a kill.
    ask(&cluster, leader, "BLPOP none 1")?;
    write(&cluster, leader, "late", 10)?;
    cluster.kill(leader)?;
    cluster.start_with(leader, &Vec::from_iter(RECORDED.split_whitespace()))?;
    wait_for_keys(&cluster, 20)?;

    let said = save_and_replay(&cluster, &place)?;
    ensure!(
        said.contains(&format!("n{leader}'s recording has a gap")),
        "{said}"
    );
    Ok(())
}
