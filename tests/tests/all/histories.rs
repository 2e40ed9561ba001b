//! Restores three simulated servers in every way. This file compares their disks, `running.rs`
//! starts them all, and `returning.rs` and `reused_terms.rs` have single cases.

mod restore;
mod returning;
mod reused_terms;
mod running;

use flotilla_core::replica::{Comparison, DiskHistory, Doubt};
use flotilla_core::sim::World;
use flotilla_core::types::NodeId;
use restore::{Disk, Keys, Restore, Start, histories, rescued_keys};
use std::collections::BTreeSet;

/// A side: its servers, and the keys of its most complete disk.
type Side = (Vec<NodeId>, Keys);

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
    for restore in [Start::NoServer, Start::Restored]
        .into_iter()
        .flat_map(Restore::all)
    {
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
        let must_fork = restore.start == Start::Restored
            && count(&[Disk::Current]) == 1
            && count(&[Disk::Old, Disk::Older]) == 2;
        assert!(!must_fork || found.len() == 2, "{restore:?}");
    }
}

#[test]
fn a_side_restarts_only_if_its_majority_has_all_committed_entries() {
    use Disk::{Current, Empty, Old};
    use Start::{NoServer, Restored};
    for (disks, start, expected) in [
        ([Current, Current, Old], NoServer, &[true][..]),
        ([Current, Current, Empty], Restored, &[true]),
        ([Current, Old, Empty], NoServer, &[true]),
        // The two copies could elect a leader by themselves.
        ([Current, Old, Old], NoServer, &[false]),
        ([Current, Empty, Empty], Restored, &[false]),
        ([Current, Old, Old], Restored, &[false, true]),
    ] {
        let restore = Restore::of(disks, start);
        let mut sides = Comparison::of(&histories(&restore.run())).sides;
        sides.sort_by_key(|side| side.disks[0]);

        let found = Vec::from_iter(sides.iter().map(|side| side.can_restart));
        assert_eq!(found, expected, "{restore:?}");
    }
}

#[test]
fn a_prefix_belongs_to_both_sides_and_a_missing_voter_is_named() {
    let restore = |disks, start| {
        let restore = Restore {
            has_snapshots: true,
            ..Restore::of(disks, start)
        };
        histories(&restore.run())
    };
    let mut disks = restore([Disk::Current, Disk::Old, Disk::Old], Start::Restored);
    disks[2] = restore([Disk::Older; 3], Start::NoServer).remove(2);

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
