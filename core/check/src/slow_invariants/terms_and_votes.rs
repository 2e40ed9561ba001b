//! Checks what a server does with a message: it adopts the newest term that it hears of (Raft
//! paper, figure 2: rules for all servers), and for a while after it heard from a leader, it votes
//! for no other server (dissertation, section 4.2.3). Leases rely on that.

use flotilla_raft::{CampaignType, Message};
use flotilla_sim::{MessageId, Payload, Place, SimEventKind, Step, World};
use flotilla_types::{Duration, Incarnation, Instant, NodeId, SmallMap, SmallSet, Term};

#[derive(Clone, Debug, Default)]
pub(crate) struct TermsAndVotes {
    in_flight: SmallMap<MessageId, Sent>,
    /// When each server last heard from the leader of its term.
    heard: SmallMap<NodeId, (Incarnation, Instant)>,
    /// Servers whose clock was set. They can't know how long ago they heard from a leader.
    clock_set: SmallSet<NodeId>,
    /// The number of messages whose term was compared with their receiver's.
    pub(crate) compared: u64,
}

#[derive(Clone, Copy, Debug)]
struct Sent {
    from: NodeId,
    incarnation: Incarnation,
    term: Term,
    purpose: Purpose,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    FromLeader,
    /// A request for a vote or pre-vote. It changes no term while the server hears from a leader,
    /// and one for a pre-vote never does.
    VoteRequest,
    /// A request for a vote in a leadership transfer. The leader gave up its lease before.
    TransferVoteRequest,
    Other,
}

impl Purpose {
    fn of(message: &Message) -> Purpose {
        match message {
            Message::AppendRequest(_) | Message::SnapshotRequest(_) => Purpose::FromLeader,
            Message::VoteRequest(request) if request.campaign == CampaignType::Transfer => {
                Purpose::TransferVoteRequest
            }
            Message::VoteRequest(_) | Message::PreVoteRequest(_) => Purpose::VoteRequest,
            _ => Purpose::Other,
        }
    }
}

/// Tells whether Raft settles the message's term in the step in which it arrives. Consensus never
/// sees a status, a report is valid in any term, and pieces of a snapshot may wait for the disk.
fn is_handled_at_once(world: &World, message: &Message) -> bool {
    let may_wait =
        world.scenario().disk.snapshots_in_files && matches!(message, Message::SnapshotRequest(_));
    !message.is_status() && !message.is_report() && !may_wait
}

impl TermsAndVotes {
    /// Returns which server is wrong.
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let mut arrived = None;
        let mut voted = None;
        for event in &step.events {
            match (event.place, &event.kind) {
                (_, SimEventKind::ClusterRecreated { .. }) => {
                    self.in_flight.clear();
                    self.heard.clear();
                }
                (Place::Node(node), SimEventKind::ClockSet { .. }) => {
                    self.clock_set.insert(node);
                }
                (_, SimEventKind::Sent { message, .. }) => {
                    let sent = world.network().get(*message).map(|sent| &sent.payload);
                    if let Some(Payload::Peer(envelope)) = sent
                        && is_handled_at_once(world, &envelope.message)
                    {
                        let sent = Sent {
                            from: envelope.from,
                            incarnation: envelope.from_incarnation,
                            term: envelope.message.term(),
                            purpose: Purpose::of(&envelope.message),
                        };
                        self.in_flight.insert(*message, sent);
                    }
                }
                (_, SimEventKind::MessageDuplicated { message, copy, .. }) => {
                    let original = self.in_flight.get(message).copied();
                    self.in_flight
                        .extend(original.map(|original| (*copy, original)));
                }
                (_, SimEventKind::MessageLost { message, .. }) => {
                    self.in_flight.remove(message);
                }
                (Place::Node(node), SimEventKind::Delivered { message, .. }) => {
                    let sent = self.in_flight.remove(message);
                    arrived = sent.map(|sent| (node, sent)).or(arrived);
                }
                (
                    _,
                    SimEventKind::Replica(flotilla_replica::Event::Raft(
                        flotilla_raft::Event::VoteGranted { candidate, .. }
                        | flotilla_raft::Event::PreVoteGranted { candidate, .. },
                    )),
                ) => voted = Some(*candidate),
                // `deadlines.rs` bounds the time for which a server that starts ignores messages.
                (
                    _,
                    SimEventKind::Replica(flotilla_replica::Event::Raft(
                        flotilla_raft::Event::IgnoredAtStart { from },
                    )),
                ) => drop(arrived.take_if(|(_, sent): &mut (NodeId, Sent)| sent.from == *from)),
                _ => {}
            }
        }

        if world.scenario().network.gather > Duration::ZERO {
            // Of several messages in one step, it is not known which one a vote answers.
            voted = None;
        }
        let (node, sent) = arrived?;
        let wrong = self.voted_early(world, step.time, node, sent.purpose, voted);
        wrong.or(self.on_delivered(world, step.time, node, sent))
    }

    /// Notes when the server heard from its leader, and reports it if it has not adopted the
    /// message's newer term.
    fn on_delivered(
        &mut self,
        world: &World,
        now: Instant,
        node: NodeId,
        sent: Sent,
    ) -> Option<String> {
        let Sent {
            from, term: heard, ..
        } = sent;
        let raft = |node| Some(world.member(node)?.raft());
        // A server ignores what another one sent before it lost its data.
        let is_current = raft(from).is_some_and(|sender| sender.incarnation() == sent.incarnation);
        if !is_current {
            return None;
        }

        // At the end of a shutdown, a server ignores all messages.
        let receiver = world
            .member(node)
            .filter(|replica| !replica.has_closed_log())?;
        let receiver = receiver.raft();
        if sent.purpose == Purpose::FromLeader && receiver.term() == heard {
            self.heard.insert(node, (receiver.incarnation(), now));
        }
        let must_adopt_term = !matches!(
            sent.purpose,
            Purpose::VoteRequest | Purpose::TransferVoteRequest
        );
        let term = receiver.term();
        self.compared += u64::from(must_adopt_term);
        if must_adopt_term && term < heard {
            return Some(format!(
                "{node} is in term {term}, and hears of term {heard} from {from}"
            ));
        }
        None
    }

    fn voted_early(
        &self,
        world: &World,
        now: Instant,
        node: NodeId,
        purpose: Purpose,
        voted: Option<NodeId>,
    ) -> Option<String> {
        if purpose != Purpose::VoteRequest {
            return None;
        }

        let candidate = voted?;
        let (incarnation, heard) = self.heard.get(&node)?;
        let replica = world.node(node).replica()?;
        let raft = replica.raft();
        let config = &replica.config().raft;
        let comparable = raft.incarnation() == *incarnation && !self.clock_set.contains(&node);
        // Allow for a clock that is fast by the whole drift bound.
        let min_wait_micros =
            config.election_timeout_min.0 * 1_000_000 / (1_000_000 + config.clock_drift_ppm);
        let ago = now.since(*heard);
        if comparable && config.check_quorum && ago.0 < min_wait_micros {
            return Some(format!(
                "{node} votes for {candidate}, and heard from a leader {ago} before"
            ));
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::TermsAndVotes;
    use flotilla_sim::{Scenario, World};
    use flotilla_types::{Instant, NodeId, Term, with_header};
    use std::collections::BTreeSet;
    use std::sync::Arc;

    const CUT_OFF: &str = with_header!(
        "name = \"cut off\"
        end = \"3s\"
        nodes = 3
        actions = [
            { at = \"1s\", do = \"isolate\", node = 1 },
            { at = \"2s\", do = \"heal\" },
        ]"
    );

    /// What is wrong if `change` spoils what is known after each step.
    fn observe(change: impl Fn(&mut TermsAndVotes, Instant)) -> Option<String> {
        let scenario = Scenario::parse(CUT_OFF).expect("well-formed");
        let mut world = World::new(Arc::new(scenario));
        let mut terms = TermsAndVotes::default();
        while let Some(step) = world.step().filter(|step| step.time < Instant(3_000_000)) {
            let wrong = terms.observe(&world, &step);
            if wrong.is_some() {
                return wrong;
            }
            change(&mut terms, step.time);
        }
        None
    }

    #[test]
    fn a_server_must_adopt_a_newer_term() {
        assert_eq!(observe(|_, _| {}), None);
        let later = |terms: &mut TermsAndVotes, _| {
            let sent = terms.in_flight.values_mut();
            sent.for_each(|sent| sent.term = Term(sent.term.0 + 1));
        };
        let wrong = observe(later).expect("no server is in that term");
        assert!(wrong.contains("and hears of term"), "{wrong}");
    }

    /// The slow disk of n2 delays the end of its shutdown.
    #[test]
    fn a_server_must_adopt_a_newer_term_until_the_end_of_its_shutdown() {
        let text = with_header!(
            "name = 'shutdown'\nend = '3s'\nnodes = 3\nactions = [
            { at = '700ms', do = 'transfer_leadership', to = 1 },
            { at = '1s', do = 'slow_disk', node = 2, factor = 100 },
            { at = '1s', do = 'shut_down', node = 2 }]"
        );
        let mut world = World::new(Arc::new(Scenario::parse(text).expect("well-formed")));
        let mut terms = TermsAndVotes::default();

        // Each time, the check is told that a message to n2 has a newer term.
        let mut reported = BTreeSet::new();
        while let Some(step) = world.step().filter(|step| step.time < Instant(3_000_000)) {
            let mut misled = terms.clone();
            (misled.in_flight.values_mut()).for_each(|sent| sent.term = Term(99));
            let wrong = misled.observe(&world, &step);
            assert_eq!(terms.observe(&world, &step), None);

            if wrong.is_some_and(|seen| seen.starts_with("n2 is in term")) {
                let n2 = world.member(NodeId(2)).expect("it has got a message");
                reported.insert((n2.is_shutting_down(), n2.has_closed_log()));
            }
        }
        assert_eq!(reported, [(false, false), (true, false)].into());
    }

    #[test]
    fn a_server_votes_for_no_other_one_while_it_hears_from_a_leader() {
        let recent = |terms: &mut TermsAndVotes, now| {
            terms.heard.values_mut().for_each(|(_, at)| *at = now);
        };
        let wrong = observe(recent).expect("the others elect a new leader");
        assert!(wrong.contains("and heard from a leader"), "{wrong}");
    }
}
