//! Checks Raft's properties: votes, leaders, logs, commits, what servers apply, members and leases.

use super::commit_durability;
use super::leases::WrongLease;
use super::{Checker, Committed, Failures};
use crate::invariant_list::Check;
use flotilla_raft::{AppendOutcome, Entry, Fit, InstalledLog, Message, Role};
use flotilla_replica::Replica;
use flotilla_sim::{MessageId, Node, Payload, Place, SimEventKind, Step, World};
use flotilla_types::{Fingerprint, Incarnation, Index, NodeId, Position, Term};

impl Checker {
    pub(super) fn on_raft(
        &mut self,
        world: &World,
        node: NodeId,
        event: &flotilla_raft::Event,
        failures: &mut Failures,
    ) {
        match event {
            flotilla_raft::Event::BecameLeader { term, .. } => {
                self.on_leader(world, node, *term, failures);
            }
            // The server's own vote, which counts once it is stored.
            flotilla_raft::Event::VoteCounted {
                from,
                granted: true,
                ..
            } if *from == node => {
                // Another input of the same step may have ended that election, and the server's
                // term may then not be that of the vote. With a `gather` of 0, inputs are not
                // batched.
                let has_counted = |replica: &&Replica| match replica.raft().role() {
                    Role::Candidate(candidate) => candidate.votes.contains(&(node, true)),
                    role => {
                        matches!(role, Role::Leader(_)) || world.scenario().network.gather.0 == 0
                    }
                };
                if let Some(replica) = world.node(node).replica().filter(has_counted) {
                    let raft = replica.raft();
                    self.on_vote(node, raft.incarnation(), raft.term(), node, failures);
                }
            }
            flotilla_raft::Event::EntriesAppended { first, last, .. } => {
                self.on_appended(world, node, first.index, last.index, failures);
            }
            flotilla_raft::Event::SnapshotInstalled { covers, log } => {
                match log {
                    InstalledLog::SuffixKept { last } => {
                        self.on_appended(world, node, covers.index.next(), *last, failures);
                    }
                    InstalledLog::Replaced { .. } => self.stored.on_truncated(node, Index::ZERO),
                }
                self.compare_caches(world, node, failures);
                self.compare_members(world, node, failures);
            }
            flotilla_raft::Event::ClockJumped { .. } => self.leases.on_noticed(node),
            flotilla_raft::Event::MembershipAdopted { index, membership } => {
                if let Some(replica) = world.node(node).replica() {
                    self.members.on_adopted(replica.raft(), *index, membership);
                }
                self.compare_members(world, node, failures);
            }
            flotilla_raft::Event::LogTruncated { first, last, .. } => {
                self.compare_members(world, node, failures);
                self.stored.on_truncated(node, first.index);
                self.count(Check::LeaderAppendOnly);
                if is_leader(world, node) {
                    let seen =
                        format!("{node} leads, and removes {first} to {last} from its own log");
                    failures.push((Check::LeaderAppendOnly, vec![node], seen));
                }
            }
            flotilla_raft::Event::CommitAdvanced { from, to, why } => {
                self.on_commit(world, node, *from, *to, failures);
                if let flotilla_raft::CommitReason::Quorum { .. } = why {
                    self.count(Check::CommittedIsDurable);
                    let mut assumed_durable = self.corrupted.clone();
                    let unrecorded = self.unrecorded.iter().filter(|(_, index)| *index >= to);
                    assumed_durable.extend(unrecorded.map(|(node, _)| *node));
                    let missing = commit_durability::missing(world, node, *to, &assumed_durable);
                    let failure = |seen| (Check::CommittedIsDurable, vec![node], seen);
                    failures.extend(missing.map(failure));
                }
            }
            _ => {}
        }
    }

    /// Records the vote or acknowledgement in a message. A vote counts when it leaves the server.
    /// One that a crash deleted before that was never given.
    pub(super) fn on_sent(
        &mut self,
        world: &World,
        from: NodeId,
        to: NodeId,
        message: MessageId,
        failures: &mut Failures,
    ) {
        let sent = world.network().get(message).map(|sent| &sent.payload);
        let Some(Payload::Peer(envelope)) = sent else {
            return;
        };
        if let Message::VoteResponse(response) = &envelope.message
            && response.granted
        {
            self.on_vote(from, envelope.from_incarnation, response.term, to, failures);
        }
        self.stored.on_sent(world, from, to, &envelope.message);
    }

    /// Records an acknowledgement whose step the recording lacks. In a live recording, a paused
    /// server's last steps may still be in its recorder's queue.
    pub(super) fn on_sent_unrecorded(&mut self, world: &World, from: NodeId, message: MessageId) {
        if let Some(Payload::Peer(sent)) = world.network().get(message).map(|sent| &sent.payload)
            && let Message::AppendResponse(response) = &sent.message
            && let AppendOutcome::Accepted { matched } = response.outcome
        {
            let highest = self.unrecorded.get_or_default(from);
            *highest = matched.max(*highest);
        }
    }

    /// Forgets the votes of a server for itself, when its disk goes back in time. If no request of
    /// that election has arrived, nobody can remind the server of them. If it has won the election,
    /// Election Safety still reports a second leader.
    pub(super) fn forget_own_votes(&mut self, node: NodeId) {
        let own = self
            .votes
            .iter()
            .filter(|((_, voter, _), candidate)| *voter == node && **candidate == node);
        for vote in Vec::from_iter(own.map(|(vote, _)| *vote)) {
            self.votes.remove(&vote);
        }
    }

    fn on_vote(
        &mut self,
        voter: NodeId,
        incarnation: Incarnation,
        term: Term,
        candidate: NodeId,
        failures: &mut Failures,
    ) {
        self.count(Check::OneVotePerTerm);
        let vote = (term, voter, incarnation);
        let first = *self.votes.get_or_insert_with(vote, || candidate);
        if first != candidate {
            let seen = format!("{voter} votes for {candidate} in term {term}, after {first}");
            failures.push((Check::OneVotePerTerm, vec![voter], seen));
        }
    }

    fn on_leader(&mut self, world: &World, node: NodeId, term: Term, failures: &mut Failures) {
        self.count(Check::ElectionSafety);
        let first = *self.leaders.get_or_insert_with(term.0, || node);
        if first != node {
            let seen = format!("{node} leads term {term}, but {first} was elected in it before");
            failures.push((Check::ElectionSafety, vec![first, node], seen));
        }

        let Some(replica) = world.node(node).replica() else {
            return;
        };
        // A server may learn of its election so late that later terms have committed more. So
        // demand only the entries that were committed in earlier terms.
        let newest_first = self.facts.iter().rev();
        let mut committed =
            newest_first.filter_map(|(index, facts)| Some((index, facts.committed?)));
        let Some((index, committed)) = committed.find(|(_, entry)| entry.committed_in < term)
        else {
            return;
        };
        let last = Position::new(committed.term, Index(index));
        self.count(Check::LeaderCompleteness);
        // If the logs agree on the last committed entry, they agree on all entries before it (Log
        // Matching).
        let fit = replica.raft().log().fit(last);
        if !matches!(fit, Fit::Matches | Fit::Unknown) {
            let end = replica.raft().log().last();
            let seen = format!(
                "{node} leads term {term} with a log that ends with {}, and lacks the committed {}",
                end.in_words(),
                last.in_words()
            );
            failures.push((Check::LeaderCompleteness, vec![node], seen));
        }

        // No event reports a leader's own first entry, so compare it here.
        let end = replica.raft().log().last().index;
        self.on_appended(world, node, end, end, failures);
    }

    pub(super) fn on_appended(
        &mut self,
        world: &World,
        node: NodeId,
        first: Index,
        last: Index,
        failures: &mut Failures,
    ) {
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        let log = replica.raft().log();
        let before = first.prev().unwrap_or(Index::ZERO);
        let Some(mut previous) = log.term_at(before) else {
            return;
        };
        for entry in log.range(before, last) {
            self.compare(node, entry, previous, failures);
            previous = entry.position.term;
        }
    }

    /// Checks Log Matching: all entries at one position have the same payload, and follow an entry
    /// of the same term, `previous`.
    fn compare(&mut self, node: NodeId, entry: &Entry, previous: Term, failures: &mut Failures) {
        let content = (Fingerprint::of(&entry.payload), previous);
        let Some(first) = self.entries.get(&entry.position) else {
            self.entries.insert(entry.position, content);
            return;
        };
        if *first != content {
            let at = entry.position.in_words();
            let seen = format!("{node} has a different {at}, or a different one before it");
            failures.push((Check::LogMatching, vec![node], seen));
        }
        self.count(Check::LogMatching);
    }

    fn on_commit(
        &mut self,
        world: &World,
        node: NodeId,
        from: Index,
        to: Index,
        failures: &mut Failures,
    ) {
        self.newest_commit = self.newest_commit.max(to);
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        for entry in replica.raft().log().range(from, to) {
            let Position { term, index } = entry.position;
            // No events report a leader's own entries, so compare them when they are committed.
            if let Some(previous) = replica.raft().log().term_at(Index(index.0 - 1)) {
                self.compare(node, entry, previous, failures);
            }
            let Some(first) = self.committed(index) else {
                let committed_in = replica.term();
                self.facts(index).committed = Some(Committed { term, committed_in });
                continue;
            };
            if first.term != term {
                let seen = format!(
                    "{node} commits index {index} with term {term}, but it was committed with term {}",
                    first.term
                );
                failures.push((Check::StateMachineSafety, vec![node], seen));
            }
            self.count(Check::StateMachineSafety);
        }

        let run = world.node(node).runs();
        let last_commit = self.commits.insert(node, (run, to));
        self.count(Check::CommitMonotonic);
        if let Some((_, before)) =
            last_commit.filter(|(earlier_run, before)| *earlier_run == run && *before > to)
        {
            let seen = format!("the commit index of {node} goes from {before} to {to}");
            failures.push((Check::CommitMonotonic, vec![node], seen));
        }
    }

    pub(super) fn on_applied(&mut self, world: &World, node: NodeId, failures: &mut Failures) {
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        let index = replica.applied().index;
        let digest = replica.applied_digest();
        let recorded = &mut self.facts(index).applied;
        let Some(first) = *recorded else {
            *recorded = Some(digest);
            return;
        };

        self.count(Check::StateMachineSafety);
        self.count(Check::ReplicasAgree);
        if first.entries != digest.entries {
            let seen = format!(
                "{node} and another server have applied different entries up to index {index}"
            );
            failures.push((Check::StateMachineSafety, vec![node], seen));
        } else if first.effects != digest.effects {
            let seen = format!(
                "the entries up to index {index} had another effect on {node} than on another server"
            );
            failures.push((Check::ReplicasAgree, vec![node], seen));
        }
    }

    /// Compares the whole cache with another one after the same entry. This finds state that a
    /// snapshot has lost, before any answer depends on it.
    pub(super) fn compare_caches(&mut self, world: &World, node: NodeId, failures: &mut Failures) {
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        let index = replica.applied().index;
        let digest = replica.cache().digest();
        // Before its first entry, a cache has the settings of its server, so caches may differ.
        if index == Index::ZERO {
            return;
        }
        let recorded = &mut self.facts(index).cache;
        let Some(first) = *recorded else {
            *recorded = Some(digest);
            return;
        };
        self.count(Check::ReplicasAgree);
        if first != digest {
            let seen = format!("after index {index}, the cache of {node} differs from another one");
            failures.push((Check::ReplicasAgree, vec![node], seen));
        }
    }

    pub(super) fn compare_members(&mut self, world: &World, node: NodeId, failures: &mut Failures) {
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        let committed = |index| self.committed(index).map(|entry| entry.term);
        let result = self.members.compare(replica.raft(), committed);
        if result.is_some() {
            self.count(Check::MembersFollowLog);
        }
        let failure = |seen| (Check::MembersFollowLog, vec![node], seen);
        failures.extend(result.and_then(Result::err).map(failure));
    }

    /// Checks a lease after each event of its leader, and all leases after an election.
    pub(super) fn compare_leases(&mut self, world: &World, step: &Step, failures: &mut Failures) {
        let newest = self.leaders.last().map(|(term, node)| (Term(term), *node));
        let is_concerned = |node: &NodeId| may_affect_lease(step, *node);
        for node in world.nodes().iter().map(Node::id).filter(is_concerned) {
            let result = self.leases.compare(world, node, newest);
            if result.is_some() {
                self.count(Check::LeaseExcludes);
            }
            let failure = |wrong: WrongLease| (Check::LeaseExcludes, wrong.nodes, wrong.seen);
            failures.extend(result.and_then(Result::err).map(failure));
        }
    }
}

fn is_leader(world: &World, node: NodeId) -> bool {
    let replica = world.node(node).replica();
    replica.is_some_and(|replica| matches!(replica.raft().role(), Role::Leader(_)))
}

/// Tells whether `node` has acted in this step, or any server has become the leader.
fn may_affect_lease(step: &Step, node: NodeId) -> bool {
    step.events.iter().any(|event| match &event.kind {
        SimEventKind::Replica(flotilla_replica::Event::Raft(
            flotilla_raft::Event::BecameLeader { .. },
        )) => true,
        SimEventKind::Replica(_) => event.place == Place::Node(node),
        _ => false,
    })
}
