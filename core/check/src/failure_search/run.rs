//! One run with all checks, up to its verdict.

use super::mode_checks::ModeChecks;
use super::verdict::Failure;
use super::{Comparisons, Coverage};
use crate::liveness::LOOK_EVERY;
use crate::liveness_coverage::JudgedTime;
use crate::{Check, Checker};
use flotilla_replica::Event;
use flotilla_sim::{
    Endurance, FaultyRun, Observer, Place, RunMode, Scenario, SimEventKind, Step, World,
};
use flotilla_types::{Instant, Level, Mutants};
use std::sync::Arc;

/// Runs one seed or scenario to a [`Verdict`](super::Verdict).
#[derive(Clone, Debug)]
pub struct CheckedRun {
    run: Run,
    checker: Checker,
    pub(crate) checks: ModeChecks,
    coverage: Coverage,
    judged_time: JudgedTime,
    /// Up to when `judged_time` has been counted.
    counted_until: Instant,
}

#[derive(Clone, Debug)]
enum Run {
    FaultyRun(Box<FaultyRun>),
    Plain(Box<World>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// All checks passed, and the cluster became idle.
    Passed,
    Failed(Failure),
}

impl CheckedRun {
    /// The run of a mode and a seed, with injected bugs.
    #[must_use]
    pub fn new(mode: RunMode, seed: u64, mutants: Mutants) -> CheckedRun {
        CheckedRun::at_level(mode, seed, mode.level_of(seed), mutants)
    }

    /// See [`FaultyRun::at_level`].
    #[must_use]
    pub fn at_level(mode: RunMode, seed: u64, level: Level, mutants: Mutants) -> CheckedRun {
        CheckedRun::faulty(FaultyRun::at_level(mode, seed, level, mutants), mode)
    }

    /// A run of days, in constant memory.
    #[must_use]
    pub fn enduring(endurance: &Endurance) -> CheckedRun {
        let mut run = CheckedRun::faulty(FaultyRun::endurance(endurance), RunMode::FlakyNetwork);
        run.checks.max_steps = u64::MAX;
        run
    }

    /// Runs a scenario, usually one that a search has found. The cluster has the time between the
    /// last action and the end to become idle. The mode determines which checks may fail.
    #[must_use]
    pub fn replay(scenario: Scenario, mode: Option<RunMode>) -> CheckedRun {
        let last = scenario.actions.last().map(|timed| timed.at);
        let run = Run::Plain(Box::new(World::new(Arc::new(scenario))));
        CheckedRun::of(run, mode, last.unwrap_or(Instant::ZERO))
    }

    /// Checks a run that was drawn in `mode`, and has not begun.
    #[must_use]
    pub fn faulty(run: FaultyRun, mode: RunMode) -> CheckedRun {
        let ends = run.ends();
        CheckedRun::of(Run::FaultyRun(Box::new(run)), Some(mode), ends)
    }

    /// Sets up all checks for `run`. From `ends` on, nothing disturbs the cluster.
    fn of(run: Run, mode: Option<RunMode>, ends: Instant) -> CheckedRun {
        CheckedRun {
            checks: ModeChecks::new(run.world().scenario(), mode, ends),
            run,
            checker: Checker::default(),
            coverage: Coverage::default(),
            judged_time: JudgedTime::default(),
            counted_until: Instant::ZERO,
        }
    }

    /// Lets only the failures of the check with this name count, if one is given. The run goes on
    /// past all others.
    #[must_use]
    pub fn only(mut self, check: Option<&'static str>) -> CheckedRun {
        self.checks.only = check;
        self
    }

    #[must_use]
    pub fn counts_one_check(&self) -> bool {
        self.checks.only.is_some()
    }

    /// Runs at most `max_steps` steps; `None` if there is no verdict yet.
    pub fn run(&mut self, max_steps: u64) -> Option<Verdict> {
        for _ in 0..max_steps {
            if let Some(verdict) = self.step() {
                return Some(verdict);
            }
        }
        None
    }

    pub fn finish(&mut self) -> Verdict {
        loop {
            if let Some(verdict) = self.step() {
                return verdict;
            }
        }
    }

    /// Takes one step, or tests whether the cluster is idle. Returns the verdict once there is one.
    fn step(&mut self) -> Option<Verdict> {
        Some(match self.advance()? {
            // A run that never becomes idle must end, whichever check counts.
            Verdict::Failed(failure) if !self.checks.counts(failure.name()) => Verdict::Passed,
            verdict => verdict,
        })
    }

    fn advance(&mut self) -> Option<Verdict> {
        if self.are_faults_over() && self.checks.is_idle_test_due(self.world()) {
            let must_become_idle = self.must_become_idle();
            return self
                .checks
                .test_idleness(&self.checker, self.run.world(), must_become_idle);
        }

        let step = self.run.step()?;
        self.coverage.observe(self.run.world(), &step);
        if !self.counts_one_check() {
            self.check_invariants(&step);
        }

        if let Some(failure) = self
            .checks
            .observe(&mut self.checker, self.run.world(), &step)
        {
            return Some(Verdict::Failed(failure));
        }
        self.count_judged_time();
        None
    }

    /// Samples periodically which liveness invariants are judging.
    fn count_judged_time(&mut self) {
        let world = self.run.world();
        let span = world.now().since(self.counted_until);
        if span < LOOK_EVERY {
            return;
        }
        self.counted_until = world.now();
        self.checks
            .count_judged_time(&self.checker, world, span, &mut self.judged_time);
    }

    /// Panics if an invariant of a server is broken. The cache is large, so it is checked only when
    /// the server takes a snapshot.
    fn check_invariants(&self, step: &Step) {
        for event in &step.events {
            if let (Place::Node(node), SimEventKind::Replica(event)) = (event.place, &event.kind)
                && let Some(replica) = self.world().node(node).replica()
            {
                replica.check_invariants();
                if let Event::SnapshotTaken { .. } = event {
                    replica.cache().check_invariants();
                }
            }
        }
    }

    /// Whether the cluster must become idle. Random faults are always healed at the end; a scenario
    /// may leave some.
    fn must_become_idle(&self) -> bool {
        match &self.run {
            Run::FaultyRun(_) => true,
            Run::Plain(world) => flotilla_sim::all_faults_undone(world),
        }
    }

    /// Whether all faults and actions are over.
    fn are_faults_over(&self) -> bool {
        match &self.run {
            Run::FaultyRun(faulty) => faulty.is_over(),
            Run::Plain(world) => world.actions_done() == world.scenario().actions.len(),
        }
    }

    #[must_use]
    pub fn world(&self) -> &World {
        self.run.world()
    }

    #[must_use]
    pub fn coverage(&self) -> &Coverage {
        &self.coverage
    }

    #[must_use]
    pub fn judged_time(&self) -> JudgedTime {
        let mut time = self.judged_time.clone();
        time.set_run_length(self.counted_until.since(Instant::ZERO));
        time
    }

    /// Returns how many comparisons each check has made.
    #[must_use]
    pub fn comparisons(&self) -> Comparisons {
        let mut all = self.checks.comparisons();
        all.extend(Check::ALL.map(|check| (check.name(), self.checker.compared(check))));
        all.extend(self.judged_time.samples());
        all
    }

    #[must_use]
    pub fn checker(&self) -> &Checker {
        &self.checker
    }
}

impl Run {
    fn world(&self) -> &World {
        match self {
            Run::FaultyRun(faulty) => faulty.world(),
            Run::Plain(world) => world,
        }
    }

    fn step(&mut self) -> Option<Step> {
        match self {
            Run::FaultyRun(faulty) => faulty.step(),
            Run::Plain(world) => world.step(),
        }
    }
}
