//! Begins a new cluster with the state of another one: from a backup, or from the one disk that is
//! left.

use crate::codec::{SnapshotEncoder, SnapshotHead};
use crate::config::Setup;
use crate::legacy::Rule;
use crate::log_identity::applied_digest::AppliedDigest;
use crate::log_identity::founding::BootstrapState;
use flotilla_cache::Cache;
use flotilla_raft::Membership;
use flotilla_storage::{
    Disk, DiskOp, HardState, Identity, Record, RecoveryError, SnapshotFileWriter, recover,
};
use flotilla_types::{Incarnation, Index, Position, Term};
use std::sync::Arc;

const PIECE_BYTES: usize = 1 << 20;

/// Writes the files of a server of a new cluster to an empty disk. `cache` has applied the entries
/// up to `index`, which is not 0. Every first voter needs the same cache and the same voters: any
/// difference gives another founding, and the servers refuse each other. `progress` gets the bytes
/// written so far.
///
/// # Errors
/// The disk fails.
pub fn restore_disk(
    cache: &Cache,
    index: Index,
    setup: &Setup,
    disk: &mut dyn Disk,
    mut progress: impl FnMut(u64),
) -> Result<(), RecoveryError> {
    let Setup { config, member, .. } = setup;
    let identity = Identity {
        cluster: member.cluster,
        node: member.node,
        incarnation: Incarnation::FIRST,
    };
    let mut wal = recover(disk, identity, &config.storage)?.wal;

    let digest = AppliedDigest::of_founding(member.cluster.0, cache);
    let bootstrap_state = if Rule::Founded.holds_at(cache.level()) {
        let state = BootstrapState::restored(setup, index, digest.effects, cache);
        Some(Arc::new(state))
    } else {
        None
    };
    let head = SnapshotHead {
        cluster: member.cluster,
        digest,
        membership: Membership::of_voters(&member.voters),
        bootstrap_state,
        nonces: Vec::new(),
    };

    // Write the cache as a snapshot.
    let term = Term(1);
    let mut encoder = SnapshotEncoder::new(&head, cache);
    let mut written = 0;
    let (mut file, begin) = SnapshotFileWriter::begin(identity, Position::new(term, index));
    let mut execute = |op: &DiskOp| op.execute(disk).map_err(RecoveryError::Disk);
    execute(&begin)?;
    while let Some(piece) = encoder.next_piece(PIECE_BYTES) {
        written += piece.len() as u64;
        execute(&file.append(piece))?;
        progress(written);
    }

    // Begin a log that names it. The empty write shows recovery that the first one was durable.
    let (mark, mut ops) = file.finish();
    ops.extend(wal.append(&[
        Record::HardState(HardState { term, vote: None }),
        Record::Reset(mark),
        Record::Commit(index),
    ]));
    ops.extend(wal.append(&[]));
    ops.iter().try_for_each(execute)
}
