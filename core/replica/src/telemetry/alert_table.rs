//! The table of all alerts. `alerts.rs` and `monitoring/` raise them, and `Replica::alerts` adds
//! that of a stalled disk.

use super::alert_causes::{LeaseObstacle, StallCause};
use super::cache_bound::CacheBound;
use crate::io::progress::Work;
use crate::leadership::disk_stall::STALL;
use crate::leadership::stall_detector::PATIENCE;
use flotilla_raft::{ClockJump, ClockRate, ReportedEntry};
use flotilla_types::{CalendarTime, Duration, Incarnation, Index, NodeId, Position, Term};
use serde::Serialize;

pub(crate) const CERTIFICATE_DAYS: u64 = 30;
pub(crate) const EVICTION_MINUTES: u64 = 60;
pub(crate) const NEARLY_FULL_PERCENT: u64 = 90;
pub(crate) const SECOND_HISTORY_MINUTES: u64 = 60;
const STALL_SECONDS: u64 = STALL.0 / 1_000_000;
/// How long a fallback must recur before its alert is raised.
pub(crate) const FALLBACK_SECONDS: u64 = 5;
pub(crate) const STALLED_WRITES_SECONDS: u64 = 10;
/// How much longer than a leader's patience work may stall without an alert. A stalled leader has a
/// successor by then.
pub(crate) const BEYOND_PATIENCE: Duration = Duration::secs(2);
const NO_PROGRESS_SECONDS: u64 = (PATIENCE.0 + BEYOND_PATIENCE.0) / 1_000_000;

/// Declares the alerts. For each alert: its numbers, its name, its severity, its title in the page,
/// its cause, and what an operator does about it. The last two are for `docs/reference/alerts.md`.
macro_rules! alerts {
    ($($alert:ident $({ $($fields:tt)* })? $(($inner:ty))?:
        $name:literal, $severity:ident, $title:literal, $cause:literal, $advice:literal;
    )+) => {
        /// A problem that a person should look at, with the numbers that decided. `limit` is
        /// the configured threshold.
        #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
        pub enum Alert {
            $(#[doc = $title] $alert $({ $($fields)* })? $(($inner))?,)+
        }

        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
        pub enum AlertKind {
            $($alert,)+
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
        "This server has had no leader for `alerts.leaderless`. A voter's [wait after its \
         start](../design/README.md#one-bad-disk) doesn't count.",
        "If all servers report it, start the missing ones or repair the network. Only if their disks are lost for \
            good, [rescue](../operate/backup.md#rescue) the cluster. If only this server reports it, check its network and its \
            certificate.";
    QuorumAtRisk(QuorumCount):
        "quorum-at-risk", Warning, "one failure from stopping",
        "One more failure would stop the cluster. A voter counts as down if the leader has not heard from it within \
            `alerts.follower_silence`, or if it can't write to its disk, makes no progress or can't reach the others.",
        "Restart or [replace](../operate/members.md) the unavailable server, unless its log or \
         another alert names a conflict of histories. Don't stop any other server. If the log line names none, check the network between the servers.";
    QuorumLost(QuorumCount):
        "quorum-lost", Critical, "no majority",
        "The leader has not heard from a quorum within `alerts.follower_silence`, and is about \
         to step down.",
        "Do the same as for `no-leader`.";
    FollowerSilent { follower: NodeId, silence: Duration, limit: Duration }:
        "follower-silent", Warning, "follower silent",
        "The leader has not heard from a follower for `alerts.follower_silence`.",
        "Check that server's log. If it is down, start or replace it. If it is running, check \
         the network, and resume or restart it.";
    FollowerBehind {
        follower: NodeId,
        /// How many entries it lacks.
        entries: u64,
        limit: u64,
        lasting: Duration,
    }:
        "follower-behind", Warning, "follower behind",
        "A follower has lagged by more than `alerts.follower_lag` entries for \
         `alerts.follower_lag_for`.",
        "This is normal after a restart. If it persists, the follower's disk or network is too \
         slow for the write load.";
    ApplyStalled { applied: Index, commit: Index, lasting: Duration }:
        "apply-stalled", Critical, "not applying entries",
        "The server has committed entries, but has applied none for `alerts.apply_stall`.",
        "Check `SLOWLOG` for a long-running script, and check whether the server is short of \
         memory or CPU time.";
    DiskNearlyFull { usage: DiskUsage, limit: u64 }:
        "disk-nearly-full", Warning, "disk almost full",
        "File system usage is above `alerts.disk_percent`. A server stops when its disk is \
         full.",
        "Add [disk space](../operate/memory.md). Don't delete anything in the data directory. \
         You can move [quarantined files](../reference/recovery.md) to another disk.";
    ClockBeyondBound {
        follower: NodeId,
        /// Relative to the leader's clock.
        rate: ClockRate,
        /// The greatest drift of any clock that leases allow for.
        bound_ppm: u64,
    }:
        "clock-beyond-bound", Critical, "clock too far off",
        "The clock drift between a follower and the leader exceeds `raft.clock_drift_ppm`, so \
         lease reads are unsafe.",
        "Fix the clock. Until then, use `reads = \"quorum\"`.";
    ClockJumped { jump: ClockJump, ago: Duration }:
        "clock-jumped", Warning, "clock jumped",
        "The machine was suspended, or the process was paused, for longer than \
         `raft.clock_jump_bound`. The alert lasts for `alerts.clock_jump`.",
        "An occasional jump is harmless. Frequent jumps suggest CPU throttling, which delays \
         elections and replies: reserve CPU time for the server.";
    VoteOnHold { incarnation: Incarnation }:
        "vote-on-hold", Warning, "vote on hold",
        "The server is new or [may have lost data](../how/snapshots.md), so it does not vote \
         until it has caught up with a leader.",
        "If the cluster has a leader, wait, and don't stop any other server. The startup log \
         says what recovery found. Without a leader, see `too-many-votes-on-hold` and \
         `no-leader`.";
    TooManyVotesOnHold {
        /// The voters whose votes are on hold.
        on_hold: Vec<NodeId>,
        /// The size of the smallest majority.
        needed: u64,
    }:
        "too-many-votes-on-hold", Critical, "too many votes on hold",
        "So many servers have lost data that the rest can't form a quorum. The cluster can't \
         elect a leader, and will not recover by itself. An unreachable server does not count as \
         having lost data.",
        "Stop all servers, and copy every data directory. If the lost data can't be brought \
         back, [rescue](../operate/backup.md#rescue) the most complete directory, or [restore a \
         backup](../operate/backup.md).";
    Removed:
        "removed", Warning, "removed",
        "This server was removed from the cluster.",
        "Point its clients to a member, and stop it.";
    OtherFounding { server: NodeId }:
        "other-founding", Critical, "another history",
        "A server has the same cluster id, but was bootstrapped separately and has different \
         data.",
        "Copy all data directories, and then [choose one history](../operate/troubleshooting.md#conflicting-histories).";
    BootstrapUnsafe { server: NodeId, unlisted: Vec<NodeId> }:
        "bootstrap-unsafe", Warning, "could found a second cluster",
        "A member runs with `--bootstrap`, but its `servers` does not list all members. If it \
         loses its disk, it could bootstrap a second cluster.",
        "Restart it with all members in `servers`, or without `--bootstrap`.";
    WallClockDiffers { server: NodeId, by: Duration, is_ahead: bool }:
        "wall-clock-differs", Warning, "wall clock differs",
        "A member's wall clock differs by more than a second from the cluster time, which drives \
         key expiry. The leader raises this alert.",
        "Compare the clocks of all servers, and correct the one that is wrong.";
    CertificateEndsSoon { end: CalendarTime }:
        "certificate-ends-soon", Warning, "certificate ends soon",
        "The server's certificate or its CA certificate expires within {CERTIFICATE_DAYS} days.",
        "[Renew it](../operate/security.md#renew-certificates).";
    CertificateEnded { end: CalendarTime }:
        "certificate-ended", Critical, "certificate ended",
        "The certificate has expired. Established connections keep working, but new ones fail.",
        "[Renew it](../operate/security.md#renew-certificates) before you restart any server.";
    RenewalFailed { why: String }:
        "renewal-failed", Warning, "renewal failed",
        "Reloading the certificate or password files failed, so the server keeps using the \
         previous ones.",
        "Fix the file that the alert names before the server restarts.";
    QueueEvicted { keys: u64 }:
        "queue-evicted", Warning, "queue evicted",
        "The cache was full and evicted a list or stream with no TTL within the last \
            {EVICTION_MINUTES} minutes.",
        "Any jobs in that key are lost. Give [queues](../use/queues.md) the policy `noeviction`.";
    CacheNearlyFull(CacheBound):
        "cache-nearly-full", Warning, "cache almost full",
        "The policy is `noeviction`, and the cache has reached {NEARLY_FULL_PERCENT}% of [its \
            bound](../operate/memory.md#limit-the-cache).",
        "Raise the setting that the alert names, delete keys, or [turn eviction \
         on](../operate/memory.md#limit-the-cache).";
    DiskStalled { lasting: Duration }:
        "disk-stalled", Warning, "disk stalled",
        "The server's disk has not finished a write for {STALL_SECONDS} seconds.",
        "Check the disk and its file system. If [only this disk \
         hangs](../operate/monitoring.md#stalled-leaders), the others continue without \
         the server: repair or [replace](../operate/members.md) it.";
    NoProgress { work: Work, lasting: Duration, cause: Option<StallCause> }:
        "no-progress", Critical, "no progress",
        "Pending work on this server has made no \
         [progress](../operate/monitoring.md#stalled-leaders) for {NO_PROGRESS_SECONDS} \
         seconds, so the server is not ready.",
        "The alert names the cause if it is known. Otherwise check the network, including \
         whether it drops large packets (MTU).";
    TooFar {
        server: NodeId,
        round_trip: Duration,
        /// The longest election timeout.
        timeout: Duration,
        /// A shortest election timeout that works, if the longest is twice as long.
        advised: Duration,
    }:
        "too-far", Warning, "server too far",
        "The round-trip time to a member exceeds three quarters of `raft.election_timeout_max`.",
        "Restart all servers with the timeouts that the alert names. Until then, elections that need both \
            servers may fail.";
    DuplicateServer { server: NodeId, addresses: [String; 2] }:
        "duplicate-server", Critical, "two servers with one number",
        "Two running servers have the same `node`.",
        "Stop the duplicate server. Otherwise the same member could vote twice.";
    WritesStalled { lasting: Duration }:
        "writes-stalled", Critical, "no write succeeds",
        "Writes are pending on this server, and none has succeeded for {STALLED_WRITES_SECONDS} \
         seconds. The server may still be ready if data is being transferred.",
        "Resolve any other alert first. Otherwise a link is probably too slow for a large value. \
         If only the leader's links are slow, use `flotilla transfer`.";
    WritesShed { lasting: Duration }:
        "writes-shed", Warning, "writes refused",
        "This server has been [shedding writes](../use/README.md#overload-and-backpressure) for \
         {FALLBACK_SECONDS} seconds, because they arrive faster than the cluster completes them.",
        "Reduce the write rate or the size of values, or add network, disk or CPU capacity. If \
         the load comes in bursts, raise `request_timeout`. Refused writes had no effect, and can \
         be retried.";
    LeaseIneffective { lasting: Duration, cause: LeaseObstacle }:
        "lease-ineffective", Warning, "lease reads wait",
        "For {FALLBACK_SECONDS} seconds, most lease reads have waited for a quorum because the \
         leader had no valid lease. They are still linearizable. The leader raises this alert.",
        "The alert names the cause and the remedy. Usually the lease is too short for the \
         round-trip time, and all servers need longer election timeouts.";
    ModelUnavailable { lasting: Duration }:
        "model-unavailable", Warning, "evicting without the model",
        "The [eviction model](eviction.md#the-machine-learning-model) has been unreachable, late \
         or invalid for {FALLBACK_SECONDS} seconds, so eviction falls back to S3-FIFO. The leader \
         raises this alert.",
        "Check the service at `model.url`, or raise `model.deadline` if the model is slow. To do \
         without it, set `cache.model_scores` to false.";
    HistoryConflict { server: NodeId, index: Index }:
        "history-conflict", Critical, "conflicting histories",
        "A member has stopped, because its leader lacks an entry that it has committed. Servers \
         were probably started from old copies of their disks. Either side may be the right one.",
        "Don't replace that server or empty its directory, whatever other alerts advise. Stop all \
         servers, and [choose one history](../operate/troubleshooting.md#conflicting-histories).";
    NoCommonPassword { server: NodeId }:
        "no-common-password", Critical, "no common password",
        "This server and another one share no [highest-ranking \
         password](../operate/security.md#authentication-between-servers). Established \
         connections keep working, but new ones fail.",
        "Give both servers a common password, as in a \
         [rotation](../operate/security.md#rotate-a-password). Until then, don't restart a server \
         or raise the feature level.";
    TwoLeaders { leaders: [NodeId; 2], term: Term }:
        "two-leaders", Critical, "two leaders in one term",
        "Within the last {SECOND_HISTORY_MINUTES} minutes, this server has met two leaders of one \
         term. Disks have forgotten votes, or servers were restored with different lists of \
         voters. Each leader may have acknowledged writes that the other lacks.",
        "Stop all servers, copy their data directories, and [compare their \
         histories](../operate/troubleshooting.md#conflicting-histories).";
    ContradictingReport { server: NodeId, entry: Position }:
        "contradicting-report", Critical, "another committed history",
        "Within the last {SECOND_HISTORY_MINUTES} minutes, another server has reported a committed \
         entry that contradicts this server's committed entries. Servers were probably started \
         from old copies of their disks. Either side may be the right one.",
        "Stop all servers, copy their data directories, and [compare their \
         histories](../operate/troubleshooting.md#conflicting-histories).";
    EntryMissing {
        missing: ReportedEntry,
        /// The servers that lack a committed entry, and vote only for one that has it.
        lacking: Vec<NodeId>,
    }:
        "entry-missing", Critical, "a committed entry is missing",
        "Servers lack an entry that another one has reported as committed, and vote only for a \
         server that has it. No running voter has it, and the remaining voters are no quorum.",
        "Start a server that has the entry. If its disk is lost, stop all servers, and pass their \
         data directories to `flotilla inspect`, which says [how to go on without the \
         entry](../operate/troubleshooting.md#one-bad-disk).";
}

/// Two alerts of a server with the same key are the same alert, whatever their numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct AlertKey {
    pub kind: AlertKind,
    /// The other server that it is about.
    pub follower: Option<NodeId>,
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
            | Alert::HistoryConflict { server, .. }
            | Alert::ContradictingReport { server, .. }
            | Alert::NoCommonPassword { server }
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
    pub(crate) fn is_above(self, percent: u64) -> bool {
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
    /// The others: they are silent or count as down, or their vote is on hold. Of two servers that
    /// only can't reach each other, neither is listed.
    pub silent: Vec<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub enum Severity {
    /// The cluster works, but is degraded or can survive fewer failures.
    Warning,
    /// The cluster does not work, or a guarantee is broken.
    Critical,
}
