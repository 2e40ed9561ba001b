//! A simulated application that adds unique jobs to `stream:jobs`, and processes them in one
//! consumer group. A worker forgets some of its jobs, which others then claim.

use super::{Draw, Turn, is_error, script, transaction};
use flotilla_redis::Value;

const KEY: &str = "stream:jobs";

/// Returns the reads that show the checks the state of the stream and its group.
pub(super) fn audit() -> Vec<String> {
    transaction([
        format!("XINFO GROUPS {KEY}"),
        format!("XPENDING {KEY} workers - + 1000000"),
        format!("XRANGE {KEY} - +"),
    ])
}

pub(super) fn turn(draw: &mut Draw, replies: &[Value]) -> Turn {
    let ids = replies.last().map(entry_ids).unwrap_or_default();
    if !super::jobs::is_worker(draw) {
        return Turn::of(add(draw));
    }

    // After a lost connection or an error, the worker may have jobs that it does not know of.
    // The ID 0 reads those again.
    if replies.last().is_none_or(is_error) {
        Turn::of([
            format!("XGROUP CREATE {KEY} workers 0 MKSTREAM"),
            read(draw, "", "0"),
        ])
    } else if !ids.is_empty() && draw.percent(85) {
        Turn::of(ids.iter().flat_map(|id| acknowledge(draw, id)))
    } else {
        take(draw)
    }
}

fn add(draw: &mut Draw) -> Vec<String> {
    let [one, other] = [(); 2].map(|()| format!("XADD {KEY} * job {}", draw.value()));
    match draw.rng.below(10) {
        0 => transaction([one, other]),
        1 => vec![script(&[one])],
        2 => audit(),
        _ => vec![one],
    }
}

fn read(draw: &Draw, options: &str, id: &str) -> String {
    format!(
        "XREADGROUP GROUP workers {} {options} STREAMS {KEY} {id}",
        draw.name
    )
}

fn take(draw: &mut Draw) -> Turn {
    let count = draw.one_of(["COUNT 1", "COUNT 1", "COUNT 3", ""]);
    match draw.rng.below(12) {
        0 | 1 => Turn::of([format!(
            "XAUTOCLAIM {KEY} workers {} 300 0 {count}",
            draw.name
        )]),
        2 => Turn::of([script(&[read(draw, count, ">")])]),
        // The second command fails, and rolls back the delivery.
        3 => Turn::of(transaction([
            format!("XREADGROUP GROUP workers undone STREAMS {KEY} >"),
            format!("INCR {KEY}"),
        ])),
        _ => {
            let options = format!("{count} BLOCK {}", draw.one_of([0, 0, 0, 50, 500]));
            Turn {
                blocks: true,
                reply_timeout: draw.percent(4).then(|| draw.millis(0, 200)),
                ..Turn::of([read(draw, &options, ">")])
            }
        }
    }
}

fn acknowledge(draw: &mut Draw, id: &str) -> Vec<String> {
    let done = format!("XACK {KEY} workers {id}");
    if draw.percent(70) {
        transaction([done, format!("XDEL {KEY} {id}")])
    } else {
        vec![done]
    }
}

/// Collects the ids of the stream entries in a reply, however they are nested.
fn entry_ids(reply: &Value) -> Vec<String> {
    let Value::Array(items) = reply else {
        return Vec::new();
    };
    match &items[..] {
        [Value::Bulk(id), Value::Array(_)] if id != KEY => vec![String::from_utf8_lossy(id).into()],
        _ => items.iter().flat_map(entry_ids).collect(),
    }
}
