//! The checks of a mode: the slow ones that it adds, and its exceptions from the usual ones.

use super::run::Verdict;
use super::verdict::{self, Failure, reasons_not_idle};
use crate::Checker;
use crate::applications::{self, Applications, ScenarioApplications};
use crate::liveness::LivenessChecker;
use crate::liveness_coverage::JudgedTime;
use crate::slow_invariants::NAMES;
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
use flotilla_sim::{Place, RunMode, Scenario, SimEventKind, Step, World};
use flotilla_storage::segment_sequence;
use flotilla_types::{Duration, Instant, Rng};

/// The most steps of a run. Runs that become idle take far fewer steps than this.
const MAX_STEPS: u64 = 400_000;
/// The mean interval between tests for an idle cluster.
pub(super) const IDLE_TEST_INTERVAL: Duration = Duration::millis(500);

#[derive(Clone, Debug)]
pub(crate) struct ModeChecks {
    /// Determines which checks may fail; `None` for a scenario from elsewhere.
    mode: Option<RunMode>,
    /// Whether the slow checks run. The exceptions apply in any case.
    pub has_slow_checks: bool,
    pub max_steps: u64,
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
}

impl ModeChecks {
    /// Sets up the checks for a run. From `calm_from` on, nothing disturbs the cluster.
    pub fn new(scenario: &Scenario, mode: Option<RunMode>, calm_from: Instant) -> ModeChecks {
        // Injected bugs of other subjects turn off what these checks test.
        let may_forget = matches!(
            mode,
            Some(RunMode::Swarm | RunMode::OneBadDisk | RunMode::DisksBeyond)
        );
        let has_guards = scenario.mutants.keeps_guards();
        ModeChecks {
            has_slow_checks: true,
            max_steps: MAX_STEPS,
            idle_test_at: calm_from + IDLE_TEST_INTERVAL,
            true_copies: (may_forget && has_guards).then(TrueCopies::default),
            applications: Applications::of(mode),
            clocks: ClockJumps::default(),
            reference: ReferenceModel::of(scenario),
            liveness: mode
                .filter(|mode| mode.has_lasting_faults())
                .map(|_| Box::new(LivenessChecker::of(scenario))),
            mode,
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
        }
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
        if self.mode == Some(RunMode::Swarm) && makes_disk_forget(world, step) {
            checker.allows_several_histories = true;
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
        {
            return Some(wrong(seen));
        }

        if let Some(data_loss) = &mut self.data_loss {
            let lost = data_loss.observe(world, step);
            if lost.is_some() || data_loss.is_majority_wrong {
                return lost.map(|seen| wrong(("Histories", seen)));
            }
        }

        if let Some(liveness) = &mut self.liveness {
            let unnoticed = liveness.repair.observe(world, step);
            if liveness.repair.is_cache_altered() {
                return unnoticed.map(|seen| wrong(("Repair", seen)));
            }
        }

        let mut violations = checker.violations().iter();
        match violations.find(|seen| !verdict::is_allowed(self.mode, seen.check)) {
            Some(violation) => Some(Failure::CheckFailed(violation.clone())),
            None if !self.has_slow_checks => None,
            None if checker.allows_several_histories => {
                self.server_checks(checker, world, step).map(wrong)
            }
            None => self.slow_checks(checker, world, step).map(wrong),
        }
    }

    /// Runs the slow checks that look at each server alone, and so hold for several histories.
    fn server_checks(
        &mut self,
        checker: &Checker,
        world: &World,
        step: &Step,
    ) -> Option<(&'static str, String)> {
        let results = [
            ("Restart", self.recoverability.observe(world, step, checker)),
            ("Snapshots", self.snapshots.observe(world, step, checker)),
            ("True alerts", self.fallbacks.observe(world, step)),
        ];
        results
            .into_iter()
            .find_map(|(name, seen)| Some((name, seen?)))
    }

    /// Runs the checks that are too slow for every run. Returns the name of the first that
    /// fails, and what it saw.
    fn slow_checks(
        &mut self,
        checker: &Checker,
        world: &World,
        step: &Step,
    ) -> Option<(&'static str, String)> {
        if let Some(applications) = &mut self.applications {
            applications.observe_servers(world, step);
            let is_served = |client| applications::is_served(world, client);
            let pool = world.scenario().clients.pool();
            let traffic = step
                .traffic()
                .filter(|event| !pool.contains(&event.connection));
            if let Err(wrong) = applications.observe(step.time, traffic, is_served) {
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
        (self.server_checks(checker, world, step).or(wrong))
            .or_else(|| self.liveness.as_mut()?.observe(world, step))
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
