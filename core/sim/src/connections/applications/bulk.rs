//! Simulated applications that send large or costly writes, one at a time. Each write also appends
//! to a list, which shows what was applied, and in which order.

use super::{Draw, Turn, script, transaction};
use crate::scenario::Application;

/// Draws the next pipeline. The first connection only appends. For the others, `slow` wraps the
/// append in a slow write.
pub(super) fn turn(draw: &mut Draw, slow: fn(String) -> Vec<String>) -> Turn {
    let push = format!("RPUSH list:bulk {}", draw.value());
    match draw.index {
        0 => Turn::of([push]),
        _ => Turn::of(slow(push)),
    }
}

pub(super) fn large_request(push: String) -> Vec<String> {
    let value = "x".repeat(Application::BULK_BYTES as usize);
    transaction([format!("SET bulk {value}"), push])
}

/// Builds a transaction that creates a large string at the server and takes it, so that only the
/// reply is large.
pub(super) fn large_reply(push: String) -> Vec<String> {
    let create = format!("SETRANGE job {} x", Application::BULK_BYTES - 1);
    transaction([create, "GETDEL job".into(), push])
}

pub(super) fn costly_script(push: String) -> Vec<String> {
    vec![script(&["LOOP 2500000".into(), push])]
}

/// Returns the final read, from which the checks learn what was applied.
pub(super) fn audit() -> Vec<String> {
    vec!["LRANGE list:bulk 0 -1".into()]
}
