//! Random Redis commands, from the table. They use databases 1 and 2, and leave database 0 to the operations.

use super::{pick, requests};
use crate::scenario::{Action, Operation, ReadPath};
use crate::world::World;
use flotilla_redis::{COMMANDS, Run, random_word};
use flotilla_types::Rng;

/// The time between two requests of a run with commands, in microseconds.
pub(super) const GAP: u64 = 25_000;

/// It draws nothing, so the runs of other seeds don't change with the table.
pub(super) fn are_sent(seed: u64) -> bool {
    seed % 16 == 15
}

pub(super) fn draw(world: &World, rng: &mut Rng) -> Option<Action> {
    let operation = match rng.chance(100_000) {
        true => Operation::Batch {
            operations: (0..3).map(|_| command(ReadPath::default(), rng)).collect(),
        },
        false => command(
            pick(rng, &[ReadPath::Quorum, ReadPath::Quorum, ReadPath::Log])?,
            rng,
        ),
    };
    Some(operation.of(requests::client_without_queue(world, rng)?))
}

fn command(path: ReadPath, rng: &mut Rng) -> Operation {
    let rows = COMMANDS
        .iter()
        .filter(|row| matches!(row.run, Run::Read(_) | Run::Write(_)) && row.name != "flushall");
    let row = pick(rng, &Vec::from_iter(rows)).expect("the table has such commands");
    let words = row.random(rng, &mut |name, rng| match name {
        "database" => rng.between(1, 2).to_string(),
        _ => random_word(name, rng),
    });
    let command = String::from_utf8_lossy(&words.join(&b' ')).into();
    let path = if matches!(row.run, Run::Read(_)) {
        path
    } else {
        ReadPath::default()
    };
    Operation::Redis {
        command,
        database: 1 + u32::from(rng.chance(100_000)),
        node: None,
        path,
    }
}
