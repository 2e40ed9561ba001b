//! Connections of Redis clients.
//!
//! A client may send many commands before it reads a reply. They take effect in their order,
//! whatever happens to the cluster meanwhile: a connection asks one question at a time, and the
//! commands that arrive before its answer form the next one.

mod transaction;

use crate::accept;
use crate::commands::{self, Ask, Question, Task, Then};
use crate::host::{Answer, Event, Inbox};
use crate::resp::{Parser, Reply, Version};
use bytes::BytesMut;
use flotilla_cache::{Answer as CacheAnswer, Found, Query};
use flotilla_client::CallError;
use flotilla_client::{Asked, ReadKind};
use std::collections::VecDeque;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::sleep;
use tracing::{debug, warn};
use transaction::Transaction;

/// How many commands of one connection may be under way, and how many bytes they may have. One more
/// may exceed the bytes.
const MAX_COMMANDS: usize = 1_024;
const MAX_COMMAND_BYTES: usize = 32 << 20;
/// No more commands begin while replies of this size wait. Many clients send a whole pipeline
/// before they read, and would never read if it were longer. So they are cut off after a while.
const MAX_REPLY_BYTES: usize = 256 << 20;
const UNREAD_TIMEOUT: Duration = Duration::from_secs(30);
/// How many bytes are encoded ahead of the client.
const MAX_UNSENT: usize = 1 << 20;
const READ_BYTES: usize = 16 << 10;

pub async fn accept(listener: TcpListener, inbox: Inbox) {
    let serve = |number: u64, socket, address| {
        let connection = Connection::new(number as i64, inbox.clone());
        tokio::spawn(async move {
            if let Err(error) = connection.serve(socket).await {
                debug!("lost the client at {address}: {error}");
            }
        });
    };
    accept::accept(listener, "a client", serve).await;
}

struct Connection {
    id: i64,
    inbox: Inbox,
    answers: mpsc::UnboundedSender<Answer>,
    received: mpsc::UnboundedReceiver<Answer>,
    input: BytesMut,
    parser: Parser,
    version: Version,
    /// Commands without a sent reply, oldest first. The first one has the number `first`.
    slots: VecDeque<Slot>,
    first: u64,
    /// The commands that the cluster answers now.
    asked: VecDeque<Waiting>,
    /// Those that it answers next.
    waiting: VecDeque<Waiting>,
    /// How many commands have no reply yet.
    under_way: usize,
    command_bytes: usize,
    reply_bytes: usize,
    transaction: Transaction,
    /// The next commands may be a transaction that depends on the answer to WATCH.
    watching: bool,
    output: BytesMut,
    /// No more commands follow.
    closing: bool,
}

struct Slot {
    version: Version,
    /// Of the command, or of its reply once there is one.
    bytes: usize,
    reply: Option<Reply>,
}

struct Waiting {
    slot: u64,
    question: Question,
}

impl Connection {
    fn new(id: i64, inbox: Inbox) -> Connection {
        let (answers, received) = mpsc::unbounded_channel();
        Connection {
            id,
            inbox,
            answers,
            received,
            input: BytesMut::new(),
            parser: Parser::default(),
            version: Version::default(),
            slots: VecDeque::new(),
            first: 0,
            asked: VecDeque::new(),
            waiting: VecDeque::new(),
            under_way: 0,
            command_bytes: 0,
            reply_bytes: 0,
            transaction: Transaction::default(),
            watching: false,
            output: BytesMut::new(),
            closing: false,
        }
    }

    async fn serve(mut self, mut socket: TcpStream) -> io::Result<()> {
        socket.set_nodelay(true)?;
        let (mut from, mut to) = socket.split();
        loop {
            self.begin_commands();
            self.ask_next();
            self.write_replies();
            if self.closing && self.slots.is_empty() && self.output.is_empty() {
                return Ok(());
            }
            let reads = self.can_begin();
            if reads {
                self.input.reserve(READ_BYTES);
            }
            let is_unread = self.reply_bytes >= MAX_REPLY_BYTES && !self.output.is_empty();
            tokio::select! {
                biased;
                () = self.inbox.closed() => return Err(io::Error::other("the server has stopped")),
                written = to.write_buf(&mut self.output), if !self.output.is_empty() => {
                    written?;
                }
                Some(answer) = self.received.recv() => {
                    self.on_answer(answer);
                    while let Ok(answer) = self.received.try_recv() {
                        self.on_answer(answer);
                    }
                }
                read = from.read_buf(&mut self.input), if reads => {
                    // After the end, the client may still wait for replies.
                    self.closing |= read? == 0;
                }
                () = async { sleep(UNREAD_TIMEOUT).await }, if is_unread => {
                    return Err(io::Error::other("it does not read its replies"));
                }
            }
        }
    }

    fn can_begin(&self) -> bool {
        !self.closing
            && !self.watching
            && self.under_way < MAX_COMMANDS
            && self.command_bytes < MAX_COMMAND_BYTES
            && self.reply_bytes < MAX_REPLY_BYTES
    }

    /// Reads the commands in the input until one has to wait.
    fn begin_commands(&mut self) {
        while self.can_begin() {
            let words = match self.parser.next(&mut self.input) {
                Ok(Some(words)) => words,
                Ok(None) => return,
                Err(error) => {
                    self.closing = true;
                    let message = format_args!("Protocol error: {error}");
                    return self.reply(Reply::error(message));
                }
            };
            if is_http(&words[0]) {
                warn!(
                    "closed a connection that sent an HTTP request. A web page may have made a browser send it"
                );
                self.closing = true;
                return;
            }
            match self.transaction.take(commands::translate(&words), self.id) {
                Task::Reply(reply) => self.reply(reply),
                Task::Ask(question) => self.add(question),
                Task::Info => {
                    let slot = self.open(0);
                    let answers = self.answers.clone();
                    // The channel closes with the server.
                    self.inbox.send(Event::Info { slot, answers });
                }
                Task::Id => self.reply(Reply::Integer(self.id)),
                Task::Hello(version) => {
                    self.version = version.unwrap_or(self.version);
                    self.reply(hello(self.version, self.id));
                }
                Task::Watch(keys) => {
                    self.watching = true;
                    self.add(Question {
                        ask: Ask::Read(Query::Describe { keys }),
                        then: Then::Watched,
                    });
                }
                Task::Quit => {
                    self.closing = true;
                    self.reply(Reply::OK);
                }
                Task::Multi | Task::Exec | Task::Discard | Task::Unwatch => {
                    unreachable!("the transaction has handled it")
                }
            }
        }
    }

    fn reply(&mut self, reply: Reply) {
        let slot = self.open(0);
        self.finish(slot, reply);
    }

    /// Adds a command without a reply. Returns its number.
    fn open(&mut self, bytes: usize) -> u64 {
        self.under_way += 1;
        self.command_bytes += bytes;
        self.slots.push_back(Slot {
            version: self.version,
            bytes,
            reply: None,
        });
        self.first + self.slots.len() as u64 - 1
    }

    fn add(&mut self, question: Question) {
        let bytes = match &question.ask {
            Ask::Write(operation) => operation.size() as usize,
            Ask::Read(query) => query.size(),
        };
        let slot = self.open(bytes);
        self.waiting.push_back(Waiting { slot, question });
    }

    fn finish(&mut self, slot: u64, reply: Reply) {
        let slot = &mut self.slots[(slot - self.first) as usize];
        self.under_way -= 1;
        self.command_bytes -= slot.bytes;
        slot.bytes = size(&reply);
        self.reply_bytes += slot.bytes;
        slot.reply = Some(reply);
    }

    /// Asks for as many of the next commands as can be answered together.
    fn ask_next(&mut self) {
        if !self.asked.is_empty() || self.waiting.is_empty() {
            return;
        }
        let writes = |one: &Waiting| matches!(one.question.ask, Ask::Write(_));
        let count = if writes(&self.waiting[0]) {
            // Reads between writes go through the log with them.
            self.waiting
                .iter()
                .rposition(writes)
                .map_or(0, |last| last + 1)
        } else {
            let kind = |one: &Waiting| match &one.question.ask {
                Ask::Read(query) => {
                    Some(ReadKind::of(query)).filter(|kind| *kind != ReadKind::Other)
                }
                Ask::Write(_) => None,
            };
            let first = kind(&self.waiting[0]);
            let alike = |one: &&Waiting| first.is_some() && kind(one) == first;
            self.waiting.iter().take_while(alike).count().max(1)
        };
        self.asked.extend(self.waiting.drain(..count));
        let asked = match writes(&self.asked[0]) {
            true => {
                let all = self.asked.iter().map(|one| one.question.ask.clone());
                Asked::Write(all.map(Ask::into_operation).collect())
            }
            false => {
                let all = self.asked.iter().filter_map(|one| match &one.question.ask {
                    Ask::Read(query) => Some(query.clone()),
                    Ask::Write(_) => None,
                });
                Asked::Read(all.collect())
            }
        };
        let answers = self.answers.clone();
        self.inbox.send(Event::Asked { asked, answers });
    }

    fn on_answer(&mut self, answer: Answer) {
        match answer {
            Answer::Info(slot, reply) => self.finish(slot, reply),
            Answer::Cluster(Ok(answers)) => {
                for answer in answers {
                    if let Some(Waiting { slot, question }) = self.asked.pop_front() {
                        self.note_watched(&question, &answer);
                        self.finish(slot, question.then.reply(answer));
                    }
                }
                // The cluster may answer only the first ones, if the answers are large.
                while let Some(unanswered) = self.asked.pop_back() {
                    self.waiting.push_front(unanswered);
                }
            }
            Answer::Cluster(Err(error)) => self.fail(&error),
        }
    }

    fn fail(&mut self, error: &CallError) {
        for Waiting { slot, question } in std::mem::take(&mut self.asked) {
            if question.then == Then::Watched {
                self.watching = false;
                self.transaction.watch_failed();
            }
            // A read that went through the log with writes has changed nothing.
            let may_have_been_applied = false;
            let error = match question.ask {
                Ask::Read(_) => CallError::DeadlineExceeded {
                    may_have_been_applied,
                },
                Ask::Write(_) => error.clone(),
            };
            self.finish(slot, commands::of_error(error));
        }
    }

    fn note_watched(&mut self, question: &Question, answer: &CacheAnswer) {
        if question.then != Then::Watched {
            return;
        }
        self.watching = false;
        if let (Ask::Read(query), CacheAnswer::Found(Found::Described(found))) =
            (&question.ask, answer)
        {
            let versions = found.iter().map(|known| known.map(|known| known.version));
            self.transaction
                .watch(query.keys().iter().cloned().zip(versions));
        }
    }

    fn write_replies(&mut self) {
        let mut output = Vec::new();
        while self.output.len() + output.len() < MAX_UNSENT
            && let Some(Slot {
                version,
                bytes,
                reply: Some(reply),
            }) = self.slots.front()
        {
            reply.encode(*version, &mut output);
            self.reply_bytes -= *bytes;
            self.slots.pop_front();
            self.first += 1;
        }
        self.output.extend_from_slice(&output);
    }
}

/// As in Redis. Any web page can make a browser send a request to this port, and its body would be
/// taken for commands.
fn is_http(command: &[u8]) -> bool {
    command.eq_ignore_ascii_case(b"POST") || command.eq_ignore_ascii_case(b"Host:")
}

fn size(reply: &Reply) -> usize {
    size_of::<Slot>() + reply.size()
}

fn hello(version: Version, id: i64) -> Reply {
    let proto = match version {
        Version::Resp2 => 2,
        Version::Resp3 => 3,
    };
    Reply::Map(vec![
        ("server", Reply::text("flotilla")),
        ("version", Reply::text(env!("CARGO_PKG_VERSION"))),
        ("proto", Reply::Integer(proto)),
        ("id", Reply::Integer(id)),
        ("mode", Reply::text("standalone")),
        // Every server accepts writes.
        ("role", Reply::text("master")),
        ("modules", Reply::Array(Vec::new())),
    ])
}

#[cfg(test)]
mod tests;
