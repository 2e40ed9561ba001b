//! A branch is one version of a run: its scenario with all actions, from the file and from the
//! user. Changing an action in the past makes another branch.

use crate::scenario::{Scenario, TimedAction};
use flotilla_types::{ConfigError, Instant, Mutants};
use std::sync::Arc;

/// Everything that is needed to replay one branch of a run.
#[derive(Clone, Debug)]
pub struct Branch {
    pub(crate) scenario: Arc<Scenario>,
    /// The ids of its actions, in the same order.
    pub(crate) ids: Vec<u32>,
    /// The highest id among the actions of the opened scenario. The user added those above it.
    pub(crate) last_opened: u32,
}

impl Branch {
    #[must_use]
    pub fn scenario(&self) -> &Arc<Scenario> {
        &self.scenario
    }

    /// Returns the actions in the order of time, with their ids. An action that is moved keeps its
    /// id, and no other action gets it.
    pub fn actions(
        &self,
    ) -> impl DoubleEndedIterator<Item = (u32, &TimedAction)> + ExactSizeIterator {
        self.ids.iter().copied().zip(&self.scenario.actions)
    }

    /// Counts the actions at the start, and then those at the end, that both branches have with the
    /// same id and origin.
    #[must_use]
    pub fn common_ends(&self, other: &Branch) -> (usize, usize) {
        if self.last_opened != other.last_opened {
            return (0, 0);
        }
        let is_same = |(own, theirs): &(_, _)| own == theirs;
        let pairs = self.actions().zip(other.actions());
        let at_start = pairs.take_while(is_same).count();
        let [own, theirs] = [self, other].map(|branch| branch.actions().skip(at_start).rev());
        (at_start, own.zip(theirs).take_while(is_same).count())
    }

    /// Removes an action and returns it. All others stay, also those that it made possible: they
    /// are refused when their time comes.
    ///
    /// # Errors
    /// The branch has no action with this id.
    pub fn remove(&mut self, id: u32) -> Result<TimedAction, ConfigError> {
        let index = self.ids.iter().position(|other_id| *other_id == id);
        let index = index.ok_or_else(|| ConfigError::new("action", id, "an action of this run"))?;
        self.ids.remove(index);
        Ok(Arc::make_mut(&mut self.scenario).actions.remove(index))
    }

    /// Removes all actions after the first `count`.
    pub fn truncate(&mut self, count: usize) {
        self.ids.truncate(count);
        Arc::make_mut(&mut self.scenario).actions.truncate(count);
    }

    /// Puts a removed action back, maybe at another time: after all others of that time.
    ///
    /// # Errors
    /// The time is beyond the longest run.
    pub fn put_back(&mut self, id: u32, timed: TimedAction) -> Result<(), ConfigError> {
        let scenario = Arc::make_mut(&mut self.scenario);
        timed.validate(scenario.servers(), scenario.clients.count)?;
        let index = scenario
            .actions
            .partition_point(|existing| existing.at <= timed.at);
        scenario.actions.insert(index, timed);
        self.ids.insert(index, id);
        Ok(())
    }

    /// Makes all actions count as the scenario's own, and none as done by hand.
    pub fn mark_as_scripted(&mut self) {
        self.last_opened = self.ids.iter().copied().fold(self.last_opened, u32::max);
    }

    /// Replaces the injected bugs and rules, which changes the run from its start.
    pub fn set_mutants(&mut self, mutants: Mutants) {
        Arc::make_mut(&mut self.scenario).mutants = mutants;
    }

    /// Returns the actions that the other branch does not have.
    #[must_use]
    pub fn own_actions(&self, other: &Branch) -> Vec<&TimedAction> {
        lacking(&self.scenario.actions, &other.scenario.actions)
    }
}

/// Returns the items of `own` that `theirs` lacks, counting duplicates.
pub(crate) fn lacking<'a, T: PartialEq>(own: &'a [T], theirs: &[T]) -> Vec<&'a T> {
    let mut theirs = Vec::from_iter(theirs);
    let mut missing = Vec::new();
    for item in own {
        if let Some(index) = theirs.iter().position(|their| *their == item) {
            theirs.remove(index);
        } else {
            missing.push(item);
        }
    }
    missing
}

/// Returns the earliest time at which two runs can differ. `None` if their settings differ, so they
/// have nothing in common. Equal runs give the largest possible time.
#[must_use]
pub fn branch_point(one: &Scenario, other: &Scenario) -> Option<Instant> {
    let without_actions = |scenario: &Scenario| {
        let mut scenario = scenario.clone();
        scenario.actions.clear();
        scenario
    };
    if without_actions(one) != without_actions(other) {
        return None;
    }
    let pairs = one.actions.iter().zip(&other.actions);
    let common = pairs.take_while(|(one, other)| one == other).count();
    let next = [&one.actions, &other.actions].map(|actions| actions.get(common));
    let next = next.into_iter().flatten().map(|action| action.at).min();
    Some(next.unwrap_or(Instant(u64::MAX)))
}
