//! The scenario type of release 0.3.0, and the functions that use it, kept for its callers. They
//! convert to the current (*open*) type in `scenario/`.

use super::actions::{Action, TimedAction};
use crate::{
    ClientConfig, DiskConfig, Exercise, Expect, NetworkConfig, Recording, Rerun, RerunResult,
    ScenarioError, ScenarioFile, ServiceConfig, StoryStage, StoryStep, Task, internal as open,
};
use flotilla_types::internal::{Convert, Release, convert_all};
use flotilla_types::{ConfigError, Instant, Mutants, NodeId, Settings, released};

released! {
    /// One run: its settings, its seed, and the actions with their times. The same scenario gives
    /// the same run on every target. Its servers behave as those of release 0.3.0.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Scenario from open::Scenario;
    to_open { release: Release::V0_3, bootstrap: false, overrides: Default::default(), sites: Default::default(), logs: None }

    /// The same story with other settings or injected bugs.
    #[derive(Clone, Debug, PartialEq, Eq)]
    #[non_exhaustive]
    pub struct WhatIf from open::WhatIf;

    /// The steps in which the playground tells a scenario.
    #[derive(Clone, Debug, PartialEq, Eq)]
    #[non_exhaustive]
    pub struct Story from open::Story;
}

impl Scenario {
    /// Creates a run without actions, with default settings.
    #[must_use]
    pub fn new(name: impl Into<String>, seed: u64, nodes: u32) -> Scenario {
        Scenario::of(&open::Scenario::new(name, seed, nodes))
    }

    /// Parses a scenario. Its servers behave as those of release 0.3.0, whatever release the file
    /// names. [`ScenarioFile::parse`] opens any file as it is.
    ///
    /// # Errors
    /// What is wrong, where, and what is accepted. That includes sites, actions and settings that
    /// this type lacks.
    pub fn parse(text: &str) -> Result<Scenario, ScenarioError> {
        Scenario::of_all(&ScenarioFile::parse_to_run(text)?.scenario)
            .map_err(ScenarioError::Impossible)
    }

    /// Converts a scenario, and fails if it has anything that this type can't represent.
    fn of_all(open: &open::Scenario) -> Result<Scenario, ConfigError> {
        let mut actions = open.actions.iter().map(|timed| &timed.action);
        let later = actions.find(|action| Convert::<Action>::convert((*action).clone()).is_none());
        let lacking = later
            .map(open::Action::verb)
            .or((!open.sites.is_empty()).then_some("[sites]"))
            .or(open
                .overrides
                .from_level_three
                .first()
                .map(|(name, _)| &name[..]))
            .or(open.logs.is_some().then_some("logs"))
            .or(open.bootstrap.then_some("bootstrap"));
        match lacking {
            None => Ok(Scenario::of(open)),
            Some(name) => Err(ConfigError::new(
                &format!("`{name}`"),
                "newer than the type `Scenario`",
                "kept: open the file with `ScenarioFile::parse`",
            )),
        }
    }

    /// Writes the scenario as TOML. Reading it back gives the same scenario.
    #[must_use]
    pub fn to_toml(&self) -> String {
        self.to_open().to_toml()
    }

    /// # Errors
    /// The first field that is wrong, with its path.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.to_open().validate()
    }

    /// Lists the tables of settings, in the order of the file.
    #[must_use]
    pub fn tables(&self) -> [(&'static str, &dyn Settings); 12] {
        [
            ("raft", &self.server.raft),
            ("storage", &self.server.storage),
            ("cache", &self.server.cache),
            ("snapshot", &self.server.snapshot),
            ("log_time", &self.server.log_time),
            ("digest", &self.server.digest),
            ("model", &self.server.model),
            ("alerts", &self.server.alerts),
            ("network", &self.network),
            ("disk", &self.disk),
            ("clients", &self.clients),
            ("model_service", &self.service),
        ]
    }

    /// Changes settings, each given by its path and its value as text. They are checked together.
    ///
    /// # Errors
    /// The first setting that is unknown, can't be read, or is out of its range.
    pub fn with_settings<'a>(
        &self,
        changes: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Scenario, ConfigError> {
        Scenario::of_all(&self.to_open().with_settings(changes)?)
    }

    /// Adds an action after all others of the same time.
    ///
    /// # Errors
    /// If the action is impossible, or the scenario has too many actions.
    pub fn with_action(&self, at: Instant, action: Action) -> Result<Scenario, ConfigError> {
        Ok(Scenario::of(
            &self.to_open().with_action(at, action.into())?,
        ))
    }

    pub(super) fn of(open: &open::Scenario) -> Scenario {
        open.clone().convert().expect("only actions are left out")
    }

    pub(super) fn to_open(&self) -> open::Scenario {
        self.clone().into()
    }
}

/// Returns the earliest time at which two runs can differ. `None` if their settings differ, so they
/// have nothing in common.
#[must_use]
pub fn branch_point(one: &Scenario, other: &Scenario) -> Option<Instant> {
    open::branch_point(&one.to_open(), &other.to_open())
}

/// Returns the numbers, from 1, of the actions in `all` that are not among `given`. Both are in the
/// order of time.
#[must_use]
pub fn own_actions(given: &[TimedAction], all: &[TimedAction]) -> Vec<u64> {
    open::own_actions(&convert_all(given.to_vec()), &convert_all(all.to_vec()))
}

impl Story {
    /// Parses the story of a file. Returns `None` if the file has no story.
    ///
    /// # Errors
    /// What is wrong, where, and what is accepted.
    pub fn parse(text: &str, scenario: &Scenario) -> Result<Option<Story>, ScenarioError> {
        let Some(story) = open::Story::parse(text, &scenario.to_open())? else {
            return Ok(None);
        };
        for run in story
            .what_if
            .iter()
            .map(|what_if| &what_if.scenario)
            .chain([&story.told])
        {
            Scenario::of_all(run).map_err(ScenarioError::Impossible)?;
        }
        Ok(story.convert())
    }

    /// Writes the story as the TOML that follows the scenario `run` in its file.
    #[must_use]
    pub fn to_toml(&self, run: &Scenario) -> String {
        open::Story::from(self.clone()).to_toml(&run.to_open())
    }
}

impl Exercise {
    /// Parses the exercise of a file. Returns `None` if the file has no exercise.
    ///
    /// # Errors
    /// What is wrong, where, and what is accepted.
    pub fn parse(text: &str, scenario: &Scenario) -> Result<Option<Exercise>, ScenarioError> {
        Exercise::read_from(text, &scenario.to_open())
    }

    /// # Errors
    /// The first field that is wrong.
    pub fn validate(&self, scenario: &Scenario) -> Result<(), ConfigError> {
        self.validate_for(&scenario.to_open())
    }
}

impl Task {
    /// Returns the injected bug that a student is to find.
    #[must_use]
    pub fn hidden_bug(&self, scenario: &Scenario) -> Option<&'static str> {
        self.bug_to_find(&scenario.to_open())
    }

    /// # Errors
    /// A student may not do this, or not at this time.
    pub fn check_action(&self, at: Instant, action: &Action) -> Result<(), ConfigError> {
        self.check_allowed(at, &action.to_open())
    }

    /// Returns the teacher's scenario with the actions of a student.
    ///
    /// # Errors
    /// They are not allowed.
    pub fn replay(
        &self,
        teachers: &Scenario,
        handed_in: &[TimedAction],
    ) -> Result<Scenario, ConfigError> {
        let handed_in = convert_all(handed_in.to_vec());
        Ok(Scenario::of(
            &self.with_answer(&teachers.to_open(), &handed_in)?,
        ))
    }
}

impl Recording {
    /// Returns a scenario with the recorded servers' settings, and no actions.
    #[must_use]
    pub fn scenario(&self) -> Scenario {
        Scenario::of(&self.to_scenario())
    }
}

impl Rerun {
    pub fn add_fault(&mut self, at: Instant, action: Action) {
        self.add_action(at, action.into());
    }

    /// Simulates the commands and faults with these settings. `None` if that takes too many steps.
    #[must_use]
    pub fn run(&self, scenario: Scenario, leader: NodeId) -> Option<RerunResult> {
        self.simulate(scenario.into(), leader)
    }
}
