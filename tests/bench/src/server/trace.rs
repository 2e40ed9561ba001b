//! Replays a trace through real servers: a GET for each request, and a SET after a miss.

use super::redis;
use crate::hit_ratio::trace::Trace;
use anyhow::{Context, Result, bail, ensure};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, PATIENCE, built_server};
use std::collections::BTreeSet;
use std::path::Path;

/// So that a replay takes about a minute, later requests are left out, and large objects are scaled
/// to this sum.
const MAX_REQUESTS: usize = 500_000;
const MAX_BYTES: u64 = 256_000_000;

/// `maxmemory`, in percent of what all objects need, each with so many bytes besides its value.
const PERCENTS: [u64; 3] = [5, 20, 40];
const KEY_BYTES: u64 = 200;

/// How many requests are sent together.
const PIPELINE: usize = 16;

pub fn run() -> Result<()> {
    let file = std::env::args()
        .nth(2)
        .context("name a trace: cargo xtask bench trace FILE")?;
    let mut trace = Trace::read(Path::new(&file))?;
    trace.requests.truncate(MAX_REQUESTS);
    let scale = trace.footprint().div_ceil(MAX_BYTES);
    trace
        .requests
        .iter_mut()
        .for_each(|request| request.size /= scale);
    let objects = BTreeSet::from_iter(trace.requests.iter().map(|request| request.object));
    let whole = trace.footprint() + KEY_BYTES * objects.len() as u64;

    println!("Miss ratios, each with the number of keys at the end.\n");
    println!("| maxmemory | s3-fifo | learned | Redis, LRU | Redis, LFU |\n|--:|--:|--:|--:|--:|");
    for percent in PERCENTS {
        let memory = whole * percent / 100;
        let mut cells = Vec::new();
        for policy in ["s3-fifo", "learned"] {
            let dir = tempfile::tempdir()?;
            let mut cluster = Cluster::new(&built_server()?, dir.path(), 3, &[])?;
            cluster.start_all()?;
            cells.push(replay(
                cluster.client(cluster.wait_for_leader()?)?,
                &trace,
                memory,
                policy,
            )?);
        }
        for policy in ["allkeys-lru", "allkeys-lfu"] {
            let dir = tempfile::tempdir()?;
            let (_server, port) = redis::start(dir.path())?;
            cells.push(replay(
                Client::connect(port, PATIENCE)?,
                &trace,
                memory,
                policy,
            )?);
        }
        println!(
            "| {percent}%, {} kB | {} |",
            memory / 1_000,
            cells.join(" | ")
        );
    }
    Ok(())
}

/// Returns a cell of the table. `memory` is added to what the empty server uses: for Redis, about a
/// megabyte.
fn replay(mut client: Client, trace: &Trace, memory: u64, policy: &str) -> Result<String> {
    let memory = &(memory + client.info("used_memory")?.parse::<u64>()?).to_string();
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
        let reads = requests
            .iter()
            .map(|request| ["GET".into(), request.object.to_string()]);
        client.send_all(&Vec::from_iter(reads))?;
        // Without a pipeline, a repeated request would have been a hit.
        let mut missed = BTreeSet::new();
        let mut writes = Vec::new();
        for request in requests {
            if client.receive()? == Reply::Nil && missed.insert(request.object) {
                writes.push([
                    "SET".into(),
                    request.object.to_string(),
                    "x".repeat(request.size as usize),
                ]);
            }
        }
        client.send_all(&writes)?;
        for _ in &writes {
            let reply = client.receive()?;
            ensure!(matches!(reply, Reply::Status(_)), "{reply:?}");
        }
        misses += writes.len();
    }

    let Reply::Integer(keys) = client.ask(&["DBSIZE"])? else {
        bail!("DBSIZE gave no number");
    };
    Ok(format!(
        "{:.3} ({keys})",
        misses as f64 / trace.requests.len() as f64
    ))
}
