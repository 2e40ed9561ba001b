//! One run that the playground plays, steps through and changes.
//!
//! [`Session`] owns the timeline. The "moment shown" is its cursor, which may lie before the latest
//! simulated step. Each subject has a file of its own:
//!
//! - `frame_diff.rs` sends what changed on the screen, and `event_log.rs` keeps events and marks.
//! - `scenario_file.rs` writes the run's scenario, and sends what changed in it.
//! - `search.rs` goes to the next key event.
//! - `actions.rs` removes and moves actions, and `branches.rs` keeps other histories of the run.
//! - `branch_diff.rs` compares two branches, and `experiment.rs` two sets of settings.
//! - `recovery.rs` has logs and recoveries, and `decision.rs` the rule behind an event.
//! - `connections.rs` has the clients' connections, and `transcript.rs` a client's prompt.
//! - `stage.rs` has the keys in the drawing, and `key_history.rs` what happened to one of them.
//! - `story.rs` has the steps of a scenario's story, and `walkthrough.rs` those of any run.
//! - `crash_moments.rs` repeats a crash after each step of the command that it has interrupted.
//! - `incidents.rs` has the run's incidents, and `exercise.rs` a student's task.
//! - `checks.rs` has invariants, clients' requests and injected bugs.
//! - `expectations.rs` says when the scenario's `[expect]` and its slow check apply.
//! - `diagnosis.rs` has the causes of replies, of keys' states and of failed checks.
//! - `origin.rs` tells what no longer applies in a scenario of another release.
//! - `library.rs` has what only the npm package needs.

use crate::scenario::save_as_test;
use flotilla_analysis::causes;
use flotilla_analysis::diagram::{Diagram, WindowQuery};
use flotilla_frame::events::{Recorded, split_event_id, views};
use flotilla_frame::explain::question::question;
use flotilla_frame::frame::logs::Logs;
use flotilla_frame::frame::{cache, messages, series};
use flotilla_frame::model::{
    CacheRowView, ComparisonView, EventView, ExportView, MessageDetail, PolicyView, SavedTest,
    SeriesView, SettingChange, SettingsTable, WhyView, WindowView,
};
use flotilla_frame::observer::RunObserver;
use flotilla_frame::settings;
use flotilla_sim::editing::Comments;
use flotilla_sim::{
    Action, MessageId, Scenario, ScenarioError, ScenarioFile, Step, Timeline, World,
};
use flotilla_types::{ConfigError, Index, Instant};
use flotilla_walkthrough::Walkthrough;
use std::sync::Arc;

mod actions;
mod branch_diff;
mod branches;
mod checked_run;
pub(super) mod checks;
mod commands;
mod connections;
mod crash_moments;
mod decision;
mod diagnosis;
mod event_log;
pub(super) mod exercise;
mod expectations;
mod experiment;
mod export;
mod frame_diff;
mod idle;
mod incidents;
mod key_history;
pub(super) mod library;
mod origin;
pub(super) mod prompt;
mod recording;
mod recovery;
mod scenario_file;
mod search;
mod stage;
mod story;
#[cfg(test)]
mod tests;
pub(super) mod transcript;
mod walkthrough;

use branch_diff::BranchDiff;
use branches::{Branches, name_for};
use checked_run::CheckedRun;
use crash_moments::CrashMoments;
use event_log::EventLog;
use exercise::OpenExercise;
use frame_diff::FrameDiff;
pub use frame_diff::Look;
pub use recovery::Stops;
use scenario_file::SentActions;
use search::Search;
use stage::WantedKeys;
use story::OpenStory;
pub use walkthrough::StepQuery;
use walkthrough::{KnownSteps, StepSearch};

/// A simulated or recorded run that can be played, rewound and changed.
#[derive(Debug)]
#[doc(alias = "playground run")]
pub struct Session {
    timeline: Timeline<RunObserver>,
    log: EventLog,
    frame_diff: FrameDiff,
    sent_actions: SentActions,
    logs: Logs,
    diagram: Diagram,
    search: Option<Search>,
    /// The walkthrough of what follows the reader's actions.
    walkthrough: Option<Walkthrough>,
    crash_moments: Option<CrashMoments>,
    known_steps: Option<KnownSteps>,
    step_search: Option<StepSearch>,
    branches: Branches,
    branch_diff: Option<BranchDiff>,
    exercise: Option<OpenExercise>,
    story: Option<OpenStory>,
    /// The scenario as it was opened or typed, if it expects anything and is no exercise.
    written: Option<Arc<Scenario>>,
    /// The comments of the file that was opened. An exercise keeps none, because its comments may
    /// have its answers.
    comments: Arc<Comments>,
    /// The warnings of that file, in a line.
    notice: String,
    trial_run: Option<origin::TrialRun>,
    keys: WantedKeys,
    /// The counter that `Session::changes` returns.
    changes: u64,
}

impl Session {
    #[must_use]
    pub fn new(scenario: Scenario) -> Session {
        Session::of_world(World::new(Arc::new(scenario)))
    }

    fn of_world(world: World) -> Session {
        Session {
            written: expectations::written(world.scenario()),
            timeline: Timeline::of(world, RunObserver::default()),
            log: EventLog::default(),
            frame_diff: FrameDiff::default(),
            sent_actions: SentActions::default(),
            logs: Logs::default(),
            diagram: Diagram::default(),
            search: None,
            walkthrough: None,
            crash_moments: None,
            known_steps: None,
            step_search: None,
            branches: Branches::default(),
            branch_diff: None,
            exercise: None,
            story: None,
            comments: Arc::default(),
            notice: String::new(),
            trial_run: None,
            keys: WantedKeys::default(),
            changes: 0,
        }
    }

    /// Opens the text of a scenario file.
    ///
    /// # Errors
    /// What is wrong in the text, where, and what would be right.
    pub fn parse(text: &str) -> Result<Session, ScenarioError> {
        let file = ScenarioFile::parse(text)?;
        let notice = crate::scenario::editor::notice(file.warnings());
        let ScenarioFile {
            mut scenario,
            exercise,
            story,
            ..
        } = file;
        let comments = match exercise {
            Some(_) => Comments::default(),
            None => Comments::of(text),
        };
        let exercise = exercise.map(|file| OpenExercise::new(file, &scenario));
        let told = story
            .as_ref()
            .and_then(|story| expectations::take_from_story(&mut scenario, story));
        let session = Session::with_exercise(scenario, exercise);
        Ok(Session {
            written: told.or(session.written),
            story: story.map(|file| OpenStory { file }),
            comments: Arc::new(comments),
            notice,
            ..session
        })
    }

    /// Starts the scenario again with another seed, and keeps the former run as a branch.
    ///
    /// # Errors
    /// The seed is not below 2^53.
    pub fn reseed(&mut self, seed: u64) -> Result<(), ConfigError> {
        self.check_not_fixed("the seed")?;
        let mut scenario = Scenario::clone(self.timeline.world().scenario());
        scenario.seed = seed;
        scenario.validate()?;
        self.branch_with_settings(scenario, &format!("Seed {seed}"));
        Ok(())
    }

    /// Starts the scenario again with other settings, and keeps the former run as a branch. The
    /// seed and the actions stay. Pass settings that depend on each other together.
    ///
    /// # Errors
    /// The first setting that is unknown or out of range. The run then stays as it is.
    pub fn configure(&mut self, changes: &[SettingChange]) -> Result<(), ConfigError> {
        self.check_not_fixed("the setting")?;
        let former = self.timeline.world().scenario();
        let mut scenario = settings::changed(former, changes)?;
        if changes.len() == 1 && former.is_as_on_real_server && !scenario.is_as_on_real_server {
            let mut kept = self.branches.kept_scenarios().rev();
            let restored = kept.find_map(|earlier| settings::before_switch(earlier, former));
            scenario = restored.unwrap_or(scenario);
        }
        let name = settings::branch_name(former, &scenario);
        self.branch_with_settings(scenario, &name);
        Ok(())
    }

    #[must_use]
    pub fn settings(&self) -> Vec<SettingsTable> {
        settings::of_world(self.timeline.world())
    }

    /// Runs until `time`, but at most `max_steps`. Returns whether `time` is reached.
    pub fn run_until(&mut self, time: Instant, max_steps: u64) -> bool {
        let log = &mut self.log;
        let frame_diff = &mut self.frame_diff;
        self.timeline
            .run_until(time, max_steps, &mut |world, step| {
                log.record(world, step);
                frame_diff.add_events(step);
            })
    }

    /// Takes one step. Returns false if no event is left.
    pub fn step_forward(&mut self) -> bool {
        self.next_step().is_some()
    }

    fn next_step(&mut self) -> Option<Step> {
        let step = self.timeline.step_forward()?;
        self.record(&step);
        Some(step)
    }

    /// Goes to just after the previous step. Returns false at the start.
    pub fn step_back(&mut self) -> bool {
        self.frame_diff.replace_events();
        self.timeline.step_back()
    }

    /// Goes to any moment. Simulates at most `max_steps` new steps for it.
    pub fn seek(&mut self, time: Instant, max_steps: u64) {
        self.frame_diff.replace_events();
        let log = &mut self.log;
        self.timeline
            .seek(time, max_steps, &mut |world, step| log.record(world, step));
    }

    /// Goes to any moment in parts, each of at most `max_steps` steps. Returns whether it has
    /// arrived; until then, the moment shown is one on the way.
    pub fn go_towards(&mut self, time: Instant, max_steps: u64) -> bool {
        self.frame_diff.overrun();
        let log = &mut self.log;
        self.timeline
            .go_towards(time, max_steps, &mut |world, step| log.record(world, step))
    }

    /// Thins out old checkpoints. Seeking far back then takes longer, but gives the same results.
    /// Returns false if nothing is left to save.
    pub fn save_memory(&mut self) -> bool {
        let thinned_timeline = self.timeline.save_memory();
        let thinned_checkers = self.log.checks.save_memory();
        thinned_timeline || thinned_checkers
    }

    /// Goes to just after a step that was simulated before, or to the start if it is 0. Several
    /// steps can share one moment, so [`Session::seek`] cannot do this.
    pub fn go_to_step(&mut self, number: u64) {
        self.frame_diff.replace_events();
        self.timeline.go_to_step(number);
    }

    /// Does something at the moment shown. If the run had gone further, that history is kept as a
    /// branch, and its name is returned. A message that the action names by its id is stored by its
    /// sender, receiver, kind and number.
    ///
    /// # Errors
    /// The action names something that does not exist.
    pub fn act(&mut self, action: Action) -> Result<Option<String>, ConfigError> {
        self.check_allowed(self.timeline.cursor(), &action)?;
        let action = self.timeline.world().network().name_message(action);
        let shown_step = self.timeline.world().steps();
        let former = self.timeline.has_future().then(|| self.current_branch());
        let step = self.timeline.act(action)?;
        self.forget_after(shown_step);
        self.record(&step);
        Ok(former.map(|former| {
            let name = former.label.name.clone();
            self.branches.start(former, step.time, &name_for(&step));
            name
        }))
    }

    #[cfg(test)]
    pub(crate) fn timeline(&self) -> &Timeline<RunObserver> {
        &self.timeline
    }

    /// Forgets events after `step`, because history differs from there on.
    fn forget_after(&mut self, step: u64) {
        // Most actions happen at the end of the run, and must not pay for its length.
        if self.log.extends_past(step) {
            self.log.forget_after(&self.timeline, step);
            self.frame_diff.replace_markers();
        }
        self.update_slow_check(step);
        self.logs = Logs::default();
        self.walkthrough = None;
        self.known_steps = None;
        self.changes += 1;
    }

    fn record(&mut self, step: &Step) {
        self.log.record(self.timeline.world(), step);
        self.frame_diff.add_events(step);
    }

    /// Returns the metrics over time, until the moment shown.
    #[must_use]
    pub fn series(&self) -> SeriesView {
        let world = self.timeline.world();
        let now = self.timeline.cursor();
        let mut series = self.timeline.observer().series.view(world, now);
        self.log.summary.add_waits(&mut series);
        series
    }

    /// Returns the newest faults of servers, disks, clocks and links in all that was played, at
    /// most `max`, oldest first.
    #[must_use]
    pub fn faults(&self, max: usize) -> Vec<EventView> {
        let recorded = &self.log.faults;
        recorded[recorded.len().saturating_sub(max)..]
            .iter()
            .map(Recorded::view)
            .collect()
    }

    /// Returns the metrics of all servers side by side.
    #[must_use]
    pub fn comparison(&self) -> ComparisonView {
        let world = self.timeline.world();
        let now = self.timeline.cursor();
        series::compare(&self.timeline.observer().series, world, now)
    }

    /// Returns the first keys of a server's cache, or none while it is down. They are not part of
    /// an update, whose size they would double: the playground asks only while it shows them.
    #[must_use]
    pub fn cache_rows(&self, server: u32) -> Vec<CacheRowView> {
        self.cache_of(server).map_or(Vec::new(), cache::rows)
    }

    /// Returns the eviction policy of a server; `None` while it is down.
    #[must_use]
    pub fn policy(&self, server: u32) -> Option<PolicyView> {
        self.cache_of(server).map(cache::policy)
    }

    fn cache_of(&self, server: u32) -> Option<&flotilla_cache::Cache> {
        let mut nodes = self.timeline.world().nodes().iter();
        Some(nodes.find(|node| node.id().0 == server)?.state()?.cache)
    }

    /// Returns the details of a message, or `None` if it is not in flight.
    #[must_use]
    pub fn message(&self, id: u64) -> Option<MessageDetail> {
        let message = self.timeline.world().network().get(MessageId(id))?;
        let kind = self.timeline.observer().open_causes.kind(message);
        Some(messages::message_detail(
            self.timeline.world(),
            message,
            kind,
        ))
    }

    /// Explains why an event happened, with at most `max_causes` steps that led to it. None if no
    /// such event exists.
    #[must_use]
    pub fn why(&self, event: u64, max_causes: usize) -> Option<WhyView> {
        causes::why(&self.timeline, split_event_id(event)?, max_causes)
    }

    /// Returns the question that [`Session::why`] answers: `Why did n2 commit entry 13?` Not every
    /// event has one.
    #[must_use]
    pub fn question(&self, event: u64) -> Option<String> {
        let (number, event_index) = split_event_id(event)?;
        let mut found = None;
        self.timeline
            .replay(number.checked_sub(1)?, number, &mut |_, step| {
                found = step.events.get(event_index).and_then(question)
            });
        found
    }

    /// Returns the event in which a leader committed an entry, as of the moment shown. Returns
    /// `None` if there is none, or it is too long ago.
    #[must_use]
    pub fn commit_of(&self, entry: u64) -> Option<u64> {
        let shown = self.timeline.world().steps();
        self.log.commit_of(Index(entry), shown)
    }

    /// Returns a window of the sequence diagram.
    pub fn window(&mut self, query: &WindowQuery) -> WindowView {
        self.diagram.window(&self.timeline, query)
    }

    /// Exports the events of the steps after `after`, up to `upto`, as lines of JSON. A long range
    /// takes several calls.
    #[must_use]
    pub fn trace_json_lines(&self, after: u64, upto: u64) -> ExportView {
        export::json_lines(&self.timeline, (after, upto))
    }

    /// Returns the events of a step, or none if it was not simulated yet.
    #[must_use]
    pub fn step_events(&self, step: u64) -> Vec<EventView> {
        let mut events = Vec::new();
        let before = step.saturating_sub(1);
        self.timeline
            .replay(before, step, &mut |_, step| events.extend(views(step)));
        events
    }

    /// Returns a counter that rises whenever [`Session::toml`] may have changed.
    #[must_use]
    pub fn changes(&self) -> u64 {
        self.changes
    }

    /// Returns the run as a scenario that expects what is true at its end.
    ///
    /// # Errors
    /// The end is too far away for a test.
    pub fn as_test(&self) -> Result<SavedTest, ConfigError> {
        save_as_test::as_test(&self.shared_scenario(), self.timeline.cursor())
    }

    /// Returns the digest of all events until the moment shown.
    #[must_use]
    pub fn fingerprint(&self) -> u64 {
        self.timeline.world().fingerprint()
    }
}
