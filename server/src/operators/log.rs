//! Logs the core's events, each as a short message with fields.
//!
//! The JSON format puts fields beside its own keys, so no field may be named `level`, `timestamp`
//! or `target`.

use super::{advice, recovery};
use flotilla_client::Event as ClientEvent;
use flotilla_raft::FollowReason;
use flotilla_raft::internal::Event as RaftEvent;
use flotilla_replica::Replica;
use flotilla_replica::internal::Event;
use flotilla_types::{ClusterId, Duration, NodeId};
use tracing::{debug, error, field, info, trace, warn};

/// Logs an event of the replica. `cluster` is the id in this server's settings.
pub fn event(event: &Event, cluster: ClusterId, replica: &Replica) {
    let node = replica.id();
    match event {
        Event::Raft(event) => raft_event(event, replica),
        Event::Recovery(finding) => recovery::log(finding, cluster, node),
        Event::Started { last, commit } => {
            info!(%node, index = last.index.0, commit = commit.0, "recovery finished");
        }
        Event::SnapshotTaken { covers, bytes, .. } => {
            info!(%node, index = covers.index.0, bytes, "snapshot started");
        }
        Event::RestoreFailed { covers, error } => {
            error!(%node, index = covers.index.0, %error, "can't read the leader's snapshot");
        }
        Event::DiskFailed { error } => error!(%node, %error, "disk I/O failed"),
        Event::MakesWay { work, waited } => warn!(
            %node, waiting_for = work.to_string(), duration_ms = millis(*waited),
            "giving up leadership: no progress"
        ),
        Event::MakesWayFor { follower, waited } => warn!(
            %node, peer = %follower, duration_ms = millis(*waited),
            "transferring leadership: a follower is making no progress"
        ),
        Event::EntriesUnreadable(error) => {
            error!(%node, %error, "can't read log entries; sending a snapshot instead");
        }
        Event::Superseded { by } => warn!(
            %node, incarnation = by.0,
            "local data is outdated: the cluster requires a newer incarnation of this server"
        ),
        Event::ShutdownStarted { successor } => {
            info!(%node, successor = successor.map(field::display), "shutting down");
        }
        Event::ShutDown => info!(%node, "shutdown complete: all data is persisted"),
        Event::LevelReached { level, index } => {
            info!(%node, feature_level = level.number(), index = index.0, "feature level set");
        }
        Event::ParametersChanged { parameters } => {
            debug!(%node, %parameters, "eviction parameters changed");
        }
        Event::SettingChanged { name, value } => {
            info!(%node, setting = %format_args!("cache.{name}"), %value, "setting changed");
        }
        Event::SettingDiffers { name, own, used } => warn!(
            %node, setting = %format_args!("cache.{name}"), local = %own, effective = %used,
            advice = "Use CONFIG SET, or restart all voters with the same new value",
            "local setting overridden by the cluster's value"
        ),
        // The leader retries every few seconds, so later failures are logged ever more rarely.
        Event::ModelPaused { failures, .. } if *failures < 4 || failures.is_power_of_two() => {
            warn!(%node, failures, "eviction model is late or wrong; falling back to S3-FIFO");
        }
        Event::ModelUsableAgain => info!(%node, "eviction model recovered"),
        Event::CalendarsDisagree => warn!(
            %node, advice = "Synchronize the clocks",
            "clock skew: no majority agrees within a second, so keys may expire late"
        ),
        Event::LogTimeAhead { by: Duration::ZERO } => {
            info!(%node, "cluster time matches the wall clocks again");
        }
        Event::LogTimeAhead { by } => warn!(
            %node, skew_ms = millis(*by),
            advice = "Check the clocks: they are wrong, or were ahead. TTLs still count down",
            "a majority of the wall clocks is behind cluster time"
        ),
        Event::ServerDiffers { server, index } | Event::ContentsDiffer { server, index } => {
            error!(%node, peer = %server, index = index.0, "a server's state has diverged");
        }
        Event::Diverged { index } => error!(
            %node, index = index.0,
            "local state has diverged from the majority; quarantining it and fetching a snapshot"
        ),
        other => trace!("{other:?}"),
    }
}

fn raft_event(event: &RaftEvent, replica: &Replica) {
    let node = replica.id();
    match event {
        RaftEvent::BecameLeader { term, votes, .. } => {
            info!(%node, term = term.0, votes = %joined(votes), "became leader");
        }
        RaftEvent::BecameFollower {
            term,
            why: FollowReason::LeaderOfTerm { leader },
        } => {
            info!(%node, term = term.0, %leader, "following leader");
        }
        RaftEvent::BecameFollower {
            term,
            why: FollowReason::QuorumLost { heard, .. },
        } => warn!(
            %node, term = term.0, reachable = %joined(heard),
            voters = %joined(&replica.raft().membership().all_voters()),
            "stepping down: lost quorum"
        ),
        RaftEvent::SteppedDown { term, .. } => {
            warn!(%node, term = term.0, "stepping down: no follower could take over");
        }
        RaftEvent::SnapshotInstalled { .. } => info!(%node, "installed the leader's snapshot"),
        RaftEvent::SnapshotDamaged { covers } => warn!(
            %node, index = covers.index.0,
            "checksum mismatch in the leader's snapshot; it takes a new one if this repeats"
        ),
        RaftEvent::VoteRestored { address, .. } => {
            info!(%node, peer = %address.node, "vote restored: peer has caught up");
        }
        RaftEvent::TooManyVotesOnHold { on_hold, .. } => error!(
            %node, on_hold = %joined(on_hold),
            advice = advice::too_many_votes_on_hold(replica.raft().log()),
            "no leader can be elected: too many servers may have lost data"
        ),
        RaftEvent::MembershipCommitted { membership, .. } if !membership.is_joint() => info!(
            %node, voters = %joined(&membership.voters), learners = %joined(&membership.learners),
            "membership committed"
        ),
        RaftEvent::ClockJumped { jump } => debug!(%node, ?jump, "clock jump or process pause"),
        other => trace!("{other:?}"),
    }
}

pub fn client_event(event: &ClientEvent) {
    match event {
        ClientEvent::SessionOpened(session) => debug!(%session, "session opened"),
        ClientEvent::SessionExpired(session) => info!(%session, "session expired"),
        other => trace!("{other:?}"),
    }
}

/// Formats servers as one field value: `n1,n2`.
fn joined(nodes: &[NodeId]) -> String {
    Vec::from_iter(nodes.iter().map(NodeId::to_string)).join(",")
}

fn millis(duration: Duration) -> u64 {
    duration.as_micros() / 1_000
}
