//! No tool replaces good data unless a flag says so.

use crate::common::import::{dump, import};
use crate::common::{Connection, ask, operate, output, refused, servers, write};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

const COUNTERS: &str = "Counters go back";

fn back_up(cluster: &Cluster, file: &Path, flags: &str) -> Result<String> {
    operate(
        cluster,
        1,
        format!("backup {} {flags}", file.display()).trim(),
    )
}

fn start(cluster: &mut Cluster, flags: &[&str]) -> Result<()> {
    cluster.start_with(1, flags)?;
    cluster.wait_until_whole()
}

/// Returns the directory into which `--replace` has moved the data of n1.
fn moved_aside(cluster: &Cluster) -> Result<PathBuf> {
    let mut all = fs::read_dir(cluster.folder(1))?
        .flatten()
        .map(|file| file.path());
    Ok(all
        .find(|path| path.is_dir())
        .expect("there is a subdirectory"))
}

#[test]
fn import_refuses_a_cluster_with_keys_in_any_database() -> Result<()> {
    let (cluster, _place) = servers(1, &[])?;
    let mut client = Connection::to(cluster.port(1))?;
    client.ask("SELECT 15")?;
    client.ask("SET own 1")?;
    let source = dump("shard-valkey-9.1") + " --partial";

    refused(
        import(&cluster, &source),
        "has 1 key, so nothing was imported. Pass --replace",
    );
    assert_eq!(ask(&cluster, 1, "DBSIZE")?, "0");

    import(&cluster, &format!("{source} --replace"))?;
    ensure!(ask(&cluster, 1, "DBSIZE")? != "0");
    assert_eq!(client.text("GET own")?, "1");
    Ok(())
}

#[test]
fn a_backup_replaces_only_an_earlier_one_of_the_same_history() -> Result<()> {
    let (mut cluster, place) = servers(1, &[])?;
    let file = place.path().join("nightly.backup");
    let old_disk = place.path().join("old-disk");
    back_up(&cluster, &file, "")?;
    cluster.stop(1)?;
    output(
        std::process::Command::new("cp")
            .arg("-R")
            .args([&cluster.folder(1), &old_disk]),
    )?;
    start(&mut cluster, &[])?;
    write(&cluster, 1, "key", 30)?;
    back_up(&cluster, &file, "")?;
    let good = fs::read(&file)?;

    cluster.wipe(1)?;
    fs::rename(&old_disk, cluster.folder(1))?;
    start(&mut cluster, &[])?;
    refused(back_up(&cluster, &file, ""), "but the cluster is back at");

    // The new history is longer, so only its bootstrap tells it apart.
    cluster.wipe(1)?;
    start(&mut cluster, &["--bootstrap"])?;
    write(&cluster, 1, "other", 60)?;
    refused(back_up(&cluster, &file, ""), "is from another bootstrap");
    assert_eq!(fs::read(&file)?, good);

    ensure!(back_up(&cluster, &file, "--replace")?.contains("has 60 keys"));
    fs::write(&file, &good[..good.len() - 1])?;
    refused(back_up(&cluster, &file, ""), "pass --replace");
    Ok(())
}

#[test]
fn a_backup_without_a_bootstrap_id_is_kept_if_the_cluster_is_younger() -> Result<()> {
    let (mut cluster, place) = servers(1, &["level=10"])?;
    let file = place.path().join("nightly.backup");
    for _ in 0..2 {
        back_up(&cluster, &file, "")?;
    }
    let second = || Some(UNIX_EPOCH.elapsed().ok()?.as_secs());
    let saved_at = second();

    cluster.wipe(1)?;
    // The age of a cluster has whole seconds, and a file's time may be a little early.
    wait_for("two seconds", || (second()? > saved_at? + 1).then_some(()))?;
    start(&mut cluster, &["--bootstrap"])?;
    write(&cluster, 1, "other", 30)?;

    refused(back_up(&cluster, &file, ""), "is from another bootstrap");
    Ok(())
}

#[test]
fn restore_keeps_the_backups_settings_except_those_that_the_operator_names() -> Result<()> {
    let (mut cluster, place) = servers(1, &[])?;
    let file = place.path().join("evicting.backup");
    ask(
        &cluster,
        1,
        "CONFIG SET maxmemory-policy s3-fifo maxmemory 10mb",
    )?;
    for key in 0..30 {
        ask(&cluster, 1, &format!("SETRANGE key{key} 100000 x"))?;
    }
    back_up(&cluster, &file, "")?;
    cluster.stop(1)?;
    cluster.rename("00000000000000d0", &place.path().join("new"))?;
    let restore = |cluster: &Cluster, flags: &[&str]| {
        output(cluster.command("restore", 1).arg(&file).args(flags))
    };

    let smaller = ["--set", "maxmemory=2mb"];
    refused(restore(&cluster, &smaller), "or pass --allow-eviction");
    ensure!(!cluster.folder(1).exists());

    for (flags, policy) in [
        (
            &[
                "--set",
                "maxmemory-policy=noeviction",
                "--set",
                "maxmemory=2mb",
            ][..],
            "noeviction",
        ),
        (&["--set", "cache.page_keys=7"], "s3-fifo"),
    ] {
        let said = restore(&cluster, &[flags, &["--replace"]].concat())?;
        ensure!(said.contains(policy) && said.contains(COUNTERS), "{said}");
        // An edit takes effect with the first report of the settings, as a new default would.
        start(
            &mut cluster,
            &[flags, &["--set", "cache.key_bytes=99"]].concat(),
        )?;
        wait_for("the edit", || {
            ask(&cluster, 1, "CONFIG GET cache.key_bytes")
                .ok()
                .filter(|reply| reply.ends_with(" 99"))
        })?;
        ensure!(ask(&cluster, 1, "CONFIG GET maxmemory-policy")?.ends_with(policy));
        assert_eq!(ask(&cluster, 1, "DBSIZE")?, "30");
        cluster.stop(1)?;
    }

    let said = restore(
        &cluster,
        &[&smaller[..], &["--allow-eviction", "--replace"]].concat(),
    )?;
    ensure!(!said.contains("has 30 keys"), "{said}");
    Ok(())
}

#[test]
fn a_cluster_restored_from_level_10_evicts_only_if_that_was_chosen() -> Result<()> {
    let (mut cluster, place) = servers(1, &["level=10", "maxmemory=2mb"])?;
    let [default, chosen] = ["default", "chosen"].map(|name| place.path().join(name));
    back_up(&cluster, &default, "")?;
    ask(&cluster, 1, "CONFIG SET maxmemory-policy lru")?;
    back_up(&cluster, &chosen, "")?;
    cluster.stop(1)?;
    cluster.rename("00000000000000d0", &place.path().join("new"))?;
    let restore = |file: &Path, flags: &[&str]| {
        let mut command = cluster.command("restore", 1);
        output(command.arg(file).arg("--replace").args(flags))
    };

    for (file, flags, policy) in [
        (&chosen, &[][..], "lru"),
        (&default, &["--set", "maxmemory-policy=s3-fifo"], "s3-fifo"),
        (&default, &["--allow-eviction"], "s3-fifo"),
        (&default, &[], "noeviction"),
    ] {
        let said = restore(file, flags)?;
        ensure!(said.contains(&format!("the policy {policy} ")), "{said}");
    }

    // The servers' own default at level 10 is s3-fifo, and must not count as an edit.
    start(&mut cluster, &["--set", "cache.key_bytes=99"])?;
    wait_for("the edit", || {
        let reply = ask(&cluster, 1, "CONFIG GET cache.key_bytes").ok()?;
        reply.ends_with(" 99").then_some(())
    })?;
    let replies = (0..30).map(|key| ask(&cluster, 1, &format!("SETRANGE key{key} 100000 x")));
    let replies = replies.collect::<Result<Vec<_>>>()?;
    let written = replies.iter().filter(|reply| !reply.starts_with("OOM"));
    assert_eq!(ask(&cluster, 1, "DBSIZE")?, written.count().to_string());
    ensure!(replies[29].starts_with("OOM"));
    Ok(())
}

#[test]
fn export_and_record_save_replace_a_file_only_with_a_flag() -> Result<()> {
    let (cluster, place) = servers(1, &["record_size=16mb"])?;
    for (verb, earlier) in [
        ("export", "REDIS0011 kept"),
        ("record save", "FLOTCLU kept"),
    ] {
        let file = place.path().join(verb.replace(' ', "-"));
        fs::write(&file, earlier)?;
        let line = format!("{verb} {}", file.display());

        refused(operate(&cluster, 1, &line), "or pass --replace");
        assert_eq!(fs::read(&file)?, earlier.as_bytes());

        operate(&cluster, 1, &format!("{line} --replace"))?;
        ensure!(fs::read(&file)? != earlier.as_bytes());
    }
    Ok(())
}

#[test]
fn restore_and_rescue_replace_data_only_with_a_flag_and_keep_it() -> Result<()> {
    let (mut cluster, place) = servers(1, &[])?;
    let file = place.path().join("earlier.backup");
    write(&cluster, 1, "key", 2)?;
    back_up(&cluster, &file, "")?;
    write(&cluster, 1, "later", 3)?;
    cluster.rename("00000000000000d0", place.path())?;
    let restore = |flags: &[&str]| output(cluster.command("restore", 1).arg(&file).args(flags));
    refused(restore(&[]), "or pass --replace");
    refused(restore(&["--replace"]), "in use");

    cluster.stop(1)?;
    output(cluster.command("restore", 1).arg(&file).arg("--replace"))?;
    let kept = moved_aside(&cluster)?;
    cluster.rename("00000000000000e0", &place.path().join("new"))?;
    let rescue = |flags: &[&str]| {
        let mut command = cluster.command("rescue", 1);
        output(command.arg(&kept).arg("--backup").arg(&file).args(flags))
    };
    refused(rescue(&[]), COUNTERS);
    refused(rescue(&["--yes"]), "or pass --replace");

    ensure!(rescue(&["--yes", "--replace"])?.contains("has 5 keys"));
    Ok(())
}
