//! Checks that no server and no client waits for longer than the settings say. Other invariants
//! miss a wrong timer, because some other event usually comes soon enough to hide it.
//!
//! | who | must | within |
//! |---|---|---|
//! | a client | end each operation | `deadline` |
//! | a client | retry an unanswered request | `timeout` plus `backoff_max` |
//! | a client | renew its session | `keep_alive` |
//! | a leader | send something to each member | `election_timeout_max` |
//! | a follower | reply to each request | ten times `election_timeout_max` |
//! | a server that starts | stop waiting for reports | `Config::start_wait` |
//!
//! After each step, [`DeadlineChecker::observe`] updates its own timers from the step's events, and
//! then compares them with these limits.

use super::clock_jumps::ClockJumps;
use crate::liveness_coverage::JudgedTime;
use flotilla_cache::{Answer, Command, Refusal};
use flotilla_raft::{Event as RaftEvent, Message, Role};
use flotilla_replica::{ClientId, Event, Outcome, Replica, Request, RequestBody};
use flotilla_sim::{
    Address, Client, ClientEvent, MessageId, MessageKind, Node, Payload, Place, SimEvent,
    SimEventKind, Step, World,
};
use flotilla_types::{Duration, Index, Instant, NodeId, SmallMap};
use std::ops::RangeInclusive;

/// Simulated time grows with every step, so a step may be a little late.
const TOLERANCE: Duration = Duration::millis(1);

#[derive(Clone, Debug, Default)]
pub(crate) struct DeadlineChecker {
    /// The messages in flight that carry a request, or its final reply.
    in_flight: SmallMap<MessageId, RequestId>,
    clients: SmallMap<ClientId, ClientTimers>,
    /// Since when each server has owed the reply to each request.
    unanswered: SmallMap<(NodeId, RequestId), Instant>,
    /// The highest commit index that any server ever had.
    highest_commit: Index,
    /// When each leader last sent entries, a heartbeat or a snapshot to each follower.
    last_heartbeat: SmallMap<(NodeId, NodeId), Instant>,
    /// Since when each server has waited for reports, by its own clock.
    asks_since: SmallMap<NodeId, Instant>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct RequestId {
    client: ClientId,
    number: u64,
}

/// The times from which one client's limits count.
#[derive(Clone, Debug, Default)]
struct ClientTimers {
    /// The number of open operations, by the time of their invocation.
    open_operations: SmallMap<Instant, u32>,
    last_request_at: Instant,
    last_reply_at: Instant,
    /// The unanswered requests that renew the session, with the time of their first attempt.
    pending_renewals: SmallMap<u64, Instant>,
    /// When the keep-alive interval last restarted. `None` if the session is new.
    renewed_at: Option<Instant>,
}

impl DeadlineChecker {
    /// Reports the first client or server that has exceeded a limit.
    pub(crate) fn observe(
        &mut self,
        world: &World,
        step: &Step,
        clocks: &ClockJumps,
    ) -> Option<String> {
        for event in &step.events {
            self.on_event(world, step.time, event);
        }
        for replica in world.nodes().iter().filter_map(Node::replica) {
            self.highest_commit = self.highest_commit.max(replica.raft().commit());
        }

        self.late_client(world)
            .or_else(|| self.late_server(world, clocks))
    }

    /// Counts `span` for leaders, followers and clients apart, because their exemptions differ.
    pub(crate) fn count_judged_time(
        &self,
        world: &World,
        clocks: &ClockJumps,
        span: Duration,
        time: &mut JudgedTime,
    ) {
        let judges_leader = responsive_servers(world, clocks).any(is_leader);
        let judges_follower = responsive_servers(world, clocks)
            .any(|replica| !is_leader(replica) && self.is_caught_up(replica));
        time.count(span, "Late (leaders)", judges_leader);
        time.count(span, "Late (followers)", judges_follower);

        let mut clients = direct_clients(world)
            .filter(|client| self.clients.contains_key(&client.id()))
            .peekable();
        if clients.peek().is_some() {
            let judges_client = clients.any(|client| could_have_acted(client, world.now()));
            time.count(span, "Late (clients)", judges_client);
        }
    }

    fn on_event(&mut self, world: &World, now: Instant, event: &SimEvent) {
        match (event.place, &event.kind) {
            (Place::Client(client), SimEventKind::Client(event)) => {
                self.clients.get_or_default(client).on_event(now, event);
            }
            (from, SimEventKind::Sent { message, to, .. }) => {
                self.on_sent(world, from, *to, *message);
            }
            (
                Place::Node(from),
                SimEventKind::ConnectionStalled { kind, to, .. }
                | SimEventKind::MessageStuck { kind, to },
            ) => self.on_stuck(world, from, *to, *kind),
            (_, SimEventKind::MessageDuplicated { message, copy, .. }) => {
                if let Some(&request) = self.in_flight.get(message) {
                    self.in_flight.insert(*copy, request);
                }
            }
            (_, SimEventKind::MessageLost { message, .. }) => {
                self.in_flight.remove(message);
            }
            (to, SimEventKind::Delivered { message, .. }) => {
                self.on_delivered(world, now, to, *message);
            }
            (Place::Node(node), SimEventKind::Replica(Event::Started { .. })) => {
                self.unanswered.retain(|(server, _), _| *server != node);
                self.asks_since.remove(&node);
            }
            // After these events, the server can't know how long it has waited.
            (
                Place::Node(node),
                SimEventKind::Resumed { .. }
                | SimEventKind::LongStepEnded
                | SimEventKind::ServerSlowed { .. }
                | SimEventKind::Replica(Event::Raft(
                    RaftEvent::ClockJumped { .. } | RaftEvent::BecameLeader { .. },
                )),
            ) => {
                self.last_heartbeat.retain(|(leader, _), _| *leader != node);
                self.restart_reply_timers(node, now);
                self.asks_since.remove(&node);
            }
            (_, SimEventKind::ClusterRecreated { .. }) => *self = DeadlineChecker::default(),
            _ => {}
        }
    }

    fn on_sent(&mut self, world: &World, from: Place, to: Address, message: MessageId) {
        let now = world.now();
        let Some(sent) = world.network().get(message) else {
            return;
        };

        match (from, to, &sent.payload) {
            (Place::Client(client), _, Payload::Request(request)) => {
                let number = request.id;
                self.in_flight.insert(message, RequestId { client, number });
                self.clients.get_or_default(client).on_request(now, request);
            }
            (Place::Node(server), Address::Client(client), Payload::Response(response)) => {
                let number = response.id;
                let request = RequestId { client, number };
                self.unanswered.remove(&(server, request));
                if ends_request(&response.outcome) {
                    self.in_flight.insert(message, request);
                }
            }
            (Place::Node(leader), Address::Node(follower), Payload::Peer(envelope)) => {
                if let Message::AppendRequest(_) | Message::SnapshotRequest(_) = envelope.message {
                    self.last_heartbeat.insert((leader, follower), now);
                }
            }
            _ => {}
        }
    }

    /// Counts a message as sent although it is stuck in its connection, and so never in flight.
    fn on_stuck(&mut self, world: &World, from: NodeId, to: NodeId, kind: MessageKind) {
        match kind {
            MessageKind::Append | MessageKind::Heartbeat | MessageKind::Snapshot => {
                self.last_heartbeat.insert((from, to), world.now());
            }
            // The event names no request, so all that came through that server count as answered.
            MessageKind::Response => self.unanswered.retain(|(server, request), _| {
                *server != from || world.server_of(request.client) != Some(to)
            }),
            _ => {}
        }
    }

    fn on_delivered(&mut self, world: &World, now: Instant, to: Place, message: MessageId) {
        let Some(request) = self.in_flight.remove(&message) else {
            return;
        };

        if let Place::Node(server) = to {
            self.unanswered.insert((server, request), now);
        } else if let Place::Client(client) = to {
            let deadline = world.scenario().clients.deadline;
            let timers = self.clients.get_or_default(client);
            timers.on_reply(now, request.number, deadline);
        }
    }

    fn restart_reply_timers(&mut self, server: NodeId, now: Instant) {
        for (_, since) in self.unanswered.range_mut(requests_at(server)) {
            *since = now;
        }
    }

    fn late_client(&mut self, world: &World) -> Option<String> {
        direct_clients(world)
            .filter(|client| could_have_acted(client, world.now()))
            .find_map(|client| {
                let timers = self.clients.get_mut(&client.id())?;
                timers
                    .missed_deadline(world, client)
                    .or_else(|| timers.missed_retry(world, client))
                    .or_else(|| timers.missed_keep_alive(world, client))
            })
    }

    fn late_server(&mut self, world: &World, clocks: &ClockJumps) -> Option<String> {
        responsive_servers(world, clocks).find_map(|replica| {
            if is_leader(replica) {
                // A leader may hold requests for as long as it leads, so their wait counts only
                // from when it steps down.
                self.restart_reply_timers(replica.id(), world.now());
                self.missed_heartbeat(world, replica)
            } else {
                (self.missed_end_of_wait(world, replica))
                    .or_else(|| self.missed_reply(world, replica))
            }
        })
    }

    fn missed_end_of_wait(&mut self, world: &World, server: &Replica) -> Option<String> {
        if !server.raft().awaits_reports() {
            return None;
        }
        let id = server.id();
        let now = world.node(id).clock().at(world.now());
        let waited = now.since(*self.asks_since.get_or_insert_with(id, || now));
        let limit = server.config().raft.start_wait() + world.scenario().network.gather;
        (waited > limit + TOLERANCE).then(|| format!("{id} has waited for reports for {waited}"))
    }

    fn missed_heartbeat(&mut self, world: &World, leader: &Replica) -> Option<String> {
        let id = leader.id();
        let now = world.now();
        let limit = world.scenario().server.raft.election_timeout_max;

        for member in leader.raft().membership().members() {
            if member == id {
                continue;
            }
            let sent_at = *self.last_heartbeat.get_or_insert_with((id, member), || now);
            let silence = now.since(sent_at);
            if silence > limit {
                return Some(format!(
                    "{id} leads, and has sent nothing to {member} for {silence}"
                ));
            }
        }
        None
    }

    fn missed_reply(&self, world: &World, follower: &Replica) -> Option<String> {
        // A follower that lacks committed entries may have to wait for them.
        if !self.is_caught_up(follower) {
            return None;
        }

        // A follower's read waits five timeouts for its index, by a clock that may be slow, so
        // allow ten.
        let limit = follower.config().raft.election_timeout_max.times(10);
        let id = follower.id();
        for ((_, request), since) in self.unanswered.range(requests_at(id)) {
            let waited = world.now().since(*since);
            if waited > limit {
                let client = request.client;
                return Some(format!(
                    "{id} follows, and has not answered {client} for {waited}"
                ));
            }
        }
        None
    }

    fn is_caught_up(&self, replica: &Replica) -> bool {
        replica.applied().index >= self.highest_commit
    }
}

impl ClientTimers {
    fn on_event(&mut self, now: Instant, event: &ClientEvent) {
        match event {
            ClientEvent::Invoked(_) => *self.open_operations.get_or_default(now) += 1,
            ClientEvent::Answered(answered) => {
                if let Some(count) = self.open_operations.get_mut(&answered.invoked_at) {
                    *count -= 1;
                }
                self.open_operations.retain(|_, count| *count > 0);
            }
            ClientEvent::SessionExpired(_) | ClientEvent::Resumed => {
                self.pending_renewals.clear();
                self.renewed_at = None;
                self.last_request_at = now;
            }
            _ => {}
        }
    }

    fn on_request(&mut self, now: Instant, request: &Request) {
        self.last_request_at = now;
        if let RequestBody::Command(
            Command::OpenSession | Command::KeepAlive(_) | Command::Apply(_),
        ) = request.body
        {
            self.pending_renewals.get_or_insert_with(request.id, || now);
        }
    }

    fn on_reply(&mut self, now: Instant, request: u64, deadline: Duration) {
        self.last_reply_at = now;
        let Some(first_sent) = self.pending_renewals.remove(&request) else {
            return;
        };

        // A renewal counts from its first attempt, but giving up also restarts the interval.
        let may_have_given_up = now >= first_sent + deadline;
        let renewed_at = if may_have_given_up { now } else { first_sent };
        self.renewed_at = self.renewed_at.max(Some(renewed_at));
    }

    fn missed_deadline(&self, world: &World, client: &Client) -> Option<String> {
        let deadline = world.scenario().clients.deadline;
        let (&oldest, _) = self.open_operations.first()?;
        if !is_overdue(world, oldest + deadline) {
            return None;
        }

        let id = client.id();
        Some(format!(
            "{id} waits since {oldest}, and its deadline is {deadline}"
        ))
    }

    fn missed_retry(&self, world: &World, client: &Client) -> Option<String> {
        let config = &world.scenario().clients;
        let sent_at = self.last_request_at;
        let due = sent_at + config.timeout + config.backoff_max;
        if client.in_flight() == 0 || !is_overdue(world, due) {
            return None;
        }

        let id = client.id();
        Some(format!("{id} waits, and has sent nothing since {sent_at}"))
    }

    fn missed_keep_alive(&mut self, world: &World, client: &Client) -> Option<String> {
        self.give_up_overdue_renewals(world);
        if !self.pending_renewals.is_empty() || client.session().is_none() {
            return None;
        }

        let interval = world.scenario().clients.keep_alive;
        let renewed_at = self.renewed_at?;
        let due = self.last_reply_at.max(renewed_at + interval);
        if !is_overdue(world, due) {
            return None;
        }

        let id = client.id();
        Some(format!(
            "{id} has not used its session since {renewed_at}, and must keep it alive after \
             {interval}"
        ))
    }

    /// Drops the requests that are past their deadline, as the client does. That restarts the
    /// keep-alive interval.
    fn give_up_overdue_renewals(&mut self, world: &World) {
        let deadline = world.scenario().clients.deadline;
        let count_before = self.pending_renewals.len();
        self.pending_renewals
            .retain(|_, first_sent| !is_overdue(world, *first_sent + deadline));
        if self.pending_renewals.len() < count_before {
            self.renewed_at = Some(world.now());
        }
    }
}

fn is_overdue(world: &World, due: Instant) -> bool {
    world.now() > due + TOLERANCE
}

/// Returns the clients that don't go through a server, where requests would wait for each other.
fn direct_clients(world: &World) -> impl Iterator<Item = &Client> {
    world
        .clients()
        .iter()
        .filter(|client| !world.has_connected(client.id()))
}

/// Tells whether the client has had its turn. The simulation takes one step in a microsecond, so a
/// timer that is due may still wait behind many messages.
fn could_have_acted(client: &Client, now: Instant) -> bool {
    let is_timer_due = client.deadline().is_some_and(|at| at <= now);
    !is_timer_due && client.paused_until().is_none()
}

/// Returns the servers that run at full speed, have no queued input, and can trust their clocks.
fn responsive_servers<'a>(
    world: &'a World,
    clocks: &ClockJumps,
) -> impl Iterator<Item = &'a Replica> {
    let is_responsive = |node: &&Node| {
        let queue = node.input_queue();
        let is_delayed = queue.stands_still() || queue.slowness() > 1 || queue.waiting() > 0;
        !is_delayed && clocks.is_trusted(node.id())
    };
    world
        .nodes()
        .iter()
        .filter(is_responsive)
        .filter_map(Node::replica)
}

fn is_leader(replica: &Replica) -> bool {
    matches!(replica.raft().role(), Role::Leader(_))
}

/// Returns the range of [`DeadlineChecker::unanswered`] that belongs to one server.
fn requests_at(server: NodeId) -> RangeInclusive<(NodeId, RequestId)> {
    let key = |client, number| (server, RequestId { client, number });
    key(ClientId(0), 0)..=key(ClientId(u32::MAX), u64::MAX)
}

/// Whether the client needs no other answer.
fn ends_request(outcome: &Outcome) -> bool {
    match outcome {
        Outcome::Applied { answer, .. } => !matches!(
            answer,
            Answer::Refused(Refusal::WindowExceeded { .. } | Refusal::AnswersTooLarge { .. })
        ),
        Outcome::Read { .. } | Outcome::Refused(_) => true,
        Outcome::NotLeader { .. } | Outcome::Busy(_) | Outcome::Unknown => false,
    }
}

#[cfg(test)]
mod tests {
    use super::{ClientTimers, DeadlineChecker, RequestId};
    use crate::slow_invariants::clock_jumps::ClockJumps;
    use flotilla_replica::ClientId;
    use flotilla_sim::{Scenario, World};
    use flotilla_types::{Instant, with_header};
    use std::sync::Arc;

    const WRITES: &str = with_header!(
        "name = \"writes\"
        end = \"5s\"
        nodes = 3
        actions = [{ at = \"3s\", do = \"write\", client = 1, keys = 5, prefix = \"k\" }]
        clients = { deadline = \"2s\", keep_alive = \"1s\" }"
    );

    /// Who is late if `change` spoils what is known after each step.
    fn observe(change: impl Fn(&World, &mut DeadlineChecker)) -> Option<String> {
        let scenario = Scenario::parse(WRITES).expect("well-formed");
        let mut world = World::new(Arc::new(scenario));
        let mut deadlines = DeadlineChecker::default();
        while let Some(step) = world.step().filter(|step| step.time < Instant(5_000_000)) {
            let who = deadlines.observe(&world, &step, &ClockJumps::default());
            if who.is_some() {
                return who;
            }
            change(&world, &mut deadlines);
        }
        None
    }

    #[test]
    fn a_client_repeats_and_ends_its_requests_and_keeps_its_session() {
        assert_eq!(observe(|_, _| {}), None);
        let client = ClientId(1);
        let who = |change: fn(&mut ClientTimers)| {
            let spoiled = observe(|_, deadlines| change(deadlines.clients.get_or_default(client)));
            spoiled.expect("all that is long ago")
        };

        let silent = who(|timers| timers.last_request_at = Instant::ZERO);
        assert!(silent.contains("has sent nothing since"), "{silent}");

        let open = who(|timers| *timers.open_operations.get_or_default(Instant::ZERO) = 1);
        assert!(open.contains("its deadline is 2s"), "{open}");

        let idle = who(|timers| {
            timers.renewed_at = Some(Instant::ZERO);
            timers.last_reply_at = Instant::ZERO;
        });
        assert!(idle.contains("has not used its session"), "{idle}");
    }

    #[test]
    fn a_leader_is_not_silent_and_a_follower_answers() {
        let silent = observe(|_, deadlines| {
            let sent = deadlines.last_heartbeat.values_mut();
            sent.for_each(|sent| *sent = Instant::ZERO);
        });
        let silent = silent.expect("that is long ago");
        assert!(silent.contains("has sent nothing to"), "{silent}");

        let waits = observe(|world, deadlines| {
            let request = RequestId {
                client: ClientId(1),
                number: 99,
            };
            for node in world.nodes() {
                deadlines
                    .unanswered
                    .insert((node.id(), request), Instant::ZERO);
            }
        });
        let waits = waits.expect("no answer comes");
        assert!(waits.contains("has not answered c1"), "{waits}");
    }
}
