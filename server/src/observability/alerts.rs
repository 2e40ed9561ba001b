//! The core's alerts in an operator's words. `docs/reference/alerts.md` says what to do about each.

use crate::cluster::report::AlertReport;
use crate::format::{date, size, span};
use crate::settings::warnings::needed_request_timeout;
use flotilla_client::ConnectionsConfig;
use flotilla_replica::Replica;
use flotilla_replica::monitoring::{Alert, AlertKind, LeaseObstacle, Severity};
use flotilla_types::Duration;
use flotilla_types::words::{count, list};
use tracing::{error, field, info, warn};

pub fn severity(kind: AlertKind) -> &'static str {
    match kind.severity() {
        Severity::Warning => "warning",
        Severity::Critical => "critical",
    }
}

pub fn text(alert: &Alert) -> String {
    match alert {
        Alert::NoLeader { lasting, .. } => {
            format!(
                "no leader for {}. Check that a majority of the servers is running and can reach \
                 this one",
                span(*lasting)
            )
        }
        Alert::QuorumAtRisk(count) if count.silent.is_empty() => {
            "quorum at risk: some servers can't reach each other, so one more failure can stop the \
             cluster"
                .into()
        }
        Alert::QuorumAtRisk(count) => format!(
            "quorum at risk: with {} unavailable, one more failure stops the cluster",
            list(&count.silent)
        ),
        Alert::QuorumLost(count) => {
            format!("quorum lost, with {} unavailable", list(&count.silent))
        }
        Alert::FollowerSilent {
            follower, silence, ..
        } => format!(
            "{follower} has not responded for {}. Check its process, its log and the network",
            span(*silence)
        ),
        Alert::FollowerBehind {
            follower, entries, ..
        } => format!("{follower} is {entries} entries behind"),
        Alert::ApplyStalled {
            applied, lasting, ..
        } => format!(
            "apply has been stalled at index {applied} for {}",
            span(*lasting)
        ),
        Alert::DiskStalled { lasting, .. } => {
            format!("a disk write has been stalled for {}", span(*lasting))
        }
        Alert::DiskNearlyFull { usage, .. } => format!(
            "the disk is nearly full: {} MB left. Add space, because a full disk stops the \
             server",
            (usage.capacity - usage.used) / 1_000_000
        ),
        Alert::ClockBeyondBound {
            follower,
            bound_ppm,
            ..
        } => format!("clock drift between {follower} and the leader exceeds {bound_ppm} ppm"),
        Alert::ClockJumped { .. } => "the clock jumped, or the process was paused".into(),
        Alert::VoteOnHold { .. } => {
            "this server is new or may have lost data, so it can't vote until it has caught up \
             with a leader. Its startup log says what recovery found"
                .into()
        }
        Alert::TooManyVotesOnHold { on_hold, .. } => format!(
            "{} may have lost data, and no quorum is left: the cluster can't recover by itself. \
             Stop all servers, and keep every data directory. If the lost files can't be brought \
             back, find the most complete directory with `flotilla inspect` and run `flotilla \
             rescue` on it, or run `flotilla restore` with a backup. A cluster that has never run \
             needs --bootstrap and a new `dir` instead",
            list(on_hold)
        ),
        Alert::Removed => "this server was removed from the cluster, and can be stopped".into(),
        Alert::OtherFounding { server } => format!(
            "{server} has the same cluster id but was bootstrapped separately, so there are two \
             clusters with different data. Copy the data directories of all servers before \
             anything else, and pass the copies to `flotilla inspect`"
        ),
        Alert::HistoryConflict { server, index } => format!(
            "{server} has stopped because its leader lacks its committed entry {index}, so there \
             are two histories. Don't replace {server} or empty its directory. Stop all servers, \
             copy their data directories, and pass the copies to `flotilla inspect`"
        ),
        Alert::TwoLeaders { leaders, term } => format!(
            "{} have both led term {term}, so each may have acknowledged writes that the other \
             lacks. Stop all servers, copy their data directories, and pass the copies to \
             `flotilla inspect`",
            list(leaders)
        ),
        Alert::ContradictingReport { server, entry } => format!(
            "{server} has committed entry {} of term {}, which contradicts this server's committed \
             entries, so there are two histories. Stop all servers, copy their data directories, \
             and pass the copies to `flotilla inspect`",
            entry.index, entry.term
        ),
        Alert::EntryMissing { missing, lacking } => format!(
            "no running voter has entry {} of term {}, which {} has reported as committed, so no \
             candidate gets the vote of {}, and no quorum is left. Start a server that has the \
             entry. If its disk is lost, stop all servers, and pass their data directories to \
             `flotilla inspect`, which says how to go on without it",
            missing.entry.index,
            missing.entry.term,
            missing.by,
            list(lacking)
        ),
        Alert::BootstrapUnsafe { server, unlisted } => format!(
            "{server} has --bootstrap, and its `servers` lacks {}. If it loses its disk, it \
             could bootstrap a second, empty cluster. Restart {server} with all members in \
             `servers`, or without --bootstrap",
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
            "the certificate expires on {}, and new connections will then fail: renew it",
            date(*end)
        ),
        Alert::CertificateEnded { end } => format!(
            "the certificate expired on {}, so new connections fail. Renew it (see `flotilla \
             certs`) before you restart any server. The new files take effect at once",
            date(*end)
        ),
        Alert::RenewalFailed { why } => {
            format!(
                "reload failed, so the previous certificates or passwords stay in use until a \
                 retry succeeds: {why}"
            )
        }
        Alert::QueueEvicted { keys } => format!(
            "the full cache has evicted {} without an expiry, so jobs may be lost. Queues need the policy noeviction",
            count(*keys, "list or stream", "lists or streams")
        ),
        Alert::CacheNearlyFull(bound) => format!(
            "the cache has reached {}% of its limit of {}, and a full one refuses writes with OOM. \
             To store more, run CONFIG SET {} <size>. To evict keys instead, run CONFIG SET \
             maxmemory-policy s3-fifo",
            bound.percent(),
            size(bound.bytes),
            bound.setting
        ),
        Alert::NoCommonPassword { server } => format!(
            "{server} shares no highest-ranking password with this server, so new connections \
             between them fail. Give both a common password before you restart a server or raise \
             the feature level"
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
            "writes are pending, and none has succeeded for {}",
            span(*lasting)
        ),
        Alert::TooFar {
            server,
            round_trip,
            timeout,
            advised,
        } => format!(
            "the round trip to {server} takes {} ms, which is too long for raft.election_timeout_max={timeout}. Restart all \
             servers with {}",
            round_trip.0 / 1_000,
            timeouts(*advised)
        ),
        Alert::DuplicateServer {
            server,
            addresses: [one, other],
        } => {
            format!("two servers run as {server}, at {one} and at {other}: stop one of them")
        }
        Alert::WritesShed { lasting } => format!(
            "overload: this server has been refusing writes for {}. Reduce the write rate or the \
             size of values, or add network, disk or CPU capacity",
            span(*lasting)
        ),
        Alert::LeaseIneffective { cause, .. } => format!(
            "most lease reads wait for a quorum: {}",
            lease_advice(*cause)
        ),
        Alert::ModelUnavailable { lasting } => format!(
            "the eviction model has been unusable for {}, so S3-FIFO evicts instead. Check the \
             service at `model.url`, or raise `model.deadline` if the model is slow",
            span(*lasting)
        ),
        #[allow(unreachable_patterns, reason = "an alert needs no line here")]
        other => other.kind().cause(),
    }
}

/// Lists the settings that go with a minimum election timeout.
fn timeouts(shortest: Duration) -> String {
    let longest = shortest.times(2);
    let raft = flotilla_raft::Config {
        election_timeout_max: longest,
        ..Default::default()
    };

    let mut settings = vec![
        format!("raft.election_timeout_min={shortest}"),
        format!("raft.election_timeout_max={longest}"),
        format!("raft.transfer_timeout={longest}"),
    ];
    let needed = needed_request_timeout(&raft);
    if needed > ConnectionsConfig::REQUEST_TIMEOUT {
        settings.push(format!("request_timeout={needed}"));
    }
    list(&settings)
}

fn lease_advice(cause: LeaseObstacle) -> String {
    match cause {
        LeaseObstacle::Distance {
            round_trip,
            lease,
            advised,
        } => format!(
            "the lease of {} ms is too short for a round trip of {} ms. Restart all servers with \
             {}",
            lease.0 / 1_000,
            round_trip.0 / 1_000,
            timeouts(advised)
        ),
        LeaseObstacle::LateRenewal => {
            "heartbeats are acknowledged too late to renew the lease. Check for saturated links, \
             slow disks and CPU throttling"
                .into()
        }
        LeaseObstacle::FailedTransfer => {
            "a failed leadership transfer has ended the lease for this term. Run `flotilla \
             transfer` to begin a new term"
                .into()
        }
        LeaseObstacle::CheckQuorumOff => "set raft.check_quorum=true on all servers".into(),
        LeaseObstacle::ShortPromises { lease } => format!(
            "the other voters promise only enough for a lease of {} ms. Give all servers this \
             one's raft.election_timeout_min and raft.clock_drift_ppm, and raft.check_quorum=true",
            lease.0 / 1_000
        ),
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

/// Tells whether only a leader raises this alert. It then ends with the leadership, even if its
/// cause remains.
fn needs_leadership(kind: AlertKind) -> bool {
    matches!(
        kind,
        AlertKind::QuorumAtRisk
            | AlertKind::QuorumLost
            | AlertKind::FollowerSilent
            | AlertKind::FollowerBehind
            | AlertKind::ClockBeyondBound
            | AlertKind::WallClockDiffers
            | AlertKind::LeaseIneffective
            | AlertKind::ModelUnavailable
    )
}

pub fn log_changes(replica: &Replica, before: &[Alert], after: &[Alert]) {
    let node = replica.id();
    let lacks = |all: &[Alert], alert: &Alert| all.iter().all(|other| other.key() != alert.key());
    let is_new = |alert: &&Alert| match alert {
        // Log this alert again when its reason changes, so the operator sees why a repair failed.
        Alert::RenewalFailed { .. } => !before.contains(alert),
        _ => lacks(before, alert),
    };
    for alert in after.iter().filter(is_new) {
        let name = alert.kind().name();
        let peer = alert.key().follower.map(field::display);
        let event = "alert-raised";

        match alert.kind().severity() {
            Severity::Warning => {
                warn!(%node, alert = %name, peer, event, "alert raised: {}", text(alert))
            }
            Severity::Critical => {
                error!(%node, alert = %name, peer, event, "alert raised: {}", text(alert))
            }
        }
    }

    let is_leader = replica.raft().leader() == Some(node);
    for alert in before.iter().filter(|alert| lacks(after, alert)) {
        let name = alert.kind().name();
        let peer = alert.key().follower.map(field::display);

        let has_expired = |new: &Alert| new.kind() == AlertKind::CertificateEnded;
        let (event, outcome) = match alert.kind() {
            AlertKind::CertificateEndsSoon if after.iter().any(has_expired) => {
                ("alert-superseded", "superseded")
            }
            kind if needs_leadership(kind) && !is_leader => {
                ("alert-withdrawn", "withdrawn: no longer the leader")
            }
            _ => ("alert-resolved", "resolved"),
        };
        info!(%node, alert = %name, peer, event, "alert {outcome}");
    }
}
