//! The table of all alerts. `monitor.rs` raises them.

use super::cache_bound::CacheBound;
use super::health::{NO_PROGRESS_SECONDS, StallCause};
use super::stalled_writes::STALLED_WRITES_SECONDS;
use crate::disk_stall::STALL;
use crate::progress::Work;
use flotilla_raft::{ClockJump, ClockRate};
use flotilla_types::{CalendarTime, Duration, Incarnation, Index, NodeId, open};
use serde::Serialize;

pub(super) const CERTIFICATE_DAYS: u64 = 30;
pub(super) const EVICTION_MINUTES: u64 = 60;
pub(crate) const NEARLY_FULL_PERCENT: u64 = 90;
const STALL_SECONDS: u64 = STALL.0 / 1_000_000;

/// Declares the alerts. For each alert: its numbers, its name, its severity, its title in the page,
/// its cause, and what an operator does about it. The last two are for `docs/reference/alerts.md`.
macro_rules! alerts {
    ($($alert:ident $({ $($fields:tt)* })? $(($inner:ty))?:
        $name:literal, $severity:ident, $title:literal, $cause:literal, $advice:literal;
        $([$($mark:ident)+])?
    )+) => {
        open! {
            /// A problem that a person should look at, with the numbers that decided. `limit` is
            /// the configured threshold.
            #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
            pub enum Alert {
                $(#[doc = $title] $alert $({ $($fields)* })? $(($inner))?, $([$($mark)+])?)+
            }
        }

        open! {
            #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
            pub enum AlertKind {
                $($alert, $([$($mark)+])?)+
            }
        }

        impl Alert {
            #[must_use]
            pub fn kind(&self) -> AlertKind {
                match self { $(Alert::$alert { .. } => AlertKind::$alert,)+ }
            }
        }

        impl AlertKind {
            pub const ALL: &[AlertKind] = &[$(AlertKind::$alert),+];

            /// Returns the name for lists and filters: `quorum-at-risk`.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(AlertKind::$alert => $name,)+ }
            }

            #[must_use]
            pub fn severity(self) -> Severity {
                match self { $(AlertKind::$alert => Severity::$severity,)+ }
            }

            #[must_use]
            pub fn title(self) -> &'static str {
                match self { $(AlertKind::$alert => $title,)+ }
            }

            #[must_use]
            pub fn cause(self) -> String {
                match self { $(AlertKind::$alert => format!($cause),)+ }
            }

            #[must_use]
            pub fn advice(self) -> &'static str {
                match self { $(AlertKind::$alert => $advice,)+ }
            }
        }
    };
}

alerts! {
    NoLeader { lasting: Duration, limit: Duration }:
        "no-leader", Critical, "no leader",
        "This server has had no leader for `alerts.leaderless`.",
        "If all servers report it, start the missing ones or repair the network. Only if their disks are lost for \
            good, [rescue](../operate/backup.md#rescue) the cluster. If only this server reports it, check its network and its \
            certificate.";
    QuorumAtRisk(QuorumCount):
        "quorum-at-risk", Warning, "one failure from stopping",
        "One more failure would stop the cluster. A voter counts as down if the leader has not heard from it within \
            `alerts.follower_silence`, or if it can't write to its disk, makes no progress or can't reach the others.",
        "Bring back or [replace](../operate/members.md) the missing server, and stop no other.";
    QuorumLost(QuorumCount):
        "quorum-lost", Critical, "no majority",
        "The leader has heard from no majority within `alerts.follower_silence`, and is about to step down.",
        "Do the same as for `no-leader`.";
    FollowerSilent { follower: NodeId, silence: Duration, limit: Duration }:
        "follower-silent", Warning, "follower silent",
        "The leader has not heard from a follower for `alerts.follower_silence`.",
        "Read that server's output. Start or replace it. If its process exists, check the network, and resume or restart it.";
    FollowerBehind {
        follower: NodeId,
        /// How many entries it lacks.
        entries: u64,
        limit: u64,
        lasting: Duration,
    }:
        "follower-behind", Warning, "follower behind",
        "A follower has lacked more entries than `alerts.follower_lag` for `alerts.follower_lag_for`.",
        "This is normal after a start. If it lasts, the follower's disk or network is too slow for the writes.";
    ApplyStalled { applied: Index, commit: Index, lasting: Duration }:
        "apply-stalled", Critical, "not applying entries",
        "The server has committed entries, but has applied none for `alerts.apply_stall`.",
        "Look for a long script in `SLOWLOG`, and for a lack of memory or CPU time.";
    DiskNearlyFull { usage: DiskUsage, limit: u64 }:
        "disk-nearly-full", Warning, "disk almost full",
        "The file system is fuller than `alerts.disk_percent`. A server stops when it is full.",
        "Provide [the planned space](../operate/memory.md). Delete nothing in the data directory. [Files \
            that were set aside](../reference/recovery.md#files-that-were-set-aside) can move to another disk.";
    ClockBeyondBound {
        follower: NodeId,
        /// Relative to the leader's clock.
        rate: ClockRate,
        /// The greatest drift of any clock that leases allow for.
        bound_ppm: u64,
    }:
        "clock-beyond-bound", Critical, "clock too far off",
        "The clocks of a follower and the leader drift apart faster than leases allow, by `raft.clock_drift_ppm`.",
        "Repair the clock. Until then, use `reads = \"quorum\"`.";
    ClockJumped { jump: ClockJump, ago: Duration }:
        "clock-jumped", Warning, "clock jumped",
        "The machine was suspended, or did not run the server for `raft.clock_jump_bound`. The alert lasts for \
            `alerts.clock_jump`.",
        "Do nothing if it is rare. Otherwise the server may be throttled, which delays elections and replies: reserve CPU \
            time for it.";
    VoteOnHold { incarnation: Incarnation }:
        "vote-on-hold", Warning, "vote on hold",
        "The server [may have lost data](../how/snapshots.md), so it does not vote until it has caught \
            up.",
        "Wait, and stop no other server.";
    TooManyVotesOnHold {
        /// The voters whose votes are on hold.
        on_hold: Vec<NodeId>,
        /// The size of the smallest majority.
        needed: u64,
    }:
        "too-many-votes-on-hold", Critical, "too many votes on hold",
        "So many servers have lost data that no leader can be elected.",
        "Keep and copy every data directory. If the lost disks can't be brought back, [rescue](../operate/backup.md#rescue) the most \
            complete one.";
    [later]
    Removed:
        "removed", Warning, "removed",
        "This server was removed from the cluster.",
        "Point its clients to a member, and stop it.";
    OtherFounding { server: NodeId }:
        "other-founding", Critical, "another history",
        "A server has the same cluster id, but another history.",
        "Copy all data directories, and then [choose one history](../operate/troubleshooting.md#two-histories).";
    BootstrapUnsafe { server: NodeId, unlisted: Vec<NodeId> }:
        "bootstrap-unsafe", Warning, "could found a second cluster",
        "A member has `--bootstrap`, and its `servers` lacks other members. After the loss of its disk, it could \
            start a second cluster.",
        "Restart it with all members in `servers`, or without `--bootstrap`.";
    WallClockDiffers { server: NodeId, by: Duration, is_ahead: bool }:
        "wall-clock-differs", Warning, "wall clock differs",
        "A member's wall clock is more than a second from the time by which keys expire. The leader reports it.",
        "Compare the clocks of all servers, and correct the one that is wrong.";
    CertificateEndsSoon { end: CalendarTime }:
        "certificate-ends-soon", Warning, "certificate ends soon",
        "The server's certificate or its authority ends within {CERTIFICATE_DAYS} days.",
        "[Renew it](../operate/security.md#renew-certificates).";
    CertificateEnded { end: CalendarTime }:
        "certificate-ended", Critical, "certificate ended",
        "The certificate has ended. Open connections go on, and new ones fail.",
        "[Renew it](../operate/security.md#renew-certificates), and restart no server before that.";
    RenewalFailed { why: String }:
        "renewal-failed", Warning, "renewal failed",
        "The files with certificates or passwords can't be used, so the server keeps the former ones.",
        "Correct what the alert names, before the server's next start.";
    QueueEvicted { keys: u64 }:
        "queue-evicted", Warning, "queue evicted",
        "The full cache has evicted a list or a stream without an expiry, within the last {EVICTION_MINUTES} \
            minutes.",
        "If it held jobs, they are lost. Give [queues](../use/queues.md) the policy `noeviction`.";
    CacheNearlyFull(CacheBound):
        "cache-nearly-full", Warning, "cache almost full",
        "The policy is `noeviction`, and the cache has reached {NEARLY_FULL_PERCENT}% of [its \
            bound](../operate/memory.md#limit-the-cache).",
        "Raise the setting that the alert names, or let workers drain their queues.";
    DiskStalled { lasting: Duration }:
        "disk-stalled", Warning, "disk stalled",
        "The server's disk has not finished a write for {STALL_SECONDS} seconds.",
        "Look at the disk and its file system. If [only this disk hangs](../operate/monitoring.md#a-leader-without-progress), the others go on \
            without the server: repair or [replace](../operate/members.md) it.";
    NoProgress { work: Work, lasting: Duration, cause: Option<StallCause> }:
        "no-progress", Critical, "no progress",
        "Work has waited at this server for {NO_PROGRESS_SECONDS} seconds without [progress](../operate/monitoring.md#a-leader-without-progress), \
            so the server is not ready.",
        "The alert names the cause if it is known. Otherwise look at the network, also at whether it passes large packets.";
    TooFar {
        server: NodeId,
        round_trip: Duration,
        /// The longest election timeout.
        timeout: Duration,
        /// A shortest election timeout that works, if the longest is twice as long.
        advised: Duration,
    }:
        "too-far", Warning, "server too far",
        "The round trip to a member takes more than three quarters of `raft.election_timeout_max`.",
        "Restart all servers with the timeouts that the alert names. Until then, elections that need both \
            servers may fail.";
    DuplicateServer { server: NodeId, addresses: [String; 2] }:
        "duplicate-server", Critical, "two servers with one number",
        "Two running servers have the same `node`.",
        "Stop the one that should not run. Together they could vote twice.";
    [since V0_6]
    WritesStalled { lasting: Duration }:
        "writes-stalled", Critical, "no write succeeds",
        "Writes wait at this server, and none has succeeded for {STALLED_WRITES_SECONDS} seconds. Bytes may still move, so \
            the server may be ready.",
        "Follow any other alert first. Otherwise a link is probably too slow for a large value. If only the leader's links \
            are slow, use `flotilla transfer`.";
    [since V0_7]
}

open! {
    /// Two alerts of a server with the same key are the same alert, whatever their numbers.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
    pub struct AlertKey {
        pub kind: AlertKind,
        /// The other server that it is about.
        pub follower: Option<NodeId>,
    }
}

impl Alert {
    #[must_use]
    pub fn key(&self) -> AlertKey {
        let follower = match self {
            Alert::FollowerSilent {
                follower: server, ..
            }
            | Alert::FollowerBehind {
                follower: server, ..
            }
            | Alert::ClockBeyondBound {
                follower: server, ..
            }
            | Alert::OtherFounding { server }
            | Alert::TooFar { server, .. }
            | Alert::DuplicateServer { server, .. }
            | Alert::BootstrapUnsafe { server, .. }
            | Alert::WallClockDiffers { server, .. } => Some(*server),
            _ => None,
        };
        let kind = self.kind();
        AlertKey { kind, follower }
    }
}

/// How full a disk is, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct DiskUsage {
    pub used: u64,
    pub capacity: u64,
}

impl DiskUsage {
    /// Whether more than `percent` of the capacity is used.
    #[must_use]
    pub fn is_above(self, percent: u64) -> bool {
        u128::from(self.used) * 100 > u128::from(self.capacity) * u128::from(percent)
    }
}

/// The voters of a cluster, as their leader reaches them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct QuorumCount {
    pub voters: u64,
    /// The voters that the leader reaches, including the leader.
    pub reachable: u64,
    /// The size of the smallest majority.
    pub needed: u64,
    /// The others: they are silent or count as down, or their vote is on hold.
    pub silent: Vec<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub enum Severity {
    /// The cluster works, but can survive fewer failures.
    Warning,
    /// The cluster does not work, or a guarantee is broken.
    Critical,
}
