//! A client of Sentinel. Its first connection listens for a new master, and the others ask for it and write.

use super::{Draw, Memory, Turn};

pub(super) fn turn(draw: &mut Draw, memory: &Memory) -> Turn {
    if draw.place > 0 {
        let ask = "SENTINEL GET-MASTER-ADDR-BY-NAME flotilla";
        return match draw.place == 1 {
            true => Turn::of([ask]),
            false => Turn::of([ask, "SET discovered x"]),
        };
    }
    let lines = match memory {
        Memory::Nothing => vec!["SUBSCRIBE +switch-master", "SUBSCRIBE +sdown"],
        _ => vec!["PING"],
    };
    Turn {
        rest: Some(draw.millis(100, 500)),
        ..Turn::of(lines).remembering(Memory::Subscribed)
    }
}
