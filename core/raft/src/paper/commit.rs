//! When an entry is committed (Raft paper, sections 5.3 and 5.4.2).
//!
//! A committed entry will be in the log of every later leader, so a server may apply it and answer
//! its client. Only the leader can tell: `advance_commit` asks [`rules::leader_commit`] whenever a
//! disk has stored more. The leader's own disk counts like any other.
//!
//! A majority alone is not enough. A server whose last entry has a later term can win without the
//! entry, and replace it (figure 8). That can't happen to an entry of the leader's own term. So a
//! new leader appends an empty entry at once, and commits the older ones with it.
//!
//! Followers learn the commit index from the next append, and ask [`rules::follower_commit`] how
//! much of it holds for their own log.
//!
//! [`rules::leader_commit`]: crate::rules::leader_commit
//! [`rules::follower_commit`]: crate::rules::follower_commit

use crate::quorum::majority;
use crate::rules::{Commit, Follow};
use crate::{CommitReason, Event, EventLevel, Output, Raft, Role};
use flotilla_types::{Index, Instant, NodeId, Position};

impl Raft {
    /// Lets a leader commit what it can: the last rule of "Leaders" in figure 2. It is called
    /// whenever some disk has stored more.
    pub(crate) fn advance_commit(&mut self, now: Instant, out: &mut Output) {
        let Some(decision) = self.decide_leader_commit(out) else {
            return;
        };

        match decision {
            Commit::NoMajority => {}
            Commit::OlderTerm(entry) => {
                let is_new = self.note_older_entry(entry);
                if is_new {
                    let term = self.term;
                    out.events.push(Event::CommitWithheld { entry, term });
                }
            }
            Commit::UpTo(index) => self.commit_as_leader(now, index, out),
        }
    }

    /// Remembers that a majority has this entry of an older term, so that it is reported only once.
    /// Returns whether that is new to the leader.
    pub(crate) fn note_older_entry(&mut self, entry: Position) -> bool {
        let Role::Leader(leader) = &mut self.role else {
            return false;
        };
        let is_new = entry.index > leader.withheld;
        leader.withheld = leader.withheld.max(entry.index);
        is_new
    }

    /// Returns a function that says how far each server's copy of the log counts. The copy of a
    /// server that may have lost data does not count at all.
    pub(crate) fn counted_copies(&self) -> impl Fn(NodeId) -> Index {
        let on_hold = self.votes_on_hold();
        move |node| {
            if node == self.id || !on_hold.contains(&node) {
                self.stored_by(node)
            } else {
                Index::ZERO
            }
        }
    }

    /// How far a server has stored this leader's log for certain.
    pub(crate) fn stored_by(&self, node: NodeId) -> Index {
        if node == self.id {
            return self.durability.durable_last();
        }
        self.progress(node)
            .map_or(Index::ZERO, |follower| follower.matched)
    }

    /// Commits the entries up to `index`, which a majority has stored.
    fn commit_as_leader(&mut self, now: Instant, index: Index, out: &mut Output) {
        // The event shows which copies made the majority.
        let membership = self.membership();
        let matched = match out.level {
            EventLevel::All => {
                let voters = membership.all_voters().into_iter();
                let on_hold = self.votes_on_hold();
                let voters = voters.filter(|node| !on_hold.contains(node));
                voters.map(|node| (node, self.stored_by(node))).collect()
            }
            EventLevel::Rare => Vec::new(),
        };
        let why = CommitReason::Quorum {
            matched,
            needed: majority(membership.voters.len()) as u64,
            needed_of_old: if membership.is_joint() {
                Some(majority(membership.outgoing.len()) as u64)
            } else {
                None
            },
        };

        // The committed entries make room for new proposals.
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        leader.uncommitted_bytes = if index == self.log.last().index {
            0
        } else {
            let committed = self.log.range(self.commit, index);
            let bytes = committed.map(|entry| entry.payload.len()).sum();
            leader.uncommitted_bytes.saturating_sub(bytes)
        };

        // Reads may have waited for the first commit of this term.
        self.raise_commit(index, || why, out);
        self.begin_read_round(now, out);
    }

    /// Commits what the leader has committed, but not beyond `matched`, up to which the logs are
    /// known to be equal. `commit` is the leader's commit index.
    pub(crate) fn commit_as_follower(
        &mut self,
        leader: NodeId,
        commit: Index,
        matched: Index,
        out: &mut Output,
    ) {
        match self.decide_follower_commit(commit, matched, out) {
            Follow::NothingNew => {}
            Follow::UpToMatch(index) | Follow::UpToLeader(index) => {
                self.raise_commit(index, || CommitReason::LeaderCommit { leader, commit }, out);
            }
        }
    }

    /// Raises the commit index, and reports why.
    pub(crate) fn raise_commit(
        &mut self,
        to: Index,
        why: impl FnOnce() -> CommitReason,
        out: &mut Output,
    ) {
        let from = self.commit;
        assert!(to > from, "the commit index only rises: {from} to {to}");

        self.commit = to;
        // The leader has ended the transfer of a snapshot that entries have overtaken.
        self.incoming
            .take_if(|snapshot| snapshot.covers.index <= to && !snapshot.is_complete());
        out.report(|| Event::CommitAdvanced {
            from,
            to,
            why: why(),
        });
        self.report_committed_membership(from, out);
    }
}
