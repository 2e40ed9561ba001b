//! Which release's behavior a server has, and the state that releases after 0.3.0 have added.
//!
//! An old scenario or recording must give the same run as in its release, so a server can be told
//! to behave as it did then. A **checkpoint** is the encoded state of a server, from which a
//! recording is replayed. Its format is fixed, so each release stores its new fields separately.

use crate::extensions::flow_control::Limits;
use crate::extensions::window::Window;
use crate::{FollowReason, Output, Raft, Role};
use flotilla_types::{FormerBehavior, Instant, Release};

/// All that differs between today's flow control and [`FormerBehavior::FixedWindows`].
#[derive(Clone, Copy)]
pub(crate) enum FlowPolicy {
    Measured,
    Fixed,
}

impl FlowPolicy {
    /// What may be in flight, given the limits of the settings.
    pub(crate) fn limits(self, settings: Limits, window: &Window) -> Limits {
        match self {
            FlowPolicy::Measured => settings.within(window),
            FlowPolicy::Fixed => settings,
        }
    }

    /// Whether heartbeats are timed, and large entries are kept from delaying probes and
    /// heartbeats.
    pub(crate) fn adapts_to_links(self) -> bool {
        matches!(self, FlowPolicy::Measured)
    }

    /// Whether entries are read ahead from the disk, and kept with their snapshot while a follower
    /// needs them.
    pub(crate) fn helps_to_catch_up(self) -> bool {
        matches!(self, FlowPolicy::Measured)
    }

    /// Returns when the next piece of a snapshot is due. If a follower answers again after a
    /// silence, that is now, and not a time in the past.
    pub(crate) fn piece_due(self, paced_until: Instant, now: Instant) -> Instant {
        match self {
            FlowPolicy::Measured => paced_until.max(now),
            FlowPolicy::Fixed => paced_until,
        }
    }
}

impl Raft {
    pub(crate) fn flow_policy(&self) -> FlowPolicy {
        if self.release.has(FormerBehavior::FixedWindows) {
            FlowPolicy::Fixed
        } else {
            FlowPolicy::Measured
        }
    }

    /// Steps down if the round trip to every majority is longer than the election timeout. Only
    /// releases with [`FormerBehavior::StallsByCause`] do this.
    pub fn step_down_if_far(&mut self, now: Instant, out: &mut Output) {
        let waited = self.config.election_timeout_max;
        let is_far = |node| {
            self.flow
                .links
                .get(node)
                .is_some_and(|link| link.window.is_longer_than(waited))
        };

        if matches!(self.role, Role::Leader(_))
            && !self.membership().quorum().is_quorum(|node| !is_far(node))
        {
            let mut heard = self.membership().all_voters();
            heard.retain(|node| !is_far(*node));
            self.become_follower(
                now,
                self.term,
                FollowReason::QuorumLost { heard, waited },
                out,
            );
        }
    }

    #[must_use]
    pub fn release(&self) -> Release {
        self.release
    }

    /// Makes the server behave as an earlier release did. By default, it has the newest behavior.
    pub fn set_release(&mut self, release: Release) {
        self.release = release;
    }
}
