//! Which release's behavior a server has, and the state that releases after 0.3.0 have added.

use crate::Raft;
use crate::flow_control::FlowControl;
use flotilla_types::Instant;
use flotilla_types::internal::Release;
use serde::{Deserialize, Serialize};

/// What decides effects since release 0.4.0. The encoding of [`Raft`] lacks it, so checkpoints store it apart.
// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ReleaseFour {
    flow: FlowControl,
    short_timers_until: Option<Instant>,
}

impl Raft {
    /// For old scenarios and recordings. Otherwise a server has the newest behavior.
    #[doc(hidden)]
    pub fn set_release(&mut self, release: Release) {
        self.release = release;
    }

    #[doc(hidden)]
    #[must_use]
    pub fn release_four(&self) -> ReleaseFour {
        ReleaseFour {
            flow: self.flow.clone(),
            short_timers_until: self.short_timers_until,
        }
    }

    /// For a server that was decoded.
    #[doc(hidden)]
    pub fn restore_release_four(&mut self, stored: ReleaseFour) {
        self.flow = stored.flow;
        self.short_timers_until = stored.short_timers_until;
    }
}
