//! Three Flotilla servers beside three of etcd and one of Redis, each as real processes that store
//! every write on the disk before they answer it.
//!
//! All run at the same time, but only one has work. The clients are on the same machine and connect
//! to the leader, which is the shortest way for every server.

pub mod catch_up;
pub mod commands;
mod disk;
mod etcd;
pub mod memory;
pub mod overload;
mod pairs;
mod process;
mod redis;
mod replicated;
pub mod scale;
pub mod stalls;
pub mod trace;
pub mod types;
mod work;

use anyhow::{Context, Result, ensure};
use flotilla_soak::cluster::{Cluster, built_server};
use process::{Child, Usage};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

const TARGET: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../target");

const VALKEY: &str = "valkey-server";

/// Bytes of each value, unless a row names others.
const VALUE_BYTES: usize = 100;
const LARGE_VALUES: [usize; 2] = [10_000, 500_000];
const KEYS: u32 = 100_000;
/// The most bytes of all values together, so loads with large values have fewer keys.
const MAX_DATA: usize = 100_000_000;
/// How long each line of the table is measured.
const SECONDS: f64 = 3.0;
const CONNECTIONS: [u32; 3] = [1, 50, 500];
const PIPELINES: [u32; 2] = [1, 16];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Operation {
    Set,
    Get,
    /// A GET with `reads = "lease"`.
    LeaseGet,
    /// A rate limit on one key.
    Script,
    /// BullMQ adds a job, and its worker completes it.
    Job,
}

#[derive(Clone, Copy, Debug)]
struct Load {
    operation: Operation,
    connections: u32,
    /// How many requests each connection sends before it waits for their answers.
    pipeline: u32,
    /// Bytes of each value.
    value: usize,
}

impl Load {
    fn keys(self) -> u64 {
        u64::from(KEYS).min((MAX_DATA / self.value) as u64)
    }
}

/// What the clients saw.
#[derive(Clone, Copy, Debug)]
struct Measurement {
    /// The number of answered requests, including those of the short runs before the measured one.
    requests: u64,
    refused: u64,
    per_second: f64,
    median_ms: f64,
    /// The p99 latency.
    p99_ms: f64,
}

impl Measurement {
    /// Summarizes a run. `times` has the latency of each answered request.
    fn of(mut times: Vec<Duration>, refused: u64, elapsed: Duration) -> Result<Measurement> {
        ensure!(!times.is_empty(), "no request succeeded in {elapsed:?}");
        times.sort_unstable();
        let at = |part: f64| times[(times.len() as f64 * part) as usize].as_secs_f64() * 1e3;
        Ok(Measurement {
            requests: times.len() as u64,
            refused,
            per_second: times.len() as f64 / elapsed.as_secs_f64(),
            median_ms: at(0.5),
            p99_ms: at(0.99),
        })
    }
}

/// Servers under test.
#[derive(Clone)]
struct Subject {
    name: &'static str,
    /// The port that the clients connect to.
    port: u16,
    /// The servers' process ids. The server at `port` comes first.
    processes: Vec<u32>,
    run: fn(port: u16, load: Load) -> Result<Measurement>,
}

pub fn run() -> Result<()> {
    println!("{}\n", conditions()?);
    let dir = temp_dir()?;
    let option = |name| std::env::args().skip_while(|arg| arg != name).nth(1);
    let dir = dir.path();
    let only = option("--only").unwrap_or_default();

    let replicated = || {
        disk::compare(dir)?;
        println!();
        replicated::compare(dir, &only)
    };
    match option("--against").as_deref() {
        Some("replicated-redis") => {
            ensure!(replicated::is_installed(), replicated::NEEDED);
            replicated()
        }
        Some("single-redis") => pairs::run_single(dir, &only),
        Some(other) => pairs::run(dir, other, &only),
        None if std::env::args().any(|arg| arg == "--work") => work::run(&dir.join("work")),
        None => {
            compare(dir)?;
            println!();
            work::run(&dir.join("work"))?;
            println!();
            if replicated::is_installed() {
                return replicated();
            }
            println!(
                "Valkey with replicas is left out: {}.\n",
                replicated::NEEDED
            );
            disk::compare(dir)
        }
    }
}

fn runtime() -> Result<tokio::runtime::Runtime> {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    Ok(builder.enable_all().build()?)
}

/// Creates a temporary directory in `target`, because the usual temporary directories may be in
/// memory.
fn temp_dir() -> Result<tempfile::TempDir> {
    Ok(tempfile::tempdir_in(TARGET)?)
}

/// A cluster for each way of reading. One of them has work at a time.
struct Clusters([Cluster; 2]);

impl Clusters {
    fn start(program: &Path, dir: &Path, servers: u16, set: &[&str]) -> Result<Clusters> {
        let start = |reads: &str| -> Result<Cluster> {
            std::fs::create_dir_all(dir.join(reads))?;
            let mut cluster = Cluster::new(
                program,
                &dir.join(reads),
                servers,
                &[&[&*format!("reads={reads}")], set].concat(),
            )?;
            cluster.start_all()?;
            cluster.wait_until_whole()?;
            Ok(cluster)
        };
        let clusters = [start("quorum")?, start("lease")?];

        let fill = Load {
            operation: Operation::Set,
            connections: 50,
            pipeline: 16,
            value: VALUE_BYTES,
        };
        redis::run(subjects_of(&clusters[1])?[0].port, fill)?;
        Ok(Clusters(clusters))
    }

    fn subjects(&self, load: Load) -> Result<[Subject; 2]> {
        subjects_of(&self.0[usize::from(load.operation == Operation::LeaseGet)])
    }
}

/// The leader and a follower.
fn subjects_of(cluster: &Cluster) -> Result<[Subject; 2]> {
    let leader = cluster.wait_for_leader()?;
    let subject = |name, node: usize| {
        let mut processes = cluster.processes();
        processes.swap(0, node - 1);
        Subject {
            name,
            port: cluster.port(node),
            processes,
            run: redis::run,
        }
    };
    Ok([
        subject("flotilla, 3 servers", leader),
        subject(
            "flotilla, at a follower",
            leader % cluster.nodes().count() + 1,
        ),
    ])
}

/// Lists the loads, each with whether it also runs at a follower. Their order lets reads find what
/// earlier writes have stored.
fn loads() -> Vec<(Load, bool)> {
    let mut loads = Vec::new();
    for value in [VALUE_BYTES].into_iter().chain(LARGE_VALUES) {
        for operation in [Operation::Set, Operation::Get] {
            for connections in CONNECTIONS {
                for pipeline in PIPELINES {
                    let load = Load {
                        operation,
                        connections,
                        pipeline,
                        value,
                    };
                    if value == VALUE_BYTES || (connections, pipeline) == (50, 1) {
                        loads.push((load, value == VALUE_BYTES && connections == 50));
                    }
                }
            }
        }
    }

    let more = [
        (Operation::LeaseGet, 1),
        (Operation::Script, 50),
        (Operation::Job, 50),
    ];
    loads.extend(more.map(|(operation, connections)| {
        (
            Load {
                operation,
                connections,
                pipeline: 1,
                value: VALUE_BYTES,
            },
            false,
        )
    }));
    // Run all loads with small values before large values replace those.
    loads.sort_by_key(|(load, _)| load.value);
    loads
}

fn cells(load: Load) -> String {
    let operation = match load.operation {
        Operation::Set => "SET",
        Operation::Get => "GET",
        Operation::LeaseGet => "GET by lease",
        Operation::Script => "EVAL",
        Operation::Job => "BullMQ job",
    };
    format!(
        "| {operation} | {} | {} | {} |",
        load.value, load.connections, load.pipeline
    )
}

fn compare(dir: &Path) -> Result<()> {
    println!("{}. {SECONDS} s for each line.\n", version("etcd")?);
    let flotilla = Clusters::start(&built_server()?, dir, 3, &[])?;
    let (etcd, etcd_port) = etcd::start(&dir.join("etcd"), 3)?;
    let redis = redis::start(dir)?;
    let others = [
        Subject {
            name: "etcd, 3 servers",
            port: etcd_port,
            processes: etcd.iter().map(Child::id).collect(),
            run: etcd::run,
        },
        redis::subject(&redis),
    ];

    println!(
        "| request | bytes | connections | pipeline | server | requests/s | median ms | 99% ms | refused | processor us/request | memory MB |"
    );
    println!("|---|--:|--:|--:|---|--:|--:|--:|--:|--:|--:|");
    for (load, at_follower) in loads() {
        let ours = flotilla.subjects(load)?;
        // The client of etcd only writes and reads short values.
        let suits_etcd =
            load.value == VALUE_BYTES && matches!(load.operation, Operation::Set | Operation::Get);
        let others = if suits_etcd {
            &others[..]
        } else {
            &others[1..]
        };
        for subject in ours[..=usize::from(at_follower)].iter().chain(others) {
            println!("{}", line(subject, load)?);
        }
    }
    Ok(())
}

fn line(subject: &Subject, load: Load) -> Result<String> {
    let before = Usage::of(&subject.processes)?;
    let measured = (subject.run)(subject.port, load).context(subject.name)?;
    let after = Usage::of(&subject.processes)?;
    let cpu_time = (after.cpu_time - before.cpu_time).as_micros() as f64;
    Ok(format!(
        "{} {} | {:.0} | {:.2} | {:.2} | {} | {:.0} | {} |",
        cells(load),
        subject.name,
        measured.per_second,
        measured.median_ms,
        measured.p99_ms,
        measured.refused,
        cpu_time / measured.requests as f64,
        after.memory >> 20,
    ))
}

/// The machine and the versions.
fn conditions() -> Result<String> {
    Ok(format!(
        "{}, {} cores. {}. At most {KEYS} keys.",
        process::processor_name()?,
        std::thread::available_parallelism()?,
        version("redis-server")?,
    ))
}

fn version(program: &str) -> Result<String> {
    let output = Command::new(program).arg("--version").output();
    let output = output.with_context(|| format!("{program} is missing"))?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    Ok(text.lines().next().unwrap_or_default().to_owned())
}
