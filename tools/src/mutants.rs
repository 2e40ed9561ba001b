//! `mutants`: how many runs it takes until an invariant catches each injected bug. An injected bug,
//! or mutant, is a deliberate mistake that can be switched on to test the checks.

use crate::cli::MutantsArgs;
use crate::pool::{self, Job, Problem};
use anstream::println;
use anyhow::Result;
use console::style;
use flotilla_core::check::failure_search::Failure;
use flotilla_core::sim::{RunMode, Scenario, World};
use flotilla_core::types::{InjectedBug, Level, Mutants};
use flotilla_core::view::explain;
use indicatif::ProgressBar;
use serde_json::{Value, json};
use std::num::NonZeroUsize;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Arc;
use stored::{Run, Stored};

mod stored;
#[cfg(test)]
mod tests;

/// Seeds to try in each mode, unless the command line says otherwise.
pub const SEEDS: u64 = 2_000;

struct Caught {
    runs: u64,
    run: Run,
    problem: Problem,
    /// The event that shows that the bug has acted. Without one, the failure does not count.
    bug_event: Option<BugEvent>,
}

/// The last event before the failure that names the injected bug.
struct BugEvent {
    caption: String,
    /// How many steps before the failure the event came: 0 if it is in the failing step.
    steps_before: u64,
}

impl BugEvent {
    fn in_run(scenario: Scenario, problem: &Problem) -> Option<BugEvent> {
        let failing = match problem {
            Problem::Failure(Failure::CheckFailed(violation)) => violation.step,
            Problem::Failure(_) | Problem::Panic(_) => u64::MAX,
        };
        let end = scenario.end;
        let mut world = World::new(Arc::new(scenario));

        let mut latest = None;
        let mut steps = 0;
        while steps < failing && world.next_time().is_some_and(|next| next <= end) {
            // The run may end with a panic of the core.
            let step = panic::catch_unwind(AssertUnwindSafe(|| world.step()));
            let Ok(Some(step)) = step else {
                break;
            };
            steps = step.number;
            let mut explanations = step.events.iter().map(explain);
            if let Some(event) = explanations.find(|event| event.kind == "known-bug") {
                latest = Some((steps, event.caption));
            }
        }

        latest.map(|(step, caption)| BugEvent {
            caption,
            steps_before: steps - step,
        })
    }
}

/// Searches for a failing run for each injected bug. Returns false if an injected bug was missed,
/// or if no event of the failed run names it.
pub fn run(args: &MutantsArgs) -> Result<bool> {
    pool::capture_panics();
    let mutants = match args.names.as_slice() {
        [] => InjectedBug::ALL,
        some => some,
    };
    let jobs = match args.mode.as_slice() {
        [] => jobs(&survivable_modes(), args.seeds),
        some => jobs(some, args.seeds),
    };

    let mut missed = 0;
    let mut rows = Vec::new();
    for bug in mutants {
        let bar = pool::bar(jobs.len() as u64, args.json);
        bar.set_message(bug.name());
        let search = Search {
            bug: *bug,
            only: args.check,
            threads: args.jobs,
        };
        let mut caught = None;
        if let Some(directory) = &args.stored {
            caught = search.failure_of(Stored::read(directory, *bug)?.run)?;
        }
        if caught.is_none() {
            caught = search.first_failure(&jobs, &bar)?;
        }
        bar.finish_and_clear();
        let is_caught = caught.as_ref().is_some_and(|run| run.bug_event.is_some());
        missed += usize::from(!is_caught);
        if args.json {
            rows.push(as_json(*bug, caught.as_ref()));
        } else {
            print(*bug, caught.as_ref(), jobs.len());
        }
    }

    if args.json {
        println!("{}", json!({"mutants": rows, "missed": missed}));
    } else {
        println!("{} of {} caught", mutants.len() - missed, mutants.len());
    }
    Ok(missed == 0)
}

/// Lists the modes that have faults, all of which a correct cluster survives.
fn survivable_modes() -> Vec<RunMode> {
    let modes = RunMode::ALL.iter().copied();
    Vec::from_iter(modes.filter(|mode| mode.is_survivable() && mode.has_faults()))
}

/// Returns the first seeds of the newest level, each in these modes.
fn jobs(modes: &[RunMode], seeds: u64) -> Vec<Job> {
    (0..)
        .filter(|seed| RunMode::Storm.level_of(*seed) == Level::NEWEST)
        .take(seeds as usize)
        .flat_map(|seed| modes.iter().map(move |mode| Job::new(*mode, seed, None)))
        .collect()
}

/// Switches on one bug.
fn alone(bug: InjectedBug) -> Result<Mutants> {
    Ok(Mutants::named(&[bug.name().into()])?)
}

/// The search for a run that fails with an injected bug.
struct Search {
    bug: InjectedBug,
    /// The only check whose failures count.
    only: Option<&'static str>,
    threads: Option<NonZeroUsize>,
}

impl Search {
    fn failure_of(&self, run: Run) -> Result<Option<Caught>> {
        let (outcome, scenario) = pool::finish(run.start(alone(self.bug)?).only(self.only));
        Ok(outcome.problem.map(|problem| Caught {
            runs: 1,
            run,
            bug_event: BugEvent::in_run(scenario, &problem),
            problem,
        }))
    }

    /// Returns the first of these runs that fails.
    fn first_failure(&self, jobs: &[Job], bar: &ProgressBar) -> Result<Option<Caught>> {
        let mutants = alone(self.bug)?;
        let start = |job: Job| job.start(mutants).only(self.only);
        let tally = pool::run(jobs, start, self.threads, bar);
        Ok(tally.first_failure.map(|failed| Caught {
            runs: failed.index + 1,
            run: Run::Seed(failed.job),
            bug_event: BugEvent::in_run(*failed.scenario, &failed.problem),
            problem: failed.problem,
        }))
    }
}

fn print(bug: InjectedBug, caught: Option<&Caught>, tried: usize) {
    let name = bug.name();
    match caught {
        Some(caught) => {
            println!(
                "{name:<40} {:>6} runs  {:<26} {}",
                caught.runs,
                caught.problem.name(),
                caught.run
            );
            match &caught.bug_event {
                Some(BugEvent {
                    caption,
                    steps_before,
                }) => println!("    {steps_before} steps before: {caption}"),
                None => println!("{}", style("    no event identifies the bug").red()),
            }
        }
        None => println!(
            "{}",
            style(format!("{name:<40} {tried:>6} runs  not caught")).red()
        ),
    }
}

fn as_json(bug: InjectedBug, caught: Option<&Caught>) -> Value {
    let bug_event = caught.and_then(|caught| caught.bug_event.as_ref());
    let job = caught.and_then(|caught| match caught.run {
        Run::Seed(job) => Some(job),
        Run::Scenario(_) => None,
    });
    json!({
        "mutant": bug.name(),
        "says": bug.description(),
        "source": bug.source(),
        "runs": caught.map(|caught| caught.runs),
        "mode": job.map(|job| job.mode.name()),
        "seed": job.map(|job| job.seed),
        "rule": caught.map(|caught| caught.problem.name()),
        "seen": caught.map(|caught| caught.problem.says()),
        "named": bug_event.map(|bug_event| &bug_event.caption),
        "namedStepsBefore": bug_event.map(|bug_event| bug_event.steps_before),
    })
}
