//! Links with a bandwidth, a delay and faults, in front of one server.
//!
//! The other servers connect to the relay, and it connects to the server. With [`Relay::listen`],
//! that server's own connections go past the relay, unless every server is behind one.

use crate::cluster::{Cluster, free_ports};
use anyhow::Result;
use flotilla_types::Rng;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::thread;
use std::time::{Duration, Instant};

/// How long a connection has the link before the next one's turn. A late thread may catch up by as
/// much.
const TURN: Duration = Duration::from_millis(10);
/// The largest write that `Passes::SmallWrites` lets through, in bytes.
const SMALL_WRITE: usize = 4_000;

#[derive(Clone, Copy, Debug)]
pub struct Link {
    /// The bandwidth for all connections together.
    pub bits_per_second: u64,
    pub round_trip: Duration,
}

/// Which writes a route lets through. As in TCP, a write that does not pass holds up all later
/// ones, and nothing is lost.
#[derive(Clone, Copy, Debug)]
pub enum Passes {
    All,
    /// Only small writes pass, as with a wrong MTU.
    SmallWrites,
    Nothing,
}

/// Carries the connections that one server opens to another.
#[derive(Default)]
pub struct Route {
    to_server: Arc<Direction>,
    to_caller: Arc<Direction>,
}

impl Route {
    /// Sets the bandwidth and delay. Each direction has the whole bandwidth, and half of the round
    /// trip.
    pub fn set_link(&self, link: Link) {
        for direction in [&self.to_server, &self.to_caller] {
            direction.set(link.bits_per_second, link.round_trip / 2);
        }
    }

    pub fn set_passes(&self, passes: Passes) {
        for direction in [&self.to_server, &self.to_caller] {
            direction.state().passes = passes;
        }
    }

    /// Flips a random bit in one of so many writes, in both directions. `None` ends that.
    pub fn set_damage(&self, one_in: Option<u64>) {
        for direction in [&self.to_server, &self.to_caller] {
            direction.state().corrupts_one_in = one_in;
        }
    }
}

#[derive(Default)]
struct Direction {
    state: Mutex<State>,
    bytes: AtomicU64,
}

struct State {
    bytes_per_second: f64,
    delay: Duration,
    passes: Passes,
    corrupts_one_in: Option<u64>,
    /// When the link has carried all that it has taken.
    free_at: Instant,
}

impl Default for State {
    fn default() -> State {
        State {
            bytes_per_second: f64::INFINITY,
            delay: Duration::ZERO,
            passes: Passes::All,
            corrupts_one_in: None,
            free_at: Instant::now(),
        }
    }
}

impl Direction {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn set(&self, bits_per_second: u64, delay: Duration) {
        let mut state = self.state();
        state.bytes_per_second = bits_per_second as f64 / 8.0;
        state.delay = delay;
    }

    fn passes(&self, bytes: usize) -> bool {
        match self.state().passes {
            Passes::All => true,
            Passes::SmallWrites => bytes <= SMALL_WRITE,
            Passes::Nothing => false,
        }
    }

    fn corrupt(&self, bytes: &mut [u8], rng: &mut Rng) {
        let one_in = self.state().corrupts_one_in;
        if !bytes.is_empty() && one_in.is_some_and(|writes| rng.below(writes) == 0) {
            bytes[rng.below(bytes.len() as u64) as usize] ^= 1 << rng.below(8);
        }
    }

    /// Waits until the link has carried these bytes, and returns when they arrive.
    fn carry(&self, bytes: usize) -> Instant {
        while !self.passes(bytes) {
            thread::sleep(5 * TURN);
        }
        let (carried_at, delay) = {
            let mut state = self.state();
            state.free_at = state.free_at.max(Instant::now() - TURN)
                + Duration::from_secs_f64(bytes as f64 / state.bytes_per_second);
            (state.free_at, state.delay)
        };
        sleep_until(carried_at);
        self.bytes.fetch_add(bytes as u64, Relaxed);
        Instant::now() + delay
    }
}

/// A TCP proxy in front of one server. It accepts connections until it is dropped.
pub struct Relay {
    port: u16,
    server_port: u16,
    /// The routes from n1, n2 and so on. The first also serves all callers that have none.
    routes: Arc<[Route]>,
    is_dropped: Arc<AtomicBool>,
    /// The relays for the connections that the server opens itself.
    outgoing: Vec<Relay>,
}

impl Relay {
    /// Starts a server that is down, behind a new relay with one link for all that the others send
    /// to it. The whole round trip is spent on the way to that server, which the others can't tell
    /// from two halves.
    pub fn start(cluster: &mut Cluster, node: usize, link: Link) -> Result<Relay> {
        let mut relay = Relay::listen(cluster.peer_port(node), 1)?;
        let inward = Arc::clone(&relay.routes[0].to_server);
        inward.set(link.bits_per_second, link.round_trip);

        // Until the others have dialed the server, they send over its own connections.
        let mut ports = Vec::new();
        for other in cluster.nodes() {
            let mut port = cluster.peer_port(other);
            if other != node {
                let route = Route {
                    to_server: Arc::default(),
                    to_caller: Arc::clone(&inward),
                };
                let outgoing = Relay::between(free_ports(1)[0], port, Arc::new([route]))?;
                port = outgoing.port;
                relay.outgoing.push(outgoing);
            }
            ports.push(port);
        }

        cluster.start_listing(node, ports, &["--set", &relay.setting()])?;
        Ok(relay)
    }

    /// Takes the port at which the others look for a server. Each of `callers` servers gets a route
    /// without limits.
    pub fn listen(port: u16, callers: usize) -> Result<Relay> {
        let routes = (0..callers).map(|_| Route::default()).collect();
        Relay::between(port, free_ports(1)[0], routes)
    }

    fn between(port: u16, server_port: u16, routes: Arc<[Route]>) -> Result<Relay> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        let is_dropped = Arc::new(AtomicBool::new(false));
        let relay = Relay {
            port,
            server_port,
            routes: Arc::clone(&routes),
            is_dropped: Arc::clone(&is_dropped),
            outgoing: Vec::new(),
        };
        thread::spawn(move || {
            let sockets = listener.incoming().flatten();
            for socket in sockets.take_while(|_| !is_dropped.load(Relaxed)) {
                let routes = Arc::clone(&routes);
                // It fails while the server is down.
                thread::spawn(move || connect(socket, server_port, &routes));
            }
        });
        Ok(relay)
    }

    /// Returns the setting with which the server behind the relay must start.
    #[must_use]
    pub fn setting(&self) -> String {
        format!("peer_listen=127.0.0.1:{}", self.server_port)
    }

    #[must_use]
    pub fn route_from(&self, node: usize) -> &Route {
        &self.routes[node - 1]
    }

    /// Returns how many bytes the relay has carried to the server.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        let carried = |route: &Route| route.to_server.bytes.load(Relaxed);
        self.routes.iter().map(carried).sum()
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.is_dropped.store(true, Relaxed);
        // Wakes the thread that accepts.
        let _ = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port));
    }
}

fn connect(caller: TcpStream, port: u16, routes: &[Route]) -> io::Result<()> {
    let server = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    caller.set_nodelay(true).and(server.set_nodelay(true))?;
    let route = route_index(&caller).and_then(|index| routes.get(index));
    let Route {
        to_server,
        to_caller,
    } = route.unwrap_or(&routes[0]);
    forward(
        caller.try_clone()?,
        server.try_clone()?,
        Arc::clone(to_server),
    );
    forward(server, caller, Arc::clone(to_caller));
    Ok(())
}

/// The caller's number less one, from its greeting (`server/src/cluster/peer`), which it sends in
/// one write.
fn route_index(caller: &TcpStream) -> Option<usize> {
    let mut greeting = [0; 40];
    let len = caller.peek(&mut greeting).ok()?;
    // Skips the name with the version, the length of the frame, their checksums, and its kind.
    let checksums = if greeting[8] >= 4 { 8 } else { 0 };
    let hello = greeting.get(9 + 4 + checksums + 1..len)?;
    // Skip the cluster's id, a varint, of which only the last byte lacks the highest bit.
    let end_of_cluster = hello.iter().position(|byte| *byte < 0x80)?;
    usize::from(*hello.get(end_of_cluster + 1)?).checked_sub(1)
}

struct Piece {
    bytes: Vec<u8>,
    arrives_at: Instant,
}

fn forward(from: TcpStream, to: TcpStream, direction: Arc<Direction>) {
    let (in_flight, arrivals) = mpsc::channel();
    thread::spawn(move || take(from, &in_flight, &direction));
    thread::spawn(move || deliver(&arrivals, to));
}

fn take(mut from: TcpStream, in_flight: &mpsc::Sender<Piece>, direction: &Direction) {
    let mut buffer = vec![0; 1_000_000];
    let mut rng = Rng::new(direction.bytes.load(Relaxed));
    loop {
        let turn = direction.state().bytes_per_second * TURN.as_secs_f64();
        let turn = (turn as usize).clamp(1, buffer.len());
        // The end of the connection travels like a piece without bytes.
        let read = from.read(&mut buffer[..turn]).unwrap_or(0);
        direction.corrupt(&mut buffer[..read], &mut rng);
        let piece = Piece {
            bytes: buffer[..read].into(),
            arrives_at: direction.carry(read),
        };
        if in_flight.send(piece).is_err() || read == 0 {
            return;
        }
    }
}

fn deliver(arrivals: &mpsc::Receiver<Piece>, mut to: TcpStream) -> io::Result<()> {
    for Piece { bytes, arrives_at } in arrivals {
        sleep_until(arrives_at);
        to.write_all(&bytes)?;
    }
    to.shutdown(Shutdown::Write)
}

fn sleep_until(moment: Instant) {
    thread::sleep(moment.saturating_duration_since(Instant::now()));
}
