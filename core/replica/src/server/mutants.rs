//! The code of injected bugs that a person can switch on (see [`InjectedBug`]).

use super::Replica;
use crate::codec;
use crate::config::{Config, Member, Setup};
use crate::io::event::{BugEffect, Event};
use crate::io::origin::RequestOrigin;
use crate::io::{DiskQueue, Effects};
use crate::persistence::replay_from_disk;
use crate::persistence::snapshots::{RestoredSnapshot, restore};
use crate::shared::Shared;
use flotilla_cache::{
    Answer, Applied, Cache, Command, Execution, Operation, Query, StampedCommand,
};
use flotilla_raft::Role;
use flotilla_storage::{
    Completeness, Disk, DiskOp, Recovered, is_snapshot_file, recover_ignoring_stop_record,
};
use flotilla_types::{Index, InjectedBug, Instant, Rope};
use std::borrow::Cow;

/// The state of a server that trusts the newest snapshot on its disk without checking its owner or
/// the log.
pub(crate) fn trusted_snapshot(
    config: &Config,
    member: &Member,
    disk: &dyn Disk,
    out: &mut Effects,
) -> Option<RestoredSnapshot> {
    let mutant = InjectedBug::RecoveryIgnoresIdentity;
    if !member.mutants.is_on(mutant) {
        return None;
    }

    let names = disk.list().into_iter().map(|info| info.name);
    let intact = names.filter_map(|name| {
        let bytes = disk.read(&name).ok()?;
        let file = flotilla_storage::open_snapshot(&name, &bytes).ok()?;
        Some((file.mark.position, file.data(&bytes)))
    });
    let (covers, data) = intact.max_by_key(|(covers, _)| covers.index)?;

    let data = Rope::from(data);
    let (head, _) = codec::snapshot_head(&data)?;
    let cluster = head.cluster;
    let restored = restore(config, cluster, covers, &data).ok()?;
    out.events.push(Event::ForeignSnapshotTrusted {
        mutant,
        covers,
        cluster,
    });
    Some(restored)
}

/// Replaces `recovered` if only the record of a graceful stop shows that data is missing.
pub(crate) fn ignore_stop_record(
    setup: &Setup,
    disk: &dyn Disk,
    recovered: &mut Recovered,
    out: &mut Effects,
) {
    let mutant = InjectedBug::StopRecordIgnored;
    if !setup.member.mutants.is_on(mutant) || recovered.completeness == Completeness::Complete {
        return;
    }

    let identity = replay_from_disk::identity(&setup.member);
    if let Ok(trusting) = recover_ignoring_stop_record(disk, identity, &setup.config.storage)
        && trusting.completeness == Completeness::Complete
    {
        *recovered = trusting;
        let effect = BugEffect::LostDataIgnored;
        out.events.push(Event::KnownBug { mutant, effect });
    }
}

/// Drops the repairs that quarantine snapshots, for a server that trusts any snapshot.
pub(crate) fn keep_snapshots_in_place(repairs: &mut Vec<DiskOp>) {
    let is_snapshot =
        |op: &DiskOp| matches!(op, DiskOp::Rename { from, .. } if is_snapshot_file(from));
    repairs.retain(|op| !is_snapshot(op));
}

/// Drops the syncs of snapshot files, so that the server names snapshot files in its log before
/// they are durable.
pub(crate) fn remove_syncs(out: &mut Effects) {
    let writes = out.writes.iter_mut();
    for write in writes.filter(|write| write.id.queue == DiskQueue::Snapshot) {
        let before = write.ops.len();
        write.ops.retain(|op| !op.is_barrier());
        if write.ops.len() < before {
            let mutant = InjectedBug::SnapshotNamedBeforeData;
            let effect = BugEffect::SnapshotNotSynced;
            out.events.push(Event::KnownBug { mutant, effect });
        }
    }
}

/// Returns the event for one of the two injected bugs that are in the cache.
pub(crate) fn of_cache(mutant: InjectedBug, index: Index) -> Event {
    let effect = match mutant {
        InjectedBug::WatchIsBlind => BugEffect::WatchIgnored { index },
        _ => BugEffect::TransactionKept { index },
    };
    Event::KnownBug { mutant, effect }
}

/// Tells whether a follower keeps the keys that this entry has changed from its clients.
pub(crate) fn hides_changes(shared: &Shared, index: Index, out: &mut Effects) -> bool {
    let mutant = InjectedBug::OnlyLeaderInvalidates;
    let hides = shared.has_bug(mutant) && shared.leads_in().is_none();
    if hides {
        let effect = BugEffect::InvalidationSkipped { index };
        out.events.push(Event::KnownBug { mutant, effect });
    }
    hides
}

/// The cache as the snapshot will contain it.
pub(crate) fn cache_for_snapshot(shared: &Shared) -> Cow<'_, Cache> {
    if !shared.has_bug(InjectedBug::SnapshotWithoutSessions) {
        return Cow::Borrowed(&shared.cache);
    }
    let mut cache = shared.cache.clone();
    cache.forget_sessions();
    Cow::Owned(cache)
}

fn has_redis_commands(operation: &Operation) -> bool {
    match operation {
        Operation::Batch(operations) | Operation::Series(operations) => {
            operations.iter().any(has_redis_commands)
        }
        other => matches!(other, Operation::Redis(_)),
    }
}

impl Replica {
    /// Reports that a request which is in the log already was appended again. The bug is in the
    /// server that has sent the request again.
    pub(crate) fn report_copy_if_buggy(
        &self,
        request: RequestOrigin,
        index: Index,
        out: &mut Effects,
    ) {
        let mutant = InjectedBug::RepeatsUnderLoad;
        if self.shared.has_bug(mutant) && self.proposals.has(request) {
            let effect = BugEffect::CopyAppended { index };
            out.events.push(Event::KnownBug { mutant, effect });
        }
    }

    /// Returns the last entry to apply: `commit`, or the end of the log with the injected bug.
    pub(crate) fn overshoot_if_buggy(&self, commit: Index, out: &mut Effects) -> Index {
        let leads = matches!(self.shared.raft.role(), Role::Leader(_));
        let mutant = InjectedBug::AnswersBeforeCommit;
        if leads && self.shared.has_bug(mutant) {
            let index = self.shared.raft.log().last().index;
            if index > self.shared.applied.index.max(commit) {
                let effect = BugEffect::AppliedUncommitted { index };
                out.events.push(Event::KnownBug { mutant, effect });
            }
            return index;
        }
        commit
    }

    /// Lets the injected bugs change a command, or forget that it ran, before it is applied.
    pub(crate) fn with_mutants(
        &mut self,
        now: Instant,
        index: Index,
        mut stamped: StampedCommand,
        out: &mut Effects,
    ) -> StampedCommand {
        let mutant = InjectedBug::ExpiryOnLocalClock;
        if self.shared.has_bug(mutant) && self.time.own_estimate(now) > stamped.time {
            stamped.time = self.time.own_estimate(now);
            let effect = BugEffect::AppliedAtOwnTime { index };
            out.events.push(Event::KnownBug { mutant, effect });
        }

        let mutant = InjectedBug::DuplicateAppliedTwice;
        if let Command::Apply(apply) = &stamped.command
            && self.shared.has_bug(mutant)
            && self
                .shared
                .cache
                .forget_answer(apply.session, apply.sequence)
        {
            let effect = BugEffect::AppliedAgain { index };
            out.events.push(Event::KnownBug { mutant, effect });
        }

        let mutant = InjectedBug::CommandRunsTwice;
        if let Command::Apply(apply) = &stamped.command
            && self.shared.has_bug(mutant)
            && has_redis_commands(&apply.operation)
            && self
                .shared
                .cache
                .forget_answer(apply.session, apply.sequence)
        {
            let effect = BugEffect::CommandsRunAgain { index };
            out.events.push(Event::KnownBug { mutant, effect });
        }
        stamped
    }

    /// The next read whose entry is applied. With the injected bug, one entry may be missing.
    pub(crate) fn next_answerable(&mut self, out: &mut Effects) -> Option<(RequestOrigin, Query)> {
        let applied = self.shared.applied.index;
        let mutant = InjectedBug::ReadsBeforeApplied;
        let due = self.reads.next_answerable(applied);
        if due.is_some() || !self.shared.has_bug(mutant) {
            return due;
        }

        let index = applied.next();
        let early = self.reads.next_answerable(index)?;
        let effect = BugEffect::ReadBeforeApplied { index };
        out.events.push(Event::KnownBug { mutant, effect });
        Some(early)
    }

    /// Forgets the answer to a request that changed nothing.
    pub(crate) fn forget_if_buggy(
        &mut self,
        index: Index,
        command: &Command,
        applied: &Applied,
        out: &mut Effects,
    ) {
        let mutant = InjectedBug::RefusalForgotten;
        let refused = matches!(
            applied.answer,
            Answer::NotSwapped { .. } | Answer::BatchNotDone { .. } | Answer::Refused(_)
        );
        if let Command::Apply(apply) = command
            && refused
            && applied.execution == Execution::Done
            && self.shared.has_bug(mutant)
            && self
                .shared
                .cache
                .forget_answer(apply.session, apply.sequence)
        {
            let effect = BugEffect::AnswerForgotten { index };
            out.events.push(Event::KnownBug { mutant, effect });
        }
    }

    /// Uses this server's reads for eviction without writing them to the log.
    pub(crate) fn touch_if_buggy(&mut self, query: &Query, out: &mut Effects) {
        let mutant = InjectedBug::EvictionOnLocalState;
        if !self.shared.has_bug(mutant) {
            return;
        }

        if query
            .keys()
            .iter()
            .any(|key| self.shared.cache.get(key).is_some())
        {
            let effect = BugEffect::ReadCountedAlone;
            out.events.push(Event::KnownBug { mutant, effect });
        }
        for key in query.keys() {
            self.shared.cache.touch_unlogged(key);
        }
    }
}

#[cfg(test)]
mod tests;
