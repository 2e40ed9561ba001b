//! Lets scenarios, shared links and recordings of earlier releases replay exactly as they did.
//!
//! Their actions refer to times and message ids, so a fix that changes the order of events would
//! break them. A run therefore names the release whose behavior it has. Real servers use the
//! newest.

use crate::Level;
use core::fmt;

/// The first line of a scenario that has the newest level, and with it the newest release. Tests
/// and benchmarks begin with it, unless an older level or release is their subject.
pub const HEADER: &str = crate::with_header!();

/// Puts the line [`HEADER`] before the literal text of a scenario.
#[macro_export]
macro_rules! with_header {
    ($($text:literal)?) => {
        concat!("flotilla = 11" $(, "\n", $text)?)
    };
}

/// The release whose behavior a run has. Releases 0.1.0 and 0.2.0 behave as 0.3.0 does at their
/// levels.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Release {
    V0_3,
    V0_4,
    V0_5,
    V0_6,
    V0_7,
    V0_8,
    V0_9,
    V0_10,
    #[default]
    V0_11,
}

/// A behavior that a later release has changed. Each variant describes the old behavior, and is one
/// branch in the code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FormerBehavior {
    /// Below level 3, a server whose log is slow takes further snapshots, although only the log
    /// removes old ones.
    SnapshotsPileUp,
    /// A leader sends as much as its settings allow, however slow the link is, and entries from its
    /// disk one message at a time. A learner has caught up only if it lacks few entries. A newer
    /// snapshot replaces the one in flight.
    FixedWindows,
    /// A leader repeats the pieces of a snapshot after a heartbeat interval without progress.
    SnapshotRestarts,
    /// A large write that doesn't fit beside the uncommitted ones is refused as busy, and doesn't
    /// wait.
    LargeWritesRefused,
    /// An order to add or remove members changes an unfinished one, and keeps the rest of it.
    OrdersMerge,
    /// Below level 3, a leader stamps a write with the time of the former majority, in the step
    /// that changes the members.
    WritesDuringChange,
    /// At level 2, a follower redirects a stale read that needs level 3, so its client repeats it
    /// until it gives up.
    TooNewStaleReadsWait,
    /// At level 1, a simulated disk gets a second timer, which ends a later sync early.
    SyncsEndEarly,
    /// If a simulated cluster begins below level 3, its servers run no scripts.
    NoScripts,
    /// All simulated clients that go through a server begin at the first one.
    ClientsBeginAtFirstServer,
    /// The alerts of a simulated server are not corrected for its start or its removal, and below
    /// level 3 not for pauses.
    UncorrectedAlerts,
    /// A fingerprint has only the events of 0.3.0, in the form that they had there.
    FingerprintOfReleasedEvents,
    /// Each late timer restarts all waits, so servers that are paused again and again never elect a
    /// leader.
    LateTimerRestarts,
    /// A leader whose disk hangs goes on leading, and soon stops taking writes.
    HangingLeaderStays,
    /// While its disk hangs, a server keeps ever more answers that wait for it.
    AnswersPileUp,
    /// A server whose log lacks the entries that restored other votes reports that too many are on
    /// hold.
    OutdatedVotesOnHold,
    /// After a pause, a server starts the queued writes of connections that have ended.
    LateWritesApply,
    /// A Redis client is told that its write was refused, although another copy of it may be
    /// applied.
    RefusalsEndWrites,
    /// A server without a leader names no master to clients of Sentinel.
    NamesNoMaster,
    /// Simulated clients of Sentinel use only the clients' port.
    NoSentinelPort,
    /// A server sends its clients' writes in their order, however many bytes are in flight. It
    /// repeats each request after a second, and takes every write without an answer for uncertain.
    RepeatsUnderLoad,
    /// A leader holds requests in their order, and any number of bytes while it does not know the
    /// time.
    HoldsRequestsInOrder,
    /// While log time is ahead of the calendar, downtime does not count.
    DowntimeLostWhileAhead,
    /// After a pause, a server obeys a request to take over leadership that was queued meanwhile.
    LateTransfersCount,
    /// SENTINEL lacks Valkey's names with PRIMARY.
    NoPrimaryNames,
    /// A simulated client sends the value of a setting as it is written, so the cluster refuses
    /// `64mb`.
    SettingsWithoutUnits,
    /// If a scenario has the policy `volatile-lru`, `edit_setting` can't change it to
    /// `volatile-ttl`.
    LaterPolicyStays,
    /// Simulated clients don't send the command sequences that test long strings.
    NoLongStrings,
    /// A leader makes way only if its log's disk hangs or it is far from all others, and a server's
    /// health ignores progress.
    StallsByCause,
    /// Only a snapshot that is due waits until the log has removed older ones. One for a repair or
    /// an operator does not.
    OnlyDueSnapshotsWait,
    /// A leader repeats the pieces of a snapshot that wait for a follower's disk.
    WaitingPiecesRepeated,
    /// After a pause, a leader proposes the writes that it has held before it knows the time again.
    HeldWritesIgnoreTime,
    /// A status that takes longer than an election timeout tells nothing: no level, and no time for
    /// stale reads.
    SlowStatusesIgnored,
    /// One step answers all reads that are confirmed, however large their replies are.
    ReadsAnsweredAtOnce,
    /// A server's write window (its limit on writes in flight) counts only the bytes of requests,
    /// and knows only the latest delay.
    WindowOfBytes,
    /// A follower waits only briefly for a read index. After one slow read, it passes all reads on
    /// to the leader for a while.
    SlowReadsPassedOn,
    /// The time for a transfer of leadership runs while earlier writes are still being committed.
    TransfersIgnoreQueue,
    /// Clients with `clients.connections` have no write window, and repeat slow requests.
    /// Their writes go before all reads, in series of the full length.
    SimplerConnections,
    /// A costly command takes a simulated server no time.
    WorkTakesNoTime,
    /// A write window follows the slowest of the recent replies, and takes the scripts and pops of
    /// all connections to cost the same.
    WindowOfSlowestReply,
    /// A follower's report of a stall stays in force after the stall has ended.
    StallReportsLinger,
    /// A server whose own vote is on hold ignores its peers' reports of theirs, so a cluster in
    /// which all servers have lost data raises no `too-many-votes-on-hold`.
    ReportedVotesOnHoldIgnored,
    /// Reads reach the eviction policy only with entries that are appended for other reasons, so
    /// most of them are dropped while writes are rare.
    ReadsWaitForWrites,
    /// A follower completes a forwarded write only when the leader's reply arrives, even if it has
    /// already applied the write. One small reply makes a connection's pops count as cheap, and a
    /// write that a full session turns away is retried up to its deadline.
    OnlyLeaderReplies,
    /// A leader ignores an acknowledgement of entries that it lacks, and a follower doesn't compare
    /// the leader's terms with that of its snapshot.
    SnapshotAheadUnnoticed,
    /// A server that starts from a snapshot is at level 1, without a founding, until its first step
    /// ends.
    FoundingUnknownAtStart,
    /// The snapshot of `add_foreign_snapshot` has none of this cluster's keys.
    ForeignKeysUnrelated,
    /// Only a list stays costly for all connections after a large reply, and each of its commands
    /// is judged by itself.
    OnlyListsAreQueues,
    /// A simulated server's CONFIG lacks the names `maxmemory` and `maxmemory-policy`.
    NoMaxmemoryAliases,
    /// The alert `quorum-at-risk` names one end of a cut link, even if the other is as likely to be
    /// at fault.
    EitherEndBlamed,
    /// Servers flush their reads into the log, however little disk space is left.
    FlushesIgnoreDiskSpace,
    /// The quick reply to a cheap call of a slow script lets a server send more of the slow calls.
    CheapRepliesAdmitCostly,
    /// A transaction that only reads goes through the log.
    ReadingTransactionsLogged,
    /// A server refuses CLIENT TRACKING.
    NoTracking,
    /// The end of a promised lease only ever rises, so it outlasts a change of voters, and a voter
    /// that has lost its disk.
    LeaseOutlivesVoters,
    /// With an injected bug, promises are stored and sent, but neither counted nor kept.
    BugsDisablePromises,
    /// A server repeats each failed removal of a closed connection's subscriptions at once, however
    /// many there are. It drops those that fail while it is cut off, so they may stay for good.
    SimpleSubscriptionCleanup,
    /// A server that has entries but has applied none treats its connections' commands as at level
    /// 2 or 1.
    LowLevelBeforeFirstEntry,
    /// A server stores a leader's whole snapshot before it compares their histories.
    SnapshotsStoredUnchecked,
    /// A follower compares only applied entries with its leader's, by a claim after a start, a
    /// silence or a skipped term, and is unready until then. It installs a snapshot that is too far
    /// ahead to compare without keeping its files, and trusts the commit index of any peer. No
    /// alert names a conflict, and each restart of a server that it has stopped adds a segment.
    HistoriesUnproven,
    /// `raft.append_bytes` also decides which writes count as large, however high it is. Real
    /// servers have 512 kB, and sync a snapshot after each 16 MB.
    OneAppendSize,
    /// Invalidations follow all finished replies, and a read is tracked from when its command
    /// begins. A server that can't tell what has changed names no keys, and an expiry waits for its
    /// removal. The application `local_cache` uses one key at a time.
    UnorderedInvalidations,
    /// A leader replaces a corrupt snapshot only by a later one, even if it can't commit an entry
    /// without the follower that needs the snapshot.
    SnapshotsNotRewritten,
}

impl Release {
    pub const ALL: [Release; 9] = [
        Release::V0_3,
        Release::V0_4,
        Release::V0_5,
        Release::V0_6,
        Release::V0_7,
        Release::V0_8,
        Release::V0_9,
        Release::V0_10,
        Release::V0_11,
    ];
    pub const NEWEST: Release = Release::V0_11;

    /// Tells whether this release still has the old behavior.
    #[must_use]
    #[inline]
    pub fn has(self, behavior: FormerBehavior) -> bool {
        let last = match behavior {
            FormerBehavior::SnapshotsPileUp
            | FormerBehavior::FixedWindows
            | FormerBehavior::SnapshotRestarts
            | FormerBehavior::LargeWritesRefused
            | FormerBehavior::OrdersMerge
            | FormerBehavior::WritesDuringChange
            | FormerBehavior::TooNewStaleReadsWait
            | FormerBehavior::SyncsEndEarly
            | FormerBehavior::LateWritesApply
            | FormerBehavior::RefusalsEndWrites
            | FormerBehavior::LateTimerRestarts
            | FormerBehavior::HangingLeaderStays
            | FormerBehavior::AnswersPileUp
            | FormerBehavior::OutdatedVotesOnHold
            | FormerBehavior::NamesNoMaster
            | FormerBehavior::NoSentinelPort
            | FormerBehavior::NoScripts
            | FormerBehavior::ClientsBeginAtFirstServer
            | FormerBehavior::UncorrectedAlerts
            | FormerBehavior::FingerprintOfReleasedEvents => Release::V0_3,
            FormerBehavior::RepeatsUnderLoad
            | FormerBehavior::HoldsRequestsInOrder
            | FormerBehavior::DowntimeLostWhileAhead
            | FormerBehavior::SettingsWithoutUnits
            | FormerBehavior::LaterPolicyStays
            | FormerBehavior::LateTransfersCount
            | FormerBehavior::NoLongStrings
            | FormerBehavior::StallsByCause
            | FormerBehavior::OnlyDueSnapshotsWait
            | FormerBehavior::WaitingPiecesRepeated
            | FormerBehavior::HeldWritesIgnoreTime
            | FormerBehavior::SlowStatusesIgnored
            | FormerBehavior::ReadsAnsweredAtOnce
            | FormerBehavior::NoPrimaryNames => Release::V0_4,
            FormerBehavior::WindowOfBytes
            | FormerBehavior::SlowReadsPassedOn
            | FormerBehavior::TransfersIgnoreQueue
            | FormerBehavior::SimplerConnections
            | FormerBehavior::WorkTakesNoTime => Release::V0_5,
            FormerBehavior::WindowOfSlowestReply
            | FormerBehavior::StallReportsLinger
            | FormerBehavior::ReportedVotesOnHoldIgnored => Release::V0_6,
            FormerBehavior::ReadsWaitForWrites | FormerBehavior::OnlyLeaderReplies => Release::V0_7,
            FormerBehavior::SnapshotAheadUnnoticed
            | FormerBehavior::FoundingUnknownAtStart
            | FormerBehavior::ForeignKeysUnrelated
            | FormerBehavior::NoMaxmemoryAliases
            | FormerBehavior::OnlyListsAreQueues
            | FormerBehavior::EitherEndBlamed
            | FormerBehavior::FlushesIgnoreDiskSpace
            | FormerBehavior::CheapRepliesAdmitCostly
            | FormerBehavior::ReadingTransactionsLogged
            | FormerBehavior::NoTracking => Release::V0_8,
            FormerBehavior::LeaseOutlivesVoters
            | FormerBehavior::BugsDisablePromises
            | FormerBehavior::SimpleSubscriptionCleanup
            | FormerBehavior::LowLevelBeforeFirstEntry
            | FormerBehavior::UnorderedInvalidations
            | FormerBehavior::SnapshotsStoredUnchecked
            | FormerBehavior::HistoriesUnproven
            | FormerBehavior::SnapshotsNotRewritten
            | FormerBehavior::OneAppendSize => Release::V0_9,
        };
        let _ = last;
        false
    }

    /// Returns the version as a scenario file spells it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Release::V0_3 => "0.3.0",
            Release::V0_4 => "0.4.0",
            Release::V0_5 => "0.5.0",
            Release::V0_6 => "0.6.0",
            Release::V0_7 => "0.7.0",
            Release::V0_8 => "0.8.0",
            Release::V0_9 => "0.9.0",
            Release::V0_10 => "0.10.0",
            Release::V0_11 => "0.11.0",
        }
    }

    /// Returns the highest level that servers of this release accept.
    #[must_use]
    pub fn highest_level(self) -> Level {
        match self {
            Release::V0_3 => Level::THREE,
            Release::V0_4 => Level::FOUR,
            Release::V0_5 => Level::FIVE,
            Release::V0_6 => Level::SIX,
            Release::V0_7 => Level::SEVEN,
            Release::V0_8 => Level::EIGHT,
            Release::V0_9 => Level::NINE,
            Release::V0_10 => Level::TEN,
            Release::V0_11 => Level::ELEVEN,
        }
    }

    /// Returns the first release that supports `level`. A scenario that names no release uses it.
    #[must_use]
    pub fn first_with(level: Level) -> Release {
        let has_it = |release: &Release| release.highest_level() >= level;
        Release::ALL.into_iter().find(has_it).unwrap_or_default()
    }

    /// Returns the release for a program's version, or the newest one if the version is unknown.
    #[must_use]
    pub fn of_version(version: &str) -> Release {
        let mut numbers = version.split('.').map(|number| number.parse::<u32>().ok());
        match (numbers.next().flatten(), numbers.next().flatten()) {
            (Some(0), Some(..=3)) => Release::V0_3,
            (Some(0), Some(4)) => Release::V0_4,
            (Some(0), Some(5)) => Release::V0_5,
            (Some(0), Some(6)) => Release::V0_6,
            (Some(0), Some(7)) => Release::V0_7,
            (Some(0), Some(8)) => Release::V0_8,
            (Some(0), Some(9)) => Release::V0_9,
            (Some(0), Some(10)) => Release::V0_10,
            _ => Release::NEWEST,
        }
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::{HEADER, Level, Release};

    #[test]
    fn the_header_has_the_newest_level() {
        assert_eq!(HEADER, format!("flotilla = {}", Level::NEWEST));
    }

    #[test]
    fn a_version_has_the_behavior_of_its_release() {
        let of = ["0.1.0", "0.3.0", "0.3.7", "0.4.0", "0.30.0", "1.0.0"].map(Release::of_version);
        let old = Release::V0_3;
        let new = Release::NEWEST;
        assert_eq!(of, [old, old, old, Release::V0_4, new, new]);
        assert_eq!(
            Release::ALL.map(|release| Release::of_version(release.name())),
            Release::ALL
        );
        assert_eq!(Release::NEWEST.name(), env!("CARGO_PKG_VERSION"));
    }

    #[test]
    fn a_level_has_the_behavior_of_the_release_that_began_it() {
        let of = [Level::ONE, Level::THREE, Level::FOUR, Level::NEWEST].map(Release::first_with);
        assert_eq!(
            of,
            [Release::V0_3, Release::V0_3, Release::V0_4, Release::NEWEST]
        );
        assert_eq!(Release::NEWEST.highest_level(), Level::NEWEST);
    }
}
