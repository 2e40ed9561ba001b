//! The task that serves the socket of one Redis client. It parses commands, passes them to the
//! server's main loop (`host.rs`), writes the replies, and bounds the memory of both. Start reading
//! at `ClientSocket::exchange`.

mod graceful_close;
mod output;
mod read_ahead;
mod shared_pieces;

pub use graceful_close::close_with;
pub use read_ahead::Input;

use super::budget::Share;
use super::connected_client::ConnectedClient;
use super::registry::{Client, ClientPort, Registry};
use super::resp::Parser;
use crate::inbox::{Event, FromSocket, ToSocket};
use crate::security::tls::{Reader, Writer};
use crate::system::lock;
use bytes::{Buf, Bytes, BytesMut};
use flotilla_client::{Closing, ConnectionId, ConnectionOutput, ConnectionState, Sent};
use flotilla_redis::Error;
use graceful_close::{CLOSE_TIMEOUT, DRAIN_TIMEOUT};
use output::Output;
use read_ahead::ReadAhead;
use shared_pieces::SharedPieces;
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

/// How many commands of one connection may be without a reply, and how many bytes they may have.
/// One more may exceed the bytes.
const MAX_COMMANDS: usize = 1_024;
const MAX_COMMAND_BYTES: usize = 32 << 20;
/// No command begins while this many bytes of replies are unsent. A client that sends its whole
/// pipeline before it reads would then wait for ever, so it is closed after `UNREAD_TIMEOUT`.
const MAX_REPLY_BYTES: usize = 256 << 20;
const UNREAD_TIMEOUT: Duration = Duration::from_secs(30);
/// A timer that fires later than this shows that the server itself was held up.
const LATE_TIMER: Duration = Duration::from_millis(100);
const READ_BYTES: usize = 16 << 10;

/// Until a client has given a password, it gets this much time and this much memory.
pub const AUTH_TIMEOUT: Duration = Duration::from_secs(10);
const MAX_PRE_AUTH_BYTES: usize = 64 << 10;

/// Writes some of `output`, and returns how many bytes. If `output` is empty, it flushes the bytes
/// that TLS has buffered.
async fn send(to: &mut Writer, output: &mut Output) -> io::Result<usize> {
    match output.pieces() {
        0 => to.flush().await.map(|()| 0),
        // For one piece, a plain write is cheaper than a vectored one.
        1 => (to.write(output.chunk()).await).inspect(|sent| output.advance(*sent)),
        _ => to.write_buf(output).await,
    }
}

#[derive(Clone, Copy)]
enum Timer {
    Auth,
    Unread,
    Idle,
    ReadAhead,
}

/// Waits until the timer expires. Most connections have no timer. The box keeps their tasks small,
/// so that many fit into the processor's cache.
async fn expired(timer: Option<(Instant, Timer)>) -> Option<Timer> {
    let (at, timer) = timer?;
    Box::pin(sleep_until(at.into())).await;
    Some(timer)
}

pub struct ClientSocket {
    registry: Arc<Registry>,
    client: Arc<Client>,
    from_loop: mpsc::UnboundedReceiver<ToSocket>,
    input: BytesMut,
    parser: Parser,
    /// The bytes of each command that the loop has not replied to, oldest first.
    unanswered: VecDeque<usize>,
    command_bytes: usize,
    /// The pieces of replies and messages that wait for `output`.
    replies: VecDeque<Bytes>,
    reply_bytes: usize,
    output: Output,
    /// What the buffer of `output` holds, sent or not.
    output_bytes: usize,
    shared: SharedPieces,
    share: Share,
    /// The connection's state, as the loop last reported it.
    state: ConnectionState,
    needs_auth: bool,
    /// When the latest input or reply came. With an `idle_timeout`, also when output left.
    now: Instant,
    idle_timeout: Option<Duration>,
    /// The client has closed its sending side, and may still wait for replies.
    has_input_ended: bool,
    /// When a protocol error occurred. All later input is discarded.
    invalid_since: Option<Instant>,
    /// Set while the socket is read past the usual limits, to learn whether the client left during
    /// a pause of the server.
    read_ahead: Option<ReadAhead>,
    closing: Option<Closing>,
    /// The budget has chosen it to be closed.
    is_too_large: bool,
}

impl Drop for ClientSocket {
    fn drop(&mut self) {
        self.registry.remove(&self.client);
        self.tell(FromSocket::Closed);
    }
}

impl ClientSocket {
    pub fn new(
        id: ConnectionId,
        address: SocketAddr,
        port: ClientPort,
        registry: &Arc<Registry>,
    ) -> ClientSocket {
        let (socket, from_loop) = mpsc::unbounded_channel();
        let share = registry.budget.share(id.0, socket.clone());
        let client = registry.add(id, address, port, socket);
        let connected = ConnectedClient::new(Arc::clone(registry), Arc::clone(&client));

        let connection = ClientSocket {
            registry: Arc::clone(registry),
            client,
            from_loop,
            input: BytesMut::new(),
            parser: Parser::default(),
            unanswered: VecDeque::new(),
            command_bytes: 0,
            replies: VecDeque::new(),
            reply_bytes: 0,
            output: Output::default(),
            output_bytes: 0,
            shared: SharedPieces::default(),
            share,
            state: ConnectionState::default(),
            needs_auth: connected.needs_auth(),
            now: Instant::now(),
            idle_timeout: lock(&registry.timeouts).idle(),
            has_input_ended: false,
            invalid_since: None,
            read_ahead: None,
            closing: None,
            is_too_large: false,
        };
        connection.tell(FromSocket::Opened(connected.into()));
        connection
    }

    fn tell(&self, news: FromSocket) {
        // Sending fails only if the server has stopped, so the result is ignored.
        self.registry
            .inbox
            .send(Event::Socket(self.client.id, news));
    }

    /// Serves the client until the connection ends, and closes it. `is_buffered` is true with TLS,
    /// whose writes need a flush.
    pub async fn serve(
        mut self,
        mut socket: (Reader, Writer),
        input: &Input,
        is_buffered: bool,
    ) -> io::Result<()> {
        let address = self.client.address;
        let Some(why) = self.exchange(&mut socket, input, is_buffered).await? else {
            let has_last_reply =
                self.invalid_since.is_some() || self.closing == Some(Closing::Finished);
            drop(self);
            return if has_last_reply {
                graceful_close::close(socket).await
            } else {
                // Close without draining the input, so that a client that only sends notices soon.
                timeout(CLOSE_TIMEOUT, socket.1.shutdown()).await?
            };
        };

        warn!(
            client = %address, reason = %why, event = "client-closed",
            "client connection closed"
        );
        // The budget stops counting this connection, so keep only a short rest of its output.
        let unsent = self.output.remaining();
        let is_short = unsent <= READ_BYTES && self.replies.is_empty();
        let rest = is_short.then(|| self.output.copy_to_bytes(unsent));
        // The client takes the error for the reply to its oldest command. The cluster may still
        // apply that command, so the error must say UNCERTAIN.
        let error = if self.unanswered.is_empty() {
            Error::new(why)
        } else {
            Error(format!("UNCERTAIN {why}"))
        };

        drop(self);
        match rest {
            Some(rest) => close_with(socket, &rest, error).await,
            None => Ok(()),
        }
    }

    /// Reads commands and writes replies until the connection ends. Returns the reason if the
    /// client exceeds a limit.
    async fn exchange(
        &mut self,
        (from, to): &mut (Reader, Writer),
        input: &Input,
        is_buffered: bool,
    ) -> io::Result<Option<String>> {
        let mut must_flush = false;
        // The time for AUTH runs from when the client connected, or was last authenticated.
        let mut authenticated_at = Instant::now();
        loop {
            if self.is_too_large {
                return Ok(Some(self.share.why_closed(self.shared.bytes())));
            }

            let has_more = self.forward_commands();
            self.fill_output();

            let needs_auth = self.needs_auth;
            if !needs_auth {
                authenticated_at = self.now;
            } else if self.unanswered.is_empty() && self.pre_auth_bytes() > MAX_PRE_AUTH_BYTES {
                return Ok(Some(format!(
                    "before AUTH, at most {MAX_PRE_AUTH_BYTES} bytes are accepted"
                )));
            }

            if self.read_ahead.is_some() && !self.can_read_ahead() {
                self.end_read_ahead();
            }
            let takes_no_more = self.has_input_ended || self.invalid_since.is_some();
            let is_done = self.closing == Some(Closing::Finished)
                || (takes_no_more && !has_more && self.unanswered.is_empty());
            if is_done && self.output.is_empty() && !must_flush {
                return Ok(None);
            }

            // Keep reading and discarding: the client may read no reply until it has sent
            // everything.
            if self.invalid_since.is_some() {
                (self.parser, self.input) = Default::default();
            }
            // Read from a blocked client even without room, to notice if it disconnects.
            let should_read = !self.has_input_ended
                && (self
                    .invalid_since
                    .map_or_else(|| self.has_room(), |at| self.now < at + DRAIN_TIMEOUT)
                    || self.state.is_blocked
                    || self.read_ahead.is_some());
            if should_read {
                self.fit_input();
            }
            self.share.set(self.memory() - self.shared.bytes());

            let is_unread = (self.reply_bytes >= MAX_REPLY_BYTES || self.share.is_tight())
                && !self.output.is_empty();
            let timers = [
                needs_auth.then(|| (authenticated_at + AUTH_TIMEOUT, Timer::Auth)),
                is_unread.then(|| (Instant::now() + UNREAD_TIMEOUT, Timer::Unread)),
                self.idle_until().map(|at| (at, Timer::Idle)),
                self.read_ahead.map(|ahead| (ahead.until, Timer::ReadAhead)),
            ];
            let first = timers.into_iter().flatten().min_by_key(|(at, _)| *at);

            tokio::select! {
                biased;
                Some(timer) = expired(first), if first.is_some() => match timer {
                    Timer::Auth => return Ok(Some(format!("it has given no password within {AUTH_TIMEOUT:?}"))),
                    // The server was held up, and may have unread input that came in time. So
                    // restart the timer.
                    Timer::Idle if first.is_some_and(|(at, _)| at.elapsed() > LATE_TIMER) => self.now = Instant::now(),
                    Timer::Idle => return Ok(None),
                    Timer::ReadAhead => self.look_ahead(input)?,
                    Timer::Unread => {
                        return Ok(Some(format!("it has read no replies for {UNREAD_TIMEOUT:?}, and {} bytes wait", self.reply_bytes)));
                    }
                },
                written = send(to, &mut self.output), if must_flush || !self.output.is_empty() => {
                    let written = written?;
                    if self.idle_timeout.is_some() {
                        self.now = Instant::now();
                    }
                    must_flush = is_buffered && written > 0;
                    self.registry.counts.output_bytes.add(written as u64);
                }
                // A client that is cut off gets only the replies that its socket takes at once.
                () = ready(()), if self.closing.is_some_and(|how| how != Closing::Finished) => return Ok(None),
                Some(news) = self.from_loop.recv() => {
                    self.on_news(news);
                    while let Ok(news) = self.from_loop.try_recv() {
                        self.on_news(news);
                    }
                }
                read = from.read_buf(&mut self.input), if should_read => {
                    let read = read?;
                    if read == 0 {
                        self.has_input_ended = true;
                        self.tell(FromSocket::InputEnded);
                    }
                    self.now = Instant::now();
                    self.registry.counts.input_bytes.add(read as u64);
                    if let Some(read_ahead) = &mut self.read_ahead {
                        read_ahead.must_look = true;
                    }
                }
                // This branch comes after the read, because it sees only the socket, and would miss
                // bytes that TLS has buffered.
                () = ready(()), if self.read_ahead.is_some_and(|ahead| ahead.must_look) => self.look_ahead(input)?,
            }
        }
    }

    fn can_read_ahead(&self) -> bool {
        let max_bytes = if self.needs_auth {
            MAX_PRE_AUTH_BYTES
        } else {
            MAX_COMMAND_BYTES
        };
        !self.has_input_ended && self.input.len() + self.parser.memory() <= max_bytes
    }

    /// Ends the read-ahead if the socket has been drained.
    fn look_ahead(&mut self, input: &Input) -> io::Result<()> {
        let has_rest = !self.input.is_empty() || self.parser.is_within_command();
        if let Some(read_ahead) = &mut self.read_ahead
            && read_ahead.is_done(input, has_rest)?
        {
            self.end_read_ahead();
        }
        Ok(())
    }

    fn end_read_ahead(&mut self) {
        for _ in 0..self.read_ahead.take().map_or(0, |ahead| ahead.requests) {
            self.tell(FromSocket::Read);
        }
    }

    /// Returns when the client will be closed as idle. As in Redis, a client that waits for a reply
    /// or for messages is not idle.
    fn idle_until(&self) -> Option<Instant> {
        let until = self.now + self.idle_timeout?;
        let waits = !self.unanswered.is_empty()
            || self.state.subscriptions != [0; 3]
            || self.registry.is_monitor(&self.client);
        (!waits).then_some(until)
    }

    /// Tells whether another command may be forwarded. Before AUTH, only one is at a time, because
    /// it may be the password.
    fn has_room(&self) -> bool {
        let is_busy = !self.unanswered.is_empty() || !self.output.is_empty();
        self.closing.is_none()
            && self.unanswered.len() < if self.needs_auth { 1 } else { MAX_COMMANDS }
            && self.command_bytes < MAX_COMMAND_BYTES
            && self.reply_bytes < MAX_REPLY_BYTES
            && !(self.share.is_tight() && is_busy)
    }

    fn pre_auth_bytes(&self) -> usize {
        self.input.len().max(self.parser.wanted()) + self.parser.memory() + self.reply_bytes
    }

    fn memory(&self) -> usize {
        let unfinished = self.input.capacity() + self.parser.memory() + self.state.memory;
        unfinished + self.command_bytes + self.reply_bytes + self.output_bytes
    }

    /// Makes room for the next read. A long word gets a buffer of its size, which is not kept
    /// afterwards.
    fn fit_input(&mut self) {
        let len = self.input.len();
        let wanted = self.parser.wanted();
        let (min_capacity, fitting) = if wanted > len {
            (wanted, wanted.max(READ_BYTES))
        } else {
            (len + READ_BYTES / 4, len + len.max(READ_BYTES))
        };
        if self.input.capacity() < min_capacity {
            let mut input = BytesMut::with_capacity(fitting);
            input.extend_from_slice(&self.input);
            self.input = input;
        }
    }

    /// Forwards the commands in the input, as far as there is room. Returns whether more may be
    /// there.
    fn forward_commands(&mut self) -> bool {
        let mut commands = Vec::new();
        let mut invalid = None;
        let mut has_more = self.invalid_since.is_none();

        while has_more && self.has_room() {
            match self.parser.next(&mut self.input) {
                Ok(Some(words)) if !is_http(&words[0]) => {
                    let bytes = words.iter().map(|word| size_of::<Bytes>() + word.len());
                    let bytes = bytes.sum();
                    self.unanswered.push_back(bytes);
                    self.command_bytes += bytes;
                    commands.push(words);
                }
                Ok(Some(_)) => {
                    warn!(
                        event = "http-request-refused",
                        "client connection closed: it sent an HTTP request, possibly a \
                         cross-protocol attack from a web page"
                    );
                    has_more = false;
                    self.invalid_since = Some(self.now);
                }
                Ok(None) => has_more = false,
                Err(error) => {
                    self.unanswered.push_back(0);
                    let why = self.parser.explain(&error);
                    invalid = Some(Error::new(format_args!("Protocol error: {why}")));
                    has_more = false;
                    self.invalid_since = Some(self.now);
                }
            }
        }

        if !commands.is_empty() {
            self.tell(FromSocket::Commands(commands));
            let mut details = self.client.details();
            details.memory = self.memory();
            details.active_at = self.now;
        }
        if let Some(error) = invalid {
            self.tell(FromSocket::Invalid(error));
        }
        has_more
    }

    fn on_news(&mut self, news: ToSocket) {
        match news {
            ToSocket::Output { output, needs_auth } => self.on_output(output, needs_auth),
            ToSocket::ReadAhead => self.read_ahead = Some(ReadAhead::after(self.read_ahead)),
            ToSocket::TooLarge => self.is_too_large = true,
            ToSocket::IdleTimeout(timeout) => self.idle_timeout = timeout,
        }
    }

    fn on_output(&mut self, output: ConnectionOutput, needs_auth: bool) {
        self.now = Instant::now();
        self.state = output.state;
        self.closing = output.closing;
        self.needs_auth = needs_auth;

        for sent in output.sent {
            if matches!(sent, Sent::Reply(_)) {
                self.command_bytes -= self.unanswered.pop_front().unwrap_or(0);
            }
            if let Sent::Message(message) = &sent
                && self.state.is_broadcast
            {
                self.shared.add(self.replies.len(), message, &self.share);
            }
            let piece = sent.into_bytes();
            self.reply_bytes += size_of::<Bytes>() + piece.len();
            self.replies.push_back(piece);
        }
    }

    /// Moves queued replies into `output` once that is empty.
    fn fill_output(&mut self) {
        if !self.output.is_empty() {
            return;
        }
        let (count, bytes) = Output::fitting(self.replies.iter().map(Bytes::len));
        self.shared.advance(count, &self.share);
        self.output.extend(self.replies.drain(..count), bytes);
        self.replies
            .shrink_to(2 * self.replies.len() + MAX_COMMANDS);
        self.reply_bytes -= bytes + count * size_of::<Bytes>();
        self.output_bytes = bytes;
    }
}

/// Recognizes an HTTP request, as Redis does. Any web page can make a browser send a request to
/// this port, and its body would be taken for commands.
fn is_http(command: &[u8]) -> bool {
    command.eq_ignore_ascii_case(b"POST") || command.eq_ignore_ascii_case(b"Host:")
}

#[cfg(test)]
mod tests;
