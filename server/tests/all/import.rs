//! `flotilla import`, from a real Redis and from its files.

use crate::common::{Connection, Redis, operate, output, refused, servers};
use crate::contents::{add_collections, assert_same, contents};
use anyhow::{Result, ensure};
use flotilla_redis::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

fn dumps() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/dumps")
}

fn cli(redis: &Redis, flag: &str, file: &Path) -> Result<String> {
    output(
        Command::new("redis-cli")
            .args(["-p", &redis.1.to_string(), flag])
            .arg(file),
    )
}

fn run_all(server: &mut Connection, lines: &[&str]) -> Result<()> {
    lines.iter().try_for_each(|line| {
        let reply = server.ask(line)?;
        ensure!(!matches!(reply, Value::Error(_)), "{line}: {reply}");
        Ok(())
    })
}

/// Both ways to name it. The file is written now.
fn sources(redis: &Redis, place: &Path) -> Result<[String; 2]> {
    let file = place.join("dump.rdb");
    cli(redis, "--rdb", &file)?;
    Ok([
        file.display().to_string(),
        format!("redis://127.0.0.1:{}", redis.1),
    ])
}

#[test]
fn every_encoding_of_redis_6_to_7_2_is_imported_with_its_expiry() -> Result<()> {
    let ((cluster, place), redis) = (servers(1, &[])?, Redis::start()?);
    assert_eq!(cli(&redis, "--eval", &dumps().join("keys.lua"))?.trim(), "");
    let (expected, mut client) = (contents(redis.1)?, Connection::to(cluster.port(1))?);
    let older =
        ["redis-6.rdb", "redis-7.2.rdb"].map(|name| dumps().join(name).display().to_string());
    for source in sources(&redis, place.path())?.into_iter().chain(older) {
        run_all(
            &mut client,
            &[
                "FLUSHALL",
                "SET hash:wide former EX 1000",
                "RPUSH list former",
            ],
        )?;
        refused(
            operate(&cluster, 1, &format!("import {source}")),
            "not imported: 1 consumer groups of \"stream:groups\" of database 0",
        );
        assert_same(&contents(cluster.port(1))?, &expected);
        // The ids of deleted entries stay used.
        assert_eq!(client.text("XADD stream 24-* a b")?, "24-10", "{source}");
        assert_eq!(client.text("XADD stream:empty 5-* a b")?, "5-6", "{source}");
    }
    Ok(())
}

#[test]
fn a_large_value_arrives_in_bounded_requests() -> Result<()> {
    // Less than the list `heavy` has.
    let ((cluster, place), redis) = (servers(1, &["cache.batch_bytes=1500000"])?, Redis::start()?);
    let mut source = Connection::to(redis.1)?;
    add_collections(&mut source, 3_000)?;
    let more = "for n = 1, 600 do redis.call('set', n, n) end for n = 1, 9 do redis.call('rpush', 'heavy', string.rep(n, 200000)) end";
    run_all(&mut source, &[&format!("EVAL \"{more}\" 0")])?;
    let expected = contents(redis.1)?;
    for source in sources(&redis, place.path())? {
        run_all(
            &mut Connection::to(cluster.port(1))?,
            &["FLUSHALL", "SET large:list former EX 1000"],
        )?;
        let said = operate(&cluster, 1, &format!("import {source}"))?;
        ensure!(said.contains("Imported 606 keys"), "{said}");
        assert_same(&contents(cluster.port(1))?, &expected);
    }
    Ok(())
}

#[test]
fn what_cannot_be_taken_is_listed_and_replaces_nothing() -> Result<()> {
    let ((cluster, place), redis) = (servers(1, &[])?, Redis::start()?);
    let late = "for n = 1, 2500 do redis.call('rpush', 'late', n) end redis.call('rpush', 'late', string.rep('x', 2000000))";
    run_all(
        &mut Connection::to(redis.1)?,
        &[
            "SET small 1",
            "SETRANGE huge 2000000 x",
            &format!("EVAL \"{late}\" 0"),
            "FUNCTION LOAD \"#!lua name=lib\\nredis.register_function('f', function() end)\"",
        ],
    )?;
    let mut client = Connection::to(cluster.port(1))?;
    run_all(&mut client, &["SET late former"])?;
    for source in sources(&redis, place.path())? {
        let said = operate(&cluster, 1, &format!("import {source}"))
            .expect_err("some keys are left out")
            .to_string();
        for words in [
            "Imported 1 keys",
            "2 keys were not",
            "\"huge\" of database 0: the value has 2000001 bytes",
            "\"late\" of database 0: the value has 2000000 bytes",
            "a library of functions",
        ] {
            ensure!(said.contains(words), "{said}");
        }
        assert_eq!(
            [client.text("DBSIZE")?, client.text("GET late")?],
            ["2", "former"]
        );
    }
    Ok(())
}

#[test]
fn nothing_is_taken_from_a_damaged_file() -> Result<()> {
    let (cluster, place) = servers(1, &[])?;
    let (bytes, damaged) = (
        fs::read(dumps().join("redis-7.2.rdb"))?,
        place.path().join("damaged.rdb"),
    );
    let mut flipped = bytes.clone();
    flipped[bytes.len() - 1] ^= 0x10;
    for (bytes, words) in [
        (&flipped[..], "its checksum is wrong"),
        (&bytes[..bytes.len() / 2], "cut short"),
        (b"\x1f\x8b and so on", "compressed"),
        // A list, and then a string, with the highest length.
        (
            b"REDIS0011\x01\x01k\x81\xff\xff\xff\xff\xff\xff\xff\xff\x01a",
            "cut short",
        ),
        (
            b"REDIS0011\x00\x01k\x81\xff\xff\xff\xff\xff\xff\xff\xffa",
            "cut short",
        ),
        // An intset that promises more than it has.
        (
            b"REDIS0011\x0b\x01k\x0a\x02\0\0\0\xff\xff\xff\xff\x01\0\xff",
            "before byte 23: the members of a key",
        ),
    ] {
        fs::write(&damaged, bytes)?;
        refused(
            operate(&cluster, 1, &format!("import {}", damaged.display())),
            words,
        );
    }
    assert_eq!(Connection::to(cluster.port(1))?.text("DBSIZE")?, "0");
    Ok(())
}
