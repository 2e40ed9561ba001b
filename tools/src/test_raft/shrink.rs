//! Makes the plan of a failed run smaller, as long as it fails in the same way.

use super::plan::{Action, Kind, Plan, Trigger, fault_kinds};
use super::run::{Run, Setup};
use super::workers::Workers;
use flotilla_core::trace::FaultKind;
use indicatif::ProgressBar;
use std::time::{Duration, Instant};

const TIME_LIMIT: Duration = Duration::from_secs(15);
/// How many other seeds a smaller plan is tried with. Removing a fault shifts what follows, so a
/// smaller plan may fail only with other timeouts.
const OTHER_SEEDS: u64 = 12;

struct Shrinker<'a, 'p> {
    workers: &'a mut Workers<'p>,
    setup: &'a Setup,
    bar: &'a ProgressBar,
    deadline: Instant,
    best: Run,
}

/// Returns the smallest failing run that it finds, and whether shrinking finished in time.
pub fn shrink(workers: &mut Workers, setup: &Setup, bar: &ProgressBar, failed: Run) -> (Run, bool) {
    let deadline = Instant::now() + TIME_LIMIT;
    let mut shrinker = Shrinker {
        workers,
        setup,
        bar,
        deadline,
        best: failed,
    };

    shrinker.adopt(without_later_actions(&shrinker.best));
    while shrinker.adopt(without_a_kind(&shrinker.best.plan)) {}

    loop {
        shrinker.remove_parts();
        let simplifications = [
            with_one_delay,
            with_fewer_servers,
            with_other_seeds,
            with_less_time,
        ];
        let mut is_smaller = false;
        for simplify in simplifications {
            while shrinker.adopt(simplify(&shrinker.best.plan)) {
                is_smaller = true;
            }
        }
        if !is_smaller {
            return (shrinker.best, Instant::now() < deadline);
        }
    }
}

impl Shrinker<'_, '_> {
    /// Takes the first plan that still fails. Returns its index.
    fn adopt_first(&mut self, plans: &[Plan]) -> Option<usize> {
        let actions = self.best.plan.actions.len();
        self.bar
            .set_message(format!("Shrinking the run: {actions} actions"));
        let deadline = self.deadline;
        let failed = &self.best.failed;
        let plan = |index: usize| {
            if Instant::now() >= deadline {
                return None;
            }
            plans.get(index).cloned()
        };
        let found = self.workers.first(self.setup, plan, |run| {
            run.as_ref().is_ok_and(|run| run.failed == *failed)
        });
        let (index, run) = found?;
        self.best = run.ok()?;
        Some(index)
    }

    fn adopt(&mut self, plans: Vec<Plan>) -> bool {
        self.adopt_first(&plans).is_some()
    }

    /// Removes halves, then quarters, and at last single actions.
    fn remove_parts(&mut self) {
        let mut size = self.best.plan.actions.len().div_ceil(2).max(1);
        let mut first = 0;
        let mut is_smaller = false;
        loop {
            let plan = &self.best.plan;
            let starts = (first..plan.actions.len()).step_by(size);
            let plans = Vec::from_iter(
                starts.map(|start| without(plan, |index| (start..start + size).contains(&index))),
            );
            match self.adopt_first(&plans) {
                Some(index) => (first, is_smaller) = (first + index * size, true),
                None if size == 1 && !is_smaller => return,
                None => (size, first, is_smaller) = (size.div_ceil(2), 0, false),
            }
        }
    }
}

fn without(plan: &Plan, is_removed: impl Fn(usize) -> bool) -> Plan {
    let kept = plan
        .actions
        .iter()
        .enumerate()
        .filter(|(index, _)| !is_removed(*index));
    let actions = kept.map(|(_, action)| action.clone()).collect();
    Plan {
        actions,
        ..plan.clone()
    }
}

/// Those of `plans` that differ from `plan`.
fn changed(plan: &Plan, plans: impl IntoIterator<Item = Plan>) -> Vec<Plan> {
    plans.into_iter().filter(|other| other != plan).collect()
}

/// Returns the plan without the actions after the failure. It leaves time for a smaller plan to
/// fail a little later.
fn without_later_actions(run: &Run) -> Vec<Plan> {
    let plan = &run.plan;
    let end = run.lines.last().map_or(0, |line| line.at.0 / 1_000);
    let until = plan.until.min(end + 2 * plan.unit.unwrap_or(0));
    let shorter = without(plan, |index| plan.actions[index].at > end);
    changed(plan, [Plan { until, ..shorter }])
}

/// Returns plans that each lack one kind of action. A flaky network goes first, because it explains
/// a failure least.
fn without_a_kind(plan: &Plan) -> Vec<Plan> {
    let kinds = [FaultKind::Flaky]
        .into_iter()
        .chain(fault_kinds().filter(|kind| *kind != FaultKind::Flaky));
    let plans = kinds
        .map(Kind::Fault)
        .chain([Kind::Command])
        .map(|kind| without(plan, |index| plan.actions[index].kind == kind));
    changed(plan, plans)
}

/// Returns plans that each have one late message instead of a flaky network.
fn with_one_delay(plan: &Plan) -> Vec<Plan> {
    let is_flaky = |action: &Action| action.kind == Kind::Fault(FaultKind::Flaky);
    let Some(index) = plan.actions.iter().position(is_flaky) else {
        return Vec::new();
    };
    let Some(unit) = plan.unit else {
        return Vec::new();
    };

    let at = plan.actions[index].at;
    let mut plans = Vec::new();
    for after in [Trigger::Election, Trigger::Append, Trigger::Commit].map(Some) {
        // Try a short and a long delay, from the triggering server (offset 0) to the next one and
        // back.
        for (on, span) in [
            ([0, 1], unit / 8),
            ([0, 1], unit),
            ([1, 0], unit / 8),
            ([1, 0], unit),
        ] {
            let mut simpler = plan.clone();
            simpler.actions[index] = Action {
                at,
                kind: Kind::Fault(FaultKind::Delay),
                after,
                on: on.into(),
                span: Some(span),
            };
            simpler.actions.retain(|action| !is_flaky(action));
            plans.push(simpler);
        }
    }
    plans
}

/// Returns plans with fewer servers in the cluster, or in one fault.
fn with_fewer_servers(plan: &Plan) -> Vec<Plan> {
    let mut plans = Vec::new();
    if plan.servers > 3 {
        plans.extend(seeds(&Plan {
            servers: 3,
            ..plan.clone()
        }));
    }
    for (index, action) in plan.actions.iter().enumerate() {
        let is_group = matches!(
            action.kind,
            Kind::Fault(FaultKind::Crash | FaultKind::Partition)
        ) && action.on.len() > 1;
        if !is_group {
            continue;
        }
        for member in 0..action.on.len() {
            let mut smaller = plan.clone();
            smaller.actions[index].on.remove(member);
            plans.push(smaller);
        }
    }
    plans
}

fn seeds(plan: &Plan) -> impl Iterator<Item = Plan> + use<> {
    let plan = plan.clone();
    (0..=OTHER_SEEDS).map(move |step| Plan {
        seed: plan.seed.wrapping_add(step),
        ..plan.clone()
    })
}

/// Returns plans that each lack one fault, with several seeds.
fn with_other_seeds(plan: &Plan) -> Vec<Plan> {
    let faults = (0..plan.actions.len())
        .filter(|index| plan.faults() > 2 && plan.actions[*index].kind != Kind::Command);
    let mut plans =
        Vec::from_iter(faults.flat_map(|fault| seeds(&without(plan, |index| index == fault))));
    plans.sort_by_key(|plan| plan.seed);
    plans
}

/// Returns plans with a shorter wait before an action, a shorter fault, or an earlier end of all
/// faults.
fn with_less_time(plan: &Plan) -> Vec<Plan> {
    let min_saving = plan.unit.unwrap_or(0) / 4;
    let mut plans = Vec::new();
    let times = Vec::from_iter(
        plan.actions
            .iter()
            .map(|action| action.at)
            .chain([plan.until]),
    );
    for (index, at) in times.iter().enumerate() {
        let wait = at.saturating_sub(index.checked_sub(1).map_or(0, |before| times[before]));
        for saved in [wait, wait * 3 / 4, wait / 2, wait / 4]
            .into_iter()
            .filter(|saved| *saved > min_saving)
        {
            let mut earlier = plan.clone();
            for action in &mut earlier.actions[index..] {
                action.at = action.at.saturating_sub(saved);
            }
            earlier.until = earlier.until.saturating_sub(saved);
            plans.push(earlier);
        }
    }

    for (index, action) in plan.actions.iter().enumerate() {
        if let Some(span) = action.span.filter(|span| span / 2 > min_saving) {
            let mut shorter = plan.clone();
            shorter.actions[index].span = Some(span / 2);
            plans.push(shorter);
        }
    }
    changed(plan, plans)
}
