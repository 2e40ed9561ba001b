//! The timer after which a server without a leader starts an election (Raft paper, section 5.2).
//!
//! Each timer has a random length, so that one server is usually first, and wins before the next
//! one starts. A message from the leader resets the timer, and so does a granted vote.

use crate::rules::{self, Election};
use crate::{Raft, Role, Timer};
use flotilla_types::{Duration, Instant};

impl Raft {
    /// Returns a timer that starts now, with a random length between the two election timeouts.
    pub(crate) fn new_timer(&mut self, now: Instant) -> Timer {
        let low = self.config.election_timeout_min;
        let high = self.config.election_timeout_max;
        let wait = self.rng.between(low.as_micros(), high.as_micros());
        Timer {
            set_at: now,
            fires_at: now + Duration::micros(wait),
        }
    }

    pub(crate) fn reset_election_timer(&mut self, now: Instant) {
        let fresh = self.new_timer(now);
        if let Some(timer) = self.timer_mut() {
            *timer = fresh;
        }
    }

    pub(crate) fn timer_mut(&mut self) -> Option<&mut Timer> {
        match &mut self.role {
            Role::Follower(follower) => Some(&mut follower.timer),
            Role::PreCandidate(pre_candidate) => Some(&mut pre_candidate.timer),
            Role::Candidate(candidate) => Some(&mut candidate.timer),
            Role::Leader(_) => None,
        }
    }

    /// Returns the election timer, or `None` if this server starts no election in its present role.
    #[must_use]
    pub fn election_timer(&self) -> Option<Timer> {
        let timer = match &self.role {
            Role::Follower(follower) => follower.timer,
            Role::PreCandidate(pre_candidate) => pre_candidate.timer,
            Role::Candidate(_) if self.needs_no_other_vote() => return None,
            Role::Candidate(candidate) => candidate.timer,
            Role::Leader(_) => return None,
        };
        self.may_campaign().then_some(timer)
    }

    /// Tells whether this server wins with its own vote alone. Such a candidate waits only for its
    /// disk. Each further election would wait as long again, so a disk that is slower than the
    /// timer would keep it from ever leading.
    pub(crate) fn needs_no_other_vote(&self) -> bool {
        rules::election(self.membership(), &[self.id]) == Election::Won
    }

    /// Returns the first moment at which a shortened timer may start an election, or `None` while a
    /// vote is being stored. A candidate votes for itself, and leases rest on its promise not to
    /// vote while it sticks to its leader.
    #[must_use]
    pub fn earliest_election(&self) -> Option<Instant> {
        let promised = self.promised_until();
        let earliest = promised.max(self.abstains_until).unwrap_or_default();
        (!self.is_storing_vote()).then_some(earliest)
    }

    /// Moves the end of the election timer, once. Only simulations need this, to choose who
    /// starts an election. Raft's safety depends on no timer (Raft paper, section 5.6), but leases
    /// need it to last for as long as the server sticks to its leader.
    pub fn set_election_timer(&mut self, fires_at: Instant) {
        if let Some(timer) = self.timer_mut() {
            timer.fires_at = fires_at;
        }
    }
}
