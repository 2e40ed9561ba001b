//! Checks servers that come back. After a loss of data, a server's vote counts only once it has
//! caught up. After a restart, it uses no answer to a read that it began before.

use flotilla_raft::{Message, ReadTag, Role};
use flotilla_replica::Event;
use flotilla_sim::{MessageId, Payload, Place, SimEventKind, Step, World};
use flotilla_types::{Address, Duration, Incarnation, Index, Instant, NodeId, SmallMap};

/// By how many round trips a server may lag when its vote is restored. The leader remembers whether
/// a server kept up for two round trips, and learns that a round trip later.
const ROUND_TRIPS: u64 = 4;
/// How many append times are kept: more entries than any run appends in `ROUND_TRIPS`.
const MAX_APPEND_TIMES: usize = 1_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct RejoinChecker {
    /// Answers to the reads of followers that are in flight, with the run of the follower that
    /// asked.
    answers: SmallMap<MessageId, u64>,
    /// Maps the run in a read's tag to the simulator's count of that follower's starts.
    runs: SmallMap<u64, u64>,
    /// How many reads of each follower waited for their answer after its latest step.
    waiting: SmallMap<NodeId, usize>,
    /// When the leader's log came to end at each of its newest entries.
    appended: SmallMap<Index, Instant>,
    /// The messages in flight to and from servers that have lost data, with their sender and their
    /// time.
    in_flight: SmallMap<MessageId, (NodeId, Instant)>,
    /// The longest that one of them has taken, by the server at either end.
    slowest: SmallMap<NodeId, Duration>,
    /// The number of restored votes, and of answers that arrived after a restart.
    pub(crate) compared: u64,
}

impl RejoinChecker {
    /// Reports a vote or an answer that counts although it should not.
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        self.follow_log(world);
        let mut wrong = None;
        let mut arrived = Vec::new();
        for event in &step.events {
            match (event.place, &event.kind) {
                (Place::Node(node), SimEventKind::Sent { message, .. }) => {
                    self.on_sent(world, node, *message)
                }
                (_, SimEventKind::MessageLost { message, .. }) => {
                    self.answers.remove(message);
                    self.in_flight.remove(message);
                }
                (Place::Node(node), SimEventKind::Delivered { message, .. }) => {
                    arrived.push((node, self.answers.remove(message)));
                    if let Some((from, sent)) = self.in_flight.remove(message) {
                        for end in [from, node] {
                            let slowest = self.slowest.get_or_default(end);
                            *slowest = step.time.since(sent).max(*slowest);
                        }
                    }
                }
                (
                    _,
                    SimEventKind::Replica(Event::Raft(flotilla_raft::Event::VoteRestored {
                        address,
                        last,
                        ..
                    })),
                ) => {
                    self.compared += 1;
                    wrong = wrong.or(self.lacks_entries(world, *address, *last));
                }
                _ => {}
            }
        }

        // Among other inputs, another one may have ended the read.
        if let [(node, Some(run))] = arrived[..]
            && run < world.node(node).runs()
            && world.scenario().network.gather.0 == 0
            && let Some(waiting) = waiting_reads(world, node)
        {
            self.compared += 1;
            if Some(&waiting) < self.waiting.get(&node) {
                wrong = Some(format!(
                    "{node} takes the answer to a read of its earlier run for a new one"
                ));
            }
        }
        for node in world.nodes() {
            self.waiting
                .insert(node.id(), waiting_reads(world, node.id()).unwrap_or(0));
        }
        wrong
    }

    fn follow_log(&mut self, world: &World) {
        let Some(leader) = world
            .leader()
            .and_then(|leader| world.node(leader).replica())
        else {
            return;
        };
        let last = leader.raft().log().last().index;
        if self
            .appended
            .last()
            .is_none_or(|(newest, _)| *newest != last)
        {
            self.appended.split_off(&last);
            self.appended.insert(last, world.now());
        }
        if self.appended.len() > MAX_APPEND_TIMES {
            self.appended.pop_first();
        }
    }

    /// Reports a server whose vote is restored while it is far behind. `last` is the end of the
    /// leader's log. A server may lack a few entries, or those that are still on their way.
    fn lacks_entries(&self, world: &World, address: Address, last: Index) -> Option<String> {
        let node = address.node;
        let promotion_lag = world.largest(|config| config.raft.promotion_lag);
        let heartbeat = world.largest(|config| config.raft.heartbeat_interval);
        let raft = world.member(node)?.raft();
        let stored = raft.log().last().index;
        let (_, appended) = self.appended.range(stored.next()..).next()?;
        let slowest = self.slowest.get(&node).copied().unwrap_or_default();
        let round_trip = slowest + slowest + heartbeat;
        let is_behind = last.since(stored) > promotion_lag
            && world.now().since(*appended).0 > ROUND_TRIPS * round_trip.0;
        if raft.incarnation() == address.incarnation && is_behind {
            return Some(format!(
                "the vote of {node} counts again, and it has only {stored} of {last} entries"
            ));
        }
        None
    }

    fn on_sent(&mut self, world: &World, node: NodeId, message: MessageId) {
        let Some(Payload::Peer(envelope)) = world.network().get(message).map(|sent| &sent.payload)
        else {
            return;
        };
        if envelope.from_incarnation.max(envelope.to_incarnation) > Incarnation::FIRST {
            self.in_flight.insert(message, (node, world.now()));
        }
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

/// Counts the reads that a follower has waiting. Returns `None` if it follows no leader, because
/// its reads then fail for that reason.
fn waiting_reads(world: &World, node: NodeId) -> Option<usize> {
    match world.node(node).replica()?.raft().role() {
        Role::Follower(follower) => follower.leader.map(|_| follower.reads.count()),
        _ => None,
    }
}
