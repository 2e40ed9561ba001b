//! `compare`: runs a scenario or the incident of a recording in two variants, and prints the
//! playground's result.

use crate::cli::CompareArgs;
use crate::file::{Input, Opened};
use crate::output::{println, warn};
use crate::{link, pool, scenario, summary};
use anyhow::{Context, Result, ensure};
use flotilla_core::types::Instant;
use flotilla_core::view::{
    CompareReport, Experiment, MeasureRow, RunOutcome, SettingChange, compare_report,
};
use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;

pub fn run(args: &CompareArgs) -> Result<bool> {
    let name = args.file.display();
    let mut session = summary::open(&args.file).with_context(|| format!("can't read {name}"))?;

    let incident = args.incident.map_or(0, |number| number.get() - 1);
    let mut incidents = 0;
    if session.recording().is_some() {
        let end = session.frame().end_time;
        session.seek(Instant(end), u64::MAX);
        incidents = session.summary().incidents.len();
    }
    ensure!(
        args.incident.is_none() || incident < incidents,
        "--incident is {}, but must be one that `summary` prints for a recording: {name} has {incidents}",
        incident + 1
    );

    let subject = session.compare_subject(incident)?;
    let changes = changes(args)?;
    let experiment = Experiment::new(&subject.encoded, &changes)?;
    let setup = experiment.setup();
    setup.warnings.iter().for_each(|text| warn(text));

    let report = compare_report(setup, &outcomes(&experiment, args.jobs));
    if let Some(question) = &setup.question {
        println!("{question}");
    }
    print(&report, &setup.sides, args);

    // A scenario that is too long for a link still has its result.
    let link = subject
        .toml
        .and_then(|toml| link::to_comparison(&args.page, &toml, &changes).ok());
    if let Some(link) = link {
        println!("\n{link}");
    }
    Ok(true)
}

fn changes(args: &CompareArgs) -> Result<Vec<SettingChange>> {
    let shared = args.both.iter().map(|change| SettingChange {
        path: format!("both.{}", change.path),
        value: change.value.clone(),
    });
    let mut changes = Vec::from_iter(shared.chain(args.set.iter().cloned()));
    if let Some(path) = &args.with {
        let read = || -> Result<String> {
            let text = Opened::new(path)?.text(Input::Scenario)?;
            scenario::check(path, &text)?;
            Ok(text)
        };
        let value = read().with_context(|| format!("can't read {}", path.display()))?;
        changes.push(SettingChange {
            path: "scenario".into(),
            value,
        });
    }
    Ok(changes)
}

/// Runs both variants with every seed, on several threads. The results are in no fixed order.
fn outcomes(experiment: &Experiment, threads: Option<NonZeroUsize>) -> Vec<RunOutcome> {
    let runs = 2 * experiment.setup().seeds;
    let threads = threads.or_else(|| thread::available_parallelism().ok());
    let threads = threads.map_or(1, NonZeroUsize::get).min(runs as usize);

    let next = AtomicU32::new(0);
    let bar = pool::bar(runs.into(), false);
    let work = || {
        let indexes = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        let claimed = indexes.take_while(|index| *index < runs);
        // The runs alternate between the two variants, and seeds count from 1.
        let done = claimed.map(|index| experiment.run(index as usize % 2, index / 2 + 1));
        Vec::from_iter(done.inspect(|_| bar.inc(1)))
    };

    let results =
        thread::scope(|scope| {
            let workers = Vec::from_iter((0..threads).map(|_| scope.spawn(work)));
            let joined = workers.into_iter().map(thread::ScopedJoinHandle::join);
            Vec::from_iter(joined.flat_map(|result| {
                result.unwrap_or_else(|payload| std::panic::resume_unwind(payload))
            }))
        });
    bar.finish_and_clear();
    results
}

fn print(report: &CompareReport, [a, b]: &[String; 2], args: &CompareArgs) {
    println!("{}\n{}", report.headline, report.about);
    report
        .mismatch
        .iter()
        .chain(&report.advice)
        .for_each(|text| println!("{text}"));
    println!("\nA  {a}\nB  {b}");

    let measured = report
        .rows
        .iter()
        .filter(|row| row.lines.iter().any(|line| !line.dots.is_empty()));
    let (folded, drawn): (Vec<&MeasureRow>, Vec<_>) =
        measured.partition(|row| row.is_folded && !args.all);
    for row in drawn {
        println!("\n{}", format!("{}. {}", row.name, row.verdict).trim_end());
        for line in &row.lines {
            let range = match &line.dots[..] {
                [] => "no commands".into(),
                [least, .., most] if least.value < most.value => format!(
                    "from {} (seed {}) to {} (seed {})",
                    least.text, least.seed, most.text, most.seed
                ),
                _ => String::new(),
            };
            let text = format!("   {:<4} {:>8}  {range}", line.label, line.typical);
            println!("{}", text.trim_end());
        }
    }

    if !folded.is_empty() {
        println!();
    }
    for row in folded {
        let lines = row.lines.iter().filter(|line| !line.dots.is_empty());
        let values = Vec::from_iter(lines.map(|line| format!("{} {}", line.label, line.typical)));
        let text = format!("{}: {}. {}", row.name, values.join(", "), row.verdict);
        println!("{}", text.trim_end());
    }
    if !report.notes.is_empty() {
        println!();
        report.notes.iter().for_each(|note| println!("{note}"));
    }
}
