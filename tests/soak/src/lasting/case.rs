//! The cases of the soak test for lasting faults. Each combines a fault, a role, a distance and a
//! load.

use crate::relay::Link;
use std::fmt;
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The server runs for 30 ms and is stopped for 70, as under a CPU limit of 0.3.
    Throttled,
    WrongMtu,
    DiskHangs,
    SnapshotHangs,
    LoopBlocked,
    /// The server can't open connections. The others can still connect to it.
    CannotConnect,
    CutOff,
    Paused,
    SlowLink,
    /// Two servers can't reach each other.
    Apart,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Leader,
    Follower,
    BothFollowers,
}

const OF_ONE_SERVER: [Fault; 9] = [
    Fault::Throttled,
    Fault::WrongMtu,
    Fault::DiskHangs,
    Fault::SnapshotHangs,
    Fault::LoopBlocked,
    Fault::CannotConnect,
    Fault::CutOff,
    Fault::Paused,
    Fault::SlowLink,
];
const OF_BOTH_FOLLOWERS: [Fault; 2] = [Fault::Apart, Fault::DiskHangs];

/// The one-way delays between servers, in milliseconds.
const DISTANCES: [u64; 3] = [0, 20, FAR];
/// A delay that is too long for the default election timeout.
const FAR: u64 = 150;

#[derive(Clone, Copy, Debug)]
pub struct Case {
    pub fault: Fault,
    pub role: Role,
    distance_ms: u64,
    pub is_overloaded: bool,
}

impl Case {
    /// For each fault and role, the cases whose names contain one of `only`. No row is empty.
    pub fn rows(only: &[String]) -> Vec<Vec<Case>> {
        let of_one = OF_ONE_SERVER.map(|fault| [(fault, Role::Leader), (fault, Role::Follower)]);
        let of_both = OF_BOTH_FOLLOWERS.map(|fault| (fault, Role::BothFollowers));
        let is_wanted = |case: &Case| {
            only.is_empty() || only.iter().any(|text| case.to_string().contains(text))
        };
        let row = |(fault, role)| {
            let at = |distance_ms| {
                [false, true].map(|is_overloaded| Case {
                    fault,
                    role,
                    distance_ms,
                    is_overloaded,
                })
            };
            Vec::from_iter(DISTANCES.into_iter().flat_map(at).filter(is_wanted))
        };
        let rows = of_one.into_iter().flatten().chain(of_both).map(row);
        rows.filter(|row| !row.is_empty()).collect()
    }

    /// Its name without distance and load.
    pub fn row(self) -> String {
        let fault = match self.fault {
            Fault::Throttled => "throttled",
            Fault::WrongMtu => "wrong MTU",
            Fault::DiskHangs => "disk hangs",
            Fault::SnapshotHangs => "snapshot hangs",
            Fault::LoopBlocked => "loop blocked",
            Fault::CannotConnect => "cannot connect",
            Fault::CutOff => "cut off",
            Fault::Paused => "paused",
            Fault::SlowLink => "slow link",
            Fault::Apart => "apart",
        };
        let role = match self.role {
            Role::Leader => "leader",
            Role::Follower => "follower",
            Role::BothFollowers => "both followers",
        };
        format!("{fault}, {role}")
    }

    /// The servers that get the fault.
    pub fn broken(self, leader: usize) -> Vec<usize> {
        let followers = [leader % 3 + 1, (leader + 1) % 3 + 1];
        match self.role {
            Role::Leader => vec![leader],
            Role::Follower => vec![followers[0]],
            Role::BothFollowers => followers.into(),
        }
    }

    pub fn settings(self) -> Vec<&'static str> {
        let mut set = Vec::new();
        if self.distance_ms == FAR {
            set.push("raft.election_timeout_min=600ms");
            set.push("raft.election_timeout_max=1200ms");
            set.push("raft.transfer_timeout=1200ms");
        }
        if self.fault == Fault::SnapshotHangs {
            // So that a snapshot begins soon, and writers soon wait for it.
            set.push("snapshot.log_bytes=100000");
        }
        set
    }

    /// Returns the link between healthy servers. Under overload, one write of each large writer
    /// takes 1.2 s in all.
    pub fn link(self) -> Link {
        self.link_of(if self.is_overloaded { 40 } else { 10_000 })
    }

    /// Returns the link of the fault `SlowLink`. It still carries one write of each writer within
    /// `request_timeout`, or no service could be demanded.
    pub fn slow_link(self) -> Link {
        self.link_of(if self.is_overloaded { 20 } else { 1 })
    }

    fn link_of(self, megabits_per_second: u64) -> Link {
        Link {
            bits_per_second: megabits_per_second * 1_000_000,
            round_trip: Duration::from_millis(2 * self.distance_ms),
        }
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let load = if self.is_overloaded {
            "overload"
        } else {
            "light load"
        };
        write!(f, "{}, at {} ms, {load}", self.row(), self.distance_ms)
    }
}
