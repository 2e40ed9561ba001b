//! Finds out whether a client left while the server stood still, for example in a pause. The socket
//! is read beyond the commands that may be forwarded, to see whether its input has ended.

use crate::security::tls::{Reader, Writer};
use crate::system::lock;
use socket2::SockRef;
use std::io::{self, ErrorKind};
use std::mem::MaybeUninit;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, ReadBuf};
use tokio::net::TcpStream;
use tokio::net::tcp::OwnedReadHalf;

/// How long to wait for the rest of a long input, which TCP may hold back on the client's machine.
const WAIT_FOR_REST: Duration = Duration::from_millis(500);

/// The receiving half of a socket, below TLS.
#[derive(Clone)]
pub struct Input(Arc<Mutex<OwnedReadHalf>>);

impl Input {
    pub fn split(socket: TcpStream) -> (Input, (Reader, Writer)) {
        let (reader, writer) = socket.into_split();
        let input = Input(Arc::new(Mutex::new(reader)));
        (input.clone(), (Box::new(input), Box::new(writer)))
    }

    /// Tells whether the socket is open and has no unread bytes. It asks the system, because the
    /// runtime may not have heard of them yet.
    fn is_empty(&self) -> io::Result<bool> {
        let half = lock(&self.0);
        let socket: &TcpStream = half.as_ref();
        match SockRef::from(socket).peek(&mut [MaybeUninit::uninit()]) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => Ok(true),
            peeked => peeked.map(|_| false),
        }
    }
}

impl AsyncRead for Input {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut *lock(&self.0)).poll_read(context, buffer)
    }
}

#[derive(Clone, Copy)]
pub struct ReadAhead {
    /// How many read-aheads the main loop has requested. Each gets an answer.
    pub requests: u32,
    /// From this time on, an empty socket ends the read-ahead, even in the middle of a command.
    pub until: Instant,
    /// Whether [`ReadAhead::is_done`] must be called, because of a new request or new input.
    pub must_look: bool,
}

impl ReadAhead {
    pub fn after(earlier: Option<ReadAhead>) -> ReadAhead {
        ReadAhead {
            requests: earlier.map_or(0, |earlier| earlier.requests) + 1,
            until: Instant::now() + WAIT_FOR_REST,
            must_look: true,
        }
    }

    /// Tells whether all input has been read. `has_rest` says that some is not forwarded yet.
    pub fn is_done(&mut self, input: &Input, has_rest: bool) -> io::Result<bool> {
        let now = Instant::now();
        let is_over = self.until <= now;
        if is_over {
            self.until = now + WAIT_FOR_REST;
        }
        self.must_look = false;
        Ok((is_over || !has_rest) && input.is_empty()?)
    }
}
