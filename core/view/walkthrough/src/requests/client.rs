//! The stages of a followed request at its client: sending, further attempts, and the answer.

use super::{Answer, LogProgress, Request, Source, invoked};
use crate::Moment;
use crate::fact::{Fact, Message, ServerState};
use crate::step_draft::{Rank, StepDraft};
use bytes::Bytes;
use flotilla_cache::Command;
use flotilla_client::may_answer_locally;
use flotilla_frame::cluster::connectivity::are_linked;
use flotilla_frame::cluster::key::{Key, requests};
use flotilla_frame::explain::cache::{told, told_reply};
use flotilla_frame::model::Tone;
use flotilla_frame::observer::open_requests::WriteNumber;
use flotilla_replica::{ClientId, Event, ReadObstacle, Request as Sent, RequestBody};
use flotilla_sim::{
    Address, ClientEvent, MessageId, MessageKind, Operation, OperationResult, Payload, Place,
    RetryReason, ServerChoice, SimEvent, SimEventKind, Traffic,
};
use flotilla_types::NodeId;
use std::sync::Arc;

/// What is known of a request's attempts. Events don't say which request they are about, so an
/// attempt counts only when a message with the request's id leaves.
#[derive(Debug, Default)]
pub(super) struct Attempts {
    /// The id of the request on the network, which all its attempts share.
    request: Option<u64>,
    /// The id of the request for the session that it needs first.
    session: Option<u64>,
    /// Why the next attempt is made, if the client has said so.
    why: Option<RetryReason>,
    redirect: Option<Redirect>,
}

/// A server's refusal of the latest attempt, in which it names a leader.
#[derive(Clone, Copy, Debug)]
struct Redirect {
    by: NodeId,
    leader: NodeId,
    obstacle: Option<ReadObstacle>,
}

impl Attempts {
    pub fn of_open(request: Option<u64>) -> Attempts {
        Attempts {
            request,
            ..Attempts::default()
        }
    }

    pub fn request(&self) -> Option<u64> {
        self.request
    }

    pub fn forget_request(&mut self) {
        self.request = None;
    }

    /// Remembers a server's event, if it turns this client away.
    pub fn record_redirect(&mut self, followed_client: ClientId, by: NodeId, event: &SimEvent) {
        match event.kind {
            SimEventKind::Replica(Event::RequestRedirected { client, leader })
                if client == followed_client =>
            {
                self.redirect = leader.map(|leader| Redirect {
                    by,
                    leader,
                    obstacle: None,
                });
            }
            SimEventKind::Replica(Event::ReadDeclined { client, why })
                if client == followed_client =>
            {
                if let Some(redirect) = &mut self.redirect {
                    redirect.obstacle = Some(why);
                }
            }
            _ => {}
        }
    }
}

impl Request {
    /// Returns the server that asks for the client, if it goes through one.
    fn via(&self, moment: &Moment) -> Option<NodeId> {
        let client = self.label.client;
        let of_request = |id| moment.world.server_of_request(client, id);
        match self.source {
            Source::Connection { .. } => moment.world.server_of(client),
            Source::Client { .. } => self.attempts.request.and_then(of_request),
        }
    }

    pub(super) fn sending(&self, moment: &Moment) -> StepDraft {
        let client = self.label.client;
        let draft = StepDraft::new(Fact::Sends(self.label.clone())).ranked(Rank::Action);
        let tried = moment.observer.open_causes.asked(client);
        let is_sent = self.attempts.request.or(self.attempts.session).is_some();

        if let Source::Connection { number, .. } = self.source
            && moment.world.held_lines(client, number).is_some()
        {
            let asks_sentinel = moment.world.server_choice(client) == Some(ServerChoice::Leader);
            return draft.and(Fact::SeeksServer {
                client,
                asks_sentinel,
            });
        }

        match (self.via(moment), tried) {
            (Some(server), _) => {
                let draft = draft.and(Fact::IsConnected { client, server });
                if self.answer.is_some() {
                    return draft;
                }
                let draft = draft.and_all(moment.state_fact(server));
                match moment.state(server) {
                    Some(ServerState::Follows(leader)) => draft
                        .and(Fact::Rule("A follower needs its leader for this"))
                        .and_all(obstacle(moment, server, leader)),
                    _ => draft,
                }
            }
            (None, Some(server)) if is_sent => draft
                .and(Fact::Tries { client, server })
                .and_all(moment.state_fact(server)),
            (None, _) if self.operation.is_none() => {
                let sender = &moment.world.clients()[client.0 as usize - 1];
                let is_paused = sender.paused_until().is_some();
                draft.and(Fact::IsQueued { client, is_paused })
            }
            (None, _) => draft,
        }
    }

    pub(super) fn client_stage(&mut self, moment: &Moment, event: &SimEvent) -> Option<StepDraft> {
        let client = self.label.client;
        let has_begun =
            self.operation.is_some() || matches!(self.source, Source::Connection { .. });

        match &event.kind {
            SimEventKind::Client(ClientEvent::Invoked(operation)) => {
                self.on_invoked(moment, operation);
                None
            }
            SimEventKind::Sent { message, .. } if has_begun => self.on_sent(moment, *message),
            SimEventKind::Client(ClientEvent::SessionOpened(_)) => {
                let awaited_session = self.attempts.session.take();
                if awaited_session.is_none() || self.is_adopted() {
                    return None;
                }
                let via = self.via(moment);
                Some(StepDraft::new(Fact::GetsSession { client, via }))
            }
            SimEventKind::Client(ClientEvent::Retried { why, .. }) if has_begun => {
                self.on_retried(moment, *why);
                None
            }
            SimEventKind::Client(ClientEvent::Answered(answered)) => {
                self.operation
                    .take_if(|followed| Arc::ptr_eq(followed, &answered.operation))?;
                match (&self.source, &answered.result) {
                    (Source::Connection { number, .. }, _) => self.blocked(moment, *number),
                    (_, OperationResult::GivenUp { .. }) if self.has_lost_connection(moment) => {
                        Some(self.fail(StepDraft::new(Fact::LosesConnection(self.label.clone()))))
                    }
                    (_, OperationResult::GivenUp { .. } | OperationResult::Refused(_)) => {
                        Some(self.fail(StepDraft::of_event(event)))
                    }
                    _ => {
                        let (reply, tone) = told(answered);
                        Some(self.answered(moment, reply, tone))
                    }
                }
            }
            _ => None,
        }
    }

    fn has_lost_connection(&self, moment: &Moment) -> bool {
        moment.step.traffic().any(|event| {
            event.client == self.label.client && matches!(event.traffic, Traffic::Closed(_))
        })
    }

    fn on_invoked(&mut self, moment: &Moment, operation: &Arc<Operation>) {
        if self.operation.is_some() {
            return;
        }
        let is_this_request = match &mut self.source {
            Source::Client { ahead: 0 } => true,
            Source::Client { ahead } => {
                *ahead -= 1;
                false
            }
            &mut Source::Connection { number, ahead } => self
                .find_in_batch(moment, number, ahead)
                .is_some_and(|found| std::ptr::eq(found, Arc::as_ptr(operation))),
        };
        if is_this_request {
            self.begin(operation);
        }
    }

    /// Finds the request among the operations that its server sends to the cluster at this moment.
    /// Before this moment, `ahead` earlier commands on its connection had no reply.
    ///
    /// A connection sends one batch at a time, which starts with its oldest unanswered command.
    fn find_in_batch<'a>(
        &self,
        moment: &'a Moment,
        connection: u32,
        ahead: usize,
    ) -> Option<&'a Operation> {
        let client = self.label.client;
        let mut batch = invoked(moment)
            .filter(|(sender, _)| *sender == client)
            .map(|(_, operation)| operation)
            .filter(|operation| moment.world.is_of_connection(client, operation));
        let position = ahead.checked_sub(self.replies(moment, connection))?;
        if position == 0 {
            return batch.next();
        }

        // Commands such as PING are missing from the batch, so count only those equal to this one.
        let unanswered = || moment.observer.open_requests.unanswered(client, connection);
        let own = unanswered().nth(position)?;
        let earlier = unanswered()
            .take(position)
            .filter(|words| is_same_command(words, own));
        let is_equal = |operation: &&Operation| match operation {
            Operation::Redis { command, .. } => is_same_command(command.words(), own),
            _ => false,
        };
        batch.filter(is_equal).nth(earlier.count())
    }

    /// Counts the replies that the client gets on a connection at this moment.
    fn replies(&self, moment: &Moment, connection: u32) -> usize {
        let traffic = moment
            .step
            .traffic()
            .filter(|event| event.client == self.label.client && event.connection == connection);
        traffic
            .filter(|event| matches!(event.traffic, Traffic::Reply(_)))
            .count()
    }

    fn on_retried(&mut self, moment: &Moment, why: RetryReason) {
        // With several requests in flight, the reason may be that of another one.
        let client = &moment.world.clients()[self.label.client.0 as usize - 1];
        if client.in_flight() > 1 {
            self.attempts.why = None;
        } else if !self.is_adopted() || self.attempts.why.is_none() {
            // An adopted write shows only the attempt that reaches a leader, with the first reason.
            self.attempts.why = Some(why);
        }
    }

    /// Recognizes the request's messages. Returns a draft for an attempt other than the first.
    fn on_sent(&mut self, moment: &Moment, id: MessageId) -> Option<StepDraft> {
        let sent = moment.world.network().get(id)?;
        let Payload::Request(request) = &sent.payload else {
            return None;
        };

        let is_for_session = request.body == RequestBody::Command(Command::OpenSession);
        let is_retry = if is_for_session && self.attempts.request.is_none() {
            let previous = self.attempts.session.replace(request.id);
            previous == Some(request.id)
        } else if self.is_carried_by(request) {
            if let RequestBody::Command(Command::Apply(apply)) = &request.body {
                self.number = Some(WriteNumber {
                    session: apply.session,
                    sequence: apply.sequence,
                });
            }
            let previous = self.attempts.request.replace(request.id);
            previous.is_some()
        } else {
            return None;
        };

        if !is_retry {
            self.attempts.why = None;
            self.attempts.redirect = None;
            return None;
        }
        self.retry(moment, Message::of(sent), is_for_session)
    }

    fn is_carried_by(&self, request: &Sent) -> bool {
        match (self.attempts.request, &request.body) {
            (Some(id), _) => id == request.id,
            (None, RequestBody::Command(Command::Apply(apply))) => {
                self.has_keys_of(&Command::Apply(apply.clone()))
            }
            (None, RequestBody::Command(_)) => false,
            (None, RequestBody::Read { .. }) => self.is_read(),
        }
    }

    pub(super) fn is_read(&self) -> bool {
        self.operation
            .as_ref()
            .is_some_and(|operation| !operation.writes())
    }

    /// Tells whether an entry has a request for the same keys. The operation of an event lacks
    /// details such as the protocol version, so the requests themselves can't be compared.
    pub(super) fn has_keys_of(&self, entry: &Command) -> bool {
        self.operation.as_deref().is_some_and(|operation| {
            let keys = Key::all_of(&operation.into());
            requests(entry)
                .iter()
                .any(|other| Key::all_of(other) == keys)
        })
    }

    /// Tells whether an entry names the request's first key, if the request has one.
    pub(super) fn has_first_key_in(&self, entry: &Command) -> bool {
        self.label.keys.first().is_none_or(|first_key| {
            let mut keys = requests(entry).iter().flat_map(Key::all_of);
            keys.any(|key| key.name() == *first_key)
        })
    }

    fn retry(
        &mut self,
        moment: &Moment,
        message: Message,
        is_for_session: bool,
    ) -> Option<StepDraft> {
        let Address::Node(to) = message.to else {
            return None;
        };
        let reaches_leader = moment.state(to) == Some(ServerState::Leads);
        let redirect = self.attempts.redirect.take();
        if self.is_adopted() && !reaches_leader {
            return None;
        }

        let why = self.attempts.why.take();
        let via = self.via(moment);
        let mut draft = StepDraft::new(Fact::Retries {
            request: self.label.clone(),
            message,
            via,
            is_for_session,
            why,
        });

        // Say how the client has learned of this server: from a refusal, or from its own server.
        let redirect =
            redirect.filter(|redirect| redirect.leader == to && delivers_response(moment));
        if let Some(Redirect { by, obstacle, .. }) = redirect {
            draft = draft.and(Fact::WasRedirected {
                client: self.label.client,
                by,
                leader: to,
                obstacle,
            });
        } else if let Some(server) = via.filter(|server| *server != to && !reaches_leader) {
            draft = draft.and_all(moment.state_fact(server));
        }

        let state = via.and_then(|server| obstacle(moment, server, to));
        let draft = draft.and_all(state.or_else(|| moment.state_fact(to)));
        let topic = format!("the request of {} reaches {reaches_leader}", self.sent_at);
        Some(draft.about(topic))
    }

    pub(super) fn on_connection(
        &mut self,
        moment: &Moment,
        number: u32,
        traffic: &Traffic,
    ) -> Option<StepDraft> {
        let Source::Connection {
            number: followed_number,
            ahead,
        } = &mut self.source
        else {
            return None;
        };
        if self.answer.is_some() || *followed_number != number {
            return None;
        }
        match traffic {
            &Traffic::Opened { server, .. } if moment.step.time > self.sent_at => {
                let client = self.label.client;
                let is_named = moment.world.server_choice(client) == Some(ServerChoice::Leader);
                let draft = StepDraft::new(Fact::IsConnected { client, server })
                    .and_all(is_named.then_some(Fact::Rule("Sentinel has named this server")));
                Some(
                    draft
                        .and_all(moment.state_fact(server))
                        .ranked(Rank::Followed),
                )
            }
            Traffic::Reply(_) if *ahead > 0 => {
                *ahead -= 1;
                None
            }
            Traffic::Reply(reply) => {
                let (text, tone) = told_reply(reply);
                let is_answer = |event: &SimEvent| {
                    event.place == Place::Client(self.label.client)
                        && matches!(event.kind, SimEventKind::Client(ClientEvent::Answered(_)))
                };
                let event_index = moment.step.events.iter().rposition(is_answer);
                Some(self.answered(moment, text, tone).at(event_index))
            }
            Traffic::Closed(_) => {
                Some(self.fail(StepDraft::new(Fact::LosesConnection(self.label.clone()))))
            }
            _ => None,
        }
    }

    fn answered(&mut self, moment: &Moment, reply: String, tone: Tone) -> StepDraft {
        let draft = StepDraft::new(Fact::GetsAnswer {
            request: self.label.clone(),
            reply,
            took: moment.step.time.since(self.sent_at),
        })
        .and_all(self.local_answer(moment));
        if tone != Tone::Plain {
            return self.fail(draft);
        }
        self.answer = Some(Answer::Success);

        // After a fault or a retry, the reader wonders how often the write has run. For a command
        // on a connection, the ending says that.
        let was_disturbed = matches!(self.source, Source::Client { .. })
            && (self.is_adopted() || self.log_progress.entries.len() > 1);
        let fate = if was_disturbed && !self.log_progress.executions.is_empty() {
            Some(Fact::WasApplied {
                request: self.label.clone(),
                entries: self.log_progress.executions.clone(),
            })
        } else {
            self.durability(moment)
        };
        draft.and_all(fate).ranked(Rank::Followed).may_end()
    }

    /// Says that this moment's answer comes from the session table of the client's server, if so.
    fn local_answer(&self, moment: &Moment) -> Option<Fact> {
        let client = self.label.client;
        let server = self.via(moment)?;
        let replica = moment.replica(server)?;
        let index = self.log_progress.committed?.index;

        let number = self.number?;
        let session = replica.cache().session(number.session)?;
        let is_first = session.answer(number.sequence).is_some() && !delivers_response(moment);
        (may_answer_locally(replica) && is_first).then_some(Fact::AnswersLocally {
            client,
            server,
            index,
        })
    }

    fn fail(&mut self, draft: StepDraft) -> StepDraft {
        self.answer = Some(Answer::Failure);
        self.is_blocked = false;
        draft.ranked(Rank::Followed).may_end()
    }

    /// Returns a draft if the cluster's answer leaves the connection blocked. Otherwise the reply
    /// gets the draft.
    fn blocked(&mut self, moment: &Moment, connection: u32) -> Option<StepDraft> {
        let client = self.label.client;
        let asks_again = invoked(moment).any(|(other, _)| other == client);
        if asks_again || !moment.world.connection(client, connection)?.is_blocked {
            return None;
        }
        self.is_blocked = true;
        self.log_progress = LogProgress::default();
        Some(StepDraft::new(Fact::Blocks(self.label.clone())))
    }
}

/// Compares two commands. It ignores case, because a server may normalize a command's name.
fn is_same_command(one: &[Bytes], other: &[Bytes]) -> bool {
    let mut pairs = one.iter().zip(other);
    one.len() == other.len() && pairs.all(|(one, other)| one.eq_ignore_ascii_case(other))
}

/// Tells whether a client gets a server's response at this moment.
fn delivers_response(moment: &Moment) -> bool {
    moment.step.events.iter().any(|event| {
        matches!(
            event.kind,
            SimEventKind::Delivered {
                kind: MessageKind::Response,
                ..
            }
        )
    })
}

/// Says what keeps a server from being served by the one that it asks, if anything.
fn obstacle(moment: &Moment, from: NodeId, to: NodeId) -> Option<Fact> {
    if are_linked(moment.world, from, to) {
        let state = moment
            .state(to)
            .filter(|state| *state != ServerState::Leads)?;
        return Some(Fact::Is { server: to, state });
    }
    let (from, to) = if moment.world.blocking_fault(from, to).is_some() {
        (from, to)
    } else {
        (to, from)
    };
    Some(Fact::CannotReach { from, to: vec![to] })
}
