//! The server's part of a connection: its password, its name, and the commands about this server.

use super::registry::{Client, Registry, protocol};
use super::{REDIS_VERSION, config};
use crate::backup::Backup;
use crate::cluster::control_message::AdminCommand;
use crate::inbox::{Event, Inquiry, ReplyHandle};
use crate::security::passwords::Right;
use bytes::Bytes;
use flotilla_cache::{NamedSettings, RedisCommand};
use flotilla_client::{Caller, ConnectionHost, ConnectionState, Finished, Handled};
use flotilla_redis::{
    Command, Error, Outcome, ServerCommand, Value, Version, integer, number, quoted,
};
use flotilla_types::Level;
use std::sync::Arc;
use std::time::Duration;
use tracing::warn;

const MAX_NAME_BYTES: usize = 1 << 10;

/// After this many wrong passwords, the connection is closed.
const MAX_WRONG_PASSWORDS: u32 = 5;

#[derive(Debug)]
pub struct ConnectedClient {
    registry: Arc<Registry>,
    pub client: Arc<Client>,
    /// What the client may do. It is `None` until the client has given a password.
    right: Option<Right>,
    wrong_passwords: u32,
    /// The name of its latest command.
    latest: &'static str,
    /// The backup that it fetches.
    pub backup: Option<Box<Backup>>,
}

impl ConnectionHost for ConnectedClient {
    fn run(
        &mut self,
        command: ServerCommand,
        args: &[Bytes],
        caller: &mut Caller,
    ) -> Result<Handled, Error> {
        let reply = match command {
            ServerCommand::Auth => self.auth(args).map(|()| Value::OK),
            ServerCommand::Client => self.client_command(args, caller.state),
            ServerCommand::Config
                if args.len() == 1 && args[0].eq_ignore_ascii_case(b"RESETSTAT") =>
            {
                self.registry.counts.reset();
                return Ok(self.inquire(Inquiry::ResetStats, caller));
            }
            ServerCommand::Config => return config::config(args, &self.registry, caller),
            ServerCommand::Flotilla => return self.operator_command(args, caller),
            ServerCommand::Hello => self.hello(args, caller),
            ServerCommand::Info => return Ok(self.inquire(Inquiry::Info(args.to_vec()), caller)),
            ServerCommand::Monitor => {
                self.registry.start_monitor(&self.client);
                Ok(Value::OK)
            }
            ServerCommand::Slowlog => self.registry.slowlog.command(args),
            other => unreachable!("the core runs {other:?}"),
        };

        if self.wrong_passwords >= MAX_WRONG_PASSWORDS {
            caller.closes = true;
            warn!(
                client = %self.client.address, attempts = MAX_WRONG_PASSWORDS,
                event = "authentication-failed",
                "client connection closed: too many wrong passwords"
            );
        }
        reply.map(Handled::Reply)
    }

    fn settings(&self, patterns: &[Bytes], level: Level, all: &NamedSettings) -> Value {
        config::reply(patterns, &self.registry, Some((level, all)))
    }

    fn is_only_sentinel(&self) -> bool {
        self.client.port.only_sentinel
    }

    fn admit(&mut self, row: &'static Command, command: &RedisCommand) -> Result<(), Error> {
        self.latest = row.name;
        self.check_right(row, &command.words)?;
        self.registry.begun(&self.client, command);
        Ok(())
    }

    fn finished(&mut self, finished: Finished<'_>) {
        let Finished { reply, took, .. } = finished;
        if let Some(command) = finished.command {
            let took = Duration::from_micros(took.as_micros());
            self.registry.finished(&self.client, command, reply, took);
        }
        if reply.starts_with(b"-") {
            self.registry.counts.errors.add(1);
        }
    }

    fn reset(&mut self) {
        self.set_right(self.registry.passwords.first_right());
        self.backup = None;
        self.client.details().name.clear();
        self.registry.budget.set_spared(self.client.id.0, false);
        self.registry.stop_monitor(&self.client);
    }
}

impl Drop for ConnectedClient {
    fn drop(&mut self) {
        self.registry.remove(&self.client);
    }
}

impl ConnectedClient {
    pub fn new(registry: Arc<Registry>, client: Arc<Client>) -> ConnectedClient {
        ConnectedClient {
            right: registry.passwords.first_right(),
            wrong_passwords: 0,
            latest: "NULL",
            backup: None,
            registry,
            client,
        }
    }

    /// Tells whether the client still has to give a password.
    pub fn needs_auth(&self) -> bool {
        self.right.is_none()
    }

    /// Updates what CLIENT LIST shows about this connection.
    pub fn publish(&self, state: ConnectionState) {
        let mut details = self.client.details();
        details.state = state;
        details.latest = self.latest;
    }

    fn set_right(&mut self, right: Option<Right>) {
        self.right = right;
        self.client.details().right = right;
    }

    /// Passes an inquiry to the main loop, which replies later.
    fn inquire(&self, inquiry: Inquiry, caller: &Caller) -> Handled {
        let inbox = &self.registry.inbox;
        let handle = ReplyHandle {
            command: caller.command,
            inbox: inbox.clone(),
        };
        inbox.send(Event::Inquiry(inquiry, handle));
        Handled::Later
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

    /// Runs AUTH. The password alone decides the right. If none is set, there is only the default
    /// user, who needs none.
    fn auth(&mut self, args: &[Bytes]) -> Result<(), Error> {
        let right = match (args, self.registry.passwords.are_set()) {
            ([_], false) => {
                return Err(Error::new(
                    "AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?",
                ));
            }
            ([user, _], false) if user == "default" => self.right,
            ([_, _], false) => None,
            ([password] | [_, password], true) => self.registry.passwords.right_of(password),
            _ => return Err(Error::syntax()),
        };
        if right.is_none() {
            self.wrong_passwords += u32::from(self.registry.passwords.are_set());
            return Err(wrong_password());
        }
        if right < Some(Right::Operate) {
            self.registry.stop_monitor(&self.client);
        }
        self.set_right(right);
        Ok(())
    }

    fn operator_command(&mut self, args: &[Bytes], caller: &Caller) -> Result<Handled, Error> {
        let node = |word: &Bytes| {
            u32::try_from(integer(word)?)
                .ok()
                .filter(|node| *node > 0)
                .ok_or_else(|| Error::new("servers are numbered from 1"))
        };

        let inquiry = match (&args[0].to_ascii_uppercase()[..], &args[1..]) {
            (b"STATUS", []) => Inquiry::Status,
            (b"RECORD", args) => Inquiry::Record(args.to_vec()),
            (b"TRANSFER", to @ ([] | [_])) => {
                Inquiry::AdminCommand(AdminCommand::Transfer(to.first().map(node).transpose()?))
            }
            (b"CHANGE", changes @ [_, ..]) if changes.len() % 2 == 0 => {
                let mut add = Vec::new();
                let mut remove = Vec::new();
                for [verb, given] in changes.as_chunks().0 {
                    match &verb.to_ascii_uppercase()[..] {
                        b"ADD" => add.push(node(given)?),
                        b"REMOVE" => remove.push(node(given)?),
                        _ => return Err(Error::syntax()),
                    }
                }
                Inquiry::AdminCommand(AdminCommand::Change { add, remove })
            }
            (b"BACKUP", []) => Inquiry::Backup(caller.written),
            (b"BACKUP", [next]) if next.eq_ignore_ascii_case(b"NEXT") => {
                let piece = self.backup.as_mut().and_then(Iterator::next);
                if piece.is_none() {
                    self.backup = None;
                }
                return Ok(Handled::Reply(piece.into()));
            }
            _ => return Err(Error::subcommand("flotilla", &args[0])),
        };
        Ok(self.inquire(inquiry, caller))
    }

    fn hello(&mut self, args: &[Bytes], caller: &mut Caller) -> Outcome {
        let version = match args.first().map(|word| number(word)) {
            None => caller.version,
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
        // Read all options before applying any, so that a HELLO that fails changes nothing.
        let mut credentials = None;
        let mut new_name = None;
        while let Some(option) = options.split_off_first() {
            match &option.to_ascii_uppercase()[..] {
                b"AUTH" if options.len() >= 2 => {
                    credentials = options.split_off(..2);
                }
                b"SETNAME" if !options.is_empty() => {
                    new_name = options
                        .split_off_first()
                        .map(|word| name(word))
                        .transpose()?;
                }
                _ => {
                    return Err(Error::new(format_args!(
                        "Syntax error in HELLO option '{}'",
                        quoted(option)
                    )));
                }
            }
        }

        if let Some(credentials) = credentials {
            self.auth(credentials)?;
        }
        self.right.ok_or_else(no_password)?;
        if let Some(name) = new_name {
            self.client.details().name = name;
        }
        caller.version = version;

        // Even a follower calls itself master, because every server accepts writes.
        let role = if self.is_only_sentinel() {
            "sentinel"
        } else {
            "master"
        };
        Ok(Value::fields([
            ("server", Value::text("flotilla")),
            ("version", Value::text(REDIS_VERSION)),
            ("proto", protocol(version).into()),
            ("id", self.client.id.0.into()),
            ("mode", Value::text(self.client.port.mode())),
            ("role", Value::text(role)),
            ("modules", Value::Array(Vec::new())),
            ("flotilla_version", Value::text(env!("CARGO_PKG_VERSION"))),
        ]))
    }

    fn client_command(&mut self, args: &[Bytes], state: ConnectionState) -> Outcome {
        self.publish(state);
        let client = &self.client;
        let registry = &self.registry;

        match (&args[0].to_ascii_uppercase()[..], &args[1..]) {
            (b"ID", []) => return Ok(client.id.0.into()),
            (b"INFO", []) => return Ok(Value::Verbatim(*b"txt", registry.describe(client).into())),
            (b"LIST", filters) => return registry.list(self.right, filters),
            (b"KILL", filters) => return registry.kill(client, filters),
            (b"GETNAME", []) => {
                return Ok(Some(client.details().name.clone())
                    .filter(|name| !name.is_empty())
                    .map_or(Value::Nil, Value::text));
            }
            (b"NO-EVICT", [switch]) => match &switch.to_ascii_uppercase()[..] {
                switch @ (b"ON" | b"OFF") => {
                    registry.budget.set_spared(client.id.0, switch == b"ON")
                }
                _ => return Err(Error::syntax()),
            },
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
}

pub(super) fn wrong_password() -> Error {
    Error("WRONGPASS invalid username-password pair or user is disabled.".into())
}

pub(super) fn no_password() -> Error {
    Error("NOAUTH Authentication required.".into())
}

/// Checks the name of a client or library, which must fit into a line of CLIENT LIST.
fn name(given: &[u8]) -> Result<String, Error> {
    if given.len() <= MAX_NAME_BYTES && given.iter().all(u8::is_ascii_graphic) {
        Ok(String::from_utf8_lossy(given).into())
    } else {
        Err(Error::new(format_args!(
            "a name has no spaces or special characters, and at most {MAX_NAME_BYTES} bytes are accepted"
        )))
    }
}
