//! The injected bugs (see [`InjectedBug`]) in applying entries and answering reads.

use super::pending_requests::{Proposals, Reads};
use crate::io::Effects;
use crate::io::event::{BugEffect, Event};
use crate::io::origin::RequestOrigin;
use crate::shared::Shared;
use crate::time::Time;
use flotilla_cache::{Answer, Applied, Command, Execution, Operation, Query, StampedCommand};
use flotilla_raft::Role;
use flotilla_redis::keys_of;
use flotilla_types::{Index, InjectedBug, Instant};

/// Returns the event for an injected bug that is in the cache, or in a Redis command.
pub(super) fn of_cache(bug: InjectedBug, index: Index) -> Event {
    let effect = match bug {
        InjectedBug::WatchIsBlind => BugEffect::WatchIgnored { index },
        InjectedBug::CounterLosesExpiry => BugEffect::ExpiryDropped { index },
        _ => BugEffect::TransactionKept { index },
    };
    Event::InjectedBug { bug, effect }
}

/// Tells whether a follower keeps the keys that this entry has changed from its clients.
pub(super) fn hides_changes(shared: &Shared, index: Index, out: &mut Effects) -> bool {
    let bug = InjectedBug::OnlyLeaderInvalidates;
    let hides = shared.has_bug(bug) && shared.leads_in().is_none();
    if hides {
        let effect = BugEffect::InvalidationSkipped { index };
        out.events.push(Event::InjectedBug { bug, effect });
    }
    hides
}

fn has_redis_commands(operation: &Operation) -> bool {
    match operation {
        Operation::Batch(operations) | Operation::Series(operations) => {
            operations.iter().any(has_redis_commands)
        }
        other => matches!(other, Operation::Redis(_)),
    }
}

/// Reports that a request which is in the log already was appended again. The bug is in the
/// server that has sent the request again.
pub(super) fn report_copy_if_buggy(
    shared: &Shared,
    proposals: &Proposals,
    request: RequestOrigin,
    index: Index,
    out: &mut Effects,
) {
    let bug = InjectedBug::RepeatsUnderLoad;
    if shared.has_bug(bug) && proposals.has(request) {
        let effect = BugEffect::CopyAppended { index };
        out.events.push(Event::InjectedBug { bug, effect });
    }
}

/// Returns the last entry to apply: `commit`, or the end of the log with the injected bug.
pub(crate) fn overshoot_if_buggy(shared: &Shared, commit: Index, out: &mut Effects) -> Index {
    let leads = matches!(shared.raft.role(), Role::Leader(_));
    let bug = InjectedBug::AnswersBeforeCommit;
    if leads && shared.has_bug(bug) {
        let index = shared.raft.log().last().index;
        if index > shared.applied.index.max(commit) {
            let effect = BugEffect::AppliedUncommitted { index };
            out.events.push(Event::InjectedBug { bug, effect });
        }
        return index;
    }
    commit
}

/// Lets the injected bugs change a command, or forget that it ran, before it is applied.
pub(crate) fn with_mutants(
    shared: &mut Shared,
    time: &Time,
    now: Instant,
    index: Index,
    mut stamped: StampedCommand,
    out: &mut Effects,
) -> StampedCommand {
    let bug = InjectedBug::ExpiryOnLocalClock;
    if shared.has_bug(bug) && time.own_estimate(now) > stamped.time {
        stamped.time = time.own_estimate(now);
        let effect = BugEffect::AppliedAtOwnTime { index };
        out.events.push(Event::InjectedBug { bug, effect });
    }

    let bug = InjectedBug::DuplicateAppliedTwice;
    if let Command::Apply(apply) = &stamped.command
        && shared.has_bug(bug)
        && shared.cache.forget_answer(apply.session, apply.sequence)
    {
        let effect = BugEffect::AppliedAgain { index };
        out.events.push(Event::InjectedBug { bug, effect });
    }

    let bug = InjectedBug::CommandRunsTwice;
    if let Command::Apply(apply) = &stamped.command
        && shared.has_bug(bug)
        && has_redis_commands(&apply.operation)
        && shared.cache.forget_answer(apply.session, apply.sequence)
    {
        let effect = BugEffect::CommandsRunAgain { index };
        out.events.push(Event::InjectedBug { bug, effect });
    }
    stamped
}

/// The next read whose entry is applied. With the injected bug, one entry may be missing.
pub(crate) fn next_answerable(
    shared: &Shared,
    reads: &mut Reads,
    out: &mut Effects,
) -> Option<(RequestOrigin, Query)> {
    let applied = shared.applied.index;
    let bug = InjectedBug::ReadsBeforeApplied;
    let due = reads.next_answerable(applied);
    if due.is_some() || !shared.has_bug(bug) {
        return due;
    }

    let index = applied.next();
    let early = reads.next_answerable(index)?;
    let effect = BugEffect::ReadBeforeApplied { index };
    out.events.push(Event::InjectedBug { bug, effect });
    Some(early)
}

/// Forgets the answer to a request that changed nothing.
pub(crate) fn forget_if_buggy(
    shared: &mut Shared,
    index: Index,
    command: &Command,
    applied: &Applied,
    out: &mut Effects,
) {
    let bug = InjectedBug::RefusalForgotten;
    let refused = match &applied.answer {
        Answer::NotSwapped { .. } | Answer::BatchNotDone { .. } | Answer::Refused(_) => true,
        // An error, or the nil of a `SET` whose condition does not hold.
        Answer::Reply(reply) => reply.starts_with(b"-") || reply.starts_with(b"$-1"),
        _ => false,
    };
    if let Command::Apply(apply) = command
        && refused
        && applied.execution == Execution::Done
        && shared.has_bug(bug)
        && shared.cache.forget_answer(apply.session, apply.sequence)
    {
        let effect = BugEffect::AnswerForgotten { index };
        out.events.push(Event::InjectedBug { bug, effect });
    }
}

/// Uses this server's reads for eviction without writing them to the log.
pub(crate) fn touch_if_buggy(shared: &mut Shared, query: &Query, out: &mut Effects) {
    let bug = InjectedBug::EvictionOnLocalState;
    if !shared.has_bug(bug) {
        return;
    }

    let keys = match query {
        Query::Redis(commands) => commands.iter().flat_map(keys_of).collect(),
        typed => Vec::from_iter(typed.keys()),
    };
    if keys.iter().any(|key| shared.cache.get(key).is_some()) {
        let effect = BugEffect::ReadCountedAlone;
        out.events.push(Event::InjectedBug { bug, effect });
    }
    for key in keys {
        shared.cache.touch_unlogged(key);
    }
}
