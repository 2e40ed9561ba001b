//! From level 2 on, servers compare the digests of what they have applied up to the same index.
//!
//! The leader names the index, collects the digests, and tells each server that differs. Only a server
//! with the right entries and other results than a majority can be repaired: it sets its data aside and
//! takes that majority's snapshot. In all other cases a person must decide, so the server stops.
//!
//! The digests of `content_comparison.rs` are judged in the same way.

use super::applied_digest::AppliedDigest;
use super::error::StopError;
use super::event::{Event, SnapshotReason};
use super::io::Effects;
use super::server::Replica;
use flotilla_raft::quorum::Voters;
use flotilla_types::{Incarnation, Index, Instant, NodeId, SmallMap};
use serde::{Deserialize, Serialize};

/// For how many rounds servers that differ wait for those that could decide.
const UNDECIDED_ROUNDS: u32 = 10;

/// What one server knows of the comparisons.
// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Comparison {
    /// The index at which the leader wants this server's digest.
    wanted: Option<Index>,
    /// The newest such digest.
    own: Option<(Index, AppliedDigest)>,
    /// Whether the leader has not heard of it yet.
    is_new: bool,
    /// Another server needs a snapshot that covers this, and must not get the entries instead.
    snapshot_wanted: Option<Index>,
    /// The note is on its way to the disk.
    pub(super) has_diverged: bool,
}

/// What the leader has collected.
// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Digests {
    pub(super) index: Index,
    of: SmallMap<NodeId, AppliedDigest>,
    /// Rounds in a row in which servers differed, and no majority agreed.
    undecided: u32,
    /// Those that were told in this round.
    told: Vec<NodeId>,
}

/// What digests are about.
#[derive(Clone, Copy, Debug)]
pub(super) enum Subject {
    Results,
    Contents,
}

/// What the leader tells a server about its digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Verdict {
    OtherEntries,
    OtherResults,
    NoMajority,
    /// It agrees with the majority, and the leader does not. The next leader needs a snapshot.
    LeaderDiffers,
}

impl Comparison {
    pub(super) fn want(&mut self, index: Index) {
        self.wanted = Some(index);
    }

    /// The server has applied everything up to `index`.
    pub(super) fn note(&mut self, index: Index, digest: AppliedDigest) {
        if self.wanted.take_if(|wanted| *wanted <= index) == Some(index) {
            (self.own, self.is_new) = (Some((index, digest)), true);
        }
    }

    pub(super) fn prepares_repair(&self) -> bool {
        self.snapshot_wanted.is_some()
    }

    pub(super) fn take_new(&mut self) -> Option<(Index, AppliedDigest)> {
        self.own.filter(|_| std::mem::take(&mut self.is_new))
    }
}

impl Digests {
    /// Begins with the leader's own digest: a repair copies the leader's data, so without it there is no verdict.
    /// These digests wait for missing ones without a limit.
    pub(super) fn beginning_with(leader: NodeId, own: Option<(Index, AppliedDigest)>) -> Digests {
        let mut digests = Digests::default();
        if let Some((index, digest)) = own {
            digests.index = index;
            digests.of.insert(leader, digest);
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
        self.of.clear();
        self.told.clear();
    }

    pub(super) fn add(&mut self, node: NodeId, (index, digest): (Index, AppliedDigest)) {
        if index == self.index {
            self.of.insert(node, digest);
        }
    }

    /// The servers that have a digest, if they are a majority and none differs.
    pub(super) fn agreeing(&self, voters: Voters<'_>) -> Option<Vec<NodeId>> {
        let agree = !self.differ() && self.majority(voters).is_some();
        agree.then(|| self.of.keys().copied().collect())
    }

    fn differ(&self) -> bool {
        let first = self.of.values().next();
        self.of.values().any(|digest| Some(digest) != first)
    }

    fn majority(&self, voters: Voters<'_>) -> Option<AppliedDigest> {
        let mut all = self.of.values().copied();
        all.find(|digest| voters.is_quorum(|node| self.of.get(&node) == Some(digest)))
    }

    /// The servers that differ and were not told yet.
    fn verdicts(&self, voters: Voters<'_>) -> Vec<(NodeId, Verdict)> {
        if !self.differ() {
            return Vec::new();
        }
        let majority = self.majority(voters);
        let may_win =
            |digest| voters.is_quorum(|node| self.of.get(&node).is_none_or(|it| it == digest));
        let is_open = self.undecided < UNDECIDED_ROUNDS && self.of.values().any(may_win);
        let verdict = |digest: &AppliedDigest| match majority {
            Some(right) if right == *digest => None,
            Some(right) if right.entries == digest.entries => Some(Verdict::OtherResults),
            Some(_) => Some(Verdict::OtherEntries),
            None => (!is_open).then_some(Verdict::NoMajority),
        };
        let untold = self.of.iter().filter(|(node, _)| !self.told.contains(node));
        untold
            .filter_map(|(node, digest)| Some((*node, verdict(digest)?)))
            .collect()
    }
}

impl Replica {
    /// The leader tells the servers that differ, itself last.
    pub(super) fn judge_digests(&mut self, now: Instant, subject: Subject, out: &mut Effects) {
        let (id, digests) = (self.shared.member.node, &*self.status.digests_of(subject));
        let mut verdicts = digests.verdicts(self.shared.raft.membership().quorum());
        let own = verdicts.extract_if(.., |(node, _)| *node == id).next();
        let index = digests.index;
        let is_repair = |(_, verdict): &(NodeId, Verdict)| *verdict == Verdict::OtherResults;
        if own.is_some() {
            let others = digests.of.keys().filter(|node| **node != id);
            let right = others.filter(|node| verdicts.iter().all(|(odd, _)| odd != *node));
            let right: Vec<_> = right.map(|node| (*node, Verdict::LeaderDiffers)).collect();
            verdicts.extend(right);
        } else if verdicts.iter().any(is_repair) && self.shared.raft.log().base().index < index {
            // The same entries might lead it to the same results again.
            self.comparison.snapshot_wanted = Some(index);
            verdicts.retain(|verdict| !is_repair(verdict));
        }
        for (node, verdict) in verdicts {
            if verdict != Verdict::LeaderDiffers {
                let server = node;
                out.events.push(match subject {
                    Subject::Results => Event::ServerDiffers { server, index },
                    Subject::Contents => Event::ContentsDiffer { server, index },
                });
            }
            let digests = self.status.digests_of(subject);
            digests.told.push(node);
            let digest = digests.of[&node];
            self.ask_status(now, node, Some((index, digest, verdict)));
        }
        if let Some((_, verdict)) = own {
            let digest = self.status.digests_of(subject).of[&id];
            self.on_verdict((index, digest, verdict), out);
        }
    }

    /// Ignores a verdict on anything but the newest digests of this run.
    pub(super) fn on_verdict(
        &mut self,
        (index, digest, verdict): (Index, AppliedDigest, Verdict),
        out: &mut Effects,
    ) {
        let own = [self.comparison.own, self.contents.own];
        if !own.contains(&Some((index, digest))) || self.shared.member.mutants.any() {
            return;
        }
        match verdict {
            Verdict::OtherEntries => self.shared.stop(StopError::OtherEntries { index }, out),
            Verdict::NoMajority => self.shared.stop(StopError::NoMajorityAgrees { index }, out),
            Verdict::LeaderDiffers => self.comparison.snapshot_wanted = Some(index),
            Verdict::OtherResults => {
                out.events.push(Event::Diverged { index });
                self.comparison.has_diverged = true;
                let note = flotilla_storage::note_divergence(self.shared.raft.incarnation());
                self.shared.log_queue.add_ops(note);
            }
        }
    }

    /// Takes the snapshot that a server which differs needs, and drops the entries that it covers.
    pub(super) fn prepare_repair(&mut self, now: Instant, out: &mut Effects) {
        let Some(index) = self.comparison.snapshot_wanted else {
            return;
        };
        if self
            .shared
            .raft
            .snapshot()
            .is_some_and(|held| held.covers.index >= index)
        {
            self.comparison.snapshot_wanted = None;
            self.shared
                .raft
                .drop_covered_entries(now, &mut self.shared.output);
        } else {
            self.take_snapshot(SnapshotReason::ServerDiffers, out);
        }
    }

    /// Once the note is durable, the host starts the server again, and recovery follows the note.
    pub(super) fn end_if_diverged(&mut self) {
        if self.comparison.has_diverged && self.shared.log_queue.pending() == 0 {
            self.shared.superseded = Some(Incarnation(
                self.shared.raft.incarnation().0.saturating_add(1),
            ));
        }
    }
}
