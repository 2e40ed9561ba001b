mod after_failure;
mod one_verdict;
mod visitor;

use super::stored::{LIST, Run, Stored, scenario_path};
use super::{BugEvent, Search, alone, jobs, survivable_modes};
use crate::pool::{self, Job, Problem};
use anyhow::{Context, Result, ensure};
use expect_test::expect_file;
use flotilla_core::check::failure_search::Failure;
use flotilla_core::sim::Scenario;
use flotilla_core::types::{InjectedBug, Level, Mutants};
use indicatif::ProgressBar;
use std::fmt::Write;
use std::path::Path;
use std::{env, fs};

const SEEDS_FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/seeds");

const HEADER: &str = "\
# Each injected bug, the check that its run must fail first, and that run: a mode and a seed, or the
# scenario BUG.toml. `cargo xtask bless` searches for other seeds, but never changes the check.
";

/// How many seeds `bless` tries in the mode that has caught a bug before, and in each other one. A
/// bug that needs more is better kept as a scenario, whose seeds are quick to try.
const SEEDS_OF_SAME_MODE: u64 = 400;
const SEEDS_OF_OTHER_MODES: u64 = 20;
const SEEDS_OF_SCENARIO: u64 = 2_000;

fn stored(bug: InjectedBug) -> Result<Stored> {
    Stored::read(Path::new(SEEDS_FOLDER), bug)
}

/// Returns an error unless the run fails the recorded check first, and does so because of its bug.
fn verify(Stored { bug, check, run }: &Stored) -> Result<()> {
    let (outcome, scenario) = pool::finish(run.start(alone(*bug)?));
    let problem = outcome.problem.context("no check fails")?;
    let (name, seen) = (problem.name(), problem.says());
    ensure!(name == check, "\"{name}\" fails first: {seen}");
    ensure!(
        BugEvent::in_run(scenario, &problem).is_some(),
        "no event identifies the bug"
    );

    let (sound, _) = pool::finish(run.start(Mutants::default()));
    match (run, sound.problem) {
        (Run::Seed(job), None) => ensure!(job.level == Level::NEWEST, "its level is old"),
        // A scenario ends soon after its failure, so the cluster need not be idle.
        (Run::Scenario(scenario), None | Some(Problem::Failure(Failure::NotIdle { .. }))) => {
            ensure!(scenario.mutants == alone(*bug)?, "it names other bugs");
        }
        (_, Some(problem)) => anyhow::bail!("it fails without the bug too: {}", problem.says()),
    }
    Ok(())
}

/// Searches for a random run that fails the recorded check. The mode that has caught the bug
/// `before` is the likeliest to do so again.
fn with_other_seed(old: &Stored, before: Job) -> Result<Option<Stored>> {
    let mut others = survivable_modes();
    others.retain(|mode| *mode != before.mode);
    let mut candidates = jobs(&[before.mode], SEEDS_OF_SAME_MODE);
    candidates.extend(jobs(&others, SEEDS_OF_OTHER_MODES));

    let search = Search {
        bug: old.bug,
        only: None,
        threads: None,
    };
    let mut rest = &candidates[..];
    while let Some(caught) = search.first_failure(rest, &ProgressBar::hidden())? {
        let new = Stored {
            run: caught.run,
            ..old.clone()
        };
        if caught.problem.name() == old.check && verify(&new).is_ok() {
            return Ok(Some(new));
        }
        rest = &rest[caught.runs as usize..];
    }
    Ok(None)
}

/// Searches for a seed with which a scenario fails the recorded check, and writes it to the file.
fn with_reseeded_scenario(old: &Stored, scenario: &Scenario) -> Result<Option<Stored>> {
    let path = scenario_path(Path::new(SEEDS_FOLDER), old.bug);
    let text = fs::read_to_string(&path)?;
    let line = |seed| format!("\nseed = {seed}\n");
    if !text.contains(&line(scenario.seed)) {
        return Ok(None);
    }

    for seed in 0..SEEDS_OF_SCENARIO {
        let text = text.replace(&line(scenario.seed), &line(seed));
        let new = Stored {
            run: Run::Scenario(Box::new(Scenario::parse(&text)?)),
            ..old.clone()
        };
        if verify(&new).is_ok() {
            fs::write(path, text)?;
            return Ok(Some(new));
        }
    }
    Ok(None)
}

/// A seed gives another run when the simulation changes, so `cargo xtask bless` searches for new
/// ones.
#[test]
fn every_injected_bug_fails_its_recorded_check() -> Result<()> {
    let is_blessing = env::var_os("UPDATE_EXPECT").is_some();
    let mut lines = String::from(HEADER);
    let mut missed = String::new();

    for &bug in InjectedBug::ALL {
        let mut stored = stored(bug)?;
        if let Err(why) = verify(&stored) {
            let found = match &stored.run {
                _ if !is_blessing => None,
                Run::Seed(job) => with_other_seed(&stored, *job)?,
                Run::Scenario(scenario) => with_reseeded_scenario(&stored, scenario)?,
            };
            match found {
                Some(found) => stored = found,
                None => writeln!(missed, "{stored}: {why}")?,
            }
        }
        writeln!(lines, "{stored}")?;
    }

    // What `bless` has found is kept, even if it has missed other bugs.
    expect_file![Path::new(SEEDS_FOLDER).join(LIST)].assert_eq(&lines);
    assert!(
        missed.is_empty(),
        "{missed}If the simulation has changed and no check became weaker, `cargo xtask bless` \
         searches for new seeds"
    );
    Ok(())
}

#[test]
fn a_run_that_fails_another_check_first_is_rejected() -> Result<()> {
    let other = Stored {
        check: "Log Matching".into(),
        ..stored(InjectedBug::SingleStepChange)?
    };
    let why = verify(&other).expect_err("another check fails").to_string();
    assert!(why.starts_with("\"Election Safety\" fails first"), "{why}");
    Ok(())
}

/// Two leaders are elected in one term, and the second one lacks a committed entry.
#[test]
fn a_run_goes_on_past_the_failures_of_checks_that_do_not_count() -> Result<()> {
    let Stored { bug, run, .. } = stored(InjectedBug::SingleStepChange)?;
    for (check, fails) in [("Leader Completeness", true), ("Linearizable", false)] {
        let (outcome, _) = pool::finish(run.start(alone(bug)?).only(Some(check)));
        let failed = outcome.problem.as_ref().map(Problem::name);
        assert_eq!(failed, fails.then_some(check));
    }
    Ok(())
}
