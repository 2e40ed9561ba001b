//! A simulated job queue. It pushes unique jobs to the keys `queue:…`, and takes them with blocking
//! commands. Those of `queue:moved` are moved to `queue:taken`, and stay there.

use super::{Draw, Turn, script, transaction};

/// Tells whether this connection takes jobs. The first connection of a client pushes them instead.
pub(super) fn is_worker(draw: &Draw) -> bool {
    draw.index > 0
}

/// Returns a transaction that reads all queues, for the checks.
pub(super) fn audit() -> Vec<String> {
    let reads = [
        "LRANGE queue:list 0 -1",
        "ZRANGE queue:sorted 0 -1",
        "LRANGE queue:moved 0 -1",
        "LRANGE queue:taken 0 -1",
    ];
    transaction(reads.map(String::from))
}

pub(super) fn turn(draw: &mut Draw) -> Turn {
    if is_worker(draw) {
        take(draw)
    } else {
        Turn::of(push(draw))
    }
}

fn push(draw: &mut Draw) -> Vec<String> {
    let [one, other] = [(); 2].map(|()| format!("RPUSH queue:list {}", draw.value()));
    match draw.rng.below(16) {
        0..3 => vec![one],
        // Take a job back with LPOP, so that a worker that is woken for it may find it gone.
        3..8 => vec![
            one,
            "LLEN queue:list".into(),
            "WAIT 0 0".into(),
            "LPOP queue:list".into(),
            other,
        ],
        8 => transaction([one, other]),
        9 => vec![script(&[one])],
        10..12 => vec![format!(
            "ZADD queue:sorted {} {}",
            draw.rng.below(100),
            draw.value()
        )],
        12..15 => vec![format!("RPUSH queue:moved {}", draw.value())],
        _ => audit(),
    }
}

fn take(draw: &mut Draw) -> Turn {
    let timeout = draw.one_of(["0", "0", "0", "0.05", "0.5"]);
    let pop = match (draw.index % 3, draw.rng.below(4)) {
        (1, 0) => format!("BRPOP queue:none queue:list {timeout}"),
        (1, 1) => format!("BLMPOP {timeout} 1 queue:list LEFT COUNT 2"),
        (1, _) => format!("BLPOP queue:list {timeout}"),
        (2, _) => format!("BLMOVE queue:moved queue:taken LEFT RIGHT {timeout}"),
        _ => format!("BZPOPMIN queue:sorted {timeout}"),
    };
    let mut turn = Turn::of([pop]);
    turn.lines.extend(draw.percent(20).then(|| "PING".into()));
    turn.reply_timeout = draw.percent(2).then(|| draw.millis(0, 200));
    Turn {
        blocks: true,
        ..turn
    }
}

/// Draws a pipeline that pops or pushes at the key `shared`. Pushes are so rare that all workers
/// are idle at the next one.
pub(super) fn one_after_the_other(draw: &mut Draw) -> Turn {
    match draw.index {
        0 => Turn {
            blocks: true,
            rest: Some(draw.millis(0, 1)),
            ..Turn::of(["BLPOP shared 0"])
        },
        _ => Turn {
            rest: Some(draw.millis(30, 50)),
            ..Turn::of([format!("RPUSH shared {}", draw.value())])
        },
    }
}
