//! After a majority was restored from old copies, one side exits. Its message leads to `inspect`,
//! which prints steps that keep either history.

use crate::common::{
    ask, level_one, number, operate, output, program, stop_all, three, unstarted, wait_for_keys,
    wait_for_status, write,
};
use crate::mistakes::copy;
use anyhow::{Context, Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};
use serde_json::{Value, json};
use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;

/// The side whose log ends in the later term, so that it wins an election between both.
#[derive(Clone, Copy, PartialEq)]
enum Later {
    Lost,
    Restored,
}

/// Changes the leader more often than the other side's starts and stops do.
fn use_up_terms(cluster: &Cluster) -> Result<()> {
    let has_enough = || {
        let leader = cluster.leader()?;
        let term = number(cluster, leader, "raft_term").ok()?;
        if term < 12 {
            operate(cluster, leader, "transfer").ok()?;
        }
        (term >= 12).then_some(())
    };
    wait_for("term 12", has_enough)
}

/// Leaves three stopped servers. Only n3 has five keys `lost…`, and the others two keys `new…`.
fn forked(later: Later) -> Result<(Cluster, TempDir)> {
    let (mut cluster, place) = three(&[])?;
    let old = |node: usize| place.path().join(format!("old-{node}"));
    write(&cluster, 1, "all", 3)?;
    wait_for_keys(&cluster, 3)?;
    stop_all(&mut cluster)?;
    for node in [1, 2] {
        copy(&cluster.folder(node), &old(node))?;
    }

    cluster.start_all()?;
    if later == Later::Lost {
        use_up_terms(&cluster)?;
    }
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
    if later == Later::Restored {
        use_up_terms(&cluster)?;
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

/// Runs the command in a server's exit message, with the others' directories for its placeholder.
fn follow_exit_message(cluster: &Cluster, node: usize) -> Result<()> {
    let log = cluster.log(node)?;
    let (_, advice) = log.rsplit_once("`flotilla ").context("no command")?;
    let (arguments, _) = (advice.split_once(" <OTHER_DIRECTORIES>`")).context("no placeholder")?;

    let mut command = program();
    command.args(
        arguments
            .split(' ')
            .map(|word| word.trim_matches(['\'', '"'])),
    );
    let others = cluster.nodes().filter(|other| *other != node);
    let printed = command
        .args(others.map(|other| cluster.folder(other)))
        .output()?;
    let printed = String::from_utf8(printed.stdout)?;
    ensure!(printed.contains("There are 2 histories"), "{printed}");
    Ok(())
}

fn start_and_see_it_exit(cluster: &mut Cluster, node: usize) -> Result<()> {
    cluster.start(node)?;
    let process = cluster.process(node)?;
    wait_for("its exit", || process.try_wait().ok().flatten()).map(drop)
}

#[test]
fn after_the_majority_exits_the_printed_rescue_keeps_the_history_of_the_minority() -> Result<()> {
    let (mut cluster, place) = forked(Later::Lost)?;
    cluster.start(3)?;
    for node in [1, 2] {
        start_and_see_it_exit(&mut cluster, node)?;
        wait_for_status(
            &cluster,
            3,
            &format!("n{node} has stopped because its leader lacks"),
        )?;
    }
    cluster.kill(3)?;
    follow_exit_message(&cluster, 1)?;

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
fn after_the_minority_exits_the_printed_restart_keeps_the_history_of_the_majority() -> Result<()> {
    let (mut cluster, place) = forked(Later::Restored)?;
    [1, 2]
        .into_iter()
        .try_for_each(|node| cluster.start(node))?;
    cluster.wait_for_leader()?;
    start_and_see_it_exit(&mut cluster, 3)?;
    wait_for_status(&cluster, 1, "n3 has stopped because its leader lacks")?;
    [1, 2].into_iter().try_for_each(|node| cluster.kill(node))?;
    follow_exit_message(&cluster, 3)?;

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
    ensure!(printed.contains("These directories share one"), "{printed}");
    Ok(())
}

/// Returns the exit code of `inspect` with these directories, and all that it prints.
fn compared(directories: &[PathBuf]) -> Result<(Option<i32>, String)> {
    let printed = program().arg("inspect").args(directories).output()?;
    let text = String::from_utf8([printed.stdout, printed.stderr].concat())?;
    Ok((printed.status.code(), text))
}

#[test]
fn inspect_says_what_it_cannot_tell() -> Result<()> {
    let (mut cluster, place) = unstarted(1, &["snapshot.entries=5"])?;
    level_one::write_logs(&cluster, &[("color", "blue")])?;
    let [old, twin] = ["old", "twin"].map(|name| place.path().join(name));
    copy(&cluster.folder(1), &old)?;
    copy(&cluster.folder(1), &twin)?;
    cluster.start(1)?;
    write(&cluster, 1, "k", 10)?;
    cluster.stop(1)?;

    // A snapshot knows nothing of the entries of level 1.
    let (code, text) = compared(&[old.clone(), cluster.folder(1)])?;
    ensure!(code == Some(3) && text.contains("Can't tell"), "{text}");

    // Without a snapshot, only the file `servers` knows the voters.
    let copies = [old, twin];
    for (directory, expected) in copies.iter().zip([0, 2]) {
        fs::write(directory.join("servers"), "")?;
        let (code, text) = compared(&copies)?;
        ensure!(code == Some(expected), "{text}");
    }
    Ok(())
}

#[test]
fn servers_restored_with_unequal_lists_never_both_serve() -> Result<()> {
    let (mut cluster, place) = three(&[])?;
    let file = place.path().join("all.backup");
    operate(&cluster, 1, &format!("backup {}", file.display()))?;
    stop_all(&mut cluster)?;

    cluster.rename("00000000000000b0", &place.path().join("new"))?;
    for node in cluster.nodes() {
        let mut restore = cluster.command("restore", node);
        if node == 1 {
            let alone = format!("servers=127.0.0.1:{}", cluster.peer_port(1));
            restore.args(["--set", &alone]);
        }
        output(restore.arg(&file))?;
    }

    // n2 alone elects no leader, whose messages would stop n1.
    cluster.start(2)?;
    assert_eq!(ask(&cluster, 2, "PING")?, "PONG");
    cluster.start(1)?;
    let reply = ask(&cluster, 1, "SET lock n1 NX");
    ensure!(reply.is_err(), "{reply:?}");
    cluster.wait_for_log(1, "restored or bootstrapped with different lists")?;
    cluster.wait_for_log(2, "alert=other-founding")?;

    cluster.start(3)?;
    assert_eq!(ask(&cluster, 2, "SET lock n2 NX")?, "OK");
    Ok(())
}
