//! The connections of Redis clients to one server: commands in; replies, requests and closings out.
//!
//! A client may send many commands before it reads a reply. They take effect in their order,
//! whatever happens to the cluster meanwhile: a connection sends the cluster one *submission* (a
//! group of reads or writes) at a time, and the commands that arrive before its answer form the
//! next one. [`Batcher`] combines the submissions of all connections into requests.
//!
//! It knows nothing of sockets, passwords or statistics: those belong to a [`ConnectionHost`].
//! Start with `connection.rs` (the order of commands and replies), then `commands.rs` and
//! `pipeline.rs`.

mod commands;
mod connection;
mod exec;
mod host;
mod modes;
mod pause_recovery;
mod pending_command;
mod pipeline;
mod read_attempts;
mod sentinel;
#[cfg(test)]
mod tests;
mod tracking;
mod transaction;
mod waiting;

pub use host::{
    Caller, Closing, CommandNumber, ConnectionHost, ConnectionId, ConnectionOutput,
    ConnectionState, Finished, Handled, Sent,
};
pub use pending_command::transaction_undone;
pub use pipeline::OVERLOADED;
pub use sentinel::{Announcement, GIVES_UP_LEADER_AFTER};
pub use tracking::TrackingStats;

use crate::front_end::batcher::Origin;
use crate::front_end::blocking::{WaitTicket, Waits};
use crate::front_end::subscribers::{SubscriberTicket, Subscribers};
use crate::{Answered, Asked, Batcher, CallError, Client, Config, Event};
use bytes::Bytes;
use connection::Connection;
use flotilla_cache::{ClusterSettings, Notice, Scripts};
use flotilla_raft::Standing;
use flotilla_redis::{Error, Value};
use flotilla_replica::monitoring::{ClientWrites, Health};
use flotilla_replica::{ClientId, Consistency, LONG_STEP, Outcome, Replica, Request, Response};
use flotilla_types::{Duration, Index, Instant, Level, NodeId, Rng};
use pause_recovery::Unread;
use pending_command::awaits_raise;
use sentinel::Sentinel;
use std::collections::{BTreeMap, BTreeSet};
use tracking::{Arrived, Tracking};
use waiting::may_subscribe;

/// How many requests may be in flight. Submissions that come meanwhile form the next ones.
const WINDOW: u64 = 16;

/// How often to check whether this server still follows the log.
const REVIEW_INTERVAL: Duration = Duration::millis(500);

/// How one server's connections ask the cluster.
#[derive(Clone, Debug)]
pub struct ConnectionsConfig {
    pub server: NodeId,
    /// This server's client id in requests, by which answers are routed back.
    pub client: ClientId,
    /// How many servers there are at first.
    pub servers: u32,
    /// The cache's limits, until the replica reports others.
    pub limits: flotilla_cache::Config,
    pub reads: Consistency,
    /// After this time, a command gets CLUSTERDOWN or UNCERTAIN. Long steps extend it.
    pub request_timeout: Duration,
    /// The master's name, which clients of Sentinel ask for.
    pub master_name: String,
    /// Whether the host forwards requests over connections such as TCP's: it duplicates none, and
    /// it calls [`Connections::on_disconnected`] if it may have lost a request or an answer. Only
    /// then can an overloaded leader be told from a lost request.
    pub has_reliable_links: bool,
    /// Whether the host supports CLIENT TRACKING. It must then make the replica report its changed
    /// keys whenever [`Connections::advance`] leaves a client that tracks.
    pub has_tracking: bool,
}

impl ConnectionsConfig {
    #[must_use]
    pub fn new(server: NodeId, servers: u32, limits: flotilla_cache::Config) -> ConnectionsConfig {
        ConnectionsConfig {
            server,
            client: ClientId(server.0),
            servers,
            limits,
            reads: Consistency::Quorum,
            request_timeout: ConnectionsConfig::REQUEST_TIMEOUT,
            master_name: ConnectionsConfig::MASTER_NAME.into(),
            has_reliable_links: false,
            has_tracking: false,
        }
    }

    pub const REQUEST_TIMEOUT: Duration = Duration::secs(4);
    pub const MASTER_NAME: &str = "flotilla";

    fn client_config(&self) -> Config {
        Config {
            window: self.limits.answers.min(WINDOW) as u32,
            timeout: Duration::secs(1),
            deadline: self.request_timeout,
            backoff_min: Duration::millis(5),
            backoff_max: Duration::millis(100),
            keep_alive: Duration(self.limits.session_timeout.0 / 3),
        }
    }
}

/// All connections of Redis clients to one server. The host passes in what has happened, calls
/// [`Connections::advance`], and takes the requests and the output.
#[derive(Clone, Debug)]
pub struct Connections<H> {
    by_id: BTreeMap<ConnectionId, Box<Connection<H>>>,
    shared: Shared,
    /// The connections that have changed, and need to be advanced.
    touched: Vec<ConnectionId>,
    output: Vec<ConnectionOutput>,
    server: NodeId,
    leader: Option<NodeId>,
    next_review: Instant,
    /// While this is set, no blocking pop is sent: its reply might never reach the client.
    is_shutting_down: bool,
    has_neighbors: bool,
    applies_nothing: bool,
}

/// What all connections use.
#[derive(Clone, Debug)]
struct Shared {
    batcher: Batcher<Waiter>,
    waits: Waits<ConnectionId>,
    subscribers: Subscribers<ConnectionId>,
    sentinel: Sentinel,
    tracking: Tracking,
    /// When WAIT asks again.
    timers: BTreeSet<(Instant, ConnectionId)>,
    /// The connections whose blocking command may still take something, although their input has
    /// ended.
    last_tries: BTreeSet<ConnectionId>,
    /// The sockets that the host must read after the process has stood still (`pause_recovery.rs`).
    unread: Unread,
    rng: Rng,
    now: Instant,
    /// The level by which commands are judged: the cluster's, but at least [`Level::OLDEST`].
    /// Until this server has applied an entry, it assumes the newest.
    level: Level,
    /// The last entry that this server has applied.
    applied: Index,
    /// The level of the applied state, whose commands all servers can read.
    applied_level: Level,
    /// The cluster's settings, as this server has applied them.
    limits: ClusterSettings,
    /// The cached scripts. They only tell which commands to try as reads, so they may be outdated.
    scripts: Scripts,
    voters: usize,
    /// The replica has shut down, so the connections are about to close.
    has_stopped: bool,
}

/// Who gets the answer to a submission.
#[derive(Clone, Debug)]
enum Waiter {
    Connection(ConnectionId),
    Wait(Box<WaitTicket>),
    Subscriber(Box<SubscriberTicket>),
    /// The probe of `tracking/freshness.rs`.
    Freshness,
    /// A read that only makes this server catch up.
    CatchUp,
}

impl Shared {
    /// Tells whether a transaction that only reads is tried outside the log. With stale reads it is
    /// not, because a transaction is always linearizable.
    fn reads_transactions(&self) -> bool {
        !self.batcher.has_stale_reads()
    }

    /// Returns the reply to a command for which the cluster gave no answer.
    fn failure(&self, error: CallError) -> Error {
        if self.batcher.awaits_raise() && !error.is_uncertain() {
            return awaits_raise();
        }
        error.into()
    }

    /// Queues a submission whose deadline counts from `since`. Even a stale read sees the entry
    /// `after`.
    fn ask(&mut self, since: Instant, after: Index, asked: Asked, waiter: Waiter) {
        let (connection, is_for_command) = match waiter {
            Waiter::Connection(id) => (Some(id), true),
            Waiter::Wait(_) => (None, true),
            Waiter::Subscriber(_) | Waiter::Freshness | Waiter::CatchUp => (None, false),
        };
        let origin = Origin {
            waiter,
            connection,
            after,
            since,
        };

        // Every command waits for this server's earlier subscriptions, except a stale read, which
        // promises no order and must work without a leader.
        let is_stale = matches!(asked, Asked::Read(_)) && self.batcher.has_stale_reads();
        match self.subscribers.last_uncommitted() {
            Some(change) if is_for_command && !is_stale => self.batcher.hold(change, origin, asked),
            _ => self.batcher.ask_for(origin, asked),
        }
    }
}

/// What clients do.
impl<H: ConnectionHost> Connections<H> {
    /// Starts without any connection. Each run of a server needs another `rng`, so that no answer
    /// to an earlier run counts for it.
    #[must_use]
    pub fn new(config: &ConnectionsConfig, mut rng: Rng) -> Connections<H> {
        let client_rng = Rng::new(rng.below(u64::MAX));
        // Number the requests from a random start, so that they differ from an earlier run's. The
        // range leaves room to count on below 2^53, where even JavaScript's numbers are exact.
        let client = Client::new(
            config.client,
            config.client_config(),
            config.servers,
            client_rng,
        )
        .with_first_request(rng.between(1 << 32, 1 << 52));
        let batcher = Batcher::new(client, config.limits.clone(), config.reads)
            .as_in_server(config.has_reliable_links);

        Connections {
            by_id: BTreeMap::new(),
            shared: Shared {
                batcher,
                waits: Waits::default(),
                subscribers: Subscribers::new(config.server),
                sentinel: Sentinel::new(config),
                tracking: Tracking::new(config),
                timers: BTreeSet::new(),
                last_tries: BTreeSet::new(),
                unread: Unread::default(),
                rng,
                now: Instant::ZERO,
                level: Level::NEWEST,
                limits: config.limits.clone().into(),
                scripts: Scripts::default(),
                voters: config.servers as usize,
                applied: Index::ZERO,
                applied_level: flotilla_cache::UNFOUNDED,
                has_stopped: false,
            },
            touched: Vec::new(),
            output: Vec::new(),
            server: config.server,
            leader: None,
            next_review: Instant::ZERO,
            is_shutting_down: false,
            has_neighbors: false,
            applies_nothing: false,
        }
    }

    /// Adds a connection, whose `id` must not have been used before.
    pub fn open(&mut self, id: ConnectionId, host: H) {
        self.by_id.insert(id, Connection::new(id, host).into());
        self.shared.tracking.open.insert(id);
        self.hold_if_from_backlog(id);
    }

    /// Queues a connection's commands, each of at least one word. The host bounds how many of them
    /// are without a reply.
    pub fn receive(&mut self, id: ConnectionId, commands: Vec<Vec<Bytes>>) {
        // A subscription must begin before the commands that arrive after it, even if their
        // connections are touched already.
        if commands.iter().any(|words| may_subscribe(&words[0])) {
            self.touched.insert(0, id);
        }
        self.change(id, |connection, _| {
            connection.received.extend(commands.into_iter().map(Ok));
        });
    }

    /// Reports a protocol error after the commands so far. The error is the last reply.
    pub fn receive_invalid(&mut self, id: ConnectionId, error: Error) {
        self.change(id, |connection, _| {
            connection.received.push_back(Err(error))
        });
    }

    /// Reports that the client has closed its sending side, and may be gone. Its commands still
    /// run, but none blocks.
    pub fn end_input(&mut self, id: ConnectionId) {
        self.change(id, Connection::end_input);
    }

    /// Removes a connection that the host has closed. Commands that have not begun never will.
    pub fn remove(&mut self, id: ConnectionId) {
        if let Some(mut connection) = self.by_id.remove(&id) {
            self.shared.tracking.open.remove(&id);
            connection.leave(&mut self.shared);
        }
    }

    /// Passes in the host's reply to a command that it [handles later](Handled::Later).
    pub fn reply(&mut self, command: CommandNumber, reply: &Value) {
        self.change(command.connection, |connection, shared| {
            connection.on_host_reply(command.number, reply, shared);
        });
    }

    /// Sends a message that is no reply, such as a line of MONITOR. It follows the replies to all
    /// commands that have begun.
    pub fn push(&mut self, id: ConnectionId, encoded: Bytes) {
        self.change(id, |connection, shared| {
            connection.push(encoded, shared.now)
        });
    }

    /// Closes a connection for CLIENT KILL.
    pub fn kill(&mut self, id: ConnectionId) {
        self.change(id, |connection, shared| {
            connection.close(Closing::Killed, shared)
        });
    }

    pub fn host_mut(&mut self, id: ConnectionId) -> Option<&mut H> {
        Some(&mut self.by_id.get_mut(&id)?.host)
    }

    /// Applies `change` to a connection, if that still exists, and marks it to be advanced.
    fn change(&mut self, id: ConnectionId, change: impl FnOnce(&mut Connection<H>, &mut Shared)) {
        if let Some(connection) = self.by_id.get_mut(&id) {
            change(connection, &mut self.shared);
            if !connection.is_touched {
                connection.is_touched = true;
                self.touched.push(id);
            }
        }
    }
}

/// What the cluster does.
impl<H: ConnectionHost> Connections<H> {
    /// Takes over the replica's state. Call it after each step, with [its
    /// notices](Replica::take_notices).
    pub fn follow(&mut self, now: Instant, replica: &Replica, notices: &[Notice]) {
        let leader = replica.raft().leader();
        let has_leader_changed = self.leader != leader;
        self.leader = leader;
        if has_leader_changed || leader.is_none() {
            self.end_last_tries();
        }

        // This comes first, while the writes that the notices concern are still in flight.
        for notice in notices {
            self.invalidate_for(notice, replica.applied().index);
        }

        let shared = &mut self.shared;
        let cache = replica.cache();
        let session = shared.batcher.client().session();
        for notice in notices {
            shared.waits.on_notice(notice, cache);
            shared.subscribers.on_notice(notice, session, cache);
        }

        shared.batcher.follow(now, replica);

        // Until it has applied an entry, a server doesn't know the level, and assumes the newest.
        // The cluster refuses what is too new for it.
        if replica.applied().index > Index::ZERO {
            shared.level = replica.level().max(Level::OLDEST);
        }
        shared.subscribers.level = shared.level;
        shared.limits = cache.settings();
        shared.voters = replica.raft().membership().voters.len();
        // Comparing sizes is cheap. It may miss a change, which is harmless for a mere hint.
        if shared.scripts.bytes() != cache.scripts().bytes() {
            shared.scripts = cache.scripts().clone();
        }
        shared.applied = replica.applied().index;
        shared.applied_level = cache.level();
        shared.tracking.held.timeout = replica.config().raft.election_timeout_min;
        shared.has_stopped = replica.has_shut_down();
    }

    /// Returns the answers that [`Connections::follow`] would take from this replica's session
    /// table.
    #[must_use]
    pub fn local_answers(&self, replica: &Replica) -> Vec<Response> {
        self.shared.batcher.local_answers(replica)
    }

    /// See [`Client::is_snapshot_reply_index`](crate::Client::is_snapshot_reply_index).
    #[must_use]
    pub fn is_snapshot_reply_index(&self, index: Index) -> bool {
        self.shared.batcher.client().is_snapshot_reply_index(index)
    }

    pub fn on_response(&mut self, now: Instant, from: NodeId, response: Response) {
        if response.outcome == (Outcome::NotLeader { leader: None }) {
            self.end_last_tries();
        }
        self.shared.sentinel.on_response(from);
        self.shared.batcher.on_response(now, from, response);
    }

    /// See [`Batcher::on_unreachable`].
    pub fn on_unreachable(&mut self, now: Instant, server: NodeId, request: &Request) {
        self.end_last_tries();
        self.shared.sentinel.on_unreachable(server);
        self.shared.batcher.on_unreachable(now, server, request);
    }

    /// See [`Client::on_disconnected`].
    pub fn on_disconnected(&mut self, now: Instant, server: NodeId) {
        self.shared.batcher.on_disconnected(now, server);
    }

    /// Reports a step of this server's replica, before the next [`Connections::advance`]. A long
    /// one extends the deadlines of the commands that have waited for it.
    pub fn on_step(&mut self, began: Instant, ended: Instant) {
        self.shared.batcher.deadlines_mut().on_step(began, ended);
    }

    /// Reports that another server has said that it is [in a long
    /// step](flotilla_replica::Relayed::is_in_long_step).
    pub fn on_long_step_of_peer(&mut self, now: Instant) {
        self.on_step(now - LONG_STEP, now);
    }

    /// Begins the shutdown: subscribers are closed, and blocking commands take nothing more.
    pub fn shut_down(&mut self) {
        self.is_shutting_down = true;
        let session = self.shared.batcher.client().session();
        self.shared.subscribers.shut_down(session);
    }

    /// Sets whether other `Connections` follow the same replica. Their subscriptions look like
    /// those of an earlier run, so this one then cleans up no subscriptions, and leftovers end when
    /// their sessions expire.
    pub fn set_neighbors(&mut self, has_neighbors: bool) {
        self.has_neighbors = has_neighbors;
    }

    /// Notes whether the server has stopped applying entries. Call it after each update of
    /// `health`.
    pub fn follow_health(&mut self, health: &Health) {
        self.applies_nothing = health.applies_nothing();
    }

    #[must_use]
    pub fn client_writes(&self) -> ClientWrites {
        self.shared.batcher.client_writes()
    }

    /// Handles timers and answers, begins the commands that can run, and builds requests.
    pub fn advance(&mut self, now: Instant, replica: &Replica) {
        self.shared.now = now;
        self.on_time(replica);
        self.advance_sentinel(replica);

        loop {
            self.dispatch_answers();
            self.give_up_late_reads();
            self.release_held();
            self.invalidate_expired(replica);
            self.check_freshness();
            self.advance_touched();
            self.advance_tracking();
            self.advance_waiting(replica);
            if self.touched.is_empty() {
                // Send only when no connection can advance, so that all submissions share requests.
                self.shared.batcher.send(now);
                if !self.shared.batcher.has_answers() {
                    debug_assert!(
                        !(self.are_idle() && self.shared.waits.has_only_claims())
                            || self.shared.unread.holds_waits(),
                        "a claim has outlasted its attempt"
                    );
                    return;
                }
            }
        }
    }

    /// Returns when the host must call [`Connections::advance`] at the latest.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        let shared = &self.shared;
        let anyone_waits = !shared.waits.is_empty() || !shared.subscribers.is_empty();
        let wait_deadline = if shared.unread.holds_waits() {
            None
        } else {
            shared.waits.deadline()
        };

        let deadlines = [
            shared.batcher.deadline(),
            shared.subscribers.deadline(shared.batcher.deadlines()),
            wait_deadline,
            shared.sentinel.deadline(),
            shared.tracking.deadline(),
            shared.timers.first().map(|(at, _)| *at),
            anyone_waits.then_some(self.next_review),
        ];
        deadlines.into_iter().flatten().min()
    }

    /// Takes the requests to send, each with its server.
    pub fn take_requests(&mut self) -> Vec<(NodeId, Request)> {
        // After the process has stood still, an old answer may have queued a retry of a call that
        // has since timed out. Drop such retries, because the client may have moved on.
        if self.shared.unread.may_have_expired_requests {
            self.shared.unread.may_have_expired_requests = false;
            self.shared.batcher.drop_expired_requests();
        }
        self.shared.batcher.take_requests()
    }

    pub fn take_output(&mut self) -> Vec<ConnectionOutput> {
        self.shared.batcher.reply_budget.clear();
        std::mem::take(&mut self.output)
    }

    /// Pauses reads whenever the replies that the host has not [taken](Connections::take_output)
    /// exceed `bytes`.
    pub fn set_reply_room(&mut self, bytes: u64) {
        self.shared.batcher.reply_budget.set(bytes);
    }

    /// See [`Batcher::take_events`].
    pub fn take_events(&mut self) -> Vec<Event> {
        self.shared.batcher.take_events()
    }

    /// Tells whether the cluster has answered all submissions.
    #[must_use]
    pub fn are_idle(&self) -> bool {
        self.shared.batcher.are_idle()
    }

    /// Returns the client that asks for all connections.
    #[must_use]
    pub fn client(&self) -> &Client {
        self.shared.batcher.client()
    }
}

impl<H: ConnectionHost> Connections<H> {
    /// Ends the blocking commands of clients that have closed their sending side. Such a client may
    /// be gone, so its pop must not wait for a leader.
    fn end_last_tries(&mut self) {
        while let Some(id) = self.shared.last_tries.pop_first() {
            self.change(id, Connection::end_wait);
        }
    }

    fn on_time(&mut self, replica: &Replica) {
        let now = self.shared.now;
        if self.shared.batcher.deadline().is_some_and(|due| due <= now) {
            self.shared.batcher.on_deadline(now);
        }
        while let Some((_, id)) = self.shared.timers.first().filter(|(at, _)| *at <= now) {
            let id = *id;
            self.shared.timers.pop_first();
            self.change(id, |connection, _| connection.awaits_poll_timer = false);
        }
        if self.next_review <= now {
            self.next_review = now + REVIEW_INTERVAL;
            self.review(replica);
        }
    }

    /// Ends all waits and subscriptions if this server no longer follows the log. Otherwise it ends
    /// the subscriptions that earlier runs and removed servers have left.
    fn review(&mut self, replica: &Replica) {
        let shared = &mut self.shared;
        let cache = replica.cache();
        let metrics = replica.metrics(shared.now);
        shared
            .waits
            .set_servers(replica.raft().membership().members().len());

        // After this time, the cluster has ended this server's session and its subscriptions.
        let timeout = cache.config().session_timeout;
        let is_cut_off = metrics.standing == Standing::NonMember
            || self.applies_nothing
            || metrics.leaderless_for.is_some_and(|time| time > timeout);
        if is_cut_off {
            shared.waits.cut_off();
            return shared.subscribers.cut_off();
        }

        if self.has_neighbors {
            return;
        }
        let was_removed = |node| {
            metrics.leader == Some(self.server)
                && replica.raft().membership().standing(node) == Standing::NonMember
        };
        let session = shared.batcher.client().session();
        shared
            .subscribers
            .end_former(session, cache.subscriptions(), was_removed);
    }

    fn dispatch_answers(&mut self) {
        for answered in self.shared.batcher.take_answers() {
            let Answered {
                waiter,
                answers,
                index,
                is_overloaded,
                position,
            } = answered;
            match waiter {
                Waiter::Connection(id) if is_overloaded => self.change(id, Connection::on_overload),
                Waiter::Connection(id) => {
                    let arrived = Arrived {
                        answers,
                        index,
                        position,
                    };
                    self.change(id, |connection, shared| {
                        connection.on_arrived(arrived, shared)
                    });
                }
                Waiter::Wait(ticket) if is_overloaded => {
                    self.shared
                        .waits
                        .on_refused(*ticket, Error(OVERLOADED.into()));
                }
                Waiter::Wait(ticket) => {
                    self.track_attempt(&ticket, position);
                    self.shared.waits.on_answer(*ticket, answers, index);
                }
                Waiter::Subscriber(ticket) => self.shared.subscribers.on_answer(*ticket, &answers),
                Waiter::Freshness => self.shared.tracking.freshness.on_answer(index),
                Waiter::CatchUp => {}
            }
        }
    }

    fn advance_touched(&mut self) {
        for id in self.touched.drain(..) {
            if let Some(connection) = self.by_id.get_mut(&id) {
                connection.is_touched = false;
                self.output.extend(connection.advance(&mut self.shared));
            }
        }
    }

    /// Advances blocking commands and subscriptions, and forwards their results and submissions.
    fn advance_waiting(&mut self, replica: &Replica) {
        let shared = &mut self.shared;
        if !shared.unread.holds_waits() {
            let applied = replica.applied().index;
            shared.waits.advance(shared.now, replica.cache(), applied);
        }

        let deadlines = shared.batcher.deadlines();
        shared.subscribers.close_late(shared.now, deadlines);

        for (id, answers, index) in self.shared.waits.take_ended() {
            self.change(id, |connection, shared| {
                connection.on_wait_ended(answers, index, shared)
            });
        }
        for (id, delivery) in self.shared.subscribers.take_deliveries() {
            self.change(id, |connection, shared| {
                connection.on_delivery(delivery, shared)
            });
        }

        let shared = &mut self.shared;
        let first_uncommitted = shared.subscribers.first_uncommitted();
        shared.batcher.release(first_uncommitted);
        for submission in shared.waits.take_submissions() {
            if !self.is_shutting_down {
                let waiter = Waiter::Wait(submission.ticket.into());
                shared.ask(shared.now, submission.after, submission.asked, waiter);
            }
        }
        for mut ticket in shared.subscribers.take_submissions() {
            let since = *ticket.since.get_or_insert(shared.now);
            let asked = ticket.asked();
            shared.ask(since, Index::ZERO, asked, Waiter::Subscriber(ticket.into()));
        }
    }
}
