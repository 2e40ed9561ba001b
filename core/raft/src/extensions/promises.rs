//! Leases that are safe although the servers have different settings.
//!
//! The dissertation's lease assumes that all voters wait as long as the leader would. Here, each
//! voter states its **promise**: for how long after a leader's message it will neither vote nor
//! campaign. The lease lasts only as long as the promises of a majority of the present voters. It
//! is computed anew for each use, so it shrinks at once when a voter is replaced or loses its disk.
//!
//! A promise holds for a whole term, because the leader can't tell from an acknowledgement whether
//! the voter has restarted. So a server that restarts with a shorter timeout keeps its earlier
//! promise for the rest of the term. The host stores the promises and carries them to the leader.
//! If it doesn't call [`Raft::count_promises`], the lease is that of the dissertation.

use crate::dissertation::lease::Lease;
use crate::paper::durability::After;
use crate::{Config, Raft, Role};
use flotilla_types::{Duration, Index, Instant, NodeId, Term};
use serde::{Deserialize, Serialize};

const MILLION: u64 = 1_000_000;

/// What the voters have promised a leader in its term.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Promises {
    by_voter: Vec<(NodeId, Duration)>,
}

/// A promise of an earlier run that is longer than the present settings would make.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct EarlierPromise {
    /// The last term in which that run may have made it.
    term: Term,
    /// How long it lasts on this server's clock.
    pub(crate) wait: Duration,
    pub(crate) until: Instant,
}

impl Config {
    /// Returns the promise of these settings, in true time: the server's clock may be fast.
    #[must_use]
    pub fn promise(&self) -> Duration {
        if !self.check_quorum {
            return Duration::ZERO;
        }
        Duration(self.election_timeout_min.0 * MILLION / (MILLION + self.clock_drift_ppm))
    }

    /// Returns how long a server with these settings must wait by its own clock to keep a promise.
    fn wait_for(&self, promise: Duration) -> Duration {
        let on_fast_clock = promise.0 * (MILLION + self.clock_drift_ppm);
        Duration(on_fast_clock.div_ceil(MILLION))
    }

    /// Returns the lease that a voter's promise allows a leader with these settings, whose clock
    /// may be slow. It is never longer than the leader's own.
    fn lease_by(&self, promise: Duration) -> Duration {
        if promise >= self.promise() {
            return self.lease();
        }
        let on_slow_clock = promise.0 * (MILLION - self.clock_drift_ppm) / MILLION;
        Duration(on_slow_clock.saturating_sub(self.clock_jump_bound.0))
    }
}

impl Promises {
    fn of(&self, node: NodeId) -> Duration {
        let known = self.by_voter.iter().find(|(voter, _)| *voter == node);
        known.map_or(Duration::ZERO, |(_, promise)| *promise)
    }

    /// Forgets a voter's promise, which it may have lost with its data.
    pub(crate) fn forget(&mut self, node: NodeId) {
        self.by_voter.retain(|(voter, _)| *voter != node);
    }
}

/// The leader.
impl Raft {
    /// Sets whether a lease counts only the promises that [`Raft::record_promise`] has recorded.
    pub fn count_promises(&mut self, counts: bool) {
        self.counts_promises = counts;
    }

    /// Records what a voter has promised for this leader's term.
    pub fn record_promise(&mut self, voter: NodeId, promise: Duration) {
        if let Role::Leader(leader) = &mut self.role {
            let promises = &mut leader.lease.promises;
            let longest = promises.of(voter).max(promise);
            promises.forget(voter);
            promises.by_voter.push((voter, longest));
        }
    }

    /// Returns the end of the lease that the promises allow. `longest` is the end by this leader's
    /// own settings.
    pub(crate) fn promised_end(&self, lease: &Lease, longest: Option<Instant>) -> Option<Instant> {
        longest.min(self.majority_bound_until(lease))
    }

    /// Returns the moment until which a majority keeps its promise. Each voter's promise counts
    /// from the newest round that it has answered.
    fn majority_bound_until(&self, lease: &Lease) -> Option<Instant> {
        let end = self.promised_by_majority(|voter, promise| {
            let progress = self.progress(voter)?;
            let sent = self.bug_counting_from_receipt(lease.began(progress.round)?, progress);
            let lasts = self.config.lease_by(promise);
            let lasts = self.bug_ignoring_drift(lasts, self.config.wait_for(promise));
            Some((sent + lasts).0)
        });
        end.map(Instant)
    }

    /// Returns the length of a lease if the voters' promises make it shorter than the leader's own
    /// settings would.
    #[must_use]
    pub fn shortened_lease(&self) -> Option<Duration> {
        let promised =
            self.promised_by_majority(|_, promise| Some(self.config.lease_by(promise).0));
        let lease = Duration(promised.unwrap_or(0));
        (self.counts_promises && lease < self.config.lease()).then_some(lease)
    }

    /// Returns the highest value that a majority reaches. `value` gets a voter and its promise. The
    /// leader itself votes for no other server.
    ///
    /// The voters are those of the latest membership in the log, committed or not, and a joint one
    /// needs both majorities. Any server that can still win an election needs a quorum that
    /// overlaps with one of these.
    fn promised_by_majority(&self, value: impl Fn(NodeId, Duration) -> Option<u64>) -> Option<u64> {
        let Role::Leader(leader) = &self.role else {
            return None;
        };
        let on_hold = self.votes_on_hold();
        let of_voter = |voter: NodeId| {
            let promise = leader.lease.promises.of(voter);
            if voter == self.id {
                Some(u64::MAX)
            } else if promise == Duration::ZERO || on_hold.contains(&voter) {
                None
            } else {
                value(voter, promise)
            }
        };

        // The values pass as indexes, because a majority reaches both in the same way.
        let quorum = self.membership().quorum();
        let Index(reached) =
            quorum.reached_by_majority(|voter| Index(of_voter(voter).unwrap_or(0)));
        (reached > 0).then_some(reached)
    }
}

/// A voter.
impl Raft {
    /// Tells whether this server may make a promise for `term`. After a restart, it keeps promises
    /// only up to the term on its disk.
    #[must_use]
    pub fn may_promise_for(&self, term: Term) -> bool {
        term == self.term && self.durability.has_stored(After::HardState)
    }

    /// Makes a server that has just started keep a promise of its earlier runs.
    pub fn keep_promise(&mut self, promise: Duration) {
        if promise > self.config.promise() {
            let wait = self.config.wait_for(promise);
            self.earlier_promise = Some(EarlierPromise {
                term: self.term,
                wait,
                until: self.latest + wait,
            });
        }
    }

    /// Returns how long a promise of an earlier run makes this server wait, if that still binds it.
    /// It does until a later term has begun, and the promise has run out.
    #[must_use]
    pub fn earlier_promise(&self) -> Option<Duration> {
        let promise = self.earlier_promise?;
        let binds = promise.term == self.term || self.latest < promise.until;
        binds.then_some(promise.wait)
    }

    /// Counts the earlier promise from a leader's message, if it holds for that leader's term.
    pub(crate) fn renew_earlier_promise(&mut self, now: Instant) {
        if let Some(promise) = &mut self.earlier_promise
            && promise.term == self.term
        {
            promise.until = now + promise.wait;
        }
    }

    /// Returns the end of the earlier promise, if that is still to come.
    pub(crate) fn bound_until(&self, now: Instant) -> Option<Instant> {
        Some(self.earlier_promise?.until).filter(|until| now < *until)
    }

    /// Returns until when this server neither votes nor campaigns, unless its leader asks for that.
    #[must_use]
    pub fn promised_until(&self) -> Option<Instant> {
        let by_settings = self.config.check_quorum.then_some(self.stickiness.until);
        by_settings.max(self.earlier_promise.map(|promise| promise.until))
    }
}
