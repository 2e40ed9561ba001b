//! The faults of a server's process, disk, clock and settings.

use super::Prevents;
use crate::node::{Failure, Node, Status};
use crate::scenario::{Action, DiskPart};
use flotilla_replica::StartError;
use flotilla_storage::{DiskError, RecoveryError};
use flotilla_types::NodeId;
use strum::VariantArray;

/// A fault of one server. The variants are ordered from the most to the least severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, VariantArray)]
pub enum ServerFault {
    /// It doesn't run, and needs only a restart.
    Down,
    /// It has stopped because its disk was full, and the disk still has a size limit.
    OutOfSpace,
    /// It has stopped after an I/O error, such as a failed fsync.
    DiskError,
    /// It refuses to start from its files, for example because they are another server's.
    UnusableData,
    /// It has stopped because it can't accept the cluster's committed history.
    Diverged,
    /// It is paused until an action resumes it. A throttle's pauses don't count.
    Paused,
    /// It was started with a mistyped cluster id.
    WrongCluster,
    /// The fsyncs of its log hang, and perhaps the rest of its disk.
    HungDisk,
    /// Its snapshot writes or its reads hang, but its log works.
    PartlyHungDisk,
    Throttled,
    Slow,
    SlowDisk,
    LimitedDiskBandwidth,
    /// Its next fsync will fail.
    FailingSyncs,
    /// It runs, and an action has limited the size of its disk.
    SmallDisk,
    /// It runs, and a bit of its log or of a snapshot has flipped since it started.
    CorruptFile,
    DriftingClock,
    WrongCalendar,
}

impl ServerFault {
    #[must_use]
    pub fn prevents(self) -> Prevents {
        match self {
            Self::Down
            | Self::OutOfSpace
            | Self::DiskError
            | Self::UnusableData
            | Self::Diverged
            | Self::Paused
            | Self::WrongCluster => Prevents::Participation,
            Self::HungDisk => Prevents::Persistence,
            Self::PartlyHungDisk
            | Self::Throttled
            | Self::Slow
            | Self::SlowDisk
            | Self::LimitedDiskBandwidth => Prevents::TimelyProgress,
            Self::FailingSyncs
            | Self::SmallDisk
            | Self::CorruptFile
            | Self::DriftingClock
            | Self::WrongCalendar => Prevents::Nothing,
        }
    }

    /// Returns the actions that end this fault on `node`, or none if it has no safe repair.
    #[must_use]
    pub fn repair(self, node: NodeId) -> Vec<Action> {
        let crash = Action::crash(node);
        let restart = Action::Restart { node };
        let make_room = Action::ResizeDisk { node, bytes: None };
        match self {
            Self::Down | Self::DiskError => vec![restart],
            Self::OutOfSpace => vec![make_room, restart],
            Self::UnusableData => vec![Action::WipeDisk { node }, restart],
            // Its disk may have the only copy of committed entries, so an operator must decide.
            Self::Diverged => Vec::new(),
            Self::Paused => vec![Action::Resume { node }],
            Self::WrongCluster => vec![Action::CorrectCluster { node }, crash, restart],
            Self::HungDisk | Self::PartlyHungDisk => vec![Action::ResumeDisk { node }],
            Self::Throttled => vec![Action::StopThrottling { node }],
            Self::Slow => vec![Action::SlowServer { node, factor: 1 }],
            Self::SlowDisk => vec![Action::SlowDisk { node, factor: 1 }],
            Self::LimitedDiskBandwidth => vec![Action::LimitDisk {
                node,
                bandwidth: None,
            }],
            Self::FailingSyncs => vec![Action::FailSyncs { node, count: 0 }],
            Self::SmallDisk => vec![make_room],
            // Recovery finds the corruption, and the leader replaces what was lost.
            Self::CorruptFile => vec![crash, restart],
            Self::DriftingClock => vec![Action::DriftClock { node, ppm: 0 }],
            Self::WrongCalendar => vec![Action::SetCalendar {
                node,
                ahead: None,
                behind: None,
            }],
        }
    }

    fn is_active(self, node: &Node) -> bool {
        let device = node.device();
        let queue = node.input_queue();
        let runs = node.replica().is_some();
        match self {
            Self::Down
            | Self::OutOfSpace
            | Self::DiskError
            | Self::UnusableData
            | Self::Diverged => stop_reason(node) == Some(self),
            Self::Paused => runs && queue.is_paused() && !queue.is_paused_by_throttle(),
            Self::WrongCluster => runs && node.setup.was_mistyped_at_start,
            Self::HungDisk => device.hangs_in(DiskPart::Log),
            Self::PartlyHungDisk => device.hangs_anywhere() && !device.hangs_in(DiskPart::Log),
            Self::Throttled => node.throttle().is_some(),
            Self::Slow => queue.slowness() > 1,
            Self::SlowDisk => device.slowness() > 1,
            Self::LimitedDiskBandwidth => device.bandwidth().is_some(),
            Self::FailingSyncs => device.disk().failing_syncs() > 0,
            Self::SmallDisk => runs && device.is_shrunk(),
            Self::CorruptFile => {
                let start = node.last_start();
                runs && start.is_some_and(|start| device.disk().has_flips_since(&start.disk))
            }
            Self::DriftingClock => node.clock().drift_ppm() != 0,
            Self::WrongCalendar => node.calendar_offset() != 0,
        }
    }
}

/// Returns why a server doesn't run, or `None` if it does.
fn stop_reason(node: &Node) -> Option<ServerFault> {
    let failure = match node.status() {
        Status::Up(_) | Status::Observed => return None,
        Status::Down => return Some(ServerFault::Down),
        Status::Failed(failure) => failure,
    };

    let has_limit = node.device().disk().capacity().bytes().is_some();
    Some(match failure {
        Failure::Disk(error) | Failure::Start(StartError::Recovery(RecoveryError::Disk(error))) => {
            match error {
                DiskError::Full { .. } if has_limit => ServerFault::OutOfSpace,
                DiskError::Full { .. } => ServerFault::Down,
                _ => ServerFault::DiskError,
            }
        }
        Failure::Start(_) => ServerFault::UnusableData,
        Failure::Conflict(_) | Failure::UnknownCommand { .. } | Failure::Differs(_) => {
            ServerFault::Diverged
        }
    })
}

impl Node {
    /// Lists the server's active faults, the most severe first.
    pub fn faults(&self) -> impl Iterator<Item = ServerFault> {
        let kinds = ServerFault::VARIANTS.iter().copied();
        kinds.filter(|kind| kind.is_active(self))
    }

    /// Returns the most severe fault that keeps the server from counting toward a majority.
    #[must_use]
    pub fn disabling_fault(&self) -> Option<ServerFault> {
        let mut kinds = ServerFault::VARIANTS.iter().copied();
        kinds.find(|kind| kind.prevents() <= Prevents::Persistence && kind.is_active(self))
    }
}
