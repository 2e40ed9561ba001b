//! Queries about a cluster's state that several views share, such as which servers reach each
//! other and how long they take to catch up.

pub mod cache_limit;
pub mod catch_up;
pub mod connectivity;
pub mod key;

use flotilla_cache::{Answer, Command, StampedCommand};
use flotilla_raft::{Entry, Payload};
use flotilla_sim::{Answered, OperationResult, World};
use flotilla_types::{ClusterId, Index};

/// Abbreviates a cluster's id to four digits, enough to tell the few clusters of a run apart:
/// `7c02`.
pub fn short_name(cluster: ClusterId) -> String {
    format!("{:04x}", cluster.0 >> 48)
}

/// Decodes an entry's command. None for the entries of Raft itself.
pub fn command_of(entry: &Entry) -> Option<Command> {
    let Payload::Command(bytes) = &entry.payload else {
        return None;
    };
    Some(StampedCommand::decode(bytes).ok()?.command)
}

/// Parses the index and term in the name of a snapshot.
pub(crate) fn snapshot_index(name: &str) -> Option<(u64, u64)> {
    let middle = name.strip_prefix("snapshot-")?.strip_suffix(".snap")?;
    let (index, term) = middle.split_once('-')?;
    Some((index.parse().ok()?, term.parse().ok()?))
}

/// Runs `world` until just before step `number`. Returns `None` if the run ends earlier.
pub fn replay_to_before(mut world: World, number: u64) -> Option<World> {
    while world.steps() + 1 < number {
        world.step()?;
    }
    Some(world)
}

/// Returns the entry of a write that its client was told had succeeded. An error or a nil, as that
/// of a `SET` whose condition does not hold, means that nothing was written.
pub fn written_at(answered: &Answered) -> Option<Index> {
    let OperationResult::Applied { index, answer } = &answered.result else {
        return None;
    };
    let has_succeeded = match answer {
        Answer::Reply(reply) => !matches!(&reply[..], [b'-' | b'_', ..] | b"$-1\r\n" | b"*-1\r\n"),
        Answer::NotSwapped { .. } | Answer::BatchNotDone { .. } => false,
        _ => true,
    };
    (has_succeeded && answered.operation.writes()).then_some(Index(*index))
}
