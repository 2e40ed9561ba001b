//! Checks what the steps say of a Redis client's commands, against the traffic on its connection
//! and the answers in the servers' session tables.

use super::scene::{Past, Scene};
use bytes::Bytes;
use flotilla_cache::{Answer, Command, Execution, Operation, Sequence, SessionId};
use flotilla_frame::commands::{Effect, Seen};
use flotilla_frame::frame::cache::value_text;
use flotilla_frame::observer::latest_commands::{Abort, Published};
use flotilla_replica::{ClientId, Event, RequestBody};
use flotilla_sim::{ClosedBy, Payload, Place, SimEventKind, Step, Traffic, World};
use flotilla_types::{Duration, Index, Instant};
use flotilla_walkthrough::fact::{Fate, Repetition};
use std::collections::BTreeMap;

/// What all clients have sent on their first connections, and what the servers have run.
#[derive(Clone, Default)]
pub(super) struct Exchanges {
    sent: Vec<Sent>,
    runs: Vec<Run>,
    /// The client of each write request, and when it first sent it.
    requests: BTreeMap<(SessionId, Sequence), (ClientId, Instant)>,
    messages: Vec<(ClientId, Bytes)>,
    losses: Vec<(ClientId, Instant)>,
}

#[derive(Clone)]
struct Sent {
    client: ClientId,
    time: Instant,
    words: Vec<Bytes>,
    /// The values of the caches at that time.
    world: World,
    end: Option<(Instant, Option<Bytes>)>,
}

#[derive(Clone, PartialEq)]
struct Run {
    client: ClientId,
    requested: Instant,
    index: Index,
    operation: Operation,
    answer: Answer,
}

impl Exchanges {
    pub fn observe(&mut self, world: &World, step: &Step) {
        for event in &step.events {
            match (&event.kind, event.place) {
                (SimEventKind::Sent { message, .. }, Place::Client(client)) => {
                    let payload = world.network().get(*message).map(|sent| &sent.payload);
                    if let Some(Payload::Request(request)) = payload
                        && let RequestBody::Command(Command::Apply(apply)) = &request.body
                    {
                        let number = (apply.session, apply.sequence);
                        self.requests.entry(number).or_insert((client, step.time));
                    }
                }
                (SimEventKind::ClusterRecreated { .. }, _) => self.requests.clear(),
                (SimEventKind::Replica(event), Place::Node(id)) => {
                    self.on_event(world.node(id), event);
                }
                (SimEventKind::Connection(event), _) if event.connection == 1 => {
                    self.on_traffic(world, event.client, &event.traffic);
                }
                _ => {}
            }
        }
    }

    fn on_event(&mut self, node: &flotilla_sim::Node, event: &Event) -> Option<()> {
        let Event::Applied {
            index,
            command: Command::Apply(apply),
            taken: Execution::Done,
        } = event
        else {
            return None;
        };
        let (client, requested) = *self.requests.get(&(apply.session, apply.sequence))?;
        let session = node.replica()?.cache().session(apply.session)?;
        let pairs = match (&apply.operation, session.answer(apply.sequence)?) {
            (Operation::Series(all), Answer::Series(answers)) => all.iter().zip(answers).collect(),
            one => vec![one],
        };
        let is_known =
            |run: &Run| (run.client, run.requested, run.index) == (client, requested, *index);
        if !self.runs.iter().any(is_known) {
            self.runs
                .extend(pairs.into_iter().map(|(operation, answer)| Run {
                    client,
                    requested,
                    index: *index,
                    operation: operation.clone(),
                    answer: answer.clone(),
                }));
        }
        Some(())
    }

    fn on_traffic(&mut self, world: &World, client: ClientId, traffic: &Traffic) {
        let now = world.now();
        let mut open =
            (self.sent.iter_mut()).filter(|sent| sent.client == client && sent.end.is_none());
        match traffic {
            Traffic::Sent(words) => self.sent.push(Sent {
                client,
                time: now,
                words: words.clone(),
                world: world.clone(),
                end: None,
            }),
            Traffic::Reply(reply) => {
                open.next().expect("a command").end = Some((now, Some(reply.clone())))
            }
            Traffic::Message(message) => self.messages.push((client, message.clone())),
            Traffic::Closed(by) => {
                open.for_each(|sent| sent.end = Some((now, None)));
                self.losses
                    .extend((*by != ClosedBy::Client).then_some((client, now)));
            }
            _ => {}
        }
    }

    /// Returns the last command that a client has sent at this time.
    fn command(&self, client: ClientId, time: Instant) -> Option<&Sent> {
        (self.sent.iter()).rfind(|sent| (sent.client, sent.time) == (client, time))
    }

    /// Returns the runs of equal commands that have had an effect, and were requested since `sent`.
    fn effects<'a>(&'a self, sent: &'a Sent) -> impl Iterator<Item = &'a Run> {
        self.runs.iter().filter(move |run| {
            let is_equal = match &run.operation {
                Operation::Redis(command) => command.words[..] == sent.words[..],
                other => matches!(other, Operation::Batch(_)) && sent.words[0] == "EXEC",
            };
            let has_effect = match &run.answer {
                Answer::Reply(reply) if reply.starts_with(b"*-1") => sent.words[0][0] != b'B',
                Answer::Reply(reply) => !reply.starts_with(b"-"),
                other => matches!(other, Answer::Batch(_)),
            };
            run.client == sent.client && run.requested >= sent.time && is_equal && has_effect
        })
    }

    /// Tells whether a command has had no effect: other equal commands account for all runs.
    fn is_unapplied(&self, sent: &Sent) -> bool {
        let equal = self.sent.iter().filter(|other| {
            (other.client, &other.words) == (sent.client, &sent.words)
                && other.end.as_ref().is_none_or(|(end, _)| *end >= sent.time)
        });
        self.effects(sent).count() < equal.count()
    }

    fn last_exec(&self, client: ClientId) -> Option<(&[Sent], &Sent)> {
        let is_exec = |sent: &Sent| sent.client == client && sent.words[0] == "EXEC";
        let at = self.sent.iter().rposition(is_exec)?;
        Some((&self.sent[..at], &self.sent[at]))
    }
}

fn has_reply(run: &Run, reply: &Bytes) -> bool {
    match &run.answer {
        Answer::Reply(own) => own == reply,
        Answer::Batch(all) => all.iter().all(|answer| match answer {
            Answer::Reply(own) => reply.windows(own.len()).any(|part| part == own),
            _ => true,
        }),
        _ => false,
    }
}

pub(super) fn has_fate(fate: &Fate, scene: &Scene) -> Option<bool> {
    let exchanges = &scene.past.exchanges;
    let sent = exchanges.command(fate.request.client, fate.sent)?;
    let reply = sent.end.as_ref().map(|(_, reply)| reply.as_ref());
    let is_seen = match &fate.seen {
        Seen::Nothing => reply.is_none(),
        Seen::Closed => reply?.is_none(),
        Seen::Uncertain => reply??.starts_with(b"-UNCERTAIN"),
        Seen::Refusal(error) => reply?? == error && error[0] == b'-' && error[1] != b'U',
        Seen::Result(result) => reply?? == result && result[0] != b'-',
    };

    let has_effect = match fate.effect {
        _ if !fate.writes => fate.effect == Effect::Never,
        Effect::Applied(index) => exchanges.effects(sent).any(|run| {
            run.index == index && (fate.lost_reply.as_ref()).is_none_or(|lost| has_reply(run, lost))
        }),
        Effect::Undecided => exchanges.is_unapplied(sent),
        Effect::Never => {
            let (_, future): (World, Past) = scene.run_until(scene.world.now() + Duration::secs(2));
            future.exchanges.is_unapplied(sent)
        }
    };
    let state = scene.world.connection(sent.client, 1);
    Some(is_seen && has_effect && (!fate.is_blocked || state?.is_blocked))
}

pub(super) fn was_repeated(repetition: &Repetition, scene: &Scene) -> Option<bool> {
    let exchanges = &scene.past.exchanges;
    let client = repetition.request.client;
    let attempts = repetition
        .sent
        .iter()
        .map(|time| exchanges.command(client, *time));
    let attempts: Vec<&Sent> = attempts.collect::<Option<_>>()?;
    let first = attempts[0];
    let runs = Vec::from_iter(exchanges.effects(first));

    let has_value = |world: &World, value: &Option<String>| {
        let key = repetition
            .change
            .as_ref()
            .map_or("", |change| &change.key.name);
        let mut replicas = world.nodes().iter().filter_map(|node| node.replica());
        replicas.any(|replica| replica.cache().get(key.as_bytes()).map(value_text) == *value)
    };
    Some(
        attempts.iter().all(|attempt| attempt.words == first.words)
            && (!repetition.finds_own_key
                || runs.iter().any(|run| has_reply(run, &"+OK\r\n".into())))
            && (repetition.entries.iter()).all(|index| runs.iter().any(|run| run.index == *index))
            && (repetition.lost_reply.as_ref())
                .is_none_or(|lost| runs.iter().any(|run| has_reply(run, lost)))
            && repetition.change.as_ref().is_none_or(|change| {
                has_value(&first.world, &change.before) && has_value(scene.world, &change.now)
            }),
    )
}

pub(super) fn is_aborted(client: ClientId, why: &Abort, scene: &Scene) -> Option<bool> {
    let exchanges = &scene.past.exchanges;
    let (earlier, exec) = exchanges.last_exec(client)?;
    let mut earlier = earlier.iter().filter(|sent| sent.client == client);
    let has_cause = match why {
        Abort::Changed(key) => {
            earlier.any(|sent| sent.words[0] == "WATCH" && sent.words.contains(&key.bytes))
                && exchanges.runs.iter().any(|run| {
                    run.requested >= exec.time && matches!(run.answer, Answer::BatchNotDone { .. })
                })
        }
        Abort::NotQueued(words) => earlier.any(|sent| {
            sent.words == *words && matches!(&sent.end, Some((_, Some(reply))) if reply[0] == b'-')
        }),
    };
    Some(has_cause && exchanges.is_unapplied(exec))
}

pub(super) fn is_under_watch(client: ClientId, scene: &Scene) -> Option<bool> {
    let (earlier, _) = scene.past.exchanges.last_exec(client)?;
    let own = earlier.iter().rev().filter(|sent| sent.client == client);
    let mut since_exec = own.take_while(|sent| sent.words[0] != "EXEC");
    Some(since_exec.any(|sent| sent.words[0] == "WATCH"))
}

/// Checks missed messages by counting. The runs of these tests have only the channel `news`.
pub(super) fn misses(
    client: ClientId,
    (count, first): (usize, Option<&Published>),
    is_subscribed: bool,
    scene: &Scene,
) -> Option<bool> {
    let (_, future) = scene.run_until(scene.world.now() + Duration::millis(500));
    let exchanges = &scene.past.exchanges;
    exchanges.losses.iter().find(|(own, _)| *own == client)?;

    let is_published = |run: &&Run| matches!(&run.operation, Operation::Redis(command) if command.words[0] == "PUBLISH");
    let published = |all: &Exchanges| Vec::from_iter(all.runs.iter().filter(is_published).cloned());
    let received = future
        .exchanges
        .messages
        .iter()
        .filter(|(own, _)| *own == client);
    let is_first = |first: &Published| {
        let mut runs = published(exchanges).into_iter();
        runs.any(|run| run.index == first.index)
    };

    let state = scene.world.connection(client, 1);
    let listens = state.is_some_and(|state| state.subscriptions[0] > 0);
    Some(
        count + received.count() <= published(&future.exchanges).len()
            && first.map_or(count == 0, is_first)
            && (is_subscribed || !listens),
    )
}
