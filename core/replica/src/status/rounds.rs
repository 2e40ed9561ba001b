//! The leader's side of the exchange of statuses. In each round it asks all members, hands their
//! answers to `time/`, `consistency_check/` and `eviction/`, and proposes the entries that those
//! need.

use super::encoding::{Addition, Asked, Assurances, Report, StatusRequest};
use super::{Heard, INTERVAL};
use crate::consistency_check::history_proof::claims::{self, Ruling};
use crate::consistency_check::{Judgement, Subject};
use crate::io::Effects;
use crate::io::event::Event;
use crate::server::Replica;
use crate::time::{Reading, Source};
use flotilla_cache::Command;
use flotilla_raft::{Message, Role};
use flotilla_types::{Instant, NodeId};
use std::sync::Arc;

impl Replica {
    pub(super) fn on_report(&mut self, now: Instant, from: NodeId, report: Report) {
        self.eviction.hear(&self.shared, now, report.reads);
        if let Some(digest) = report.digest {
            self.consistency.hear_results(from, digest);
        }

        let Some(answer) =
            (report.answer).filter(|answer| answer.asked.period == self.status.period)
        else {
            return;
        };

        // A slow answer says too little about the clock, but it tells the level and the settings.
        let was_slow = now.since(answer.asked.at) > self.shared.config.raft.election_timeout_max;
        if was_slow {
            let known = self.status.heard.get(&from);
            if known.is_some_and(|heard| heard.tells_time(now)) {
                return;
            }
        } else {
            let after = answer.asked.at;
            let before = now;
            let reading = answer.calendar.map(|time| Reading {
                time,
                after,
                before,
            });
            self.time.hear(from, reading);
        }

        let heard = Heard {
            at: now,
            was_slow,
            highest_level: answer.highest_level,
            settings: Arc::new(answer.settings),
        };
        self.status.heard.insert(from, heard);
        self.status.has_news = true;
    }

    /// Takes a member's promise and its report on its contents. Echoes its clock reading with the
    /// log time, and with the ruling on its claim.
    pub(super) fn on_addition(
        &mut self,
        now: Instant,
        from: NodeId,
        addition: &Addition,
        assurances: &Assurances,
        out: &mut Effects,
    ) {
        self.consistency.hear_contents(from, addition.contents);
        if let Some(promise) = assurances.promise {
            self.record_promise(from, promise);
        }

        if addition.asked.is_some() && self.time.is_known() {
            let rule = |claim| claims::rule_on(&self.shared, from, claim, out);
            let ruling = assurances.claim.and_then(rule);
            if let Some(Ruling::Refuted(claim)) = ruling {
                self.telemetry.note_conflict(now, from, claim.applied);
            }

            let echo = StatusRequest {
                echo: addition.asked,
                ruling,
                ..self.question(now)
            };
            self.send_question(from, &echo);
        }
    }

    /// Does the leader's part at the end of a step.
    pub(super) fn lead_status(&mut self, now: Instant, out: &mut Effects) {
        // Called to fill `status.own_settings`, which the steps below read.
        self.own_settings();
        self.advance_first_raise(now, out);
        self.advance_raise(now, out);

        // The leader knows the time only while a majority answers.
        if !self.may_know_time(now) {
            self.time.lose_majority();
        } else if !self.time.is_known() {
            self.time.count_downtime(&self.shared, now);
            self.learn_time(Source::Majority, self.shared.raft.commit());
            self.status.next_round = now;
        }

        if now >= self.status.next_round {
            self.consistency.report_agreement(&self.shared, out);
            self.begin_round(now);
        }
        if !self.time.is_known() {
            return;
        }

        // Propose what the answers call for, once the last such entry is applied.
        if self.status.proposed <= self.shared.applied.index
            && std::mem::take(&mut self.status.has_news)
        {
            self.record_restarts(now);
            if let Some(ahead) = self.time.compare_calendars(&self.shared, now, out) {
                self.propose_own(now, ahead);
            }
            if self.status.proposed <= self.shared.applied.index
                && let Some(why) = self.consistency.reason_to_compare(&self.shared, now)
                && self.propose_own(now, Command::Compare)
            {
                out.events.push(Event::ComparisonBegan { why });
            }
        }
        if self.status.proposed <= self.shared.applied.index
            && let Some(chosen) = self.eviction.new_parameters(&self.shared)
        {
            self.propose_own(now, Command::SetParameters(chosen));
        }

        // Serve the requests that have waited for the time.
        for request in std::mem::take(&mut self.status.held).into_requests() {
            self.on_request(now, request, out);
        }

        if let Some(digest) = self.consistency.take_new() {
            self.consistency
                .hear_results(self.shared.member.node, digest);
        }
        self.judge_digests(now, Subject::Results, out);
        if self.shared.failed.is_none() && !self.consistency.has_diverged() {
            self.judge_digests(now, Subject::Contents, out);
        }
    }

    fn judge_digests(&mut self, now: Instant, subject: Subject, out: &mut Effects) {
        for (member, verdict) in self.consistency.judge(&mut self.shared, subject, out) {
            self.ask_status(now, member, Some(verdict));
        }
    }

    /// Tells whether this leader can know the time. It doesn't before the first raise, so it serves
    /// no request until then, and changes no setting.
    pub(crate) fn may_know_time(&self, now: Instant) -> bool {
        self.shared.has_serving_level() && self.is_established(now)
    }

    /// Tells whether this leader has applied the entries of earlier terms, and a majority has
    /// answered it recently.
    pub(super) fn is_established(&self, now: Instant) -> bool {
        let Role::Leader(leader) = self.shared.raft.role() else {
            return false;
        };
        let is_recent = |heard: &Heard| heard.tells_time(now);
        let has_answered = |node| {
            node == self.shared.member.node || self.status.heard.get(&node).is_some_and(is_recent)
        };
        self.shared.applied.index >= leader.first_of_term
            && self
                .shared
                .raft
                .membership()
                .quorum()
                .is_quorum(has_answered)
    }

    /// Asks all members. Until the time is known, rounds follow each other as quickly as
    /// heartbeats.
    fn begin_round(&mut self, now: Instant) {
        self.status.next_round = now + self.shared.config.raft.heartbeat_interval;
        if self.time.is_known() {
            self.status.next_round = now + INTERVAL;
            self.status.has_news = true;
            self.time.adopt_majority(&self.shared, now);
            self.consistency.begin_round(&self.shared);
        }

        for member in self.shared.raft.membership().members() {
            if member != self.shared.member.node {
                self.ask_status(now, member, None);
            }
        }
    }

    pub(super) fn ask_status(&mut self, now: Instant, member: NodeId, verdict: Option<Judgement>) {
        let question = StatusRequest {
            verdict,
            ..self.question(now)
        };
        self.send_question(member, &question);
    }

    fn question(&self, now: Instant) -> StatusRequest {
        let state = (
            self.time.exact_log_time(&self.shared, now),
            self.consistency.round_index(),
        );
        StatusRequest {
            asked: Asked {
                period: self.status.period,
                at: now,
            },
            state: self.time.is_known().then_some(state),
            verdict: None,
            level: self.highest_wanted(),
            echo: None,
            ruling: None,
        }
    }

    fn send_question(&mut self, member: NodeId, question: &StatusRequest) {
        let question = Message::StatusRequest(question.encode(self.term()));
        self.shared.output.messages.push((member, question));
    }

    /// Proposes an entry on the leader's own behalf. Returns false if consensus refuses it. The
    /// next round then finds the same reason again.
    pub(crate) fn propose_own(&mut self, now: Instant, command: Command) -> bool {
        self.propose_entry(now, command)
            .map(|position| self.status.proposed = position.index)
            .is_ok()
    }
}
