//! A simulated application that reads keys, and writes those that were missing. A full cache misses
//! less if it prefers the small values, which the learned policy finds out.

use super::{Draw, Memory, Turn};
use flotilla_redis::Value;

pub(super) fn turn(draw: &mut Draw, memory: Memory, replies: &[Value]) -> Turn {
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
