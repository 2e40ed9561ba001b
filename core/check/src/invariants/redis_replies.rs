//! Compares the replies to Redis commands with those of a single cache that applies the log. The
//! log is then the order that makes them linearizable, provided that no command is answered from an
//! older entry than a reply that arrived before it was sent.
//!
//! The single cache costs as much as another server, and the linearizability search judges the
//! commands that verbs such as `put` stand for. So this check begins only when a scenario sends a
//! command of its own.
//!
//! It checks the cluster's answers. The checks of applications cover what a connection then sends
//! to its client.
//!
//! `single_cache.rs` knows the right replies, and `contradiction.rs` explains a wrong one.
//!
//! The single cache runs the same functions as the servers. So this finds faults of replication,
//! sessions and transactions, but not a wrong meaning of a command. It compares no stale reads, no
//! reads of times or random members, no scripts that run as reads, and nothing in a recording. Of a
//! reply that is over 300 entries late, it checks only the order.

mod contradiction;
mod single_cache;
#[cfg(test)]
mod tests;

use crate::linearizability::{Contradiction, Record};
use contradiction::Wrong;
use flotilla_cache::Answer;
use flotilla_replica::ClientId;
use flotilla_sim::{
    Action, Answered, Cause, ClientEvent, Operation, OperationResult, Place, ReadPath,
    SimEventKind, Step, World,
};
use flotilla_types::{Index, Instant, SmallMap};
use single_cache::SingleCache;
use std::sync::Arc;

/// The state of this check. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub(crate) struct Replies {
    has_begun: bool,
    /// The reference cache, which is created at the first Redis command after that.
    single: Option<SingleCache>,
    /// The commands without a reply, by client and time of sending: what had happened before the
    /// first of them, and how many there are.
    open: SmallMap<(ClientId, Instant), (SendState, u32)>,
    newest: Option<IndexedReply>,
}

/// What had happened when a command was sent.
#[derive(Clone, Debug)]
struct SendState {
    applied: Index,
    /// The reply from the latest entry.
    newest: Option<IndexedReply>,
}

/// A reply, and the entry that it comes from.
type IndexedReply = (Index, Arc<Answered>);

/// What the replies of one step have shown.
#[derive(Debug, Default)]
pub(crate) struct Compared {
    pub count: u64,
    /// The first contradiction. Its last call has the wrong reply.
    pub contradiction: Option<Contradiction>,
}

/// Whether it is a Redis command or another request of a connection, or a batch with one.
#[must_use]
pub fn is_command(operation: &Operation) -> bool {
    match operation {
        Operation::Batch { operations } => operations.iter().any(is_command),
        other => matches!(other, Operation::Redis { .. } | Operation::Other { .. }),
    }
}

/// Returns a reply and the index of the entry that it comes from. `None` for a stale read, and for
/// what a server asks for itself, such as the versions for WATCH or a change of settings.
fn reply(answered: &Answered) -> Option<(Index, &Answer)> {
    let is_stale =
        matches!(*answered.operation, Operation::Redis { path, .. } if path == ReadPath::Stale);
    match &answered.result {
        OperationResult::Applied { index, answer }
            if !is_stale && !matches!(answer, Answer::Found(_) | Answer::Configured) =>
        {
            Some((Index(*index), answer))
        }
        _ => None,
    }
}

/// Tells whether the check is needed from this step on. After a recording, the search judges
/// nothing.
fn begins(step: &Step) -> bool {
    let takes_over =
        || (step.events.iter()).any(|event| event.kind == SimEventKind::SimulationBegins);
    match &step.cause {
        Cause::Action(action) => match &**action {
            Action::Ask { operation, .. } if is_command(operation) => true,
            Action::Send { .. } | Action::RunApplication { .. } => true,
            _ => takes_over(),
        },
        _ => takes_over(),
    }
}

impl Replies {
    /// Checks the replies of one step. `record` has the answers of this step already.
    pub(crate) fn observe(&mut self, world: &World, step: &Step, record: &Record) -> Compared {
        let mut compared = Compared::default();
        // A recording may lack entries and servers, and shows commands without their protocol.
        self.has_begun = self.has_begun || begins(step);
        if world.is_replay() || !self.has_begun {
            return compared;
        }
        if let Some(single) = &mut self.single {
            let open = || self.open.values().map(|(at_send, _)| at_send.applied);
            single.follow(world, || open().min());
        }

        for event in &step.events {
            match (event.place, &event.kind) {
                (Place::Client(client), SimEventKind::Client(ClientEvent::Invoked(operation)))
                    if is_command(operation) =>
                {
                    self.begin(world, (client, step.time));
                }
                (Place::Client(client), SimEventKind::Client(ClientEvent::Answered(answered)))
                    if is_command(&answered.operation) =>
                {
                    let at_send = self.end((client, answered.invoked_at));
                    let is_bound = |index| world.is_snapshot_reply_index(client, index);
                    let Some(verdict) =
                        at_send.and_then(|at_send| self.judge(answered, at_send, is_bound))
                    else {
                        continue;
                    };
                    compared.count += 1;
                    if let Err(wrong) = verdict {
                        compared.contradiction = Some(wrong.explain(client, answered, record));
                        // Start over, or one lost write would make all later replies wrong.
                        *self = Replies {
                            has_begun: true,
                            ..Replies::default()
                        };
                        break;
                    }
                }
                _ => {}
            }
        }
        compared
    }

    fn begin(&mut self, world: &World, command: (ClientId, Instant)) {
        let single = self.single.get_or_insert_with(|| SingleCache::of(world));
        let at_send = SendState {
            applied: single.applied(),
            newest: self.newest.clone(),
        };
        let (_, open_count) = self.open.get_or_insert_with(command, || (at_send, 0));
        *open_count += 1;
    }

    fn end(&mut self, command: (ClientId, Instant)) -> Option<SendState> {
        let (at_send, open_count) = self.open.remove(&command)?;
        if open_count > 1 {
            self.open.insert(command, (at_send.clone(), open_count - 1));
        }
        Some(at_send)
    }

    /// Checks one reply. Returns `None` if the right reply is not known. A reply that a follower
    /// has taken from a snapshot has only an upper bound as its index, which `is_bound` tells.
    fn judge(
        &mut self,
        answered: &Arc<Answered>,
        at_send: SendState,
        is_bound: impl FnOnce(Index) -> bool,
    ) -> Option<Result<(), Wrong>> {
        let (index, answer) = reply(answered)?;
        if let Some(earlier) = at_send.newest.filter(|(seen, _)| *seen > index) {
            return Some(Err(Wrong::Outdated { index, earlier }));
        }
        if self.newest.as_ref().is_none_or(|(seen, _)| *seen < index) {
            self.newest = Some((index, Arc::clone(answered)));
        }

        let single = self.single.as_ref()?;
        let judge_at = |index| single.judge(&answered.operation, at_send.applied, index, answer);
        let verdict = judge_at(index)?;
        if verdict.is_err() && is_bound(index) {
            for skipped in at_send.applied.next().0..index.0 {
                if judge_at(Index(skipped))?.is_ok() {
                    return Some(Ok(()));
                }
            }
        }
        Some(verdict)
    }
}
