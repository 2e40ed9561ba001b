//! Servers find each other, and the members change while the cluster runs.

use crate::common::{ask, operate, output, program, refused, servers, three, wait_for_keys, write};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::wait_for;
use flotilla_soak::judge::judge;
use flotilla_soak::load::{Clock, Load};
use std::fs;

#[test]
fn bootstrap_founds_a_cluster_once_all_are_there_and_never_a_second() -> Result<()> {
    let (mut cluster, place) = three(&["bootstrap=true"])?;
    cluster.nodes().try_for_each(|node| cluster.kill(node))?;
    cluster.rename("00000000000000b0", &place.path().join("new"))?;
    fs::create_dir(cluster.folder(1))?;
    fs::write(cluster.folder(1).join("README"), "a foreign file")?;
    cluster.start(1)?;
    cluster.start(2)?;
    cluster.wait_for_log(1, "peers=\"n3 at")?;
    ensure!(!cluster.folder(1).join("wal-00000001.log").exists());
    cluster.start(3)?;
    cluster.wait_until_whole()?;
    write(&cluster, 1, "k", 3)?;
    wait_for_keys(&cluster, 3)?;

    // Two disks are lost while the third server is down. A second founding would hide its data.
    cluster.nodes().try_for_each(|node| cluster.stop(node))?;
    for node in [1, 2] {
        fs::remove_dir_all(cluster.folder(node))?;
        fs::remove_file(cluster.folder(node).with_extension("log"))?;
        cluster.start(node)?;
    }
    cluster.wait_for_log(2, "peers=\"n3 at")?;
    cluster.start(3)?;
    [1, 2]
        .into_iter()
        .try_for_each(|node| cluster.wait_for_log(node, "joining the existing cluster"))?;
    wait_for("n3", || {
        cluster.info(3, "cache_keys").filter(|keys| keys == "3")
    })
    .map(drop)
}

#[test]
fn members_change_from_one_to_five_and_back_under_load() -> Result<()> {
    let (mut cluster, _place) = servers(1, &["snapshot.entries=500"])?;
    refused(operate(&cluster, 1, "member add 2"), "n2 has not connected");
    for node in 2..=6 {
        cluster.grow();
        cluster.start(node)?;
    }

    let load = Load::start(&cluster.ports()[..5], 5, "members", Clock::start());
    wait_for("all to connect", || {
        operate(&cluster, 1, "status")
            .ok()
            .filter(|text| text.matches("non-member").count() == 5)
    })?;

    for (asked, change, members) in [
        (1, "add 2 3", "n1, n2, n3."),
        (2, "add n4 n5", "n1, n2, n3, n4, n5."),
        (6, "replace 1 6", "n2, n3, n4, n5, n6."),
        (3, "remove 2 6", "n3, n4, n5."),
    ] {
        let text = operate(&cluster, asked, &format!("member {change}"))?;
        ensure!(
            text.contains(&format!("The members are {members}")),
            "{text}"
        );
        ask(&cluster, asked, "INCR changes")?.parse::<u8>()?;
    }
    cluster.wait_for_log(4, "alert resolved node=n4 alert=vote-on-hold")?;

    refused(
        operate(&cluster, 3, "member add 1"),
        "a new server needs a new id",
    );
    assert_eq!(operate(&cluster, 3, "transfer 5")?, "n5 leads.\n");

    cluster.kill(3)?;
    wait_for("n3 to be missed", || {
        operate(&cluster, 4, "status")
            .ok()
            .filter(|text| text.contains("unreachable") && text.contains("quorum-at-risk"))
    })?;
    refused(
        operate(&cluster, 4, "member remove 4"),
        "without n3 they have no majority",
    );
    operate(&cluster, 4, "member remove 3")?;
    operate(&cluster, 4, "member remove 5")?;
    judge(&load.finish()).ensure_linearizable()?;

    // Its settings list four servers, and its first entries know one.
    [1, 2, 5, 6, 4]
        .into_iter()
        .try_for_each(|node| cluster.kill(node))?;
    cluster.start(4)?;
    assert_eq!(ask(&cluster, 4, "GET changes")?, "4");
    let status: serde_json::Value = serde_json::from_str(&operate(&cluster, 4, "status --json")?)?;
    assert_eq!(status["servers"][0]["voters"], serde_json::json!([4]));
    Ok(())
}

#[test]
fn check_reads_the_environment_and_starts_nothing() -> Result<()> {
    let place = tempfile::tempdir()?;
    let dir = place.path().join("data");
    let check = |more: &[(&str, &str)]| {
        let mut check = program();
        check.arg("check").env("FLOTILLA_DIR", &dir).envs([
            ("FLOTILLA_CLUSTER", "00000000000000c0"),
            ("FLOTILLA_LISTEN", ":7001"),
        ]);
        // No machine has the first address.
        output(
            check
                .env("FLOTILLA_SERVERS", "192.0.2.1:7101,localhost:7101")
                .envs(more.iter().copied()),
        )
    };

    let text = check(&[("FLOTILLA_MAXMEMORY", "1gb"), ("FLOTILLA_MAXMEMROY", "1gb")])?;
    ensure!(
        text.contains("This is n2 of 2")
            && text.contains("FLOTILLA_MAXMEMROY is not a setting")
            && !dir.exists(),
        "{text}"
    );
    refused(
        check(&[("FLOTILLA_RAFT_HEARTBEAT_INTERVAL", "soon")]),
        "FLOTILLA_RAFT_HEARTBEAT_INTERVAL: raft.heartbeat_interval",
    );
    refused(check(&[("FLOTILLA_TLS_DIR", "absent")]), "absent/ca.crt");
    Ok(())
}
