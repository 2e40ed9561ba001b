//! What a connection remembers between commands, and the commands about that.

mod waiting;

use super::config;
use super::registry::{Client, Registry, protocol};
use super::request::{Purpose, Request, Wait, Words, undone};
use super::transaction::Transaction;
use crate::cluster::note::Order;
use crate::host::{Inquiry, Interest};
use crate::operators::backup::Backup;
use crate::operators::info::REDIS_VERSION;
use crate::security::passwords::Right;
use bytes::Bytes;
use flotilla_cache::{Answer, Found, Operation, Query, RedisCommand, Refusal};
use flotilla_client::Subscribed;
use flotilla_redis::{
    Command, Error, Flag, Outcome, Run, ServerCommand, Value, Version, blocking, database, integer,
    number, quoted,
};
use flotilla_types::Index;
use std::sync::Arc;
use std::time::{Duration, Instant};
use waiting::{is_unblock, reply_to_subscriber, unblock};

const MAX_NAME_BYTES: usize = 1 << 10;

pub struct Session {
    pub registry: Arc<Registry>,
    pub client: Arc<Client>,
    pub version: Version,
    database: u8,
    pub transaction: Transaction,
    /// `None` until it has given a password.
    pub right: Option<Right>,
    pub wrong_passwords: u32,
    /// The backup that it fetches.
    pub backup: Option<Box<Backup>>,
    /// Its number in the cluster, from its first SUBSCRIBE on.
    pub subscriber: Option<u64>,
    pub subscribed: Subscribed,
}

/// What is left to do for a command.
#[derive(Debug)]
pub enum Begun {
    Reply(Value),
    Request(Request),
    Inquiry(Inquiry),
    Interest(Box<Interest>),
    /// With the number that it had as a subscriber.
    Reset(Option<u64>),
    Quit,
}

impl From<Value> for Begun {
    fn from(reply: Value) -> Begun {
        Begun::Reply(reply)
    }
}

impl From<Request> for Begun {
    fn from(request: Request) -> Begun {
        Begun::Request(request)
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.registry.remove(&self.client);
    }
}

impl Session {
    pub fn new(registry: Arc<Registry>, client: Arc<Client>) -> Session {
        Session {
            right: registry.passwords.first_right(),
            wrong_passwords: 0,
            backup: None,
            subscriber: None,
            subscribed: Subscribed::default(),
            registry,
            client,
            version: Version::Resp2,
            database: 0,
            transaction: Transaction::default(),
        }
    }

    pub fn command(&self, words: Vec<Bytes>) -> RedisCommand {
        let mut command = RedisCommand::new(words);
        (command.database, command.resp3) = (self.database, self.version == Version::Resp3);
        command
    }

    /// Tells the other connections what has changed.
    pub fn publish(&self, latest: (&'static str, Instant), memory: usize) {
        let mut details = self.client.details();
        (details.database, details.version, details.queued) =
            (self.database, self.version, self.transaction.queued());
        (details.latest, details.memory) = (latest, memory);
    }

    pub fn begin(&mut self, row: &'static Command, command: RedisCommand) -> Result<Begun, Error> {
        self.check_right(row, &command.words)
            .inspect_err(|_| self.transaction.refused())?;
        self.registry.begun(&self.client, row, &command);
        if self.subscribed.bytes > 0
            && self.version == Version::Resp2
            && let Some(reply) = reply_to_subscriber(row, &command.words)
        {
            return reply.map(Begun::Reply);
        }
        if self.transaction.queued().is_some() && !acts_at_once(row) {
            let added =
                check_queued(row, &command.words).and_then(|()| self.transaction.add(row, command));
            return added
                .map(Begun::Reply)
                .inspect_err(|_| self.transaction.refused());
        }
        if row.flags.contains(&Flag::Blocking)
            && let Some(blocking) = blocking(&command.words).transpose()?
        {
            self.registry.check_count(blocking.keys.len())?;
            // The connection fills in the entry, once its earlier commands are answered.
            return Ok(Begun::Interest(Box::new(Interest::Block {
                connection: self.client.id,
                after: Index::ZERO,
                command: (command, blocking),
            })));
        }
        Ok(match row.run {
            Run::Alone(function) => function(&command.words[1..])?.into(),
            Run::Server(server) => self.run(server, &command.words[1..])?,
            Run::Read(_) => Request::read(Operation::Redis(command), Purpose::Reply).into(),
            _ => Request::write(Operation::Redis(command), Purpose::Reply).into(),
        })
    }

    fn check_right(&self, row: &Command, words: &[Bytes]) -> Result<(), Error> {
        if self.right == Some(Right::Operate) {
            return Ok(());
        }
        match (self.right, Right::needed(row, words)) {
            (None, Some(_)) => Err(no_password()),
            (own, Some(needed)) if own < Some(needed) => Err(Error(format!(
                "NOPERM '{}' needs a password that may {}",
                row.name,
                needed.verb()
            ))),
            _ => Ok(()),
        }
    }

    /// The password alone decides. Without any, there is only the default user, who needs none.
    fn auth(&mut self, args: &[Bytes]) -> Result<(), Error> {
        let right = match (args, self.registry.passwords.are_set()) {
            ([_], false) => {
                return Err(Error::new(
                    "AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?",
                ));
            }
            ([user, _], false) => self.right.filter(|_| user == "default"),
            ([password] | [_, password], true) => self.registry.passwords.right_of(password),
            _ => return Err(Error::syntax()),
        };
        if right.is_none() {
            self.wrong_passwords += u32::from(self.registry.passwords.are_set());
            return Err(Error(
                "WRONGPASS invalid username-password pair or user is disabled.".into(),
            ));
        }
        if right < Some(Right::Operate) {
            self.registry.stop_monitor(&self.client);
        }
        self.right = right;
        Ok(())
    }

    fn operator_command(&mut self, args: &[Bytes]) -> Result<Begun, Error> {
        let node = |word: &Bytes| {
            u32::try_from(integer(word)?)
                .ok()
                .filter(|node| *node > 0)
                .ok_or_else(|| Error::new("servers are numbered from 1"))
        };
        Ok(Begun::Inquiry(
            match (&args[0].to_ascii_uppercase()[..], &args[1..]) {
                (b"STATUS", []) => Inquiry::Status,
                (b"RECORD", args) => Inquiry::Record(args.to_vec()),
                (b"TRANSFER", to @ ([] | [_])) => {
                    Inquiry::Order(Order::Transfer(to.first().map(node).transpose()?))
                }
                (b"CHANGE", changes @ [_, ..]) if changes.len() % 2 == 0 => {
                    let (mut add, mut remove) = (Vec::new(), Vec::new());
                    for [verb, given] in changes.as_chunks().0 {
                        match &verb.to_ascii_uppercase()[..] {
                            b"ADD" => add.push(node(given)?),
                            b"REMOVE" => remove.push(node(given)?),
                            _ => return Err(Error::syntax()),
                        }
                    }
                    Inquiry::Order(Order::Change { add, remove })
                }
                // The connection fills in the entry of its latest write.
                (b"BACKUP", []) => Inquiry::Backup(Index::ZERO),
                (b"BACKUP", [next]) if next.eq_ignore_ascii_case(b"NEXT") => {
                    let piece = self.backup.as_mut().and_then(Iterator::next);
                    self.backup.take_if(|_| piece.is_none());
                    return Ok(Value::from(piece).into());
                }
                _ => return Err(Error::subcommand("flotilla", &args[0])),
            },
        ))
    }

    fn run(&mut self, command: ServerCommand, args: &[Bytes]) -> Result<Begun, Error> {
        let is_open = self.transaction.queued().is_some();
        match command {
            ServerCommand::Auth => self.auth(args)?,
            ServerCommand::Flotilla => return self.operator_command(args),
            ServerCommand::Client if is_unblock(args) => {
                return unblock(&args[1..]).map(Begun::Inquiry);
            }
            ServerCommand::Client => return self.client_command(args).map(Begun::Reply),
            ServerCommand::Config => return config::config(args, &self.registry),
            ServerCommand::Discard if !is_open => return Err(Error::new("DISCARD without MULTI")),
            ServerCommand::Discard | ServerCommand::Unwatch => {
                self.transaction = Transaction::default()
            }
            ServerCommand::Exec if !is_open => return Err(Error::new("EXEC without MULTI")),
            ServerCommand::Exec => return self.transaction.execute().map(Begun::Request),
            ServerCommand::Hello => return self.hello(args).map(Begun::Reply),
            ServerCommand::Info => return Ok(Begun::Inquiry(Inquiry::Info(args.to_vec()))),
            ServerCommand::Monitor => self.registry.start_monitor(&self.client),
            ServerCommand::Multi if is_open => {
                return Err(Error::new("MULTI calls can not be nested"));
            }
            ServerCommand::Multi => self.transaction.begin(),
            ServerCommand::Quit => return Ok(Begun::Quit),
            ServerCommand::Reset => return Ok(self.reset()),
            ServerCommand::Subscribe(scope) => return self.subscribe(true, scope, args),
            ServerCommand::Unsubscribe(scope) => return self.subscribe(false, scope, args),
            ServerCommand::Select => self.database = database(&args[0])?,
            ServerCommand::Slowlog => return self.registry.slowlog.command(args).map(Begun::Reply),
            ServerCommand::Wait | ServerCommand::WaitAof => return wait(args).map(Begun::Request),
            ServerCommand::Watch if is_open => {
                return Err(Error::new("WATCH inside MULTI is not allowed"));
            }
            ServerCommand::Watch => {
                let watch = Query::Watch {
                    database: self.database,
                    keys: args.to_vec(),
                };
                return Ok(Request::read(Operation::Read(watch), Purpose::Watch).into());
            }
        }
        Ok(Value::OK.into())
    }

    fn reset(&mut self) -> Begun {
        (self.version, self.database, self.transaction) = Default::default();
        (self.right, self.backup) = (self.registry.passwords.first_right(), None);
        self.client.details().name.clear();
        self.registry.stop_monitor(&self.client);
        self.set_subscribed(Subscribed::default());
        Begun::Reset(self.subscriber.take())
    }

    fn hello(&mut self, args: &[Bytes]) -> Outcome {
        let version = match args.first().map(|word| number(word)) {
            None => self.version,
            Some(Some(2)) => Version::Resp2,
            Some(Some(3)) => Version::Resp3,
            Some(Some(_)) => return Err(Error("NOPROTO unsupported protocol version".into())),
            Some(None) => {
                return Err(Error::new(
                    "Protocol version is not an integer or out of range",
                ));
            }
        };
        let mut options = args.get(1..).unwrap_or_default();
        while let Some(option) = options.split_off_first() {
            match &option.to_ascii_uppercase()[..] {
                b"AUTH" if options.len() >= 2 => {
                    self.auth(options.split_off(..2).unwrap_or_default())?
                }
                b"SETNAME" if !options.is_empty() => {
                    self.client.details().name =
                        name(options.split_off_first().map_or(&[], |name| name))?
                }
                _ => {
                    return Err(Error::new(format_args!(
                        "Syntax error in HELLO option '{}'",
                        quoted(option)
                    )));
                }
            }
        }
        self.right.ok_or_else(no_password)?;
        self.version = version;
        Ok(Value::fields([
            ("server", Value::text("flotilla")),
            ("version", Value::text(REDIS_VERSION)),
            ("proto", protocol(version).into()),
            ("id", self.client.id.into()),
            ("mode", Value::text("standalone")),
            // Every server accepts writes.
            ("role", Value::text("master")),
            ("modules", Value::Array(Vec::new())),
            ("flotilla_version", Value::text(env!("CARGO_PKG_VERSION"))),
        ]))
    }

    fn client_command(&mut self, args: &[Bytes]) -> Outcome {
        let latest = ("client", Instant::now());
        let memory = self.client.details().memory;
        self.publish(latest, memory);
        let (client, registry) = (&self.client, &self.registry);
        match (&args[0].to_ascii_uppercase()[..], &args[1..]) {
            (b"ID", []) => return Ok(client.id.into()),
            (b"INFO", []) => return Ok(Value::Verbatim(*b"txt", registry.describe(client).into())),
            (b"LIST", filters) => return registry.list(filters),
            (b"KILL", filters) => return registry.kill(client, filters),
            (b"GETNAME", []) => {
                return Ok(Some(client.details().name.clone())
                    .filter(|name| !name.is_empty())
                    .map_or(Value::Nil, Value::text));
            }
            (b"SETNAME", [given]) => client.details().name = name(given)?,
            (b"SETINFO", [what, given]) if what.eq_ignore_ascii_case(b"LIB-NAME") => {
                client.details().library[0] = name(given)?
            }
            (b"SETINFO", [what, given]) if what.eq_ignore_ascii_case(b"LIB-VER") => {
                client.details().library[1] = name(given)?
            }
            _ => return Err(Error::subcommand("client", &args[0])),
        }
        Ok(Value::OK)
    }

    /// The encoded reply to a request, in the version that its command had.
    pub fn reply(&mut self, request: Request, answer: Answer, version: Version) -> Bytes {
        let reply = match (request.purpose, request.operation, answer) {
            (
                Purpose::Exec(commands),
                Operation::Batch(all),
                answer @ (Answer::Batch(_) | Answer::BatchNotDone { .. }),
            ) => {
                let watched = all.len() - commands.iter().filter(|own| own.is_none()).count();
                return self.executed(&commands, watched, answer, version);
            }
            (
                Purpose::Watch,
                Operation::Read(Query::Watch { database, keys }),
                Answer::Found(Found::Watched(seen)),
            ) => {
                self.transaction.watch(database, &keys, seen);
                Value::OK
            }
            (Purpose::Settings(patterns), _, Answer::Found(Found::Settings(level, settings))) => {
                config::reply(&patterns, &self.registry, Some((level, &settings)))
            }
            (_, asked, Answer::Refused(Refusal::Setting(_) | Refusal::Level { .. }))
                if asked.raises_to().is_some() =>
            {
                config::leader_too_old()
            }
            (Purpose::Wait(wait), _, Answer::Found(Found::Copies(copies))) => {
                let (local, replicas) = (copies.min(1) as i64, copies.saturating_sub(1) as i64);
                if wait.names_local {
                    Value::Array(vec![local.into(), replicas.into()])
                } else {
                    replicas.into()
                }
            }
            (purpose, _, answer) => {
                if matches!(purpose, Purpose::Watch) {
                    self.transaction.watch_failed();
                }
                return plain(answer, version);
            }
        };
        reply.encoded(version)
    }

    /// After the batch, the connection runs its own commands of the transaction.
    fn executed(
        &mut self,
        commands: &[Option<Words>],
        watched: usize,
        answer: Answer,
        version: Version,
    ) -> Bytes {
        let mut answers = match answer {
            Answer::BatchNotDone { at, .. } if (at as usize) < watched => {
                return Value::NilArray.encoded(version);
            }
            Answer::BatchNotDone { at, answer } => {
                let mut in_log = (1..).zip(commands).filter(|(_, own)| own.is_none());
                let failed = in_log
                    .nth(at as usize - watched)
                    .map_or(0, |(number, _)| number);
                let why = plain(*answer, version);
                return Value::from(undone(
                    failed,
                    String::from_utf8_lossy(&why[1..]).trim_end(),
                ))
                .encoded(version);
            }
            Answer::Batch(answers) => answers
                .into_iter()
                .filter(|answer| *answer != Answer::AsExpected),
            other => return plain(other, version),
        };
        let mut reply = format!("*{}\r\n", commands.len()).into_bytes();
        for own in commands {
            reply.extend_from_slice(&match own {
                Some((row, words)) => self.run_queued(row, words).encoded(version),
                None => answers.next().map_or_else(
                    || Value::Nil.encoded(version),
                    |answer| plain(answer, version),
                ),
            });
        }
        reply.into()
    }

    fn run_queued(&mut self, row: &Command, words: &[Bytes]) -> Value {
        let Run::Server(command) = row.run else {
            unreachable!("the others go through the log")
        };
        match self.run(command, &words[1..]) {
            Ok(Begun::Reply(reply)) => reply,
            Ok(Begun::Request(Request {
                purpose: Purpose::Settings(patterns),
                ..
            })) => {
                let (level, settings) = self.registry.settings();
                config::reply(&patterns, &self.registry, Some((level, &settings)))
            }
            Ok(other) => unreachable!("`check_queued` refuses {other:?}"),
            Err(error) => error.into(),
        }
    }
}

/// Also between MULTI and EXEC.
fn acts_at_once(row: &Command) -> bool {
    use ServerCommand::{Discard, Exec, Multi, Quit, Reset, Watch};
    matches!(
        row.run,
        Run::Server(Discard | Exec | Multi | Quit | Reset | Watch)
    )
}

/// Refuses what the connection can't answer alone and at once.
fn check_queued(row: &Command, words: &[Bytes]) -> Result<(), Error> {
    use ServerCommand::{
        Client, Config, Flotilla, Hello, Info, Monitor, Subscribe, Unsubscribe, Wait, WaitAof,
    };
    let refused = || Err(Error::new("this command can't be part of a transaction"));
    match row.run {
        Run::Server(Client) if is_unblock(&words[1..]) => refused(),
        Run::Server(Config) if words[1].eq_ignore_ascii_case(b"GET") => Ok(()),
        Run::Server(
            Config | Flotilla | Hello | Info | Monitor | Subscribe(_) | Unsubscribe(_) | Wait
            | WaitAof,
        ) => refused(),
        _ => Ok(()),
    }
}

pub fn plain(answer: Answer, version: Version) -> Bytes {
    let reply = match answer {
        Answer::Reply(reply) => return reply,
        Answer::Configured => Value::OK,
        Answer::Refused(refusal) => Error::from(refusal).into(),
        other => Error::new(format_args!("unexpected answer {other:?}")).into(),
    };
    reply.encoded(version)
}

fn no_password() -> Error {
    Error("NOAUTH Authentication required.".into())
}

/// It stands in a line of CLIENT LIST.
fn name(given: &[u8]) -> Result<String, Error> {
    match given.len() <= MAX_NAME_BYTES && given.iter().all(u8::is_ascii_graphic) {
        true => Ok(String::from_utf8_lossy(given).into()),
        false => Err(Error::new(format_args!(
            "a name has no spaces or special characters, and at most {MAX_NAME_BYTES} bytes are accepted"
        ))),
    }
}

/// The connection fills in the entry, once its earlier commands are answered.
fn wait(args: &[Bytes]) -> Result<Request, Error> {
    let [local @ .., replicas, timeout] = args else {
        return Err(Error::syntax());
    };
    if local.iter().any(|local| !matches!(&local[..], b"0" | b"1")) {
        return Err(Error::new("value is out of range, must be 0 or 1"));
    }
    let timeout =
        u64::try_from(integer(timeout)?).map_err(|_| Error::new("timeout is negative"))?;
    let until = Instant::now()
        .checked_add(Duration::from_millis(timeout))
        .filter(|_| timeout > 0);
    let wait = Wait {
        replicas: integer(replicas)?,
        until,
        names_local: !local.is_empty(),
    };
    Ok(Request::read(
        Operation::Read(Query::Copies(Index::ZERO)),
        Purpose::Wait(wait),
    ))
}
