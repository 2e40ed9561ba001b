//! The files of release 0.2.0 give the same data, digests and work as they did.

use super::transcript::{digests, transcript};
use super::{copy_folder, release};
use crate::common::{Connection, output, program};
use anyhow::{Result, ensure};
use flotilla_core::sim::Recording;
use flotilla_core::types::Instant;
use flotilla_core::view::Session;
use flotilla_soak::cluster::{free_ports, wait_for};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

fn released(name: &str) -> PathBuf {
    release("0.2.0").join(name)
}

#[test]
fn every_entry_has_the_same_answer_work_and_digests() -> Result<()> {
    let expected = fs::read_to_string(released("log.txt"))?;
    let found = transcript(&released("log"))?;
    for (expected, found) in expected.lines().zip(found.lines()) {
        ensure!(
            expected == found,
            "level 2 has changed\n0.2.0: {expected}\nhere:  {found}"
        );
    }
    assert_eq!(found.lines().count(), expected.lines().count());
    Ok(())
}

/// A command for the server whose folder is `n1` in `place`, and that server's port for clients.
fn server(verb: &str, place: &Path, cluster: &str, servers: u16) -> (Command, u16) {
    let ports = free_ports(1 + servers);
    let addresses = Vec::from_iter(ports.iter().map(|port| format!("127.0.0.1:{port}")));
    let mut command = program();
    command
        .args([verb, "--cluster", cluster, "--node", "1", "--dir", "n1"])
        .args([
            "--listen",
            &addresses[0],
            "--servers",
            &addresses[1..].join(","),
        ])
        .current_dir(place);
    (command, ports[0])
}

fn while_it_runs(mut serve: Command, check: impl FnOnce() -> Result<()>) -> Result<()> {
    let mut server = serve
        .arg("--until-input-closes")
        .stdin(Stdio::piped())
        .spawn()?;
    check()?;
    drop(server.stdin.take());
    ensure!(server.wait()?.success());
    Ok(())
}

/// Prepares a cluster of one server with `verb`, and compares its replies with those in the file `data`.
fn compare_data(verb: &str, from: &Path, flags: &[&str], data: &str) -> Result<()> {
    let (place, cluster) = (tempfile::tempdir()?, "00000000000000f3");
    output(
        server(verb, place.path(), cluster, 1)
            .0
            .arg(from)
            .args(flags),
    )?;
    let (serve, port) = server("serve", place.path(), cluster, 1);
    while_it_runs(serve, || {
        let mut client = wait_for("the server to listen", || Connection::to(port).ok())?;
        for line in fs::read_to_string(released(data))?.lines() {
            let (command, expected) = line.split_once(" => ").unwrap_or((line, ""));
            assert_eq!(client.ask(command)?.to_string(), expected, "{command}");
        }
        Ok(())
    })
}

/// A server shows its digests only in a snapshot, so it is made to take one of all that is committed. It has
/// no leader, so a cluster that is rescued from its folder shows the data.
#[test]
fn a_server_gets_the_same_data_and_digests_from_each_folder() -> Result<()> {
    for (name, in_snapshot) in [("log", 0), ("snapshot", 60)] {
        let place = tempfile::tempdir()?;
        let dir = place.path().join("n1");
        copy_folder(&released(name), &dir)?;
        let expected = fs::read_to_string(released(&format!("{name}.digests.txt")))?;
        let last: u64 = expected.split(' ').next().unwrap_or_default().parse()?;
        let (mut serve, _) = server("serve", place.path(), "00000000000000f2", 2);
        serve.args(["--set", &format!("snapshot.entries={}", last - in_snapshot)]);
        let snapshot = format!("snapshot-{last:020}-");
        let is_snapshot = |file: &fs::DirEntry| {
            let name = file.file_name().to_string_lossy().into_owned();
            name.starts_with(&snapshot) && name.ends_with(".snap")
        };
        let find = || fs::read_dir(&dir).ok()?.flatten().find(is_snapshot);
        while_it_runs(serve, || wait_for("a snapshot", find).map(drop))?;
        let found = digests(&dir)?.into_iter();
        let found = found.map(|(index, digests)| format!("{index} {digests}\n"));
        assert_eq!(String::from_iter(found), expected, "{name}");
        let flags = ["--yes", "--backup", "rescued"];
        compare_data("rescue", &dir, &flags, &format!("{name}.data.txt"))?;
    }
    Ok(())
}

#[test]
fn the_backup_is_restored() -> Result<()> {
    compare_data(
        "restore",
        &released("cluster.backup"),
        &[],
        "snapshot.data.txt",
    )
}

#[test]
fn the_recordings_have_the_same_effects() -> Result<()> {
    for (name, steps) in [
        ("cluster.flotilla", "930 steps"),
        ("n1.recording", "318 steps"),
    ] {
        let said = output(program().arg("replay").arg(released(name)))?;
        ensure!(
            said.starts_with(steps)
                && said.contains("had the same effects")
                && said.contains("Not checked"),
            "{said}"
        );
    }
    let file = fs::read(released("cluster.flotilla"))?;
    let mut session = Session::recorded(Recording::open(&file.into())?);
    session.seek(Instant(u64::MAX), u64::MAX);
    let frame = session.frame();
    assert_eq!(frame.violations, []);
    ensure!(
        frame
            .events
            .iter()
            .any(|event| event.kind == "recording-ends")
    );
    Ok(())
}

#[test]
fn every_settings_file_is_accepted() -> Result<()> {
    let place = tempfile::tempdir()?;
    let run = |command: &mut Command| output(command.current_dir(&place));
    run(program().args(["certs", "127.0.0.1"]))?;
    for name in ["operate", "write", "read"] {
        let file = place.path().join(format!("{name}.txt"));
        fs::write(file, format!("example-to-{name}"))?;
    }
    for name in ["server.toml", "secure.toml", "password-files.toml"] {
        fs::copy(released(name), place.path().join(name))?;
        run(program().args(["check", "--config", name]))?;
    }
    Ok(())
}
