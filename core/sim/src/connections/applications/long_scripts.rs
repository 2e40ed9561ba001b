//! A simulated application whose scripts keep one server after the other in a long step.

use super::{Draw, Turn, script};

/// Draws one or two scripts of 0.3 to 2 s. The longest ones exceed the work limit.
pub(super) fn turn(draw: &mut Draw) -> Turn {
    let count = draw.rng.between(1, 2);
    let long_script = |_| {
        let millions = draw.rng.between(30, 210);
        script(&[format!("LOOP {millions}000000")])
    };
    let lines = Vec::from_iter((0..count).map(long_script));
    Turn {
        rest: Some(draw.millis(1_000, 5_000)),
        ..Turn::of(lines)
    }
}
