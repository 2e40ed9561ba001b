//! A server that starts doesn't trust its own disk.
//!
//! An old copy of a disk looks complete, and so does a log whose damaged end was cut off. Such a
//! server has forgotten terms, votes and acknowledged entries. Together with one that merely lags,
//! it could elect a leader that lacks a committed entry, or help a deposed leader to commit. So
//! with the setting `start_check`, each start has two phases:
//!
//! 1. The server **asks** the other voters for a [`LogReport`], until all have answered or the wait
//!    is over. Meanwhile it ignores Raft's messages, as if it were still down. It adopts the
//!    highest reported term, and casts no new vote in that term.
//! 2. While its log is **behind** a reported entry, it supports only candidates that are not: see
//!    [`rules::heed_reports`](crate::rules::heed_reports). Once it has caught up, the paper's rule
//!    for votes does the same.
//!
//! A reporter's last entry may be committed without its knowledge. But it may also be lost with the
//! reporter, so it binds only for the length of the wait, in which the reporter can be elected. The
//! server goes on asking for up to two waits, so the entry of a reporter that has died stops
//! binding before those of the living. A committed entry binds for good: the host stores it for the
//! next start.
//!
//! The host carries the reports. A question brings its sender's report too, so that a server which
//! is still asking renews its own.

use crate::{Config, Event, Fit, FollowReason, Output, Raft};
use flotilla_types::{Duration, Instant, NodeId, Position, Term};
use serde::{Deserialize, Serialize};

/// A server waits for reports for this many of the longest election timeouts, but at least for
/// `SHORTEST_WAIT`.
const WAIT_TIMEOUTS: u64 = 5;
const SHORTEST_WAIT: Duration = Duration::secs(2);

/// What a server has, for one that has just started. It is a stored format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LogReport {
    pub term: Term,
    pub last: Position,
    /// The last entry that it knows to be committed.
    pub committed: Position,
    /// False if it starts no election, as while its vote is on hold.
    pub may_lead: bool,
}

/// An entry that another voter has reported, and that a candidate must not be behind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ReportedEntry {
    pub by: NodeId,
    pub entry: Position,
    pub is_committed: bool,
}

impl ReportedEntry {
    /// Tells whether a log that ends with `last` is behind this entry. One that ends before a
    /// committed entry is, even with a later term (Raft paper, figure 8).
    #[must_use]
    pub fn is_ahead_of(self, last: Position) -> bool {
        last < self.entry || (self.is_committed && last.index < self.entry.index)
    }
}

/// The state of a server from its start until it is no longer behind the reports.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct StartCheck {
    /// The voters whose answers it waits for. Empty in the second phase.
    awaited: Vec<NodeId>,
    started_at: Instant,
    asked_at: Instant,
    /// The latest committed entry of all reports.
    committed: Option<ReportedEntry>,
    /// Each reporter's last entry, with the time of its report.
    last_entries: Vec<(ReportedEntry, Instant)>,
}

impl StartCheck {
    /// Moves the start of each wait, after a jump of the clock.
    pub(crate) fn move_waits(&mut self, moved: impl Fn(Instant) -> Instant) {
        self.started_at = moved(self.started_at);
        self.asked_at = moved(self.asked_at);
        for (_, reported_at) in &mut self.last_entries {
            *reported_at = moved(*reported_at);
        }
    }
}

impl Config {
    /// Returns how long a server waits for reports, and how long a reported last entry binds it.
    #[must_use]
    pub fn start_wait(&self) -> Duration {
        SHORTEST_WAIT.max(self.election_timeout_max.times(WAIT_TIMEOUTS))
    }
}

impl Raft {
    /// Begins the check, if the settings ask for it. Call it before the first input. The host must
    /// then follow [`Output::asks_for_reports`], and answer the questions of other servers.
    /// `stored` is the [`Raft::lacked_commit`] of the run before.
    pub fn begin_start_check(
        &mut self,
        now: Instant,
        stored: Option<ReportedEntry>,
        out: &mut Output,
    ) {
        let voters = self.other_voters();
        if !self.config.start_check || voters.is_empty() || self.bug_trusting_disk(out) {
            return;
        }

        self.start_check = Some(StartCheck {
            awaited: voters.clone(),
            started_at: now,
            asked_at: now,
            committed: stored,
            last_entries: Vec::new(),
        });
        out.asks_for_reports.clone_from(&voters);
        let wait = self.config.start_wait();
        out.events.push(Event::StartCheckBegan { voters, wait });
    }

    /// Returns what this server tells one that has just started.
    #[must_use]
    pub fn log_report(&self) -> LogReport {
        let committed = self.log.id_at(self.commit).unwrap_or_default();
        LogReport {
            term: self.term,
            last: self.log.last(),
            committed: committed.position,
            may_lead: self.may_campaign(),
        }
    }

    /// Returns a number that differs for each start of this server. An answer repeats it, because
    /// one to an earlier run says nothing about the time since.
    #[must_use]
    pub fn run(&self) -> u64 {
        self.run
    }

    /// Takes another server's report. `is_answer` says whether it answers a question of this run.
    pub fn on_log_report(
        &mut self,
        now: Instant,
        from: NodeId,
        (report, is_answer): (LogReport, bool),
        out: &mut Output,
    ) {
        self.observe_clock(now, out);
        let is_voter = self.membership().is_voter(from);
        let wait = self.config.start_wait();
        let Some(check) = self.start_check.as_mut().filter(|_| is_voter) else {
            return;
        };
        // Without a limit, a reporter that keeps restarting could bind this server for ever.
        if now.since(check.started_at) >= wait.times(2) {
            return;
        }

        // Remember the entries that a candidate must have.
        let reported = |entry, is_committed| ReportedEntry {
            by: from,
            entry,
            is_committed,
        };
        if (check.committed).is_none_or(|known| known.entry < report.committed) {
            check.committed = Some(reported(report.committed, true));
        }
        if report.may_lead {
            // A late report must not take back what a newer one has said.
            let earlier = check
                .last_entries
                .extract_if(.., |(last, _)| last.by == from);
            let last = earlier.fold(report.last, |last, (other, _)| last.max(other.entry));
            check.last_entries.push((reported(last, false), now));
        }
        if check.awaited.is_empty() {
            return;
        }

        // The first phase also learns the term.
        if is_answer && check.awaited.contains(&from) {
            check.awaited.retain(|voter| *voter != from);
            out.events.push(Event::LogReported { from, report });
        }
        if report.term > self.term && !self.bug_keeping_term(report.term, out) {
            let previous = self.term;
            let why = FollowReason::HigherTerm { from, previous };
            self.become_follower(now, report.term, why, out);
        }
        if !self.awaits_reports() {
            self.stop_asking(out);
        }
    }

    /// Tells whether the server is in the first phase of its check.
    #[must_use]
    pub fn awaits_reports(&self) -> bool {
        (self.start_check.as_ref()).is_some_and(|check| !check.awaited.is_empty())
    }

    /// Tells whether the server is in either phase of its check.
    #[must_use]
    pub fn is_checking_start(&self) -> bool {
        self.start_check.is_some()
    }

    /// Returns when the server repeats its question, or stops waiting.
    pub(crate) fn next_question_at(&self) -> Option<Instant> {
        let check = self.start_check.as_ref()?;
        let repeats_at = check.asked_at + self.config.heartbeat_interval;
        let wait = self.config.start_wait();
        if self.awaits_reports() {
            return Some(repeats_at.min(check.started_at + wait));
        }
        (repeats_at < check.started_at + wait.times(2)).then_some(repeats_at)
    }

    /// Repeats the question or ends the wait, if that is due.
    pub(crate) fn ask_again_if_due(&mut self, now: Instant, out: &mut Output) {
        let is_due = self.next_question_at().is_some_and(|at| at <= now);
        let Some(check) = self.start_check.as_mut().filter(|_| is_due) else {
            return;
        };
        check.asked_at = now;
        let is_wait_over = now.since(check.started_at) >= self.config.start_wait();
        if is_wait_over && self.awaits_reports() {
            return self.stop_asking(out);
        }

        // Voters that have answered are asked too, which renews their reports. That serves only an
        // election, so a server that has a leader doesn't ask.
        if self.recent_leader().is_none() {
            out.asks_for_reports = self.other_voters();
        }
    }

    /// Ends the first phase, and the whole check if this log is behind no report.
    fn stop_asking(&mut self, out: &mut Output) {
        let check = self.start_check.as_mut();
        let silent = check.map_or_default(|check| std::mem::take(&mut check.awaited));
        self.may_have_voted_in = self.term;

        let behind = self.report_ahead();
        if behind.is_none() {
            self.start_check = None;
        }
        out.events.push(Event::ReportsCollected {
            silent,
            term: self.term,
            behind,
        });
    }

    /// Ends the second phase once this log is behind no report that still binds it.
    pub(crate) fn end_start_check_if_caught_up(&mut self, out: &mut Output) {
        if self.is_checking_start() && !self.awaits_reports() && self.report_ahead().is_none() {
            self.start_check = None;
            let last = self.log.last();
            out.events.push(Event::StartCheckEnded { last });
        }
    }

    /// Returns the reported entries that a candidate must not be behind, the committed one first.
    pub(crate) fn binding_reports(&self) -> impl Iterator<Item = ReportedEntry> {
        let wait = self.config.start_wait();
        self.start_check.iter().flat_map(move |check| {
            let last_entries = check.last_entries.iter();
            let recent = last_entries.filter(move |(_, at)| self.latest.since(*at) < wait);
            let last = recent.map(|(last, _)| *last).max_by_key(|last| last.entry);
            check.committed.into_iter().chain(last)
        })
    }

    /// Returns the reported committed entry, while this log lacks it. A host stores it for
    /// [`Raft::begin_start_check`], because its reporter may be gone by the next start.
    #[must_use]
    pub fn lacked_commit(&self) -> Option<ReportedEntry> {
        let reported = self.start_check.as_ref()?.committed?;
        // A log that has committed a later entry has this one too, or else another history.
        let has_it = self.log_report().committed >= reported.entry
            || self.log.fit(reported.entry) == Fit::Matches;
        (!has_it).then_some(reported)
    }

    /// Returns a reported entry that binds this server, if its own log is behind that.
    #[must_use]
    pub fn report_ahead(&self) -> Option<ReportedEntry> {
        let last = self.log.last();
        let mut last_entries = self.binding_reports().filter(|it| !it.is_committed);
        (self.lacked_commit()).or_else(|| last_entries.find(|it| it.is_ahead_of(last)))
    }

    /// Tells whether the check keeps this server from starting an election, and reports a reason
    /// of the second phase.
    pub(crate) fn withholds_campaign(&self, out: &mut Output) -> bool {
        if self.awaits_reports() {
            return true;
        }
        let Some(reported) = self.report_ahead() else {
            return false;
        };
        if self.bug_campaigning_behind(reported, out) {
            return false;
        }
        let last = self.log.last();
        out.events.push(Event::CampaignWithheld { last, reported });
        true
    }
}
