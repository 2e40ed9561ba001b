//! Leases: for how long a leader can be sure that it still leads (dissertation, section 6.4.1).
//!
//! Every append and snapshot message names a round. When a quorum has answered a round, each of its
//! members heard from the leader after the round began, and won't vote for `election_timeout_min`
//! from then on. So the lease counts from when the round's messages were *sent*.
//! [`Config::lease`](crate::Config::lease) is short enough to end first even with the worst clocks.
//!
//! `renew_lease` follows the answers, and `reads_by_lease` asks [`rules::lease`] for each read.
//! This is the only part of Raft whose safety depends on clocks. It also needs equal settings on
//! all servers, unless the host uses `extensions/promises.rs`.

use crate::extensions::promises::Promises;
use crate::{Event, Leader, Output, Raft, Role, rules};
use flotilla_types::{Index, Instant, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// A leader's latest rounds, and the lease that follows from their answers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Lease {
    /// The number of the newest round.
    pub(crate) round: u64,
    /// When each of the latest rounds began, oldest first.
    began: VecDeque<(u64, Instant)>,
    /// When the newest round began that a quorum has answered.
    confirmed: Option<Instant>,
    /// Whether the leader has given up its lease for the rest of the term.
    forfeited: bool,
    pub(crate) promises: Promises,
}

/// How many rounds a leader remembers. Answers to older rounds do not renew the lease. That is
/// always safe.
const REMEMBERED_ROUNDS: usize = 256;

impl Lease {
    pub(crate) fn begin_round(&mut self, now: Instant) {
        self.round += 1;
        if self.began.len() == REMEMBERED_ROUNDS {
            self.began.pop_front();
        }
        self.began.push_back((self.round, now));
    }

    /// Returns when a round began, or `None` if it is no longer remembered.
    pub(crate) fn began(&self, round: u64) -> Option<Instant> {
        let (first, _) = self.began.front()?;
        let offset = usize::try_from(round.checked_sub(*first)?).ok()?;
        self.began.get(offset).map(|(_, at)| *at)
    }

    pub(crate) fn confirmed(&self) -> Option<Instant> {
        self.confirmed
    }

    /// Whether a quorum has answered the newest round.
    fn is_newest(&self) -> bool {
        let newest = self.began.back().map(|(_, at)| *at);
        newest <= self.confirmed
    }

    /// Ends the lease and forgets all times, which mean nothing after a jump of the clock.
    pub(crate) fn reset(&mut self) {
        self.confirmed = None;
        self.began.clear();
    }

    pub(crate) fn forfeit(&mut self) {
        self.forfeited = true;
    }
}

impl Raft {
    /// Lets the lease count from the newest round that a majority has answered.
    pub(crate) fn renew_lease(&mut self, out: &mut Output) {
        let Role::Leader(Leader {
            lease, progress, ..
        }) = &self.role
        else {
            return;
        };
        if lease.is_newest() {
            return;
        }

        // The newest round that a majority has answered is found like the newest entry that a
        // majority has stored, so rounds pass as indexes here.
        let on_hold = self.votes_on_hold();
        let answered = |node: NodeId| {
            if node == self.id {
                return Index(lease.round);
            }
            if on_hold.contains(&node) {
                return Index::ZERO;
            }
            let follower = progress.iter().find(|follower| follower.node == node);
            Index(follower.map_or(0, |follower| follower.round))
        };
        let Index(round) = self.membership().quorum().reached_by_majority(answered);

        let Some(sent) = lease.began(round).filter(|at| Some(*at) > lease.confirmed) else {
            return;
        };
        let start = self.bug_starting_lease(sent, lease.confirmed, out);
        if let Role::Leader(leader) = &mut self.role {
            leader.lease.confirmed = Some(start);
        }
    }

    /// Returns what the rule needs to know about the lease, or `None` unless this server leads.
    fn lease(&self) -> Option<rules::Lease> {
        let Role::Leader(Leader { lease, .. }) = &self.role else {
            return None;
        };
        let lasts = self.bug_ignoring_drift(self.config.lease(), self.config.election_timeout_min);
        let mut until = lease.confirmed.map(|sent| sent + lasts);
        if self.counts_promises {
            until = self.promised_end(lease, until);
        }
        Some(rules::Lease {
            is_on: self.config.check_quorum,
            is_given_up: lease.forfeited,
            until,
        })
    }

    /// The end of the latest lease, which may be in the past.
    #[must_use]
    pub fn lease_until(&self) -> Option<Instant> {
        self.lease()
            .filter(|lease| lease.is_on && !lease.is_given_up)?
            .until
    }

    /// Whether this leader's lease allows it to answer a read now. Reports the reason either way.
    pub(crate) fn reads_by_lease(&self, now: Instant, out: &mut Output) -> bool {
        let (Some(me), Some(lease)) = (self.leading(), self.lease()) else {
            return false;
        };

        match self.decide_lease(&me, &lease, now, out) {
            Ok(left) => {
                let index = self.commit;
                out.events.push(Event::LeaseRead { index, left });
                true
            }
            Err(why) => {
                out.events.push(Event::LeaseReadRefused { why });
                false
            }
        }
    }
}
