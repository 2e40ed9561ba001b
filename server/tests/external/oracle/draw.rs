//! Draws commands, also wrong ones.

use bytes::Bytes;
use flotilla_redis::{Command, Family, random_word};
use flotilla_types::Rng;

const SCRIPTS: [&str; 5] = [
    "redis.call('lpop', 'lista') return redis.call('rpush', 'listb', 'moved')",
    "#!lua flags=allow-oom\nreturn redis.call('append', 'b', 1)",
    "return {KEYS[1], ARGV[1], 3.7, false}",
    "return redis.call('incrby', KEYS[1], ARGV[1])",
    "redis.call('set', 'a', 'written') return redis.call('incr', 'a')",
];

/// What takes the place of a right word.
const WRONG: &[&str] = &[
    "",
    "word",
    "nx",
    "GET",
    "0",
    "-1",
    "1.5",
    "+1",
    "01",
    " 1",
    "1e400",
    "nan",
    "0x10",
    "#1",
    "4294967296",
    "9223372036854776",
    "-9223372036854776",
    "9223372036854775807",
    "-9223372036854775808",
    "9223372036854775808",
];

const TYPES: [Family; 5] = [
    Family::Hash,
    Family::List,
    Family::Set,
    Family::SortedSet,
    Family::Stream,
];

pub fn pick<T: Copy>(all: &[T], rng: &mut Rng) -> T {
    all[rng.below(all.len() as u64) as usize]
}

/// Draws a random command. No key expires during a test, and no two times to live are near each
/// other: `step` is in all of them.
pub fn draw(row: &Command, step: u64, rng: &mut Rng) -> Vec<Bytes> {
    let seconds = 1_000 * (1 + step * 7_919 % 100_003);
    let mut words = row.random(rng, &mut |name, rng| match name {
        "seconds" => seconds.to_string(),
        "milliseconds" => format!("{seconds}000"),
        "unix-seconds" => pick(&["1", "4000000000", "4000000001"], rng).into(),
        "unix-milliseconds" => pick(&["1", "4000000000000", "4000000000499"], rng).into(),
        "idle-milliseconds" => pick(&["0", "0", "500000"], rng).into(),
        "key-pattern" => pick(&["*", "#", "nosort", "hash*->a", "hash*->", "*->a"], rng).into(),
        "score" if rng.chance(200_000) => {
            format!("{}e{}", rng.below(2_000), rng.below(30) as i64 - 12)
        }
        // Redis would keep a script that it refuses for its first line.
        "script" if row.name == "eval_ro" => pick(&SCRIPTS[2..], rng).into(),
        "script" => pick(&SCRIPTS, rng).into(),
        "sha1" => sha1_smol::Sha1::from(pick(&SCRIPTS, rng))
            .digest()
            .to_string(),
        // The order of a set depends on its integers, so it gets more of them.
        "member" if row.family == Family::Set => random_word(name, rng)
            .replace('c', "-3")
            .replace("leader", "12"),
        "username" => pick(&["default", "other"], rng).into(),
        "key" | "value" if rng.chance(50_000) => pick(WRONG, rng).into(),
        "key" if row.name.starts_with("sort") && rng.chance(900_000) => {
            pick(&["lista", "seta", "sorted-seta"], rng).into()
        }
        // Most commands meet keys of their own type.
        "key" | "destination" => {
            let is_own = (TYPES.contains(&row.family) || row.family == Family::HyperLogLog)
                && rng.chance(900_000);
            let family = if is_own {
                row.family
            } else if rng.chance(700_000) {
                Family::String
            } else {
                pick(&TYPES, rng)
            };
            let prefix = if family == Family::String {
                ""
            } else {
                family.name()
            };
            format!("{prefix}{}", pick(&["a", "a", "b", "c"], rng))
        }
        // `*` is the time, which differs.
        "new-id" => pick(
            &[format!("{step}"), format!("{}-*", step / 200)].each_ref(),
            rng,
        )
        .clone(),
        "entry-id" | "min-id" | "max-id" | "after-id" if rng.chance(300_000) => {
            rng.below(step + 1).to_string()
        }
        _ => random_word(name, rng),
    });

    let at = rng.between(1, words.len() as u64) as usize;
    match rng.below(16) {
        0 | 1 if at < words.len() => words[at] = pick(WRONG, rng).into(),
        2 => words.truncate(at),
        3 => words.push(pick(WRONG, rng).into()),
        4 => words.iter_mut().for_each(|word| {
            *word = if word.contains(&b' ') {
                word.clone()
            } else {
                word.to_ascii_lowercase().into()
            }
        }),
        _ => {}
    }
    words
}
