//! A leader steps down if no majority answers it (dissertation, section 6.2).
//!
//! In the paper, a leader that is cut off keeps its role until it sees a higher term. That is safe,
//! because it can commit nothing. But its clients wait in vain, while the others have a new leader.

use crate::{FollowReason, Output, Progress, Raft, Role};
use flotilla_types::{Instant, NodeId};

impl Raft {
    /// Steps down if no quorum has answered within the longest election timeout. Returns whether it
    /// did.
    pub(crate) fn step_down_without_quorum(&mut self, now: Instant, out: &mut Output) -> bool {
        let id = self.id;
        let waited = self.config.election_timeout_max;
        let Role::Leader(leader) = &self.role else {
            return false;
        };

        // The leader counts itself, but neither learners nor voters that may have lost data.
        let voters = self.membership().all_voters();
        let on_hold = self.votes_on_hold();
        let recent = |progress: &&Progress| now.since(progress.heard_at) <= waited;
        let followers = leader
            .progress
            .iter()
            .filter(recent)
            .map(|progress| progress.node);
        let mut heard: Vec<NodeId> = followers.chain([id]).collect();
        heard.retain(|node| voters.contains(node) && !on_hold.contains(node));

        let quorum = self.membership().quorum();
        if !self.config.check_quorum || quorum.is_quorum(|node| heard.contains(&node)) {
            return false;
        }

        heard.sort();
        let why = FollowReason::QuorumLost { heard, waited };
        self.become_follower(now, self.term, why, out);
        true
    }
}
