//! How a leader transfers leadership (dissertation, section 3.10).
//!
//! The leader refuses new proposals, waits until its successor has every entry and all are
//! committed, and then asks it to start an election at once. If that fails, the leader continues.
//! But the request may still be in flight then, and voters don't wait before they vote for such a
//! candidate. So a leader that has sent it has no lease for the rest of its term, whether the
//! transfer succeeds or not.

use crate::{Event, Message, Output, Raft, Role, TimeoutNow, TransferRefusal};
use flotilla_types::{Duration, Instant, NodeId};
use serde::{Deserialize, Serialize};

/// A transfer of leadership in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct HandOver {
    pub to: NodeId,
    /// When the leader gives up.
    pub until: Instant,
    /// Whether the leader has asked the successor to start an election.
    pub asked: bool,
}

impl Raft {
    /// Starts to transfer leadership to `to`, or to the voter with the most complete log.
    pub fn transfer_leadership(
        &mut self,
        now: Instant,
        to: Option<NodeId>,
        out: &mut Output,
    ) -> Result<NodeId, TransferRefusal> {
        let to = self.choose_successor(to)?;
        let until = now + self.config.transfer_timeout;
        if let Role::Leader(leader) = &mut self.role {
            let asked = false;
            leader.hand_over = Some(HandOver { to, until, asked });
        }
        out.events.push(Event::TransferStarted { to });

        self.advance_transfer(out);
        self.replicate(now, out);
        self.assert_invariants();
        Ok(to)
    }

    /// Checks that `to` can take over. Without `to`, picks the voter with the most complete log.
    fn choose_successor(&self, to: Option<NodeId>) -> Result<NodeId, TransferRefusal> {
        let Role::Leader(leader) = &self.role else {
            return Err(TransferRefusal::NotLeader);
        };
        if let Some(hand_over) = &leader.hand_over {
            return Err(TransferRefusal::InProgress { to: hand_over.to });
        }

        let mut voters = self.membership().voters.clone();
        let on_hold = self.votes_on_hold();
        voters.retain(|voter| !on_hold.contains(voter));
        let best = || {
            let followers = leader
                .progress
                .iter()
                .filter(|follower| voters.contains(&follower.node));
            let best = followers.max_by_key(|progress| (progress.matched, progress.heard_at));
            best.map(|progress| progress.node)
        };

        match to {
            Some(to) if to == self.id => Err(TransferRefusal::LeadsAlready),
            Some(to) if !voters.contains(&to) => Err(TransferRefusal::NotAVoter { node: to }),
            Some(to) => Ok(to),
            None => best().ok_or(TransferRefusal::NoOtherVoter),
        }
    }

    /// Asks the successor to start an election once it has every entry and all are committed. So
    /// clients get their answers from the leader that they asked.
    pub(crate) fn advance_transfer(&mut self, out: &mut Output) {
        let Role::Leader(leader) = &self.role else {
            return;
        };
        let Some(HandOver { to, asked, .. }) = leader.hand_over else {
            return;
        };
        let last = self.log.last().index;
        if asked || self.stored_by(to) < last || self.commit < last {
            return;
        }

        // Voters will elect the successor despite their promises, so the lease must end first.
        let keeps_lease = self.bug_keeping_lease(to, out);
        if let Role::Leader(leader) = &mut self.role
            && let Some(hand_over) = &mut leader.hand_over
        {
            hand_over.asked = true;
            if !keeps_lease {
                leader.lease.forfeit();
            }
        }

        let request = Message::TimeoutNow(TimeoutNow { term: self.term });
        out.messages.push((to, request));
        out.events.push(Event::SuccessorAsked { to, last });
    }

    /// Repeats the request with each heartbeat, because it may have been lost.
    pub(crate) fn remind_successor(&self, out: &mut Output) {
        let term = self.term;
        if let Role::Leader(leader) = &self.role
            && let Some(HandOver {
                to, asked: true, ..
            }) = &leader.hand_over
        {
            out.messages
                .push((*to, Message::TimeoutNow(TimeoutNow { term })));
        }
    }

    /// Restarts the time for a transfer that still waits for entries to be committed.
    pub fn prolong_transfer(&mut self, now: Instant) {
        if let Role::Leader(leader) = &mut self.role
            && let Some(hand_over) = &mut leader.hand_over
            && self.commit < self.log.last().index
        {
            // On a full link, the successor may be some messages behind the majority, so it gets
            // four more round trips.
            let link = self.flow.links.get(hand_over.to);
            let round_trip = link.map_or(Duration::ZERO, |link| link.window.latest());
            let timeout = self.config.transfer_timeout;
            let until = now + timeout + round_trip.min(timeout).times(4);
            hand_over.until = hand_over.until.max(until);
        }
    }

    /// Gives up a transfer that has taken too long, so that the leader accepts proposals again.
    pub(crate) fn expire_transfer(&mut self, now: Instant, out: &mut Output) {
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        if let Some(hand_over) = leader.hand_over.take_if(|hand_over| now >= hand_over.until) {
            let to = hand_over.to;
            let asked = hand_over.asked;
            out.events.push(Event::TransferAborted { to, asked });
        }
    }

    /// Starts an election at once, because the leader asks this server to take over.
    pub(crate) fn on_timeout_now(&mut self, now: Instant, leader: NodeId, out: &mut Output) {
        match &self.role {
            Role::Follower(_) | Role::PreCandidate(_) if self.may_campaign() => {
                self.campaign_for_transfer(now, leader, out);
            }
            // This server is a candidate or the leader already, or its vote does not count.
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) | Role::Leader(_) => {}
        }
    }

    /// Returns the successor, while this leader transfers leadership.
    #[must_use]
    pub fn handing_over_to(&self) -> Option<NodeId> {
        match &self.role {
            Role::Leader(leader) => leader.hand_over.as_ref().map(|hand_over| hand_over.to),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
        }
    }
}
