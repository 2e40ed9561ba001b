//! A server that is busy has not failed.
//!
//! One command can keep a server from its messages for longer than an election timeout. Its host
//! can repeat heartbeats and their responses meanwhile, but at the start of a term there are none
//! to repeat yet. So the host also tells the others that the server is busy, and whoever waits for
//! that server goes on waiting.
//!
//! This only postpones timeouts, which Raft's safety doesn't depend on. The notice acknowledges no
//! round, so it confirms no read and extends no lease.

use crate::{Output, Raft, Role};
use flotilla_types::{Instant, NodeId};

impl Raft {
    /// Notes that `peer` has restarted. If it was this term's leader, it no longer is. Waiting for
    /// it while it is busy could then keep this server from ever being elected.
    pub(crate) fn note_restarted_peer(&mut self, peer: NodeId) {
        if self.leader().or(self.vote) == Some(peer) {
            self.lost_leader_of = self.term;
        }
    }

    /// Restarts the timeout, if any, with which this server waits for `peer`.
    pub fn on_busy_peer(&mut self, now: Instant, peer: NodeId, out: &mut Output) {
        self.observe_clock(now, out);

        let is_voter = self.membership().is_voter(peer);
        let awaits_peer = match &mut self.role {
            // The candidate that has got this server's vote may have won, and not said so yet.
            Role::Follower(follower) => {
                follower.leader.or(self.vote) == Some(peer) && self.lost_leader_of != self.term
            }
            Role::Candidate(candidate) => {
                is_voter && candidate.votes.iter().all(|(voter, _)| *voter != peer)
            }
            // Another round of pre-votes disturbs no one.
            Role::PreCandidate(_) => false,
            Role::Leader(leader) => {
                let mut followers = leader.progress.iter_mut();
                if let Some(follower) = followers.find(|follower| follower.node == peer) {
                    follower.forget_clock_if_silent(now, self.config.election_timeout_max);
                    follower.heard_at = now;
                }
                false
            }
        };
        if awaits_peer {
            self.reset_election_timer(now);
        }
    }
}
