//! Commands that are tried as reads, and repeated in the log if that does not settle their reply:
//! transactions and scripts that only read.
//!
//! One read sees one entry, so it is as atomic as a transaction. But it may end early, it goes on
//! after an error, and it applies the limits to each command alone. In these cases only the log
//! gives the right reply. The log also shows this server which keys a script has read, if a client
//! tracks them and another server has run it.

use super::Shared;
use super::pending_command::{PendingCommand, Purpose};
use bytes::Bytes;
use flotilla_cache::{Answer, Found, Operation};
use flotilla_redis::{Command, Run, is_reading_script};

impl Shared {
    /// Tells whether a command about data is tried outside the log.
    pub(super) fn only_reads(&self, row: &Command, words: &[Bytes]) -> bool {
        match row.run {
            Run::Read(_) | Run::Alone(_) => true,
            Run::Script(_) => {
                self.scripts.count() > 0 && is_reading_script(row, words, &self.scripts)
            }
            _ => false,
        }
    }
}

/// Returns the answers to the single commands of a read.
fn replies(answer: &Answer) -> &[Answer] {
    match answer {
        Answer::Batch(replies) => replies,
        Answer::Refused(_) => &[],
        one => std::slice::from_ref(one),
    }
}

pub(super) fn is_error(answer: &Answer) -> bool {
    matches!(answer, Answer::Reply(reply) if reply.starts_with(b"-"))
}

/// Tells whether a script did not run because the cluster has not cached it.
fn is_script_missing(answer: &Answer) -> bool {
    matches!(answer, Answer::Reply(reply) if reply.starts_with(b"-NOSCRIPT "))
}

impl PendingCommand {
    /// Tells whether the command must be repeated in the log, given its answer as a read.
    pub(super) fn needs_log(&self, answer: &Answer, shared: &Shared) -> bool {
        if self.has_unknown_reads {
            return true;
        }
        if !self.is_transaction() {
            // Caching a script is a write.
            return is_script_missing(answer);
        }

        let replies = replies(answer);
        let limits = &shared.limits.config;
        replies.len() < self.operations().len()
            || replies.iter().any(is_error)
            || answer.found_bytes() > limits.found_bytes
            || limits.rejection(&self.operation).is_some()
    }

    pub(super) fn is_transaction(&self) -> bool {
        matches!(self.purpose, Purpose::Exec(_))
    }

    /// Drops the answer of a read, so that the command is sent again. The commands that have
    /// already run are marked, so that their hits and misses are not counted twice.
    pub(super) fn discard_read(&mut self, answer: &Answer, shared: &Shared) {
        self.writes = self.needs_log(answer, shared);

        let operations = match &mut self.operation {
            Operation::Batch(operations) => operations,
            one => std::slice::from_mut(one),
        };
        for (operation, reply) in operations.iter_mut().zip(replies(answer)) {
            if let Operation::Redis(command) = operation {
                command.is_probe |= !is_script_missing(reply);
            }
        }
    }

    /// Converts the answer of a read to the one that the log would have given.
    pub(super) fn accept_read(&self, answer: Answer) -> Answer {
        if !self.is_transaction() {
            return answer;
        }

        let in_one_piece = |answer| match answer {
            Answer::Found(Found::Replies(replies)) => {
                Answer::Reply(replies.concat().concat().into())
            }
            whole => whole,
        };
        Answer::Batch(match answer {
            Answer::Batch(replies) => replies.into_iter().map(in_one_piece).collect(),
            one => vec![in_one_piece(one)],
        })
    }
}
