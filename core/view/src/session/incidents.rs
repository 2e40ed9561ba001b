//! The session's methods for the summary of incidents and the list of clients' commands. A
//! recording is summarized while it is replayed, and a simulation only on request.

use super::Session;
use flotilla_frame::frame::stage::caches::newest_state;
use flotilla_frame::model::{LatestWrite, SentList, SentQuery, SettingChange, SummaryView, Waits};
use flotilla_sim::World;
use flotilla_types::ConfigError;

impl Session {
    /// Summarizes each new step as it is simulated. For a run whose summary is sure to be needed,
    /// this saves a replay, and the memory of a second cluster.
    pub fn summarize_while_running(&mut self) {
        self.log.summarizes = true;
    }

    /// Prepares [`Session::summary`] and [`Session::sent`] in parts. Returns whether it is done.
    pub fn summarize(&mut self, max_steps: u64) -> bool {
        let summary = &mut self.log.summary;
        let head = self.timeline.head_step();
        if summary.steps < head {
            let after = summary.steps;
            let upto = summary.steps.saturating_add(max_steps);
            self.timeline
                .replay(after, upto, &mut |world, step| summary.observe(world, step));
        }
        summary.steps >= head
    }

    pub fn summary(&mut self) -> SummaryView {
        self.summarize(u64::MAX);
        let findings = self.findings();
        self.log
            .summary
            .view(self.timeline.world(), self.timeline.head(), findings)
    }

    /// Searches the commands that clients sent.
    pub fn sent(&mut self, query: &SentQuery) -> SentList {
        self.summarize(u64::MAX);
        let summary = &mut self.log.summary;
        let head = self.timeline.head_step();
        // A text search also says where a value is at the end of the run, so it needs the final
        // cache. That is kept together with its step.
        if !query.text.is_empty() && query.limit > 0 && summary.last_cache.0 != head {
            let cache = |world: &World| newest_state(world).map(|server| server.cache.clone());
            summary.last_cache = match self.timeline.world() {
                world if world.steps() == head => (head, cache(world)),
                _ => (head, cache(self.timeline.replay_from(head).world())),
            };
        }
        summary.list(query, self.timeline.cursor())
    }

    /// Returns the most recently applied write of a recording.
    #[must_use]
    pub fn latest_write(&self) -> Option<LatestWrite> {
        self.log.summary.latest_write()
    }

    /// Simulates an incident of a recording with other settings.
    ///
    /// # Errors
    /// A setting is unknown or out of range, the simulation does not finish, or this is no
    /// recording that can be replayed.
    pub fn estimate(
        &self,
        incident: usize,
        changes: &[SettingChange],
        seed: u64,
    ) -> Result<Waits, ConfigError> {
        let summary = &self.log.summary;
        let world = self.timeline.world();
        world.require_replay()?;
        let recorded = summary
            .recorded_scenario(world)
            .ok_or_else(|| ConfigError::new("the run", "a simulation", "a recording"))?;

        let mut scenario = recorded.with_settings(
            changes
                .iter()
                .map(|change| (change.path.as_str(), change.value.as_str())),
        )?;
        scenario.seed = seed;

        summary.estimate(world, incident, scenario).ok_or_else(|| {
            ConfigError::new(
                "the simulation",
                "too long with these settings",
                "one in which a leader is elected and answers",
            )
        })
    }
}
