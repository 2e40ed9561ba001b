//! The digests that a leader has collected for one index, and its verdicts on them.

use crate::log_identity::applied_digest::AppliedDigest;
use flotilla_raft::quorum::Voters;
use flotilla_types::{Index, NodeId, SmallMap};
use serde::{Deserialize, Serialize};

/// For how many rounds the leader waits for missing digests that could complete a majority.
const UNDECIDED_ROUNDS: u32 = 10;

/// The digests that the leader has collected for one index.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Digests {
    pub(super) index: Index,
    pub(super) by_server: SmallMap<NodeId, AppliedDigest>,
    /// Rounds in a row in which servers differed, and no majority agreed.
    undecided: u32,
    /// The servers that have got their verdict in this round.
    pub(super) told: Vec<NodeId>,
}

/// What the leader tells a server about its digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Verdict {
    /// It has applied other entries than the majority.
    OtherEntries,
    /// It has applied the majority's entries, with other results.
    OtherResults,
    /// The servers differ, and no majority agrees.
    NoMajority,
    /// It agrees with the majority, and the leader does not. The next leader needs a snapshot.
    LeaderDiffers,
}

impl Digests {
    /// Begins with the leader's own digest: a repair copies the leader's data, so without it there
    /// is no verdict. Each call resets `undecided`, so `UNDECIDED_ROUNDS` never ends the wait for
    /// missing digests.
    pub(super) fn beginning_with(leader: NodeId, own: Option<(Index, AppliedDigest)>) -> Digests {
        let mut digests = Digests::default();
        if let Some((index, digest)) = own {
            digests.index = index;
            digests.by_server.insert(leader, digest);
        }
        digests
    }

    pub(super) fn begin_round(&mut self, index: Index, voters: Voters<'_>) {
        if self.majority(voters).is_some() {
            self.undecided = 0;
        } else if self.differ() {
            self.undecided += 1;
        }
        self.index = index;
        self.by_server.clear();
        self.told.clear();
    }

    pub(super) fn add(&mut self, node: NodeId, (index, digest): (Index, AppliedDigest)) {
        if index == self.index {
            self.by_server.insert(node, digest);
        }
    }

    /// The servers that have a digest, if they are a majority and none differs.
    pub(super) fn agreeing(&self, voters: Voters<'_>) -> Option<Vec<NodeId>> {
        let agree = !self.differ() && self.majority(voters).is_some();
        agree.then(|| self.by_server.keys().copied().collect())
    }

    fn differ(&self) -> bool {
        let first = self.by_server.values().next();
        self.by_server.values().any(|digest| Some(digest) != first)
    }

    /// Returns the digest that a majority of the voters has.
    fn majority(&self, voters: Voters<'_>) -> Option<AppliedDigest> {
        let mut digests = self.by_server.values().copied();
        digests.find(|digest| voters.is_quorum(|node| self.by_server.get(&node) == Some(digest)))
    }

    /// Returns a verdict for each server that differs and was not told yet.
    pub(super) fn verdicts(&self, voters: Voters<'_>) -> Vec<(NodeId, Verdict)> {
        if !self.differ() {
            return Vec::new();
        }

        // Without a majority, the question stays open while missing digests could still make one.
        let majority = self.majority(voters);
        let may_win = |digest| {
            voters.is_quorum(|node| {
                self.by_server
                    .get(&node)
                    .is_none_or(|reported| reported == digest)
            })
        };
        let is_open = self.undecided < UNDECIDED_ROUNDS && self.by_server.values().any(may_win);

        let verdict = |digest: &AppliedDigest| match majority {
            Some(agreed) if agreed == *digest => None,
            Some(agreed) if agreed.entries == digest.entries => Some(Verdict::OtherResults),
            Some(_) => Some(Verdict::OtherEntries),
            None => (!is_open).then_some(Verdict::NoMajority),
        };
        let untold = self
            .by_server
            .iter()
            .filter(|(node, _)| !self.told.contains(node));
        untold
            .filter_map(|(node, digest)| Some((*node, verdict(digest)?)))
            .collect()
    }
}
