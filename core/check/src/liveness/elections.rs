//! Checks that a healthy leader stays, that a leader whose disk hangs hands over, and that a
//! running majority elects a leader. `health.rs` defines what is healthy.

use super::availability::TRANSFERS_WITHIN;
use super::health::{Health, Link, are_majority, awaits_reports, runs_freely, times};
use flotilla_raft::Role;
use flotilla_sim::{DiskPart, Latency, Node, World};
use flotilla_types::{Duration, Instant, NodeId, SmallMap, SmallSet, Term};

/// How many election timeouts of running time a majority gets to elect a leader. Throttled servers
/// answer late, so more elections fail than otherwise.
const ELECTION_TIMEOUTS: u64 = 12;
/// The time allowed for the election that a leadership transfer starts.
const TRANSFER_ELECTION_TIME: Duration = Duration::millis(500);
/// How long after its fault a follower's stall may still justify a leadership transfer. The
/// follower reconnects within 1 s. The leader reads its last report of the stall within 500 ms, and
/// acts on that at its next check.
const STALL_GRACE: Duration = Duration::millis(1_750);

#[derive(Clone, Debug, Default)]
pub(super) struct Elections {
    /// A leader that must stay once it has settled.
    healthy: Option<Leadership>,
    /// The followers for whose sake a healthy leader has handed over since the latest action.
    tried_for: SmallSet<NodeId>,
    /// When each follower last had a fault that may stall its work.
    stalled_at: SmallMap<NodeId, Instant>,
    /// Since when the leader has lacked an entry that a healthy majority has stored.
    overtaken: Option<Instant>,
    /// Since when a majority could have elected a leader.
    leaderless: Option<Instant>,
}

#[derive(Clone, Copy, Debug)]
struct Leadership {
    leader: NodeId,
    term: Term,
    since: Instant,
}

impl Elections {
    /// Reports a change of leader that is needless or overdue.
    pub(super) fn look(&mut self, world: &World, health: &Health) -> Option<String> {
        let needless_change = self.needless_change(world, health);
        needless_change
            .or(self.hanging_leader(world, health))
            .or(self.missing_leader(world, health))
    }

    /// Tells whether the leader must stay, or the time for a change of leader is running.
    pub(super) fn is_judging(&self, world: &World, health: &Health) -> bool {
        let must_stay = self
            .healthy
            .is_some_and(|Leadership { leader, since, .. }| {
                may_stay(world, health, leader)
                    && has_settled(world, health, since)
                    && self.untried_follower(world, leader).is_none()
            });
        let must_change = self.overtaken.or(self.leaderless).is_some();
        must_stay || (must_change && health.acted_at < world.now())
    }

    fn needless_change(&mut self, world: &World, health: &Health) -> Option<String> {
        let now = world.now();
        if health.acted_at >= now {
            self.tried_for = SmallSet::new();
        }
        if let Some(Leadership { leader, .. }) = self.healthy {
            self.note_stalls(world, leader);
        }

        if let Some(Leadership {
            leader,
            term,
            since,
        }) = self.healthy
            && may_stay(world, health, leader)
        {
            if has_settled(world, health, since)
                && health.leader != Some((leader, term))
                && !self.use_stall_excuse(world, leader)
            {
                return Some(format!(
                    "{leader} has led a healthy majority since {since}, and its term {term} ends"
                ));
            }
            // Excuse a hand-over for a stalled follower as soon as it begins, because the stall may
            // no longer count when it ends.
            let own = world.node(leader).replica();
            if has_settled(world, health, since)
                && own.is_some_and(|replica| replica.raft().handing_over_to().is_some())
                && self.use_stall_excuse(world, leader)
            {
                self.healthy = None;
                return None;
            }
            // A server that already has a higher term may still depose the leader, so the time to
            // settle starts again while there is one.
            let is_newest = world
                .nodes()
                .iter()
                .filter_map(Node::replica)
                .all(|replica| replica.term() <= term);
            if health.leader == Some((leader, term))
                && (is_newest || has_settled(world, health, since))
            {
                return None;
            }
        }

        self.healthy = health.leader.map(|(leader, term)| Leadership {
            leader,
            term,
            since: now,
        });
        None
    }

    /// Notes the followers whose disks work, but whose links or processes may stall their work.
    fn note_stalls(&mut self, world: &World, leader: NodeId) {
        let may_stall = |node: &&Node| {
            let link = Link::round_trip(world, leader, node.id());
            node.id() != leader
                && node.replica().is_some()
                && !node.device().hangs_in(DiskPart::Log)
                && (link.is_cut || link.is_lossy || !runs_freely(node))
        };
        for node in world.nodes().iter().filter(may_stall) {
            self.stalled_at.insert(node.id(), world.now());
        }
    }

    /// Tells whether a recently stalled follower excuses a change of leader, which each does once.
    /// The stall may be the follower's fault or the leader's, and one hand-over shows which.
    fn use_stall_excuse(&mut self, world: &World, leader: NodeId) -> bool {
        let follower = self.untried_follower(world, leader);
        follower.is_some_and(|node| self.tried_for.insert(node))
    }

    fn untried_follower(&self, world: &World, leader: NodeId) -> Option<NodeId> {
        let found = self.stalled_at.iter().find(|(node, at)| {
            **node != leader && world.now() <= **at + STALL_GRACE && !self.tried_for.contains(node)
        });
        found.map(|(node, _)| *node)
    }

    /// Reports a leader that stays although its disk hangs.
    fn hanging_leader(&mut self, world: &World, health: &Health) -> Option<String> {
        let stored = |node| {
            world
                .node(node)
                .replica()
                .map(|replica| replica.raft().durable_last())
        };
        let leader = health.leader.map(|(leader, _)| leader).filter(|leader| {
            let reaches = |node: NodeId| {
                let link = Link::round_trip(world, *leader, node);
                health.majority.contains_key(&node) && !link.is_cut && !link.is_lossy
            };
            world.node(*leader).device().hangs_in(DiskPart::Log)
                && are_majority(world, |node| {
                    reaches(node) && stored(node) > stored(*leader)
                })
        });
        self.overtaken = leader.map(|_| self.overtaken.unwrap_or(world.now()));
        let (leader, since) = leader.zip(self.overtaken)?;

        // A leader waits three election timeouts before it hands over, and distant servers have
        // long ones. So allow at least twice that time.
        let timeout = world.scenario().server.raft.election_timeout_max;
        let allowed = TRANSFERS_WITHIN.max(times(6, timeout)) + TRANSFER_ELECTION_TIME;
        if world.now() > since.max(health.acted_at) + allowed {
            return Some(format!(
                "{leader} still leads, and since {since} a majority has stored what \
                 its disk has not"
            ));
        }
        None
    }

    /// Reports a majority that elects no leader in time.
    fn missing_leader(&mut self, world: &World, health: &Health) -> Option<String> {
        let is_able = |node: &&Node| can_elect(world, health, node);
        let leads = |node: &Node| {
            node.replica()
                .is_some_and(|replica| matches!(replica.raft().role(), Role::Leader(_)))
        };
        let able = Vec::from_iter(world.nodes().iter().filter(is_able));
        let is_close = |one: &&Node| {
            able.iter().all(|other| {
                one.id() == other.id() || health.are_close(world, one.id(), other.id())
            })
        };

        let could_elect = !able.iter().copied().any(leads)
            && able.iter().all(is_close)
            && are_majority(world, |node| able.iter().any(|server| server.id() == node))
            && world
                .nodes()
                .iter()
                .all(|node| !leads(node) || node.input_queue().is_paused());
        self.leaderless = could_elect.then(|| self.leaderless.unwrap_or(world.now()));
        let since = self.leaderless?.max(health.acted_at);

        let allowed = able
            .iter()
            .map(|node| election_time(world, health, node))
            .max()?;
        if world.now() > since + allowed {
            return Some(format!(
                "a majority has run since {since}, and has elected no leader"
            ));
        }
        None
    }
}

/// Tells whether a server can take part in an election. A throttled one can, if it runs for two
/// heartbeats at a time.
fn can_elect(world: &World, health: &Health, node: &Node) -> bool {
    let Some(throttle) = node.throttle() else {
        return health.well.contains_key(&node.id());
    };

    let raft = &world.scenario().server.raft;
    let is_paused = node.input_queue().is_paused() && !node.input_queue().is_paused_by_throttle();
    node.replica().is_some()
        && !node.device().hangs_anywhere()
        && !is_paused
        && !awaits_reports(node)
        && throttle.runs >= times(2, raft.heartbeat_interval)
}

/// Returns how long a server may need to elect a leader, including its throttling pauses.
fn election_time(world: &World, health: &Health, node: &Node) -> Duration {
    let timeout = world.scenario().server.raft.election_timeout_max;
    let running = times(ELECTION_TIMEOUTS, timeout + health.longest_sync(node.id()));
    match node.throttle() {
        Some(throttle) => {
            Duration(running.0 * (throttle.runs + throttle.stands).0 / throttle.runs.0)
        }
        None => running,
    }
}

/// Tells whether a server that has led `since` then has had time to settle. Before that, messages
/// of the election before, or of a transfer, may still arrive and depose it.
fn has_settled(world: &World, health: &Health, since: Instant) -> bool {
    let raft = &world.scenario().server.raft;
    let settling = times(2, raft.election_timeout_max + raft.transfer_timeout);
    since.max(health.majority_since).max(health.ordered_at) + settling < world.now()
}

/// Whether this server is in the healthy majority, and no other one has a faster disk by more than
/// an election timeout.
fn may_stay(world: &World, health: &Health, leader: NodeId) -> bool {
    let scenario = world.scenario();
    let own = health.longest_sync(leader);
    let is_even = matches!(scenario.disk.sync_latency, Latency::Constant(_))
        && world
            .nodes()
            .iter()
            .all(|node| own <= health.longest_sync(node.id()));
    let raft = &scenario.server.raft;
    health.majority.contains_key(&leader)
        && (own < raft.election_timeout_min || is_even)
        && raft.pre_vote
        && raft.check_quorum
}
