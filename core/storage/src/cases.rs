//! All cases that recovery distinguishes.
//!
//! [`recover`](super::recover) names one of them for each finding, and the case decides what the
//! server does. The page's explanations and the test that reaches every case read this table, and
//! `docs/reference/recovery.md` lists the cases in which an operator must act. The page also quotes
//! the rows as they stand in this file.

use serde::Serialize;

/// What the server does about a case. Later ones are more serious.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Outcome {
    /// The data is good and counts.
    Used,
    /// Recovery completes what a crash interrupted. Nothing that counted is missing.
    Repaired,
    /// The data does not count. It stays on the disk under another name.
    SetAside,
    /// Acknowledged data may be missing. The server begins a new incarnation, whose vote is on
    /// hold until it has caught up.
    VoteOnHold,
    /// The server does not start, and nothing changes. A person decides.
    Refused,
}

impl core::fmt::Display for Outcome {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str(match self {
            Outcome::Used => "used",
            Outcome::Repaired => "repaired",
            Outcome::SetAside => "set aside",
            Outcome::VoteOnHold => "vote on hold until caught up",
            Outcome::Refused => "start refused",
        })
    }
}

/// A case with its outcome and its explanation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Row {
    pub case: Case,
    /// Its name in documents: `torn-tail`.
    pub id: &'static str,
    /// What recovery has found, as a sentence.
    pub situation: &'static str,
    pub outcome: Outcome,
    /// Why the outcome is right, and what a person can do.
    pub explanation: &'static str,
    /// Where the rule comes from.
    pub source: &'static str,
}

/// All cases, in the order of their declaration.
#[must_use]
pub fn all() -> &'static [Row] {
    ROWS
}

/// Declares the cases and their table together.
macro_rules! cases {
    ($($case:ident, $id:literal, $outcome:ident,
        $situation:literal,
        $explanation:literal,
        $source:literal;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
        pub enum Case {$(
            #[doc = $situation]
            $case,
        )*}

        const ROWS: &[Row] = &[$(Row {
            case: Case::$case,
            id: $id,
            situation: $situation,
            outcome: Outcome::$outcome,
            explanation: $explanation,
            source: $source,
        },)*];
    };
}

impl Case {
    #[must_use]
    pub fn row(self) -> &'static Row {
        &ROWS[self as usize]
    }

    #[must_use]
    pub fn outcome(self) -> Outcome {
        self.row().outcome
    }
}

impl core::fmt::Display for Case {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str(self.row().id)
    }
}

cases! {
    // The disk and its owner.
    NeverRan, "never-ran", Used,
        "The disk is empty, and this is the server's first start.",
        "A new server has acknowledged nothing, so it may vote at once.",
        "Raft paper, figure 2";
    DataMissing, "data-missing", VoteOnHold,
        "The disk is empty, although this server has run before.",
        "The server has lost its term, its vote and its entries. It may not vote until the \
         leader has sent it everything again.",
        "Viewstamped Replication Revisited, 4.3";
    Superseded, "superseded", VoteOnHold,
        "A marker file records that the cluster has continued without this incarnation.",
        "The disk is an old copy, or it has silently lost acknowledged data. The server keeps \
         what is left, and the leader sends the rest.",
        "docs/reference/recovery.md";
    NoteObsolete, "note-obsolete", SetAside,
        "A marker file records that an earlier incarnation was superseded.",
        "The server is already running as a later incarnation.",
        "docs/reference/recovery.md";
    DiskUnreadable, "disk-unreadable", Refused,
        "Reading from the disk fails.",
        "The server cannot know what the file contains. Check the file's permissions and the \
         disk. If you replace the disk, keep it until the server has caught up.",
        "docs/reference/recovery.md";
    OtherFormat, "other-format", Refused,
        "A segment, or a snapshot that the log references, has a format that this version cannot \
         read.",
        "The data is intact. Start the version that wrote it.",
        "docs/reference/recovery.md";
    OtherServer, "other-server", Refused,
        "The log belongs to another server of this cluster. If there is no log, a snapshot does.",
        "Two servers that share data could vote twice in one term. Give each server its own disk.",
        "docs/reference/recovery.md";
    OtherCluster, "other-cluster", VoteOnHold,
        "The log belongs to another cluster. If there is no log, a snapshot does.",
        "The server quarantines this data and deletes nothing. If it had data of its own cluster, \
         the leader sends that again.",
        "docs/reference/recovery.md";
    EarlierIncarnation, "earlier-incarnation", SetAside,
        "Before the segments of the newest incarnation, there are segments of an earlier one or \
         of another cluster.",
        "The newest incarnation wrote their intact entries again. It crashed before quarantining \
         these files.",
        "docs/reference/recovery.md";
    StraySegment, "stray-segment", VoteOnHold,
        "After the segments of the newest incarnation, there is a segment of an earlier one or \
         of another cluster.",
        "It may have replaced a segment of this log. The leader sends the missing entries again.",
        "docs/reference/recovery.md";

    // The log.
    SegmentRead, "segment-read", Used,
        "The server has read a segment of the log.",
        "All of its intact records are used. Later records override earlier ones.",
        "docs/reference/recovery.md";
    TornTail, "torn-tail", Repaired,
        "The last write is incomplete, and there is no sign of a later write or a graceful stop.",
        "The usual cause is a crash during the write, which the server therefore never \
         acknowledged. If the disk damaged it later, the leader notices that acknowledged entries \
         are missing, and the server begins a new incarnation.",
        "Protocol-Aware Recovery, FAST 2018";
    SegmentUnfinished, "segment-unfinished", Repaired,
        "A segment is empty or its header is incomplete, and there is no sign of a later write.",
        "The server crashed while creating the segment. Nothing in it was durable.",
        "All File Systems Are Not Created Equal, OSDI 2014";
    Damage, "damage", VoteOnHold,
        "Durable data is damaged, and no snapshot covers all of its segment.",
        "The server keeps everything before the damage, and the leader sends the rest. The damaged \
         bytes may have contained a vote, so the server may not vote until then.",
        "Protocol-Aware Recovery, FAST 2018";
    DamageCovered, "damage-covered", SetAside,
        "A segment is damaged, but a snapshot covers everything in it.",
        "The snapshot and the later segments are complete without it.",
        "docs/reference/recovery.md";
    SegmentMissing, "segment-missing", VoteOnHold,
        "A segment between two others is missing, and no snapshot covers all of it.",
        "The leader sends the missing entries again.",
        "docs/reference/recovery.md";
    SegmentMissingCovered, "segment-missing-covered", Used,
        "A segment between two others is missing, but a snapshot covers everything in it.",
        "The server removes covered segments one by one, and a crash can undo any of the removals.",
        "All File Systems Are Not Created Equal, OSDI 2014";
    LogMissing, "log-missing", VoteOnHold,
        "There are snapshots of this server, but no log.",
        "The log contained the term, the vote and the newest entries. The server keeps the \
         snapshot, and the leader sends the rest.",
        "Viewstamped Replication Revisited, 4.3";
    LogContradiction, "log-contradiction", VoteOnHold,
        "Intact entries contradict each other: an index is missing, a term decreases, or an \
         entry replaces a committed one.",
        "A correct server never writes such a log. It keeps everything before the contradiction, \
         and the leader sends the rest.",
        "Raft paper, figure 3";
    EntriesUsed, "entries-used", Used,
        "Entries follow the snapshot without a gap.",
        "The server applies them once it knows that they are committed.",
        "Raft paper, 5.3";
    CommitBeyondLog, "commit-beyond-log", VoteOnHold,
        "The recorded commit index is higher than the last entry of the log.",
        "Committed entries are missing on this server. The leader sends them again.",
        "Raft paper, 5.4";
    CommitRaised, "commit-raised", Repaired,
        "The snapshot covers more than the recorded commit index.",
        "A snapshot covers only committed entries, so the server raises its commit index.",
        "Raft paper, section 7";

    // The term and the vote.
    HardStateUsed, "hard-state-used", Used,
        "The newest record of the term and the vote is intact.",
        "A server votes at most once per term, even if it restarts.",
        "Raft paper, figure 2";
    TermBehind, "term-behind", VoteOnHold,
        "An entry or the snapshot has a later term than the recorded one.",
        "A server records its term before any entry of that term. So a record is missing, and \
         maybe a vote with it.",
        "Raft paper, figure 2";
    NewIncarnation, "new-incarnation", Repaired,
        "Acknowledged data may be missing, so the server begins a new incarnation.",
        "An incarnation is a server's identity, renewed after it lost data. The server doesn't \
         count toward a majority until it has caught up.",
        "Viewstamped Replication Revisited, 4.3";
    IntactPartKept, "intact-part-kept", Repaired,
        "A new incarnation begins, and a snapshot or the beginning of the log is intact.",
        "The new incarnation starts a new log with the intact part, if there is any.",
        "docs/reference/recovery.md";
    OldLog, "old-log", SetAside,
        "A new incarnation begins, or a new log after a leader's snapshot, and there are segments of the old one.",
        "A new incarnation copies their intact entries. The files are kept for diagnosis.",
        "docs/reference/recovery.md";

    // Snapshots.
    SnapshotUsed, "snapshot-used", Used,
        "The newest snapshot that the log references is intact.",
        "The cache starts from this snapshot.",
        "Raft paper, section 7";
    SnapshotOfEarlierIncarnation, "snapshot-of-earlier-incarnation", Used,
        "An earlier incarnation of this server wrote the newest valid snapshot.",
        "A snapshot covers only committed entries, so every incarnation can use it.",
        "docs/reference/recovery.md";
    LogReplaced, "log-replaced", Used,
        "A record says that a leader's snapshot replaced the log.",
        "The log lacked the snapshot's last entry, so all earlier records are ignored.",
        "Raft paper, section 7";
    SnapshotAhead, "snapshot-ahead", Repaired,
        "The snapshot covers more than the log contains, and ends in the same or a later term.",
        "The log continues after the snapshot.",
        "docs/reference/recovery.md";
    SnapshotTermBehind, "snapshot-term-behind", VoteOnHold,
        "The snapshot covers more than the log contains, ends in an earlier term, and no record \
         says that it replaced the log.",
        "The records contradict each other. The server keeps only the snapshot, because it \
         covers only committed entries.",
        "docs/reference/recovery.md";
    SnapshotConflict, "snapshot-conflict", VoteOnHold,
        "Where the snapshot ends, the log has an entry of another term, and no record says that \
         the snapshot replaced the log.",
        "The records contradict each other. The server keeps only the snapshot, because it \
         covers only committed entries.",
        "docs/reference/recovery.md";
    SnapshotUnnamed, "snapshot-unnamed", SetAside,
        "There is a snapshot file that the log does not reference.",
        "A snapshot is valid once the log references it. The server crashed before that, or a \
         newer snapshot replaced this one.",
        "docs/reference/recovery.md";
    SnapshotUnfinished, "snapshot-unfinished", SetAside,
        "A snapshot file still has its temporary name.",
        "The server crashed while writing it.",
        "docs/reference/recovery.md";
    SnapshotForeign, "snapshot-foreign", SetAside,
        "The log is this server's, but a snapshot belongs to another server or another cluster.",
        "It does not belong to the history of this server.",
        "docs/reference/recovery.md";
    SnapshotDamaged, "snapshot-damaged", SetAside,
        "A snapshot that the log references is damaged.",
        "The server uses the previous snapshot if the log reaches back to it.",
        "docs/reference/recovery.md";
    SnapshotMissing, "snapshot-missing", Repaired,
        "A snapshot that the log references is missing.",
        "The server uses the previous snapshot if the log reaches back to it.",
        "docs/reference/recovery.md";
    Gap, "gap", VoteOnHold,
        "Between the newest usable snapshot and the first entry of the log, entries are missing.",
        "These entries were committed. The leader sends them again.",
        "Raft paper, section 7";

    // The result.
    Ready, "ready", Used,
        "The snapshot, the commit index and the log are consistent.",
        "The server starts.",
        "docs/reference/recovery.md";

    // A wrong cluster ID that was corrected, and results that differ.
    TakenBack, "taken-back", Repaired,
        "A start with another cluster's id quarantined this server's files, and it has stored \
         nothing in its own cluster since.",
        "The files are as the server left them, so it continues with them, and its vote counts. It \
         quarantines the other cluster's files.",
        "docs/reference/recovery.md";
    Diverged, "diverged", VoteOnHold,
        "A marker file records that this server's results differ from those of a majority.",
        "The server quarantines all its data, and the leader sends a snapshot.",
        "Chandra and others, Paxos Made Live, 6.2";
}

#[cfg(test)]
mod tests {
    use super::all;
    use std::collections::BTreeSet;

    #[test]
    fn each_case_finds_its_row() {
        let ids: BTreeSet<_> = all().iter().map(|row| row.id).collect();
        assert_eq!(ids.len(), all().len(), "ids are unique");
        for row in all() {
            assert_eq!(row.case.row(), row);
        }
    }
}
