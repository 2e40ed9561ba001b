//! The state machine: how a client reacts to calls, answers and time.

mod local_answers;
mod local_reads;
mod reliable_transport;
mod timeouts;

use super::call::{Call, CallError, CallId, CallResult, Config, Event, Output, Reply, RetryReason};
use super::deadlines::Deadlines;
use super::in_flight::{InFlight, Purpose};
use flotilla_cache::{Answer, Operation, Refusal, Sequence, SessionId};
use flotilla_replica::{Busy, ClientId, Outcome, Request, Response};
use flotilla_types::{Duration, Index, Instant, List, NodeId, Rng, SmallMap};
use local_reads::LocalReads;
use reliable_transport::Connected;

/// One client of a cluster. Cloning is cheap.
///
/// These rules apply a write at most once, and exactly once if it is answered:
/// 1. A write keeps its session and its number while it is in flight. No other write ever has both.
/// 2. `acknowledged` is the lowest number in flight, or the next number if there is none. So the
///    cluster remembers the answers to all requests that the client may repeat.
/// 3. A write that was given up is no longer in flight. Later requests acknowledge past it, once
///    all earlier writes are over too. From then on, the cluster rejects late copies. If the client
///    acknowledged only answered writes, one lost write would soon block all others, because the
///    cluster accepts only a window of numbers above `acknowledged`.
#[derive(Clone, Debug)]
pub struct Client {
    id: ClientId,
    config: Config,
    pub(crate) deadlines: Deadlines,
    servers: u32,
    rng: Rng,
    session: Option<SessionHandle>,
    /// Calls that wait for a session or for room in the window, oldest first.
    waiting: List<Waiting>,
    /// All requests in flight, by number.
    requests: SmallMap<u64, InFlight>,
    last_request: u64,
    last_call: u64,
    /// The next server to ask.
    target: NodeId,
    /// The server that is asked first for a read.
    local: Option<LocalReads>,
    /// The client accepts no more calls, and closes its session once the requests in flight are
    /// over.
    shutting_down: bool,
    /// See [`Client::doubt_refusals`].
    doubts_refusals: bool,
    /// See [`Client::trust_connections`].
    connected: Option<Connected>,
    /// See [`Client::is_snapshot_reply_index`]. The newest is the first.
    snapshot_reply_indexes: Vec<Index>,
}

#[derive(Clone, Copy, Debug)]
struct SessionHandle {
    id: SessionId,
    /// The number of the next write.
    next: u64,
    /// The cluster has heard from the session at this time or later.
    confirmed_at: Instant,
}

/// A call that was not sent yet.
#[derive(Clone, Debug)]
struct Waiting {
    id: CallId,
    call: Call,
    since: Instant,
}

/// How many redirects to a leader a client follows before it pauses.
const MAX_REDIRECTS: u32 = 2;

impl Client {
    /// Creates a client without a session. Clients ask different servers first: client 1 begins
    /// with server 1, client 2 with server 2, and so on.
    #[must_use]
    pub fn new(id: ClientId, config: Config, servers: u32, rng: Rng) -> Client {
        Client {
            id,
            config,
            deadlines: Deadlines::new(config.deadline),
            servers,
            rng,
            session: None,
            waiting: List::new(),
            requests: SmallMap::new(),
            last_request: 0,
            last_call: 0,
            target: NodeId((id.0 - 1) % servers + 1),
            local: None,
            shutting_down: false,
            doubts_refusals: false,
            connected: None,
            snapshot_reply_indexes: Vec::new(),
        }
    }

    /// Begins a call. The answer is an [`Event::Answered`], now or later.
    pub fn call(&mut self, now: Instant, call: Call, out: &mut Output) -> CallId {
        self.call_since((now, now), call, out)
    }

    /// Like `call`, for a call that has already waited. Its deadline counts from `since`.
    pub(crate) fn call_since(
        &mut self,
        (now, since): (Instant, Instant),
        call: Call,
        out: &mut Output,
    ) -> CallId {
        self.last_call += 1;
        let id = CallId(self.last_call);
        if self.shutting_down {
            let result = Err(CallError::ShutDown);
            out.events.push(Event::Answered { call: id, result });
            return id;
        }

        self.queue(Waiting { id, call, since });
        self.send_waiting(now, out);
        id
    }

    /// Adds a call to those that wait, in the order of their deadlines.
    fn queue(&mut self, call: Waiting) {
        let mut younger = Vec::new();
        while (self.waiting.back()).is_some_and(|last| last.since > call.since) {
            younger.extend(self.waiting.pop_back());
        }
        self.waiting.push_back(call);
        while let Some(next) = younger.pop() {
            self.waiting.push_back(next);
        }
    }

    /// Numbers the requests from here on instead of from 1. A program that restarts begins with a
    /// random number, so that no answer to an earlier run counts for a new request.
    #[must_use]
    pub fn with_first_request(mut self, first: u64) -> Client {
        self.last_request = first;
        self
    }

    /// Stops treating a refusal for the level as final. A server that refuses a write for its level
    /// speaks only for that copy: it may be a former leader, which has missed a raise of the level.
    /// So the client goes on asking until every copy was turned away, or the write has its answer
    /// or its deadline.
    pub(super) fn doubt_refusals(&mut self) {
        self.doubts_refusals = true;
    }

    /// Sets the keep-alive interval, after the cluster's `cache.session_timeout` has changed.
    pub(super) fn set_keep_alive(&mut self, keep_alive: Duration) {
        self.config.keep_alive = keep_alive;
    }

    pub(super) fn config(&self) -> &Config {
        &self.config
    }

    /// Retries the requests to a server whose connection has ended, as their answers will not come.
    pub fn on_disconnected(&mut self, now: Instant, server: NodeId, out: &mut Output) {
        let awaits_server = |sent: &InFlight| sent.last_server == server && !sent.pausing;
        for request in self.requests_where(awaits_server) {
            let next = self.next_server(&self.requests[&request]);
            let why = RetryReason::Disconnected;
            self.pause(now, request, next, why, out);
        }
    }

    /// Tells the client which server leads. It resends there the requests that are pausing, or were
    /// sent to another server.
    pub fn on_leader(&mut self, now: Instant, leader: NodeId, out: &mut Output) {
        self.target = leader;
        let elsewhere = |sent: &InFlight| {
            sent.purpose.only_server().is_none() && (sent.pausing || sent.last_server != leader)
        };
        for request in self.requests_where(elsewhere) {
            self.resend(now, request, RetryReason::Redirected, out);
        }
    }

    /// Notes that the cluster has got a server with this number.
    pub fn add_server(&mut self, server: NodeId) {
        self.servers = self.servers.max(server.0);
    }

    /// Gives access to a write's operation, to change what is sent from now on. Its session applies
    /// one of the copies at most, whichever it is.
    pub(super) fn operation_mut(&mut self, call: CallId) -> Option<&mut Operation> {
        if let Some(at) = self.waiting.iter().position(|waiting| waiting.id == call) {
            return match &mut self.waiting.get_mut(at)?.call {
                Call::Write(operation) => Some(operation),
                Call::Read { .. } => None,
            };
        }
        self.requests
            .values_mut()
            .find_map(|sent| match &mut sent.purpose {
                Purpose::Write {
                    call: write_call,
                    operation,
                    ..
                } if *write_call == call => Some(operation),
                _ => None,
            })
    }

    fn requests_where(&self, wanted: impl Fn(&InFlight) -> bool) -> Vec<u64> {
        let requests = self.requests.iter().filter(|(_, sent)| wanted(sent));
        requests.map(|(request, _)| *request).collect()
    }

    /// Accepts no more calls, waits for those in flight, and closes the session. See
    /// [`Client::has_shut_down`].
    pub fn shut_down(&mut self, now: Instant, out: &mut Output) {
        self.shutting_down = true;
        while let Some(Waiting { id: call, .. }) = self.waiting.pop_front() {
            let result = Err(CallError::ShutDown);
            out.events.push(Event::Answered { call, result });
        }
        self.cancel(|purpose| matches!(purpose, Purpose::OpenSession | Purpose::KeepAlive(_)));
        self.send_waiting(now, out);
    }

    /// Returns when the host must call [`Client::on_deadline`].
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        let requests = self.requests.values();
        let woken = requests.map(|sent| {
            let gives_up = sent.deadline(&self.deadlines);
            gives_up.map_or(sent.wake_at, |at| at.min(sent.wake_at))
        });
        let oldest = self.waiting.front();
        let oldest = oldest.map(|waiting| self.deadlines.reply_by(waiting.since));
        woken.chain(oldest).chain(self.keep_alive_at()).min()
    }

    pub fn on_deadline(&mut self, now: Instant, out: &mut Output) {
        self.give_up(now, out);
        for request in self.requests_where(|sent| sent.wake_at <= now) {
            let sent = &self.requests[&request];
            if sent.pausing {
                self.send(now, request, out);
            } else if let Some(wait) = self.further_wait(now, sent) {
                if let Some(sent) = self.requests.get_mut(&request) {
                    sent.wake_at = now + wait;
                }
            } else {
                let next = self.next_server(sent);
                self.note_timeout(now, sent.last_server);
                self.set_target(request, next);
                self.resend(now, request, RetryReason::TimedOut, out);
            }
        }
        if let Some(open) = self.session
            && self.keep_alive_at().is_some_and(|at| at <= now)
        {
            self.start(now, InFlight::new(Purpose::KeepAlive(open.id), now), out);
        }
        self.send_waiting(now, out);
    }

    /// Handles an answer from server `from`. Ignores answers to requests that are over, and
    /// refusals from a server other than the last one asked.
    pub fn on_response(
        &mut self,
        now: Instant,
        from: NodeId,
        response: Response,
        out: &mut Output,
    ) {
        let request = response.id;
        let counts_full_sessions = self.connected.is_some();
        let Some(sent) = self.requests.get_mut(&request) else {
            return;
        };

        // Count the copies that were certainly not applied. If that is all of them, the write had
        // no effect.
        sent.rejections += u64::from(match &response.outcome {
            Outcome::Refused(_) | Outcome::NotLeader { .. } | Outcome::Busy(_) => true,
            Outcome::Applied {
                answer: Answer::Refused(refusal),
                ..
            } => match refusal {
                Refusal::SessionExpired { .. } => true,
                Refusal::WindowExceeded { .. } | Refusal::AnswersTooLarge { .. } => {
                    counts_full_sessions
                }
                _ => false,
            },
            Outcome::Applied { .. } | Outcome::Read { .. } | Outcome::Unknown => false,
        });

        let outcome = match response.outcome {
            Outcome::Refused(Refusal::Level { .. })
                if self.doubts_refusals && sent.may_be_applied() =>
            {
                Outcome::Unknown
            }
            outcome => outcome,
        };

        let sent = &self.requests[&request];
        let is_from_last_server = sent.last_server == from && !sent.pausing;
        match outcome {
            Outcome::Applied { index, answer } => {
                // Only the leader answers writes, so the next one goes there too.
                self.target = from;
                self.on_applied(now, request, from, index, answer, out);
            }
            Outcome::Read {
                index,
                found,
                staleness,
            } => {
                let reply = Reply::Found {
                    index,
                    found,
                    staleness,
                };
                self.finish(now, request, Ok(reply), out);
            }
            Outcome::Refused(refusal) => {
                self.finish(now, request, Err(CallError::Refused(refusal)), out);
            }
            Outcome::NotLeader { .. } | Outcome::Unknown | Outcome::Busy(_)
                if !is_from_last_server => {}
            Outcome::Busy(Busy::Uncommitted { .. }) => {
                self.pause(now, request, from, RetryReason::Busy, out);
            }
            Outcome::Busy(Busy::HandingOver { to }) => {
                let to = if self.can_ask(sent, to) { to } else { from };
                self.pause(now, request, to, RetryReason::Busy, out);
            }
            Outcome::NotLeader { leader } => self.on_redirect(now, request, leader, out),
            Outcome::Unknown => {
                let next = self.next_server(sent);
                self.pause(now, request, next, RetryReason::Unknown, out);
            }
        }
    }
}

impl Client {
    fn on_redirect(
        &mut self,
        now: Instant,
        request: u64,
        leader: Option<NodeId>,
        out: &mut Output,
    ) {
        let sent = &self.requests[&request];
        let Some(leader) = leader.filter(|leader| self.can_ask(sent, *leader)) else {
            let next = self.next_server(sent);
            return self.pause(now, request, next, RetryReason::NoLeader, out);
        };
        if sent.redirects == MAX_REDIRECTS {
            return self.pause(now, request, leader, RetryReason::Redirected, out);
        }
        if let Some(sent) = self.requests.get_mut(&request) {
            sent.redirects += 1;
            sent.was_redirected = true;
        }
        self.set_target(request, leader);
        self.resend(now, request, RetryReason::Redirected, out);
    }

    fn on_applied(
        &mut self,
        now: Instant,
        request: u64,
        from: NodeId,
        index: Index,
        answer: Answer,
        out: &mut Output,
    ) {
        let sent = &self.requests[&request];
        let confirmed_at = sent.first_sent;
        match (&sent.purpose, answer) {
            (Purpose::OpenSession, Answer::SessionOpened(id)) => {
                self.requests.remove(&request);
                self.session = Some(SessionHandle {
                    id,
                    next: 1,
                    confirmed_at,
                });
                out.events.push(Event::SessionOpened(id));
                self.send_waiting(now, out);
            }
            (
                Purpose::Write { session, .. }
                | Purpose::KeepAlive(session)
                | Purpose::CloseSession(session),
                Answer::Refused(Refusal::SessionExpired { .. }),
            ) => {
                let session = *session;
                self.forget_session(session, out);
                let is_requeued = self.send_in_new_session(now, request, out);
                if !is_requeued {
                    let expired = CallError::SessionExpired { session };
                    self.finish(now, request, Err(expired), out);
                }
            }
            (Purpose::KeepAlive(_), Answer::SessionKept) => self.remove(now, request, out),
            (Purpose::CloseSession(_), Answer::SessionClosed) => {
                self.session = None;
                self.remove(now, request, out);
            }
            // The write was not applied. It can succeed once the client acknowledges others.
            (
                Purpose::Write { .. },
                Answer::Refused(Refusal::WindowExceeded { .. } | Refusal::AnswersTooLarge { .. }),
            ) => {
                if self.is_too_late_to_retry(now, sent) {
                    let not_applied = CallError::DeadlineExceeded {
                        may_have_been_applied: false,
                    };
                    self.finish(now, request, Err(not_applied), out);
                } else if !sent.pausing {
                    let why = RetryReason::Unacknowledged;
                    self.pause(now, request, from, why, out);
                }
            }
            (Purpose::Write { .. }, Answer::Refused(refusal)) => {
                self.finish(now, request, Err(CallError::Refused(refusal)), out);
            }
            // Ignore answers that don't fit the request. No correct server sends them.
            (
                Purpose::OpenSession
                | Purpose::KeepAlive(_)
                | Purpose::CloseSession(_)
                | Purpose::Read { .. },
                _,
            )
            | (
                Purpose::Write { .. },
                Answer::SessionOpened(_)
                | Answer::SessionKept
                | Answer::SessionClosed
                | Answer::Advanced
                | Answer::Evicted { .. },
            ) => {}
            (Purpose::Write { .. }, answer) => {
                self.finish(now, request, Ok(Reply::Applied { index, answer }), out);
            }
        }
    }

    /// Forgets a session that the cluster has closed. Its writes in flight keep it, because an
    /// earlier answer may still arrive.
    fn forget_session(&mut self, session: SessionId, out: &mut Output) {
        if self.session.is_some_and(|open| open.id == session) {
            self.session = None;
            out.events.push(Event::SessionExpired(session));
        }
    }

    fn finish(&mut self, now: Instant, request: u64, result: CallResult, out: &mut Output) {
        let sent = self.requests.get(&request);
        if let Some(call) = sent.and_then(|sent| sent.purpose.call()) {
            out.events.push(Event::Answered { call, result });
        }
        self.remove(now, request, out);
    }

    /// Removes an answered request, and sends waiting calls. An answer proves that the cluster has
    /// heard from the session.
    fn remove(&mut self, now: Instant, request: u64, out: &mut Output) {
        if let Some(sent) = self.requests.remove(&request)
            && let Some(open) = &mut self.session
            && sent.purpose.session() == Some(open.id)
        {
            open.confirmed_at = open.confirmed_at.max(sent.first_sent);
        }
        self.send_waiting(now, out);
    }
}

impl Client {
    /// Sends waiting calls in order, as far as possible.
    fn send_waiting(&mut self, now: Instant, out: &mut Output) {
        while let Some(first) = self.waiting.front() {
            if self.in_flight() >= self.config.window as usize {
                return;
            }
            let call = first.id;
            let since = first.since;
            let numbering = match (&first.call, self.session) {
                (Call::Read { .. }, _) => None,
                (Call::Write(_), None) => return self.open_session(now, out),
                (Call::Write(_), Some(open)) => {
                    let window = u64::from(self.config.window);
                    if open.next >= self.acknowledged(open.id).0 + window
                        || self.must_wait_for_order(open.id)
                    {
                        return;
                    }
                    Some((open.id, Sequence(open.next)))
                }
            };
            let Some(first) = self.waiting.pop_front() else {
                return;
            };
            let purpose = match (first.call, numbering) {
                (Call::Write(operation), Some((session, sequence))) => {
                    self.session = self.session.map(|open| SessionHandle {
                        next: open.next + 1,
                        ..open
                    });
                    Purpose::Write {
                        call,
                        session,
                        sequence,
                        operation,
                    }
                }
                (
                    Call::Read {
                        query,
                        consistency,
                        server,
                    },
                    _,
                ) => Purpose::Read {
                    call,
                    query,
                    consistency,
                    server,
                },
                (Call::Write(_), None) => unreachable!("it waits for a session"),
            };
            self.start(now, InFlight::new(purpose, since), out);
        }

        if self.shutting_down {
            self.close_session(now, out);
        }
    }

    fn open_session(&mut self, now: Instant, out: &mut Output) {
        let opens_session = |sent: &InFlight| matches!(sent.purpose, Purpose::OpenSession);
        if !self.requests.values().any(opens_session) {
            self.start(now, InFlight::new(Purpose::OpenSession, now), out);
        }
    }

    fn close_session(&mut self, now: Instant, out: &mut Output) {
        if let Some(open) = self.session
            && self.requests.is_empty()
        {
            self.start(now, InFlight::new(Purpose::CloseSession(open.id), now), out);
        }
    }

    /// Returns the number below which all writes of the session are over.
    fn acknowledged(&self, session: SessionId) -> Sequence {
        let numbers = self.requests.values();
        let numbers = numbers.filter_map(|sent| match &sent.purpose {
            Purpose::Write {
                session: write_session,
                sequence,
                ..
            } if *write_session == session => Some(*sequence),
            _ => None,
        });
        let next = self.session.filter(|open| open.id == session);
        let next = next.map_or(u64::MAX, |open| open.next);
        numbers.min().unwrap_or(Sequence(next))
    }

    fn start(&mut self, now: Instant, sent: InFlight, out: &mut Output) {
        self.last_request += 1;
        self.requests.insert(self.last_request, sent);
        self.send(now, self.last_request, out);
    }

    fn send(&mut self, now: Instant, request: u64, out: &mut Output) {
        if self.is_too_late_to_send(now, &self.requests[&request]) {
            return self.withhold(request);
        }

        let purpose = &self.requests[&request].purpose;
        let acknowledged = purpose.session().map(|session| self.acknowledged(session));
        let body = purpose.body(acknowledged.unwrap_or(Sequence(0)));
        let (to, timeout) = match self.local_server_for(now, &self.requests[&request]) {
            Some(server) => (server, self.local_timeout()),
            None => (
                purpose.only_server().unwrap_or(self.target),
                purpose.timeout(&self.config),
            ),
        };
        let client = self.id;
        let id = request;
        out.requests.push((to, Request { client, id, body }));
        if let Some(sent) = self.requests.get_mut(&request) {
            sent.sent(to, now, timeout);
        }
    }

    fn resend(&mut self, now: Instant, request: u64, why: RetryReason, out: &mut Output) {
        self.report_retry(now, request, why, out);
        self.send(now, request, out);
    }

    fn pause(
        &mut self,
        now: Instant,
        request: u64,
        to: NodeId,
        why: RetryReason,
        out: &mut Output,
    ) {
        self.set_target(request, to);
        if let Some(sent) = self.requests.get_mut(&request) {
            sent.pause(now, &self.config, &mut self.rng);
        }
        self.report_retry(now, request, why, out);
    }

    fn report_retry(&self, now: Instant, request: u64, why: RetryReason, out: &mut Output) {
        let sent = &self.requests[&request];
        out.events.push(Event::Retried {
            call: sent.purpose.call(),
            attempt: sent.attempts + 1,
            to: self
                .local_server_for(now, sent)
                .or(sent.purpose.only_server())
                .unwrap_or(self.target),
            why,
        });
    }

    /// Sends the following requests to this server, except for reads from one server only.
    fn set_target(&mut self, request: u64, to: NodeId) {
        if self.requests[&request].purpose.only_server().is_none() {
            self.target = to;
        }
    }

    fn can_ask(&self, sent: &InFlight, leader: NodeId) -> bool {
        sent.purpose.only_server().is_none()
            && leader != sent.last_server
            && (1..=self.servers).contains(&leader.0)
    }

    /// Picks the server for a retry. If other requests have already moved to another server, this
    /// one follows them.
    fn next_server(&self, sent: &InFlight) -> NodeId {
        if sent.last_server == self.target {
            NodeId(self.target.0 % self.servers + 1)
        } else {
            self.target
        }
    }
}

impl Client {
    #[must_use]
    pub fn id(&self) -> ClientId {
        self.id
    }

    #[must_use]
    pub fn session(&self) -> Option<SessionId> {
        self.session.map(|open| open.id)
    }

    #[must_use]
    pub fn target(&self) -> NodeId {
        self.target
    }

    /// Tells whether the next call can be sent at once.
    #[must_use]
    pub fn has_room(&self) -> bool {
        self.in_flight() + self.waiting.len() < self.config.window as usize
    }

    /// Returns the number of calls in flight.
    #[must_use]
    pub fn in_flight(&self) -> usize {
        let calls = self.requests.values();
        calls.filter(|sent| sent.purpose.call().is_some()).count()
    }

    /// Returns how often the client has sent a call. 0 if it is not in flight.
    #[must_use]
    pub fn attempts(&self, call: CallId) -> u64 {
        let mut requests = self.requests.values();
        let sent = requests.find(|sent| sent.purpose.call() == Some(call));
        sent.map_or(0, |sent| sent.attempts)
    }

    /// Tells whether the request with this number is in flight.
    #[must_use]
    pub fn awaits(&self, request: u64) -> bool {
        self.requests.contains_key(&request)
    }

    /// Tells whether the shutdown is complete.
    #[must_use]
    pub fn has_shut_down(&self) -> bool {
        self.shutting_down && self.session.is_none() && self.requests.is_empty()
    }
}

#[cfg(test)]
mod tests;
