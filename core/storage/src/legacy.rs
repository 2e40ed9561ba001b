//! What only the files of earlier releases need.
//!
//! A host may reuse the file of a removed segment. Release 0.1.0 sometimes left its records in it,
//! with valid checksums. Behind the last write, they count as torn bytes.

use super::record::Record;
use super::replay::{LogPart, SNAPSHOTS_KEPT};
use flotilla_types::Index;

/// Tells whether `record`, with which `rest` begins, is left over from a removed segment whose file
/// segment `sequence` has reused. `log` is what was read before it. Only segments that a snapshot
/// covers are removed.
pub(super) fn is_left_over(
    log: Option<&LogPart>,
    sequence: u64,
    record: &Record,
    mut rest: &[u8],
) -> bool {
    // A record that the log could continue with is left over only if it is the write mark of an
    // older segment.
    let Some(log) = log.filter(|log| log.is_past(record)) else {
        return matches!(record, Record::Write(mark) if mark.sequence < sequence);
    };

    // The record goes back in the log. It is left over if it or a later one is provably old.
    while let Ok((later, len)) = Record::decode(rest) {
        if is_provably_old(log, sequence, &later) {
            return true;
        }
        rest = &rest[len..];
    }

    // There is no proof. But a removed segment may have ended with a term or the name of a
    // snapshot, so such a record counts as left over if any segment may have been removed.
    let is_entry = matches!(record, Record::Entry(_));
    !is_entry && has_removed_segments(log)
}

/// Tells whether `record` is the write mark of a segment before `sequence`, or an entry that the
/// newest snapshot covers.
fn is_provably_old(log: &LogPart, sequence: u64, record: &Record) -> bool {
    match record {
        Record::Write(mark) => mark.sequence < sequence,
        Record::Entry(entry) => (Index(1)..=log.covered()).contains(&entry.position.index),
        _ => false,
    }
}

/// Tells whether segments may have been removed, which begins with the second snapshot.
fn has_removed_segments(log: &LogPart) -> bool {
    log.snapshots.len() == SNAPSHOTS_KEPT
}
