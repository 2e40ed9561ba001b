//! Runs each load on this build and on another server in turn, so that both see the same noise of
//! the machine.

use super::process::Usage;
use super::{
    Clusters, KEYS, Load, Measurement, Operation, Subject, VALUE_BYTES, cells, loads, redis,
    subjects_of, work,
};
use anyhow::Result;
use flotilla_soak::client::Client;
use flotilla_soak::cluster::{Cluster, PATIENCE, built_server};
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

/// How many pairs, and the seconds of each run. A run with large values must last for several
/// snapshots.
const SMALL: (usize, f64) = (12, 0.6);
const LARGE: (usize, f64) = (4, 3.0);

/// Linux counts CPU time in such steps, so a short time can appear as none.
const TICK: Duration = Duration::from_millis(10);

/// The recorder's setting, as in `flotilla dev`.
const RECORDED: &str = "record_size=256mb";

/// Compares this build with `other`. `other` is a build of Flotilla, or `redis`, or `unrecorded`:
/// this build without the recorder, which is then on in the first cluster. Beside Redis, a cluster
/// of one server runs too. Only the rows that contain `only` are measured.
pub fn run(dir: &Path, other: &str, only: &str) -> Result<()> {
    let program = built_server()?;
    let set = Vec::from_iter((other == "unrecorded").then_some(RECORDED));
    let ours = Clusters::start(&program, &dir.join("own"), 3, &set)?;
    let redis = if other == "redis" {
        Some(redis::start(dir)?)
    } else {
        None
    };
    let (program, servers) = match other {
        "redis" => (&*program, 1),
        "unrecorded" => (&*program, 3),
        path => (Path::new(path), 3),
    };
    let second = Clusters::start(program, &dir.join("other"), servers, &[])?;

    print_header();
    let loads = loads().into_iter().map(|(load, _)| load);
    for load in loads.filter(|load| is_paired(*load) && cells(*load).contains(only)) {
        let [ours, _] = ours.subjects(load)?;
        let [second, _] = second.subjects(load)?;
        let sides = Vec::from_iter(
            [ours, second]
                .into_iter()
                .chain(redis.as_ref().map(redis::subject)),
        );
        // An earlier release may lack the commands.
        let runs = match benchmark(&sides, load) {
            Err(error) if matches!(load.operation, Operation::Script | Operation::Job) => {
                eprintln!("{} {error:#}", cells(load));
                continue;
            }
            runs => runs?,
        };
        print_rows(load, &sides, &runs);
    }
    Ok(())
}

/// One server beside one Redis, without pipelines: what a request costs where no disk or core is
/// shared.
pub fn run_single(dir: &Path, only: &str) -> Result<()> {
    let mut cluster = Cluster::new(&built_server()?, dir, 1, &[])?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let [ours, _] = subjects_of(&cluster)?;
    let redis = redis::start(dir)?;
    let sides = [ours, redis::subject(&redis)];
    for side in &sides {
        work::fill(&mut Client::connect(side.port, PATIENCE)?, KEYS)?;
    }
    print_header();
    for (load, _) in loads() {
        let is_plain = matches!(load.operation, Operation::Set | Operation::Get)
            && (load.value, load.pipeline) == (VALUE_BYTES, 1);
        if is_plain && is_paired(load) && cells(load).contains(only) {
            print_rows(load, &sides, &benchmark(&sides, load)?);
        }
    }
    Ok(())
}

pub fn print_header() {
    println!(
        "| request | bytes | connections | pipeline | servers | requests/s | the other's | ratio | its quartiles | ratio of 99% ms | leader's processor us/request | its ratio |"
    );
    println!("|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|");
}

/// Prints a row for each side relative to the last one.
pub fn print_rows(load: Load, sides: &[Subject], runs: &[Vec<Run>]) {
    let (theirs, ours) = runs.split_last().expect("there are two or three");
    for (side, runs) in sides.iter().zip(ours) {
        let servers = side.processes.len();
        let ratios = compare(runs, theirs);
        println!("{} {servers} | {ratios} |", cells(load));
    }
}

fn is_paired(load: Load) -> bool {
    matches!((load.connections, load.pipeline), (1, 1) | (50, _))
        && (load.value == VALUE_BYTES || load.operation == Operation::Set)
}

#[derive(Clone, Copy)]
pub struct Run {
    measured: Measurement,
    /// The leader's CPU time per request.
    cpu_us: f64,
}

/// Measures one load on all sides. All runs have the same number of requests.
fn benchmark(sides: &[Subject], load: Load) -> Result<Vec<Vec<Run>>> {
    let is_short = load.value == VALUE_BYTES && load.operation != Operation::Job;
    let (pairs, seconds) = if is_short { SMALL } else { LARGE };
    let mut requests = u64::MAX;
    for side in sides {
        requests = requests.min(redis::requests_for(side.port, load, seconds)?);
        wait_until_idle(&side.processes)?;
    }
    interleave(sides, pairs, |side| {
        redis::benchmark(side.port, load, requests)
    })
}

/// Runs each side `pairs` times, alternating between them, and returns the runs of each side.
pub fn interleave(
    sides: &[Subject],
    pairs: usize,
    run: impl Fn(&Subject) -> Result<Measurement>,
) -> Result<Vec<Vec<Run>>> {
    let mut runs = vec![Vec::new(); sides.len()];
    // The sides take turns at going first.
    for at in (0..pairs).flat_map(|first| (first..first + sides.len()).map(|at| at % sides.len())) {
        let side = &sides[at];
        let leader = &sides[at].processes[..1];
        let before = Usage::of(leader)?.cpu_time;
        let measured = run(side)?;
        wait_until_idle(&side.processes)?;
        let cpu_us = (Usage::of(leader)?.cpu_time - before).max(TICK).as_micros() as f64
            / measured.requests as f64;
        runs[at].push(Run { measured, cpu_us });
    }
    Ok(runs)
}

fn compare(ours: &[Run], theirs: &[Run]) -> String {
    let our_median = |of: fn(&Run) -> f64| quartiles(ours.iter().map(of).collect())[1];
    let ratio = |of: fn(&Run) -> f64| {
        quartiles(
            ours.iter()
                .zip(theirs)
                .map(|(ours, other)| of(ours) / of(other))
                .collect(),
        )
    };
    let [low, median, high] = ratio(|run| run.measured.per_second);
    format!(
        "{:.0} | {:.0} | {median:.2} | {low:.2} to {high:.2} | {:.2} | {:.1} | {:.2}",
        our_median(|run| run.measured.per_second),
        quartiles(theirs.iter().map(|run| run.measured.per_second).collect())[1],
        ratio(|run| run.measured.p99_ms)[1],
        our_median(|run| run.cpu_us),
        ratio(|run| run.cpu_us)[1],
    )
}

pub fn quartiles(mut values: Vec<f64>) -> [f64; 3] {
    values.sort_by(f64::total_cmp);
    let len = values.len();
    [
        values[len / 4],
        values[(len - 1) / 2].midpoint(values[len / 2]),
        values[len - 1 - len / 4],
    ]
}

/// Waits until a side's servers use no more CPU time. A snapshot that goes on after one
/// side's run would slow the other side.
pub fn wait_until_idle(processes: &[u32]) -> Result<()> {
    let mut before = Usage::of(processes)?.cpu_time;
    loop {
        sleep(Duration::from_millis(100));
        let now = Usage::of(processes)?.cpu_time;
        if now - before <= TICK {
            return Ok(());
        }
        before = now;
    }
}
