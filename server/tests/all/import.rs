//! `flotilla import`, from a real Redis and from its file.

use crate::common::{Connection, Redis, operate, output, refused, servers};
use anyhow::{Result, ensure};
use std::fs;
use std::process::Command;

#[test]
fn strings_are_imported_with_their_expiries_and_the_rest_is_listed() -> Result<()> {
    let ((cluster, place), redis) = (servers(1, &[])?, Redis::start()?);
    let (mut source, text) = (Connection::to(redis.1)?, "compress me ".repeat(500));
    let many = "for n = 1, 600 do redis.call('hset', 'hash2', n, n) redis.call('zadd', 'zset2', n, n) redis.call('sadd', 'set2', 'm' .. n) redis.call('set', n, -n * 99) end";
    for line in [
        &format!("SET text '{text}'"),
        "SET '' empty",
        "SET expiring 1 EX 100000",
        "SETRANGE huge 2000000 x",
        "HSET hash a b",
        "RPUSH list a",
        "SADD set 1",
        "ZADD zset 1 a",
        "XADD stream 1-1 a b",
        "XGROUP CREATE stream group 0",
        "XREADGROUP GROUP group reader STREAMS stream >",
        &format!("EVAL \"{many}\" 0"),
        "FUNCTION LOAD \"#!lua name=lib\\nredis.register_function('f', function() end)\"",
        "SELECT 5",
        "SET other \"\\x00\\xff\"",
    ] {
        ensure!(
            !matches!(source.ask(line)?, flotilla_redis::Value::Error(_)),
            "{line}"
        );
    }
    let file = place.path().join("dump.rdb");
    output(
        Command::new("redis-cli")
            .args(["-p", &redis.1.to_string(), "--rdb"])
            .arg(&file),
    )?;
    let mut client = Connection::to(cluster.port(1))?;
    let mut bytes = fs::read(&file)?;
    let (damaged, middle) = (place.path().join("damaged.rdb"), bytes.len() / 2);
    bytes[middle] ^= 0x10;
    for (bytes, words) in [
        (&bytes[..], "damaged"),
        (&bytes[..middle], "cut short"),
        (b"\x1f\x8b and so on", "compressed"),
    ] {
        fs::write(&damaged, bytes)?;
        refused(
            operate(&cluster, 1, &format!("import {}", damaged.display())),
            words,
        );
    }
    assert_eq!(client.text("DBSIZE")?, "0");
    for from in [
        file.display().to_string(),
        format!("redis://127.0.0.1:{}", redis.1),
    ] {
        let said = operate(&cluster, 1, &format!("import {from}"))
            .expect_err("some keys are left out")
            .to_string();
        for words in [
            "Imported 604 keys",
            "9 keys were not",
            "\"stream\" of database 0: Flotilla has no stream",
            "\"huge\" of database 0: the value has 2000001 bytes",
        ] {
            ensure!(said.contains(words), "{said}");
        }
        assert_eq!(
            (client.text("GET text")?, client.text("MGET '' 1 600")?),
            (text.clone(), r#"["empty" "-99" "-59400"]"#.into())
        );
        ensure!((99_000..=100_000).contains(&client.text("TTL expiring")?.parse::<u32>()?));
        assert_eq!(
            ["SELECT 5", "BITCOUNT other", "FLUSHALL", "SELECT 0"]
                .map(|line| client.text(line).unwrap_or_default()),
            ["OK", "8", "OK", "OK"]
        );
    }
    Ok(())
}
