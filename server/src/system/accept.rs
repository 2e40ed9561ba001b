//! Accepts connections, of clients and of other servers alike, and keeps open files in reserve.

use super::lock;
use socket2::SockRef;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::Mutex;
use std::time::{Duration, Instant};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;
use tracing::warn;

const PAUSE: Duration = Duration::from_millis(50);

/// A failure to accept is printed once in this time, for all ports together.
const WARNING_PAUSE: Duration = Duration::from_secs(10);

/// An upper bound on the connections in a port's backlog.
const MAX_BACKLOG: usize = 4_096;

/// Open files for the log, snapshots, threads and the model service.
const OWN_FILES: u64 = 48;

/// Connections beyond `maxclients`, for `flotilla status`.
pub const RESERVED_CLIENTS: usize = 4;

/// How many connections one server accepts from each other one, also those that are about to be
/// replaced.
pub const PER_SERVER: usize = 8;

/// How many connections one server opens to each other one.
const TO_SERVER: usize = 3;

/// Accepts the next connection, retrying after errors. `who` names the caller in the log.
pub async fn next(listener: &TcpListener, who: &str) -> (TcpStream, SocketAddr) {
    static WARNED_AT: Mutex<Option<Instant>> = Mutex::new(None);
    loop {
        match listener.accept().await {
            Ok(accepted) => return accepted,
            Err(error) => {
                // The usual cause is a lack of open files, so pause until some may be closed.
                if lock(&WARNED_AT).is_none_or(|at| at.elapsed() >= WARNING_PAUSE) {
                    *lock(&WARNED_AT) = Some(Instant::now());
                    warn!(%error, event = "accept-failed", "can't accept a connection from {who}");
                }
                sleep(PAUSE).await;
            }
        }
    }
}

/// Accepts all connections in the backlog. It asks the system, because the runtime may not have
/// heard of them yet.
pub fn backlog(listener: &TcpListener) -> impl Iterator<Item = (TcpStream, SocketAddr)> {
    let accept = move |_| {
        let (socket, address) = SockRef::from(listener).accept()?;
        socket.set_nonblocking(true)?;
        let address = address.as_socket().ok_or(ErrorKind::InvalidData)?;
        io::Result::Ok((TcpStream::from_std(socket.into())?, address))
    };
    let attempts = (0..MAX_BACKLOG).map(accept);
    attempts
        .take_while(
            |attempt| !matches!(attempt, Err(error) if error.kind() == ErrorKind::WouldBlock),
        )
        .flatten()
}

/// Raises the limit of open files as far as `wanted` clients need, and returns how many fit.
pub fn room_for_clients(wanted: u64, servers: usize) -> u64 {
    let reserve = OWN_FILES + (RESERVED_CLIENTS + servers * (PER_SERVER + TO_SERVER)) as u64;
    let limit = raise_open_files(wanted + reserve);
    let room = limit.saturating_sub(reserve).clamp(1, wanted);
    if room < wanted {
        warn!(
            limit,
            usable_clients = room,
            maxclients = wanted,
            event = "file-limit-low",
            "too few file descriptors for `maxclients`: raise `ulimit -n` to {}",
            wanted + reserve
        );
    }
    room
}

/// Tries to raise the limit of open files to `wanted`, and returns the resulting limit.
#[cfg(unix)]
fn raise_open_files(wanted: u64) -> u64 {
    use rustix::process::{Resource, getrlimit, setrlimit};
    let mut limit = getrlimit(Resource::Nofile);
    if limit.current.is_some_and(|current| current < wanted) {
        limit.current = Some(wanted.min(limit.maximum.unwrap_or(wanted)));
        // If the system refuses, fewer clients fit.
        let _ = setrlimit(Resource::Nofile, limit);
    }
    getrlimit(Resource::Nofile).current.unwrap_or(wanted)
}

#[cfg(not(unix))]
fn raise_open_files(wanted: u64) -> u64 {
    wanted
}
