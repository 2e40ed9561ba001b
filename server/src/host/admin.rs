//! The loop's work for operators: reports between servers, alerts, readiness and backups.

use super::admin_commands::AdminCommands;
use super::data_dir::{self, DirectoryWatch};
use super::known_members::KnownMembers;
use super::{End, Host, TURN_TIME};
use crate::backup::Backup;
use crate::cluster::catch_up::CatchUps;
use crate::cluster::control_message::ControlMessage;
use crate::cluster::network::Network;
use crate::cluster::report::{self, Report};
use crate::flight_recorder::directory::Folder;
use crate::inbox::{Inbox, Inquiry, LONGEST_STEP, ReplyHandle};
use crate::observability::status::Status;
use crate::observability::{advice, alerts, info, metrics};
use crate::security::renewal::Renewal;
use crate::settings::ServerSettings;
use crate::settings::limits::LimitsLog;
use crate::system::clock::calendar;
use flotilla_raft::Standing;
use flotilla_redis::{Error, Value};
use flotilla_replica::monitoring::{Alert, Duplicates, HostFacts, Monitor, RoundTrips};
use flotilla_replica::{
    Event, Founders, Input, NotReady, PeerReport, Readiness, Replica, RollCall, RollCallResult,
    StopError,
};
use flotilla_types::{Index, Instant, Level, NodeId};
use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::oneshot;
use tracing::{info, warn};

pub struct Admin {
    pub(super) network: Arc<Network>,
    inbox: Inbox,
    dir: PathBuf,
    watch: DirectoryWatch,
    founders: u32,
    /// See [`End::OtherFounders`].
    pub other_founders: Option<u32>,
    roll_call: Option<RollCall>,
    /// Lets the ports for clients accept connections.
    admits_clients: Option<oneshot::Sender<()>>,
    reports: BTreeMap<NodeId, (Instant, Report)>,
    readiness: Readiness,
    /// The reason of the latest line about readiness in the log.
    logged_not_ready: Option<NotReady>,
    next_report: Instant,
    facts: HostFacts,
    pub(super) monitor: Monitor,
    /// The alerts whose beginning is in the log, and whose end is not.
    pub(super) logged_alerts: Vec<Alert>,
    round_trips: RoundTrips,
    duplicates: Duplicates,
    pub(super) known_members: KnownMembers,
    renewal: Renewal,
    limits: LimitsLog,
    catch_ups: CatchUps,
    clients_use_tls: bool,
    /// See [`Report::founded_at`].
    founded_at: Option<u64>,
    /// The requested backups, each with the index that must be applied first.
    backups: Vec<(Index, ReplyHandle)>,
    pub(super) commands: AdminCommands,
}

impl Admin {
    pub fn new(
        settings: &ServerSettings,
        network: Arc<Network>,
        inbox: Inbox,
        founders: u32,
        monitor: Monitor,
        renewal: Renewal,
    ) -> io::Result<Admin> {
        let facts = HostFacts {
            bootstraps_with: settings.bootstrap.then_some(settings.servers.len() as u32),
            ..HostFacts::default()
        };
        Ok(Admin {
            network,
            inbox,
            facts,
            monitor,
            logged_alerts: Vec::new(),
            round_trips: RoundTrips::default(),
            duplicates: Duplicates::default(),
            known_members: KnownMembers::read(&settings.dir),
            renewal,
            clients_use_tls: settings.tls_clients,
            founded_at: data_dir::prepared_at(&settings.dir),
            dir: settings.dir.clone(),
            watch: DirectoryWatch::start(&settings.dir)?,
            founders,
            other_founders: None,
            roll_call: None,
            admits_clients: None,
            reports: BTreeMap::new(),
            readiness: Readiness::default(),
            logged_not_ready: None,
            next_report: Instant::ZERO,
            limits: LimitsLog::new(settings),
            catch_ups: CatchUps::default(),
            backups: Vec::new(),
            commands: AdminCommands::default(),
        })
    }

    /// Keeps the server waiting for `roll_call`. `admits_clients` is used once clients may connect.
    pub fn wait_for(&mut self, roll_call: Option<RollCall>, admits_clients: oneshot::Sender<()>) {
        self.roll_call = roll_call;
        self.admits_clients = Some(admits_clients);
    }

    /// Acts on the result of the roll call. Returns why the loop must end, if it must.
    pub(super) fn advance_roll_call(&mut self, now: Instant) -> Option<End> {
        match self.roll_call.as_ref().and_then(|call| call.result(now)) {
            None => {}
            Some(RollCallResult::Passed) => self.roll_call = None,
            Some(RollCallResult::ClusterExists { server }) => {
                return Some(End::ClusterExists(server));
            }
            Some(RollCallResult::MoreFounders { server, founders }) => {
                let why = advice::more_founders(&self.dir, self.founders, server, founders);
                return Some(End::Failed(why));
            }
        }

        if !self.holds_clients()
            && let Some(sender) = self.admits_clients.take()
        {
            let _ = sender.send(());
        }
        None
    }

    fn holds_clients(&self) -> bool {
        self.roll_call.as_ref().is_some_and(RollCall::holds_clients)
    }

    /// Whether the replica must not get other servers' messages.
    pub(super) fn holds_messages(&self) -> bool {
        let roll_call = self.roll_call.as_ref();
        self.other_founders.is_some() || roll_call.is_some_and(RollCall::holds_messages)
    }

    /// Updates the alerts, and logs what has changed.
    pub fn observe(&mut self, replica: &Replica, now: Instant) {
        let facts = &mut self.facts;
        facts.calendar = calendar();
        facts.disk = self.watch.seen().usage;
        facts.certificate_end = self.network.tls.as_ref().map(|tls| tls.credentials().end);
        facts.renewal_failure = self.renewal.failure();
        facts.without_common_password = self.network.admission.without_common_password();
        facts.is_removed = self.readiness.is_removed(replica);
        facts.duplicates = self.duplicates.found(now);

        let seen = &mut facts.connectivity;
        seen.unreachable = self.network.failures().into_keys().map(NodeId).collect();
        seen.working = self.network.take_working();
        seen.round_trips = self.round_trips.measured(now);
        self.monitor
            .update(replica, self.readiness.judged_at(now), facts);

        // Until the cluster has raised itself, the directory may return to a release without this
        // file.
        if replica.level() >= Level::OLDEST {
            self.known_members.store_if_changed();
        }

        alerts::log_changes(replica, &self.logged_alerts, self.monitor.alerts());
        self.logged_alerts = self.monitor.alerts().to_vec();
        self.limits.follow(replica);

        // A server that stops after each start seems to be catching up.
        let mut metrics = replica.metrics(now);
        for stopped in self.monitor.stopped_by_conflict() {
            metrics
                .followers
                .retain(|follower| follower.node != stopped);
        }
        self.catch_ups.follow(now, &metrics);
    }

    /// Returns why the server must stop, if its directory is gone.
    pub fn lost_directory(&self) -> Option<String> {
        let is_gone = self.watch.seen().is_gone;
        is_gone.then(|| advice::lost_directory(&self.dir))
    }

    pub(super) fn note_step(&mut self, began: Instant, ended: Instant) {
        let took = ended.since(began);
        if took >= TURN_TIME && u128::from(took.as_micros()) < LONGEST_STEP.as_micros() {
            self.readiness.on_long_step(began, ended);
        }
    }

    pub fn note_event(&mut self, event: &Event) {
        if let Event::OperatorRefused { why } = event {
            self.commands.refusal = Some(why.to_string());
        }
    }

    /// Drops a server's report, whose process may have ended.
    pub(super) fn forget_report(&mut self, node: NodeId) {
        self.reports.remove(&node);
    }

    /// Returns a server's latest report, unless it is outdated.
    pub(super) fn report_of(&self, node: NodeId, now: Instant) -> Option<&Report> {
        self.reports
            .get(&node)
            .filter(|(at, _)| now.since(*at) < PeerReport::LIFE)
            .map(|(_, report)| report)
    }
}

impl Host {
    pub(super) fn on_inquiry(&mut self, inquiry: Inquiry, handle: ReplyHandle) {
        match inquiry {
            Inquiry::Info(sections) => {
                // Its client may have left.
                if let Some(connected) = self.connections.host_mut(handle.command.connection()) {
                    handle.reply(info::reply(
                        &sections,
                        (connected.client.port, self.connections.describe_master()),
                        self.core.now(),
                        self.core.replica(),
                        &self.core.stats,
                        &self.clients,
                    ));
                }
            }
            Inquiry::ResetStats => {
                let keys = self.core.replica().key_stats();
                self.core.stats.reset(keys);
                handle.reply(Value::OK);
            }
            Inquiry::Status => handle.reply(self.status_reply()),
            Inquiry::Record(args) => {
                let Some(mark) = self.core.mark_recording() else {
                    return handle
                        .reply(Error::new("it records nothing: set `record_size`").into());
                };
                let folder = Folder::of(&self.admin.dir);
                tokio::task::spawn_blocking(move || {
                    // Without arguments, the reply lists the files and their sizes. The client
                    // reads only that much, so first wait until all steps so far are written.
                    let reply = if args.is_empty() && !mark.wait() {
                        Err(Error::new("the disk of its recording is blocked"))
                    } else {
                        folder.command(&args)
                    };
                    handle.reply(reply.unwrap_or_else(Value::from))
                });
            }
            Inquiry::AdminCommand(command) => self.on_admin_command(command, handle),
            Inquiry::Backup(entry) => self.admin.backups.push((entry, handle)),
        }
    }

    /// Begins each requested backup whose entry has been applied.
    pub(super) fn begin_backups(&mut self) {
        let replica = self.core.replica();
        self.admin.backups.retain(|(entry, handle)| {
            let Some(connected) = self.connections.host_mut(handle.command.connection()) else {
                return false;
            };
            if *entry > replica.applied().index {
                return true;
            }
            let backup = Backup::new(
                self.cluster,
                replica.founding(),
                replica.applied().index,
                replica.cache(),
            );
            handle.reply(Value::Integer(backup.bytes as i64));
            connected.backup = Some(backup.into());
            false
        });
    }

    pub(super) fn on_connected(&mut self, to: NodeId) {
        info!(
            peer = %to, address = %self.admin.network.address(to), event = "peer-connected",
            "peer connected"
        );
        self.greet(to);
    }

    /// Sends the first report over a new connection, whose other end may have restarted.
    pub(super) fn greet(&mut self, to: NodeId) {
        self.admin.monitor.on_connected(to, self.core.now());
        self.tell(to, &ControlMessage::Report(self.report().into()));
    }

    /// Sends a control message to another server. Returns false if there is no connection.
    pub(super) fn tell(&mut self, to: NodeId, message: &ControlMessage) -> bool {
        let link = self.links.for_messages(to);
        link.map(|link| message.send(link)).is_some()
    }

    pub(super) fn on_control_message(&mut self, from: NodeId, message: ControlMessage) {
        match message {
            ControlMessage::Report(report) => self.on_report(from, *report),
            ControlMessage::AdminCommand(id, command) => {
                self.on_forwarded_admin_command(from, id, command)
            }
            ControlMessage::Done(id, result) => self.admin.commands.done(id, result),
            ControlMessage::Busy => self.inputs.push(Input::PeerBusy { from }),
            ControlMessage::KeepAlive | ControlMessage::ReadsMessages => {}
            ControlMessage::LongStep => {
                self.admin.network.note_long_step(from);
                self.connections.on_long_step_of_peer(self.core.now());
                // Its latest report holds until the step ends.
                if let Some((at, _)) = self.admin.reports.get_mut(&from) {
                    *at = self.core.now();
                }
            }
        }
    }

    fn on_report(&mut self, from: NodeId, mut report: Report) {
        let admin = &mut self.admin;
        let last = self.core.replica().raft().log().last().index;
        if from == self.node {
            return warn!(
                address = %report.address, event = "duplicate-node",
                "another server has this server's number: give each its own `node`"
            );
        }

        // A server that is catching up learns the cluster's level here first.
        admin.network.admission.on_level(report.level);

        // The settings of a server that has moved name its present address.
        admin.network.learn(from, &report.address, &admin.inbox);
        let now = self.core.now();
        admin.duplicates.on_report(now, from, &report.address);
        if let Some(sentinel) = &report.sentinel {
            admin.known_members.on_report(from.0, sentinel);
            self.connections.announce(from, sentinel.announcement());
        }

        let health = report.health.clone();
        if let Some(times) = &report.times.take() {
            let is_link_full = health
                .as_ref()
                .is_some_and(|health| health.working.contains(&self.node))
                || admin.facts.connectivity.working.contains(&from);
            admin
                .round_trips
                .on_report(now, self.node, from, times, is_link_full);
        }

        let mut peer = PeerReport::from(&report);
        peer.has_removed_receiver = report.removed.contains(&self.node.0);
        if let Some(other) = Founders::new(admin.founders).corrected_by(&peer, last) {
            admin.other_founders = Some(other.count());
        }

        if let Some(roll_call) = &mut admin.roll_call {
            roll_call.on_report(from, &peer);
        }

        let replica = self.core.replica();
        if peer.has_other_founding(replica) && !admin.reports.contains_key(&from) {
            // Raise the alert in this turn, before an election lets this server serve.
            admin.next_report = now;
        }
        if !peer.has_other_founding(replica) {
            admin.readiness.on_report(&peer);
            admin
                .monitor
                .health
                .on_report(from, peer.commit, health, now);
        }
        if peer.founding.is_some() && peer.founding == replica.founding() {
            admin.founded_at = admin.founded_at.into_iter().chain(report.founded_at).min();
        }

        admin.monitor.on_report(from, &peer, now);
        admin.reports.insert(from, (now, report));
    }

    pub(super) fn on_report_time(&mut self) {
        let now = self.core.now();
        if now < self.admin.next_report {
            return;
        }
        let admin = &mut self.admin;
        admin.next_report = now + PeerReport::PAUSE;
        admin.facts.connectivity.writes = self.connections.client_writes();
        admin.observe(self.core.replica(), now);
        let health = &mut admin.monitor.health;
        for input in health.take_inputs() {
            self.inputs.push(input);
        }
        self.connections.follow_health(health);
        admin.commands.give_up(now);
        self.send_reports();
        self.log_readiness();
    }

    /// Logs why the server is not ready, if that has changed.
    fn log_readiness(&mut self) {
        let why = self.not_ready();
        if why == self.admin.logged_not_ready {
            return;
        }
        match &why {
            Some(why) => info!(node = %self.node, event = "not-ready", "not ready: {why}"),
            None => info!(node = %self.node, event = "ready", "ready"),
        }
        self.admin.logged_not_ready = why;
    }

    pub(super) fn send_reports(&mut self) {
        let times = Some(self.admin.round_trips.times(self.core.now()));
        let message = ControlMessage::Report(Box::new(Report {
            times,
            ..self.report()
        }));
        for peer in self.links.peers() {
            self.tell(peer, &message);
        }
    }

    pub(super) fn not_ready(&self) -> Option<NotReady> {
        let replica = self.core.replica();
        let now = self.core.now();
        let why = self.admin.roll_call.as_ref().and_then(RollCall::not_ready);
        let why = why.or_else(|| self.admin.readiness.not_ready(replica, now));
        let why = why.or_else(|| self.admin.monitor.health.not_ready(replica));
        let facts = &self.admin.facts;
        let has_ended = facts
            .certificate_end
            .is_some_and(|end| end < facts.calendar);
        let refuses_clients = has_ended && self.admin.clients_use_tls;
        why.or(refuses_clients.then_some(NotReady::CertificateEnded))
    }

    pub(super) fn explain_stop(&self, error: &StopError) -> String {
        let Admin { dir, reports, .. } = &self.admin;
        advice::stopped(error, dir, &self.report(), |node| {
            Some(&reports.get(&node)?.1)
        })
    }

    fn report(&self) -> Report {
        let replica = self.core.replica();
        let admin = &self.admin;
        let raft = replica.raft();
        let metrics = replica.metrics(self.core.now());
        let numbers = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect();
        let facts = &admin.facts;
        let standing = if facts.is_removed {
            Standing::NonMember
        } else {
            metrics.standing
        };

        Report {
            node: self.node.0,
            address: admin.network.address(self.node),
            listen: self.clients.address.to_string(),
            sentinel: Some(self.sentinel.clone()),
            level: replica.level().number(),
            founders: admin.founders,
            role: metrics.role.name().into(),
            member_as: report::standing(standing).into(),
            term: metrics.term.0,
            leader: metrics.leader.map(|leader| leader.0),
            last: metrics.last.0,
            committed: metrics.commit.0,
            applied: metrics.applied.0,
            keys: metrics.cache_keys,
            not_ready: self.not_ready().map(|why| why.to_string()),
            lacked_commit: raft.lacked_commit(),
            disk_used_bytes: facts.disk.map_or(0, |disk| disk.used),
            disk_capacity_bytes: facts.disk.map_or(0, |disk| disk.capacity),
            alerts: admin.monitor.alerts().iter().map(alerts::report).collect(),
            voters: numbers(&raft.membership().all_voters()),
            learners: numbers(&raft.membership().learners),
            is_changing: raft.membership().wanted.is_some()
                || raft.membership_index() > raft.commit(),
            lags: metrics
                .followers
                .iter()
                .filter_map(|follower| Some((follower.node.0, follower.lag?)))
                .collect(),
            catching_up: admin.catch_ups.current.clone(),
            removed: numbers(replica.removed_members()),
            unreachable: admin
                .network
                .failures()
                .into_iter()
                .map(|(node, failure)| (node, failure.why))
                .collect(),
            bootstraps_with: facts.bootstraps_with,
            founding: replica.founding().map(|id| id.to_string()),
            founded_at: admin.founded_at,
            data_bytes: Some(replica.cache().bytes()),
            limits: admin.limits.in_force(replica),
            certificate_end: facts.certificate_end.map(|end| end.0 / 1_000_000),
            earlier_promise_ms: raft.earlier_promise().map(|wait| wait.0 / 1_000),
            health: Some(admin.monitor.health.report().clone()),
            ..Report::of_this_release()
        }
    }

    pub(super) fn status_reply(&self) -> Value {
        Value::text(serde_json::to_string(&self.status()).expect("it can be encoded"))
    }

    fn status(&self) -> Status {
        let admin = &self.admin;
        let own = self.report();
        let others = admin
            .reports
            .keys()
            .filter_map(|node| admin.report_of(*node, self.core.now()));
        let mut servers = Vec::from_iter(others.cloned().chain([own.clone()]));

        // Members without a recent report get a placeholder.
        let members = own.voters.iter().chain(&own.learners).copied();
        let silent = Vec::from_iter(
            members.filter(|node| servers.iter().all(|report| report.node != *node)),
        );
        servers.extend(silent.into_iter().map(|node| Report {
            node,
            address: admin.network.address(NodeId(node)),
            role: "unreachable".into(),
            ..Report::default()
        }));

        servers.sort_by_key(|report| report.node);
        Status {
            cluster: self.cluster.to_string(),
            asked: self.node.0,
            servers,
        }
    }

    pub(super) fn metrics(&self) -> String {
        metrics::text(
            self.core.now(),
            self.core.replica(),
            &self.report(),
            &self.core.stats,
            &self.clients,
            self.connections.client_writes(),
        )
    }
}
