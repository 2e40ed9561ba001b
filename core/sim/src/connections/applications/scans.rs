//! A simulated application that scans keys and collections while changing them. Keys and members
//! that begin with `scan:kept:` are never removed.

use super::{Draw, Memory, Turn};
use flotilla_redis::{Value, quoted};

pub(super) fn turn(draw: &mut Draw, memory: &Memory, replies: &[Value]) -> Turn {
    if let (Memory::Scanning(words), [Value::Array(page)]) = (memory, replies)
        && let Some(Value::Bulk(cursor)) =
            page.first().filter(|cursor| **cursor != Value::text("0"))
    {
        return scan(draw, words, &quoted(cursor));
    }

    let (words, add, remove) = draw.one_of([
        ("SCAN", "SET {} x", "DEL {}"),
        (
            "HSCAN scanned:hash",
            "HSET scanned:hash {} x",
            "HDEL scanned:hash {}",
        ),
        (
            "SSCAN scanned:set",
            "SADD scanned:set {}",
            "SREM scanned:set {}",
        ),
        (
            "ZSCAN scanned:sorted",
            "ZADD scanned:sorted 1 {}",
            "ZREM scanned:sorted {}",
        ),
    ]);
    if draw.percent(20) {
        return scan(draw, words, "0");
    }

    let change = |_| match draw.rng.below(5) {
        0 => add.replace("{}", &format!("scan:kept:{}", draw.value())),
        // A key that is written again must not lose its place.
        1 => add.replace("{}", &format!("scan:kept:{}", draw.rng.below(10))),
        kind => [add, add, remove][kind as usize - 2]
            .replace("{}", &format!("scan:{}", draw.rng.below(30))),
    };
    Turn::of(Vec::from_iter((0..4).map(change)))
}

/// Asks for the page at `cursor`, with the scan command that `words` begin.
fn scan(draw: &mut Draw, words: &'static str, cursor: &str) -> Turn {
    let count = draw.one_of([5, 20, 60]);
    Turn {
        rest: Some(draw.millis(0, 20)),
        ..Turn::of([format!("{words} {cursor} MATCH scan:* COUNT {count}")])
            .remembering(Memory::Scanning(words))
    }
}
