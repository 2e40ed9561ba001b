//! Compares `keyspace_hits` and `keyspace_misses` after each random command.

use super::draw::draw;
use super::random::{compared_rows, renew_streams};
use super::{Oracle, has_word};
use crate::common::Connection;
use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use flotilla_redis::{Family, Value, blocking};
use flotilla_types::{Duration, Rng};
use std::collections::BTreeMap;

/// Runs a command, and returns its hits and misses, or `None` if it fails.
fn lookups(connection: &mut Connection, words: &[Bytes]) -> Result<Option<[u64; 2]>> {
    connection.ask("CONFIG RESETSTAT")?;
    if let Value::Error(_) = connection.ask_words(words)? {
        return Ok(None);
    }
    let info = connection.text("INFO stats")?;
    let field = |name: &str| -> Result<u64> {
        let value = info.lines().find_map(|line| line.strip_prefix(name));
        Ok(value.context("INFO lacks a counter")?.parse()?)
    };
    Ok(Some([field("keyspace_hits:")?, field("keyspace_misses:")?]))
}

#[test]
fn commands_count_the_hits_and_misses_of_redis() -> Result<()> {
    let oracle = Oracle::with_servers(1)?;
    let mut rows = compared_rows(&oracle)?;
    rows.retain(|row| {
        use Family::{Connection, PubSub, Server, Transactions};
        !matches!(row.family, Connection | PubSub | Server | Transactions)
    });
    let mut pair = oracle.pair(1)?;
    let mut rng = Rng::new(0);
    let mut differences = BTreeMap::new();
    let mut counted = 0;

    let seeds: u64 = std::env::var("FLOTILLA_ORACLE_SEEDS").map_or(Ok(1), |seeds| seeds.parse())?;
    for step in 0..10 * seeds {
        pair.settle(true)?;
        renew_streams(&mut pair)?;
        for line in [
            "HSET hasha a 1",
            "RPUSH lista 1 2 3",
            "SADD seta 1 2 3",
            "ZADD sorted-seta 0 1 0 2",
        ] {
            pair.both(line)?;
        }

        for row in &rows {
            let words = draw(row, step, &mut rng);
            let waits_long = blocking(&words)
                .and_then(Result::ok)
                .is_some_and(|wait| wait.timeout.is_none_or(|time| time > Duration::millis(5)));
            // Random pops and ranges of names may leave different members behind.
            let diverges =
                ["spop", "zremrangebylex"].contains(&row.name) || has_word(&words, "BYLEX");
            // Redis 7.2 counts a hit for every key whose type SCAN checks, and Flotilla doesn't.
            let is_declared = row.name == "scan" && has_word(&words, "TYPE");
            if waits_long || diverges || is_declared || oracle.release.leaves_out(row.name, &words)
            {
                continue;
            }

            let ours = lookups(&mut pair.ours, &words)?;
            let theirs = lookups(&mut pair.theirs, &words)?;
            pair.settle(ours.is_some() != theirs.is_some())?;
            if let Some((ours, theirs)) = ours.zip(theirs) {
                counted += u64::from(theirs != [0, 0]);
                if ours != theirs {
                    differences.insert(row.name, format!("{words:?}: {ours:?}, not {theirs:?}"));
                }
            }
        }
    }

    ensure!(differences.is_empty(), "{differences:#?}");
    ensure!(counted > 300, "only {counted} commands had lookups");
    Ok(())
}
