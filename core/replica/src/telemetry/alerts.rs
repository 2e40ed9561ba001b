//! Problems that a server can detect itself. [`Telemetry::alerts`] derives them from its state;
//! they never change what it does.

use super::Telemetry;
use super::alert_table::{Alert, DiskUsage, QuorumCount};
use super::impaired_voters::Impaired;
use crate::shared::Shared;
use flotilla_raft::{Leader, Membership, Progress, Role, Standing};
use flotilla_types::{Duration, Instant, NodeId};

impl Telemetry {
    /// Returns the alerts that hold now. `answered` says when a follower was last heard.
    pub(crate) fn alerts(
        &self,
        shared: &Shared,
        now: Instant,
        disk: Option<DiskUsage>,
        answered: &dyn Fn(&Progress) -> Instant,
        impaired: &Impaired,
    ) -> Vec<Alert> {
        let mut alerts = Vec::new();
        if shared.has_stopped() {
            return alerts;
        }

        let config = &shared.config.alerts;
        alerts.extend(self.no_leader_alert(shared, now));
        if let Role::Leader(leader) = shared.raft.role() {
            let silence = |progress: &Progress| {
                let limit = config.follower_silence;
                now.since(self.unless_waiting(progress.node, answered(progress), limit))
            };
            self.quorum_alerts(shared, leader, &silence, impaired, &mut alerts);
            for progress in &leader.progress {
                self.follower_alerts(shared, now, progress, silence(progress), &mut alerts);
            }
        }
        self.vote_alerts(shared, &mut alerts);

        if let Some(since) = self.observations.stall.since {
            let lasting = now.since(since);
            if lasting >= config.apply_stall {
                let applied = shared.applied.index;
                let commit = shared.raft.commit();
                alerts.push(Alert::ApplyStalled {
                    applied,
                    commit,
                    lasting,
                });
            }
        }

        let limit = config.disk_percent;
        if let Some(usage) = disk.filter(|disk| disk.is_above(limit)) {
            alerts.push(Alert::DiskNearlyFull { usage, limit });
        }

        if let Some((at, jump)) = self.observations.clock_jump {
            let ago = now.since(at);
            if ago < config.clock_jump {
                alerts.push(Alert::ClockJumped { jump, ago });
            }
        }
        alerts
    }

    /// See [`Replica::alert_deadline`](crate::Replica::alert_deadline).
    pub(crate) fn alert_deadline(&self, shared: &Shared, now: Instant) -> Option<Instant> {
        let config = &shared.config.alerts;
        let observations = &self.observations;
        let later = |at: Instant| (at > now).then_some(at);
        let soonest = |best: Option<Instant>, at: Instant| match (best, later(at)) {
            (Some(best), Some(at)) => Some(best.min(at)),
            (best, at) => best.or(at),
        };

        let mut best = None;
        if let Some(gone) = self.leader_gone_at(shared) {
            best = soonest(best, self.no_leader_alert_at(shared, gone));
        }
        if let Role::Leader(leader) = shared.raft.role() {
            for progress in &leader.progress {
                best = soonest(best, progress.heard_at + config.follower_silence);
            }
            for (_, since) in &observations.behind {
                best = soonest(best, *since + config.follower_lag_for);
            }
        }
        if let Some(since) = observations.stall.since {
            best = soonest(best, since + config.apply_stall);
        }
        if let Some((at, _)) = observations.clock_jump {
            best = soonest(best, at + config.clock_jump);
        }
        best
    }

    pub(crate) fn no_leader_alert(&self, shared: &Shared, now: Instant) -> Option<Alert> {
        let since = self.leaderless_since(shared, now)?;
        (now >= self.no_leader_alert_at(shared, since)).then(|| Alert::NoLeader {
            lasting: now.since(since),
            limit: shared.config.alerts.leaderless,
        })
    }

    /// Returns when a member that has had no leader `since` then raises its alert.
    fn no_leader_alert_at(&self, shared: &Shared, since: Instant) -> Instant {
        self.unplanned_since(shared, since) + shared.config.alerts.leaderless
    }

    /// Returns from when no planned wait explains the lack of a leader, which began at `since`.
    fn unplanned_since(&self, shared: &Shared, since: Instant) -> Instant {
        let limit = shared.config.alerts.leaderless;
        let planned = &self.observations.planned;
        planned.counts_from(since, limit, |node| may_delay_leader(shared, node))
    }

    /// Returns from when a follower's silence or lag counts, which began at `since`.
    fn unless_waiting(&self, follower: NodeId, since: Instant, limit: Duration) -> Instant {
        (self.observations.planned).counts_from(since, limit, |node| node == follower)
    }

    /// See [`Replica::is_in_planned_wait`](crate::Replica::is_in_planned_wait).
    pub(crate) fn is_in_planned_wait(&self, shared: &Shared, now: Instant) -> bool {
        self.leaderless_since(shared, now).is_some_and(|since| {
            let waited_until = self.unplanned_since(shared, since);
            since < waited_until && now < waited_until + shared.config.raft.election_timeout_max
        })
    }

    /// Since when this member has had no leader.
    pub(super) fn leaderless_since(&self, shared: &Shared, now: Instant) -> Option<Instant> {
        self.leader_gone_at(shared).filter(|gone| *gone <= now)
    }

    /// When this member has, or will have, no leader, if it hears nothing more. A follower whose
    /// vote is on hold starts no election when its leader falls silent.
    fn leader_gone_at(&self, shared: &Shared) -> Option<Instant> {
        let raft = &shared.raft;
        if raft.standing() == Standing::NonMember || matches!(raft.role(), Role::Leader(_)) {
            return None;
        }
        let timeout = shared.config.raft.election_timeout_max;
        let falls_silent = raft.heard_at().map(|heard| heard + timeout);
        self.observations.leaderless_since.or(falls_silent)
    }

    fn vote_alerts(&self, shared: &Shared, alerts: &mut Vec<Alert>) {
        if shared.raft.is_vote_on_hold() {
            alerts.push(Alert::VoteOnHold {
                incarnation: shared.raft.incarnation(),
            });
        }
        if shared.raft.too_many_votes_on_hold() {
            alerts.push(Alert::TooManyVotesOnHold {
                on_hold: shared.raft.votes_on_hold(),
                needed: shared.raft.membership().quorum().min_size() as u64,
            });
        }
    }

    fn quorum_alerts(
        &self,
        shared: &Shared,
        leader: &Leader,
        silence: &dyn Fn(&Progress) -> Duration,
        impaired: &Impaired,
        alerts: &mut Vec<Alert>,
    ) {
        let limit = shared.config.alerts.follower_silence;
        let membership = shared.raft.membership();
        let on_hold = shared.raft.votes_on_hold();
        let is_reachable = |node: NodeId| {
            let answers = |progress: &Progress| progress.node == node && silence(progress) < limit;
            node == shared.member.node
                || (!on_hold.contains(&node) && leader.progress.iter().any(answers))
        };

        let quorum = membership.quorum();
        if quorum.failures_tolerated(is_reachable).is_none() {
            return alerts.push(Alert::QuorumLost(count_voters(membership, is_reachable)));
        }

        let missing = impaired.missing(&membership.all_voters(), |node| !is_reachable(node));
        let is_able = |node| !missing.all.contains(&node);
        // A cluster that survives no failure even when all voters run is not at risk.
        if quorum.failures_tolerated(is_able) <= Some(0)
            && quorum.failures_tolerated(|_| true) > Some(0)
        {
            let mut count = count_voters(membership, is_able);
            count.silent = missing.certain;
            alerts.push(Alert::QuorumAtRisk(count));
        }
    }

    fn follower_alerts(
        &self,
        shared: &Shared,
        now: Instant,
        progress: &Progress,
        silence: Duration,
        alerts: &mut Vec<Alert>,
    ) {
        let config = &shared.config.alerts;
        let follower = progress.node;
        // A server that has left the cluster need not answer.
        if progress.removed_at.is_some() {
            return;
        }

        let limit = config.follower_silence;
        if silence >= limit {
            alerts.push(Alert::FollowerSilent {
                follower,
                silence,
                limit,
            });
        }

        let behind = self
            .observations
            .behind
            .iter()
            .find(|(id, _)| *id == follower);
        if let Some((_, since)) = behind {
            let lasting = now.since(*since);
            let limit = config.follower_lag_for;
            if now >= self.unless_waiting(follower, *since, limit) + limit {
                alerts.push(Alert::FollowerBehind {
                    follower,
                    entries: shared.raft.log().last().index.since(progress.matched),
                    limit: config.follower_lag,
                    lasting,
                });
            }
        }

        let bound_ppm = shared.config.raft.clock_drift_ppm;
        let beyond = progress
            .clock
            .rate()
            .filter(|rate| !rate.is_within(bound_ppm));
        if let Some(rate) = beyond {
            alerts.push(Alert::ClockBeyondBound {
                follower,
                rate,
                bound_ppm,
            });
        }
    }
}

/// Tells whether the wait of `node` after its start may keep this server from having a leader.
fn may_delay_leader(shared: &Shared, node: NodeId) -> bool {
    node == shared.member.node || shared.raft.membership().is_voter(node)
}

fn count_voters(membership: &Membership, is_reachable: impl Fn(NodeId) -> bool) -> QuorumCount {
    let all = membership.all_voters();
    let silent: Vec<NodeId> = all
        .iter()
        .copied()
        .filter(|id| !is_reachable(*id))
        .collect();
    QuorumCount {
        voters: all.len() as u64,
        reachable: (all.len() - silent.len()) as u64,
        needed: membership.quorum().min_size() as u64,
        silent,
    }
}

#[cfg(test)]
mod tests;
