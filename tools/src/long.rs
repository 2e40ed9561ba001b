//! `long`: one cluster for days of simulated time, with clients and a flaky network.

use crate::cli::LongArgs;
use crate::report;
use crate::verdict_counts::VerdictCounts;
use anstream::println;
use anyhow::Result;
use console::style;
use flotilla_core::check::failure_search::{CheckedRun, Failure, Verdict};
use flotilla_core::sim::Endurance;
use flotilla_core::types::Duration;
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::{Value, json};
use std::{fs, time};

/// Steps between two updates of the progress bar.
const STEPS_PER_UPDATE: u64 = 100_000;
/// How often the memory in use is measured.
const MEASUREMENTS: u64 = 10;
/// One second, in microseconds.
const SECOND: u64 = 1_000_000;

struct LongRun {
    run: CheckedRun,
    failure: Option<Failure>,
    took: time::Duration,
    /// Bytes in use after each tenth of the time; 0 if the system doesn't say.
    in_use: Vec<u64>,
}

/// Runs the cluster and prints the result. Returns false if an invariant failed or the cluster did
/// not become idle.
pub fn run(args: &LongArgs) -> Result<bool> {
    let endurance = args.endurance();
    let total_micros = endurance.duration.as_micros();
    let bar = bar(total_micros, args.json);
    let began = time::Instant::now();
    let mut run = CheckedRun::enduring(&endurance);
    let mut in_use = Vec::new();

    let verdict = loop {
        let verdict = run.run(STEPS_PER_UPDATE);
        let now = run.world().now().0;
        bar.set_position(now / SECOND);
        while (in_use.len() as u64) < now * MEASUREMENTS / total_micros {
            in_use.push(memory("VmRSS:").unwrap_or(0));
        }
        if let Some(verdict) = verdict {
            break verdict;
        }
    };
    bar.finish_and_clear();

    let failure = match verdict {
        Verdict::Passed => None,
        Verdict::Failed(failure) => Some(failure),
    };
    let result = LongRun {
        run,
        failure,
        took: began.elapsed(),
        in_use,
    };
    if args.json {
        println!("{}", as_json(&endurance, &result))
    } else {
        print(&endurance, &result)
    }
    Ok(result.failure.is_none())
}

/// Reads a figure in bytes from Linux: `VmRSS:` is the resident memory, and `VmHWM:` its peak.
fn memory(field: &str) -> Option<u64> {
    figure(&fs::read_to_string("/proc/self/status").ok()?, field)
}

fn figure(status: &str, field: &str) -> Option<u64> {
    let line = status.lines().find(|line| line.starts_with(field))?;
    let kilobytes: u64 = line.split_whitespace().nth(1)?.parse().ok()?;
    Some(kilobytes << 10)
}

fn megabytes(bytes: u64) -> String {
    format!("{:.1}", bytes as f64 / f64::from(1 << 20))
}

fn print(endurance: &Endurance, result: &LongRun) {
    let world = result.run.world();
    let seconds = result.took.as_secs_f64().max(1e-9);
    let simulated = world.now().0 as f64 / SECOND as f64;
    let Duration(faults) = endurance.between_faults;
    println!(
        "{} servers, {} requests per second from each client, a fault every {:.1} s on average, seed {}",
        endurance.nodes,
        endurance.rate,
        faults as f64 / SECOND as f64,
        endurance.seed
    );
    println!(
        "{:.2} simulated days in {seconds:.0} s: {} steps, {:.0} steps per second, {:.0} simulated seconds per second",
        simulated / 86_400.0,
        world.steps(),
        world.steps() as f64 / seconds,
        simulated / seconds
    );
    let answered: u64 = world
        .clients()
        .iter()
        .map(|client| client.answers().all)
        .sum();
    println!("requests answered: {answered}");

    match memory("VmHWM:") {
        Some(peak) => {
            let in_use: Vec<String> = result.in_use.iter().copied().map(megabytes).collect();
            println!(
                "peak memory: {} MB; in use after each tenth of the run: {}",
                megabytes(peak),
                in_use.join(", ")
            );
        }
        None => println!("peak memory: unknown on this system"),
    }
    report::coverage(result.run.coverage());
    println!("{}", VerdictCounts::of(result.run.checker()));
    match &result.failure {
        None => report::passed(),
        Some(failure) => println!("{}", style(failure.to_string()).red()),
    }
}

fn as_json(endurance: &Endurance, result: &LongRun) -> Value {
    let world = result.run.world();
    json!({
        "seed": endurance.seed,
        "servers": endurance.nodes,
        "requests_per_second_of_each_client": endurance.rate,
        "steps": world.steps(),
        "simulated_us": world.now().0,
        "seconds": result.took.as_secs_f64(),
        "answered": world.clients().iter().map(|client| client.answers().all).sum::<u64>(),
        "peak_bytes": memory("VmHWM:"),
        "bytes_after_each_tenth": result.in_use,
        "covered": report::counts(result.run.coverage()),
        "undecided": result.run.checker().undecided(),
        "failure": result.failure.as_ref().map(Failure::to_string),
    })
}

fn bar(total_micros: u64, quiet: bool) -> ProgressBar {
    if quiet {
        return ProgressBar::hidden();
    }
    let bar = ProgressBar::new(total_micros / SECOND);
    let style = ProgressStyle::with_template(
        "{bar:30} {pos}/{len} simulated seconds, {per_sec}, ETA {eta}",
    );
    bar.set_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()));
    bar
}

#[cfg(test)]
mod tests {
    use super::figure;

    #[test]
    fn the_peak_is_read_in_bytes() {
        let status = "Name:\tx\nVmPeak:\t  9 kB\nVmHWM:\t   2048 kB\nVmRSS:\t 1024 kB\n";
        assert_eq!(figure(status, "VmHWM:"), Some(2 << 20));
        assert_eq!(figure(status, "VmRSS:"), Some(1 << 20));
        assert_eq!(figure(status, "VmSwap:"), None);
    }
}
