//! Redis commands: the replica runs them against its cache, with the host's script engine.

use super::injected_bugs;
use super::wakeups::Notices;
use crate::io::Effects;
use crate::io::origin::RequestOrigin;
use crate::shared::Shared;
use bytes::Bytes;
use flotilla_cache::{
    Applied, Applier, Keyspace, Lookups, Notice, Operation, RedisCommand, Replied, ScriptReads,
    StampedCommand,
};
use flotilla_redis::{Run, ScriptEngine, find, keys_of, read_with_scripts};
use flotilla_types::{Index, Instant, LogTime, StableHash};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

/// The keys that an operation names.
pub(crate) fn requested_keys(operation: &Operation) -> Vec<Bytes> {
    match operation {
        Operation::Batch(operations) | Operation::Series(operations) => {
            operations.iter().flat_map(requested_keys).collect()
        }
        Operation::Redis(command) => keys_of(command).cloned().collect(),
        other => other.keys(),
    }
}

fn is_script(command: &RedisCommand) -> bool {
    !command.words.is_empty()
        && find(&command.words).is_ok_and(|row| matches!(row.run, Run::Script(_)))
}

/// Tells whether these replies would be wrong for a transaction, which has one limit on work for
/// all its commands.
///
/// A query doesn't say whether it is a transaction, and the stored `Found` has no case for too
/// much work. It can only end early. A transaction is then repeated in the log, and gets its error
/// there. Of separate commands, the last one is asked again.
fn may_hide_too_much_work(replied: &Replied) -> bool {
    let is_error = |reply: &[Bytes]| reply.first().is_some_and(|piece| piece.starts_with(b"-"));
    replied.exceeds_work && matches!(&replied.replies[..], [_, .., last] if !is_error(last))
}

/// Runs commands against the cache, with what it borrows for that.
pub(crate) struct CommandRunner<'a> {
    pub(crate) shared: &'a mut Shared,
    pub(crate) scripts: Option<&'a dyn ScriptEngine>,
    pub(crate) notices: &'a mut Notices,
}

impl CommandRunner<'_> {
    /// Applies a command to the cache. Returns the result, and the work and the lookups of its
    /// Redis commands.
    pub(crate) fn apply(
        &mut self,
        index: Index,
        stamped: &StampedCommand,
        out: &mut Effects,
    ) -> (Applied, u64, Lookups) {
        let engine = self.scripts;
        let interpreter = |keyspace: &mut Keyspace<'_>, command: &RedisCommand| {
            flotilla_redis::execute(keyspace, command, engine)
        };
        let mut applier = Applier {
            mutants: self.shared.member.mutants,
            ..Applier::new(Some(&interpreter), &mut self.notices.all)
        };

        if self.notices.are_changes_wanted {
            self.shared.cache.collect_changes(index, &stamped.command);
        }
        let applied = self.shared.cache.apply_with(index, stamped, &mut applier);

        out.events
            .extend(applier.bug.map(|bug| injected_bugs::of_cache(bug, index)));
        let Applier { work, lookups, .. } = applier;
        if let Some(changes) = self.shared.cache.take_changes()
            && !(changes.has_changes() && injected_bugs::hides_changes(self.shared, index, out))
        {
            self.notices.all.push(Notice::Changed(changes));
        }
        self.shared.step_work += work;

        (applied, work, lookups)
    }

    /// Runs read-only Redis commands at `time`. Keys that expire by `expired_by` are absent.
    pub(crate) fn read(
        &mut self,
        now: Instant,
        origin: RequestOrigin,
        commands: &[RedisCommand],
        time: LogTime,
        expired_by: LogTime,
    ) -> Replied {
        let engine = self.scripts;
        // A recording tells the runs of a script apart by their seeds, so the seed also depends on
        // the server and on how far it has applied.
        let seed = StableHash::of(now.0)
            .number(self.shared.applied.index.0)
            .number(self.shared.member.node.0)
            .finish();

        let reports_scripts = self.notices.are_changes_wanted;
        let next_position = Cell::new(0);
        let script_keys = RefCell::new(BTreeMap::new());
        let interpreter = |keyspace: &mut Keyspace<'_>, command: &RedisCommand| {
            let position = next_position.replace(next_position.get() + 1);
            if !(reports_scripts && is_script(command)) {
                return read_with_scripts(keyspace, command, engine);
            }
            let (reply, keys) =
                keyspace.with_read_keys(|keyspace| read_with_scripts(keyspace, command, engine));
            (script_keys.borrow_mut()).extend(keys.map(|keys| (position, keys)));
            reply
        };

        let mut replied =
            self.shared
                .cache
                .read_with_scripts(commands, time, expired_by, seed, interpreter);
        self.report_script_reads(origin, script_keys.into_inner());

        if may_hide_too_much_work(&replied) {
            replied.withhold_last_reply();
        }

        replied
    }

    /// Tells the host which keys the scripts of a read have read, if it had any.
    fn report_script_reads(&mut self, origin: RequestOrigin, keys: BTreeMap<usize, Vec<Bytes>>) {
        if !keys.is_empty() {
            self.notices
                .all
                .push(Notice::ScriptsRead(Box::new(ScriptReads {
                    client: origin.client().0,
                    request: origin.id(),
                    index: self.shared.applied.index,
                    keys,
                })));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::Consistency;
    use crate::testing::cluster::TestCluster;
    use flotilla_types::Duration;

    #[test]
    fn only_the_proposer_counts_the_lookups_of_an_entry_and_only_once() {
        let counts = |cluster: &mut TestCluster| {
            cluster.wait(Duration::secs(2));
            let stats = [1, 2, 3].map(|id| cluster.replica(id).key_stats());
            stats.map(|stats| (stats.hits, stats.misses))
        };
        let mut cluster = TestCluster::new(3);
        cluster.write(&["INCR", "a"]);
        cluster.write_twice(&["MGET", "a", "b", "c"]);
        assert_eq!(counts(&mut cluster), [(1, 2), (0, 0), (0, 0)]);

        // The restart applies the entries again.
        cluster.read(2, Consistency::Quorum, &["EXISTS", "a", "b"]);
        cluster.start(1);
        assert_eq!(counts(&mut cluster), [(0, 0), (1, 1), (0, 0)]);
        assert_eq!(cluster.replica(1).cache().len(), 1);
    }

    #[test]
    fn reporting_changed_keys_changes_neither_the_state_nor_when_followers_apply() {
        let [without, with] = [false, true].map(|is_reported| {
            let mut cluster = TestCluster::new(3);
            let leader = cluster.replica_mut(1);
            leader.take_notices();
            leader.report_changed_keys(is_reported);
            cluster.write(&["MSET", "a", "1", "b", "2"]);
            cluster.wait(Duration::millis(1));

            let leader = cluster.replica_mut(1);
            assert_eq!(leader.take_notices().len(), usize::from(is_reported));
            [1, 2].map(|id| cluster.replica(id).cache().digest())
        });
        assert_eq!(without, with);
    }
}
