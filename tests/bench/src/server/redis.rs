//! Redis, and its own benchmark, which also measures Flotilla.

use super::process::Child;
use super::{Load, Measurement, Operation, SECONDS, Subject, TARGET};
use anyhow::{Context, Result, bail, ensure};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{PATIENCE, free_ports, wait_for};
use std::path::Path;
use std::process::Command;

const SCRIPT: &str = "local n = redis.call('incr', KEYS[1]) if n == 1 then redis.call('expire', KEYS[1], 600) end return n";

/// Starts a Redis that syncs each write before it answers, as the other contenders do.
pub fn start(dir: &Path) -> Result<(Child, u16)> {
    start_as("redis-server", dir, &[])
}

pub fn start_as(program: &str, dir: &Path, flags: &[&str]) -> Result<(Child, u16)> {
    let port = free_ports(1)[0];
    let mut command = Command::new(program);
    command.args(["--port", &port.to_string(), "--bind", "127.0.0.1"]);
    command.args(["--appendonly", "yes", "--appendfsync", "always"]);
    command.args(["--save", "", "--dir"]).arg(dir).args(flags);
    let server = Child::start(&mut command)?;
    wait_for("Redis", || Client::connect(port, PATIENCE).ok())?;
    Ok((server, port))
}

/// Reads this many replies, and fails at the first error among them.
pub fn receive(client: &mut Client, replies: usize) -> Result<()> {
    (0..replies).try_for_each(|_| match client.receive()? {
        Reply::Error(error) => bail!("{error}"),
        _ => Ok(()),
    })
}

pub fn subject((server, port): &(Child, u16)) -> Subject {
    Subject {
        name: "redis-server, 1 server",
        port: *port,
        processes: vec![server.id()],
        run,
    }
}

pub fn run(port: u16, load: Load) -> Result<Measurement> {
    run_for(port, load, SECONDS)
}

/// Estimates how many requests take `seconds`, in whole pipelines.
pub fn requests_for(port: u16, load: Load, seconds: f64) -> Result<u64> {
    let batch = u64::from(load.connections * load.pipeline);
    let requests = run_for(port, load, seconds)?.per_second * seconds;
    Ok((requests as u64).next_multiple_of(batch))
}

fn run_for(port: u16, load: Load, target_seconds: f64) -> Result<Measurement> {
    // redis-benchmark takes a number of requests instead of a time. It may fail at the end if the
    // last batch is smaller than the others.
    let batch = u64::from(load.connections * load.pipeline);
    let mut batches = 4;
    let mut requests = 0;
    loop {
        let measured = benchmark(port, load, batches * batch)?;
        requests += measured.requests;
        let seconds = measured.requests as f64 / measured.per_second;
        // redis-benchmark reports a rate of 0 for a run of less than a millisecond.
        if measured.per_second > 0.0 && seconds > target_seconds / 2.0 {
            return Ok(Measurement {
                requests,
                ..measured
            });
        }
        // The first estimates are rough.
        let factor = (target_seconds / seconds).clamp(2.0, 20.0);
        batches = (batches as f64 * factor) as u64;
    }
}

pub fn benchmark(port: u16, load: Load, requests: u64) -> Result<Measurement> {
    let arguments: &[&str] = match load.operation {
        Operation::Set => &["-t", "set"],
        Operation::Get | Operation::LeaseGet => &["-t", "get"],
        Operation::Job => return jobs(port, load, requests),
        Operation::Script => &["EVAL", SCRIPT, "1", "limit:__rand_int__"],
    };
    let mut command = command("redis-benchmark", port, load);
    command.args(["-n", &requests.to_string()]);
    measure(command.args(arguments), requests)
}

/// Builds the command line for a load. `program` is `redis-benchmark` or `valkey-benchmark`.
pub fn command(program: &str, port: u16, load: Load) -> Command {
    let mut command = Command::new(program);
    command.args(["--csv", "-p", &port.to_string()]);
    for (flag, number) in [
        ("-c", load.connections.into()),
        ("-P", load.pipeline.into()),
        ("-d", load.value as u64),
        ("-r", load.keys()),
    ] {
        command.args([flag, &number.to_string()]);
    }
    command
}

fn jobs(port: u16, load: Load, jobs: u64) -> Result<Measurement> {
    let mut command = Command::new("node");
    command.env("NODE_MODULES", format!("{TARGET}/tools/node/node_modules"));
    command.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/src/server/jobs.mjs"));
    command.args([port.into(), jobs, load.connections.into()].map(|number| number.to_string()));
    measure(&mut command, jobs)
}

pub fn measure(command: &mut Command, requests: u64) -> Result<Measurement> {
    let output = command.output()?;
    let text = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command:?}: {text}{errors}");
    read(&text, requests).with_context(|| format!("{command:?} printed {text}"))
}

/// Parses the benchmark's CSV output, which has two lines: names, and values in quotes.
fn read(table: &str, requests: u64) -> Option<Measurement> {
    let mut lines = table
        .lines()
        .map(|line| line.split("\",\"").map(|cell| cell.trim_matches('"')));
    let names = lines.next()?;
    let values = lines.next()?;
    let fields: Vec<(&str, &str)> = names.zip(values).collect();
    let number = |name: &str| -> Option<f64> {
        let (_, value) = fields.iter().find(|(found, _)| *found == name)?;
        value.parse().ok()
    };
    Some(Measurement {
        requests,
        refused: 0,
        per_second: number("rps")?,
        median_ms: number("p50_latency_ms")?,
        p99_ms: number("p99_latency_ms")?,
    })
}
