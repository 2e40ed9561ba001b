//! Replays a trace through real servers: a GET for each request, and a SET after a miss.

use super::redis;
use crate::hit_ratio::trace::Trace;
use anyhow::{Context, Result, ensure};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, PATIENCE, built_server};
use std::collections::BTreeSet;
use std::path::Path;

/// Sizes are divided by this, so that a replay takes a minute.
const SCALE: u64 = 8;

/// `maxmemory`, in percent of all distinct bytes.
const PERCENTS: [u64; 2] = [10, 20];

/// How many requests are sent together.
const PIPELINE: usize = 16;

pub fn run() -> Result<()> {
    let file = std::env::args()
        .nth(2)
        .context("name a trace: cargo xtask bench trace FILE")?;
    let trace = Trace::read(Path::new(&file))?;
    println!("| server | policy | maxmemory | miss ratio |\n|---|---|--:|--:|");
    for percent in PERCENTS {
        let memory = (trace.footprint() / SCALE * percent / 100).to_string();
        for policy in ["lru", "s3-fifo", "learned"] {
            let place = tempfile::tempdir()?;
            let mut cluster = Cluster::new(&built_server()?, place.path(), 3, &[])?;
            cluster.start_all()?;
            let client = cluster.client(cluster.wait_for_leader()?)?;
            println!(
                "| Flotilla | {policy} | {percent}% | {:.3} |",
                replay(client, &trace, &memory, policy)?
            );
        }
        for policy in ["allkeys-lru", "allkeys-lfu"] {
            let place = tempfile::tempdir()?;
            let (_server, port) = redis::start(place.path())?;
            let client = Client::connect(port, PATIENCE)?;
            println!(
                "| Redis | {policy} | {percent}% | {:.3} |",
                replay(client, &trace, &memory, policy)?
            );
        }
    }
    Ok(())
}

/// Returns the miss ratio.
fn replay(mut client: Client, trace: &Trace, memory: &str, policy: &str) -> Result<f64> {
    let set = client.ask(&[
        "CONFIG",
        "SET",
        "maxmemory",
        memory,
        "maxmemory-policy",
        policy,
    ])?;
    ensure!(set == Reply::Status("OK".into()), "{set:?}");
    let mut misses = 0;
    for requests in trace.requests.chunks(PIPELINE) {
        for request in requests {
            client.send(&["GET", &request.object.to_string()])?;
        }
        // Without a pipeline, a repeated request would have been a hit.
        let (mut missed, mut writes) = (BTreeSet::new(), Vec::new());
        for request in requests {
            if client.receive()? == Reply::Nil && missed.insert(request.object) {
                writes.push(request);
            }
        }
        for request in &writes {
            let value = "x".repeat((request.size / SCALE) as usize);
            client.send(&["SET", &request.object.to_string(), &value])?;
        }
        for _ in &writes {
            let reply = client.receive()?;
            ensure!(matches!(reply, Reply::Status(_)), "{reply:?}");
        }
        misses += writes.len();
    }
    Ok(misses as f64 / trace.requests.len() as f64)
}
