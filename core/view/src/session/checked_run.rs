//! Checks the invariants of a run, and keeps what the checker found and knew at each step.
//!
//! Only new steps are checked, so seeking runs no checks and takes half the time. If the whole
//! checker of a past moment is needed, a replay rebuilds it from a checkpoint.

use flotilla_check::{Check, Checker, Violation};
use flotilla_frame::observer::RunObserver;
use flotilla_sim::{
    Checkpoints, ClientEvent, Node, Observer, SimEventKind, Step, StepTimes, Timeline, World,
};
use flotilla_types::NodeId;

#[derive(Debug)]
pub(super) struct CheckedRun {
    /// Whether the scenario's slow check is neither run nor listed.
    pub skips_slow_check: bool,
    latest: Checker,
    /// The latest step that was checked.
    latest_step: u64,
    checkpoints: Checkpoints<Checker>,
    /// The past step that was last asked for, and its checker. The next request is often for a
    /// slightly later step, and can replay from here.
    last_used: PastChecker,
    /// The times at which each invariant's check made a comparison.
    comparisons: Vec<StepTimes>,
    /// Each server whose disk may have lost stored data, and the step from which that holds.
    damaged_disks: Vec<(NodeId, u64)>,
    /// The steps all of whose replies a check has found right.
    confirmed: Vec<u64>,
}

/// The checker as it was after a step.
#[derive(Debug)]
struct PastChecker {
    step: u64,
    checker: Checker,
}

/// The greatest distance between checkpoints, in steps. Checkers take more memory than worlds, and
/// are needed less often.
const MAX_CHECKPOINT_GAP: u64 = 50_000;

/// The checks that judge replies. Both may judge the same one.
const OF_REPLIES: [Check; 2] = [Check::Linearizable, Check::RepliesAreRight];

impl Default for CheckedRun {
    fn default() -> CheckedRun {
        CheckedRun::new(false)
    }
}

impl CheckedRun {
    pub fn new(skips_slow_check: bool) -> CheckedRun {
        let (checker, checks) = if skips_slow_check {
            (Checker::without_slow_check(), Check::ALL.len())
        } else {
            (Checker::default(), Check::ALL.len() + 1)
        };
        CheckedRun {
            skips_slow_check,
            latest: checker.clone(),
            latest_step: 0,
            checkpoints: Checkpoints::new(checker.clone(), MAX_CHECKPOINT_GAP),
            last_used: PastChecker { step: 0, checker },
            comparisons: vec![StepTimes::default(); checks],
            damaged_disks: Vec::new(),
            confirmed: Vec::new(),
        }
    }

    /// Checks a new step; `world` is the state after it.
    pub fn observe(&mut self, world: &World, step: &Step) {
        self.latest_step = step.number;
        let latest = &mut self.latest;
        let judged_before = OF_REPLIES.map(|check| (check, latest.compared(check)));
        let undecided_before = latest.undecided();
        latest.observe(world, step);

        // After a failure, the checks assume that the wrong reply was right, in order to go on. So
        // they confirm nothing from then on.
        let is_reliable = latest.violations().is_empty() && latest.undecided() == undecided_before;
        let has_judged_all = |(check, before): (Check, u64)| {
            let judged = latest.compared(check).saturating_sub(before);
            judged > 0 && judged == replies_in(step)
        };
        if is_reliable && judged_before.into_iter().any(has_judged_all) {
            self.confirmed.push(step.number);
        }
        for (check, times) in Check::of(world.scenario()).zip(&mut self.comparisons) {
            while times.count() < latest.compared(check) {
                times.push(step.time);
            }
        }
        self.checkpoints
            .add(step.number, step.number, || latest.clone());

        for node in world.nodes().iter().map(Node::id) {
            if self.latest.is_disk_damaged(node) && !self.is_disk_damaged(node, step.number) {
                self.damaged_disks.push((node, step.number));
            }
        }
    }

    /// Tells whether the checks of durability have left this server out by `step`.
    pub fn is_disk_damaged(&self, node: NodeId, step: u64) -> bool {
        let mut damaged = self.damaged_disks.iter();
        damaged.any(|(server, since)| *server == node && *since <= step)
    }

    /// Tells whether a check has found every reply of this step right.
    pub fn confirms_replies(&self, step: u64) -> bool {
        self.confirmed.binary_search(&step).is_ok()
    }

    /// Returns the checker as it was after the latest checked step.
    pub fn latest(&self) -> &Checker {
        &self.latest
    }

    pub fn failed_in(&self, step: u64) -> impl DoubleEndedIterator<Item = &Violation> {
        let failures = self.latest.violations().iter();
        failures.filter(move |violation| violation.step == step)
    }

    /// Returns the invariants that had failed after this step, in order of time.
    pub fn violations(&self, step: u64) -> impl Iterator<Item = &Violation> {
        let failures = self.latest.violations().iter();
        failures.take_while(move |violation| violation.step <= step)
    }

    /// Returns how often each invariant had compared something after the last step of `world`.
    pub fn compared(&self, world: &World) -> impl Iterator<Item = (Check, u64)> {
        let now = world.now();
        let counts = self
            .comparisons
            .iter()
            .map(move |times| times.count_until(now));
        Check::of(world.scenario()).zip(counts)
    }

    /// Returns the checker as it was after `step`, which must have been checked.
    pub fn checker_at(&mut self, timeline: &Timeline<RunObserver>, step: u64) -> Checker {
        if step == self.latest_step {
            return self.latest.clone();
        }

        let (mut from, mut checker) = self.checkpoints.before(step);
        if (from..=step).contains(&self.last_used.step) {
            from = self.last_used.step;
            checker = &self.last_used.checker;
        }

        let mut checker = checker.clone();
        timeline.replay(from, step, &mut |world, step| {
            checker.observe(world, step);
            self.checkpoints
                .add(step.number, step.number, || checker.clone());
        });
        self.last_used = PastChecker {
            step,
            checker: checker.clone(),
        };
        checker
    }

    pub fn forget_after(&mut self, timeline: &Timeline<RunObserver>, step: u64) {
        if step < self.latest_step {
            self.latest = self.checker_at(timeline, step);
            self.latest_step = step;
            self.checkpoints.forget_after(step);
            self.damaged_disks.retain(|(_, since)| *since <= step);
            self.confirmed.retain(|confirmed| *confirmed <= step);
            let checks = Check::of(timeline.world().scenario());
            for (check, times) in checks.zip(&mut self.comparisons) {
                times.truncate(self.latest.compared(check));
            }
        }
    }

    /// Thins out the checkpoints. Returns false if nothing is left to save.
    pub fn save_memory(&mut self) -> bool {
        self.checkpoints.spread(self.latest_step)
    }
}

fn replies_in(step: &Step) -> u64 {
    let kinds = step.events.iter().map(|event| &event.kind);
    let replies =
        kinds.filter(|kind| matches!(kind, SimEventKind::Client(ClientEvent::Answered(_))));
    replies.count() as u64
}
