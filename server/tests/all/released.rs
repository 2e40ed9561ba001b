//! The programs, settings, data and recording in `tests/released` work as they did in their
//! release.

mod clusters;
mod contents;
mod files;
mod markers;
mod metrics;
mod nonces;
mod peers;
mod programs;
mod promises;
mod recordings;
mod transcript;

use anyhow::{Context, Result, ensure};
use flotilla::record::Recording;
use flotilla::settings::Given;
use flotilla_replica::Consistency;
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{PATIENCE, free_ports, wait_for};
use flotilla_types::Duration;
use flotilla_types::crc32c::crc32c_append;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

pub(crate) fn released(name: &str) -> PathBuf {
    release("0.1.0").join(name)
}

fn release(version: &str) -> PathBuf {
    let server = Path::new(env!("CARGO_MANIFEST_DIR"));
    server.join("../tests/released").join(version)
}

fn copy_folder(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir(to)?;
    for file in fs::read_dir(from)? {
        let file = file?;
        fs::copy(file.path(), to.join(file.file_name()))?;
    }
    Ok(())
}

/// Computes a checksum of the names and contents of everything in a directory.
fn checksum(path: &Path, mut sum: u32) -> Result<u32> {
    if path.is_file() {
        return Ok(crc32c_append(sum, &fs::read(path)?));
    }
    let names = fs::read_dir(path)?.map(|entry| Ok(entry?.file_name()));
    let mut names = names.collect::<Result<Vec<_>>>()?;
    // File managers and editors leave hidden files, but these two are a server's.
    names.retain(|name| {
        name == ".old" || name == ".spare" || !name.as_encoded_bytes().starts_with(b".")
    });
    names.sort();
    for name in names {
        sum = crc32c_append(sum, name.as_encoded_bytes());
        sum = checksum(&path.join(name), sum)?;
    }
    Ok(sum)
}

#[test]
fn no_file_was_edited() -> Result<()> {
    for (version, expected) in [
        ("0.1.0", 0xc948_98e5),
        ("0.2.0", 0x3206_785a),
        ("0.3.0", 0x4822_6871),
        ("0.4.0", 0x49b7_868c),
        ("0.5.0", 0xc802_7514),
        ("0.6.0", 0x2875_160a),
        ("0.7.0", 0x8f2c_4fb3),
        ("0.8.0", 0x2ec9_42f8),
        ("0.9.0", 0xa252_c913),
        ("0.10.0", 0xf1e9_fdbe),
        ("0.11.0", 0xcbaa_e8ab),
        ("contents", 0xcdef_09c8),
    ] {
        let sum = checksum(&release(version), 0)?;
        ensure!(
            sum == expected,
            "the checksum of tests/released/{version} is {sum:#x}: restore its files, and change the code instead"
        );
    }
    Ok(())
}

#[test]
fn every_setting_gets_its_value() -> Result<()> {
    for version in [
        "0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0",
        "0.11.0",
    ] {
        settings_of(&release(version).join("server.toml")).context(version)?;
    }
    Ok(())
}

fn settings_of(path: &Path) -> Result<()> {
    let mut given = Given::default();
    given.read(path)?;
    let all = given.check()?;
    assert_eq!(all.reads, Consistency::Lease);
    assert_eq!(all.request_timeout, Duration::secs(30));

    let mut found = BTreeMap::new();
    for (table, declared) in all.core.clone().tables() {
        let settings = declared.settings().into_iter();
        found.extend(settings.map(|setting| (format!("{table}.{}", setting.name), setting.given)));
    }
    let cache = all.cache.of_new_cluster(&all.core.cache).named();
    found.extend(
        cache
            .into_iter()
            .map(|(name, value)| (format!("cache.{name}"), value)),
    );

    let file: toml::Table = fs::read_to_string(path)?.parse()?;
    for (table, values) in &file {
        for (name, value) in values.as_table().into_iter().flatten() {
            let name = format!("{table}.{name}");
            let expected = value.to_string().replace('"', "");
            assert_eq!(
                found.get(&name),
                Some(&expected),
                "{name} in {}",
                path.display()
            );
        }
    }
    Ok(())
}

/// Each directory is named after the formats of its files. The release wrote the newest and read
/// all.
#[test]
fn every_data_folder_opens_whole() -> Result<()> {
    for format in ["log-2-snapshot-3", "log-2-snapshot-4", "log-2-snapshot-5"] {
        serve(&released("data").join(format)).context(format)?;
    }
    Ok(())
}

/// The data comes from a cluster of one server, with `snapshot.entries=15`,
/// `raft.trailing_entries=5` and `storage.segment_bytes=1024`, so it is partly in a snapshot and
/// partly in the log after it. The server got 40 times `SET key-1 "value 1"` with these numbers,
/// then `DEL key-7`, `SET color blue`, `APPEND color s`, `INCR counter`, `MSET a 1 b 2` and
/// `SET later x EX 86400`.
fn serve(data: &Path) -> Result<()> {
    let place = tempfile::tempdir()?;
    // `server.toml` names this directory.
    copy_folder(data, &place.path().join("n1"))?;
    fs::copy(released("server.toml"), place.path().join("server.toml"))?;

    let [port, peer_port] = free_ports(2)[..] else {
        unreachable!("two were wanted");
    };
    let mut server = Command::new(env!("CARGO_BIN_EXE_flotilla"))
        .args(["serve", "--config", "server.toml", "--until-input-closes"])
        .args(["--listen", &format!("127.0.0.1:{port}")])
        .args(["--servers", &format!("127.0.0.1:{peer_port}")])
        .current_dir(place.path())
        .stdin(Stdio::piped())
        .spawn()?;

    let mut client = wait_for("the server to listen", || {
        Client::connect(port, PATIENCE).ok()
    })?;
    let mut ask = |line: &str| client.ask(&line.split(' ').collect::<Vec<_>>());
    let bulk = |text: &str| Reply::Bulk(text.to_owned().into());

    let keys = (1..=40).filter(|key| *key != 7);
    for key in keys {
        assert_eq!(
            ask(&format!("GET key-{key}"))?,
            bulk(&format!("value {key}"))
        );
    }
    for (key, value) in [("color", "blues"), ("counter", "1"), ("a", "1"), ("b", "2")] {
        assert_eq!(ask(&format!("GET {key}"))?, bulk(value));
    }
    assert_eq!(ask("GET key-7")?, Reply::Nil);
    let Reply::Integer(left) = ask("TTL later")? else {
        unreachable!("TTL returns a number");
    };
    ensure!((86_000..=86_400).contains(&left), "{left} s are left");
    assert_eq!(ask("DBSIZE")?, Reply::Integer(44));

    drop(server.stdin.take());
    ensure!(server.wait()?.success());
    Ok(())
}

const RECORDED_STEPS: u64 = 3_165;

#[test]
fn the_recording_is_read_whole() -> Result<()> {
    let file = fs::read(released("n1.recording"))?;
    let recording = Recording::read(&file)?;
    assert_eq!(recording.release(), "0.1.0");
    assert_eq!(recording.steps(), RECORDED_STEPS);
    let start = recording.start();
    assert_eq!((start.node.0, start.voters.len()), (1, 3));
    assert_eq!(start.config.cache.capacity_bytes, 4_096);
    assert_eq!(start.config.snapshot.entries, 100);
    Ok(())
}
