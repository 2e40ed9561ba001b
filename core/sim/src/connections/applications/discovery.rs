//! A simulated client of Redis Sentinel. Its connection at index 0 listens for a new master, and
//! the others ask for the master. Those from index 2 on also write.

use super::{Draw, Memory, Turn};
use flotilla_types::Rng;

const ASK: &str = "SENTINEL GET-MASTER-ADDR-BY-NAME flotilla";

/// Draws whether a connection uses the Sentinel port. The first two connections don't write, so
/// half of them go to the port that is only a Sentinel.
pub(super) fn uses_sentinel_port(index: u32, rng: &mut Rng) -> bool {
    index < 2 && rng.below(2) == 0
}

pub(super) fn turn(draw: &mut Draw, memory: &Memory, uses_sentinel_port: bool) -> Turn {
    let lines = match (draw.index, uses_sentinel_port, memory) {
        // The Java client Lettuce subscribes like this.
        (0, true, Memory::Nothing) => vec!["PSUBSCRIBE *"],
        (0, false, Memory::Nothing) => vec!["SUBSCRIBE +switch-master", "SUBSCRIBE +sdown"],
        (0, ..) => vec!["PING"],
        (1, false, _) => return Turn::of([ASK]),
        (1, true, _) => {
            // A Sentinel must answer ROLE as a Sentinel, and refuse the other commands.
            let other = draw.one_of(["ROLE", "SET discovered x", "PUBLISH +sdown x", "MULTI"]);
            return Turn::of([ASK, other]);
        }
        _ => return Turn::of([ASK, "SET discovered x"]),
    };
    Turn {
        rest: Some(draw.millis(100, 500)),
        ..Turn::of(lines).remembering(Memory::Subscribed)
    }
}
