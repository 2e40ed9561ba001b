//! Episodes (lasting faults) in which a server fails partially, while Redis clients write small and
//! large values at every server.
//!
//! Consecutive seeds take the faults in turn, so a few seeds cover them all. The server, the
//! latency and the load are random.

use super::cluster::pairs;
use super::{Episode, FAULTS_END, minority, overload};
use crate::nemesis::pick;
use crate::network::latency::Latency;
use crate::network::{Bandwidth, LinkLimits, Route};
use crate::scenario::{Action, Application, DiskPart, ReadPath, Scenario, TimedAction};
use flotilla_client::ConnectionsConfig;
use flotilla_replica::ClientId;
use flotilla_types::{Duration, Instant, NodeId, Rng};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    /// The server's links pass only small messages, as with a wrong MTU.
    SmallMessages,
    /// The server is throttled, as under a CPU limit of 0.3.
    Throttle,
    Hangs(DiskPart),
    /// The disks of so many followers hang that the other servers are no majority.
    FollowersHang,
    /// The link between two followers is cut both ways.
    FollowersCut,
    /// One direction of one link is cut.
    OneWayCut,
    SmallMessagesOnOneLink,
    /// All servers are far apart, and have the default timeouts.
    Distance,
    /// A fault of the mode `minority`.
    Minority,
}

/// The faults, by seed. Their number is no multiple of 3, because `seed % 3` picks the level, and
/// each fault must meet every level.
const FAULTS: [Fault; 13] = [
    Fault::SmallMessages,
    Fault::Throttle,
    Fault::Hangs(DiskPart::Snapshot),
    Fault::Hangs(DiskPart::Log),
    Fault::Hangs(DiskPart::Reads),
    Fault::FollowersHang,
    Fault::FollowersCut,
    Fault::OneWayCut,
    Fault::SmallMessagesOnOneLink,
    Fault::Distance,
    Fault::Minority,
    Fault::Minority,
    Fault::Minority,
];

/// How many faults at the start of `FAULTS` affect only one server.
const SINGLE_SERVER_FAULTS: usize = 5;

/// When the clients stop writing. The last reads come after all faults are undone.
const WRITES_END: Instant = Instant(FAULTS_END.0 + 1_200_000);

fn fault_of(scenario: &Scenario) -> Fault {
    FAULTS[(scenario.seed % FAULTS.len() as u64) as usize]
}

fn servers_of(scenario: &Scenario) -> Vec<NodeId> {
    Vec::from_iter((1..=scenario.nodes).map(NodeId))
}

fn limit_all_links(scenario: &Scenario, limits: &LinkLimits) -> Vec<Action> {
    let routes = pairs(&servers_of(scenario), Route::Link).into_iter();
    routes
        .map(|route| Action::limit(route, limits.clone()))
        .collect()
}

fn with_latency(millis: u64) -> LinkLimits {
    LinkLimits {
        latency: Some(Latency::Constant(Duration::millis(millis))),
        ..LinkLimits::default()
    }
}

/// Draws a delay between the servers, sets timeouts that suit it, and returns the actions that give
/// it to the links.
pub(super) fn draw_latency(scenario: &mut Scenario, rng: &mut Rng) -> Vec<Action> {
    let delay_ms = match fault_of(scenario) {
        Fault::Distance => 1,
        _ => pick(rng, &[1, 1, 20, 20, 50, 100, 150]).unwrap_or(1),
    };
    let raft = &mut scenario.server.raft;
    raft.election_timeout_min = raft
        .election_timeout_min
        .max(Duration::millis(4 * delay_ms));
    raft.election_timeout_max = raft.election_timeout_min + raft.election_timeout_min;
    raft.transfer_timeout = raft.transfer_timeout.max(raft.election_timeout_max);
    // Clients are close to their own server. Requests to other servers take the links' delay.
    scenario.network.client_latency = Latency::Constant(Duration::micros(100));
    limit_all_links(scenario, &with_latency(delay_ms))
}

/// Starts the writers of a server. One connection writes small values, and one large ones.
pub(super) fn writers(node: NodeId, at: Instant) -> TimedAction {
    let action = run_bulk_writers(node, 2, WRITES_END.since(at), Duration::secs(1));
    TimedAction { at, action }
}

fn run_bulk_writers(node: NodeId, connections: u32, duration: Duration, pause: Duration) -> Action {
    Action::RunApplication {
        client: ClientId(node.0),
        application: Application::Bulk,
        duration,
        connections,
        node: Some(node),
        path: ReadPath::Quorum,
        timeout: ConnectionsConfig::REQUEST_TIMEOUT,
        pause,
        burst: None,
    }
}

/// Causes the seed's fault, and in a cluster of five sometimes a second one.
pub(super) fn inject_faults(episode: &mut Episode) {
    let fault = fault_of(episode.world.scenario());
    if fault != Fault::Distance && episode.chance_percent(20) {
        add_load(episode);
    }
    let node = if episode.chance_percent(65) {
        episode.leader
    } else {
        episode.follower()
    };
    episode.wait_millis(0, 300);
    inject(episode, fault, node);
    let others = episode.others(node);
    let tolerates_two = others.len() >= 4;
    if tolerates_two && fault != Fault::Distance && episode.chance_percent(50) {
        let second_fault = pick(episode.rng, &FAULTS[..SINGLE_SERVER_FAULTS]);
        let second_node = pick(episode.rng, &others);
        if let (Some(fault), Some(node)) = (second_fault, second_node) {
            inject(episode, fault, node);
        }
    }
}

/// Overloads the links or the disks with the writes of one server's clients. One value needs 80 to
/// 160 ms.
fn add_load(episode: &mut Episode) {
    let bandwidth = Bandwidth(episode.rng.between(10, 20) * 100_000);
    if episode.chance_percent(50) {
        overload::limit_disks(episode, bandwidth);
    } else {
        let limits = LinkLimits {
            bandwidth: Some(bandwidth),
            ..episode.world.network().limits(NodeId(1), NodeId(2))
        };
        for action in limit_all_links(episode.world.scenario(), &limits) {
            episode.act(action);
        }
    }
    let servers = episode.servers();
    let node = pick(episode.rng, &servers).unwrap_or(episode.leader);
    let duration = FAULTS_END.since(episode.at);
    episode.act(run_bulk_writers(node, 12, duration, Duration::millis(200)));
}

fn inject(episode: &mut Episode, fault: Fault, node: NodeId) {
    let leader = episode.leader;
    let followers = episode.others(episode.leader);
    // Choose `other` so that its link to `node` has the leader at one end.
    let other = if node == leader {
        episode.follower()
    } else {
        leader
    };

    match fault {
        Fault::SmallMessages | Fault::SmallMessagesOnOneLink => {
            let to = (fault == Fault::SmallMessagesOnOneLink).then_some(other);
            let bytes = pick(episode.rng, &[1_400, 4_000]);
            episode.act(Action::LimitMessages { node, to, bytes });
        }
        Fault::Throttle => {
            let runs = Duration::millis(30);
            let stands = Duration::millis(70);
            episode.act(Action::Throttle { node, runs, stands });
        }
        Fault::Hangs(part) => {
            episode.act(Action::HangDiskPart { node, part });
            if part == DiskPart::Reads {
                // A follower falls behind, and then needs entries that the leader must read from
                // disk.
                let follower = if node == leader { other } else { node };
                episode.act(Action::Kill { node: follower });
                episode.wait_millis(700, 1_200);
                episode.act(Action::Restart { node: follower });
            }
        }
        Fault::FollowersHang => {
            for node in followers.iter().copied().take(followers.len() / 2 + 1) {
                episode.act(Action::HangDisk { node });
            }
        }
        Fault::FollowersCut => {
            for (from, to) in [(followers[0], followers[1]), (followers[1], followers[0])] {
                episode.act(Action::Cut { from, to });
            }
        }
        Fault::OneWayCut => episode.act(Action::Cut {
            from: node,
            to: other,
        }),
        Fault::Distance => move_apart(episode),
        Fault::Minority => minority::fail(episode, node),
    }
}

/// Gives all links a long delay. The servers come close again at the end, or the cluster might
/// never become idle.
fn move_apart(episode: &mut Episode) {
    let delay_ms = episode.rng.between(80, 150);
    delay_all_links(episode, delay_ms);

    episode.at = FAULTS_END - Duration::millis(1);
    delay_all_links(episode, 1);
}

fn delay_all_links(episode: &mut Episode, millis: u64) {
    for action in limit_all_links(episode.world.scenario(), &with_latency(millis)) {
        episode.act(action);
    }
}
