//! What Flotilla's servers use under load and with many keys. Redis does the same work right afterwards,
//! which shows how fast the machine is.

use super::process::Usage;
use super::{Load, Operation, redis};
use anyhow::{Context, Result, ensure};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, PATIENCE, built_server, wait_for};
use std::fs::{self, File};
use std::io::{Seek, Write};
use std::path::Path;
use std::time::{Duration, Instant};

const KEYS: u32 = 1_000_000;
/// In one MSET.
const BATCH: u32 = 100;
/// Commands that are sent before their replies are read.
const PIPELINE: u32 = 100;
/// Writes to find out how fast the disk is.
const PROBES: usize = 500;
/// How often the leader is killed.
const KILLS: usize = 7;
/// How long a client watches each time.
const WATCHED: Duration = Duration::from_secs(2);
const PIPELINED: Load = Load {
    operation: Operation::Set,
    connections: 50,
    pipeline: 16,
    value: super::VALUE,
};

pub fn run(place: &Path) -> Result<()> {
    fs::create_dir(place)?;
    println!("| three Flotilla servers | |");
    println!("|---|--:|");
    under_load(&place.join("load"))?;
    with_many_keys(&place.join("keys"))?;
    println!("\n| one Redis server | |");
    println!("|---|--:|");
    redis_under_load(&place.join("redis-load"))?;
    redis_with_many_keys(&place.join("redis-keys"))
}

fn redis_under_load(place: &Path) -> Result<()> {
    fs::create_dir(place)?;
    let (server, port) = redis::start(place)?;
    let writes = redis::run(port, PIPELINED)?.requests;
    let used = Usage::of(&[server.id()])?.processor;
    time_of_write_row(PIPELINED, used, writes);
    Ok(())
}

fn redis_with_many_keys(place: &Path) -> Result<()> {
    fs::create_dir(place)?;
    let (server, port) = redis::start(place)?;
    let before = Usage::of(&[server.id()])?;
    let mut client = Client::connect(port, PATIENCE)?;
    fill(&mut client)?;
    memory_row(Usage::of(&[server.id()])?.memory - before.memory);
    wait_for("the snapshot of Redis", || {
        (client.info("aof_rewrite_in_progress").ok()? == "0").then_some(())
    })?;
    drop(server);
    let (server, port) = redis::start(place)?;
    let mut client = Client::connect(port, PATIENCE)?;
    wait_for("all keys", || {
        (client.ask(&["DBSIZE"]).ok()? == Reply::Integer(KEYS.into())).then_some(())
    })?;
    start_row(Usage::of(&[server.id()])?.processor);
    Ok(())
}

fn new_cluster(place: &Path) -> Result<Cluster> {
    fs::create_dir(place)?;
    // So that the servers take a few snapshots while the keys arrive.
    let mut cluster = Cluster::new(&built_server()?, place, 3, &["snapshot.entries=4000"])?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    Ok(cluster)
}

fn under_load(place: &Path) -> Result<()> {
    let mut cluster = new_cluster(place)?;
    for pipeline in [1, PIPELINED.pipeline] {
        let load = Load {
            pipeline,
            ..PIPELINED
        };
        let before = Usage::of(&cluster.processes())?;
        let (messages, writes) = messages(&cluster, load)?;
        let after = Usage::of(&cluster.processes())?;
        row(
            &format!("messages between servers for each write, {}", name(load)),
            format!("{:.2}", messages as f64 / writes as f64),
        );
        time_of_write_row(load, after.processor - before.processor, writes);
    }
    let leader = cluster.wait_for_leader()?;
    row(
        "90 of 100 writes to the leader's log took at most",
        millis(number(&cluster, leader, "log_write_p90_us")?),
    );
    row(
        "the same of another program that writes 4 KiB and syncs them, without other load",
        millis(disk_p90(place)?),
    );
    row(
        "longest time without answers after `kill -9` of the leader, in the middle and at most",
        {
            let mut gaps = Vec::new();
            for _ in 0..KILLS {
                gaps.push(kill_leader(&mut cluster)?);
            }
            gaps.sort_unstable();
            format!("{}, {}", millis(gaps[KILLS / 2]), millis(gaps[KILLS - 1]))
        },
    );
    Ok(())
}

/// The cluster is new: after other work, it would have some of the keys and their memory already.
fn with_many_keys(place: &Path) -> Result<()> {
    let mut cluster = new_cluster(place)?;
    let leader = cluster.wait_for_leader()?;
    let before = Usage::of(&cluster.processes())?;
    fill(&mut cluster.client(leader)?)?;
    cluster.wait_until_whole()?;
    let more = Usage::of(&cluster.processes())?.memory - before.memory;
    row(
        &format!("longest step while {KEYS} keys arrive, in processor time"),
        longest_step(&cluster)?,
    );
    memory_row(more / 3);
    let other = cluster.nodes().find(|node| *node != leader);
    let other = other.context("there are three")?;
    cluster.stop(other)?;
    start_row(start(&mut cluster, other)?);
    cluster.kill(other)?;
    fs::remove_dir_all(cluster.folder(other))?;
    start(&mut cluster, other)?;
    cluster.wait_until_whole()?;
    row(
        "longest step while an empty server gets them, in processor time",
        longest_step(&cluster)?,
    );
    Ok(())
}

fn row(what: &str, value: String) {
    println!("| {what} | {value} |");
}

fn name(load: Load) -> String {
    format!(
        "{} connections, pipeline {}",
        load.connections, load.pipeline
    )
}

fn time_of_write_row(load: Load, used: Duration, writes: u64) {
    row(
        &format!("processor time for each write, {}", name(load)),
        format!("{:.1} us", used.as_micros() as f64 / writes as f64),
    );
}

fn memory_row(bytes: u64) {
    row(
        &format!("memory of one server for each of {KEYS} keys with 116 bytes of data"),
        format!("{} bytes", bytes / u64::from(KEYS)),
    );
}

fn start_row(used: Duration) {
    row(
        "processor time of a start with them",
        format!("{:.2} s", used.as_secs_f64()),
    );
}

/// Returns the processor time until the server has all keys. It answers before that.
fn start(cluster: &mut Cluster, node: usize) -> Result<Duration> {
    cluster.start(node)?;
    let has_all = |keys: &u64| *keys == u64::from(KEYS);
    wait_for("all keys", || {
        number(cluster, node, "cache_keys").ok().filter(has_all)
    })?;
    Ok(Usage::of(&[cluster.process(node)?.id()])?.processor)
}

/// In microseconds. The file has its blocks already, like a segment of the log.
fn disk_p90(place: &Path) -> Result<u64> {
    let mut file = File::create(place.join("probe"))?;
    file.write_all(&vec![0; PROBES << 12])?;
    file.sync_all()?;
    file.rewind()?;
    let mut times = Vec::new();
    for _ in 0..PROBES {
        let begin = Instant::now();
        file.write_all(&[1; 1 << 12])?;
        file.sync_data()?;
        times.push(begin.elapsed().as_micros() as u64);
    }
    times.sort_unstable();
    Ok(times[PROBES * 9 / 10])
}

/// Returns the longest time between two answers to a client of another server, in microseconds.
fn kill_leader(cluster: &mut Cluster) -> Result<u64> {
    cluster.wait_until_whole()?;
    let leader = cluster.wait_for_leader()?;
    let other = cluster.nodes().find(|node| *node != leader);
    let mut client = cluster.client(other.context("there are three")?)?;
    let (begin, mut last, mut longest) = (Instant::now(), Instant::now(), 0);
    let mut killed = false;
    while begin.elapsed() < WATCHED {
        if !killed && begin.elapsed() > WATCHED / 4 {
            cluster.kill(leader)?;
            killed = true;
        }
        let reply = client.ask(&["SET", "key", "value"])?;
        ensure!(reply == Reply::Status("OK".into()), "SET: {reply:?}");
        longest = longest.max(last.elapsed().as_micros() as u64);
        last = Instant::now();
    }
    cluster.start(leader)?;
    Ok(longest)
}

fn messages(cluster: &Cluster, load: Load) -> Result<(u64, u64)> {
    let sent = || -> Result<u64> {
        let all = cluster.nodes();
        all.map(|node| number(cluster, node, "messages_sent")).sum()
    };
    let leader = cluster.wait_for_leader()?;
    let before = sent()?;
    let seen = redis::run(cluster.port(leader), load)?;
    Ok((sent()? - before, seen.requests))
}

fn fill(client: &mut Client) -> Result<()> {
    let value = "x".repeat(super::VALUE);
    for first in (0..KEYS).step_by((BATCH * PIPELINE) as usize) {
        for batch in 0..PIPELINE {
            let from = first + batch * BATCH;
            let keys: Vec<String> = (from..from + BATCH)
                .map(|key| format!("key:{key:012}"))
                .collect();
            let pairs = keys.iter().flat_map(|key| [key.as_str(), &value]);
            client.send(&["MSET"].into_iter().chain(pairs).collect::<Vec<_>>())?;
        }
        for _ in 0..PIPELINE {
            let reply = client.receive()?;
            ensure!(reply == Reply::Status("OK".into()), "MSET: {reply:?}");
        }
    }
    Ok(())
}

fn longest_step(cluster: &Cluster) -> Result<String> {
    let all = cluster.nodes();
    let longest: Result<Vec<u64>> = all
        .map(|node| number(cluster, node, "longest_step_us"))
        .collect();
    Ok(millis(longest?.into_iter().max().unwrap_or_default()))
}

fn millis(micros: u64) -> String {
    format!("{:.1} ms", micros as f64 / 1_000.0)
}

fn number(cluster: &Cluster, node: usize, name: &str) -> Result<u64> {
    let text = cluster.info(node, name);
    Ok(text.with_context(|| format!("n{node}: {name}"))?.parse()?)
}
