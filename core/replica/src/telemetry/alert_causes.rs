//! The causes that alerts name. `monitoring/` finds them.

use core::fmt;
use flotilla_types::words::list;
use flotilla_types::{Duration, NodeId};
use serde::Serialize;

/// Why a leader usually has no valid lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum LeaseObstacle {
    /// The lease is too short for the round trip to a quorum.
    Distance {
        round_trip: Duration,
        lease: Duration,
        /// An `election_timeout_min` whose lease is long enough.
        advised: Duration,
    },
    /// The lease is not renewed in time, and the measured round trips don't explain that.
    LateRenewal,
    /// A leadership transfer failed, after the leader had given up its lease for the term.
    FailedTransfer,
    CheckQuorumOff,
    /// The settings of the other voters allow only this lease, which is shorter than the leader's.
    ShortPromises {
        lease: Duration,
    },
}

/// The likely reason why a server makes no progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum StallCause {
    OwnDisk,
    /// The process is throttled or paused again and again.
    Pauses,
    Disks(Vec<NodeId>),
    Distance,
    LeaderUnreachable(NodeId),
    LeaderStalled(NodeId),
}

impl fmt::Display for StallCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StallCause::OwnDisk => f.write_str("its disk hangs"),
            StallCause::Pauses => f.write_str("its process is throttled or paused"),
            StallCause::Disks(nodes) if nodes.len() == 1 => {
                write!(f, "the disk of {} hangs", nodes[0])
            }
            StallCause::Disks(nodes) => write!(f, "the disks of {} hang", list(nodes)),
            StallCause::Distance => {
                f.write_str("the servers are too far apart for their election timeout")
            }
            StallCause::LeaderUnreachable(leader) => {
                write!(f, "it can't reach the leader {leader}")
            }
            StallCause::LeaderStalled(leader) => write!(f, "the leader {leader} makes no progress"),
        }
    }
}
