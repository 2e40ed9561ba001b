//! Draws the cluster for a run with episodes, which are lasting faults. Its servers have the
//! timeouts of real ones, and its links have real speeds. Only the amounts of data are smaller.

use super::links::Link;
use super::{FAULTS_END, FIRST_EPISODE, Theme, gray_failure};
use crate::nemesis::{IDLE_WITHIN, pick, production};
use crate::network::latency::Latency;
use crate::network::{Bandwidth, LinkLimits, Route};
use crate::scenario::{Action, Distribution, Gaps, ReadPath, Scenario, TimedAction, Workload};
use flotilla_replica::ClientId;
use flotilla_types::{Duration, Instant, Level, NodeId, Rng};

pub(super) const LARGE_WRITERS: u32 = 12;
const CLIENTS_BEGIN: Instant = Instant(300_000);
/// The size of the values that fill the cache, in bytes.
const FILL_VALUE_BYTES: u64 = 16 << 10;

pub(super) fn draw(theme: Theme, seed: u64, level: Level, slow: Link, rng: &mut Rng) -> Scenario {
    let nodes = match theme {
        Theme::Orders => 6,
        Theme::Safeguards | Theme::Wipes => 3,
        Theme::HalfBroken => pick(rng, &[3, 3, 3, 5]).unwrap_or(3),
        _ => pick(rng, &[3, 3, 5]).unwrap_or(3),
    };
    let mut scenario = Scenario::new("", seed, nodes);
    scenario.voters = (theme == Theme::Orders).then_some(3);
    scenario.end = FAULTS_END + IDLE_WITHIN;
    scenario.expect.leader = true;
    scenario.expect.equal = true;

    production::as_real_servers(level, &mut scenario);
    sizes(theme, &mut scenario, rng);
    delays(theme, &mut scenario, rng);
    let links = match theme {
        Theme::HalfBroken => gray_failure::draw_latency(&mut scenario, rng),
        _ => bandwidths(theme, &mut scenario, rng),
    };

    clients(theme, &mut scenario);
    let mut workloads = Vec::from_iter((1..=nodes).map(|client| probing(theme, client, rng)));
    match theme {
        Theme::Minority => workloads.push(writing(nodes + 1, rng.between(10_000, 40_000), rng)),
        Theme::CatchUp | Theme::Interruption | Theme::Wipes => {
            // Writes use less than half of the slow link, and the cache holds what it carries in up
            // to 3 s.
            let rate = slow.bytes_per_second(&scenario);
            workloads.push(writing(
                nodes + 1,
                (rate * rng.between(15, 42) / 100).min(60_000),
                rng,
            ));
            workloads.push(filling(nodes + 2, (rate * rng.between(1, 3)).min(500_000)));
        }
        Theme::Overload | Theme::HalfBroken => workloads.clear(),
        _ => {}
    }

    let start = |workload| TimedAction {
        at: CLIENTS_BEGIN,
        action: Action::Workload(workload),
    };
    let links = links.into_iter().map(|action| TimedAction {
        at: Instant::ZERO,
        action,
    });
    scenario.actions = links.chain(workloads.into_iter().map(start)).collect();
    if theme == Theme::HalfBroken {
        let writers = (1..=nodes).map(|node| gray_failure::writers(NodeId(node), CLIENTS_BEGIN));
        scenario.actions.extend(writers);
    }
    scenario
}

/// Draws the size limits of messages, logs and snapshots.
fn sizes(theme: Theme, scenario: &mut Scenario, rng: &mut Rng) {
    let server = &mut scenario.server;
    let halvings = 2 * rng.below(if theme == Theme::LargeWrites { 2 } else { 3 });
    if halvings > 0 {
        server.raft.append_bytes = 512 << 10 >> halvings;
    }
    server.raft.inflight_bytes >>= halvings;
    server.raft.snapshot_chunk_bytes >>= halvings;
    server.raft.memory_bytes = 16 << 10 << rng.below(6);
    server.storage.segment_bytes = 32 << 10;
    server.snapshot.piece_bytes = 16 << 10 << rng.below(3);

    // With a small log limit, servers take snapshots by themselves. In the other runs, a follower
    // catches up by entries.
    if theme != Theme::Interruption && rng.chance(700_000) {
        server.snapshot.log_bytes = 32 << 10 << rng.below(3);
    }

    match theme {
        // A leader whose disk hangs reaches this limit within seconds, as a real one does under
        // load.
        Theme::Minority => server.raft.uncommitted_bytes = 8 << 10 << rng.below(3),
        // Relative to the data in flight, snapshots are then as rare as on real servers.
        Theme::Overload => server.snapshot.log_bytes = 512 << 10,
        // A leader that stores no snapshot holds its writers within seconds, and a follower soon
        // needs entries from the disk.
        Theme::HalfBroken => {
            server.snapshot.log_bytes = 96 << 10;
            server.raft.memory_bytes = 32 << 10;
        }
        // Expired keys stay for many entries.
        Theme::Safeguards => server.cache.expired_per_entry = 1,
        _ => {}
    }
}

/// Draws the latencies of disks, and of the links between healthy servers.
fn delays(theme: Theme, scenario: &mut Scenario, rng: &mut Rng) {
    let sync = Duration::millis(rng.between(1, 8));
    scenario.disk.sync_latency = match theme {
        Theme::SlowDisks => Latency::Constant(sync),
        Theme::Safeguards => Latency::Constant(Duration::millis(1)),
        _ => Latency::Uniform(Duration::micros(200), sync),
    };
    let network = &mut scenario.network;
    network.gather = Duration::micros(rng.between(50, 1_000));
    let delay = 100 << rng.below(if theme == Theme::Safeguards { 4 } else { 8 });
    network.latency =
        Latency::Uniform(Duration::micros(delay), Duration::micros(delay + delay / 4));
    network.client_latency = network.latency.clone();
}

/// Gives the links between healthy servers a bandwidth. Some runs spread the servers over three
/// sites.
fn bandwidths(theme: Theme, scenario: &mut Scenario, rng: &mut Rng) -> Vec<Action> {
    let megabits = match theme {
        Theme::LargeWrites => rng.between(2, 5),
        _ => 50 << rng.below(5),
    };
    let limits = LinkLimits {
        bandwidth: Some(Bandwidth(megabits * 1_000_000)),
        ..LinkLimits::default()
    };

    let servers = Vec::from_iter((1..=scenario.nodes).map(NodeId));
    let routes = if matches!(theme, Theme::Minority | Theme::CatchUp) && rng.chance(400_000) {
        let names = ["east", "west", "south"].map(String::from);
        let groups = servers
            .chunks(servers.len().div_ceil(3))
            .map(<[NodeId]>::to_vec);
        scenario.sites = names.iter().cloned().zip(groups).collect();
        pairs(&names, Route::Connection)
    } else {
        pairs(&servers, Route::Link)
    };

    routes
        .into_iter()
        .map(|route| Action::limit(route, limits.clone()))
        .collect()
}

pub(super) fn pairs<T: Clone + Ord>(ends: &[T], route: fn(T, T) -> Route) -> Vec<Route> {
    let both = ends
        .iter()
        .flat_map(|one| ends.iter().map(move |other| (one, other)));
    let once = both.filter(|(one, other)| one < other);
    once.map(|(one, other)| route(one.clone(), other.clone()))
        .collect()
}

/// Configures the clients. In most themes, client n goes through server n, with a real server's
/// timeouts.
fn clients(theme: Theme, scenario: &mut Scenario) {
    let clients = &mut scenario.clients;
    clients.count = scenario.nodes
        + if theme == Theme::LargeWrites {
            LARGE_WRITERS
        } else {
            3
        };
    // These themes need direct clients, which can choose the server and the path of a read.
    clients.connections = u32::from(!matches!(
        theme,
        Theme::Leases | Theme::Safeguards | Theme::Overload | Theme::HalfBroken
    ));
    clients.timeout = Duration::secs(1);
    clients.deadline = Duration::secs(20);
    clients.backoff_min = Duration::millis(5);
    clients.backoff_max = Duration::millis(100);
}

/// Returns a workload of a few small requests, which show whether the cluster serves.
fn probing(theme: Theme, client: u32, rng: &mut Rng) -> Workload {
    let is_slow = matches!(theme, Theme::SlowDisks | Theme::Election | Theme::Leases);
    Workload {
        client: Some(ClientId(client)),
        reads_percent: 50,
        path: if theme == Theme::Leases {
            ReadPath::Lease
        } else {
            ReadPath::Quorum
        },
        value_least: 10,
        value_most: 50,
        ..Workload::new(if is_slow { 1 } else { rng.between(2, 5) }, 5)
    }
}

/// Returns a workload that writes `rate` bytes per second.
fn writing(client: u32, rate: u64, rng: &mut Rng) -> Workload {
    let writes = rng.between(4, 10);
    Workload {
        gaps: Gaps::Constant,
        ..writes_of(client, "w", rate / writes, Workload::new(writes, 4))
    }
}

/// Returns a workload that writes `bytes` before the first episode.
fn filling(client: u32, bytes: u64) -> Workload {
    let keys = bytes.div_ceil(FILL_VALUE_BYTES);
    Workload {
        duration: Some(Duration(FIRST_EPISODE.0 / 4)),
        gaps: Gaps::Constant,
        ..writes_of(
            client,
            "fill",
            FILL_VALUE_BYTES,
            Workload::new(2 * keys, keys),
        )
    }
}

/// Makes `workload` write only, with values of this size, one key after the other.
pub(super) fn writes_of(client: u32, prefix: &str, bytes: u64, workload: Workload) -> Workload {
    Workload {
        client: Some(ClientId(client)),
        prefix: prefix.into(),
        distribution: Distribution::Scan,
        reads_percent: 0,
        value_least: bytes,
        value_most: bytes,
        ..workload
    }
}
