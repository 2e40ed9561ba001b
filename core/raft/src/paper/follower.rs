//! How a follower stores the leader's entries (Raft paper, section 5.3).
//!
//! `on_append` is the receiver of AppendEntries in figure 2. Each of its steps has a rule in
//! `rules.rs`:
//!
//! - Step 1: `message_term` finds an append of an older term, which `on_message` rejects.
//! - Step 2: `append` checks that this log has the entry before the new ones. By induction, both
//!   logs are then equal up to there.
//! - Steps 3 and 4: `merge` finds the first entry that is new, and says whether it replaces others.
//! - Step 5: `follower_commit` raises the commit index.

use crate::decisions::Append;
use crate::paper::durability::After;
use crate::paper::reads::ForwardedReads;
use crate::rules::Merge;
use crate::{
    AppendOutcome, AppendRequest, AppendResponse, Entry, Event, FollowReason, Follower,
    LeaderStickiness, Message, Nonce, Output, Persist, Raft, Role, StickinessReason,
};
use flotilla_types::{Index, Instant, NodeId, Position, Term};

impl Raft {
    /// Handles entries or a heartbeat from the leader: the receiver of AppendEntries in figure 2.
    pub(crate) fn on_append(
        &mut self,
        now: Instant,
        leader: NodeId,
        mut request: AppendRequest,
        out: &mut Output,
    ) {
        let is_following = self.follow(now, leader, out);
        if !is_following {
            return;
        }

        self.bug_trusting_snapshot(&mut request, out);
        let round = request.round;
        let is_heartbeat = request.entries.is_empty();
        let (outcome, nonce) = match self.decide_append(leader, &request, out) {
            // Step 2: this log lacks the entry before the new ones.
            Append::Reject(hint) => (AppendOutcome::Rejected(hint), Nonce::None),
            // Steps 3 to 5.
            Append::Accept(merge) => {
                let matched = self.append_entries(merge, leader, request, out);
                (
                    AppendOutcome::Accepted { matched },
                    self.nonce_to_acknowledge(matched),
                )
            }
            // Not in the paper: the leader lacks a committed entry, because disks have lost data.
            Append::Stop(conflict) => {
                out.conflict = Some(conflict);
                return;
            }
        };

        let response = AppendResponse {
            term: self.term,
            round,
            clock: now,
            outcome,
            nonce,
        };

        // Not in the paper: while the disk is busy, a heartbeat may get a provisional answer.
        if is_heartbeat {
            let is_redundant = self.confirm_heartbeat(leader, &response, out);
            if is_redundant {
                return;
            }
        }

        // The response waits for the disk, because the leader counts it as a copy.
        self.send_after(After::Log, leader, Message::AppendResponse(response), out);
    }

    /// Carries out an accepted append. Returns the last index up to which the log now matches the
    /// leader's.
    fn append_entries(
        &mut self,
        merge: Merge,
        leader: NodeId,
        request: AppendRequest,
        out: &mut Output,
    ) -> Index {
        // The logs will match up to the last entry sent. Nothing after that was compared.
        let entries = request.entries;
        let matched = request.previous.index.plus(entries.len() as u64);

        // Step 3: remove an entry that conflicts with a new one, and all that follow it.
        if let Merge::ReplaceFrom(first) = merge {
            self.remove_conflicting(first, out);
        }

        // Step 4: append the entries that are not in the log yet.
        if let Some(first) = merge.first() {
            let new_entries = entries
                .into_iter()
                .skip_while(|entry| entry.position != first);
            for entry in new_entries {
                self.store_entry(entry, out);
            }
            out.report(|| Event::EntriesAppended {
                leader: Some(leader),
                first,
                last: self.log.last(),
            });
        }

        // Step 5: commit what the leader has committed, as far as the logs are known to match.
        self.commit_as_follower(leader, request.commit, matched, out);

        // This is `matched`, unless an injected bug is on.
        self.bug_acknowledging_uncompared(matched, out)
    }

    /// Appends one of the leader's entries to the log, and asks the host to store it.
    fn store_entry(&mut self, entry: Entry, out: &mut Output) {
        let Position { term, index } = entry.position;
        assert!(
            !self.has_no_mutants() || term >= self.log.last().term,
            "terms in a log never decrease"
        );

        self.log.push(entry.clone());
        self.durability.log_issued(index);
        self.adopt_membership(index, &entry.payload, out);
        out.records.push(Persist::Entry(entry));
    }

    /// Removes the entry at `first` and all after it. The leader has another entry there, so they
    /// were never committed.
    fn remove_conflicting(&mut self, first: Position, out: &mut Output) {
        let last = self.log.last();
        assert!(
            !self.has_no_mutants() || first.index > self.commit,
            "{}: an append would remove index {} of a log committed to {}",
            self.id,
            first.index,
            self.commit
        );

        // Only an injected bug or a custom rule can make the commit index go back here.
        self.report_replaced_commit(first.index, out);
        let last_kept = first.index.prev().unwrap_or(Index::ZERO);
        self.commit = self.commit.min(last_kept);

        let removed_term = self.log.term_at(first.index).unwrap_or(Term::ZERO);
        self.log.truncate_from(first.index);
        if !self.bug_expecting_removed(first.index, last.index, out) {
            self.durability.log_truncated(first.index);
        }
        self.revert_membership(first.index, out);

        out.events.push(Event::LogTruncated {
            first: Position::new(removed_term, first.index),
            last,
            term: first.term,
        });
    }

    /// Follows `leader` and resets the election timer. Returns false if the term has another
    /// leader, which the paper rules out.
    pub(crate) fn follow(&mut self, now: Instant, leader: NodeId, out: &mut Output) -> bool {
        if self.detect_rival(leader, out) {
            return false;
        }
        match &self.role {
            Role::Leader(_) => return false,
            Role::Follower(follower) if follower.leader == Some(leader) => {}
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => {
                self.become_follower(now, self.term, FollowReason::LeaderOfTerm { leader }, out);
                self.abstains_until = None;
            }
        }

        self.reset_election_timer(now);
        self.stickiness = LeaderStickiness {
            until: now + self.config.election_timeout_min,
            why: StickinessReason::HeardFrom { leader },
        };
        self.renew_earlier_promise(now);
        true
    }

    /// Adopts a newer term, or follows the leader of the present one.
    pub(crate) fn become_follower(
        &mut self,
        now: Instant,
        term: Term,
        why: FollowReason,
        out: &mut Output,
    ) {
        let leader = match why {
            FollowReason::HigherTerm { .. }
            | FollowReason::QuorumLost { .. }
            | FollowReason::Removed => None,
            FollowReason::LeaderOfTerm { leader } => Some(leader),
        };
        self.become_follower_of(now, term, leader, out);
        out.events.push(Event::BecameFollower { term, why });
    }

    /// Does the work of `become_follower`, without reporting an event.
    pub(crate) fn become_follower_of(
        &mut self,
        now: Instant,
        term: Term,
        leader: Option<NodeId>,
        out: &mut Output,
    ) {
        assert!(
            term >= self.term,
            "terms never go back: {} to {term}",
            self.term
        );

        self.abandon_reads(out);
        if let Role::Leader(leader) = &self.role {
            self.led_at = leader.lease.confirmed().or(self.led_at);
        }

        // A server has a new vote in each term.
        if term > self.term {
            self.term = term;
            self.vote = None;
            self.persist_hard_state(out);
        }

        // A higher term alone does not reset the election timer.
        let timer = match &self.role {
            Role::Follower(follower) => follower.timer,
            Role::PreCandidate(pre_candidate) => pre_candidate.timer,
            Role::Candidate(candidate) => candidate.timer,
            Role::Leader(_) => self.new_timer(now),
        };
        let reads = ForwardedReads::default();
        self.role = Role::Follower(Follower {
            leader,
            timer,
            reads,
        });
    }
}
