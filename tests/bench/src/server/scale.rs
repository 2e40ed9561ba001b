//! Measures three servers with a million small keys, and with ten million. One Redis gets the same
//! keys right afterwards.

use super::process::Usage;
use super::{VALUE_BYTES, redis, work};
use anyhow::{Result, ensure};
use flotilla_core::types::Rng;
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, PATIENCE, built_server};
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread;
use std::time::{Duration, Instant};

const SIZES: [u32; 2] = [1_000_000, 10_000_000];
/// The number of clients under load. Each overwrites random keys, one at a time.
const WRITERS: u64 = 8;
const TIMEOUT: Duration = Duration::from_secs(600);

pub fn run() -> Result<()> {
    println!("| keys | measure | value |\n|--:|---|---|");
    for keys in SIZES {
        flotilla(super::temp_dir()?.path(), keys)?;
        redis(super::temp_dir()?.path(), keys)?;
    }
    Ok(())
}

fn flotilla(dir: &Path, keys: u32) -> Result<()> {
    let row = |what: &str, value: String| println!("| {keys} | {what} | {value} |");
    let mut cluster = Cluster::new(&built_server()?, dir, 3, &["maxmemory=8gb"])?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let leader = cluster.wait_for_leader()?;
    let port = cluster.port(leader);
    let other = leader % 3 + 1;
    let term = work::number(&cluster, leader, "raft_term")?;
    row(
        "writing them",
        timed(|| work::fill(&mut cluster.client(leader)?, keys))?,
    );
    cluster.wait_until_whole()?;
    let memory = Usage::of(&cluster.processes())?.memory;
    row(
        "memory of one server for a key",
        format!("{} bytes", memory / 3 / u64::from(keys)),
    );

    let is_idle = |node| {
        cluster
            .info(node, "rdb_bgsave_in_progress")
            .is_some_and(|value| value == "0")
    };
    wait_until(|| cluster.nodes().all(is_idle))?;
    // The log must grow until a snapshot is due.
    let mut client = cluster.client(leader)?;
    let large = "z".repeat(500_000);
    while is_idle(leader) {
        client.ask(&["SET", &work::key(0), &large])?;
    }
    row(
        "a snapshot under load",
        under_load(port, keys, || wait_until(|| is_idle(leader)))?,
    );
    row(
        "a backup",
        timed(|| {
            let mut backup = Command::new(built_server()?);
            backup.arg("backup").arg(dir.join("backup"));
            let output = backup.arg(format!("--address=127.0.0.1:{port}")).output()?;
            ensure!(output.status.success(), "{output:?}");
            Ok(())
        })?,
    );

    cluster.stop(other)?;
    row("a start", timed(|| start(&mut cluster, other, keys))?);
    cluster.wipe(other)?;
    row(
        "replacing a server under load",
        under_load(port, keys, || start(&mut cluster, other, keys))?,
    );
    row(
        "longest step, in processor time",
        work::longest_step(&cluster)?,
    );
    row(
        "elections",
        (work::number(&cluster, leader, "raft_term")? - term).to_string(),
    );
    Ok(())
}

fn redis(dir: &Path, keys: u32) -> Result<()> {
    let (server, port) = redis::start(dir)?;
    let mut client = Client::connect(port, PATIENCE)?;
    work::fill(&mut client, keys)?;
    let memory = Usage::of(&[server.id()])?.memory / u64::from(keys);
    println!("| {keys} | Redis: memory for a key | {memory} bytes |");

    wait_until(|| {
        client
            .info("aof_rewrite_in_progress")
            .is_ok_and(|value| value == "0")
    })?;
    drop(server);

    let begin = Instant::now();
    let (_server, port) = redis::start(dir)?;
    let mut client = Client::connect(port, PATIENCE)?;
    wait_until(|| {
        client
            .ask(&["DBSIZE"])
            .is_ok_and(|reply| reply == Reply::Integer(keys.into()))
    })?;
    println!("| {keys} | Redis: a start | {:.2?} |", begin.elapsed());
    Ok(())
}

/// Starts a server, and waits until it has all keys, has caught up, and votes.
fn start(cluster: &mut Cluster, node: usize, keys: u32) -> Result<()> {
    cluster.start(node)?;
    wait_until(|| cluster.info(node, "cache_keys") == Some(keys.to_string()))?;
    cluster.wait_until_whole()
}

pub(super) fn wait_until(mut is_met: impl FnMut() -> bool) -> Result<()> {
    let begin = Instant::now();
    while !is_met() {
        ensure!(
            begin.elapsed() < TIMEOUT,
            "a server is not done after {TIMEOUT:?}"
        );
        thread::sleep(Duration::from_millis(20));
    }
    Ok(())
}

fn timed(task: impl FnOnce() -> Result<()>) -> Result<String> {
    let begin = Instant::now();
    task()?;
    Ok(format!("{:.2?}", begin.elapsed()))
}

/// How long the task takes, and how long writes take meanwhile.
fn under_load(port: u16, keys: u32, task: impl FnOnce() -> Result<()>) -> Result<String> {
    let mut took = String::new();
    let mut latencies = writes_during(port, keys, VALUE_BYTES, || {
        took = timed(task)?;
        Ok(())
    })?;

    latencies.sort_unstable();
    let count = latencies.len();
    let p999 = latencies[latencies.len() * 999 / 1_000];
    Ok(format!(
        "{took}; of {count} writes, 99.9% take at most {p999:.1?}, and all {:.1?}",
        latencies[count - 1]
    ))
}

/// Overwrites random keys until the task is done, and returns the latency of each write.
pub(super) fn writes_during(
    port: u16,
    keys: u32,
    value_bytes: usize,
    task: impl FnOnce() -> Result<()>,
) -> Result<Vec<Duration>> {
    let value = &"y".repeat(value_bytes);
    let is_done = &AtomicBool::new(false);
    thread::scope(|scope| {
        let spawn = |seed| scope.spawn(move || write(port, keys, value, seed, is_done));
        let writers = Vec::from_iter((0..WRITERS).map(spawn));
        let done = task();
        is_done.store(true, Relaxed);

        let mut latencies = Vec::new();
        for writer in writers {
            latencies.extend(writer.join().expect("it does not panic")?);
        }
        done.map(|()| latencies)
    })
}

fn write(
    port: u16,
    keys: u32,
    value: &str,
    seed: u64,
    is_done: &AtomicBool,
) -> Result<Vec<Duration>> {
    let mut client = Client::connect(port, PATIENCE)?;
    let mut rng = Rng::new(seed);
    let mut latencies = Vec::new();
    while latencies.is_empty() || !is_done.load(Relaxed) {
        let key = work::key(rng.below(keys.into()) as u32);
        let begin = Instant::now();
        let reply = client.ask(&["SET", &key, value])?;
        ensure!(matches!(reply, Reply::Status(_)), "SET: {reply:?}");
        latencies.push(begin.elapsed());
    }
    Ok(latencies)
}
