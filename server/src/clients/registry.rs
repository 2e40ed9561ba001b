//! What the connections of one server share: who is connected, who monitors, and what they have
//! done.

use super::budget::Budget;
use super::slowlog::Slowlog;
use crate::counters::{Counter, Histogram};
use crate::inbox::{Event, Inbox, ToSocket};
use crate::security::passwords::{Passwords, Right, public_words};
use crate::settings::client_timeouts::Timeouts;
use crate::system::clock::calendar;
use crate::system::lock;
use bytes::Bytes;
use flotilla_cache::RedisCommand;
use flotilla_client::{ConnectionId, ConnectionState};
use flotilla_redis::{COMMANDS, Command, Error, Outcome, Value, Version, integer, quoted};
use flotilla_replica::Consistency;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;
use tokio::sync::mpsc::UnboundedSender;

#[derive(Debug)]
pub struct Registry {
    pub address: SocketAddr,
    pub maxclients: u64,
    reads: Consistency,
    pub budget: Arc<Budget>,
    pub timeouts: Mutex<Timeouts>,
    pub slowlog: Slowlog,
    pub passwords: Passwords,
    pub counts: Counts,
    pub inbox: Inbox,
    /// Each permit asks the listener to accept its whole backlog, and to send
    /// [`Event::BacklogAccepted`].
    pub backlogs: Semaphore,
    clients: Mutex<BTreeMap<ConnectionId, Arc<Client>>>,
    monitors: Mutex<BTreeMap<ConnectionId, Arc<Client>>>,
    has_monitors: AtomicBool,
}

/// Statistics since the start, or since CONFIG RESETSTAT.
#[derive(Debug, Default)]
pub struct Counts {
    pub connections: Counter,
    pub rejected_connections: Counter,
    pub input_bytes: Counter,
    pub output_bytes: Counter,
    pub errors: Counter,
    pub durations: Histogram,
    /// The counts for each command, in the order of the command table.
    pub commands: Vec<CommandCounts>,
}

#[derive(Debug, Default)]
pub struct CommandCounts {
    pub calls: Counter,
    pub failed: Counter,
    /// How long their clients waited.
    pub micros: Counter,
}

/// A port for clients.
#[derive(Clone, Copy, Debug)]
pub struct ClientPort {
    pub address: SocketAddr,
    pub only_sentinel: bool,
}

impl ClientPort {
    /// Returns the mode that HELLO and INFO report at this port.
    pub fn mode(self) -> &'static str {
        if self.only_sentinel {
            "sentinel"
        } else {
            "standalone"
        }
    }
}

/// A connection, as the others see it.
#[derive(Debug)]
pub struct Client {
    pub id: ConnectionId,
    pub address: SocketAddr,
    pub port: ClientPort,
    connected: Instant,
    pub socket: UnboundedSender<ToSocket>,
    details: Mutex<Details>,
}

#[derive(Debug)]
pub struct Details {
    pub name: String,
    /// The name and the version of the client's library.
    pub library: [String; 2],
    /// What its password allows. `None` until it has given one.
    pub right: Option<Right>,
    pub state: ConnectionState,
    /// The connection's memory in bytes, including the buffers of its socket's task.
    pub memory: usize,
    /// The name of its latest command.
    pub latest: &'static str,
    /// When its latest command came.
    pub active_at: Instant,
}

impl Client {
    pub fn details(&self) -> MutexGuard<'_, Details> {
        lock(&self.details)
    }

    pub fn is_subscribed(&self) -> bool {
        self.details().state.subscriptions != [0; 3]
    }
}

impl Counts {
    /// Resets the counters that INFO shows.
    pub fn reset(&self) {
        let own = [
            &self.connections,
            &self.rejected_connections,
            &self.input_bytes,
            &self.output_bytes,
            &self.errors,
        ];
        let of_commands = self
            .commands
            .iter()
            .flat_map(|command| [&command.calls, &command.failed, &command.micros]);
        of_commands.chain(own).for_each(Counter::reset);
    }

    pub fn commands_processed(&self) -> u64 {
        self.commands.iter().map(|counts| counts.calls.get()).sum()
    }
}

impl Registry {
    pub fn new(
        address: SocketAddr,
        maxclients: u64,
        reads: Consistency,
        budget: Arc<Budget>,
        passwords: Passwords,
        inbox: Inbox,
    ) -> Arc<Registry> {
        let commands = COMMANDS.iter().map(|_| CommandCounts::default()).collect();
        Arc::new(Registry {
            address,
            maxclients,
            reads,
            budget,
            passwords,
            slowlog: Slowlog::new(),
            timeouts: Mutex::default(),
            counts: Counts {
                commands,
                ..Counts::default()
            },
            inbox,
            backlogs: Semaphore::new(0),
            clients: Mutex::default(),
            monitors: Mutex::default(),
            has_monitors: false.into(),
        })
    }

    /// Returns the value of the setting `reads`.
    pub fn read_mode(&self) -> &'static str {
        match self.reads {
            Consistency::Quorum => "quorum",
            Consistency::Lease => "lease",
            Consistency::Stale => "stale",
        }
    }

    pub fn connections(&self) -> usize {
        lock(&self.clients).len()
    }

    pub fn add(
        &self,
        id: ConnectionId,
        address: SocketAddr,
        port: ClientPort,
        socket: UnboundedSender<ToSocket>,
    ) -> Arc<Client> {
        let connected = Instant::now();
        let details = Mutex::new(Details {
            name: String::new(),
            library: Default::default(),
            state: ConnectionState::default(),
            memory: 0,
            latest: "NULL",
            right: self.passwords.first_right(),
            active_at: connected,
        });
        let client = Arc::new(Client {
            id,
            address,
            port,
            connected,
            socket,
            details,
        });

        self.counts.connections.add(1);
        lock(&self.clients).insert(id, Arc::clone(&client));
        client
    }

    pub fn remove(&self, client: &Client) {
        self.stop_monitor(client);
        lock(&self.clients).remove(&client.id);
    }

    pub fn set_timeouts(&self, timeouts: Timeouts) {
        *lock(&self.timeouts) = timeouts;
        for client in self.all() {
            // Sending fails only if the client has left.
            let _ = client.socket.send(ToSocket::IdleTimeout(timeouts.idle()));
        }
    }

    pub fn is_monitor(&self, client: &Client) -> bool {
        lock(&self.monitors).contains_key(&client.id)
    }

    pub fn start_monitor(&self, client: &Arc<Client>) {
        lock(&self.monitors).insert(client.id, Arc::clone(client));
        self.has_monitors.store(true, Relaxed);
    }

    pub fn stop_monitor(&self, client: &Client) {
        let mut monitors = lock(&self.monitors);
        monitors.remove(&client.id);
        self.has_monitors.store(!monitors.is_empty(), Relaxed);
    }

    /// Shows a command to the clients that have sent MONITOR.
    pub fn begun(&self, client: &Client, command: &RedisCommand) {
        if !self.has_monitors.load(Relaxed) {
            return;
        }

        let now = calendar().0;
        let mut line = format!(
            "{}.{:06} [{} {}]",
            now / 1_000_000,
            now % 1_000_000,
            command.database,
            client.address
        );
        for word in shown_words(&command.words) {
            line += &format!(
                " \"{}\"",
                word.escape_ascii().to_string().replace("\\'", "'")
            );
        }

        let line = Value::Status(line.into()).encoded(Version::Resp2);
        for monitor in lock(&self.monitors).keys() {
            self.inbox.send(Event::Monitored(*monitor, line.clone()));
        }
    }

    /// Counts a command with its reply.
    pub fn finished(
        &self,
        client: &Client,
        (row, words): (&Command, &[Bytes]),
        reply: &[u8],
        took: Duration,
    ) {
        let counts = &self.counts.commands[row.number()];
        counts.calls.add(1);
        self.counts.durations.add(took);
        counts.micros.add(took.as_micros() as u64);
        if reply.starts_with(b"-") {
            counts.failed.add(1);
        }

        if self.slowlog.is_slow(took) {
            self.slowlog.add(
                shown_words(words),
                took,
                client.address,
                &client.details().name,
            );
        }
    }

    /// Formats a line of CLIENT LIST.
    pub fn describe(&self, client: &Client) -> String {
        let monitors = self.is_monitor(client);
        let is_subscribed = client.is_subscribed();
        let Details {
            name,
            library: [library, release],
            state:
                ConnectionState {
                    database,
                    version,
                    queued,
                    is_blocked,
                    no_touch,
                    is_tracking,
                    subscriptions: [channels, patterns, shards],
                    ..
                },
            memory,
            latest: command,
            active_at: at,
            right: _,
        } = &*client.details();

        let flags = [
            (monitors, 'O'),
            (is_subscribed, 'P'),
            (queued.is_some(), 'x'),
            (*is_blocked, 'b'),
            (*is_tracking, 't'),
            (self.budget.spares(client.id.0), 'e'),
            (*no_touch, 'T'),
        ];
        let flags = String::from_iter(flags.iter().filter(|(has, _)| *has).map(|(_, flag)| flag));
        format!(
            "id={} addr={} laddr={} name={name} age={} idle={} flags={} db={database} sub={channels} psub={patterns} ssub={shards} multi={} \
             qbuf=0 qbuf-free=0 argv-mem=0 obl=0 oll=0 omem=0 tot-mem={memory} cmd={command} user=default resp={} \
             lib-name={library} lib-ver={release}\n",
            client.id.0,
            client.address,
            client.port.address,
            client.connected.elapsed().as_secs(),
            at.elapsed().as_secs(),
            if flags.is_empty() { "N" } else { &flags },
            queued.map_or(-1, |count| count as i64),
            protocol(*version),
        )
    }

    pub fn all(&self) -> Vec<Arc<Client>> {
        lock(&self.clients).values().cloned().collect()
    }

    /// Answers CLIENT LIST for a client with this right. Only an operator sees operators, and the
    /// connections without a password, which may be about to give an operator's.
    pub fn list(&self, right: Option<Right>, args: &[Bytes]) -> Outcome {
        let mut clients = self.all();
        if right < Some(Right::Operate) {
            clients.retain(|client| {
                matches!(client.details().right, Some(Right::Read | Right::Write))
            });
        }

        match args {
            [] => {}
            [option, kind] if option.eq_ignore_ascii_case(b"TYPE") => {
                keep_type(&mut clients, kind)?
            }
            [option, ids @ ..] if option.eq_ignore_ascii_case(b"ID") && !ids.is_empty() => {
                let ids = ids
                    .iter()
                    .map(|id| integer(id))
                    .collect::<Result<std::collections::BTreeSet<_>, _>>()?;
                clients.retain(|client| ids.contains(&client.id.0));
            }
            _ => return Err(Error::syntax()),
        }
        Ok(Value::Verbatim(
            *b"txt",
            clients
                .iter()
                .map(|client| self.describe(client))
                .collect::<String>()
                .into(),
        ))
    }

    /// Runs CLIENT KILL with an address alone, or with filters.
    pub fn kill(&self, asker: &Client, args: &[Bytes]) -> Outcome {
        let mut clients = self.all();
        let mut spares_asker = args.len() > 1;
        let is_at = |address: SocketAddr, given: &Bytes| address.to_string() == *given;
        match args.as_chunks() {
            ([], [address]) => clients.retain(|client| is_at(client.address, address)),
            (filters @ [_, ..], []) => {
                for [name, value] in filters {
                    match (
                        &name.to_ascii_uppercase()[..],
                        &value.to_ascii_lowercase()[..],
                    ) {
                        (b"ID", id) => {
                            let id = integer(id)?;
                            clients.retain(|client| client.id.0 == id);
                        }
                        (b"MAXAGE", age) => {
                            let age = integer(age)?;
                            clients.retain(|client| {
                                client.connected.elapsed().as_secs() as i64 >= age
                            });
                        }
                        (b"ADDR", _) => clients.retain(|client| is_at(client.address, value)),
                        (b"LADDR", _) => clients.retain(|client| is_at(client.port.address, value)),
                        (b"TYPE", kind) => keep_type(&mut clients, kind)?,
                        (b"USER", b"default") => {}
                        (b"USER", _) => {
                            return Err(Error::new(format_args!(
                                "No such user '{}'",
                                quoted(value)
                            )));
                        }
                        (b"SKIPME", answer @ (b"yes" | b"no")) => spares_asker = answer == b"yes",
                        _ => return Err(Error::syntax()),
                    }
                }
            }
            _ => return Err(Error::syntax()),
        }

        clients.retain(|client| !spares_asker || client.id != asker.id);
        for client in &clients {
            self.remove(client);
            self.inbox.send(Event::Killed(client.id));
        }
        match (args.len(), clients.len()) {
            (1, 0) => Err(Error::new("No such client")),
            (1, _) => Ok(Value::OK),
            (_, killed) => Ok(killed.into()),
        }
    }
}

pub fn protocol(version: Version) -> i64 {
    match version {
        Version::Resp2 => 2,
        Version::Resp3 => 3,
    }
}

fn keep_type(clients: &mut Vec<Arc<Client>>, kind: &[u8]) -> Result<(), Error> {
    match &kind.to_ascii_lowercase()[..] {
        b"normal" => clients.retain(|client| !client.is_subscribed()),
        b"pubsub" => clients.retain(|client| client.is_subscribed()),
        b"master" | b"replica" | b"slave" => clients.clear(),
        _ => {
            return Err(Error::new(format_args!(
                "Unknown client type '{}'",
                quoted(kind)
            )));
        }
    }
    Ok(())
}

/// Returns the words that MONITOR and SLOWLOG may show.
fn shown_words(words: &[Bytes]) -> &[Bytes] {
    public_words(words)
        .and_then(|count| words.get(..count))
        .unwrap_or(words)
}
