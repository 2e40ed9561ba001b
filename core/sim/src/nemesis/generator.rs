//! Draws a run with brief faults from its mode's [`Row`]: first the kinds of faults, then the
//! servers and their settings, and then the clients.
//!
//! The row of `swarm` has no list of what it tests. It starts from the declarations of
//! [`FaultKind`], [`Application`] and the servers' settings, so whatever is added there joins by
//! default. The functions `is_tolerated` and `suits` name what a run leaves out, each case with its
//! reason, and so does `spread.rs` for the settings.

mod spread;
#[cfg(test)]
mod tests;

pub(super) use spread::Spread;

use super::bad_disk::Limits;
use super::mode::{ALWAYS, Checks, Clients, OwnSettings, Row, Rule, RunMode};
use super::own_settings::Mixture;
use super::production::{self, Usage};
use super::{
    FAULTS_BEGIN, FaultKind, IDLE_WITHIN, Nemesis, cluster, commands, pick, random_subset,
};
use crate::scenario::{Application, ReadPath, Scenario};
use flotilla_cache::PolicyKind;
use flotilla_types::{Duration, Level, NodeId, Rng};

/// If the servers' timeouts are far apart, faults go on for so many more of the longest.
const TIMEOUTS_OF_FAULTS: u64 = 3;

/// About how many times as large as that of workloads the data of applications is.
const LARGER_SNAPSHOTS: u64 = 32;

const OCCASIONAL_REORDERING_PPM: u32 = 100_000;

/// A run while it is drawn.
struct Draft {
    mode: RunMode,
    row: &'static Row,
    rng: Rng,
    scenario: Scenario,
    /// The kinds of faults. One that is listed several times comes that much more often.
    kinds: Vec<FaultKind>,
    /// How far the staging of bad disks goes, if there is any.
    bad_disks: Option<Limits>,
    /// Whether one server is down at the end, and the others must do without it.
    ends_with_one_down: bool,
}

/// Draws a scenario and its nemesis. `level` is the highest that the cluster reaches.
pub(super) fn draw(mode: RunMode, seed: u64, level: Level, mut rng: Rng) -> (Scenario, Nemesis) {
    let row = mode.row();
    let (mut kinds, bad_disks) = faults(mode, &mut rng);

    // Where faults and limits conflict with applications, each side gives way in half of the runs.
    let makes_room = row.clients == Clients::Both && rng.chance(500_000);
    if makes_room {
        kinds.retain(|kind| !changes_limits(*kind));
    }

    let mut draft = Draft {
        mode,
        row,
        scenario: cluster::servers(mode, seed, &kinds, &mut rng),
        rng,
        kinds,
        bad_disks,
        ends_with_one_down: false,
    };
    draft.spares_and_ending();
    draft.settings(level);
    if makes_room {
        make_room(&mut draft.scenario);
    }

    let spread =
        (row.own_settings == OwnSettings::All).then(|| Spread::draw(&draft.kinds, &mut draft.rng));
    let faults_last = draft.duration(spread);
    let usage = Usage {
        path: draft.read_path(),
        faults_last,
        slowness: faults_last.0 / row.duration.0,
    };
    let applications = draft.clients(&usage);
    draft.finish(level, spread, &usage, &applications)
}

/// Like [`Rng::chance`], but draws nothing if the result is certain. So a feature of one mode
/// doesn't change the runs of the others.
fn decide(ppm: u32, rng: &mut Rng) -> bool {
    ppm == ALWAYS || (ppm > 0 && rng.chance(ppm))
}

/// Draws the kinds of faults, and whether the run stages bad disks.
fn faults(mode: RunMode, rng: &mut Rng) -> (Vec<FaultKind>, Option<Limits>) {
    let row = mode.row();
    let bad_disks = if decide(row.one_bad_disk_ppm, rng) {
        Some(Limits::OneDisk)
    } else {
        decide(row.old_disks_ppm, rng).then_some(Limits::Any)
    };

    let mut possible = row.faults.to_vec();
    possible.retain(|kind| !mode.is_survivable() || is_tolerated(*kind, bad_disks));
    let share = match row.shares {
        [share] => *share,
        shares => pick(rng, shares).unwrap_or_default(),
    };
    let mut kinds = random_subset(possible.iter().copied(), share, rng);
    if kinds.is_empty() {
        kinds.extend(pick(rng, &possible));
    }

    if !mode.is_survivable() && kinds.contains(&FaultKind::OldVolumes) && rng.chance(500_000) {
        // After further elections, the other servers have later terms, and depose the new leader.
        kinds = vec![FaultKind::OldVolumes, FaultKind::Snapshot];
    }
    if row.own_settings == OwnSettings::Few {
        kinds.push(FaultKind::Reconfigure);
    }
    for rule in row.rules {
        match rule {
            Rule::Adds(one, other) if kinds.contains(one) => kinds.push(*other),
            Rule::Removes(one, other) if kinds.contains(one) => kinds.retain(|kind| kind != other),
            Rule::Adds(..) | Rule::Removes(..) => {}
        }
    }
    (kinds, bad_disks)
}

/// Tells whether a run of a survivable mode may have this kind of fault.
fn is_tolerated(kind: FaultKind, bad_disks: Option<Limits>) -> bool {
    use FaultKind as F;
    match kind {
        // Leases rely on the bound.
        F::DriftBeyond => false,
        // The others found another cluster, which shares no entry with this one.
        F::InitAgain => false,
        // These would add a second bad disk to the staged one.
        F::DamageDisk | F::Wipe | F::FailSyncs | F::MistypeCluster => {
            bad_disks != Some(Limits::OneDisk)
        }
        _ => !kind.makes_disks_forget() || bad_disks == Some(Limits::Any),
    }
}

impl Draft {
    fn has(&self, kind: FaultKind) -> bool {
        self.kinds.contains(&kind)
    }

    fn changes_members(&self) -> bool {
        self.scenario.voters.is_some() || self.kinds.iter().any(|kind| kind.changes_members())
    }

    /// Adds faults that come about once for every `others` faults of the kinds so far.
    fn add_faults(&mut self, kinds: &[FaultKind], others: usize) {
        self.kinds
            .extend(kinds.repeat(1 + self.kinds.len() / others));
    }

    /// Draws whether there are spare servers, and what the cluster must look like at the end.
    fn spares_and_ending(&mut self) {
        // The staging of a bad disk replaces a voter if it finds a spare server.
        if self.bad_disks == Some(Limits::OneDisk) && self.rng.chance(300_000) {
            self.scenario.voters.get_or_insert(self.scenario.nodes);
            self.scenario.nodes += self.rng.between(1, 2) as u32;
        }

        // The others might be no majority after a change of members, or if a failed sync or a bad
        // disk has cost one of them its vote for a while.
        let tolerates_one_down = self.scenario.nodes > 2
            && !self.changes_members()
            && !self.has(FaultKind::FailSyncs)
            && self.bad_disks.is_none();
        let mode = self.mode;
        self.ends_with_one_down = tolerates_one_down
            && mode.is_survivable()
            && mode.has_faults()
            && mode.has_workloads()
            && self.rng.chance(700_000);

        self.scenario.expect.leader = mode.is_survivable();
        self.scenario.expect.equal = mode.is_survivable() && !self.ends_with_one_down;
    }

    /// Draws the settings that all servers begin with: small ones, or those of real servers.
    fn settings(&mut self, level: Level) {
        let is_real = decide(self.row.real_settings_ppm, &mut self.rng);
        if is_real {
            production::settings(self.mode, &self.kinds, &mut self.scenario, &mut self.rng);
        } else {
            cluster::settings(self.mode, &self.kinds, &mut self.scenario, &mut self.rng);
        }
        self.scenario.server.level = level;
        if self.mode.has_workloads() {
            self.deadline_and_clocks();

            // Only the simulator's own clients ask to raise the level. Most of their requests come
            // while a member is down, and fail.
            if self.rng.chance(self.row.upgrade_ppm) && level > Level::OLDEST {
                self.scenario.server.level = Level::OLDEST;
                self.add_faults(&[FaultKind::RaiseLevel], 3);
            }
        }
        if !is_real {
            cluster::hosts(self.mode, &mut self.scenario, &mut self.rng);
        }

        let changes_members = self.changes_members();
        let raft = &mut self.scenario.server.raft;
        raft.start_check = self.bad_disks == Some(Limits::OneDisk)
            || decide(self.row.start_check_ppm, &mut self.rng);
        // Without pre-vote, a replaced server that does not know it disrupts the others.
        raft.pre_vote |= changes_members;

        // The network's reordering outlasts the faults. If it hits every message, a follower
        // accepts only a few appends per heartbeat, so appends of one entry can't keep up with
        // applications.
        if raft.append_entries == 1 && self.mode.runs_applications() {
            let reordering = &mut self.scenario.network.reordering_ppm;
            *reordering = OCCASIONAL_REORDERING_PPM.min(*reordering);
        }
    }

    fn deadline_and_clocks(&mut self) {
        // A client that asks a removed server, or one that stays down, waits until its deadline.
        let must_be_short = self.changes_members() || self.ends_with_one_down;
        let Draft { scenario, rng, .. } = self;
        if must_be_short || decide(self.row.short_deadline_ppm, rng) {
            scenario.clients.deadline = Duration::millis(rng.between(100, 200) << rng.below(5));
        }
        if self.mode.has_faults() && rng.chance(500_000) {
            scenario.actions = cluster::set_clocks(scenario.nodes, rng).collect();
        }
    }

    /// Returns how long faults go on, and sets the end of the run. Both grow with the longest
    /// election timeout of a `spread`.
    fn duration(&mut self, spread: Option<Spread>) -> Duration {
        let mut faults_last = self.row.duration;
        let mut idle_within = IDLE_WITHIN;
        if let Some(spread) = spread {
            let raft = &self.scenario.server.raft;
            let longest_timeout = raft.election_timeout_max.times(spread.timeouts);
            faults_last = faults_last + longest_timeout.times(TIMEOUTS_OF_FAULTS);
            if raft.start_check && self.bad_disks.is_some() {
                faults_last = faults_last + raft.start_wait();
            }
            idle_within = idle_within + longest_timeout.times(20);

            if spread.timeouts > 1 {
                // Otherwise a server with a long timeout would hardly ever lead.
                self.add_faults(&[FaultKind::Transfer], 8);
            }
        }
        self.scenario.end = FAULTS_BEGIN + faults_last + idle_within;
        faults_last
    }

    /// Draws the path on which applications read. For leases, it removes faults until servers
    /// notice every jump of their clocks.
    fn read_path(&mut self) -> ReadPath {
        use FaultKind as F;
        use ReadPath::{Lease, Quorum, Stale};
        if !self.mode.runs_applications() {
            return Quorum;
        }

        let path = pick(&mut self.rng, &[Quorum, Quorum, Lease, Stale]).unwrap_or_default();
        if path == Lease {
            self.kinds.retain(|kind| *kind != F::SmallJump);
            if cluster::has_unnoticed_jumps(&self.kinds) {
                let either = [[F::Jump, F::JumpDuringRead], [F::Pause, F::SlowServer]];
                let removed = either[self.rng.below(2) as usize];
                self.kinds.retain(|kind| !removed.contains(kind));
            }
        }
        path
    }

    /// Adds the workloads, and one more client on each server for the applications, which it
    /// returns. Each application has keys of its own, and so have the workloads.
    fn clients(&mut self, usage: &Usage) -> Vec<Application> {
        let applications = self.applications(usage.path);
        let lease_reads = !cluster::has_unnoticed_jumps(&self.kinds);
        let Draft { scenario, rng, .. } = self;

        let mut actions = Vec::new();
        if self.mode.has_workloads() {
            actions = cluster::workloads(scenario, lease_reads, usage.faults_last, rng);
        } else {
            scenario.clients.count = 0;
        }
        if !applications.is_empty() {
            actions.extend(production::start(
                self.mode,
                &applications,
                usage,
                scenario,
                rng,
            ));
            scenario.clients.count += scenario.nodes;
        }
        if decide(self.row.absence_ppm, rng) {
            actions.extend(production::absence(scenario, rng));
        }
        actions.sort_by_key(|timed| timed.at);
        scenario.actions.extend(actions);

        if !applications.is_empty() && self.mode.has_workloads() {
            let server = &mut scenario.server;
            server.cache.sessions += 2 * u64::from(scenario.nodes);

            // Applications store so much that the smallest settings would take minutes for a
            // snapshot.
            server.raft.snapshot_chunk_bytes *= LARGER_SNAPSHOTS;
            server.raft.snapshot_bytes_per_second *= LARGER_SNAPSHOTS;
            server.snapshot.piece_bytes *= LARGER_SNAPSHOTS;
        }
        applications
    }

    /// Draws some of the applications that suit the run.
    fn applications(&mut self, path: ReadPath) -> Vec<Application> {
        let Draft {
            mode,
            row,
            scenario,
            kinds,
            rng,
            ..
        } = self;
        let is_alone = !mode.has_workloads();
        let mut suitable = Application::ALL.to_vec();
        suitable.retain(|application| suits(*application, kinds, scenario, path));
        if is_alone && mode.has_faults() {
            // Only a run without faults promises each worker its share.
            suitable.retain(|application| *application != Application::Workers);
        }

        let schedule = |application| {
            row.schedule
                .iter()
                .find(|(listed, _)| *listed == application)
        };
        let mut others = suitable.clone();
        others.retain(|application| schedule(*application).is_none());
        let picked = Vec::from_iter((0..row.application_picks).filter_map(|_| pick(rng, &others)));

        let cache = &scenario.server.cache;
        let is_needed = |application| match application {
            // Nothing else would fill the cache, or give its policy reads to learn from.
            Application::Load => cache.maxmemory > 0,
            Application::CacheAside => cache.policy == PolicyKind::Learned,
            // It costs little, and needs a fault at the right moment.
            Application::Wakeups => mode.has_faults(),
            _ => false,
        };
        suitable.retain(|&application| {
            picked.contains(&application)
                || (is_alone && is_needed(application))
                || schedule(application).is_some_and(|(_, runs)| runs(scenario.seed))
                || decide(row.application_ppm, rng)
        });
        suitable
    }

    /// Draws the servers whose disks may lose durable data. They are a minority of the
    /// first voters, unless the mode gives up durability. Changes of members keep them one.
    fn victims(&mut self) -> Vec<NodeId> {
        if !self.has(FaultKind::DamageDisk) && !self.has(FaultKind::Wipe) {
            return Vec::new();
        }
        let nodes = self.scenario.nodes;
        let count = match self.row.checks {
            Checks::WithoutDurability => nodes,
            _ => (self.scenario.voters.unwrap_or(nodes) - 1) / 2,
        };
        let first = self.rng.below(nodes.into()) as u32;
        Vec::from_iter((0..count).map(|n| NodeId(1 + (first + n) % nodes)))
    }

    /// Gives each server its own settings, and draws the nemesis.
    fn finish(
        mut self,
        level: Level,
        spread: Option<Spread>,
        usage: &Usage,
        applications: &[Application],
    ) -> (Scenario, Nemesis) {
        let victims = self.victims();
        let staged = [FaultKind::ForgetfulDisks, FaultKind::DamageTail];
        match self.bad_disks {
            None => {}
            Some(Limits::OneDisk) => self.add_faults(&staged, 3),
            Some(Limits::Any) => {
                let kind = staged[usize::from(self.rng.chance(250_000))];
                self.add_faults(&[kind], 4);
            }
        }

        let Draft {
            row,
            mut rng,
            mut scenario,
            ..
        } = self;
        let mixture = spread.map_or(Mixture::Few, Mixture::All);
        if row.own_settings != OwnSettings::None {
            mixture.at_start(&mut scenario, &mut rng);
        }

        // The application `commands` flushes the databases that these commands use.
        let sends_commands = (row.sends_commands || scenario.seed % 16 == 15)
            && !applications.contains(&Application::Commands);
        let has_workloads = self.mode.has_workloads();
        let ends = FAULTS_BEGIN + usage.faults_last;
        let nemesis = Nemesis {
            victims,
            gap: 1_000 * pick(&mut rng, row.gaps_ms).unwrap_or_default() * usage.slowness,
            request_gap: if sends_commands {
                commands::GAP
            } else {
                rng.between(60_000, 600_000)
            },
            sends_commands,
            mixture,
            stretch: spread.map_or(1, |spread| spread.timeouts),
            has_bursts: decide(row.bursts_ppm, &mut rng),
            level,
            next_fault: FAULTS_BEGIN,
            next_request: if has_workloads { FAULTS_BEGIN } else { ends },
            lease_reads: !cluster::has_unnoticed_jumps(&self.kinds),
            sends_probes: has_workloads,
            kinds: self.kinds,
            ends_with_one_down: self.ends_with_one_down,
            disk_limits: self.bad_disks.unwrap_or(Limits::Any),
            ..Nemesis::idle_until(ends, rng)
        };
        (scenario, nemesis)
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
