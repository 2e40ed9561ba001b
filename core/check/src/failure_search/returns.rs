//! Checks what may count when a server returns: its vote only once it has caught up, and no answer to a read
//! of its earlier run.

use flotilla_raft::{Message, ReadTag, Role};
use flotilla_replica::internal::Event;
use flotilla_sim::internal::{SimEventKind, Step};
use flotilla_sim::{MessageId, Payload, Place, World};
use flotilla_types::{Address, Index, NodeId, SmallMap};

#[derive(Clone, Debug, Default)]
pub(super) struct Returns {
    /// Answers to the reads of followers that are in flight, with the run of the follower that asked.
    answers: SmallMap<MessageId, u64>,
    /// The runs of followers, by the names that their reads have for them.
    runs: SmallMap<u64, u64>,
    /// How many reads of each follower waited for their answer after its latest step.
    waiting: SmallMap<NodeId, usize>,
}

impl Returns {
    /// Returns what counts wrongly.
    pub(super) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let (mut wrong, mut arrived) = (None, Vec::new());
        for event in &step.events {
            match (event.place, &event.kind) {
                (Place::Node(node), SimEventKind::Sent { message, .. }) => {
                    self.on_sent(world, node, *message)
                }
                (_, SimEventKind::MessageLost { message, .. }) => {
                    self.answers.remove(message);
                }
                (Place::Node(node), SimEventKind::Delivered { message, .. }) => {
                    arrived.push((node, self.answers.remove(message)));
                }
                (
                    _,
                    SimEventKind::Replica(Event::Raft(
                        flotilla_raft::internal::Event::VoteRestored { address, last, .. },
                    )),
                ) => {
                    wrong = wrong.or(lacks_entries(world, *address, *last));
                }
                _ => {}
            }
        }
        // Among other inputs, another one may have ended the read.
        if let [(node, Some(run))] = arrived[..]
            && run < world.node(node).runs()
            && world.current_scenario().network.gather.0 == 0
            && waiting_reads(world, node).is_some_and(|now| Some(&now) < self.waiting.get(&node))
        {
            wrong = Some(format!(
                "{node} takes the answer to a read of its earlier run for a new one"
            ));
        }
        for node in world.nodes() {
            self.waiting
                .insert(node.id(), waiting_reads(world, node.id()).unwrap_or(0));
        }
        wrong
    }

    fn on_sent(&mut self, world: &World, node: NodeId, message: MessageId) {
        let Some(Payload::Peer(envelope)) = world.network().get(message).map(|sent| &sent.payload)
        else {
            return;
        };
        match &envelope.message {
            Message::ReadIndexRequest(request) => {
                let ReadTag { run, .. } = request.read;
                self.runs.insert(run, world.node(node).runs());
            }
            Message::ReadIndexResponse(response) => {
                let run = self.runs.get(&response.read.run);
                self.answers.extend(run.map(|run| (message, *run)));
            }
            _ => {}
        }
    }
}

/// `None` unless it follows a leader. Otherwise its reads have failed for another reason.
fn waiting_reads(world: &World, node: NodeId) -> Option<usize> {
    match world.node(node).replica()?.raft().role() {
        Role::Follower(follower) => follower.leader.map(|_| follower.reads.count()),
        _ => None,
    }
}

/// `last` is the end of the leader's log.
fn lacks_entries(world: &World, address: Address, last: Index) -> Option<String> {
    let raft = world.member(address.node)?.raft();
    let stored = raft.log().last().index;
    let is_behind = last.since(stored) > world.current_scenario().server.raft.promotion_lag;
    (raft.incarnation() == address.incarnation && is_behind).then(|| {
        let node = address.node;
        format!("the vote of {node} counts again, and it has only {stored} of {last} entries")
    })
}
