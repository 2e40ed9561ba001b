//! Connections of Redis clients.
//!
//! A client may send many commands before it reads a reply. They take effect in their order,
//! whatever happens to the cluster meanwhile: a connection asks one question at a time, and the
//! commands that arrive before its answer form the next one.

mod transaction;

use crate::accept;
use crate::budget::{Budget, Share};
use crate::commands::{self, Ask, Question, Task, Then};
use crate::host::{Answer, Event, Inbox};
use crate::resp::{Parser, Reply, Version};
use bytes::{Bytes, BytesMut};
use flotilla_cache::{Answer as CacheAnswer, Found, Operation, Query};
use flotilla_client::CallError;
use flotilla_client::{Asked, ReadKind};
use flotilla_types::Index;
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc};
use tokio::time::{sleep, timeout};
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

/// How long a client that is closed for its memory may go on sending. Unread bytes would reset the connection, and
/// the client might not get the reason.
const LAST_WORDS: Duration = Duration::from_secs(1);

pub async fn accept(listener: TcpListener, inbox: Inbox, clients: u64, budget: Arc<Budget>) {
    let places = Arc::new(Semaphore::new(clients as usize));
    for id in 1.. {
        let (socket, address) = accept::next(&listener, "a client").await;
        let Ok(place) = Arc::clone(&places).try_acquire_owned() else {
            refuse(socket);
            continue;
        };
        let connection = Connection::new(id, inbox.clone(), &budget);
        tokio::spawn(async move {
            if let Err(error) = connection.serve(socket, address).await {
                debug!("lost the client at {address}: {error}");
            }
            drop(place);
        });
    }
}

/// At once, because the connection takes a file from the reserve. The client may have left.
fn refuse(socket: TcpStream) {
    if let Ok(mut socket) = socket.into_std() {
        let _ = io::Write::write_all(&mut socket, b"-ERR max number of clients reached\r\n");
        let _ = io::Read::read(&mut socket, &mut [0; READ_BYTES]);
    }
}

/// Sends the rest of the present reply, and an error.
async fn say_why(mut socket: TcpStream, rest: &[u8], why: &str) -> io::Result<()> {
    let mut error = Vec::new();
    Reply::error(why).encode(Version::Resp2, &mut error);
    socket.write_all(rest).await?;
    socket.write_all(&error).await?;
    socket.shutdown().await?;
    tokio::io::copy(&mut socket, &mut tokio::io::sink())
        .await
        .map(drop)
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
    /// What the buffer of `output` holds, sent or not.
    output_bytes: usize,
    share: Share,
    /// The entry of its latest write.
    written: Index,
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
    fn new(id: i64, inbox: Inbox, budget: &Arc<Budget>) -> Connection {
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
            output_bytes: 0,
            share: budget.share(id),
            written: Index::ZERO,
            closing: false,
        }
    }

    async fn serve(mut self, mut socket: TcpStream, address: SocketAddr) -> io::Result<()> {
        socket.set_nodelay(true)?;
        let Some(why) = self.exchange(&mut socket).await? else {
            return Ok(());
        };
        warn!("closed the connection of the client at {address}: {why}");
        // From here on, its memory is not counted.
        let rest = (self.output.len() <= READ_BYTES).then(|| self.output.to_vec());
        drop(self);
        match rest {
            Some(rest) => timeout(LAST_WORDS, say_why(socket, &rest, &why)).await?,
            None => Ok(()),
        }
    }

    /// Returns the reason if the client exceeds a limit.
    async fn exchange(&mut self, socket: &mut TcpStream) -> io::Result<Option<String>> {
        let (mut from, mut to) = socket.split();
        // Once, because each new wait takes a lock.
        let inbox = self.inbox.clone();
        let (mut stopped, mut exceeded) = (pin!(inbox.closed()), pin!(self.share.exceeded()));
        loop {
            self.begin_commands();
            self.ask_next();
            self.write_replies();
            if self.closing && self.slots.is_empty() && self.output.is_empty() {
                return Ok(None);
            }
            let reads = self.can_begin();
            if reads {
                self.fit_input();
            }
            self.share.set(self.memory());
            let is_unread = (self.reply_bytes >= MAX_REPLY_BYTES || self.share.is_tight())
                && !self.output.is_empty();
            tokio::select! {
                biased;
                () = &mut stopped => return Err(io::Error::other("the server has stopped")),
                () = &mut exceeded => return Ok(Some(self.share.why_closed())),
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
                    return Ok(Some(format!("it has read no replies for {UNREAD_TIMEOUT:?}, and {} bytes wait", self.reply_bytes)));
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
            && !(self.share.is_tight() && (!self.slots.is_empty() || !self.output.is_empty()))
    }

    fn memory(&self) -> usize {
        let unfinished = self.input.capacity() + self.parser.memory() + self.transaction.memory();
        unfinished + self.command_bytes + self.reply_bytes + self.output_bytes
    }

    /// Makes room for the next read. A long word gets a buffer of its size, which is not kept afterwards.
    fn fit_input(&mut self) {
        let (len, wanted) = (self.input.len(), self.parser.wanted());
        let (least, fitting) = match wanted > len {
            true => (wanted, wanted.max(READ_BYTES)),
            false => (len + READ_BYTES / 4, len + READ_BYTES),
        };
        if self.input.capacity() < least {
            let mut input = BytesMut::with_capacity(fitting);
            input.extend_from_slice(&self.input);
            self.input = input;
        }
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
        let (bytes, parts) = match &question.ask {
            Ask::Write(operation) => (operation.size() as usize, operation.count()),
            Ask::Read(query) => (query.size(), query.keys().len()),
        };
        let slot = self.open(bytes + parts * size_of::<Operation>());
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
        self.inbox.send(Event::Asked {
            asked,
            after: self.written,
            answers,
        });
    }

    fn on_answer(&mut self, answer: Answer) {
        match answer {
            Answer::Info(slot, reply) => self.finish(slot, reply),
            Answer::Cluster(Ok(answers), index) => {
                if self
                    .asked
                    .front()
                    .is_some_and(|one| matches!(one.question.ask, Ask::Write(_)))
                {
                    self.written = self.written.max(index);
                }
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
            Answer::Cluster(Err(error), _) => self.fail(&error),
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
        if !self.output.is_empty() {
            return;
        }
        let mut output = Vec::new();
        while output.len() < MAX_UNSENT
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
        self.output_bytes = output.capacity();
        self.output = Bytes::from(output).into();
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
