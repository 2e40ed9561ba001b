//! A simulated application that plays dialogues: lists of commands with their expected replies. No
//! other connection uses their keys, so the replies are known beforehand. A leading ECHO tells the
//! checks what to expect.

use super::{Draw, Memory, Turn, long_strings};

const DIALOGUES: &str = include_str!("dialogues.txt");

/// Sends the next few commands of the current dialogue, or of a new one that `next` draws.
pub(super) fn turn(draw: &mut Draw, memory: Memory, next: fn(&mut Draw) -> String) -> Turn {
    let mut lines = match memory {
        Memory::Unsent(lines) => lines,
        _ => commands(&next(draw), draw),
    };
    let unsent = lines.split_off(draw.one_of([1, 3, usize::MAX, usize::MAX]).min(lines.len()));
    if unsent.is_empty() {
        return Turn::of(lines);
    }
    Turn {
        rest: Some(draw.millis(0, 2)),
        ..Turn::of(lines).remembering(Memory::Unsent(unsent))
    }
}

/// Draws a line of `dialogues.txt`.
pub(super) fn fixed(draw: &mut Draw) -> String {
    let dialogues = Vec::from_iter(
        DIALOGUES
            .lines()
            .filter(|line| !line.is_empty() && !line.starts_with('#')),
    );
    dialogues[draw.rng.below(dialogues.len() as u64) as usize].into()
}

pub(super) fn fixed_or_long(draw: &mut Draw) -> String {
    if draw.percent(20) {
        long_strings::dialogue(draw)
    } else if draw.percent(10) {
        outgrown_collection(draw)
    } else {
        fixed(draw)
    }
}

/// Draws a dialogue in which a collection gets a member that is too long to be packed: first in a
/// transaction that is rolled back, and then for good.
fn outgrown_collection(draw: &mut Draw) -> String {
    let (add, count, reply) = draw.one_of([
        ("HSET @a # v", "HLEN", 1),
        ("SADD @a #", "SCARD", 1),
        ("ZADD @a 1 #", "ZCARD", 1),
        ("RPUSH @a #", "LLEN", 2),
    ]);
    let short = add.replace('#', "m");
    let long = add.replace('#', &"m".repeat(256));
    format!(
        "{short} > 1 | MULTI > OK | {long} > QUEUED | INCR @a > QUEUED | EXEC > EXECABORT | \
         {count} @a > 1 | {long} > {reply} | {count} @a > 2"
    )
}

/// Turns `command > reply | …` into the commands to send. `@` becomes a unique key prefix.
fn commands(drawn: &str, draw: &mut Draw) -> Vec<String> {
    let prefix = format!("{}:", draw.value());
    let dialogue = format!("{drawn} | RESET > RESET").replace('@', &prefix);
    let (commands, replies): (Vec<_>, Vec<_>) = dialogue
        .split(" | ")
        .filter_map(|exchange| exchange.rsplit_once(" > "))
        .unzip();
    let mut lines = vec![format!("ECHO 'expect:{}'", replies.join("|"))];
    lines.extend(commands.into_iter().map(String::from));
    lines.push(format!("DEL {prefix}a {prefix}b"));
    lines
}
