//! How a connection asks the cluster: each command that needs the cluster is *pending*. As many
//! as can go together are sent as one batch, and the next batch waits for their answers.

use super::connection::{Connection, Pause};
use super::host::ConnectionHost;
use super::pending_command::{PendingCommand, Purpose, plain, unfinished_move};
use super::{Shared, Waiter};
use crate::{Answers, Asked, CallError, ReadKind};
use bytes::Bytes;
use flotilla_cache::{Answer, Found, Operation, Query, Refusal};
use flotilla_redis::{Error, Value};
use flotilla_types::{Duration, Index};

/// The most commands that the cluster answers at once. So a longer pipeline of writes takes several
/// entries and syncs.
const MAX_BATCH_COMMANDS: usize = 100;
/// How often WAIT asks for the number of copies.
const WAIT_POLL_INTERVAL: Duration = Duration::millis(10);

/// The error for a write that has waited in vain for room in its server's limit on writes in
/// flight.
pub const OVERLOADED: &str = "CLUSTERDOWN the cluster is overloaded: the command had no effect";

impl<H: ConnectionHost> Connection<H> {
    /// Asks the cluster for the next batch of commands, unless an answer is outstanding.
    pub(super) fn ask_next(&mut self, shared: &mut Shared) {
        if self.in_flight > 0 || self.awaits_poll_timer || shared.has_stopped {
            return;
        }
        let Some(first) = self.pending.front_mut() else {
            return;
        };
        if let Operation::Read(Query::Copies(entry)) = &mut first.operation {
            *entry = self.last_write;
        }

        let max_commands = self.trackable(self.pending.len().min(MAX_BATCH_COMMANDS));
        let upcoming = self.pending.iter().take(max_commands);
        let mut queries = upcoming.clone().map_while(PendingCommand::query).peekable();
        let asked = match queries.peek().map(ReadKind::of) {
            None => {
                // Reads between writes go through the log with them.
                let last_write_at = upcoming.clone().rposition(|command| command.writes);
                self.in_flight = last_write_at.map_or(1, |index| index + 1);
                let batch = upcoming.take(self.in_flight);
                Asked::Write(batch.map(|command| command.operation.clone()).collect())
            }
            Some(kind) => {
                let max_len = if kind == ReadKind::Other {
                    1
                } else {
                    MAX_BATCH_COMMANDS
                };
                let mut batch = Vec::with_capacity(max_len.min(self.pending.len()));
                let mut commands = 0;
                while commands < max_len
                    && let Some(query) = queries.next_if(|query| ReadKind::of(query) == kind)
                {
                    commands += match &query {
                        Query::Redis(transaction) => transaction.len(),
                        _ => 1,
                    };
                    batch.push(query);
                }
                self.in_flight = batch.len();
                Asked::Read(batch)
            }
        };

        self.track_submission(shared);
        let waiter = Waiter::Connection(self.id);
        shared.ask(self.waits_since, self.last_write, asked, waiter);
    }

    /// Turns the cluster's answers into replies. The cluster may answer only the first commands,
    /// if the answers are large. Then the rest is asked again.
    pub(super) fn on_answers(&mut self, answers: Answers, index: Index, shared: &mut Shared) {
        let sent_count = std::mem::take(&mut self.in_flight);
        let answers = match answers {
            Ok(answers) => answers,
            Err(error) => return self.fail(sent_count, &error, shared),
        };

        let were_writes = self.pending.front().is_some_and(|first| first.writes);
        if were_writes {
            self.last_write = self.last_write.max(index);
        }

        let mut answers = answers.into_iter().take(sent_count);
        while let Some(mut answer) = answers.next() {
            let Some(command) = self.pending.pop_front() else {
                return;
            };
            if !were_writes {
                if command.needs_log(&answer, shared) {
                    // The later reads are repeated too, to keep their order.
                    self.pending.push_front(command);
                    let later = answers.filter(|_| shared.reads_transactions());
                    let discarded = [answer].into_iter().chain(later);
                    for (command, answer) in self.pending.iter_mut().zip(discarded) {
                        command.discard_read(&answer, shared);
                    }
                    return;
                }
                answer = command.accept_read(answer);
            }
            let must_retry = self.prepare_retry(&command, &answer, shared);
            if must_retry {
                return self.pending.push_front(command);
            }

            self.answered(command, answer, shared);
        }
    }

    /// Prepares a retry if WAIT has too few copies. Returns whether it did. Such an answer is
    /// always the only one of its batch.
    fn prepare_retry(
        &mut self,
        command: &PendingCommand,
        answer: &Answer,
        shared: &mut Shared,
    ) -> bool {
        match (&command.purpose, answer) {
            (Purpose::Wait(wanted), Answer::Found(Found::Copies(copies))) => {
                // One copy stands for Redis's primary, so `replicas` copies are still one too few.
                let lacks_copies = *copies as i64 <= wanted.replicas;
                let has_time_left = wanted.until.is_none_or(|until| shared.now < until);
                self.awaits_poll_timer = lacks_copies && has_time_left && !self.has_input_ended;
                if self.awaits_poll_timer {
                    // The client has asked to block, so each attempt has a deadline of its own.
                    self.waits_since = shared.now + WAIT_POLL_INTERVAL;
                    shared.timers.insert((self.waits_since, self.id));
                }
                self.awaits_poll_timer
            }
            _ => false,
        }
    }

    /// Completes a command with its answer.
    pub(super) fn answered(
        &mut self,
        mut command: PendingCommand,
        answer: Answer,
        shared: &mut Shared,
    ) {
        self.waits_since = shared.now;
        if command.pauses() {
            self.pause = Pause::None;
        }

        let number = command.number;
        if let Answer::Found(Found::Replies(mut replies)) = answer {
            return self.finish_in_pieces(number, replies.pop().unwrap_or_default(), shared.now);
        }
        if let (Purpose::Exec(commands), Operation::Batch(operations)) =
            (&mut command.purpose, &command.operation)
        {
            // The batch has a check for each watched key, and then the commands that go through the
            // log, which are `None` in `commands`.
            let logged_commands = commands.iter().filter(|words| words.is_none()).count();
            let watched_keys = operations.len() - logged_commands;
            return self.executed(
                number,
                std::mem::take(commands),
                watched_keys,
                answer,
                shared,
            );
        }

        let reply = self.reply(command, answer, shared);
        self.finish(number, reply, shared.now);
    }

    /// Fails the commands that were refused for overload. The cluster has not got them, and never
    /// will.
    pub(super) fn on_overload(&mut self, shared: &mut Shared) {
        let sent_count = std::mem::take(&mut self.in_flight);
        self.fail_first(sent_count, |_| Error(OVERLOADED.into()), shared);
    }

    fn fail(&mut self, sent_count: usize, error: &CallError, shared: &mut Shared) {
        self.leaves_at_cut_off = true;
        let of_write = shared.failure(error.clone());
        // A read that went through the log with writes has changed nothing.
        let of_read = shared.failure(CallError::DeadlineExceeded {
            may_have_been_applied: false,
        });

        let error_of = |command: &PendingCommand| {
            if command.writes {
                of_write.clone()
            } else {
                of_read.clone()
            }
        };
        self.fail_first(sent_count, error_of, shared);
    }

    fn fail_first(
        &mut self,
        count: usize,
        error_of: impl Fn(&PendingCommand) -> Error,
        shared: &mut Shared,
    ) {
        for command in Vec::from_iter(self.pending.drain(..count)) {
            let version = self.slot(command.number).version;
            let reply = Value::from(error_of(&command)).encoded(version);
            self.answered(command, Answer::Reply(reply), shared);
        }
    }

    /// Builds the reply for an answer, in the protocol version that its command had.
    fn reply(&mut self, command: PendingCommand, answer: Answer, shared: &Shared) -> Bytes {
        let version = self.slot(command.number).version;
        let reply = match (command.purpose, command.operation, answer) {
            (
                Purpose::Watch,
                Operation::Read(Query::Watch { database, keys }),
                Answer::Found(Found::Watched(seen)),
            ) => {
                self.transaction.watch(database, &keys, seen);
                Value::OK
            }
            (Purpose::Settings(patterns), _, Answer::Found(Found::Settings(level, settings))) => {
                self.host.settings(&patterns, level, &settings)
            }
            // A leader that lacks the level refuses a raise as a bad setting, so give the real
            // reason instead.
            (
                _,
                Operation::RaiseLevel(_),
                Answer::Refused(Refusal::Setting(_) | Refusal::Level { .. }),
            ) => {
                let why = "the level stays, because the leader runs an older release: upgrade all servers first";
                Error::new(why).into()
            }
            (Purpose::Wait(wanted), _, Answer::Found(Found::Copies(copies))) => {
                wanted.reply(copies)
            }
            (_, Operation::Redis(command), Answer::Reply(reply)) => {
                match unfinished_move(&command, &reply) {
                    Some(error) => error.into(),
                    None => return reply,
                }
            }
            (purpose, _, answer) => {
                if matches!(purpose, Purpose::Watch) {
                    self.transaction.watch_failed();
                }
                return plain(answer, version, shared.level);
            }
        };
        reply.encoded(version)
    }
}
