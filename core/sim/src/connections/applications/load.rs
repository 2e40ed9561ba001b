//! A simulated application that generates write load. The first connection fills the cache now and
//! then. The others write as `redis-benchmark -P` does.

use super::{Draw, Turn, script};
use flotilla_types::Duration;

pub(super) fn turn(draw: &mut Draw) -> Turn {
    if draw.index == 0 && draw.percent(30) {
        // Whatever the policy, a script keeps its keys, even if they are more than the cache holds.
        // The ECHO tells the checks which reply to expect.
        let large = (0..4).map(|key| format!("SETRANGE large:{key} 39999 x"));
        let mut calls = Vec::from_iter(["SET count 1".into()].into_iter().chain(large));
        calls.push("DEL count large:0 large:1 large:2 large:3".into());
        let expected = "ECHO 'expect:[OK 40000 40000 40000 40000 5]'";
        return Turn::of([expected.into(), script(&calls)]);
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
