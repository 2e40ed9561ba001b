//! How a connection asks the cluster: one question at a time, for as many commands as can go together.

use super::{Connection, Waiting};
use crate::clients::request::{Purpose, Request, error_of};
use crate::host::{Answer, Event};
use flotilla_cache::{Answer as CacheAnswer, Found, Operation, Query, Refusal};
use flotilla_client::{Asked, CallError, ReadKind};
use flotilla_redis::Value;
use std::time::Duration;

/// The most commands that the cluster answers at once.
const MAX_ASKED: usize = 100;
/// How often WAIT asks for the number of copies.
const WAIT_PAUSE: Duration = Duration::from_millis(10);

impl Connection {
    pub(super) fn ask_next(&mut self) {
        self.advance_held();
        if !self.asked.is_empty() || self.asks_at.is_some() {
            return;
        }
        if self.was_too_new || self.session.registry.is_level_one() {
            self.translate();
        }
        let Some(first) = self.waiting.front_mut() else {
            return;
        };
        if let Operation::Read(Query::Copies(entry)) = &mut first.request.operation {
            *entry = self.written;
        }
        let next = self.waiting.iter().take(MAX_ASKED).map(|one| &one.request);
        let mut queries = next.clone().map_while(Request::query).peekable();
        let asked = match queries.peek().map(ReadKind::of) {
            None => {
                // Reads between writes go through the log with them.
                let count = next
                    .clone()
                    .rposition(|request| request.writes)
                    .map_or(1, |last| last + 1);
                Asked::Write(
                    next.take(count)
                        .map(|request| request.asked().clone())
                        .collect(),
                )
            }
            Some(kind) => {
                let alike = queries.take_while(|query| ReadKind::of(query) == kind);
                Asked::Read(
                    alike
                        .take(if kind == ReadKind::Other {
                            1
                        } else {
                            MAX_ASKED
                        })
                        .collect(),
                )
            }
        };
        let count = match &asked {
            Asked::Write(all) => all.len(),
            Asked::Read(all) => all.len(),
            _ => 0,
        };
        self.asked.extend(self.waiting.drain(..count));
        let (after, answers) = (self.written, self.session.client.answers.clone());
        self.inbox.send(Event::Asked {
            asked,
            after,
            answers,
        });
    }

    fn translate(&mut self) {
        self.was_too_new = false;
        for mut one in std::mem::take(&mut self.waiting) {
            match one.request.translate(self.version(one.slot)) {
                Some(answer) => self.answered(one, answer),
                None => self.waiting.push_back(one),
            }
        }
    }

    pub(super) fn on_answer(&mut self, answer: Answer) {
        match answer {
            Answer::Reply(slot, reply) => self.finish_with(slot, &reply),
            Answer::Backup(slot, backup) => {
                self.finish_with(slot, &Value::Integer(backup.bytes as i64));
                self.session.backup = Some(backup);
            }
            Answer::Monitored(line) => {
                let slot = self.open(None, 0);
                self.finish(slot, line);
            }
            Answer::Unblocked(answers, index) => self.on_unblocked(answers, index),
            Answer::Subscriber(delivery) => self.on_delivery(delivery),
            Answer::Killed => self.is_killed = true,
            Answer::TooLarge => self.is_too_large = true,
            Answer::Cluster(Ok(answers), index) => {
                if self.asked.front().is_some_and(|one| one.request.writes) {
                    self.written = self.written.max(index);
                }
                for answer in answers {
                    if self.must_ask_again(&answer) {
                        break;
                    }
                    if let Some(one) = self.asked.pop_front() {
                        let answer = one.request.answer(answer, self.version(one.slot));
                        self.answered(one, answer);
                    }
                }
                // The cluster may answer only the first ones, if the answers are large.
                while let Some(unanswered) = self.asked.pop_back() {
                    self.waiting.push_front(unanswered);
                }
            }
            Answer::Cluster(Err(error), _) => self.fail(&error),
        }
    }

    /// Such an answer is the only one of its question.
    fn must_ask_again(&mut self, answer: &CacheAnswer) -> bool {
        let Some(request) = self.asked.front().map(|one| &one.request) else {
            return false;
        };
        match (&request.purpose, answer) {
            (_, CacheAnswer::Refused(Refusal::Level { .. })) => {
                self.was_too_new = request.can_be_translated();
                self.was_too_new
            }
            (Purpose::Wait(wait), CacheAnswer::Found(Found::Copies(copies))) => {
                let waits = *copies as i64 <= wait.replicas
                    && !self.closing
                    && wait.until.is_none_or(|until| self.now < until);
                self.asks_at = waits.then_some(self.now + WAIT_PAUSE);
                waits
            }
            _ => false,
        }
    }

    pub(super) fn answered(&mut self, Waiting { slot, request }: Waiting, answer: CacheAnswer) {
        self.is_paused &= !request.pauses();
        if let CacheAnswer::Found(Found::Replies(mut replies)) = answer {
            return self.finish_in_pieces(slot, replies.pop().unwrap_or_default());
        }
        let reply = self.session.reply(request, answer, self.version(slot));
        self.finish(slot, reply);
    }

    fn fail(&mut self, error: &CallError) {
        for one in std::mem::take(&mut self.asked) {
            let error = match one.request.writes {
                true => error.clone(),
                // A read that went through the log with writes has changed nothing.
                false => CallError::DeadlineExceeded {
                    may_have_been_applied: false,
                },
            };
            let reply = Value::from(error_of(error)).encoded(self.version(one.slot));
            self.answered(one, CacheAnswer::Reply(reply));
        }
    }
}
