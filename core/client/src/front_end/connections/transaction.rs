//! MULTI, EXEC and WATCH of one connection. A transaction is one batch in the log, or one read if
//! it writes nothing (`read_attempts.rs`).

use super::Shared;
use super::pending_command::{PendingCommand, Purpose, Words, transaction_undone};
use bytes::Bytes;
use flotilla_cache::{Operation, RedisCommand, Refusal, Seen};
use flotilla_redis::{Command, Error, Run, ServerCommand, Value, database};
use std::collections::BTreeMap;

/// The size limit of a transaction. More would not fit into one entry of the log.
const MAX_BYTES: u64 = 32 << 20;

/// The overhead in bytes that is counted for a watched key or a word.
const ITEM_MEMORY: usize = 128;

#[derive(Clone, Debug, Default)]
pub(super) struct Transaction {
    /// The queued commands, between MULTI and EXEC.
    open: Option<Queued>,
    /// What WATCH saw, by database and key.
    watched: BTreeMap<(u8, Bytes), Seen>,
    watched_bytes: usize,
    /// Why EXEC will fail.
    failure: Option<Error>,
}

#[derive(Clone, Debug, Default)]
struct Queued {
    /// For each command, its words if the connection runs it itself, or `None` if it is in
    /// `operations`.
    commands: Vec<Option<Words>>,
    operations: Vec<Operation>,
    /// The database that a queued SELECT has chosen.
    database: Option<u8>,
    /// Whether one of `operations` needs the log.
    writes: bool,
    bytes: usize,
    words: usize,
}

impl Transaction {
    /// Returns how many commands wait for EXEC. `None` before MULTI.
    pub fn queued(&self) -> Option<usize> {
        self.open.as_ref().map(|queued| queued.commands.len())
    }

    pub fn begin(&mut self) {
        self.open = Some(Queued::default());
    }

    /// Adds watched keys. A key that is watched already keeps what was seen first.
    pub fn watch(&mut self, database: u8, keys: &[Bytes], seen: Vec<Seen>) {
        for (key, seen) in keys.iter().zip(seen) {
            // Copy the key, which would otherwise keep its command's buffer from being freed.
            self.watched
                .entry((database, Bytes::copy_from_slice(key)))
                .or_insert_with(|| {
                    self.watched_bytes += key.len();
                    seen
                });
        }
    }

    /// Estimates the transaction's memory in bytes.
    pub fn memory(&self) -> usize {
        let queued = self
            .open
            .as_ref()
            .map_or(0, |queued| queued.bytes + ITEM_MEMORY * queued.words);
        queued + self.watched_bytes + ITEM_MEMORY * self.watched.len()
    }

    pub fn watch_failed(&mut self) {
        self.fail("WATCH failed");
    }

    /// Notes that a command was refused at once. Between MULTI and EXEC, that dooms the
    /// transaction.
    pub fn refused(&mut self) {
        if self.open.is_some() {
            self.fail("of previous errors");
        }
    }

    fn fail(&mut self, reason: &str) {
        self.failure.get_or_insert(Error(format!(
            "EXECABORT Transaction discarded because {reason}."
        )));
    }

    /// Queues a command. Call it only between MULTI and EXEC.
    pub fn add(
        &mut self,
        row: &'static Command,
        mut command: RedisCommand,
        shared: &Shared,
    ) -> Result<Value, Error> {
        let queued = self.open.get_or_insert_default();
        let given = (queued.bytes + command.size()) as u64;
        let limit = MAX_BYTES;
        if given > limit {
            let refusal = Refusal::BatchTooLarge { given, limit };
            return Err(Error::refused(refusal, shared.level));
        }

        queued.bytes += command.size();
        queued.words += command.words.len();
        if let Run::Server(server) = row.run {
            if server == ServerCommand::Select {
                match database(&command.words[1]) {
                    Ok(database) => queued.database = Some(database),
                    Err(error) => {
                        let undone = transaction_undone(queued.commands.len() + 1, &error.0);
                        self.failure.get_or_insert(undone);
                    }
                }
            }
            queued.commands.push(Some((row, command.words)));
        } else {
            command.database = queued.database.unwrap_or(command.database);
            queued.writes |= !shared.only_reads(row, &command.words);
            queued.commands.push(None);
            queued.operations.push(Operation::Redis(command));
        }

        Ok(Value::status("QUEUED"))
    }

    /// Ends the transaction, for the EXEC with this number. The batch may be empty.
    pub fn execute(&mut self, number: u64, shared: &Shared) -> Result<PendingCommand, Error> {
        let Transaction {
            open,
            watched,
            failure,
            ..
        } = std::mem::take(self);
        if let Some(error) = failure {
            return Err(error);
        }

        let queued = open.unwrap_or_default();
        let is_read = shared.reads_transactions()
            && !queued.writes
            && !queued.operations.is_empty()
            && watched.is_empty();
        let unchanged = watched
            .into_iter()
            .map(|((database, key), seen)| Operation::Unchanged {
                database,
                key,
                seen,
            });
        let batch = Operation::Batch(unchanged.chain(queued.operations).collect());
        let purpose = Purpose::Exec(queued.commands);
        Ok(if is_read {
            PendingCommand::read(number, batch, purpose)
        } else {
            PendingCommand::write(number, batch, purpose)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// To compare each key with all earlier ones would take 45 billion comparisons.
    #[test]
    fn many_keys_are_watched_once_each_and_count_as_memory() {
        let mut transaction = Transaction::default();
        let keys = Vec::from_iter((0..300_000).map(|key| format!("{key:06}").into()));
        for version in [1, 2] {
            transaction.watch(0, &keys, vec![Seen::Version(version); keys.len()]);
        }
        assert!(
            transaction
                .watched
                .values()
                .all(|seen| *seen == Seen::Version(1))
        );
        assert_eq!(transaction.memory(), 300_000 * (6 + ITEM_MEMORY));
    }
}
