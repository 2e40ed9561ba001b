//! Draws random Redis commands from the rows of the command table. They use databases 1 and 2, and
//! leave database 0 to the simulator's other requests.

use super::{pick, requests};
use crate::scenario::{Action, Operation, ReadPath};
use crate::world::World;
use flotilla_cache::FOUNDED;
use flotilla_redis::{Command, Family, Flag, Run, commands_at, join_line, random_word};
use flotilla_types::{Level, Rng};
use std::sync::LazyLock;

/// The time between two requests of a run with commands, in microseconds.
pub(super) const GAP: u64 = 25_000;

/// The collection types, each with the command that adds to it.
const TYPES: [(Family, &str); 5] = [
    (Family::Hash, "hset"),
    (Family::List, "rpush"),
    (Family::Set, "sadd"),
    (Family::SortedSet, "zadd"),
    (Family::Stream, "xadd"),
];

/// The other families whose commands are drawn.
const FAMILIES: [Family; 5] = [
    Family::String,
    Family::Bitmap,
    Family::HyperLogLog,
    Family::Generic,
    Family::Server,
];

/// Draws a request with commands of `level`, which the cluster may not have reached.
pub(super) fn draw(world: &World, level: Level, rng: &mut Rng) -> Option<Action> {
    let operation = if rng.chance(100_000) {
        Operation::Batch {
            operations: (0..3)
                .map(|_| command(level, ReadPath::default(), rng))
                .collect(),
        }
    } else {
        command(
            level,
            pick(rng, &[ReadPath::Quorum, ReadPath::Quorum, ReadPath::Log])?,
            rng,
        )
    };
    Some(operation.asked_by(requests::client_without_queue(world, rng)?))
}

fn is_type(family: Family) -> bool {
    TYPES.iter().any(|(name, _)| *name == family)
}

/// Draws a command. Most commands on collections read or remove, so a third of the draws are made
/// to add, or there would be little to find.
fn row(level: Level, rng: &mut Rng) -> &'static Command {
    // A level's few additions would seldom come up among all rows, so a tenth of the draws take
    // only rows that the first command table lacks.
    static FIRST_TABLE: LazyLock<Vec<&Command>> = LazyLock::new(|| commands_at(FOUNDED).collect());
    let is_new = |row: &&Command| FIRST_TABLE.iter().all(|old| !core::ptr::eq(*old, *row));
    let only_new = rng.chance(100_000);
    let adds = !only_new && rng.chance(330_000);
    let is_drawn = |row: &&Command| {
        if adds {
            TYPES.contains(&(row.family, row.name))
        } else {
            FAMILIES.contains(&row.family) || is_type(row.family)
        }
    };
    let rows = commands_at(level)
        .filter(|row| matches!(row.run, Run::Read(_) | Run::Write(_)) && row.name != "flushall")
        .filter(|row| is_drawn(row) && (!only_new || is_new(row)));
    pick(rng, &Vec::from_iter(rows)).expect("the table has such commands")
}

/// Draws a key. Each collection type has two, which its commands use nine times in ten. Otherwise
/// the key is of a random type.
fn key(family: Family, rng: &mut Rng) -> String {
    let family = if is_type(family) && rng.chance(900_000) {
        family
    } else {
        TYPES[rng.below(TYPES.len() as u64) as usize].0
    };
    format!("{}:{}", family.name(), rng.below(2))
}

/// Draws a non-blocking command line, for a connection in database 1 or 2.
pub(crate) fn random_line(rng: &mut Rng) -> String {
    loop {
        let row = row(Level::NEWEST, rng);
        if !row.flags.contains(&Flag::Blocking) {
            return line(row, rng);
        }
    }
}

fn line(row: &Command, rng: &mut Rng) -> String {
    // String commands seldom get a collection's key, because a string would stay there for long and
    // make the collection's commands fail.
    let takes_types = is_type(row.family) || row.family == Family::Generic;
    let words = row.random(rng, &mut |name, rng| match name {
        "database" => rng.between(1, 2).to_string(),
        "key" | "destination" if takes_types || rng.chance(100_000) => key(row.family, rng),
        _ => random_word(name, rng),
    });
    join_line(words.iter().map(|word| &word[..]))
}

fn command(level: Level, path: ReadPath, rng: &mut Rng) -> Operation {
    let row = row(level, rng);
    let command = line(row, rng);
    let path = if matches!(row.run, Run::Read(_)) {
        path
    } else {
        ReadPath::default()
    };
    Operation::Redis {
        command: command.into(),
        database: 1 + u32::from(rng.chance(100_000)),
        node: None,
        path,
    }
}
