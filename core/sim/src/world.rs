//! The world: servers with their disks, the network, the clients, and the order of all events.
//!
//! This is a discrete-event simulation: [`World::step`] handles the earliest event that is
//! due. Nothing happens between steps, so skipping simulated time costs nothing. All randomness
//! comes from the scenario's seed. Each link, disk, client and server has a random stream of its
//! own. `step.rs` declares the events that a step reports.
//!
//! The order of events that are due together is part of the format of scenarios:
//! 1. Simulated time grows by at least a microsecond with each step, so a time names a step.
//! 2. An action that is due goes before everything else. So an action by hand happens right after
//!    the step that the person sees.
//! 3. Of all other events the earliest goes first. At equal times, scheduled events go first in the
//!    order of their scheduling, then servers' timers by id, then clients' timers by id, then those
//!    of their connections.

pub(crate) mod active_faults;
mod cardinality;
pub(crate) mod hit_history;
pub(crate) mod step;

use super::actions::election_timers::Timers;
use super::actions::machine_faults::SavedDisk;
use super::client::{Client, ClientOutput};
use super::connections::{ClientConnections, ConnectionEvent};
use super::model_service::{ModelService, ServiceMode};
use super::network::{Address, MessageId, Network, Payload};
use super::node::{Node, Status};
use super::replay::Playback;
use super::scenario::{Scenario, TimedAction};
use cardinality::DistinctCounter;
use flotilla_cache::Execution;
use flotilla_replica::{ClientId, DiskQueue};
use flotilla_types::{
    ClusterId, Duration, Fingerprint, Instant, NodeId, Rng, SmallMap, StableHash,
};
use hit_history::{HitCount, HitHistory};
use std::hash::Hasher;
use std::sync::Arc;
use step::{Cause, Place, SimEvent, SimEventKind, Step};

/// The whole simulated world at one moment. Cloning is cheap, and a clone continues exactly as the
/// original does.
#[derive(Clone, Debug)]
pub struct World {
    pub(super) scenario: Arc<Scenario>,
    pub(super) config: Arc<flotilla_replica::Config>,
    now: Instant,
    steps: u64,
    /// The scheduled events, by time and then by the order of their scheduling.
    pub(super) queue: SmallMap<(Instant, u64), Due>,
    scheduled: u64,
    next_action: usize,
    pub(super) nodes: Vec<Node>,
    pub(super) timers: Timers,
    pub(super) network: Network,
    pub(super) clients: Vec<Client>,
    /// The Redis connections of each client that has had one.
    pub(super) connections: SmallMap<ClientId, Arc<ClientConnections>>,
    /// What happened on those connections in the latest step.
    pub(super) connection_events: Vec<ConnectionEvent>,
    pub(super) service: ModelService,
    hit_history: HitHistory,
    /// How many times an operator started a new cluster.
    pub(super) recreations: u64,
    /// The copies of disks, by name.
    pub(super) saved_disks: SmallMap<String, Arc<SavedDisk>>,
    /// The terms that had a leader, with the number of the cluster.
    leader_terms: DistinctCounter,
    lease_reads: u64,
    /// Entries that repeat an applied request, with the number of the cluster.
    repeated_requests: DistinctCounter,
    pub(super) fingerprint: Fingerprint,
    hides_bugs: bool,
    /// The events of the step in progress.
    pub(super) events: Vec<SimEvent>,
    /// The position in a real cluster's recording, if the world began with one.
    pub(super) playback: Option<Box<Playback>>,
}

/// An event that is scheduled for a fixed time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Due {
    Boot(NodeId),
    Arrival(MessageId),
    Disk {
        node: NodeId,
        run: u64,
        lane: DiskQueue,
    },
    Model {
        number: u64,
    },
    Throttle(NodeId),
    LongStep(NodeId),
}

/// The capacity to reserve for a step's events. Few steps have more.
const USUAL_EVENTS: usize = 8;

/// The source of the next step.
enum Next {
    Action,
    Queue((Instant, u64)),
    Node(NodeId),
    Client(ClientId),
    Connections(ClientId),
    Record,
}

impl World {
    /// Creates a world in which all servers are about to start, with empty disks or the scenario's
    /// logs.
    #[must_use]
    pub fn new(scenario: Arc<Scenario>) -> World {
        let seed = scenario.seed;
        let stream = |purpose: &str, id: u32| {
            Rng::new(StableHash::of(seed).text(purpose).number(id).finish())
        };
        let clients = (1..=scenario.clients.count).map(|id| {
            let stream = stream("client", id);
            Client::new(ClientId(id), &scenario.clients, scenario.nodes, stream)
        });

        let mut world = World {
            config: Arc::new(scenario.server.clone()),
            now: Instant::ZERO,
            steps: 0,
            queue: SmallMap::new(),
            scheduled: 0,
            next_action: 0,
            nodes: (1..=scenario.nodes)
                .map(|id| Node::of(&scenario, NodeId(id)))
                .collect(),
            timers: Timers::Running,
            network: Network::new(
                scenario.network.clone(),
                StableHash::of(seed).text("network").finish(),
            )
            .with_sites(scenario.sites.clone()),
            clients: clients.collect(),
            connections: SmallMap::new(),
            connection_events: Vec::new(),
            hit_history: HitHistory::new(scenario.end),
            service: ModelService::new(scenario.service.clone(), stream("model", 0)),
            recreations: 0,
            saved_disks: SmallMap::new(),
            leader_terms: DistinctCounter::default(),
            lease_reads: 0,
            repeated_requests: DistinctCounter::default(),
            fingerprint: Fingerprint::default(),
            hides_bugs: false,
            events: Vec::new(),
            playback: None,
            scenario,
        };
        world.prepare_boot();
        world
    }

    /// Handles the earliest event that is due. `None` if nothing is left to happen.
    pub fn step(&mut self) -> Option<Step> {
        self.step_before(None)
    }

    /// Like `step_all`, but returns `None` if the next event is at or after `limit`.
    pub(super) fn step_before(&mut self, limit: Option<Instant>) -> Option<Step> {
        let (time, next) = self.next()?;
        if limit.is_some_and(|limit| limit <= time) {
            return None;
        }

        self.now = time;
        self.steps += 1;
        self.events.reserve(USUAL_EVENTS);
        self.connection_events.clear();
        let cause = self.handle(next)?;

        // These parts react to whatever the step has changed.
        self.advance_roll_calls();
        self.replace_stalled_connections();
        self.serve_connections();
        self.update_alerts(time);

        let traffic = self.connection_events.iter().map(|event| SimEvent {
            place: Place::Client(event.client),
            kind: SimEventKind::Connection(event.clone()),
        });
        self.events.extend(traffic);
        let events = std::mem::take(&mut self.events);
        let mut step = Step {
            number: self.steps,
            time,
            cause,
            events,
        };

        // The fingerprint covers hidden events too, so that hiding them does not change it.
        step.add_to_fingerprint(&mut self.fingerprint);
        if self.hides_bugs {
            step.events.retain(|event| !event.names_a_bug());
        }
        Some(step)
    }

    /// Leaves out the events that name an injected bug from now on. The run and its fingerprint
    /// stay the same.
    pub fn hide_bugs(&mut self) {
        self.hides_bugs = true;
    }

    /// Returns the time of the next step. `None` if nothing is left to happen.
    #[must_use]
    pub fn next_time(&self) -> Option<Instant> {
        self.next().map(|(time, _)| time)
    }

    /// Finds the time and the source of the next step, in the order that the module's comment
    /// gives.
    fn next(&self) -> Option<(Instant, Next)> {
        let soonest = Instant(self.now.0 + 1);
        let first = self.queue.first();
        let mut next_event = first.map(|(key, _)| (key.0.max(soonest), Next::Queue(*key)));

        // On a tie the first candidate wins: the queue, then servers, then clients.
        let mut earliest = next_event.as_ref().map_or(Instant(u64::MAX), |(at, _)| *at);
        let mut consider = |at: Option<Instant>, next| {
            if let Some(at) = at
                && at < earliest
                && soonest < earliest
            {
                earliest = at.max(soonest);
                next_event = Some((earliest, next));
            }
        };

        // In a replay, records take the place of all timers.
        if !self.is_replay() {
            for node in &self.nodes {
                consider(node.wakes_at(), Next::Node(node.id));
            }
            for client in &self.clients {
                consider(client.deadline(), Next::Client(client.id()));
            }
            for (client, deadline) in self.connection_deadlines() {
                consider(deadline, Next::Connections(client));
            }
        } else if let Some(at) = self.next_record() {
            consider(Some(at), Next::Record);
        } else {
            next_event = None;
        }

        let action = self.scenario.actions.get(self.next_action);
        match (action, next_event) {
            (Some(action), Some((at, _))) if action.at < at => {
                Some((action.at.max(soonest), Next::Action))
            }
            (Some(action), None) => Some((action.at.max(soonest), Next::Action)),
            (_, next_event) => next_event,
        }
    }

    fn handle(&mut self, next: Next) -> Option<Cause> {
        match next {
            Next::Action => {
                let action = self.scenario.actions.get(self.next_action)?.action.clone();
                self.next_action += 1;
                if self.is_replay() {
                    self.take_over();
                }
                super::actions::act(self, &action);
                Some(Cause::Action(Box::new(action)))
            }
            Next::Queue(key) => Some(match self.queue.remove(&key)? {
                Due::Boot(node) => {
                    if matches!(self.node(node).status, Status::Down) {
                        self.start(node);
                    }
                    Cause::Boot(node)
                }
                Due::Arrival(message) => {
                    if self.is_replay() {
                        self.end_recorded(message)
                    } else {
                        self.arrive(message)
                    }
                    Cause::Arrival(message)
                }
                Due::Disk { node, run, lane } => {
                    self.disk_synced(node, run, lane);
                    Cause::Disk(node, lane)
                }
                Due::Model { number } => {
                    self.send_model_answer(number);
                    Cause::Model
                }
                Due::Throttle(node) => {
                    self.turn_throttle(node);
                    Cause::Throttle(node)
                }
                Due::LongStep(node) => {
                    self.continue_long_step(node);
                    Cause::LongStep(node)
                }
            }),
            Next::Node(node) => Some(self.wake(node)),
            Next::Record => self.repeat_record(),
            // Connections are served at the end of every step, so nothing is to do here.
            Next::Connections(client) => Some(Cause::ClientDeadline(client)),
            Next::Client(client) => {
                self.with_client(client, |client, now, out| client.on_deadline(now, out));
                Some(Cause::ClientDeadline(client))
            }
        }
    }

    pub(super) fn schedule(&mut self, at: Instant, due: Due) {
        self.scheduled += 1;
        self.queue.insert((at, self.scheduled), due);
    }

    /// Schedules an event, and returns the key with which it can be removed from the queue.
    pub(super) fn schedule_with_key(&mut self, at: Instant, due: Due) -> (Instant, u64) {
        self.schedule(at, due);
        (at, self.scheduled)
    }

    /// Adds an event to the current step.
    pub(super) fn record(&mut self, place: Place, kind: SimEventKind) {
        self.events.push(SimEvent { place, kind });
    }

    pub(super) fn node_mut(&mut self, id: NodeId) -> &mut Node {
        &mut self.nodes[id.0 as usize - 1]
    }

    fn send_model_answer(&mut self, number: u64) {
        if let Some((node, response)) = self.service.finish(number) {
            self.send(
                Address::Model,
                Address::Node(node),
                Payload::Advice(response),
            );
        }
    }

    pub(super) fn set_service_mode(&mut self, mode: ServiceMode) {
        self.service.set_mode(mode);
        self.record(Place::Model, SimEventKind::ModelServiceChanged { mode });
    }

    /// Updates the counters that a scenario's expectations refer to.
    pub(super) fn count_event(&mut self, id: NodeId, event: &flotilla_replica::Event) {
        use flotilla_raft::Event::{BecameLeader, LeaseRead, SnapshotInstalled};
        use flotilla_replica::Event::{Applied, Raft};

        match event {
            Raft(BecameLeader { term, .. }) => self.leader_terms.insert(self.recreations, term.0),
            Raft(SnapshotInstalled { .. }) => self.node_mut(id).snapshots_installed += 1,
            Raft(LeaseRead { .. }) => self.lease_reads += 1,
            Applied {
                index,
                taken: Execution::Duplicate,
                ..
            } => {
                self.repeated_requests.insert(self.recreations, index.0);
            }
            _ => {}
        }
    }

    /// Calls a client, and carries out its output.
    pub(super) fn with_client(
        &mut self,
        id: ClientId,
        call: impl FnOnce(&mut Client, Instant, &mut ClientOutput),
    ) {
        let mut out = ClientOutput::default();
        let client = &mut self.clients[id.0 as usize - 1];
        call(client, self.now, &mut out);
        self.carry_out_client(id, out);
    }

    /// Records a client's events, counts its hits and misses, and sends its requests.
    pub(super) fn carry_out_client(&mut self, id: ClientId, out: ClientOutput) {
        for event in out.events {
            if let crate::ClientEvent::Answered(answered) = &event {
                let (hits, misses) = answered.hits_and_misses();
                self.hit_history.add(self.now, HitCount { hits, misses });
            }
            self.record(Place::Client(id), SimEventKind::Client(event));
        }
        for (node, request) in out.requests {
            self.send(
                Address::Client(id),
                Address::Node(node),
                Payload::Request(request),
            );
        }
    }
}

/// Read access.
impl World {
    #[must_use]
    pub fn scenario(&self) -> &Arc<Scenario> {
        &self.scenario
    }

    /// Replaces the scenario. After the first step, the new one may differ only in future actions.
    pub(super) fn set_scenario(&mut self, scenario: Arc<Scenario>) {
        // Servers get their settings when the world is made, so other settings need a new world.
        // That happens only at step 0, because such branches share no step.
        if self.steps() == 0
            && (scenario.server != self.scenario.server || scenario.logs != self.scenario.logs)
        {
            *self = World {
                hides_bugs: self.hides_bugs,
                ..World::new(scenario)
            };
        } else {
            self.scenario = scenario;
        }
    }

    /// Replaces the actions that are not done yet. It copies the others only if they are shared.
    pub(super) fn replace_future(&mut self, future: impl IntoIterator<Item = TimedAction>) {
        let actions = &mut Arc::make_mut(&mut self.scenario).actions;
        actions.truncate(self.next_action);
        actions.extend(future);
    }

    /// Adds an action behind those of its time. That time must not have passed.
    pub(super) fn add_action(&mut self, action: TimedAction) {
        let actions = &mut Arc::make_mut(&mut self.scenario).actions;
        let later = actions[self.next_action..]
            .iter()
            .rev()
            .take_while(|timed| timed.at > action.at);
        actions.insert(actions.len() - later.count(), action);
    }

    /// Discards the actions that are done. The future of the run does not change.
    pub(super) fn discard_past(&mut self) {
        let done = std::mem::take(&mut self.next_action);
        Arc::make_mut(&mut self.scenario).actions.drain(..done);
    }

    #[must_use]
    pub fn actions_done(&self) -> usize {
        self.next_action
    }

    /// Returns the time of the latest step.
    #[must_use]
    pub fn now(&self) -> Instant {
        self.now
    }

    /// Returns how many steps there were.
    #[must_use]
    pub fn steps(&self) -> u64 {
        self.steps
    }

    /// Returns the machines, ordered by id.
    #[must_use]
    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    #[must_use]
    pub fn node(&self, id: NodeId) -> &Node {
        &self.nodes[id.0 as usize - 1]
    }

    /// Returns the leader. If several servers believe that they lead, the highest term wins.
    #[must_use]
    pub fn leader(&self) -> Option<NodeId> {
        let running = self.nodes.iter().filter_map(Node::state);
        let leading = running.filter(|server| server.leader == Some(server.id));
        Some(leading.max_by_key(|server| server.term)?.id)
    }

    /// Returns the cluster to which servers that start now belong.
    #[must_use]
    pub fn cluster(&self) -> ClusterId {
        if let Some(recording) = self.recording()
            && self.recreations == 0
        {
            return recording.header().cluster;
        }
        let seed = self.scenario.seed;
        ClusterId(match self.recreations {
            0 => StableHash::of(seed).text("cluster").finish(),
            times => StableHash::of(seed).text("cluster").number(times).finish(),
        })
    }

    #[must_use]
    pub fn saved_disks(&self) -> &SmallMap<String, Arc<SavedDisk>> {
        &self.saved_disks
    }

    #[must_use]
    pub fn network(&self) -> &Network {
        &self.network
    }

    #[must_use]
    pub fn hit_history(&self) -> &HitHistory {
        &self.hit_history
    }

    #[must_use]
    pub fn service(&self) -> &ModelService {
        &self.service
    }

    /// Returns the clients, ordered by id.
    #[must_use]
    pub fn clients(&self) -> &[Client] {
        &self.clients
    }

    /// Returns the largest value of a setting, among the scenario and the running servers.
    pub fn largest<T: Ord>(&self, setting: impl Fn(&flotilla_replica::Config) -> T) -> T {
        let running = self.nodes.iter().filter_map(Node::replica);
        let own = running.map(|replica| setting(replica.config()));
        own.fold(setting(&self.config), T::max)
    }

    #[must_use]
    pub fn longest_election_timeout(&self) -> Duration {
        self.largest(|config| config.raft.election_timeout_max)
    }

    /// Returns how many terms had a leader.
    #[must_use]
    pub fn elections(&self) -> u64 {
        self.leader_terms.count()
    }

    #[must_use]
    pub fn lease_reads(&self) -> u64 {
        self.lease_reads
    }

    /// Returns how many entries were requests that had been applied before.
    #[must_use]
    pub(crate) fn repeated_requests(&self) -> u64 {
        self.repeated_requests.count()
    }

    /// Lets the servers share the parts of their state that are equal, only to save memory.
    pub(super) fn share_equal_parts(&mut self) {
        let mut running = self
            .nodes
            .iter_mut()
            .filter_map(|node| match &mut node.status {
                Status::Up(replica) => Some(replica),
                Status::Down | Status::Failed(_) | Status::Observed => None,
            });
        if let Some(first) = running.next() {
            running.for_each(|replica| Arc::make_mut(replica).share_with(first));
        }
    }

    /// Returns a digest of the whole run: equal runs have equal digests on every target.
    #[must_use]
    pub fn fingerprint(&self) -> u64 {
        self.fingerprint.finish()
    }
}

#[cfg(test)]
mod tests;
