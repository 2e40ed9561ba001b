//! Writes large values, one at a time. Each also appends to a list, which shows what was applied, and in which order.

use super::{Draw, Turn, transaction};
use crate::scenario::Application;

pub(super) fn turn(draw: &mut Draw) -> Turn {
    let push = format!("RPUSH list:bulk {}", draw.value());
    if draw.place == 0 {
        return Turn::of([push]);
    }
    let value = "x".repeat(Application::BULK_BYTES as usize);
    Turn::of(transaction([format!("SET bulk {value}"), push]))
}

pub(super) fn audit() -> Vec<String> {
    vec!["LRANGE list:bulk 0 -1".into()]
}
