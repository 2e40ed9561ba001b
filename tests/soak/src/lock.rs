//! Clients that take a lock, and add 1 to a counter by reading it and writing it back. The holder
//! also writes a key of its own, which says afterwards whether a write without an answer took
//! place.

use crate::client::{Client, Reply};
use anyhow::{Result, bail, ensure};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

/// The script that takes the lock, and returns the counter to its holder. The lock has no expiry,
/// so no pause can make two holders.
const ACQUIRE: &str = "if redis.call('set', 'lock', ARGV[1], 'NX') or redis.call('get', 'lock') == ARGV[1] then \
    return tonumber(redis.call('get', 'lock:counter')) or 0 end";

/// The script that writes without looking at the counter, and releases the lock. A copy after a
/// lost answer does nothing.
const RELEASE: &str = "if redis.call('get', KEYS[1]) == ARGV[2] then return 1 end \
    if redis.call('get', 'lock') ~= ARGV[1] then return 0 end \
    redis.call('mset', 'lock:counter', ARGV[2], KEYS[1], ARGV[2]) return redis.call('del', 'lock')";

const PAUSE: Duration = Duration::from_millis(5);

pub struct Lockers {
    is_over: Arc<AtomicBool>,
    clients: Vec<JoinHandle<Result<Vec<i64>>>>,
}

impl Lockers {
    /// Starts one client for each server. The cluster must not have the lock's keys yet.
    #[must_use]
    pub fn start(ports: &[u16]) -> Lockers {
        let is_over = Arc::new(AtomicBool::new(false));
        let start = |first: usize| {
            let is_over = Arc::clone(&is_over);
            let ports = ports.to_vec();
            thread::spawn(move || {
                Locker {
                    ports,
                    next: first,
                    client: None,
                }
                .run(first, &is_over)
            })
        };
        Lockers {
            clients: (0..ports.len()).map(start).collect(),
            is_over,
        }
    }

    /// Stops the clients, and returns how often the lock was held. The cluster must be whole.
    ///
    /// # Errors
    /// Two clients held it at once, or an increment was lost.
    pub fn finish(self, client: &mut Client) -> Result<usize> {
        self.is_over.store(true, Ordering::Relaxed);
        let mut written = Vec::new();
        for client in self.clients {
            written.extend(client.join().expect("a client does not panic")?);
        }

        written.sort_unstable();
        let wrong = written
            .iter()
            .zip(1..)
            .find(|(written, expected)| *written != expected);
        ensure!(
            wrong.is_none(),
            "the holders of the lock wrote {wrong:?} (found, expected)"
        );

        let counter = client.ask(&["INCRBY", "lock:counter", "0"])?;
        ensure!(
            counter == Reply::Integer(written.len() as i64),
            "the counter is {counter:?} after {} increments",
            written.len()
        );
        Ok(written.len())
    }
}

struct Locker {
    ports: Vec<u16>,
    next: usize,
    client: Option<Client>,
}

impl Locker {
    /// Increments under the lock until `is_over`, and returns the numbers that it wrote. The client
    /// keeps one name, because a request without an answer may still take the lock.
    fn run(mut self, number: usize, is_over: &AtomicBool) -> Result<Vec<i64>> {
        let name = format!("client{number}");
        let own_key = format!("lock:written:{number}");
        let mut written = Vec::new();
        while !is_over.load(Ordering::Relaxed) {
            thread::sleep(PAUSE);
            let Reply::Integer(counter) = self.ask(&["EVAL", ACQUIRE, "0", &name])? else {
                continue;
            };

            let released = self.ask(&[
                "EVAL",
                RELEASE,
                "1",
                &own_key,
                &name,
                &(counter + 1).to_string(),
            ])?;
            ensure!(
                released == Reply::Integer(1),
                "{name} held the lock, and another client has it"
            );
            written.push(counter + 1);
        }
        Ok(written)
    }

    /// Repeats the command, at the next server, until one answers.
    fn ask(&mut self, words: &[&str]) -> Result<Reply> {
        for _ in 0..10_000 {
            match self.ask_once(words) {
                Ok(Reply::Error(error)) if error.starts_with("ERR") => bail!("{error}"),
                Ok(Reply::Error(_)) | Err(_) => {
                    self.client = None;
                    self.next += 1;
                }
                Ok(reply) => return Ok(reply),
            }
            thread::sleep(PAUSE);
        }
        bail!("no server answers")
    }

    fn ask_once(&mut self, words: &[&str]) -> io::Result<Reply> {
        let client = match self.client.take() {
            Some(client) => client,
            None => Client::connect(
                self.ports[self.next % self.ports.len()],
                Duration::from_secs(10),
            )?,
        };
        self.client.insert(client).ask(words)
    }
}
