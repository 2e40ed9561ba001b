//! What a connection asks the cluster for one command, and the reply if that fails.

use crate::CallError;
use bytes::Bytes;
use flotilla_cache::{Answer, Operation, Query, RedisCommand};
use flotilla_redis::{Command, Error, Value, Version};
use flotilla_types::{Instant, Level};
use std::sync::Arc;

/// A command with its row of the table.
pub(super) type Words = (&'static Command, Arc<[Bytes]>);

#[derive(Clone, Debug)]
pub(super) struct PendingCommand {
    /// The number of its command.
    pub number: u64,
    pub operation: Operation,
    /// Whether it must go through the log. A read does so only between two writes of its
    /// connection.
    pub writes: bool,
    pub purpose: Purpose,
    /// Whether CLIENT TRACKING covers the keys that it reads.
    pub is_tracked: bool,
    /// Whether its answer as a read is of no use, because the keys that it has read are unknown.
    pub has_unknown_reads: bool,
}

/// What becomes of the answer.
#[derive(Clone, Debug)]
pub(super) enum Purpose {
    /// It is the reply.
    Reply,
    Watch,
    /// For each command of the transaction, its words if the connection runs it itself.
    Exec(Vec<Option<Words>>),
    /// The settings that match one of these patterns.
    Settings(Vec<Bytes>),
    Wait(Copies),
}

/// What WAIT or WAITAOF waits for.
#[derive(Clone, Copy, Debug)]
pub(super) struct Copies {
    /// How many copies are wanted besides one, which stands for Redis's primary.
    pub replicas: i64,
    pub until: Option<Instant>,
    /// Whether the reply also counts the local copy, as that of WAITAOF does.
    pub reports_local: bool,
}

impl Copies {
    pub fn reply(self, copies: u64) -> Value {
        let local = copies.min(1) as i64;
        let replicas = copies.saturating_sub(1) as i64;
        if self.reports_local {
            Value::Array(vec![local.into(), replicas.into()])
        } else {
            replicas.into()
        }
    }
}

impl PendingCommand {
    pub fn write(number: u64, operation: Operation, purpose: Purpose) -> PendingCommand {
        PendingCommand {
            number,
            operation,
            writes: true,
            purpose,
            is_tracked: false,
            has_unknown_reads: false,
        }
    }

    pub fn read(number: u64, operation: Operation, purpose: Purpose) -> PendingCommand {
        PendingCommand {
            writes: false,
            ..PendingCommand::write(number, operation, purpose)
        }
    }

    /// Tells whether this is a transaction without operations, for which the cluster is not needed.
    pub fn is_empty_batch(&self) -> bool {
        matches!(&self.operation, Operation::Batch(all) if all.is_empty())
    }

    /// Tells whether the next commands of the connection depend on its answer.
    pub fn pauses(&self) -> bool {
        match &self.purpose {
            Purpose::Reply | Purpose::Settings(_) => false,
            Purpose::Watch | Purpose::Wait(_) => true,
            Purpose::Exec(commands) => commands.iter().any(Option::is_some),
        }
    }

    /// Returns the operations of a transaction, or else the only one.
    pub fn operations(&self) -> &[Operation] {
        match &self.operation {
            Operation::Batch(operations) => operations,
            one => std::slice::from_ref(one),
        }
    }

    /// Returns the command as a read outside the log. `None` if it writes.
    pub fn query(&self) -> Option<Query> {
        match &self.operation {
            _ if self.writes => None,
            Operation::Redis(command) => Some(Query::Redis(vec![command.clone()])),
            Operation::Batch(operations) if self.is_transaction() => {
                Some(Query::Redis(commands_in(operations).cloned().collect()))
            }
            Operation::Read(query) => Some(query.clone()),
            _ => None,
        }
    }
}

/// Returns the Redis commands among these operations.
pub(super) fn commands_in(operations: &[Operation]) -> impl Iterator<Item = &RedisCommand> {
    operations.iter().filter_map(|operation| match operation {
        Operation::Redis(command) => Some(command),
        _ => None,
    })
}

/// The reply if the cluster gave no answer. CLUSTERDOWN says that the command had no effect, and
/// never will.
impl From<CallError> for Error {
    fn from(error: CallError) -> Error {
        match error {
            CallError::Refused(refusal) => refusal.into(),
            // Some client libraries repeat a command after CLUSTERDOWN, which would be unsafe here.
            _ if error.is_uncertain() => Error(format!("UNCERTAIN {error}")),
            _ => Error(format!("CLUSTERDOWN {error}")),
        }
    }
}

/// Returns the error of a server whose data is still below [`Level::OLDEST`].
pub(super) fn awaits_raise() -> Error {
    Error(format!(
        "CLUSTERDOWN this server waits until the cluster has raised its level to {}, which needs \
         a majority: the command had no effect",
        Level::OLDEST
    ))
}

/// Returns the reply to EXEC if a command has failed. `command` counts from 1.
#[must_use]
pub fn transaction_undone(command: usize, why: &str) -> Error {
    Error(format!(
        "EXECABORT command {command} failed, so Flotilla has undone the whole transaction: {why}"
    ))
}

/// Returns the error for an SMOVE that has reached the work limit. That happens after it has added
/// a long member to the destination, and before it removes it from the source.
pub(super) fn unfinished_move(command: &RedisCommand, reply: &[u8]) -> Option<Error> {
    let why = reply.strip_prefix(b"-ERR ")?;
    let is_move = command.words[0].eq_ignore_ascii_case(b"SMOVE");
    if !is_move || !why.starts_with(b"this takes more than") {
        return None;
    }

    let why = String::from_utf8_lossy(why.trim_ascii_end());
    Some(Error(format!(
        "UNCERTAIN the member may be in both sets: {why}"
    )))
}

/// Encodes an answer that needs no further handling as a reply.
pub(super) fn plain(answer: Answer, version: Version, level: Level) -> Bytes {
    let reply = match answer {
        Answer::Reply(reply) => return reply,
        Answer::Configured => Value::OK,
        Answer::Refused(refusal) => Error::refused(refusal, level).into(),
        other => Error(format!("UNCERTAIN unexpected answer {other:?}")).into(),
    };
    reply.encoded(version)
}
