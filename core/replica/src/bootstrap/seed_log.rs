//! Writes a disk whose log has given terms, so that a simulation can begin in any state of Raft.

use crate::codec;
use crate::config::Setup;
use crate::leadership::promise::first_marker;
use crate::log_identity::founding::given_founding;
use flotilla_cache::StampedCommand;
use flotilla_raft::{Entry, Payload, nonce_of};
use flotilla_storage::{Disk, HardState, Identity, Record, RecoveryError, recover};
use flotilla_types::{Index, Level, Position, Term};

/// Writes the log of a follower in `term` that has not voted, and knows of no commit, to an empty
/// disk. `entries` has the term of each entry. The first bootstraps the cluster, and the others
/// are empty.
///
/// # Errors
/// The disk fails.
pub fn write_given_log(
    setup: &Setup,
    term: Term,
    entries: &[Term],
    disk: &mut dyn Disk,
) -> Result<(), RecoveryError> {
    let mut records = vec![Record::HardState(HardState { term, vote: None })];
    let has_nonces = setup.config.level_of_new_cluster() >= Level::ELEVEN;
    let mut previous_term = None;
    for (term, index) in entries.iter().zip(1..) {
        let payload = match index {
            1 => Payload::Command(StampedCommand::from(given_founding(setup)).encode()),
            _ => Payload::Noop,
        };
        let position = Position::new(*term, Index(index));
        let mut entry = Entry::new(position, payload);
        // All logs that have a term have got it from the same leader.
        if previous_term.replace(term) != Some(term) && has_nonces {
            entry.nonce = nonce_of(0, *term);
        }
        records.push(codec::entry_record(entry));
    }

    let identity = Identity {
        cluster: setup.member.cluster,
        node: setup.member.node,
        incarnation: setup.member.incarnation,
    };
    let mut wal = recover(disk, identity, &setup.config.storage)?.wal;
    let mut ops = wal.append(&records);
    // A later write shows recovery that the first one was durable.
    ops.extend(wal.append(&[]));
    ops.extend(first_marker(&setup.config.raft));
    let written = ops.iter().try_for_each(|op| op.execute(disk));
    written.map_err(RecoveryError::Disk)
}
