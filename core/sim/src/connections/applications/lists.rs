//! A simulated application that appends unique values to the lists `list:…`, alone, in transactions
//! and in scripts, and reads the lists.

use super::{Draw, Turn, script, transaction};
use flotilla_types::{Duration, Instant};

/// After this time, two new lists are used, so that none gets long.
const PERIOD: Duration = Duration::secs(2);

fn names(period: u64) -> [String; 2] {
    ["a", "b"].map(|name| format!("list:{period}{name}"))
}

fn read(list: &str) -> String {
    format!("LRANGE {list} 0 -1")
}

pub(super) fn read_all(until: Instant) -> Vec<String> {
    let recent = (0..=until.0 / PERIOD.0).rev().take(10);
    recent.flat_map(names).map(|list| read(&list)).collect()
}

pub(super) fn turn(draw: &mut Draw) -> Turn {
    let length = draw.one_of([1, 1, 1, 2, 3, 8]);
    let mut turn = Turn::of(Vec::from_iter((0..length).flat_map(|_| step(draw))));
    if draw.percent(40) {
        // Add a blocking pop that needn't wait, because the push before it supplies its element.
        let private_key = format!("own:{}", draw.value());
        let value = draw.value();
        turn.lines.extend([
            format!("RPUSH {private_key} {value}"),
            format!("BLPOP {private_key} 0"),
        ]);
        turn.lines.extend(step(draw));
        // The client closes its sending side, as `redis-cli --pipe` does, or leaves at any moment.
        turn.ends_input = draw.percent(10);
        turn.reply_timeout = (!turn.ends_input).then(|| draw.millis(0, 200));
    } else if draw.percent(3) {
        turn.reply_timeout = Some(draw.millis(0, 10));
    }
    turn
}

/// Draws one command, transaction or script on the current two lists.
fn step(draw: &mut Draw) -> Vec<String> {
    let mut lists = names(draw.now.0 / PERIOD.0);
    lists.rotate_left(draw.one_of([0, 1]));
    let [one, other] = lists
        .each_ref()
        .map(|list| format!("RPUSH {list} {}", draw.value()));
    let [list, _] = &lists;

    match draw.rng.below(20) {
        0..5 => vec![one],
        5..8 => vec![read(list)],
        8 => vec![format!("LLEN {list}")],
        9 => transaction(lists.iter().map(|list| read(list))),
        10..12 => transaction([one, read(list), other]),
        // INCR fails on a list, so the transaction is rolled back.
        12 => transaction([one, other, format!("INCR {list}")]),
        13 => transaction([one, "NO-SUCH-COMMAND".into(), other]),
        14 => vec!["MULTI".into(), one, "DISCARD".into(), other],
        15 => vec![script(&[one, other])],
        // This loop costs enough to end a series, the writes that share a log entry.
        16 => vec![script(&[one, "LOOP 400000".into(), read(list)])],
        // The script is stopped, and rolled back.
        17 => vec![script(&[one, other, "ABORT".into()])],
        18 => transaction([script(&[one]), other]),
        _ => vec![
            "SELECT 3".into(),
            read(list),
            "SELECT 0".into(),
            one,
            "WAIT 1 50".into(),
        ],
    }
}
