//! Many runs at once on several threads, with the same result as one after the other.

use crate::output;
use crate::verdict_counts::VerdictCounts;
use anyhow::{Context, Error, ensure};
use flotilla_core::check::failure_search::{
    CheckedRun, Comparisons, Coverage, Failure, JudgedTime, Verdict,
};
use flotilla_core::sim::{RunMode, Scenario, bounds};
use flotilla_core::types::{Instant, Level, Mutants};
use indicatif::{ProgressBar, ProgressStyle};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;
use std::num::NonZeroUsize;
use std::panic::{self, AssertUnwindSafe};
use std::str::FromStr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread;

/// The parameters of one random run.
#[derive(Clone, Copy, Debug)]
pub struct Job {
    pub mode: RunMode,
    pub seed: u64,
    /// The highest feature level that the run's cluster reaches.
    pub level: Level,
}

impl Job {
    /// Makes a job. Without `level`, the seed decides the level.
    pub fn new(mode: RunMode, seed: u64, level: Option<Level>) -> Job {
        let level = level.unwrap_or(mode.level_of(seed));
        Job { mode, seed, level }
    }

    pub fn start(self, mutants: Mutants) -> CheckedRun {
        CheckedRun::at_level(self.mode, self.seed, self.level, mutants)
    }
}

/// Formats a job like `storm 17`, or `storm 17 10` if the level is not that of the seed.
impl fmt::Display for Job {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.mode.name(), self.seed)?;
        if self.level == self.mode.level_of(self.seed) {
            Ok(())
        } else {
            write!(f, " {}", self.level)
        }
    }
}

/// Parses a feature level. One that no cluster runs at any more is taken as the oldest that does.
pub fn read_level(text: &str) -> Result<Level, String> {
    let level = text.trim().parse().ok().and_then(Level::new);
    let (oldest, newest) = (Level::OLDEST, Level::NEWEST);
    let wrong = || format!("the feature level must be from {oldest} to {newest}, but is `{text}`");
    let level = level.ok_or_else(wrong)?;
    if level < oldest {
        output::note(&format!("feature level {level} is taken as {oldest}"));
    }
    Ok(level.max(oldest))
}

impl FromStr for Job {
    type Err = Error;

    fn from_str(text: &str) -> Result<Job, Error> {
        let wrong =
            || format!("`{text}` is not a run: expected a mode and a seed, for example storm 17");
        let (mode, seed) = text.split_once(' ').with_context(wrong)?;
        let mode = RunMode::named(mode).map_err(Error::msg)?;
        let (seed, level) = seed
            .trim()
            .split_once(' ')
            .map_or((seed, None), |(seed, level)| (seed, Some(level)));
        let level = level.map(read_level).transpose().map_err(Error::msg)?;
        let seed = seed.trim().parse().with_context(wrong)?;
        ensure!(
            seed < bounds::SEED,
            "seeds must be below 2^53, and {seed} is not"
        );
        Ok(Job::new(mode, seed, level))
    }
}

#[derive(Clone, Debug)]
pub struct Outcome {
    pub steps: u64,
    pub simulated: Instant,
    pub coverage: Coverage,
    pub judged: JudgedTime,
    pub comparisons: Comparisons,
    pub verdicts: VerdictCounts,
    pub problem: Option<Problem>,
}

#[derive(Clone, Debug)]
pub enum Problem {
    Failure(Failure),
    /// The core panicked, with this message.
    Panic(String),
}

impl Problem {
    /// Returns the kind of problem. A shrunk run shows the same problem if it has the same name.
    pub fn name(&self) -> &str {
        match self {
            Problem::Failure(failure) => failure.name(),
            Problem::Panic(_) => "Panic",
        }
    }

    pub fn says(&self) -> String {
        match self {
            Problem::Failure(failure) => failure.to_string(),
            Problem::Panic(message) => format!("the core panicked: {message}"),
        }
    }
}

/// The first failed run, and the sums over all runs.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    pub runs: u64,
    pub steps: u64,
    /// The simulated time, in microseconds.
    pub simulated: u64,
    pub coverage: Coverage,
    pub judged: JudgedTime,
    pub comparisons: BTreeMap<RunMode, Comparisons>,
    /// The runs that reached each situation.
    pub reached: BTreeMap<String, Reached>,
    pub verdicts: VerdictCounts,
    pub first_failure: Option<FailedRun>,
}

/// How many runs reached a situation, and one of them.
#[derive(Clone, Copy, Debug)]
pub struct Reached {
    pub runs: u64,
    pub example: Job,
}

#[derive(Clone, Debug)]
pub struct FailedRun {
    /// The run's index in the list of jobs.
    pub index: u64,
    pub job: Job,
    pub problem: Problem,
    pub scenario: Box<Scenario>,
}

impl Tally {
    /// Lists the checks that apply in one of the modes, and have compared nothing there.
    pub fn idle_checks(&self) -> impl Iterator<Item = String> {
        self.comparisons.iter().flat_map(|(mode, comparisons)| {
            let idle = comparisons.idle_in(*mode);
            idle.map(|name| format!("comparisons of \"{name}\" in {}", mode.name()))
        })
    }

    /// Adds the outcome of the job at `index`. Jobs may finish in any order.
    fn add(&mut self, index: u64, job: Job, outcome: Outcome, scenario: Scenario) {
        self.runs += 1;
        self.steps += outcome.steps;
        self.simulated += outcome.simulated.0;
        self.coverage.add(&outcome.coverage);
        self.judged.add(&outcome.judged);
        let comparisons = self.comparisons.entry(job.mode).or_default();
        comparisons.add(&outcome.comparisons);
        self.verdicts.add(outcome.verdicts);

        for (situation, _) in situations(&outcome.coverage).filter(|(_, count)| *count > 0) {
            let reached = self.reached.entry(situation).or_insert(Reached {
                runs: 0,
                example: job,
            });
            reached.runs += 1;
        }

        let is_earliest = self
            .first_failure
            .as_ref()
            .is_none_or(|first| index < first.index);
        if is_earliest && let Some(problem) = outcome.problem {
            self.first_failure = Some(FailedRun {
                index,
                job,
                problem,
                scenario: Box::new(scenario),
            });
        }
    }
}

/// Lists every situation and alert that a search should reach, with how often it has occurred.
pub fn situations(coverage: &Coverage) -> impl Iterator<Item = (String, u64)> + '_ {
    let marks = coverage
        .iter()
        .map(|(mark, count)| (mark.says().into(), count));
    marks.chain(
        coverage
            .alerts()
            .map(|(kind, count)| (format!("alerts {}", kind.name()), count)),
    )
}

thread_local! {
    /// The message and place of this thread's last panic.
    static PANIC: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Keeps panics of the core quiet: they are reported as the result of their run.
pub fn capture_panics() {
    panic::set_hook(Box::new(|info| {
        PANIC.with(|text| *text.borrow_mut() = info.to_string().replace('\n', " "));
    }));
}

/// Runs to the verdict. Returns the scenario too, with the actions that the faults added.
pub fn finish(mut run: CheckedRun) -> (Outcome, Scenario) {
    let verdict = panic::catch_unwind(AssertUnwindSafe(|| run.finish()));
    let problem = match verdict {
        Ok(Verdict::Passed) => None,
        Ok(Verdict::Failed(failure)) => Some(Problem::Failure(failure)),
        // The core's assertions are checks too, but no run can go on past them.
        Err(_) if run.counts_one_check() => None,
        Err(_) => Some(Problem::Panic(PANIC.with(|text| text.borrow().clone()))),
    };
    let world = run.world();
    let outcome = Outcome {
        steps: world.steps(),
        simulated: world.now(),
        coverage: run.coverage().clone(),
        judged: run.judged_time(),
        comparisons: run.comparisons(),
        verdicts: VerdictCounts::of(run.checker()),
        problem,
    };
    (outcome, (**world.scenario()).clone())
}

/// Makes these runs until one fails. Reports the first failure in the order of `jobs`, whichever
/// thread found one first.
pub fn run(
    jobs: &[Job],
    start: impl Fn(Job) -> CheckedRun + Sync,
    threads: Option<NonZeroUsize>,
    bar: &ProgressBar,
) -> Tally {
    let threads = threads.or_else(|| thread::available_parallelism().ok());
    let threads = threads.map_or(1, NonZeroUsize::get);
    let next = AtomicU64::new(0);
    // The lowest index of a failed job. Earlier jobs still run, because one of them may fail too.
    let stop = AtomicU64::new(u64::MAX);
    let tally = Mutex::new(Tally::default());

    thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                loop {
                    let index = next.fetch_add(1, Ordering::Relaxed);
                    let job = usize::try_from(index)
                        .ok()
                        .and_then(|index| jobs.get(index));
                    let Some(job) = job else {
                        return;
                    };
                    if index >= stop.load(Ordering::Relaxed) {
                        return;
                    }

                    let (outcome, scenario) = finish(start(*job));
                    let mut tally = tally.lock().unwrap_or_else(PoisonError::into_inner);
                    if outcome.problem.is_some() {
                        stop.fetch_min(index, Ordering::Relaxed);
                    }
                    tally.add(index, *job, outcome, scenario);
                    drop(tally);
                    bar.inc(1);
                }
            });
        }
    });
    tally.into_inner().unwrap_or_else(PoisonError::into_inner)
}

/// A progress bar; hidden if `quiet`.
pub fn bar(runs: u64, quiet: bool) -> ProgressBar {
    if quiet {
        return ProgressBar::hidden();
    }
    let bar = ProgressBar::new(runs);
    let style =
        ProgressStyle::with_template("{bar:30} {pos}/{len} runs, {per_sec}, ETA {eta} {msg}");
    bar.set_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()));
    bar
}
