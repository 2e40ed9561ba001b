//! Checks that no server and no client waits for longer than the settings say. A wrong deadline
//! often does no harm: most of the time, some other event comes soon enough.

use super::clocks::Clocks;
use flotilla_cache::{Answer, Command, Refusal};
use flotilla_raft::{Message, Role};
use flotilla_replica::internal::Event;
use flotilla_replica::{ClientId, Outcome, Request, RequestBody};
use flotilla_sim::internal::{SimEvent, SimEventKind, Step};
use flotilla_sim::{
    Address, Client, ClientEvent, MessageId, MessageKind, Node, Payload, Place, World,
};
use flotilla_types::{Duration, Index, Instant, NodeId, SmallMap};

#[derive(Clone, Debug, Default)]
pub(super) struct Late {
    /// Requests of clients, and answers that end them, by their client and number.
    in_flight: SmallMap<MessageId, (ClientId, u64)>,
    clients: SmallMap<ClientId, Waiting>,
    /// When each request arrived at a server that has not answered it.
    unanswered: SmallMap<(NodeId, ClientId, u64), Instant>,
    /// The newest entry that any server ever knew to be committed.
    commit: Index,
    /// When each leader last sent entries, a heartbeat or a snapshot to each server.
    sent: SmallMap<(NodeId, NodeId), Instant>,
}

/// What a client waits for.
#[derive(Clone, Debug, Default)]
struct Waiting {
    /// How many open operations began at each time.
    began: SmallMap<Instant, u32>,
    /// When it last sent a request.
    sent: Instant,
    /// Requests of its session that are not answered, with the time of the first attempt.
    of_session: SmallMap<u64, Instant>,
    /// The latest such time of those that were answered. `None` if the session is new.
    heard: Option<Instant>,
    /// When the last answer arrived.
    answered: Instant,
}

/// Simulated time grows with every step, so a step may be a little late.
const TOLERANCE: Duration = Duration::millis(1);

impl Late {
    /// Returns who waits for too long.
    pub(super) fn observe(
        &mut self,
        world: &World,
        step: &Step,
        clocks: &Clocks,
    ) -> Option<String> {
        let now = step.time;
        for SimEvent { place, kind } in &step.events {
            match (*place, kind) {
                (Place::Client(client), SimEventKind::Client(event)) => {
                    self.clients.get_or_default(client).on_event(now, event);
                }
                (place, SimEventKind::Sent { message, to, .. }) => {
                    self.on_sent(world, (place, *to), *message);
                }
                (
                    Place::Node(node),
                    SimEventKind::ConnectionStalled { kind, to, .. }
                    | SimEventKind::MessageStuck { kind, to },
                ) => self.on_stuck(world, (node, *to), *kind),
                (_, SimEventKind::MessageDuplicated { message, copy, .. }) => {
                    let known = self.in_flight.get(message).copied();
                    self.in_flight.extend(known.map(|known| (*copy, known)));
                }
                (_, SimEventKind::MessageLost { message, .. }) => {
                    self.in_flight.remove(message);
                }
                (place, SimEventKind::Delivered { message, .. }) => {
                    let known = self.in_flight.remove(message);
                    match (place, known) {
                        (Place::Node(node), Some((client, request))) => {
                            self.unanswered.insert((node, client, request), now);
                        }
                        (Place::Client(client), Some((_, request))) => {
                            let deadline = world.current_scenario().clients.deadline;
                            let waiting = self.clients.get_or_default(client);
                            waiting.hear((now, deadline), request);
                        }
                        _ => {}
                    }
                }
                (Place::Node(node), SimEventKind::Replica(Event::Started { .. })) => {
                    self.unanswered.retain(|(at, ..), _| *at != node);
                }
                // After these events, the server can't know how long it has waited.
                (
                    Place::Node(node),
                    SimEventKind::Resumed { .. }
                    | SimEventKind::ServerSlowed { .. }
                    | SimEventKind::Replica(Event::Raft(
                        flotilla_raft::internal::Event::ClockJumped { .. }
                        | flotilla_raft::internal::Event::BecameLeader { .. },
                    )),
                ) => {
                    self.sent.retain(|(from, _), _| *from != node);
                    let of_node = (node, ClientId(0), 0)..=(node, ClientId(u32::MAX), u64::MAX);
                    let waiting = self.unanswered.range_mut(of_node);
                    waiting.iter_mut().for_each(|(_, since)| *since = now);
                }
                (_, SimEventKind::ClusterRecreated { .. }) => *self = Late::default(),
                _ => {}
            }
        }

        let running = world.nodes().iter().filter_map(Node::replica);
        let newest = running.map(|replica| replica.raft().commit()).max();
        self.commit = self.commit.max(newest.unwrap_or_default());

        // Through a server, requests wait for each other, so only direct clients are checked.
        let mut clients = world
            .clients()
            .iter()
            .filter(|client| client.server().is_none() && !world.has_connected(client.id()));
        let late =
            clients.find_map(|client| self.clients.get_mut(&client.id())?.late(world, client));
        late.or_else(|| {
            world
                .nodes()
                .iter()
                .filter(|node| clocks.are_known_to(node.id()))
                .find_map(|node| self.late_server(world, node))
        })
    }

    fn on_sent(&mut self, world: &World, (from, to): (Place, Address), message: MessageId) {
        let now = world.now();
        let sent = world.network().get(message).map(|sent| &sent.payload);
        match (from, to, sent) {
            (Place::Client(client), _, Some(Payload::Request(request))) => {
                self.in_flight.insert(message, (client, request.id));
                self.clients.get_or_default(client).ask(now, request);
            }
            (Place::Node(node), Address::Client(client), Some(Payload::Response(response))) => {
                self.unanswered.remove(&(node, client, response.id));
                if ends_request(&response.outcome) {
                    self.in_flight.insert(message, (client, response.id));
                }
            }
            (Place::Node(node), Address::Node(to), Some(Payload::Peer(envelope)))
                if matches!(
                    envelope.message,
                    Message::AppendRequest(_) | Message::SnapshotRequest(_)
                ) =>
            {
                self.sent.insert((node, to), now);
            }
            _ => {}
        }
    }

    /// Counts a message as sent although it is stuck in its connection, and so never in flight.
    fn on_stuck(&mut self, world: &World, (from, to): (NodeId, NodeId), kind: MessageKind) {
        match kind {
            MessageKind::Append | MessageKind::Heartbeat | MessageKind::Snapshot => {
                self.sent.insert((from, to), world.now());
            }
            MessageKind::Response => self
                .unanswered
                .retain(|(at, client, _), _| *at != from || world.server_of(*client) != Some(to)),
            _ => {}
        }
    }

    fn late_server(&mut self, world: &World, node: &Node) -> Option<String> {
        let id = node.id();
        let now = world.now();
        let raft = node.replica()?.raft();
        let queue = node.input_queue();
        if queue.is_paused() || queue.slowness() > 1 || queue.waiting() > 0 {
            return None;
        }

        let config = &world.current_scenario().server.raft;
        if let Role::Leader(_) = raft.role() {
            // A leader may hold requests for as long as it leads, so their wait counts only from
            // when it steps down.
            let held = self
                .unanswered
                .range_mut((id, ClientId(0), 0)..=(id, ClientId(u32::MAX), u64::MAX));
            held.iter_mut().for_each(|(_, since)| *since = now);
            let others = raft.membership().members().into_iter();
            let mut silent = others.filter(|other| *other != id).filter_map(|other| {
                let sent = *self.sent.get_or_insert_with((id, other), || now);
                Some((other, now.since(sent)))
                    .filter(|(_, silence)| *silence > config.election_timeout_max)
            });
            let (other, silence) = silent.next()?;
            return Some(format!(
                "{id} leads, and has sent nothing to {other} for {silence}"
            ));
        }

        // A follower's read waits five timeouts for its index, by a clock that may be slow, so
        // allow ten. A follower that lacks committed entries may wait longer.
        let patience = config.election_timeout_max.times(10);
        let mut waiting = self
            .unanswered
            .range((id, ClientId(0), 0)..=(id, ClientId(u32::MAX), u64::MAX));
        let ((_, client, _), since) = waiting.find(|(_, since)| now.since(**since) > patience)?;
        let waited = now.since(*since);
        (node.replica()?.applied().index >= self.commit)
            .then(|| format!("{id} follows, and has not answered {client} for {waited}"))
    }
}

impl Waiting {
    fn on_event(&mut self, now: Instant, event: &ClientEvent) {
        match event {
            ClientEvent::Invoked(_) => *self.began.get_or_default(now) += 1,
            ClientEvent::Answered(answered) => {
                if let Some(open) = self.began.get_mut(&answered.invoked_at) {
                    *open -= 1;
                }
                self.began.retain(|_, open| *open > 0);
            }
            ClientEvent::SessionExpired(_) | ClientEvent::Resumed => {
                self.of_session.clear();
                self.heard = None;
                self.sent = now;
            }
            _ => {}
        }
    }

    fn ask(&mut self, now: Instant, request: &Request) {
        self.sent = now;
        if let RequestBody::Command(
            Command::OpenSession | Command::KeepAlive(_) | Command::Apply(_),
        ) = request.body
        {
            self.of_session.get_or_insert_with(request.id, || now);
        }
    }

    /// Records the answer to a request. If it is late, the client may have given up before.
    fn hear(&mut self, (now, deadline): (Instant, Duration), request: u64) {
        if let Some(first) = self.of_session.remove(&request) {
            let is_late = now >= first + deadline;
            self.heard = self.heard.max(Some(if is_late { now } else { first }));
        }
        self.answered = now;
    }

    fn late(&mut self, world: &World, client: &Client) -> Option<String> {
        let id = client.id();
        let now = world.now();
        let config = &world.current_scenario().clients;
        // The simulation takes one step in a microsecond, and many messages may come before the
        // client's turn. So a client whose timer is due is not late yet.
        let is_due = client.deadline().is_some_and(|at| at <= now);
        if is_due || client.paused_until().is_some() {
            return None;
        }
        let is_late = |since: Instant, most: Duration| now > since + most + TOLERANCE;
        if let Some((began, _)) = self.began.first()
            && is_late(*began, config.deadline)
        {
            return Some(format!(
                "{id} waits since {began}, and its deadline is {}",
                config.deadline
            ));
        }
        let pause = Duration(config.timeout.0 + config.backoff_max.0);
        if client.in_flight() > 0 && is_late(self.sent, pause) {
            return Some(format!(
                "{id} waits, and has sent nothing since {}",
                self.sent
            ));
        }

        // The client gives up requests that are past their deadline, and the time until its next
        // keep-alive then starts again.
        let open = self.of_session.len();
        self.of_session
            .retain(|_, first| !is_late(*first, config.deadline));
        if self.of_session.len() < open {
            self.heard = Some(now);
        }
        let heard = self.heard.filter(|_| self.of_session.is_empty())?;
        let due = self.answered.max(heard + config.keep_alive);
        (client.session().is_some() && is_late(due, Duration::ZERO)).then(|| {
            let most = config.keep_alive;
            format!(
                "{id} has not used its session since {heard}, and must keep it alive after {most}"
            )
        })
    }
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
    use super::Late;
    use crate::failure_search::clocks::Clocks;
    use flotilla_replica::ClientId;
    use flotilla_sim::World;
    use flotilla_sim::internal::Scenario;
    use flotilla_types::Instant;
    use flotilla_types::internal::with_header;
    use std::sync::Arc;

    const WRITES: &str = with_header!(
        "name = \"writes\"
        end = \"5s\"
        nodes = 3
        actions = [{ at = \"3s\", do = \"write\", client = 1, keys = 5, prefix = \"k\" }]
        clients = { deadline = \"2s\", keep_alive = \"1s\" }"
    );

    /// Who is late if `change` spoils what is known after each step.
    fn observe(change: impl Fn(&World, &mut Late)) -> Option<String> {
        let scenario = Scenario::parse(WRITES).expect("well-formed");
        let mut world = World::of(Arc::new(scenario));
        let mut late = Late::default();
        while let Some(step) = world
            .take_step()
            .filter(|step| step.time < Instant(5_000_000))
        {
            let who = late.observe(&world, &step, &Clocks::default());
            if who.is_some() {
                return who;
            }
            change(&world, &mut late);
        }
        None
    }

    #[test]
    fn a_client_repeats_and_ends_its_requests_and_keeps_its_session() {
        assert_eq!(observe(|_, _| {}), None);
        let client = ClientId(1);
        let who = |change: fn(&mut super::Waiting)| {
            let spoiled = observe(|_, late| change(late.clients.get_or_default(client)));
            spoiled.expect("all that is long ago")
        };
        let silent = who(|waiting| waiting.sent = Instant::ZERO);
        assert!(silent.contains("has sent nothing since"), "{silent}");
        let open = who(|waiting| *waiting.began.get_or_default(Instant::ZERO) = 1);
        assert!(open.contains("its deadline is 2s"), "{open}");
        let idle = who(|waiting| {
            (waiting.heard, waiting.answered) = (Some(Instant::ZERO), Instant::ZERO);
        });
        assert!(idle.contains("has not used its session"), "{idle}");
    }

    #[test]
    fn a_leader_is_not_silent_and_a_follower_answers() {
        let silent = observe(|_, late| {
            let sent = late.sent.values_mut();
            sent.for_each(|sent| *sent = Instant::ZERO);
        });
        let silent = silent.expect("that is long ago");
        assert!(silent.contains("has sent nothing to"), "{silent}");
        let waits = observe(|world, late| {
            let nodes = world.nodes().iter().map(flotilla_sim::Node::id);
            let request = |node| ((node, ClientId(1), 99), Instant::ZERO);
            late.unanswered.extend(nodes.map(request));
        });
        let waits = waits.expect("no answer comes");
        assert!(waits.contains("has not answered c1"), "{waits}");
    }
}
