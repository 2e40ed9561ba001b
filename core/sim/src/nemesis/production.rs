//! Draws a random run whose servers have the real server's settings, and whose clients run Redis
//! applications. Each server has one such client.

use super::mode::{FaultKind, RunMode};
use super::pick;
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
    /// The number of clients that run no applications. They come first.
    pub(super) other_clients: u32,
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
pub(super) fn settings(
    mode: RunMode,
    level: Level,
    kinds: &[FaultKind],
    scenario: &mut Scenario,
    rng: &mut Rng,
) {
    let digest = scenario.server.digest.clone();
    as_real_servers(level, scenario);
    scenario.server.digest = digest;
    scenario.clients.count = scenario.nodes;
    scenario.disk.sync_latency =
        Latency::Uniform(Duration::micros(200), Duration::millis(rng.between(1, 8)));
    let network = &mut scenario.network;
    network.gather = Duration::micros(rng.between(50, 1_000));
    network.latency = Latency::Uniform(Duration::micros(100), Duration::millis(rng.between(1, 5)));
    network.client_latency = network.latency.clone();
    if mode == RunMode::Shipped && rng.chance(500_000) {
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
        if mode != RunMode::ShippedCalm {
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
        if mode == RunMode::Shipped {
            cache.answer_bytes = tiny;
        }
    }
    if rng.chance(200_000) {
        cache.expired_per_entry = rng.between(1, 3);
    }
    if mode == RunMode::Shipped && rng.chance(400_000) {
        cache.session_timeout = Duration::millis(rng.between(600, 2_000));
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

/// Draws some applications that suit the run, and returns the actions that start them.
pub(super) fn applications(
    mode: RunMode,
    kinds: &[FaultKind],
    scenario: &Scenario,
    rng: &mut Rng,
) -> Vec<TimedAction> {
    let paths = [
        ReadPath::Quorum,
        ReadPath::Quorum,
        ReadPath::Lease,
        ReadPath::Stale,
    ];
    let path = pick(rng, &paths).unwrap_or_default();

    let suits = |application: &Application| suits_run(*application, mode, kinds, scenario, path);
    let suitable = Vec::from_iter(Application::ALL.iter().copied().filter(suits));
    let mut drawn = Vec::from_iter((0..4).filter_map(|_| pick(rng, &suitable)));
    if scenario.server.cache.maxmemory > 0 {
        drawn.push(Application::Load);
    }
    // `wakeups` always runs, because it costs little and needs a fault at the right moment.
    if mode == RunMode::Shipped {
        drawn.push(Application::Wakeups);
    }
    let learns = scenario.server.cache.policy == PolicyKind::Learned;
    let notifies = scenario.seed % 4 >= 2;
    let tracks = scenario.seed % 4 == 1;
    let has_long_steps = scenario.seed % 5 == 3;
    let drawn = suitable
        .into_iter()
        .filter(|application| drawn.contains(application))
        .chain(learns.then_some(Application::CacheAside))
        .chain(notifies.then_some(Application::Notifications))
        .chain(tracks.then_some(Application::LocalCache))
        .chain(has_long_steps.then_some(Application::LongScripts));

    let usage = Usage {
        path,
        other_clients: 0,
        faults_last: super::FAULTS_LAST,
        slowness: 1,
    };
    let mut actions = start(mode, &Vec::from_iter(drawn), &usage, scenario, rng);
    if mode == RunMode::Shipped && rng.chance(800_000) {
        actions.extend(absence(scenario, rng));
    }
    actions.sort_by_key(|timed| timed.at);
    actions
}

/// Returns the actions that start these applications on every server.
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
    let timeout = if mode != RunMode::ShippedCalm && rng.chance(500_000) {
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
                    client: ClientId(usage.other_clients + node.0),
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

/// Tells whether the application may be drawn for a run with these faults and settings.
fn suits_run(
    application: Application,
    mode: RunMode,
    kinds: &[FaultKind],
    scenario: &Scenario,
    path: ReadPath,
) -> bool {
    match application {
        Application::Messages | Application::Load | Application::Commands => true,
        // This one is not drawn, but added below to each run with the learned policy.
        Application::CacheAside => false,
        // These are added below too, because they suit every policy and fault.
        Application::Notifications | Application::LocalCache | Application::LongScripts => false,
        // These run in the mode `overload`.
        Application::Bulk | Application::LargeReplies | Application::CostlyScripts => false,
        // Only a run without faults promises each worker its share.
        Application::Workers if mode != RunMode::ShippedCalm => false,
        // A wrong calendar may decide the time while another server is down.
        Application::Locks if kinds.contains(&FaultKind::WrongCalendar) => false,
        // Under WATCH, a stale read may be older than what WATCH has seen.
        Application::Transfers | Application::Locks if path == ReadPath::Stale => false,
        // The checks of the other applications would take an evicted key for a lost write.
        _ => scenario.server.cache.policy == PolicyKind::NoEviction,
    }
}

/// Pauses or isolates a server for so long that it may need a snapshot or lose its session. It
/// keeps its clients. Most random faults are shorter.
fn absence(scenario: &Scenario, rng: &mut Rng) -> Vec<TimedAction> {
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
