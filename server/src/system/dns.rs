//! Resolves a host name, and connects to one of its addresses.
//!
//! The system's resolver waits for 5 s by default before it asks the second name server
//! (resolv.conf(5)), and it can't be interrupted. So a lookup outlives the attempt to connect that
//! began it, and later attempts use its answer.

use super::lock;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs as _};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::net::TcpStream;
use tokio::sync::{Semaphore, watch};
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::{sleep, timeout};
use tracing::warn;

pub const SLOW_LOOKUP: Duration = Duration::from_secs(1);
/// How long an attempt waits for a new answer, if there is an earlier one.
const REFRESH_TIMEOUT: Duration = Duration::from_millis(100);
/// How long one address may be silent before the next is tried too (RFC 8305, section 5).
const NEXT_ADDRESS: Duration = Duration::from_millis(250);

/// Returns the host of an address, without port and brackets.
pub fn host_of(address: &str) -> &str {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    host.trim_matches(['[', ']'])
}

pub struct Lookup {
    /// A host and a port.
    pub address: String,
    answers: watch::Sender<Answers>,
    /// One lookup runs at a time.
    turn: Arc<Semaphore>,
    /// The addresses that have refused this server, the latest last. They are tried after the
    /// others.
    refused: Mutex<Vec<SocketAddr>>,
}

#[derive(Clone, Default)]
struct Answers {
    /// The latest addresses. They stay if a lookup fails, so that servers can reconnect while the
    /// name servers are down.
    found: Vec<SocketAddr>,
    failure: Option<String>,
    was_slow: bool,
}

impl Lookup {
    pub fn new(address: &str) -> Arc<Lookup> {
        Arc::new(Lookup {
            address: address.into(),
            answers: watch::Sender::default(),
            turn: Arc::new(Semaphore::new(1)),
            refused: Mutex::default(),
        })
    }

    pub async fn connect(self: &Arc<Lookup>) -> io::Result<TcpStream> {
        if let Ok(socket) = self.address.parse::<SocketAddr>() {
            return TcpStream::connect(socket).await;
        }

        let mut answers = self.answers.subscribe();
        if let Ok(turn) = Arc::clone(&self.turn).try_acquire_owned() {
            let lookup = Arc::clone(self);
            spawn_blocking(move || {
                lookup.look_up();
                drop(turn);
            });
        }

        let is_first = answers.borrow().found.is_empty();
        let _ = timeout(
            if is_first {
                SLOW_LOOKUP
            } else {
                REFRESH_TIMEOUT
            },
            answers.changed(),
        )
        .await;

        let Answers {
            mut found, failure, ..
        } = answers.borrow().clone();
        let refused = lock(&self.refused).clone();
        // `None` sorts first, so addresses that have never refused are tried first.
        found.sort_by_key(|address| refused.iter().position(|other| other == address));
        connect_to_any(&found).await.map_err(|error| match failure {
            Some(why) => io::Error::other(format!("DNS lookup failed: {why}")),
            None if found.is_empty() => io::Error::other("DNS lookup is still pending"),
            None => error,
        })
    }

    /// Moves `address` to the end of those to try. An outdated record may lead to another server,
    /// which accepts the connection and refuses the greeting.
    pub fn on_refused(&self, address: SocketAddr) {
        let mut refused = lock(&self.refused);
        refused.retain(|other| *other != address && self.answers.borrow().found.contains(other));
        refused.push(address);
    }

    fn look_up(&self) {
        let begin = Instant::now();
        let found = self.address.to_socket_addrs();
        let took = begin.elapsed();
        if took > SLOW_LOOKUP && !self.answers.borrow().was_slow {
            warn!(address = %self.address, event = "slow-lookup", "{}", slow(&self.address, took));
        }
        self.answers.send_modify(|answers| {
            answers.was_slow |= took > SLOW_LOOKUP;
            match found {
                Ok(found) => (answers.found, answers.failure) = (found.collect(), None),
                Err(error) => answers.failure = Some(error.to_string()),
            }
        });
    }
}

pub fn slow(address: &str, took: Duration) -> String {
    let host = host_of(address);
    let seconds = took.as_secs_f64();
    format!("DNS lookup of {host} took {seconds:.1} s: a name server may be down")
}

/// Tries the addresses with staggered starts, and returns the first connection that succeeds. The
/// error names each address.
pub async fn connect_to_any(addresses: &[SocketAddr]) -> io::Result<TcpStream> {
    let mut rest = addresses.iter();
    let mut attempts = JoinSet::new();
    let mut failures = Vec::new();

    loop {
        if let Some(&address) = rest.next() {
            attempts.spawn(async move { (address, TcpStream::connect(address).await) });
        }
        let ended = tokio::select! {
            ended = attempts.join_next() => ended.transpose()?,
            () = sleep(NEXT_ADDRESS), if rest.len() > 0 => continue,
        };
        match ended {
            Some((_, Ok(socket))) => return Ok(socket),
            Some((address, Err(error))) => failures.push(format!("{error} at {}", address.ip())),
            None => break,
        }
    }

    // Name servers rotate their answers. Sort, so that a repeated failure has the same text and is
    // not logged again.
    failures.sort();
    Err(io::Error::other(failures.join(", ")))
}
