//! Batches the reads and writes of one server's connections into requests to the cluster.
//! A *submission* is a group of reads or writes from one connection.
//!
//! One [`Client`] serves them all, with one session. Submissions that arrive together become one
//! request: writes form a series in one entry of the log, and reads one read of many
//! commands. So a thousand connections cost the cluster little more than one. If they write more
//! than it can commit, they wait here: see `admission.rs`.

mod admission;
mod cost;
mod held;
mod lane;
mod reads;
mod reply_budget;
mod windowed_max;
mod write_coalescing;
mod writes;

pub use reads::ReadKind;

use crate::deadlines::Deadlines;
use crate::{CallError, CallId, CallResult, Client, ConnectionId, Event, Output, Reply};
use admission::{Load, WriteWindow};
use flotilla_cache::{Answer, Config, Operation, Query};
use flotilla_replica::monitoring::ClientWrites;
use flotilla_replica::{Consistency, Outcome, Replica, Request, Response};
use flotilla_types::{Duration, Index, Instant, Level, NodeId, SmallMap, earlier};
use held::Held;
use lane::Lane;
use reply_budget::ReplyBudget;
use std::collections::VecDeque;

/// The most operations in one entry, and keys in one read, so that no step takes long.
const MAX_COMBINED: usize = 100;

/// The most bytes of operations in one entry.
const MAX_SERIES_BYTES: u64 = 512 << 10;

/// The cluster stores an answer until a later write acknowledges it. After an answer of this size,
/// such a write is sent within `ACKNOWLEDGE_AFTER`.
const LARGE_ANSWER_BYTES: u64 = 4 << 10;
const ACKNOWLEDGE_AFTER: Duration = Duration::millis(500);

const NOT_SENT: CallError = CallError::DeadlineExceeded {
    may_have_been_applied: false,
};

/// What a connection asks at once. It is not empty, and reads are of one [`ReadKind`]. A
/// [`Query::Redis`] with one command gets an [`Answer::Reply`], or `Found::Replies` if its reply
/// is in pieces. One with several gets an [`Answer::Batch`] of such answers, which are all from one
/// entry and may end early.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(alias = "request")]
pub enum Asked {
    Write(Vec<Operation>),
    Read(Vec<Query>),
}

/// The answers to the first operations or queries, maybe to none. The rest was not executed: ask
/// again.
pub type Answers = Result<Vec<Answer>, CallError>;

#[derive(Clone, Debug)]
pub struct Answered<W> {
    pub waiter: W,
    pub answers: Answers,
    /// The entry of the writes, or the last one that the reads saw. 0 if there is none.
    pub index: Index,
    /// The writes were not applied, because the cluster is overloaded.
    pub(crate) is_overloaded: bool,
    /// The position of the first write in the series of its entry.
    pub(crate) position: usize,
}

/// The queued submissions and the requests in flight. `W` identifies who waits for an answer.
#[derive(Clone, Debug)]
#[doc(alias = "request batcher")]
pub struct Batcher<W> {
    client: Client,
    consistency: Consistency,
    /// The cache's limits, as far as this server knows. They may be outdated, so a write that seems
    /// too large is checked against the cluster's own limits.
    limits: Config,
    /// The limits that this server's replica had at the last call of `follow`.
    replica_limits: Config,
    /// The level that this server has reached, but at least [`Level::OLDEST`].
    level: Level,
    /// See [`Batcher::awaits_raise`].
    awaits_raise: bool,
    leader: Option<NodeId>,
    /// This server, and the last entry that it has applied.
    local_replica: Option<(NodeId, Index)>,
    /// The submissions that wait for subscriptions, in the order of their arrival.
    held: VecDeque<Held<W>>,
    /// The queued writes, by their [`Lane`]. Without a window, all count as small. Like the other
    /// queues below, each is in the order of its submissions' deadlines.
    writes: [VecDeque<Submission<Operation, W>>; Lane::ALL.len()],
    /// The limit on writes in flight. It exists only over reliable links, where latency tells the
    /// load.
    window: Option<WriteWindow>,
    /// Writes that seem to exceed a limit.
    too_large: VecDeque<Submission<Operation, W>>,
    reads: SmallMap<ReadKind, VecDeque<Submission<Query, W>>>,
    in_flight: SmallMap<CallId, InFlight<W>>,
    /// The most operations in a series. It is lowered when the cluster has executed only a part of
    /// a series, because sending the rest twice wastes bandwidth.
    series_length: usize,
    /// See [`LARGE_ANSWER_BYTES`].
    acknowledge_at: Option<Instant>,
    pub(crate) reply_budget: ReplyBudget,
    /// How many answers to writes have come from either source, including late ones.
    answered_writes: u64,
    /// See [`ClientWrites::shed`].
    shed_writes: u64,
    /// See [`ClientWrites::uncertain`].
    uncertain_writes: u64,
    output: Output,
    events: Vec<Event>,
    answers: Vec<Answered<W>>,
}

/// Where a submission comes from.
#[derive(Clone, Debug)]
pub(crate) struct Origin<W> {
    pub(crate) waiter: W,
    /// The write window tells the costs of this connection from others'.
    pub(crate) connection: Option<ConnectionId>,
    /// The entry of the connection's latest write. Even a stale read sees it.
    pub(crate) after: Index,
    /// The moment from which its [deadline](Deadlines) counts.
    pub(crate) since: Instant,
}

/// A queued submission. Its other fields are those of [`Origin`].
#[derive(Clone, Debug)]
struct Submission<T, W> {
    parts: Vec<T>,
    since: Instant,
    after: Index,
    connection: Option<ConnectionId>,
    waiter: W,
}

impl<T, W> Submission<T, W> {
    fn new(origin: Origin<W>, parts: Vec<T>) -> Submission<T, W> {
        Submission {
            parts,
            since: origin.since,
            after: origin.after,
            connection: origin.connection,
            waiter: origin.waiter,
        }
    }

    /// Adds the submission to a queue. One that has waited elsewhere goes before younger ones.
    fn join(self, queue: &mut VecDeque<Submission<T, W>>) {
        if queue.back().is_none_or(|last| last.since <= self.since) {
            return queue.push_back(self);
        }
        let position = queue.partition_point(|other| other.since <= self.since);
        queue.insert(position, self);
    }
}

#[derive(Clone, Debug)]
enum InFlight<W> {
    Writes(Writers<W>),
    Reads(Vec<Submission<Query, W>>),
    /// A read of the limits, for these writes.
    Limits(Vec<Submission<Operation, W>>),
}

/// Who waits for a request with writes.
#[derive(Clone, Debug)]
struct Writers<W> {
    /// Each waiter, after the number of operations that belong to it.
    waiters: Vec<(usize, W)>,
    is_series: bool,
}

impl<W> Batcher<W> {
    /// Wraps `client`, whose deadline also limits how long a submission stays queued.
    #[must_use]
    pub fn new(client: Client, limits: Config, consistency: Consistency) -> Batcher<W> {
        Batcher {
            client,
            consistency,
            replica_limits: limits.clone(),
            limits,
            level: Level::OLDEST,
            awaits_raise: false,
            leader: None,
            local_replica: None,
            held: VecDeque::new(),
            writes: Default::default(),
            window: None,
            too_large: VecDeque::new(),
            reads: SmallMap::new(),
            in_flight: SmallMap::new(),
            series_length: MAX_COMBINED,
            acknowledge_at: None,
            reply_budget: ReplyBudget::default(),
            answered_writes: 0,
            shed_writes: 0,
            uncertain_writes: 0,
            output: Output::default(),
            events: Vec::new(),
            answers: Vec::new(),
        }
    }

    /// Selects the behavior of a server. See
    /// [`ConnectionsConfig::has_reliable_links`](crate::ConnectionsConfig::has_reliable_links).
    #[must_use]
    pub fn as_in_server(mut self, has_reliable_links: bool) -> Batcher<W> {
        self.client.doubt_refusals();
        if has_reliable_links {
            self.client.trust_connections();
            self.window = Some(WriteWindow::new(self.client.config()));
        }
        self
    }

    /// Queues a submission.
    pub fn ask(&mut self, now: Instant, asked: Asked, waiter: W) {
        let origin = Origin {
            waiter,
            connection: None,
            after: Index::ZERO,
            since: now,
        };
        self.ask_for(origin, asked);
    }

    /// Like [`Batcher::ask`], for a submission that may have waited already.
    pub(crate) fn ask_for(&mut self, origin: Origin<W>, asked: Asked) {
        match asked {
            Asked::Write(parts) => self.ask_writes(Submission::new(origin, parts)),
            Asked::Read(parts) => self.ask_reads(Submission::new(origin, parts)),
        }
    }

    /// Learns the level, the limits and the leader from this server's replica, after each of its
    /// steps, and completes the forwarded writes that it has applied. Open requests move to a new
    /// leader at once, because the former one may be paused or cut off, and never redirect them.
    pub fn follow(&mut self, now: Instant, replica: &Replica) {
        let applied = replica.applied().index;
        self.local_replica = Some((replica.id(), applied));

        self.follow_level(replica.level(), applied);
        if replica.level() >= Level::OLDEST {
            self.client.read_at(now, replica);
        }

        let newest = replica
            .raft()
            .membership()
            .voters
            .last()
            .copied()
            .max(replica.raft().leader());
        if let Some(server) = newest {
            self.client.add_server(server);
        }

        let limits = replica.cache().config();
        if *limits != self.replica_limits {
            if limits.session_timeout != self.replica_limits.session_timeout {
                self.client
                    .set_keep_alive(Duration(limits.session_timeout.0 / 3));
            }
            self.limits = limits.clone();
            self.replica_limits = limits.clone();
        }

        self.client.set_leader(replica.raft().leader());
        let local_answers = self.local_answers(replica);
        if !local_answers.is_empty() {
            self.client.note_snapshot_answers(replica.cache());
        }
        for response in local_answers {
            self.answered_writes += 1;
            self.client.on_local_answer(now, response, &mut self.output);
            self.take_client_events(now);
        }

        if let Some(leader) = replica.raft().leader()
            && self.leader != Some(leader)
        {
            self.leader = Some(leader);
            self.window
                .iter_mut()
                .for_each(WriteWindow::forget_abandoned);
            self.client.on_leader(now, leader, &mut self.output);
            self.take_client_events(now);
        }
    }

    /// Notes this server's level. Until it has applied an entry, as in a new cluster, that says
    /// nothing about the cluster's.
    pub(crate) fn follow_level(&mut self, level: Level, applied: Index) {
        self.level = level.max(Level::OLDEST);
        self.awaits_raise = level < Level::OLDEST && applied > Index::ZERO;
    }

    /// Returns the answers that [`Batcher::follow`] takes from this replica.
    pub(crate) fn local_answers(&self, replica: &Replica) -> Vec<Response> {
        if !may_answer_locally(replica) {
            return Vec::new();
        }
        self.client.answers_in(replica.cache())
    }

    pub(crate) fn has_stale_reads(&self) -> bool {
        self.consistency == Consistency::Stale
    }

    fn max_combined(&self) -> usize {
        MAX_COMBINED.min(self.limits.batch_operations as usize)
    }

    /// Tells whether this server's data is still below [`Level::OLDEST`]. No submission is sent
    /// meanwhile, because the rules of that level would answer it.
    pub(crate) fn awaits_raise(&self) -> bool {
        self.awaits_raise
    }

    /// Sends the submissions that have arrived, as far as the client's window allows.
    pub fn send(&mut self, now: Instant) {
        self.reply_budget.held_at = None;
        if let Some(window) = &mut self.window {
            window.advance(now);
        }
        self.change_lanes();
        // A submission may have used up its time before it was queued.
        if self.gives_up_at().is_some_and(|at| at <= now) {
            self.refuse_late_submissions(now);
        }

        while self.client.has_room() && !self.awaits_raise {
            let has_sent = self.send_limits(now) || self.send_oldest(now);
            if !has_sent {
                break;
            }
            self.take_client_events(now);
        }
    }

    /// Sends one request, for the kind of submission that has waited longest, so that none starves.
    /// Returns false if none can be sent.
    fn send_oldest(&mut self, now: Instant) -> bool {
        let fronts = self.reads.iter();
        let mut reads = fronts.filter_map(|(kind, queue)| Some((queue.front()?.since, *kind)));
        let read = if self.reply_budget.is_exceeded() {
            self.reply_budget.held_at = reads.next().map(|_| now);
            None
        } else {
            reads.min()
        };

        match (self.next_write(), read) {
            (Some((write_since, _)), Some((since, kind))) if since <= write_since => {
                self.send_reads(now, kind)
            }
            (None, Some((_, kind))) => self.send_reads(now, kind),
            (Some((_, lane)), _) => self.send_writes(now, lane),
            (None, None) => false,
        }
    }

    #[must_use]
    pub fn client_writes(&self) -> ClientWrites {
        ClientWrites {
            are_waiting: self.writers() > 0,
            answered: self.answered_writes,
            shed: self.shed_writes,
            uncertain: self.uncertain_writes,
        }
    }

    pub fn on_response(&mut self, now: Instant, from: NodeId, response: Response) {
        self.answered_writes += u64::from(matches!(response.outcome, Outcome::Applied { .. }));
        if let Some(window) = &mut self.window
            && let Some(call) = window.abandoned(response.id)
        {
            match &response.outcome {
                Outcome::Applied { answer, .. } => window.on_applied(now, call, answer),
                _ => window.on_failed(call),
            }
        }

        self.client
            .on_response(now, from, response, &mut self.output);
        self.take_client_events(now);
    }

    /// Reports that the request was not sent, because there is no connection to that server.
    pub fn on_unreachable(&mut self, now: Instant, server: NodeId, request: &Request) {
        let response = Response {
            client: request.client,
            id: request.id,
            outcome: Outcome::NotLeader { leader: None },
        };
        self.on_response(now, server, response);
    }

    /// See [`Client::on_disconnected`].
    pub fn on_disconnected(&mut self, now: Instant, server: NodeId) {
        if self.leader == Some(server) {
            self.window
                .iter_mut()
                .for_each(WriteWindow::forget_abandoned);
        }
        self.client.on_disconnected(now, server, &mut self.output);
        self.take_client_events(now);
    }

    /// Tells whether no submission is queued or in flight.
    #[must_use]
    pub fn are_idle(&self) -> bool {
        self.in_flight.is_empty() && self.gives_up_at().is_none()
    }

    /// Returns when the first queued submission times out.
    fn gives_up_at(&self) -> Option<Instant> {
        let reads = self
            .reads
            .values()
            .filter_map(|waiting| Some(waiting.front()?.since));
        let others = reads.chain(self.too_large.front().map(|submission| submission.since));
        let oldest = others.chain(self.oldest_held()).min();
        let others = oldest.map(|since| self.client.deadlines.reply_by(since));
        let writes = Lane::ALL.into_iter().filter_map(|lane| {
            let first = self.writes[lane as usize].front()?;
            Some(self.send_by(lane, first.since))
        });
        writes.chain(others).min()
    }

    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        let timers = earlier(self.acknowledge_at, self.reply_budget.held_at);
        earlier(earlier(self.gives_up_at(), timers), self.client.deadline())
    }

    pub fn on_deadline(&mut self, now: Instant) {
        self.client.on_deadline(now, &mut self.output);
        if self.acknowledge_at.is_some_and(|at| at <= now) {
            self.acknowledge_at = None;
            self.send_acknowledgment(now);
        }
        self.take_client_events(now);
        self.refuse_late_submissions(now);
    }

    fn refuse_late_submissions(&mut self, now: Instant) {
        self.refuse_late_writes(now);
        self.refuse_late_held(now);

        let is_late = |since| self.client.deadlines.reply_by(since) <= now;
        let mut late = Vec::new();
        take_late(&mut self.too_large, is_late, &mut late);
        self.reads.retain(|_, waiting| {
            take_late(waiting, is_late, &mut late);
            !waiting.is_empty()
        });
        for waiter in late {
            self.answer(waiter, Err(NOT_SENT), Index::ZERO);
        }
    }

    /// Takes the requests to send, each with its server.
    pub fn take_requests(&mut self) -> Vec<(NodeId, Request)> {
        std::mem::take(&mut self.output.requests)
    }

    pub(crate) fn has_answers(&self) -> bool {
        !self.answers.is_empty()
    }

    pub fn take_answers(&mut self) -> Vec<Answered<W>> {
        std::mem::take(&mut self.answers)
    }

    /// Takes all events of the client except its answers.
    pub fn take_events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.events)
    }

    #[must_use]
    pub fn client(&self) -> &Client {
        &self.client
    }

    pub(crate) fn deadlines_mut(&mut self) -> &mut Deadlines {
        &mut self.client.deadlines
    }

    pub(crate) fn deadlines(&self) -> &Deadlines {
        &self.client.deadlines
    }

    fn answer(&mut self, waiter: W, answers: Answers, index: Index) {
        self.answer_at(0, waiter, answers, index);
    }

    /// Answers a waiter whose first operation has this `position` in its request.
    fn answer_at(&mut self, position: usize, waiter: W, answers: Answers, index: Index) {
        self.reply_budget.add(&answers);
        self.answers.push(Answered {
            waiter,
            answers,
            index,
            is_overloaded: false,
            position,
        });
    }

    /// Passes the client's results to their waiters, and keeps its other events for the host.
    fn take_client_events(&mut self, now: Instant) {
        for event in std::mem::take(&mut self.output.events) {
            self.update_window(now, &event);
            let Event::Answered { call, result } = event else {
                self.events.push(event);
                continue;
            };
            match self.in_flight.remove(&call) {
                Some(InFlight::Writes(writers)) => self.on_write_result(now, writers, result),
                Some(InFlight::Reads(submissions)) => self.on_read_result(submissions, result),
                Some(InFlight::Limits(submissions)) => self.on_limits_result(submissions, result),
                None => {}
            }
        }
    }
}

fn take_late<T, W>(
    waiting: &mut VecDeque<Submission<T, W>>,
    is_late: impl Fn(Instant) -> bool,
    late: &mut Vec<W>,
) {
    while waiting
        .front()
        .is_some_and(|submission| is_late(submission.since))
    {
        late.extend(waiting.pop_front().map(|submission| submission.waiter));
    }
}

fn answers(result: CallResult) -> (Answers, Index) {
    match result {
        Ok(Reply::Applied {
            answer: Answer::Series(all),
            index,
        }) => (Ok(all), index),
        Ok(Reply::Applied { answer, index }) => (Ok(vec![answer]), index),
        Ok(Reply::Found { found, index, .. }) => (Ok(vec![Answer::Found(found)]), index),
        Err(CallError::Refused(refusal)) => (Ok(vec![Answer::Refused(refusal)]), Index::ZERO),
        Err(error) => (Err(error), Index::ZERO),
    }
}

/// Whether a server may answer its clients' writes from its own session table. A leader need not,
/// because it replies in the step that applies a write. The result of a returning follower may
/// differ from the leader's, until the leader has confirmed its history.
#[must_use]
pub fn may_answer_locally(replica: &Replica) -> bool {
    let leads = replica.raft().leader() == Some(replica.id());
    !leads && replica.cache().level() >= Level::OLDEST && replica.is_confirmed()
}
