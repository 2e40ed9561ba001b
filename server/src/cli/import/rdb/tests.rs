use super::{Found, read};
use anyhow::Result;

/// What a file with these items reports, and a string `z` after them. It has no checksum.
fn found(head: &str, items: &[u8], tail: &[u8]) -> Result<String> {
    let end = b"\0\x01z\x01v\xff\0\0\0\0\0\0\0\0";
    let file = [head.as_bytes(), items, end, tail].concat();
    let mut all = Vec::new();
    read(&mut &file[..], &mut |found| {
        all.push(match found {
            Found::Key(key) => key.name.escape_ascii().to_string(),
            Found::Member(command, words) => format!("{command} {words:?}"),
            Found::StreamEntry(id, _) => id.to_string(),
            Found::Unusable(why) => format!("left out: {why}"),
            Found::Partial(why) => format!("partial: {why}"),
            Found::Remark(what) => what,
            _ => return Ok(()),
        });
        Ok(())
    })?;
    Ok(all.join("; "))
}

/// Each case has the head of a file, its items, what follows its end, and a part of what is found.
#[test]
fn what_the_source_loads_does_not_stop_the_other_keys() -> Result<()> {
    let cases: [(&str, &[u8], &[u8], &str); 9] = [
        (
            "REDIS0003",
            b"\x09\x01k\x0d\x02\x01a\x01\x01b?\x01c\x01\0d\xff",
            b"",
            r#"k; HSET [b"a", b"b"]; HSET [b"c", b"d"]; z"#,
        ),
        (
            "REDIS0012",
            b"\x16\x01k\x01\0\x01a\x01b",
            b"",
            r#"k; HSET [b"a", b"b"]; z"#,
        ),
        (
            "REDIS0012",
            b"\x17\x01k\x0d\x0d\0\0\0\x03\0\x01\x01\x02\x01\0\x01\xff",
            b"",
            r#"k; HSET [b"1", b"2"]; z"#,
        ),
        // A list whose first listpack counts two elements, and has one.
        (
            "REDIS0011",
            b"\x12\x01k\x02\x02\x09\x09\0\0\0\x02\0\x01\x01\xff\x01\x01x",
            b"",
            r#"left out: its members can't be unpacked; RPUSH [b"x"]; z"#,
        ),
        // A compressed string of 2 GiB.
        (
            "REDIS0011",
            b"\0\x01k\xc3\x02\x80\x80\0\0\0\0x",
            b"",
            "k; left out: it has a string of 2147483648 bytes",
        ),
        (
            "VALKEY080",
            b"\xf3\x03job\x02\x01\x05\x07\x09",
            b"",
            "partial: it is one shard of a Redis Cluster, and was saved while slots were moving",
        ),
        (
            "REDIS0011",
            b"",
            b"0123456789abcdef",
            "z; the bytes after byte 23 are ignored",
        ),
        (
            "REDIS0011",
            b"",
            b"*1\r\n$5\r\nMULTI\r\n",
            "z; partial: commands follow",
        ),
        ("REDIS0011", b"", b"REDIS0011", "z; partial: another file"),
    ];

    for (head, items, tail, expected) in cases {
        let found = found(head, items, tail)?;
        assert!(found.contains(expected), "no {expected} in {found}");
    }
    Ok(())
}

/// Without a checksum, only the decoding stands between corruption and the cluster.
#[test]
fn a_changed_byte_gives_members_or_an_error_that_names_a_key() {
    for file in [
        &include_bytes!("../../../../../fuzz/corpus/rdb/redis-6.rdb")[..],
        include_bytes!("../../../../../fuzz/corpus/rdb/redis-8.8.rdb"),
    ] {
        let decode = |mut bytes: &[u8]| {
            let mut has_key = false;
            let result = read(&mut bytes, &mut |found| {
                has_key |= matches!(found, Found::Key(_));
                Ok(())
            });
            result.map_err(|error| (error.to_string(), has_key))
        };
        let unchecked = [&file[..file.len() - 8], &[0; 8]].concat();
        decode(&unchecked).expect("it is sound");

        let mut unpacking = 0;
        for at in 9..file.len() {
            let mut changed = unchecked.clone();
            changed[at] ^= [0xff, 0x80, 0x40, 0x01][at % 4];
            if let Err((error, has_key)) = decode(&changed) {
                assert!(error.contains("corrupt"), "{error}");
                let names_key = error.contains("of database") || error.contains("checksum");
                assert!(names_key || !has_key, "{error}");
                unpacking += usize::from(error.contains("unpacked"));
            }
            assert!(at % 20 != 9 || decode(&file[..at]).is_err());
        }
        assert!(unpacking > 20, "{unpacking}");
    }
}
