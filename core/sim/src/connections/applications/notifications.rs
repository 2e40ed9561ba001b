//! The application `notifications`. Every other connection subscribes to keyspace notifications.
//! The rest write the keys `noted:…`, each only once, and all with the same time to live.

use super::{Draw, Memory, Turn, script, transaction};
use flotilla_redis::Value;

pub(super) fn turn(draw: &mut Draw, memory: &Memory, replies: &[Value]) -> Turn {
    if draw.index.is_multiple_of(2) {
        write(draw)
    } else {
        listen(draw, memory, replies)
    }
}

fn write(draw: &mut Draw) -> Turn {
    let [one, other] = [(); 2].map(|()| format!("SET noted:{} x PX 300", draw.value()));
    Turn::of(match draw.rng.below(6) {
        0 => transaction([one, other]),
        1 => vec![script(&[one]), other],
        // The transaction is rolled back, so its key must have no event.
        2 => [transaction([one, "LSET absent 0 x".into()]), vec![other]].concat(),
        _ => vec![one, other],
    })
}

/// Turns notifications on, as libraries do when they connect, and subscribes to one family of
/// channels.
fn listen(draw: &mut Draw, memory: &Memory, replies: &[Value]) -> Turn {
    match memory {
        Memory::Configured if replies == [Value::OK] => {
            let pattern = draw.one_of(["__keyspace@0__:noted:*", "__keyevent@0__:*"]);
            Turn::of([format!("PSUBSCRIBE {pattern}")]).remembering(Memory::Subscribed)
        }
        // An empty pipeline makes the program reconnect.
        Memory::Subscribed if draw.percent(10) => Turn::default(),
        Memory::Subscribed => Turn {
            rest: Some(draw.millis(50, 1_500)),
            ..Turn::of(["PING"]).remembering(Memory::Subscribed)
        },
        _ => Turn::of(["CONFIG SET notify-keyspace-events KEA"]).remembering(Memory::Configured),
    }
}
