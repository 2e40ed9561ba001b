//! A simulated application that sends random commands from Redis's command table.

use super::{Draw, Turn, transaction};

pub(super) fn turn(draw: &mut Draw) -> Turn {
    let select = format!("SELECT {}", draw.one_of([1, 1, 1, 2]));
    let mut lines = Vec::from_iter((0..3).map(|_| crate::nemesis::random_line(&mut draw.rng)));
    if draw.percent(20) {
        lines = transaction(lines);
    }
    Turn::of([select].into_iter().chain(lines))
}
