//! What the simulator knows: which servers and links are healthy, and since when.
//!
//! A *healthy majority* consists of voters that run without pauses, whose disks hang in no part,
//! and whose links to each other lose nothing and pass messages of any size. Over such a link, a
//! heartbeat behind the largest entry is answered within `election_timeout_min`.

use flotilla_raft::Membership;
use flotilla_sim::{
    Action, Address, Application, Bandwidth, Cause, DiskPart, Latency, Node, Scenario, Step, World,
};
use flotilla_types::{Duration, Instant, NodeId, SmallMap, SmallSet, Term};
use std::sync::Arc;

/// An upper bound for the size of an entry without its values.
const HEADER_BYTES: u64 = 400;

/// How long a transfer excuses the cluster while it gets no closer to its end. A leader stops
/// prolonging one after a stall of 2 s, and then has up to five timeouts of 300 ms left.
const MAX_TRANSFER_STALL: Duration = Duration::millis(3_500);

#[derive(Clone, Debug, Default)]
pub(super) struct Health {
    /// The size of the largest entry that the scenario's workloads can make, in bytes.
    pub largest_entry: u64,
    /// The most that all clients together wait for, in bytes.
    pub load: u64,
    /// Since when each server has been [well](is_well).
    pub well: SmallMap<NodeId, Instant>,
    /// Voters that are well and have [fast links](Health::are_close) to each other, and since when.
    /// Empty unless they are a majority. It has the leader if it can.
    pub majority: SmallMap<NodeId, Instant>,
    /// Since when the present members of `majority` have been a majority.
    pub majority_since: Instant,
    pub leader: Option<(NodeId, Term)>,
    /// The time of the latest action other than a request. An action that sets a clock back lasts
    /// until the clock has caught up.
    pub acted_at: Instant,
    /// The time of the latest action that may rightly depose a healthy leader.
    pub ordered_at: Instant,
    /// The transfer that an action has ordered, while it excuses the cluster.
    transfer: Option<Transfer>,
    /// The servers whose log has worked while their snapshot hung. Their logs may outgrow the
    /// bound, because only a leader can hold writes back.
    pub hung_snapshots: SmallSet<NodeId>,
    syncs: SmallMap<NodeId, LongestSync>,
}

#[derive(Clone, Copy, Debug, Default)]
struct LongestSync {
    duration: Duration,
    /// When the last sync of that duration ends.
    ends_at: Instant,
}

/// A leadership transfer, which first waits for the writes before it.
#[derive(Clone, Copy, Debug)]
struct Transfer {
    /// The fewest entries that it has had to wait for. `None` until the leader has begun it.
    uncommitted: Option<u64>,
    /// When it was ordered, or `uncommitted` last fell.
    advanced_at: Instant,
}

/// One direction between two servers.
#[derive(Clone, Copy, Debug)]
pub(super) struct Link {
    /// The longest delay of a message.
    pub delay: Duration,
    /// The link's bandwidth, or its share if the servers of a site share it.
    bandwidth: Option<Bandwidth>,
    /// Whether it loses messages at random, or the large ones.
    pub is_lossy: bool,
    pub is_cut: bool,
}

impl Link {
    pub(super) fn of(world: &World, from: NodeId, to: NodeId) -> Link {
        let scenario = world.scenario();
        let limits = world.network().limits(from, to);
        let sites = scenario
            .sites
            .values()
            .filter(|site| site.contains(&from) || site.contains(&to));
        let sharing = sites.map(Vec::len).max().unwrap_or(1) as u64;
        Link {
            delay: longest(limits.latency.as_ref().unwrap_or(&scenario.network.latency))
                + scenario.network.gather,
            bandwidth: limits.bandwidth.map(|whole| Bandwidth(whole.0 / sharing)),
            is_lossy: limits.loss_ppm.unwrap_or(scenario.network.loss_ppm) > 0
                || world.network().message_limit(from, to).is_some(),
            is_cut: world
                .network()
                .is_cut(Address::Node(from), Address::Node(to)),
        }
    }

    /// Combines both directions, with the bandwidth of the slower one.
    pub(super) fn round_trip(world: &World, one: NodeId, other: NodeId) -> Link {
        let there = Link::of(world, one, other);
        let back = Link::of(world, other, one);
        Link {
            delay: there.delay + back.delay,
            bandwidth: there.bandwidth.into_iter().chain(back.bandwidth).min(),
            is_lossy: there.is_lossy || back.is_lossy,
            is_cut: there.is_cut || back.is_cut,
        }
    }

    /// Returns how long the link takes to transmit `bytes`, without its delay.
    pub(super) fn time_for(self, bytes: u64) -> Duration {
        Duration::micros(self.bandwidth.map_or(0, |rate| bytes * 8_000_000 / rate.0))
    }
}

fn longest(latency: &Latency) -> Duration {
    match latency {
        Latency::Constant(most) | Latency::Uniform(_, most) => *most,
        Latency::LongTail { p99, .. } => *p99 + *p99,
    }
}

pub(super) fn times(factor: u64, span: Duration) -> Duration {
    Duration(factor * span.0)
}

/// Whether the server has just started and waits for reports, so that it acts as if it were still
/// down. `deadlines.rs` checks that this lasts no longer than the settings say.
pub(super) fn awaits_reports(node: &Node) -> bool {
    node.replica()
        .is_some_and(|replica| replica.raft().awaits_reports())
}

/// Whether its process runs without a pause, and takes part in Raft.
pub(super) fn runs_freely(node: &Node) -> bool {
    let queue = node.input_queue();
    node.replica().is_some()
        && !queue.stands_still()
        && queue.slowness() == 1
        && node.throttle().is_none()
        && !awaits_reports(node)
}

/// Tells whether a server runs freely and no part of its disk hangs. The disk may be slow.
fn is_well(node: &Node) -> bool {
    runs_freely(node) && !node.device().hangs_anywhere()
}

/// Returns the committed membership and the latest one, both of the running server with the highest
/// commit index.
pub(super) fn memberships(world: &World) -> Option<[&Arc<Membership>; 2]> {
    let running = world.nodes().iter().filter_map(Node::replica);
    let raft = running
        .map(|replica| replica.raft())
        .max_by_key(|raft| (raft.commit(), raft.log().last()))?;
    Some([raft.membership_at(raft.commit()), raft.membership()])
}

/// Whether these servers run, have their votes, and are more than half of the old voters and of the
/// new ones.
pub(super) fn are_majority(world: &World, has: impl Fn(NodeId) -> bool) -> bool {
    memberships(world).is_some_and(|both| {
        both.iter().all(|members| {
            let is_enough = |voters: &Vec<NodeId>| {
                let counted = voters
                    .iter()
                    .filter(|voter| has(**voter) && has_vote(world, members, **voter));
                2 * counted.count() > voters.len()
            };
            is_enough(&members.voters)
                && (members.outgoing.is_empty() || is_enough(&members.outgoing))
        })
    })
}

pub(super) fn has_vote(world: &World, members: &Membership, node: NodeId) -> bool {
    world.node(node).replica().is_some_and(|replica| {
        let incarnation = replica.raft().incarnation();
        members.counts(flotilla_types::Address { node, incarnation })
    })
}

/// Makes `servers` the servers in `since`. New ones get the time `now`, and the others keep theirs.
fn update(since: &mut SmallMap<NodeId, Instant>, servers: &[NodeId], now: Instant) {
    since.retain(|node, _| servers.contains(node));
    for node in servers {
        since.get_or_insert_with(*node, || now);
    }
}

impl Health {
    pub(super) fn of(scenario: &Scenario) -> Health {
        let mut health = Health::default();
        health.add_load(scenario, 0);
        health
    }

    fn add_load(&mut self, scenario: &Scenario, value_bytes: u64) {
        let at_once = u64::from(scenario.clients.connections.max(1));
        self.largest_entry = self
            .largest_entry
            .max(at_once * (value_bytes + HEADER_BYTES));
        self.load = u64::from(scenario.clients.count) * self.largest_entry;
    }

    pub(super) fn observe(&mut self, world: &World, step: &Step) {
        let now = step.time;
        if let Cause::Action(action) = &step.cause {
            match &**action {
                Action::Workload(workload) => self.add_load(world.scenario(), workload.value_most),
                Action::RunApplication { connections, .. } => {
                    let bytes = u64::from(*connections) * Application::BULK_BYTES;
                    self.add_load(world.scenario(), bytes);
                }
                Action::Ask { .. }
                | Action::Send { .. }
                | Action::Connect { .. }
                | Action::Close { .. }
                | Action::StopWorkload { .. } => {}
                Action::TransferLeadership { .. } => {
                    self.transfer = Some(Transfer {
                        uncommitted: None,
                        advanced_at: now,
                    });
                    self.disturb_until(now);
                }
                // A clock that goes back delays the server's timers by as much, unless an input
                // comes first.
                Action::JumpClock { back, .. } => {
                    self.disturb_until(now + back.unwrap_or_default())
                }
                _ => self.acted_at = self.acted_at.max(now),
            }
        }
    }

    fn disturb_until(&mut self, end: Instant) {
        self.acted_at = self.acted_at.max(end);
        self.ordered_at = self.ordered_at.max(end);
    }

    /// Excuses the cluster during an ordered transfer, but only while that gets closer to its end.
    fn follow_transfer(&mut self, world: &World) {
        let Some(mut transfer) = self.transfer.take() else {
            return;
        };
        let now = world.now();
        let running = world.nodes().iter().filter_map(Node::replica);
        let mut rafts = running.map(|replica| replica.raft());
        if let Some(raft) = rafts.find(|raft| raft.handing_over_to().is_some()) {
            let uncommitted = raft.log().last().index.since(raft.commit());
            if transfer
                .uncommitted
                .is_none_or(|before| uncommitted < before)
            {
                transfer.uncommitted = Some(uncommitted);
                transfer.advanced_at = now;
            }
            if now <= transfer.advanced_at + MAX_TRANSFER_STALL {
                self.disturb_until(now);
            }
        }

        // The order may still wait among the leader's inputs, so keep watching for a transfer until
        // its timeout.
        if now <= self.ordered_at + world.scenario().server.raft.transfer_timeout {
            self.transfer = Some(transfer);
        }
    }

    pub(super) fn look(&mut self, world: &World) {
        let now = world.now();
        let leader = world.leader();
        self.leader = leader.and_then(|id| Some((id, world.node(id).replica()?.term())));
        self.follow_transfer(world);

        let well = Vec::from_iter(
            world
                .nodes()
                .iter()
                .filter(|node| is_well(node))
                .map(Node::id),
        );
        update(&mut self.well, &well, now);
        let usual = longest(&world.scenario().disk.sync_latency);
        for node in world.nodes() {
            let device = node.device();
            let writing = device
                .bandwidth()
                .map(|bandwidth| bandwidth.time_for(self.largest_entry));
            let sync = times(device.slowness().into(), usual) + writing.unwrap_or_default();
            if device.hangs_in(DiskPart::Snapshot) && !device.hangs_in(DiskPart::Log) {
                self.hung_snapshots.insert(node.id());
            }
            let longest_sync = self.syncs.get_or_default(node.id());
            let raft = node.replica().map(|replica| replica.raft());
            let is_idle = raft.is_none_or(|raft| raft.durable_last() >= raft.log().last().index);
            if sync >= longest_sync.duration || (now > longest_sync.ends_at && is_idle) {
                longest_sync.duration = sync;
                longest_sync.ends_at = now + sync;
            }
        }

        let members = memberships(world);
        let votes = |node: &NodeId| {
            members.is_some_and(|both| both.iter().all(|members| has_vote(world, members, *node)))
        };
        let voters = Vec::from_iter(well.into_iter().filter(votes));
        let firsts = leader
            .filter(|leader| voters.contains(leader))
            .into_iter()
            .chain(voters.clone());
        let mut groups = firsts.map(|first| self.group(world, first, &voters));
        let majority = groups.find(|group| are_majority(world, |node| group.contains(&node)));
        update(&mut self.majority, &majority.unwrap_or_default(), now);
        let was_majority = |at: &Instant| {
            are_majority(world, |node| {
                self.majority.get(&node).is_some_and(|joined| joined <= at)
            })
        };
        self.majority_since = self
            .majority
            .values()
            .copied()
            .filter(was_majority)
            .min()
            .unwrap_or(now);
    }

    /// Gathers voters that are all close to each other, greedily, beginning with `first`.
    fn group(&self, world: &World, first: NodeId, voters: &[NodeId]) -> Vec<NodeId> {
        let mut group = vec![first];
        for node in voters.iter().filter(|node| **node != first) {
            if group
                .iter()
                .all(|other| self.are_close(world, *node, *other))
            {
                group.push(*node);
            }
        }
        group
    }

    /// Whether a heartbeat that waits for the largest entry is answered within the shortest
    /// election timeout.
    pub(super) fn are_close(&self, world: &World, one: NodeId, other: NodeId) -> bool {
        let link = Link::round_trip(world, one, other);
        let raft = &world.scenario().server.raft;
        let answered = raft.heartbeat_interval + link.time_for(self.largest_entry) + link.delay;
        !link.is_cut && !link.is_lossy && answered < raft.election_timeout_min
    }

    /// Returns how long a sync of this server may take, including one that began before its disk
    /// became faster.
    pub(super) fn longest_sync(&self, node: NodeId) -> Duration {
        self.syncs
            .get(&node)
            .map_or(Duration::ZERO, |sync| sync.duration)
    }

    /// Returns the leader if it is outside the healthy majority.
    pub(super) fn faulty_leader(&self) -> Option<(NodeId, Term)> {
        self.leader
            .filter(|(leader, _)| !self.majority.contains_key(leader))
    }

    pub(super) fn has_healthy_leader(&self) -> bool {
        self.leader
            .is_some_and(|(leader, _)| self.majority.contains_key(&leader))
    }
}
