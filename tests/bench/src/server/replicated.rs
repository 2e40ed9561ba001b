//! Three servers beside Valkey with two replicas, where two of three disks have a write before it
//! counts.
//!
//! Each side gets what its user would send for that: Flotilla a `SET`, and Valkey a `SET` and
//! `WAITAOF 1 1 0`.

use super::pairs;
use super::process::Child;
use super::work::{key, new_cluster};
use super::{
    Load, Measurement, Operation, Subject, VALUE_BYTES, cells, redis, subjects_of, version,
};
use anyhow::Result;
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{PATIENCE, wait_for};
use std::path::Path;
use std::process::Command;

pub const NEEDED: &str =
    "valkey-server and valkey-benchmark 9.1 or later must be in a folder of PATH";

const SERVER: &str = "valkey-server";
const BENCHMARK: &str = "valkey-benchmark";

const PAIRS: usize = 8;
/// A run ends after a time, and not after a number of requests. Valkey's last writes wait up to a
/// second, because a replica reports its sync only when a later write asks for it, or once a
/// second.
const SECONDS: u32 = 3;

const SET: &[&str] = &["SET", "key:__rand_int__", "__data__"];
const WAITAOF: &[&str] = &["WAITAOF", "1", "1", "0"];

pub fn is_installed() -> bool {
    let help = Command::new(BENCHMARK).arg("--help").output();
    version(SERVER).is_ok()
        && help.is_ok_and(|help| String::from_utf8_lossy(&help.stdout).contains("--duration"))
}

/// Measures both sides and prints the table. Only the rows that contain `only` are measured.
pub fn compare(dir: &Path, only: &str) -> Result<()> {
    let cluster = new_cluster(&dir.join("replicated"))?;
    let servers = start(dir)?;
    let valkey = Subject {
        name: "valkey-server, 3 servers",
        port: servers[0].1,
        processes: servers.iter().map(|(server, _)| server.id()).collect(),
        run: |port, load| run(port, load, &[SET, WAITAOF]),
    };

    println!("Relative to {}, with two replicas:\n", version(SERVER)?);
    println!("Valkey's latency lacks WAITAOF: {BENCHMARK} measures only until the first reply.\n");
    pairs::print_header();

    let loads = [VALUE_BYTES, 10_000].into_iter().map(|value| Load {
        operation: Operation::Set,
        connections: 50,
        pipeline: 1,
        value,
    });
    for load in loads.filter(|load| cells(*load).contains(only)) {
        let [leader, _] = subjects_of(&cluster)?;
        let ours = Subject {
            run: |port, load| run(port, load, &[SET]),
            ..leader
        };
        let sides = [ours, valkey.clone()];
        let runs = pairs::interleave(&sides, PAIRS, |side| (side.run)(side.port, load))?;
        pairs::print_rows(load, &sides, &runs);
    }
    Ok(())
}

/// Starts Valkey's primary and two replicas, in that order. Returns when both replicas store the
/// primary's writes.
fn start(dir: &Path) -> Result<Vec<(Child, u16)>> {
    let start = |name: &str, flags: &[&str]| {
        std::fs::create_dir(dir.join(name))?;
        redis::start_as(SERVER, &dir.join(name), flags)
    };
    let primary = start("primary", &["--repl-diskless-sync-delay", "0"])?;
    let mut client = Client::connect(primary.1, PATIENCE)?;
    let flags = ["--replicaof", "127.0.0.1", &primary.1.to_string()];
    let servers = vec![
        primary,
        start("replica-1", &flags)?,
        start("replica-2", &flags)?,
    ];

    let all = Reply::Array(vec![Reply::Integer(1), Reply::Integer(2)]);
    wait_for("both replicas", || {
        client.ask(&["SET", &key(0), ""]).ok()?;
        let reply = client.ask(&["WAITAOF", "1", "2", "1500"]).ok()?;
        (reply == all).then_some(())
    })?;
    Ok(servers)
}

/// Measures one side. A connection sends the commands of one write together, and waits for all
/// their replies.
fn run(port: u16, load: Load, write: &[&[&str]]) -> Result<Measurement> {
    let mut command = redis::command(BENCHMARK, port, load);
    command.args(["--duration", &SECONDS.to_string(), "--"]);
    let measured = redis::measure(command.args(write.join(&";")), 0)?;
    // valkey-benchmark counts each command as a request.
    let per_second = measured.per_second / write.len() as f64;
    Ok(Measurement {
        requests: (per_second * f64::from(SECONDS)) as u64,
        per_second,
        ..measured
    })
}
