//! Draws the servers, settings with limits that a short run reaches, and the workloads.

use super::{FaultKind, RunMode, pick, requests};
use crate::network::latency::Latency;
use crate::scenario::{Action, Distribution, ReadPath, Scenario, TimedAction, Workload};
use flotilla_cache::{EvictionPolicy, PolicyKind};
use flotilla_types::{Duration, Instant, NodeId, Rng};

/// Draws the number of servers and of voters, and returns a scenario without actions.
pub(super) fn servers(mode: RunMode, seed: u64, kinds: &[FaultKind], rng: &mut Rng) -> Scenario {
    let nodes = pick(rng, mode.row().servers).unwrap_or(3);
    let non_voters = if kinds.iter().any(|kind| kind.changes_members()) {
        rng.below(3) as u32
    } else {
        0
    };
    let voters = nodes.saturating_sub(non_voters).max(1);

    let mut scenario = Scenario::new(format!("{} {seed}", mode.name()), seed, nodes);
    scenario.about = format!("{}. Drawn from the seed.", mode.description());
    scenario.voters = (voters < nodes).then_some(voters);
    scenario.bootstrap = seed.is_multiple_of(2);
    if seed % 5 < 2 {
        // These runs read too few keys to fill the usual buffer, and would never flush it.
        scenario.server.digest.keys_waiting = 2;
    }
    scenario
}

/// Tells whether a clock may jump unnoticed, which leases don't survive. A server that is paused
/// may miss any jump.
pub(super) fn has_unnoticed_jumps(kinds: &[FaultKind]) -> bool {
    let has = |kind| kinds.contains(&kind);
    let misses_jumps = has(FaultKind::Pause) || has(FaultKind::SlowServer);
    let jumps = has(FaultKind::Jump) || has(FaultKind::JumpDuringRead);
    has(FaultKind::SmallJump) || (jumps && misses_jumps)
}

/// Draws the ways in which real servers differ from those that the playground starts with.
pub(super) fn hosts(mode: RunMode, scenario: &mut Scenario, rng: &mut Rng) {
    if scenario.seed.is_multiple_of(2) {
        // These small runs would never reach the usual threshold.
        scenario.server.alerts.disk_percent = 5;
    }

    scenario.disk.snapshots_in_files = rng.chance(500_000);
    if rng.chance(400_000) {
        scenario.network.gather = Duration::micros(rng.between(100, 3_000));
        scenario.server.raft.apply_bytes = 64 << rng.below(12);
    }
    if rng.chance(250_000) {
        scenario.clients.connections = scenario.clients.window + rng.between(1, 4) as u32;
    }
    if mode.has_faults() && rng.chance(300_000) {
        scenario.server.cache.page_keys = rng.between(2, 10);
    }

    let server = &mut scenario.server;
    // This uses the seed and not `rng`, so that it changes only runs with a tied election.
    server.raft.break_ties = scenario.seed % 8 == 6;
    if rng.chance(400_000) {
        server.snapshot.log_bytes = 1_024 << rng.below(4);
        server.snapshot.sync_bytes = rng.below(3) * 2_000;
    }
    if !mode.has_faults() && rng.chance(400_000) {
        // A sync takes longer than the election timeout, and no second leader may be elected.
        scenario.disk.sync_latency = Latency::Uniform(Duration::millis(1), Duration::millis(400));
        scenario.server.cache.session_timeout = Duration::secs(120);
        let clients = &mut scenario.clients;
        clients.timeout = Duration::secs(30);
        clients.deadline = Duration::secs(60);
        clients.keep_alive = Duration::secs(30);
    } else if mode.has_faults() && rng.chance(150_000) {
        server.cache.maxmemory = rng.between(3_000, 12_000);
    }

    let cache = &mut scenario.server.cache;
    if cache.policy != PolicyKind::Learned && rng.chance(200_000) {
        cache.policy = if rng.chance(500_000) {
            PolicyKind::NoEviction
        } else {
            PolicyKind::VolatileTtl
        };
        if cache.policy == PolicyKind::VolatileTtl && !scenario.seed.is_multiple_of(4) {
            scenario.set_later_policy(EvictionPolicy::VolatileLru);
        }
    }
}

/// Draws the settings, with limits so small that a short run reaches them.
pub(super) fn settings(mode: RunMode, kinds: &[FaultKind], scenario: &mut Scenario, rng: &mut Rng) {
    let has = |kind| kinds.contains(&kind);
    scenario.clients.count = rng.between(1, 4) as u32;
    scenario.clients.window = pick(rng, &[1, 1, 2, 4]).unwrap_or(1);
    let max = 15 << rng.below(4);
    scenario.server.snapshot.entries = rng.between(3, max);
    scenario.server.snapshot.piece_bytes = rng.between(150, 4_000);
    scenario.server.storage.segment_bytes = rng.between(1_000, 8_000);
    if !mode.has_faults() {
        let timeout = rng.between(1_000, 4_000);
        scenario.server.cache.session_timeout = Duration::millis(timeout);
        scenario.clients.keep_alive = Duration::millis(timeout / 4);
        if scenario.seed % 8 == 7 {
            force_fallbacks(scenario);
        }
        return;
    }

    let raft = &mut scenario.server.raft;
    let network = &mut scenario.network;
    raft.trailing_entries = rng.below(12);
    raft.memory_bytes = 100 * raft.trailing_entries;
    raft.snapshot_chunk_bytes = rng.between(200, 4_096);
    if has(FaultKind::NewerSnapshot)
        || has(FaultKind::LateSnapshot)
        || has(FaultKind::SnapshotDuringTransfer)
    {
        // Followers often need a snapshot, and its transfer takes so long that the leader can take
        // a newer one meanwhile.
        scenario.server.snapshot.entries = rng.between(3, 15);
        raft.trailing_entries = rng.below(3);
        raft.snapshot_chunk_bytes = rng.between(200, 600);
        raft.snapshot_bytes_per_second = 1_024 << rng.below(4);
    } else if rng.chance(300_000) {
        raft.snapshot_bytes_per_second = 2_048 << rng.below(5);
    } else if rng.chance(400_000) {
        // Large answers make large snapshots, so these runs need large chunks.
        raft.snapshot_chunk_bytes = 64 << 10;
        scenario.server.cache.found_bytes = requests::SMALL_RESULT;
    }

    if rng.chance(300_000) {
        // Some writes wait until earlier ones are committed.
        raft.uncommitted_bytes = rng.between(100, 2_000);
    }
    raft.append_entries = pick(rng, &[1, 4, 256]).unwrap_or(256);
    // One message with one entry at a time would be too slow for any workload.
    let min = if raft.append_entries == 1 { 4 } else { 1 };
    raft.inflight_appends = pick(rng, &[min, 4, 64]).unwrap_or(64);

    // Without pre-vote, a removed server that does not know it disrupts the others again and again
    // (dissertation, section 4.2.3).
    let changes_members = kinds.iter().any(|kind| kind.changes_members());
    raft.pre_vote = changes_members || rng.chance(700_000);
    raft.check_quorum = rng.chance(800_000);
    let jumps = has(FaultKind::Jump) || has(FaultKind::JumpDuringRead);
    if jumps || has(FaultKind::Drift) || has(FaultKind::IsolateSlowLeader) {
        raft.clock_drift_ppm = pick(rng, &[10_000, 10_000, 100_000, 300_000]).unwrap_or(10_000);
    }

    let asks_model = has(FaultKind::Model) && rng.chance(500_000);
    if asks_model || rng.chance(500_000) {
        scenario.server.cache.capacity_bytes =
            rng.between(1_024, if asks_model { 1_500 } else { 6_000 });
        let policy = pick(rng, PolicyKind::ALL).unwrap_or(PolicyKind::Lru);
        scenario.server.cache.policy = if asks_model {
            PolicyKind::Learned
        } else {
            policy
        };
        scenario.server.model.warm_up = rng.between(10, 100);
        scenario.server.model.reserve_ppm = if asks_model { 400_000 } else { 100_000 };
    }

    // In a fast network, more happens before an election or a lease ends.
    let fast = rng.chance(400_000);
    let latencies: &[u64] = if fast { &[1, 2] } else { &[6, 12, 12, 45] };
    let latency = Duration::millis(pick(rng, latencies).unwrap_or(1));
    let min = Duration::millis(1);
    let max = Duration::millis(1) + latency;
    network.latency = Latency::Uniform(min, max);
    let uneven = fast && rng.chance(300_000);
    if uneven {
        let median = max;
        let p99 = Duration::millis(rng.between(20, 60));
        network.latency = Latency::LongTail { min, median, p99 };
    }
    if mode.row().is_lossy {
        network.loss_ppm = pick(rng, &[0, 0, 5_000, 60_000]).unwrap_or(0);
        network.duplication_ppm = pick(rng, &[0, 0, 5_000, 60_000]).unwrap_or(0);
        network.reordering_ppm = pick(rng, &[0, 0, 50_000, 1_000_000]).unwrap_or(0);
    }

    // The slower the disk, the more data a crash finds unsynced.
    let slowest = Duration::millis(if fast { 3 } else { rng.between(3, 60) });
    scenario.disk.sync_latency = Latency::Uniform(Duration::millis(1), slowest);
    // A timeout below the round trip would make clients retry forever.
    if fast && !uneven && rng.chance(800_000) {
        scenario.clients.timeout = Duration::millis(50);
        scenario.clients.backoff_min = Duration::millis(5);
    }
    if rng.chance(500_000) {
        let mut ppm = || rng.below(1_000_001) as u32;
        scenario.disk.survival_ppm = ppm();
        scenario.disk.torn_ppm = ppm();
        scenario.disk.name_survival_ppm = ppm();
    }
    sessions(kinds, scenario, rng);
}

/// Leaves no time for a lease, or for the model's answer. The alerts about that need a leader that
/// stays, which is rare in runs with faults.
fn force_fallbacks(scenario: &mut Scenario) {
    let server = &mut scenario.server;
    server.raft.clock_drift_ppm = 500_000;
    server.raft.clock_jump_bound = Duration::millis(50);

    server.cache.policy = PolicyKind::Learned;
    server.cache.capacity_bytes = 1_024;
    server.model.warm_up = 0;
    server.model.reserve_ppm = 500_000;
    server.model.deadline = Duration::millis(1);
}

/// Draws the settings of sessions and keep-alives, and some limits of the cache.
fn sessions(kinds: &[FaultKind], scenario: &mut Scenario, rng: &mut Rng) {
    let slowest = slowest_ms(scenario);
    let cache = &mut scenario.server.cache;
    let clients = &mut scenario.clients;
    let count = u64::from(clients.count);

    // More keep-alives would leave no moment in which the cluster is idle.
    let least = (4 * count * slowest).max(250);
    let mut timeout = rng.between(least, 2 * least) << rng.below(5);
    if kinds.contains(&FaultKind::PauseClient) {
        // A paused client resumes when its session has expired, which must happen well within the
        // run.
        timeout = timeout.min(8_000);
    }
    cache.session_timeout = Duration::millis(timeout);
    // Some clients let idle sessions expire.
    clients.keep_alive = Duration::millis(if rng.chance(800_000) {
        timeout / 4
    } else {
        timeout * 2
    });

    if rng.chance(100_000) {
        // A repeated request may open a second session, so allow at least two for each client.
        cache.sessions = rng.between(2 * count, 4 * count);
    }
    if rng.chance(300_000) {
        cache.answers = rng.between(u64::from(clients.window), 8);
        cache.answer_bytes = rng.between(1, 200);
    }

    if rng.chance(300_000) {
        cache.value_bytes = rng.between(20, 300);
    }
    if kinds.contains(&FaultKind::WriteToExpired) || rng.chance(300_000) {
        cache.expired_per_entry = rng.between(1, 3);
    }
}

/// Sets each clock forward by a random time, because real clocks don't start together.
pub(super) fn set_clocks(nodes: u32, rng: &mut Rng) -> impl Iterator<Item = TimedAction> {
    (1..=nodes).map(|node| TimedAction {
        at: Instant::ZERO,
        action: Action::JumpClock {
            node: NodeId(node),
            forward: Some(Duration::secs(rng.between(1, 1_000))),
            back: None,
        },
    })
}

/// Draws each client's workload. Together they use about half of the cluster's capacity, so the
/// queues are empty soon after the last fault.
pub(super) fn workloads(
    scenario: &Scenario,
    lease_reads: bool,
    faults_last: Duration,
    rng: &mut Rng,
) -> Vec<TimedAction> {
    let duration = faults_last + Duration::millis(500);
    let distributions = [Distribution::Uniform, Distribution::Zipf];
    let paths = [
        ReadPath::Quorum,
        ReadPath::Lease,
        ReadPath::Lease,
        ReadPath::Log,
    ];
    let paths = if lease_reads { &paths[..] } else { &paths[..1] };

    let clients = scenario.clients.count;
    let window = u64::from(scenario.clients.window);
    let round_ms = slowest_ms(scenario) * u64::from(clients);
    let max = (1_000 * window.min(4) / round_ms).clamp(1, 40);

    let workloads = (1..=clients).map(|id| {
        let value_least = rng.between(8, 60);
        let workload = Workload {
            client: Some(flotilla_replica::ClientId(id)),
            duration: Some(duration),
            distribution: pick(rng, &distributions).unwrap_or_default(),
            value_least,
            value_most: value_least + rng.below(200),
            // A write that waits for its answer holds up the reads behind it, so some clients only
            // read.
            reads_percent: pick(rng, &[20, 50, 70, 90, 100, 100]).unwrap_or(50),
            path: pick(rng, paths).unwrap_or_default(),
            read_through: rng.chance(500_000),
            ttl: rng
                .chance(300_000)
                .then(|| Duration::millis(rng.between(50, 8_000))),
            prefix: "k".into(),
            ..Workload::new(rng.between(1, max), rng.between(2, 30))
        };
        TimedAction {
            at: Instant(200_000),
            action: Action::Workload(workload),
        }
    });
    workloads.collect()
}

/// Estimates how long a slow write takes, in milliseconds.
fn slowest_ms(scenario: &Scenario) -> u64 {
    30 + 4 * max_ms(&scenario.network.latency) + 3 * max_ms(&scenario.disk.sync_latency)
}

/// Returns the longest possible delay, in milliseconds.
fn max_ms(latency: &Latency) -> u64 {
    match latency {
        Latency::Constant(always) => always.as_micros() / 1_000,
        Latency::Uniform(_, max) => max.as_micros() / 1_000,
        Latency::LongTail { p99, .. } => 2 * p99.as_micros() / 1_000,
    }
}
