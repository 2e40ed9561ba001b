//! The reply to EXEC. A transaction's commands about data go through the log as one batch. Once
//! that is applied, the connection runs the others itself, such as SELECT or INFO, and merges the
//! replies.

use super::Shared;
use super::commands::Begun;
use super::connection::{Connection, Pause};
use super::host::ConnectionHost;
use super::modes::is_reply_mode;
use super::pending_command::{Purpose, Words, plain, transaction_undone};
use super::tracking::changes_tracking;
use super::waiting::is_unblock;
use bytes::Bytes;
use flotilla_cache::Answer;
use flotilla_redis::{Command, Error, Run, ServerCommand, Value};
use std::vec;

/// An EXEC whose reply is not complete.
#[derive(Clone, Debug)]
pub(super) struct Executing {
    number: u64,
    reply: Vec<u8>,
    /// The remaining commands: the words of one that the connection runs, or `None` for one that
    /// went through the log.
    commands: vec::IntoIter<Option<Words>>,
    /// The remaining answers to the commands that went through the log.
    answers: vec::IntoIter<Answer>,
}

impl<H: ConnectionHost> Connection<H> {
    /// Handles the answer to a transaction's batch, whose first `watched` operations test watched
    /// keys.
    pub(super) fn executed(
        &mut self,
        number: u64,
        commands: Vec<Option<Words>>,
        watched: usize,
        answer: Answer,
        shared: &mut Shared,
    ) {
        let version = self.slot(number).version;
        let reply = match answer {
            Answer::BatchNotDone { at, .. } if (at as usize) < watched => {
                Value::NilArray.encoded(version)
            }
            Answer::BatchNotDone { at, answer } => {
                let mut in_log = (1..)
                    .zip(commands)
                    .filter(|(_, local_command)| local_command.is_none());
                let failed = in_log
                    .nth(at as usize - watched)
                    .map_or(0, |(position, _)| position);
                let why = plain(*answer, version, shared.level);
                // Skip the `-` with which an encoded error begins.
                let why = String::from_utf8_lossy(&why[1..]);
                let undone = transaction_undone(failed, why.trim_end()).with_oom_of(&why);
                Value::from(undone).encoded(version)
            }
            Answer::Batch(mut answers) => {
                answers.retain(|answer| *answer != Answer::AsExpected);
                let executing = Executing {
                    number,
                    reply: format!("*{}\r\n", commands.len()).into_bytes(),
                    commands: commands.into_iter(),
                    answers: answers.into_iter(),
                };
                return self.complete(executing, shared);
            }
            other => plain(other, version, shared.level),
        };

        self.finish(number, reply, shared.now);
    }

    /// Handles the reply to a command that the host [handles later](super::Handled::Later), in a
    /// transaction or not.
    pub(super) fn on_host_reply(&mut self, number: u64, reply: &Value, shared: &mut Shared) {
        let reply = reply.encoded(self.slot(number).version);
        let Some(mut executing) = self
            .executing
            .take_if(|executing| executing.number == number)
        else {
            return self.finish(number, reply, shared.now);
        };
        executing.reply.extend_from_slice(&reply);
        self.pause = Pause::None;
        self.complete(*executing, shared);
    }

    /// Collects the remaining replies of EXEC. It pauses at a command that the host answers later.
    fn complete(&mut self, mut executing: Executing, shared: &mut Shared) {
        let number = executing.number;
        let version = self.slot(number).version;
        while let Some(local_command) = executing.commands.next() {
            let reply = match local_command {
                Some((row, words)) => {
                    let Some(reply) = self.run_queued(number, row, &words, shared) else {
                        self.pause = Pause::Answer;
                        self.executing = Some(executing.into());
                        return;
                    };
                    reply.encoded(version)
                }
                None => executing.answers.next().map_or_else(
                    || Value::Nil.encoded(version),
                    |answer| plain(answer, version, shared.level),
                ),
            };
            executing.reply.extend_from_slice(&reply);
        }
        self.finish(number, executing.reply.into(), shared.now);
    }

    /// Runs one of the connection's own commands in a transaction. Returns `None` if the host
    /// replies later.
    fn run_queued(
        &mut self,
        number: u64,
        row: &Command,
        words: &[Bytes],
        shared: &mut Shared,
    ) -> Option<Value> {
        let Run::Server(command) = row.run else {
            unreachable!("the others go through the log")
        };
        let begun = self.run_locally(number, command, &words[1..], shared);
        Some(match begun {
            Ok(Begun::Reply(reply)) => reply,
            Ok(Begun::Later) => return None,
            Ok(Begun::Ask(command)) => match command.purpose {
                Purpose::Settings(patterns) => {
                    let settings = shared.limits.in_force(shared.level);
                    self.host.settings(&patterns, shared.level, &settings)
                }
                // As in Redis, WAIT does not block in a transaction. It reports a majority, because
                // at least so many servers have stored every answered write.
                Purpose::Wait(wanted) => wanted.reply(shared.voters as u64 / 2 + 1),
                Purpose::Reply | Purpose::Watch | Purpose::Exec(_) => not_in_transaction().into(),
            },
            Err(error) => error.into(),
        })
    }
}

impl Executing {
    pub fn memory(&self) -> usize {
        self.reply.len()
    }
}

fn not_in_transaction() -> Error {
    Error::new("this command can't be part of a transaction")
}

/// Refuses a command that can't be part of a transaction.
pub(super) fn check_queued(row: &Command, words: &[Bytes], shared: &Shared) -> Result<(), Error> {
    use ServerCommand::{
        Client, Config, Flotilla, Hello, Info, Monitor, Subscribe, Unsubscribe, Wait, WaitAof,
    };
    match row.run {
        Run::Sentinel => Err(not_in_transaction()),
        Run::Server(Client) if is_reply_mode(&words[1..]) => Err(not_in_transaction()),
        Run::Server(Client) if is_unblock(&words[1..]) => Err(not_in_transaction()),
        // These would run after the transaction's reads, too late to have them tracked.
        Run::Server(Client) if changes_tracking(&words[1..], shared) => Err(not_in_transaction()),
        Run::Server(Config) if words[1].eq_ignore_ascii_case(b"GET") => Ok(()),
        Run::Server(Info | Wait | WaitAof) => Ok(()),
        Run::Server(Config | Flotilla | Hello | Monitor | Subscribe(_) | Unsubscribe(_)) => {
            Err(not_in_transaction())
        }
        _ => Ok(()),
    }
}
