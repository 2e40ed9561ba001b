//! Two branches of a run side by side: where they start to differ, why, and what follows from it.

use super::Session;
use super::branches::Label;
use flotilla_check::Checker;
use flotilla_frame::events::{views, violation};
use flotilla_frame::explain::actions;
use flotilla_frame::frame::node_views;
use flotilla_frame::model::{
    BranchComparison, EventView, OwnAction, ServerDifference, ServerState, SideView, Weight,
};
use flotilla_frame::observer::RunObserver;
use flotilla_frame::settings;
use flotilla_sim::{Branch, Observer, Replay, Step, Timeline, World, branch_point};
use flotilla_types::{ConfigError, Instant, SmallMap};
use std::sync::Arc;

/// How many events of each branch the playground gets.
const MAX_EVENTS: usize = 24;
/// How many events of each branch are compared, from the branch point on.
const MAX_COMPARED: usize = 2_000;

#[derive(Debug)]
pub(super) struct BranchDiff {
    other: Label,
    branches: [Branch; 2],
    at: Instant,
    /// When the branches diverge; none if both are the same.
    branch_point: Option<Instant>,
    /// The current branch and the other.
    sides: [Side; 2],
    done: bool,
}

/// One branch, replayed from the branch point on.
#[derive(Debug)]
struct Side {
    replay: Replay<RunObserver>,
    checker: Checker,
    /// The actions and settings that only this branch has.
    actions: Vec<OwnAction>,
    /// Its events, without messages, disk writes and the like.
    events: Vec<EventView>,
    /// The number of invariants that had failed before the branch point.
    violations: usize,
}

/// Returns the settings and the actions that the other branch does not have.
fn own_changes(own: &Branch, other: &Branch) -> Vec<OwnAction> {
    let changes = settings::differences(other.scenario(), own.scenario());
    let changes = changes.into_iter().map(|change| OwnAction {
        time: 0,
        sentence: format!("{} is {}.", settings::name(&change.path), change.value),
    });
    let actions = own.own_actions(other).into_iter().map(|timed| OwnAction {
        time: timed.at.0,
        sentence: actions::sentence(&timed.action),
    });
    changes.chain(actions).collect()
}

impl Side {
    fn new(replay: Replay<RunObserver>, checker: Checker, actions: Vec<OwnAction>) -> Side {
        Side {
            violations: checker.violations().len(),
            replay,
            checker,
            actions,
            events: Vec::new(),
        }
    }

    /// Simulates at most `max_steps` steps. Returns whether `until` is reached.
    fn run_until(&mut self, until: Instant, max_steps: u64) -> bool {
        for _ in 0..max_steps {
            let Some(step) = self.replay.next_until(until) else {
                return true;
            };
            self.checker.observe(self.replay.world(), &step);
            self.record(&step);
        }
        false
    }

    fn record(&mut self, step: &Step) {
        if self.events.len() < MAX_COMPARED {
            let matters = |event: &EventView| !matches!(event.weight, Weight::Trace);
            self.events.extend(views(step).filter(matters));
        }
    }

    /// Returns the time up to which `events` is complete.
    fn complete_until(&self) -> u64 {
        if self.events.len() < MAX_COMPARED {
            return u64::MAX;
        }
        self.events.last().map_or(u64::MAX, |event| event.time)
    }

    /// Returns the first events that the other branch does not have at any time.
    fn only_here(&self, other: &Side) -> Vec<EventView> {
        let until = self.complete_until().min(other.complete_until());
        let mut unmatched = SmallMap::<_, usize>::new();
        for event in &other.events {
            *unmatched.get_or_default((&event.caption, &event.reason)) += 1;
        }
        let only_here = self.events.iter().filter(|event| {
            match unmatched.get_mut(&(&event.caption, &event.reason)) {
                Some(count) if *count > 0 => {
                    *count -= 1;
                    false
                }
                _ => event.time <= until,
            }
        });
        only_here.take(MAX_EVENTS).cloned().collect()
    }

    fn view(&self, name: &str, other: &Side) -> SideView {
        let violations = self.checker.violations().iter();
        SideView {
            name: name.into(),
            actions: self.actions.clone(),
            events: self.only_here(other),
            violations: violations.skip(self.violations).map(violation).collect(),
        }
    }

    fn servers(&self) -> impl Iterator<Item = (u32, ServerState)> + '_ {
        self.replay.world().nodes().iter().map(|node| {
            let view = node_views::node(self.replay.world(), node);
            let state = ServerState {
                status: view.status,
                role: view.role,
                term: view.term,
                commit: view.commit,
                last: view.last,
                applied: view.applied,
            };
            (view.id, state)
        })
    }
}

impl Session {
    /// Compares the current branch with another at the moment shown. If that is not after the
    /// branch point, nothing differs yet, so they are compared at the latest moment simulated on
    /// either. Simulates at most `max_steps` steps of each in this call, and returns whether the
    /// comparison is complete.
    ///
    /// # Errors
    /// The branch does not exist, or is the current one.
    pub fn compare(&mut self, id: u32, max_steps: u64) -> Result<bool, ConfigError> {
        let branch = self.branches.get(id)?;
        let ours = self.timeline.branch();
        let in_progress = self.branch_diff.take().filter(|in_progress| {
            let is_same = |side: usize, branch: &Branch| {
                Arc::ptr_eq(in_progress.branches[side].scenario(), branch.scenario())
            };
            !in_progress.done && is_same(0, &ours) && is_same(1, &branch.branch)
        });
        let mut comparison = match in_progress {
            Some(in_progress) => in_progress,
            None => {
                let simulated = self.timeline.head().max(branch.head());
                let label = branch.label.clone();
                let theirs = branch.branch.clone();
                let other_start = if self.branches.shares_origin(branch) {
                    None
                } else {
                    Some(self.world_of(branch))
                };
                self.begin_comparison(label, [ours, theirs], other_start, simulated)
            }
        };

        let at = comparison.at;
        comparison.done = true;
        for side in &mut comparison.sides {
            comparison.done &= side.run_until(at, max_steps);
        }
        let done = comparison.done;
        self.branch_diff = Some(comparison);
        Ok(done)
    }

    /// Sets up a replay of each branch from their last common step. `other_start` is the first
    /// world of the other branch, if this timeline can't switch to it.
    fn begin_comparison(
        &mut self,
        other: Label,
        branches: [Branch; 2],
        other_start: Option<World>,
        simulated: Instant,
    ) -> BranchDiff {
        let timeline = &self.timeline;
        let [ours, theirs] = &branches;

        // The time is zero if the branches differ from the start, and `u64::MAX` if they never do.
        let diverges_at = if other_start.is_some() {
            Instant::ZERO
        } else {
            branch_point(ours.scenario(), theirs.scenario()).unwrap_or(Instant::ZERO)
        };
        let branch_point = (diverges_at < Instant(u64::MAX)).then_some(diverges_at);

        let other_replay = match other_start {
            Some(world) => Timeline::of(world, RunObserver::default()).replay_from(0),
            None => timeline.replay_branch(theirs),
        };
        let common = other_replay.world().steps();
        let at = match branch_point {
            // The moment shown is not after the branch point, so compare at the latest one. Allow
            // 1 µs, by which an action is delayed if another step has its time.
            Some(time) if timeline.cursor().0 <= time.0 + 1 => simulated.max(time),
            _ => timeline.cursor(),
        };

        let checker = self.log.checks.checker_at(timeline, common);
        let our_replay = timeline.replay_from(common);
        let sides = [
            Side::new(our_replay, checker.clone(), own_changes(ours, theirs)),
            Side::new(other_replay, checker, own_changes(theirs, ours)),
        ];
        BranchDiff {
            other,
            branches,
            at,
            branch_point,
            sides,
            done: false,
        }
    }

    /// Returns the result of `compare`, or `None` while it is in progress.
    #[must_use]
    pub fn branch_comparison(&self) -> Option<BranchComparison> {
        let comparison = self
            .branch_diff
            .as_ref()
            .filter(|comparison| comparison.done)?;
        let [ours, theirs] = &comparison.sides;
        let pairs = ours.servers().zip(theirs.servers());
        let servers = pairs.map(|((id, ours), (_, theirs))| ServerDifference { id, ours, theirs });
        let fingerprint = |side: &Side| side.replay.world().fingerprint();
        Some(BranchComparison {
            at: comparison.at.0,
            branched_at: comparison.branch_point.map(|time| time.0),
            same: fingerprint(ours) == fingerprint(theirs),
            servers: servers.collect(),
            ours: ours.view(&self.branches.shown().name, theirs),
            theirs: theirs.view(&comparison.other.name, ours),
        })
    }
}

#[cfg(test)]
mod tests;
