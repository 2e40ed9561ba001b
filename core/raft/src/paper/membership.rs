//! The members of the cluster, and the stages of a change (Raft paper, section 6; dissertation,
//! chapter 4).
//!
//! An entry of the log carries the whole membership, and counts on each server as soon as it is in
//! that server's log. A change of voters takes up to three entries: new servers join as learners;
//! once they have caught up, old and new voters decide together (joint consensus); then the new
//! ones alone. The leader appends each entry when the one before is committed.

use crate::MemberIncarnation;
use crate::quorum::Voters;
use flotilla_types::{NodeId, SmallSet};
use serde::{Deserialize, Serialize};

/// The members of a cluster at one index of its log. All lists are sorted and have no duplicates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Membership {
    /// The servers that vote. During joint consensus, these are the new voters.
    pub voters: Vec<NodeId>,
    /// The old voters during joint consensus, when their majority is needed too; empty otherwise.
    pub outgoing: Vec<NodeId>,
    /// The servers that get the log, but have no vote.
    pub learners: Vec<NodeId>,
    /// The target of the change in progress.
    pub wanted: Option<MembershipChange>,
    /// Former members. Their ids are never used again, so that old votes and acknowledgements can't
    /// count for a new server.
    pub retired: Vec<NodeId>,
    /// Members that lost data once, sorted by address. All others have their first incarnation.
    pub incarnations: Vec<MemberIncarnation>,
}

/// The membership that an operator asks for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct MembershipChange {
    pub voters: Vec<NodeId>,
    pub learners: Vec<NodeId>,
}

/// The part that a server has in its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
#[doc(alias = "member status")]
pub enum Standing {
    Voter,
    Learner,
    NonMember,
    /// A voter that may have lost data. Its vote does not count until it has caught up.
    VoteOnHold,
}

/// Why a change of the membership can't begin.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, thiserror::Error)]
pub enum ChangeRefusal {
    #[error("this server does not lead")]
    NotLeader,
    /// A change of an earlier leader may still be in progress.
    #[error("the leader has not committed an entry of its own term yet")]
    NothingCommittedInTerm,
    #[error("another change is in progress")]
    InProgress,
    #[error("leadership is being handed over")]
    HandingOver,
    #[error("a cluster needs at least one voter")]
    NoVoters,
    #[error("{node} cannot be a voter and a learner")]
    NamedTwice { node: NodeId },
    /// A former member had this id.
    #[error("{node} was removed from this cluster: a new server needs a new id")]
    Retired { node: NodeId },
    #[error("the cluster has these members already")]
    Unchanged,
}

impl Membership {
    #[must_use]
    pub fn of_voters(voters: &[NodeId]) -> Membership {
        Membership {
            voters: sorted(voters.to_vec()),
            ..Membership::default()
        }
    }

    /// Returns the voters whose majority decides: one set, or two during joint consensus.
    #[must_use]
    pub fn quorum(&self) -> Voters<'_> {
        Voters {
            incoming: &self.voters,
            outgoing: &self.outgoing,
        }
    }

    #[must_use]
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    #[must_use]
    pub fn standing(&self, node: NodeId) -> Standing {
        if self.is_voter(node) {
            Standing::Voter
        } else if self.learners.contains(&node) {
            Standing::Learner
        } else {
            Standing::NonMember
        }
    }

    #[must_use]
    pub fn is_voter(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.outgoing.contains(&node)
    }

    /// All servers that receive the log, sorted.
    #[must_use]
    pub fn members(&self) -> Vec<NodeId> {
        let everyone = self
            .voters
            .iter()
            .chain(&self.outgoing)
            .chain(&self.learners);
        sorted(everyone.copied().collect())
    }

    /// Old and new voters, sorted.
    #[must_use]
    pub fn all_voters(&self) -> Vec<NodeId> {
        sorted(self.voters.iter().chain(&self.outgoing).copied().collect())
    }

    /// The first stage of a change: new servers join as learners. If no vote changes, it is the
    /// only stage.
    pub(crate) fn begin(&self, change: MembershipChange) -> Result<Membership, ChangeRefusal> {
        let wanted = MembershipChange {
            voters: sorted(change.voters),
            learners: sorted(change.learners),
        };
        self.check(&wanted)?;

        let future_voters = wanted.voters.iter().filter(|node| !self.is_voter(**node));
        // A voter that becomes a learner keeps its vote until joint consensus ends.
        let wanted_learners = wanted.learners.iter().filter(|node| !self.is_voter(**node));
        let learners = sorted(future_voters.chain(wanted_learners).copied().collect());

        let votes_change = wanted.voters != self.voters;
        let mut next = Membership {
            voters: self.voters.clone(),
            outgoing: Vec::new(),
            learners,
            wanted: votes_change.then_some(wanted),
            retired: self.retired.clone(),
            incarnations: self.incarnations.clone(),
        };
        next.retire_leavers(self);
        Ok(next)
    }

    /// Refuses a change that is impossible, or that would change nothing.
    fn check(&self, wanted: &MembershipChange) -> Result<(), ChangeRefusal> {
        if wanted.voters.is_empty() {
            return Err(ChangeRefusal::NoVoters);
        }
        if let Some(node) = wanted
            .voters
            .iter()
            .find(|node| wanted.learners.contains(node))
        {
            return Err(ChangeRefusal::NamedTwice { node: *node });
        }
        let everyone = wanted.voters.iter().chain(&wanted.learners);
        if let Some(node) = everyone.copied().find(|node| self.retired.contains(node)) {
            return Err(ChangeRefusal::Retired { node });
        }

        let settled = MembershipChange {
            voters: self.voters.clone(),
            learners: self.learners.clone(),
        };
        match &self.wanted {
            Some(present) if present == wanted => Err(ChangeRefusal::Unchanged),
            None if settled == *wanted => Err(ChangeRefusal::Unchanged),
            _ => Ok(()),
        }
    }

    /// The learners that must catch up before the next stage.
    pub fn learners_to_promote(&self) -> impl Iterator<Item = NodeId> + '_ {
        let wanted = self
            .wanted
            .as_ref()
            .map_or(&[][..], |wanted| &wanted.voters);
        wanted
            .iter()
            .copied()
            .filter(|node| !self.voters.contains(node))
    }

    /// The second stage: joint consensus. `None` if no vote changes.
    pub(crate) fn joint(&self) -> Option<Membership> {
        let wanted = self.wanted.as_ref()?;
        if self.is_joint() {
            return None;
        }

        let stays = |node: &&NodeId| !wanted.voters.contains(node) && !self.is_voter(**node);
        Some(Membership {
            voters: wanted.voters.clone(),
            outgoing: self.voters.clone(),
            learners: self.learners.iter().filter(stays).copied().collect(),
            wanted: self.wanted.clone(),
            retired: self.retired.clone(),
            incarnations: self.incarnations.clone(),
        })
    }

    /// The last stage: the new voters alone. `None` outside joint consensus.
    pub(crate) fn leave_joint(&self) -> Option<Membership> {
        if !self.is_joint() {
            return None;
        }

        let learners = self
            .wanted
            .as_ref()
            .map_or(&self.learners, |wanted| &wanted.learners);
        let mut next = Membership {
            voters: self.voters.clone(),
            outgoing: Vec::new(),
            learners: learners.clone(),
            wanted: None,
            retired: self.retired.clone(),
            incarnations: self.incarnations.clone(),
        };
        next.retire_leavers(self);
        Some(next)
    }

    /// Adds the servers that were members `before`, and no longer are, to `retired`.
    fn retire_leavers(&mut self, before: &Membership) {
        let gone = |node: &NodeId| self.standing(*node) == Standing::NonMember;
        let leavers: Vec<NodeId> = before.members().into_iter().filter(gone).collect();
        self.retired.extend(leavers);
        self.retired = sorted(std::mem::take(&mut self.retired));
        let members = self.members();
        self.incarnations
            .retain(|member| members.contains(&member.address.node));
    }
}

fn sorted(nodes: Vec<NodeId>) -> Vec<NodeId> {
    SmallSet::from_iter(nodes).to_vec()
}

#[cfg(test)]
mod tests;
