//! Checks that clients use the answers that they get, and give up only at their deadline. A client
//! that loses answers repeats its requests, which looks like a bad network.
//!
//! One answer may end several operations of a server's connections, or none. So of a server, this
//! checks only that it doesn't repeat a request after its answer has arrived.

use flotilla_cache::{Answer, Refusal};
use flotilla_replica::{ClientId, Outcome, Response};
use flotilla_sim::{
    Address, Answered, ClientEvent, OperationResult, Payload, Place, SimEvent, SimEventKind, Step,
    World,
};
use flotilla_types::{NumberMap, SmallMap};

/// The number of a request, as its client counts.
type Request = u64;

#[derive(Clone, Debug, Default)]
pub(super) struct ClientReplies {
    /// Messages in flight that answer a request for good.
    in_flight: NumberMap<Request>,
    clients: SmallMap<ClientId, Received>,
    /// The newest requests of each client with connections whose answers have arrived.
    forwarded: SmallMap<ClientId, NumberMap<()>>,
}

#[derive(Clone, Debug, Default)]
struct Received {
    /// The newest requests with an answer.
    answered: NumberMap<()>,
    /// The newest request that was dropped from `answered`.
    forgotten: Request,
    /// Answers that the client did not use, at most one for each request.
    unused: u64,
    /// Requests that ended without an answer. Their answers may still arrive.
    given_up: u64,
}

/// How many answered requests of a client are remembered. A client has so few requests in flight
/// that all older ones have been answered.
const REMEMBERED: usize = 256;

impl ClientReplies {
    /// Returns how many answers were compared, and what is wrong.
    pub(super) fn observe(&mut self, world: &World, step: &Step) -> (u64, Option<String>) {
        // A recording shows the requests that servers got, and not what their clients did.
        if world.is_replay() {
            return (0, None);
        }

        let mut arrived = None;
        let mut answered_client = None;
        let mut wrong = None;
        for SimEvent { place, kind } in &step.events {
            match (place, kind) {
                (
                    Place::Node(_),
                    SimEventKind::Sent {
                        message,
                        to: Address::Client(_),
                        ..
                    },
                ) => {
                    let sent = world.network().get(*message).map(|sent| &sent.payload);
                    if let Some(Payload::Response(response)) = sent
                        && is_final(response)
                    {
                        self.in_flight.insert(message.0, response.id);
                    }
                }
                (Place::Client(client), SimEventKind::Sent { message, .. }) => {
                    let sent = world.network().get(*message).map(|sent| &sent.payload);
                    if let Some(Payload::Request(request)) = sent {
                        wrong = wrong.or(self.repeated(*client, request.id));
                    }
                }
                (_, SimEventKind::MessageDuplicated { message, copy, .. }) => {
                    if let Some(request) = self.in_flight.get(message.0).copied() {
                        self.in_flight.insert(copy.0, request);
                    }
                }
                (_, SimEventKind::MessageLost { message, .. }) => {
                    self.in_flight.remove(message.0);
                }
                (Place::Client(client), SimEventKind::Delivered { message, .. }) => {
                    let request = self.in_flight.remove(message.0);
                    arrived = request.map(|request| (*client, request));
                }
                (Place::Client(client), _) if world.has_connected(*client) => {}
                (Place::Client(client), SimEventKind::Client(ClientEvent::Answered(answered))) => {
                    wrong = wrong.or(given_up_early(world, *client, answered));
                    wrong = wrong.or(forgotten(*client, answered));
                    if is_outcome_unknown(&answered.result) {
                        self.received(*client).given_up += 1;
                    } else {
                        answered_client = Some(*client);
                    }
                }
                _ => {}
            }
        }

        let Some((client, request)) = arrived else {
            return (0, wrong);
        };
        if world.has_connected(client) {
            let answered = self.forwarded.get_or_default(client);
            answered.insert(request, ());
            if answered.len() > REMEMBERED {
                answered.pop_first();
            }
            return (1, wrong);
        }

        let received = self.received(client);
        let is_first =
            request > received.forgotten && received.answered.insert(request, ()).is_none();
        if received.answered.len() > REMEMBERED
            && let Some((oldest, ())) = received.answered.first()
        {
            received.answered.remove(oldest);
            received.forgotten = oldest;
        }

        // A paused client reads its answers later.
        let is_paused = world.clients()[client.0 as usize - 1]
            .paused_until()
            .is_some();
        if is_first && !is_paused && answered_client != Some(client) {
            received.unused += 1;
        }
        let unused = received.unused;
        let given_up = received.given_up;
        // Each request that the client has given up excuses one unused answer.
        if wrong.is_none() && unused > given_up {
            wrong = Some(format!(
                "{client} ignores the answer to its request {request}: it has ignored {unused} answers, and \
                 given up {given_up} requests"
            ));
        }
        (1, wrong)
    }

    /// Reports a request of a client with connections that is sent although its answer has arrived.
    fn repeated(&self, client: ClientId, request: Request) -> Option<String> {
        self.forwarded.get(&client)?.get(request)?;
        Some(format!(
            "{client} repeats its request {request}, although the answer has arrived"
        ))
    }

    fn received(&mut self, client: ClientId) -> &mut Received {
        self.clients.get_or_insert_with(client, Received::default)
    }
}

/// Whether the client needs no other answer to this request. Requests about sessions don't count.
fn is_final(response: &Response) -> bool {
    match &response.outcome {
        // A server repeats such a write if an earlier copy may have been applied.
        Outcome::Refused(Refusal::Level { .. }) => false,
        Outcome::Read { .. } | Outcome::Refused(_) => true,
        Outcome::Applied { answer, .. } => !matches!(
            answer,
            Answer::SessionOpened(_)
                | Answer::SessionKept
                | Answer::SessionClosed
                | Answer::Refused(
                    Refusal::SessionExpired { .. }
                        | Refusal::WindowExceeded { .. }
                        | Refusal::AnswersTooLarge { .. }
                )
        ),
        Outcome::NotLeader { .. } | Outcome::Unknown | Outcome::Busy(_) => false,
    }
}

/// Whether an earlier copy of the request may still be answered.
fn is_outcome_unknown(result: &OperationResult) -> bool {
    matches!(
        result,
        OperationResult::GivenUp { .. } | OperationResult::Refused(Refusal::SessionExpired { .. })
    )
}

fn given_up_early(world: &World, client: ClientId, answered: &Answered) -> Option<String> {
    let deadline = world.scenario().clients.deadline;
    let waited = answered.answered_at.since(answered.invoked_at);
    let early = matches!(answered.result, OperationResult::GivenUp { .. }) && waited < deadline;
    if early {
        let operation = &answered.operation;
        return Some(format!(
            "{client} gives up \"{operation}\" after {waited}, and its deadline is {deadline}"
        ));
    }
    None
}

/// Reports a client that is told that its answer was forgotten. A session must remember each answer
/// until its client has acknowledged it.
fn forgotten(client: ClientId, answered: &Answered) -> Option<String> {
    let refusal = match &answered.result {
        OperationResult::Refused(refusal @ Refusal::AnswerForgotten { .. }) => refusal,
        _ => return None,
    };
    let operation = &answered.operation;
    Some(format!(
        "{client} has no answer to \"{operation}\", and is told: {refusal}"
    ))
}

#[cfg(test)]
mod tests {
    use super::ClientReplies;
    use flotilla_cache::Refusal;
    use flotilla_sim::{ClientEvent, OperationResult, Scenario, SimEventKind, Step, World};
    use flotilla_types::{Duration, with_header};
    use std::sync::Arc;

    const WRITES: &str = with_header!(
        "name = \"writes\"
        end = \"4s\"
        nodes = 3
        actions = [{ at = \"1s\", do = \"write\", client = 1, keys = 5, prefix = \"k\" }]"
    );

    /// What is wrong if the client reports these events, and how many answers were compared.
    fn observe(change: impl Fn(&mut Step)) -> (u64, Vec<String>) {
        let scenario = Scenario::parse(WRITES).expect("well-formed");
        let mut world = World::new(Arc::new(scenario));
        let mut replies = ClientReplies::default();
        let mut compared = 0;
        let mut wrong = Vec::new();
        while let Some(mut step) = world.step().filter(|step| step.time.0 < 4_000_000) {
            change(&mut step);
            let (count, seen) = replies.observe(&world, &step);
            compared += count;
            wrong.extend(seen);
        }
        (compared, wrong)
    }

    #[test]
    fn a_client_that_uses_its_answers_passes() {
        assert_eq!(observe(|_| {}), (5, Vec::new()));
    }

    #[test]
    fn a_client_that_loses_an_answer_fails() {
        let (_, wrong) = observe(|step| {
            let is_answer = |kind: &SimEventKind| {
                matches!(kind, SimEventKind::Client(ClientEvent::Answered(_)))
            };
            step.events.retain(|event| !is_answer(&event.kind));
        });
        assert!(wrong[0].starts_with("c1 ignores the answer"), "{wrong:?}");
    }

    #[test]
    fn a_server_that_repeats_an_answered_request_fails() {
        let mut scenario = Scenario::parse(WRITES).expect("well-formed");
        scenario.clients.connections = 1;
        let mut world = World::new(Arc::new(scenario));
        let mut replies = ClientReplies::default();
        while let Some(step) = world.step().filter(|step| step.time.0 < 4_000_000) {
            assert_eq!(replies.observe(&world, &step).1, None);
        }

        let (client, answered) = replies.forwarded.first().expect("c1 has a connection");
        let (request, ()) = answered.first().expect("it has answers");
        assert!(replies.repeated(*client, request).is_some());
        assert_eq!(replies.repeated(*client, request + 100), None);
    }

    #[test]
    fn a_client_that_is_told_that_its_answer_is_forgotten_fails() {
        let (_, wrong) = observe(|step| {
            for event in &mut step.events {
                if let SimEventKind::Client(ClientEvent::Answered(answered)) = &mut event.kind {
                    let sequence = flotilla_cache::Sequence(1);
                    let forgotten = Refusal::AnswerForgotten { sequence };
                    Arc::make_mut(answered).result = OperationResult::Refused(forgotten);
                }
            }
        });
        assert!(wrong[0].starts_with("c1 has no answer to"), "{wrong:?}");
    }

    #[test]
    fn a_client_that_gives_up_before_its_deadline_fails() {
        let (_, wrong) = observe(|step| {
            for event in &mut step.events {
                if let SimEventKind::Client(ClientEvent::Answered(answered)) = &mut event.kind {
                    let answered = Arc::make_mut(answered);
                    answered.result = OperationResult::GivenUp {
                        may_have_been_applied: true,
                    };
                    answered.answered_at = answered.invoked_at + Duration::secs(59);
                }
            }
        });
        let expected = "c1 gives up \"SET k1 v1\" after 59s, and its deadline is 60s";
        assert_eq!(wrong[0], expected);
    }
}
