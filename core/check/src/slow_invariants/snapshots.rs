//! Restores each snapshot that a server has written, and compares it with the cache that it was
//! taken of. Otherwise a wrong snapshot would rarely show: a server must start from it, and a
//! client must read the wrong part.
//!
//! The bytes come from the server's disk. The two caches are compared field by field, and neither
//! is encoded for that.

use super::expiry::command;
use crate::Checker;
use flotilla_cache::{
    Cache, Command, Config, Keyspace, RedisCommand, SnapshotReader, StampedCommand,
};
use flotilla_replica::{Event, Replica};
use flotilla_sim::{CallList, Node, Place, SimEventKind, Step, World};
use flotilla_storage::{Disk, open_snapshot};
use flotilla_types::{Index, Level, NodeId, Position, SmallMap};

/// The size of the pieces in which a snapshot is restored. It is small and odd, so that rows and
/// their lengths are split across pieces.
const PIECE_BYTES: usize = 509;

#[derive(Clone, Debug, Default)]
pub(crate) struct Snapshots {
    /// The sources of the snapshots that are being written.
    sources: SmallMap<(NodeId, Position), Source>,
    /// The number of snapshots that were restored.
    pub(crate) compared: u64,
}

/// A server's cache at the end of the step in which it took a snapshot.
#[derive(Clone, Debug)]
struct Source {
    cache: Cache,
    /// What it applied in that step after it took the snapshot.
    later: Vec<(Index, StampedCommand)>,
}

impl Snapshots {
    /// Reports a snapshot that differs from the cache that it was taken of.
    pub(crate) fn observe(
        &mut self,
        world: &World,
        step: &Step,
        checker: &Checker,
    ) -> Option<String> {
        step.events.iter().find_map(|event| {
            let (Place::Node(node), SimEventKind::Replica(event)) = (event.place, &event.kind)
            else {
                return None;
            };
            match event {
                Event::Started { .. } => self.sources.retain(|(of, _), _| *of != node),
                Event::SnapshotAbandoned { covers } => drop(self.sources.remove(&(node, *covers))),
                Event::SnapshotTaken { covers, .. } => {
                    let replica = world.node(node).replica()?;
                    let source = Source::of(replica, covers.index)?;
                    self.sources.insert((node, *covers), source);
                }
                Event::SnapshotDurable { covers } => {
                    let source = self.sources.remove(&(node, *covers))?;
                    self.sources
                        .retain(|(of, other), _| *of != node || other.index > covers.index);
                    if checker.is_disk_damaged(node) {
                        return None;
                    }
                    self.compared += 1;
                    let wrong = source.differs_from_file(world.node(node), *covers)?;
                    return Some(format!("the snapshot of {node} at {covers} {wrong}"));
                }
                _ => {}
            }
            None
        })
    }
}

impl Source {
    /// Copies a server's cache. Returns `None` if the entries after `covers` have left the log.
    fn of(replica: &Replica, covers: Index) -> Option<Source> {
        let mut later = Vec::new();
        for index in (covers.0 + 1..=replica.applied().index.0).map(Index) {
            later.extend(command(replica.raft().log().get(index)?).map(|stamped| (index, stamped)));
        }
        let cache = replica.cache().clone();
        Some(Source { cache, later })
    }

    fn differs_from_file(&self, node: &Node, covers: Position) -> Option<String> {
        let replica = node.replica()?;
        let mut marks = replica.wal().snapshots();
        let name = &marks.find(|mark| mark.position == covers)?.file;
        let file = node.device().disk().read(name).ok();
        let data = file.and_then(|file| Some(open_snapshot(name, &file).ok()?.data(&file)));
        // The data has the head's length in 4 bytes, then the head, and then the cache.
        let of_cache = data.as_ref().and_then(|data| {
            let (head, rest) = data.split_first_chunk()?;
            rest.get(u32::from_le_bytes(*head) as usize..)
        });
        match of_cache.map(|bytes| self.restore(bytes)) {
            None => Some("is not on its disk".into()),
            Some(Err(error)) => Some(format!("can't be restored: {error}")),
            Some(Ok(restored)) => difference(&self.cache, &restored),
        }
    }

    fn restore(&self, bytes: &[u8]) -> Result<Cache, flotilla_cache::RestoreError> {
        let precedes_founding = self.cache.level() < Level::OLDEST
            || self
                .later
                .iter()
                .any(|(_, stamped)| matches!(stamped.command, Command::Found(_)));
        // Once the cluster is founded, the settings must come from the snapshot.
        let mut reader = SnapshotReader::new(if precedes_founding {
            self.cache.config().clone()
        } else {
            Config::default()
        });
        for piece in bytes.chunks(PIECE_BYTES) {
            reader.push(piece)?;
        }
        let mut cache = reader.finish()?;

        let interpreter = |keyspace: &mut Keyspace<'_>, command: &RedisCommand| {
            flotilla_redis::execute(keyspace, command, Some(&CallList))
        };
        for (index, stamped) in &self.later {
            cache.apply_with(
                *index,
                stamped,
                &mut flotilla_cache::Applier::new(Some(&interpreter), &mut Vec::new()),
            );
        }
        Ok(cache)
    }
}

/// Names the first part that differs.
fn difference(source: &Cache, restored: &Cache) -> Option<String> {
    if source == restored {
        return None;
    }

    let lacking = |one: &Cache, other: &Cache| {
        let mut keys = one.iter();
        let (_, cached) =
            keys.find(|(id, cached)| !other.iter().any(|candidate| candidate == (*id, cached)))?;
        Some(flotilla_cache::text(cached.key()))
    };
    if let Some(key) = lacking(source, restored).or_else(|| lacking(restored, source)) {
        return Some(format!("differs from its source in the key {key}"));
    }

    let parts = [
        ("sessions", source.sessions().eq(restored.sessions())),
        ("scripts", source.scripts() == restored.scripts()),
        (
            "subscriptions",
            source.subscriptions() == restored.subscriptions(),
        ),
        ("settings", source.config() == restored.config()),
        ("time", source.time() == restored.time()),
    ];
    let part = parts.into_iter().find(|(_, is_equal)| !is_equal);
    let part = part.map_or("state of eviction, WATCH or the calendar", |(name, _)| name);
    Some(format!("differs from its source in the {part}"))
}

#[cfg(test)]
mod tests {
    use super::{Snapshots, Source};
    use crate::Checker;
    use crate::failure_search::{CheckedRun, Verdict};
    use flotilla_cache::{Apply, Command, Operation, Sequence, StampedCommand};
    use flotilla_sim::{Scenario, World};
    use flotilla_types::{HEADER, Index, Instant};
    use std::sync::Arc;

    fn scenario(more: &str) -> Scenario {
        let text = format!(
            "{HEADER}\nname = 'n'\nend = '8s'\nnodes = 3\n{more}\nactions = [
            {{ at = '1s', do = 'redis', client = 1, command = 'ZADD z 1 a 2 b' }},
            {{ at = '1s', do = 'redis', client = 1, command = 'XADD x 1-1 f v', database = 2 }},
            {{ at = '1s', do = 'put', client = 1, key = 'a', value = '1', ttl = '60s' }},
            {{ at = '1s', do = 'set_setting', client = 1, name = 'value_bytes', value = '999' }},
            {{ at = '3s', do = 'take_snapshot', node = 1 }}]"
        );
        Scenario::parse(&text).unwrap_or_else(|error| panic!("{error}"))
    }

    /// What differs if `change` spoils the source.
    fn observe(change: impl Fn(&mut Source)) -> Option<String> {
        let mut world = World::new(Arc::new(scenario("")));
        let mut snapshots = Snapshots::default();
        let mut is_spoiled = false;
        while let Some(step) = world.step().filter(|step| step.time < Instant(4_000_000)) {
            let differs = snapshots.observe(&world, &step, &Checker::default());
            if differs.is_some() {
                return differs;
            }
            if let Some(source) = snapshots.sources.values_mut().next()
                && !std::mem::replace(&mut is_spoiled, true)
            {
                change(source);
            }
        }
        assert!(is_spoiled && snapshots.sources.is_empty());
        None
    }

    /// Lets the source apply one more entry, and returns it.
    fn apply(source: &mut Source, operation: Operation) -> (Index, StampedCommand) {
        let (session, _) = source.cache.sessions().next().expect("the client has one");
        let stamped = StampedCommand::without_stamp(Command::Apply(Apply {
            session,
            sequence: Sequence(5),
            acknowledged: Sequence(5),
            operation,
        }));
        source.cache.apply(Index(99), &stamped);
        (Index(99), stamped)
    }

    fn persist() -> Operation {
        let key = "a".into();
        let ttl = None;
        Operation::Touch { key, ttl }
    }

    #[test]
    fn a_snapshot_must_have_what_its_source_had() {
        assert_eq!(observe(|_| {}), None);
        let expiry = observe(|source| drop(apply(source, persist())));
        assert!(
            expiry
                .as_ref()
                .is_some_and(|seen| seen.ends_with("the key a")),
            "{expiry:?}"
        );
    }

    #[test]
    fn what_the_server_applied_later_in_the_same_step_is_no_difference() {
        let differs = observe(|source| source.later = vec![apply(source, persist())]);
        assert_eq!(differs, None);
    }

    #[test]
    fn a_snapshot_without_sessions_fails_a_run_in_which_no_server_needs_it() {
        let verdict = |more| CheckedRun::replay(scenario(more), None).finish();
        assert_eq!(verdict(""), Verdict::Passed);
        let Verdict::Failed(failure) = verdict("mutants = ['snapshot-without-sessions']") else {
            panic!("nothing has noticed it");
        };
        assert!(failure.to_string().ends_with("the sessions"), "{failure}");
    }
}
