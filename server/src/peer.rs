//! The protocol between servers.
//!
//! Each server has two connections to each other one. Over the first it sends the messages of its
//! replica, which never wait behind a large request. Over the second it passes on the requests of
//! its clients, and their answers come back the same way. So when it ends, the server knows that
//! these will not come.
//!
//! A connection begins with [`MAGIC`] and a [`Frame::Hello`]. Each frame is its length, as four
//! little-endian bytes, and a [`Frame`] in postcard's format. TCP keeps the order and detects
//! damage; the core expects that messages get lost.

use crate::accept;
use crate::host::{Event, Inbox};
use bytes::{Buf, BytesMut};
use flotilla_replica::{Envelope, Request, Response};
use flotilla_types::{ClusterId, NodeId};
use serde::{Deserialize, Serialize};
use std::io;
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use tracing::{debug, info, warn};

/// The last byte is the version of the protocol that this server writes: of the messages, and of the
/// commands in them.
pub const MAGIC: &[u8; 9] = b"FLOTILLA\x03";
/// The versions that this server reads. Servers are upgraded one at a time, so every released
/// version stays here.
///
/// Version 1 is not: its servers skip commands that they don't know, and their data would differ.
pub const READABLE: RangeInclusive<u8> = 2..=3;

/// The version of release 0.1.0, which has level 1 only and refuses every other greeting.
const FIRST_RELEASED: u8 = 2;

/// Part of what a server says when it refuses a newer version.
const TOO_OLD: &str = "is too old for version";
/// Above the largest message: an append of one entry with the largest batch.
pub const MAX_FRAME: usize = 80 << 20;

const RECONNECT_PAUSE: Duration = Duration::from_millis(50);
/// After the other server has refused the connection. Only a person can change that.
const REFUSED_PAUSE: Duration = Duration::from_secs(5);
const HELLO_TIMEOUT: Duration = Duration::from_secs(5);
/// Messages to a server that does not read them are dropped beyond this.
const MAX_UNSENT: usize = 64 << 20;
const READ_BYTES: usize = 64 << 10;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Frame {
    Hello(Hello),
    Message(Envelope),
    Request(Request),
    Response(Response),
    /// Says why the connection ends, if it did not begin well.
    Refused(String),
    /// Follows the greeting since version 3. It comes back if the greeting was accepted.
    Echo,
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
    /// Of consensus.
    Messages,
    /// Of clients, with their answers.
    Requests,
}

/// Counts the connections from other servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Connection(pub u64);

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    #[error("a frame of {0} bytes, and at most {MAX_FRAME} are accepted")]
    TooLong(usize),
    #[error("a frame that this version can't read")]
    Unreadable,
}

/// Appends a frame to `out`.
pub fn encode(frame: &Frame, out: &mut Vec<u8>) {
    let start = out.len();
    out.extend_from_slice(&[0; 4]);
    let encoded = postcard::to_extend(frame, std::mem::take(out));
    *out = encoded.expect("every frame can be encoded");
    let len = (out.len() - start - 4) as u32;
    out[start..start + 4].copy_from_slice(&len.to_le_bytes());
}

/// Removes the next frame from `input`. Returns `None` if it is not complete.
pub fn decode(input: &mut BytesMut) -> Result<Option<Frame>, FrameError> {
    let Some(len) = input.first_chunk::<4>() else {
        return Ok(None);
    };
    let len = u32::from_le_bytes(*len) as usize;
    if len > MAX_FRAME {
        return Err(FrameError::TooLong(len));
    }
    if input.len() < 4 + len {
        return Ok(None);
    }
    input.advance(4);
    let body = input.split_to(len);
    match postcard::take_from_bytes(&body) {
        Ok((frame, [])) => Ok(Some(frame)),
        Ok(_) | Err(_) => Err(FrameError::Unreadable),
    }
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
    /// Returns false if the other server reads too slowly. The frame is dropped then.
    pub fn send(&mut self, frame: &Frame) -> bool {
        let has_room = self.has_room();
        if has_room {
            encode(frame, &mut self.buffer);
        }
        has_room
    }

    pub(crate) fn has_room(&self) -> bool {
        self.unsent.load(Ordering::Relaxed) + self.buffer.len() < MAX_UNSENT
    }

    pub(crate) fn knows_level_two(&self) -> bool {
        self.version > FIRST_RELEASED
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

/// Starts the sending half. It ends with its link.
fn start_writer(mut socket: OwnedWriteHalf, version: u8) -> Link {
    let (to_writer, mut buffers) = mpsc::unbounded_channel::<Vec<u8>>();
    let unsent = Arc::new(AtomicUsize::new(0));
    let link = Link {
        buffer: Vec::new(),
        to_writer,
        unsent: Arc::clone(&unsent),
        version,
    };
    tokio::spawn(async move {
        while let Some(buffer) = buffers.recv().await {
            if socket.write_all(&buffer).await.is_err() {
                return;
            }
            unsent.fetch_sub(buffer.len(), Ordering::Relaxed);
        }
    });
    link
}

/// Reads frames until the connection ends.
struct Reader {
    socket: OwnedReadHalf,
    input: BytesMut,
}

impl Reader {
    /// Returns false at the end of the connection.
    async fn read(&mut self) -> io::Result<bool> {
        self.input.reserve(READ_BYTES);
        Ok(self.socket.read_buf(&mut self.input).await? > 0)
    }

    async fn next(&mut self) -> io::Result<Option<Frame>> {
        loop {
            let frame = decode(&mut self.input);
            if let Some(frame) = frame.map_err(io::Error::other)? {
                return Ok(Some(frame));
            }
            if !self.read().await? {
                return Ok(None);
            }
        }
    }

    /// Returns the version. `own` is this server. The other one is told why it is refused, so the texts name this one.
    async fn magic(&mut self, own: NodeId) -> io::Result<u8> {
        while self.input.len() < MAGIC.len() {
            if !self.read().await? {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        let found = self.input.split_to(MAGIC.len());
        let (name, version) = (&found[..8], found[8]);
        let why = if name != &MAGIC[..8] {
            "it is not a Flotilla server; Redis clients use the port in `listen`".into()
        } else if version > *READABLE.end() {
            format!("{own} {TOO_OLD} {version} of the protocol: upgrade {own} first")
        } else if version < *READABLE.start() {
            format!(
                "{own} no longer reads version {version} of the protocol: upgrade the other server"
            )
        } else {
            return Ok(version);
        };
        Err(io::Error::other(why))
    }
}

/// Connects to another server again and again.
pub async fn connect(hello: Hello, address: SocketAddr, inbox: Inbox) {
    let Hello { to, traffic, .. } = hello;
    loop {
        let opened = match open(hello, address, *READABLE.end()).await {
            Err(why) if why.contains(TOO_OLD) => open(hello, address, FIRST_RELEASED).await,
            opened => opened,
        };
        let refused = match opened {
            Ok(Some((link, reader))) => {
                debug!(%to, %address, "connected");
                if !inbox.send(Event::Connected { to, traffic, link }) {
                    return;
                }
                let refused = take_responses(to, reader, &inbox).await;
                if !inbox.send(Event::Disconnected { to, traffic }) {
                    return;
                }
                debug!(%to, "connection ended");
                refused
            }
            opened => opened.map(|_| ()),
        };
        if let Err(why) = refused {
            warn!("{to} at {address} refused the connection: {why}");
            sleep(REFUSED_PAUSE).await;
        }
        sleep(RECONNECT_PAUSE).await;
    }
}

/// Greets the other server. `None` if it can't be reached; the error says why it refuses.
async fn open(
    hello: Hello,
    address: SocketAddr,
    version: u8,
) -> Result<Option<(Link, Reader)>, String> {
    let Ok(socket) = TcpStream::connect(address).await else {
        return Ok(None);
    };
    // Frames are small and urgent.
    let _ = socket.set_nodelay(true);
    let (socket, writer) = socket.into_split();
    let (mut link, input) = (start_writer(writer, version), BytesMut::new());
    let mut reader = Reader { socket, input };
    link.buffer.extend(MAGIC[..8].iter().chain([&version]));
    link.send(&Frame::Hello(hello));
    if version == FIRST_RELEASED {
        return Ok(Some((link, reader)));
    }
    link.send(&Frame::Echo);
    link.flush();
    match timeout(HELLO_TIMEOUT, reader.next()).await {
        Ok(Ok(Some(Frame::Echo))) => Ok(Some((link, reader))),
        Ok(Ok(Some(Frame::Refused(why)))) => Err(why),
        Ok(Ok(Some(_))) => Err("it sent a frame of the wrong kind".into()),
        Ok(Err(error)) if error.kind() == io::ErrorKind::Other => Err(error.to_string()),
        Ok(Ok(None) | Err(_)) | Err(_) => Ok(None),
    }
}

/// Fails if this or the other server has wrong settings, and not if the connection was lost.
async fn take_responses(to: NodeId, mut reader: Reader, inbox: &Inbox) -> Result<(), String> {
    loop {
        match reader.next().await {
            Ok(Some(Frame::Response(response))) => {
                inbox.send(Event::Response { from: to, response });
            }
            Ok(Some(Frame::Refused(why))) => return Err(why),
            Ok(Some(Frame::Hello(_) | Frame::Message(_) | Frame::Request(_) | Frame::Echo)) => {
                return Err("it sent a frame of the wrong kind".into());
            }
            Err(error) if error.kind() == io::ErrorKind::Other => return Err(error.to_string()),
            Ok(None) | Err(_) => return Ok(()),
        }
    }
}

/// Accepts connections of the other servers.
pub async fn accept(hello: Hello, listener: TcpListener, inbox: Inbox) {
    let serve = |number, socket, address| {
        let inbox = inbox.clone();
        let connection = Connection(number);
        tokio::spawn(async move {
            if let Err(error) = receive(hello, socket, connection, &inbox).await {
                warn!("closed the connection from {address}: {error}");
            }
            inbox.send(Event::Closed { connection });
        });
    };
    accept::accept(listener, "a server", serve).await;
}

/// Waits until the other server has introduced itself. `own` has this server in `to`.
async fn greet(own: Hello, reader: &mut Reader) -> io::Result<(Hello, u8)> {
    let first = async { io::Result::Ok((reader.magic(own.to).await?, reader.next().await?)) };
    let (version, Some(Frame::Hello(hello))) = timeout(HELLO_TIMEOUT, first).await?? else {
        return Err(io::Error::other("it did not introduce itself"));
    };
    if (hello.cluster, hello.to) != (own.cluster, own.to) {
        let why = format!(
            "{} of cluster {} wants to reach {}, but this is {} of cluster {}: \
             compare `cluster` and `servers` in their settings",
            hello.from, hello.cluster, hello.to, own.to, own.cluster
        );
        return Err(io::Error::other(why));
    }
    info!("{} connected", hello.from);
    Ok((hello, version))
}

async fn receive(
    own: Hello,
    socket: TcpStream,
    connection: Connection,
    inbox: &Inbox,
) -> io::Result<()> {
    let _ = socket.set_nodelay(true);
    let (socket, mut writer) = socket.into_split();
    let input = BytesMut::new();
    let mut reader = Reader { socket, input };
    let (Hello { from, traffic, .. }, version) = match greet(own, &mut reader).await {
        Ok(greeting) => greeting,
        Err(error) => {
            let mut refusal = Vec::new();
            encode(&Frame::Refused(error.to_string()), &mut refusal);
            // It may have left.
            let _ = writer.write_all(&refusal).await;
            return Err(error);
        }
    };
    let mut link = start_writer(writer, version);
    let mut next = reader.next().await?;
    if next == Some(Frame::Echo) {
        link.send(&Frame::Echo);
        link.flush();
        next = reader.next().await?;
    }
    // The connection ends with its link.
    let _link = match traffic {
        Traffic::Messages => Some(link),
        Traffic::Requests => {
            inbox.send(Event::Accepted {
                from,
                connection,
                link,
            });
            None
        }
    };
    while let Some(frame) = next {
        let event = match (traffic, frame) {
            (Traffic::Messages, Frame::Message(envelope)) => Event::Message(envelope),
            (Traffic::Requests, Frame::Request(request)) => Event::Request(request),
            _ => return Err(io::Error::other("it sent a frame of the wrong kind")),
        };
        if !inbox.send(event) {
            break;
        }
        next = reader.next().await?;
    }
    Ok(())
}
