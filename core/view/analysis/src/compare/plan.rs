//! A scenario's actions in a form that means the same with any seed and settings.
//!
//! The scenario's own run shows what they mean: how long after the first election each one comes,
//! and who leads then.

use super::links::{LinkChange, Network};
use super::meter::{Meter, TOO_LONG};
use super::roles::{Roles, ends_a_fault, servers, working_leader};
use flotilla_frame::explain::{actions::label, list, span};
use flotilla_replica::ClientId;
use flotilla_sim::{
    Action, Route, Scenario, SimEventKind, Sites, Step, TimedAction, Workload, World, bounds,
};
use flotilla_types::{Duration, Instant, NodeId};
use std::sync::Arc;

/// The step limit of the scenario's own run. Anything later is not compared.
const MAX_BASELINE_STEPS: u64 = 150_000;
/// The step limit of each compared run, which other settings can make much busier.
const MAX_STEPS: u64 = 1_500_000;
/// The minimum time for which a run continues after its last action.
const MIN_AFTER_LAST_ACTION: Duration = Duration::secs(2);
const MAX_AFTER_LAST_ACTION: Duration = Duration::secs(60);
/// How long open commands may take to be answered after the end.
const LAST_ANSWERS: Duration = Duration::secs(5);
/// How long an action waits for a leader, in maximum election timeouts.
const LEADER_WAIT_TIMEOUTS: u64 = 20;
/// The servers of a site that fail within this time fail as a site.
const SITE_FAULT_WINDOW: Duration = Duration::millis(100);
/// Requests per second, for a scenario without any.
const ADDED_RATE: u64 = 50;
/// How many omitted actions a note names.
const MAX_NAMED: usize = 5;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Plan {
    /// Faults from before the first election. They keep their times and their servers.
    pub early: Vec<TimedAction>,
    /// The time and the winner of the first election; `None` if the scenario's own run never has a
    /// leader.
    pub elected: Option<(Instant, NodeId)>,
    pub later: Vec<Planned>,
    /// The time from the first election to the end.
    pub length: Duration,
    pub network: Network,
    /// The number of servers at the start.
    pub nodes: u32,
    /// The name of the fault that has replaced those of the scenario.
    pub fault: Option<&'static str>,
    /// Whether a workload has replaced the scenario's requests.
    pub is_steady: bool,
    /// Sentences about the actions that are left out.
    notes: Vec<String>,
    /// Sentences about the scenario's requests and length. They are not shown if a steady workload
    /// has replaced both.
    load_notes: Vec<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Planned {
    /// The time since the first election.
    pub after: Duration,
    pub action: Action,
    /// The leader at that time in the scenario's own run.
    pub leader: Option<NodeId>,
    /// Whether the action was impossible in the scenario's own run too.
    pub was_refused: bool,
    /// Whether the action concerns a site. Its servers are then not remapped by role.
    pub is_of_site: bool,
}

/// What the scenario's own run shows.
struct BaselineRun {
    elected: Option<(Instant, NodeId)>,
    /// One for each action until `end`.
    actions: Vec<PlayedAction>,
    end: Instant,
    network: Network,
}

struct PlayedAction {
    leader: Option<NodeId>,
    was_refused: bool,
}

fn has_refusal(step: &Step) -> bool {
    let mut events = step.events.iter();
    events.any(|event| matches!(event.kind, SimEventKind::ActionRefused { .. }))
}

pub(super) fn is_load(action: &Action) -> bool {
    action.operations() > 0 || matches!(action, Action::Workload(_))
}

pub(super) fn is_of_client(action: &Action) -> bool {
    is_load(action)
        || matches!(
            action,
            Action::StopWorkload { .. }
                | Action::PauseClient { .. }
                | Action::RestClient { .. }
                | Action::WakeClient { .. }
                | Action::Connect { .. }
                | Action::Close { .. }
        )
}

fn names_a_message(action: &Action) -> bool {
    matches!(
        action,
        Action::Drop { .. }
            | Action::Delay { .. }
            | Action::Deliver { .. }
            | Action::Duplicate { .. }
    )
}

/// Tells whether an action concerns a site: a link between sites, a partition along them, or the
/// same fault for all servers of one.
fn is_of_site(timed: &TimedAction, actions: &[TimedAction], sites: &Sites) -> bool {
    let named = servers(&timed.action);
    match &timed.action {
        _ if sites.is_empty() || is_of_client(&timed.action) => false,
        Action::SetLink { .. } | Action::SetSite { .. } => true,
        Action::Partition { groups } => sites.values().all(|site| {
            let overlaps_site = |group: &&Vec<NodeId>| site.iter().any(|node| group.contains(node));
            groups.iter().filter(overlaps_site).count() <= 1
        }),
        action => {
            let first = actions.partition_point(|other| other.at + SITE_FAULT_WINDOW < timed.at);
            let near = actions[first..].iter();
            let near = near.take_while(|other| other.at <= timed.at + SITE_FAULT_WINDOW);
            let alike = near.filter(|other| other.action.verb() == action.verb());
            let hit = Vec::from_iter(alike.flat_map(|other| servers(&other.action)));
            sites.values().any(|site| {
                site.len() > 1
                    && named.iter().any(|node| site.contains(node))
                    && site.iter().all(|node| hit.contains(node))
            })
        }
    }
}

impl BaselineRun {
    fn of(scenario: &Scenario) -> BaselineRun {
        let last = scenario
            .actions
            .last()
            .map_or(Instant::ZERO, |timed| timed.at);
        let soonest = last + MIN_AFTER_LAST_ACTION;
        let latest = last + MAX_AFTER_LAST_ACTION;
        let mut run = BaselineRun {
            elected: None,
            actions: Vec::new(),
            end: scenario.end.clamp(soonest, latest),
            network: Network::default(),
        };

        let mut world = World::new(Arc::new(scenario.clone()));
        run.network.observe(&world);
        while let Some(time) = world.next_time().filter(|time| *time <= run.end) {
            if world.steps() >= MAX_BASELINE_STEPS {
                run.end = world.now();
                break;
            }
            let next = scenario.actions.get(world.actions_done());
            let is_due = next.is_some_and(|next| next.at <= time);
            let leader = if is_due { working_leader(&world) } else { None };

            let step = world.step();
            if world.actions_done() > run.actions.len() {
                run.actions.push(PlayedAction {
                    leader,
                    was_refused: step.as_ref().is_some_and(has_refusal),
                });
                run.network.observe(&world);
            }
            run.elected = run.elected.or_else(|| Some((time, world.leader()?)));
        }
        run
    }
}

impl Plan {
    pub fn of(scenario: &Scenario) -> Plan {
        let baseline = BaselineRun::of(scenario);
        // Leave out the servers that `add_server` puts into a site later. Otherwise an earlier
        // fault of all the site's servers wouldn't be recognized as a fault of the site.
        let mut sites = baseline.network.sites.clone();
        let is_placed = |node: &NodeId| {
            node.0 <= scenario.nodes
                || scenario.actions.iter().any(|timed| match &timed.action {
                    Action::SetSite { nodes, .. } => nodes.contains(node),
                    _ => false,
                })
        };
        sites.values_mut().for_each(|site| site.retain(is_placed));

        let origin = baseline.elected.map_or(Instant::ZERO, |(time, _)| time);
        let mut plan = Plan {
            early: Vec::new(),
            elected: baseline.elected,
            later: Vec::new(),
            length: baseline.end.since(origin),
            network: baseline.network,
            nodes: scenario.nodes,
            fault: None,
            is_steady: false,
            notes: Vec::new(),
            load_notes: Vec::new(),
        };

        let mut left_out = Vec::new();
        for (timed, played) in scenario.actions.iter().zip(baseline.actions) {
            if names_a_message(&timed.action) {
                left_out.push(label(&timed.action));
            } else if timed.at < origin && !is_of_client(&timed.action) {
                plan.early.push(timed.clone());
            } else {
                plan.later.push(Planned {
                    after: timed.at.max(origin).since(origin),
                    action: timed.action.clone(),
                    leader: played.leader,
                    was_refused: played.was_refused,
                    is_of_site: is_of_site(timed, &scenario.actions, &sites),
                });
            }
        }
        plan.note_left_out("each run has other messages", &left_out);

        if !plan.later.iter().any(|planned| is_load(&planned.action)) {
            plan.add_load();
            plan.load_notes.push(format!(
                "The scenario has no requests, so c1 sends {ADDED_RATE} a second in each run, half of them writes."
            ));
        }

        let last = scenario
            .actions
            .last()
            .map_or(Instant::ZERO, |timed| timed.at);
        if baseline.end < scenario.end.max(last) {
            let compared = span(baseline.end.since(Instant::ZERO));
            plan.load_notes.push(format!(
                "Only the scenario's first {compared} are compared."
            ));
        }
        plan
    }

    pub fn note_left_out(&mut self, reason: &str, labels: &[String]) {
        let mut named = Vec::from_iter(
            labels
                .iter()
                .take(MAX_NAMED)
                .map(|label| format!("\"{label}\"")),
        );
        let more = labels.len() - named.len();
        named.extend((more > 0).then(|| format!("{more} more")));
        if !named.is_empty() {
            self.notes
                .push(format!("Left out, because {reason}: {}.", list(named)));
        }
    }

    /// Returns sentences about what differs from the scenario.
    pub fn notes(&self) -> impl Iterator<Item = &String> {
        let load_notes: &[String] = if self.is_steady {
            &[]
        } else {
            &self.load_notes
        };
        self.notes.iter().chain(load_notes)
    }

    pub fn actions(&self) -> impl Iterator<Item = &Action> {
        let early = self.early.iter().map(|timed| &timed.action);
        early.chain(self.later.iter().map(|planned| &planned.action))
    }

    pub fn actions_mut(&mut self) -> impl Iterator<Item = &mut Action> {
        let early = self.early.iter_mut().map(|timed| &mut timed.action);
        early.chain(self.later.iter_mut().map(|planned| &mut planned.action))
    }

    pub fn retain(&mut self, stays: impl Fn(&Action) -> bool) {
        self.early.retain(|timed| stays(&timed.action));
        self.later.retain(|planned| stays(&planned.action));
    }

    /// Inserts an action at `after`, and lengthens the run if needed. In `action`, the server
    /// `leader` stands for the one that leads then.
    pub fn add(&mut self, after: Duration, action: Action, leader: Option<NodeId>) {
        let index = self.later.partition_point(|planned| planned.after <= after);
        self.later.insert(
            index,
            Planned {
                after,
                action,
                leader,
                was_refused: false,
                is_of_site: false,
            },
        );
        let last = self.later.last().map_or(after, |planned| planned.after);
        self.length = self.length.max(last + MIN_AFTER_LAST_ACTION);
    }

    /// Lets c1 read and write 100 keys from the first election on.
    fn add_load(&mut self) {
        let mut workload = Workload::new(ADDED_RATE, 100);
        workload.client = Some(ClientId(1));
        workload.reads_percent = 50;
        self.add_first(Action::Workload(workload));
    }

    fn add_first(&mut self, action: Action) {
        let first = Planned {
            after: Duration::ZERO,
            action,
            leader: self.elected.map(|(_, leader)| leader),
            was_refused: false,
            is_of_site: false,
        };
        self.later.insert(0, first);
    }

    /// Applies `change` to the actions that limit its route. A route that no action changes gets
    /// the new value as soon as it exists.
    pub fn change_link(&mut self, change: &LinkChange) {
        let mut is_altered = false;
        for action in self.actions_mut() {
            is_altered |= change.apply_to(action);
        }
        if !is_altered {
            let action = Action::limit(change.route.clone(), change.limits.clone());
            self.add_link(&change.route, action);
        }
    }

    /// Inserts an action that limits `route`, as soon as both of its ends exist.
    fn add_link(&mut self, route: &Route, action: Action) {
        let has_sites = !self.network.sites.is_empty();
        let is_site = |action: &Action| matches!(action, Action::SetSite { .. });
        // Find the action that creates the route's last end, as an index into either list.
        let (early, later) = match route {
            Route::Link(_, last) => {
                let actions = self.later.iter().enumerate();
                let mut added = actions
                    .filter(|(_, planned)| matches!(planned.action, Action::AddServer { .. }));
                let number = last.0.checked_sub(self.nodes + 1);
                let added = number.and_then(|number| added.nth(number as usize));
                (None, added.map(|(index, _)| index))
            }
            Route::Connection(..) => (
                self.early.iter().rposition(|timed| is_site(&timed.action)),
                self.later
                    .iter()
                    .rposition(|planned| is_site(&planned.action)),
            ),
        };

        if let Some(index) = later {
            let planned = Planned {
                action,
                is_of_site: has_sites,
                ..self.later[index].clone()
            };
            self.later.insert(index + 1, planned);
        } else if has_sites {
            let (index, at) = early.map_or((0, Instant::ZERO), |index| {
                (index + 1, self.early[index].at)
            });
            self.early.insert(index, TimedAction { at, action });
        } else {
            // Without sites, links differ only by the roles of their ends. So set the limits after
            // the first election, when the roles are known.
            self.add_first(action);
        }
    }

    /// Runs the plan with the settings and the seed of `scenario`. The scenario of the returned
    /// world reproduces the run.
    pub fn play(&self, mut scenario: Scenario, meter: &mut Meter) -> World {
        let mut roles = Roles::default();
        scenario.actions.clone_from(&self.early);
        for timed in &self.early {
            roles.translate(&timed.action);
        }
        let mut run = Run {
            max_wait: Duration(LEADER_WAIT_TIMEOUTS * scenario.server.raft.election_timeout_max.0),
            world: World::new(Arc::new(scenario)),
            meter,
            is_measured: false,
        };

        let mut origin = Instant::ZERO;
        if let Some((elected, _)) = self.elected {
            run.until(elected, |_| false);
            origin = run.wait(elected, |world| world.leader().is_some());
        }
        run.is_measured = true;

        // `origin` is the time from which `after` counts. A wait for a leader moves it, and so
        // postpones all later actions.
        for planned in &self.later {
            let due = origin + planned.after;
            run.until(due, |_| false);
            if planned.needs_leader() {
                let resumed_at = run.wait(due, |world| working_leader(world).is_some());
                origin = origin + resumed_at.since(due);
            }
            if planned.is_of_site {
                roles.reset();
            } else if let Some((scenario_leader, current_leader)) =
                planned.leader.zip(working_leader(&run.world))
            {
                roles.follow_leader(scenario_leader, current_leader);
            }
            run.act(
                origin + planned.after,
                roles.translate(&planned.action),
                planned,
            );
        }

        // Run to the end, and then let the open commands finish.
        let end = origin + self.length;
        run.until(end, |_| false);
        let Run {
            mut world, meter, ..
        } = run;
        meter.close();
        while meter.awaits_answers()
            && let Some(step) = next_step(&mut world, end + LAST_ANSWERS)
        {
            meter.check(&world, &step);
            meter.observe(&world, &step);
        }
        if world.steps() >= MAX_STEPS {
            meter.remark(TOO_LONG.into());
        }
        world
    }
}

impl Planned {
    fn needs_leader(&self) -> bool {
        let Some(leader) = self.leader else {
            return false;
        };
        match &self.action {
            Action::TransferLeadership { .. }
            | Action::ChangeMembership { .. }
            | Action::OrderMembers { .. }
            | Action::AddServer { .. }
            | Action::ConfigureCache { .. } => true,
            action if self.is_of_site || is_of_client(action) || ends_a_fault(action) => false,
            action => servers(action).contains(&leader),
        }
    }
}

struct Run<'a> {
    world: World,
    meter: &'a mut Meter,
    /// Whether steps are measured, which they are from the first election on.
    is_measured: bool,
    max_wait: Duration,
}

fn next_step(world: &mut World, until: Instant) -> Option<Step> {
    let until = until.min(Instant::ZERO + bounds::END);
    let is_due = world.next_time()? <= until && world.steps() < MAX_STEPS;
    if is_due { world.step() } else { None }
}

impl Run<'_> {
    fn step(&mut self, until: Instant) -> Option<Step> {
        let step = next_step(&mut self.world, until)?;
        self.meter.check(&self.world, &step);
        if self.is_measured {
            self.meter.observe(&self.world, &step);
        }
        Some(step)
    }

    fn until(&mut self, time: Instant, is_done: impl Fn(&World) -> bool) {
        while !is_done(&self.world) && self.step(time).is_some() {}
    }

    /// Runs until `is_done` holds, for at most `max_wait`. Returns the time at which the wait
    /// ended.
    fn wait(&mut self, from: Instant, is_done: impl Fn(&World) -> bool) -> Instant {
        if is_done(&self.world) {
            return from;
        }
        self.until(from + self.max_wait, is_done);
        self.world.now().max(from)
    }

    fn act(&mut self, at: Instant, action: Action, planned: &Planned) {
        let done = self.world.actions_done();
        self.world.plan_action(TimedAction { at, action });
        while self.world.actions_done() == done
            && let Some(step) = self.step(Instant(u64::MAX))
        {
            if has_refusal(&step) && !planned.was_refused {
                self.meter
                    .remark(format!("\"{}\" was not possible", label(&planned.action)));
            }
        }
    }
}
