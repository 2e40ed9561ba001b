//! The server's main loop. It feeds events to the replica, which is the server's logic without any
//! I/O, and carries out the replica's effects. Start reading at `Host::run`.
//!
//! Sockets and the disk have tasks and threads of their own. They send [`Event`]s; only this loop
//! touches the core. Everything that waits becomes one step of the replica.

mod admin;
mod admin_commands;
mod bootstrap;
pub(crate) mod data_dir;
pub mod eviction_model;
pub(crate) mod instrumented_replica;
mod known_members;
pub(crate) mod ports;
pub(crate) mod serve;
mod sockets;

use crate::clients::connected_client::ConnectedClient;
use crate::clients::registry::Registry;
use crate::cluster::announce::SentinelReport;
use crate::cluster::heartbeat_relay::HeartbeatRelay;
use crate::cluster::links::Links;
use crate::cluster::peer::{Frame, MAX_FRAME, Traffic};
use crate::disk::DiskThreads;
use crate::inbox::{Event, Events};
use crate::observability::http::Probes;
use crate::observability::log;
use crate::system::clock::Clock;
use admin::Admin;
use eviction_model::ModelThread;
use flotilla_client::{Connections, fit_response};
use flotilla_raft::Message;
use flotilla_replica::monitoring::Alert;
use flotilla_replica::{
    DiskQueue, Effects, Envelope, Input, Inputs, OperatorCommand, Outcome, Repeatable, Request,
    Response,
};
use flotilla_types::{ClusterId, Duration, Incarnation, Instant, NodeId};
use instrumented_replica::InstrumentedReplica;
use std::pin::pin;
use std::sync::Arc;
use std::time;
use tokio::task::yield_now;
use tokio::time::{Instant as TimerInstant, sleep, sleep_until};
use tracing::warn;

/// Why the loop ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    ShutDown,
    /// The cluster continues without this incarnation.
    Superseded(Incarnation),
    /// The server has no entries yet, and has learned that another number of servers founded the
    /// cluster.
    OtherFounders(u32),
    /// The server's directory was prepared for a new cluster, but this other server has entries.
    ClusterExists(NodeId),
    Failed(String),
}

/// A write to the log that takes longer is logged, and then no other for a while.
const SLOW_WRITE: Duration = Duration::millis(100);
const SLOW_WRITE_PAUSE: Duration = Duration::secs(60);

/// After so many bytes of replies, the sockets get their turn: they send them, and count the rest.
const TURN_REPLY_BYTES: usize = 8 << 20;

/// The sockets also get their turn after steps that have taken this long together.
const TURN_TIME: Duration = Duration::millis(50);

/// The longest sleep of an idle loop. A pause of the process may seem longer by this much.
const LONGEST_SLEEP: Duration = Duration::millis(50);

/// How long a server that has shut down waits for the other ones to answer its clients.
const SHUTDOWN_GRACE: Duration = Duration::secs(1);
/// How long the connections get to write their last replies.
const LAST_REPLIES: time::Duration = time::Duration::from_millis(10);

/// The threads beside those for the disk.
pub struct Threads {
    pub model: ModelThread,
    /// Repeats the latest heartbeats while the loop is busy.
    pub relay: HeartbeatRelay,
    pub probes: Option<Probes>,
}

/// The state of the main loop.
pub struct Host {
    cluster: ClusterId,
    node: NodeId,
    /// Dropped before `core`, so that no heartbeat is repeated while the recorders finish.
    threads: Threads,
    core: InstrumentedReplica,
    clock: Clock,
    disk: DiskThreads,
    clients: Arc<Registry>,
    admin: Admin,
    /// The inputs for the next step of the replica.
    inputs: Inputs,
    connections: Connections<ConnectedClient>,
    /// This server's address for Sentinel clients, as the other servers were last told.
    sentinel: SentinelReport,
    links: Links,
    /// When the loop last checked whether the process had stood still.
    ran_at: Instant,
    /// Once the replica has shut down: when this server ends at the latest.
    ends_by: Option<Instant>,
}

impl Host {
    #[must_use]
    pub fn new(
        cluster: ClusterId,
        core: InstrumentedReplica,
        clock: Clock,
        (disk, threads): (DiskThreads, Threads),
        (mut connections, sentinel): (Connections<ConnectedClient>, SentinelReport),
        clients: Arc<Registry>,
        admin: Admin,
    ) -> Host {
        for (node, known) in &admin.known_members.all {
            connections.announce(NodeId(*node), known.announcement());
        }
        connections.announce(core.replica().id(), sentinel.announcement());

        Host {
            cluster,
            node: core.replica().id(),
            core,
            clock,
            disk,
            threads,
            clients,
            admin,
            inputs: Inputs::default(),
            connections,
            sentinel,
            links: Links::default(),
            ran_at: clock.now(),
            ends_by: None,
        }
    }

    /// Runs until the server is shut down or cannot continue. Returns the disk with all writes, and
    /// the alerts that have not ended.
    pub async fn run(mut self, mut events: Events) -> (End, DiskThreads, Vec<Alert>) {
        self.follow_replica(self.core.now());
        let mut timer = pin!(sleep_until(TimerInstant::now()));
        let mut timer_due = Instant::ZERO;
        loop {
            if let Some(probes) = &self.threads.probes {
                probes.publish(|| self.not_ready());
            }
            self.carry_out();
            if let Some(end) = self.end() {
                sleep(LAST_REPLIES).await;
                return (end, self.disk, self.admin.logged_alerts);
            }

            // Waking too early does no harm, so a running timer is reset only if it would fire
            // late.
            let replica_due = self.core.replica().deadline();
            let due = self.deadline(replica_due);
            if timer.is_elapsed() || due < timer_due {
                timer.as_mut().reset(self.clock.time_of(due).into());
                timer_due = due;
            }
            let was_idle = events.is_empty();
            let count = tokio::select! {
                biased;
                events = events.next() => {
                    let count = events.len();
                    events.into_iter().for_each(|event| self.on_event(event));
                    count
                }
                () = &mut timer => 0,
            };
            let now = self.core.now();
            let is_due = replica_due.is_some_and(|due| due <= now);

            // Lets the sockets deliver more, so that one write to the disk serves many requests.
            // After a wait that brought one event, the sockets were just polled.
            if !was_idle || count != 1 || is_due {
                yield_now().await;
            }
            self.threads.relay.lock().on_turn(self.core.now());
            if is_due {
                // A heartbeat that came during the last step must count before the election timer
                // does.
                events.urgent().for_each(|event| self.on_event(event));
                self.inputs.push(Input::Deadline);
            }
            self.sample_rate(now);
            self.on_report_time();
        }
    }

    /// Returns when the loop must wake at the latest, given the replica's own deadline.
    fn deadline(&self, replica: Option<Instant>) -> Instant {
        if !self.inputs.is_empty(self.core.replica()) {
            return self.core.now();
        }
        let due = replica.into_iter().chain(self.connections.deadline()).min();
        // The relay must see that the loop runs.
        let interval = self.core.replica().config().raft.heartbeat_interval;
        let latest = self.core.now() + interval.min(LONGEST_SLEEP);
        due.map_or(latest, |due| due.min(latest))
    }

    fn sample_rate(&mut self, now: Instant) {
        self.core
            .stats
            .command_rate
            .sample(now, || self.clients.counts.commands_processed());
    }

    /// Returns why the loop must end, if it must.
    fn end(&mut self) -> Option<End> {
        if let Some(end) = self.admin.advance_roll_call(self.core.now()) {
            return Some(end);
        }
        let replica = self.core.replica();
        if let Some(why) = self.admin.lost_directory() {
            return Some(End::Failed(why));
        }
        if let Some(by) = replica.superseded() {
            return Some(End::Superseded(by));
        }
        if let Some(failure) = replica.failure() {
            return Some(End::Failed(self.explain_stop(failure)));
        }
        if let Some(count) = self.admin.other_founders {
            return Some(End::OtherFounders(count));
        }
        if self.disk.have_ended() {
            return Some(End::Failed("a disk I/O thread exited".into()));
        }
        if !replica.has_shut_down() {
            return None;
        }

        let now = self.core.now();
        let ends_by = *self.ends_by.get_or_insert(now + SHUTDOWN_GRACE);
        (self.connections.are_idle() || now >= ends_by).then_some(End::ShutDown)
    }

    fn on_event(&mut self, event: Event) {
        match event {
            Event::Socket(id, news) => self.on_socket(id, news),
            Event::BacklogAccepted => self.connections.on_backlog_accepted(),
            Event::Reply(command, reply) => self.connections.reply(command, &reply),
            Event::Monitored(id, line) => self.connections.push(id, line),
            Event::Killed(id) => self.connections.kill(id),
            Event::Inquiry(inquiry, handle) => self.on_inquiry(inquiry, handle),
            Event::Metrics(answer) => drop(answer.send(self.metrics())),
            Event::Status(answer) => drop(answer.send(self.status_reply())),
            Event::Control(from, message) => self.on_control_message(from, message),
            Event::ReportEnded(from) => self.admin.forget_report(from),
            Event::Written {
                write,
                result,
                took,
            } => {
                if write.queue == DiskQueue::Log {
                    self.note_log_write(took);
                }
                self.inputs.push(match result {
                    Ok(()) => Input::Durable(write),
                    Err(error) => Input::WriteFailed { write, error },
                });
            }
            Event::Connected { to, traffic, link } => {
                self.links.on_connected(to, traffic, link);
                if traffic == Traffic::Messages {
                    self.on_connected(to);
                }
            }
            Event::Response { from, response } => {
                self.connections
                    .on_response(self.core.now(), from, response);
            }
            Event::Disconnected { to, traffic } => {
                self.links.on_disconnected(to, traffic);
                match traffic {
                    Traffic::Requests => self.connections.on_disconnected(self.core.now(), to),
                    Traffic::Messages => tracing::info!(
                        peer = %to, event = "peer-disconnected",
                        "peer connection lost"
                    ),
                }
            }
            Event::Accepted {
                from,
                traffic,
                connection,
                link,
            } => {
                self.links.on_accepted(from, traffic, connection, link);
                if traffic == Traffic::Messages {
                    self.greet(from);
                }
            }
            Event::Message(_) if self.admin.holds_messages() => {}
            Event::Message(envelope) => self.inputs.push(Input::Message(envelope)),
            Event::Complete(envelope) => self.send(envelope),
            Event::Model(response) => self.inputs.push(Input::Model(response)),
            Event::SnapshotUnreadable(covers, error) => self
                .inputs
                .push(Input::SnapshotUnreadable { covers, error }),
            Event::ReadFailed(failed) => self.inputs.push(Input::ReadFailed(failed)),
            Event::Request(request) => self.inputs.push(Input::Request(request)),
            Event::Closed { connection } => self.links.on_closed(connection),
            Event::ChecksumMismatch => self.core.stats.checksum_mismatches += 1,
            Event::ShutDown => {
                self.connections.shut_down();
                self.inputs.push(Input::Operator(OperatorCommand::ShutDown));
            }
        }
    }

    fn note_log_write(&mut self, took: Duration) {
        let now = self.core.now();
        let stats = &mut self.core.stats;
        stats.log_writes.add(took);
        stats.log_syncs.add(time::Duration::from_micros(took.0));
        if took > SLOW_WRITE
            && stats
                .slow_write_logged
                .is_none_or(|at| now.since(at) > SLOW_WRITE_PAUSE)
        {
            stats.slow_write_logged = Some(now);
            warn!(
                duration_ms = took.as_micros() / 1_000,
                event = "slow-disk",
                "slow disk: a log write is delaying clients"
            );
        }
    }

    /// Lets the replica handle its inputs, and carries out the effects until there are none. After
    /// [`TURN_TIME`], further inputs wait for the next turn.
    fn carry_out(&mut self) {
        let room = self.clients.budget.room().min(TURN_REPLY_BYTES);
        self.connections.set_reply_room(room as u64);
        let mut busy_for = Duration::ZERO;
        loop {
            let mut now = self.core.now();
            self.detect_stall(now);
            self.connections.advance(now, self.core.replica());
            self.follow_tracking();
            let requests = self.connections.take_requests();
            let had_requests = !requests.is_empty();
            for (to, request) in requests {
                self.forward(to, request);
            }

            if busy_for < TURN_TIME && !self.inputs.is_empty(self.core.replica()) {
                self.threads.relay.lock().begin_step(now);
                let began = now;
                now = self.core.step(&mut self.inputs);
                busy_for = busy_for + now.since(began);
                self.admin.note_step(began, now);
                self.connections.on_step(began, now);
                self.follow_replica(now);
            } else if self.core.effects == Effects::default() {
                if had_requests {
                    continue;
                } else {
                    break;
                }
            }

            let mut effects = std::mem::take(&mut self.core.effects);
            for write in effects.writes.drain(..) {
                self.disk.write(write);
            }
            effects.merge_acknowledgements();
            for envelope in effects.messages.drain(..) {
                self.core.stats.messages += 1;
                match &envelope.message {
                    Message::SnapshotRequest(piece) if piece.to_read > 0 => {
                        self.disk.read(envelope);
                    }
                    _ => self.send(envelope),
                }
            }

            for read in effects.reads.drain(..) {
                self.core.stats.messages += 1;
                self.disk.read_entries(read);
            }
            for response in effects.answers.drain(..) {
                self.deliver(now, response);
            }
            log::events(&effects.events, self.cluster, self.core.replica());
            for event in effects.events.drain(..) {
                self.core.stats.count(&event);
                self.admin.note_event(&event);
            }
            for request in effects.questions.drain(..) {
                self.threads.model.ask(request);
            }
            if !effects.discarded.is_empty() {
                // Freeing this memory may take as long as a thousand steps.
                let discarded = std::mem::take(&mut effects.discarded);
                std::thread::spawn(move || drop(discarded));
            }
            // Put the emptied lists back, to reuse their memory.
            self.core.effects = effects;
        }

        if self.connections.has_sentinel_clients() && !self.sentinel.has_clients {
            self.sentinel.has_clients = true;
            self.send_reports();
        }
        self.forward_output();
        // An admin command, such as a change of members, arrives between calls of this function.
        // So the first step above has handled it, and it can be answered.
        self.answer_admin_command();
        self.begin_backups();
        self.connections
            .take_events()
            .iter()
            .for_each(log::client_event);

        self.links.flush();
        self.core.flush_recording();
        self.core.continue_recording(&self.disk);
    }

    fn follow_replica(&mut self, now: Instant) {
        let notices = self.core.take_notices();
        self.connections.follow(now, self.core.replica(), &notices);
        self.admin.network.follow_level(self.core.replica());
        self.threads.relay.lock().end_step(now, self.core.replica());
    }

    /// Sends a message to another server, and gives heartbeats and their responses to the relay.
    fn send(&mut self, envelope: Envelope) {
        let Some(link) = self.links.for_messages(envelope.to) else {
            return;
        };
        if !self.admin.network.older_releases.admits(envelope.to) {
            return;
        }

        if let Some(copy) = Repeatable::of(self.core.replica(), &envelope, link.is_congested()) {
            self.threads.relay.lock().keep(copy);
        }
        // If it gets lost, the core sends it again.
        let _ = link.send(&Frame::Message(envelope));
    }

    /// Sends a request of this server's clients.
    fn forward(&mut self, to: NodeId, request: Request) {
        if to == self.node && !self.core.replica().has_shut_down() {
            return self.inputs.push(Input::Request(request));
        }
        let now = self.core.now();
        match self.links.for_requests(to) {
            Some(link) if link.has_room() => {
                link.send(&Frame::Request(request));
            }
            _ => self.connections.on_unreachable(now, to, &request),
        }
    }

    /// Delivers an answer of this server's replica. Its client id is the number of the server that
    /// asked.
    fn deliver(&mut self, now: Instant, mut response: Response) {
        self.core.stats.reads_answered +=
            u64::from(matches!(response.outcome, Outcome::Read { .. }));
        let asker = NodeId(response.client.0);
        if asker == self.node {
            self.connections.on_response(now, self.node, response);
        } else if let Some(link) = self.links.for_answers(asker) {
            fit_response(&mut response, MAX_FRAME as u64);
            link.answer(response);
        }
    }
}
