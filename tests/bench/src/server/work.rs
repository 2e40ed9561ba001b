//! What Flotilla's servers use under load. Redis does the same work right afterwards,
//! which shows how fast the machine is.

use super::process::Usage;
use super::{Load, Operation, disk, redis};
use anyhow::{Context, Result, ensure};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, built_server};
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

/// The number of keys in one MSET.
const BATCH: u32 = 100;
/// Commands that are sent before their replies are read.
const PIPELINE: u32 = 100;
/// How often the leader is killed.
const KILLS: usize = 7;
/// How long a client watches each time.
const WATCHED: Duration = Duration::from_secs(2);
const PIPELINED: Load = Load {
    operation: Operation::Set,
    connections: 50,
    pipeline: 16,
    value: super::VALUE_BYTES,
};

pub fn run(dir: &Path) -> Result<()> {
    fs::create_dir(dir)?;
    println!("| three Flotilla servers | |");
    println!("|---|--:|");
    under_load(&dir.join("load"))?;
    println!("\n| one Redis server | |");
    println!("|---|--:|");
    redis_under_load(&dir.join("redis-load"))
}

fn redis_under_load(dir: &Path) -> Result<()> {
    fs::create_dir(dir)?;
    let (server, port) = redis::start(dir)?;
    let writes = redis::run(port, PIPELINED)?.requests;
    let used = Usage::of(&[server.id()])?.cpu_time;
    time_of_write_row(PIPELINED, used, writes);
    Ok(())
}

pub fn new_cluster(dir: &Path) -> Result<Cluster> {
    fs::create_dir(dir)?;
    let mut cluster = Cluster::new(&built_server()?, dir, 3, &[])?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    Ok(cluster)
}

fn under_load(dir: &Path) -> Result<()> {
    let mut cluster = new_cluster(dir)?;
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
        time_of_write_row(load, after.cpu_time - before.cpu_time, writes);
    }

    let leader = cluster.wait_for_leader()?;
    row(
        "90 of 100 writes to the leader's log took at most",
        millis(number(&cluster, leader, "log_write_p90_us")?),
    );
    row(
        "the same of another program that writes 4 KiB and syncs them, without other load",
        millis(disk::p90(dir)?.as_micros() as u64),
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

/// Returns the longest time between two answers to a client of another server, in microseconds.
fn kill_leader(cluster: &mut Cluster) -> Result<u64> {
    cluster.wait_until_whole()?;
    let leader = cluster.wait_for_leader()?;
    let other = cluster.nodes().find(|node| *node != leader);
    let mut client = cluster.client(other.context("there are three")?)?;
    let begin = Instant::now();
    let mut last = Instant::now();
    let mut longest = 0;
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
    let measured = redis::run(cluster.port(leader), load)?;
    Ok((sent()? - before, measured.requests))
}

pub fn key(number: u32) -> String {
    format!("key:{number:012}")
}

pub fn fill(client: &mut Client, keys: u32) -> Result<()> {
    let value = "x".repeat(super::VALUE_BYTES);
    for first in (0..keys).step_by((BATCH * PIPELINE) as usize) {
        for batch in 0..PIPELINE {
            let from = first + batch * BATCH;
            let keys: Vec<String> = (from..from + BATCH).map(key).collect();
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

pub fn longest_step(cluster: &Cluster) -> Result<String> {
    let all = cluster.nodes();
    let longest: Result<Vec<u64>> = all
        .map(|node| number(cluster, node, "longest_step_us"))
        .collect();
    Ok(millis(longest?.into_iter().max().unwrap_or_default()))
}

fn millis(micros: u64) -> String {
    format!("{:.1} ms", micros as f64 / 1_000.0)
}

pub fn number(cluster: &Cluster, node: usize, name: &str) -> Result<u64> {
    let text = cluster.info(node, name);
    Ok(text.with_context(|| format!("n{node}: {name}"))?.parse()?)
}
