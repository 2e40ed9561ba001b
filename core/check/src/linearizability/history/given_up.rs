//! What the servers did with writes that their clients gave up.
//!
//! Such a write may take effect at any time, so each doubles the orders to try. But in a simulation
//! it is known whether a server applied it, and mostly what that server answered. The search leaves
//! the write out until it is applied, and then uses that answer. This can't hide a wrong answer,
//! because an order that the search finds also explains what the clients saw.

use super::History;
use crate::linearizability::call::{self, AnswerKind, Call, Outcome};
use crate::linearizability::{Contradiction, Environment};
use flotilla_cache::{Answer, Apply, Operation, Query, Refusal, Sequence, SessionId};
use flotilla_replica::ClientId;
use flotilla_sim::{Answered, OperationResult};
use flotilla_types::{Fingerprint, Index, Instant, Map, SmallMap};
use std::sync::Arc;

/// The most unapplied writes that are tracked. Beyond that, the oldest are forgotten.
const MAX_WRITES: usize = 10_000;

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

/// Returns the digest by which a write is recognized in a request. `None` for a read, and if the
/// log may have the operation in another form.
fn digest(call: &Call) -> Option<u64> {
    if !call.writes() {
        return None;
    }
    let operation = Operation::from(&*call.operation);
    is_sent_unchanged(&operation).then(|| Fingerprint::of(&operation))
}

fn is_sent_unchanged(operation: &Operation) -> bool {
    match operation {
        Operation::Batch(all) => all.iter().all(is_sent_unchanged),
        Operation::Redis(_)
        | Operation::Unchanged { .. }
        | Operation::Subscriptions(_)
        | Operation::Configure(_)
        | Operation::RaiseLevel(_)
        | Operation::Read(
            Query::Redis(_) | Query::Copies(_) | Query::Watch { .. } | Query::Settings,
        ) => false,
        _ => true,
    }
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
        if let Some(digest) = digest(call) {
            let number = call.number();
            let call = Arc::clone(call);
            let part = None;
            self.open.insert(number, (call.client, digest));
            self.unapplied.insert(number, Write { call, part });
        }
    }

    /// Notes which call a part of a request is. A client sends equal operations in the order of
    /// their calls. If its session has expired, it sends the refused operations again in a new one.
    fn send(&mut self, client: ClientId, part: Part, operation: &Operation) {
        let wanted = (client, Fingerprint::of(operation));
        let (new_session, ..) = part;
        let is_unsent =
            |write: &Write| write.part.is_none_or(|(session, ..)| session < new_session);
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

    pub(super) fn end(&mut self, call: &Call, is_given_up: bool) -> WriteFate {
        let number = call.number();
        let sent = self.sent.remove(&number);
        self.open.remove(&number);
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
        // Only an open call still shows whether it was tracked. Assume the worst of the others.
        let is_tracked = self.open.contains_key(&call.number()) || digest(call).is_some();
        let may_still_apply =
            (call.writes() && !is_tracked) || self.unsure.contains_key(&call.number());
        may_still_apply.then(|| Arc::new(call.without_answer()))
    }
}

impl History {
    /// Tracks what servers apply and answer, from the next call on.
    pub(crate) fn follow_servers(&mut self) {
        self.writes.get_or_insert_default();
    }

    /// Records that a client sends a request, maybe again.
    pub(crate) fn on_sent(&mut self, client: ClientId, apply: &Apply) {
        let Some(writes) = &mut self.writes else {
            return;
        };
        if writes.newest.get(&apply.session) < Some(&apply.sequence) {
            writes.newest.insert(apply.session, apply.sequence);
            if writes.newest.len() > MAX_WRITES {
                writes.newest.pop_first();
            }
            for (part, operation) in parts(apply) {
                writes.send(client, part, operation);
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
                // `Series` tells the search that other writes may share this index.
                Some(part_answer) => OperationResult::Applied {
                    index: index.0,
                    answer: Answer::Series(vec![part_answer.clone()]),
                },
            };

            if call.is_outcome_unknown() {
                contradiction =
                    contradiction.or(self.add_late_answer(now, environment, &call, result));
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
        result: OperationResult,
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
        self.add_unheard_answer(now, environment, id, call, result)
    }

    /// Checks an answer that the client never got. The call must be open in its group.
    pub(super) fn add_unheard_answer(
        &mut self,
        now: Instant,
        environment: Environment,
        id: u64,
        call: &Call,
        result: OperationResult,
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
                });
                let outcome = Outcome::Answered {
                    ended,
                    answered,
                    led_since: None,
                };
                group.add_outcome(
                    Arc::new(Call {
                        outcome,
                        ..call.clone()
                    }),
                    environment,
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
