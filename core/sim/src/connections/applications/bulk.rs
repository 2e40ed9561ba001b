//! Simulated applications that send large or costly writes, one at a time. Each write also appends
//! to a list, which shows what was applied, and in which order.

use super::{Draw, Turn, script, transaction};
use crate::scenario::Application;
use flotilla_types::internal::Release;

/// Draws the next pipeline. The first connection only appends. For the others, `slow` wraps the
/// append in a slow write.
pub(super) fn turn(draw: &mut Draw, slow: impl FnOnce(String) -> Vec<String>) -> Turn {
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

/// Draws a pipeline that creates a job at the server and takes it, so that only the reply can be
/// large. Since release 0.8.0, each job has its own size, so earlier replies don't predict the next
/// one.
pub(super) fn take_job(draw: &mut Draw) -> Turn {
    let bytes = if draw.release < Release::V0_8 {
        Application::BULK_BYTES
    } else if draw.percent(50) {
        draw.rng.between(1, 200)
    } else {
        draw.rng
            .between(Application::BULK_BYTES, 3 * Application::BULK_BYTES)
    };
    let create = format!("SETRANGE job {} x", bytes - 1);
    turn(draw, |push| {
        transaction([create, "GETDEL job".into(), push])
    })
}

pub(super) fn costly_script(push: String) -> Vec<String> {
    vec![script(&["LOOP 2500000".into(), push])]
}

/// Returns the final read, from which the checks learn what was applied.
pub(super) fn audit() -> Vec<String> {
    vec!["LRANGE list:bulk 0 -1".into()]
}
