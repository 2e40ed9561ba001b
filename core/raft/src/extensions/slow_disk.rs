//! How a slow disk is kept from causing elections, and from preventing them.
//!
//! A follower answers a heartbeat before its log is stored. No election timer ends while a vote is
//! being stored, and a candidate waits as much longer as votes take. The time for which a follower
//! sticks to its leader stays the same, and so does the lease.

use crate::extensions::lineage::Nonce;
use crate::message::{AppendOutcome, AppendResponse, Message};
use crate::output::Output;
use crate::paper::durability::After;
use crate::paper::role::Role;
use crate::raft::Raft;
use flotilla_types::{Duration, Instant, NodeId, Term};
use serde::{Deserialize, Serialize};

/// A vote that takes more election timeouts than this is taken for a pause of the server.
const MAX_TIMEOUTS: u64 = 10;

/// How long votes take.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct VoteTimes {
    /// Since when its own vote waits for the disk.
    storing_since: Option<Instant>,
    /// When it last asked for votes, and in which term.
    asked: Option<(Term, Instant)>,
    /// How long a vote took that came after the election was over.
    late: Duration,
}

impl VoteTimes {
    /// Leaves a `span` in which the server did not run out of the measurements.
    pub(crate) fn skip(&mut self, span: Duration) {
        self.storing_since = self.storing_since.map(|since| since + span);
        self.asked = self.asked.map(|(term, at)| (term, at + span));
    }
}

impl Raft {
    /// Answers a heartbeat with `Storing` at once, if `response` must wait for the disk. Returns
    /// whether `response` can be dropped, because a waiting one says the same about the log.
    pub(crate) fn confirm_heartbeat(
        &self,
        leader: NodeId,
        response: &AppendResponse,
        out: &mut Output,
    ) -> bool {
        let durability = &self.durability;
        if !durability.has_stored(After::HardState) || durability.has_stored(After::Log) {
            return false;
        }

        let storing = AppendResponse {
            outcome: AppendOutcome::Storing,
            nonce: Nonce::None,
            ..response.clone()
        };
        out.messages
            .push((leader, Message::AppendResponse(storing)));

        matches!(
            (durability.waiting_messages().last(), &response.outcome),
            (Some((_, _, Message::AppendResponse(waiting))), AppendOutcome::Accepted { .. })
                if waiting.term == response.term && waiting.outcome == response.outcome
        )
    }

    /// Starts to measure how long the disk takes to store a vote.
    pub(crate) fn note_vote(&mut self, now: Instant) {
        self.vote_times.storing_since = Some(now);
    }

    pub(crate) fn is_storing_vote(&self) -> bool {
        self.vote_times.storing_since.is_some()
    }

    /// Restarts the election timer if a vote has just become durable. The election begins only now,
    /// when the vote or the requests for votes leave.
    pub(crate) fn note_stored_vote(&mut self, now: Instant) {
        if !self.durability.has_stored(After::HardState) {
            return;
        }
        let Some(since) = self.vote_times.storing_since.take() else {
            return;
        };
        self.reset_election_timer(now);

        // The voters' disks are probably as slow as this one, so a candidate waits longer.
        if let Role::Candidate(candidate) = &mut self.role {
            let late_vote = std::mem::take(&mut self.vote_times.late);
            let took = now.since(since).max(late_vote).0;
            let took = took.min(MAX_TIMEOUTS * self.config.election_timeout_max.0);
            // A voter may first finish another write, so wait for at least two. Candidates that
            // begin within one write of each other split the vote, so the random part spans four
            // more writes.
            let extra_wait = self.rng.between(2 * took, 6 * took);
            candidate.timer.fires_at = candidate.timer.fires_at + Duration(extra_wait);
            self.vote_times.asked = Some((self.term, now));
        }
    }

    /// Measures a vote that came after the election was over, so that the next election waits
    /// longer. The voter's disk may be slower than this server's.
    pub(crate) fn note_late_vote(&mut self, now: Instant) {
        if let Some((_, at)) = self.vote_times.asked.filter(|(term, _)| *term == self.term) {
            self.vote_times.late = now.since(at);
        }
    }
}
