//! The alerts that servers raise and clear.
//!
//! A server is checked after every step that concerns it, and after the first step at or beyond the
//! time at which waiting alone changes its alerts. No extra steps are added for that, so a run
//! takes the same course whatever the thresholds are.

use super::node::{Node, Status};
use super::step::{Place, SimEventKind};
use super::world::World;
use flotilla_replica::DiskUsage;
use flotilla_replica::internal::{Alert, Monitor};
use flotilla_types::internal::{Convertible, FormerBehavior};
use flotilla_types::{Instant, Level, open};

#[derive(Clone, Debug, Default)]
pub(super) struct Alerts {
    raised: Convertible<Vec<RaisedAlert>>,
    monitor: Monitor,
    /// The server has changed since the last check.
    stale: bool,
    /// When waiting alone changes the alerts.
    due: Option<Instant>,
}

open! {
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct RaisedAlert {
        /// With its numbers from when it was raised.
        pub alert: Alert,
        pub at: Instant,
    }
}

impl Alerts {
    /// Marks the alerts for a new check.
    pub(super) fn mark_stale(&mut self) {
        self.stale = true;
    }

    pub(super) fn raised(&self) -> &Convertible<Vec<RaisedAlert>> {
        &self.raised
    }

    fn is_due(&self, now: Instant) -> bool {
        self.stale || self.due.is_some_and(|due| due <= now)
    }

    /// Returns an event for each alert that is new or over.
    fn update(&mut self, now: Instant, alerts: Vec<Alert>) -> Vec<SimEventKind> {
        let mut events = Vec::new();
        self.raised.retain(|raised| {
            let persists = alerts.iter().any(|new| new.key() == raised.alert.key());
            if !persists {
                let (alert, lasted) = (raised.alert.key(), now.since(raised.at));
                events.push(SimEventKind::AlertCleared { alert, lasted });
            }
            persists
        });
        for alert in alerts {
            let known = |raised: &RaisedAlert| raised.alert.key() == alert.key();
            if !self.raised.iter().any(known) {
                let raised = alert.clone();
                events.push(SimEventKind::AlertRaised { alert: raised });
                self.raised.push(RaisedAlert { alert, at: now });
            }
        }
        events
    }
}

impl World {
    pub(super) fn update_alerts(&mut self, now: Instant) {
        let is_uncorrected = self.has(FormerBehavior::UncorrectedAlerts);
        for place in 0..self.nodes.len() {
            let node = &mut self.nodes[place];
            // A paused server raises no alerts. One that resumes handles its queued inputs first.
            let silent = node.input_queue.is_paused() || node.input_queue.is_due(now);
            if silent || !node.alerts.is_due(now) {
                continue;
            }
            let events = check(node, now, is_uncorrected);
            let id = node.id;
            for kind in events {
                self.record(Place::Node(id), kind);
            }
        }
    }
}

fn check(node: &mut Node, now: Instant, is_uncorrected: bool) -> Vec<SimEventKind> {
    node.alerts.stale = false;
    let Status::Up(replica) = &node.status else {
        // The crash event says enough: a server that is down has no alerts.
        node.alerts = Alerts::default();
        return Vec::new();
    };
    // The server's own clock decides.
    let clock_now = node.clock.at(now);
    let due = replica.alert_deadline(clock_now);
    node.alerts.due = due.map(|due| node.clock.when(due));
    let disk = node.device.disk();
    let usage = disk.capacity().bytes().map(|capacity| DiskUsage {
        used: disk.used(),
        capacity,
    });
    let alerts = match !is_uncorrected || replica.level() >= Level::THREE {
        true => node
            .alerts
            .monitor
            .replica_alerts(replica, clock_now, usage),
        false => replica.present_alerts(clock_now, usage),
    };
    if alerts.is_empty() && node.alerts.raised.is_empty() {
        return Vec::new();
    }
    node.alerts.update(now, alerts)
}

#[cfg(test)]
mod tests;
