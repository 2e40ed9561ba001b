//! Time travel: any moment of a run, from the nearest checkpoint by a short replay.
//!
//! The cursor is a time and may lie between two steps: everything up to it has happened. Going back
//! keeps the explored future, because it will happen again. A new action discards it.
//!
//! Once memory must be saved, checkpoints stay close together only near the moment shown and near
//! the latest one (`checkpoints.rs`). Reaching a distant moment may then need a long replay, which
//! [`Timeline::go_towards`] splits into parts.

pub(crate) mod branch;
mod checkpoints;
mod times;

use super::disk::SimDisk;
use super::replay::Recording;
use super::scenario::{Action, Scenario, TimedAction, bounds, check_counts, count_operations};
use super::world::World;
use super::world::step::{SimEventKind, Step};
use branch::{Branch, branch_point};
pub use checkpoints::Checkpoints;
use flotilla_types::{ConfigError, Instant};
use std::sync::Arc;
pub use times::StepTimes;

/// Follows a run step by step, and goes back in time with it.
pub trait Observer: Clone {
    /// Observes one step. `world` is the state after the step.
    fn observe(&mut self, world: &World, step: &Step);
}

/// An observer that records nothing.
impl Observer for () {
    fn observe(&mut self, _: &World, _: &Step) {}
}

#[derive(Clone, Debug)]
pub struct Timeline<O> {
    present: Moment<O>,
    cursor: Instant,
    times: StepTimes,
    /// The latest moment explored.
    head: Instant,
    checkpoints: Checkpoints<Moment<O>>,
    /// A moment shortly before the last destination, because people often step back from there.
    nearby: Option<Moment<O>>,
    /// The ids of the scenario's actions, in the same order.
    ids: Vec<u32>,
    /// Ids up to this one are of the scenario that was opened. The others were done by hand, in the
    /// order of their ids; a new action before them discards them.
    last_opened: u32,
    /// The highest id so far, on all branches.
    highest_id: u32,
    /// The number of clients' operations in the scenario's actions, which has a limit.
    operations: u64,
}

/// The world and its observer at one moment.
#[derive(Clone, Debug)]
struct Moment<O> {
    world: World,
    observer: O,
    /// The cost of a replay from the start to here, in ordinary steps.
    replay_cost: u64,
    /// The bytes that all servers have written to their disks so far.
    written: u64,
    /// The bytes on all disks. It is up to date only in a checkpoint.
    stored: u64,
}

/// Why replaying an explored step can't fail: the run is deterministic.
const DETERMINISTIC: &str = "it happened before, and will again";

/// Replays a part of a run without moving the cursor.
#[derive(Clone, Debug)]
pub struct Replay<O> {
    moment: Moment<O>,
}

impl<O: Observer> Replay<O> {
    /// Takes the next step, if it is explored and not after step `upto`. The timeline must still be
    /// on the same branch.
    pub fn next(&mut self, timeline: &Timeline<O>, upto: u64) -> Option<Step> {
        let upto = upto.min(timeline.head_step());
        if self.moment.world.steps() >= upto {
            return None;
        }
        Some(self.moment.step().expect(DETERMINISTIC))
    }

    /// Takes the next step, explored or not. `None` if it happens after `until`.
    pub fn next_until(&mut self, until: Instant) -> Option<Step> {
        let next = self.moment.world.next_time()?;
        if next > until {
            return None;
        }
        self.moment.step()
    }

    /// The world after the last replayed step.
    #[must_use]
    pub fn world(&self) -> &World {
        &self.moment.world
    }

    #[must_use]
    pub fn observer(&self) -> &O {
        &self.moment.observer
    }
}

impl<O: Observer> Moment<O> {
    fn step(&mut self) -> Option<Step> {
        let step = self.world.step()?;
        self.observer.observe(&self.world, &step);
        // Writing a snapshot of a large cache costs by far the most, and gets its own checkpoint.
        let written = bytes_written(&step);
        self.replay_cost += 1 + written / BYTES_PER_STEP;
        self.written += written;
        Some(step)
    }

    /// Returns how many bytes of this checkpoint's files a later checkpoint no longer has.
    fn bytes_deleted_by(&self, later: &Moment<O>) -> u64 {
        let undeleted = self.stored + (later.written - self.written);
        undeleted.saturating_sub(later.stored).min(self.stored)
    }
}

fn bytes_written(step: &Step) -> u64 {
    let written = step.events.iter().map(|event| match event.kind {
        SimEventKind::WriteIssued { bytes, .. } => bytes,
        _ => 0,
    });
    written.sum()
}

/// Writing this many bytes takes about as long as an ordinary step.
const BYTES_PER_STEP: u64 = 1_024;
/// The playground shows the steps before a destination, and people go back to them. So one moment
/// is kept at least this many steps before it, and at most three times as many.
const NEARBY: u64 = 48;

impl<O: Observer> Timeline<O> {
    #[must_use]
    pub fn new(scenario: Scenario, observer: O) -> Timeline<O> {
        Timeline::of(World::new(Arc::new(scenario)), observer)
    }

    /// Creates a timeline from a world that has taken no step yet.
    #[must_use]
    pub fn of(world: World, observer: O) -> Timeline<O> {
        let opened = world.scenario().actions.len() as u32;
        let operations = count_operations(&world.scenario().actions);
        let present = Moment {
            world,
            observer,
            replay_cost: 0,
            written: 0,
            stored: 0,
        };
        Timeline {
            checkpoints: Checkpoints::new(present.clone(), checkpoints::SPACING),
            present,
            nearby: None,
            cursor: Instant::ZERO,
            times: StepTimes::default(),
            head: Instant::ZERO,
            ids: (1..=opened).collect(),
            last_opened: opened,
            highest_id: opened,
            operations,
        }
    }

    #[must_use]
    pub fn world(&self) -> &World {
        &self.present.world
    }

    #[must_use]
    pub fn observer(&self) -> &O {
        &self.present.observer
    }

    #[must_use]
    pub fn cursor(&self) -> Instant {
        self.cursor
    }

    /// The latest moment explored.
    #[must_use]
    pub fn head(&self) -> Instant {
        self.head
    }

    /// How many steps are explored.
    #[must_use]
    pub fn head_step(&self) -> u64 {
        self.times.count()
    }

    /// Takes one step and moves the cursor to it. Returns `None` if nothing is left to happen.
    pub fn step_forward(&mut self) -> Option<Step> {
        let step = self.present.step()?;
        if step.number > self.times.count() {
            self.times.push(step.time);
        }
        self.add_checkpoint();
        self.cursor = step.time;
        self.head = self.head.max(step.time);
        Some(step)
    }

    fn add_checkpoint(&mut self) {
        let step = self.present.world.steps();
        let cost = self.present.replay_cost;
        if !self.checkpoints.is_due(step, cost) {
            return;
        }

        self.present.world.share_equal_parts();
        let mut moment = self.present.clone();
        let disks = moment.world.nodes().iter().map(|node| node.device().disk());
        moment.stored = disks.map(SimDisk::used).sum();
        // A checkpoint gets the current scenario when it is used. If it shared that until then, the
        // next action would have to copy all earlier ones.
        let (_, beginning) = self.checkpoints.before(0);
        let opened = Arc::clone(beginning.world.scenario());
        moment.world.set_scenario(opened);

        self.checkpoints.add(step, cost, || moment);
        self.checkpoints
            .limit_memory(step, Moment::bytes_deleted_by);
    }

    /// Runs until `time`, but takes at most `max_steps` steps. Returns true if it reached `time`,
    /// or the maximum length of a run.
    pub fn run_until(
        &mut self,
        time: Instant,
        max_steps: u64,
        observe_step: &mut impl FnMut(&World, &Step),
    ) -> bool {
        let time = time.min(self.last_possible());
        for _ in 0..max_steps {
            if self.world().next_time().is_none_or(|next| next > time) {
                self.cursor = self.cursor.max(time);
                self.head = self.head.max(self.cursor);
                return true;
            }
            if let Some(step) = self.step_forward() {
                observe_step(self.world(), &step);
            }
        }
        false
    }

    /// Returns the latest reachable time. Time does not pass the end of a recording, unless an
    /// action will end the replay.
    fn last_possible(&self) -> Instant {
        let world = self.world();
        match world.recording() {
            Some(recording) if world.scenario().actions.is_empty() => recording.end(),
            _ => Instant::ZERO + bounds::END,
        }
    }

    /// Replaces the run's recording with a longer version of it.
    pub fn set_recording(&mut self, recording: &Arc<Recording>) {
        self.present.world.set_recording(Some(recording));
    }

    /// Goes to just after the step before the shown one. Returns false at the beginning.
    pub fn step_back(&mut self) -> bool {
        let shown = self.world().steps();
        if shown == 0 {
            let moved = self.cursor > Instant::ZERO;
            self.cursor = Instant::ZERO;
            return moved;
        }
        self.go_to_step(shown - 1);
        true
    }

    /// Goes to just after a step, or to the beginning for 0; at most to the last explored step.
    pub fn go_to_step(&mut self, number: u64) {
        self.replay_to(number.min(self.head_step()), u64::MAX);
    }

    /// Moves to just after an explored step, but replays at most `max_steps`. Returns the unused
    /// part of that budget, or `None` if it ran out.
    fn replay_to(&mut self, number: u64, max_steps: u64) -> Option<u64> {
        self.cursor = self.time_of(number);
        if self.world().steps() == number {
            return Some(max_steps);
        }

        if self.nearest(number).world.steps() != self.world().steps() {
            self.present = self.copy_of_nearest(number);
        }

        // Some kept moment must lie between `early` and `late`. A new one is taken at `middle`.
        let [late, middle, early] = [1, 2, 3].map(|times| number.saturating_sub(times * NEARBY));
        let replayed = (number - self.world().steps()).min(max_steps);
        for _ in 0..replayed {
            if middle > 0 && self.world().steps() == middle {
                self.nearby = Some(self.present.clone());
            }
            self.present.step().expect(DETERMINISTIC);
            self.add_checkpoint();
        }

        if self.world().steps() < number {
            self.cursor = self.time_of(self.world().steps());
            return None;
        }
        if self.nearest(late).world.steps() < early {
            let (moment, _) = self.moment_at(middle);
            self.nearby = Some(moment);
        }
        Some(max_steps - replayed)
    }

    /// Goes to a time in parts: each call replays or simulates at most `max_steps` steps, and
    /// returns whether it has arrived. Until then, the moment shown is one on the way.
    pub fn go_towards(
        &mut self,
        time: Instant,
        max_steps: u64,
        observe_step: &mut impl FnMut(&World, &Step),
    ) -> bool {
        let Some(steps_left) = self.replay_to(self.step_at(time), max_steps) else {
            return false;
        };
        self.cursor = time.min(self.head);
        time <= self.head || self.run_until(time, steps_left, observe_step)
    }

    /// Goes to a time. Explored moments are replayed; for a later one the run continues, for at
    /// most `max_steps` steps.
    pub fn seek(
        &mut self,
        time: Instant,
        max_steps: u64,
        observe_step: &mut impl FnMut(&World, &Step),
    ) {
        if time >= self.head {
            self.go_to_step(self.head_step());
            self.cursor = self.head;
            self.run_until(time, max_steps, observe_step);
        } else {
            self.go_to_step(self.step_at(time));
            self.cursor = time;
        }
    }

    /// Returns the moment just after a step, and how many steps were replayed for it.
    fn moment_at(&self, number: u64) -> (Moment<O>, u64) {
        let mut moment = self.copy_of_nearest(number);
        let replayed = number - moment.world.steps();
        for _ in 0..replayed {
            moment.step().expect(DETERMINISTIC);
        }
        (moment, replayed)
    }

    fn copy_of_nearest(&self, number: u64) -> Moment<O> {
        let mut moment = self.nearest(number).clone();
        moment
            .world
            .set_scenario(Arc::clone(self.world().scenario()));
        moment.world.set_recording(self.world().recording());
        moment
    }

    /// Returns the latest kept moment that is not after step `number`.
    fn nearest(&self, number: u64) -> &Moment<O> {
        let (_, checkpoint) = self.checkpoints.before(number);
        let others = [Some(&self.present), self.nearby.as_ref()];
        let others = others.into_iter().flatten();
        others.filter(|moment| moment.world.steps() <= number).fold(
            checkpoint,
            |nearest, moment| {
                if moment.world.steps() >= nearest.world.steps() {
                    moment
                } else {
                    nearest
                }
            },
        )
    }

    /// Keeps fewer checkpoints from now on, to save memory. Returns false if there are as few as
    /// possible already.
    pub fn save_memory(&mut self) -> bool {
        self.checkpoints.spread(self.present.replay_cost)
    }

    /// Returns the time before which checkpoints are so far apart that seeking is slow, if any.
    #[must_use]
    pub fn thinned_before(&self) -> Option<Instant> {
        let step = self.checkpoints.thinned_before()?;
        Some(self.time_of(step))
    }

    /// Replays the steps in `(after, upto]` without moving the cursor.
    pub fn replay(&self, after: u64, upto: u64, observe_step: &mut impl FnMut(&World, &Step)) {
        self.replay_observed(after, upto, &mut |world, _, step| observe_step(world, step));
    }

    /// Like [`Timeline::replay`], with the observer.
    pub fn replay_observed(
        &self,
        after: u64,
        upto: u64,
        observe_step: &mut impl FnMut(&World, &O, &Step),
    ) {
        let mut replay = self.replay_from(after);
        while let Some(step) = replay.next(self, upto) {
            observe_step(replay.world(), replay.observer(), &step);
        }
    }

    /// Returns a replay that starts just after an explored step.
    #[must_use]
    pub fn replay_from(&self, after: u64) -> Replay<O> {
        let (moment, _) = self.moment_at(after.min(self.head_step()));
        Replay { moment }
    }

    /// Returns a replay of another branch, from the last step that both branches share.
    #[must_use]
    pub fn replay_branch(&self, branch: &Branch) -> Replay<O> {
        self.replay_branch_from(branch, u64::MAX)
    }

    /// Like [`Timeline::replay_branch`], but starts after step `after` if that is earlier.
    #[must_use]
    pub fn replay_branch_from(&self, branch: &Branch, after: u64) -> Replay<O> {
        let (last_shared_step, _) = self.shared_with(branch);
        let mut replay = self.replay_from(last_shared_step.min(after));
        let world = &mut replay.moment.world;
        world.set_scenario(Arc::clone(&branch.scenario));
        replay
    }

    /// Returns the step of the last checkpoint before step `number`. A replay from there starts at
    /// once.
    #[must_use]
    pub fn checkpoint_before(&self, number: u64) -> u64 {
        let before = number.checked_sub(1);
        before.map_or(0, |before| self.checkpoints.before(before).0)
    }

    /// Returns the last explored step at or before `time`; 0 if there is none.
    #[must_use]
    pub fn step_at(&self, time: Instant) -> u64 {
        self.times.count_until(time)
    }

    /// Returns the time of a step, or 0 for steps that are not explored.
    #[must_use]
    pub fn time_of(&self, number: u64) -> Instant {
        self.times.get(number).unwrap_or(Instant::ZERO)
    }

    /// Carries out an action at the cursor. This discards the explored future and later actions by
    /// hand. Later actions of the scenario itself stay.
    ///
    /// # Errors
    /// If the action is impossible, or the scenario has too many actions.
    pub fn act(&mut self, action: Action) -> Result<Step, ConfigError> {
        self.world().require_replay()?;
        let scenario = self.world().scenario();
        let done = self.world().actions_done();
        let future = &scenario.actions[done..];
        let kept = self.ids[done..].iter().copied().zip(future.iter().cloned());
        let kept = kept.filter(|(id, _)| *id <= self.last_opened);
        let (kept_ids, kept): (Vec<u32>, Vec<TimedAction>) = kept.unzip();

        // Actions of the scenario may be due but not done yet, because each takes a step. The new
        // action goes before them, so it must not have a later time than they have.
        let waiting = kept.first().map_or(self.cursor, |timed| timed.at);
        let at = self.cursor.min(waiting);
        let timed = TimedAction { at, action };
        timed.validate(self.world().nodes().len() as u32, scenario.clients.count)?;

        let new_future = Vec::from_iter([timed].into_iter().chain(kept));
        let operations = self.operations - count_operations(future) + count_operations(&new_future);
        check_counts(done + new_future.len(), operations)?;

        self.operations = operations;

        self.highest_id += 1;
        self.ids.truncate(done);
        self.ids.push(self.highest_id);
        self.ids.extend(kept_ids);

        self.present.world.replace_future(new_future);
        self.discard_future();
        Ok(self.step_forward().expect("the action is due"))
    }

    /// Tells whether a new action would discard anything.
    #[must_use]
    pub fn has_future(&self) -> bool {
        let mut later = self.ids[self.world().actions_done()..].iter();
        self.head_step() > self.world().steps() || later.any(|id| *id > self.last_opened)
    }

    /// Tells whether an action was done by hand since the run was opened. `number` counts the
    /// actions of this branch from 1.
    #[must_use]
    pub fn is_by_hand(&self, number: usize) -> bool {
        let id = number.checked_sub(1).and_then(|index| self.ids.get(index));
        id.is_some_and(|id| *id > self.last_opened)
    }

    /// Makes these actions of the opened scenario count as done by hand, in the given order. They
    /// are numbered from 1. All ids change, so call this before any is used.
    ///
    /// # Errors
    /// A number is repeated, or names no action.
    pub fn restore_by_hand(&mut self, numbers: &[usize]) -> Result<(), ConfigError> {
        let count = self.ids.len();
        let scripted = count.saturating_sub(numbers.len()) as u32;
        let mut ids = vec![None; count];
        for (number, id) in numbers.iter().zip(scripted + 1..) {
            match number.checked_sub(1).and_then(|index| ids.get_mut(index)) {
                Some(slot @ None) => *slot = Some(id),
                _ => {
                    let accepted = format!("a number from 1 to {count} that is not repeated");
                    return Err(ConfigError::new("the visitor's action", number, accepted));
                }
            }
        }

        let mut unused = 1..=scripted;
        let all = ids
            .into_iter()
            .filter_map(|id| id.or_else(|| unused.next()));
        self.ids = all.collect();
        self.last_opened = scripted;
        Ok(())
    }

    #[must_use]
    pub fn branch(&self) -> Branch {
        Branch {
            scenario: Arc::clone(self.world().scenario()),
            ids: self.ids.clone(),
            last_opened: self.last_opened,
        }
    }

    /// Returns a branch with other actions, injected bugs or settings of Raft. The actions that
    /// this one lacks count as done by hand.
    pub fn branch_with(&mut self, scenario: Scenario) -> Branch {
        let shown = self.branch();
        let mut unmatched = Vec::from_iter(shown.actions());
        let ids = scenario.actions.iter().map(|timed| {
            if let Some(index) = unmatched.iter().position(|(_, action)| *action == timed) {
                return unmatched.remove(index).0;
            }
            self.highest_id += 1;
            self.highest_id
        });
        Branch {
            ids: ids.collect(),
            scenario: Arc::new(scenario),
            last_opened: self.last_opened,
        }
    }

    /// Gives the actions the ids that they had on a branch of another timeline, which has this
    /// one's scenario.
    pub fn number_as(&mut self, branch: &Branch) {
        self.ids.clone_from(&branch.ids);
        self.last_opened = branch.last_opened;
        self.highest_id = self.ids.iter().copied().fold(self.last_opened, u32::max);
    }

    /// Switches to another branch. The part that both share stays explored. If the cursor lies
    /// beyond it, it goes back to the end of that part.
    pub fn switch_to(&mut self, branch: &Branch) {
        // The branch may come from another timeline, which has given out more ids.
        let highest_id = self.highest_id.max(branch.last_opened);
        self.highest_id = branch.ids.iter().copied().fold(highest_id, u32::max);

        let (common, last) = self.shared_with(branch);
        let cursor = self.cursor.min(last);
        if self.world().steps() > common {
            self.go_to_step(common);
        } else {
            self.cursor = cursor;
        }
        self.ids.clone_from(&branch.ids);
        self.last_opened = branch.last_opened;
        self.operations = count_operations(&branch.scenario.actions);
        let world = &mut self.present.world;
        world.set_scenario(Arc::clone(&branch.scenario));
        self.discard_after(common);
    }

    /// Returns the last explored step that both branches share, and the last time at which they
    /// surely agree.
    fn shared_with(&self, branch: &Branch) -> (u64, Instant) {
        let branch_point = branch_point(self.world().scenario(), &branch.scenario);
        let last = Instant(branch_point.map_or(0, |time| time.0.saturating_sub(1)));
        (self.step_at(last), last)
    }

    fn discard_future(&mut self) {
        self.discard_after(self.world().steps());
    }

    fn discard_after(&mut self, step: u64) {
        self.times.truncate(step);
        self.checkpoints.forget_after(step);
        self.nearby.take_if(|moment| moment.world.steps() > step);
        self.head = self.cursor.max(self.time_of(step));
    }
}

#[cfg(test)]
mod tests;
