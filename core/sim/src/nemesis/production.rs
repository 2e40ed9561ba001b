//! Draws the settings of a run whose servers are like real ones, and the clients that run Redis
//! applications. Each server has one such client.

use super::{FaultKind, RunMode, pick};
use crate::connections::WAITERS;
use crate::network::latency::Latency;
use crate::scenario::{Action, Application, ReadPath, Scenario, TimedAction};
use flotilla_cache::{EvictionPolicy, PolicyKind};
use flotilla_client::ConnectionsConfig;
use flotilla_replica::{CacheOverrides, ClientId, Config};
use flotilla_types::{Duration, Instant, Level, NodeId, Rng};

/// How much longer applications run than faults last, so that their last reads come after all
/// faults are undone.
const AFTER_FAULTS: Duration = Duration::millis(1_200);
/// The same for `wakeups`: long enough for a check to tell a missed wakeup from a late one.
const WAKEUPS_AFTER_FAULTS: Duration = Duration::secs(15);
const APPLICATIONS_BEGIN: Instant = Instant(300_000);

/// How the applications of a run use the cluster.
pub(super) struct Usage {
    pub(super) path: ReadPath,
    pub(super) faults_last: Duration,
    /// A factor for the pauses between pipelines.
    pub(super) slowness: u64,
}

pub(super) fn as_real_servers(level: Level, scenario: &mut Scenario) {
    scenario.server = Config::for_servers();
    scenario.server.level = level;
    let overrides = CacheOverrides::for_servers();
    scenario.server.cache = overrides.of_new_cluster(&scenario.server.cache).config;
    scenario.overrides.in_every_cluster = overrides.in_every_cluster;
    scenario.disk.snapshots_in_files = true;
}

/// Draws the settings. A run changes few of the real server's, if any.
pub(super) fn settings(mode: RunMode, kinds: &[FaultKind], scenario: &mut Scenario, rng: &mut Rng) {
    let digest = scenario.server.digest.clone();
    as_real_servers(scenario.server.level, scenario);
    scenario.server.digest = digest;
    if mode.has_workloads() {
        scenario.clients.count = rng.between(1, 3) as u32;
    }
    scenario.disk.sync_latency =
        Latency::Uniform(Duration::micros(200), Duration::millis(rng.between(1, 8)));
    let network = &mut scenario.network;
    network.gather = Duration::micros(rng.between(50, 1_000));
    network.latency = Latency::Uniform(Duration::micros(100), Duration::millis(rng.between(1, 5)));
    network.client_latency = network.latency.clone();
    if mode.row().is_lossy && rng.chance(500_000) {
        network.loss_ppm = pick(rng, &[2_000, 10_000, 30_000]).unwrap_or(0);
        network.duplication_ppm = pick(rng, &[0, 50_000]).unwrap_or(0);
        network.reordering_ppm = pick(rng, &[0, 100_000]).unwrap_or(0);
    }

    let server = &mut scenario.server;
    let has_snapshots = kinds.contains(&FaultKind::NewerSnapshot) || rng.chance(600_000);
    if has_snapshots {
        server.snapshot.entries = 40 << rng.below(5);
        // With so few trailing entries, even a healthy follower may need a snapshot, which closes
        // its subscribers. A calm run doesn't allow that.
        let trailing_entries = rng.below(10);
        if mode.has_faults() {
            server.raft.trailing_entries = trailing_entries;
        }
        server.snapshot.piece_bytes = 4_096 << rng.below(6);
    }

    let cache = &mut server.cache;
    if rng.chance(500_000) {
        // This limits how many requests a server has in flight.
        cache.answers = rng.between(1, 3);
    }
    if rng.chance(400_000) {
        cache.batch_operations = rng.between(10, 16);
    }
    if rng.chance(200_000) {
        let tiny = rng.between(100, 2_000);
        // At this limit, the writes of a window back off one after the other, for longer than a
        // calm run allows.
        if mode.has_faults() {
            cache.answer_bytes = tiny;
        }
    }
    if rng.chance(200_000) {
        cache.expired_per_entry = rng.between(1, 3);
    }
    if mode.has_faults() && rng.chance(400_000) {
        cache.session_timeout = Duration::millis(rng.between(600, 2_000));
    }
    if kinds.contains(&FaultKind::PauseClient) {
        // A paused client resumes when its session has expired, which must happen soon.
        cache.session_timeout = cache.session_timeout.min(Duration::secs(4));
    }
    if rng.chance(400_000) {
        cache.maxmemory = rng.between(60_000, 120_000);
    }
    if rng.chance(850_000) {
        cache.policy = PolicyKind::NoEviction;
    } else if !scenario.seed.is_multiple_of(3) {
        cache.policy = PolicyKind::Learned;
        // The policy learns only in a full cache, so there must be a limit.
        cache.maxmemory = cache.maxmemory.max(60_000);
    } else if scenario.seed.is_multiple_of(2) {
        scenario.set_later_policy(EvictionPolicy::VolatileLru);
    }
}

/// Returns the actions that start these applications on every server. Their clients come after
/// those that the scenario has so far.
pub(super) fn start(
    mode: RunMode,
    applications: &[Application],
    usage: &Usage,
    scenario: &Scenario,
    rng: &mut Rng,
) -> Vec<TimedAction> {
    let burst = rng
        .chance(500_000)
        .then(|| Duration::millis(rng.between(300, 1_600)));
    // Few faults last as long as the usual timeout, so half of the faulty runs get a short one.
    let timeout = if mode.has_faults() && rng.chance(500_000) {
        Duration::millis(rng.between(100, 1_500))
    } else {
        ConnectionsConfig::REQUEST_TIMEOUT
    };

    let mut actions = Vec::new();
    for &application in applications {
        let pause = Duration::millis(u64::from(scenario.nodes) * rng.between(20, 80));
        let pause = pause.times(usage.slowness);
        let loaded = NodeId(rng.between(1, scenario.nodes.into()) as u32);
        for node in (1..=scenario.nodes).map(NodeId) {
            let mut at = APPLICATIONS_BEGIN;
            let mut duration = usage.faults_last + AFTER_FAULTS;
            let mut run = |connections, at, duration| {
                let action = Action::RunApplication {
                    client: ClientId(scenario.clients.count + node.0),
                    application,
                    duration,
                    connections,
                    node: Some(node),
                    path: usage.path,
                    timeout,
                    pause,
                    burst,
                };
                actions.push(TimedAction { at, action });
            };
            match application {
                Application::Load | Application::LongScripts if node != loaded => {}
                Application::Load => {
                    run(1, at, duration);
                    // A burst that overfills a small window, for longer than any request should
                    // wait.
                    at = Instant(rng.between(1, 8) * 1_000_000);
                    duration = Duration::millis(1_200);
                    run(6, at, duration);
                }
                Application::LongScripts => {
                    let delay = Duration(rng.below(usage.faults_last.0 / 2));
                    run(1, at + delay, Duration(usage.faults_last.0 / 2))
                }
                Application::CacheAside => run(1, at, duration),
                Application::Workers => run(1 + u32::from(node == loaded), at, duration),
                Application::Wakeups => {
                    run(1 + WAITERS, at, usage.faults_last + WAKEUPS_AFTER_FAULTS)
                }
                Application::Jobs | Application::Lists | Application::Messages => {
                    run(rng.between(2, 5) as u32, at, duration)
                }
                _ => run(rng.between(2, 3) as u32, at, duration),
            }
        }
    }
    actions
}

/// Pauses or isolates a server for so long that it may need a snapshot or lose its session. It
/// keeps its clients. Most random faults are shorter.
pub(super) fn absence(scenario: &Scenario, rng: &mut Rng) -> Vec<TimedAction> {
    let node = NodeId(rng.between(1, scenario.nodes.into()) as u32);
    let from = Instant(rng.between(1_000_000, 6_000_000));
    let until = from + Duration::millis(rng.between(1_500, 4_000));
    let fault_and_undo = if rng.chance(700_000) {
        [
            (from, Action::Pause { node }),
            (until, Action::Resume { node }),
        ]
    } else {
        [(from, Action::Isolate { node }), (until, Action::Heal {})]
    };

    let needs_snapshot = rng.chance(600_000);
    let others = (1..=scenario.nodes)
        .map(NodeId)
        .filter(|other| needs_snapshot && *other != node);
    let snapshots =
        others.map(|node| (until - Duration::millis(200), Action::TakeSnapshot { node }));
    Vec::from_iter(
        snapshots
            .chain(fault_and_undo)
            .map(|(at, action)| TimedAction { at, action }),
    )
}
