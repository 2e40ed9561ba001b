//! Chooses the events that get a mark on the timeline, and labels the marks.

use crate::explain::actions;
use crate::model::{Marker, MarkerKind};
use flotilla_raft::Event as RaftEvent;
use flotilla_replica::Event as ReplicaEvent;
use flotilla_replica::monitoring::RoleKind;
use flotilla_replica::recording::Observation;
use flotilla_sim::{Cause, Place, SimEvent, SimEventKind, Step};

/// Returns the timeline's mark for an event, if it gets one.
pub fn marker(step: &Step, event: &SimEvent) -> Option<Marker> {
    let place = event.place;
    let mut elected = None;
    let (kind, label) = match &event.kind {
        SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::BecameLeader { term, .. }))
        | SimEventKind::Observed(Observation::Role {
            role: RoleKind::Leader,
            term,
        }) => {
            elected = Some(term.0);
            (MarkerKind::Election, format!("{place} elected"))
        }
        SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::SnapshotInstalled { .. })) => (
            MarkerKind::Snapshot,
            format!("{place} installed a snapshot"),
        ),
        SimEventKind::AlertRaised { alert } => {
            let title = alert.kind().title();
            (MarkerKind::Alert, format!("{place}: {title}"))
        }
        SimEventKind::Crashed { .. } => (MarkerKind::Crash, format!("{place} crashed")),
        // A throttled server's regular pauses get no marks, which would fill the timeline.
        _ if step.is_of_throttle(event) => return None,
        SimEventKind::DiskHangs | SimEventKind::DiskPartHangs { .. } => {
            (MarkerKind::Disk, format!("{place}'s disk hung"))
        }
        SimEventKind::DiskResumed { .. } => (MarkerKind::Disk, format!("{place}'s disk resumed")),
        SimEventKind::Paused => (MarkerKind::Crash, format!("{place} paused")),
        SimEventKind::Resumed { .. } => (MarkerKind::Restart, format!("{place} resumed")),
        SimEventKind::Killed { .. } => (MarkerKind::Crash, format!("{place} killed")),
        SimEventKind::BitFlipped { .. }
        | SimEventKind::FileTorn { .. }
        | SimEventKind::FileRemoved { .. }
        | SimEventKind::DiskWiped { .. }
        | SimEventKind::ForeignSnapshotAdded { .. }
        | SimEventKind::DiskRestored { .. } => {
            let label = match &step.cause {
                // A new cluster wipes several disks, and has a mark of its own.
                Cause::Action(action) if actions::place_and_marker(action).0 == place => {
                    actions::label(action)
                }
                _ => format!("{place}'s disk wiped"),
            };
            (MarkerKind::Disk, label)
        }
        SimEventKind::SyncWasSlow { .. } => (MarkerKind::Disk, format!("{place}: slow sync")),
        SimEventKind::NotRecorded => (MarkerKind::Crash, format!("{place} not recorded")),
        SimEventKind::ReplayDiffers { .. } => (
            MarkerKind::Violation,
            format!("the replay of {place} differs"),
        ),
        SimEventKind::ClusterRecreated { .. } => (MarkerKind::Disk, "new cluster".into()),
        SimEventKind::Stopped { .. } | SimEventKind::StartFailed { .. } => {
            (MarkerKind::Crash, format!("{place} stopped by an error"))
        }
        SimEventKind::Started { run } if *run > 1 => {
            (MarkerKind::Restart, format!("{place} restarted"))
        }
        SimEventKind::NetworkCut { .. } => (MarkerKind::Network, "network cut".into()),
        SimEventKind::NetworkMended { from, to } => (
            MarkerKind::Network,
            format!("link from {from} to {to} healed"),
        ),
        SimEventKind::NetworkHealed { .. } => (MarkerKind::Network, "network healed".into()),
        _ => return None,
    };

    Some(Marker {
        time: step.time.0,
        kind,
        label,
        node: match place {
            Place::Node(node) => Some(node.0),
            Place::Client(_) | Place::World | Place::Model => None,
        },
        term: elected,
    })
}
