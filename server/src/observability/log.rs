//! Logs the core's events, each as a short message with fields.
//!
//! The JSON format puts fields beside its own keys, so no field may be named `level`, `timestamp`
//! or `target`. Every line at `info` or above has an `event` field, whose value never changes.

use super::{advice, recovery};
use flotilla_client::Event as ClientEvent;
use flotilla_raft::{Event as RaftEvent, FollowReason};
use flotilla_replica::{Event, Replica};
use flotilla_storage::Finding;
use flotilla_types::{ClusterId, Duration, NodeId};
use std::fmt::Debug;
use tracing::{debug, error, field, info, trace, warn};

const MAX_TRACE_BYTES: usize = 2 << 10;

/// Logs the events of one step. `cluster` is the id in this server's settings.
pub fn events(events: &[Event], cluster: ClusterId, replica: &Replica) {
    let is_divergence = |event: &Event| {
        matches!(
            event,
            Event::Diverged { .. } | Event::Recovery(Finding::Diverged)
        )
    };
    for event in events {
        match event {
            // A diverged server supersedes itself. Its data is not outdated, and none is kept.
            Event::Superseded { .. } | Event::Recovery(Finding::Superseded { .. })
                if events.iter().any(is_divergence) => {}
            _ => replica_event(event, cluster, replica),
        }
    }
}

fn replica_event(event: &Event, cluster: ClusterId, replica: &Replica) {
    let node = replica.id();
    match event {
        Event::Raft(event) => raft_event(event, replica),
        Event::Recovery(finding) => recovery::log(finding, cluster, node),
        Event::Started { last, commit } => {
            info!(
                %node, index = last.index.0, commit = commit.0, event = "recovery-finished",
                "recovery finished"
            );
        }
        Event::SnapshotTaken { covers, bytes, .. } => {
            info!(
                %node, index = covers.index.0, bytes, event = "snapshot-started",
                "snapshot started"
            );
        }
        Event::RestoreFailed { covers, error } => {
            error!(
                %node, index = covers.index.0, %error, event = "snapshot-restore-failed",
                "can't read the leader's snapshot"
            );
        }
        Event::DiskFailed { error } => error!(
            %node, %error, event = "disk-failed",
            "disk I/O failed"
        ),
        Event::MakesWay { work, waited } => warn!(
            %node, waiting_for = work.to_string(), duration_ms = millis(*waited),
            event = "leader-stalled",
            "giving up leadership: no progress"
        ),
        Event::MakesWayFor { follower, waited } => warn!(
            %node, peer = %follower, duration_ms = millis(*waited), event = "follower-stalled",
            "transferring leadership: a follower is making no progress"
        ),
        Event::EntriesUnreadable(error) => {
            error!(
                %node, %error, event = "log-unreadable",
                "can't read log entries; sending a snapshot instead"
            );
        }
        Event::Superseded { by } => warn!(
            %node, incarnation = by.0, event = "superseded",
            "local data is outdated: the cluster requires a newer incarnation of this server"
        ),
        Event::ShutdownStarted { successor } => {
            info!(
                %node, successor = successor.map(field::display), event = "shutdown-started",
                "shutting down"
            );
        }
        Event::ShutDown => info!(
            %node, event = "shutdown-complete",
            "shutdown complete: all data is persisted"
        ),
        Event::FirstRaiseBegan {
            from,
            to,
            disables_maxmemory,
        } => {
            warn!(
                %node, from = from.number(), to = to.number(), event = "level-raise-started",
                "raising the cluster's feature level. This can't be undone"
            );
            if *disables_maxmemory {
                warn!(
                    %node, advice = "Set a limit with CONFIG SET maxmemory",
                    event = "maxmemory-disabled",
                    "{}", crate::legacy::MAXMEMORY_DISABLED
                );
            }
        }
        Event::LevelReached { level, index } => {
            info!(
                %node, feature_level = level.number(), index = index.0, event = "level-set",
                "feature level set"
            );
        }
        Event::ParametersChanged { parameters } => {
            debug!(%node, %parameters, "eviction parameters changed");
        }
        Event::SettingChanged { name, value } => {
            info!(
                %node, setting = %format_args!("cache.{name}"), %value, event = "setting-changed",
                "setting changed"
            );
        }
        Event::SettingDiffers { name, own, used } => warn!(
            %node, setting = %format_args!("cache.{name}"), local = %own, effective = %used,
            advice = "Use CONFIG SET, or restart all voters with the same new value",
            event = "setting-overridden",
            "local setting overridden by the cluster's value"
        ),
        // The leader retries every few seconds, so later failures are logged ever more rarely.
        Event::ModelPaused { failures, .. } if *failures < 4 || failures.is_power_of_two() => {
            warn!(
                %node, failures, event = "model-paused",
                "eviction model is late or wrong; falling back to S3-FIFO"
            );
        }
        Event::ModelUsableAgain => info!(
            %node, event = "model-recovered",
            "eviction model recovered"
        ),
        Event::CalendarsDisagree => warn!(
            %node, advice = "Synchronize the clocks", event = "clock-skew",
            "clock skew: no majority agrees within a second, so keys may expire late"
        ),
        Event::LogTimeAhead { by: Duration::ZERO } => {
            info!(
                %node, event = "cluster-time-recovered",
                "cluster time matches the wall clocks again"
            );
        }
        Event::LogTimeAhead { by } => warn!(
            %node, skew_ms = millis(*by),
            advice = "Check the clocks: they are wrong, or were ahead. TTLs still count down",
            event = "cluster-time-ahead",
            "a majority of the wall clocks is behind cluster time"
        ),
        Event::ServerDiffers { server, index } | Event::ContentsDiffer { server, index } => {
            error!(
                %node, peer = %server, index = index.0, event = "peer-diverged",
                "a server's state has diverged"
            );
        }
        Event::HistoryRefuted { follower, index } => error!(
            %node, peer = %follower, index = index.0, event = "history-refuted",
            "a server has applied entries that this leader lacks: a majority has lost data"
        ),
        Event::TermReused { leader, index } => warn!(
            %node, %leader, index = index.0, event = "term-reused",
            "the leader has other entries of the same term, so a majority has lost data; \
             replacing entries that are not recorded as committed here"
        ),
        Event::HistoryQuarantined { commit, files } => warn!(
            %node, commit = commit.0, files = files.join(" "),
            advice = "If servers were restored from old copies, save these files: they may have \
                      writes that the cluster has lost",
            event = "history-quarantined",
            "the leader's snapshot is too many terms ahead to compare with this server's history; \
             quarantining the old files and following it"
        ),
        Event::Diverged { index } => error!(
            %node, index = index.0, event = "diverged",
            "local state has diverged from the majority; quarantining it and fetching a snapshot"
        ),
        other => trace!("{}", shortened(other)),
    }
}

fn raft_event(event: &RaftEvent, replica: &Replica) {
    let node = replica.id();
    match event {
        RaftEvent::BecameLeader { term, votes, .. } => {
            info!(
                %node, term = term.0, votes = %joined(votes), event = "became-leader",
                "became leader"
            );
        }
        RaftEvent::BecameFollower {
            term,
            why: FollowReason::LeaderOfTerm { leader },
        } => {
            info!(%node, term = term.0, %leader, event = "became-follower", "following leader");
        }
        RaftEvent::BecameFollower {
            term,
            why: FollowReason::QuorumLost { heard, .. },
        } => warn!(
            %node, term = term.0, reachable = %joined(heard),
            voters = %joined(&replica.raft().membership().all_voters()), event = "quorum-lost",
            "stepping down: lost quorum"
        ),
        RaftEvent::SteppedDown { term, .. } => {
            warn!(
                %node, term = term.0, event = "stepped-down",
                "stepping down: no follower could take over"
            );
        }
        RaftEvent::SnapshotInstalled { .. } => info!(
            %node, event = "snapshot-installed",
            "installed the leader's snapshot"
        ),
        RaftEvent::SnapshotDamaged { covers } => warn!(
            %node, index = covers.index.0, event = "snapshot-corrupt",
            "checksum mismatch in the leader's snapshot; it takes a new one if this repeats"
        ),
        RaftEvent::VoteRestored { address, .. } => {
            info!(
                %node, peer = %address.node, event = "vote-restored",
                "vote restored: peer has caught up"
            );
        }
        RaftEvent::TooManyVotesOnHold { on_hold, .. } => error!(
            %node, on_hold = %joined(on_hold),
            advice = advice::too_many_votes_on_hold(replica.raft().log()),
            event = "too-many-votes-on-hold",
            "no leader can be elected: too many servers may have lost data"
        ),
        RaftEvent::ForeignAcknowledgement {
            follower,
            matched,
            last,
        } => error!(
            %node, peer = %follower, index = matched.0, last_index = last.0,
            event = "acknowledged-beyond-log",
            "a server has acknowledged an entry that this leader lacks: a majority has lost data"
        ),
        RaftEvent::MembershipCommitted { membership, .. } if !membership.is_joint() => info!(
            %node, voters = %joined(&membership.voters), learners = %joined(&membership.learners),
            event = "membership-committed",
            "membership committed"
        ),
        RaftEvent::StartCheckBegan { asked, wait } => info!(
            %node, peers = %joined(asked), wait_ms = millis(*wait), event = "start-check-started",
            "asking the other servers for their logs before voting"
        ),
        RaftEvent::LogReported { from, report } => {
            debug!(%node, peer = %from, ?report, "peer reported its log");
        }
        RaftEvent::ReportsCollected {
            silent,
            term,
            behind,
        } => {
            if !silent.is_empty() {
                warn!(
                    %node, peers = %joined(silent), event = "start-check-incomplete",
                    "servers did not report their logs in time; continuing without them"
                );
            }
            match behind {
                Some(reported) => info!(
                    %node, term = term.0, peer = %reported.by, index = reported.entry.index.0,
                    event = "start-check-behind",
                    "a peer has later entries; voting only for candidates that have them"
                ),
                None => info!(
                    %node, term = term.0, event = "start-check-finished",
                    "start check finished: no peer reported later entries"
                ),
            }
        }
        RaftEvent::StartCheckEnded { last } => info!(
            %node, index = last.index.0, event = "start-check-finished",
            "start check finished: no reported entry binds this server any longer"
        ),
        RaftEvent::ReportExpired { reported, last } => warn!(
            %node, peer = %reported.by, index = reported.entry.index.0,
            term = reported.entry.term.0, last_index = last.index.0, event = "start-check-gave-up",
            "giving up on an entry that a peer has reported: no server that has it was elected in \
             time. If it was acknowledged, it may be lost"
        ),
        // This repeats with each report, so the alert `contradicting-report` has the line for
        // operators.
        RaftEvent::ReportContradicts { by, entry } => debug!(
            %node, peer = %by, index = entry.index.0, "report contradicts the committed log"
        ),
        RaftEvent::CampaignWithheld { reported, .. } => debug!(
            %node, peer = %reported.by, index = reported.entry.index.0,
            "not starting an election: a peer has later entries"
        ),
        // This repeats with each heartbeat, so the alert `two-leaders` has the line for operators.
        RaftEvent::RivalLeader {
            leader,
            rival,
            term,
        } => debug!(%node, term = term.0, %leader, peer = %rival, "second leader in this term"),
        RaftEvent::SnapshotSendCanceled { follower, matched } => debug!(
            %node, peer = %follower, index = matched.0,
            "snapshot transfer canceled: the log has all that the peer needs"
        ),
        RaftEvent::ClockJumped { jump } => debug!(%node, ?jump, "clock jump or process pause"),
        other => trace!("{}", shortened(other)),
    }
}

pub fn client_event(event: &ClientEvent) {
    match event {
        ClientEvent::SessionOpened(session) => debug!(%session, "session opened"),
        ClientEvent::SessionExpired(session) => info!(
            %session, event = "session-expired",
            "session expired"
        ),
        other => trace!("{}", shortened(other)),
    }
}

/// Formats an event for a trace line. Events hold keys and values of any size, and systemd's
/// journal would split a long line into entries whose priority the key could choose.
fn shortened(event: &impl Debug) -> String {
    let mut text = format!("{event:?}");
    if text.len() > MAX_TRACE_BYTES {
        let end = (0..=MAX_TRACE_BYTES).rfind(|at| text.is_char_boundary(*at));
        text.truncate(end.unwrap_or_default());
        text.push('…');
    }
    text
}

/// Formats servers as one field value: `n1,n2`.
fn joined(nodes: &[NodeId]) -> String {
    Vec::from_iter(nodes.iter().map(NodeId::to_string)).join(",")
}

fn millis(duration: Duration) -> u64 {
    duration.as_micros() / 1_000
}

#[cfg(test)]
mod tests {
    use super::shortened;

    #[test]
    fn a_trace_line_ends_after_two_kibibytes() {
        assert_eq!(shortened(&"<2>"), r#""<2>""#);
        assert_eq!(shortened(&"é".repeat(50_000)).len(), 2_047 + "…".len());
    }
}
