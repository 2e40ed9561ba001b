//! Continues a failed run until the failure does harm: it breaks a guarantee of Raft, or a client
//! gets a wrong answer.
//!
//! Most checks fail long before that, such as when a vote is not on the disk. That suits a sweep,
//! but doesn't show a learner why the rule matters. Only the playground's checks run here, so the
//! playground can show whatever is found.

use crate::{Check, Checker, Violation};
use flotilla_sim::{FaultyRun, Observer, Scenario, World};
use flotilla_types::{Duration, Instant};
use std::sync::Arc;

/// How often a run is continued from its failure, each time with other faults.
const CONTINUATIONS: u64 = 12;
/// A continuation ends after this time, or after this number of steps.
const MAX_TIME: Duration = Duration::secs(10);
const MAX_STEPS: u64 = 15_000;

/// Takes a new `run` to its failure at `failed_at`, and continues it. Returns the scenario of the
/// first continuation that does harm.
#[must_use]
pub fn continue_to_harm(mut run: FaultyRun, failed_at: Instant) -> Option<Scenario> {
    let mut checker = Checker::default();
    follow(&mut run, &mut checker, failed_at, u64::MAX);

    (0..CONTINUATIONS).find_map(|number| {
        let mut run = run.clone();
        let mut checker = checker.clone();
        if number > 0 {
            run.vary_faults(number);
        }
        follow(&mut run, &mut checker, failed_at + MAX_TIME, MAX_STEPS);

        let end = first_harm(&checker)?.time;
        let mut scenario = Scenario::clone(run.world().scenario());
        scenario.actions.retain(|timed| timed.at <= end);
        scenario.end = end + Duration::millis(100);
        Some(scenario)
    })
}

/// Takes steps until the first harm, the time `until`, or `max_steps`.
fn follow(run: &mut FaultyRun, checker: &mut Checker, until: Instant, max_steps: u64) {
    for _ in 0..max_steps {
        let goes_on = run.world().now() < until && first_harm(checker).is_none();
        let Some(step) = goes_on.then(|| run.step()).flatten() else {
            return;
        };
        checker.observe(run.world(), &step);
    }
}

/// Runs a scenario to its end, whichever checks fail.
#[must_use]
pub fn check_to_end(scenario: &Scenario) -> Checker {
    let mut world = World::new(Arc::new(scenario.clone()));
    let mut checker = Checker::default();
    while world.next_time().is_some_and(|next| next <= scenario.end)
        && let Some(step) = world.step()
    {
        checker.observe(&world, &step);
    }
    checker
}

/// Returns the first broken guarantee or wrong answer that a checker has seen.
#[must_use]
pub fn first_harm(checker: &Checker) -> Option<&Violation> {
    checker.violations().iter().find(|seen| is_harm(seen.check))
}

fn is_harm(check: Check) -> bool {
    matches!(
        check,
        // These are the guarantees in figure 3 of the paper.
        Check::ElectionSafety
            | Check::LeaderAppendOnly
            | Check::LogMatching
            | Check::LeaderCompleteness
            | Check::StateMachineSafety
            // These are what sections 2 and 8 promise to clients.
            | Check::ReplicasAgree
            | Check::ExactlyOnce
            | Check::FreshReads
            | Check::Linearizable
            | Check::RepliesAreRight
    )
}
