//! Connects a session with `analysis/compare/`, which runs two variants, A and B, on many seeds. It
//! supplies the subject to compare, and opens a compared run as a branch.

use super::Session;
use flotilla_analysis::compare;
use flotilla_frame::model::{CompareSubject, SettingChange};
use flotilla_types::ConfigError;

impl Session {
    /// Returns the subject for an [`Experiment`](crate::Experiment): the current branch, or for a
    /// recording the incident with this index in the latest summary.
    ///
    /// # Errors
    /// The run is an exercise.
    pub fn compare_subject(&self, incident: usize) -> Result<CompareSubject, ConfigError> {
        self.check_not_fixed("the setting")?;
        self.timeline.world().require_replay()?;
        let recorded = self.log.summary.subject(&self.timeline, incident);
        Ok(recorded.unwrap_or_else(|| {
            let scenario = self.timeline.world().scenario();
            compare::subject(scenario, None, &compare::OFFERED)
        }))
    }

    /// Returns the changes that turn the current branch's settings into those of a kept one. Their
    /// paths are those of [`CompareField`](crate::CompareField).
    ///
    /// # Errors
    /// The branch does not exist, or is the current one.
    pub fn settings_of_branch(&self, id: u32) -> Result<Vec<SettingChange>, ConfigError> {
        let current = self.timeline.world().scenario();
        let other = self.branches.get(id)?.branch.scenario();
        Ok(compare::differences(current, other))
    }

    /// Returns the changes that make variant B of an [`Experiment`](crate::Experiment) equal to a
    /// kept branch.
    ///
    /// # Errors
    /// The branch does not exist, or is the current one.
    pub fn changes_to_branch(&self, id: u32) -> Result<Vec<SettingChange>, ConfigError> {
        self.check_not_fixed("the branch")?;
        let current = self.timeline.world().scenario();
        let other = self.branches.get(id)?.branch.scenario();
        let named = self.branches().into_iter().find(|branch| branch.id == id);
        Ok(compare::changes_to(
            current,
            other,
            &named.map_or(other.name.clone(), |branch| branch.name),
        ))
    }

    /// Like [`Session::open_as_branch`], for what
    /// [`Experiment::encoded_run`](crate::Experiment::encoded_run) returns.
    ///
    /// # Errors
    /// It is corrupted, or the current run is an exercise.
    pub fn open_compared_run(&mut self, encoded: &str, name: &str) -> Result<String, ConfigError> {
        self.check_not_fixed("the scenario")?;
        Ok(self.branch_with_scenario(compare::decoded_run(encoded)?, name))
    }
}
