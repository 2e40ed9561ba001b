//! The leader's side of the exchange of statuses. In each round it asks all members, and hands
//! their answers to `time/` and `consistency_check/`.

use super::encoding::{Addition, Answer, Asked, Assurances, Purpose, StatusRequest};
use super::{Heard, INTERVAL, StatusHandler, Statuses};
use crate::consistency_check::Subject;
use crate::consistency_check::history_proof::claims::{self, Ruling};
use crate::io::Effects;
use crate::shared::Shared;
use crate::time::Reading;
use flotilla_raft::{Message, Role};
use flotilla_types::{Instant, NodeId};
use std::sync::Arc;

impl Statuses {
    /// Voids all answers, and makes the next round due.
    pub(crate) fn forget_answers(&mut self) {
        self.period += 1;
        self.heard.clear();
        self.next_round = Instant::ZERO;
    }

    pub(crate) fn make_round_due(&mut self, now: Instant) {
        self.next_round = now;
    }

    /// Returns whether answers have come since the last call.
    pub(crate) fn take_news(&mut self) -> bool {
        std::mem::take(&mut self.has_news)
    }

    /// Tells whether this leader can know the time. It doesn't before the first raise, so it serves
    /// no request until then, and changes no setting.
    pub(crate) fn may_know_time(&self, shared: &Shared, now: Instant) -> bool {
        shared.has_serving_level() && self.is_established(shared, now)
    }

    /// Tells whether this leader has applied the entries of earlier terms, and a majority has
    /// answered it recently.
    pub(super) fn is_established(&self, shared: &Shared, now: Instant) -> bool {
        let Role::Leader(leader) = shared.raft.role() else {
            return false;
        };
        let is_recent = |heard: &Heard| heard.tells_time(now);
        let has_answered =
            |node| node == shared.member.node || self.heard.get(&node).is_some_and(is_recent);
        shared.applied.index >= leader.first_of_term
            && shared.raft.membership().quorum().is_quorum(has_answered)
    }
}

impl StatusHandler<'_> {
    pub(crate) fn on_answer(&mut self, now: Instant, from: NodeId, answer: Answer) {
        if answer.asked.period != self.status.period {
            return;
        }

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
    /// log time, and with the ruling on its claim. Returns that ruling.
    pub(crate) fn on_addition(
        &mut self,
        now: Instant,
        from: NodeId,
        addition: &Addition,
        assurances: &Assurances,
        out: &mut Effects,
    ) -> Option<Ruling> {
        self.consistency.hear_contents(from, addition.contents);
        if let Some(promise) = assurances.promise {
            self.shared.raft.record_promise(from, promise);
        }

        let asked = addition.asked.filter(|_| self.time.is_known())?;
        let rule = |claim| claims::rule_on(self.shared, from, claim, out);
        let ruling = assurances.claim.and_then(rule);
        self.send_request(now, from, Purpose::Echo { asked, ruling });
        ruling
    }

    /// Continues with the raise that the cluster needs, or that a request asks for.
    pub(crate) fn advance_level(&mut self, now: Instant, out: &mut Effects) {
        // The leader later compares its own settings with those in the answers.
        self.status.own_settings(self.shared);
        self.advance_first_raise(now, out);
        self.advance_raise(now, out);
    }

    /// Judges the digests of results, and then those of contents.
    pub(crate) fn judge_digests(&mut self, now: Instant, out: &mut Effects) {
        if let Some(digest) = self.consistency.take_new() {
            self.consistency
                .hear_results(self.shared.member.node, digest);
        }
        self.send_verdicts(now, Subject::Results, out);
        if self.shared.failed.is_none() && !self.consistency.has_diverged() {
            self.send_verdicts(now, Subject::Contents, out);
        }
    }

    fn send_verdicts(&mut self, now: Instant, subject: Subject, out: &mut Effects) {
        for (member, verdict) in self.consistency.judge(self.shared, subject, out) {
            self.send_request(now, member, Purpose::Verdict(verdict));
        }
    }

    /// Asks all members, if a round is due. Until the time is known, rounds follow each other as
    /// quickly as heartbeats.
    pub(crate) fn begin_round_if_due(&mut self, now: Instant, out: &mut Effects) {
        if now < self.status.next_round {
            return;
        }
        self.consistency.report_agreement(self.shared, out);

        self.status.next_round = now + self.shared.config.raft.heartbeat_interval;
        if self.time.is_known() {
            self.status.next_round = now + INTERVAL;
            self.status.has_news = true;
            self.time.adopt_majority(self.shared, now);
            self.consistency.begin_round(self.shared);
        }

        for member in self.shared.raft.membership().members() {
            if member != self.shared.member.node {
                self.send_request(now, member, Purpose::Poll);
            }
        }
    }

    pub(super) fn send_request(&mut self, now: Instant, member: NodeId, purpose: Purpose) {
        let state = (
            self.time.exact_log_time(self.shared, now),
            self.consistency.round_index(),
        );
        let request = StatusRequest {
            asked: Asked {
                period: self.status.period,
                at: now,
            },
            state: self.time.is_known().then_some(state),
            level: self.highest_wanted(),
            purpose,
        };
        let message = Message::StatusRequest(request.encode(self.shared.raft.term()));
        self.shared.output.messages.push((member, message));
    }
}
