//! Checks what an operator has told a server about its cluster against the reports of the others.
//!
//! `init` and `restore` write a directory on one machine, and can't see the other servers. So the
//! server asks them when it starts:
//!
//! - `init` claims that the cluster is new. If it is not, the server may be replacing a disk that
//!   had votes and entries, and must join without a vote.
//! - `restore` claims that the listed servers are all voters. If another server was restored with a
//!   longer list, each of the two lists may have a quorum of its own. The shorter one gives way.

use super::Founders;
use crate::monitoring::peer_report::PeerReport;
use crate::monitoring::readiness::NotReady;
use crate::server::Replica;
use flotilla_types::{Duration, Incarnation, Index, Instant, NodeId, Term};
use std::collections::BTreeSet;

/// How long a server waits for the reports that it can do without. A report comes first on each new
/// connection, so this doesn't depend on the election timeout.
const WAIT: Duration = Duration::secs(2);

/// A server's wait for the reports of other servers, just after its start.
#[derive(Clone, Debug)]
pub struct RollCall {
    claim: Claim,
    founders: Founders,
    /// Whether the server may have helped to elect the cluster's first leader.
    may_have_voted: bool,
    missing: BTreeSet<NodeId>,
    /// When it stops waiting for the reports that it can do without.
    until: Instant,
    objection: Option<RollCallResult>,
}

/// What a directory claims, and other servers may contradict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Claim {
    NewCluster,
    NoOtherVoters,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RollCallResult {
    Passed,
    /// `server` has entries. The host discards the unused log, and starts the server again as one
    /// that has lost its data.
    ClusterExists {
        server: NodeId,
    },
    /// `server` belongs to a cluster that began with more servers. The host stops this one.
    MoreFounders {
        server: NodeId,
        founders: u32,
    },
}

impl RollCall {
    /// Begins the wait of a replica that has just started, if it needs one. Its settings list the
    /// servers in `listed`.
    #[must_use]
    pub fn begin(
        replica: &Replica,
        founders: Founders,
        listed: impl IntoIterator<Item = NodeId>,
        now: Instant,
    ) -> Option<RollCall> {
        let raft = replica.raft();
        let (claim, mut missing) = if raft.log().last().index > Index::ZERO {
            // Every member is known to agree, or is needed for a quorum.
            let members = raft.membership().members();
            let is_stranger = |node: &NodeId| {
                !members.contains(node) && !replica.removed_members().contains(node)
            };
            let strangers = listed.into_iter().filter(is_stranger);
            (Claim::NoOtherVoters, BTreeSet::from_iter(strangers))
        } else if has_never_run(replica) {
            (Claim::NewCluster, BTreeSet::from_iter(founders.voters()))
        } else {
            return None;
        };

        missing.remove(&replica.id());
        if missing.is_empty() {
            return None;
        }
        Some(RollCall {
            claim,
            founders,
            may_have_voted: claim == Claim::NewCluster && raft.term() > Term::ZERO,
            missing,
            until: now + WAIT,
            objection: None,
        })
    }

    pub fn on_report(&mut self, server: NodeId, report: &PeerReport) {
        self.missing.remove(&server);

        // Until the first entry is committed, most servers may have voted and still have empty
        // logs. If they all gave up their votes, no leader could be elected again.
        let is_being_founded = self.may_have_voted && report.commit == Index::ZERO;
        if !report.has_entries() || is_being_founded {
            return;
        }

        let founders = report.founders;
        if self.claim == Claim::NewCluster {
            self.objection = Some(RollCallResult::ClusterExists { server });
        } else if founders > self.founders.count() {
            self.objection = Some(RollCallResult::MoreFounders { server, founders });
        }
    }

    /// Whether the host must keep other servers' messages from the replica, so that it neither
    /// votes nor acknowledges.
    #[must_use]
    pub fn holds_messages(&self) -> bool {
        self.claim == Claim::NewCluster || self.objection.is_some()
    }

    /// Whether the host must keep clients waiting, because the server may have a quorum already.
    #[must_use]
    pub fn holds_clients(&self) -> bool {
        self.claim == Claim::NoOtherVoters
    }

    /// Returns why the server is not ready, while reports are missing.
    #[must_use]
    pub fn not_ready(&self) -> Option<NotReady> {
        let mut awaited = Vec::from_iter(self.missing.iter().copied());
        if let Some(RollCallResult::MoreFounders { server, .. }) = self.objection {
            awaited = vec![server];
        }
        (!awaited.is_empty()).then_some(NotReady::AwaitsReports(awaited))
    }

    /// Returns `None` while the server must wait.
    #[must_use]
    pub fn result(&self, now: Instant) -> Option<RollCallResult> {
        let is_over = now >= self.until;
        match self.objection {
            // The server stays until the others have its report, so that they raise an alert.
            Some(RollCallResult::MoreFounders { .. }) if !is_over => return None,
            Some(objection) => return Some(objection),
            None => {}
        }

        // Silence never shows that a cluster is new: a majority must have reported empty logs.
        let may_give_up = match self.claim {
            Claim::NewCluster => 2 * self.missing.len() < self.founders.count() as usize,
            Claim::NoOtherVoters => true,
        };
        (self.missing.is_empty() || (is_over && may_give_up)).then_some(RollCallResult::Passed)
    }
}

/// Tells whether a server with an empty log has a vote, and has not heard from any other server
/// yet. Without pre-votes, it enters new terms all by itself.
fn has_never_run(replica: &Replica) -> bool {
    let raft = replica.raft();
    let has_only_campaigned = !replica.config().raft.pre_vote && raft.vote() == Some(replica.id());
    raft.incarnation() == Incarnation::FIRST && (raft.term() == Term::ZERO || has_only_campaigned)
}

#[cfg(test)]
mod tests {
    use super::RollCallResult::{ClusterExists, MoreFounders, Passed};
    use super::{Claim, Founders, PeerReport, RollCall, RollCallResult};
    use flotilla_types::{Index, Instant, NodeId};

    /// Returns n1's result at once and after the wait, in a cluster of `founders`. Each report has
    /// its sender, the last index and the number of founders.
    fn results(
        claim: Claim,
        founders: u32,
        reports: &[(u32, u64, u32)],
    ) -> [Option<RollCallResult>; 2] {
        let missing = (2..=founders.max(3)).map(NodeId).collect();
        let until = Instant(2_000_000);
        let mut call = RollCall {
            claim,
            founders: Founders::new(founders),
            may_have_voted: false,
            missing,
            until,
            objection: None,
        };
        for &(server, last, founders) in reports {
            let report = PeerReport {
                last: Index(last),
                founders,
                ..PeerReport::default()
            };
            call.on_report(NodeId(server), &report);
        }
        [Instant::ZERO, until].map(|now| call.result(now))
    }

    #[test]
    fn a_cluster_is_new_if_all_are_empty_or_a_majority_is_after_the_wait() {
        let new = |founders, reports| results(Claim::NewCluster, founders, reports);
        assert_eq!(new(3, &[]), [None, None]);
        assert_eq!(new(3, &[(2, 0, 3)]), [None, Some(Passed)]);
        assert_eq!(new(3, &[(2, 0, 3), (3, 0, 3)]), [Some(Passed); 2]);
        assert_eq!(new(4, &[(2, 0, 4), (5, 0, 4)]), [None, None]);

        let server = NodeId(2);
        let exists = [Some(ClusterExists { server }); 2];
        assert_eq!(new(3, &[(2, 1, 3), (3, 0, 3)]), exists);
    }

    #[test]
    fn only_a_server_with_entries_and_more_founders_stops_one_with_entries() {
        let alone = |reports| results(Claim::NoOtherVoters, 1, reports);
        assert_eq!(alone(&[]), [None, Some(Passed)]);
        assert_eq!(alone(&[(2, 0, 3), (3, 9, 1)]), [Some(Passed); 2]);

        let server = NodeId(2);
        let founders = 3;
        let stops = [None, Some(MoreFounders { server, founders })];
        assert_eq!(alone(&[(2, 9, 3), (3, 0, 3)]), stops);
    }
}
