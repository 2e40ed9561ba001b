//! An operator's order to add and remove members, and why a leader refuses one.
//!
//! Raft accepts every change that is safe. These rules also refuse one that would leave the cluster
//! without a majority.

use crate::shared::Shared;
use crate::telemetry::impaired_voters::Impaired;
use flotilla_raft::quorum::Voters;
use flotilla_raft::{MembershipChange, Role};
use flotilla_types::words::list;
use flotilla_types::{Instant, Level, NodeId};
use serde::Serialize;

/// The servers to add and to remove, with what the host knows about them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[doc(alias = "membership request")]
pub struct MemberOrder {
    pub add: Vec<NodeId>,
    pub remove: Vec<NodeId>,
    /// The servers to add from which the host has a recent report. Raft knows nothing of them yet.
    pub connected: Vec<NodeId>,
    /// The members from which the host has no recent report. After an election or a pause, Raft
    /// counts all members as just heard.
    pub unreachable: Vec<NodeId>,
    /// The servers to add whose release lacks the cluster's level. They would stop at its first
    /// entry.
    pub too_old: Vec<NodeId>,
    pub impaired: Impaired,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, thiserror::Error)]
pub enum OrderRefusal {
    #[error("this server no longer leads: try again")]
    NotLeader,
    #[error("the cluster is raising its feature level: try again")]
    LevelTooOld,
    #[error("{node} is no member; the members are {}", list(.members))]
    NoMember { node: NodeId, members: Vec<NodeId> },
    #[error("{node} is a member already")]
    AlreadyMember { node: NodeId },
    #[error(
        "{node} has not connected. Start it first, with `servers` that list all members and itself. If it runs, its output says why"
    )]
    NotConnected { node: NodeId },
    #[error("{node} runs a release that can't use level {}: upgrade it first", .level.number())]
    TooOld { node: NodeId, level: Level },
    #[error(
        "the members would be {}, and without {} they have no majority. Start or remove what is down first",
        list(.voters),
        list(.missing)
    )]
    NoMajority {
        voters: Vec<NodeId>,
        missing: Vec<NodeId>,
    },
    #[error(
        "an earlier order still waits for {} to catch up. Wait for it, or cancel it by removing {}",
        list(.waiting),
        list(.waiting)
    )]
    Unfinished { waiting: Vec<NodeId> },
}

impl MemberOrder {
    /// See [`Replica::plan_change`](crate::Replica::plan_change).
    pub(crate) fn plan(
        &self,
        shared: &Shared,
        now: Instant,
    ) -> Result<MembershipChange, OrderRefusal> {
        let Role::Leader(leader) = shared.raft.role() else {
            return Err(OrderRefusal::NotLeader);
        };
        if shared.awaits_first_raise() {
            return Err(OrderRefusal::LevelTooOld);
        }
        let voters = self.voters_after(shared)?;

        let on_hold = shared.raft.votes_on_hold();
        let silence = shared.config.alerts.follower_silence;
        let answers = |node: NodeId| {
            let mut followers = leader.progress.iter();
            followers
                .any(|follower| follower.node == node && now.since(follower.heard_at) < silence)
        };
        let is_silent = |node: NodeId| {
            node != shared.member.node
                && (on_hold.contains(&node) || self.unreachable.contains(&node) || !answers(node))
        };

        // Only present voters can count as missing: a new one gets its vote once it has caught up.
        let mut staying = voters.clone();
        staying.retain(|node| shared.raft.membership().is_voter(*node));
        let missing = self.impaired.missing(&staying, is_silent).all;
        let quorum = Voters {
            incoming: &voters,
            outgoing: &[],
        };
        // Raft has its own refusal for a cluster without voters.
        if !voters.is_empty() && !quorum.is_quorum(|node| !missing.contains(&node)) {
            return Err(OrderRefusal::NoMajority { voters, missing });
        }

        Ok(MembershipChange {
            voters,
            learners: Vec::new(),
        })
    }

    /// Returns the voters that the cluster would have after the order.
    fn voters_after(&self, shared: &Shared) -> Result<Vec<NodeId>, OrderRefusal> {
        let membership = shared.raft.membership();
        let wanted = membership.wanted.as_ref().map(|wanted| &wanted.voters);
        let waiting = Vec::from_iter(membership.learners_to_promote());
        if !waiting.is_empty() {
            // While an earlier order waits for its learners, the only order allowed is to remove
            // exactly those. That cancels the whole earlier order, including its removals.
            let cancels = self.add.is_empty()
                && waiting.iter().all(|node| self.remove.contains(node))
                && self.remove.iter().all(|node| waiting.contains(node));
            return if cancels {
                Ok(membership.voters.clone())
            } else {
                Err(OrderRefusal::Unfinished { waiting })
            };
        }

        let mut voters = wanted.unwrap_or(&membership.voters).clone();
        for &node in &self.remove {
            let Some(index) = voters.iter().position(|voter| *voter == node) else {
                let members = membership.members();
                return Err(OrderRefusal::NoMember { node, members });
            };
            voters.remove(index);
        }

        for &node in &self.add {
            if voters.contains(&node) {
                return Err(OrderRefusal::AlreadyMember { node });
            }
            // Raft refuses a former member, with the better reason.
            if !membership.retired.contains(&node) && !self.connected.contains(&node) {
                return Err(OrderRefusal::NotConnected { node });
            }
            if self.too_old.contains(&node) {
                let level = shared.level();
                return Err(OrderRefusal::TooOld { node, level });
            }
            voters.push(node);
        }
        Ok(voters)
    }
}

#[cfg(test)]
mod tests {
    use super::{MemberOrder, OrderRefusal};
    use crate::Input;
    use crate::testing::bench::TestBench;
    use flotilla_types::words::list;
    use flotilla_types::{CalendarTime, Duration, Level, NodeId};

    /// It leads n1 to n3.
    fn leader(level: Level) -> TestBench {
        let mut bench = TestBench::new(3, |config| config.level = level);
        bench.step(Input::Calendar(CalendarTime(1)));
        bench.wait(Duration::secs(1));
        bench
    }

    /// Of the servers that are no members, only n4 runs.
    fn plan(bench: &TestBench, add: &[u32], remove: &[u32]) -> String {
        let nodes = |numbers: &[u32]| numbers.iter().copied().map(NodeId).collect();
        let order = MemberOrder {
            add: nodes(add),
            remove: nodes(remove),
            connected: nodes(&[4]),
            ..MemberOrder::default()
        };
        match bench.replica.plan_change(bench.now, &order) {
            Ok(change) => list(&change.voters),
            Err(refusal) => refusal.to_string(),
        }
    }

    #[test]
    fn only_a_leader_changes_the_members() {
        let follower = TestBench::new(3, |_| {});
        assert_eq!(
            plan(&follower, &[4], &[]),
            OrderRefusal::NotLeader.to_string()
        );
        assert_eq!(plan(&leader(Level::OLDEST), &[4], &[2]), "n1, n3 and n4");
    }

    #[test]
    fn only_members_are_removed_and_only_running_servers_are_added() {
        let bench = leader(Level::NEWEST);
        assert_eq!(
            plan(&bench, &[], &[4]),
            "n4 is no member; the members are n1, n2 and n3"
        );
        assert_eq!(plan(&bench, &[3], &[]), "n3 is a member already");
        assert!(plan(&bench, &[5], &[]).starts_with("n5 has not connected"));
    }

    #[test]
    fn a_server_whose_release_lacks_the_level_is_not_added() {
        let bench = leader(Level::ELEVEN);
        let order = MemberOrder {
            add: vec![NodeId(4)],
            connected: vec![NodeId(4)],
            too_old: vec![NodeId(4)],
            ..MemberOrder::default()
        };
        let refusal = bench.replica.plan_change(bench.now, &order).unwrap_err();
        let expected = "n4 runs a release that can't use level 11: upgrade it first";
        assert_eq!(refusal.to_string(), expected);
    }

    #[test]
    fn a_member_that_the_host_cannot_reach_is_missing_even_if_raft_counts_it_as_heard() {
        let bench = leader(Level::NEWEST);
        let mut order = MemberOrder {
            remove: vec![NodeId(2)],
            ..MemberOrder::default()
        };
        assert!(bench.replica.plan_change(bench.now, &order).is_ok());
        order.unreachable = vec![NodeId(3)];
        let refusal = bench.replica.plan_change(bench.now, &order).unwrap_err();
        assert!(refusal.to_string().contains("without n3"), "{refusal}");
    }

    #[test]
    fn a_change_must_leave_a_majority_that_answers_and_may_vote() {
        let mut silent = leader(Level::NEWEST);
        let mut wiped = leader(Level::NEWEST);
        assert_eq!(plan(&silent, &[], &[2]), "n1 and n3");

        silent.only_these_respond(&[2]);
        silent.wait(silent.replica.config().alerts.follower_silence);

        // Without n2, the leader can't commit the entry that restores the vote.
        wiped.with_lost_data = vec![NodeId(3)];
        wiped.only_these_respond(&[3]);
        wiped.wait(Duration::millis(100));

        for bench in [silent, wiped] {
            assert_eq!(
                plan(&bench, &[], &[2]),
                "the members would be n1 and n3, and without n3 they have no majority. Start or remove what is down first"
            );
            assert_eq!(plan(&bench, &[], &[3]), "n1 and n2");
            assert_eq!(plan(&bench, &[4], &[2]), "n1, n3 and n4");
            assert_eq!(plan(&bench, &[], &[1, 2, 3]), "none");
        }
    }
}
