//! Checks the applications of a run: simulated Redis clients that use queues, locks and the like.
//! The checks see only what these clients sent and received. They share no code with the commands,
//! and even parse the replies themselves.
//!
//! `history.rs` turns the traffic into operations. `any_scenario.rs` says what holds outside random
//! runs. Each other file is one check, which knows its keys by their names. A check's `judge`
//! handles an operation, and its `look` runs periodically to find what is overdue. A calm run is
//! one without faults or long steps.

mod any_scenario;
mod consumer_groups;
mod discovery;
mod history;
mod jobs;
mod lists;
mod local_caches;
mod locks;
mod notifications;
mod progress;
mod pubsub;
mod scans;
mod scripted_replies;
#[cfg(test)]
mod tests;
mod timeouts;
mod transfers;
mod wakeups;

pub(crate) use any_scenario::ScenarioApplications;

use super::comparisons::Comparisons;
use super::liveness_coverage::JudgedTime;
use discovery::{Discovery, is_sentinel_message};
use flotilla_replica::ClientId;
use flotilla_sim::{
    Client, ConnectionEvent, Node, Place, RunMode, SimEventKind, Step, Traffic, World,
    all_faults_undone,
};
use flotilla_types::{Duration, Instant, NodeId};
use history::{Call, History, HistoryEvent, Op, Topic};
use std::collections::{BTreeMap, BTreeSet};

/// The time within which a reply or a wake-up is due in a run without faults.
const CALM_DEADLINE: Duration = Duration::millis(600);

/// The time within which a wake-up is due after the last fault has ended: servers must start, catch
/// up, and repeat lost requests.
const RECOVERY_DEADLINE: Duration = Duration::secs(8);
/// The least number of election timeouts that a recovery may take, however long they are.
const RECOVERY_TIMEOUTS: u64 = 5;

const LOOK_AT_TIMEOUTS_EVERY: Duration = Duration::millis(50);

/// A clock that is faster than this ends the timeout of a blocking command noticeably early.
const MAX_DRIFT_PPM: u64 = 20_000;

/// The result of a check. The error describes the violation.
type CheckResult = Result<(), String>;

#[derive(Clone, Debug, Default)]
pub(super) struct Applications {
    /// Whether the run has no faults.
    is_faultless: bool,
    /// Whether it has had no long step either, so that all replies are quick.
    is_calm: bool,
    pub discovery: Discovery,
    history: History,
    scripted_replies: scripted_replies::ScriptedReplies,
    lists: lists::Lists,
    jobs: jobs::Jobs,
    consumer_groups: consumer_groups::ConsumerGroups,
    pubsub: pubsub::PubSub,
    notifications: notifications::Notifications,
    scans: scans::Scans,
    local_caches: local_caches::LocalCaches,
    timeouts: timeouts::Timeouts,
    next_look: Instant,
    next_look_at_timeouts: Instant,
    /// The longest election timeout that a server has had.
    longest_timeout: Duration,
    /// The latest look at which a client was not [served](is_served).
    faulty_at: BTreeMap<ClientId, Instant>,
    /// The replies and messages that each check has judged.
    pub compared: Comparisons,
}

fn named(name: &'static str, judged: CheckResult) -> Result<(), (&'static str, String)> {
    judged.map_err(|seen| (name, seen))
}

/// Returns until when a server's timers may be wrong, if this step has set its clock, or if that
/// drifts by more than `ppm`. After a jump back, they stand still for as long. That time adds to
/// what is left of an `earlier` result.
fn timers_wrong_until(
    world: &World,
    step: &Step,
    server: NodeId,
    ppm: u64,
    earlier: Option<Instant>,
) -> Option<Instant> {
    let set_back = step.events.iter().find_map(|event| match event.kind {
        SimEventKind::ClockSet { from, to } if event.place == Place::Node(server) => {
            Some(from.since(to))
        }
        _ => None,
    });
    let drifts = world.node(server).clock().drift_ppm().unsigned_abs() > ppm;
    let lasts = set_back.or(drifts.then_some(Duration::ZERO))?;
    Some(step.time.max(earlier.unwrap_or_default()) + lasts)
}

/// Whether all faults are undone, no server is in a long step, and the client's server is a member.
/// The leader's membership decides, because a removed server may not know of its removal.
pub(super) fn is_served(world: &World, client: ClientId) -> bool {
    let leader = world
        .leader()
        .and_then(|leader| world.node(leader).replica());
    let leader_and_server = leader.zip(world.server_of(client));
    leader_and_server
        .is_some_and(|(leader, server)| leader.raft().membership().members().contains(&server))
        && all_faults_undone(world)
        && !(world.nodes().iter()).any(|node| node.input_queue().is_in_long_step())
}

impl Applications {
    /// Returns the checks for a mode, or `None` if it has no applications.
    pub(super) fn of(mode: Option<RunMode>) -> Option<Applications> {
        let mode = mode.filter(|mode| mode.runs_applications())?;
        Some(Applications {
            is_faultless: !mode.has_faults(),
            is_calm: !mode.has_faults(),
            ..Applications::default()
        })
    }

    /// Notes the servers' clocks and timeouts, on which the times of replies depend, and their
    /// flushes and snapshots.
    pub(super) fn observe_servers(&mut self, world: &World, step: &Step) {
        self.longest_timeout = self.longest_timeout.max(world.longest_election_timeout());
        self.local_caches.observe_servers(world, step);
        self.timeouts.observe_servers(world, step);
        self.is_calm &= !self.timeouts.has_seen_long_step();

        for server in world.nodes().iter().map(Node::id) {
            if timers_wrong_until(world, step, server, MAX_DRIFT_PPM, None).is_none() {
                continue;
            }
            let clients = world.clients().iter().map(Client::id);
            for client in clients.filter(|client| world.server_of(*client) == Some(server)) {
                self.history.clock_wrong_at.insert(client, step.time);
            }
        }
    }

    /// Looks for overdue replies now and then. Call it after [`Applications::observe`].
    pub(super) fn check_timeouts(&mut self, world: &World) -> Result<(), (&'static str, String)> {
        if world.now() < self.next_look_at_timeouts {
            return Ok(());
        }
        self.next_look_at_timeouts = world.now() + LOOK_AT_TIMEOUTS_EVERY;

        if self.is_faultless {
            named("Timeouts", self.timeouts.judge_elections(world))?;
        }
        named("Timeouts", self.timeouts.look(&self.history, world))
    }

    fn recovery_deadline(&self) -> Duration {
        RECOVERY_DEADLINE.max(self.longest_timeout.times(RECOVERY_TIMEOUTS))
    }

    /// Checks the traffic of one step. The error has the name of the check that fails, and what it
    /// saw.
    pub(super) fn observe<'a>(
        &mut self,
        now: Instant,
        events: impl IntoIterator<Item = &'a ConnectionEvent>,
        is_served: impl Fn(ClientId) -> bool,
    ) -> Result<(), (&'static str, String)> {
        for event in events
            .into_iter()
            .filter(|event| !is_sentinel_message(event))
        {
            if let Some(judged) = self.scripted_replies.judge(event, self.is_calm) {
                let is_reply = matches!(event.traffic, Traffic::Reply(_));
                self.compared.count("Dialogues", is_reply.into());
                named("Dialogues", judged)?;
                continue;
            }
            for history_event in self.history.add(now, event) {
                self.count(&history_event);
                self.judge(&history_event)?;
            }
        }

        if now < self.next_look {
            return Ok(());
        }
        self.next_look = now + Duration(CALM_DEADLINE.0 / 4);

        if self.is_calm {
            let history = &self.history;
            let is_late = |_, since: Instant| since + CALM_DEADLINE < now;
            named("Sleeping", wakeups::look(history, is_late))?;
            named("Local caches", self.local_caches.look(history, is_late))?;
            named("Overtaken", progress::look(&self.history, now))?;
            named("Sleeping", self.jobs.look(&self.history, now))?;
            named("Sleeping", self.consumer_groups.look(&self.history, now))?;
            named("Numbered messages", self.pubsub.look(&self.history, now))?;
            named("Notifications", self.notifications.look(&self.history, now))?;
        } else {
            let deadline = self.recovery_deadline();
            let history = &self.history;
            let faulty_at = &mut self.faulty_at;
            for client in BTreeSet::from_iter(history.open.keys().map(|(client, _)| *client)) {
                if !is_served(client) {
                    faulty_at.insert(client, now);
                }
            }
            let is_late = |client, since: Instant| {
                since.max(faulty_at.get(&client).copied().unwrap_or_default()) + deadline < now
            };
            named("Sleeping", wakeups::look(history, is_late))?;
            named("Local caches", self.local_caches.look(history, is_late))?;
        }
        Ok(())
    }

    pub(super) fn count_judged_time(&self, world: &World, span: Duration, time: &mut JudgedTime) {
        if self.discovery.has_clients() {
            time.count(span, "Discovery", self.discovery.is_judging(world));
        }

        let history = &self.history;
        if !history.open.is_empty() {
            let is_judging = self.timeouts.waiting(history, world).next().is_some();
            time.count(span, "Timeouts", is_judging);
        }

        let pending = history.open.values().filter_map(|connection| {
            let oldest = connection.pending.iter().flatten().next()?;
            Some(&history[*oldest])
        });
        let mut blocked = pending.filter(|op| op.calls.iter().any(Call::blocks));
        if !self.is_calm {
            let has_recovered = |op: &Op| {
                let faulty_at = self.faulty_at.get(&op.client).copied().unwrap_or_default();
                faulty_at + self.recovery_deadline() < world.now()
            };
            if history.of(Topic::Wakeups).next().is_some() {
                let is_judging = blocked.any(|op| op.topic == Topic::Wakeups && has_recovered(op));
                time.count(span, "Sleeping", is_judging);
            }
            if !self.local_caches.are_empty() {
                let last_fault = self.faulty_at.values().max().copied().unwrap_or_default();
                let is_judging = last_fault + self.recovery_deadline() < world.now();
                time.count(span, "Local caches", is_judging);
            }
            return;
        }

        // A calm run has no exemptions, so an invariant judges whenever it has a subject.
        let subscribers = self.pubsub.subscribers();
        let listeners = self.notifications.subscribers();
        let waiting = subscribers + listeners + blocked.clone().count();
        let others = history.open.len().saturating_sub(waiting);
        let sleepers = blocked
            .filter(|op| matches!(op.topic, Topic::Wakeups | Topic::Jobs | Topic::Groups))
            .count();
        for (name, subjects) in [
            ("Overtaken", others),
            ("Sleeping", sleepers),
            ("Numbered messages", subscribers),
            ("Notifications", listeners),
            ("Local caches", usize::from(!self.local_caches.are_empty())),
        ] {
            if subjects > 0 {
                time.count(span, name, true);
            }
        }
    }

    /// Counts a reply or a message as a comparison of the checks whose subject it is.
    fn count(&mut self, history_event: &HistoryEvent) {
        let name = match history_event {
            HistoryEvent::Message { .. } => "Numbered messages",
            HistoryEvent::Notified { key, .. } if key.starts_with("noted:") => "Notifications",
            HistoryEvent::Ended(op) if self.history[*op].is_done() => {
                let op = &self.history[*op];
                let watches = op.watches.len() as u64;
                self.compared.extend([("Replies", 1), ("Watch", watches)]);
                match op.topic {
                    Topic::Lists => "Appends",
                    Topic::Accounts if transfers::is_audit(op) => "Total",
                    Topic::Jobs => "Jobs",
                    Topic::Groups => "Groups",
                    Topic::Scans if op.calls[0].name().ends_with("SCAN") => "Scans",
                    Topic::Locks => "Locks",
                    Topic::Shares if self.is_calm => "Shares",
                    Topic::Tracked => "Local caches",
                    _ => return,
                }
            }
            _ => return,
        };
        self.compared.count(name, 1);
    }

    fn judge(&mut self, history_event: &HistoryEvent) -> Result<(), (&'static str, String)> {
        let history = &self.history;
        let is_calm = self.is_calm;
        named(
            "Local caches",
            self.local_caches.judge(history, history_event),
        )?;
        named("Replies", progress::judge(history, history_event, is_calm))?;
        if let HistoryEvent::Ended(op) = *history_event {
            if self.is_faultless {
                named("Timeouts", self.timeouts.judge_reply(&history[op]))?;
            }
            match history[op].topic {
                Topic::Locks => named("Locks", locks::judge(history, &history[op], is_calm))?,
                Topic::Shares if is_calm => named("Shares", progress::judge_shares(history))?,
                _ => {}
            }
        }
        self.judge_data(history_event)
    }

    /// Runs the checks of the data itself. Unless the run is calm, they don't depend on timing.
    fn judge_data(&mut self, history_event: &HistoryEvent) -> Result<(), (&'static str, String)> {
        let history = &self.history;
        let is_calm = self.is_calm;
        named(
            "Numbered messages",
            self.pubsub.judge(history, history_event, is_calm),
        )?;
        named(
            "Notifications",
            self.notifications.judge(history, history_event, is_calm),
        )?;

        match *history_event {
            HistoryEvent::Sent(op) if history[op].topic == Topic::Lists => {
                self.lists.on_sent(&history[op])
            }
            HistoryEvent::Sent(op) if history[op].topic == Topic::Jobs => {
                self.jobs.on_sent(&history[op])
            }
            HistoryEvent::Sent(op) if history[op].topic == Topic::Groups => {
                self.consumer_groups.on_sent(&history[op])
            }
            HistoryEvent::Ended(op) => {
                let op = &history[op];
                named("Watch", transfers::judge_watch(history, op))?;
                match op.topic {
                    Topic::Lists => named("Appends", self.lists.judge(history, op))?,
                    Topic::Accounts => named("Total", transfers::judge_total(op))?,
                    Topic::Jobs => named("Jobs", self.jobs.judge(history, op, is_calm))?,
                    Topic::Groups => {
                        named("Groups", self.consumer_groups.judge(history, op, is_calm))?
                    }
                    Topic::Scans => named("Scans", self.scans.judge(history, op))?,
                    Topic::Locks
                    | Topic::Shares
                    | Topic::Wakeups
                    | Topic::Flags
                    | Topic::Messages
                    | Topic::Notifications
                    | Topic::Tracked
                    | Topic::Other => {}
                }
            }
            _ => {}
        }
        Ok(())
    }
}
