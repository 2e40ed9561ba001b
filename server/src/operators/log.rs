//! Which events of the core a server logs, and in which words.

use super::advice;
use super::words::span;
use flotilla_client::Event as ClientEvent;
use flotilla_raft::FollowReason;
use flotilla_raft::internal::Event as RaftEvent;
use flotilla_replica::Replica;
use flotilla_replica::internal::Event;
use flotilla_storage::Finding;
use flotilla_types::words::list;
use flotilla_types::{ClusterId, Duration};
use tracing::{debug, error, info, trace, warn};

/// Logs an event of the replica. `cluster` is the id in this server's settings.
pub fn event(event: &Event, cluster: ClusterId, replica: &Replica) {
    match event {
        Event::Raft(RaftEvent::TooManyVotesOnHold { on_hold, .. }) => {
            let log = replica.raft().log();
            error!("{}", advice::too_many_votes_on_hold(on_hold, log));
        }
        Event::Raft(event) => raft_event(event),
        Event::Recovery(finding) => recovery(finding, cluster),
        Event::Started { last, commit } => info!(
            "the log ends at entry {}, and is committed up to {commit}",
            last.index
        ),
        Event::SnapshotTaken { covers, bytes, .. } => {
            info!(
                "takes a snapshot up to entry {}, {bytes} bytes",
                covers.index
            );
        }
        Event::RestoreFailed { covers, error } => {
            error!(
                "can't read the leader's snapshot up to entry {}: {error}",
                covers.index
            );
        }
        Event::DiskFailed { error } => error!("{error}"),
        Event::MakesWay { work, waited } => warn!(
            "gives up leadership: it has waited {} without progress for {work}",
            span(*waited)
        ),
        Event::MakesWayFor { follower, waited } => warn!(
            "hands over leadership: {follower} has made no progress for {}",
            span(*waited)
        ),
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
        Event::LevelReached { level, index } => {
            info!("the cluster has level {level} from entry {index} on")
        }
        Event::ParametersChanged { parameters } => tracing::debug!("evicts by: {parameters}"),
        Event::SettingChanged { name, value } => info!("cache.{name} is now {value}"),
        Event::SettingDiffers { name, own, used } => warn!(
            "cache.{name} is {own} in this server's settings, but it uses the cluster's {used}. To change \
             that, use CONFIG SET, or restart all voters with the same new value"
        ),
        // The leader retries every few seconds, so later failures are logged ever more rarely.
        Event::ModelPaused { failures, .. } if *failures < 4 || failures.is_power_of_two() => {
            warn!(
                "the last {failures} answers of the model were late or wrong, so S3-FIFO evicts until it answers well"
            )
        }
        Event::ModelUsableAgain => info!("the model answers well again"),
        Event::CalendarsDisagree => warn!(
            "no majority of the servers' clocks agrees within a second, so keys may expire late: set the clocks"
        ),
        Event::LogTimeAhead { by: Duration::ZERO } => info!("log time follows the clocks again"),
        Event::LogTimeAhead { by } => warn!(
            "the clocks of a majority are {} behind log time: they are wrong, or were ahead before. Lifetimes still \
             run down. Check the clocks",
            span(*by)
        ),
        Event::ServerDiffers { server, index } | Event::ContentsDiffer { server, index } => {
            error!("{server} differs from other servers at entry {index}")
        }
        Event::Diverged { index } => error!(
            "up to entry {index}, the same entries had other results here than on a majority. This server \
             sets its data aside and takes their snapshot"
        ),
        other => trace!("{other:?}"),
    }
}

fn raft_event(event: &RaftEvent) {
    match event {
        RaftEvent::BecameLeader { term, votes, .. } => {
            info!("leads in term {term}, elected by {}", list(votes));
        }
        RaftEvent::BecameFollower {
            term,
            why: FollowReason::LeaderOfTerm { leader },
        } => info!("follows {leader} in term {term}"),
        RaftEvent::BecameFollower {
            term,
            why: FollowReason::QuorumLost { heard, .. },
        } => warn!("steps down in term {term}: it reaches only {}", list(heard)),
        RaftEvent::SteppedDown { term, .. } => {
            warn!("steps down in term {term}: no follower could take over")
        }
        RaftEvent::SnapshotInstalled { .. } => info!("installed the leader's snapshot"),
        RaftEvent::SnapshotDamaged { covers } => warn!(
            "the leader's snapshot up to entry {} has a wrong checksum. If this repeats, the \
             leader takes a new one",
            covers.index
        ),
        RaftEvent::VoteRestored { address, .. } => {
            info!("{} has caught up, so its vote counts again", address.node)
        }
        RaftEvent::MembershipCommitted { membership, .. } if !membership.is_joint() => {
            match &membership.learners[..] {
                [] => info!("the members are {}", list(&membership.voters)),
                learners => info!(
                    "the members are {}; catching up: {}",
                    list(&membership.voters),
                    list(learners)
                ),
            }
        }
        RaftEvent::ClockJumped { jump } => {
            debug!("the clock jumped, or the machine was busy: {jump:?}")
        }
        other => trace!("{other:?}"),
    }
}

fn recovery(finding: &Finding, own: ClusterId) {
    match finding {
        Finding::DataMissing { .. } => warn!("{}", advice::EMPTY_FOLDER),
        Finding::OtherCluster { cluster } => warn!(
            "the folder has data of cluster {cluster}, but `cluster` is {own}, so the data is set aside. If \
             that is a mistake, start this server with `cluster` {cluster}: it takes the data back"
        ),
        Finding::TakenBack { cluster, files } => {
            warn!(
                "takes back {files} files of cluster {own}, which a start as cluster {cluster} had set aside"
            );
        }
        Finding::NewIncarnation { incarnation, .. } => {
            warn!("incarnation {incarnation} begins: this server is new, or data may be missing");
        }
        Finding::SetAside {
            file, quarantine, ..
        } => warn!("set {file} aside as {quarantine}"),
        other => debug!("{other:?}"),
    }
}

pub fn client_event(event: &ClientEvent) {
    match event {
        ClientEvent::SessionOpened(session) => debug!(%session, "session opened"),
        ClientEvent::SessionExpired(session) => info!(%session, "session expired"),
        other => trace!("{other:?}"),
    }
}
