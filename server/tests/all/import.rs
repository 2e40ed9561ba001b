//! `flotilla import`, from saved files of Redis and Valkey.

use crate::common::import::{dump, dumps, import, refused_with_all, run_all};
use crate::common::{Connection, operate, refused, servers};
use anyhow::Result;
use std::fs;
use std::path::PathBuf;

#[test]
fn nothing_is_taken_from_a_damaged_file() -> Result<()> {
    let (cluster, place) = servers(1, &[])?;
    let bytes = fs::read(dumps().join("redis-7.2.rdb"))?;
    let damaged = place.path().join("damaged.rdb");
    let mut flipped = bytes.clone();
    flipped[bytes.len() - 1] ^= 0x10;

    for (bytes, words) in [
        (&flipped[..], "checksum mismatch"),
        (&bytes[..bytes.len() / 2], "truncated"),
        (b"\x1f\x8b and so on", "compressed"),
        // A list, and then a string, with the highest length.
        (
            b"REDIS0011\x01\x01k\x81\xff\xff\xff\xff\xff\xff\xff\xff\x01a",
            "truncated",
        ),
        (
            b"REDIS0011\x00\x01k\x81\xff\xff\xff\xff\xff\xff\xff\xffa",
            "truncated or corrupt after byte 21, in the key \"k\" of database 0",
        ),
        // An intset that promises more than it has.
        (
            b"REDIS0011\x0b\x01k\x0a\x02\0\0\0\xff\xff\xff\xff\x01\0\xff",
            "before byte 23, in the key \"k\" of database 0: its members",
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

#[test]
fn a_stream_with_a_wrong_count_or_a_low_last_id_is_imported() -> Result<()> {
    let (cluster, place) = servers(1, &[])?;
    let file = place.path().join("stream.rdb");
    let parts: [&[u8]; 5] = [
        b"REDIS0010\x13\x01s\x01\x10\0\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\x01",
        // One node with the entry 1-1.
        b"\x1d\x1d\0\0\0\x0a\0\x01\x01\0\x01\x01\x01\x81f\x02\0\x01",
        b"\x02\x01\0\x01\0\x01\x81v\x02\x04\x01\xff",
        // The count 2, the last id 1-1, the first id, the deleted id 2-1, two added entries,
        // and no group.
        b"\x02\x01\x01\x01\x01\x02\x01\x02\0",
        b"\0\x01k\x01v\xff\0\0\0\0\0\0\0\0",
    ];
    fs::write(&file, parts.concat())?;

    let said = import(&cluster, &file.display().to_string())?;
    assert!(
        said.contains("\"s\" of database 0 counts 2 entries, but holds 1"),
        "{said}"
    );
    let mut client = Connection::to(cluster.port(1))?;
    assert_eq!(client.text("GET k")?, "v");
    assert_eq!(client.text("XLEN s")?, "1");
    assert_eq!(client.text("XADD s 2-* f v")?, "2-2");
    Ok(())
}

#[test]
fn what_only_newer_releases_have_is_imported_or_listed() -> Result<()> {
    let (cluster, place) = servers(1, &[])?;
    let mut client = Connection::to(cluster.port(1))?;
    let of_redis = [
        "4 keys were not",
        "\"array\" of database 0: Flotilla does not support the type array",
        "\"producers\" of database 0: Flotilla does not support IDMP",
    ];
    for (name, listed) in [
        ("newer-valkey-9.1", &["2 keys were not"][..]),
        ("newer-redis-8.8", &of_redis),
    ] {
        run_all(&mut client, &["FLUSHALL"])?;
        let hashes = [
            "\"expiring:packed\"",
            "\"expiring:wide\"",
            "hash field expiry",
        ];
        refused_with_all(import(&cluster, &dump(name)), &[listed, &hashes].concat());
        for size in ["packed", "wide"] {
            assert_eq!(
                client.text(&format!("HGETALL expired:{size}"))?,
                r#"["stays" "1"]"#
            );
        }
    }
    assert_eq!(
        client.text("XCLAIM released group other 1000000000000 1-1 JUSTID")?,
        r#"["1-1"]"#
    );

    // Template 5, a packed and a plain hash of it, and a string with the metadata of a module.
    let file: PathBuf = place.path().join("templates.rdb");
    let parts: [&[u8]; 5] = [
        b"REDIS0015\xf2\x05\x02\x01a\x01b",
        b"\x1e\x06packed\x0d\x0d\0\0\0\x03\0\x05\x01\x07\x01\x08\x01\xff",
        b"\x20\x05plain\x05\x01x\x01y",
        b"\xf3\x01name\x02\x09\0\0\x01k\x01v",
        b"\xff\0\0\0\0\0\0\0\0",
    ];
    fs::write(&file, parts.concat())?;
    refused_with_all(
        import(&cluster, &format!("{} --replace", file.display())),
        &["Imported 3 keys", "module data"],
    );
    assert_eq!(client.text("HMGET packed a b")?, r#"["7" "8"]"#);
    assert_eq!(client.text("HMGET plain a b")?, r#"["x" "y"]"#);
    Ok(())
}
