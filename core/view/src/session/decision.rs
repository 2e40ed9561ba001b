//! Finds the rule that decided an event, and opens a branch on which an injected bug skips that
//! rule.

use super::Session;
use super::branches::name_for_bug;
use flotilla_frame::decision;
use flotilla_frame::events::{split_event_id, views};
use flotilla_frame::model::{DecisionView, EventView, Evidence};
use flotilla_replica::{BugEffect, Event};
use flotilla_sim::SimEventKind;
use flotilla_types::{ConfigError, Instant, Mutants};

/// How many steps the search for an injected bug's effect goes back. It is limited because the
/// playground waits for it.
const MAX_STEPS_BACK: u64 = 20_000;

impl Session {
    /// Returns the rule that decided an event. Returns `None` if no rule decided the event, or if
    /// the rule would give away the answer to an exercise.
    #[must_use]
    pub fn decision(&self, event: u64) -> Option<DecisionView> {
        if self.hides_rules() {
            return None;
        }
        let (number, event_index) = split_event_id(event)?;
        let mut found = None;
        self.timeline
            .replay(number.checked_sub(1)?, number, &mut |world, step| {
                found = decision::of(world, step, event_index);
            });
        found
    }

    /// Returns what the server compared for an event, or `None` if it compared nothing or an
    /// exercise hides the rules.
    #[must_use]
    pub fn evidence(&self, event: u64) -> Option<Evidence> {
        if self.hides_rules() {
            return None;
        }

        let (number, event_index) = split_event_id(event)?;
        let mut replay = self.timeline.replay_from(number.checked_sub(1)?);
        let before = replay.world().clone();
        let step = replay
            .next(&self.timeline, number)
            .filter(|step| step.number == number)?;
        decision::evidence::of(&before, replay.world(), &step, event_index)
    }

    pub(super) fn hides_rules(&self) -> bool {
        self.exercise
            .as_ref()
            .is_some_and(|exercise| exercise.hides_rules())
    }

    /// Continues on a branch that has this injected bug too. The branch differs from time 0 on;
    /// otherwise this is like [`Session::remove_action`].
    ///
    /// # Errors
    /// The name is unknown, or an exercise is open.
    pub fn branch_with_bug(&mut self, bug: &str) -> Result<String, ConfigError> {
        let enabled_bugs = self.timeline.world().scenario().mutants.bugs();
        let names = enabled_bugs.map(|enabled| enabled.name()).chain([bug]);
        self.branch_with_bugs(names, &name_for_bug(bug))
    }

    pub(super) fn branch_with_bugs<'a>(
        &mut self,
        bugs: impl Iterator<Item = &'a str>,
        name: &str,
    ) -> Result<String, ConfigError> {
        self.check_not_fixed("the choice of injected bugs")?;
        let bugs = Mutants::named(&Vec::from_iter(bugs.map(String::from)))?;
        let mut branch = self.timeline.branch();
        branch.set_mutants(bugs.with_rules(*branch.scenario().mutants.rules())?);
        Ok(self.change_to(&branch, Instant::ZERO, name))
    }

    /// Finds the last event up to the moment shown in which this injected bug ignored a rule.
    #[must_use]
    pub fn last_ignored(&self, bug: &str) -> Option<EventView> {
        let shown = self.timeline.world().steps();
        let mut found = None;
        self.timeline.replay(
            shown.saturating_sub(MAX_STEPS_BACK),
            shown,
            &mut |world, step| {
                let is_ignored = |decision: DecisionView| {
                    decision.is_ignored && decision.bug.as_deref() == Some(bug)
                };
                let mut indexes = 0..step.events.len();
                if let Some(event_index) = indexes.find(|event_index| {
                    decision::of_event(world, step, *event_index).is_some_and(is_ignored)
                }) {
                    found = views(step).nth(event_index);
                }
            },
        );
        found
    }

    /// Finds the event, up to the moment shown, in which an injected bug applied `command` before
    /// its commit. The bug can move the command to another index, so this returns the match that is
    /// nearest to `index`.
    #[must_use]
    pub fn applied_early(&self, index: u64, command: &str) -> Option<EventView> {
        let shown = self.timeline.world().steps();
        let after = shown.saturating_sub(MAX_STEPS_BACK);
        let mut found = Vec::new();
        self.timeline
            .replay_observed(after, shown, &mut |_, observer, step| {
                for (event_index, event) in step.events.iter().enumerate() {
                    if let SimEventKind::Replica(Event::InjectedBug { effect, .. }) = &event.kind
                        && let BugEffect::AppliedUncommitted { index: applied } = effect
                        && observer.recent.label_at(*applied).as_deref() == Some(command)
                    {
                        found.push((applied.0.abs_diff(index), views(step).nth(event_index)));
                    }
                }
            });
        found.into_iter().min_by_key(|(distance, _)| *distance)?.1
    }
}
