//! How long a server sticks to its leader: it elects no other one within the shortest election
//! timeout after it heard from it (dissertation, section 4.2.3).
//!
//! So a server that was cut off can't disturb a working leader, and leases have something to rest
//! on. The rule itself is [`stick_to_leader`](crate::rules::stick_to_leader).

use crate::{Raft, Role};
use flotilla_types::{Duration, Instant, NodeId};
use serde::{Deserialize, Serialize};

/// Until when a server refuses to vote, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LeaderStickiness {
    pub until: Instant,
    pub why: StickinessReason,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum StickinessReason {
    HeardFrom {
        leader: NodeId,
    },
    /// The server may have heard from a leader just before it restarted.
    Restarted,
    /// The server no longer knows how long ago it heard from a leader, only how long it has run
    /// since.
    ClockJumped,
}

/// The last time at which a server was in touch with its cluster. It shows how stale the server's
/// data may be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Contact {
    /// It heard from this leader.
    Leader { leader: NodeId, ago: Duration },
    /// It was the leader, and sent a round of heartbeats that a majority has answered.
    Majority { ago: Duration },
    /// It has heard from no leader since it started.
    NoneSinceStart,
    /// Its clock has jumped since, so it does not know when it was.
    BeforeClockJump,
}

impl Raft {
    /// Returns until when this server refuses candidates because it sticks to a leader. Returns
    /// `None` if it leads, or if the settings or an injected bug turn that rule off.
    #[must_use]
    pub fn sticks_until(&self) -> Option<Instant> {
        if !self.stickiness_applies() {
            return None;
        }
        Some(self.stickiness().until)
    }

    fn stickiness_applies(&self) -> bool {
        let is_on = self.config.pre_vote || self.promised_until().is_some();
        let leads = matches!(self.role, Role::Leader(_));
        is_on
            && !leads
            && self
                .bug_ignoring_stickiness(self.stickiness().why)
                .is_none()
    }

    /// Returns when this server last heard from a leader, or led a majority, whichever is later.
    #[must_use]
    pub fn last_contact(&self, now: Instant) -> Contact {
        let led = match &self.role {
            Role::Leader(leader) => leader.lease.confirmed().or(self.led_at),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => self.led_at,
        };
        let heard_at = self.stickiness.until - self.config.election_timeout_min;

        match (self.stickiness.why, led) {
            (StickinessReason::HeardFrom { leader }, led)
                if led.is_none_or(|led| led < heard_at) =>
            {
                let ago = now.since(heard_at);
                Contact::Leader { leader, ago }
            }
            (_, Some(led)) => Contact::Majority {
                ago: now.since(led),
            },
            (StickinessReason::ClockJumped, None) => Contact::BeforeClockJump,
            (StickinessReason::Restarted | StickinessReason::HeardFrom { .. }, None) => {
                Contact::NoneSinceStart
            }
        }
    }

    /// How long ago this server last heard from a leader. For a leader: how long ago it sent the
    /// newest round that a quorum has answered.
    #[must_use]
    pub fn silence(&self, now: Instant) -> Option<Duration> {
        self.heard_at().map(|at| now.since(at))
    }

    /// The moment from which [`Raft::silence`] counts.
    #[must_use]
    pub fn heard_at(&self) -> Option<Instant> {
        if let Role::Leader(leader) = &self.role {
            return leader.lease.confirmed();
        }
        match self.stickiness.why {
            StickinessReason::HeardFrom { .. } => {
                Some(self.stickiness.until - self.config.election_timeout_min)
            }
            StickinessReason::Restarted | StickinessReason::ClockJumped => None,
        }
    }

    /// The leader, if this server heard from it within the longest election timeout. A server that
    /// was removed gets no more messages, and must not send clients to the leader that it once had.
    #[must_use]
    pub fn recent_leader(&self) -> Option<NodeId> {
        let timeout = self.config.election_timeout_max;
        let recent = self
            .silence(self.latest)
            .is_some_and(|silence| silence <= timeout);
        self.leader().filter(|leader| *leader == self.id || recent)
    }
}
