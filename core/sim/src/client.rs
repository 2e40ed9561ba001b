//! A simulated client: its queued operations, its workload and its last answer.
//!
//! It sends its operations as the *paper's client*, which has a session and retries by itself. That
//! is [`flotilla_client::Client`], which a real server uses too. With `clients.connections`, it
//! sends Redis commands over connections to one server instead (`pool.rs`).
//!
//! Start with [`Client::on_deadline`] and [`Client::on_response`].

pub(crate) mod display;
mod pool;
mod result;
mod workload;

use super::scenario::{MAX_CONNECTIONS, Operation, Workload};
use flotilla_cache::SessionId;
use flotilla_client::{CallError, CallId, CallResult, Reply};
use flotilla_replica::{ClientId, Request, Response, Staleness};
use flotilla_types::{
    ConfigError, Duration, Instant, List, NodeId, Rng, Settings, SmallMap, earlier, settings,
};
use pool::Pool;
use serde::Serialize;
use std::ops::Range;
use std::sync::Arc;
use workload::RunningWorkload;

pub use flotilla_client::RetryReason;
pub use result::OperationResult;

settings! {
    /// How clients behave.
    pub struct ClientConfig {
        /// The number of clients.
        count: u32 = 1, in 1..=64, "clients";
        /// How long a client waits for a reply before it tries the next server.
        timeout: Duration = Duration::millis(500), in Duration::millis(1)..=Duration::secs(600);
        /// The initial backoff before a rejected request is retried. It doubles with each attempt.
        backoff_min: Duration = Duration::millis(20),
            in Duration::millis(1)..=Duration::secs(600);
        /// The maximum backoff before a rejected request is retried.
        backoff_max: Duration = Duration::millis(500),
            in Duration::millis(1)..=Duration::secs(600);
        /// The maximum number of requests that a client has in flight. Must not exceed the number
        /// of replies that a session keeps (cache.answers).
        window: u32 = 1, in 1..=1_024, "requests";
        /// How long a client retries a request before giving up.
        deadline: Duration = Duration::secs(60), in Duration::millis(1)..=Duration::secs(7 * 86_400);
        /// How long a session may be idle before its client sends a keep-alive. Unless this is well
        /// below cache.session_timeout, sessions expire.
        keep_alive: Duration = Duration::secs(20), in Duration::millis(1)..=Duration::secs(7 * 86_400);
        /// Above 0, each client sends its commands over this many Redis connections to one server,
        /// and reconnects to the next one if that server ends. The server retries until `deadline`,
        /// and all reads are quorum reads. Requests that are no Redis commands on database 0, or
        /// may block, still go directly to the cluster.
        connections: u32 = 0, in 0..=1_024, "connections";
    }
}

impl ClientConfig {
    /// # Errors
    /// The first field that is out of its range or contradicts another one.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.check_ranges()?;
        if self.backoff_max < self.backoff_min {
            return Err(ConfigError::new(
                "backoff_max",
                self.backoff_max,
                format!("at least backoff_min ({})", self.backoff_min),
            ));
        }
        Ok(())
    }

    /// Returns the numbers of the connections that `connections` asks for. They follow those that
    /// an action can name.
    #[must_use]
    pub fn pool(&self) -> Range<u32> {
        let first = MAX_CONNECTIONS + 1;
        first..first + self.connections
    }

    fn for_one_client(&self) -> flotilla_client::Config {
        flotilla_client::Config {
            window: self.window,
            timeout: self.timeout,
            deadline: self.deadline,
            backoff_min: self.backoff_min,
            backoff_max: self.backoff_max,
            keep_alive: self.keep_alive,
        }
    }
}

/// A simulated client. Cloning is cheap.
#[derive(Clone, Debug)]
pub struct Client {
    protocol: Box<flotilla_client::Client>,
    /// The deadline of `protocol`, kept here because the world asks for it at every step.
    protocol_deadline: Option<Instant>,
    queue: List<Queued>,
    /// Holds what was queued when the client began to rest. It is `None` unless the client rests.
    deferred: Option<List<Queued>>,
    in_flight: SmallMap<CallId, SentOperation>,
    pool: Pool,
    /// When it last took an operation from its queue.
    requested_at: Option<Instant>,
    last_answer: Option<Arc<Answered>>,
    answers: Answers,
    workload: Option<RunningWorkload>,
    paused: Option<Paused>,
    hits: u64,
    misses: u64,
    skipped: u64,
}

#[derive(Clone, Debug)]
struct Paused {
    /// The client resumes when the cluster has closed this session.
    until: SessionId,
    /// Answers that arrived during the pause.
    unread: List<(NodeId, Response)>,
}

#[derive(Clone, Debug)]
struct Queued {
    /// The operation as it is sent.
    operation: Arc<Operation>,
    /// Whether the scenario has written it as a verb such as `get`, and not as a Redis command.
    is_verb: bool,
    /// The write to send next if this read finds nothing.
    on_miss: Option<Arc<Operation>>,
    is_of_workload: bool,
}

impl Queued {
    fn new(operation: Operation) -> Queued {
        Queued {
            is_verb: !matches!(operation, Operation::Redis { .. } | Operation::Batch { .. }),
            operation: Arc::new(operation.sent()),
            on_miss: None,
            is_of_workload: false,
        }
    }

    fn of_workload(operation: Operation, on_miss: Option<Operation>) -> Queued {
        Queued {
            on_miss: on_miss.map(Arc::new),
            is_of_workload: true,
            ..Queued::new(operation)
        }
    }
}

#[derive(Clone, Debug)]
struct SentOperation {
    queued: Queued,
    invoked_at: Instant,
}

/// How many operations ended, and how. The reply to a command that a scenario has written out
/// counts only in `all`, because the scenario may be about an error or a missing key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Answers {
    pub all: u64,
    /// Refused or given up.
    pub refused: u64,
    /// Reads of one key that found a value.
    pub found: u64,
    /// Reads of one key that found none.
    pub not_found: u64,
}

impl Answers {
    fn count(&mut self, answered: &Answered, is_verb: bool) {
        self.all += 1;
        let result = &answered.result;
        match result.reply() {
            Some(_) if !is_verb => {}
            Some(reply) if reply.starts_with(b"-") => self.refused += 1,
            Some(reply) if reply.starts_with(b"$-1") => {
                self.not_found += u64::from(is_get(answered))
            }
            Some(_) => self.found += u64::from(is_get(answered)),
            None => {
                self.refused += u64::from(matches!(
                    result,
                    OperationResult::Refused(_) | OperationResult::GivenUp { .. }
                ));
            }
        }
    }
}

fn is_get(answered: &Answered) -> bool {
    let row = answered.operation.redis_command();
    row.is_some_and(|row| row.name == "get")
}

/// The call ids of `show_invoked` begin above this. The client's own calls have lower ones.
const MAX_OWN_CALL_ID: u64 = 1 << 62;

/// The queue length at which a workload begins to skip operations.
const MAX_QUEUED: usize = 10_000;

/// An operation that was answered or given up.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Answered {
    pub operation: Arc<Operation>,
    /// When it was sent for the first time.
    pub invoked_at: Instant,
    pub answered_at: Instant,
    pub result: OperationResult,
    /// How outdated the result may be. Only the stale reads of the paper's client have it.
    pub staleness: Option<Staleness>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum ClientEvent {
    Invoked(Arc<Operation>),
    Retried {
        /// The number of this attempt, from 2.
        attempt: u64,
        to: NodeId,
        why: RetryReason,
    },
    SessionOpened(SessionId),
    Answered(Arc<Answered>),
    SessionExpired(SessionId),
    WorkloadStarted(Workload),
    WorkloadEnded,
    /// Its process stops until the cluster has closed this session.
    Paused(SessionId),
    Resumed,
}

#[derive(Clone, Debug, Default)]
pub struct ClientOutput {
    pub requests: Vec<(NodeId, Request)>,
    pub events: Vec<ClientEvent>,
}

impl Client {
    /// Creates a client. Client 1 asks server 1 first, client 2 asks server 2, and so on.
    pub(crate) fn new(id: ClientId, config: &ClientConfig, servers: u32, rng: Rng) -> Client {
        let protocol = flotilla_client::Client::new(id, config.for_one_client(), servers, rng);
        Client {
            protocol: Box::new(protocol),
            protocol_deadline: None,
            queue: List::new(),
            deferred: None,
            in_flight: SmallMap::new(),
            pool: Pool {
                numbers: config.pool(),
                ..Pool::default()
            },
            requested_at: None,
            last_answer: None,
            answers: Answers::default(),
            workload: None,
            paused: None,
            hits: 0,
            misses: 0,
            skipped: 0,
        }
    }

    pub(crate) fn enqueue(
        &mut self,
        now: Instant,
        operations: impl IntoIterator<Item = Operation>,
        out: &mut ClientOutput,
    ) {
        self.queue.extend(operations.into_iter().map(Queued::new));
        self.invoke(now, out);
    }

    /// Starts a workload, which replaces any running one.
    pub(crate) fn start_workload(
        &mut self,
        now: Instant,
        (workload, seed): (&Workload, u64),
        out: &mut ClientOutput,
    ) {
        self.workload = Some(RunningWorkload::new(workload, now, seed));
        out.events
            .push(ClientEvent::WorkloadStarted(workload.clone()));
    }

    /// Ends the workload, and returns false if there was none. Queued operations are still sent.
    pub(crate) fn end_workload(&mut self, out: &mut ClientOutput) -> bool {
        let ended = self.workload.take().is_some();
        if ended {
            out.events.push(ClientEvent::WorkloadEnded);
        }
        ended
    }

    /// Drops the queued operations that a workload has drawn.
    pub(crate) fn drop_workload_requests(&mut self) {
        for queue in core::iter::once(&mut self.queue).chain(&mut self.deferred) {
            let others = queue.iter().filter(|queued| !queued.is_of_workload);
            *queue = others.cloned().collect();
        }
    }

    /// Pauses until the session has expired, if there is one.
    pub fn pause(&mut self, out: &mut ClientOutput) {
        if let (Some(until), None) = (self.session(), &self.paused) {
            let unread = List::new();
            self.paused = Some(Paused { until, unread });
            out.events.push(ClientEvent::Paused(until));
        }
    }

    /// Resumes after the cluster has closed the session: handles the unread answers, and then the
    /// overdue timers.
    pub(super) fn resume(&mut self, now: Instant, out: &mut ClientOutput) {
        let Some(paused) = self.paused.take() else {
            return;
        };
        out.events.push(ClientEvent::Resumed);
        for (from, response) in paused.unread {
            self.on_response(now, from, response, out);
        }
        self.on_deadline(now, out);
    }

    /// Defers the queued operations and holds the workload. Later operations are still sent.
    pub(super) fn rest(&mut self) {
        self.deferred = Some(std::mem::take(&mut self.queue));
    }

    /// Ends the rest. The workload does not make up for the time that has passed.
    pub(super) fn wake(&mut self, now: Instant, out: &mut ClientOutput) {
        self.queue.extend(self.deferred.take().unwrap_or_default());
        if let Some(workload) = &mut self.workload {
            workload.skip_to(now);
            if workload.is_over() {
                self.end_workload(out);
            }
        }
        self.invoke(now, out);
    }

    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        if self.paused.is_some() {
            return None;
        }
        if self.is_resting() {
            return self.protocol_deadline;
        }
        let workload = self.workload.as_ref().map(RunningWorkload::wakes_at);
        earlier(self.protocol_deadline, workload)
    }

    pub fn on_deadline(&mut self, now: Instant, out: &mut ClientOutput) {
        if self.protocol_deadline.is_some_and(|at| at <= now) {
            self.call_protocol(
                now,
                |protocol, output| protocol.on_deadline(now, output),
                out,
            );
        }
        while let Some(workload) = self
            .workload
            .as_mut()
            .filter(|workload| self.deferred.is_none() && workload.wakes_at() <= now)
        {
            if workload.is_over() {
                self.end_workload(out);
                break;
            }
            let (operation, on_miss) = workload.draw();
            if self.queue.len() < MAX_QUEUED {
                self.queue
                    .push_back(Queued::of_workload(operation, on_miss));
            } else {
                self.skipped += 1;
            }
        }
        self.invoke(now, out);
    }

    pub fn on_response(
        &mut self,
        now: Instant,
        from: NodeId,
        response: Response,
        out: &mut ClientOutput,
    ) {
        if let Some(paused) = &mut self.paused {
            paused.unread.push_back((from, response));
            return;
        }
        self.call_protocol(
            now,
            |protocol, output| protocol.on_response(now, from, response, output),
            out,
        );
        self.invoke(now, out);
    }

    pub(super) fn add_server(&mut self, server: NodeId) {
        self.protocol.add_server(server);
    }

    /// Tells whether another operation may be sent now.
    fn has_room(&self) -> bool {
        if self.paused.is_some() {
            return false;
        }
        if self.pool.numbers.is_empty() {
            return self.protocol.has_room();
        }
        self.direct_operations().count() + self.pool.open.len() < self.pool.numbers.len()
    }

    /// Sends queued operations as the paper's client, until the window is full or the next one
    /// needs a connection.
    fn invoke(&mut self, now: Instant, out: &mut ClientOutput) {
        while self.has_room()
            && !self.needs_connection()
            && let Some(queued) = self.queue.pop_front()
        {
            self.requested_at = Some(now);
            let operation = &queued.operation;
            out.events.push(ClientEvent::Invoked(operation.clone()));
            let mut output = flotilla_client::Output::default();
            let call = self
                .protocol
                .call(now, result::call(operation), &mut output);
            let invoked_at = now;
            self.in_flight
                .insert(call, SentOperation { queued, invoked_at });
            self.apply_output(now, output, out);
        }
    }

    fn call_protocol(
        &mut self,
        now: Instant,
        call: impl FnOnce(&mut flotilla_client::Client, &mut flotilla_client::Output),
        out: &mut ClientOutput,
    ) {
        let mut output = flotilla_client::Output::default();
        call(&mut self.protocol, &mut output);
        self.apply_output(now, output, out);
    }

    /// Turns the protocol's output into requests and events.
    fn apply_output(
        &mut self,
        now: Instant,
        output: flotilla_client::Output,
        out: &mut ClientOutput,
    ) {
        self.protocol_deadline = self.protocol.deadline();
        out.requests.extend(output.requests);
        for event in output.events {
            match event {
                flotilla_client::Event::Answered { call, result } => {
                    self.on_answer(now, call, result, out)
                }
                other => out.events.extend(display::event(other)),
            }
        }
    }

    /// Shows an operation that a server sends for its Redis connections as this client's own.
    /// [`Client::show_answered`] ends it.
    pub(super) fn show_invoked(
        &mut self,
        now: Instant,
        operation: Operation,
        out: &mut ClientOutput,
    ) -> CallId {
        let last = self.in_flight.last().map_or(0, |(last, _)| last.0);
        let call = CallId(last.max(MAX_OWN_CALL_ID) + 1);
        let queued = Queued::new(operation);
        out.events
            .push(ClientEvent::Invoked(Arc::clone(&queued.operation)));
        let invoked_at = now;
        self.in_flight
            .insert(call, SentOperation { queued, invoked_at });
        call
    }

    pub(super) fn invoked_at(&self, call: CallId) -> Option<Instant> {
        Some(self.in_flight.get(&call)?.invoked_at)
    }

    /// Ends operations that `show_invoked` began. Those without a result count as given up.
    pub(super) fn show_answered(
        &mut self,
        now: Instant,
        calls: Vec<CallId>,
        results: Vec<CallResult>,
        may_have_been_applied: bool,
        out: &mut ClientOutput,
    ) {
        let mut results = results.into_iter();
        for call in calls {
            let result = results.next().unwrap_or(Err(CallError::DeadlineExceeded {
                may_have_been_applied,
            }));
            self.on_answer(now, call, result, out);
        }
    }

    fn on_answer(
        &mut self,
        now: Instant,
        call: CallId,
        result: CallResult,
        out: &mut ClientOutput,
    ) {
        let Some(SentOperation { queued, invoked_at }) = self.in_flight.remove(&call) else {
            return;
        };

        let staleness = match &result {
            Ok(Reply::Found { staleness, .. }) => *staleness,
            _ => None,
        };
        let answered = Arc::new(Answered {
            operation: Arc::clone(&queued.operation),
            invoked_at,
            answered_at: now,
            result: OperationResult::of(result),
            staleness,
        });
        let (hits, misses) = answered.hits_and_misses();
        self.hits += hits;
        self.misses += misses;

        // The pool finishes its operations when their replies reach its connections.
        let is_shown = call.0 > MAX_OWN_CALL_ID;
        if !(is_shown && self.pool.is_used) {
            self.finish(queued, &answered);
        }
        self.last_answer = Some(Arc::clone(&answered));
        out.events.push(ClientEvent::Answered(answered));
    }

    /// Counts an operation that has ended, and queues the write that follows a miss.
    fn finish(&mut self, queued: Queued, answered: &Answered) {
        self.answers.count(answered, queued.is_verb);
        if let Some(write) = queued.on_miss
            && answered.hits_and_misses().1 > 0
        {
            let write = Arc::unwrap_or_clone(write);
            self.queue.push_front(Queued::of_workload(write, None));
        }
    }
}

/// Read access.
impl Client {
    #[must_use]
    pub fn id(&self) -> ClientId {
        self.protocol.id()
    }

    #[must_use]
    pub fn session(&self) -> Option<SessionId> {
        self.protocol.session()
    }

    /// Returns the oldest operation in flight, and how many times it was sent.
    #[must_use]
    pub fn current(&self) -> Option<(&Operation, u64)> {
        match self.in_flight.first() {
            Some((call, oldest)) => Some((&oldest.queued.operation, self.protocol.attempts(*call))),
            None => Some((&self.pool.open.first()?.1.queued.operation, 0)),
        }
    }

    #[must_use]
    pub fn in_flight(&self) -> usize {
        // An operation of the pool is in `in_flight` only while its server asks the cluster.
        self.in_flight.len().max(self.pool.open.len())
    }

    /// Returns the operations in flight that it has sent as the paper's client.
    pub(crate) fn direct_operations(&self) -> impl Iterator<Item = &Operation> {
        let direct = self.in_flight.range(..CallId(MAX_OWN_CALL_ID));
        direct.map(|(_, sent)| &*sent.queued.operation)
    }

    /// Counts the operations in flight that a server has sent for this client's connections.
    #[must_use]
    pub fn forwarded(&self) -> usize {
        self.in_flight.len() - self.direct_operations().count()
    }

    #[must_use]
    pub fn queued(&self) -> usize {
        self.queue.len()
    }

    #[must_use]
    pub fn target(&self) -> NodeId {
        self.protocol.target()
    }

    /// Returns when the client last began a queued operation. The action `send` queues none.
    #[must_use]
    pub fn requested_at(&self) -> Option<Instant> {
        self.requested_at
    }

    #[must_use]
    pub fn last_answer(&self) -> Option<&Answered> {
        self.last_answer.as_deref()
    }

    #[must_use]
    pub fn answers(&self) -> Answers {
        self.answers
    }

    /// Counts the keys that reads found.
    #[must_use]
    pub fn hits(&self) -> u64 {
        self.hits
    }

    /// Counts the keys that reads did not find.
    #[must_use]
    pub fn misses(&self) -> u64 {
        self.misses
    }

    /// Counts the operations of the workload that were skipped because too many waited.
    #[must_use]
    pub fn skipped(&self) -> u64 {
        self.skipped
    }

    /// Returns the session that must expire before this paused client resumes.
    #[must_use]
    pub fn paused_until(&self) -> Option<SessionId> {
        self.paused.as_ref().map(|paused| paused.until)
    }

    /// Tells whether the action `rest_client` holds back its requests.
    #[must_use]
    pub fn is_resting(&self) -> bool {
        self.deferred.is_some()
    }

    #[must_use]
    pub fn has_workload(&self) -> bool {
        self.workload.is_some()
    }
}

#[cfg(test)]
mod tests;
