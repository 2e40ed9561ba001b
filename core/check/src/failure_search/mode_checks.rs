//! The checks of a mode: the slow ones that it adds, and its exceptions from the usual ones.

use super::bad_disks::BadDisks;
use super::run::Verdict;
use super::verdict::{self, Failure, PROGRESS, REST, reasons_not_idle};
use crate::Checker;
use crate::applications::{self, Applications, ScenarioApplications};
use crate::comparisons::Comparisons;
use crate::liveness::LivenessChecker;
use crate::liveness_coverage::JudgedTime;
use crate::slow_invariants::NAMES;
use crate::slow_invariants::clock_jumps::ClockJumps;
use crate::slow_invariants::deadlines::DeadlineChecker;
use crate::slow_invariants::disconnected_clients::{self, DisconnectedClients};
use crate::slow_invariants::disk_usage::{self, DiskUsage, ENTRY_BYTES};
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
use flotilla_sim::{Checks, RunMode, Scenario, Step, World};
use flotilla_types::{Duration, Instant, List, Rng};

/// The most steps of a run. Runs that become idle take far fewer steps than this.
const MAX_STEPS: u64 = 400_000;
/// The mean interval between tests for an idle cluster.
pub(super) const IDLE_TEST_INTERVAL: Duration = Duration::millis(500);

/// The name of a slow check that has failed, and what it saw.
type Wrong = (&'static str, String);

#[derive(Clone, Debug)]
pub(crate) struct ModeChecks {
    /// Determines which checks may fail; `None` for a scenario from elsewhere.
    mode: Option<RunMode>,
    checks: Checks,
    bad_disks: BadDisks,
    /// Whether the slow checks run. The exceptions apply in any case.
    pub has_slow_checks: bool,
    /// The only check whose failures count, if there is one. The applications' checks report one
    /// failure in a step, and so do those of liveness, so they can still hide each other.
    pub only: Option<&'static str>,
    pub max_steps: u64,
    /// The comparisons of the checks that have no state of their own.
    compared: Comparisons,
    idle_test_at: Instant,
    pub applications: Option<Applications>,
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
    disk_usage: DiskUsage,
}

impl ModeChecks {
    /// Sets up the checks for a run. From `calm_from` on, nothing disturbs the cluster.
    pub fn new(scenario: &Scenario, mode: Option<RunMode>, calm_from: Instant) -> ModeChecks {
        let checks = mode.map_or(Checks::All, RunMode::checks);
        let may_forget = !matches!(checks, Checks::All | Checks::WithoutLeases);
        // Some injected bugs turn off what `TrueCopies` tests.
        let has_guards = scenario.mutants.keeps_guards();
        ModeChecks {
            has_slow_checks: true,
            only: None,
            max_steps: MAX_STEPS,
            compared: Comparisons::default(),
            idle_test_at: calm_from + IDLE_TEST_INTERVAL,
            true_copies: (may_forget && has_guards).then(TrueCopies::default),
            applications: Applications::of(mode),
            clocks: ClockJumps::default(),
            reference: ReferenceModel::of(scenario),
            liveness: mode
                .filter(|mode| mode.has_lasting_faults())
                .map(|_| Box::new(LivenessChecker::of(scenario))),
            mode,
            checks,
            bad_disks: BadDisks::default(),
            disconnected: DisconnectedClients::default(),
            recoverability: RecoverabilityChecker::default(),
            snapshots: Snapshots::default(),
            expiry: Expiry::default(),
            fallbacks: Fallbacks::default(),
            data_loss: (checks == Checks::WithoutDurability).then(DataLossChecker::default),
            rejoin: RejoinChecker::default(),
            deadlines: DeadlineChecker::default(),
            leases: Leases::default(),
            durability: DurabilityChecker::of(mode),
            terms: TermsAndVotes::default(),
            reads: Reads::default(),
            disk_usage: DiskUsage::default(),
        }
    }

    /// Tells whether a failure of the check with this name ends the run.
    pub fn counts(&self, name: &str) -> bool {
        self.only.is_none_or(|only| only == name)
    }

    /// Returns the comparisons of the slow checks, apart from the samples of judged time.
    pub fn comparisons(&self) -> Comparisons {
        let mut all = self.compared.clone();
        all.extend([
            ("Contents", self.reference.comparisons()),
            ("Departures", self.disconnected.compared),
            ("Expiry", self.expiry.compared),
            ("Folder", self.disk_usage.compared),
            ("Leases", self.leases.compared),
            ("Messages", self.terms.compared),
            ("Promises", self.durability.compared),
            ("Reads", self.reads.compared),
            ("Restart", self.recoverability.compared),
            ("Returns", self.rejoin.compared),
            ("Snapshots", self.snapshots.compared),
            ("True alerts", self.fallbacks.compared),
        ]);

        if let Some(data_loss) = &self.data_loss {
            all.count("Histories", data_loss.compared);
        }
        if let Some(true_copies) = &self.true_copies {
            all.add(&true_copies.compared);
        }
        if let Some(applications) = &self.applications {
            all.add(&applications.compared);
        }
        if let Some(liveness) = &self.liveness {
            all.extend(liveness.comparisons());
        }
        all
    }

    /// Checks a step, with the usual checks of `checker` too. Returns the first failure.
    pub fn observe(
        &mut self,
        checker: &mut Checker,
        world: &World,
        step: &Step,
    ) -> Option<Failure> {
        if step.number == 1 {
            // The checks of applications here are stricter.
            checker.applications = ScenarioApplications::ended();
        }
        if self.checks == Checks::UntilDisksExceedGuarantee
            && self.bad_disks.exceed_guarantee(world, step)
        {
            checker.allows_several_histories = true;
        }
        if self.only.is_some() {
            // The checker keeps only so many violations, and the earlier ones have not counted.
            checker.violations = List::default();
        }
        if self.are_invariants_on() {
            checker.check_step(world, step);
        }

        let steps = step.number;
        let too_many = (steps >= self.max_steps).then_some(Failure::TooManySteps { steps });
        self.failure(checker, world, step).or(too_many)
    }

    /// Starts the tests for an idle cluster again, because something has disturbed it.
    pub fn await_idleness(&mut self, calm_from: Instant) {
        self.idle_test_at = calm_from + IDLE_TEST_INTERVAL;
    }

    /// Whether all events before the next test have happened.
    pub fn is_idle_test_due(&self, world: &World) -> bool {
        let test_at = self.idle_test_at.min(world.scenario().end);
        world.next_time().is_none_or(|next| next > test_at)
    }

    /// Ends the run if the cluster is idle or its time is up. Otherwise schedules the next test.
    pub fn test_idleness(
        &mut self,
        checker: &Checker,
        world: &World,
        must_become_idle: bool,
    ) -> Option<Verdict> {
        // Servers of different histories stop, so the cluster may never work again.
        if checker.allows_several_histories {
            return Some(Verdict::Passed);
        }

        let unnoticed = self
            .data_loss
            .as_ref()
            .and_then(|data_loss| data_loss.unnoticed(world));
        let mut why = reasons_not_idle(world);
        if self.applications.is_some() {
            why.extend(disconnected_clients::left_subscriptions(world));
        }
        if self.liveness.is_some() {
            why.extend(disk_usage::half_stored_snapshots(world));
        }

        let survivable = self.mode.is_none_or(RunMode::is_survivable);
        let end = world.scenario().end;
        let over = self.idle_test_at >= end || world.next_time().is_none();
        let demanded = (survivable && must_become_idle) || unnoticed.is_some();
        why.extend(unnoticed);
        if why.is_empty() || (over && !demanded) {
            self.compared
                .extend([(PROGRESS, demanded.into()), (REST, 1)]);
            return Some(Verdict::Passed);
        }
        if over {
            return Some(Verdict::Failed(Failure::NotIdle {
                at: world.now(),
                step: world.steps(),
                why,
            }));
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

    /// Counts `span` for the liveness invariants that are judging.
    pub fn count_judged_time(
        &self,
        checker: &Checker,
        world: &World,
        span: Duration,
        time: &mut JudgedTime,
    ) {
        let are_invariants_on = self.are_invariants_on() && !checker.allows_several_histories;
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

    fn failure(&mut self, checker: &Checker, world: &World, step: &Step) -> Option<Failure> {
        let wrong = |(name, seen)| {
            debug_assert!(NAMES.contains(&name), "no scenario can name {name}");
            Failure::Wrong {
                name,
                at: step.time,
                step: step.number,
                seen,
            }
        };

        if self.has_slow_checks
            && let Some(true_copies) = &mut self.true_copies
            && let Some(seen) = true_copies.observe(world, step)
            && self.counts(seen.0)
        {
            return Some(wrong(seen));
        }

        if let Some(data_loss) = &mut self.data_loss {
            let lost = data_loss.observe(world, step);
            let lost = lost.filter(|_| self.only.is_none_or(|only| only == "Histories"));
            if lost.is_some() || data_loss.is_majority_wrong {
                return lost.map(|seen| wrong(("Histories", seen)));
            }
        }

        if let Some(liveness) = &mut self.liveness {
            let unnoticed = liveness.repair.observe(world, step);
            if liveness.repair.is_cache_altered() {
                let unnoticed = unnoticed.filter(|_| self.counts("Repair"));
                return unnoticed.map(|seen| wrong(("Repair", seen)));
            }
        }

        let mut violations = checker.violations().iter();
        let counts = |check| !verdict::is_allowed(self.checks, check) && self.counts(check.name());
        match violations.find(|seen| counts(seen.check)) {
            Some(violation) => Some(Failure::CheckFailed(violation.clone())),
            None if !self.has_slow_checks => None,
            None if self.only.is_some_and(|only| !NAMES.contains(&only)) => None,
            None if checker.allows_several_histories => {
                self.server_checks(checker, world, step).map(wrong)
            }
            None => self.slow_checks(checker, world, step).map(wrong),
        }
    }

    /// Runs one slow check, if it `holds` in this mode and its failures count.
    fn run(
        &mut self,
        name: &'static str,
        holds: bool,
        check: impl FnOnce(&mut ModeChecks) -> Option<String>,
    ) -> Option<Wrong> {
        if !holds || !self.counts(name) {
            return None;
        }
        Some((name, check(self)?))
    }

    /// Runs the slow checks that look at each server alone, and so hold for several histories.
    fn server_checks(&mut self, checker: &Checker, world: &World, step: &Step) -> Option<Wrong> {
        #[rustfmt::skip]
        let results = [
            self.run("Restart", true, |all| all.recoverability.observe(world, step, checker)),
            self.run("Snapshots", true, |all| all.snapshots.observe(world, step, checker)),
            self.run("True alerts", true, |all| all.fallbacks.observe(world, step)),
        ];
        results.into_iter().flatten().next()
    }

    fn application_checks(&mut self, world: &World, step: &Step) -> Result<(), Wrong> {
        let Some(applications) = &mut self.applications else {
            return Ok(());
        };
        applications.observe_servers(world, step);
        let is_served = |client| applications::is_served(world, client);
        let pool = world.scenario().clients.pool();
        let traffic = step.traffic();
        let traffic = traffic.filter(|event| !pool.contains(&event.connection));
        applications.observe(step.time, traffic, is_served)?;
        applications.check_timeouts(world)?;
        match applications.discovery.observe(world, step) {
            Some(seen) => Err(("Discovery", seen)),
            None => Ok(()),
        }
    }

    /// Runs the checks that are too slow for every run. Returns the first that fails.
    fn slow_checks(&mut self, checker: &Checker, world: &World, step: &Step) -> Option<Wrong> {
        if let Err(wrong) = self.application_checks(world, step)
            && self.counts(wrong.0)
        {
            return Some(wrong);
        }

        let is_survivable = self.mode.is_none_or(RunMode::is_survivable);
        let clocks_keep_bound = self.checks != Checks::WithoutLeases;
        let is_calm = (self.mode).is_some_and(|mode| !mode.has_faults() && mode.has_workloads());
        if is_calm {
            self.compared.count("Calm", verdict::ended_operations(step));
        }
        self.clocks.observe(step);

        #[rustfmt::skip]
        let results = [
            self.server_checks(checker, world, step),
            self.run("Contents", true, |all| all.reference.observe(world, step)),
            self.run("Departures", true, |all| all.disconnected.observe(world, step)),
            self.run("Promises", is_survivable, |all| all.durability.observe(world, step, checker)),
            self.run("Messages", clocks_keep_bound, |all| all.terms.observe(world, step)),
            self.run("Leases", clocks_keep_bound, |all| all.leases.observe(world, step, &all.clocks)),
            self.run("Late", true, |all| all.deadlines.observe(world, step, &all.clocks)),
            self.run("Reads", is_survivable, |all| all.reads.observe(world, step)),
            self.run("Calm", is_calm, |_| verdict::disturbance(world, step)),
            self.run("True alerts", is_survivable, |_| verdict::second_history(step)),
            self.run("Folder", is_calm, |all| all.disk_usage.observe(world, step, ENTRY_BYTES, |_| true)),
            self.run("Expiry", true, |all| all.expiry.observe(world, step)),
            self.run("Returns", true, |all| all.rejoin.observe(world, step)),
        ];
        results.into_iter().flatten().next().or_else(|| {
            let wrong = self.liveness.as_mut()?.observe(world, step);
            wrong.filter(|(name, _)| self.counts(name))
        })
    }
}
