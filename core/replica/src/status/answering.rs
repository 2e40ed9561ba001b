//! A member's side of the exchange of statuses: it answers the leader's questions, and reports
//! digests, reads and claims without being asked.

use super::encoding::{Addition, Answer, Assurances, Report, Statement, StatusRequest};
use crate::io::Effects;
use crate::legacy::FOUNDED;
use crate::server::Replica;
use crate::time::Source;
use flotilla_raft::Message;
use flotilla_types::{Instant, Level, NodeId, Term};

impl Replica {
    /// Handles the leader's message, which is a verdict, the echo of a clock reading, or a question
    /// to answer.
    pub(super) fn on_question(
        &mut self,
        now: Instant,
        leader: NodeId,
        term: Term,
        question: &StatusRequest,
        out: &mut Effects,
    ) {
        if let Some(verdict) = question.verdict {
            return self.consistency.on_verdict(&mut self.shared, verdict, out);
        }

        if let Some((ruling, asked)) = question.ruling.zip(question.echo)
            && self.confirmation.is_ruling_current(term, asked)
        {
            self.confirmation
                .on_ruling(&mut self.shared, leader, ruling, out);
        }
        if let Some((asked, (time, index))) = question.echo.zip(question.state) {
            if self.time.measure_time(&self.shared, now, asked, time) {
                self.learn_time(Source::Leader, index);
            }
            return;
        }

        if let Some((time, index)) = question.state {
            self.time.set(time, now);
            if !self.time.follows_calendar(&self.shared) {
                self.learn_time(Source::Leader, index);
            }
            self.consistency.want(&self.shared, index);
        }

        let answer = Answer {
            asked: question.asked,
            highest_level: question.level.unwrap_or(FOUNDED).min(Level::NEWEST),
            calendar: self.own_calendar(now),
            settings: self.own_settings().clone(),
        };
        self.report(now, leader, term, Some(answer));
    }

    /// Sends the leader the answer, a new digest, recent reads and a claim, if there is any of
    /// them.
    pub(super) fn report(
        &mut self,
        now: Instant,
        leader: NodeId,
        term: Term,
        answer: Option<Answer>,
    ) {
        let digest = self.consistency.take_new();
        let reads = self.eviction.take_report(&self.shared, now);
        let is_asked = answer.is_some();
        let assurances = Assurances {
            promise: self.promise_for(term).filter(|_| is_asked),
            claim: self.confirmation.claim(&self.shared, now, is_asked),
        };
        let has_assurances = assurances != Assurances::default();
        if digest.is_none() && reads.is_empty() && !is_asked && !has_assurances {
            return;
        }

        let report = Report {
            digest,
            answer,
            reads,
        };
        let added = if has_assurances {
            let mut addition = self.addition(now);
            // The ruling on a claim comes with the echo, so even a host without a calendar asks.
            addition.asked = addition.asked.or(assurances.claim.map(|_| now));
            Some((addition, assurances))
        } else if is_asked && self.shared.bootstrap_state.is_some() {
            Some((self.addition(now), assurances))
        } else {
            None
        };
        let report = Message::StatusResponse(Statement::Report(report, added).encode(term));
        self.shared.output.messages.push((leader, report));
    }

    fn addition(&mut self, now: Instant) -> Addition {
        Addition {
            asked: self.time.ask(&self.shared, now),
            contents: self.consistency.report_contents(&self.shared),
        }
    }
}

#[cfg(test)]
impl Replica {
    /// Answers this leader's question as a member would that has its settings and no calendar.
    pub(crate) fn report_of_equal_peer(&self, status: &flotilla_raft::Status) -> Option<Message> {
        let question = StatusRequest::decode(&status.content)?;
        let answer = Answer {
            asked: question.asked,
            highest_level: question.level.unwrap_or(FOUNDED),
            calendar: None,
            settings: super::marked(self.level(), self.started_with()),
        };
        let report = Report {
            digest: None,
            answer: Some(answer),
            reads: Vec::new(),
        };
        let addition = Addition {
            asked: None,
            contents: self.consistency.report_contents(&self.shared),
        };
        let assurances = Assurances {
            promise: Some(self.shared.config.raft.promise()),
            claim: None,
        };
        let report = Statement::Report(report, Some((addition, assurances)));
        Some(Message::StatusResponse(report.encode(status.term)))
    }
}
