//! Leases: for how long a leader can be sure that it still leads (dissertation, section 6.4.1).
//!
//! Every append and snapshot message names a round. When a quorum has answered a round, each of its
//! members heard from the leader after the round began, and won't vote for `election_timeout_min`
//! from then on. So the lease counts from when the round's messages were *sent*.
//! [`Config::lease`](crate::Config::lease) is short enough to end first even with the worst clocks.

use crate::internal::{BugEffect, Event, Output};
use crate::{LeaseRefusal, Raft, Role};
use flotilla_types::{Index, Instant, KnownBug, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// A leader's latest rounds, and the lease that follows from their answers.
// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Lease {
    pub(super) round: u64,
    /// Oldest first.
    began: VecDeque<(u64, Instant)>,
    /// When the newest round began that a quorum has answered.
    confirmed: Option<Instant>,
    /// No lease for the rest of the term.
    forfeited: bool,
}

/// Answers to older rounds do not renew the lease. That is always safe.
const REMEMBERED_ROUNDS: usize = 256;

impl Lease {
    pub(super) fn begin_round(&mut self, now: Instant) {
        self.round += 1;
        if self.began.len() == REMEMBERED_ROUNDS {
            self.began.pop_front();
        }
        self.began.push_back((self.round, now));
    }

    /// `None` if the round is no longer remembered.
    pub(super) fn began(&self, round: u64) -> Option<Instant> {
        let (first, _) = self.began.front()?;
        let place = usize::try_from(round.checked_sub(*first)?).ok()?;
        self.began.get(place).map(|(_, at)| *at)
    }

    pub(super) fn confirmed(&self) -> Option<Instant> {
        self.confirmed
    }

    fn confirm(&mut self, round: u64) {
        if let Some(at) = self.began(round) {
            self.confirmed = self.confirmed.max(Some(at));
        }
    }

    /// For a known bug: counts from the answers instead of the requests.
    fn confirm_at_receipt(&mut self, round: u64, now: Instant) {
        if self.began(round) > self.confirmed {
            self.confirmed = Some(now);
        }
    }

    /// Whether a quorum has answered the newest round.
    fn is_newest(&self) -> bool {
        let newest = self.began.back().map(|(_, at)| *at);
        newest <= self.confirmed
    }

    /// Times measured before a clock jump mean nothing.
    pub(super) fn reset(&mut self) {
        self.confirmed = None;
        self.began.clear();
    }

    pub(super) fn forfeit(&mut self) {
        self.forfeited = true;
    }
}

impl Raft {
    pub(super) fn renew_lease(&mut self, out: &mut Output) {
        if matches!(&self.role, Role::Leader(leader) if leader.lease.is_newest()) {
            return;
        }
        let (id, membership) = (self.id, std::sync::Arc::clone(self.membership()));
        let on_hold = self.votes_on_hold();
        let (late, now) = (self.has_mutant(KnownBug::LeaseFromReceipt), self.latest);
        let bugs = [KnownBug::LeaseFromReceipt, KnownBug::DriftIgnored];
        let bug = bugs.into_iter().find(|bug| self.has_mutant(*bug));
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        let answered = |node: NodeId| {
            let follower = leader
                .progress
                .iter()
                .find(|progress| progress.node == node && !on_hold.contains(&node));
            Index(if node == id {
                leader.lease.round
            } else {
                follower.map_or(0, |progress| progress.round)
            })
        };
        let round = membership.quorum().committed(answered);
        let had_lease = leader.lease.confirmed.is_some();
        if late {
            leader.lease.confirm_at_receipt(round.0, now);
        } else {
            leader.lease.confirm(round.0);
        }
        // Every later lease of this leader is too long as well.
        if let Some(mutant) = bug.filter(|_| !had_lease && leader.lease.confirmed.is_some()) {
            out.report_bug(mutant, BugEffect::LeaseTooLong);
        }
    }

    /// The end of the latest lease, which may be in the past.
    #[must_use]
    pub fn lease_until(&self) -> Option<Instant> {
        let Role::Leader(leader) = &self.role else {
            return None;
        };
        if leader.lease.forfeited || !self.config.check_quorum {
            return None;
        }
        let lasts = if self.has_mutant(KnownBug::DriftIgnored) {
            self.config.election_timeout_min
        } else {
            self.config.lease()
        };
        leader.lease.confirmed.map(|at| at + lasts)
    }

    pub(super) fn lease_refusal(&self, now: Instant) -> Option<LeaseRefusal> {
        let Role::Leader(leader) = &self.role else {
            return Some(LeaseRefusal::NotHeld);
        };
        if !self.config.check_quorum {
            return Some(LeaseRefusal::SwitchedOff);
        }
        if self.commit < leader.first_of_term && !self.has_mutant(KnownBug::ReadsBeforeOwnTerm) {
            return Some(LeaseRefusal::NothingCommittedInTerm { term: self.term });
        }
        if leader.lease.forfeited {
            return Some(LeaseRefusal::GivenUp);
        }
        match self.lease_until() {
            None => Some(LeaseRefusal::NotHeld),
            Some(until) if now >= until => Some(LeaseRefusal::Expired { since: until }),
            Some(_) => None,
        }
    }

    /// Whether the lease allows to answer a read now. Reports the reason either way.
    pub(super) fn reads_by_lease(&self, now: Instant, out: &mut Output) -> bool {
        if let Some(why) = self.lease_refusal(now) {
            out.events.push(Event::LeaseReadRefused { why });
            return false;
        }
        if let Role::Leader(leader) = &self.role
            && self.commit < leader.first_of_term
        {
            let (mutant, term) = (KnownBug::ReadsBeforeOwnTerm, self.term);
            out.report_bug(mutant, BugEffect::ReadBeforeOwnTerm { term });
        }
        let until = self.lease_until().unwrap_or(now);
        let (index, left) = (self.commit, until.since(now));
        out.events.push(Event::LeaseRead { index, left });
        true
    }
}
