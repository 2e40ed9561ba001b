//! Follows one request from its client through the logs and back, until its fate is known.
//!
//! This file says which requests are followed, and for how long. `client.rs` has the stages at the
//! client, and `servers.rs` those in between.

mod client;
mod servers;

use super::Moment;
use super::fact::{Asked, Content, Fact, Interest, Message, Progress};
use super::keys::NAMED_KEYS;
use super::moment::running;
use super::narration::shortened;
use super::step_draft::StepDraft;
use client::Attempts;
use flotilla_frame::cluster::key::Key;
use flotilla_frame::observer::open_requests::{OpenWrite, WriteNumber};
use flotilla_replica::ClientId;
use flotilla_sim::{
    Action, Address, ClientEvent, ConnectionEvent, Operation, Place, SimEventKind, Traffic, World,
};
use flotilla_types::{Index, Instant, NodeId, Position};
use std::sync::Arc;

#[derive(Debug)]
pub(super) struct Request {
    /// How steps name the request.
    label: Asked,
    sent_at: Instant,
    source: Source,
    /// What the cluster is asked, from when the request's turn has come until it is answered.
    operation: Option<Arc<Operation>>,
    attempts: Attempts,
    number: Option<WriteNumber>,
    log_progress: LogProgress,
    answer: Option<Answer>,
    /// Whether it is a blocking command that has found nothing.
    is_blocked: bool,
}

#[derive(Debug)]
enum Source {
    /// The client asks the servers itself, after `ahead` other requests.
    Client { ahead: usize },
    /// The client's server asks for it, and replies on this connection, after the replies to
    /// `ahead` other commands.
    Connection { number: u32, ahead: usize },
}

/// What has become of a request in the logs. Each attempt can add an entry.
#[derive(Debug, Default)]
struct LogProgress {
    /// All entries that have carried it.
    entries: Vec<Position>,
    /// Those that no leader has applied or lost yet.
    pending: Vec<Position>,
    /// Its first committed entry.
    committed: Option<Position>,
    /// The entries as which it has run. Only a bug causes a second one.
    executions: Vec<Index>,
    /// The servers that have applied the committed entry, or installed a snapshot with it.
    appliers: Vec<NodeId>,
    /// Whether all servers that the leader reaches have got past that entry.
    is_applied_everywhere: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Answer {
    Success,
    /// The client has got an error, has given up, or has lost its connection.
    Failure,
}

/// Returns the last command that an action sends, shortened for a title.
pub(super) fn command(action: &Action) -> Option<String> {
    match action {
        Action::Ask { operation, .. } => Some(shortened(&operation.to_string())),
        Action::Send { lines, .. } => Some(shortened(lines.last()?)),
        _ => None,
    }
}

/// Returns the requests that clients begin at this moment.
fn invoked<'a>(moment: &'a Moment) -> impl Iterator<Item = (ClientId, &'a Operation)> {
    let events = moment.step.events.iter();
    events.filter_map(|event| match (event.place, &event.kind) {
        (Place::Client(client), SimEventKind::Client(ClientEvent::Invoked(operation))) => {
            Some((client, &**operation))
        }
        _ => None,
    })
}

/// Tells whether this moment's action takes something away from the cluster.
fn is_fault(moment: &Moment) -> bool {
    let mut events = moment.step.events.iter();
    events.any(|event| event.kind.is_fault())
        || matches!(
            moment.action(),
            Some(Action::ShutDown { .. } | Action::TransferLeadership { .. })
        )
}

impl Request {
    fn new(label: Asked, sent_at: Instant, source: Source) -> Request {
        Request {
            label,
            sent_at,
            source,
            operation: None,
            attempts: Attempts::default(),
            number: None,
            log_progress: LogProgress::default(),
            answer: None,
            is_blocked: false,
        }
    }

    /// Starts to follow an action's request, or the last of its commands. Returns `None` for an
    /// action that sends neither, or a whole workload.
    pub fn of_action(moment: &Moment, action: &Action, interest: Interest) -> Option<Request> {
        let (client, source) = match *action {
            Action::Ask { client, .. } => {
                let queued = moment.world.clients()[client.0 as usize - 1].queued();
                let ahead = queued.saturating_sub(1);
                (client, Source::Client { ahead })
            }
            Action::Send {
                client, connection, ..
            } => {
                let is_sent = |event: &&ConnectionEvent| {
                    (event.client, event.connection) == (client, connection)
                        && matches!(event.traffic, Traffic::Sent(_))
                };
                let sent = moment.step.traffic().filter(is_sent).count();
                let held = moment.world.held_lines(client, connection);
                let earlier = (sent + held.map_or(0, |lines| lines.len())).checked_sub(1)?;
                let source = Source::Connection {
                    number: connection,
                    ahead: moment.open_requests.unanswered(client, connection).count() + earlier,
                };
                (client, source)
            }
            _ => return None,
        };
        let label = Asked::new(client, command(action)?, interest);
        Some(Request::new(label, moment.step.time, source))
    }

    /// Returns the first request that begins at this moment, if that is a write.
    pub fn of_any_write(moment: &Moment) -> Option<Request> {
        let (client, operation) = invoked(moment).next()?;
        if !operation.writes() {
            return None;
        }
        let label = Asked::new(client, shortened(&operation.to_string()), Interest::Example);
        let source = Source::Client { ahead: 0 };
        Some(Request::new(label, moment.step.time, source))
    }

    /// Picks one of the writes that are open at an action. A fault may disturb any of them, and
    /// another action may free one that is stuck. It prefers the write whose client sends or
    /// receives the `touched` message, and then tells all of its stages. Otherwise it picks the
    /// oldest.
    pub fn adopt(moment: &Moment, touched: Option<Message>) -> Option<Request> {
        let stuck_after = moment.world.scenario().server.raft.election_timeout_min;
        let is_affected = |write: &OpenWrite| {
            is_fault(moment) || moment.step.time.since(write.since) >= stuck_after
        };
        let is_touched = |client: ClientId| {
            let address = Address::Client(client);
            touched.is_some_and(|message| message.from == address || message.to == address)
        };

        let open = moment.open_requests.writes();
        let open = open.filter(|(_, write)| is_affected(write));
        let (client, write) =
            open.min_by_key(|(client, write)| (!is_touched(*client), write.since))?;

        let command = shortened(&write.operation.to_string());
        let interest = if is_touched(client) {
            Interest::Example
        } else {
            Interest::Adopted
        };
        let label = Asked::new(client, command, interest);
        let mut request = Request::new(label, write.since, Source::Client { ahead: 0 });
        request.begin(&write.operation);
        request.number = write.number;
        request.attempts = Attempts::of_open(write.request);
        request.find_entries(moment.earlier);
        Some(request)
    }

    /// Notes that the cluster is asked for `operation`. That resets the progress, because a
    /// blocking command makes a new request whenever it wakes up.
    fn begin(&mut self, operation: &Arc<Operation>) {
        let keys = Key::all_of(&(&**operation).into());
        self.label.keys = keys.iter().take(NAMED_KEYS).map(Key::name).collect();
        self.operation = Some(Arc::clone(operation));
        self.attempts.forget_request();
        self.number = None;
        self.log_progress = LogProgress::default();
        self.is_blocked = false;
    }

    /// Tells whether it is followed only because it was open at an action. See [`Request::adopt`].
    pub fn is_adopted(&self) -> bool {
        self.label.interest == Interest::Adopted
    }

    /// Tells whether a server sends the request for one of its client's connections.
    pub fn is_on_connection(&self, world: &World) -> bool {
        let server = |id| world.server_of_request(self.label.client, id);
        matches!(self.source, Source::Connection { .. })
            || self.attempts.request().and_then(server).is_some()
    }

    /// Tells whether it is a write whose client still waits.
    pub fn is_open_write(&self) -> bool {
        self.answer.is_none() && self.operation.as_deref().is_some_and(Operation::writes)
    }

    /// Tells whether it is the reader's write, and was committed as this entry.
    pub fn wrote(&self, index: Index) -> bool {
        let committed = self.log_progress.committed.map(|entry| entry.index);
        !self.is_adopted() && committed == Some(index)
    }

    /// Tells whether its fate is known: its client has an answer, and no copy of it can still be
    /// committed.
    pub fn is_over(&self, world: &World) -> bool {
        let awaits_followers = self.log_progress.committed.is_some()
            && !self.log_progress.is_applied_everywhere
            && !self.is_adopted();
        if self.answer.is_none() || !self.log_progress.pending.is_empty() || awaits_followers {
            return false;
        }

        let content = self.attempts.request().map(Content::Request);
        let has_copy_in_flight = world.network().in_flight().any(|sent| {
            sent.from == Address::Client(self.label.client)
                && Some(Message::of(sent).content) == content
        });
        !has_copy_in_flight
    }

    /// Tells whether the cluster still has work to do for the request.
    pub fn is_busy(&self) -> bool {
        !self.is_blocked
    }

    /// Returns the request's first key, for the caches to show.
    pub fn key(&self) -> Option<String> {
        let key = self.label.keys.first()?;
        (key.database == 0).then(|| key.name.clone())
    }

    /// Says how far the request has come, unless its outcome is known.
    pub fn open_fact(&self, world: &World) -> Option<Fact> {
        let logged = self.log_progress.pending.iter().rev().find_map(|entry| {
            let holders = running(world).filter(|replica| self.is_held(replica, *entry));
            let holders = Vec::from_iter(holders.map(|replica| replica.id()));
            if holders.is_empty() {
                return None;
            }
            Some(Progress::Logged {
                entry: *entry,
                holders,
            })
        });

        let is_waiting = self.answer.is_none() && self.is_awaited(world);
        let progress = match (self.log_progress.committed, logged) {
            _ if self.is_blocked && is_waiting => Progress::Blocked,
            (Some(entry), _) if is_waiting => Progress::Committed(entry),
            (None, Some(logged)) => logged,
            (None, None) if is_waiting => Progress::Unanswered,
            _ => return None,
        };
        let request = self.label.clone();
        Some(Fact::IsOpen { request, progress })
    }

    /// Tells whether the client has any request left that this could be.
    fn is_awaited(&self, world: &World) -> bool {
        let client = &world.clients()[self.label.client.0 as usize - 1];
        match self.source {
            Source::Client { .. } => client.in_flight() + client.queued() > 0,
            Source::Connection { number, .. } => {
                world.connection(client.id(), number).is_some()
                    || world.held_lines(client.id(), number).is_some()
            }
        }
    }

    /// Returns a draft for each stage that the request reaches at this moment.
    pub fn follow(&mut self, moment: &Moment) -> Vec<StepDraft> {
        let client = self.label.client;
        let appended = self.appended(moment);
        let mut drafts = Vec::new();
        for (event_index, event) in moment.step.events.iter().enumerate() {
            let draft = match (event.place, &event.kind) {
                (_, SimEventKind::Connection(traffic)) if traffic.client == client => {
                    self.on_connection(moment, traffic.connection, &traffic.traffic)
                }
                // The new cluster reuses the positions of the old one's entries.
                (_, SimEventKind::ClusterRecreated { .. }) => {
                    self.log_progress = LogProgress::default();
                    None
                }
                (Place::Client(id), _) if id == client && self.answer.is_none() => {
                    let draft = self.client_stage(moment, event);
                    draft.map(|draft| draft.at(Some(event_index)))
                }
                (Place::Node(server), _) => {
                    self.attempts.record_redirect(client, server, event);
                    let write = self.log_stage(moment, server, event);
                    let write = write.map(|draft| draft.at(Some(event_index)));
                    write.or_else(|| self.read_stage(moment, server, event))
                }
                _ => None,
            };
            drafts.extend(draft);
        }

        // A command that was held back ends with its client's attempt to connect.
        if matches!(self.source, Source::Connection { .. }) && !self.is_awaited(moment.world) {
            self.answer.get_or_insert(Answer::Failure);
        }

        drafts.extend(appended);
        drafts.extend(self.applied_everywhere(moment));
        if moment.step.time == self.sent_at && !self.is_adopted() {
            drafts.push(self.sending(moment));
        }
        drafts
    }
}

impl Asked {
    fn new(client: ClientId, command: String, interest: Interest) -> Asked {
        Asked {
            client,
            command,
            keys: Vec::new(),
            interest,
        }
    }
}
