mod after_failure;
mod one_verdict;
mod visitor;

use super::{SEEDS, jobs, search};
use crate::pool::{self, Job, Problem};
use anyhow::Result;
use expect_test::expect_file;
use flotilla_core::check::failure_search::{CheckedRun, Failure};
use flotilla_core::sim::Scenario;
use flotilla_core::types::{InjectedBug, Level, Mutants};
use indicatif::ProgressBar;
use std::fmt::Write;
use std::{env, fs};

const SEEDS_FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/seeds");

/// In each line an injected bug, and the mode and seed of a run at the newest level that catches
/// it.
const STORED: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../tests/seeds/injected-bugs.txt"
);

/// Returns the bug's stored scenario, if it has one. A run that takes too long to find again is
/// kept as its shrunk scenario, with the behavior of a release.
fn stored_scenario(bug: InjectedBug) -> Result<Option<Scenario>> {
    let Ok(text) = fs::read_to_string(format!("{SEEDS_FOLDER}/{}.toml", bug.name())) else {
        return Ok(None);
    };
    Ok(Some(Scenario::parse(&text)?))
}

/// Replays a stored scenario, with all checks of its mode.
fn replay(scenario: Scenario) -> CheckedRun {
    let mode = scenario.search_mode;
    CheckedRun::replay(scenario, mode)
}

/// Returns the bug's run from the text of [`STORED`], if it has one.
fn stored_job(bug: InjectedBug, stored: &str) -> Result<Option<Job>> {
    let mut lines = stored.lines();
    let run = lines.find_map(|line| line.strip_prefix(bug.name())?.strip_prefix(' '));
    run.map(str::parse).transpose()
}

/// Tells whether the bug has a stored scenario that catches it.
fn is_caught_by_scenario(bug: InjectedBug) -> Result<bool> {
    let Some(scenario) = stored_scenario(bug)? else {
        return Ok(false);
    };
    assert_eq!(Vec::from_iter(scenario.mutants.bugs()), [bug]);

    let sound = Scenario {
        mutants: Mutants::default(),
        ..scenario.clone()
    };
    let [with, without] =
        [scenario, sound].map(|scenario| pool::finish(replay(scenario)).0.problem);

    assert!(
        is_violation(with.as_ref()) && !is_violation(without.as_ref()),
        "{}: {with:?}, {without:?}",
        bug.name()
    );
    Ok(true)
}

fn is_violation(problem: Option<&Problem>) -> bool {
    matches!(
        problem,
        Some(Problem::Failure(
            Failure::CheckFailed(_) | Failure::Wrong { .. }
        ))
    )
}

/// The first of these runs that fails, and that counts for the bug.
fn catching(bug: InjectedBug, mut jobs: &[Job]) -> Result<Option<Job>> {
    while let Some(caught) = search(bug, jobs, None, &ProgressBar::hidden())? {
        if caught.bug_event.is_some() {
            return Ok(Some(caught.job));
        }
        let is_caught = |job: &Job| (job.mode, job.seed) == (caught.job.mode, caught.job.seed);
        jobs = &jobs[jobs
            .iter()
            .position(is_caught)
            .map_or(jobs.len(), |place| place + 1)..];
    }
    Ok(None)
}

/// A seed gives another run when the simulation changes, so `cargo xtask bless` searches for new
/// ones.
#[test]
fn every_injected_bug_is_caught_by_its_stored_seed() -> Result<()> {
    let stored = fs::read_to_string(STORED)?;
    let mut lines = String::new();
    let mut missed = Vec::new();

    for &bug in InjectedBug::ALL {
        if is_caught_by_scenario(bug)? {
            continue;
        }

        let name = bug.name();
        let job = stored_job(bug, &stored)?;
        let mode = job.as_ref().map(|job| job.mode);
        let job = job.filter(|job| job.level == Level::NEWEST);
        let mut caught = catching(bug, job.as_slice())?;
        if caught.is_none() && env::var_os("UPDATE_EXPECT").is_some() {
            // The mode that has caught the bug before is the likeliest to do so again.
            let mut candidates = jobs(SEEDS);
            candidates.sort_by_key(|job| Some(job.mode) != mode);
            caught = catching(bug, &candidates)?;
        }
        let Some(job) = caught else {
            missed.push(name);
            continue;
        };

        let line = format!("{name} {job}");
        let (sound, _) = pool::finish(job.start(Mutants::default()));
        assert!(
            sound.problem.is_none(),
            "{line} fails without the bug too: {:?}",
            sound.problem
        );
        println!("{line}");
        writeln!(lines, "{line}")?;
    }

    assert!(
        missed.is_empty(),
        "no stored seed catches {missed:?}. If the simulation has changed and no check became weaker, \
         `cargo xtask bless` searches for new seeds"
    );
    expect_file![STORED].assert_eq(&lines);
    Ok(())
}
