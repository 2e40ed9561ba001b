//! From level 2 on, the leader asks each member for its status once a second: its calendar clock, its
//! settings and its digest. It also asks before it raises the level, at level 1 too: see `raising.rs`.
//!
//! A new leader holds back requests until a majority has answered. Before that it does not know the time,
//! so it could return a key that has expired, or give a new one too short a life.

mod raising;

use super::applied_digest::AppliedDigest;
use super::calendar::Reading;
use super::comparison::{Digests, Subject, Verdict};
use super::content_comparison::ContentReport;
use super::follower_time::FollowerTime;
use super::io::{Consistency, Effects, Request, RequestBody};
use super::requests::RequestOrigin;
use super::server::Replica;
use bytes::Bytes;
use flotilla_cache::NamedSettings;
use flotilla_cache::ReadCount;
use flotilla_cache::internal::LogCommand;
use flotilla_raft::{Message, Role, Status};
use flotilla_types::internal::FormerBehavior;
use flotilla_types::{
    Address, CalendarTime, Duration, Index, Instant, Level, LogTime, NodeId, SmallMap, Term,
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

const INTERVAL: Duration = Duration::secs(1);

/// An answer outlasts two lost rounds.
pub(super) const ANSWER_LASTS: Duration = Duration(3 * INTERVAL.0);

/// Further requests are refused, and their clients ask again.
const MAX_HELD: usize = 10_000;

/// A later release may add fields at the end of both.
#[derive(Serialize, Deserialize)]
struct Question {
    asked: Asked,
    /// Set once the leader knows the time: its log time, and the index at which it wants a digest.
    state: Option<(LogTime, Index)>,
    verdict: Option<(Index, AppliedDigest, Verdict)>,
    /// The level to which the leader wants to rise, if it is above 2. It follows the other fields only then, so
    /// all other questions and answers are those of release 0.2.0.
    #[serde(skip)]
    level: Option<Level>,
    /// Returns [`Addition::asked`]. It follows the level, and such a question needs no answer.
    #[serde(skip)]
    echo: Option<Instant>,
}

impl Question {
    fn encode(&self, term: Term) -> Status {
        match (self.level, self.echo) {
            (None, None) => status(term, self),
            (Some(level), None) => status(term, &(self, level)),
            (level, Some(echo)) => status(term, &(self, level.unwrap_or(Level::THREE), echo)),
        }
    }

    fn decode(content: &[u8]) -> Option<Question> {
        let (question, rest) = postcard::take_from_bytes(content).ok()?;
        let (level, rest) = postcard::take_from_bytes(rest).ok().unzip();
        let echo = rest.and_then(|rest| postcard::from_bytes(rest).ok());
        Some(Question {
            level,
            echo,
            ..question
        })
    }
}

#[derive(Serialize, Deserialize)]
struct Report {
    digest: Option<(Index, AppliedDigest)>,
    /// `None` if it only adds to an earlier report.
    answer: Option<Answer>,
    /// A sample of the reads that it has answered.
    reads: Vec<ReadCount>,
}

/// From level 3 on, it follows each report that has an answer.
#[derive(Serialize, Deserialize)]
struct Addition {
    /// By the member's monotonic clock. See `follower_time.rs`.
    asked: Option<Instant>,
    contents: ContentReport,
}

#[derive(Serialize, Deserialize)]
struct Answer {
    asked: Asked,
    /// The highest that it can use, up to the level in the question, or else up to 2.
    highest_level: Level,
    calendar: Option<CalendarTime>,
    settings: NamedSettings,
}

/// When the leader asked.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Asked {
    /// See [`Statuses::period`].
    period: u64,
    at: Instant,
}

/// The latest answer of a member.
// Checkpoints store its fields by position.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Heard {
    at: Instant,
    highest_level: Level,
    reading: Option<Reading>,
    settings: Arc<NamedSettings>,
}

// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Statuses {
    /// Made when they are first needed, and again at a new level.
    pub(super) own_settings: Option<Arc<NamedSettings>>,
    /// Whether this server knows the time since its last start, election or pause.
    knows_time: bool,
    /// The same since its start.
    knew_time: bool,
    /// When this is applied, the server compares its settings with the cluster's.
    report_settings_at: Option<Index>,
    #[serde(skip)]
    pub(super) follower_time: FollowerTime,
    /// The term that this server leads. The rest is only for a leader.
    leads: Option<Term>,
    /// Counts the times that earlier answers became void.
    period: u64,
    next_round: Instant,
    heard: SmallMap<NodeId, Heard>,
    /// Whether answers came that the leader has not compared with the log yet.
    has_news: bool,
    /// The newest entry that these comparisons led to.
    proposed: Index,
    held: Vec<Request>,
    /// Requests to raise the level, and when they fail.
    raising: Option<(Instant, Vec<Request>)>,
    pub(super) digests: Digests,
    #[serde(skip)]
    pub(super) content_digests: Digests,
    pub(super) calendars_disagree: bool,
}

impl Statuses {
    /// Times that were measured so far say nothing about the present.
    pub(super) fn forget_time(&mut self) {
        self.period += 1;
        self.heard.clear();
        self.knows_time = false;
        self.next_round = Instant::ZERO;
        self.follower_time.forget_measurement();
    }

    /// Whether this server leads, and a majority has told it the time.
    pub(super) fn decides_time(&self) -> bool {
        self.leads.is_some() && self.knows_time
    }

    pub(super) fn digests_of(&mut self, subject: Subject) -> &mut Digests {
        match subject {
            Subject::Results => &mut self.digests,
            Subject::Contents => &mut self.content_digests,
        }
    }

    pub(super) fn reading(&self, node: NodeId) -> Option<Reading> {
        self.heard.get(&node)?.reading
    }

    /// What the leader `own` and those that answered were started with.
    pub(super) fn settings(&self, own: NodeId) -> impl Iterator<Item = (NodeId, &NamedSettings)> {
        let others = self
            .heard
            .iter()
            .map(|(node, heard)| (*node, &*heard.settings));
        let own = self.own_settings.as_deref().map(|settings| (own, settings));
        own.into_iter().chain(others)
    }

    /// Requests that wait here.
    pub(super) fn waiting(&self) -> u64 {
        let raising = self.raising.as_ref().map_or(0, |(_, all)| all.len());
        (self.held.len() + raising) as u64
    }

    fn take_waiting(&mut self) -> Vec<Request> {
        let mut waiting = std::mem::take(&mut self.held);
        waiting.extend(self.raising.take().into_iter().flat_map(|(_, all)| all));
        waiting
    }
}

fn status(term: Term, content: &impl Serialize) -> Status {
    let content = postcard::to_allocvec(content).expect("every status can be encoded");
    Status::new(term, content.into())
}

/// Every server.
impl Replica {
    fn own_settings(&mut self) -> &NamedSettings {
        let known = self.status.own_settings.take();
        let own = known.unwrap_or_else(|| Arc::new(self.started_with()));
        self.status.own_settings.insert(own)
    }

    /// Returns the request, unless it must wait or go to the leader.
    pub(super) fn hold_back(
        &mut self,
        now: Instant,
        request: Request,
        out: &mut Effects,
    ) -> Option<Request> {
        self.note_leadership();
        let leads = self.status.leads.is_some();
        if self.level() == Level::ONE {
            return self.hold_raise(now, request);
        }
        let knows_time = match request.body {
            RequestBody::Read {
                consistency: Consistency::Stale,
                ..
            } => self.status.knew_time,
            // A change of members in this step may have made another majority necessary.
            _ if leads
                && !(self.shared.release.has(FormerBehavior::WritesDuringChange)
                    && self.level() < Level::THREE)
                && self.shared.raft.membership_index() > self.shared.raft.commit() =>
            {
                self.status.knows_time && self.may_know_time(now)
            }
            _ => self.status.knows_time,
        };
        if knows_time || (self.calendar.is_none() && self.shared.founded.is_some()) {
            return self.hold_raise(now, request);
        }
        if leads && self.status.held.len() < MAX_HELD {
            self.status.held.push(request);
        } else {
            self.shared.redirect(RequestOrigin::of(&request), out);
        }
        None
    }

    fn note_leadership(&mut self) {
        let leads = self.shared.leads_in();
        if std::mem::replace(&mut self.status.leads, leads) != leads {
            self.status.forget_time();
            (self.status.digests, self.status.proposed) = Default::default();
            self.status.content_digests = Digests::default();
            self.shadows = None;
        }
    }

    pub(super) fn on_status(
        &mut self,
        now: Instant,
        from: Address,
        message: Message,
        out: &mut Effects,
    ) {
        self.note_leadership();
        let is_current = from.incarnation >= self.shared.raft.incarnation_of(from.node);
        match message {
            Message::StatusRequest(status) if is_current && status.term >= self.term() => {
                if let (Some(question), None) =
                    (Question::decode(&status.content), self.status.leads)
                {
                    self.on_question(now, (from.node, status.term), &question, out);
                }
            }
            Message::StatusResponse(status)
                if is_current && Some(status.term) == self.status.leads =>
            {
                if let Ok((report, rest)) = postcard::take_from_bytes(&status.content) {
                    self.on_report(now, from.node, report);
                    if let Ok(addition) = postcard::from_bytes(rest) {
                        self.on_addition(now, from.node, &addition);
                    }
                }
            }
            _ => {}
        }
    }

    fn on_question(
        &mut self,
        now: Instant,
        (leader, term): (NodeId, Term),
        question: &Question,
        out: &mut Effects,
    ) {
        if let Some(verdict) = question.verdict {
            return self.on_verdict(verdict, out);
        }
        if let Some((asked, (time, index))) = question.echo.zip(question.state) {
            if self.measure_time(now, asked, time) {
                self.learn_time(index);
            }
            return;
        }
        if let Some((time, index)) = question.state {
            self.log_clock.set(time, now);
            if !self.measures_time() {
                self.learn_time(index);
            }
            self.comparison.want(index);
            self.comparison
                .note(self.shared.applied.index, self.shared.digest);
        }
        let answer = Answer {
            asked: question.asked,
            highest_level: Level::NEWEST.min(question.level.unwrap_or(Level::TWO)),
            calendar: self.own_calendar(now),
            settings: self.own_settings().clone(),
        };
        self.report(now, (leader, term), Some(answer));
    }

    /// `commit` is that of the leader.
    fn learn_time(&mut self, commit: Index) {
        if !self.status.knew_time {
            self.status.report_settings_at = Some(commit);
        }
        (self.status.knows_time, self.status.knew_time) = (true, true);
    }

    fn report(&mut self, now: Instant, (leader, term): (NodeId, Term), answer: Option<Answer>) {
        let digest = self.comparison.take_new();
        let (applied, pause) = (
            self.shared.applied.index,
            self.shared.config.raft.heartbeat_interval,
        );
        let reads = match self.level() {
            Level::ONE => Vec::new(),
            _ => self
                .read_digest
                .take_report((now, applied), pause, &self.shared.config.digest),
        };
        if digest.is_some() || answer.is_some() || !reads.is_empty() {
            let adds = answer.is_some() && self.level() >= Level::THREE;
            let report = Report {
                digest,
                answer,
                reads,
            };
            let report = match adds {
                true => status(term, &(report, self.addition(now))),
                false => status(term, &report),
            };
            self.shared
                .output
                .messages
                .push((leader, Message::StatusResponse(report)));
        }
    }

    fn addition(&mut self, now: Instant) -> Addition {
        let measures = self.measures_time();
        Addition {
            asked: measures.then(|| self.status.follower_time.ask(now)),
            contents: self.contents.report(self.shared.applied.index),
        }
    }

    /// Ends a step in which everything else is done. It needs no deadline: heartbeats come more often.
    pub(super) fn advance_status(&mut self, now: Instant, out: &mut Effects) {
        self.note_leadership();
        if self.status.leads.is_none() || self.shared.shutdown.is_some() {
            for request in self.status.take_waiting() {
                self.shared.redirect(RequestOrigin::of(&request), out);
            }
        } else if self.level() > Level::ONE || self.status.raising.is_some() {
            self.lead_status(now, out);
        }
        if let (None, Some(leader)) = (self.status.leads, self.shared.raft.leader()) {
            self.report(now, (leader, self.term()), None);
        }
        let applied = self.shared.applied.index;
        if self
            .status
            .report_settings_at
            .take_if(|at| *at <= applied)
            .is_some()
        {
            self.report_own_settings(out);
        }
        self.prepare_repair(now, out);
    }
}

/// The leader.
impl Replica {
    fn on_report(&mut self, now: Instant, from: NodeId, report: Report) {
        for read in report.reads {
            self.read_digest.add(read, &self.shared.config.digest);
            self.learn_from_read(read);
            if let Some(key) = self
                .shared
                .cache
                .key_of(read.entry)
                .filter(|_| self.learns())
            {
                self.record_requested_keys(&[Bytes::copy_from_slice(key)]);
            }
        }
        if let Some(digest) = report.digest {
            self.status.digests.add(from, digest);
        }
        // A slow answer says too little about the clock.
        let longest = self.shared.config.raft.election_timeout_max;
        let is_fresh =
            |asked: Asked| asked.period == self.status.period && now.since(asked.at) <= longest;
        let Some(answer) = report.answer.filter(|answer| is_fresh(answer.asked)) else {
            return;
        };
        let (after, before) = (answer.asked.at, now);
        let heard = Heard {
            at: now,
            highest_level: answer.highest_level,
            reading: answer.calendar.map(|time| Reading {
                time,
                after,
                before,
            }),
            settings: Arc::new(answer.settings),
        };
        self.status.heard.insert(from, heard);
        self.status.has_news = true;
    }

    fn on_addition(&mut self, now: Instant, from: NodeId, addition: &Addition) {
        self.contents.hear(addition.contents);
        if let Some(digest) = addition.contents.digest {
            self.status.content_digests.add(from, digest);
        }
        if addition.asked.is_some() && self.status.knows_time {
            let echo = Question {
                echo: addition.asked,
                ..self.question(now)
            };
            self.send_question(from, &echo);
        }
    }

    fn lead_status(&mut self, now: Instant, out: &mut Effects) {
        self.own_settings();
        self.advance_raise(now, out);
        if !self.may_know_time(now) {
            self.status.knows_time = false;
        } else if !self.status.knows_time {
            self.learn_time(self.shared.raft.commit());
            self.status.next_round = now;
        }
        if now >= self.status.next_round {
            self.report_agreement(out);
            self.begin_round(now);
        }
        if !self.status.knows_time {
            return;
        }
        if self.status.proposed <= self.shared.applied.index
            && std::mem::take(&mut self.status.has_news)
        {
            self.record_restarts(now);
            self.compare_calendars(now, out);
            if self.status.proposed <= self.shared.applied.index {
                self.compare_contents_if_due(now, out);
            }
        }
        if self.status.proposed <= self.shared.applied.index {
            self.propose_parameters(now);
        }
        for request in std::mem::take(&mut self.status.held) {
            self.on_request(now, request, out);
        }
        if let Some(digest) = self.comparison.take_new() {
            self.status.digests.add(self.shared.member.node, digest);
        }
        self.judge_digests(now, Subject::Results, out);
        if self.shared.failed.is_none() && !self.comparison.has_diverged {
            self.judge_digests(now, Subject::Contents, out);
        }
    }

    /// The state must have the founding and the latest time, and a majority must have answered.
    fn may_know_time(&self, now: Instant) -> bool {
        let Role::Leader(leader) = self.shared.raft.role() else {
            return false;
        };
        let is_recent = |heard: &Heard| now.since(heard.at) <= ANSWER_LASTS;
        let has_answered = |node| {
            node == self.shared.member.node || self.status.heard.get(&node).is_some_and(is_recent)
        };
        self.shared.founded.is_some()
            && self.shared.applied.index >= leader.first_of_term
            && self
                .shared
                .raft
                .membership()
                .quorum()
                .is_quorum(has_answered)
    }

    fn begin_round(&mut self, now: Instant) {
        self.status.next_round = now + self.shared.config.raft.heartbeat_interval;
        if self.status.knows_time {
            self.status.next_round = now + INTERVAL;
            self.status.has_news = true;
            self.log_clock.set(self.exact_log_time(now), now);
            let (commit, voters) = (
                self.shared.raft.commit(),
                self.shared.raft.membership().quorum(),
            );
            self.status.digests.begin_round(commit, voters);
            self.status.content_digests =
                Digests::beginning_with(self.shared.member.node, self.contents.own);
            // The majority's time replaces what this server has estimated alone.
            self.status.follower_time = FollowerTime::default();
            self.comparison.want(commit);
            self.comparison
                .note(self.shared.applied.index, self.shared.digest);
        }
        for member in self.shared.raft.membership().members() {
            if member != self.shared.member.node {
                self.ask_status(now, member, None);
            }
        }
    }

    pub(super) fn ask_status(
        &mut self,
        now: Instant,
        member: NodeId,
        verdict: Option<(Index, AppliedDigest, Verdict)>,
    ) {
        let question = Question {
            verdict,
            ..self.question(now)
        };
        self.send_question(member, &question);
    }

    fn question(&self, now: Instant) -> Question {
        let state = (self.exact_log_time(now), self.status.digests.index);
        Question {
            asked: Asked {
                period: self.status.period,
                at: now,
            },
            state: self.status.knows_time.then_some(state),
            verdict: None,
            level: self.highest_wanted().filter(|level| *level > Level::TWO),
            echo: None,
        }
    }

    fn send_question(&mut self, member: NodeId, question: &Question) {
        let question = Message::StatusRequest(question.encode(self.term()));
        self.shared.output.messages.push((member, question));
    }

    /// Returns false if consensus refuses it. The next round then finds the same reason again.
    pub(super) fn propose_own(&mut self, now: Instant, command: LogCommand) -> bool {
        let payload = self.stamped(now, command).encode();
        let proposed = self
            .shared
            .raft
            .propose_commands(now, &[payload], &mut self.shared.output);
        proposed
            .map(|position| self.status.proposed = position.index)
            .is_ok()
    }
}
