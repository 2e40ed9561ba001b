//! The alerts that servers raise and clear.
//!
//! A server is checked after every step that concerns it, and after the first step at or beyond the
//! time at which waiting alone changes its alerts. Like a real one, it hears the reports of the
//! others twice a second. No extra steps are added for that, so a run takes the same course
//! whatever the thresholds are.

use super::{Node, Status};
use crate::disk::SimDisk;
use crate::network::Address;
use crate::world::World;
use crate::world::step::{Place, SimEventKind};
use flotilla_replica::monitoring::{
    Alert, AlertKind, DiskUsage, Health, HealthReport, HostFacts, Monitor,
};
use flotilla_replica::{NotReady, PeerReport, Readiness, Replica, RollCall};
use flotilla_types::{Instant, NodeId};

/// Returns how full a disk is, unless it has no limit.
fn usage_of(disk: &SimDisk) -> Option<DiskUsage> {
    let capacity = disk.capacity().bytes()?;
    Some(DiskUsage {
        used: disk.used(),
        capacity,
    })
}

/// The alerts of one server, and the state from which they are computed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Alerts {
    raised: Vec<RaisedAlert>,
    monitor: Monitor,
    /// Whether the server has been checked since it started.
    has_begun: bool,
    readiness: Readiness,
    /// The alerts from the last check of the replica. `of_cluster` has those from the last reports.
    of_replica: Vec<Alert>,
    of_cluster: Vec<Alert>,
    next_reports: Instant,
    /// The server has changed since the last check.
    stale: bool,
    /// When the passing of time alone will change the alerts.
    due: Option<Instant>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RaisedAlert {
    /// The alert, with the numbers that it had when it was raised.
    pub alert: Alert,
    pub at: Instant,
}

pub(crate) struct Report {
    pub(crate) from: NodeId,
    pub(super) peer: PeerReport,
    health: HealthReport,
}

impl Alerts {
    /// Marks the alerts for a new check.
    pub(crate) fn mark_stale(&mut self) {
        self.stale = true;
    }

    pub(super) fn on_long_step(&mut self, began: Instant, ended: Instant) {
        self.readiness.on_long_step(began, ended);
        self.mark_stale();
    }

    pub(crate) fn raised(&self) -> &[RaisedAlert] {
        &self.raised
    }

    fn is_due(&self, now: Instant) -> bool {
        self.stale || self.due.is_some_and(|due| due <= now)
    }

    pub(crate) fn health(&self) -> &Health {
        &self.monitor.health
    }

    /// Processes the peers' reports and recomputes the cluster alerts. `now` is on the server's
    /// clock.
    fn on_reports(
        &mut self,
        replica: &Replica,
        now: Instant,
        reports: Vec<Report>,
        mut host: HostFacts,
    ) {
        for Report { from, peer, health } in reports {
            if !peer.has_other_founding(replica) {
                self.readiness.on_report(&peer);
                self.monitor
                    .health
                    .on_report(from, peer.commit, Some(health), now);
            }
            self.monitor.on_report(from, &peer, now);
        }
        host.is_removed = self.readiness.is_removed(replica);
        self.of_cluster = self.monitor.cluster_alerts(replica, now, &host).to_vec();
    }

    /// Recomputes the one alert of the replica that new reports alone can change. A server whose
    /// vote is on hold has no election timer, so nothing else would cause a check.
    fn recheck_votes_on_hold(&mut self, replica: &Replica, now: Instant) {
        let is_about_votes = |alert: &Alert| alert.kind() == AlertKind::TooManyVotesOnHold;
        let mut current = self.monitor.replica_alerts(replica, now, None);
        current.retain(is_about_votes);
        self.of_replica.retain(|alert| !is_about_votes(alert));
        self.of_replica.extend(current);
    }

    /// Returns an event for each alert that is new or over. With `is_muted`, it raises no new ones.
    fn update(&mut self, now: Instant, is_muted: bool) -> Vec<SimEventKind> {
        let mut events = Vec::new();
        let alerts = || self.of_replica.iter().chain(&self.of_cluster);
        if self.raised.is_empty() && alerts().next().is_none() {
            return events;
        }

        self.raised.retain(|raised| {
            let persists = alerts().any(|new| new.key() == raised.alert.key());
            if !persists {
                let alert = raised.alert.key();
                let lasted = now.since(raised.at);
                events.push(SimEventKind::AlertCleared { alert, lasted });
            }
            persists
        });

        for alert in alerts().cloned() {
            let is_same_alert = |raised: &RaisedAlert| raised.alert.key() == alert.key();
            if !is_muted && !self.raised.iter().any(is_same_alert) {
                let raised = alert.clone();
                events.push(SimEventKind::AlertRaised { alert: raised });
                self.raised.push(RaisedAlert { alert, at: now });
            }
        }
        events
    }
}

impl World {
    pub(crate) fn update_alerts(&mut self, now: Instant) {
        for index in 0..self.nodes.len() {
            let node = &self.nodes[index];
            let is_due = node.alerts.is_due(now);
            let hears_reports = node.alerts.next_reports <= now;
            // A paused server raises no alerts. One that resumes handles its queued inputs first.
            if !(is_due || hears_reports)
                || node.input_queue.stands_still()
                || node.input_queue.is_due(now)
            {
                continue;
            }

            let id = node.id;
            let is_replay = self.is_replay();
            let is_muted = self.waits_for_held_election(id);
            let reports_and_host =
                hears_reports.then(|| (self.reports_to(id), self.host_facts(id)));
            let node = &mut self.nodes[index];
            let Status::Up(replica) = &node.status else {
                // The crash event says enough: a server that is down has no alerts.
                if is_due {
                    node.alerts = Alerts::default();
                }
                node.alerts.next_reports = now + PeerReport::PAUSE;
                continue;
            };

            // Alerts are timed by the server's own clock.
            let alerts = &mut node.alerts;
            let clock_now = node.clock.at(now);
            let is_first_check = !alerts.has_begun;
            alerts.has_begun = true;
            if is_first_check {
                alerts.monitor = Monitor::new(replica, clock_now);
            }
            if is_due {
                alerts.stale = false;
                alerts.due = replica
                    .alert_deadline(clock_now)
                    .map(|due| node.clock.when(due));
                let usage = usage_of(node.device.disk());
                alerts.of_replica = alerts.monitor.replica_alerts(replica, clock_now, usage);
            }
            if let Some((reports, host)) = reports_and_host {
                alerts.next_reports = now + PeerReport::PAUSE;
                alerts.on_reports(replica, clock_now, reports, host);
                if replica.raft().is_vote_on_hold() {
                    alerts.recheck_votes_on_hold(replica, clock_now);
                }
                // The health monitor's inputs join the server's next step. A replay drops them,
                // because the recording has them already.
                let inputs = alerts.monitor.health.take_inputs();
                if !is_replay {
                    for input in inputs {
                        node.inputs.push(input);
                    }
                }
            }
            if alerts.of_cluster.contains(&Alert::Removed) {
                alerts.of_replica.clear();
            }
            for kind in alerts.update(now, is_muted) {
                self.record(Place::Node(id), kind);
            }
        }
    }

    /// Returns why a server is not ready, or `None` if it is ready or down.
    #[must_use]
    pub fn not_ready(&self, id: NodeId) -> Option<NotReady> {
        let node = self.node(id);
        let now = node.clock.at(self.now());
        let alerts = &node.alerts;
        let replica = node.replica()?;
        (node.roll_call.as_ref().and_then(RollCall::not_ready))
            .or_else(|| alerts.readiness.not_ready(replica, now))
            .or_else(|| alerts.health().not_ready(replica))
    }

    /// Collects what a real host would know about its configuration and its connections.
    fn host_facts(&self, id: NodeId) -> HostFacts {
        let mut host = HostFacts {
            bootstraps_with: self.bootstraps_with(id),
            ..HostFacts::default()
        };
        if self.is_replay() {
            return host;
        }

        host.disk = usage_of(self.node(id).device.disk());
        let connectivity = &mut host.connectivity;
        connectivity.writes = self.client_writes(id);
        let is_cut = |from, to| self.network.is_cut(Address::Node(from), Address::Node(to));
        let delay = |from, to| {
            let link_latency = self.network.limits(from, to).latency;
            link_latency
                .as_ref()
                .unwrap_or(&self.scenario().network.latency)
                .shortest()
        };

        for other in self
            .nodes
            .iter()
            .filter(|node| node.id != id && node.replica().is_some())
        {
            let other = other.id;
            if is_cut(id, other) || is_cut(other, id) {
                connectivity.unreachable.push(other);
                continue;
            }
            connectivity
                .round_trips
                .push((other, delay(id, other) + delay(other, id)));
            if self.network.carries_large(other, id, self.now())
                || self.node(other).announces_long_step()
            {
                connectivity.working.push(other);
            }
        }
        host
    }

    /// Returns the number of founding servers, if this is one and the cluster bootstraps. See
    /// [`PeerReport::bootstraps_with`].
    fn bootstraps_with(&self, id: NodeId) -> Option<u32> {
        let founders = self.founders();
        (self.scenario().bootstrap && id.0 <= founders).then_some(founders)
    }

    /// Collects the reports of the servers that can reach `to`. They bypass the simulated network.
    pub(crate) fn reports_to(&self, to: NodeId) -> Vec<Report> {
        self.nodes
            .iter()
            .filter(|from| self.report_reaches(from, to))
            .filter_map(|from| self.report_of(from, to))
            .collect()
    }

    fn report_reaches(&self, from: &Node, to: NodeId) -> bool {
        self.is_heard(from, to) && !self.network.is_stalled(from.id, to, self.now())
    }

    /// Tells whether a running server can say anything to another one.
    pub(super) fn is_heard(&self, from: &Node, to: NodeId) -> bool {
        let cluster_of = |node: &Node| node.last_start().map(|start| start.identity.cluster);
        from.id != to
            && !from.input_queue.is_paused()
            && cluster_of(from) == cluster_of(self.node(to))
            && !self
                .network
                .is_cut(Address::Node(from.id), Address::Node(to))
    }

    /// Returns what `from` reports to `to`, or `None` if it is down.
    fn report_of(&self, from: &Node, to: NodeId) -> Option<Report> {
        let replica = from.replica()?;
        let mut report = PeerReport::of(replica);
        report.founders = self.founders();
        report.bootstraps_with = self.bootstraps_with(from.id);
        report.has_removed_receiver = replica.removed_members().contains(&to);
        Some(Report {
            from: from.id,
            peer: report,
            health: from.alerts.health().report().clone(),
        })
    }
}

#[cfg(test)]
mod tests;
