//! Restores three simulated servers in every way, and compares their disks.

use flotilla_core::replica::internal::{Comparison, DiskHistory, Doubt, Effects, Setup};
use flotilla_core::replica::{Member, Replica};
use flotilla_core::sim::World;
use flotilla_core::sim::internal::Scenario;
use flotilla_core::storage::survey;
use flotilla_core::types::internal::HEADER;
use flotilla_core::types::{Instant, Mutants, NodeId};
use std::collections::BTreeSet;
use std::sync::Arc;

const SERVERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Disk {
    Empty,
    /// A copy with the key `first`.
    Older,
    /// A copy that also has `second`.
    Old,
    /// It also has `third`.
    Current,
}

#[derive(Clone, Copy, Debug)]
struct Restore {
    disks: [Disk; 3],
    has_snapshots: bool,
    /// Whether the servers without a current disk start, and a client writes `new` there.
    others_run: bool,
}

impl Restore {
    fn all() -> impl Iterator<Item = Restore> {
        let disks = [Disk::Empty, Disk::Older, Disk::Old, Disk::Current];
        (0..256).map(move |bits| Restore {
            disks: [0, 2, 4].map(|shift| disks[bits >> shift & 3]),
            has_snapshots: bits & 64 != 0,
            others_run: bits & 128 != 0,
        })
    }

    /// All servers restart once after the copies, so the restored ones use a term again.
    fn run(self) -> World {
        let mut actions = String::new();
        let mut add =
            |at: u32, action: String| actions += &format!("{{ at = '{at}ms', {action} }},\n");
        for (at, key) in [(500, "first"), (1_500, "second"), (3_500, "third")] {
            add(
                at,
                format!("do = 'put', client = 1, key = '{key}', value = 'x'"),
            );
        }
        for (NodeId(node), disk) in SERVERS.into_iter().zip(self.disks) {
            add(
                1_400,
                format!("do = 'keep_image', node = {node}, image = 'Older{node}'"),
            );
            add(
                2_400,
                format!("do = 'keep_image', node = {node}, image = 'Old{node}'"),
            );
            add(2_500, format!("do = 'crash', node = {node}"));
            add(2_600, format!("do = 'restart', node = {node}"));
            add(5_000, format!("do = 'crash', node = {node}"));
            match disk {
                Disk::Current => continue,
                Disk::Empty => add(5_100, format!("do = 'wipe_disk', node = {node}")),
                copy => add(
                    5_100,
                    format!("do = 'restore_image', node = {node}, image = '{copy:?}{node}'"),
                ),
            }
            if self.others_run {
                add(5_200, format!("do = 'restart', node = {node}"));
                add(9_000, format!("do = 'crash', node = {node}"));
            }
        }
        add(
            5_300,
            "do = 'put', client = 2, key = 'new', value = 'x'".into(),
        );

        let snapshot_entries = if self.has_snapshots { 2 } else { 1_000 };
        let text = format!(
            "{HEADER}\nname = 'n'\nend = '10s'\nnodes = 3\nclients.count = 2
            snapshot.entries = {snapshot_entries}\nraft.trailing_entries = 0\nactions = [{actions}]"
        );
        let mut scenario = Scenario::parse(&text).unwrap_or_else(|error| panic!("{error}"));
        scenario.actions.sort_by_key(|timed| timed.at);
        let mut world = World::of(Arc::new(scenario));
        while world
            .take_step()
            .is_some_and(|step| step.time < Instant(9_500_000))
        {}
        world
    }
}

/// Reads the disks that a server has written to.
fn histories(world: &World) -> Vec<DiskHistory> {
    let read = |node| {
        let disk = world.node(node).device().disk();
        let owner = survey(disk).expect("it is readable").owner()?;
        Some(DiskHistory::read(disk, owner, &SERVERS).expect("a server would start"))
    };
    SERVERS.into_iter().filter_map(read).collect()
}

/// Returns the keys that a rescue of this disk keeps.
fn rescued_keys(world: &World, history: &DiskHistory) -> BTreeSet<String> {
    let member = Member {
        cluster: history.identity.cluster,
        node: history.identity.node,
        incarnation: history.identity.incarnation,
        voters: SERVERS.into(),
        mutants: Mutants::default(),
        snapshots_in_files: false,
    };
    let disk = world.node(member.node).device().disk();
    let setup = Setup::new(Arc::new(world.current_scenario().server.clone()), member, 0);
    let replica = Replica::start_from(setup, disk, Instant::ZERO, &mut Effects::default());
    let (cache, _) = replica
        .expect("it starts")
        .into_whole_state()
        .expect("it knows all commands");
    let keys = cache
        .iter()
        .map(|(_, entry)| String::from_utf8_lossy(entry.key()).into_owned());
    keys.collect()
}

/// A side: its servers, and the keys of its most complete disk.
type Side = (Vec<NodeId>, BTreeSet<String>);

/// Finds the sides by the keys alone. No key is overwritten or deleted, so a disk is a prefix of
/// another one if it has a subset of its keys.
fn sides_by_keys(world: &World, histories: &[DiskHistory]) -> BTreeSet<Side> {
    let written = histories.iter().filter(|disk| disk.last.index.0 > 0);
    let disks = Vec::from_iter(written.map(|disk| (disk.identity.node, rescued_keys(world, disk))));
    let is_extended =
        |keys| (disks.iter()).any(|(_, other)| other != keys && other.is_superset(keys));

    let heads = disks.iter().filter(|(_, keys)| !is_extended(keys));
    let sides = heads.map(|(_, keys)| {
        let prefixes = disks.iter().filter(|(_, other)| other.is_subset(keys));
        (prefixes.map(|(node, _)| *node).collect(), keys.clone())
    });
    sides.collect()
}

#[test]
fn the_comparison_names_each_side_and_the_disk_that_has_all_of_it() {
    for restore in Restore::all() {
        let world = restore.run();
        let histories = histories(&world);
        let comparison = Comparison::of(&histories);

        let found = BTreeSet::from_iter(comparison.sides.iter().map(|side| {
            let servers = side.disks.iter().map(|disk| histories[*disk].identity.node);
            let keys = rescued_keys(&world, &histories[side.most_complete]);
            (servers.collect(), keys)
        }));
        assert_eq!(found, sides_by_keys(&world, &histories), "{restore:?}");
        assert_eq!(comparison.sides.len(), found.len(), "{restore:?}");
        let is_exact = comparison.fork.map(|fork| fork.start() == fork.end());
        assert_eq!(is_exact, (found.len() > 1).then_some(true), "{restore:?}");

        // Two copies are a majority, which goes on without the current disk.
        let count = |kinds: &[Disk]| {
            (restore.disks.iter())
                .filter(|disk| kinds.contains(disk))
                .count()
        };
        let must_fork = restore.others_run
            && count(&[Disk::Current]) == 1
            && count(&[Disk::Old, Disk::Older]) == 2;
        assert!(!must_fork || found.len() == 2, "{restore:?}");
    }
}

#[test]
fn a_side_restarts_only_if_its_majority_has_all_committed_entries() {
    use Disk::{Current, Empty, Old};
    for (disks, others_run, expected) in [
        ([Current, Current, Old], false, &[true][..]),
        ([Current, Current, Empty], true, &[true]),
        ([Current, Old, Empty], false, &[true]),
        // The two copies could elect a leader by themselves.
        ([Current, Old, Old], false, &[false]),
        ([Current, Empty, Empty], true, &[false]),
        ([Current, Old, Old], true, &[false, true]),
    ] {
        let restore = Restore {
            disks,
            has_snapshots: false,
            others_run,
        };
        let mut sides = Comparison::of(&histories(&restore.run())).sides;
        sides.sort_by_key(|side| side.disks[0]);

        let found = Vec::from_iter(sides.iter().map(|side| side.can_restart));
        assert_eq!(found, expected, "{restore:?}");
    }
}

#[test]
fn a_prefix_belongs_to_both_sides_and_a_missing_voter_is_named() {
    let restore = |disks, others_run| {
        histories(
            &Restore {
                disks,
                has_snapshots: true,
                others_run,
            }
            .run(),
        )
    };
    let mut disks = restore([Disk::Current, Disk::Old, Disk::Old], true);
    disks[2] = restore([Disk::Older; 3], false).remove(2);

    let comparison = Comparison::of(&disks);
    let mut sides = Vec::from_iter(comparison.sides.into_iter().map(|side| side.disks));
    sides.sort();
    assert_eq!(sides, [[0, 2], [1, 2]]);
    assert_eq!(comparison.doubts, []);

    let voter = NodeId(3);
    assert_eq!(
        Comparison::of(&disks[..2]).doubts,
        [Doubt::Missing { voter }]
    );
}
