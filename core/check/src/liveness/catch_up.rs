//! Checks that a follower catches up if its link is more than twice as fast as the writes.
//!
//! The check works in rounds. In each, the follower must reach the commit index that the leader had
//! at the round's start, at half the speed of its link or more. So it gains on the writes, unless
//! it needs one snapshot after the other.

use super::health::{Health, Link, times};
use flotilla_raft::{Event as RaftEvent, Raft};
use flotilla_replica::Event;
use flotilla_sim::{SimEventKind, Step, World};
use flotilla_types::{Duration, Index, Instant, NodeId, SmallMap, Term};

/// What an entry needs in a message besides its payload, at most.
const HEADER_BYTES: u64 = 20;
/// The most snapshots that a follower may need in a row. The leader may have begun a newer one
/// before it learned of the follower.
const MAX_SNAPSHOTS: u64 = 2;
/// The time, plus a number of round trips, in which the leader finds out what the follower lacks,
/// and how fast the link is.
const PROBE_TIME: Duration = Duration::secs(1);
const PROBE_ROUND_TRIPS: u64 = 12;

#[derive(Clone, Debug, Default)]
pub(super) struct CatchUp {
    /// The bytes of all entries up to each index, from 1.
    totals: Vec<u64>,
    rounds: SmallMap<NodeId, Round>,
}

#[derive(Clone, Copy, Debug)]
struct Round {
    leader: (NodeId, Term),
    began: Instant,
    /// The follower's last entry when the round began.
    from: Index,
    target: Index,
    /// The size of the largest snapshot that it has needed since.
    snapshot_bytes: u64,
    /// How many snapshots the leader has begun to send, in this round and in those before it that
    /// needed one too.
    snapshots: u64,
}

impl CatchUp {
    pub(super) fn observe(&mut self, step: &Step) {
        for event in &step.events {
            if let SimEventKind::Replica(Event::Raft(RaftEvent::SnapshotSendStarted {
                follower,
                ..
            })) = &event.kind
                && let Some(round) = self.rounds.get_mut(follower)
            {
                round.snapshots += 1;
            }
        }
    }

    /// Returns which follower is too slow.
    pub(super) fn look(&mut self, world: &World, health: &Health) -> Option<String> {
        let leader = health
            .leader
            .filter(|(leader, _)| health.well.contains_key(leader));
        let Some((leader, raft)) =
            leader.and_then(|(id, term)| Some(((id, term), world.node(id).replica()?.raft())))
        else {
            self.rounds.clear();
            return None;
        };

        for index in self.totals.len() as u64 + 1..=raft.log().last().index.0 {
            let payload = raft
                .log()
                .get(Index(index))
                .map_or(0, |entry| entry.payload.len());
            self.totals
                .push(self.total(Index(index)) + payload + HEADER_BYTES);
        }

        let (leader_id, _) = leader;
        let mut followers = raft.membership().members();
        followers.retain(|node| {
            let link = Link::round_trip(world, leader_id, *node);
            *node != leader_id && health.well.contains_key(node) && !link.is_cut && !link.is_lossy
        });
        self.rounds.retain(|node, round| {
            followers.contains(node) && round.leader == leader && round.began >= health.acted_at
        });
        followers
            .into_iter()
            .find_map(|node| self.follow(world, health, leader, raft, node))
    }

    pub(super) fn is_judging(&self, now: Instant, health: &Health) -> bool {
        !self.rounds.is_empty() && now > health.acted_at + PROBE_TIME
    }

    fn total(&self, upto: Index) -> u64 {
        let prefix = &self.totals[..self.totals.len().min(upto.0 as usize)];
        prefix.last().copied().unwrap_or(0)
    }

    fn follow(
        &mut self,
        world: &World,
        health: &Health,
        leader: (NodeId, Term),
        raft: &Raft,
        node: NodeId,
    ) -> Option<String> {
        let (leader_id, _) = leader;
        let now = world.now();
        let last = world.node(node).replica()?.raft().durable_last();

        let new = Round {
            leader,
            began: now,
            from: last,
            target: raft.commit(),
            snapshot_bytes: 0,
            snapshots: 0,
        };
        let mut round = self.rounds.get(&node).copied().unwrap_or(new);
        if let Some(snapshot) = raft.snapshot()
            && last < raft.log().base().index
        {
            round.snapshot_bytes = round.snapshot_bytes.max(snapshot.data.len());
        }

        let time_for = |bytes| transfer_time(world, health, leader_id, node, bytes);
        let written = self
            .total(raft.commit())
            .saturating_sub(self.total(round.target));
        let is_link_fast = times(2, time_for(written)) <= now.since(round.began);

        let first = round.from.max(if round.snapshot_bytes > 0 {
            raft.log().base().index
        } else {
            Index::ZERO
        });
        let lacking = self.total(round.target).saturating_sub(self.total(first));
        let exchange = Link::round_trip(world, leader_id, node).delay + health.longest_sync(node);
        let allowed = PROBE_TIME
            + times(PROBE_ROUND_TRIPS, exchange)
            + times(2, time_for(lacking))
            + times(MAX_SNAPSHOTS + 1, time_for(round.snapshot_bytes));

        let began = round.began;
        let target = round.target;
        let wrong = if last >= target {
            // A follower that can't keep up may need any number of snapshots.
            let snapshots = if is_link_fast && round.snapshot_bytes > 0 {
                round.snapshots
            } else {
                0
            };
            round = Round { snapshots, ..new };
            (snapshots > MAX_SNAPSHOTS)
                .then(|| format!("{node} has needed {snapshots} snapshots in a row"))
        } else if now > began + allowed {
            round = new;
            is_link_fast.then(|| format!("{node} has only {last} of the {target} entries that were committed at {began}, and its link needs at most {allowed}"))
        } else {
            None
        };
        self.rounds.insert(node, round);
        wrong
    }
}

/// Estimates how long it takes to replicate `bytes` to a follower. Besides its bytes, each window
/// takes a round trip and a sync.
fn transfer_time(
    world: &World,
    health: &Health,
    leader: NodeId,
    node: NodeId,
    bytes: u64,
) -> Duration {
    let link = Link::round_trip(world, leader, node);
    let server = &world.scenario().server;
    let raft = &server.raft;
    // A distant follower gets more appends at once: the usual number for each eighth of an election
    // timeout in its round trip.
    let appends = raft.inflight_appends * (8 * link.delay.0 / raft.election_timeout_min.0).max(1);
    let window = (raft.append_bytes * appends).min(raft.inflight_bytes);
    let window = window.min(raft.snapshot_chunk_bytes * raft.snapshot_inflight);
    let sync = health.longest_sync(node);
    link.time_for(bytes)
        + Duration((link.delay + sync).0 * bytes / window)
        + Duration(sync.0 * bytes / server.snapshot.piece_bytes)
}
