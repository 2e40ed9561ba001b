//! What the connections of one server share: who is connected, and what they have done.

mod kill;
mod list;
mod monitor;

use super::budget::Budget;
use super::slowlog::Slowlog;
use crate::counters::{Counter, Histogram};
use crate::inbox::{Inbox, ToSocket};
use crate::security::passwords::{Passwords, Right, public_words};
use crate::settings::client_timeouts::Timeouts;
use crate::system::lock;
use bytes::Bytes;
use flotilla_client::{ConnectionId, ConnectionState};
use flotilla_redis::{COMMANDS, Command, Version};
use flotilla_replica::Consistency;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::AtomicBool;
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
    /// [`Event::BacklogAccepted`](crate::inbox::Event::BacklogAccepted).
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

    pub fn all(&self) -> Vec<Arc<Client>> {
        lock(&self.clients).values().cloned().collect()
    }
}

pub fn protocol(version: Version) -> i64 {
    match version {
        Version::Resp2 => 2,
        Version::Resp3 => 3,
    }
}

/// Returns the words that MONITOR and SLOWLOG may show.
fn shown_words(words: &[Bytes]) -> &[Bytes] {
    public_words(words)
        .and_then(|count| words.get(..count))
        .unwrap_or(words)
}
