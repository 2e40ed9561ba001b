//! The reasons of the rules of Raft and of recovery.

use crate::model::DecisionView;
use flotilla_types::InjectedBug;

/// Declares the reasons of each function in the `rules.rs` of `raft` and `storage`, in order. Each
/// has the name that its lines have in the code, and the injected bug that does without them.
macro_rules! reasons {
    ($($rule:ident { $($reason:ident: $name:literal $(, $bug:ident)?;)+ })+) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[expect(dead_code, reason = "no event is mapped to some reasons, but each needs its row")]
        pub(super) enum Reason {
            $($($reason,)+)+
        }

        pub(super) const ROWS: &[Row] = &[$($(Row {
            rule: stringify!($rule),
            name: $name,
            bug: [$(InjectedBug::$bug)?].first().copied(),
        },)+)+];
    };
}

pub(super) struct Row {
    pub rule: &'static str,
    pub name: &'static str,
    pub bug: Option<InjectedBug>,
}

reasons! {
    message_term {
        NewerTerm: "Newer";
        StaleMessage: "Stale", AcceptsLowerTerm;
        SameTerm: "Current";
    }
    vote {
        StaleCandidate: "StaleTerm";
        AlreadyVoted: "AlreadyVoted", VotesTwice;
        LogBehind: "LogBehind", VotesWithoutLogCheck;
        Granted: "Ok";
    }
    stick_to_leader {
        Leads: "Leads", VotesDespitePromise;
        SticksToLeader: "SticksToLeader", VotesDespitePromise;
        NoLeader: "Ok";
    }
    hold_vote {
        VoteOnHold: "VoteOnHold", RecoveryClampsCommit;
        HasVote: "Ok";
    }
    heed_reports {
        MayHaveVoted: "MayHaveVoted", IgnoresReportedTerm;
        BehindReport: "BehindReport", IgnoresReportedEntries;
        NoReportAgainst: "Ok";
    }
    break_tie {
        WinsTie: "WinsTie";
        NoTie: "Ok";
    }
    election {
        TooFewVotes: "TooFewVotes";
        TooFewOldVotes: "TooFewOldVotes";
        Won: "Won";
    }
    append {
        Missing: "Missing";
        TermConflict: "TermConflict", AppendsWithoutPreviousCheck;
        Accepted: "Ok";
    }
    merge {
        AppendFrom: "AppendFrom";
        ReplaceFrom: "ReplaceFrom";
        KeepAll: "KeepAll", TruncatesOnEveryAppend;
    }
    keep_committed {
        OtherTerm: "OtherTerm", ReplacesCommitted;
        LaterTerm: "LaterTerm";
        NoContradiction: "Ok";
    }
    follower_commit {
        NothingNew: "NothingNew";
        UpToMatch: "UpToMatch", CommitsBeyondMatch;
        UpToLeader: "UpToLeader";
    }
    leader_commit {
        NoMajority: "NoMajority", AnswersBeforeCommit;
        OlderTerm: "OlderTerm", CommitsOlderTerms;
        Committed: "UpTo", AnswersBeforeCommit;
    }
    read {
        ReadTooEarly: "NothingCommittedInTerm", ReadsBeforeOwnTerm;
        Unconfirmed: "Unconfirmed", ReadsWithoutConfirming;
        Confirmed: "Confirmed", ReadsWithoutConfirming;
    }
    lease {
        LeaseOff: "SwitchedOff";
        LeaseTooEarly: "NothingCommittedInTerm", ReadsBeforeOwnTerm;
        LeaseGivenUp: "GivenUp", TransferKeepsLease;
        LeaseNotHeld: "NotHeld";
        LeaseExpired: "Expired", DriftIgnored;
        LeaseHolds: "Ok";
    }
    install {
        SnapshotIgnored: "Ignore";
        KeepSuffix: "KeepSuffix";
        ReplaceLog: "ReplaceLog", SnapshotKeepsSuffix;
    }
    change {
        HandingOver: "HandingOver";
        ChangeTooEarly: "NothingCommittedInTerm";
        ChangeInProgress: "InProgress";
        ImpossibleChange: "begin";
        Joint: "Joint", SingleStepChange;
        Learners: "Learners", SingleStepChange;
    }
    file_owner {
        OtherCluster: "OtherCluster", RecoveryIgnoresIdentity;
        OtherServer: "OtherServer";
        OwnFile: "Me";
    }
    snapshot_named {
        Named: "Named";
        Unfinished: "Unfinished";
        Unnamed: "Unnamed";
    }
    snapshot_fit {
        Gap: "Gap";
        SnapshotTermBehind: "TermBehind";
        SnapshotAhead: "Ahead";
        SnapshotConflict: "Conflict";
        LogContinues: "Continues";
    }
}

impl Reason {
    /// Returns the decision for this reason, with the numbers that were compared.
    pub(super) fn with(self, numbers: impl Into<String>) -> DecisionView {
        let row = &ROWS[self as usize];
        DecisionView {
            rule: row.rule.into(),
            reason: row.name.into(),
            numbers: numbers.into(),
            bug: row.bug.map(|bug| bug.name().into()),
            is_ignored: false,
            remark: None,
        }
    }
}
