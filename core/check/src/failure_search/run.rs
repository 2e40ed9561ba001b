//! One run with all checks, up to its verdict.

use super::Coverage;
use super::verdict::{self, Failure, reasons_not_idle};
use crate::Checker;
use crate::applications::{self, Applications};
use crate::liveness::{LOOK_EVERY, LivenessChecker};
use crate::liveness_coverage::JudgedTime;
use crate::slow_invariants::clock_jumps::ClockJumps;
use crate::slow_invariants::deadlines::DeadlineChecker;
use crate::slow_invariants::disconnected_clients::{self, DisconnectedClients};
use crate::slow_invariants::disk_usage;
use crate::slow_invariants::expiry::Expiry;
use crate::slow_invariants::fallback_alerts::Fallbacks;
use crate::slow_invariants::leases::Leases;
use crate::slow_invariants::majority_data_loss::DataLossChecker;
use crate::slow_invariants::message_durability::DurabilityChecker;
use crate::slow_invariants::reads::Reads;
use crate::slow_invariants::recoverability::RecoverabilityChecker;
use crate::slow_invariants::reference_model::ReferenceModel;
use crate::slow_invariants::rejoin::RejoinChecker;
use crate::slow_invariants::snapshots::Snapshots;
use crate::slow_invariants::terms_and_votes::TermsAndVotes;
use crate::slow_invariants::true_copies::TrueCopies;
use flotilla_replica::Event;
use flotilla_sim::{
    Endurance, FaultyRun, Observer, Place, RunMode, Scenario, SimEventKind, Step, World,
};
use flotilla_storage::segment_sequence;
use flotilla_types::{Duration, Instant, Level, Mutants, Rng};
use std::sync::Arc;

/// The most steps of a run. Runs that become idle take far fewer steps than this.
const MAX_STEPS: u64 = 400_000;
/// The mean interval between tests for an idle cluster.
pub(super) const IDLE_TEST_INTERVAL: Duration = Duration::millis(500);

/// Runs one seed or scenario to a [`Verdict`](super::Verdict).
#[derive(Clone, Debug)]
pub struct CheckedRun {
    run: Run,
    /// Determines which checks may fail; `None` for a scenario from elsewhere.
    mode: Option<RunMode>,
    checker: Checker,
    pub(crate) applications: Option<Applications>,
    clocks: ClockJumps,
    reference: ReferenceModel,
    disconnected: DisconnectedClients,
    recoverability: RecoverabilityChecker,
    snapshots: Snapshots,
    expiry: Expiry,
    fallbacks: Fallbacks,
    /// The check for runs in which a majority loses its data. `None` in other runs, because it
    /// needs memory for each entry.
    data_loss: Option<DataLossChecker>,
    /// The checks for runs in which disks may forget. `None` in other runs, for the same reason.
    true_copies: Option<TrueCopies>,
    rejoin: RejoinChecker,
    liveness: Option<Box<LivenessChecker>>,
    deadlines: DeadlineChecker,
    leases: Leases,
    durability: DurabilityChecker,
    terms: TermsAndVotes,
    reads: Reads,
    coverage: Coverage,
    judged_time: JudgedTime,
    /// Up to when `judged_time` has been counted.
    counted_until: Instant,
    idle_test_at: Instant,
    max_steps: u64,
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
        CheckedRun {
            max_steps: u64::MAX,
            ..CheckedRun::faulty(FaultyRun::endurance(endurance), RunMode::FlakyNetwork)
        }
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
        // Injected bugs of other subjects turn off what these checks test.
        let may_forget = matches!(
            mode,
            Some(RunMode::Swarm | RunMode::OneBadDisk | RunMode::DisksBeyond)
        );
        let has_guards = run.world().scenario().mutants.keeps_guards();
        CheckedRun {
            true_copies: (may_forget && has_guards).then(TrueCopies::default),
            applications: Applications::of(mode),
            clocks: ClockJumps::default(),
            reference: ReferenceModel::of(run.world().scenario()),
            liveness: mode
                .filter(|mode| mode.has_lasting_faults())
                .map(|_| Box::new(LivenessChecker::of(run.world().scenario()))),
            run,
            mode,
            checker: Checker::without_applications(),
            disconnected: DisconnectedClients::default(),
            recoverability: RecoverabilityChecker::default(),
            snapshots: Snapshots::default(),
            expiry: Expiry::default(),
            fallbacks: Fallbacks::default(),
            data_loss: (mode == Some(RunMode::DisksBeyond)).then(DataLossChecker::default),
            rejoin: RejoinChecker::default(),
            deadlines: DeadlineChecker::default(),
            leases: Leases::default(),
            durability: DurabilityChecker::of(mode),
            terms: TermsAndVotes::default(),
            reads: Reads::default(),
            coverage: Coverage::default(),
            judged_time: JudgedTime::default(),
            counted_until: Instant::ZERO,
            idle_test_at: ends + IDLE_TEST_INTERVAL,
            max_steps: MAX_STEPS,
        }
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
        if self.are_faults_over() && self.is_idle_test_due() {
            return self.test_idleness();
        }

        let step = self.run.step()?;
        if self.mode == Some(RunMode::Swarm) && makes_disk_forget(self.run.world(), &step) {
            self.checker.allows_several_histories = true;
        }
        if self.are_invariants_on() {
            self.checker.observe(self.run.world(), &step);
        }
        self.coverage.observe(self.run.world(), &step);
        self.check_invariants(&step);

        if let Some(failure) = self.failure(&step) {
            return Some(Verdict::Failed(failure));
        }
        self.count_judged_time();
        if step.number >= self.max_steps {
            return Some(Verdict::Failed(Failure::TooManySteps {
                steps: step.number,
            }));
        }
        None
    }

    /// Ends the run if the cluster is idle or its time is up. Otherwise schedules the next test.
    fn test_idleness(&mut self) -> Option<Verdict> {
        // Servers of different histories stop, so the cluster may never work again.
        if self.checker.allows_several_histories {
            return Some(Verdict::Passed);
        }

        let unnoticed = self
            .data_loss
            .as_ref()
            .and_then(|data_loss| data_loss.unnoticed(self.world()));
        let mut why = reasons_not_idle(self.world());
        if self.applications.is_some() {
            why.extend(disconnected_clients::left_subscriptions(self.world()));
        }
        if self.liveness.is_some() {
            why.extend(disk_usage::half_stored_snapshots(self.world()));
        }

        let survivable = self.mode.is_none_or(RunMode::is_survivable);
        let end = self.world().scenario().end;
        let over = self.idle_test_at >= end || self.run.next_time().is_none();
        let demanded = (survivable && self.must_become_idle()) || unnoticed.is_some();
        why.extend(unnoticed);
        if why.is_empty() || (over && !demanded) {
            return Some(Verdict::Passed);
        }
        if over {
            let at = self.world().now();
            return Some(Verdict::Failed(Failure::NotIdle { at, why }));
        }

        // At a fixed interval, every test could meet the keep-alive of a client, and never find
        // the cluster idle. So the interval is random.
        let wait = Rng::new(self.idle_test_at.0).between(1, 2 * IDLE_TEST_INTERVAL.0);
        self.idle_test_at = self.idle_test_at + Duration(wait);
        None
    }

    /// Tells whether the usual invariants apply. They don't once a majority has wrong data, or a
    /// cache was altered.
    fn are_invariants_on(&self) -> bool {
        let data_loss = self.data_loss.as_ref();
        let liveness = self.liveness.as_ref();
        let is_majority_wrong = data_loss.is_some_and(|data_loss| data_loss.is_majority_wrong);
        let is_cache_altered = liveness.is_some_and(|liveness| liveness.repair.is_cache_altered());
        !is_majority_wrong && !is_cache_altered
    }

    /// Samples periodically which liveness invariants are judging.
    fn count_judged_time(&mut self) {
        let world = self.run.world();
        let span = world.now().since(self.counted_until);
        if span < LOOK_EVERY {
            return;
        }
        self.counted_until = world.now();

        let are_invariants_on = self.are_invariants_on() && !self.checker.allows_several_histories;
        let time = &mut self.judged_time;
        if let Some(liveness) = &self.liveness {
            liveness.count_judged_time(world, span, time);
        }
        if are_invariants_on {
            self.deadlines
                .count_judged_time(world, &self.clocks, span, time);
            if let Some(applications) = &self.applications {
                applications.count_judged_time(world, span, time);
            }
        }
    }

    fn failure(&mut self, step: &Step) -> Option<Failure> {
        let wrong = |(name, seen)| Failure::Wrong {
            name,
            at: step.time,
            seen,
        };

        if let Some(true_copies) = &mut self.true_copies
            && let Some(seen) = true_copies.observe(self.run.world(), step)
        {
            return Some(wrong(seen));
        }

        if let Some(data_loss) = &mut self.data_loss {
            let lost = data_loss.observe(self.run.world(), step);
            if lost.is_some() || data_loss.is_majority_wrong {
                return lost.map(|seen| wrong(("Histories", seen)));
            }
        }

        if let Some(liveness) = &mut self.liveness {
            let unnoticed = liveness.repair.observe(self.run.world(), step);
            if liveness.repair.is_cache_altered() {
                return unnoticed.map(|seen| wrong(("Repair", seen)));
            }
        }

        let mut violations = self.checker.violations().iter();
        match violations.find(|seen| !verdict::is_allowed(self.mode, seen.check)) {
            Some(violation) => Some(Failure::CheckFailed(violation.clone())),
            None if self.checker.allows_several_histories => self.server_checks(step).map(wrong),
            None => self.slow_checks(step).map(wrong),
        }
    }

    /// Runs the slow checks that look at each server alone, and so hold for several histories.
    fn server_checks(&mut self, step: &Step) -> Option<(&'static str, String)> {
        let world = self.run.world();
        let checker = &self.checker;
        let results = [
            ("Restart", self.recoverability.observe(world, step, checker)),
            ("Snapshots", self.snapshots.observe(world, step, checker)),
            ("True alerts", self.fallbacks.observe(world, step)),
        ];
        results
            .into_iter()
            .find_map(|(name, seen)| Some((name, seen?)))
    }

    /// Runs the checks that are too slow for the playground. Returns the name of the first that
    /// fails, and what it saw.
    fn slow_checks(&mut self, step: &Step) -> Option<(&'static str, String)> {
        let world = self.run.world();
        let checker = &self.checker;
        if let Some(applications) = &mut self.applications {
            applications.observe_servers(world, step);
            let is_served = |client| applications::is_served(world, client);
            if let Err(wrong) = applications.observe(step.time, step.traffic(), is_served) {
                return Some(wrong);
            }
            if let Err(wrong) = applications.check_timeouts(world) {
                return Some(wrong);
            }
            if let Some(wrong) = applications.discovery.observe(world, step) {
                return Some(("Discovery", wrong));
            }
        }

        let is_survivable = self.mode.is_none_or(RunMode::is_survivable);
        let clocks_keep_bound = self.mode != Some(RunMode::ClocksBeyond);
        let is_calm = self.mode == Some(RunMode::Calm);
        let second_history = is_survivable.then(|| verdict::second_history(step));
        let mut calm = None;
        let mut directory = None;
        if is_calm {
            calm = verdict::disturbance(world, step);
            directory = disk_usage::observe(world, step, disk_usage::ENTRY_BYTES, |_| true);
        }

        self.clocks.observe(step);
        let clocks = &self.clocks;
        let leases = self.leases.observe(world, step, clocks);
        let terms = self.terms.observe(world, step);
        let durability = self.durability.observe(world, step, checker);
        let reads = self.reads.observe(world, step);

        let results = [
            ("Contents", self.reference.observe(world, step)),
            ("Departures", self.disconnected.observe(world, step)),
            ("Promises", if is_survivable { durability } else { None }),
            ("Messages", if clocks_keep_bound { terms } else { None }),
            ("Leases", if clocks_keep_bound { leases } else { None }),
            ("Late", self.deadlines.observe(world, step, clocks)),
            ("Reads", if is_survivable { reads } else { None }),
            ("Calm", calm),
            ("True alerts", second_history.flatten()),
            ("Folder", directory),
            ("Expiry", self.expiry.observe(world, step)),
            ("Returns", self.rejoin.observe(world, step)),
        ];
        let wrong = results
            .into_iter()
            .find_map(|(name, seen)| Some((name, seen?)));
        (self.server_checks(step).or(wrong))
            .or_else(|| self.liveness.as_mut()?.observe(self.run.world(), step))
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

    /// Whether all events before the next test have happened.
    fn is_idle_test_due(&self) -> bool {
        let test_at = self.idle_test_at.min(self.world().scenario().end);
        self.run.next_time().is_none_or(|next| next > test_at)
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

    #[must_use]
    pub fn checker(&self) -> &Checker {
        &self.checker
    }
}

/// Tells whether the step takes data from a disk in a way that its server may not notice: it
/// restores an old copy, cuts off a file, or flips a bit in the last write of the log.
fn makes_disk_forget(world: &World, step: &Step) -> bool {
    step.events
        .iter()
        .any(|event| match (event.place, &event.kind) {
            (_, SimEventKind::DiskRestored { .. } | SimEventKind::FileTorn { .. }) => true,
            (Place::Node(node), SimEventKind::BitFlipped { file, offset, .. }) => {
                let mut files = world.node(node).device().disk().files();
                segment_sequence(file).is_some()
                    && files.any(|state| state.info.name == *file && state.last_append <= *offset)
            }
            _ => false,
        })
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

    fn next_time(&self) -> Option<Instant> {
        self.world().next_time()
    }
}
