//! Prints the result of a sweep, as text or JSON.

use crate::cli::SweepArgs;
use crate::pool::{Tally, situations};
use crate::sweep::ShrunkFailure;
use anstream::println;
use console::style;
use flotilla_core::check::failure_search::{Counts, Coverage, applies, check_names};
use serde_json::{Map, Value, json};
use std::time::Duration;

/// A situation is rare if at most one run in this many has it.
const RARE: u64 = 100;

/// Prints a sweep's result. `missing` has the required situations and comparisons that never came
/// up.
pub fn sweep(
    args: &SweepArgs,
    tally: &Tally,
    elapsed: Duration,
    found: Option<&ShrunkFailure>,
    missing: &[String],
) {
    if args.json {
        println!("{}", as_json(args, tally, elapsed, found, missing));
        return;
    }

    let seconds = elapsed.as_secs_f64().max(1e-9);
    let simulated = tally.simulated as f64 / 1e6;
    println!(
        "{} runs in {:.1} s: {:.1} runs per second, {:.0} steps per second, {:.0} simulated seconds per second",
        tally.runs,
        seconds,
        tally.runs as f64 / seconds,
        tally.steps as f64 / seconds,
        simulated / seconds
    );
    coverage(&tally.coverage);
    comparisons(tally);
    judged(tally);
    print_rare(tally);
    println!("{}", tally.verdicts);

    match found {
        None if tally.verdicts.are_too_few() => {
            println!(
                "{}",
                style("Linearizability is undecided for too many replies.").red()
            )
        }
        None if missing.is_empty() => passed(),
        None => {
            let line = format!(
                "Missing coverage, not reached by any run: {}.",
                missing.join("; ")
            );
            println!("{}", style(line).red());
        }
        Some(found) => print_failure(found),
    }
}

/// Prints how often each situation occurred; those that never did stand out.
pub fn coverage(coverage: &Coverage) {
    println!("situations covered:");
    for (situation, count) in situations(coverage) {
        let line = format!("  {count:>10}  {situation}");
        match count {
            0 => println!("{}", style(line).yellow()),
            _ => println!("{line}"),
        }
    }
}

/// Prints a table of the comparisons, with a row for each check and a column for each mode. A row
/// stands out if its check is idle in a mode where it applies.
fn comparisons(tally: &Tally) {
    println!("comparisons of each check in each mode (-: none, and none required):");
    let modes = tally.comparisons.keys().zip(1..);
    let legend = Vec::from_iter(modes.map(|(mode, column)| format!("{column} {}", mode.name())));
    for line in legend.chunks(5) {
        println!("  {}", line.join(", "));
    }
    let columns = String::from_iter((1..=legend.len()).map(|column| format!("{column:>5}")));
    println!("  {:<25}{columns}", "");

    for name in check_names() {
        let cells = tally.comparisons.iter().map(|(mode, comparisons)| {
            let count = comparisons.of(name);
            (count > 0 || applies(name, *mode)).then_some(count)
        });
        let cells = Vec::from_iter(cells);
        let texts = cells
            .iter()
            .map(|cell| cell.map_or("-".into(), abbreviated));
        let row = String::from_iter(texts.map(|text| format!("{text:>5}")));

        let line = format!("  {name:<25}{row}");
        if cells.contains(&Some(0)) {
            println!("{}", style(line).yellow());
        } else if cells.iter().any(Option::is_some) {
            println!("{line}");
        }
    }
}

/// Formats a count in at most four characters.
fn abbreviated(count: u64) -> String {
    match count {
        ..10_000 => count.to_string(),
        10_000..1_000_000 => format!("{}k", count / 1_000),
        1_000_000..1_000_000_000 => format!("{}M", count / 1_000_000),
        _ => format!("{}G", count / 1_000_000_000),
    }
}

/// Prints the share of simulated time that each liveness invariant has judged, if the runs had any.
fn judged(tally: &Tally) {
    if tally.judged.percentages().next().is_some() {
        println!("share of simulated time checked by each liveness invariant, where enabled:");
    }
    for (name, percent) in tally.judged.percentages() {
        println!("  {percent:>9.1}%  {name}");
    }
}

/// Names a run for each rare situation, so that `--also` can add it to a small sweep.
fn print_rare(tally: &Tally) {
    for (situation, reached) in &tally.reached {
        if reached.runs * RARE <= tally.runs {
            println!("rare: {}  # {situation}", reached.example);
        }
    }
}

pub fn passed() {
    println!("{}", style("All invariants held.").green());
}

pub fn counts(coverage: &Coverage) -> Map<String, Value> {
    situations(coverage)
        .map(|(situation, count)| (situation, count.into()))
        .collect()
}

fn print_failure(found: &ShrunkFailure) {
    println!(
        "{}",
        style(format!("{} fails: {}", found.job, found.problem.says())).red()
    );
    println!(
        "shrunk in {} runs: {} -> {}{}",
        found.runs,
        sizes(found.before),
        sizes(found.after),
        if found.minimal {
            "; every action is needed"
        } else {
            "; it may shrink further"
        }
    );
    println!("failure: {}", found.shows);
    println!("scenario: {}", found.file.display());
    match &found.link {
        Ok(link) => println!("open it in the playground: {link}"),
        Err(error) => println!("no link: {error:#}"),
    }
}

fn sizes(counts: Counts) -> String {
    let Counts {
        actions,
        nodes,
        end,
    } = counts;
    format!(
        "{actions} actions, {nodes} servers, {:.1} s",
        end.0 as f64 / 1e6
    )
}

fn as_json(
    args: &SweepArgs,
    tally: &Tally,
    elapsed: Duration,
    found: Option<&ShrunkFailure>,
    missing: &[String],
) -> Value {
    let size = |counts: Counts| json!({"actions": counts.actions, "nodes": counts.nodes, "end_us": counts.end.0});
    let judged = tally.judged.percentages();
    let judged = Map::from_iter(judged.map(|(name, percent)| (name.into(), percent.into())));
    let comparisons = tally.comparisons.iter().map(|(mode, comparisons)| {
        let counts = check_names().map(|name| (name, comparisons.of(name)));
        (mode.name(), Value::from_iter(counts))
    });

    json!({
        "seeds": [args.seeds.start, args.seeds.end],
        "shard": [args.shard.index + 1, args.shard.of],
        "runs": tally.runs,
        "steps": tally.steps,
        "simulated_us": tally.simulated,
        "seconds": elapsed.as_secs_f64(),
        "covered": counts(&tally.coverage),
        "comparisons": Value::from_iter(comparisons),
        "missing": missing,
        "judged_percent": judged,
        "undecided": tally.verdicts.given_up,
        "answers": tally.verdicts.answers,
        "undecided_answers": tally.verdicts.undecided,
        "failure": found.map(|found| json!({
            "mode": found.job.mode.name(),
            "seed": found.job.seed,
            "level": found.job.level.number(),
            "kind": found.problem.name(),
            "says": found.problem.says(),
            "before": size(found.before),
            "after": size(found.after),
            "minimal": found.minimal,
            "shows": found.shows,
            "scenario": found.file.display().to_string(),
            "link": found.link.as_ref().ok(),
        })),
    })
}
