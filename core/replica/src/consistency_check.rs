//! Servers compare the digests of what they have applied up to the same index.
//!
//! The leader names the index, collects the digests, and tells each server that differs. Only a
//! server with the right entries and other results than a majority can be repaired: it quarantines
//! its data and takes that majority's snapshot. In all other cases a person must decide, so the
//! server stops.
//!
//! This module doesn't know how digests and verdicts travel (`status/`), and neither proposes an
//! entry nor takes a snapshot itself. Start with [`ConsistencyCheck::judge`]. `verdicts.rs` finds
//! who differs. `contents.rs` adds digests of what the caches contain, which are judged in the same
//! way.
//!
//! Those rounds take seconds, and find wrong results. Whether two logs have the same entries is for
//! Raft to say, with each append. `history_proof.rs` helps it with entries from before level 11,
//! and `confirmation.rs` keeps a follower from answering until they have matched.

pub(crate) mod confirmation;
mod contents;
pub(crate) mod history_proof;
mod verdicts;

pub(crate) use contents::{ContentReport, Contents};
pub(crate) use verdicts::{Digests, Verdict};

use crate::io::Effects;
use crate::io::error::StopError;
use crate::io::event::Event;
use crate::log_identity::applied_digest::AppliedDigest;
use crate::shared::Shared;
use flotilla_cache::Cache;
use flotilla_types::{Incarnation, Index, Instant, NodeId};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ConsistencyCheck {
    results: Results,
    contents: Contents,
    /// The digests of results that this server has collected as the leader.
    result_digests: Digests,
    /// The digests of contents that it has collected as the leader.
    content_digests: Digests,
}

/// What one server knows of the comparisons of results.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Results {
    /// The index at which the leader wants this server's digest.
    wanted: Option<Index>,
    /// The newest such digest.
    own: Option<(Index, AppliedDigest)>,
    /// Whether the leader has not heard of it yet.
    is_unreported: bool,
    /// Another server needs a snapshot that covers this, and must not get the entries instead.
    snapshot_wanted: Option<Index>,
    /// Whether this server's results are wrong, and a note that says so is on its way to the disk.
    has_diverged: bool,
}

/// What digests are about.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Subject {
    Results,
    Contents,
}

/// A verdict, with the digest that it is about.
pub(crate) type Judgement = (Index, AppliedDigest, Verdict);

impl ConsistencyCheck {
    /// Begins with a cache that is empty, or came from a snapshot.
    pub(crate) fn new(cache: &Cache) -> ConsistencyCheck {
        ConsistencyCheck {
            contents: Contents::restored(cache),
            ..ConsistencyCheck::default()
        }
    }

    /// Notes that the leader wants this server's digest at `index`.
    pub(crate) fn want(&mut self, shared: &Shared, index: Index) {
        self.results.wanted = Some(index);
        self.note_applied(shared);
    }

    /// Keeps the digest if the entry that was just applied is the one that the leader asked about.
    pub(crate) fn note_applied(&mut self, shared: &Shared) {
        let index = shared.applied.index;
        let results = &mut self.results;
        let reached = results.wanted.take_if(|wanted| *wanted <= index);
        // If the server is already past the wanted index, it has no digest to offer.
        if reached == Some(index) {
            results.own = Some((index, shared.digest));
            results.is_unreported = true;
        }
    }

    /// This server's digest, if the leader has not heard of it yet.
    pub(crate) fn take_new(&mut self) -> Option<(Index, AppliedDigest)> {
        let results = &mut self.results;
        let digest = results.own?;
        let is_unreported = std::mem::take(&mut results.is_unreported);
        is_unreported.then_some(digest)
    }

    /// The leader begins to collect digests at its commit index.
    pub(crate) fn begin_round(&mut self, shared: &Shared) {
        let commit = shared.raft.commit();
        let voters = shared.raft.membership().quorum();
        self.result_digests.begin_round(commit, voters);
        self.content_digests = Digests::beginning_with(shared.member.node, self.contents.own);
        self.want(shared, commit);
    }

    /// The index at which the leader collects digests.
    pub(crate) fn round_index(&self) -> Index {
        self.result_digests.index
    }

    pub(crate) fn hear_results(&mut self, from: NodeId, digest: (Index, AppliedDigest)) {
        self.result_digests.add(from, digest);
    }

    /// Drops the collected digests, when this server begins or ceases to lead.
    pub(crate) fn forget_collected(&mut self) {
        self.result_digests = Digests::default();
        self.content_digests = Digests::default();
    }

    fn digests_of(&mut self, subject: Subject) -> &mut Digests {
        match subject {
            Subject::Results => &mut self.result_digests,
            Subject::Contents => &mut self.content_digests,
        }
    }

    /// Judges the collected digests, and returns the verdicts to send to other servers. The leader
    /// follows a verdict on itself at once.
    pub(crate) fn judge(
        &mut self,
        shared: &mut Shared,
        subject: Subject,
        out: &mut Effects,
    ) -> Vec<(NodeId, Judgement)> {
        let id = shared.member.node;
        let digests = &*self.digests_of(subject);
        let mut verdicts = digests.verdicts(shared.raft.membership().quorum());
        let own_verdict = verdicts.extract_if(.., |(node, _)| *node == id).next();
        let index = digests.index;

        let needs_repair = |(_, verdict): &(NodeId, Verdict)| *verdict == Verdict::OtherResults;
        let has_entries_in_log = shared.raft.log().base().index < index;

        // If the leader itself differs, tell the servers that are right: one of them will lead
        // next, and must have a snapshot for the repair.
        if own_verdict.is_some() {
            let others = digests.by_server.keys().filter(|node| **node != id);
            let agreeing =
                others.filter(|node| verdicts.iter().all(|(differing, _)| differing != *node));
            let notices: Vec<_> = agreeing
                .map(|node| (*node, Verdict::LeaderDiffers))
                .collect();
            verdicts.extend(notices);
        } else if verdicts.iter().any(needs_repair) && has_entries_in_log {
            // The same entries might lead that server to the same results again, so its verdict
            // waits until a snapshot has replaced them.
            self.results.snapshot_wanted = Some(index);
            verdicts.retain(|verdict| !needs_repair(verdict));
        }

        let mut to_tell = Vec::new();
        for (node, verdict) in verdicts {
            if verdict != Verdict::LeaderDiffers {
                let server = node;
                out.events.push(match subject {
                    Subject::Results => Event::ServerDiffers { server, index },
                    Subject::Contents => Event::ContentsDiffer { server, index },
                });
            }
            let digests = self.digests_of(subject);
            digests.told.push(node);
            let digest = digests.by_server[&node];
            to_tell.push((node, (index, digest, verdict)));
        }

        if let Some((_, verdict)) = own_verdict {
            let digest = self.digests_of(subject).by_server[&id];
            self.on_verdict(shared, (index, digest, verdict), out);
        }
        to_tell
    }

    /// Follows a verdict on this server, unless it is about anything but the newest digests of this
    /// run.
    pub(crate) fn on_verdict(
        &mut self,
        shared: &mut Shared,
        judgement: Judgement,
        out: &mut Effects,
    ) {
        let (index, digest, verdict) = judgement;
        let newest_digests = [self.results.own, self.contents.own];
        let is_current = newest_digests.contains(&Some((index, digest)));
        let has_injected_bugs = shared.member.mutants.any();
        if !is_current || has_injected_bugs {
            return;
        }

        match verdict {
            Verdict::OtherEntries => shared.stop(StopError::OtherEntries { index }, out),
            Verdict::NoMajority => shared.stop(StopError::NoMajorityAgrees { index }, out),
            Verdict::LeaderDiffers => self.results.snapshot_wanted = Some(index),
            Verdict::OtherResults => {
                out.events.push(Event::Diverged { index });
                self.results.has_diverged = true;
                let note = flotilla_storage::note_divergence(shared.raft.incarnation());
                shared.log_queue.add_ops(note);
            }
        }
    }

    /// Returns whether a server that differs needs a new snapshot. Once there is one, drops the
    /// entries that it covers.
    pub(crate) fn prepare_repair(&mut self, shared: &mut Shared, now: Instant) -> bool {
        let Some(index) = self.results.snapshot_wanted else {
            return false;
        };
        let newest = shared.raft.snapshot();
        let is_covered = newest.is_some_and(|snapshot| snapshot.covers.index >= index);
        if is_covered {
            self.results.snapshot_wanted = None;
            shared.raft.drop_trailing_entries(now, &mut shared.output);
        }
        !is_covered
    }

    /// Stops a server that has diverged, once its note is durable. The host starts it again, and
    /// recovery follows the note.
    pub(crate) fn end_if_diverged(&self, shared: &mut Shared) {
        if self.results.has_diverged && shared.log_queue.pending() == 0 {
            shared.superseded = Some(Incarnation(shared.raft.incarnation().0.saturating_add(1)));
        }
    }

    /// Tells whether this server's results differ from a majority's. If so, the server only waits
    /// for its note to be durable.
    pub(crate) fn has_diverged(&self) -> bool {
        self.results.has_diverged
    }
}
