//! MULTI, EXEC, DISCARD, WATCH and UNWATCH of one connection.

use crate::commands::Ask;
use crate::commands::{Part, Question, Task, Then};
use crate::resp::Reply;
use bytes::Bytes;
use flotilla_cache::Operation;
use std::collections::BTreeMap;

/// More would not fit into one entry of the log.
const MAX_BYTES: u64 = 32 << 20;

#[derive(Debug, Default)]
pub struct Transaction {
    /// Set between MULTI and EXEC.
    open: Option<Queued>,
    /// Keys with the versions that they must still have.
    watched: BTreeMap<Bytes, Option<u64>>,
    watched_bytes: usize,
    /// WATCH got no answer, so EXEC must not succeed.
    unwatchable: bool,
}

#[derive(Debug, Default)]
struct Queued {
    commands: Vec<(Part, Then)>,
    operations: Vec<Operation>,
    bytes: u64,
    /// A command was wrong, so EXEC will fail.
    failed: bool,
}

/// For a watched key, a command or an operation.
const ITEM_MEMORY: usize = 128;

const QUEUED: Task = Task::Reply(Reply::Status("QUEUED"));

impl Transaction {
    /// Remembers the versions of keys. A key that is watched already keeps its first one.
    pub fn watch(&mut self, keys: impl Iterator<Item = (Bytes, Option<u64>)>) {
        for (key, version) in keys {
            if !self.watched.contains_key(&key) {
                self.watched_bytes += key.len();
                // The key would keep the buffer of its command from being freed.
                self.watched.insert(Bytes::copy_from_slice(&key), version);
            }
        }
    }

    /// Roughly.
    pub fn memory(&self) -> usize {
        let queued = self.open.as_ref().map_or(0, |it| {
            it.bytes as usize + ITEM_MEMORY * (it.commands.len() + it.operations.len())
        });
        queued + self.watched_bytes + ITEM_MEMORY * self.watched.len()
    }

    pub fn watch_failed(&mut self) {
        self.unwatchable = true;
    }

    /// Returns what is left to do for a command. `id` is that of the connection.
    pub fn take(&mut self, task: Task, id: i64) -> Task {
        let Some(queued) = &mut self.open else {
            return self.outside(task);
        };
        match task {
            Task::Exec => self.execute(),
            Task::Discard => {
                *self = Transaction::default();
                Task::Reply(Reply::OK)
            }
            Task::Multi => Task::Reply(Reply::error("MULTI calls can not be nested")),
            Task::Watch(_) => Task::Reply(Reply::error("WATCH inside MULTI is not allowed")),
            Task::Quit => Task::Quit,
            Task::Reply(Reply::Error(error)) => {
                queued.failed = true;
                Task::Reply(Reply::Error(error))
            }
            Task::Reply(reply) => queued.add_ready(reply),
            Task::Id => queued.add_ready(Reply::Integer(id)),
            // EXEC ends the watch anyway.
            Task::Unwatch => queued.add_ready(Reply::OK),
            Task::Info | Task::Hello(_) => queued.refuse("this command"),
            Task::Ask(question) => queued.add(question),
        }
    }

    fn outside(&mut self, task: Task) -> Task {
        match task {
            Task::Multi => {
                self.open = Some(Queued::default());
                Task::Reply(Reply::OK)
            }
            Task::Exec => Task::Reply(Reply::error("EXEC without MULTI")),
            Task::Discard => Task::Reply(Reply::error("DISCARD without MULTI")),
            Task::Unwatch => {
                *self = Transaction::default();
                Task::Reply(Reply::OK)
            }
            other => other,
        }
    }

    fn execute(&mut self) -> Task {
        let Transaction {
            open,
            watched,
            unwatchable,
            ..
        } = std::mem::take(self);
        let queued = open.unwrap_or_default();
        if queued.failed {
            let why = "EXECABORT Transaction discarded because of previous errors.";
            return Task::Reply(Reply::Error(why.into()));
        }
        if unwatchable {
            let why = "EXECABORT Transaction discarded because WATCH got no answer.";
            return Task::Reply(Reply::Error(why.into()));
        }
        let then = Then::Transaction {
            watched: watched.len(),
            commands: queued.commands,
        };
        let expected = watched.into_iter();
        let expected = expected.map(|(key, version)| Operation::Expect { key, version });
        let operations: Vec<Operation> = expected.chain(queued.operations).collect();
        if operations.is_empty() {
            return Task::Reply(then.reply(flotilla_cache::Answer::Batch(Vec::new())));
        }
        let ask = Ask::Write(Operation::Batch(operations));
        Task::Ask(Question { ask, then })
    }
}

impl Queued {
    fn add_ready(&mut self, reply: Reply) -> Task {
        self.bytes += reply.size() as u64;
        self.commands.push((Part::Ready(reply), Then::Plain));
        QUEUED
    }

    fn refuse(&mut self, what: &str) -> Task {
        self.failed = true;
        let why = format_args!("{what} can't be part of a transaction");
        Task::Reply(Reply::error(why))
    }

    /// A batch in the transaction is replaced by its operations.
    fn add(&mut self, question: Question) -> Task {
        let operation = question.ask.into_operation();
        self.bytes += operation.size();
        if self.bytes > MAX_BYTES {
            self.operations.clear();
            return self.refuse("so much data");
        }
        let part = match operation {
            Operation::Configure(_) | Operation::RaiseLevel => return self.refuse("CONFIG SET"),
            Operation::Batch(inner) => {
                if inner
                    .iter()
                    .any(|one| matches!(one, Operation::Expect { .. }))
                {
                    return self.refuse("MSETNX");
                }
                let part = Part::Batch(inner.len());
                self.operations.extend(inner);
                part
            }
            one => {
                self.operations.push(one);
                Part::One
            }
        };
        self.commands.push((part, question.then));
        QUEUED
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// To compare each key with all earlier ones would take 45 billion comparisons.
    #[test]
    fn many_keys_are_watched_once_each_and_count_as_memory() {
        let mut transaction = Transaction::default();
        for version in [1, 2] {
            transaction.watch((0..300_000).map(|key| (format!("{key:06}").into(), Some(version))));
        }
        assert!(
            transaction
                .watched
                .values()
                .all(|version| *version == Some(1))
        );
        assert_eq!(transaction.memory(), 300_000 * (6 + ITEM_MEMORY));
    }
}
