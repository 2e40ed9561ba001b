//! A member's side of the exchange of statuses: it answers the leader's requests, and reports
//! digests, reads and claims without being asked.

use super::Replica;
use crate::io::Effects;
use crate::status::encoding::{
    Addition, Answer, Assurances, Purpose, Report, Statement, StatusRequest,
};
use crate::time::Source;
use flotilla_raft::Message;
use flotilla_types::{Instant, NodeId, Term};

impl Replica {
    pub(super) fn on_status_request(
        &mut self,
        now: Instant,
        leader: NodeId,
        term: Term,
        request: &StatusRequest,
        out: &mut Effects,
    ) {
        match request.purpose {
            Purpose::Poll => self.on_poll(now, leader, term, request),
            Purpose::Verdict(verdict) => {
                self.consistency.on_verdict(&mut self.shared, verdict, out)
            }
            Purpose::Echo { asked, ruling } => {
                if let Some(ruling) = ruling
                    && self.confirmation.is_ruling_current(term, asked)
                {
                    self.confirmation
                        .on_ruling(&mut self.shared, leader, ruling, out);
                }
                if let Some((time, index)) = request.state
                    && self.time.measure_time(&self.shared, now, asked, time)
                {
                    self.learn_time(Source::Leader, index);
                }
            }
        }
    }

    fn on_poll(&mut self, now: Instant, leader: NodeId, term: Term, request: &StatusRequest) {
        if let Some((time, index)) = request.state {
            self.time.set(time, now);
            if !self.time.follows_calendar(&self.shared) {
                self.learn_time(Source::Leader, index);
            }
            self.consistency.want(&self.shared, index);
        }

        let calendar = self.time.own_calendar(now);
        let answer = self.status.answer(&self.shared, request, calendar);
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
            promise: self
                .promise
                .promise_for(&self.shared, term)
                .filter(|_| is_asked),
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
    /// Answers this leader's request as a member would that has its settings and no calendar.
    pub(crate) fn report_of_equal_peer(&self, status: &flotilla_raft::Status) -> Option<Message> {
        let request = StatusRequest::decode(&status.content)?;
        let answer = self.status.clone().answer(&self.shared, &request, None);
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
