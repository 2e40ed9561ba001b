//! What the servers did with the calls that go through the log.
//!
//! A Redis reply names no version. So the search learns here where each call was applied, which
//! leaves it fewer orders to try.
//!
//! A write that its client gave up may take effect at any time, so each doubles the orders to try.
//! But in a simulation it is known whether a server applied it, and mostly what that server
//! answered. The search leaves the write out until it is applied, and then uses that answer. This
//! can't hide a wrong answer, because an order that the search finds also explains what the clients
//! saw.

use super::History;
use crate::linearizability::call::{self, AnswerKind, Call, LogPlace, Outcome};
use crate::linearizability::{Contradiction, Environment};
use bytes::Bytes;
use flotilla_cache::{Answer, Apply, Operation, Refusal, Sequence, SessionId};
use flotilla_replica::ClientId;
use flotilla_sim::{Answered, Operation as Request, OperationResult, ReadPath};
use flotilla_types::{Fingerprint, Index, Instant, Map, SmallMap, StableHash};
use std::sync::Arc;

/// The most unapplied writes that are tracked. Beyond that, the oldest are forgotten.
const MAX_WRITES: usize = 10_000;

/// How much of a word a digest includes, beside its length.
const DIGESTED_BYTES: usize = 64;

/// A request, and the position of an operation in it.
type Part = (SessionId, Sequence, usize);

#[derive(Clone, Debug, Default)]
pub(super) struct Writes {
    /// The writes that no server has applied, by the numbers of their calls.
    unapplied: Map<u64, Write>,
    of_part: Map<Part, u64>,
    /// The numbers of the open calls, with their clients and the digests of their operations.
    open: SmallMap<u64, (ClientId, u64)>,
    /// The newest request of each session that was sent.
    newest: Map<SessionId, Sequence>,
    /// The writes that were applied in this step, by their entry and their position in it.
    applied: SmallMap<(Index, usize), Arc<Call>>,
    /// Where the open calls were applied.
    places: SmallMap<u64, LogPlace>,
    /// The answers that were sent to open calls.
    sent: SmallMap<u64, OperationResult>,
    /// Calls whose entry was applied without an answer to them: a series may end early, or be
    /// refused.
    unsure: Map<u64, ()>,
}

#[derive(Clone, Debug)]
struct Write {
    call: Arc<Call>,
    part: Option<Part>,
}

/// What is known of a write when its client gives it up.
pub(super) enum WriteFate {
    NotApplied,
    Answer(OperationResult),
    Unknown,
}

/// Tells whether a request goes through the log.
pub(super) fn is_logged(request: &Request) -> bool {
    request.read().is_none_or(|(_, path)| path == ReadPath::Log)
}

/// Returns the digest by which a call is recognized in a request to the cluster.
fn digest_of_call(request: &Request) -> u64 {
    fn command(request: &Request) -> Option<(u8, &[Bytes])> {
        match request {
            Request::Redis {
                command, database, ..
            } => Some((*database as u8, command.words())),
            _ => None,
        }
    }
    match request {
        Request::Batch { operations } => digest(operations.iter().map(command)),
        Request::Redis { .. } => digest([command(request)].into_iter()),
        typed => Fingerprint::of(&Operation::from(typed)),
    }
}

/// Returns the digest of the call that an operation of a request is.
fn digest_of_part(operation: &Operation) -> u64 {
    fn command(operation: &Operation) -> Option<(u8, &[Bytes])> {
        match operation {
            Operation::Redis(command) => Some((command.database, &command.words)),
            _ => None,
        }
    }
    match operation {
        Operation::Batch(operations) => digest(operations.iter().map(command)),
        Operation::Redis(_) => digest([command(operation)].into_iter()),
        typed => Fingerprint::of(typed),
    }
}

/// Hashes the databases and words of commands. Anything else in a batch only counts, because a
/// connection's conditions are shown in another form than the log has them.
fn digest<'a>(commands: impl Iterator<Item = Option<(u8, &'a [Bytes])>>) -> u64 {
    let mut hash = StableHash::default();
    for (database, words) in commands.map(Option::unwrap_or_default) {
        hash = hash.number(database);
        for word in words {
            let beginning = &word[..word.len().min(DIGESTED_BYTES)];
            hash = hash.number(word.len() as u64).bytes(beginning);
        }
    }
    hash.finish()
}

fn parts(apply: &Apply) -> impl Iterator<Item = (Part, &Operation)> {
    let all = match &apply.operation {
        Operation::Series(all) => all,
        operation => std::slice::from_ref(operation),
    };
    let numbered = all.iter().enumerate();
    numbered.map(|(position, operation)| ((apply.session, apply.sequence, position), operation))
}

impl Writes {
    pub(super) fn begin(&mut self, call: &Arc<Call>) {
        if is_logged(&call.operation) {
            let digest = digest_of_call(&call.operation);
            let number = call.number();
            let call = Arc::clone(call);
            let part = None;
            self.open.insert(number, (call.client, digest));
            self.unapplied.insert(number, Write { call, part });
        }
    }

    /// Notes which call a part of a request is. A client sends equal operations in the order of
    /// their calls. If its session has expired, it sends the refused operations again in a new one.
    fn send(
        &mut self,
        client: ClientId,
        began: Option<Instant>,
        part: Part,
        operation: &Operation,
    ) {
        let wanted = (client, digest_of_part(operation));
        let (new_session, ..) = part;
        let is_unsent = |write: &Write| match began {
            Some(began) => write.part.is_none() && write.call.began.time == began,
            None => write.part.is_none_or(|(session, ..)| session < new_session),
        };
        let found = self.open.iter().find(|(number, open)| {
            **open == wanted && self.unapplied.get(number).is_some_and(is_unsent)
        });
        if let Some(number) = found.map(|(number, _)| *number)
            && let Some(write) = self.unapplied.get_mut(&number)
        {
            if let Some(refused) = write.part.replace(part) {
                self.of_part.remove(&refused);
            }
            self.of_part.insert(part, number);
        }
    }

    fn remove(&mut self, number: u64) -> Option<Arc<Call>> {
        let write = self.unapplied.remove(&number)?;
        if let Some(part) = write.part {
            self.of_part.remove(&part);
        }
        Some(write.call)
    }

    /// Returns where an open call was applied, if it was.
    pub(super) fn place_of(&self, call: &Call) -> Option<LogPlace> {
        self.places.get(&call.number()).copied()
    }

    pub(super) fn end(&mut self, call: &Call, is_given_up: bool) -> WriteFate {
        let number = call.number();
        let sent = self.sent.remove(&number);
        self.open.remove(&number);
        self.places.remove(&number);
        self.unsure.remove(&number);
        if !is_given_up {
            self.remove(number);
            return WriteFate::Unknown;
        }

        let Some(write) = self.unapplied.get_mut(&number) else {
            return sent.map_or(WriteFate::Unknown, WriteFate::Answer);
        };
        write.call = Arc::new(call.without_answer());
        let oldest = self.unapplied.first().map(|(oldest, _)| *oldest);
        if let Some(oldest) = oldest
            && self.unapplied.len() > MAX_WRITES
        {
            self.remove(oldest);
        }
        WriteFate::NotApplied
    }

    /// Returns what the search must keep of an unanswered call when it restarts from an unknown
    /// state.
    pub(super) fn after_restart(&self, call: &Arc<Call>) -> Option<Arc<Call>> {
        if self.unapplied.contains_key(&call.number()) {
            return Some(Arc::clone(call));
        }
        let may_still_apply = self.unsure.contains_key(&call.number());
        may_still_apply.then(|| Arc::new(call.without_answer()))
    }
}

impl History {
    /// Tracks what servers apply and answer, from the next call on.
    pub(crate) fn follow_servers(&mut self) {
        self.writes.get_or_insert_default();
    }

    /// Records that a client sends a request, maybe again. `began` is when its calls began, if that
    /// is known.
    pub(crate) fn on_sent(&mut self, client: ClientId, began: Option<Instant>, apply: &Apply) {
        let Some(writes) = &mut self.writes else {
            return;
        };
        let is_newest = writes.newest.get(&apply.session) < Some(&apply.sequence);
        if is_newest {
            writes.newest.insert(apply.session, apply.sequence);
            if writes.newest.len() > MAX_WRITES {
                writes.newest.pop_first();
            }
        }

        // A server may send a request for the first time after newer ones, if it had no connection
        // for its first attempt.
        for (part, operation) in parts(apply) {
            if is_newest || began.is_some() && !writes.of_part.contains_key(&part) {
                writes.send(client, began, part, operation);
            }
        }
    }

    /// Records that the first server has applied this entry.
    pub(crate) fn on_applied(&mut self, index: Index, apply: &Apply) {
        for (part, _) in parts(apply) {
            let Some(writes) = &mut self.writes else {
                return;
            };
            let Some(call) = writes
                .of_part
                .get(&part)
                .copied()
                .and_then(|number| writes.remove(number))
            else {
                continue;
            };
            let (_, _, position) = part;
            writes.applied.insert((index, position), Arc::clone(&call));
            if !call.is_outcome_unknown() {
                let place = LogPlace::in_entry(index.0, position);
                writes.places.insert(call.number(), place);
            }
            if let Some(id) = self.checking_group(&call.operation)
                && call.is_outcome_unknown()
                && let Some(group) = self.groups.get_mut(id)
            {
                Arc::make_mut(group).calls.insert(call.number(), call);
            }
        }
    }

    /// Ends a step. `answer` is what a server has answered in it for an entry.
    pub(crate) fn use_answers<'a>(
        &mut self,
        now: Instant,
        environment: Environment,
        answer: impl Fn(Index) -> Option<&'a Answer>,
    ) -> Option<Contradiction> {
        let mut contradiction = None;
        for ((index, position), call) in std::mem::take(&mut self.writes.as_mut()?.applied) {
            let part_answer = answer(index).and_then(|answer| match answer {
                Answer::Series(all) => all.get(position),
                Answer::Refused(Refusal::TooMany { .. } | Refusal::BatchTooLarge { .. }) => None,
                single if position == 0 => Some(single),
                _ => None,
            });
            let result = match part_answer {
                None => {
                    if !call.is_outcome_unknown() {
                        self.writes.as_mut()?.unsure.insert(call.number(), ());
                    }
                    continue;
                }
                Some(Answer::Refused(refusal)) => OperationResult::Refused(refusal.clone()),
                Some(part_answer) => OperationResult::Applied {
                    index: index.0,
                    answer: part_answer.clone(),
                },
            };

            if call.is_outcome_unknown() {
                let answer = (result, Some(LogPlace::in_entry(index.0, position)));
                contradiction =
                    contradiction.or(self.add_late_answer(now, environment, &call, answer));
            } else if let Some(writes) = &mut self.writes {
                writes.sent.insert(call.number(), result);
            }
        }
        contradiction
    }

    fn add_late_answer(
        &mut self,
        now: Instant,
        environment: Environment,
        call: &Call,
        answer: (OperationResult, Option<LogPlace>),
    ) -> Option<Contradiction> {
        let id = self.checking_group(&call.operation)?;
        let outcome = Outcome::Open;
        let open = Arc::new(Call {
            outcome,
            ..call.clone()
        });
        Arc::make_mut(self.groups.get_mut(id)?)
            .calls
            .insert(call.number(), open);
        self.add_unheard_answer(now, environment, id, call, answer)
    }

    /// Checks an answer that the client never got. The call must be open in its group.
    pub(super) fn add_unheard_answer(
        &mut self,
        now: Instant,
        environment: Environment,
        id: u64,
        call: &Call,
        (result, place): (OperationResult, Option<LogPlace>),
    ) -> Option<Contradiction> {
        let ended = self.next_event(now);
        let group = Arc::make_mut(self.groups.get_mut(id)?);
        let seen = match call::classify(&call.operation, &result) {
            AnswerKind::Conclusive => {
                let operation = Arc::clone(&call.operation);
                let invoked_at = call.began.time;
                let answered = Arc::new(Answered {
                    operation,
                    invoked_at,
                    answered_at: now,
                    result,
                    staleness: None,
                });
                let outcome = Outcome::Answered {
                    ended,
                    answered,
                    led_since: None,
                    place,
                };
                group.add_outcome(
                    Arc::new(Call {
                        outcome,
                        ..call.clone()
                    }),
                    environment,
                    &self.foreign,
                )
            }
            AnswerKind::OutcomeUnknown | AnswerKind::NotApplied => {
                group.remove_call(call.number());
                Ok(None)
            }
        };
        self.finish_answer(id, call.number(), seen, environment)
    }
}
