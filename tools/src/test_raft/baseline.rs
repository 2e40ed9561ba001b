//! The runs without faults before the search of `test-raft`. They show which fields the program
//! reports, whether it is repeatable, and its unit: the milliseconds until it applies a command.

use super::args::TestRaftArgs;
use super::plan::{Choices, MAX_UNIT, Plan, fault_kinds};
use super::report;
use super::run::{Run, Setup, Traits};
use super::workers::Workers;
use anyhow::{Result, bail, ensure};
use flotilla_core::trace::{Advice, Check, Event, FaultKind, Field, HANGS, Line, Network};

const BASELINE_RUNS: u64 = 5;
/// The shortest unit. A server may start an election at once, but faults must outlast its timeouts.
const MIN_UNIT: u64 = 100;
/// The unit for a program that reports neither commands nor leaders.
const ASSUMED_UNIT: u64 = 500;

pub struct Baseline {
    pub traits: Traits,
    pub advice: Advice,
    /// Whether the first run passed. If it ended early, the program has not shown all its traits.
    pub is_complete: bool,
    pub setup: Setup,
    /// The median time until a command is applied, in the runs without faults.
    pub applied_after: Option<u64>,
    pub elected_after: Option<u64>,
}

impl Baseline {
    /// Measures the program without faults. If one of the runs fails, returns that run too.
    pub fn measure(args: &TestRaftArgs, workers: &mut Workers) -> Result<(Baseline, Option<Run>)> {
        let first = workers.run(&Setup::default(), Plan::without_faults(1))?;
        if !first.traits.has_answered {
            bail!("{}", report::no_answer(&first));
        }

        let mut baseline = Baseline::of(args, &first);
        if first.failed.as_deref() == Some(HANGS) {
            return Ok((baseline, Some(first)));
        }
        ensure!(
            first.failed.is_some() || !baseline.checks().is_empty(),
            "no invariant can be checked. Report `apply` in the answers, even while it is empty, or `term` and `role`: see {}",
            crate::address::protocol()
        );

        let mut applied = Vec::new();
        let mut elected = Vec::new();
        for number in 1..=BASELINE_RUNS {
            let run = workers.run(&baseline.setup, Plan::without_faults(number))?;
            if run.failed.is_some() {
                return Ok((baseline, Some(run)));
            }
            applied.extend(run.first_applied);
            elected.extend(run.first_elected);
        }

        baseline.applied_after = median(applied);
        baseline.elected_after = median(elected);
        Ok((baseline, None))
    }

    fn of(args: &TestRaftArgs, first: &Run) -> Baseline {
        let mut traits = first.traits;
        // A program that never commits may omit `apply` only because it is empty. Assume the field,
        // so that the check of progress runs and reports the problem.
        let never_commits = traits.fields.has(Field::Commit) && !first.seen.coverage.commits;
        if never_commits && first.failed.is_none() && !args.omits_check(Check::Progress) {
            traits.fields = traits.fields.with(Field::Apply);
        }
        traits.fields = traits.fields.with(Field::Command);

        let can_run =
            |check: &Check| !args.omits_check(*check) && check.lacks(traits.fields).count() == 0;
        let setup = Setup {
            checks: Some(Check::ALL.into_iter().filter(can_run).collect()),
            network: match traits.network {
                Network::Any if args.omits_fault(FaultKind::Copy) => Network::NoCopies,
                network => network,
            },
            restarts: traits.stores,
        };

        Baseline {
            traits,
            is_complete: first.failed.is_none(),
            advice: first.advice.clone(),
            setup,
            applied_after: None,
            elected_after: None,
        }
    }

    pub fn checks(&self) -> &[Check] {
        self.setup.checks.as_deref().unwrap_or_default()
    }

    pub fn choices(&self, args: &TestRaftArgs) -> Choices {
        let is_possible = |kind: &FaultKind| {
            !args.omits_fault(*kind)
                && (*kind != FaultKind::Copy || self.setup.network == Network::Any)
        };
        let unit = self
            .applied_after
            .or(self.elected_after)
            .unwrap_or(ASSUMED_UNIT);
        Choices {
            unit: unit.clamp(MIN_UNIT, MAX_UNIT),
            faults: fault_kinds().filter(is_possible).collect(),
            fields: self.traits.fields,
            restarts: self.setup.restarts,
        }
    }
}

fn median(mut times: Vec<u64>) -> Option<u64> {
    times.sort_unstable();
    times.get(times.len() / 2).copied()
}

/// The first lines in which two runs of one plan differ. Notes may differ: they often have the real
/// time.
pub fn difference(one: &Run, other: &Run) -> Option<[String; 2]> {
    let mut ones = without_notes(one);
    let mut others = without_notes(other);
    loop {
        match [ones.next(), others.next()] {
            [None, None] => return None,
            [one, other] if one == other => {}
            lines => {
                let text = |line: Line| line.to_json(&one.plan.nodes());
                return Some(lines.map(|line| line.map_or_else(|| "the run ends".into(), text)));
            }
        }
    }
}

fn without_notes(run: &Run) -> impl Iterator<Item = Line> {
    run.lines.iter().cloned().filter_map(|mut line| {
        match &mut line.event {
            Event::Step(step) if step.is_idle() => return None,
            Event::Step(step) => step.notes.clear(),
            // Ignore the text, which may quote the server's directory, and that differs between
            // runs.
            Event::Failed(verdict) => verdict.says = None,
            Event::Fault(_) => {}
        }
        Some(line)
    })
}
