//! Checks that the clients of a healthy majority, as `health.rs` defines it, get their answers in
//! time.
//!
//! An *exchange* is the slowest round trip among the majority and the leader, with one value of
//! each client, a sync, and the pauses of a throttled leader. An answer may take 6 exchanges, plus
//! `backoff_max` and `election_timeout_max`.
//!
//! After a fault of the leader, the wait begins to count later. The cluster gets 10 election
//! timeouts, and 5 s more if the leader's disk hangs. The client gets its `timeout` and
//! `backoff_max` for each faulty server, and once more.

use super::health::{Health, Link, times};
use flotilla_replica::ClientId;
use flotilla_sim::{Step, Traffic, World};
use flotilla_types::{Duration, Instant, NodeId, SmallMap, Term};

/// A leader whose disk hangs transfers leadership within this time.
pub(super) const TRANSFERS_WITHIN: Duration = Duration::secs(5);
/// How many election timeouts a cluster gets to elect a leader. Votes may split several times.
const ELECTION_TIMEOUTS: u64 = 10;

#[derive(Clone, Debug, Default)]
pub(super) struct AvailabilityChecker {
    /// Since when each connection of a client's pool has waited for a reply.
    open: SmallMap<(ClientId, u32), Instant>,
    /// The connections whose server has given up a command since the latest look. They count as
    /// having waited from the start.
    failed: Vec<((ClientId, u32), Instant)>,
    /// The leader after the step before, unless it was in the healthy majority.
    faulty_leader: Option<(NodeId, Term)>,
    /// From when on the cluster may need a new leader, and its clients must find that one.
    disturbed_at: Instant,
    /// The longest that an answer may take, since the oldest open request began.
    allowed: Duration,
    /// Whether any client has made a request.
    has_clients: bool,
}

impl AvailabilityChecker {
    pub(super) fn observe(&mut self, world: &World, step: &Step) {
        let pool = world.scenario().clients.pool();
        for event in step
            .traffic()
            .filter(|event| pool.contains(&event.connection))
        {
            let connection = (event.client, event.connection);
            match &event.traffic {
                Traffic::Sent(_) => {
                    self.open.get_or_insert_with(connection, || step.time);
                    self.has_clients = true;
                }
                // A server that gives up has not answered. One that sheds load has, and the check
                // of overload judges that.
                Traffic::Reply(reply) if is_given_up(reply) => {
                    self.open.remove(&connection);
                    self.failed.push((connection, Instant::ZERO));
                }
                Traffic::Reply(_) | Traffic::Closed(_) => drop(self.open.remove(&connection)),
                _ => {}
            }
        }
    }

    /// Returns which client waits for too long.
    pub(super) fn look(&mut self, world: &World, health: &Health) -> Option<String> {
        let now = world.now();
        let faulty = health.faulty_leader();
        let has_lost_faulty = self.faulty_leader.is_some() && self.faulty_leader != faulty;
        let is_hit = health.acted_at >= now && !health.has_healthy_leader();
        self.faulty_leader = faulty;
        if has_lost_faulty || is_hit || health.ordered_at >= now || !is_reliable(world, health) {
            self.disturbed_at = now;
        }

        // Only a client that goes through a server belongs to the majority.
        let open = self
            .open
            .iter()
            .map(|(connection, began)| (*connection, *began));
        let mut waiting = open
            .chain(std::mem::take(&mut self.failed))
            .filter_map(|((client, _), began)| {
                let server = world.server_of(client)?;
                Some((client, server, began, *health.majority.get(&server)?))
            })
            .peekable();
        if waiting.peek().is_none() {
            self.allowed = Duration::ZERO;
            return None;
        }
        self.allowed = self.allowed.max(answer_time(world, health));
        waiting.find_map(|(client, server, began, joined)| {
            let due = began.max(self.owed_from(world, health, joined)) + self.allowed;
            if now > due {
                let majority = flotilla_types::words::list(health.majority.keys());
                return Some(format!(
                    "{client} at {server} has waited since {began}, and {majority} are \
                     healthy. Its answer was due at {due}"
                ));
            }
            None
        })
    }

    /// Returns from when on a server owes answers, if it has `joined` the healthy majority then.
    fn owed_from(&self, world: &World, health: &Health, joined: Instant) -> Instant {
        self.disturbed_at.max(health.majority_since).max(joined) + recovery_time(world, health)
    }

    pub(super) fn is_judging(&self, world: &World, health: &Health) -> bool {
        let first = health.majority.values().min();
        self.has_clients
            && first.is_some_and(|joined| {
                world.now() > self.owed_from(world, health, *joined) + self.allowed
            })
    }
}

fn is_given_up(reply: &[u8]) -> bool {
    let is_shed = reply[1..].starts_with(flotilla_client::OVERLOADED.as_bytes());
    reply.starts_with(b"-UNCERTAIN") || (reply.starts_with(b"-CLUSTERDOWN") && !is_shed)
}

/// Tells whether answers can be demanded under the current leader. One outside the healthy majority
/// may stay, and is excused if it loses messages or reaches only part of that majority.
fn is_reliable(world: &World, health: &Health) -> bool {
    let Some((leader, _)) = health.faulty_leader() else {
        return true;
    };
    let links = || {
        health
            .majority
            .keys()
            .map(|node| Link::round_trip(world, leader, *node))
    };
    links().all(|link| link.is_cut) || links().all(|link| !link.is_cut && !link.is_lossy)
}

/// The majority, and the leader.
fn serving(health: &Health) -> impl Iterator<Item = NodeId> {
    health
        .majority
        .keys()
        .copied()
        .chain(health.leader.map(|(leader, _)| leader))
}

/// Returns the slowest exchange of two servers: a round trip with the data of all open requests, a
/// sync, and one throttling pause of each.
fn exchange(world: &World, health: &Health) -> Duration {
    let throttle_pause = |node| {
        world
            .node(node)
            .throttle()
            .map_or(Duration::ZERO, |throttle| throttle.stands)
    };
    let of_pair = |(one, other)| {
        let link = Link::round_trip(world, one, other);
        link.delay
            + link.time_for(health.load)
            + health.longest_sync(one)
            + throttle_pause(one)
            + throttle_pause(other)
    };
    let pairs = serving(health).flat_map(|one| serving(health).map(move |other| (one, other)));
    pairs
        .filter(|(one, other)| one != other)
        .map(of_pair)
        .max()
        .unwrap_or_default()
}

/// Returns how long an answer may take. A request opens a session and then writes. Each of the two
/// takes three exchanges: to the leader, for the previous append, and for its own. The client may
/// also back off once, and wait for a heartbeat.
fn answer_time(world: &World, health: &Health) -> Duration {
    let scenario = world.scenario();
    times(6, exchange(world, health))
        + scenario.clients.backoff_max
        + scenario.server.raft.election_timeout_max
}

/// Returns the time allowed after a fault of the leader: the majority elects a leader, and a client
/// asks each faulty server in vain, and one more.
fn recovery_time(world: &World, health: &Health) -> Duration {
    let scenario = world.scenario();
    let hangs = health
        .leader
        .is_some_and(|(leader, _)| world.node(leader).device().hangs());
    let faulty = world.nodes().len() - health.majority.len();
    times(ELECTION_TIMEOUTS, scenario.server.raft.election_timeout_max)
        + times(
            faulty as u64 + 1,
            scenario.clients.timeout + scenario.clients.backoff_max,
        )
        + times(hangs.into(), TRANSFERS_WITHIN)
}
