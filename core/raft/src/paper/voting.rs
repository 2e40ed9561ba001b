//! How a server answers a request for its vote (Raft paper, sections 5.2 and 5.4.1).
//!
//! [`rules::vote`](crate::rules::vote) protects two things. A server votes once in a term, so a
//! term has at most one leader. And it votes only for a log that is as up to date as its own. A
//! committed entry is on a majority, of which every winner needs a vote, so every leader has all
//! committed entries.
//!
//! `decide_vote` adds four rules that figure 2 lacks: sticking to a leader, not voting after a loss
//! of data, heeding what others report after a start, and breaking a tie. A pre-vote is judged in
//! the same way, but binds no server. A vote does, so its answer leaves only when the disk has
//! stored it.

use crate::decisions::Vote;
use crate::paper::durability::After;
use crate::{Message, Output, Raft, VoteRequest, VoteResponse};
use flotilla_types::{Instant, NodeId};

impl Raft {
    /// Grants or refuses a vote: the receiver of RequestVote in figure 2. If the request has a
    /// higher term, `on_message` has adopted it.
    pub(crate) fn on_vote_request(
        &mut self,
        now: Instant,
        candidate: NodeId,
        request: &VoteRequest,
        out: &mut Output,
    ) {
        let granted = match self.decide_vote(now, candidate, request, out) {
            // Step 1: the candidate's term is over. Or it fails a condition of step 2.
            Vote::Refuse => false,
            // Step 2: this server has not voted yet, and the candidate's log is up to date.
            Vote::Grant(event) => {
                self.vote = Some(candidate);
                self.persist_hard_state(out);
                self.reset_election_timer(now);
                self.note_vote(now);
                out.events.extend(event);
                true
            }
            // A repeated request gets the same vote again, and changes nothing.
            Vote::Repeat => true,
        };

        // The response waits for the disk. Otherwise a crash could let this server vote twice.
        let term = self.term;
        let response = Message::VoteResponse(VoteResponse { term, granted });
        self.send_after(After::HardState, candidate, response, out);
    }
}
