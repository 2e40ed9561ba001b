//! Voters whose vote is on hold, because they may have lost data.
//!
//! A server may lose entries that it acknowledged, or a vote that it gave. If it continued as
//! before, it could help to elect a leader without committed entries, or vote twice in one term. So
//! it returns with a new **incarnation**, and votes and acknowledgements count only for the
//! incarnation that the log names. Until that is the new one, the vote is on hold: the server still
//! counts in the size of the majority, but never says yes.
//!
//! The leader restores the vote with two entries. The first names the new incarnation and keeps its
//! vote on hold. The other voters commit it, so every later quorum knows. Then the server catches
//! up like a learner, and the second entry restores its vote. Each quorum overlaps with the next,
//! because both are majorities of the same voters.
//!
//! Safety needs each rule here, unless its comment says otherwise: without it, a model in
//! `tests/tests/all/explore` finds two leaders of one term, or one that lacks a committed entry.

use crate::{Conflict, Event, Membership, Message, Output, Progress, Raft, Role};
use flotilla_types::{Address, Incarnation, InjectedBug, Instant, NodeId, Position};
use serde::{Deserialize, Serialize};

/// A member whose incarnation is not its first.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct MemberIncarnation {
    pub address: Address,
    /// False while its vote is on hold.
    pub has_vote: bool,
}

impl Membership {
    /// The incarnation of a member according to the log, whether or not its vote is on hold.
    #[must_use]
    pub fn incarnation(&self, node: NodeId) -> Incarnation {
        let renewed = self
            .incarnations
            .iter()
            .find(|member| member.address.node == node);
        renewed.map_or(Incarnation::FIRST, |member| member.address.incarnation)
    }

    /// Whether votes and acknowledgements of this incarnation count. Safety doesn't need the test
    /// for a voter, because quorums ask only voters. It keeps others from starting elections.
    #[must_use]
    pub fn counts(&self, address: Address) -> bool {
        let node = address.node;
        let on_hold = |member: &MemberIncarnation| member.address.node == node && !member.has_vote;
        self.is_voter(node)
            && self.incarnation(node) == address.incarnation
            && !self.incarnations.iter().any(on_hold)
    }

    fn with_vote_on_hold(&self, address: Address) -> Membership {
        self.with_incarnation(address, false)
    }

    pub(crate) fn with_vote(&self, address: Address) -> Membership {
        self.with_incarnation(address, true)
    }

    fn with_incarnation(&self, address: Address, has_vote: bool) -> Membership {
        let mut next = self.clone();
        next.incarnations
            .retain(|member| member.address.node != address.node);
        next.incarnations
            .push(MemberIncarnation { address, has_vote });
        next.incarnations.sort_by_key(|member| member.address);
        next
    }
}

/// Every server.
impl Raft {
    /// Returns this server's incarnation, which the host sends along with each of its messages.
    #[must_use]
    pub fn incarnation(&self) -> Incarnation {
        self.incarnation
    }

    fn address(&self) -> Address {
        Address {
            node: self.id,
            incarnation: self.incarnation,
        }
    }

    /// The oldest incarnation of another server that this one accepts messages from. A leader
    /// accepts only the newest: what an older one acknowledged may be lost. The others also accept
    /// the one that has the vote, which may return when its lost disk is found. Safety doesn't need
    /// that exception, but an election may need that vote.
    #[must_use]
    pub fn min_incarnation_of(&self, node: NodeId) -> Incarnation {
        match &self.role {
            Role::Leader(_) => self.incarnation_of(node),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => {
                self.membership().incarnation(node)
            }
        }
    }

    /// The newest incarnation of another server that this one knows of. An older one than the log
    /// names would be safe too, but its vote would seem to be on hold.
    #[must_use]
    pub fn incarnation_of(&self, node: NodeId) -> Incarnation {
        let heard = self
            .heard_incarnations
            .iter()
            .find(|address| address.node == node);
        let named = self.membership().incarnation(node);
        heard.map_or(named, |address| address.incarnation.max(named))
    }

    /// Whether this server is a voter that may have lost data, and has not caught up yet according
    /// to its own log.
    #[must_use]
    pub fn is_vote_on_hold(&self) -> bool {
        let membership = self.membership();
        membership.is_voter(self.id) && !membership.counts(self.address())
    }

    /// Sets the [`Raft::min_incarnation_of`] this server that came with the next message. The host
    /// resets it afterwards.
    pub fn set_addressed_as(&mut self, incarnation: Option<Incarnation>) {
        self.addressed_as = incarnation;
    }

    /// Tells whether this server refuses a candidate whose log ends with `last`, because its vote
    /// is on hold. Safety doesn't need that, because a candidate counts the vote only if its own
    /// log has restored it. But an election may need a vote whose restoration has not reached this
    /// server. That entry can only be in a later log, which then names this incarnation.
    pub(crate) fn withholds_vote_from(&self, last: Position) -> bool {
        let is_named = self.addressed_as == Some(self.incarnation);
        let may_be_restored = is_named && last > self.log.last();
        self.is_vote_on_hold() && !may_be_restored
    }

    /// Tells whether no member is known to have lost data. Safety doesn't need this shortcut: it
    /// only skips searches that would find no other server.
    fn knows_only_first_incarnations(&self) -> bool {
        self.heard_incarnations.is_empty() && self.membership().incarnations.is_empty()
    }

    /// Tells whether this incarnation of this server has a vote in `membership`.
    pub(crate) fn has_vote_in(&self, membership: &Membership) -> bool {
        membership.counts(self.address())
    }

    /// Returns the voters whose votes are on hold, as far as this server knows. Safety doesn't need
    /// it to judge itself by its own incarnation, because it starts no election while its vote is
    /// on hold, and so never counts itself.
    #[must_use]
    pub fn votes_on_hold(&self) -> Vec<NodeId> {
        let membership = self.membership();
        if self.knows_only_first_incarnations() {
            return Vec::new();
        }

        let on_hold = |node: &NodeId| {
            let node = *node;
            let incarnation = self.incarnation_of(node);
            let own = node == self.id;
            !membership.counts(if own {
                self.address()
            } else {
                Address { node, incarnation }
            })
        };
        membership
            .all_voters()
            .into_iter()
            .filter(on_hold)
            .collect()
    }

    /// Whether the other voters can't form a quorum, however long they wait. It only informs
    /// operators, so safety doesn't need it.
    #[must_use]
    pub fn too_many_votes_on_hold(&self) -> bool {
        self.too_many_votes_on_hold_besides(&|_| false)
    }

    /// Like `too_many_votes_on_hold`, but `has_vote` names servers that are known to have their
    /// votes. A log that lags lacks the entries that restored them.
    #[must_use]
    pub fn too_many_votes_on_hold_besides(&self, has_vote: &dyn Fn(NodeId) -> bool) -> bool {
        let mut on_hold = self.votes_on_hold();
        // Two kinds of servers judge only their own vote: one that lost its log, which then
        // says nothing about the others, and a follower, whose leader will update its log.
        let follows = self.recent_leader().is_some_and(|leader| leader != self.id);
        let judges_others = !follows && !self.is_vote_on_hold();
        on_hold.retain(|node| *node == self.id || (judges_others && !has_vote(*node)));

        let quorum = self.membership().quorum();
        !on_hold.is_empty()
            && quorum
                .failures_tolerated(|node| !on_hold.contains(&node))
                .is_none()
    }

    /// Records the incarnation of a message's sender. Returns false if it is outdated: the server
    /// may have lost what it said under it.
    pub(crate) fn record_incarnation(
        &mut self,
        now: Instant,
        from: Address,
        message: &Message,
        out: &mut Output,
    ) -> bool {
        let known = self.incarnation_of(from.node);
        let oldest = self.min_incarnation_of(from.node);
        if from.incarnation < oldest {
            let known = oldest;
            out.events
                .push(Event::FormerIncarnationRefused { from, known });
            return false;
        }

        if from.incarnation != known {
            self.heard_incarnations
                .retain(|address| address.node != from.node);
            self.heard_incarnations.push(from);
            self.heard_incarnations.sort();
        }

        // The sender has lost data since this server last heard from it.
        if from.incarnation > known {
            out.events.push(Event::IncarnationHeard {
                from,
                former: known,
            });
            self.reset_progress(now, from.node);
            let has_vote = |node| node == from.node && needs_own_vote(message);
            if self.too_many_votes_on_hold_besides(&has_vote) {
                let on_hold = self.votes_on_hold();
                let needed = self.membership().quorum().min_size() as u64;
                out.events
                    .push(Event::TooManyVotesOnHold { on_hold, needed });
            }
        }
        true
    }

    /// Detects that a follower's disk lost entries which it had acknowledged: its log ends before
    /// them, and it answers a request that left after the leader had the acknowledgement. Then the
    /// leader accepts only its next incarnation, which the follower learns from the leader's next
    /// message.
    ///
    /// Safety doesn't need this while servers notice their own losses. It limits the harm of an old
    /// copy of a disk, which looks complete.
    pub(crate) fn detect_lost_entries(
        &mut self,
        now: Instant,
        node: NodeId,
        round: u64,
        conflict: &Conflict,
        out: &mut Output,
    ) -> bool {
        let Some(known) = self.progress(node) else {
            return false;
        };
        let matched = known.matched;
        let last = conflict.last;
        let is_ignored = self.has_bug(InjectedBug::RecoveryClampsCommit);
        if last >= matched || round <= known.matched_round || is_ignored {
            return false;
        }

        let incarnation = self.incarnation_of(node);
        let follower = Address { node, incarnation };
        out.events.push(Event::AcknowledgedEntriesLost {
            follower,
            matched,
            last,
        });

        // The leader acts as if it had heard from the next incarnation already.
        let incarnation = Incarnation(incarnation.0.saturating_add(1));
        self.heard_incarnations
            .retain(|address| address.node != node);
        self.heard_incarnations.push(Address { node, incarnation });
        self.heard_incarnations.sort();
        self.reset_progress(now, node);
        true
    }

    /// Forgets how far a follower's log matches. What an older incarnation acknowledged says
    /// nothing about the new one, which would never get those entries again. Safety doesn't need
    /// this: those entries are committed before the vote is restored.
    fn reset_progress(&mut self, now: Instant, node: NodeId) {
        let next = self.log.last().index.next();
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        self.flow.links.forget(node);
        leader.lease.promises.forget(node);
        if let Some(known) = leader
            .progress
            .iter_mut()
            .find(|progress| progress.node == node)
        {
            let removed_at = known.removed_at;
            *known = Progress {
                removed_at,
                ..Progress::new(node, next, now)
            };
        }
    }
}

/// Tells whether only a candidate or a leader sends this message, which shows that it has a vote.
fn needs_own_vote(message: &Message) -> bool {
    match message {
        Message::PreVoteRequest(_)
        | Message::VoteRequest(_)
        | Message::AppendRequest(_)
        | Message::SnapshotRequest(_)
        | Message::TimeoutNow(_) => true,
        Message::PreVoteResponse(_)
        | Message::VoteResponse(_)
        | Message::AppendResponse(_)
        | Message::SnapshotResponse(_)
        | Message::ReadIndexRequest(_)
        | Message::ReadIndexResponse(_)
        | Message::StatusRequest(_)
        | Message::StatusResponse(_)
        | Message::ReportRequest(_)
        | Message::ReportResponse(_) => false,
    }
}

/// The leader.
impl Raft {
    /// The next membership on the way to count every vote again. The present one must be committed.
    ///
    /// Safety needs only that a vote is restored after the entry that put it on hold is committed.
    /// It doesn't need:
    ///
    /// - the naming of a new incarnation: until the log names it, it counts nowhere.
    /// - the restoring: a vote that stays on hold only makes quorums harder to find.
    /// - that only voters are restored: quorums ask nobody else.
    /// - the order of the servers, or one at a time: each quorum is a majority of the same voters.
    /// - the wait until a server has caught up: a server that counts its vote has the entry that
    ///   restored it, and so all earlier ones. The wait makes sure that a restored voter can help
    ///   to commit at once.
    pub(crate) fn next_rejoin_step(&self, now: Instant, out: &mut Output) -> Option<Membership> {
        if self.knows_only_first_incarnations() {
            return None;
        }

        // The first entry names a new incarnation, and keeps its vote on hold.
        let membership = self.membership();
        let voters = membership.voters.iter().chain(&membership.outgoing);
        let lost = voters.copied().filter_map(|node| {
            let incarnation = self.incarnation_of(node);
            let is_new = incarnation > membership.incarnation(node);
            is_new.then_some(Address { node, incarnation })
        });
        if let Some(address) = lost.min_by_key(|address| address.node) {
            return Some(membership.with_vote_on_hold(address));
        }

        // The second entry restores the vote of a server that has caught up.
        let waits = |member: &&MemberIncarnation| {
            !member.has_vote && membership.is_voter(member.address.node)
        };
        let ready = membership
            .incarnations
            .iter()
            .filter(waits)
            .find_map(|member| {
                let known = self.progress(member.address.node)?;
                let is_ready =
                    self.is_caught_up(now, known) || self.bug_restoring_vote(known.node, out);
                is_ready.then_some((member.address, known.matched))
            });
        let (address, matched) = ready?;
        out.events.push(Event::VoteRestored {
            address,
            matched,
            last: self.log.last().index,
        });
        Some(membership.with_vote(address))
    }

    /// Records the incarnations of servers that become voters. Safety doesn't need this, but their
    /// votes would begin on hold, and the change might never find its quorum.
    pub(crate) fn with_incarnations_of_new_voters(&self, next: &Membership) -> Membership {
        next.voters
            .iter()
            .copied()
            .filter(|node| !self.membership().is_voter(*node))
            .map(|node| Address {
                node,
                incarnation: self.incarnation_of(node),
            })
            .filter(|address| next.incarnation(address.node) != address.incarnation)
            .fold(next.clone(), |named, address| named.with_vote(address))
    }
}
