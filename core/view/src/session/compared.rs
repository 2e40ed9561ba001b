//! The run as the subject of a comparison, and a run of a comparison as a branch.

use super::Session;
use crate::compare;
use crate::model::{CompareSubject, SettingChange};
use flotilla_types::ConfigError;

impl Session {
    /// For an [`Experiment`](crate::Experiment): the current branch, or of a recording the incident
    /// with this place in the latest summary.
    ///
    /// # Errors
    /// The run is an exercise.
    pub fn compare_subject(&self, incident: usize) -> Result<CompareSubject, ConfigError> {
        self.check_not_fixed("the setting")?;
        let recorded = self.log.summary.subject(&self.timeline, incident);
        Ok(recorded.unwrap_or_else(|| {
            let scenario = self.timeline.world().current_scenario();
            compare::subject(scenario, None, &compare::OFFERED)
        }))
    }

    /// What makes the settings of the current branch those of a kept one, by the paths of
    /// [`CompareField`](crate::CompareField).
    ///
    /// # Errors
    /// The branch does not exist, or is the current one.
    pub fn settings_of_branch(&self, id: u32) -> Result<Vec<SettingChange>, ConfigError> {
        let own = self.timeline.world().current_scenario();
        let other = self.branches.get(id)?.branch.scenario();
        Ok(compare::differences(own, other))
    }

    /// The changes with which B of an [`Experiment`](crate::Experiment) is a kept branch.
    ///
    /// # Errors
    /// The branch does not exist, or is the current one.
    pub fn changes_to_branch(&self, id: u32) -> Result<Vec<SettingChange>, ConfigError> {
        self.check_not_fixed("the branch")?;
        let own = self.timeline.world().current_scenario();
        let other = self.branches.get(id)?.branch.scenario();
        let named = self.branches().into_iter().find(|it| it.id == id);
        Ok(compare::changes_to(
            own,
            other,
            &named.map_or(other.name.clone(), |it| it.name),
        ))
    }

    /// Like [`Session::open_as_branch`], for what
    /// [`Experiment::encoded_run`](crate::Experiment::encoded_run) returns.
    ///
    /// # Errors
    /// It is damaged, or the current run is an exercise.
    pub fn open_compared_run(&mut self, encoded: &str, name: &str) -> Result<String, ConfigError> {
        self.check_not_fixed("the scenario")?;
        Ok(self.branch_with_scenario(compare::decoded_run(encoded)?, name))
    }
}
