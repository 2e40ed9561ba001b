//! Dispatches a connection's commands. Those about data go to the cluster unchanged, where
//! `flotilla_redis` runs them. Those about the connection run here: MULTI, WATCH, SELECT and WAIT.

use super::Shared;
use super::connection::{Connection, Pause};
use super::exec::check_queued;
use super::host::{Caller, Closing, CommandNumber, ConnectionHost, Handled};
use super::modes::{Replies, is_mode};
use super::pause_recovery::is_cluster_change;
use super::pending_command::{Copies, PendingCommand, Purpose};
use super::tracking::is_tracking;
use super::transaction::Transaction;
use super::waiting::{is_unblock, reply_to_subscriber, unblock};
use bytes::Bytes;
use flotilla_cache::{Answer, Operation, Query, RedisCommand};
use flotilla_redis::{
    Command, Error, Flag, Run, ServerCommand, Value, Version, blocking, database, integer,
};
use flotilla_types::{Duration, Index, Instant};
use std::sync::Arc;

/// What a command has led to.
pub(super) enum Begun {
    Reply(Value),
    Ask(PendingCommand),
    /// Its reply comes from the host, from a wait or from a change of subscriptions.
    Later,
}

impl<H: ConnectionHost> Connection<H> {
    pub(super) fn begin(&mut self, row: &'static Command, words: Vec<Bytes>, shared: &mut Shared) {
        let mut command = RedisCommand::new(words);
        command.database = self.database;
        command.resp3 = self.version == Version::Resp3;
        command.no_touch = self.no_touch;
        let number = self.open(Some((row, Arc::clone(&command.words))), shared.now);
        self.slot(number).is_silent = self.replies.take_skip();

        let mut begun = match self.run(number, row, command, shared) {
            Ok(Begun::Ask(command)) if command.writes => {
                self.check_in_time(shared).map(|()| Begun::Ask(command))
            }
            other => other,
        };

        if let (Some(tracker), Ok(Begun::Ask(command))) = (&mut self.tracker, &mut begun) {
            tracker.on_begin(command);
        }
        if !matches!(row.run, Run::Server(ServerCommand::Client)) {
            self.end_caching_exception();
        }

        // HELLO and RESET reply in the version that they choose.
        self.slot(number).version = self.version;
        match begun {
            Err(error) => self.finish_with(number, &error.into(), shared.now),
            Ok(Begun::Reply(reply)) => self.finish_with(number, &reply, shared.now),
            Ok(Begun::Ask(command)) if command.is_empty_batch() => {
                self.answered(command, Answer::Batch(Vec::new()), shared);
            }
            Ok(Begun::Ask(command)) => {
                if command.pauses() {
                    self.pause = Pause::Answer;
                }
                if self.pending.is_empty() {
                    self.waits_since = shared.now;
                }
                self.needs_cluster = true;
                self.pending.push_back(command);
            }
            Ok(Begun::Later) => {}
        }
    }

    fn run(
        &mut self,
        number: u64,
        row: &'static Command,
        command: RedisCommand,
        shared: &mut Shared,
    ) -> Result<Begun, Error> {
        self.host
            .admit(row, &command)
            .inspect_err(|_| self.transaction.refused())?;

        if self.subscribed.bytes > 0
            && self.version == Version::Resp2
            && let Some(reply) = reply_to_subscriber(row, &command.words)
        {
            return reply.map(Begun::Reply);
        }
        if self.host.is_only_sentinel()
            && let Some(reply) = shared.sentinel.reply_at_own_port(row)
        {
            return reply.map(Begun::Reply);
        }

        if self.transaction.queued().is_some() && !bypasses_multi(row) {
            let added = check_queued(row, &command.words, shared)
                .and_then(|()| self.transaction.add(row, command, shared));
            return added
                .map(Begun::Reply)
                .inspect_err(|_| self.transaction.refused());
        }

        if row.flags.contains(&Flag::Blocking)
            && let Some(blocking) = blocking(&command.words).transpose()?
        {
            return self.block(number, command, blocking, shared);
        }

        let read = PendingCommand::read;
        let write = PendingCommand::write;
        Ok(match row.run {
            Run::Alone(function) => Begun::Reply(function(&command.words[1..])?),
            Run::Server(server_command) => {
                self.run_locally(number, server_command, &command.words[1..], shared)?
            }
            Run::Sentinel => Begun::Reply(self.ask_sentinel(&command.words[1..], shared)?),
            _ if shared.only_reads(row, &command.words) => {
                Begun::Ask(read(number, Operation::Redis(command), Purpose::Reply))
            }
            _ => Begun::Ask(write(number, Operation::Redis(command), Purpose::Reply)),
        })
    }

    /// Runs a command that concerns the connection or this server.
    pub(super) fn run_locally(
        &mut self,
        number: u64,
        command: ServerCommand,
        args: &[Bytes],
        shared: &mut Shared,
    ) -> Result<Begun, Error> {
        use ServerCommand::{Auth, Client, Config, Flotilla, Hello, Info, Monitor, Slowlog};
        let is_in_multi = self.transaction.queued().is_some();
        match command {
            Client if is_unblock(args) => return unblock(&args[1..], shared).map(Begun::Reply),
            Client if is_mode(args) => return self.set_mode(number, args).map(Begun::Reply),
            Client if is_tracking(args, shared) => {
                return self.run_tracking(number, args, shared).map(Begun::Reply);
            }
            Auth | Client | Config | Flotilla | Hello | Info | Monitor | Slowlog => {
                if command == Flotilla && is_cluster_change(args) {
                    self.check_in_time(shared)?;
                }
                // These commands mark an operator's connection, which must stay open while this
                // server is cut off.
                self.needs_cluster &= !matches!(command, Flotilla | Monitor);
                return self.run_in_host(number, command, args, shared);
            }
            ServerCommand::Discard if !is_in_multi => {
                return Err(Error::new("DISCARD without MULTI"));
            }
            ServerCommand::Discard | ServerCommand::Unwatch => {
                self.transaction = Transaction::default();
            }
            ServerCommand::Exec if !is_in_multi => return Err(Error::new("EXEC without MULTI")),
            ServerCommand::Exec => return self.transaction.execute(number, shared).map(Begun::Ask),
            ServerCommand::Multi if is_in_multi => {
                return Err(Error::new("MULTI calls can not be nested"));
            }
            ServerCommand::Multi => self.transaction.begin(),
            ServerCommand::Quit => self.closing = Some(Closing::Finished),
            ServerCommand::Reset => {
                self.version = Version::default();
                self.database = 0;
                self.transaction = Transaction::default();
                self.no_touch = false;
                self.set_replies(number, Replies::On);
                self.unsubscribe_all(shared);
                self.stop_tracking(shared);
                self.host.reset();
                return Ok(Begun::Reply(Value::status("RESET")));
            }
            ServerCommand::Subscribe(scope) | ServerCommand::Unsubscribe(scope) => {
                let wanted = crate::front_end::subscribers::Subscribing {
                    adds: matches!(command, ServerCommand::Subscribe(_)),
                    scope,
                    names: args.into(),
                };
                return self.subscribe(number, wanted, shared);
            }
            ServerCommand::Select => self.database = database(&args[0])?,
            ServerCommand::Wait | ServerCommand::WaitAof => {
                return wait(number, args, shared.now).map(Begun::Ask);
            }
            ServerCommand::Watch if is_in_multi => {
                return Err(Error::new("WATCH inside MULTI is not allowed"));
            }
            ServerCommand::Watch => {
                let watch = Operation::Read(Query::Watch {
                    database: self.database,
                    keys: args.to_vec(),
                });
                return Ok(Begun::Ask(PendingCommand::read(
                    number,
                    watch,
                    Purpose::Watch,
                )));
            }
        }
        Ok(Begun::Reply(Value::OK))
    }

    fn run_in_host(
        &mut self,
        number: u64,
        command: ServerCommand,
        args: &[Bytes],
        shared: &Shared,
    ) -> Result<Begun, Error> {
        let mut caller = Caller {
            command: CommandNumber {
                connection: self.id,
                number,
            },
            state: self.state(),
            written: self.last_write,
            version: self.version,
            closes: false,
            level: shared.level,
            applied_level: shared.applied_level,
            settings: shared.limits.clone(),
        };

        let handled = self.host.run(command, args, &mut caller);
        self.version = caller.version;
        if caller.closes {
            self.closing = Some(Closing::Finished);
        }

        Ok(match handled? {
            Handled::Reply(reply) => Begun::Reply(reply),
            Handled::Later => Begun::Later,
            Handled::Configure(change) => {
                Begun::Ask(PendingCommand::write(number, change, Purpose::Reply))
            }
            Handled::Settings(patterns) => {
                let settings = Operation::Read(Query::Settings);
                let purpose = Purpose::Settings(patterns);
                Begun::Ask(PendingCommand::read(number, settings, purpose))
            }
        })
    }
}

/// Tells whether a command runs immediately even between MULTI and EXEC.
fn bypasses_multi(row: &Command) -> bool {
    use ServerCommand::{Discard, Exec, Multi, Quit, Reset, Watch};
    matches!(
        row.run,
        Run::Server(Discard | Exec | Multi | Quit | Reset | Watch)
    )
}

/// Builds the pending command for WAIT or WAITAOF. The connection fills in the log index of its
/// latest write, once its earlier commands are answered.
fn wait(number: u64, args: &[Bytes], now: Instant) -> Result<PendingCommand, Error> {
    // Only WAITAOF has the argument `local`.
    let [local @ .., replicas, timeout] = args else {
        return Err(Error::syntax());
    };
    if local.iter().any(|local| !matches!(&local[..], b"0" | b"1")) {
        return Err(Error::new("value is out of range, must be 0 or 1"));
    }
    let timeout =
        u64::try_from(integer(timeout)?).map_err(|_| Error::new("timeout is negative"))?;
    let wanted = Copies {
        replicas: integer(replicas)?,
        until: (timeout > 0).then(|| now + Duration(timeout.saturating_mul(1_000))),
        reports_local: !local.is_empty(),
    };
    let copies = Operation::Read(Query::Copies(Index::ZERO));
    Ok(PendingCommand::read(number, copies, Purpose::Wait(wanted)))
}
