//! Replays a trace through real servers: a GET for each request, and a SET after a miss.
//!
//! Without a file, it runs a synthetic read-mostly workload with periodic batch writes.

use super::redis;
use crate::hit_ratio::trace::{Request, Trace};
use anyhow::{Result, bail, ensure};
use flotilla_core::types::Rng;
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

/// Each period of the read-mostly workload begins with a batch of new objects. Its reads then go to
/// one in `HOT_ONE_IN` objects of the latest `HOT_BATCHES` batches: a third of the cache.
const HOT_ONE_IN: u64 = 4;
const HOT_BATCHES: u64 = 3;
const PERIOD_READS: usize = 16_000;
const PERIODS: usize = 10;
const BATCH_WRITES: u64 = 4_000;
const VALUE_BYTES: u64 = 500;
const READ_MOSTLY_MEMORY: u64 = 7_500_000;

struct Workload {
    trace: Trace,
    /// The values of `maxmemory` to measure.
    memories: Vec<u64>,
    has_batches: bool,
}

fn read_mostly() -> Workload {
    let mut rng = Rng::new(1);
    let requests = (0..PERIODS * PERIOD_READS).map(|number| {
        let period = (number / PERIOD_READS) as u64;
        let batch = period.saturating_sub(rng.below(HOT_BATCHES));
        Request {
            object: batch * BATCH_WRITES + rng.below(BATCH_WRITES / HOT_ONE_IN) * HOT_ONE_IN,
            size: VALUE_BYTES,
        }
    });
    Workload {
        trace: Trace {
            name: "read-mostly".into(),
            requests: requests.collect(),
        },
        memories: vec![READ_MOSTLY_MEMORY],
        has_batches: true,
    }
}

fn from_file(file: &Path) -> Result<Workload> {
    let mut trace = Trace::read(file)?;
    trace.requests.truncate(MAX_REQUESTS);
    let scale = trace.footprint().div_ceil(MAX_BYTES);
    trace
        .requests
        .iter_mut()
        .for_each(|request| request.size /= scale);
    let objects = BTreeSet::from_iter(trace.requests.iter().map(|request| request.object));
    let whole = trace.footprint() + KEY_BYTES * objects.len() as u64;
    Ok(Workload {
        trace,
        memories: PERCENTS.map(|percent| whole * percent / 100).into(),
        has_batches: false,
    })
}

pub fn run() -> Result<()> {
    let workload = match std::env::args().nth(2) {
        Some(file) => from_file(Path::new(&file))?,
        None => read_mostly(),
    };

    println!("Miss ratios, each with the number of keys at the end.\n");
    println!("| maxmemory | s3-fifo | learned | Redis, LRU | Redis, LFU |\n|--:|--:|--:|--:|--:|");
    for &memory in &workload.memories {
        let mut cells = Vec::new();
        for policy in ["s3-fifo", "learned"] {
            let dir = tempfile::tempdir()?;
            let mut cluster = Cluster::new(&built_server()?, dir.path(), 3, &[])?;
            cluster.start_all()?;
            cells.push(replay(
                cluster.client(cluster.wait_for_leader()?)?,
                &workload,
                memory,
                policy,
            )?);
        }
        for policy in ["allkeys-lru", "allkeys-lfu"] {
            let dir = tempfile::tempdir()?;
            let (_server, port) = redis::start(dir.path())?;
            cells.push(replay(
                Client::connect(port, PATIENCE)?,
                &workload,
                memory,
                policy,
            )?);
        }
        println!("| {} kB | {} |", memory / 1_000, cells.join(" | "));
    }
    Ok(())
}

/// Returns a cell of the table. `memory` is added to what the empty server uses: for Redis, about a
/// megabyte.
fn replay(mut client: Client, workload: &Workload, memory: u64, policy: &str) -> Result<String> {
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

    let trace = &workload.trace;
    let mut misses = 0;
    for (number, requests) in trace.requests.chunks(PIPELINE).enumerate() {
        if workload.has_batches && (number * PIPELINE).is_multiple_of(PERIOD_READS) {
            let value = "x".repeat(VALUE_BYTES as usize);
            let first = (number * PIPELINE / PERIOD_READS) as u64 * BATCH_WRITES;
            let batch = (first..first + BATCH_WRITES)
                .map(|object| ["SET".into(), object.to_string(), value.clone()]);
            write(&mut client, &Vec::from_iter(batch))?;
        }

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
        write(&mut client, &writes)?;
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

fn write(client: &mut Client, writes: &[[String; 3]]) -> Result<()> {
    for writes in writes.chunks(PIPELINE) {
        client.send_all(writes)?;
        for _ in writes {
            let reply = client.receive()?;
            ensure!(matches!(reply, Reply::Status(_)), "{reply:?}");
        }
    }
    Ok(())
}
