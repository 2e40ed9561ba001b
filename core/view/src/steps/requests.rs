//! Follows one request from its client through the logs and back, and describes each stage for the
//! walkthrough of a run.
//!
//! This file has the stages at the client, and `servers.rs` those in between.

mod servers;

use super::Moment;
use super::events::known_cause;
use super::note::{Note, Rank};
use crate::explain::cache::{told, told_reply};
use crate::explain::{explain, span};
use crate::key::{Key, requests};
use crate::model::Tone;
use crate::reach::are_linked;
use flotilla_cache::internal::LogCommand;
use flotilla_cache::{Command, Sequence, SessionId};
use flotilla_replica::{ClientId, RequestBody, RoleKind};
use flotilla_sim::internal::{Action, SimEvent, SimEventKind};
use flotilla_sim::{
    ClientEvent, MessageId, MessageKind, Operation, OperationResult, Payload, Place, RetryReason,
    Traffic,
};
use flotilla_types::{Index, Instant, NodeId, Position};
use std::sync::Arc;

/// The maximum number of characters of a command or a reply in a title.
const QUOTED: usize = 32;

#[derive(Debug)]
pub(super) struct Request {
    client: ClientId,
    /// Whether the reader sent it, and is addressed as "you".
    is_own: bool,
    command: String,
    sent: Instant,
    source: Source,
    /// What the cluster is asked, once the request's turn has come.
    operation: Option<Arc<Operation>>,
    /// Its session and sequence number, which tell its entries from those of an equal request.
    number: Option<(SessionId, Sequence)>,
    /// Its log entries. Each attempt can add an entry.
    entries: Vec<Position>,
    committed: Option<Index>,
    is_answered: bool,
    /// Whether all servers that the leader reaches have applied it.
    is_everywhere: bool,
    /// Whether it is a blocking command that has found nothing.
    is_blocked: bool,
}

#[derive(Debug)]
enum Source {
    /// The client asks the servers itself, after `ahead` other requests.
    Client { ahead: usize },
    /// The client's server asks for it, and replies on this connection.
    Connection(u32),
}

/// Returns the one command that an action sends, shortened for a title.
pub(super) fn command(action: &Action) -> Option<String> {
    match action {
        Action::Ask { operation, .. } => Some(quoted(&operation.to_string())),
        Action::Send { lines, .. } if lines.len() == 1 => Some(quoted(&lines[0])),
        _ => None,
    }
}

fn quoted(text: &str) -> String {
    match text.char_indices().nth(QUOTED) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into(),
    }
}

/// Returns the requests that clients begin at this moment.
fn invoked<'a>(moment: &'a Moment) -> impl Iterator<Item = (ClientId, &'a Operation)> {
    let events = moment.step.events.iter();
    events.filter_map(|event| match (event.place, &event.kind) {
        (Place::Client(id), SimEventKind::Client(ClientEvent::Invoked(it))) => Some((id, &**it)),
        _ => None,
    })
}

impl Request {
    fn new(moment: &Moment, client: ClientId, command: String, source: Source) -> Request {
        Request {
            client,
            is_own: false,
            command,
            sent: moment.step.time,
            source,
            operation: None,
            number: None,
            entries: Vec::new(),
            committed: None,
            is_answered: false,
            is_everywhere: false,
            is_blocked: false,
        }
    }

    /// Starts to follow an action's request. Returns `None` unless the action has sent a single
    /// request.
    pub fn of_action(moment: &Moment, action: &Action, is_own: bool) -> Option<Request> {
        let (client, source) = match *action {
            Action::Ask { client, .. } => {
                let queued = moment.world.clients()[client.0 as usize - 1].queued();
                let ahead = queued.saturating_sub(1);
                (client, Source::Client { ahead })
            }
            Action::Send {
                client, connection, ..
            } if moment.step.traffic().next().is_some() => (client, Source::Connection(connection)),
            _ => return None,
        };
        Some(Request {
            is_own,
            ..Request::new(moment, client, command(action)?, source)
        })
    }

    /// Returns the first request that begins at this moment, if that is a write.
    pub fn of_any_write(moment: &Moment) -> Option<Request> {
        let (client, operation) = invoked(moment).next().filter(|it| it.1.writes())?;
        let command = quoted(&operation.to_string());
        let source = Source::Client { ahead: 0 };
        Some(Request::new(moment, client, command, source))
    }

    pub fn is_over(&self) -> bool {
        self.is_answered && (self.entries.is_empty() || self.is_everywhere)
    }

    /// Tells whether the cluster still has work to do for the request.
    pub fn is_busy(&self) -> bool {
        !self.is_blocked
    }

    /// Returns the request's first key, while the cluster is being asked.
    pub fn key(&self) -> Option<String> {
        let keys = Key::all_of(&self.operation.as_deref()?.into());
        Some(keys.first().filter(|it| it.database == 0)?.name().name)
    }

    /// Says what the request waits for, if it has no answer yet.
    pub fn waits(&self) -> Option<String> {
        let what = match self.is_blocked {
            true => "an element",
            false => "its answer",
        };
        (!self.is_answered).then(|| format!("{} still waits for {what}.", self.command))
    }

    /// Returns a note for each stage that the request reaches at this moment.
    pub fn follow(&mut self, moment: &Moment) -> Vec<Note> {
        let added = self.added(moment);
        let mut notes = Vec::new();
        for (place, event) in moment.step.events.iter().enumerate() {
            notes.extend(match (event.place, &event.kind) {
                (_, SimEventKind::Connection(it)) if it.client == self.client => {
                    self.on_connection(moment, it.connection, &it.traffic)
                }
                (Place::Client(id), _) if id == self.client && !self.is_answered => {
                    self.at_client(moment, event).map(|it| it.at(Some(place)))
                }
                (Place::Node(node), _) => {
                    let write = self.in_log(moment, node, event);
                    let write = write.map(|it| it.at(Some(place)).ranked(Rank::Request));
                    let stage = write.or_else(|| self.read(moment, node, event));
                    stage.map(|it| it.mark(node))
                }
                _ => None,
            });
        }
        notes.extend(added);
        notes.extend(self.applied_everywhere(moment));
        if moment.step.time == self.sent {
            notes.push(self.sending(moment));
        }
        notes
    }

    /// Returns the server that forwards the request, if the client sent it on a connection.
    fn server(&self, moment: &Moment) -> Option<NodeId> {
        let is_connected = matches!(self.source, Source::Connection(_));
        moment.world.server_of(self.client).filter(|_| is_connected)
    }

    /// Says whether a server can take the request: `leads`, `is down`.
    fn state_of(&self, moment: &Moment, to: NodeId) -> &'static str {
        let is_cut = |from| !are_linked(moment.world, from, to);
        match moment.role(to) {
            None if moment.world.is_replay() => "is down or not recorded",
            None => "is down",
            _ if self.server(moment).is_some_and(is_cut) => "is cut off from it",
            _ if moment.world.node(to).input_queue().is_paused() => "is paused",
            Some(RoleKind::Leader) => "leads",
            Some(_) => "doesn't lead",
        }
    }

    fn sending(&self, moment: &Moment) -> Note {
        let Request {
            client, command, ..
        } = self;
        let asked = moment.observer.open_causes.asked(*client);
        let text = match (self.server(moment), asked) {
            (Some(server), _) if self.is_answered => {
                format!("{server} answers this without the other servers.")
            }
            (Some(server), _) => {
                let connected = format!("{client} is connected to {server}");
                match moment.replica(server).and_then(|it| it.raft().leader()) {
                    Some(leader) if leader == server => format!("{connected}, which leads."),
                    Some(leader) => {
                        let state = self.state_of(moment, leader);
                        format!(
                            "{connected}, a follower. So {server} has to ask {leader}, which {state}."
                        )
                    }
                    None => format!("{connected}, which knows no leader. So the command waits."),
                }
            }
            (None, Some(server)) if self.operation.is_some() => {
                let state = self.state_of(moment, server);
                format!("A client can only guess who leads. It tries {server}, which {state}.")
            }
            _ => format!("It waits until {client} has the answers to its earlier requests."),
        };
        let note = Note::new(format!("{client} sends {command}"), text);
        note.ranked(Rank::Action).mark(client)
    }

    fn at_client(&mut self, moment: &Moment, event: &SimEvent) -> Option<Note> {
        let client = self.client;
        let has_begun = self.operation.is_some() || matches!(self.source, Source::Connection(_));
        let note = match &event.kind {
            SimEventKind::Client(ClientEvent::Invoked(operation)) => {
                self.on_invoked(operation);
                return None;
            }
            SimEventKind::Sent { message, .. } => {
                self.number = self.number.or_else(|| self.number_in(moment, *message));
                return None;
            }
            SimEventKind::Client(ClientEvent::SessionOpened(_)) if has_begun => Note::new(
                match self.server(moment) {
                    Some(server) => format!("{server} first gets a session for {client}"),
                    None => format!("{client} first gets a session"),
                },
                "A session numbers a client's writes, so that none is applied twice. Opening it \
                 took an entry of its own.",
            ),
            SimEventKind::Client(ClientEvent::Retried { to, why, .. }) if has_begun => {
                self.retry(moment, event, *to, *why)
            }
            SimEventKind::Client(ClientEvent::Answered(it)) => {
                self.operation
                    .take_if(|own| Arc::ptr_eq(own, &it.operation))?;
                match (&self.source, &it.result) {
                    (Source::Connection(number), _) => self.blocked(moment, *number)?,
                    (_, OperationResult::GivenUp { .. } | OperationResult::Refused(_)) => {
                        self.end(Note::of(&explain(event)))
                    }
                    (_, result) => self.answer(moment, &told(result)),
                }
            }
            _ => return None,
        };
        Some(note.mark(client))
    }

    fn on_invoked(&mut self, operation: &Arc<Operation>) {
        let is_command = matches!(
            **operation,
            Operation::Redis { .. } | Operation::Batch { .. }
        );
        match &mut self.source {
            _ if self.operation.is_some() => {}
            Source::Client { ahead: ahead @ 1.. } => *ahead -= 1,
            Source::Connection(_) if !is_command => {}
            // The request begins. Reset its progress, because a blocking command makes a new
            // request whenever it wakes up.
            _ => {
                self.operation = Some(Arc::clone(operation));
                self.number = None;
                self.entries.clear();
                self.committed = None;
                self.is_blocked = false;
            }
        }
    }

    /// Returns the request's session and sequence number, if this message carries it.
    fn number_in(&self, moment: &Moment, message: MessageId) -> Option<(SessionId, Sequence)> {
        if let Payload::Request(request) = &moment.world.network().get(message)?.payload
            && let RequestBody::Command(Command::Apply(apply)) = &request.body
            && self.has_keys_of(&LogCommand::Apply(apply.clone()))
        {
            return Some((apply.session, apply.sequence));
        }
        None
    }

    /// Tells whether an entry has a request for the same keys. Events have only the start of a long
    /// value, so the requests themselves can't be compared.
    fn has_keys_of(&self, entry: &LogCommand) -> bool {
        self.operation.as_deref().is_some_and(|own| {
            let keys = Key::all_of(&own.into());
            requests(entry).iter().any(|it| Key::all_of(it) == keys)
        })
    }

    fn retry(&self, moment: &Moment, event: &SimEvent, to: NodeId, why: RetryReason) -> Note {
        let because = known_cause(moment).map_or(String::new(), |it| format!(", because {it}"));
        let has_response = moment.step.events.iter().any(|it| {
            matches!(
                it.kind,
                SimEventKind::Delivered {
                    kind: MessageKind::Response,
                    ..
                }
            )
        });
        let Request {
            client, command, ..
        } = self;
        let server = self.server(moment);
        let state = self.state_of(moment, to);

        let why = match why {
            RetryReason::Redirected if has_response && server.is_none() => {
                let text = format!("The server that it asked names {to}, which {state}.");
                return Note::new(format!("{client} is redirected to {to}"), text);
            }
            RetryReason::Redirected => {
                "It has no answer yet, and turns to the last leader that it knows.".into()
            }
            RetryReason::TimedOut => format!("No answer came in time{because}."),
            RetryReason::NoLeader => "It tries each server in turn, to find a leader.".into(),
            RetryReason::Unknown => {
                "The leader that had it has stepped down without a result.".into()
            }
            _ => Note::of(&explain(event)).text,
        };
        let note = match server {
            Some(server) if server == to => {
                Note::new(format!("{server} tries {command} again"), why)
            }
            Some(server) => Note::new(format!("{server} sends {command} to {to}"), why),
            None => Note::new(format!("{client} sends {command} again, to {to}"), why),
        };
        let subject = format!("the request of {} is sent again", self.sent);
        note.and(format_args!("{to} {state}.")).about(subject)
    }

    fn on_connection(&mut self, moment: &Moment, number: u32, traffic: &Traffic) -> Option<Note> {
        if self.is_answered || !matches!(self.source, Source::Connection(own) if own == number) {
            return None;
        }
        match traffic {
            Traffic::Reply(reply) => Some(self.answer(moment, &told_reply(reply))),
            Traffic::Closed(_) => Some(self.end(Note::new(
                format!("{} loses its connection, and gets no answer", self.client),
                format!("It can't know whether {} has run.", self.command),
            ))),
            _ => None,
        }
    }

    fn answer(&mut self, moment: &Moment, (reply, tone): &(String, Tone)) -> Note {
        let gets = match self.is_own {
            true => "You get".into(),
            false => format!("{} gets", self.client),
        };
        let took = span(moment.step.time.since(self.sent));
        let short = match reply.split_once(' ') {
            Some((code, _)) if quoted(reply) != *reply => quoted(code),
            _ => quoted(reply),
        };
        let note = Note::new(
            format!("{gets} the answer: {short}"),
            format!("{} took {took}.", self.command),
        );
        let note = match short == *reply {
            true => note,
            false => note.and(format_args!("The whole answer is “{reply}”.")),
        };
        self.end(match self.committed {
            Some(index) if *tone == Tone::Plain => note.mark_entry(index).and(format_args!(
                "Entry {index} is on a majority of the disks, so it outlasts a crash of the leader."
            )),
            Some(index) => note.mark_entry(index),
            None => note,
        })
    }

    fn end(&mut self, note: Note) -> Note {
        self.is_answered = true;
        note.ranked(Rank::Request).may_end().mark(self.client)
    }

    /// Returns a note if the cluster's answer leaves the connection blocked. Otherwise the reply
    /// gets the note.
    fn blocked(&mut self, moment: &Moment, connection: u32) -> Option<Note> {
        let asks_again = invoked(moment).any(|it| it.0 == self.client);
        if asks_again || !moment.world.connection(self.client, connection)?.is_blocked {
            return None;
        }
        self.is_blocked = true;
        self.entries.clear();
        self.committed = None;
        let title = format!("{} waits for an element", self.client);
        let text = "There is none yet. Its server asks again when its own cache has one.";
        Some(Note::new(title, text))
    }
}
