//! Quorum arithmetic: majorities, and the two majorities of joint consensus.
//!
//! Any two majorities of the same voters share a server. So what one majority has stored or
//! promised, every later one knows. All of Raft's safety rests on this.
//!
//! During a change of voters, a majority of the old ones and a majority of the new ones must agree
//! (Raft paper, section 6).

use flotilla_types::{Index, NodeId};
use smallvec::SmallVec;

#[must_use]
pub fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// The voters that decide: one set, or two during joint consensus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Voters<'a> {
    /// The voters; during a change, the new ones.
    pub incoming: &'a [NodeId],
    /// The old voters during a change; empty otherwise.
    pub outgoing: &'a [NodeId],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoteResult {
    /// Every majority that counts said yes.
    Won,
    Pending,
    /// A majority that counts can no longer say yes.
    Lost,
}

impl Voters<'_> {
    /// Returns how an election stands. `vote` returns `None` for a voter that has not answered yet.
    #[must_use]
    pub fn result(&self, vote: impl Fn(NodeId) -> Option<bool>) -> VoteResult {
        let incoming = majority_result(self.incoming, &vote);
        if self.outgoing.is_empty() {
            return incoming;
        }
        match (incoming, majority_result(self.outgoing, &vote)) {
            (VoteResult::Won, VoteResult::Won) => VoteResult::Won,
            (VoteResult::Lost, _) | (_, VoteResult::Lost) => VoteResult::Lost,
            _ => VoteResult::Pending,
        }
    }

    /// Whether the voters for which `agrees` is true are a quorum.
    #[must_use]
    pub fn is_quorum(&self, agrees: impl Fn(NodeId) -> bool) -> bool {
        self.result(|node| agrees(node).then_some(true)) == VoteResult::Won
    }

    /// The highest index that a quorum has, given what each voter has.
    #[must_use]
    pub fn committed(&self, matched: impl Fn(NodeId) -> Index) -> Index {
        self.reached_by_majority(matched)
    }

    /// Returns the highest index that a majority has reached. During joint consensus, both
    /// majorities must have reached it.
    pub(crate) fn reached_by_majority(&self, matched: impl Fn(NodeId) -> Index) -> Index {
        let incoming = held_by_majority(self.incoming, &matched);
        if self.outgoing.is_empty() {
            return incoming;
        }
        incoming.min(held_by_majority(self.outgoing, &matched))
    }

    /// The size of the smallest quorum.
    #[must_use]
    pub fn min_size(&self) -> usize {
        let majority_of = |voters: &[NodeId]| {
            if voters.is_empty() {
                0
            } else {
                majority(voters.len())
            }
        };
        majority_of(self.incoming).max(majority_of(self.outgoing))
    }

    /// How many of the voters for which `works` is true may fail before no quorum is left. `None`
    /// if there is no quorum now.
    #[must_use]
    pub fn failures_tolerated(&self, works: impl Fn(NodeId) -> bool) -> Option<usize> {
        let spare = |voters: &[NodeId]| {
            let working = voters.iter().filter(|node| works(**node)).count();
            working.checked_sub(majority(voters.len()))
        };
        let incoming = spare(self.incoming)?;
        if self.outgoing.is_empty() {
            return Some(incoming);
        }
        Some(incoming.min(spare(self.outgoing)?))
    }
}

fn majority_result(voters: &[NodeId], vote: &impl Fn(NodeId) -> Option<bool>) -> VoteResult {
    let needed = majority(voters.len());
    let votes = voters.iter().map(|node| vote(*node));
    let mut granted = 0;
    let mut pending = 0;
    for vote in votes {
        match vote {
            Some(true) => granted += 1,
            Some(false) => {}
            None => pending += 1,
        }
    }

    if granted >= needed {
        VoteResult::Won
    } else if granted + pending >= needed {
        VoteResult::Pending
    } else {
        VoteResult::Lost
    }
}

/// Returns the highest index that a majority of one set of voters has.
fn held_by_majority(voters: &[NodeId], matched: &impl Fn(NodeId) -> Index) -> Index {
    let held: SmallVec<Index, 9> = voters.iter().map(|node| matched(*node)).collect();
    let held = &held[..];
    // With so few voters, counting is quicker than sorting.
    let mut highest = Index::ZERO;
    for index in held {
        let holders = held.iter().filter(|other| *other >= index);
        if *index > highest && holders.count() >= majority(voters.len()) {
            highest = *index;
        }
    }
    highest
}

#[cfg(test)]
mod tests;
