//! The nemesis: it watches a world and injects faults that it draws from a seed. The word is
//! Jepsen's.
//!
//! Every fault is an action of the scenario at its time, as if a person had done it. So a run
//! leaves a scenario that gives the same history without the nemesis, and that people can read,
//! shrink and open in the playground.
//!
//! Each seed draws a cluster, a workload and some of the faults of its mode. A run with few kinds
//! of faults explores each more deeply than a run with all of them (Groce et al., "Swarm testing",
//! ISSTA 2012).
//!
//! Start with `mode.rs` (the table of modes) and `generator.rs` (what is drawn before the run),
//! then read this file. `cluster.rs` draws small settings and workloads, `production.rs` the
//! settings of real servers and their applications, and `own_settings.rs` those of single servers.
//! During the run, `faults.rs` draws each fault, `operators.rs` what operators do, and
//! `requests.rs` and `commands.rs` extra requests. `episodes.rs` draws the runs whose faults last,
//! `bad_disk.rs` stages disks that forget, and `endurance.rs` is a run of days.

mod bad_disk;
mod cluster;
mod commands;
mod endurance;
mod episodes;
mod fault_kind;
mod faults;
mod generator;
mod mode;
mod operators;
mod own_settings;
mod production;
mod requests;
mod rule_run;
mod targeted_faults;

pub(crate) use commands::random_line;
pub use endurance::Endurance;
pub use fault_kind::FaultKind;
pub use mode::{Checks, RunMode};
pub use rule_run::RuleRun;

use super::network::{InFlight, Payload};
use super::scenario::{Action, ReadPath, TimedAction};
use super::world::World;
use super::world::step::Step;
use bad_disk::{BadDisks, Damage, Limits};
use episodes::Episodes;
use flotilla_raft::{AppendOutcome, Message};
use flotilla_types::{
    Duration, Instant, Level, Mutants, NodeId, Rng, SmallMap, SmallSet, StableHash,
};
use own_settings::Mixture;
use std::sync::Arc;

/// When the first fault comes. By then most clusters have a leader.
const FAULTS_BEGIN: Instant = Instant(400_000);
const FAULTS_LAST: Duration = Duration::secs(10);
/// After the last fault is undone, the cluster must become idle within this time.
pub const IDLE_WITHIN: Duration = Duration::secs(60);
/// A server needs time to shut down, so stopped servers are started once more after this.
const RESTART_AGAIN_AFTER: Duration = Duration::secs(5);

/// How many requests a `Probe` makes.
const PROBE_READS: u64 = 40;

/// How often an endurance run discards its past.
const DISCARD_EVERY: Instant = Instant(60_000_000);

#[derive(Clone, Debug)]
pub struct Nemesis {
    rng: Rng,
    kinds: Vec<FaultKind>,
    /// The servers whose disks may lose durable data.
    victims: Vec<NodeId>,
    /// The mean time between two faults and between two requests, in microseconds.
    gap: u64,
    request_gap: u64,
    sends_commands: bool,
    /// Which settings a server may change at a restart.
    mixture: Mixture,
    /// How many times as long as the scenario's election timeout that of a server may be. Faults
    /// and probes last up to this many times as long.
    stretch: u64,
    /// Whether every other fault follows the one before it within an election timeout.
    has_bursts: bool,
    /// The highest level that the cluster reaches.
    level: Level,
    next_fault: Instant,
    next_request: Instant,
    /// Faults that wait for the right moment.
    waiting: SmallSet<FaultKind>,
    /// The actions that undo faults, by time.
    undo: SmallMap<(Instant, u64), Action>,
    /// Counts the entries ever added to `undo`, to keep those of the same time apart.
    undo_sequence: u64,
    lease_reads: bool,
    /// Whether to send reads to servers that may not know the latest writes, and the reads in
    /// progress.
    sends_probes: bool,
    probe: Option<Probe>,
    ends: Instant,
    /// Whether one server is down at the end, and the others must do without it.
    ends_with_one_down: bool,
    left_down: Option<NodeId>,
    /// How many of the two final rounds are done: undoing all faults, then restarts and last
    /// writes.
    cleanups: u32,
    episodes: Option<Episodes>,
    /// How much `FaultKind::ForgetfulDisks` and `FaultKind::DamageTail` may do, and the one in
    /// progress.
    disk_limits: Limits,
    bad_disks: Option<BadDisks>,
}

/// A series of reads from a server that may not know the latest writes.
#[derive(Clone, Debug)]
struct Probe {
    node: NodeId,
    path: ReadPath,
    /// The key that clients write meanwhile.
    key: String,
    next: Instant,
    gap: Duration,
    left: u64,
}

/// A world and its nemesis. Cloning is cheap.
#[derive(Clone, Debug)]
pub struct FaultyRun {
    world: World,
    nemesis: Nemesis,
    /// When an endurance run next discards its past. `None` if the scenario must stay complete.
    discards_at: Option<Instant>,
}

impl FaultyRun {
    /// Draws a run from the seed. All servers have the injected bugs `mutants`. Most seeds give a
    /// cluster of the newest level.
    #[must_use]
    pub fn new(mode: RunMode, seed: u64, mutants: Mutants) -> FaultyRun {
        FaultyRun::at_level(mode, seed, mode.level_of(seed), mutants)
    }

    /// Like `new`, with a given level. `level` is the highest that the cluster reaches, and at
    /// least [`Level::OLDEST`].
    #[must_use]
    pub fn at_level(mode: RunMode, seed: u64, level: Level, mutants: Mutants) -> FaultyRun {
        assert!(level >= Level::OLDEST, "no cluster runs at level {level}");
        let stream = StableHash::default().text("nemesis").text(mode.name());
        let mut rng = Rng::new(stream.number(seed).finish());
        let (mut scenario, nemesis) = if mode.has_lasting_faults() {
            let (episodes, scenario) = Episodes::draw(mode, seed, level, &mut rng);
            let nemesis = Nemesis {
                episodes: Some(episodes),
                ..Nemesis::idle_until(episodes::FAULTS_END, rng)
            };
            (scenario, nemesis)
        } else {
            generator::draw(mode, seed, level, rng)
        };

        scenario.mutants = mutants;
        FaultyRun {
            world: World::new(Arc::new(scenario)),
            nemesis,
            discards_at: None,
        }
    }

    /// Creates an endurance run, which discards its past and so leaves no scenario. The same
    /// [`Endurance`] gives the same run.
    #[must_use]
    pub fn endurance(endurance: &Endurance) -> FaultyRun {
        let stream = StableHash::default().text("endurance");
        let mut rng = Rng::new(stream.number(endurance.seed).finish());
        let ends = endurance.ends();
        let nemesis = Nemesis {
            kinds: endurance::fault_kinds(),
            gap: endurance.between_faults.as_micros(),
            request_gap: endurance.between_requests.as_micros(),
            next_fault: FAULTS_BEGIN,
            next_request: FAULTS_BEGIN,
            lease_reads: true,
            ..Nemesis::idle_until(ends, rng.clone())
        };
        FaultyRun {
            world: World::new(Arc::new(endurance.scenario(&mut rng))),
            nemesis,
            discards_at: Some(DISCARD_EVERY),
        }
    }

    /// Takes the next step, after the nemesis has added its actions. `None` if nothing is left to
    /// happen.
    pub fn step(&mut self) -> Option<Step> {
        let step = loop {
            let next_action_at = self.nemesis.next_action_at();
            if let Some(step) = self.world.step_before(next_action_at) {
                break step;
            }
            let at = next_action_at?;
            for action in self.nemesis.act(at, &self.world) {
                self.world.add_action(TimedAction { at, action });
            }
            if let Some(episodes) = &mut self.nemesis.episodes {
                for timed in episodes.begin(at, &self.world, &mut self.nemesis.rng) {
                    self.world.add_action(timed);
                }
            }
        };

        let at = self.world.now();
        if self.discards_at.is_some_and(|due| due <= at) {
            self.world.discard_past();
            self.discards_at = Some(Instant(at.0 + DISCARD_EVERY.0));
        }

        for action in self.nemesis.inject_waiting(&self.world) {
            self.world.add_action(TimedAction { at, action });
        }
        Some(step)
    }

    /// Draws other faults from now on, a different series for each `variant`. They come often, and
    /// include crashes and isolated leaders, which Raft survives in every mode.
    pub fn vary_faults(&mut self, variant: u64) {
        let nemesis = &mut self.nemesis;
        nemesis.rng = Rng::new(variant);
        if nemesis.episodes.is_some() {
            return;
        }

        let soon = self.world.now() + Duration::micros(1);
        nemesis.kinds.extend([
            FaultKind::Crash,
            FaultKind::CrashLeader,
            FaultKind::IsolateLeader,
            FaultKind::IsolateOldLeader,
        ]);
        nemesis.gap = nemesis.gap.min(100_000);
        nemesis.next_fault = soon;

        // Faults get their full time again, unless applications run, which end at a fixed time.
        // Such runs have no probes.
        if nemesis.sends_probes {
            if nemesis.cleanups > 0 {
                nemesis.undo = SmallMap::new();
                nemesis.probe = None;
                nemesis.cleanups = 0;
            }
            nemesis.ends = soon + FAULTS_LAST;
            nemesis.next_request = soon;
        }
    }

    #[must_use]
    pub fn world(&self) -> &World {
        &self.world
    }

    /// Returns when all faults are undone.
    #[must_use]
    pub fn ends(&self) -> Instant {
        self.nemesis.ends
    }

    /// Tells whether the nemesis has added its last action, and the world has carried it out.
    #[must_use]
    pub fn is_over(&self) -> bool {
        let world = &self.world;
        self.nemesis.next_action_at().is_none()
            && world.actions_done() == world.scenario().actions.len()
    }
}

impl Nemesis {
    /// Creates a nemesis that draws no faults or requests, and only cleans up at `ends`.
    fn idle_until(ends: Instant, rng: Rng) -> Nemesis {
        Nemesis {
            rng,
            kinds: Vec::new(),
            victims: Vec::new(),
            gap: 0,
            request_gap: 0,
            sends_commands: false,
            mixture: Mixture::Few,
            stretch: 1,
            has_bursts: false,
            level: Level::NEWEST,
            next_fault: ends,
            next_request: ends,
            waiting: SmallSet::new(),
            undo: SmallMap::new(),
            undo_sequence: 0,
            lease_reads: false,
            sends_probes: false,
            probe: None,
            ends,
            ends_with_one_down: false,
            left_down: None,
            cleanups: 0,
            episodes: None,
            disk_limits: Limits::Any,
            bad_disks: None,
        }
    }

    /// Returns the time of the next action. `None` if it is done.
    fn next_action_at(&self) -> Option<Instant> {
        match self.cleanups {
            0 => {
                let undo = self.undo.keys().next().map(|(at, _)| *at);
                let episode = self.episodes.as_ref().and_then(Episodes::next_at);
                let probe = self.probe.as_ref().map(|probe| probe.next);
                let regular = self.next_fault.min(self.next_request).min(self.ends);
                [Some(regular), undo, episode, probe]
                    .into_iter()
                    .flatten()
                    .min()
            }
            1 => Some(self.ends + RESTART_AGAIN_AFTER),
            _ => None,
        }
    }

    /// Returns the actions that are due: repairs of earlier faults, requests, and a new fault.
    fn act(&mut self, now: Instant, world: &World) -> Vec<Action> {
        if now >= self.ends {
            self.cleanups += 1;
            return match self.cleanups {
                1 => self.undo_everything(world),
                _ => {
                    let restarts =
                        restarts(world).filter(|action| !self.restarts_left_down(action));
                    restarts.chain(requests::last_writes(world)).collect()
                }
            };
        }

        let mut actions = Vec::new();
        while let Some(((at, _), _)) = self.undo.first()
            && *at <= now
            && let Some((_, action)) = self.undo.pop_first()
        {
            actions.extend(faults::remaining_undo(action, world));
        }

        actions.extend(self.next_probe_read(now, world));
        if self.next_request <= now {
            let gap = self.rng.between(1, 2 * self.request_gap);
            self.next_request = now + Duration::micros(gap);
            let is_calm = self.kinds.is_empty();
            actions.extend(if self.sends_commands && self.rng.chance(900_000) {
                commands::draw(world, self.level, &mut self.rng)
            } else if is_calm && self.rng.chance(50_000) {
                requests::long_read(world, &mut self.rng)
            } else {
                Some(requests::draw(world, self.lease_reads, &mut self.rng))
            });
        }

        if self.next_fault <= now {
            self.next_fault = now + self.gap_after_fault(world);
            let drawn = self.rng.below(self.kinds.len() as u64);
            let kind = self.kinds.get(drawn as usize).copied();
            let must_wait = self
                .bad_disks
                .as_ref()
                .is_some_and(BadDisks::excludes_other_faults);
            if let Some(kind) = kind.filter(|_| !must_wait) {
                actions.extend(self.inject(kind, now, world));
            }
        }
        actions
    }

    fn gap_after_fault(&mut self, world: &World) -> Duration {
        let longest = if self.has_bursts && self.rng.chance(500_000) {
            world.longest_election_timeout().as_micros() / 4
        } else {
            2 * self.gap
        };
        Duration::micros(self.rng.between(1, longest))
    }

    /// Multiplies a time by a random factor up to `stretch`, so that it matters to servers with
    /// short timeouts in some runs, and to those with long ones in others.
    fn stretched(&mut self, micros: u64) -> Duration {
        let factor = match self.stretch {
            1 => 1,
            stretch => self.rng.between(1, stretch),
        };
        Duration::micros(micros * factor)
    }

    /// Undoes all faults. One server may go down at the same time, so that another one that has
    /// just returned is needed.
    fn undo_everything(&mut self, world: &World) -> Vec<Action> {
        let mut actions = faults::undo_everything(world);
        self.waiting = SmallSet::new();
        self.bad_disks = None;
        if self.ends_with_one_down {
            let (last, changes) = faults::last_crash(world, &self.victims, &mut self.rng);
            self.left_down = Some(last);
            actions.retain(|action| !self.restarts_left_down(action));
            actions.extend(changes);
            // A returning server may need a snapshot, and a message may still be lost.
            self.waiting.insert(FaultKind::DropSnapshotResponse);
        }
        actions
    }

    fn restarts_left_down(&self, action: &Action) -> bool {
        matches!(action, Action::Restart { node } if self.left_down == Some(*node))
    }

    /// Injects a waiting fault if the last step made it possible.
    fn inject_waiting(&mut self, world: &World) -> Vec<Action> {
        if let Some(disks) = &mut self.bad_disks {
            // Each stage must see the effects of the one before it.
            let is_settled = world.actions_done() == world.scenario().actions.len();
            let actions = is_settled.then(|| disks.advance(world, &mut self.rng));
            self.bad_disks.take_if(|disks| disks.is_over());
            if let Some(actions) = actions.filter(|actions| !actions.is_empty()) {
                return actions;
            }
        }

        let mut waiting = std::mem::take(&mut self.waiting);
        while let Some(kind) = waiting.pop_first() {
            let actions = self.inject(kind, world.now(), world);
            if !actions.is_empty() {
                self.waiting.extend(waiting);
                return actions;
            }
        }
        Vec::new()
    }

    /// Begins to stage bad disks, unless others are in progress.
    fn begin_bad_disks(&mut self, damage: Damage, world: &World) -> Vec<Action> {
        if self.bad_disks.is_some() {
            return Vec::new();
        }

        let begun = BadDisks::begin(
            self.disk_limits,
            damage,
            &self.victims,
            world,
            &mut self.rng,
        );
        let (disks, actions) = begun.unzip();
        if disks.as_ref().is_some_and(BadDisks::excludes_other_faults) {
            self.waiting = SmallSet::new();
            self.undo = SmallMap::new();
        }
        self.bad_disks = disks;
        actions.unwrap_or_default()
    }

    /// Starts a series of reads from this server.
    fn probe(&mut self, now: Instant, node: NodeId) {
        let gap = self.rng.between(2_000, 12_000);
        let gap = self.stretched(gap);
        let path = if self.lease_reads && self.rng.chance(600_000) {
            ReadPath::Lease
        } else {
            ReadPath::Quorum
        };
        self.probe = Some(Probe {
            node,
            path,
            key: requests::text_key(&mut self.rng),
            next: now + gap,
            gap,
            left: PROBE_READS,
        });
    }

    /// Returns the next request of the series, if it is due and some client is idle.
    fn next_probe_read(&mut self, now: Instant, world: &World) -> Option<Action> {
        let probe = self.probe.as_mut().filter(|probe| probe.next <= now)?;
        let node = probe.node;
        let path = probe.path;
        let key = probe.key.clone();
        probe.next = now + probe.gap;
        probe.left -= 1;
        if probe.left == 0 {
            self.probe = None;
        }
        requests::probe(world, node, path, key, &mut self.rng)
    }

    /// Draws a fault of this kind. If nothing fits it now, it may wait for its moment.
    fn inject(&mut self, kind: FaultKind, now: Instant, world: &World) -> Vec<Action> {
        let fault = match kind {
            FaultKind::RaiseLevel => operators::raise(world, self.level, &mut self.rng),
            FaultKind::Reconfigure => self.mixture.reconfigure(world, &mut self.rng),
            FaultKind::ForgetfulDisks => return self.begin_bad_disks(Damage::OldCopy, world),
            FaultKind::DamageTail => return self.begin_bad_disks(Damage::Tail, world),
            kind => faults::draw(kind, world, &self.victims, &mut self.rng),
        };
        let Some(faults::Fault { mut actions, undo }) = fault else {
            if kind.waits_for_moment() {
                self.waiting.insert(kind);
            }
            return Vec::new();
        };

        let next = pick(&mut self.rng, kind.follow_ups());
        self.waiting.extend(sometimes(next, 750_000, &mut self.rng));

        // Send reads to a server that may be outdated: a leader that may soon be replaced, or a
        // server that has just started.
        let outdated = match kind {
            FaultKind::RestartReader => restarted(&actions),
            kind if kind.leaves_old_leader() => world.leader(),
            _ => None,
        };
        if let Some(node) = outdated
            && self.sends_probes
            && self.probe.is_none()
        {
            self.probe(now, node);
        }

        for action in &mut actions {
            if let Action::Delay { by, .. } = action {
                *by = self.stretched(by.as_micros());
            }
        }
        for undo in undo {
            // A fault is sometimes undone at once, mostly soon, and sometimes much later.
            let octave = self.rng.below(7);
            let later = if self.rng.chance(200_000) {
                self.rng.between(1_000, 20_000)
            } else {
                self.rng.between(20_000, 60_000 << octave)
            };
            let later = self.stretched(later.max(kind.lasts_for()));
            self.undo_sequence += 1;
            self.undo.insert((now + later, self.undo_sequence), undo);
        }
        actions
    }
}

/// Tells whether every fault is undone. Lost disk data can't be undone, and servers may stay down,
/// but that concerns at most a minority, and none if all members must be equal at the end. Only
/// then must the cluster become idle.
#[must_use]
pub fn all_faults_undone(world: &World) -> bool {
    let actions = world.scenario().actions.iter();
    let mut impaired: SmallSet<NodeId> = actions
        .filter_map(|timed| match timed.action {
            Action::Corrupt { node, .. }
            | Action::Tear { node, .. }
            | Action::RemoveFile { node, .. }
            | Action::RestoreImage { node, .. }
            | Action::Init { node }
            | Action::WipeDisk { node } => Some(node),
            _ => None,
        })
        .collect();

    let may_stay_down = !world.scenario().expect.equal;
    let mut left = faults::undo_everything(world);
    left.retain(|action| match action {
        Action::Restart { node } if may_stay_down => {
            impaired.insert(*node);
            false
        }
        _ => true,
    });

    let healthy = world.nodes().len() - impaired.len();
    left.is_empty() && 2 * healthy > world.nodes().len()
}

fn restarted(actions: &[Action]) -> Option<NodeId> {
    actions.iter().find_map(|action| match action {
        Action::Restart { node } => Some(*node),
        _ => None,
    })
}

fn restarts(world: &World) -> impl Iterator<Item = Action> + '_ {
    let down = world.nodes().iter().filter(|node| node.replica().is_none());
    down.map(|node| Action::Restart { node: node.id() })
}

fn pick<T: Copy>(rng: &mut Rng, from: &[T]) -> Option<T> {
    from.get(rng.below(from.len() as u64) as usize).copied()
}

/// Keeps `value` with a probability of `ppm` millionths. Draws nothing if it is `None`.
fn sometimes<T>(value: Option<T>, ppm: u32, rng: &mut Rng) -> Option<T> {
    let value = value?;
    rng.chance(ppm).then_some(value)
}

/// Keeps each item with a probability of `ppm` millionths.
fn random_subset<T>(items: impl Iterator<Item = T>, ppm: u32, rng: &mut Rng) -> Vec<T> {
    items.filter(|_| rng.chance(ppm)).collect()
}

/// Draws two messages and prefers the rarer kind.
fn in_flight<'w>(rng: &mut Rng, world: &'w World) -> Option<&'w InFlight> {
    let count = world.network().in_flight().count() as u64;
    let mut drawn = || world.network().in_flight().nth(rng.below(count) as usize);
    let one = drawn()?;
    let other = drawn()?;
    Some(if is_frequent(one) { other } else { one })
}

/// Tells whether messages of this kind are in flight all the time.
fn is_frequent(message: &InFlight) -> bool {
    match &message.payload {
        Payload::Peer(envelope) => {
            matches!(&envelope.message, Message::AppendRequest(request) if request.entries.is_empty())
                || matches!(
                    &envelope.message,
                    Message::AppendResponse(response)
                        if matches!(response.outcome, AppendOutcome::Accepted { .. })
                )
        }
        Payload::Request(_) | Payload::Response(_) | Payload::Question(_) | Payload::Advice(_) => {
            true
        }
    }
}

#[cfg(test)]
mod tests;
