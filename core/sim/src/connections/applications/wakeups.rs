//! A simulated application that exposes missed wakeups of blocking commands. Each key `once:…` gets
//! one element, from another client than the one that waits for it. No later write makes up for a
//! wakeup that was missed.

use super::{Draw, Turn, script, transaction};
use flotilla_redis::Value;

/// How many connections of a client block. One more, the first, writes.
pub(crate) const WAITERS: u32 = 6;

/// Draws the next pipeline, or `None` when the connection is done.
pub(super) fn turn(draw: &mut Draw, replies: &[Value]) -> Option<Turn> {
    match draw.index {
        0 => write(draw),
        // The command after SELECT has returned the element.
        _ if matches!(replies, [_, Value::Array(_)]) => None,
        index => {
            let key = format!("once:{}:{index}", draw.client.0);
            let wait = match index % 3 {
                0 => format!("BLPOP absent {key} 0"),
                1 => format!("BZPOPMIN {key} absent 0"),
                _ => format!("XREAD BLOCK 0 STREAMS {key} 0"),
            };
            Some(Turn {
                blocks: true,
                ..Turn::of([select(index), wait])
            })
        }
    }
}

/// Selects database 0 or 3, depending on the waiter.
fn select(index: u32) -> String {
    format!("SELECT {}", index % 2 * 3)
}

/// Gives the next waiter its element, or returns `None` when all have one. Client 1 writes for
/// client 2, 2 for 3, and 3 for 1.
fn write(draw: &mut Draw) -> Option<Turn> {
    let other = format!("renamed:{}", draw.value());
    // Each call draws one value, so their count numbers the waiters.
    let index = Some(draw.values as u32).filter(|index| *index <= WAITERS)?;
    let key = format!("once:{}:{index}", draw.client.0 % 3 + 1);
    let add = |key: &str| match index % 3 {
        0 => format!("RPUSH {key} x"),
        1 => format!("ZADD {key} 1 x"),
        _ => format!("XADD {key} * f x"),
    };
    let lines = match draw.rng.below(5) {
        0 => vec![script(&[add(&key)])],
        1 => transaction([add(&key)]),
        2 => vec![add(&other), format!("RENAME {other} {key}")],
        _ => vec![add(&key)],
    };
    Some(Turn {
        rest: Some(draw.millis(500, 3_000)),
        ..Turn::of([select(index)].into_iter().chain(lines))
    })
}
