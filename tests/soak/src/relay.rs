//! A link with a bandwidth and a delay, in front of one server.
//!
//! The other servers connect to the relay, and it connects to the server. That server's own connections go past the
//! relay. So the whole round trip is spent on the way to it, which the others can't tell from two halves.

use crate::cluster::{Cluster, free_ports};
use anyhow::Result;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError, mpsc};
use std::thread;
use std::time::{Duration, Instant};

/// A connection has the link for so long, before the next one's turn. A late thread may catch up as much.
const TURN: Duration = Duration::from_millis(10);

#[derive(Clone, Copy, Debug)]
pub struct Link {
    /// For all connections together.
    pub bits_per_second: u64,
    pub round_trip: Duration,
}

/// It accepts connections until it is dropped.
pub struct Relay {
    port: u16,
    shared: Arc<Shared>,
}

struct Shared {
    link: Link,
    /// When the link has carried all that it has taken.
    free_at: Mutex<Instant>,
    bytes: AtomicU64,
    is_dropped: AtomicBool,
}

impl Relay {
    /// Starts a server that is down, behind a new relay.
    pub fn start(cluster: &mut Cluster, node: usize, link: Link) -> Result<Relay> {
        let (port, behind) = (cluster.peer_port(node), free_ports(1)[0]);
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        let shared = Arc::new(Shared {
            link,
            free_at: Mutex::new(Instant::now()),
            bytes: AtomicU64::new(0),
            is_dropped: AtomicBool::new(false),
        });
        let relay = Relay {
            port,
            shared: Arc::clone(&shared),
        };
        thread::spawn(move || {
            let sockets = listener.incoming().flatten();
            for socket in sockets.take_while(|_| !shared.is_dropped.load(Relaxed)) {
                // The server may be down.
                let _ = connect(socket, behind, &shared);
            }
        });
        cluster.start_with(node, &["--set", &format!("peer_listen=127.0.0.1:{behind}")])?;
        Ok(relay)
    }

    /// That it has carried to the server.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.shared.bytes.load(Relaxed)
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.shared.is_dropped.store(true, Relaxed);
        // Wakes the thread that accepts.
        let _ = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port));
    }
}

fn connect(mut caller: TcpStream, port: u16, shared: &Arc<Shared>) -> io::Result<()> {
    let mut server = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    caller.set_nodelay(true).and(server.set_nodelay(true))?;
    let (from, to, shared) = (caller.try_clone()?, server.try_clone()?, Arc::clone(shared));
    let (on_the_way, arrivals) = mpsc::channel();
    thread::spawn(move || carry(from, &on_the_way, &shared));
    thread::spawn(move || deliver(&arrivals, to));
    thread::spawn(move || {
        // Either side may have left.
        let _ = io::copy(&mut server, &mut caller);
        caller.shutdown(Shutdown::Both)
    });
    Ok(())
}

/// Bytes, and when they arrive.
type Piece = (Vec<u8>, Instant);

fn carry(mut from: TcpStream, on_the_way: &mpsc::Sender<Piece>, shared: &Shared) {
    let bytes_per_second = shared.link.bits_per_second as f64 / 8.0;
    let mut buffer = vec![0; (bytes_per_second * TURN.as_secs_f64()).clamp(1.0, 1e6) as usize];
    while let Ok(read @ 1..) = from.read(&mut buffer) {
        let carried_at = {
            let mut free_at = (shared.free_at.lock()).unwrap_or_else(PoisonError::into_inner);
            *free_at = (*free_at).max(Instant::now() - TURN)
                + Duration::from_secs_f64(read as f64 / bytes_per_second);
            *free_at
        };
        sleep_until(carried_at);
        shared.bytes.fetch_add(read as u64, Relaxed);
        let arrives_at = Instant::now() + shared.link.round_trip;
        if on_the_way
            .send((buffer[..read].into(), arrives_at))
            .is_err()
        {
            return;
        }
    }
}

fn deliver(arrivals: &mpsc::Receiver<Piece>, mut to: TcpStream) -> io::Result<()> {
    for (bytes, at) in arrivals {
        sleep_until(at);
        to.write_all(&bytes)?;
    }
    to.shutdown(Shutdown::Write)
}

fn sleep_until(moment: Instant) {
    thread::sleep(moment.saturating_duration_since(Instant::now()));
}
