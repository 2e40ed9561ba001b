//! Measures how long servers take to catch up with the leader. The playground's drawing, the
//! summary and comparisons all take their times from here.
//!
//! A catch-up begins when a server can take part again and lacks committed entries, or when it
//! begins to receive a snapshot. It goes in rounds, as in section 4.2.1 of the dissertation: each
//! ends when the server has applied what was committed at its start. After a round that is shorter
//! than an election timeout, the server has caught up.

use super::connectivity::{are_linked, working};
use flotilla_raft::{Event as RaftEvent, Standing};
use flotilla_replica::{Event, Replica};
use flotilla_sim::{Node, Place, SimEventKind, Step, World};
use flotilla_types::{Duration, Index, Instant, NodeId};

/// How many entries a server must lack for a catch-up without a snapshot to be worth showing.
const FAR_BEHIND: u64 = 100;

/// The state of each server, in the order of their ids.
#[derive(Clone, Debug, Default)]
pub struct CatchUps(Vec<Server>);

#[derive(Clone, Copy, Debug)]
struct Server {
    /// Whether the server is not working, is cut off from the leader, or is not a member.
    is_out: bool,
    latest: Option<CatchUp>,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct CatchUp {
    pub began: Instant,
    pub ended: Option<Instant>,
    /// Whether it ended because the server dropped out again.
    pub was_interrupted: bool,
    /// How many committed entries the server's log lacked at the beginning.
    pub lacked: u64,
    pub began_empty: bool,
    /// How many snapshots the server has begun to receive. `snapshot_bytes` is the size of the last
    /// one.
    pub snapshots: u64,
    pub snapshot_bytes: u64,
    /// When the current round began. Each snapshot begins a new round.
    pub round_began: Instant,
    /// The index that the server must apply to end the current round.
    round_target: Index,
}

/// Returns the server to catch up with: the leader, or in a recording that lacks it, the follower
/// with the highest commit index.
fn reference_replica(world: &World) -> Option<&Replica> {
    if let Some(leader) = world.leader() {
        return world.node(leader).replica();
    }
    if !world.is_replay() {
        return None;
    }

    world
        .nodes()
        .iter()
        .filter_map(Node::replica)
        .filter(|replica| replica.raft().leader().is_some())
        .max_by_key(|replica| replica.raft().commit())
}

/// Returns the size of the snapshot that `node` begins to receive in this step, if any.
fn new_snapshot(step: &Step, node: NodeId) -> Option<u64> {
    step.events.iter().find_map(|event| match event.kind {
        SimEventKind::Replica(Event::Raft(RaftEvent::SnapshotReceiveStarted { bytes, .. }))
            if event.place == Place::Node(node) =>
        {
            Some(bytes)
        }
        _ => None,
    })
}

impl CatchUps {
    /// Updates each server's catch-up. `world` is the state after the step.
    pub fn observe(&mut self, world: &World, step: &Step) {
        // A server that is added after the first step starts as out, so that its joining begins a
        // catch-up.
        let added = Server {
            is_out: !self.0.is_empty(),
            latest: None,
        };
        self.0.resize(world.nodes().len(), added);

        let leader = reference_replica(world);
        for (node, server) in world.nodes().iter().zip(&mut self.0) {
            let is_served = |leader: &Replica| {
                leader.raft().membership().standing(node.id()) != Standing::NonMember
                    && are_linked(world, leader.id(), node.id())
            };
            match (working(node), leader) {
                (Some(replica), Some(leader)) if is_served(leader) => {
                    server.follow(replica, leader.raft().commit(), step);
                }
                (Some(_), None) => {}
                _ => server.drop_out(step.time),
            }
        }
    }

    /// Returns the latest catch-up of each server.
    pub fn all(&self) -> impl Iterator<Item = (NodeId, &CatchUp)> {
        (self.0.iter().zip(1..))
            .filter_map(|(server, id)| Some((NodeId(id), server.latest.as_ref()?)))
    }
}

impl Server {
    fn open(&mut self) -> Option<&mut CatchUp> {
        self.latest
            .as_mut()
            .filter(|catch_up| catch_up.ended.is_none())
    }

    fn drop_out(&mut self, now: Instant) {
        self.is_out = true;
        if let Some(open) = self.open() {
            open.ended = Some(now);
            open.was_interrupted = true;
        }
    }

    /// Begins, advances or ends this server's catch-up. `commit` is the leader's commit index.
    fn follow(&mut self, replica: &Replica, commit: Index, step: &Step) {
        let now = step.time;
        let applied = replica.applied().index;
        let snapshot = new_snapshot(step, replica.id());
        let was_out = std::mem::take(&mut self.is_out);
        let is_back = was_out && applied < commit;
        if (is_back || snapshot.is_some()) && self.open().is_none() {
            let last = replica.raft().log().last().index;
            self.latest = Some(CatchUp {
                began: now,
                lacked: commit.0.saturating_sub(last.0),
                began_empty: last == Index::ZERO,
                round_began: now,
                round_target: commit,
                ..CatchUp::default()
            });
        }

        let Some(open) = self.open() else { return };
        if let Some(bytes) = snapshot {
            open.snapshots += 1;
            open.snapshot_bytes = bytes;
        } else if applied < open.round_target {
            return;
        } else if applied >= commit
            || now.since(open.round_began) < replica.config().raft.election_timeout_max
        {
            open.ended = Some(now);
        }
        open.round_began = now;
        open.round_target = commit;
    }
}

impl CatchUp {
    pub fn took(&self, now: Instant) -> Duration {
        self.ended.unwrap_or(now).since(self.began)
    }

    pub fn is_large(&self) -> bool {
        self.snapshots > 0 || self.lacked >= FAR_BEHIND
    }
}
