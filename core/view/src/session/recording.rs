//! Opens the recording of a real cluster as a session, and extends it while it is live.

use super::Session;
use bytes::Bytes;
use flotilla_frame::model::RecordingView;
use flotilla_sim::{OpenError, Recording, World};
use std::sync::Arc;

impl Session {
    #[must_use]
    pub fn recorded(recording: Recording) -> Session {
        Session::of_world(World::recorded(
            Arc::new(recording.scenario()),
            Arc::new(recording),
        ))
    }

    /// Adds whole frames to a live recording.
    ///
    /// # Errors
    /// They are corrupted, or the recording becomes too large.
    pub fn extend_recording(&mut self, frames: &Bytes) -> Result<(), OpenError> {
        if let Some(current) = self.timeline.world().recording() {
            let mut recording = Recording::clone(current);
            recording.extend(frames)?;
            self.timeline.set_recording(&Arc::new(recording));
            self.frame_diff.logs_read_at = None;
        } else if let Some(kept) = &mut self.branches.recording {
            Arc::make_mut(kept).extend(frames)?;
        }
        Ok(())
    }

    /// Describes the recording, or returns `None` if the run is a pure simulation.
    #[must_use]
    pub fn recording(&self) -> Option<RecordingView> {
        let world = self.timeline.world();
        let recording = world.recording()?;
        Some(RecordingView {
            began: recording.header().began.0,
            release: recording.header().release.clone(),
            is_live: !recording.is_complete(),
            is_observed: world.is_observed(),
            simulated_from: world.scenario().actions.first().map(|first| first.at.0),
        })
    }
}
