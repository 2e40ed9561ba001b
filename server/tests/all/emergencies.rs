//! What an operator is told before and after disks are lost.

use crate::common::{
    ask, operate, output, refused, servers, stop_all, three, wait_for_keys, wait_for_status, write,
};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};
use std::fs;

/// Waits for a line with these parts in this order. No line may advise to destroy data.
fn advises(cluster: &Cluster, node: usize, parts: &[&str]) -> Result<()> {
    cluster.wait_for_log(node, parts[0])?;
    let log = cluster.log(node)?;
    let has_parts = |line| {
        parts
            .iter()
            .try_fold(line, |rest: &str, part| Some(rest.split_once(part)?.1))
            .is_some()
    };
    // The further lines of a message are indented.
    let messages = log.replace("\n  ", " | ");
    ensure!(messages.lines().any(has_parts), "no {parts:?} in {log}");
    for advice in ["remove ", "delete ", "empty th", "run `init`"] {
        ensure!(!log.contains(advice), "{advice} in {log}");
    }
    Ok(())
}

#[test]
fn the_server_with_the_last_copy_says_to_keep_it() -> Result<()> {
    let (mut cluster, place) = three(&[])?;
    write(&cluster, 1, "k", 3)?;
    wait_for_keys(&cluster, 3)?;
    wait_for("a leader", || operate(&cluster, 1, "status --check").ok())?;

    stop_all(&mut cluster)?;
    fs::remove_dir_all(cluster.folder(2))?;
    fs::remove_dir_all(cluster.folder(3))?;
    cluster.start_with(1, &["--set", "request_timeout=200ms"])?;
    cluster.start(2)?;
    cluster.start(3)?;

    advises(
        &cluster,
        1,
        &[
            "no leader can be elected",
            "on_hold=n2,n3",
            "Keep this data directory",
            "flotilla rescue",
        ],
    )?;
    advises(
        &cluster,
        2,
        &["data directory is empty", "Never use `init`"],
    )?;

    operate(&cluster, 1, "status")?;
    refused(operate(&cluster, 1, "status --check"), "n1 has no leader");
    for command in [
        "member remove 2",
        &format!("backup {}/file", place.path().display()),
    ] {
        refused(
            operate(&cluster, 1, command),
            "repair the network first, and keep every data directory",
        );
    }
    Ok(())
}

#[test]
fn the_only_server_that_was_restored_says_to_restore_the_others() -> Result<()> {
    let (mut cluster, place) = three(&[])?;
    let file = place.path().join("all.backup");
    write(&cluster, 1, "k", 3)?;
    operate(&cluster, 1, &format!("backup {}", file.display()))?;

    stop_all(&mut cluster)?;
    cluster.rename("00000000000000d0", &place.path().join("new"))?;
    output(cluster.command("restore", 1).arg(&file))?;
    cluster.start_all()?;
    advises(
        &cluster,
        1,
        &["no leader can be elected", "flotilla restore"],
    )?;

    stop_all(&mut cluster)?;
    for node in [2, 3] {
        fs::remove_dir_all(cluster.folder(node))?;
        output(cluster.command("restore", node).arg(&file))?;
    }
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    wait_for_keys(&cluster, 3)
}

/// Grows a cluster from one server with `bootstrap` to three. Also returns the former list, as a
/// setting.
fn grown() -> Result<(Cluster, tempfile::TempDir, String)> {
    let (mut cluster, place) = servers(1, &["bootstrap=true"])?;
    write(&cluster, 1, "k", 7)?;
    (0..2).for_each(|_| cluster.grow());
    cluster.start(2)?;
    cluster.start(3)?;
    wait_for("both to connect", || {
        operate(&cluster, 1, "status")
            .ok()
            .filter(|text| text.matches("non-member").count() == 2)
    })?;

    let text = operate(&cluster, 1, "member add 2 3")?;
    ensure!(
        text.contains("Restart n1 with all members in `servers`")
            && text.matches("Warning").count() == 1,
        "{text}"
    );
    wait_for_status(
        &cluster,
        2,
        "n1, n2 and n3, warning: n1 has --bootstrap, and its `servers` lacks n2 and n3",
    )?;

    let list = format!("servers=:{}", cluster.peer_port(1));
    Ok((cluster, place, list))
}

#[test]
fn an_alert_stands_while_a_member_could_found_a_second_cluster() -> Result<()> {
    let (mut cluster, _place, list_of_one) = grown()?;
    cluster.stop(1)?;
    wait_for_status(&cluster, 2, "unreachable")?;
    wait_for_status(&cluster, 2, "bootstrap-unsafe")?;

    for (flags, is_unsafe) in [
        (
            &["--set", &list_of_one, "--set", "bootstrap=false"][..],
            false,
        ),
        (&["--set", &list_of_one], true),
        (&[], false),
    ] {
        let wait_for_alert = |cluster: &Cluster| {
            wait_for("the alert to change", || {
                let text = operate(cluster, 2, "status").ok()?;
                (text.contains("bootstrap-unsafe") == is_unsafe).then_some(())
            })
        };
        cluster.start_with(1, flags)?;
        wait_for_alert(&cluster)?;
        // n1's own alert ends with its process, which can be before the others raise theirs.
        cluster.stop(1)?;
        wait_for_alert(&cluster)?;
    }

    cluster.stop(2)?;
    cluster.stop(3)?;
    fs::remove_dir_all(cluster.folder(1))?;
    cluster.start(1)?;
    cluster.wait_for_log(1, "peers=\"n2 at")?;
    cluster.start(2)?;
    cluster.start(3)?;
    wait_for_keys(&cluster, 7)
}

#[test]
fn a_second_founding_is_described_beside_the_first() -> Result<()> {
    let (mut cluster, _place, list_of_one) = grown()?;
    wait_for_keys(&cluster, 7)?;
    stop_all(&mut cluster)?;
    fs::remove_dir_all(cluster.folder(1))?;
    let long_ago = std::time::SystemTime::now() - std::time::Duration::from_secs(40 * 86_400);
    for node in [2, 3] {
        fs::File::open(cluster.folder(node).join("servers"))?.set_modified(long_ago)?;
    }

    cluster.start_with(1, &["--set", &list_of_one])?;
    write(&cluster, 1, "new", 1)?;
    cluster.start(2)?;
    wait_for_status(
        &cluster,
        2,
        "n2, critical: n1 has the same cluster id but was bootstrapped separately",
    )?;

    cluster.start(3)?;
    let parts = [
        "Here, n1 has bootstrap id",
        "keys: 1,",
        "age: 40 days",
        "keys: 7,",
        "This server keeps its data",
        "Copy the data directories of all servers before anything else",
        "| Then run `flotilla inspect ",
    ];
    advises(&cluster, 1, &parts)?;
    ensure!(!cluster.process(1)?.wait()?.success());

    cluster.start_with(
        1,
        &["--set", &format!("dir={}-new", cluster.folder(1).display())],
    )?;
    wait_for_keys(&cluster, 7)
}

#[test]
fn a_server_of_another_backup_names_that_cause() -> Result<()> {
    let (mut cluster, place) = servers(1, &[])?;
    for name in ["early", "late"] {
        write(&cluster, 1, name, 2)?;
        operate(
            &cluster,
            1,
            &format!("backup {}/{name}", place.path().display()),
        )?;
    }

    cluster.stop(1)?;
    (0..2).for_each(|_| cluster.grow());
    cluster.rename("00000000000000f0", &place.path().join("new"))?;
    for (node, name) in [(1, "late"), (2, "early"), (3, "early")] {
        output(
            cluster
                .command("restore", node)
                .arg(place.path().join(name)),
        )?;
        cluster.start(node)?;
    }

    advises(
        &cluster,
        1,
        &["keys: 4,", "keys: 2,", "restored from different backups"],
    )
}

#[test]
fn a_server_that_was_removed_while_it_was_down_learns_that() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    cluster.stop(3)?;
    write(&cluster, 1, "k", 1)?;
    operate(&cluster, 1, "member remove 3")?;
    // The leader that removed it would go on sending for a while.
    operate(&cluster, 1, "transfer")?;
    cluster.start(3)?;
    let status = wait_for_status(&cluster, 3, "n3, warning: this server was removed")?;
    ensure!(
        status.contains("non-member") && !status.contains("n3, critical"),
        "{status}"
    );
    Ok(())
}

#[test]
fn a_leader_replaces_snapshot_files_that_are_deleted_or_cut_short() -> Result<()> {
    for damage in [fs::remove_file, |file| fs::write(file, "")] {
        let (mut cluster, _place) = three(&["snapshot.entries=40", "raft.trailing_entries=2"])?;
        write(&cluster, 1, "k", 45)?;
        wait_for_keys(&cluster, 45)?;
        cluster.stop(3)?;
        fs::remove_dir_all(cluster.folder(3))?;
        for node in [1, 2] {
            let snapshot = wait_for("a snapshot", || {
                let mut files = fs::read_dir(cluster.folder(node))
                    .ok()?
                    .flatten()
                    .map(|file| file.path());
                files.find(|file| file.extension().is_some_and(|end| end == "snap"))
            })?;
            damage(snapshot)?;
        }
        cluster.start(3)?;
        cluster.wait_until_whole()?;
        wait_for("the warning", || {
            let mut logs = [1, 2].into_iter().flat_map(|node| cluster.log(node));
            logs.find(|log| log.contains("can't send a snapshot"))
        })?;
        assert_eq!(ask(&cluster, 3, "DBSIZE")?, "45");
    }
    Ok(())
}
