//! Random Redis commands, from the table. They use databases 1 and 2, and leave database 0 to the operations.

use super::{pick, requests};
use crate::scenario::{Action, Operation, ReadPath};
use crate::world::World;
use flotilla_redis::{COMMANDS, Command, Family, Run, join_line, random_word};
use flotilla_types::Rng;

/// The time between two requests of a run with commands, in microseconds.
pub(super) const GAP: u64 = 25_000;

/// It draws nothing, so the runs of other seeds don't change with the table.
pub(super) fn are_sent(seed: u64) -> bool {
    seed % 16 == 15
}

/// Every other run with commands has these types, each with the command that adds to it.
const TYPES: [(Family, &str); 5] = [
    (Family::Hash, "hset"),
    (Family::List, "rpush"),
    (Family::Set, "sadd"),
    (Family::SortedSet, "zadd"),
    (Family::Stream, "xadd"),
];

/// All runs with commands have these.
const FAMILIES: [Family; 4] = [
    Family::String,
    Family::Bitmap,
    Family::Generic,
    Family::Server,
];

pub(super) fn draw(world: &World, rng: &mut Rng) -> Option<Action> {
    let has_types = world.scenario().seed % 32 == 15;
    let operation = match rng.chance(100_000) {
        true => Operation::Batch {
            operations: (0..3)
                .map(|_| command(has_types, ReadPath::default(), rng))
                .collect(),
        },
        false => command(
            has_types,
            pick(rng, &[ReadPath::Quorum, ReadPath::Quorum, ReadPath::Log])?,
            rng,
        ),
    };
    Some(operation.of(requests::client_without_queue(world, rng)?))
}

fn is_type(family: Family) -> bool {
    TYPES.iter().any(|(one, _)| *one == family)
}

/// Most commands of a type read or remove. So a third of all add, or there would be little to find.
fn row(has_types: bool, rng: &mut Rng) -> &'static Command {
    let adds = has_types && rng.chance(330_000);
    let is_drawn = |row: &&Command| match adds {
        true => TYPES.contains(&(row.family, row.name)),
        false => FAMILIES.contains(&row.family) || has_types && is_type(row.family),
    };
    let rows = COMMANDS
        .iter()
        .filter(|row| matches!(row.run, Run::Read(_) | Run::Write(_)) && row.name != "flushall");
    pick(rng, &Vec::from_iter(rows.filter(is_drawn))).expect("the table has such commands")
}

/// Each type has two keys of its own. Commands of other families, and a tenth of its own, take any type's.
fn key(family: Family, rng: &mut Rng) -> String {
    let family = match is_type(family) && rng.chance(900_000) {
        true => family,
        false => TYPES[rng.below(TYPES.len() as u64) as usize].0,
    };
    format!("{}:{}", family.name(), rng.below(2))
}

fn command(has_types: bool, path: ReadPath, rng: &mut Rng) -> Operation {
    let row = row(has_types, rng);
    // A string in a type's key would stay there for long.
    let takes_types = has_types && (is_type(row.family) || row.family == Family::Generic);
    let words = row.random(rng, &mut |name, rng| match name {
        "database" => rng.between(1, 2).to_string(),
        "key" | "destination" if takes_types || has_types && rng.chance(100_000) => {
            key(row.family, rng)
        }
        _ => random_word(name, rng),
    });
    let path = if matches!(row.run, Run::Read(_)) {
        path
    } else {
        ReadPath::default()
    };
    Operation::Redis {
        command: join_line(words.iter().map(|word| &word[..])),
        database: 1 + u32::from(rng.chance(100_000)),
        node: None,
        path,
    }
}
