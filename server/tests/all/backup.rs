//! Backup, restore, rescue and inspect.

use crate::common::contents::{add_collections, assert_same, contents};
use crate::common::{
    Connection, ask, level_one, operate, output, program, refused, stop_all, three, unstarted,
    wait_for_keys, wait_for_status, write,
};
use anyhow::{Result, ensure};
use flotilla_types::Level;
use std::fs;

#[test]
fn a_backup_founds_a_new_cluster_that_the_former_servers_cannot_join() -> Result<()> {
    let (mut cluster, place) = three(&[])?;
    let mut client = Connection::to(cluster.port(1))?;
    let sha1 = client.text("SCRIPT LOAD 'return 7'")?;
    for line in [
        "CONFIG SET maxmemory-policy noeviction",
        "SETRANGE large 600000 x",
        "SET lock a PXAT 4102444800123",
        "SELECT 3",
        "SET other 1",
    ] {
        client.ask(line)?;
    }
    add_collections(&mut client, 3_000)?;
    let expected = contents(cluster.port(1))?;
    let file = place.path().join("all.backup");
    let text = operate(&cluster, 2, &format!("backup {}", file.display()))?;
    ensure!(
        text.contains("has 8 keys")
            && output(program().arg("inspect").arg(&file))?.contains("Sound"),
        "{text}"
    );
    client.ask("SET later 1")?;
    let mut former = cluster.command("serve", 3);
    stop_all(&mut cluster)?;
    refused(
        output(cluster.command("restore", 1).arg(&file)),
        "the id of the former cluster",
    );

    cluster.rename("00000000000000d0", &place.path().join("new"))?;
    let bytes = fs::read(&file)?;
    let damaged = place.path().join("damaged");
    let mut flipped = bytes.clone();
    flipped[300_000] ^= 1;
    for (bytes, words) in [
        (&flipped[..], "checksum"),
        (&bytes[..5_000], "damaged"),
        (&bytes[..20], "truncated"),
        (b"REDIS0010", "flotilla import"),
    ] {
        fs::write(&damaged, bytes)?;
        refused(output(cluster.command("restore", 1).arg(&damaged)), words);
    }
    for node in [1, 2] {
        let said = output(cluster.command("restore", node).arg(&file))?;
        ensure!(
            said.contains(&format!("n3 at 127.0.0.1:{}", cluster.peer_port(3))),
            "{said}"
        );
        cluster.start(node)?;
    }
    let mut former = former.stderr(std::process::Stdio::null()).spawn()?;
    let refusal = cluster.wait_for_log(1, "compare `cluster`");
    // The process must end even if the refusal never came.
    former.kill()?;
    former.wait()?;
    refusal?;
    // An empty directory gets the data as any that was lost.
    cluster.start(3)?;
    cluster.wait_until_whole()?;
    wait_for_keys(&cluster, 8)?;
    assert_same(&contents(cluster.port(3))?, &expected);
    for (line, reply) in [
        ("PEXPIRETIME lock", "4102444800123"),
        (&format!("EVALSHA {sha1} 0"), "7"),
        ("STRLEN large", "600001"),
        ("CONFIG GET maxmemory-policy", "maxmemory-policy noeviction"),
        ("INCR new", "1"),
    ] {
        assert_eq!(ask(&cluster, 3, line)?, reply);
    }
    Ok(())
}

#[test]
fn rescue_saves_the_one_folder_that_is_left() -> Result<()> {
    for level in [Level::ONE, Level::OLDEST, Level::NEWEST] {
        let set = ["snapshot.entries=15", &format!("level={level}")];
        let (mut cluster, place) = unstarted(3, &set)?;
        if level == Level::ONE {
            let keys = Vec::from_iter((0..20).map(|number| format!("k{number}")));
            let pairs = Vec::from_iter(keys.iter().map(|key| (key.as_str(), "1")));
            level_one::write_logs(&cluster, &pairs)?;
        } else {
            cluster.start_all()?;
            cluster.wait_until_whole()?;
            write(&cluster, 1, "k", 20)?;
            wait_for_keys(&cluster, 20)?;
            cluster.nodes().try_for_each(|node| cluster.kill(node))?;
        }
        let left = cluster.folder(2);
        let file = place.path().join("rescued");
        ensure!(output(program().arg("inspect").arg(&left))?.contains("Sound"));
        cluster.rename("00000000000000e0", &place.path().join("new"))?;
        let rescue = |flags: &[&str]| {
            output(
                cluster
                    .command("rescue", 1)
                    .arg(&left)
                    .arg("--backup")
                    .arg(&file)
                    .args(flags),
            )
        };
        refused(rescue(&[]), "What may be lost");
        ensure!(!file.exists() && !cluster.folder(1).exists());
        let said = rescue(&["--yes"])?;
        let announces_raise = said.contains("the cluster raises itself to level 10");
        ensure!(announces_raise == (level < Level::OLDEST), "{said}");
        [2, 3]
            .into_iter()
            .try_for_each(|node| output(cluster.command("restore", node).arg(&file)).map(drop))?;
        cluster.start_all()?;
        cluster.wait_until_whole()?;
        let reached = level.max(Level::OLDEST);
        wait_for_status(&cluster, 2, &format!("at feature level {reached},"))?;
        let policy = ask(&cluster, 2, "CONFIG GET maxmemory-policy")?;
        assert_eq!(policy, "maxmemory-policy noeviction", "level {level}");
        write(&cluster, 2, "new", 20)?;
        wait_for_keys(&cluster, 40)?;

        let inspected = |path| -> Result<serde_json::Value> {
            let mut inspect = program();
            inspect.args(["inspect", "--json", "--verify"]).arg(path);
            Ok(serde_json::from_str(&output(&mut inspect)?)?)
        };
        assert_eq!(inspected(&left)?["checks"][0]["damaged"], false);
        assert_eq!(inspected(&file)?["keys"], 20);

        let segment = left.join("wal-00000001.log");
        fs::write(&segment, b"damage".repeat(100))?;
        refused(
            output(program().arg("inspect").arg(&left)),
            "failed verification",
        );
    }
    Ok(())
}
