//! The order of compact collections: which replies have it, and the cases that random commands
//! seldom reach.

use super::Oracle;
use super::draw::pick;
use super::pair::Pair;
use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use flotilla_redis::{Command, Family, Flag, Value, number, split_line};
use flotilla_types::Rng;

/// Tells whether a command's reply can depend on the encodings of its keys.
pub fn lists_members(row: &Command) -> bool {
    let is_about_collection = [Family::Hash, Family::Set, Family::SortedSet].contains(&row.family);
    is_about_collection
        && (row.flags.contains(&Flag::Unordered) || row.flags.contains(&Flag::Varies))
}

/// Tells whether a reply to OBJECT ENCODING names a compact encoding, or an absent key.
pub fn is_compact(encoding: &Value) -> bool {
    [Value::text("listpack"), Value::text("intset"), Value::Nil].contains(encoding)
}

/// Tells whether Redis's reply has a definite order, provided that all keys are compact.
pub fn is_definite(row: &Command, words: &[Bytes], reply: &Value) -> bool {
    let len = match reply {
        Value::Array(all) | Value::Set(all) => all.len(),
        Value::Map(all) => all.len(),
        _ => return false,
    };
    match row.name {
        // A longer union may have outgrown its encoding.
        "sunion" => len <= 128,
        // These leave nothing to chance if they ask for more members than there are.
        "hrandfield" | "srandmember" | "zrandmember" | "spop" => {
            words.get(2).and_then(|count| number(count)) > Some(len as i64)
        }
        _ => lists_members(row),
    }
}

fn compare(pair: &mut Pair<'_>, line: &str) -> Result<Value> {
    pair.compare(&split_line(line.as_bytes()).context("quotes")?)
}

/// Compares the encoding and the members of the key `k`.
fn compare_key(pair: &mut Pair<'_>, scan: &str) -> Result<()> {
    let ours = pair.ours.ask("OBJECT ENCODING k")?;
    let theirs = pair.theirs.ask("OBJECT ENCODING k")?;
    ensure!(
        ours == theirs || !pair.compares_order(),
        "Flotilla has {ours}, and Redis {theirs}"
    );
    compare(pair, &format!("{scan} k 0 COUNT 100")).map(drop)
}

#[test]
fn collections_outgrow_their_encodings_when_those_of_redis_do() -> Result<()> {
    let oracle = Oracle::start()?;
    let mut pair = oracle.pair(1)?;
    let long = "x".repeat(64);

    for (add, item, remove, scan) in [
        ("HSET", " # v", "HDEL k 1 2 3", "HSCAN"),
        ("SADD", " #", "SREM k 1 2 3", "SSCAN"),
        ("ZADD", " 0 #", "ZREM k 1 2 3", "ZSCAN"),
    ] {
        for count in [5, 127, 128, 511, 512] {
            for last in ["0", "word", &long, &format!("{long}x")] {
                let items = (1..=count)
                    .rev()
                    .map(|number| item.replace('#', &number.to_string()));
                compare(&mut pair, "DEL k")?;
                compare(&mut pair, &format!("{add} k{}", String::from_iter(items)))?;
                compare(&mut pair, &format!("{add} k{}", item.replace('#', last)))?;
                compare(&mut pair, remove)?;
                compare_key(&mut pair, scan)
                    .with_context(|| format!("{add}: {count} and {last}"))?;
            }
        }
    }
    Ok(())
}

#[test]
fn combined_sets_have_the_order_of_redis() -> Result<()> {
    let oracle = Oracle::start()?;
    let mut pair = oracle.pair(1)?;
    let mut rng = Rng::new(1);
    let members = ["5", "-1", "30", "4", "200", "0", "17", "x", "y"];
    for _ in 0..40 {
        compare(&mut pair, "FLUSHALL")?;
        for (key, most) in [("a", 20), ("b", 9), ("c", 2), ("d", 1)] {
            let drawn = Vec::from_iter((0..rng.between(1, most)).map(|_| pick(&members, &mut rng)));
            compare(&mut pair, &format!("SADD {key} {}", drawn.join(" ")))?;
        }
        compare(&mut pair, "SREM a x")?;

        let keys = pick(&["a", "a b", "b a", "a c d d", "a c absent d"], &mut rng);
        for command in ["SUNION", "SINTER", "SDIFF"] {
            compare(&mut pair, &format!("{command} {keys}"))?;
            compare(&mut pair, &format!("{command}STORE k {keys}"))?;
            compare_key(&mut pair, "SSCAN").context(command)?;
        }
        compare(&mut pair, "ZINTERSTORE k 2 a b")?;
        compare_key(&mut pair, "ZSCAN")?;
        for line in ["ZRANDMEMBER k 99", "SRANDMEMBER a 99", "SPOP a 99"] {
            compare(&mut pair, line)?;
        }
    }
    Ok(())
}
