//! Which release's behavior a server has, and the state that releases after 0.3.0 have added.
//!
//! An old scenario or recording must give the same run as in its release, so a server can be told
//! to behave as it did then. A **checkpoint** is the encoded state of a server, from which a
//! recording is replayed. Its format is fixed, so each release stores its new fields separately.

use crate::extensions::flow_control::{FlowControl, Limits};
use crate::extensions::promises::{EarlierPromise, Promises};
use crate::extensions::window::Window;
use crate::{FollowReason, Output, Raft, Role};
use flotilla_types::{FormerBehavior, Instant, Release};
use serde::{Deserialize, Serialize};

/// The state that release 0.4.0 added. The encoding of [`Raft`] lacks it.
// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ReleaseFour {
    flow: FlowControl,
    short_timers_until: Option<Instant>,
}

/// The state that release 0.5.0 added.
// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ReleaseFive {
    abstains_until: Option<Instant>,
}

/// The state that release 0.9.0 added.
// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ReleaseNine {
    counts_promises: bool,
    earlier_promise: Option<EarlierPromise>,
    promises: Promises,
}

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

    #[must_use]
    pub fn release_four(&self) -> ReleaseFour {
        ReleaseFour {
            flow: self.flow.clone(),
            short_timers_until: self.short_timers_until,
        }
    }

    /// Completes a server that was decoded from a checkpoint.
    pub fn restore_release_four(&mut self, stored: ReleaseFour) {
        self.flow = stored.flow;
        self.short_timers_until = stored.short_timers_until;
    }

    #[must_use]
    pub fn release_five(&self) -> ReleaseFive {
        let abstains_until = self.abstains_until;
        ReleaseFive { abstains_until }
    }

    pub fn restore_release_five(&mut self, stored: &ReleaseFive) {
        self.abstains_until = stored.abstains_until;
    }

    #[must_use]
    pub fn release_nine(&self) -> ReleaseNine {
        ReleaseNine {
            counts_promises: self.counts_promises,
            earlier_promise: self.earlier_promise,
            promises: match &self.role {
                Role::Leader(leader) => leader.lease.promises.clone(),
                _ => Promises::default(),
            },
        }
    }

    pub fn restore_release_nine(&mut self, stored: ReleaseNine) {
        self.counts_promises = stored.counts_promises;
        self.earlier_promise = stored.earlier_promise;
        if let Role::Leader(leader) = &mut self.role {
            leader.lease.promises = stored.promises;
        }
    }
}
