//! The loop's work for operators: reports between servers, alerts, readiness and backups.

use super::orders::Orders;
use super::{Asker, Host, Inbox, Inquiry, folder};
use crate::cluster::network::Network;
use crate::cluster::note::{Note, Report};
use crate::cluster::peer::Traffic;
use crate::operators::backup::Backup;
use crate::operators::http::{Observed, Probe};
use crate::operators::recorder::parts::Folder;
use crate::operators::status::Status;
use crate::operators::{alerts, info, metrics};
use flotilla_redis::Value;
use flotilla_replica::{
    Alert, AlertKey, DiskUsage, Event, Founders, NotReady, PeerReport, Readiness,
};
use flotilla_types::{Duration, Index, Instant, NodeId};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use tracing::{info, warn};

/// A server whose latest report is older counts as unreachable.
const REPORT_LIFE: Duration = Duration::secs(2);

pub struct Operations {
    network: Arc<Network>,
    inbox: Inbox,
    pub dir: PathBuf,
    founders: u32,
    /// See [`End::OtherFounders`](super::End::OtherFounders).
    pub other_founders: Option<u32>,
    reports: BTreeMap<NodeId, (Instant, Report)>,
    readiness: Readiness,
    next_report: Instant,
    disk: Option<DiskUsage>,
    alerts: BTreeMap<AlertKey, Alert>,
    /// They wait for these entries.
    backups: Vec<(Index, Asker)>,
    pub(super) orders: Orders,
}

impl Operations {
    pub fn new(network: Arc<Network>, inbox: Inbox, dir: PathBuf, founders: u32) -> Operations {
        Operations {
            network,
            inbox,
            disk: folder::usage(&dir),
            dir,
            founders,
            other_founders: None,
            reports: BTreeMap::new(),
            readiness: Readiness::default(),
            next_report: Instant::ZERO,
            alerts: BTreeMap::new(),
            backups: Vec::new(),
            orders: Orders::default(),
        }
    }

    pub fn note_event(&mut self, event: &Event) {
        if let Event::OperatorRefused { why } = event {
            self.orders.refusal = Some(why.to_string());
        }
    }

    pub(super) fn report_of(&self, node: NodeId, now: Instant) -> Option<&Report> {
        self.reports
            .get(&node)
            .filter(|(at, _)| now.since(*at) < REPORT_LIFE)
            .map(|(_, report)| report)
    }
}

impl Host {
    pub(super) fn on_inquiry(&mut self, inquiry: Inquiry, asker: Asker) {
        match inquiry {
            Inquiry::Info(sections) => asker.reply(info::reply(
                &sections,
                self.core.now(),
                self.core.replica(),
                &self.core.stats,
                &self.clients,
            )),
            Inquiry::Status => asker.reply(Value::text(
                serde_json::to_string(&self.status()).expect("it can be encoded"),
            )),
            Inquiry::Record(_) if !self.core.is_recorded() => asker
                .reply(flotilla_redis::Error::new("it records nothing: set `record_size`").into()),
            Inquiry::Record(args) => {
                let folder = Folder::of(&self.operations.dir);
                tokio::task::spawn_blocking(move || {
                    asker.reply(folder.command(&args).unwrap_or_else(Value::from))
                });
            }
            Inquiry::Order(order) => self.on_order(order, asker),
            Inquiry::Backup(entry) => self.operations.backups.push((entry, asker)),
        }
    }

    pub(super) fn begin_backups(&mut self) {
        let replica = self.core.replica();
        self.operations.backups.retain(|(entry, asker)| {
            let Some(session) = self.connections.host_mut(asker.command.connection()) else {
                return false;
            };
            if *entry > replica.applied().index {
                return true;
            }
            let backup = Backup::new(self.cluster, replica.applied().index, replica.cache());
            asker.reply(Value::Integer(backup.bytes as i64));
            session.backup = Some(backup.into());
            false
        });
    }

    pub(super) fn on_connected(&mut self, to: NodeId) {
        info!(
            "connected to {to} at {}",
            self.operations.network.address(to)
        );
        self.tell(to, &Note::Report(self.report().into()));
    }

    /// Returns false if there is no connection.
    pub(super) fn tell(&mut self, to: NodeId, note: &Note) -> bool {
        let link = self
            .peers
            .get_mut(&(to, Traffic::Messages))
            .filter(|link| link.knows_level_two());
        link.map(|link| note.send(link)).is_some()
    }

    pub(super) fn on_note(&mut self, from: NodeId, note: Note) {
        match note {
            Note::Report(report) => self.on_report(from, *report),
            Note::Order(id, order) => self.on_passed_order(from, id, order),
            Note::Done(id, result) => self.operations.orders.done(id, result),
        }
    }

    fn on_report(&mut self, from: NodeId, report: Report) {
        let (operations, last) = (
            &mut self.operations,
            self.core.replica().raft().log().last().index,
        );
        if from == self.node {
            return warn!(
                "the server at {} is also {from}: give each its own `node`",
                report.address
            );
        }
        // The settings of a server that has moved name its present address.
        operations
            .network
            .learn(from, &report.address, &operations.inbox);
        let peer = PeerReport::from(&report);
        if let Some(other) = Founders::new(operations.founders).corrected_by(&peer, last) {
            operations.other_founders = Some(other.count());
        }
        operations.readiness.on_report(&peer);
        operations.reports.insert(from, (self.core.now(), report));
    }

    pub(super) fn on_report_time(&mut self) {
        let now = self.core.now();
        if now < self.operations.next_report {
            return;
        }
        let operations = &mut self.operations;
        (operations.next_report, operations.disk) =
            (now + PeerReport::PAUSE, folder::usage(&operations.dir));
        let raised = self.core.replica().alerts(now, operations.disk).into_iter();
        let raised = BTreeMap::from_iter(raised.map(|alert| (alert.key(), alert)));
        alerts::log_changes(&operations.alerts, &raised);
        operations.alerts = raised;
        operations.orders.give_up(now);
        let note = Note::Report(self.report().into());
        let links = self
            .peers
            .iter_mut()
            .filter(|((_, traffic), _)| *traffic == Traffic::Messages);
        links.for_each(|(_, link)| note.send(link));
    }

    fn not_ready(&self) -> Option<&'static str> {
        let (replica, now) = (self.core.replica(), self.core.now());
        let why = self.operations.readiness.not_ready(replica, now);
        why.map(NotReady::reason)
    }

    fn report(&self) -> Report {
        let (replica, operations) = (self.core.replica(), &self.operations);
        let (raft, metrics) = (replica.raft(), replica.metrics(self.core.now()));
        let numbers = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect();
        Report {
            node: self.node.0,
            address: operations.network.address(self.node),
            listen: self.clients.address.to_string(),
            version: env!("CARGO_PKG_VERSION").into(),
            level: replica.level().number(),
            founders: operations.founders,
            role: metrics.role.name().into(),
            member_as: info::standing(metrics.standing).into(),
            term: metrics.term.0,
            leader: metrics.leader.map(|leader| leader.0),
            last: metrics.last.0,
            committed: metrics.commit.0,
            applied: metrics.applied.0,
            keys: metrics.cache_keys,
            not_ready: self.not_ready().map(String::from),
            disk_used_bytes: operations.disk.map_or(0, |disk| disk.used),
            disk_capacity_bytes: operations.disk.map_or(0, |disk| disk.capacity),
            alerts: operations.alerts.values().map(alerts::report).collect(),
            voters: numbers(&raft.membership().all_voters()),
            learners: numbers(&raft.membership().learners),
            is_changing: raft.membership().wanted.is_some()
                || raft.membership_index() > raft.commit(),
            lags: metrics
                .followers
                .iter()
                .filter_map(|follower| Some((follower.node.0, follower.lag?)))
                .collect(),
        }
    }

    fn status(&self) -> Status {
        let (operations, own) = (&self.operations, self.report());
        let others = operations
            .reports
            .keys()
            .filter_map(|node| operations.report_of(*node, self.core.now()));
        let mut servers = Vec::from_iter(others.cloned().chain([own.clone()]));
        let members = own.voters.iter().chain(&own.learners).copied();
        let silent = Vec::from_iter(
            members.filter(|node| servers.iter().all(|report| report.node != *node)),
        );
        servers.extend(silent.into_iter().map(|node| {
            let is_old = self
                .peers
                .get(&(NodeId(node), Traffic::Messages))
                .is_some_and(|link| !link.knows_level_two());
            let (role, version) = if is_old {
                ("unknown", "0.1.0")
            } else {
                ("unreachable", "")
            };
            Report {
                node,
                address: operations.network.address(NodeId(node)),
                role: role.into(),
                version: version.into(),
                ..Report::default()
            }
        }));
        servers.sort_by_key(|report| report.node);
        Status {
            cluster: self.cluster.to_string(),
            asked: self.node.0,
            servers,
        }
    }

    pub(super) fn observed(&self, probe: Probe) -> Observed {
        let (now, replica) = (self.core.now(), self.core.replica());
        let metrics = || {
            metrics::text(
                now,
                replica,
                &self.report(),
                &self.core.stats,
                &self.clients,
            )
        };
        probe.answer(|| self.not_ready(), metrics)
    }
}
