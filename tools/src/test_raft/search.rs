//! The stages of `test-raft`: runs without faults, one run twice to test that the program is
//! repeatable, the search for a failure, and shrinking.

use super::args::TestRaftArgs;
use super::baseline::{self, Baseline};
use super::plan::{Choices, Kind, Plan};
use super::process::Program;
use super::process_tree::TempDirectory;
use super::report::{Outcome, Report, Shrunk};
use super::run::{Run, Setup};
use super::shrink::shrink;
use super::workers::Workers;
use crate::file::{self, Input};
use anyhow::{Context, Result, bail};
use flotilla_core::trace::{HANGS, Trace};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::{Duration, Instant};

/// The default duration of the search.
const DEFAULT_SECONDS: u32 = 60;
/// How often a shrunk failure is tried with new processes.
pub const REPEATS: usize = 3;

struct Search<'a> {
    args: &'a TestRaftArgs,
    workers: Workers<'a>,
    report: Report<'a>,
    began: Instant,
}

/// Goes through all stages and prints the report. Returns false if a run fails.
pub fn run(args: &TestRaftArgs) -> Result<bool> {
    let mut outcome = Outcome::default();
    let again = args
        .again
        .as_deref()
        .map(|path| plan_in(path, args, &mut outcome))
        .transpose()?;
    let temp_dir = TempDirectory::new().context("can't create a temporary directory")?;
    let program = Program::new(&args.program);
    let mut search = Search {
        args,
        workers: Workers::new(&program, args.jobs, temp_dir.path()),
        report: Report::new(args),
        began: Instant::now(),
    };

    let (baseline, mut failed) = Baseline::measure(args, &mut search.workers)?;
    search.report.baseline(&baseline);
    if failed.is_none() {
        let choices = baseline.choices(args);
        let first = again
            .clone()
            .unwrap_or_else(|| Plan::draw(args.seed.into(), &choices));
        failed = search.run_twice(&baseline, first, &mut outcome)?;
        if failed.is_some() {
            outcome.runs = 1;
        } else {
            if again.is_some() {
                search.report.passes_now();
                outcome.passes_now = true;
            }
            (outcome.runs, failed) = search.find_failure(&baseline.setup, &choices)?;
        }
    }

    outcome.seen.add(&search.workers.seen);
    outcome.took = search.began.elapsed();
    outcome.failure = failed.map(|run| search.shrink(&baseline.setup, run));
    search.report.finish(&baseline, &outcome)?;
    Ok(outcome.failure.is_none())
}

fn plan_in(path: &Path, args: &TestRaftArgs, outcome: &mut Outcome) -> Result<Plan> {
    let context = || format!("can't repeat the run in {}", path.display());
    let trace = Trace::read_header(&file::read(path, Input::TraceHeader)?).with_context(context)?;
    if let Some(doubt) = trace.warnings().first_doubt() {
        bail!("{}: {doubt}", context());
    }
    outcome.seen.warnings.add_all(trace.warnings());
    let json = trace.header().plan.as_ref();
    let json =
        json.context("it has no plan, because test-raft did not write it. Check it with --trace");
    let mut plan = json
        .and_then(|json| Plan::read(json.text()))
        .with_context(context)?;
    plan.actions
        .retain(|action| !matches!(action.kind, Kind::Fault(kind) if args.omits_fault(kind)));
    Ok(plan)
}

impl Search<'_> {
    /// Runs `plan` twice, reports a difference, and returns a run that failed, if any. The second
    /// has new processes, which also shows whether a reused process keeps state between runs.
    fn run_twice(
        &mut self,
        baseline: &Baseline,
        plan: Plan,
        outcome: &mut Outcome,
    ) -> Result<Option<Run>> {
        let setup = &baseline.setup;
        let first = self.workers.run(setup, plan.clone())?;
        if first.failed.as_deref() == Some(HANGS) {
            return Ok(Some(first));
        }
        let second = self.workers.run_in_new_processes(setup, plan)?;
        if self.args.again.is_some() {
            outcome.missed_actions = first.missed_actions();
        }
        outcome.difference = baseline::difference(&first, &second);
        if let Some(lines) = &outcome.difference {
            self.report.difference(lines, baseline);
        }
        Ok([first, second].into_iter().find(|run| run.failed.is_some()))
    }

    /// Tries random plans until one fails or a limit is reached. Returns the number of runs, and
    /// the failed one.
    fn find_failure(&mut self, setup: &Setup, choices: &Choices) -> Result<(u64, Option<Run>)> {
        let args = self.args;
        let began = self.began;
        let bar = self.report.bar();
        let seconds = args
            .seconds
            .or(args.runs.is_none().then_some(DEFAULT_SECONDS));

        let plan = |index: usize| {
            let has_runs = args.runs.is_none_or(|runs| index < runs as usize);
            let has_time =
                seconds.is_none_or(|seconds| began.elapsed() < Duration::from_secs(seconds.into()));
            if has_runs && (has_time || index == 0) {
                Some(Plan::draw(u64::from(args.seed) + index as u64, choices))
            } else {
                None
            }
        };

        let completed = AtomicU64::new(0);
        let fails = |run: &Result<Run>| {
            bar.set_message(format!(
                "No failure in {} runs yet",
                completed.fetch_add(1, SeqCst) + 1
            ));
            !run.as_ref().is_ok_and(|run| run.failed.is_none())
        };

        Ok(match self.workers.first(setup, plan, fails) {
            Some((index, run)) => (index as u64 + 1, Some(run?)),
            None => (completed.into_inner(), None),
        })
    }

    fn shrink(&mut self, setup: &Setup, run: Run) -> Shrunk {
        let actions_before = run.plan.actions.len();
        // A hang is not shrunk, because each try would wait for seconds.
        if run.failed.as_deref() == Some(HANGS) {
            return Shrunk {
                run,
                actions_before,
                is_finished: None,
                repeats: None,
            };
        }

        let (run, is_finished) = shrink(&mut self.workers, setup, self.report.bar(), run);

        self.report
            .bar()
            .set_message("Repeating the run with new processes");
        let fails_again = |_: &usize| {
            let again = self.workers.run_in_new_processes(setup, run.plan.clone());
            again.is_ok_and(|again| again.failed == run.failed)
        };
        let repeats = Some((0..REPEATS).filter(fails_again).count());

        Shrunk {
            run,
            actions_before,
            is_finished: Some(is_finished),
            repeats,
        }
    }
}
