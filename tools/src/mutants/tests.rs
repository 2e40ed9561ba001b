use super::{SEEDS, jobs, search};
use crate::pool::{self, Job};
use anyhow::Result;
use expect_test::expect_file;
use flotilla_core::types::{KnownBug, Level, Mutants};
use indicatif::ProgressBar;
use std::fmt::Write;
use std::{env, fs};

/// In each line a known bug, and the mode and seed of a run at the newest level that catches it.
const STORED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/seeds/known-bugs.txt");

/// The first of these runs that fails, and that counts for the bug.
fn catching(bug: KnownBug, mut jobs: &[Job]) -> Result<Option<Job>> {
    while let Some(caught) = search(bug, jobs, None, &ProgressBar::hidden())? {
        if caught.named.is_some() {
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

/// A seed gives another run when the simulation changes, so `cargo xtask bless` searches for new ones.
#[test]
fn every_known_bug_is_caught_by_its_stored_seed() -> Result<()> {
    let stored = fs::read_to_string(STORED)?;
    let (mut lines, mut missed) = (String::new(), Vec::new());
    for &bug in KnownBug::ALL {
        let name = bug.name();
        let run = stored
            .lines()
            .find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
        let job: Option<Job> = run.map(str::parse).transpose()?;
        let job = job.filter(|job| job.level == Level::NEWEST);
        let mut caught = catching(bug, job.as_slice())?;
        if caught.is_none() && env::var_os("UPDATE_EXPECT").is_some() {
            caught = catching(bug, &jobs(SEEDS))?;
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
