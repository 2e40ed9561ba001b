//! The files of each release from 0.2.0 on give the same data, digests and work as they did.

use super::transcript::{digests, states, transcript};
use super::{copy_folder, release};
use crate::common::{Connection, output, program};
use anyhow::{Context, Result, bail, ensure};
use flotilla_core::sim::Recording;
use flotilla_core::types::Instant;
use flotilla_core::view::{SentQuery, Session};
use flotilla_redis::Value;
use flotilla_soak::cluster::{free_ports, wait_for};
use flotilla_types::Level;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

const RELEASES: [&str; 10] = [
    "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0",
];

/// Compares `found` with a release's text file, and reports the first line that differs.
fn compare_lines(version: &str, name: &str, found: &str) -> Result<()> {
    let expected = fs::read_to_string(release(version).join(name))?;
    for (expected, found) in expected.lines().zip(found.lines()) {
        ensure!(
            expected == found,
            "a released level has changed\n{version}: {expected}\nhere:  {found}"
        );
    }
    assert_eq!(found.lines().count(), expected.lines().count(), "{version}");
    Ok(())
}

#[test]
fn every_entry_has_the_same_answer_work_and_digests() -> Result<()> {
    for version in RELEASES {
        let found = transcript(&release(version).join("log"))?;
        compare_lines(version, "log.txt", &found)?;
    }
    Ok(())
}

#[test]
fn every_entry_has_the_same_memory_notifications_and_snapshots() -> Result<()> {
    for version in ["0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0"] {
        let found = states(&release(version).join("log"))?;
        compare_lines(version, "log.states.txt", &found)?;
    }
    Ok(())
}

/// A command for the server whose directory is `n1` in `place`, and that server's port for clients.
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

/// Returns a stored reply as it is once the cluster has raised itself to the oldest level.
fn after_raise(command: &str, stored: &str) -> String {
    if command == "CONFIG GET level" {
        let level = stored.trim_matches(|letter: char| !letter.is_ascii_digit());
        let level: u8 = level.parse().expect("the reply has one number");
        return format!(r#"["level" "{}"]"#, level.max(Level::OLDEST.number()));
    }
    // The one cache without `maxmemory` has this capacity, which is now reported in its place.
    if command == "CONFIG GET maxmemory" {
        return stored.replace(r#""0""#, r#""68633""#);
    }
    // Level 2 printed these scores with an exponent.
    stored
        .replace(r#""1e-05""#, r#""0.00001""#)
        .replace(r#""1.798e+18""#, r#""1798000000000000000""#)
}

/// Prepares a cluster of one server with `verb`, and compares its replies with those in the file
/// `data`.
fn compare_data(verb: &str, from: &Path, flags: &[&str], data: &Path) -> Result<()> {
    let place = tempfile::tempdir()?;
    let cluster = "00000000000000f3";
    output(
        server(verb, place.path(), cluster, 1)
            .0
            .arg(from)
            // This keeps the stored policy.
            .arg("--allow-eviction")
            .args(flags),
    )?;
    let (serve, port) = server("serve", place.path(), cluster, 1);
    while_it_runs(serve, || {
        let mut client = wait_for("the server to listen", || Connection::to(port).ok())?;
        wait_for("the raise", || {
            let reply = client.ask("DBSIZE").ok()?;
            matches!(reply, Value::Integer(_)).then_some(())
        })?;
        for line in fs::read_to_string(data)?.lines() {
            let (command, stored) = line.split_once(" => ").unwrap_or((line, ""));
            let found = client.ask(command)?.to_string();
            let expected = after_raise(command, stored);
            assert_eq!(found, expected, "{command} in {}", data.display());
        }
        Ok(())
    })
}

/// The last entry that a snapshot in the directory covers, or 0.
fn newest_snapshot(folder: &Path) -> Result<u64> {
    let covered = |name: &str| {
        let (index, _) = name
            .strip_prefix("snapshot-")?
            .strip_suffix(".snap")?
            .split_once('-')?;
        index.parse().ok()
    };
    let files = fs::read_dir(folder)?.flatten();
    let all = files.filter_map(|file| covered(file.file_name().to_str()?));
    Ok(all.max().unwrap_or(0))
}

/// A server shows its digests only in a snapshot, so it is made to take one of all that is
/// committed. It has no leader, so a cluster that is rescued from its directory shows the data.
fn compare_folder(folder: &Path) -> Result<()> {
    let place = tempfile::tempdir()?;
    let dir = place.path().join("n1");
    copy_folder(folder, &dir)?;
    let expected = fs::read_to_string(folder.with_extension("digests.txt"))?;
    let last: u64 = expected.split(' ').next().unwrap_or_default().parse()?;
    // Costly entries cause an earlier snapshot, from which the entries are counted anew.
    while let newest = newest_snapshot(&dir)?
        && newest < last
    {
        let (mut serve, _) = server("serve", place.path(), "00000000000000f2", 2);
        serve.args(["--set", &format!("snapshot.entries={}", last - newest)]);
        let is_taken = || (newest_snapshot(&dir).ok()? > newest).then_some(());
        while_it_runs(serve, || wait_for("a snapshot", is_taken))?;
    }
    let found = digests(&dir)?.into_iter();
    let found = found.map(|(index, digests)| format!("{index} {digests}\n"));
    assert_eq!(String::from_iter(found), expected, "{}", folder.display());
    let flags = ["--yes", "--backup", "rescued"];
    compare_data("rescue", &dir, &flags, &folder.with_extension("data.txt"))
}

#[test]
fn a_server_gets_the_same_data_and_digests_from_each_folder() -> Result<()> {
    for version in RELEASES {
        for name in ["log", "snapshot"] {
            compare_folder(&release(version).join(name))
                .with_context(|| format!("{version}/{name}"))?;
        }
    }
    Ok(())
}

#[test]
fn each_backup_is_restored() -> Result<()> {
    for version in RELEASES {
        let [backup, data] =
            ["cluster.backup", "snapshot.data.txt"].map(|name| release(version).join(name));
        compare_data("restore", &backup, &[], &data).context(version)?;
    }
    Ok(())
}

#[test]
fn replay_reads_each_recording_to_its_end() -> Result<()> {
    for (version, name, steps) in [
        ("0.1.0", "n1.recording", "3165 steps"),
        ("0.2.0", "cluster.flotilla", "930 steps"),
        ("0.2.0", "n1.recording", "318 steps"),
        ("0.3.0", "cluster.flotilla", "1280 steps"),
        ("0.3.0", "n1.recording", "123 steps"),
        ("0.4.0", "cluster.flotilla", "1287 steps"),
        ("0.4.0", "n1.recording", "269 steps"),
        ("0.5.0", "cluster.flotilla", "1898 steps"),
        ("0.5.0", "n1.recording", "134 steps"),
        ("0.6.0", "cluster.flotilla", "1432 steps"),
        ("0.6.0", "n1.recording", "840 steps"),
        ("0.7.0", "cluster.flotilla", "979 steps"),
        ("0.7.0", "n1.recording", "213 steps"),
        ("0.8.0", "cluster.flotilla", "642 steps"),
        ("0.8.0", "n1.recording", "81 steps"),
        ("0.9.0", "cluster.flotilla", "644 steps"),
        ("0.9.0", "n1.recording", "32 steps"),
        ("0.10.0", "cluster.flotilla", "550 steps"),
        ("0.10.0", "gap.flotilla", "589 steps"),
        ("0.10.0", "isolated-leader.flotilla", "475 steps"),
        ("0.10.0", "single.flotilla", "77 steps"),
        ("0.10.0", "n1.recording", "130 steps"),
        ("0.11.0", "cluster.flotilla", "392 steps"),
        ("0.11.0", "start-check.flotilla", "289 steps"),
        ("0.11.0", "n1.recording", "69 steps"),
    ] {
        let said = output(program().arg("replay").arg(release(version).join(name)))?;
        ensure!(
            said.contains(steps)
                && said.contains("has applied entry")
                && said.contains("Not checked"),
            "{version}/{name}: {said}"
        );
    }
    Ok(())
}

/// The recording of a cluster at its end, as the playground plays it.
fn played(version: &str) -> Result<Session> {
    let file = fs::read(release(version).join("cluster.flotilla"))?;
    let mut session = Session::recorded(Recording::open(&file.into())?);
    session.seek(Instant(u64::MAX), u64::MAX);
    Ok(session)
}

#[test]
fn each_recording_of_a_cluster_plays_to_its_end() -> Result<()> {
    for version in RELEASES {
        let frame = played(version)?.frame();
        assert_eq!(frame.violations, [], "{version}");
        let mut events = frame.events.iter();
        ensure!(
            events.any(|event| event.kind == "recording-ends"),
            "{version}"
        );
    }
    Ok(())
}

#[test]
fn the_recorded_commands_of_clients_are_listed() -> Result<()> {
    let mut session = played("0.3.0")?;
    let mut query = SentQuery {
        skip: Some(0),
        limit: usize::MAX,
        ..SentQuery::default()
    };
    assert_eq!(session.sent(&query).total, 83);

    query.text = "job:3".into();
    let rows = session.sent(&query).rows;
    let [script, pop, add, _read] = &rows[..] else {
        bail!("four commands have this job, not {rows:#?}");
    };
    assert_eq!([&pop.sender, &script.sender], ["worker", "producer"]);
    assert_eq!(
        [&pop.command, &add.command],
        ["BLPOP jobs 0", "XADD events * done job:3"]
    );
    assert_eq!([&pop.reply, &script.reply], [r#""jobs", "job:3""#, "3"]);
    assert_eq!(script.calls, ["rpush jobs job:3", "incr count"]);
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
    for version in RELEASES {
        // The other two files of 0.11.0 would equal those of 0.10.0.
        let count = if version == "0.11.0" { 1 } else { 3 };
        for name in &["server.toml", "secure.toml", "password-files.toml"][..count] {
            fs::copy(release(version).join(name), place.path().join(name))?;
            run(program().args(["check", "--config", name])).context(version)?;
        }
    }
    Ok(())
}
