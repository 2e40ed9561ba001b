//! Reconstructs the commands that clients sent, each with its reply and its log entry.
//!
//! They come from the notes about connections that a real server adds to its recording, from
//! simulated connections, or else from the direct requests of simulated clients. A command's id is
//! its index in `Commands::all`. Commands and entries are matched by a digest of their words.
//!
//! `records.rs` reads from each step what was asked, answered and applied. This file joins those
//! records to commands, by the rule in `entries.rs`. `fate.rs` says what has become of one.

mod entries;
mod fate;
mod records;
mod sizes;

pub use fate::{Effect, Seen};
pub use records::{Applied, Reader, Record, What};

use crate::cluster::key::Key;
use crate::explain::cache::told;
use crate::legacy;
use bytes::Bytes;
use flotilla_cache::{Answer, Operation, RedisCommand, Removed};
use flotilla_redis::{Error, Flag, Run, blocking, find, number, split_line};
use flotilla_replica::recording::{Note, ScriptRun, words_digest};
use flotilla_replica::{ClientId, Event};
use flotilla_sim::{
    Answered, AsCommand, ClosedBy, ConnectionEvent, Operation as Request, OperationResult,
    SimEventKind, Step, Traffic, World,
};
use flotilla_types::{Duration, Fingerprint, Index, Instant, NodeId, SmallMap};
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

/// An index, and when a server first applied its entry.
pub type AppliedEntry = (Index, Instant);

/// The number of the pseudo-connection that holds a client's direct requests.
const DIRECT_REQUESTS: u64 = u64::MAX;

#[derive(Clone, Debug, Default)]
pub struct Commands {
    /// All commands, in the order in which they were sent.
    pub all: Vec<Command>,
    pub connections: Vec<Connection>,
    /// The keys that expired or were evicted. Kept only for a recording with notes.
    pub removals: Vec<(Instant, Index, Removed)>,
    /// The servers whose recording has notes.
    pub noted: Vec<NodeId>,
    /// The newest command with an entry, and when a server last applied that.
    pub latest_write: Option<(usize, Instant)>,
    /// The commands that have an entry.
    pub in_log_order: Vec<usize>,
    /// The open connections, by client and connection number. In a recording, server N counts as
    /// client N.
    open: SmallMap<(u32, u64), usize>,
    /// The digest and id of each command that may still get an entry.
    unapplied: BTreeSet<(u64, usize)>,
    /// The digest and id of each command that has an entry but no reply.
    unconfirmed: BTreeSet<(u64, usize)>,
    /// Writes that ended without a reply, and may still get an entry.
    unsettled: Vec<usize>,
    /// For each client, the steps in which its server's process ended.
    server_exits: SmallMap<u32, Vec<u64>>,
    /// Scripts that a server has applied, and whose note has not come yet.
    scripts: VecDeque<(NodeId, usize)>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Sender {
    client: u32,
    /// How often the process of the client's server had ended before.
    server_exits: usize,
}

#[derive(Clone, Debug, Default)]
pub struct Connection {
    pub name: String,
    pub address: String,
    pub server: Option<NodeId>,
    pub closed_at: Option<Instant>,
    /// Whether this is the pseudo-connection for a client's direct requests, whose answers come in
    /// any order.
    pub is_client: bool,
    sender: Sender,
    database: u8,
    /// The number of commands from before the recording, whose replies come first.
    unrecorded: u64,
    /// The number of a recorded server's direct requests that came before its first note. They are
    /// commands of its connections, whose notes have only the replies.
    before_notes: u64,
    unanswered: VecDeque<usize>,
    transaction: Option<Vec<usize>>,
}

#[derive(Clone, Debug, Default)]
pub struct Command {
    pub connection: usize,
    pub database: u8,
    /// The name and the arguments. Empty if it was sent before the recording.
    pub words: Vec<Bytes>,
    /// The size in bytes of its words, or of its whole transaction. Until it has an entry this may
    /// be too low, because a recording truncates long commands.
    pub size: u64,
    /// The original length of each word. Empty unless a word is long enough for a recording to
    /// truncate it.
    pub lengths: Vec<usize>,
    pub sent: Instant,
    /// When its reply came or its connection closed.
    pub ended: Option<Instant>,
    pub reply: Option<Bytes>,
    pub writes: bool,
    /// Whether it is a blocking command, or is queued behind one.
    pub blocks: bool,
    pub entry: Option<AppliedEntry>,
    /// The command's index in [`Commands::in_log_order`], if it has an entry.
    order: usize,
    /// Whether it ended without a reply, and can no longer get an entry.
    pub is_settled: bool,
    /// The result of applying its entry, kept until the client gets a reply.
    pub result: Option<Bytes>,
    pub script: Option<(Arc<ScriptRun>, Duration)>,
    /// The EXEC of a queued command, and the queued commands of an EXEC.
    pub exec: Option<usize>,
    pub queued: Vec<usize>,
    digest: u64,
}

fn row(words: &[Bytes]) -> Option<&'static flotilla_redis::Command> {
    if words.is_empty() {
        return None;
    }
    find(words).ok()
}

fn writes(words: &[Bytes]) -> bool {
    row(words).is_some_and(|row| matches!(row.run, Run::Write(_) | Run::Script(_)))
}

/// Returns the digest that matches an operation with a command. A transaction has that of its first
/// write.
fn digest(operation: &Operation) -> u64 {
    let first = match operation {
        Operation::Batch(all) => all.iter().find(
            |operation| matches!(operation, Operation::Redis(command) if writes(&command.words)),
        ),
        _ => None,
    };
    match first.unwrap_or(operation) {
        Operation::Redis(command) => words_digest(&mut command.words.iter()),
        typed => Fingerprint::of(typed),
    }
}

/// Returns the words that describe a request that is not one Redis command, such as a batch.
fn words_of_typed(operation: &Operation) -> Vec<Bytes> {
    let line = AsCommand(operation).to_string();
    split_line(line.as_bytes()).unwrap_or_else(|| vec![line.into()])
}

impl Command {
    pub fn row(&self) -> Option<&'static flotilla_redis::Command> {
        row(&self.words)
    }

    pub fn is_script(&self) -> bool {
        self.row().is_some_and(|row| row.name.starts_with("eval"))
    }

    pub fn took(&self, now: Instant) -> Duration {
        self.ended.unwrap_or(now).max(self.sent).since(self.sent)
    }

    /// Returns its reply if that is an error, or the first error in the reply to a transaction.
    pub fn error(&self) -> Option<&[u8]> {
        // Walk through the lines of RESP. Skip the contents of strings, which could look like
        // errors. Each `2` is a CRLF.
        let mut rest = &self.reply.as_ref()?[..];
        loop {
            let (kind, line) = rest.split_first()?;
            let head = line.split(|byte| *byte == b'\r').next()?;
            let string = match kind {
                b'-' => return Some(head),
                _ if self.queued.is_empty() => return None,
                b'$' | b'=' => number(head).and_then(|length| usize::try_from(length).ok()),
                _ => None,
            };
            rest = line.get(head.len() + 2..)?;
            rest = rest.get(string.map_or(0, |len| len.saturating_add(2))..)?;
        }
    }

    /// Returns the first word of its error: `OOM`.
    pub fn code(&self) -> Option<&[u8]> {
        self.error()?.split(|byte| *byte == b' ').next()
    }

    pub fn has_met_full_cache(&self) -> bool {
        self.code() == Some(b"OOM")
    }

    /// Returns the command's keys. For a script, these are the keys that it declares.
    pub fn keys(&self) -> Vec<Key> {
        let keys = self.row().into_iter().flat_map(|row| row.keys(&self.words));
        keys.map(|key| Key {
            database: self.database,
            bytes: key.clone(),
        })
        .collect()
    }

    /// Tells whether the command, or a call of its script, names the key or flushes it.
    pub fn is_about(&self, key: &Key) -> bool {
        self.calls().chain([&self.words[..]]).any(|words| {
            let may_flush = words
                .first()
                .and_then(|name| name.get(..5))
                .is_some_and(|prefix| prefix.eq_ignore_ascii_case(b"flush"));
            if !may_flush && !words.contains(&key.bytes) {
                return false;
            }
            let mut command = RedisCommand::new(words.to_vec());
            command.database = self.database;
            key.is_in(&Operation::Redis(command))
        })
    }

    /// Returns the commands that a script has called.
    pub fn calls(&self) -> impl Iterator<Item = &[Bytes]> {
        self.script.iter().flat_map(|(run, _)| run.calls())
    }
}

impl Commands {
    /// Returns the name of a command's connection, or else its address.
    pub fn sender_of(&self, id: usize) -> &str {
        let Connection { name, address, .. } = &self.connections[self.all[id].connection];
        if name.is_empty() { address } else { name }
    }

    fn unanswered(&self) -> impl Iterator<Item = &usize> {
        let open = self.open.values();
        open.flat_map(|at| &self.connections[*at].unanswered)
    }

    pub(crate) fn has_open_transaction(&self) -> bool {
        let mut open = self.open.values();
        open.any(|at| self.connections[*at].transaction.is_some())
    }

    /// Tells whether a command is the latest one in an open transaction.
    pub(crate) fn is_queued(&self, id: usize) -> bool {
        let transaction = &self.connections[self.all[id].connection].transaction;
        transaction.as_ref().and_then(|all| all.last()) == Some(&id)
    }

    pub fn open_config_set(&self) -> Option<usize> {
        self.unanswered().copied().find(|id| {
            matches!(&self.all[*id].words[..], [name, verb, ..]
                if name.eq_ignore_ascii_case(b"config") && verb.eq_ignore_ascii_case(b"set"))
        })
    }

    pub fn on_note(&mut self, world: &World, time: Instant, node: NodeId, note: Note<'_>) {
        if !self.noted.contains(&node) {
            self.noted.push(node);
        }

        match note {
            Note::Connection {
                connection,
                address,
                name,
                database,
                unanswered,
            } => {
                let count_before = self.connections.len();
                let at = self.connection(node.0, connection);
                let state = &mut self.connections[at];
                let is_new = at == count_before;
                if is_new || time == Instant::ZERO {
                    state.database = database;
                    state.unrecorded = unanswered;
                }
                state.server = Some(node);
                state.address = address;
                state.name = name;
            }
            Note::Sent { connection, words } => {
                let at = self.connection(node.0, connection);
                self.send(time, at, words.into_owned());
            }
            Note::Reply { connection, reply } => {
                let at = self.connection(node.0, connection);
                self.reply(time, at, reply.into_owned());
            }
            Note::Closed { connection } => self.close(time, (node.0, connection)),
            Note::Script {
                arguments,
                run,
                took,
            } => {
                // A script's keys and arguments follow three words: EVAL, the script, and the
                // number of keys.
                let is_same_call = |(by, id): &(NodeId, usize)| {
                    *by == node
                        && words_digest(&mut self.all[*id].words.iter().skip(3)) == arguments
                };
                if let Some(at) = self.scripts.iter().position(is_same_call) {
                    let (_, id) = self.scripts[at];
                    self.all[id].script = world.recorded_script(run).map(|run| (run, took));
                    self.scripts.drain(..=at);
                }
            }
            _ => {}
        }
    }

    /// Updates the commands from a command log record. Connection traffic comes separately, through
    /// `on_step` or `on_note`. `world` is the state after the record's step.
    pub fn on_record(&mut self, world: &World, record: Record) {
        let time = record.time;
        let step = record.step();
        match record.what {
            What::Asked(client, request) => self.on_request(world, client, &request),
            What::Answered(client, answer) => {
                self.answer(client, &answer);
            }
            What::Applied(index, applied) => {
                self.apply((index, time), &applied);
            }
            What::Removed(index, removed) if !self.noted.is_empty() => {
                self.removals.push((time, index, *removed))
            }
            What::Removed(..) => {}
            What::Disconnected(server) => {
                self.server_exits.get_or_default(server.0).push(step);
                let mut keys = Vec::from_iter(self.open.keys().copied());
                keys.retain(|(client, _)| *client == server.0);
                for key in keys {
                    self.close(time, key);
                }
            }
        }
    }

    /// Follows a step's applied entries and connection traffic. Call it after `on_record` for that
    /// step.
    pub fn on_step(&mut self, step: &Step) {
        if let Some((id, at)) = &mut self.latest_write {
            for event in &step.events {
                if let SimEventKind::Replica(Event::Applied { index, .. }) = event.kind
                    && self.all[*id]
                        .entry
                        .is_some_and(|(own_index, _)| own_index == index)
                {
                    *at = step.time;
                }
            }
        }
        for event in step.traffic() {
            self.on_traffic(step, event);
        }
    }

    pub(crate) fn on_traffic(&mut self, step: &Step, event: &ConnectionEvent) {
        let time = step.time;
        let client = event.client;
        let number = event.connection;
        let at = self.connection(client.0, number.into());
        match &event.traffic {
            Traffic::Opened { server, .. } | Traffic::OpenedSentinel { server } => {
                let state = &mut self.connections[at];
                state.server = Some(*server);
                state.name = format!("{client} #{number}");
            }
            Traffic::Sent(words) => self.send(time, at, words.clone()),
            Traffic::Reply(reply) => self.reply(time, at, reply.clone()),
            Traffic::Closed(by) => {
                if *by == ClosedBy::ServerDown {
                    self.server_exits.get_or_default(client.0).push(step.number);
                }
                self.close(time, (client.0, number.into()));
            }
            _ => {}
        }
    }

    fn sender(&self, client: u32, step: u64) -> Sender {
        let server_exits = self.server_exits.get(&client);
        Sender {
            client,
            server_exits: server_exits
                .map_or(0, |steps| steps.partition_point(|exit| *exit <= step)),
        }
    }

    /// Returns the index of an open connection, and adds it if it is new.
    fn connection(&mut self, client: u32, number: u64) -> usize {
        let sender = self.sender(client, u64::MAX);
        *self.open.get_or_insert_with((client, number), || {
            self.connections.push(Connection {
                sender,
                ..Connection::default()
            });
            self.connections.len() - 1
        })
    }

    fn send(&mut self, sent: Instant, connection: usize, words: Vec<Bytes>) {
        let state = &mut self.connections[connection];
        let id = self.all.len();
        let name = row(&words).map_or("", |row| row.name);
        if name == "select"
            && let Some(database) = number(&words[1]).and_then(|number| u8::try_from(number).ok())
        {
            state.database = database;
        }
        // Time 0 stands for a command from before the recording. Only count it, to keep the replies
        // in step.
        if sent == Instant::ZERO {
            state.unrecorded += 1;
            return;
        }

        let is_blocking = matches!(name, "wait" | "waitaof" | "flotilla")
            || (!name.is_empty() && state.transaction.is_none() && blocking(&words).is_some());
        let is_behind_blocking = state
            .unanswered
            .back()
            .is_some_and(|earlier| self.all[*earlier].blocks);
        let mut command = Command {
            connection,
            database: state.database,
            sent,
            writes: writes(&words),
            blocks: is_blocking || is_behind_blocking,
            digest: words_digest(&mut words.iter()),
            size: sizes::of_words(&words),
            words,
            ..Command::default()
        };

        match (name, &mut state.transaction) {
            ("multi", None) => state.transaction = Some(Vec::new()),
            ("discard" | "reset", _) => state.transaction = None,
            ("exec", _) => {
                command.queued = state.transaction.take().unwrap_or_default();
                for queued in command.queued.iter().rev() {
                    let queued = &mut self.all[*queued];
                    queued.exec = Some(id);
                    if writes(&queued.words) {
                        command.writes = true;
                        command.digest = queued.digest;
                    }
                }
            }
            (_, Some(queued)) => {
                queued.push(id);
                command.writes = false;
            }
            (_, None) => {}
        }
        self.add(command);
    }

    fn add(&mut self, command: Command) {
        let state = &mut self.connections[command.connection];
        state.unanswered.push_back(self.all.len());
        // A direct request may get an entry even if it only reads, because reads can go through the
        // log.
        if command.writes || state.is_client {
            self.unapplied.insert((command.digest, self.all.len()));
        }
        self.all.push(command);
    }

    fn reply(&mut self, time: Instant, connection: usize, reply: Bytes) {
        let state = &mut self.connections[connection];
        if state.unrecorded > 0 {
            state.unrecorded -= 1;
            let server = state.server;
            if time > Instant::ZERO && !self.take_direct_request(server) {
                self.all.push(Command {
                    connection,
                    sent: time,
                    ended: Some(time),
                    reply: Some(reply),
                    blocks: true,
                    ..Command::default()
                });
            }
        } else if let Some(id) = state.unanswered.pop_front() {
            self.correct_entry(id, |command| command.has_result(&reply));
            self.end(time, id, Some(reply));
        }
    }

    /// Tells whether a command without a note is already listed, as a direct request of `server`.
    /// Each such request stands for one command.
    fn take_direct_request(&mut self, server: Option<NodeId>) -> bool {
        let direct = server.and_then(|server| self.open.get(&(server.0, DIRECT_REQUESTS)));
        let Some(&at) = direct else {
            return false;
        };
        let left = &mut self.connections[at].before_notes;
        let is_listed = *left > 0;
        *left = left.saturating_sub(1);
        is_listed
    }

    fn end(&mut self, time: Instant, id: usize, reply: Option<Bytes>) {
        let command = &mut self.all[id];
        command.ended = Some(time);
        command.reply = reply;
        let may_still_apply = command.writes && command.is_uncertain() && !command.is_settled;
        // A direct write that was given up stays in `unconfirmed`, because a later answer may show
        // that its entry belongs to an equal request.
        let is_abandoned_request =
            may_still_apply && self.connections[command.connection].is_client;
        if !is_abandoned_request {
            self.unconfirmed.remove(&(command.digest, id));
        }
        if may_still_apply {
            self.unsettled.push(id);
        } else {
            command.result = None;
            self.unapplied.remove(&(command.digest, id));
        }
    }

    fn close(&mut self, time: Instant, key: (u32, u64)) {
        if let Some(at) = self.open.remove(&key) {
            self.connections[at].closed_at = Some(time);
            for id in std::mem::take(&mut self.connections[at].unanswered) {
                self.end(time, id, None);
            }
        }
    }

    fn on_request(&mut self, world: &World, client: ClientId, request: &Request) {
        let server = world.is_replay().then_some(NodeId(client.0));
        let is_of_connection = match server {
            Some(server) => self.noted.contains(&server),
            None => world.is_of_connection(client, request),
        };
        if is_of_connection {
            return;
        }
        // The description of a request matches no entry.
        let is_whole = server.is_none() || !legacy::only_describes_requests(world);

        let id = self.ask(world.now(), client, request);
        let command = &mut self.all[id];
        command.writes &= is_whole;
        if !is_whole {
            self.unapplied.remove(&(command.digest, id));
        }
        let state = &mut self.connections[command.connection];
        state.name = match server {
            Some(_) => "all clients".into(),
            None => client.to_string(),
        };
        state.server = server;
        state.before_notes += u64::from(server.is_some());
    }

    /// Adds a client's direct request as a command, and returns its id.
    pub fn ask(&mut self, sent: Instant, client: ClientId, request: &Request) -> usize {
        let connection = self.connection(client.0, DIRECT_REQUESTS);
        let operation = Operation::from(request);
        self.connections[connection].is_client = true;
        let (database, words) = match &operation {
            Operation::Redis(command) => (command.database, command.words.to_vec()),
            typed => (0, words_of_typed(typed)),
        };

        self.add(Command {
            connection,
            database,
            words,
            sent,
            writes: request.writes(),
            digest: digest(&operation),
            size: sizes::of_operation(&operation),
            ..Command::default()
        });
        self.all.len() - 1
    }

    /// Ends the command that `answer` belongs to, and returns its id.
    pub fn answer(&mut self, client: ClientId, answer: &Answered) -> Option<usize> {
        let at = *self.open.get(&(client.0, DIRECT_REQUESTS))?;
        let open = &mut self.connections[at].unanswered;
        let wanted = (answer.invoked_at, digest(&(&*answer.operation).into()));
        let position = open
            .iter()
            .position(|id| (self.all[*id].sent, self.all[*id].digest) == wanted);

        let reply = match &answer.result {
            OperationResult::GivenUp { .. } => None,
            OperationResult::Applied {
                answer: Answer::Reply(reply),
                ..
            } => Some(reply.clone()),
            OperationResult::Refused(refusal)
            | OperationResult::Applied {
                answer: Answer::Refused(refusal),
                ..
            } => Some(format!("-{}\r\n", Error::from(refusal.clone()).0).into()),
            _ => Some(format!("+{}\r\n", told(answer).0).into()),
        };

        let id = open.remove(position?)?;
        if let Some(reply) = &reply {
            self.correct_entry(id, |command| {
                command.has_result(reply)
                    && command
                        .entry
                        .is_some_and(|(_, applied_at)| applied_at >= answer.invoked_at)
            });
        }
        match answer.result {
            OperationResult::Applied { index, .. } => self.correct_entry(id, |command| {
                command
                    .entry
                    .is_some_and(|(own_index, _)| own_index == Index(index))
            }),
            OperationResult::GivenUp {
                may_have_been_applied: false,
            } => self.all[id].is_settled = true,
            _ => {}
        }
        self.end(answer.answered_at, id, reply);
        Some(id)
    }

    /// Returns the open commands that may explain a slow step: a script that ran for at least half
    /// of `took`, or else one command of each name whose cost grows with the data.
    pub fn suspects(&self, took: Duration) -> Vec<usize> {
        let mut suspects: Vec<usize> = Vec::new();

        for &id in self
            .unanswered()
            .flat_map(|id| self.all[*id].queued.iter().chain([id]))
        {
            let command = &self.all[id];
            if let Some((_, script_time)) = &command.script
                && script_time.0 >= took.0 / 2
            {
                return vec![id];
            }
            let may_be_long = command.row().is_some_and(|row| {
                matches!(row.run, Run::Read(_) | Run::Write(_))
                    && !row.flags.contains(&Flag::Fast)
                    && row.name != "set"
            });
            if may_be_long
                && !command.blocks
                && suspects
                    .iter()
                    .all(|other| self.all[*other].words[0] != command.words[0])
            {
                suspects.push(id);
            }
        }
        suspects
    }
}
