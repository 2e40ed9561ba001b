//! What if: the commands and faults around one incident, as a [`Rerun`].

use super::Summary;
use super::faults::Kind;
use super::words::counted;
use crate::explain::span;
use crate::journal::commands::Command;
use crate::model::{EstimatePlan, Waits};
use bytes::Bytes;
use flotilla_redis::{Family, Run, join_line};
use flotilla_sim::internal::{Action, Scenario};
use flotilla_sim::{Latency, Rerun, World};
use flotilla_types::{Duration, Instant, NodeId};

/// What is played before an incident, and after its longest wait.
const MARGIN: Duration = Duration::millis(500);
const MAX_LENGTH: Duration = Duration::secs(30);
/// Commands before and after its beginning. The page waits for each run.
const MAX_BEFORE: usize = 500;
const MAX_AFTER: usize = 10_000;
/// Requests without a known connection are spread over so many.
const LANES: usize = 64;
/// It goes through the log, and changes nothing.
const EMPTY_WRITE: &str = "DEL \"\"";

struct Part<'a> {
    from: Instant,
    until: Instant,
    /// The incident goes on after it.
    is_cut: bool,
    commands: Vec<&'a Command>,
}

/// Commands about a connection or a server don't reach the cluster.
fn is_played(command: &Command) -> bool {
    command.row().map_or(command.writes, |row| {
        !matches!(row.run, Run::Server(_))
            || row.family == Family::Transactions
            || row.name == "select"
    })
}

fn lines(command: &Command) -> Vec<String> {
    let line = |words: &[Bytes]| join_line(words.iter().map(|it| &it[..]));
    if command
        .row()
        .is_some_and(|row| row.family != Family::Scripting)
    {
        return vec![line(&command.words)];
    }
    let mut lines = Vec::from_iter(
        command
            .calls()
            .filter(|it| !it.is_empty())
            .take(100)
            .map(line),
    );
    lines.push(EMPTY_WRITE.into());
    if command.exec.is_none() {
        lines.insert(0, "MULTI".into());
        lines.push("EXEC".into());
    }
    lines
}

impl Summary {
    /// Without such an incident, the first commands.
    fn part(&self, incident: usize) -> Part<'_> {
        let all = &self.commands.all;
        let (began, ended) = match self.incidents.get(incident) {
            Some(it) => {
                let slowest = it.slowest.map(|(took, id)| all[id].sent + took);
                (
                    it.fault.from,
                    slowest
                        .max(it.election.map(|it| it.time))
                        .max(it.fault.until)
                        .unwrap_or(it.fault.from),
                )
            }
            None => (all.first().map_or(Instant::ZERO, |it| it.sent), self.now),
        };
        let at = all.partition_point(|it| it.sent < began);
        let from = Instant(began.0.saturating_sub(MARGIN.0)).max(
            at.checked_sub(MAX_BEFORE)
                .map_or(Instant::ZERO, |first| all[first].sent),
        );
        let until = (ended + MARGIN)
            .min(began + MAX_LENGTH)
            .min(all.get(at + MAX_AFTER).map_or(self.now, |it| it.sent));
        Part {
            from,
            until,
            is_cut: until < ended.min(self.now),
            commands: all
                .iter()
                .filter(|it| (from..=until).contains(&it.sent) && is_played(it))
                .collect(),
        }
    }

    fn waits_of(&self, all: &[Duration], elections: u64) -> Waits {
        Waits {
            longest: all.iter().max().map_or(0, |it| it.0),
            waited: all.iter().filter(|it| **it > self.patience).count(),
            elections,
        }
    }

    pub fn plan(&self, incident: usize) -> EstimatePlan {
        let Part {
            from,
            until,
            is_cut,
            commands,
        } = self.part(incident);
        let waits = Vec::from_iter(
            commands
                .iter()
                .filter(|it| !it.blocks)
                .map(|it| it.took(self.now)),
        );
        let elections = self
            .faults
            .elections
            .iter()
            .filter(|it| (from..=until).contains(&it.time))
            .count();
        let mut limits = vec![format!(
            "It plays {} and the faults of that time on an empty cache, with syncs of about {} and the network of a quiet data center.",
            counted(commands.len(), "command", "commands"),
            span(self.faults.usual_sync()),
        )];
        if is_cut {
            limits.insert(
                0,
                "Only this first part fits into a simulation, and all rows count only that part."
                    .into(),
            );
        }
        limits.push(match commands.iter().filter(|it| it.is_script()).count() {
            0 => "No script ran in that time.".into(),
            _ if self.commands.noted.is_empty() => {
                "Scripts don't run: each is a write that changes nothing.".into()
            }
            _ => {
                "Scripts don't run: the recorded calls of each are sent as one transaction.".into()
            }
        });
        limits.push("Commands take no time, but a long one delays all servers as it did.".into());
        EstimatePlan {
            from: from.0,
            until: until.0,
            real: self.waits_of(&waits, elections as u64),
            limits,
        }
    }

    /// The recorded settings, with disks like the recorded ones.
    pub fn recorded_scenario(&self, world: &World) -> Option<Scenario> {
        let (mut scenario, sync) = (world.recording()?.to_scenario(), self.faults.usual_sync().0);
        scenario.disk.sync_latency =
            Latency::Uniform(Duration(sync * 9 / 10), Duration(sync * 11 / 10));
        scenario.server.level = scenario.server.level.max(flotilla_types::Level::TWO);
        Some(scenario)
    }

    pub fn estimate(&self, world: &World, incident: usize, scenario: Scenario) -> Option<Waits> {
        let (part, mut rerun) = (self.part(incident), Rerun::default());
        let mut replied_at = vec![Instant::ZERO; self.commands.connections.len()];
        for (number, command) in part.commands.iter().enumerate() {
            let (own, at) = (
                &self.commands.connections[command.connection],
                Instant(command.sent.since(part.from).0),
            );
            let lane = if own.is_client {
                number % LANES
            } else {
                usize::from(command.blocks)
            };
            let Some(server) = own.server else { continue };
            let connection = (server, (command.connection * LANES + lane) as u32);
            match command.blocks {
                true => rerun.add_blocking(at, connection, lines(command)),
                false => rerun.add_command(
                    at,
                    connection,
                    lines(command),
                    replied_at[command.connection],
                ),
            }
            replied_at[command.connection] = at + command.took(self.now);
        }
        self.add_faults(world, &part, &mut rerun);
        let leader = self
            .faults
            .leader_at(part.from)
            .filter(|it| (1..=scenario.nodes).contains(&it.0));
        let result = rerun.simulate(scenario, leader.unwrap_or(NodeId(1)))?;
        Some(self.waits_of(&result.waits, result.elections))
    }

    fn add_faults(&self, world: &World, part: &Part<'_>, rerun: &mut Rerun) {
        let mut faults = self.faults.found(world, self.now);
        // A leader that the recording lacks, and that fell silent, has probably stopped.
        let silent = self.incidents.iter().map(|it| &it.fault);
        faults.extend(
            silent
                .filter(|it| {
                    it.kind == Kind::Election
                        && it
                            .server
                            .is_some_and(|node| !self.faults.was_recorded(node))
                })
                .cloned(),
        );
        let slow = |node, took: u64| {
            let factor = (took / self.faults.usual_sync().0).clamp(1, 1_000_000) as u32;
            [
                Action::SlowDisk { node, factor },
                Action::SlowDisk { node, factor: 1 },
            ]
        };
        for fault in faults
            .iter()
            .filter(|it| it.from <= part.until && it.until.is_none_or(|end| end > part.from))
        {
            for node in world
                .nodes()
                .iter()
                .map(|it| it.id())
                .filter(|it| fault.kind == Kind::LongStep || Some(*it) == fault.server)
            {
                let (actions, until) = match fault.kind {
                    Kind::Stopped | Kind::RecordingEnds => (
                        [Action::Kill { node }, Action::Restart { node }],
                        fault.until,
                    ),
                    Kind::Election => ([Action::Kill { node }, Action::Restart { node }], None),
                    Kind::ShutDown => (
                        [Action::ShutDown { node }, Action::Restart { node }],
                        fault.until,
                    ),
                    Kind::Paused | Kind::StoodStill => (
                        [Action::Pause { node }, Action::Resume { node }],
                        fault.until.or(Some(self.now)),
                    ),
                    Kind::CutOff => ([Action::Isolate { node }, Action::Heal {}], fault.until),
                    // Slow syncs that are far apart are played one after the other.
                    Kind::SlowDisk => (
                        slow(node, fault.total.0 / fault.count),
                        Some(
                            fault.from + Duration(fault.total.0 - fault.total.0 / fault.count / 2),
                        ),
                    ),
                    // Heartbeats go on during a long command, as they do during one slow sync.
                    Kind::LongStep => {
                        let took = fault
                            .until
                            .map_or(0, |until| until.since(fault.from).0)
                            .min(2 * fault.longest.0);
                        (slow(node, took), Some(fault.from + Duration(took / 2)))
                    }
                    Kind::SlowServer
                    | Kind::CatchUp
                    | Kind::Snapshot
                    | Kind::FullCache
                    | Kind::Waits => continue,
                };
                for (time, action) in [fault.from].into_iter().chain(until).zip(actions) {
                    rerun.add_action(Instant(time.0.saturating_sub(part.from.0)), action);
                }
            }
        }
    }
}
