//! Estimates how a recorded incident would have gone with other settings. It turns the commands and
//! faults around the incident into a [`Rerun`] for the simulator.
//!
//! Syncs take their recorded average. A connection sends its recorded commands whatever the replies
//! are, but waits for a reply where the real one did. A script is sent as a transaction of its
//! first 100 recorded calls, and a `SET` of a long value as a short command that takes as much
//! memory. Commands take no time, so a long one is played as a delay of all servers.

use super::Summary;
use super::cards::counted;
use super::faults::{Fault, Kind};
use bytes::Bytes;
use flotilla_cache::FOUNDED;
use flotilla_frame::commands::Command;
use flotilla_frame::explain::span;
use flotilla_frame::model::Waits;
use flotilla_redis::{Family, Run, join_line};
use flotilla_sim::{Action, Latency, Rerun, Scenario, World, bounds};
use flotilla_types::{Duration, Instant, NodeId};

/// How much time is simulated before an incident, and after its end.
const MARGIN: Duration = Duration::millis(500);
const MAX_LENGTH: Duration = Duration::secs(30);
/// How many commands are simulated before an incident begins; `MAX_COMMANDS_AFTER` limits those
/// after that. The playground waits for each run.
const MAX_COMMANDS_BEFORE: usize = 500;
const MAX_COMMANDS_AFTER: usize = 10_000;
/// How many of a script's recorded calls are simulated.
const MAX_SCRIPT_CALLS: usize = 100;
/// The number of simulated connections for requests whose real connection is unknown.
const LANES: usize = 64;
/// A stand-in command that goes through the log and changes nothing.
const EMPTY_WRITE: &str = "DEL \"\"";

/// The part of a recording that is simulated.
pub(super) struct Part<'a> {
    pub from: Instant,
    pub until: Instant,
    /// Whether the incident continues after `until`.
    is_cut: bool,
    pub commands: Vec<&'a Command>,
}

/// Tells whether a command is simulated. Commands about a connection or a server don't reach the
/// cluster.
fn is_simulated(command: &Command) -> bool {
    command.row().map_or(command.writes, |row| {
        !matches!(row.run, Run::Server(_))
            || row.family == Family::Transactions
            || row.name == "select"
    })
}

/// Returns a short command that takes as much memory as a `SET` of `length` bytes.
pub(super) fn string_of_length(key: &[u8], length: u64) -> String {
    let last = length.saturating_sub(1).to_string();
    join_line([&b"SETRANGE"[..], key, last.as_bytes(), b"x"].into_iter())
}

/// Returns the lines that the simulation sends for a recorded command.
fn lines(command: &Command) -> Vec<String> {
    let line = |words: &[Bytes]| {
        let line = join_line(words.iter().map(|word| &word[..]));
        match line.len() {
            1..=bounds::VALUE => line,
            _ => EMPTY_WRITE.into(),
        }
    };

    if let ([_, key, ..], [_, _, length, ..]) = (&command.words[..], &command.lengths[..])
        && command.row().is_some_and(|row| row.name == "set")
    {
        return vec![string_of_length(key, *length as u64)];
    }
    if command
        .row()
        .is_some_and(|row| row.family != Family::Scripting)
    {
        return vec![line(&command.words)];
    }

    let mut lines = Vec::from_iter(
        command
            .calls()
            .filter(|call| !call.is_empty())
            .take(MAX_SCRIPT_CALLS)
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
    /// Chooses the part around an incident, or the first commands if there is no such incident.
    pub(super) fn part(&self, incident: usize) -> Part<'_> {
        let commands = &self.commands.all;
        let (began, ended) = match self.incidents.get(incident) {
            Some(incident) => {
                let slowest = incident.slowest.map(|(took, id)| commands[id].sent + took);
                (
                    incident.fault.from,
                    slowest
                        .max(incident.election.map(|election| election.time))
                        .max(incident.fault.until)
                        .unwrap_or(incident.fault.from),
                )
            }
            None => (
                commands
                    .first()
                    .map_or(Instant::ZERO, |command| command.sent),
                self.now,
            ),
        };

        let first_index = commands.partition_point(|command| command.sent < began);
        let earliest = first_index
            .checked_sub(MAX_COMMANDS_BEFORE)
            .map_or(Instant::ZERO, |first| commands[first].sent);
        let latest = commands
            .get(first_index + MAX_COMMANDS_AFTER)
            .map_or(self.now, |command| command.sent);
        let from = Instant(began.0.saturating_sub(MARGIN.0)).max(earliest);
        let until = (ended + MARGIN).min(began + MAX_LENGTH).min(latest);
        Part {
            from,
            until,
            is_cut: until < ended.min(self.now),
            commands: commands
                .iter()
                .filter(|command| (from..=until).contains(&command.sent) && is_simulated(command))
                .collect(),
        }
    }

    fn waits_of(&self, waits: &[Duration], elections: u64) -> Waits {
        Waits {
            longest: waits.iter().max().map_or(0, |wait| wait.0),
            waited: waits
                .iter()
                .filter(|wait| **wait > self.wait_threshold)
                .count(),
            elections,
        }
    }

    /// Says how the simulation differs from the real cluster, and what that does to the waits.
    pub(super) fn limits(&self, part: &Part<'_>, is_filled: bool) -> Vec<String> {
        let commands = counted(part.commands.len(), "command", "commands");
        let length = span(part.until.max(part.from).since(part.from));
        let which = if part.is_cut {
            "at the beginning of the incident, because only that much fits into a simulation"
        } else {
            "around the incident"
        };
        let cache = if is_filled {
            "a cache as full as the real one"
        } else {
            "an empty cache"
        };

        let mut limits = vec![format!(
            "All rows count the {commands} of {length} {which}."
        )];
        limits.extend(self.random_timers(part));
        limits.push(format!(
            "The simulation begins with {cache}, and has syncs of about {} and the network of a \
             quiet data center.",
            span(self.faults.mean_sync_time()),
        ));
        if let Some((shortest, longest)) = self.faults.normal_sync_range {
            limits.push(format!(
                "The real syncs took from {} to {}, and the real network may differ too, so the \
                 usual times are rough.",
                span(shortest),
                span(longest),
            ));
        }
        limits.push("Commands take no time, but a long one delays all servers as it did.".into());
        if part.commands.iter().any(|command| command.is_script()) {
            limits.push(if self.commands.noted.is_empty() {
                "Scripts don't run: each is a write that changes nothing.".into()
            } else {
                "Scripts don't run: the recorded calls of each are sent as one transaction.".into()
            });
        }
        limits
    }

    /// Explains why the longest wait differs from the real one, if a timeout has led to an election
    /// in `part`.
    fn random_timers(&self, part: &Part<'_>) -> Option<String> {
        let elections = self.faults.elections.iter();
        let (winner, waited) = elections
            .filter(|election| (part.from..=part.until).contains(&election.time))
            .find_map(|election| Some((election.leader, election.campaign?.waited?)))?;
        Some(format!(
            "Election timers are random: the real {winner} timed out after {}, and each run draws \
             its own time. So a run's longest wait can be shorter or longer than the real one.",
            span(waited)
        ))
    }

    /// Returns the recorded settings, with disks like the recorded ones.
    pub fn recorded_scenario(&self, world: &World) -> Option<Scenario> {
        let mut scenario = world.recording()?.scenario();
        let sync = self.faults.mean_sync_time().0;
        scenario.disk.sync_latency =
            Latency::Uniform(Duration(sync * 9 / 10), Duration(sync * 11 / 10));
        scenario.server.level = scenario.server.level.max(FOUNDED);
        Some(scenario)
    }

    pub fn estimate(&self, world: &World, incident: usize, scenario: Scenario) -> Option<Waits> {
        let (rerun, leader) = self.rerun(world, &self.part(incident), scenario.nodes);
        let result = rerun.simulate(scenario, leader)?;
        Some(self.waits_of(&result.waits, result.elections))
    }

    /// Builds the simulation of `part`, and returns it with the server that leads at its beginning.
    pub(super) fn rerun(&self, world: &World, part: &Part<'_>, nodes: u32) -> (Rerun, NodeId) {
        let mut rerun = Rerun::default();
        let mut replied_at = vec![Instant::ZERO; self.commands.connections.len()];
        for (number, command) in part.commands.iter().enumerate() {
            let recorded = &self.commands.connections[command.connection];
            let at = Instant(command.sent.since(part.from).0);

            // Each real connection has `LANES` simulated ones. Direct requests use them in turn,
            // and blocking commands use the second, so that they don't hold up others.
            let lane = if recorded.is_client {
                number % LANES
            } else {
                usize::from(command.blocks)
            };
            let Some(server) = recorded.server else {
                continue;
            };
            let connection = (server, (command.connection * LANES + lane) as u32);

            if command.blocks {
                rerun.add_blocking(at, connection, lines(command))
            } else {
                rerun.add_command(
                    at,
                    connection,
                    lines(command),
                    replied_at[command.connection],
                )
            }
            replied_at[command.connection] = at + command.took(self.now);
        }

        self.add_faults(world, part, &mut rerun);
        let leader = self
            .faults
            .leader_at(part.from)
            .filter(|leader| (1..=nodes).contains(&leader.0));
        (rerun, leader.unwrap_or(NodeId(1)))
    }

    fn add_faults(&self, world: &World, part: &Part<'_>, rerun: &mut Rerun) {
        let mut faults = self.faults.found(world, self.now);
        // If the recording lacks a leader that was replaced, assume that it stopped. Its `Election`
        // fault is played as a kill below.
        let silent = self.incidents.iter().map(|incident| &incident.fault);
        faults.extend(
            silent
                .filter(|fault| {
                    fault.kind == Kind::Election
                        && fault
                            .server
                            .is_some_and(|node| !self.faults.was_recorded(node))
                })
                .cloned(),
        );

        let slow = |node, took: u64| {
            let factor = (took / self.faults.mean_sync_time().0).clamp(1, 1_000_000) as u32;
            [
                Action::SlowDisk { node, factor },
                Action::SlowDisk { node, factor: 1 },
            ]
        };

        let overlaps_part = |fault: &&Fault| {
            fault.from <= part.until && fault.until.is_none_or(|end| end > part.from)
        };
        for fault in faults.iter().filter(overlaps_part) {
            for node in world
                .nodes()
                .iter()
                .map(|node| node.id())
                .filter(|node| fault.kind == Kind::LongStep || Some(*node) == fault.server)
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
                    Kind::HungDisk => (
                        [Action::HangDisk { node }, Action::ResumeDisk { node }],
                        fault.until,
                    ),
                    // Play the slow syncs back to back, each with their mean time. The disk
                    // recovers halfway through the last, so that no further sync is slow.
                    Kind::SlowDisk => {
                        let mean = fault.total.0 / fault.count;
                        let recovers_at = fault.from + Duration(fault.total.0 - mean / 2);
                        (slow(node, mean), Some(recovers_at))
                    }
                    // Play a long command as one slow sync, which also delays replies without
                    // stopping heartbeats. The disk recovers halfway through it.
                    Kind::LongStep => {
                        let took = fault
                            .until
                            .map_or(0, |until| until.since(fault.from).0)
                            .min(2 * fault.longest.0);
                        (slow(node, took), Some(fault.from + Duration(took / 2)))
                    }
                    Kind::SlowServer
                    | Kind::Condition(_)
                    | Kind::NoWinner
                    | Kind::CatchUp
                    | Kind::Snapshot
                    | Kind::FullCache
                    | Kind::FullLink
                    | Kind::LargeCommand
                    | Kind::Errors
                    | Kind::Waits => continue,
                };
                for (time, action) in [fault.from].into_iter().chain(until).zip(actions) {
                    rerun.add_action(Instant(time.0.saturating_sub(part.from.0)), action);
                }
            }
        }
    }
}
