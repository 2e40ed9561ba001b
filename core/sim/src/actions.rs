//! Carries out actions: the faults, requests and operator commands that a scenario lists or a user
//! triggers on the playground. An action that is impossible at its time is refused with an event.
//!
//! [`act`] dispatches each action. Submodules implement those on machines, members and election
//! timers.

mod add_server;
pub(crate) mod election_timers;
mod foreign_snapshot;
pub(crate) mod machine_faults;
pub(crate) mod machine_setup;
mod membership;
mod remap_nodes;

use super::client::Client;
use super::network::message_name::MessageName;
use super::network::{InFlight, MessageId};
use super::node::{Node, Status};
use super::scenario::{Action, Keep, Operation, Workload, sent_value};
use super::world::World;
use super::world::step::{ActionRefusal, DuplicationReason, LossReason, Place, SimEventKind};
use flotilla_cache::Configure;
use flotilla_raft::MembershipChange;
use flotilla_replica::{ClientId, Input, OperatorCommand};
use flotilla_types::{Duration, NodeId, StableHash};
use std::sync::Arc;

pub(super) fn act(world: &mut World, action: &Action) {
    if let Some(node) = world.awaited_server(action) {
        return world.refuse(ActionRefusal::NotAdded { node });
    }

    match action {
        Action::Crash { node, keep } => world.crash(*node, keep),
        Action::Restart { node } => world.restart(*node),
        Action::Partition { groups } => {
            let pairs = groups.iter().enumerate().flat_map(|(index, group)| {
                let others = groups
                    .iter()
                    .enumerate()
                    .filter(move |(other, _)| *other != index);
                others.flat_map(move |(_, other)| pairs(group, other))
            });
            world.cut(pairs.collect());
        }
        Action::Isolate { node } => {
            let others: Vec<NodeId> = world
                .nodes
                .iter()
                .map(|other| other.id)
                .filter(|other| other != node)
                .collect();
            let mut cuts: Vec<_> = pairs(&[*node], &others).collect();
            cuts.extend(pairs(&others, &[*node]));
            world.cut(cuts);
        }
        Action::Cut { from, to } => world.cut(vec![(*from, *to)]),
        Action::Heal {} => {
            let cuts = world.network.heal() as u64;
            world.record(Place::World, SimEventKind::NetworkHealed { cuts });
        }
        Action::Drop { message } => world.with_message(*message, |world, id| {
            world.drop_message(id, LossReason::ByHand);
        }),
        Action::Delay { message, by } => {
            world.with_message(*message, |world, id| world.delay_message(id, *by))
        }
        Action::Write {
            client,
            keys,
            prefix,
            first,
        } => {
            let put = |n| Operation::Put {
                key: format!("{prefix}{n}"),
                value: format!("v{n}"),
                ttl: None,
            };
            world.enqueue(*client, (*first..first + keys).map(put));
        }
        Action::Read {
            client,
            keys,
            prefix,
            first,
            node,
            path,
        } => {
            let get = |n| Operation::Get {
                key: format!("{prefix}{n}"),
                node: *node,
                path: *path,
            };
            world.enqueue(*client, (*first..first + keys).map(get));
        }
        Action::TakeSnapshot { node } => world.operate(*node, OperatorCommand::TakeSnapshot),
        Action::TransferLeadership { to } => {
            world.ask_leader(OperatorCommand::TransferLeadership { to: *to });
        }
        Action::ChangeMembership { voters, learners } => {
            let change = MembershipChange {
                voters: voters.clone(),
                learners: learners.clone(),
            };
            world.ask_leader(OperatorCommand::ChangeMembership(change));
        }
        Action::ModelService { mode } => world.set_service_mode(*mode),
        Action::ShutDown { node } => world.operate(*node, OperatorCommand::ShutDown),
        Action::DriftClock { node, ppm } => world.drift_clock(*node, *ppm),
        Action::JumpClock {
            node,
            forward,
            back,
        } => world.jump_clock(*node, *forward, *back),
        Action::Duplicate { message } => world.with_message(*message, World::duplicate_by_hand),
        Action::BlockDialing { node } => world.block_dialing(*node),
        Action::AllowDialing { node } => world.allow_dialing(*node),
        Action::Mend { from, to } => world.mend(*from, *to),
        Action::SetLink { .. } | Action::SetConnection { .. } => {
            if let Some(change) = action.link_change() {
                world.change_link(change);
            }
        }
        Action::SetSite { name, nodes } => world.set_site(name, nodes),
        Action::AddServer { site, replaces } => world.add_server(site.as_deref(), *replaces),
        Action::OrderMembers { add, remove } => world.order_members(add, remove),
        Action::AlterState { node, key } => world.alter_state(*node, key),
        Action::Kill { node } => world.kill(*node),
        Action::Corrupt {
            node,
            file,
            offset,
            bit,
        } => world.corrupt(*node, file, *offset, *bit),
        Action::Tear { node, file, bytes } => world.tear(*node, file, *bytes),
        Action::RemoveFile { node, file } => world.remove_file(*node, file),
        Action::WipeDisk { node } => world.wipe_disk(*node),
        Action::AddForeignSnapshot { node } => world.add_foreign_snapshot(*node),
        Action::SetCalendar {
            node,
            ahead,
            behind,
        } => world.set_calendar(*node, *ahead, *behind),
        Action::EditSetting { node, name, value } => world.edit_setting(*node, name, value),
        Action::MistypeCluster { node } => world.edit_cluster(*node, true),
        Action::CorrectCluster { node } => world.edit_cluster(*node, false),
        Action::Init { node } => world.init(*node),
        Action::ResizeDisk { node, bytes } => world.resize_disk(*node, *bytes),
        Action::SlowDisk { node, factor } => world.slow_disk(*node, *factor),
        Action::LimitDisk { node, bandwidth } => world.limit_disk(*node, *bandwidth),
        Action::HangDisk { node } => world.hang_disk(*node),
        Action::HangDiskPart { node, part } => world.hang_disk_part(*node, *part),
        Action::LimitMessages { node, to, bytes } => world.limit_messages(*node, *to, *bytes),
        Action::ResumeDisk { node } => world.resume_disk(*node),
        Action::FailSyncs { node, count } => world.fail_syncs(*node, *count),
        Action::KeepImage { node, image } => world.keep_image(*node, image),
        Action::RestoreImage { node, image } => world.restore_image(*node, image),
        Action::RecreateCluster { except } => world.recreate_cluster(except),
        Action::Ask { client, operation } => {
            let mut sent = operation.clone();
            if let Operation::SetSetting { name, value } = &mut sent {
                *value = sent_value(name, value);
            }
            world.enqueue(*client, [sent]);
        }
        Action::Send { client, .. }
        | Action::Connect { client, .. }
        | Action::Close { client, .. }
        | Action::RunApplication { client, .. } => {
            world.act_on_connection(*client, action);
        }
        Action::ConfigureCache {
            policy,
            capacity_bytes,
        } => {
            let change = Configure {
                policy: *policy,
                capacity: *capacity_bytes,
            };
            world.ask_leader(OperatorCommand::ConfigureCache(change));
        }
        Action::Workload(workload) => world.start_workload(workload),
        Action::PauseClient { client } => world.pause_client(*client),
        Action::RestClient { client } => world.rest_client(*client),
        Action::WakeClient { client } => world.wake_client(*client),
        Action::StopWorkload { client, drain } => world.stop_workload(*client, *drain),
        Action::Pause { node } => world.pause(*node),
        Action::Resume { node } => world.resume(*node),
        Action::Throttle { node, runs, stands } => world.throttle(*node, *runs, *stands),
        Action::StopThrottling { node } => world.stop_throttling(*node),
        Action::SlowServer { node, factor } => world.slow_server(*node, *factor),
        Action::TimeOut { node } => world.time_out(*node),
        Action::HoldTimers {} => world.hold_timers(),
        Action::ReleaseTimers {} => world.release_timers(),
        Action::AlignTimers {} => world.align_timers(),
        Action::SpreadTimers {} => world.spread_timers(),
        // This action only ends the replay of a recording, which every action has done by now.
        Action::Simulate {} => {}
        Action::Deliver { message } => world.with_message(*message, World::deliver_now),
    }
}

/// Returns every direction from a server in `from` to a server in `to`.
fn pairs(from: &[NodeId], to: &[NodeId]) -> impl Iterator<Item = (NodeId, NodeId)> {
    from.iter()
        .flat_map(move |from| to.iter().map(move |to| (*from, *to)))
}

impl World {
    pub(super) fn refuse(&mut self, why: ActionRefusal) {
        self.record(Place::World, SimEventKind::ActionRefused { why });
    }

    fn restart(&mut self, id: NodeId) {
        match self.node(id).status {
            Status::Up(_) | Status::Observed => self.refuse(ActionRefusal::IsUp { node: id }),
            Status::Down => self.start(id),
            Status::Failed(_) => {
                // A stopped server still has power, so its unsynced data is lost only now.
                self.lose_power(id, &Keep::Drawn);
                self.start(id);
            }
        }
    }

    fn cut(&mut self, cuts: Vec<(NodeId, NodeId)>) {
        let now = self.now();
        let new_cuts = cuts
            .into_iter()
            .filter(|(from, to)| self.network.cut(*from, *to, now))
            .collect();
        self.record(Place::World, SimEventKind::NetworkCut { cuts: new_cuts });
    }

    fn mend(&mut self, from: NodeId, to: NodeId) {
        if !self.network.mend(from, to) {
            return self.refuse(ActionRefusal::NotCut { from, to });
        }
        self.record(Place::World, SimEventKind::NetworkMended { from, to });
    }

    fn alter_state(&mut self, node: NodeId, key: &str) {
        let Status::Up(replica) = &mut self.node_mut(node).status else {
            return self.refuse(ActionRefusal::IsDown { node });
        };
        let is_altered = Arc::make_mut(replica).flip_bit(key.as_bytes());
        let key = key.into();
        if is_altered {
            self.record(Place::Node(node), SimEventKind::StateAltered { key })
        } else {
            self.refuse(ActionRefusal::NoSuchString { node, key })
        }
    }

    /// Calls `act` with the id of the named message. Refuses if the message is not in flight.
    fn with_message(&mut self, message: MessageName, act: impl FnOnce(&mut World, MessageId)) {
        match self.network.find(message) {
            Some(&InFlight { id, .. }) => act(self, id),
            None => self.refuse(ActionRefusal::NotInFlight { message }),
        }
    }

    fn duplicate_by_hand(&mut self, id: MessageId) {
        if self.is_in_connection(id) {
            return self.refuse(ActionRefusal::InConnection);
        }
        self.duplicate(id, DuplicationReason::ByHand);
    }

    /// Drops a message and records its loss. Returns false if the message is not in flight.
    pub(super) fn drop_message(&mut self, id: MessageId, why: LossReason) -> bool {
        let Some(message) = self.network.remove(id) else {
            return false;
        };
        self.unschedule(id, message.arrives_at);
        self.record_loss(&message, why);
        true
    }

    fn delay_message(&mut self, id: MessageId, by: Duration) {
        let (before, until) = self.network.delay(id, by).expect("it is in flight");
        self.reschedule(id, before, until);
        self.record(
            Place::World,
            SimEventKind::MessageDelayed { message: id, until },
        );
    }

    fn deliver_now(&mut self, id: MessageId) {
        let now = self.now();
        let instead_of = self.network.deliver_now(id, now).expect("it is in flight");
        self.reschedule(id, instead_of, now);
        let message = id;
        let delivered = SimEventKind::MessageDeliveredNow {
            message,
            instead_of,
        };
        self.record(Place::World, delivered);
    }

    fn enqueue(&mut self, client: ClientId, operations: impl IntoIterator<Item = Operation>) {
        self.with_client(client, |client, now, out| {
            client.enqueue(now, operations, out)
        });
    }

    fn start_workload(&mut self, workload: &Workload) {
        // The start time is part of the seed, so a later workload draws other numbers.
        let began = self.now();
        let seed = self.scenario().seed;
        for client in self.clients_named(workload.client) {
            let stream = StableHash::of(seed)
                .text("workload")
                .number(client.0)
                .number(began.0)
                .finish();
            self.with_client(client, |client, now, out| {
                client.start_workload(now, (workload, stream), out);
            });
        }
    }

    fn pause_client(&mut self, id: ClientId) {
        if self.has_open_session(&self.clients[id.0 as usize - 1]) {
            self.with_client(id, |client, _, out| client.pause(out));
        } else {
            self.refuse(ActionRefusal::NoSession { client: id });
        }
    }

    fn rest_client(&mut self, id: ClientId) {
        let client = &self.clients[id.0 as usize - 1];
        if client.is_resting() {
            return self.refuse(ActionRefusal::IsResting { client: id });
        }
        if client.queued() == 0 && !client.has_workload() {
            return self.refuse(ActionRefusal::NothingToSend { client: id });
        }
        self.record(Place::Client(id), SimEventKind::ClientRests);
        self.with_client(id, |client, _, _| client.rest());
    }

    fn wake_client(&mut self, id: ClientId) {
        if !self.clients[id.0 as usize - 1].is_resting() {
            return self.refuse(ActionRefusal::NotResting { client: id });
        }
        self.record(Place::Client(id), SimEventKind::ClientWakes);
        self.with_client(id, Client::wake);
    }

    /// Tells whether the client has a session that no server has closed yet.
    pub(super) fn has_open_session(&self, client: &Client) -> bool {
        let replicas = || self.nodes().iter().filter_map(Node::replica);
        client.session().is_some_and(|session| {
            replicas().all(|replica| {
                let mut open = replica.cache().sessions();
                // A session's id is the index of the entry that opened it.
                replica.applied().index.0 < session.0 || open.any(|(id, _)| id == session)
            })
        })
    }

    /// Resumes the paused clients whose sessions have expired. It looks at the caches instead of
    /// waiting for an event, because a server may learn of the expiry from a snapshot.
    pub(super) fn resume_clients(&mut self) {
        let paused = self
            .clients
            .iter()
            .filter(|client| client.paused_until().is_some() && !self.has_open_session(client));
        for id in paused.map(Client::id).collect::<Vec<_>>() {
            self.with_client(id, Client::resume);
        }
    }

    fn stop_workload(&mut self, client: Option<ClientId>, drain: bool) {
        let mut stopped = false;
        for client in self.clients_named(client) {
            self.with_client(client, |client, _, out| {
                if client.has_workload() && !drain {
                    client.drop_workload_requests();
                }
                stopped |= client.end_workload(out);
            });
        }
        if !stopped {
            self.refuse(ActionRefusal::NoWorkload { client });
        }
    }

    /// Returns one client, or all if `client` is `None`.
    fn clients_named(&self, client: Option<ClientId>) -> Vec<ClientId> {
        let ids = self.clients.iter().map(Client::id);
        ids.filter(|id| client.is_none_or(|client| client == *id))
            .collect()
    }

    fn drift_clock(&mut self, id: NodeId, ppm: i64) {
        let now = self.now();
        let node = self.node_mut(id);
        node.clock.set_drift(now, ppm);
        node.alerts.mark_stale();
        self.record(Place::Node(id), SimEventKind::ClockDrifts { ppm });
    }

    fn jump_clock(&mut self, id: NodeId, forward: Option<Duration>, back: Option<Duration>) {
        let now = self.now();
        let node = self.node_mut(id);
        let from = node.clock.at(now);
        node.clock.jump_forward(now, forward.unwrap_or_default());
        node.clock.jump_back(now, back.unwrap_or_default());
        let to = node.clock.at(now);
        node.alerts.mark_stale();
        self.record(Place::Node(id), SimEventKind::ClockSet { from, to });
    }

    fn operate(&mut self, id: NodeId, command: OperatorCommand) {
        if self.node(id).replica().is_none() {
            return self.refuse(ActionRefusal::IsDown { node: id });
        }
        self.input(id, Input::Operator(command));
    }

    pub(super) fn ask_leader(&mut self, command: OperatorCommand) {
        match self.leader() {
            Some(leader) => self.operate(leader, command),
            None => self.refuse(ActionRefusal::NoLeader),
        }
    }
}
