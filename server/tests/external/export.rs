//! `flotilla export`, to real servers of Redis and Valkey, and back.

use crate::common::contents::{add_collections, assert_same, contents, stream_counts};
use crate::common::import::run_all;
use crate::common::{Connection, operate, output, program, refused, servers};
use crate::import::{add_every_encoding, sources};
use crate::programs::{Redis, note, redis_server, tools};
use anyhow::Result;
use flotilla_types::Level;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::UNIX_EPOCH;

/// The Redis on the path, and the newer servers that `cargo xtask test --all` installs where there
/// is micromamba.
fn real_servers() -> Vec<PathBuf> {
    let mut all: Vec<PathBuf> = vec!["redis-server".into()];
    for name in ["newer-redis/bin/redis-server", "valkey/bin/valkey-server"] {
        match tools().join(name) {
            server if server.exists() => all.push(server),
            _ => note(&format!("{name} is not installed, and is left out")),
        }
    }
    all
}

fn trailers_of(server: &Path) -> Result<&'static str> {
    let said = output(Command::new(server).arg("--version"))?;
    let version: Vec<u32> = said
        .split(['=', '.'])
        .skip(1)
        .take(2)
        .map(str::parse)
        .collect::<Result<_, _>>()?;
    let first_short: &[u32] = if said.starts_with("Valkey") {
        &[9, 1]
    } else {
        &[8, 8]
    };
    Ok(if &version[..] >= first_short {
        "short"
    } else {
        "long"
    })
}

/// Starts a server that loads dump.rdb from `folder`, and checks every packed element.
fn loading(server: &Path, folder: &Path) -> Result<Redis> {
    Redis::start_with(
        Command::new(server)
            .current_dir(folder)
            .args(["--sanitize-dump-payload", "yes"]),
    )
}

#[test]
fn every_type_goes_to_redis_and_back() -> Result<()> {
    let (cluster, place) = servers(1, &[])?;
    let port = cluster.port(1);
    let file = place.path().join("dump.rdb");
    let mut client = Connection::to(port)?;
    add_every_encoding(port)?;
    add_collections(&mut client, 250)?;
    let expected = contents(port)?;
    let counts = stream_counts(port)?;

    let export = format!("export {} --replace", file.display());
    refused(
        operate(&cluster, 1, &export),
        "\"stream:long\" of database 0: it is a stream with a string of exactly 16378 bytes",
    );
    assert!(!file.exists());

    for server in real_servers() {
        let said = operate(
            &cluster,
            1,
            &format!("{export} --trailers {}", trailers_of(&server)?),
        )?;
        assert!(
            said.contains(&format!("has {} keys", expected.len())),
            "{said}"
        );

        let redis = loading(&server, place.path())?;
        assert_same(&contents(redis.1)?, &expected);
        assert_eq!(stream_counts(redis.1)?, counts, "{server:?}");
        for source in sources(&redis, place.path())? {
            run_all(&mut client, &["FLUSHALL"])?;
            operate(&cluster, 1, &format!("import {source}"))?;
            assert_same(&contents(port)?, &expected);
            assert_eq!(stream_counts(port)?, counts, "{server:?}, {source}");
        }

        // Reading backwards uses other bytes of a node.
        for line in [
            "XREVRANGE stream + -",
            "XREVRANGE stream:long + -",
            "PFCOUNT hll:dense hll:sparse",
        ] {
            assert_eq!(
                Connection::to(redis.1)?.ask(line)?,
                client.ask(line)?,
                "{line}"
            );
        }
    }
    Ok(())
}

#[test]
fn small_collections_keep_their_order_on_the_way_to_redis_and_back() -> Result<()> {
    let (cluster, place) = servers(1, &[])?;
    let mut client = Connection::to(cluster.port(1))?;
    run_all(
        &mut client,
        &[
            "HSET h last 1 tokens 2 burst 3",
            "SADD s x 300 -1 y 2",
            "SREM s x",
        ],
    )?;
    let list = r#"EVAL "return {redis.call('hkeys', 'h'), redis.call('smembers', 's')}" 0"#;
    let expected = r#"[["last" "tokens" "burst"] ["300" "-1" "y" "2"]]"#;
    let file = place.path().join("dump.rdb");
    let export = format!("export {} --replace", file.display());

    operate(&cluster, 1, &format!("{export} --rdb-version 10"))?;
    assert!(fs::read(&file)?.starts_with(b"REDIS0010"));
    assert!(operate(&cluster, 1, &export)?.contains("needs Redis 7.2"));

    if output(Command::new(redis_server()).arg("--version"))?.contains("v=7.0.") {
        note("Redis 7.0 has no compact sets of strings, so their order is not compared");
        return Ok(());
    }
    let redis = loading(&redis_server(), place.path())?;
    assert_eq!(Connection::to(redis.1)?.text(list)?, expected);
    for source in sources(&redis, place.path())? {
        run_all(&mut client, &["FLUSHALL"])?;
        operate(&cluster, 1, &format!("import {source}"))?;
        assert_eq!(client.text(list)?, expected, "{source}");
    }
    Ok(())
}

#[test]
fn a_backup_of_each_level_is_exported_without_a_server() -> Result<()> {
    for level in [Level::OLDEST, Level::NEWEST] {
        let level = format!("level={level}");
        let (mut cluster, place) = servers(1, &[&level])?;
        let [backup, file] = ["one.backup", "dump.rdb"].map(|name| place.path().join(name));
        run_all(
            &mut Connection::to(cluster.port(1))?,
            &["SET lasting 1", "SET expiring 2 EX 100000"],
        )?;
        let expires = UNIX_EPOCH.elapsed()?.as_secs() + 100_000;

        operate(&cluster, 1, &format!("backup {}", backup.display()))?;
        refused(
            operate(&cluster, 1, &format!("export {}", backup.display())),
            "not an RDB file",
        );
        cluster.stop(1)?;

        let export = || {
            output(
                program()
                    .args(["export", "--replace"])
                    .arg(&file)
                    .arg("--backup")
                    .arg(&backup),
            )
        };
        export()?;
        // A failure leaves the former file.
        fs::write(&backup, &fs::read(&backup)?[..40])?;
        refused(export(), "truncated");

        let redis = loading(Path::new("redis-server"), place.path())?;
        let mut loaded = Connection::to(redis.1)?;
        assert_eq!(loaded.text("MGET lasting expiring")?, r#"["1" "2"]"#);
        assert_eq!(loaded.text("TTL lasting")?, "-1");
        assert!(
            expires.abs_diff(loaded.text("EXPIRETIME expiring")?.parse()?) < 1_000,
            "{level}"
        );
    }
    Ok(())
}
