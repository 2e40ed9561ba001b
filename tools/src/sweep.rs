//! `sweep`: tries seeds until one fails, then shrinks that run.

use crate::cli::SweepArgs;
use crate::file::{self, Input};
use crate::link;
use crate::pool::{self, FailedRun, Job, Problem};
use crate::report;
use anstream::eprintln;
use anyhow::{Context, Result};
use flotilla_core::check::expect_failures;
use flotilla_core::check::failure_search::{CheckedRun, Counts, Shrinking};
use flotilla_core::sim::{RunMode, Scenario};
use flotilla_core::types::file_kinds::{Existing, FileKind};
use flotilla_core::types::{Instant, Mutants};
use std::fs;
use std::path::{Path, PathBuf};
use std::time;

/// Shrinking stops after this many runs.
const SHRINK_RUNS: u64 = 4_000;

/// A shrunk failure and its file.
pub struct ShrunkFailure {
    pub job: Job,
    pub problem: Problem,
    pub before: Counts,
    pub after: Counts,
    /// Runs that shrinking needed.
    pub runs: u64,
    /// Whether every action is needed.
    pub minimal: bool,
    pub file: PathBuf,
    pub shows: String,
    pub link: Result<String>,
}

/// Runs the sweep and prints its result. Returns false if an invariant failed, a required situation
/// or comparison never came up, or too many answers stay undecided.
pub fn run(args: &SweepArgs) -> Result<bool> {
    let mutants = Mutants::named(&args.mutant)?;
    let mut listed = Listed::default();
    for path in &args.also {
        listed.read(path)?;
    }
    let jobs = jobs(args, listed.jobs);
    if jobs.is_empty() {
        crate::output::warn(
            "this --shard has no runs, so nothing is checked: use more seeds or fewer shards",
        );
    }

    pool::capture_panics();
    let bar = pool::bar(jobs.len() as u64, args.json);
    let began = time::Instant::now();
    let mut tally = pool::run(&jobs, |job| job.start(mutants), args.jobs, &bar);
    bar.finish_and_clear();
    let elapsed = began.elapsed();

    for (path, mut scenario) in listed.scenarios {
        let mode = scenario.search_mode;
        scenario.mutants = mutants;
        let (outcome, _) = pool::finish(CheckedRun::replay(scenario, mode));
        if let Some(problem) = outcome.problem {
            eprintln!("{} fails: {}", path.display(), problem.says());
            return Ok(false);
        }
        tally.coverage.add(&outcome.coverage);
    }

    let found = match &tally.first_failure {
        None => None,
        Some(failed) => Some(shrink(args, failed.clone())?),
    };
    // A sweep that stopped at a failure has not made all its runs.
    let mut missing = Vec::new();
    if args.require_coverage && found.is_none() {
        let unreached = pool::situations(&tally.coverage).filter(|(_, count)| *count == 0);
        missing.extend(unreached.map(|(situation, _)| situation));
        missing.extend(tally.idle_checks());
    }

    report::sweep(args, &tally, elapsed, found.as_ref(), &missing);
    Ok(found.is_none() && missing.is_empty() && !tally.verdicts.are_too_few())
}

/// The runs of this part of the sweep, in order.
fn jobs(args: &SweepArgs, listed: Vec<Job>) -> Vec<Job> {
    let modes = match args.mode.as_slice() {
        [] => RunMode::ALL,
        some => some,
    };
    let all = args.seeds.clone().flat_map(|seed| {
        modes
            .iter()
            .map(move |mode| Job::new(*mode, seed, args.level))
    });
    let all = listed.into_iter().chain(all).zip(0..);
    let part = all.filter(|(_, index)| args.shard.has(*index));
    part.map(|(job, _)| job).collect()
}

/// The runs that `--also` adds.
#[derive(Default)]
struct Listed {
    jobs: Vec<Job>,
    /// These only add to the situations covered. Unlike a seed, a scenario still reaches its rare
    /// situation after the simulation has changed.
    scenarios: Vec<(PathBuf, Scenario)>,
}

impl Listed {
    /// Reads a file with one run in each line; `#` begins a comment. The path of a scenario is
    /// relative to that file.
    fn read(&mut self, path: &Path) -> Result<()> {
        for (line, number) in file::read(path, Input::Runs)?.lines().zip(1..) {
            let run = line.split_once('#').map_or(line, |(run, _)| run).trim();
            let location = || format!("{}, line {number}", path.display());
            if run.ends_with(".toml") {
                let path = path.parent().unwrap_or(Path::new("")).join(run);
                let text = file::read(&path, Input::Scenario).with_context(location)?;
                let scenario = Scenario::parse(&text).with_context(location)?;
                self.scenarios.push((path, scenario));
            } else if !run.is_empty() {
                self.jobs.push(run.parse().with_context(location)?);
            }
        }
        Ok(())
    }
}

/// Shrinks the sweep's first failure, and writes both the whole and the shrunk scenario.
fn shrink(args: &SweepArgs, failed: FailedRun) -> Result<ShrunkFailure> {
    let FailedRun {
        job,
        problem,
        scenario,
        ..
    } = failed;
    write(&args.out, &job, "-whole", &scenario.to_toml())?;
    let before = Counts::of(&scenario);
    let mode = Some(job.mode);
    if !args.json {
        eprintln!("{job} fails: {}\nShrinking it ...", problem.says());
    }

    let fails = |scenario: &Scenario| {
        let (outcome, _) = pool::finish(CheckedRun::replay(scenario.clone(), mode));
        let same = outcome
            .problem
            .filter(|seen| seen.name() == problem.name())?;
        Some(match same {
            Problem::Failure(failure) => failure.time().unwrap_or(scenario.end),
            Problem::Panic(_) => outcome.simulated + flotilla_core::types::Duration::millis(1),
        })
    };
    let (small, runs, minimal) = match Shrinking::new((*scenario).clone(), SHRINK_RUNS, fails) {
        Some(mut shrinking) => {
            let minimal = shrinking.finish();
            (shrinking.best().clone(), shrinking.runs(), minimal)
        }
        // The failure did not repeat. Report the run as it is: that is worth knowing too.
        None => (*scenario, 1, false),
    };

    let (outcome, mut small) = pool::finish(CheckedRun::replay(small, mode));
    let shows = outcome
        .problem
        .as_ref()
        .map(Problem::says)
        .unwrap_or_default();
    small.about = format!("{job}: {shows}");
    if let Some(Problem::Failure(failure)) = &outcome.problem {
        failure.name_in(&mut small, job.mode);
        expect_failures(&mut small);
    }

    let at = failure_moment(&outcome);
    let toml = small.to_toml();
    let file = write(&args.out, &job, "", &toml)?;
    Ok(ShrunkFailure {
        job,
        problem,
        before,
        after: Counts::of(&small),
        runs,
        minimal,
        file,
        shows,
        link: link::link(&args.page, &toml, at),
    })
}

/// Returns the time and step of a run's failure.
fn failure_moment(outcome: &pool::Outcome) -> Option<(Instant, u64)> {
    match &outcome.problem {
        Some(Problem::Failure(failure)) => Some((failure.time()?, failure.step())),
        _ => None,
    }
}

fn write(dir: &Path, job: &Job, suffix: &str, toml: &str) -> Result<PathBuf> {
    fs::create_dir_all(dir).with_context(|| format!("can't create {}", dir.display()))?;
    let stem = format!("{}-{}{suffix}", job.mode.name(), job.seed);
    let file = file::free_path(dir, &stem, "toml", |_| Ok(toml.into()))?;
    file::write(&file, FileKind::Scenario, Existing::Keep, toml)
        .with_context(|| format!("can't write {}", file.display()))?;
    Ok(file)
}
