//! Which events of the core a server logs, and in which words.

use flotilla_raft::{Event as RaftEvent, FollowReason};
use flotilla_replica::Event;
use flotilla_storage::Finding;
use tracing::{debug, error, info, trace, warn};

pub fn event(event: &Event) {
    match event {
        Event::Raft(event) => raft_event(event),
        Event::Recovery(finding) => recovery(finding),
        Event::Started { last, commit } => info!("last entry {last}, committed up to {commit}"),
        Event::SnapshotTaken { covers, bytes, .. } => {
            info!("takes a snapshot up to entry {covers}, {bytes} bytes");
        }
        Event::RestoreFailed { covers, error } => {
            error!("can't read the leader's snapshot up to entry {covers}: {error}");
        }
        Event::DiskFailed { error } => error!("{error}"),
        Event::EntriesUnreadable(failed) => error!("{failed}; sends a snapshot instead"),
        Event::Superseded { by } => {
            warn!("the cluster continues with incarnation {by} of this server");
        }
        Event::ShutdownStarted {
            successor: Some(successor),
        } => {
            info!("shuts down and hands over leadership to {successor}");
        }
        Event::ShutdownStarted { successor: None } => info!("shuts down"),
        Event::ShutDown => info!("all data is stored"),
        other => trace!("{other:?}"),
    }
}

fn raft_event(event: &RaftEvent) {
    match event {
        RaftEvent::BecameLeader { term, votes, .. } => {
            info!("leads in term {term}, with {} votes", votes.len());
        }
        RaftEvent::BecameFollower {
            term,
            why: FollowReason::LeaderOfTerm { leader },
        } => info!("follows {leader} in term {term}"),
        RaftEvent::BecameFollower {
            term,
            why: FollowReason::QuorumLost { heard, .. },
        } => warn!("steps down in term {term}: it reaches only {heard:?}"),
        RaftEvent::SnapshotInstalled { .. } => info!("installed the leader's snapshot"),
        RaftEvent::SnapshotDamaged { covers } => warn!(
            "the leader's snapshot up to entry {covers} has a wrong checksum. If this repeats, its \
             file is damaged: restart the leader"
        ),
        RaftEvent::VoteRestored { .. } => info!("a vote counts again: {event:?}"),
        RaftEvent::TooManyVotesOnHold { .. } => {
            error!(
                "too many servers may have lost data, so no leader can be elected. If this is a \
                 new cluster, stop all servers, remove their folders and run `flotilla init` for \
                 each"
            );
        }
        RaftEvent::ClockJumped { jump } => {
            debug!("the clock jumped, or the machine was busy: {jump:?}")
        }
        other => trace!("{other:?}"),
    }
}

fn recovery(finding: &Finding) {
    match finding {
        Finding::DataMissing { .. } => warn!(
            "the folder is empty. The server's vote counts once it has the cluster's data. If this \
             is a new cluster, stop the servers and run `flotilla init` for each"
        ),
        Finding::NewIncarnation { incarnation, .. } => {
            warn!("data may be missing, so incarnation {incarnation} begins");
        }
        Finding::SetAside {
            file, quarantine, ..
        } => warn!("set {file} aside as {quarantine}"),
        other => debug!("{other:?}"),
    }
}
