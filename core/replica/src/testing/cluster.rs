//! Several hosts and their network. Messages and writes take no time.
//!
//! [`TestCluster::wait`] lets each server handle all its inputs in one step, as a real host does.
//! [`TestCluster::step`] handles one input, so that a test can kill servers after any.
//! `cluster/requests.rs` has what clients and operators send.

mod requests;

use super::host::{CLUSTER, TestHost, setup};
use crate::log_identity::history_name::HistoryName;
use crate::{Config, Envelope, Event, Input, Inputs, Replica, Response, Setup, Write};
use flotilla_cache::SessionId;
use flotilla_raft::{Message, Role};
use flotilla_storage::{MemoryDisk, supersede};
use flotilla_types::{CalendarTime, Duration, Index, Instant, Level, NodeId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem::take;
use std::sync::Arc;

#[derive(Clone, Default)]
pub(crate) struct Server {
    /// `None` while it is down.
    host: Option<TestHost>,
    /// The disk from which it starts next. Its host has that while it runs.
    idle_disk: MemoryDisk,
    /// It takes no step, and its inputs wait.
    pub(crate) is_paused: bool,
    /// Messages to it are lost.
    pub(crate) is_deaf: bool,
    /// If set, messages reach it with this name instead of their own, and so without proofs.
    pub(crate) hears_name: Option<HistoryName>,
    /// If set, the leader's requests to it wait here.
    pub(crate) late_status_requests: Option<Vec<Envelope>>,
    /// How long its monotonic clock has stood still.
    pub(crate) suspended: Duration,
    /// The events of all its runs.
    pub(crate) events: Vec<Event>,
    pub(crate) inputs: Inputs,
}

/// What is under way to a server.
#[derive(Clone)]
enum Task {
    Deliver(Envelope),
    Persist(Write),
}

#[derive(Clone)]
pub(crate) struct TestCluster {
    pub(crate) now: Instant,
    /// What the calendar clocks show at [`Instant::ZERO`].
    pub(crate) epoch: CalendarTime,
    /// Whether each step is repeated from a checkpoint, and must have the same effects there.
    pub(crate) replays: bool,
    /// The last entry of each snapshot that a leader has sent to a running server.
    pub(crate) snapshots_sent: BTreeSet<Index>,
    /// What all servers start with, apart from their IDs and seeds.
    setup: Setup,
    starts: u64,
    servers: BTreeMap<u32, Server>,
    tasks: VecDeque<(u32, Task)>,
    answers: Vec<Response>,
    session: SessionId,
    requests: u64,
}

impl TestCluster {
    /// Starts a cluster in which server 1 leads.
    pub(crate) fn new(servers: u32) -> TestCluster {
        TestCluster::at_level(servers, Level::NEWEST)
    }

    pub(crate) fn at_level(servers: u32, level: Level) -> TestCluster {
        let mut config = Config {
            level,
            ..Config::default()
        };
        config.cache.capacity_bytes = 1 << 30;
        config.cache.value_bytes = 16 << 20;
        config.cache.batch_bytes = 32 << 20;
        config.cache.session_timeout = Duration::secs(86_400);

        let mut setup = setup(servers, config);
        setup.member.snapshots_in_files = true;

        let mut cluster = TestCluster::stopped(setup);
        cluster.start_all();
        cluster.wait(Duration::secs(1));
        cluster.let_lead(1);
        cluster.session = cluster.open_session();
        cluster.settle();
        cluster
    }

    /// Makes a cluster of the voters in `setup`. Their disks are empty, and none runs yet.
    pub(crate) fn stopped(setup: Setup) -> TestCluster {
        let voters = setup.member.voters.iter();
        TestCluster {
            now: Instant::ZERO,
            epoch: CalendarTime(0),
            replays: false,
            snapshots_sent: BTreeSet::new(),
            servers: voters.map(|node| (node.0, Server::default())).collect(),
            setup,
            starts: 0,
            tasks: VecDeque::new(),
            answers: Vec::new(),
            session: SessionId(0),
            requests: 0,
        }
    }

    /// The settings with which servers start from now on.
    pub(crate) fn config_mut(&mut self) -> &mut Config {
        Arc::make_mut(&mut self.setup.config)
    }

    pub(crate) fn setup_of(&self, id: u32) -> Setup {
        let mut setup = self.setup.clone();
        setup.member.node = NodeId(id);
        setup.seed = self.starts;
        setup
    }

    pub(crate) fn server(&mut self, id: u32) -> &mut Server {
        self.servers.get_mut(&id).expect("the cluster has it")
    }

    fn host(&mut self, id: u32) -> &mut TestHost {
        self.server(id).host.as_mut().expect("it runs")
    }

    pub(crate) fn replica(&self, id: u32) -> &Replica {
        &self.servers[&id].host.as_ref().expect("it runs").replica
    }

    pub(crate) fn replica_mut(&mut self, id: u32) -> &mut Replica {
        &mut self.host(id).replica
    }

    pub(crate) fn running(&self) -> impl Iterator<Item = &Replica> {
        let servers = self.servers.values();
        servers.filter_map(|server| Some(&server.host.as_ref()?.replica))
    }

    /// The events of all runs, server by server.
    pub(crate) fn events(&self) -> impl Iterator<Item = &Event> {
        self.servers.values().flat_map(|server| &server.events)
    }

    pub(crate) fn disk(&self, id: u32) -> &MemoryDisk {
        let server = &self.servers[&id];
        match &server.host {
            Some(host) => &host.disk,
            None => &server.idle_disk,
        }
    }

    /// Returns the running leader with the highest term.
    pub(crate) fn find_leader(&self) -> Option<u32> {
        let leads = |replica: &&Replica| matches!(replica.raft().role(), Role::Leader(_));
        let leaders = self.running().filter(leads);
        Some(leaders.max_by_key(|leader| leader.term())?.id().0)
    }

    pub(crate) fn leader(&self) -> u32 {
        self.find_leader().expect("a server leads")
    }

    /// Starts a server from its disk. A replica that runs is killed first.
    pub(crate) fn start(&mut self, id: u32) {
        self.kill(id);
        self.starts += 1;

        let disk = take(&mut self.server(id).idle_disk);
        let host = TestHost::start(self.setup_of(id), disk, self.clock(id));
        self.server(id).host = Some(host);
        self.take_output(id);
    }

    /// Starts the servers that are down.
    pub(crate) fn start_all(&mut self) {
        for NodeId(id) in self.setup.member.voters.clone() {
            if self.server(id).host.is_none() {
                self.start(id);
            }
        }
    }

    /// Kills a server. It loses its unfinished writes, but the messages that it has sent arrive.
    pub(crate) fn kill(&mut self, id: u32) {
        self.replace_disk(id, self.disk(id).clone());
    }

    /// Kills a server, and gives it another disk.
    pub(crate) fn replace_disk(&mut self, id: u32, disk: MemoryDisk) {
        self.tasks.retain(|(owner, _)| *owner != id);
        let server = self.server(id);
        server.host = None;
        server.idle_disk = disk;
        server.inputs = Inputs::default();
    }

    pub(crate) fn wait(&mut self, span: Duration) {
        let until = self.now + span;
        self.settle();
        while let Some((due, id)) = self.next_deadline().filter(|(due, _)| *due <= until) {
            self.now = self.now.max(due);
            self.server(id).inputs.push(Input::Deadline);
            self.settle();
        }
        self.now = until;
    }

    /// Runs until the condition is met. Fails if that takes more than two minutes.
    pub(crate) fn wait_until(&mut self, is_met: impl Fn(&TestCluster) -> bool) {
        let limit = self.now + Duration::secs(120);
        while !is_met(self) {
            assert!(self.now < limit, "it never happens");
            self.wait(Duration::millis(5));
        }
    }

    /// Lets one server handle one input, and returns that server. Time passes only if nothing is
    /// under way. Fails if the server stops, or finds that servers differ.
    pub(crate) fn step(&mut self) -> u32 {
        let id = loop {
            if let Some(id) = self.next_with_inputs() {
                break id;
            }
            if let Some((id, task)) = self.tasks.pop_front() {
                self.finish(id, task);
            } else {
                let (due, id) = self.next_deadline().expect("a server runs");
                self.now = self.now.max(due);
                self.server(id).inputs.push(Input::Deadline);
            }
        };
        self.handle_inputs(id);

        let TestHost {
            replica, output, ..
        } = self.host(id);
        assert_eq!((replica.failure(), replica.superseded()), (None, None));
        let differs = |event: &&Event| {
            matches!(
                event,
                Event::ServerDiffers { .. } | Event::ContentsDiffer { .. }
            )
        };
        assert_eq!(output.events.iter().find(differs), None);

        self.take_output(id);
        id
    }

    /// Takes single steps until the condition is met. Fails if that takes more than 20 seconds.
    pub(crate) fn step_until(&mut self, is_met: impl Fn(&TestCluster) -> bool) {
        let limit = self.now + Duration::secs(20);
        while !is_met(self) {
            assert!(self.now < limit, "it never happens");
            self.step();
        }
    }

    /// Takes single steps for at least `span`, and until nothing is under way.
    pub(crate) fn step_for(&mut self, span: Duration) {
        let until = self.now + span;
        self.step_until(|cluster| {
            cluster.now >= until && cluster.tasks.is_empty() && cluster.next_with_inputs().is_none()
        });
    }

    fn clock(&self, id: u32) -> Instant {
        Instant(self.now.0 - self.servers[&id].suspended.0)
    }

    fn unpaused(&self) -> impl Iterator<Item = (u32, &Server, &Replica)> {
        let servers = self.servers.iter().filter(|(_, server)| !server.is_paused);
        servers.filter_map(|(id, server)| Some((*id, server, &server.host.as_ref()?.replica)))
    }

    fn next_deadline(&self) -> Option<(Instant, u32)> {
        let deadlines = self
            .unpaused()
            .filter_map(|(id, server, replica)| Some((replica.deadline()? + server.suspended, id)));
        deadlines.min()
    }

    fn next_with_inputs(&self) -> Option<u32> {
        self.unpaused()
            .find_map(|(id, server, replica)| (!server.inputs.is_empty(replica)).then_some(id))
    }

    /// Runs until nothing is under way. A server that is superseded starts again.
    fn settle(&mut self) {
        self.finish_tasks();
        while let Some(id) = self.next_with_inputs() {
            self.handle_inputs(id);
            self.take_output(id);
            self.finish_tasks();

            if let Some(by) = self.replica(id).superseded() {
                self.host(id).disk.execute(&supersede(by));
                self.start(id);
                self.finish_tasks();
            }
        }
    }

    fn finish_tasks(&mut self) {
        while let Some((id, task)) = self.tasks.pop_front() {
            self.finish(id, task);
        }
    }

    fn finish(&mut self, id: u32, task: Task) {
        let input = match task {
            Task::Deliver(envelope) => Input::Message(envelope),
            Task::Persist(write) => self.host(id).persist(&write),
        };
        self.server(id).inputs.push(input);
    }

    /// Lets a server take one step with all its inputs.
    fn handle_inputs(&mut self, id: u32) {
        let now = self.clock(id);
        let calendar = self.epoch + self.now.since(Instant::ZERO);
        let replays = self.replays;
        let server = self.server(id);
        let host = server.host.as_mut().expect("it has inputs");

        if replays {
            host.replay_from_here();
        }
        host.now = now;
        host.step_all(server.inputs.take(&host.replica, now, calendar));
    }

    /// Sends a server's messages, begins its writes, and keeps its answers and events.
    fn take_output(&mut self, id: u32) {
        let output = take(&mut self.host(id).output);
        self.answers.extend(output.answers);
        self.server(id).events.extend(output.events);
        for envelope in output.messages {
            self.transmit(envelope);
        }
        for write in output.writes {
            self.tasks.push_back((id, Task::Persist(write)));
        }
    }

    fn transmit(&mut self, mut envelope: Envelope) {
        let id = envelope.to.0;
        let to = self.server(id);
        if to.host.is_none() || to.is_deaf {
            return;
        }
        if let Some(name) = to.hears_name {
            envelope.history = name.encode(CLUSTER);
        }
        if let (Some(late), Message::StatusRequest(_)) =
            (&mut to.late_status_requests, &envelope.message)
        {
            late.push(envelope);
            return;
        }

        if let Message::SnapshotRequest(piece) = &envelope.message {
            self.snapshots_sent.insert(piece.covers.index);
        }
        self.tasks.push_back((id, Task::Deliver(envelope)));
    }
}
