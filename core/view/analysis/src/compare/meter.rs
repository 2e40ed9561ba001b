//! Measures one run of a comparison: its clients' waits and failures, elections and catch-ups.

use super::tally::Tally;
use crate::incidents;
use flotilla_check::Checker;
use flotilla_frame::cluster::catch_up::CatchUps;
use flotilla_frame::commands::{Command, Commands};
use flotilla_frame::explain::span;
use flotilla_frame::model::Measured;
use flotilla_redis::Run;
use flotilla_sim::{
    ClientEvent, Observer, OperationResult, Place, RetryReason, SimEventKind, Step, World,
};
use flotilla_types::{Instant, SmallSet};

pub(super) const TOO_LONG: &str = "the simulation took too many steps, and was ended early";
const STILL_BEHIND: &str =
    "a server was still behind at the end, so its time to catch up is longer than shown";

#[derive(Debug, Default)]
pub(crate) struct Measures {
    pub longest_wait: Option<Measured>,
    pub usual_wait: Option<Measured>,
    pub elections: Option<Measured>,
    pub failed: Option<Measured>,
    pub catch_up: Option<Measured>,
    pub read_wait: Option<Measured>,
    pub write_wait: Option<Measured>,
    pub answers: Option<Measured>,
    pub hit_rate: Option<Measured>,
    pub outdated_reads: Option<Measured>,
    pub failed_checks: Option<Measured>,
    pub messages: Option<Measured>,
    pub cached: Option<Measured>,
    pub leaderless: Option<Measured>,
    pub slow_wait: Option<Measured>,
}

impl Measures {
    /// Returns the values in the same order as [`Measure::ALL`](super::measure::Measure::ALL).
    pub fn in_order(&self) -> Vec<Option<Measured>> {
        vec![
            self.longest_wait,
            self.usual_wait,
            self.elections,
            self.failed,
            self.catch_up,
            self.read_wait,
            self.write_wait,
            self.answers,
            self.hit_rate,
            self.outdated_reads,
            self.failed_checks,
            self.messages,
            self.cached,
            self.leaderless,
            self.slow_wait,
        ]
    }
}

/// Tells whether a command counts as a request to the cluster. A transaction counts once, and a
/// command that a server answers by itself doesn't count.
fn reaches_cluster(command: &Command) -> bool {
    let is_local =
        |row: &flotilla_redis::Command| matches!(row.run, Run::Server(_)) && row.name != "exec";
    command.exec.is_none() && !command.row().is_some_and(is_local)
}

fn has_failed(command: &Command) -> bool {
    let is_lost = command.ended.is_some() && command.reply.is_none() && !command.blocks;
    incidents::has_failed(command) || (is_lost && reaches_cluster(command))
}

/// Measures the waits and failures of recorded or simulated commands. `now` ends the wait of an
/// open one.
pub(crate) fn of_commands<'a>(
    commands: impl Iterator<Item = &'a Command>,
    now: Instant,
) -> Measures {
    let counted = Vec::from_iter(commands);
    let timed = counted
        .iter()
        .filter(|command| !command.blocks && reaches_cluster(command));
    let mut timed = Vec::from_iter(timed.copied());
    timed.sort_by_key(|command| command.took(now));

    let wait = |command: &&Command| Measured::at(command.sent, command.took(now).0);
    let median = |sorted: &[&Command]| sorted.get(sorted.len() / 2).map(wait);
    let (writes, reads): (Vec<&Command>, Vec<&Command>) =
        timed.iter().partition(|command| command.writes);
    let answered = timed
        .iter()
        .filter(|command| command.reply.is_some() && !has_failed(command))
        .count();
    let from = timed.iter().map(|command| command.sent).min();
    let until = timed
        .iter()
        .map(|command| command.ended.unwrap_or(now))
        .max();

    let failed = Vec::from_iter(counted.iter().filter(|command| has_failed(command)));
    let first = failed.first().copied().or(counted.first());
    Measures {
        longest_wait: timed.last().map(wait),
        usual_wait: median(&timed),
        slow_wait: timed.get(timed.len() * 99 / 100).map(wait),
        read_wait: median(&reads),
        write_wait: median(&writes),
        answers: from
            .zip(until)
            .and_then(|(from, until)| Measured::rate(answered as u64, from, until)),
        failed: first.map(|first| Measured::at(first.sent, failed.len() as u64)),
        ..Measures::default()
    }
}

#[derive(Debug, Default)]
pub(super) struct Meter {
    commands: Commands,
    tally: Tally,
    /// The invariant checks. They need every step of a run, so the simulation of a recorded
    /// incident, whose first steps are not observed, has none.
    checker: Option<Checker>,
    /// The time of the first observed step.
    began: Option<Instant>,
    /// The number of elections until the first observed step.
    elections_before: Option<u64>,
    elections: Option<Measured>,
    catch_ups: CatchUps,
    catch_up: Option<Measured>,
    /// Set when the measured period ends.
    closed: Option<ClosedPeriod>,
    remarks: SmallSet<String>,
}

#[derive(Debug)]
struct ClosedPeriod {
    command_count: usize,
    /// The indexes of the commands that still await a reply.
    open: Vec<usize>,
}

impl Meter {
    /// Measures a step. `world` is the state after the step.
    pub fn observe(&mut self, world: &World, step: &Step) {
        self.follow_commands(world, step);
        self.tally.observe(world, step);
        if let Some(closed) = &mut self.closed {
            closed
                .open
                .retain(|id| self.commands.all[*id].ended.is_none());
            return;
        }

        self.began.get_or_insert(step.time);
        let before = *self.elections_before.get_or_insert(world.elections());
        let elections = world.elections() - before;
        // The measure's moment is that of the first new election. Later ones only raise the count.
        match &mut self.elections {
            Some(measured) if measured.value > 0 || elections == 0 => measured.value = elections,
            _ => self.elections = Some(Measured::at(step.time, elections)),
        }
        self.catch_ups.observe(world, step);
        let times = self
            .catch_ups
            .all()
            .map(|(_, catch_up)| Measured::at(catch_up.began, catch_up.took(step.time).0));
        self.catch_up = times
            .chain(self.catch_up)
            .max_by_key(|measured| measured.value);
    }

    fn follow_commands(&mut self, world: &World, step: &Step) {
        for event in &step.events {
            let Place::Client(client) = event.place else {
                continue;
            };
            let SimEventKind::Client(client_event) = &event.kind else {
                continue;
            };

            match client_event {
                // `on_step` below counts a Redis connection's commands, so don't count the request
                // that carries them too.
                ClientEvent::Invoked(request) if !world.is_of_connection(client, request) => {
                    self.commands.ask(step.time, client, request);
                }
                ClientEvent::Answered(answer) => {
                    let id = self.commands.answer(client, answer);
                    // Without a reply, a refused request counts as failed.
                    if let (Some(id), OperationResult::Refused(_)) = (id, &answer.result) {
                        self.commands.all[id].reply = None;
                    }
                }
                ClientEvent::Retried {
                    why: RetryReason::TimedOut,
                    ..
                } if !world.has_connected(client) => {
                    let timeout = span(world.scenario().clients.timeout);
                    self.remark(format!(
                        "a client waited for its timeout of {timeout} before it asked again"
                    ));
                }
                _ => {}
            }
        }

        self.commands.on_step(step);
    }

    /// Runs the invariant checks. It must be called for every step of the run, also those that are
    /// not measured.
    pub fn check(&mut self, world: &World, step: &Step) {
        self.checker.get_or_insert_default().observe(world, step);
    }

    fn failed_checks(&mut self) -> Option<Measured> {
        let checker = self.checker.take()?;
        let names = SmallSet::from_iter(
            checker
                .violations()
                .iter()
                .map(|violation| violation.check.name()),
        );
        for name in names.iter() {
            self.remark(format!("the check \"{name}\" failed"));
        }
        let first = checker
            .violations()
            .iter()
            .next()
            .map_or(Instant::ZERO, |violation| violation.time);
        Some(Measured::at(first, names.len() as u64))
    }

    pub fn remark(&mut self, remark: String) {
        self.remarks.insert(remark);
    }

    /// Ends the measured period. From now on, only the answers to earlier commands count.
    pub fn close(&mut self) {
        let commands = self.commands.all.iter().enumerate();
        let open = commands.filter(|(_, command)| command.ended.is_none() && !command.blocks);
        let open = open.map(|(id, _)| id).collect();
        self.closed = Some(ClosedPeriod {
            command_count: self.commands.all.len(),
            open,
        });
    }

    pub fn awaits_answers(&self) -> bool {
        self.closed
            .as_ref()
            .is_some_and(|closed| !closed.open.is_empty())
    }

    /// Returns the measures and the remarks. A command that is still open counts as failed.
    pub fn finish(mut self, world: &World) -> (Measures, Vec<String>) {
        let now = world.now();
        let counted = self
            .closed
            .as_ref()
            .map_or(usize::MAX, |closed| closed.command_count);
        self.commands.all.truncate(counted);
        for command in &mut self.commands.all {
            command.ended.get_or_insert(now);
        }
        if self
            .catch_ups
            .all()
            .any(|(_, catch_up)| catch_up.ended.is_none())
        {
            self.remark(STILL_BEHIND.into());
        }

        let no_catch_up = self.began.map(|time| Measured::at(time, 0));
        let mut measures = Measures {
            elections: self.elections,
            catch_up: self.catch_up.or(no_catch_up),
            ..of_commands(self.commands.all.iter(), now)
        };
        measures.failed_checks = self.failed_checks();
        self.tally.add_to(&mut measures, world);
        (measures, self.remarks.iter().cloned().collect())
    }
}
