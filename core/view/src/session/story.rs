//! Plays a scenario's story, which is a guided tour in steps. It finds the moment of each step, and
//! switches between the story's run and its alternative, the "What if".

mod lag;

use super::Session;
use super::branches::{name_for, needs_restart};
use flotilla_frame::decision::evidence::evidence_at;
use flotilla_frame::events::views;
use flotilla_frame::model::{EventView, StoryRun, StoryStepView, StoryView};
use flotilla_sim::{Action, Scenario, Step, Story, StoryStep, World, branch_point};
use flotilla_types::{ConfigError, Duration, Instant, NodeId};
use flotilla_walkthrough::Scene;
use std::sync::Arc;

/// The limit of simulator steps for finding a story's moments, because the playground waits
/// meanwhile. A later event counts as one that never comes.
const MAX_STEPS: u64 = 100_000;
/// How many events are searched in vain, each up to the run's end, before all later steps count as
/// ones that never come.
const MAX_MISSES: u32 = 3;

#[derive(Debug)]
pub(super) struct OpenStory {
    pub file: Story,
}

impl OpenStory {
    fn run(&self, shown: &Scenario) -> StoryRun {
        match &self.file.what_if {
            _ if *shown == self.file.told => StoryRun::Told,
            Some(other) if *shown == other.scenario => StoryRun::WhatIf,
            _ => StoryRun::Changed,
        }
    }
}

impl Session {
    /// Tells whether the scenario has a story, without simulating it.
    #[must_use]
    pub fn has_story(&self) -> bool {
        self.story.is_some()
    }

    /// Returns the story with the moment of each step, or `None` if the scenario has none. It
    /// simulates a separate copy of the run up to the last step.
    #[must_use]
    pub fn story(&self) -> Option<StoryView> {
        let open = self.story.as_ref()?;
        let scenario = self.timeline.world().scenario();
        let run = open.run(scenario);
        let what_if = open.file.what_if.as_ref();
        let steps = match what_if {
            Some(what_if) if run == StoryRun::WhatIf => core::slice::from_ref(&what_if.step),
            _ => &open.file.steps,
        };

        let mut world = World::new(Arc::clone(scenario));
        let mut latest = Instant::ZERO;
        let mut is_after_miss = false;
        let mut misses = 0;
        let steps = Vec::from_iter(steps.iter().map(|step| {
            let start = world.clone();
            // A step without a time of its own depends on the step before it.
            let can_come = (!is_after_miss || step.at.is_some()) && misses < MAX_MISSES;
            let found = can_come
                .then(|| find_moment(&mut world, step, latest))
                .flatten();
            let time = found.as_ref().map(|found| found.time);
            latest = time.unwrap_or(latest);
            is_after_miss = time.is_none();
            if can_come && is_after_miss {
                misses += 1;
                world = start.clone();
            }
            let (event, cause) = found.and_then(|found| found.event).unzip();

            let subject = time.map(|time| {
                run_until(&mut world, time);
                let scene = Scene {
                    world: &world,
                    cause: cause.as_ref(),
                    earlier: &start,
                    keys: &open.file.stage.keys,
                };
                scene.subject(step)
            });
            let evidence = match &event {
                Some(event) if !self.hides_rules() => evidence_at(start, event),
                _ => None,
            };

            StoryStepView {
                step: step.clone(),
                time: time.map(|time| time.0),
                position: 0,
                evidence,
                event,
                subject,
                marked: Vec::new(),
            }
        }));

        let lag = open.file.stage.lag.as_ref().and_then(|name| {
            let server = NodeId(name.strip_prefix('n')?.parse().ok()?);
            let moments = steps.iter().filter_map(|step| step.time).collect();
            Some(lag::measure(
                World::new(Arc::clone(scenario)),
                server,
                moments,
            ))
        });
        let titles = open.file.steps.iter().map(|step| step.title.clone());
        Some(StoryView {
            run,
            steps,
            lag,
            earlier: (run == StoryRun::WhatIf).then(|| titles.collect()),
            what_if: what_if.map(|what_if| what_if.step.title.clone()),
        })
    }

    /// Continues on the branch of the story's "What if", as [`Session::remove_action`] does on its
    /// branch. Returns whether the session had to begin again for that, as after
    /// [`Session::configure`].
    pub fn open_what_if(&mut self) -> bool {
        let what_if = self
            .story
            .as_ref()
            .and_then(|story| story.file.what_if.clone());
        what_if.is_some_and(|what_if| self.continue_with(what_if.scenario, "What if"))
    }

    /// Switches back to the run that the story tells. Returns whether the session had to restart.
    pub fn return_to_story(&mut self) -> bool {
        let told = self.story.as_ref().map(|story| story.file.told.clone());
        told.is_some_and(|told| self.continue_with(told, "Story"))
    }

    fn continue_with(&mut self, scenario: Scenario, name: &str) -> bool {
        let shown = self.timeline.world().scenario();
        let restarts = needs_restart(shown, &scenario);
        if restarts {
            self.branch_with_settings(scenario, name);
            let mut branch = self.timeline.branch();
            branch.mark_as_scripted();
            self.timeline.number_as(&branch);
        } else if **shown != scenario {
            let at = branch_point(shown, &scenario).unwrap_or(Instant::ZERO);
            let mut branch = self.timeline.branch_with(scenario);
            branch.mark_as_scripted();
            self.change_to(&branch, at, name);
        }
        restarts
    }

    /// Like [`Session::act`], but also drops the scenario's own later actions, so that the reader's
    /// action alone decides what follows. The former branch keeps them.
    ///
    /// # Errors
    /// The action names something that does not exist. The run then stays as it is.
    pub fn act_instead_of_script(&mut self, action: Action) -> Result<Option<String>, ConfigError> {
        let former = self.current_branch();
        let former_name = former.label.name.clone();
        let has_branched = self.act(action)?.is_some();
        let action_step = self.timeline.world().steps();

        let mut branch = self.timeline.branch();
        let later = branch.actions().skip(self.timeline.world().actions_done());
        let later_ids = Vec::from_iter(later.map(|(id, _)| id));
        if later_ids.is_empty() {
            return Ok(has_branched.then_some(former_name));
        }
        for id in later_ids {
            branch.remove(id)?;
        }

        // A dropped action may have been due at this very moment. The timeline then goes back to
        // before that moment, so its steps are taken again.
        self.switch_timeline_to(&branch);
        self.go_to_step(action_step - 1);
        let step = std::iter::from_fn(|| self.next_step()).find(|step| step.number == action_step);
        let step = step.expect("the branches agree up to the action");
        if !has_branched {
            self.branches.start(former, step.time, &name_for(&step));
        }
        Ok(Some(former_name))
    }

    pub(super) fn story_toml(&self) -> String {
        let shown = self.timeline.world().scenario();
        let open = self.story.as_ref();
        open.map(|story| story.file.to_toml(shown))
            .unwrap_or_default()
    }

    /// Writes the story as if it had been written for the current run. On the branch of the "What
    /// if", that becomes its only step.
    pub(super) fn own_story_toml(&self) -> String {
        let Some(open) = &self.story else {
            return String::new();
        };
        let shown = self.timeline.world().scenario();
        let mut story = open.file.clone();
        if let Some(what_if) = story.what_if.take_if(|what_if| what_if.scenario == **shown) {
            story.steps = vec![what_if.step];
        }
        story.to_toml(&story.told)
    }
}

fn run_until(world: &mut World, time: Instant) {
    while world.steps() < MAX_STEPS && world.next_time().is_some_and(|next| next <= time) {
        world.step();
    }
}

/// Where a story's step is in the run.
struct StoryMoment {
    time: Instant,
    /// The event that the story's step waits for, if any, with the simulator's step that has it.
    event: Option<(EventView, Step)>,
}

/// Finds the time and the event of a story's step. `before` is the moment of the step before, which
/// `world` has not passed.
fn find_moment(world: &mut World, step: &StoryStep, before: Instant) -> Option<StoryMoment> {
    let from =
        (before + Duration::micros(1)).max(Instant::ZERO + step.at.unwrap_or(Duration::ZERO));
    let Some(kind) = &step.event else {
        return Some(StoryMoment {
            time: from + step.wait,
            event: None,
        });
    };

    let matches = |event: &EventView| {
        event.kind == *kind && step.on.as_ref().is_none_or(|on| *on == event.place)
    };
    while world.steps() < MAX_STEPS && world.next_time()? <= world.scenario().end {
        let next = world.step()?;
        if next.time < from {
            continue;
        }
        let event = views(&next).find(matches);
        if let Some(event) = event {
            return Some(StoryMoment {
                time: next.time + step.wait,
                event: Some((event, next)),
            });
        }
    }
    None
}

#[cfg(test)]
mod tests;
