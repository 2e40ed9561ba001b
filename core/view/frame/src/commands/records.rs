//! Extracts records of requests, answers and applied entries from each step of a run. It parses no
//! command, because it runs in every step.

use crate::cluster::key::{Key, requests};
use crate::events::{event_id, event_step};
use crate::explain::transaction::encoded_reply;
use bytes::Bytes;
use flotilla_cache::{
    Answer, Command, Execution, Operation, Refusal, Removed, Sequence, SessionId,
};
use flotilla_replica::{ClientId, Event, RequestBody};
use flotilla_sim::{
    Answered, ClientEvent, MessageId, Operation as Request, Payload, Place, SimEventKind, Step,
    World,
};
use flotilla_types::{Index, Instant, NodeId, SmallSet};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Roughly how many of the newest requests have their origin remembered.
const RETAINED_ORIGINS: usize = 10_000;

#[derive(Debug)]
pub struct Record {
    pub time: Instant,
    pub event: u64,
    pub what: What,
}

#[derive(Debug)]
pub enum What {
    Asked(ClientId, Arc<Request>),
    Answered(ClientId, Arc<Answered>),
    /// An operation was applied. Like `Removed`, it is recorded once, for the server that applies
    /// the entry first.
    Applied(Index, Box<Applied>),
    Removed(Index, Box<Removed>),
    /// The connections of a recorded server have ended.
    Disconnected(NodeId),
}

/// One operation of an entry.
#[derive(Debug)]
pub struct Applied {
    pub server: NodeId,
    pub operation: Operation,
    /// Who sent the request. None if the request was sent before the recording, or by a server that
    /// is not recorded.
    pub origin: Option<Origin>,
    pub reply: Option<Bytes>,
    pub is_refused: bool,
    pub has_met_full_cache: bool,
    /// The key under WATCH whose change has aborted this transaction.
    pub changed_key: Option<Key>,
}

/// Who sent a request, and when for the first time. In a recording, server N counts as client N.
#[derive(Clone, Copy, Debug)]
pub struct Origin {
    pub client: ClientId,
    pub step: u64,
    pub time: Instant,
}

#[derive(Clone, Debug, Default)]
pub struct Reader {
    /// The only client whose requests get an origin, if not all do.
    client: Option<ClientId>,
    /// The newest entry that a server has applied.
    newest: Index,
    origins: BTreeMap<(SessionId, Sequence), Origin>,
    /// The requests of `client` that no server has applied.
    unapplied: SmallSet<(SessionId, Sequence)>,
}

impl Reader {
    /// Creates a reader that knows the origin only of one client's requests. It also reports one of
    /// those at an index that has had another entry, as after a loss of data.
    #[must_use]
    pub fn of_client(client: ClientId) -> Reader {
        Reader {
            client: Some(client),
            ..Reader::default()
        }
    }

    /// Passes each record of a step to `emit`. `world` is the state after the step.
    pub fn read(&mut self, world: &World, step: &Step, mut emit: impl FnMut(Record)) {
        let newest_before = self.newest;
        let time = step.time;
        for (position, sim_event) in step.events.iter().enumerate() {
            let event = event_id(step.number, position);
            let mut add = |what| emit(Record { time, event, what });
            match (sim_event.place, &sim_event.kind) {
                (Place::Client(client), SimEventKind::Client(ClientEvent::Invoked(request))) => {
                    add(What::Asked(client, Arc::clone(request)))
                }
                (Place::Client(client), SimEventKind::Client(ClientEvent::Answered(answered))) => {
                    add(What::Answered(client, Arc::clone(answered)))
                }
                (Place::Client(client), SimEventKind::Sent { message, .. }) => self.on_sent(
                    world,
                    *message,
                    Origin {
                        client,
                        step: step.number,
                        time,
                    },
                ),
                (
                    Place::Node(node),
                    SimEventKind::Replica(Event::Applied {
                        index,
                        command,
                        taken,
                    }),
                ) if self.take_unapplied(command) || *index > newest_before => {
                    self.newest = self.newest.max(*index);
                    if *taken == Execution::Done {
                        self.on_entry(world, node, command, |applied| {
                            add(What::Applied(*index, applied.into()))
                        });
                    }
                }
                (_, SimEventKind::Replica(Event::KeysRemoved { index, removed }))
                    if *index > newest_before =>
                {
                    self.newest = self.newest.max(*index);
                    for removal in removed {
                        add(What::Removed(*index, removal.clone().into()));
                    }
                }
                (
                    Place::Node(node),
                    SimEventKind::Killed { .. }
                    | SimEventKind::Stopped { .. }
                    | SimEventKind::NotRecorded
                    | SimEventKind::Started { .. },
                ) if world.is_replay() => add(What::Disconnected(node)),
                (_, SimEventKind::SimulationBegins) => {
                    for node in world.nodes() {
                        add(What::Disconnected(node.id()));
                    }
                }
                (_, SimEventKind::ClusterRecreated { .. }) => self.forget_after(0, Index::ZERO),
                _ => {}
            }
        }
    }

    /// Forgets everything after `step`. `newest` is the newest entry that was read until this step.
    pub fn forget_after(&mut self, step: u64, newest: Index) {
        self.newest = newest;
        self.origins.retain(|_, origin| origin.step <= step);
    }

    /// Tells whether an entry has a request of `client` that is applied for the first time.
    fn take_unapplied(&mut self, entry: &Command) -> bool {
        matches!(entry, Command::Apply(apply)
            if self.unapplied.remove(&(apply.session, apply.sequence)))
    }

    fn on_sent(&mut self, world: &World, message: MessageId, origin: Origin) {
        if let Some(Payload::Request(request)) =
            world.network().get(message).map(|sent| &sent.payload)
            && self.client.is_none_or(|client| client == origin.client)
            && let RequestBody::Command(Command::Apply(apply)) = &request.body
        {
            let number = (apply.session, apply.sequence);
            if self.client.is_some() && !self.origins.contains_key(&number) {
                self.unapplied.insert(number);
            }
            self.origins.entry(number).or_insert(origin);
        }
        if self.origins.len() > 2 * RETAINED_ORIGINS {
            let mut steps = Vec::from_iter(self.origins.values().map(|origin| origin.step));
            steps.sort_unstable();
            self.origins
                .retain(|_, origin| origin.step > steps[RETAINED_ORIGINS]);
        }
    }

    fn on_entry(
        &self,
        world: &World,
        server: NodeId,
        entry: &Command,
        mut add: impl FnMut(Applied),
    ) {
        let Command::Apply(apply) = entry else {
            return;
        };
        let cache = world.node(server).state().map(|server| server.cache);
        let session = cache.and_then(|cache| cache.sessions().find(|(id, _)| *id == apply.session));
        let answers = session
            .and_then(|(_, session)| session.answer(apply.sequence))
            .map(|answer| match answer {
                Answer::Series(all) => &all[..],
                one => core::slice::from_ref(one),
            });

        // A series can stop early. Its operations without an answer did not run, so they get no
        // record.
        let count = answers.map_or(usize::MAX, <[Answer]>::len);
        for (position, operation) in requests(entry).iter().enumerate().take(count) {
            let answer = answers.map(|all| &all[position]);
            add(Applied {
                server,
                operation: operation.clone(),
                origin: self.origins.get(&(apply.session, apply.sequence)).copied(),
                reply: match answer {
                    Some(Answer::Reply(reply)) => Some(reply.clone()),
                    Some(all @ Answer::Batch(_)) => Some(encoded_reply(operation, all).into()),
                    _ => None,
                },
                is_refused: match answer {
                    Some(Answer::Reply(reply)) => reply.starts_with(b"-"),
                    other => matches!(
                        other,
                        Some(Answer::Refused(_) | Answer::BatchNotDone { .. })
                    ),
                },
                has_met_full_cache: answer.is_some_and(has_met_full_cache),
                changed_key: answer.and_then(|answer| changed_key(operation, answer)),
            });
        }
    }
}

fn changed_key(operation: &Operation, answer: &Answer) -> Option<Key> {
    let (Operation::Batch(all), Answer::BatchNotDone { at, .. }) = (operation, answer) else {
        return None;
    };
    match all.get(*at as usize)? {
        condition @ Operation::Unchanged { .. } => Key::all_of(condition).pop(),
        _ => None,
    }
}

fn has_met_full_cache(answer: &Answer) -> bool {
    match answer {
        Answer::Reply(reply) => reply.starts_with(b"-OOM"),
        Answer::Refused(refusal) => *refusal == Refusal::OutOfMemory,
        Answer::BatchNotDone { answer, .. } => has_met_full_cache(answer),
        Answer::Batch(all) => all.iter().any(has_met_full_cache),
        _ => false,
    }
}

impl Record {
    pub fn step(&self) -> u64 {
        event_step(self.event)
    }

    pub fn index(&self) -> Option<Index> {
        match self.what {
            What::Applied(index, _) | What::Removed(index, _) => Some(index),
            What::Asked(..) | What::Answered(..) | What::Disconnected(_) => None,
        }
    }

    pub fn is_about(&self, key: &Key) -> bool {
        match &self.what {
            What::Asked(_, request) => key.is_in(&(&**request).into()),
            What::Answered(_, answered) => key.is_in(&(&*answered.operation).into()),
            What::Applied(_, applied) => key.is_in(&applied.operation),
            What::Removed(_, removed) => removed.key == key.bytes,
            What::Disconnected(_) => false,
        }
    }
}
