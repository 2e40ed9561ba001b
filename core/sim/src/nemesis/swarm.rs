//! The mode `swarm`, which draws faults, settings and workloads independently of each other.
//!
//! It has no list of what it tests. It starts from the declarations of [`FaultKind`],
//! [`Application`] and the servers' settings, so whatever is added there joins by default. The
//! functions `is_tolerated` and `suits` name what it leaves out, each case with its reason, and so
//! does `spread.rs` for the settings.
//!
//! A disk that forgets suspends most invariants for the rest of its run, so only some runs have
//! one.

mod spread;
#[cfg(test)]
mod tests;

pub(super) use spread::Spread;

use super::mode::{FaultKind, RunMode};
use super::own_settings::Mixture;
use super::production::{self, Usage};
use super::{FAULTS_BEGIN, IDLE_WITHIN, Nemesis, cluster, commands, pick, random_subset};
use crate::scenario::{Application, ReadPath, Scenario};
use flotilla_cache::PolicyKind;
use flotilla_types::{Duration, Level, NodeId, Rng};

const MODE: RunMode = RunMode::Swarm;

/// Faults last for this time, plus `TIMEOUTS_OF_FAULTS` of the longest election timeout.
const SHORTEST_FAULTS: Duration = Duration::secs(4);
const TIMEOUTS_OF_FAULTS: u64 = 3;

/// About how many times as large as that of typed clients the data of applications is.
const LARGER_SNAPSHOTS: u64 = 32;

const OCCASIONAL_REORDERING_PPM: u32 = 100_000;

/// The shares of runs in which disks forget, and of those that begin at the oldest level.
const FORGETFUL_PPM: u32 = 300_000;
const UPGRADING_PPM: u32 = 200_000;

/// Draws a scenario and its nemesis.
pub(super) fn draw(seed: u64, level: Level, mut rng: Rng) -> (Scenario, Nemesis) {
    let mut kinds = kinds(&mut rng);
    let mut applications = random_subset(Application::ALL.iter().copied(), 120_000, &mut rng);
    let path = pick(
        &mut rng,
        &[ReadPath::Quorum, ReadPath::Lease, ReadPath::Stale],
    );
    let path = path.unwrap_or_default();

    // Where faults and limits conflict with the clients, each side gives way in half of the runs.
    let suits_clients = rng.chance(500_000);
    if suits_clients {
        kinds.retain(|kind| !changes_limits(*kind));
    }
    if path == ReadPath::Lease {
        remove_unnoticed_jumps(&mut kinds, &mut rng);
    }

    let mut scenario = cluster::servers(MODE, seed, &kinds, &mut rng);
    let mut first_level = level;
    if level > Level::OLDEST && rng.chance(UPGRADING_PPM) {
        // Most requests to raise the level come while a member is down, and fail.
        first_level = Level::OLDEST;
        kinds.extend(vec![FaultKind::RaiseLevel; 1 + kinds.len() / 3]);
    }
    settings(first_level, &kinds, &mut scenario, &mut rng);
    scenario.server.raft.start_check = rng.chance(500_000);
    if suits_clients {
        make_room(&mut scenario);
    }
    applications.retain(|application| suits(*application, &kinds, &scenario, path));

    let spread = Spread::draw(&kinds, &mut rng);
    if spread.timeouts > 1 {
        // Otherwise a server with a long timeout would hardly ever lead.
        kinds.extend(vec![FaultKind::Transfer; 1 + kinds.len() / 8]);
    }
    let longest_timeout = scenario
        .server
        .raft
        .election_timeout_max
        .times(spread.timeouts);
    let mut faults_last = SHORTEST_FAULTS + longest_timeout.times(TIMEOUTS_OF_FAULTS);
    if scenario.server.raft.start_check && has_forgetful_disks(&kinds) {
        faults_last = faults_last + scenario.server.raft.start_wait();
    }
    let ends = FAULTS_BEGIN + faults_last;
    scenario.end = ends + IDLE_WITHIN + longest_timeout.times(20);

    let lease_reads = !cluster::has_unnoticed_jumps(&kinds);
    let usage = Usage {
        path,
        other_clients: scenario.clients.count,
        faults_last,
        slowness: faults_last.0 / SHORTEST_FAULTS.0,
    };
    clients(&applications, &usage, lease_reads, &mut scenario, &mut rng);
    Mixture::All(spread).at_start(&mut scenario, &mut rng);

    // The application `commands` flushes the databases that these commands use.
    let sends_commands =
        commands::are_sent(MODE, seed) && !applications.contains(&Application::Commands);
    let ends_with_one_down = may_end_with_one_down(&kinds, &scenario) && rng.chance(500_000);
    scenario.expect.leader = true;
    scenario.expect.equal = !ends_with_one_down;

    let nemesis = Nemesis {
        victims: victims(&scenario, &mut rng),
        gap: (30_000 << rng.below(5)) * usage.slowness,
        request_gap: if sends_commands {
            commands::GAP
        } else {
            rng.between(60_000, 600_000)
        },
        sends_commands,
        mixture: Mixture::All(spread),
        stretch: spread.timeouts,
        has_bursts: rng.chance(500_000),
        level,
        next_fault: FAULTS_BEGIN,
        next_request: FAULTS_BEGIN,
        lease_reads,
        sends_probes: true,
        kinds,
        ends_with_one_down,
        ..Nemesis::idle_until(ends, rng)
    };
    (scenario, nemesis)
}

/// Draws the kinds of faults. Some runs have few, and so meet each pair of them often.
fn kinds(rng: &mut Rng) -> Vec<FaultKind> {
    let all = MODE.fault_kinds().iter().copied();
    let share = pick(rng, &[100_000, 250_000, 500_000]).unwrap_or_default();
    let mut kinds = random_subset(all.filter(|kind| is_tolerated(*kind)), share, rng);
    if rng.chance(FORGETFUL_PPM) {
        let staged = [FaultKind::ForgetfulDisks, FaultKind::DamageTail];
        let staged = staged[usize::from(rng.chance(250_000))];
        kinds.extend(vec![staged; 1 + kinds.len() / 4]);
    } else {
        kinds.retain(|kind| !kind.makes_disks_forget());
    }

    // These wait for a change of members, so the run needs one.
    let needs_change = |kind: &FaultKind| {
        use FaultKind as F;
        matches!(
            kind,
            F::IsolateDuringChange | F::PartitionChange | F::SnapshotDuringChange
        )
    };
    if kinds.iter().any(needs_change) {
        kinds.push(FaultKind::Membership);
    }
    kinds
}

fn has_forgetful_disks(kinds: &[FaultKind]) -> bool {
    kinds.iter().any(|kind| kind.makes_disks_forget())
}

/// Tells whether the cluster must keep its invariants, or some of them, under this kind of fault.
fn is_tolerated(kind: FaultKind) -> bool {
    match kind {
        // Leases rely on the bound.
        FaultKind::DriftBeyond => false,
        // The others found another cluster, which shares no entry with this one.
        FaultKind::InitAgain => false,
        _ => true,
    }
}

/// Tells whether the fault may give the cache another policy, or limits that refuse usual commands.
fn changes_limits(kind: FaultKind) -> bool {
    use FaultKind as F;
    matches!(kind, F::Configure | F::SetSetting | F::EditSetting)
}

fn falsifies_time(kind: FaultKind) -> bool {
    use FaultKind as F;
    matches!(kind, F::WrongCalendar | F::AllCalendarsAhead) || is_jump(kind)
}

fn is_jump(kind: FaultKind) -> bool {
    use FaultKind as F;
    matches!(kind, F::Jump | F::JumpDuringRead | F::SmallJump)
}

/// Removes faults until servers notice every jump of their clocks, as leases require.
fn remove_unnoticed_jumps(kinds: &mut Vec<FaultKind>, rng: &mut Rng) {
    use FaultKind as F;
    kinds.retain(|kind| *kind != F::SmallJump);
    if cluster::has_unnoticed_jumps(kinds) {
        let either = [[F::Jump, F::JumpDuringRead], [F::Pause, F::SlowServer]];
        let removed = either[rng.below(2) as usize];
        kinds.retain(|kind| !removed.contains(kind));
    }
}

/// Draws the settings that all servers begin with: small ones, or those of real servers.
fn settings(level: Level, kinds: &[FaultKind], scenario: &mut Scenario, rng: &mut Rng) {
    if rng.chance(500_000) {
        cluster::settings(MODE, kinds, scenario, rng);
        cluster::hosts(MODE, level, scenario, rng);
    } else {
        production::settings(RunMode::Shipped, level, kinds, scenario, rng);
        scenario.clients.count = rng.between(1, 3) as u32;
        if kinds.contains(&FaultKind::PauseClient) {
            // A paused client resumes when its session has expired, which must happen soon.
            let timeout = &mut scenario.server.cache.session_timeout;
            *timeout = Duration::secs(4).min(*timeout);
        }
    }

    // The network's reordering outlasts the faults. If it hits every message, a follower accepts
    // only a few appends per heartbeat, so appends of one entry can't keep up with the clients.
    if scenario.server.raft.append_entries == 1 {
        let reordering = &mut scenario.network.reordering_ppm;
        *reordering = OCCASIONAL_REORDERING_PPM.min(*reordering);
    }

    // A client that asks a removed server, or one that stays down, waits until its deadline.
    scenario.clients.deadline = Duration::millis(rng.between(100, 200) << rng.below(5));
}

/// Gives the cache the limits of a real server, and a policy that evicts nothing.
fn make_room(scenario: &mut Scenario) {
    let mut real = scenario.clone();
    production::as_real_servers(scenario.server.level, &mut real);

    let drawn = std::mem::replace(&mut scenario.server.cache, real.server.cache);
    scenario.overrides = real.overrides;
    let cache = &mut scenario.server.cache;
    cache.policy = PolicyKind::NoEviction;
    cache.sessions = drawn.sessions;
    cache.session_timeout = drawn.session_timeout;
    cache.answers = drawn.answers;
    cache.answer_bytes = drawn.answer_bytes;
    cache.expired_per_entry = drawn.expired_per_entry;
}

/// Tells whether the application's check holds with these faults and settings.
fn suits(
    application: Application,
    kinds: &[FaultKind],
    scenario: &Scenario,
    path: ReadPath,
) -> bool {
    use Application as A;
    let cache = &scenario.server.cache;
    let has_low_limits =
        kinds.iter().any(|kind| changes_limits(*kind)) || cache.value_bytes < 1 << 20;

    match application {
        // Its check expects any error.
        A::Commands => true,
        // The other checks take a command that exceeds a limit for a wrong reply.
        _ if has_low_limits => false,
        // These overload the cluster, which is a lasting fault.
        A::Bulk | A::LargeReplies | A::CostlyScripts => false,
        // Wrong calendars, and a clock that jumps forward, may end a lock early.
        A::Locks if kinds.iter().any(|kind| falsifies_time(*kind)) => false,
        // During a long step, a server may miss any jump of its clock, as during a pause.
        A::LongScripts => !kinds.iter().any(|kind| is_jump(*kind)),
        // Under WATCH, a stale read may be older than what WATCH has seen.
        A::Transfers | A::Locks if path == ReadPath::Stale => false,
        A::Messages | A::Notifications | A::LocalCache | A::Load | A::CacheAside => true,
        // The remaining checks would take an evicted key for a lost write.
        _ => cache.policy == PolicyKind::NoEviction,
    }
}

/// Adds the workloads of the typed clients, and one more client on each server for the
/// applications. Each application has keys of its own, and so have the typed clients.
fn clients(
    applications: &[Application],
    usage: &Usage,
    lease_reads: bool,
    scenario: &mut Scenario,
    rng: &mut Rng,
) {
    if rng.chance(500_000) {
        scenario.actions = cluster::set_clocks(scenario.nodes, rng).collect();
    }
    let mut actions = cluster::workloads(scenario, lease_reads, usage.faults_last, rng);
    actions.extend(production::start(MODE, applications, usage, scenario, rng));
    actions.sort_by_key(|timed| timed.at);
    scenario.actions.extend(actions);

    if !applications.is_empty() {
        scenario.clients.count += scenario.nodes;
        let server = &mut scenario.server;
        server.cache.sessions += 2 * u64::from(scenario.nodes);

        // Applications store so much that the smallest settings would take minutes for a snapshot.
        server.raft.snapshot_chunk_bytes *= LARGER_SNAPSHOTS;
        server.raft.snapshot_bytes_per_second *= LARGER_SNAPSHOTS;
        server.snapshot.piece_bytes *= LARGER_SNAPSHOTS;
    }
}

/// Draws the servers whose disks may lose data. They are a minority of the first voters, and
/// changes of members keep them one.
fn victims(scenario: &Scenario, rng: &mut Rng) -> Vec<NodeId> {
    let voters = scenario.voters.unwrap_or(scenario.nodes);
    cluster::some_servers((voters - 1) / 2, scenario.nodes, rng)
}

/// Tells whether the others remain a majority if one server stays down. They may not after a change
/// of members, or if a failed sync has cost one of them its vote for a while.
fn may_end_with_one_down(kinds: &[FaultKind], scenario: &Scenario) -> bool {
    let shrinks_majority =
        |kind: &FaultKind| kind.changes_members() || *kind == FaultKind::FailSyncs;
    scenario.nodes > 2 && !kinds.iter().any(shrinks_majority)
}
