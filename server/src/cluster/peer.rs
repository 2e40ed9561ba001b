//! The protocol between servers.
//!
//! Each server has two connections to each other one. Over the first it sends the messages of its
//! replica, which never wait behind a large request. Over the second it forwards the requests of
//! its clients, and their answers come back the same way. So when the second connection ends, the
//! server knows that the outstanding answers will not come.
//!
//! While a server can't dial another one, it sends its messages over the connection that the other
//! one has opened (`links.rs`). Release 0.11.0 would close that, so a dialer first announces that
//! it reads them.
//!
//! A connection begins with a version and a [`Frame::Hello`]. `framing.rs` has the bytes. A
//! checksum that does not match closes the connection, and the core expects that messages get lost.
//! A server with a password offers version 5, in which both ends then prove that they know it
//! (`proof.rs`), and any other offers version 4. `older_releases.rs` decides which releases may
//! take part.
//!
//! Both sides send [`Frame::Echo`] four times a second. After a partition, TCP would wait for up to
//! two minutes before it tries again, so a server replaces a connection that stays silent for a
//! second. A server in a long step sends no echoes. But another thread (`heartbeat_relay.rs`) tells
//! the other servers of that step, so they keep the connections.

mod framing;
mod greeting;
mod incoming;
mod outgoing;
mod proof;

use super::control_message::ControlMessage;
use super::network::Network;
use crate::inbox::{Event, Inbox};
use crate::security::tls::{self, Caller};
use crate::system::{accept, lock};
use bytes::BytesMut;
use flotilla_replica::{
    Envelope, Outcome, Request, Response, SLOW_MESSAGE, encoded_size, has_room_behind,
};
use flotilla_types::{ClusterId, NodeId};
use framing::{Damaged, UNAGREED};
pub use framing::{decode, decode_in, encode, encode_in, greeting};
pub(crate) use greeting::introduce;
use incoming::Incoming;
pub(crate) use outgoing::{compare_passwords, connect};
pub(crate) use proof::PROVEN;
use serde::{Deserialize, Serialize};
use std::collections::btree_map::{BTreeMap, Entry};
use std::fmt::Display;
use std::io;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc};
use tokio::task::AbortHandle;
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at, timeout};
use tracing::warn;

/// The versions that this server reads. A rolling upgrade needs that of the previous release.
pub const READABLE: RangeInclusive<u8> = WITHOUT_PROOF..=PROVEN;

/// The version of servers without a password, and of release 0.10.0.
pub const WITHOUT_PROOF: u8 = 4;

/// The longest frame in bytes. It exceeds the largest message, an append of one entry with the
/// largest batch.
pub(crate) const MAX_FRAME: usize = 80 << 20;

const REFUSAL_LOG_PAUSE: Duration = Duration::from_secs(10);
const HELLO_TIMEOUT: Duration = Duration::from_secs(5);
/// The time limit for connecting. A lookup and a handshake take several round trips.
pub(super) const DIAL_TIMEOUT: Duration = Duration::from_secs(2);
const ECHO_INTERVAL: Duration = Duration::from_millis(250);
/// How many silent echo intervals are tolerated by the connecting side, and by the accepting side.
const SILENCE_CONNECTED: u32 = 4;
const SILENCE_ACCEPTED: u32 = 40;
const CONGESTED_BYTES: usize = 1 << 20;
/// The size up to which an answer is small. The replies to a series of ordinary writes fit.
const SMALL_ANSWER_BYTES: u64 = 16 << 10;
/// A small answer is still queued behind this many unsent bytes. Large answers alone never fill
/// that much, so they can't crowd out small ones.
const MAX_BEFORE_SMALL_ANSWER: usize = 2 * MAX_FRAME;
const READ_BYTES: usize = 64 << 10;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Frame {
    Hello(Hello),
    Message(Envelope),
    Request(Request),
    Response(Response),
    /// Says why the connection ends, if it did not begin well.
    Refused(String),
    /// Follows the greeting. It comes back if the greeting was accepted. Later ones show that the
    /// connection works.
    Echo,
    /// A control message in JSON: see `control_message.rs`.
    Note(String),
    /// The sender's random contribution to the proofs of a password, since version 5.
    Challenge(proof::Nonce),
    Proof(Vec<proof::Tag>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    pub cluster: ClusterId,
    pub from: NodeId,
    pub to: NodeId,
    pub traffic: Traffic,
}

/// What a connection carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Traffic {
    /// Raft's messages, and control messages.
    Messages,
    /// Forwarded requests of clients, and their answers.
    Requests,
}

/// The serial number of a connection that was accepted from another server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConnectionSerial(pub u64);

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    #[error("a frame of {0} bytes, and at most {MAX_FRAME} are accepted")]
    TooLong(usize),
    #[error("a frame that this version can't read")]
    Unreadable,
}

/// The sending half of a connection. Frames leave together with [`Link::flush`].
#[derive(Debug)]
pub struct Link {
    buffer: Vec<u8>,
    to_writer: mpsc::UnboundedSender<Vec<u8>>,
    unsent: Arc<AtomicUsize>,
    version: u8,
}

impl Link {
    /// Queues a frame. If the other server reads too slowly, drops the frame and returns false.
    pub fn send(&mut self, frame: &Frame) -> bool {
        let has_room = self.has_room();
        if has_room {
            encode_in(self.version, frame, &mut self.buffer);
        }
        has_room
    }

    /// Queues a response, which must not be dropped: the other server waits for it as long as the
    /// connection lasts. If there is no room, it becomes `Unknown`, so that the request is retried.
    /// Small answers get more room, because replacing one saves little and repeats a write.
    pub(crate) fn answer(&mut self, mut response: Response) {
        let fits = self.has_room()
            || (self.waiting_bytes() < MAX_BEFORE_SMALL_ANSWER
                && encoded_size(&response) <= SMALL_ANSWER_BYTES);
        if !fits {
            response.outcome = Outcome::Unknown;
        }
        encode_in(self.version, &Frame::Response(response), &mut self.buffer);
    }

    /// Returns another link to the same connection.
    fn share(&self) -> Link {
        Link {
            buffer: Vec::new(),
            to_writer: self.to_writer.clone(),
            unsent: Arc::clone(&self.unsent),
            version: self.version,
        }
    }

    fn waiting_bytes(&self) -> usize {
        self.unsent.load(Ordering::Relaxed) + self.buffer.len()
    }

    pub(crate) fn has_room(&self) -> bool {
        has_room_behind(self.waiting_bytes() as u64)
    }

    /// Tells whether a heartbeat would wait behind a large entry.
    pub(crate) fn is_congested(&self) -> bool {
        self.waiting_bytes() > CONGESTED_BYTES
    }

    pub fn flush(&mut self) {
        if !self.buffer.is_empty() {
            let buffer = std::mem::take(&mut self.buffer);
            self.unsent.fetch_add(buffer.len(), Ordering::Relaxed);
            // If the writer has ended, the connection's end is about to be reported.
            let _ = self.to_writer.send(buffer);
        }
    }
}

/// Starts the sending half. It ends with its link, or with the receiving half.
fn start_writer(socket: tls::Writer, echoes: bool, reader: &mut Reader) -> Link {
    let version = reader.version;
    let (to_writer, buffers) = mpsc::unbounded_channel::<Vec<u8>>();
    let unsent = Arc::new(AtomicUsize::new(0));
    let writer = tokio::spawn(write(socket, buffers, Arc::clone(&unsent), version, echoes));
    reader.writer = Some(writer.abort_handle());
    Link {
        buffer: Vec::new(),
        to_writer,
        unsent,
        version,
    }
}

async fn write(
    mut socket: tls::Writer,
    mut buffers: mpsc::UnboundedReceiver<Vec<u8>>,
    unsent: Arc<AtomicUsize>,
    version: u8,
    echoes: bool,
) -> io::Result<()> {
    let mut echo = Vec::new();
    let mut ticks = ticks();
    encode_in(version, &Frame::Echo, &mut echo);
    loop {
        tokio::select! {
            biased;
            buffer = buffers.recv() => {
                let Some(buffer) = buffer else { return Ok(()) };
                socket.write_all(&buffer).await?;
                unsent.fetch_sub(buffer.len(), Ordering::Relaxed);
            }
            _ = ticks.tick(), if echoes => socket.write_all(&echo).await?,
        }
        socket.flush().await?;
    }
}

/// Sends one frame on a connection that has no [`Link`] yet.
async fn send_now(socket: &mut tls::Writer, version: u8, frame: &Frame) -> io::Result<()> {
    let mut bytes = Vec::new();
    encode_in(version, frame, &mut bytes);
    socket.write_all(&bytes).await?;
    socket.flush().await
}

/// Returns a timer that ticks once per echo interval. A pause of this server counts as one
/// interval.
fn ticks() -> Interval {
    let mut ticks = interval_at(Instant::now() + ECHO_INTERVAL, ECHO_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}

/// Reads frames until the connection ends.
struct Reader {
    socket: tls::Reader,
    input: BytesMut,
    version: u8,
    /// After how many ticks without a byte it gives up.
    silence: Option<u32>,
    ticks: Interval,
    writer: Option<AbortHandle>,
    /// The other server, and the network, which keeps track of its slow frames and long steps.
    watcher: Option<(Arc<Network>, NodeId)>,
}

impl Drop for Reader {
    fn drop(&mut self) {
        self.writer.iter().for_each(AbortHandle::abort);
    }
}

impl Reader {
    fn new(socket: tls::Reader, version: u8) -> Reader {
        Reader {
            socket,
            input: BytesMut::new(),
            version,
            silence: None,
            ticks: ticks(),
            writer: None,
            watcher: None,
        }
    }

    /// Reads more bytes into `input`. Returns false at the end of the connection.
    async fn read(&mut self) -> io::Result<bool> {
        self.input.reserve(READ_BYTES);
        let mut silent_ticks = 0;
        while self.silence.is_none_or(|accepted| silent_ticks <= accepted) {
            tokio::select! {
                biased;
                read = self.socket.read_buf(&mut self.input) => return Ok(read? > 0),
                _ = self.ticks.tick() => silent_ticks += 1,
            }
            if let Some((network, from)) = &self.watcher
                && network.was_in_long_step(*from, 2 * ECHO_INTERVAL)
            {
                silent_ticks = 0;
            }
        }
        Err(io::Error::new(io::ErrorKind::TimedOut, "it is silent"))
    }

    async fn next(&mut self) -> io::Result<Option<Frame>> {
        let mut began = None;
        loop {
            // A connection without a proof ends once the level demands one.
            if let Some((network, _)) = &self.watcher
                && self.version < PROVEN
                && network.admission.needs_proof()
            {
                return Err(io::Error::other(greeting::UNPROVEN));
            }
            if let Some(frame) = decode_in(self.version, &mut self.input)? {
                return Ok(Some(frame));
            }
            if !self.input.is_empty()
                && began.get_or_insert_with(Instant::now).elapsed()
                    > Duration::from_micros(SLOW_MESSAGE.0)
                && let Some((network, from)) = &self.watcher
            {
                network.note_working(*from);
            }
            if !self.read().await? {
                return Ok(None);
            }
        }
    }

    /// Reads the answer to a greeting. The refusal of a version has no checksums and so looks
    /// corrupted. Such bytes are read again without them.
    async fn first_answer(&mut self) -> io::Result<Option<Frame>> {
        let answer = self.next().await;
        if answer.as_ref().is_err_and(Damaged::is_cause_of) {
            self.version = UNAGREED;
            let unchecked = timeout(2 * ECHO_INTERVAL, self.next()).await;
            if let Ok(refusal @ Ok(Some(Frame::Refused(_)))) = unchecked {
                return refusal;
            }
        }
        answer
    }
}

/// Tells whether an error comes from wrong settings or certificates, rather than a lost connection.
fn is_refusal(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::Other | io::ErrorKind::InvalidData
    ) && !Damaged::is_cause_of(error)
}

/// Prints and counts that the connection with `other` ends because of a checksum.
fn report_corruption(other: impl Display, inbox: &Inbox) {
    warn!(
        peer = %other, error = %Damaged, event = "checksum-mismatch",
        "peer connection closed: data corrupted in transit"
    );
    inbox.send(Event::ChecksumMismatch);
}

/// Accepts this many connections of the other servers. Further ones wait.
pub(crate) async fn accept(
    connections: usize,
    network: Arc<Network>,
    listener: TcpListener,
    inbox: Inbox,
) {
    // The reasons of the refusals that were logged lately, and when.
    let logged = Arc::new(Mutex::new(BTreeMap::<String, Instant>::new()));
    let permits = Arc::new(Semaphore::new(connections));

    for connection in (1..).map(ConnectionSerial) {
        let permit = Arc::clone(&permits).acquire_owned().await;
        let (socket, address) = accept::next(&listener, "a server").await;
        let inbox = inbox.clone();
        let network = Arc::clone(&network);
        let logged = Arc::clone(&logged);
        tokio::spawn(async move {
            match receive(&network, socket, connection, &inbox).await {
                Err(error) if Damaged::is_cause_of(&error) => report_corruption(address, &inbox),
                Err(error) if is_refusal(&error) => {
                    // The other side keeps retrying, so the same reason is logged only now and
                    // then.
                    let why = error.to_string();
                    let mut logged = lock(&logged);
                    logged.retain(|_, at| at.elapsed() <= REFUSAL_LOG_PAUSE);
                    if let Entry::Vacant(new) = logged.entry(why) {
                        warn!(
                            %address, reason = %new.key(), event = "peer-refused",
                            "incoming peer connection closed"
                        );
                        new.insert(Instant::now());
                    }
                }
                Ok(()) | Err(_) => {}
            }
            inbox.send(Event::Closed { connection });
            drop(permit);
        });
    }
}

/// Serves an accepted connection: checks its greeting, and passes its frames to the main loop.
async fn receive(
    network: &Arc<Network>,
    socket: TcpStream,
    connection: ConnectionSerial,
    inbox: &Inbox,
) -> io::Result<()> {
    // Most frames are small and urgent.
    socket.set_nodelay(true)?;
    let (socket, mut writer) = timeout(
        HELLO_TIMEOUT,
        tls::accept(tls::plain(socket), network.tls.as_deref(), Caller::Server),
    )
    .await??;

    let mut reader = Reader::new(socket, UNAGREED);
    let Hello { from, traffic, .. } = greeting::accept(network, &mut reader, &mut writer).await?;

    if traffic == Traffic::Messages {
        network.heard_from(from);
    }
    reader.watcher = Some((Arc::clone(network), from));
    reader.silence = Some(SILENCE_ACCEPTED);
    let mut next = reader.next().await?;
    // Only a sender that begins with an echo gets echoes. The relay does not.
    let echoes = next == Some(Frame::Echo);
    let mut link = start_writer(writer, echoes, &mut reader);
    if echoes {
        link.send(&Frame::Echo);
        link.flush();
    }

    // The main loop may send on this connection if the dialer reads from it.
    let offer_link = |link: &Link| {
        inbox.send(Event::Accepted {
            from,
            traffic,
            connection,
            link: link.share(),
        })
    };
    if traffic == Traffic::Requests {
        offer_link(&link);
    }

    let mut incoming = Incoming::new(from, traffic, network, inbox);
    while let Some(frame) = next {
        match incoming.event_of(frame)? {
            Some(Event::Control(_, ControlMessage::ReadsMessages)) => drop(offer_link(&link)),
            Some(event) => {
                if let Err(why) = incoming.pass_on(event) {
                    return Err(refuse(link, traffic, &mut reader, why).await);
                }
            }
            None => {}
        }
        next = reader.next().await?;
    }
    Ok(())
}

/// Tells the dialer why its connection ends, and returns that as an error. It waits for the dialer
/// to close first, because closing a socket with unread input can discard what was sent.
async fn refuse(mut link: Link, traffic: Traffic, reader: &mut Reader, why: String) -> io::Error {
    if traffic == Traffic::Messages {
        link.send(&Frame::Refused(why.clone()));
        link.flush();
        let until_closed = async { while let Ok(Some(_)) = reader.next().await {} };
        let _ = timeout(ECHO_INTERVAL * SILENCE_CONNECTED, until_closed).await;
    }
    io::Error::other(why)
}

#[cfg(test)]
mod tests {
    use super::{Frame, Link, MAX_BEFORE_SMALL_ANSWER, MAX_FRAME, Outcome, Response};
    use super::{WITHOUT_PROOF, decode_in};
    use flotilla_cache::Answer;
    use flotilla_replica::{ClientId, MAX_UNSENT};
    use flotilla_types::Index;
    use std::sync::Arc;

    fn is_sent_whole(reply_bytes: usize, unsent: usize) -> bool {
        let mut link = Link {
            buffer: Vec::new(),
            to_writer: tokio::sync::mpsc::unbounded_channel().0,
            unsent: Arc::new(unsent.into()),
            version: WITHOUT_PROOF,
        };
        link.answer(Response {
            client: ClientId(1),
            id: 1,
            outcome: Outcome::Applied {
                index: Index(1),
                answer: Answer::Reply(vec![0; reply_bytes].into()),
            },
        });
        match decode_in(WITHOUT_PROOF, &mut link.buffer[..].into()) {
            Ok(Some(Frame::Response(response))) => response.outcome != Outcome::Unknown,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn a_full_link_replaces_large_answers_before_small_ones() {
        let full = MAX_UNSENT as usize;
        assert!(is_sent_whole(20_000, full - 1));
        assert!(!is_sent_whole(20_000, full));
        assert!(is_sent_whole(1_000, full + MAX_FRAME));
        assert!(!is_sent_whole(1_000, MAX_BEFORE_SMALL_ANSWER));
    }
}
