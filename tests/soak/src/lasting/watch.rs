//! Clients and a monitor that stay with one server each, and note when it served and what it said
//! of itself.

use crate::client::{Client, Reply};
use std::fmt;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

/// Bytes of the values. Each size has a writer of its own.
pub const SIZES: [usize; 2] = [10, 10_000];
/// The pause between two writes. It is part of each measured outage.
const WRITE_PAUSE: Duration = Duration::from_millis(100);
/// How long a writer waits for a reply: longer than `request_timeout`.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
const MONITOR_PAUSE: Duration = Duration::from_millis(400);
const MONITOR_TIMEOUT: Duration = Duration::from_secs(1);

/// The number of overloading clients at each server.
const LARGE_WRITERS: usize = 4;
const LARGE_BYTES: usize = 500_000;

#[derive(Clone, Debug)]
pub struct Health {
    pub is_ready: bool,
    /// The body of `/readyz`.
    readiness: String,
    pub critical: Vec<String>,
    pub warnings: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct Sample {
    pub asked_at: Instant,
    pub answered_at: Instant,
    /// The server's answer. `None` if the server did not answer, which a monitor takes as not ready
    /// and as an alert.
    pub health: Option<Health>,
}

/// The observations of one server, oldest first.
#[derive(Clone, Debug, Default)]
pub struct Observations {
    /// The times of successful writes, for each of [`SIZES`].
    pub successes: [Vec<Instant>; 2],
    pub samples: Vec<Sample>,
}

impl Observations {
    pub fn last_successes(&self) -> impl Iterator<Item = Instant> {
        self.successes
            .iter()
            .filter_map(|times| times.last().copied())
    }

    pub fn health(&self) -> Option<&Health> {
        self.samples.last()?.health.as_ref()
    }

    pub fn is_healthy_since(&self, moment: Instant) -> bool {
        self.last_successes().filter(|at| *at > moment).count() == SIZES.len()
            && self
                .samples
                .last()
                .is_some_and(|sample| sample.asked_at > moment)
            && self
                .health()
                .is_some_and(|health| health.is_ready && health.critical.is_empty())
    }
}

impl fmt::Display for Health {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let readiness = self.readiness.trim();
        let critical = &self.critical;
        let warnings = &self.warnings;
        write!(
            f,
            "{readiness}; critical: {critical:?}; warnings: {warnings:?}"
        )
    }
}

/// A line for each server.
pub fn describe(seen: &[Observations]) -> String {
    let line = |(node, seen): (usize, &Observations)| match seen.health() {
        Some(health) => format!("\n    n{node}: {health}"),
        None => format!("\n    n{node}: no answer"),
    };
    (1..).zip(seen).map(line).collect()
}

/// The writers and monitors of all servers. Their threads end soon after it is dropped.
pub struct Watch(Vec<Arc<Mutex<Observations>>>);

impl Watch {
    pub fn start(ports: &[u16], http: &[u16]) -> Watch {
        let watch = |(&port, &http): (&u16, &u16)| {
            let seen = Arc::new(Mutex::new(Observations::default()));
            for (size_index, bytes) in SIZES.into_iter().enumerate() {
                let mut writer = Writer::new(port, size_index, bytes);
                let write = move || writer.write().then(Instant::now);
                repeat(&seen, WRITE_PAUSE, write, move |seen, success| {
                    lock(seen).successes[size_index].extend(success);
                });
            }
            let note = |seen: &Mutex<Observations>, sample| lock(seen).samples.push(sample);
            repeat(&seen, MONITOR_PAUSE, move || sample(http), note);
            seen
        };
        Watch(ports.iter().zip(http).map(watch).collect())
    }

    /// Returns the observations of each server, n1 first.
    pub fn seen(&self) -> Vec<Observations> {
        self.0.iter().map(|seen| lock(seen).clone()).collect()
    }
}

/// Large writers that each wait for their reply. They end soon after it is dropped.
pub struct Overload(Arc<()>);

impl Overload {
    pub fn start(ports: &[u16]) -> Overload {
        let overload = Overload(Arc::default());
        for &port in ports {
            for number in 0..LARGE_WRITERS {
                let mut writer = Writer::new(port, number, LARGE_BYTES);
                repeat(&overload.0, WRITE_PAUSE, move || writer.write(), |_, _| {});
            }
        }
        overload
    }
}

fn lock(seen: &Mutex<Observations>) -> MutexGuard<'_, Observations> {
    seen.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Repeats `work` in a thread for as long as `owner` exists, and passes each result to `note`.
fn repeat<O: Send + Sync + 'static, T>(
    owner: &Arc<O>,
    pause: Duration,
    mut work: impl FnMut() -> T + Send + 'static,
    note: impl Fn(&O, T) + Send + 'static,
) {
    let owner = Arc::downgrade(owner);
    thread::spawn(move || {
        while owner.strong_count() > 0 {
            let result = work();
            if let Some(owner) = owner.upgrade() {
                note(&owner, result);
            }
            thread::sleep(pause);
        }
    });
}

struct Writer {
    port: u16,
    key: String,
    value: String,
    client: Option<Client>,
}

impl Writer {
    fn new(port: u16, number: usize, bytes: usize) -> Writer {
        Writer {
            port,
            key: format!("watch:{port}:{bytes}:{number}"),
            value: "x".repeat(bytes),
            client: None,
        }
    }

    /// Writes once, and returns whether that succeeded.
    fn write(&mut self) -> bool {
        let connect = || Client::connect(self.port, WRITE_TIMEOUT).ok();
        let Some(mut client) = self.client.take().or_else(connect) else {
            return false;
        };
        let reply = client.ask(&["SET", &self.key, &self.value]);
        self.client = reply.is_ok().then_some(client);
        matches!(reply, Ok(Reply::Status(_)))
    }
}

fn sample(port: u16) -> Sample {
    let asked_at = Instant::now();
    let health = health(port).ok();
    Sample {
        asked_at,
        answered_at: Instant::now(),
        health,
    }
}

fn health(port: u16) -> io::Result<Health> {
    let (is_ready, readiness) = get(port, "/readyz")?;
    let (_, metrics) = get(port, "/metrics")?;
    let raised = |severity: &str| {
        let end = format!("\",severity=\"{severity}\"}} 1");
        let name = |line: &str| {
            let name = line.strip_prefix("flotilla_alert{alert=\"")?;
            name.strip_suffix(&end).map(String::from)
        };
        metrics.lines().filter_map(name).collect()
    };
    Ok(Health {
        is_ready,
        readiness,
        critical: raised("critical"),
        warnings: raised("warning"),
    })
}

/// Whether the status is 200, and the body.
fn get(port: u16, path: &str) -> io::Result<(bool, String)> {
    let mut socket = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    socket.set_read_timeout(Some(MONITOR_TIMEOUT))?;
    socket.write_all(format!("GET {path} HTTP/1.0\r\n\r\n").as_bytes())?;
    let mut response = String::new();
    socket.read_to_string(&mut response)?;
    let (head, body) = response
        .split_once("\r\n\r\n")
        .ok_or(io::ErrorKind::UnexpectedEof)?;
    Ok((head.split(' ').nth(1) == Some("200"), body.into()))
}
