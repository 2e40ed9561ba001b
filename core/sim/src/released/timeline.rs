//! Time travel with the steps and scenarios of release 0.3.0. `timeline.rs` and
//! `timeline/branch.rs` explain each function.

use super::actions::{Action, TimedAction};
use super::scenario::Scenario;
use super::{Step, step_of};
use crate::{Recording, World, internal as open};
use flotilla_types::internal::{Convert, Convertible};
use flotilla_types::{ConfigError, Instant, Mutants};
use std::sync::Arc;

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
struct Converting<O>(O);

impl<O: Observer> open::Observer for Converting<O> {
    fn observe(&mut self, world: &World, step: &open::Step) {
        self.0.observe(world, &step_of(step.clone()));
    }
}

fn converting(observe: &mut impl FnMut(&World, &Step)) -> impl FnMut(&World, &open::Step) {
    |world, step| observe(world, &step_of(step.clone()))
}

/// Declares methods that only forward to the current (open) type.
macro_rules! same {
    ($(fn $name:ident(&self $(, $argument:ident: $type:ty)*) -> $result:ty;)+) => {$(
        #[must_use]
        pub fn $name(&self $(, $argument: $type)*) -> $result {
            self.open.$name($($argument),*)
        }
    )+};
    ($(fn $name:ident(&mut self $(, $argument:ident: $type:ty)*) $(-> $result:ty)?;)+) => {$(
        pub fn $name(&mut self $(, $argument: $type)*) $(-> $result)? {
            self.open.$name($($argument),*)
        }
    )+};
}

/// Reaches any moment of a run, from the nearest checkpoint by a short replay.
#[derive(Clone, Debug)]
pub struct Timeline<O> {
    open: open::Timeline<Converting<O>>,
}

impl<O: Observer> Timeline<O> {
    #[must_use]
    pub fn new(scenario: Scenario, observer: O) -> Timeline<O> {
        Timeline::of(World::new(Arc::new(scenario)), observer)
    }

    /// Creates a timeline from a world that has taken no step yet.
    #[must_use]
    pub fn of(world: World, observer: O) -> Timeline<O> {
        let open = open::Timeline::of(world, Converting(observer));
        Timeline { open }
    }

    same! {
        fn world(&self) -> &World;
        fn cursor(&self) -> Instant;
        fn head(&self) -> Instant;
        fn head_step(&self) -> u64;
        fn thinned_before(&self) -> Option<Instant>;
        fn checkpoint_before(&self, number: u64) -> u64;
        fn step_at(&self, time: Instant) -> u64;
        fn time_of(&self, number: u64) -> Instant;
        fn has_future(&self) -> bool;
        fn is_by_hand(&self, number: usize) -> bool;
    }

    same! {
        fn set_recording(&mut self, recording: &Arc<Recording>);
        fn step_back(&mut self) -> bool;
        fn go_to_step(&mut self, number: u64);
        fn save_memory(&mut self) -> bool;
    }

    #[must_use]
    pub fn observer(&self) -> &O {
        &self.open.observer().0
    }

    pub fn step_forward(&mut self) -> Option<Step> {
        self.open.step_forward().map(step_of)
    }

    pub fn run_until(
        &mut self,
        time: Instant,
        max_steps: u64,
        observe_step: &mut impl FnMut(&World, &Step),
    ) -> bool {
        self.open
            .run_until(time, max_steps, &mut converting(observe_step))
    }

    pub fn go_towards(
        &mut self,
        time: Instant,
        max_steps: u64,
        observe_step: &mut impl FnMut(&World, &Step),
    ) -> bool {
        self.open
            .go_towards(time, max_steps, &mut converting(observe_step))
    }

    pub fn seek(
        &mut self,
        time: Instant,
        max_steps: u64,
        observe_step: &mut impl FnMut(&World, &Step),
    ) {
        self.open
            .seek(time, max_steps, &mut converting(observe_step));
    }

    pub fn replay(&self, after: u64, upto: u64, observe_step: &mut impl FnMut(&World, &Step)) {
        self.open.replay(after, upto, &mut converting(observe_step));
    }

    pub fn replay_observed(
        &self,
        after: u64,
        upto: u64,
        observe_step: &mut impl FnMut(&World, &O, &Step),
    ) {
        self.open
            .replay_observed(after, upto, &mut |world, observer, step| {
                observe_step(world, &observer.0, &step_of(step.clone()));
            });
    }

    #[must_use]
    pub fn replay_from(&self, after: u64) -> Replay<O> {
        let open = self.open.replay_from(after);
        Replay { open }
    }

    #[must_use]
    pub fn replay_branch(&self, branch: &Branch) -> Replay<O> {
        let open = self.open.replay_branch(&branch.open);
        Replay { open }
    }

    /// # Errors
    /// If the action is impossible, or the scenario has too many actions.
    pub fn act(&mut self, action: Action) -> Result<Step, ConfigError> {
        self.open.act(action.into()).map(step_of)
    }

    #[must_use]
    pub fn branch(&self) -> Branch {
        let open = Convertible::new(self.open.branch());
        Branch { open }
    }

    pub fn branch_with(&mut self, scenario: Scenario) -> Branch {
        let open = Convertible::new(self.open.branch_with(scenario.into()));
        Branch { open }
    }

    pub fn switch_to(&mut self, branch: &Branch) {
        self.open.switch_to(&branch.open);
    }
}

/// Replays a part of a run without moving the cursor.
#[derive(Clone, Debug)]
pub struct Replay<O> {
    open: open::Replay<Converting<O>>,
}

impl<O: Observer> Replay<O> {
    pub fn next(&mut self, timeline: &Timeline<O>, upto: u64) -> Option<Step> {
        self.open.next(&timeline.open, upto).map(step_of)
    }

    pub fn next_until(&mut self, until: Instant) -> Option<Step> {
        self.open.next_until(until).map(step_of)
    }

    same! { fn world(&self) -> &World; }

    #[must_use]
    pub fn observer(&self) -> &O {
        &self.open.observer().0
    }
}

/// Everything that is needed to replay one branch of a run.
#[derive(Clone, Debug)]
pub struct Branch {
    open: Convertible<open::Branch>,
}

impl Branch {
    fn converted(&self) -> &(Arc<Scenario>, Vec<(u32, TimedAction)>) {
        self.open.converted(|open| {
            let actions = open
                .actions()
                .filter_map(|(id, timed)| Some((id, timed.clone().convert()?)));
            (Arc::new(Scenario::of(open.scenario())), actions.collect())
        })
    }

    #[must_use]
    pub fn scenario(&self) -> &Arc<Scenario> {
        &self.converted().0
    }

    pub fn actions(&self) -> impl Iterator<Item = (u32, &TimedAction)> {
        self.converted().1.iter().map(|(id, timed)| (*id, timed))
    }

    /// # Errors
    /// The branch has no action with this id.
    pub fn remove(&mut self, id: u32) -> Result<TimedAction, ConfigError> {
        let removed = self.open.remove(id)?.convert();
        removed.ok_or_else(|| ConfigError::new("action", id, "an action of release 0.3.0"))
    }

    /// # Errors
    /// The time is beyond the longest run.
    pub fn put_back(&mut self, id: u32, timed: TimedAction) -> Result<(), ConfigError> {
        self.open.put_back(id, timed.into())
    }

    same! { fn set_mutants(&mut self, mutants: Mutants); }

    #[must_use]
    pub fn own_actions(&self, other: &Branch) -> Vec<&TimedAction> {
        crate::timeline::branch::lacking(&self.scenario().actions, &other.scenario().actions)
    }
}
