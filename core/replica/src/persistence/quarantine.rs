//! Limits the disk space of the files that recovery has quarantined.

use crate::io::Effects;
use crate::io::event::Event;
use crate::shared::Shared;
use flotilla_raft::Standing;
use flotilla_storage::Quarantine;
use flotilla_types::Instant;

/// Removes old files that recovery quarantined, if this server is a voter: the cluster then has
/// everything that it could contribute.
pub(crate) fn trim(
    quarantine: &mut Quarantine,
    shared: &mut Shared,
    now: Instant,
    out: &mut Effects,
) {
    if shared.raft.standing() != Standing::Voter {
        return;
    }

    let before = quarantine.bytes();
    let ops = quarantine.trim(now, &shared.config.storage);
    if !ops.is_empty() {
        let bytes = before - quarantine.bytes();
        let files = ops.iter().filter(|op| !op.is_barrier()).count() as u64;
        out.events.push(Event::QuarantineTrimmed { files, bytes });
        shared.log_queue.add_ops(ops);
    }
}
