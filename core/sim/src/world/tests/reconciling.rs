//! A server restarts with a snapshot that may not fit its log.

use super::{at, run, world};
use crate::{Action, World};
use flotilla_storage::{Disk, Record, open_snapshot, recover, save_snapshot};
use flotilla_types::{Duration, Incarnation, Index, NodeId, Position, Term};

const N3: NodeId = NodeId(3);

/// Copies the snapshot of n3, which is down, to one that ends at `covers`, and names it in the log.
fn relabel_snapshot(world: &mut World, covers: Position) {
    let config = world.scenario().server.storage.clone();
    let disk = world.node_mut(N3).device.disk_mut();
    let snapshot = disk.list().into_iter().find_map(|info| {
        let bytes = disk.read(&info.name).ok()?;
        let file = open_snapshot(&info.name, &bytes).ok()?;
        Some((file.data(&bytes), file.identity))
    });
    let (data, identity) = snapshot.expect("n3 has taken a snapshot");

    let mut recovered = recover(disk, identity, &config).expect("the disk is whole");
    let (mark, saving) = save_snapshot(identity, covers, &data);
    let naming = recovered.wal.append(&[Record::Snapshot(mark)]);
    for op in recovered.repairs.into_iter().chain(saving).chain(naming) {
        op.execute(disk).expect("the disk has no limit");
    }
}

#[test]
fn recovery_joins_a_snapshot_and_a_log_by_term_and_index() {
    let mut before = world(|scenario| {
        scenario.actions.extend([
            at(1_020, Action::TakeSnapshot { node: N3 }),
            at(3_000, Action::Isolate { node: N3 }),
            at(3_000, Action::crash(N3)),
            at(3_200, Action::Restart { node: N3 }),
        ]);
        scenario
            .actions
            .insert(0, at(500, Action::TransferLeadership { to: None }));
    });
    run(&mut before, Duration::millis(3_100));
    let last = before
        .node(N3)
        .device
        .stored()
        .expect("it has a log")
        .last();
    let earlier_term = Term(last.term.0 - 1);
    let inside = Index(last.index.0 - 1);
    let beyond = last.index.plus(5);

    // A server that may have lost entries takes a new incarnation, whose vote is on hold.
    for (term, index, log_end, keeps_vote) in [
        (last.term, inside, last.index, true),
        (earlier_term, inside, inside, false),
        (last.term, beyond, beyond, true),
        (earlier_term, beyond, beyond, false),
    ] {
        let mut world = before.clone();
        let covers = Position::new(term, index);
        relabel_snapshot(&mut world, covers);
        run(&mut world, Duration::millis(3_300));

        let node = world.node(N3);
        let replica = node
            .replica()
            .unwrap_or_else(|| panic!("{:?}", node.status()));
        let raft = replica.raft();
        assert_eq!(
            raft.log().last(),
            Position::new(term, log_end),
            "{covers:?}"
        );
        assert_eq!(
            raft.incarnation() == Incarnation::FIRST,
            keeps_vote,
            "{covers:?}"
        );
    }
}
