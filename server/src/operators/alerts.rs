//! The core's alerts in an operator's words. `docs/reference/alerts.md` says what to do about each.

use super::words::{date, size, span};
use crate::cluster::note::AlertReport;
use flotilla_replica::Severity;
use flotilla_replica::internal::{Alert, AlertKind};
use flotilla_types::words::{count, list};
use tracing::{error, info, warn};

pub fn severity(kind: AlertKind) -> &'static str {
    match kind.severity() {
        Severity::Warning => "warning",
        Severity::Critical => "critical",
    }
}

pub fn text(alert: &Alert) -> String {
    match alert {
        Alert::NoLeader { lasting, .. } => {
            format!("this server has had no leader for {}", span(*lasting))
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
        } => format!("{follower} has not answered for {}", span(*silence)),
        Alert::FollowerBehind {
            follower, entries, ..
        } => format!("{follower} lacks {entries} entries"),
        Alert::ApplyStalled {
            applied, lasting, ..
        } => format!(
            "this server has applied nothing after entry {applied} for {}",
            span(*lasting)
        ),
        Alert::DiskStalled { lasting, .. } => {
            format!("the disk has not finished a write for {}", span(*lasting))
        }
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
        Alert::ClockJumped { .. } => "the clock has jumped, or the server was paused".into(),
        Alert::VoteOnHold { .. } => {
            "this server does not vote until it has caught up. That is normal for a new server, and any other may have lost data".into()
        }
        Alert::TooManyVotesOnHold { on_hold, .. } => format!(
            "{} may have lost data, and the others are no majority. Keep every folder: one may be the last copy",
            list(on_hold)
        ),
        Alert::Removed => "this server was removed from the cluster, and can be stopped".into(),
        Alert::OtherFounding { server } => format!(
            "{server} has the same cluster id but another founding, so there are two clusters with different data. \
             Copy the folders of all servers before anything else"
        ),
        Alert::BootstrapUnsafe { server, unlisted } => format!(
            "{server} has --bootstrap, and its `servers` lacks {}. After the loss of its disk, it could found a \
             second, empty cluster. Restart {server} with all members in `servers`, or without --bootstrap",
            list(unlisted)
        ),
        Alert::WallClockDiffers {
            server,
            by,
            is_ahead,
        } => format!(
            "the wall clock of {server} is {} {} the cluster's time: compare the clocks of all servers",
            span(*by),
            if *is_ahead { "ahead of" } else { "behind" }
        ),
        Alert::CertificateEndsSoon { end } => format!(
            "the certificate ends on {}, and new connections will then fail: renew it",
            date(*end)
        ),
        Alert::CertificateEnded { end } => format!(
            "the certificate ended on {}, so new connections fail. Renew it, and restart no server before that",
            date(*end)
        ),
        Alert::RenewalFailed { why } => {
            format!("keeps the former certificates or passwords, and tries again: {why}")
        }
        Alert::QueueEvicted { keys } => format!(
            "the full cache has evicted {} without an expiry, so jobs may be lost. Queues need the policy noeviction",
            count(*keys, "list or stream", "lists or streams")
        ),
        Alert::CacheNearlyFull(bound) => format!(
            "the cache has reached {}% of {} ({}), and with noeviction a full one refuses writes",
            bound.percent(),
            size(bound.bytes),
            bound.setting
        ),
        Alert::NoProgress {
            work,
            lasting,
            cause,
        } => format!(
            "this server has waited {} without progress for {work}{}",
            span(*lasting),
            cause
                .as_ref()
                .map(|cause| format!(": {cause}"))
                .unwrap_or_default()
        ),
        Alert::WritesStalled { lasting } => format!(
            "writes wait at this server, and none has succeeded for {}",
            span(*lasting)
        ),
        Alert::TooFar {
            server,
            round_trip,
            timeout,
            advised,
        } => format!(
            "the round trip to {server} takes {} ms, which is too long for raft.election_timeout_max={timeout}. Restart all \
             servers with raft.election_timeout_min={advised}, raft.election_timeout_max={longest} and \
             raft.transfer_timeout={longest}",
            round_trip.0 / 1_000,
            longest = advised.times(2)
        ),
        Alert::DuplicateServer {
            server,
            addresses: [one, other],
        } => {
            format!("two servers run as {server}, at {one} and at {other}: stop one of them")
        }
        #[allow(unreachable_patterns, reason = "an alert needs no line here")]
        other => other.kind().cause(),
    }
}

pub fn report(alert: &Alert) -> AlertReport {
    let kind = alert.kind();
    AlertReport {
        name: kind.name().into(),
        severity: severity(kind).into(),
        text: text(alert),
    }
}

pub fn log_changes(before: &[Alert], after: &[Alert]) {
    let lacks = |all: &[Alert], alert: &Alert| all.iter().all(|it| it.key() != alert.key());
    let is_new = |alert: &&Alert| match alert {
        // Log this alert again when its reason changes, so the operator sees why a repair failed.
        Alert::RenewalFailed { .. } => !before.contains(alert),
        _ => lacks(before, alert),
    };
    for alert in after.iter().filter(is_new) {
        match alert.kind().severity() {
            Severity::Warning => warn!(alert = alert.kind().name(), "{}", text(alert)),
            Severity::Critical => error!(alert = alert.kind().name(), "{}", text(alert)),
        }
    }
    for alert in before.iter().filter(|alert| lacks(after, alert)) {
        info!(alert = alert.kind().name(), "this is over: {}", text(alert));
    }
}
