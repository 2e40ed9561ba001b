//! Clients that fill the cache with large and small values, so that keys expire and are evicted.
//! All their keys have an expiry. With the policy `volatile-ttl`, the keys whose history is checked
//! stay.

use crate::client::Client;
use flotilla_types::Rng;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

/// A client writes about half a megabyte at once, and then waits.
const PAUSE: Duration = Duration::from_millis(200);

/// Bytes of a value, and how many are written at once.
const SIZES: [(usize, u32); 4] = [(10, 500), (1_000, 300), (10_000, 50), (1_000_000, 1)];

#[derive(Default)]
struct Shared {
    is_over: AtomicBool,
    bytes: AtomicU64,
}

pub struct Bulk {
    shared: Arc<Shared>,
    clients: Vec<JoinHandle<()>>,
}

impl Bulk {
    /// Starts one client for each server.
    pub fn start(ports: &[u16]) -> Bulk {
        let shared = Arc::new(Shared::default());
        let start = |&port: &u16| {
            let shared = Arc::clone(&shared);
            let mut rng = Rng::new(port.into());
            thread::spawn(move || {
                while !shared.is_over.load(Ordering::Relaxed) {
                    // The server may be down.
                    let _ = write(port, &mut rng, &shared);
                    thread::sleep(PAUSE);
                }
            })
        };
        Bulk {
            clients: ports.iter().map(start).collect(),
            shared,
        }
    }

    /// Stops the clients, and returns the bytes of all values that got a reply.
    pub fn finish(self) -> u64 {
        self.shared.is_over.store(true, Ordering::Relaxed);
        for client in self.clients {
            client.join().expect("a client does not panic");
        }
        self.shared.bytes.load(Ordering::Relaxed)
    }
}

fn write(port: u16, rng: &mut Rng, shared: &Shared) -> io::Result<()> {
    let mut client = Client::connect(port, Duration::from_secs(10))?;
    let (bytes, count) = SIZES[rng.below(SIZES.len() as u64) as usize];
    let value = "x".repeat(bytes);
    for _ in 0..count {
        let key = format!("bulk:{}", rng.below(1_000_000));
        let seconds = rng.between(1, 120);
        client.send(&["SET", &key, &value, "EX", &seconds.to_string()])?;
    }
    for _ in 0..count {
        client.receive()?;
        shared.bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }
    Ok(())
}
