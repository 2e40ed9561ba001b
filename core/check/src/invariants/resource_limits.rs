//! Checks that a server stays within its limits in memory and on disk.

use flotilla_cache::Cache;
use flotilla_raft::Role;
use flotilla_replica::{Event, Replica};
use flotilla_sim::{SimDisk, World};
use flotilla_storage::is_snapshot_file;
use flotilla_types::{Index, NodeId, SmallMap};

/// The most snapshots on a disk. The log refers to the two newest snapshots. On a slow disk, a few
/// more wait to be referred to, or to be removed.
const MAX_SNAPSHOTS: u64 = 8;

/// An amount and its limit.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Measure {
    amount: u64,
    what: &'static str,
    max: u64,
}

impl Measure {
    fn exceeded(&self) -> Option<String> {
        let Measure { amount, what, max } = self;
        if amount > max {
            return Some(format!("{amount} {what}, and the limit is {max}"));
        }
        None
    }
}

/// The check, with what it remembers of the previous step.
#[derive(Clone, Debug, Default)]
pub(super) struct Bounds {
    /// Each leader's lowest match index before the present step. A step may have several inputs,
    /// and a later one may end the need for entries that an earlier one has kept.
    lowest_matches: SmallMap<NodeId, Index>,
}

impl Bounds {
    /// Describes the limit that a server exceeds after this event, if any.
    pub(super) fn exceeded(&self, world: &World, node: NodeId, event: &Event) -> Option<String> {
        let match_before = self.lowest_matches.get(&node).copied();
        let measures = measures(world, node, event, match_before);
        let what = measures.iter().find_map(Measure::exceeded)?;
        Some(format!("{node} has {what}"))
    }

    pub(super) fn after_step(&mut self, world: &World) {
        // A step has several inputs only if servers gather them. With one input, the state after
        // the step suffices, so nothing is remembered.
        if world.scenario().network.gather.0 > 0 {
            for node in world.nodes() {
                match node.replica().and_then(lowest_match) {
                    Some(index) => self.lowest_matches.insert(node.id(), index),
                    None => self.lowest_matches.remove(&node.id()),
                };
            }
        }
    }
}

/// Returns the match index of a leader's slowest follower.
fn lowest_match(replica: &Replica) -> Option<Index> {
    match replica.raft().role() {
        Role::Leader(leader) => leader
            .progress
            .iter()
            .map(|progress| progress.matched)
            .min(),
        _ => None,
    }
}

/// Measures the amounts that may have grown with this event, or should have shrunk.
fn measures(
    world: &World,
    node: NodeId,
    event: &Event,
    match_before: Option<Index>,
) -> Vec<Measure> {
    let server = world.node(node);
    let Some(replica) = server.replica() else {
        return Vec::new();
    };
    match event {
        Event::Applied { .. } => state(replica.cache()).into(),
        Event::Raft(flotilla_raft::Event::LogCompacted { .. }) => {
            log(replica, match_before).into_iter().collect()
        }
        Event::SnapshotTaken { .. } => disk(replica, server.device().disk()).into(),
        _ => Vec::new(),
    }
}

/// Measures the replicated state.
fn state(cache: &Cache) -> [Measure; 2] {
    let keys = Measure {
        amount: cache.bytes(),
        what: "bytes of keys and values",
        // A cache that never evicts keeps its keys when its capacity is lowered.
        max: if cache.policy().nearest().refuses() {
            u64::MAX
        } else {
            cache.capacity()
        },
    };
    let sessions = Measure {
        amount: cache.session_count() as u64,
        what: "client sessions",
        max: cache.config().sessions,
    };
    [keys, sessions]
}

/// Measures the log in memory, right after old entries were dropped. For a follower that lacks
/// them, a leader may keep those since its previous snapshot.
fn log(replica: &Replica, match_before: Option<Index>) -> Option<Measure> {
    let covers = replica.raft().snapshot()?.covers.index;
    let first = replica.raft().log().first();
    let mut matches = match_before.into_iter().chain(lowest_match(replica));
    let is_needed = matches.any(|matched| matched < first);

    let older = replica.wal().snapshots().map(|mark| mark.position.index);
    let previous = older.filter(|index| *index < covers).max();
    let trailing_entries = replica.config().raft.trailing_entries;
    let kept = covers.since(previous.unwrap_or_default());
    Some(Measure {
        amount: (covers.0 + 1).saturating_sub(first.0),
        what: "log entries that its snapshot covers",
        max: trailing_entries.max(if is_needed { kept } else { 0 }),
    })
}

/// Counts the snapshots on the disk, when another one starts.
fn disk(replica: &Replica, disk: &SimDisk) -> [Measure; 2] {
    let files = disk
        .files()
        .filter(|file| is_snapshot_file(&file.info.name));
    let files = Measure {
        amount: files.count() as u64,
        what: "snapshot files",
        max: MAX_SNAPSHOTS,
    };
    let named = Measure {
        amount: replica.wal().snapshots().count() as u64,
        what: "snapshots that its log refers to",
        max: MAX_SNAPSHOTS,
    };
    [files, named]
}

#[cfg(test)]
mod tests {
    use super::{MAX_SNAPSHOTS, Measure, measures};
    use flotilla_replica::Event;
    use flotilla_sim::{Place, Scenario, SimEventKind, World};
    use flotilla_types::{Duration, HEADER, Instant, NodeId, with_header};
    use std::sync::Arc;

    #[test]
    fn a_limit_is_exceeded_only_beyond_it() {
        let sessions = |amount| Measure {
            amount,
            what: "client sessions",
            max: 3,
        };
        assert_eq!(sessions(2).exceeded(), None);
        assert_eq!(sessions(3).exceeded(), None);
        let seen = sessions(4).exceeded();
        assert_eq!(
            seen.as_deref(),
            Some("4 client sessions, and the limit is 3")
        );
    }

    const GROWING: &str = with_header!(
        "name = \"growing\"
        end = \"4s\"
        nodes = 3
        actions = [{ at = \"1s\", do = \"write\", client = 1, keys = 60, prefix = \"k\" }]
        cache = { capacity_bytes = 5000 }
        snapshot = { entries = 10 }
        raft = { trailing_entries = 2 }"
    );

    /// Reports the measures of each server at each event.
    fn each(text: &str, mut see: impl FnMut(&World, NodeId, &Event, &[Measure])) {
        let scenario = Scenario::parse(text).expect("well-formed");
        let end = Instant::ZERO + Duration::secs(4);
        let mut world = World::new(Arc::new(scenario));
        while let Some(step) = world.step().filter(|step| step.time < end) {
            for event in &step.events {
                if let (Place::Node(node), SimEventKind::Replica(event)) =
                    (event.place, &event.kind)
                {
                    see(&world, node, event, &measures(&world, node, event, None));
                }
            }
        }
    }

    #[test]
    fn requested_snapshots_wait_for_a_slow_log() {
        let requests =
            (10..40).map(|at| format!("{{ at = '{at}00ms', do = 'take_snapshot', node = 1 }},"));
        let text = format!(
                "{HEADER}\nname = 'x'\nseed = 11\nend = '4s'\nnodes = 3
                actions = [{{ at = '500ms', do = 'workload', rate = 50, keys = 5, reads_percent = 0 }},
                {{ at = '1s', do = 'hang_disk_part', node = 1, part = 'log' }}, {}]",
                String::from_iter(requests)
            );
        let mut files = 0;
        each(&text, |_, _, event, found| {
            if let Event::SnapshotTaken { .. } = event {
                files = files.max(found[0].amount);
            }
        });
        assert!((1..=MAX_SNAPSHOTS).contains(&files), "{files}");
    }

    #[test]
    fn amounts_are_measured_after_they_change() {
        let mut bytes = 0;
        let mut sessions = 0;
        let mut trailing = 0;
        let mut files = 0;

        each(GROWING, |world, node, event, found| {
            let replica = world.node(node).replica().expect("nothing stops");
            match event {
                Event::Applied { .. } => {
                    let [keys, open] = found else {
                        panic!("{found:?}")
                    };
                    assert_eq!((keys.max, open.max), (5_000, 1_000));
                    bytes = bytes.max(keys.amount);
                    sessions = sessions.max(open.amount);
                }
                Event::Raft(flotilla_raft::Event::LogCompacted { first, covers, .. }) => {
                    let left = covers.index.0 - first.0 + 1;
                    let [log] = found else { panic!("{found:?}") };
                    assert_eq!((log.amount, log.max), (left, 2));
                    trailing = trailing.max(left);
                }
                Event::SnapshotTaken { .. } => {
                    let [on_disk, named] = found else {
                        panic!("{found:?}")
                    };
                    assert_eq!(named.amount, replica.wal().snapshots().count() as u64);
                    assert_eq!((on_disk.max, named.max), (MAX_SNAPSHOTS, MAX_SNAPSHOTS));
                    files = files.max(on_disk.amount);
                }
                _ => assert_eq!(found, []),
            }
        });

        // 60 keys of two or three bytes, with values of the same length.
        let digits = (1..=60).map(|n: u64| n.to_string().len() as u64);
        assert_eq!(bytes, digits.map(|digits| 2 * (1 + digits)).sum::<u64>());
        assert_eq!((sessions, trailing), (1, 2));
        assert!(files >= 2, "{files} snapshot files");
    }
}
