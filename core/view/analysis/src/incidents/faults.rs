//! Finds faults and elections in the steps of a run. A simulation announces most faults; a
//! recording shows only their effects.

mod inferred;
mod list;

use super::conditions::Condition;
use super::elections::{Campaign, Election, Leadership};
use super::majority::Cluster;
use super::saturated_links::Links;
use crate::command_log::End;
use flotilla_frame::cluster::catch_up::CatchUps;
use flotilla_frame::cluster::connectivity::NoWinner;
use flotilla_raft::{CampaignReason, Event as RaftEvent, FollowReason, Membership};
use flotilla_replica::monitoring::RoleKind;
use flotilla_replica::recording::Observation;
use flotilla_replica::{DiskQueue, Event, Replica};
use flotilla_sim::{Address, MessageKind, Node, Place, SimEventKind, Step, World};
use flotilla_types::{Duration, Index, Instant, NodeId, Term};
use list::FaultList;
pub(super) use list::{Fault, Kind};
use std::sync::Arc;

/// A real server whose timer is this late counts as having stood still.
const LATE: Duration = Duration::millis(80);
const SLOW_SYNC: Duration = Duration::millis(50);
/// A disk counts as hung once a sync takes this long.
const HUNG_SYNC: Duration = Duration::secs(1);
/// Slow syncs, or long steps, that are at most this far apart count as one fault.
const MERGE_GAP: Duration = Duration::secs(1);

#[derive(Debug, Default)]
pub(super) struct Faults {
    all: FaultList,
    pub elections: Vec<Election>,
    pub leader: Option<NodeId>,
    leadership: Leadership,
    /// The membership according to the latest leader.
    members: Arc<Membership>,
    catch_ups: CatchUps,
    pub applied: LastApplied,
    term: Term,
    servers: Vec<Server>,
    pub links: Links,
    /// The number of syncs that were not slow.
    normal_syncs: u64,
    /// The total time of those syncs.
    normal_sync_micros: u64,
    /// The shortest and the longest time of those syncs.
    pub normal_sync_range: Option<(Duration, Duration)>,
}

/// The highest entry that any server has applied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct LastApplied {
    pub index: Index,
    /// When the first server applied it.
    pub time: Instant,
}

#[derive(Clone, Debug, Default)]
struct Server {
    /// `Node::changes` as last seen. If that differs, the server has taken a step.
    changes: u64,
    active_at: Instant,
    /// When its next timer is due.
    due: Option<Instant>,
    leads: bool,
    /// When it last began to run, after a time in which it could not.
    runs_since: Instant,
    syncs_since: Option<Instant>,
    disk_hangs: bool,
    /// When the first message was sent to it since it last got one, and how many there were.
    unheard_since: Option<Instant>,
    unheard: u32,
    /// Whether it has timed out or lost its quorum since it last got a message.
    has_lost_contact: bool,
    /// When it last got a message from the leader, and a request to take over.
    heard_leader_at: Instant,
    asked_at: Option<Instant>,
    campaign: Option<Campaign>,
    /// The index of its latest catch-up among the faults.
    catch_up: Option<usize>,
}

impl Server {
    /// Notes that the server runs again at `time`. Earlier waits are not blamed on its disk or its
    /// links.
    fn continues_at(&mut self, time: Instant) {
        self.active_at = time;
        self.runs_since = time;
        self.unheard_since = None;
    }

    /// Notes that an observed server asks for votes. It doesn't say why, but its messages do: a
    /// transfer follows the leader's request at once, and has no pre-vote.
    fn on_observed_campaign(&mut self, role: RoleKind, now: Instant) {
        let is_asked = self.asked_at.take().is_some_and(|at| now <= at + LATE);
        let is_transfer = is_asked && role == RoleKind::Candidate;
        let silence = now.since(self.heard_leader_at.max(self.runs_since));
        self.campaign.get_or_insert(Campaign {
            began: now,
            waited: (!is_transfer).then_some(silence),
        });
    }

    /// Returns since when the server has been running and waiting for its current sync.
    fn waits_since(&self) -> Option<Instant> {
        self.syncs_since.map(|since| since.max(self.runs_since))
    }
}

impl Faults {
    pub fn observe(&mut self, world: &World, step: &Step) {
        self.servers.resize(world.nodes().len(), Server::default());
        self.links.observe(world, step);

        let now = step.time;
        let count_before = self.all.len();
        if world.is_replay() {
            for node in world.nodes() {
                if self.server(node.id()).changes != node.changes() {
                    self.infer_faults(node.id(), now);
                }
            }
        }

        for event in &step.events {
            match event.place {
                Place::Node(node) => self.on_server_event(world, node, &event.kind),
                _ => self.on_other_event(world, &event.kind),
            }
        }

        for node in world.nodes() {
            let server = self.server(node.id());
            if server.changes != node.changes() {
                server.changes = node.changes();
                self.follow(node, step);
            }
        }
        self.follow_catch_ups(world, step);

        for at in count_before..self.all.len() {
            self.all[at].cluster = self.cluster(world, at);
        }
    }

    /// Captures the members, outages and cuts for the fault at index `at`.
    fn cluster(&self, world: &World, at: usize) -> Cluster {
        // A server that is cut off counts as out only in a recording, which doesn't show single
        // links. For a simulation, `cuts` has the exact links.
        let is_out = |node: &NodeId| {
            self.all.open().any(|(index, fault)| {
                index != at
                    && fault.server == Some(*node)
                    && fault.kind.is_outage()
                    && (fault.kind != Kind::CutOff || world.is_replay())
            })
        };
        Cluster {
            members: Arc::clone(&self.members),
            out: self
                .members
                .all_voters()
                .into_iter()
                .filter(is_out)
                .collect(),
            cuts: world.network().cuts().collect(),
            sites: world.network().sites().clone(),
        }
    }

    /// Returns when a server stopped, if it has not started since.
    pub fn down_since(&self, node: NodeId) -> Option<Instant> {
        let mut open = self.all.open().map(|(_, fault)| fault);
        let stop = open.find(|fault| (fault.kind, fault.server) == (Kind::Stopped, Some(node)));
        stop.map(|stop| stop.from)
    }

    pub fn was_recorded(&self, node: NodeId) -> bool {
        self.servers
            .get((node.0 as usize).wrapping_sub(1))
            .is_some_and(|server| server.active_at > Instant::ZERO)
    }

    /// Returns the mean time of the syncs that were not slow: at least 0.1 ms, and 1 ms if there
    /// were none.
    pub fn mean_sync_time(&self) -> Duration {
        let mean = self.normal_sync_micros.checked_div(self.normal_syncs);
        Duration(mean.unwrap_or(1_000).max(100))
    }

    fn server(&mut self, node: NodeId) -> &mut Server {
        &mut self.servers[node.0 as usize - 1]
    }

    pub fn leader_at(&self, time: Instant) -> Option<NodeId> {
        self.elections
            .iter()
            .find(|election| election.time > time)
            .map_or(self.leader, |next| next.former)
    }

    /// Updates a server's state after it took a step, and records a new leader.
    fn follow(&mut self, node: &Node, step: &Step) {
        let id = node.id();
        let now = step.time;
        let due = if node.input_queue().is_paused() {
            None
        } else {
            node.deadline()
        };
        self.server(id).due = due.map(|due| node.clock().when(due));
        let Some(state) = node.state() else {
            return;
        };
        let (leader, term, applied) = (state.leader, state.term, state.applied.index);

        let server = self.server(id);
        server.active_at = now;
        server.leads = leader == Some(id);
        let campaign = if server.leads { server.campaign } else { None };
        if leader.is_some() {
            server.campaign = None;
        }
        self.find_hung_disk(id, now);

        if let Some(leader) = leader
            && (term > self.term || self.leader.is_none())
        {
            // A leader that is known in the first step was elected before the recording.
            if step.number > 1 {
                self.elections.push(Election {
                    time: now,
                    leader,
                    term,
                    former: self.leader,
                    campaign,
                    term_end: std::mem::take(&mut self.leadership).end,
                });
            }
            self.leader = Some(leader);
            self.term = term;
            self.all.end(&[Kind::NoWinner], None, now);
        }

        if leader.is_some() && applied > self.applied.index {
            self.applied = LastApplied {
                index: applied,
                time: now,
            };
        }
        // Take the members from the leader, or from a follower if the recording lacks the leader.
        if term >= self.term
            && leader.is_some_and(|leader| leader == id || !self.was_recorded(leader))
        {
            self.members = Arc::clone(state.membership);
        }
    }

    /// Begins a `HungDisk` fault if the server's current sync has taken too long.
    fn find_hung_disk(&mut self, node: NodeId, now: Instant) {
        let server = self.server(node);
        let is_long = server
            .waits_since()
            .is_some_and(|since| since + HUNG_SYNC <= now);
        if let Some(since) = server.syncs_since
            && is_long
            && !server.disk_hangs
        {
            server.disk_hangs = true;
            let led = self.leader_at(since) == Some(node);
            self.begin(Kind::HungDisk, Some(node), since).led = led;
        }
    }

    pub fn has_stop(&self) -> bool {
        self.all.iter().any(|fault| fault.kind == Kind::Stopped)
    }

    fn on_synced(&mut self, node: NodeId, now: Instant) {
        let server = self.server(node);
        let since = server.waits_since();
        server.syncs_since = None;
        let was_hung = std::mem::take(&mut server.disk_hangs);
        match since {
            _ if was_hung => {
                self.all.end(&[Kind::HungDisk], Some(node), now);
            }
            Some(since) if now.since(since) >= SLOW_SYNC => {
                self.extend(Kind::SlowDisk, Some(node), since, now).count += 1;
            }
            Some(since) => {
                let took = now.since(since);
                let (shortest, longest) = self.normal_sync_range.unwrap_or((took, took));
                self.normal_syncs += 1;
                self.normal_sync_micros += took.0;
                self.normal_sync_range = Some((shortest.min(took), longest.max(took)));
            }
            None => {}
        }
    }

    fn on_server_event(&mut self, world: &World, node: NodeId, event: &SimEventKind) {
        let now = world.now();
        let server = Some(node);
        if let SimEventKind::Replica(event) = event {
            self.leadership.on_event(node, self.leader == server, event);
        }
        if let Some(condition) = Condition::of(event) {
            self.set_condition(node, condition, now);
        }

        match event {
            SimEventKind::Killed { .. }
            | SimEventKind::Crashed { .. }
            | SimEventKind::Stopped { .. } => self.stop(Kind::Stopped, End::of(event), node, now),
            SimEventKind::Replica(Event::ShutdownStarted { .. })
            | SimEventKind::Observed(Observation::ShuttingDown) => {
                self.stop(Kind::ShutDown, Some(End::ShutDown), node, now)
            }
            SimEventKind::NotRecorded => self.stop(Kind::RecordingEnds, None, node, now),
            SimEventKind::Started { .. } | SimEventKind::RecordingBegins => {
                self.all.end(
                    &[Kind::Stopped, Kind::ShutDown, Kind::RecordingEnds],
                    server,
                    now,
                );
                self.server(node).continues_at(now);
                // A recording may begin during a sync, which is then timed from now.
                let write = world.node(node).replica().and_then(Replica::log_write);
                self.server(node).syncs_since = write.map(|_| now);
            }
            SimEventKind::Paused => {
                if !world.node(node).input_queue().is_paused_by_throttle() {
                    self.begin(Kind::Paused, server, now);
                }
                self.server(node).due = None;
            }
            SimEventKind::Resumed { .. } => {
                self.all.end(&[Kind::Paused], server, now);
                self.server(node).continues_at(now);
            }
            SimEventKind::ServerSlowed { factor } => {
                self.all.end(&[Kind::SlowServer], server, now);
                if *factor > 1 {
                    self.begin(Kind::SlowServer, server, now).longest =
                        Duration::millis((*factor).into());
                }
            }
            SimEventKind::Sent {
                to: Address::Node(to),
                ..
            } => {
                if let Some(receiver) = self.servers.get_mut(to.0 as usize - 1) {
                    receiver.unheard = receiver.unheard_since.map_or(1, |_| receiver.unheard + 1);
                    receiver
                        .unheard_since
                        .get_or_insert(now.max(receiver.active_at));
                }
            }
            // If the former leader campaigns itself, no message shows why it stopped leading.
            SimEventKind::Observed(Observation::Role {
                role: role @ (RoleKind::PreCandidate | RoleKind::Candidate),
                ..
            }) if self.leader != server => self.server(node).on_observed_campaign(*role, now),
            SimEventKind::Delivered {
                from: Address::Node(from),
                kind,
                ..
            } if world.is_replay() => {
                if self.leader == Some(*from) {
                    self.server(node).heard_leader_at = now;
                }
                if *kind == MessageKind::TimeoutNow {
                    self.server(node).asked_at = Some(now);
                }
                self.server(node).unheard_since = None;
                let had_lost_contact = std::mem::take(&mut self.server(node).has_lost_contact);
                if had_lost_contact {
                    self.all.end(&[Kind::CutOff], server, now);
                }
            }
            SimEventKind::WriteIssued { write, .. } if write.queue == DiskQueue::Log => {
                self.server(node).syncs_since = Some(now)
            }
            SimEventKind::WriteDurable { write } if write.queue == DiskQueue::Log => {
                self.on_synced(node, now)
            }
            SimEventKind::Replica(Event::Raft(event)) => self.on_raft_event(world, node, event),
            _ => {}
        }
    }

    fn on_raft_event(&mut self, world: &World, node: NodeId, event: &RaftEvent) {
        let server = self.server(node);
        let now = world.now();

        match event {
            RaftEvent::BecamePreCandidate { why, .. } | RaftEvent::BecameCandidate { why, .. } => {
                match why {
                    CampaignReason::NoLeader { waited }
                    | CampaignReason::NoMajority { waited, .. } => {
                        server.campaign.get_or_insert(Campaign {
                            began: now,
                            waited: Some(*waited),
                        });
                        server.has_lost_contact = true;
                    }
                    CampaignReason::AskedByLeader { .. } => {
                        server.campaign = Some(Campaign {
                            began: now,
                            waited: None,
                        })
                    }
                    CampaignReason::PreVoteWon { .. } => {}
                }
                self.find_no_winner(world);
            }
            RaftEvent::BecameFollower {
                why: FollowReason::QuorumLost { .. },
                ..
            } => server.has_lost_contact = true,
            RaftEvent::ClockJumped { .. } => {
                let is_recent = |end| now <= end + LATE;
                let long_step = self.all.recent(Kind::LongStep, None, is_recent);
                let standstill = self.all.recent(Kind::StoodStill, Some(node), is_recent);
                if let Some(at) = long_step.max(standstill) {
                    self.all[at].seemed_clock_jump = true;
                }
            }
            _ => {}
        }
    }

    fn on_other_event(&mut self, world: &World, event: &SimEventKind) {
        let now = world.now();
        let nodes = world.nodes().iter().map(Node::id);
        let is_cut = |from, to| {
            world
                .network()
                .is_cut(Address::Node(from), Address::Node(to))
        };
        let cuts = |node| {
            nodes
                .clone()
                .filter(|other| is_cut(node, *other) || is_cut(*other, node))
                .count()
        };

        match event {
            SimEventKind::NetworkCut { .. } => {
                let server = nodes.clone().find(|node| cuts(*node) + 1 == nodes.len());
                match self.all.find_open(|fault| fault.kind == Kind::CutOff) {
                    Some(open) => {
                        open.server = open.server.filter(|isolated| Some(*isolated) == server)
                    }
                    None => _ = self.begin(Kind::CutOff, server, now),
                }
            }
            SimEventKind::NetworkHealed { .. } | SimEventKind::NetworkMended { .. }
                if nodes.clone().all(|node| cuts(node) == 0) =>
            {
                self.all.end(&[Kind::CutOff], None, now);
            }
            SimEventKind::ClusterRecreated { .. } => {
                self.leader = None;
                self.applied = LastApplied {
                    index: Index::ZERO,
                    time: now,
                };
            }
            _ => {}
        }
    }

    /// Records a step that kept a real server busy for long. Each server applies the same command,
    /// so their long steps are one fault.
    pub fn on_long_step(
        &mut self,
        time: Instant,
        node: NodeId,
        took: Duration,
        suspects: Vec<usize>,
    ) {
        if let Some(server) = self.servers.get_mut(node.0 as usize - 1) {
            server.continues_at(time + took);
        }
        let fault = self.extend(Kind::LongStep, None, time, time + took);
        // `count` is the time of the step that the fault names. Other servers take about as long
        // for the same command, so replace that step only by one that is 1.5 times as long.
        if fault.count == 0 || (2 * took.0 > 3 * fault.count && !suspects.is_empty()) {
            fault.server = Some(node);
            fault.suspects = suspects;
            fault.count = took.0;
        }
    }

    fn follow_catch_ups(&mut self, world: &World, step: &Step) {
        self.catch_ups.observe(world, step);
        for (node, catch_up) in self
            .catch_ups
            .all()
            .filter(|(_, catch_up)| catch_up.is_large())
        {
            let fault_index = &mut self.servers[node.0 as usize - 1].catch_up;
            fault_index.take_if(|at| self.all[*at].from != catch_up.began);
            let at = *fault_index.get_or_insert_with(|| {
                self.all
                    .add(Fault::new(Kind::CatchUp, Some(node), catch_up.began))
            });
            let fault = &mut self.all[at];
            fault.until = catch_up.ended;
            fault.was_interrupted = catch_up.was_interrupted;
            (fault.kind, fault.count) = match catch_up.snapshots {
                0 => (Kind::CatchUp, catch_up.lacked),
                _ => (Kind::Snapshot, catch_up.snapshot_bytes),
            };
        }
    }

    /// Begins or ends a `NoWinner` fault. It is called when a server asks for votes.
    fn find_no_winner(&mut self, world: &World) {
        match NoWinner::find(world) {
            None => self.all.end(&[Kind::NoWinner], None, world.now()),
            Some(_)
                if self
                    .all
                    .open()
                    .any(|(_, fault)| fault.kind == Kind::NoWinner) => {}
            found => self.begin(Kind::NoWinner, None, world.now()).no_winner = found,
        }
    }

    fn set_condition(&mut self, node: NodeId, condition: Condition, now: Instant) {
        let is_replaced = |fault: &Fault| {
            fault.server == Some(node)
                && matches!(fault.kind, Kind::Condition(earlier) if condition.replaces(earlier))
        };
        self.all.end_if(is_replaced, now);
        if condition.is_fault() {
            self.begin(Kind::Condition(condition), Some(node), now)
                .until = matches!(condition, Condition::Jump(_)).then_some(now);
        }
    }

    fn stop(&mut self, kind: Kind, end: Option<End>, node: NodeId, now: Instant) {
        let is_hung = |fault: &Fault| (fault.kind, fault.server) == (Kind::HungDisk, Some(node));
        if let Some(hung) = self.all.find_open(is_hung)
            && matches!(kind, Kind::Stopped)
        {
            hung.until = Some(now);
            hung.end = end;
        }

        self.all.end(
            &[
                Kind::Paused,
                Kind::SlowServer,
                Kind::Stopped,
                Kind::ShutDown,
            ],
            Some(node),
            now,
        );
        self.begin(kind, Some(node), now).end = end;

        for server in &mut self.servers {
            server.unheard_since = None;
        }
        let server = self.server(node);
        server.due = None;
        server.campaign = None;
        server.has_lost_contact = false;
        if kind == Kind::Stopped {
            server.syncs_since = None;
            server.disk_hangs = false;
        }
    }

    fn begin(&mut self, kind: Kind, server: Option<NodeId>, from: Instant) -> &mut Fault {
        let led = server.is_some_and(|node| self.server(node).leads);
        let at = self.all.add(Fault {
            led,
            ..Fault::new(kind, server, from)
        });
        &mut self.all[at]
    }

    /// Continues a recent fault of this kind, or begins one.
    fn extend(
        &mut self,
        kind: Kind,
        server: Option<NodeId>,
        from: Instant,
        until: Instant,
    ) -> &mut Fault {
        let fault = match self.all.recent(kind, server, |end| from <= end + MERGE_GAP) {
            Some(at) => &mut self.all[at],
            None => self.begin(kind, server, from),
        };
        let took = until.since(from);
        fault.until = fault.until.max(Some(until));
        fault.longest = fault.longest.max(took);
        fault.total = fault.total + took;
        fault
    }
}
