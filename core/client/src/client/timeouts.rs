//! What a client does when it has waited long enough: it gives up, or keeps its session alive.

use super::{Client, Waiting};
use crate::call::{Call, CallError, Event, Output};
use crate::in_flight::{InFlight, Purpose};
use flotilla_types::Instant;

impl Client {
    /// Ends all calls that have passed their deadline, sent or not.
    pub(super) fn give_up(&mut self, now: Instant, out: &mut Output) {
        while let Some(first) = self.waiting.front() {
            if self.deadlines.reply_by(first.since) > now {
                break;
            }
            out.events.push(Event::Answered {
                call: first.id,
                result: Err(CallError::DeadlineExceeded {
                    may_have_been_applied: false,
                }),
            });
            self.waiting.pop_front();
        }

        let is_late = |sent: &InFlight| sent.deadline(&self.deadlines).is_some_and(|at| at <= now);
        for request in self.requests_where(is_late) {
            if let Some(sent) = self.abandon(request) {
                self.note_given_up(request, &sent);
                self.on_given_up(now, &sent, out);
            }
        }

        let writes = |waiting: &Waiting| matches!(waiting.call, Call::Write(_));
        if !self.waiting.iter().any(writes) {
            self.cancel(|purpose| matches!(purpose, Purpose::OpenSession));
        }
    }

    /// Forgets requests that no call needs.
    pub(super) fn cancel(&mut self, unwanted: impl Fn(&Purpose) -> bool) {
        for request in self.requests_where(|sent| unwanted(&sent.purpose)) {
            self.abandon(request);
        }
    }

    /// Removes an unanswered request. The server that did not answer may be down, so the following
    /// requests go to another one. Retries alone would not ensure that, because a call's deadline
    /// may come before its first retry.
    fn abandon(&mut self, request: u64) -> Option<InFlight> {
        let sent = self.requests.get(&request)?;
        if !sent.pausing && !self.is_on_its_way(sent) {
            self.set_target(request, self.next_server(sent));
        }
        self.requests.remove(&request)
    }

    fn on_given_up(&mut self, now: Instant, sent: &InFlight, out: &mut Output) {
        match &sent.purpose {
            Purpose::Write { call, .. } | Purpose::Read { call, .. } => {
                let may_have_been_applied = self.may_be_applied(sent);
                out.events.push(Event::Answered {
                    call: *call,
                    result: Err(CallError::DeadlineExceeded {
                        may_have_been_applied,
                    }),
                });
            }
            // Count the keep-alive as confirmed, so that the next one waits a full interval. If the
            // session has expired, the next write finds out.
            Purpose::KeepAlive(session) => {
                if let Some(open) = self.session.as_mut().filter(|open| open.id == *session) {
                    open.confirmed_at = now;
                }
            }
            // Stop trying to close the session, because it will expire by itself.
            Purpose::CloseSession(_) => self.session = None,
            Purpose::OpenSession => {}
        }
    }

    /// Returns when to send a keep-alive. `None` while other requests keep the session alive.
    pub(super) fn keep_alive_at(&self) -> Option<Instant> {
        if self.shutting_down {
            return None;
        }
        let open = self.session?;
        let busy = |sent: &InFlight| sent.purpose.session() == Some(open.id);
        let idle = !self.requests.values().any(busy);
        idle.then(|| open.confirmed_at + self.config.keep_alive)
    }
}
