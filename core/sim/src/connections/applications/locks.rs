//! A simulated application that takes, inspects and releases locks. The keys `lock:…` name their
//! time to live, in milliseconds. The value of a lock is unique.

use super::{Draw, Memory, Turn, transaction};
use flotilla_redis::Value;

pub(super) fn turn(draw: &mut Draw, memory: Memory, replies: &[Value]) -> Turn {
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
