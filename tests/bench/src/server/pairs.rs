//! Runs each load on this server and on another in turn, so that both meet the same machine.

use super::process::Usage;
use super::{Clusters, Load, Operation, Seen, Subject, VALUE, cells, loads, redis};
use anyhow::Result;
use flotilla_soak::cluster::built_server;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

/// How many pairs, and the seconds of each run. A run with large values must last for several snapshots.
const SMALL: (usize, f64) = (12, 0.6);
const LARGE: (usize, f64) = (4, 3.0);

/// What `flotilla dev` records.
const RECORDED: &str = "record_size=256mb";

/// `other` is a build of Flotilla, or `redis`, or `unrecorded`: this build without the recorder, which is then on in
/// the first cluster. Beside Redis, a cluster of one server runs too. Only the rows that contain `only` are measured.
pub fn run(place: &Path, other: &str, only: &str) -> Result<()> {
    let program = built_server()?;
    let set = Vec::from_iter((other == "unrecorded").then_some(RECORDED));
    let own = Clusters::start(&program, &place.join("own"), 3, &set)?;
    let redis = (other == "redis")
        .then(|| redis::start(place))
        .transpose()?;
    let (program, servers) = match other {
        "redis" => (&*program, 1),
        "unrecorded" => (&*program, 3),
        path => (Path::new(path), 3),
    };
    let second = Clusters::start(program, &place.join("other"), servers, &[])?;
    println!(
        "| request | bytes | connections | pipeline | servers | requests/s | ratio | its quartiles | ratio of 99% ms | leader's processor us/request | its ratio |"
    );
    println!("|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|");
    let loads = loads().into_iter().map(|(load, _)| load);
    for load in loads.filter(|load| is_paired(*load) && cells(*load).contains(only)) {
        let ([own, _], [second, _]) = (own.subjects(load)?, second.subjects(load)?);
        let sides = Vec::from_iter(
            [own, second]
                .into_iter()
                .chain(redis.as_ref().map(redis::subject)),
        );
        // An earlier release may lack the commands.
        let runs = match in_turn(&sides, load) {
            Err(error) if matches!(load.operation, Operation::Script | Operation::Job) => {
                eprintln!("{} {error:#}", cells(load));
                continue;
            }
            runs => runs?,
        };
        let (theirs, ours) = runs.split_last().expect("there are two or three");
        for (side, runs) in sides.iter().zip(ours) {
            println!(
                "{} {} | {} |",
                cells(load),
                side.processes.len(),
                compare(runs, theirs)
            );
        }
    }
    Ok(())
}

fn is_paired(load: Load) -> bool {
    matches!((load.connections, load.pipeline), (1, 1) | (50, _))
        && (load.value == VALUE || load.operation == Operation::Set)
}

#[derive(Clone, Copy)]
struct Run {
    seen: Seen,
    /// Of the leader, for each request.
    processor_us: f64,
}

/// The runs of each side. All have the same number of requests.
fn in_turn(sides: &[Subject], load: Load) -> Result<Vec<Vec<Run>>> {
    let is_short = load.value == VALUE && load.operation != Operation::Job;
    let (pairs, seconds) = if is_short { SMALL } else { LARGE };
    let mut requests = u64::MAX;
    for side in sides {
        requests = requests.min(redis::requests_for(side.port, load, seconds)?);
        wait_until_idle(side)?;
    }
    let mut runs = vec![Vec::new(); sides.len()];
    // Each is first in turn.
    for at in (0..pairs).flat_map(|first| (first..first + sides.len()).map(|at| at % sides.len())) {
        let (side, leader) = (&sides[at], &sides[at].processes[..1]);
        let before = Usage::of(leader)?.processor;
        let seen = redis::benchmark(side.port, load, requests)?;
        wait_until_idle(side)?;
        let processor_us =
            (Usage::of(leader)?.processor - before).as_micros() as f64 / requests as f64;
        runs[at].push(Run { seen, processor_us });
    }
    Ok(runs)
}

fn compare(ours: &[Run], theirs: &[Run]) -> String {
    let own = |of: fn(&Run) -> f64| quartiles(ours.iter().map(of).collect())[1];
    let ratio = |of: fn(&Run) -> f64| {
        quartiles(
            ours.iter()
                .zip(theirs)
                .map(|(own, other)| of(own) / of(other))
                .collect(),
        )
    };
    let [low, middle, high] = ratio(|run| run.seen.per_second);
    format!(
        "{:.0} | {middle:.2} | {low:.2} to {high:.2} | {:.2} | {:.1} | {:.2}",
        own(|run| run.seen.per_second),
        ratio(|run| run.seen.slow_ms)[1],
        own(|run| run.processor_us),
        ratio(|run| run.processor_us)[1],
    )
}

fn quartiles(mut all: Vec<f64>) -> [f64; 3] {
    all.sort_by(f64::total_cmp);
    let len = all.len();
    [
        all[len / 4],
        all[(len - 1) / 2].midpoint(all[len / 2]),
        all[len - 1 - len / 4],
    ]
}

/// A snapshot that goes on after one side's run would slow the other side.
fn wait_until_idle(side: &Subject) -> Result<()> {
    let mut before = Usage::of(&side.processes)?.processor;
    loop {
        sleep(Duration::from_millis(100));
        let now = Usage::of(&side.processes)?.processor;
        if now - before <= Duration::from_millis(10) {
            return Ok(());
        }
        before = now;
    }
}
