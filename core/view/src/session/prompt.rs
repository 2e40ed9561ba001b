//! The Redis commands that a client was told to send without a connection, with their replies. A
//! command and its reply are called an exchange.
//!
//! `transcript.rs` shows them in the client's prompt, between those on its connection.

use super::Session;
use flotilla_cache::{Answer, Found};
use flotilla_frame::events::event_id;
use flotilla_frame::explain::transaction::{encoded_error, encoded_reply};
use flotilla_frame::model::{ExchangeView, PromptView, RedisCommandInfo};
use flotilla_redis::{COMMANDS, Flag, Run, find, split_line};
use flotilla_replica::ClientId;
use flotilla_sim::{
    Action, Answered, Cause, Client, ClientEvent, Operation, OperationResult, Place, SimEvent,
    SimEventKind, Step, World,
};
use flotilla_types::{Instant, SmallMap};
use std::sync::Arc;

/// How many exchanges of one client are shown.
const SHOWN_EXCHANGES: usize = 100;

/// The exchanges of all clients. The limit on a scenario's actions bounds their number.
#[derive(Debug, Default)]
pub(super) struct Exchanges(SmallMap<ClientId, ClientExchanges>);

#[derive(Debug, Default)]
struct ClientExchanges {
    /// The client's exchanges, oldest first.
    all: Vec<Exchange>,
    /// The indexes in `all` of those without a reply, in ascending order.
    waiting: Vec<usize>,
    /// The steps in which the client sent a command or got a reply, in ascending order.
    changes: Vec<u64>,
}

#[derive(Debug)]
struct Exchange {
    step: u64,
    sent_at: Instant,
    operation: Operation,
    reply: Option<ExchangeReply>,
}

#[derive(Debug)]
struct ExchangeReply {
    step: u64,
    /// The index of its event in that step.
    event_index: usize,
    answered: Arc<Answered>,
}

impl Exchanges {
    pub(super) fn observe(&mut self, world: &World, step: &Step) {
        if let Cause::Action(action) = &step.cause
            && let Action::Ask { client, operation } = &**action
            && is_command(operation)
        {
            self.0.get_or_default(*client).send(step, operation);
        }

        // Without exchanges, skip the search for replies. That saves time in a recording, which has
        // many replies but no actions.
        if self.0.is_empty() {
            return;
        }
        for (event_index, event) in step.events.iter().enumerate() {
            if let Some((client, answered)) = reply_in(event)
                && let Some(exchanges) = self.0.get_mut(&client)
            {
                let reply = ExchangeReply {
                    step: step.number,
                    event_index,
                    answered: Arc::clone(answered),
                };
                exchanges.receive(&world.clients()[client.0 as usize - 1], reply);
            }
        }
    }

    /// Returns the latest step up to `step` in which the client sent a command or got its reply; 0
    /// if there is none.
    pub(super) fn changed_at(&self, client: ClientId, step: u64) -> u64 {
        let changes = self.0.get(&client).map_or(&[][..], |own| &own.changes);
        let past = &changes[..changes.partition_point(|change| *change <= step)];
        past.last().copied().unwrap_or(0)
    }

    /// Returns the exchange that began in the step `sent`, as of the step `shown`.
    pub(super) fn sent_in(&self, client: ClientId, sent: u64, shown: u64) -> Option<ExchangeView> {
        let latest = self.until(client, sent.min(shown)).last()?;
        (latest.step == sent).then(|| latest.view(shown))
    }

    fn until(&self, client: ClientId, step: u64) -> &[Exchange] {
        let all = self.0.get(&client).map_or(&[][..], |own| &own.all);
        &all[..all.partition_point(|exchange| exchange.step <= step)]
    }

    pub(super) fn forget_after(&mut self, step: u64) {
        for exchanges in self.0.values_mut() {
            exchanges.forget_after(step);
        }
    }
}

impl ClientExchanges {
    fn send(&mut self, step: &Step, operation: &Operation) {
        self.waiting.push(self.all.len());
        self.changes.push(step.number);
        self.all.push(Exchange {
            step: step.number,
            sent_at: step.time,
            operation: operation.clone(),
            reply: None,
        });
    }

    /// Gives a reply to the oldest waiting exchange with its command, if there is one.
    fn receive(&mut self, client: &Client, reply: ExchangeReply) {
        let is_answered = |index: &usize| self.all[*index].is_ended_by(client, &reply.answered);
        if let Some(position) = self.waiting.iter().position(is_answered) {
            let index = self.waiting.remove(position);
            self.changes.push(reply.step);
            self.all[index].reply = Some(reply);
        }
    }

    fn forget_after(&mut self, step: u64) {
        self.changes.retain(|change| *change <= step);
        self.all.retain(|exchange| exchange.step <= step);

        self.waiting.clear();
        for (index, exchange) in self.all.iter_mut().enumerate() {
            exchange.reply.take_if(|reply| reply.step > step);
            if exchange.reply.is_none() {
                self.waiting.push(index);
            }
        }
    }
}

/// Tells whether an action writes its request as a command, and not as a verb such as `put`.
fn is_command(operation: &Operation) -> bool {
    let is_queued = |operation: &Operation| {
        matches!(
            operation,
            Operation::Redis { .. } | Operation::Other { .. } | Operation::Unchanged { .. }
        )
    };
    match operation {
        Operation::Batch { operations } => operations.iter().all(is_queued),
        Operation::SetSetting { name, .. } => name == "level",
        single => matches!(
            single,
            Operation::Redis { .. }
                | Operation::Other { .. }
                | Operation::Watch { .. }
                | Operation::RaiseLevel {}
        ),
    }
}

/// Returns the client and its answer, if this event is one.
fn reply_in(event: &SimEvent) -> Option<(ClientId, &Arc<Answered>)> {
    match (event.place, &event.kind) {
        (Place::Client(client), SimEventKind::Client(ClientEvent::Answered(answered))) => {
            Some((client, answered))
        }
        _ => None,
    }
}

impl Session {
    /// Returns the commands of a client, and the replies that it has at the moment shown.
    #[must_use]
    pub fn prompt(&self, client: u32) -> PromptView {
        let shown = self.timeline.world().steps();
        let all = self.log.exchanges.until(ClientId(client), shown);
        let newest = &all[all.len().saturating_sub(SHOWN_EXCHANGES)..];
        PromptView {
            exchanges: newest.iter().map(|exchange| exchange.view(shown)).collect(),
        }
    }

    /// Tells whether the client gets a reply or a message in the step shown, begins to wait, or
    /// loses its connection.
    pub(super) fn is_reply(&self, client: ClientId, step: &Step) -> bool {
        let is_answered = || {
            step.events
                .iter()
                .filter_map(reply_in)
                .any(|(to, _)| to == client)
        };
        // An answer may only end a request of a workload, or one of the server's own, such as an
        // attempt of BLPOP. So it counts only if the transcript or an exchange changes.
        self.log.transcripts.changes_in(client, step.number)
            || is_answered() && self.log.exchanges.changed_at(client, step.number) == step.number
    }
}

impl Exchange {
    /// Tells whether an answer can be that to this command.
    fn is_ended_by(&self, client: &Client, answered: &Answered) -> bool {
        // A pool's answer has the command as the server has sent it, without its spelling and path.
        let sent = flotilla_cache::Operation::from;
        let is_same = self.operation == *answered.operation
            || client.uses_pool() && sent(&self.operation) == sent(&answered.operation);
        is_same && self.sent_at <= answered.invoked_at
    }

    /// Returns the reply, if it had come by this step.
    fn reply_by(&self, step: u64) -> Option<&ExchangeReply> {
        self.reply.as_ref().filter(|reply| reply.step <= step)
    }

    fn view(&self, shown: u64) -> ExchangeView {
        let mut view = ExchangeView {
            step: self.step,
            operation: self.operation.clone(),
            reply: String::new(),
            event: 0,
            took: 0,
            conditions: Vec::new(),
        };

        if let Some(ExchangeReply {
            step,
            event_index,
            answered,
        }) = self.reply_by(shown)
        {
            let mut reply = Vec::new();
            write_result(answered, &mut reply);
            reply
                .into_iter()
                .for_each(|byte| view.reply.push(byte.into()));
            view.event = event_id(*step, *event_index);
            view.took = answered.answered_at.since(answered.invoked_at).0;
            view.conditions = conditions(answered);
        }
        view
    }
}

/// Turns the answer to WATCH into the conditions with which its transaction begins.
fn conditions(answered: &Answered) -> Vec<Operation> {
    let mut conditions = Vec::new();
    if let Operation::Watch { of, database } = &*answered.operation
        && let OperationResult::Applied {
            answer: Answer::Found(Found::Watched(states)),
            ..
        } = &answered.result
    {
        let watched = of.iter().zip(states);
        conditions.extend(watched.map(|(key, seen)| Operation::unchanged(key, *database, *seen)));
    }
    conditions
}

/// Writes a result in RESP2, as a real server would send it.
fn write_result(answered: &Answered, out: &mut Vec<u8>) {
    let text: &[u8] = match &answered.result {
        OperationResult::Applied { answer, .. } => {
            return out.extend(encoded_reply(&(&*answered.operation).into(), answer));
        }
        OperationResult::Refused(refusal) => {
            return out.extend(encoded_error(refusal.clone().into()));
        }
        OperationResult::GivenUp {
            may_have_been_applied: true,
        } if answered.operation.writes() => {
            b"-UNCERTAIN no answer came in time, and the write may have been applied\r\n"
        }
        // Only `GivenUp` occurs here, because `list` is not a Redis command.
        OperationResult::GivenUp { .. } | OperationResult::Listed { .. } => {
            b"-CLUSTERDOWN no answer came in time, and nothing was written\r\n"
        }
    };
    out.extend_from_slice(text);
}

/// Returns the table of commands, for completion and help.
#[must_use]
pub fn redis_commands() -> Vec<RedisCommandInfo> {
    COMMANDS.iter().map(command_info).collect()
}

fn command_info(row: &flotilla_redis::Command) -> RedisCommandInfo {
    RedisCommandInfo {
        name: row.name,
        syntax: row.syntax,
        summary: row.summary,
        blocks: row.flags.contains(&Flag::Blocking),
        reads: matches!(row.run, Run::Read(_) | Run::Alone(_)),
        runs: match row.run {
            Run::Script(_) => "script",
            Run::Server(_) | Run::Sentinel => "connection",
            _ => "cache",
        },
    }
}

/// Splits a typed line into words, as `redis-cli` does. Invalid UTF-8 becomes U+FFFD.
///
/// # Errors
/// What `redis-cli` prints for an open quote, an unknown command or a wrong number of arguments.
pub fn command_words(line: &str) -> Result<Vec<String>, String> {
    let words = split_line(line.as_bytes()).filter(|words| !words.is_empty());
    let words = words.ok_or("Invalid argument(s)")?;
    find(&words).map_err(|error| format!("(error) {}", error.0.trim_end()))?;
    Ok(words
        .iter()
        .map(|word| String::from_utf8_lossy(word).into())
        .collect())
}

#[cfg(test)]
mod tests;
