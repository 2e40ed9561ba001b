//! The small simulated applications. Each function draws the next pipeline of one connection.

use super::{Draw, Memory, Turn, script, transaction};
use flotilla_redis::{Value, quoted};
use flotilla_types::Duration;

/// Publishes or subscribes. Every other connection subscribes to the channel `news`, by its name or
/// by a pattern.
pub(super) fn messages(draw: &mut Draw, memory: &Memory) -> Turn {
    if draw.index.is_multiple_of(2) {
        let mut publish = || format!("PUBLISH news {}", draw.value());
        let [one, other] = [publish(), publish()];
        return Turn::of(match draw.rng.below(6) {
            0 => transaction([one, other]),
            1 => vec![script(&[one]), other],
            // The transaction is rolled back, so no subscriber may get its message.
            2 => [transaction([one, "LSET absent 0 x".into()]), vec![other]].concat(),
            _ => vec![one, other],
        });
    }

    let (lines, memory) = match (memory, draw.rng.below(6)) {
        (Memory::Nothing, 0..2) => (vec!["PSUBSCRIBE n*s"], Memory::Subscribed),
        (Memory::Nothing, _) => (
            vec!["SUBSCRIBE news", "SUBSCRIBE other"],
            Memory::Subscribed,
        ),
        // An empty pipeline makes the program reconnect.
        (_, 0) => (Vec::new(), Memory::Nothing),
        (_, 1) => (vec!["RESET"], Memory::Nothing),
        (_, 2) => (
            vec!["UNSUBSCRIBE other", "SUBSCRIBE other"],
            Memory::Subscribed,
        ),
        _ => (vec!["PING"], Memory::Subscribed),
    };
    Turn {
        rest: Some(draw.millis(50, 1_500)),
        ..Turn::of(lines).remembering(memory)
    }
}

/// Takes, inspects and releases locks. The keys `lock:…` name their time to live, in milliseconds.
/// The value of a lock is unique.
pub(super) fn locks(draw: &mut Draw, memory: Memory, replies: &[Value]) -> Turn {
    let holds = |value: &str| replies.last() == Some(&Value::text(value));
    match memory {
        Memory::Tried(lock, value) if replies.last() == Some(&Value::OK) && draw.percent(50) => {
            let lines = [format!("WATCH {lock}"), format!("GET {lock}")];
            Turn::of(lines).remembering(Memory::Releasing(lock, value))
        }
        Memory::Releasing(lock, value) if holds(&value) => {
            Turn::of(transaction([format!("GET {lock}"), format!("DEL {lock}")]))
        }
        Memory::Releasing(..) => Turn::of(["UNWATCH"]),
        _ => {
            let ttl = draw.one_of([200, 800, 800, 5_000]);
            let lock = format!("lock:{ttl}");
            let value = draw.value();
            match draw.rng.below(3) {
                0 => Turn::of([format!("PTTL {lock}")]),
                1 => Turn::of([format!("GET {lock}")]),
                _ => Turn::of([format!("SET {lock} {value} NX PX {ttl}")])
                    .remembering(Memory::Tried(lock, value)),
            }
        }
    }
}

/// Scans keys and collections while changing them. Keys and members that begin with `scan:kept:`
/// are never removed.
pub(super) fn scans(draw: &mut Draw, memory: &Memory, replies: &[Value]) -> Turn {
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

/// Generates write load. The first connection fills the cache now and then. The others write as
/// `redis-benchmark -P` does.
pub(super) fn load(draw: &mut Draw) -> Turn {
    if draw.index == 0 && draw.percent(30) {
        // Whatever the policy, a script keeps its keys, even if they are more than the cache holds.
        // The ECHO tells the checks which reply to expect.
        let large = (0..4).map(|key| format!("SETRANGE large:{key} 39999 x"));
        let mut calls = Vec::from_iter(["SET count 1".into()].into_iter().chain(large));
        calls.push("DEL count large:0 large:1 large:2 large:3".into());
        let expected = "ECHO 'expect:[OK 40000 40000 40000 40000 5]'";
        return Turn::of([expected.into(), super::script(&calls)]);
    }
    if draw.index == 0 {
        let fill = |_| {
            format!(
                "SET fill:{} {} PX 400",
                draw.rng.below(40),
                "x".repeat(2_000)
            )
        };
        let lines = Vec::from_iter((0..20).map(fill));
        return Turn {
            rest: Some(draw.millis(500, 2_000)),
            ..Turn::of(lines)
        };
    }
    let set = |_| format!("SET load:{} x", draw.rng.below(20));
    Turn {
        rest: Some(Duration::ZERO),
        ..Turn::of(Vec::from_iter((0..16).map(set)))
    }
}

/// Reads keys, and writes those that were missing. A full cache misses less if it prefers the small
/// values, which the learned policy finds out.
pub(super) fn cache_aside(draw: &mut Draw, memory: Memory, replies: &[Value]) -> Turn {
    if let Memory::Read(keys) = memory
        && replies.contains(&Value::Nil)
    {
        let missed = keys
            .into_iter()
            .zip(replies)
            .filter(|(_, reply)| **reply == Value::Nil);
        // Odd keys get about 4 kB, and even ones a single byte.
        let write = |(key, _)| format!("SETRANGE cached:{key} {} x", key % 2 * 4_000);
        return Turn::of(missed.map(write));
    }
    let keys = Vec::from_iter((0..10).map(|_| draw.rng.below(120)));
    Turn::of(keys.iter().map(|key| format!("GET cached:{key}"))).remembering(Memory::Read(keys))
}

/// Sends random commands from Redis's command table.
pub(super) fn commands(draw: &mut Draw) -> Turn {
    let select = format!("SELECT {}", draw.one_of([1, 1, 1, 2]));
    let level = draw.release.highest_level();
    let mut lines =
        Vec::from_iter((0..3).map(|_| crate::nemesis::random_line(level, &mut draw.rng)));
    if draw.percent(20) {
        lines = transaction(lines);
    }
    Turn::of([select].into_iter().chain(lines))
}
