//! The transcript of a client's prompt, which works like `redis-cli`: the traffic on the client's
//! first connection, as of the moment shown.
//!
//! It only observes; the simulated server decides how a connection behaves. `exchanges.rs` adds the
//! commands that a client was told to send without a connection.

mod exchanges;
mod stage;
#[cfg(test)]
mod tests;

use super::Session;
use bytes::Bytes;
use flotilla_client::ConnectionState;
use flotilla_frame::events::event_id;
use flotilla_frame::explain::prompt as words;
use flotilla_frame::model::{Awaited, OpenCommand, PromptState, TranscriptLine};
use flotilla_frame::observer::caption_context::PROMPT;
use flotilla_redis::{COMMANDS, Run, ServerCommand, blocking, join_line, split_line};
use flotilla_replica::{ClientId, Event as ReplicaEvent};
use flotilla_sim::{
    Action, Cause, Client, ClientEvent, ClosedBy, Node, Place, ServerChoice, SimEvent,
    SimEventKind, Step, Traffic, World,
};
use flotilla_types::{Duration, Index, Instant, NodeId};
use std::collections::BTreeMap;

/// How many lines of one client are shown.
const SHOWN_LINES: usize = 100;
/// The minimum number of a client's newest lines that are kept. Older ones are dropped, because
/// nothing else bounds a subscriber's messages.
const KEPT_LINES: usize = 20_000;
/// How long after another prompt's reply a blocked or subscribed client may still get something.
const WAKE_WINDOW: Duration = Duration::millis(50);
/// Replaces `WAKE_WINDOW` while the client's server has not applied that reply's entry.
const LAGGING_WAKE_WINDOW: Duration = Duration::millis(1_000);

#[derive(Debug, Default)]
pub(super) struct Transcripts(BTreeMap<ClientId, Transcript>);

/// One client's lines, in the order of their steps.
#[derive(Debug, Default)]
struct Transcript(Vec<Line>);

#[derive(Debug)]
struct Line {
    step: u64,
    kind: LineKind,
}

#[derive(Debug)]
enum LineKind {
    Command(Command),
    Message(Output),
    Opened(NodeId),
    Closed {
        note: String,
        /// The connection's server, unless the client has closed it.
        lost: Option<NodeId>,
    },
    /// No server took this line.
    NotSent(String),
}

#[derive(Debug)]
struct Command {
    input: String,
    sent: Instant,
    /// The connection's state when the command was sent.
    state: ConnectionState,
    /// For a blocking command, each change in the number of its open requests to the cluster.
    requests: Vec<RequestCount>,
    /// The step in which a blocking command first found nothing.
    found_nothing_at: Option<u64>,
    ended: Option<CommandEnd>,
}

/// How many requests a command has open after a step.
#[derive(Debug)]
struct RequestCount {
    step: u64,
    open: usize,
}

#[derive(Debug)]
struct CommandEnd {
    step: u64,
    /// The reply, or `None` if the connection was closed first.
    reply: Option<Box<Reply>>,
}

#[derive(Debug)]
struct Reply {
    output: Output,
    time: Instant,
    /// The connection's state after the reply.
    state: ConnectionState,
    /// The newest entry that any server had applied.
    applied: Index,
}

#[derive(Debug)]
struct Output {
    encoded: Bytes,
    event: Option<u64>,
}

impl Transcripts {
    /// Adds a step's traffic. `world` is the state after the step.
    pub(super) fn observe(&mut self, world: &World, step: &Step) {
        let (sender, inputs) = prompt_input(step).unzip();
        // Each `Traffic::Sent` consumes one input. Those that remain reached no server, unless the
        // client holds them back. It then sends them later, or just before these.
        let sent = step.traffic().filter(|event| {
            (Some(event.client), event.connection) == (sender, PROMPT)
                && matches!(event.traffic, Traffic::Sent(_))
        });
        let sent = sent.count();
        let inputs = inputs.filter(|inputs| sent <= inputs.len());
        let mut inputs = inputs.unwrap_or_default().into_iter();
        for event in step.traffic() {
            if event.connection == PROMPT {
                let transcript = self.0.entry(event.client).or_default();
                transcript.add(world, step, event.client, &event.traffic, &mut inputs);
            }
        }
        if let Some(client) = sender.filter(|client| world.held_lines(*client, PROMPT).is_none()) {
            let lines = inputs.map(|input| Line {
                step: step.number,
                kind: LineKind::NotSent(input),
            });
            self.0.entry(client).or_default().0.extend(lines);
        }
        for (client, transcript) in &mut self.0 {
            transcript.track_blocking(world, step, *client);
        }
    }

    pub(super) fn forget_after(&mut self, step: u64) {
        for Transcript(lines) in self.0.values_mut() {
            lines.truncate(lines.partition_point(|line| line.step <= step));
            for command in lines.iter_mut().filter_map(Line::command_mut) {
                command.requests.retain(|count| count.step <= step);
                command.found_nothing_at.take_if(|at| *at > step);
                command.ended.take_if(|end| end.step > step);
            }
        }
    }

    /// Tells whether a line of this client changes in this step.
    pub(super) fn changes_in(&self, client: ClientId, step: u64) -> bool {
        changed_at(self.until(client, step), step) == step
    }

    fn until(&self, client: ClientId, step: u64) -> &[Line] {
        let lines = self
            .0
            .get(&client)
            .map_or(&[][..], |transcript| &transcript.0);
        &lines[..lines.partition_point(|line| line.step <= step)]
    }

    /// Tells whether another prompt got a reply so recently that its command (a push or a PUBLISH,
    /// say) may still wake this client, which waits at `server`.
    fn may_wake(&self, client: ClientId, server: &Node, step: u64, now: Instant) -> bool {
        let applied = server.replica().map(|replica| replica.applied().index);
        let others = self.0.keys().filter(|other| **other != client);
        let mut replies = others.filter_map(|other| {
            commands(self.until(*other, step)).find_map(|command| command.reply(step))
        });
        replies.any(|reply| {
            let is_behind = applied < Some(reply.applied);
            let window = if is_behind {
                LAGGING_WAKE_WINDOW
            } else {
                WAKE_WINDOW
            };
            now.since(reply.time) < window
        })
    }
}

impl Transcript {
    fn add(
        &mut self,
        world: &World,
        step: &Step,
        client: ClientId,
        traffic: &Traffic,
        inputs: &mut impl Iterator<Item = String>,
    ) {
        let kind = match traffic {
            Traffic::Opened { server, .. } => LineKind::Opened(*server),
            Traffic::Sent(words) => LineKind::Command(Command {
                input: inputs
                    .next()
                    .unwrap_or_else(|| join_line(words.iter().map(|word| &word[..]))),
                sent: step.time,
                state: self.state(),
                requests: Vec::new(),
                found_nothing_at: None,
                ended: None,
            }),
            Traffic::Reply(encoded) => {
                let replicas = world.nodes().iter().filter_map(Node::replica);
                let applied = replicas.map(|replica| replica.applied().index).max();
                let reply = Reply {
                    output: Output::new(encoded, step, client),
                    time: step.time,
                    state: world.connection(client, PROMPT).unwrap_or_default(),
                    applied: applied.unwrap_or(Index::ZERO),
                };
                if let Some(oldest) = self.oldest_open_command() {
                    oldest.ended = Some(CommandEnd {
                        step: step.number,
                        reply: Some(reply.into()),
                    });
                }
                return;
            }
            Traffic::Message(encoded) => LineKind::Message(Output::new(encoded, step, client)),
            Traffic::Closed(by) => {
                let note = self.closing_note(client, *by, step.number);
                for command in self.open_commands() {
                    command.ended = Some(CommandEnd {
                        step: step.number,
                        reply: None,
                    });
                }
                let lost = self.server().filter(|_| *by != ClosedBy::Client);
                LineKind::Closed { note, lost }
            }
            _ => return,
        };

        let step = step.number;
        self.0.push(Line { step, kind });
        if self.0.len() > 2 * KEPT_LINES {
            self.0.drain(..KEPT_LINES);
        }
    }

    /// Returns the commands without a reply, newest first.
    fn open_commands(&mut self) -> impl Iterator<Item = &mut Command> {
        let newest_first = self.0.iter_mut().rev().filter_map(Line::command_mut);
        newest_first.take_while(|command| command.ended.is_none())
    }

    fn oldest_open_command(&mut self) -> Option<&mut Command> {
        self.open_commands().last()
    }

    /// Returns the connection's state after its latest reply.
    fn state(&self) -> ConnectionState {
        let mut lines = self.0.iter().rev();
        let state = lines.find_map(|line| match &line.kind {
            LineKind::Command(command) => Some(command.reply(u64::MAX)?.state),
            LineKind::Opened(_) => Some(ConnectionState::default()),
            LineKind::Message(_) | LineKind::Closed { .. } | LineKind::NotSent(_) => None,
        });
        state.unwrap_or_default()
    }

    /// Returns the server of the latest connection.
    fn server(&self) -> Option<NodeId> {
        self.0.iter().rev().find_map(|line| match line.kind {
            LineKind::Opened(server) => Some(server),
            _ => None,
        })
    }

    fn closing_note(&self, client: ClientId, by: ClosedBy, step: u64) -> String {
        let server = self
            .server()
            .map_or("The server".into(), |server| server.to_string());
        let cause = match by {
            ClosedBy::Client => format!("{client} closed the connection."),
            ClosedBy::ServerDown => format!("{server} is down, so the connection was closed."),
            ClosedBy::CutOff(why) => format!("{server} closed the connection: {why}."),
            ClosedBy::Server => format!("{server} closed the connection."),
        };
        let doubt = if waiting(&self.0, step).is_some_and(|command| !command.is_idle(step)) {
            " The last command may or may not have run."
        } else {
            ""
        };
        format!("{cause}{doubt} The next command connects again.")
    }

    /// Records how many requests to the cluster a blocking command has open, and when it first
    /// found nothing. `is_blocked` alone doesn't tell, because it is also set during an attempt.
    fn track_blocking(&mut self, world: &World, step: &Step, client: ClientId) {
        let state = world.connection(client, PROMPT);
        if !state.is_some_and(|state| state.is_blocked) {
            return;
        }
        let Some(command) = self.oldest_open_command() else {
            return;
        };

        let open = world.clients()[client.0 as usize - 1].forwarded();
        if open != command.open_requests(step.number) {
            command.requests.push(RequestCount {
                step: step.number,
                open,
            });
        }
        if open == 0 {
            command.found_nothing_at.get_or_insert(step.number);
        }
    }
}

/// Returns the client and its lines, if the step was caused by typing at a prompt.
fn prompt_input(step: &Step) -> Option<(ClientId, Vec<String>)> {
    let Cause::Action(action) = &step.cause else {
        return None;
    };
    match &**action {
        Action::Send {
            client,
            lines,
            connection: PROMPT,
            ..
        } => Some((*client, lines.clone())),
        _ => None,
    }
}

/// Returns the commands among `lines`, newest first.
fn commands(lines: &[Line]) -> impl Iterator<Item = &Command> {
    lines.iter().rev().filter_map(|line| match &line.kind {
        LineKind::Command(command) => Some(command),
        _ => None,
    })
}

/// Returns the oldest command that has no reply after this step.
fn waiting(lines: &[Line], step: u64) -> Option<&Command> {
    commands(lines)
        .take_while(|command| command.waits(step))
        .last()
}

/// Returns the latest step up to `step` that changed the lines, or 0.
fn changed_at(lines: &[Line], step: u64) -> u64 {
    let mut ends = commands(lines).filter_map(|command| Some(command.ended.as_ref()?.step));
    let found_nothing_at = waiting(lines, step).and_then(|command| command.found_nothing_at);
    let changes = [
        lines.last().map(|line| line.step),
        ends.find(|at| *at <= step),
        found_nothing_at.filter(|at| *at <= step),
    ];
    changes.into_iter().flatten().max().unwrap_or(0)
}

/// Says what the client sends or gets in this step.
fn caption(client: ClientId, lines: &[Line], step: u64) -> Option<String> {
    lines
        .iter()
        .rev()
        .take(SHOWN_LINES)
        .find_map(|line| match &line.kind {
            LineKind::Command(Command {
                ended:
                    Some(CommandEnd {
                        step: at,
                        reply: Some(reply),
                    }),
                ..
            }) if *at == step => Some(words::reply(client, &reply.output.encoded)),
            LineKind::Command(command) if command.found_nothing_at == Some(step) => {
                Some(words::waits(client))
            }
            _ if line.step != step => None,
            LineKind::Command(command) => Some(words::sends(client, &command.input)),
            LineKind::Message(output) => Some(words::message(client, &output.encoded)),
            LineKind::Opened(_) | LineKind::Closed { .. } | LineKind::NotSent(_) => None,
        })
}

fn label(client: ClientId, database: u32, mode: &str) -> String {
    match database {
        0 => format!("{client}{mode}>"),
        _ => format!("{client}[{database}]{mode}>"),
    }
}

fn label_of(client: ClientId, state: ConnectionState) -> String {
    let mode = match state.queued {
        Some(_) => "(TX)",
        None if is_subscribed(state) => "(subscribed)",
        None => "",
    };
    label(client, state.database.into(), mode)
}

fn is_subscribed(state: ConnectionState) -> bool {
    state.subscriptions.iter().any(|count| *count > 0)
}

impl Command {
    fn reply(&self, step: u64) -> Option<&Reply> {
        let end = self.ended.as_ref().filter(|end| end.step <= step)?;
        end.reply.as_deref()
    }

    /// Returns whether the command, blocking or not, is still pending at this step.
    fn waits(&self, step: u64) -> bool {
        self.ended.as_ref().is_none_or(|end| end.step > step)
    }

    /// Tells whether its reply has left the connection subscribed.
    fn is_listening(&self, step: u64) -> bool {
        let reply = self.reply(step);
        reply.is_some_and(|reply| is_subscribed(reply.state))
    }

    fn open_requests(&self, step: u64) -> usize {
        let latest = self.requests.iter().rfind(|count| count.step <= step);
        latest.map_or(0, |count| count.open)
    }

    fn has_found_nothing(&self, step: u64) -> bool {
        self.found_nothing_at.is_some_and(|at| at <= step)
    }

    /// Tells whether a blocking command is between attempts, so that it can't be taking effect.
    fn is_idle(&self, step: u64) -> bool {
        self.has_found_nothing(step) && self.open_requests(step) == 0
    }

    /// Returns what an open command waits for. It is an element only once an attempt found none.
    fn awaited(&self, step: u64) -> Awaited {
        if !self.has_found_nothing(step) {
            return Awaited::Reply;
        }
        let words = split_line(self.input.as_bytes()).unwrap_or_default();
        match blocking(&words) {
            Some(Ok(blocking)) if blocking.timeout.is_some() => Awaited::ElementOrTimeout,
            _ => Awaited::Element,
        }
    }
}

impl Output {
    /// Pairs an output with the event that caused it: the cluster's answer for a reply, or the
    /// applied entry for a published message.
    fn new(encoded: &Bytes, step: &Step, client: ClientId) -> Output {
        let is_answer = |event: &SimEvent| {
            event.place == Place::Client(client)
                && matches!(event.kind, SimEventKind::Client(ClientEvent::Answered(_)))
        };
        let is_applied = |event: &SimEvent| {
            matches!(
                event.kind,
                SimEventKind::Replica(ReplicaEvent::Applied { .. })
            )
        };
        let event_index = step.events.iter().rposition(is_answer);
        let event_index = event_index.or_else(|| step.events.iter().rposition(is_applied));
        Output {
            encoded: encoded.clone(),
            event: event_index.map(|event_index| event_id(step.number, event_index)),
        }
    }

    fn write_to(&self, line: &mut TranscriptLine) {
        line.output = Some(self.encoded.iter().copied().map(char::from).collect());
        line.event = self.event;
    }
}

impl Line {
    fn command_mut(&mut self) -> Option<&mut Command> {
        match &mut self.kind {
            LineKind::Command(command) => Some(command),
            _ => None,
        }
    }

    fn view(&self, client: ClientId, step: u64) -> TranscriptLine {
        let mut line = TranscriptLine {
            step: self.step,
            ..TranscriptLine::default()
        };
        match &self.kind {
            LineKind::Command(command) => {
                line.label = label_of(client, command.state);
                line.input = Some(command.input.clone());
                line.waits = command.waits(step);
                if let Some(reply) = command.reply(step) {
                    reply.output.write_to(&mut line);
                    line.took = Some(reply.time.since(command.sent).0);
                }
                line.is_lost = !line.waits && line.output.is_none();
            }
            LineKind::Message(output) => output.write_to(&mut line),
            LineKind::Opened(server) => line.note = Some(format!("Connected to {server}.")),
            LineKind::Closed { note, .. } => line.note = Some(note.clone()),
            LineKind::NotSent(input) => {
                line.label = label(client, 0, "");
                line.input = Some(input.clone());
                line.note = Some("Not sent: the server is down.".into());
            }
        }
        line
    }
}

impl Session {
    /// Returns the newest lines of a client's prompt until the moment shown, oldest first.
    #[must_use]
    pub fn transcript(&self, client: u32) -> Vec<TranscriptLine> {
        let step = self.timeline.world().steps();
        let id = ClientId(client);
        let exchange_views = self.prompt(client).exchanges.into_iter();
        let mut lines =
            Vec::from_iter(exchange_views.flat_map(|exchange| exchanges::lines(id, exchange)));
        let connection_lines = self.log.transcripts.until(id, step);
        let newest = &connection_lines[connection_lines.len().saturating_sub(SHOWN_LINES)..];
        lines.extend(newest.iter().map(|line| line.view(id, step)));
        lines.sort_by_key(|line| line.step);
        lines
    }

    /// Returns the line of the command that a client sent in the step `sent`, without its input.
    /// Unlike [`Session::transcript`], it copies no other lines, which may be large.
    #[must_use]
    pub fn reply_line(&self, client: u32, sent: u64) -> Option<TranscriptLine> {
        let step = self.timeline.world().steps();
        let id = ClientId(client);
        let mut line = if let Some(exchange) = self.log.exchanges.sent_in(id, sent, step) {
            exchanges::lines(id, exchange).pop()?
        } else {
            let lines = self.log.transcripts.until(id, sent.min(step)).iter().rev();
            let of_step = lines.take_while(|line| line.step == sent);
            let mut views = of_step.map(|line| line.view(id, step));
            views.find(|line| line.input.is_some())?
        };
        line.input = None;
        Some(line)
    }

    pub(super) fn prompt_state(&self, id: ClientId) -> PromptState {
        let world = self.timeline.world();
        let step = world.steps();
        let transcripts = &self.log.transcripts;
        let connection_lines = transcripts.until(id, step);
        let state = world.connection(id, PROMPT);
        let uses_pool = |client: &Client| client.id() == id && client.uses_pool();
        let is_connected =
            state.is_some() || world.runs_application(id) || world.clients().iter().any(uses_pool);
        let server = if is_connected {
            world.server_of(id)
        } else {
            None
        };
        let state = state.unwrap_or_default();

        let command = waiting(connection_lines, step);
        let held = world.held_lines(id, PROMPT);
        let first_held = held.iter().flatten().next().map(|input| OpenCommand {
            input: (*input).into(),
            sent: world.now().0,
            waits_for: Awaited::Server,
        });
        let is_busy = held.is_some() || command.is_some_and(|command| !command.is_idle(step));
        let is_listening = command.is_some() || is_subscribed(state);
        let now = self.timeline.cursor();
        let may_hear = |server| transcripts.may_wake(id, world.node(server), step, now);
        let changed_at =
            changed_at(connection_lines, step).max(self.log.exchanges.changed_at(id, step));
        let mut latest = connection_lines.iter().rev();
        let lost_server = latest.find_map(|line| match line.kind {
            LineKind::Closed { lost, .. } => Some(lost),
            LineKind::Opened(_) => Some(None),
            LineKind::Command(_) | LineKind::Message(_) | LineKind::NotSent(_) => None,
        });
        let choice = world.server_choice(id);

        PromptState {
            client: id.0,
            lost_server: lost_server.flatten().map(|server| server.0),
            chosen_server: match choice {
                Some(ServerChoice::Server(server)) => Some(server.0),
                Some(ServerChoice::Leader) | None => None,
            },
            seeks_leader: choice == Some(ServerChoice::Leader),
            is_dialing: held.is_some(),
            label: label_of(id, state),
            server: server.map(|server| server.0),
            is_subscribed: is_subscribed(state),
            open: first_held.or(command.map(|command| OpenCommand {
                input: command.input.clone(),
                sent: command.sent.0,
                waits_for: command.awaited(step),
            })),
            expects_more: is_busy || (is_listening && server.is_some_and(may_hear)),
            changed_at,
            caption: caption(id, connection_lines, changed_at),
        }
    }
}

/// Tells whether a line has words, and all its quotes are closed. A server replies to every such
/// line.
#[must_use]
pub fn can_send(line: &str) -> bool {
    split_line(line.as_bytes()).is_some_and(|words| !words.is_empty())
}

/// Returns the names of the commands that a simulated server refuses, because they need Lua or are
/// about a real server.
#[must_use]
pub fn real_server_commands() -> Vec<&'static str> {
    use ServerCommand::{Auth, Client, Flotilla, Hello, Info, Monitor, Slowlog};
    let rows = COMMANDS.iter().filter(|row| {
        matches!(
            row.run,
            Run::Script(_)
                | Run::Server(Auth | Client | Flotilla | Hello | Info | Monitor | Slowlog)
        )
    });
    rows.map(|row| row.name).collect()
}
