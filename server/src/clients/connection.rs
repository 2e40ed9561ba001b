//! Connections of Redis clients.
//!
//! A client may send many commands before it reads a reply. They take effect in their order,
//! whatever happens to the cluster meanwhile: a connection asks one question at a time, and the
//! commands that arrive before its answer form the next one.

mod asking;
mod output;
mod waiting;

use super::budget::Share;
use super::registry::Registry;
use super::request::{Request, Words};
use super::resp::Parser;
use super::session::{Begun, Session};
use crate::host::{Answer, Asker, Event, Inbox, Inquiry, Interest};
use crate::security::tls::{Reader, Writer};
use bytes::{Buf, Bytes, BytesMut};
use flotilla_cache::{Answer as CacheAnswer, Operation};

use flotilla_redis::{Error, Value, Version, find};
use flotilla_types::Index;
use output::Output;
use std::collections::VecDeque;
use std::future::ready;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use tokio::sync::mpsc;
use tokio::time::{sleep_until, timeout};
use tracing::warn;

/// How many commands of one connection may be under way, and how many bytes they may have. One more
/// may exceed the bytes.
const MAX_COMMANDS: usize = 1_024;
const MAX_COMMAND_BYTES: usize = 32 << 20;
/// No command begins while replies of this size wait. Many clients send a whole pipeline
/// before they read, and would never read if it were longer. So they are cut off after a while.
const MAX_REPLY_BYTES: usize = 256 << 20;
const UNREAD_TIMEOUT: Duration = Duration::from_secs(30);
const READ_BYTES: usize = 16 << 10;

/// How long a client that is closed for its memory may go on sending. Unread bytes would reset the connection, and
/// the client might not get the reason.
pub const LAST_WORDS: Duration = Duration::from_secs(1);

/// Until a client has given a password, it gets this much time, this much memory and this many attempts.
pub const STRANGER_TIME: Duration = Duration::from_secs(10);
const STRANGER_BYTES: usize = 64 << 10;
const STRANGER_ATTEMPTS: u32 = 5;

/// Returns how many bytes it took. With TLS they may wait, so without any it flushes those.
async fn send(to: &mut Writer, output: &mut Output) -> io::Result<usize> {
    match output.pieces() {
        0 => to.flush().await.map(|()| 0),
        // The system's call for one piece is cheaper.
        1 => (to.write(output.chunk()).await).inspect(|sent| output.advance(*sent)),
        _ => to.write_buf(output).await,
    }
}

#[derive(Clone, Copy)]
enum Timer {
    Stranger,
    Ask,
    Unread,
}

/// Most connections have no timer. The box keeps their tasks small, so that many fit into the processor's cache.
async fn expired(timer: Option<(Instant, Timer)>) -> Option<Timer> {
    let (at, timer) = timer?;
    Box::pin(sleep_until(at.into())).await;
    Some(timer)
}

/// Sends the rest of the present reply, and an error.
pub async fn say_why(
    (mut from, mut socket): (Reader, Writer),
    rest: &[u8],
    why: &str,
) -> io::Result<()> {
    let error = Value::from(Error::new(why)).encoded(Version::Resp2);
    socket.write_all(rest).await?;
    socket.write_all(&error).await?;
    socket.shutdown().await?;
    tokio::io::copy(&mut from, &mut tokio::io::sink())
        .await
        .map(drop)
}

pub struct Connection {
    session: Session,
    inbox: Inbox,
    received: mpsc::UnboundedReceiver<Answer>,
    input: BytesMut,
    parser: Parser,
    /// Commands without a sent reply, oldest first. The first one has the number `first`.
    slots: VecDeque<Slot>,
    first: u64,
    /// The commands that the cluster answers now.
    asked: VecDeque<Waiting>,
    /// Those that it answers next.
    waiting: VecDeque<Waiting>,
    held: Option<waiting::Held>,
    /// A command that was read while changes of subscriptions were held.
    next: Option<Vec<Bytes>>,
    /// Messages, and the replies before them. They are sent before those in `slots`.
    pushed: VecDeque<Bytes>,
    /// How many commands have no reply yet.
    under_way: usize,
    command_bytes: usize,
    reply_bytes: usize,
    /// The next commands depend on an answer.
    is_paused: bool,
    /// When WAIT asks again.
    asks_at: Option<Instant>,
    /// The cluster has said that it is at level 1, before this server knew.
    was_too_new: bool,
    /// When the latest input or answer came.
    now: Instant,
    output: Output,
    /// What the buffer of `output` holds, sent or not.
    output_bytes: usize,
    share: Share,
    /// The entry of its latest write.
    written: Index,
    /// The latest command was the last one.
    closing: bool,
    /// By CLIENT KILL. It gets the replies that its socket takes at once.
    is_killed: bool,
    /// The budget has chosen it to be closed.
    is_too_large: bool,
    /// A subscriber would miss messages. It gets the earlier ones that its socket takes at once.
    is_cut_off: bool,
}

struct Slot {
    version: Version,
    /// Of the command, or of its reply once there is one.
    bytes: usize,
    reply: Option<Bytes>,
    /// The pieces that follow it.
    rest: Vec<Bytes>,
    /// Until it has a reply, for the statistics.
    command: Option<Words>,
    began: Instant,
}

struct Waiting {
    slot: u64,
    request: Request,
}

impl Connection {
    pub fn new(id: i64, address: SocketAddr, inbox: Inbox, registry: &Arc<Registry>) -> Connection {
        let (answers, received) = mpsc::unbounded_channel();
        let share = registry.budget.share(id, answers.clone());
        Connection {
            session: Session::new(Arc::clone(registry), registry.add(id, address, answers)),
            inbox,
            received,
            input: BytesMut::new(),
            parser: Parser::default(),
            slots: VecDeque::new(),
            first: 0,
            asked: VecDeque::new(),
            waiting: VecDeque::new(),
            held: None,
            next: None,
            pushed: VecDeque::new(),
            under_way: 0,
            command_bytes: 0,
            reply_bytes: 0,
            is_paused: false,
            asks_at: None,
            was_too_new: false,
            now: Instant::now(),
            output: Output::default(),
            output_bytes: 0,
            share,
            written: Index::ZERO,
            closing: false,
            is_killed: false,
            is_too_large: false,
            is_cut_off: false,
        }
    }

    /// `is_buffered`: with TLS.
    pub async fn serve(
        mut self,
        mut socket: (Reader, Writer),
        is_buffered: bool,
    ) -> io::Result<()> {
        let address = self.session.client.address;
        let Some(why) = self.exchange(&mut socket, is_buffered).await? else {
            return timeout(LAST_WORDS, socket.1.shutdown()).await?;
        };
        warn!("closed the connection of the client at {address}: {why}");
        // From here on, its memory is not counted.
        let unsent = self.output.remaining();
        let is_short = unsent <= READ_BYTES && self.pushed.is_empty();
        let rest = is_short.then(|| self.output.copy_to_bytes(unsent));
        drop(self);
        match rest {
            Some(rest) => timeout(LAST_WORDS, say_why(socket, &rest, &why)).await?,
            None => Ok(()),
        }
    }

    /// Returns the reason if the client exceeds a limit.
    async fn exchange(
        &mut self,
        (from, to): &mut (Reader, Writer),
        is_buffered: bool,
    ) -> io::Result<Option<String>> {
        let (mut must_flush, mut known_at) = (false, Instant::now());
        loop {
            if self.is_too_large {
                return Ok(Some(self.share.why_closed()));
            }
            self.begin_commands();
            self.ask_next();
            self.write_replies();
            let is_stranger = self.session.right.is_none();
            if !is_stranger {
                known_at = self.now;
            } else if self.input.len().max(self.parser.wanted())
                + self.parser.memory()
                + self.reply_bytes
                > STRANGER_BYTES
            {
                return Ok(Some(format!(
                    "before AUTH, at most {STRANGER_BYTES} bytes are accepted"
                )));
            }
            if self.is_killed
                || (self.closing && self.slots.is_empty() && self.output.is_empty() && !must_flush)
            {
                return Ok(None);
            }
            // A client that leaves while it waits must be noticed.
            let reads = self.can_begin()
                || (self.is_blocked() && !self.closing)
                || (self.asks_at.is_some() && !self.closing && self.input.len() < READ_BYTES);
            if reads {
                self.fit_input();
            }
            self.share.set(self.memory());
            let is_unread = (self.reply_bytes >= MAX_REPLY_BYTES || self.share.is_tight())
                && !self.output.is_empty();
            let timers = [
                is_stranger.then(|| (known_at + STRANGER_TIME, Timer::Stranger)),
                self.asks_at.map(|at| (at, Timer::Ask)),
                is_unread.then(|| (Instant::now() + UNREAD_TIMEOUT, Timer::Unread)),
            ];
            let first = timers.into_iter().flatten().min_by_key(|(at, _)| *at);
            tokio::select! {
                biased;
                Some(timer) = expired(first), if first.is_some() => match timer {
                    Timer::Stranger => return Ok(Some(format!("it has given no password within {STRANGER_TIME:?}"))),
                    Timer::Ask => self.asks_at = None,
                    Timer::Unread => {
                        return Ok(Some(format!("it has read no replies for {UNREAD_TIMEOUT:?}, and {} bytes wait", self.reply_bytes)));
                    }
                },
                written = send(to, &mut self.output), if must_flush || !self.output.is_empty() => {
                    let written = written?;
                    must_flush = is_buffered && written > 0;
                    self.session.registry.counts.output_bytes.add(written as u64);
                }
                () = ready(()), if self.is_cut_off => return Ok(None),
                Some(answer) = self.received.recv() => {
                    self.now = Instant::now();
                    self.on_answer(answer);
                    while let Ok(answer) = self.received.try_recv() {
                        self.on_answer(answer);
                    }
                }
                read = from.read_buf(&mut self.input), if reads => {
                    // After the end, the client may still wait for replies.
                    let read = read?;
                    self.closing |= read == 0;
                    self.now = Instant::now();
                    self.session.registry.counts.input_bytes.add(read as u64);
                }
            }
        }
    }

    fn can_begin(&self) -> bool {
        !self.closing
            && (!self.is_paused || self.takes_changes())
            && self.under_way < MAX_COMMANDS
            && self.command_bytes < MAX_COMMAND_BYTES
            && self.reply_bytes < MAX_REPLY_BYTES
            && !(self.share.is_tight() && (!self.slots.is_empty() || !self.output.is_empty()))
    }

    fn memory(&self) -> usize {
        let unfinished = self.input.capacity()
            + self.parser.memory()
            + self
                .next
                .iter()
                .flatten()
                .map(|word| size_of::<Bytes>() + word.len())
                .sum::<usize>()
            + self.session.transaction.memory()
            + self.session.subscribed.bytes;
        unfinished + self.command_bytes + self.reply_bytes + self.output_bytes
    }

    /// Makes room for the next read. A long word gets a buffer of its size, which is not kept afterwards.
    fn fit_input(&mut self) {
        let (len, wanted) = (self.input.len(), self.parser.wanted());
        let (least, fitting) = match wanted > len {
            true => (wanted, wanted.max(READ_BYTES)),
            false => (len + READ_BYTES / 4, len + len.max(READ_BYTES)),
        };
        if self.input.capacity() < least {
            let mut input = BytesMut::with_capacity(fitting);
            input.extend_from_slice(&self.input);
            self.input = input;
        }
    }

    /// Reads the commands in the input until one has to wait.
    fn begin_commands(&mut self) {
        let mut latest = None;
        while self.can_begin() {
            let next = self.next.take().map(|words| Ok(Some(words)));
            match next.unwrap_or_else(|| self.parser.next(&mut self.input)) {
                Ok(Some(words)) if self.is_paused && !waiting::changes_subscriptions(&words) => {
                    self.next = Some(words);
                }
                Ok(Some(words)) if is_http(&words[0]) => {
                    warn!(
                        "closed a connection that sent an HTTP request. A web page may have made a browser send it"
                    );
                    self.closing = true;
                }
                Ok(Some(words)) => latest = self.begin(words).or(latest),
                Ok(None) => break,
                Err(error) => {
                    self.closing = true;
                    self.refuse(Error::new(format_args!("Protocol error: {error}")));
                }
            }
        }
        if let Some(name) = latest {
            self.session.publish((name, self.now), self.memory());
        }
    }

    /// Returns the name of the command, if there is such a one.
    fn begin(&mut self, words: Vec<Bytes>) -> Option<&'static str> {
        let row = find(&words).map_err(|error| match words[0].eq_ignore_ascii_case(b"EXEC") {
            true => {
                self.session.transaction = Default::default();
                self.refuse(Error(format!(
                    "EXECABORT Transaction discarded because of: {}",
                    error.0
                )));
            }
            false => self.refuse(error),
        });
        let row = row.ok()?;
        let command = self.session.command(words);
        let (words, bytes) = (
            Arc::clone(&command.words),
            command.size() + command.words.len() * size_of::<Bytes>(),
        );
        let begun = self
            .session
            .begin(row, command)
            .unwrap_or_else(|error| Begun::Reply(error.into()));
        let bytes = match &begun {
            Begun::Request(Request {
                operation: batch @ Operation::Batch(all),
                ..
            }) => batch.size() as usize + all.len() * size_of::<Operation>(),
            _ => bytes,
        };
        let slot = self.open(Some((row, words)), bytes);
        match begun {
            Begun::Reply(reply) => self.finish_with(slot, &reply),
            Begun::Request(request) if matches!(&request.operation, Operation::Batch(all) if all.is_empty()) =>
            {
                self.answered(Waiting { slot, request }, CacheAnswer::Batch(Vec::new()));
            }
            Begun::Request(request) => {
                self.is_paused = request.pauses();
                self.waiting.push_back(Waiting { slot, request });
            }
            Begun::Inquiry(mut inquiry) => {
                if let Inquiry::Backup(entry) = &mut inquiry {
                    *entry = self.written;
                }
                // The channel closes with the server.
                self.inbox.send(Event::Inquiry(
                    inquiry,
                    Asker {
                        slot,
                        answers: self.session.client.answers.clone(),
                    },
                ));
            }
            Begun::Interest(interest) => self.hold(slot, *interest),
            Begun::Reset(subscriber) => {
                subscriber
                    .into_iter()
                    .for_each(|it| self.tell(Interest::Unsubscribe(it)));
                self.finish_with(slot, &Value::status("RESET"));
            }
            Begun::Quit => {
                self.closing = true;
                self.finish_with(slot, &Value::OK);
            }
        }
        if self.session.wrong_passwords >= STRANGER_ATTEMPTS
            && !std::mem::replace(&mut self.closing, true)
        {
            warn!(
                "closed the connection of the client at {}: it gave {STRANGER_ATTEMPTS} wrong passwords",
                self.session.client.address
            );
        }
        Some(row.name)
    }

    fn refuse(&mut self, error: Error) {
        self.session.transaction.refused();
        let slot = self.open(None, 0);
        self.finish_with(slot, &error.into());
    }

    /// Adds a command without a reply. Returns its number.
    fn open(&mut self, command: Option<Words>, bytes: usize) -> u64 {
        self.under_way += 1;
        self.command_bytes += bytes;
        self.slots.push_back(Slot {
            version: self.session.version,
            bytes,
            reply: None,
            rest: Vec::new(),
            command,
            began: self.now,
        });
        self.first + self.slots.len() as u64 - 1
    }

    fn version(&self, slot: u64) -> Version {
        self.slots[(slot - self.first) as usize].version
    }

    fn finish_with(&mut self, slot: u64, reply: &Value) {
        self.finish(slot, reply.encoded(self.version(slot)));
    }

    fn finish_in_pieces(&mut self, slot: u64, mut pieces: Vec<Bytes>) {
        let first = pieces
            .drain(..pieces.len().min(1))
            .next()
            .unwrap_or_default();
        self.slots[(slot - self.first) as usize].rest = pieces;
        self.finish(slot, first);
    }

    fn finish(&mut self, slot: u64, reply: Bytes) {
        let (
            slot,
            Session {
                registry, client, ..
            },
        ) = (&mut self.slots[(slot - self.first) as usize], &self.session);
        if let Some((row, words)) = slot.command.take() {
            registry.finished(client, (row, &words), &reply, self.now - slot.began);
        }
        if reply.starts_with(b"-") {
            registry.counts.errors.add(1);
        }
        self.under_way -= 1;
        self.command_bytes -= slot.bytes;
        slot.bytes =
            size_of::<Slot>() + reply.len() + slot.rest.iter().map(Bytes::len).sum::<usize>();
        self.reply_bytes += slot.bytes;
        slot.reply = Some(reply);
    }

    fn write_replies(&mut self) {
        if !self.output.is_empty() {
            return;
        }
        if !self.pushed.is_empty() {
            return self.write_pushed();
        }
        let ready = self.slots.iter().take_while(|slot| slot.reply.is_some());
        let (count, bytes) = Output::fitting(ready.map(|slot| slot.bytes - size_of::<Slot>()));
        let slots = self.slots.drain(..count);
        let pieces = slots.flat_map(|slot| slot.reply.into_iter().chain(slot.rest));
        self.output.extend(pieces, bytes);
        self.first += count as u64;
        self.reply_bytes -= bytes + count * size_of::<Slot>();
        self.output_bytes = bytes;
    }
}

/// As in Redis. Any web page can make a browser send a request to this port, and its body would be
/// taken for commands.
fn is_http(command: &[u8]) -> bool {
    command.eq_ignore_ascii_case(b"POST") || command.eq_ignore_ascii_case(b"Host:")
}

#[cfg(test)]
mod tests;
