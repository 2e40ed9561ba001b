//! Keeps the latest commands that each client has sent by the action `send`, with what has become
//! of them. [`Commands`] decides that, as it does for a run's summary.
//!
//! This is part of the timeline's checkpoints, so it stays small: a client's commands are forgotten
//! when it sends another, unless one of them is unresolved or may be retried.

mod subscriber;

pub use subscriber::{Published, Subscriber};

use crate::cluster::key::Key;
use crate::commands::{Applied, Commands, Effect, Reader, Record, Seen, What};
use crate::frame::cache::value_text;
use crate::frame::stage::caches::newest_state;
use bytes::Bytes;
use flotilla_redis::Flag;
use flotilla_replica::ClientId;
use flotilla_sim::{Action, Cause, ConnectionEvent, Step, Traffic, World};
use flotilla_types::{Instant, SmallMap, SmallSet};
use std::collections::VecDeque;
use std::sync::Arc;

#[derive(Clone, Debug, Default)]
pub struct LatestCommands(SmallMap<ClientId, Arc<ClientCommands>>);

#[derive(Clone, Debug)]
pub struct ClientCommands {
    pub client: ClientId,
    /// The commands that have needed the cluster, oldest first. A transaction is its EXEC.
    pub sent: Vec<SentCommand>,
    pub subscriber: Option<Subscriber>,
    reader: Reader,
    commands: Commands,
    /// The lines that have not left the client yet, each as its connection and its action's number.
    unsent: VecDeque<(u32, usize)>,
    /// The connections on which a `send` has been used.
    connections: SmallSet<u32>,
    /// Those of them whose next transaction is under WATCH.
    watching: SmallSet<u32>,
}

#[derive(Clone, Debug)]
pub struct SentCommand {
    /// Its id in [`Commands`].
    id: usize,
    /// The number of its action in the scenario, from 1.
    pub action: usize,
    pub connection: u32,
    pub database: u8,
    /// The command, or all of a transaction's from MULTI to EXEC.
    pub lines: Vec<Vec<Bytes>>,
    pub keys: Vec<Key>,
    /// The value that its first key had when it was sent. `None` if no server could tell.
    pub value_before: Option<KeyValue>,
    pub sent: Instant,
    pub writes: bool,
    /// Whether it removes an element, which then exists only in its reply.
    pub pops: bool,
    pub is_watched: bool,
    pub seen: Seen,
    pub effect: Effect,
    /// The result of its entry, unless the client has got that.
    pub undelivered: Option<Bytes>,
    pub abort: Option<Abort>,
    /// When `seen` or `effect` last changed.
    pub changed_at: Instant,
}

/// A key's value in one line, or `None` if it doesn't exist.
pub type KeyValue = Option<String>;

/// Why an EXEC has run none of its commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Abort {
    /// This key has changed since WATCH.
    Changed(Key),
    /// This command got an error instead of being queued.
    NotQueued(Vec<Bytes>),
}

/// Returns a key's value in the most up-to-date cache, if a server runs.
#[must_use]
pub fn value_of(world: &World, key: &Key) -> Option<KeyValue> {
    Some(key.get(newest_state(world)?.cache).map(value_text))
}

impl LatestCommands {
    pub fn observe(&mut self, world: &World, step: &Step) {
        if let Cause::Action(action) = &step.cause
            && let Action::Send {
                client,
                lines,
                connection,
                ..
            } = &**action
        {
            let new = || ClientCommands::new(*client).into();
            let own = Arc::make_mut(self.0.get_or_insert_with(*client, new));
            own.on_action(world, *connection, lines.len());
        }

        for own in self.0.values_mut() {
            if !own.is_idle() || step.traffic().any(|event| own.has_used(event)) {
                Arc::make_mut(own).observe(world, step);
            }
        }
    }

    /// Returns the last command that an action has sent. `action` is its number in the scenario.
    #[must_use]
    pub fn find(&self, client: ClientId, action: usize) -> Option<&SentCommand> {
        let mut sent = self.0.get(&client)?.sent.iter();
        sent.rfind(|command| command.action == action)
    }

    pub fn all(&self) -> impl Iterator<Item = &ClientCommands> {
        self.0.values().map(Arc::as_ref)
    }
}

impl SentCommand {
    /// Tells whether its client still waits, or it may still be applied.
    #[must_use]
    pub fn is_unresolved(&self) -> bool {
        self.seen == Seen::Nothing || self.effect == Effect::Undecided
    }

    fn is_same_as(&self, other: &SentCommand) -> bool {
        let is_same = |(own, other): (&Vec<Bytes>, &Vec<Bytes>)| {
            own[0].eq_ignore_ascii_case(&other[0]) && own[1..] == other[1..]
        };
        self.database == other.database
            && self.lines.len() == other.lines.len()
            && self.lines.iter().zip(&other.lines).all(is_same)
    }
}

impl ClientCommands {
    fn new(client: ClientId) -> ClientCommands {
        ClientCommands {
            client,
            sent: Vec::new(),
            subscriber: None,
            reader: Reader::of_client(client),
            commands: Commands::default(),
            unsent: VecDeque::new(),
            connections: SmallSet::new(),
            watching: SmallSet::new(),
        }
    }

    /// Returns a write and the attempts that it repeats, oldest first. Those are the equal writes
    /// just before it whose failure invited a retry.
    #[must_use]
    pub fn attempts<'a>(&'a self, last: &'a SentCommand) -> Vec<&'a SentCommand> {
        let earlier = self.sent.iter().rev();
        let repeated = earlier
            .filter(|other| other.writes && other.id < last.id)
            .take_while(|other| {
                other.is_same_as(last) && other.seen.invites_retry() && other.sent < last.sent
            });
        let mut attempts = Vec::from_iter([last].into_iter().chain(repeated));
        attempts.reverse();
        attempts
    }

    /// Tells whether only the client's own traffic can change anything here.
    fn is_idle(&self) -> bool {
        self.unsent.is_empty()
            && self.subscriber.is_none()
            && !self.sent.iter().any(SentCommand::is_unresolved)
    }

    fn has_used(&self, event: &ConnectionEvent) -> bool {
        event.client == self.client && self.connections.contains(&event.connection)
    }

    fn on_action(&mut self, world: &World, connection: u32, lines: usize) {
        if self.is_idle() {
            self.reader = Reader::of_client(self.client);
        }
        let last_write = self.sent.iter().rfind(|command| command.writes);
        let is_needed = self.sent.iter().any(SentCommand::is_unresolved)
            || last_write.is_some_and(|write| write.seen.invites_retry())
            || self.commands.has_open_transaction();
        if !is_needed {
            self.sent.clear();
            self.commands = Commands::default();
        }

        self.connections.insert(connection);
        let line = (connection, world.actions_done());
        self.unsent.extend(std::iter::repeat_n(line, lines));
    }

    fn observe(&mut self, world: &World, step: &Step) {
        let mut records = Vec::new();
        self.reader.read(world, step, |record| records.push(record));
        for record in records {
            self.on_record(world, record);
        }
        let client = self.client;
        for event in step.traffic().filter(|event| event.client == client) {
            self.commands.on_traffic(step, event);
            self.on_traffic(world, event);
        }
        self.commands.settle(world, Instant::ZERO);

        // The remaining lines were refused or dropped, unless their client still holds them back.
        self.unsent
            .retain(|(connection, _)| world.held_lines(client, *connection).is_some());

        for sent in &mut self.sent {
            let command = &self.commands.all[sent.id];
            let fate = (command.seen(), command.effect(step.time));
            if fate != (sent.seen.clone(), sent.effect) {
                sent.changed_at = step.time;
            }
            (sent.seen, sent.effect) = fate;
            sent.undelivered.clone_from(&command.result);
        }
        // A server answers commands such as PING and MULTI by itself, at once.
        self.sent.retain(|sent| {
            let is_at_once = sent.sent == step.time && sent.seen != Seen::Nothing;
            !is_at_once || sent.writes || sent.abort.is_some()
        });
    }

    fn on_record(&mut self, world: &World, record: Record) {
        let What::Applied(index, applied) = record.what else {
            return;
        };
        if let Some(subscriber) = &mut self.subscriber {
            subscriber.on_applied(world, index, &applied);
        }
        if applied.origin.is_some() {
            self.note_changed_key(&applied);
            self.commands.apply((index, record.time), &applied);
        }
    }

    /// Tells the open transaction under WATCH which key has aborted it, if this entry says so.
    fn note_changed_key(&mut self, applied: &Applied) {
        let mut open = self.sent.iter_mut().filter(|sent| sent.is_unresolved());
        if let Some(key) = &applied.changed_key
            && let Some(exec) = open.find(|sent| sent.is_watched && sent.abort.is_none())
        {
            exec.abort = Some(Abort::Changed(key.clone()));
        }
    }

    fn on_traffic(&mut self, world: &World, event: &ConnectionEvent) {
        let connection = event.connection;
        if let Some(subscriber) = &mut self.subscriber
            && !subscriber.on_traffic(world.now(), event)
        {
            self.subscriber = None;
        }

        match &event.traffic {
            Traffic::Sent(_) => {
                let line = self.unsent.iter().position(|(own, _)| *own == connection);
                if let Some((_, action)) = line.and_then(|line| self.unsent.remove(line)) {
                    self.add_latest(world, connection, action);
                }
            }
            Traffic::Closed(_) => {
                self.watching.remove(&connection);
            }
            _ => {}
        }
    }

    /// Lists the command that `commands` has just got, unless it is only queued.
    fn add_latest(&mut self, world: &World, connection: u32, action: usize) {
        let all = &self.commands.all;
        let Some((id, command)) = all.iter().enumerate().next_back() else {
            return;
        };
        let name = command.row().map_or("", |row| row.name);
        if self.commands.is_queued(id) {
            return;
        }

        let is_watched = name == "exec" && self.watching.contains(&connection);
        match name {
            "watch" => {
                self.watching.insert(connection);
            }
            "exec" | "discard" | "unwatch" | "reset" => {
                self.watching.remove(&connection);
            }
            "subscribe" | "psubscribe" | "ssubscribe" => {
                let new = || Subscriber::new(self.client, connection);
                self.subscriber.get_or_insert_with(new);
            }
            _ => {}
        }

        let queued = || command.queued.iter().map(|id| &all[*id]);
        let mut lines = Vec::from_iter(queued().chain([command]).map(|own| own.words.clone()));
        if !command.queued.is_empty() {
            lines.insert(0, vec!["MULTI".into()]);
        }
        let state = world.connection(self.client, connection);
        let database = state.map_or(0, |state| state.database);
        let keys = queued().chain([command]).flat_map(|own| own.keys());
        let keys = Vec::from_iter(keys.map(|key| Key { database, ..key }));

        // A command that moves an element has a second key, and one of a stream keeps it pending.
        let pops = command.row().is_some_and(|row| {
            row.flags.contains(&Flag::Takes) && name.contains("pop") && !name.contains("push")
        });
        let not_queued = queued().find(|own| own.row().is_none() || own.error().is_some());
        self.sent.push(SentCommand {
            id,
            action,
            connection,
            database,
            lines,
            value_before: keys.first().and_then(|key| value_of(world, key)),
            keys,
            sent: world.now(),
            writes: command.writes,
            pops,
            is_watched,
            seen: Seen::Nothing,
            effect: Effect::Undecided,
            undelivered: None,
            abort: not_queued.map(|own| Abort::NotQueued(own.words.clone())),
            changed_at: world.now(),
        });
    }
}
