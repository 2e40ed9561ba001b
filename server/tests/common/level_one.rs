//! Data directories at feature level 1, at which no server of today writes.

use anyhow::{Context, Result};
use flotilla_cache::{Apply, Command, Operation, Sequence, SessionId, StampedCommand};
use flotilla_soak::cluster::Cluster;
use flotilla_storage::{Config, Directory, HardState, LogEntry, Record, recover, survey};
use flotilla_types::{Index, Position, Term};

/// The kind of a stored entry that has a command.
const COMMAND: u8 = 1;

/// Gives each server of an unstarted cluster a committed log that sets these keys and values.
pub fn write_logs(cluster: &Cluster, pairs: &[(&str, &str)]) -> Result<()> {
    let term = Term(1);
    let puts = pairs.iter().zip(1..).map(|((key, value), sequence)| {
        Command::Apply(Apply {
            session: SessionId(1),
            sequence: Sequence(sequence),
            acknowledged: Sequence(sequence - 1),
            operation: Operation::Put {
                key: key.to_string().into(),
                value: value.to_string().into(),
                ttl: None,
            },
        })
    });

    let mut records = vec![Record::HardState(HardState { term, vote: None })];
    let commands = [Command::OpenSession].into_iter().chain(puts);
    records.extend(commands.zip(1..).map(|(command, index)| {
        Record::Entry(LogEntry {
            position: Position::new(term, Index(index)),
            kind: COMMAND,
            payload: StampedCommand::without_stamp(command).encode(),
        })
    }));
    records.push(Record::Commit(Index(1 + pairs.len() as u64)));

    for node in cluster.nodes() {
        let mut disk = Directory::open(&cluster.folder(node))?;
        let owner = survey(&disk)?.owner().context("`init` has not run")?;
        let mut log = recover(&disk, owner, &Config::default())?.wal;
        for op in log.append(&records) {
            op.execute(&mut disk)?;
        }
    }
    Ok(())
}
