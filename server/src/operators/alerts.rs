//! The core's alerts in an operator's words. `docs/operations.md` says what to do about each.

use crate::cluster::note::AlertReport;
use flotilla_replica::{Alert, AlertKey, AlertKind, Severity};
use flotilla_types::Duration;
use flotilla_types::words::list;
use std::collections::BTreeMap;
use tracing::{error, info, warn};

pub fn severity(kind: AlertKind) -> &'static str {
    match kind.severity() {
        Severity::Warning => "warning",
        Severity::Critical => "critical",
    }
}

fn text(alert: &Alert) -> String {
    let seconds = |time: &Duration| format!("{:.1} s", time.0 as f64 / 1e6);
    match alert {
        Alert::NoLeader { lasting, .. } => {
            format!("this server has had no leader for {}", seconds(lasting))
        }
        Alert::QuorumAtRisk(count) => format!(
            "without {}, one more failure stops the cluster",
            list(&count.silent)
        ),
        Alert::QuorumLost(count) => format!(
            "without {}, the leader has no majority",
            list(&count.silent)
        ),
        Alert::FollowerSilent {
            follower, silence, ..
        } => format!("{follower} has not answered for {}", seconds(silence)),
        Alert::FollowerBehind {
            follower, entries, ..
        } => format!("{follower} lacks {entries} entries"),
        Alert::ApplyStalled {
            applied, lasting, ..
        } => format!(
            "this server has applied nothing after entry {applied} for {}",
            seconds(lasting)
        ),
        Alert::DiskNearlyFull { usage, .. } => format!(
            "the disk has {} MB left",
            (usage.capacity - usage.used) / 1_000_000
        ),
        Alert::ClockBeyondBound {
            follower,
            bound_ppm,
            ..
        } => format!(
            "the clocks of {follower} and the leader drift apart by more than {bound_ppm} ppm"
        ),
        Alert::ClockJumped { .. } => {
            "the clock has jumped, or the server was not run for a moment".into()
        }
        Alert::VoteOnHold { .. } => {
            "this server may have lost data, so it does not vote until it has caught up".into()
        }
        Alert::TooManyVotesOnHold { on_hold, .. } => format!(
            "{} may have lost data, and the others are no majority",
            list(on_hold)
        ),
    }
}

pub fn report(alert: &Alert) -> AlertReport {
    let kind = alert.key().kind;
    AlertReport {
        name: kind.name().into(),
        severity: severity(kind).into(),
        text: text(alert),
    }
}

pub fn log_changes(before: &BTreeMap<AlertKey, Alert>, after: &BTreeMap<AlertKey, Alert>) {
    for (key, alert) in after.iter().filter(|(key, _)| !before.contains_key(key)) {
        match key.kind.severity() {
            Severity::Warning => warn!(alert = key.kind.name(), "{}", text(alert)),
            Severity::Critical => error!(alert = key.kind.name(), "{}", text(alert)),
        }
    }
    for (key, alert) in before.iter().filter(|(key, _)| !after.contains_key(key)) {
        info!(alert = key.kind.name(), "this is over: {}", text(alert));
    }
}
