//! A server that starts doesn't trust its own disk.
//!
//! An old copy of a disk looks complete, and so does a log whose damaged end was cut off. Such a
//! server has forgotten terms, votes, acknowledged entries and changes of members. Together with
//! one that merely lags, it could elect a leader that lacks a committed entry, or help a deposed
//! leader to commit. So with the setting `start_check`, each start has two phases:
//!
//! 1. The server **asks** every server that it knows of for a [`LogReport`], until all have
//!    answered or its wait is over. Meanwhile it ignores all other messages, as if it were still
//!    down. It adopts the highest reported term, and casts no new vote in that term.
//! 2. While its log is **behind** a reported entry, it supports only candidates that are not: see
//!    [`rules::heed_reports`]. Once it has caught up, the paper's rule for votes does the same.
//!
//! A committed entry binds for good: the host stores it for the next start. A reporter's last entry
//! may be committed without its knowledge. But it may also be lost with the reporter, so it binds
//! only for one wait, in which the reporter can be elected. That wait is the longest of all that
//! were reported, because an election takes as long as its slowest participant needs. The server
//! goes on asking for two such waits, so the entry of a reporter that has died, or whose disk is
//! stalled, stops binding before those of the others.

use crate::rules::{self, Committed};
use crate::{
    Config, Event, Fit, FollowReason, LogReport, Message, Output, Raft, ReportRequest,
    ReportResponse,
};
use flotilla_types::{Duration, Instant, NodeId, Position, earlier};
use serde::{Deserialize, Serialize};

/// A server waits for reports for this many of the longest election timeouts, but at least for
/// `SHORTEST_WAIT`.
const WAIT_TIMEOUTS: u64 = 5;
const SHORTEST_WAIT: Duration = Duration::secs(2);

/// An entry that another server has reported, and that a candidate must not be behind.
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
    /// The servers that it asks.
    asked: Vec<NodeId>,
    /// Those whose answers it waits for. Empty in the second phase.
    awaited: Vec<NodeId>,
    started_at: Instant,
    asked_at: Instant,
    /// The longest wait of this server and of all reporters.
    longest_wait: Duration,
    /// The latest committed entry of all reports.
    committed: Option<ReportedEntry>,
    last_entries: Vec<LastEntry>,
}

/// The end of one reporter's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct LastEntry {
    reported: ReportedEntry,
    /// When it was last renewed. `None` once it has expired.
    renewed_at: Option<Instant>,
}

impl StartCheck {
    /// Moves the start of each wait, after a jump of the clock.
    pub(crate) fn move_waits(&mut self, moved: impl Fn(Instant) -> Instant) {
        self.started_at = moved(self.started_at);
        self.asked_at = moved(self.asked_at);
        for last in &mut self.last_entries {
            last.renewed_at = last.renewed_at.map(&moved);
        }
    }

    /// Returns when reports stop renewing last entries. Without that limit, a reporter that can't
    /// be elected would bind this server for ever.
    fn renewals_end(&self) -> Instant {
        self.started_at + self.longest_wait.times(2)
    }

    /// Remembers the entries of a report that a candidate must have.
    fn remember(&mut self, now: Instant, by: NodeId, report: &LogReport) {
        let reported = |entry, is_committed| ReportedEntry {
            by,
            entry,
            is_committed,
        };
        self.longest_wait = self.longest_wait.max(report.wait);
        if (self.committed).is_none_or(|known| known.entry < report.committed) {
            self.committed = Some(reported(report.committed, true));
        }
        if !report.may_lead || now >= self.renewals_end() {
            return;
        }

        let mut last_entries = self.last_entries.iter_mut();
        match last_entries.find(|last| last.reported.by == by) {
            None => self.last_entries.push(LastEntry {
                reported: reported(report.last, false),
                renewed_at: Some(now),
            }),
            // A candidate must store its own vote, so this reporter can't be elected for now.
            Some(_) if report.is_disk_stalled => {}
            Some(last) => {
                // A late report must not take back what a newer one has said.
                last.reported.entry = report.last.max(last.reported.entry);
                last.renewed_at = Some(now);
            }
        }
    }

    /// Returns the last entries that have not been given up, each with the time when it expires.
    fn expiries(&self) -> impl Iterator<Item = (ReportedEntry, Instant)> {
        let last_entries = self.last_entries.iter();
        last_entries.filter_map(|last| Some((last.reported, last.renewed_at? + self.longest_wait)))
    }
}

impl Config {
    /// Returns how long a server that starts waits for reports.
    #[must_use]
    pub fn start_wait(&self) -> Duration {
        SHORTEST_WAIT.max(self.election_timeout_max.times(WAIT_TIMEOUTS))
    }
}

/// Every server answers questions.
impl Raft {
    /// Returns what this server tells one that has just started.
    #[must_use]
    pub fn log_report(&self) -> LogReport {
        LogReport {
            term: self.term,
            last: self.log.last(),
            committed: self.last_committed(),
            may_lead: self.may_campaign(),
            // The promise of an earlier run delays this server's election.
            wait: self.config.start_wait() + self.earlier_promise().unwrap_or_default(),
            is_disk_stalled: self.is_disk_stalled,
        }
    }

    /// Sets whether a write to the log has taken too long, which only the host can measure.
    pub fn set_disk_stalled(&mut self, is_stalled: bool) {
        self.is_disk_stalled = is_stalled;
    }

    /// Answers a question, and heeds the report that comes with it.
    pub(crate) fn on_report_request(
        &mut self,
        now: Instant,
        from: NodeId,
        request: &ReportRequest,
        out: &mut Output,
    ) {
        self.answer_question(from, request, out);
        self.heed(now, from, &request.report, out);
        self.note_restarted_peer(from);
    }

    /// Handles a question or an answer from a server that the host knows to be of another cluster.
    /// That server's log says nothing about this one's, so neither waits for the other.
    pub fn on_foreign_report(&mut self, from: NodeId, message: &Message, out: &mut Output) {
        if let Message::ReportRequest(request) = message {
            self.answer_question(from, request, out);
        }
        self.stop_awaiting(from, out);
    }

    fn answer_question(&self, from: NodeId, request: &ReportRequest, out: &mut Output) {
        let response = ReportResponse {
            run: request.run,
            report: self.log_report(),
        };
        out.messages.push((from, Message::ReportResponse(response)));
    }

    fn last_committed(&self) -> Position {
        self.log.id_at(self.commit).unwrap_or_default().position
    }

    /// Tells whether a committed entry of another server can't be of the history that this one has
    /// committed, and reports that.
    fn detect_contradiction(&self, by: NodeId, entry: Position, out: &mut Output) -> bool {
        // `Log::fit` would add what the host has found out about the sender of the present message.
        let me = Committed {
            commit: self.commit,
            fit: self.log.lineage().fit(entry.into()),
            snapshot: self.log.base(),
        };
        // Terms never fall along a log.
        let own = self.last_committed();
        let has_older_term = entry.index > own.index && entry.term < own.term;

        let contradicts = has_older_term || rules::keep_committed(&me, entry).is_err();
        if contradicts {
            out.events.push(Event::ReportContradicts { by, entry });
        }
        contradicts
    }
}

/// The server that has started.
impl Raft {
    /// Begins the check, if the settings ask for it. Call it before the first input.
    ///
    /// `listed` are the servers that the host's settings name, because an old disk may lack
    /// members. `stored` is the [`Raft::lacked_commit`] of the run before.
    pub fn begin_start_check(
        &mut self,
        now: Instant,
        listed: &[NodeId],
        stored: Option<ReportedEntry>,
        out: &mut Output,
    ) {
        let membership = self.membership();
        let mut asked = [&membership.members(), listed].concat();
        asked.retain(|node| *node != self.id && !membership.retired.contains(node));
        asked.sort();
        asked.dedup();
        if !self.config.start_check || asked.is_empty() || self.bug_trusting_disk(out) {
            return;
        }

        let wait = self.config.start_wait();
        self.start_check = Some(StartCheck {
            asked: asked.clone(),
            awaited: asked.clone(),
            started_at: now,
            asked_at: now,
            longest_wait: wait,
            committed: stored,
            last_entries: Vec::new(),
        });
        self.send_questions(out);
        out.events.push(Event::StartCheckBegan { asked, wait });
    }

    fn send_questions(&self, out: &mut Output) {
        let request = ReportRequest {
            run: self.run,
            is_waiting: self.awaits_reports(),
            report: self.log_report(),
        };
        for &node in self.start_check.iter().flat_map(|check| &check.asked) {
            let request = Message::ReportRequest(request.clone());
            out.messages.push((node, request));
        }
    }

    /// Heeds an answer. One to an earlier run ends no wait, because it says nothing about the time
    /// since.
    pub(crate) fn on_report_response(
        &mut self,
        now: Instant,
        from: NodeId,
        response: &ReportResponse,
        out: &mut Output,
    ) {
        let report = response.report;
        let is_awaited = response.run == self.run && self.awaited_reporters().contains(&from);
        if is_awaited {
            out.events.push(Event::LogReported { from, report });
        }

        self.heed(now, from, &report, out);
        if is_awaited {
            self.stop_awaiting(from, out);
        }
    }

    /// Learns what another server has, unless that one is retired or has another history.
    fn heed(&mut self, now: Instant, from: NodeId, report: &LogReport, out: &mut Output) {
        let is_retired = self.membership().retired.contains(&from);
        if is_retired || self.detect_contradiction(from, report.committed, out) {
            return;
        }
        let Some(check) = &mut self.start_check else {
            return;
        };
        check.remember(now, from, report);

        // Only the first phase learns the term, so a report never deposes a leader.
        let learns_term = self.awaits_reports() && report.term > self.term;
        if learns_term && !self.bug_keeping_term(report.term, out) {
            let previous = self.term;
            let why = FollowReason::HigherTerm { from, previous };
            self.become_follower(now, report.term, why, out);
        }
    }

    /// Returns a number that differs for each start of this server.
    #[must_use]
    pub fn run(&self) -> u64 {
        self.run
    }

    /// Returns the servers whose answers this one waits for. There are some only in the first
    /// phase.
    #[must_use]
    pub fn awaited_reporters(&self) -> &[NodeId] {
        (self.start_check.as_ref()).map_or(&[], |check| &check.awaited)
    }

    /// Tells whether the server is in the first phase of its check.
    #[must_use]
    pub fn awaits_reports(&self) -> bool {
        !self.awaited_reporters().is_empty()
    }

    /// Tells whether the server is in either phase of its check.
    #[must_use]
    pub fn is_checking_start(&self) -> bool {
        self.start_check.is_some()
    }

    /// Returns when the server repeats its question, stops waiting, or gives up on an entry.
    pub(crate) fn start_check_deadline(&self) -> Option<Instant> {
        let expiries = self.start_check.as_ref()?.expiries();
        earlier(self.next_question_at(), expiries.map(|(_, at)| at).min())
    }

    fn next_question_at(&self) -> Option<Instant> {
        let check = self.start_check.as_ref()?;
        let repeats_at = check.asked_at + self.config.heartbeat_interval;
        if self.awaits_reports() {
            return Some(repeats_at.min(check.started_at + self.config.start_wait()));
        }
        (repeats_at < check.renewals_end()).then_some(repeats_at)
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
            return self.end_first_phase(out);
        }

        // Servers that have answered are asked too, which renews their reports. That serves only an
        // election, so a server that has a leader doesn't ask.
        if self.recent_leader().is_none() {
            self.send_questions(out);
        }
    }

    /// Stops waiting for one server, and ends the first phase if that was the last one.
    fn stop_awaiting(&mut self, node: NodeId, out: &mut Output) {
        let was_waiting = self.awaits_reports();
        if let Some(check) = &mut self.start_check {
            check.awaited.retain(|awaited| *awaited != node);
        }
        if was_waiting && !self.awaits_reports() {
            self.end_first_phase(out);
        }
    }

    /// Ends the first phase, and the whole check if this log is behind no report.
    fn end_first_phase(&mut self, out: &mut Output) {
        self.review_reports(out);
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
        self.review_reports(out);
        if self.is_checking_start() && !self.awaits_reports() && self.report_ahead().is_none() {
            self.start_check = None;
            let last = self.log.last();
            out.events.push(Event::StartCheckEnded { last });
        }
    }

    /// Gives up the entries that have expired, and a committed one that this server's own commits
    /// have come to contradict.
    fn review_reports(&mut self, out: &mut Output) {
        let Some(mut check) = self.start_check.take() else {
            return;
        };
        (check.committed).take_if(|known| self.detect_contradiction(known.by, known.entry, out));

        let now = self.latest;
        let last = self.log.last();
        let has_leader = self.recent_leader().is_some();
        let committed = check.committed.map(|committed| committed.entry);
        for known in &mut check.last_entries {
            let reported = known.reported;
            match known.renewed_at {
                // No reporter can be elected while there is a leader, so that time doesn't count.
                Some(_) if has_leader => known.renewed_at = Some(now),
                Some(at) if now >= at + check.longest_wait => {
                    known.renewed_at = None;
                    let binds_as_committed = committed >= Some(reported.entry);
                    if reported.is_ahead_of(last) && !binds_as_committed {
                        out.events.push(Event::ReportExpired { reported, last });
                    }
                }
                Some(_) | None => {}
            }
        }
        self.start_check = Some(check);
    }

    /// Returns the reported entries that a candidate must not be behind, the committed one first.
    pub(crate) fn binding_reports(&self) -> impl Iterator<Item = ReportedEntry> {
        self.start_check.iter().flat_map(|check| {
            let recent = check.expiries().filter(|(_, at)| self.latest < *at);
            let last = recent.map(|(last, _)| last).max_by_key(|last| last.entry);
            check.committed.into_iter().chain(last)
        })
    }

    /// Returns the reported committed entry, while this log lacks it. A host stores it for
    /// [`Raft::begin_start_check`], because its reporter may be gone by the next start.
    #[must_use]
    pub fn lacked_commit(&self) -> Option<ReportedEntry> {
        let reported = self.start_check.as_ref()?.committed?;
        // A log that has committed a later entry has this one too.
        let has_it =
            self.last_committed() >= reported.entry || self.log.fit(reported.entry) == Fit::Matches;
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
