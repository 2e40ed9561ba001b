//! One run of `test-raft`: the event loop that plays a plan against the user's processes. Only one
//! server works at a time, and simulated time stands still meanwhile. Times are in milliseconds.

mod actions;
mod step;

use super::cluster::Cluster;
use super::convergence::{Convergence, End};
use super::network::Network;
use super::plan::{Action, Kind, Plan, Trigger};
use anyhow::Result;
use flotilla_core::trace::{
    self as trace, Advice, Check, Checker, Coverage, Fields, Json, Line, Warnings,
};
use flotilla_core::types::{Index, Instant};
use std::collections::BTreeMap;
use step::Request;

/// The properties of a program that its answers have revealed.
#[derive(Clone, Copy, Debug, Default)]
pub struct Traits {
    pub has_answered: bool,
    pub fields: Fields,
    pub stores: bool,
    /// The number of answers to `wake` that name a time in the past.
    pub past_wakes: u64,
    /// Whether its log begins with an entry of term 0 that is not committed.
    pub has_entry_zero: bool,
    pub network: trace::Network,
}

/// The situations, warnings and fields that occurred in one or more runs.
#[derive(Clone, Debug, Default)]
pub struct Seen {
    pub coverage: Coverage,
    pub warnings: Warnings,
    pub fields: Fields,
}

impl Seen {
    pub fn add(&mut self, other: &Seen) {
        self.coverage.add(other.coverage);
        self.warnings.add_all(&other.warnings);
        self.fields = self.fields.union(other.fields);
    }
}

/// What all runs of a search share.
#[derive(Clone, Debug, Default)]
pub struct Setup {
    /// The checks to run. `None` until the program's fields are known.
    pub checks: Option<Vec<Check>>,
    pub network: trace::Network,
    pub restarts: bool,
}

pub struct Run {
    pub plan: Plan,
    pub lines: Vec<Line>,
    /// If the run failed, the id of the check, or the name of the verdict.
    pub failed: Option<String>,
    pub traits: Traits,
    pub advice: Advice,
    pub seen: Seen,
    /// When a command was first applied after the faults ended.
    pub first_applied: Option<u64>,
    pub first_elected: Option<u64>,
}

impl Run {
    /// A sentence for each kind of which the plan has more actions than happened.
    pub fn missed_actions(&self) -> Vec<String> {
        let kind_of = |line: &Line| match &line.event {
            trace::Event::Fault(fault) => Some(Kind::Fault(fault.kind)),
            trace::Event::Step(step) if line.at.0 < self.plan.until * 1_000 => {
                matches!(step.input, trace::Input::Propose(_)).then_some(Kind::Command)
            }
            trace::Event::Step(_) | trace::Event::Failed(_) => None,
        };

        let mut missed = Vec::new();
        for kind in Kind::all() {
            let planned = self
                .plan
                .actions
                .iter()
                .filter(|action| action.kind == kind)
                .count();
            let happened = self
                .lines
                .iter()
                .filter(|line| kind_of(line) == Some(kind))
                .count();
            if happened < planned {
                missed.push(format!(
                    "The repeated run has {happened} of the {planned} `{}` actions in its plan.",
                    kind.name()
                ));
            }
        }
        missed
    }
}

/// Why a run does not go on.
enum Stop {
    Passed,
    Failed(String),
    Unusable(anyhow::Error),
}

impl From<anyhow::Error> for Stop {
    fn from(error: anyhow::Error) -> Stop {
        Stop::Unusable(error)
    }
}

#[derive(Clone)]
struct InFlight {
    id: u64,
    from: usize,
    to: usize,
    sent: u64,
    body: Option<Json>,
}

enum Event {
    Start(usize),
    /// A message arrives. If the trigger occurs at its receiver first, it arrives early.
    Arrival(InFlight, Option<Trigger>),
    Action(Action),
    /// A command is proposed to these servers or, if there are none, to all that may lead.
    Command(Vec<usize>),
    /// A command is proposed after the faults have ended, to test for progress.
    ConvergenceCommand,
}

/// The machine on which a server runs.
#[derive(Clone, Default)]
struct Host {
    stored: Option<Json>,
    started: u64,
    clock_ahead: u64,
    /// When the server gets its next `wake`. `None` while it is down.
    wake: Option<u64>,
    /// Whether the server chose that time.
    has_timer: bool,
    stays_down: bool,
}

struct Running<'a, 'p> {
    plan: &'a Plan,
    setup: &'a Setup,
    cluster: &'a mut Cluster<'p>,
    names: Vec<String>,
    now: u64,
    /// The pending events, ordered by time and then by when they were scheduled.
    events: BTreeMap<(u64, u64), Event>,
    events_made: u64,
    hosts: Vec<Host>,
    network: Network,
    /// The actions that wait for their trigger.
    armed: Vec<Action>,
    /// The server that was last seen to lead, or to commit first.
    leader: usize,
    highest_commit: Index,
    commands: u64,
    budget: step::Budget,
    checker: Checker,
    convergence: Convergence,
    lines: Vec<Line>,
    traits: Traits,
    advice: Advice,
    seen: Seen,
}

/// Plays `plan` until the run passes or fails.
///
/// # Errors
/// The program can't be started, or breaks the protocol.
pub fn run(cluster: &mut Cluster, setup: &Setup, plan: Plan) -> Result<Run> {
    cluster.prepare(plan.servers)?;
    let names = plan.nodes();
    let checks = setup.checks.as_deref();
    let mut running = Running {
        plan: &plan,
        setup,
        cluster,
        checker: Checker::new(&names, checks.unwrap_or_default()),
        names,
        now: 0,
        events: BTreeMap::new(),
        events_made: 0,
        hosts: vec![Host::default(); plan.servers],
        network: Network::new(&plan, setup.network),
        armed: Vec::new(),
        leader: 0,
        highest_commit: Index::ZERO,
        commands: 0,
        budget: step::Budget::default(),
        convergence: Convergence::new(&plan, checks),
        lines: Vec::new(),
        traits: Traits::default(),
        advice: Advice::default(),
        seen: Seen::default(),
    };

    let failed = match running.play() {
        Stop::Passed => None,
        Stop::Failed(name) => Some(name),
        Stop::Unusable(error) => return Err(error),
    };

    let Running {
        lines,
        mut traits,
        advice,
        mut seen,
        convergence,
        ..
    } = running;
    seen.fields = traits.fields;
    traits.stores |= cluster.has_files();
    let first_applied = convergence.first_applied();
    let first_elected = convergence.first_elected();
    Ok(Run {
        plan,
        lines,
        failed,
        traits,
        advice,
        seen,
        first_applied,
        first_elected,
    })
}

impl Running<'_, '_> {
    fn play(&mut self) -> Stop {
        for node in 0..self.plan.servers {
            self.schedule(0, Event::Start(node));
        }
        for action in &self.plan.actions {
            self.schedule(action.at, Event::Action(action.clone()));
        }
        self.schedule(self.plan.until, Event::ConvergenceCommand);
        loop {
            if let Err(stop) = self.advance() {
                return stop;
            }
        }
    }

    fn schedule(&mut self, at: u64, event: Event) {
        self.events_made += 1;
        self.events.insert((at, self.events_made), event);
    }

    /// Handles the next event or wake-up, whichever comes first.
    fn advance(&mut self) -> Result<(), Stop> {
        let wakes = self.hosts.iter().enumerate();
        let wake = wakes
            .filter_map(|(node, host)| Some((host.wake?, node)))
            .min();
        let event = self.events.keys().next().map_or(u64::MAX, |(at, _)| *at);
        let wake = wake.filter(|(at, _)| *at < event);
        self.now = wake.map_or(event, |(at, _)| at);

        if self.now > self.convergence.deadline() {
            self.now = self.convergence.deadline();
            return Err(self.end(
                self.convergence
                    .at_deadline(self.checker.servers(), &self.names),
            ));
        }
        if let Some((_, node)) = wake {
            return self.step(node, Request::Wake);
        }

        let (_, event) = self
            .events
            .pop_first()
            .expect("its time is before the deadline");
        match event {
            Event::Start(node) if self.hosts[node].stays_down => Ok(()),
            Event::Start(node) => {
                self.cluster.ensure_process(node)?;
                self.hosts[node].started = self.now;
                self.step(node, Request::Start)
            }
            Event::Arrival(message, _) if self.is_lost(&message) => Ok(()),
            Event::Arrival(message, _) => self.step(message.to, Request::Receive(message)),
            Event::Action(action) if action.after.is_some() => {
                self.armed.push(action);
                Ok(())
            }
            Event::Action(action) => self.act(&action, self.leader),
            Event::Command(nodes) => self.propose(nodes),
            Event::ConvergenceCommand if !self.convergence.wants_commands(self.now) => Ok(()),
            Event::ConvergenceCommand => {
                self.schedule(
                    self.convergence.next_command(self.now),
                    Event::ConvergenceCommand,
                );
                self.propose(Vec::new())
            }
        }
    }

    fn is_lost(&self, message: &InFlight) -> bool {
        // An ordered network is like TCP: a restart of the receiver loses the messages sent before
        // it.
        let is_reset = self.setup.network == trace::Network::Ordered
            && message.sent < self.hosts[message.to].started;
        is_reset
            || self.checker.servers()[message.to].is_down
            || self.network.is_cut((message.from, message.to), self.now)
    }

    fn record(&mut self, event: trace::Event) -> Result<(), Stop> {
        let line = Line {
            at: Instant(self.now * 1_000),
            event,
        };
        let checked = self.checker.take(&line);
        self.lines.push(line);
        checked.map_err(|violation| Stop::Failed(violation.check.id().into()))
    }

    fn end(&mut self, end: End) -> Stop {
        match end {
            End::Passed => Stop::Passed,
            End::Failed(verdict) => {
                let failed = Stop::Failed(verdict.failed.clone());
                self.record(trace::Event::Failed(verdict))
                    .err()
                    .unwrap_or(failed)
            }
        }
    }
}
