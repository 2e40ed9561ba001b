//! Operators' mistakes lose nothing, or are refused.

use crate::common::{ask, output, program, stop_all, three, wait_for_keys, write};
use anyhow::{Result, ensure};
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::{Cluster, wait_for};
use std::fs;
use std::path::Path;

#[test]
fn the_right_cluster_id_brings_back_what_a_mistyped_one_set_aside() -> Result<()> {
    let (mut cluster, _place) = three(&["snapshot.entries=10"])?;
    write(&cluster, 1, "k", 30)?;
    stop_all(&mut cluster)?;
    let right = format!("{:016x}", std::process::id());
    for node in cluster.nodes() {
        cluster.start_with(node, &["--set", "cluster=00000000deadbeef"])?;
        cluster.wait_for_log(node, "of cluster 00000000deadbeef serves")?;
    }
    stop_all(&mut cluster)?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    wait_for_keys(&cluster, 30)?;
    cluster.wait_for_log(1, &format!("found={right} configured=00000000deadbeef"))
}

#[test]
fn a_server_refuses_a_cluster_that_began_anew_and_keeps_its_data() -> Result<()> {
    let (mut cluster, place) = three(&[])?;
    write(&cluster, 1, "old", 12)?;
    cluster.wait_until_whole()?;
    stop_all(&mut cluster)?;
    for node in [2, 3] {
        cluster.init_again(node)?;
        cluster.start(node)?;
    }
    write(&cluster, 2, "new", 30)?;
    cluster.start(1)?;
    cluster.wait_for_log(1, "was bootstrapped separately")?;
    ensure!(!cluster.process(1)?.wait()?.success());

    // What its message says.
    cluster.stop(2)?;
    cluster.stop(3)?;
    let kept = cluster.folder(1);
    let file = place.path().join("rescued");
    cluster.wait_for_log(1, &format!("`flotilla inspect {} ", kept.display()))?;
    let compared = program()
        .arg("inspect")
        .arg(&kept)
        .arg(cluster.folder(2))
        .output()?;
    let steps = String::from_utf8(compared.stdout)?;
    ensure!(
        steps.contains(&format!("flotilla rescue {} ", kept.display())),
        "{steps}"
    );
    cluster.rename("00000000000000a0", &place.path().join("new"))?;
    output(
        cluster
            .command("rescue", 1)
            .arg(kept)
            .args(["--yes", "--backup"])
            .arg(&file),
    )?;
    for node in [2, 3] {
        output(cluster.command("restore", node).arg(&file))?;
    }
    cluster.start_all()?;
    wait_for_keys(&cluster, 12)
}

pub fn copy(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir(to)?;
    for file in fs::read_dir(from)? {
        let file = file?;
        fs::copy(file.path(), to.join(file.file_name()))?;
    }
    Ok(())
}

fn term(cluster: &Cluster, node: usize) -> Result<u64> {
    wait_for("its term", || cluster.info(node, "raft_term")?.parse().ok())
}

/// The others write so much that the leader sends a snapshot, whose index and term are both higher.
#[test]
fn a_server_keeps_committed_writes_that_the_others_have_lost() -> Result<()> {
    let (mut cluster, place) = three(&["snapshot.entries=10", "raft.trailing_entries=2"])?;
    write(&cluster, 1, "all", 3)?;
    cluster.wait_until_whole()?;
    stop_all(&mut cluster)?;
    let old = place.path().join("old");
    copy(&cluster.folder(2), &old)?;
    [1, 2]
        .into_iter()
        .try_for_each(|node| cluster.start(node))?;
    write(&cluster, 1, "kept", 20)?;
    let wait_for_its_keys = |cluster: &Cluster| {
        let has_keys = || cluster.info(1, "cache_keys").filter(|keys| keys == "23");
        wait_for("n1 to have its keys", || has_keys().map(drop))
    };
    wait_for_its_keys(&cluster)?;
    // The next entry stores the commit index.
    assert_eq!(ask(&cluster, 1, "DEL absent")?, "0");
    let last_term = term(&cluster, 1)?;
    [1, 2].into_iter().try_for_each(|node| cluster.kill(node))?;
    fs::remove_dir_all(cluster.folder(2))?;
    copy(&old, &cluster.folder(2))?;
    [2, 3]
        .into_iter()
        .try_for_each(|node| cluster.start(node))?;
    write(&cluster, 2, "new", 60)?;
    while term(&cluster, 2)? <= last_term {
        let leader = cluster.wait_for_leader()?;
        cluster.kill(leader)?;
        cluster.start(leader)?;
        write(&cluster, 2, "later", 1)?;
    }

    cluster.start(1)?;
    cluster.wait_for_log(1, "has lost entries from its disks")?;
    ensure!(!cluster.process(1)?.wait()?.success());
    [2, 3].into_iter().try_for_each(|node| cluster.stop(node))?;
    cluster.start(1)?;

    wait_for_its_keys(&cluster)
}

#[test]
fn a_server_answers_nothing_for_a_majority_that_returns_from_old_disks() -> Result<()> {
    // Each start of all servers begins a term. So after one in between, the restored servers use
    // n3's term again.
    for (entries, reuses_term) in [(100_000, false), (30, false), (100_000, true), (30, true)] {
        let (mut cluster, place) = three(&[&format!("snapshot.entries={entries}")])?;
        let old = |node: usize| place.path().join(format!("old-{node}"));
        write(&cluster, 1, "all", 3)?;
        cluster.wait_until_whole()?;
        for node in [1, 2] {
            cluster.signal(node, "STOP")?;
            copy(&cluster.folder(node), &old(node))?;
            cluster.signal(node, "CONT")?;
        }
        if reuses_term {
            cluster.nodes().try_for_each(|node| cluster.kill(node))?;
            cluster.start_all()?;
        }
        assert_eq!(ask(&cluster, 1, "SET owner forgotten")?, "OK");
        write(&cluster, 1, "lost", 100)?;
        wait_for_keys(&cluster, 104)?;
        let last_term = term(&cluster, 3)?;
        cluster.nodes().try_for_each(|node| cluster.kill(node))?;

        for node in [1, 2] {
            fs::remove_dir_all(cluster.folder(node))?;
            copy(&old(node), &cluster.folder(node))?;
            cluster.start(node)?;
        }
        assert_eq!(ask(&cluster, 1, "SET owner new")?, "OK");
        // With a later term, n3 would depose the leader.
        while term(&cluster, 1)? < last_term {
            let leader = cluster.wait_for_leader()?;
            cluster.kill(leader)?;
            cluster.start(leader)?;
            write(&cluster, 1, "later", 1)?;
        }
        cluster.start(3)?;

        let mut replies = Vec::new();
        let status = wait_for("n3 to exit", || {
            let client = cluster.client(3).ok();
            replies.extend(client.and_then(|mut client| client.ask(&["GET", "owner"]).ok()));
            cluster.process(3).ok()?.try_wait().ok()?
        })?;
        ensure!(!status.success());
        cluster.wait_for_log(3, "Copy the disks of all servers")?;
        let replies = format!("{replies:?}");
        let forgotten = format!("{:?}", Reply::Bulk("forgotten".into()));
        ensure!(!replies.contains(&forgotten), "{replies}");
    }
    Ok(())
}

#[test]
fn a_server_stops_if_its_folder_is_deleted_or_replaced() -> Result<()> {
    let (mut cluster, place) = three(&[])?;
    let [deleted, replaced] = [1, 2].map(|node| cluster.folder(node));
    fs::rename(&replaced, place.path().join("moved"))?;
    fs::create_dir(&replaced)?;
    fs::write(replaced.join("LOCK"), "")?;
    wait_for("the deletion", || fs::remove_dir_all(&deleted).ok())?;
    for node in [1, 2] {
        cluster.wait_for_log(node, "was deleted, moved or replaced")?;
        ensure!(!cluster.process(node)?.wait()?.success());
    }
    fs::remove_dir_all(&replaced)?;
    fs::rename(place.path().join("moved"), &replaced)?;
    cluster.start(1)?;
    cluster.start(2)?;
    cluster.wait_until_whole()
}

#[test]
fn a_second_server_with_the_same_number_is_reported_with_both_addresses() -> Result<()> {
    let (mut cluster, place) = three(&[])?;
    cluster.grow();
    let servers = [1, 2, 4].map(|node| format!("127.0.0.1:{}", cluster.peer_port(node)));
    let settings = [
        format!("servers={}", servers.join(",")),
        format!("dir={}", place.path().join("second").display()),
        "node=3".into(),
    ];
    let flags = Vec::from_iter(settings.iter().flat_map(|setting| ["--set", setting]));
    cluster.start_with(4, &flags)?;

    let mut both = [3, 4].map(|node| format!("127.0.0.1:{}", cluster.peer_port(node)));
    both.sort();
    cluster.wait_for_log(
        1,
        &format!("two servers run as n3, at {}", both.join(" and at ")),
    )
}
