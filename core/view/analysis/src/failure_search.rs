//! Runs random clusters with random faults until an invariant fails, and shrinks the failed run.
//!
//! The playground does this in workers. A call to [`FailureSearch::work`] is short, so a worker can
//! report progress between two of them.

pub mod harm;

use flotilla_check::failure_search::{
    CheckedRun, Counts, Coverage, CoverageMark, Failure, Shrinking, Verdict,
};
use flotilla_check::{Checker, expect_failures};
use flotilla_frame::events::violation;
use flotilla_frame::model::{
    FailureView, InjectedBugInfo, ModeInfo, ScenarioRunReport, SearchReport, ShrinkView,
    ShrunkView, SizeView,
};
use flotilla_sim::{Observer, RunMode, Scenario, ScenarioError, World, bounds};
use flotilla_types::{ConfigError, InjectedBug, Instant, Mutants, Subject};
use std::sync::Arc;

/// Lists the injected bugs that can be switched on.
#[must_use]
pub fn mutants() -> Vec<InjectedBugInfo> {
    let info = |bug: &InjectedBug| InjectedBugInfo {
        name: bug.name().into(),
        subject: subject(bug.subject()).into(),
        description: bug.description().into(),
        source: bug.source().into(),
    };
    InjectedBug::ALL.iter().map(info).collect()
}

fn subject(subject: Subject) -> &'static str {
    match subject {
        Subject::Elections => "Elections",
        Subject::Replication => "Replication",
        Subject::Reads => "Reads",
        Subject::Membership => "Membership",
        Subject::Storage => "Storage",
        Subject::Cache => "The cache",
        Subject::OldDisks => "Old disks",
    }
}

/// Lists the modes of the search, each of which injects certain kinds of faults.
#[must_use]
pub fn modes() -> Vec<ModeInfo> {
    let info = |mode: RunMode| ModeInfo {
        name: mode.name().into(),
        description: mode.description().into(),
        survivable: mode.is_survivable(),
    };
    RunMode::ALL.iter().copied().map(info).collect()
}

/// Lists the situations that [`SearchReport::coverage`] counts, in its order.
#[must_use]
pub fn coverage() -> Vec<String> {
    CoverageMark::ALL
        .iter()
        .map(|mark| mark.says().into())
        .collect()
}

/// One worker out of several: it takes every `count`-th run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shard {
    /// The worker's number, from 0.
    pub index: u32,
    pub count: u32,
}

/// A search that runs one seed after the other, each in every chosen mode.
#[derive(Debug)]
pub struct FailureSearch {
    modes: Vec<RunMode>,
    mutants: Mutants,
    /// The first seed.
    first: u64,
    shard: Shard,
    /// The number of the current run among the runs of all workers.
    number: u64,
    run: Option<CheckedRun>,
    /// The steps and time of the current run that earlier reports have counted.
    reported_steps: u64,
    reported_time: Instant,
}

impl FailureSearch {
    /// Starts a search at the seed `first`, with the injected bugs `mutants`.
    ///
    /// # Errors
    /// An unknown mode or injected bug, or a shard or seed that is out of range.
    pub fn new(
        modes: &[String],
        mutants: &[String],
        first: u64,
        shard: Shard,
    ) -> Result<FailureSearch, ConfigError> {
        let parsed = modes.iter().map(|name| parse_mode(name));
        let modes = parsed.collect::<Result<Vec<RunMode>, ConfigError>>()?;
        let invalid = |field: &str, value: String, accepted: &str| {
            Err(ConfigError::new(field, value, accepted))
        };
        if modes.is_empty() {
            return invalid("mode", "none".into(), "at least one");
        }
        if shard.index >= shard.count {
            return invalid(
                "shard",
                shard.index.to_string(),
                "less than the number of shards",
            );
        }
        if first >= bounds::SEED {
            return invalid("seed", first.to_string(), "below 2^53 (9007199254740992)");
        }

        Ok(FailureSearch {
            modes,
            mutants: Mutants::named(mutants)?,
            first,
            shard,
            number: u64::from(shard.index),
            run: None,
            reported_steps: 0,
            reported_time: Instant::ZERO,
        })
    }

    /// Returns the mode and seed of the current run.
    fn job(&self) -> (RunMode, u64) {
        let modes = self.modes.len() as u64;
        let mode = self.modes[(self.number % modes) as usize];
        (mode, (self.first + self.number / modes) % bounds::SEED)
    }

    /// Simulates about `steps` steps, but stops at a failure. The next call continues with the next
    /// run.
    pub fn work(&mut self, steps: u64) -> SearchReport {
        let mut report = SearchReport {
            runs: 0,
            steps: 0,
            simulated: 0,
            coverage: Vec::new(),
            undecided: 0,
            mode: String::new(),
            seed: 0,
            found: None,
        };
        let mut coverage = Coverage::default();
        while report.steps < steps && report.found.is_none() {
            self.continue_run(steps - report.steps, &mut report, &mut coverage);
        }
        report.coverage = coverage.iter().map(|(_, count)| count).collect();
        let (mode, seed) = self.job();
        report.mode = mode.name().into();
        report.seed = seed;
        report
    }

    fn continue_run(&mut self, max_steps: u64, report: &mut SearchReport, coverage: &mut Coverage) {
        let (mode, seed) = self.job();
        let mutants = self.mutants;
        let mut run = self
            .run
            .take()
            .unwrap_or_else(|| CheckedRun::new(mode, seed, mutants));
        let verdict = run.run(max_steps);
        let steps = run.world().steps();
        let now = run.world().now();
        report.steps += steps - self.reported_steps;
        report.simulated += now.since(self.reported_time).as_micros();
        self.reported_steps = steps;
        self.reported_time = now;

        let Some(verdict) = verdict else {
            self.run = Some(run);
            return;
        };
        report.runs += 1;
        report.undecided += run.checker().undecided();
        coverage.add(run.coverage());
        if let Verdict::Failed(failure) = verdict {
            let mut scenario = Scenario::clone(run.world().scenario());
            failure.name_in(&mut scenario, mode);
            report.found = Some(failure_view(mode, seed, &failure, scenario));
        }
        self.reported_steps = 0;
        self.reported_time = Instant::ZERO;
        self.number += u64::from(self.shard.count);
    }
}

fn parse_mode(name: &str) -> Result<RunMode, ConfigError> {
    RunMode::named(name).map_err(|_| {
        let all: Vec<&str> = RunMode::ALL.iter().map(|mode| mode.name()).collect();
        ConfigError::new("mode", name, format!("any of {}", all.join(", ")))
    })
}

/// Describes a failed run.
pub fn failure_view(
    mode: RunMode,
    seed: u64,
    failure: &Failure,
    mut scenario: Scenario,
) -> FailureView {
    scenario.name = format!("{} {seed}", mode.name());
    scenario.about = format!(
        "A run that the failure search has found. {}.",
        mode.description()
    );
    let description = match failure {
        Failure::Wrong { name, at, seen, .. } => {
            format!("The check \"{name}\" fails at {at}: {seen}.")
        }
        other => other.to_string(),
    };

    FailureView {
        mode: mode.name().into(),
        seed,
        check: failure.name().into(),
        description,
        step: failure.step(),
        time: failure.time().map(|time| time.0),
        size: size(Counts::of(&scenario)),
        toml: scenario.to_toml(),
    }
}

fn size(counts: Counts) -> SizeView {
    SizeView {
        actions: counts.actions as u64,
        nodes: counts.nodes,
        end: counts.end.0,
    }
}

/// Shrinks a failed run with at most `max_runs` attempts, and calls `report` after each. The
/// result expects its failures, so that it can serve as a test.
///
/// # Errors
/// The failure has no valid scenario, or an unknown mode.
pub fn shrink(
    whole: &FailureView,
    max_runs: u64,
    report: impl FnMut(ShrinkView),
) -> Result<ShrunkView, ScenarioError> {
    shrink_with(whole, max_runs, report, failure)
}

/// Like `shrink`, where `failure` runs a scenario and says how it fails.
fn shrink_with(
    whole: &FailureView,
    max_runs: u64,
    mut report: impl FnMut(ShrinkView),
    failure: fn(&Scenario, RunMode) -> Option<Failure>,
) -> Result<ShrunkView, ScenarioError> {
    let scenario = Scenario::parse(&whole.toml)?;
    let mode = parse_mode(&whole.mode).map_err(ScenarioError::Impossible)?;
    let before = size(Counts::of(&scenario));
    let mut runs = 0;
    let mut best = before;
    let fails = |candidate: &Scenario| {
        let failed = failure(candidate, mode).filter(|failure| failure.name() == whole.check);
        runs += 1;
        if failed.is_some() {
            best = size(Counts::of(candidate));
        }
        report(ShrinkView { runs, size: best });
        failed.map(|failed| failed.time().unwrap_or(candidate.end))
    };

    let (mut small, minimal) = match Shrinking::new(scenario.clone(), max_runs, fails) {
        Some(mut shrinking) => {
            let minimal = shrinking.finish();
            (shrinking.best().clone(), minimal)
        }
        // The failure does not repeat. Report the run as it was found.
        None => (scenario, false),
    };
    let found = match failure(&small, mode) {
        Some(failure) => {
            expect_failures(&mut small);
            failure_view(mode, whole.seed, &failure, small)
        }
        None => whole.clone(),
    };
    Ok(ShrunkView {
        runs,
        minimal,
        before,
        found,
    })
}

fn failure(scenario: &Scenario, mode: RunMode) -> Option<Failure> {
    match CheckedRun::replay(scenario.clone(), Some(mode)).finish() {
        Verdict::Failed(failure) => Some(failure),
        Verdict::Passed => None,
    }
}

/// Runs a scenario to its end, or until an invariant fails.
#[derive(Debug)]
pub struct ScenarioRun {
    world: World,
    checker: Checker,
}

impl ScenarioRun {
    /// # Errors
    /// What is wrong in the text, where, and what would be right.
    pub fn new(toml: &str) -> Result<ScenarioRun, ScenarioError> {
        let scenario = Scenario::parse(toml)?;
        Ok(ScenarioRun {
            world: World::new(Arc::new(scenario)),
            checker: Checker::default(),
        })
    }

    /// Simulates at most `steps` steps.
    pub fn work(&mut self, steps: u64) -> ScenarioRunReport {
        let end = self.world.scenario().end;
        let mut over = false;
        for _ in 0..steps {
            over |= self.world.next_time().is_none_or(|next| next > end);
            over |= !self.checker.violations().is_empty();
            if over {
                break;
            }
            let Some(step) = self.world.step() else {
                break;
            };
            self.checker.observe(&self.world, &step);
        }
        ScenarioRunReport {
            time: self.world.now().0,
            end: end.0,
            over,
            broken: self.checker.violations().front().map(violation),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{FailureSearch, ScenarioRun, Shard, shrink};
    use flotilla_frame::model::FailureView;
    use flotilla_sim::Scenario;
    use flotilla_types::with_header;

    const ONLY: Shard = Shard { index: 0, count: 1 };

    fn search(mutants: &[&str], shard: Shard) -> FailureSearch {
        let modes = ["storm".to_string(), "storage-trouble".to_string()];
        let mutants: Vec<String> = mutants.iter().map(|name| (*name).into()).collect();
        FailureSearch::new(&modes, &mutants, 0, shard).expect("all are known")
    }

    fn first_failure(bug: &str) -> FailureView {
        let mut search = search(&[bug], ONLY);
        for _ in 0..2_000 {
            if let Some(found) = search.work(5_000).found {
                return found;
            }
        }
        panic!("{bug} is not caught");
    }

    #[test]
    fn without_an_injected_bug_no_check_fails() {
        let mut search = search(&[], ONLY);
        let mut runs = 0;
        let mut steps = 0;
        let mut simulated = 0;
        let mut elected = 0;

        while runs < 4 {
            let report = search.work(1_000);
            assert_eq!(report.found, None);
            assert!(report.steps <= 1_000);
            runs += report.runs;
            steps += report.steps;
            simulated += report.simulated;
            elected += report.coverage[0];
        }

        assert!(steps > 4_000 && simulated > 40_000_000 && elected >= 4);
    }

    #[test]
    fn workers_take_different_runs() {
        let shard = |index| Shard { index, count: 3 };
        let jobs: Vec<Vec<_>> = (0..3)
            .map(|index| {
                let mut search = search(&[], shard(index));
                let next = |_| {
                    let job = search.job();
                    search.number += 3;
                    job
                };
                (0..2).map(next).collect()
            })
            .collect();

        let mut all: Vec<_> = jobs.concat();
        all.sort_unstable();
        all.dedup();
        assert_eq!(all.len(), 6);
        assert!(all.iter().all(|(_, seed)| *seed < 3));

        assert!(FailureSearch::new(&["storm".into()], &[], 0, shard(3)).is_err());
        assert!(FailureSearch::new(&["drizzle".into()], &[], 0, ONLY).is_err());
        assert!(FailureSearch::new(&[], &[], 0, ONLY).is_err());
    }

    #[test]
    fn a_shrunk_run_fails_the_same_check() {
        let whole = first_failure("votes-twice");
        let mut reports = Vec::new();
        let small = shrink(&whole, 60, |progress| reports.push(progress)).expect("a scenario");

        assert_eq!(reports.len() as u64, small.runs);
        assert!(small.runs <= 60 && small.found.size.actions < whole.size.actions);
        assert_eq!(small.found.check, whole.check);

        let scenario = Scenario::parse(&small.found.toml).expect("it can be read");
        assert_eq!(scenario.mutants.bugs().count(), 1);
        let mut run = ScenarioRun::new(&small.found.toml).expect("it can be read");
        let report = run.work(u64::MAX);
        let broken = report.broken.expect("it is a failing scenario");
        assert_eq!(
            (broken.check, broken.step),
            (small.found.check, small.found.step)
        );
        assert!(report.over);
    }

    #[test]
    fn a_correct_scenario_runs_to_its_end() {
        let text = with_header!("name = \"x\"\nend = \"2s\"\nnodes = 3\n");
        let mut run = ScenarioRun::new(text).expect("a scenario");
        let first = run.work(10);
        assert!(!first.over && first.time < first.end);
        let last = run.work(u64::MAX);
        assert!(last.over && last.broken.is_none());
    }
}
