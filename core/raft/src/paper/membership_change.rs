//! How a leader adds and removes servers (Raft paper, section 6; dissertation, 4.2 and 4.3).
//!
//! Servers can't all switch at the same moment. If they went straight from the old voters to the
//! new ones, a majority of each could elect a leader for the same term (figure 10). So a change has
//! stages, which `membership.rs` describes, and the quorums of two neighboring stages always share
//! a server.
//!
//! `change_membership` asks [`rules::change`] for the first stage. `advance_membership_change` asks
//! it again after every input, and appends the next stage when the rule allows it. That needs only
//! the log, so a new leader finishes a change.
//!
//! [`rules::change`]: crate::rules::change

use crate::rules::Stage;
use crate::{
    ChangeRefusal, Event, FollowReason, Membership, MembershipChange, Message, Output, Payload,
    Progress, ProgressState, Raft, Role, TimeoutNow,
};
use flotilla_types::{Instant, NodeId};
use std::sync::Arc;

impl Raft {
    /// Starts a change of the membership. The leader takes the later stages by itself.
    pub fn change_membership(
        &mut self,
        now: Instant,
        change: MembershipChange,
        out: &mut Output,
    ) -> Result<(), ChangeRefusal> {
        let first = self.decide_change(change, out)?;
        self.append_membership(now, self.with_incarnations_of_new_voters(&first), out);
        self.replicate(now, out);
        self.assert_invariants();
        Ok(())
    }

    /// Takes the next stage of a change once the one before is committed.
    pub(crate) fn advance_membership_change(&mut self, now: Instant, out: &mut Output) {
        let caught_up = self.learners_caught_up(now);
        let Ok(stage) = self.decide_next_stage(&caught_up) else {
            return;
        };

        let membership = self.membership();
        if let Some(next) = membership.leave_joint() {
            // Joint consensus is committed, so the new voters may decide alone.
            self.append_membership(now, next, out);
        } else if !membership.is_voter(self.id) {
            self.step_down_after_removal(now, out);
        } else if let Some(next) = self.next_rejoin_step(now, out) {
            // A voter that has lost data is dealt with before the voters change.
            self.append_membership(now, next, out);
        } else if let Stage::Joint(next) = stage {
            for learner in caught_up {
                out.events.push(Event::LearnerCaughtUp {
                    learner,
                    matched: self.stored_by(learner),
                    last: self.log.last().index,
                });
            }
            self.append_membership(now, self.with_incarnations_of_new_voters(&next), out);
        }
    }

    fn append_membership(&mut self, now: Instant, membership: Membership, out: &mut Output) {
        self.append_own(Payload::Membership(Arc::new(membership)), out);
        self.align_progress(now);
    }

    /// Tracks the progress of every member, and marks former members.
    fn align_progress(&mut self, now: Instant) {
        let id = self.id;
        let members = self.membership().members();
        let next = self.log.last().index.next();
        let Role::Leader(leader) = &mut self.role else {
            return;
        };

        for progress in &mut leader.progress {
            let member = members.contains(&progress.node);
            let removed_at = progress.removed_at.unwrap_or(now);
            progress.removed_at = (!member).then_some(removed_at);
        }

        for member in members.into_iter().filter(|member| *member != id) {
            if !leader
                .progress
                .iter()
                .any(|progress| progress.node == member)
            {
                leader.progress.push(Progress::new(member, next, now));
            }
        }
        leader.progress.sort_by_key(|progress| progress.node);
    }

    /// Returns the learners that are to become voters, and have caught up.
    fn learners_caught_up(&self, now: Instant) -> Vec<NodeId> {
        let is_ready = |learner: &NodeId| {
            let progress = self.progress(*learner);
            progress.is_some_and(|progress| self.is_caught_up(now, progress))
        };
        self.membership()
            .learners_to_promote()
            .filter(is_ready)
            .collect()
    }

    /// Whether a server may get a vote. A server that is down must not: it would raise the majority
    /// without ever voting.
    pub(crate) fn is_caught_up(&self, now: Instant, progress: &Progress) -> bool {
        let behind = self.log.last().index.since(progress.matched);
        let streams = matches!(progress.state, ProgressState::Replicate { .. });
        let silence = now.since(progress.heard_at);
        // Under writes, many entries are always on their way to a distant server.
        let link = self.flow.links.get(progress.node);
        let keeps_up = link.and_then(|link| link.window.keeps_up()) == Some(true);
        streams
            && (behind <= self.config.promotion_lag || keeps_up)
            && silence <= self.config.election_timeout_max
    }

    /// Steps down, because the change that removed this leader is committed. It first tells all
    /// servers so, and asks the voter with the most complete log to take over.
    fn step_down_after_removal(&mut self, now: Instant, out: &mut Output) {
        self.send_heartbeats(now, &[], out);

        let term = self.term;
        let last = self.log.last().index;
        let mut voters = self.membership().voters.clone();
        let on_hold = self.votes_on_hold();
        voters.retain(|voter| !on_hold.contains(voter));
        let Role::Leader(leader) = &self.role else {
            return;
        };
        let followers = leader
            .progress
            .iter()
            .filter(|follower| voters.contains(&follower.node));
        if let Some(best) = followers.max_by_key(|progress| progress.matched) {
            let to = best.node;
            out.messages
                .push((to, Message::TimeoutNow(TimeoutNow { term })));
            out.events.push(Event::SuccessorAsked { to, last });
        }

        self.become_follower(now, self.term, FollowReason::Removed, out);
    }

    /// Forgets former members that know of their removal, or have been silent for too long. It is
    /// called right after the heartbeats that tell them what is committed.
    pub(crate) fn stop_sending_to_removed(&mut self, now: Instant) {
        let is_change_committed = self.membership_index() <= self.commit;
        let index = self.membership_index();
        let timeout = self.config.election_timeout_max;
        let Role::Leader(leader) = &mut self.role else {
            return;
        };

        leader
            .progress
            .retain(|progress| match progress.removed_at {
                None => true,
                Some(since) => {
                    let silent = now.since(since.max(progress.heard_at)) > timeout;
                    !(is_change_committed && (progress.matched >= index || silent))
                }
            });
    }
}
