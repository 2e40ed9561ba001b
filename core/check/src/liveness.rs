//! The checks for runs with lasting faults. They demand progress while the faults go on.
//!
//! They don't know which faults were injected. `health.rs` finds a healthy majority in the
//! simulated world itself, and each bound follows from the settings and the links. So less is
//! demanded of a shrunk run that has lost its majority, or its fast links.
//!
//! Each other file is one check. Its `observe` sees every step, and its `look` runs periodically.
//! A liveness invariant also tells whether it [is judging](super::liveness_coverage) at present.
//! Start with `availability.rs`.

mod alerts;
mod availability;
mod catch_up;
mod commits;
mod elections;
mod expired;
mod health;
mod late_writes;
mod membership;
mod overload;
mod repair;
mod retransmission;
#[cfg(test)]
mod tests;
mod writes;

use super::liveness_coverage::JudgedTime;
use super::slow_invariants::disk_usage::DiskUsage;
use flotilla_sim::{Cause, Scenario, Step, World};
use flotilla_types::{Duration, Instant};
use health::Health;

/// The checks of states and deadlines look this often, and after each action. All their bounds are
/// longer.
pub(super) const LOOK_EVERY: Duration = Duration::millis(10);

#[derive(Clone, Debug, Default)]
pub(super) struct LivenessChecker {
    next_look: Instant,
    health: Health,
    availability: availability::AvailabilityChecker,
    retransmission: retransmission::RetransmissionChecker,
    catch_up: catch_up::CatchUp,
    elections: elections::Elections,
    alerts: alerts::Alerts,
    membership: membership::MembershipChecker,
    commits: commits::Commits,
    expired: expired::Expired,
    late_writes: late_writes::LateWrites,
    overload: overload::Overload,
    writes: writes::Writes,
    disk_usage: DiskUsage,
    pub repair: repair::Repair,
}

impl LivenessChecker {
    pub(super) fn of(scenario: &Scenario) -> LivenessChecker {
        LivenessChecker {
            health: Health::of(scenario),
            ..LivenessChecker::default()
        }
    }

    /// The name of the first check that fails, and what it saw.
    pub(super) fn observe(&mut self, world: &World, step: &Step) -> Option<(&'static str, String)> {
        self.health.observe(world, step);
        self.availability.observe(world, step);
        self.writes.observe(world, step);
        self.catch_up.observe(step);
        self.alerts.observe(world, step);
        let wrong = first([
            ("Bounded work", self.retransmission.observe(world, step)),
            ("Folder", self.oversized_directory(world, step)),
            ("Orders", self.membership.observe(world, step)),
            ("Expired keys", self.expired.observe(world, step)),
            ("Late writes", self.late_writes.observe(world, step)),
            ("Overload", self.overload.observe(world, step)),
        ]);
        let is_due = step.time >= self.next_look || matches!(step.cause, Cause::Action(_));
        if wrong.is_some() || !is_due {
            return wrong;
        }
        self.look(world)
    }

    fn oversized_directory(&mut self, world: &World, step: &Step) -> Option<String> {
        let is_bounded = |node| !self.health.hung_snapshots.contains(&node);
        (self.disk_usage).observe(world, step, self.health.largest_entry, is_bounded)
    }

    /// Returns the comparisons of the checks that judge events, and not spans of time.
    pub(super) fn comparisons(&self) -> [(&'static str, u64); 4] {
        [
            ("Bounded work", self.retransmission.compared),
            ("Folder", self.disk_usage.compared),
            ("Expired keys", self.expired.compared),
            ("Late writes", self.late_writes.compared),
        ]
    }

    fn look(&mut self, world: &World) -> Option<(&'static str, String)> {
        self.next_look = world.now() + LOOK_EVERY;
        self.health.look(world);
        let health = &self.health;
        first([
            ("Service", self.availability.look(world, health)),
            ("Writes", self.writes.unserved(world, health)),
            ("Readiness", self.writes.unreported(world, health)),
            ("Catch-up", self.catch_up.look(world, health)),
            ("Elections", self.elections.look(world, health)),
            ("True alerts", self.alerts.look(world, health)),
            ("Stored commit", self.commits.look(world, health)),
        ])
    }

    /// Counts `span` for the liveness invariants that have a subject in this run.
    pub(super) fn count_judged_time(&self, world: &World, span: Duration, time: &mut JudgedTime) {
        let now = world.now();
        let health = &self.health;
        let mut count = |name, is_judging| time.count(span, name, is_judging);
        if self.repair.is_cache_altered() {
            // The other invariants are off from then on.
            count("Repair", self.repair.is_judging(world));
            return;
        }

        count("Service", self.availability.is_judging(world, health));
        count("Catch-up", self.catch_up.is_judging(now, health));
        count("Elections", self.elections.is_judging(world, health));
        count("True alerts", self.alerts.is_judging(now, health));
        count("Stored commit", self.commits.is_judging(now, health));

        if self.writes.has_writers() {
            count("Writes", self.writes.is_judging_service(now, health));
            count("Readiness", self.writes.is_judging_readiness(world, health));
        }
        if self.overload.has_load() {
            count("Overload", self.overload.is_judging(now));
        }
        if self.membership.has_orders() {
            count("Orders", self.membership.is_judging(world));
        }
    }
}

fn first<const N: usize>(
    results: [(&'static str, Option<String>); N],
) -> Option<(&'static str, String)> {
    results
        .into_iter()
        .find_map(|(name, seen)| Some((name, seen?)))
}
