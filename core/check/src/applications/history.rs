//! Turns the traffic of connections into operations: a command, a script or a transaction, each
//! with its outcome.

use core::fmt;
use flotilla_replica::ClientId;
use flotilla_sim::{ClosedBy, ConnectionEvent, Traffic};
use flotilla_types::Instant;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The time of an event. `number` also orders the events within one step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Moment {
    number: u64,
    pub time: Instant,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Reply {
    #[default]
    Nil,
    Text(String),
    Number(i64),
    Error(String),
    List(Vec<Reply>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// It has no reply yet.
    Open,
    Done,
    /// It has had no effect, and never will.
    Refused,
    /// It takes effect once or never, at any time.
    Unknown,
}

/// Which check an operation belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Topic {
    Lists,
    Accounts,
    Flags,
    Jobs,
    Groups,
    Shares,
    Wakeups,
    Messages,
    Notifications,
    Locks,
    Scans,
    Tracked,
    Other,
}

/// The databases in which clients send random commands.
const RANDOM_DATABASES: [&str; 2] = ["1", "2"];

pub(super) const PREFIXES: [(&str, Topic); 12] = [
    ("list:", Topic::Lists),
    ("account:", Topic::Accounts),
    ("flag:", Topic::Flags),
    ("queue:", Topic::Jobs),
    ("stream:", Topic::Groups),
    ("shared", Topic::Shares),
    ("once:", Topic::Wakeups),
    ("news", Topic::Messages),
    ("noted:", Topic::Notifications),
    ("lock:", Topic::Locks),
    ("scan:", Topic::Scans),
    ("tracked:", Topic::Tracked),
];

#[derive(Clone, Debug)]
pub(super) struct Call {
    pub words: Vec<String>,
    /// The call's reply, which is nil unless its operation is done.
    pub reply: Reply,
}

/// An operation: a command, a script or a transaction. Its calls take effect together.
#[derive(Clone, Debug)]
pub(super) struct Op {
    /// The operation's number, in the order of sending.
    pub id: usize,
    pub client: ClientId,
    /// The number of its connection, unique within the run.
    pub connection: usize,
    pub topic: Topic,
    pub database: String,
    pub calls: Vec<Call>,
    /// For each command, how many calls it makes if it is a script.
    commands: Vec<Option<usize>>,
    pub is_transaction: bool,
    /// Whether it has a script that declares no key.
    pub has_undeclared_keys: bool,
    /// Whether a read in this operation may see an old state.
    pub may_be_stale: bool,
    /// For a transaction, the ids of the WATCH commands before it.
    pub watches: Vec<usize>,
    pub sent: Moment,
    /// When it got its reply, or its connection ended.
    pub ended: Option<Moment>,
    pub outcome: Outcome,
    /// The error that it got as its reply, or an empty string.
    pub error: String,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Connection {
    id: usize,
    has_stale_reads: bool,
    database: String,
    /// The commands since MULTI.
    queued: Option<Vec<Vec<String>>>,
    watches: Vec<usize>,
    /// For each command without a reply, its operation. MULTI and what it queues have none.
    pub pending: VecDeque<Option<usize>>,
    /// Since when the connection has waited for its next reply.
    pub since: Instant,
}

/// A change of the history that the checks must see. Operations are named by their ids.
#[derive(Clone, Debug)]
pub(super) enum HistoryEvent {
    Sent(usize),
    Ended(usize),
    Message {
        connection: usize,
        text: String,
    },
    /// A keyspace notification of database 0 has arrived, on either family of channels.
    Notified {
        connection: usize,
        at: Instant,
        key: String,
        event: String,
    },
    /// An invalidation has arrived. Without keys, it concerns all.
    Invalidated {
        connection: usize,
        keys: Vec<String>,
    },
    /// A connection has closed. `unanswered` is its oldest operation without a reply.
    Closed {
        connection: usize,
        at: Instant,
        by: ClosedBy,
        unanswered: Option<usize>,
    },
    /// A reply arrived although no command was waiting for one.
    Unasked(Reply),
}

#[derive(Clone, Debug, Default)]
pub(super) struct History {
    /// The latest time at which the clock of a client's server jumped, or drifted too far to
    /// measure a timeout.
    pub clock_wrong_at: BTreeMap<ClientId, Instant>,
    /// All operations, by id. Clones share them.
    ops: Vec<Arc<Op>>,
    by_topic: BTreeMap<Topic, Vec<usize>>,
    pub open: BTreeMap<(ClientId, u32), Connection>,
    connections: usize,
    events: u64,
}

impl HistoryEvent {
    fn of_message(connection: usize, at: Instant, message: &Reply) -> HistoryEvent {
        let mut words = message.texts();
        if let ["invalidate", keys @ ..] = &words[..] {
            let keys = keys.iter().copied().map(String::from).collect();
            return HistoryEvent::Invalidated { connection, keys };
        }

        let text = words.pop().unwrap_or_default().into();
        let (key, event) = match words.pop().and_then(|channel| channel.split_once(':')) {
            Some(("__keyspace@0__", key)) => (key.into(), text),
            Some(("__keyevent@0__", event)) => (text, event.into()),
            _ => return HistoryEvent::Message { connection, text },
        };
        HistoryEvent::Notified {
            connection,
            at,
            key,
            event,
        }
    }
}

impl Reply {
    /// Parses one RESP2 reply, and advances `input` past it.
    fn read(input: &mut &[u8]) -> Option<Reply> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let end = input.windows(2).position(|pair| pair == b"\r\n")?;
        let kind = input[0];
        let line = text(input.get(1..end)?);
        *input = &input[end + 2..];

        Some(match (kind, line.parse::<i64>()) {
            (b'+', _) => Reply::Text(line),
            (b'-', _) => Reply::Error(line),
            (b':', Ok(number)) => Reply::Number(number),
            (b'$' | b'*', Ok(-1)) => Reply::Nil,
            (b'$', Ok(length)) => Reply::Text(text(
                input
                    .split_off(..length as usize + 2)?
                    .strip_suffix(b"\r\n")?,
            )),
            (b'*', Ok(count)) => Reply::List(
                (0..count)
                    .map(|_| Reply::read(input))
                    .collect::<Option<_>>()?,
            ),
            _ => return None,
        })
    }

    pub fn of(mut bytes: &[u8]) -> Reply {
        Reply::read(&mut bytes).unwrap_or(Reply::Error("it is not RESP2".into()))
    }

    /// All strings in it, in their order.
    pub fn texts(&self) -> Vec<&str> {
        match self {
            Reply::Text(text) => vec![text],
            Reply::List(items) => items.iter().flat_map(Reply::texts).collect(),
            Reply::Nil | Reply::Number(_) | Reply::Error(_) => Vec::new(),
        }
    }

    fn into_list(self) -> Vec<Reply> {
        match self {
            Reply::List(items) => items,
            _ => Vec::new(),
        }
    }
}

impl Call {
    /// Returns the word at `index`, or an empty string if there is none.
    pub fn word(&self, index: usize) -> &str {
        self.words.get(index).map_or("", |word| word)
    }

    pub fn name(&self) -> &str {
        self.word(0)
    }

    pub fn key(&self) -> &str {
        self.word(1)
    }

    pub fn blocks(&self) -> bool {
        let begins = |prefix: &&str| self.name().starts_with(prefix);
        ["BL", "BR", "BZ"].iter().any(begins) || self.option("BLOCK").is_some()
    }

    /// Returns the timeout of a call that blocks. 0 means none.
    pub fn seconds_to_block(&self) -> f64 {
        // BLMPOP has its timeout first, where other commands have their key.
        let timeout = if self.name() == "BLMPOP" {
            self.key()
        } else {
            self.last_word()
        };
        match self.option("BLOCK") {
            Some(milliseconds) => milliseconds.parse().unwrap_or(0.0) / 1_000.0,
            None => timeout.parse().unwrap_or(0.0),
        }
    }

    /// Returns the word after the option `name`.
    pub fn option(&self, name: &str) -> Option<&str> {
        Some(self.word(1 + self.words.iter().position(|word| word == name)?))
    }

    pub(crate) fn last_word(&self) -> &str {
        self.word(self.words.len().saturating_sub(1))
    }
}

impl Op {
    pub fn is_random(&self) -> bool {
        RANDOM_DATABASES.contains(&&self.database[..])
    }

    pub fn is_done(&self) -> bool {
        self.outcome == Outcome::Done
    }

    /// Whether it was done before `later` was sent, or before it on the same connection.
    pub fn precedes(&self, later: &Op) -> bool {
        let is_earlier = self.connection == later.connection && self.id < later.id;
        self.is_done() && (is_earlier || self.ended.is_some_and(|ended| ended < later.sent))
    }

    /// Whether a read must show this write. Even a stale one shows those of its own connection.
    pub fn shows_in(&self, read: &Op) -> bool {
        self.precedes(read) && (!read.may_be_stale || self.connection == read.connection)
    }

    /// Returns when the operation ended, or `None` while it is open.
    pub fn ended_at(&self) -> Option<Instant> {
        self.ended.map(|ended| ended.time)
    }

    pub fn calls_of<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Call> {
        self.calls.iter().filter(move |call| call.name() == name)
    }

    fn end(&mut self, reply: Reply, now: Moment) {
        self.ended = Some(now);
        let replies = match reply {
            Reply::Error(error) => {
                let is_unknown = error.starts_with("UNCERTAIN");
                self.outcome = if is_unknown {
                    Outcome::Unknown
                } else {
                    Outcome::Refused
                };
                self.error = error;
                return;
            }
            // The transaction did not run: a watched key has changed (nil), or it was discarded
            // (OK).
            Reply::Nil | Reply::Text(_) if self.is_transaction => {
                self.outcome = Outcome::Refused;
                return;
            }
            all if self.is_transaction => all.into_list(),
            one => vec![one],
        };

        let of_calls = self
            .commands
            .iter()
            .zip(replies)
            .flat_map(|(script, reply)| match script {
                Some(_) => reply.into_list(),
                None => vec![reply],
            });
        for (call, reply) in self.calls.iter_mut().zip(of_calls) {
            call.reply = reply;
        }
        self.outcome = Outcome::Done;
    }
}

impl fmt::Display for Op {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let calls = Vec::from_iter(self.calls.iter().map(|call| call.words.join(" ")));
        let short = String::from_iter(calls.join("; ").chars().take(200));
        write!(
            f,
            "\"{short}\", which {} sent at {},",
            self.client, self.sent.time
        )
    }
}

impl core::ops::Index<usize> for History {
    type Output = Op;

    fn index(&self, id: usize) -> &Op {
        &self.ops[id]
    }
}

/// Returns the calls of a command, and their number if it is a script. A simulated script is
/// `calls:` followed by commands with semicolons between them.
fn calls(words: Vec<String>) -> (Vec<Call>, Option<usize>) {
    let call = |words| Call {
        words,
        reply: Reply::Nil,
    };
    let script = match &words[..] {
        [name, source, ..] if name == "EVAL" || name == "EVAL_RO" => source.strip_prefix("calls:"),
        _ => None,
    };

    match script {
        None => (vec![call(words)], None),
        Some(list) => {
            let parsed = list
                .split(';')
                .map(|line| line.split_whitespace().map(String::from).collect());
            let parsed = Vec::from_iter(parsed.map(call));
            let count = parsed.len();
            (parsed, Some(count))
        }
    }
}

impl History {
    /// Returns the operations of a topic, oldest first.
    pub fn of(&self, topic: Topic) -> impl DoubleEndedIterator<Item = &Op> + Clone {
        let ids = self.by_topic.get(&topic).into_iter().flatten();
        ids.map(|id| &self[*id])
    }

    /// Returns the operations that the connection of `op` sent before it, newest first.
    pub fn before<'a>(&'a self, op: &'a Op) -> impl Iterator<Item = &'a Op> {
        let earlier = self.ops[..op.id].iter().rev().map(Arc::as_ref);
        earlier.filter(|other| other.connection == op.connection)
    }

    pub fn add(&mut self, time: Instant, event: &ConnectionEvent) -> Vec<HistoryEvent> {
        self.events += 1;
        let number = self.events;
        let key = (event.client, event.connection);
        let now = Moment { number, time };
        if let Traffic::Opened {
            has_stale_reads, ..
        } = event.traffic
        {
            self.connections += 1;
            let opened = Connection {
                id: self.connections,
                has_stale_reads,
                database: "0".into(),
                ..Connection::default()
            };
            self.open.insert(key, opened);
        }

        let Some(open) = self.open.get_mut(&key) else {
            return Vec::new();
        };
        let connection = open.id;
        match &event.traffic {
            Traffic::Sent(words) => {
                let words = words
                    .iter()
                    .map(|word| String::from_utf8_lossy(word).into_owned());
                let op = open.send(self.ops.len(), event.client, words.collect(), now);
                let sent_events = Vec::from_iter(op.iter().map(|op| HistoryEvent::Sent(op.id)));
                if let Some(op) = op {
                    self.by_topic.entry(op.topic).or_default().push(op.id);
                    self.ops.push(op.into());
                }
                sent_events
            }
            Traffic::Reply(bytes) => {
                open.since = time;
                match open.pending.pop_front() {
                    None => vec![HistoryEvent::Unasked(Reply::of(bytes))],
                    Some(None) => Vec::new(),
                    Some(Some(id)) => {
                        Arc::make_mut(&mut self.ops[id]).end(Reply::of(bytes), now);
                        vec![HistoryEvent::Ended(id)]
                    }
                }
            }
            Traffic::Message(bytes) => vec![HistoryEvent::of_message(
                connection,
                time,
                &Reply::of(bytes),
            )],
            Traffic::Closed(by) => {
                let ids = Vec::from_iter(open.pending.iter().flatten().copied());
                self.open.remove(&key);
                for id in &ids {
                    let op = Arc::make_mut(&mut self.ops[*id]);
                    (op.outcome, op.ended) = (Outcome::Unknown, Some(now));
                }
                let by = *by;
                let unanswered = ids.first().copied();
                let ended = ids.into_iter().map(HistoryEvent::Ended);
                ended
                    .chain([HistoryEvent::Closed {
                        connection,
                        at: time,
                        by,
                        unanswered,
                    }])
                    .collect()
            }
            _ => Vec::new(),
        }
    }
}

impl Connection {
    /// Returns the operation that the command completes.
    fn send(&mut self, id: usize, client: ClientId, words: Vec<String>, now: Moment) -> Option<Op> {
        if self.pending.is_empty() {
            self.since = now.time;
        }
        self.pending.push_back(None);

        let (commands, is_transaction) = match (&words[0][..], &mut self.queued) {
            ("MULTI", _) => {
                self.queued = Some(Vec::new());
                return None;
            }
            ("EXEC" | "DISCARD", queued @ Some(_)) => (queued.take().unwrap_or_default(), true),
            (_, Some(queued)) => {
                queued.push(words);
                return None;
            }
            (name, None) => {
                match name {
                    "SELECT" => self.database.clone_from(words.last()?),
                    "WATCH" => self.watches.push(id),
                    "UNWATCH" | "RESET" => self.watches.clear(),
                    _ => {}
                }
                (vec![words], false)
            }
        };
        *self.pending.back_mut()? = Some(id);

        // A script that may write goes through the log, and so does a transaction.
        let may_skip_log = !is_transaction && commands[0][0] != "EVAL";
        let declares_none = |words: &Vec<String>| words[0].starts_with("EVAL") && words.len() == 3;
        let has_undeclared_keys = commands.iter().any(declares_none);
        let (calls, commands): (Vec<_>, Vec<_>) = commands.into_iter().map(calls).unzip();
        let calls = calls.concat();
        // Random commands have keys of all names, so their keys select no topic.
        let is_random = RANDOM_DATABASES.contains(&&self.database[..]);
        let topic = if is_random {
            Topic::Other
        } else {
            topic_of(&calls)
        };
        Some(Op {
            id,
            client,
            connection: self.id,
            topic,
            database: self.database.clone(),
            may_be_stale: self.has_stale_reads && may_skip_log,
            watches: if is_transaction {
                std::mem::take(&mut self.watches)
            } else {
                Vec::new()
            },
            calls,
            commands,
            is_transaction,
            has_undeclared_keys,
            sent: now,
            ended: None,
            outcome: Outcome::Open,
            error: String::new(),
        })
    }
}

/// Returns the topic of the first word that has a known prefix.
fn topic_of(calls: &[Call]) -> Topic {
    calls
        .iter()
        .flat_map(|call| &call.words)
        .find_map(|word| PREFIXES.iter().find(|(prefix, _)| word.starts_with(prefix)))
        .map_or(Topic::Other, |(_, topic)| *topic)
}
