//! Simulated applications that send large or costly writes, one at a time. Each write also appends
//! to a list, which shows what was applied, and in which order.

use super::{Draw, Memory, Turn, script, transaction};
use crate::scenario::Application;
use flotilla_redis::Value;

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

/// The commands of one type of queue.
struct Queue {
    /// Makes the command that prepares a key for its workers, if they need that.
    prepare: Option<fn(&str) -> String>,
    /// Makes the command that adds an element to a key.
    add: fn(&str, &str) -> String,
    /// Makes the command that takes a number of elements from a key.
    take: fn(&str, u64) -> String,
}

const QUEUES: [Queue; 4] = [
    Queue {
        prepare: None,
        add: |key, element| format!("RPUSH {key} {element}"),
        take: |key, count| format!("LPOP {key} {count}"),
    },
    Queue {
        prepare: None,
        add: |key, element| format!("SADD {key} {element}"),
        take: |key, count| format!("SPOP {key} {count}"),
    },
    Queue {
        prepare: None,
        add: |key, element| format!("ZADD {key} 0 {element}"),
        take: |key, count| format!("ZPOPMIN {key} {count}"),
    },
    Queue {
        prepare: Some(|key| format!("XGROUP CREATE {key} workers 0 MKSTREAM")),
        add: |key, element| format!("XADD {key} * job {element}"),
        take: |key, count| format!("XREADGROUP GROUP workers any COUNT {count} STREAMS {key} >"),
    },
];

/// The most large elements in one job.
const JOB_ELEMENTS: u64 = 3;

/// Draws a pipeline that takes a job of a random size from a queue, whose type the seed picks.
/// The queue is a fresh copy of a small or a large template, so that only the reply can be large.
/// The second connection stores the templates, and the later ones wait for that.
pub(super) fn take_job(draw: &mut Draw, memory: &Memory, replies: &[Value]) -> Turn {
    if draw.index == 0 {
        return turn(draw, |push| vec![push]);
    }

    let queue = &QUEUES[(draw.seed % QUEUES.len() as u64) as usize];
    match (memory, replies) {
        (Memory::HasTemplates, _) | (_, [Value::Integer(1)]) => {}
        (_, [Value::Integer(0)]) if draw.index == 1 => return store_templates(queue),
        _ => return Turn::of(["EXISTS jobs:small"]),
    }

    let template = draw.one_of(["jobs:small", "jobs:large"]);
    let copy = format!("COPY {template} jobs REPLACE");
    let take = (queue.take)("jobs", draw.rng.between(1, JOB_ELEMENTS));
    Turn {
        memory: Memory::HasTemplates,
        ..turn(draw, |push| transaction([copy, take, push]))
    }
}

/// Stores the large template, and then the small one, whose existence shows that both are there.
fn store_templates(queue: &Queue) -> Turn {
    let filling = "x".repeat(Application::BULK_BYTES as usize);
    let store = |key: &str, number: u64, filling: &str| {
        let prepare = queue.prepare.filter(|_| number == 0);
        let add = (queue.add)(key, &format!("{number}{filling}"));
        transaction(prepare.map(|prepare| prepare(key)).into_iter().chain([add]))
    };
    let large = (0..JOB_ELEMENTS).flat_map(|number| store("jobs:large", number, &filling));
    Turn::of(large.chain(store("jobs:small", 0, "")))
}

pub(super) fn costly_script(push: String) -> Vec<String> {
    vec![script(&["LOOP 2500000".into(), push])]
}

/// Returns the final read, from which the checks learn what was applied.
pub(super) fn audit() -> Vec<String> {
    vec!["LRANGE list:bulk 0 -1".into()]
}
